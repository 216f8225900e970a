"""A group with more clusters than its first block has places. Their servers are simulated: tests/tools/endpoints."""
import json

import pytest

from fleet import Fleet
from jepsen.stage.managers import Group

pytestmark = pytest.mark.mariadb


def test_cluster_beyond_the_first_block(scene):
    group = Group(scene, managers_n=1)
    group.start()
    fleet = Fleet(group, 66, probe_ms=5000)
    fleet.declare()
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
