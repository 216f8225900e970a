"""Clusters that replicate to each other, prepared as docs/operate/channels.md says, with a writer for each; and the
questions that tests ask of their servers."""
import datetime
import json
import threading
import time

import pymysql

from jepsen.stage.cluster import Cluster
from jepsen.stage.managers import Group
from jepsen.stage.scene import Failure, wait_for
from jepsen.stage.servers import repeat_if_ended

NAMES = ("east", "west", "north")
RING = (("east", "west"), ("west", "north"), ("north", "east"))
MESH = tuple((a, b) for a in NAMES for b in NAMES if a != b)
TABLE = "shop.stock"


class RingWriter(threading.Thread):
    """Inserts, updates and deletes rows with the name of its cluster, on whichever of its servers takes them."""

    PERIOD_S = 0.1  # Three statements change 24 rows: 80 a second.

    def __init__(self, cluster):
        super().__init__(daemon=True)
        self.cluster = cluster
        self.kept = set()  # Keys whose insert was acknowledged, and that it never deletes.
        self.acknowledged_n = 0
        self.is_paused = False
        self._ends = threading.Event()
        self._step = 0

    def _next(self):
        """A statement, and the keys that stay when it is acknowledged."""
        turn, kind = divmod(self._step, 3)
        self._step += 1
        keys = range(10 * turn, 10 * turn + 10)
        own = f"owner = '{self.cluster.name}' AND id BETWEEN"
        if kind == 0:
            rows = ", ".join(f"('{self.cluster.name}', {key}, 0)" for key in keys)
            return f"INSERT INTO {TABLE} VALUES {rows}", keys[4:]
        if kind == 1:
            return f"UPDATE {TABLE} SET changes = changes + 1 WHERE {own} {keys[0] - 3} AND {keys[6]}", ()
        return f"DELETE FROM {TABLE} WHERE {own} {keys[0]} AND {keys[3]}", ()

    def _write_on(self, server):
        secrets = self.cluster.secrets
        with server.connect(secrets["writer"], secrets["writer_password"], tcp=True, timeout=2) as session:
            due = time.monotonic()
            while not self._ends.wait(max(0.0, due - time.monotonic())):
                due = max(due + self.PERIOD_S, time.monotonic() - 1)
                if self.is_paused:
                    continue
                statement, kept = self._next()
                session.query(statement)
                self.acknowledged_n += 1
                self.kept.update(kept)

    def run(self):
        while not self._ends.wait(0.02):
            for server in self.cluster.servers:
                try:
                    self._write_on(server)
                except (pymysql.MySQLError, OSError):
                    pass  # Closed, or down.

    def stop(self):
        self._ends.set()
        self.join(20)


