#!/usr/bin/python3
"""The outage that `regent status` expects, beside the real one when the master is killed right afterwards.

    make bench-forecast [FLAVOUR=mysql] [SCENARIO=running,ended,...] [BACKLOGS=2,10,30]

Prints one line for each scenario and backlog (in seconds). The goal is a ratio from 0.5 to 2:
    SCENARIO FLAVOUR forecast_ms= outage_ms= ratio= transactions= lost=

    running     the load lasts until the kill
    ended       it has ended some seconds before
    blocked     the backlog has built up behind a lock, which was released some seconds before
    acker       the candidate keeps up, and the next acker of a lossless cluster does not; only MariaDB waits for that
    leader      the forecast is that of a manager that has just become leader
    sysbench    as blocked, with the load and the parallel appliers of sysbench_load.py

Except with sysbench, transactions are slow because they wait (slow_load.py). Exit codes: verdict.py.
"""
import contextlib
import os
import shutil
import sys
import time

sys.path[:0] = [os.path.abspath(os.path.join(__file__, "../../..", folder)) for folder in ("", "tests/lib")]

import sysbench_load  # noqa: E402
from floor import EagerClient  # noqa: E402
from jepsen.nemesis.faults import Stage  # noqa: E402
from jepsen.stage.cluster import WRITER  # noqa: E402
from jepsen.stage.scene import Scene, wait_for  # noqa: E402
from measure import FLAVOUR, numbers, ratio, words  # noqa: E402
from slow_load import TABLE, SlowLoad  # noqa: E402
from verdict import expect, judge, part, require  # noqa: E402

SCENARIOS = ("running", "ended", "blocked", "acker", "leader", "sysbench")
FILL_S, SETTLE_S, PER_S = 5, 2, 50


def wait_forecast(stage, least_s=0):
    def read():
        forecast = (stage.group.status_now()["failover"] or {}).get("forecast")
        return forecast and (forecast["outage_ms"] or -1) >= least_s * 1000 and forecast

    return wait_for(f"a forecast of {least_s} s or more", 120, read, 0.1)


@contextlib.contextmanager
def locked(replicas, table):
    with contextlib.ExitStack() as sessions:
        for replica in replicas:
            sessions.enter_context(replica.connect()).cursor().execute(f"LOCK TABLES {table} READ")
        yield


def fill_slowly(stage, scenario, backlog_s):
    replicas = stage.cluster.servers[2 if scenario == "acker" else 1:]
    cost_s = (1 + backlog_s / FILL_S) / PER_S
    load = SlowLoad(stage.cluster, replicas, cost_s, PER_S)
    if scenario == "blocked":
        with locked(replicas, TABLE):
            load.start()
            wait_for("the backlog", 120, lambda: load.acknowledged_n * cost_s >= backlog_s + SETTLE_S)
    else:
        load.start()
        wait_forecast(stage, backlog_s + (SETTLE_S if scenario == "ended" else 0))
    if scenario in ("ended", "blocked"):
        load.stop()
        time.sleep(SETTLE_S)
    if scenario == "leader":
        stage.group.wait_leader().kill()
        stage.group.wait_leader()
    return load


def fill_by_sysbench(stage, backlog_s):
    """The backlog is what the master commits in that time; the replicas may need more or less."""
    sysbench_load.fill(stage.cluster)
    with locked(stage.cluster.servers[1:], "sbtest.sbtest1"):
        sysbench_load.run(stage.cluster, backlog_s + SETTLE_S)
    time.sleep(SETTLE_S)


def run(scenario, backlog_s):
    with Scene("bench", flavour=FLAVOUR) as scene:
        stage = Stage(scene, servers_n=3)
        if scenario == "sysbench":
            sysbench_load.set_options(stage.cluster)
        stage.set_up(durability="lossless", timeout="3s")
        client, backup = EagerClient(stage.cluster), stage.cluster.backup
        if scenario == "sysbench":
            fill_by_sysbench(stage, backlog_s)
            load, position = None, stage.cluster.master.position()
        else:
            load = fill_slowly(stage, scenario, backlog_s)
        forecast = wait_forecast(stage)
        stage.fault("kill")
        wait_for("the backup takes a write", 60 + 4 * backlog_s, client.writer.acknowledged_n, 0.5)
        outage_ms = client.first_write_ms(stage.fault_us)
        lost = load.count_missing(backup) if load else int(not backup.has_applied(position))
        expect(lost == 0, f"{scenario}: the new master lacks acknowledged transactions")
        print(f"{scenario} {FLAVOUR} forecast_ms={forecast['outage_ms']} outage_ms={outage_ms:.0f} ratio="
              f"{ratio(forecast['outage_ms'], outage_ms)} transactions={forecast['transactions']} lost={lost}",
              flush=True)


def main():
    require(WRITER, flavour=FLAVOUR)
    for scenario in words("SCENARIO", [name for name in SCENARIOS if name != "acker" or FLAVOUR == "mariadb"]):
        for backlog_s in numbers("BACKLOGS", "2,10,30"):
            with part():
                lacks_tool = scenario == "sysbench" and not shutil.which("sysbench")
                require(missing="sysbench is not installed" if lacks_tool else None)
                run(scenario, backlog_s)


if __name__ == "__main__":
    sys.exit(judge("bench-forecast", main))
