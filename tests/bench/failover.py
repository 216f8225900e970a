#!/usr/bin/python3
"""How long writes stop when the master fails, and that they do not stop when it does not.

    make bench-failover [FLAVOUR=mysql] [SCENARIO=kill,leader+kill,...] [RUNS=10] [PHASES=1]

Prints one line a scenario:
    SCENARIO FLAVOUR runs=N outage_ms min= p50= p99= max= lost=N
A second one counts from the fault to the first write of a client that waits at the backup:
    first_write_ms p50= floor_ms p50= ratio=
The floor is a failover after a kill without managers (floor.py); such runs take turns with the others. A silent master
cannot be told from a slow one before detect.timeout, so there the floor includes it. In "chained+kill" the replicas
follow the backup (replicas_from). "kill" is also compared with the safe floor. With PHASES=1 a further line has the
median of each phase.
A false-alarm scenario (ALARM_SECONDS, default 30, with the writer running) has two more lines: the longest gap in as
long a time without a disturbance (usual_ms); the epoch before and after, and the row of the diagnosis that says why the
master was left alone.

Each run has servers, managers and directory of its own, with durable settings, and a writer with at least ROWS (500)
acknowledged rows before the fault and after it. In "agents+..." each server has an agent, and a network namespace.
What goes on is said on stderr. Exit codes: verdict.py.
"""
import json
import os
import random
import sys
import time

sys.path[:0] = [os.path.abspath(os.path.join(__file__, "../../..", folder)) for folder in ("", "tests/lib")]

from floor import EagerClient, floor_ms  # noqa: E402
from jepsen.lab.lan import LanStage  # noqa: E402
from jepsen.nemesis import namespaces  # noqa: E402
from jepsen.nemesis.faults import Stage, run_manager_cut, run_sql_stopped  # noqa: E402
from jepsen.stage import outage, servers  # noqa: E402
from jepsen.stage.cluster import WRITER  # noqa: E402
from jepsen.stage.scene import Failure, Scene  # noqa: E402
from measure import FLAVOUR, number, percentile, ratio, words  # noqa: E402
from verdict import count_lost, expect, judge, note, part, require  # noqa: E402

FAULTS = ("kill", "chained+kill", "leader+kill", "freeze", "agents+freeze", "agents+cut")
FALSE_ALARMS = ("manager-cut", "leader-cut", "sql-stopped-one", "sql-stopped-all")
PROBE_S = 0.5
DETECT_TIMEOUT_MS = 1000  # As Cluster.file() declares it.
IN_NAMESPACES = {"agents+freeze", "agents+cut", "manager-cut", "leader-cut"}


class ChainedStage(Stage):
    """Its replicas follow the backup."""

    def set_up(self):
        super().set_up(replicas_from="backup")
        self.cluster.wait_followers(self.cluster.backup, super().replicas())
        self.wait_whole(self.cluster.master, self.cluster.backup)

    def replicas(self):
        """After the failover only the next backup follows the master."""
        return self.cluster.servers[2:3]


def figures(scenario, outages, lost):
    return (f"{scenario} {FLAVOUR} runs={len(outages)} outage_ms min={min(outages):.0f}"
            f" p50={percentile(outages, 50):.0f} p99={percentile(outages, 99):.0f} max={max(outages):.0f} lost={lost}")


def phases(stage, first_write_ms):
    """Where the time went, in ms: until the failover began, each of its steps up to `open`, until the first write."""
    ends = {}
    for event in map(json.loads, stage.group.regent("--json", "events")[1].splitlines()):
        found = event["fields"].get("plan") == "failover" and {"plan_begins", "step_done"} & set(event["codes"])
        if found and "open" not in ends:
            ends.setdefault(event["fields"].get("step", "detect"), stage.since_fault_ms(event["time"]))
    ends["first_write"] = first_write_ms
    return {name: end - begin for (name, end), begin in zip(ends.items(), [0, *ends.values()])}


def describe(took):
    return " ".join(f"{name}={ms:.0f}" for name, ms in took.items())


def run_fault(scenario, rows):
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
            stage.write(rows)
            time.sleep(random.uniform(0, PROBE_S))  # Else it would come at the same moment between two probes.
            stage.fault(fault)
            stage.write(rows)
            first_write_ms = client.first_write_ms(stage.fault_us)
            stage.wait_replaced()
            if fault in ("freeze", "cut"):
                stage.thaw()
            outage_ms, _, lost = stage.finish()
        except Failure:
            note(stage.describe())
            raise
        return outage_ms, count_lost(lost), phases(stage, first_write_ms)


