"""The majority of the managers is lost for ever: one survivor makes a new group; then the dead come back after all."""
import json
import os
import re
import shutil
import socketserver
import struct
import subprocess
import threading
import time

import pytest

from jepsen.stage.managers import SANITIZERS, Group
from jepsen.nemesis.membership import add_member, lead, members
from jepsen.stage.scene import binary, wait_for

OTHER_CLUSTER = """\
cluster: other
flavour: mariadb
credentials: {defaults_file: /nonexistent/my.cnf}
servers:
  - {name: db1, address: "127.0.0.1:1", role: master}
  - {name: db2, address: "127.0.0.1:2", role: backup}
"""


def recover(manager, answer):
    done = subprocess.run([binary("regent"), "recover", "--data-dir", manager.data_dir, "--survivor"], input=answer,
                          capture_output=True, text=True, timeout=60, env={**os.environ, **SANITIZERS})
    return done.returncode, done.stdout, done.stderr


def group_id(manager):
    """Of the node file: the shape that operators see, too."""
    with open(os.path.join(manager.data_dir, "node"), encoding="utf-8") as node:
        return re.search(r"^group_id (\w{16})$", node.read(), re.M).group(1)


def index_of(group, manager):
    return json.loads(group.regent("--json", "status", manager=manager)[1])["index"]


@pytest.mark.both_in_full
def test_survivor_makes_a_new_group(stage):
    group, cluster = stage.group, stage.cluster
    survivor = next(m for m in group.managers if m is not group.wait_leader())
    dead = [m for m in group.managers if m is not survivor]
    stage.write(50)

    # It runs: nothing changes. It is cut off, and the others go on without it, before they are lost: what they commit,
    # and the tokens that they could give, are beyond what it knows.
    old_id = group_id(survivor)
    code, _, err = recover(survivor, old_id + "\n")
    assert code == 1 and "in use" in err
    survivor.stop()
    group.wait_leader()
    for _ in range(60):
        group.regent("note", "shop", "the majority works on", manager=dead[0], program=group.poll_client())
    for manager in dead:
        manager.kill()
        manager.process.wait()
    code, out, err = recover(survivor, "yes\n")
    assert code == 1 and "nothing was changed" in err and old_id in out
    assert group_id(survivor) == old_id
    code, out, err = recover(survivor, old_id + "\n")
    assert code == 0, out + err
    assert group_id(survivor) != old_id
    assert os.path.exists(os.path.join(survivor.data_dir, "before-recovery-1", "node"))

    # The new group of one: all clusters paused, no plan begins by itself, the one that an operator asks for raises the
    # epoch over all that the lost managers can have given.
    survivor.start()
    wait_for("the survivor leads", 20, lambda: group.leader() is survivor, 0.05)
    assert list(members(group)) == [survivor.name]
    status = group.status_now()
    assert status["paused"] and status["epoch"] == 1
    kinds = [e["kind"] for e in group.events()]
    assert "group.recovered" in kinds and "cluster.paused" in kinds
    wait_for("the survivor sees the servers", 20,
             lambda: all(s["health"] == "ok" for s in group.status_now()["servers"]), 0.1)
    stage.fault_us = time.monotonic_ns() // 1000
    group.regent("failover", "shop", "--yes", manager=survivor, seconds=60)
    cluster.wait_followers(cluster.backup, [s for s in cluster.servers if s not in (cluster.master, cluster.backup)])
    assert group.status_now()["epoch"] > 1000
    stage.write(50)

    # The dead come back. Two of three, they are a majority of the old group, with the old master in their state.
    before = {m: m.log_size() for m in group.managers}
    for manager in dead:
        manager.start()
    wait_for("the old group elects a leader", 20, lambda: any(m.lines("raft.leader", before[m]) for m in dead), 0.1)
    wait_for("the new group refuses the old one", 20,
             lambda: any(m.lines("belongs to another group", before[m]) for m in group.managers), 0.1)
    # It takes the new master for a stranger that is open, and begins to close it. Its tokens are older all the same,
    # though its log is longer: the servers that the new group has taken refuse it.
    assert index_of(group, dead[0]) > index_of(group, survivor)
    wait_for("the old group finds out", 30, lambda: "has taken orders from another group" in
             group.regent("status", "shop", manager=dead[0], check=False)[1]
             + group.regent("plan", "list", manager=dead[0], check=False)[1], 0.2)
    stage.write(100)
    group.regent("cluster", "resume", "shop", manager=survivor)
    assert not json.loads(group.regent("--json", "status", "shop", manager=survivor)[1])["clusters"][0]["paused"]
    stage.writer.stop()
    cluster.wait_caught_up(cluster.backup, [s for s in cluster.servers if s not in (cluster.master, cluster.backup)])
    assert [s.name for s in cluster.writable()] == [cluster.backup.name]
    for manager in dead:
        manager.kill()
        manager.process.wait()
    assert stage.finish()[2] == []


