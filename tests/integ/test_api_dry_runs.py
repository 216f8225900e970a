"""The routes that stop or remove a server have the dry run of their commands."""
import json

import pytest
from checked_api import Api
from jepsen.nemesis.faults import Stage
from test_agent import regent


@pytest.mark.mariadb_in_full
def test_stop_and_remove(scene):
    stage = Stage(scene, servers_n=3)
    api = Api(stage.group)
    stage.set_up(durability="lossless", timeout="3s")
    db1, db2, _ = stage.cluster.servers

    def dry(verb, server):
        body = {"cluster": "shop", "server": server, "dry_run": True}
        return api.ask(stage.group.wait_leader(), f"/v1/server/{verb}", body)

    def assert_step(verb, server, words):
        status, answer = dry(verb, server)
        typed = json.loads(regent(stage, "--json", "server", verb, "shop", server, "--dry-run"))
        assert status == 200 and answer["dry_run"] and words in str(answer["steps"]), answer
        assert len(answer["steps"]) == len(typed["steps"]) and answer["steps"][-1] == typed["steps"][-1]
        assert [step["label"] + step["text"] for step in answer["step_details"]] == answer["steps"]

    def failover_codes(to):
        body = {"cluster": "shop", "to": to, "dry_run": True}
        return [step["code"] for step in api.ask(stage.group.wait_leader(), "/v1/failover", body)[1]["step_details"]]

    assert "has no agent" in dry("stop", "db3")[1]["error"]
    assert failover_codes("db2")[-2:] == ["open", "repoint"] and failover_codes("db1") == [None, "refused"]
    stage.add_agents()
    assert_step("stop", "db1", "it is switched over first")
    assert_step("stop", "db3", "shuts mysqld down")
    assert_step("remove", "db2", "db2 stops being a semi-sync replica")
    assert [dry(*words)[0] for words in (("remove", "db1"), ("remove", "db9"), ("stop", "db9"))] == [409, 404, 404]
    regent(stage, "maintenance", "on", "shop", "--reason", "update")
    assert_step("stop", "db1", "no server takes writes")
    assert dry("stop", "db1")[1]["step_details"][-1]["code"] == "warning"
    regent(stage, "maintenance", "off", "shop")
    stage.wait_whole(db1, db2)
    servers = json.loads(regent(stage, "--json", "status"))["clusters"][0]["servers"]
    assert [server.get("job") for server in servers] == [None] * 3
