#!/usr/bin/python3
"""Managers in three regions, with their default configuration: `make bench-regions` (tests/bench/bench.mk).

    WHAT=           of local, near, far, held, replica, quiet, election; default: all
    HOMES=ABC       the regions that get the servers and the writer, one after the other
    ROUND_TRIPS_MS=40,80,150    A-B, A-C, B-C
    RUNS=3  QUIET_SECONDS=60  JITTER_MS=20  LOSS_PPM=10000 (both of quiet only)  PHASES=1

    local       the master is killed, and all managers are beside it: what the next four are compared with
    near        the same with regions; the manager beside the servers leads
    far         another one was elected; the fault comes when the leadership has settled (settled_s)
    held        an operator has given the leadership to the farthest manager, which hands the failover over
    replica     as near, and one replica is in the farthest region, from where it has to testify
    quiet       elections and failovers while nothing fails, with jitter and loss
    election    from SIGKILL, and from SIGSTOP, of the leader until another one has applied its first entry; beside
                it a commit of that leader

failover_ms: from the kill to the first write of a client that waits at the backup. What it has more than local is also
given in round trips: in those from the leader to its nearest majority, and in the longest of the group. ratio is
failover_ms to that of local. What goes on is said on stderr. Exit codes: verdict.py.
"""
import os
import random
import signal
import sys
import time

sys.path[:0] = [os.path.abspath(os.path.join(__file__, "../../..", folder)) for folder in ("", "tests/lib")]

import three_regions  # noqa: E402
from failover import describe, phases  # noqa: E402
from floor import EagerClient  # noqa: E402
from jepsen.nemesis.faults import Stage  # noqa: E402
from jepsen.stage.cluster import WRITER  # noqa: E402
from jepsen.stage.scene import Failure, Scene, wait_for  # noqa: E402
from measure import elections, expect_same_term, load, number, numbers, percentile, ratio, words  # noqa: E402
from talk import Talk  # noqa: E402
from three_regions import NAMES, RegionStage  # noqa: E402
from verdict import CannotRun, count_lost, expect, judge, note, part, require  # noqa: E402

FAILOVERS = ("near", "far", "held", "replica")
WHAT = ("local", *FAILOVERS, "quiet", "election")
HOMES = os.environ.get("HOMES") or NAMES
ROWS = 100
WARM_SECONDS = 2  # For a new leader to get the reports of the others.


def round_trips_ms():
    return numbers("ROUND_TRIPS_MS", ",".join(map(str, three_regions.ROUND_TRIPS_MS)))


def runs_n():
    return number("RUNS", 3)


def kill_master(stage):
    """(failover_ms, rows lost, phases)."""
    try:
        client = EagerClient(stage.cluster)
        time.sleep(WARM_SECONDS + random.random())  # At any moment between two probes.
        stage.write(ROWS)
        stage.fault("kill")
        stage.write(ROWS)
        failover_ms = client.first_write_ms(stage.fault_us)
        stage.wait_replaced()
        lost = stage.finish()[2]
    except Failure:
        note(stage.describe())
        raise
    took = phases(stage, failover_ms)
    note(f"  {failover_ms:.0f} ms, lost {len(lost)}; {describe(took)}")
    return failover_ms, count_lost(lost), took


def print_failovers(title, runs, more=""):
    took = [run[0] for run in runs]
    print(f"{title} runs={len(runs)} failover_ms p50={percentile(took, 50):.0f} max={max(took):.0f}"
          f" lost={sum(run[1] for run in runs)}{more}", flush=True)
    if os.environ.get("PHASES") == "1":
        print("    phases_ms p50", describe({name: percentile([run[2].get(name, 0) for run in runs], 50)
                                             for name in runs[0][2]}), flush=True)


def bench_local():
    runs = []
    for _ in range(max(runs_n(), 3)):  # All other figures rest on this one.
        with part(), Scene("bench") as scene:
            stage = Stage(scene, tls=True)
            stage.set_up()
            runs.append(kill_master(stage))
    if not runs:
        return float("nan")
    print_failovers("local", runs)
    return percentile([run[0] for run in runs], 50)


def place_leader(stage, what):
    """Returns the seconds that the group took to settle by itself."""
    if what != "far":
        stage.lead_from(stage.farthest(stage.home) if what == "held" else stage.home)
        return 0
    stage.elect_away()
    began = time.monotonic()
    stage.wait_settled()
    return time.monotonic() - began


