#!/usr/bin/python3
"""What event streams and checks cost the leader, and whether they delay a failover.

    make bench-api [RUNS=10]

Runs with and without 50 streams and 100 checks a second take turns. Exit 1 when the load costs more than 5 % of a core,
or its median failover is more than a quarter slower.
"""
import multiprocessing
import os
import statistics
import sys
import time

sys.path.insert(0, os.path.abspath(os.path.join(__file__, "../../..")))

from jepsen.nemesis.faults import Stage  # noqa: E402
from jepsen.stage.managers import Manager  # noqa: E402
from jepsen.stage.outside import Api  # noqa: E402
from jepsen.stage.scene import Scene, install_signal_handlers  # noqa: E402

STREAMS, CHECKS_A_SECOND, SECONDS = 50, 100, 5
CPU_BOUND_PERCENT, DELAY_BOUND = 5, 1.25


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


def run(is_loaded: bool) -> tuple[float, float]:
    """The leader's share of a core, and the outage."""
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
            assert checker.is_alive(), "a check has failed"
            checker.kill()
        outage_ms, _, lost = stage.finish()
        assert not lost
        return percent, outage_ms


def main() -> int:
    install_signal_handlers()
    pairs = [(run(False), run(True)) for _ in range(int(os.environ.get("RUNS") or 10))]
    (idle, bare_ms), (loaded, loaded_ms) = (map(statistics.median, zip(*side)) for side in zip(*pairs))
    print(f"api streams={STREAMS} checks_per_s={CHECKS_A_SECOND} runs={len(pairs)} cpu_percent without={idle:.1f}"
          f" with={loaded:.1f} outage_ms p50 without={bare_ms:.0f} with={loaded_ms:.0f}"
          f" ratio={loaded_ms / bare_ms:.2f}")
    return 0 if loaded - idle <= CPU_BOUND_PERCENT and loaded_ms <= DELAY_BOUND * bare_ms else 1


if __name__ == "__main__":
    sys.exit(main())
