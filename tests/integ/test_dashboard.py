"""The dashboard in a real browser, on real servers.

Each page that a test looks at is checked for barriers, in both themes and at the width of a phone. With
REGENT_TEST_PICTURES=DIR these views are also kept as pictures.
"""
import codecs
import gzip
import os
import pathlib
import re
import subprocess
import tarfile

import pytest
from browser_page import IS_POSSIBLE, WEB, Page
from host_add_socket import HostAddSocket
from jepsen.nemesis.faults import Stage
from jepsen.stage.managers import TOO_SLOW, Group
from jepsen.stage.outside import Api, token_of
from jepsen.stage.ring import Ring
from jepsen.stage.scene import binary, wait_for
from jepsen.stage.sites import Sites

needs_browser = pytest.mark.skipif(not IS_POSSIBLE, reason="no chromium or web/node_modules ('make deps-web')")
COMPRESSED_MAX = 60_000
VIEWS = (("dark", 1280), ("light", 360), ("light", 1280))
MARKUP = "<img src=x onerror=alert(1)> & <b>bold</b>"
LEAVE_BEFORE_FIRST_PAINT = """new MutationObserver((_, observer) => {
    if (!document.querySelector("nav")) return;
    observer.disconnect();
    location.hash = "/managers";
}).observe(document, { childList: true, subtree: true })"""


def look(page, name):
    for theme, width in VIEWS:
        page.emulateMedia(colorScheme=theme)
        page.setViewportSize(width=width, height=800)
        if directory := os.environ.get("REGENT_TEST_PICTURES"):
            is_page = page.locator("dialog").count() == 0
            page.screenshot(path=f"{directory}/{name}-{theme}-{width}.png", fullPage=is_page)
        assert page.barriers() == [], (name, theme, width)
    assert page.problems() == []


def set_up(scene, servers_n=3):
    stage = Stage(scene, servers_n=servers_n)
    api = Api(stage.group, alarms={"after": "1s"})
    stage.cluster.give_own_accounts()
    stage.set_up()
    stage.write(20)
    stage.wait_whole(stage.cluster.master, stage.cluster.backup)
    return stage, api, Page(scene)


def follower_of(group):
    leader = group.wait_leader()
    return next(m for m in group.running() if m is not leader)


def begin(page, label, panel="What can be done with the cluster"):
    """Playwright waits until the button is not disabled."""
    page.locator("section").filter(hasText=panel).getByRole("button", name=label, exact=True).click()


def confirm(page, label):
    """Repeats a dry run that has met a short repair. Returns the outcome."""
    def is_allowed():
        page.locator("dialog .steps, dialog .note.bad").first().waitFor()
        return page.button("Check again").count() == 0 or page.button("Check again").click()

    page.button(f"{label} now").waitFor()
    if page.locator("dialog .dry-run").count() > 0:
        wait_for(lambda: f"the dry run allows it:\n{page.innerText('dialog')}", 30, is_allowed, 0.5)
    page.button(f"{label} now").click()
    page.see(re.compile("Done|did not succeed|Failed|not known"), "dialog [role=status]")
    return page.innerText("dialog [role=status]")


def carry_out(page, label, subject, text=None):
    begin(page, label, f"What can be done with {subject}")
    if text is not None:
        page.getByRole("textbox").fill(text)
    assert "Done" in (outcome := confirm(page, label)), outcome
    page.button("Close").click()


def see_title(page, start):
    wait_for(lambda: f"the title begins with {start}: {page.title()}", 30, lambda: page.title().startswith(start))


def why_not(page, label, text):
    page.see(text, f".action:has(button[aria-disabled=true]:text-is('{label}'))")


