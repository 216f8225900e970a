"""MySQL's GTID sets: long ones with tags and gaps, and errant transactions, which replication itself never notices."""
from concurrent.futures import ThreadPoolExecutor
import json

from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import wait_for
import pytest

pytestmark = pytest.mark.mysql_in_full
FOREIGN = "99999999-9999-9999-9999-999999999999"


def tag_of(server):
    has_tags = [int(part) for part in server.value("@@version").split(".")[:2]] >= [8, 3]
    return ":batch" if has_tags else ""


def history(server, masters_n):
    """What so many former masters have left."""
    return ",".join(f"{i * 2654435761 % 2**32:08x}-71ca-11e1-9e33-c80aa9429562:1-{10**9 + i}"
                    + (f"{tag_of(server)}:{2 * 10**9}:{3 * 10**9}" if i % 4 == 0 else "") for i in range(masters_n))


def empty(*gtids):
    return [s for gtid in gtids for s in (f"SET gtid_next = '{gtid}'", "BEGIN", "COMMIT", "SET gtid_next = AUTOMATIC")]


def write_errant(server):
    before, uuid = server.position(), server.value("@@server_uuid")
    server.force("CREATE DATABASE IF NOT EXISTS shop")
    new = server.value(f"GTID_SUBTRACT(@@gtid_executed, '{before}')")
    return next(item.strip() for item in new.split(",") if uuid in item)


def wait_server(stage, server, health, *words):
    def is_so(cluster):
        seen = next(s for s in cluster["servers"] if s["name"] == server.name)
        return seen["health"] == health and all(word in seen["reason"] for word in words)

    stage.group.wait_cluster(is_so, f"{server.name} is {health}: {words}", 40)


def failover_of(stage):
    plans = json.loads(stage.group.regent("--json", "plan", "list")[1])["plans"]
    token = max(plan["token"] for plan in plans if plan["kind"] == "failover")
    return json.loads(stage.group.regent("--json", "plan", "show", str(token))[1])


@pytest.fixture
def old_stage(scene, masters_n):
    stage = Stage(scene, servers_n=3)
    stage.cluster.start()
    for server in reversed(stage.cluster.servers):
        server.sql(f"SET GLOBAL gtid_purged = '+{history(server, masters_n)}'")
    stage.group.start()
    stage.group.add_cluster(stage.cluster.file(timeout="3s"))
    return stage


@pytest.mark.parametrize("masters_n", [40, 600])
def test_long_history_through_failover_rejoin_and_switchover(old_stage, masters_n):
    stage, (db1, db2, _) = old_stage, old_stage.cluster.servers
    stage.wait_whole(db1, db2, 60)
    db1.sql(*empty(f"{FOREIGN}{tag_of(db1)}:7"))
    stage.write(20)
    stage.fault("kill")
    stage.write(20)
    stage.wait_replaced(60)
    plan = failover_of(stage)
    assert db2.value(f"GTID_SUBSET('{history(db2, masters_n)},{FOREIGN}{tag_of(db2)}:7', '{plan['target']}')")
    assert max(map(len, stage.group.regent("plan", "show", str(plan["token"]))[1].splitlines())) < 300
    stage.writer.stop()
    db1.process.wait()
    db1.start()
    stage.wait_whole(db2, db1, 90)
    part = db2.value("@@server_uuid") + ":1-"
    wait_for("status shows the master's part of each set", 20, lambda: stage.group.regent("status")[1].count(part) == 3)
    assert "errant" not in stage.group.regent("events", "--verbose")[1]

    gtid = write_errant(db1)
    wait_server(stage, db1, "quarantined", f"({gtid})", "SET gtid_next", "--rebuild")
    stage.group.wait_cluster(lambda c: c["ackers"] == ["db3"] and c["lossless"], "db3 acknowledges in its place", 40)
    assert db1.status("Rpl_semi_sync_slave_status") == "OFF"
    db2.sql(*empty(gtid))
    stage.wait_whole(db2, db1, 90)

    stage.group.regent("switchover", "shop", "--yes", seconds=60)
    stage.wait_whole(db1, db2, 90)
    assert stage.finish_under(db1) == []


def test_errant_backup_is_passed_over_by_managers_that_never_read_the_master(stage):
    db1, db2, db3, db4 = stage.cluster.servers
    for manager in stage.group.managers:
        manager.stop()
    db1.sql(*empty(f"{FOREIGN}:1"))
    stage.cluster.wait_caught_up(db1, [db2, db3, db4])
    errants = [write_errant(db2), f"{FOREIGN}{tag_of(db2)}:2"]
    db2.force(*empty(errants[1]))
    db1.kill()
    for manager in stage.group.managers:
        manager.start()
    stage.group.wait_cluster(lambda c: c["master"] == "db3" and c["ackers"] == ["db4"], "db3 takes over", 40)
    wait_server(stage, db2, "quarantined", *errants)
    assert f"{FOREIGN}:1" in failover_of(stage)["target"]
    assert not any(server.has_applied(gtid) for server in (db3, db4) for gtid in errants)
    db3.sql(*empty(*errants))
    wait_server(stage, db2, "ok")
    stage.cluster.check(db3)


def test_commits_that_replicas_have_before_their_master_are_not_errant(stage):
    db1, db2, db3, _ = stage.cluster.servers
    tag = tag_of(db1)
    gtids = ["AUTOMATIC", "AUTOMATIC" + tag, "AUTOMATIC" + tag.replace("batch", "job"), f"{FOREIGN}:5",
             db3.value("@@server_uuid") + ":1"]

    def write(i):
        with db1.connect(timeout=60) as session, session.cursor() as cursor:
            cursor.execute(f"SET gtid_next = '{gtids[i]}'")
            cursor.execute(f"INSERT INTO shop.writes VALUES ({i}, 0, 'waits')")

    db2.sql("STOP SLAVE IO_THREAD")
    with ThreadPoolExecutor(len(gtids)) as clients:
        list(clients.map(write, range(len(gtids))))
    assert "blocked" in stage.group.regent("events")[1]
    assert "quarantined" not in stage.group.regent("events", "--verbose")[1]


def test_restart_limit_and_reset(stage):
    db1, db2, db3, db4 = stage.cluster.servers
    reader = db3.connect()
    reader.query("LOCK TABLES shop.writes READ")
    stage.write(20)
    stage.writer.stop()
    db3.kill()
    db3.process.wait()
    db3.start()
    db3.wait_ready()
    stage.cluster.wait_caught_up(db1, [db3])

    for first, last in ((1, 8200), (9001, 40000)):
        db4.sql(f"SET GLOBAL gtid_purged = '+{FOREIGN}:{':'.join(map(str, range(first, last, 2)))}'")
        wait_server(stage, db4, "failing", f"{db4.value('LENGTH(@@gtid_executed)')} characters", "4096 intervals")

    db1.sql("RESET MASTER")
    wait_server(stage, db3, "quarantined", "the log was reset")
