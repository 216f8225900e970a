"""Accounts that only a failover needs are tried before: status names one that is refused, until it is good."""
import contextlib
import secrets
import shutil
import socket
import threading

import pymysql
import pytest
from jepsen.stage.cluster import Cluster
from jepsen.nemesis.faults import Stage
from jepsen.stage.managers import Group
from jepsen.stage.scene import tail, wait_for

NO_SUCH_SESSION = 1094


def end_sessions(server, user):
    for row in server.sql(f"SELECT ID FROM information_schema.PROCESSLIST WHERE USER = '{user}'"):
        try:
            server.sql(f"KILL {row['ID']}")
        except pymysql.MySQLError as e:
            if e.args[0] != NO_SUCH_SESSION:
                raise


@pytest.mark.parametrize("account", ["replication", "control"])
@pytest.mark.both_in_full
def test_refused_account_is_reported(scene, account):
    cluster, group = Cluster(scene, servers_n=2), Group(scene, managers_n=1)
    cluster.start()
    group.start()
    good = cluster.defaults_file
    used = scene.path("used.cnf")
    shutil.copy(good if account == "control" else cluster.wrong_defaults_file(account), used)
    group.add_cluster(cluster.file(defaults_file=used))
    if account == "control":  # Enrolment needs it: it goes bad later.
        group.wait_ok("db1")
        shutil.copy(cluster.wrong_defaults_file(account), used)
    wanted = f"the {account} account is refused"
    status = group.wait_cluster(lambda c: c["epoch"] == 1 and all(wanted in s["reason"] for s in c["servers"]),
                                "the cluster is enrolled, and status names the account", 45)
    assert status["state"] == "degraded" and "Access denied" in status["text"]
    shutil.copy(good, used)
    group.wait_ok("db1", 20)


@pytest.mark.both_in_full
@pytest.mark.only_in_full
def test_revoked_privilege_is_reported(scene):
    cluster, group = Cluster(scene, servers_n=3), Group(scene, managers_n=1)
    cluster.start()
    group.start()
    group.add_cluster(cluster.file())
    group.wait_ok("db1")
    admin = {"mariadb": "REPLICATION SLAVE ADMIN", "mysql": "REPLICATION_SLAVE_ADMIN"}[scene.flavour]
    for account, privilege in ("control", admin), ("replication", "REPLICATION SLAVE"):
        cluster.master.sql(f"REVOKE {privilege} ON *.* FROM 'regent-{account}'@'%'")
        wanted = f"the {account} account is refused (it lacks the privilege {privilege})"
        status = group.wait_cluster(lambda c, text=wanted: all(text in s["reason"] for s in c["servers"]), wanted, 45)
        assert account != "control" or not status["failover"]["possible"]
        cluster.master.sql(f"GRANT {privilege} ON *.* TO 'regent-{account}'@'%'")
        group.wait_ok("db1", 20)


def block_after_wrong_passwords(server):
    if server.scene.flavour == "mysql":
        server.force("ALTER USER 'regent-replication'@'%' FAILED_LOGIN_ATTEMPTS 2 PASSWORD_LOCK_TIME 1", logged=False)
    else:
        server.sql("SET GLOBAL max_password_errors = 2")
    for _ in range(3):
        with pytest.raises(pymysql.OperationalError):
            pymysql.connect(host=server.host, port=server.port, user="regent-replication", password="stale")


def break_init_connect(server):
    server.sql("SET GLOBAL init_connect = 'INSERT INTO audit.logins VALUES (1)'")


def limit_logins(server):
    server.force("ALTER USER 'regent-replication'@'%' WITH MAX_CONNECTIONS_PER_HOUR 1", logged=False)