def test_files(scene):
    group = Group(scene, tls=True)
    api = Api(group)
    manager = group.start()

    def fetch(path, method="GET", **headers):
        connection = api.connect(manager)
        connection.request(method, path, headers={k.replace("_", "-"): v for k, v in headers.items()})
        response = connection.getresponse()
        return response, response.read()

    size = 0
    for name in os.listdir(f"{WEB}/dist"):
        path = "/" + name.removesuffix("index.html")
        with open(f"{WEB}/dist/{name}", "rb") as f:
            content = f.read()
        response, packed = fetch(path, Accept_Encoding="br, gzip;q=0.5")
        assert gzip.decompress(packed) == content == fetch(path)[1] == fetch(path, Accept_Encoding="gzip;q=0")[1]
        policy = response.headers["Content-Security-Policy"]
        assert set(re.findall(r"'(.*?)'", policy)) == {"none", "self", "script"} and not re.search("[:*]", policy)
        assert policy.startswith("default-src 'none'") and "frame-ancestors 'none'" in policy
        head = fetch(path, "HEAD")[0]
        assert (head.status, head.headers["Content-Length"]) == (200, str(len(content)))
        size += len(packed)
    assert size <= COMPRESSED_MAX
    assert fetch("/app.js", "POST")[0].status == 405 and fetch("/../web/src/main.tsx")[0].status == 401
    assert api.plain(manager, "/app.js")[0] == 404
    assert api.ask(manager, "/v1/note", codecs.BOM_UTF8 + b'{"text": "from Windows"}')[0] == 200
    assert api.ask(manager, "/v1/note", codecs.BOM_UTF8)[0] == 400
    assert api.ask(manager, "/v1/whoami", role="viewer") == (200, {"user": "viewer", "role": "viewer",
                                                                   "manager": manager.name})
    group.stop()


def banner_leads_to_its_runbook_and_its_step(stage, page):
    stage.group.regent("cluster", "pause", "shop")
    see_title(page, "shop: paused")
    banner = page.locator(".problem:has(button:text-is('Resume'))")
    assert "regent " not in banner.innerText()
    banner.getByRole("link", name="Runbook").click()
    wait_for("its heading is at the top", 30, lambda: 0 <= page.locator("#cluster-is-paused").boundingBox()["y"] < 50)
    page.goBack()
    banner.getByRole("button").click()
    assert "Done" in confirm(page, "Resume")
    page.button("Close").click()
    banner.waitFor(state="detached")


@needs_browser
def test_switchover_by_a_click(scene):
    stage, api, page = set_up(scene)
    old, new = stage.cluster.master, stage.cluster.backup
    page.goto(api.url(follower_of(stage.group)))
    page.getByLabel("Token").fill("guessed")
    page.button("Log in").click()
    page.see("No user has this API token", "[role=alert]")
    look(page, "login")

    page.log_in(page.url(), "viewer")
    page.getByRole("link", name="shop").click()
    page.see("Failover is possible now. db2 would take over. No acknowledged write would be lost")
    page.see("The expected outage is under 1 s.")
    page.getByText("The loss of each host and each zone").click()
    page.see("db2 takes over; commits are acknowledged by db3", "section:has(h2:text-is('What if'))")
    page.see("acknowledges commits", "[aria-label='Replicas of db1'] .node:has-text('db2')")
    why_not(page, "Switch over", "This needs the role operator")
    page.button("Switch over").click(force=True)
    assert page.locator("dialog").count() == 0
    page.button("Log out").click()

    page.log_in(api.url(follower_of(stage.group)), "operator")
    page.visit("/clusters/shop/db1")
    why_not(page, "Switch over to db1", "master")
    page.see(re.compile(f"server_id{old.value('@@server_id')}.*Uptime"), ".sheet")
    why_not(page, "Restart", "needs an agent")
    page.visit("/clusters/shop")
    page.see("Commits a minute")
    see_title(page, "all ok · shop")
    look(page, "cluster")

    # By the keyboard alone; Escape leaves all as it was.
    page.see("The working master hands over")
    wait_for("Tab reaches the button", 30, lambda: page.keyboard.press("Tab") or page.evaluate(
        "document.activeElement.textContent") == "Switch over")
    page.keyboard.press("Enter")
    page.see("db2 takes over from db1", "dialog")
    page.getByText("SQL for each server").click()
    page.see("SET GLOBAL read_only = 0", "dialog")
    look(page, "dry-run")
    page.keyboard.press("Escape")
    assert page.evaluate("document.activeElement.textContent") == "Switch over"
    assert stage.group.status_now()["epoch"] == 1

    page.loseAnswers(1)

    def switch_over():
        begin(page, "Switch over")
        if TOO_SLOW in (outcome := confirm(page, "Switch over")):
            page.button("Close").click()
        return outcome

    assert "Done. db2 is the master" in stage.group.repeat_slow_switchover(switch_over)
    page.see("The new master takes writes", "dialog .timeline")
    look(page, "progress")
    page.button("Close").click()
    page.see("db1", "[aria-label='Replicas of db2']")
    page.see("switchover to db2", ".legend")
    page.see(re.compile(r"Switchover from db1 to db2.*on request[\d.]+ m?snoneoperator"), "tr")
    assert stage.wait_whole(new, old)["epoch"] >= 2 and new.value("@@read_only") == 0
    plans = api.ask(stage.group.running()[0], "/v1/plan/list")[1]["plans"]
    assert [p["to"] for p in plans if (p["kind"], p["state"]) == ("switchover", "finished")] == ["db2"]

    # A dry run is for the master that it has seen.
    begin(page, "Switch over")
    page.see("db1 takes over from db2", "dialog")
    stage.group.switch_over("shop", "--to", "db3")
    assert "has changed meanwhile" in confirm(page, "Switch over")
    page.button("Close").click()
    banner_leads_to_its_runbook_and_its_step(stage, page)
    stage.write(10)
    assert stage.finish_under(stage.cluster.servers[2]) == []

    api.write_users(("viewer",))
    page.see("Your login is no longer valid")
    assert token_of("operator") not in page.evaluate("JSON.stringify([sessionStorage, localStorage, document.cookie])")


