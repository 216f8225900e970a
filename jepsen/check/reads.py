"""Each number that was read comes from one append, of a transaction that may have committed, and did so as a whole."""
from collections import Counter
from collections.abc import Iterator

from jepsen.check.facts import Facts, Key, Transaction
from jepsen.check.finding import Finding, Outcome, anomalies, count
from jepsen.record import Run

NAME = "reads"
PROMISE = "No client reads a write that was never made, that was refused, or that was applied twice or in part."


def _strangers(name: int, key: Key) -> Iterator[Finding]:
    possible = set(filter(key.may_hold, key.writers))
    reported = set()
    for reader, seen in key.reads:
        if len(possible.intersection(seen)) == len(seen):
            continue
        for number, times_n in Counter(seen).items():
            if number in reported or (number in possible and times_n == 1):
                continue
            reported.add(number)
            text = f"List {name} on {reader.op.server} has {number}"
            if writer := key.writers.get(number):
                text += f" {times_n} times." if number in possible else ", whose append had failed."
                yield Finding(text, writer.op.time_ns, [writer, reader])
            else:
                yield Finding(text + ", which no client has appended.", reader.op.time_ns, [reader])


def _halves(facts: Facts, writer: Transaction) -> Iterator[Finding]:
    lists = {number in final: name for kind, name, number in writer.steps()
             if kind == "append" and (final := facts.keys[name].final()) is not None}
    if len(lists) == 2:
        yield Finding(f"A transaction was applied in part: list {lists[True]} has one of its appends, and list "
                      f"{lists[False]} lacks another.", writer.op.time_ns,
                      [writer, *(facts.keys[name].reads[-1][0] for name in lists.values())])


def check(run: Run, facts: Facts) -> Outcome:
    if not facts.reads_n:
        return Outcome("No list was read.", state="unknown")
    findings = [finding for name, key in facts.keys.items() for finding in _strangers(name, key)]
    for transaction in facts.transactions:
        if transaction.op.type not in ("ok", "fail"):
            findings += _halves(facts, transaction)
    return Outcome(f"{count(facts.reads_n, 'read')} of lists, {anomalies(len(findings))}.", findings)
