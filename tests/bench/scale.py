#!/usr/bin/python3
"""What three managers need for 12, 100 and 1,000 servers: `make bench-scale [CLUSTERS="3 25 250"]`.

Each cluster has four servers, probed once a second. One is real, the others are simulated (tests/tools/endpoints): each
with a client that writes once a second, and every tenth with a replica that lags.

    scale cores= rss_mb=    of each manager, the leader first, while nothing happens
          commit_ms=        the median of a note, as in `make bench`
          status_ms=        the median of `regent status`, for all clusters
          detect_ms=        from the kill of a simulated master until its failover is committed; the median
          outage_ms=        and until its client writes again
    rack  masters= all_ms= one_ms= ratio=     so many die at once; until the last client writes again
          cpu_ms=           processor time for each failover: of each manager, then of the simulated servers
          floor_ms=         all of that time, divided by the number of cores
    busy  commit_ms= status_ms= events_ms=    the slowest answers while a second rack is replaced; rss_mb= after it
    linear cores= rss_mb=   what the leader needs for 1,000 more servers, from each size to the next

Exit 1 when a figure misses its goal.
"""
import datetime
import json
import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor

sys.path[:0] = [os.path.abspath(os.path.join(__file__, "../../..", folder)) for folder in ("", "tests/lib")]

from fleet import Fleet  # noqa: E402
from jepsen.nemesis.faults import Stage  # noqa: E402
from jepsen.stage.scene import Failure, Interrupted, Scene, install_signal_handlers  # noqa: E402
from measure import (commits, cpu_seconds, load, note, number, over, percentile, read_commits, rss_mb,  # noqa: E402
                     start_commits)

IDLE_SECONDS, KILLS_N, RACK_N = number("IDLE_SECONDS", 20), 5, 100
GOALS = {"cores": 0.5, "rss_mb": 200, "status_ms": 200, "rack ratio": 3, "rss_mb after the racks": 200,
         "slowest answer in ms": 1000, "growth of the cost of a server": 1.25}


def idle_cores(managers):
    before, began = [cpu_seconds(m) for m in managers], time.monotonic()
    time.sleep(IDLE_SECONDS)
    return [(cpu_seconds(m) - seconds) / (time.monotonic() - began) for m, seconds in zip(managers, before)]


def answer_ms(group, *words):
    began = time.monotonic()
    group.regent(*words)
    return (time.monotonic() - began) * 1000


def kill_one(fleet, cluster):
    """Returns the times of the detection and of the outage."""
    killed_at = time.time()
    outage_ms, = fleet.kill(cluster, cluster)
    events = map(json.loads, fleet.group.regent("--json", "events", f"c{cluster}")[1].splitlines())
    begin = next(e for e in events if e["kind"] == "plan.begin" and e["text"].startswith("failover"))
    return (datetime.datetime.fromisoformat(begin["time"]).timestamp() - killed_at) * 1000, outage_ms


def kill_rack(fleet, managers, first, one_ms):
    parties = [*managers, fleet]
    before = [cpu_seconds(p) for p in parties]
    outages_ms = fleet.kill(first, first + RACK_N - 1)
    cpu_ms = [(cpu_seconds(p) - seconds) * 1000 for p, seconds in zip(parties, before)]
    ratio = max(outages_ms) / one_ms
    print(f"rack masters={RACK_N} all_ms={max(outages_ms):.0f} p50_ms={percentile(outages_ms, 50):.0f} "
          f"one_ms={one_ms:.0f} ratio={ratio:.1f} cpu_ms={','.join(f'{ms / RACK_N:.1f}' for ms in cpu_ms)} "
          f"floor_ms={sum(cpu_ms) / len(os.sched_getaffinity(0)):.0f} lost=0", flush=True)
    return {"rack ratio": ratio}


