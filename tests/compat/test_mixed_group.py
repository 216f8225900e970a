"""A group of a release is upgraded manager by manager, and fails over at each stage: under an old leader with new
followers, under a new leader with old followers, and when all are new. The servers were enrolled by that release, with
accounts that have what its manual grants and no more."""
import json
import subprocess

from jepsen.stage import outage
import pytest
from each_release import each_release
from jepsen.stage.cluster import TABLE
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import Failure, binary, wait_for
from released import FIRST, SECOND
from shape import missing
from upgrade import LOG, hand_to, replace, says, wait_version

NEW = "regentd"


class Mixed(Stage):
    """Five servers, so that three masters in a row can die. 'old': the manager of the release."""

    def __init__(self, scene, release, servers_n=5):
        super().__init__(scene, servers_n=servers_n)
        self.release = release
        self.old = release.program("regentd")
        self.cluster.accounts = release.accounts(self.scene.flavour)
        for server in self.cluster.servers:
            server.append_option("sync_relay_log=1")  # The releases require it.
        self.group.client = release.program("regent")
        self.group.has_priority = True
        for m in self.group.managers:
            m.program = self.old
            m.write_config(log=LOG)

    def set_up(self, **file):
        self.cluster.start()
        self.group.start()
        wait_version(self.group, self.release.version)  # Else chance decides by which rules the cluster enrols.
        self.group.add_cluster(self.cluster.file(**file))
        self.group.wait_ok(self.cluster.master.name)

    def replace(self, manager, program):
        replace(self.group, manager, program)

    def fail_over(self, leader, programs):
        """Kills the master under that leader; another server must take writes, and the rest follow it."""
        assert [m.program for m in self.group.managers] == programs
        hand_to(self.group, leader)
        self.write(20)
        dead = self.cluster.server(self.group.status_now()["master"])
        dead.kill()
        status = self.group.wait_cluster(lambda c: c["master"] not in (dead.name, None) and not c["plan"],
                                         f"{dead.name} is replaced")
        self.write(20)
        master = self.cluster.server(status["master"])
        self.cluster.check(master)
        assert self.group.wait_leader() is leader  # It did this itself.
        return master

    def ask(self):
        """What a leader says of a living cluster."""
        calls = (["status"], ["topology"], ["explain", self.cluster.name], ["member", "list"], ["version"])
        return {" ".join(call): json.loads(self.group.regent("--json", *call)[1]) for call in calls}

    def compare_leaders(self, old, new):
        """The new one says all that the old one says."""
        hand_to(self.group, old)
        said = self.ask()
        hand_to(self.group, new)
        wait_for(lambda: f"{new.name} says as much as {old.name}: {missing(said, self.ask())}", 10,
                 lambda: not missing(said, self.ask()), 0.2)

    def check_rows(self, master):
        self.writer.stop()
        secrets = self.cluster.secrets
        rows = outage.read(self.writer.record)
        assert outage.lost(rows, master, secrets["writer"], secrets["writer_password"], TABLE) == []


@pytest.fixture
def mixed(scene, release):
    mixed = Mixed(scene, release)
    try:
        mixed.set_up()
        yield mixed
    except Failure:
        print(mixed.describe())
        raise


@each_release(FIRST, in_full=(SECOND,))
def test_rolling_upgrade_with_failovers(mixed, release):
    m1, m2, m3 = mixed.group.managers
    old = mixed.old
    mixed.replace(m2, NEW)
    mixed.replace(m3, NEW)
    mixed.compare_leaders(m1, m2)
    mixed.fail_over(m1, [old, NEW, NEW])
    # Back, which is allowed until the last one is upgraded.
    mixed.replace(m3, old)
    mixed.group.client = "regent"
    mixed.fail_over(m2, [old, NEW, old])
    mixed.replace(m1, NEW)
    assert says(mixed.group, m2)["group_version"] == release.version
    hand_to(mixed.group, m2)
    code, _, said = mixed.group.regent("limits", "set", "events=2048", manager=m2, check=False)
    assert (code == 1 and "version 2" in said) if release is FIRST else code == 0, said
    mixed.replace(m3, NEW)
    newest = says(mixed.group, m2)["speaks"][1]
    assert newest >= SECOND.version
    wait_version(mixed.group, newest)
    master = mixed.fail_over(m3, [NEW, NEW, NEW])
    mixed.check_rows(master)
    agree(mixed)


def agree(mixed):
    """The states that old and new managers made of the same log are the same, byte by byte."""
    mixed.group.stop()
    done = subprocess.run([binary("regent"), "log", "check", *(m.data_dir for m in mixed.group.managers)],
                          capture_output=True, text=True, check=False)
    assert done.returncode == 0 and "logs agree" in done.stdout, done.stdout + done.stderr
