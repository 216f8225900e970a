"""A lab of whole hosts: MariaDB from its package and regentd, each under its own unit of systemd."""
import json
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path
from typing import Any

from jepsen.clients.session import Account
from jepsen.lab import base
from jepsen.lab.hosts_site import AGENT_UNIT, MARIADB, REGENTD, SWITCHES, Site, WholeHost
from jepsen.nemesis.namespaces import run_tool
from jepsen.stage.cluster import Cluster
from jepsen.stage.pki import Pki
from jepsen.stage.scene import ROOT, Failure, Scene, binary, bundled_libraries, wait_for
from jepsen.stage import mariadb
from jepsen.stage.servers import Server

# Paths on the hosts.
ETC = "/etc/regent"
SOCKET = "/run/regent/regentd.sock"
STALL_LIBRARY = "/usr/local/lib/stall.so"
ENDS = "/var/log/regentd.ends"  # A line for each end of regentd.

RESTARTS = f"""\
[Unit]
StartLimitIntervalSec=0
[Service]
Restart=always
RestartSec={base.RESTART_S}
"""
LEFT_TO_AGENT = "[Service]\nKillSignal=SIGKILL\nRestart=no\n"
NOTE_END = f"ExecStopPost=+/bin/sh -c 'echo $$EXIT_CODE $$EXIT_STATUS, $$SERVICE_RESULT >>{ENDS}'\n"


def packages_for(program: str) -> list[str]:
    """The packages from which this machine has the libraries of a program, except for those that came with Regent."""
    listed = subprocess.run(["ldd", program], capture_output=True, text=True).stdout
    # Without the start of the path: dpkg knows some files under /lib, others under /usr/lib.
    patterns = ["*/" + "/".join(Path(path).parts[-2:]) for path in re.findall(r"=> (/\S+)", listed)
                if str(Path(path).resolve().parent) != bundled_libraries()]
    done = subprocess.run(["dpkg-query", "--search", *patterns], capture_output=True, text=True)
    if done.returncode != 0:
        raise Failure(f"the hosts cannot get the libraries of {program} from packages: {done.stderr.strip()}")
    return sorted(set(re.findall(r"^([^\s:]+):", done.stdout, re.M)))


class PackagedServer(Server):
    """What a Cluster needs of a server, where systemd owns the process."""

    def __init__(self, machine: WholeHost, server_id: int) -> None:
        self._machine = machine
        self.dialect = mariadb
        self.name, self.host, self.port = machine.name, machine.address, machine.port
        self.address = f"{self.host}:{self.port}"
        machine.write("/etc/mysql/mariadb.conf.d/90-lab.cnf",
                      f"[mariadbd]\nbind_address={self.host}\nreport_host={self.host}\nserver_id={server_id}\n"
                      f"log_bin=binlog\nrelay_log=relay\n{mariadb.SETTINGS}")
        run_tool(["cp", "-a", "--sparse=always", "-T", machine.path(MARIADB.data), machine.data])

    def start(self, *_options: str) -> None:
        self._machine.power_on()

    def wait_ready(self, seconds: float = 30) -> None:
        wait_for(f"MariaDB starts on {self.name}", seconds,
                 lambda: self._machine.run("systemctl", "show", "-P", "ActiveState", MARIADB.unit) == "active", 0.2)

    def connect(self, *arguments: Any, **options: Any) -> Any:
        self.socket = self._machine.live_path("/run/mysqld/mysqld.sock")
        return super().connect(*arguments, **options)


