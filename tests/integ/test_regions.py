"""Managers in three regions. How long things take there is measured by tests/bench/regions.py."""
import json

import pytest
import three_regions
from jepsen.stage.scene import wait_for

ROUND_TRIPS_MS = (40, 110, 150)  # At 110 ms the deadline of a probe falls into the making of its session.


def members(stage):
    code, out, _ = stage.group.regent("--json", "member", "list", check=False)
    return json.loads(out) if code == 0 else {"members": []}


def wait_measured(stage, region):
    """Returns the member list of the leader there. A busy machine lengthens a round trip, and never shortens it."""
    def measured():
        stage.lead_from(region)
        said = members(stage)
        trips = [m["round_trip_ms"] or 0 for m in said["members"]]
        is_whole = len(trips) == 3 and said["leader"] == stage.manager_in(region).name
        return is_whole and all(ms >= stage.round_trip_ms(region, other)
                                for ms, other in zip(trips, three_regions.NAMES) if other != region) and said

    return wait_for(lambda: f"the leader in {region} knows its round trips: {members(stage)}", 30, measured)


def test_the_group_fits_itself_to_its_regions(scene):
    if why := three_regions.missing():
        pytest.skip(why)
    stage = three_regions.RegionStage(scene, "C", ROUND_TRIPS_MS, servers_n=3)
    stage.manager_in("B").write_config(raft="{election: 2s}")
    stage.set_up()
    stage.elect_away()
    stage.wait_settled(120)
    wait_for("the election timeout has grown", 30, lambda: wait_measured(stage, "C")["election_ms"] >= 1000)
    wait_for("all managers read the master", 30, lambda: str(stage.verdict()[3]).count("db1: answered") == 3)

    assert wait_measured(stage, "B")["election_ms"] == 2000
    stage.write(20)
    stage.fault("kill")
    stage.write(20)
    stage.wait_replaced(60)
    assert stage.region_of(stage.group.wait_leader()) == "C"
    assert stage.finish()[2] == []
    stage.group.stop()


@pytest.mark.parametrize("has_hook", [False, True])
def test_a_failover_begins_early_unless_a_hook_precedes_it(scene, has_hook):
    if why := three_regions.missing():
        pytest.skip(why)
    stage = three_regions.RegionStage(scene, "A", (150, 150, 150), servers_n=3)
    for manager in stage.group.managers if has_hook else ():
        manager.write_config(hooks="[{name: fence, at: pre-failover, run: /bin/true}]")
    stage.set_up()
    wait_measured(stage, "A")
    wait_for("all managers read the master", 30, lambda: str(stage.verdict()[3]).count("db1: answered") == 3)
    stage.write(20)
    stage.fault("kill")
    stage.write(20)
    stage.wait_replaced(60)
    assert ("begun early" in str(stage.group.events())) != has_hook
    assert stage.finish()[2] == []
    stage.group.stop()
