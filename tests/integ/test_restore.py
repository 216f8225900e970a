"""A whole cluster goes back in time, or comes back from nothing (S10)."""
import glob
import os
import re
import shutil
import threading
import time
import uuid
from typing import Any

import pytest
from checked_api import Api
from jepsen.stage.backups import PATIENCE_S, BackupStage, time_text
from jepsen.stage.scene import Scene, wait_for
from test_hooks import Hooks

pytestmark = pytest.mark.only_in_full


def set_up(stage: BackupStage, durability: str) -> BackupStage:
    """With a row and two events, and a backup that a replica has taken of them."""
    stage.start(durability, every="0s", prove="0s")
    fill(stage)
    stage.group.wait_cluster(lambda c: c["backups"]["archived_to"], "the archive has begun", PATIENCE_S)
    stage.run("backup", "take", "shop")
    return stage


def fill(stage: BackupStage) -> None:
    master = stage.master()
    master.type("CREATE TABLE shop.orders (id INT PRIMARY KEY)", "INSERT INTO shop.orders VALUES (1)",
                "CREATE EVENT shop.tick ON SCHEDULE EVERY 1 HOUR DO SET @x = 1",
                "CREATE EVENT shop.wipe ON SCHEDULE EVERY 1 SECOND DISABLE DO DELETE FROM shop.orders")
    stage.cluster.wait_caught_up(master, stage.cluster.servers[1:])
    time.sleep(2)  # The managers' reading of the events is not shown.


def order(stage: BackupStage, row: int) -> str:
    """Returns an archived time between this row and the next."""
    stage.master().type(f"INSERT INTO shop.orders VALUES ({row})")
    time.sleep(1.1)
    moment = time_text(time.time())
    time.sleep(1.1)
    stage.wait_archived()
    return moment


def ask_until_done(api: Api, path: str, body: Any) -> Any:
    """A call that is repeated under its key waits for the same job."""
    key = str(uuid.uuid4())

    def ask() -> Any:
        status, job = api.ask(api.group.wait_leader(), path, body, Idempotency_Key=key)
        assert status in (200, 504), job
        return job if status == 200 else None

    return wait_for(f"{path} is done", PATIENCE_S, ask)


def assert_all_have(stage: BackupStage, rows: str) -> None:
    stage.group.wait_cluster(lambda c: c["lossless"] and not c["plan"] and all(
        s["state"] == "member" and s["job"]["state"] != "running" for s in c["servers"]), "all are back", PATIENCE_S)
    master = stage.master()
    for server in stage.cluster.servers:
        wait_for(f"{server.name} has {rows}", 30,
                 lambda: server.value("GROUP_CONCAT(id ORDER BY id) FROM shop.orders") == rows)
        enabled = server.value("GROUP_CONCAT(EVENT_NAME) FROM information_schema.EVENTS WHERE STATUS = 'ENABLED'")
        assert (enabled, server.value("@@read_only + 0")) == (("tick", 0) if server is master else (None, 1))


def test_a_restore_that_went_too_far_is_redone_while_leader_agent_and_donor_die(scene: Scene) -> None:
    stage = set_up(BackupStage(scene), "lossless")
    early, late = order(stage, 2), order(stage, 3)
    for code, *words in ((2,), (2, "--yes", "--beside="), (2, "--yes", "--before-gtid="),
                         (2, "--yes", "--to-time", early, "--before-gtid", "0-1-9"),
                         (5, "--dry-run", "--to-time", "2001-01-01"), (5, "--yes", "--to-time", "2001-01-01")):
        assert stage.group.regent("restore", "shop", *words, check=False, seconds=PATIENCE_S)[0] == code, words
    assert "db1 becomes the master" in stage.run("restore", "shop", "--dry-run", "--to-time", early)
    assert stage.group.status_now()["epoch"] == 1

    said = stage.run("restore", "shop", "--yes", "--to-time", early)
    assert f"db1 is its master, in epoch 2; the data is as of {early}" in said and "about 0 MB" not in said
    order(stage, 4)
    assert_all_have(stage, "1,2,4")

    states = []
    command = threading.Thread(daemon=True, target=lambda: states.append(
        stage.ask("restore", "shop", "--yes", "--to-time", late)["state"]))
    command.start()
    for name, step in (("db1", "copy"), ("db1", "swap"), ("db2", "copy"), ("db2", "swap")):
        stage.agents.wait_job(name, step, lambda job: job["step"] == step and job["working"])
        if (name, step) == ("db2", "copy"):
            stage.agents["db1"].mysqld.kill()
            continue
        victims = [stage.agents[name], stage.group.wait_leader()]
        for victim in victims:
            scene.end(victim.process)
        for victim in victims:
            victim.start()
    command.join()
    assert states == ["finished"]
    assert_all_have(stage, "1,2,3")
    assert [len(agent.old_data()) for agent in stage.agents.values()] == [2, 2]


