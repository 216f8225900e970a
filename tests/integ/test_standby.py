"""A standby site follows its primary through the changes of master in both, and takes no write of its own."""
from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from jepsen.stage.ring import TABLE, Ring
from jepsen.stage.scene import Scene, wait_for
from jepsen.stage.sites import Sites


def running(scene: Scene, durability: str = "lossless", servers_n: int = 2) -> Sites:
    sites = Sites(scene, servers_n=servers_n)
    sites.start(durability)
    sites.start_writers()
    return sites


def settle(sites: Sites) -> None:
    sites.wait_flowing()
    sites.wait_whole(120)


def wait_problem(sites: Ring, name: str, code: str) -> None:
    sites.group.wait_cluster(lambda c: code in [p["code"] for p in c["problems"]], code, 60, name)


def kinds(sites: Ring) -> list[str]:
    return [event["kind"] for event in sites.group.events()]


def refusal(sites: Ring, *arguments: str) -> str:
    code, out, err = sites.regent(*arguments, check=False)
    assert code != 0, out
    return " ".join((out + err).split())


def assert_only_east_has_written(sites: Sites) -> None:
    sites.stop_writers()
    sites.check()
    wait_for(lambda: str([server.position() for server in sites.servers()]), 30,
             lambda: len({server.position() for server in sites.servers()}) == 1)
    assert not sites.master("west").sql("SELECT 1 FROM regent.reign WHERE cluster = 'west'")
    assert "site.head_was_writable" not in kinds(sites)


def replace_master(sites: Sites, name: str) -> None:
    old = sites.master(name)
    old.kill()
    sites.group.wait_cluster(lambda c: c["master"] != old.name, f"{name} fails over", 60, name)
    sites.wait_flowing()
    sites.restart(name)
    settle(sites)


@pytest.mark.both_in_full
def test_a_head_is_replaced_and_rejoins_read_only(scene: Scene) -> None:
    sites = running(scene)
    assert "standby site of east, read-only" in sites.regent("status", "west")[1]
    replace_master(sites, "west")
    assert_only_east_has_written(sites)


@pytest.mark.only_in_full
@pytest.mark.parametrize(("durability", "servers_n"), [("lossless", 3), ("prefer-lossless", 2), ("async", 2)])
def test_the_channel_follows_each_change_of_master(scene: Scene, durability: str, servers_n: int) -> None:
    sites = running(scene, durability, servers_n)
    assert "on the master of the primary site: GRANT" in refusal(sites, "verify", "west")
    sites.master("east").sql("GRANT SELECT ON *.* TO regent@'%'")
    for name in ("west", "east"):
        sites.group.switch_over(name)
        settle(sites)
    sites.regent("failover", "west", "--yes")
    settle(sites)
    if durability != "async":  # That may lose rows.
        replace_master(sites, "east")
    sites.kill("west")
    wait_problem(sites, "west", "standby_down")
    sites.restart("west")
    settle(sites)
    assert "same" in sites.regent("verify", "west")[1]
    sites.group.wait_cluster(lambda c: not any(s["doubt"] for s in c["servers"]), "all are compared", 60, "west")
    assert_only_east_has_written(sites)


@pytest.mark.only_in_full
def test_a_standby_that_is_changed_by_hand(scene: Scene) -> None:
    sites = running(scene)
    sites.stop_writers()
    head, replica = sites["west"].servers
    replica.force(f"ANALYZE TABLE {TABLE}")
    wait_for("the errant statement is read", 60, lambda: "neutralise" in sites.regent("events")[1])
    settle(sites)
    sites.regent("verify-deployment", "west")
    assert_only_east_has_written(sites)

    head.sql("SET GLOBAL read_only = 0")
    wait_for("the head is closed", 60, lambda: "site.head_was_writable" in kinds(sites))
    settle(sites)
    head.force(f"INSERT INTO {TABLE} VALUES ('by hand', 1, 0)")
    wait_problem(sites, "west", "standby_written_to")


@pytest.mark.only_in_full
def test_a_head_that_is_closed_within_a_transaction_goes_on_reading(scene: Scene) -> None:
    sites = running(scene)
    head = sites["west"].master
    waiting = "COUNT(*) FROM information_schema.PROCESSLIST WHERE STATE LIKE 'Waiting for table%'"
    with head.connect() as report:
        report.query(f"LOCK TABLES {TABLE} READ")
        wait_for("the applier waits", 60, lambda: head.value(waiting) > 0)
        head.sql("SET GLOBAL read_only = 0")
        wait_for("the head is closed", 60, lambda: "site.head_was_writable" in kinds(sites))
    settle(sites)
    sites.stop_writers()
    sites.check()


