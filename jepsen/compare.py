"""Reads all tables of a database on each server, and compares them with the master's, row by row.

It shares nothing with Regent's own comparison, and uses no checksum: each value is fetched, as hexadecimal digits.
"""
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple

import pymysql

from jepsen.record import Difference
from jepsen.shape import Trouble

Sql = Callable[..., list[dict[str, Any]]]  # As Lab.sql().
Rows = Counter[str]  # A table without a key may have a row twice.
NULL = "N"
SHOWN_BYTES_MAX = 40


class Table(NamedTuple):
    kind: str  # TABLE_TYPE
    engine: str
    columns: tuple[tuple[str, str], ...]  # Name and type.
    key: tuple[str, ...]  # Empty: it has none.


class Found(NamedTuple):
    """One row, or the table as a whole."""
    server: str
    table: str
    kind: str  # As in a Difference.
    text: str


class Reading(NamedTuple):
    tables_n: int
    rows_n: int  # Of the master.
    found: list[Found]


def _ask(sql: Sql, server: str, what: str, *statements: str) -> list[dict[str, Any]]:
    try:
        return sql(server, *statements)
    except pymysql.MySQLError as e:
        raise Trouble(f"{what} cannot be read on {server}: {e}") from None


def _catalogue(sql: Sql, server: str, database: str) -> dict[str, Table]:
    def listed(fields: str, view: str, rest: str) -> list[dict[str, Any]]:
        return _ask(sql, server, "the catalogue", f"SELECT table_name AS t, {fields} FROM information_schema.{view} "
                                                  f"WHERE table_schema = '{database}' {rest}")

    columns = listed("column_name AS name, column_type AS type", "columns", "ORDER BY ordinal_position")
    keys = listed("column_name AS name", "statistics", "AND index_name = 'PRIMARY' ORDER BY seq_in_index")
    tables = {}
    for row in listed("table_type AS kind, engine AS engine", "tables", "AND table_type <> 'VIEW'"):
        own = {c["name"]: c["type"] for c in columns if c["t"] == row["t"]}
        key = [k["name"] for k in keys if k["t"] == row["t"]]
        if row["kind"] == "SYSTEM VERSIONED":  # The catalogue hides its period.
            own |= {"row_start": "timestamp(6)", "row_end": "timestamp(6)"}
            key += ["row_end"] if key and "row_end" not in key else []
        tables[row["t"]] = Table(row["kind"], row["engine"], tuple(own.items()), tuple(key))
    return tables


def _read(sql: Sql, server: str, name: str, table: Table) -> Rows:
    # As text a FLOAT has six digits; as a DOUBLE it has all.
    values = [f"`{column}`" + (" + 0e0" if kind.startswith("float") else "") for column, kind in table.columns]
    line = ", ".join(f"IFNULL(HEX(CAST({value} AS BINARY)), '{NULL}')" for value in values)
    history = " FOR SYSTEM_TIME ALL" if table.kind == "SYSTEM VERSIONED" else ""
    # The comma at its end keeps a lab from taking the line for a number.
    rows = _ask(sql, server, name, "SET time_zone = '+00:00'",
                f"SELECT CONCAT_WS(',', {line}, '') AS line FROM {name}{history}")
    return Counter(row["line"] for row in rows)


def _shown(value: str) -> str:
    if value == NULL:
        return "NULL"
    data = bytes.fromhex(value)
    head, more = data[:SHOWN_BYTES_MAX], "..." if len(data) > SHOWN_BYTES_MAX else ""
    return (head.decode() if head.isascii() and head.decode().isprintable() else "0x" + head.hex()) + more


def _differing(table: Table, right: Rows, seen: Rows) -> Iterator[tuple[str, str]]:
    """The kind of each difference, and its row. Without a key all values name the row."""
    names = [name for name, _ in table.columns]
    sides: dict[tuple[str, ...], tuple[list[dict[str, str]], ...]] = defaultdict(lambda: ([], []))
    for side, lines in enumerate((right - seen, seen - right)):
        for line in lines.elements():
            row = dict(zip(names, line.split(",")))
            sides[tuple(row[name] for name in table.key or names)][side].append(row)
    for key, (lacking, extra) in sides.items():
        text = ", ".join(f"{name} = {_shown(value)}" for name, value in zip(table.key or names, key))
        if lacking and extra:
            yield "changed", text + ": " + ", ".join(
                f"{name} is {_shown(extra[0][name])} instead of {_shown(lacking[0][name])}"
                for name in names if extra[0][name] != lacking[0][name])
        else:
            yield from [("missing" if lacking else "extra", text)] * len(lacking or extra)


def _definition(table: Table | None) -> str:
    return f"{table.engine} ({', '.join(' '.join(column) for column in table.columns)})" if table else "absent"


def read(sql: Sql, database: str, master: str, others: Sequence[str]) -> Reading:
    """While no client writes, and the others have caught up. Raises Trouble."""
    catalogues = {server: _catalogue(sql, server, database) for server in (master, *others)}
    tables = sorted({name for catalogue in catalogues.values() for name in catalogue})
    rows_n, found = 0, []
    for short in tables:
        name, table = f"{database}.{short}", catalogues[master].get(short)
        right = _read(sql, master, name, table) if table else Rows()
        rows_n += right.total()
        for server in others:
            if (own := catalogues[server].get(short)) != table:
                found.append(Found(server, name, "definition", f"{_definition(own)} instead of {_definition(table)}"))
            elif table and (seen := _read(sql, server, name, table)).items() != right.items():
                found += (Found(server, name, *difference) for difference in _differing(table, right, seen))
    return Reading(len(tables), rows_n, found)


def differences(found: list[Found], shown_n: int = 3) -> list[Difference]:
    groups: dict[tuple[str, str, str], list[str]] = defaultdict(list)
    for server, table, kind, text in found:
        groups[server, table, kind].append(text)
    return [Difference(server=server, table=table, kind=kind, rows_n=len(texts), first=texts[:shown_n])
            for (server, table, kind), texts in groups.items()]
