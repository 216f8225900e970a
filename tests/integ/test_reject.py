"""The agent of an acker rejects new connections to a silent master, and the failover does not depend on that."""
import os
import signal

import pytest
from jepsen.lab.lan import LanStage
from jepsen.nemesis import namespaces
from jepsen.stage.scene import wait_for


@pytest.fixture
def stage(scene):
    if reason := namespaces.missing():
        pytest.skip(reason)
    stage = LanStage(scene, servers_n=3)
    stage.set_up(durability="lossless")
    return stage


def said(agent, event):
    return [line for line in agent.log(1000).splitlines() if f"event={event} " in line]


def start_agents(stage, **config):
    agents = stage.add_agents(**config)
    stage.write(100)
    return agents


def replace_master(stage, fault):
    stage.fault(fault)
    stage.wait_replaced()
    stage.write(20)
    stage.thaw()
    assert stage.finish()[2] == []


@pytest.mark.parametrize("fault", ["freeze", pytest.param("cut", marks=pytest.mark.only_in_full)])
def test_only_the_ackers_host_rejects_and_nothing_stays(stage, fault):
    db1, db2, _ = stage.cluster.servers
    agents = start_agents(stage)
    replace_master(stage, fault)
    assert [len(said(agent, "agent.reject")) for agent in agents.values()] == [0, 1, 0], agents.describe()
    assert f"to {db1.host}, port {db1.port}, are rejected" in said(agents["db2"], "agent.reject")[0]
    wait_for("the table is gone", 15, lambda: stage.inside(db2, "nft", "list", "tables").stdout == "", 0.1)
    stage.wait_whole(db2, db1, 60)


@pytest.mark.mariadb_in_full
def test_a_frozen_agent_holds_no_failover_up(stage):
    agent = start_agents(stage)["db2"]
    os.kill(agent.process.pid, signal.SIGSTOP)
    replace_master(stage, "freeze")
    assert not said(agent, "agent.reject")


@pytest.mark.only_in_full
def test_it_can_be_switched_off(stage):
    agents = start_agents(stage, reject_silent_master="false")
    replace_master(stage, "freeze")
    assert not said(agents["db2"], "agent.reject")
