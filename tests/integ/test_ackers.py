"""A lost acker is replaced while semi-sync stays on, and the declared backup gets its place back."""
import contextlib
import os
import signal
import threading
import time

import pymysql
import pytest
from jepsen.stage.cluster import TABLE
from jepsen.nemesis.faults import Stage
from jepsen.stage.managers import Follow
from jepsen.stage.scene import wait_for

pytestmark = pytest.mark.both_in_full

WRITERS = 24
ACCOUNT_LOCKED = {"mariadb": 4151, "mysql": 3118}


@pytest.fixture
def stage(scene):
    """Not set up yet."""
    return Stage(scene, servers_n=3)


def set_up_with_own_accounts(stage, **file):
    stage.cluster.give_own_accounts()
    stage.set_up(**file)
    stage.wait_whole(stage.cluster.master, stage.cluster.backup)


class Crowd:
    """Sessions that commit until their master dies; 'answered' has the rows for which they got an OK."""

    def __init__(self, master):
        self.answered = []
        self.threads = [threading.Thread(target=self._write, args=(master, (i + 1) * 10**7), daemon=True)
                        for i in range(WRITERS)]
        for thread in self.threads:
            thread.start()

    def _write(self, master, first):
        with contextlib.suppress(pymysql.MySQLError), master.connect(timeout=60).cursor() as cursor:
            for seq in range(first, first + 10**6):
                cursor.execute(f"INSERT INTO {TABLE} VALUES ({seq}, SLEEP(0.05), 'crowd')")
                self.answered.append(seq)

    def wait_more(self, n):
        wanted = len(self.answered) + n
        wait_for(f"{n} more commits are answered", 20, lambda: len(self.answered) >= wanted)


def wait_only_acker(stage, server):
    return stage.group.wait_cluster(lambda c: c["ackers"] == [server.name] and c["lossless"] and not c["plan"],
                                    f"{server.name} alone acknowledges, proven", 30)


def assert_never_unprotected(stage):
    assert stage.cluster.master.status("Rpl_semi_sync_master_no_tx") == "0"
    assert "reign.degraded" not in [event["kind"] for event in stage.group.events()]


def test_new_acker_has_every_answered_commit(stage):
    """24 writers; the backup dies, then the master. The replica that stepped in is promoted, and lacks no row."""
    set_up_with_own_accounts(stage)
    master, backup, replica = stage.cluster.servers
    stage.write(20)
    crowd = Crowd(master)
    crowd.wait_more(100)
    backup.kill()
    wait_only_acker(stage, replica)
    crowd.wait_more(100)
    assert_never_unprotected(stage)
    master.kill()
    for thread in crowd.threads:
        thread.join()
    stage.group.wait_cluster(lambda c: c["master"] == replica.name, f"{replica.name} is promoted")
    stage.write(20)
    assert stage.finish_under(replica) == []
    assert set(crowd.answered) <= {row["seq"] for row in replica.sql(f"SELECT seq FROM {TABLE}")}


@pytest.mark.only_in_full
def test_broken_acker_is_replaced_until_it_is_repaired(stage):
    set_up_with_own_accounts(stage)
    master, backup, replica = stage.cluster.servers
    stage.write(20)
    is_mysql = stage.scene.flavour == "mysql"

    def on_backup(statement):
        backup.sql(*["SET GLOBAL super_read_only=0"] * is_mysql, "SET sql_log_bin=0", statement,
                   *["SET GLOBAL super_read_only=1"] * is_mysql)

    on_backup(f"INSERT INTO {TABLE} VALUES (1000000, 0, 'stray')")
    master.sql(f"INSERT INTO {TABLE} VALUES (1000000, 0, 'right')")
    wait_only_acker(stage, replica)
    stage.write(20)
    on_backup(f"DELETE FROM {TABLE} WHERE seq = 1000000")
    backup.sql("START SLAVE SQL_THREAD")
    stage.wait_whole(master, backup)
    assert_never_unprotected(stage)
    assert stage.finish_under(master) == []


@pytest.mark.only_in_full
def test_frozen_acker_is_locked_out(stage):
    """It wakes up with its flag on, and cannot acknowledge before Regent has taken it back."""
    set_up_with_own_accounts(stage, durability="lossless")
    master, backup, replica = stage.cluster.servers
    stage.write(20)
    backup.freeze()
    wait_only_acker(stage, replica)
    stage.write(20)
    stage.group.regent("cluster", "pause", "shop")
    backup.thaw()
    wait_for("the master refuses it", 15,
             lambda: backup.slave()["Last_IO_Errno"] == ACCOUNT_LOCKED[stage.scene.flavour])
    assert backup.value("@@rpl_semi_sync_slave_enabled") == 1
    assert master.status("Rpl_semi_sync_master_clients") == "1"
    stage.group.regent("cluster", "resume", "shop")
    stage.wait_whole(master, backup)
    assert backup.slave()["Master_User"] == "regent-replication-db2"
    assert_never_unprotected(stage)
    assert stage.finish_undisturbed() == []


@pytest.mark.only_in_full
def test_shared_account(stage):
    """Writes continue, but the lost acker stays listed until it is back. One that was stopped by hand leaves."""
    stage.set_up(durability="lossless")
    master, backup, replica = stage.cluster.servers
    stage.write(20)
    backup.kill()
    status = stage.group.wait_cluster(lambda c: c["backup"] == replica.name and c["failover"], "db3 steps in")
    stage.write(20)
    assert status["ackers"] == ["db2", "db3"] and "bring back db2" in status["failover"]["reason"]
    assert "regent cluster accounts" in status["advice"][0]
    backup.process.wait()
    backup.start()
    stage.wait_whole(master, backup)
    backup.sql("STOP SLAVE")
    wait_only_acker(stage, replica)
    assert backup.slave()["Slave_IO_Running"] == "No"
    backup.sql("START SLAVE")
    stage.write(20)
    assert_never_unprotected(stage)
    assert stage.finish_undisturbed() == []


