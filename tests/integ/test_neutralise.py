"""A replica's own transactions: those that change no row are neutralised, and others quarantine it."""
from contextlib import contextmanager
import re

import pytest

from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import wait_for
from test_agent import events, regent, set_up
from test_gtid_sets import empty, wait_server

MEMORY_TABLE = "CREATE TABLE shop.cache (id INT PRIMARY KEY) ENGINE=MEMORY"


def start(scene, servers_n=3, **file):
    stage = Stage(scene, servers_n=servers_n)
    stage.set_up(durability="lossless", timeout="3s", **file)
    stage.cluster.master.sql(MEMORY_TABLE)
    stage.cluster.wait_caught_up(stage.cluster.master, stage.cluster.servers[1:])
    return stage


@contextmanager
def paused(stage):
    regent(stage, "cluster", "pause", "shop")
    yield
    regent(stage, "cluster", "resume", "shop")


def restart(server):
    server.stop()
    server.start()
    server.wait_ready()


def wait_neutralised(stage, server, statement):
    wait_for(f"{statement} on {server.name} is neutralised", 60,
             lambda: any(server.name in text and statement in text for text in events(stage, "server.neutralised")))


def finish(stage):
    stage.wait_whole(stage.cluster.master, stage.cluster.backup, 60)
    stage.write(20)
    assert stage.finish_under(stage.cluster.master) == []


@pytest.mark.both_in_full
def test_flush_on_every_server_leaves_the_failover_working(scene):
    stage = start(scene)
    db1, db2, db3 = stage.cluster.servers
    stage.write(20)
    for server in stage.cluster.servers:
        server.sql("FLUSH PRIVILEGES", "/* a tool */ flush status")
    for server in (db2, db3):
        wait_neutralised(stage, server, "FLUSH PRIVILEGES")
    stage.cluster.wait_caught_up(db1, [db2, db3])
    stage.wait_whole(db1, db2, 60)
    assert events(stage, "server.quarantined") == []
    stage.fault("kill")
    stage.wait_replaced(60)
    stage.write(20)
    assert stage.finish_under(db2) == []


@pytest.mark.mariadb_in_full
def test_a_backup_that_a_flush_has_stopped_is_the_successor_again(scene):
    stage = start(scene)
    db1, db2, _ = stage.cluster.servers
    with paused(stage):
        db2.sql("FLUSH PRIVILEGES")
        db1.sql("FLUSH PRIVILEGES")
        stage.group.wait_cluster(lambda c: c["servers"][1]["doubt"] and c["failover"]["to"] != "db2",
                                 "the leader has seen the error")
    wait_neutralised(stage, db2, "FLUSH PRIVILEGES")
    assert stage.wait_whole(db1, db2, 60)["failover"]["to"] == "db2"
    stage.fault("kill")
    stage.wait_replaced(60)


@pytest.mark.only_in_full
@pytest.mark.also_on_8_0
def test_the_only_acker(scene):
    stage = start(scene, servers_n=2)
    db1, db2 = stage.cluster.servers
    with paused(stage):  # MySQL does not send it a GTID with which it has connected.
        db2.sql("FLUSH PRIVILEGES", "FLUSH STATUS", "STOP SLAVE IO_THREAD", "START SLAVE IO_THREAD")
        stage.cluster.wait_followers(db1, [db2])
        wait_for("status says what comes", 30, lambda: "neutralises them" in regent(stage, "status"))
    wait_neutralised(stage, db2, "FLUSH PRIVILEGES")
    stage.wait_whole(db1, db2, 60)
    with paused(stage):  # No commit would be acknowledged.
        restart(db2)
        db2.sql("SELECT * FROM shop.cache")
        wait_for("the master misses its acker", 30,
                 lambda: scene.flavour == "mariadb" or db1.status("Rpl_semi_sync_master_clients") == "0")
        wait_for("the leader has seen it", 30, lambda: "neutralises them" in regent(stage, "status"))
    wait_neutralised(stage, db2, "its binary log was reset: TRUNCATE TABLE `shop`.`cache`")
    finish(stage)


