"""`ackers: 2` on MySQL: a commit waits for two of three replicas, and survives the loss of two servers."""
import concurrent.futures

import pymysql
import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.cluster import TABLE
from jepsen.stage.scene import wait_for

COUNT = "rpl_semi_sync_master_wait_for_slave_count"


@pytest.fixture
def stage(scene):
    """Four servers, not set up yet."""
    return Stage(scene)


def wait_reign(stage, master, k, *ackers):
    """Until the state says so, proven, and the master agrees."""
    wanted = (master.name, k, [s.name for s in ackers], True, None)
    status = stage.group.wait_cluster(
        lambda c: (c["master"], c["acks"], c["ackers"], c["lossless"], c["plan"]) == wanted,
        f"{master.name} waits for {k} of {wanted[2]}", 90)
    wait_for(f"the count of {master.name} is {k}", 30, lambda: master.value("@@" + COUNT) == k)
    return status


def wait_attached(stage, master, n):
    wait_for(f"{n} ackers are attached", 60, lambda: master.status("Rpl_semi_sync_master_clients") == str(n))
    stage.group.wait_ok(master.name, 60)


def restart(server):
    server.process.wait()
    server.start()
    server.wait_ready()


def kinds(stage):
    return [event["kind"] for event in stage.group.events()]


def commit(stage, master, seq):
    secrets = stage.cluster.secrets
    with master.connect(secrets["writer"], secrets["writer_password"], tcp=True, timeout=90) as session:
        session.cursor().execute(f"INSERT INTO {TABLE} VALUES ({seq}, 0, 'by hand')")


def wait_waiting(master):
    wait_for("a commit waits", 30, lambda: master.status("Rpl_semi_sync_master_wait_sessions") != "0")


@pytest.mark.mysql
def test_master_and_one_acker_are_lost(stage):
    """Only the lost acker and one survivor have the last rows, and that survivor is not the backup."""
    stage.cluster.start()
    stage.group.start()
    stage.group.add_cluster(stage.cluster.file(ackers=2))
    db1, db2, db3, db4 = stage.cluster.servers
    wait_reign(stage, db1, 2, db2, db3, db4)
    assert "acknowledged by 2 of db2, db3, db4" in stage.group.regent("status", check=False)[1]
    stage.write(20)
    with stage.group.paused():
        wait_reign(stage, db1, 2, db2, db3, db4)
        db2.sql("STOP SLAVE IO_THREAD")
        stage.write(20)
        assert not db2.has_applied(db1.position())
        db1.kill()
        db4.kill()
    wait_reign(stage, db2, 1, db3)
    stage.write(20)
    restart(db4)
    restart(db1)
    wait_reign(stage, db2, 2, db1, db3, db4)
    stage.write(20)
    assert stage.finish_under(db2) == []


@pytest.mark.mysql_in_full
def test_lossless_waits_for_k(stage):
    stage.set_up(ackers=2, durability="lossless")
    db1, db2, db3, db4 = stage.cluster.servers
    wait_reign(stage, db1, 2, db2, db3, db4)
    db4.kill()
    stage.write(20)
    db3.kill()
    stage.group.wait_cluster(lambda c: c["state"] == "stalled" and "bring back db3, db4" in c["text"], "it says why")
    assert db1.value("@@" + COUNT) == 2
    restart(db3)
    stage.write(20)
    restart(db4)
    wait_attached(stage, db1, 3)
    stage.cluster.wait_caught_up(db1, [db2, db3, db4])
    wait_for("a switchover finds no replica behind", 60,
             lambda: stage.group.regent("switchover", "shop", "--to", "db3", "--yes", seconds=60, check=False)[0] == 0)
    wait_reign(stage, db3, 2, db1, db2, db4)
    stage.write(20)
    db4.freeze()
    db3.kill()
    wait_for("the failover waits, and says why", 30,
             lambda: "fewer replicas than `ackers`" in stage.group.regent("explain", "shop", check=False)[1])
    assert "lower `ackers`" in " ".join(stage.group.regent("explain", "shop", check=False)[1].split())
    assert db1.value("@@read_only") == db2.value("@@read_only") == 1
    stage.group.regent("cluster", "apply", stage.cluster.file(durability="lossless"))
    stage.write(20)
    master = stage.cluster.server(stage.group.wait_cluster(lambda c: c["master"] != "db3", "a failover")["master"])
    db4.thaw()  # With its flag on, and its channel from the old master.
    restart(db3)
    stage.group.wait_ok(master.name, 90)
    assert stage.finish_under(master) == []


