"""A group with more clusters than its first block has places. Their servers are simulated: tests/tools/endpoints."""
import contextlib
import json
import os
import socket

import pytest

from fleet import Fleet
from jepsen.stage.managers import Group
from jepsen.stage.scene import binary, wait_for
from server_tls import make_certificates

pytestmark = pytest.mark.mariadb


def sessions_n(fleet, cluster, server):
    with open("/proc/net/tcp") as sockets:
        return sum(line.split()[2:4] == [f"{server:02X}{cluster:02X}017F:{fleet.port:04X}", "01"] for line in sockets)


@pytest.mark.mariadb_in_full
def test_cluster_beyond_the_first_block(scene):
    group = Group(scene, managers_n=1)
    group.start()
    make_certificates(scene)
    fleet = Fleet(group, 66, probe_ms=5000, has_tls=True)
    fleet.declare()
    wait_for("the control session stays at the backup, and not at the master", 30,
             lambda: (sessions_n(fleet, 1, 1), sessions_n(fleet, 1, 2)) == (1, 2))
    events = next(row for row in json.loads(group.regent("--json", "limits", "show")[1])["limits"]
                  if row["name"] == "events")
    assert (events["value"], events["default"]) == (3072, True)
    fleet.kill(63, 66)
    plans = json.loads(group.regent("--json", "plan", "list", "c66")[1])["plans"]
    assert [plan["kind"] for plan in plans if plan["kind"] in ("failover", "enrol")] == ["failover", "enrol"]
    for words in ("status", "c66"), ("explain", "c66"), ("actions", "c66"), ("topology",), ("channel", "list"):
        group.regent(*words)
    group.stop()
    group.managers[0].start()
    group.wait_cluster(lambda cluster: cluster["master"] == "db2", "the manager knows the new master", name="c66")
    group.stop()


def test_more_servers_than_open_files(scene):
    """The first clusters fail over, although the silent servers of the others would take every descriptor."""
    group = Group(scene, managers_n=1)
    manager = group.managers[0]
    manager.program = scene.write("limited", f'#!/bin/sh\nulimit -n 256\nexec {binary("regentd")} "$@"\n', 0o700)
    group.start()
    fleet = Fleet(group, 6)
    fleet.declare()
    port = scene.ports.take()
    with contextlib.ExitStack() as sockets:
        clusters = [fleet.declaration(n) for n in range(7, 65)]
        for server in (server for cluster in clusters for server in cluster["servers"]):
            host = server["address"].split(":")[0]
            server["address"] = f"{host}:{port}"
            sockets.enter_context(socket.create_server((host, port)))
        state = json.dumps({"regent_state": 1, "clusters": clusters})
        group.regent("state", "import", scene.write("silent.json", state), seconds=120)
        wait_for("the manager warns", 60, lambda: manager.lines(r"event=files.short limit=256 .*LimitNOFILE"))
        why = "not probed: this manager is short of open files (limit 256, its servers need 1280)"
        wait_for("the last cluster is unknown", 60,
                 lambda: why in group.regent("--json", "status", "c64", check=False)[1])
        fleet.kill(1, 6)  # More than have room for their sessions at once.
        assert len(os.listdir(f"/proc/{manager.process.pid}/fd")) < 192
        assert not manager.lines("credentials.unreadable|raft.disk_failed|[Tt]oo many open files")
        group.stop()
