"""Real MariaDB servers for tests: durable settings, a copied data directory, everything by pid.

The data directory is initialised once per server version and user, kept in the user's cache directory, and copied: that
costs 0.05 s instead of 4 s.
"""
import fcntl
import functools
import hashlib
import os
import re
import shutil
import signal
import subprocess
import tempfile

import pymysql

from jepsen.stage.scene import Failure, signal_group, tail, wait_for

MARIADBD = shutil.which("mariadbd", path="/usr/sbin:/usr/bin:/usr/local/sbin:/usr/local/bin")

# Figures with weaker durability than the first block do not count. The second block is A3:
# every boot is read-only, replicates nothing and acknowledges nothing. The third keeps a server small.
SETTINGS = """\
sync_binlog=1
innodb_flush_log_at_trx_commit=1
sync_relay_log=1
sync_master_info=1
sync_relay_log_info=1

read_only=1
skip_slave_start=1
gtid_strict_mode=1
log_slave_updates=1
binlog_format=ROW
rpl_semi_sync_master_enabled=0
rpl_semi_sync_slave_enabled=0
rpl_semi_sync_master_wait_point=AFTER_SYNC
rpl_semi_sync_master_timeout=4294967295
rpl_semi_sync_master_wait_no_slave=1
rpl_semi_sync_slave_kill_conn_timeout=1
slave_net_timeout=4

skip_name_resolve=1
skip_ssl=1
max_connections=100
table_open_cache=100
table_definition_cache=400
innodb_buffer_pool_size=16M
innodb_log_file_size=8M
key_buffer_size=1M
aria_pagecache_buffer_size=1M
performance_schema=0
"""


@functools.lru_cache(maxsize=None)
def version():
    """Such as "10.11.19-MariaDB-0+deb12u1"."""
    if MARIADBD is None:
        raise Failure("mariadbd is not installed: run 'make deps'")
    out = subprocess.run([MARIADBD, "--no-defaults", "--version"], capture_output=True, text=True, check=True).stdout
    return re.search(r"Ver (\S+)", out).group(1)


def template():
    """Path of an initialised, never started data directory of the installed version."""
    cache = os.environ.get("XDG_CACHE_HOME") or os.path.join(os.path.expanduser("~"), ".cache")
    cache = os.path.join(cache, "regent-tests")
    key = hashlib.sha256(f"{version()} {os.geteuid()} 1".encode()).hexdigest()[:8]
    path = os.path.join(cache, f"mariadb-{version().split('-')[0]}-{key}")
    if os.path.isdir(path):
        return path
    os.makedirs(cache, exist_ok=True)
    with open(os.path.join(cache, "lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not os.path.isdir(path):
            _make_template(path)
    return path


def _make_template(path):
    new = path + ".new"
    shutil.rmtree(new, ignore_errors=True)
    command = ["mariadb-install-db", "--no-defaults", "--auth-root-authentication-method=normal", "--skip-test-db",
               "--innodb-log-file-size=8M", f"--datadir={new}", "--force"]  # Also where no host name can be looked up.
    if os.geteuid() == 0:
        command.append("--user=root")
    with tempfile.TemporaryDirectory(dir=os.path.dirname(path)) as temporary:  # Of its own: see Server.
        done = subprocess.run([*command, f"--tmpdir={temporary}"], capture_output=True, text=True)
    if done.returncode != 0:
        shutil.rmtree(new, ignore_errors=True)
        raise Failure("mariadb-install-db failed:\n" + (done.stdout + done.stderr)[-2000:])
    os.rename(new, path)


class Server:
    def __init__(self, scene, name, server_id, host="127.0.0.1"):
        self.scene = scene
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
        subprocess.run(["cp", "-a", "--sparse=always", "-T", template(), self.data], check=True)
        temporary = scene.path(name + ".tmp")
        os.makedirs(temporary)  # Of its own: a server that starts deletes the temporary tables of others in its tmpdir.
        user = "user=root\n" if os.geteuid() == 0 else ""
        self.config = scene.write(name + ".cnf", f"""\
[mariadbd]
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
{SETTINGS}""")

    def append_option(self, line):
        """Adds a line to its option file, for the next start."""
        with open(self.config, "a") as f:
            f.write(line + "\n")

    def move_into(self, host, netns):
        """Before its first start: it runs in another network namespace, under that address."""
        self.host, self.address, self.netns = host, f"{host}:{self.port}", netns
        self.append_option(f"bind_address={host}\nreport_host={host}")

    def start(self, *options):
        """Starts the process; wait_ready() says when it answers. 'options' are added to its command line."""
        self.process = self.scene.spawn(self.name, [MARIADBD, f"--defaults-file={self.config}", *options],
                                        env=self.env, netns=self.netns)

    def wait_ready(self, seconds=30):
        def ready():
            if self.process.poll() is not None:
                raise Failure(f"{self.name} ended with {self.process.returncode}:\n"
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
        return self.scene.end(self.process, signal.SIGTERM, 20)

    def connect(self, user="root", password="", tcp=False, timeout=5, **more):
        """A session. root goes through the socket and may write to a read-only server: only the harness does."""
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
                    cursor.execute(statement)
                return list(cursor.fetchall())
        finally:
            session.close()

    def value(self, expression):
        return next(iter(self.sql(f"SELECT {expression}")[0].values()))

    def status(self, name):
        rows = self.sql(f"SHOW GLOBAL STATUS LIKE '{name}'")
        return rows[0]["Value"] if rows else None

    def slave(self):
        """SHOW SLAVE STATUS as a dict; empty when it is no replica."""
        rows = self.sql("SHOW ALL SLAVES STATUS")
        return next((row for row in rows if row["Connection_name"] == ""), {})

    def is_writable(self):
        return self.value("@@global.read_only") == 0

    def has_schema(self, name):
        return bool(self.sql(f"SHOW DATABASES LIKE '{name}'"))
