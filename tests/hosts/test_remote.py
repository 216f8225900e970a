"""`jepsen/run --cluster` over SSH, on whole hosts that hold a deployment. `make test-hosts`."""
import json
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

import pytest

sys.path.insert(0, os.path.abspath(os.path.join(__file__, "../../..")))

from deploy.demo.deploy.bare_hosts import FIVE_HOSTS, BareHosts  # noqa: E402
from jepsen import shape  # noqa: E402
from jepsen.lab import base  # noqa: E402
from jepsen.lab.hosts import HostsLab, packages_for  # noqa: E402
from jepsen.lab.hosts_site import Site  # noqa: E402
from jepsen.lab.remote import REMOVAL  # noqa: E402
from jepsen.lab.remote_faults import LASTS_MAX_S  # noqa: E402
from jepsen.lab.remote_ssh import MARKER  # noqa: E402
from jepsen.stage.scene import ROOT, Scene, binary, tail, wait_for  # noqa: E402

SUDO_HOSTS = ("db2", "m2")  # The others let root in.
ONE_ON_MASTER = ("--cycles", "1", "--seed", "2")
# What a fault leaves on a host.
TRACES = ("nft list tables | sed -n /jepsen/p; systemctl list-units --all --plain --no-legend 'regent-jepsen-*'; "
          "ps -eo stat,comm | sed -n /^T/p")
PAST_FAULTS = "journalctl | grep 'regent-jepsen-.*service'; true"
OWN = ("SELECT schema_name FROM information_schema.schemata WHERE schema_name LIKE '%jepsen%' "
       "UNION ALL SELECT user FROM mysql.user WHERE user LIKE '%jepsen%'")


def open_ssh(lab):
    """Writes the configuration of ssh."""
    scene = lab.scene
    for key in "user-key", "host-key":
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", scene.path(key)], check=True)
    for name, host in lab.hosts.items():
        host.put(scene.path("user-key.pub"), "/etc/ssh/keys")
        host.put(scene.path("host-key"), "/etc/ssh/host-key", 0o600)
        if name in SUDO_HOSTS:
            host.run("useradd", "--create-home", "--password=*", "admin")
            host.write("/etc/sudoers.d/admin", "admin ALL=(ALL) NOPASSWD: ALL\n", 0o440)
            host.write("/home/admin/.bashrc", "echo Welcome\n")
        host.run("systemd-run", "--property=RuntimeDirectory=sshd", "--property=Type=notify", "/usr/sbin/sshd", "-D",
                 "-h", "/etc/ssh/host-key", "-o", "AuthorizedKeysFile=/etc/ssh/keys")
    scene.write("known", "* " + tail(scene.path("host-key.pub")))
    scene.write("ssh.conf", "".join(f"Host {name}\nHostName {host.address}\n" for name, host in lab.hosts.items())
                + f"Host {' '.join(SUDO_HOSTS)}\nUser admin\nHost *\nIdentityFile {scene.path('user-key')}\n"
                + f"IdentityAgent none\nUserKnownHostsFile {scene.path('known')}\n")


@pytest.fixture(scope="module")
def shared_lab():
    with Scene("remote") as scene:
        site = Site(scene)
        site.call("base", site.suite, "openssh-server", "sudo", *packages_for(binary("regent")), seconds=1800)
        lab = HostsLab(scene, "lossless", None, fakes_clocks=False, has_agents=True)
        lab.start()
        for name in base.MANAGERS:
            host = lab.hosts[name]
            host.put(binary("regent"), "/usr/bin/regent", 0o755)
            # As packaged, a manager that was shut down stays down.
            host.run("sh", "-ec", "sed -i /^Restart/d /etc/systemd/system/regentd.service.d/lab.conf; "
                                  "systemctl daemon-reload")
        open_ssh(lab)
        yield lab


@pytest.fixture
def lab(shared_lab):
    """Each test begins with marked hosts and a whole cluster."""
    for host in shared_lab.hosts.values():
        host.write(MARKER, "shop\n")
    wait_master(shared_lab)
    yield shared_lab
    for child in list(shared_lab.scene.children):
        shared_lab.scene.end(child, signal.SIGTERM, 120)


