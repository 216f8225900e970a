"""history.edn: the requests of clients and their outcomes, one map a line, in the form that Jepsen's checkers read."""
import json
import os
import re
import sys
import threading
import time
from typing import Any

from jepsen.record import Op

STRING = r'"(?:[^"\\]|\\.)*"'
WORD = r"[a-z][a-z0-9-]*"
LINE = re.compile(
    rf"\{{:index (\d+), :time (\d+), :process (\d+|:nemesis), :type :(invoke|ok|fail|info), :f (:{WORD}|{STRING}), "
    rf":value (nil|\[[^,]*\]|\{{[^}}]*\}}|{STRING})"
    rf"(?:, :server ({STRING}))?(?:, :epoch (\d+))?(?:, :error ({STRING}))?(, :final\? true)?\}}\s*")
STEP = r"\[(?::append \d+ \d+|:r \d+ (?:nil|\[[\d ]*\]))\]"
STEPS = re.compile(rf"\[{STEP}(?: {STEP})*\]")
TRANSFER = re.compile(r"\{:from (\d+), :to (\d+), :amount (\d+), :page (\d+), :entry (\d+)\}")
BALANCES = re.compile(r"\{(?:\d+ -?\d+(?:, \d+ -?\d+)*)?\}")


def edn(value: Any) -> str:
    """The value of a client's operation. Its words are keywords."""
    if isinstance(value, int):
        return str(value)
    if isinstance(value, list):
        return "[" + " ".join(map(edn, value)) + "]"
    if isinstance(value, dict):
        return "{" + ", ".join(f"{edn(k)} {edn(v)}" for k, v in value.items()) + "}"
    return "nil" if value is None else f":{value}"


class History:
    """Each line is written at once, so a harness that is killed leaves its history behind."""

    def __init__(self, path: str | os.PathLike[str]) -> None:
        self._file = open(path, "w", encoding="ascii", buffering=1)
        self._lock = threading.Lock()
        self._lines_n = 0
        self._began_ns = time.monotonic_ns()

    def now_ns(self) -> int:
        return time.monotonic_ns() - self._began_ns

    def client(self, process: int, kind: str, f: str, value: Any, *, server: str, epoch: int | None = None,
               error: str | None = None, final: bool = False) -> int:
        """Returns the time of the line."""
        text = f":process {process}, :type :{kind}, :f :{f}, :value {edn(value)}, :server {json.dumps(server)}"
        if epoch is not None:
            text += f", :epoch {epoch}"
        if error is not None:
            text += f", :error {json.dumps(error)}"
        return self._write(text + (", :final? true" if final else ""))

    def nemesis(self, f: str, value: str) -> None:
        name = f":{f}" if re.fullmatch(WORD, f) else json.dumps(f)
        self._write(f":process :nemesis, :type :info, :f {name}, :value {json.dumps(value)}")

    def close(self) -> None:
        with self._lock:
            self._file.close()

    def _write(self, text: str) -> int:
        with self._lock:  # The clock is read under the lock: the order of the lines is the order of their times.
            time_ns = self.now_ns()
            self._file.write(f"{{:index {self._lines_n}, :time {time_ns}, {text}}}\n")
            self._lines_n += 1
        return time_ns


def _string(text: str) -> str:
    return sys.intern(json.loads(text) if "\\" in text else text[1:-1])


def _value(f: str, text: str) -> Any:
    if f == "txn" and STEPS.fullmatch(text):  # By way of JSON, whose parser is written in C.
        steps = json.loads(text.replace(":append", "1").replace(":r", "0").replace("nil", "null").replace(" ", ","))
        return [["append" if appends else "r", key, value] for appends, key, value in steps]
    if f == "transfer" and (match := TRANSFER.fullmatch(text)):
        return dict(zip(("from", "to", "amount", "page", "entry"), map(int, match.groups())))
    if f == "read" and text == "nil":
        return None
    if f == "read" and BALANCES.fullmatch(text):
        return {int(account): int(balance) for account, balance in re.findall(r"(\d+) (-?\d+)", text)}
    raise ValueError(f"{text[:60]!r} is no value of the operation {f!r}")


def _parse(line: str, pending: dict[str, tuple[str, Op]]) -> Op:
    match = LINE.fullmatch(line)
    if match is None:
        raise ValueError(f"not an operation as the harness writes it: {line.strip()[:60]!r}")
    index, time_ns, process, kind, f, text, server, epoch, error, final = match.groups()
    op = Op(int(index), int(time_ns), "nemesis", sys.intern(kind), sys.intern(f[1:]) if f[0] == ":" else _string(f),
            None, _string(server) if server else None, int(epoch) if epoch else None,
            _string(error) if error else None, bool(final))
    if process == ":nemesis":
        op.value = _string(text) if text[0] == '"' else text
        return op
    op.process = int(process)
    if kind == "invoke":
        if process in pending:
            raise ValueError(f"process {process} begins an operation before its last one has ended")
        op.value = _value(op.f, text)
        pending[process] = text, op
        return op
    asked_text, asked = pending.pop(process, ("", None))
    if asked is None or asked.f != op.f:
        raise ValueError(f"process {process} ends an operation that it has not begun")
    op.value = asked.value if text == asked_text else _value(op.f, text)
    return op


def read(path: str | os.PathLike[str]) -> list[Op]:
    """The index of an operation is its place in the list. Raises ValueError with the file and the line."""
    ops: list[Op] = []
    pending: dict[str, tuple[str, Op]] = {}
    with open(path, encoding="utf-8", errors="replace") as file:
        for index, line in enumerate(file):
            try:
                op = _parse(line, pending)
                if op.index != index:
                    raise ValueError(f"the index is {op.index}, and {index} is due")
                if ops and op.time_ns < ops[-1].time_ns:
                    raise ValueError("the time is before that of the line above")
            except ValueError as error:
                raise ValueError(f"{path}:{index + 1}: {error}") from None
            ops.append(op)
    return ops
