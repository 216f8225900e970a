"""Conformance scripts (tests/sim/conform/) on real servers: what tests/conform/model.c does on the model, done for
real.

A script is a list of lines; each is performed, and printed with what came of it. Both print the same, or the model (or
tests/sim/FACTS.md) is wrong. tests/sim/conform/README.md describes the language. Three servers are reused by all
scripts: m the master, a its acker, r a replica without semi-sync; every script begins with them in that state and
empty.
"""
import difflib
import os
import re
import select
import signal
import struct
import subprocess
import time
import uuid

import pymysql
from pymysql.constants import CLIENT, COMMAND

from jepsen.stage import mysql
from jepsen.stage.scene import ROOT, Failure, wait_for
from jepsen.stage.servers import Server, version

SCRIPTS = os.path.join(ROOT, "tests", "sim", "conform")
NAMES = ("m", "a", "r")
WAIT_S = 20
PENDING_S = 0.25
ACCOUNTS = {"": ("app", "app"), "@": ("root", ""), "%": ("regent_control", "control")}
SET_UP = """\
CREATE USER IF NOT EXISTS app@'%' IDENTIFIED BY 'app'
CREATE USER IF NOT EXISTS regent_repl@'%' IDENTIFIED BY 'repl'
GRANT REPLICATION SLAVE ON *.* TO regent_repl@'%'
CREATE USER IF NOT EXISTS regent_control@'%' IDENTIFIED BY 'control'
GRANT CREATE, SELECT, INSERT, UPDATE, CREATE ROUTINE, ALTER ROUTINE, EXECUTE ON regent.* TO regent_control@'%'
CREATE DATABASE IF NOT EXISTS t
DROP TABLE IF EXISTS t.t
CREATE TABLE t.t (id BIGINT UNSIGNED PRIMARY KEY) ENGINE=InnoDB
GRANT SELECT, INSERT ON t.* TO app@'%'
"""


def scripts(flavour):
    folder = os.path.join(SCRIPTS, flavour)
    return sorted(os.path.join(folder, n) for n in os.listdir(folder) if n.endswith(".txt"))


def name_of(path):
    """Such as "mysql/count"."""
    return os.path.relpath(path, SCRIPTS).removesuffix(".txt")


def facts_of(path):
    """(id, text) of each fact that the script pins."""
    with open(path, encoding="utf-8") as f:
        return re.findall(r"^fact ([A-Z]+-\d+): (.*)$", f.read(), re.M)


def directory():
    """Where the servers live: in memory when there is room, since no script asks what an fsync is worth."""
    if os.environ.get("REGENT_TEST_DIR") or not os.access("/dev/shm", os.W_OK):
        return None
    space = os.statvfs("/dev/shm")
    if space.f_bavail * space.f_frsize < 1 << 30:
        return None
    return f"/dev/shm/regent-conform-{os.getpid()}-{time.monotonic_ns()}"


class Fact:
    """One fact, and what came of its lines on both sides."""

    def __init__(self, name, model, real):
        self.name = name
        self.model = model
        self.real = real
        self.agrees = model == real

    def describe(self, path):
        lines = difflib.unified_diff(self.model, self.real, "model", "real", n=2, lineterm="")
        return f"{self.name} differs ({os.path.basename(path)}):\n" + "\n".join("    " + x for x in lines)


def sections(transcript):
    """Lines of the transcript by fact; what stands before the first belongs to the first."""
    found = {}
    name = None
    early = []
    for line in transcript:
        start = re.match(r"fact ([A-Z]+-\d+):", line)
        if start:
            name = start.group(1)
            found[name] = early if not found else []
        (found[name] if name else early).append(line)
    return found


def run_model(binary, flavour, path):
    """The model's transcript; what it says when it gives up is its last line."""
    done = subprocess.run([binary, flavour, path], capture_output=True, text=True, timeout=120)
    lines = done.stdout.splitlines()[1:]
    return lines if done.returncode == 0 else [*lines, f"the model ended with {done.returncode}: {done.stderr[-2000:]}"]


