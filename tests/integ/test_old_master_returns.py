"""A master that was replaced comes back: it must not accept writes, and nobody's session may stay on it."""
import concurrent.futures
import contextlib
import os
import signal
import threading

import pymysql
import pytest
from jepsen.nemesis.faults import Stage, is_closed
from jepsen.stage.managers import pki_of
from jepsen.stage.scene import wait_for

pytestmark = pytest.mark.both_in_full


def is_mysql(server):
    return server.scene.flavour == "mysql"


def fail_over(stage):
    stage.write(50)
    stage.fault("kill")
    stage.write(50)
    stage.wait_replaced()
    stage.cluster.master.process.wait()


def server_of(status, server):
    return next(s for s in status["servers"] if s["name"] == server.name)


def lossless_three(scene):
    stage = Stage(scene, servers_n=3)
    stage.set_up(durability="lossless")
    return stage


def assert_acknowledges(stage, old, master):
    stage.group.wait_cluster(lambda c: c["master"] == master.name and c["state"] != "no_master" and not c["plan"]
                             and server_of(c, old)["state"] == "member", f"{master.name} is opened", 60)
    stage.write(20)
    assert stage.cluster.follows(old, master) and int(master.status("Rpl_semi_sync_master_clients")) == 1
    assert stage.finish_under(master) == []
    wait_for(f"{old.name} equals {master.name}", 20, lambda: rows_of(old, ["writes"]) == rows_of(master, ["writes"]))


def test_it_acknowledges_when_its_successor_is_lost_too(scene):
    stage = lossless_three(scene)
    old, second, last = stage.cluster.servers
    commit_unanswered(stage, ["INSERT INTO shop.writes SELECT 99999999, 1, 'alone'"])
    stage.write(50)
    second.kill()
    stage.group.wait_cluster(lambda c: c["state"] == "no_master", "the second master is lost")
    old.start()
    assert_acknowledges(stage, old, last)
    assert "'alone'" in stage.group.regent("salvage", "show", last_salvage(stage))[1]


@pytest.mark.only_in_full
def test_it_acknowledges_for_a_restarted_successor(scene):
    stage = lossless_three(scene)
    old, second, last = stage.cluster.servers
    fail_over(stage)
    for server in (second, last):
        server.kill()
        server.process.wait()
    second.start()
    second.wait_ready()
    old.start()
    assert_acknowledges(stage, old, second)


@pytest.mark.mysql_in_full
def test_it_acknowledges_for_a_replica_that_is_locked(scene):
    """On MySQL that replica has acknowledged for the second master without executing what the first one wrote."""
    stage = lossless_three(scene)
    old, second, last = stage.cluster.servers
    with last.connect(timeout=120) as report:
        report.query("LOCK TABLES shop.writes READ")
        stage.write(50)
        stage.fault("kill")
        stage.write(50)
        second.kill()
        old.start()
        assert_acknowledges(stage, old, last)


@pytest.mark.only_in_full
def test_it_stays_out_of_a_failover_for_which_it_cannot_acknowledge(scene):
    stage = lossless_three(scene)
    old, second, last = stage.cluster.servers
    fail_over(stage)

    def is_purged():
        last.sql("FLUSH LOCAL BINARY LOGS", "DO SLEEP(1.1)", "PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY")
        return len(last.sql("SHOW BINARY LOGS")) == 1

    wait_for("the logs are purged", 60, is_purged)
    second.kill()
    second.process.wait()
    old.start()
    status = stage.group.wait_cluster(lambda c: "refuses it" in server_of(c, old)["reason"] and not c["plan"],
                                      "status names the refusal", 60)
    assert server_of(status, old)["state"] == "quarantined" and not last.is_writable()
    second.start()
    stage.write(20)
    wait_for("it follows the master", 60, lambda: stage.cluster.follows(old, second))


