#!/usr/bin/python3
"""No election without need: three managers at default timers while stress-ng takes the CPUs. `make bench-stress`.

    stress seconds= cpus= elections= term= commit_ms p50= p99= n= calm_ms p50= ratio=

elections: how often a manager began to lead in that time. A note is committed every 200 ms, so that the group is at
work; calm_ms is the same before stress-ng starts. An election, or a commit that fails, is wrong (verdict.py).
"""
import os
import shutil
import signal
import sys
import time

sys.path[:0] = [os.path.abspath(os.path.join(__file__, "../../..", folder)) for folder in ("", "tests/lib")]

from jepsen.stage.managers import Group  # noqa: E402
from jepsen.stage.scene import Failure, Scene, tail  # noqa: E402
from measure import (COMMIT, commits, elections, expect_same_term, has_tls, load, number, percentile,  # noqa: E402
                     ratio, read_commits, start_commits)
from verdict import CannotRun, judge, part, require, wrong  # noqa: E402

PERIOD_MS = 200
CALM_N = 15


def all_elections(group):
    return sorted(e for m in group.managers for e in elections(m))


def watch(group, stress, client, seconds):
    """Waits the time out; says each election at once."""
    told = len(all_elections(group))
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        time.sleep(1)
        seen = all_elections(group)
        for at, term in seen[told:]:
            wrong(f"an election: term {term} at {time.strftime('%H:%M:%S', time.localtime(at))}")
        told = len(seen)
        for child, error in ((client, Failure), (stress, CannotRun)):
            if child.poll() is not None:
                raise error(f"{child.name} ended too early:\n" + tail(group.scene.log_path(child.name)))


def main():
    seconds, cpus = number("STRESS_SECONDS", 600, 6), number("CPUS", 4)  # The commit tool warms up for 4 s.
    require(COMMIT, missing=None if shutil.which("stress-ng") else "stress-ng is not installed")
    with Scene("bench") as scene:
        group = Group(scene)
        leader = group.start()
        calm_ms = percentile(commits(scene, group, leader, CALM_N, PERIOD_MS), 50)
        status, before = group.status(), all_elections(group)
        client, path = start_commits(scene, group, leader, 10**6, PERIOD_MS, "commit-stress")
        stress = scene.spawn("stress-ng", ["stress-ng", "--cpu", str(cpus), "--timeout", str(seconds + 60)])
        with part():
            watch(group, stress, client, seconds)
        busy = load()
        scene.end(stress, signal.SIGTERM)
        scene.end(client)
        took, after = read_commits(path), all_elections(group)
        p50, p99 = (percentile(took or [float("nan")], percent) for percent in (50, 99))
        print(f"stress seconds={seconds} cpus={cpus} elections={len(after) - len(before)}"
              f" term={before[-1][1]}->{after[-1][1]} commit_ms p50={p50:.2f} p99={p99:.2f} n={len(took)}"
              f" calm_ms p50={calm_ms:.2f} ratio={ratio(p50, calm_ms)} tls={int(has_tls(group))} {busy}", flush=True)
        expect_same_term(group, status)
        group.stop()


if __name__ == "__main__":
    sys.exit(judge("bench-stress", main))
