"""`regent demo sites`: a primary and a standby site change roles under a writer. Then the primary is lost with rows
that it has not sent, and returns as a standby. A Failure says what was not as it must be."""
import json
import textwrap
from typing import Callable

from jepsen.stage.scene import Failure
from jepsen.stage.sites import APPLICATION, Sites
from ring_demo import show


def move(sites: Sites, *words: str) -> None:
    """Shows the warnings too."""
    print(f"\n  $ regent site {' '.join(words)}", flush=True)
    code, out, err = sites.group.repeat_slow_switchover(lambda: sites.regent("site", *words, check=False), "east")
    print(textwrap.indent(err + out, "  "), flush=True)
    if code != 0:
        raise Failure(f"the site {words[0]} ended with {code}")


def missing(sites: Sites, name: str) -> set[int]:
    """The acknowledged rows that the master of that site lacks."""
    return set(sites.writers[APPLICATION].kept) - {key for _, key, _ in sites.rows(sites.master(name))}


def lose_west(sites: Sites) -> None:
    sites.master("east").sql("STOP SLAVE 'regent-site-east' IO_THREAD")
    sites.write(12)
    sites.kill("west")
    sites.group.wait_cluster(lambda c: "primary_site_down" in [p["code"] for p in c["problems"]],
                             "the managers miss west", 60, "east")


def check_saved(sites: Sites, keys: set[int]) -> None:
    salvages = json.loads(sites.regent("--json", "salvage", "list")[1])["salvages"]
    saved = "".join(sites.regent("salvage", "show", str(salvage["id"]))[1] for salvage in salvages)
    if unsaved := sorted(key for key in keys if f"'{APPLICATION}', {key}," not in saved):
        raise Failure(f"lost rows were not saved: {unsaved}")


def play(sites: Sites, say: Callable[[str], None]) -> None:
    sites.start("lossless")
    sites.master("east").sql(f"GRANT SELECT ON *.* TO {sites['east'].secrets['probe']}@'%'")  # To compare rows.
    sites.start_writers()
    acknowledged = sites.writers[APPLICATION].kept
    sites.write(20)
    say("east takes writes, and west follows it read-only; the writer tries all servers")
    show(sites, "site", "status")

    move(sites, "switchover", "--to", "west", "--yes")
    sites.write(20)
    sites.wait_whole()
    sites.check()
    say(f"west takes writes; the switchover has lost none of {len(acknowledged)} rows")

    say("east stops receiving, as if its link had failed; a second later, SIGKILL to both servers of west")
    lose_west(sites)
    unsent = missing(sites, "east")
    move(sites, "failover", "--to", "east", "--primary-is-down", "--yes")
    sites.write(20)
    say(f"east takes writes; {len(unsent)} acknowledged rows had not reached east")

    say("the servers of west are started again; Regent saves those rows, undoes them, and makes west a standby")
    sites.restart("west")
    sites.wait_whole(180)
    sites.stop_writers()
    rows = sites.wait_equal()
    show(sites, "salvage", "list")
    show(sites, "site", "status")
    lost = missing(sites, "east")
    if lost - unsent:
        raise Failure(f"rows that east had are lost: {sorted(lost - unsent)}")
    check_saved(sites, lost)
    print(f"by SQL: all {len(sites.servers())} servers have the same {len(rows)} rows")
    print(f"acknowledged: {len(acknowledged)} rows, lost: {len(lost)}", flush=True)
