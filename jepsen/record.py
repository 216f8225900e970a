"""What a run leaves behind. The checkers and the report read nothing else, so a run can be judged again elsewhere.

Times are nanoseconds since the clients began, on the monotonic clock of the harness.
"""
from dataclasses import dataclass
from typing import Any, NotRequired, TypedDict

OPENING_BALANCES = dict(enumerate([13, 13, 13, 13, 12, 12, 12, 12]))  # Of the bank: 100 in all, as in Jepsen.


@dataclass(slots=True)
class Op:
    """A line of history.edn."""
    index: int
    time_ns: int
    process: int | str  # A client's number, or "nemesis".
    type: str  # "invoke", then "ok", "fail" (it had no effect) or "info" (unknown outcome).
    f: str
    value: Any
    server: str | None = None  # The server that was asked.
    epoch: int | None = None  # The newest reign that the transaction saw there.
    error: str | None = None
    final: bool = False  # One of the reads of everything, after the clients have stopped.


class SiteMove(TypedDict):
    """A site switchover or failover that the harness has ordered."""
    old: str
    new: str
    received: NotRequired[dict[str, str]]  # Only of a failover: the newest lists on the new site's head before it.


class Fault(TypedDict):
    number: int  # From 1.
    nemesis: str  # As in --nemesis.
    role: str  # Of the victim when it was hit: master, backup, replica, leader, manager.
    victim: str  # Its host: db1, m2.
    text: str  # What was done, as a sentence.
    effect: str  # What it may cost the clients: a key of check.healing.BUDGETS.
    began_ns: int
    ended_ns: int  # The harness has taken it back.
    repaired_ns: int | None  # The cluster and the managers have their declared shape; None: not in time.
    overlaps: bool  # Another fault came before that, so neither has figures of its own.
    trouble: str  # What was still wrong when it was not repaired.
    move: NotRequired[SiteMove]


class Event(TypedDict):
    """An event of Regent, as `regent events` shows it."""
    time_ns: int
    kind: str
    text: str
    cluster: NotRequired[str]


class Difference(TypedDict):
    """Of one server against the master."""
    server: str
    table: str
    kind: str  # Of rows: "missing", "extra", "changed". Of the table: "definition".
    rows_n: int
    first: list[str]  # Rows, by their keys.


class Comparison(TypedDict):
    """Of all servers, while Regent called the cluster whole."""
    began_ns: int  # No client wrote from here to its end.
    ended_ns: int
    is_final: bool
    master: str
    tables_n: int
    rows_n: int
    differences: list[Difference]


class Rebuild(TypedDict):
    """One that the harness ordered because Regent kept the server out."""
    time_ns: int
    server: str
    text: str  # Regent's reason.


class Run(TypedDict):
    """run.json"""
    command: str  # Repeats the schedule.
    started: str  # ISO 8601.
    flavour: NotRequired[str]  # Older records are of MariaDB.
    versions: str  # Of Regent and of the servers.
    workload: str
    durability: str
    seed: int
    timeout_ms: int  # detect.timeout
    write_timeout_ms: int  # detect.write_timeout
    judges_speed: bool  # False: outages are reported, and no budget applies.
    ended_ns: int
    servers: list[str]
    layout: NotRequired[str]  # Older records lack this and the next, and are of a single cluster.
    clusters: NotRequired[dict[str, list[str]]]  # The servers of each. Of sites, the first begins as the primary.
    faults: list[Fault]
    events: list[Event]
    shape_trouble: list[str]  # How the cluster differed from its declaration at the end.
    comparisons: NotRequired[list[Comparison]]  # Older records lack this and the next.
    rebuilds: NotRequired[list[Rebuild]]
    crashes: list[str]  # Managers that ended although no fault hit them.
    aborted: str  # Why the harness could not finish; empty: it did.


class Anomaly(TypedDict):
    text: str
    time_ns: int
    ops: list[int]  # Indexes of the fewest completed operations that show it.
    fault: int | None  # The number of the last fault before it.
    cause: str  # What Regent did at that time, from its events; may be empty.
    events: list[Event]


class Check(TypedDict):
    name: str
    promise: str  # One sentence for a reader who does not know Jepsen.
    state: str  # "ok", "failed", "unknown" (too little data), "skipped" (not for this run).
    summary: str
    anomalies_n: int
    anomalies: list[Anomaly]  # The first ones.


class Spread(TypedDict):
    p50: float
    max: float


class Figures(TypedDict):
    """Of all faults with the same nemesis, role and effect."""
    nemesis: str
    role: str
    effect: str
    faults_n: int
    repaired_n: int
    outage_ms: Spread | None  # The longest time without an acknowledged write, from the fault to its repair.
    repair_ms: Spread | None  # From the end of the fault to the declared shape.
    bound_ms: float | None  # For the median outage.


class Span(TypedDict):
    name: str  # A server, or a plan such as "failover 12".
    began_ns: int
    ended_ns: int
    failed: bool
    text: str


class Results(TypedDict):
    """results.json"""
    verdict: str  # "passed", "failed", "slow" (only a budget was missed), "unknown".
    summary: str
    ok_n: int
    failed_n: int
    unknown_n: int
    lost_n: int
    anomalies_n: int  # In the data, lost writes included.
    checks: list[Check]
    figures: list[Figures]
    outages_ms: list[float | None]  # One for each fault.
    masters: list[Span]  # The servers that acknowledged writes, as the clients saw it.
    plans: list[Span]
