#!/usr/bin/python3
"""How long writes stop when the master fails, and that they do not stop when it does not.

    make bench-failover [FLAVOUR=mysql] [SCENARIO=kill,leader+kill,...] [RUNS=10] [PHASES=1]

Prints one line a scenario:
    SCENARIO FLAVOUR runs=N outage_ms min= p50= p99= max= lost=N
Where the master is killed, a second one counts from the kill to the first write of a client that waits at the backup:
    first_write_ms p50= floor_ms p50= ratio=
The floor is the same without managers (floor.py); such runs take turns with the others. In "chained+kill" the replicas
follow the backup (replicas_from). With PHASES=1 a further line has the median of each phase.
A false-alarm scenario (ALARM_SECONDS, default 30, with the writer running) has a second line: the epoch before and
after, and the row of the diagnosis that says why the master was left alone.

Each run has servers, managers and directory of its own, with durable settings, and a writer with at least ROWS (500)
acknowledged rows before the fault and after it. Exit 1 when a row was lost, a figure is over its bound, or a master was
replaced without need. In "agents+..." each server has an agent, and a network namespace. What goes on is said on
stderr.
"""
import json
import os
import random
import re
import sys
import time

sys.path[:0] = [os.path.abspath(os.path.join(__file__, "../../..", folder)) for folder in ("", "tests/lib")]

from floor import EagerClient, floor_ms  # noqa: E402
from jepsen.lab.lan import LanStage  # noqa: E402
from jepsen.nemesis import namespaces  # noqa: E402
from jepsen.nemesis.faults import Stage, run_manager_cut, run_sql_stopped  # noqa: E402
from jepsen.stage import servers  # noqa: E402
from jepsen.stage.scene import FLAVOURS, Failure, Interrupted, Scene, install_signal_handlers  # noqa: E402

FLAVOUR = os.environ.get("FLAVOUR") or "mariadb"
FAULTS = {  # scenario: (bound of p50, bound of max) in ms; None: no bound.
    "kill": (350 if FLAVOUR == "mysql" else 400, 1000),
    "chained+kill": (350 if FLAVOUR == "mysql" else 400, 1000),
    "leader+kill": (None, 2000),
    "freeze": (None, None),
    "agents+freeze": (1300, None),  # detect.timeout and 300 ms.
    "agents+cut": (1300, None),
}
FALSE_ALARMS = ("manager-cut", "leader-cut", "sql-stopped-one", "sql-stopped-all")
PROBE_S = 0.5
GAP_BOUND_MS = 200
ROWS = int(os.environ.get("ROWS") or 500)
SECONDS = float(os.environ.get("ALARM_SECONDS") or 30)


class ChainedStage(Stage):
    """Its replicas follow the backup."""

    def set_up(self):
        super().set_up(replicas_from="backup")
        self.cluster.wait_followers(self.cluster.backup, super().replicas())
        self.wait_whole(self.cluster.master, self.cluster.backup)

    def replicas(self):
        """After the failover only the next backup follows the master."""
        return self.cluster.servers[2:3]


def note(text):
    print(text, file=sys.stderr, flush=True)


