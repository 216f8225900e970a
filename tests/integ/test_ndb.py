"""Channels between real NDB clusters of one management node, one data node and two SQL nodes: docs/operate/ndb.md.

`make test` runs the tests that are marked ndb; `make test-ndb` runs all.
"""
import json
import os
import pathlib
import re
import shutil
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from jepsen.stage.ndb_ring import TRIANGLE, NdbRing
from jepsen.stage.outside import Api
from jepsen.stage.ring import MESH, RING, TABLE
from jepsen.stage.scene import binary, wait_for

pytestmark = pytest.mark.ndb_in_full

SURVIVORS = ("west", "north")
DIRECT = "ndb_log_apply_status=OFF"
PAIR = (("east", "west"), ("west", "east"))
# The SQL nodes A to G of the figure in MySQL's manual: A -> F, B -> C, E -> G.
FIGURE = {"east-north": ("east1", "north1"), "east-west": ("east2", "west1"), "west-north": ("west2", "north2")}


@pytest.fixture(autouse=True)
def no_manager_crashes(scene):
    """The two others would hide it."""
    yield
    assert [child.name for child in scene.children if re.fullmatch(r"m\d", child.name)
            and child.poll() not in (None, -9)] == []


def running(scene, arrows=RING, options="", **keys):
    ring = NdbRing(scene, list(dict.fromkeys(name for arrow in arrows for name in arrow)), options)
    ring.start()
    ring.link(arrows, **{"cluster_timeout": "2s", **keys})
    ring.start_writers()
    return ring


def hold_back(ring, channel):
    ring.ends(channel)[1].sql("STOP REPLICA IO_THREAD")


def lose_east_with_one_behind(ring, behind, ahead):
    """Returns the rows of east that only 'ahead' has."""
    hold_back(ring, f"east-{behind}")
    rows = ring.epochs("east", 30)
    wait_for(f"{ahead} has the rows", 60, lambda: ring.has(ahead, rows))
    assert not rows & ring.rows(ring.master(behind))
    ring.kill("east")
    return rows


def of(owner, rows):
    return {row for row in rows if row[0].split("-")[0] == owner}


def wait_same(ring, owner, names):
    """Until these clusters have the same rows of that owner. Its writer is paused meanwhile."""
    ring.writers[owner].is_paused = True
    wait_for(f"{names} have the same rows of {owner}", 60,
             lambda: len({frozenset(of(owner, ring.rows(ring.master(name)))) for name in names}) == 1, 0.1)
    ring.writers[owner].is_paused = False


def wait_quiet(ring, names):
    """No update circulates: the binary logs stop growing."""
    def sizes():
        return [server.sql("DO SLEEP(0.1)", "SHOW BINARY LOG STATUS")[0] for server in ring.servers(names)]

    ring.stop_writers()
    wait_for("the binary logs stop growing", 30, lambda: sizes() == sizes())


def wait_moved(ring, channel, end, away_from):
    def look():
        seen = (ring.status() or {}).get(channel, {})
        return seen.get("state") == "ok" and seen[end] != away_from.name

    wait_for(f"{channel} leaves {away_from.name}", 60, look, 0.05)


def wait_problem(ring, channel, state, pattern):
    def look():
        seen = (ring.status() or {}).get(channel, {})
        return seen.get("state") == state and re.search(pattern, seen["problem"])

    return wait_for(f"{channel} is {state}: {pattern}", 90, look, 0.05)


def findings(ring, path, *options):
    code, out, _ = ring.regent("--json", "channel", "check", path, *options, check=False)
    return code, {(f["level"], f["point"], f["server"]): f for f in json.loads(out)["findings"]}


# --- a cluster is lost ---

def test_the_procedure_of_the_manual_loses_rows(scene):
    """Without Regent: the position is the newest epoch of the cluster that is ahead, not of the one that is behind."""
    ring = NdbRing(scene, options=DIRECT)
    ring.start_servers()
    secrets, west1, north1 = ring["east"].secrets, ring["west"].servers[0], ring["north"].servers[0]

    def point(sink, source, file, position):
        sink.sql("STOP REPLICA", f"CHANGE REPLICATION SOURCE TO SOURCE_HOST='{source.host}', SOURCE_PORT={source.port},"
                 f" SOURCE_USER='{secrets['replication']}', SOURCE_PASSWORD='{secrets['replication_password']}',"
                 f" GET_SOURCE_PUBLIC_KEY=1, SOURCE_LOG_FILE='{file}', SOURCE_LOG_POS={position}", "START REPLICA")

    point(north1, ring["east"].servers[0], "binlog.000001", 4)
    point(west1, ring["east"].servers[1], "binlog.000001", 4)
    ring.create_table("east", SURVIVORS)
    north1.sql("STOP REPLICA")
    rows = set()
    for _ in range(3):
        rows |= ring.epochs("east", 1)
        wait_for("west has logged the row", 60, lambda: west1.value(
            "SUM(inserts) FROM mysql.ndb_binlog_index WHERE orig_server_id = 12") == len(rows))
    ring.kill("east")

    place = west1.sql("SELECT @latest:=MAX(epoch) FROM mysql.ndb_apply_status WHERE server_id=12",
                      "SELECT SUBSTRING_INDEX(File, '/', -1) AS file, Position FROM mysql.ndb_binlog_index "
                      "WHERE orig_epoch >= @latest AND orig_server_id = 12 ORDER BY epoch ASC LIMIT 1")[0]
    point(north1, west1, place["file"], place["Position"])
    last = ring.epochs("west", 1)
    wait_for("north is at the end of west's log", 60, lambda: ring.has("north", last))
    assert len(rows - ring.rows(north1)) == 2 and north1.slave()["Last_Errno"] == 0


