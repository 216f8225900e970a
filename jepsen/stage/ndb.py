"""MySQL NDB clusters of one management node, one data node and two SQL nodes, prepared as docs/operate/ndb.md says.

NDB_HOME names the installation: a directory with bin/ndb_mgm, or a tar archive of one.
"""
import functools
import hashlib
import os
import secrets
import shutil
import signal
import subprocess
import types

import pymysql

from jepsen.stage import accounts, cache, mysql
from jepsen.stage.scene import Failure, signal_group, version_of, wait_for
from jepsen.stage.servers import Server, template

HOW = ("NDB_HOME must name an installation of MySQL NDB Cluster: unpack Oracle's generic Linux archive from "
       "https://dev.mysql.com/downloads/cluster/")

SETTINGS = """\
ndb_log_bin=ON
ndb_log_orig=ON
ndb_log_apply_status=ON
ndb_clear_apply_status=OFF
log_replica_updates=ON
skip_replica_start=ON
gtid_mode=OFF
replica_skip_errors=ddl_exist_errors

sync_binlog=0
innodb_flush_log_at_trx_commit=2
""" + mysql.SETTINGS.split("\n\n")[-1]

# Small, and quick to notice a node that is gone. The watchdog is patient, because tests share the processors.
# A smaller redo log is full before a checkpoint frees it, when a benchmark writes thousands of epochs (error 410).
CONFIG = """\
[ndbd default]
NoOfReplicas=1
DataMemory=24M
SharedGlobalMemory=32M
RedoBuffer=4M
DiskPageBufferMemory=4M
NoOfFragmentLogFiles=4
FragmentLogFileSize=16M
InitFragmentLogFiles=sparse
AutomaticThreadConfig=0
MaxNoOfExecutionThreads=2
SpinMethod=StaticSpinning
SchedulerSpinTimer=0
TimeBetweenEpochs={epoch_ms}
TimeBetweenGlobalCheckpoints=500
MaxBufferedEpochs=10000
TimeBetweenWatchDogCheck=60000
TimeBetweenWatchDogCheckInitial=60000
HeartbeatIntervalDbApi=3000
[tcp default]
SendBufferMemory=1M
ReceiveBufferMemory=1M
[ndb_mgmd]
NodeId=1
HostName=127.0.0.1
PortNumber={management_port}
DataDir={directory}
[ndbd]
NodeId=2
HostName=127.0.0.1
ServerPort={data_port}
DataDir={directory}
[mysqld]
NodeId=11
[mysqld]
NodeId=12
[api]
"""


@functools.lru_cache(maxsize=None)
def home():
    named = os.environ.get("NDB_HOME", "")
    if os.path.isfile(named):
        with open(named, "rb") as f:
            named = cache.kept("ndb-" + hashlib.sha256(f.read()).hexdigest()[:8], functools.partial(_unpack, named))
    if not named or not os.access(os.path.join(named, "bin", "ndb_mgm"), os.X_OK):
        raise Failure(f"{named} has no bin/ndb_mgm: {HOW}" if named else HOW)
    os.environ["NDB_HOME"] = os.path.abspath(named)  # For regent channel seed.
    return os.environ["NDB_HOME"]


def _unpack(archive, path):
    shutil.rmtree(path + ".new", ignore_errors=True)
    os.mkdir(path + ".new")
    subprocess.run(["tar", "-xf", archive, "-C", path + ".new"], check=True)
    os.rename(path + ".new", path)


def program(name="mysqld"):
    found = [path for folder in ("bin", "sbin") if os.access(path := os.path.join(home(), folder, name), os.X_OK)]
    if not found:
        raise Failure(f"{home()} has no {name}: {HOW}")
    return found[0]


def _initialiser():
    return [program(), "--no-defaults", "--initialize-insecure", f"--basedir={home()}",
            *(f"--{line}" for line in mysql.SETTINGS.split("\n\n")[-1].split())]


# What servers.py asks of a flavour. Tests of NDB are written in today's words.
DIALECT = types.SimpleNamespace(TITLE="MySQL NDB Cluster", OPTION_GROUP="mysqld", ENVIRONMENT=mysql.ENVIRONMENT,
                                SETTINGS=SETTINGS, CHANNELS="SHOW REPLICA STATUS", CHANNEL_NAME="Channel_Name",
                                program=program, initialiser=_initialiser, worded=lambda text: text,
                                own_options=mysql.own_options)


def title():
    return f"{DIALECT.TITLE} {version_of(program()).split('-')[0]}"


def prepare():
    """Unpacks the programs, and makes the data directory that SQL nodes copy."""
    template("ndb", DIALECT)


