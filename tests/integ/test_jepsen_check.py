"""The checkers of the harness: each finds what is planted for it, and passes what only looks like it."""
import itertools
import json
import random

import pytest

from jepsen import history
from jepsen.check import judge
from jepsen.record import OPENING_BALANCES, Op

MS = 1_000_000
RUN = dict(workload="append", durability="lossless", timeout_ms=1000, judges_speed=True, ended_ns=60_000 * MS,
           faults=[], events=[], shape_trouble=[], crashes=[], aborted="")


def add(key, number):
    return ["append", key, number]


def see(key, *numbers):
    return ["r", key, list(numbers) or None]


def txn(began_ms, *steps, until=None, outcome="ok", f="txn", on=("db1", 1), is_final=False):
    """The two lines of a transaction. The outcome None: the history ends first."""
    value = list(steps) if f == "txn" else steps[0]
    return [Op(0, at_ms * MS, 0, kind, f, value, *on, final=is_final)
            for at_ms, kind in ((began_ms, "invoke"), (until or began_ms + 1, outcome)) if kind]


def final(*steps, **more):
    return txn(59_000, *steps, **{"is_final": True, "on": ("db2", 9), **more})


def judged(*transactions, **run):
    for process, lines in enumerate(transactions):
        for op in lines:
            op.process = process
    ops = sorted(itertools.chain(*transactions), key=lambda op: op.time_ns)
    for index, op in enumerate(ops):
        op.index = index
    return json.loads(json.dumps(judge({**RUN, **run}, ops)))


def failures(results):
    return {check["name"]: check["anomalies"] for check in results["checks"] if check["state"] == "failed"}


def fault(number, began_ms, effect="master-killed", **more):
    return {**dict(number=number, nemesis="kill", role="master", victim="db1", effect=effect, began_ns=began_ms * MS,
                   ended_ns=(began_ms + 1000) * MS, repaired_ns=(began_ms + 3000) * MS, overlaps=False, trouble=""),
            **more}


def sound():
    return [txn(0, add(99, 1)), final(see(99, 1))]


# The checker, words of its text, the transactions that show it, the history.
PLANTED = {
    "lost": ("lost", "acknowledged by db1", [0, 2], [txn(0, add(1, 1)), txn(5, add(1, 2)), final(see(1, 2))]),
    "lost with its list": ("lost", "lacks it", [0, 1], [txn(0, add(1, 1)), final(see(1))]),
    "lost before an early end": ("lost", "lacks it", [0, 1], [txn(0, add(1, 1)), txn(5, see(1))]),
    "read, then gone": ("lost", "read on db1", [1, 3], [
        txn(0, add(1, 1), outcome="info"), txn(5, see(1, 1)), txn(9, add(1, 2)), final(see(1, 2))]),
    "never written": ("reads", "no client", [1], [txn(0, add(1, 1)), txn(5, see(1, 1, 7)), final(see(1, 1, 7))]),
    "failed": ("reads", "had failed", [0, 1], [txn(0, add(1, 1), outcome="fail"), final(see(1, 1))]),
    "twice": ("reads", "2 times", [0, 1], [txn(0, add(1, 1)), final(see(1, 1, 1))]),
    "half": ("reads", "in part", [0, 1], [txn(0, add(1, 1), add(2, 1), outcome="info"), final(see(1, 1), see(2))]),
    "two orders": ("order", "disagree", [2, 3], [
        txn(0, add(1, 1)), txn(0, add(1, 2)), txn(5, see(1, 2, 1)), final(see(1, 1, 2))]),
    "against the clock": ("order", "began", [0, 1, 2], [txn(0, add(1, 1)), txn(5, add(1, 2)), final(see(1, 2, 1))]),
    "stale read": ("order", "began", [0, 1], [txn(0, add(1, 1)), txn(5, see(1)), final(see(1, 1))]),
    "read of the future": ("order", "began", [0, 1], [txn(0, see(1, 1)), txn(5, add(1, 1)), final(see(1, 1))]),
    "gone for a while": ("order", "began", [0, 1, 2], [
        txn(0, add(1, 1), outcome="info"), txn(5, see(1, 1)), txn(9, see(1)), final(see(1, 1))]),
    "ww cycle": ("order", "no order", [0, 1, 2], [
        txn(0, add(1, 1), add(2, 1)), txn(0, add(1, 2), add(2, 2)), final(see(1, 1, 2), see(2, 2, 1))]),
    "wr cycle": ("order", "no order", [0, 1], [txn(0, add(1, 1), see(2, 1)), txn(0, add(2, 1), see(1, 1))]),
    "write skew": ("order", "no order", [0, 1], [
        txn(0, see(2), add(1, 1)), txn(0, see(1), add(2, 1)), final(see(1, 1), see(2, 1))]),
    "own append missed": ("order", "its own", [0], [txn(0, add(1, 1), see(1)), final(see(1, 1))]),
    "own appends swapped": ("order", "reverse", [0, 1], [txn(0, add(1, 1), add(1, 2)), final(see(1, 2, 1))]),
    "old master": ("masters", "2 transactions in epoch 1", [0, 1], [
        txn(0, add(1, 1), on=("db2", 2)), txn(5, add(2, 1)), txn(9, add(2, 2))]),
    "one epoch": ("masters", "Both db1 and db2", [0, 1], [txn(0, add(1, 1)), txn(5, add(2, 1), on=("db2", 1))]),
}

