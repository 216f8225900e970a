"""Channels between three clusters of real servers, each with a master, a backup and a writer: docs/operate/channels.md.

`make test` runs some tests on MariaDB; `make test-channels` runs all on both.
"""
import json
import re
import threading

import pytest

from checked_api import Api
from jepsen.stage.managers import Follow, Group
from jepsen.stage.ring import MESH, RING, TABLE, Ring
from jepsen.stage.scene import binary, tail, wait_for
from test_old_master_returns import commit_in_vain

pytestmark = pytest.mark.rings

SURVIVORS = ("west", "north")
HEALED = {"east": "lost", "east-west": "detour", "west-north": "ok", "north-east": "cut"}
BEHIND = 1000


def running(scene, arrows=RING, **keys):
    ring = Ring(scene)
    ring.start()
    ring.link(arrows, **{"cluster_timeout": "2s", **keys})
    ring.start_writers()
    return ring


def on_link(ring, channel, action, thread=""):
    ring.master(channel.split("-")[1]).sql(f"{action} SLAVE 'regent-{channel}' {thread}")


def hold_back(ring, *channels):
    for channel in channels:
        on_link(ring, channel, "STOP", "IO_THREAD")


def lose_east_with_north_behind(ring, *channels):
    """Returns the rows of east that only west has."""
    hold_back(ring, *channels)
    rows = ring.burst("east", BEHIND)
    wait_for("west has the rows", 60, lambda: ring.has("west", rows))
    assert not rows & ring.rows(ring.master("north"))
    ring.kill("east")
    return rows


def lose_east_with_unsent(ring):
    """Returns rows that only east has. It also has unsent updates and deletes, and rows of others in between."""
    hold_back(ring, "east-west")
    ring.write(6)
    rows = ring.burst("east", 5)
    ring.kill("east")
    ring.wait_states(HEALED)
    ring.write(9, SURVIVORS)
    ring.restart("east")
    return rows


def finish(ring, whole=None):
    ring.wait_whole()
    ring.write(9)
    rows = ring.check(whole=whole)
    ring.stop_writers()
    ring.group.stop()
    return rows


def links_of(server):
    return sorted(name for name in server.channels() if name)


@pytest.mark.both_in_full
def test_a_ring_loses_a_cluster_heals_and_takes_it_back(scene):
    ring = running(scene)
    assert [ring.status()[f"{a}-{b}"]["source_server"] for a, b in RING] == ["east2", "west2", "north2"]
    assert "is not lost" in ring.regent("channel", "heal", "east", check=False)[2]
    epoch = ring.status()["east-west"]["epoch"]

    rows = lose_east_with_north_behind(ring, "west-north")
    on_link(ring, "west-north", "START")
    healed = ring.wait_states(HEALED)["east-west"]
    assert (healed["source_server"], healed["epoch"] > epoch) == ("north2", True)
    ring.write(9, SURVIVORS)
    assert rows <= ring.check(SURVIVORS)
    assert re.search(r"\[north\]\n  \|  east-west: detour, north2 -> west1, lag", ring.regent("ring", "status")[1])

    ring.restart("east")
    ring.group.wait_cluster(lambda c: "regent channel return east" in c["text"] and "stays read-only" in c["text"],
                            "east waits for its return", name="east")
    assert not ring["east"].writable()
    dry = ring.regent("channel", "return", "east", "--policy", "merge", "--dry-run")[1]
    assert "on east1 of east:" in dry and "on west1 of west:" in dry and ring.status()["east"]["state"] == "lost"
    missed = ring.burst("west", 10)
    ring.take_back("east")
    assert ring.has("east", missed)
    assert rows <= finish(ring)


@pytest.mark.both_in_full
def test_channels_follow_the_failover_and_the_switchover_of_a_gateway(scene):
    ring = Ring(scene, servers_n=3)
    ring.start("lossless")
    ring.link()
    ring.start_writers()
    west = ring["west"]
    west.master.kill()
    ring.group.wait_cluster(lambda c: c["master"] == "west2" and not c["plan"], "west2 is master", name="west")
    ring.write(9)
    status = ring.wait_states({"east-west": "ok", "west-north": "ok"})
    assert (status["east-west"]["sink_server"], status["west-north"]["source_server"]) == ("west2", "west3")
    assert west.backup.value("@@global.rpl_semi_sync_slave_enabled") == 0  # A6
    ring.restart("west")
    ring.wait_whole()
    assert links_of(west.master) == []

    ring.group.switch_over("west", "--to", "west1")
    ring.wait_whole()
    assert [links_of(server) for server in west.servers] == [["regent-east-west"], [], []]
    finish(ring)


