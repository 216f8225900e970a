"""How the benchmarks end (tests/bench/verdict.py). No server runs."""
import os
import subprocess
import sys

import pytest

from jepsen.stage.scene import ROOT

BENCH = os.path.join(ROOT, "tests", "bench")
PROGRAM = """
import signal, subprocess, sys
from jepsen.stage.scene import wait_for
from jepsen.stage.servers import NotStarted
from verdict import CannotRun, count_lost, judge, part, preparing, require

def main():
    for step in sys.argv[1:]:
        with part():
            exec(step)
    print("figures")

sys.exit(judge("bench", main))
"""
NEVER = "wait_for('it ends', 0, lambda: False)"


def python(*arguments, **env):
    return subprocess.run([sys.executable, "-B", *arguments], capture_output=True, text=True, timeout=120,
                          env={**os.environ, "PYTHONPATH": f"{ROOT}:{BENCH}", **env})


@pytest.mark.parametrize("steps, code, said", [
    (["count_lost([])"], 0, ""),
    (["count_lost([7])"], 1, "bench: wrong: acknowledged rows are lost: 1, such as [7]"),
    ([NEVER], 1, "bench: wrong: not within 0 s: it ends"),
    (["subprocess.run(['sleep', '60'], timeout=0.01)"], 1, "timed out"),
    (["require('no-such-tool')"], 2, "bench: cannot run: "),
    ([f"with preparing(): {NEVER}"], 2, "bench: cannot run: not within 0 s"),
    (["raise NotStarted('db1 ended with 1')"], 2, "bench: cannot run: db1 ended with 1"),
    (["1 / 0"], 2, "bench: cannot run: ZeroDivisionError"),
    (["count_lost([7])", "raise CannotRun('no disk')"], 1, "bench: cannot run: no disk"),
])
def test_the_figures_are_printed_whatever_the_verdict(steps, code, said):
    done = python("-c", PROGRAM, *steps)
    assert (done.returncode, done.stdout) == (code, "figures\n"), done.stderr
    assert said in done.stderr


@pytest.mark.parametrize("lost, code", [([], 143), ([7], 1)])
def test_a_signal_hides_no_loss(lost, code):
    assert python("-c", PROGRAM, f"count_lost({lost})", "signal.raise_signal(signal.SIGTERM)").returncode == code


@pytest.mark.parametrize("name", ["api", "bad_peers", "dashboard", "failover", "group", "ndb", "regions", "repair",
                                  "ring", "scale", "stress", "switchover"])
def test_a_benchmark_without_a_build_cannot_run(name, tmp_path):
    done = python(os.path.join(BENCH, name + ".py"), REGENT_BUILD=str(tmp_path))
    assert done.returncode == 2 and "cannot run: " in done.stderr and "Traceback" not in done.stderr, done.stderr
