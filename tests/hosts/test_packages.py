"""apt, dpkg and systemctl on the hosts of a deployed cluster, while a writer works. `make test-hosts`.

The tests of one flavour share their hosts, and end with the removal of Regent.
"""
import json
import os
import re
import time

import pytest

from test_deploy import Application, BareHosts, Scene, configure, deploy, wait_for

SERVERS = ["db1", "db2", "db3"]
LAYOUT = (("db1", "master, manager: true"), ("db2", "backup"), ("db3", "replica, manager: true"), ("ops", "manager"))
APT = "DEBIAN_FRONTEND=noninteractive apt-get -y"
VIP = "10.77.0.100"


def set_up(scene, is_mysql):
    hosts = BareHosts(scene, os.environ.get("SUITE", ""), os.environ["DEB"])
    if is_mysql:
        hosts.use_mysql(os.environ.get("TREE", ""))
    hosts.unit = "mysql" if is_mysql else "mariadb"
    hosts.enter()
    for name, _ in LAYOUT:
        hosts.boot(name)
    hosts.shell("db3", f"cd /etc/systemd/system; mkdir {hosts.unit}.service.d; "  # As an earlier release left it.
                       f"printf '[Service]\\nKillSignal=SIGKILL\\nRestart=no\\n' >{hosts.unit}.service.d/regent.conf")
    deploy(hosts, configure(hosts, "package", hosts.answers(LAYOUT, "durability: lossless\n")))
    hosts.application = Application(hosts, "db1", SERVERS)
    return hosts


def status_text(hosts):
    return hosts.shell("ops", "regent status || true; regent events --last 15")


def wait_whole(hosts):
    """Returns the name of the master."""
    def look():
        cluster = hosts.status()
        is_idle = not any(s.get("job", {}).get("state") == "running" or s["agent"]["problems"]
                          for s in cluster["servers"])
        return is_idle and cluster["state"] == "ok" and cluster["lossless"] and cluster["master"]

    wait_for("all servers run", 180, lambda: all(main_pid(hosts, name) != "0" for name in SERVERS), 0.5)
    hosts.application.write(100)
    return wait_for(lambda: "the cluster is whole\n" + status_text(hosts), 180, look, 0.5)


def main_pid(hosts, name):
    return hosts.shell(name, f"systemctl show -P MainPID {hosts.unit}")


def jobs_n(hosts, name):
    return hosts.shell(name, "journalctl -u regent-agent").count("agent.job")


def stops_cleanly(hosts, name):
    """The agent starts it again."""
    run = hosts.shell(name, f"systemctl show -P InvocationID {hosts.unit}")
    hosts.shell(name, f"systemctl stop {hosts.unit}; journalctl --sync")
    return "status=9/KILL" not in hosts.shell(name, f"journalctl INVOCATION_ID={run}")


def refused_removal(hosts, name):
    said = hosts.shell(name, f"! {APT} remove regent 2>&1")
    assert hosts.shell(name, "dpkg-query -W -f '${db:Status-Status}' regent") == "installed"
    return said


def remove_cluster_and_follow_its_advice(hosts, master):
    for server in json.loads(hosts.shell("ops", "regent --json cluster remove shop"))["servers"]:
        for_debian = server["files"][0].partition("RHEL")[0]
        files = " ".join(re.findall(r"/\S+cnf", for_debian))
        for key in re.findall(r"(\w+) = 1", server["files"][0]):
            hosts.shell(server["name"], f"sed -i '/^{key} = 1/d' {files}")
    for name in SERVERS:
        hosts.shell(name, f"systemctl restart {hosts.unit}")
    hosts.application.write(50)
    assert hosts.application.finish(master) == []
    wait_for("the replicas have all rows", 90,
             lambda: len({hosts.shell(name, f"{hosts.unit} -Ne 'SELECT COUNT(*) FROM shop.writes' || true")
                          for name in SERVERS}) == 1, 0.5)