@pytest.mark.only_in_full
def test_a_mesh_loses_a_cluster_and_takes_it_back(scene):
    ring = running(scene, MESH)
    rows = lose_east_with_north_behind(ring, "east-north", "west-north")
    ring.wait_states({"east": "lost"})
    on_link(ring, "west-north", "START")
    ring.wait_states({"east-west": "cut", "east-north": "cut", "west-north": "ok", "north-west": "ok"})
    ring.write(9, SURVIVORS)
    assert rows <= ring.check(SURVIVORS)
    ring.restart("east")
    ring.take_back("east")
    # If Regent stopped the semi-sync replica, a MariaDB master could hang and answer no probe.
    assert ("east2: stays attached" in ring.regent("events", "--verbose")[1]) == (scene.flavour == "mariadb")
    assert rows <= finish(ring)


@pytest.mark.mariadb_in_full
def test_a_mariadb_mesh_that_takes_the_advice_on_workers_stays_readable(scene):
    ring = running(scene, MESH)
    east, west = ring["east"], ring["west"]

    def advice():
        return [line for line in ring.group.status_now("east")["advice"] if "slave_parallel_threads" in line]

    (line,) = wait_for("status advises workers", 20, advice)
    assert line.startswith("east1: ")
    east.master.type(line.rpartition(": ")[2])
    wait_for("that has ended", 20, lambda: not advice())
    ring.wait_whole()

    def both_channels_wait():
        return any("other master connection" in (row["State"] or "") for row in east.master.sql("SHOW PROCESSLIST"))

    with east.master.connect(east.secrets["writer"], east.secrets["writer_password"], tcp=True, timeout=60) as session:
        session.query("BEGIN")
        session.query(f"INSERT INTO {TABLE} VALUES ('locked', 1, 0)")
        west.master.sql(f"INSERT INTO {TABLE} VALUES ('locked', 1, 0)")
        wait_for("one channel waits for the lock, and the other for that one", 20, both_channels_wait)
        east.backup.kill()
        ring.write(9, ["east"])  # Only if Regent can read the master, and lets it commit alone.
        assert both_channels_wait()
        session.query("ROLLBACK")
    ring.restart("east")
    finish(ring)


@pytest.mark.only_in_full
def test_a_survivor_catches_up_from_one_that_it_has_no_channel_from(scene):
    ring = Ring(scene)
    ring.start()
    ring.link((("east", "west"), ("east", "north")), cluster_timeout="2s")
    own = ring.burst("west", 3)
    rows = lose_east_with_north_behind(ring, "east-north")
    if scene.flavour == "mysql":
        status = ring.wait_states({"east": "lost", "east-north": "blocked"})
        assert "regent channel heal east --anyway" in status["east-north"]["problem"]
        ring.regent("channel", "heal", "east", "--anyway")
    wait_for("north has the rows", 60, lambda: ring.has("north", rows))
    ring.wait_states({"east-west": "cut", "east-north": "cut"})
    assert ring.has("north", own) == (scene.flavour == "mysql")


@pytest.mark.only_in_full
def test_the_spokes_of_a_lost_hub_form_a_ring(scene):
    ring = running(scene, (("east", "west"), ("west", "east"), ("east", "north"), ("north", "east")))
    rows = lose_east_with_north_behind(ring, "east-north")
    ring.wait_states({"east-west": "detour", "east-north": "detour"})
    ring.write(9, SURVIVORS)
    assert rows <= ring.check(SURVIVORS)
    ring.restart("east")
    ring.take_back("east")
    finish(ring)


