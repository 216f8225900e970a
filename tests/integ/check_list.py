"""Reads the text of `regent cluster check` as an operator does."""
import re
from collections.abc import Iterator
from typing import NamedTuple

POINT = re.compile(r"^  (?!cluster)(\w[\w, ]*): ([^:]+): .*\n((?: {6}.*\n)+)", re.M)
REMEDY = re.compile(r"^ {6}(?:([\w, ]+)> )?(.*?) ?(?:-- my\.cnf: (.*))?$", re.M)


class Step(NamedTuple):
    server: str
    point: str
    sql: str
    option: str


def steps(text: str) -> Iterator[Step]:
    """What the list asks for, from its top."""
    for servers, point, remedies in POINT.findall(re.sub("^# ", "", text, flags=re.M)):
        for only, sql, option in REMEDY.findall(remedies):
            for server in (only or servers).split(", "):
                yield Step(server, point, sql, option)
