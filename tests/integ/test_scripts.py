"""The old scripts, called by their names."""
import os
import subprocess

import pymysql
import pytest

from fixtures import variant
from jepsen.nemesis.faults import Stage
from jepsen.stage.cluster import Writer
from jepsen.stage.scene import binary, wait_for
from runbook import expect_lines, follow_runbook, lines_of_move

pytestmark = pytest.mark.both_in_full


def set_up(scene, servers_n=3, **declared):
    stage = Stage(scene, servers_n=servers_n)
    stage.cluster.give_own_accounts()
    stage.set_up(durability="lossless", **declared)
    stage.add_agents()
    stage.writer = Writer(stage.cluster, period_ms=100)  # A replica can catch up with it on a busy machine.
    stage.write(10)
    if declared.get("replicas_from") == "backup":
        stage.group.wait_cluster(lambda c: all(s["source"] == "db2" for s in c["servers"][2:]), "the chain stands", 60)
    stage.group.wait_cluster(lambda c: c["state"] == "ok" and not c["plan"], "the cluster is whole", 60)
    return stage


def declaration(stage):
    return [line for line in stage.group.regent("cluster", "show", "shop")[1].splitlines() if not line.startswith("#")]


def run(stage, line, code=0):
    name, *words = line.split()
    link = stage.scene.path(name)
    if not os.path.exists(link):
        os.symlink(binary("regent"), link)
    env = {**os.environ, **stage.group.environment(),
           "REGENT_CONNECT": ",".join(m.address for m in stage.group.managers)}
    done = subprocess.run([link, *words], env=env, capture_output=True, text=True, timeout=180)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stderr if code else done.stdout


@pytest.mark.parametrize("source, servers_n", [("master", 3), variant("backup", 3), variant("backup", 4)])
def test_old_runbook(scene, source, servers_n):
    stage = set_up(scene, servers_n, replicas_from=source)
    master, backup, *replicas = stage.cluster.servers
    declared = declaration(stage)

    def query(name, sql):
        try:
            return stage.cluster.server(name).sql(sql)[0]
        except pymysql.OperationalError:
            return None

    follow_runbook(lambda line: run(stage, line), query, *(server.name for server in stage.cluster.servers))
    assert declaration(stage) == [line.replace("replicas_from: backup", "replicas_from: master") for line in declared]

    for _ in range(3):  # From the second call on, the agents have the offsets of the call before.
        master.sql("FLUSH LOCAL BINARY LOGS")
        assert master.sql("SHOW BINARY LOGS")[-1]["Log_name"] + ":" in run(stage, "repl-status.sh")

    assert "`role: backup`" in run(stage, "failover-repl.sh -m db3 -a", 5)
    assert "is the master" in run(stage, "stop-slave.sh -h db1", 5)
    assert "no server is called db7" in run(stage, "stop-mysqld.sh -h db7", 1)
    assert f"means {servers_n} servers" in run(stage, f"stop-mysqld.sh -h {master.host}", 1)

    stage.wait_whole(master, backup)
    run(stage, "stop-mysqld.sh -h db1")
    assert backup.is_writable() and not master.is_running()
    assert "db1: down" in run(stage, "status.sh -a")
    run(stage, "start-mysqld.sh -h db1")
    stage.wait_whole(backup, master, 60)
    stage.cluster.wait_caught_up(backup, [master, *replicas])
    expect_lines(run(stage, "failover-repl.sh -m db1 -a"), *lines_of_move("db1", [s.name for s in replicas]))
    stage.wait_whole(master, backup)
    assert stage.finish_under(master) == []


@pytest.mark.only_in_full
def test_replicas_that_an_operator_holds_are_not_moved(scene):
    stage = set_up(scene, 4, replicas_from="backup")
    master, backup, held, free = stage.cluster.servers
    assert "db3 cannot move alone" in run(stage, "start-repl.sh -m db1 -s db3", 5)
    with stage.group.paused():
        assert "its cluster is paused" in run(stage, "failover-repl.sh -m db1 -a", 5)
    assert "replicas_from: backup" in declaration(stage)

    held.sql("STOP SLAVE")
    wait_for("the stop is noticed", 30, lambda: "replica.stopped" in [e["kind"] for e in stage.group.events()])
    assert "db3 does not follow db1" in run(stage, "failover-repl.sh -m db1 -a", 4)
    assert stage.cluster.follows(free, master) and held.slave()["Slave_SQL_Running"] == "No"

    stage.group.regent("maintenance", "on", "shop", "db3", "--reason", "a dump")
    assert run(stage, "failover-repl.sh -m db1 -a") == "" and held.slave()["Slave_SQL_Running"] == "No"
    stage.group.regent("maintenance", "off", "shop", "db3", seconds=60)
    stage.wait_whole(master, backup)

    run(stage, "stop-repl.sh -m db1 -s db3")
    expect_lines(run(stage, "failover-repl.sh -m db2 -a"), *lines_of_move("db2", ["db4"]))
    assert held.slave()["Slave_SQL_Running"] == "No"
    run(stage, "start-repl.sh -m db2 -s db3")
    stage.wait_whole(backup, master)
    assert stage.finish_under(backup) == []


