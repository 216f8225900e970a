"""A working master hands over on command, or stays as it was."""
import concurrent.futures
import contextlib
import json
import os
import re
import signal
import threading

import pymysql
import pytest
from fixtures import variant
from jepsen.stage.cluster import TABLE
from jepsen.nemesis.faults import Stage
from jepsen.stage.managers import SWITCHOVER_TRIES, Follow, repeated
from jepsen.stage.scene import wait_for
from test_events import EVENTS, statuses

pytestmark = pytest.mark.both_in_full

TOMORROW = "ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 1 DAY"


@pytest.fixture
def stage(scene):
    """Not set up yet."""
    return Stage(scene, servers_n=3)


@pytest.fixture
def background():
    pool = concurrent.futures.ThreadPoolExecutor()
    yield pool.submit
    pool.shutdown(wait=False)


def set_up(stage, **file):
    """A switchover undoes itself when a step takes most of the time-out, as it may on a loaded machine."""
    stage.set_up(**{"durability": "lossless", "timeout": "3s", **file})
    stage.write(10)
    return stage.cluster.servers


def switch(stage, *options, check=True):
    return stage.group.regent("switchover", "shop", "--yes", *options, check=check, seconds=60)


def assert_refused(stage, *words, options=()):
    code, _, err = switch(stage, *options, check=False)
    assert code == 5 and all(word in err for word in words), err
    stage.write(5)


def session(server, *statements):
    cursor = server.connect(timeout=60).cursor()
    for statement in statements:
        cursor.execute(statement)
    return cursor


def first_missing(general_log, statements, flavour):
    with open(general_log, errors="replace") as f:
        rest = f.read()
    for statement in statements:
        if flavour == "mysql" and statement.startswith("CHANGE"):  # It logs its own wording of it.
            statement = statement.replace("=", " = ").replace(", ", "...")
        found = re.search(".*?".join(map(re.escape, statement.split(";")[0].split("..."))), rest)
        if not found:
            return statement
        rest = rest[found.end():]
    return None


def assert_as_announced(stage, command):
    """Runs the command: each server gets the statements of the dry run, in their order."""
    dry = json.loads(stage.group.regent("--json", command, "shop", "--dry-run")[1])
    logs = {s.name: stage.scene.path(f"{s.name}.{command}") for s in stage.cluster.servers}
    for server in stage.cluster.servers:
        server.sql(f"SET GLOBAL general_log_file = '{logs[server.name]}', GLOBAL general_log = 1")
    stage.group.regent(command, "shop", "--yes")
    assert [len(part["statements"]) >= 2 for part in dry["sql"]] == [True] * len(logs)
    for part in dry["sql"]:  # A failover may end before the old master is closed.
        asked = logs[part["server"]], part["statements"], stage.scene.flavour
        wait_for(lambda: f"{part['server']} gets {first_missing(*asked)}", 20, lambda: not first_missing(*asked), 0.1)
    return dry


