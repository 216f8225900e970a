"""MariaDB turns its binary log off when it cannot open the next file. It then commits without it, and says so only in
its error log."""
from pathlib import Path

import pytest

from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import wait_for
from test_doubt import GRANT, wait_doubt, wait_server
from test_neutralise import paused
from test_wrong_source import SET_UP, assert_west_differs, ids, is_in_doubt, start_chain, start_sites, wait_west


def start(scene, durability):
    stage = Stage(scene, servers_n=3)
    stage.set_up(durability=durability, timeout="3s")
    stage.cluster.master.sql(*SET_UP, GRANT)
    stage.cluster.wait_caught_up(stage.cluster.master, stage.cluster.servers[1:])
    return stage


def find_obstacle(server):
    """A directory there is in the way of the next rotation, as a full disk or wrong permissions would be."""
    return Path(server.value("@@log_bin_basename") + ".~rec~")


def fail_binlog(server):
    obstacle = find_obstacle(server)
    obstacle.mkdir()
    with pytest.raises(Exception, match="Is a directory"):
        server.sql("FLUSH LOCAL BINARY LOGS")
    obstacle.rmdir()
    assert not server.sql("SHOW MASTER STATUS") and server.value("@@log_bin") == 1


def wait_told(stage):
    status = stage.group.wait_cluster(
        lambda c: c["problems"] and c["problems"][0]["code"] == "binlog_failed" and not c["lossless"]
        and all(is_in_doubt(s) for s in c["servers"][1:]), "status says so")
    assert not (status["failover"] or {}).get("possible") and not status["caveats"]  # None once it is read-only.
    assert "restart mysqld on db1" in status["problems"][0]["next"]


def restart(server):
    server.stop()
    server.start()
    server.wait_ready()


@pytest.mark.mariadb
def test_a_lossless_master_is_closed_and_continues_after_its_restart(scene):
    stage = start(scene, "lossless")
    db1, db2, db3 = stage.cluster.servers
    db1.sql("SET GLOBAL event_scheduler = ON", "SET GLOBAL max_prepared_stmt_count = 0",  # No limit for the probe.
            "CREATE EVENT shop.nightly ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 1 DAY DO DO 1")
    stage.cluster.wait_caught_up(db1, [db2, db3])
    with paused(stage):
        fail_binlog(db1)
        db1.sql("INSERT INTO shop.lines VALUES (2)")
        wait_told(stage)
        db1.sql("SET GLOBAL max_prepared_stmt_count = DEFAULT")
    wait_for("db1 is read-only", 30, lambda: not stage.cluster.writable())
    wait_told(stage)
    restart(db1)
    wait_for("db1 is the master again", 60, stage.cluster.writable)
    assert stage.cluster.writable() == [db1] and ids(db1) == [1, 2]
    assert wait_doubt(stage, db3, "differs", "quarantined")["doubt"]["text"] == "shop.lines: a missing row, id = 2"
    wait_server(stage, db2, "differs too", lambda s: s["doubt"]["state"] == "differs")
    wait_for("its event is on again", 30, lambda: db1.sql("SHOW EVENTS FROM shop")[0]["Status"] == "ENABLED")
    db1.sql("INSERT INTO shop.lines VALUES (3)")  # One of them still acknowledges.


@pytest.mark.mariadb_in_full
def test_another_master_stays_open_and_is_not_replaced(scene):
    stage = start(scene, "prefer-lossless")
    db1 = stage.cluster.master
    fail_binlog(db1)
    db1.sql("INSERT INTO shop.lines VALUES (2)")
    wait_told(stage)
    stage.group.regent("member", "transfer")
    wait_told(stage)
    code, *said = stage.group.regent("switchover", "shop", "--yes", check=False)
    assert code != 0 and "in no binary log" in str(said)
    assert stage.cluster.writable() == [db1]
    db1.kill()
    stage.group.wait_cluster(lambda c: c["state"] == "no_master", "the master is missed")
    assert stage.group.regent("failover", "shop", "--yes", check=False)[0] != 0 and not stage.cluster.writable()
    db1.start()
    db1.wait_ready()
    wait_for("db1 is the master again", 60, lambda: stage.cluster.writable() == [db1])
    assert ids(db1) == [1, 2]


@pytest.mark.mariadb_in_full
def test_the_reader_of_such_a_replica_gets_all_from_the_master(scene):
    stage = start_chain(scene, GRANT)
    db1, db2, db3 = stage.cluster.servers
    fail_binlog(db2)
    db1.sql("INSERT INTO shop.lines VALUES (2)")
    wait_server(stage, db2, "is quarantined", lambda s: s["state"] == "quarantined" and "binary log" in s["reason"])
    code, *said = stage.group.regent("server", "trust", "shop", db2.name, "--yes", check=False)
    assert code != 0 and "binary log is off" in str(said)
    stage.group.wait_cluster(lambda c: c["backup"] == "db3" and c["lossless"], "db3 takes its place", 60)
    assert ids(db3) == [1, 2]


