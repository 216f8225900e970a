"""The layouts of Ubuntu and RHEL, on Debian hosts with the real systemd, dnf, rpm and servers. `make test-hosts`.

No kernel here confines anything: what AppArmor and SELinux would say is in files of the test.
"""
import os
import re
import shlex
import shutil
import subprocess
from pathlib import Path

import pytest

from test_deploy import THREE_HOSTS, Application, BareHosts, Scene, configure, host_add, regent, wait_for, wait_verified

ROOT = Path(__file__).parents[2]
TOOLS = "openssh-server dnf rpm createrepo-c apparmor selinux-utils nftables libcurl4".split()
LABEL = b"system_u:object_r:mysqld_db_t:s0\0"


class Hosts(BareHosts):
    """After use_layouts() they have the programs of MariaDB, but no unit."""

    def __init__(self, scene):
        super().__init__(scene, os.environ.get("SUITE", ""), os.environ["DEB"])
        self.agent_deb = str(next(Path(self.deb).parent.glob("regent-agent_*.deb")))

    def use_layouts(self):
        self._base = f"{self.suite}.layouts"
        self.site.call("base", self._base, *TOOLS, "mariadb-server-core", "mariadb-client", "mariadb-backup",
                       seconds=1800)

    def path(self, name, path):
        return Path(f"{self.site.dir}/{name}/root{path}")

    def write(self, name, files):
        for path, text in files.items():
            self.path(name, path).parent.mkdir(parents=True, exist_ok=True)
            self.path(name, path).write_text(text)
            self.path(name, path).chmod(0o755 if text.startswith("#!") else 0o644)


def run(*argv, cwd=None):
    subprocess.run(argv, check=True, cwd=cwd, timeout=900)


def unit(name, command, more=""):
    return {f"/etc/systemd/system/{name}.service": f"[Service]\nExecStart={command}\n{more}\n"}


@pytest.fixture(scope="class")
def hosts():
    with Scene("systems") as scene:
        yield Hosts(scene)


MYSQL = '#!/bin/sh\nexec $(ls /opt/tree/mysqld /opt/tree/bin/mysqld 2>/dev/null) "$@"\n'
MARIADB = '#!/bin/sh\nexec /opt/mariadbd "$@"\n'
PATHS = "[mysqld]\ndatadir=/var/lib/mysql\nsocket=/var/lib/mysql/mysql.sock\n"
UBUNTU = {**unit("mysql", "/usr/sbin/mysqld"), "/usr/sbin/mysqld": MYSQL, "/etc/mysql/conf.d/mysql.cnf": "",
          "/etc/mysql/my.cnf": "!includedir /etc/mysql/conf.d/\n!includedir /etc/mysql/mysql.conf.d/\n",
          "/etc/mysql/mysql.conf.d/mysqld.cnf": "[mysqld]\ndatadir=/var/lib/mysql\n"}
RHEL = {**unit("mysqld", "/usr/libexec/mysqld --basedir=/usr"), "/usr/libexec/mysqld": MYSQL,
        "/etc/my.cnf": "!includedir /etc/my.cnf.d\n", "/etc/my.cnf.d/mysql-server.cnf": PATHS}
ORACLE = {**unit("mysqld", "/usr/sbin/mysqld $MYSQLD_OPTS", "EnvironmentFile=-/etc/sysconfig/mysql"),
          "/usr/sbin/mysqld": MYSQL, "/etc/my.cnf": PATHS}
