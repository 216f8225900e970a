"""NDB clusters that replicate to each other: ring.py for clusters without a master."""
from jepsen.stage import ndb
from jepsen.stage.ring import NAMES, RING, TABLE, Ring
from jepsen.stage.scene import wait_for

# East is read by both others, and west by north: the updates of east have two routes to north.
TRIANGLE = (("east", "west"), ("east", "north"), ("west", "north"))


class NdbRing(Ring):
    def __init__(self, scene, names=NAMES, options="", epoch_ms=20):
        """'options': more lines for the option file of each SQL node."""
        super().__init__(scene, ())
        for name in names:
            self.add(name, options, epoch_ms)

    def add(self, name, options="", epoch_ms=20):
        known = next((cluster.secrets for cluster in self.clusters.values()), None)
        self.clusters[name] = ndb.NdbCluster(self.scene, name, len(self.clusters) + 1, known, epoch_ms)
        for server in self[name].servers:
            server.append_option(options)
        return self[name]

    def start_servers(self, names=None):
        for name in names or self.clusters:
            self[name].start()
        for name in names or self.clusters:
            self[name].wait_ready()
            self[name].create_accounts()

    def declare(self, names=None):
        for name in names or self.clusters:
            self.regent("cluster", "add", self[name].file())
        for name in names or self.clusters:
            self.group.wait_cluster(lambda c: c["state"] == "ok" and not c["plan"], f"{name} is ok", 90, name)

    def start(self):
        """The clusters are empty."""
        self.group.start()
        self.start_servers()
        self.declare()

    def create_table(self, name, readers=()):
        self.master(name).type("CREATE DATABASE shop", f"CREATE TABLE {TABLE} (owner VARCHAR(16), id BIGINT, "
                               "changes INT NOT NULL, PRIMARY KEY (owner, id)) ENGINE=NDB")
        for server in self.servers([name, *readers]):
            wait_for(f"{server.name} has the table", 90, lambda server=server: server.sql(
                "SELECT 1 FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'shop'"), 0.1)

    def file(self, arrows=RING, ends=None, **keys):
        """'ends': the name of a channel -> its source and its sink."""
        def line(a, b):
            more = ", source: {}, sink: {}".format(*ends[f"{a}-{b}"]) if f"{a}-{b}" in (ends or {}) else ""
            return f"  - {{name: {a}-{b}, from: {a}, to: {b}, position: epoch{more}}}\n"

        return self.scene.write("channels.yaml", "".join(f"{key}: {value}\n" for key, value in keys.items())
                                + "channels:\n" + "".join(line(a, b) for a, b in arrows))

    def link(self, arrows=RING, **keys):
        """The table is created when the channels run, and reaches the others through them."""
        self.begin("channel", "add", self.file(arrows, **keys))
        self.wait_whole()
        self.create_table(arrows[0][0], {sink for _, sink in arrows})

    def seed(self, name, source, *options, check=True):
        return self.regent("channel", "seed", name, "--from", source, "--dir", self[source].directory, "--credentials",
                           self[source].admin_file, *options, check=check)

    def epochs(self, name, n):
        """Writes one row in each of so many epochs; returns the rows."""
        self._bursts += 1
        owner, last = f"{name}-{self._bursts}", None
        rows = set()
        with self.master(name).connect() as session, session.cursor() as cursor:
            while n > 0:
                cursor.execute(f"INSERT INTO {TABLE} VALUES ('{owner}', {len(rows)}, 0)")
                rows.add((owner, len(rows), 0))
                cursor.execute("SELECT VARIABLE_VALUE AS epoch, SLEEP(0.003) FROM performance_schema.session_status "
                               "WHERE VARIABLE_NAME = 'Ndb_last_commit_epoch_session'")
                epoch = cursor.fetchone()["epoch"]
                n, last = n - (epoch != last), epoch
        return rows

    def master(self, name):
        """Any of its SQL nodes that runs."""
        return self[name].running()[0]

    def ends(self, channel):
        """Its source and its sink, as Regent has chosen them."""
        seen = wait_for("the channels are listed", 30, self.status)[channel]
        return self[seen["source_cluster"]].server(seen["source_server"]), self[seen["to"]].server(seen["sink_server"])

    def kill(self, name):
        self[name].kill()

    def restart(self, name):
        self[name].start()
        self[name].wait_ready()
