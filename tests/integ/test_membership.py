"""The group of managers changes while it works: it grows, shrinks, loses members for ever, and lets nobody else in."""
import json
import os
import threading
import time

from jepsen.nemesis import membership
import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.cluster import Cluster
from jepsen.stage.managers import Group
from jepsen.nemesis.namespaces import CELL_ADDRESS, WORLD_ADDRESS
from jepsen.stage.outside import Api
from jepsen.stage.scene import wait_for


@pytest.fixture
def group3(scene):
    group = Group(scene, has_priority=True)
    group.start()
    yield group
    group.stop()


def test_one_to_three_to_five_to_three_under_load(scene):
    group = Group(scene, managers_n=1)
    group.managers[0].variables["NOTIFY_SOCKET"] = scene.path("notify")  # As a service of systemd.
    group.start()
    load = membership.Load(group)
    for name in ("m2", "m3", "m4", "m5"):
        membership.add_member(group, name)
    assert len([m for m in membership.members(group).values() if m["role"] == "voter"]) == 5
    # The leader is among those that go: it hands over first.
    first = group.wait_leader()
    for manager in (first, next(m for m in group.managers if m is not first)):
        code, _, err = group.regent("member", "remove", manager.name, check=False, seconds=70)
        assert code == 0, err
        # It was told, and ends by itself.
        wait_for(f"{manager.name} ends", 20, lambda m=manager: not m.is_running(), 0.05)
        assert manager.lines("is removed from the group")
        # The unit file knows 3, and does not restart it; without systemd it is 1, as after each failure.
        assert manager.process.returncode == (3 if manager.variables else 1)
        membership.forget(group, manager)
    assert len(membership.members(group)) == 3
    assert first.name not in membership.members(group)
    load.stop()
    assert load.failed == []
    load.check(group)
    group.stop()


def test_the_leader_is_removed_by_its_own_address(group3):
    """It ends while the removal is followed: the client has learned where the others are."""
    leader = group3.wait_leader()
    code, out, err = group3.regent("member", "remove", leader.name, manager=leader, check=False, seconds=70)
    assert code == 0 and "is removed" in out, err
    wait_for("it ends", 20, lambda: not leader.is_running(), 0.05)


def is_heard(group, manager):
    contact_ms = membership.members(group)[manager.name]["contact_ms"]
    return contact_ms is not None and contact_ms <= 1000


def test_a_dead_member_is_replaced(group3):
    group = group3
    leader = group.wait_leader()
    dead, live = [m for m in group.managers if m is not leader]
    load = membership.Load(group)
    # A live one is not replaced; a live one is not removed while another is dead.
    assert group.regent("member", "replace", live.name, "m4", "127.0.0.1:1", check=False)[0] == 5
    dead.kill()
    dead.process.wait()
    wait_for("the leader notices", 10, lambda: not is_heard(group, dead), 0.1)
    code, _, err = group.regent("member", "remove", live.name, check=False)
    assert code == 5, err
    assert "of the 2 voters that would remain 1 answers, and 2 must" in err and dead.name in err
    assert group.regent("member", "demote", live.name, check=False)[0] == 5
    new = membership.new_manager(group, "m4")
    _, out, err = group.regent("member", "replace", dead.name, new.name, new.address, seconds=70)
    token = out.splitlines()[-1]
    assert token.startswith("regent-token-1 ") and "regentd --config FILE --join" in err
    membership.certify(group, "m4", int(token.split()[2]))
    membership.join(new, membership.write_token(group, "m4", token))
    membership.wait_role(group, "m4", "voter")
    load.stop()
    # The dead one returns with its old data: it is told, ends, and disturbs nobody.
    term = json.loads(group.regent("--json", "member", "list")[1])["term"]
    dead.start()
    wait_for("the removed manager ends", 20, lambda: not dead.is_running(), 0.05)
    assert dead.lines("is removed from the group") and dead.lines("join with a new token")
    assert json.loads(group.regent("--json", "member", "list")[1])["term"] == term
    group.managers.remove(dead)
    load.check(group)