@pytest.mark.only_in_full
@pytest.mark.parametrize("discards", [False, True])
def test_both_ways_out_when_it_is_needed_and_has_writes_of_its_own(scene, discards):
    stage = lossless_three(scene)
    old, second, last = stage.cluster.servers
    fail_over(stage)
    second.kill()
    change_alone(old, ["INSERT INTO shop.writes VALUES (99999999, 1, 'alone')"])
    old.start()
    wait_for("status asks for a decision", 40,
             lambda: "whether to discard" in stage.group.regent("status", check=False)[1])
    assert "apply prefer-lossless" in "".join(stage.group.regent("failover", "shop", "--dry-run", check=False)[1:])
    assert not last.is_writable()
    if discards:
        stage.group.regent("server", "rejoin", "shop", old.name, "--discard")
        assert_acknowledges(stage, old, last)
    else:
        stage.group.regent("cluster", "apply", stage.cluster.file(durability="prefer-lossless"))
        stage.write(20)
        assert old.value("(SELECT COUNT(*) FROM shop.writes WHERE seq = 99999999)") == 1


def test_killed_master_becomes_a_replica(scene):
    """It follows by itself, over TLS where the servers offer it, and has every row in the end."""
    stage = Stage(scene)
    pki = pki_of(scene).dir
    for server in stage.cluster.servers:
        if not is_mysql(server):  # MySQL has made its own.
            server.append_option(f"ssl=1\nssl_cert={pki}/m1.crt\nssl_key={pki}/m1.key")
            # Else each connection of its IO thread parses the system's certificates: seconds on a busy machine.
            server.env = {"SSL_CERT_FILE": f"{pki}/ca.crt"}
    stage.set_up()
    fail_over(stage)
    old, new = stage.cluster.master, stage.cluster.backup
    old.start()
    stage.group.wait_cluster(lambda c: server_of(c, old)["state"] == "member", f"{old.name} is a member again")
    wait_for(f"{old.name} follows {new.name}", 5, lambda: old.slave().get("Slave_IO_Running") == "Yes"
             and old.slave()["Slave_SQL_Running"] == "Yes" and int(old.slave()["Master_Port"]) == new.port)
    assert not old.is_writable() and old.slave()["Master_SSL_Allowed"] == "Yes"
    stage.write(100)
    written = stage.writer.acknowledged_n()
    wait_for(f"{old.name} has the rows", 10, lambda: old.value("(SELECT COUNT(*) FROM shop.writes)") >= written)
    _, _, lost = stage.finish()
    assert lost == []
    assert not new.slave()


KINDS = """CREATE TABLE shop.kinds (id INT PRIMARY KEY, parent INT, small TINYINT, mid MEDIUMINT, big BIGINT UNSIGNED,
 f FLOAT, d DOUBLE, price DECIMAL(20,7), code CHAR(12), wide CHAR(200) CHARACTER SET utf8mb4, name VARCHAR(40),
 note VARCHAR(900), pic BLOB, doc LONGTEXT, day DATE, at DATETIME(3), t TIME(2), stamp TIMESTAMP(6) NULL, y YEAR,
 flags BIT(11), size ENUM('s','m','l'), tags SET('a','b','c'), place POINT, j JSON, UNIQUE (parent))"""
ROW = """({0}, {0}, -{0}, 70000, 18446744073709551615, 1.5, 2.25, -1234567.1234567, 'c''{0}', 'wide ü', 'n{0}',
 REPEAT('x', 500), X'00ff0a27', REPEAT('y', 3000), '2026-01-02', '2026-01-02 03:04:05.678', '-12:13:14.15',
 '2026-01-02 03:04:05.678901', 2026, b'10110110101', 'm', 'a,c', POINT(1, 2), '{{"a": 1}}')"""


def change_alone(server, statements):
    """What a master wrote after a restart, when no replica followed it: its clients received OK."""
    server.start("--skip-networking", "--rpl_semi_sync_master_enabled=0")
    server.wait_ready()
    server.sql("SET GLOBAL read_only = 0")
    for statement in statements:
        server.sql(statement)
    position = server.position()
    server.stop()
    return position


def watch_log(master, session, statement):
    """A function that tells whether the session's next transaction, which has 'statement', is in the binary log."""
    if not is_mysql(master):
        before = master.position()
        return lambda: master.position() != before
    session.query("SET binlog_rows_query_log_events = 1")
    events = "SHOW BINLOG EVENTS IN '{File}' FROM {Position}".format(**master.sql("SHOW MASTER STATUS")[0])
    return lambda: any(statement in event["Info"] for event in master.sql(events))