@pytest.mark.ndb
def test_the_cluster_that_is_behind_catches_up_and_the_lost_one_returns(scene):
    """The same loss under Regent. West knows east by another SQL node than north does."""
    ring = running(scene, TRIANGLE, DIRECT, ends=FIGURE)
    assert {name: tuple(s.name for s in ring.ends(name)) for name in FIGURE} == FIGURE
    ignored = {s.name: s.slave()["Replicate_Ignore_Server_Ids"] for s in ring["north"].servers}
    assert ignored == {"north1": "21, 22, 31, 32", "north2": "11, 12, 31, 32"}

    rows = lose_east_with_one_behind(ring, "north", "west")
    ring.wait_states({"east": "lost"})
    wait_for("north has the rows", 60, lambda: ring.has("north", rows))
    ring.wait_states({"east-west": "cut", "east-north": "cut", "west-north": "ok"})
    ring.write(6, SURVIVORS)
    wait_same(ring, "east", SURVIVORS)
    wait_same(ring, "west", SURVIVORS)
    assert not of("north", ring.rows(ring.master("west")))

    # A row of east is changed where the applications now are. Its return must not bring the old value back.
    changed = sorted(rows)[0]
    ring.master("west").sql(f"UPDATE {TABLE} SET changes = 7 WHERE owner = '{changed[0]}' AND id = {changed[1]}")
    wait_for("north has the change", 60, lambda: ring.has("north", {(*changed[:2], 7)}))
    ring.writers["east"].stop()
    ring.restart("east")
    wait_for("the leader reads east again", 60,
             lambda: "held out of its ring" in ring.regent("channel", "return", "east", check=False)[2], 0.5)
    code, out, err = ring.regent("channel", "return", "east", check=False)
    assert code == 5 and "held out of its ring" in err and "--policy merge" in err
    assert "undoes no rows in NDB" in ring.regent("channel", "return", "east", "--policy", "discard", check=False)[2]
    ring.take_back("east")
    ring.wait_whole()
    new = ring.epochs("east", 3)
    wait_for("both have its new rows", 60, lambda: ring.has("west", new) and ring.has("north", new))
    wait_same(ring, "east", SURVIVORS)
    assert ring.has("north", {(*changed[:2], 7)})


def test_the_other_direction_needs_a_channel_that_is_not_declared(scene):
    """North is ahead, and cannot send the rows of east without its own."""
    ring = running(scene, TRIANGLE, DIRECT)
    rows = lose_east_with_one_behind(ring, "west", "north")
    wait_problem(ring, "east-west", "blocked", "may also repeat statements.*regent channel heal east --anyway")
    assert "repeats the statements" in ring.regent("channel", "heal", "east", "--anyway", "--dry-run")[1]
    assert not rows & ring.rows(ring.master("west"))
    ring.begin("channel", "heal", "east", "--anyway")
    wait_for("west has the rows", 60, lambda: ring.has("west", rows))
    ring.wait_states({"east-west": "cut", "west-north": "ok"})
    wait_same(ring, "east", SURVIVORS)
    later = ring.epochs("north", 2)
    wait_quiet(ring, SURVIVORS)
    assert not later & ring.rows(ring.master("west")) and all(not s.slave() for s in ring["west"].servers)


def test_the_other_direction_needs_no_operator_when_the_donor_has_written_nothing(scene):
    ring = NdbRing(scene, options=DIRECT)
    ring.start()
    ring.link(TRIANGLE, cluster_timeout="2s")
    spread(ring, ["east"], SURVIVORS)  # Else north may write a pulse behind CREATE TABLE, which is a row of its own.
    ring.wait_whole()
    first = ring.epochs("east", 1)  # Behind the pulses with which north's channels began.
    wait_for("both have the row", 60, lambda: ring.has("west", first) and ring.has("north", first))
    rows = lose_east_with_one_behind(ring, "west", "north")
    wait_for("west has the rows", 60, lambda: ring.has("west", rows))
    ring.wait_states({"east-west": "cut", "west-north": "ok"})


def test_the_middle_cluster_is_lost_then_the_last_one(scene):
    ring = running(scene, TRIANGLE, DIRECT)
    ring.kill("west")
    ring.wait_states({"west": "lost", "west-north": "cut", "east-north": "ok"})
    ring.write(6, ["east"])
    wait_same(ring, "east", ("east", "north"))
    ring.writers["west"].stop()
    ring.restart("west")
    ring.take_back("west")
    wait_same(ring, "east", ("east", "west", "north"))

    # Else north would return from a checkpoint before the gap of west, and rightly stop there.
    passed = ring.master("north").binlog_epochs()["latest_epoch"] >> 32
    wait_for("north has written a checkpoint", 30,
             lambda: ring.master("north").binlog_epochs()["latest_epoch"] >> 32 > passed + 2)
    ring.kill("north")  # No cluster reads it, so there is nothing to heal.
    ring.group.wait_cluster(lambda c: c["state"] == "down", "north is down", 30, "north")
    ring.write(6, ["east"])
    rows = ring.epochs("west", 3)
    ring.restart("north")
    ring.wait_whole()
    wait_same(ring, "east", ("east", "west", "north"))
    wait_for("north has the rows of west", 60, lambda: ring.has("north", rows))