OWN = {"/srv/mariadbd": MARIADB, "/srv/my.cnf": "!includedir /srv/d\n", "/srv/d/a.cnf": "[mysqld]\ndatadir=/srv/a\n"}
CHECKS = {
    "ubuntu": (UBUNTU, "/usr/sbin/mysqld .* by mysql.service.*: /etc/mysql/mysql.conf.d/zz-regent.cnf.*: ok"),
    "rhel": (RHEL, "/usr/libexec/mysqld .* by mysqld.service.*: /var/lib/mysql\n.*: /etc/my.cnf.d/zz-regent.cnf.*: ok"),
    "oracle": (ORACLE, "by mysqld.service.*end /etc/my.cnf with the line !includedir /etc/my.cnf.d\n"),
    "sysconfig": (ORACLE | {"/etc/sysconfig/mysql": 'MYSQLD_OPTS="--port=1 --datadir=/srv/b"\n'}, "data: /srv/b\n"),
    "masked-leftover": (RHEL | {"/etc/systemd/system/mariadb.service": ""}, "by mysqld.service"),
    "file-stays": (UBUNTU | {"/etc/mysql/conf.d/zz-regent.cnf": ""}, "file: /etc/mysql/conf.d/zz-regent.cnf"),
    "wrapped": (OWN | unit("mariadb", "/usr/bin/nice /srv/mariadbd $O",
                           'Environment=A=1 "O=--defaults-file=/srv/my.cnf --port=1"'),
                "/srv/mariadbd .*data: /srv/a\noption file: /srv/d/zz-regent.cnf"),
    "extra": (OWN | unit("mysql", "/srv/mariadbd --defaults-extra-file=/srv/my.cnf"), "/srv/a\noption file: /srv/d/"),
    "compiled-in": (OWN | unit("mariadb", "/srv/mariadbd"), "data: /var/lib/m(ysql|ariadb)\n"),
    "shared": (OWN | unit("mariadb", "/srv/mariadbd --defaults-group-suffix=.a"), "shares its option files"),
    "long-command": (OWN | unit("mariadb", "/srv/mariadbd" + " --port=1" * 600), "of mariadb.service is too long"),
    "long-path": (ORACLE | {"/etc/my.cnf": f"!includedir /{'a' * 250}\n"}, "is too long: set mysqld.option_file"),
    "no-help": (ORACLE | {"/usr/sbin/mysqld": "#!/bin/sh\necho a Ver 8.4.0\n"}, "does not name its paths"),
}


class TestCheck:
    ODD = "/srv/it's [1] {a,b}.*"

    @pytest.fixture(scope="class")
    def check(self, hosts):
        hosts.use_layouts()
        hosts.use_mysql(os.environ.get("TREE", ""))
        tree = hosts.product.split("server_tree: ")[1].strip()
        hosts.boot("db1", f"--bind-ro={tree}", f"--bind-ro={tree}:/opt/tree", f"--bind-ro={hosts.deb}:/opt/regent.deb")
        hosts.shell("db1", "dpkg -i /opt/regent.deb; mv /usr/sbin/mariadbd /opt; regent pki init shop --dir /opt/pki; "
                           "regent pki issue agent db1 --dir /opt/pki")
        hosts.write("db1", {"/etc/regent/agent.yaml": (
            f'cluster: shop\nserver: db1\ngroup: [{{name: m1, address: "10.77.0.1:7401"}}]\nbackup_dir: "{self.ODD}/"\n'
            "tls: {ca: /opt/pki/ca.crt, cert: /opt/pki/db1.crt, key: /opt/pki/db1.key}\n")})

        def check(files, before=":"):
            hosts.shell("db1", "systemctl stop 'mysql*'; rm -rf /etc/my* /etc/sysconfig /usr/*/mysqld /srv/* "
                               "/etc/systemd/system/m[ay]*.service")
            hosts.write("db1", files)
            line = shlex.quote(f"{before}; regent-agent --check 2>&1 || true")
            return hosts.shell("db1", f"systemctl daemon-reload; unshare --mount sh -ec {line}")
        return check

    @pytest.mark.parametrize("name", CHECKS)
    def test_layout(self, check, name):
        files, pattern = CHECKS[name]
        said = check(files)
        assert re.search(pattern, said, re.S) and "confined" not in said, said

    def test_apparmor_takes_the_lines(self, hosts, check):
        said = check(UBUNTU, "mount -t tmpfs none /sys; d=/sys/kernel/security/apparmor; mkdir -p $d; "
                             "printf '%s (enforce)\\n' /usr/sbin/mysqld-akonadi /usr/sbin/mysqld >$d/profiles")
        print(said)
        assert "profile /usr/sbin/mysqld (enforce)" in said and '"/var/lib/mysql.regent/**" rwk,' in said
        hosts.write("db1", {re.search(r"lines in (\S+):", said)[1]: "".join(re.findall(r"(?m)^    .*\n", said)),
                            "/etc/apparmor.d/usr.sbin.mysqld":
                                "/usr/sbin/mysqld {\n#include <local/usr.sbin.mysqld>\n}\n"})
        rules = hosts.shell("db1", re.search("Then run: (.*)", said)[1] + " --skip-kernel-load -K -D rule-exprs 2>&1")
        assert re.search(r"->\s+/srv/it's \\\[1\\?\] \\?\{a,b\\?\}\\\.\\\*/", rules), rules

    @pytest.mark.parametrize("context, expected", [
        ("mysqld (complain)", "by AppArmor, profile mysqld (complain)"), ("unconfined", ""),
        ("system_u:system_r:mysqld_t:s0", "by SELinux, as mysqld_t (permissive)"),
        ("system_u:system_r:unconfined_service_t:s0", "")])
    def test_process_that_runs(self, check, context, expected):
        said = check(RHEL | unit("mysqld", "/bin/sleep 600"),
                     "systemctl start mysqld; d=/proc/$(systemctl show -P MainPID mysqld)/attr; "
                     f"mount -t tmpfs none $d; echo '{context}' >$d/current; "
                     "mount -t tmpfs none /sys; mkdir -p /sys/fs/selinux; echo 0 >/sys/fs/selinux/enforce")
        assert "it runs" in said and "".join(re.findall(r"confined: (.*)\. ", said)) == expected, said

    def test_selinux_takes_the_patterns(self, hosts, check):
        said = check(RHEL, "chcon system_u:object_r:mysqld_exec_t:s0 /usr/libexec/mysqld; mount -t tmpfs none /sys; "
                           "mkdir -p /sys/fs/selinux; echo 1 >/sys/fs/selinux/enforce")
        print(said)
        *rules, make, restore = (shlex.split(line) for line in re.findall(r"(?m)^    .*", said))
        assert "(enforcing)" in said and restore[2:] == ["/var/lib/mysql", "/var/lib/mysql.regent", self.ODD]
        hosts.shell("db1", shlex.join(make))
        hosts.write("db1", {"/opt/contexts": "".join(f"{r[5]} system_u:object_r:{r[4]}:s0\n" for r in rules)})
        paths = ["/var/lib/mysql.regent/new/ibdata1", self.ODD, "/var/lib/mysql-regent", self.ODD + "x"]
        labels = hosts.shell("db1", "matchpathcon -N -n -f /opt/contexts " + shlex.join(paths)).splitlines()
        assert ["mysqld_db_t" in label for label in labels] == [True, True, False, False]