def test_no_replica_gets_a_backup_from_the_history_that_was_given_up(scene: Scene) -> None:
    """On MariaDB the restored master gives out the same GTIDs again."""
    stage = set_up(BackupStage(scene, servers_n=3), "prefer-lossless")
    early = order(stage, 2)
    order(stage, 3)
    stage.run("backup", "take", "shop", "--name", "late")
    stage.run("restore", "shop", "--yes", "--to-time", early)
    stage.master().type(*(f"INSERT INTO shop.orders VALUES ({row})" for row in range(10, 20)))
    assert_all_have(stage, "1,2," + ",".join(map(str, range(10, 20))))
    code, _, err = stage.group.regent("backup", "restore", "shop", "db3", "late", "--dry-run", check=False)
    assert code == 5 and "has since given up" in err, err


@pytest.mark.parametrize("zone", ["JST-9", "PST8"])
def test_dropped_events_come_back_enabled_only_if_they_were(scene: Scene, monkeypatch: pytest.MonkeyPatch,
                                                            zone: str) -> None:
    monkeypatch.setenv("TZ", zone)
    stage = set_up(BackupStage(scene), "prefer-lossless")
    stage.master().type("CREATE EVENT shop.late ON SCHEDULE EVERY 1 SECOND DISABLE DO DELETE FROM shop.orders",
                        "CREATE EVENT shop.kept ON SCHEDULE EVERY 1 HOUR DO SET @x = 1",
                        "CREATE TABLE shop.legacy (id INT) ENGINE = MyISAM",
                        "XA START 'x'", "INSERT INTO shop.orders VALUES (9)", "XA END 'x'", "XA PREPARE 'x'")
    moment = order(stage, 2)
    stage.master().type("XA ROLLBACK 'x'", *(f"DROP EVENT shop.{name}" for name in ("tick", "wipe", "late")))
    order(stage, 3)
    said = stage.run("restore", "shop", "--yes", "--to-time", moment)
    events = "GROUP_CONCAT(EVENT_NAME ORDER BY 1) FROM information_schema.EVENTS WHERE STATUS = 'ENABLED'"
    wait_for(lambda: f"not {stage.master().value(events)}", 20, lambda: stage.master().value(events) == "kept,tick")
    assert stage.master().value("COUNT(*) FROM shop.orders") == 2
    assert "SHOW EVENTS" in said and "XA RECOVER" in said and ("InnoDB" in said) == (scene.flavour == "mysql")


def test_events_stay_off_if_too_many_were_off_at_the_backup(scene: Scene) -> None:
    stage = set_up(BackupStage(scene), "prefer-lossless")
    for server in stage.cluster.servers:
        server.sql("SET GLOBAL event_scheduler = ON")
    names = [f"shop.old{i}" for i in range(150)]
    stage.master().type(*(f"CREATE EVENT {name} ON SCHEDULE EVERY 1 SECOND DISABLE DO DELETE FROM shop.orders"
                          for name in names))
    stage.group.wait_cluster(lambda c: any("over 128" in s["reason"] for s in c["servers"]), "the leader has read it")
    stage.run("backup", "take", "shop", "--name", "crowded")
    moment = order(stage, 2)
    stage.master().type(*(f"DROP EVENT {name}" for name in names))
    stage.group.wait_cluster(lambda c: not any(s["reason"] for s in c["servers"]), "the events are known again")
    order(stage, 3)
    said = stage.run("restore", "shop", "--yes", "--to-time", moment)
    stage.group.wait_cluster(lambda c: any("1 scheduled events do not run" in s["reason"] for s in c["servers"]),
                             "status tells of the one that was on")
    assert stage.master().value("SUM(STATUS = 'DISABLED') FROM information_schema.EVENTS") == 151
    assert stage.master().value("COUNT(*) FROM shop.orders") == 2
    assert "backup crowded" in said and "SHOW EVENTS" in said


