"""The verdict on a run. A checker is a module with a NAME, a PROMISE and check(run, facts)."""
import bisect
import itertools
from types import ModuleType

from jepsen.check import bank, cause, healing, lost, masters, order, plans, reads, rows, sites, speed
from jepsen.check.facts import Facts
from jepsen.check.finding import Finding, Outcome, anomalies, count
from jepsen.record import Check, Op, Results, Run

OF_DATA = (lost, reads, bank, order, masters, rows)
SHOWN_MAX = 12
SHOWN_OF_FAULT_MAX = 3  # One bad failover loses hundreds of writes, which must not hide the next one.


def _shown(run: Run, findings: list[Finding]) -> list[Finding]:
    findings = sorted(findings, key=lambda finding: finding.time_ns)
    if len(findings) <= SHOWN_MAX:
        return findings
    faults_ns = sorted(fault["began_ns"] for fault in run["faults"])
    groups = itertools.groupby(findings, lambda finding: bisect.bisect(faults_ns, finding.time_ns))
    return [finding for _, group in groups for finding in itertools.islice(group, SHOWN_OF_FAULT_MAX)][:SHOWN_MAX]


def _check(checker: ModuleType, run: Run, facts: Facts, all_plans: list[plans.Plan]) -> Check:
    outcome: Outcome = checker.check(run, facts)
    return Check(name=checker.NAME, promise=checker.PROMISE, state="failed" if outcome.findings else outcome.state,
                 summary=outcome.summary, anomalies_n=len(outcome.findings),
                 anomalies=[cause.explain(run, all_plans, finding) for finding in _shown(run, outcome.findings)])


def _verdict(run: Run, checks: dict[ModuleType, Check]) -> tuple[str, str]:
    """With the reason, where the counts do not give it. Too few faults for a median do not keep a run from passing."""
    needed = [check for checker, check in checks.items() if checker is not speed]
    aborted = f"The run was not finished: {run['aborted']}" if run["aborted"] else ""
    if any(check["state"] == "failed" for check in needed):
        return "failed", aborted
    if doubt := aborted or next((check["summary"] for check in needed if check["state"] == "unknown"), ""):
        return "unknown", doubt
    if checks[speed]["state"] == "failed":
        return "slow", " ".join(anomaly["text"] for anomaly in checks[speed]["anomalies"])
    return "passed", ""


def judge(run: Run, ops: list[Op]) -> Results:
    facts = Facts(ops)
    all_plans = plans.gather(run)
    of_data = (*OF_DATA, sites) if run.get("layout") == "standby" else OF_DATA
    checks = {checker: _check(checker, run, facts, all_plans) for checker in (*of_data, healing, speed)}
    outages = speed.Outages(run, facts)
    ok_n, failed_n = len(facts.acknowledged), sum(t.op.type == "fail" for t in facts.transactions)
    lost_n, anomalies_n = checks[lost]["anomalies_n"], sum(checks[checker]["anomalies_n"] for checker in of_data)
    verdict, reason = _verdict(run, checks)
    summary = (f"{count(ok_n, 'transaction')} acknowledged, {count(lost_n, 'write')} lost, {anomalies(anomalies_n)}; "
               f"{checks[healing]['summary']} {reason}").strip()
    return Results(verdict=verdict, summary=summary, ok_n=ok_n, failed_n=failed_n,
                   unknown_n=len(facts.transactions) - ok_n - failed_n, lost_n=lost_n, anomalies_n=anomalies_n,
                   checks=list(checks.values()), figures=outages.figures(), outages_ms=outages.each_ms,
                   masters=masters.spans(facts), plans=[plan.span(run) for plan in all_plans])
