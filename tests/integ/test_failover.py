"""The main job: the master fails, the backup takes over, every acknowledged row is there, one server is open."""
import os
import signal
import threading
import time

from jepsen.stage import outage
import pytest
from jepsen.stage.cluster import Cluster
from jepsen.stage.managers import Group
from jepsen.stage.scene import wait_for
from test_old_master_returns import commit_in_vain

pytestmark = pytest.mark.both_in_full

ROWS = 150
# Far above the figures of the bench: these are binaries with sanitizers, and two processors for everything. An outage
# over this is a rule that waits for a time-out that it should not wait for.
BOUND_MS = {"kill": 3000, "freeze": 8000, "leader+kill": 5000}
CONNECTED_S, PROTECTED_S = 5, 4


@pytest.mark.parametrize("fault", ["kill", pytest.param("freeze", marks=pytest.mark.both_in_full),
                                   pytest.param("leader+kill", marks=pytest.mark.both_in_full)])
@pytest.mark.both
@pytest.mark.also_on_8_0
def test_failover(stage, fault):
    old, new = stage.cluster.master, stage.cluster.backup
    epoch = stage.group.status_now()["epoch"]
    stage.write(ROWS)
    stage.fault(fault)
    stage.write(ROWS)
    stage.wait_replaced()
    if fault == "freeze":
        stage.thaw()
    outage_ms, _, lost = stage.finish()

    assert lost == []
    assert outage_ms < BOUND_MS[fault]
    status = stage.group.status_now()
    assert status["master"] == new.name
    assert status["epoch"] == epoch + 1
    assert_one_reign_after_the_other(stage, old, new)
    assert_reign_rows(new, epoch + 1, new.name)
    by_name = {s["name"]: s for s in status["servers"]}
    assert by_name[old.name]["state"] == "quarantined" and by_name[old.name]["reason"]
    if fault != "leader+kill":
        stage.group.stop()


def test_late_cluster_is_protected_at_once(scene):
    """The managers have been connected for some seconds, as they are where people type, and reported nothing until
    then: their first reports count at once."""
    cluster, group = Cluster(scene, servers_n=2), Group(scene)
    cluster.start()
    group.start()
    time.sleep(CONNECTED_S)
    group.add_cluster(cluster.file())
    group.wait_ok(cluster.master.name, PROTECTED_S)


def assert_one_reign_after_the_other(stage, old, new):
    """S1, by the writer's record: once the new master has acknowledged, no other server does, ever."""
    rows = outage.acknowledged(outage.read(stage.writer.record))
    places = [row[2] for row in rows]
    first = places.index(new.address)
    assert set(places[:first]) == {old.address}
    assert set(places[first:]) == {new.address}


def assert_reign_rows(server, epoch, master):
    rows = server.sql("SELECT * FROM regent.reign ORDER BY epoch DESC LIMIT 1")
    assert rows and rows[0]["epoch"] == epoch and rows[0]["master"] == master


@pytest.mark.parametrize("steps", [["apply", "promote", "establish", "open", "repoint"],
                                   ["establish", "open", "repoint"]], ids=["backlog", "short-cut"])
def test_fault_evidence_is_in_the_events(stage, steps):
    """The log alone explains the failover: a verdict with evidence, then the plan's steps in order."""
    stage.write(50)
    if "apply" in steps:
        with stage.hold_applier():
            os.kill(stage.writer.process.pid, signal.SIGSTOP)  # Else a replica may get a row before the backup.
            stage.cluster.master.sql("CREATE DATABASE acknowledged")
            stage.fault("kill")
            os.kill(stage.writer.process.pid, signal.SIGCONT)
            wait_for("step apply", 20, lambda: any(e["fields"].get("next") == "apply" for e in stage.group.events()))
    else:
        os.kill(stage.writer.process.pid, signal.SIGSTOP)
        wait_for("all servers have the last row", 10,
                 lambda: len({server.position() for server in stage.cluster.servers}) == 1)
        stage.fault("kill")
        os.kill(stage.writer.process.pid, signal.SIGCONT)
    stage.write(50)
    stage.wait_replaced()
    stage.writer.stop()
    events = [e for e in stage.group.events() if e["cluster"] == "shop"]
    texts = [f"{e['kind']} {e['text']}" for e in events]
    begins = [e for e in events if e["kind"] == "plan.begin" and e["fields"].get("plan") == "failover"]
    assert begins, texts
    assert "refused" in begins[-1]["evidence"]
    fields = [e["fields"] for e in events if "step_done" in e["codes"]]
    assert [f["next"] for f in fields if f["plan"] == "failover"] == steps, texts
    shown = stage.group.regent("plan", "show", next(f["token"] for f in fields if f["plan"] == "failover"))[1]
    assert "begun by:  Regent\ndata loss: none\n" in shown


def test_candidate_catches_up(stage):
    """A4: a replica received what the acker did not. The new master fetches it before it opens, else that replica
    would be stranded with transactions that nobody else has."""
    old, new = stage.cluster.master, stage.cluster.backup
    stage.write(50)
    # The acker stops receiving: commits wait, but the other replicas receive them.
    with stage.group.paused():
        new.sql("STOP SLAVE IO_THREAD")
        # The writer may wait for a row that the acker has received, and not acknowledged any more.
        threading.Thread(target=commit_in_vain, daemon=True,
                         args=(old.connect(timeout=60), ["INSERT INTO shop.writes VALUES (99999999, 0, '')"])).start()
        wait_for("a replica has received more than the backup", 10,
                 lambda: sequence(stage.replicas()[0].received()) > sequence(new.received()))
        ahead = stage.replicas()[0].received()
        stage.fault("kill")
    stage.write(100)
    stage.wait_replaced()
    _, _, lost = stage.finish()
    assert lost == []
    status = stage.group.status_now()
    followers = {s["name"]: s["state"] for s in status["servers"] if s["name"] not in (old.name, new.name)}
    assert set(followers.values()) == {"member"}
    rows = {s.name: s.value("GROUP_CONCAT(seq ORDER BY seq) FROM shop.writes") for s in stage.cluster.servers[1:]}
    assert len(set(rows.values())) == 1
    assert sequence(ahead) > 0 and new.has_applied(ahead)


def sequence(gtid):
    return int(gtid.split(",")[0].split("-")[-1])


@pytest.mark.mariadb  # About MariaDB's search for a GTID.
def test_long_binary_log_is_not_searched(stage):
    """Found by jepsen/run --seed 2: failovers became slower as the run went on."""
    old, new = stage.cluster.servers[:2]
    old.sql("CREATE TABLE shop.long AS SELECT REPEAT('x', 3000000) AS t")
    stage.write(10)
    stage.fault("kill")
    stage.wait_replaced()
    has_index = bool(new.sql("SHOW VARIABLES LIKE 'binlog_gtid_index'"))
    assert has_index or new.sql("SHOW MASTER STATUS")[0]["Position"] < 1000000
    stage.write(10)
    assert not stage.finish()[2]
