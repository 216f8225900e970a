"""What the stage must know of MariaDB; mysql.py has the same names."""
import signal

from jepsen.stage.scene import Failure, installed

TITLE = "MariaDB"
OPTION_GROUP = "mariadbd"
ENVIRONMENT: dict[str, str] = {}
STOP_SIGNAL = signal.SIGTERM  # KillSignal of its unit.
BY_GTID = "master_use_gtid=slave_pos"  # In CHANGE MASTER.
BY_FILE = "master_use_gtid=no"
POSITION = "@@global.gtid_binlog_pos"
WAIT_FOR_POSITION = "MASTER_GTID_WAIT"
CHANNELS = "SHOW ALL SLAVES STATUS"
CHANNEL_NAME = "Connection_name"  # This and the next are columns of CHANNELS.
RECEIVED = "Gtid_IO_Pos"
CLOSED = "read_only"  # The variable by which Regent closes a server.

# Figures with weaker durability than the first block do not count. The second block is A3:
# every boot is read-only, replicates nothing and acknowledges nothing. The third keeps a server small.
SETTINGS = """\
sync_binlog=1
innodb_flush_log_at_trx_commit=1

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
"""


def worded(text):
    """Tests are written in MariaDB's words."""
    return text


def own_options(_scene, _name, _host):
    return ""


def program():
    found = installed("mariadbd")
    if found is None:
        raise Failure("mariadbd is not installed: run 'make deps'")
    return found


def initialiser():
    """The command that makes a data directory; with --force also where no host name can be looked up."""
    return ["mariadb-install-db", "--no-defaults", "--auth-root-authentication-method=normal", "--skip-test-db",
            "--innodb-log-file-size=8M", "--force"]
