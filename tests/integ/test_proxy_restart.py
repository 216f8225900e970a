"""Managers, replicas and clients all reach the master through a proxy, with the default detect.refused."""
import socket

import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage import packaged
from jepsen.stage.scene import wait_for

CONFIG = """\
global
    maxconn 200
listen master
    mode tcp
    timeout connect 5s
    timeout client 1h
    timeout server 1h
    bind 127.0.0.1:{port}
    server db1 {address}
"""


class Proxy:
    """Its port becomes that of the master."""

    def __init__(self, scene, master):
        self.scene, self.port = scene, scene.ports.take()
        self.config = scene.write("proxy.cfg", CONFIG.format(port=self.port, address=master.address))
        master.port, master.address = self.port, f"127.0.0.1:{self.port}"
        self.start()

    def start(self):
        self.process = self.scene.spawn("proxy", [*packaged.command("haproxy"), "-db", "-f", self.config])
        wait_for("the proxy listens", 10, self.listens)

    def listens(self):
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0


def forecast_ms(stage):
    forecast = (stage.group.status_now()["failover"] or {}).get("forecast")
    return forecast and forecast["outage_ms"] or 0


@pytest.mark.both_in_full
def test_its_restart_replaces_no_master(scene):
    stage = Stage(scene, servers_n=3)
    master, backup = stage.cluster.servers[:2]
    proxy = Proxy(scene, master)
    stage.set_up(durability="lossless", timeout="4s")
    stage.write(20)
    wait_for("the forecast includes detect.timeout", 15, lambda: forecast_ms(stage) >= 4000)
    scene.end(proxy.process)
    wait_for("the managers are refused", 3, lambda: stage.verdict()[0] == "waiting")
    proxy.start()
    stage.write(20)
    stage.wait_whole(master, backup)
    assert stage.group.status_now()["epoch"] == 1

    stage.fault("kill")
    stage.wait_replaced()
    stage.write(20)
    assert stage.finish()[2] == []
