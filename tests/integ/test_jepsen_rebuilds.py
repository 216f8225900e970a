"""When the harness, as the operator, has a server rebuilt."""
import json
from types import SimpleNamespace

import pytest

from jepsen import options, rebuilds

REFUSAL = "CLONE would leave out the rows of shop.hits"


class Lab:
    cluster_name, servers, account = "shop", ["db1", "db2", "db3"], SimpleNamespace(database="shop")

    def __init__(self, flavour="mariadb", failures=(), plan=None, **db3):
        self.scene, self.failures, self.done = SimpleNamespace(flavour=flavour), list(failures), []
        servers = [dict(name=name, state="member", reason=None, job=None, differs=False) for name in self.servers]
        servers[2] |= db3
        self.status = json.dumps({"clusters": [dict(master="db1", plan=plan, servers=servers)]})

    def regent(self, *words, seconds):
        if "status" in words:
            return 0, self.status, ""
        self.done.append(" ".join(words))
        return (1, "", self.failures.pop(0)) if self.failures else (0, "", "")

    def sql(self, server, *statements):
        self.done += [f"{server}: {statement}" for statement in statements if statement.startswith("ALTER")]
        return [{"name": "shop.hits", "position": ""}]


@pytest.mark.parametrize("lab, orders_n", [
    (Lab(state="quarantined"), 1), (Lab(differs=True), 1),
    (Lab(reason="broken; run regent server rebuild shop db3"), 1),
    (Lab(state="quarantined", failures=["the donor is busy"]), 2), (Lab(reason="it lags"), 0),
    (Lab(state="quarantined", job={"state": "running"}), 0), (Lab(state="quarantined", plan={"kind": "rejoin"}), 0)])
def test_a_server_that_stays_out_is_rebuilt_once(monkeypatch, lab, orders_n):
    caretaker = rebuilds.Caretaker(lab)
    assert caretaker.tend() is None
    monkeypatch.setattr(rebuilds, "PATIENCE_S", 0)
    assert sum(caretaker.tend() is not None for _ in range(4)) == orders_n
    assert lab.done == ["server rebuild shop db3"] * orders_n


def test_only_tables_that_a_refusal_names_are_converted():
    lab = Lab("mysql", [REFUSAL])
    assert rebuilds.rebuild(lab, "db3", "db1") == ""
    assert lab.done == ["server rebuild shop db3", "db1: ALTER TABLE shop.hits ENGINE=InnoDB",
                        "server rebuild shop db3", "db1: ALTER TABLE shop.hits ENGINE=MyISAM"]
    for lab in (Lab("mysql", ["no space"]), Lab("mariadb", [REFUSAL])):
        assert rebuilds.rebuild(lab, "db3", "db1") and len(lab.done) == 1


@pytest.mark.parametrize("arguments, has_agents, is_helped", [
    ("", False, False), ("--nemesis kill,rebuild", True, False), ("--nemesis relax", True, True),
    ("--workload awkward", True, True)])
def test_only_runs_that_damage_servers_get_help(arguments, has_agents, is_helped):
    o = options.parse(["--local", "mariadb", *arguments.split()])
    assert (options.has_agents(o), options.may_damage(o)) == (has_agents, is_helped)
