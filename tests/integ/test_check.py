"""`regent cluster check` on the replication that operators have before Regent comes: the list names all that hinders a
failover at once, and its statements, run as printed, lead to a cluster that is enrolled."""
import json
import os
import re
import subprocess

import pytest
from check_list import steps
from fixtures import variant
from jepsen.stage import accounts
from jepsen.stage.cluster import TABLES, Cluster
from jepsen.stage.managers import Group
from jepsen.stage.scene import binary, wait_for

ADMIN = ("CREATE USER admin@'%' IDENTIFIED BY 'adm1n'", "GRANT ALL ON *.* TO admin@'%'")
FILTER = {"mariadb": "SET GLOBAL replicate_ignore_db='billing'",
          "mysql": "CHANGE REPLICATION FILTER REPLICATE_IGNORE_DB = (billing)"}
IN_JSON = {"IO thread": "receiver", "SQL thread": "applier"}


def check(*arguments):
    """(exit code, stdout, stderr)"""
    done = subprocess.run([binary("regent"), *arguments], capture_output=True, text=True, timeout=60, check=False,
                          env={**os.environ, "ASAN_OPTIONS": "abort_on_error=1"})
    return done.returncode, done.stdout, done.stderr


def add_at_terminal(terminal, group, path):
    """(exit code, stderr) of `cluster add`, typed by a person: a program is not refused."""
    _, theirs = terminal
    done = subprocess.run([binary("regent"), "--connect", group.managers[0].address, "cluster", "add", path],
                          stdin=theirs, stdout=theirs, stderr=subprocess.PIPE, text=True, timeout=60, check=False,
                          env={**os.environ, **group.environment()})
    return done.returncode, done.stderr


def wanting(*arguments):
    """(server, point) of all that needs an operator."""
    _, out, said = check("--json", "cluster", "check", *arguments)
    assert out, said
    return {(f["server"], f["point"]) for f in json.loads(out)["findings"] if f["level"] == "needs_you"}


def statements(out, server):
    return [step.sql for step in steps(out) if step.server == server]


class Ordinary(Cluster):
    """A writable master, replicas by file and position, no semi-sync; db3 leaves a schema out, db4 is stopped."""

    def channel_points(self):
        """The names of the options for GTID and heartbeats."""
        dialect = self.master.dialect
        return [dialect.worded(o).split("=")[0].upper() for o in (dialect.BY_FILE, "master_heartbeat_period=")]

    def start(self, options=None):
        self.master.append_option(f"{self.master.dialect.CLOSED}=0")
        self.servers[2].append_option("report_host=")
        for server in self.servers:
            server.append_option("binlog_format=MIXED")
            server.start()
        for server in self.servers:
            server.wait_ready()
        passwords = {self.secrets[a]: self.secrets[a + "_password"] for a in ("probe", "control", "replication")}
        self.master.sql(*accounts.statements(self.accounts, passwords), *ADMIN,
                        *TABLES.format(**self.secrets).splitlines())
        for server in self.servers[1:]:
            server.sql("CHANGE MASTER TO master_host='127.0.0.1', master_log_file='binlog.000001', master_log_pos=4,"
                       f" master_port={self.master.port}, master_user='{self.secrets['replication']}', master_ssl=0,"
                       f" master_password='{self.secrets['replication_password']}', {server.dialect.BY_FILE}")
        self.servers[2].sql(FILTER[self.scene.flavour])
        for server in self.servers[1:]:
            server.sql("START SLAVE")
            self.wait_caught_up(self.master, [server])
        self.servers[3].sql("STOP SLAVE")


@pytest.fixture
def ordinary(scene):
    cluster = Ordinary(scene)
    cluster.start()
    return cluster


@pytest.mark.only_in_full
@pytest.mark.both_in_full
def test_settings_that_harm_only_as_master(scene, ordinary):
    path = ordinary.file()
    before = wanting(path)
    harmful = {"tx_read_only": "1"} if scene.flavour == "mariadb" else {
        "transaction_read_only": "1", "binlog_error_action": "IGNORE_ERROR"}
    ordinary.servers[1].sql(*[f"SET GLOBAL {name} = {value}" for name, value in harmful.items()])
    assert wanting(path) - before == {("db2", name) for name in harmful}


