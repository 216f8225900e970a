"""Accounts that read_only does not stop are named, hold a switchover back, and are found on a replica."""
import contextlib
import itertools
import json
import os
import threading

import pymysql
import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.outside import Api
from jepsen.stage.scene import wait_for
from test_agent import regent

INSERT = "INSERT INTO shop.orders VALUES ({})"
numbers = itertools.count()


def set_up(scene, *grants, servers_n=2):
    stage = Stage(scene, servers_n=servers_n)
    api = Api(stage.group, alarms={"after": "1s"})
    stage.set_up(durability="lossless", timeout="3s")
    stage.cluster.master.sql("CREATE TABLE shop.orders (id INT PRIMARY KEY)", "CREATE USER webshop IDENTIFIED BY 'x'",
                             *grants)
    return stage, api


@contextlib.contextmanager
def application(server, statement=INSERT, reconnects=False):
    """It stays with its server, whatever that answers."""
    stop, works = threading.Event(), threading.Event()

    def work():
        while not stop.wait(0.01):
            with contextlib.suppress(pymysql.MySQLError), server.connect("webshop", "x", tcp=True) as session:
                while True:
                    session.cursor().execute(statement.format(next(numbers)))
                    works.set()
                    if reconnects or stop.wait(0.1):
                        break

    thread = threading.Thread(target=work, daemon=True)
    thread.start()
    try:
        assert works.wait(30)
        yield
    finally:
        stop.set()
        thread.join()


def finding(stage):
    found = json.loads(stage.group.regent("--json", "cluster", "check", stage.cluster.file(), check=False)[1])
    return next(f for f in found["findings"] if "does not stop" in f["point"])


def wait_alarm(stage, *words):
    wait_for(lambda: f"an alarm with {words}: {regent(stage, 'alarm', 'list')}", 30, lambda: any(
        all(word in alarm["text"] for word in words)
        for alarm in json.loads(regent(stage, "--json", "alarm", "list"))["alarms"]), 0.3)


def test_privileged_application(scene):
    stage, _ = set_up(scene, "GRANT ALL ON *.* TO webshop")
    db1 = stage.cluster.master
    assert "WARNING: read_only does not stop 'webshop'@'%':" in regent(stage, "switchover", "shop", "--dry-run")
    assert "'webshop'@'%'" in regent(stage, "status")
    assert finding(stage)["level"] == "ok"
    with application(db1):
        found = finding(stage)
        assert found["is"] == "'webshop'@'%'" and found["level"] != "ok"
        assert "webshop@127.0.0.1 seems to write" in regent(stage, "switchover", "shop", "--yes", code=5)
        assert db1.value("@@read_only") == 0
        stage.group.switch_over("shop", "--anyway")
        wait_alarm(stage, "db1: ", "webshop@127.0.0.1 wrote there")


@pytest.mark.mariadb_in_full
def test_each_way_to_switch_over(scene):
    """The privilege comes by two roles."""
    stage, api = set_up(scene, "CREATE ROLE near, far", "GRANT ALL ON *.* TO far", "GRANT far TO near",
                        "GRANT near TO webshop", "SET DEFAULT ROLE near FOR webshop", servers_n=3)
    stage.add_agents()
    db1, db2, _ = stage.cluster.servers
    maintenance = ("maintenance", "on", "db1", "--reason", "update")
    window = {"cluster": "shop", "server": "db1", "reason": "update"}
    with application(db1, reconnects=True):
        assert "webshop@" in regent(stage, "switchover", "shop", "--dry-run", code=5)
        code, _, said = stage.group.regent("cluster", "restart", "shop", seconds=300, check=False)
        assert code == 1 and "halted with 2 of 3 restarted: webshop@" in said
    regent(stage, "cluster", "cancel", "shop")
    stage.wait_whole(db1, db2, 90)
    with application(db1):
        for words in ((*maintenance, "--dry-run"), maintenance, ("failover-repl", "-m", "db2"),
                      ("server", "stop", "shop", "db1"), ("stop-mysqld", "-h", "db1")):
            assert "webshop@" in regent(stage, *words, code=5)
        for path, body in (("switchover", {"cluster": "shop"}), ("maintenance/on", window)):
            status, answer = api.ask(stage.group.wait_leader(), f"/v1/{path}", body)
            assert status == 409 and "webshop@" in answer["error"]
        assert "'webshop'@'%'" in regent(stage, *maintenance, "--dry-run", "--anyway")
        db1.sql("ALTER USER webshop ACCOUNT LOCK")  # Its session writes until the switchover ends it.
        status, answer = api.ask(stage.group.wait_leader(), "/v1/maintenance/on", {**window, "anyway": True})
        assert status == 200, answer
    regent(stage, "maintenance", "off", "db1")
    db2.sql("ALTER USER webshop ACCOUNT UNLOCK")
    with application(db2):
        db2.sql("ALTER USER webshop ACCOUNT LOCK")
        regent(stage, "server", "restart", "shop", "db2", "--anyway")


