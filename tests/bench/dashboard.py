"""The size of the dashboard and the time to its first paint: `make bench-web`.

Chromium loads it from a follower, over TLS on loopback, with no cache. An empty answer of the same manager shows what
the browser itself takes.
"""
import os
import statistics
import sys

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path[:0] = [ROOT, os.path.join(ROOT, "tests", "lib")]

from jepsen.nemesis.faults import Stage  # noqa: E402
from jepsen.stage.outside import Api  # noqa: E402
from jepsen.stage.scene import Scene  # noqa: E402
from browser_page import IS_POSSIBLE, Page  # noqa: E402
from verdict import judge, require  # noqa: E402

RUNS = 15
PAINT = """new Promise((done) => new PerformanceObserver((list) => list.getEntriesByName("first-contentful-paint")
    .forEach((entry) => done(entry.startTime))).observe({type: "paint", buffered: true}))"""
STATUS = 'performance.getEntries().find((entry) => entry.name.endsWith("/v1/status")).responseEnd'
BYTES = """performance.getEntries().filter((entry) => entry.encodedBodySize && !entry.name.includes("/v1/"))
    .reduce((sum, entry) => sum + entry.encodedBodySize, 0)"""


def main() -> None:
    require(flavour="mariadb", missing=None if IS_POSSIBLE else "no Chromium or no web/node_modules: make deps-web")
    with Scene("bench") as scene:
        stage = Stage(scene)
        api = Api(stage.group)
        stage.set_up()
        leader = stage.group.wait_leader()
        url = api.url(next(m for m in stage.group.managers if m is not leader))
        page = Page(scene)
        page.log_in(url, "viewer")
        floors, paints, statuses = [], [], []
        for _ in range(RUNS):
            page.goto(url + "liveness")
            floors.append(page.evaluate(PAINT))
            page.goto(url)
            paints.append(page.evaluate(PAINT))
            page.see("all ok")
            statuses.append(page.evaluate(STATUS))
        size = page.evaluate(BYTES)
    paint, floor = statistics.median(paints), statistics.median(floors)
    print(f"dashboard runs={RUNS} bytes={size} first_paint_ms p50={paint:.0f} max={max(paints):.0f} "
          f"status_ms p50={statistics.median(statuses):.0f} empty_page_ms p50={floor:.0f} ratio={paint / floor:.1f}")


if __name__ == "__main__":
    sys.exit(judge("bench-web", main))