def bench_failover(what, home, local_ms):
    runs, settled_s = [], 0
    for _ in range(runs_n()):
        with part(), Scene("bench") as scene:
            stage = RegionStage(scene, home, round_trips_ms())
            if what == "replica":
                stage.move_server(stage.cluster.servers[-1], stage.farthest(home))
            stage.set_up()
            settled_s = max(settled_s, place_leader(stage, what))
            leader = stage.region_of(stage.group.wait_leader())
            runs.append(kill_master(stage))
    if not runs:
        return
    failover_ms = percentile([run[0] for run in runs], 50)
    extra_ms = failover_ms - local_ms
    majority_ms, longest_ms = stage.round_trip_ms(leader, stage.nearest(leader)), max(round_trips_ms())
    print_failovers(f"{what} servers={home} leader={leader}", runs,
                    f" extra_ms={extra_ms:.0f} = {extra_ms / majority_ms:.1f} x majority {majority_ms}"
                    f" = {extra_ms / longest_ms:.1f} x longest {longest_ms} ratio={ratio(failover_ms, local_ms)}"
                    + (f" settled_s={settled_s:.0f}" if what == "far" else ""))


def bench_quiet(home):
    seconds, jitter_ms, loss_ppm = number("QUIET_SECONDS", 60), number("JITTER_MS", 20, 0), number("LOSS_PPM", 10000, 0)
    with Scene("bench") as scene:
        stage = RegionStage(scene, home, round_trips_ms(), jitter_ms, loss_ppm)
        stage.set_up()
        stage.lead_from(home)
        stage.write(ROWS)
        before = wait_for("the leader answers", 15, stage.group.status)
        time.sleep(seconds)
        after = expect_same_term(stage.group, before)
        cluster, lost = after["clusters"][0], "unknown"
        expect(cluster["epoch"] == 1, "a failover without need")
        with part():
            lost = count_lost(stage.finish_under(stage.cluster.server(cluster["master"])))
    print(f"quiet leader={home} seconds={seconds} jitter_ms={jitter_ms} loss_pct={loss_ppm / 10000:g}"
          f" elections={after['term'] - before['term']} failovers={cluster['epoch'] - 1} lost={lost} {load()}",
          flush=True)


def commit_ms(stage, region):
    stage.lead_from(region)
    time.sleep(WARM_SECONDS)
    talk = Talk.unix(stage.manager_in(region).socket)
    took = talk.measure_notes(9)
    talk.close()
    return percentile(took, 50)


def elect_once(stage, region, fault):
    stage.lead_from(region)
    time.sleep(WARM_SECONDS)
    leader, began = stage.manager_in(region), time.time()
    leader.process.send_signal(fault)
    won = wait_for("another manager leads", 30,
                   lambda: [at for m in stage.group.managers for at, _ in elections(m) if at > began])
    stage.scene.end(leader.process)
    leader.start()
    return (min(won) - began) * 1000


def bench_election():
    with Scene("bench") as scene:
        stage = RegionStage(scene, NAMES[0], round_trips_ms(), servers_n=1)
        stage.group.start()
        commits = {r: commit_ms(stage, r) for r in HOMES}
        for name, fault in (("killed", signal.SIGKILL), ("frozen", signal.SIGSTOP)):
            took = {r: percentile([elect_once(stage, r, fault) for _ in range(runs_n())], 50) for r in HOMES}
            print(f"election_ms p50 {name} {describe(took)} runs={runs_n()} commit_ms {describe(commits)}"
                  f" ratio={','.join(ratio(took[r], commits[r]) for r in took)}", flush=True)


def main():
    asked = set(words("WHAT", WHAT))
    if set(HOMES) - set(NAMES) or len(round_trips_ms()) != 3:
        raise CannotRun(f"HOMES: letters of {NAMES}; ROUND_TRIPS_MS: three numbers")
    require(WRITER, "tests/tools/delay_line", flavour="mariadb", missing=three_regions.missing())
    print("regions round_trips_ms A-B={} A-C={} B-C={}".format(*round_trips_ms()), flush=True)
    if asked & {"local", *FAILOVERS}:
        local_ms = bench_local()
        for what in (what for what in FAILOVERS if what in asked):
            for home in HOMES:
                bench_failover(what, home, local_ms)
    if "quiet" in asked:
        for home in HOMES:
            with part():
                bench_quiet(home)
    if "election" in asked:
        bench_election()


if __name__ == "__main__":
    sys.exit(judge("bench-regions", main))