@pytest.mark.mysql_in_full
def test_advice_for_a_lost_zone_ends_the_stall(stage):
    stage.set_up(ackers=2, durability="lossless")
    db1, db2, db3, db4 = stage.cluster.servers
    wait_reign(stage, db1, 2, db2, db3, db4)
    stage.write(20)
    db2.freeze()
    db3.freeze()
    stage.group.wait_cluster(lambda c: not c["plan"] and any("`ackers: 1`" in (p["next"] or "") for p in c["problems"]),
                             "status advises it")
    stage.group.regent("cluster", "apply", stage.cluster.file(durability="lossless", ackers=1))
    stage.write(20)
    assert db1.value("@@" + COUNT) == 1 and db1.status("Rpl_semi_sync_master_no_tx") == "0"


@pytest.mark.mysql_in_full
def test_k_falls_and_rises_with_the_ackers(stage):
    stage.cluster.give_own_accounts()
    stage.set_up(ackers=2)
    db1, db2, db3, db4 = stage.cluster.servers
    wait_reign(stage, db1, 2, db2, db3, db4)
    stage.group.wait_cluster(lambda c: not c["advice"] and not c["plan"], "each has its own account", 60)
    stage.write(20)
    db2.kill()
    db3.freeze()
    wait_reign(stage, db1, 1, db4)
    stage.write(20)
    db3.thaw()
    restart(db2)
    wait_reign(stage, db1, 2, db2, db3, db4)
    assert "reign.degraded" not in kinds(stage) and db1.status("Rpl_semi_sync_master_no_tx") == "0"
    assert stage.finish_undisturbed() == []


@pytest.mark.mysql_in_full
def test_count_is_kept(stage):
    """Against changes by hand and a restart, and from one declaration to the next."""
    stage.set_up(durability="lossless")
    db1, db2, db3, db4 = stage.cluster.servers
    db1.sql(f"SET GLOBAL {COUNT} = 3")
    stage.write(20)
    wait_reign(stage, db1, 1, db2)
    stage.group.regent("cluster", "apply", stage.cluster.file(durability="lossless", ackers=2))
    wait_reign(stage, db1, 2, db2, db3, db4)
    assert "ackers: 2" in stage.group.regent("cluster", "show", "shop")[1] and "reign.unproven" not in kinds(stage)
    db1.sql(f"SET GLOBAL {COUNT} = 1")
    stage.group.wait_cluster(lambda c: not c["lossless"] and "fewer acknowledgements" in c["text"], "the proof ends")
    wait_reign(stage, db1, 2, db2, db3, db4)
    with stage.group.paused():
        db1.kill()
        restart(db1)
        stage.group.wait_cluster(lambda c: not c["lossless"], "the restart is seen")
    stage.write(20)
    assert db1.value("@@" + COUNT) == 2
    wait_attached(stage, db1, 3)
    stage.group.regent("cluster", "apply", stage.cluster.file(durability="lossless"))
    wait_reign(stage, db1, 1, db2)
    assert stage.finish_undisturbed() == []


@pytest.mark.mysql_in_full
def test_commit_that_has_one_acknowledgement(stage):
    """It is answered when a second acker is found to have it; and not when its master is closed."""
    stage.set_up(ackers=2, durability="lossless")
    db1, db2, db3, db4 = stage.cluster.servers
    wait_reign(stage, db1, 2, db2, db3, db4)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        with stage.group.paused():
            for server in db3, db4:
                server.sql("SET GLOBAL rpl_semi_sync_slave_enabled = 0", "STOP SLAVE IO_THREAD", "START SLAVE")
            waiting = pool.submit(commit, stage, db1, 1)
            wait_waiting(db1)
            for server in db3, db4:
                wait_for("it has the row", 30, lambda s=server: s.sql(f"SELECT 1 FROM {TABLE} WHERE seq = 1"))
        waiting.result(30)
        wait_attached(stage, db1, 3)
        for server in db3, db4:
            server.sql("STOP SLAVE IO_THREAD")
        waiting = pool.submit(commit, stage, db1, 2)
        wait_waiting(db1)
        stage.group.regent("failover", "shop", "--to", "db2", "--yes", seconds=60)
        assert isinstance(waiting.exception(30), pymysql.OperationalError)
    wait_reign(stage, db2, 2, db1, db3, db4)


@pytest.mark.mysql_in_full
def test_running_ackers_are_adopted(stage):
    db1, db2, db3, db4 = stage.cluster.servers
    stage.cluster.start()
    for server in db3, db4:
        stage.cluster.attach(server, db1, acker=True)
    stage.cluster.wait_followers(db1, [db3, db4])
    db1.sql(f"SET GLOBAL {COUNT} = 2")
    stage.group.start()
    stage.group.add_cluster(stage.cluster.file(durability="lossless", ackers=2))
    wait_reign(stage, db1, 2, db2, db3, db4)
    assert "reign.lowered" not in kinds(stage)
