"""What the benchmarks share: the commit tool, elections as the managers' logs tell them, figures."""
import datetime
import os
import re
import time

from jepsen.stage.scene import Failure, binary, tail, wait_for
from verdict import CannotRun, expect

FLAVOUR = os.environ.get("FLAVOUR") or "mariadb"
COMMIT = "tests/bench/commit"
LEADS = re.compile(r"^time=(\S+) .*event=raft\.leader term=(\d+)", re.M)


def percentile(values, percent):
    """Nearest rank: a value that was measured."""
    ordered = sorted(values)
    return ordered[max(-(-len(ordered) * percent // 100), 1) - 1]


def ratio(figure, baseline):
    """A baseline of 0 is below what can be measured."""
    return f"{figure / baseline:.2f}" if baseline > 0 else "none"


def number(name, default, least=1):
    text = os.environ.get(name) or str(default)
    if not text.isdecimal() or int(text) < least:
        raise CannotRun(f"{name}: a whole number, {least} or more; not {text}")
    return int(text)


def words(name, known):
    """Those of 'known' that the variable names; by default all."""
    asked = (os.environ.get(name) or " ".join(known)).replace(",", " ").split()
    if not asked or set(asked) - set(known):
        raise CannotRun(f"{name}: {', '.join(known)}; not {os.environ[name]}")
    return asked


def numbers(name, default):
    texts = (os.environ.get(name) or default).replace(",", " ").split()
    if not texts or not all(text.isdecimal() and int(text) > 0 for text in texts):
        raise CannotRun(f"{name}: whole numbers, 1 or more, such as {default}; not {os.environ[name]}")
    return [int(text) for text in texts]


def has_tls(group):
    return bool(getattr(group, "pki", None))


def environment(group):
    """What a client needs to talk to the group."""
    return group.environment() if hasattr(group, "environment") else {}


def start_commits(scene, group, manager, n, period_ms, name="commit"):
    """Starts the commit tool at 'manager'; returns the process and the file with its figures."""
    path = scene.path("log", name + ".us")
    with open(path, "wb") as out:
        child = scene.spawn(name, [binary(COMMIT), manager.address, str(n), str(period_ms)], stdout=out,
                            env=environment(group))
    return child, path


def read_commits(path):
    """Milliseconds of all commands; the last line may be half written."""
    with open(path) as f:
        return [int(line) / 1000 for line in f.read().split("\n")[:-1]]


def commits(scene, group, manager, n, period_ms):
    child, path = start_commits(scene, group, manager, n, period_ms)
    if child.wait(60 + n * (period_ms + 100) / 1000) != 0:
        raise Failure("the commit tool failed:\n" + tail(scene.log_path(child.name)))
    return read_commits(path)


def elections(manager):
    """What the manager's log tells: [(Unix time, term)] of each moment from which it led and had applied the first
    entry of its term."""
    with open(manager.scene.log_path(manager.name), errors="replace") as f:
        return [(datetime.datetime.fromisoformat(at.replace("Z", "+00:00")).timestamp(), int(term))
                for at, term in LEADS.findall(f.read())]


def expect_same_term(group, before):
    """'before': the group's status. The term shows every election, including those without a winner."""
    after = wait_for("the leader answers", 15, group.status)
    expect(after["term"] == before["term"], f"an election without need: term {before['term']} to {after['term']}")
    return after


def cpu_seconds(manager):
    """By the clock of its process (clock_getcpuclockid): /proc counts in steps of 10 ms."""
    return time.clock_gettime(~manager.process.pid << 3 | 2)


def rss_mb(manager):
    with open(f"/proc/{manager.process.pid}/status") as f:
        return next(int(line.split()[1]) for line in f if line.startswith("VmRSS:")) / 1024


def load():
    return f"load={os.getloadavg()[0]:.1f}"
