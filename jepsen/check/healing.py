"""L1 and L2: the cluster returns to its declared shape by itself. And what a fault may cost the clients until then."""
from typing import NamedTuple

from jepsen.check.facts import Facts
from jepsen.check.finding import Finding, Outcome, count
from jepsen.record import Run

NAME = "healing"
PROMISE = "After each fault the cluster returns to its declared shape without an operator, and no manager crashes."


class Budget(NamedTuple):
    fixed_ms: int
    after_timeout: bool = False  # Silence is noticed only after detect.timeout.


ELECTION_MS = 1000

# For the median outage, by the effect of a fault. None: the design has no budget.
BUDGETS: dict[str, Budget | None] = {
    "master-killed": Budget(120),
    "master-silent": Budget(300, after_timeout=True),
    "switchover": Budget(50),
    "master-and-leader": Budget(120 + ELECTION_MS),
    "acker-killed": Budget(500),
    "acker-silent": Budget(500, after_timeout=True),
    "none": Budget(120),
    "other": None,
}
MYSQL_BUDGETS = BUDGETS | {"master-killed": Budget(350), "switchover": Budget(60),
                           "master-and-leader": Budget(350 + ELECTION_MS)}


def budget_ms(run: Run, effect: str) -> int | None:
    if effect not in BUDGETS:
        raise ValueError(f"a fault has the effect {effect!r}; known are {', '.join(BUDGETS)}")
    budget = (MYSQL_BUDGETS if run.get("flavour") == "mysql" else BUDGETS)[effect]
    return None if budget is None else budget.fixed_ms + (run["timeout_ms"] if budget.after_timeout else 0)


def check(run: Run, facts: Facts) -> Outcome:
    unrepaired = [fault for fault in run["faults"] if fault["repaired_ns"] is None]
    findings = [Finding(f"Fault {fault['number']} ({fault['nemesis']}, {fault['victim']}) was not repaired: "
                        f"{fault['trouble'] or 'the run ended first'}", fault["began_ns"], fault=fault)
                for fault in unrepaired if fault["trouble"] or not run["aborted"]]  # Else its time was not over.
    summary = f"{len(run['faults']) - len(unrepaired):,} of {count(len(run['faults']), 'fault')} repaired"
    findings += (Finding(f"The shape at the end: {text}", run["ended_ns"]) for text in run["shape_trouble"])
    findings += (Finding(f"A manager crashed: {text}", run["ended_ns"]) for text in run["crashes"])
    if rebuilds := run.get("rebuilds"):
        summary += f"; the harness ordered {count(len(rebuilds), 'rebuild')} of a server that Regent kept out"
    if run["shape_trouble"]:
        summary += "; the cluster did not end in its declared shape"
    if run["crashes"]:
        summary += f"; {count(len(run['crashes']), 'crash', 'crashes')} of a manager"
    return Outcome(summary + ".", findings, "unknown" if run["aborted"] else "ok")
