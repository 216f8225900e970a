"""regent verify where no account of the managers may read the data: the agents read it."""
import contextlib
import os
import signal
import time

import pytest
import test_verify
from test_verify import TO_LOCK, TO_READ, TO_REPAIR, Lab, Load, damage_three, found, holds_locks, rows_of, scatter

from fixtures import variant
from jepsen.stage.scene import Scene, tail, wait_for

pytestmark = [pytest.mark.only_in_full, pytest.mark.xdist_group("verify_agents")]


@pytest.fixture(scope="module")
def shared(flavour):
    with Scene("verify-agents", flavour=flavour) as scene:
        lab = Lab(scene, grants=())
        lab.agents = lab.stage.add_agents()
        yield lab
        for agent in lab.agents.values():
            agent.stop()
        lab.group.stop()


@pytest.fixture
def lab(shared):
    yield shared
    for agent in shared.agents.values():
        if not agent.is_running():
            agent.start()
    shared.agents.wait_connected()
    shared.master.type("DROP DATABASE lab", "CREATE DATABASE lab")
    shared.verify()
    shared.group.wait_ok("db1")


def stop_agent(lab, name):
    lab.agents[name].stop()
    wait_for("the leader misses it", 10, lambda: not lab.agents.listed()[name]["agent"]["connected"])


def readers_of(agent):
    """Of its children that run no other program, only they have a second thread."""
    pid = agent.process.pid
    children = {int(child): tail(f"/proc/{child}/stat").split()
                for child in tail(f"/proc/{pid}/task/{pid}/children").split()}
    return [child for child, stat in children.items() if stat[1:2] == ["(regent-agent)"] and stat[19] != "1"]


@pytest.mark.both_in_full
@pytest.mark.also_on_8_0
@pytest.mark.on_8_0_in_full
def test_a_difference_is_named_with_the_default_grants(lab):
    lab.fill()
    lab.run("CREATE TABLE loose (v INT)", "INSERT INTO loose VALUES (1), (1)")
    position = lab.master.position()
    assert (lab.verify()["state"], lab.shown()["rows"]) == ("same", 3002)
    expected = damage_three(lab, lab.db3)
    assert found(lab.verify(code=1)) == expected
    assert lab.master.position() == position
    assert f"{TO_REPAIR}; {TO_READ}" in lab.verify("--repair", code=1)["notes"][0]
    wait_for("no reader is left", 10, lambda: not any(map(readers_of, lab.agents.values())))


@pytest.mark.both_in_full
def test_equal_data_under_load_is_the_same(lab):
    lab.fill()
    with Load(lab) as load:
        for _ in range(3):
            assert lab.verify("--table", "lab.t")["state"] == "same"
        assert lab.verify("--table", "lab.log")["state"] == "same"
    assert not load.errors and max(load.took_s) < 1.5, max(load.took_s)


@pytest.mark.both_in_full
@pytest.mark.parametrize("fault", ["agent dies", variant("agent freezes"), variant("leader freezes")])
def test_no_lock_outlasts_a_fault(lab, fault):
    def freeze():
        os.kill(victim, signal.SIGSTOP)
        time.sleep(0.02)  # What was sent has arrived.
        if holds_locks(lab.master):
            return True
        os.kill(victim, signal.SIGCONT)
        return False

    scatter(lab)
    agent = lab.agents["db1"]
    finish = lab.begin()
    victim = wait_for("the agent reads", 20, lambda: readers_of(agent), pause=0.001)[0]
    if fault == "leader freezes":
        victim = int(tail(f"/proc/{test_verify.workers_of(lab)[0]}/stat").rpartition(")")[2].split()[1])
    try:
        wait_for("it is caught with locks", 30, freeze, pause=0.002)
        if fault == "agent dies":
            os.kill(agent.process.pid, signal.SIGKILL)
            agent.process.wait()
        began = time.monotonic()
        lab.master.sql("DELETE FROM lab.t WHERE id % 4 = 0")
        assert time.monotonic() - began < 2.5
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.kill(victim, signal.SIGCONT)
    result = finish()[1]
    assert {d["kind"] for d in result["differences"]} <= {"changed"}, "lost locks prove nothing"
    assert fault != "agent dies" or "agent" in result["left_out"][0]["reason"], result


@pytest.mark.both_in_full
def test_without_grant_and_agent_both_are_named(lab):
    lab.fill(rows_n=5)
    stop_agent(lab, "db3")
    left_out, = lab.verify(code=4)["left_out"]
    assert left_out["server"] == "db3" and TO_READ in left_out["reason"] and "agent" in left_out["reason"]
    stop_agent(lab, "db1")
    text = lab.verify(code=1)["text"]
    assert TO_READ in text and "agent" in text


def test_each_server_is_read_in_the_way_that_it_allows(lab):
    """A repair takes the master's rows, which no agent gives out."""
    def take_back(server):
        lab.damage(server, "REVOKE SELECT, LOCK TABLES ON *.* FROM regent@'%'")

    lab.fill()
    expected = damage_three(lab, lab.db3)
    lab.damage(lab.db3, TO_READ, TO_LOCK, TO_REPAIR)
    result = lab.verify("--repair", code=1)
    assert found(result) == expected and TO_READ in result["notes"][0]
    take_back(lab.db3)
    lab.master.sql(TO_READ, TO_LOCK, logged=False)
    stop_agent(lab, "db1")
    assert found(lab.verify("--repair")) == expected
    assert rows_of(lab.db3, "t") == rows_of(lab.master, "t")
    lab.master.sql("REVOKE SELECT, LOCK TABLES ON *.* FROM regent@'%'", logged=False)
    lab.damage(lab.db3, "REVOKE SELECT, INSERT, DELETE, TRIGGER ON *.* FROM 'regent-control'@'%'")


def test_odd_keys_and_names_and_tables_that_cannot_be_locked(lab):
    lab.run("CREATE TABLE `a``b'c` (k VARCHAR(9), f DOUBLE, v INT, PRIMARY KEY (k, f))",
            "INSERT INTO `a``b'c` VALUES ('', -1e-30, 1), ('ä', 0.5, 2)",
            "CREATE TABLE plain (k VARCHAR(9) PRIMARY KEY, v INT) ENGINE=MyISAM", "INSERT INTO plain VALUES ('', 1)",
            "CREATE TABLE wide (k VARCHAR(700) PRIMARY KEY, v INT)",
            "INSERT INTO wide VALUES " + ",".join(f"(LPAD({i}, 700, 'x'), 0)" for i in range(1900)))
    lab.damage(lab.db2, "UPDATE `a``b'c` SET v = 0 WHERE k = ''", "UPDATE plain SET v = 0",
               "UPDATE wide SET v = 1 WHERE k IN (LPAD(5, 700, 'x'), LPAD(1899, 700, 'x'))")
    assert [d[:3] for d in found(lab.verify(code=1))] == [
        ("db2", f"lab.{table}", "changed") for table in ("a`b'c", "plain", "wide", "wide")]


def test_ddl_meanwhile_is_no_difference(lab):
    test_verify.test_ddl_meanwhile_is_no_difference(lab)


@pytest.mark.mariadb_in_full
def test_a_sequence_that_is_behind(lab):
    lab.run("CREATE SEQUENCE numbers NOCACHE")
    lab.verify()
    lab.master.sql("DO SETVAL(lab.numbers, 50)", logged=False)
    assert {(d["table"], d["kind"]) for d in lab.verify(code=1)["differences"]} == {("lab.numbers", "content")}
