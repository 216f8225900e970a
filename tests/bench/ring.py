#!/usr/bin/python3
"""How long a ring stays open after the verdict that one of its clusters is lost.

    make bench-ring [FLAVOUR=mysql] [RUNS=10]

A ring of three clusters under their writers loses each of them in turn, and takes it back.

    closed_ms   from the event ring.lost until the reader of the lost cluster has executed the first transaction from
                its new source
    backlog_ms  from then on until it has all that this source had at that moment
    usual_ms    the baseline: what a row of that source needs to that reader while the ring is whole

Exit codes: verdict.py. When a run has failed, stderr says why, and lost is "unknown".
"""
import os
import sys
import time

sys.path[:0] = [os.path.abspath(os.path.join(__file__, "../../..", folder)) for folder in ("", "tests/lib")]

from jepsen.stage.ring import NAMES, TABLE, Ring  # noqa: E402
from jepsen.stage.scene import Failure, Scene, wait_for  # noqa: E402
from measure import FLAVOUR, number, percentile, ratio  # noqa: E402
from verdict import judge, note, part, require  # noqa: E402


def last_key(session, owner):
    with session.cursor() as cursor:
        cursor.execute(f"SELECT MAX(id) AS id FROM {TABLE} WHERE owner = '{owner}'")
        return cursor.fetchone()["id"]


def travel_ms(at_source, at_reader, key):
    began = time.monotonic()
    at_source.query(f"INSERT INTO {TABLE} VALUES ('travel', {key}, 0)")
    wait_for("a row goes round the ring", 30, lambda: last_key(at_reader, "travel") == key, 0.002)
    return (time.monotonic() - began) * 1000


def lose(ring, lost, reader, source):
    """Returns closed_ms, backlog_ms and usual_ms."""
    with ring.master(reader).connect() as at_reader, ring.master(source).connect() as at_source:
        key = (last_key(at_source, "travel") or 0) + 1
        usual_ms = percentile([travel_ms(at_source, at_reader, key + i) for i in range(9)], 50)
        ring.kill(lost)
        wanted = last_key(at_source, source) + 30
        wait_for("the source is ahead", 10, lambda: last_key(at_source, source) >= wanted)
        before = last_key(at_reader, source)
        wait_for("the ring is closed", 30, lambda: last_key(at_reader, source) > before, 0.002)
        closed, due = time.time(), last_key(at_source, source)
        wait_for("the backlog is executed", 30, lambda: last_key(at_reader, source) >= due, 0.002)
        backlog_ms = (time.time() - closed) * 1000
    return (closed - ring.time_of("ring.lost")) * 1000, backlog_ms, usual_ms


def measure(ring, runs):
    ring.start()
    ring.link(cluster_timeout="3s")
    ring.start_writers()
    for run in range(runs):
        lost, reader, source = (NAMES[(run + i) % 3] for i in range(3))
        figures = lose(ring, lost, reader, source)
        note(f"run {run + 1}: {lost} lost, closed_ms={figures[0]:.0f} backlog_ms={figures[1]:.0f}")
        yield figures
        ring.check((reader, source))
        ring.restart(lost)
        ring.regent("channel", "return", lost, "--policy", "merge")
        ring.wait_whole()
        ring.write(6)
        ring.check()


def main():
    runs_n, runs, lost = number("RUNS", 10), [], "unknown"
    require(flavour=FLAVOUR)
    with part(), Scene("bench", flavour=FLAVOUR) as scene:
        ring = Ring(scene)
        try:
            for figures in measure(ring, runs_n):
                runs.append(figures)
        except Failure:
            note(ring.describe())
            raise
        lost = 0  # Ring.check() fails otherwise.
    if runs:
        closed, backlog, usual = (percentile(ms, 50) for ms in zip(*runs))
        print(f"ring {FLAVOUR} runs={len(runs)} closed_ms min={min(runs)[0]:.0f} p50={closed:.0f} "
              f"max={max(runs)[0]:.0f} backlog_ms p50={backlog:.0f} lost={lost} usual_ms p50={usual:.1f} "
              f"ratio={ratio(closed, usual)},{ratio(backlog, usual)}")


if __name__ == "__main__":
    sys.exit(judge("bench-ring", main))
