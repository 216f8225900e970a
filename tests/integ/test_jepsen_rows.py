"""The harness's comparison of rows, on real servers with the awkward schema: it passes replicas, and names each
difference that is planted."""
import pytest
from test_jepsen_check import MS, failures, fault, judged, paced, sound
from test_jepsen_clients import Shop

from jepsen import compare, history
from jepsen.shape import Trouble
from jepsen.stage.scene import wait_for

THING = ("INSERT INTO things (id, ratio, weight, price, state, flags, code, body, document, name, seen) VALUES "
         "(-1, 1.0000001, 0.1, 1, '/* held', 'f0', 'a', '', '{\"a\": 1}', 'a', '2026-01-01 12:00:00')")
CHANGES = {"ratio": "1.0000002", "weight": "0.10000000000000002", "price": "1.00000000000000000001",
           "state": "'sent */'", "flags": "'f0,f63'", "code": "'a '", "body": "NULL", "document": "'{\"a\": \"1\"}'",
           "name": "'A'", "seen": "'2026-01-01 12:00:00.000001'"}
MARIADB_CHANGES = {"uid": "'00000000-0000-0000-0000-000000000000'", "address": "'::'", "notes": "''"}


def read(shop):
    return compare.read(lambda name, *statements: shop.cluster.server(name).sql(*statements), "shop", "db1", ["db2"])


@pytest.mark.both_in_full
def test_replicas_pass_and_planted_differences_are_named(scene):
    is_mariadb = scene.flavour == "mariadb"
    with Shop(scene, "awkward") as shop:
        filled = " AND ".join(f"EXISTS(SELECT 1 FROM shop.{table})" for table in ("parts", "audit", "hits"))
        filled += " AND (SELECT COUNT(*) > 60 FROM shop.entries)"
        wait_for("all tables have rows", 60, lambda: shop.db1.value(filled))
        with shop.clients.held():
            shop.db1.sql("USE shop", THING, "INSERT INTO audit VALUES (-2, 1)", "INSERT INTO entries VALUES (-1, 7)")
            shop.cluster.wait_caught_up(shop.db1, [shop.db2])
            reading = read(shop)
            assert not reading.found and reading.rows_n > 60 and reading.tables_n == (11 if is_mariadb else 9)
        shop.wait_writes()
        assert shop.judge()["verdict"] == "passed"
        ops = history.read(shop.path)
        # Only contention. 1020 is a conflict under innodb_snapshot_isolation, which MariaDB 11.8 has by default.
        assert {op.error.split()[0] for op in ops if op.error} <= {"1020", "1205", "1213"}

        _, key, number = next(op.value[0] for op in ops if op.type == "ok" and op.value[0][1] % 2)
        shop.db1.sql(f"DELETE FROM shop.entries WHERE k = {key} AND n = {number}")
        assert shop.judge()["lost_n"] == 1
    shop.cluster.wait_caught_up(shop.db1, [shop.db2])

    changes = CHANGES | (MARIADB_CHANGES if is_mariadb else {})
    shop.db2.force("USE shop", "DROP TRIGGER note_change", "DELETE FROM entries WHERE k = -1",
                   f"UPDATE things SET {', '.join(map(' = '.join, changes.items()))} WHERE id = -1",
                   "INSERT INTO audit VALUES (-2, 1)", "INSERT INTO hits VALUES (-3, NULL)", "DROP TABLE parts",
                   "ALTER TABLE marks ENGINE=MyISAM", "CREATE TABLE more (n INT)",
                   *(["DO SETVAL(tickets, 1000000)", "UPDATE prices SET price = 1 WHERE client = 9"] * is_mariadb),
                   logged=False)
    found = {(d["table"].removeprefix("shop."), d["kind"]): d["first"] for d in compare.differences(read(shop).found)}
    [changed] = found.pop(("things", "changed"))
    assert changed.startswith("id = -1: ") and [column for column in changes if f" {column} is " not in changed] == []
    assert found.pop(("entries", "missing")) == ["k = -1, n = 7"]
    assert found.pop(("audit", "extra")) == ["thing = -2, ratio = 1"]
    assert found.pop(("hits", "extra")) == ["thing = -3, seen = NULL"]
    of_mariadb = [("tickets", "missing"), ("tickets", "extra"), ("prices", "changed"), ("prices", "extra")]
    assert set(found) == {*((table, "definition") for table in ("parts", "marks", "more")), *of_mariadb * is_mariadb}

    shop.db2.kill()
    with pytest.raises(Trouble, match="cannot be read on db2"):
        read(shop)


def comparison(began_ms=50_000, ended_ms=50_100, is_final=True, differences=()):
    return dict(began_ns=began_ms * MS, ended_ns=ended_ms * MS, is_final=is_final, master="db1", tables_n=1, rows_n=9,
                differences=list(differences))


def test_a_difference_fails_the_run():
    differences = compare.differences([compare.Found("db3", "shop.t", "missing", f"id = {n}") for n in range(5)])
    results = judged(*sound(), faults=[fault(1, 100)],
                     comparisons=[comparison(is_final=False, differences=differences)])
    [anomaly] = failures(results)["rows"]
    assert (results["verdict"], results["anomalies_n"], anomaly["fault"]) == ("failed", 1, 1)
    assert "db3" in anomaly["text"] and "5 missing rows in shop.t: id = 0; id = 1; id = 2; ..." in anomaly["text"]


@pytest.mark.parametrize("comparisons, verdict", [
    ([], "unknown"), ([comparison(is_final=False)], "unknown"), ([comparison()], "passed")])
def test_only_a_comparison_at_the_end_lets_a_run_pass(comparisons, verdict):
    assert judged(*sound(), comparisons=comparisons)["verdict"] == verdict


def test_held_clients_widen_no_budget():
    held = [comparison(4000 + 5000 * i, 4600 + 5000 * i) for i in range(3)]
    [figures] = paced("none", [30] * 3, pauses_ms=[(4020 + 5000 * i, 4600 + 5000 * i) for i in range(3)],
                      comparisons=held)["figures"]
    assert figures["bound_ms"] == 120 + 20
