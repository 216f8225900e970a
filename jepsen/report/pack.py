"""The data of the time line, as data.js reads it. The page keeps every transaction, at about five bytes each."""
import base64
import itertools
import json
import struct
import zlib
from collections.abc import Iterator, Sequence
from typing import Any

from jepsen.record import Fault, Op, Results, Run, Span
from jepsen.report import words

TICK_NS = 10_000
TICKS_MAX = 2 ** 31 - 1
SENTENCES_MAX = 2000  # Beside the evidence. Values would be most of the page; history.edn has them all.


def transactions(ops: list[Op], ended_ns: int) -> Iterator[tuple[int, int, Op]]:
    """(end, start, last line) of each, in ticks. One without an answer lasts to the end of the run."""
    pending: dict[int | str, Op] = {}
    for op in ops:
        if op.process == "nemesis":
            continue
        if op.type == "invoke":
            pending[op.process] = op
        else:
            yield op.time_ns // TICK_NS, pending.pop(op.process, op).time_ns // TICK_NS, op
    for op in pending.values():
        yield max(ended_ns, op.time_ns) // TICK_NS, op.time_ns // TICK_NS, op


def planes(numbers: Sequence[int]) -> bytes:
    """All lowest bytes first, then all second ones: the upper planes are nearly empty, and compress to nothing."""
    raw = struct.pack(f"<{len(numbers)}i", *numbers)
    return b"".join(raw[byte::4] for byte in range(4))


def differences(numbers: Sequence[int]) -> list[int]:
    return [number - before for before, number in itertools.pairwise([0, *numbers])]


def bar(began_ns: int, ended_ns: int, style: str, label: str, text: str) -> dict[str, Any]:
    return {"from": began_ns / 1e6, "to": ended_ns / 1e6, "style": style, "label": label, "text": text}


def span_bar(span: Span, style: str, noun: str) -> dict[str, Any]:
    text = f"{noun} {span['name']}{' (failed)' if span['failed'] else ''}{': ' if span['text'] else ''}{span['text']}"
    return bar(span["began_ns"], span["ended_ns"], "bad" if span["failed"] else style, span["name"], text)


def repair_bar(fault: Fault, ended_ns: int) -> dict[str, Any]:
    if fault["repaired_ns"] is None:
        return bar(fault["ended_ns"], max(fault["ended_ns"], ended_ns), "bad", "not repaired",
                   f"Fault {fault['number']} was not repaired in time: {fault['trouble']}")
    return bar(fault["ended_ns"], fault["repaired_ns"], "quiet", "repair", f"Repair after fault {fault['number']}")


def lanes(run: Run, results: Results) -> list[dict[str, Any]]:
    faults, masters = run["faults"], results["masters"]
    ends_ns = [fault["began_ns"] for fault in faults[1:]] + [run["ended_ns"]]
    bars = {
        "Findings": [bar(anomaly["time_ns"], anomaly["time_ns"], "bad", "", anomaly["text"])
                     for check in results["checks"] for anomaly in check["anomalies"]],
        "Faults": [bar(f["began_ns"], f["ended_ns"], "fault", f"{f['nemesis']} {f['victim']} ({f['role']})",
                       f"Fault {f['number']}: {f['text']}") for f in faults],
        "Repairs": [repair_bar(fault, end_ns) for fault, end_ns in zip(faults, ends_ns)],
        "Plans": [span_bar(plan, "plan", "Plan") for plan in results["plans"]],
        "Events": [bar(e["time_ns"], e["time_ns"], "event", "", f"{e['kind']}: {e['text']}") for e in run["events"]],
        **{f"Master {name}": [span_bar(span, "master", "Master") for span in masters if span["name"] == name]
           for name in sorted({span["name"] for span in masters})},
    }
    return [{"name": name, "bars": sorted(some, key=lambda one: one["from"])}
            for name, some in bars.items() if some or name != "Findings"]


def pack(run: Run, ops: list[Op], results: Results, evidence: dict[int, Op]) -> str:
    """Base64 of the zlib of: a line of JSON, then five columns of numbers with a row for each transaction."""
    rows = sorted(transactions(ops, run["ended_ns"]), key=lambda row: row[0])
    kinds: dict[tuple[str, str, str], int] = {}
    clients: dict[int | str, int] = {}
    columns = [
        planes(differences([end for end, _, _ in rows])),
        planes([min(end - start, TICKS_MAX) for end, start, _ in rows]),
        planes(differences([op.index for _, _, op in rows])),
        planes([clients.setdefault(op.process, len(clients)) for _, _, op in rows]),
        planes([kinds.setdefault((words.OUTCOMES[op.type], words.place(op), words.shorten(op.error or "")), len(kinds))
                for _, _, op in rows]),
    ]
    kept = itertools.islice((op for _, _, op in rows if op.type == "info" or len(rows) <= SENTENCES_MAX), SENTENCES_MAX)
    keys = words.lists_named(anomaly["text"] for check in results["checks"] for anomaly in check["anomalies"])
    head = {
        "endedMs": run["ended_ns"] / 1e6, "tickMs": TICK_NS / 1e6, "count": len(rows), "lanes": lanes(run, results),
        "clients": list(clients), "kinds": [dict(zip(("outcome", "place", "error"), kind)) for kind in kinds],
        "sentences": {op.index: words.sentence(op, keys) for op in itertools.chain(kept, evidence.values())},
        "evidence": [row for row, (_, _, op) in enumerate(rows) if op.index in evidence],
    }
    return base64.b64encode(zlib.compress(b"".join([json.dumps(head).encode(), b"\n", *columns]), 4)).decode()
