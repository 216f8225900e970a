"""Filters that all servers have, and that the cluster file declares."""
from concurrent.futures import ThreadPoolExecutor

import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.cluster import Writer
from jepsen.stage.scene import wait_for
from test_rotation import rotate


def write(server, n):
    """The last transactions are those that the filter leaves out."""
    server.sql(f"INSERT INTO shop.kept VALUES ({n})", "USE scratch", f"CREATE TABLE t{n} (id INT PRIMARY KEY)",
               f"INSERT INTO t{n} VALUES (1)")


@pytest.mark.only_in_full
@pytest.mark.parametrize("options", [
    "binlog_ignore_db=scratch", "replicate_ignore_db=scratch", "replicate_wild_ignore_table=scratch.%",
    "binlog_do_db=shop binlog_do_db=regent", "replicate_do_db=shop replicate_do_db=regent",
    "replicate_wild_do_table=shop.% replicate_wild_do_table=regent.% replicate_wild_do_table=mysql.% "
    "replicate_wild_do_table=performance_schema.%"])
def test_a_cluster_with_declared_filters_is_managed(scene, options):
    manage(scene, options)


def set_up(scene, options):
    stage = Stage(scene, servers_n=3)
    cluster, group = stage.cluster, stage.group
    db1 = cluster.master
    cluster.start()
    db1.sql("CREATE DATABASE scratch", "CREATE TABLE scratch.writes LIKE shop.writes",
            "CREATE TABLE shop.kept (id INT PRIMARY KEY)", "GRANT SELECT ON *.* TO regent",
            f"GRANT SELECT, INSERT ON scratch.* TO {cluster.secrets['writer']}")
    cluster.wait_caught_up(db1, cluster.servers[1:])
    for server in cluster.servers:  # Only now: a do list would have kept the accounts from the replicas.
        server.append_option("\n".join(options.split()))
        server.stop()
        server.start()
    for server in cluster.servers:
        server.wait_ready()
    cluster.replicate()
    write(db1, 1)
    group.start()
    path = cluster.file(durability="lossless", timeout="3s")
    code, *said = group.regent("cluster", "check", path, check=False, seconds=60)
    assert code != 0 and "`filters`" in "".join(said), said
    filters = ", ".join(options.split())
    with open(path, "a") as f:
        f.write(f"filters: {filters}\n")
    group.add_cluster(path)
    assert filters in group.wait_ok("db1", 40)["caveats"][0]
    assert filters in group.regent("cluster", "show", "shop")[1]
    return stage


def wait_master(stage, server):
    stage.group.wait_cluster(lambda c: c["master"] == server.name and c["lossless"] and not c["plan"],
                             f"{server.name} takes over", 60)


def assert_all_have(stage, master, rows_n):
    stage.cluster.check(master)
    assert {s.value("(SELECT COUNT(*) FROM shop.kept)") for s in stage.cluster.running()} == {rows_n}


def manage(scene, options):
    stage = set_up(scene, options)
    cluster, group = stage.cluster, stage.group
    db1, db2, _ = cluster.servers
    group.regent("verify", "shop", seconds=90)
    write(db1, 2)
    group.switch_over()
    stage.wait_whole(db2, db1, 60)

    filtered = Writer(cluster, "filtered", table="scratch.writes")
    wait_for("rows are left out", 30, lambda: filtered.acknowledged_n() > 20)
    stage.write(20)
    write(db2, 3)
    db2.kill()
    wait_master(stage, db1)
    write(db1, 4)
    db2.start()
    stage.wait_whole(db1, db2, 120)
    group.switch_over()
    stage.wait_whole(db2, db1, 60)
    stage.write(20)
    group.regent("verify", "shop", seconds=90)
    filtered.stop()
    assert stage.finish_under(db2) == []
    assert_all_have(stage, db2, 4)


def cut_off(stage, replica):
    """It has executed a transaction that it leaves out, and gets no further one."""
    cluster = stage.cluster
    write(cluster.master, 2)
    cluster.wait_caught_up(cluster.master, [replica])
    cluster.master.sql(f"ALTER USER '{cluster.secrets['replication']}' ACCOUNT LOCK", logged=False)
    replica.sql("STOP SLAVE IO_THREAD", "START SLAVE IO_THREAD")


def bring_back(stage, old, master):
    old.start()
    old.wait_ready()
    old.sql(f"ALTER USER '{stage.cluster.secrets['replication']}' ACCOUNT UNLOCK", logged=False)
    stage.wait_whole(master, old, 60)


