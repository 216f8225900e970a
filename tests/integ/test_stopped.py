"""An operator stops a replica to keep a table that is dropped on the master. No plan starts that replica."""
import time

import pytest
from fixtures import variant
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import wait_for
from test_old_master_returns import commit_unanswered

pytestmark = [pytest.mark.also_on_8_0, pytest.mark.on_8_0_in_full]


def has_table(server):
    return bool(server.sql("SHOW TABLES FROM shop LIKE 'precious'"))


def stop_and_drop(stage, stops):
    master, *replicas = stage.cluster.servers
    master.sql("CREATE TABLE shop.precious (id INT PRIMARY KEY)")
    stage.cluster.wait_caught_up(master, replicas)
    for server, threads in stops.items():
        server.sql(f"STOP SLAVE {threads}")
    master.sql("DROP TABLE shop.precious")


def wait_spared(stage, master, *servers):
    def is_named(c):
        named = {s["name"] for s in c["servers"] if "stopped by hand" in (s["reason"] or "")}
        return c["master"] == master.name and not c["plan"] and named == {s.name for s in servers}
    stage.group.wait_cluster(is_named, "status names the stopped replicas", 40)
    assert all(has_table(server) for server in servers)


def start(stage, master, *servers):
    for server in servers:
        assert has_table(server)
        server.sql("START SLAVE")
    stage.cluster.wait_followers(master, servers, 60)
    wait_for("the table is dropped", 30, lambda: not any(has_table(server) for server in servers))


def recorded(stage, kind="replica.stopped"):
    return sorted(event["text"].split()[0] for event in stage.group.events() if event["kind"] == kind)


def wait_recorded(stage, *servers):
    wait_for("the stops are recorded", 30, lambda: recorded(stage) == [s.name for s in servers])


def restart(server):
    server.stop()
    server.start()
    server.wait_ready()


@pytest.mark.both_in_full
def test_failover_starts_no_stopped_replica(stage):
    db1, db2, db3, db4 = stage.cluster.servers
    stop_and_drop(stage, {db3: "", db4: "SQL_THREAD"})
    wait_spared(stage, db1, db3, db4)
    assert "only possible semi-sync replica" in str(stage.group.status_now())
    wait_recorded(stage, db3, db4)
    restart(db3)
    wait_spared(stage, db1, db3, db4)
    db1.kill()
    wait_spared(stage, db2, db3, db4)
    start(stage, db2, db3, db4)


@pytest.mark.both_in_full
@pytest.mark.parametrize("receiver", ["runs", variant("stopped")])
def test_stopped_replica_does_not_execute_what_it_has_fetched_from_the_old_master(stage, receiver):
    """Its receiver reconnects to that server, whose last transaction cannot be undone."""
    db1, db2, _, db4 = stage.cluster.servers
    db1.sql("CREATE TABLE shop.plain (id INT PRIMARY KEY) ENGINE=MyISAM")
    stop_and_drop(stage, {db4: "SQL_THREAD"})
    wait_recorded(stage, db4)
    stage.cluster.servers.remove(db4)  # It is not to follow yet.
    commit_unanswered(stage, ["INSERT INTO shop.plain VALUES (1)"])
    db1.start()
    stage.group.wait_cluster(lambda c: "cannot be undone" in str(c["servers"][0]["reason"]), "db1 has a tail", 40)
    log, end = (db1.sql("SHOW BINARY LOGS")[-1][column] for column in ("Log_name", "File_size"))
    wait_for("db4 has fetched it", 30,
             lambda: (db4.slave()["Master_Log_File"], db4.slave()["Read_Master_Log_Pos"]) == (log, end))
    if receiver == "stopped":
        db4.sql("STOP SLAVE")
    stage.group.wait_cluster(lambda c: "maintenance on, then off" in c["servers"][3]["reason"], "status advises that")
    stage.group.regent("maintenance", "on", "db4", "--reason", "to start it", seconds=60)
    stage.group.regent("maintenance", "off", "db4", seconds=60)
    stage.cluster.wait_caught_up(db2, [db4])
    assert not has_table(db4) and not db4.sql("SELECT * FROM shop.plain")
    assert not db4.sql("SELECT * FROM shop.writes WHERE seq = 88888888")