def test_who_does_not_get_in(group3, scene):
    group = group3
    m4 = membership.new_manager(group, "m4")
    path, answer = membership.create_token(group, "m4", "--ttl", "1s")
    assert answer["id"] == 4
    time.sleep(1.5)
    code, output = membership.join_fails(m4, path)
    assert code == 1 and "has expired" in output, output
    # Made by mistake: it is listed, and void when it was revoked.
    path, answer = membership.create_token(group, "m4")
    assert answer["id"] == 5
    assert "m4" in group.regent("token", "list")[1]
    tokens = json.loads(group.regent("--json", "token", "list")[1])["tokens"]
    assert [(t["id"], t["name"], t["address"]) for t in tokens] == [(5, "m4", "")], tokens
    assert answer["token"].split()[3] not in json.dumps(tokens)
    assert group.regent("token", "revoke", "m4")[1] == "the join token of m4 is revoked\n"
    assert group.regent("token", "list")[1] == "No unused join tokens.\n"
    code, output = membership.join_fails(m4, path)
    assert code == 1 and "is not valid: it was replaced or revoked" in output, output
    code, _, said = group.regent("token", "revoke", "m4", check=False)
    assert code != 0 and "there is no join token of m4" in said
    code, _, said = group.regent("token", "revoke", "m1", check=False)
    assert code != 0 and "m1 is in the group" in said
    # Another group, and its token here.
    path, answer = membership.create_token(group, "m4")
    assert answer["id"] == 6
    token = answer["token"].split()
    other = membership.write_token(group, "other", " ".join([token[0], "00000000000000ff", token[2], token[3]]))
    code, output = membership.join_fails(m4, other)
    assert code == 1 and "the join token is of group 00000000000000ff" in output, output
    wrong = membership.write_token(group, "wrong", " ".join(token[:3] + ["0" * 64]))
    code, output = membership.join_fails(m4, wrong)
    assert code == 1 and "is not valid" in output, output
    # What is left in a used directory is named before the token is spent on it.
    left = os.path.join(m4.data_dir, "history")
    os.mkdir(left)
    code, output = membership.join_fails(m4, path)
    assert code == 1 and "is not empty" in output and "m4" not in membership.members(group), output
    os.rmdir(left)
    # The right one, as a standby: it has the log and no vote; twice with one token only by its own directory.
    membership.join(m4, path, "--non-voter")
    membership.wait_role(group, "m4", "standby")
    thief = membership.new_manager(group, "m5")
    group.managers.remove(thief)
    with open(thief.config) as f:
        text = f.read()
    scene.write("m5.yaml", text.replace("node: m5", "node: m4").replace("m5.crt", "m4.crt").replace("m5.key", "m4.key"))
    code, output = membership.join_fails(thief, path)
    assert code == 1 and "was used by another data directory" in output, output
    m4.stop()
    membership.join(m4, path)
    membership.wait_role(group, "m4", "standby")
    assert membership.members(group)["m4"]["id"] == 6
    group.regent("member", "promote", "m4", seconds=70)
    group.regent("member", "demote", "m4", seconds=70)
    assert membership.members(group)["m4"]["role"] == "standby"
    assert "non-voter" in group.regent("member", "list")[1]
    assert group.regent("member", "transfer", "m4", check=False)[0] == 5
    group.regent("member", "remove", "m4", seconds=70)
    # Its id is never given again.
    path, answer = membership.create_token(group, "m4")
    assert answer["id"] == 7
    m4.stop()
    membership.join(m4, path)
    wait_for("the old directory is named", 15, lambda: m4.lines("token is for the id 7, but .* has the id 6"))
    membership.forget(group, m4)


def test_a_certificate_of_another_id_does_not_join(group3):
    """The token reserves an id; whoever holds it and another certificate would be a member that nobody lets in."""
    m4 = membership.new_manager(group3, "m4")
    path, answer = membership.create_token(group3, "m4")
    membership.certify(group3, "m4", answer["id"] + 5)
    code, output = membership.join_fails(m4, path)
    assert code == 1 and f"id {answer['id'] + 5}" in output, output
    assert "m4" not in membership.members(group3)
    membership.certify(group3, "m4", answer["id"])
    membership.join(m4, path)
    membership.wait_role(group3, "m4", "voter")


