"""Two clusters of which one is down, lost or cut off; and their scheduled events: docs/operate/channels.md."""
from concurrent.futures import ThreadPoolExecutor

import pytest

from jepsen.stage.ring import TABLE, Ring
from jepsen.stage.scene import Failure, Scene, wait_for
from jepsen.stage.servers import Server
from jepsen.stage.sites import Sites

pytestmark = pytest.mark.rings

ONE_WAY = (("east", "west"),)
BACK = (("west", "east"),)


def linked(scene: Scene, arrows: tuple[tuple[str, str], ...], timeout: str, servers_n: int = 2) -> Ring:
    ring = Ring(scene, ("east", "west"), servers_n)
    for server in ring.servers():
        server.append_option("event_scheduler=ON")
    ring.start()
    ring.link(arrows, cluster_timeout=timeout)
    return ring


def wait_event(ring: Ring, kind: str) -> None:
    wait_for(f"an event {kind}", 60, lambda: any(event["kind"] == kind for event in ring.group.events()), 0.2)


def fail_over(ring: Ring, name: str) -> Server:
    """Kills the master, and returns its successor."""
    ring.group.wait_cluster(lambda c: c["lossless"] and not c["plan"], f"{name} is lossless", 60, name)
    old = ring.master(name)
    old.kill()
    ring.group.wait_cluster(lambda c: c["master"] != old.name and not c["plan"], f"{name} fails over", 60, name)
    new: Server = ring.master(name)
    assert new.is_writable()
    return new


def enabled(server: Server) -> set[str]:
    return {row["Name"] for row in server.sql("SHOW EVENTS FROM shop") if row["Status"] == "ENABLED"}


def create_event(ring: Ring, name: str) -> None:
    ring.master(name).type(f"CREATE EVENT shop.of_{name} ON SCHEDULE EVERY 1 DAY DO SET @x = 1")
    for server in ring.servers():
        wait_for(f"{server.name} has the event", 60, lambda: server.sql(f"SHOW EVENTS FROM shop LIKE 'of_{name}'"))
    ring.regent("channel", "check")  # It waits until the leader has read all masters again.


@pytest.mark.only_in_full
def test_a_dead_reader_blocks_no_failover_and_catches_up_later(scene: Scene) -> None:
    ring = linked(scene, ONE_WAY, "1m", servers_n=3)
    ring.kill("west")
    wait_event(ring, "channel.down")
    ring.group.switch_over("east")
    rows = ring.burst("east", 5)
    fail_over(ring, "east")
    rows |= ring.burst("east", 5)
    fail_over(ring, "east")
    ring.regent("channel", "heal", "west", "--dry-run")
    ring.restart("west")
    assert rows <= ring.wait_equal()


@pytest.mark.only_in_full
def test_a_cluster_returns_only_with_what_its_reader_wrote_meanwhile(scene: Scene) -> None:
    ring = linked(scene, ONE_WAY, "4s")
    ring.kill("east")
    ring.wait_states({"east": "lost", "east-west": "cut"})
    ring.restart("east")
    ring.take_back("east", "hold")  # West has written nothing.
    ring.wait_whole()

    ring.kill("east")
    rows = ring.burst("west", 20)  # Before the verdict.
    ring.wait_states({"east": "lost", "east-west": "cut"})
    ring.restart("east")
    code, _, said = ring.regent("channel", "return", "east", check=False)
    assert code == 5 and "declare one from west to east" in " ".join(said.split()), said
    assert "goes without" in ring.regent("channel", "return", "east", "--anyway", "--dry-run")[1]
    ring.regent("channel", "add", ring.file(BACK))
    assert not ring["east"].writable()
    ring.take_back("east", "hold")
    assert ring.has("east", rows)


@pytest.mark.only_in_full
def test_a_site_that_was_cut_off_keeps_its_failover_and_merges_by_itself(scene: Scene) -> None:
    ring = linked(scene, ONE_WAY + BACK, "4s")
    for server in ring["east"].servers:
        server.freeze()
    ring.wait_states({"east": "lost", "east-west": "cut"}, 120)
    rows = ring.burst("west", 5)
    for server in ring["east"].servers:
        server.thaw()
    wait_event(ring, "ring.open")
    ring.group.wait_cluster(lambda c: "takes writes" in c["text"], "status says so", 60, "east")
    rows |= ring.burst("east", 5)
    fail_over(ring, "east")
    rows |= ring.burst("east", 5)
    assert ring.status()["east"]["state"] == "lost"
    ring.restart("east")
    ring.begin("channel", "apply", ring.file(ONE_WAY + BACK, on_cluster_back="merge"))
    ring.wait_whole(120)
    assert rows <= ring.wait_equal()


@pytest.mark.both_in_full
def test_scheduled_events_stay_in_the_cluster_that_made_them(scene: Scene) -> None:
    ring = linked(scene, ONE_WAY + BACK, "1m")
    create_event(ring, "east")
    create_event(ring, "west")
    # As after a rebuild from a dump: the server itself is the originator.
    ring["west"].backup.force("ALTER EVENT shop.of_east DISABLE ON SLAVE", logged=False)
    ring.wait_whole()
    ring.group.switch_over("west")
    assert [enabled(server) for server in ring.servers()] == [{"of_east"}, set(), set(), {"of_west"}]
    ring.wait_whole()

    ring.master("east").force("ALTER EVENT shop.of_west ENABLE", logged=False)
    ring.group.wait_cluster(lambda c: "would run twice" in "".join(c["advice"]), "status says so", name="east")
    ring.master("east").type("ALTER EVENT shop.of_west ENABLE")
    wait_for("the event has moved to east", 60, lambda: not enabled(ring["west"].backup))
    ring.group.switch_over("east")
    assert enabled(ring.master("east")) == {"of_east", "of_west"}
    ring.wait_whole()
    assert not enabled(fail_over(ring, "west"))