def fill_relay_log(ring):
    """Returns rows of east that west has received, and not applied."""
    source, sink = ring.ends("east-west")
    sink.sql("STOP REPLICA SQL_THREAD")
    rows = ring.epochs("east", 20)
    wait_for("east has logged them", 30, lambda: source.value("SUM(inserts) FROM mysql.ndb_binlog_index") > 0
             and source.binlog_epochs()["latest_handled_binlog_epoch"] >= int(ring.master("east").status(
                 "Ndb_last_commit_epoch_server")))
    end = source.sql("SHOW BINARY LOG STATUS")[0]["Position"]
    wait_for("west has received them", 30, lambda: sink.slave()["Read_Master_Log_Pos"] >= end)
    return rows


def test_a_move_to_a_source_that_sends_nothing_keeps_what_was_received(scene):
    """So a dying cluster looks for a moment: one SQL node is down, and the other still answers."""
    ring = running(scene, PAIR[:1], cluster_timeout="5m")
    rows = fill_relay_log(ring)
    for server in ring["east"].servers:
        server.sql("ALTER USER 'regent-replication'@'%' ACCOUNT LOCK", logged=False)
    ring.ends("east-west")[0].kill()
    wait_for("west has the rows", 60, lambda: ring.has("west", rows), 0.1)


def test_a_ring_closes_around_a_cluster_whose_data_nodes_are_lost(scene):
    """Its SQL nodes run, and their heartbeats reach west. West has rows of east in its relay log only."""
    ring = running(scene)
    usual = ring.ends("north-east")[0]
    rows = fill_relay_log(ring)
    ring["east"].kill_node("data")
    east = ring.group.wait_cluster(lambda c: c["state"] == "down", "east is down", 30, "east")
    assert {s["health"] for s in east["servers"]} == {"no-data-nodes"}
    ring.wait_states({"east": "lost", "east-west": "detour", "west-north": "ok", "north-east": "cut"})
    ring.write(6, SURVIVORS)
    assert rows <= ring.check(SURVIVORS)
    assert all(not server.slave() for server in ring["east"].servers)
    assert ring.ends("east-west")[0] is usual  # Its log now has echoes, at which the applier of east would stop.

    ring.writers["east"].stop()
    ring.restart("east")
    ring.take_back("east")
    ring.wait_whole()
    assert ring.ends("north-east")[0] is not usual
    ring.write(6, SURVIVORS)
    for owner in SURVIVORS:
        wait_same(ring, owner, list(ring.clusters))
    new = ring.epochs("east", 2)
    wait_for("north has the new rows of east", 60, lambda: ring.has("north", new))
    wait_quiet(ring, None)


@pytest.mark.parametrize("at", ["ring.lost", "it lacks updates of a lost cluster"], ids=["lost", "catch-up"])
def test_a_mesh_heals_while_the_leader_dies(scene, at):
    ring = running(scene, MESH, DIRECT)
    ring.check()
    rows = lose_east_with_one_behind(ring, "north", "west")
    wait_for(at, 60, lambda: any(at in event["kind"] + event["text"] for event in ring.group.events()), 0)
    ring.group.wait_leader().kill()
    ring.wait_states({"east": "lost", "east-west": "cut", "east-north": "cut"})
    wait_for("north has the rows", 60, lambda: ring.has("north", rows))
    ring.wait_states({"west-north": "ok", "north-west": "ok"})
    ring.write(6, SURVIVORS)
    assert rows <= ring.check(SURVIVORS)
    wait_quiet(ring, SURVIVORS)


def test_a_stopped_applier_keeps_the_last_copy(scene):
    ring = running(scene, PAIR)
    sink = ring.ends("east-west")[1]
    ring.master("east").sql("CREATE TABLE shop.more (id INT PRIMARY KEY) ENGINE=NDB", logged=False)
    sink.sql("CREATE TABLE shop.more (id DATE PRIMARY KEY) ENGINE=NDB", logged=False)
    ring.master("east").sql("INSERT INTO shop.more VALUES (1)")
    wait_problem(ring, "east-west", "broken", "cannot be converted")
    ring.kill("east")
    ring.wait_states({"east": "lost"})
    wait_problem(ring, "east-west", "blocked", "last copy")
    sink.sql("DROP TABLE shop.more", "CREATE TABLE shop.more (id INT PRIMARY KEY) ENGINE=NDB",
             "START REPLICA SQL_THREAD", logged=False)
    ring.wait_states({"east-west": "cut"})
    assert sink.value("COUNT(*) FROM shop.more") == 1


def idle(scene, arrows=RING, options="", sql_nodes_n=2, **keys):
    """Without writers."""
    ring = NdbRing(scene, list(dict.fromkeys(name for arrow in arrows for name in arrow)), options, epoch_ms=100)
    for cluster in ring.clusters.values():
        del cluster.servers[sql_nodes_n:]
    ring.start()
    ring.link(arrows, **{"cluster_timeout": "4s", **keys})
    return ring


def spread(ring, writers, readers):
    rows = set().union(*(ring.epochs(name, 2) for name in writers))
    wait_for(f"{readers} have the rows of {writers}", 120, lambda: all(ring.has(name, rows) for name in readers), 0.2)
    return rows


def logged_n(server, word):
    """So often its cluster has executed such a statement."""
    return sum(word in event["Info"] for log in server.sql("SHOW BINARY LOGS")
               for event in server.sql(f"SHOW BINLOG EVENTS IN '{log['Log_name']}'"))


