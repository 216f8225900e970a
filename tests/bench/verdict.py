"""How every benchmark ends. No time, share of a processor or size decides it.

    0   nothing was wrong
    1   a row is lost or differs, or Regent behaved wrongly: a failover or an election without need, an operation that
        failed or did not end, a client's error where none may be
    2   the benchmark could not run, or not to its end; nothing that it saw was wrong

What is wrong is said at once on stderr, and again at the end. The benchmark goes on and prints the figures that it has.
"""
import contextlib
import subprocess
import sys
import traceback
from typing import Callable, Iterator

from jepsen.stage import servers
from jepsen.stage.scene import FLAVOURS, Failure, Interrupted, binary, install_signal_handlers

_wrong: list[str] = []
_not_run: list[str] = []


class CannotRun(Exception):
    """A setting is not valid, or this machine lacks something; it says nothing about Regent."""


def note(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def wrong(text: str) -> None:
    _wrong.append(text)
    note(f"wrong: {text}")


def expect(is_so: object, otherwise: str) -> None:
    if not is_so:
        wrong(otherwise)


def count_lost(rows: list[object]) -> int:
    """'rows': those that were acknowledged and are missing."""
    expect(not rows, f"acknowledged rows are lost: {len(rows)}, such as {rows[:5]}")
    return len(rows)


@contextlib.contextmanager
def part() -> Iterator[None]:
    """A run or a scenario. Its failure is kept for the verdict, and the benchmark goes on behind it."""
    try:
        yield
    except (CannotRun, servers.NotStarted) as e:
        _not_run.append(str(e))
    except (Failure, AssertionError, subprocess.TimeoutExpired) as e:
        wrong(str(e) or traceback.format_exc())
    except Exception as e:
        traceback.print_exc()
        _not_run.append(repr(e))


def require(*programs: str, flavour: str | None = None, missing: str | None = None) -> None:
    """Before anything starts, when a Failure cannot be Regent's. 'programs': of the build, besides regent and regentd.
    'missing': what else is known to be missing."""
    if missing:
        raise CannotRun(missing)
    if flavour not in (None, *FLAVOURS):
        raise CannotRun(f"FLAVOUR: {', '.join(FLAVOURS)}; not {flavour}")
    with preparing():
        for program in ("regent", "regentd", *programs):
            binary(program)
        if flavour:
            servers.template(flavour)  # MySQL may have to be fetched, which no network namespace allows.


@contextlib.contextmanager
def preparing() -> Iterator[None]:
    """For work in which Regent has no part, such as a floor: when it fails, the benchmark cannot run."""
    try:
        yield
    except Failure as e:
        raise CannotRun(str(e)) from e


def judge(name: str, benchmark: Callable[[], None]) -> int:
    """Runs it, and returns the exit code."""
    install_signal_handlers()
    code = 0
    try:
        with part():
            benchmark()
    except Interrupted as e:
        note(f"{name}: {e}")
        code = 128 + e.number
    for text in _not_run:
        note(f"{name}: cannot run: {text}")
    for text in _wrong:
        note(f"{name}: wrong: {text.splitlines()[0]}")
    return 1 if _wrong else code or (2 if _not_run else 0)
