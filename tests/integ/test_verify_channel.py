"""Conflicts between clusters, `regent verify --channel`, and a new group from the export of a ring."""
import contextlib
import json
import shutil
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from jepsen.stage.ring import TABLE, Ring
from jepsen.stage.scene import Scene, wait_for
from jepsen.stage.sites import Sites

PAIR = ("east", "west")
BOTH_WAYS = (("east", "west"), ("west", "east"))


def linked(scene: Scene, arrows: tuple[tuple[str, str], ...] = BOTH_WAYS, **keys: str) -> Ring:
    ring = Ring(scene, tuple(dict.fromkeys(name for arrow in arrows for name in arrow)))
    ring.start()
    ring.link(arrows, cluster_timeout="10m", **keys)
    prepare(ring)
    return ring


def prepare(ring: Ring) -> None:
    ring.master("east").sql(f"GRANT SELECT ON *.* TO '{ring['east'].secrets['probe']}'@'%'",
                            f"INSERT INTO {TABLE} VALUES " + ", ".join(f"('both', {i}, 0)" for i in range(1, 9)))
    wait_carried(ring, "east", "west")


def wait_carried(ring: Ring, source: str, sink: str) -> None:
    rows = ring.burst(source, 1)
    wait_for(f"{sink} has all of {source}", 60, lambda: ring.has(sink, rows))


def on_link(ring: Ring, channel: str, statement: str) -> None:
    ring.master(channel.split("-")[1]).sql(statement.format(f"'regent-{channel}'"))


def verify(ring: Ring, channel: str = "east-west") -> tuple[int, dict[str, Any]]:
    code, out, err = ring.group.regent("--json", "verify", "--channel", channel, check=False, seconds=300)
    assert "verification" in json.loads(out), err
    return code, json.loads(out)["verification"]


def found(result: dict[str, Any]) -> list[tuple[str, str | None]]:
    return [(one["kind"], one["from"]) for one in result["differences"]]


def change(key: int, value: object) -> str:
    return f"UPDATE {TABLE} SET changes = {value} WHERE owner = 'both' AND id = {key}"


def delete(key: int) -> str:
    return f"DELETE FROM {TABLE} WHERE owner = 'both' AND id = {key}"


def insert(key: int, value: int) -> str:
    return f"INSERT INTO {TABLE} VALUES ('both', {key}, {value})"


def values(ring: Ring, key: int) -> list[int | None]:
    return [{row[:2]: row[2] for row in ring.rows(ring.master(name))}.get(("both", key)) for name in PAIR]


def at_once(ring: Ring, in_east: str, in_west: str) -> None:
    """Neither cluster has the statement of the other when it runs its own."""
    for channel in ("east-west", "west-east"):
        on_link(ring, channel, "STOP SLAVE {} SQL_THREAD")
    for name, statement in zip(PAIR, (in_east, in_west)):
        ring.master(name).sql(statement)
    for channel in ("east-west", "west-east"):
        on_link(ring, channel, "START SLAVE {} SQL_THREAD")


@contextlib.contextmanager
def counters(ring: Ring, names: tuple[str, ...] = PAIR, waits: bool = True) -> Iterator[None]:
    """Each cluster updates a row of its own, 7 or 8, whenever the other lacks at most one of these updates.
    Unless it 'waits', it adds to that row and to 5 or 6 all the time, by statements, which keep a difference."""
    ends = threading.Event()

    def count(name: str, key: int) -> None:
        with ring.master(name).connect() as own, ring.master("west" if name == "east" else "east").connect() as other:
            written, reader = 0, other.cursor()
            while not ends.wait(0.01):
                if reader.execute(f"SELECT 1 FROM {TABLE} WHERE (owner, id) = ('both', {key}) "
                                  f"AND changes >= {written - 1}"):
                    written += 1
                    own.query(change(key, written))

    def add(name: str, key: int) -> None:
        with ring.master(name).connect(timeout=60) as own:
            own.query("SET binlog_format = STATEMENT")
            while not ends.wait(0.1):
                for one in (key, key - 2):
                    own.query(change(one, "changes + 1"))

    threads = [threading.Thread(target=count if waits else add, args=pair) for pair in zip(names, (7, 8))]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        ends.set()
        for thread in threads:
            thread.join()


