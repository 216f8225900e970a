"""`regent demo ring`: three clusters replicate in a ring, each with a writer. One is lost; the ring closes around it,
and takes it back. A Failure says what was not as it must be."""
import textwrap
from typing import Callable

from jepsen.stage.ring import Ring
from jepsen.stage.scene import Failure

LOST, SURVIVORS = "east", ("west", "north")
SHOWN_EVENTS = ("ring.", "plan.done", "plan.failed", "salvage.")


def show(ring: Ring, *words: str) -> None:
    print(f"\n  $ regent {' '.join(words)}\n{textwrap.indent(ring.regent(*words)[1], '  ')}", flush=True)


def show_events(ring: Ring, seen_n: int) -> int:
    """Returns how many there are."""
    events = ring.group.events()
    for event in events[seen_n:]:
        if event["kind"].startswith(SHOWN_EVENTS):
            print(f"  {event['time'][11:23]}  {event['cluster']:<6} {event['text']}", flush=True)
    return len(events)


def play(ring: Ring, say: Callable[[str], None]) -> None:
    ring.start()
    ring.link()
    ring.start_writers()
    ring.write(20)
    say("each cluster takes writes, and has those of the others")
    show(ring, "ring", "status")
    seen_n = len(ring.group.events())

    say(f"SIGKILL to both servers of {LOST}; after cluster_timeout (10 s) it is lost")
    ring.kill(LOST)
    had = {row[:2] for name in SURVIVORS for row in ring.rows(ring.master(name)) if row[0] == LOST}
    had &= {(LOST, key) for key in ring.writers[LOST].kept}
    ring.wait_states({"east-west": "detour"})
    seen_n = show_events(ring, seen_n)
    ring.write(10, SURVIVORS)
    if not had <= {row[:2] for row in ring.check(SURVIVORS)}:
        raise Failure(f"rows of {LOST} that a survivor had are gone")
    say(f"the survivors have equal tables, with the {len(had)} rows of {LOST} that one of them had")
    show(ring, "ring", "status")

    say(f"the servers of {LOST} are started again; they stay read-only")
    ring.restart(LOST)
    show(ring, "channel", "return", LOST, "--policy", "merge")
    show_events(ring, seen_n)
    ring.wait_whole()
    ring.write(20)
    show(ring, "ring", "status")
    rows = ring.check()
    ring.stop_writers()
    print(f"by SQL: all {len(ring.servers())} servers have the same {len(rows)} rows")
    print(f"acknowledged: {sum(w.acknowledged_n for w in ring.writers.values())} statements, lost: 0", flush=True)
