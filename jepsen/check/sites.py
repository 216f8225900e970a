"""G1: one site takes writes, and only an operator changes which. Each site has clients that write whenever they can.

As with masters, a late answer proves nothing: what counts is when its transaction began.
"""
from jepsen.check.facts import Facts, Transaction, cluster_of
from jepsen.check.finding import Finding, Outcome, anomalies, count
from jepsen.check.speed import over_ns
from jepsen.record import Run

NAME = "sites"
PROMISE = "Two sites never acknowledge writes at the same time, and a standby site acknowledges none."


def check(run: Run, facts: Facts) -> Outcome:
    primary, changes_n = next(iter(run["clusters"])), 0
    moves = [fault for fault in run["faults"] if "move" in fault]  # Each allows one change.
    heirs: dict[str, Transaction] = {}  # Of a former primary: the first acknowledgement of the site that replaced it.
    findings = []
    for t in facts.acknowledged:
        site = cluster_of(run, t.op.server)
        heir = heirs.get(site)
        if site == primary or (heir and not heir.precedes(t)):
            continue
        ordered = [f for f in moves if f["move"]["new"] == site and f["began_ns"] <= t.op.time_ns <= over_ns(run, f)]
        if ordered:
            moves.remove(ordered[0])
            heirs[primary] = t
            primary, changes_n = site, changes_n + 1
        else:
            findings.append(Finding(f"{t.op.server} of {site} acknowledged a transaction while {primary} was the "
                                    "primary site.", t.op.time_ns, [heir, t] if heir else [t]))
    return Outcome(f"{count(changes_n, 'change')} of the primary site, {anomalies(len(findings))}.", findings)