@pytest.mark.only_in_full
@pytest.mark.parametrize("policy", ["merge", "discard"])
def test_what_a_cluster_had_not_sent_holds_it_until_an_operator_decides(scene, policy):
    ring = running(scene)
    rows = lose_east_with_unsent(ring)
    code, _, said = ring.regent("channel", "return", "east", check=False)
    assert code == 5 and "--policy merge" in said and "--policy discard" in said, said
    assert not ring["east"].writable() and ring.has("east", rows)

    ring.take_back("east", policy)
    salvages = json.loads(ring.regent("--json", "salvage", "list")[1])["salvages"]
    if policy == "discard":
        assert min(rows)[0] in ring.regent("salvage", "show", str(salvages[0]["id"]))[1]
    ring.write(9)
    assert rows & finish(ring, SURVIVORS if policy == "discard" else None) == (rows if policy == "merge" else set())


@pytest.mark.only_in_full
def test_a_promoted_server_first_fetches_what_its_master_sent_to_the_ring(scene):
    ring = Ring(scene)
    ring.start()
    ring.link(source="master")
    ring.start_writers()
    west = ring["west"]
    ring.writers["west"].is_paused = True
    hold_back(ring, "east-west")
    ring.wait_equal(["west"])
    west.backup.freeze()  # It has acknowledged nothing more, and loses what lies in its socket.
    session = west.master.connect(timeout=30)
    session._execute_command(3, f"INSERT INTO {TABLE} VALUES ('tail', 1, 0)")
    wait_for("north has the row", 10, lambda: ("tail", 1, 0) in ring.rows(ring["north"].master))
    ring.kill("west")
    west.backup.start()
    west.backup.wait_ready()
    wait_for("west2 is master", 30, lambda: ring.master("west") is west.backup
             or ring.regent("failover", "west", "--yes", "--accept-loss", check=False)[0] == 0)
    wait_for("west2 opens", 30, west.backup.is_writable)
    assert ("tail", 1, 0) in ring.rows(west.backup)
    ring.writers["west"].is_paused = False
    ring.restart("west")
    finish(ring)


@pytest.mark.mariadb_in_full
def test_tail_is_undone_although_the_old_master_had_got_its_own_writes_back(scene):
    """Its gtid_slave_pos is then the position before the tail, from which MariaDB shows the start of its log."""
    ring = Ring(scene, names=("east", "west"))
    ring.start()
    ring.link((("east", "west"), ("west", "east")))
    old, new = ring["east"].master, ring["east"].backup
    ring.burst("west", 1)
    ring.burst("east", 1)
    ring.wait_equal()
    wait_for("they have come back", 30, lambda: old.value("@@gtid_slave_pos = @@gtid_binlog_pos"))
    with ring.group.paused("east"):
        new.sql("STOP SLAVE IO_THREAD")
        client = threading.Thread(target=commit_in_vain,
                                  args=(old.connect(timeout=60), [f"INSERT INTO {TABLE} VALUES ('tail', 1, 0)"]))
        client.start()
        wait_for("a commit waits", 10, lambda: int(old.status("Rpl_semi_sync_master_wait_sessions")) > 0)
        old.kill()
        client.join()
        new.sql("START SLAVE IO_THREAD")
    wait_for("east2 opens", 60, new.is_writable)
    old.start()
    ring.group.wait_cluster(lambda c: c["backup"] == old.name, "east1 is back", 60, "east")
    assert old.value("COUNT(*) FROM regent.undone") == 1 and ring.rows(old) == ring.rows(new)


def lose_tail_of_east_with_west(scene):
    """east1 sends rows to west alone. West is lost, and east fails over without them. Returns ring and rows."""
    ring = Ring(scene, names=("east", "west"))
    ring.start()
    ring.link((("east", "west"), ("west", "east")), source="master", cluster_timeout="2s")
    east = ring["east"]
    ring.wait_equal()
    east.backup.kill()
    rows = ring.burst("east", 3)
    wait_for("west has the rows", 30, lambda: ring.has("west", rows))
    ring.kill("west")
    ring.wait_states({"west": "lost"})
    east.master.kill()
    east.backup.start()
    east.backup.wait_ready()
    wait_for("east2 is master", 60, lambda: ring.master("east") is east.backup
             or ring.regent("failover", "east", "--yes", "--accept-loss", check=False)[0] == 0)
    wait_for("east2 opens", 30, east.backup.is_writable)
    assert not rows & ring.rows(east.backup)
    return ring, rows


