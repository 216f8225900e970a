"""Clusters whose commits wait for nobody, as people run them: no semi-sync in any file, a master that boots open. One
whose process is gone is replaced, and what that may lose is reported before and after; a silent one is left alone,
until the cluster file allows to replace it all the same."""
import pathlib
import re
import signal

import pymysql
import pytest
from jepsen.stage.cluster import Cluster, Writer
from jepsen.stage.managers import Group
from jepsen.stage.scene import wait_for

pytestmark = pytest.mark.both_in_full

ROWS = 50
FLAGS = ("rpl_semi_sync_master_enabled", "rpl_semi_sync_slave_enabled")


class Lab:
    """Three servers, enrolled as async, with a writer at work."""

    def __init__(self, scene):
        self.cluster, self.group = Cluster(scene, servers_n=3), Group(scene, tls=False)
        for server in self.cluster.servers:
            opens = "|(super_)?read_only" if server is self.cluster.master else ""
            leave_out(server, "rpl_semi_sync|skip_(slave|replica)_start" + opens)
        self.cluster.start()
        self.db1, self.db2, self.db3 = self.cluster.servers
        self.db1.sql("SET GLOBAL rpl_semi_sync_master_enabled=0")
        self.cluster.attach(self.db2, self.db1, acker=False)
        self.cluster.wait_followers(self.db1, [self.db2, self.db3])
        self.group.start()
        self.file = self.cluster.file(durability="async")
        self.group.add_cluster(self.file)
        self.group.wait_cluster(lambda c: c["epoch"] and not c["plan"], "the cluster is enrolled")
        self.writer = Writer(self.cluster)
        self.write()

    def write(self):
        before = self.writer.acknowledged_n()
        wait_for("rows are written", 20, lambda: self.writer.acknowledged_n() >= before + ROWS)

    def wait_replaced(self):
        """The status, when one of the replicas is master, takes the writes, and the other one follows it."""
        status = self.group.wait_cluster(lambda c: c["epoch"] == 2 and not c["plan"], "db1 is replaced")
        self.write()
        new = self.cluster.server(status["master"])
        self.cluster.wait_followers(new, [s for s in (self.db2, self.db3) if s is not new])
        assert self.semi_sync() == []
        return status

    def semi_sync(self):
        return [s.name for s in (self.db2, self.db3) if any(s.value(f"@@global.{flag}") for flag in FLAGS)]

    def wait_closed(self):
        wait_for("the old master is closed", 15, lambda: is_closed(self.db1))


def is_closed(server):
    try:
        return not server.is_writable()
    except pymysql.MySQLError:  # Regent ends all sessions to close it.
        return False


def leave_out(server, names):
    with open(server.config) as f:
        lines = [line for line in f if not re.match(names, line)]
    with open(server.config, "w") as f:
        f.writelines(lines)


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGTERM])
def test_gone_master_is_replaced(scene, number):
    lab = Lab(scene)
    before = lab.group.wait_ok("db1")
    assert before["ackers"] == []
    assert before["possible_loss"]["server"] in ("db2", "db3")

    scene.end(lab.db1.process, number)
    # One that is open again before a majority has lost it just goes on. By its files this one boots open.
    lab.group.wait_cluster(lambda c: c["plan"] or c["epoch"] == 2, "its replacement begins")
    lab.db1.start()
    status = lab.wait_replaced()

    old = next(s for s in status["servers"] if s["name"] == "db1")
    assert old["state"] == "quarantined"
    assert re.search({"mariadb": r"last seen at 0-1-\d+, and db[23] took over at 0-1-\d+",
                      "mysql": r"regent plan show \d+ says where it was last seen"}[scene.flavour], old["reason"])
    lab.db1.wait_ready()
    lab.wait_closed()


def test_silent_master_is_replaced_when_allowed(scene):
    lab = Lab(scene)
    lab.db1.freeze()
    status = lab.group.wait_cluster(lambda c: c["verdict"] == "silent", "db1 is silent")
    assert "allow_unfenced" in status["text"] and "--accept-loss" in status["text"]
    assert status["epoch"] == 1 and not status["plan"]

    with open(lab.file, "a") as f:
        f.write("allow_unfenced: true\n")
    lab.group.regent("cluster", "apply", lab.file)
    assert "allow_unfenced: true" in "".join(lab.group.regent("cluster", "show", "shop")[1:])
    lab.wait_replaced()
    lab.db1.thaw()
    lab.wait_closed()


@pytest.mark.only_in_full
def test_replica_that_acknowledges_needlessly_is_kept(scene):
    """Semi-sync that is still on somewhere says nothing in a cluster whose commits wait for nobody."""
    lab = Lab(scene)
    lab.db2.sql("STOP SLAVE IO_THREAD", "SET GLOBAL rpl_semi_sync_slave_enabled=1", "START SLAVE IO_THREAD")
    lab.cluster.wait_followers(lab.db1, [lab.db2])
    with open(lab.file, "a") as f:
        f.write("allow_unfenced: true\n")
    lab.group.regent("cluster", "apply", lab.file)
    lab.db1.freeze()
    status = lab.wait_replaced()
    assert [s["name"] for s in status["servers"] if s["state"] == "quarantined"] == ["db1"]


def test_cluster_becomes_lossless_when_declared_so(scene):
    lab = Lab(scene)
    lab.group.regent("cluster", "apply", lab.cluster.file(durability="prefer-lossless"))
    lab.group.wait_cluster(lambda c: c["lossless"] and c["ackers"] and not c["plan"], "commits are acknowledged")
    lab.write()


@pytest.mark.only_in_full
def test_failover_waits_for_the_relay_log_of_a_restarted_replica(scene):
    lab = Lab(scene)
    lab.writer.stop()
    lab.db1.sql("CREATE TABLE shop.notes (id INT PRIMARY KEY, note TEXT)")
    lab.cluster.wait_caught_up(lab.db1, [lab.db2, lab.db3])
    lab.group.regent("cluster", "pause", "shop")
    lab.db3.sql("STOP SLAVE IO_THREAD")
    lab.db1.sql("SET binlog_format = STATEMENT",
                f"INSERT INTO shop.notes VALUES (0, SLEEP(IF(@@port = {lab.db2.port}, 5, 0)))",
                "INSERT INTO shop.notes VALUES (1, 'the last write')")
    wait_for("db2 has received the rows", 10, lambda: any(
        b"the last write" in log.read_bytes() for log in pathlib.Path(lab.db2.data).glob("relay.0*")))
    for server in (lab.db1, lab.db2):
        server.kill()
        server.process.wait()
    lab.db3.sql("START SLAVE IO_THREAD")
    lab.db2.append_option("skip_slave_start=1")
    lab.db2.start()
    lab.db2.wait_ready()
    wait_for("the managers read db2 again", 20, lambda: lab.group.regent(
        "failover", "shop", "--to", "db2", "--dry-run", check=False)[0] == 0)
    lab.group.regent("cluster", "resume", "shop")
    (promoted,) = wait_for("a new master", 40, lambda: [s for s in (lab.db2, lab.db3) if s.is_writable()])
    assert len(promoted.sql("SELECT id FROM shop.notes")) == 2
