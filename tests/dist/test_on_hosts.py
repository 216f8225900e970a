"""The files of `make dist` on whole hosts of Debian 12 and 13, which have no checkout and reach no mirror."""
import os
import re
import subprocess

import pytest

import released
from bare_hosts import Application, BareHosts, output
from jepsen.lab.hosts_site import SCRIPT, Site
from jepsen.stage import mysql_downloads
from jepsen.stage.scene import ROOT, Scene, wait_for

APT = "DEBIAN_FRONTEND=noninteractive apt-get -y"
RPM = "rpm --nodeps"  # Its database knows none of Debian's packages.
UNPACK = "rm -rf t; mkdir t; (umask 077; tar -xf /dist/{}-[0-9]*.tar.gz --no-same-permissions --strip-components=1 -Ct)"
UNINSTALL = "/usr/local/libexec/regent/uninstall"
# Prefix, installation or upgrade, removal.
FORMATS = {"deb": ("/usr", APT + " install --reinstall /dist/{}_*.deb", APT + " purge {}"),
           "rpm": ("/usr", RPM + " -U --replacepkgs /dist/{}-[0-9]*.rpm", RPM + " -e {}"),
           "tar": ("/usr/local", UNPACK + "; t/install; rm -r t", UNINSTALL)}
BUNDLED = {"raft", "lz4", "uv", "mariadb", "protobuf-c", "yaml-0", "jansson", "smartcols", "http_parser", "z", "zstd"}
FIND_TRACES = "find /usr /etc/systemd -name '*regent*'"


@pytest.fixture(params=["bookworm", "trixie"])
def suite(request):
    checked = subprocess.run([SCRIPT, "check"], capture_output=True, text=True)
    if checked.returncode != 0:
        pytest.skip(checked.stderr)
    return request.param


@pytest.fixture
def scene():
    with Scene("dist") as scene:
        yield scene


@pytest.fixture
def boot(suite, scene, dist):
    """Boots a host without libraft and libmariadb; Python is for the demo. Returns a function that runs a line."""
    site = Site(scene)

    def shell(line):
        return site.call("run", "one", "sh", "-ec", line, seconds=600)

    def up(*shared):
        site.call("base", f"{suite}.dist", "libcurl4", "rpm", "python3-pymysql", "python3-cryptography", seconds=1800)
        site.call("up", "one", "1", f"{suite}.dist", *(f"--bind-ro={path}" for path in (f"{dist}:/dist", *shared)))
        assert shell("find /usr/lib -name 'libraft*' -o -name 'libmariadb*'") == ""
        return shell

    return up


def check_libraries(shell, prefix):
    """Returns the names of those that the programs take from the tree."""
    said = shell(f"cd '{prefix}'; for program in bin/regent sbin/regentd sbin/regent-agent; do "
                 "[ ! -e $program ] || ldd -r $program 2>&1; done")
    assert "not found" not in said and "undefined" not in said
    found = {(name, os.path.normpath(path)) for name, path in re.findall(r"lib(\S+)\.so\S* => (.*)/", said)}
    # The libcrypto of Debian 13 has needs of its own.
    assert {name for name, path in found if path != f"{prefix}/lib/regent"} <= {"c", "m", "ssl", "crypto", "z", "zstd"}
    return {name for name, path in found if path == f"{prefix}/lib/regent"}


def start_manager(shell):
    printed = shell("regent init 10.77.0.1; cp -r regent-group/m1/* /etc/regent")
    shell("\n".join(re.findall(r"^    (.+)", printed.split("\n2. ")[1], re.M)))
    wait_leader(shell)


def wait_leader(shell):
    wait_for("the manager leads", 30, lambda: shell("! regent note here >/dev/null || echo leads"), 0.2)


@pytest.mark.parametrize("form", FORMATS)
def test_install_upgrade_remove(boot, form):
    shell, (prefix, install, remove) = boot(), FORMATS[form]
    shell(install.format("regent-agent"))
    assert "mariadb" in check_libraries(shell, prefix)
    shell("systemctl is-enabled regent-agent; test -d /etc/regent; ! command -v regentd")
    shell(remove.format("regent-agent"))
    assert shell(FIND_TRACES) == ""

    shell(install.format("regent"))
    assert check_libraries(shell, prefix) == BUNDLED
    shell("regent-notify --help")
    states = shell("systemctl is-enabled regentd regent-agent regent-host-add.socket regent-pki-refresh.timer")
    assert states.split() == ["enabled", "enabled", "disabled", "disabled"]
    start_manager(shell)
    shell(install.format("regent"))
    # Of a replaced file the link says "(deleted)".
    assert shell("readlink /proc/$(systemctl show -P MainPID regentd)/exe") == f"{prefix}/sbin/regentd"
    wait_leader(shell)
    shell("systemctl disable --now regentd;" + install.format("regent"))
    assert shell("systemctl is-active regentd || systemctl is-enabled regentd || :").split() == ["inactive", "disabled"]

    shell(f"systemctl enable --now regentd; cp {prefix}/share/doc/regent/examples/agent.yaml /etc/regent; "
          "install -D /dev/null /var/lib/regent-agent/incomplete")
    assert "a rebuild has not finished" in shell(f"! {remove.format('regent')} 2>&1")
    wait_leader(shell)
    shell("rm /var/lib/regent-agent/incomplete;" + remove.format("regent"))
    assert shell(f"{FIND_TRACES}; test -e /etc/regent/regentd.yaml; ! pgrep -x regentd") == ""