def lose_east(ring):
    """It keeps all its rows."""
    passed = ring.master("east").binlog_epochs()["latest_epoch"] >> 32
    wait_for("east has written a checkpoint", 60,
             lambda: ring.master("east").binlog_epochs()["latest_epoch"] >> 32 > passed + 2, 0.2)
    ring.kill("east")
    ring.wait_states({"east": "lost"})


@pytest.mark.parametrize("sql_nodes_n", [1, 2])
def test_a_return_passes_echoes_and_repeats_no_statement(scene, sql_nodes_n):
    """West has read each SQL node of north, so that each log has echoes. The survivors write all the time."""
    ring = idle(scene, sql_nodes_n=sql_nodes_n)
    lose_east(ring)
    ring.wait_states({"east-west": "detour"})
    spread(ring, SURVIVORS, SURVIVORS)
    ring.master("north").sql(f"TRUNCATE TABLE {TABLE}")
    rows = spread(ring, ["north"], SURVIVORS) | spread(ring, ["west"], SURVIVORS)
    if sql_nodes_n == 2:
        ring.ends("east-west")[0].stop()
        rows |= spread(ring, SURVIVORS, SURVIVORS) | spread(ring, SURVIVORS, SURVIVORS)
        ring.restart("north")
    ring.restart("east")
    ring.start_writers(SURVIVORS)
    ring.take_back("east")
    ring.wait_whole()
    assert rows | spread(ring, ["east"], SURVIVORS) <= ring.check()
    assert [logged_n(ring.master(name), "TRUNCATE") for name in ring.clusters] == [1, 1, 1]
    assert any("logged twice" in event["text"] for event in ring.group.events())
    wait_quiet(ring, None)


def test_a_catch_up_that_would_repeat_a_statement_waits_for_an_operator(scene):
    ring = idle(scene, TRIANGLE, DIRECT)
    ring.master("west").sql("CREATE TABLE shop.more (id INT PRIMARY KEY) ENGINE=NDB")
    spread(ring, ["east"], SURVIVORS)
    hold_back(ring, "east-north")
    rows = spread(ring, ["east"], ["west"])
    ring.master("west").sql("TRUNCATE TABLE shop.more")
    spread(ring, ["west"], SURVIVORS)
    ring.master("north").sql("INSERT INTO shop.more VALUES (1)")
    ring.kill("east")
    wait_problem(ring, "east-north", "blocked", r"TRUNCATE TABLE shop.more.*regent channel heal east --anyway")
    spread(ring, ["west"], SURVIVORS)
    assert ring.master("north").value("COUNT(*) FROM shop.more") == 1 and not ring.has("north", rows)
    code, _, err = ring.regent("channel", "replace", "east", "--from", "west", "--dir", ring["west"].directory,
                               "--credentials", ring["west"].admin_file, check=False)
    assert code == 5 and "north would never get the rows" in err, err
    ring.begin("channel", "heal", "east", "--anyway")
    wait_for("north has the rows", 60, lambda: ring.has("north", rows), 0.2)


def test_a_cluster_that_returns_during_its_replacement_keeps_its_tables(scene, tmp_path, monkeypatch):
    ring = running(scene, PAIR)
    ring.stop_writers()
    rows = spread(ring, ["east"], ["west"])
    lose_east(ring)
    ring.restart("east")
    wait_for("its link is dropped", 90, lambda: not any(server.slave() for server in ring["east"].servers), 0.2)
    wait_for("east could return", 90, lambda: ring.regent(
        "channel", "return", "east", "--policy", "merge", "--dry-run", check=False)[0] == 0, 0.2)

    # Another operator takes it back while the backups run.
    regent = f"'{binary('regent')}' --connect {ring.group.managers[0].address}"
    real, tools = pathlib.Path(os.environ["NDB_HOME"], "bin"), tmp_path / "bin"
    tools.mkdir()
    (tools / "ndb_restore").symlink_to(real / "ndb_restore")
    (tools / "ndb_mgm").write_text(f"""#!/bin/sh
case "$*" in *BACKUP*) {regent} channel return east --policy merge >/dev/null 2>&1 ;; esac
exec '{real}/ndb_mgm' "$@"
""")
    (tools / "ndb_mgm").chmod(0o755)
    with monkeypatch.context() as patch:
        patch.setenv("NDB_HOME", str(tmp_path))
        code, _, err = ring.regent("channel", "replace", "east", "--from", "west", "--dir", ring["west"].directory,
                                   "--credentials", ring["west"].admin_file, "--accept-loss", check=False)
    assert code == 5 and "is not lost to its ring" in err, err
    ring.wait_whole()
    assert rows | spread(ring, ["west"], ["east"]) <= ring.check()