def test_a_manager_that_never_had_a_quorum_is_no_survivor(scene):
    """Its state has no member, so the new group could not record it, and would never work."""
    manager = Group(scene).managers[0]
    manager.bootstrap()
    old_id = group_id(manager)
    code, _, err = recover(manager, old_id + "\n")
    assert code == 1 and "ends before it became a member" in err, err
    assert group_id(manager) == old_id


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give a directory away")
def test_only_its_owner_recovers_a_directory(scene):
    """Root would write files that regentd cannot read."""
    path = scene.path("others")
    os.mkdir(path, 0o700)
    os.chown(path, 65534, 65534)
    done = subprocess.run([binary("regent"), "recover", "--data-dir", path, "--survivor"], input="", text=True,
                          capture_output=True, timeout=60, env={**os.environ, **SANITIZERS})
    assert done.returncode == 1 and "belongs to the user nobody (65534)" in done.stderr
    assert os.listdir(path) == []


@pytest.mark.both_in_full
def test_export_and_import(stage):
    group = stage.group
    _, out, _ = group.regent("state", "export")
    exported = json.loads(out)
    assert exported["regent_state"] == 1 and [c["cluster"] for c in exported["clusters"]] == ["shop"]
    assert len(exported["group"]["members"]) == 3
    path = group.scene.path("state.json")

    # What exists is left alone; what is no export changes nothing; what is new is declared.
    group.scene.write("state.json", out)
    code, _, err = group.regent("state", "import", path, check=False)
    assert code != 0 and "exists" in err
    group.scene.write("state.json", "{}")
    code, _, err = group.regent("state", "import", path, check=False)
    assert code == 1 and "no `regent state export`" in err
    group.scene.write("state.json", json.dumps({**exported, "channels": [{"name": "endless"}]}))
    code, _, err = group.regent("state", "import", path, check=False)
    assert code == 1 and "channel 1 is no declaration" in err
    exported["clusters"][0]["cluster"] = "shop2"
    for i, server in enumerate(exported["clusters"][0]["servers"]):
        server["address"] = f"127.0.0.1:{1 + i}"
    group.scene.write("state.json", json.dumps(exported))
    group.regent("state", "import", path)
    status = json.loads(group.regent("--json", "status")[1])
    assert sorted(c["name"] for c in status["clusters"]) == ["shop", "shop2"]


