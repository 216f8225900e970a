"""Hosts that have nothing but Debian and sshd, and an operator's machine on their network: this process."""
import json
import os
import signal
import subprocess
from pathlib import Path
from typing import Any

import pymysql

from jepsen.lab.hosts_site import Site
from jepsen.stage import mysql_downloads, outage
from jepsen.stage.cluster import WRITER, count_acknowledged
from jepsen.stage.scene import Failure, Scene, binary, wait_for

SERVER_PACKAGES = ("mariadb-server", "mariadb-client", "mariadb-backup", "nftables")
MARIADB_SERIES = {"bookworm": "10.11", "trixie": "11.8"}
FIVE_HOSTS = (("db1", "master"), ("db2", "backup"), ("db3", "replica, manager: true"),
              ("db4", "replica, manager: true"), ("ops", "manager"))
TABLE = "shop.writes"


def output(*argv: str) -> str:
    return subprocess.run(argv, check=True, capture_output=True, text=True).stdout.strip()


class BareHosts:
    def __init__(self, scene: Scene, suite: str, deb: str) -> None:
        self.scene, self.deb, self.site = scene, os.path.abspath(deb), Site(scene)
        self.suite = suite or self.site.suite
        os.environ["XDG_CONFIG_HOME"] = scene.path("config")  # For the profile that a deployment leaves.
        for variable in "REGENT_PROFILE", "REGENT_CONNECT", "REGENT_TLS_DIR", "REGENT_SSH":
            os.environ.pop(variable, None)
        self.addresses: dict[str, str] = {}
        self.product = f"flavour: mariadb\nversion: {MARIADB_SERIES[self.suite]}\n"
        needed = [item.split()[0] for item in output("dpkg-deb", "-f", deb, "Depends").split(",")]
        self._base, self._packages = f"{self.suite}.fresh", (*SERVER_PACKAGES, *needed)
        self.site.call("fresh", self.suite, *self._packages, seconds=1800)
        output("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", scene.path("key"))
        # The default exchange of keys costs each login much processor time, which all hosts share.
        self.ssh = (f"ssh -F /dev/null -i {scene.path('key')} -o UserKnownHostsFile={scene.path('known_hosts')} "
                    "-o KexAlgorithms=curve25519-sha256 -l root")

    def use_mysql(self, tree: str = "") -> None:
        """Before enter(): without a tree, Debian's MySQL is fetched."""
        tree = os.path.abspath(tree or os.path.dirname(mysql_downloads.from_debian()))
        program = next(p for p in (f"{tree}/mysqld", f"{tree}/bin/mysqld") if os.path.exists(p))
        series = ".".join(output(program, "--no-defaults", "--version").split(" Ver ")[1].split(".")[:2])
        self.product = f"flavour: mysql\nversion: {series}\nserver_tree: {tree}\n"

    def use_old_mariadb(self) -> None:
        """Before enter(): the hosts get the MariaDB of bookworm, and have that of trixie in apt's cache."""
        self.site.call("mixed", self.suite, *self._packages, seconds=1800)
        self._base, self.product = f"{self.suite}.mixed", f"flavour: mariadb\nversion: {MARIADB_SERIES['bookworm']}\n"

    def enter(self) -> None:
        self.site.call("lan", "true")
        self.site.enter()

    def boot(self, name: str, *nspawn_options: str) -> None:
        """A new host knows the operator's key, and the operator knows the host's."""
        is_new = not Path(self.site.dir, name).exists()
        address = self.addresses.setdefault(name, f"10.77.0.{len(self.addresses) + 1}")
        self.site.call("up", name, address.split(".")[-1], self._base, *nspawn_options)
        if is_new:
            key = Path(self.scene.path("key.pub")).read_text()
            own = self.shell(name, f"mkdir -p .ssh; echo '{key}' >.ssh/authorized_keys; cat /etc/ssh/*ed25519_key.pub")
            with open(self.scene.path("known_hosts"), "a") as known:
                known.write(f"{address} {own}\n")

    def shell(self, name: str, line: str) -> str:
        return self.site.call("run", name, "sh", "-ec", line, seconds=600)

    def sql(self, name: str, statements: str) -> str:
        client = "mysql" if "mysql" in self.product else "mariadb"
        return self.site.call("run", name, client, "-N", "-e", statements)

    def answers(self, hosts: tuple[tuple[str, str], ...] = FIVE_HOSTS, more: str = "") -> str:
        rows = "".join(f"  - {{name: {name}, address: {self.addresses[name]}, role: {role}}}\n" for name, role in hosts)
        return f"cluster: shop\n{self.product}database_size: 100MB\nmemory: 2GB\nworkload: mixed\n{more}hosts:\n{rows}"

    def deploy_command(self, package: str) -> list[str]:
        return [binary("regent"), "deploy", package, "--deb", self.deb, "--ssh", self.ssh]

    def status(self, manager: str = "ops") -> dict[str, Any]:
        cluster: dict[str, Any] = json.loads(self.shell(manager, "regent --json status shop"))["clusters"][0]
        return cluster


class Application:
    """Its account, its table, and a writer that tries all servers, or knows only a proxy."""

    def __init__(self, hosts: BareHosts, master: str, servers: list[str], port: int = 3306, proxy: str = "") -> None:
        self._hosts, self._port, scene = hosts, port, hosts.scene
        self._password = os.urandom(12).hex()
        hosts.sql(master, f"CREATE DATABASE shop; CREATE TABLE {TABLE} (seq BIGINT PRIMARY KEY, at_us BIGINT, "
                          f"server VARCHAR(128)); CREATE USER app IDENTIFIED BY '{self._password}'; "
                          "GRANT SELECT, INSERT ON shop.* TO app")
        login = scene.write("app.cnf", f"[writer]\nuser=app\npassword={self._password}\n", 0o600)
        self.record = scene.path("writer.record")
        addresses = proxy or ",".join(f"{hosts.addresses[name]}:{port}" for name in servers)
        calm = ["--calm-period-ms", "50"] if os.environ.get("REGENT_TEST_CALM_WRITER") == "1" else []
        self._writer = scene.spawn("writer", [binary(WRITER), "--servers", addresses, "--defaults-file", login,
                                              "--group", "writer", "--record", self.record, "--table", TABLE, *calm])

    def write(self, rows_n: int) -> None:
        self._writer.send_signal(signal.SIGURG)  # Back to its full pace.
        goal = count_acknowledged(self.record) + rows_n
        wait_for(f"{rows_n} more rows are acknowledged", 120, lambda: count_acknowledged(self.record) >= goal)

    def finish(self, master: str) -> list[int]:
        """Returns the acknowledged rows that this server lacks."""
        if self._hosts.scene.end(self._writer, signal.SIGTERM) != 0:
            raise Failure("the writer has failed")
        with pymysql.connect(host=self._hosts.addresses[master], port=self._port, user="app",
                             password=self._password) as session, session.cursor() as cursor:
            cursor.execute(f"SELECT seq FROM {TABLE}")
            present = {row[0] for row in cursor.fetchall()}
        return [row[0] for row in outage.acknowledged(outage.read(self.record)) if row[0] not in present]
