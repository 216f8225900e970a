"""S2: the last read of each list has all that was acknowledged or read before it."""
from jepsen.check.facts import Facts, Key, Transaction
from jepsen.check.finding import Finding, Outcome, count
from jepsen.record import Run

NAME = "lost"
PROMISE = "A write that was acknowledged, or that a client has read, is still there at the end."


def _finding(name: int, key: Key, number: int, witness: Transaction) -> Finding:
    writer, last = key.writers[number], key.reads[-1][0]
    what = f"The append of {number} to list {name}"
    if writer.op.f == "transfer":
        what = "The transfer of {amount} from account {from} to {to} (entry {entry} of list {page})".format_map(
            writer.op.value)
    how = "acknowledged by" if witness is writer else "read on"
    return Finding(f"{what} was {how} {witness.op.server}, and the last read, on {last.op.server}, lacks it.",
                   witness.op.time_ns, [witness, last], lost=witness.op)


def check(run: Run, facts: Facts) -> Outcome:
    findings = [_finding(name, key, *gone) for name, key in facts.keys.items() for gone in key.vanished()]
    writes_n = sum(writer.op.type == "ok" for key in facts.keys.values() for writer in key.writers.values())
    unread_n = sum(key.final() is None and any(map(key.may_hold, key.writers)) for key in facts.keys.values())
    if not writes_n and not findings:
        return Outcome("No write was acknowledged.", state="unknown")
    summary = f"{count(writes_n, 'write')} acknowledged, {len(findings):,} lost"
    if unread_n:
        return Outcome(f"{summary}, but the final read of {count(unread_n, 'list')} is missing.", findings, "unknown")
    return Outcome(summary + ".", findings)
