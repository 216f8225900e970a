"""Commits that wait for an acker get going again by themselves, and none is answered that the acker lacks; a cluster
that prefers to go on does so without one, and is protected again when it is back."""
import threading
import time

import pymysql
import pytest
from jepsen.stage.cluster import TABLE
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import Failure, wait_for

pytestmark = pytest.mark.both_in_full

WRITERS = 24


def staged(scene, **file):
    stage = Stage(scene, servers_n=2)
    stage.set_up(**file)
    return stage


@pytest.fixture
def lossless(scene):
    return staged(scene, durability="lossless")


@pytest.fixture
def prefers(scene):
    return staged(scene, durability="prefer-lossless")


class Writers:
    """Sessions that each commit one row, at once; 'answered' counts those that were told OK."""

    def __init__(self, master, first):
        self.answered, self.failed = [], []
        self.threads = [threading.Thread(target=self._write, args=(master, first + i), daemon=True)
                        for i in range(WRITERS)]
        for thread in self.threads:
            thread.start()

    def _write(self, master, seq):
        try:
            session = master.connect(timeout=30)
            with session.cursor() as cursor:
                cursor.execute(f"INSERT INTO {TABLE} VALUES ({seq}, 0, 'stall')")
            self.answered.append(seq)
        except pymysql.MySQLError as e:
            self.failed.append(e)


def restart_following(server):
    """Its file lacks skip_slave_start: it follows by itself, and acknowledges nothing."""
    server.kill()
    server.process.wait()
    server.start("--skip-slave-start=0")
    server.wait_ready()


def test_acker_that_follows_by_itself(lossless):
    """24 sessions write while their acker is no acker: all are answered within 5 s, and it has all of them."""
    master, acker = lossless.cluster.servers
    restart_following(acker)
    start = time.monotonic()
    writers = Writers(master, 1000000)
    wait_for(lambda: f"{len(writers.answered)} of {WRITERS} are answered; {writers.failed}", 5,
             lambda: len(writers.answered) == WRITERS)
    print(f"{WRITERS} waiting commits answered after {(time.monotonic() - start) * 1000:.0f} ms")
    assert master.status("Rpl_semi_sync_master_no_tx") == "0"
    lossless.cluster.wait_caught_up(master, [acker])
    assert acker.value(f"(SELECT COUNT(*) FROM {TABLE} WHERE server = 'stall')") == WRITERS
    lossless.group.wait_cluster(lambda c: c["state"] == "ok" and c["lossless"], "the reign is proven again", 15)


def test_lossless_waits_and_says_for_whom(lossless):
    """Without its acker a lossless cluster stalls, names it, and tells OK to nobody."""
    master, acker = lossless.cluster.servers
    acker.kill()
    writers = Writers(master, 2000000)
    status = lossless.group.wait_cluster(lambda c: c["state"] == "stalled", "the cluster is stalled", 5)
    assert f"bring back {acker.name}" in status["text"], status["text"]
    assert writers.answered == []


def test_goes_on_without_its_backup_and_is_protected_again(prefers):
    """The window is opened by a committed plan, visible, and closed by another one."""
    master, backup = prefers.cluster.servers
    prefers.write(50)
    start = time.monotonic()
    backup.kill()
    time.sleep(0.05)  # What was acknowledged before it died is on record by then.
    prefers.write(20, seconds=5)
    went_on_ms = (time.monotonic() - start) * 1000
    status = prefers.group.wait_cluster(lambda c: c["state"] == "degraded" and not c["lossless"], "it is told", 5)
    assert status["master"] == master.name and status["epoch"] == 1
    kinds = [e["kind"] for e in prefers.group.events()]
    assert "reign.degraded" in kinds, kinds
    start = time.monotonic()
    backup.start()
    backup.wait_ready()
    prefers.group.wait_cluster(lambda c: c["state"] == "ok" and c["lossless"], "it is protected again", 15)
    print(f"backup killed, 20 more rows after {went_on_ms:.0f} ms; backup back, lossless after "
          f"{(time.monotonic() - start) * 1000:.0f} ms")
    assert master.status("Rpl_semi_sync_master_status") == "ON"
    prefers.write(50)
    prefers.writer.stop()
    if len(prefers.cluster.writable()) != 1:
        raise Failure("not exactly one server is writable")


@pytest.mark.only_in_full
def test_another_one_acknowledges_while_the_backup_is_frozen(scene):
    """Commits wait for the other replica then, and for one of them alone when the backup is back."""
    stage = Stage(scene, servers_n=3)
    stage.set_up(durability="prefer-lossless")
    master, backup, other = stage.cluster.servers
    stage.write(20)
    backup.freeze()
    stage.write(20, seconds=10)
    wait_for("the other replica acknowledges", 20,
             lambda: other.status("Rpl_semi_sync_slave_status") == "ON"
             and master.status("Rpl_semi_sync_master_status") == "ON")
    acknowledged = int(master.status("Rpl_semi_sync_master_yes_tx"))
    stage.write(21, seconds=10)  # One may be counted already, and not yet on the writer's record.
    assert int(master.status("Rpl_semi_sync_master_yes_tx")) >= acknowledged + 20
    backup.thaw()
    stage.group.wait_cluster(lambda c: c["state"] == "ok" and c["lossless"] and len(c["ackers"]) == 1,
                             "one of them acknowledges, proven", 30)


@pytest.mark.only_in_full
def test_full_relay_log_is_named(lossless):
    """The acker's applier was stopped by hand, and its relay log reaches its limit: the advice makes writes go on."""
    master, acker = lossless.cluster.servers
    acker.kill()
    acker.process.wait()
    acker.start("--relay-log-space-limit=1048576")
    acker.wait_ready()
    lossless.cluster.wait_followers(master, [acker])  # Until the next probe, status is that from before the kill.
    lossless.wait_whole(master, acker)
    acker.sql("STOP SLAVE SQL_THREAD")
    with master.connect(timeout=60) as session, session.cursor() as cursor:
        cursor.execute("CREATE TABLE shop.wide (id INT PRIMARY KEY AUTO_INCREMENT, text LONGTEXT)")
    writer = threading.Thread(target=write_wide, args=(master, 40), daemon=True)
    writer.start()
    advice = acker.dialect.worded("START SLAVE SQL_THREAD")
    status = lossless.group.wait_cluster(lambda c: c["state"] == "stalled" and advice in c["text"], "it is named", 20)
    assert "relay_log_space_limit" in status["text"] and acker.name in status["text"], status["text"]
    acker.sql(advice)
    writer.join(30)
    assert not writer.is_alive()


def write_wide(master, rows_n):
    with master.connect(timeout=60) as session, session.cursor() as cursor:
        for _ in range(rows_n):
            cursor.execute("INSERT INTO shop.wide (text) VALUES (REPEAT('x', 100000))")
