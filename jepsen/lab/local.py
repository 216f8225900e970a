"""A lab on this machine: each host is a network namespace, a file system in memory, and one process.

No namespace has a name, so all of it ends with the harness, also when that is killed.
"""
import contextlib
import os
import shutil
import signal
import subprocess
import time
from typing import Any

from jepsen.clients.session import Account
from jepsen.lab import base
from jepsen.nemesis import membership, namespaces
from jepsen.nemesis.namespaces import run_tool
from jepsen.stage import mariadb, servers
from jepsen.stage.agents import Agent, Agents
from jepsen.stage.cluster import Cluster
from jepsen.stage.managers import Group
from jepsen.stage.scene import Scene, binary, tail
from jepsen.stage.servers import Server

NETWORK = "10.77.0."
DISK_SIZE = "25%"  # Of the memory; only what is written counts.


class LocalHost(base.Host):
    program: Any  # A Server or a Manager.
    agent: Agent | None = None

    def __init__(self, scene: Scene, name: str, number: int) -> None:
        self.name, self.address = name, f"{NETWORK}{number}"
        self.disk, self.switches = scene.path(name), scene.path(name + ".switches")
        self.ended_s: float | None = None
        self.fd = self.wire(name, self.address)
        self.netns = f"/proc/{os.getpid()}/fd/{self.fd}"
        os.mkdir(self.switches)
        os.mkdir(self.disk)
        run_tool(["mount", "-t", "tmpfs", "-o", f"size={DISK_SIZE},mode=700", "tmpfs", self.disk])
        scene.at_close(lambda: run_tool(["umount", "-l", self.disk]))

    @staticmethod
    def wire(name: str, address: str) -> int:
        """A new namespace whose eth0 is on the bridge."""
        fd: int = namespaces.new_namespace()
        netns = f"/proc/{os.getpid()}/fd/{fd}"
        run_tool(["ip", "-batch", "-"], input=f"link add {name} type veth peer name eth0 netns {netns}\n"
                                              f"link set {name} master lan up\n")
        run_tool(["nsenter", f"--net={netns}", "ip", "-batch", "-"],
                 input=f"link set lo up\naddress add {address}/24 dev eth0\nlink set eth0 up\n")
        return fd

    def signal(self, number: int) -> None:
        self.program.process.send_signal(number)

    def signal_agent(self, number: int) -> None:
        if self.agent is not None:
            self.agent.process.send_signal(number)

    def limit_disk(self, is_limited: bool) -> None:
        size = shutil.disk_usage(self.disk).used + (32 << 20) if is_limited else DISK_SIZE
        run_tool(["mount", "-o", f"remount,size={size}", self.disk])


