"""A standby site that has left the history of its primary: it is checked, undone or rebuilt. G5."""
from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from jepsen.stage.agents import Agents
from jepsen.stage.ring import TABLE
from jepsen.stage.scene import Scene, wait_for
from jepsen.stage.sites import Sites

Rows = set[tuple[str, int, int]]


@pytest.fixture
def sites(scene: Scene, request: pytest.FixtureRequest) -> Sites:
    return Sites(scene, **getattr(request, "param", {}))


def start(sites: Sites, durability: str = "prefer-lossless") -> None:
    sites.start(durability)
    sites.master("east").force(f"GRANT SELECT ON *.* TO {sites['east'].secrets['probe']}@'%'")
    sites.start_writers()
    sites.wait_flowing()


def start_agents(sites: Sites, name: str) -> Agents:
    agents = Agents(sites.group, sites[name].servers, name)
    agents.start()
    return agents


def texts(sites: Sites, kind: str) -> list[str]:
    events = map(json.loads, sites.regent("--json", "events", "--last", "1000")[1].splitlines())
    return [event["text"] for event in events if event["kind"] == kind]


def wait_problem(sites: Sites, name: str, code: str) -> Any:
    seen = sites.group.wait_cluster(lambda c: code in [p["code"] for p in c["problems"]], code, 120, name)
    return next(p for p in seen["problems"] if p["code"] == code)


def wait_compared(sites: Sites, name: str) -> None:
    def are_compared() -> bool:
        return all(any(s.name in text for text in texts(sites, "doubt.cleared")) for s in sites[name].servers)

    wait_for(f"the servers of {name} are compared", 420, are_compared, 0.5)


def finish(sites: Sites) -> Rows:
    sites.wait_whole(180)
    sites.wait_flowing()
    sites.write(3)
    return set(sites.check())


def assert_saved(sites: Sites, rows: Rows) -> None:
    saved = json.loads(sites.regent("--json", "salvage", "list")[1])["salvages"]
    shown = "".join(sites.regent("salvage", "show", str(one["id"]))[1] for one in saved)
    assert all(f"'{owner}', {key}" in shown for owner, key, _ in rows), shown


def hold_writer(sites: Sites) -> None:
    """So that each row that it was promised is on all servers."""
    sites.writers["app"].is_paused = True
    sites.wait_flowing()
    sites.wait_flowing()


def write_tail(sites: Sites, *statements: str) -> Rows:
    sites.master("east").force(f"UPDATE {TABLE} SET changes = 99", f"DELETE FROM {TABLE} LIMIT 5", *statements)
    return set(sites.burst("east", 5))


def lose_in_failover(sites: Sites, *statements: str) -> Rows:
    """East loses transactions that west, which is down then, has executed."""
    hold_writer(sites)
    master, backup = sites["east"].servers
    backup.kill()
    rows = write_tail(sites, *statements)
    wait_for("west has the rows", 60, lambda: all(rows <= sites.rows(s) for s in sites["west"].servers))
    sites.kill("west")
    master.kill()
    backup.start()
    backup.wait_ready()
    wait_for("east fails over", 90, backup.is_writable)
    sites.writers["app"].is_paused = False
    sites.write(20)  # MariaDB has used the numbers of the lost transactions again.
    return rows


def take_over(sites: Sites) -> None:
    wait_for("west takes over", 90, lambda: sites.regent("site", "failover", "--to", "west", "--primary-is-down",
                                                         "--yes", check=False)[0] in (0, 4), 1)
    sites.writers["app"].is_paused = False
    sites.write(20)


def lose_site(sites: Sites, *statements: str) -> Rows:
    """West takes over without the last transactions of east."""
    hold_writer(sites)
    sites.kill("west")
    rows = write_tail(sites, *statements)
    sites.kill("east")
    sites.restart("west")
    take_over(sites)
    return rows


@pytest.mark.only_in_full
def test_the_primary_fails_over_while_its_standby_is_down(sites: Sites) -> None:
    start(sites)
    sites.kill("west")
    first, second = sites["east"].servers
    sites.group.switch_over("east")  # The source of the standby is the master now.
    sites.group.wait_ok(second.name, 60, "east")
    second.kill()
    wait_for("east fails over", 60, first.is_writable)
    assert "Start its servers" in wait_problem(sites, "west", "site_forked")["next"]
    sites.restart("east")
    head = sites["west"].servers[0]
    head.start()  # A head that comes up after its replica is replaced, and then checked on its own.
    head.wait_ready()
    sites.restart("west")
    finish(sites)
    assert len(texts(sites, "site.checked")) == 1


