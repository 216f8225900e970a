"""Transactions on an awkward schema. Each also appends to a list, whose numbers are the rows of the table `entries`,
so the checks of the history judge it as a whole.

After an error a client never touches its earlier rows again. If a server has them wrong, then no later write repairs
them, and none stops its applier and so gives Regent a hint.
"""
import ipaddress
import json
import random
import uuid
from collections import defaultdict
from typing import Any

from jepsen.clients import awkward_schema
from jepsen.clients.awkward_schema import FLAGS_N, STATES, quoted
from jepsen.clients.session import Account, Rows
from jepsen.clients.workload import LIST_LENGTH_MAX, SHARED, Request, Workload, grant_sql, numbers

ZONES = ("+05:30", "-08:00", "+13:00")  # One for each client that contends.
NAMES = ("", "plain", "trailing ", "Zoë's \\ 🦉")
THINGS_MAX = 6  # That one client works on.
READ_SHARE = 0.2
KEPT_SHARE = 0.1  # Of the things. The others are deleted, so that a copy stays short.
RARE_SHARE = 0.1  # Of what cannot be undone: most tails are to be undone, and not to end in a rebuild.
LIST = "GROUP_CONCAT(n ORDER BY n SEPARATOR ' ')"


class Awkward(Workload):
    def __init__(self, seed: int, flavour: str = "mariadb") -> None:
        super().__init__(seed, flavour)
        self._is_mariadb = flavour == "mariadb"
        self._things: dict[int, list[int]] = defaultdict(list)  # By client, the oldest first.

    def schema(self, account: Account) -> list[str]:
        return [*super().schema(account), *awkward_schema.statements(self._is_mariadb), grant_sql("DELETE", account)]

    def lists_sql(self, keys: range) -> str:
        if keys[0] % 2 != SHARED:
            return super().lists_sql(keys)
        return f"SELECT k, {LIST} FROM entries WHERE k BETWEEN {keys[0]} AND {keys[-1]} GROUP BY k"

    def note(self, client: int, outcome: str) -> None:
        super().note(client, outcome)
        if outcome != "ok":
            self.shared.retire(client)
            self._things[client].clear()

    def contend(self, client: int, dice: random.Random) -> Request:
        key, number = self.shared.take(client)
        new_id = key * LIST_LENGTH_MAX + number
        steps: list[list[Any]] = [["append", key, number]]
        statements = [f"SET time_zone='{ZONES[client % len(ZONES)]}'"]
        if dice.random() < RARE_SHARE:
            # MySQL takes it only before the first write to InnoDB. That first write must use the time zone, as NOW()
            # does for the times when `hits` is InnoDB: else the zone is not logged, and plain replication computes
            # `seen_hour` in the zone of an earlier transaction.
            statements.append(f"INSERT INTO hits VALUES({new_id},NOW())")
        statements += [*self._change(client, new_id, dice), f"INSERT INTO entries VALUES({key},{number})"]
        if self._is_mariadb and dice.random() < RARE_SHARE:
            statements.append(f"UPDATE prices SET price={dice.random()!r} WHERE client={client}")
        if dice.random() >= READ_SHARE:
            return Request("txn", steps, statements)
        read, _ = self.shared.take(dice.randint(1, len(ZONES)), 0)
        statements.append(f"SELECT {LIST} FROM entries WHERE k={read}")

        def result(answers: list[Rows]) -> Any:
            return [*steps, ["r", read, numbers(answers[-1][0][0])]]

        return Request("txn", [*steps, ["r", read, None]], statements, result)

    def _change(self, client: int, new_id: int, dice: random.Random) -> list[str]:
        things = self._things[client]
        if len(things) >= THINGS_MAX:
            old = things.pop(0)
            if dice.random() >= KEPT_SHARE:
                return [f"DELETE FROM things WHERE id={old}", f"DELETE FROM audit WHERE thing={old}"]
        if not things or dice.random() < 0.25:
            things.append(new_id)
            return [f"INSERT INTO things SET id={new_id},{','.join(self._values(dice))}"]
        thing = dice.choice(things)
        if dice.random() < RARE_SHARE:
            return [f"INSERT INTO parts VALUES({new_id},{thing})"]
        if dice.random() < RARE_SHARE:
            things[things.index(thing)] = new_id
            return [f"UPDATE things SET id={new_id} WHERE id={thing}", f"DELETE FROM audit WHERE thing={thing}"]
        return [f"UPDATE things SET {','.join(dice.sample(self._values(dice), 3))} WHERE id={thing}"]

    def _values(self, dice: random.Random) -> list[str]:
        """An assignment for each column."""
        body_n = dice.choices([0, 40, 20_000], [10, 89, 1])[0]  # The longest does not fit into its page.
        document = {"n": dice.getrandbits(62), "x": [dice.random(), None], "name": dice.choice(NAMES)}
        values = {
            "ratio": f"{dice.uniform(-1, 1):.9e}", "weight": f"{dice.random() * 10.0 ** dice.randint(-300, 300):.17e}",
            "price": f"{dice.randint(-10 ** 19, 10 ** 19)}.{dice.randrange(10 ** 20):020}",
            "state": quoted(dice.choice(STATES)), "flags": quoted(",".join(
                f"f{n}" for n in [*dice.sample(range(FLAGS_N - 1), 2), FLAGS_N - 1][:dice.randrange(4)])),
            "code": f"x'{dice.randbytes(dice.randrange(8)).hex()}'", "body": f"x'{dice.randbytes(body_n).hex()}'",
            "document": quoted(json.dumps(document)), "name": quoted(dice.choice(NAMES)), "seen": "NOW(6)"}
        if self._is_mariadb:
            values |= {"uid": f"'{uuid.UUID(int=dice.getrandbits(128), version=dice.choice([1, 4]))}'",
                       "address": f"'{ipaddress.IPv6Address(dice.getrandbits(dice.choice([32, 128])))}'",
                       "notes": f"REPEAT('note {dice.randrange(100)} ',{dice.randrange(40)})",
                       "ticket": "NEXTVAL(tickets)"}
        return [f"{column}={'NULL' if dice.random() < 0.05 else value}" for column, value in values.items()]
