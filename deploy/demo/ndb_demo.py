"""`regent demo ring --flavour ndb`: three NDB clusters replicate in a ring, each with a writer. An SQL node is lost,
then a whole cluster; the ring closes around it, and a new cluster is seeded in its place."""
from typing import Callable

from jepsen.stage.ndb_ring import NdbRing
from jepsen.stage.ring import RingWriter
from jepsen.stage.scene import Failure, wait_for

from ring_demo import LOST, SURVIVORS, show, show_events

NEW = "south"


def lose_source(ring: NdbRing, say: Callable[[str], None]) -> None:
    source = ring.ends("west-north")[0]
    say(f"SIGKILL to {source.name}, the SQL node that north reads")
    source.kill()
    wait_for("north reads the other one", 60, lambda: (ring.status() or {}).get("west-north", {}).get(
        "source_server") not in (None, "", source.name))
    ring.restart("west")
    ring.wait_whole()


def lose_cluster(ring: NdbRing, say: Callable[[str], None]) -> None:
    say(f"SIGKILL to all four processes of {LOST}; after cluster_timeout (10 s) it is lost")
    ring.kill(LOST)
    had = {row[:2] for name in SURVIVORS for row in ring.rows(ring.master(name)) if row[0] == LOST}
    had &= {(LOST, key) for key in ring.writers[LOST].kept}
    ring.wait_states({"east-west": "detour"})
    ring.write(10, SURVIVORS)
    if not had <= {row[:2] for row in ring.check(SURVIVORS)}:
        raise Failure(f"rows of {LOST} that a survivor had are gone")
    say(f"the survivors have equal tables, with the {len(had)} rows of {LOST} that one of them had")


def replace_cluster(ring: NdbRing, say: Callable[[str], None]) -> None:
    say(f"a new, empty cluster {NEW} is started, and seeded from north while that takes writes")
    ring.add(NEW)
    ring.start_servers([NEW])
    ring.declare([NEW])
    print("".join(f"  {line}\n" for line in ring.seed(NEW, "north")[1].splitlines()), end="", flush=True)
    for channel in ("east-west", "north-east"):
        ring.regent("channel", "remove", channel)
    ring.regent("cluster", "remove", LOST)
    del ring.clusters[LOST]
    ring.begin("channel", "add", ring.file((("north", NEW), (NEW, "west"))))
    ring.wait_whole()
    ring.writers[NEW] = RingWriter(ring[NEW])
    ring.writers[NEW].start()


def play(ring: NdbRing, say: Callable[[str], None]) -> None:
    ring.start()
    ring.link()
    ring.start_writers()
    ring.write(20)
    say("each cluster takes writes, and has those of the others")
    show(ring, "ring", "status")
    seen_n = len(ring.group.events())
    for scene in (lose_source, lose_cluster, replace_cluster):
        scene(ring, say)
        seen_n = show_events(ring, seen_n) if scene is not replace_cluster else seen_n
        show(ring, "ring", "status")
    ring.write(20, list(ring.clusters))
    rows = ring.check(list(ring.clusters))
    ring.stop_writers()
    print(f"by SQL: all {len(ring.servers())} SQL nodes have the same {len(rows)} rows")
    print(f"acknowledged: {sum(w.acknowledged_n for w in ring.writers.values())} statements, lost: 0", flush=True)
