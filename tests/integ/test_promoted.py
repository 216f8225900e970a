"""An operator has promoted a server by hand: Regent leaves it alone, and `regent adopt` makes it the master."""
import json

import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.outside import Api
from jepsen.stage.scene import wait_for

pytestmark = pytest.mark.both_in_full


def wait_seen(stage, words):
    return stage.group.wait_cluster(
        lambda c: c["state"] == "promoted_by_hand" and words in c["text"] and not c["lossless"], words)


def adopt(stage, new, *options):
    """A client's transaction stays open through it."""
    secrets = stage.cluster.secrets
    with new.connect(secrets["writer"], secrets["writer_password"], tcp=True, timeout=30) as session:
        session.query("BEGIN")
        session.query("INSERT INTO shop.writes VALUES (0, 0, 'open')")
        _, out, err = stage.group.regent("adopt", "shop", "--yes", *options, seconds=40)
        assert f"{new.name} is master of shop" in out and ("LOSS ACCEPTED" in err) == ("--accept-loss" in options)
        session.query("ROLLBACK")


def wait_whole(stage, new):
    stage.group.wait_cluster(lambda c: (c["state"], c["master"], c["lossless"], c["plan"])
                             == ("ok", new.name, True, None), "the cluster is whole", 40)
    stage.write(30)


def test_promoted_while_the_managers_were_down(scene):
    stage = Stage(scene, servers_n=3)
    stage.set_up(durability="lossless")
    old, backup, new = stage.cluster.servers
    stage.write(30)
    for manager in stage.group.managers:
        manager.stop()
    old.sql("SET GLOBAL read_only = 1")
    stage.cluster.wait_caught_up(old, [backup, new])
    new.sql("STOP SLAVE", "RESET SLAVE ALL", "SET GLOBAL read_only = 0")
    stage.cluster.attach(backup, new, acker=False)
    stage.write(30)
    for manager in stage.group.managers:
        manager.start()
    wait_seen(stage, "is the source of db2; the master db1 is read-only")
    explained = json.loads(stage.group.regent("--json", "explain", "shop")[1])
    assert explained["verdict"] == "promoted-by-hand" and "regent accept-promotion shop" in explained["change"]
    for command in ("failover", "switchover"):
        code, _, err = stage.group.regent(command, "shop", "--yes", check=False)
        assert code == 5 and "regent accept-promotion shop" in err
    assert stage.group.regent("adopt", "shop", check=False)[0] == 2
    assert 'no server "db9"' in stage.group.regent("adopt", "shop", "db9", "--yes", check=False)[2]
    assert "db3 has all that db1 acknowledged" in stage.group.regent("adopt", "shop", "--dry-run")[1]
    assert json.loads(stage.group.regent("--json", "adopt", "shop", "--dry-run")[1])["epoch"] == 1  # Binds a "yes".
    assert stage.group.status_now()["epoch"] == 1 and stage.cluster.follows(backup, new)
    adopt(stage, new)
    wait_whole(stage, new)
    assert stage.finish_under(new) == []


@pytest.mark.only_in_full
def test_promoted_in_a_pause_beside_a_dead_master(scene):
    stage = Stage(scene, servers_n=3)
    stage.set_up()
    old, new, replica = stage.cluster.servers
    stage.write(30)
    stage.group.regent("cluster", "pause", "shop")
    old.sql("SET GLOBAL read_only = 1")
    stage.cluster.wait_caught_up(old, [new, replica])
    replica.sql("STOP SLAVE", "CHANGE MASTER TO master_password = 'wrong'", "START SLAVE")  # It receives no more.
    new.sql("STOP SLAVE", "RESET SLAVE ALL")
    old.sql("SET GLOBAL rpl_semi_sync_master_enabled = 0", "INSERT INTO shop.writes VALUES (99999999, 1, 'alone')")
    old.kill()
    old.process.wait()
    new.sql("SET GLOBAL read_only = 0")
    wait_seen(stage, "db1 cannot be read")
    stage.group.regent("cluster", "resume", "shop")
    stage.write(30)
    old.start()
    wait_seen(stage, "db1 is read-only")
    code, _, err = stage.group.regent("adopt", "shop", "--yes", check=False)
    assert code == 5 and "regent accept-promotion shop db2 --accept-loss" in err
    assert not old.is_writable()
    adopt(stage, new, "db2", "--accept-loss")
    stage.group.wait_cluster(lambda c: "regent salvage show" in c["servers"][0]["reason"], "its last write is saved")
    stage.group.regent("server", "rejoin", "shop", "db1", "--discard", seconds=40)
    wait_whole(stage, new)
    assert stage.finish_under(new) == []


@pytest.mark.only_in_full
@pytest.mark.mariadb
def test_adopt_and_rejoin_by_the_api(scene):
    stage = Stage(scene, servers_n=3)
    api, (old, new, replica) = Api(stage.group), stage.cluster.servers
    stage.set_up()

    def ask(path, **more):
        return api.ask(stage.group.managers[0], f"/v1/{path}", {"cluster": "shop", **more}, "operator")

    assert ask("cluster/pause")[0] == 200
    for server in (new, replica):
        server.sql("STOP SLAVE")
    old.sql("SET GLOBAL rpl_semi_sync_master_enabled = 0", "INSERT INTO shop.writes VALUES (99999999, 1, 'alone')",
            "SET GLOBAL read_only = 1")
    new.sql("RESET SLAVE ALL", "SET GLOBAL read_only = 0")
    wait_seen(stage, "db1 is read-only")
    assert ask("cluster/resume")[0] == 200
    # Before the leader itself has read that write, the plan begins, and fails at its own check.
    wait_for("the leader has read db1", 10, lambda: "may lack" in str(ask("adopt", server="db2", dry_run=True)))
    assert ask("adopt", server="db2")[0] == 409
    status, plan = ask("adopt", server="db2", accept_loss=True)
    assert (status, plan["kind"], plan["state"]) == (200, "adopt", "finished"), plan
    stage.group.wait_cluster(lambda c: "regent maintenance on, then off" in c["servers"][2]["reason"], "db3 is named")
    stage.group.regent("maintenance", "on", "db3", "--reason", "to start it", seconds=60)
    stage.group.regent("maintenance", "off", "db3", seconds=60)
    stage.group.wait_cluster(lambda c: "regent salvage show" in c["servers"][0]["reason"], "its last write is saved")
    assert ask("server/rejoin", server="db1")[0] == 409
    status, plan = ask("server/rejoin", server="db1", discard=True)
    assert (status, plan["kind"], plan["state"]) == (200, "rejoin", "finished"), plan
    wait_whole(stage, new)
    assert stage.finish_under(new) == []
