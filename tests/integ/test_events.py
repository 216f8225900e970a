"""What lives on the master beside its rows: scheduled events run on the new master, under their own definers, and not
on the old one any more."""
import pymysql
import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage import mysql
from jepsen.stage.scene import wait_for
from sql import end_sessions

pytestmark = pytest.mark.both_in_full

EVENTS = """\
CREATE USER events@'%' IDENTIFIED BY 'x'
GRANT ALL ON shop.* TO events@'%'
CREATE TABLE shop.ticks (id INT AUTO_INCREMENT PRIMARY KEY, run_by VARCHAR(99), server INT) ENGINE=InnoDB
SET NAMES latin1 COLLATE latin1_bin
CREATE EVENT shop.off ON SCHEDULE EVERY 1 SECOND DISABLE DO INSERT INTO shop.ticks (run_by) VALUES ('off')
CREATE DEFINER=events@'%' EVENT shop.`od``d` ON SCHEDULE EVERY 1 SECOND DO \
INSERT INTO shop.ticks (run_by, server) VALUES (CURRENT_USER(), @@server_id)"""


@pytest.fixture
def busy(scene):
    stage = Stage(scene, servers_n=3)
    for server in stage.cluster.servers:
        server.append_option("event_scheduler=ON")
    stage.set_up()
    stage.cluster.master.sql(*EVENTS.splitlines())
    wait_events_read(stage)
    return stage


def wait_events_read(stage):
    """Only the warning about a backup without a scheduler shows that the managers have read the last event."""
    def warns(status):
        return any("the 1 scheduled events of the master" in s["reason"] for s in status["servers"])

    stage.cluster.backup.sql("SET GLOBAL event_scheduler = OFF")
    stage.group.wait_cluster(warns, "the managers have read the events")
    stage.cluster.backup.sql("SET GLOBAL event_scheduler = ON")
    stage.group.wait_cluster(lambda c: not warns(c), "the warning ends")


def statuses(server):
    """Empty while Regent ends the sessions there."""
    try:
        rows = server.sql("SELECT event_name AS name, REPLACE(status, 'REPLICA_', 'SLAVE') AS status,"
                          " definer AS definer FROM information_schema.EVENTS")
    except pymysql.MySQLError:
        return {}
    return {row["name"]: (row["status"], row["definer"]) for row in rows}


def character_sets(server):
    """The body of an event is stored as bytes, which mean something else in another character set."""
    return server.value("GROUP_CONCAT(DISTINCT character_set_client, ' ', collation_connection)"
                        " FROM information_schema.EVENTS")


def test_events_move_with_the_master(busy):
    old, new = busy.cluster.master, busy.cluster.backup
    busy.write(20)
    busy.fault("kill")
    busy.write(20)
    busy.wait_replaced()
    ran = "(SELECT COUNT(*) FROM shop.ticks WHERE run_by = 'events@%' AND server = @@server_id)"
    wait_for("the event runs on the new master", 10, lambda: new.value(ran) > 0)
    assert new.value("(SELECT COUNT(*) FROM shop.ticks WHERE run_by = 'off')") == 0
    assert statuses(new) == {"od`d": ("ENABLED", "events@%"), "off": ("DISABLED", "root@localhost")}
    assert character_sets(new) == "latin1 latin1_bin"
    done = [e for e in busy.group.events() if e["kind"] == "plan.done" and "failover" in e["text"]]
    assert "scheduled events: 1 ran on db1, 1 run on db2" in done[-1]["evidence"]

    # The old one boots closed, and its events run all the same, where read_only does not stop their definers.
    old.start()
    old.wait_ready()
    wait_for("the events of the old master are parked", 20,
             lambda: statuses(old).get("od`d") == ("SLAVESIDE_DISABLED", "events@%"))
    assert not old.is_writable()


@pytest.mark.only_in_full
def test_name_of_an_event_need_not_be_ascii(busy):
    """The event keeps the character set of its client, in which the server reads the statement that moves it."""
    old, new = busy.cluster.master, busy.cluster.backup
    with old.connect() as session:
        session.query("SET NAMES latin1 COLLATE latin1_bin")
        session.query("CREATE DEFINER=events@'%' EVENT shop.aufräumen ON SCHEDULE EVERY 1 SECOND DO"
                      " INSERT INTO shop.ticks (run_by, server) VALUES ('später', @@server_id)".encode("latin1"))
    busy.group.switch_over("shop")
    wait_for("the event runs on the new master", 10,
             lambda: new.value("(SELECT COUNT(*) FROM shop.ticks WHERE run_by = 'später' AND server = @@server_id)"))
    assert statuses(new)["aufräumen"] == ("ENABLED", "events@%")
    assert statuses(old)["aufräumen"] == ("SLAVESIDE_DISABLED", "events@%")
    assert character_sets(new) == "latin1 latin1_bin"


@pytest.mark.only_in_full
def test_an_event_keeps_a_role_as_its_definer(busy):
    old, new = busy.cluster.master, busy.cluster.backup
    old.sql("CREATE ROLE jobs", "GRANT ALL ON shop.* TO jobs", "ALTER DEFINER=jobs EVENT shop.`od``d` ENABLE")
    before = statuses(old)["od`d"]
    busy.group.switch_over("shop")
    wait_for("the event runs on the new master", 10,
             lambda: new.value("(SELECT COUNT(*) FROM shop.ticks WHERE server = @@server_id)") > 0)
    assert statuses(new)["od`d"] == before


def test_events_that_cannot_move_are_reported(busy):
    """An account of an older version may not alter them."""
    grants = {"mariadb": "EVENT, SET USER", "mysql": "SET_ANY_DEFINER"}[busy.scene.flavour]
    if busy.scene.flavour == "mysql" and mysql.release() < (8, 2, 0):
        grants = "SET_USER_ID"
    busy.cluster.master.sql(f"REVOKE {grants} ON *.* FROM 'regent-control'@'%'")
    busy.cluster.wait_caught_up(busy.cluster.master, [busy.cluster.backup])
    end_sessions(busy.cluster.backup.connect(), "user = 'regent-control'")  # A session keeps what it was granted.
    busy.write(20)
    busy.fault("kill")
    busy.write(20)
    busy.wait_replaced()
    busy.group.wait_cluster(lambda c: any("2 scheduled events do not run" in s["reason"] for s in c["servers"]),
                            "status tells of the events", 10)