@pytest.mark.mysql_in_full
@pytest.mark.parametrize("is_busy", [False, True], ids=["idle", "busy"])
def test_an_old_master_that_skips_its_returning_transactions_is_quarantined(scene, is_busy):
    ring, rows = lose_tail_of_east_with_west(scene)
    old, new = ring["east"].master, ring["east"].backup
    old.start()
    old.wait_ready()
    wait_for("east1 undoes the rows", 60,
             lambda: ring.regent("server", "rejoin", "east", "east1", "--discard", check=False)[0] == 0)
    ring.group.wait_cluster(lambda c: all(s["health"] == "ok" for s in c["servers"]) and not c["plan"], "east1 is back",
                            60, "east")
    if is_busy:
        ring.start_writers(["east"])

    ring.restart("west")
    wait_for("west may return", 60, lambda: ring.regent("channel", "return", "west", "--policy", "merge",
                                                        check=False)[0] in (0, 4))
    wait_for("the rows are back", 60, lambda: rows <= ring.rows(new))
    ring.group.wait_cluster(lambda c: "skipped them for their server_id" in c["text"], "east1 is set aside", 60, "east")
    assert not rows & ring.rows(old)


@pytest.mark.mariadb_in_full
def test_a_cluster_with_transactions_that_a_failover_has_lost_is_refused_its_return(scene):
    ring, _ = lose_tail_of_east_with_west(scene)
    ring.burst("east", 10)  # The new master's numbers pass those that west has.
    ring.restart("west")
    wait_for("the return is refused", 60, lambda: "has transactions of east1 that the master of east lacks"
             in ring.regent("channel", "return", "west", "--policy", "merge", check=False)[2])
    assert ring.status()["west"]["state"] == "lost"


@pytest.mark.both_in_full
@pytest.mark.only_in_full
def test_a_reader_with_lost_transactions_does_not_go_on_with_its_old_source(scene):
    """No cluster replicates from west, so it is never declared lost. east1 reuses the GTIDs of the lost rows."""
    ring = Ring(scene, names=("east", "west"))
    ring.start()
    ring.link((("east", "west"),), source="master")
    old, new = ring["east"].servers
    ring.wait_states({"east-west": "ok"})
    new.kill()
    rows = ring.burst("east", 3)
    wait_for("west has the rows", 30, lambda: ring.has("west", rows))
    ring.kill("west")
    old.kill()
    new.start()
    new.wait_ready()
    wait_for("east2 is master", 60, lambda: ring.master("east") is new
             or ring.regent("failover", "east", "--yes", "--accept-loss", check=False)[0] == 0)
    old.start()
    old.wait_ready()
    for words in ("server", "rejoin", "east", "east1", "--discard"), ("switchover", "east", "--yes"):
        wait_for(" ".join(words), 60, lambda words=words: ring.regent(*words, check=False)[0] == 0, 0.5)
    ring.burst("east", 10)
    ring.restart("west")
    assert "has transactions of east1" in ring.wait_states({"east-west": "blocked"})["east-west"]["problem"]


@pytest.mark.mariadb_in_full
def test_a_source_that_stands_still_is_left_or_shows_as_lag(scene):
    ring = Ring(scene, names=("east", "west"), servers_n=3)
    ring.start()
    ring.link((("east", "west"),), source="east3")
    ring.wait_states({"east-west": "ok"})
    _, acker, named = ring["east"].servers
    named.sql("STOP SLAVE")
    rows = ring.burst("east", 3)
    wait_for("west has the rows", 30, lambda: ring.has("west", rows))
    with acker.connect(timeout=60) as dump:
        dump.query("FLUSH TABLES WITH READ LOCK")
        ring.burst("east", 1)
        wait_for("the channel lags", 30, lambda: (ring.status()["east-west"]["lag_ms"] or 0) > 2000, 0.2)