@pytest.mark.both_in_full
def test_swapped_values_are_found_and_shown_until_an_operator_corrects_them(scene: Scene) -> None:
    ring = linked(scene)
    ring.start_writers()
    at_once(ring, change(1, 11), change(1, 22))
    wait_for("the values are swapped", 60, lambda: values(ring, 1) == [22, 11])
    ring.wait_states({"east-west": "ok", "west-east": "ok"})

    code, result = verify(ring)
    assert (code, found(result), result["left_out"]) == (1, [("changed", "'both', 1")], [])
    named = f"west differs from east in {TABLE}: a changed row, owner, id = 'both', 1"
    assert named in ring.regent("ring", "status")[1]
    assert [p["code"] for p in ring.group.status_now("west")["problems"] if named in p["what"]] == ["clusters_differ"]
    assert "1 changed row" in ring.regent("verification", "show", "--channel", "east-west")[1]
    for words, code, refusal in ((["--channel", "east-west", "--repair"], 1, "repairs nothing"),
                                 (["--channel", "east-north"], 1, "there is no channel"),
                                 (["east", "--channel", "east-west"], 2, "or else"), ([], 2, "wants CLUSTER")):
        answer = ring.regent("verify", *words, check=False)
        assert answer[0] == code and refusal in answer[2]
    assert values(ring, 1) == [22, 11]

    ring.master("east").sql("BEGIN", delete(1), insert(1, 22), "COMMIT")
    ring.begin("channel", "apply", ring.file(BOTH_WAYS, cluster_timeout="10m", verify="{every: 1s}"))
    wait_for("a scheduled run finds them equal", 60, lambda: named not in ring.regent("ring", "status")[1])


@pytest.mark.only_in_full
def test_each_conflict_ends_as_the_manual_says_and_its_repair_works(scene: Scene) -> None:
    ring = linked(scene)
    mode = "SET GLOBAL slave_exec_mode = '{}'"
    conflicts = ((9, insert(9, 11), insert(9, 22), {"east-west": 1062, "west-east": 1062}, [11, 22]),
                 (2, delete(2), delete(2), {"east-west": 1032, "west-east": 1032}, [None, None]),
                 (3, change(3, 11), delete(3), {"east-west": 1032}, [None, None]))
    for key, in_east, in_west, errors, left in conflicts:
        at_once(ring, in_east, in_west)
        wait_for(f"the errors are {errors}", 60, lambda: all(  # The last conflict's may still be shown.
            f"error {number}" in (ring.status()[name].get("problem") or "") for name, number in errors.items()))
        status = ring.wait_states({name: "broken" if name in errors else "ok" for name in ("east-west", "west-east")})
        assert all(f"error {number}" in status[name]["problem"] for name, number in errors.items())
        wait_for(f"the row is {left}", 60, lambda: values(ring, key) == left)
        code, result = verify(ring)
        assert code == 1 and "the channel does not run" in result["text"]
        for name in PAIR:
            ring.master(name).sql(mode.format("IDEMPOTENT"))
        for channel in errors:
            on_link(ring, channel, "START SLAVE {}")
        for source, sink in BOTH_WAYS:
            wait_carried(ring, source, sink)
        ring.master("east").sql("BEGIN", delete(key), insert(key, 33), "COMMIT")
        assert ("both", key, 33) in ring.wait_equal()
        for name in PAIR:
            ring.master(name).sql(mode.format("STRICT"))
    assert verify(ring)[0] == 0


