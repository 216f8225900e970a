"""RESET MASTER on the living master: its replicas skip what it commits from then on, so they count for nothing."""
import threading
import time

import pymysql
import pytest
from fixtures import variant
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import wait_for

pytestmark = pytest.mark.both_in_full


class Clerk(threading.Thread):
    """Writes a row each 50 ms, and keeps the numbers of those that were answered with OK."""

    def __init__(self, server):
        super().__init__(daemon=True)
        self.server, self.acknowledged, self.is_done = server, [], False
        self.start()

    def run(self):
        row = 0
        while not self.is_done and self.server.is_running():
            try:
                session = self.server.connect(timeout=60)
                while not self.is_done:
                    row += 1
                    session.cursor().execute(f"INSERT INTO shop.orders VALUES ({row})")
                    self.acknowledged.append(row)
                    time.sleep(0.05)
            except pymysql.MySQLError:
                time.sleep(0.05)


def server_status(stage, name):
    return next(s for s in stage.group.status_now()["servers"] if s["name"] == name)


@pytest.mark.only_in_full
def test_master_that_was_a_replica(scene):
    """The same on a promoted server, which has a position as replica, too; and no replica is promoted without loss."""
    stage = Stage(scene, servers_n=4)
    stage.set_up()
    stage.write(300)
    stage.fault("kill")
    stage.wait_replaced()
    stage.write(300)
    stage.writer.stop()
    master, *replicas = stage.cluster.servers[1:]
    master.sql("CREATE TABLE shop.orders (id INT PRIMARY KEY) ENGINE=InnoDB")
    stage.cluster.wait_caught_up(master, replicas)
    master.sql("RESET MASTER")
    clerk = Clerk(master)
    for replica in replicas:
        wait_for(f"{replica.name} is quarantined, and the reason names RESET MASTER", 20, lambda name=replica.name:
                 master.dialect.worded("RESET MASTER") in (server_status(stage, name)["reason"] or ""))
    clerk.is_done = True
    code, _, said = stage.group.regent("failover", "shop", "--yes", check=False)
    assert code == 5 and "quarantined" in said


@pytest.mark.parametrize("durability", ["prefer-lossless", variant("lossless")])
def test_replicas_ahead_of_a_reset_log_prove_nothing(scene, durability):
    stage = Stage(scene, servers_n=3)
    stage.set_up(durability=durability)
    master, *replicas = stage.cluster.servers
    master.sql("CREATE TABLE shop.orders (id INT PRIMARY KEY) ENGINE=InnoDB")
    stage.write(300)
    stage.writer.stop()
    stage.cluster.wait_caught_up(master, replicas)
    master.sql("RESET MASTER")
    clerk = Clerk(master)
    for replica in replicas:
        wait_for(f"{replica.name} is quarantined, and the reason names RESET MASTER", 20, lambda name=replica.name:
                 master.dialect.worded("RESET MASTER") in (server_status(stage, name)["reason"] or ""))
    wait_for("the cluster is not called lossless", 10, lambda: not stage.group.status_now()["lossless"])
    if durability == "lossless":
        clerk.is_done = True
        there = max(r.value("(SELECT COUNT(*) FROM shop.orders)") for r in replicas)
        assert len(clerk.acknowledged) <= there
        return
    wait_for("writes go on without an acker", 20, lambda: len(clerk.acknowledged) > 20)
    clerk.is_done = True
    assert not stage.group.status_now()["lossless"]
    code, _, said = stage.group.regent("server", "trust", "shop", replicas[0].name, check=False)
    assert code != 0 and "rebuild it" in said
