"""The total of the accounts is constant, and the final balances follow from the ledger."""
from collections.abc import Iterator

from jepsen.check.facts import Facts, Transaction
from jepsen.check.finding import Finding, Outcome, anomalies, count
from jepsen.record import OPENING_BALANCES, Run

NAME = "bank"
PROMISE = "Transfers neither make nor destroy money, and the balances at the end agree with the ledger."
TOTAL = sum(OPENING_BALANCES.values())


def _wrong_totals(reads: list[Transaction]) -> Iterator[Finding]:
    """A total that stays wrong is one anomaly."""
    before = right = (len(OPENING_BALANCES), TOTAL)
    for read in reads:
        balances = read.op.value or {}
        now = (len(balances), sum(balances.values()))
        if now not in (before, right):
            yield Finding(f"The bank on {read.op.server} has {now[1]} in {count(now[0], 'account')}; it began with "
                          f"{TOTAL} in {right[0]}.", read.op.time_ns, [read])
        before = now


def _by_ledger(facts: Facts) -> dict[int, int] | None:
    """The balances after all transfers in the ledger. None: a page was not read at the end."""
    balances = dict(OPENING_BALANCES)
    for transfer in (t.op.value for t in facts.transactions if t.op.f == "transfer"):
        page = facts.keys[transfer["page"]].final()
        if page is None:
            return None
        for account, sign in ((transfer["from"], -1), (transfer["to"], 1)):
            balances[account] = balances.get(account, 0) + sign * transfer["amount"] * page.count(transfer["entry"])
    return balances


def check(run: Run, facts: Facts) -> Outcome:
    if run["workload"] != "bank":
        return Outcome("This workload has no accounts.", state="skipped")
    reads = [t for t in facts.acknowledged if t.op.f == "read"]
    findings = list(_wrong_totals(reads))
    due = _by_ledger(facts)
    if not reads or not reads[-1].op.final or due is None:
        return Outcome("The final read of the balances or of the ledger is missing.", findings, "unknown")
    last = reads[-1]
    if last.op.value != due:
        findings.append(Finding(f"The final balances are {last.op.value}; the ledger gives {due}.", last.op.time_ns,
                                [last]))
    return Outcome(f"{count(len(reads), 'read')} of all accounts, {anomalies(len(findings))}.", findings)