@pytest.mark.only_in_full
def test_only_replica_changes_its_source(scene):
    stage = set_up(scene)
    master, backup, replica = stage.cluster.servers
    run(stage, "stop-slave.sh -h db3")
    assert "db3 is not moved" in run(stage, "start-repl.sh -m db2 -s db3", 5)
    assert "replicas_from: master" in declaration(stage)
    run(stage, "start-slave.sh -h db3")

    with stage.group.paused():  # The managers leave a chain alone that they have not built.
        replica.sql("STOP SLAVE", f"CHANGE MASTER TO MASTER_PORT={backup.port}", "START SLAVE")
        stage.group.wait_cluster(lambda c: [c["servers"][2][key] for key in ("source", "receiver", "applier")] == [
            "db2", "running", "running"], "db3 follows db2")
    expect_lines(run(stage, "failover-repl.sh -m db1 -a"), *lines_of_move("db1", ["db3"]))
    assert stage.cluster.follows(replica, master)

    run(stage, "start-repl.sh -m db2 -s db3")
    run(stage, "failover-repl.sh -m db2 -a")
    assert backup.is_writable() and "replicas_from: backup" in declaration(stage)
    stage.cluster.wait_followers(master, [replica], 60)
    stage.wait_whole(backup, master)
    run(stage, "start-repl.sh -m db2 -s db3")
    assert "replicas_from: master" in declaration(stage)
    assert stage.finish_under(backup) == []


@pytest.mark.mariadb_in_full
def test_next_script_sees_the_stop(scene):
    stage = set_up(scene, probe="3s", timeout="6s")  # The next call comes before the next probe.
    master, _, replica = stage.cluster.servers
    run(stage, "stop-repl.sh -m db1 -s db3")
    expect_lines(run(stage, "failover-repl.sh -m db1 -a"), *lines_of_move("db1", ["db3"]))
    assert stage.cluster.follows(replica, master)


@pytest.mark.mariadb_in_full
@pytest.mark.only_in_full
def test_stop_that_has_no_effect_is_an_error(scene):
    stage = set_up(scene)
    master, _, replica = stage.cluster.servers
    with stage.group.paused():
        replica.sql("STOP SLAVE", "RESET SLAVE ALL",
                    f"CHANGE MASTER 'own' TO MASTER_HOST = '{master.host}', MASTER_PORT = {master.port}, "
                    f"MASTER_USER = '{stage.cluster.secrets['replication']}', MASTER_USE_GTID = slave_pos, "
                    f"MASTER_PASSWORD = '{stage.cluster.secrets['replication_password']}'", "START SLAVE 'own'")
    stage.group.wait_cluster(lambda c: c["state"] == "ok" and not c["plan"], "the cluster is whole", 60)
    assert "db3 still replicates" in run(stage, "stop-repl.sh -m db1 -s db3", code=1)


@pytest.mark.mariadb_in_full
def test_start_succeeds_while_the_replica_lags(scene):
    stage = set_up(scene)
    master, backup, replica = stage.cluster.servers
    run(stage, "stop-repl.sh -m db1 -s db3")
    with replica.connect() as report:
        report.cursor().execute("LOCK TABLES shop.writes READ")
        stage.write(50)
        replica.sql("START SLAVE")
        stage.group.wait_cluster(lambda c: (c["servers"][2]["lag_ms"] or 0) > 3000, "db3 lags")
        run(stage, "start-repl.sh -m db1 -s db3")
        assert stage.cluster.follows(replica, master) and not replica.has_applied(master.position())
    stage.wait_whole(master, backup, 60)
    assert stage.finish_under(master) == []


@pytest.mark.mysql_in_full
def test_semi_sync_replica_is_not_moved_to_the_backup(scene):
    stage = set_up(scene, ackers=2)
    assert "must follow the master" in run(stage, "start-repl.sh -m db2 -s db3", 5)
    assert "replicas_from: master" in declaration(stage)