@needs_browser
@pytest.mark.mariadb_in_full
def test_incident_is_told_live_through_a_change_of_the_leader(scene):
    stage, api, page = set_up(scene)
    old, new = stage.cluster.master, stage.cluster.backup
    serving = follower_of(stage.group)
    page.log_in(api.url(serving), "operator")
    page.see("1 cluster with 3 servers · all ok")
    page.evaluate("window.isFirstLoad = true")
    stage.fault("leader+kill")
    stage.wait_replaced()
    page.see("db1: quarantined", ".card")
    page.see("server shop/db1", "section:has(h2:text-is('Alarms'))")
    look(page, "clusters")
    page.getByRole("link", name="Failover from db1 to db2").click()
    page.see("the master db1 refused connections", ".story")
    page.see("No acknowledged write was lost", ".story")
    page.see(re.compile("Left to do.*db1 is quarantined"), ".story")
    page.see(re.compile(r"m\d -> db1: refused"), ".timeline pre")

    stage.killed_leader.process.wait()
    page.visit("/managers")
    page.see("2 of 3 voters at work. If one more is lost")
    page.see(re.compile(r"in \d+ days"), "tr:has-text('serves this page')")
    look(page, "managers")
    page.visit("/clusters/shop")
    page.see("Not seen replicating from the master")
    page.see("failover to db2", ".legend")
    look(page, "cluster-degraded")
    page.visit("/clusters/shop/db1")
    why_not(page, "Rebuild", "agent")
    page.see("db1", ".problem")
    look(page, "server-down")

    stage.killed_leader.start()
    old.process.wait()
    old.start()
    stage.wait_whole(new, old, 60)
    page.getByRole("link", name="failover to db2").click()  # The mark of the charts.
    page.see("db1 is back in service", ".story")
    page.see(re.compile("Left to do.*Nothing"), ".story")
    look(page, "incident")
    stage.group.regent("note", MARKUP)
    page.visit("/events")
    page.see(MARKUP, "td")
    assert page.locator("td", hasText="failover").filter(hasText="in place of db1").count() == 1  # None twice.
    look(page, "events")

    page.visit("/clusters/shop")
    others = [m for m in stage.group.managers if m is not serving]
    for manager in others:
        manager.stop()
    page.see(re.compile(f"{others[0].name}.*{others[1].name} do not answer.*db2.* still takes writes"), "[role=alert]")
    see_title(page, "no quorum")
    assert "Failover is possible now" not in page.innerText("main")
    look(page, "no-leader")
    page.visit("/managers")
    page.see("does not answer", f"tr:has-text('{others[0].name}')")
    look(page, "managers-no-quorum")
    page.goBack()
    serving.stop()
    page.see(f"The manager {serving.name} does not answer", "[role=alert]")
    for manager in stage.group.managers:
        manager.start()
    page.locator(".outage .note").waitFor(state="detached")
    begin(page, "Fail over")
    assert "Done. db1 is the master" in confirm(page, "Fail over")
    assert page.evaluate("window.isFirstLoad") and page.problems() == []
    stage.wait_whole(old, new, 60)
    assert stage.finish_under(old) == []