@pytest.mark.parametrize("durability", ["prefer-lossless", variant("lossless")])
@pytest.mark.both_in_full
def test_ordinary_cluster(scene, ordinary, terminal, durability):
    """Only a lossless cluster has to acknowledge before Regent comes; else Regent sees to it."""
    path = ordinary.file(durability=durability)
    before = [s.sql("SHOW GLOBAL VARIABLES WHERE Variable_name NOT LIKE '%time%'") for s in ordinary.servers]
    code, out, _ = check("cluster", "check", path)
    assert code == 5, out
    assert [s.sql("SHOW GLOBAL VARIABLES WHERE Variable_name NOT LIKE '%time%'") for s in ordinary.servers] == before
    group = Group(scene, tls=False)
    group.start()
    code, said = add_at_terminal(terminal, group, path)
    assert code == 5 and "not declared" in said and "db3: replication filter" in said, said
    assert "binlog_format" not in said and not group.status()["clusters"]
    channel = {("db2", point) for point in ordinary.channel_points()}
    expected = {
        ("db1", "read_only after a start"), ("db1", "binlog_format"), ("db3", "replication filter"),
        ("db4", "receiver"), ("db4", "applier")}
    worded = ordinary.master.dialect.worded
    semi_sync = {("db1", worded("rpl_semi_sync_master_enabled")), ("db2", worded("rpl_semi_sync_slave_enabled"))}
    needs = wanting(path)
    by_lossless = (semi_sync | channel) & needs
    assert expected <= needs and by_lossless == (semi_sync | channel if durability == "lossless" else set())
    assert check("cluster", "check", scene.write("again.yaml", out))[1] == out, "stdout is a cluster file"
    assert out.count("binlog_format: ") == 1 and "db1, db2, db3, db4: binlog_format: MIXED" in out
    assert re.search("Not checked: .*tables without a primary key.*--credentials", out) and "SELECT ON *.*" not in out
    for step in (s for s in steps(out) if s.sql):
        ordinary.server(step.server).type(step.sql)
        point = (step.server, IN_JSON.get(step.point, step.point))
        assert point in needs
        wait_for(f"the line is gone: {point}", 20, lambda p=point: p not in wanting(path), 0.2)
    ordinary.wait_followers(ordinary.master, ordinary.servers[1:])
    # MySQL counts the former connection of a restarted IO thread until its own thread has ended.
    wait_for(lambda: check("cluster", "check", path)[1], 20, lambda: check("cluster", "check", path)[0] == 0, 0.2)
    ours, theirs = terminal
    subprocess.run([binary("regent"), "cluster", "check", path], stdout=theirs, timeout=60, check=True)
    assert os.read(ours, 100).startswith(b"Nothing blocks a failover"), "a person gets the list alone"
    group.add_cluster(path)
    group.regent("cluster", "confirm", "shop")
    group.wait_cluster(lambda c: c["state"] == "ok" and c["lossless"] and not c["plan"], "it is lossless", 30)
    assert group.status_now()["ackers"] == ["db2"]  # The declared backup, though others are as ready.
    wait_for("all replicas follow by GTID", 20, lambda: all(
        s.uses_gtid() and s.heartbeat_s() == 0.25 for s in ordinary.servers[1:]))


@pytest.mark.both_in_full
def test_from_an_address(scene, ordinary):
    """Any server of the cluster leads to all others, also a stopped one, and to a cluster file."""
    credentials = scene.write("admin.cnf", "[client]\nuser=admin\npassword=adm1n\n", 0o600)
    code, _, said = check("cluster", "check", ordinary.servers[3].address)
    assert code == 2 and "--credentials" in said
    path = scene.path("found.yaml")
    code, out, said = check("cluster", "check", ordinary.servers[3].address, "--credentials", credentials, "--write",
                            path)
    assert code == 5, out + said
    with open(path, encoding="utf-8") as f:
        text = f.read()
    assert "cluster: found\n" in text and text.count("role: ") == 4
    assert f"address: '{ordinary.master.address}', role: master" in text.replace('"', "'") or (
        f"address: {ordinary.master.address}, role: master" in text), text
    assert "adm1n" not in out + text
    code, _, said = check("cluster", "check", path, "--credentials", credentials, "--write", path)
    assert code == 1 and "not replaced" in said
    ordinary.servers[3].kill()
    ordinary.servers[3].process.wait()
    code, out, _ = check("cluster", "check", path, "--credentials", credentials)
    assert code == 5 and "connection refused" in out and ordinary.channel_points()[0] in out
    for server in ordinary.servers[:3]:
        server.kill()
        server.process.wait()
    code, out, _ = check("cluster", "check", path, "--credentials", credentials)
    assert code == 0 and "No server answers this host" in out and "Nothing blocks" not in out


