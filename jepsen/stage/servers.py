"""Real servers for tests: durable settings, a copied data directory, everything by pid.

The data directory is initialised once per server version and user, kept in the user's cache directory, and copied: that
costs 0.05 s instead of 4 s.

Statements, options and columns are written in the old words (STOP SLAVE, rpl_semi_sync_master_enabled, Master_Port) for
all servers; a MySQL that has renamed them gets its own.
"""
import hashlib
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Callable
from typing import TypeVar

import pymysql
from pymysql.constants import CLIENT

from jepsen.stage import cache, mariadb, mysql
from jepsen.stage.scene import Failure, signal_group, tail, version_of, wait_for

T = TypeVar("T")
DIALECTS = {"mariadb": mariadb, "mysql": mysql}
SESSION_ENDED = (0, 1053, 1317, 1927, 2006, 2013)  # Errors.


def repeat_if_ended(action: Callable[[], T]) -> T:
    """For what may be done twice. Regent ends all sessions of a server that it closes, also those of root."""
    for _ in range(3):
        try:
            return action()
        except pymysql.MySQLError as e:
            if e.args[0] not in SESSION_ENDED:
                raise
    return action()


def version(flavour):
    """Such as "10.11.19-MariaDB-0+deb12u1"."""
    return version_of(DIALECTS[flavour].program())


class NotStarted(Failure):
    """A server has ended before it answered."""


def title(flavour):
    """Such as "MySQL 8.4.2"."""
    return f"{DIALECTS[flavour].TITLE} {version(flavour).split('-')[0]}"


def template(flavour, dialect=None):
    """Path of an initialised, never started data directory."""
    dialect = dialect or DIALECTS[flavour]
    release = version_of(dialect.program())
    key = hashlib.sha256(f"{release} {os.geteuid()} 2".encode()).hexdigest()[:8]
    return cache.kept(f"{flavour}-{release.split('-')[0]}-{key}",
                      lambda path: _make_template(dialect.initialiser(), path))


def _make_template(command, path):
    new = path + ".new"
    shutil.rmtree(new, ignore_errors=True)
    if os.geteuid() == 0:
        command.append("--user=root")
    with tempfile.TemporaryDirectory(dir=os.path.dirname(path)) as temporary:  # Of its own: see Server.
        done = subprocess.run([*command, f"--datadir={new}", f"--tmpdir={temporary}"], capture_output=True, text=True)
    if done.returncode != 0:
        shutil.rmtree(new, ignore_errors=True)
        raise Failure(f"{command[0]} made no data directory:\n" + (done.stdout + done.stderr)[-2000:])
    pathlib.Path(new, "auto.cnf").unlink(missing_ok=True)  # MySQL's UUID: each copy makes its own.
    os.rename(new, path)


def with_old_columns(channel):
    return {key.replace("Source", "Master").replace("Replica_", "Slave_"): value for key, value in channel.items()}