def test_join_after_a_crash(group3):
    """Killed at any point of the join, the same command succeeds later."""
    group = group3
    m4 = membership.new_manager(group, "m4")
    path, _ = membership.create_token(group, "m4")
    for delay in (0.02, 0.05, 0.1, 0.15, 0.2, 0.25, 0.3, 0.4):
        membership.join(m4, path)
        time.sleep(delay)
        m4.kill()
        m4.process.wait()
    membership.join(m4, path)
    membership.wait_role(group, "m4", "voter")


def listen_at(manager, address):
    with open(manager.config) as f:
        text = f.read()
    manager.scene.write(manager.name + ".yaml", text.replace(manager.address, address))
    manager.address, manager.port = address, int(address.rpartition(":")[2])


def move(group, moved):
    moved.stop()
    leader = group.wait_leader()
    listen_at(moved, f"127.0.0.1:{moved.scene.ports.take()}")
    group.regent("member", "set-address", moved.name, moved.address, manager=leader)
    moved.start()
    wait_for("the moved manager is heard", 15, lambda: is_heard(group, moved), 0.1)
    membership.lead(group, moved)


def test_a_member_moves(group3):
    moved = next(m for m in group3.managers if m is not group3.wait_leader())
    move(group3, moved)
    assert group3.wait_leader() is moved


@pytest.mark.only_in_full
def test_moved_members_find_each_other_after_a_restart(group3):
    group, former = group3, group3.managers[0].address
    for manager in group.managers:
        move(group, manager)
    for manager in group.managers:
        manager.stop()
    for manager in group.managers:
        manager.start()
    group.wait_leader()

    new = membership.new_manager(group, "m4")
    listen_at(new, former)
    membership.join(new, membership.create_token(group, "m4")[0])
    assert new.process.wait(30) != 0 and "give m4 another port" in new.log()
    group.managers.remove(new)


@pytest.mark.only_in_full
def test_a_mistyped_move_can_be_corrected_by_a_bare_majority(group3):
    group = group3
    leader = group.wait_leader()
    moved, other = (m for m in group.managers if m is not leader)
    group.regent("member", "set-address", moved.name, f"127.0.0.1:{group.scene.ports.take()}")
    other.stop()
    moved.stop()
    moved.start()
    wait_for("the correction is committed", 60,
             lambda: group.regent("member", "set-address", moved.name, moved.address, check=False)[0] == 0)


def witnesses(group):
    """The managers whose sight of the master `regent explain` counts."""
    _, out, _ = group.regent("--json", "explain", "shop")
    lines = json.loads(out)["evidence"]
    return {m.name for m in group.managers if any(line.split()[:1] == [m.name] for line in lines)}


@pytest.mark.only_in_full
def test_a_leader_that_has_not_moved_yet_gets_reports(stage):
    group = stage.group
    leader = group.wait_leader()
    group.regent("member", "set-address", leader.name, f"127.0.0.1:{group.scene.ports.take()}", manager=leader)
    for manager in group.managers:
        if manager is not leader:
            manager.stop()
            manager.start()
            wait_for("it has the leader again", 30, lambda m=manager: "peers.unreachable" in m.log())
    stage.fault("kill")
    wait_for("the master is replaced", 30, lambda: stage.cluster.backup.is_writable())


@pytest.mark.only_in_full
def test_verdicts_and_plans_while_the_group_changes(stage):
    """A standby's sight does not count, a new voter's does. Then leaders hand over again and again while one of them
    replaces a master: the plan is carried on from its step, and no write is lost."""
    group = stage.group
    membership.add_member(group, "m4", "standby")
    wait_for("the standby reports", 5, lambda: group.cluster_status() is not None)
    assert witnesses(group) == {"m1", "m2", "m3"}
    group.regent("member", "promote", "m4", seconds=70)
    wait_for("the new voter's sight counts", 10, lambda: witnesses(group) == {"m1", "m2", "m3", "m4"}, 0.1)
    epoch = group.status_now()["epoch"]
    stage.write(100)
    leaders, stop = [], threading.Event()

    def transfer():
        while not stop.is_set():
            asked = time.monotonic()
            code, out, _ = group.regent("--json", "member", "transfer", check=False)
            if code == 0:
                leaders.append((asked, time.monotonic(), json.loads(out)["leader"]))

    thread = threading.Thread(target=transfer)
    thread.start()
    try:
        wait_for("the first hand-over", 10, lambda: leaders)
        stage.fault("kill")
        began = time.monotonic()
        wait_for("the master is replaced", 20,
                 lambda: (group.cluster_status() or {"epoch": epoch})["epoch"] > epoch, 0.02)
        ended = time.monotonic()
        wait_for("hand-overs go on", 10, lambda: leaders[-1][1] > ended)
    finally:
        stop.set()
        thread.join()
    stage.write(100)
    stage.wait_replaced()
    _, _, lost = stage.finish()
    assert lost == []
    during = [name for asked, done, name in leaders if done >= began and asked <= ended]
    assert during, f"no hand-over fell into the {ended - began:.2f} s of the plan: {leaders}"
    stage.cluster.check(stage.cluster.backup, stage.replicas())


