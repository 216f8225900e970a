#!/usr/bin/python3
"""What three managers need for 12, 100 and 1,000 servers: `make bench-scale [CLUSTERS="3 25 250"] [TLS=0]`.

Each cluster has four servers, probed once a second. One is real, the others are simulated (tests/tools/endpoints): each
with a client that writes once a second, and every tenth with a replica that lags. The managers reach all of them over
TLS, with keys of RSA 2048, and check the CA and the name.

    scale cores= rss_mb=    of each manager, the leader first, while nothing happens
          commit_ms=        the median of a note, as in `make bench`
          status_ms=        the median of `regent status`, for all clusters
          detect_ms=        from the kill of a simulated master until its failover is committed; the median
          outage_ms=        and until its client writes again
          ratio             of each figure to that of the first size
    rack  masters= all_ms= one_ms= ratio=     so many die at once; until the last client writes again
          cpu_ms=           processor time for each failover: of each manager, then of the simulated servers
          floor_ms=         all of that time, divided by the number of cores
    busy  commit_ms= status_ms= events_ms=    the slowest answers while a second rack is replaced; rss_mb= after it
          ratio=            of these three to their medians while nothing happens
    logins plain= tls= servers=               as the simulated servers count them; how many have had one with TLS
    linear cores= rss_mb=   what the leader needs for 1,000 more servers, from each size to the next

lost counts clusters that have lost a write. Exit codes: verdict.py.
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
from jepsen.stage.scene import Scene  # noqa: E402
from measure import (COMMIT, commits, cpu_seconds, load, number, numbers, percentile, ratio, read_commits,  # noqa: E402
                     rss_mb, start_commits)
from server_tls import use_tls  # noqa: E402
from verdict import CannotRun, expect, judge, part, require  # noqa: E402

KILLS_N, RACK_N = 5, 100
SETTLE_S = 50  # Until no session of the enrolment is left, as in a group that has run for long.


def idle_cores(managers):
    before, began = [cpu_seconds(m) for m in managers], time.monotonic()
    time.sleep(number("IDLE_SECONDS", 20))
    return [(cpu_seconds(m) - seconds) / (time.monotonic() - began) for m, seconds in zip(managers, before)]


def answer_ms(group, *words):
    began = time.monotonic()
    group.regent(*words)
    return (time.monotonic() - began) * 1000


def kill(fleet, first, last):
    """Returns the outages, and the number of clusters that have lost a write."""
    outages_ms, losers = fleet.kill_and_compare(first, last)
    expect(not losers, f"acknowledged writes are lost in {', '.join(losers)}")
    return outages_ms, len(losers)


def kill_one(fleet, cluster):
    """Returns the times of the detection and of the outage, and 1 if a write is lost."""
    killed_at = time.time()
    (outage_ms,), lost = kill(fleet, cluster, cluster)
    events = map(json.loads, fleet.group.regent("--json", "events", f"c{cluster}")[1].splitlines())
    begin = next(e for e in events if e["kind"] == "plan.begin" and e["text"].startswith("failover"))
    return (datetime.datetime.fromisoformat(begin["time"]).timestamp() - killed_at) * 1000, outage_ms, lost


def kill_rack(fleet, managers, first, one_ms):
    parties = [*managers, fleet]
    before = [cpu_seconds(p) for p in parties]
    outages_ms, lost = kill(fleet, first, first + RACK_N - 1)
    cpu_ms = [(cpu_seconds(p) - seconds) * 1000 for p, seconds in zip(parties, before)]
    print(f"rack masters={RACK_N} all_ms={max(outages_ms):.0f} p50_ms={percentile(outages_ms, 50):.0f} "
          f"one_ms={one_ms:.0f} ratio={ratio(max(outages_ms), one_ms)} "
          f"cpu_ms={','.join(f'{ms / RACK_N:.1f}' for ms in cpu_ms)} "
          f"floor_ms={sum(cpu_ms) / len(os.sched_getaffinity(0)):.0f} lost={lost}", flush=True)


def ask_during_rack(fleet, managers, first, idle):
    """Apart from the rack that is timed: these clients take much of the processors."""
    def slowest_ms(*words):
        times = [answer_ms(fleet.group, *words)]
        while not rack.done():
            times.append(answer_ms(fleet.group, *words))
        return max(times)

    notes, path = start_commits(fleet.scene, fleet.group, managers[0], 300, 5, "commit-rack")
    with ThreadPoolExecutor() as pool:
        rack = pool.submit(kill, fleet, first, first + RACK_N - 1)
        status, events = pool.submit(slowest_ms, "status"), pool.submit(slowest_ms, "events")
    expect(notes.wait(60) == 0, "a note was not committed during the rack")
    times = {"commit_ms": max(read_commits(path), default=float("nan")), "status_ms": status.result(),
             "events_ms": events.result()}
    memory = [rss_mb(m) for m in managers]
    outages_ms, lost = rack.result()
    print(f"busy all_ms={max(outages_ms):.0f}", *(f"{name}={ms:.0f}" for name, ms in times.items()),
          f"rss_mb={','.join(f'{m:.0f}' for m in memory)} lost={lost}",
          f"ratio={','.join(ratio(ms, idle[name]) for name, ms in times.items())}", flush=True)


def expect_failovers(fleet, killed_n):
    """One in each cluster whose master was killed, and no other."""
    fleet.wait_plans(60)
    killed = {f"c{n}" for n in range(1, killed_n + 1)}
    clusters = json.loads(fleet.group.regent("--json", "status")[1])["clusters"]
    others = {c["name"]: c["epoch"] for c in clusters if c["epoch"] != 1 + (c["name"] in killed)}
    expect(not others, f"failovers without need; the epochs are {others}")


def expect_tls(fleet, has_tls):
    plain_n, tls_n, servers_n = fleet.logins()
    print(f"logins plain={plain_n} tls={tls_n} servers={servers_n}", flush=True)
    expect(not has_tls or (plain_n == 0 and servers_n == 4 * fleet.clusters_n), "TLS was not used for each login")


def print_growth(runs):
    steps = {name: [(b[name] - a[name]) / (b["servers"] - a["servers"]) * 1000 for a, b in zip(runs, runs[1:])]
             for name in ("cores", "rss_mb")}
    print(f"linear cores={','.join(f'{c:.3f}' for c in steps['cores'])} "
          f"rss_mb={','.join(f'{m:.0f}' for m in steps['rss_mb'])}", flush=True)


def measure(scene, clusters_n, runs):
    """Adds its figures to 'runs'."""
    stage, has_tls = Stage(scene), number("TLS", 1, least=0) > 0
    stage.set_up(durability="lossless", probe="1s", timeout="2s",
                 defaults_file=use_tls(scene, stage.cluster) if has_tls else None)
    group, fleet = stage.group, Fleet(stage.group, clusters_n - 1, has_tls=has_tls)
    fleet.declare()
    for cluster in range(10, clusters_n, 10):
        fleet.order("lag", cluster, cluster)
    time.sleep(SETTLE_S)
    leader = group.wait_leader()
    managers = sorted(group.managers, key=lambda m: m is not leader)
    cores, memory = idle_cores(managers), [rss_mb(m) for m in managers]
    found = {"servers": 4 * clusters_n, "cores": max(cores), "rss_mb": max(memory),
             "commit_ms": percentile(commits(scene, group, leader, 200, 5), 50),
             "status_ms": percentile([answer_ms(group, "status") for _ in range(9)], 50),
             "events_ms": percentile([answer_ms(group, "events") for _ in range(3)], 50)}
    killed_n = min(KILLS_N, clusters_n - 1)
    detect_ms, outage_ms, lost = zip(*(kill_one(fleet, cluster) for cluster in range(1, killed_n + 1)))
    found["detect_ms"], found["outage_ms"] = percentile(detect_ms, 50), percentile(outage_ms, 50)
    runs.append(found)
    print(f"scale servers={4 * clusters_n} tls={has_tls:d} cores={','.join(f'{c:.3f}' for c in cores)} "
          f"rss_mb={','.join(f'{m:.0f}' for m in memory)} commit_ms={found['commit_ms']:.1f} "
          + " ".join(f"{name}={found[name]:.0f}" for name in ("status_ms", "events_ms", "detect_ms", "outage_ms")),
          f"lost={sum(lost)}", load(), flush=True)
    if len(runs) > 1:
        print("    ratio", *(f"{name}={ratio(value, runs[0][name])}" for name, value in found.items()), flush=True)
    if clusters_n > KILLS_N + RACK_N:
        kill_rack(fleet, managers, killed_n + 1, found["outage_ms"])
        killed_n += RACK_N
    if clusters_n > KILLS_N + 2 * RACK_N:
        fleet.wait_plans(60)
        ask_during_rack(fleet, managers, killed_n + 1, found)
        killed_n += RACK_N
    expect_failovers(fleet, killed_n)
    expect_tls(fleet, has_tls)
    group.stop()


def main():
    sizes, runs = sorted(set(numbers("CLUSTERS", "3 25 250"))), []
    if sizes[0] < 2:
        raise CannotRun("CLUSTERS: 2 or more each, since one is real and stays alive")
    require(COMMIT, "tests/tools/endpoints", flavour="mariadb")
    for clusters_n in sizes:
        with part(), Scene("scale") as scene:
            measure(scene, clusters_n, runs)
    if len(runs) > 2:
        print_growth(runs)


if __name__ == "__main__":
    sys.exit(judge("bench-scale", main))
