"""The history as the checkers need it: transactions, and for each list its appends and reads."""
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from jepsen.record import Op, Run


@dataclass(slots=True, eq=False)
class Transaction:
    began_ns: int
    op: Op  # Its completion. If the history ends before that, its invocation: the outcome is unknown.

    def precedes(self, other: "Transaction") -> bool:
        """One of unknown outcome precedes none: it may take effect at any later time."""
        return self.op.type == "ok" and self.op.time_ns < other.began_ns

    def steps(self) -> list[list[Any]]:
        if self.op.f == "transfer":
            return [["append", self.op.value["page"], self.op.value["entry"]]]
        return self.op.value if self.op.f == "txn" else []


@dataclass(slots=True)
class Key:
    writers: dict[int, Transaction] = field(default_factory=dict)  # By the number appended, whatever the outcome.
    reads: list[tuple[Transaction, list[int]]] = field(default_factory=list)  # Acknowledged ones, as they began.

    def final(self) -> list[int] | None:
        return self.reads[-1][1] if self.reads and self.reads[-1][0].op.final else None

    def may_hold(self, number: int) -> bool:
        return number in self.writers and self.writers[number].op.type != "fail"

    def vanished(self) -> Iterator[tuple[int, Transaction]]:
        """Numbers that the last read lacks, each with an earlier transaction that wrote or saw it."""
        if not self.reads:
            return
        last, kept = self.reads[-1]
        for number in sorted(filter(self.may_hold, self.writers.keys() - kept)):
            witnesses = [self.writers[number], *(reader for reader, seen in self.reads if number in seen)]
            witness = next((w for w in witnesses if w.precedes(last)), None)
            if witness:
                yield number, witness


class Facts:
    def __init__(self, ops: list[Op]) -> None:
        self.transactions = _pair(ops)  # As they began.
        self.acknowledged = sorted((t for t in self.transactions if t.op.type == "ok"), key=lambda t: t.op.time_ns)
        self.keys: dict[int, Key] = defaultdict(Key)
        for transaction in self.transactions:
            for kind, key, value in transaction.steps():
                if kind == "append":
                    self.keys[key].writers[value] = transaction
                elif transaction.op.type == "ok":
                    self.keys[key].reads.append((transaction, value or []))
        self.reads_n = sum(len(key.reads) for key in self.keys.values())


def cluster_of(run: Run, server: str | None) -> str:
    """Empty in a record that names no clusters."""
    return next((name for name, servers in run.get("clusters", {}).items() if server in servers), "")


def _pair(ops: list[Op]) -> list[Transaction]:
    transactions = []
    pending = {}
    for op in ops:
        if op.process == "nemesis":
            continue
        if op.type == "invoke":
            pending[op.process] = Transaction(op.time_ns, op)
            transactions.append(pending[op.process])
        else:
            pending.pop(op.process).op = op
    return transactions
