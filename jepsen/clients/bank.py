"""Jepsen's bank: transfers keep the total. Balances may be negative.

A transfer that is lost as a whole keeps the total too, so each one appends an entry to a page of a ledger: a list.
"""
import random
from collections.abc import Iterator

from jepsen.clients.session import Account
from jepsen.clients.workload import Request, Workload, append_sql, mark_sql
from jepsen.record import OPENING_BALANCES

AMOUNT_MAX = 5
READ_SHARE = 0.4


def read_balances(client: int, final: bool = False) -> Request:
    return Request("read", None, ["SELECT id, balance FROM accounts ORDER BY id", mark_sql(client)],
                   lambda answers: {account: balance for account, balance in answers[0]}, final)


class Bank(Workload):
    def schema(self, account: Account) -> list[str]:
        return [*super().schema(account),
                "CREATE TABLE accounts (id INT PRIMARY KEY, balance BIGINT NOT NULL) ENGINE=InnoDB",
                "INSERT INTO accounts VALUES " + ", ".join(map(str, OPENING_BALANCES.items()))]

    def contend(self, client: int, dice: random.Random) -> Request:
        if dice.random() < READ_SHARE:
            return read_balances(client)
        payer, payee = dice.sample(list(OPENING_BALANCES), 2)
        amount = dice.randint(1, AMOUNT_MAX)
        page, entry = self.own.take(client)
        updates = [f"UPDATE accounts SET balance=balance{change:+} WHERE id={account}"
                   for account, change in sorted([(payer, -amount), (payee, amount)])]
        return Request("transfer", {"from": payer, "to": payee, "amount": amount, "page": page, "entry": entry},
                       [*updates, append_sql(page, entry)])

    def final_reads(self, client: int) -> Iterator[Request]:
        yield read_balances(client, final=True)  # First: its locks wait for each transfer that may still commit.
        yield from super().final_reads(client)