@pytest.mark.only_in_full
def test_the_last_copy_behind_a_stopped_applier_is_kept_and_the_lost_cluster_given_up(scene):
    ring = running(scene)
    for server in ring["west"].servers:
        server.force(f"INSERT INTO {TABLE} VALUES ('both', 1, 0)", logged=False)
    ring["east"].master.sql(f"INSERT INTO {TABLE} VALUES ('both', 1, 1)")
    rows = ring.burst("east", 5)
    ring.wait_states({"east-west": "broken"})
    ring.write(6, ["east"])  # Then west has received the rows.
    ring.kill("east")
    status = ring.wait_states({"east": "lost", "east-west": "blocked"})
    assert "heal east --accept-loss" in status["east-west"]["problem"]
    ring.write(20, SURVIVORS)

    for server in ring["west"].servers:
        server.force(f"DELETE FROM {TABLE} WHERE owner = 'both'", logged=False)
    on_link(ring, "east-west", "START", "SQL_THREAD")
    ring.wait_states(HEALED)
    assert rows <= ring.check(SURVIVORS)

    ring.regent("channel", "add", ring.file([("north", "west")]))
    for words in (("channel", "remove", "east-west"), ("channel", "remove", "north-east")):
        ring.regent(*words)
    assert set(ring.status()) == {"east", "west", "north", "west-north", "north-west"}
    assert links_of(ring["west"].master) == ["regent-north-west"]
    ring.write(6, SURVIVORS)
    ring.check(SURVIVORS)


@pytest.mark.only_in_full
def test_with_ask_the_ring_stays_open_until_an_operator_heals_it(scene):
    ring = running(scene, on_cluster_lost="ask")
    ring.kill("east")
    assert "regent channel heal east" in ring.wait_states({"east": "silent"})["east"]["problem"]
    assert ring.group.status_now("east")["problems"][0]["command"] == "regent channel heal east"
    dry = ring.regent("channel", "heal", "east", "--dry-run")[1]
    assert "on west1 of west:" in dry and str(ring["north"].backup.port) in dry
    assert ring.status()["east-west"]["source_cluster"] == "east"
    ring.regent("channel", "heal", "east")
    ring.write(9, SURVIVORS)
    ring.check(SURVIVORS)


@pytest.mark.only_in_full
def test_a_ring_is_run_by_the_api(scene):
    ring = Ring(scene)
    api = Api(ring.group, alarms={"after": "1s", "lag": "3s"})
    ring.start()

    def ask(command, **body):
        return api.ask(ring.group.managers[0], f"/v1/channel/{command}", body)[0]

    with open(ring.file(cluster_timeout="2s", on_cluster_lost="ask")) as f:
        text = f.read()
    assert ask("add", file=text, dry_run=True) == 200 and not ring.status()
    assert ask("add", file=text) == 202
    ring.wait_whole()
    ring.start_writers()
    assert ask("heal", cluster="east") == 409

    def alarms():
        return {a["channel"]: a["text"] for a in api.ask(ring.group.managers[0], "/v1/alarm/list")[1]["alarms"]
                if a["cause"] == "channel"}

    ring.regent("maintenance", "on", "north", "north2", "--reason", "must not hide the channel")
    hold_back(ring, "west-north")
    wait_for("the channel raises an alarm", 30, lambda: "stopped by hand" in alarms().get("west-north", ""))
    metrics = api.plain(ring.group.wait_leader(), "/metrics")[1]
    assert 'regent_channel_healthy{cluster="north",channel="west-north"} 0' in metrics
    assert 'regent_channel_lag_seconds{cluster="west",channel="east-west"} ' in metrics
    on_link(ring, "west-north", "START")
    ring.begin("maintenance", "off", "north", "north2")
    ring.wait_whole()
    wait_for("it is resolved", 30, lambda: not alarms())

    lock = ring.master("north").connect(timeout=60).cursor()
    lock.execute(f"LOCK TABLES {TABLE} READ")
    wait_for("its lag raises one", 60, lambda: " s behind" in alarms().get("west-north", ""))
    lock.connection.close()

    rows = lose_east_with_north_behind(ring, "west-north")
    on_link(ring, "west-north", "START")
    ring.wait_states({"east": "silent"})
    assert ask("heal", cluster="east") == 202
    ring.wait_states(HEALED)
    ring.restart("east")
    ring.group.wait_cluster(lambda c: "regent channel return east" in c["text"], "east waits", name="east")
    assert ask("return", cluster="east", policy="merge") == 202
    ring.wait_states({"east": "in"}, 120)
    ring.wait_whole()
    assert rows <= ring.check()
    assert ask("remove", channel="north-east") == 202
    wait_for("the link is dropped", 30, lambda: not links_of(ring.master("east")))