def test_a_cluster_is_not_replaced_while_its_reader_cannot_be_read(scene, tmp_path, monkeypatch):
    """The state `unknown` may hide `blocked`."""
    ring = idle(scene, PAIR, sql_nodes_n=1)
    rows, west = spread(ring, ["east"], ["west"]), ring.master("west")
    lose_east(ring)
    ring.restart("east")
    wait_for("its link is dropped", 90, lambda: not ring.master("east").slave(), 0.2)

    def replace(*options):
        code, _, err = ring.regent("channel", "replace", "east", "--from", "west", "--dir", ring["west"].directory,
                                   "--credentials", ring["west"].admin_file, *options, check=False)
        return code, "west would never get the rows" in err

    def lock_out_probes():
        west.sql("ALTER USER regent ACCOUNT LOCK", logged=False)
        for session in west.sql("SELECT ID FROM information_schema.PROCESSLIST WHERE USER = 'regent'"):
            west.sql(f"KILL {session['ID']}")
        ring.wait_states({"east-west": "unknown"})

    lock_out_probes()
    at_first = replace("--dry-run")
    assert replace("--dry-run", "--accept-loss") == (0, False)
    west.sql("ALTER USER regent ACCOUNT UNLOCK", logged=False)
    ring.wait_states({"east-west": "cut"}, 90)

    real, tools = pathlib.Path(os.environ["NDB_HOME"], "bin"), tmp_path / "bin"
    tools.mkdir()
    (tools / "ndb_restore").symlink_to(real / "ndb_restore")
    (tools / "ndb_mgm").write_text(f"""#!/bin/sh
case "$*" in *BACKUP*) touch '{tmp_path}/begun'; until [ -e '{tmp_path}/go' ]; do sleep 0.1; done ;; esac
exec '{real}/ndb_mgm' "$@"
""")
    (tools / "ndb_mgm").chmod(0o755)
    with monkeypatch.context() as patch, ThreadPoolExecutor() as pool:
        patch.setenv("NDB_HOME", str(tmp_path))
        during_backup = pool.submit(replace)
        try:
            wait_for("the backup begins", 30, (tmp_path / "begun").exists, 0.1)
            lock_out_probes()
        finally:
            (tmp_path / "go").touch()
    assert (at_first, during_backup.result()) == ((5, True), (5, True))
    assert ring.has("east", rows)


def test_a_seeded_ring_closes_and_a_cluster_is_replaced(scene):
    ring = NdbRing(scene, epoch_ms=100)
    for cluster in ring.clusters.values():
        del cluster.servers[1:]
    ring.start()
    ring.create_table("east")
    rows = ring.epochs("east", 2)
    for source, sink in RING:
        if sink != "east":
            ring.seed(sink, source)
        ring.begin("channel", "add", ring.file([(source, sink)], cluster_timeout="4s"))
        rows |= spread(ring, ["east"], [sink])
    ring.wait_whole()
    rows |= spread(ring, ring.clusters, ring.clusters)
    assert not any("epochs twice" in event["text"] for event in ring.group.events())

    def replace(*options, source="north"):
        return ring.regent("channel", "replace", "east", "--from", source, "--dir", ring[source].directory,
                           "--credentials", ring[source].admin_file, *options, check=False)

    assert "is not lost to its ring" in replace()[2] and "a cluster that it reads" in replace(source="west")[2]
    hold_back(ring, "east-west")
    unsent = ring.epochs("east", 7)
    lose_east(ring)
    ring.restart("east")
    wait_for("its link is dropped", 60, lambda: not ring.master("east").slave(), 0.2)
    code, out, err = replace()
    assert code == 5 and f"east1 has logged {len(unsent)} row changes that north lacks" in out, err
    assert replace("--accept-loss", "--dry-run")[0] == 0 and ring.has("east", unsent)
    with ThreadPoolExecutor() as pool:  # An application comes back during the backups.
        late = pool.submit(replace, "--accept-loss")
        while not late.done():
            unsent |= ring.epochs("east", 1)
    code, _, err = late.result()
    assert code == 5 and "more row changes since they were counted" in err and ring.has("east", unsent), err
    ring.start_writers(SURVIVORS)
    code, out, err = replace("--accept-loss")
    assert code in (0, 4), err
    saved = re.search(r"saved as (BACKUP-\d+)", out)[1]
    copied = max(pathlib.Path(ring["north"].directory).rglob("BACKUP-*.ctl")).name.split("-")[1].split(".")[0]
    assert any(min(unsent)[0].encode() in part.read_bytes()
               for part in pathlib.Path(ring["east"].directory).rglob(f"{saved}-*.Data"))
    ring.wait_whole()
    rows |= spread(ring, ["east"], SURVIVORS)
    assert rows == ring.check() & (rows | unsent)

    # Its data nodes lose all, and count their epochs from the beginning.
    lose_east(ring)
    shutil.rmtree(pathlib.Path(ring["east"].directory, "ndb_2_fs"))
    ring.restart("east")
    ring.master("east").sql(f"CREATE USER admin IDENTIFIED BY '{ring['east'].secrets['writer_password']}'",
                            "GRANT ALL ON *.* TO admin", logged=False)  # With NDB_STORED_USER it was lost too.
    wait_for("its link is dropped", 60, lambda: not ring.master("east").slave(), 0.2)
    assert "regent channel replace east" in ring.regent("channel", "return", "east", check=False)[2]
    code, _, err = replace("--accept-loss", "--backup", copied)  # That of the first replacement.
    assert code == 1 and f"backup {copied}, which is older than the last rows that north has of it" in err, err
    code, _, err = replace("--accept-loss")
    assert code in (0, 4), err
    ring.wait_whole()
    assert rows | spread(ring, ["east"], SURVIVORS) <= ring.check()


# --- an SQL node or a link is lost ---