def percentile(values, percent):
    """Nearest rank: a value that was measured, the largest one for few runs."""
    ordered = sorted(values)
    rank = -(-len(ordered) * percent // 100)
    return ordered[max(int(rank), 1) - 1]


def figures(scenario, outages, lost):
    return (f"{scenario} {FLAVOUR} runs={len(outages)} outage_ms min={min(outages):.0f}"
            f" p50={percentile(outages, 50):.0f} p99={percentile(outages, 99):.0f} max={max(outages):.0f} lost={lost}")


def phases(stage, first_write_ms):
    """Where the time went, in ms: until the failover began, each of its steps up to `open`, until the first write."""
    ends = {}
    for event in map(json.loads, stage.group.regent("--json", "events")[1].splitlines()):
        found = re.match(r"failover \d+(?: begins: |: (\w+) is done)", event["text"])
        if found and "open" not in ends:
            ends.setdefault(found[1] or "detect", stage.since_fault_ms(event["time"]))
    ends["first_write"] = first_write_ms
    return {name: end - begin for (name, end), begin in zip(ends.items(), [0, *ends.values()])}


def describe(took):
    return " ".join(f"{name}={ms:.0f}" for name, ms in took.items())


def run_fault(scenario):
    """One run: (outage_ms, lost rows, its phases)."""
    setting = scenario.partition("+")[0]
    fault = scenario.removeprefix("agents+").removeprefix("chained+")
    with Scene("bench", flavour=FLAVOUR) as scene:
        stage = {"agents": LanStage, "chained": ChainedStage}.get(setting, Stage)(scene)
        try:
            stage.set_up()
            if setting == "agents":
                stage.add_agents()
            client = EagerClient(stage.cluster)
            stage.write(ROWS)
            time.sleep(random.uniform(0, PROBE_S))  # Else it would come at the same moment between two probes.
            stage.fault(fault)
            stage.write(ROWS)
            first_write_ms = client.first_write_ms(stage.fault_us)
            stage.wait_replaced()
            if fault in ("freeze", "cut"):
                stage.thaw()
            outage_ms, _, lost = stage.finish()
        except Failure:
            note(stage.describe())
            raise
        return outage_ms, len(lost), phases(stage, first_write_ms)


def bench_fault(scenario, runs):
    outages, lost, took, firsts, floors = [], 0, {}, [], []
    for i in range(runs):
        start = time.monotonic()
        outage_ms, lost_now, where = run_fault(scenario)
        outages.append(outage_ms)
        lost += lost_now
        firsts.append(sum(where.values()))
        if scenario in ("kill", "chained+kill"):
            with Scene("floor", flavour=FLAVOUR) as scene:
                floors.append(floor_ms(scene, scenario != "kill", ROWS))
        for name, ms in where.items():
            took.setdefault(name, []).append(ms)
        note(f"  {scenario} {i + 1}/{runs}: {outage_ms:.0f} ms, lost {lost_now}; {describe(where)}"
             f" ({time.monotonic() - start:.0f} s)")
    print(figures(scenario, outages, lost), flush=True)
    if floors:
        first, floor = percentile(firsts, 50), percentile(floors, 50)
        print(f"    first_write_ms p50={first:.0f} floor_ms p50={floor:.0f} ratio={first / floor:.2f}", flush=True)
    if os.environ.get("PHASES") == "1":
        print("    phases_ms p50", describe({name: percentile(ms, 50) for name, ms in took.items()}), flush=True)
    p50_bound, max_bound = FAULTS[scenario]
    good = lost == 0
    for name, value, bound in (("p50", percentile(outages, 50), p50_bound), ("max", max(outages), max_bound)):
        if bound is not None and value > bound:
            note(f"  {scenario}: {name} is over its bound of {bound} ms")
            good = False
    return good


def run_false_alarm(scenario):
    with Scene("bench", flavour=FLAVOUR) as scene:
        if scenario.startswith("sql-stopped"):
            return run_sql_stopped(scene, scenario == "sql-stopped-all", SECONDS)
        with namespaces.World() as world:
            return run_manager_cut(scene, world, scenario == "leader-cut", SECONDS)


def bench_false_alarm(scenario, runs):
    gaps, lost, good = [], 0, True
    for _ in range(runs):
        gap_ms, before, after, (row, means, acts, _), lost_now = run_false_alarm(scenario)
        gaps.append(gap_ms)
        lost += len(lost_now)
        good = good and gap_ms < GAP_BOUND_MS and before == after and not acts and not lost_now
    print(figures(scenario, gaps, lost), flush=True)
    print(f"    {SECONDS:.0f} s, epoch {before} -> {after}, explain: {row}: {means}", flush=True)
    if not good:
        note(f"  {scenario}: the gap must be below {GAP_BOUND_MS} ms, the epoch unchanged, and the row one that does"
             " not act")
    return good


def main():
    asked = (os.environ.get("SCENARIO") or ",".join([*FAULTS, *FALSE_ALARMS])).replace(",", " ").split()
    runs = int(os.environ.get("RUNS") or 10)
    unknown = [s for s in asked if s not in FAULTS and s not in FALSE_ALARMS]
    if FLAVOUR not in FLAVOURS or unknown or runs < 1:
        note(f"bench-failover: FLAVOUR: {', '.join(FLAVOURS)}; SCENARIO: {', '.join([*FAULTS, *FALSE_ALARMS])};"
             " RUNS: 1 or more" + (f"; not {', '.join(unknown)}" if unknown else ""))
        return 2
    install_signal_handlers()
    good = True
    try:
        note(f"  on {servers.title(FLAVOUR)}")  # MySQL may have to be fetched, which no namespace allows.
        for scenario in asked:
            if scenario in FAULTS:
                good = bench_fault(scenario, runs) and good
            else:
                good = bench_false_alarm(scenario, runs if os.environ.get("SCENARIO") else 1) and good
    except Failure as e:
        note(f"bench-failover: {e}")
        return 1
    except Interrupted as e:
        note(f"bench-failover: {e}")
        return 128 + e.number
    return 0 if good else 1


if __name__ == "__main__":
    sys.exit(main())
