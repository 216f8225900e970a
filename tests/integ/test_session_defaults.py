"""Servers with odd defaults for their sessions: Regent's own set what they rely on, and a failover succeeds.

Settings that do not disturb one another share a cluster, so that the test stays short; when it fails, take away half of
them. They are set at run time, behind the set-up: only what cannot be is on the command line.
"""
import functools

import pytest
from jepsen.stage.cluster import Cluster
from jepsen.stage.managers import Group
from jepsen.stage.scene import wait_for

pytestmark = pytest.mark.both_in_full

TEXT = {"autocommit": 0, "sql_mode": "'ANSI,NO_BACKSLASH_ESCAPES'", "sql_select_limit": 1, "sql_safe_updates": 1,
        "max_join_size": 100, "group_concat_max_len": 4, "div_precision_increment": 0, "time_zone": "'-11:00'",
        "sql_quote_show_create": 0, "default_storage_engine": "MyISAM", "explicit_defaults_for_timestamp": 0}
LIMITS = {"init_connect": "'SET autocommit=0; SET SESSION TRANSACTION READ ONLY; START TRANSACTION'",
          "completion_type": 2, "wait_timeout": 1, "interactive_timeout": 1, "net_read_timeout": 1,
          "net_write_timeout": 1, "max_error_count": 0, "lock_wait_timeout": 0, "innodb_lock_wait_timeout": 0,
          "innodb_strict_mode": 0, "log_bin_trust_function_creators": 1, "foreign_key_checks": 0, "unique_checks": 0}
ODD = {
    ("mariadb", "text"): (
        ["--character-set-server=utf16", "--skip-character-set-client-handshake", "--lower-case-table-names=1"],
        TEXT | {"old_mode": "'ZERO_DATE_TIME_CAST'", "query_cache_type": 0}),
    ("mariadb", "limits"): (
        ["--character-set-server=ucs2", "--enforce-storage-engine=InnoDB"],
        LIMITS | {"sql_mode": "ORACLE", "max_statement_time": 0.01, "tx_isolation": "'READ-COMMITTED'",
                  "binlog_format": "STATEMENT", "idle_transaction_timeout": 1}),
    ("mysql", "text"): (["--character-set-server=utf16", "--collation-server=utf16_general_ci"], TEXT),
    ("mysql", "limits"): (
        ["--character-set-server=latin1", "--collation-server=latin1_swedish_ci",
         "--disabled-storage-engines=MyISAM,MEMORY", "--binlog-format=MIXED"],
        LIMITS | {"max_execution_time": 1, "transaction_isolation": "'READ-COMMITTED'"})}
OURS = ("SET SESSION autocommit=1, completion_type=0, sql_mode='', character_set_client=utf8mb4,"
        " character_set_results=utf8mb4, collation_connection=utf8mb4_general_ci, sql_big_selects=1,"
        " sql_select_limit=18446744073709551615, wait_timeout=60, ")
OURS_TOO = {"mariadb": "max_statement_time=0, tx_read_only=0", "mysql": "max_execution_time=0"}
OPEN_TRANSACTIONS = ("SELECT COUNT(*) AS n FROM information_schema.innodb_trx JOIN information_schema.processlist"
                     " ON id = trx_mysql_thread_id WHERE user LIKE 'regent%'"
                     " AND trx_started < NOW() - INTERVAL 1 SECOND")


@pytest.mark.parametrize("kind", ["text", "limits"])
def test_failover_under_odd_defaults(scene, kind):
    options, settings = ODD[scene.flavour, kind]
    cluster, group = Cluster(scene, servers_n=3), Group(scene)
    cluster.start({s.name: options for s in cluster.servers})
    for server in cluster.servers:
        server.sql(*(f"SET GLOBAL {name} = {value}" for name, value in settings.items()))
        server.connect = functools.partial(server.connect, init_command=OURS + OURS_TOO[scene.flavour])
    group.start()
    group.add_cluster(cluster.file())
    group.wait_ok("db1")
    assert cluster.master.sql(OPEN_TRANSACTIONS)[0]["n"] == 0
    cluster.master.kill()
    group.wait_cluster(lambda c: c["master"] == "db2" and not c["plan"], "db2 replaces db1")
    cluster.wait_followers(cluster.backup, cluster.servers[2:])
    assert cluster.backup.is_writable()
    rows = "SELECT epoch, master, at FROM regent.reign ORDER BY id"
    wait_for("db3 has the row of the new reign", 5,
             lambda: cluster.servers[2].sql(rows) == cluster.backup.sql(rows) != [])
