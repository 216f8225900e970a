"""The agent under systemd, beside MariaDB from its package, while a writer works. `make test-hosts`."""
import json
import os
import signal
import sys
import threading
from pathlib import Path

import pytest

sys.path.insert(0, os.path.abspath(os.path.join(__file__, "../../..")))

from jepsen import shape  # noqa: E402
from jepsen.lab.hosts import LEFT_TO_AGENT, HostsLab, PackagedServer  # noqa: E402
from jepsen.lab.hosts_site import MARIADB, WholeHost  # noqa: E402
from jepsen.stage import outage  # noqa: E402
from jepsen.stage.cluster import TABLE, Writer  # noqa: E402
from jepsen.stage.scene import Scene, wait_for  # noqa: E402


def regent(lab, *words, code=0):
    got, out, err = lab.regent(*words, seconds=300)
    assert got == code, out + err
    return out + err


def wait_whole(lab):
    """Returns the hosts by role."""
    trouble = []

    def find_roles():
        try:
            return shape.find_roles(lab)
        except shape.Trouble as e:
            trouble[:] = [e]
            return None

    roles = wait_for(lambda: f"the cluster is whole: {trouble}\n{regent(lab, 'events', '--last', '20')}", 180,
                     find_roles, 0.3)
    return {role: lab.hosts[names[-1]] for role, names in roles.items()}


def job_of(lab, name):
    servers = json.loads(regent(lab, "--json", "agent", "list"))["servers"]
    return next(server.get("job") for server in servers if server["server"] == name) or {}


@pytest.fixture(scope="module")
def shared_lab():
    with Scene("agents") as scene:
        lab = HostsLab(scene, "lossless", None, fakes_clocks=False, has_agents=True)
        lab.start()
        yield lab


@pytest.fixture
def lab(shared_lab, request):
    """Each test begins with a whole cluster, and loses no acknowledged row."""
    lab, secrets = shared_lab, shared_lab.cluster.secrets
    lab.sql(wait_whole(lab)["master"].name, f"DELETE FROM {TABLE}")
    writer = Writer(lab.cluster, request.node.name)
    wait_for("the writer works", 30, lambda: writer.acknowledged_n() > 10)
    yield lab
    master = lab.cluster.server(wait_whole(lab)["master"].name)
    before_n = writer.acknowledged_n()
    wait_for("the writer works", 30, lambda: writer.acknowledged_n() > before_n + 10)
    writer.stop()
    assert outage.lost(outage.read(writer.record), master, secrets["writer"], secrets["writer_password"], TABLE) == []


def test_killed_servers_are_started(lab):
    assert "its unit" not in regent(lab, "status")
    for role in "replica", "backup", "master":
        host = wait_whole(lab)[role]
        before = job_of(lab, host.name).get("id")
        host.signal(signal.SIGKILL)
        wait_for(f"{host.name} gets a job", 60, lambda: job_of(lab, host.name).get("id") != before, 0.2)


def test_unit_with_wrong_settings_is_reported(lab):
    host = wait_whole(lab)["replica"]
    drop_in = "/etc/systemd/system/mariadb.service.d/wrong.conf"
    host.write(drop_in, "[Service]\nRestart=always\n")
    host.run("sh", "-ec", "systemctl daemon-reload; systemctl restart regent-agent")
    wait_for("status says so", 30, lambda: "Restart=no" in regent(lab, "status"), 0.2)
    host.run("sh", "-ec", f"rm {drop_in}; systemctl daemon-reload; systemctl restart regent-agent")


def test_agents_are_small_and_their_restart_leaves_the_servers_alone(lab):
    for server in lab.cluster.servers:
        host = lab.hosts[server.name]
        status = host.run("sh", "-c", "cat /proc/$(systemctl show -P MainPID regent-agent)/status")
        assert int(status.partition("VmHWM:")[2].split()[0]) * 1024 <= 15e6
        pid = host.run("systemctl", "show", "-P", "MainPID", "mariadb")
        host.run("systemctl", "restart", "regent-agent")
        assert host.run("systemctl", "show", "-P", "MainPID", "mariadb") == pid != "0"


def test_stop_and_start(lab):
    host = wait_whole(lab)["master"]
    assert "'systemctl stop mariadb.service' [ok]" in regent(lab, "stop-mysqld", "-h", host.address)
    assert host.run("systemctl", "show", "-P", "ActiveState", "mariadb") == "inactive"
    assert "'systemctl start mariadb.service' [ok]" in regent(lab, "start-mysqld", "-h", host.address)


def test_power_cuts(lab):
    roles = wait_whole(lab)
    for hosts in [roles["backup"]], [roles["master"]], [lab.hosts[server.name] for server in lab.cluster.servers]:
        for host in hosts:
            host.power_off()
        for host in hosts:
            host.power_on()
        wait_whole(lab)


@pytest.mark.parametrize("step", ["copy", "swap"])
def test_power_cut_in_a_rebuild(lab, step):
    host = wait_whole(lab)["replica"]
    lab.sql(host.name, "SET sql_log_bin = 0", f"CREATE DATABASE own_{step}")
    if step == "copy":
        lab.sql(host.name, "SET sql_log_bin = 0", f"DROP TABLE {TABLE}")  # Its applier stops.
    else:
        threading.Thread(target=lab.regent, args=("server", "rebuild", "shop", host.name),
                         kwargs={"seconds": 300}).start()
    sign = Path(host.data, ".regent/new") if step == "copy" else Path(host.path("/var/lib/regent-agent/incomplete"))
    wait_for(f"the rebuild is at step {step}", 120, sign.exists, 0.002)
    host.power_off()
    host.power_on()
    wait_whole(lab)
    assert (job_of(lab, host.name)["kind"], job_of(lab, host.name)["state"]) == ("rebuild", "finished")
    assert not lab.sql(host.name, f"SHOW DATABASES LIKE 'own_{step}'")


def test_backup(lab):
    name = json.loads(regent(lab, "--json", "backup", "take", "shop", "--name", "monday"))["server"]
    regent(lab, "backup", "restore", "shop", name, "monday")


def test_host_with_nothing_but_the_packages_is_added(lab):
    host = WholeHost(lab.site, "db5", 9, MARIADB)
    server = PackagedServer(host, 0)
    os.unlink(host.path("/etc/mysql/mariadb.conf.d/90-lab.cnf"))
    host.write("/etc/systemd/system/mariadb.service.d/regent.conf", LEFT_TO_AGENT)
    host.drive.sync()
    host.power_on()
    lab.start_agent(host)
    wait_for("its agent reports", 30, lambda: "db5" in regent(lab, "agent", "list"), 0.2)
    assert "setup done" in regent(lab, "server", "add", "shop", "db5", server.address)
    assert lab.cluster.follows(server, lab.cluster.server(wait_whole(lab)["master"].name))
    host.power_off()
    host.power_on()
    server.wait_ready()
    assert not server.is_writable()
    lab.cluster.wait_followers(lab.cluster.server(wait_whole(lab)["master"].name), [server])
