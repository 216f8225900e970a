"""The outages that the clients saw, against the budgets of the design.

A client that writes every 10 ms on a busy machine sees gaps without any fault. They are measured in the same run,
between the faults, and are the only allowance on a budget.
"""
import bisect
import itertools
from collections.abc import Iterator
from statistics import median

from jepsen.check.facts import Facts
from jepsen.check.finding import Finding, Outcome, count
from jepsen.check.healing import budget_ms
from jepsen.record import Fault, Figures, Run, Spread

NAME = "speed"
PROMISE = "For each kind of fault, the median time without an acknowledged write is within the budget of the design."
FAULTS_MIN = 3
CALM_MIN_NS = 500_000_000


def _longest_gap_ms(times_ns: list[int]) -> float:
    return round(max(later - earlier for earlier, later in itertools.pairwise(times_ns)) / 1e6, 1)


def _spread(values: list[float]) -> Spread | None:
    return Spread(p50=round(median(values), 1), max=round(max(values), 1)) if values else None


def over_ns(run: Run, fault: Fault) -> int:
    return run["ended_ns"] if fault["repaired_ns"] is None else fault["repaired_ns"]


class Outages:
    def __init__(self, run: Run, facts: Facts) -> None:
        self._run = run
        self._acks_ns = [t.op.time_ns for t in facts.acknowledged if not t.op.final]
        self.each_ms = [None if fault["overlaps"] else self._outage_ms(fault) for fault in run["faults"]]
        self.allowance_ms = round(median(list(self._calm_gaps_ms()) or [0.0]), 1)

    def bound_ms(self, effect: str) -> float | None:
        budget = budget_ms(self._run, effect)
        return None if budget is None or not self._run["judges_speed"] else round(budget + self.allowance_ms, 1)

    def figures(self) -> list[Figures]:
        groups: dict[tuple[str, str, str], list[tuple[Fault, float | None]]] = {}
        for fault, outage_ms in zip(self._run["faults"], self.each_ms):
            groups.setdefault((fault["nemesis"], fault["role"], fault["effect"]), []).append((fault, outage_ms))
        return [Figures(nemesis=nemesis, role=role, effect=effect, faults_n=len(group),
                        repaired_n=sum(fault["repaired_ns"] is not None for fault, _ in group),
                        outage_ms=_spread([outage_ms for _, outage_ms in group if outage_ms is not None]),
                        repair_ms=_spread([(fault["repaired_ns"] - fault["ended_ns"]) / 1e6 for fault, _ in group
                                           if fault["repaired_ns"] is not None and not fault["overlaps"]]),
                        bound_ms=self.bound_ms(effect))
                for (nemesis, role, effect), group in sorted(groups.items())]

    def _outage_ms(self, fault: Fault) -> float:
        """A gap that is open at the repair counts to its end."""
        ended_ns = max(over_ns(self._run, fault), fault["began_ns"])
        first, last = bisect.bisect(self._acks_ns, fault["began_ns"]), bisect.bisect(self._acks_ns, ended_ns)
        next_ns = self._acks_ns[last] if last < len(self._acks_ns) else ended_ns
        return _longest_gap_ms([fault["began_ns"], *self._acks_ns[first:last], next_ns])

    def _calm_gaps_ms(self) -> Iterator[float]:
        busy = sorted([*((fault["began_ns"], over_ns(self._run, fault)) for fault in self._run["faults"]),
                       *((held["began_ns"], held["ended_ns"]) for held in self._run.get("comparisons", []))])
        calm_ns = 0
        for began_ns, ended_ns in [*busy, (self._run["ended_ns"], self._run["ended_ns"])]:
            acks_ns = self._acks_ns[bisect.bisect(self._acks_ns, calm_ns):bisect.bisect(self._acks_ns, began_ns)]
            if began_ns - calm_ns >= CALM_MIN_NS and len(acks_ns) > 1:
                yield _longest_gap_ms(acks_ns)
            calm_ns = max(calm_ns, ended_ns)


def check(run: Run, facts: Facts) -> Outcome:
    if not run["judges_speed"]:
        return Outcome("Outages are reported, and no budget applies to this run.", state="skipped")
    outages = Outages(run, facts)
    effects: dict[str, list[tuple[float, Fault]]] = {}
    for fault, outage_ms in zip(run["faults"], outages.each_ms):
        if outage_ms is not None:
            effects.setdefault(fault["effect"], []).append((outage_ms, fault))
    judged, findings = [], []
    for effect, group in sorted(effects.items()):
        bound_ms = outages.bound_ms(effect)
        if bound_ms is None or len(group) < FAULTS_MIN:
            continue
        median_ms = median(outage_ms for outage_ms, _ in group)
        judged.append(f"{effect} {median_ms:.0f} ms (budget {budget_ms(run, effect)})")
        if median_ms > bound_ms:
            typical = sorted(group, key=lambda pair: pair[0])[len(group) // 2][1]
            findings.append(Finding(f"The median outage of {count(len(group), 'fault')} with the effect \"{effect}\" "
                                    f"is {median_ms:.1f} ms; the bound is {bound_ms:.1f} ms.", typical["began_ns"],
                                    fault=typical))
    allowance = f"Allowance on each budget: {outages.allowance_ms:.1f} ms, the median longest gap between faults."
    if not judged:
        return Outcome(f"No effect with a budget had {FAULTS_MIN} faults of its own. {allowance}", state="unknown")
    return Outcome(f"Median outages: {', '.join(judged)}. {allowance}", findings)
