"""`regent upgrade` on four whole hosts with systemd, sshd and MariaDB, while a writer works: `make test-hosts`.

db1 to db3 also carry the managers m1 to m3. The tests share them, and begin with the first release. That has no package
and does not report to systemd, so its programs are packed here with today's unit, as a plain service.
"""
import hashlib
import itertools
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest

sys.path[:0] = [os.path.abspath(os.path.join(__file__, "../../..", folder)) for folder in ("", "tests/lib")]

import released  # noqa: E402
from jepsen.lab.hosts import LEFT_TO_AGENT, PackagedServer, packages_for  # noqa: E402
from jepsen.lab.hosts_site import MARIADB, Site, WholeHost  # noqa: E402
from jepsen.stage import accounts, outage  # noqa: E402
from jepsen.stage.cluster import TABLE, Cluster, Writer  # noqa: E402
from jepsen.stage.pki import Pki  # noqa: E402
from jepsen.stage.scene import Scene, binary, wait_for  # noqa: E402

SERVERS = ("db1", "db2", "db3", "db4")
MANAGERS = {"db1": "m1", "db2": "m2", "db3": "m3"}
LEASE_S = 4
FAILED, REFUSED = 1, 5
CACHE = "/var/cache/regent"


def output(*argv):
    return subprocess.run(argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, timeout=120,
                          check=True).stdout.strip()


def replace(file, pattern, text):
    changed, count = re.subn(pattern, text, file.read_text(), flags=re.M)
    assert count > 0, f"{file} has no {pattern}"
    file.write_text(changed)


def make_first_release(tree):
    shutil.copy(released.FIRST.program("regentd"), tree / "usr/sbin/regentd")
    shutil.copy(released.FIRST.program("regent"), tree / "usr/bin/regent")
    (tree / "usr/sbin/regent-agent").unlink()
    unit = next(tree.glob("**/system/regentd.service"))
    replace(unit, "^Type=notify", "Type=exec")
    replace(unit, "^WatchdogSec=.*", "")


def break_manager(tree):
    (tree / "usr/sbin/regentd").write_text("#!/bin/sh\necho this manager is broken >&2\nexit 1\n")