class HostsLab(base.Lab):
    def __init__(self, scene: Scene, durability: str, mutant: str | None, fakes_clocks: bool,
                 has_agents: bool = False) -> None:
        super().__init__(scene, durability, mutant, fakes_clocks, has_agents)
        self._hosts: dict[str, WholeHost] = {}
        self._ends_seen_n = dict.fromkeys(base.MANAGERS, 0)

    def start(self) -> None:
        site = self.site = Site(self.scene)
        site.call("base", site.suite, "mariadb-server", "mariadb-backup", "libfaketime", "nftables",
                  *packages_for(binary("regentd")), seconds=1800)
        for number, name in enumerate(base.SERVERS + base.MANAGERS, 1):
            self._hosts[name] = WholeHost(site, name, number, MARIADB if name in base.SERVERS else REGENTD)
            self._write_drop_in(self._hosts[name])
            if libraries := bundled_libraries():
                shutil.copytree(libraries, self._hosts[name].path("/usr/lib/regent"))
        self.hosts = dict(self._hosts)
        self._addresses = {name: f"{self.hosts[name].address}:{REGENTD.port}" for name in base.MANAGERS}
        site.enter()
        self._start_servers()
        self._start_managers()
        self._must("cluster", "add", self.cluster.file(
            self.durability, f"{base.TIMEOUT_MS}ms", write_timeout=f"{base.WRITE_TIMEOUT_MS}ms",
            defaults_file=f"{ETC}/my.cnf"))
        for name in base.SERVERS if self.has_agents else ():
            self.start_agent(self._hosts[name])
        self.versions = f"{self._must('version').splitlines()[0]}, {self.cluster.master.value('VERSION()')}"

    def _write_drop_in(self, host: WholeHost) -> None:
        host.put(binary("stall.so"), STALL_LIBRARY)
        faketime = base.find_faketime(host.path("/")) if self.fakes_clocks else None
        variables = base.preload_variables(SWITCHES, STALL_LIBRARY, faketime)
        text = LEFT_TO_AGENT if self.has_agents and host.service is MARIADB else RESTARTS
        if host.service is REGENTD:
            text += NOTE_END
            variables |= {"REGENT_MUTANT": self.mutant} if self.mutant else {}
        environment = "".join(f"Environment={json.dumps(f'{name}={value}')}\n" for name, value in variables.items())
        host.write(f"/etc/systemd/system/{host.service.unit}.d/lab.conf", text + environment)
        if self.fakes_clocks and host.service is MARIADB:
            host.write(f"/etc/systemd/system/{AGENT_UNIT}.d/lab.conf", f"[Service]\n{environment}")

    def _start_servers(self) -> None:
        cluster = self.cluster = Cluster(self.scene, base.CLUSTER, servers_n=0)
        cluster.servers = [PackagedServer(self._hosts[name], n) for n, name in enumerate(base.SERVERS, 1)]
        cluster.give_own_accounts()
        cluster.start()
        self.account = Account(cluster.secrets["writer"], cluster.secrets["writer_password"], base.CLUSTER)
        cluster.master.sql(f"GRANT UPDATE, DELETE ON {base.CLUSTER}.* TO {self.account.user}@'%'")
        cluster.wait_caught_up(cluster.master, cluster.servers[1:])
        for name in base.SERVERS:  # A server is not seconds old when its power fails.
            self._hosts[name].drive.sync()

    def _start_managers(self) -> None:
        self._pki = Pki(self.scene)
        self._pki.issue("operator", "operator")
        unit = Path(ROOT, "deploy/regentd.service.in").read_text().replace("@sbindir@", "/usr/sbin")
        members = json.dumps([{"name": name, "address": address} for name, address in self._addresses.items()])
        for number, name in enumerate(base.MANAGERS, 1):
            host = self._hosts[name]
            host.put(binary("regentd"), "/usr/sbin/regentd", 0o755)
            host.put(self.cluster.defaults_file, f"{ETC}/my.cnf", 0o600)
            host.write(f"/etc/systemd/system/{REGENTD.unit}", unit)
            host.power_on()
            host.run("useradd", "--system", "--user-group", "regent")
            self._configure(host, number, f"group: {members}\n")
            host.run("runuser", "-u", "regent", "--", "regentd", "--config", f"{ETC}/regentd.yaml", "--bootstrap")
            host.run("systemctl", "enable", "--now", REGENTD.unit)
        # Until the leader has heard of all, the group runs at its first version, which refuses our cluster.
        wait_for("the managers form a group", 30, lambda: "version.raised" in self.regent("--json", "events")[1], 0.1)

    def start_agent(self, host: WholeHost) -> None:
        """As docs/operate/agent.md says."""
        unit = Path(ROOT, "deploy", f"{AGENT_UNIT}.in").read_text().replace("@sbindir@", "/usr/sbin")
        members = json.dumps([{"name": name, "address": address} for name, address in self._addresses.items()])
        tls = self._put_certificates(host, "agent")
        host.put(binary("regent-agent"), "/usr/sbin/regent-agent", 0o755)
        host.write(f"/etc/systemd/system/{AGENT_UNIT}", unit)
        host.write(f"{ETC}/agent.yaml", f"cluster: {base.CLUSTER}\nserver: {host.name}\ngroup: {members}\ntls: {tls}\n")
        host.run("regent-agent", "--check")
        host.run("systemctl", "enable", "--now", AGENT_UNIT)

    def _put_certificates(self, host: WholeHost, role: str, *options: str) -> str:
        """Returns the value of the key tls."""
        cert, key = self._pki.issue(role, host.name, *options)
        files = {"ca": f"{self._pki.dir}/ca.crt", "crl": f"{self._pki.dir}/crl.pem", "cert": cert, "key": key}
        for kind, source in files.items():
            host.put(source, f"{ETC}/{kind}.pem", 0o600)
        return json.dumps({kind: f"{ETC}/{kind}.pem" for kind in files})

    def _configure(self, host: WholeHost, member_id: int, more: str = "") -> None:
        tls = self._put_certificates(host, "manager", "--id", str(member_id), "--host", host.address)
        host.write(f"{ETC}/regentd.yaml", f"node: {host.name}\nlisten: {self._addresses[host.name]}\n"
                                          f"data_dir: {REGENTD.data}\nsocket: {SOCKET}\ntls: {tls}\n{more}")
        host.run("chown", "-R", "regent:", ETC, REGENTD.data)

    def _must(self, *arguments: str) -> str:
        code, output, errors = self.regent(*arguments, seconds=60)
        if code != 0:
            raise Failure(f"regent {' '.join(arguments)}: exit {code}\n{output}{errors}")
        return output

    def supervise(self) -> None:
        """That is the job of systemd."""

    def regent(self, *arguments: str, seconds: float = 15) -> tuple[int, str, str]:
        done = subprocess.run([binary("regent"), "--connect", ",".join(self._addresses.values()), *arguments],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=seconds,
                              env=os.environ | {"REGENT_TLS_DIR": self._pki.tls_dir()}, start_new_session=True)
        return done.returncode, done.stdout, done.stderr

    def sql(self, server: str, *statements: str) -> list[dict[str, Any]]:
        return self.cluster.server(server).sql(*statements)

    def join_anew(self, manager: str) -> None:
        host = self._hosts[manager]
        host.signal(signal.SIGKILL)
        host.run("systemctl", "stop", REGENTD.unit)
        host.run("find", REGENTD.data, "-mindepth", "1", "-delete")
        answer = json.loads(self._must("--json", "token", "create", manager))
        others = ",".join(address for name, address in self._addresses.items() if name != manager)
        host.write(f"{ETC}/token", answer["token"] + "\n", 0o600)
        host.write("/etc/default/regentd", f'REGENTD_OPTIONS="--join {others} --token-file {ETC}/token"\n')
        self._pki.revoke(manager)
        self._configure(host, answer["id"])
        host.run("systemctl", "start", "--no-block", REGENTD.unit)

    def crashes(self) -> list[tuple[str, str]]:
        found = []
        for name in self._hosts.keys() & base.MANAGERS:
            file = Path(self._hosts[name].path(ENDS))
            ends = file.read_text().splitlines()[self._ends_seen_n[name]:] if file.exists() else []
            self._ends_seen_n[name] += len(ends)
            found += [(name, end) for end in ends if not end.startswith(("exited 0,", "killed KILL,"))]
        return sorted(found)

    def save_logs(self, directory: str) -> None:
        for name, host in self._hosts.items():
            host.save_journal(os.path.join(directory, name + ".log"))
