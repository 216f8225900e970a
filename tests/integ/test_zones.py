"""Zones and promotion rules on real servers, and the answers of `regent whatif` against real losses."""
import json
import pathlib
import time
from typing import Any

import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import Scene, wait_for

OTHER_ZONE = "ackers_in: other-zone\n"
SAME_ZONE = "failover_to: same-zone\n"
TIMEOUT_S = 3


def write_file(stage: Stage, zones: str, rules: str = "", **promote: str) -> str:
    """'zones': a letter for each server."""
    path = pathlib.Path(stage.cluster.file(durability="lossless", timeout=f"{TIMEOUT_S}s"))
    text = path.read_text()
    for server, zone in zip(stage.cluster.servers, zones):
        rank = f" promote: {promote[server.name]}," if server.name in promote else ""
        text = text.replace(f"name: {server.name},", f"name: {server.name}, zone: {zone},{rank}")
    path.write_text(text + rules)
    return str(path)


def start(scene: Scene, manager_zones: str, servers_n: int = 4) -> Stage:
    stage = Stage(scene, servers_n=servers_n)
    for manager, zone in zip(stage.group.managers, manager_zones):
        manager.write_config(zone=zone, alarms="{after: 1s}")
    stage.cluster.start()
    stage.group.start()
    return stage


def ask(stage: Stage, subject: str, name: str) -> dict[str, Any]:
    """The case of that host or zone."""
    def cases() -> Any:
        return json.loads(stage.group.regent("--json", "whatif", subject)[1])["clusters"][0]["cases"]

    return next(case for case in wait_for("whatif answers", 60, cases) if case["name"] == name)


def lose(stage: Stage, case: dict[str, Any]) -> None:
    """Its servers fall silent, as without power. Fails unless what the case says comes true."""
    lost = [stage.cluster.server(name) for name in case["servers"]]
    for name in case["managers"]:
        stage.scene.end(stage.group.manager(name).process)
    for server in lost:
        server.freeze()
    resumes = case["writes"] in ("continue", "pause")
    if resumes and case["majority"]:
        stage.group.wait_cluster(lambda c: c["master"] == case["master"] and not c["plan"]
                                 and set(c["ackers"]) - set(case["servers"]) == set(case["ackers"]), str(case), 90)
    if resumes:
        stage.write(20)
    else:
        assert stage.writer is not None
        time.sleep(TIMEOUT_S)
        before = stage.writer.acknowledged_n()
        time.sleep(3 * TIMEOUT_S)
        assert stage.writer.acknowledged_n() == before
    for server in lost:
        server.kill()
        server.process.wait()
    assert [s.name for s in stage.cluster.running() if s.is_writable()] == ([case["master"]] if case["master"] else [])
    wait_for("the majority is as foreseen", 30, lambda: (stage.group.leader() is not None) == case["majority"])
    if resumes:
        assert stage.finish_under(stage.cluster.server(case["master"])) == []


@pytest.mark.both_in_full
def test_the_zone_of_the_master_is_lost(scene: Scene) -> None:
    """Only a server that is never promoted has the last rows."""
    stage = start(scene, "abc")
    db1, db2, db3, db4 = stage.cluster.servers
    stage.group.add_cluster(write_file(stage, "aaba", OTHER_ZONE, db3="never"))
    stage.wait_whole(db1, db3, 90)
    assert ask(stage, "shop", "a")["writes"] == "stop"
    changed = write_file(stage, "aabc", OTHER_ZONE, db3="never")
    foreseen = ask(stage, changed, "a")
    assert (foreseen["master"], foreseen["managers"], foreseen["may_lose"]) == ("db4", ["m1"], False)
    stage.group.regent("cluster", "apply", changed)
    stage.write(20)
    wait_for("the cluster is as its file promised", 60, lambda: ask(stage, "shop", "a") == foreseen)
    with stage.group.paused():
        # Its receiver keeps trying, so it does not count as stopped by hand.
        db4.sql("STOP SLAVE", "CHANGE MASTER TO master_password='wrong'", "START SLAVE")
        stage.write(20)
        assert not db4.has_applied(db1.position())
        db1.freeze()
        db2.freeze()
    lose(stage, foreseen)


@pytest.mark.only_in_full
@pytest.mark.parametrize("zones, managers, rules, name, writes, may_lose", [
    ("abc", "abc", "", "db1", "pause", False),
    ("abc", "abc", "", "db2", "pause", False),
    ("abc", "acc", "", "c", "continue", False),
    ("abb", "abc", "", "b", "stall", False),
    ("abc", "aac", "", "a", "stop", False),
    ("aab", "abc", "", "a", "stop", True),
    ("aba", "abc", SAME_ZONE, "db1", "pause", False),
], ids=["master", "acker", "majority", "replicas", "master-and-majority", "master-and-acker", "same-zone"])
def test_whatif_comes_true(scene: Scene, zones: str, managers: str, rules: str, name: str, writes: str,
                           may_lose: bool) -> None:
    stage = start(scene, managers, 3)
    path = write_file(stage, zones, rules)
    undeclared = ask(stage, path, name)
    stage.group.add_cluster(path)
    stage.wait_whole(stage.cluster.master, stage.cluster.backup, 90)
    stage.write(20)
    case = ask(stage, "shop", name)
    assert case == undeclared and (case["writes"], case["may_lose"]) == (writes, may_lose)
    lose(stage, case)


@pytest.mark.only_in_full
def test_rules_in_commands(scene: Scene) -> None:
    stage = start(scene, "abc", 3)
    db1, db2, db3 = stage.cluster.servers
    regent = stage.group.regent
    stage.group.add_cluster(write_file(stage, "aba", OTHER_ZONE + SAME_ZONE))
    stage.wait_whole(db1, db2, 90)
    stage.write(20)
    assert "db3 accepts writes, which db2 acknowledges" in regent("switchover", "shop", "--dry-run")[1]
    stage.group.switch_over()
    stage.wait_whole(db3, db2, 90)
    stage.write(20)
    assert stage.finish_under(db3) == []

    path = write_file(stage, "aba", OTHER_ZONE + SAME_ZONE, db1="never")
    code, out, _ = regent("cluster", "check", path, check=False)
    assert code == 5 and "No server may replace the master" in out
    assert "WARNING: No server may replace the master" in regent("cluster", "apply", path)[2]
    assert "no_candidate" in [p["code"] for p in stage.group.status_now()["problems"]]
    wait_for("the alarm", 60, lambda: "No server may replace the master" in regent("alarm", "list")[1])
    code, _, error = regent("maintenance", "on", "db3", "--reason", "test", check=False)
    assert code == 5 and "promote: never" in error
    db3.kill()
    wait_for("the rule stops the failover", 60, lambda: "must be replaced, but" in regent("explain", "shop")[1])
    regent("cluster", "apply", write_file(stage, "aba", OTHER_ZONE + SAME_ZONE))
    stage.group.wait_cluster(lambda c: c["master"] == "db1" and not c["plan"], "db1 takes over", 90)

    register = ("server", "register", "shop", "db9", f"127.0.0.1:{scene.ports.take()}")
    assert "expected prefer" in regent(*register, "--promote", "soon", check=False)[2]
    assert "is not a name" in regent(*register, "--zone", "a b", check=False)[2]
    regent(*register, "--zone", "c", "--promote", "last")
    assert "declared already" in regent(*register, "--zone", "d", check=False)[2]
    assert "zone: c, promote: last" in regent("cluster", "show", "shop")[1]