HARMLESS = {
    "unknown, absent": [txn(0, add(1, 1), outcome="info"), final(see(1))],
    "unknown, late": [txn(0, add(1, 1), outcome="info"), txn(5, see(1), add(1, 2)), final(see(1, 2, 1))],
    "never answered": [txn(0, add(1, 1), outcome=None), txn(0, add(1, 2), outcome=None), final(see(1, 2))],
    "failed, absent": [txn(0, add(1, 1), outcome="fail"), final(see(1))],
    "read without acknowledgement": [txn(0, see(1, 7), outcome="info"), final(see(1))],
    "concurrent": [txn(0, add(1, 1), until=9), txn(5, see(1), add(1, 2)), final(see(1, 2, 1))],
    "late answer": [txn(0, add(1, 1), until=9000), txn(5, add(1, 2), on=("db2", 2)), final(see(1, 1, 2))],
    "master again": [txn(5, add(1, 1), on=("db2", 2)), txn(9, add(1, 2), on=("db1", 3)), final(see(1, 1, 2))],
    "old master without answer": [txn(5, add(1, 1), on=("db2", 2)), txn(9, add(1, 2), outcome="info"),
                                  final(see(1, 1))],
}


@pytest.mark.parametrize("name", PLANTED)
def test_a_planted_anomaly_is_found_once(name):
    checker, words, shown_by, transactions = PLANTED[name]
    results = judged(*transactions)
    assert (results["verdict"], results["anomalies_n"], results["lost_n"]) == ("failed", 1, checker == "lost")
    [anomaly] = failures(results)[checker]
    assert words in anomaly["text"]
    assert anomaly["ops"] == [transactions[i][1].index for i in shown_by]


@pytest.mark.parametrize("name", HARMLESS)
def test_a_look_alike_passes(name):
    assert judged(*sound(), *HARMLESS[name])["verdict"] == "passed"


def has_serial_order(transactions):
    for order in itertools.permutations(transactions):
        if any(later[1].time_ns < earlier[0].time_ns for earlier, later in itertools.combinations(order, 2)):
            continue
        lists = {0: [], 1: []}
        for kind, key, value in (step for lines in order for step in lines[1].value):
            if kind == "append":
                lists[key].append(value)
            elif lists[key] != (value or []):
                break
        else:
            return True
    return False


def test_the_verdict_agrees_with_a_search_of_all_orders():
    passed_n = 0
    for seed in range(1500):
        dice, lists, steps = random.Random(seed), {0: [], 1: []}, [[], [], [], []]
        for number in range(7):
            key, own = dice.randrange(2), dice.choice(steps)
            if number == 0 or dice.random() < 0.5:
                lists[key].append(number)
                own.insert(0 if dice.random() < 0.1 else len(own), add(key, number))
            else:
                own.append(see(key, *lists[key]))
        transactions = [txn(at := dice.randrange(10), *own, until=at + dice.randint(1, 20)) for own in steps if own]
        transactions.append(final(see(0, *lists[0]), see(1, *lists[1])))
        is_serial = has_serial_order(transactions)
        assert judged(*transactions)["verdict"] == ("passed" if is_serial else "failed"), seed
        passed_n += is_serial
    assert 200 < passed_n < 1300


