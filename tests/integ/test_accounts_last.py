"""Regent's accounts outlast a password policy and an upgrade, and those that will not are named in time."""
import json
import os
import re
from pathlib import Path

import pytest
from jepsen.stage import mysql, mysql_downloads
from jepsen.stage.cluster import Cluster
from jepsen.stage.managers import Group
from jepsen.stage.scene import wait_for
from jepsen.stage.servers import Server

ADMIN = ("SET GLOBAL read_only=0", "CREATE USER admin IDENTIFIED BY 'adm1n'",
         "GRANT ALL ON *.* TO admin WITH GRANT OPTION")


def start_group(scene):
    group = Group(scene, managers_n=1)
    group.managers[0].write_config(alarms="{after: 1s}")
    group.start()
    return group


def start_bare(cluster, server):
    """The administrator is not logged: `GRANT ALL` means other privileges in each version."""
    server.start()
    server.wait_ready()
    server.sql(*ADMIN, logged=False)
    if server is not cluster.master:
        server.sql(f"SET GLOBAL {server.dialect.CLOSED}=1")
        cluster.secrets.update(replication="admin", replication_password="adm1n")
        cluster.attach(server, cluster.master, acker=False)


def create_accounts(cluster, group, way):
    os.remove(cluster.defaults_file)
    login = cluster.scene.write("admin.cnf", "[client]\nuser=admin\npassword=adm1n\n", 0o600)
    out = group.regent("cluster", "accounts", cluster.file(), way, "--credentials", login, seconds=60)[1]
    if way == "--sql":
        cluster.scene.write("my.cnf", "".join(re.findall(r"^--   (.*\n)", out, re.M)), 0o600)
        cluster.master.type(out.strip())
    cluster.wait_caught_up(cluster.master, cluster.servers[1:])
    logged = b"".join(file.read_bytes() for file in Path(cluster.master.data).glob("binlog.0*"))
    passwords = re.findall(rb"password = (.*)", Path(cluster.defaults_file).read_bytes())
    assert passwords and b"regent-control" in logged and not [p for p in passwords if p in logged]


def findings(cluster, group, point):
    out = group.regent("--json", "cluster", "check", cluster.file(), check=False, seconds=60)[1]
    return [f for f in json.loads(out)["findings"] if f["point"] == point]


@pytest.mark.only_in_full
def test_a_password_lifetime(scene):
    cluster, group = Cluster(scene, servers_n=3), start_group(scene)

    def has_alarm():
        return "password" in [a["cause"] for a in json.loads(group.regent("--json", "alarm", "list")[1])["alarms"]]

    for server in cluster.servers:
        start_bare(cluster, server)
    for server in cluster.servers:
        server.force("ALTER USER root@localhost PASSWORD EXPIRE NEVER", logged=False)
        server.sql("SET GLOBAL default_password_lifetime=90")
    create_accounts(cluster, group, "--sql")
    cluster.master.sql(*(f"ALTER USER 'regent-replication-db1' ACCOUNT {action}" for action in ("LOCK", "UNLOCK")))
    assert not findings(cluster, group, "password lifetime")
    cluster.master.sql("ALTER USER regent PASSWORD EXPIRE DEFAULT",
                       "ALTER USER 'regent-replication-db3' PASSWORD EXPIRE INTERVAL 30 DAY")
    cluster.wait_caught_up(cluster.master, cluster.servers[1:])
    group.add_cluster(cluster.file())
    group.wait_ok("db1", 60)
    probe, own = findings(cluster, group, "password lifetime")
    wait_for("the alarm is raised", 60, has_alarm, 0.2)
    cluster.master.type(probe["sql"])
    group.wait_cluster(lambda c: any(p["what"].startswith("db3: passwords") for p in c["problems"]),
                       "db3 alone is named", 60)
    cluster.master.type(own["sql"])
    wait_for("the alarm is resolved", 60, lambda: not has_alarm(), 0.2)


@pytest.mark.parametrize("versions, way", [((mysql.OLDER_VERSION, mysql.DEFAULT_VERSION), "--apply"),
                                           ((mysql.DEFAULT_VERSION, mysql.OLDER_VERSION), "--sql")])
@pytest.mark.mysql_in_full
def test_two_versions(scene, versions, way):
    if not mysql_downloads.has_micromamba():
        pytest.skip("two versions of MySQL come from conda-forge, and micromamba is not on the PATH")
    cluster, group = Cluster(scene, servers_n=0), start_group(scene)
    for number, version in enumerate(versions, 1):
        with mysql.chosen(version):
            cluster.servers.append(Server(scene, f"db{number}", number))
            cluster.servers[-1].append_option("loose_default_authentication_plugin=mysql_native_password")
            start_bare(cluster, cluster.servers[-1])
    create_accounts(cluster, group, way)
    assert not findings(cluster, group, "authentication plugin")
    cluster.master.sql("CREATE DATABASE shop", "CREATE EVENT shop.nightly ON SCHEDULE EVERY 1 DAY DO DO 1")
    group.add_cluster(cluster.file())
    group.wait_cluster(lambda c: c["lossless"] and not c["plan"], "it is lossless", 60)
    cluster.wait_caught_up(cluster.master, [cluster.backup])
    older = cluster.servers[versions.index(mysql.OLDER_VERSION)]
    password = re.search(r"regent-control\npassword = (.*)", Path(cluster.defaults_file).read_text())[1]
    older.force(f"ALTER USER 'regent-control' IDENTIFIED WITH mysql_native_password BY '{password}'", logged=False)
    assert len(findings(cluster, group, "authentication plugin")) == 1
    group.wait_cluster(lambda c: "mysql_native_password" in "".join(c["advice"]), "status names the plugin", 60)
    cluster.master.kill()
    wait_for("the event runs on the successor", 60,
             lambda: cluster.backup.value("STATUS FROM information_schema.EVENTS") == "ENABLED", 0.2)