def expect_slow_stop(model, real):
    """RP-24 does not hold from MariaDB 11.8.9 on: there the STOP takes the rest of kill_conn_timeout."""
    if "RP-24" not in model or tuple(map(int, re.findall(r"\d+", version("mariadb"))[:3])) < (11, 8, 9):
        return
    model["RP-24"] = [line.replace("in time", "late") for line in model["RP-24"]]
    real["RP-24"] = [re.sub(r"took (1[0-4]|[5-9])\d\d ms", "late", line) for line in real.get("RP-24", [])]


def compare(binary, stand, path):
    """A Fact for each fact of the script."""
    model = sections(run_model(binary, stand.scene.flavour, path))
    try:
        real = sections(stand.run(path))
    except (Failure, pymysql.MySQLError) as e:
        real = {name: [f"the real servers: {e}"] for name, _ in facts_of(path)}
    expect_slow_stop(model, real)
    return [Fact(name, model.get(name, ["nothing"]), real.get(name, ["nothing at all"])) for name, _ in facts_of(path)]


class Session:
    def __init__(self, server, account):
        user, password = ACCOUNTS[account]
        place = {"unix_socket": server.socket} if account == "@" else {"host": server.host, "port": server.port}
        self.conn = pymysql.connect(user=user, password=password, autocommit=True, connect_timeout=5,
                                    read_timeout=WAIT_S, client_flag=CLIENT.MULTI_STATEMENTS, **place)
        self.id = self.conn.thread_id()
        self.error = None

    def send(self, sql):
        self.error = None
        try:
            self.conn._execute_command(COMMAND.COM_QUERY, sql.encode())
        except (pymysql.MySQLError, OSError) as e:
            self.error = e

    def is_answered(self, seconds):
        if self.error is not None or self.conn._sock is None:
            return True
        return bool(select.select([self.conn._sock], [], [], seconds)[0])

    def answer(self, seconds=WAIT_S):
        """(text, sets)"""
        if not self.is_answered(seconds):
            return "pending", []
        sets = []
        try:
            if self.error is not None:
                raise self.error
            while True:
                self.conn._read_query_result()
                result = self.conn._result
                names = [d[0] for d in result.description] if result.description else []
                sets.append((names, result.rows))
                if not result.has_next:
                    break
        except pymysql.MySQLError as e:
            code = e.args[0]
            lost = code in (0, 2006, 2013, 1927)
            return "lost" if lost else " ; ".join([show(s) for s in sets] + [f"error {code}"]), sets
        except (OSError, AttributeError):
            return "lost", sets
        return " ; ".join(show(s) for s in sets), sets

    def close(self):
        try:
            self.conn._force_close()
        except AttributeError:
            pass


def show(one):
    names, rows = one
    if not names:
        return "ok"
    if not rows:
        return "none"
    return " | ".join(" ".join(cell(c) for c in row) for row in rows)


def cell(value):
    return "NULL" if value is None else value.decode() if isinstance(value, bytes) else str(value).replace("\n", "")


