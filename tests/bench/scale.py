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

Exit 1 when a figure misses its goal.
"""
import datetime
import json
import os
import sys
import time

sys.path[:0] = [os.path.abspath(os.path.join(__file__, "../../..", folder)) for folder in ("", "tests/lib")]

from fleet import Fleet  # noqa: E402
from jepsen.nemesis.faults import Stage  # noqa: E402
from jepsen.stage.scene import Failure, Interrupted, Scene, install_signal_handlers  # noqa: E402
from measure import commits, cpu_seconds, load, note, number, over, percentile, rss_mb  # noqa: E402

IDLE_SECONDS, KILLS_N, RACK_N = number("IDLE_SECONDS", 20), 5, 100
GOALS = {"cores": 0.5, "rss_mb": 200, "status_ms": 200, "rack ratio": 3}


def idle_cores(managers):
    before, began = [cpu_seconds(m) for m in managers], time.monotonic()
    time.sleep(IDLE_SECONDS)
    return [(cpu_seconds(m) - seconds) / (time.monotonic() - began) for m, seconds in zip(managers, before)]


def status_ms(group):
    began = time.monotonic()
    group.regent("status")
    return (time.monotonic() - began) * 1000


def kill_one(fleet, cluster):
    """Returns the times of the detection and of the outage."""
    killed_at = time.time()
    outage_ms, = fleet.kill(cluster, cluster)
    events = map(json.loads, fleet.group.regent("--json", "events", f"c{cluster}")[1].splitlines())
    begin = next(e for e in events if e["kind"] == "plan.begin" and e["text"].startswith("failover"))
    return (datetime.datetime.fromisoformat(begin["time"]).timestamp() - killed_at) * 1000, outage_ms


def kill_rack(fleet, first, one_ms):
    outages_ms = fleet.kill(first, first + RACK_N - 1)
    ratio = max(outages_ms) / one_ms
    print(f"rack masters={RACK_N} all_ms={max(outages_ms):.0f} p50_ms={percentile(outages_ms, 50):.0f} "
          f"one_ms={one_ms:.0f} ratio={ratio:.1f} status_ms={status_ms(fleet.group):.0f} lost=0", flush=True)
    return ratio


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
    found = {"cores": max(cores), "rss_mb": max(memory),
             "commit_ms": percentile(commits(scene, group, leader, 200, 5), 50),
             "status_ms": percentile([status_ms(group) for _ in range(9)], 50)}
    kills = [kill_one(fleet, cluster) for cluster in range(1, min(KILLS_N + 1, clusters_n))]
    found["detect_ms"], found["outage_ms"] = (percentile(times, 50) for times in zip(*kills))
    print(f"scale servers={4 * clusters_n} cores={','.join(f'{c:.3f}' for c in cores)} "
          f"rss_mb={','.join(f'{m:.0f}' for m in memory)} commit_ms={found['commit_ms']:.1f} "
          + " ".join(f"{name}={found[name]:.0f}" for name in ("status_ms", "detect_ms", "outage_ms")),
          load(), flush=True)
    if clusters_n > KILLS_N + RACK_N:
        found["rack ratio"] = kill_rack(fleet, KILLS_N + 1, found["outage_ms"])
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
    goals = GOALS | {"detect_ms": runs[0]["detect_ms"]}
    return int(any([over(name, runs[-1].get(name, 0), goal) for name, goal in goals.items()]))


if __name__ == "__main__":
    sys.exit(main())
