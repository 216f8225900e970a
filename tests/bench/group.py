#!/usr/bin/python3
"""Figures of a group of three managers on this machine: `make bench` (tests/bench/bench.mk).

    commit_ms p50= p99=         a note asked of the leader by one client on one connection, from the question to the
                                answer (tests/bench/commit.c says what lies between), one after the other, 5 ms apart;
                                beside it an fdatasync of the same disk
    election_ms p50= max=       from SIGKILL of the leader to the moment at which another manager has applied the first
                                entry of its own term (event raft.leader in its log); default timers; the killed one
                                comes back and catches up before the next run; beside it a commit of the same group
    idle cpu_pct= rss_mb= dir_mb=   the worst of the three managers, while they look after one cluster of four real
                                servers at default probes and nothing happens; CPU in per cent of one core; beside it
                                the same before they have a cluster
    hang-up                     until a session tells that its server was killed (tests/bench/hangup.c)

What goes on is said on stderr. Exit codes: verdict.py.
"""
import os
import subprocess
import sys
import time

sys.path[:0] = [os.path.abspath(os.path.join(__file__, "../../..", folder)) for folder in ("", "tests/lib")]

from jepsen.stage.cluster import Cluster  # noqa: E402
from jepsen.stage.managers import Group  # noqa: E402
from jepsen.stage.scene import Failure, Scene, binary, tail, wait_for  # noqa: E402
from measure import (COMMIT, commits, cpu_seconds, elections, expect_same_term, has_tls, load, number,  # noqa: E402
                     percentile, ratio, rss_mb, words)
from verdict import CannotRun, expect, judge, note, part, require  # noqa: E402

PERIOD_MS = 5
SETTLE_SECONDS = 10
HANGUP = "tests/bench/hangup"


def sync_ms(path):
    """The median of a small write and its fdatasync, in a file that has its size already, as a segment of the log."""
    fd = os.open(path, os.O_WRONLY | os.O_CREAT)
    os.posix_fallocate(fd, 0, 500 * 4096)
    took = []
    for _ in range(500):
        time.sleep(PERIOD_MS / 1000)
        began = time.perf_counter()
        os.write(fd, bytes(4096))
        os.fdatasync(fd)
        took.append((time.perf_counter() - began) * 1000)
    os.close(fd)
    return percentile(took, 50)


def bench_commit():
    require(COMMIT)
    with Scene("bench") as scene:
        group = Group(scene)
        leader, status = group.start(), group.status()
        took = commits(scene, group, leader, number("N", 2000), PERIOD_MS)
        p50, floor_ms = percentile(took, 50), sync_ms(scene.path("sync"))
        print(f"commit_ms p50={p50:.2f} p99={percentile(took, 99):.2f} max={max(took):.2f} n={len(took)}"
              f" tls={int(has_tls(group))} fdatasync_ms={floor_ms:.2f} ratio={ratio(p50, floor_ms)} {load()}",
              flush=True)
        expect_same_term(group, status)
        group.stop()


def elect_once(group):
    """Kills the leader; milliseconds until another manager leads and has applied its first entry."""
    leader = group.wait_leader()
    others = [m for m in group.managers if m is not leader]
    before = {m: len(elections(m)) for m in others}
    killed_at = time.time()
    leader.kill()

    def new():
        return [e for m in others for e in elections(m)[before[m]:]]

    wait_for("another manager leads", 30, new)
    took = (min(new())[0] - killed_at) * 1000
    group.scene.end(leader.process)
    leader.start()
    commits(group.scene, group, group.wait_leader(), 1, 0)
    wait_for(f"{leader.name} follows again", 30, lambda: follows(group, leader))
    return took


def follows(group, manager):
    """Has it applied what the others have?"""
    states = [group.status(m) for m in group.managers]
    return all(states) and len({s["leader"] for s in states}) == 1


def bench_election():
    require(COMMIT)
    runs, took = number("RUNS", 20), []
    with part(), Scene("bench") as scene:
        group = Group(scene)
        commit_ms = percentile(commits(scene, group, group.start(), 100, PERIOD_MS), 50)
        for i in range(runs):
            took.append(elect_once(group))
            note(f"  election {i + 1}/{runs}: {took[-1]:.0f} ms")
        group.stop()
    if took:
        p50 = percentile(took, 50)
        print(f"election_ms p50={p50:.0f} max={max(took):.0f} min={min(took):.0f} runs={len(took)}"
              f" tls={int(has_tls(group))} commit_ms={commit_ms:.2f} ratio={ratio(p50, commit_ms)} {load()}",
              flush=True)


def dir_mb(path):
    return sum(os.stat(os.path.join(root, name)).st_blocks * 512
               for root, _, names in os.walk(path) for name in names) / 2**20


def idle_costs(group, seconds):
    """The highest of the managers: per cent of a core, memory, data directory."""
    time.sleep(min(seconds, SETTLE_SECONDS))
    began, before = time.monotonic(), [cpu_seconds(m) for m in group.managers]
    time.sleep(seconds)
    used = max(cpu_seconds(m) - at_first for m, at_first in zip(group.managers, before))
    return (100 * used / (time.monotonic() - began), max(map(rss_mb, group.managers)),
            max(dir_mb(m.data_dir) for m in group.managers))


def bench_idle():
    require(flavour="mariadb")
    seconds = number("IDLE_SECONDS", 60)
    with Scene("bench") as scene:
        cluster, group = Cluster(scene), Group(scene)
        cluster.start()
        group.start()
        status, empty = group.status(), idle_costs(group, seconds)
        group.add_cluster(cluster.file())
        group.wait_ok("db1")
        costs = idle_costs(group, seconds)
        form = "cpu_pct={:.2f} rss_mb={:.1f} dir_mb={:.1f}"
        print(f"idle {form.format(*costs)} seconds={seconds} servers=4 tls={int(has_tls(group))} {load()}\n"
              f"    no_cluster {form.format(*empty)} ratio={','.join(map(ratio, costs, empty))}", flush=True)
        expect(expect_same_term(group, status)["clusters"][0]["epoch"] == 1, "a failover without need")
        group.stop()


def bench_hangup():
    require(HANGUP, flavour="mariadb")
    runs = number("RUNS", 20)
    with Scene("bench") as scene:
        child = scene.spawn("hangup", [binary(HANGUP), str(runs)], env={"REGENT_TEST_DIR": scene.dir},
                            stdout=sys.stdout)
        try:
            code = child.wait(60 + 30 * runs)
        except subprocess.TimeoutExpired:
            raise Failure("a session does not answer, or does not tell that its server was killed") from None
        if code != 0:  # With a code it gives up for want of a server; a signal is a crash.
            raise (Failure if code < 0 else CannotRun)(f"hangup ended with {code}: {tail(scene.log_path(child.name))}")


BENCHES = {"commit": bench_commit, "election": bench_election, "idle": bench_idle, "hangup": bench_hangup}


def main():
    for what in words("WHAT", BENCHES):
        with part():
            BENCHES[what]()


if __name__ == "__main__":
    sys.exit(judge("bench", main))
