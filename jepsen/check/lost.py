"""S2: the last read of each list has all that was acknowledged or read before it. Only a site failover may
lose writes, and only those that the standby site had not received."""
from jepsen.check.facts import Facts, Key, Transaction, cluster_of
from jepsen.check.finding import Finding, Outcome, count
from jepsen.check.speed import over_ns
from jepsen.record import Fault, Run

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


def _left_unsent(run: Run, fault: Fault, name: int, number: int, witness: Transaction) -> bool:
    move = fault.get("move")
    return (move is not None and "received" in move  # A switchover loses nothing.
            and cluster_of(run, witness.op.server) == move["old"]
            and witness.op.time_ns > fault["began_ns"]  # The harness saw the standby catch up after that.
            and witness.began_ns < over_ns(run, fault)  # Later the old site may be the primary again.
            and str(number) not in move["received"].get(str(name), "").split())


def check(run: Run, facts: Facts) -> Outcome:
    gone = [(name, number, witness) for name, key in facts.keys.items() for number, witness in key.vanished()]
    findings = [_finding(name, facts.keys[name], number, witness) for name, number, witness in gone
                if not any(_left_unsent(run, fault, name, number, witness) for fault in run["faults"])]
    writes_n = sum(writer.op.type == "ok" for key in facts.keys.values() for writer in key.writers.values())
    unread_n = sum(key.final() is None and any(map(key.may_hold, key.writers)) for key in facts.keys.values())
    if not writes_n and not findings:
        return Outcome("No write was acknowledged.", state="unknown")
    summary = f"{count(writes_n, 'write')} acknowledged, {len(findings):,} lost"
    if unsent_n := len(gone) - len(findings):
        summary += f" besides {unsent_n:,} that site failovers left unsent"
    if unread_n:
        return Outcome(f"{summary}, but the final read of {count(unread_n, 'list')} is missing.", findings, "unknown")
    return Outcome(summary + ".", findings)