@pytest.mark.parametrize("words, transactions, run", [
    ("No write", [], {}),
    ("No write", [txn(0, add(1, 1), outcome="info"), final(see(1, 1))], {}),
    ("final read of 1 list", [*sound(), txn(0, add(1, 1)), txn(5, see(1, 1))], {}),
    ("final read of 1 list", [txn(0, add(1, 1)), final(see(1), outcome="info")], {}),
    ("balances", sound(), {"workload": "bank"}),
    ("interrupted", sound(), {"aborted": "interrupted"}),
])
def test_too_little_never_passes(words, transactions, run):
    results = judged(*transactions, **run)
    assert results["verdict"] == "unknown" and words in results["summary"]


@pytest.mark.parametrize("outcome, ledger, between, at_end, failed", [
    ("ok", [1], (8, 18), (8, 18), []),
    ("info", [1], (13, 13), (8, 18), []),
    ("info", [], (13, 13), (13, 13), []),
    ("ok", [], (8, 18), (13, 13), ["lost"]),
    ("ok", [1], (8, 13), (8, 18), ["bank"]),
    ("ok", [1], (8, 18), (3, 23), ["bank"]),
    ("fail", [1], (8, 18), (8, 18), ["reads"]),
])
def test_bank(outcome, ledger, between, at_end, failed):
    transfer = txn(0, {"from": 0, "to": 1, "amount": 5, "page": 2, "entry": 1}, f="transfer", outcome=outcome)
    results = judged(*sound(), transfer, txn(5, OPENING_BALANCES | dict(enumerate(between)), f="read"),
                     final(OPENING_BALANCES | dict(enumerate(at_end)), f="read"), final(see(2, *ledger)),
                     workload="bank")
    assert (results["verdict"], list(failures(results))) == ("failed" if failed else "passed", failed)


def events(*lines):
    return [dict(time_ns=at_ms * MS, kind=kind, text=text) for at_ms, kind, text in lines]


FAILOVERS = events(
    (200, "plan.begin", "failover 50 begins: db3 to be master of epoch 4 in place of db1; verdict gone"),
    (210, "plan.failed", "failover 50 failed at step promote: db3 is gone"),
    (220, "plan.begin", "failover 52 begins: db4 to be master of epoch 5 in place of db1; verdict gone"),
    (230, "plan.step", "failover 52: open is done, repoint begins; db2 is master of epoch 5; lossless since 0-2-5"),
    (240, "plan.done", "failover 52: done"))
DEGRADED = events((110, "reign.degraded", "epoch 3 of shop continues without an acker: a write may be lost"))
PROVEN = events((120, "reign.proven", "epoch 3 of db1 is lossless since 0-1-4"))


@pytest.mark.parametrize("before, warnings", [([], []), (DEGRADED, DEGRADED), (DEGRADED + PROVEN, [])])
def test_a_loss_points_at_its_plan(before, warnings):
    results = judged(txn(150, add(1, 1), on=("db1", 3)), final(see(1)), faults=[fault(7, 100), fault(8, 9000)],
                     events=before + FAILOVERS, durability="prefer-lossless")
    [anomaly] = failures(results)["lost"]
    assert anomaly["cause"].startswith("Acknowledged by db1 in epoch 3, during fault 7 (kill, db1); failover 52 opened "
                                       "db2 in epoch 5 without it.")
    assert ("unprotected" in anomaly["cause"]) == bool(warnings)
    assert (anomaly["fault"], anomaly["events"]) == (7, warnings + FAILOVERS[2:])
    assert [(span["name"], span["ended_ns"], span["failed"]) for span in results["plans"]] == [
        ("failover 50", 210 * MS, True), ("failover 52", 240 * MS, False)]


def test_many_losses_do_not_hide_a_later_one():
    results = judged(*(txn(at, add(1, at)) for at in [*range(100, 200), 9500]), final(see(1)),
                     faults=[fault(1, 100), fault(2, 9000)])
    assert (results["lost_n"], [anomaly["fault"] for anomaly in failures(results)["lost"]]) == (101, [1, 1, 1, 2])


@pytest.mark.parametrize("run", [{"faults": [fault(1, 100, repaired_ns=None, trouble="the reason")]},
                                 {"shape_trouble": ["the reason"]}, {"crashes": ["the reason"]}])