@pytest.mark.mariadb_in_full
def test_import_names_what_was_held_back(stage):
    group, db4 = stage.group, stage.cluster.server("db4")
    db4.sql("STOP SLAVE SQL_THREAD", "SET GLOBAL replicate_ignore_db = 'shop'", "START SLAVE SQL_THREAD")
    group.wait_cluster(lambda c: c["servers"][3]["state"] == "quarantined", "db4 is quarantined")
    group.regent("maintenance", "on", "shop", "db3", "--reason", "new disk")
    group.regent("cluster", "pause", "shop")
    exported = json.loads(group.regent("state", "export")[1])
    for manager in group.managers:
        manager.kill()
        shutil.rmtree(manager.data_dir)
    group.start()
    err = group.regent("state", "import", group.scene.write("state.json", json.dumps(exported)))[2]
    assert "shop was paused" in err and "db3 of shop was in maintenance" in err and "db4 of shop was quarantined" in err
    assert "db2 of shop" not in err and "regent cluster pause shop" in err
    group.regent("cluster", "pause", "shop")


@pytest.mark.only_in_full
def test_import_waits_for_the_last_manager_of_a_new_group(stage):
    """Until then the group could not take the servers over, and a second import would find the cluster declared."""
    group = stage.group
    path = group.scene.write("state.json", group.regent("state", "export")[1])
    for manager in group.managers:
        manager.kill()
        manager.process.wait()
        shutil.rmtree(manager.data_dir)
        manager.bootstrap()
    for manager in group.managers[:2]:
        manager.start()
    group.wait_leader()
    code, _, err = group.regent("state", "import", path, check=False, seconds=40)
    assert code == 5 and "start all of them" in err
    group.regent("cluster", "add", group.scene.write("other.yaml", OTHER_CLUSTER), "--anyway")
    code, _, err = group.regent("state", "import", path, check=False, seconds=40)
    assert code == 5 and "start all of them" in err
    group.managers[2].start()
    group.regent("state", "import", path, seconds=40)
    group.confirm_units()
    group.wait_ok("db1")


class NewManager(socketserver.StreamRequestHandler):
    """Leads an empty group of the first version, and fails the read `server.failing`. See proto/client.proto."""
    STATUS, MEMBER_LIST, VERSION = 1, 8, 11
    READS = {STATUS: {"clusters": []}, MEMBER_LIST: {"group_version": 1}, VERSION: {"managers": [{"speaks": [1, 3]}]}}

    def handle(self):
        self.rfile.read(8)
        while header := self.rfile.read(16):
            size, _, _, request = struct.unpack("<IHHQ", header)
            op = self.rfile.read(size)[1]
            self.server.asked.add(op)
            if op == self.server.failing or op not in self.server.reads:
                head, text = b"\x08\x01\x12", b"it has failed"
            else:
                head, text = b"\x22", json.dumps(self.server.reads[op]).encode()
            body = head + bytes([len(text)]) + text
            self.wfile.write(struct.pack("<IHHQ", len(body), 2, 0, request) + body)


def import_into_mock(scene, export, reads, failing=None):
    """Returns how the command has ended, and the operations that it has asked for."""
    path = scene.write("state.json", json.dumps({"regent_state": 1, "clusters": [], **export}))
    with socketserver.UnixStreamServer(scene.path("mock"), NewManager) as mock:
        mock.reads, mock.failing, mock.asked = reads, failing, set()
        threading.Thread(target=mock.serve_forever, daemon=True).start()
        done = subprocess.run([binary("regent"), "--connect", scene.path("mock"), "state", "import", path],
                              capture_output=True, text=True, timeout=60, env={**os.environ, **SANITIZERS})
        mock.shutdown()
    return done, mock.asked


@pytest.mark.mariadb_in_full
@pytest.mark.parametrize("failing", ["STATUS", "MEMBER_LIST", "VERSION"])
def test_import_changes_nothing_when_it_cannot_check_the_group(scene, failing):
    done, asked = import_into_mock(scene, {"limits": {"plans": 100}}, NewManager.READS, getattr(NewManager, failing))
    assert asked <= set(NewManager.READS)
    assert done.returncode == 1 and "it has failed" in done.stderr


@pytest.mark.mariadb_in_full
@pytest.mark.parametrize("differs, code", [({}, 0), ({"group_version": 2}, 5), ({"group": "b2"}, 5),
                                           ({"index": 900}, 5)], ids=["own", "version", "id", "index"])
