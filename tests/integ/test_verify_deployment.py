"""`regent verify-deployment`: a healthy cluster passes, each point can fail, and no state makes it do harm.

Faults are made in a paused cluster: Regent does not repair them there, and the command does not wait for that.
"""
import json
import os
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import wait_for

POINTS = ["managers", "agents", "servers", "replication", "row", "semi_sync", "read_only", "ids", "versions",
          "failover"]
ROWS = "CONCAT(COUNT(*), '/', IFNULL(SUM(token), 0)) FROM regent.reign WHERE epoch = 0"  # Rows, and their writes.
WRITES = "COUNT(*) FROM information_schema.PROCESSLIST WHERE INFO LIKE 'UPDATE regent.reign%'"


def verify(stage):
    code, out, err = stage.group.regent("--json", "verify-deployment", "shop", check=False, seconds=90)
    assert out, err
    report = json.loads(out)
    assert [point["name"] for point in report["points"]] == POINTS
    is_ok = all(point["result"] != "failed" for point in report["points"])
    assert (code, report["ok"], report["cluster"]) == (0 if is_ok else 1, is_ok, "shop")
    return {point["name"]: point for point in report["points"]}


def failures(points):
    return {(name, f["node"]): f["text"] for name, point in points.items() for f in point["failures"]}


def passes(stage):
    points = verify(stage)
    assert failures(points) == {}
    return points


def check_healthy(stage):
    code, out, _ = stage.group.regent("verify-deployment", "shop", check=False, seconds=90)
    lines = out.splitlines()
    assert code == 0 and lines[-1] == "shop is verified", out
    assert [line.split()[0] for line in lines[:-1]] == ["ok", "not"] + ["ok"] * 8
    assert passes(stage)["failover"]["text"].endswith("db2")
    assert [server.value(ROWS) for server in stage.cluster.servers] == ["1/2"] * 3
    code, _, err = stage.group.regent("verify-deployment", "other", check=False)
    assert code == 1 and "other" in err


def check_bad_replica(stage):
    """It is open, stopped and a twin of the backup; nothing may be written to it."""
    _, backup, replica = stage.cluster.servers
    replica.sql("STOP SLAVE", "SET GLOBAL read_only = 0", f"SET GLOBAL server_id = {backup.server_id}")
    before = replica.position(), replica.value(ROWS)
    failed = failures(verify(stage))
    assert set(failed) == {(name, "db3") for name in ("servers", "replication", "row", "read_only", "ids")} | {
        ("failover", None)}
    assert "IO thread is stopped" in failed["replication", "db3"] and "like db2" in failed["ids", "db3"]
    assert "accepts writes" in failed["read_only", "db3"] and "paused" in failed["failover", None]
    assert (replica.position(), replica.value(ROWS)) == before
    replica.sql(f"SET GLOBAL server_id = {replica.server_id}", f"SET GLOBAL {replica.dialect.CLOSED} = 1",
                "START SLAVE")
    stage.cluster.wait_caught_up(stage.cluster.master, [replica])


def check_missing_acker(stage):
    """A commit would wait, so none is begun."""
    master, backup, _ = stage.cluster.servers
    backup.sql("STOP SLAVE IO_THREAD")
    before = master.position()
    failed = failures(verify(stage))
    assert "does not acknowledge" in failed["semi_sync", "db2"] and "no row is written" in failed["row", "db1"]
    assert (master.position(), master.status("Rpl_semi_sync_master_wait_sessions")) == (before, "0")
    backup.sql("START SLAVE IO_THREAD")
    wait_for("the acker is attached", 20, lambda: backup.slave()["Slave_IO_Running"] == "Yes")


def check_master_closed_at_the_last_moment(stage):
    """The write has passed all looks, and waits for a lock while the master is closed. On MySQL super_read_only stays
    off, as it is while Regent writes there."""
    master = stage.cluster.master
    before = master.position(), master.value(ROWS)
    with ThreadPoolExecutor() as pool, master.connect() as session, session.cursor() as cursor:
        cursor.execute("FLUSH TABLES WITH READ LOCK")
        run = pool.submit(verify, stage)
        wait_for("the write waits", 20, lambda: master.value(WRITES + " AND STATE LIKE 'Waiting for%lock'"))
        cursor.execute("SET GLOBAL read_only = 1")
    failed = failures(run.result())
    assert "read-only" in failed["servers", "db1"] and "no row is written" in failed["row", "db1"]
    assert (master.position(), master.value(ROWS)) == before
    master.sql("SET GLOBAL read_only = 0")


def check_lost_nodes(stage):
    follower = next(m for m in stage.group.managers if m is not stage.group.wait_leader())
    follower.kill()
    stage.cluster.servers[2].kill()
    failed = wait_for("the manager is missed", 30, lambda: (
        ("managers", follower.name) in (found := failures(verify(stage))) and found))
    assert "connection refused" in failed["servers", "db3"]
    assert "not tested" in failed["versions", "db3"]


@pytest.mark.both_in_full
def test_healthy_cluster_passes_and_faults_are_named(scene):
    stage = Stage(scene, servers_n=3)
    stage.set_up()
    check_healthy(stage)
    with stage.group.paused():
        check_bad_replica(stage)
        check_master_closed_at_the_last_moment(stage)
        check_missing_acker(stage)
    passes(stage)
    assert stage.cluster.master.value(ROWS).startswith("1/")
    with stage.group.paused():
        check_lost_nodes(stage)


