"""What only the operator of MySQL servers meets: its traps in `regent cluster check`, its option file, a rebuild."""
import getpass
import json
import re
import shutil
import subprocess
import time
from pathlib import Path

import pymysql
import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage import mysql
from jepsen.stage.cluster import Cluster
from jepsen.stage.scene import ROOT, binary, wait_for

PAGE = Path(ROOT, "docs", "reference/servers.md").read_text(encoding="utf-8")
START_IT_AGAIN = 3707  # CLONE is complete, and no supervisor restarts the server.


def needs(path):
    done = subprocess.run([binary("regent"), "--json", "cluster", "check", path], capture_output=True, text=True,
                          timeout=60, check=False)
    assert done.stdout, done.stderr
    return [f for f in json.loads(done.stdout)["findings"] if f["level"] == "needs_you" and f["server"]]


def use_documented_appliers(server):
    """The defaults of 8.0 get advice."""
    for line in re.findall(r"(?m)^    (\w*(?:replica_parallel|commit_order|tracking)\w* = \w+)", PAGE):
        server.append_option(line.replace("replica", "slave") if mysql.release() < (8, 0, 26) else line)


def assert_list_repairs(cluster, server, point, *damage):
    server.sql(*damage)
    cluster.wait_followers(cluster.master, [cluster.backup])
    cluster.wait_caught_up(cluster.master, [cluster.backup])
    found = needs(cluster.file())
    statements = [f["sql"] for f in found if f["server"] == server.name and point in f["point"]]
    assert statements and all(statements), found
    server.type(*statements)
    wait_for(lambda: f"nothing is left of {needs(cluster.file())}", 30, lambda: not needs(cluster.file()), 0.2)


@pytest.mark.mysql
def test_the_list_repairs_each_trap(scene):
    cluster = Cluster(scene, servers_n=2)
    master, backup = cluster.servers
    for server in cluster.servers:
        use_documented_appliers(server)
    cluster.start({s.name: ["--performance-schema=0"] for s in cluster.servers})
    assert not needs(cluster.file())
    assert_list_repairs(cluster, master, "SET PERSIST", "SET PERSIST read_only = 0")
    assert_list_repairs(cluster, backup, "SET PERSIST", "SET PERSIST rpl_semi_sync_slave_enabled = 1",
                        "SET PERSIST_ONLY relay_log_recovery = 1")
    for point, change in (("RETRY_COUNT", "CHANGE MASTER TO master_retry_count = 10"),
                          ("DELAY", "CHANGE MASTER TO master_delay = 5"),
                          ("filter", "CHANGE REPLICATION FILTER REPLICATE_IGNORE_DB = (billing)")):
        assert_list_repairs(cluster, backup, point, "STOP SLAVE", change, "START SLAVE")
    assert_list_repairs(cluster, master, "control account", "REVOKE SYSTEM_USER, EVENT ON *.* FROM `regent-control`")
    assert_list_repairs(cluster, master, "control account", "REVOKE CREATE ROUTINE ON regent.* FROM `regent-control`")
    assert_list_repairs(cluster, master, "BINLOG_ADMIN", "REVOKE BINLOG_ADMIN ON *.* FROM `regent-control`")
    assert_list_repairs(cluster, master, "connection",
                        "REVOKE SELECT ON performance_schema.replication_connection_status FROM regent")
    assert_list_repairs(cluster, backup, "plugins", "SET GLOBAL super_read_only = 0",
                        "UNINSTALL PLUGIN rpl_semi_sync_master", "SET GLOBAL super_read_only = 1")
    # A dump brings the row of a plugin, and does not load it.
    assert_list_repairs(cluster, backup, "plugins", "SET GLOBAL super_read_only = 0", "SET sql_log_bin = 0",
                        "CREATE TEMPORARY TABLE shop.dumped SELECT * FROM mysql.plugin",
                        "UNINSTALL PLUGIN rpl_semi_sync_master", "REPLACE mysql.plugin SELECT * FROM shop.dumped",
                        "SET GLOBAL super_read_only = 1")
    assert backup.value("@@server_uuid") not in backup.value("@@global.gtid_executed")
    assert backup.value("@@super_read_only") == 1

    admin = cluster.file(defaults_file=cluster.write_defaults("admin.cnf", probe="dba", probe_password="x"))
    master.sql("CREATE USER dba IDENTIFIED BY 'x'", "GRANT ALL ON *.* TO dba")
    with master.connect(database="shop"):
        assert [f["is"] for f in needs(admin) if "CONNECTION_ADMIN" in f["point"]] == ["root"]

    long = cluster.file(defaults_file=cluster.write_defaults("long.cnf", replication_password="x" * 33))
    assert "at most 32 bytes" in [f["should"] for f in needs(long)]
    wrong = scene.write("wrong.yaml", Path(cluster.file()).read_text().replace("flavour: mysql", "flavour: mariadb"))
    assert "correct 'flavour'" in needs(wrong)[0]["is"]