def wait_master(lab):
    trouble = []

    def find_master():
        try:
            return shape.find_roles(lab)["master"][0]
        except shape.Trouble as e:
            trouble[:] = [e]
            return None

    return wait_for(lambda: f"the cluster is whole: {trouble}", 120, find_master, 0.3)


class Run:
    def __init__(self, lab, directory, *arguments, hosts=None, ssh="ssh -F ssh.conf"):
        file, self.out, self._log = directory / "cluster.yaml", directory / "out", lab.scene.log_path("run")
        file.write_text(f"cluster: shop\nhosts: [{', '.join(hosts or lab.hosts)}]\nssh: {ssh}\n")
        Path(self._log).unlink(missing_ok=True)
        self.process = lab.scene.spawn("run", [os.path.join(ROOT, "jepsen/run"), "--cluster", file, "--out", self.out,
                                               *arguments], env={"REGENT_TEST_DIR": lab.scene.dir})

    def said(self):
        return tail(self._log, 1000)

    def wait_said(self, words):
        wait_for(lambda: f"the run says '{words}':\n{self.said()}", 120, lambda: words in self.said())

    def passes_each_fault(self):
        """Each of the ten comes once before any comes again."""
        wait_for(self.said, 900, lambda: self.said().count(" repaired: ") >= 10 or self.process.poll() is not None, 0.2)
        self.process.send_signal(signal.SIGINT)
        print(self.ends_with(0, 3))  # This machine may be too busy for the budgets.
        results = json.loads((self.out / "results.json").read_text())
        assert results["ok_n"] > 0 and results["lost_n"] == 0 and len(results["masters"]) > 1
        assert len({figures["nemesis"] for figures in results["figures"] if figures["repaired_n"]}) == 10

    def ends_with(self, *codes):
        assert self.process.wait(600) in codes and "Traceback" not in self.said(), self.said()
        return self.said()


def traces(lab):
    return "".join(f"{name}: {found}\n" for name, host in lab.hosts.items() if (found := host.run("sh", "-c", TRACES)))


def assert_nothing_is_left(lab):
    assert traces(lab) == ""
    wait_master(lab)
    assert [lab.sql(name, OWN) for name in base.SERVERS] == [[]] * len(base.SERVERS)


def state(lab):
    """It differs after any write, restart or fault. An agent's children come and go, such as `mariadbd --version`."""
    return ([lab.sql(name, "SELECT @@gtid_binlog_pos") for name in base.SERVERS], lab.regent("events")[1],
            [host.run("sh", "-c", f"pgrep --parent 1 'regent|mariadbd'; cat {MARKER}; {PAST_FAULTS}")
             for host in lab.hosts.values()])


@pytest.mark.parametrize("flavour", ["mariadb", "mysql"])
def test_hosts_of_regent_deploy(tmp_path, flavour):
    """Two managers share their hosts with servers, and their names. First: the shared lab leaves no way to a mirror."""
    with Scene("remote") as scene:
        hosts = BareHosts(scene, os.environ.get("SUITE", ""), os.environ["DEB"])
        if flavour == "mysql":
            hosts.use_mysql(os.environ.get("TREE", ""))
        hosts.enter()
        for name, _ in FIVE_HOSTS:
            hosts.boot(name)
            hosts.shell(name, f"echo shop >{MARKER}")
        package, answers = scene.path("package"), scene.write("answers.yaml", hosts.answers())
        subprocess.run([binary("regent"), "configure", answers, "--dir", package], check=True)
        subprocess.run(hosts.deploy_command(package), stdin=subprocess.DEVNULL, check=True, timeout=900)
        run = Run(hosts, tmp_path, "--seed", "3", hosts=hosts.addresses.values(), ssh=hosts.ssh)
        run.passes_each_fault()
        assert " (whole hosts: " in run.said()
        assert [hosts.shell(name, TRACES) for name in hosts.addresses] == [""] * 5 and hosts.sql("db1", OWN) == ""
        assert "shop is verified" in hosts.shell("ops", "regent verify-deployment shop")


def test_one_round_of_each_fault(lab, tmp_path):
    run = Run(lab, tmp_path, "--seed", "3", "--workload", "bank")
    run.passes_each_fault()
    assert "NOT tested over SSH: clock, disk-full, slow-disk, member, rebuild, relax, power" in run.said()
    record = json.loads((run.out / "run.json").read_text())
    assert record["events"] and all(-1e9 < event["time_ns"] < record["ended_ns"] for event in record["events"])
    assert "regentd" in (run.out / "log/m2.log").read_text() and (run.out / "report.html").exists()
    assert_nothing_is_left(lab)