@pytest.mark.only_in_full
def test_its_own_events_run_again_after_a_discard(scene: Scene) -> None:
    ring = linked(scene, ONE_WAY + BACK, "4s")
    create_event(ring, "east")
    create_event(ring, "west")
    ring.master("west").sql("STOP SLAVE 'regent-east-west' IO_THREAD")
    ring.burst("east", 1)
    ring.kill("east")
    ring.wait_states({"east": "lost", "east-west": "cut"})
    ring.restart("east")
    ring.take_back("east", "discard")
    assert enabled(ring.master("east")) == {"of_east"}


@pytest.mark.only_in_full
@pytest.mark.parametrize("policy", ["merge", "discard"])
def test_a_cluster_returns_without_its_replica(scene: Scene, policy: str) -> None:
    ring = linked(scene, ONE_WAY + BACK, "4s")
    master = ring.master("east")
    ring.master("west").sql("STOP SLAVE 'regent-east-west' IO_THREAD")
    unsent = ring.burst("east", 1)
    ring.kill("east")
    ring.wait_states({"east": "lost", "east-west": "cut"})
    missed = ring.burst("west", 1)
    master.start()
    master.wait_ready()
    ring.take_back("east", policy)
    assert ring.has("east", missed)
    later = ring.burst("east", 1)
    wait_for("west gets the new row", 60, lambda: ring.has("west", later))
    assert ring.has("east", unsent) == ring.has("west", unsent) == (policy == "merge")


@pytest.mark.only_in_full
def test_a_discard_waits_for_a_replica_that_boots(scene: Scene) -> None:
    ring = linked(scene, ONE_WAY + BACK, "4s")
    master = ring.master("east")
    ring.master("west").sql("STOP SLAVE 'regent-east-west' IO_THREAD")
    unsent = ring.burst("east", 1)
    ring.kill("east")
    ring.wait_states({"east": "lost", "east-west": "cut"})
    master.start()
    master.wait_ready()
    with ThreadPoolExecutor() as pool:
        returned = pool.submit(ring.take_back, "east", "discard")
        wait_event(ring, "salvage.saved")
        ring.restart("east")
        returned.result()
    assert not unsent & ring.wait_equal()


@pytest.mark.only_in_full
def test_a_write_after_the_saving_ends_a_discard_before_it_undoes(scene: Scene) -> None:
    ring = linked(scene, ONE_WAY + BACK, "4s")
    master = ring.master("east")
    ring.master("west").sql("STOP SLAVE 'regent-east-west' IO_THREAD")
    unsent = ring.burst("east", 1)
    ring.kill("east")
    ring.wait_states({"east": "lost", "east-west": "cut"})
    master.start()
    master.wait_ready()
    with ThreadPoolExecutor() as pool:
        begun = pool.submit(ring.begin, "channel", "return", "east", "--policy", "discard")
        wait_event(ring, "salvage.saved")
        master.force(f"INSERT INTO {TABLE} VALUES ('late', 0, 0)")
        ring.restart("east")
        ring.wait_states({"east": "lost"}, 20)
        with pytest.raises(Failure, match="east1 was written to"):
            begun.result()
    assert ring.has("east", unsent)
    ring.take_back("east", "discard")
    assert not (unsent | {("late", 0, 0)}) & ring.wait_equal()


@pytest.mark.only_in_full
def test_a_cluster_that_was_lost_during_its_failover_returns(scene: Scene) -> None:
    ring = linked(scene, ONE_WAY + BACK, "4s")
    master, backup = ring["east"].servers
    with backup.connect() as session:
        session.query(f"LOCK TABLES {TABLE} READ")  # So the failover cannot end at once.
        rows = ring.burst("east", 1)
        master.kill()
        wait_for("a failover begins", 30, lambda: "failover" in ring.regent("plan", "list")[1])
        backup.kill()
    ring.wait_states({"east": "lost"}, 120)
    ring.restart("east")
    ring.group.wait_cluster(lambda c: "stays read-only" in c["text"], "east answers", name="east")
    assert "regent failover east" in ring.regent("channel", "return", "east", "--policy", "merge", check=False)[2]
    ring.regent("failover", "east", "--yes")
    ring.take_back("east")
    assert rows <= ring.wait_equal()


@pytest.mark.only_in_full
def test_scheduled_events_move_with_the_primary_site(scene: Scene) -> None:
    sites = Sites(scene)
    for server in sites.servers():
        server.append_option("event_scheduler=ON")
    sites.start()
    sites.master("east").type("CREATE EVENT shop.unused ON SCHEDULE EVERY 1 DAY DISABLE DO SET @x = 1")
    create_event(sites, "east")

    def running() -> dict[str, set[str]]:
        sites.wait_whole(120)
        return {server.name: enabled(server) for server in sites.servers() if enabled(server)}

    sites.group.switch_over("west")
    assert running() == {"east1": {"of_east"}}
    sites.begin("site", "switchover", "--to", "west", "--yes")
    assert running() == {"west2": {"of_east"}}
    sites.kill("west")
    sites.begin("site", "failover", "--to", "east", "--yes", "--primary-is-down")
    sites.restart("west")
    assert running() == {"east1": {"of_east"}}
