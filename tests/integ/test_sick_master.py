"""Masters that answer and commit nothing: replaced when it lasts, and only then (S6). Full disks: test_disk_full.py."""
import contextlib
import json
import signal
import time

import pytest
from jepsen.nemesis.disk import slow_syncs
from jepsen.nemesis.faults import Stage, is_closed
from jepsen.nemesis.namespaces import CELL_ADDRESS, WORLD_ADDRESS
from jepsen.stage.scene import binary, wait_for
from pymysql.constants.COMMAND import COM_QUERY
from sql import numbers

pytestmark = pytest.mark.both_in_full

WRITE_TIMEOUT_S = 2
DUE_S = WRITE_TIMEOUT_S + 3  # With the time in which managers begin to look.
BACKUP_LOCK = {"mariadb": ["BACKUP STAGE START", "BACKUP STAGE BLOCK_COMMIT"], "mysql": ["FLUSH TABLES WITH READ LOCK"]}


@pytest.fixture
def three(scene):
    stage = Stage(scene, servers_n=3)
    for server in stage.cluster.servers:
        server.env = {"LD_PRELOAD": binary("stall.so"), "REGENT_STALL_FILE": scene.path(server.name + ".stall")}
    return stage


def stalled(server):
    return slow_syncs(server.scene.path(server.name + ".stall"))


@contextlib.contextmanager
def stalled_between_commits(stage):
    """A commit that has just synced its binary log may wait for a page whose write hangs. MariaDB then shows no status,
    so the probes hang too, which is another fault (docs/operate/rare-failures.md)."""
    master, writer = stage.cluster.master, stage.writer.process
    writer.send_signal(signal.SIGSTOP)
    try:
        wait_for("the last commit has ended", 30,
                 lambda: not master.sql("SELECT 1 FROM information_schema.PROCESSLIST WHERE INFO LIKE 'INSERT%'"))
        with stalled(master):
            writer.send_signal(signal.SIGCONT)
            yield
    finally:
        writer.send_signal(signal.SIGCONT)


def explained(stage, words):
    def ask():
        return stage.group.regent("--json", "explain", "shop", check=False)[1]

    return json.loads(wait_for(lambda: f"explain says '{words}': {ask()}", 30,
                               lambda: next((said for said in [ask()] if words in said), None)))


def expect_replacement_while_stalled(stage):
    stage.write(20)
    stage.group.wait_cluster(lambda c: c["verdict"] == "ok", "the master is well")
    with stalled_between_commits(stage):
        stage.group.wait_cluster(lambda c: c["epoch"] > 1, "the master is replaced", 30)
        stage.wait_replaced()
        stage.write(20)


def test_stalled_master_is_replaced_and_rejoins(three):
    old, new, _ = three.cluster.servers
    three.set_up(durability="lossless", write_timeout=f"{WRITE_TIMEOUT_S}s")
    three.write(20)

    with old.connect() as job:
        for statement in BACKUP_LOCK[three.scene.flavour]:
            job.query(statement)
        time.sleep(DUE_S)
        assert not explained(three, "never for a lock")["acts"]
    three.write(20)

    with old.connect(timeout=60) as job:  # A huge commit looks like a stall.
        job.cursor().execute("BEGIN")
        job.cursor().execute(f"INSERT INTO shop.writes SELECT seq + 1e9, 0, '' FROM {numbers(20000)}")
        with stalled_between_commits(three):
            time.sleep(DUE_S)
            assert not explained(three, f"hang for {WRITE_TIMEOUT_S + 20} s")["acts"]
        job.cursor().execute("ROLLBACK")
    three.write(20)
    assert three.group.status_now()["epoch"] == 1

    expect_replacement_while_stalled(three)
    assert "unusable" in three.group.regent("events")[1]
    three.wait_whole(new, old)
    assert "db1" in three.group.regent("salvage", "list")[1]
    assert not three.finish_under(new)


@pytest.mark.mariadb_in_full
def test_workers_that_wait_for_a_lock_are_not_taken_for_a_bad_disk(three):
    locked = three.cluster.servers[2]
    locked.append_option("slave_parallel_threads=8")
    three.set_up(durability="lossless", write_timeout=f"{WRITE_TIMEOUT_S}s")
    with locked.connect() as job:
        job.query("LOCK TABLES shop.writes READ")
        expect_replacement_while_stalled(three)


