"""The servers have the same rows. The clients cannot see that: they read only from the master."""
from jepsen.check.facts import Facts
from jepsen.check.finding import Finding, Outcome, anomalies, count
from jepsen.record import Comparison, Difference, Run

NAME = "rows"
PROMISE = "A server that Regent calls a member of a whole cluster has the same tables and rows as the master."


def _finding(comparison: Comparison, d: Difference) -> Finding:
    what = "another definition of" if d["kind"] == "definition" else f"{count(d['rows_n'], d['kind'] + ' row')} in"
    more = "; ..." if d["rows_n"] > len(d["first"]) else "."
    return Finding(f"Regent calls {d['server']} a member, but against the master {comparison['master']} it has {what} "
                   f"{d['table']}: {'; '.join(d['first'])}{more}", comparison["began_ns"])


def check(run: Run, facts: Facts) -> Outcome:
    if "comparisons" not in run:
        return Outcome("This record has no comparison of rows.", state="skipped")
    comparisons = run["comparisons"]
    findings = [_finding(comparison, d) for comparison in comparisons for d in comparison["differences"]]
    if not findings and not (comparisons and comparisons[-1]["is_final"]):
        return Outcome("The servers were not compared at the end.", state="unknown")
    last = comparisons[-1]
    return Outcome(f"{count(len(comparisons), 'comparison')} of all servers, the last of "
                   f"{count(last['rows_n'], 'row')} in {count(last['tables_n'], 'table')}; {anomalies(len(findings))}.",
                   findings)
