"""From a cluster with the servers' defaults to a protected one, and back, by the commands of docs/start/adopt.md."""
import json
import os
import re
import shlex
import time
from pathlib import Path

import pytest
from check_list import steps
from jepsen.stage import outage
from jepsen.stage.cluster import TABLES, Writer
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import ROOT, wait_for

PAGE = Path(ROOT, "docs", "start/adopt.md").read_text(encoding="utf-8")
CHANGED = "SHOW GLOBAL VARIABLES WHERE Variable_name LIKE 'rpl_semi%' OR Variable_name = 'slave_net_timeout'"
OPTIONS = dict(zip(("mariadb", "mysql"), re.findall(r"(?:^ {8}\w+ = 1\n)+", PAGE, re.M)))


def start_with_defaults(cluster):
    """Writable servers, no semi-sync, replication by file and position. The master of MariaDB lacks
    log_slave_updates; MySQL has no GTIDs, as 8.0 and 8.4 by default."""
    master = cluster.master
    for server in cluster.servers:
        config, settings = Path(server.config), server.dialect.worded(server.dialect.SETTINGS)
        config.write_text(config.read_text().replace(settings, settings.split("\n\n")[-1]))
        if cluster.scene.flavour == "mysql":
            server.append_option("gtid_mode=OFF\nenforce_gtid_consistency=OFF")
        elif server is not master:
            server.append_option("log_slave_updates=1")
        server.start()
    for server in cluster.servers:
        server.wait_ready()
    [first] = master.sql("SHOW MASTER STATUS")
    master.sql("CREATE USER admin@'%' IDENTIFIED BY 'adm1n'", "GRANT ALL ON *.* TO admin@'%' WITH GRANT OPTION",
               *TABLES.format(**cluster.secrets).splitlines())
    for server in cluster.servers[1:]:
        server.sql(f"CHANGE MASTER TO master_host='127.0.0.1', master_port={master.port}, master_user='admin',"
                   f" master_password='adm1n', master_ssl=0, master_log_file='{first['File']}',"
                   f" master_log_pos={first['Position']}, {server.dialect.BY_FILE}", "START SLAVE")
    end = master.sql("SHOW MASTER STATUS")[0]["Position"]
    wait_for("the replicas have all", 60,
             lambda: all(s.slave()["Exec_Master_Log_Pos"] == end for s in cluster.servers[1:]))


class Reader:
    """Types the commands of the page, in their order."""

    def __init__(self, stage):
        self.stage = stage
        self.commands = re.findall(r"^ {4,}regent (.*)$", PAGE, re.M)
        self.servers = {}  # By the names that the check gave them.
        self.credentials = Path(stage.scene.path("accounts.cnf"))

    def type(self, beginning, code=0):
        command = self.commands.pop(0).replace("10.0.0.1:3306", self.stage.cluster.master.address)
        assert command.startswith(beginning)
        got, out, err = self.stage.group.regent(*shlex.split(command), check=False, seconds=60)
        print(f"$ regent {command}\n{out}{err}")
        assert got == code
        return out + err

    def name(self, server):
        return next(name for name, s in self.servers.items() if s is server)

    def work_through_the_list(self):
        out = self.type("cluster check 127", 5)
        file, cluster = Path("shop.yaml"), self.stage.cluster
        worded = cluster.master.dialect.worded
        assert re.search(worded("Regent sets these itself: .* slave_net_timeout"), out)
        assert worded("skip_slave_start = 1") in out and f"flavour: {cluster.scene.flavour}\n" in file.read_text()
        file.write_text(file.read_text().replace("/etc/regent/my.cnf", str(self.credentials)))
        for name, address, role in re.findall(r"name: (\S+), address: \W?([\d.:]+)\W?, role: (\w+)", file.read_text()):
            self.servers[name] = next(s for s in cluster.servers if s.address == address)
            if role == "backup" and self.servers[name] is not cluster.backup:
                cluster.servers[1:] = cluster.servers[:0:-1]
        self.obey(out)
        if cluster.scene.flavour == "mysql":
            assert "-- unit: KillSignal=SIGKILL\n      -- unit: Restart=no\n" in out and "cluster confirm shop" in out
            wait_for("the steps to gtid_mode end", 90, self.check_again, 0.2)
        assert "Nothing blocks a failover on command" in self.type("cluster check shop")

    def check_again(self):
        code, out, _ = self.stage.group.regent(*shlex.split(self.commands[0]), check=False, seconds=60)
        print(out.partition("# Advice")[0])
        self.obey(out)
        return code == 0

    def obey(self, out):
        for step in steps(out):
            self.servers[step.server].type(*filter(None, [step.sql]))
            self.servers[step.server].append_option(step.option)

    def create_accounts(self):
        assert self.type("cluster accounts").count("has the passwords") == 3
        self.stage.cluster.wait_caught_up(self.stage.cluster.master, self.stage.cluster.servers[1:])


