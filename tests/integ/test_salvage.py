"""Transactions that only an old master has: saved first, then undone or left to an operator. Each test fails over
several times, so servers whose binary log was reset are promoted, too."""
import contextlib
import json
import os
import shutil
import signal
import struct
import subprocess
import time
import zlib

import pymysql
import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import wait_for
from test_old_master_returns import commit_unanswered, is_mysql, server_of

pytestmark = pytest.mark.both_in_full

TABLES = [
    "CREATE TABLE shop.stock (id INT PRIMARY KEY, n INT, note LONGTEXT)",
    "INSERT INTO shop.stock VALUES (1, 0, '')",
    "CREATE TABLE shop.keyless (n INT)",  # A second undo of a delete would succeed here, and add a row.
    "INSERT INTO shop.keyless VALUES (1), (2), (3), (4), (5), (6), (7), (8), (9)",
    "CREATE TABLE shop.history (id INT PRIMARY KEY, n INT) /*M! WITH SYSTEM VERSIONING */",
    "INSERT INTO shop.history VALUES (1, 0), (2, 0)",
    "CREATE TRIGGER shop.notes AFTER UPDATE ON shop.stock FOR EACH ROW INSERT INTO shop.keyless VALUES (NEW.n)",
    "CREATE TABLE shop.parent (id INT PRIMARY KEY)",
    "CREATE TABLE shop.child (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES shop.parent (id) ON DELETE CASCADE)",
    "CREATE TABLE shop.plain (id INT PRIMARY KEY) ENGINE=MyISAM",
    "/*M! SET gtid_domain_id = 7 */",  # No later write has this domain.
    "INSERT INTO shop.parent VALUES (1)",
    "INSERT INTO shop.child VALUES (1)",
]


@pytest.fixture
def stage(scene):
    stage = Stage(scene, servers_n=3)
    stage.set_up(probe="100ms")
    stage.cluster.master.sql(*TABLES)
    return stage


def ask(stage, *arguments):
    return json.loads(stage.group.regent("--json", *arguments)[1])


def rejoin(stage, server, *options):
    """Exit code and all output; repeated while another plan runs."""
    def attempt():
        code, out, err = stage.group.regent("server", "rejoin", "shop", server.name, *options, check=False, seconds=40)
        return None if "runs on shop" in err or "wait until it ends" in err else (code, out + err)
    return wait_for("no other plan runs", 20, attempt)


def wait_reason(stage, server, words):
    status = stage.group.wait_cluster(lambda c: words in server_of(c, server)["reason"] and not c["plan"],
                                      f"status says '{words}'")
    return server_of(status, server)["reason"]


def wait_whole(stage):
    """Until the cluster has its declared shape. The stage then knows the servers by their present roles."""
    status = stage.group.wait_cluster(lambda c: c["state"] == "ok" and c["lossless"] and not c["plan"]
                                      and {c["master"], *c["ackers"]} == {"db1", "db2"}
                                      and all(s["state"] == "member" for s in c["servers"]), "the cluster is whole", 40)
    stage.cluster.servers.sort(key=lambda s: (s.name != status["master"], s.name != status["backup"]))


def finish(stage):
    assert stage.finish_undisturbed() == []
    tables = ("writes", "stock", "keyless", "history /*M! FOR SYSTEM_TIME ALL */", "parent", "child", "plain")
    data = [[sorted(map(str, s.sql(f"SELECT * FROM shop.{t}"))) for t in tables] for s in stage.cluster.servers]
    assert data[0] == data[1] == data[2]
    assert len({s.position() for s in stage.cluster.servers}) == 1
    assert all(is_mysql(s) or s.value("@@gtid_strict_mode") for s in stage.cluster.servers)


def control_of(stage):
    return f"'{stage.cluster.secrets['control']}'@'%'"