@pytest.mark.mariadb_in_full
def test_a_standby_site_does_not_take_over_without_those_writes(scene):
    sites = start_sites(scene, GRANT)
    primary = sites["east"].master
    fail_binlog(primary)
    primary.sql("INSERT INTO shop.lines VALUES (2)")
    wait_west(sites, "the head is in doubt", is_in_doubt)
    restart(primary)
    assert_west_differs(sites)


@pytest.mark.mariadb_in_full
def test_a_head_without_its_log_does_not_take_over(scene):
    sites = start_sites(scene)
    fail_binlog(sites["west"].master)
    wait_west(sites, "status says so", lambda s: s["health"] == "failing")
    code, *said = sites.group.regent("site", "switchover", "--to", "west", "--yes", check=False)
    assert code != 0 and "binary log" in str(said)
    assert sites.writable() == [sites["east"].master.name]


@pytest.mark.mariadb_in_full
def test_a_promotion_by_hand_is_a_loss(scene):
    stage = start(scene, "lossless")
    db1, db2, _ = stage.cluster.servers
    with paused(stage):
        fail_binlog(db1)
        db1.sql("INSERT INTO shop.lines VALUES (2)", "SET GLOBAL read_only = 1")
        wait_told(stage)
        db2.sql("STOP SLAVE", "SET GLOBAL read_only = 0")
        stage.group.wait_cluster(lambda c: c["state"] == "promoted_by_hand", "the promotion is seen")
        code, *said = stage.group.regent("accept-promotion", "shop", "--yes", check=False)
        assert code != 0 and "may lack acknowledged writes" in str(said)
        stage.group.regent("accept-promotion", "shop", "--accept-loss", "--yes", seconds=60)
    restart(db1)
    assert is_in_doubt(wait_server(stage, db1, "is read again", lambda s: s["gtid"] is not None))


@pytest.mark.mariadb_in_full
@pytest.mark.parametrize("failing", ["master", "backup"])
def test_a_switchover_whose_own_rotation_fails_is_given_up(scene, failing):
    stage = start(scene, "lossless")
    stage.group.regent("cluster", "apply", stage.cluster.file("async"))  # No proof of semi-sync stops it then.
    stage.group.wait_cluster(lambda c: not c["lossless"] and not c["plan"], "it is async", 30)
    db1 = stage.cluster.master
    server = getattr(stage.cluster, failing)
    find_obstacle(server).mkdir()
    code, *said = stage.group.regent("switchover", "shop", "--yes", check=False, seconds=90)
    assert not server.sql("SHOW MASTER STATUS")
    assert code != 0 and "has turned its binary log off" in str(said), said
    assert stage.cluster.writable() == [db1]


@pytest.mark.only_in_full
def test_a_replica_that_has_lost_log_slave_updates_leaves_no_gap_unseen(scene):
    stage = start(scene, "lossless")
    db1, db2, db3 = stage.cluster.servers
    stage.write(20)
    db2.append_option("log_slave_updates=0")
    restart(db2)
    stage.group.wait_cluster(lambda c: c["ackers"] == ["db3"] and c["lossless"] and not c["plan"]
                             and "does not log what it replicates" in c["text"], "db3 takes over from db2", 60)
    for to in "db3", "db1":
        stage.group.switch_over("shop", "--to", to)
        stage.group.wait_cluster(lambda c: c["lossless"] and not c["plan"], "the switchover has ended", 60)
    assert db2.slave()["Slave_SQL_Running"] == "No"
    db2.append_option("log_slave_updates=1")
    restart(db2)
    stage.cluster.wait_followers(db1, [db2], 60)
    stage.group.wait_ok("db1", 60)

    db3.append_option("log_slave_updates=0")
    restart(db3)
    db3.sql("START SLAVE")
    wait_server(stage, db3, "has a gap", lambda s: s["state"] == "quarantined" and "_updates=OFF" in s["reason"])
    stage.write(20)
    assert stage.finish_under(db1) == []


@pytest.mark.only_in_full
def test_a_master_with_another_server_id_is_replaced(scene):
    """Its replicas reconnect first. Their channels must not count as channels from outside of the cluster."""
    stage = start(scene, "prefer-lossless")
    db1, db2, db3 = stage.cluster.servers
    db1.append_option("server_id=77")
    with stage.group.paused():
        db1.kill()
        db1.process.wait()
        db1.start()
        db1.wait_ready()
        wait_for("the replicas show the new id", 30,
                 lambda: {s.slave()["Master_Server_Id"] for s in (db2, db3)} == {77})
    stage.group.wait_cluster(lambda c: c["master"] == "db2" and "server_id has changed" in c["text"],
                             "db2 is master", 60)
    stage.cluster.wait_followers(db2, [db3], 30)
    assert db2.is_writable() and not db1.is_writable() and not db2.slave()
