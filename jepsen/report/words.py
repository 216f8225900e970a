"""Times and operations in words that a DBA reads without knowing Jepsen."""
from collections.abc import Collection, Iterable, Sequence
from typing import Any

from jepsen.record import Op

OUTCOMES = {"ok": "acknowledged", "fail": "refused", "info": "unknown", "invoke": "unknown"}
ITEMS_WHOLE_MAX = 12
ITEMS_AT_END = 3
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


def disputed(ops: Iterable[Op]) -> set[tuple[Any, Any]]:
    """The (key, number) pairs that a shortened list must keep: the appends, and the first place where reads differ."""
    pairs = set()
    last_read: dict[Any, Sequence[Any]] = {}
    for verb, key, value in (step for op in ops for step in steps_of(op)):
        if verb == "append":
            pairs.add((key, value))
        elif value:
            fork = next((pair for pair in zip(last_read.get(key, ()), value) if pair[0] != pair[1]), ())
            pairs.update((key, number) for number in fork)
            last_read[key] = value
    return pairs


def listing(key: Any, items: Sequence[Any], kept: Collection[tuple[Any, Any]]) -> str:
    shown: list[str] = []
    for place, item in enumerate(items):
        if len(items) <= ITEMS_WHOLE_MAX or place == 0 or place >= len(items) - ITEMS_AT_END or (key, item) in kept:
            shown.append(str(item))
        elif shown[-1] != "…":
            shown.append("…")
    return f"[{', '.join(shown)}]" + (f" ({len(items)} numbers)" if "…" in shown else "")


def step_in_words(step: Sequence[Any], is_done: bool, kept: Collection[tuple[Any, Any]]) -> str:
    verb, key, value = step
    if verb == "append":
        return f"{'appended' if is_done else 'append'} {value} to list {key}"
    if not is_done:
        return f"read list {key}"
    return f"read list {key} as {listing(key, value, kept) if value else 'empty'}"


def deed(op: Op, kept: Collection[tuple[Any, Any]]) -> str:
    is_done = op.type == "ok"
    if steps := steps_of(op):
        return ", then ".join(step_in_words(step, is_done, kept) for step in steps)
    match op.f, op.value:
        case "transfer", {"from": source, "to": target, "amount": amount}:
            return f"{'moved' if is_done else 'move'} {amount} from account {source} to account {target}"
        case "read", dict(balances) if all(isinstance(balance, int) for balance in balances.values()):
            each = ", ".join(f"{account}: {balance}" for account, balance in balances.items())
            return f"read a total of {sum(balances.values())} in the accounts ({shorten(each)})"
        case "read", None:
            return "read the accounts"
    return f"{'ran' if is_done else 'run'} {op.f}" + ("" if op.value is None else " " + shorten(str(op.value)))


def sentence(op: Op, kept: Collection[tuple[Any, Any]] = ()) -> str:
    return f"Client {op.process} {'' if op.type == 'ok' else 'tried to '}{deed(op, kept)}."


def place(op: Op) -> str:
    return (op.server or "no server") + ("" if op.epoch is None else f", epoch {op.epoch}")