def test_a_server_that_was_away_loses_the_abandoned_rows(scene: Scene) -> None:
    stage = BackupStage(scene, servers_n=3)
    hooks = Hooks(stage.group)
    hooks.add("dns", "post-failover")
    api = Api(stage.group, hooks=hooks.all)
    set_up(stage, "prefer-lossless")
    order(stage, 2)
    order(stage, 3)
    request = {"cluster": "shop", "before_gtid": stage.find("--since", "1h", "--table", "shop.orders")[-1]["gtid"]}
    away = stage.agents["db3"]
    away.kill()
    away.server.freeze()
    leader = stage.group.wait_leader()
    assert api.ask(leader, "/v1/restore", request, role="operator")[0] == 403
    status, dry_run = api.ask(leader, "/v1/restore", {**request, "dry_run": True})
    assert status == 200 and any("db3 is away" in step for step in dry_run["steps"]), dry_run
    job = ask_until_done(api, "/v1/restore", request)
    assert f"just before {request['before_gtid']}" in job["text"]
    run = hooks.wait("dns", bool)
    assert [run[key] for key in ("verdict", "result", "old_master", "master")] == ["restored", "done", "db1", "db2"]
    assert any(event["text"].startswith("restore of db2 is done") for event in stage.group.events())
    order(stage, 4)
    away.server.thaw()
    assert stage.group.regent("server", "trust", "shop", "db3", check=False)[0] == 5
    away.start()
    assert_all_have(stage, "1,2,4")
    assert away.old_data() and len(hooks.runs("dns")) == 1
    assert api.ask(leader, "/v1/status")[1]["clusters"][0]["restore"]["state"] == "finished"


def test_an_accepted_loss_keeps_the_binary_log_of_a_dropped_database(scene: Scene) -> None:
    stage = set_up(BackupStage(scene), "prefer-lossless")
    name = stage.wait_archived()["backups"][0]["name"]
    stage.master().type("DROP DATABASE shop")
    assert f"that of the backup {name}" in stage.run("backup", "restore", "shop", "db2", name, "--accept-loss", "--yes")
    stage.master().type("INSERT INTO shop.orders VALUES (2)")
    assert_all_have(stage, "1,2")
    for agent in stage.agents.values():
        old, = agent.old_data()
        assert glob.glob(f"{old}/*.0000*")
    stage.declare(every="1d", prove="0s")
    stage.wait_archived()


def test_a_cluster_that_was_created_again_names_its_earlier_archive(scene: Scene) -> None:
    stage = BackupStage(scene)
    with Scene("lost", flavour=scene.flavour) as lost_scene:
        lost = BackupStage(lost_scene)
        lost.store = stage.store
        order(set_up(lost, "prefer-lossless"), 2)
        stage.start(prove="0s")
        code, out, err = stage.group.regent("restore", "shop", "--yes", check=False, seconds=PATIENCE_S)
        said = " ".join((out + err).split())
        assert code != 0 and "still writes to the store" in said and "a copy of the store" in said
        assert "stop its agents" not in said  # They are those of production.
    stage.wait_archived()
    said = stage.run("restore", "shop", "--dry-run")
    advice = re.search("WARNING: .*earlier cluster of this name.*--to-time '(.*?)'", said)
    assert advice, said
    with stage.beside(stage.cluster.backup, "--to-time", advice[1]) as session:
        assert session.cursor().execute("SELECT id FROM shop.orders") == 2


def test_new_managers_restore_to_empty_hosts(scene: Scene) -> None:
    stage = set_up(BackupStage(scene), "lossless")
    order(stage, 2)
    for manager in stage.group.managers:
        manager.stop()
        shutil.rmtree(manager.data_dir)
    for agent in stage.agents.values():
        agent.kill()
        agent.mysqld.kill()
        shutil.rmtree(f"{agent.dir}/state")
        shutil.rmtree(agent.server.data)
        os.mkdir(agent.server.data, 0o700)
    stage.group.start()
    stage.run("cluster", "add", stage.file(every="0s", prove="0s"))
    stage.agents.start()
    wait_for("status names the restore", PATIENCE_S, lambda: "regent restore shop" in stage.run("status"), 0.2)
    assert "INSERT" in stage.run("binlog", "find", "shop", "--since", "1h")
    assert "WARNING" not in stage.run("restore", "shop", "--dry-run")
    stage.run("restore", "shop", "--yes")
    order(stage, 3)
    assert_all_have(stage, "1,2,3")


def test_without_a_store_the_cluster_continues_from_a_backup(scene: Scene) -> None:
    stage = BackupStage(scene, servers_n=2)
    stage.set_up(durability="prefer-lossless")
    stage.add_agents()
    stage.wait_settled()
    fill(stage)
    stage.run("backup", "take", "shop", "db2", "--name", "monday")
    stage.lose_all_data()
    assert stage.group.regent("backup", "restore", "shop", "db2", "monday", check=False, seconds=PATIENCE_S)[0] == 5
    stage.run("backup", "restore", "shop", "db2", "monday", "--anyway")
    assert_all_have(stage, "1")
