"""What the workloads share: lists of numbers under keys. A number is appended to its list once, and never again."""
import abc
import random
import threading
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from jepsen.clients.session import Account, Rows

# Even keys have one writer, odd keys are contended. In one table, the gap locks of readers would stall the former.
TABLES = ("own", "lists")
OWN, SHARED = 0, 1
LIST_LENGTH_MAX = 32  # The binary log has the whole row, twice, for each append.
FINAL_KEYS_MAX = 100  # In one transaction.


@dataclass(slots=True)
class Request:
    f: str
    value: Any
    statements: list[str]
    result: Callable[[list[Rows]], Any] | None = None  # The value with what was read, from each statement's rows.
    final: bool = False


def append_sql(key: int, number: int) -> str:
    return f"INSERT INTO {TABLES[key % 2]} VALUES({key},'{number}') ON DUPLICATE KEY UPDATE v=CONCAT(v,' {number}')"


def mark_sql(client: int) -> str:
    """A write for a transaction that only reads: a stale master answers reads, but gets no commit acknowledged."""
    return f"INSERT INTO marks VALUES({client},1) ON DUPLICATE KEY UPDATE n=n+1"


def grant_sql(privileges: str, account: Account) -> str:
    pattern = account.database.replace("_", r"\_")  # In a grant, _ stands for any character.
    return f"GRANT {privileges} ON `{pattern}`.* TO {account.user}@'%'"


def numbers(text: str | None) -> list[int] | None:
    return None if text is None else [int(word) for word in text.split()]


def final_read(client: int, keys: range, select: str) -> Request:
    def result(answers: list[Rows]) -> Any:
        found = {key: text for key, text in answers[0]}
        return [["r", key, numbers(found.get(key))] for key in keys]

    return Request("txn", [["r", key, None] for key in keys], [select, mark_sql(client)], result, final=True)


class Keys:
    """The keys of one table. A slot has one key at a time, and gets a new one when that list is full."""

    def __init__(self, first: int) -> None:
        self.used = range(first, first, 2)
        self._slots: dict[int, tuple[int, int]] = {}
        self._lock = threading.Lock()

    def take(self, slot: int, numbers_n: int = 1) -> tuple[int, int]:
        """The slot's key and its next number. A reader takes no number."""
        with self._lock:
            key, last = self._slots.get(slot, (None, 0))
            if key is None or last + numbers_n > LIST_LENGTH_MAX:
                key, last = self.used.stop, 0
                self.used = range(self.used.start, key + 2, 2)
            self._slots[slot] = key, last + numbers_n
            return key, last + numbers_n

    def retire(self, slot: int) -> None:
        with self._lock:
            self._slots.pop(slot, None)


class Workload(abc.ABC):
    def __init__(self, seed: int, flavour: str = "mariadb", first_key: int = 0) -> None:
        self.seed = seed
        self.flavour = flavour
        self.own = Keys(first_key + OWN)
        self.shared = Keys(first_key + SHARED)

    def schema(self, account: Account) -> list[str]:
        return [f"USE {account.database}",
                *(f"CREATE TABLE {table} (k BIGINT PRIMARY KEY, v VARCHAR(255) NOT NULL) ENGINE=InnoDB"
                  for table in TABLES),
                "CREATE TABLE marks (client INT PRIMARY KEY, n BIGINT NOT NULL) ENGINE=InnoDB",
                grant_sql("SELECT, INSERT, UPDATE", account),
                f"GRANT SELECT ON regent.* TO {account.user}@'%'"]  # The table may come later, with the enrolment.

    def pace(self, client: int) -> Request:
        """A write that waits for no other client."""
        key, number = self.own.take(client)
        return Request("txn", [["append", key, number]], [append_sql(key, number)])

    @abc.abstractmethod
    def contend(self, client: int, dice: random.Random) -> Request:
        """A transaction on rows that other clients use too."""

    def note(self, client: int, outcome: str) -> None:
        """Of the client's last request."""
        if outcome == "info":
            self.own.retire(client)  # That transaction may still hold the lock of the row.

    def lists_sql(self, keys: range) -> str:
        """Reads each key with its list."""
        return f"SELECT k, v FROM {TABLES[keys[0] % 2]} WHERE k BETWEEN {keys[0]} AND {keys[-1]}"

    def final_reads(self, client: int) -> Iterator[Request]:
        for keys in (self.own.used, self.shared.used):
            for first in range(0, len(keys), FINAL_KEYS_MAX):
                some = keys[first:first + FINAL_KEYS_MAX]
                yield final_read(client, some, self.lists_sql(some))