@pytest.mark.only_in_full
def test_busy_rows_and_lag_make_no_difference_and_hide_none(scene: Scene) -> None:
    ring = linked(scene)
    ring.start_writers()
    with counters(ring):
        for channel in ("east-west", "west-east") * 2:
            code, result = verify(ring, channel)
            assert code == 0, result
    at_once(ring, change(1, 11), change(1, 22))
    for channel in ("east-west", "west-east"):
        delay(ring, channel, 1)
    code, result = verify(ring)
    assert (code, found(result), result["left_out"]) == (1, [("changed", "'both', 1")], [])
    wait_for("the alarm", 60, lambda: "channel_data" in ring.regent("--json", "alarm", "list", check=False)[1])
    ring.master("east").sql(change(1, 33))
    # At any lag a busy row may be seen equal, and is verified then: so may 5 to 7. Row 8 is never equal.
    ring.master("west").sql(change(8, 10**6), logged=False)
    with counters(ring, waits=False):
        code, result = verify(ring)
    assert (code, found(result)) == (4, [])
    east, west = (ring.master(name).value(f"changes FROM {TABLE} WHERE (owner, id) = ('both', 8)") for name in PAIR)
    assert east < 10**6 < west
    assert "'both', 8 is written faster" in str(result["left_out"])

    on_link(ring, "west-east", "STOP SLAVE {} SQL_THREAD")
    ring.burst("west", 1)
    code, result = verify(ring)
    assert (result["state"], found(result)) == ("failed", []) and "does not run" in result["text"]


def delay(ring: Ring, channel: str, seconds: int) -> None:
    on_link(ring, channel, "STOP SLAVE {}")
    on_link(ring, channel, f"CHANGE MASTER {{}} TO MASTER_DELAY = {seconds}" if ring.scene.flavour == "mariadb" else
            f"CHANGE REPLICATION SOURCE TO SOURCE_DELAY = {seconds} FOR CHANNEL {{}}")
    on_link(ring, channel, "START SLAVE {}")


@pytest.mark.only_in_full
def test_a_one_way_reader_may_have_data_of_its_own_and_may_be_ahead(scene: Scene) -> None:
    ring = linked(scene, (("east", "west"), ("east", "north"), ("west", "north")))
    ring.master("east").sql("CREATE TABLE shop.log (n INT)")
    wait_carried(ring, "east", "north")
    ring.master("north").sql("CREATE TABLE shop.own (id INT PRIMARY KEY)", insert(20, 0), change(2, 5), delete(4),
                             "INSERT INTO shop.log VALUES (1)")
    wait_carried(ring, "east", "west")
    delay(ring, "east-west", 10)
    ring.master("east").sql(change(6, 1))
    code, result = verify(ring, "west-north")
    assert (code, found(result)) == (1, [("changed", "'both', 2"), ("missing", "'both', 4")])
    assert sorted(note.split(":")[0] for note in result["notes"]) == ["shop.own", TABLE]
    assert [one["table"] for one in result["left_out"]] == ["shop.log"]


@pytest.mark.only_in_full
def test_conflicts_are_corrected_without_losing_child_rows(scene: Scene) -> None:
    ring = linked(scene)
    ring.master("east").sql("CREATE TABLE shop.users (id INT PRIMARY KEY, mail CHAR(9) UNIQUE)",
                            "CREATE TABLE shop.posts (id INT PRIMARY KEY, "
                            "FOREIGN KEY (id) REFERENCES shop.users (id) ON DELETE CASCADE)")
    wait_carried(ring, "east", "west")
    at_once(ring, "INSERT INTO shop.users VALUES (1, 'a')", "INSERT INTO shop.users VALUES (2, 'a')")
    ring.wait_states({"east-west": "broken", "west-east": "broken"})
    for key, name in enumerate(PAIR, 1):
        ring.master(name).sql(f"INSERT INTO shop.posts VALUES ({key})",
                              f"UPDATE shop.users SET mail = '{name}' WHERE id = {key}")
    for source, sink in BOTH_WAYS:
        on_link(ring, f"{source}-{sink}", "START SLAVE {}")
        wait_carried(ring, source, sink)
    ring.master("east").sql("SET foreign_key_checks = 0", "BEGIN", "DELETE FROM shop.users WHERE id = 1",
                            "INSERT INTO shop.users VALUES (1, 'a')", "COMMIT")
    authors = "GROUP_CONCAT(mail ORDER BY id) FROM shop.users JOIN shop.posts USING (id)"
    wait_for("all have both posts", 30, lambda: {server.value(authors) for server in ring.servers()} == {"a,west"})


