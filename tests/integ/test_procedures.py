"""An operation of several steps comes to its end, whoever is lost in the middle of it. Events name who has asked."""
import json
import os
import pwd
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.managers import Group, Manager
from jepsen.stage.outside import Api
from jepsen.stage.scene import Scene, binary, tail, wait_for


@pytest.fixture
def login(monkeypatch: pytest.MonkeyPatch) -> str:
    monkeypatch.delenv("SUDO_USER", raising=False)
    return pwd.getpwuid(os.getuid()).pw_name


def hold_restart(scene: Scene) -> tuple[Group, Manager, subprocess.Popen[bytes]]:
    """The group, its leader, and a `server restart` of the master that waits for the file "free"."""
    stage = Stage(scene, servers_n=3)
    group, held, free = stage.group, scene.path("held"), scene.path("free")
    hook = scene.write("hold.sh", f"touch {held}\nuntil [ -e {free} ]; do sleep 0.1; done\n")
    Api(group, hooks=[{"name": "hold", "at": "pre-switchover", "run": f"/bin/sh {hook}", "timeout": "60s"}])
    stage.cluster.give_own_accounts()
    stage.set_up(durability="lossless", timeout="3s")
    stage.add_agents()
    stage.wait_whole(stage.cluster.master, stage.cluster.backup)

    leader = group.wait_leader()
    client = scene.spawn("client", [binary("regent"), "--connect", leader.address, "server", "restart", "shop", "db1"],
                         env=group.environment())
    wait_for("the maintenance is asked for, and the switchover waits", 60, lambda: os.path.exists(held))
    return group, leader, client


@pytest.mark.only_in_full
def test_no_step_comes_by_surprise_after_a_long_time_without_a_leader(scene: Scene) -> None:
    group, leader, client = hold_restart(scene)
    followers = [manager for manager in group.managers if manager is not leader]
    for manager in followers:
        manager.stop()
    assert client.wait(90) == 4 and "lost their leader" in tail(scene.log_path("client"))
    wait_for("the old leader gives up", 60, lambda: leader.lines("operation.dropped"))
    scene.write("free", "")
    for manager in followers:
        manager.start()
    group.wait_leader()
    assert group.status_now()["master"] == "db1"
    group.regent("server", "restart", "shop", "db1", seconds=180)
    assert [event["kind"] for event in group.events()].count("job.begin") == 2


@pytest.mark.only_in_full
def test_leader_keeps_a_bounded_number_of_procedures(scene: Scene) -> None:
    group = Group(scene, managers_n=1, tls=True)
    api = Api(group)
    group.start()

    def is_busy(_: int) -> bool:
        said = api.ask(group.managers[0], "/v1/server/start", {"cluster": "shop", "server": "db1"})[1]
        return "busy with 256" in said["error"]

    with ThreadPoolExecutor(16) as pool:
        wait_for("it refuses another one", 60, lambda: any(pool.map(is_busy, range(64))))
    group.stop()


@pytest.mark.only_in_full
@pytest.mark.parametrize("lost", [("client",), ("client", "lead"), ("leader",)], ids="+".join)
def test_restart_of_the_master_is_completed(scene: Scene, login: str, lost: tuple[str, ...]) -> None:
    group, leader, client = hold_restart(scene)
    if "client" in lost:
        client.kill()
        client.wait()
    if "lead" in lost:
        group.regent("member", "transfer")
    if "leader" in lost:
        leader.kill()
        leader.process.wait()
    scene.write("free", "")

    def kinds() -> list[str]:
        return [event["kind"] for event in group.events()]

    if "client" not in lost:
        assert client.wait(180) == 0, tail(scene.log_path("client"))
    wait_for(lambda: f"db1 is back: {kinds()}", 180, lambda: "maintenance.back" in kinds(), 0.3)
    cluster = group.status_now()
    job = cluster["servers"][0]["job"]
    assert (cluster["master"], cluster["epoch"], job["kind"], job["state"]) == ("db2", 2, "start", "finished")
    assert kinds().count("maintenance.asked") == 1 and kinds().count("job.begin") == 2
    asked = ["maintenance.asked", "plan.begin", "job.begin", "job.begin", "maintenance.off"]
    named = [event["kind"] for event in group.events() if event["by"] == "certificate:operator login:" + login]
    assert [kind for kind in named if kind in asked] == asked


def test_events_name_who_has_asked(scene: Scene, login: str, monkeypatch: pytest.MonkeyPatch) -> None:
    group = Group(scene, tls=True)
    api = Api(group)
    group.start()
    for manager in group.managers:
        wait_for("the group has its version", 20, lambda: json.loads(
            group.regent("--json", "version", manager=manager)[1])["manager"]["group_version"] >= 3)
        assert api.ask(manager, "/v1/note", {"text": "by the API"}, "admin")[0] == 200
    group.regent("note", "over TLS")
    monkeypatch.setenv("SUDO_USER", "anna api:bert")
    group.regent("--connect", group.wait_leader().socket, "note", "at the socket")
    assert {(event["text"], event["by"]) for event in group.events() if event["by"]} == {
        ("by the API", "api:admin"), ("over TLS", f"certificate:operator login:{login}"),
        ("at the socket", "login:" + ("anna?api?bert" if os.getuid() == 0 else login))}
    assert "by the API  [by admin (API)]\n" in group.regent("events")[1]
    assert api.ask(group.managers[0], "/v1/limits/set", {"events": 2048}, "admin")[0] == 200
    assert [event["by"] for event in group.events() if event["kind"].startswith("limit")] == ["api:admin"]


def test_refusals_of_the_leader_are_one_object(scene: Scene) -> None:
    group = Group(scene)
    group.start()
    for line, code in (("status nosuch", "no_cluster"), ("switchover nosuch --yes", "no_cluster"),
                       ("failover nosuch --dry-run", "no_cluster"), ("accept-promotion nosuch --yes", "no_cluster"),
                       ("maintenance on nosuch --reason test", "no_cluster"), ("plan show 999999", "no_plan"),
                       ("member remove nosuch", "no_member"), ("limits set events=1", "invalid")):
        exit_code, out, err = group.regent("--json", *line.split(), check=False)
        failure = json.loads(out)
        assert (exit_code, failure["code"], f"regent: {failure['error']}\n") == (1, code, err), line