@pytest.mark.only_in_full
def test_two_standbys_wait_for_their_lost_primary_and_one_is_removed(scene: Scene) -> None:
    sites = Sites(scene, ("east", "west", "north"))
    sites.start()
    sites.start_writers()
    sites.kill("east")
    for name in ("west", "north"):
        wait_problem(sites, name, "primary_site_down")
    assert "regent site" in refusal(sites, "channel", "heal", "east")
    sites["west"].master.kill()
    sites.group.wait_cluster(lambda c: c["master"] == "west2", "west fails over", 60, "west")
    assert sites.writable() == []
    sites.restart("west")
    sites.restart("east")
    sites.write(3)
    settle(sites)
    assert_only_east_has_written(sites)

    assert "lacks `standby_of: east`" in refusal(sites, "cluster", "apply", sites["north"].file())
    assert "is the primary site" in refusal(sites, "cluster", "remove", "east", "--yes")
    assert "feeds a standby site" in refusal(sites, "channel", "remove", "site-north")
    assert "stays read-only" in sites.regent("cluster", "remove", "north", "--yes")[1]
    sites.wait_flowing()


@pytest.mark.only_in_full
def test_a_copy_is_checked_and_registered(scene: Scene) -> None:
    sites = Sites(scene, own_domains=True)
    sites.start_primary("lossless")
    sites.copy("west")
    west = sites["west"]
    sites.regent("cluster", "check", sites.cluster_file("west"))
    west.attach(west.master, sites["east"].master, acker=False)
    sites.regent("cluster", "add", sites.cluster_file("west"), check=False)
    sites.group.confirm_units("west")
    sites.group.wait_cluster(lambda c: "Regent would not move" in c["text"], "the refusal", 30, "west")
    west.master.sql("STOP SLAVE", "RESET SLAVE ALL")
    settle(sites)
    replace_master(sites, "west")
    sites.regent("cluster", "check", sites.cluster_file("west"))
    assert_only_east_has_written(sites)


@pytest.mark.only_in_full
def test_a_reading_cluster_becomes_a_standby(scene: Scene) -> None:
    ring = Ring(scene, ("east", "west"))
    ring.start()
    ring.link((("east", "west"),))
    ring.group.switch_over("west")  # It has transactions of its own now.
    ring.start_writers(["east"])
    ring.wait_whole()
    path = Path(ring["west"].file(timeout="3s"))
    path.write_text(path.read_text() + "standby_of: east\n")
    ring.regent("cluster", "apply", str(path))
    wait_for("west is read-only", 60, lambda: not ring["west"].writable())
    ring.wait_whole()
    ring.group.switch_over("west")
    ring.write(3)
    ring.check(whole=["east"])
    ring.wait_whole()
    assert not ring["west"].writable()


@pytest.mark.only_in_full
def test_a_former_primary_is_a_standby_like_any_other(scene: Scene) -> None:
    sites = running(scene, "prefer-lossless")
    sites.regent("site", "switchover", "--to", "west", "--yes")
    settle(sites)
    for name in sites.clusters:
        sites.regent("cluster", "apply", sites.cluster_file(name))
        sites.regent("cluster", "check", sites.cluster_file(name))
    replace_master(sites, "east")
    sites.group.switch_over("east")
    replace_master(sites, "west")
    sites.regent("site", "switchover", "--to", "east", "--yes")
    settle(sites)
    sites.check()


@pytest.mark.only_in_full
def test_a_new_primary_loses_its_head_before_it_has_caught_up(scene: Scene) -> None:
    sites = Sites(scene, ("east", "west", "north"))
    sites.start()
    head, successor = sites["west"].servers
    with head.connect() as session:
        session.query(f"LOCK TABLES {TABLE} READ")
        head.sql("STOP SLAVE 'regent-site-west' IO_THREAD")
        rows = sites.burst("east", 20)
        wait_for("north has the rows", 60, lambda: rows <= sites.rows(sites["north"].backup))
        sites.kill("east")
        wait_problem(sites, "west", "primary_site_down")
        with ThreadPoolExecutor() as pool:
            pool.submit(sites.regent, "site", "failover", "--to", "west", "--primary-is-down", "--yes", check=False)
            wait_problem(sites, "west", "master_read_only")
            # MariaDB does not start again when it was killed within a change of a named channel.
            sites.wait_states({"site-west": "ok"})
            assert not head.is_writable()
            head.kill()
            wait_for("its successor is writable", 90, successor.is_writable)
            assert rows <= sites.rows(successor)
    sites.restart("west")
    sites.wait_flowing()
