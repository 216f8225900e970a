"""The lab of `--cluster`: a deployment that runs already, on hosts that a person has marked."""
import importlib.util
import json
import os
import re
import secrets
import shlex
import socket
import subprocess
import time
from pathlib import Path
from typing import Any

import pymysql

from jepsen import shape
from jepsen.clients.session import TROUBLE, Account, Session
from jepsen.lab import base, remote_sql, remote_survey
from jepsen.lab.remote_faults import AGENT_UNIT, MANAGER_UNIT, UNIT_PREFIX, Faults, RemoteHost
from jepsen.lab.remote_file import ClusterFile
from jepsen.lab.remote_ssh import Machine
from jepsen.output import say
from jepsen.stage.scene import Failure, Scene
from jepsen.stage.servers import DIALECTS
from jepsen.stage.system import install_command

OWN = "regent_jepsen"  # The database of the clients, and their account.
REMOVAL = (f"DROP USER IF EXISTS {OWN}@'%'", f"DROP DATABASE IF EXISTS {OWN}")
WHOLE_AT_START_S, WHOLE_AT_END_S = 15, 60
LOG_LINES_MAX = 200_000
PROCESS_ENDED = "98e322203f7a4ed290d09fe03c09fe15"  # The id of that message of systemd.
TIMED_OUT, NO_MANAGER = 124, 3  # Exit codes of timeout, and of a regent that has sent nothing.


