"""A power cut takes the end of an acker's relay log, which is not synced (A10). Here the server is killed, and its
files are then cut as the disk might have left them."""
import json
import pathlib

import pytest
from fixtures import variant
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import wait_for

pytestmark = pytest.mark.also_on_8_0

ROWS_N, WHOLE_N = 60, 40


@pytest.fixture
def pair(scene):
    stage = Stage(scene, servers_n=2)
    stage.cluster.backup.append_option("slave_parallel_workers=4")
    return stage


def set_up(stage, durability):
    stage.set_up(durability=durability, probe="100ms")
    master, acker = stage.cluster.servers[:2]
    assert acker.value("@@sync_relay_log") > 1
    master.sql("CREATE TABLE shop.notes (id INT PRIMARY KEY, note TEXT)")
    stage.cluster.wait_caught_up(master, [acker])
    return master, acker


def ids(server):
    return [row["id"] for row in server.sql("SELECT id FROM shop.notes ORDER BY id")]


def hold_applier(stage, acker):
    """Unseen by the managers, which start() brings back: a stop by hand that they record would outlast the restart."""
    stage.group.stop()
    acker.sql("STOP SLAVE SQL_THREAD")


def cut_power(stage, servers, is_executed=False, loses_place=False):
    """The acker's relay log then ends within the row after WHOLE_N. 'loses_place': the file in which MariaDB notes the
    applier's place names a relay log that is deleted. The cluster is left paused."""
    master, acker = stage.cluster.servers
    stage.group.regent("cluster", "pause", "shop")
    if not is_executed:
        hold_applier(stage, acker)
    master.sql(*(f"INSERT INTO shop.notes VALUES ({i}, CONCAT('row-', {i}, '.'))" for i in range(ROWS_N)))
    if is_executed:
        stage.cluster.wait_caught_up(master, [acker])
    for server in servers:
        server.kill()
        server.process.wait()
    last = max(pathlib.Path(acker.data).glob("relay.0*"))
    events = last.read_bytes()
    last.write_bytes(events[:events.index(f"row-{WHOLE_N}.".encode())])
    if loses_place:
        pathlib.Path(acker.data, "relay-log.info").write_text("5\n./relay.000000\n4\n\n0\n0\n")


def start(stage, servers):
    for manager in stage.group.managers:
        if not manager.is_running():
            manager.start()
    for server in servers:
        server.start()
    for server in servers:
        server.wait_ready()
    names = [server.name for server in servers]
    stage.group.wait_cluster(lambda c: all(s["read_only"] and s["health"] != "unreachable" for s in c["servers"]
                                           if s["name"] in names), "they are read again")
    stage.group.regent("cluster", "resume", "shop")


def accept_loss(stage):
    return "".join(stage.group.regent("failover", "shop", "--accept-loss", "--yes", check=False, seconds=60)[1:])


def failed_plans(stage):
    plans = json.loads(stage.group.regent("--json", "plan", "list")[1])["plans"]
    return [plan for plan in plans if plan["state"] == "failed"]


@pytest.mark.parametrize("case", [variant("acker"), variant("executed"), "all"])
@pytest.mark.both_in_full
def test_acker_can_execute_what_it_acknowledges_afterwards(pair, case):
    master, acker = set_up(pair, "lossless")
    servers = [master, acker] if case == "all" else [acker]
    cut_power(pair, servers, is_executed=case == "executed")
    start(pair, servers)
    pair.write(20)
    status = pair.wait_whole(master, acker)
    assert status["lossless"] and status["epoch"] == 1
    assert pair.finish_undisturbed() == []
    assert ids(acker) == list(range(ROWS_N))


@pytest.mark.only_in_full
def test_accepted_loss_keeps_each_whole_transaction(pair):
    master, acker = set_up(pair, "prefer-lossless")
    cut_power(pair, [master, acker])
    start(pair, [acker])
    assert not acker.is_writable()
    pair.group.regent("failover", "shop", "--accept-loss", "--yes", seconds=60)
    assert acker.is_writable() and ids(acker) == list(range(WHOLE_N))
    assert acker.value("@@slave_parallel_workers") == 4


@pytest.mark.parametrize("candidate", ["db2", "db3"])
@pytest.mark.only_in_full
def test_accepted_loss_keeps_a_relay_log_that_outlasts_the_time_of_its_step(scene, candidate):
    stage = Stage(scene, servers_n=3)
    master, acker = set_up(stage, "prefer-lossless")
    replica = stage.cluster.servers[2]
    stage.group.regent("cluster", "pause", "shop")
    hold_applier(stage, acker)
    replica.kill()
    slow = f"INSERT INTO shop.notes VALUES ({{}}, SLEEP(IF(@@port = {acker.port}, 0.2, 0)))"
    master.sql("SET binlog_format = STATEMENT", *map(slow.format, range(ROWS_N)))
    for server in (master, acker, replica):
        server.append_option("binlog_format=MIXED")
        server.append_option("slave_parallel_workers=0")
        server.kill()
        server.process.wait()
    start(stage, [acker, replica])
    stage.group.regent("failover", "shop", "--to", candidate, "--accept-loss", "--yes", seconds=60)
    promoted = acker if candidate == acker.name else replica
    assert promoted.is_writable() and ids(promoted) == list(range(ROWS_N))