def silence_writer(stage):
    """Until SIGCONT. Its session is ended: a statement may still be in the socket, where no process list shows it."""
    master = stage.cluster.master
    sessions = f"SELECT ID FROM information_schema.PROCESSLIST WHERE USER = '{stage.cluster.secrets['writer']}'"
    stage.writer.process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, stage.writer.process.pid, os.WSTOPPED)
    with master.connect(timeout=60) as holder:
        # A commit that is killed while it waits for semi-sync counts as unacknowledged, which ends the proof (SS-4).
        holder.cursor().execute("FLUSH TABLES WITH READ LOCK")
        for session in master.sql(sessions):
            master.sql(f"KILL CONNECTION {session['ID']}")
        wait_for("the writer's sessions end", 10, lambda: not master.sql(sessions))


def commit_unanswered(stage, statements, before_kill=lambda: None, meanwhile=lambda: None):
    """Kills the master while a transaction waits for an acknowledgement, which no replica can give."""
    master, name = stage.cluster.master, stage.cluster.name
    replicas = [server for server in stage.cluster.servers if server != master]
    stage.write(10)
    stage.group.regent("cluster", "pause", name)
    # MariaDB logs two groups of waiting commits at most, and the writer would begin a second one after its time-out.
    silence_writer(stage)
    for replica in replicas:
        replica.sql("STOP SLAVE IO_THREAD")
    first = threading.Thread(target=commit_in_vain, args=(
        master.connect(timeout=60), ["INSERT INTO shop.writes VALUES (88888888, 1, 'first')"]))
    first.start()
    wait_for("a first commit waits", 10, lambda: int(master.status("Rpl_semi_sync_master_wait_sessions")) > 0)
    session = master.connect(timeout=60)
    is_logged = watch_log(master, session, statements[-1])
    thread = threading.Thread(target=commit_in_vain, args=(session, statements))
    thread.start()
    wait_for("the transaction is in the binary log", 10, is_logged)
    before_kill()
    stage.fault("kill")
    stage.writer.process.send_signal(signal.SIGCONT)
    for replica in replicas:
        replica.sql("START SLAVE IO_THREAD")
    first.join()
    thread.join()
    stage.group.regent("cluster", "resume", name)
    meanwhile()
    stage.wait_replaced()
    master.process.wait()


def commit_in_vain(session, statements):
    with contextlib.suppress(pymysql.err.OperationalError), session.cursor() as cursor:
        for statement in ["BEGIN", *statements, "COMMIT"]:
            cursor.execute(statement)


def rows_of(server, tables=("kinds", "writes")):
    return [server.sql(f"SELECT * FROM shop.{table} ORDER BY 1, 2") for table in tables]


def last_salvage(stage):
    return stage.group.regent("salvage", "list")[1].splitlines()[1].split()[0]


@pytest.mark.only_in_full
def test_commits_that_were_released_by_hand_are_kept(stage):
    """Unseen by the managers, an operator switched semi-sync off: clients got OK. A restart hides that setting."""
    old, *replicas = stage.cluster.servers
    stage.group.regent("cluster", "pause", "shop")
    for replica in replicas:
        replica.sql("STOP SLAVE IO_THREAD")
    for manager in stage.group.managers:
        manager.process.send_signal(signal.SIGSTOP)
    old.sql("SET GLOBAL rpl_semi_sync_master_enabled = 0",
            *(f"INSERT INTO shop.writes VALUES ({seq}, 0, 'released')" for seq in range(1, 7)))
    old.kill()
    old.process.wait()
    for replica in replicas:
        replica.sql("START SLAVE IO_THREAD")
    for manager in stage.group.managers:
        manager.process.send_signal(signal.SIGCONT)
    stage.group.regent("cluster", "resume", "shop")
    stage.wait_replaced()
    old.start()
    stage.group.wait_cluster(lambda c: "did not wait" in server_of(c, old)["reason"], "it waits for a decision")
    assert old.value("(SELECT COUNT(*) FROM shop.writes)") == 6