class SqlNode(Server):
    def has_data_nodes(self):
        try:
            self.sql("SELECT * FROM mysql.ndb_apply_status")
            return self.binlog_epochs().get("latest_handled_binlog_epoch", 0) > 0
        except pymysql.MySQLError:
            return False

    def wait_ready(self, seconds=120):
        super().wait_ready(seconds)
        wait_for(f"{self.name} has its data nodes", seconds, self.has_data_nodes, 0.1)

    def binlog_epochs(self):
        """The row "binlog" of SHOW ENGINE NDB STATUS."""
        rows = [row["Status"] for row in self.sql("SHOW ENGINE NDB STATUS") if row["Name"] == "binlog"]
        return {name: int(value) for row in rows for name, value in (pair.split("=") for pair in row.split(", "))}


class NdbCluster:
    """The SQL nodes of cluster 'number' 2 called west are west1 and west2, with the ids 21 and 22."""

    def __init__(self, scene, name, number, secrets_of=None, epoch_ms=20):
        self.scene = scene
        self.name = name
        self.secrets = secrets_of or {"probe": "regent", "control": "regent-control",
                                      "replication": "regent-replication", "writer": "shop_writer"}
        for account in [] if secrets_of else list(self.secrets):
            self.secrets[account + "_password"] = secrets.token_hex(12)
        self.directory = scene.path(name + "-nodes")
        self.management = f"127.0.0.1:{scene.ports.take()}"
        self.config = scene.write(f"{name}-nodes/config.ini", CONFIG.format(
            epoch_ms=epoch_ms, management_port=self.management.split(":")[1], data_port=scene.ports.take(),
            directory=self.directory))
        self.nodes = {}  # "management", "data": its process.
        self.servers = [SqlNode(scene, f"{name}{i}", 10 * number + i, dialect=DIALECT) for i in (1, 2)]
        for i, server in enumerate(self.servers):
            server.append_option(f"basedir={home()}\nndbcluster\nndb_connectstring={self.management}\n"
                                 f"ndb_nodeid={11 + i}")
        groups = {"regent": "probe", "regent-control": "control", "regent-replication": "replication"}
        self.defaults_file = scene.write("my.cnf", "".join(
            f"[{group}]\nuser={self.secrets[account]}\npassword={self.secrets[account + '_password']}\n\n"
            for group, account in groups.items()), mode=0o600)
        self.admin_file = scene.write("admin.cnf", "[client]\nuser=admin\n"
                                      f"password={self.secrets['writer_password']}\n", mode=0o600)

    def server(self, name):
        return next(s for s in self.servers if s.name == name)

    def running(self):
        return [server for server in self.servers if server.is_running()]

    def start_node(self, role):
        argv = {"management": [program("ndb_mgmd"), "--no-defaults", "--nodaemon", "--skip-config-cache", "-f",
                               self.config, "--bind-address=127.0.0.1"],
                "data": [program("ndbmtd"), "--no-defaults", "--foreground", "-c", self.management,
                         "--connect-retry-delay=1"]}[role]
        self.nodes[role] = self.scene.spawn(f"{self.name}-{role}", argv)

    def kill_node(self, role):
        signal_group(self.nodes[role], signal.SIGKILL)
        self.nodes[role].wait()

    def start(self):
        """Starts what does not run; wait_ready() says when it works."""
        for role in ("management", "data"):
            if role not in self.nodes or self.nodes[role].poll() is not None:
                self.start_node(role)
        for server in self.servers:
            if not server.is_running():
                server.start()

    def wait_ready(self):
        for server in self.servers:
            server.wait_ready()

    def kill(self):
        for server in self.running():
            server.kill()
        for role in self.nodes:
            self.kill_node(role)
        for server in self.servers:
            server.process.wait()

    def account_statements(self):
        passwords = {self.secrets[a]: self.secrets[a + "_password"] for a in ("probe", "control", "replication")}
        return accounts.statements(accounts.script("ndb"), passwords)

    def create_accounts(self):
        others = [statement for user in (self.secrets["writer"], "admin") for statement in (
            f"CREATE USER IF NOT EXISTS {user}@'%' IDENTIFIED BY '{self.secrets['writer_password']}'",
            f"GRANT ALL ON {'*' if user == 'admin' else 'shop'}.* TO {user}@'%'")]
        for server in self.servers:
            server.sql(*self.account_statements(), *others, logged=False)

    def file(self):
        """Writes the cluster file of Regent and returns its path."""
        return self.scene.write(f"{self.name}.yaml", f"""\
cluster: {self.name}
flavour: ndb
credentials: {{defaults_file: {self.defaults_file}}}
servers:
{"".join(f"  - {{name: {s.name}, address: '{s.address}'}}{chr(10)}" for s in self.servers)}nodes:
  - {{name: {self.name}-mgm, role: management, id: 1, address: '{self.management}'}}
  - {{name: {self.name}-data, role: data, id: 2}}
""")