@needs_browser
@pytest.mark.mariadb_in_full
def test_master_that_is_not_replaced_is_an_incident(scene):
    stage, api, page = set_up(scene)
    stage.writer.stop()
    page.log_in(api.url(follower_of(stage.group)), "operator")
    page.getByRole("link", name="shop").click()
    begin(page, "Switch over")
    page.see("db2 takes over from db1", "dialog")
    page.goBack()
    page.locator("dialog").waitFor(state="detached")

    with stage.group.paused():
        for server in stage.cluster.servers:
            server.process.kill()
            server.process.wait()
    page.see("not over", "tr:has-text('Trouble with the master db1')")
    page.getByRole("link", name="Trouble with the master db1").click()
    page.see("the master db1 answered no manager", ".story")
    look(page, "trouble")
    for server in stage.cluster.servers:
        server.start()
    page.see(re.compile(r"db\d took writes as the master"), ".story")
    page.see(re.compile("Left to do.*Nothing"), ".story")


@needs_browser
@pytest.mark.mariadb_in_full
def test_dead_master_of_a_paused_cluster_is_replaced_from_its_banner(scene):
    stage, api, page = set_up(scene)
    stage.writer.stop()
    page.log_in(api.url(follower_of(stage.group)), "operator")
    page.visit("/clusters/shop")
    carry_out(page, "Pause", "the cluster")
    scene.end(stage.cluster.master.process)
    page.see("Fail over", ".problem.bad button")
    page.see("waiting", ".node:has-text('db3')")
    assert page.locator(".node.bad").count() == 1
    see_title(page, "shop: no master")
    look(page, "no-master")
    page.locator(".problem").getByRole("button", name="Fail over").click()
    assert "Done. db2 is the master" in confirm(page, "Fail over")


@needs_browser
@pytest.mark.mariadb_in_full
def test_maintenance_add_and_rebuild(scene):
    stage, api, page = set_up(scene)
    stage.writer.stop()
    stage.add_agents(limit="4MB/s")
    page.log_in(api.url(follower_of(stage.group)), "admin")
    page.visit("/clusters/shop/db3")
    begin(page, "Begin maintenance", "What can be done with db3")
    assert page.button("Begin maintenance now").isDisabled()
    page.getByLabel("Reason").fill(MARKUP)
    assert "Done" in confirm(page, "Begin maintenance")
    page.button("Close").click()
    assert stage.group.status_now()["servers"][2]["maintenance"]["reason"] == MARKUP
    why_not(page, "Switch over to db3", "maintenance")
    begin(page, "End maintenance", "What can be done with db3")
    assert "Done" in confirm(page, "End maintenance")
    page.button("Close").click()

    page.visit("/scale")  # Its address in earlier releases.
    page.see("No host waits")
    new = stage.add_bare_host()
    stage.agents[new.name].start()
    page.see("db9 for shop")
    look(page, "scale")
    page.button("Add server").click()
    assert page.getByLabel("Address").inputValue() == f"db9:{stage.cluster.master.port}"
    page.getByLabel("Address").fill("db9.example:port")
    page.see("is no address", "dialog")
    page.getByLabel("Address").fill(f" {new.address} ")
    page.see("db3", "dialog .steps")
    look(page, "add")
    page.button("Add server now").click()
    page.see("Copying the data from db3", "dialog")
    page.button("Close").click()
    page.see("Copying the data", "tr:has-text('db9')")
    page.see("Done", "tr:has-text('db9')")
    stage.cluster.wait_followers(stage.cluster.master, [new])

    page.see("4 hosts, 4 with an agent at work")
    page.see(re.compile(r"version \d.*connected.* free of "), "tr:has-text('db9')")
    look(page, "hosts")
    page.getByRole("link", name="db3").click()
    stage.cluster.servers[2].sql("SET sql_log_bin = 0", "CREATE DATABASE stray")
    begin(page, "Rebuild", "What can be done with db3")
    assert "Done" in confirm(page, "Rebuild")
    assert not stage.cluster.servers[2].sql("SHOW DATABASES LIKE 'stray'")
    page.button("Close").click()
    page.getByRole("link", name="Incidents", exact=True).click()
    page.see("over", "tr:has-text('Maintenance of db3')")
    page.see("admin", "tr:has-text('New server db9')")
    look(page, "incidents")