@pytest.mark.only_in_full
def test_stall_is_noticed_before_any_write_reaches_its_commit(three):
    """The sleep stands for a latch that one of InnoDB's threads holds while it waits for the disk."""
    old, new, _ = three.cluster.servers
    three.set_up(durability="lossless", write_timeout=f"{WRITE_TIMEOUT_S}s")
    with old.connect() as job, old.connect() as other:
        job._execute_command(COM_QUERY, "INSERT INTO shop.writes VALUES (1e9, SLEEP(100), '')")
        other.query("BEGIN")
        other.query("INSERT INTO shop.writes VALUES (1e9 + 1, 0, '')")
        time.sleep(2 * DUE_S)
        assert "unusable" not in three.group.regent("events")[1]
        with stalled(old):
            other.query("INSERT INTO shop.writes VALUES (1e9 + 2, 0, '')")
            wait_for("the master is replaced", 40, new.is_writable)


@pytest.mark.only_in_full
def test_stalled_master_without_a_fence_waits_for_the_operator(three):
    old = three.cluster.master
    three.cluster.start()
    old.sql("SET GLOBAL rpl_semi_sync_master_enabled=0")
    three.cluster.attach(three.cluster.backup, old, acker=False)
    three.group.start()
    three.group.add_cluster(three.cluster.file(durability="async", write_timeout=f"{WRITE_TIMEOUT_S}s"))
    three.group.wait_ok("db1")
    three.write(20)
    with stalled_between_commits(three):
        said = explained(three, "writes could be lost")
        assert "regent failover shop --accept-loss" in said["next"] and not said["plan"]
        assert three.group.regent("failover", "shop", "--yes", check=False)[0] != 0
        assert "cannot be made read-only" in "".join(three.group.regent("switchover", "shop", "--yes", check=False)[1:])
        three.group.regent("failover", "shop", "--to", "db2", "--accept-loss", "--yes")
        three.wait_replaced()
        three.write(20)
    wait_for("the old master is closed", 30, lambda: is_closed(old, three.cluster.secrets["writer"]))


@pytest.mark.only_in_full
def test_stalled_acker_is_replaced_and_its_master_is_not(three):
    master, backup, other = three.cluster.servers
    three.cluster.start()
    master.sql("REVOKE PROCESS ON *.* FROM regent@'%'")  # As in the first release.
    three.group.start()
    three.group.add_cluster(three.cluster.file(durability="lossless"))
    three.group.wait_ok("db1")
    three.write(20)
    # Such an account sees no commit hang, and its probes must not fail for asking.
    with stalled_between_commits(three):
        for _ in range(10):
            time.sleep(0.2)
            assert "query failed" not in str(three.verdict())
    backup.sql("SET GLOBAL sync_relay_log = 1")  # Without it, an acker whose syncs hang still acknowledges.
    with stalled(backup):
        three.write(50)
        assert other.status("Rpl_semi_sync_slave_status") == "ON"
    assert three.wait_whole(master, backup)["epoch"] == 1
    assert not three.finish_undisturbed()


@pytest.mark.only_in_full
def test_master_that_no_replica_reaches_is_replaced(world, scene):
    cell = world.cell()
    scene.at_close(cell.close)
    stage = Stage(scene, host=WORLD_ADDRESS, servers_n=3)
    for server in stage.cluster.servers[1:]:
        server.move_into(CELL_ADDRESS, cell.fd)
    stage.set_up(durability="lossless", write_timeout=f"{WRITE_TIMEOUT_S}s")
    stage.write(20)
    cell.cut(stage.cluster.master.port)
    stage.wait_replaced()
    stage.write(20)
    assert stage.group.status_now()["epoch"] == 2  # At the first attempt.
    cell.heal()
    stage.wait_whole(stage.cluster.backup, stage.cluster.master)
    assert not stage.finish_under(stage.cluster.backup)


@pytest.mark.only_in_full
def test_a_backup_that_is_cut_off_leaves_no_connection_behind(world, scene):
    """The master would count it as a stranger's for minutes, and no failover would be safe meanwhile."""
    cell = world.cell()
    scene.at_close(cell.close)
    stage = Stage(scene, host=WORLD_ADDRESS, servers_n=3)
    master, backup, other = stage.cluster.servers
    backup.move_into(CELL_ADDRESS, cell.fd)
    stage.cluster.give_own_accounts()
    stage.set_up(durability="prefer-lossless")
    wait_for("the backup has its own account", 30, lambda: master.sql(
        f"SELECT 1 FROM information_schema.PROCESSLIST WHERE USER LIKE '%-{backup.name}'"))
    stage.write(20)
    cell.cut(master.port)
    stage.group.wait_cluster(lambda c: c["backup"] == other.name, "the other replica is the backup", 30)
    wait_for("the dead connection is ended", 15, lambda: master.status("Rpl_semi_sync_master_clients") == "1")
    stage.write(200)
    assert not {"reign.unproven", "reign.degraded"} & {event["kind"] for event in stage.group.events()}
    cell.heal()
    stage.wait_whole(master, backup)
    assert not stage.finish_undisturbed()
