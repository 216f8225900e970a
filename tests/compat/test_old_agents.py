"""Agents of a release work beside new managers. Then a new agent takes over the directories of each."""
import json
import subprocess

import pytest
from each_release import each_release
from jepsen.stage.agents import Agents
from jepsen.stage.scene import Failure, binary, wait_for
from released import SECOND
from test_mixed_group import NEW, Mixed, agree
from upgrade import hand_to, says, wait_version


class WithAgents(Mixed):
    def __init__(self, scene, release):
        super().__init__(scene, release, servers_n=3)

    def set_up(self):
        super().set_up(durability="lossless")
        for server in self.cluster.servers:  # Else the released agent cannot copy from MariaDB 11.4 without TLS.
            server.append_option(f"[client]\nssl_verify_server_cert=0\n[{server.dialect.OPTION_GROUP}]")
        self.agents = Agents(self.group, self.cluster.servers)
        for agent in self.agents.values():
            agent.program = self.release.program("regent-agent")
        self.agents.start()
        self.write(20)

    def upgrade_managers(self):
        for manager in self.group.managers:
            if manager.program != NEW:
                self.replace(manager, NEW)
        self.group.client = "regent"
        wait_version(self.group, says(self.group, self.group.managers[0])["speaks"][1])
        self.agents.wait_connected()

    def replace_agent(self, name, program):
        """Its mysqld goes on running, and the next agent knows it."""
        agent = self.agents[name]
        pid = agent.mysqld.pid
        agent.stop()
        agent.program = program
        agent.start()
        version = subprocess.check_output([binary(program), "--version"], text=True).split()[1]
        wait_for(lambda: f"the next agent of {name} reports its mysqld: {self.report(name)}", 30,
                 lambda: self.report(name).get("version") == version and self.report(name).get("mysqld_runs"), 0.1)
        assert agent.mysqld.pid == pid

    def report(self, name):
        return self.agents.listed().get(name, {}).get("agent", {})

    def job(self, *words):
        done = json.loads(self.group.regent("--json", *words, seconds=120)[1])
        assert done["state"] == "finished", done

    def verify(self):
        return json.loads(self.group.regent("--json", "verify", "shop", check=False, seconds=90)[1])["verification"]

    def wait_ok(self, master):
        self.group.wait_cluster(lambda c: c["state"] == "ok" and c["master"] == master and not c["plan"]
                                and {master, *c["ackers"]} == {"db1", "db2"}, f"all is in place under {master}", 60)

    def end(self, master):
        self.wait_ok(master)
        self.write(10)
        assert self.finish_under(self.cluster.server(master)) == []
        for agent in self.agents.values():
            agent.stop()
        agree(self)


@pytest.fixture
def stage(scene, release):
    stage = WithAgents(scene, release)
    try:
        stage.set_up()
        yield stage
    except Failure:
        print(stage.describe())
        raise


@each_release(SECOND)
def test_upgrade_of_managers_and_agents(stage):
    m2 = stage.group.managers[1]
    db1, _, db3 = stage.cluster.servers
    stage.job("backup", "take", "shop", db3.name, "--name", "monday")
    stage.replace(m2, NEW)
    hand_to(stage.group, m2)
    stage.agents.wait_connected()
    db1.kill()  # A new leader among old managers replaces it, and an old agent starts it again.
    stage.wait_ok("db2")
    stage.upgrade_managers()
    assert "no agent can" in stage.verify()["text"]
    stage.job("server", "restart", "shop", db3.name)
    for name in stage.agents:
        stage.replace_agent(name, "regent-agent")
    # It ends a mysqld that the old agent has started, and reads the backup that the old agent has taken.
    stage.job("backup", "restore", "shop", db3.name, "monday")
    stage.end("db2")


@each_release(in_full=(SECOND,))
def test_restart_by_a_client_of_the_other_release(stage):
    old_client, stage.group.client = stage.group.client, "regent"
    assert old_client != "regent"
    stage.job("server", "restart", "shop", "db1")
    stage.wait_ok("db2")
    stage.upgrade_managers()
    stage.group.client = old_client
    stage.job("server", "restart", "shop", "db3")
    stage.group.client = "regent"
    stage.end("db2")


@each_release(in_full=(SECOND,))
@pytest.mark.mariadb_in_full
def test_copies_between_old_and_new_agents(stage):
    stage.upgrade_managers()
    for new in ("db1", "db3"):  # The donor, then the receiver.
        stage.replace_agent(new, "regent-agent")
        stage.job("server", "rebuild", "shop", "db3", "--from", "db1")
        stage.wait_ok("db1")
        stage.replace_agent(new, stage.release.program("regent-agent"))
    stage.end("db1")


@each_release(in_full=(SECOND,))
@pytest.mark.mariadb_in_full
def test_old_agent_restores_for_a_new_leader(stage):
    restore = ("backup", "restore", "shop", "db3", "monday")
    stage.upgrade_managers()
    stage.job("backup", "take", "shop", "db3", "--name", "monday")
    assert "its agent is too old to check that" in stage.group.regent(*restore, "--dry-run")[1]
    stage.job(*restore)
    stage.end("db1")