@pytest.mark.only_in_full
def test_what_a_standby_has_beyond_the_first_of_two_forks_is_undone(sites: Sites) -> None:
    start(sites, "async")
    rows = lose_in_failover(sites)
    first, second = sites["east"].servers
    first.start()
    wait_for("the old master rejoins", 90, lambda: sites.regent("server", "rejoin", "east", first.name, "--discard",
                                                                check=False)[0] == 0, 1)
    wait_for("it is compared", 90, lambda: texts(sites, "doubt.cleared"), 0.5)
    hold_writer(sites)
    second.kill()
    wait_for("east fails over again", 90, first.is_writable)
    sites.writers["app"].is_paused = False
    sites.restart("east")
    sites["west"].master.start()
    wait_for("the head is checked", 120, lambda: texts(sites, "site.checked"), 0.5)
    sites.wait_flowing()
    sites.restart("west")  # Its replica comes late.
    assert not rows & finish(sites)
    wait_compared(sites, "west")


@pytest.mark.only_in_full
@pytest.mark.parametrize("has_conflict", [False, True], ids=["slow", "broken"])
def test_the_last_copy_of_a_write_is_in_the_relay_log_of_the_head(sites: Sites, has_conflict: bool) -> None:
    start(sites, "async")
    hold_writer(sites)
    master, backup = sites["east"].servers
    head = sites["west"].master
    backup.kill()
    backup.process.wait()
    sites.wait_flowing()
    if has_conflict:
        head.force(f"DELETE FROM {TABLE}", logged=False)

    def is_in_relay_log() -> bool:
        base = Path(head.value("@@relay_log_basename"))
        return any(b"last copy" in log.read_bytes() for log in base.parent.glob("*relay*regent*"))

    with head.connect() as session:
        session.query(f"LOCK TABLES {TABLE} READ")
        rows = write_tail(sites)
        master.force(f"INSERT INTO {TABLE} VALUES ('last copy', 1, 0)")
        wait_for("the head has received the rows", 30, is_in_relay_log)
        # Else the check begins at once, and ends the lock by itself.
        wait_for("the leader has seen that backlog", 30, lambda: sites.status()["site-west"]["lag_ms"], 0.2)
        sites.regent("cluster", "pause", "west")  # So the failover does not fetch them from there.
        master.kill()
        backup.start()
        backup.wait_ready()
        wait_for("east fails over", 90, backup.is_writable)
        sites.regent("cluster", "resume", "west")
        wait_for("the receiver is stopped", 60, lambda: "no-source" in sites.regent("--json", "plan", "list")[1], 0.5)
    if has_conflict:
        assert "relay log" in wait_problem(sites, "west", "site_diverged")["what"]
        assert is_in_relay_log()
    else:
        wait_for("west is checked", 90, lambda: texts(sites, "site.checked"), 0.5)
        assert_saved(sites, rows)
        sites.wait_flowing()
        assert not rows & sites.rows(head)


@pytest.mark.both_in_full
def test_the_old_primary_returns_as_a_standby(sites: Sites) -> None:
    start(sites, "lossless")
    rows = lose_site(sites)
    sites.restart("east")
    assert not rows & finish(sites)
    assert_saved(sites, rows)
    wait_compared(sites, "east")


@pytest.mark.only_in_full
@pytest.mark.parametrize("sites", [{"own_domains": True}], indirect=True, ids=["own_domains"])
def test_the_old_primary_returns_without_its_master_and_takes_over_again(sites: Sites) -> None:
    start(sites, "lossless")
    rows = lose_site(sites)
    sites["east"].backup.start()
    wait_for("the new head is checked", 120, lambda: texts(sites, "site.checked"), 0.5)
    assert_saved(sites, rows)
    sites.restart("east")
    wait_compared(sites, "east")
    finish(sites)
    sites.regent("site", "switchover", "--to", "east", "--yes")
    assert not rows & finish(sites)


@pytest.mark.only_in_full
def test_a_primary_that_was_only_frozen_returns(sites: Sites) -> None:
    start(sites, "lossless")
    hold_writer(sites)
    sites.kill("west")
    rows = write_tail(sites)
    for server in sites["east"].servers:
        server.freeze()
    sites.restart("west")
    take_over(sites)
    for server in sites["east"].servers:
        server.thaw()
    wait_compared(sites, "east")
    assert not rows & finish(sites)


@pytest.mark.only_in_full
@pytest.mark.parametrize("statements", [["CREATE TABLE shop.unsent (id INT PRIMARY KEY)"],
                                        ["SET sql_log_bin = 0", "CREATE TABLE shop.unsent (id INT) ENGINE=MyISAM"]],
                         ids=["ddl", "unlogged"])
def test_a_site_that_an_undo_cannot_repair_is_rebuilt(sites: Sites, statements: list[str]) -> None:
    start(sites)
    rows = lose_site(sites, *statements)
    sites.restart("east")
    assert "Start agents" in wait_problem(sites, "east", "site_diverged")["next"]
    (only,) = json.loads(sites.regent("--json", "site", "status")[1])["sets"]
    (east,) = [site for site in only["sites"] if site["name"] == "east"]
    if len(statements) == 1:  # The unlogged table is found only by the comparison.
        assert east["behind"] is None
        assert " unknown\n" in sites.regent("site", "status")[1]
    assert_saved(sites, rows)
    start_agents(sites, "west")
    agents = start_agents(sites, "east")
    wait_compared(sites, "east")
    assert not rows & finish(sites)
    for server in sites["east"].servers:
        assert not server.sql("SHOW TABLES FROM shop LIKE 'unsent'")
        assert agents[server.name].old_data()


