"""Whoever does literally what `regent status` says has a cluster that works again, and loses no acknowledged row.

Each advice is read out of what Regent says at that moment, not out of this file: statements and commands as they stand
there are typed where it says so.
"""
import re

from jepsen.stage import outage
import pymysql
import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import Failure, wait_for

STATEMENT = re.compile(r"(?:STOP|START) SLAVE(?: (?:IO|SQL)_THREAD)?|SET GLOBAL \w+ = \w+"
                       r"|CHANGE MASTER TO MASTER_USE_GTID = slave_pos")
COMMAND = re.compile(r"regent (failover \w+(?: --accept-loss)?)")


def said_of(stage, server):
    """All that Regent says of a server now: its reason, that of the cluster, and why its reign is not proven."""
    status = stage.group.status_now()
    row = next(s for s in status["servers"] if s["name"] == server.name)
    proofs = [e["text"] for e in stage.group.events() if e["kind"] in ("reign.unproven", "reign.proven")]
    about = [t for t in [status["text"], *proofs[-1:]] if f"{server.name}: " in (t or "") or server.name in (t or "")]
    return " | ".join([row["reason"] or "", *about])


# What somebody does to the servers of a cluster, and the statements that Regent must come to advise there.
NO_SOURCE = 1200  # Regent is pointing the server at the master at this very moment.
DAMAGES = [
    {
        "db1": (["SET GLOBAL rpl_semi_sync_master_timeout = 1000",
                 "SET GLOBAL rpl_semi_sync_master_wait_point = AFTER_COMMIT"],
                ["SET GLOBAL rpl_semi_sync_master_timeout = 4294967295",
                 "SET GLOBAL rpl_semi_sync_master_wait_point = AFTER_SYNC"]),
        "db3": (["STOP SLAVE", "CHANGE MASTER TO MASTER_USE_GTID = no"],
                ["STOP SLAVE", "CHANGE MASTER TO MASTER_USE_GTID = slave_pos", "START SLAVE"]),
        "db4": (["SET GLOBAL rpl_semi_sync_slave_enabled = 1", "STOP SLAVE IO_THREAD", "START SLAVE IO_THREAD"],
                []),  # Regent makes it a plain replica again.
    },
    {
        "db1": (["SET GLOBAL rpl_semi_sync_master_enabled = 0", "SET GLOBAL read_only = 1"],
                ["SET GLOBAL rpl_semi_sync_master_enabled = 1", "SET GLOBAL read_only = 0"]),
        "db3": (["STOP SLAVE"], ["START SLAVE"]),
    },
]


def is_well(stage):
    status = stage.group.status_now()
    return status["state"] == "ok" and status["lossless"] and not status["plan"]


def obey(stage, typed):
    """Types each statement that Regent advises now, where it says so. True when the cluster is well."""
    if is_well(stage):
        return True
    for server in stage.cluster.servers:
        statements = STATEMENT.findall(said_of(stage, server))
        try:
            server.sql("DO 0", *statements)
        except pymysql.OperationalError as e:
            if e.args[0] != NO_SOURCE:
                raise
        typed[server.name] += statements
    return False


def test_statements(stage):
    """What somebody set wrong is set right by whoever types what `regent status` says, until it says ok."""
    stage.write(20)
    for damage in DAMAGES:
        typed = {s.name: [] for s in stage.cluster.servers}
        for name, (done, _) in damage.items():
            stage.cluster.server(name).sql(*done)
        wait_for("the damage is seen", 15, lambda: not is_well(stage))
        wait_for(lambda t=typed: f"the cluster is ok; typed was {t}", 30, lambda t=typed: obey(stage, t), 0.5)
        for name, (_, advised) in damage.items():
            assert set(advised) <= set(typed[name]), (name, typed)
    assert stage.cluster.server("db4").value("@@GLOBAL.rpl_semi_sync_slave_enabled") == 0
    stage.write(20)
    assert stage.finish_undisturbed() == []


@pytest.fixture
def pair(scene):
    """Three servers, of which only the backup receives; and it does not execute what it receives."""
    stage = Stage(scene, servers_n=3)
    try:
        stage.set_up()
        yield stage
    except Failure:
        print(stage.describe())
        raise


def test_last_copy_in_a_relay_log(pair):
    """Master and backup die together, and the backup comes back: what was acknowledged is in its relay log only."""
    stage, (master, acker, other) = pair, pair.cluster.servers
    other.sql("STOP SLAVE IO_THREAD")
    reader = acker.connect(timeout=50)
    reader.cursor().execute("LOCK TABLES shop.writes READ")
    stage.write(50)
    stage.writer.stop()
    for server in (master, acker):
        server.kill()
        server.process.wait()
    acker.start()
    acker.wait_ready()
    wait_for(lambda: f"a command is advised; Regent says: {said_of(stage, acker)}", 15,
             lambda: COMMAND.search(said_of(stage, acker)))
    text = said_of(stage, acker)
    assert not STATEMENT.search(text), text
    commands = COMMAND.findall(text)
    stage.group.regent(*commands[0].split(), "--yes", seconds=60)
    assert acker.is_writable()
    secrets = stage.cluster.secrets
    rows = outage.read(stage.writer.record)
    assert len(outage.acknowledged(rows)) >= 50
    assert outage.lost(rows, acker, secrets["writer"], secrets["writer_password"], "shop.writes") == []