@pytest.mark.parametrize("form, tidy", [("deb", APT + " purge regent-agent"), ("rpm", RPM + " -e regent-agent"),
                                        ("tar", ":")], ids=FORMATS)
def test_regent_takes_the_place_of_the_agents_package(boot, form, tidy):
    shell, install = boot(), FORMATS[form][1].replace("-U", "-U --replacefiles")  # In the order of `dnf swap`.
    shell(f"{install.format('regent-agent')}; {install.format('regent')}; {tidy}")
    assert shell("systemctl is-enabled regentd regent-agent").split() == ["enabled", "enabled"]
    start_manager(shell)
    if form != "deb":  # apt asks, and then removes regent as usual.
        assert "regent-agent is not installed" in shell(f"({install.format('regent-agent')}) 2>&1 | cat")
        wait_leader(shell)


def test_refusals_of_the_tarball(boot):
    def refuses(line, text):
        assert text in shell(f"! {line} 2>&1")
        assert shell("find /usr/local -type f") == ""

    shell = boot()
    shell(UNPACK.format("regent") + "; mv t /opt; chmod -R a+rX /opt/t")
    refuses("/opt/t/install /opt", "takes no arguments")
    refuses("runuser -u nobody /opt/t/install", "needs root")
    refuses("/opt/t/libexec/regent/uninstall", "no tarball is installed")
    shell("mount -t tmpfs -o ro,size=2m small /usr/local")
    refuses("/opt/t/install", "cannot be written")
    shell("mount -o remount,rw /usr/local")
    refuses("/opt/t/install", "No file was replaced")
    shell("rm /opt/t/lib/regent/libmariadb.so.3")
    refuses("/opt/t/install", "libmariadb.so.3")
    shell(FORMATS["deb"][1].format("regent-agent"))
    refuses("/opt/t/install", "has Regent from a package")


def test_deps_on_another_system(boot):
    said = boot(f"{ROOT}/deploy/deps:/opt/deps")("echo PRETTY_NAME=Rocky >/etc/os-release; ! /opt/deps 2>&1")
    assert "this is Rocky" in said and "tarball" in said and "libraft 0.22.1" in said


def test_failover_of_mysql_from_the_unpacked_tarball(boot, conda_forge):
    """The demo's accounts have caching_sha2_password, and only the tree has that plugin."""
    mysqld, tree = mysql_downloads.from_conda_forge("8.4.2"), "/opt/any place"
    shell = boot(os.path.dirname(mysqld), os.path.dirname(mysqld) + ".env")
    shell(UNPACK.format("regent") + f"; mv t '{tree}'")
    assert check_libraries(shell, tree) == BUNDLED
    said = shell(f"set +e; export DEMO_ROWS=150 REGENT_TEST_CALM_WRITER=1 REGENT_TEST_MYSQLD={mysqld}; "
                 f"'{tree}/bin/regent' demo --flavour mysql --keep 2>&1; echo exit $?")
    print(said)
    assert said.endswith("exit 0") and " rows, lost: 0" in said and "8.4.2" in said
    assert f"{tree}/lib/regent/libmariadb3/plugin/caching_sha2_password.so" in shell("pmap -p $(pgrep -x regentd)")


def test_upgrade_from_the_second_release_then_failover_of_mariadb(suite, scene, dist):
    """That release deploys its own package, which has the system's libraries."""
    try:
        old, new = released.SECOND.package(), str(*dist.glob("regent_*.deb"))
    except released.NotInHistory as e:
        pytest.skip(str(e))
    roles = {"db1": "master", "db2": "backup", "db3": "replica"}
    hosts = BareHosts(scene, suite, old)
    hosts.enter()
    for name in roles:
        hosts.boot(name)
    output("dpkg-deb", "-x", old, scene.path("old"))
    output("dpkg-deb", "-x", new, scene.path("new"))

    def regent(which, *words):
        subprocess.run([scene.path(f"{which}/usr/bin/regent"), *words], cwd=scene.dir, check=True, timeout=900)

    def server_pids():
        return [hosts.shell(name, "systemctl show -P MainPID mariadb") for name in roles]

    answers = hosts.answers(tuple((name, f"{role}, manager: true") for name, role in roles.items()))
    regent("old", "configure", scene.write("answers.yaml", answers))
    regent("old", "deploy", "shop-deployment", "--deb", old, "--ssh", hosts.ssh)
    application, pids = Application(hosts, "db1", list(roles)), server_pids()
    application.write(100)
    regent("new", "--connect", ",".join(f"{address}:7401" for address in hosts.addresses.values()),
           "--tls-dir", f"{hosts.site.dir}/db1/root/etc/regent/tls", "upgrade", new, "--ssh", hosts.ssh)
    assert server_pids() == pids and hosts.status("db3")["master"] == "db1"
    for name in roles:
        hosts.shell(name, "dpkg --purge libraft0; systemctl is-enabled regentd; systemctl is-enabled regent-agent")
        assert hosts.shell(name, "dpkg --verify regent") == ""
        assert check_libraries(lambda line: hosts.shell(name, line), "/usr") == BUNDLED
        for unit in "regentd", "regent-agent":
            assert "/usr/lib/regent/libmariadb" in hosts.shell(name, f"pmap -p $(systemctl show -P MainPID {unit})")

    hosts.shell("db1", f"kill -KILL {pids[0]}")
    wait_for("db2 is master", 60, lambda: hosts.status("db3")["master"] == "db2", 0.5)
    application.write(100)
    wait_for("db1 is back, as the backup master", 180, lambda: hosts.status("db3")["backup"] == "db1", 1)
    assert application.finish("db2") == []
