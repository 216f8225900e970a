"""A privileged client that writes every few seconds is found; one that only reads is left alone."""
import contextlib
import json
import pathlib
import threading

import pymysql
import pytest
from jepsen.stage.scene import wait_for
from test_agent import regent, wait_rebuilt
from test_privileged import INSERT, numbers, set_up, wait_alarm

ACCOUNTS = ("GRANT ALL ON *.* TO webshop", "CREATE USER plain IDENTIFIED BY 'x'", "GRANT ALL ON shop.* TO plain")
DRY_RUN = ("switchover", "shop", "--dry-run")
# As on a disk. Else the whole session may fall between two samples of a loaded machine.
SLOW_COMMITS = {"mariadb": "SET GLOBAL binlog_commit_wait_usec = 30000, GLOBAL binlog_commit_wait_count = 2",
                "mysql": "SET GLOBAL binlog_group_commit_sync_delay = 30000"}
STYLES = pytest.mark.parametrize("is_pooled", (True, False), ids=("pooled", "connecting"))


@contextlib.contextmanager
def client(server, user, pause_s, is_pooled, statement=INSERT):
    """Yields the numbers for which it has got OK."""
    stop, done = threading.Event(), []

    def work():
        while not stop.wait(pause_s if done else 0.01):
            with contextlib.suppress(pymysql.MySQLError), server.connect(user, "x", tcp=True) as session:
                while True:
                    number = next(numbers)
                    session.cursor().execute(statement.format(number))
                    done.append(number)
                    if not is_pooled or stop.wait(pause_s):
                        break

    thread = threading.Thread(target=work, daemon=True)
    thread.start()
    try:
        wait_for(f"a statement of {user}", 30, lambda: done)
        yield done
    finally:
        stop.set()
        thread.join()


def needs(stage):
    actions = json.loads(regent(stage, "--json", "actions", "shop"))["actions"]
    return {(action["command"], action["server"]) for action in actions if action.get("needs") == "anyway"}


@pytest.mark.mariadb_in_full
@STYLES
def test_on_the_master(scene, is_pooled):
    stage, _ = set_up(scene, *ACCOUNTS, servers_n=3)
    db1 = stage.cluster.master
    if not is_pooled:
        db1.sql(SLOW_COMMITS["mariadb"])
    with client(db1, "webshop", 3, is_pooled):
        assert "webshop@127.0.0.1 seems to write" in regent(stage, "switchover", "shop", "--yes", code=5)
    assert needs(stage) == {("switchover", None), ("switchover", "db2"), ("switchover", "db3"),
                            ("maintenance on", "db1")}
    assert "with --anyway" in regent(stage, "actions", "shop")
    assert "misses a rarer write" in regent(stage, *DRY_RUN)
    assert not needs(stage)


@pytest.mark.mariadb_in_full
@STYLES
def test_beside_a_busy_application(scene, is_pooled):
    stage, _ = set_up(scene, *ACCOUNTS)
    db1 = stage.cluster.master
    db1.sql("SET GLOBAL userstat = 1")
    with client(db1, "plain", 0.001, is_pooled), db1.connect():
        with client(db1, "webshop", 4, is_pooled):
            assert "webshop@" in regent(stage, *DRY_RUN, code=5)
        with client(db1, "webshop", 0.2, True, "SELECT {} FROM shop.orders LIMIT 1"):
            assert "not seen to write: " in regent(stage, *DRY_RUN)


@pytest.mark.mariadb_in_full
def test_watch_that_fails(scene):
    stage, _ = set_up(scene, *ACCOUNTS)
    db1 = stage.cluster.master
    wait_for("the account in the status", 30, lambda: "'webshop'@'%'" in regent(stage, "status"))
    with db1.connect() as session:
        session.cursor().execute("LOCK TABLES mysql.roles_mapping WRITE")
        said = regent(stage, *DRY_RUN, code=5)
        assert "could not be watched" in said and "'webshop'@'%'" in said
        regent(stage, *DRY_RUN, "--anyway")
    db1.sql("REVOKE SELECT ON mysql.global_priv FROM 'regent-control'")
    _, _, err = stage.group.regent("switchover", "shop", "--yes", check=False, seconds=60)
    assert "WARNING: the accounts that read_only does not stop are not known" in err


@pytest.mark.only_in_full
@STYLES
def test_on_a_replica(scene, is_pooled):
    stage, _ = set_up(scene, *ACCOUNTS, servers_n=3)
    db1, _, db3 = stage.cluster.servers
    stage.cluster.wait_caught_up(db1, [db3])
    if scene.flavour == "mysql":
        db3.sql("SET GLOBAL super_read_only = 0")
    if not is_pooled:
        db3.sql(SLOW_COMMITS[scene.flavour])
    with client(db3, "webshop", 3, is_pooled) as done:
        wait_alarm(stage, "db3: ", "webshop@127.0.0.1 wrote there")
    assert db3.value("(SELECT COUNT(*) FROM shop.orders)") >= len(done)


@pytest.mark.mariadb_in_full
def test_rows_outlast_an_automatic_rebuild(scene):
    stage, _ = set_up(scene, *ACCOUNTS, "CREATE TABLE shop.notes (id INT PRIMARY KEY, note TEXT)", servers_n=3)
    stage.add_agents()
    db1 = stage.cluster.master
    stage.group.switch_over("shop", "--anyway")
    with db1.connect("webshop", "x", tcp=True) as session:
        session.cursor().execute("INSERT INTO shop.notes VALUES (1, 'only on the old master')")
    datadir = pathlib.Path(db1.value("@@datadir"))
    master = next(server for server in stage.cluster.servers if server.value("@@read_only") == 0)
    master.sql(INSERT.format(-1))
    assert wait_rebuilt(stage, db1)["state"] == "finished"
    logs = [log for old in datadir.parent.glob("**/old-*") for log in old.glob("**/binlog.0*")]
    assert any(b"only on the old master" in log.read_bytes() for log in logs)