class Ring:
    def __init__(self, scene, names=NAMES, servers_n=2):
        self.scene = scene
        self.group = Group(scene)
        self.clusters = {name: Cluster(scene, name, servers_n, number=i + 1) for i, name in enumerate(names)}
        self.timeout, self.write_timeout = "1s", None  # Under `detect` in the cluster files.
        self.writers = {}
        self._bursts = 0
        for number, cluster in enumerate(self.clusters.values(), 1):
            cluster.secrets = self[names[0]].secrets
            cluster.write_defaults("my.cnf")
            for server in cluster.servers:
                server.append_option(f"auto_increment_increment={len(names)}\nauto_increment_offset={number}")
                if scene.flavour == "mariadb":
                    server.append_option(f"gtid_domain_id={number}\ngtid_ignore_duplicates=1")
        scene.at_close(self.stop_writers)

    def __getitem__(self, name):
        return self.clusters[name]

    def servers(self, names=None):
        return [server for name in names or self.clusters for server in self[name].servers]

    def start(self, durability="prefer-lossless"):
        """Starts servers and managers, and enrols the clusters. The later ones begin as copies of the first."""
        first, *copies = self.clusters.values()
        for server in self.servers():
            server.start()
        self.group.start()
        for server in self.servers():
            server.wait_ready()
        first.fill()
        first.master.force(f"CREATE TABLE {TABLE} (owner VARCHAR(16), id BIGINT, changes INT NOT NULL, "
                           "PRIMARY KEY (owner, id)) ENGINE=InnoDB",
                           f"GRANT ALL ON {TABLE} TO {first.secrets['writer']}@'%'")
        for cluster in copies:
            cluster.attach(cluster.master, first.master, acker=False)
        first.wait_caught_up(first.master, [cluster.master for cluster in copies])
        for cluster in copies:
            cluster.master.sql("STOP SLAVE", "RESET SLAVE ALL")
        for cluster in self.clusters.values():
            cluster.replicate()
            self.group.add_cluster(cluster.file(durability, self.timeout, write_timeout=self.write_timeout))
        for cluster in self.clusters.values():
            self.group.wait_ok(cluster.master.name, 60, cluster.name)

    def file(self, arrows=RING, source=None, **keys):
        """Writes a channel file, and returns its path."""
        more = f", source: {source}" if source else ""
        return self.scene.write("channels.yaml", "".join(f"{key}: {value}\n" for key, value in keys.items())
                                + "channels:\n"
                                + "".join(f"  - {{name: {a}-{b}, from: {a}, to: {b}{more}}}\n" for a, b in arrows))

    def regent(self, *arguments, check=True):
        return self.group.regent(*arguments, seconds=70, check=check)

    def begin(self, *arguments):
        """For a change whose end the caller waits for: on a busy machine the command may stop waiting (exit code 4)."""
        code, out, err = self.regent(*arguments, check=False)
        if code not in (0, 4):
            raise Failure(f"regent {' '.join(arguments)}: exit {code}\n{out}{err}")

    def take_back(self, name, policy="merge"):
        self.begin("channel", "return", name, "--policy", policy)
        self.wait_states({name: "in"}, 120)

    def link(self, arrows=RING, **keys):
        """Ends when each channel has carried a row: MariaDB may refuse a receiver once at the first one."""
        self.begin("channel", "add", self.file(arrows, **keys))
        for source, sink in arrows:
            rows = self.burst(source, 1)
            wait_for(f"{sink} gets a row of {source}", 60, lambda: self.has(sink, rows))
        self.wait_whole()

    # Faults and load.

    def start_writers(self, names=None):
        for name in names or self.clusters:
            self.writers[name] = RingWriter(self[name])
            self.writers[name].start()
        self.write(3, names)

    def write(self, statements, names=None):
        """Waits until the writers of these clusters have so many more statements acknowledged."""
        wanted = {name: self.writers[name].acknowledged_n + statements for name in names or self.writers}
        for name, n in wanted.items():
            wait_for(f"{name} takes writes", 60, lambda name=name, n=n: self.writers[name].acknowledged_n >= n)

    def burst(self, name, transactions):
        """So many transactions at once; returns their rows."""
        self._bursts += 1
        owner = f"{name}-{self._bursts}"
        self.master(name).type("".join(f"INSERT INTO {TABLE} VALUES ('{owner}', {i}, 0);" for i in range(transactions)))
        return {(owner, i, 0) for i in range(transactions)}

    def stop_writers(self):
        for writer in self.writers.values():
            writer.stop()

    def kill(self, name):
        """All at one moment: a replica that outlives its master by 20 ms lets a failover begin."""
        running = self[name].running()
        for server in running:
            server.freeze()
        for server in running:
            server.kill()
        for server in self[name].servers:
            server.process.wait()

    def restart(self, name):
        stopped = [server for server in self[name].servers if not server.is_running()]
        for server in stopped:
            server.start()
        for server in stopped:
            server.wait_ready()

    # What Regent says.

    def status(self):
        """`regent --json ring status`, with clusters and channels by name; None without a leader."""
        code, out, _ = self.group.regent("--json", "ring", "status", check=False, program=self.group.poll_client())
        if code != 0:
            return None
        return {item["name"]: item for part in ("clusters", "channels") for item in json.loads(out)[part]}

    def wait_states(self, states, seconds=60):
        """'states': the name of a cluster or a channel -> its state."""
        seen = [None]

        def look():
            seen[0] = self.status()
            return seen[0] and all(seen[0][name]["state"] == state for name, state in states.items())

        wait_for(lambda: f"{states}; last status: {seen[0]}", seconds, look, 0.05)
        return seen[0]

    def wait_whole(self, seconds=60):
        for name in self.clusters:
            self.group.wait_cluster(lambda c: c["state"] == "ok" and not c["plan"], f"{name} is ok", seconds, name)

    def master(self, name):
        return self[name].server(self.group.status_now(name)["master"])

    def time_of(self, kind):
        """Of the last event of that kind, as time.time()."""
        event = [event for event in self.group.events() if event["kind"] == kind][-1]
        return datetime.datetime.fromisoformat(event["time"].replace("Z", "+00:00")).timestamp()

    def describe(self):
        if not self.group.running():
            return self.group.describe()
        return "".join("".join(self.group.regent(*words, check=False)[1:])
                       for words in (["ring", "status"], ["status"], ["events", "--verbose", "--last", "40"]))

    # What the servers say.

    @staticmethod
    def rows(server):
        rows = repeat_if_ended(lambda: server.sql(f"SELECT owner, id, changes FROM {TABLE}"))
        return {tuple(row.values()) for row in rows}

    def has(self, name, rows):
        return rows <= self.rows(self.master(name))

    def wait_equal(self, names=None, seconds=60):
        """Pauses the writers until the running servers of these clusters have the same rows; returns the rows."""
        servers = [server for server in self.servers(names) if server.is_running()]
        tables = {}

        def look():
            tables.update({server.name: self.rows(server) for server in servers})
            return all(rows == tables[servers[0].name] for rows in tables.values())

        for writer in self.writers.values():
            writer.is_paused = True
        wait_for(lambda: "the tables are equal; rows: " + str({name: len(rows) for name, rows in tables.items()}),
                 seconds, look, 0.1)
        for writer in self.writers.values():
            writer.is_paused = False
        return tables[servers[0].name]

    def check(self, names=None, whole=None):
        """Fails unless these clusters have equal tables, with each acknowledged row of the clusters 'whole' (by default
        the same ones). Returns the rows."""
        kept = {(name, key) for name in whole or names or self.writers for key in set(self.writers[name].kept)}
        rows = self.wait_equal(names)
        lost = kept - {row[:2] for row in rows}
        if lost:
            raise Failure(f"{len(lost)} acknowledged rows are lost: {sorted(lost)[:10]}")
        return rows