@pytest.mark.both
@pytest.mark.also_on_8_0
def test_there_and_back(stage):
    for server in stage.cluster.servers:
        server.append_option("event_scheduler=ON")
    db1, db2, db3 = set_up(stage)
    db1.sql(*EVENTS.splitlines())
    wait_for("the event runs", 10, lambda: db1.value("(SELECT COUNT(*) FROM shop.ticks)") > 1)
    db2.sql("SET GLOBAL event_scheduler = OFF")
    wait_for("the dry run warns", 20,
             lambda: "event_scheduler = ON on db2" in stage.group.regent("switchover", "shop", "--dry-run")[1])
    db2.sql("SET GLOBAL event_scheduler = ON")
    pooled = session(db1)
    dry = assert_as_announced(stage, "switchover")
    assert [(c["server"], c["rank"]) for c in dry["candidates"]] == [("db2", 1), ("db3", 2)]
    with pytest.raises(pymysql.MySQLError):
        pooled.execute("SELECT 1")
    assert statuses(db1)["od`d"][0] == "SLAVESIDE_DISABLED"
    assert statuses(db2) == {"od`d": ("ENABLED", "events@%"), "off": ("DISABLED", "root@localhost")}
    stage.wait_whole(db2, db1)
    switch(stage, "--to", "db3")  # No replica is free to attach in advance: the old master acknowledges.
    stage.wait_whole(db3, db2)
    switch(stage, "--to", "db1")
    stage.wait_whole(db1, db2)
    assert statuses(db1)["od`d"][0] == "ENABLED"
    kinds = {event["kind"] for event in stage.group.events()}
    assert not kinds & {"server.quarantined", "reign.degraded", "reign.unproven"}
    told = [event for event in stage.group.events() if event["fields"].get("plan") == "switchover"]
    assert told and all("login:" in event["by"] for event in told)
    login = told[0]["by"].removeprefix("certificate:operator login:")
    assert f"{login} (certificate operator)" in stage.group.regent("plan", "list")[1]
    assert_as_announced(stage, "failover")
    stage.wait_whole(db2, db1)
    stage.write(10)
    assert stage.finish_under(db2) == []


@pytest.mark.only_in_full
def test_work_in_the_way(stage, background, monkeypatch):
    monkeypatch.setenv("TZ", "JST-9")  # InnoDB gives the start of a transaction in the zone of its host.
    db1, db2, db3 = set_up(stage, timeout="1500ms")
    db1.sql("CREATE TABLE shop.t (id INT PRIMARY KEY)")
    assert_refused(stage, "it is the master", options=["--to", "db1"])
    assert stage.group.regent("switchover", "shop", "--to=", "--yes", check=False)[0] == 2
    held = session(db1, "BEGIN", "INSERT INTO shop.t VALUES (1)", "DO SLEEP(2)")
    ddl = background(session, db1, "/* migration 7 */ ALTER TABLE shop.t ADD c INT")
    wait_for("the DDL waits", 10, lambda: db1.sql("SELECT 1 FROM information_schema.PROCESSLIST WHERE INFO LIKE '/*%'"))
    assert_refused(stage, "db1 stays master", "--kill-after", f"session {held.connection.thread_id()} of root",
                   "changed rows: 1", "ALTER TABLE shop.t")
    held.execute("SELECT 'it was left alone'")
    switch(stage, "--kill-after", "1s")
    concurrent.futures.wait([ddl])
    assert db2.sql("SELECT id FROM shop.t") == []
    assert "session.ended" in [event["kind"] for event in stage.group.events()]

    # Only the freeze finds this lock, so it is undone.
    stage.wait_whole(db2, db1)
    locker = session(db2, "LOCK TABLES shop.t WRITE")
    assert_refused(stage, "db2 stays master", f"KILL {locker.connection.thread_id()} there")
    assert stage.cluster.follows(db3, db2)
    stage.wait_whole(db2, db1)
    switch(stage, "--kill-after", "1s")
    stage.write(10)
    assert stage.finish_under(db1) == []


@pytest.mark.only_in_full
def test_backup_lock_in_the_way(stage):
    db1, db2, _ = set_up(stage)
    db1.sql(*(f"CREATE EVENT shop.e{i} {TOMORROW} DO DO 1" for i in range(4)))
    if stage.scene.flavour == "mysql":
        job = session(db1, "LOCK INSTANCE FOR BACKUP")
        assert_refused(stage, "db1 stays master", f"session {job.connection.thread_id()} of root")
    else:  # Without a plugin nothing shows this lock.
        job = session(db1, "BACKUP STAGE START", "BACKUP STAGE BLOCK_DDL")
    switch(stage, "--kill-after", "1s")
    assert [server.value("SUM(STATUS = 'ENABLED') FROM information_schema.EVENTS") for server in (db1, db2)] == [0, 4]
    assert stage.finish_under(db2) == []


