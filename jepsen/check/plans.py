"""The plans of Regent, put together from the texts of its events."""
import re
from dataclasses import dataclass, field

from jepsen.record import Event, Run, Span

NAME = re.compile(r"[\w-]+ \d+")
REIGN = re.compile(r"(\S+) (to be|is) master of epoch (\d+)")
FAILURES = ("plan.failed", "plan.aborted")


@dataclass
class Plan:
    name: str  # Such as "failover 52".
    events: list[Event] = field(default_factory=list)
    epoch: int = 0  # Of the reign that it is to begin, if any.
    master: str = ""
    has_opened: bool = False

    def span(self, run: Run) -> Span:
        first, last = self.events[0], self.events[-1]
        failed = last["kind"] in FAILURES
        ended_ns = last["time_ns"] if failed or last["kind"] == "plan.done" else run["ended_ns"]
        return Span(name=self.name, began_ns=first["time_ns"], ended_ns=max(ended_ns, first["time_ns"]), failed=failed,
                    text=first["text"] + (f"; {last['text']}" if failed and last is not first else ""))


def gather(run: Run) -> list[Plan]:
    plans: dict[str, Plan] = {}
    for event in run["events"]:
        if event["kind"].startswith("plan.") and (name := NAME.match(event["text"])):
            plan = plans.setdefault(name[0], Plan(name[0]))
            plan.events.append(event)
            if reign := REIGN.search(event["text"]):
                plan.master, plan.has_opened, plan.epoch = reign[1], reign[2] == "is", int(reign[3])
    return list(plans.values())