def declared(ring: Ring) -> dict[str, Any]:
    """An export without what each group counts for itself."""
    export: dict[str, Any] = json.loads(ring.regent("state", "export")[1])
    del export["group"]
    export["clusters"].sort(key=lambda cluster: cluster["cluster"])
    for cluster in export["clusters"]:
        del cluster["epoch"], cluster["version"], cluster["generation"]
        for server in cluster["servers"]:
            del server["role"]
    return export


def replace_group(ring: Ring) -> dict[str, Any]:
    before, path = declared(ring), ring.scene.write("export.json", ring.regent("state", "export")[1])
    for manager in ring.group.managers:
        manager.kill()
        shutil.rmtree(manager.data_dir)
    ring.group.start()
    ring.regent("state", "import", path)
    for name in ring.clusters:
        ring.group.confirm_units(name)
    ring.wait_whole()
    assert declared(ring) == before
    code, _, err = ring.regent("state", "import", path, check=False)
    assert code != 0 and err.count("exists") == len(before["clusters"]) + len(before["channels"])
    return before


@pytest.mark.only_in_full
def test_a_new_group_takes_a_ring_over_from_its_export(scene: Scene) -> None:
    ring = linked(scene, on_cluster_lost="ask", on_cluster_back="merge", verify="{every: 1d}")
    ring.regent("limits", "set", "events=2048")
    ring.start_writers()
    ring.group.switch_over("east")
    ring.wait_whole()
    export = replace_group(ring)
    assert export["limits"] == {"events": 2048}
    assert export["channels"][0] == {
        "name": "west-east", "from": "west", "to": "east", "position": "gtid", "source": "acker",
        "cluster_timeout_ms": 600000, "on_cluster_lost": "ask", "on_cluster_back": "merge",
        "verify": {"every_ms": 86400000}}
    ring.master("west").kill()
    ring.group.wait_cluster(lambda c: c["master"] == "west2", "west fails over", 60, "west")
    ring.write(9)
    ring.check()


@pytest.mark.mariadb_in_full
def test_an_import_keeps_a_channel_whose_source_is_no_server_of_the_export(scene: Scene) -> None:
    ring = linked(scene)
    export = json.loads(ring.regent("state", "export")[1])
    export["channels"][0]["source"], export["channels"][1]["source"] = "gone", export["channels"][1]["from"] + "2"
    for manager in ring.group.managers:
        manager.kill()
        shutil.rmtree(manager.data_dir)
    ring.group.start()
    err = ring.group.regent("state", "import", scene.write("export.json", json.dumps(export)), seconds=120)[2]
    assert err.count("regent channel apply") == 1 and "no server gone" in err
    assert {c["name"]: c["source"] for c in declared(ring)["channels"]} == {"west-east": "acker", "east-west": "east2"}


@pytest.mark.only_in_full
def test_an_import_without_a_channel_leaves_the_events_of_its_source_alone(scene: Scene) -> None:
    ring = linked(scene)
    ring.master("east").sql("CREATE EVENT shop.e ON SCHEDULE EVERY 1 DAY STARTS NOW() + INTERVAL 1 DAY DO DO 1")
    wait_carried(ring, "east", "west")
    path = scene.write("export.json", ring.regent("state", "export")[1])
    for manager in ring.group.managers:
        manager.kill()
        shutil.rmtree(manager.data_dir)
    ring.kill("east")
    ring.group.start()
    code, _, err = ring.group.regent("state", "import", path, check=False, seconds=120)
    assert code == 1 and "repeat the import" in err  # 5 would say that no cluster was declared.
    ring.group.wait_cluster(lambda c: "not declared" in c["servers"][0]["reason"], "the link is named", 20, "west")
    ring.regent("failover", "west", "--yes")
    assert ring.master("west").value("STATUS FROM information_schema.EVENTS").endswith("SIDE_DISABLED")
    ring.restart("east")
    ring.group.wait_cluster(lambda c: "keep applications away" in c["text"], "east may be behind", 30, "east")