@pytest.mark.mariadb_in_full
def test_a_commit_that_a_kill_has_released_is_kept(stage):
    """The replaced master is still writable, and somebody ends a commit's wait there: its client gets OK."""
    old = stage.cluster.master
    stage.write(10)
    silence_writer(stage)
    stage.fault("freeze")
    stage.wait_replaced()
    with stage.group.paused(), concurrent.futures.ThreadPoolExecutor(1) as pool:
        old.thaw()
        session = old.connect(timeout=60)
        answer = pool.submit(session.query, "INSERT INTO shop.writes VALUES (99999999, 1, 'released')")
        wait_for("the commit waits", 10, lambda: int(old.status("Rpl_semi_sync_master_wait_sessions")) > 0)
        old.sql(f"KILL QUERY {session.thread_id()}")
        assert answer.result() == 1
    status = stage.group.wait_cluster(
        lambda c: server_of(c, old)["state"] == "member" or "received OK" in server_of(c, old)["reason"],
        "the old master is judged")
    assert old.value("(SELECT COUNT(*) FROM shop.writes WHERE seq = 99999999)") == 1
    assert "without an acknowledgement" in server_of(status, old)["reason"]
    stage.writer.process.send_signal(signal.SIGCONT)


def test_writes_that_nobody_received_are_undone(stage):
    """Changes of all kinds of columns: afterwards the old master equals the new one, and the changes are kept."""
    old, new = stage.cluster.master, stage.cluster.backup
    old.sql(KINDS)
    old.sql("INSERT INTO shop.kinds VALUES " + ", ".join(ROW.format(i) for i in range(1, 6)))
    old.sql("INSERT INTO shop.kinds (id) VALUES (6)")
    commit_unanswered(stage, [
        "INSERT INTO shop.kinds VALUES " + ROW.format(10),
        "UPDATE shop.kinds SET parent = parent + 1 WHERE id < 6 ORDER BY id DESC",
        "UPDATE shop.kinds SET id = 60, note = 'short', pic = NULL, doc = 'other', big = 1 WHERE id = 5",
        "DELETE FROM shop.kinds WHERE id IN (2, 3, 6)",
        "UPDATE shop.kinds SET price = NULL, name = NULL, size = 'l', place = POINT(3, 4), flags = b'1'",
        "INSERT INTO shop.writes SELECT 99999999, 1, 'alone'",
    ])
    old.start()
    stage.group.wait_cluster(lambda c: server_of(c, old)["state"] == "member", f"{old.name} is a member again")
    stage.write(50)
    _, _, lost = stage.finish()
    assert lost == []
    wait_for(f"{old.name} equals {new.name}", 10, lambda: rows_of(old) == rows_of(new))
    assert old.value("(SELECT COUNT(*) FROM regent.undone)") == 1
    assert not new.value("(SELECT COUNT(*) FROM information_schema.TABLES WHERE TABLE_NAME = 'undone')")
    sql = stage.group.regent("salvage", "show", last_salvage(stage))[1]
    assert "DELETE FROM shop.kinds WHERE id IN (2, 3, 6);" in sql
    assert "70000, -1 /* or 18446744073709551615 */, 1.5, 2.25, -1234567.1234567, 'c\\'10'" in sql
    assert "'2026-01-02', '2026-01-02 03:04:05.6780', '-12:13:14.15', FROM_UNIXTIME(" in sql
    assert ".678901), 2026, 1461, 2, 5, " in sql


@pytest.mark.only_in_full
def test_writes_after_a_restart_are_kept(stage):
    """The old master was opened by hand: its clients received OK. It stays out, and nothing is undone."""
    fail_over(stage)
    old = stage.cluster.master
    position = change_alone(old, ["INSERT INTO shop.writes SELECT 99999999, 1, 'alone'"])
    old.start()
    old.wait_ready()
    stage.group.wait_cluster(lambda c: "after a restart" in server_of(c, old)["reason"], "status says why")
    assert old.position() == position
    assert old.value("(SELECT COUNT(*) FROM shop.writes WHERE seq = 99999999)") == 1


@pytest.mark.only_in_full
def test_master_with_more_than_its_successor_stays_out(stage):
    """A new table that only it has cannot be undone: it stays closed and unchanged, and status says why."""
    old = stage.cluster.master
    commit_unanswered(stage, ["CREATE TABLE shop.only_here (id INT PRIMARY KEY)"])
    with stage.group.paused():
        old.start()
        old.wait_ready()
        position = old.position()
    status = stage.group.wait_cluster(lambda c: "definition" in server_of(c, old)["reason"],
                                      f"{old.name} stays out, and status says why")
    assert server_of(status, old)["state"] == "quarantined"
    assert position in server_of(status, old)["reason"]
    stage.write(50)
    assert not old.slave() and not old.is_writable()
    assert old.position() == position
    _, _, lost = stage.finish()
    assert lost == []