@needs_browser
@pytest.mark.mariadb_in_full
def test_actions_of_a_server(scene):
    stage, api, page = set_up(scene)
    stage.writer.stop()
    stage.add_agents()
    stage.cluster.master.type("GRANT SELECT ON *.* TO 'regent'@'%'")  # For the verification.
    replica = stage.cluster.servers[2]
    page.log_in(api.url(follower_of(stage.group)), "admin")
    page.visit("/clusters/shop/db3")
    why_not(page, "Start", "db3 runs already")
    carry_out(page, "Take a backup", "db3", "monday")
    page.see("monday", "td")
    page.see("Free disk space", ".chart")
    look(page, "server")

    replica.sql("SET sql_log_bin = 0", "CREATE DATABASE stray")
    carry_out(page, "Restore a backup", "db3")
    assert not replica.sql("SHOW DATABASES LIKE 'stray'")
    carry_out(page, "Stop", "db3")
    page.see("db3 has not answered since")
    carry_out(page, "Start", "db3")
    page.see("ok", ".heading .badge.good")
    replica.sql("SET GLOBAL max_connect_errors = 4711")
    carry_out(page, "Restart", "db3")
    assert replica.value("@@max_connect_errors") != 4711
    begin(page, "Stop", "What can be done with db3")
    page.see("shuts mysqld down", "dialog")
    stage.group.switch_over("shop", "--to", "db3")
    page.see("db3 is the master, so it is switched over first", "dialog")
    page.button("Cancel").click()
    stage.group.switch_over("shop", "--to", "db1")
    carry_out(page, "Verify data", "db3")
    carry_out(page, "Rename", "db3", "reports")
    page.visit("/clusters/shop/reports")
    carry_out(page, "Remove", "reports")
    assert [server["name"] for server in stage.group.status_now()["servers"]] == ["db1", "db2"]

    page.visit("/clusters/shop")
    carry_out(page, "Write a note", "the cluster", "one is gone")
    page.visit("/events")
    page.getByLabel("Show").selectOption("What operators did")
    page.see("admin", "tr:has-text('one is gone')")


@needs_browser
@pytest.mark.mariadb_in_full
def test_manual_lasting_login_and_refused_stream(scene):
    group = Group(scene, tls=True)
    api = Api(group)
    page = Page(scene)
    page.refuseStreams()
    page.goto(api.url(group.start()))
    page.getByLabel("Stay logged in").check()
    page.getByLabel("API token").fill(token_of("viewer"))
    page.button("Log in").click()
    page.see("their stream was refused. This manager has too many clients", "[role=alert]")
    page.see("Not known without the events")
    look(page, "no-events")
    page.unrouteAll()
    page.see("None is on record")

    page.evaluate("sessionStorage.clear()")  # As in a new tab.
    page.addInitScript(LEAVE_BEFORE_FIRST_PAINT)
    page.reload()
    page.getByRole("link", name="quorum").click()
    page.see("Glossary", "#glossary")
    look(page, "concepts")
    for link, name in (("Runbook", "runbook"), ("Contents", "manual")):
        title = page.innerText("h1")
        page.locator(".buttons").getByRole("link", name=link).click()
        page.getByRole("heading", name=title, level=1, exact=True).waitFor(state="detached")
        look(page, name)
    page.button("Log out").click()
    assert token_of("viewer") not in page.evaluate("JSON.stringify([sessionStorage, localStorage])")
    group.stop()


