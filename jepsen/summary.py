"""The last lines of a run."""
from jepsen.check.finding import count
from jepsen.nemesis.target import ROLES
from jepsen.output import say
from jepsen.record import Results, Run, Spread


def _print_table(rows: list[list[str]]) -> None:
    widths = [max(map(len, column)) for column in zip(*rows)]
    say()
    for row in rows:
        say("  ".join(cell.ljust(width) for cell, width in zip(row, widths)).rstrip())


def _spread(spread: Spread | None) -> str:
    return f"{spread['p50']:.0f} / {spread['max']:.0f}" if spread else "-"


def _print_soak(run: Run) -> None:
    def cell(role: str, name: str) -> str:
        repaired = [f["repaired_ns"] is not None for f in run["faults"] if (f["role"], f["nemesis"]) == (role, name)]
        return f"{sum(repaired)}/{len(repaired)}" if repaired else "-"

    names = sorted({fault["nemesis"] for fault in run["faults"]})
    _print_table([["repaired", *names], *([role, *(cell(role, name) for name in names)] for role in ROLES)])


def show(run: Run, results: Results, report: str, is_soak: bool) -> None:
    _print_table([["fault", "victim", "budget", "repaired", "outage_ms p50 / max", "repair_ms p50 / max"],
                  *([f["nemesis"], f["role"], f["effect"], f"{f['repaired_n']}/{f['faults_n']}",
                     _spread(f["outage_ms"]), _spread(f["repair_ms"])] for f in results["figures"])])
    _print_table([[check["state"], check["name"], check["summary"]] for check in results["checks"]])
    for check in results["checks"]:
        for anomaly in check["anomalies"][:1]:
            say(f"\n{anomaly['text']}\n{anomaly['cause']}".rstrip())
    say(f"\n{results['summary']}\nrepeat: {run['command']}\nreport: {report}")
    faults_n, repaired_n = len(run["faults"]), sum(fault["repaired_ns"] is not None for fault in run["faults"])
    if is_soak:
        _print_soak(run)
        say(f"soak: {faults_n} cycles, {repaired_n} repaired, lost {results['lost_n']}")
    else:
        say(f"{results['verdict']}: {count(faults_n, 'fault')}, {repaired_n} repaired, {results['ok_n']} "
            f"transactions acknowledged, lost {results['lost_n']}, anomalies {results['anomalies_n']}")