@pytest.mark.parametrize("keep_out", [block_after_wrong_passwords, break_init_connect, limit_logins])
@pytest.mark.both_in_full
@pytest.mark.only_in_full
def test_account_that_is_kept_out_with_the_right_password_is_reported(scene, keep_out):
    """No replica could attach to that backup after a failover."""
    stage = Stage(scene, servers_n=2)
    stage.set_up()
    keep_out(stage.cluster.backup)
    status = stage.group.wait_cluster(lambda c: "the replication account is refused" in c["servers"][1]["reason"],
                                      "status names the account", 45)
    assert status["state"] == "degraded"


@pytest.mark.both_in_full
@pytest.mark.only_in_full
def test_init_connect_that_writes_is_no_fault_without_semi_sync(scene):
    """It fails on the replicas only because they are read-only."""
    cluster, group = Cluster(scene, servers_n=2), Group(scene, managers_n=1)
    cluster.start()
    master, backup = cluster.servers
    master.sql("SET GLOBAL rpl_semi_sync_master_enabled=0")
    cluster.attach(backup, master, acker=False)
    group.start()
    group.add_cluster(cluster.file(durability="async"))
    group.wait_ok("db1")
    master.sql("CREATE DATABASE audit", "CREATE TABLE audit.logins (n INT, id SERIAL PRIMARY KEY)",
               "GRANT INSERT ON audit.* TO 'regent-replication'@'%'")
    cluster.wait_caught_up(master, [backup])
    backup.sql("SET GLOBAL init_connect = 'INSERT INTO audit.logins (n) VALUES (1)'")
    wait_for("the manager has tried the account there twice", 45,
             lambda: tail(scene.log_path("db2"), 200).count("user: 'regent-replication'") >= 2)
    group.regent("switchover", "shop", "--yes")
    group.wait_ok("db2")


@pytest.mark.parametrize("change", ["PASSWORD EXPIRE", "WITH MAX_CONNECTIONS_PER_HOUR 1"])
@pytest.mark.both_in_full
@pytest.mark.only_in_full
def test_the_shared_account_replaces_an_own_one_that_has_expired_or_is_limited(scene, change):
    """That shows only when the receiver connects again. With no other replica, commits wait meanwhile."""
    stage = Stage(scene, servers_n=2)
    stage.cluster.give_own_accounts()
    stage.set_up(durability="lossless")
    master, backup = stage.cluster.servers
    own = "regent-replication-db2"
    wait_for("db2 has its own account", 30, lambda: backup.slave()["Master_User"] == own)
    stage.group.wait_cluster(lambda c: c["state"] == "ok" and not c["plan"], "no plan runs")
    master.force(f"ALTER USER '{own}'@'%' {change}", logged=False)

    def has_shared_account():
        end_sessions(master, own)
        return backup.slave()["Master_User"] != own and stage.cluster.follows(backup, master)
    wait_for(lambda: f"db2 follows with the shared account: {backup.slave()['Last_IO_Error']}", 30,
             has_shared_account, pause=1)
    stage.write(10)
    assert stage.finish_under(master) == []


@pytest.mark.only_in_full
def test_no_plan_is_tried_against_a_limit_of_the_shared_account(scene):
    stage = Stage(scene, servers_n=3)
    stage.set_up()
    master, _, replica = stage.cluster.servers
    master.force("ALTER USER 'regent-replication'@'%' WITH MAX_CONNECTIONS_PER_HOUR 1", logged=False)
    events_n = len(stage.group.events())

    def is_refused():
        replica.sql("STOP SLAVE", "START SLAVE")
        slave = wait_for("the master answers", 10,
                         lambda: (s := replica.slave())["Slave_IO_Running"] == "Yes" and s or s["Last_IO_Errno"] and s)
        return slave["Last_IO_Errno"] == 1226
    wait_for("the hour's connections are used up", 20, is_refused)
    stage.write(600, seconds=60)  # Several seconds.
    assert [e for e in stage.group.events()[events_n:] if e["kind"] == "plan.begin"] == []