def test_a_channel_that_moves_right_behind_a_statement_does_not_repeat_it(scene):
    ring = idle(scene, PAIR[:1], cluster_timeout="5m")
    ring.regent("cluster", "pause", "east")  # So no pulse follows a statement.

    def truncate():
        spread(ring, ["east"], ["west"])
        ring.master("east").sql("CREATE TABLE shop.more (id INT PRIMARY KEY) ENGINE=NDB", "DROP TABLE shop.more",
                                f"TRUNCATE TABLE {TABLE}")
        wait_for("west has emptied the table", 60, lambda: not ring.rows(ring.master("west")), 0.2)
        return ring.epochs("west", 2)

    for end, key in ((0, "source_server"), (1, "sink_server")):
        own, lost = truncate(), ring.ends("east-west")[end]
        lost.kill()
        wait_moved(ring, "east-west", key, lost)
        assert own | spread(ring, ["east"], ["west"]) == ring.rows(ring.master("west"))

    # The next sink was down when the statements ran, so its log cannot tell.
    own, lost = truncate(), ring.ends("east-west")[1]
    ring.restart("west")
    lost.kill()
    advice = wait_problem(ring, "east-west", "blocked", r"may repeat a statement.* run on (\w+): (.*)N\)")
    ring["west"].server(advice[1]).type(advice[2] + "3)")
    assert own | spread(ring, ["east"], ["west"]) == ring.rows(ring.master("west"))


def test_an_sql_node_goes_into_maintenance_and_another_one_is_removed(scene):
    ring = idle(scene, PAIR, cluster_timeout="5m")
    ring.start_writers(["west"])
    first = ring.ends("east-west")[0]
    second = next(server for server in ring["east"].servers if server is not first)
    for name, step in ((first.name, "move to other SQL nodes"), ("east", "no channel into it is moved")):
        assert step in ring.regent("maintenance", "on", name, "--reason", "kernel", "--dry-run")[1]
    ring.regent("maintenance", "on", first.name, "--reason", "kernel")
    assert first.name not in {ring.status()[name][end] for name in ("east-west", "west-east")
                              for end in ("source_server", "sink_server")}
    ring.wait_states({"east-west": "ok", "west-east": "ok"})
    assert ring.ends("east-west")[0] is second and ring.ends("west-east")[1] is second and not first.slave()
    for words in (f"maintenance on {second.name} --reason kernel", f"server remove east {second.name} --yes"):
        code, _, err = ring.regent(*words.split(), check=False)
        assert code == 5 and "no other SQL node is in service" in err
    first.stop()
    rows = spread(ring, ["east"], ["west"])
    assert re.search(rf"{first.name} .* maintenance", ring.regent("status", "east", check=False)[1])
    ring.restart("east")
    ring.regent("maintenance", "off", first.name)

    ring.regent("server", "remove", "east", second.name, "--yes")
    assert not second.slave() and second.name not in ring.regent("cluster", "show", "east")[1]
    second.stop()
    ring["east"].servers.remove(second)
    ring.regent("maintenance", "on", "east", "--reason", "all")
    ring.regent("maintenance", "off", "east")
    ring.wait_whole()
    assert first.slave()["Replicate_Ignore_Server_Ids"] == "11, 12"
    assert rows | spread(ring, ["east"], ["west"]) <= ring.check()

    first.sql("STOP REPLICA")
    first.sql("SET GLOBAL binlog_format = STATEMENT, GLOBAL ndb_log_transaction_compression = ON, "
              "GLOBAL ndb_allow_copying_alter_table = OFF")
    wait_for("the check knows the settings", 30, lambda: {
        point for level, point, _ in findings(ring, ring.file(PAIR))[1] if level == "refusal"} == {
        "binlog_format", "ndb_log_transaction_compression", "ndb_allow_copying_alter_table"}, 0.5)


def test_two_clusters_without_log_replica_updates_lose_sources_and_sinks(scene):
    ring = running(scene, PAIR, "log_replica_updates=OFF\nndb_log_orig=OFF\n" + DIRECT, cluster_timeout="1m")
    for end, key in ((0, "source_server"), (1, "sink_server")):
        lost = ring.ends("east-west")[end]
        lost.kill()
        wait_moved(ring, "east-west", key, lost)
        ring.write(6)
        ring.restart(lost.name[:-1])
        ring.wait_whole()
        ring.check()
    wait_for("the returned sink has dropped its link", 30,
             lambda: [bool(server.slave()) for server in ring["west"].servers].count(True) == 1)

    ring["east"].kill_node("management")
    east = ring.group.wait_cluster(lambda c: c["state"] == "degraded", "east is degraded", 60, "east")
    assert {node["name"]: node["health"] for node in east["nodes"]} == {"east-mgm": "down", "east-data": "ok"}
    assert re.search(r"east-mgm +127.0.0.1:\d+ +management +down", ring.regent("status", "east")[1])
    for words in ("failover east --yes", "switchover east --yes", "server rename east east1 other"):
        code, _, err = ring.regent(*words.split(), check=False)
        assert code == 1 and "is an NDB cluster" in err
    kinds = {plan["kind"] for plan in json.loads(ring.regent("--json", "plan", "list")[1])["plans"]}
    assert kinds == {"enlist", "route"}


def test_a_link_fails_and_a_log_is_purged(scene):
    ring = running(scene, PAIR[:1])
    first, sink = ring.ends("east-west")
    first.sql("ALTER USER 'regent-replication'@'%' ACCOUNT LOCK", logged=False)
    first.sql(f"KILL {first.value('''ID FROM information_schema.PROCESSLIST WHERE COMMAND = 'Binlog Dump' ''')}")
    wait_moved(ring, "east-west", "source_server", first)
    wait_same(ring, "east", ("east", "west"))
    first.sql("ALTER USER 'regent-replication'@'%' ACCOUNT UNLOCK", logged=False)

    second, sink = ring.ends("east-west")
    hold_back(ring, "east-west")
    rows = ring.epochs("east", 10)
    wait_for("the log is purged", 30, lambda: second.sql("FLUSH BINARY LOGS", "PURGE BINARY LOGS BEFORE NOW()", "SHOW "
             "BINARY LOGS")[0]["Log_name"] != "binlog.000001", 0.5)
    sink.sql("START REPLICA")
    wait_moved(ring, "east-west", "source_server", second)
    wait_for("west has the rows", 60, lambda: ring.has("west", rows))
    wait_same(ring, "east", ("east", "west"))


