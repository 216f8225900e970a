"""Faults on a host of `--cluster`, which ends each of them by itself.

A fault is a transient unit of systemd: ExecStartPre does it, the unit sleeps, and ExecStopPost undoes it. So the host
knows the undo before the fault begins, and runs it after the fault, however that unit ends. With a timer, a slow host
could run the undo first.
"""
import contextlib
import secrets
import shlex
import signal
from typing import Iterator, NamedTuple

from jepsen.lab import base
from jepsen.lab.remote_ssh import Machine
from jepsen.nemesis.network import rules

LASTS_MAX_S = 15  # Longer than any fault, shorter than the watchdog of regentd.
LEFT_TO_REGENT_S = 150  # Longer than the wait for a repair: to start a server is Regent's job.
MANAGER_UNIT, AGENT_UNIT = "regentd.service", "regent-agent.service"
UNIT_PREFIX = "regent-jepsen-"
# No dollar sign: in a transient unit, a daemon-reload changes its meaning, in systemd 252 and in 257.
PROPERTIES = ("Type=exec", "TimeoutSec=10", "ExecStartPre=/bin/sh -c 'printenv FAULT | sh -e'",
              "ExecStopPost=/bin/sh -c 'printenv UNDO | sh -e'")


class Armed(NamedTuple):
    machine: Machine
    unit: str
    undo: str


class Faults:
    """Those that may still be at work."""

    def __init__(self) -> None:
        self.armed: list[Armed] = []

    def begin(self, machine: Machine, what: str, fault: str, undo: str, seconds: int) -> Armed:
        """'undo' must do no harm without its fault, or a second time."""
        armed = Armed(machine, f"{UNIT_PREFIX}{secrets.token_hex(4)}.service", undo)
        self.armed.append(armed)  # First: the answer may get lost.
        machine.run(what, shlex.join([
            "systemd-run", "--quiet", "--collect", f"--unit={armed.unit}", f"--description=regent-jepsen: {what}",
            f"--setenv=FAULT={fault}", f"--setenv=UNDO={undo}", *(f"--property={p}" for p in PROPERTIES),
            "sleep", str(seconds)]))
        return armed

    def end(self, armed: Armed) -> None:
        """The undo runs once more, because systemctl does not tell how it went."""
        self.armed.remove(armed)
        armed.machine.run(f"end the fault {armed.unit}",
                          f"systemctl stop {armed.unit} 2>/dev/null || ! systemctl -q is-active {armed.unit}\n"
                          + armed.undo)


def _send(unit: str, number: int) -> str:
    """A program that does not run is no error."""
    unit = shlex.quote(unit)
    return (f"systemctl kill --kill-who=main --signal={signal.Signals(number).name} {unit} || "
            f"systemctl show --property=MainPID {unit} | grep -qx MainPID=0")


class Place(NamedTuple):
    machine: Machine
    addresses: frozenset[str]  # All of the machine.
    called: str  # In Regent's declaration: a name or an address.
    address: str
    port: int


class RemoteHost(base.Host):
    """A server or a manager. Two of them may share a machine."""

    def __init__(self, name: str, place: Place, unit: str, faults: Faults) -> None:
        self.name, self.address, self.port = name, place.address, place.port
        self.machine, self.unit = place.machine, unit
        self.peers: frozenset[str] = frozenset()  # The addresses of the other machines.
        self._place, self._faults = place, faults
        self._frozen: dict[str, Armed] = {}

    @property
    def addresses(self) -> frozenset[str]:
        return self._place.addresses

    def is_called(self, source: str) -> bool:
        return source in (self._place.called, self.address)

    def signal(self, number: int) -> None:
        self._signal(self.unit, number)

    def signal_agent(self, number: int) -> None:
        self._signal(AGENT_UNIT, number)

    def _signal(self, unit: str, number: int) -> None:
        if number == signal.SIGCONT:
            self._faults.end(self._frozen.pop(unit))
        elif number == signal.SIGSTOP:
            self._frozen[unit] = self._faults.begin(self.machine, f"freeze {unit}", _send(unit, number),
                                                    _send(unit, signal.SIGCONT), LASTS_MAX_S)
        else:
            # A start does nothing to a manager that is still ending, unless systemd knows that it is.
            is_stop = (unit, number) == (MANAGER_UNIT, signal.SIGTERM)
            fault = f"systemctl stop --no-block {unit}" if is_stop else _send(unit, number)
            self._faults.begin(self.machine, f"end {unit}", fault, f"systemctl start --no-block {shlex.quote(unit)}",
                               base.RESTART_S if unit in (MANAGER_UNIT, AGENT_UNIT) else LEFT_TO_REGENT_S)

    @contextlib.contextmanager
    def filtering(self, table: str, chains: str) -> Iterator[None]:
        table = f"inet regent_jepsen_{table}_{secrets.token_hex(4)}"
        armed = self._faults.begin(self.machine, "drop packets", shlex.join(["nft", f"table {table} {{ {chains} }}"]),
                                   shlex.join(["nft", f"add table {table}; delete table {table}"]), LASTS_MAX_S)
        yield
        self._faults.end(armed)

    @contextlib.contextmanager
    def sending_slowly(self, rate_kbit: int) -> Iterator[None]:
        """Without a queue: that would replace the host's own, and hold up SSH too."""
        limit = rules("daddr", self.peers, f"limit rate over {rate_kbit * 125} bytes/second")
        with self.filtering("slow", f"chain output {{ type filter hook output priority 0; {limit}}};"):
            yield
