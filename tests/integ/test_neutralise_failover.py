"""The master is lost before a FLUSH on its replicas was neutralised; and what error 1950 leaves behind on MariaDB."""
import pytest

from fixtures import variant
from jepsen.stage.scene import wait_for
from test_agent import events, regent
from test_doubt import GRANT, on_all
from test_neutralise import paused, start, wait_neutralised


def wait_successor(stage):
    status = stage.group.wait_cluster(lambda c: c["master"] != "db1" and not c["plan"], "db1 is replaced", 60)
    return next(server for server in stage.cluster.servers if server.name == status["master"])


def finish_failover(stage):
    master = wait_successor(stage)
    others = [server for server in stage.cluster.servers[1:] if server is not master]
    stage.write(20)
    stage.cluster.wait_followers(master, others, 60)
    stage.group.wait_cluster(lambda c: all(s["health"] == "ok" for s in c["servers"][1:]), "all others are ok", 60)
    assert stage.finish_under(master) == []
    assert all(text.startswith("db1 ") for text in events(stage, "server.quarantined"))


def flush(stage, *servers):
    for server in servers:
        server.sql("FLUSH PRIVILEGES")
        stage.write(5)


def wait_refused(server):
    wait_for(f"{server.name} stops at error 1950", 30, lambda: int(server.slave()["Last_SQL_Errno"]) == 1950)


@pytest.mark.both_in_full
@pytest.mark.parametrize("case", ["behind", variant("plain"), variant("frozen"), variant("chain"), variant("stopped")])
def test_the_master_is_lost_before_the_cure(scene, case):
    stage = start(scene, **({"replicas_from": "backup"} if case == "chain" else {}))
    db1, db2, db3 = stage.cluster.servers
    stage.cluster.wait_followers(db2 if case == "chain" else db1, [db3], 90)
    stage.write(20)
    with paused(stage):
        if case == "behind":  # Only db2 has the last writes, some of them from before its FLUSH.
            db3.sql("STOP SLAVE IO_THREAD")
        flush(stage, db3, db2)
        stage.fault("freeze" if case == "frozen" else "kill")
        if case == "behind":
            db1.process.wait()
            db3.sql("START SLAVE IO_THREAD")
        if case == "stopped":
            db2.sql("STOP SLAVE")
    if case == "frozen":
        wait_successor(stage)
        db1.kill()
    finish_failover(stage)


@pytest.mark.mariadb_in_full
def test_the_log_is_kept_for_the_only_possible_acker(scene):
    stage = start(scene)
    _, db2, db3 = stage.cluster.servers
    with paused(stage):
        db3.sql("STOP SLAVE")
        stage.write(20)
        flush(stage, db2)
        stage.fault("kill")
    stage.group.wait_cluster(lambda c: "db3 is behind: it was stopped by hand: START SLAVE" in str(c["servers"]),
                             "status has the way out", 60)
    assert db3.slave()["Slave_SQL_Running"] == "No"
    db3.sql("START SLAVE")
    finish_failover(stage)


@pytest.mark.only_in_full
def test_a_write_on_the_acker_is_not_passed_over(scene):
    stage = start(scene)
    _, db2, db3 = stage.cluster.servers
    stage.write(20)
    with paused(stage):
        db2.force("FLUSH PRIVILEGES", "CREATE TABLE shop.own (n INT)")
        stage.write(5)
        stage.fault("kill")
    wait_for("they are read", 60, lambda: "may change rows: CREATE TABLE" in regent(stage, "--json", "events"))
    stage.group.wait_cluster(lambda c: "no replica could acknowledge" in str(c), "no failover begins", 30)
    assert events(stage, "server.neutralised") == []
    assert db2.value("@@read_only") and db3.value("@@read_only")


@pytest.mark.mariadb_in_full
@pytest.mark.parametrize("delay_s", [0, 1])
def test_a_replica_that_a_failover_has_left_returns(scene, delay_s):
    stage = start(scene, servers_n=4)
    db4 = stage.cluster.servers[3]
    with paused(stage):
        db4.sql("STOP SLAVE", f"CHANGE MASTER TO MASTER_DELAY = {delay_s}", "START SLAVE")
        stage.write(20)
        flush(stage, db4)
        wait_refused(db4)
        wait_for("the leader has seen it", 30, lambda: "neutralises them" in regent(stage, "status"))
        regent(stage, "failover", "shop", "--yes")
        stage.fault("kill")
        assert (db4.slave()["Slave_IO_Running"], db4.slave()["Slave_SQL_Running"]) == ("No", "No")
    finish_failover(stage)
    assert int(db4.slave()["SQL_Delay"]) == delay_s


@pytest.mark.mariadb_in_full
@pytest.mark.parametrize("engine, change", [("MyISAM", "INSERT INTO shop.t VALUES (1, 2)"),
                                            ("InnoDB", "ALTER TABLE shop.t CHANGE a b INT, CHANGE b a INT")],
                         ids=["rows", "ddl"])
def test_a_change_that_is_repeated_is_found(scene, engine, change):
    stage = start(scene)
    db1, _, db3 = stage.cluster.servers
    on_all(stage, GRANT, f"CREATE TABLE shop.t (a INT, b INT) ENGINE={engine}")
    with paused(stage), db3.connect() as report:
        report.query("LOCK TABLES shop.t READ")
        db1.sql(change)
        wait_for("the applier waits", 30, lambda: "Waiting for table" in str(db3.sql("SHOW PROCESSLIST")))
        db3.sql("FLUSH PRIVILEGES")
        report.query("UNLOCK TABLES")
        wait_refused(db3)
    wait_neutralised(stage, db3, "FLUSH PRIVILEGES")
    stage.cluster.wait_caught_up(db1, [db3])
    assert any(db3.sql(query) != db1.sql(query) for query in ("SELECT * FROM shop.t", "SHOW COLUMNS FROM shop.t"))
    wait_for("the difference is found", 60, lambda: any("shop.t" in text for text in events(stage, "doubt.differs")))
    assert stage.group.status_now()["servers"][2]["health"] != "ok"