class Firewall:
    """Its port becomes that of the server. Once it is closed, new connections get no answer, and old ones work on."""

    def __init__(self, server, sockets):
        self.is_open, self.held_n, self.sockets = True, 0, sockets
        self.target = (server.host, server.port)
        self.listener = sockets.enter_context(socket.create_server(("127.0.0.1", 0)))
        server.port = self.listener.getsockname()[1]
        server.address = f"127.0.0.1:{server.port}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while client := self.sockets.enter_context(self.listener.accept()[0]):
                if not self.is_open:
                    self.held_n += 1
                    continue
                server = self.sockets.enter_context(socket.create_connection(self.target))
                for ends in (client, server), (server, client):
                    threading.Thread(target=self.forward, args=ends, daemon=True).start()

    @staticmethod
    def forward(source, to):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                to.sendall(data)
            to.shutdown(socket.SHUT_WR)


@pytest.mark.only_in_full
def test_logins_that_hang_keep_no_other_cluster_from_being_checked(scene):
    hung, other = Cluster(scene, "hung", 2, number=1), Cluster(scene, "other", 2, number=2)
    group = Group(scene, managers_n=1)
    group.start()
    with contextlib.ExitStack() as sockets:
        firewalls = [Firewall(server, sockets) for server in hung.servers]
        for cluster in hung, other:
            cluster.defaults_file = cluster.write_defaults(f"{cluster.name}.cnf")
            cluster.start()
            group.add_cluster(cluster.file())
            group.wait_ok(cluster.master.name, name=cluster.name)
        for firewall in firewalls:
            firewall.is_open = False
        wait_for("logins hang", 30, lambda: any(firewall.held_n for firewall in firewalls))
        other.backup.force("ALTER USER 'regent-replication'@'%' ACCOUNT LOCK", logged=False)
        group.wait_cluster(lambda c: "replication account is refused" in c["servers"][1]["reason"],
                           "status names the account", 70, name="other")


@pytest.mark.both_in_full
def test_expired_passwords_are_named(scene):
    """A policy makes passwords expire: status says so, and its advice helps."""
    cluster, group = Cluster(scene, servers_n=2), Group(scene, managers_n=1)
    cluster.start()
    group.start()
    group.add_cluster(cluster.file())
    group.wait_ok("db1")
    accounts = {cluster.secrets[a]: cluster.secrets[a + "_password"] for a in ("probe", "control", "replication")}
    for server in cluster.servers:
        for name in accounts:
            server.force(f"ALTER USER '{name}'@'%' PASSWORD EXPIRE", logged=False)
        for name in accounts:  # Only now: a probe that is refused continues with the control account.
            end_sessions(server, name)
    group.wait_cluster(lambda c: all("PASSWORD EXPIRE NEVER" in s["reason"] for s in c["servers"]),
                       "status tells what to do", 15)
    for server in cluster.servers:
        for name, password in accounts.items():
            server.force(f"ALTER USER '{name}'@'%' IDENTIFIED BY '{password}' PASSWORD EXPIRE NEVER", logged=False)
    group.wait_ok("db1", 60)


@pytest.mark.only_in_full
def test_passwords_are_changed(scene):
    """All passwords at once, on the master and then in the credentials file: managers and replicas log in again."""
    stage = Stage(scene, servers_n=3)
    stage.set_up()
    cluster = stage.cluster
    accounts = {a: secrets.token_hex(8) for a in ("probe", "control", "replication")}
    cluster.master.sql(*(f"ALTER USER '{cluster.secrets[a]}'@'%' IDENTIFIED BY '{p}'" for a, p in accounts.items()))
    cluster.wait_caught_up(cluster.master, cluster.servers[1:])
    cluster.secrets.update({a + "_password": p for a, p in accounts.items()})
    for name in accounts:
        end_sessions(cluster.master, cluster.secrets[name])
    stage.group.wait_cluster(lambda c: c["state"] != "ok", "the old passwords are refused")
    new = cluster.write_defaults("new.cnf")
    shutil.copy(new, cluster.defaults_file)
    stage.group.wait_ok("db1", 60)
    stage.write(20)
    stage.fault("kill")
    stage.wait_replaced()