def assert_passwords_are_in_the_copies_only(stage, credentials):
    passwords = re.findall(rb"password = (\S+)", credentials.read_bytes())
    for manager in stage.group.managers:
        files = [Path(stage.scene.log_path(manager.name)), *Path(manager.data_dir).rglob("*")]
        [copy] = [f for f in files if f.is_file() and any(p in f.read_bytes() for p in passwords)]
        assert copy.name.startswith("credentials%2F") and copy.stat().st_mode & 0o777 == 0o600


def assert_net_timeout_is_kept(stage):
    def is_short():
        return all(s.value("@@GLOBAL.slave_net_timeout") == 4 for s in stage.cluster.servers)

    wait_for(lambda: f"slave_net_timeout is set\n{stage.describe()}", 20, is_short, 0.1)
    stage.cluster.servers[2].sql("SET GLOBAL slave_net_timeout = 77")
    wait_for("slave_net_timeout is set again", 20, is_short, 0.1)
    assert "_net_timeout is 77 and is set to 4" in stage.group.regent("events")[1]


def assert_channels_are_kept(stage):
    _, backup, replica = stage.cluster.servers
    with stage.group.paused():
        replica.sql("STOP SLAVE", f"CHANGE MASTER TO {replica.dialect.BY_FILE}", "START SLAVE")
        backup.sql("STOP SLAVE", "CHANGE MASTER TO MASTER_HEARTBEAT_PERIOD = 2", "START SLAVE")
    wait_for("GTID and heartbeats are set again", 20, lambda: replica.uses_gtid() and backup.heartbeat_s() == 0.25, 0.1)


def assert_settings_are_kept(stage):
    master = stage.cluster.master

    def withdrawals_n():
        return sum(event["kind"] == "reign.unproven" for event in stage.group.events())

    before_n = withdrawals_n()
    master.sql("SET GLOBAL rpl_semi_sync_master_enabled = 0, GLOBAL rpl_semi_sync_master_timeout = 5")
    # Status shows that for a second or two only, which a poll can miss on a busy machine.
    wait_for("the proof is withdrawn", 20, lambda: withdrawals_n() > before_n, 0.2)
    assert_net_timeout_is_kept(stage)
    assert_channels_are_kept(stage)
    wait_for("semi-sync is on again", 30, lambda: master.status("Rpl_semi_sync_master_status") == "ON", 0.2)
    assert master.value("@@GLOBAL.rpl_semi_sync_master_timeout") == 4294967295


def leave(reader, before):
    """The old master is away, so it gets its statements by hand."""
    old, *others = reader.stage.cluster.servers
    out = reader.type("cluster remove")
    assert [s.sql(CHANGED) for s in others] == before[1:]
    old.start("--slave-net-timeout=9")
    old.wait_ready()
    assert f"{reader.name(old)}: its settings are not restored" in out and not old.is_writable()
    assert "conf.d/zz-regent.cnf" in out
    old.type(*re.findall(r"^    (.*;)$", out, re.M))
    assert old.sql(CHANGED) == before[0] and not any(s.has_schema("regent") for s in (old, *others))
    assert others[1].value(f"@@{old.dialect.CLOSED}") == 1
    others[0].sql("CREATE DATABASE afterwards")
    reader.stage.cluster.wait_caught_up(others[0], others[1:], 20)