def started_sites(scene: Scene) -> Sites:
    sites = Sites(scene)
    sites.start()
    sites.group.wait_cluster(lambda c: "regent verify --channel site-west" in [p["command"] for p in c["problems"]],
                             "the first comparison lacks a grant, and status asks for another", 60, "west")
    prepare(sites)
    return sites


@pytest.mark.only_in_full
def test_a_new_standby_is_compared_unasked(scene: Scene) -> None:
    sites = Sites(scene)
    sites.start_primary()
    sites.master("east").sql("GRANT SELECT ON *.* TO regent@'%'", "CREATE TABLE shop.f (id INT PRIMARY KEY, f FLOAT)",
                             "INSERT INTO shop.f VALUES (1, 1234567)")
    sites.copy("west")
    sites["west"].master.force("SET sql_log_bin = 0", "UPDATE shop.f SET f = 1234570")  # As a dump has it.
    sites.group.add_cluster(sites.cluster_file("west"))
    sites.group.wait_cluster(lambda c: [p["code"] for p in c["problems"]] == ["clusters_differ"],
                             "the difference is found", 60, "west")


@pytest.mark.mariadb_in_full
def test_a_standby_that_is_compared_in_part_says_so(scene: Scene) -> None:
    sites = Sites(scene)
    sites.start_primary()
    sites.master("east").sql("GRANT SELECT ON *.* TO regent@'%'", "CREATE TABLE shop.m (id INT) ENGINE=MEMORY")
    sites.copy("west")
    sites.group.add_cluster(sites.cluster_file("west"))
    advice = "regent verification show --channel site-west"
    sites.group.wait_cluster(lambda c: advice in str(c["problems"]), "the gap is reported", 60, "west")
    sites.regent("server", "trust", "west", sites["west"].master.name, "--yes")
    sites.group.wait_cluster(lambda c: "not_compared" not in [p["code"] for p in c["problems"]], "it ends", 20, "west")


@pytest.mark.only_in_full
def test_a_standby_is_compared_on_its_schedule_and_logs_nothing(scene: Scene) -> None:
    sites = started_sites(scene)
    with counters(sites, ("east",)):
        assert verify(sites, "site-west")[0] == 0
    sites.wait_flowing()
    for server in sites["west"].servers:
        server.force("SET sql_log_bin = 0", insert(20, 0), "CREATE TABLE shop.own (id INT PRIMARY KEY)")
    logged = "@@GLOBAL.gtid_binlog_pos" if scene.flavour == "mariadb" else "@@GLOBAL.gtid_executed"
    before = [server.value(logged) for server in sites.servers()]
    code, result = verify(sites, "site-west")
    assert (code, found(result)) == (1, [("extra", "'both', 20"), ("extra_table", None)])
    path = Path(sites.cluster_file("west"))
    path.write_text(path.read_text() + "verify: {every: 2s, policy: repair}\n")
    sites.regent("cluster", "apply", str(path))
    ended = {"scheduled": True, "state": "differs"}
    wait_for("a scheduled run", 60, lambda: ended.items() <= sites.status()["site-west"]["verification"].items())
    assert values(sites, 20) == [None, 0] and [server.value(logged) for server in sites.servers()] == before

    sites.regent("site", "switchover", "--to", "west", "--yes")
    assert "west differs from east" in sites.wait_states({"site-east": "ok"})["site-east"]["difference"]
    assert sorted(kind for kind, _ in found(verify(sites, "site-east")[1])) == ["missing", "missing_table"]


@pytest.mark.only_in_full
def test_a_new_group_keeps_the_primary_site_that_a_switchover_has_made(scene: Scene) -> None:
    sites = started_sites(scene)
    sites.start_writers()
    sites.regent("site", "switchover", "--to", "west", "--yes")
    sites.wait_whole()
    export = replace_group(sites)
    assert [cluster.get("standby_of") for cluster in export["clusters"]] == ["west", None] and export["channels"] == []
    assert sites.primary() == "west"
    sites.wait_flowing()
    sites.check()
