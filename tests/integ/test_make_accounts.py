"""`regent cluster accounts`: the accounts of the manual, printed or created on the master."""
import hashlib
import os
import re
import stat
import subprocess
from pathlib import Path
import termios

import accounts_page
import pytest
from jepsen.stage.accounts import script, statements
from jepsen.stage.cluster import Cluster
from jepsen.stage.managers import Group
from jepsen.stage.scene import ROOT, binary, wait_for

ADMIN = ("CREATE USER admin@'%' IDENTIFIED BY 'adm1n'", "GRANT ALL ON *.* TO admin@'%' WITH GRANT OPTION")


@pytest.fixture(autouse=True)
def no_manager(scene, monkeypatch):
    """The passwords of a test must not reach a manager that is installed on this machine."""
    monkeypatch.setenv("REGENT_CONNECT", scene.path("none.sock"))
    monkeypatch.setenv("REGENT_TLS_DIR", "")


def accounts(*arguments):
    return subprocess.run([binary("regent"), "cluster", "accounts", *arguments], capture_output=True, text=True,
                          timeout=60, check=False, stdin=subprocess.DEVNULL)


def test_the_name_of_a_cluster_in_place_of_its_file():
    done = accounts("shop", "--apply")
    assert done.returncode == 1 and "take a cluster file" in done.stderr and "regent cluster show shop" in done.stderr


class Bare(Cluster):
    """A master and its backup without the accounts of Regent."""

    def start(self, options=None):
        for server in self.servers:
            server.start()
        for server in self.servers:
            server.wait_ready()
        self.master.sql("SET GLOBAL read_only=0", *ADMIN, "CREATE USER old@'%' IDENTIFIED BY 'old'",
                        "GRANT REPLICATION SLAVE ON *.* TO old@'%'")
        self.secrets.update(replication="old", replication_password="old")
        self.attach(self.backup, self.master, acker=True)
        self.master.sql("SET GLOBAL rpl_semi_sync_master_enabled=1")
        self.wait_caught_up(self.master, [self.backup])


@pytest.fixture
def bare(scene):
    cluster = Bare(scene, servers_n=2)
    cluster.start()
    return cluster


def test_the_manual_has_the_statements_that_the_tests_run_under():
    page = os.path.join(ROOT, "docs/reference/accounts.md")
    for flavour in accounts_page.FLAVOURS:
        assert statements(accounts_page.script(page, flavour), {}) == statements(script(flavour), {})


@pytest.mark.both
def test_the_command_prints_the_same_statements(scene):
    cluster = Cluster(scene)
    os.remove(cluster.defaults_file)
    done = accounts(cluster.file(), "--sql", "--one-series")
    assert done.returncode == 0, done.stderr
    printed = [line.rstrip(";") for line in done.stdout.splitlines() if not line.startswith("--")]
    passwords = dict(re.findall(r"--   user = ([\w-]+)\n--   password = ([\w-]{28})\n", done.stdout))
    own = [f"regent-replication-{server.name}" for server in cluster.servers]
    expected = statements(cluster.accounts, {name: password for name, password in passwords.items() if name not in own})
    plugin = "WITH caching_sha2_password " if scene.flavour == "mysql" else ""
    for name in own:
        expected += [f"CREATE USER '{name}'@'%' IDENTIFIED {plugin}BY '{passwords[name]}' PASSWORD EXPIRE NEVER",
                     f"GRANT REPLICATION SLAVE ON *.* TO '{name}'@'%'"]
        expected += [f"GRANT BACKUP_ADMIN ON *.* TO '{name}'@'%'"] if scene.flavour == "mysql" else []
    for password in passwords.values() if scene.flavour == "mariadb" else ():
        hashed = hashlib.sha1(hashlib.sha1(password.encode()).digest()).hexdigest().upper()
        expected = [statement.replace(f"'{password}'", f"PASSWORD '*{hashed}'") for statement in expected]
    expected = ["DO 0", *expected] if scene.flavour == "mariadb" else expected
    assert printed == expected and len(set(passwords.values())) == 3 + len(own)


@pytest.mark.mysql
def test_long_names_are_shortened(scene):
    cluster = Cluster(scene, servers_n=0)
    os.remove(cluster.defaults_file)
    servers = [(f"mysql-production-{i}", f"127.0.0.1:{i}", "replica" if i > 1 else "master") for i in (1, 2, 3)]
    out = accounts(cluster.file(servers=servers), "--sql").stdout
    users = set(re.findall(r"CREATE USER '(.*?)'", out))
    assert len(users) == 6 and max(map(len, users)) == 32 and users == set(re.findall(r"user = (.*)", out))
    assert "[regent-replication-mysql-production-3]" in out


@pytest.mark.both_in_full
def test_from_no_account_to_a_managed_cluster(scene, bare):
    if scene.flavour == "mysql":
        bare.master.sql("INSTALL COMPONENT 'file://component_validate_password'")
    os.remove(bare.defaults_file)
    credentials = scene.write("admin.cnf", "[client]\nuser=admin\npassword=adm1n\n", mode=0o600)
    done = accounts(bare.file(), "--apply", "--credentials", credentials)
    assert done.returncode == 0, done.stderr
    assert stat.S_IMODE(os.stat(bare.defaults_file).st_mode) == 0o600
    assert "No manager got the passwords" in done.stdout
    logged = b"".join(file.read_bytes() for file in Path(bare.master.data).glob("binlog.0*"))
    assert b"regent-control" in logged
    assert not [p for p in re.findall(rb"password = (.*)", Path(bare.defaults_file).read_bytes()) if p in logged]
    wait_for("the backup has the accounts", 10,
             lambda: bare.backup.value("(SELECT COUNT(*) FROM mysql.user WHERE User LIKE 'regent%')") == 3)
    again = accounts(bare.file(), "--apply", "--credentials", credentials)
    assert again.returncode == 0 and again.stdout.count("exists, and is left as it is") == 3, again.stderr
    group = Group(scene)
    group.start()
    group.add_cluster(bare.file())
    group.wait_ok(bare.master.name)


