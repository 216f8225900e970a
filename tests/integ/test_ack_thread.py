"""MariaDB's master deadlocks when its only acker comes and goes before the thread that reads acknowledgements has woken
up. The old dump thread waits for that thread, and each new one of the same replica waits for the old one."""
import contextlib
import ctypes
import os
import signal
import struct

import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.cluster import Writer
from jepsen.stage.scene import wait_for

PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT, WAIT_FOR_THREAD = 17, 0x4206, 0x4207, 0x40000000
COM_BINLOG_DUMP, DUMP_NON_BLOCK = 18, 1
ACK_THREAD = "SELECT thread_os_id, processlist_state FROM performance_schema.threads WHERE name LIKE '%ack_receiver'"


@contextlib.contextmanager
def starved(thread):
    """As on a host without a free processor."""
    ptrace = ctypes.CDLL(None).ptrace
    assert ptrace(PTRACE_SEIZE, thread, 0, 0) == 0 and ptrace(PTRACE_INTERRUPT, thread, 0, 0) == 0
    os.waitpid(thread, WAIT_FOR_THREAD)
    try:
        yield
    finally:
        ptrace(PTRACE_DETACH, thread, 0, 0)


def make_slow_to_wake(master, thread):
    """As on a busy host: it gets the processor only when the thread that has woken it waits."""
    processor = {min(os.sched_getaffinity(0))}
    for each in map(int, os.listdir(f"/proc/{master.process.pid}/task")):
        with contextlib.suppress(ProcessLookupError):
            os.sched_setaffinity(each, processor)
            os.sched_setscheduler(each, os.SCHED_FIFO, os.sched_param(1 if each == thread else 2))


def wait_ackers(master, n):
    wait_for(f"{n} ackers", 30, lambda: master.status("Rpl_semi_sync_master_clients") == str(n))


@pytest.mark.mariadb_in_full
@pytest.mark.parametrize("is_busy", [False, True])
def test_a_pair_writes_again(scene, is_busy):
    if is_busy and os.geteuid() != 0:
        pytest.skip("only root can give threads a priority")
    stage = Stage(scene, servers_n=2)
    master, acker = stage.cluster.servers
    master.append_option("performance_schema=1")
    stage.set_up(durability="lossless")
    with stage.group.paused():
        acker.sql("STOP SLAVE IO_THREAD")
        wait_for("the thread sleeps", 30, lambda: "slave connection" in master.sql(ACK_THREAD)[0]["processlist_state"])
        if is_busy:
            make_slow_to_wake(master, master.sql(ACK_THREAD)[0]["thread_os_id"])
        with starved(master.sql(ACK_THREAD)[0]["thread_os_id"]):
            acker.sql("START SLAVE IO_THREAD")
            wait_ackers(master, 1)
            wait_for("it receives", 30, lambda: acker.slave()["Slave_IO_Running"] == "Yes")
            acker.sql("STOP SLAVE IO_THREAD", "START SLAVE IO_THREAD")
            wait_ackers(master, 0)
        writer = Writer(stage.cluster, name="blocked", only=master)
        wait_for("a commit waits", 30, lambda: master.status("Rpl_semi_sync_master_wait_sessions") != "0")
        assert writer.acknowledged_n() == 0
    wait_for("writes resume", 40, lambda: writer.acknowledged_n() > 10)
    writer.stop()
    assert master.status("Rpl_semi_sync_master_no_tx") == "0"
    stage.cluster.check(master)


def come_and_go(master, server_id):
    """As a semi-sync replica whose first request is refused."""
    session = master.connect()
    session.query("SET @rpl_semi_sync_slave = 1, @master_binlog_checksum = 'NONE', @mariadb_slave_capability = 4")
    session._execute_command(COM_BINLOG_DUMP, struct.pack("<IHI", 4, DUMP_NON_BLOCK, server_id))
    wait_for("its thread waits", 30, lambda: "finalize termination" in str(master.sql("SHOW PROCESSLIST")))
    session.close()


@pytest.mark.mariadb_in_full
def test_a_candidate_gets_its_acker(scene):
    stage = Stage(scene, servers_n=3)
    master, candidate, acker = stage.cluster.servers
    candidate.append_option("performance_schema=1")
    stage.set_up(durability="lossless")
    account = f"ALTER USER '{stage.cluster.secrets['replication']}' ACCOUNT"
    candidate.sql(f"{account} LOCK", logged=False)
    master.kill()
    wait_for("it waits for its acker", 30, lambda: "slave connection" in str(candidate.sql(ACK_THREAD)))
    for manager in stage.group.managers:  # They would end the deadlock before it is complete.
        manager.process.send_signal(signal.SIGSTOP)
    with starved(candidate.sql(ACK_THREAD)[0]["thread_os_id"]):
        come_and_go(candidate, acker.value("@@server_id"))
    candidate.sql(f"{account} UNLOCK", logged=False)
    for manager in stage.group.managers:
        manager.process.send_signal(signal.SIGCONT)
    stage.group.wait_cluster(lambda c: c["epoch"] > 1 and c["lossless"], "the failover ends", 60)
    assert candidate.is_writable() and candidate.status("Rpl_semi_sync_master_no_tx") == "0"