def test_group_that_lacks_a_manager_imports_only_its_own_export(scene, differs, code):
    """It has a cluster, so it may be one that is being upgraded."""
    group = {"group_version": 1, "group": "a1", "index": 20}
    reads = {**NewManager.READS, NewManager.MEMBER_LIST: group, NewManager.STATUS: {"clusters": [{"name": "other"}]}}
    done, _ = import_into_mock(scene, {"group": {**group, **differs}}, reads)
    assert done.returncode == code, done.stderr


@pytest.mark.only_in_full
def test_recovery_is_repeated_and_then_made_from_a_later_manager(scene):
    group = Group(scene)
    group.start()
    for generation in (1, 2):
        survivor = group.managers[-1]
        group.regent("note", "all have this")
        lead(group, survivor)
        for manager in group.managers:
            manager.stop()
        for _ in range(2):
            assert recover(survivor, group_id(survivor) + "\n")[0] == 0
        group.managers[:] = [survivor]
        survivor.start()
        group.wait_leader()
        assert [e["kind"] for e in group.events()].count("group.recovered") == generation
        add_member(group, f"m{3 + generation}")
    group.stop()


@pytest.mark.mariadb_in_full
def test_master_that_the_lost_managers_replaced_stays_read_only(stage):
    group, cluster = stage.group, stage.cluster
    survivor = next(m for m in group.managers if m is not group.wait_leader())
    survivor.stop()
    group.regent("cluster", "pause", "shop")  # So the old master does not rejoin.
    group.regent("failover", "shop", "--yes", seconds=60)
    for manager in group.running():
        manager.kill()
        manager.process.wait()
    others = [s for s in cluster.servers if s is not cluster.master]
    for server in others:
        server.freeze()
    assert recover(survivor, group_id(survivor) + "\n")[0] == 0
    survivor.start()
    group.wait_leader(20)
    group.regent("cluster", "resume", "shop")

    wait_for("Regent says why it waits", 30, lambda: cluster.master.is_writable() or
             "the lost managers" in group.regent("explain", "shop")[1])
    assert not cluster.master.is_writable()
    for server in others:
        server.thaw()
    group.wait_cluster(lambda c: c["state"] == "promoted_by_hand", "the true master is seen", 30)
    group.regent("accept-promotion", "shop", cluster.backup.name, "--yes", seconds=60)
    assert cluster.writable() == [cluster.backup]


@pytest.mark.mariadb_in_full
def test_replica_that_the_lost_managers_made_acknowledge_is_waited_for(stage):
    """Out of reach it looks like any replica. Back at the master, it would acknowledge what no failover asks it for."""
    group, master, db3 = stage.group, stage.cluster.master, stage.cluster.server("db3")
    survivor = next(m for m in group.managers if m is not group.wait_leader())
    survivor.stop()
    group.regent("maintenance", "on", "shop", "db4", "--reason", "leaves db3 as the only choice")
    group.regent("maintenance", "on", "shop", "db2", "--reason", "makes db3 acknowledge", seconds=60)
    assert db3.value("@@rpl_semi_sync_slave_enabled") == 1
    for manager in group.running():
        manager.kill()
        manager.process.wait()
    db3.freeze()
    for session in master.sql("SHOW PROCESSLIST"):
        if session["Command"].startswith("Binlog Dump"):
            master.sql(f"KILL {session['Id']}")
    assert recover(survivor, group_id(survivor) + "\n")[0] == 0
    survivor.start()
    group.wait_leader(20)
    group.regent("cluster", "resume", "shop")

    wait_for("Regent says why it waits", 30, lambda: group.status_now()["lossless"] or
             "lost managers may have made" in group.regent("status", "shop", check=False)[1])
    assert not group.status_now()["lossless"]
    db3.thaw()
    group.wait_cluster(lambda c: c["lossless"], "writes are protected again", 60)
