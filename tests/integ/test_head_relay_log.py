"""The primary site is dead, and the relay log of a head has its last writes: docs/operate/sites.md."""
from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import pytest
from test_site_moves import FAIL_OVER, hold_back, run

from jepsen.stage.scene import Scene, wait_for
from jepsen.stage.servers import repeat_if_ended
from jepsen.stage.sites import Sites

pytestmark = pytest.mark.only_in_full
LAST_WRITE = "INSERT INTO shop.stock VALUES ('the last write', 0, 0)"


def has_backlog(head: Any) -> bool:
    return any(b"the last write" in log.read_bytes() for log in Path(head.data).glob("relay*.0*"))


def wait_problem(sites: Sites, words: str) -> Any:
    def find(cluster: Any) -> Any:
        return next((p for p in cluster["problems"] if words in str(p)), None)

    return find(sites.group.wait_cluster(find, words, 60, "west"))


def lose_east_and_head(sites: Sites, freezes: bool = False) -> Any:
    """Returns the rows that only the relay log of west's head has."""
    head = sites.master("west")
    with head.connect() as report:
        report.query("LOCK TABLES shop.stock READ")
        if "north" in sites.clusters:
            shared = sites.burst("east", 5)
            wait_for("north has more than west has executed", 30, lambda: sites.has("north", shared))
            hold_back(sites, "north")
        sites.master("east").sql(LAST_WRITE.replace("the last write", "a conflict"))
        rows = sites.burst("east", 50)
        sites.master("east").sql(LAST_WRITE)
        wait_for("the head has received the rows", 30, lambda: has_backlog(head))
        sites.kill("east")
        wait_problem(sites, "primary_site_down")
        if freezes:
            head.freeze()
        else:
            head.kill()
            head.process.wait()
    return rows


def restart_head(sites: Sites) -> None:
    sites["west"].master.start()
    wait_for("the head is back in service", 60,
             lambda: re.search(r"reopen.*finished", sites.regent("plan", "list", "west")[1]))


def test_it_is_executed_before_a_donor_is_read(scene: Scene, flavour: str) -> None:
    sites = run(Sites(scene, ("east", "west", "north")))
    rows = lose_east_and_head(sites)
    restart_head(sites)
    said = sites.regent(*FAIL_OVER, "west", "--primary-is-down")[2]
    assert ("fetches from north" in said) == (flavour == "mariadb")  # MySQL has executed it since its restart.
    assert sites.has("west", rows)
    sites.wait_flowing()


def test_it_is_executed_before_a_switchover(scene: Scene) -> None:
    sites = run(Sites(scene))
    rows = lose_east_and_head(sites)
    restart_head(sites)
    wait_for("a switchover", 60, lambda: sites.regent("switchover", "west", "--yes", check=False)[0] == 0, 1)
    assert sites.has("west", rows)


@pytest.mark.both_in_full
@pytest.mark.parametrize("east_returns", [False, True])
def test_a_replaced_head_keeps_it(scene: Scene, east_returns: bool) -> None:
    sites = run(Sites(scene))
    head = sites.master("west")
    lose_east_and_head(sites)
    wait_problem(sites, "standby_down")
    sites.regent("failover", "west", "--yes")
    head.start()
    wait_problem(sites, "Regent keeps that log")
    sites.regent(*FAIL_OVER, "west", "--primary-is-down")
    sites.write(30)
    problem = wait_problem(sites, "Regent keeps that log")
    assert has_backlog(head)
    if east_returns:
        sites.restart("east")
    else:
        head.type(problem["command"])
    sites.wait_flowing()


@pytest.mark.both_in_full
def test_a_replaced_head_that_wakes_up_can_execute_it(scene: Scene) -> None:
    sites = run(Sites(scene))
    head = sites.master("west")
    rows = lose_east_and_head(sites, freezes=True)
    wait_for("the head is replaced", 60, lambda: sites.regent("failover", "west", "--yes", check=False)[0] == 0, 1)
    sites.regent(*FAIL_OVER, "west", "--primary-is-down")
    sites.burst("west", 200)  # On MariaDB these take the numbers of the backlog.
    head.thaw()
    command = wait_problem(sites, "execute the log")["command"]
    repeat_if_ended(lambda: head.type(command))  # The failover's fence reaches it only now.
    wait_problem(sites, "cannot rejoin")
    wait_for("it has the rows", 30, lambda: rows <= sites.rows(head))


@pytest.mark.mariadb_in_full  # Only MariaDB forgets its relay log, and gets this advice.
@pytest.mark.parametrize("repairs", [False, True])
def test_status_names_both_ways_out_if_it_cannot_be_executed(scene: Scene, repairs: bool) -> None:
    sites = run(Sites(scene))
    head = sites.master("west")
    head.sql(LAST_WRITE.replace("the last write", "a conflict"), logged=False)
    rows = lose_east_and_head(sites)
    restart_head(sites)
    assert "not writable yet" in sites.regent(*FAIL_OVER, "west", "--primary-is-down", check=False)[2]
    print(sites.regent("status", "west", check=False)[1], sites.regent("explain", "west", check=False)[1])
    problem = wait_problem(sites, "RESET SLAVE")
    assert has_backlog(head) and sites.writable() == []
    assert "Duplicate entry" in head.sql(problem["command"])[0]["Last_SQL_Error"]
    if repairs:
        head.sql("DELETE FROM shop.stock WHERE owner = 'a conflict'", logged=False)
    else:
        head.type(*re.findall(r"STOP SLAVE.*? ALL", problem["next"]))
    wait_for("west opens", 60, head.is_writable)
    assert sites.has("west", rows) == repairs
    sites.wait_flowing()