def ask_during_rack(fleet, managers, first):
    """Apart from the rack that is timed: these clients take much of the processors."""
    def slowest_ms(*words):
        times = [answer_ms(fleet.group, *words)]
        while not rack.done():
            times.append(answer_ms(fleet.group, *words))
        return max(times)

    notes, path = start_commits(fleet.scene, fleet.group, managers[0], 300, 5, "commit-rack")
    with ThreadPoolExecutor() as pool:
        rack = pool.submit(fleet.kill, first, first + RACK_N - 1)
        status, events = pool.submit(slowest_ms, "status"), pool.submit(slowest_ms, "events")
    if notes.wait(60) != 0:
        raise Failure("a note was not committed during the rack")
    times = {"commit_ms": max(read_commits(path)), "status_ms": status.result(), "events_ms": events.result()}
    memory = [rss_mb(m) for m in managers]
    print(f"busy all_ms={max(rack.result()):.0f}", *(f"{name}={ms:.0f}" for name, ms in times.items()),
          f"rss_mb={','.join(f'{m:.0f}' for m in memory)} lost=0", flush=True)
    return {"slowest answer in ms": max(times.values()), "rss_mb after the racks": max(memory)}


def growth(runs):
    """By how much a server of the last step in size costs more than one of the first."""
    steps = {name: [(b[name] - a[name]) / (b["servers"] - a["servers"]) * 1000 for a, b in zip(runs, runs[1:])]
             for name in ("cores", "rss_mb")}
    print(f"linear cores={','.join(f'{c:.3f}' for c in steps['cores'])} "
          f"rss_mb={','.join(f'{m:.0f}' for m in steps['rss_mb'])}", flush=True)
    return max(costs[-1] / costs[0] for costs in steps.values())


def measure(scene, clusters_n):
    stage = Stage(scene)
    stage.set_up(durability="lossless", probe="1s", timeout="2s")
    group, fleet = stage.group, Fleet(stage.group, clusters_n - 1)
    fleet.declare()
    for cluster in range(10, clusters_n, 10):
        fleet.order("lag", cluster, cluster)
    time.sleep(5)
    leader = group.wait_leader()
    managers = sorted(group.managers, key=lambda m: m is not leader)
    cores, memory = idle_cores(managers), [rss_mb(m) for m in managers]
    found = {"servers": 4 * clusters_n, "cores": max(cores), "rss_mb": max(memory),
             "commit_ms": percentile(commits(scene, group, leader, 200, 5), 50),
             "status_ms": percentile([answer_ms(group, "status") for _ in range(9)], 50)}
    kills = [kill_one(fleet, cluster) for cluster in range(1, min(KILLS_N + 1, clusters_n))]
    found["detect_ms"], found["outage_ms"] = (percentile(times, 50) for times in zip(*kills))
    print(f"scale servers={4 * clusters_n} cores={','.join(f'{c:.3f}' for c in cores)} "
          f"rss_mb={','.join(f'{m:.0f}' for m in memory)} commit_ms={found['commit_ms']:.1f} "
          + " ".join(f"{name}={found[name]:.0f}" for name in ("status_ms", "detect_ms", "outage_ms")),
          load(), flush=True)
    if clusters_n > KILLS_N + RACK_N:
        found |= kill_rack(fleet, managers, KILLS_N + 1, found["outage_ms"])
    if clusters_n > KILLS_N + 2 * RACK_N:
        fleet.wait_plans(60)
        found |= ask_during_rack(fleet, managers, KILLS_N + RACK_N + 1)
    group.stop()
    return found


def main():
    install_signal_handlers()
    runs = []
    try:
        for clusters_n in map(int, (os.environ.get("CLUSTERS") or "3 25 250").split()):
            with Scene("scale") as scene:
                runs.append(measure(scene, clusters_n))
    except Failure as e:
        note(f"bench-scale: {e}")
        return 1
    except Interrupted:
        return 130
    if len(runs) > 2:
        runs[-1]["growth of the cost of a server"] = growth(runs)
    goals = GOALS | {"detect_ms": runs[0]["detect_ms"]}
    return int(any([over(name, runs[-1].get(name, 0), goal) for name, goal in goals.items()]))


if __name__ == "__main__":
    sys.exit(main())