def test_accounts_that_lack_something(scene):
    """Each privilege is named with its GRANT. Texts of users stay texts, and end no comment."""
    cluster = Cluster(scene, servers_n=2)
    cluster.start()
    cluster.master.sql(*ADMIN, "REVOKE BINLOG MONITOR ON *.* FROM regent@'%'", "CREATE USER poor@'%' IDENTIFIED BY 'x'",
                       "REVOKE RELOAD ON *.* FROM `regent-control`@'%'",
                       "CREATE TABLE shop.`a\x1b[31m\u0085b: c\u2028d` (id INT) ENGINE=MyISAM")
    cluster.wait_caught_up(cluster.master, [cluster.backup])
    path = cluster.file()
    code, out, _ = check("cluster", "check", path)
    assert code == 5
    assert "GRANT RELOAD ON *.* TO 'regent-control'@'%';" in statements(out, "db1")
    assert "GRANT BINLOG MONITOR ON *.* TO 'regent'@'%';" in statements(out, "db1")
    credentials = scene.write("poor.cnf", "[client]\nuser=poor\npassword=x\n", 0o600)
    code, out, _ = check("cluster", "check", path, "--credentials", credentials)
    assert code == 5 and "GRANT SLAVE MONITOR, BINLOG MONITOR, PROCESS ON *.* TO 'poor'@'%';" in statements(out, "db1")
    credentials = scene.write("admin.cnf", "[client]\nuser=admin\npassword=adm1n\n", 0o600)
    code, out, _ = check("cluster", "check", path, "--credentials", credentials)
    line = next(i for i in out.split("\n") if "ALTER TABLE" in i)
    assert line.endswith("ALTER TABLE `shop`.`a [31m b: c d` ENGINE = InnoDB;"), line
    again = scene.write("again.yaml", out)
    assert check("cluster", "check", again, "--credentials", credentials)[1] == out
    said = json.loads(check("--json", "cluster", "check", path, "--credentials", credentials)[1])
    assert any("a\x1b[31m\u0085b: c\u2028d" in f["sql"] for f in said["findings"])


@pytest.mark.only_in_full
def test_accounts_that_fail_only_on_the_backup(scene):
    """The failover would be the first to notice."""
    cluster = Cluster(scene, servers_n=2)
    cluster.start()
    cluster.backup.force("REVOKE RELOAD ON *.* FROM `regent-control`@'%'", logged=False)
    cluster.backup.force("UPDATE mysql.user SET plugin = 'unloaded' WHERE User = 'regent-replication'"
                         if scene.flavour == "mysql" else
                         "UPDATE mysql.global_priv SET Priv = JSON_SET(Priv, '$.plugin', 'unloaded')"
                         " WHERE User = 'regent-replication'", "FLUSH LOCAL PRIVILEGES", logged=False)
    findings = json.loads(check("--json", "cluster", "check", cluster.file())[1])["findings"]
    said = {f["point"]: f for f in findings if f["server"] == "db2" and f["point"].endswith(" account")}
    assert said["control account"]["is"] == "lacks RELOAD, unlike on the master" and not said["control account"]["sql"]
    assert said["replication account"]["is"].startswith("refused")


@pytest.mark.both_in_full
def test_chain(scene):
    """A replica of a replica is moved to the master by the statement of the list."""
    cluster = Cluster(scene, servers_n=3)
    cluster.start()
    last = cluster.servers[2]
    cluster.attach(last, cluster.backup, acker=False)
    wait_for("db3 follows db2", 10, lambda: cluster.follows(last, cluster.backup))
    path = cluster.file()
    code, out, _ = check("cluster", "check", path)
    first = next(steps(out))
    assert code == 5 and (first.server, first.point) == ("db3", "source"), out
    last.type(first.sql)
    wait_for("db3 follows db1", 10, lambda: cluster.follows(last, cluster.master))
    code, out, _ = check("cluster", "check", path)
    assert code == 0, out