def bench_fault(scenario, runs, rows):
    outages, lost, took, firsts, floors, safe_floors = [], 0, {}, [], [], []
    for i in range(runs):
        start = time.monotonic()
        with part():
            outage_ms, lost_now, where = run_fault(scenario, rows)
            outages.append(outage_ms)
            lost += lost_now
            firsts.append(sum(where.values()))
            for name, ms in where.items():
                took.setdefault(name, []).append(ms)
            note(f"  {scenario} {i + 1}/{runs}: {outage_ms:.0f} ms, lost {lost_now}; {describe(where)}"
                 f" ({time.monotonic() - start:.0f} s)")
            silence_ms = 0 if scenario.endswith("kill") else DETECT_TIMEOUT_MS
            floors.append(silence_ms + floor_ms(FLAVOUR, scenario == "chained+kill", rows))
            if scenario == "kill":
                safe_floors.append(floor_ms(FLAVOUR, False, rows, is_safe=True))
    if outages:
        print(figures(scenario, outages, lost), flush=True)
    if floors:
        first, floor = percentile(firsts, 50), percentile(floors, 50)
        print(f"    first_write_ms p50={first:.0f} floor_ms p50={floor:.0f} ratio={ratio(first, floor)}", flush=True)
    if safe_floors:
        safe = percentile(safe_floors, 50)
        print(f"    safe_floor_ms p50={safe:.0f} ratio={ratio(first, safe)}", flush=True)
    if took and os.environ.get("PHASES") == "1":
        print("    phases_ms p50", describe({name: percentile(ms, 50) for name, ms in took.items()}), flush=True)


def usual_gap_ms(seconds):
    with Scene("bench", flavour=FLAVOUR) as scene:
        stage = Stage(scene)
        stage.set_up()
        stage.write(100)
        gap_ms = stage.watch_false_alarm(seconds)[0]
        count_lost(stage.finish_undisturbed())
        return gap_ms


def run_false_alarm(scenario, seconds):
    """One run: (the longest gap, lost rows, a line on what Regent made of it)."""
    with Scene("bench", flavour=FLAVOUR) as scene:
        if scenario.startswith("sql-stopped"):
            seen = run_sql_stopped(scene, scenario == "sql-stopped-all", seconds)
        else:
            with namespaces.World() as world:
                seen = run_manager_cut(scene, world, scenario == "leader-cut", seconds)
        attempts = outage.read(scene.path("writer.record"))
    gap_ms, before, after, (row, means, acts, _), lost = seen
    first_seq, _, master, _ = outage.acknowledged(attempts)[0]
    refusals = [status for seq, _, server, status in attempts
                if seq > first_seq and server == master and status.startswith("refused")]
    expect(before == after, f"{scenario}: a failover without need, epoch {before} to {after}")
    expect(not acts, f"{scenario}: the diagnosis is {row}, on which Regent acts")
    expect(not refusals, f"{scenario}: the master has refused writes: {refusals[:5]}")
    expect(gap_ms < 0.9 * seconds * 1000, f"{scenario}: writes stood still throughout the disturbance")
    return gap_ms, count_lost(lost), f"{seconds} s, epoch {before} -> {after}, explain: {row}: {means}"


def bench_false_alarm(scenario, runs, seconds, usual_ms):
    results = []
    for _ in range(runs):
        with part():
            results.append(run_false_alarm(scenario, seconds))
    if results:
        gaps, lost, said = zip(*results)
        print(figures(scenario, gaps, sum(lost)))
        print(f"    usual_ms={usual_ms:.0f} ratio={ratio(percentile(gaps, 50), usual_ms)}\n    {said[-1]}", flush=True)


def main():
    asked = words("SCENARIO", FAULTS + FALSE_ALARMS)
    runs, rows, seconds = number("RUNS", 10), number("ROWS", 500), number("ALARM_SECONDS", 30)
    require(WRITER, flavour=FLAVOUR)
    note(f"  on {servers.title(FLAVOUR)}")
    usual_ms = 0
    if set(asked) & set(FALSE_ALARMS):
        with part():
            usual_ms = usual_gap_ms(seconds)
    for scenario in asked:
        with part():
            require(missing=namespaces.missing() if scenario in IN_NAMESPACES else None)
            if scenario in FAULTS:
                bench_fault(scenario, runs, rows)
            else:
                bench_false_alarm(scenario, runs if os.environ.get("SCENARIO") else 1, seconds, usual_ms)


if __name__ == "__main__":
    sys.exit(judge("bench-failover", main))