@pytest.mark.mariadb_in_full
@pytest.mark.parametrize("threads_n", [0, 4])
def test_flush_in_the_middle_of_a_replicated_transaction(scene, threads_n):
    stage = start(scene)
    db1, _, db3 = stage.cluster.servers
    db1.sql("CREATE TABLE shop.keyless (n INT)")
    stage.cluster.wait_caught_up(db1, [db3])
    with paused(stage), db3.connect() as report:
        db3.sql("STOP SLAVE", f"SET GLOBAL slave_parallel_threads = {threads_n}", "START SLAVE")
        report.query("LOCK TABLES shop.keyless READ")
        db1.sql(*["INSERT INTO shop.keyless VALUES (1)"] * 3)
        wait_for("the applier waits", 30, lambda: "metadata lock" in str(db3.sql("SHOW PROCESSLIST")))
        db3.sql("FLUSH PRIVILEGES")
        report.query("UNLOCK TABLES")
        wait_for("the applier stops", 30, lambda: db3.slave()["Last_SQL_Errno"])
        wait_for("its workers end", 30, lambda: db3.slave()["Slave_SQL_Running"] == "No")
        has_hole = db3.value("COUNT(*) FROM shop.keyless") > 0  # Later ones of the same group of commits.
    if has_hole:
        wait_server(stage, db3, "quarantined", "have skipped a transaction", "--rebuild")
        assert threads_n > 0 and db3.slave()["Slave_SQL_Running"] == "No"
        return
    wait_neutralised(stage, db3, "FLUSH PRIVILEGES")
    finish(stage)
    assert db3.value("COUNT(*) FROM shop.keyless") == 3


@pytest.mark.only_in_full
def test_flush_that_has_reached_the_replicas_of_the_backup(scene):
    stage = start(scene, replicas_from="backup")
    _, db2, db3 = stage.cluster.servers
    for statement, servers in (("FLUSH PRIVILEGES", [db2]), ("FLUSH STATUS", [db3, db2])):
        stage.cluster.wait_followers(db2, [db3], 90)
        stage.write(20)
        with paused(stage):
            for server in servers:
                server.sql(statement)
                stage.write(5)  # On MariaDB db3 stops before the place at which db2 resets its log.
        wait_neutralised(stage, db2, statement)
        stage.write(20)
        stage.cluster.wait_caught_up(stage.cluster.master, [db2, db3])
    stage.writer.stop()
    stage.cluster.wait_caught_up(stage.cluster.master, [db2, db3])
    assert len({server.value("COUNT(*) FROM shop.writes") for server in stage.cluster.servers}) == 1
    assert events(stage, "server.quarantined") == []


@pytest.mark.only_in_full
def test_a_write_is_shown_and_the_way_out_works(scene):
    stage = start(scene)
    db1, _, db3 = stage.cluster.servers
    stage.write(20)

    def take_way_out():
        advice = stage.group.status_now()["servers"][2]["reason"]
        if scene.flavour == "mysql":
            uuid, first, last = re.search(r"\(([-\w]{36}):(\d+)-?(\d*)\)", advice).groups()
            db1.sql(*empty(*(f"{uuid}:{n}" for n in range(int(first), int(last or first) + 1))))
        else:
            statements, command = re.search(r"there: (.*;) and regent (server trust \w+ \w+)", advice).groups()
            db3.type(statements)
            wait_for("it is trusted", 30, lambda: stage.group.regent(*command.split(), check=False)[0] == 0)
        wait_server(stage, db3, "ok")

    with paused(stage):
        db3.force("FLUSH PRIVILEGES", "INSERT INTO shop.writes VALUES (999999, 0, 'secret')", "FLUSH STATUS")
    wait_server(stage, db3, "quarantined", "shop.writes")
    assert "secret" not in regent(stage, "events", "--verbose")
    db3.force("DELETE FROM shop.writes WHERE seq = 999999", logged=False)
    take_way_out()

    with paused(stage):
        db3.sql("FLUSH PRIVILEGES", "FLUSH LOCAL BINARY LOGS")
        newest = db3.sql("SHOW BINARY LOGS")[-1]["Log_name"]
        wait_for("its log is purged", 30,
                 lambda: len(db3.sql(f"PURGE BINARY LOGS TO '{newest}'", "SHOW BINARY LOGS")) == 1)
    wait_server(stage, db3, "quarantined", "its binary log")
    take_way_out()
    assert events(stage, "server.neutralised") == []
    finish(stage)


