"""Strict serializability of the lists.

All reads of a list are prefixes of the longest, which so gives the order of its appends. An append then comes after
the one before it (ww), a read after the last append that it saw (wr) and before the first that it missed (rw). This
graph has no cycle, and no transaction in it comes after one that began only when it had been acknowledged. A cycle
with several edges of real time implies one with a single such edge, so one walk of the graph finds both kinds.
"""
import itertools
from collections import defaultdict, deque
from collections.abc import Iterator

from jepsen.check.facts import Facts, Key, Transaction
from jepsen.check.finding import Finding, Outcome, anomalies, count
from jepsen.record import Run

NAME = "order"
PROMISE = "All clients see the transactions in one order, and that order agrees with the clock."

Graph = dict[Transaction, list[Transaction]]  # Those that must come directly before it.


def _sound_reads(key: Key) -> list[tuple[Transaction, list[int]]]:
    """The reads without the numbers that other checkers report: one lost write is one anomaly."""
    sound = set(filter(key.may_hold, key.writers)).difference(number for number, _ in key.vanished())
    return [(reader, seen if len(sound.intersection(seen)) == len(seen) else
             [number for number in dict.fromkeys(seen) if number in sound]) for reader, seen in key.reads]


def _add_list(graph: Graph, name: int, key: Key) -> list[Finding]:
    reads = _sound_reads(key)
    best, longest = max(reversed(reads), key=lambda read: len(read[1]))
    writers = [key.writers[number] for number in longest]
    edges = list(itertools.pairwise(writers))
    for (earlier, later), (one, other) in zip(edges, itertools.pairwise(longest)):
        if earlier is later and later.steps().index(["append", name, one]) > later.steps().index(
                ["append", name, other]):
            return [Finding(f"List {name} has {one} and {other}, of one transaction, in reverse.", later.op.time_ns,
                            [later, best])]
    for reader, seen in reads:
        if seen != longest[:len(seen)]:
            one, other = next(pair for pair in zip(seen, longest) if pair[0] != pair[1])
            return [Finding(f"Two reads of list {name} disagree: {reader.op.server} has {one} where {best.op.server} "
                            f"has {other}.", min(reader.op.time_ns, best.op.time_ns), [reader, best])]
        if seen:
            edges.append((writers[len(seen) - 1], reader))
        if len(seen) < len(writers):
            edges.append((reader, writers[len(seen)]))
    for earlier, later in edges:
        if earlier is not later:
            graph[later].append(earlier)
    return []


def _own_appends(transaction: Transaction) -> Iterator[Finding]:
    """The graph has no edges within a transaction: a read sees the appends before it, and none after it."""
    steps = transaction.steps()
    appends = [(place, name, number) for place, (kind, name, number) in enumerate(steps) if kind == "append"]
    for place, (kind, name, seen) in enumerate(steps):
        if kind == "r" and any((number in (seen or ())) != (at < place) for at, key, number in appends if key == name):
            yield Finding(f"A read of list {name} disagrees with the appends of its own transaction.",
                          transaction.op.time_ns, [transaction])


def _chain(graph: Graph, later: Transaction, earlier: Transaction) -> Iterator[Transaction]:
    """The fewest transactions that put the one after the other."""
    follower = {later: later}
    queue = deque([later])
    while earlier not in follower:
        at = queue.popleft()
        for before in graph.get(at, ()):
            if before not in follower:
                follower[before] = at
                queue.append(before)
    while earlier is not later:
        yield earlier
        earlier = follower[earlier]
    yield later


def _proof(facts: Facts, graph: Graph, later: Transaction, earlier: Transaction) -> Iterator[Transaction]:
    """The chain, and where two of its appends follow each other, a read that shows it."""
    chain = list(_chain(graph, later, earlier))
    yield from chain
    for one, other in itertools.pairwise(chain):
        appended = {name: number for kind, name, number in one.steps() if kind == "append"}
        readers = (reader for kind, name, number in other.steps() if kind == "append" and name in appended
                   for reader, seen in facts.keys[name].reads if number in seen and appended[name] in seen)
        yield from itertools.islice(readers, 1)


def _walk(facts: Facts, graph: Graph) -> Iterator[Finding]:
    # Of a transaction and all before it, the one that began last. None while the walk is still among those.
    newest: dict[Transaction, Transaction | None] = {}
    for root in facts.transactions:
        stack = [] if root in newest else [(root, iter(dict.fromkeys(graph.get(root, ()))))]
        while stack:
            at, rest = stack[-1]
            newest[at] = None
            before = next(rest, None)
            if before is None:
                stack.pop()
                last = max([at, *(newest[b] or at for b in graph.get(at, ()))], key=lambda t: t.began_ns)
                if at.precedes(last):
                    yield Finding(f"Operation {at.op.index} was acknowledged before operation {last.op.index} began, "
                                  "but the lists put it after that one.", last.op.time_ns,
                                  _proof(facts, graph, at, last))
                    last = at
                newest[at] = last
            elif before not in newest:
                stack.append((before, iter(dict.fromkeys(graph.get(before, ())))))
            elif newest[before] is None:
                yield Finding(f"Operations {before.op.index} and {at.op.index} fit no order: the lists put each "
                              "before the other.", at.op.time_ns, _proof(facts, graph, before, at))


def check(run: Run, facts: Facts) -> Outcome:
    if not facts.reads_n:
        return Outcome("No list was read.", state="unknown")
    graph: Graph = defaultdict(list)
    findings = [finding for name, key in facts.keys.items() if key.reads for finding in _add_list(graph, name, key)]
    findings += (finding for t in facts.acknowledged if len(t.steps()) > 1 for finding in _own_appends(t))
    findings += _walk(facts, graph)
    return Outcome(f"{count(len(facts.keys), 'list')}, {anomalies(len(findings))}.", findings)
