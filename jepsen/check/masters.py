"""S1: an epoch has one master, and an old master acknowledges nothing that began after a newer one had acknowledged.

The time of an answer proves nothing: a frozen server may answer much later for a commit that its acker had in time.
If such an answer is false, the write is lost, and is reported as that.
"""
from collections.abc import Iterator

from jepsen.check.facts import Facts, Transaction, cluster_of
from jepsen.check.finding import Finding, Outcome, anomalies, count
from jepsen.record import Run, Span

NAME = "masters"
PROMISE = "Two servers never acknowledge writes as master at the same time."

Reigns = dict[tuple[int, str], list[Transaction]]


def _reigns(facts: Facts) -> Reigns:
    """The transactions of each epoch and server, as they were acknowledged."""
    reigns: Reigns = {}
    for transaction in facts.acknowledged:
        if transaction.op.epoch is not None and transaction.op.server is not None:
            reigns.setdefault((transaction.op.epoch, transaction.op.server), []).append(transaction)
    return reigns


def _rivals(reigns: Reigns) -> Iterator[Finding]:
    firsts: dict[int, Transaction] = {}
    for (epoch, server), transactions in reigns.items():
        first = firsts.setdefault(epoch, transactions[0])
        if first.op.server != server:
            yield Finding(f"Both {first.op.server} and {server} acknowledged writes in epoch {epoch}.",
                          transactions[0].op.time_ns, [first, transactions[0]])


def _survivors(reigns: Reigns) -> Iterator[Finding]:
    newer: dict[str, Transaction] = {}  # Each server's first acknowledgement in the epochs above.
    for (epoch, server), transactions in sorted(reigns.items(), reverse=True):
        heir = min((t for name, t in newer.items() if name != server and t.op.epoch != epoch),
                   key=lambda t: t.op.time_ns, default=None)
        if heir and (late := list(filter(heir.precedes, transactions))):
            yield Finding(f"{server} acknowledged {count(len(late), 'transaction')} in epoch {epoch} that began after "
                          f"{heir.op.server} had acknowledged one in epoch {heir.op.epoch}.", late[0].op.time_ns,
                          [heir, late[0]], stale=late[0].op)
        newer[server] = min(transactions[0], newer.get(server, transactions[0]), key=lambda t: t.op.time_ns)


def spans(facts: Facts) -> list[Span]:
    """From the first answer to the last invocation: a late answer does not make a reign look longer."""
    return [Span(name=server, began_ns=transactions[0].op.time_ns,
                 ended_ns=max(transactions[0].op.time_ns, max(t.began_ns for t in transactions)), failed=False,
                 text=f"{server} acknowledged {count(len(transactions), 'transaction')} in "
                      + (f"epoch {epoch}" if epoch else "the first reign"))
            for (epoch, server), transactions in _reigns(facts).items()]


def check(run: Run, facts: Facts) -> Outcome:
    reigns = _reigns(facts)
    if not reigns:
        return Outcome("No acknowledged transaction names its server and epoch.", state="unknown")
    clusters: dict[str, Reigns] = {}  # Each counts its own epochs.
    for (epoch, server), transactions in reigns.items():
        clusters.setdefault(cluster_of(run, server), {})[epoch, server] = transactions
    findings = [finding for own in clusters.values() for finding in (*_rivals(own), *_survivors(own))]
    return Outcome(f"{count(len(reigns), 'reign')}, {anomalies(len(findings))}.", findings)
