"""The text and the tables of the page. They need no script."""
from jepsen.record import Anomaly, Check, Fault, Figures, Op, Results, Run, Spread
from jepsen.report import words
from jepsen.report.markup import Markup, join, table, tag

VERDICTS = {
    "passed": ("ok", "Passed: Regent kept its promises"),
    "failed": ("failed", "Failed: a promise was broken"),
    "slow": ("unknown", "Slow: the data is intact, but a time bound was missed"),
    "unknown": ("unknown", "No verdict: this run proves too little"),
}
STATES = {"ok": "✓ kept", "failed": "✗ broken", "unknown": "? undecided", "skipped": "– not checked"}
WORKLOADS = {
    "append": "Clients appended unique numbers to lists in a table and read the lists back",
    "bank": "Clients moved money between accounts, noted each transfer in a list, and read the balances",
    "awkward": "Clients changed rows of many types, engines and keys, and noted each transaction in a list",
}
MARGIN_MIN_NS = 50_000_000
FAULTS_OPEN_MAX = 30
FAULTS_NEAR_MAX = 5


def zoom_link(text: str, *times_ns: int) -> Markup:
    margin_ns = max(MARGIN_MIN_NS, (max(times_ns) - min(times_ns)) // 8)
    from_ms, to_ms = (min(times_ns) - margin_ns) // 1_000_000, (max(times_ns) + margin_ns) // 1_000_000
    return tag("a.zoom", text, href=f"#ms={from_ms},{to_ms}")


def headline(results: Results) -> str:
    lost_n = results["lost_n"]
    if results["verdict"] == "failed" and lost_n:
        return f"Failed: {lost_n:,} acknowledged {'write was' if lost_n == 1 else 'writes were'} lost"
    return VERDICTS[results["verdict"]][1]


def verdict(run: Run, results: Results) -> Markup:
    repaired_n = sum(fault["repaired_ns"] is not None for fault in run["faults"])
    counts = {
        "write lost" if results["lost_n"] == 1 else "writes lost": f"{results['lost_n']:,}",
        ("anomaly" if results["anomalies_n"] == 1 else "anomalies") + " in the data": f"{results['anomalies_n']:,}",
        "faults repaired": f"{repaired_n:,} of {len(run['faults']):,}",
        "transactions acknowledged": f"{results['ok_n']:,}",
        "refused, with no effect": f"{results['failed_n']:,}",
        "of unknown outcome": f"{results['unknown_n']:,}",
    }
    troubles = [("The run ended early: ", run["aborted"]), *(("A manager crashed: ", text) for text in run["crashes"]),
                *(("Not as declared at the end: ", text) for text in run["shape_trouble"])]
    return join([
        tag("div.verdict." + VERDICTS[results["verdict"]][0],
            tag("h1", headline(results)), tag("p", results["summary"]),
            *(tag("p", tag("b", name), text) for name, text in troubles if text not in results["summary"])),
        tag("div.counts", *(tag("p", tag("b", count), " ", name) for name, count in counts.items())),
        tag("p.note", f"{WORKLOADS.get(run['workload'], 'Clients wrote')} for {words.duration(run['ended_ns'] / 1e6)}, "
            "while the harness injected faults. A transaction is acknowledged when its COMMIT returned OK. "
            "Refused transactions are normal during a fault, and so are unknown ones: their COMMIT got no answer, and "
            "either outcome is correct. Times are minutes and seconds since the clients began."),
    ])


def story(anomaly: Anomaly, near: list[Fault], ops: list[Op]) -> Markup:
    """The faults, the operations and the events in one order: a loss shows as write, failover, read."""
    keys = words.lists_named([anomaly["text"]])
    lines = [(event["time_ns"], "Regent", join([tag("code", event["kind"]), " ", event["text"]]))
             for event in anomaly["events"]]
    for fault in near:
        lines.append((fault["began_ns"], f"Fault {fault['number']}", join([fault["text"]])))
    for op in ops:
        outcome = words.OUTCOMES[op.type] + (f" ({op.error})" if op.error else "")
        lines.append((op.time_ns, words.place(op), join([
            tag("b", words.sentence(op, keys)), tag("small", f"Outcome: {outcome}. history.edn, :index {op.index}")])))
    rows = [(zoom_link(words.clock(time_ns), time_ns), *rest) for time_ns, *rest in sorted(lines, key=lambda x: x[0])]
    return table(("Time", "Source", "What happened"), rows) if rows else Markup()


def faults_near(anomaly: Anomaly, run: Run, until_ns: int) -> list[Fault]:
    """A write is often acknowledged just before the fault that loses it; an earlier, repaired one would mislead."""
    near = [fault for fault in run["faults"] if fault["began_ns"] <= until_ns
            and (fault["repaired_ns"] or fault["ended_ns"]) >= anomaly["time_ns"]]
    return near[-FAULTS_NEAR_MAX:] or [fault for fault in run["faults"] if fault["number"] == anomaly["fault"]]


def finding(anomaly: Anomaly, run: Run, evidence: dict[int, Op]) -> Markup:
    # The read that misses a write may come an hour later, so the operations do not widen the view.
    times_ns = [anomaly["time_ns"], *(event["time_ns"] for event in anomaly["events"])]
    near = faults_near(anomaly, run, max(times_ns))
    times_ns += (fault["began_ns"] for fault in near)
    return tag("div.finding", tag("p", anomaly["text"]),
               tag("p", tag("b", "Likely cause: "), anomaly["cause"]) if anomaly["cause"] else "",
               story(anomaly, near, [evidence[index] for index in anomaly["ops"]]),
               tag("p", zoom_link("Show this on the time line", *times_ns)))


def broken_promise(check: Check, run: Run, evidence: dict[int, Op]) -> Markup:
    found = [finding(anomaly, run, evidence) for anomaly in check["anomalies"]]
    more = tag("details", tag("summary", f"{len(found) - 1} more of the {check['anomalies_n']:,} findings"), *found[1:])
    return tag("article", tag("h3", tag("span.failed", "✗ Broken promise: "), check["promise"]),
               tag("p.note", check["summary"]), *found[:1], more if found[1:] else "")


def failures(run: Run, results: Results, evidence: dict[int, Op]) -> Markup:
    broken = [broken_promise(check, run, evidence) for check in results["checks"] if check["state"] == "failed"]
    return tag("section", tag("h2", "What went wrong"), *broken) if broken else Markup()


def checks(results: Results) -> Markup:
    return table(("Result", "Check", "Promise", "Seen in this run"), (
        (tag("b.state." + check["state"], STATES[check["state"]]), tag("code", check["name"]), check["promise"],
         check["summary"]) for check in results["checks"]))


def spread(figure: Spread | None) -> tuple[str, str]:
    return (words.duration(figure["p50"]), words.duration(figure["max"])) if figure else ("–", "–")


def figure_row(row: Figures, judges_speed: bool) -> tuple[str, ...]:
    bound, repaired = words.duration(row["bound_ms"]), f"{row['repaired_n']} of {row['faults_n']}"
    if judges_speed and row["outage_ms"] and row["bound_ms"] is not None and row["outage_ms"]["p50"] > row["bound_ms"]:
        bound = tag("b.unknown", "▲ over ", bound)
    if row["repaired_n"] < row["faults_n"]:
        repaired = tag("b.failed", "✗ ", repaired)
    return (tag("b", row["nemesis"]), row["role"], row["effect"], repaired, *spread(row["outage_ms"]), bound,
            *spread(row["repair_ms"]))


def figures(run: Run, results: Results) -> Markup:
    if not results["figures"]:
        return tag("p", "This run has no fault to measure.")
    heads = ("Fault", "Victim", "Effect", "Repaired", "Outage p50", "Outage max", "Bound for p50", "Repair p50",
             "Repair max")
    return join([table(heads, (figure_row(row, run["judges_speed"]) for row in results["figures"]), range(3, 9)),
                 "" if run["judges_speed"] else tag("p.note", "Speed was not judged in this run: no bound applies.")])


def fault_row(fault: Fault, outage_ms: float | None) -> tuple[str, ...]:
    began_ns, ended_ns, repaired_ns = fault["began_ns"], fault["ended_ns"], fault["repaired_ns"]
    if repaired_ns is None:
        repair: str = tag("b.failed", "✗ not repaired")
    else:
        repair = "overlaps" if fault["overlaps"] else words.duration((repaired_ns - ended_ns) / 1e6)
    return (str(fault["number"]), zoom_link(words.clock(began_ns), began_ns, repaired_ns or ended_ns), fault["nemesis"],
            f"{fault['victim']} ({fault['role']})", join([fault["text"], tag("small", fault["trouble"])]),
            words.duration((ended_ns - began_ns) / 1e6), words.duration(outage_ms), repair)


def faults(run: Run, results: Results) -> Markup:
    rows = [fault_row(*pair) for pair in zip(run["faults"], results["outages_ms"], strict=True)]
    if not rows:
        return tag("p", "No fault was injected.")
    full = table(("No.", "Time", "Fault", "Victim", "What was done", "Lasted", "Outage", "Repair"), rows, (0, 5, 6, 7))
    return full if len(rows) <= FAULTS_OPEN_MAX else tag("details", tag("summary", f"All {len(rows):,} faults"), full)


def setup(run: Run) -> Markup:
    facts = {
        "Repeat with": tag("code", run["command"]), "Started": run["started"], "Versions": run["versions"],
        "Servers": ", ".join(run["servers"]), "Durability": run["durability"], "Workload": run["workload"],
        "Seed": str(run["seed"]), "detect.timeout": words.duration(run["timeout_ms"]),
        "detect.write_timeout": words.duration(run["write_timeout_ms"]),
    }
    return tag("dl", *(join([tag("dt", name), tag("dd", value)]) for name, value in facts.items()))