@pytest.mark.only_in_full
def test_async_chain_with_a_delayed_replica_and_maintenance(scene):
    """The probe account is the control account, too, so read_only does not stop it."""
    stage = Stage(scene)
    stage.cluster.start()
    master, backup, delayed, away = stage.cluster.servers
    master.sql("SET GLOBAL rpl_semi_sync_master_enabled = 0")
    stage.cluster.attach(backup, master, acker=False)
    stage.group.start()
    stage.group.add_cluster(stage.cluster.file(durability="async", replicas_from="backup"))
    passes(stage)  # It waits for the enrolment.
    stage.cluster.wait_followers(backup, [delayed, away], 60)
    delayed.sql("STOP SLAVE", "CHANGE MASTER TO MASTER_DELAY = 3600", "START SLAVE")
    stage.group.regent("maintenance", "on", "shop", away.name, "--for", "1h", "--reason", "a test", seconds=60)
    away.kill()
    secrets = stage.cluster.secrets
    stage.cluster.write_defaults(os.path.basename(stage.cluster.defaults_file), probe=secrets["control"],
                                 probe_password=secrets["control_password"])
    for _ in range(2):
        points = passes(stage)
    assert points["semi_sync"]["result"] == "not_applicable" and "async" in points["semi_sync"]["text"]
    assert "db3 from db2" in points["replication"]["text"] and "3600 s later" in points["row"]["text"]
    assert "db4 is in maintenance" in points["servers"]["text"]
    assert master.value(ROWS) == backup.value(ROWS) != delayed.value(ROWS) and master.value(ROWS).startswith("1/")

    with stage.group.paused():
        delayed.sql("STOP SLAVE IO_THREAD")
        assert "has not received" in failures(verify(stage))["row", "db3"]


@pytest.mark.mariadb_in_full
def test_old_version_lost_agent_and_hanging_commit(scene):
    stage = Stage(scene, servers_n=3)
    stage.set_up(durability="lossless")
    master, backup, replica = stage.cluster.servers
    mysqld = replica.process
    agents = stage.add_agents()
    assert passes(stage)["agents"]["text"] == "they report for db1, db2, db3"
    with stage.group.paused():
        agents[replica.name].kill()
        replica.process = mysqld  # It is ours again.
        replica.stop()
        replica.start("--version=10.6.1-MariaDB")
        replica.wait_ready()
        # The acker is frozen after the look at it.
        with ThreadPoolExecutor() as pool, master.connect() as session, session.cursor() as cursor:
            cursor.execute("BEGIN")
            cursor.execute("SELECT * FROM regent.reign FOR UPDATE")
            run = pool.submit(verify, stage)
            wait_for("the write waits", 20, lambda: master.value(WRITES))
            backup.freeze()
            cursor.execute("ROLLBACK")
            failed = failures(run.result())
        assert "its commit has not ended" in failed["row", "db1"] and master.value(WRITES) == 1
        assert "10.6.1" in failed["versions", "db3"] and "has not reported" in failed["agents", "db3"]
        backup.thaw()


@pytest.mark.only_in_full
def test_runs_during_changes_of_master_leave_no_errant_transaction(scene):
    stage = Stage(scene, servers_n=3)
    stage.set_up(durability="lossless")
    master, backup, _ = stage.cluster.servers
    stop = threading.Event()

    def repeat():
        while not stop.is_set():
            verify(stage)

    with ThreadPoolExecutor() as pool:
        run = pool.submit(repeat)
        try:
            for _ in range(4):
                before = master.value(ROWS)
                wait_for("a row is written", 60, lambda: master.value(ROWS) != before)
                stage.group.switch_over()
                master, backup = backup, master
                stage.wait_whole(master, backup, 60)
        finally:
            stop.set()
        run.result()
    passes(stage)
    stage.cluster.check(master)
    assert len({server.value(ROWS) for server in stage.cluster.servers}) == 1


@pytest.mark.mysql_in_full
def test_mysql_that_logs_statements(scene):
    stage = Stage(scene, servers_n=2)
    for server in stage.cluster.servers:
        server.append_option("binlog_format = STATEMENT")
    stage.set_up()
    for _ in range(2):
        passes(stage)
    assert [server.value(ROWS) for server in stage.cluster.servers] == ["1/2"] * 2


@pytest.mark.mariadb_in_full
def test_row_that_leads_a_commit_group_is_not_killed_first(scene):
    """MariaDB answers OK to the others of a group whose leader is killed, though no acker has their writes."""
    stage = Stage(scene, servers_n=3)
    stage.set_up(durability="lossless")
    master, backup, replica = stage.cluster.servers
    passes(stage)
    master.sql("SET GLOBAL binlog_commit_wait_count = 2, binlog_commit_wait_usec = 30000000")
    with stage.group.paused(), ThreadPoolExecutor() as pool:
        run = pool.submit(verify, stage)
        wait_for("the row waits for a second commit", 20, lambda: master.value(WRITES + " AND STATE = 'Commit'"))
        backup.sql("STOP SLAVE IO_THREAD")
        replica.sql("STOP SLAVE", "CHANGE MASTER TO master_password = 'wrong'", "START SLAVE")  # It is the next acker.
        client = pool.submit(master.type, "INSERT INTO shop.writes VALUES (1, 0, 'client')")
        wait_for("the group waits", 20, lambda: master.status("Rpl_semi_sync_master_wait_sessions") == "1")
        stage.group.regent("failover", "shop", "--yes", seconds=60)
        assert client.exception() is not None or backup.value("COUNT(*) FROM shop.writes") == 1, "a write is lost"
        run.result()