class Server:
    def __init__(self, scene, name, server_id, host="127.0.0.1", dialect=None):
        self.scene = scene
        self.dialect = dialect or DIALECTS[scene.flavour]
        self.name = name
        self.server_id = server_id
        self.host = host
        self.port = scene.ports.take()
        self.address = f"{host}:{self.port}"
        self.data = scene.path(name)
        self.socket = scene.path(name + ".sock")
        self.process = None
        self.env = None  # More variables for its process.
        self.netns = None
        subprocess.run(["cp", "-a", "--sparse=always", "-T", template(scene.flavour, dialect), self.data], check=True)
        temporary = scene.path(name + ".tmp")
        os.makedirs(temporary)  # Of its own: a server that starts deletes the temporary tables of others in its tmpdir.
        user = "user=root\n" if os.geteuid() == 0 else ""
        self.config = scene.write(name + ".cnf", f"""\
[{self.dialect.OPTION_GROUP}]
{user}datadir={self.data}
socket={self.socket}
pid_file={self.data}/mysqld.pid
tmpdir={temporary}
bind_address={host}
port={self.port}
server_id={server_id}
log_bin=binlog
relay_log=relay
report_host={host}
report_port={self.port}
{self.dialect.own_options(scene, name, host)}{self.dialect.worded(self.dialect.SETTINGS)}""")

    def append_option(self, line):
        """Adds a line to its option file, for the next start."""
        with open(self.config, "a") as f:
            f.write(self.dialect.worded(line) + "\n")

    def move_into(self, host, netns):
        """Before its first start: it runs in another network namespace, under that address."""
        self.host, self.address, self.netns = host, f"{host}:{self.port}", netns
        self.append_option(f"bind_address={host}\nreport_host={host}\n"
                           + self.dialect.own_options(self.scene, self.name, host))

    def start(self, *options):
        """Starts the process; wait_ready() says when it answers. 'options' are added to its command line."""
        if self.process is not None:
            self.process.wait(60)  # To MySQL a killed process holds the socket until it is reaped.
        argv = [self.dialect.program(), f"--defaults-file={self.config}", *map(self.dialect.worded, options)]
        self.process = self.scene.spawn(self.name, argv, env={**self.dialect.ENVIRONMENT, **(self.env or {})},
                                        netns=self.netns)

    def wait_ready(self, seconds=90):
        def ready():
            if self.process.poll() is not None:
                raise NotStarted(f"{self.name} ended with {self.process.returncode}:\n"
                                 + tail(self.scene.log_path(self.name)))
            try:
                self.connect().close()
                return True
            except pymysql.MySQLError:
                return False

        wait_for(f"{self.name} answers", seconds, ready)

    @property
    def pid(self):
        return self.process.pid

    def is_running(self):
        return self.process is not None and self.process.poll() is None

    def kill(self):
        """SIGKILL, and no wait: the caller's clock runs."""
        os.kill(self.pid, signal.SIGKILL)

    def freeze(self):
        os.kill(self.pid, signal.SIGSTOP)

    def thaw(self):
        os.kill(self.pid, signal.SIGCONT)

    def stop(self):
        """A clean shutdown."""
        signal_group(self.process, signal.SIGCONT)
        return self.scene.end(self.process, signal.SIGTERM, 60)

    def connect(self, user="root", password="", tcp=False, timeout=5, **more):
        """A session. root goes through the socket."""
        place = {"host": self.host, "port": self.port} if tcp else {"unix_socket": self.socket}
        return pymysql.connect(user=user, password=password, connect_timeout=timeout, read_timeout=timeout,
                               write_timeout=timeout, autocommit=True, cursorclass=pymysql.cursors.DictCursor,
                               **place, **more)

    def sql(self, *statements, logged=True):
        """Runs statements as root in a session of their own; returns the rows of the last one."""
        session = self.connect()
        try:
            with session.cursor() as cursor:
                if not logged:
                    cursor.execute("SET SESSION sql_log_bin=0")
                for statement in statements:
                    cursor.execute(self.dialect.worded(statement))
                return list(cursor.fetchall())
        finally:
            session.close()

    def type(self, *lines):
        """Runs what Regent has printed, in one session and without any translation."""
        with self.connect(timeout=60, client_flag=CLIENT.MULTI_STATEMENTS) as session, session.cursor() as cursor:
            for line in lines:
                cursor.execute(line)
                while cursor.nextset():
                    pass

    def force(self, *statements, logged=True):
        """As sql(), for writes on a closed server. MariaDB lets root do that; on MySQL root lifts super_read_only,
        before each statement, because Regent sets it again."""
        if self.dialect is mariadb or not self.value("@@global.super_read_only"):
            return self.sql(*statements, logged=logged)
        try:
            return self.sql(*(s for statement in statements for s in ("SET GLOBAL super_read_only=0", statement)),
                            logged=logged)
        finally:
            self.sql("SET GLOBAL super_read_only=1")

    def value(self, expression):
        return next(iter(self.sql(f"SELECT {expression}")[0].values()))

    def status(self, name):
        rows = self.sql(f"SHOW GLOBAL STATUS LIKE '{name}'")
        return rows[0]["Value"] if rows else None

    def slave(self, channel=""):
        """SHOW SLAVE STATUS as a dict; empty when it is no replica."""
        return self.channels().get(channel, {})

    def channels(self):
        return {row[self.dialect.CHANNEL_NAME]: with_old_columns(row) for row in self.sql(self.dialect.CHANNELS)}

    def uses_gtid(self):
        return self.slave()["Using_Gtid"] == "Slave_Pos" if self.dialect is mariadb else self.slave()["Auto_Position"]

    def heartbeat_s(self):
        if self.dialect is mariadb:
            return float(self.slave()["Slave_heartbeat_period"])
        return self.value("HEARTBEAT_INTERVAL FROM performance_schema.replication_connection_configuration")

    def received(self):
        return self.slave()[self.dialect.RECEIVED].replace("\n", "")

    def position(self):
        """The GTIDs of its binary log; on MySQL without commits that wait for an acker."""
        return self.value(self.dialect.POSITION).replace("\n", "")

    def has_applied(self, position):
        """Waits a second at most: the session itself has a time-out."""
        return self.value(f"{self.dialect.WAIT_FOR_POSITION}('{position}', 1)") == 0

    def is_writable(self):
        return self.value("@@global.read_only") == 0

    def has_schema(self, name):
        return bool(self.sql(f"SHOW DATABASES LIKE '{name}'"))