# A lock on the old master keeps the plan at the step. That of repoint is between the undo and RESET MASTER.
HOLDS = {"prepare": "regent.fence", "apply": "shop.keyless", "repoint": "mysql.gtid_slave_pos"}


@contextlib.contextmanager
def held_at(stage, old, step):
    stage.group.regent("cluster", "pause", "shop")
    old.start()
    old.wait_ready()
    with old.connect(timeout=60) as session:
        is_denied = step == "repoint" and is_mysql(old)  # No lock holds MySQL there.
        if is_denied:
            old.force(f"REVOKE RELOAD ON *.* FROM {control_of(stage)}", logged=False)
        else:
            session.query(f"LOCK TABLES {HOLDS[step]} READ")
        stage.group.regent("cluster", "resume", "shop")
        stage.group.wait_cluster(lambda c: c["plan"] and (c["plan"]["kind"], c["plan"]["step"]) == ("rejoin", step),
                                 f"the rejoin is at step {step}")
        yield
    if is_denied:
        old.wait_ready()
        old.force(f"GRANT RELOAD ON *.* TO {control_of(stage)}", logged=False)
        for row in old.sql("SHOW PROCESSLIST"):  # Only a new session has it.
            if row["User"] == stage.cluster.secrets["control"]:
                with contextlib.suppress(pymysql.MySQLError):
                    old.sql(f"KILL {row['Id']}")


@pytest.mark.parametrize("fault", [signal.SIGKILL, signal.SIGSTOP], ids=["killed", "frozen"])
@pytest.mark.only_in_full
def test_leader_lost_at_each_step(stage, fault):
    managers = stage.group.managers
    for step in HOLDS:
        old = stage.cluster.master
        commit_unanswered(stage, ["DELETE FROM shop.keyless WHERE n = 5"])
        with held_at(stage, old, step):
            leader = stage.group.wait_leader()
            os.kill(leader.process.pid, fault)
            if step == "repoint" and fault == signal.SIGKILL:
                old.kill()
                old.process.wait()
                old.start()
        stage.group.managers = [m for m in managers if m is not leader]
        wait_whole(stage)
        stage.group.managers = managers
        if fault == signal.SIGSTOP:
            os.kill(leader.process.pid, signal.SIGCONT)
        else:
            leader.process.wait()
            leader.start()
    assert [s["state"] for s in ask(stage, "salvage", "list")["salvages"]] == ["undone"] * 3
    stage.write(20)
    finish(stage)


@pytest.mark.only_in_full
def test_tail_is_undone_after_a_failover_of_two_attempts(stage):
    """The second attempt begins after the reign row of the first, which the old master never had."""
    old, new, third = stage.cluster.servers
    new.force("CREATE TRIGGER regent.hold BEFORE INSERT ON regent.reign FOR EACH ROW "
              "DO GET_LOCK('hold', 60), RELEASE_LOCK('hold')", logged=False)
    holder = new.connect(timeout=60)
    holder.query("DO GET_LOCK('hold', 0)")

    def restart_candidate():
        wait_for("the reign row waits", 20,
                 lambda: new.value("COUNT(*) FROM information_schema.PROCESSLIST WHERE STATE = 'User lock'"))
        for manager in stage.group.managers:
            manager.process.send_signal(signal.SIGSTOP)
        holder.close()
        wait_for("it is replicated", 20, lambda: third.value("MAX(epoch) FROM regent.reign") == 2)
        # Without that answer the restarted candidate would prove nothing, and no second attempt would be safe.
        wait_for("it is answered", 20, lambda: not new.value(
            "COUNT(*) FROM information_schema.PROCESSLIST WHERE USER = 'regent-control' AND COMMAND <> 'Sleep'"))
        new.kill()
        new.process.wait()
        for manager in stage.group.managers:
            manager.process.send_signal(signal.SIGCONT)
        wait_for("the first attempt has failed", 30,
                 lambda: any(e["kind"] == "plan.failed" and "failover" in e["text"] for e in stage.group.events()))
        new.start()
        new.wait_ready()

    commit_unanswered(stage, ["DELETE FROM shop.keyless WHERE n = 5"], meanwhile=restart_candidate)
    assert stage.group.status_now()["epoch"] == 3
    old.start()
    wait_whole(stage)
    assert [s["state"] for s in ask(stage, "salvage", "list")["salvages"]] == ["undone"]
    stage.write(20)
    finish(stage)