@needs_browser
@pytest.mark.mariadb_in_full
def test_rejoin_that_discards_needs_the_name(scene):
    stage, api, page = set_up(scene)
    old, new = stage.cluster.master, stage.cluster.backup
    page.log_in(api.url(follower_of(stage.group)), "operator")
    stage.fault("kill")
    stage.wait_replaced()
    page.visit("/clusters/shop/db1")
    why_not(page, "Rejoin", "db1")
    with stage.group.paused():
        old.process.wait()
        old.start()
        old.wait_ready()
        old.sql("SET GLOBAL rpl_semi_sync_master_enabled = 0", "INSERT INTO shop.writes VALUES (999999, 0, 'late')")
    page.see("Only with a loss", ".action:has-text('Rejoin')")
    begin(page, "Rejoin", "What can be done with db1")
    page.see("Not possible", "dialog")
    page.getByLabel("Also undo").check()
    page.locator("dialog .steps").waitFor()
    assert page.button("Rejoin now").isDisabled()
    look(page, "loss")
    page.getByLabel("type the name of the cluster").fill("shop")
    assert "Done" in confirm(page, "Rejoin")
    stage.wait_whole(new, old, 60)
    assert old.value("COUNT(*) FROM shop.writes WHERE seq = 999999") == 0


@needs_browser
@pytest.mark.mariadb_in_full
def test_trust_and_one_of_two_promotions(scene):
    stage, api, page = set_up(scene)
    stage.writer.stop()
    old, other, new = stage.cluster.servers
    page.log_in(api.url(follower_of(stage.group)), "admin")
    page.visit("/clusters/shop/db3")
    with stage.group.paused():
        new.sql("STOP SLAVE", "SET GLOBAL replicate_ignore_db = 'billing'", "START SLAVE")
    page.see("quarantined", ".heading .badge")
    new.sql("STOP SLAVE", "SET GLOBAL replicate_ignore_db = ''", "START SLAVE")
    begin(page, "Trust", "What can be done with db3")
    assert page.button("Trust now").isDisabled()
    page.getByLabel("type the name of the cluster").fill("shop")
    assert "Done" in confirm(page, "Trust")
    page.button("Close").click()
    stage.wait_whole(old, other)

    page.visit("/clusters/shop")
    stage.group.regent("cluster", "pause", "shop")
    old.sql("SET GLOBAL read_only = 1")
    stage.cluster.wait_caught_up(old, [other, new])
    promotion = ("STOP SLAVE", "RESET SLAVE ALL", "SET GLOBAL read_only = 0")
    other.sql(*promotion)
    page.locator(".problem").getByRole("button", name="Accept promotion").click()
    assert page.getByLabel("New master").inputValue() == "db2"
    page.button("Cancel").click()

    new.sql(*promotion)
    page.locator(".problem").getByRole("button", name="Accept promotion").waitFor(state="detached")
    begin(page, "Accept promotion")
    assert page.getByLabel("New master").inputValue() == ""
    page.getByLabel("New master").selectOption("db3")
    page.getByLabel("Accept the loss").check()
    page.getByLabel("type the name of the cluster").fill("shop")
    assert "Done. db3 is the master" in confirm(page, "Accept promotion")
    page.button("Close").click()
    page.see("possible", "tr:has-text('db3 was promoted by hand')")


@needs_browser
@pytest.mark.mariadb_in_full
def test_ring_is_drawn_with_its_detour(scene):
    ring = Ring(scene)
    api = Api(ring.group)
    ring.start()
    ring.link(cluster_timeout="2s")
    page = Page(scene)
    page.log_in(api.url(follower_of(ring.group)), "viewer")
    page.see("Channels between east, west, north")
    wait_for("three arcs", 30, lambda: page.locator(".arrow.good[d*=A]").count() == 3)
    look(page, "ring")
    ring.kill("west")
    page.see("detour", "tr:has-text('west-north')")
    page.see("lost", ".ring .stop:has-text('west')")
    assert page.locator(".arrow.warn[d*=L]").count() == 1
    page.see("No failover begins by itself", ".card:has(h2 a:text-is('west'))")
    look(page, "ring-healed")
    assert page.getByRole("link", name="Trouble with the master").count() == 0  # One fault is one incident.
    page.see("Return to the ring", ".note:has-text('west:') button")
    page.getByRole("link", name="west was lost to its ring").click()
    page.see("regent channel return", ".story")


@needs_browser
@pytest.mark.only_in_full
def test_sites_show_their_roles(scene):
    sites = Sites(scene)
    api = Api(sites.group)
    sites.start()
    page = Page(scene)
    page.log_in(api.url(follower_of(sites.group)), "viewer")
    page.see("primary site", ".card.good:has(h2 a:text-is('east'))")
    page.see("read-only standby of east", ".card.good:has(h2 a:text-is('west'))")
    look(page, "sites")
    page.locator(".card h2 a:text-is('west')").click()
    page.see("head", ".node.good:has-text('west1')")
    page.see("west2 would become the head", ".note.good")
    sites["west"].master.kill()
    page.getByRole("link", name="Failover from west1 to west2").click()
    page.see("west2 was the read-only head", ".story")