@pytest.mark.both_in_full
def test_the_page(scene, monkeypatch):
    monkeypatch.chdir(scene.dir)
    scene.write("admin.cnf", "[client]\nuser=admin\npassword=adm1n\n", 0o600)
    stage = Stage(scene, servers_n=3)
    cluster, group, reader = stage.cluster, stage.group, Reader(stage)
    group.start()
    start_with_defaults(cluster)
    # The replicas are still writable, so a writer that looks for its server could end up on one.
    cluster.master.sql("CREATE TABLE shop.early LIKE shop.writes")
    early = Writer(cluster, "early", table="shop.early", only=cluster.master)
    wait_for("the application writes", 30, early.acknowledged_n)
    reader.work_through_the_list()
    assert cluster.writable() == [cluster.master]
    stage.write(5)
    early.stop()
    before = [s.sql(CHANGED) for s in cluster.servers]
    reader.create_accounts()
    assert "regent cluster confirm shop" in reader.type("cluster add")
    os.rename(reader.credentials, "away.cnf")  # As on other hosts: the failover needs the managers' copies.
    status = group.wait_cluster(lambda c: c["lossless"] and c["failover"], "it is lossless", 40)
    assert status["state"] == "degraded" and "only on your command" in status["text"]
    assert not status["failover"]["possible"]
    assert_settings_are_kept(stage)
    for server in cluster.servers:
        server.append_option(OPTIONS[scene.flavour].replace("replica", "slave"))  # The stage renames it by version.
    reader.type("cluster confirm")
    group.wait_ok(reader.name(cluster.master))
    group.wait_cluster(lambda c: c["ackers"] == [reader.name(cluster.backup)] and not c["plan"], "it acknowledges", 60)
    out = reader.type("status")
    assert "failover: possible now" in out and "lossless now" in out
    stage.fault("kill")
    group.wait_cluster(lambda c: c["master"] == reader.name(cluster.backup) and not c["plan"], "it is replaced", 30)
    stage.write(20)
    assert not stage.finish()[2]
    assert not outage.lost(outage.read(early.record), cluster.backup, "admin", "adm1n", "shop.early")
    os.rename("away.cnf", reader.credentials)
    out = reader.type("cluster apply")
    assert "changed" not in out and f"regent switchover shop --to {reader.name(cluster.master)}" in out
    leave(reader, before)
    assert_passwords_are_in_the_copies_only(stage, reader.credentials)
    assert not reader.commands


def assert_apply_lists_differences(stage):
    group, (db1, db2, db3) = stage.group, stage.cluster.servers

    def apply(*roles):
        path = stage.cluster.file(servers=[(s.name, s.address, role) for s, role in roles])
        code, out, _ = group.regent("--json", "cluster", "apply", path, check=False)
        return code, [d["difference"].split(",")[0] for d in json.loads(out)["not_done"]]

    assert "stays as it is: nothing is new" in group.regent("cluster", "apply", stage.cluster.file())[1]
    assert "cluster.apply" not in [e["kind"] for e in group.events()]
    assert apply((db1, "master"), (db3, "backup")) == (
        1, ["db2 is not in the file", "db3 is backup master in the file"])
    assert apply((db1, "backup"), (db2, "master"), (db3, "replica")) == (0, ["db2 is master in the file"])


@pytest.mark.mariadb_in_full
def test_untested_versions_fail_over_on_command(scene):
    stage = Stage(scene, servers_n=3)
    cluster, group = stage.cluster, stage.group
    group.start()
    cluster.start({"db2": ["--version=11.4.5-MariaDB"], "db3": ["--version=12.1.2-MariaDB"]})
    cluster.master.stop()
    cluster.master.start("--version=10.6.21-MariaDB", "--read-only=0")
    cluster.master.wait_ready()
    cluster.wait_followers(cluster.master, cluster.servers[1:])
    code, out, _ = group.regent("cluster", "check", cluster.file(), check=False)
    assert code == 5 and re.search("db1, db2, db3: version: 10.6.*11.4.*12.1.*never run with this version", out), out
    assert "gtid_strict_mode" in group.regent("--json", "cluster", "check", cluster.file(), check=False)[1]
    group.add_cluster(cluster.file(), "--anyway")
    group.wait_cluster(lambda c: "--untested-version" in c["text"], "status names the option")
    assert not any(s.has_schema("regent") for s in cluster.servers)
    group.regent("cluster", "remove", "shop")
    group.add_cluster(cluster.file(), "--untested-version")
    group.wait_cluster(lambda c: c["lossless"] and not c["plan"], "it is lossless", 40)
    assert_apply_lists_differences(stage)
    group.wait_cluster(lambda c: c["verdict"] == "ok", "the master is read again")
    stage.write(20)
    stage.fault("kill")
    group.wait_cluster(lambda c: c["verdict"] == "gone", "the master is known to be gone")
    time.sleep(0.5)  # A failover would have begun in the round of the verdict.
    status = group.status_now()
    assert status["master"] == "db1" and not status["plan"] and "regent failover shop" in status["failover"]["reason"]
    group.regent("failover", "shop", "--yes", seconds=40)
    stage.write(20)
    assert not stage.finish()[2]
