#!/usr/bin/python3
"""How long a site switchover blocks writes.

    make bench-sites [FLAVOUR=mysql] [RUNS=10]

Two lossless sites of two servers change roles, under a writer that commits every 10 ms and tries the servers of both.
There is no network between them. The figures are those of switchover.py. Exit codes: verdict.py.
"""
import os
import sys
import time
import types

sys.path[:0] = [os.path.abspath(os.path.join(__file__, "../../..", folder)) for folder in ("", "tests/lib")]

from jepsen.stage import outage  # noqa: E402
from jepsen.stage.cluster import TABLE, WRITER, Writer  # noqa: E402
from jepsen.stage.scene import Scene  # noqa: E402
from jepsen.stage.sites import Sites  # noqa: E402
from measure import FLAVOUR, number, percentile  # noqa: E402
from switchover import PATIENCE_MS, check_rows, write  # noqa: E402
from verdict import judge, note, require  # noqa: E402


def switch(sites: Sites, writer: Writer, to: str) -> tuple[float, float]:
    """Returns blocked_ms and usual_ms."""
    sites.wait_whole()
    began_us = time.monotonic_ns() // 1000
    write(writer, 100)
    usual_ms = outage.longest_gap_ms(outage.read(writer.record), began_us)
    began_us = time.monotonic_ns() // 1000
    sites.regent("site", "switchover", "--to", to, "--yes")
    write(writer, 50)
    return outage.longest_gap_ms(outage.read(writer.record), began_us), usual_ms


def main() -> None:
    runs = number("RUNS", 10)
    require(WRITER, flavour=FLAVOUR)
    figures = []
    with Scene("bench", flavour=FLAVOUR) as scene:
        sites = Sites(scene)
        sites.start("lossless")
        both = types.SimpleNamespace(scene=scene, servers=sites.servers(), defaults_file=sites["east"].defaults_file)
        writer = Writer(both, retry_ms=2, patience_ms=PATIENCE_MS)
        for run in range(runs):
            figures.append(switch(sites, writer, ("west", "east")[run % 2]))
            note(f"  {run + 1}/{runs}: {figures[-1][0]:.0f} ms")
        writer.stop()
        lost, errors = check_rows(writer, sites.master(sites.primary()), TABLE, time.monotonic_ns() // 1000)
    blocked, usual = zip(*figures)
    print(f"site-switchover {FLAVOUR} runs={runs} blocked_ms min={min(blocked):.0f} p50={percentile(blocked, 50):.0f} "
          f"max={max(blocked):.0f} usual_ms p50={percentile(usual, 50):.0f} lost={lost} errors={errors}")


if __name__ == "__main__":
    sys.exit(judge("bench-sites", main))