class LocalLab(base.Lab):
    @property
    def clusters(self) -> dict[str, list[str]]:
        return {base.CLUSTER: list(base.SERVERS)}

    @property
    def servers(self) -> dict[str, base.Host]:
        return {name: self.hosts[name] for name in self._server_names()}

    def _server_names(self) -> list[str]:
        return [name for names in self.clusters.values() for name in names]

    def start(self) -> None:
        servers.template(self.scene.flavour)  # While there is a network to fetch MySQL from.
        namespaces.own_mounts()
        self.scene.at_close(namespaces.World().__enter__().__exit__)
        run_tool(["ip", "-batch", "-"],
                 input=f"link add lan type bridge\naddress add {NETWORK}254/24 dev lan\nlink set lan up\n")
        self._hosts = {name: LocalHost(self.scene, name, i + 1)
                       for i, name in enumerate([*self._server_names(), *base.MANAGERS])}
        self.hosts = dict(self._hosts)
        self._crashes: list[tuple[str, str]] = []
        cluster = self.cluster = self._enrol()
        if self.has_agents:
            agents = Agents(self._group, cluster.servers)
            agents.start()
            for name, agent in agents.items():
                self._hosts[name].agent = agent
        self.account = Account(cluster.secrets["writer"], cluster.secrets["writer_password"], base.CLUSTER)
        self.versions = f"{self.regent('version')[1].splitlines()[0]}, {servers.title(self.scene.flavour)}"

    def _place(self, program: Any) -> dict[str, str]:
        """Puts a server or a manager on its host; returns its environment."""
        host = self._hosts[program.name]
        host.program, host.port = program, program.port
        self.scene.write(os.path.join(host.switches, "clock"), "+0\n")
        faketime = base.find_faketime() if self.fakes_clocks else None
        return base.preload_variables(host.switches, binary("stall.so"), faketime)

    def _place_servers(self, some: list[Server]) -> None:
        for server in some:
            server.env = self._place(server)
            self._hosts[server.name].stop_signal = server.dialect.STOP_SIGNAL
            server.move_into(self._hosts[server.name].address, self._hosts[server.name].fd)
            if server.dialect is mariadb:
                server.append_option("slave_parallel_threads=8")  # As the manual advises; MySQL has workers by default.

    def _enrol(self) -> Cluster:
        """Starts servers and managers. Returns the first cluster."""
        cluster = Cluster(self.scene, base.CLUSTER, len(base.SERVERS))
        self._place_servers(cluster.servers)
        cluster.give_own_accounts()
        cluster.start()
        cluster.master.sql(f"GRANT UPDATE, DELETE ON {base.CLUSTER}.* TO {cluster.secrets['writer']}@'%'")
        self._place_managers()
        self._group.start()
        self._group.add_cluster(cluster.file(self.durability, f"{base.TIMEOUT_MS}ms",
                                             write_timeout=f"{base.WRITE_TIMEOUT_MS}ms"))
        return cluster

    def _place_managers(self) -> None:
        hosts = [self._hosts[name] for name in base.MANAGERS]
        self._group = Group(self.scene, cells={i: (host.address, host.fd) for i, host in enumerate(hosts)}, tls=True)
        for manager, host in zip(self._group.managers, hosts):
            manager.data_dir = os.path.join(host.disk, "data")
            manager.write_config()
            manager.variables = self._place(manager) | ({"REGENT_MUTANT": self.mutant} if self.mutant else {})
            manager.variables["ASAN_OPTIONS"] = self._group.environment()["ASAN_OPTIONS"] + ":verify_asan_link_order=0"

    def supervise(self) -> None:
        for host in self._hosts.values():
            program = host.agent or host.program
            if program.is_running():
                host.ended_s = None
            elif host.ended_s is None:
                host.ended_s = time.monotonic()
                code = self.scene.end(program.process)
                if program.name not in self.servers and code not in (0, -signal.SIGKILL):
                    last_words = tail(self.scene.log_path(program.name), 1).strip()
                    self._crashes.append((program.name, f"exit code {code}: {last_words}"))
            elif not host.stays_down and time.monotonic() >= host.ended_s + base.RESTART_S:
                host.ended_s = None
                program.start()

    def regent(self, *arguments: str, seconds: float = 15) -> tuple[int, str, str]:
        addresses = ",".join(manager.address for manager in self._group.managers)
        program = os.environ.get("REGENT_POLL_CLIENT") or binary("regent")
        done = subprocess.run([program, "--connect", addresses, *arguments], capture_output=True, text=True,
                              timeout=seconds, env=os.environ | self._group.environment(), stdin=subprocess.DEVNULL,
                              start_new_session=True)  # The first Ctrl-C lets a round finish.
        return done.returncode, done.stdout, done.stderr

    def sql(self, server: str, *statements: str) -> list[dict[str, Any]]:
        return self._hosts[server].program.sql(*statements)

    def join_anew(self, manager: str) -> None:
        program = self._group.manager(manager)
        self.scene.end(program.process)
        shutil.rmtree(program.data_dir)
        membership.join(program, membership.create_token(self._group, manager)[0])

    def crashes(self) -> list[tuple[str, str]]:
        found, self._crashes = self._crashes, []
        return found

    def save_logs(self, directory: str) -> None:
        for name in (*self._server_names(), *base.MANAGERS, *(f"agent-{server}" for server in base.SERVERS)):
            with contextlib.suppress(FileNotFoundError):
                shutil.copy(self.scene.log_path(name), directory)