@pytest.mark.both_in_full
def test_refusals_change_nothing(scene, bare):
    credentials = scene.write("admin.cnf", "[client]\nuser=admin\npassword=adm1n\n", mode=0o600)
    wrong = scene.write("wrong.cnf", "[client]\nuser=admin\npassword=no\n", mode=0o600)
    os.remove(bare.defaults_file)
    swapped = bare.file(servers=[(s.name, s.address, role) for s, role in zip(bare.servers, ("backup", "master"))],
                        name="swapped")
    for arguments, why in (([swapped, "--apply", "--credentials", credentials], "db2 is declared as master, but is"),
                           ([bare.file(), "--apply", "--credentials", wrong], "login refused"),
                           ([bare.file(), "--apply"], "an administrator's login"), ([bare.file()], "--sql")):
        done = accounts(*arguments)
        assert done.returncode != 0 and why in done.stderr, done.stderr
    bare.master.sql("CREATE USER 'regent-control'@'10.%'")
    done = accounts(bare.file(), "--apply", "--credentials", credentials)
    assert done.returncode == 5 and "regent-control exists on" in done.stderr, done.stderr
    assert not os.path.exists(bare.defaults_file)
    assert bare.master.value("(SELECT COUNT(*) FROM mysql.user WHERE User LIKE 'regent%')") == 1


@pytest.mark.only_in_full
def test_an_account_that_got_no_grants_is_named(scene, bare):
    credentials = scene.write("admin.cnf", "[client]\nuser=admin\npassword=adm1n\n", mode=0o600)
    os.remove(bare.defaults_file)
    bare.master.sql("REVOKE GRANT OPTION ON *.* FROM admin@'%'")
    done = accounts(bare.file(), "--apply", "--credentials", credentials)
    assert done.returncode == 1 and "the new account regent may lack its grants" in done.stderr, done.stderr
    bare.master.sql("DROP USER regent", "GRANT ALL ON *.* TO admin@'%' WITH GRANT OPTION")
    assert "regent: created" in accounts(bare.file(), "--apply", "--credentials", credentials).stdout


def test_the_login_is_asked_for(bare, terminal):
    ours, theirs = terminal
    os.remove(bare.defaults_file)
    child = subprocess.Popen([binary("regent"), "cluster", "accounts", bare.file(), "--apply"], stdin=theirs)
    try:
        os.write(ours, b"admin\n")
        wait_for("the password is asked for, without an echo", 20,
                 lambda: not termios.tcgetattr(theirs)[3] & termios.ECHO)
        os.write(ours, b"adm1n\n")
        assert child.wait(60) == 0
    finally:
        child.kill()
    with open(bare.defaults_file, encoding="utf-8") as f:
        text = f.read()
    assert "[regent-control]" in text and "adm1n" not in text


@pytest.mark.mariadb_in_full
def test_second_cluster_does_not_replace_the_passwords_of_the_first(scene, bare):
    """On a host whose manager has only a copy of the file, a new file would hide that copy."""
    admin = "--apply", "--credentials", scene.write("admin.cnf", "[client]\nuser=admin\npassword=adm1n\n", mode=0o600)
    group, second = Group(scene), Bare(scene, name="billing", servers_n=2, number=1)
    second.start()
    group.start()
    os.remove(bare.defaults_file)
    group.regent("cluster", "accounts", bare.file(), *admin)
    group.add_cluster(bare.file())
    group.wait_ok(bare.master.name)
    os.remove(bare.defaults_file)
    path = second.file(defaults_file=bare.defaults_file)
    code, _, err = group.regent("cluster", "accounts", path, *admin, check=False)
    assert code == 5 and "the managers log in to shop with [regent]" in err and not os.path.exists(bare.defaults_file)

    local = group.managers[0]
    unused = second.file(name="unused", defaults_file=scene.path("unused.cnf"))
    for stopped in group.managers[1:], [local]:  # No leader, then no manager.
        for manager in stopped:
            manager.stop()
        code, _, err = group.regent("cluster", "accounts", path, *admin, "--config", local.config, manager=local,
                                    check=False)
        assert code == 5 and "would hide the passwords" in err and not os.path.exists(bare.defaults_file), err
    assert "an administrator's login" in accounts(unused, "--apply", "--config", local.config).stderr  # It gets so far.
    done = accounts(path, *admin, "--config", scene.write("typo.yaml", "data_dri: /\n"))
    assert done.returncode == 5 and "typo.yaml:1" in done.stderr, done.stderr
    for manager in group.managers:
        manager.start()
    group.wait_ok(bare.master.name)

    group.regent("cluster", "remove", "shop")  # The managers keep their copies.
    code, out, _ = group.regent("cluster", "accounts", path, *admin, check=False)
    assert code == 1 and "Do not copy" in out, out
