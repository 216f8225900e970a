"""Faults of disks."""
import contextlib
import errno
import os
from typing import Iterator

from jepsen.lab.base import WRITE_TIMEOUT_MS
from jepsen.nemesis.target import Act, Hit, Target
from jepsen.stage.scene import Failure


def fill(path: str) -> None:
    """Makes a file that takes all free space."""
    disk = os.path.dirname(path)
    if not os.path.ismount(disk):
        raise Failure(f"{disk} is no file system of its own, so it is not filled")
    with open(path, "wb") as f:
        for size in (1 << 24, 1 << 18, 1 << 12):
            try:
                while True:
                    os.posix_fallocate(f.fileno(), os.path.getsize(path), size)
            except OSError as e:
                if e.errno != errno.ENOSPC:
                    raise


@contextlib.contextmanager
def slow_syncs(switch: str, delay_ms: int = 0) -> Iterator[None]:
    """For a program with stall.c. Without a delay its syncs wait until the end."""
    with open(switch, "wb") as f:
        f.truncate(delay_ms)
    yield
    os.unlink(switch)


def _until_noticed_s(t: Target) -> float:
    return WRITE_TIMEOUT_MS / 1000 + t.dice.uniform(1, 6)


def run_full(t: Target) -> Act:
    filler = os.path.join(t.host.disk, "filler")
    t.host.limit_disk(True)
    fill(filler)
    yield Hit(f"the disk of {t} is full", t.effect("other", "other"), _until_noticed_s(t), may_end_manager=True)
    os.unlink(filler)
    t.host.limit_disk(False)


def slow_down(t: Target) -> Act:
    delay_ms = t.dice.choice([5, 20, 100])
    with slow_syncs(os.path.join(t.host.switches, "stall"), delay_ms):
        yield Hit(f"each sync of {t} takes {delay_ms} ms", t.effect("other", "other"), t.dice.uniform(3, 6))


def stall(t: Target) -> Act:
    with slow_syncs(os.path.join(t.host.switches, "stall")):
        yield Hit(f"the disk of {t} stalls", t.effect("other", "other"), _until_noticed_s(t))