@pytest.mark.only_in_full
@pytest.mark.parametrize("kind, words", [("ring.lost", ""), ("plan.begin", "link"), ("plan.step", "new source")])
def test_the_next_leader_continues_a_heal_and_a_return(scene, kind, words):
    ring = running(scene)

    def kill_leader_at(kind, words, fault):
        leader = ring.group.wait_leader()
        follow = Follow(ring.group, prefer=leader)
        wait_for("the events of the past", 10, follow.take)
        fault()
        wait_for(f"an event {kind}", 30, lambda: any(e["kind"] == kind and words in e["text"] for e in follow.take()),
                 0.001)
        leader.kill()
        leader.process.wait()
        follow.stop()
        ring.group.wait_leader()
        leader.start()

    kill_leader_at(kind, words, lambda: ring.kill("east"))
    ring.wait_states(HEALED)
    ring.check(SURVIVORS)
    ring.restart("east")
    command = [ring.group.poll_client() or binary("regent"), "--connect",
               ",".join(m.address for m in ring.group.managers), "channel", "return", "east", "--policy", "merge"]
    kill_leader_at(*(("ring.catching_up", "") if kind == "ring.lost" else (kind, words)),
                   lambda: scene.spawn("return", command, env=ring.group.environment()))
    finish(ring)


@pytest.mark.only_in_full
def test_check_names_each_fault_with_the_line_that_repairs_it(scene):
    ring = Ring(scene, ("east", "west"))
    ring.start()
    east, west = ring["east"], ring["west"]
    path = ring.file((("east", "west"), ("west", "east")))
    west.master.sql(f"CHANGE MASTER 'old' TO master_host='{east.master.host}', master_port={east.master.port}, "
                    f"master_user='{east.secrets['replication']}', {west.master.dialect.BY_GTID}, master_ssl=0, "
                    f"master_password='{east.secrets['replication_password']}'", "START SLAVE 'old'")
    west.backup.sql("SET GLOBAL auto_increment_increment = 1, GLOBAL auto_increment_offset = 1")
    expected = {("refusal", "channel_by_hand", "west1"), ("advice", "auto_increment", "west2")}
    if scene.flavour == "mariadb":
        east.backup.sql("STOP SLAVE", "SET GLOBAL gtid_ignore_duplicates = 0", "START SLAVE")
        west.backup.sql("SET GLOBAL gtid_domain_id = 1")
        expected |= {("refusal", "gtid_ignore_duplicates", "east2"), ("refusal", "gtid_domain_id", "west2")}
    wait_for("the old channel runs", 10, lambda: west.master.slave("old")["Slave_IO_Running"] == "Yes")
    for delay, words in ((9, "with a delay"), (0, "at the same GTID")):
        west.master.sql("STOP SLAVE 'old'", f"CHANGE MASTER 'old' TO master_delay={delay}", "START SLAVE 'old'")
        wait_for(words, 10, lambda: words in ring.regent("channel", "check", path, check=False)[1])

    code, out, _ = ring.regent("--json", "channel", "check", path, check=False)
    findings = json.loads(out)["findings"]
    assert (code, {(f["level"], f["point"], f["server"]) for f in findings}) == (5, expected)
    code, out, _ = ring.regent("channel", "add", path, "--anyway", check=False)
    assert code == 5 and "run there:" in out and ring.status() == {}
    for finding in findings:
        ring[finding["cluster"]].server(finding["server"]).type(finding["sql"])

    dry = ring.regent("channel", "add", path, "--dry-run")[1]
    assert "on west1 of west:" in dry and str(east.backup.port) in dry and links_of(west.master) == []
    ring.regent("channel", "add", path)
    assert ring.regent("channel", "add", path, check=False)[0] == 1
    assert "regent channel remove first" in ring.regent("cluster", "remove", "east", check=False)[2]
    shown = scene.write("shown.yaml", ring.regent("channel", "show", "east-west")[1].replace("acker", "master"))
    assert "advice" in ring.regent("channel", "apply", shown)[1]
    assert ring.status()["east-west"]["source_server"] == "east1"

    hold_back(ring, "east-west", "west-east")
    for n, cluster in enumerate((east, west)):
        cluster.master.sql(f"INSERT INTO {TABLE} VALUES ('both', 1, {n})")
    for channel in ("east-west", "west-east"):
        on_link(ring, channel, "START")
    status = ring.wait_states({"east-west": "broken", "west-east": "broken"})
    assert ring.group.status_now("west")["state"] == "degraded"
    for cluster, channel in ((east, "west-east"), (west, "east-west")):  # As docs/operate/channels.md says.
        cluster.master.sql("SET GLOBAL slave_exec_mode = 'IDEMPOTENT'")
        cluster.master.type(re.search(r"1062.*then (START .*) on", status[channel]["problem"], re.S)[1])
    wait_for("none is behind", 20, lambda: {c.get("behind", 0) for c in ring.status().values()} == {0})
    east.master.sql(f"DELETE FROM {TABLE}", f"INSERT INTO {TABLE} VALUES ('both', 1, 7)")
    assert ring.wait_equal() == {("both", 1, 7)}
    ring.wait_whole()
    (advice,) = wait_for("status reminds of the mode", 20,
                         lambda: [line for line in ring.group.status_now("west")["advice"] if "IDEMPOTENT" in line])
    west.master.type(advice.rpartition(": ")[2])
    ring.group.wait_cluster(lambda c: advice not in c["advice"], "that has ended", name="west")

    west.backup.sql("STOP SLAVE SQL_THREAD")
    assert "no server of west can send" in ring.wait_states({"west-east": "blocked"})["west-east"]["problem"]
    west.backup.sql("START SLAVE")
    if scene.flavour == "mariadb":
        west.backup.sql("SET GLOBAL gtid_domain_id = 9")
        ring.group.wait_cluster(lambda c: "west2: it has gtid_domain_id 9" in c["text"], "status warns", name="west")

    ring.regent("channel", "remove", "east-west")
    assert links_of(west.master) == [] and "east-west" not in ring.status()
    ring.group.stop()


