"""Filters that all servers have, and that the cluster file declares."""
import pytest
from jepsen.nemesis.faults import Stage


def write(server, n):
    """The last transactions are those that the filter leaves out."""
    server.sql(f"INSERT INTO shop.kept VALUES ({n})", "USE scratch", f"CREATE TABLE t{n} (id INT PRIMARY KEY)",
               f"INSERT INTO t{n} VALUES (1)")


@pytest.mark.only_in_full
@pytest.mark.parametrize("options", [
    "binlog_ignore_db=scratch", "replicate_ignore_db=scratch", "replicate_wild_ignore_table=scratch.%",
    "replicate_wild_do_table=shop.% replicate_wild_do_table=regent.% replicate_wild_do_table=mysql.% "
    "replicate_wild_do_table=performance_schema.%"])
def test_a_cluster_with_declared_filters_is_managed(scene, options):
    manage(scene, options)


@pytest.mark.mysql_in_full
def test_mysql_may_log_only_some_databases(scene):
    manage(scene, "binlog_do_db=shop binlog_do_db=regent")


def manage(scene, options):
    stage = Stage(scene, servers_n=3)
    cluster, group = stage.cluster, stage.group
    db1, db2, db3 = cluster.servers
    for server in cluster.servers:
        server.append_option("\n".join(options.split()))
    cluster.start()
    for server in cluster.servers:
        server.force("CREATE DATABASE scratch", logged=False)
    db1.sql("USE shop", "CREATE TABLE kept (id INT PRIMARY KEY)")
    write(db1, 1)
    group.start()
    path = cluster.file(durability="lossless" if options.startswith("binlog") else "prefer-lossless", timeout="3s")
    code, *said = group.regent("cluster", "check", path, check=False, seconds=60)
    assert code != 0 and "`filters`" in "".join(said), said
    filters = ", ".join(options.split())
    with open(path, "a") as f:
        f.write(f"filters: {filters}\n")
    group.add_cluster(path)
    assert filters in group.wait_ok("db1", 40)["caveats"][0]
    assert filters in group.regent("cluster", "show", "shop")[1]
    db1.sql("GRANT SELECT ON *.* TO regent")
    group.regent("verify", "shop", seconds=90)

    write(db1, 2)
    group.switch_over()
    stage.wait_whole(db2, db1, 60)

    write(db2, 3)
    db2.kill()
    group.wait_cluster(lambda c: c["master"] == "db1" and c["lossless"] and not c["plan"], "db1 takes over", 60)
    write(db1, 4)
    cluster.wait_caught_up(db1, [db3])
    assert [s.value("(SELECT COUNT(*) FROM shop.kept)") for s in (db1, db3)] == [4, 4]
