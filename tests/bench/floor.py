"""The floor of a failover: what the servers' own statements take, without any manager.

A script that is connected already waits until the killed master's socket closes. It then promotes the backup and
attaches an acker, on both servers at once. It proves nothing, and records nothing.

The safe floor has the least that a safe failover adds: the order of its steps, the time between two refusals, a token
on both servers, the first row of the epoch once the acker is there, and a local sync for each of three decisions. It
checks nothing else.
"""
import contextlib
import os
import select
import threading
import time

import pymysql
from jepsen.stage import outage
from jepsen.stage.cluster import TABLE, Cluster, Writer
from jepsen.stage.scene import Scene, wait_for
from verdict import count_lost, expect, preparing

EAGER_TABLE = "shop.eager"
ACKNOWLEDGE = "SET GLOBAL rpl_semi_sync_slave_enabled=1"
REFUSALS_APART_S = 0.003


class EagerClient:
    """Asks the backup for a write every millisecond, so that its own search adds nothing to the time."""

    def __init__(self, cluster):
        self.cluster = cluster
        cluster.master.sql(f"CREATE TABLE {EAGER_TABLE} LIKE {TABLE}")
        cluster.wait_caught_up(cluster.master, [cluster.backup])
        self.writer = Writer(cluster, "eager", period_ms=500, retry_ms=1, table=EAGER_TABLE, only=cluster.backup)

    def first_write_ms(self, fault_us):
        """From the fault to its first acknowledged row. Ends the client."""
        wait_for("the backup takes a write", 30, self.writer.acknowledged_n)
        self.writer.stop()
        rows, secrets = outage.read(self.writer.record), self.cluster.secrets
        count_lost(outage.lost(rows, self.cluster.backup, secrets["writer"], secrets["writer_password"], EAGER_TABLE))
        first_us = outage.acknowledged(rows)[0][1]
        expect(first_us > fault_us, "the backup took a write before the master failed")
        return (first_us - fault_us) / 1000


def _runner(server):
    cursor = server.connect().cursor()

    def run(*statements):
        for statement in statements:
            cursor.execute(server.dialect.worded(statement))
        return cursor.fetchone()

    return run


def _promote(run, dialect):
    run("STOP SLAVE IO_THREAD")
    run(f"SELECT {dialect.WAIT_FOR_POSITION}('{run(dialect.CHANNELS)[dialect.RECEIVED]}', 5)", "STOP SLAVE",
        "SET GLOBAL rpl_semi_sync_slave_enabled=0", "SET GLOBAL rpl_semi_sync_master_enabled=1")


def _prepare_plain(cluster):
    """Returns the function that attaches the acker."""
    run = _runner(cluster.servers[2])
    return lambda: run("STOP SLAVE", ACKNOWLEDGE, f"CHANGE MASTER TO master_port={cluster.backup.port}", "START SLAVE")


def _prepare_chained(cluster):
    """The same where it follows the backup. MariaDB would let it wait 100 ms for the end of its old connection."""
    backup, acker, replica = cluster.servers[1:]
    cluster.attach(acker, backup, acker=False)
    dump = wait_for("the acker is attached", 10, lambda: backup.sql(
        "SELECT ID FROM information_schema.PROCESSLIST WHERE COMMAND LIKE 'Binlog Dump%'"))[0]["ID"]
    cluster.attach(replica, backup, acker=False)
    at_acker, at_backup = _runner(acker), _runner(backup)

    def attach():
        at_acker("STOP SLAVE IO_THREAD")
        with contextlib.suppress(pymysql.OperationalError):  # It may have ended by itself.
            at_backup(f"KILL {dump}")
        at_acker(ACKNOWLEDGE, "START SLAVE IO_THREAD")

    return attach


def _at_once(first, second):
    other = threading.Thread(target=first)
    other.start()
    second()
    other.join()


def _prepare_fastest(cluster, attach):
    at_backup = _runner(cluster.backup)

    def promote_and_open():
        _promote(at_backup, cluster.backup.dialect)
        at_backup("SET GLOBAL read_only=0")

    return lambda: _at_once(attach, promote_and_open)


def _await_acker(run):
    """A row that is written before the acker has attached may never be acknowledged."""
    wait_for("the acker is attached", 10,
             lambda: run("SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_%_clients'")["Value"] == "1", 0.001)


def _prepare_safe(cluster, attach, log):
    at_backup, at_acker = _runner(cluster.backup), _runner(cluster.servers[2])
    cluster.master.sql("CREATE TABLE shop.floor (id INT PRIMARY KEY)")
    cluster.wait_caught_up(cluster.master, cluster.servers[1:])
    for run in at_backup, at_acker:
        run(f"SET GLOBAL {cluster.backup.dialect.CLOSED}=0", "SET GLOBAL read_only=1", "SET sql_log_bin=0")
    revoke = ("INSERT INTO shop.floor VALUES (1)", "STOP SLAVE IO_THREAD")

    def decide():
        os.pwrite(log.fileno(), b"1", 0)
        os.fdatasync(log)

    def steps():
        time.sleep(REFUSALS_APART_S)
        decide()
        _at_once(lambda: at_acker(*revoke), lambda: at_backup(*revoke))
        decide()
        _promote(at_backup, cluster.backup.dialect)
        attach()
        _await_acker(at_backup)
        at_backup("SET sql_log_bin=1", "INSERT INTO shop.floor VALUES (2)")
        decide()
        at_backup("SET GLOBAL read_only=0")

    decide()
    return steps


def _fail_over(scene, is_chained, rows, log):
    cluster = Cluster(scene)
    cluster.start()
    attach = _prepare_chained(cluster) if is_chained else _prepare_plain(cluster)
    steps = _prepare_safe(cluster, attach, log) if log else _prepare_fastest(cluster, attach)
    client, writer = EagerClient(cluster), Writer(cluster, only=cluster.master)
    watch = cluster.master.connect()
    wait_for(f"the writer has {rows} rows", 60, lambda: writer.acknowledged_n() >= rows)
    fault_us = time.monotonic_ns() // 1000
    cluster.master.kill()
    select.select([watch._sock], [], [], 10)
    steps()
    return client.first_write_ms(fault_us)


def floor_ms(flavour, is_chained, rows, is_safe=False):
    """From the kill to the first acknowledged write. 'is_chained': the next acker follows the backup already."""
    with preparing(), Scene("floor", flavour=flavour) as scene, open(scene.path("decisions"), "wb") as log:
        return _fail_over(scene, is_chained, rows, log if is_safe else None)


def acker_floor_ms():
    """From the kill of the acker until a replica has taken its place and acknowledged a write."""
    with preparing(), Scene("floor") as scene:
        cluster = Cluster(scene, servers_n=3)
        cluster.start()
        at_master, at_replica = _runner(cluster.master), _runner(cluster.servers[2])
        began = time.monotonic()
        cluster.backup.kill()
        cluster.backup.process.wait()
        at_replica("STOP SLAVE IO_THREAD", ACKNOWLEDGE, "START SLAVE IO_THREAD")
        at_master(f"INSERT INTO {TABLE} VALUES (1, 0, 'floor')")
        return (time.monotonic() - began) * 1000