class TestMariadb:
    @pytest.fixture(scope="class")
    def hosts(self):
        with Scene("packages") as scene:
            yield set_up(scene, False)

    def test_replicas_shut_down_cleanly(self, hosts):
        for name in "db3", "db2":
            assert stops_cleanly(hosts, name)
            wait_whole(hosts)

    @pytest.mark.parametrize("name", ["db3", "db1"], ids=["replica", "master"])
    def test_agent_keeps_off_during_an_upgrade(self, hosts, name):
        before_n = jobs_n(hosts, name)
        hosts.shell(name, f"{APT} install --reinstall mariadb-server mariadb-server-core")
        wait_whole(hosts)
        assert jobs_n(hosts, name) == before_n

    @pytest.mark.parametrize("begin, said, end", [
        ("dpkg --unpack /var/cache/apt/archives/mariadb-server_*.deb", "is being changed", f"{APT} -f install"),
        (f"{APT} remove mariadb-server", "is not installed", f"{APT} --no-install-recommends install mariadb-server"),
        ("systemctl mask --now mariadb", "its unit is masked", "systemctl unmask mariadb"),
    ], ids=["interrupted", "removed", "masked"])
    def test_agent_keeps_off_until_the_server_is_installed(self, hosts, begin, said, end):
        before_n = jobs_n(hosts, "db3")
        hosts.shell("db3", begin)
        wait_for(lambda: "status says why\n" + status_text(hosts), 30, lambda: said in status_text(hosts), 0.5)
        assert said in hosts.shell("ops", "! regent server start shop db3 2>&1")
        time.sleep(3)  # A start would have begun within a second.
        assert (jobs_n(hosts, "db3"), main_pid(hosts, "db3")) == (before_n, "0")
        hosts.shell("db3", end)
        wait_whole(hosts)

    def test_removal_is_refused_with_the_virtual_ip_or_in_a_rebuild(self, hosts):
        master, restart = wait_whole(hosts), "systemctl restart regent-agent"
        hosts.shell(master, f"echo 'vip: {{address: {VIP}}}' >>/etc/regent/agent.yaml; {restart}")
        wait_for("it has the address", 30, lambda: VIP in hosts.shell(master, "ip address"), 0.2)
        assert f"the virtual IP {VIP}" in refused_removal(hosts, master)
        hosts.shell(master, "echo 'typo: 1' >>/etc/regent/agent.yaml")
        assert "its configuration cannot be read" in refused_removal(hosts, master)
        hosts.shell(master, f"sed -i '/^vip:/d; /^typo:/d' /etc/regent/agent.yaml; {restart}")
        hosts.shell("db3", "touch /var/lib/regent-agent/incomplete")
        assert "a rebuild has not finished" in refused_removal(hosts, "db3")
        hosts.shell("db3", "systemctl stop regent-agent; echo 'typo: 1' >>/etc/regent/agent.yaml")
        assert "a rebuild has not finished" in refused_removal(hosts, "db3")
        hosts.shell("db3", f"rm /var/lib/regent-agent/incomplete; sed -i /^typo:/d /etc/regent/agent.yaml; {restart}")

    def test_removal_is_refused_under_a_lease(self, hosts):
        master = wait_whole(hosts)
        hosts.shell("ops", "regent cluster show shop | sed /^fence:/d >shop.yaml; "
                           "echo 'fence: {lease: 10s}' >>shop.yaml; regent cluster apply shop.yaml")
        wait_for("the lease is held", 60, lambda: hosts.status()["lease"]["state"] == "held", 0.5)
        assert "regent cluster pause shop" in refused_removal(hosts, master)
        assert "regent member remove" in refused_removal(hosts, "ops")
        hosts.shell("ops", "cd /run/regent; mv regentd.sock other.sock")  # Its manager goes on listening there.
        assert "systemctl stop regentd" in refused_removal(hosts, "ops")
        hosts.shell("ops", "sed -i s/regentd.sock/other.sock/ /etc/regent/regentd.yaml")
        assert "regent member remove" in refused_removal(hosts, "ops")
        hosts.shell("ops", "cd /run/regent; mv other.sock regentd.sock; "
                           "sed -i s/other.sock/regentd.sock/ /etc/regent/regentd.yaml")
        assert wait_whole(hosts) == master
        hosts.shell(master, "systemctl stop regent-agent")
        assert "systemctl start regent-agent" in refused_removal(hosts, master)
        wait_for("it is replaced", 60, lambda: hosts.status()["master"] != master, 0.5)
        hosts.shell(master, f"systemctl kill -s KILL {hosts.unit}; systemctl restart {hosts.unit}")
        assert f"mysqld (process {main_pid(hosts, master)})" in refused_removal(hosts, master)  # Not the rules' own.
        hosts.shell(master, "systemctl start regent-agent")
        wait_whole(hosts)

    def test_removal_leaves_servers_that_work(self, hosts):
        master = wait_whole(hosts)
        wait_for("the lease is held", 60, lambda: hosts.status()["lease"]["state"] == "held", 0.5)
        pid = main_pid(hosts, master)
        hosts.shell("ops", "regent cluster pause shop")
        hosts.shell(master, "nft add table inet regent_reject/shop/left; nft add table inet mine")
        assert re.search(r"zz-regent.cnf:\d+:read_only = 1", hosts.shell(master, f"{APT} remove regent"))
        assert hosts.shell(master, "nft list tables") == "table inet mine"
        hosts.application.write(50)
        assert main_pid(hosts, master) == pid
        remove_cluster_and_follow_its_advice(hosts, master)
        for name, _ in LAYOUT:
            hosts.shell(name, f"{APT} purge regent")


class TestMysql:
    @pytest.fixture(scope="class")
    def hosts(self):
        with Scene("packages") as scene:
            yield set_up(scene, True)

    def test_replica_shuts_down_cleanly_and_master_is_killed(self, hosts):
        assert stops_cleanly(hosts, "db3")
        assert not stops_cleanly(hosts, wait_whole(hosts))

    def test_servers_restart_after_the_removal_of_their_cluster(self, hosts):
        remove_cluster_and_follow_its_advice(hosts, wait_whole(hosts))


def test_installation_goes_on_after_dpkg_was_killed_in_regents_package():
    """As by a power cut. One host does its part of the step "install"."""
    with Scene("packages") as scene:
        hosts = BareHosts(scene, os.environ.get("SUITE", ""), os.environ["DEB"])
        hosts.boot("ops", f"--bind-ro={hosts.deb}:/opt/regent.deb")
        hosts.addresses |= {name: f"10.77.0.{number}" for number, name in enumerate(SERVERS, 2)}
        hosts.site.call("put", "ops", configure(hosts, "package", hosts.answers(LAYOUT)))
        hosts.shell("ops", "dpkg-deb -R /opt/regent.deb p; touch /run/once; "
                           "printf '#!/bin/sh\\n! rm /run/once || kill -KILL $PPID\\n' >p/DEBIAN/preinst; "
                           "chmod 755 p/DEBIAN/preinst; dpkg-deb -Znone -b p")
        install = ("install -D p.deb /var/lib/regent-deploy/inbox/regent.package; "
                   "bash package/deploy.sh --on-host ops host_install")
        state = "dpkg-query -W -f '${db:Status-Status}' regent"
        assert hosts.shell("ops", f"{install} || {state}") == "half-installed"
        assert hosts.shell("ops", f"{install}; dpkg --audit; {state}") == "installed"