@pytest.mark.mariadb_in_full
def test_what_holds_no_switchover_back(scene):
    stage, _ = set_up(scene, "GRANT ALL ON *.* TO webshop")
    db1 = stage.cluster.master
    dry_run = ("switchover", "shop", "--dry-run")
    with db1.connect("webshop", "x", tcp=True) as idle:
        idle.cursor().execute(INSERT.format(-1))
        regent(stage, *dry_run)
    db1.sql("REVOKE READ_ONLY ADMIN ON *.* FROM webshop")
    with application(db1):
        assert "webshop" not in regent(stage, *dry_run)
        db1.sql("REVOKE SELECT ON mysql.global_priv FROM 'regent-control'")
        assert "GRANT SELECT ON mysql.global_priv" in regent(stage, *dry_run)
    db1.sql(*filter(None, finding(stage)["sql"].split(";")), "GRANT READ_ONLY ADMIN ON *.* TO PUBLIC")
    assert "'webshop'@'%'" in finding(stage)["is"]


@pytest.mark.mariadb_in_full
def test_root_as_definer(scene):
    stage, _ = set_up(scene, "GRANT ALL ON shop.* TO webshop", "CREATE USER admin IDENTIFIED BY 'x'",
                      "GRANT ALL ON *.* TO admin", "CREATE TABLE shop.log (n INT)",
                      "CREATE TRIGGER shop.t AFTER INSERT ON shop.orders FOR EACH ROW "
                      "INSERT INTO shop.log VALUES (SLEEP(0.05))",
                      "CREATE PROCEDURE shop.buy(n INT) INSERT INTO shop.orders VALUES (n)",
                      "CREATE EVENT shop.e ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 1 DAY DO DO 1")
    with application(stage.cluster.master):
        regent(stage, "switchover", "shop", "--dry-run")
    with application(stage.cluster.master, "CALL shop.buy({})"):  # read_only does not stop this.
        assert "root@localhost seems to write" in regent(stage, "switchover", "shop", "--dry-run", code=5)
    admin = scene.write("admin.cnf", "[client]\nuser=admin\npassword=x\n")
    os.chmod(admin, 0o600)
    said = stage.group.regent("cluster", "check", stage.cluster.file(), "--credentials", admin, check=False)
    assert "privileged definer: 2, such as shop.buy" in said[1], said


@pytest.mark.only_in_full
@pytest.mark.also_on_8_0
def test_single_write_on_a_replica(scene):
    stage, _ = set_up(scene, "GRANT ALL ON *.* TO webshop", servers_n=3)
    db1, _, db3 = stage.cluster.servers
    stage.cluster.wait_caught_up(db1, [db3])
    with db3.connect("webshop", "x", tcp=True) as session:
        if scene.flavour == "mysql":
            session.cursor().execute("SET GLOBAL super_read_only = 0")
        session.cursor().execute(INSERT.format(1))
        wait_alarm(stage, "db3: ", "webshop@127.0.0.1")


@pytest.mark.mariadb_in_full
def test_writer_that_has_left(scene):
    stage, _ = set_up(scene, "GRANT ALL ON *.* TO webshop", servers_n=3)
    db1, _, db3 = stage.cluster.servers
    stage.cluster.wait_caught_up(db1, [db3])
    with db3.connect("webshop", "x", tcp=True) as session:
        session.cursor().execute(INSERT.format(1))
    wait_alarm(stage, "db3: ", "read_only does not stop 'webshop'@'%'")


@pytest.mark.mariadb_in_full
def test_super_from_before_an_upgrade(scene):
    """The row of the account is as 10.6 has left it."""
    stage, _ = set_up(scene, "GRANT SUPER, INSERT ON *.* TO webshop",
                      "UPDATE mysql.global_priv SET Priv = JSON_SET(Priv, '$.version_id', 100612)"
                      " WHERE User = 'webshop'",
                      "FLUSH PRIVILEGES")
    assert "read_only does not stop 'webshop'@'%':" in regent(stage, "switchover", "shop", "--dry-run")
    stage.cluster.master.sql("REVOKE READ_ONLY ADMIN ON *.* FROM webshop")
    wait_for("the warning ends", 30, lambda: "webshop" not in regent(stage, "switchover", "shop", "--dry-run"), 0.3)
    stage.cluster.wait_caught_up(stage.cluster.master, [stage.cluster.backup])
    with stage.cluster.backup.connect("webshop", "x", tcp=True) as session, pytest.raises(pymysql.OperationalError):
        session.query(INSERT.format(0))