class TestUbuntu:
    def test_deployment_and_upgrade_with_a_host_that_has_only_the_agent(self, hosts):
        hosts.enter()
        for name in "db1", "db2", "ops", "db3":
            hosts.boot(name)
            hosts.write(name, {"/usr/lib/os-release": 'ID=ubuntu\nID_LIKE=debian\nVERSION_ID="24.04"\n'})
        os.environ["REGENT_SSH"] = hosts.ssh
        package = configure(hosts, "package", hosts.answers(THREE_HOSTS))
        assert "shop is verified" in regent(f"deploy {package} --package {hosts.deb}")
        application = Application(hosts, "db1", ["db1", "db2"])
        assert "setup done" in hosts.shell("ops", host_add(f"db3=10.77.0.4 --deb {hosts.agent_deb}").splitlines()[-1])
        wait_verified(hosts)
        newer = [hosts.scene.path(name) for name in ("all", "agent")]
        for deb, tree in zip((hosts.deb, hosts.agent_deb), newer):
            run("dpkg-deb", "-R", deb, tree)
            run("sed", "-i", "s/^Version: .*/&+1/", f"{tree}/DEBIAN/control")
            run("dpkg-deb", "-Znone", "-b", tree)
        assert "add the .deb of regent-agent" in regent(f"upgrade {newer[0]}.deb", 5)
        regent(f"upgrade {newer[0]}.deb {newer[1]}.deb")
        assert "db3: came by host add" in regent(f"deploy {package}")
        assert hosts.shell("db3", "test ! -e /usr/bin/regent; dpkg-query -W regent-agent").endswith("+1")
        assert application.finish("db1") == []


