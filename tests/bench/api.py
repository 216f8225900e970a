#!/usr/bin/python3
"""What event streams and checks cost the leader, and whether they delay a failover.

    make bench-api [RUNS=10]

Runs with and without 50 streams and 100 checks a second take turns.
"""
import multiprocessing
import os
import statistics
import sys
import time

sys.path.insert(0, os.path.abspath(os.path.join(__file__, "../../..")))

from jepsen.nemesis.faults import Stage  # noqa: E402
from jepsen.stage.cluster import WRITER  # noqa: E402
from jepsen.stage.managers import Manager  # noqa: E402
from jepsen.stage.outside import Api  # noqa: E402
from jepsen.stage.scene import Scene  # noqa: E402
from measure import number, ratio  # noqa: E402
from verdict import count_lost, expect, judge, part, require  # noqa: E402

STREAMS, CHECKS_A_SECOND, SECONDS = 50, 100, 5


def check(api: Api, manager: Manager) -> None:
    """Each on a new connection, as HAProxy does."""
    due = time.monotonic()
    while True:
        api.send(manager, "plain", b"OPTIONS /primary?server=db1 HTTP/1.0\r\n\r\n")
        due += 1 / CHECKS_A_SECOND
        time.sleep(max(0.0, due - time.monotonic()))


def cpu_percent(manager: Manager) -> float:
    def used_ns() -> int:
        tasks = f"/proc/{manager.process.pid}/task"
        return sum(int(open(f"{tasks}/{task}/schedstat").read().split()[0]) for task in os.listdir(tasks))

    before = used_ns()
    time.sleep(SECONDS)
    return (used_ns() - before) / SECONDS / 1e7


def run(is_loaded: bool) -> tuple[float, float, int]:
    """The leader's share of a core, the outage, and the number of lost rows."""
    with Scene("bench") as scene:
        stage = Stage(scene, servers_n=3)
        api = Api(stage.group)
        stage.set_up()
        leader = stage.group.wait_leader()
        streams = [api.stream(leader) for _ in range(STREAMS if is_loaded else 0)]
        if is_loaded:
            checker = multiprocessing.Process(target=check, args=(api, leader), daemon=True)
            checker.start()
            scene.at_close(checker.kill)
        stage.write(50)
        percent = cpu_percent(leader)
        stage.fault("kill")
        stage.write(50)
        stage.wait_replaced()
        for stream in streams:
            while b'"kind":"plan.begin"' not in (line := stream.readline()):
                assert line, "a stream has ended"
        if is_loaded:
            expect(checker.is_alive(), "a check has failed")
            checker.kill()
        outage_ms, _, lost = stage.finish()
        return percent, outage_ms, count_lost(lost)


def main() -> None:
    require(WRITER, flavour="mariadb")
    pairs = []
    for _ in range(number("RUNS", 10)):
        with part():
            pairs.append((run(False), run(True)))
    if not pairs:
        return
    (idle, bare_ms, _), (loaded, loaded_ms, _) = (map(statistics.median, zip(*side)) for side in zip(*pairs))
    print(f"api streams={STREAMS} checks_per_s={CHECKS_A_SECOND} runs={len(pairs)} cpu_percent without={idle:.1f}"
          f" with={loaded:.1f} cpu_ratio={ratio(loaded, idle)} outage_ms p50 without={bare_ms:.0f} with={loaded_ms:.0f}"
          f" ratio={ratio(loaded_ms, bare_ms)} lost={sum(one[2] for pair in pairs for one in pair)}")


if __name__ == "__main__":
    sys.exit(judge("bench-api", main))