@pytest.mark.only_in_full
def test_switchover_starts_no_stopped_replica(stage):
    db1, db2, db3, db4 = stage.cluster.servers
    stop_and_drop(stage, {db3: "IO_THREAD", db4: "SQL_THREAD"})
    code, _, said = stage.group.regent("switchover", "shop", "--yes", seconds=60, check=False)
    if code != 0:  # No probe had seen the stop, so one of the two was to be the next acker.
        assert "stopped by hand a moment ago" in said or "too slow" in said
        wait_spared(stage, db1, db3, db4)
        stage.group.regent("switchover", "shop", "--yes", seconds=60)
    stage.group.regent("member", "transfer")
    wait_spared(stage, db2, db3, db4)
    start(stage, db2, db3)
    stage.group.regent("maintenance", "on", "db4", "--reason", "to start it", seconds=60)
    stage.group.regent("maintenance", "off", "db4", seconds=60)
    stage.cluster.wait_followers(db2, [db4], 60)


@pytest.mark.only_in_full
def test_stopped_acker_is_replaced(stage):
    """Regent has stopped its receiver, so it starts that when the operator starts the applier."""
    db1, db2, *_ = stage.cluster.servers
    stop_and_drop(stage, {db2: "SQL_THREAD"})
    stage.group.wait_cluster(lambda c: c["ackers"] in (["db3"], ["db4"]), "another replica acknowledges", 30)
    wait_spared(stage, db1, db2)
    db2.sql("START SLAVE SQL_THREAD")
    stage.wait_whole(db1, db2, 60)
    assert not has_table(db2)


@pytest.mark.only_in_full
def test_earlier_plan_does_not_explain_a_later_stop(stage):
    db1, db2, *_ = stage.cluster.servers
    db2.sql("STOP SLAVE SQL_THREAD")
    stage.group.wait_cluster(lambda c: "db2" not in c["ackers"] and not c["plan"], "db2 is detached", 30)
    with stage.group.paused():
        db2.sql("START SLAVE")
        time.sleep(12)  # The managers have to see it replicate for 5 s, and nothing shows that they have.
        stop_and_drop(stage, {db2: "IO_THREAD"})
    wait_spared(stage, db1, db2)


@pytest.mark.only_in_full
@pytest.mark.parametrize("awaits_record", [False, True])
def test_relay_log_of_a_stopped_acker_is_executed(stage, awaits_record):
    db1, db2, *_ = stage.cluster.servers
    with stage.group.paused():
        stop_and_drop(stage, {db2: "SQL_THREAD"})
        stage.write(20)
        stage.group.wait_cluster(lambda c: "would execute its relay log" in str(c), "status warns")
        if awaits_record:
            wait_recorded(stage, db2)
        db1.kill()
        stage.group.wait_cluster(lambda c: c["servers"][0]["read_only"] is None, "the master is not read any more")
    stage.wait_replaced()
    wordings = ["stopped by hand"] if awaits_record else ["stopped by hand", "last seen stopped"]
    assert any(f"db2: {words}, but a semi-sync replica" in str(stage.group.events()) for words in wordings)
    assert stage.finish_under(db2) == []


@pytest.mark.only_in_full
def test_delayed_replica_is_enrolled_without_heartbeats(scene):
    stage = Stage(scene)
    stage.cluster.start()
    db1, db2, _, db4 = stage.cluster.servers
    db4.sql("STOP SLAVE", "SET GLOBAL slave_net_timeout=600",
            "CHANGE MASTER TO master_delay=3600, master_heartbeat_period=30", "START SLAVE")
    db1.sql("CREATE TABLE shop.precious (id INT PRIMARY KEY)")
    stage.group.start()
    stage.group.add_cluster(stage.cluster.file())
    stage.group.wait_cluster(lambda c: c["lossless"] and not c["plan"] and c["servers"][3]["state"] == "member",
                             "db4 is a member", 60)
    db1.freeze()
    stage.group.wait_cluster(lambda c: c["master"] == db2.name and not c["plan"], "the silent master is replaced", 40)
    assert db4.slave()["SQL_Delay"] == 3600 and not has_table(db4)