# The package of the server, as a script that arranges Debian's programs.
SERVER = f"""%post
useradd -r mysql; install -d -o mysql /var/lib/mysql /var/log/mariadb; mkdir /etc/my.cnf.d
mv /opt/mariadbd /usr/libexec; sed -i s,sbin/mariadbd,libexec/mariadbd, /usr/bin/mariadb-install-db
printf '[client]\\nsocket=/var/lib/mysql/mysql.sock\\n!includedir /etc/my.cnf.d\\n' >/etc/my.cnf
echo '{PATHS}log-error=/var/log/mariadb/mariadb.log' >/etc/my.cnf.d/mariadb-server.cnf
echo '[Service]
Type=notify
User=mysql
ExecStart=/usr/libexec/mariadbd --basedir=/usr $MYSQLD_OPTS $_WSREP_NEW_CLUSTER
Restart=on-abort
[Install]
WantedBy=multi-user.target
Alias=mysql.service mysqld.service' >/usr/lib/systemd/system/mariadb.service
systemctl daemon-reload
"""
STREAM = """---
document: modulemd
version: 2
data:
  name: mariadb
  stream: "SERIES"
  version: 1
  context: a
  arch: noarch
  summary: s
  description: d
  license: {module: [MIT]}
  artifacts: {rpms: ["mariadb-server-0:SERIES.1-1.noarch"]}
...
"""


def make_rpm(hosts, name, version, more="", arch="noarch"):
    top = hosts.scene.path("rpm")
    tags, mark, scripts = more.partition("%")
    spec = hosts.scene.write("spec", f"Name: {name}\nVersion: {version}\nRelease: 1\nSummary: s\nLicense: none\n"
                                     f"BuildArch: {arch}\n{tags}\n%description\n{mark}{scripts}\n%files\n")
    run("rpmbuild", "-bb", "--quiet", "-D", f"_topdir {top}", "-D", f"_dbpath {top}/db", spec)
    return f"{top}/RPMS/{arch}/{name}-{version}-1.{arch}.rpm"


def pack_regent(hosts, version):
    """The files of the .deb as `make dist` packs them: regent, regent-agent."""
    trees, out = Path(hosts.scene.path(f"trees-{version}")), Path(hosts.scene.path(version))
    for folder in "debian", "deploy/dist":
        shutil.copytree(ROOT / folder, trees / folder)
    run("sed", "-i", f"1s/(.*)/({version})/", trees / "debian/changelog")
    for name, deb in ("regent", hosts.deb), ("regent-agent", hosts.agent_deb):
        run("dpkg-deb", "-x", deb, trees / name)
        for folder in "lintian", "doc/regent-agent":
            shutil.rmtree(trees / name / "usr/share" / folder, ignore_errors=True)
    (trees / "regent/usr/share/zsh/vendor-completions").rename(trees / "regent/usr/share/zsh/site-functions")
    run("deploy/dist/pack", trees, out, version, "rpm", cwd=trees)
    return sorted(str(file) for file in out.glob("*.rpm"))


