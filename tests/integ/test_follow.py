"""A server that was restarted comes back closed and without replication, by its files: Regent makes it follow again."""
import pathlib

from jepsen.stage import outage
import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import Failure, wait_for

pytestmark = pytest.mark.both_in_full

BOUND_S = 15


@pytest.fixture
def lossless(scene):
    """As 'stage', of a cluster that stalls rather than lose."""
    stage = Stage(scene)
    try:
        stage.set_up(durability="lossless")
        yield stage
    except Failure:
        print(stage.describe())
        raise


def restart(server):
    server.kill()
    server.process.wait()
    server.start()
    server.wait_ready()


def restart_acker(stage):
    """The replicas are stopped meanwhile, so that none replaces it."""
    for replica in stage.replicas():
        replica.sql("STOP SLAVE IO_THREAD")
    stage.group.wait_cluster(lambda c: all(server_of(c, r)["health"] == "stopped" for r in stage.replicas()),
                             "the replicas are shown as stopped")
    restart(stage.cluster.backup)
    wait_following(stage, stage.cluster.backup)
    stage.write(1, seconds=BOUND_S)
    for replica in stage.replicas():
        replica.sql("START SLAVE IO_THREAD")


def wait_following(stage, server):
    wait_for(f"{server.name} follows {stage.cluster.master.name} again", BOUND_S,
             lambda: stage.cluster.follows(server, stage.cluster.master))


def server_of(status, server):
    return next(s for s in status["servers"] if s["name"] == server.name)


def check_undisturbed(stage, epoch):
    """No failover: the same master in the same epoch, and every acknowledged row is there."""
    status = stage.group.status_now()
    assert (status["master"], status["epoch"]) == (stage.cluster.master.name, epoch)
    lost = stage.finish_undisturbed()
    assert lost == []
    rows = outage.acknowledged(outage.read(stage.writer.record))
    assert {row[2] for row in rows} == {stage.cluster.master.address}


@pytest.mark.only_in_full
def test_acker_restarted_under_load(lossless):
    """Commits wait for it, go on by themselves when it is attached again, and the reign is proven anew."""
    stage, acker = lossless, lossless.cluster.backup
    epoch = stage.group.status_now()["epoch"]
    stage.write(100)
    restart_acker(stage)
    stage.write(100, seconds=BOUND_S)
    wait_following(stage, acker)
    assert acker.status("Rpl_semi_sync_slave_status") == "ON"
    stage.group.wait_cluster(lambda c: c["lossless"] and c["state"] == "ok", "the reign is proven again", BOUND_S)
    said = [f"{e['kind']} {e['text']}" for e in stage.group.events()]
    kinds = [text.split(" ")[0] for text in said]
    assert kinds.index("reign.unproven") < max(i for i, k in enumerate(kinds) if k == "reign.proven"), said
    assert any(f"reconnecting {acker.name} to {stage.cluster.master.name}, as a semi-sync replica" in t for t in said)
    check_undisturbed(stage, epoch)


def test_acker_restarted_then_the_master_lost(lossless):
    """The new proof is as good as the first one: the acker that was restarted is promoted, and nothing is lost."""
    stage = lossless
    stage.write(100)
    restart_acker(stage)
    stage.write(100, seconds=BOUND_S)
    stage.group.wait_cluster(lambda c: c["lossless"] and c["state"] == "ok", "the reign is proven again", BOUND_S)
    stage.fault("kill")
    stage.write(100)
    stage.wait_replaced()
    _, _, lost = stage.finish()
    assert lost == []


@pytest.mark.mariadb_in_full
def test_replica_passes_a_binary_log_that_a_crash_has_torn(scene):
    stage = Stage(scene, servers_n=3)
    stage.set_up(durability="lossless")
    master, _, late = stage.cluster.servers
    with stage.group.paused():
        late.sql("STOP SLAVE IO_THREAD")
        stage.write(50)
        master.kill()
        master.process.wait()
        log = max(pathlib.Path(master.data).glob("binlog.0*"))
        log.write_bytes(log.read_bytes() + log.read_bytes()[4:30])  # The head of an event.
        master.start()
        master.wait_ready()
    stage.write(50, seconds=60)
    late.sql("START SLAVE IO_THREAD")
    wait_for("it has passed that log", 30, lambda: late.slave()["Relay_Master_Log_File"] > log.name)
    assert any("may have torn" in event["text"] for event in stage.group.events())
    assert stage.finish_undisturbed() == []


def test_replica_restarted(stage):
    """A plain replica follows again, and may not acknowledge."""
    replica, epoch = stage.replicas()[-1], stage.group.status_now()["epoch"]
    stage.write(50)
    restart(replica)
    wait_following(stage, replica)
    assert replica.value("@@global.rpl_semi_sync_slave_enabled") == 0
    assert stage.cluster.master.status("Rpl_semi_sync_master_clients") == "1"
    stage.group.wait_cluster(lambda c: c["state"] == "ok", "all is well", BOUND_S)
    stage.write(50)
    check_undisturbed(stage, epoch)


@pytest.mark.only_in_full
def test_receiver_stopped_by_hand_is_left_alone(stage):
    """What an operator stopped is his: it is told, and not started. Nor is anything while the cluster is paused."""
    stopped, restarted = stage.replicas()
    stage.write(20)
    stopped.sql("STOP SLAVE IO_THREAD")
    stage.group.regent("cluster", "pause", "shop")
    restart(restarted)
    status = stage.group.wait_cluster(
        lambda c: server_of(c, stopped)["health"] == server_of(c, restarted)["health"] == "stopped",
        "both are shown as stopped")
    assert "by hand" in server_of(status, stopped)["reason"]
    assert not any("aim_follow" in e["codes"] for e in stage.group.events())
    stage.group.regent("cluster", "resume", "shop")
    wait_following(stage, restarted)
    assert stopped.slave()["Slave_IO_Running"] == "No"
    stage.writer.stop()


@pytest.mark.only_in_full
def test_replica_that_missed_the_failover_leaves_the_old_master(stage):
    """It wakes up when its source is a member again, and connects to it as if nothing had happened."""
    db1, db2, _, db4 = stage.cluster.servers
    db4.freeze()
    stage.fault("kill")
    stage.group.wait_cluster(lambda c: c["master"] == "db2" and not c["plan"], "the failover has ended", 30)
    db1.process.wait()
    db1.start()
    stage.group.wait_cluster(lambda c: c["backup"] == "db1", "db1 is a member again", 30)
    stage.write(20)
    db4.thaw()
    stage.cluster.wait_followers(db2, [db4], 30)
    assert stage.finish_under(db2) == []