@pytest.mark.mysql_in_full
def test_backup_lock_on_the_candidate_is_found_before_writes_pause(stage):
    _, db2, _ = set_up(stage)
    job = session(db2, "LOCK INSTANCE FOR BACKUP")
    code, out, err = switch(stage, check=False)
    assert code == 5 and "db2: " in err and f"session {job.connection.thread_id()} of root" in err, err
    assert "checking lag" in out and "stopping writes" not in out
    report = session(db2, "START TRANSACTION", f"SELECT COUNT(*) FROM {TABLE}")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        slow = pool.submit(report.execute, "SELECT SLEEP(8)")  # A slow query on the candidate must not be killed.
        switch(stage, "--kill-after", "3s")
        slow.result()
    assert stage.finish_under(db2) == []


@pytest.mark.only_in_full
def test_events_that_would_stop_prevent_it(stage):
    """Regent knows the disabled ones up to a limit. Beyond it a new master would start none."""
    db1, db2, _ = set_up(stage)
    for server in db1, db2:
        server.sql("SET GLOBAL event_scheduler = ON")
    db1.sql(f"CREATE EVENT shop.daily {TOMORROW} DO DO 1",
            *(f"CREATE EVENT shop.e{i} {TOMORROW} DISABLE DO DO 1" for i in range(150)))
    stage.group.wait_cluster(lambda c: "would stop with a failover" in c["servers"][0]["reason"], "status warns")
    assert_refused(stage, "drop")
    db1.sql(*(f"DROP EVENT shop.e{i}" for i in range(128, 150)))
    stage.group.wait_cluster(lambda c: not c["servers"][0]["reason"], "the warning ends")
    switch(stage)
    assert db2.value("SUM(STATUS = 'ENABLED') FROM information_schema.EVENTS") == 1


@pytest.mark.mysql_in_full
def test_offline_candidate_is_named_as_such(stage):
    _, db2, _ = set_up(stage)
    db2.sql("SET GLOBAL offline_mode = ON")
    stage.group.wait_cluster(lambda c: c["servers"][1]["health"] == "failing", "db2 is offline")
    assert_refused(stage, "offline_mode", options=["--to", "db2"])


def test_privileged_account_cannot_write_in_the_window(scene):
    """read_only does not stop root. Its session ends, and every row that it got an OK for is on the new master."""
    stage = Stage(scene, servers_n=2)
    old, new = set_up(stage)
    answered = []

    def write(cursor):
        with contextlib.suppress(pymysql.MySQLError):
            for seq in range(10**7, 10**8):
                cursor.execute(f"INSERT INTO {TABLE} VALUES ({seq}, SLEEP(0.003), 'root')")
                answered.append(seq)

    thread = threading.Thread(target=write, args=(session(old),), daemon=True)
    thread.start()
    wait_for("root writes", 10, lambda: answered)
    switch(stage, "--anyway")
    thread.join(10)
    assert not thread.is_alive()
    assert set(answered) <= {row["seq"] for row in new.sql(f"SELECT seq FROM {TABLE}")}
    stage.wait_whole(new, old)
    stage.write(10)
    assert stage.finish_under(new) == []


FREEZE_WAITS = {"mariadb": "IS_USED_LOCK('regent.close') AND STATE = 'Waiting for backup lock' AND INFO LIKE 'INS%'",
                "mysql": "STATE = 'Waiting for global read lock' AND USER = 'regent-control'"}


