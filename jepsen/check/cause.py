"""From a finding to the fault before it, and to the plan of Regent that brought it about.

A plan is found by its epoch where that is possible: the times of events come from clocks that a fault may have set.
"""
from jepsen.check.facts import cluster_of
from jepsen.check.finding import Finding
from jepsen.check.plans import Plan, gather
from jepsen.check.speed import over_ns
from jepsen.record import Anomaly, Event, Fault, Op, Run

EVENTS_MAX = 40
PLANS_MAX = 5


def _last_fault(run: Run, time_ns: int) -> Fault | None:
    return next((fault for fault in reversed(run["faults"]) if fault["began_ns"] <= time_ns), None)


def _named(fault: Fault) -> str:
    return f"fault {fault['number']} ({fault['nemesis']}, {fault['victim']})"


def _warning(run: Run, plans: list[Plan], epoch: int) -> Event | None:
    """The event that called the reign unprotected, unless a later one of that reign took it back."""
    warning = None
    heirs = [plan.events[0] for plan in plans if plan.epoch > epoch and plan.has_opened]
    for event in run["events"]:
        if heirs and event is heirs[0]:
            break
        if event["kind"] in ("reign.degraded", "reign.unproven") and event["text"].startswith(f"epoch {epoch} "):
            warning = event
        elif "lossless since" in event["text"]:
            warning = None
    return warning


def _running(run: Run, plans: list[Plan], time_ns: int) -> Plan | None:
    return next((plan for plan in plans if (span := plan.span(run))["began_ns"] <= time_ns <= span["ended_ns"]), None)


def _of_acknowledgement(run: Run, plans: list[Plan], op: Op, is_lost: bool) -> tuple[str, list[Event]]:
    epoch = op.epoch or 1
    text = f"Acknowledged by {op.server} in epoch {epoch}"
    fault = _last_fault(run, op.time_ns)
    if fault:
        text += f", {'during' if op.time_ns <= over_ns(run, fault) else 'after'} {_named(fault)}"
    later = [plan for plan in plans if plan.epoch > epoch and (is_lost or plan.master != op.server)]
    heir = next((plan for plan in later if plan.has_opened), later[0] if later else None)
    if heir is None:
        text += "; no event tells of a plan that replaced this master."
    else:
        trigger = _last_fault(run, heir.events[0]["time_ns"])
        text += f"; {heir.name}" + (f", after {_named(trigger)}," if trigger and trigger is not fault else "")
        text += f" {'opened' if heir.has_opened else 'was to open'} {heir.master} in epoch {heir.epoch}"
        text += " without it." if is_lost else f" while {op.server} could still acknowledge."
    events = heir.events if heir else []
    if heir and (running := _running(run, plans[plans.index(heir) + 1:], op.time_ns)):
        text += f" The OK came after that, during {running.events[0]['text'].replace(' begins', '', 1)}."
        events = events + running.events
    if warning := _warning(run, plans, epoch):
        return (f"{text} Regent had announced at {warning['time_ns'] / 1e9:.1f} s that the reign was unprotected: "
                f"{warning['text']}."), [warning, *events]
    if run["durability"] == "async":
        text += " The durability is async: no reign is protected."
    return text, events


def _of_fault(run: Run, plans: list[Plan], fault: Fault) -> tuple[str, list[Event]]:
    began_ns, ended_ns = fault["began_ns"], over_ns(run, fault)
    spans = [span for plan in plans if (span := plan.span(run))["began_ns"] <= ended_ns
             and span["ended_ns"] >= began_ns]
    names = ", ".join(span["name"] + (" (failed)" if span["failed"] else "") for span in spans[:PLANS_MAX])
    more = f" and {len(spans) - PLANS_MAX} more" if len(spans) > PLANS_MAX else ""
    return (f"During {_named(fault)} Regent ran {names or 'no plan'}{more}.",
            [event for event in run["events"] if began_ns <= event["time_ns"] <= ended_ns])


def explain(run: Run, plans: list[Plan], finding: Finding) -> Anomaly:
    fault = finding.fault or _last_fault(run, finding.time_ns)
    op = finding.lost or finding.stale
    if op and op.epoch is not None:
        if cluster := cluster_of(run, op.server):  # Each counts its own epochs.
            run = run.copy()
            run["events"] = [event for event in run["events"] if event.get("cluster") == cluster]
            plans = gather(run)
        cause, events = _of_acknowledgement(run, plans, op, is_lost=op is finding.lost)
    else:
        cause, events = _of_fault(run, plans, fault) if fault else ("", [])
    return Anomaly(text=finding.text, time_ns=finding.time_ns, ops=sorted({t.op.index for t in finding.shown_by}),
                   fault=fault["number"] if fault else None, cause=cause, events=events[:EVENTS_MAX])
