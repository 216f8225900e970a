#!/usr/bin/python3
"""How long a switchover blocks writes.

    make bench-switchover [FLAVOUR=mysql] [RUNS=20] [SERVERS=4] [PERIODS_MS=5,30,30,30]

A lossless cluster changes between its master and its backup, under four writers: some 300 commits a second, which a
durable replica with one applier still keeps up with. A writer tries the next server 1 ms after a refusal, and waits for
an answer as long as it takes: a slow commit is a figure, not an error.

    blocked_ms  the longest time between two acknowledged rows of the writer that commits every 5 ms
    usual_ms    the same for 300 rows before each switchover: what the disk and the processors cause without Regent
    ratio       blocked_ms to usual_ms
    undone_ms   the same around three switchovers whose freeze waits for a table lock, fails and is undone
    lost        acknowledged rows that the last master lacks
    errors      attempts that a client cannot simply repeat, because it got no answer and the row was written; and
                errors of the server other than "read-only" and "connection ended"

Exit codes: verdict.py. The last two must be 0; they are "unknown" when the benchmark has ended early.
"""
import os
import sys
import time

sys.path[:0] = [os.path.abspath(os.path.join(__file__, "../../..", folder)) for folder in ("", "tests/lib")]

from jepsen.stage import outage  # noqa: E402
from jepsen.stage.cluster import TABLE, WRITER, Writer  # noqa: E402
from jepsen.nemesis.faults import Stage  # noqa: E402
from jepsen.stage.scene import Failure, Scene, wait_for  # noqa: E402
from measure import FLAVOUR, number, numbers, percentile, ratio  # noqa: E402
from verdict import CannotRun, count_lost, expect, judge, note, part, require  # noqa: E402

PATIENCE_MS = 30000  # Beyond the time after which write() fails.
REFUSED = 5  # The exit code of regent.
RETRIABLE = {"1290", "1317", "1927", "2006", "2013", "2061"}  # 2061: ended during a login by caching_sha2_password.


def write(writer, rows):
    wanted = writer.acknowledged_n() + rows
    wait_for("rows are acknowledged", 20, lambda: writer.acknowledged_n() >= wanted, 0.1)


def is_behind(cluster, master):
    try:
        cluster.wait_caught_up(master, [server for server in cluster.servers if server is not master], 1)
    except Failure:
        return True
    return False


def switch(stage, writers, old, new):
    """Returns blocked_ms, from the command until the old master is the backup, and usual_ms."""
    began_us = time.monotonic_ns() // 1000
    write(writers[0], 300)
    usual_ms = outage.longest_gap_ms(outage.read(writers[0].record), began_us)
    began_us = time.monotonic_ns() // 1000
    code, out, err = stage.group.regent("switchover", "shop", "--yes", seconds=90, check=False)
    if code == REFUSED and is_behind(stage.cluster, old):
        raise CannotRun(f"the replicas do not keep up with the writers here; choose longer PERIODS_MS\n{err}")
    if code != 0:
        raise Failure(f"regent switchover: exit {code}\n{out}{err}")
    write(writers[0], 50)
    stage.wait_whole(new, old)
    return outage.longest_gap_ms(outage.read(writers[0].record), began_us), usual_ms


def fail_to_switch(stage, writer, master, backup):
    """Returns undone_ms."""
    with master.connect() as locker:
        locker.query(f"LOCK TABLES {TABLE} WRITE")
        began_us = time.monotonic_ns() // 1000
        said = stage.group.regent("switchover", "shop", "--yes", check=False)[1]
        if "stopping writes" not in said or "undoing" not in said:
            raise Failure(f"the switchover was not undone in its freeze: {said}")
        write(writer, 50)
    stage.wait_whole(master, backup)
    return outage.longest_gap_ms(outage.read(writer.record), began_us)


def check_rows(writer, master, table, until_us):
    """Returns (lost, errors). Errors count until the undone switchovers."""
    rows = outage.read(writer.record)
    present = {row["seq"] for row in master.sql(f"SELECT seq FROM {table}")}
    errors = [(seq, status) for seq, at_us, _, status in rows
              if at_us <= until_us and status != "ack" and (seq in present or status.split(":")[1] not in RETRIABLE)]
    expect(not errors, f"errors that a client of {table} cannot simply repeat: " + "; ".join(
        f"row {seq}, {status}, {'written' if seq in present else 'not written'}" for seq, status in errors[:5]))
    return count_lost([seq for seq, _, _, status in rows if status == "ack" and seq not in present]), len(errors)


def measure(stage, runs, periods_ms, figures, totals):
    """Fills 'figures' and 'totals' as it goes, so that they are there after a failure."""
    stage.cluster.give_own_accounts()
    stage.set_up(durability="lossless")
    old, new = stage.cluster.servers[:2]
    stage.wait_whole(old, new)
    tables = [f"{TABLE}{i}" for i in range(len(periods_ms))]
    old.sql(*(f"CREATE TABLE {table} LIKE {TABLE}" for table in tables))
    writers = [Writer(stage.cluster, table, ms, retry_ms=1, table=table, patience_ms=PATIENCE_MS)
               for ms, table in zip(periods_ms, tables)]
    for run in range(runs):
        figures.append(switch(stage, writers, old, new))
        note(f"  {run + 1}/{runs}: {figures[-1][0]:.0f} ms")
        old, new = new, old
    until_us = time.monotonic_ns() // 1000
    totals["undone_ms max"] = round(max(fail_to_switch(stage, writers[0], old, new) for _ in range(3)))
    for writer in writers:
        writer.stop()
    counts = [check_rows(writer, old, table, until_us) for writer, table in zip(writers, tables)]
    totals["lost"], totals["errors"] = map(sum, zip(*counts))
    stage.cluster.check(old)


def main():
    runs, servers_n, periods_ms = number("RUNS", 20), number("SERVERS", 4, 2), numbers("PERIODS_MS", "5,30,30,30")
    require(WRITER, flavour=FLAVOUR)
    figures, totals = [], dict.fromkeys(("undone_ms max", "lost", "errors"), "unknown")
    with part(), Scene("bench", flavour=FLAVOUR) as scene:
        stage = Stage(scene, servers_n=servers_n)
        try:
            measure(stage, runs, periods_ms, figures, totals)
        except Failure:
            note(stage.describe())
            raise
    if figures:
        p50, usual_ms = (percentile(ms, 50) for ms in zip(*figures))
        print(f"switchover {FLAVOUR} servers={servers_n} runs={len(figures)} blocked_ms min={min(figures)[0]:.0f} "
              f"p50={p50:.0f} max={max(figures)[0]:.0f} usual_ms p50={usual_ms:.0f} ratio={ratio(p50, usual_ms)}",
              *(f"{name}={value}" for name, value in totals.items()))


if __name__ == "__main__":
    sys.exit(judge("bench-switchover", main))
