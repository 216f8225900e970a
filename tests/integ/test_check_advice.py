"""The list of `regent cluster check` does no harm: it is followed line by line while an application writes."""
import json
import re
import subprocess
from pathlib import Path

import pytest
from fixtures import variant
from jepsen.nemesis.faults import Stage
from jepsen.stage import mysql
from jepsen.stage.cluster import Cluster, Writer
from jepsen.stage.scene import binary, wait_for
from test_check_mysql import use_documented_appliers

ASKS_FOR_RESTART = re.compile(r"restart (it|the server) after")


def needs(*arguments):
    done = subprocess.run([binary("regent"), "--json", "cluster", "check", *arguments], capture_output=True, text=True,
                          timeout=60, check=False)
    assert done.stdout, done.stderr
    return [f for f in json.loads(done.stdout)["findings"] if f["level"] == "needs_you" and f["server"]]


def start_by_file(cluster):
    """Without semi-sync on the master, and with a backup that has to be restarted."""
    master = cluster.master
    cluster.backup.append_option("relay_log_recovery=1" if master.dialect is mysql else "log_slave_updates=0")
    for server in cluster.servers:
        server.start()
    for server in cluster.servers:
        server.wait_ready()
    master.sql("SET GLOBAL read_only=0")
    [first] = master.sql("SHOW MASTER STATUS")
    cluster.fill()
    end = master.sql("SHOW MASTER STATUS")[0]["Position"]
    for server in cluster.servers[1:]:
        server.sql(f"CHANGE MASTER TO master_host='127.0.0.1', master_port={master.port}, master_ssl=0,"
                   f" master_user='regent-replication', master_password='{cluster.secrets['replication_password']}',"
                   f" master_log_file='{first['File']}', master_log_pos={first['Position']}, {server.dialect.BY_FILE}",
                   "START SLAVE")
        wait_for(f"{server.name} has all", 60, lambda s=server: s.slave()["Exec_Master_Log_Pos"] == end)


def follow_the_list(cluster, durability):
    """Returns the servers that it has restarted."""
    path, writer, restarted = cluster.file(durability=durability), Writer(cluster, only=cluster.master), []

    def assert_writes(after):
        before = writer.acknowledged_n()
        wait_for(f"the master takes writes after {after}", 30, lambda: writer.acknowledged_n() > before + 2)

    def run_once():
        found = needs(path)
        for finding in found:
            print(finding["server"], finding["point"], finding["sql"] or finding["why"])
            server = cluster.server(finding["server"])
            server.type(*filter(None, [finding["sql"]]))
            with open(server.config, "a", encoding="utf-8") as f:
                f.write(finding["option"] + "\n")
            if ASKS_FOR_RESTART.search(finding["why"]):
                server.stop()
                assert_writes(f"the stop for {finding}")
                server.start()
                server.wait_ready()
                restarted.append(server.name)
            assert_writes(finding)
        return not any(finding["hinders"] for finding in found)

    assert_writes("the start")
    wait_for(lambda: f"nothing hinders of {needs(path)}", 240, run_once, 0.2)
    writer.stop()
    cluster.check(cluster.master)
    return restarted


@pytest.mark.parametrize("ackers, durability", [
    ("db2+db3", "prefer-lossless"), variant("db3", "lossless"), variant("", "lossless")])
@pytest.mark.both_in_full
def test_each_line_is_safe(scene, ackers, durability):
    cluster = Cluster(scene, servers_n=3)
    acking = [server for server in cluster.servers if server.name in ackers]
    for server in acking:
        server.append_option("rpl_semi_sync_slave_enabled=1")
    start_by_file(cluster)
    if acking and scene.flavour == "mysql":
        cluster.master.sql(f"SET GLOBAL rpl_semi_sync_master_wait_for_slave_count={len(acking)}")
    cluster.master.sql(f"SET GLOBAL rpl_semi_sync_master_enabled={int(bool(acking))}")
    assert follow_the_list(cluster, durability) == ["db2"]
    assert cluster.master.status("Rpl_semi_sync_master_status") == "ON"
    assert cluster.master.value("@@rpl_semi_sync_master_timeout") == 4294967295


@pytest.mark.mysql_in_full
@pytest.mark.also_on_8_0
def test_old_plugins_without_gtid(scene):
    """Each server has only the plugin of its role, under the old name while the version has that."""
    cluster = Cluster(scene, servers_n=2)
    worded = mysql.worded if mysql.release() >= (9, 0, 0) else str
    for server, side in zip(cluster.servers, ("master", "slave")):
        config = Path(server.config)
        kept = re.sub(r"(?m)^(plugin_load|rpl_semi|gtid_mode|enforce_gtid).*\n", "", config.read_text())
        config.write_text(kept + "gtid_mode=OFF\nenforce_gtid_consistency=OFF\n"
                          + worded(f"plugin_load_add=semisync_{side}.so\n"))
    start_by_file(cluster)
    cluster.backup.type(worded("SET GLOBAL rpl_semi_sync_slave_enabled=1"))
    cluster.backup.sql("STOP SLAVE", "START SLAVE")
    cluster.master.type(worded("SET GLOBAL rpl_semi_sync_master_enabled=1"))
    assert follow_the_list(cluster, "lossless") == ["db2"]


@pytest.mark.only_in_full
def test_a_managed_cluster_is_left_to_regent(scene):
    stage = Stage(scene, servers_n=3)
    for server in stage.cluster.servers:
        server.append_option("binlog_expire_logs_seconds=3600")
        server.append_option("loose_slave_parallel_threads=8")
        if scene.flavour == "mysql":
            use_documented_appliers(server)
    stage.set_up()
    cluster, group = stage.cluster, stage.group
    group.switch_over("shop", "--to", "db2")
    group.wait_ok("db2", 60)
    group.regent("maintenance", "on", "shop", "db1", "--reason", "test", seconds=90)
    group.wait_cluster(lambda c: c["ackers"] == ["db3"] and c["lossless"] and not c["plan"], "db3 is the acker", 60)
    shown = group.regent("cluster", "show", "shop")[1]
    path = scene.write("shown.yaml", shown)
    wait_for(lambda: f"nothing is left of {needs(path)}", 30, lambda: not needs(path), 0.2)
    assert "nothing is new" in group.regent("cluster", "apply", path)[1]
    assert group.regent("cluster", "show", "shop")[1] == shown
    assert "cluster.apply" not in [event["kind"] for event in group.events()]
    cluster.master.sql("STOP SLAVE")
    assert [(f["point"], f["sql"]) for f in needs(path)] == [("receiver", ""), ("applier", "")]
    group.regent("cluster", "remove", "shop", seconds=60)
    assert [f["sql"][:5] for f in needs(path) if f["point"] == "applier"] == ["START"]


@pytest.mark.only_in_full
def test_memory_tables_are_named(scene):
    cluster = Cluster(scene, servers_n=2)
    cluster.start()
    cluster.master.sql("CREATE USER dba IDENTIFIED BY 'x'", "GRANT ALL ON *.* TO dba",
                       *(f"CREATE TABLE shop.{c * 60} (id INT PRIMARY KEY) ENGINE=MEMORY" for c in "abc"))
    found = needs(cluster.file(), "--credentials", scene.write("dba.cnf", "[client]\nuser=dba\npassword=x\n", 0o600))
    assert [f["is"] for f in found if f["point"] == "MEMORY tables"] == [f"3, such as shop.{'a' * 60}, shop.{'b' * 60}"]
    assert not any("ALTER TABLE" in f["sql"] for f in found)