class TestRhel:
    @pytest.fixture(scope="class")
    def package(self, hosts):
        hosts.use_layouts()
        hosts.old, hosts.new = pack_regent(hosts, "0.9"), pack_regent(hosts, "0.10")
        series = hosts.product.split()[-1]
        needs = subprocess.check_output(["rpm", "-qpR", hosts.old[0]], text=True).splitlines()
        make_rpm(hosts, "system", "9", "".join(f"Provides: {need}\n" for need in needs if "rpmlib" not in need))
        for name in "nftables iproute tar diffutils mariadb mariadb-backup mariadb-connect-engine".split():
            make_rpm(hosts, name, "1")
        make_rpm(hosts, "mariadb-server", "10.5.22")
        make_rpm(hosts, "mariadb-server", f"{series}.1", SERVER)
        make_rpm(hosts, "slow", "1", "%post\ntouch /run/slow; while [ -e /run/slow ]; do sleep 0.1; done")
        hosts.scene.write("rpm/RPMS/noarch/modules.yaml", STREAM.replace("SERIES", series))
        hosts.enter()
        for name in "db1", "db2", "ops", "db3":
            hosts.boot(name, f"--bind={hosts.scene.path('rpm/RPMS/noarch')}:/opt/repo")
            hosts.write(name, {
                "/usr/lib/os-release": 'ID="rocky"\nID_LIKE="rhel centos fedora"\nVERSION_ID="9.5"\n'
                                       'PLATFORM_ID="platform:el9"\n',
                "/etc/rpm/macros": "%_dbpath /var/lib/rpm\n", "/etc/dnf/vars/releasever": "9",
                "/etc/yum.repos.d/own.repo": "[own]\nname=own\nbaseurl=file:///opt/repo\ngpgcheck=0\n"})
            hosts.shell(name, "mv /usr/sbin/mariadbd /opt; rpm --initdb; rm -rf /usr/sbin/mysqld /etc/mysql "
                              "/usr/bin/apt* /usr/bin/dpkg* /var/lib/dpkg /etc/debian_version")
        hosts.shell("ops", "createrepo_c /opt/repo")
        os.environ["REGENT_SSH"] = hosts.ssh
        return configure(hosts, "package", hosts.answers(THREE_HOSTS, "data_dir: /srv/data\n"))

    def test_deployment(self, hosts, package):
        assert "it needs the .rpm of Regent" in regent(f"deploy {package}", 1)
        assert "name Regent's .rpm" in regent(f"deploy {package} --package {hosts.deb}", 1)
        assert "a manager needs regent" in regent(f"deploy {package} --package {hosts.old[1]}", 1)
        assert "shop is verified" in regent(f"deploy {package} --package {hosts.old[0]}")
        assert hosts.sql("db1", "SELECT @@datadir, @@socket") == "/srv/data/\t/var/lib/mysql/mysql.sock"
        assert hosts.path("db1", "/etc/my.cnf.d/zz-regent.cnf").exists()
        hosts.application = Application(hosts, "db1", ["db1", "db2"])

    def test_new_host_has_only_the_agent_and_its_copy_gets_the_label(self, hosts):
        command = host_add(f"db3=10.77.0.4 --package {hosts.old[1]}").splitlines()[-1]
        os.setxattr(hosts.path("db3", "/srv/data"), "security.selinux", LABEL)
        hosts.write("db3", {"/etc/my.cnf.d/socket.cnf": "[mysqld]\nsocket=/srv/data/mysql.sock\n"})  # Inside, as usual.
        assert "setup done" in hosts.shell("ops", command)
        assert os.getxattr(hosts.path("db3", "/srv/data/shop/writes.ibd"), "security.selinux") == LABEL
        wait_verified(hosts)

    def test_no_start_while_rpm_works(self, hosts):
        hosts.shell("db3", "systemd-run dnf -y install slow")
        wait_for("its script runs", 60, lambda: "slow" in hosts.shell("db3", "ls /run").split(), 0.2)
        hosts.shell("db3", "systemctl stop mariadb")
        wait_for("status says why", 60, lambda: "rpm is busy" in hosts.shell("ops", "regent status || true"), 0.5)
        assert hosts.shell("db3", "sleep 5; systemctl show -P MainPID mariadb; rm /run/slow") == "0"
        wait_verified(hosts)

    def test_upgrade(self, hosts):
        def pids():
            return [hosts.shell(name, "systemctl show -P MainPID mariadb") for name in hosts.addresses]

        before, arch, cut = pids(), os.uname().machine, shutil.copy(hosts.new[0], hosts.scene.path("cut.rpm"))
        os.truncate(cut, os.path.getsize(cut) // 2)
        for files, said in (
                (hosts.deb, "is not for dnf"), (cut, "the file is damaged"),
                (hosts.new[0], "add the .rpm of regent-agent"), (f"{hosts.new[0]} {hosts.old[1]}", "of one release"),
                (make_rpm(hosts, "regent", "0.8", "", arch), "is older, 0.8"),
                (make_rpm(hosts, "regent", "0.9", "Requires: mariadb-connect-engine", arch), "may restart the data"),
                (make_rpm(hosts, "regent", "1", "Requires: absent", arch), "nothing provides absent")):
            assert said in regent(f"upgrade {files}", 5)
        assert "run regent 0.10-1" in regent("upgrade " + " ".join(hosts.new))
        assert [hosts.shell(name, "rpm -qa --qf %{NVR} 'regent*'") for name in ("db1", "db3")] == [
            "regent-0.10-1", "regent-agent-0.10-1"]
        assert "Running" not in regent("upgrade " + " ".join(hosts.new)) and pids() == before

    def test_failover_and_return(self, hosts):
        hosts.shell("db1", "kill -KILL $(systemctl show -P MainPID mariadb)")
        wait_for("db2 is master", 120, lambda: hosts.status()["master"] == "db2", 0.5)
        wait_verified(hosts)
        hosts.application.write(50)
        assert hosts.application.finish("db2") == []