@pytest.mark.only_in_full
def test_failovers_in_a_row(stage):
    """A supervisor restarts each master a second after its death; the next one dies as soon as the cluster is whole."""
    for _ in range(3):
        old, new = stage.cluster.master, stage.cluster.backup
        commit_unanswered(stage, ["UPDATE shop.stock SET n = n + 1", "INSERT INTO shop.parent VALUES (2)",
                                  "UPDATE shop.history SET n = 1", "DELETE FROM shop.history WHERE id = 2"])
        time.sleep(max(0, stage.fault_wall + 1 - time.time()))
        old.start()
        old.wait_ready()
        stage.cluster.wait_followers(new, [old], seconds=5)
        wait_whole(stage)
    finish(stage)


def check_export(stage, salvage, value):
    path = stage.scene.path("tail.binlog")
    assert ask(stage, "salvage", "export", salvage, path)["bytes"] == os.path.getsize(path)
    assert stage.group.regent("salvage", "export", salvage, path, check=False)[0] == 1
    with open(path, "rb") as f:
        assert f.read(4) == b"\xfebin"
        while head := f.read(19):
            event = head + f.read(struct.unpack_from("<I", head, 9)[0] - 19)
            assert struct.pack("<I", zlib.crc32(event[:-4])) == event[-4:]
    server = stage.cluster.master
    tool = f"{os.path.dirname(server.dialect.program())}/mysqlbinlog" if is_mysql(server) else "mariadb-binlog"
    if shutil.which(tool):  # Not in the packages that the tests need.
        assert value.encode() in subprocess.check_output([tool, "--no-defaults", "-vc", path])


def restart_and_write(server, *statements):
    server.process.wait()
    server.start("--skip-networking")
    server.wait_ready()
    server.force(*statements)
    server.stop()
    server.start()


def test_operator_discards(stage):
    """An answered write of many pieces, behind a restart that a new file hides; the account is of the first release."""
    old, control = stage.cluster.master, control_of(stage)
    replay = "BINLOG_ADMIN" if is_mysql(old) else "BINLOG REPLAY"
    old.sql(f"REVOKE {replay} ON *.* FROM {control}")
    assert f"GRANT {replay}" in stage.group.regent("cluster", "check", stage.cluster.file(), check=False)[1]
    stage.fault("kill")
    stage.wait_replaced()
    stage.write(20)
    value = "abcdefg" * 140000
    restart_and_write(old, "FLUSH LOCAL BINARY LOGS", "INSERT INTO shop.stock VALUES (2, 0, REPEAT('abcdefg', 140000))")
    assert "regent server rejoin shop db1 --discard" in wait_reason(stage, old, "may have received OK")
    assert rejoin(stage, old)[0] == 5
    assert rejoin(stage, old, "--dry-run") == rejoin(stage, old)
    wait_for("the rejoin needs --discard", 20, lambda: any(
        (a["command"], a["server"], a["possible"], a.get("needs")) == ("server rejoin", "db1", False, "discard")
        for a in ask(stage, "actions", "shop")["actions"]))
    code, steps = rejoin(stage, old, "--discard", "--dry-run")
    assert code == 0 and "1 transaction that only db1 has is saved" in steps and "LOSS ACCEPTED" in steps, steps
    assert rejoin(stage, old, "--discard", "--rebuild")[0] == 2
    code, said = rejoin(stage, old, "--discard")
    assert code == 1 and f"GRANT {replay}" in said
    assert old.value("(SELECT COUNT(*) FROM shop.stock)") == 2
    old.force(f"GRANT {replay} ON *.* TO {control}", logged=False)
    code, said = rejoin(stage, old, "--discard")
    assert code == 0, said
    stage.group.wait_leader().stop()
    wait_whole(stage)
    salvage, = ask(stage, "salvage", "list", "shop")["salvages"]
    assert "undone" in stage.group.regent("salvage", "list")[1]
    assert f"new (2, 0, '{value}')" in ask(stage, "salvage", "show", str(salvage["id"]))["sql"]
    check_export(stage, str(salvage["id"]), value)
    finish(stage)


