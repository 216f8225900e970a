#!/usr/bin/python3
"""How long a ring stays open after the verdict that one of its clusters is lost.

    make bench-ring [FLAVOUR=mysql] [RUNS=10]

A ring of three clusters under their writers loses each of them in turn, and takes it back.

    closed_ms   from the event ring.lost until the reader of the lost cluster has executed the first transaction from
                its new source
    backlog_ms  from then on until it has all that this source had at that moment

Exit 1 when closed_ms is over its bounds, or the tables differ, or an acknowledged row is lost.
"""
import os
import sys
import time

sys.path[:0] = [os.path.abspath(os.path.join(__file__, "../../..", folder)) for folder in ("", "tests/lib")]

from failover import FLAVOUR, note, percentile  # noqa: E402
from jepsen.stage.ring import NAMES, TABLE, Ring  # noqa: E402
from jepsen.stage.scene import Failure, Interrupted, Scene, install_signal_handlers, wait_for  # noqa: E402

P50_MS = 500
MAX_MS = 1500


def last_key(session, owner):
    with session.cursor() as cursor:
        cursor.execute(f"SELECT MAX(id) AS id FROM {TABLE} WHERE owner = '{owner}'")
        return cursor.fetchone()["id"]


def lose(ring, lost, reader, source):
    """Returns closed_ms and backlog_ms."""
    with ring.master(reader).connect() as at_reader, ring.master(source).connect() as at_source:
        ring.kill(lost)
        wanted = last_key(at_source, source) + 30
        wait_for("the source is ahead", 10, lambda: last_key(at_source, source) >= wanted)
        before = last_key(at_reader, source)
        wait_for("the ring is closed", 30, lambda: last_key(at_reader, source) > before, 0.002)
        closed, due = time.time(), last_key(at_source, source)
        wait_for("the backlog is executed", 30, lambda: last_key(at_reader, source) >= due, 0.002)
        backlog_ms = (time.time() - closed) * 1000
    return (closed - ring.time_of("ring.lost")) * 1000, backlog_ms


def measure(ring, runs):
    ring.start()
    ring.link(cluster_timeout="3s")
    ring.start_writers()
    for run in range(runs):
        lost, reader, source = (NAMES[(run + i) % 3] for i in range(3))
        figures = lose(ring, lost, reader, source)
        note(f"run {run + 1}: {lost} lost, closed_ms={figures[0]:.0f} backlog_ms={figures[1]:.0f}")
        ring.check((reader, source))
        ring.restart(lost)
        ring.regent("channel", "return", lost, "--policy", "merge")
        ring.wait_whole()
        ring.write(6)
        ring.check()
        yield figures


def main():
    install_signal_handlers()
    try:
        with Scene("bench", flavour=FLAVOUR) as scene:
            ring = Ring(scene)
            try:
                closed, backlog = zip(*measure(ring, int(os.environ.get("RUNS") or 10)))
            except Failure:
                note(ring.describe())
                raise
    except (Failure, Interrupted) as e:
        note(f"bench-ring: {e}")
        return 1
    print(f"ring {FLAVOUR} runs={len(closed)} closed_ms min={min(closed):.0f} p50={percentile(closed, 50):.0f} "
          f"max={max(closed):.0f} backlog_ms p50={percentile(backlog, 50):.0f} lost=0")
    return 0 if percentile(closed, 50) <= P50_MS and max(closed) <= MAX_MS else 1


if __name__ == "__main__":
    sys.exit(main())