@pytest.mark.only_in_full
@pytest.mark.parametrize("move", ["switchover", "failover"])
def test_replicas_with_a_backlog_follow_when_started(stage, move):
    """Under writes, a delayed replica has never executed all that it received from its former master."""
    db1, db2, db3, db4 = stage.cluster.servers
    db4.sql("STOP SLAVE", "CHANGE MASTER TO master_delay=2", "START SLAVE")
    stop_and_drop(stage, {db3: "SQL_THREAD", db4: "SQL_THREAD"})
    stage.write(20)
    db3.sql("STOP SLAVE")
    wait_spared(stage, db1, db3, db4)
    stage.group.regent(move, "shop", "--yes", seconds=60)
    stage.group.wait_cluster(lambda c: c["backup"] == "db1", "the old master is a member again", 60)
    wait_spared(stage, db2, db3, db4)
    start(stage, db2, db3, db4)
    assert db4.slave()["SQL_Delay"] == 2


@pytest.mark.only_in_full
def test_stop_outlives_maintenance_and_restarts(stage):
    """db2 is the acker. db3 is only shut down, which is no stop by hand."""
    db1, db2, db3, db4 = stage.cluster.servers
    stop_and_drop(stage, {db2: "SQL_THREAD", db4: ""})
    stage.group.regent("maintenance", "on", "shop", "--reason", "kernel", seconds=60)
    restart(db2)
    assert "db4 was stopped by hand" in stage.group.regent("maintenance", "off", "shop", "--dry-run")[1]
    assert "db4 was stopped by hand" in str(stage.group.regent("maintenance", "off", "shop", seconds=60))
    for manager in stage.group.managers:
        manager.stop()
    restart(db4)
    for manager in stage.group.managers:
        manager.start()
    wait_spared(stage, db1, db2, db4)
    restart(db3)
    stage.group.wait_cluster(lambda c: c["lossless"] and c["ackers"] == ["db3"] and c["servers"][2]["health"] == "ok",
                             "db3 is back", 60)
    wait_spared(stage, db1, db2, db4)
    stage.group.regent("switchover", "shop", "--yes", seconds=60)
    wait_spared(stage, db3, db2, db4)
    start(stage, db3, db2)
    stage.group.regent("maintenance", "on", "db4", "--reason", "to start it", seconds=60)
    stage.group.regent("maintenance", "off", "db4", seconds=60)
    wait_for("the table is dropped", 30, lambda: not has_table(db4))
    assert (recorded(stage), recorded(stage, "replica.started")) == (["db2", "db4"], ["db2"])


@pytest.mark.only_in_full
def test_agent_restarts_mysqld_and_not_its_replication(scene):
    stage = Stage(scene, servers_n=3)
    stage.set_up()
    stage.add_agents()
    db1, db2, db3 = stage.cluster.servers
    stage.wait_whole(db1, db2)
    stop_and_drop(stage, {db3: ""})
    wait_recorded(stage, db3)
    stage.agents["db3"].mysqld.kill()
    stage.agents.wait_job("db3", "it is started", lambda job: job["state"] == "finished")
    wait_spared(stage, db1, db3)
    assert "stays so" in str(stage.group.regent("server", "restart", "shop", "db3", seconds=120))
    stage.group.regent("verify", "shop", seconds=120, check=False)
    wait_spared(stage, db1, db3)
    stage.group.regent("server", "rebuild", "shop", "db3", seconds=240)
    stage.wait_whole(db1, db2, 90)
    assert not has_table(db3) and recorded(stage) == ["db3"]


@pytest.mark.only_in_full
def test_commits_that_wait_for_a_stopped_replica_are_explained(scene):
    stage = Stage(scene, servers_n=2)
    stage.set_up(durability="lossless")
    db1, db2 = stage.cluster.servers
    stop_and_drop(stage, {db2: "SQL_THREAD"})
    stage.write(5)
    wait_recorded(stage, db2)
    restart(db2)
    stage.group.wait_cluster(lambda c: c["state"] == "stalled" and "stopped by hand: START" in c["text"],
                             "status names the cause", 30)
    db1.kill()
    db1.start()
    stage.group.wait_cluster(lambda c: c["servers"][0]["read_only"] and "db2 was stopped by hand" in c["text"],
                             "status says why the master stays closed", 60)
    print(stage.group.regent("status", check=False)[1])
    start(stage, db1, db2)
    stage.wait_whole(db1, db2, 60)
    stage.write(5)
    assert stage.finish_under(db1) == []