class Stand:
    """The three servers, and one script at a time on them. As it stands, MariaDB's."""

    OWN_SET_UP = ["SET GLOBAL gtid_slave_pos='', GLOBAL rpl_semi_sync_slave_kill_conn_timeout=1",
                  "GRANT RELOAD, PROCESS, CONNECTION ADMIN, READ_ONLY ADMIN, BINLOG ADMIN, REPLICATION MASTER ADMIN,"
                  " REPLICATION SLAVE ADMIN, SLAVE MONITOR ON *.* TO regent_control@'%'"]

    def __init__(self, scene):
        self.scene = scene
        self.servers = {n: Server(scene, n, i + 1) for i, n in enumerate(NAMES)}
        self.sessions = {}
        self.values = {}
        self.frozen = set()
        self.options = {n: [] for n in NAMES}
        for server in self.servers.values():
            self._first_start(server)
        for server in self.servers.values():
            server.wait_ready()
        self.dialect = self.servers["m"].dialect

    def _first_start(self, server):
        server.start()

    # --- the state in which every script begins

    def reset(self):
        self._close_sessions()
        self.values = {}
        for name in list(self.frozen):
            self._thaw(name)
        for name, server in self.servers.items():
            if server.is_running() and self.options[name]:
                self._kill(name)
        for name, server in self.servers.items():
            if not server.is_running():
                self.options[name] = []
                server.start()
        for server in self.servers.values():
            server.wait_ready()
        for name in ("a", "r", "m"):
            self._clean(self.servers[name])
        for name in NAMES:
            self._empty(self.servers[name])
        for name in ("a", "r"):
            self._attach(self.servers[name], name == "a")
        m = self.servers["m"]
        wait_for("the acker is attached", WAIT_S, lambda: m.status("Rpl_semi_sync_master_clients") == "1")
        for name in ("a", "r"):
            wait_for("replicas are connected", WAIT_S,
                     lambda s=self.servers[name]: s.slave()["Slave_IO_Running"] == "Yes")
        m.sql("SET GLOBAL rpl_semi_sync_master_enabled=1", "FLUSH NO_WRITE_TO_BINLOG STATUS", "SET GLOBAL read_only=0")

    def _clean(self, server):
        mine = server.connect()
        with mine.cursor() as c:
            c.execute("SET sql_log_bin=0")
            for row in self._others(c):
                try:
                    c.execute(f"KILL CONNECTION {row['ID']}")
                except pymysql.MySQLError:
                    pass
        mine.close()
        self._root(server, "SET GLOBAL rpl_semi_sync_master_enabled=0", "STOP SLAVE",
                   "SET GLOBAL read_only=1, GLOBAL rpl_semi_sync_slave_enabled=0, GLOBAL slave_net_timeout=4,"
                   " GLOBAL rpl_semi_sync_master_timeout=4294967295, GLOBAL rpl_semi_sync_master_wait_no_slave=1",
                   "RESET SLAVE ALL")

    def _root(self, server, *statements):
        """Unlogged, and with the patience of a script."""
        with server.connect(timeout=WAIT_S) as session, session.cursor() as cursor:
            for statement in ("SET sql_log_bin=0", *statements):
                cursor.execute(self.dialect.worded(statement))

    @staticmethod
    def _others(cursor):
        cursor.execute("SELECT ID FROM information_schema.PROCESSLIST WHERE ID <> CONNECTION_ID() AND USER NOT IN"
                       " ('system user', 'event_scheduler')")
        return cursor.fetchall()

    def _empty(self, server):
        self._root(server, "SET GLOBAL read_only=0", "RESET MASTER", "DROP DATABASE IF EXISTS regent",
                   *SET_UP.splitlines(), *self.OWN_SET_UP, "RESET MASTER", "FLUSH STATUS",
                   f"SET GLOBAL {self.dialect.CLOSED}=1")

    def _attach(self, server, acker):
        self._root(server, f"SET GLOBAL rpl_semi_sync_slave_enabled={int(acker)}",
                   f"CHANGE MASTER TO {self._options('m')}", "START SLAVE")

    def _options(self, to):
        return self.dialect.worded(
            f"MASTER_HOST='127.0.0.1', MASTER_PORT={self.servers[to].port}, MASTER_USER='regent_repl',"
            f" MASTER_PASSWORD='repl', MASTER_SSL=0, {self.dialect.BY_GTID}, MASTER_HEARTBEAT_PERIOD=0.25,"
            " MASTER_CONNECT_RETRY=1")

    # --- lines

    def run(self, path):
        """The transcript: one line a line of the script that is not blank or a comment."""
        self.reset()
        out = []
        with open(path, encoding="utf-8") as f:
            for line in f.read().replace("\\\n", "").splitlines():
                line = line.strip()
                if line and not line.startswith("#"):
                    said = self.perform(line)
                    out.append(line if said is None else f"{line} -> {said}")
        return out

    def perform(self, line):
        for pattern, method in LINES:
            found = re.fullmatch(pattern, line)
            if found:
                return method(self, *found.groups())
        raise Failure(f"a line that is not of the language: {line}")

    def _sql_of(self, text):
        text = re.sub(r"\$(\w+)", lambda f: str(self.values[f.group(1)]), text)
        for name in NAMES:
            text = text.replace(f"@TO_{name}@", self._options(name))
        return text

    def _session(self, name):
        if name not in self.sessions:
            server, _, rest = name.partition(".")
            account = rest[0] if rest and rest[0] in ACCOUNTS else "@" if not rest else ""
            self.sessions[name] = Session(self.servers[server], account)
        return self.sessions[name]

    def fact(self, _id, _text):
        return None

    def sync(self, name, sql):
        try:
            session = self._session(name)
        except pymysql.MySQLError as e:
            return f"no session {e.args[0]}"
        session.send(self._sql_of(sql))
        text, _ = session.answer()
        if text == "lost":
            self._drop(name)
        return text

    def send(self, name, sql):
        self._session(name).send(self._sql_of(sql))

    def wait(self, name):
        text, _ = self.sessions[name].answer()
        if text == "lost":
            self._drop(name)
        return text

    def pending(self, name):
        return "yes" if not self.sessions[name].is_answered(PENDING_S) else "no"

    def close(self, name):
        self._drop(name)

    def _drop(self, name):
        session = self.sessions.pop(name, None)
        if session is not None:
            session.close()

    def until(self, name, wanted, sql):
        last = [None]

        def is_so():
            last[0] = self.sync(name, sql)
            return last[0] == self._sql_of(wanted)

        try:
            wait_for("", WAIT_S, is_so)
        except Failure:
            return f"not: {last[0]}"
        return "ok"

    def let_id(self, variable, name):
        self.values[variable] = self._session(name).id

    def let(self, variable, name, sql):
        self.values[variable] = self.sync(name, sql)

    def channel(self, name, fields):
        slave = self._slave(name)
        return " ".join(str(slave.get(f, "absent")) for f in fields.split())

    def _slave(self, name):
        _, sets = self._ask(name, self.dialect.worded(self.dialect.CHANNELS))
        if not sets or not sets[0][1]:
            return {}
        return dict(zip(sets[0][0], (cell(c) for c in sets[0][1][0])))

    def _ask(self, name, sql):
        session = self._session(name)
        session.send(sql)
        return session.answer()

    def channel_until(self, name, conditions):
        wanted = dict(c.split("=", 1) for c in self._sql_of(conditions).split())
        last = [None]

        def is_so():
            slave = self._slave(name)
            last[0] = {k: slave.get(k) for k in wanted}
            return last[0] == wanted

        try:
            wait_for("", WAIT_S, is_so)
        except Failure:
            return "not: " + " ".join(f"{k}={v}" for k, v in last[0].items())
        return "ok"

    def within(self, low, high, line):
        began = time.monotonic()
        said = self.perform(line)
        took_ms = (time.monotonic() - began) * 1000
        in_time = int(low) <= took_ms <= int(high)
        return f"{said}, {'in time' if in_time else f'took {took_ms:.0f} ms'}"

    def pause(self, ms):
        time.sleep(int(ms) / 1000)

    def kill(self, name):
        self._kill(name)

    def _kill(self, name):
        self._drop(name)
        server = self.servers[name]
        os.kill(server.pid, signal.SIGKILL)
        server.process.wait()
        self.frozen.discard(name)

    def stop(self, name):
        self._drop(name)
        self.servers[name].stop()

    def start(self, name, options):
        self.options[name] = (options or "").split()
        self.servers[name].start(*self.options[name])
        self.servers[name].wait_ready()

    def freeze(self, name):
        self.servers[name].freeze()
        with open(f"/proc/{self.servers[name].pid}/stat", encoding="utf-8") as f:
            wait_for("it stands", 5, lambda: (f.seek(0), f.read().rsplit(")", 1)[1].split()[0])[1] == "T")
        self.frozen.add(name)

    def thaw(self, name):
        self._thaw(name)

    def _thaw(self, name):
        self.servers[name].thaw()
        self.frozen.discard(name)

    def try_purge(self, server):
        """While a commit waits, each of the two statements may wait too."""
        for sql in ("FLUSH NO_WRITE_TO_BINLOG BINARY LOGS", "PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY"):
            with server.connect() as session:
                session._execute_command(COMMAND.COM_QUERY, sql)
                select.select([session._sock], [], [], 1)

    def purge(self, name):
        """All binlogs but the last; a file that a dump thread still reads is tried again."""
        server = self.servers[name]
        if any(row["Value"] != "0" for row in server.sql("SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync_%_wait_sessions'")):
            self.try_purge(server)
            return
        server.sql("FLUSH NO_WRITE_TO_BINLOG BINARY LOGS")

        def is_purged():
            logs = server.sql("SHOW BINARY LOGS")
            server.sql(f"PURGE BINARY LOGS TO '{logs[-1]['Log_name']}'")
            return len(logs) == 1

        wait_for("the binlogs are purged", WAIT_S, is_purged)

    def acknowledge(self, name):
        """Asks m for its binlog as a semi-sync replica, from where 'name' has received it, and hangs up."""
        slave, server = self.servers[name].slave(), self.servers["m"]
        conn = pymysql.connect(user="regent_repl", password="repl", host=server.host, port=server.port,
                               read_timeout=WAIT_S)
        with conn.cursor() as cursor:
            cursor.execute("SET @master_binlog_checksum = 'NONE', @mariadb_slave_capability = 4,"
                           " @master_heartbeat_period = 20000000, @rpl_semi_sync_slave = 1,"
                           " @source_binlog_checksum = 'NONE', @rpl_semi_sync_replica = 1")
        at = struct.pack("<IHI", int(slave["Read_Master_Log_Pos"]), 1, 0)
        conn._execute_command(COMMAND.COM_BINLOG_DUMP, at + slave["Master_Log_File"].encode())
        select.select([conn._sock], [], [], PENDING_S)  # It has taken it; it need not send anything.
        conn._force_close()

    def _close_sessions(self):
        for name in list(self.sessions):
            self._drop(name)


