"""Elle's list-append: each read of a list shows the order of all appends before it."""
import random
from typing import Any

from jepsen.clients.session import Rows
from jepsen.clients.workload import SHARED, TABLES, Request, Workload, append_sql, numbers

KEYS_N = 4  # At a time.


class Append(Workload):
    def contend(self, client: int, dice: random.Random) -> Request:
        kinds = ["append", "r", *dice.choices(["append", "r"], k=dice.randrange(2))]
        dice.shuffle(kinds)
        steps: list[list[Any]] = []
        for kind in kinds:
            key, number = self.shared.take(dice.randrange(KEYS_N), int(kind == "append"))
            steps.append([kind, key, number if kind == "append" else None])

        def result(answers: list[Rows]) -> Any:
            return [[kind, key, numbers(rows[0][0]) if rows else number]
                    for (kind, key, number), rows in zip(steps, answers, strict=True)]

        statements = [f"SELECT v FROM {TABLES[SHARED]} WHERE k={key}" if kind == "r" else append_sql(key, number)
                      for kind, key, number in steps]
        return Request("txn", steps, statements, result)