@pytest.mark.only_in_full
def test_accepted_loss_waits_for_a_long_statement_on_the_acker(scene):
    stage = Stage(scene, servers_n=3)
    master, acker = set_up(stage, "prefer-lossless")
    replica = stage.cluster.servers[2]
    stage.group.regent("cluster", "pause", "shop")
    replica.sql("STOP SLAVE IO_THREAD")
    master.sql("SET binlog_format = STATEMENT",
               f"INSERT INTO shop.notes VALUES (0, SLEEP(IF(@@port = {acker.port}, 20, 0)))")
    master.kill()
    stage.group.regent("failover", "shop", "--to", replica.name, "--accept-loss", "--yes", seconds=60)
    assert replica.is_writable() and ids(replica) == [0]


@pytest.mark.only_in_full
def test_candidate_is_made_durable(scene):
    """On MariaDB the documented control account may not change InnoDB's setting."""
    stage = Stage(scene, servers_n=3)
    _, backup = set_up(stage, "lossless")
    backup.sql("SET GLOBAL sync_binlog = 0, GLOBAL innodb_flush_log_at_trx_commit = 2")
    stage.write(20)
    stage.fault("kill")
    stage.wait_replaced()
    assert backup.value("@@sync_binlog") == 1
    assert backup.value("@@innodb_flush_log_at_trx_commit") == (1 if scene.flavour == "mysql" else 2)
    assert stage.finish_under(backup) == []


@pytest.mark.only_in_full
def test_master_opens_before_a_long_relay_log_is_executed(pair):
    master, acker = set_up(pair, "lossless")
    pair.group.regent("cluster", "pause", "shop")
    hold_applier(pair, acker)
    slow = "INSERT INTO shop.notes VALUES ({}, SLEEP(IF(@@GLOBAL.read_only, 0.3, 0)))"
    master.sql("SET binlog_format = STATEMENT", *map(slow.format, range(1000)))
    acker.append_option("binlog_format=MIXED")
    for server in (master, acker):
        server.kill()
    start(pair, [master, acker])
    wait_for("the master is open", 40, master.is_writable)
    assert len(ids(acker)) < 1000 and failed_plans(pair) == []


@pytest.mark.mariadb_in_full
def test_relay_log_that_cannot_be_opened(pair):
    """Under its master it is discarded. Without one it is kept, and the advice leads to its rows."""
    master, acker = set_up(pair, "prefer-lossless")
    cut_power(pair, [master, acker], loses_place=True)
    start(pair, [master, acker])
    pair.wait_whole(master, acker)
    master.sql("DELETE FROM shop.notes", "FLUSH BINARY LOGS")
    pair.cluster.wait_caught_up(master, [acker])
    cut_power(pair, [master, acker], loses_place=True)
    start(pair, [acker])
    assert "delete relay-log.info" in accept_loss(pair) and not acker.is_writable()
    pair.group.regent("cluster", "pause", "shop")
    pathlib.Path(acker.data, "relay-log.info").unlink()
    acker.stop()
    start(pair, [acker])
    accept_loss(pair)
    assert acker.is_writable() and ids(acker) == list(range(WHOLE_N))


@pytest.mark.mysql_in_full
@pytest.mark.parametrize("is_torn", [False, True], ids=["short", "torn"])
def test_received_position_is_not_believed(pair, is_torn):
    """A start just before the power cut has copied that position into a new file."""
    master, acker = set_up(pair, "prefer-lossless")
    pair.group.regent("cluster", "pause", "shop")
    acker.sql("STOP SLAVE SQL_THREAD")
    last = max(pathlib.Path(acker.data).glob("relay.0*"))
    master.sql("INSERT INTO shop.notes VALUES (1, '')")
    kept = last.read_bytes()
    master.sql("INSERT INTO shop.notes VALUES (2, '')")
    master.kill()
    acker.kill()
    acker.start()
    acker.wait_ready()
    acker.kill()
    last.write_bytes(last.read_bytes()[:len(kept) + (30 if is_torn else 0)])
    start(pair, [acker])
    said = accept_loss(pair)
    if is_torn and not acker.is_writable():  # Newer versions cut the tear off as they start.
        assert "then RESET" in said
        acker.sql("RESET SLAVE")
        accept_loss(pair)
    assert acker.is_writable() and ids(acker) == [1], said