class MySQLStand(Stand):
    OWN_SET_UP = ["SET GLOBAL rpl_semi_sync_master_wait_for_slave_count=1",
                  "GRANT RELOAD, PROCESS, REPLICATION CLIENT, CONNECTION_ADMIN, SYSTEM_VARIABLES_ADMIN, CREATE USER,"
                  " REPLICATION_SLAVE_ADMIN ON *.* TO regent_control@'%'"]

    def _first_start(self, server):
        """With the UUID that the model gives it."""
        self.scene.write(f"{server.name}/auto.cnf", f"[auto]\nserver-uuid={uuid.UUID(int=server.server_id)}\n")
        server.start()


def stand_for(scene):
    return MySQLStand(scene) if scene.flavour == "mysql" else Stand(scene)


def obstacle(flavour):
    """Why the scripts cannot run on the server of this machine; None: they can."""
    if flavour == "mysql" and mysql.release() < (8, 2, 0):
        return "the model and its scripts have the words of MySQL 8.2 and newer"
    return None


NAME = r"([mar](?:\.[@%]?\w+)?)"
LINES = [
    (r"fact ([A-Z]+-\d+): (.*)", Stand.fact),
    (r"let (\w+) = " + NAME + r" id", Stand.let_id),
    (r"let (\w+) = " + NAME + r": (.*)", Stand.let),
    (NAME + r": (.*)", Stand.sync),
    (NAME + r"& (.*)", Stand.send),
    (NAME + r" wait", Stand.wait),
    (NAME + r" pending", Stand.pending),
    (NAME + r" close", Stand.close),
    (NAME + r' until "(.*?)": (.*)', Stand.until),
    (r"channel ([mar]) until (.*)", Stand.channel_until),
    (r"channel ([mar]) (.*)", Stand.channel),
    (r"within (\d+)\.\.(\d+) ms (.*)", Stand.within),
    (r"pause (\d+) ms", Stand.pause),
    (r"kill ([mar])", Stand.kill),
    (r"stop ([mar])", Stand.stop),
    (r"start ([mar])(?: (.*))?", Stand.start),
    (r"freeze ([mar])", Stand.freeze),
    (r"thaw ([mar])", Stand.thaw),
    (r"purge ([mar])", Stand.purge),
    (r"acknowledge ([mar])", Stand.acknowledge),
]