def test_gaps_are_bridged_by_the_other_sql_node_or_reported(scene):
    ring = NdbRing(scene, ("east", "west"))
    ring.start()
    ring.link(PAIR[:1], cluster_timeout="5m")

    def restart(server, writes):
        server.stop()
        rows = ring.epochs("east", 3) if writes else set()
        ring.restart("east")
        return rows

    # Each log has a gap, and the other one has those rows.
    sink = ring.ends("east-west")[1]
    ring.regent("cluster", "pause", "west")
    hold_back(ring, "east-west")
    rows = set()
    for server in ring["east"].servers:
        rows |= restart(server, True) | ring.epochs("east", 3)
    sink.sql("START REPLICA")
    ring.regent("cluster", "resume", "west")
    wait_for("west has the rows", 90, lambda: ring.has("west", rows))
    ring.wait_whole()

    # An idle cluster: only the pulse lets a reader pass.
    for server in ring["east"].servers:
        restart(server, False)
        wait_for("west has an epoch from after the restart", 90, lambda server=server: server.value(
            f"COUNT(*) FROM mysql.ndb_binlog_index WHERE File LIKE '%{server.sql('SHOW BINARY LOG STATUS')[0]['File']}'"
            f" AND epoch <= {sink.value('MAX(epoch) FROM mysql.ndb_apply_status WHERE server_id IN (11, 12)')}"))
        ring.wait_whole()

    # Both at once: no log can prove that nothing was written.
    late, early = ring["east"].servers
    for server in (late, early):
        server.stop()
    early.start()
    early.wait_ready()
    rows, seen_n = ring.epochs("east", 3), len(ring.group.events())
    ring.restart("east")
    wait_for("both are tried", 90, lambda: any("reads east1" in e["text"] for e in ring.group.events()[seen_n:]), 0.1)
    advice = wait_problem(ring, "east-west", "blocked", r"east2 the shortest.* run on (\w+): (.*)")
    assert not rows & ring.rows(sink)
    ring["west"].server(advice[1]).type(advice[2])
    wait_for("west has the rows", 60, lambda: ring.has("west", rows))
    ring.wait_whole()


def test_a_skip_that_was_left_over_costs_no_epoch(scene):
    """The advice for a gap is followed when the link runs again. The server keeps that number for its next start."""
    ring = NdbRing(scene, ("east", "west"))
    ring.start()
    ring.link(PAIR[:1])
    source, sink = ring.ends("east-west")
    first = ring.epochs("east", 1)
    wait_for("west has the row", 60, lambda: ring.has("west", first))
    sink.sql("SET GLOBAL sql_replica_skip_counter = 1", "START REPLICA")
    hold_back(ring, "east-west")
    rows = ring.epochs("east", 3)
    source.kill()
    wait_moved(ring, "east-west", "source_server", source)
    later = ring.epochs("east", 1)
    wait_for("west has the next row", 60, lambda: ring.has("west", later))
    assert rows - ring.rows(sink) == set()


def test_a_channel_that_moves_does_not_swap_two_tables_back(scene):
    ring = NdbRing(scene, ("east", "west"))
    ring.start()
    ring.link(PAIR[:1])
    source, sink = ring.ends("east-west")
    source.sql(f"CREATE TABLE shop.other LIKE {TABLE}")
    rows = ring.epochs("east", 1)
    wait_for("west has the row", 60, lambda: ring.has("west", rows))
    source.sql(f"RENAME TABLE {TABLE} TO shop.aside, shop.other TO {TABLE}, shop.aside TO shop.other")
    swapped = source.sql("SHOW BINARY LOG STATUS")[0]["Position"]
    wait_for("west has an epoch behind the statement", 60, lambda: sink.value(
        f"end_pos FROM mysql.ndb_apply_status WHERE server_id = {source.server_id}") > swapped, 0.1)
    source.kill()
    wait_moved(ring, "east-west", "source_server", source)
    later = ring.epochs("east", 1)
    wait_for("west has the next row", 60, lambda: ring.has("west", later))
    assert ring.rows(sink) == later and sink.value("COUNT(*) FROM shop.other") == len(rows)


def test_a_sink_that_the_data_nodes_still_serve_is_not_replaced(scene):
    ring = running(scene, PAIR[:1])
    sink = ring.ends("east-west")[1]
    sink.freeze()
    wait_problem(ring, "east-west", "blocked", "may still apply")
    wait_moved(ring, "east-west", "sink_server", sink)  # The data nodes miss its heartbeats.
    ring.write(6, ["east"])
    sink.thaw()
    # It does not find its data nodes again, and STOP REPLICA waits a minute or more for a worker that wants them.
    wait_for("its link is being stopped", 60, lambda: not sink.slave() or sink.sql(
        "SELECT 1 FROM information_schema.PROCESSLIST WHERE INFO LIKE 'STOP REPLICA FOR%'"))
    assert sink.slave().get("Slave_IO_Running", "No") == "No"
    sink.kill()
    sink.process.wait()
    ring.restart("west")
    wait_for("its link is dropped", 90, lambda: not sink.slave())
    wait_same(ring, "east", ("east", "west"))


# --- check and seed ---

