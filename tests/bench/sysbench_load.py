"""An application's load: sysbench oltp_write_only with 16 threads on 4 tables of 20,000 rows."""
import contextlib
import re
import subprocess

from jepsen.stage import mysql
from jepsen.stage.scene import Failure, tail

TABLES_N = 4
WARM_UP_S = 3
# The logs and caches get their default sizes again: those of the tests are small.
OPTIONS = "innodb_buffer_pool_size=256M\ninnodb_log_buffer_size=16M\ntable_open_cache=2000\n"
MARIADB_OPTIONS = "innodb_log_file_size=96M\nslave_parallel_threads=8\n"
MYSQL_OPTIONS = ("loose_innodb_log_file_size=48M\nloose_innodb_redo_log_capacity=100M\n"
                 "slave_parallel_workers=8\nslave_preserve_commit_order=1\nloose-slave_parallel_type=LOGICAL_CLOCK\n"
                 "loose_binlog_transaction_dependency_tracking=WRITESET\n")


def set_options(cluster):
    """Before its servers start."""
    for server in cluster.servers:
        server.append_option(OPTIONS + (MYSQL_OPTIONS if server.dialect is mysql else MARIADB_OPTIONS))


def _command(cluster, server, *arguments):
    return ["sysbench", "oltp_write_only", f"--mysql-host={server.host}", f"--mysql-port={server.port}",
            f"--mysql-user={cluster.secrets['writer']}", f"--mysql-password={cluster.secrets['writer_password']}",
            "--mysql-db=sbtest", f"--tables={TABLES_N}", "--table-size=20000", *arguments]


def _output(cluster, seconds, *arguments):
    done = subprocess.run(_command(cluster, cluster.master, *arguments), capture_output=True, text=True,
                          timeout=seconds + 120)
    if done.returncode != 0:
        raise Failure(f"sysbench ended with {done.returncode}:\n{(done.stdout + done.stderr)[-1000:]}")
    return done.stdout


def fill(cluster):
    cluster.master.sql("CREATE DATABASE sbtest", f"GRANT ALL ON sbtest.* TO {cluster.secrets['writer']}@'%'")
    _output(cluster, 0, "prepare")
    run(cluster, WARM_UP_S)
    cluster.wait_caught_up(cluster.master, cluster.servers[1:], 120)


def run(cluster, seconds):
    """Full load on its first master. Returns the transactions a second."""
    report = _output(cluster, seconds, "--threads=16", f"--time={seconds}", "run")
    return float(re.search(r"transactions: +\d+ +\(([\d.]+) per sec", report)[1])


@contextlib.contextmanager
def running(cluster, server, per_s):
    """Yields the process, which ends by itself when the server refuses a write. 'per_s': None for full load."""
    process = cluster.scene.spawn("sysbench", _command(cluster, server, "--threads=16", "--time=0",
                                                       f"--rate={per_s or 0}", "run"))
    try:
        yield process
    finally:
        cluster.scene.end(process)


def check(cluster, process):
    if process.poll() is not None:
        raise Failure("sysbench has ended:\n" + tail(cluster.scene.log_path(process.name)))


def checksums(server):
    tables = ", ".join(f"sbtest.sbtest{i + 1}" for i in range(TABLES_N))
    return tuple(row["Checksum"] for row in server.sql(f"CHECKSUM TABLE {tables}"))