ANSWERS = """\
cluster: shop
flavour: mysql
version: 8.4
server_tree: '/opt/"my" sql\\n #ü: {😀}'
database_size: 50GB
memory: 16GB
workload: write-heavy
durability: lossless
port: 3307
data_dir: /srv/mysql
hosts:
  - {name: db1, address: 10.0.0.1, role: master}
  - {name: db2, address: 'fd00::2', role: backup, manager: true}
  - {name: db4, address: db4.example.org, role: replica, manager: true}
  - {name: ops, address: 10.0.0.5, role: manager}
"""


def files_of_command(scene):
    """As {name in the archive: (mode, content)}."""
    made = pathlib.Path(scene.path("shop-deployment"))
    subprocess.run([binary("regent"), "configure", scene.write("answers.yaml", ANSWERS), "--dir", made], check=True)
    return {str(path.relative_to(made.parent)): (path.stat().st_mode & 0o777, path.read_bytes())
            for path in made.rglob("*") if path.is_file()}


def host_field(page, row, label):
    return page.getByRole("group", name=f"Host {row}").getByLabel(label, exact=True)


def refused(page, text, focus):
    """The mistake is told where the keyboard goes on: at its field, or for several fields by itself."""
    page.button("Make the package").press("Enter")
    page.see(text, f"{focus} .mistake")
    page.locator(f"{focus} :focus").waitFor()


def wizard_makes_the_package_of_the_command(scene, page):
    page.getByRole("link", name="New cluster").click()
    refused(page, "cluster has no value, expected at most 31 letters", ".field:has(#cluster)")
    page.see("This is needed, too", ".field:has(#memory)")
    page.getByLabel("Name of the cluster").fill('a"\u2028port: "1')
    refused(page, 'cluster is "a"', ".field:has(#cluster)")
    for label, choice in (("Flavour", "mysql"), ("Workload", "write-heavy"), ("Durability", "lossless")):
        page.getByLabel(label).selectOption(choice)
    for label, text in (("Name of the cluster", " shop "), ("Directory of MySQL", '/opt/"my" sql\\n #ü: {😀}'),
                        ("Size of the database", "50GB"), ("Memory", "16GB"), ("Port", "3307"),
                        ("Data directory", "/srv/mysql")):
        page.getByLabel(label, exact=True).fill(text)
    for name in ("db4", "ops"):
        page.button("One more host").click()
        page.locator(".host input:focus").fill(name)
    page.button("Remove host 3").click()
    for row, address in enumerate(("10.0.0.1", "fd00::2", MARKUP, "10.0.0.1"), 1):
        host_field(page, row, "Address").fill(address)
    refused(page, MARKUP, "[aria-label='Host 3'] .field:nth-child(2)")
    look(page, "wizard")
    host_field(page, 3, "Address").fill("db4.example.org")
    refused(page, "version is 11.8, expected 8.0", ".field:has(#version)")
    page.getByLabel("Version").fill("8.4")
    refused(page, "ops has the address of db1", "[aria-label='Host 4']")
    host_field(page, 4, "Address").fill("10.0.0.5")
    host_field(page, 4, "Role").selectOption("manager")
    host_field(page, 1, "Runs a manager").uncheck()
    refused(page, "number of managers is 2", "section:has(.host) >")
    host_field(page, 3, "Runs a manager").check()

    page.getByRole("link", name="Events").click()
    page.goBack()
    page.getByLabel("Memory").press("Enter")
    page.see("regent deploy shop-deployment --package FILE", "pre")
    page.see(re.compile("innodb_buffer_pool_size = .* of 16GB of memory"), ".reasoned")
    page.locator(".download:focus").waitFor()
    assert page.downloadTo(str(scene.path("got.tar.gz"))) == "shop-deployment.tar.gz"
    with tarfile.open(scene.path("got.tar.gz")) as archive:
        assert {m.name: (m.mode, archive.extractfile(m).read()) for m in archive} == files_of_command(scene)
    look(page, "package")
    page.getByLabel("File", exact=True).selectOption("cluster.yaml")
    page.see("'[fd00::2]:3307'", ".file")
    page.getByLabel("Memory").fill("32GB")
    page.locator(".download").waitFor(state="detached")  # It would be the package of other answers.


