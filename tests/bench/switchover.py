#!/usr/bin/python3
"""How long a switchover blocks writes.

    make bench-switchover [FLAVOUR=mysql] [RUNS=20] [SERVERS=4] [PERIODS_MS=5,30,30,30]

A lossless cluster changes between its master and its backup, under four writers: some 300 commits a second, which a
durable replica with one applier still keeps up with. A writer tries the next server 1 ms after a refusal.

    blocked_ms  the longest time between two acknowledged rows of the writer that commits every 5 ms
    usual_ms    the same for 300 rows before each switchover: what the disk and the processors cause without Regent
    undone_ms   the same around three switchovers whose freeze waits for a table lock, fails and is undone
    lost        acknowledged rows that the last master lacks
    errors      attempts that a client cannot simply repeat, because it got no answer and the row was written; and
                errors of the server other than "read-only" and "connection ended"

Exit 1 when one of the last two is not 0, or a figure is over its bound.
"""
import os
import sys
import time

sys.path[:0] = [os.path.abspath(os.path.join(__file__, "../../..", folder)) for folder in ("", "tests/lib")]

from jepsen.stage import outage  # noqa: E402
from jepsen.stage.cluster import TABLE, Writer  # noqa: E402
from failover import FLAVOUR, note, percentile  # noqa: E402
from jepsen.nemesis.faults import Stage  # noqa: E402
from jepsen.stage.scene import FLAVOURS, Failure, Interrupted, Scene, install_signal_handlers, wait_for  # noqa: E402

PERIODS_MS = [int(ms) for ms in (os.environ.get("PERIODS_MS") or "5,30,30,30").split(",")]  # One for each writer.
P50_MS = 60 if FLAVOUR == "mysql" else 40  # Not with two servers, where no acker can attach in advance.
MAX_MS = 250
UNDONE_MS = 1000
RETRIABLE = {"1290", "1317", "1927", "2006", "2013", "2061"}  # 2061: ended during a login by caching_sha2_password.


def write(writer, rows):
    wanted = writer.acknowledged_n() + rows
    wait_for("rows are acknowledged", 20, lambda: writer.acknowledged_n() >= wanted, 0.1)


def switch(stage, writers, old, new):
    """Returns blocked_ms, from the command until the old master is the backup, and usual_ms."""
    began_us = time.monotonic_ns() // 1000
    write(writers[0], 300)
    usual_ms = outage.longest_gap_ms(outage.read(writers[0].record), began_us)
    began_us = time.monotonic_ns() // 1000
    stage.group.regent("switchover", "shop", "--yes")
    write(writers[0], 50)
    stage.wait_whole(new, old)
    return outage.longest_gap_ms(outage.read(writers[0].record), began_us), usual_ms


def fail_to_switch(stage, writer, master, backup):
    """Returns undone_ms."""
    with master.connect() as locker:
        locker.query(f"LOCK TABLES {TABLE} WRITE")
        began_us = time.monotonic_ns() // 1000
        said = stage.group.regent("switchover", "shop", "--yes", check=False)[1]
        if "freeze" not in said or "undo" not in said:
            raise Failure(f"the switchover was not undone in its freeze: {said}")
        write(writer, 50)
    stage.wait_whole(master, backup)
    return outage.longest_gap_ms(outage.read(writer.record), began_us)


def judge(writer, master, table, until_us):
    """Returns (lost, errors). Errors count until the undone switchovers, which outlast a writer's 300 ms timeout."""
    rows = outage.read(writer.record)
    present = {row["seq"] for row in master.sql(f"SELECT seq FROM {table}")}
    errors = [(seq, status) for seq, at_us, _, status in rows
              if at_us <= until_us and status != "ack" and (seq in present or status.split(":")[1] not in RETRIABLE)]
    for seq, status in errors[:5]:
        note(f"  row {seq} of {table}: {status}, {'written' if seq in present else 'not written'}")
    return sum(status == "ack" and seq not in present for seq, _, _, status in rows), len(errors)


def measure(stage, runs):
    stage.cluster.give_own_accounts()
    stage.set_up(durability="lossless")
    old, new = stage.cluster.servers[:2]
    stage.wait_whole(old, new)
    tables = [f"{TABLE}{i}" for i in range(len(PERIODS_MS))]
    old.sql(*(f"CREATE TABLE {table} LIKE {TABLE}" for table in tables))
    writers = [Writer(stage.cluster, table, ms, retry_ms=1, table=table) for ms, table in zip(PERIODS_MS, tables)]
    figures = []
    for run in range(runs):
        figures.append(switch(stage, writers, old, new))
        note(f"  {run + 1}/{runs}: {figures[-1][0]:.0f} ms")
        old, new = new, old
    until_us = time.monotonic_ns() // 1000
    undone_ms = max(fail_to_switch(stage, writers[0], old, new) for _ in range(3))
    for writer in writers:
        writer.stop()
    stage.cluster.check(old)
    verdicts = [judge(writer, old, table, until_us) for writer, table in zip(writers, tables)]
    return figures, undone_ms, *map(sum, zip(*verdicts))


def main():
    if FLAVOUR not in FLAVOURS:
        note(f"bench-switchover: FLAVOUR: {', '.join(FLAVOURS)}; not {FLAVOUR}")
        return 2
    install_signal_handlers()
    servers_n = max(2, int(os.environ.get("SERVERS") or 4))
    with Scene("bench", flavour=FLAVOUR) as scene:
        stage = Stage(scene, servers_n=servers_n)
        try:
            figures, undone_ms, lost, errors = measure(stage, max(1, int(os.environ.get("RUNS") or 20)))
        except (Failure, Interrupted) as e:
            note(f"{stage.describe()}\nbench-switchover: {e}")
            return 1
    ms, usual_ms = zip(*figures)
    print(f"switchover {FLAVOUR} servers={servers_n} runs={len(ms)} blocked_ms min={min(ms):.0f} "
          f"p50={percentile(ms, 50):.0f} max={max(ms):.0f} usual_ms p50={percentile(usual_ms, 50):.0f} "
          f"undone_ms max={undone_ms:.0f} lost={lost} errors={errors}")
    is_fast = max(ms) <= MAX_MS and undone_ms <= UNDONE_MS and (servers_n == 2 or percentile(ms, 50) <= P50_MS)
    if not is_fast:
        note(f"  over the bounds: p50 {P50_MS} ms, max {MAX_MS} ms, undone {UNDONE_MS} ms")
    return 0 if is_fast and lost == errors == 0 else 1


if __name__ == "__main__":
    sys.exit(main())