@pytest.mark.mariadb_in_full
def test_settings_that_one_server_of_a_ring_has_lost(scene):
    ring = Ring(scene, ("east", "west"), 3)
    ring.start()
    ring.link([("east", "west"), ("west", "east")])
    east = ring["east"]
    domain = east.master.value("@@GLOBAL.gtid_domain_id")
    east.backup.sql("SET GLOBAL auto_increment_increment = 1, GLOBAL auto_increment_offset = 1")
    ring.group.wait_cluster(lambda c: "same keys" in " ".join(c["advice"]), "status advises", name="east")

    wrong = f"SET GLOBAL gtid_domain_id = {ring.master('west').value('@@GLOBAL.gtid_domain_id')}"
    east.backup.sql(wrong)
    ring.group.wait_cluster(lambda c: "gtid_domain_id" in c["text"], "status warns", name="east")
    code, _, err = ring.regent("switchover", "east", "--to", "east2", "--yes", check=False)
    assert code == 5 and "gtid_domain_id of a linked cluster" in err, err
    east.backup.sql(f"SET GLOBAL gtid_domain_id = {domain}")

    ring.master("west").sql("STOP SLAVE 'regent-east-west'", "SET default_master_connection = 'regent-east-west'",
                            "SET GLOBAL replicate_ignore_db = 'billing'", "START SLAVE 'regent-east-west'")
    ring.group.wait_cluster(lambda c: c["state"] != "ok" and "replicate_ignore_db=billing" in c["text"],
                            "the filter of the channel shows", name="west")


def test_a_request_copies_only_the_used_part_of_the_state(scene):
    """The whole state has 74 MB, and a leader that copies it is silent for so long that it may be replaced."""
    def peak_mb():
        return int(tail(f"/proc/{leader.process.pid}/status", 100).partition("VmHWM:")[2].split()[0]) / 1024

    group = Group(scene, has_priority=True)
    leader = group.start()
    before_mb = peak_mb()
    code, _, err = group.regent("channel", "remove", "east-west", check=False)
    assert code == 1 and "east-west" in err, err
    assert peak_mb() - before_mb < 30
    group.stop()