def rebuild(stage, old, master, steps):
    """The printed steps, with a copy of a master that is held still instead of mariadb-backup."""
    stage.group.regent("cluster", "pause", "shop")  # The copy freezes the master.
    old.stop()
    shutil.rmtree(old.data)
    with master.connect(timeout=60) as session:
        session.query("FLUSH TABLES WITH READ LOCK")
        session.query("FLUSH LOCAL ENGINE LOGS")  # Else the last commit may be only prepared in the copy.
        position = master.value("@@gtid_binlog_pos")
        master.freeze()
        shutil.copytree(master.data, old.data, ignore=shutil.ignore_patterns("binlog.*", "relay*", "*.info", "*.pid"))
        master.thaw()
    old.start()
    old.wait_ready()
    sql = "".join(line for line in steps.splitlines() if line.startswith(" "))
    secrets = stage.cluster.secrets
    values = {"POSITION": position, "USER": secrets["replication"], "PASSWORD": secrets["replication_password"]}
    for name, value in values.items():
        sql = sql.replace(f"'{name}'", f"'{value}'")
    assert "MASTER_SSL=0 if the servers have no TLS" in steps
    old.sql(*sql.replace("MASTER_SSL=1", "MASTER_SSL=0").rstrip(";").split(";"))
    stage.group.regent("cluster", "resume", "shop")


@pytest.mark.only_in_full
def test_operator_rebuilds_a_member(stage):
    master, backup, _ = stage.cluster.servers
    code, steps = rejoin(stage, backup, "--rebuild")
    assert code == 0, steps
    stage.group.wait_cluster(lambda c: server_of(c, backup)["state"] == "quarantined" and c["ackers"] == ["db3"]
                             and not c["plan"], "db3 acknowledges in its place", 40)
    if is_mysql(backup):  # test_check_mysql.py runs these steps; here the operator thinks better of it.
        wait_for("db2 is trusted", 20,
                 lambda: stage.group.regent("server", "trust", "shop", backup.name, check=False)[0] == 0)
    else:
        rebuild(stage, backup, master, steps)
    wait_whole(stage)


@pytest.mark.mariadb_in_full
def test_lost_acker_is_rebuilt_by_hand_although_its_account_is_locked(scene):
    stage = Stage(scene, servers_n=3)
    stage.cluster.give_own_accounts()
    stage.set_up(probe="100ms")
    master, backup, _ = stage.cluster.servers
    own = "regent-replication-db2"
    wait_for("db2 has its own account", 30, lambda: backup.slave()["Master_User"] == own)
    wait_whole(stage)
    backup.kill()
    stage.group.wait_cluster(lambda c: c["ackers"] == ["db3"] and not c["plan"], "db2 is locked out", 40)
    steps = rejoin(stage, backup, "--rebuild")[1]
    assert "shared replication account" in steps
    rebuild(stage, backup, master, steps)
    wait_whole(stage)
    wait_for("it has its own account again", 30, lambda: backup.slave()["Master_User"] == own)


