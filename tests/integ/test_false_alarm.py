"""S6: a master that commits its clients' writes is not replaced. Short versions of the bench's false alarms."""
import concurrent.futures
import os

import pytest
from fixtures import variant
from jepsen.nemesis import namespaces
from jepsen.nemesis.faults import Stage, run_all_managers_cut, run_manager_cut, run_sql_stopped
from jepsen.stage.scene import wait_for

pytestmark = pytest.mark.both_in_full

SECONDS = 8
GAP_BOUND_MS = 800  # Generous: these binaries have sanitizers.


def test_a_cell_made_in_a_thread_is_not_the_machines_network(world):
    """Pytest may run a worker in a thread. The cut would then change the network of the machine."""
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        fd = pool.submit(namespaces.new_namespace).result()
    try:
        assert os.fstat(fd).st_ino != os.stat("/proc/self/ns/net").st_ino
    finally:
        os.close(fd)


def check(seen, expected="ok"):
    gap_ms, before, after, (row, _, acts, _), lost = seen
    assert gap_ms < GAP_BOUND_MS
    assert before == after
    assert not acts
    assert row == expected
    assert lost == []


@pytest.mark.parametrize("everywhere", [variant(False), True], ids=["one", "all"])
def test_sql_thread_stopped(scene, everywhere):
    check(run_sql_stopped(scene, everywhere, SECONDS))


@pytest.mark.parametrize("leading", [False, True], ids=["follower", "leader"])
@pytest.mark.only_in_full
def test_manager_cut_off_from_the_master(scene, world, leading):
    check(run_manager_cut(scene, world, leading, SECONDS))


def test_all_managers_cut_off_from_the_master(scene, world):
    """A majority cannot reach it, and still it is not dead: its followers hear it."""
    check(run_all_managers_cut(scene, world, SECONDS), "receivers-alive")


def test_acker_lost(scene):
    """Commits of a lossless cluster wait for the acker that died. The master is healthy: it is not replaced, and stays
    the only one open."""
    stage = Stage(scene, servers_n=2)  # No replica can step in.
    stage.set_up(durability="lossless")
    epoch = stage.group.status_now()["epoch"]
    stage.write(50)
    stage.cluster.backup.kill()
    stage.group.wait_cluster(lambda c: c["state"] in ("stalled", "degraded"), "the cluster is stalled or degraded")
    wait_for("the row 'blocked' matches", 10, lambda: stage.verdict()[0] == "blocked")
    _, before, after, (row, _, acts, _) = stage.watch_false_alarm(4)
    assert before == after == epoch and not acts and row == "blocked"
    assert [s.name for s in stage.cluster.writable()] == [stage.cluster.master.name]
    stage.writer.stop()
