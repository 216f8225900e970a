"""Servers are removed, enrolled, renamed and moved while the writer works, and no acknowledged row is lost."""
import json

import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import wait_for

pytestmark = pytest.mark.both_in_full


@pytest.fixture
def stage(scene):
    stage = Stage(scene, servers_n=3)
    stage.set_up(durability="lossless", probe="200ms")
    stage.write(10)
    return stage


def kinds(stage):
    return [event["kind"] for event in stage.group.events()]


def server(stage, verb, *arguments):
    said = stage.group.regent("server", verb, "shop", *arguments, seconds=70)[1]
    if verb in ("enrol", "move"):
        stage.group.confirm_units()
    return said


def refusal(stage, verb, *arguments, code=5):
    result = stage.group.regent("server", verb, "shop", *arguments, seconds=70, check=False)
    assert result[0] == code, result
    return result[2]


def prefer_lossless(stage):
    """The declaration must still be a valid cluster file."""
    shown = stage.group.regent("cluster", "show", "shop")[1].replace(": lossless", ": prefer-lossless")
    path = stage.scene.write("shown.yaml", shown)
    wait_for("it is applied", 20, lambda: stage.group.regent("cluster", "apply", path, check=False)[0] == 0)


def states(status):
    return {s["name"]: s["state"] for s in status["servers"]}


@pytest.mark.only_in_full
def test_ackers_are_removed(stage):
    """One alive, without a gap in the proof. Its successor dies: a new server ends the stall, --gone the rest."""
    db1, db2, db3 = stage.cluster.servers
    assert "it is the master" in refusal(stage, "remove", "db1")
    assert "it is not gone" in refusal(stage, "remove", "db2", "--gone")
    assert "db2 is removed" in server(stage, "remove", "db2")
    assert db2.status("Rpl_semi_sync_slave_status") == "OFF" and "reign.unproven" not in kinds(stage)
    assert "all commits would wait" in refusal(stage, "remove", "db3", "--anyway")
    stage.write(10)

    db3.kill()
    stage.group.wait_cluster(lambda c: c["state"] == "stalled", "commits wait")
    assert "[regent-replication-db2]" in server(stage, "enrol", "db2", db2.address)
    stage.write(10)
    assert "--gone" in refusal(stage, "remove", "db3")
    server(stage, "remove", "db3", "--gone")
    assert "reign.unproven" in kinds(stage)
    assert list(states(stage.wait_whole(db1, db2))) == ["db1", "db2"]
    assert db1.status("Rpl_semi_sync_master_no_tx") == "0"

    prefer_lossless(stage)
    assert "--anyway" in refusal(stage, "remove", "db2")
    server(stage, "remove", "db2", "--anyway")
    stage.write(10)
    assert stage.finish_undisturbed() == []


def test_failovers_after_the_places_have_changed(stage):
    """The first server is removed after its failover, and the others move up."""
    db1, db2, db3 = stage.cluster.servers
    stage.fault("kill")
    stage.wait_replaced()
    assert "came back writable" in refusal(stage, "remove", "db1")
    server(stage, "remove", "db1", "--gone")
    assert "[regent-replication-last]" in server(stage, "rename", "db3", "last")
    for plan in json.loads(stage.group.regent("plan", "list", "--json")[1])["plans"]:
        stage.group.regent("plan", "show", str(plan["token"]))
    prefer_lossless(stage)
    stage.group.wait_ok("db2")
    stage.write(10)
    stage.group.regent("failover", "shop", "--to", "last", "--yes", seconds=60)
    db2.kill()
    db2.process.wait()
    stage.write(10)
    assert stage.finish_under(db3) == []


@pytest.mark.only_in_full
def test_moved_and_rebuilt(stage):
    """The master gets another address while it runs. A quarantined replica returns with another port and server_id."""
    db1, db2, db3 = stage.cluster.servers
    other = [("db1", f"localhost:{db1.port}", "master"), ("two", db2.address, "backup")]
    said = "".join(stage.group.regent("cluster", "apply", stage.cluster.file(servers=other), check=False)[1:])
    assert all(f"regent server {c}" in said for c in ("move shop db1", "rename shop db2", "remove shop db3")), said
    assert "no address" in refusal(stage, "move", "db3", "a:b:1", code=1)
    assert "cluster pause" in refusal(stage, "move", "db1", f"localhost:{db1.port}")
    stage.group.regent("cluster", "pause", "shop")
    server(stage, "move", "db1", f"localhost:{db1.port}")
    stage.group.regent("cluster", "resume", "shop")
    db1.host = "localhost"
    stage.cluster.wait_followers(db1, [db2, db3], 30)
    stage.wait_whole(db1, db2)

    db3.sql("STOP SLAVE", "SET GLOBAL replicate_ignore_db='billing'", "START SLAVE")
    stage.group.wait_cluster(lambda c: states(c)["db3"] == "quarantined", "db3 is quarantined")
    assert "rebuild it" in refusal(stage, "enrol", "db3")
    db3.stop()
    db3.port = stage.scene.ports.take()
    db3.start(f"--port={db3.port}", "--server-id=33")
    server(stage, "move", "db3", f"{db3.host}:{db3.port}")
    db3.wait_ready()
    db3.force("DROP TABLE regent.fence", "START SLAVE", logged=False)
    stage.cluster.wait_followers(db1, [db3])
    server(stage, "enrol", "db3")
    db2.kill()
    stage.group.wait_cluster(lambda c: c["backup"] == "db3", "the rebuilt server acknowledges", 30)
    stage.write(10)
    assert stage.finish_undisturbed() == []