def host_is_added_by_the_service(service, page):
    why_not(page, "Add host", "regent-host-add.socket is off")
    page.see("regent host add NAME=ADDRESS --cluster shop", "pre")
    look(page, "add-host-off")

    service.switch_on()
    page.button("Add host").click()
    for name, address, said in (("db5", "a b", "expected an IP address"), ("full", "10.0.0.5", "it has <b>data</b>")):
        page.getByLabel("Name").fill(name)
        page.getByLabel("Address").fill(address)
        page.keyboard.press("Enter")
        page.see(said, "dialog:has(.note.bad)")
        assert page.button("Add host now").isDisabled()
    page.getByLabel("Name").fill("db5")
    page.button("Check").click()
    page.see("db5 can be added", "dialog")
    look(page, "add-host-checked")
    page.getByLabel("Name").fill("db6")
    assert page.button("Add host now").isDisabled()  # A dry run is for the host that it has seen.
    page.getByLabel("Name").fill("db5")
    page.loseAnswers(1)
    page.button("Add host now").click()
    page.see("does not answer", "dialog [role=alert]")
    page.button("Add host now").click()
    page.see("[ 1 done, 4 left] install", "dialog:has(progress) pre")
    look(page, "add-host-progress")

    page.reload()
    why_not(page, "Add host", "One host at a time")
    page.button("Show progress").click()
    service.let_end()
    page.see("Done. db5 has its server and its agent", "dialog")
    page.see('With "Add server" on this page it gets its data', "dialog")
    command = "host add db5=10.0.0.5 --cluster shop"
    assert service.calls()[1:] == [f"{command} --dry-run", command, "ended"]


@needs_browser
@pytest.mark.mariadb_in_full
def test_wizard_and_new_host(scene):
    """In one browser, whose start costs much."""
    service, group = HostAddSocket(scene), Group(scene, tls=True)
    api = Api(group, http={"host_add": service.path})
    manager = group.start()
    servers = ", ".join(f"{{name: db{i}, address: '127.0.0.1:{scene.ports.take()}', role: {role}}}"
                        for i, role in enumerate(("master", "backup"), 1))
    login = scene.write("my.cnf", "[client]\nuser=regent\npassword=unused\n", 0o600)
    declaration = f"cluster: shop\nflavour: mariadb\ncredentials: {{defaults_file: {login}}}\nservers: [{servers}]\n"
    assert api.ask(manager, "/v1/cluster/add", {"file": declaration})[0] == 200
    page = Page(scene)
    page.log_in(api.url(manager), "operator")
    wizard_makes_the_package_of_the_command(scene, page)
    page.visit("/hosts")
    why_not(page, "Add host", "This needs the role admin")
    page.button("Log out").click()
    page.log_in(page.url(), "admin")
    host_is_added_by_the_service(service, page)
    group.stop()


@needs_browser
@pytest.mark.mariadb_in_full
def test_warning_is_shown_and_an_error_is_no_data(scene):
    """The answers are changed in the page: these two come only at rare moments."""
    stage, api, page = set_up(scene)
    page.log_in(api.url(follower_of(stage.group)), "admin")
    page.visit("/clusters/shop")
    page.button("Pause").waitFor()
    page.evaluate("""(() => {
        const real = window.fetch;
        window.refusedN = 0;
        window.fetch = async (url, init) => {
            if (url.startsWith("v1/actions")) {
                window.refusedN++;
                return Response.json({ error: "no leader", code: "no_leader" }, { status: 503 });
            }
            const answer = await real(url, init);
            return init?.method === "POST" ? Response.json({ ...(await answer.json()), warning: "mind this" }) : answer;
        };
    })()""")
    wait_for("the page has read the error", 30, lambda: page.evaluate("window.refusedN") > 1)
    assert page.problems() == []
    begin(page, "Pause")
    assert "Done" in confirm(page, "Pause")
    page.see("Mind this", "dialog .note.warn")
