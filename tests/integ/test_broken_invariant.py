"""Managers start on a state with a broken invariant, stop the plans of that cluster alone, and name a way out that
works: docs/operate/runbook.md#internal-fault."""
import json
import os
import subprocess

from jepsen.stage.ring import Ring
from jepsen.stage.scene import binary, wait_for

RULE = "a proof knows the incarnations that it rests on"
ARROWS = (("west", "east"),)


def restart_broken(group, name):
    group.stop()
    subprocess.run([os.path.join(os.path.dirname(binary("regent")), "tests", "break-invariant"), name,
                    *(m.data_dir for m in group.managers)], check=True, timeout=60)
    for manager in group.managers:
        manager.write_config(alarms="{after: 1s}")
        manager.start()
    group.wait_leader(30)


def alarms_of_invariant(group):
    alarms = json.loads(group.regent("--json", "alarm", "list")[1])["alarms"]
    return [alarm["id"] for alarm in alarms if RULE in alarm["text"]]


def test_one_cluster_stops_until_it_is_added_again(scene):
    ring = Ring(scene, names=("east", "west"))
    ring.start()
    ring.begin("channel", "add", ring.file(ARROWS))
    group, east = ring.group, ring["east"]
    restart_broken(group, "east")

    for cluster in ring.clusters.values():
        cluster.backup.sql("STOP SLAVE IO_THREAD", "SET GLOBAL slave_net_timeout = 77", "START SLAVE IO_THREAD")
    wait_for("a plan tunes west", 30, lambda: ring["west"].backup.value("@@GLOBAL.slave_net_timeout") != 77)
    wait_for("the alarm", 30, lambda: alarms_of_invariant(group) == ["at_risk east"])
    assert east.backup.value("@@GLOBAL.slave_net_timeout") == 77
    status = group.wait_cluster(lambda c: c["verdict"] == "ok", "east is read", name="east")
    assert status["state"] == "degraded" and RULE in status["text"] and not status["failover"]["possible"]
    assert RULE in json.loads(group.regent("--json", "explain", "east")[1])["next"]
    code, _, err = group.regent("switchover", "east", "--yes", check=False)
    assert code == 5 and RULE in err, err
    assert east.master.is_writable()

    assert "regent channel remove west-east" in status["text"]
    ring.regent("channel", "remove", "west-east")
    rows = ring.burst("west", 3)
    assert "regent cluster remove east" in group.status_now("east")["text"]
    file = scene.write("east.yaml", group.regent("cluster", "show", "east")[1])
    group.regent("cluster", "remove", "east")
    assert east.master.is_writable()
    group.add_cluster(file)
    assert group.wait_ok(east.master.name, 30, "east")["lossless"]
    ring.begin("channel", "add", ring.file(ARROWS))
    wait_for("east gets what was written meanwhile", 30, lambda: ring.has("east", rows))
    wait_for("the alarm is resolved", 30, lambda: alarms_of_invariant(group) == [])
    group.stop()