def test_reopened_old_master_is_closed(stage):
    """Somebody's script opens it: Regent ends the clients' sessions and makes it read-only (F2)."""
    fail_over(stage)
    old = stage.cluster.master
    with stage.group.paused():
        old.start()
        old.wait_ready()
        s = stage.cluster.secrets
        client = old.connect(s["writer"], s["writer_password"], tcp=True)
        old.sql("SET GLOBAL read_only=0")
    wait_for(f"{old.name} is closed again", 15, lambda: is_closed(old, s["writer"]))
    try:
        client.ping(reconnect=False)
        raise AssertionError("the client's session on the replaced master lives on")
    except pymysql.MySQLError:
        pass
    stage.write(50)
    _, _, lost = stage.finish()
    assert lost == []


@pytest.mark.only_in_full
def test_replaced_master_follows_after_a_planned_exchange(stage):
    """It was closed while it ran, and is still a semi-sync source: it becomes a replica, and executes what it
    receives."""
    stage.write(50)
    old, new = stage.cluster.master, stage.cluster.backup
    stage.group.regent("failover", stage.cluster.name, "--to", new.name, "--yes", seconds=60)
    stage.wait_replaced()
    stage.group.wait_cluster(lambda c: server_of(c, old)["state"] == "member", f"{old.name} is a member again")
    stage.write(50)
    wait_for("it executes what it receives", 20, lambda: old.value("@@rpl_semi_sync_master_enabled") == 0
             and old.slave()["Seconds_Behind_Master"] == 0
             and old.value("(SELECT COUNT(*) FROM shop.writes)") >= stage.writer.acknowledged_n() - 20)


@pytest.mark.mariadb_in_full  # MySQL has no domains.
@pytest.mark.parametrize("ends", ["restarted", "replaced", "replaced with a tail", "ahead in it"])
def test_restored_master_with_an_idle_domain(scene, ends):
    """The binary log of a restored server lacks the domains in which nothing was written since."""
    stage = Stage(scene, servers_n=3)
    cluster, (db1, db2, db3) = stage.cluster, stage.cluster.servers
    cluster.start()
    db1.sql("CREATE TABLE shop.u (n INT PRIMARY KEY)")
    cluster.wait_caught_up(db1, [db2, db3])
    for replica in db2, db3:  # They have replicated it from an earlier master.
        replica.sql("STOP SLAVE", "SET gtid_domain_id = 7", "SET server_id = 99", "INSERT INTO shop.u VALUES (1)",
                    "SET GLOBAL gtid_slave_pos = @@gtid_binlog_pos")
    db1.sql("SET sql_log_bin = 0", "INSERT INTO shop.u VALUES (1)",
            "SET GLOBAL gtid_slave_pos = CONCAT(@@gtid_binlog_pos, ',7-99-1')")
    for replica in db2, db3:
        replica.sql("START SLAVE")
    stage.group.start()
    stage.group.add_cluster(cluster.file())
    stage.group.wait_ok("db1")
    if ends == "ahead in it":
        db1.sql("SET sql_log_bin = 0", "INSERT INTO shop.u VALUES (3)",
                "SET GLOBAL gtid_slave_pos = CONCAT(@@gtid_binlog_pos, ',7-99-2')")
        fail_over(stage)
        db1.start()
        stage.group.wait_cluster(lambda c: "does not become a replica by itself" in c["text"], "db1 stays out", 60)
        return
    if ends == "restarted":
        with stage.group.paused():
            db1.kill()
            db1.process.wait()
            db1.start()
            db1.wait_ready()
        stage.wait_whole(db1, db2, 60)
    else:
        if ends == "replaced":
            fail_over(stage)
        else:
            commit_unanswered(stage, ["INSERT INTO shop.u VALUES (2)"])
        db1.start()
        stage.group.wait_ok("db2", 60)
        cluster.wait_caught_up(db2, [db1])
    assert all(server.sql("SELECT n FROM shop.u") == [{"n": 1}] for server in cluster.servers)