class RemoteLab(base.Lab):
    may_rebuild = False  # Its data may be large, and no host can undo that.

    def __init__(self, scene: Scene, file: ClusterFile) -> None:
        """Looks at all hosts, and changes nothing. Raises Failure unless a run may begin."""
        super().__init__(scene, "", None, fakes_clocks=False, has_agents=True)
        self.cluster_name = file.cluster
        self.account = Account(OWN, secrets.token_urlsafe(24) + "aA1-", OWN)  # The end is for rules on passwords.
        self._faults = Faults()
        self._ends_seen: set[str] = set()
        machines = [Machine(file, name, scene.path(f"ssh-{n}")) for n, name in enumerate(file.hosts)]
        for machine in machines:
            scene.at_close(machine.close)
        self._seen = remote_survey.look_at_all(file, machines)
        self._asked = [machine for machine, seen in self._seen.items() if seen.has_manager]
        if not self._asked:
            raise Failure(f"regentd runs on none of the hosts in {file.path}: add the hosts of the managers")
        self._learn_cluster(file)
        self._check_clients()
        self._check_unused(self._wait_master(WHOLE_AT_START_S))

    @property
    def servers(self) -> dict[str, base.Host]:
        return dict(self._servers)

    @property
    def managers(self) -> dict[str, base.Host]:
        return dict(self._managers)

    def _ask(self, *command: str) -> Any:
        try:
            return json.loads(shape.ask(self, *command))
        except shape.Trouble as trouble:
            raise Failure(f"on {', '.join(machine.name for machine in self._asked)}: {trouble}") from None

    def _learn_cluster(self, file: ClusterFile) -> None:
        status = self._ask("status")
        remote_survey.check_status(file.cluster, status)
        declared, members = self._ask("cluster", "show", file.cluster), self._ask("member", "list")["members"]
        remote_survey.check_declaration(declared, members)
        self.scene.flavour, self.durability = declared["flavour"], declared["durability"]
        self.timeout_ms, self.write_timeout_ms = (declared["detect"][key] for key in ("timeout_ms", "write_timeout_ms"))
        self.old_index, self.clock_ahead_s = status["index"], remote_survey.clock_ahead_s(self._asked[0])
        self._reported = {server["name"]: server for server in status["clusters"][0]["servers"]}
        in_order = sorted(declared["servers"], key=lambda server: ("master", "backup", "replica").index(server["role"]))
        self._servers = {name: RemoteHost(name, place, self._reported[name]["agent"]["unit"], self._faults)
                         for name, place in remote_survey.find_places(file, self._seen, "server", in_order).items()}
        self._managers = {name: RemoteHost(name, place, MANAGER_UNIT, self._faults)
                          for name, place in remote_survey.find_places(file, self._seen, "manager", members).items()}
        hosts = [*self._servers.values(), *self._managers.values()]
        for host in hosts:
            host.peers = frozenset(address for other in hosts for address in other.addresses) - host.addresses
        for host in self._servers.values():
            host.stop_signal = DIALECTS[self.scene.flavour].STOP_SIGNAL
        self.versions = f"regent {self._ask('version')['version']}, {self._reported[in_order[0]['name']]['version']}"

    def _check_clients(self) -> None:
        if self.scene.flavour == "mysql" and importlib.util.find_spec("cryptography") is None:
            raise Failure("the clients cannot log in to MySQL: " + install_command("python3-cryptography"))
        for host in self._servers.values():
            try:
                socket.create_connection((host.address, host.port), 5).close()
            except OSError as e:
                raise Failure(f"the clients run on this machine, and do not reach {host.name} at {host.address}, port "
                              f"{host.port}: {e}. Start that server, or open its port for this machine.") from None

    def _wait_master(self, seconds: int) -> str:
        """Root can write on a closed server too, so the harness writes only where the cluster is whole."""
        deadline_s = time.monotonic() + seconds
        while True:
            try:
                return shape.find_roles(self)["master"][0]
            except shape.Trouble as trouble:
                if time.monotonic() > deadline_s:
                    raise Failure(f"{self.cluster_name} is not whole: {trouble}. See `regent status`.") from None
            time.sleep(0.5)

    def _check_unused(self, master: str) -> None:
        if self.sql(master, f"SELECT 1 FROM information_schema.schemata WHERE schema_name = '{OWN}' "
                            f"UNION SELECT 1 FROM mysql.user WHERE user = '{OWN}'"):
            raise Failure(f"{master} has the database or the account {OWN}: another run is at work, or one was killed. "
                          f"If none is at work, run on {master}:\n    {'; '.join(REMOVAL)};")

    def start(self) -> None:
        master = self._wait_master(WHOLE_AT_START_S)
        self.sql(master, f"CREATE DATABASE {OWN}")  # Of two runs that begin at once, one fails here.
        self.scene.at_close(self._leave)
        self.sql(master, f"CREATE USER {OWN}@'%' IDENTIFIED BY '{self.account.password}'")

    def prepare_master(self, *statements: str) -> None:
        master = self._servers[self._wait_master(WHOLE_AT_START_S)]
        self.sql(master.name, *statements)
        try:
            Session((master.address, master.port), self.account, lambda waited_s: waited_s > 10).close()
        except TROUBLE as e:
            raise Failure(f"the clients cannot log in to {master.name}; they use no TLS: {e}") from None

    def note_repair(self) -> None:
        for armed in list(self._faults.armed):
            self._faults.end(armed)

    def _leave(self) -> None:
        """It raises nothing: the run still gets its verdict."""
        for armed in list(self._faults.armed):
            try:
                self._faults.end(armed)
            except Failure as e:
                say(f"regent-jepsen: {armed.machine.name} must end {armed.unit} by itself: {e}", is_error=True)
        try:
            self.sql(self._wait_master(WHOLE_AT_END_S), *REMOVAL)
        except (Failure, pymysql.MySQLError) as e:
            say(f"regent-jepsen: the database and the account {OWN} are LEFT: {e}\n"
                f"To remove them, run on the master:\n    {'; '.join(REMOVAL)};", is_error=True)

    def supervise(self) -> None:
        """That is the job of systemd."""

    def regent(self, *arguments: str, seconds: float = 15) -> tuple[int, str, str]:
        if "switchover" in arguments:  # It is the one fault that does not go to its victim's host.
            for host in self._servers.values():
                host.machine.run("show its marker", ":")
        for machine in list(self._asked):  # Without an operator's certificate, only the leader's host gets an answer.
            answer = machine.attempt(shlex.join(["timeout", str(seconds), "regent", *arguments]), seconds)
            if answer.code in (NO_MANAGER, TIMED_OUT):
                self._asked.append(self._asked.pop(0))
            if answer.code != NO_MANAGER:
                break
        if answer.code == TIMED_OUT:
            raise subprocess.TimeoutExpired(f"regent {' '.join(arguments)} on {machine.name}", seconds)
        return answer

    def _worded(self, server: str, statement: str) -> str:
        version = tuple(map(int, re.findall("[0-9]+", self._reported[server]["version"] or "")[:3]))
        is_renamed = self.scene.flavour == "mysql" and version >= (8, 0, 22)
        return statement.replace("SHOW SLAVE", "SHOW REPLICA") if is_renamed else statement

    def sql(self, server: str, *statements: str) -> list[dict[str, Any]]:
        return remote_sql.ask(self._servers[server].machine, [self._worded(server, s) for s in statements], 15,
                              self.account.password)

    def join_anew(self, manager: str) -> None:
        raise NotImplementedError

    def _journal(self, machine: Machine, *words: str) -> str:
        command = ["journalctl", "--quiet", f"--since=@{self._seen[machine].time_s}", f"--lines={LOG_LINES_MAX}"]
        return machine.run("read its journal", shlex.join([*command, *words]), 60)

    def crashes(self) -> list[tuple[str, str]]:
        found = []
        for name, host in self._managers.items():
            lines = self._journal(host.machine, "--output=json", f"UNIT={MANAGER_UNIT}", f"MESSAGE_ID={PROCESS_ENDED}")
            for end in map(json.loads, lines.splitlines()):
                how = end.get("EXIT_CODE"), end.get("EXIT_STATUS")
                if end["__CURSOR"] not in self._ends_seen and how not in (("exited", "0"), ("killed", "9")):
                    self._ends_seen.add(end["__CURSOR"])
                    found.append((name, end["MESSAGE"]))
        return found

    def save_logs(self, directory: str) -> None:
        """A manager and a server of one name share a file."""
        for host in (*self._servers.values(), *self._managers.values()):
            units = [host.unit, f"{UNIT_PREFIX}*", *([AGENT_UNIT] if host.unit != MANAGER_UNIT else [])]
            try:
                text = self._journal(host.machine, "--output=short-iso-precise", "--utc", "--no-hostname",
                                     *(f"--unit={unit}" for unit in units))
            except Failure as e:
                text = f"{e}\n"
            with Path(directory, os.path.basename(host.name) + ".log").open("a", encoding="utf-8") as log:
                log.write(text)