@pytest.mark.only_in_full
@pytest.mark.parametrize("sites", [{"servers_n": 3}], indirect=True, ids=["three"])
def test_a_standby_is_made_from_empty_hosts(sites: Sites) -> None:
    sites.start_primary("lossless")
    sites.start_writers()
    agents = start_agents(sites, "west")
    sites.group.add_cluster(sites.cluster_file("west"))
    wait_for("an alarm for the copy that has no donor", 60,
             lambda: "gets the data of the primary site" in " ".join(sites.regent("alarm", "list")[1].split()), 0.5)
    sites.regent("cluster", "pause", "west")  # Else the first agent that reports would be the only donor.
    start_agents(sites, "east")
    sites.regent("cluster", "resume", "west")
    wait_compared(sites, "west")
    finish(sites)
    assert [text.split()[-1] for text in texts(sites, "job.begin")] == ["east3", "west1", "west1"]
    assert not any(agent.old_data() for agent in agents.values())
    sites.regent("site", "switchover", "--to", "west", "--yes")
    finish(sites)


def purge_logs(server: Any) -> None:
    def is_purged() -> bool:
        server.sql("FLUSH LOCAL BINARY LOGS", "DO SLEEP(1.1)", "PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY")
        return len(server.sql("SHOW BINARY LOGS")) == 1

    wait_for("the logs are purged", 60, is_purged)


@pytest.mark.mariadb_in_full
def test_status_names_the_server_that_may_have_the_logs_of_a_standby(sites: Sites) -> None:
    start(sites)
    sites.kill("west")
    sites.write(5)
    sites.wait_flowing()
    master, keeper = sites["east"].servers
    keeper.kill()
    purge_logs(master)
    sites.restart("west")
    sites.group.wait_cluster(lambda c: f"Bring {keeper.name} back" in str(c["problems"]),
                             "status names it", 240, "west")
    keeper.start()
    finish(sites)


@pytest.mark.only_in_full
def test_a_standby_is_rebuilt_when_its_binary_logs_are_purged(sites: Sites) -> None:
    start(sites)
    sites.kill("west")
    sites.write(5)
    sites.wait_flowing()
    for server in sites["east"].servers:
        purge_logs(server)
    sites["west"].backup.start()  # So the head is not the declared one.
    sites.group.wait_cluster(lambda c: c["master"] == "west2", "west fails over", 90, "west")
    sites.restart("west")
    assert "binary logs" in wait_problem(sites, "west", "site_diverged")["what"]
    start_agents(sites, "east")
    start_agents(sites, "west")
    wait_compared(sites, "west")
    finish(sites)
    code, out, err = sites.regent("server", "rebuild", "west", "west2", check=False)
    assert code == 5 and "--anyway" in out + err
    assert "from east1" in sites.regent("server", "rebuild", "west", "west2", "--anyway", "--dry-run")[1]


@pytest.mark.only_in_full
@pytest.mark.parametrize("sites", [{"names": ("east", "west", "north")}], indirect=True, ids=["three_sites"])
def test_a_standby_that_was_down_has_more_than_the_new_primary(sites: Sites) -> None:
    start(sites)
    hold_writer(sites)
    sites.kill("west")
    rows = write_tail(sites)
    sites.wait_flowing()
    sites.kill("north")
    master, backup = sites["east"].servers
    master.kill()  # Its successor begins beyond the fork of the site failover.
    wait_for("east fails over", 60, backup.is_writable)
    sites.kill("east")
    sites.restart("west")
    take_over(sites)
    sites.restart("north")
    sites.restart("east")
    assert not rows & finish(sites)
    wait_compared(sites, "north")


@pytest.mark.only_in_full
@pytest.mark.parametrize("sites", [{"servers_n": 3}], indirect=True, ids=["three"])
def test_a_copy_begins_again_after_a_failover_of_the_primary(sites: Sites) -> None:
    sites.start_primary("lossless")
    sites.start_writers()
    sites["west"].servers[2].force("CREATE DATABASE precious", logged=False)
    start_agents(sites, "east")
    agents = Agents(sites.group, sites["west"].servers, "west")
    agents["west1"].write_config(limit="1MB/s")
    agents.start()
    sites.group.add_cluster(sites.cluster_file("west"))
    agents.wait_job("west1", "the copy runs", lambda job: job["done_bytes"] > 0)
    wait_problem(sites, "west", "site_copy")
    sites["east"].master.kill()
    wait_for("the copy is given up", 90, lambda: texts(sites, "job.failed"), 0.5)
    agents["west1"].stop()
    agents["west1"].write_config()
    agents["west1"].start()
    agents.wait_job("west2", "it has its copy", lambda job: job["state"] == "finished", 240)
    assert sites["west"].servers[2].has_schema("precious")
    sites.begin("server", "rebuild", "west", "west3", "--anyway")
    finish(sites)
