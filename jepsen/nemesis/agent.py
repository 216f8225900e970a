"""Faults of the agents. No agent is needed for a write, so only the end of a master or an acker costs time."""
import contextlib
import signal
import subprocess

from jepsen.lab.base import RESTART_S
from jepsen.nemesis.target import Act, Hit, Target


def kill(t: Target) -> Act:
    t.host.signal_agent(signal.SIGKILL)
    yield Hit(f"the agent of {t} is killed", "none", RESTART_S)


def pause(t: Target) -> Act:
    t.host.signal_agent(signal.SIGSTOP)
    yield Hit(f"the agent of {t} is frozen", "none", t.dice.uniform(4, 7))
    t.host.signal_agent(signal.SIGCONT)


def kill_in_rebuild(t: Target) -> Act:
    """Of a replica. The rebuild continues without its command."""
    if t.role != "replica" or not t.lab.may_rebuild:
        yield from kill(t)
        return
    with contextlib.suppress(subprocess.TimeoutExpired):
        t.lab.regent("server", "rebuild", t.lab.cluster_name, t.host.name, seconds=t.dice.uniform(0.5, 6))
    t.host.signal_agent(signal.SIGKILL)
    yield Hit(f"the agent of {t} is killed in a rebuild", "none", RESTART_S)


def kill_with_server(t: Target) -> Act:
    t.host.signal_agent(signal.SIGKILL)
    t.host.signal(signal.SIGKILL)
    yield Hit(f"{t} is killed with its agent", t.effect("master-killed", "acker-killed"), RESTART_S)