@pytest.mark.only_in_full
def test_running_cluster_gets_own_accounts(scene):
    """The advice of status is followed. The new accounts of two replicas are broken: they continue with the old one."""
    stage = Stage(scene)
    stage.set_up()
    master, backup, *replicas = stage.cluster.servers
    master.sql("CREATE USER admin@'%' IDENTIFIED BY 'adm1n'", "GRANT ALL ON *.* TO admin@'%' WITH GRANT OPTION")
    admin = stage.scene.write("admin.cnf", "[client]\nuser=admin\npassword=adm1n\n", mode=0o600)
    stage.group.regent("cluster", "pause", "shop")
    stage.group.regent("cluster", "accounts", stage.cluster.file(), "--apply", "--credentials", admin)
    master.sql("ALTER USER 'regent-replication-db3' IDENTIFIED BY 'another'",
               "REVOKE REPLICATION SLAVE ON *.* FROM 'regent-replication-db4'")
    stage.group.regent("cluster", "resume", "shop")
    wait_for("the acker has its own account", 30, lambda: backup.slave()["Master_User"] == "regent-replication-db2",
             0.2)
    wait_for("both refusals are reported", 30,
             lambda: sum("compare its password" in event["text"] for event in stage.group.events()) >= 2, 0.2)
    wait_for("both have the old account", 10,
             lambda: [replica.slave()["Master_User"] for replica in replicas] == ["regent-replication"] * 2)
    stage.write(20)
    assert_never_unprotected(stage)
    assert stage.finish_undisturbed() == []


def fail_over_after_ack(stage, master):
    """The fourth master is replaced only when an operator has released the brake. Returns its successor."""
    def refusals():
        return [e for e in stage.group.events() if e["kind"] == "brake.refused" and "three masters" in e["text"]]

    assert [brake["name"] for brake in stage.group.status_now()["brakes"]] == ["too-many-failovers"]
    master.kill()
    wait_for("the brake refuses the failover", 30, refusals)
    assert "regent failover shop" in stage.group.regent("status")[1]
    assert "regent brake release shop" in stage.group.regent("explain", "shop")[1]
    assert not stage.cluster.writable()
    assert "is released" in stage.group.regent("ack", "shop")[1]
    stage.write(20)
    assert "was not set" in stage.group.regent("ack", "shop")[1]
    status = stage.group.wait_cluster(lambda c: c["master"] != master.name and not c["plan"], "the failover is done")
    return stage.cluster.server(status["master"])


@pytest.mark.only_in_full
def test_three_failovers_five_seconds_apart(scene):
    """A supervisor starts each old master after a second. The sleeps are the schedule of the faults."""
    stage = Stage(scene)
    set_up_with_own_accounts(stage)
    master = stage.cluster.master
    stage.write(20)
    for turn in range(3):
        began, old = time.monotonic(), master
        old.kill()
        old.process.wait()
        time.sleep(1)
        old.start()
        status = stage.group.wait_cluster(lambda c: c["master"] != old.name, f"{old.name} is replaced")
        master = stage.cluster.server(status["master"])
        stage.write(20)
        if turn < 2:
            time.sleep(max(0, began + 5 - time.monotonic()))
    stage.wait_whole(master, stage.cluster.master if master is stage.cluster.backup else stage.cluster.backup)
    assert stage.finish_under(fail_over_after_ack(stage, master)) == []


STEPS = [("attach", " begins:"), ("attach", "the replica is ready"), ("detach", " begins:"),
         ("detach", "no longer acknowledges")]


@pytest.mark.parametrize("fault", [signal.SIGKILL, signal.SIGSTOP], ids=["killed", "frozen"])
@pytest.mark.only_in_full
def test_leader_is_lost_at_each_step(stage, fault):
    """The acker of the moment dies four times; each time the leader is lost at another step of its replacement."""
    stage.cluster.give_own_accounts()
    master, acker, spare = stage.cluster.servers
    stage.set_up(durability="lossless")
    # Without a declared backup the acker stays the one that stepped in.
    roles = [(s.name, s.address, "master" if s is master else "replica") for s in stage.cluster.servers]
    stage.wait_whole(master, acker)
    path = stage.cluster.file(durability="lossless", servers=roles)
    wait_for("the roles are changed", 10, lambda: stage.group.regent("cluster", "apply", path, check=False)[0] == 0)
    for kind, words in STEPS:
        stage.write(10)
        stage.wait_whole(master, acker)
        stage.write(110)  # Two probe periods: a leader locks out only a server that it has read with its own account.
        leader = stage.group.wait_leader()
        follow = Follow(stage.group, prefer=leader)
        stage.group.regent("note", "shop", f"next: {kind}{words}")
        follow.wait("next: ", f"{kind}{words}")
        acker.kill()
        follow.wait(kind, words)
        os.kill(leader.process.pid, fault)
        follow.stop()
        wait_for("the next leader finishes", 30, lambda: ackers_without(stage, leader) == [spare.name], 0.05)
        if fault == signal.SIGKILL:
            leader.process.wait()
            leader.start()
        else:
            os.kill(leader.process.pid, signal.SIGCONT)
        acker.process.wait()
        acker.start()
        acker, spare = spare, acker
    stage.wait_whole(master, acker)
    assert_never_unprotected(stage)
    assert stage.finish_undisturbed() == []


def ackers_without(stage, lost):
    status = stage.group.status(next(m for m in stage.group.managers if m is not lost))
    return status and status["clusters"][0]["ackers"]
