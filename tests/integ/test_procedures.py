"""An operation of several steps comes to its end, whoever is lost in the middle of it."""
import os

import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.outside import Api
from jepsen.stage.scene import Scene, binary, tail, wait_for

pytestmark = pytest.mark.only_in_full


@pytest.mark.parametrize("lost", [("client",), ("client", "lead"), ("leader",)], ids="+".join)
def test_restart_of_the_master_is_completed(scene: Scene, lost: tuple[str, ...]) -> None:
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
