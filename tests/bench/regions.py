#!/usr/bin/python3
"""Managers in three regions, with their default configuration: `make bench-regions` (tests/bench/bench.mk).

    WHAT=           of local, near, far, held, replica, quiet, election; default: all
    HOMES=ABC       the regions that get the servers and the writer, one after the other
    ROUND_TRIPS_MS=40,80,150    A-B, A-C, B-C
    RUNS=3  QUIET_SECONDS=60  JITTER_MS=20  LOSS_PPM=10000 (both of quiet only)  PHASES=1

    local       the master is killed, and all managers are beside it: what the next four are compared with
    near        the same with regions; the manager beside the servers leads
    far         another one was elected; the fault comes when the leadership has settled (settled_s)
    held        an operator has given the leadership to the farthest manager; no bound
    replica     as near, and one replica is in the farthest region, from where it has to testify; no bound
    quiet       elections and failovers while nothing fails, with jitter and loss
    election    from SIGKILL, and from SIGSTOP, of the leader until another one has applied its first entry

failover_ms: from the kill to the first write of a client that waits at the backup. What it has more than local is also
given in round trips: in those from the leader to its nearest majority, and in the longest of the group. The bound is
three of the longest. Exit 1 when a figure is over its bound. What goes on is said on stderr.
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
from jepsen.stage.scene import Failure, Interrupted, Scene, install_signal_handlers, wait_for  # noqa: E402
from measure import elections, load, note, number, over, percentile  # noqa: E402
from three_regions import NAMES, RegionStage  # noqa: E402

FAILOVERS = ("near", "far", "held", "replica")
WHAT = ("local", *FAILOVERS, "quiet", "election")
HOMES = os.environ.get("HOMES") or NAMES
ROUND_TRIPS_MS = [int(ms) for ms in (os.environ.get("ROUND_TRIPS_MS") or "").split(",") if ms]
ROUND_TRIPS_MS = ROUND_TRIPS_MS or list(three_regions.ROUND_TRIPS_MS)
RUNS, ROWS = number("RUNS", 3), 100
QUIET_SECONDS, JITTER_MS, LOSS_PPM = number("QUIET_SECONDS", 60), number("JITTER_MS", 20), number("LOSS_PPM", 10000)
ROUND_TRIPS_BOUND = 3
WARM_SECONDS = 2  # For a new leader to get the reports of the others.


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
    return failover_ms, len(lost), took


def print_failovers(title, runs, more=""):
    took = [run[0] for run in runs]
    print(f"{title} runs={len(runs)} failover_ms p50={percentile(took, 50):.0f} max={max(took):.0f}"
          f" lost={sum(run[1] for run in runs)}{more}", flush=True)
    if os.environ.get("PHASES") == "1":
        print("    phases_ms p50", describe({name: percentile([run[2].get(name, 0) for run in runs], 50)
                                             for name in runs[0][2]}), flush=True)


def bench_local():
    runs = []
    for _ in range(max(RUNS, 3)):  # All other figures rest on this one.
        with Scene("bench") as scene:
            stage = Stage(scene, tls=True)
            stage.set_up()
            runs.append(kill_master(stage))
    print_failovers("local", runs)
    return percentile([run[0] for run in runs], 50), not any(run[1] for run in runs)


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
    for _ in range(RUNS):
        with Scene("bench") as scene:
            stage = RegionStage(scene, home, ROUND_TRIPS_MS)
            if what == "replica":
                stage.move_server(stage.cluster.servers[-1], stage.farthest(home))
            stage.set_up()
            settled_s = max(settled_s, place_leader(stage, what))
            leader = stage.region_of(stage.group.wait_leader())
            runs.append(kill_master(stage))
    extra_ms = percentile([run[0] for run in runs], 50) - local_ms
    majority_ms, longest_ms = stage.round_trip_ms(leader, stage.nearest(leader)), max(ROUND_TRIPS_MS)
    print_failovers(f"{what} servers={home} leader={leader}", runs,
                    f" extra_ms={extra_ms:.0f} = {extra_ms / majority_ms:.1f} x majority {majority_ms}"
                    f" = {extra_ms / longest_ms:.1f} x longest {longest_ms}"
                    + (f" settled_s={settled_s:.0f}" if what == "far" else ""))
    is_over = what in ("near", "far") and over(f"{what} in {home}: extra_ms", extra_ms, ROUND_TRIPS_BOUND * longest_ms)
    return not is_over and not any(run[1] for run in runs)


def bench_quiet(home):
    """The term shows every election, including those without a winner."""
    with Scene("bench") as scene:
        stage = RegionStage(scene, home, ROUND_TRIPS_MS, JITTER_MS, LOSS_PPM)
        stage.set_up()
        stage.lead_from(home)
        stage.write(ROWS)
        before = wait_for("the leader answers", 15, stage.group.status)
        time.sleep(QUIET_SECONDS)
        after = wait_for("the leader answers", 15, stage.group.status)
    elections_n, failovers_n = after["term"] - before["term"], after["clusters"][0]["epoch"] - 1
    print(f"quiet leader={home} seconds={QUIET_SECONDS} jitter_ms={JITTER_MS} loss_pct={LOSS_PPM / 10000:g}"
          f" elections={elections_n} failovers={failovers_n} {load()}", flush=True)
    return elections_n == 0 and failovers_n == 0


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
        stage = RegionStage(scene, NAMES[0], ROUND_TRIPS_MS, servers_n=1)
        stage.group.start()
        for name, fault in (("killed", signal.SIGKILL), ("frozen", signal.SIGSTOP)):
            took = {r: percentile([elect_once(stage, r, fault) for _ in range(RUNS)], 50) for r in HOMES}
            print(f"election_ms p50 {name} {describe(took)} runs={RUNS}", flush=True)


def run(asked):
    print("regions round_trips_ms A-B={} A-C={} B-C={}".format(*ROUND_TRIPS_MS), flush=True)
    good = []
    if asked & {"local", *FAILOVERS}:
        local_ms, is_whole = bench_local()
        good += [is_whole] + [bench_failover(what, home, local_ms) for what in FAILOVERS if what in asked
                              for home in HOMES]
    if "quiet" in asked:
        good += [bench_quiet(home) for home in HOMES]
    if "election" in asked:
        bench_election()
    return all(good)


def main():
    asked = set((os.environ.get("WHAT") or " ".join(WHAT)).replace(",", " ").split())
    if asked - set(WHAT) or set(HOMES) - set(NAMES) or len(ROUND_TRIPS_MS) != 3 or min(RUNS, *ROUND_TRIPS_MS) < 1:
        note(f"bench-regions: WHAT: {', '.join(WHAT)}; HOMES: letters of {NAMES}; ROUND_TRIPS_MS: three numbers;"
             " they and RUNS: 1 or more")
        return 2
    install_signal_handlers()
    try:
        if why := three_regions.missing():
            raise Failure(why)
        return 0 if run(asked) else 1
    except Failure as e:
        note(f"bench-regions: {e}")
        return 1
    except Interrupted as e:
        note(f"bench-regions: {e}")
        return 128 + e.number


if __name__ == "__main__":
    sys.exit(main())