def test_check_refuses_with_the_repair_and_seed_fills_new_clusters(scene):
    ring = NdbRing(scene)
    ring["north"].servers[1].append_option("log_replica_updates=OFF")
    ring.start()
    ring.create_table("east")
    ring.start_writers(["east"])
    west1, north2 = ring["west"].servers[0], ring["north"].servers[1]
    west1.sql("SET GLOBAL ndb_clear_apply_status = ON", "SET GLOBAL ndb_log_orig = OFF")

    one_sink = {"east-north": ("any", "north1"), "west-north": ("any", "north1")}
    code, found = findings(ring, ring.file(TRIANGLE, one_sink))
    refused = {key[1:]: f["why"] for key, f in found.items() if key[0] == "refusal"}
    assert code == 5 and set(refused) == {
        ("ndb_clear_apply_status", "west1"), ("ndb_log_orig", "west1"), ("sink", "north1"),
        ("ndb_log_apply_status", "north2"), ("log_replica_updates", "north2"), ("ndb_log_apply_status", "west1"),
        ("ndb_log_apply_status", "west2")}
    assert "without log_replica_updates" in refused["ndb_log_apply_status", "north2"]
    assert "Only two clusters" in refused["log_replica_updates", "north2"]
    assert "only one inbound channel" in refused["sink", "north1"]
    assert ring.regent("channel", "add", ring.file(), "--anyway", check=False)[0] == 5

    west1.type(*(found["refusal", point, "west1"]["sql"] for point in ("ndb_clear_apply_status", "ndb_log_orig")))
    north2.append_option(found["refusal", "log_replica_updates", "north2"]["option"])
    north2.stop()
    ring.restart("north")
    ring.wait_whole()
    code, out, _ = ring.regent("channel", "check", ring.file(), "--create-index", check=False)
    assert code == 5 and "regent channel seed west --from east" in out and "has no index" not in out
    assert len(re.findall(r"index is created; .* took [\d.]+ ms before, and [\d.]+ ms now", out)) == 6

    code, _, err = ring.regent("channel", "seed", "west", "--from", "east", "--dir", ring["north"].directory,
                               "--credentials", ring["east"].admin_file, check=False)
    backup = re.search(r"--backup (\d+)", err)[1]
    assert code == 1 and f"BACKUP-{backup}.2.ctl is not below" in err
    assert abs(int(backup) - time.time()) < 600  # No other cluster has a backup of this id.
    assert "west2: SHOW TABLES finds 1 of 1" in ring.seed("west", "east", "--backup", backup)[1]
    assert ring.seed("west", "east", check=False)[0] == 5
    early = ring.epochs("west", 2)
    ring.regent("channel", "add", ring.file(PAIR))
    assert json.loads(ring.seed("north", "west", "--json")[1])["tables"] == 1
    ring.regent("channel", "remove", "west-east")
    early |= ring.epochs("north", 2) | ring.epochs("west", 2)
    assert "IGNORE_SERVER_IDS=(31, 32)" in ring.regent("channel", "add", ring.file(RING[1:]), "--dry-run")[1]
    ring.regent("channel", "add", ring.file(RING[1:]))
    ring.start_writers(SURVIVORS)
    ring.wait_whole()
    assert early <= ring.check()
    wait_quiet(ring, None)


def test_other_programs_see_the_clusters_and_a_stale_leader_changes_nothing(scene):
    ring = NdbRing(scene, ("east", "west"))
    api = Api(ring.group, alarms={"after": "1s"})
    ring.start()
    ring.link(PAIR[:1], cluster_timeout="5m")
    leader = ring.group.wait_leader()
    metrics = api.plain(leader, "/metrics")[1]
    assert 'regent_instance_role{cluster="east",server="east1",role="sql"} 1' in metrics
    assert 'regent_channel_healthy{cluster="west",channel="east-west"} 1' in metrics
    assert 'regent_cluster_writable{cluster="east"} 1' in metrics
    assert "east-data" in ring.regent("topology")[1] and '"east-data"' in ring.regent("state", "export")[1]
    shown = scene.write("shown.yaml", ring.regent("cluster", "show", "east")[1])
    assert "nothing is new" in ring.regent("cluster", "apply", shown)[1]
    assert "role: management" in ring.regent("cluster", "check", shown)[1]

    source, sink = ring.ends("east-west")
    sink.sql("UPDATE regent.fence SET token = 1 << 60", logged=False)
    ring["east"].kill_node("management")
    source.kill()
    wait_for("the plan fails", 60, lambda: any("greater_token" in e["codes"] for e in ring.group.events()), 0.1)
    assert sink.slave()["Master_Port"] == source.port
    wait_for("the alarms", 30, lambda: {"east-mgm", source.name} <= {
        alarm["server"] for alarm in api.ask(leader, "/v1/alarm/list")[1]["alarms"]}, 0.1)


def test_the_printed_accounts_are_those_of_the_manual(scene):
    ring = NdbRing(scene, ("east",))
    printed = subprocess.run([binary("regent"), "cluster", "accounts", ring["east"].file(), "--sql"], text=True,
                             capture_output=True, check=True).stdout
    assert [line.rstrip(";") for line in printed.splitlines() if not line.startswith("--")] == [
        "SET sql_log_bin = 0", *ring["east"].account_statements()]


def test_the_demo(scene):
    done = subprocess.run([binary("regent"), "demo", "ring", "--flavour", "ndb", "--dir", scene.path("demo")],
                          capture_output=True, text=True, timeout=600)
    assert done.returncode == 0 and done.stdout.endswith("lost: 0\n"), done.stdout + done.stderr