@pytest.mark.parametrize("freezes", [True, variant(False)], ids=["frozen", "held-up"])
def test_candidate_dies_during_the_freeze(stage, background, freezes):
    """A lock keeps the freeze waiting until the candidate, which is also the acker, is dead."""
    db1, db2, db3 = set_up(stage)
    locker = session(db1, "CREATE TABLE shop.t (id INT PRIMARY KEY)", "LOCK TABLES shop.t WRITE")
    result = background(switch, stage, check=False)
    wait_for("the freeze waits", 20, lambda: db1.sql(
        f"SELECT 1 FROM information_schema.PROCESSLIST WHERE {FREEZE_WAITS[stage.scene.flavour]}"))
    db2.kill()
    if freezes:
        locker.execute("UNLOCK TABLES")
    code, _, err = result.result()
    locker.close()
    assert code == 5 and "db1 stays master. db2: " in err, err
    stage.write(10)
    assert stage.group.status_now("shop")["epoch"] == 1
    assert stage.finish_undisturbed() == []


STEPS = [" begins,", "no lag or lock is in the way", "both servers are prepared", "writes are stopped",
         "is promoted", "writes are accepted again"]


@pytest.mark.parametrize("fault", [signal.SIGKILL, signal.SIGSTOP], ids=["killed", "frozen"])
@pytest.mark.only_in_full
def test_leader_is_lost_at_each_step(stage, background, fault):
    old, new, _ = set_up(stage)
    for words in STEPS:
        leader = stage.group.wait_leader()
        follow = Follow(stage.group, prefer=leader)
        stage.group.regent("note", "shop", f"next:{words}")
        follow.wait("next:", words)
        result = background(switch, stage)
        follow.wait("switchover", words)
        os.kill(leader.process.pid, fault)
        follow.stop()
        wait_for("the old master follows", 30, lambda: has_channel(old) and not has_channel(new), 0.05)
        if fault == signal.SIGKILL:
            leader.process.wait()
            leader.start()
        else:
            os.kill(leader.process.pid, signal.SIGCONT)
        assert f"{new.name} is master" in result.result()[1]
        stage.write(5)
        stage.wait_whole(new, old)
        old, new = new, old
    assert stage.finish_under(old) == []


def has_channel(server):
    with contextlib.suppress(pymysql.MySQLError):  # Its sessions are ended at some moment.
        return bool(server.slave())


@pytest.mark.mariadb_in_full  # MySQL has no domains.
def test_restored_server_with_an_idle_domain(stage):
    """The binary log of a restored server lacks the domains in which nothing was written since."""
    db1, db2, _ = set_up(stage)
    db1.sql("CREATE TABLE shop.u (n INT)", "SET gtid_domain_id = 7", "INSERT INTO shop.u VALUES (1)")
    stage.cluster.wait_caught_up(db1, [db2])
    db2.sql("RESET MASTER")
    for old, new in (db1, db2), (db2, db1):
        stage.write(10)
        switch(stage)
        assert float(old.slave()["Slave_heartbeat_period"]) == 0.25
        stage.wait_whole(new, old)
    assert stage.finish_undisturbed() == []
    assert db2.sql("SELECT n FROM shop.u") == [{"n": 1}]


def test_old_master_cannot_attach(scene):
    """With two servers that shows only after the point of no return. A second switchover leads back."""
    stage = Stage(scene, servers_n=2)
    old, new = set_up(stage)
    old.sql("CREATE EVENT shop.e ON SCHEDULE EVERY 1 DAY DISABLE ON SLAVE DO DO 1")
    stage.group.wait_cluster(lambda c: "do not run" in c["servers"][0]["reason"], "the parked event is seen")
    assert_refused(stage, old.dialect.worded("SLAVESIDE_DISABLED"))
    old.sql("ALTER EVENT shop.e DISABLE")
    new.force("REVOKE REPLICATION SLAVE ON *.* FROM 'regent-replication'", logged=False)
    wait_for("the leader sees the event off", 20,
             lambda: stage.group.regent("switchover", "shop", "--dry-run", check=False)[0] == 0)
    code, _, err = switch(stage, check=False)
    assert code == 1 and "is not writable yet" in err, err
    stage.group.wait_cluster(lambda c: c["epoch"] > 2 and c["master"] == "db1" and not c["plan"], "db1 is master again")
    stage.write(10)
    assert statuses(old)["e"][0] == "DISABLED"
    assert stage.finish_undisturbed() == []


