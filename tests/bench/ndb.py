#!/usr/bin/python3
"""How fast an NDB cluster catches up with a lost one.

    make bench-ndb [RUNS=3]

East is read by west and north, and west by north. East writes 10,000 epochs; then 1,000 that only west gets, and is
killed. For each further run it returns.

    catch_up_ms  from the event ring.lost until north has the last row
    apply_ms     the floor: a sink that was held back applies as many epochs, without Regent
    position_ms  of that, the statements that Regent sends to west to find the position, by west's slow log

Exit codes: verdict.py.
"""
import os
import sys
import time

sys.path[:0] = [os.path.abspath(os.path.join(__file__, "../../..", folder)) for folder in ("", "tests/lib")]

from jepsen.stage import ndb  # noqa: E402
from jepsen.stage.ndb_ring import TRIANGLE, NdbRing  # noqa: E402
from jepsen.stage.ring import TABLE  # noqa: E402
from jepsen.stage.scene import Failure, Scene, wait_for  # noqa: E402
from measure import number, percentile, ratio  # noqa: E402
from verdict import count_lost, judge, note, part, preparing, require  # noqa: E402

LOGGED, BEHIND = 10000, 1000


def arrival(ring, name, rows):
    """The time at which that cluster has the last of these rows."""
    owner, key, _ = max(rows)
    with ring.master(name).connect() as session, session.cursor() as cursor:
        wait_for(f"{name} has the last row", 120, lambda: cursor.execute(
            f"SELECT 1 FROM {TABLE} WHERE owner = '{owner}' AND id = {key}"), 0.005)
    return time.time()


def hold_north_back(ring):
    sink = ring.ends("east-north")[1]
    sink.sql("STOP REPLICA IO_THREAD")
    rows = ring.epochs("east", BEHIND)
    arrival(ring, "west", rows)
    return sink, rows


def apply_ms(ring):
    sink, rows = hold_north_back(ring)
    began = time.time()
    sink.sql("START REPLICA")
    return (arrival(ring, "north", rows) - began) * 1000


def lose_east(ring):
    """Returns catch_up_ms, position_ms, and the number of rows that north lacks."""
    rows, donors = hold_north_back(ring)[1], ring["west"].servers
    for donor in donors:
        donor.sql("TRUNCATE mysql.slow_log", logged=False)
    ring.kill("east")
    catch_up_ms = (arrival(ring, "north", rows) - ring.time_of("ring.lost")) * 1000
    lost_n = count_lost(sorted(rows - ring.rows(ring.master("north"))))
    searches = ("SELECT query_time FROM mysql.slow_log WHERE user_host LIKE 'regent-control%' AND sql_text LIKE "
                "'%ndb_binlog_index%'")
    asked = [row for donor in donors for row in donor.sql(searches)]
    if not asked:
        raise Failure("no slow log of west has a search for a position")
    return catch_up_ms, sum(row["query_time"].total_seconds() for row in asked) * 1000, lost_n


def measure(ring, runs):
    ring.start()
    ring.link(TRIANGLE, cluster_timeout="3s")
    while ring.master("west").value("COUNT(DISTINCT epoch) FROM mysql.ndb_binlog_index") < LOGGED:
        arrival(ring, "west", ring.epochs("east", BEHIND))
    note(ring.regent("channel", "check", "--create-index")[1].rstrip())
    floor_ms = apply_ms(ring)
    for run in range(runs):
        if run > 0:
            ring.wait_states({"west-north": "ok"})
            ring.restart("east")
            ring.take_back("east")
            ring.wait_whole()
        figures = lose_east(ring)
        note(f"run {run + 1}: catch_up_ms={figures[0]:.0f} position_ms={figures[1]:.1f}")
        yield (*figures, floor_ms)


def main():
    runs_n, runs = number("RUNS", 3), []
    require()
    with preparing():
        ndb.prepare()
    with part(), Scene("bench", flavour="ndb") as scene:
        ring = NdbRing(scene, options="ndb_log_apply_status=OFF", epoch_ms=10)
        for server in ring["west"].servers:
            server.append_option("slow_query_log=ON\nlong_query_time=0\nlog_output=TABLE")
        for figures in measure(ring, runs_n):
            runs.append(figures)
    if runs:
        catch_up, position, lost, floor = zip(*runs)
        p50 = percentile(catch_up, 50)
        print(f"ndb runs={len(runs)} behind={BEHIND} catch_up_ms p50={p50:.0f} max={max(catch_up):.0f} "
              f"apply_ms={floor[0]:.0f} ratio={ratio(p50, floor[0])} logged={LOGGED} "
              f"position_ms max={max(position):.1f} lost={sum(lost)}")


if __name__ == "__main__":
    sys.exit(judge("bench-ndb", main))
