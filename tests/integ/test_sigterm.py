"""On SIGTERM MySQL answers OK to commits that no acker has, so stopped ackers fence only a confirmed unit."""
from concurrent.futures import ThreadPoolExecutor
import json
import os
import signal

from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import wait_for
import pytest

ROW = "(SELECT COUNT(*) FROM shop.writes WHERE seq = 1)"


def write_row(session):
    with session, session.cursor() as cursor:
        return cursor.execute("INSERT INTO shop.writes VALUES (1, 0, 'waits')")


@pytest.fixture
def terminated(scene):
    """A cluster without the confirmation, whose master has answered OK for a row that no replica has, and is gone."""
    stage = Stage(scene, servers_n=3)
    group, (db1, db2, db3) = stage.group, stage.cluster.servers
    stage.cluster.start()
    group.start()
    assert "KillSignal=SIGKILL" in group.regent("cluster", "add", stage.cluster.file("lossless", timeout="3s"))[1]
    group.wait_cluster(lambda c: c["lossless"] and c["state"] == "degraded" and "cluster confirm shop" in c["text"]
                       and not c["plan"], "status asks for the confirmation", 60)
    wait_for("explain does too", 20, lambda: "cluster confirm shop" in group.regent("explain", "shop")[1])
    for manager in group.managers:  # They would repair the acker, and might see semi-sync end before the process does.
        manager.stop()
    with ThreadPoolExecutor(1) as client:
        for replica in (db2, db3):
            replica.sql("STOP SLAVE IO_THREAD")
        wait_for("no acker is attached", 20, lambda: db1.status("Rpl_semi_sync_master_clients") == "0")
        answer = client.submit(write_row, db1.connect(timeout=60))
        wait_for("the commit waits", 20, lambda: db1.status("Rpl_semi_sync_master_wait_sessions") == "1")
        os.kill(db1.pid, signal.SIGTERM)
        assert answer.result() == 1
        wait_for("the master ends", 60, lambda: not db1.is_running())
        for replica in (db2, db3):
            replica.sql("START SLAVE IO_THREAD")
    for manager in group.managers:
        manager.start()
    return stage


def is_refused(group, *command):
    code, out, err = group.regent(*command, check=False)
    assert code != 0
    return "bring back db1 (last resort: regent failover shop --accept-loss)" in out + err


def wait_refusal(group):
    group.wait_cluster(lambda c: c["state"] == "no_master" and "SIGTERM" in c["text"], "status names the cause", 40)
    wait_for("a failover is refused", 30, lambda: is_refused(group, "failover", "shop", "--yes"))
    wait_for("a late confirmation is refused", 30, lambda: is_refused(group, "cluster", "confirm", "shop"))


@pytest.mark.mysql
@pytest.mark.also_on_8_0
@pytest.mark.on_8_0_in_full
def test_answered_write_is_waited_for(terminated):
    stage, (db1, db2, _) = terminated, terminated.cluster.servers
    wait_refusal(stage.group)
    assert db2.value(ROW) == 0 and stage.cluster.writable() == []
    db1.start()
    stage.group.wait_cluster(lambda c: c["verdict"] == "ok" and not c["plan"], "there is a master again", 90)
    wait_for("the row reaches the backup", 30, lambda: db2.value(ROW) == 1)
    assert "KillSignal=SIGKILL" in stage.group.regent("cluster", "confirm", "shop")[1]
    stage.group.wait_cluster(lambda c: c["state"] == "ok", "nothing is left to do", 60)


@pytest.mark.mysql_in_full
def test_operator_accepts_the_loss(terminated):
    group, (db1, db2, _) = terminated.group, terminated.cluster.servers
    wait_refusal(group)
    assert "LOSS ACCEPTED" in group.regent("failover", "shop", "--dry-run", "--accept-loss")[1]
    group.regent("failover", "shop", "--yes", "--accept-loss", seconds=60)
    assert db2.is_writable() and db2.value(ROW) == 0
    assert "acknowledged writes may be lost" in group.regent("events")[1]
    db1.start()
    group.wait_cluster(lambda c: "may have received OK" in json.dumps(c), "its row is not undone unasked", 90)
    assert db1.value(ROW) == 1