class Fleet:
    def __init__(self, scene):
        self.scene, self.package = scene, os.path.abspath(os.environ["DEB"])
        self._numbers = itertools.count(1)
        self.first = self.pack("0.0.1", make_first_release)
        self.site = Site(scene)
        needed = [item.split()[0] for item in output("dpkg-deb", "-f", self.package, "Depends").split(",")]
        needed += packages_for(released.FIRST.program("regentd")) + packages_for(released.FIRST.program("regent"))
        self.site.call("base", self.site.suite, "mariadb-server", "mariadb-backup", "nftables", "openssh-server",
                       "sudo", *needed, seconds=1800)
        self.hosts = {name: WholeHost(self.site, name, n, MARIADB) for n, name in enumerate(SERVERS, 1)}
        self._members = [{"name": m, "address": f"{self.hosts[name].address}:7401"} for name, m in MANAGERS.items()]
        self._pki = Pki(scene)
        self._pki.issue("operator", "operator")
        self.has_agents = False
        self.site.enter()
        self._start_servers()
        self._let_us_in()
        self._start_managers()

    def pack(self, version=None, change=None, **fields):
        """The package under test once more; by default newer than each one before it."""
        number = next(self._numbers)
        tree = Path(self.scene.path(f"package{number}"))
        output("dpkg-deb", "-R", self.package, tree)
        replace(tree / "DEBIAN/control", "^Version: .*", f"Version: {version}" if version else rf"\g<0>+{number}")
        for key, value in fields.items():
            replace(tree / "DEBIAN/control", f"^{key}: .*", f"{key}: {value}")
        if change:
            change(tree)
        files = [line.split(None, 1)[1] for line in (tree / "DEBIAN/md5sums").read_text().splitlines()]
        (tree / "DEBIAN/md5sums").write_text("".join(f"{hashlib.md5((tree / file).read_bytes()).hexdigest()}  {file}\n"
                                                     for file in files if (tree / file).exists()))
        output("dpkg-deb", "-Znone", "-b", tree, f"{tree}.deb")
        return f"{tree}.deb"

    def shell(self, name, line):
        return self.hosts[name].run("sh", "-ec", line)

    def install(self, name, package):
        self.hosts[name].put(package, "/opt/regent.deb")
        self.shell(name, "DEBIAN_FRONTEND=noninteractive apt-get install -y /opt/regent.deb")

    def _start_servers(self):
        self.cluster = Cluster(self.scene, servers_n=0)
        self.cluster.accounts = released.FIRST.accounts("mariadb")
        for host in self.hosts.values():
            os.unlink(host.path("/etc/systemd/system/ssh.service"))
            host.write("/etc/systemd/system/mariadb.service.d/agent.conf", LEFT_TO_AGENT)
            host.write("/etc/mysql/mariadb.conf.d/80-released.cnf", "[mariadbd]\nsync_relay_log=1\n")
        self.cluster.servers = [PackagedServer(host, n) for n, host in enumerate(self.hosts.values(), 1)]
        self.cluster.start()

    def _let_us_in(self):
        """From outside as a user with sudo, and from each host as root."""
        key = self.scene.path("key")
        output("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key)
        known = "".join(f"{host.address} {Path(host.path('/etc/ssh/ssh_host_ed25519_key.pub')).read_text()}"
                        for host in self.hosts.values())
        self.ssh = f"ssh -F none -l admin -i {key} -o UserKnownHostsFile={self.scene.write('known_hosts', known)}"
        for name, host in self.hosts.items():
            self.shell(name, "useradd -m admin; echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin")
            for home in "/root", "/home/admin":
                host.put(f"{key}.pub", f"{home}/.ssh/authorized_keys")
            host.put(key, "/root/.ssh/id_ed25519", 0o600)
            host.write("/root/.ssh/known_hosts", known)

    def _put_certificates(self, host, role, name, *options):
        """Returns the value of the key tls."""
        cert, key = self._pki.issue(role, name, *options)
        files = {"ca": f"{self._pki.dir}/ca.crt", "crl": f"{self._pki.dir}/crl.pem", "cert": cert, "key": key}
        for kind, source in files.items():
            host.put(source, f"/etc/regent/{role}-{kind}.pem", 0o600)
        return json.dumps({kind: f"/etc/regent/{role}-{kind}.pem" for kind in files})

    def _start_managers(self):
        for number, (name, manager) in enumerate(MANAGERS.items(), 1):
            host = self.hosts[name]
            self.install(name, self.first)
            tls = self._put_certificates(host, "manager", manager, "--id", str(number), "--host", host.address)
            host.write("/etc/regent/regentd.yaml",
                       f"node: {manager}\nlisten: {host.address}:7401\ndata_dir: /var/lib/regent\ntls: {tls}\n"
                       f"socket: /run/regent/regentd.sock\ngroup: {json.dumps(self._members)}\n")
            host.put(self.cluster.defaults_file, "/etc/regent/my.cnf", 0o600)
            for file in Path(self._pki.tls_dir()).iterdir():
                host.put(file, f"/etc/regent/tls/{file.name}", 0o600)
            self.shell(name, "chown -R regent: /etc/regent; runuser -u regent -- regentd --config "
                             "/etc/regent/regentd.yaml --bootstrap; systemctl start regentd")
        self.declared = self.cluster.file("lossless", "3s", defaults_file="/etc/regent/my.cnf")
        self.hosts["db1"].put(self.declared, "/opt/shop.yaml")
        wait_for("a leader", 30, lambda: self.regent("member", "list", code=None)[0] == 0, 0.2)
        self.shell("db1", "regent cluster add /opt/shop.yaml")
        self.wait_cluster("ok", lambda c: c["state"] == "ok" and not c["plan"])

    def add_agents_and_a_lease(self):
        """With the grants that have come since the first release."""
        self.upgrade(self.package)
        statements = accounts.statements(accounts.script("mariadb"), {})
        self.cluster.master.sql(*(s for s in statements if s.startswith("GRANT")))
        self.install("db4", self.package)
        for name, host in self.hosts.items():
            tls = self._put_certificates(host, "agent", name)
            host.write("/etc/regent/agent.yaml",
                       f"cluster: shop\nserver: {name}\ngroup: {json.dumps(self._members)}\ntls: {tls}\n")
            host.run("systemctl", "start", "regent-agent")
        leased = Path(self.declared).read_text() + f"fence: {{lease: {LEASE_S}s, assume_no_pause: true}}\n"
        self.regent("cluster", "apply", self.scene.write("leased.yaml", leased))
        self.has_agents = True

    def command(self, *words):
        """Today's command, outside of the hosts."""
        connect = ",".join(member["address"] for member in self._members)
        return [binary("regent"), "--connect", connect, "--tls-dir", self._pki.tls_dir(), *words]

    def regent(self, *words, code=0):
        """Returns its exit code and all that it has printed."""
        done = subprocess.run(self.command(*words), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=600)
        assert code in (None, done.returncode), done.stdout
        return done.returncode, done.stdout

    def ask(self, *words):
        return json.loads(self.regent("--json", *words)[1])

    def upgrade(self, package, *options, code=0):
        said = self.regent("upgrade", package, "--ssh", self.ssh, *options, code=code)[1]
        print(said)
        return said

    def wait_cluster(self, what, is_so):
        wait_for(lambda: f"the cluster is {what}\n{self.regent('status')[1]}", 60,
                 lambda: is_so(self.ask("status")["clusters"][0]), 0.2)

    def lead_from(self, name):
        self.regent("member", "transfer", MANAGERS[name])

    def pids(self, *units):
        return {name: self.shell(name, f"systemctl show -P MainPID {' '.join(units)}").split() for name in SERVERS}

    def versions(self):
        return {name: self.shell(name, "dpkg-query -W -f '${Version}' regent 2>/dev/null || true") for name in SERVERS}

    def order_in(self, said):
        names = {host.address: name for name, host in self.hosts.items()}
        return [names[address] for address in re.findall(r"^Running: (\S+)", said, re.M)]

    def check_runs(self, package, names=SERVERS):
        """The processes are those of the package, and each host has its copy."""
        tree = self.scene.path("unpacked")
        output("dpkg-deb", "-x", package, tree)
        versions = self.versions()
        for name in names:
            assert versions[name] == output("dpkg-deb", "-f", package, "Version")
            assert Path(self.hosts[name].path(f"{CACHE}/regent.deb")).read_bytes() == Path(package).read_bytes()
            for unit in ["regentd"] * (name in MANAGERS) + ["regent-agent"] * self.has_agents:
                exe = f"/proc/$(systemctl show -P MainPID {unit})/exe"
                path, digest = self.shell(name, f"readlink {exe}; md5sum <{exe}").splitlines()
                assert path == f"/usr/sbin/{unit}"  # Of a replaced file the link says "(deleted)".
                assert digest.split()[0] == hashlib.md5(Path(tree + path).read_bytes()).hexdigest()


@pytest.fixture(scope="module")
def shared_fleet():
    with Scene("upgrade") as scene:
        yield Fleet(scene)


@pytest.fixture
def fleet(shared_fleet, request):
    """No test restarts a server, changes the master, or loses a row; the writer is never turned away."""
    fleet, cluster = shared_fleet, shared_fleet.cluster
    cluster.master.sql(f"DELETE FROM {TABLE}")
    servers, epoch = fleet.pids("mariadb"), fleet.ask("status")["clusters"][0]["epoch"]
    fleet.writer = writer = Writer(cluster, request.node.name, only=cluster.master)
    wait_for("the writer works", 30, lambda: writer.acknowledged_n() > 10)
    yield fleet
    before_n = writer.acknowledged_n()
    wait_for("the writer works", 30, lambda: writer.acknowledged_n() > before_n + 10)
    writer.stop()
    rows, status = outage.read(writer.record), fleet.ask("status")["clusters"][0]
    print(f"{len(outage.acknowledged(rows))} rows, longest gap {outage.longest_gap_ms(rows):.0f} ms")
    assert outage.lost(rows, cluster.master, cluster.secrets["writer"], cluster.secrets["writer_password"], TABLE) == []
    assert [row for row in rows if row[3].startswith("refused")] == []
    assert (status["master"], status["epoch"], fleet.pids("mariadb")) == ("db1", epoch, servers)


def is_whole(cluster):
    return (cluster["state"] == "ok" and cluster["lease"]["state"] == "held" and not cluster["brakes"]
            and all(server.get("agent", {}).get("connected") for server in cluster["servers"]))


@pytest.fixture
def leased(fleet):
    """Today's programs, with agents. m2 leads."""
    if not fleet.has_agents:
        fleet.add_agents_and_a_lease()
    fleet.lead_from("db2")
    fleet.wait_cluster("whole", is_whole)
    yield fleet
    assert is_whole(fleet.ask("status")["clusters"][0])


def test_from_the_first_release(fleet):
    fleet.lead_from("db1")
    assert fleet.ask("member", "list")["group_version"] == 1
    pids = fleet.pids("regentd")
    assert "Nothing was changed" in fleet.upgrade(fleet.package, "--dry-run")
    assert fleet.pids("regentd") == pids and set(fleet.versions().values()) == {"0.0.1", ""}

    said = fleet.upgrade(fleet.package)
    assert fleet.order_in(said) == ["db2", "db3", "db1"] and "handing the leadership over to m2" in said
    fleet.check_runs(fleet.package, MANAGERS)
    manager = fleet.ask("version")["manager"]
    assert manager["group_version"] == manager["speaks"][1] > 1
    assert f"The group runs at version {manager['group_version']}." in said

    pids = fleet.pids("regentd")
    assert fleet.order_in(fleet.upgrade(fleet.package)) == [] and fleet.pids("regentd") == pids


def test_with_agents_and_a_lease_from_one_of_the_hosts(leased):
    """The new package has the version of the old one, as between two builds."""
    package = leased.pack(leased.versions()["db1"], lambda tree: replace(
        tree / "usr/share/doc/regent/copyright", r"\Z", "Another build.\n"))
    pids = leased.pids("regent-agent")
    leased.hosts["db2"].put(package, "/opt/new.deb")
    said = leased.site.call("run", "db2", "regent", "upgrade", "/opt/new.deb", seconds=600)
    print(said)
    assert leased.order_in(said) == ["db3", "db1", "db2", "db4"] and said.count("lifting the lease") == 1
    leased.check_runs(package)
    assert all(now != pids[name] for name, now in leased.pids("regent-agent").items())


def test_broken_package_stops_at_the_first_host(leased):
    versions, pids = leased.versions(), leased.pids("regentd", "regent-agent")
    kept = Path(leased.hosts["db3"].path(f"{CACHE}/regent.deb"))
    good = kept.read_bytes()
    broken = leased.pack(change=break_manager)
    for _ in range(2):  # Its repetition gets no further.
        said = leased.upgrade(broken, code=FAILED)
        assert "10.77.0.3: the new regentd does not start" in said
        assert re.search(r"upgraded: +none\s+in doubt: +10.77.0.3\s+not touched: 10.77.0.1, 10.77.0.2, 10.77.0.4", said)
    assert [name for name, now in leased.versions().items() if now != versions[name]] == ["db3"]
    assert [name for name, now in leased.pids("regentd", "regent-agent").items() if now != pids[name]] == ["db3"]
    assert kept.read_bytes() == good
    leased.regent("note", "the majority decides")

    corrected = leased.pack()
    assert leased.order_in(leased.upgrade(corrected)) == ["db3", "db1", "db2", "db4"]
    leased.check_runs(corrected)


def test_master_outlives_an_agent_that_does_not_come_back(leased):
    drop_in = "/etc/systemd/system/regent-agent.service.d/broken.conf"
    leased.hosts["db1"].write(drop_in, "[Service]\nExecStartPre=/bin/false\n")
    package = leased.pack()
    said = leased.upgrade(package, code=FAILED)
    assert "10.77.0.1: the new regent-agent does not start" in said and "regent maintenance off shop db1" in said
    after_the_lease_us = (time.monotonic() + 2 * LEASE_S) * 1e6
    wait_for("the master takes writes after its lease would have ended", 30,
             lambda: outage.acknowledged(outage.read(leased.writer.record))[-1][1] > after_the_lease_us, 0.5)

    leased.shell("db1", f"rm {drop_in}; systemctl daemon-reload")
    assert leased.order_in(leased.upgrade(package)) == ["db1", "db2", "db4"]
    leased.check_runs(package)
    leased.wait_cluster("whole", is_whole)


def test_ctrl_c_while_apt_works_on_the_masters_host(leased):
    package, log = leased.pack(), Path(leased.hosts["db1"].path(f"{CACHE}/upgrade.log"))
    log.unlink(missing_ok=True)
    child = leased.scene.spawn("upgrade", leased.command("upgrade", package, "--ssh", leased.ssh))
    wait_for("apt begins on db1", 300, log.exists)
    os.killpg(child.pid, signal.SIGINT)  # With its ssh, as a terminal does it.
    assert child.wait(10) == -signal.SIGINT
    leased.shell("db1", f"flock {CACHE}/upgrade.lock true")
    assert leased.versions()["db1"] == leased.versions()["db3"] != leased.versions()["db2"]

    assert leased.order_in(leased.upgrade(package)) == ["db1", "db2", "db4"]
    leased.check_runs(package)
    leased.wait_cluster("whole", is_whole)


def test_refusals_change_nothing(leased):
    def refuses(package, text):
        said = leased.upgrade(package, code=REFUSED)
        assert text in said and "Nothing was changed" in said

    def look():
        return leased.versions(), leased.pids("regentd", "regent-agent"), leased.ask("member", "list")["leader"]

    before, newer = look(), leased.pack()
    refuses(leased.first, "the package is older, 0.0.1")
    refuses(leased.pack(Package="other"), "the package other, not regent")
    refuses(leased.pack(Architecture="s390x"), "the package is for s390x")
    refuses(leased.pack(Depends="mariadb-server (>= 9:99)"), "apt can not install the package")
    refuses(leased.pack(Depends="mariadb-plugin-connect"), "may restart the database server")
    cut = leased.pack()
    os.truncate(cut, os.path.getsize(cut) // 2)
    refuses(cut, "the file is damaged")
    leased.shell("db4", "systemctl stop ssh")
    refuses(newer, "can not log in to 10.77.0.4")
    leased.shell("db4", "systemctl start ssh")
    leased.cluster.server("db4").sql("STOP SLAVE")
    leased.wait_cluster("degraded", lambda c: c["state"] == "degraded")
    refuses(newer, "db4 of shop is stopped")
    leased.cluster.server("db4").sql("START SLAVE")
    assert look() == before

    leased.shell("db3", "systemctl stop regentd")
    refuses(newer, "the service regentd does not run on 10.77.0.3")
    leased.shell("db3", "systemctl start regentd")
    assert leased.versions() == before[0]
    leased.wait_cluster("whole", is_whole)
