"""A primary site and its standby sites on real servers, with one application that writes wherever it can."""
from __future__ import annotations

import types
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from jepsen.stage.ring import TABLE, Ring, RingWriter
from jepsen.stage.scene import Failure, Scene, wait_for

APPLICATION = "app"  # Its writer in Ring.writers, and the owner of its rows.


class Sites(Ring):
    """The first name is the primary at the start. The servers have the settings of a single cluster, and so share one
    GTID domain; with 'own_domains' they have those of a ring."""

    def __init__(self, scene: Scene, names: Sequence[str] = ("east", "west"), servers_n: int = 2,
                 own_domains: bool = False, timeout: str = "3s") -> None:
        super().__init__(scene, names, servers_n)
        self.first = names[0]
        self.timeout = timeout
        self.durability = "prefer-lossless"
        if scene.flavour == "mariadb" and not own_domains:
            for server in self.servers():
                server.append_option("gtid_domain_id=0\ngtid_ignore_duplicates=0")

    def cluster_file(self, name: str) -> str:
        """Writes it, and returns its path."""
        path = Path(self[name].file(self.durability, self.timeout, write_timeout=self.write_timeout))
        if name != self.first:
            path.write_text(f"{path.read_text()}standby_of: {self.first}\n")
        return str(path)

    def start(self, durability: str = "prefer-lossless") -> None:
        self.start_primary(durability)
        for name in list(self.clusters)[1:]:
            self.copy(name)
            self.group.add_cluster(self.cluster_file(name))
        self.wait_whole(120)

    def start_primary(self, durability: str = "prefer-lossless") -> None:
        """Starts all servers and the managers, and enrols only the first site."""
        self.durability = durability
        primary = self[self.first]
        for server in self.servers():
            server.start()
        self.group.start()
        for server in self.servers():
            server.wait_ready()
        primary.fill()
        primary.master.force(f"CREATE TABLE {TABLE} (owner VARCHAR(16), id BIGINT, changes INT NOT NULL, "
                             "PRIMARY KEY (owner, id)) ENGINE=InnoDB",
                             f"GRANT ALL ON {TABLE} TO {primary.secrets['writer']}@'%'")
        primary.replicate()
        if durability == "async":
            primary.master.sql("SET GLOBAL rpl_semi_sync_master_enabled=0")
            primary.attach(primary.backup, primary.master, acker=False)
        self.group.add_cluster(self.cluster_file(self.first))
        self.group.wait_ok(primary.master.name, 60, self.first)

    def copy(self, name: str) -> None:
        """Makes that site a read-only copy of the primary, with plain replicas and without a channel."""
        site, source = self[name], self.master(self.primary())
        site.attach(site.master, source, acker=False)
        site.wait_caught_up(source, [site.master])
        site.master.sql("STOP SLAVE", "RESET SLAVE ALL")
        for server in site.servers[1:]:
            site.attach(server, site.master, acker=False)
        site.wait_caught_up(site.master, site.servers[1:])

    def start_writers(self, names: Sequence[str] | None = None) -> None:
        """One writer, which tries the servers of these sites, by default of all."""
        servers = types.SimpleNamespace(name=APPLICATION, servers=self.servers(names), secrets=self[self.first].secrets)
        self.writers[APPLICATION] = RingWriter(servers)
        self.writers[APPLICATION].start()
        self.write(3)

    def primary(self) -> str:
        """As Regent says."""
        site = self.group.status_now(self.first).get("site")
        return str(site["primary"]) if site else self.first

    def writable(self) -> list[str]:
        """The running servers of all sites on which the application can write."""
        return [server.name for site in self.clusters.values() for server in site.writable()]

    def wait_flowing(self, names: Sequence[str] | None = None) -> None:
        """Until a new row of the primary is on all running servers of these sites. Only its master may be writable."""
        primary = self.primary()
        rows = self.burst(primary, 1)
        servers = [server for server in self.servers(names) if server.is_running()]
        wait_for(lambda: "a new row reaches all servers\n" + self.describe(), 90,
                 lambda: all(rows <= self.rows(server) for server in servers), 0.1)
        if self.writable() != [self.master(primary).name]:
            raise Failure(f"writable: {self.writable()}; the master of {primary} alone must be")

    def check(self, names: Sequence[str] | None = None, whole: Sequence[str] | None = None) -> Any:
        """Fails unless these sites have equal tables, with each acknowledged row. Returns the rows."""
        return super().check(names, whole or list(self.writers))
