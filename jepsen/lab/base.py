"""What the faults and the runner need of a lab. One that the harness builds has the hosts that are named here."""
import abc
import contextlib
import glob
import os
from signal import SIGTERM
from typing import Any, Iterator

from jepsen.clients.session import Account
from jepsen.nemesis.namespaces import run_tool
from jepsen.stage.scene import Scene

CLUSTER = "shop"  # Also the schema of the clients.
SERVERS = ("db1", "db2", "db3", "db4")  # At first: master, backup, replicas.
MANAGERS = ("m1", "m2", "m3")
TIMEOUT_MS, WRITE_TIMEOUT_MS = 1000, 3000  # Under `detect` in the cluster file.
RESTART_S = 1  # A supervisor starts a program that has ended after this time.


class Host(abc.ABC):
    """A host with one program: a database server or regentd. Paths are as the harness sees them."""
    name: str
    address: str  # Of its device eth0.
    port: int
    netns: str  # The path of its network namespace.
    disk: str  # A small file system of its own, with the program's data.
    switches: str  # The directory of preload_variables(), not on that disk.
    stop_signal: int = SIGTERM  # KillSignal of its unit.
    stays_down = False  # A local lab does not start its program again.

    @property
    def addresses(self) -> frozenset[str]:
        """All by which the other hosts may reach it. Programs that share a machine have the same."""
        return frozenset([self.address])

    def is_called(self, source: str) -> bool:
        """Whether a replica with this source follows it."""
        return source == self.address

    @abc.abstractmethod
    def signal(self, number: int) -> None:
        """Signals the program at once, if it runs."""

    @abc.abstractmethod
    def signal_agent(self, number: int) -> None:
        """The same for the agent of a server, in a lab with agents."""

    def _on_network(self, *argv: str) -> None:
        run_tool(["nsenter", f"--net={self.netns}", *argv])

    def nft_command(self) -> list[str]:
        return ["nsenter", f"--net={self.netns}", "nft"]

    @contextlib.contextmanager
    def filtering(self, table: str, chains: str) -> Iterator[None]:
        """Meanwhile it has these chains of nftables."""
        run_tool([*self.nft_command(), f"table inet {table} {{ {chains} }}"])
        yield
        run_tool([*self.nft_command(), f"delete table inet {table}"])

    @contextlib.contextmanager
    def sending_slowly(self, rate_kbit: int) -> Iterator[None]:
        """By a queue: many kernels of virtual machines have no netem."""
        self._on_network(*f"tc qdisc add dev eth0 root tbf rate {rate_kbit}kbit burst 3kb latency 400ms".split())
        yield
        self._on_network(*"tc qdisc delete dev eth0 root".split())

    def limit_disk(self, is_limited: bool) -> None:
        """Shrinks the disk before it is filled, where filling all of it would cost memory."""

    def power_off(self) -> None:
        """The host falls silent, and loses what it has not synced."""
        raise NotImplementedError

    def power_on(self) -> None:
        raise NotImplementedError


class Lab(abc.ABC):
    """It ends with its scene. All methods are for the main thread."""
    hosts: dict[str, Host]
    account: Account  # Of the clients.
    versions: str
    cluster_name = CLUSTER  # In the layout "single".
    layout = "single"
    slowdown = 1  # The clients wait so many times as long between their transactions.
    timeout_ms, write_timeout_ms = TIMEOUT_MS, WRITE_TIMEOUT_MS
    may_rebuild = True  # A fault may replace the data of a replica.
    old_index = 0  # The events up to it are of the time before the run.
    clock_ahead_s = 0.0  # Of the managers, against ours.

    def __init__(self, scene: Scene, durability: str, mutant: str | None, fakes_clocks: bool,
                 has_agents: bool = False) -> None:
        self.scene = scene
        self.durability = durability
        self.mutant = mutant  # REGENT_MUTANT for the managers.
        self.fakes_clocks = fakes_clocks
        self.has_agents = has_agents  # Then only the managers and agents start a server that has ended.

    @property
    def servers(self) -> dict[str, Host]:
        """The declared master, the declared backup, the replicas."""
        return {name: self.hosts[name] for name in SERVERS}

    @property
    def clusters(self) -> dict[str, list[str]]:
        """The servers of each, in that order."""
        return {self.cluster_name: list(self.servers)}

    @property
    def managers(self) -> dict[str, Host]:
        """One may have the name of a server."""
        return {name: self.hosts[name] for name in MANAGERS}

    def prepare_master(self, *statements: str) -> None:
        """After start(), before the first fault."""
        self.sql(next(iter(self.servers)), *statements)

    def note_repair(self) -> None:
        """The cluster is whole again after a round."""

    @abc.abstractmethod
    def start(self) -> None:
        """Moves this process onto a private network with the hosts, and enrols the cluster. Each server replicates
        under an account of its own."""

    @abc.abstractmethod
    def supervise(self) -> None:
        """Called some ten times a second."""

    @abc.abstractmethod
    def regent(self, *arguments: str, seconds: float = 15) -> tuple[int, str, str]:
        """Runs `regent`: exit code, output, errors. Raises subprocess.TimeoutExpired."""

    @abc.abstractmethod
    def sql(self, server: str, *statements: str) -> list[dict[str, Any]]:
        """As root; returns the rows of the last statement. Raises pymysql.MySQLError."""

    @abc.abstractmethod
    def join_anew(self, manager: str) -> None:
        """A removed manager loses its data, gets a token and a certificate, and starts to join."""

    @abc.abstractmethod
    def crashes(self) -> list[tuple[str, str]]:
        """The managers that have ended since the last call, other than by SIGKILL or with code 0: name, and how."""

    @abc.abstractmethod
    def save_logs(self, directory: str) -> None:
        """NAME.log for each host. Also after a start that failed."""


def find_faketime(root: str = "/") -> str | None:
    found = glob.glob("usr/lib/*/faketime/libfaketimeMT.so.1", root_dir=root)
    return "/" + found[0] if found else None


def preload_variables(switches: str, stall_library: str, faketime_library: str | None) -> dict[str, str]:
    """The environment in which a program obeys the faults slow-disk and clock. Paths are as that program sees them."""
    variables = {"LD_PRELOAD": stall_library, "REGENT_STALL_FILE": os.path.join(switches, "stall")}
    if faketime_library:
        variables |= {"LD_PRELOAD": f"{stall_library} {faketime_library}", "FAKETIME_DONT_FAKE_MONOTONIC": "1",
                      "FAKETIME_TIMESTAMP_FILE": os.path.join(switches, "clock"), "FAKETIME_CACHE_DURATION": "1"}
    return variables
