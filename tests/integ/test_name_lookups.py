"""Servers that look up the name of each client (skip_name_resolve off), as most do: a host whose connects break off is
blocked after max_connect_errors, and a silent name server holds each login up. Neither may harm a cluster.

The servers see a file of hosts and a name server of ours; 127.0.0.1 is exempt from both, so all use another address.
"""
import socket
import time

import pytest
from jepsen.stage import servers
from jepsen.nemesis.faults import Stage
from jepsen.nemesis.namespaces import CELL_ADDRESS, WORLD_ADDRESS
from jepsen.stage.scene import wait_for
from sql import end_sessions

pytestmark = pytest.mark.both_in_full

ERRORS_MAX = 8
HOSTS = f"127.0.0.1 localhost\n{WORLD_ADDRESS} world\n{CELL_ADDRESS} cell\n"
WRAPPER = """\
#!/bin/sh
exec unshare --mount sh -c 'mount --bind {hosts} /etc/hosts && mount --bind {resolver} /etc/resolv.conf &&
    exec {program} "$@"' sh "$@"
"""


@pytest.fixture
def lookups(scene, world, own_mounts, monkeypatch):
    """Servers look names up in this file first; what is not there they ask a name server that never answers."""
    dialect = servers.DIALECTS[scene.flavour]
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as name_server:
        name_server.bind(("127.0.0.1", 53))
        hosts = scene.write("hosts", HOSTS)
        resolver = scene.write("resolv.conf", "nameserver 127.0.0.1\noptions timeout:3 attempts:1\n")
        wrapper = scene.write("server", WRAPPER.format(hosts=hosts, resolver=resolver, program=dialect.program()),
                              mode=0o755)
        monkeypatch.setattr(dialect, "program", lambda: wrapper)
        monkeypatch.setattr(dialect, "SETTINGS", dialect.SETTINGS.replace(
            "skip_name_resolve=1", f"max_connect_errors={ERRORS_MAX}"))
        yield hosts


@pytest.fixture
def stage(scene, world, lookups):
    """The first manager comes from an address of its own."""
    cell = world.cell()
    stage = Stage(scene, host=WORLD_ADDRESS, cells={0: (CELL_ADDRESS, cell.fd)}, servers_n=3)
    stage.cell = cell
    stage.set_up()
    yield stage
    cell.close()


@pytest.mark.only_in_full
def test_frozen_master_does_not_block_the_managers(stage):
    """What was given up while it stood still counts when it wakes: it must still let Regent in, to be closed."""
    stage.write(20)
    stage.writer.stop()  # It has the address of two managers, and would break off dozens of connects itself.
    stage.fault("freeze")
    stage.wait_replaced()
    time.sleep(max(0, 7 - (time.monotonic_ns() // 1000 - stage.fault_us) / 1e6))
    stage.thaw()


def test_silent_name_server_is_no_dead_master(stage, lookups):
    """All sessions of managers and replicas end at once, and no new one gets in for seconds."""
    master, epoch = stage.cluster.master, stage.group.status_now()["epoch"]
    assert "skip_name_resolve" in stage.group.regent("status")[1]
    with open(lookups, "w") as f:
        f.write("127.0.0.1 localhost\n")
    master.sql("SET GLOBAL host_cache_size = 200")  # Empties it.
    end_sessions(master.connect(), "user LIKE 'regent%'")
    time.sleep(2.5)
    status = stage.group.wait_ok(master.name, 15)
    assert status["epoch"] == epoch and master.is_writable()


@pytest.mark.only_in_full
def test_blocked_leader_lets_another_one_act(stage):
    """The leader's host is blocked by the backup, which is to be the next master."""
    leader, backup = stage.group.managers[0], stage.cluster.backup
    stage.make_lead(leader)
    stage.group.wait_ok("db1")
    abort = f"exec 3<>/dev/tcp/{backup.host}/{backup.port}; read -n 1 -u 3; exec 3>&-"
    stage.cell.run("bash", "-c", f"for i in $(seq {ERRORS_MAX}); do {abort}; done")
    end_sessions(backup.connect(), "user LIKE 'regent%' AND host LIKE 'cell%'")
    said = wait_for("status tells which manager is blocked", 10, lambda: next(
        (s["reason"] for s in stage.group.status_now()["servers"] if "is blocked" in s["reason"]), None))
    assert leader.name in said and leader.lines("login.failed.*is blocked")
    stage.cluster.master.kill()
    stage.wait_replaced()
    assert stage.group.wait_leader() is not leader