@pytest.mark.mariadb_in_full
def test_a_leader_cut_off_from_the_candidate_hands_over(scene, world):
    """The leader begins to replace the master and cannot reach the one to promote; another manager can, and leads."""
    cell = world.cell()
    scene.at_close(cell.close)
    stage = Stage(scene, host=WORLD_ADDRESS, cells={0: (CELL_ADDRESS, cell.fd)})
    stage.set_up()
    cut_off = stage.group.managers[0]
    stage.make_lead(cut_off)
    stage.write(100)
    cell.cut(stage.cluster.backup.port)
    stage.fault("kill")
    stage.wait_replaced()
    assert stage.group.wait_leader() is not cut_off
    assert cut_off.lines("hand_over|raft.deposed")
    cell.heal()
    _, _, lost = stage.finish()
    assert lost == []


def test_command_waits_for_the_version_of_a_new_group(scene):
    """write_timeout needs version 2, which comes with the last manager."""
    group = Group(scene)
    for manager in group.managers:
        manager.bootstrap()
    for manager in group.managers[:2]:
        manager.start()
    group.wait_leader()
    path = Cluster(scene, servers_n=2).file(write_timeout="9s")
    began = time.monotonic()
    code, _, err = group.regent("cluster", "add", path, "--anyway", check=False, seconds=40)
    assert code == 1 and "m3 has not connected" in err and "upgraded" not in err, err
    assert time.monotonic() - began >= 5
    group.managers[2].start()
    group.add_cluster(path, "--anyway")
    group.stop()


@pytest.mark.mariadb_in_full
def test_status_names_the_agents_that_lack_a_new_manager(scene):
    stage = Stage(scene)
    stage.set_up()
    group, agents = stage.group, stage.add_agents()

    def warning(cluster):
        return "".join(p["what"] for p in cluster["problems"] if p["code"] == "agent_lacks_manager")

    assert warning(group.wait_ok("db1")) == ""
    membership.add_member(group, "m4")
    group.wait_cluster(lambda c: "db1, db2, db3, db4 lacks m4" in warning(c), "all agents are named", 20)
    assert group.regent("status", "--check", check=False)[0] == 1
    for agent in agents.values():
        agent.stop()
        agent.write_config()
        agent.start()
    group.wait_cluster(lambda c: warning(c) == "", "the warning ends", 20)


@pytest.mark.only_in_full
def test_non_voter_that_hears_no_leader_says_so(scene):
    """It calls no election, so libraft never forgets its leader. A proxy would go on trusting its checks."""
    group = Group(scene, managers_n=5)
    api = Api(group)
    group.start()
    leader = group.wait_leader()
    listener = next(m for m in group.managers if m is not leader)
    group.regent("member", "demote", listener.name, seconds=70)
    assert api.plain(listener, "/readiness")[0] == 200
    voters = [m for m in group.managers if m is not listener]
    for manager in voters:
        manager.kill()
    wait_for("it is not ready", 15, lambda: api.plain(listener, "/readiness")[0] == 503)
    assert "regent_raft_has_leader 0" in api.plain(listener, "/metrics")[1]
    for manager in voters:
        manager.process.wait()
        manager.start()
    wait_for("it is ready again", 30, lambda: api.plain(listener, "/readiness")[0] == 200)
