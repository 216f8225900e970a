#!/usr/bin/python3
"""What callers that are refused cost those who are not.

    make bench-bad-peers [ROUNDS=5] [NOTES=1000]

Three managers over mutual TLS, on one machine, commit small commands, one after the other: in each round NOTES without
company, then NOTES while every row of tests/lib/bad_peers.py comes again and again, twice a second. Prints, as medians
over the rounds, in ms:
    bad_peers commit_p99_before= after= ratio= refused=N
An election is wrong (verdict.py).

Bad peers live on other hosts. Here they would take turns with the managers on the same CPUs, and each handshake costs
them more than it costs the manager. No priority helps: a kernel that preempts lazily lets even a SCHED_IDLE thread run
on to the next tick (measured on two CPUs: 20 threads that compute 2 ms each now and then, at SCHED_IDLE, and connect to
nobody, take the p99 of commits from 0.69 to 2.25 ms). So they get a CPU of their own, and the managers and the client
have the others, before and among. It is the one with the fewest interrupts: what the disk says to a commit is passed on
by a kernel thread of the CPU that its interrupts go to, and that thread would wait for them, too. SHARED=1 leaves them
all on all CPUs. To stderr: what share of one CPU they used.
"""
import os
import statistics
import sys
import time

sys.path[:0] = [os.path.abspath(os.path.join(__file__, "../../..", folder)) for folder in ("", "tests/lib")]

from bad_peers import BadPeers, Load  # noqa: E402
from jepsen.stage.managers import Group  # noqa: E402
from jepsen.stage.pki import Pki  # noqa: E402
from jepsen.stage.scene import Scene  # noqa: E402
from measure import expect_same_term, number, ratio  # noqa: E402
from talk import Talk, percentile  # noqa: E402
from verdict import judge, part, require  # noqa: E402

IS_SHARED = os.environ.get("SHARED") == "1"


def cpu_s(pids):
    """CPU time of processes so far, of their threads together."""
    total = 0
    for pid in pids:
        with open(f"/proc/{pid}/stat") as f:
            total += sum(int(n) for n in f.read().rsplit(")", 1)[1].split()[11:13])
    return total / os.sysconf("SC_CLK_TCK")


class Share:
    """What share of one CPU processes use from now until of()."""

    def __init__(self, *pids):
        self.pids, self.since, self.cpu = pids, time.monotonic(), cpu_s(pids)

    def of(self):
        return f"{100 * (cpu_s(self.pids) - self.cpu) / (time.monotonic() - self.since):.0f} %"


def interrupts():
    """Of each CPU, since the start."""
    counts = {}
    with open("/proc/interrupts") as f:
        numbers = [int(name[3:]) for name in f.readline().split()]
        for line in f:
            for cpu, n in zip(numbers, line.split()[1:]):
                counts[cpu] = counts.get(cpu, 0) + (int(n) if n.isdigit() else 0)
    return counts


def cpus():
    """Those of the managers and the client, and those of the bad peers."""
    usable = os.sched_getaffinity(0)
    if IS_SHARED or len(usable) < 2:
        return usable, usable
    counts = interrupts()
    calmest = min(sorted(usable), key=lambda cpu: counts.get(cpu, 0))
    return usable - {calmest}, {calmest}


def run(scene, rounds_n, notes_n):
    """Yields for each round the p99 before and among, and how many were refused."""
    ours, theirs = cpus()
    os.sched_setaffinity(0, ours)  # The managers inherit it.
    group = Group(scene)
    leader = group.start()
    status = group.status()
    BadPeers(group.pki, Pki(scene, name="other", directory="other"))
    talk = Talk.unix(leader.socket)
    for _ in range(rounds_n):
        managers = [m.process.pid for m in group.managers]
        share = Share(*managers)
        calm = percentile(talk.measure_notes(notes_n), 99)
        said = share.of()
        load = Load(group.pki, [m.address for m in group.managers], theirs)
        share, bad = Share(*managers), Share(load.child.pid)
        among = percentile(talk.measure_notes(notes_n), 99)
        print(f"round: p99 {calm:.2f} ms, among bad peers {among:.2f} ms; CPU of the managers {said}, then "
              f"{share.of()}, of the bad peers {bad.of()}", file=sys.stderr, flush=True)
        yield calm, among, load.stop()
    talk.close()
    expect_same_term(group, status)
    group.stop()


def main():
    require("tests/pki/make_cert")
    rounds = []
    with part(), Scene("bench") as scene:
        for figures in run(scene, number("ROUNDS", 5), number("NOTES", 1000)):
            rounds.append(figures)
    if rounds:
        calm, among, refused = zip(*rounds)
        before, after = statistics.median(calm), statistics.median(among)
        print(f"bad_peers commit_p99_before={before:.2f} after={after:.2f} ratio={ratio(after, before)}"
              f" refused={sum(refused)}", flush=True)


if __name__ == "__main__":
    sys.exit(judge("bench-bad-peers", main))