def check_replay(stage, old, master):
    """Adds to the tail, and runs what `salvage show` prints of that on the master."""
    schema = "`Zoë's ``a-b``; c`"
    with stage.group.paused():
        old.force("/*!80000 SET binlog_rows_query_log_events = 1 */", f"CREATE DATABASE {schema}", f"USE {schema}",
                  "CREATE TABLE notes (note VARCHAR(9) PRIMARY KEY)", "INSERT INTO notes VALUES ('it''s')")

    def shown():
        rejoin(stage, old, "--discard")
        newest = ask(stage, "salvage", "list")["salvages"][0]
        sql = stage.group.regent("salvage", "show", str(newest["id"]), check=False)[1]
        return "INSERT INTO notes" in sql and sql

    sql = wait_for("the longer tail is saved", 20, shown)
    master.type(sql[sql.rindex("-- GTID", 0, sql.index("CREATE DATABASE")):])
    assert master.sql(f"SELECT * FROM {schema}.notes") == [{"note": "it's"}]


@pytest.mark.only_in_full
def test_operator_rebuilds(stage):
    """Tails that cannot be undone are saved, too; each further write gives a reason that comes before the last one."""
    old = stage.cluster.master
    commit_unanswered(stage, ["DELETE FROM shop.parent"])
    old.start()
    assert "rejoin shop db1 --rebuild" in wait_reason(stage, old, "cascading foreign key on shop.parent")
    salvage, = ask(stage, "salvage", "list")["salvages"]
    assert "DELETE FROM shop.parent;" in stage.group.regent("salvage", "show", str(salvage["id"]))[1]
    assert rejoin(stage, old, "--discard")[0] == 5

    def refused_after(statement, reason):
        old.force(statement)
        wait_for(f"the refusal says '{reason}'", 20, lambda: reason in rejoin(stage, old, "--discard")[1])

    refused_after("INSERT INTO shop.plain VALUES (1)", "not transactional")
    check_replay(stage, old, stage.cluster.backup)
    refused_after("UPDATE shop.stock SET note = REPEAT('x', 1100000)", "longer than 1 MiB")
    assert [s["state"] for s in ask(stage, "salvage", "list")["salvages"]] == ["too_long", "saved", "saved", "saved"]
    assert old.value("(SELECT COUNT(*) FROM shop.parent)") == 0
    code, steps = rejoin(stage, old, "--rebuild")
    if is_mysql(old):
        assert code == 0 and "CLONE INSTANCE" in steps
        return
    assert code == 0 and f"MASTER_PORT={stage.cluster.backup.port}" in steps
    rebuild(stage, old, stage.cluster.backup, steps)
    wait_whole(stage)
    finish(stage)


def freeze_replica_with_the_tail(scene):
    stage = Stage(scene)
    stage.set_up(probe="100ms")
    old = stage.cluster.master
    old.sql(*TABLES)
    late = stage.cluster.servers.pop()
    stage.cluster.wait_caught_up(old, [late])

    def freeze_with_the_tail():
        wait_for("db4 has the tail", 20, lambda: not late.sql("SELECT n FROM shop.keyless WHERE n = 5"))
        late.freeze()
        stage.group.wait_cluster(lambda c: server_of(c, late)["health"] == "unreachable", "db4 is missed")

    commit_unanswered(stage, ["DELETE FROM shop.keyless WHERE n = 5"], freeze_with_the_tail)
    return stage, old, late


@pytest.mark.parametrize("restarts", [False, True], ids=["thawed", "restarted"])
@pytest.mark.only_in_full
def test_replica_with_the_tail_returns_after_the_old_master(scene, restarts):
    """Found by jepsen/run --workload bank --seed 3: a replica with the tail is frozen during the failover."""
    stage, old, late = freeze_replica_with_the_tail(scene)
    late.thaw()
    wait_reason(stage, late, "once they are undone on that server")
    if restarts:
        late.stop()
        late.start()
    old.start()
    stage.cluster.servers.insert(2, late)
    wait_whole(stage)
    assert "only db4 had are undone" in stage.group.regent("events")[1]
    finish(stage)
