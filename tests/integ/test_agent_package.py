"""The agent beside dpkg and the unit of its server: the cases that tests/hosts/test_packages.py cannot time."""
import os
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest

from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import binary, wait_for

pytestmark = pytest.mark.only_in_full


def set_up(scene):
    stage = Stage(scene, servers_n=3)
    stage.set_up()
    stage.add_agents()
    stage.wait_whole(stage.cluster.master, stage.cluster.backup)
    return stage


def record_state(scene, state):
    """In a database of dpkg that only this test's agent reads."""
    os.makedirs(scene.path("dpkg"), exist_ok=True)
    scene.write("dpkg/status", f"Package: mysql-community-server\nStatus: install ok {state}\nVersion: 1\n"
                               "Architecture: all\nMaintainer: none\nDescription: none\n")


def test_rebuild_that_has_begun_waits_for_dpkg(scene):
    stage = set_up(scene)
    agent, pid = stage.agents["db3"], stage.agents["db3"].mysqld.pid
    agent.stop()
    record_state(scene, "installed")
    agent.server.env = {**(agent.server.env or {}), "DPKG_ADMINDIR": scene.path("dpkg")}
    agent.start()
    stage.agents.wait_connected()
    with ThreadPoolExecutor(1) as operator:
        rebuild = operator.submit(stage.group.regent, "server", "rebuild", "shop", "db3", seconds=400)
        stage.agents.wait_job("db3", "the rebuild begins", lambda job: job["kind"] == "rebuild")
        record_state(scene, "unpacked")
        try:
            wait_for("the job waits", 240, lambda: "the job waits" in agent.log(), 0.2)
            assert agent.mysqld.pid == pid
        finally:
            record_state(scene, "installed")
        rebuild.result()


def stop_replica(agent):
    done = subprocess.run([binary("regent-agent"), "--config", agent.config, "--stop-replica"], capture_output=True,
                          text=True, timeout=180, env={**os.environ, **agent.server.dialect.ENVIRONMENT})
    assert done.returncode == (1 if agent.server.is_running() else 0), done.stderr
    return done.stderr


def test_only_a_closed_server_without_waiting_commits_is_shut_down(scene):
    stage = set_up(scene)
    master, backup, replica = stage.agents.values()
    stage.group.regent("cluster", "pause", "shop")
    assert "it takes writes" in stop_replica(master)
    replica.mysqld.send_signal(signal.SIGSTOP)
    assert "no clean shutdown" in stop_replica(replica)
    assert stop_replica(backup) == ""
    assert stop_replica(backup) == ""  # The unit runs it also after mysqld has ended by itself.
    master.server.sql("SET GLOBAL read_only = 1")
    with ThreadPoolExecutor(1) as administrator:
        administrator.submit(master.server.connect(timeout=120).query, "INSERT INTO shop.writes VALUES (1, 0, 'waits')")
        wait_for("the commit waits", 30, lambda: master.server.status("Rpl_semi_sync_master_wait_sessions") == "1")
        assert "commits wait" in stop_replica(master)
        master.mysqld.kill()
