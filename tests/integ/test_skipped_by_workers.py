"""MariaDB: a logged statement on a replica takes the number of a transaction that is under way. Parallel workers then
refuse that one, commit later ones, and would continue behind it."""
import pytest

from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import wait_for
from jepsen.stage.sites import Sites
from test_gtid_sets import wait_server
from test_neutralise import paused

WORKERS_N = 8


def start(scene, servers_n=3, **file):
    stage = Stage(scene, servers_n=servers_n)
    for server in stage.cluster.servers:
        server.append_option(f"slave_parallel_threads={WORKERS_N}")
    stage.set_up(durability="lossless", timeout="3s", **file)
    stage.cluster.master.sql("CREATE TABLE shop.lines (id INT PRIMARY KEY)")
    stage.cluster.wait_caught_up(stage.cluster.master, stage.cluster.servers[1:])
    return stage


def ids(server):
    return [row["id"] for row in server.sql("SELECT id FROM shop.lines ORDER BY id")]


def make_hole(master, replica):
    """The workers wait for a lock with one transaction each, and then commit as one group."""
    with replica.connect() as report:
        report.query("LOCK TABLES shop.lines READ")
        master.sql(*[f"INSERT INTO shop.lines VALUES ({i})" for i in range(WORKERS_N)])
        wait_for("all workers wait", 30,
                 lambda: str(replica.sql("SHOW PROCESSLIST")).count("table metadata lock") == WORKERS_N)
        replica.sql("FLUSH PRIVILEGES", f"SET GLOBAL binlog_commit_wait_count = {WORKERS_N}",
                    "SET GLOBAL binlog_commit_wait_usec = 5000000")
    wait_for("the applier stops", 30, lambda: replica.sql("SHOW ALL SLAVES STATUS")[0]["Slave_SQL_Running"] == "No")
    replica.sql("SET GLOBAL binlog_commit_wait_count = 0")
    assert ids(replica) == list(range(1, WORKERS_N))


@pytest.mark.mariadb
def test_it_is_quarantined_and_its_replica_is_compared(scene):
    stage = start(scene, replicas_from="backup")
    db1, db2, db3 = stage.cluster.servers
    stage.cluster.wait_followers(db2, [db3], 90)
    with paused(stage):
        make_hole(db1, db2)
        stage.group.wait_cluster(lambda c: "have skipped a transaction" in str(c["problems"]), "status says so")
    wait_server(stage, db2, "quarantined", "have skipped a transaction", "--rebuild")
    db1.sql(f"INSERT INTO shop.lines VALUES ({WORKERS_N})")  # Another replica acknowledges.
    assert db2.slave()["Slave_SQL_Running"] == "No"
    stage.group.wait_cluster(lambda c: (c["servers"][2]["doubt"] or {}).get("cause") == "replication_error",
                             "db3 is in doubt")


@pytest.mark.mariadb_in_full
def test_a_failover_neither_promotes_nor_restarts_it(scene):
    stage = start(scene, servers_n=4)
    db1, db2, db3, db4 = stage.cluster.servers
    with paused(stage):
        make_hole(db1, db2)
        stage.cluster.wait_caught_up(db1, [db3, db4])
        db1.kill()
    stage.group.wait_cluster(lambda c: c["master"] != "db1", "db1 is replaced", 60)
    assert ids(stage.cluster.server(stage.group.status_now()["master"])) == list(range(WORKERS_N))
    wait_server(stage, db2, "quarantined", "have skipped a transaction", "--rebuild")
    assert db2.slave()["Slave_SQL_Running"] == "No"


@pytest.mark.mariadb_in_full
def test_a_failover_promotes_none_of_its_replicas(scene):
    stage = start(scene, servers_n=4, replicas_from="backup")
    db1, db2, *readers = stage.cluster.servers
    stage.cluster.wait_followers(db2, readers, 90)
    with paused(stage):
        make_hole(db1, db2)
        stage.cluster.wait_caught_up(db2, readers)
        db1.kill()
    wait_for("the failover is refused", 30,
             lambda: "of its source have skipped" in stage.group.regent("explain", "shop", check=False)[1])
    assert not stage.cluster.writable()


@pytest.mark.mariadb_in_full
def test_the_head_of_a_standby_site_is_not_to_be_started_again(scene):
    sites = Sites(scene)
    primary, head = sites["east"].master, sites["west"].master
    head.append_option(f"slave_parallel_threads={WORKERS_N}")
    sites.start()
    primary.sql("CREATE TABLE shop.lines (id INT PRIMARY KEY)")
    sites["west"].wait_caught_up(primary, [head])
    make_hole(primary, head)
    status = sites.group.wait_cluster(lambda c: "make west a new copy" in str(c["problems"]), "status says so",
                                      name="west")
    assert "START SLAVE" not in str(status["problems"])
