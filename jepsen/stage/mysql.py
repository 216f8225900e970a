"""What the stage must know of MySQL, 8.0 to 9.x; mariadb.py has the same names.

The server is the one that REGENT_TEST_MYSQLD names, by its path or its version; else an installed one; else 8.4 from
conda-forge, where micromamba is present; else Debian's. mysql_downloads.py gets the last two.
"""
import contextlib
import functools
import os
import re
import shutil
import signal

from jepsen.stage import cache, mysql_downloads
from jepsen.stage.scene import Failure, installed, version_of

TITLE = "MySQL"
DEFAULT_VERSION = "8.4.2"
OLDER_VERSION, OLDER_FLAVOUR = "8.0.33", "mysql-8.0"  # The main tests run on it too, as if it were a flavour.
OPTION_GROUP = "mysqld"
ENVIRONMENT = {"MALLOC_ARENA_MAX": "2",  # Else each of its forty threads keeps memory of its own.
               "FAKETIME_FORCE_MONOTONIC_FIX": "0"}  # Else its timed waits spin under the harness's false clocks.
STOP_SIGNAL = signal.SIGKILL  # As docs/reference/servers.md demands.
BY_GTID = "master_auto_position=1, get_master_public_key=1, master_retry_count=86400"
BY_FILE = "master_auto_position=0, get_master_public_key=1"
POSITION = "@@global.gtid_executed"
WAIT_FOR_POSITION = "WAIT_FOR_EXECUTED_GTID_SET"
CHANNELS = "SHOW SLAVE STATUS"
CHANNEL_NAME = "Channel_Name"
RECEIVED = "Retrieved_Gtid_Set"
CLOSED = "super_read_only"

# The blocks are those of mariadb.py. "loose": not all versions have it. Doublewrite stays on: SIGKILL can tear a page.
# The X plugin and performance_schema stay as users have them: without them, faults of Regent go unseen. The
# character set is the default of Oracle's builds; conda-forge's have another.
SETTINGS = """\
sync_binlog=1
innodb_flush_log_at_trx_commit=1
relay_log_recovery=0

super_read_only=1
skip_slave_start=1
gtid_mode=ON
enforce_gtid_consistency=ON
plugin_load_add=semisync_master.so
plugin_load_add=semisync_slave.so
rpl_semi_sync_master_wait_point=AFTER_SYNC
rpl_semi_sync_master_timeout=4294967295
rpl_semi_sync_master_wait_no_slave=1
slave_net_timeout=4

skip_name_resolve=1
character_set_server=utf8mb4
collation_server=utf8mb4_0900_ai_ci
secure_file_priv=NULL
max_connections=100
table_open_cache=200
table_open_cache_instances=1
table_definition_cache=400
key_buffer_size=1M
innodb_buffer_pool_size=16M
innodb_buffer_pool_load_at_startup=0
innodb_log_buffer_size=1M
loose_innodb_log_file_size=8M
loose_innodb_redo_log_capacity=16M
loose_innodb_log_writer_threads=0
innodb_log_spin_cpu_pct_hwm=0
loose_innodb_doublewrite_pages=16
innodb_use_native_aio=0
innodb_read_io_threads=1
innodb_write_io_threads=1
innodb_purge_threads=1
"""


def _renamed(match):
    words = {"master": "source", "slave": "replica", "MASTER": "SOURCE", "SLAVE": "REPLICA"}
    return re.sub("|".join(words), lambda word: words[word[0]], match[0])


# Tests are written in MariaDB's words. From which version on, what, into what.
_WORDS = [
    ((8, 0, 0), r"^(CHANGE MASTER|START SLAVE|STOP SLAVE) ('[\w-]+')(.*)", r"\1\3 FOR CHANNEL \2"),
    ((8, 0, 0), r"^SET GLOBAL (replicate_\w+_db) *= *'(\w*)'", r"CHANGE REPLICATION FILTER \1 = (\2)"),
    ((8, 0, 22), r"\b(START|STOP|RESET|SHOW) SLAVE\b", _renamed),
    ((8, 0, 23), r"\bCHANGE MASTER\b", "CHANGE REPLICATION SOURCE"),
    ((8, 0, 23), r"\b(get_)?master_\w+(?= *=)", _renamed),
    ((8, 0, 26), r"\b(rpl_semi_sync|semisync|slave|(skip|log|sql)_slave)_\w+", _renamed),
    ((8, 2, 0), r"\bSHOW MASTER STATUS\b", "SHOW BINARY LOG STATUS"),
    ((8, 2, 0), r"\bDISABLE ON SLAVE\b", _renamed),
    ((8, 2, 0), r"\bSLAVESIDE_DISABLED\b", "REPLICA_SIDE_DISABLED"),
    ((8, 2, 0), r"\bRESET MASTER\b", "RESET BINARY LOGS AND GTIDS"),
]


def worded(text):
    """A statement or an option, in the words of this version."""
    for since, pattern, replacement in _WORDS:
        if release() >= since:
            text = re.sub(pattern, replacement, text, flags=re.I)
    return text


def own_options(scene, name, host):
    """What would collide between two servers on one machine."""
    return (f"loose_mysqlx_bind_address={host}\nloose_mysqlx_port={scene.ports.take()}\n"  # NDB lacks the plugin.
            f"loose_mysqlx_socket={scene.path(name + '.x')}\n")


def release():
    """Such as (8, 0, 33)."""
    return tuple(int(number) for number in re.findall(r"\d+", version_of(program()))[:3])


def program():
    return _program(os.environ.get("REGENT_TEST_MYSQLD", ""))


@contextlib.contextmanager
def chosen(named):
    """Meanwhile that is the MySQL of this process and of those that it starts."""
    before = os.environ.get("REGENT_TEST_MYSQLD", "")
    os.environ["REGENT_TEST_MYSQLD"] = named
    try:
        yield
    finally:
        os.environ["REGENT_TEST_MYSQLD"] = before


@functools.lru_cache(maxsize=None)
def _program(named):
    if re.fullmatch(r"\d+\.\d+(\.\d+)?", named):
        return mysql_downloads.from_conda_forge(named)
    found = shutil.which(named) if named else installed("mysqld")
    if found and "MariaDB" not in version_of(found):  # MariaDB installs a link of this name.
        return os.path.abspath(found)
    if named:
        raise Failure(f"REGENT_TEST_MYSQLD is '{named}', which is {'MariaDB' if found else 'no program'}")
    if mysql_downloads.has_micromamba():
        return mysql_downloads.from_conda_forge(DEFAULT_VERSION)
    return mysql_downloads.from_debian()


def client():
    return shutil.which("mysql", path=os.path.dirname(program())) or "mysql"


def tools():
    """A directory that has mysqldump."""
    beside = os.path.dirname(program())
    if shutil.which("mysqldump", path=beside) or not os.path.isdir(f"{beside}/root"):
        return beside

    def write_starter(path):  # As fetch-mysql does for the client.
        os.makedirs(path + ".new", exist_ok=True)
        with open(f"{beside}/mysql") as client_starter, open(f"{path}.new/mysqldump", "w") as f:
            f.write(client_starter.read().replace("${0%/*}", beside).replace("bin/mysql", "bin/mysqldump"))
        os.chmod(f"{path}.new/mysqldump", 0o755)
        os.rename(path + ".new", path)

    return cache.kept("debian-mysqldump", write_starter)


def initialiser():
    """The command that makes a data directory. Its keys and certificates take seconds, so all copies share them."""
    return [program(), "--no-defaults", "--initialize-insecure",
            *(f"--{line}" for line in SETTINGS.split("\n\n")[-1].split())]