@pytest.mark.only_in_full
def test_a_former_master_returns_with_such_statements(scene):
    stage = start(scene)
    db1, db2, _ = stage.cluster.servers
    stage.fault("kill")
    stage.wait_replaced(60)
    with paused(stage):
        db1.process.wait()
        db1.start()
        db1.wait_ready()
        db1.sql("SELECT * FROM shop.cache", "FLUSH PRIVILEGES")
    stage.wait_whole(db2, db1, 90)
    stage.write(20)
    assert stage.finish_under(db2) == []


@pytest.mark.only_in_full
def test_agents_rebuild_only_for_a_write(scene):
    stage = set_up(scene)
    db1, db2, db3 = stage.cluster.servers
    for server in (db2, db3):
        server.sql(*["FLUSH PRIVILEGES"] * 100)
    for server in (db2, db3):
        wait_neutralised(stage, server, "FLUSH PRIVILEGES")
    stage.wait_whole(db1, db2, 60)
    assert not any("rebuild" in text for text in events(stage, "job.begin"))
    db3.force("CREATE TABLE shop.own (n INT)")
    wait_for("a rebuild begins", 60, lambda: any("rebuild of db3" in text for text in events(stage, "job.begin")))
    assert "CREATE TABLE shop.own" in events(stage, "server.quarantined")[0]


@pytest.mark.mariadb_in_full
def test_a_copy_logs_nothing_on_its_donor(scene):
    stage = set_up(scene, servers_n=4)
    db1, db2, donor, _ = stage.cluster.servers
    db1.sql(MEMORY_TABLE, "CREATE TABLE shop.`a``'ü` (n INT) ENGINE=MEMORY")
    stage.cluster.wait_caught_up(db1, [donor])
    regent(stage, "server", "stop", "shop", donor.name)
    regent(stage, "server", "start", "shop", donor.name)
    for method in ([], ["--dump"]):
        stage.wait_whole(db1, db2, 90)
        regent(stage, "server", "rebuild", "shop", "db4", "--from", donor.name, *method)
    finish(stage)
    assert not any("neutralise" in text for text in events(stage, "plan.begin"))


@pytest.mark.mysql_in_full
def test_memory_tables_are_dumped_only_on_the_master(scene):
    stage = set_up(scene, servers_n=4)
    db1, _, donor, _ = stage.cluster.servers
    db1.sql(MEMORY_TABLE)
    stage.cluster.wait_caught_up(db1, [donor])
    words = ("server", "rebuild", "shop", "db4", "--dump", "--from")
    assert "would open the MEMORY tables shop." in regent(stage, *words, donor.name, code=1)
    regent(stage, *words, db1.name)
    finish(stage)


@pytest.mark.mariadb_in_full
def test_a_stopped_replica_follows_the_new_master_after_its_cure(scene):
    stage = start(scene)
    db1, db2, db3 = stage.cluster.servers
    db3.sql("STOP SLAVE")
    wait_for("db3 is named", 30, lambda: "stopped by hand" in stage.group.regent("status", check=False)[1])
    regent(stage, "switchover", "shop", "--yes")
    db3.sql("ANALYZE TABLE shop.writes")
    wait_neutralised(stage, db3, "ANALYZE TABLE")
    assert (db3.slave()["Slave_IO_Running"], db3.slave()["Slave_SQL_Running"]) == ("No", "No")
    db3.sql("START SLAVE")
    stage.cluster.wait_followers(db2, [db1, db3], 40)
    stage.write(20)
    assert stage.finish_under(db2) == []


@pytest.mark.only_in_full
@pytest.mark.parametrize("completion", ["CHAIN", "RELEASE"])
def test_empty_transactions_are_committed_whatever_the_default(scene, completion):
    """By the master's default, COMMIT would begin the next transaction, or end the session."""
    stage = start(scene)
    db1, _, db3 = stage.cluster.servers
    db1.sql(f"SET GLOBAL completion_type = '{completion}'")
    for manager in stage.group.managers:
        manager.stop()
    db3.sql(*["FLUSH PRIVILEGES"] * 8)
    for manager in stage.group.managers:
        manager.start()
    wait_neutralised(stage, db3, "FLUSH PRIVILEGES")
    assert events(stage, "plan.failed") == []
    finish(stage)