def test_refusals_change_nothing(lab, tmp_path):
    os.unlink(lab.hosts["db3"].path(MARKER))
    lab.hosts["m2"].write(MARKER, "another\n")
    before = state(lab)
    said = Run(lab, tmp_path).ends_with(2)
    assert "no marker for shop on db3, m2." in said and f"\n    echo shop >{MARKER}\n" in said
    assert state(lab) == before
    lab.hosts["m2"].write(MARKER, "shop\n")
    before = state(lab)
    others = [name for name in lab.hosts if name != "db3"]
    assert "the server db3 at 10.77.0.3:3306 is on none of the hosts" in Run(lab, tmp_path, hosts=others).ends_with(2)
    assert "nobody@db1 gives no shell of root" in Run(lab, tmp_path, hosts=["nobody@db1"]).ends_with(2)
    assert "is that host twice" in Run(lab, tmp_path, hosts=["db1", "root@db1"]).ends_with(2)
    assert state(lab) == before and not (tmp_path / "out").exists()


def remove_as_told(lab, said):
    lab.sql(wait_master(lab), *re.search(r"^    (DROP .*);$", said, re.M)[1].split("; "))


@pytest.mark.parametrize("nemesis, trace", [("partition", "table inet"), ("pause", "mariadbd")])
def test_hosts_heal_after_the_harness_is_killed(lab, tmp_path, nemesis, trace):
    run = Run(lab, tmp_path, "--nemesis", nemesis, *ONE_ON_MASTER)
    run.wait_said("fault 1: ")
    lab.scene.end(run.process, signal.SIGKILL)
    assert "(master)" in run.said() and trace in traces(lab)
    for host in lab.hosts.values():
        host.run("systemctl", "daemon-reload")  # As an upgrade of any package does.
    wait_for(lambda: f"the hosts undo:\n{traces(lab)}", LASTS_MAX_S + 10, lambda: not traces(lab), 0.5)
    wait_master(lab)
    (tmp_path / "next").mkdir()
    said = Run(lab, tmp_path / "next").ends_with(2)
    assert "another run is at work, or one was killed" in said
    remove_as_told(lab, said)
    assert_nothing_is_left(lab)


def test_manager_that_was_shut_down_returns_without_the_harness(lab, tmp_path):
    run = Run(lab, tmp_path, "--nemesis", "leader", "--seed", "2")
    run.wait_said("(leader) is shut down")
    lab.scene.end(run.process, signal.SIGKILL)
    wait_for(lambda: f"the hosts undo:\n{traces(lab)}", 10, lambda: not traces(lab), 0.5)
    lab.sql(wait_master(lab), *REMOVAL)
    assert_nothing_is_left(lab)


def test_run_that_is_ended_in_a_fault_tidies_up(lab, tmp_path):
    run = Run(lab, tmp_path, "--nemesis", "pause", *ONE_ON_MASTER)
    run.wait_said("fault 1: ")
    run.process.terminate()
    assert "ended by SIGTERM" in run.ends_with(2)
    assert_nothing_is_left(lab)


def test_host_that_loses_its_marker_gets_no_fault(lab, tmp_path):
    master = lab.hosts[wait_master(lab)]
    journal = master.run("sh", "-c", PAST_FAULTS)
    run = Run(lab, tmp_path, "--nemesis", "kill", *ONE_ON_MASTER)
    wait_for(run.said, 60, lambda: ":ok" in tail(run.out / "history.edn"))
    os.unlink(master.path(MARKER))
    said = run.ends_with(2)
    assert f"{master.name} has no marker for shop" in said and "are LEFT" in said and "fault 1" not in said
    assert master.run("sh", "-c", PAST_FAULTS) == journal
    remove_as_told(lab, said)


def test_crash_of_a_manager_fails_the_run(lab, tmp_path):
    run = Run(lab, tmp_path, "--nemesis", "slow-net", *ONE_ON_MASTER)
    run.wait_said("fault 1: ")
    lab.hosts["m3"].signal(signal.SIGABRT)
    assert re.search("A manager crashed: m3: .*ABRT", run.ends_with(1))
    assert_nothing_is_left(lab)