def use_documented_file(server):
    block = re.search(r"    \[mysqld\]\n((?:    .*\n|\n)+)", PAGE)[1]
    block = re.sub(r".*(server_id|report_host).*\n", "", block)
    if mysql.release() < (8, 0, 26):
        block = block.replace("source", "master").replace("replica", "slave")
    config, settings = Path(server.config), mysql.worded(mysql.SETTINGS)
    config.write_text(config.read_text().replace(settings, block + settings.split("\n\n")[-1]))


@pytest.mark.mysql_in_full
def test_documented_file_and_printed_rebuild(scene):
    stage = Stage(scene, servers_n=3)
    cluster, (master, _, replica) = stage.cluster, stage.cluster.servers
    for server in cluster.servers:
        use_documented_file(server)
    stage.set_up()
    assert not needs(cluster.file())
    master.sql("CREATE USER ADMIN IDENTIFIED BY 'SECRET'", "GRANT ALL ON *.* TO ADMIN")
    replica.force("CREATE DATABASE errant")
    stage.group.wait_cluster(lambda c: c["servers"][2]["state"] == "quarantined", "db3 is quarantined", 30)
    steps = stage.group.regent("server", "rejoin", "shop", "db3", "--rebuild")[1]
    steps = steps.replace("'USER'", "'regent-replication'")
    lines = re.findall(r"^   (.*;)$", steps.replace("'PASSWORD'", repr(cluster.secrets["replication_password"])), re.M)
    replica.stop()
    shutil.rmtree(replica.data)
    options = re.search(r"Run mysqld (.*) --user=mysql --datadir=DIR", steps)[1].split()
    subprocess.run([mysql.program(), *options, f"--user={getpass.getuser()}", f"--datadir={replica.data}",
                    "--innodb-use-native-aio=0"], timeout=300, check=True)
    replica.start()
    replica.wait_ready()
    master.type(re.search(r"once: (.*)\. ADMIN", steps)[1])
    with pytest.raises(pymysql.MySQLError, match=str(START_IT_AGAIN)):
        replica.type(*lines[:2])
    replica.process.wait(120)
    replica.start()
    replica.wait_ready()
    replica.type(*lines[2:])
    stage.group.wait_cluster(lambda c: c["servers"][2]["state"] == "member", "db3 is a member", 60)
    stage.group.regent("cluster", "confirm", "shop")
    stage.group.wait_ok("db1", 60)
    assert not replica.has_schema("errant")


@pytest.mark.only_in_full
@pytest.mark.mysql_in_full
def test_a_replica_that_picks_its_own_source_does_not_acknowledge(scene):
    if mysql.release() < (8, 0, 22):
        pytest.skip("MySQL has that option from 8.0.22 on")
    stage = Stage(scene, servers_n=3)
    stage.set_up(durability="lossless")
    _, backup, replica = stage.cluster.servers
    with stage.group.paused():
        replica.sql("STOP SLAVE", "CHANGE MASTER TO SOURCE_CONNECTION_AUTO_FAILOVER = 1", "START SLAVE")
    status = stage.group.wait_cluster(lambda c: "AUTO_FAILOVER" in c["servers"][2]["reason"], "status names it")
    assert not status["failover"]["possible"]
    backup.kill()
    time.sleep(6)  # Another replica would have taken its place by then.
    assert replica.value("@@rpl_semi_sync_slave_enabled") == 0
    replica.type(*(f["sql"] for f in needs(stage.cluster.file()) if "AUTO_FAILOVER" in f["point"]))
    stage.write(20)
    assert replica.value("@@rpl_semi_sync_slave_enabled") == 1


@pytest.mark.only_in_full
@pytest.mark.mysql_in_full
def test_the_account_of_an_applier_needs_the_schema(scene):
    stage = Stage(scene, servers_n=2)
    cluster = stage.cluster
    cluster.start()
    cluster.master.sql("CREATE USER dba IDENTIFIED BY 'x'", "GRANT ALL ON *.* TO dba", "CREATE USER applier",
                       "GRANT CREATE, REPLICATION_APPLIER, SESSION_VARIABLES_ADMIN ON *.* TO applier",
                       "GRANT ALL ON shop.* TO applier", "GRANT INSERT ON regent.* TO applier")
    cluster.wait_caught_up(cluster.master, [cluster.backup])
    cluster.backup.sql("STOP SLAVE", "CHANGE MASTER TO PRIVILEGE_CHECKS_USER = applier", "START SLAVE")
    admin = cluster.file(defaults_file=cluster.write_defaults("admin.cnf", probe="dba", probe_password="x"))
    assert [f["server"] for f in needs(admin) if f["point"] == "PRIVILEGE_CHECKS_USER"] == ["db2"]
    stage.group.start()
    stage.group.add_cluster(cluster.file())
    stage.group.wait_ok("db1")
    stage.write(20)
    cluster.master.sql("INSERT INTO regent.reign (cluster, epoch, master, token, at) VALUES ('x', 0, 'x', 0, NOW())")
    assert stage.finish_under(cluster.master) == []
