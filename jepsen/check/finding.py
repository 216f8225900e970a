"""What a checker hands back."""
from collections.abc import Iterable
from dataclasses import dataclass, field

from jepsen.check.facts import Transaction
from jepsen.record import Fault, Op


@dataclass(slots=True)
class Finding:
    text: str
    time_ns: int
    shown_by: Iterable[Transaction] = ()  # Read once at most, and only if the finding is shown: it may be a search.
    lost: Op | None = None  # The acknowledgement that was not kept.
    stale: Op | None = None  # The acknowledgement of a server that was no longer the master.
    fault: Fault | None = None  # The fault that was not healed, or too slowly.


@dataclass
class Outcome:
    summary: str
    findings: list[Finding] = field(default_factory=list)
    state: str = "ok"  # Unless there are findings.


def count(n: int, one: str, many: str = "") -> str:
    return f"{n:,} {one if n == 1 else many or one + 's'}"


def anomalies(n: int) -> str:
    return count(n, "anomaly", "anomalies")
