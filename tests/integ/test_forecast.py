"""The forecast of a failover in status, metrics, alarm and /throttle. tests/bench/forecast.py measures its accuracy."""
import json

import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.outside import Api
from jepsen.stage.scene import wait_for
from slow_load import SlowLoad

THROTTLE = "/throttle?cluster=shop"


@pytest.mark.both_in_full
def test_backlog_over_the_budget_alarms_and_throttles(scene):
    stage = Stage(scene, servers_n=3)
    api, group, (_, db2, db3) = Api(stage.group, alarms={"after": "1s"}), stage.group, stage.cluster.servers
    stage.set_up(timeout="3s")
    path = stage.cluster.file(timeout="3s")
    with open(path, "a") as f:
        f.write("failover_budget: 1500ms\n")
    group.regent("cluster", "apply", path)
    assert "failover_budget: 1500ms" in group.regent("cluster", "show", "shop")[1]

    def wait_answers(status, query=""):
        wait_for(f"all managers answer {status}", 60, lambda: all(
            api.plain(m, THROTTLE + query, "HEAD") == (status, "") for m in group.managers), 0.1)

    def wait_status(*texts):
        wait_for(f"status has {texts}", 60,
                 lambda: all(map(group.regent("status", check=False)[1].count, texts)), 0.1)

    def has_alarm():
        alarms = json.loads(group.regent("--json", "alarm", "list")[1])["alarms"]
        return any(alarm["id"] == "failover_budget shop" for alarm in alarms)

    def read_metric(name):
        lines = api.plain(group.wait_leader(), "/metrics")[1].splitlines()
        return sum(float(line.split()[1]) for line in lines if line.startswith(f"regent_cluster_failover_{name}_"))

    wait_answers(200)
    wait_status("expected outage: under 1 s\n")
    for wrong in ("/throttle", THROTTLE + "&lag=5", THROTTLE + "&a=1", THROTTLE + "&lag=%zz"):
        assert api.plain(group.managers[0], wrong)[0] == 400, wrong
    assert api.plain(group.managers[0], "/throttle?cluster=other")[0] == 404
    assert api.plain(group.managers[0], THROTTLE, "POST")[0] == 405

    load = SlowLoad(stage.cluster, [db2], cost_s=0.2, per_s=10)
    load.start()
    wait_answers(429, "&lag=1h")
    wait_status("expected outage is about ", "db2 has ", "would be slow: failover_budget is 1.5 s")
    wait_for("the metric", 60, lambda: read_metric("forecast") > read_metric("budget") == 1.5, 0.1)
    wait_for("the reason", 60, lambda: "db2 has" in json.loads(api.plain(group.managers[0], THROTTLE)[1])["reason"])
    db3.sql("STOP SLAVE SQL_THREAD")  # It stays behind, and must not throttle.
    wait_for("the alarm", 60, has_alarm, 0.1)
    load.stop()
    wait_answers(200)
    wait_for("the alarm is resolved", 60, lambda: not has_alarm(), 0.1)