@pytest.mark.parametrize("table", [pytest.param("shop.kept", marks=pytest.mark.mariadb_in_full), "scratch.t1"])
def test_the_only_acker_stands_in_a_gap(scene, table):
    stage = set_up(scene, "replicate_ignore_db=scratch")
    db1, db2, db3 = stage.cluster.servers
    with stage.group.paused():
        cut_off(stage, db3)
        db1.sql(f"INSERT INTO {table} VALUES (3)")
        db1.kill()
    wait_master(stage, db2)
    assert_all_have(stage, db2, 3 if table == "shop.kept" else 2)
    assert db3.value("@@gtid_strict_mode") == 1


@pytest.mark.mariadb_in_full
def test_an_acker_in_a_gap_connects_late(scene):
    stage = set_up(scene, "replicate_ignore_db=scratch")
    db1, db2, db3 = stage.cluster.servers
    account = f"ALTER USER '{stage.cluster.secrets['replication']}' ACCOUNT"
    with stage.group.paused():
        cut_off(stage, db3)
        write(db1, 3)
        db2.sql(f"{account} LOCK", logged=False)
        db1.kill()
    wait_for("strict mode is on again", 60,
             lambda: int(db3.slave()["Master_Port"]) == db2.port and db3.slave()["Slave_IO_Running"] == "Connecting"
             and db3.value("@@gtid_strict_mode") == 1)
    db2.sql(f"{account} UNLOCK", logged=False)
    status = stage.group.wait_cluster(lambda c: c["epoch"] > 1 and not c["plan"], "a replica takes over", 120)
    assert_all_have(stage, stage.cluster.server(status["master"]), 3)


@pytest.mark.mariadb_in_full
def test_the_candidate_lacks_only_what_is_left_out(scene):
    stage = set_up(scene, "replicate_wild_ignore_table=scratch.%")
    db1, db2, db3 = stage.cluster.servers
    with stage.group.paused(), ThreadPoolExecutor() as pool:
        cut_off(stage, db2)
        pool.submit(db1.sql, "INSERT INTO scratch.t1 VALUES (3)")
        wait_for("the commit waits", 30, lambda: db1.status("Rpl_semi_sync_master_wait_sessions") == "1")
        stage.cluster.wait_caught_up(db1, [db3])
        db1.kill()
        stage.group.regent("failover", "shop", "--to", "db2", "--yes", seconds=90)
    wait_master(stage, db2)
    bring_back(stage, db1, db2)
    assert_all_have(stage, db2, 2)


@pytest.mark.mariadb_in_full
def test_a_tail_that_is_left_out_is_undone(scene):
    stage = set_up(scene, "replicate_ignore_db=scratch")
    db1, db2, db3 = stage.cluster.servers
    with stage.group.paused(), ThreadPoolExecutor() as pool:
        cut_off(stage, db3)
        db2.sql("STOP SLAVE IO_THREAD", "START SLAVE IO_THREAD")
        pool.submit(db1.sql, "BEGIN", "INSERT INTO scratch.t1 VALUES (3)", "INSERT INTO shop.kept VALUES (3)", "COMMIT")
        wait_for("the commit waits", 30, lambda: db1.status("Rpl_semi_sync_master_wait_sessions") == "1")
        db1.kill()
    wait_master(stage, db2)
    bring_back(stage, db1, db2)
    assert_all_have(stage, db2, 2)


@pytest.mark.mariadb_in_full
def test_a_failover_without_the_grant_and_with_strict_mode_left_off(scene):
    stage = set_up(scene, "replicate_ignore_db=scratch")
    db1, db2, db3 = stage.cluster.servers
    control = stage.cluster.secrets["control"]
    db1.sql(f"REVOKE BINLOG REPLAY ON *.* FROM '{control}'")
    write(db1, 2)
    stage.cluster.wait_caught_up(db1, [db2, db3])
    for server in db2, db3:
        server.sql(f"KILL USER '{control}'")
    db3.sql("SET GLOBAL gtid_strict_mode = 0")
    db1.kill()
    wait_master(stage, db2)
    assert_all_have(stage, db2, 2)
    assert db3.value("@@gtid_strict_mode") == 1


@pytest.mark.only_in_full
def test_passwords_that_would_not_replicate_are_not_rotated(scene):
    stage = set_up(scene, "replicate_wild_ignore_table=mysql.%")
    assert "leave out mysql" in rotate(stage.group, "--dry-run", code=5)


@pytest.mark.only_in_full
def test_passwords_pass_a_filter_of_databases(scene):
    stage = set_up(scene, "replicate_ignore_db=mysql")
    rotate(stage.group)
    stage.group.wait_ok("db1", 60)