def test_healing(run):
    results = judged(*sound(), **run, events=FAILOVERS)
    [anomaly] = failures(results)["healing"]
    assert (results["verdict"], results["anomalies_n"]) == ("failed", 0) and "the reason" in anomaly["text"]
    assert ("failover 50 (failed), failover 52" in anomaly["cause"]) == ("faults" in run)


def paced(effect, outages_ms, overlaps=False, pauses_ms=(), **run):
    """An acknowledgement every 20 ms, which is the allowance then."""
    faults = [fault(i + 1, 1000 + 5000 * i, effect, overlaps=overlaps) for i in range(len(outages_ms))]
    gaps = [range(1000 + 5000 * i, 1000 + 5000 * i + outage_ms) for i, outage_ms in enumerate(outages_ms)]
    gaps += itertools.starmap(range, pauses_ms)
    times = sorted({at for at in range(20, 16_000, 20) if not any(at in gap for gap in gaps)} | {g.stop for g in gaps})
    return judged(*(txn(at - 1, add(1, at)) for at in times), final(see(1, *times)), faults=faults, **run)


@pytest.mark.parametrize("effect, budget_ms", [
    ("master-killed", 120), ("master-silent", 1300), ("switchover", 50), ("master-and-leader", 1120),
    ("acker-killed", 500), ("acker-silent", 1500), ("none", 120)])
def test_the_median_outage_is_bounded(effect, budget_ms):
    bound_ms = budget_ms + 20
    results = paced(effect, [30, bound_ms, 3500])
    assert (results["verdict"], results["outages_ms"]) == ("passed", [30, bound_ms, 3500])
    assert [(f["outage_ms"], f["repair_ms"]["p50"], f["bound_ms"]) for f in results["figures"]] == [
        ({"p50": bound_ms, "max": 3500}, 2000, bound_ms)]
    assert paced(effect, [30, bound_ms + 1, 3500])["verdict"] == "slow"


def test_mysql_has_its_own_budget():
    assert [paced("master-killed", [ms] * 3, flavour="mysql")["verdict"] for ms in (370, 371)] == ["passed", "slow"]


def test_outages_that_no_budget_bounds():
    for results in (paced("other", [900] * 3), paced("none", [900] * 2), paced("none", [900] * 3, overlaps=True),
                    paced("none", [900] * 3, judges_speed=False)):
        assert results["verdict"] == "passed" and results["checks"][-1]["state"] != "ok"
    with pytest.raises(ValueError, match="the effect 'odd'"):
        paced("odd", [30])


def test_text_stays_text_in_the_history(tmp_path):
    text = 'a "b" \\ \n ü}, :epoch 3 nil'
    record = history.History(tmp_path / "h")
    record.nemesis(text, text)
    record.client(0, "invoke", "txn", [add(1, 2), see(1), see(3, 4, 5)], server=text, error=text)
    record.close()
    first, second = history.read(tmp_path / "h")
    assert [first.f, first.value, second.server, second.error, second.epoch] == [text] * 4 + [None]
    assert ":f :txn, :value [[:append 1 2] [:r 1 nil] [:r 3 [4 5]]], " in (tmp_path / "h").read_text()


@pytest.mark.parametrize("old, new, words", [
    ("]]}", "", "not an operation"), (":ok", ":\xff", "not an operation"), (":append 1", ":append", "no value"),
    (":index 1", ":index 2", "1 is due"), (":time 6", ":time 4", "time is before"),
    (":process 0", ":process 1", "not begun"), (":ok", ":invoke", "before its last one")])
def test_a_bad_history_is_refused_with_its_line(tmp_path, old, new, words):
    line = "{:index %d, :time %d, :process 0, :type :%s, :f :txn, :value [[:append 1 2]]}\n"
    (tmp_path / "h").write_text(line % (0, 5, "invoke") + (line % (1, 6, "ok")).replace(old, new), encoding="latin-1")
    with pytest.raises(ValueError, match=f"/h:2: .*{words}"):
        history.read(tmp_path / "h")


def test_a_late_ok_points_at_the_plan_that_released_it():
    closing = events((300, "plan.begin", "close 60 begins: make db1 read-only"), (900, "plan.done", "close 60: done"))
    results = judged(txn(400, add(1, 1), on=("db1", 3)), final(see(1)), events=FAILOVERS + closing)
    [anomaly] = failures(results)["lost"]
    assert anomaly["cause"].endswith("during close 60: make db1 read-only.") and anomaly["events"][-2:] == closing
