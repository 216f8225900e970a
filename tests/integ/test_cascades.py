"""While one thread of MySQL opens a table for the first time, others change its rows without their cascades."""
import contextlib

import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import wait_for

pytestmark = pytest.mark.also_on_8_0

CHILDREN = [f"shop.child{i}" for i in range(30)]  # Each prolongs the first opening.
PARENTS_N = 8


@pytest.fixture
def stage(scene):
    made = Stage(scene, servers_n=4, tls=True)
    for server in made.cluster.servers:
        server.append_option(f"slave_parallel_workers={PARENTS_N}\nloose_slave_parallel_type=LOGICAL_CLOCK\n"
                             "loose_slave_preserve_commit_order=ON\n"
                             "innodb_lock_wait_timeout=1\nslave_transaction_retries=200")  # A copy waits for a retry.
    made.set_up(durability="lossless")
    master = made.cluster.master
    master.sql("CREATE TABLE shop.parent (id INT PRIMARY KEY)",
               "INSERT INTO shop.parent VALUES " + ",".join(f"({i})" for i in range(PARENTS_N)))
    for child in CHILDREN:
        master.sql(f"CREATE TABLE {child} (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES shop.parent (id)"
                   " ON DELETE CASCADE)", f"INSERT INTO {child} SELECT id FROM shop.parent")
    made.cluster.wait_caught_up(master, made.cluster.servers[1:])
    return made


def delete_parents(master):
    """In transactions that overlap, so that a replica runs them side by side. It runs its very first one alone."""
    master.sql("CREATE TABLE shop.other (id INT PRIMARY KEY)", "INSERT INTO shop.other VALUES (1)")
    with contextlib.ExitStack() as stack:
        sessions = [stack.enter_context(master.connect(timeout=30)) for _ in range(PARENTS_N)]
        for key, session in enumerate(sessions):
            session.begin()
            session.query(f"DELETE FROM shop.parent WHERE id = {key}")
        for session in sessions:
            session.commit()


def count_children(stage, master, replica):
    stage.cluster.wait_caught_up(master, [replica], 60)
    return sum(replica.value(f"COUNT(*) FROM {child}") for child in CHILDREN)


@pytest.mark.both_mysql_first
def test_restarted_replica(stage):
    master, *_, replica = stage.cluster.servers
    replica.stop()
    delete_parents(master)
    replica.start()
    replica.wait_ready()
    assert count_children(stage, master, replica) == 0


@pytest.mark.mysql_in_full
def test_more_tables_than_open_within_one_attempt(stage):
    replica = stage.cluster.servers[-1]
    with stage.group.paused():
        replica.force(*(f"CREATE TABLE shop.t{i} (id INT PRIMARY KEY)" for i in range(8000)), logged=False)
    test_restarted_replica(stage)


@pytest.mark.only_in_full
def test_old_master(stage):
    old, new, *_ = stage.cluster.servers
    old.kill()
    old.process.wait()
    wait_for("the backup takes writes", 30, new.is_writable)
    delete_parents(new)
    old.start()
    old.wait_ready()
    assert count_children(stage, new, old) == 0


@pytest.mark.only_in_full
def test_rebuilt_replica(stage):
    master, _, donor, copy = stage.cluster.servers
    stage.add_agents()
    with donor.connect(timeout=90) as locker:  # The copy is from before the deletes.
        master.sql("CREATE TABLE shop.gate (id INT PRIMARY KEY)", "INSERT INTO shop.gate VALUES (1)")
        stage.cluster.wait_caught_up(master, [donor])
        locker.begin()
        locker.query("SELECT * FROM shop.gate LOCK IN SHARE MODE")
        master.sql("DELETE FROM shop.gate")
        delete_parents(master)
        stage.group.regent("server", "rebuild", "shop", copy.name, "--from", donor.name, "--yes", seconds=90)
    assert count_children(stage, master, copy) == 0
