"""The checkers of the harness on histories of a ring and of a standby site, without servers."""
from typing import Any

import pytest
from test_jepsen_check import add, failures, fault, final, judged, see, txn

from jepsen import options

CLUSTERS = {"east": ["east1", "east2"], "west": ["west1", "west2"]}
EAST, WEST = ("east1", 1), ("west1", 1)
# A fault is repaired 3 s after it began.
SWITCHOVER = fault(1, 1000, move={"old": "east", "new": "west"})
FAILOVER = fault(1, 1000, move={"old": "east", "new": "west", "received": {"1": "7 11"}})
BACK = fault(2, 9000, move={"old": "west", "new": "east"})


def of_sites(faults: list[Any], *transactions: Any) -> Any:
    return judged(*transactions, layout="standby", clusters=CLUSTERS, faults=faults)


@pytest.mark.parametrize(("faults", "writes", "culprit"), [
    ([], [(0, EAST), (5, WEST)], "west1"),
    ([SWITCHOVER], [(500, WEST)], "west1"),  # Before the order.
    ([SWITCHOVER], [(3000, EAST), (5000, WEST)], "west1"),  # It was undone.
    ([SWITCHOVER], [(1500, WEST), (1505, EAST)], "east1"),
    ([FAILOVER], [(1500, WEST), (8000, EAST)], "east1"),  # The old primary returns writable.
    ([SWITCHOVER, BACK], [(1200, EAST), (1500, WEST), (9100, WEST), (9500, EAST)], None)])
def test_only_the_primary_site_acknowledges(faults: list[Any], writes: list[Any], culprit: str | None) -> None:
    found = failures(of_sites(faults, *(txn(at_ms, add(1, at_ms), on=on) for at_ms, on in writes)))
    assert {name: [a["text"].split()[0] for a in found[name]] for name in found} == (
        {"sites": [culprit]} if culprit else {})


def test_a_late_answer_of_the_old_site_is_harmless() -> None:
    assert not failures(of_sites([SWITCHOVER], txn(900, add(1, 1), until=8000, on=EAST), txn(1500, add(1, 2), on=WEST)))


@pytest.mark.parametrize(("move", "at_ms", "number", "on", "is_unsent"), [
    (FAILOVER, 1100, 1, EAST, True),
    (SWITCHOVER, 1100, 1, EAST, False),
    (FAILOVER, 1100, 7, EAST, False),  # The standby had it.
    (FAILOVER, 900, 1, EAST, False),
    (FAILOVER, 1600, 1, WEST, False),
    (FAILOVER, 9600, 1, EAST, False)])
def test_only_unsent_writes_may_be_lost(move: Any, at_ms: int, number: int, on: Any, is_unsent: bool) -> None:
    results = of_sites([move, BACK], txn(at_ms, add(1, number), on=on), txn(1500, add(2, 1), on=WEST),
                       txn(9500, add(2, 2), on=EAST), final(see(1), see(2, 1, 2), on=EAST))
    assert (results["verdict"], list(failures(results))) == (("passed", []) if is_unsent else ("failed", ["lost"]))
    assert ("1 that site failovers left unsent" in results["checks"][0]["summary"]) == is_unsent


@pytest.mark.parametrize(("on", "failed"), [(("east1", 2), []), (EAST, []), (WEST, ["masters"]),
                                            (("west1", 2), ["masters"])])
def test_each_cluster_of_a_ring_has_one_master(on: Any, failed: list[str]) -> None:
    results = judged(txn(0, add(1, 1), on=("west2", 2)), txn(5, add(2, 1), on=on), layout="ring", clusters=CLUSTERS)
    assert list(failures(results)) == failed


@pytest.mark.parametrize(("arguments", "words"), [
    ("--hosts --layout ring", "needs --local"),
    ("--local mysql --layout ring --workload bank", "only the workload append"),
    ("--local mysql --layout ring --nemesis site-failover", "not for --layout ring"),
    ("--local mysql --layout standby --nemesis rebuild", "not for --layout standby"),
    ("--local mysql --nemesis cluster-kill", "not for --layout single")])
def test_refusals(capsys: pytest.CaptureFixture[str], arguments: str, words: str) -> None:
    with pytest.raises(SystemExit):
        options.parse(arguments.split())
    assert words in capsys.readouterr().err