@pytest.mark.mariadb
def test_rotation_behind_waiting_commits_does_not_keep_them_waiting(stage, background):
    """FLUSH BINARY LOGS waits behind them, and outlives a KILL. Its session must not hold the control lock."""
    db1, db2, _ = set_up(stage, timeout="8s")  # The switchover must begin before the commits count as stalled.
    db1.sql("CREATE TABLE shop.behind (n INT)")

    def count(condition):
        return db1.value(f"(SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE {condition})")

    def has_rotated_behind_commits():
        """False on a busy machine: step verify came so late that it took the waiting commit for a long transaction."""
        db2.freeze()
        wait_for("a commit waits", 5, lambda: count("STATE LIKE 'Waiting for semi-sync%'"))
        background(db1.sql, "INSERT INTO shop.behind VALUES (1)")
        asked = background(switch, stage, "--to", "db3", "--anyway", check=False)  # That insert is root's.
        has_rotated = wait_for("the rotation waits, or the switchover ends", 30,
                               lambda: [True] if count("INFO LIKE 'FLUSH%'") else asked.done() and [False])[0]
        stage.write(10, seconds=30)
        code, out, err = asked.result()
        assert code == 5 and "db1 stays master" in out + err
        assert has_rotated or "long transactions" in out + err
        db2.thaw()
        stage.group.wait_cluster(lambda c: (c["state"], c["ackers"], c["plan"]) == ("ok", ["db2"], None), "db2 is back")
        return has_rotated

    for _ in range(SWITCHOVER_TRIES):
        if has_rotated_behind_commits():
            break
        repeated.append("switchover")
    else:
        pytest.fail("no switchover came as far as the rotation")
    assert stage.finish_undisturbed() == []


@pytest.mark.only_in_full
def test_delayed_replica_below_the_backup_follows_again(stage):
    """Its source, the old master, is the backup afterwards, so its channel looks as it should."""
    db1, db2, db3 = set_up(stage, replicas_from="backup")
    with stage.group.paused():
        stage.cluster.attach(db3, db1, acker=False)
        db3.sql("STOP SLAVE", "CHANGE MASTER TO MASTER_DELAY = 6", "START SLAVE")
        stage.group.wait_cluster(lambda c: c["servers"][2].get("delay_s") == 6 and c["servers"][2]["lag_ms"],
                                 "db3 is seen to lag")
    stage.group.switch_over()
    stage.write(10)
    status = stage.group.wait_cluster(lambda c: c["state"] == "ok" and not c["plan"], "db3 follows again", 60)
    assert (status["servers"][2]["receiver"], status["servers"][2]["delay_s"]) == ("running", 6)
    assert stage.finish_under(db2) == []


@pytest.mark.only_in_full
def test_a_broken_replica_gets_its_advice_from_status(stage):
    db1, _, db3 = set_up(stage)
    db1.sql("CREATE TABLE shop.rare (id INT PRIMARY KEY)")
    wait_for("db3 has the table", 20, lambda: db3.sql("SHOW TABLES FROM shop LIKE 'rare'"))
    drop = ["SET sql_log_bin = 0", "DROP TABLE shop.rare"]
    db3.sql(*(["SET GLOBAL super_read_only = 0"] if "MariaDB" not in db3.value("VERSION()") else []), *drop)
    db1.sql("INSERT INTO shop.rare VALUES (1)")
    stage.group.wait_cluster(lambda c: "1146" in str(c["servers"][2]["reason"]), "status shows the error")
    said = "".join(switch(stage)[1:])
    assert "db3 does not follow db2 yet: its SQL thread has stopped with an error; see regent status" in said
    assert "relay log" not in said
    stage.group.wait_cluster(lambda c: "1146" in c["servers"][2]["reason"], "status still shows the first error")
