"""Times and operations in words that a DBA reads without knowing Jepsen."""
import itertools
import re
from collections.abc import Collection, Iterable, Sequence
from typing import Any

from jepsen.record import Op

OUTCOMES = {"ok": "acknowledged", "fail": "refused", "info": "unknown", "invoke": "unknown"}
STEPS_MAX = 4
TEXT_MAX = 300


def clock(time_ns: int) -> str:
    """Minutes and seconds since the clients began, as the time line shows them."""
    minutes, rest_ms = divmod(abs(time_ns) // 1_000_000, 60_000)
    return f"{'-' if time_ns < 0 else ''}{minutes}:{rest_ms / 1000:06.3f}"


def duration(length_ms: float | None) -> str:
    if length_ms is None:
        return "–"
    if length_ms < 10_000:
        return f"{length_ms:,.0f} ms"
    return f"{length_ms / 1000:.1f} s" if length_ms < 120_000 else f"{length_ms / 60_000:.1f} min"


def shorten(text: str) -> str:
    return text if len(text) <= TEXT_MAX else text[:TEXT_MAX] + "…"


def steps_of(op: Op) -> list[Any]:
    """The steps of a transaction of the workload append; none for any other operation."""
    is_append = isinstance(op.value, (list, tuple)) and all(
        isinstance(step, (list, tuple)) and len(step) == 3 and step[0] in ("append", "r") for step in op.value)
    return list(op.value) if is_append else []


def lists_named(texts: Iterable[str]) -> set[int]:
    return {int(key) for text in texts for key in re.findall(r"\b[Ll]ist (\d{1,19})\b", text)}


def listing(numbers: Sequence[int]) -> str:
    """With ranges, so that a gap stands out: [1–17, 19]."""
    parts = []
    for _, pairs in itertools.groupby(enumerate(numbers), lambda pair: pair[1] - pair[0]):
        row = [str(number) for _, number in pairs]
        parts += [f"{row[0]}–{row[-1]}"] if len(row) > 3 else row
    return f"[{shorten(', '.join(parts))}]"


def step_in_words(step: Sequence[Any], is_done: bool) -> str:
    verb, key, value = step
    if verb == "append":
        return f"{'appended' if is_done else 'append'} {value} to list {key}"
    if not is_done:
        return f"read list {key}"
    return f"read list {key} as {listing(value) if value else 'empty'}"


def steps_in_words(steps: list[Any], is_done: bool, keys: Collection[int]) -> str:
    """A final read has a hundred lists; 'keys' are those that a finding is about."""
    shown = steps if len(steps) <= STEPS_MAX else ([step for step in steps if step[1] in keys] or steps)[:STEPS_MAX]
    rest = f" ({len(shown)} of its {len(steps)} steps)" if len(shown) < len(steps) else ""
    return ", then ".join(step_in_words(step, is_done) for step in shown) + rest


def deed(op: Op, keys: Collection[int]) -> str:
    is_done = op.type == "ok"
    if steps := steps_of(op):
        return steps_in_words(steps, is_done, keys)
    match op.f, op.value:
        case "transfer", {"from": source, "to": target, "amount": amount}:
            entry = f" (entry {op.value.get('entry')} of list {op.value['page']})" if "page" in op.value else ""
            return f"{'moved' if is_done else 'move'} {amount} from account {source} to account {target}{entry}"
        case "read", dict(balances) if all(isinstance(balance, int) for balance in balances.values()):
            each = ", ".join(f"{account}: {balance}" for account, balance in balances.items())
            return f"read a total of {sum(balances.values())} in the accounts ({shorten(each)})"
        case "read", None:
            return "read the accounts"
    return f"{'ran' if is_done else 'run'} {op.f}" + ("" if op.value is None else " " + shorten(str(op.value)))


def sentence(op: Op, keys: Collection[int] = ()) -> str:
    client = f"{'At the end, client' if op.final else 'Client'} {op.process}"
    return f"{client} {'' if op.type == 'ok' else 'tried to '}{deed(op, keys)}."


def place(op: Op) -> str:
    return (op.server or "no server") + (f", epoch {op.epoch}" if op.epoch else "")
