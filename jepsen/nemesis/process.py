"""Faults of programs and of their hosts."""
import os
import signal

from jepsen.lab.base import RESTART_S, TIMEOUT_MS
from jepsen.nemesis.target import Act, Hit, Target

CLOCK_JUMPS_S = (-3600, -600, 600, 86400)  # Longer than a fault with its repair, so the runner can correct times.


def kill(t: Target) -> Act:
    t.host.signal(signal.SIGKILL)
    yield Hit(f"{t} is killed", t.effect("master-killed", "acker-killed"), RESTART_S)


def stop(t: Target) -> Act:
    t.host.signal(t.host.stop_signal)
    yield Hit(f"{t} is shut down", t.effect("other", "other"), RESTART_S)


def kill_with_master(t: Target) -> Act:
    t.host.signal(signal.SIGKILL)
    t.cast["master"].signal(signal.SIGKILL)
    yield Hit(f"{t} and {t.cast['master'].name} (master) are killed", "master-and-leader", RESTART_S)


def pause(t: Target) -> Act:
    t.host.signal(signal.SIGSTOP)
    yield t.silence(f"{t} is frozen")
    t.host.signal(signal.SIGCONT)


def pause_briefly(t: Target) -> Act:
    """It wakes up about when Regent begins to act."""
    t.host.signal(signal.SIGSTOP)
    yield Hit(f"{t} is frozen briefly", t.effect("other", "other"), TIMEOUT_MS / 1000 * t.dice.uniform(0.5, 2.5))
    t.host.signal(signal.SIGCONT)


def cut_power(t: Target) -> Act:
    t.host.power_off()
    yield t.silence(f"{t} loses its power")
    t.host.power_on()


def _set_clock(t: Target, offset_s: int) -> None:
    path = os.path.join(t.host.switches, "clock")
    with open(path + ".new", "w") as f:
        f.write(f"{offset_s:+}\n")
    os.replace(path + ".new", path)


def move_clock(t: Target) -> Act:
    jump_s = t.dice.choice(CLOCK_JUMPS_S)
    _set_clock(t, jump_s)
    yield Hit(f"the clock of {t} jumps by {jump_s:+} s", "none", t.dice.uniform(3, 6))
    _set_clock(t, 0)
