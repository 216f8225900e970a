"""Whoever does literally what `regent status` says has a cluster that works again, and loses no acknowledged row.

Each advice is read out of what Regent says at that moment, not out of this file: statements and commands as they stand
there are typed where it says so.
"""
import json
import re

from jepsen.stage import outage
import pymysql
import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import Failure, wait_for

STATEMENT = re.compile(r"(?:STOP|START) (?:SLAVE|REPLICA)(?: (?:IO|SQL)_THREAD)?|SET GLOBAL \w+ = \w+"
                       r"|CHANGE [A-Z ]+ TO (?:MASTER_USE_GTID|\w+_AUTO_POSITION) = \w+")
COMMAND = re.compile(r"regent (failover \w+(?: --accept-loss)?)")


def said_of(stage, server, status=None):
    """All that `regent status` says of a server: its reason, and that of the cluster."""
    status = status or stage.group.status_now()
    row = next(s for s in status["servers"] if s["name"] == server.name)
    about = [status["text"]] if server.name in (status["text"] or "") else []
    return " | ".join([row["reason"] or "", *about])


NO_SOURCE = 1200  # Regent is pointing the server at the master at this very moment.
STILL_RUNS = 1198  # Right only if a plan has started or changed the replication between two typed statements.

# What somebody does to the servers of a cluster, and the statements that Regent must come to advise there. The master
# has rounds of its own: status names its settings only when the replicas are well, and after 10 s Regent sets them.
DAMAGES = [
    {
        "db1": (["SET GLOBAL rpl_semi_sync_master_timeout = 1000",
                 "SET GLOBAL rpl_semi_sync_master_wait_point = AFTER_COMMIT"],
                ["SET GLOBAL rpl_semi_sync_master_wait_point = AFTER_SYNC",
                 "SET GLOBAL rpl_semi_sync_master_timeout = 4294967295"]),
    },
    {
        "db3": (["STOP SLAVE", "CHANGE MASTER TO MASTER_USE_GTID = no"],
                ["STOP SLAVE", "CHANGE MASTER TO MASTER_USE_GTID = slave_pos", "START SLAVE"]),
        "db4": (["SET GLOBAL rpl_semi_sync_slave_enabled = 1", "STOP SLAVE IO_THREAD", "START SLAVE IO_THREAD"],
                []),  # Regent makes it a plain replica again.
    },
    {
        "db1": (["SET GLOBAL rpl_semi_sync_master_enabled = 0", "SET GLOBAL read_only = 1"],
                ["SET GLOBAL read_only = 0", "SET GLOBAL rpl_semi_sync_master_enabled = 1"]),
    },
    {
        "db3": (["STOP SLAVE"], ["START SLAVE"]),
    },
]


def worded(stage, statements):
    """In the words of the servers, and in lower case."""
    text = "\n".join(statements)
    if stage.scene.flavour == "mysql":
        text = text.replace("USE_GTID = no", "AUTO_POSITION = 0").replace("USE_GTID = slave_pos", "AUTO_POSITION = 1")
    return stage.cluster.master.dialect.worded(text).lower().splitlines()


def is_well(status):
    return status["state"] == "ok" and status["lossless"] and not status["plan"]


def has_plan_run(stage, plans_before):
    """True when a plan runs, or has begun or ended since that list was read."""
    return bool(stage.group.status_now()["plan"]) or plans_of(stage) != plans_before


def plans_of(stage):
    plans = json.loads(stage.group.regent("--json", "plan", "list")[1])["plans"]
    return [plan["state"] for plan in plans]


def obey(stage, damage, typed):
    """Types each statement that Regent advises now, where it says so. True when all advice came, and has helped."""
    plans = plans_of(stage)
    status = stage.group.status_now()
    if is_well(status):
        return all(set(advised) <= set(typed[name]) for name, (_, advised) in damage.items())
    for server in stage.cluster.servers:
        statements = STATEMENT.findall(said_of(stage, server, status))
        try:
            server.type(*statements)
        except pymysql.OperationalError as e:
            if e.args[0] != NO_SOURCE and not (e.args[0] == STILL_RUNS and has_plan_run(stage, plans)):
                raise
        typed[server.name] += map(str.lower, statements)
    return False


def do_damage(stage, server, done, advised):
    """Waits for the first advice: a probe between two of the statements gives one for half of the damage."""
    server.sql(*done)
    if advised:
        wait_for(f"{advised[0]} is advised on {server.name}", 15, lambda: advised[0] in said_of(stage, server).lower(),
                 0.1)


@pytest.mark.both_in_full
def test_statements(stage):
    """What somebody set wrong is set right by whoever types what `regent status` says, until it says ok."""
    stage.write(20)
    for lists in DAMAGES:
        damage = {name: [worded(stage, statements) for statements in pair] for name, pair in lists.items()}
        typed = {s.name: [] for s in stage.cluster.servers}
        for name, statements in damage.items():
            do_damage(stage, stage.cluster.server(name), *statements)
        wait_for(lambda t=typed: f"all advice is given, and the cluster is ok; typed was {t}", 45,
                 lambda d=damage, t=typed: obey(stage, d, t), 0.3)
    wait_for("db4 is a plain replica", 15,
             lambda: stage.cluster.server("db4").value("@@GLOBAL.rpl_semi_sync_slave_enabled") == 0)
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


@pytest.mark.mariadb_in_full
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
    other.sql("START SLAVE IO_THREAD")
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
