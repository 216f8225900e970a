"""regent verify on real servers: what differs is named exactly, nothing else is, and a repair changes only that."""
import contextlib
import json
import os
import random
import re
import signal
import threading
import time

import pymysql
import pytest

from jepsen.nemesis.faults import Stage
from jepsen.stage import mysql
from jepsen.stage.outside import Api
from jepsen.stage.ring import TABLE as RING_TABLE, Ring
from jepsen.stage.scene import ROOT, Scene, wait_for

pytestmark = [pytest.mark.only_in_full, pytest.mark.xdist_group("verify")]  # One worker runs them, on the same servers.

with open(os.path.join(ROOT, "docs", "operate/verify.md")) as manual:
    TO_READ, TO_REPAIR, TO_LOCK = re.findall(r"^    (GRANT .*);$", manual.read(), re.M)


class Lab:
    """Three enrolled servers. Each test has the database `lab` for itself."""

    def __init__(self, scene, grants=(TO_READ, TO_REPAIR), **file):
        self.stage = Stage(scene, servers_n=3)
        self.cluster, self.group, self.file = self.stage.cluster, self.stage.group, file
        self.cluster.give_own_accounts()
        self.stage.set_up(**file)
        self.master, self.db2, self.db3 = self.cluster.servers
        self.is_mariadb = scene.flavour == "mariadb"
        if grants and not self.is_mariadb and mysql.release() < (8, 0, 22):
            grants += (TO_LOCK,)
        self.master.type(*grants, "CREATE DATABASE lab")

    def run(self, *statements):
        """On the master, and then on all replicas."""
        self.master.type("USE lab", "SET sql_mode = '', time_zone = '+00:00'", *statements)
        self.cluster.wait_caught_up(self.master, [s for s in self.cluster.running() if s is not self.master])

    def fill(self, table="t", rows_n=3000):
        self.run(f"CREATE TABLE {table} (id INT PRIMARY KEY, v VARCHAR(40))",
                 f"INSERT INTO {table} VALUES " + ",".join(f"({2 * i}, 'v{i}')" for i in range(1, rows_n + 1)))

    def damage(self, server, *statements):
        with self.group.paused():
            server.force("USE lab", "SET foreign_key_checks = 0, sql_mode = '', time_zone = '+00:00'", *statements,
                         logged=False)

    def declare(self, verify):
        path = self.cluster.file(**self.file)
        with open(path, "a") as f:
            f.write(f"verify: {verify}\n")
        self.group.regent("cluster", "apply", path)

    def verify(self, *options, code=0):
        got, out, err = self.group.regent("--json", "verify", "shop", *options, check=False, seconds=90)
        assert got == code, out + err
        return json.loads(out)["verification"]

    def shown(self):
        return json.loads(self.group.regent("--json", "verification", "show", "shop")[1])["verification"]

    def wait_shown(self, what, condition, seconds=60):
        return wait_for(lambda: f"{what}: {self.shown()}", seconds,
                        lambda: (v := self.shown()) and condition(v) and v, pause=0.1)

    def begin(self, *options):
        """The command in the background; finish() gives its exit code and its result."""
        result = []
        thread = threading.Thread(target=lambda: result.extend(
            self.group.regent("--json", "verify", "shop", *options, check=False, seconds=90)))
        thread.start()

        def finish():
            thread.join()
            assert result[1], result
            return result[0], json.loads(result[1])["verification"]
        return finish

    def server(self, name):
        return next(s for s in self.group.status_now()["servers"] if s["name"] == name)

    def events(self, kind):
        return [event["text"] for event in self.group.events() if event["kind"] == kind]

    @contextlib.contextmanager
    def held_up(self, server):
        """Its applier waits for a lock, so it lags without any error."""
        self.run("CREATE TABLE IF NOT EXISTS gate (id INT AUTO_INCREMENT PRIMARY KEY)")
        with server.connect(timeout=30) as session, session.cursor() as cursor:
            cursor.execute("LOCK TABLES lab.gate READ")
            self.master.sql("INSERT INTO lab.gate VALUES ()")
            yield


@pytest.fixture(scope="module")
def shared(flavour):
    with Scene("verify", flavour=flavour) as scene:
        lab = Lab(scene)
        yield lab
        lab.group.stop()


@pytest.fixture
def lab(shared):
    yield shared
    shared.master.type("DROP DATABASE lab", "CREATE DATABASE lab")
    shared.verify()
    shared.group.wait_ok("db1")


def found(result):
    return sorted((d["server"], d["table"], d["kind"], d["from"], d["to"]) for d in result["differences"])


def rows_of(server, table):
    with server.connect(use_unicode=False, conv={}) as session, session.cursor() as cursor:
        cursor.execute("SET time_zone = '+00:00'")
        cursor.execute(f"SELECT * FROM lab.{table}")
        return sorted(repr(row) for row in cursor.fetchall())


def damage_three(lab, server):
    lab.damage(server, "UPDATE t SET v = 'other' WHERE id = 10", "DELETE FROM t WHERE id = 2500",
               "INSERT INTO t VALUES (4001, 'own')")
    return [(server.name, "lab.t", kind, key, key) for kind, key in (("changed", "10"), ("extra", "4001"),
                                                                     ("missing", "2500"))]


@pytest.mark.both_in_full
def test_three_rows_are_named_and_repaired(lab):
    lab.fill()
    assert lab.verify()["rows"] == 3000
    before, positions = rows_of(lab.master, "t"), [s.position() for s in lab.cluster.servers]
    expected = damage_three(lab, lab.db3)
    damaged = rows_of(lab.db3, "t")
    result = lab.verify(code=1)
    assert (result["state"], found(result), result["left_out"]) == ("differs", expected, [])
    assert rows_of(lab.db3, "t") == damaged, "the default policy only reports"
    assert "db3: lab.t: 1 missing row: id = 2500" in lab.group.regent("verification", "show", "shop")[1]
    assert lab.events("verify.differs")[-1] == "db3 has 3 differences, in lab.t"
    assert [lab.server(name)["differs"] for name in ("db1", "db2", "db3")] == [False, False, True]
    assert "its data differs from the master's, in lab.t" in lab.group.regent("status")[1]
    assert lab.verify("--table", "shop.writes")["tables"] == 1
    assert lab.server("db3")["health"] == "attention", "another table says nothing about that one"
    assert "regent verify shop names the rows" in lab.server("db3")["reason"], "the last result does not"
    assert "regent verify shop --table t --repair\n" in lab.group.regent("verify", "shop", "--table", "t",
                                                                         check=False)[1]

    result = lab.verify("--table", "t", "--repair")
    assert (result["state"], found(result)) == ("repaired", expected)
    assert rows_of(lab.db3, "t") == before and not lab.server("db3")["differs"]
    assert lab.events("verify.found")[-1] == "db3 has 3 differences, in lab.t"
    assert [s.position() for s in lab.cluster.servers] == positions, "nothing has reached a binary log"
    assert lab.is_mariadb or lab.db3.value("@@super_read_only") == 1
    saved = lab.db3.sql(f"SELECT undo_sql FROM regent.replaced WHERE verification = {result['id']} ORDER BY id DESC")
    lab.damage(lab.db3, *(statement for row in saved for statement in row["undo_sql"].split(";\n") if statement))
    assert rows_of(lab.db3, "t") == damaged, "the saved rows are the old ones"


class Load:
    """Clients that keep a few rows hot, flip them back and forth, and insert and delete; also in tables that cannot be
    locked."""

    STATEMENTS = ("UPDATE lab.t SET v = IF(v = 'a', 'b', 'a') WHERE id = {hot}",
                  "UPDATE lab.t SET v = 'n{n}' WHERE id = {any}",
                  "INSERT IGNORE INTO lab.t VALUES ({own}, 'x')", "DELETE FROM lab.t WHERE id = {own}",
                  "INSERT INTO lab.log VALUES ({n})", "UPDATE lab.plain SET v = 1 - v")

    def __init__(self, lab):
        lab.run("CREATE TABLE log (n INT)", "CREATE TABLE plain (id INT PRIMARY KEY, v INT) ENGINE=MyISAM",
                "INSERT INTO plain VALUES (1, 0)")
        self.master, self.is_over, self.errors, self.took_s = lab.master, False, [], []
        self.threads = [threading.Thread(target=self.write, args=(own,)) for own in (21, 1001, 3001)]

    def write(self, own):
        """Clients that insert and delete one key would deadlock among themselves."""
        try:
            with self.master.connect(timeout=30) as session, session.cursor() as cursor:
                while not self.is_over:
                    began = time.monotonic()
                    cursor.execute(random.choice(self.STATEMENTS).format(
                        hot=random.choice((20, 22, 3000)), any=2 * random.randrange(20, 1200), own=own,
                        n=len(self.took_s)))
                    self.took_s.append(time.monotonic() - began)
                    time.sleep(0.002)
        except pymysql.MySQLError as e:
            self.errors.append(e)

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.is_over = True
        for thread in self.threads:
            thread.join()


@pytest.mark.both_in_full
def test_no_false_alarm_under_load_and_a_repair_in_the_middle_of_it(lab):
    lab.fill()
    with Load(lab) as load:
        for _ in range(8):
            assert lab.verify("--table", "lab.t")["state"] == "same"
            assert lab.verify("--table", "lab.log")["state"] == "same"
        assert not lab.begin("--table", "lab.plain")()[1]["differences"]
        expected = damage_three(lab, lab.db2)
        assert found(lab.verify("--table", "lab.t", code=1)) == expected
        assert found(lab.verify("--table", "lab.t", "--repair")) == expected
        wait_for("the load has written", 30, lambda: load.errors or len(load.took_s) > 500)
    assert not load.errors and len(load.took_s) > 500 and max(load.took_s) < 1.5, max(load.took_s)
    assert lab.verify()["state"] == "same"
    assert rows_of(lab.db2, "t") == rows_of(lab.master, "t")


def test_a_hot_row_that_differs_is_found_and_repaired(lab):
    """Only its counter is logged, so the other column stays wrong while the row changes all the time."""
    lab.run("CREATE TABLE t (id INT PRIMARY KEY, n INT, v INT)", "INSERT INTO t VALUES (1, 0, 0), (2, 0, 0)")
    lab.damage(lab.db3, "UPDATE t SET v = 1 WHERE id = 2")
    load = Load(lab)
    load.STATEMENTS = ("UPDATE lab.t SET n = n + 1",)
    lab.master.sql("SET GLOBAL binlog_row_image = MINIMAL")
    try:
        with load:
            assert found(lab.verify("--table", "lab.t", "--repair")) == [("db3", "lab.t", "changed", "2", "2")]
    finally:
        lab.master.sql("SET GLOBAL binlog_row_image = FULL")
    lab.run()
    assert not load.errors and rows_of(lab.db3, "t") == rows_of(lab.master, "t")


@pytest.mark.both_in_full
def test_a_hot_row_that_is_missing_is_not_repaired_to_an_old_value(lab):
    """As a statement, a change of that row passes the replica without an error."""
    lab.run("CREATE TABLE t (id INT PRIMARY KEY, n INT)", "INSERT INTO t VALUES (1, 0), (2, 0)")
    lab.damage(lab.db3, "DELETE FROM t WHERE id = 2")
    load = Load(lab)
    load.STATEMENTS = ("UPDATE lab.t SET n = n + 1 WHERE id = 2",)
    lab.master.sql("SET GLOBAL binlog_format = MIXED")
    try:
        with load:
            assert found(lab.verify("--table", "lab.t", "--repair")) == [("db3", "lab.t", "missing", "2", "2")]
    finally:
        lab.master.sql("SET GLOBAL binlog_format = ROW")
    lab.run()
    assert not load.errors and rows_of(lab.db3, "t") == rows_of(lab.master, "t")


@pytest.mark.both_in_full
def test_a_table_that_is_renamed_before_its_turn_is_compared(lab):
    for table in ("first", "log"):
        lab.fill(table, rows_n=5)
    lab.damage(lab.db3, "DELETE FROM log WHERE id = 2")
    with lab.master.connect(timeout=30) as session, session.cursor() as cursor:
        cursor.execute("LOCK TABLES lab.first WRITE")
        finish = lab.begin()
        wait_for("it waits for the first table", 30, lambda: lab.master.value(
            "COUNT(*) FROM information_schema.PROCESSLIST WHERE STATE = 'Waiting for table metadata lock'"), 0.01)
        lab.master.sql("CREATE TABLE lab.next LIKE lab.log", "RENAME TABLE lab.log TO lab.old, lab.next TO lab.log")
    assert found(finish()[1]) == [("db3", "lab.old", "missing", "2", "2")]


# A column, the master's value, and the replica's.
VALUES = [("VARCHAR(9)", "NULL", "''"), ("VARCHAR(9)", "'a'", "'A'"), ("VARCHAR(9)", "'a'", "'a '"),
          ("VARCHAR(9)", "'N'", "NULL"), ("INT", "NULL", "0"), ("INT(5) ZEROFILL", "7", "8"),
          ("TEXT CHARSET latin1", "X'E481'", "X'E48D'"), ("VARCHAR(9) CHARSET utf16", "'ä'", "'a'"),
          ("TEXT CHARSET utf8mb4", "'😀'", "'😁'"), ("FLOAT", "1.0000001", "1.0000002"), ("FLOAT(9,2)", "1.1", "1.2"),
          ("DOUBLE", "0.30000000000000004e0", "0.3e0"), ("DOUBLE", "-1.5e-300", "1e300"),
          ("DECIMAL(65,30)", "1.000000000000000000000000000001", "1"), ("BIT(64)", "~0", "~1"), ("BIT(1)", "0", "1"),
          ("BIGINT UNSIGNED", "~0", "~1"), ("BLOB", "X'00FF27'", "X'00FF'"), ("BINARY(3)", "X'00'", "X'20'"),
          ("LONGBLOB", "REPEAT('x', 200000)", "CONCAT(REPEAT('x', 199999), 'y')"),
          ("JSON", """'{"a": "ü", "b": [1.5]}'""", """'{"a": "u", "b": [1.5]}'"""), ("JSON", "'null'", "NULL"),
          ("TIMESTAMP(6) NULL", "'2025-10-26 00:30:00.000001'", "'2025-10-26 01:30:00.000001'"),
          ("DATETIME", "'0000-00-00'", "'2020-01-01'"), ("TIME(3)", "'-01:00:00.001'", "'01:00:00.001'"),
          ("YEAR", "0", "2000"), ("ENUM('2', '1')", "'1'", "'2'"), ("SET('a', 'b')", "'a,b'", "''"),
          ("POINT", "POINT(1, 2)", "POINT(2, 1)"), ("INT INVISIBLE", "1", "2")]


def test_each_type_of_column(lab):
    """Row i differs in column i alone. The replica has another time zone, which is no difference."""
    values = VALUES + ([("UUID", "UUID()", "UUID()"), ("INET6", "'::1'", "'::2'")] if lab.is_mariadb else
                       [("VECTOR(1)", "X'0000803F'", "X'00000040'")] if lab.master.value("@@version") >= "9" else [])
    lab.run("CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, twice INT AS (c4 * 2) STORED, once INT AS (c4) VIRTUAL,"
            " changed TIMESTAMP NOT NULL DEFAULT '2001-01-01' ON UPDATE CURRENT_TIMESTAMP, "
            + ", ".join(f"c{i} {column}" for i, (column, _, _) in enumerate(values)) + ")",
            "SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO'",
            *(f"INSERT INTO t (id, c{i}) VALUES ({i}, {value})" for i, (_, value, _) in enumerate(values)))
    lab.db3.sql("SET GLOBAL time_zone = '+05:30'")
    assert lab.verify()["state"] == "same"
    lab.damage(lab.db3, *(f"UPDATE t SET c{i} = {value}, changed = changed WHERE id = {i}"
                          for i, (_, _, value) in enumerate(values)))
    assert found(lab.verify("--repair")) == [("db3", "lab.t", "changed", "0", str(len(values) - 1))]
    assert rows_of(lab.db3, "t") == rows_of(lab.master, "t")
    assert lab.verify()["state"] == "same"


# The columns of a table, the values of row i, and how row 700 is named.
KEYS = [("a VARCHAR(20) CHARSET latin1 COLLATE latin1_german2_ci, b INT, PRIMARY KEY (a, b)",
         lambda i: f"'{('ä', 'AF', 'ad', 'Z')[i % 4]}', {i}", "X'E4', 700"),
        ("a VARCHAR(20) COLLATE utf8mb4_bin PRIMARY KEY", lambda i: f"'{'aÄ'[i % 2]}\\\\''{i}'", "'a\\\\''700'"),
        ("a BINARY(16) PRIMARY KEY", lambda i: f"X'{i * 93:04x}{0:028x}'", f"X'FE4C{0:028x}'"),
        ("a ENUM('z', 'a', 'm'), b INT, PRIMARY KEY (a, b)", lambda i: f"{i % 3 + 1}, {-i}", "2, -700"),
        ("a FLOAT PRIMARY KEY", lambda i: f"{i / 7 + 0.1}", "100.0999984741211"),
        ("a BIT(12) PRIMARY KEY", lambda i: f"{i}", "700"),
        ("a DATE, b TIME(1), c TIMESTAMP, PRIMARY KEY (a, b DESC, c)",
         lambda i: f"'2020-01-0{i % 2 + 1}', SEC_TO_TIME({i % 5}), FROM_UNIXTIME({i + 1})",
         "'2020-01-01', '00:00:00.0', '1970-01-01 00:11:41'"),
        ("a BIGINT UNSIGNED NOT NULL UNIQUE", lambda i: f"{2 ** 64 - 1 - i}", str(2 ** 64 - 701))]


def test_each_type_of_key_and_odd_names(lab):
    names = ["t", "T", "a b", "a.b", "x`; DROP TABLE t; --", "it's\\", "größe%s", "select"]
    quoted = ["`" + name.replace("`", "``") + "`" for name in names]
    for table, (columns, row, _) in zip(quoted, KEYS):
        lab.run(f"CREATE TABLE {table} (`v``%` INT, {columns}) CHARSET utf8mb4",
                f"INSERT INTO {table} VALUES " + ",".join(f"({i}, {row(i)})" for i in range(701)))
    assert lab.verify()["rows"] == 701 * len(KEYS), "the chunks neither overlap nor leave a gap"
    lab.damage(lab.db3, *(f"UPDATE {table} SET `v``%` = -1 WHERE `v``%` = 700" for table in quoted))
    assert found(lab.verify("--repair")) == sorted(("db3", f"lab.{name}", "changed", key, key)
                                                   for name, (_, _, key) in zip(names, KEYS))
    assert all(rows_of(lab.db3, table) == rows_of(lab.master, table) for table in quoted)
    assert lab.verify("--table", "lab.a.b")["rows"] == 701


def test_large_tables_are_read_once(lab):
    """Also along an ENUM, whose order is not that of its names. Without a key so many rows are not locked."""
    lab.fill("seed", 200)
    numbers = "FROM (SELECT a.id * 200 + b.id AS i FROM seed a, seed b) AS numbers"
    lab.run("CREATE TABLE t (a ENUM('z', 'a', 'm'), id INT, PRIMARY KEY (a, id))", "CREATE TABLE keyless (id INT)",
            f"INSERT INTO t SELECT i % 3 + 1, i {numbers}", f"INSERT INTO keyless SELECT i {numbers}")
    before = int(lab.master.status("Handler_read_next"))
    assert lab.verify("--table", "t")["rows"] == 40000
    assert int(lab.master.status("Handler_read_next")) - before < 3 * 40000
    lab.damage(lab.db3, "DELETE FROM t WHERE id = 70000", "UPDATE keyless SET id = 1 WHERE id = 70000")
    result = lab.verify("--repair", code=1)
    assert [(d["table"], d["kind"], d["from"], d["repaired"]) for d in result["differences"]] == [
        ("lab.keyless", "content", None, False), ("lab.t", "missing", "2, 70000", True)]
    assert "too large" in result["notes"][0]


def test_a_table_without_a_key_that_takes_too_long_is_left_out(lab):
    lab.fill("seed", 1000)
    lab.run("CREATE TABLE t (" + ", ".join(f"c{i} TEXT DEFAULT ('x')" for i in range(40)) + ", id INT)")
    while not (result := lab.begin("--table", "t")()[1])["left_out"]:
        assert result["rows"] < 3000000
        lab.run("INSERT INTO t (id) SELECT a.id FROM seed a, seed b WHERE b.id <= 200")
    assert "it has no key, and cannot be read in 2 s" in result["left_out"][0]["reason"]


def test_tables_of_special_kinds(lab):
    """With the key by which a row is named, and whether it is repaired."""
    kinds = {"parts": ("(id INT PRIMARY KEY, v INT) PARTITION BY HASH (id) PARTITIONS 3", "2", True),
             "prefix": ("(id TEXT NOT NULL, v INT, UNIQUE KEY (id(3)))", None, True),
             "nullable": ("(id INT UNIQUE, v INT)", None, True),
             "hidden": ("(id INT NOT NULL, v INT NOT NULL, UNIQUE z (id), UNIQUE a (v) "
                        + ("IGNORED)" if lab.is_mariadb else "INVISIBLE)"), "2", True)}
    if lab.is_mariadb:
        kinds |= {"history": ("(id INT PRIMARY KEY, v INT) WITH SYSTEM VERSIONING", "2", False),
                  "aria": ("(id INT PRIMARY KEY, v INT) ENGINE=Aria", "2", False),
                  "hashed": ("(id TEXT NOT NULL UNIQUE, v INT)", None, True),
                  "packed": ("(id INT PRIMARY KEY, v TEXT COMPRESSED)", "2", True)}
    else:
        kinds |= {"functional": ("(id INT NOT NULL, v INT, UNIQUE ((id + 1)))", None, True)}
    for name, (definition, _, _) in kinds.items():
        lab.run(f"CREATE TABLE {name} {definition}", f"INSERT INTO {name} VALUES (1, 1), (2, 2), (3, 3)",
                f"UPDATE {name} SET v = 5 WHERE id = 3")
    assert lab.verify()["state"] == "same"
    lab.damage(lab.db3, *(f"UPDATE {name} SET v = 9 WHERE id = 2" for name in kinds))
    result = lab.verify("--repair", code=int(lab.is_mariadb))
    assert {d["table"]: (d["from"], d["repaired"]) for d in result["differences"]} == {
        f"lab.{name}": (key, is_repaired) for name, (_, key, is_repaired) in kinds.items()}


@pytest.mark.both_in_full
def test_keys_whose_values_the_server_treats_in_its_own_way(lab):
    """Names in an ENUM that look like a comment; the last member of a full SET, whose bit is that of a sign."""
    members = ", ".join(f"'s{i}'" for i in range(64))
    lab.run("CREATE TABLE e (k ENUM('image/*', 'text/html', 'text/plain', '*/*'), id INT, PRIMARY KEY (k, id))",
            "INSERT INTO e VALUES " + ",".join(f"({i % 4 + 1}, {i})" for i in range(2000)),
            f"CREATE TABLE s (k SET({members}) PRIMARY KEY, v INT)",
            "INSERT INTO s VALUES " + ",".join(f"({i + i % 2 * 2 ** 63}, 0)" for i in range(600)))
    result = lab.verify()
    assert result["rows"] == 2600 and "views" in result["never_compared"]
    lab.damage(lab.db3, "DELETE FROM e WHERE id = 1002", "UPDATE s SET v = 1 WHERE k = 's0,s63'")
    assert found(lab.verify("--repair")) == [("db3", "lab.e", "missing", "3, 1002", "3, 1002"),
                                             ("db3", "lab.s", "changed", str(2 ** 63 + 1), str(2 ** 63 + 1))]
    assert all(rows_of(lab.db3, table) == rows_of(lab.master, table) for table in "es")


@pytest.mark.mariadb
def test_a_sequence_differs_when_it_is_behind(lab):
    lab.run("CREATE SEQUENCE up NOCACHE", "CREATE SEQUENCE down INCREMENT -1 NOCACHE", "CREATE SEQUENCE other",
            "DO SETVAL(up, 50), SETVAL(down, -50)")
    lab.damage(lab.db3, "DO NEXTVAL(up), NEXTVAL(down)")
    assert lab.verify("--table", "up")["tables"] == 1 and lab.verify()["state"] == "same"
    lab.damage(lab.db3, "ALTER SEQUENCE up RESTART 7", "ALTER SEQUENCE down RESTART -7",
               "ALTER SEQUENCE other INCREMENT 2")
    result = lab.verify("--repair", code=1)
    texts = {d["table"]: d["text"] for d in result["differences"]}
    assert texts.pop("lab.other").count("INCREMENT") == 2
    assert texts == {"lab.up": "its next value is 7, the master's is 51",
                     "lab.down": "its next value is -7, the master's is -51"}
    assert "SETVAL" in result["notes"][0]
    lab.run("DO SETVAL(up, 51), SETVAL(down, -51)", "DROP SEQUENCE other")
    assert lab.verify()["state"] == "same"


@pytest.mark.mysql_in_full
def test_a_stored_column_is_compared_and_not_computed_in_another_zone(lab):
    lab.run("CREATE TABLE t (id INT PRIMARY KEY, at TIMESTAMP NULL, day DATE AS (DATE(at)) STORED)",
            "CREATE TABLE u (id INT PRIMARY KEY, at TIMESTAMP NULL, KEY ((DATE(at))))",
            "SET time_zone = '+09:00'", "INSERT INTO t (id, at) VALUES (1, '2026-01-01 03:00:00')",
            "INSERT INTO u VALUES (1, '2026-01-01 03:00:00')")
    assert lab.verify()["state"] == "same"
    lab.damage(lab.db3, "REPLACE INTO t (id, at) VALUES (1, '2025-12-31 18:00:00')", "INSERT INTO u VALUES (2, NULL)")
    result = lab.verify("--repair", code=1)
    assert [(d["table"], d["repaired"]) for d in result["differences"]] == [("lab.t", False), ("lab.u", False)]
    assert ["depends on the time zone" in note for note in result["notes"]] == [True, True]


def test_a_memory_table_is_not_opened(scene):
    """After a start its first opening is logged, which on a replica is an errant transaction."""
    lab = Lab(scene)
    lab.run("CREATE TABLE t (id INT PRIMARY KEY) ENGINE=MEMORY")
    lab.db3.stop()
    lab.db3.start()
    lab.db3.wait_ready()
    lab.cluster.wait_followers(lab.master, [lab.db3])
    lab.group.wait_ok("db1")
    assert "MEMORY" in lab.verify(code=4)["left_out"][0]["reason"]
    assert [s["state"] for s in lab.verify("--table", "lab.t", code=4)["servers"]] == ["left_out", "left_out"]
    assert lab.db3.position() == lab.master.position()


def test_more_tables_than_one_answer_lists(lab):
    lab.run(*(f"CREATE TABLE t{i} (id INT PRIMARY KEY) ENGINE=MyISAM" for i in range(1100)))
    lab.damage(lab.db3, "DROP TABLE t999")
    result = lab.verify(code=1)
    assert (result["tables"], found(result)) == (1101, [("db3", "lab.t999", "missing_table", None, None)])


def test_a_unique_value_in_the_way_stops_the_repair(lab):
    """The row that holds it is in a later batch."""
    lab.run("CREATE TABLE t (id INT PRIMARY KEY, u INT UNIQUE)",
            "INSERT INTO t VALUES " + ",".join(f"({i}, {i})" for i in range(1, 41)))
    lab.damage(lab.db3, "UPDATE t SET u = -u", "UPDATE t SET u = 41 + u")
    damaged = rows_of(lab.db3, "t")
    assert re.search("Duplicate entry.*: rebuild the server", lab.verify("--repair", code=1)["notes"][0])
    assert rows_of(lab.db3, "t") == damaged


@pytest.mark.mysql_in_full
@pytest.mark.also_on_8_0
def test_a_date_in_json_is_not_its_string(lab):
    """Both print alike. A repair writes text, and without a key also the rows that were right."""
    lab.run("CREATE TABLE t (id INT, j JSON)",
            "INSERT INTO t VALUES (1, JSON_OBJECT('at', DATE '2020-01-02')), (2, NULL)",
            "INSERT INTO t SELECT 3, CONCAT('[', REPEAT('\"a\",', 200000), '1]')")  # Too long to be searched.
    assert lab.verify()["state"] == "same"
    lab.run("DELETE FROM t WHERE id = 3")
    lab.damage(lab.db3, "DELETE FROM t WHERE id = 2")
    assert "cannot be written exactly" in lab.verify("--repair", code=1)["notes"][0]
    assert lab.db3.value("JSON_TYPE(j->'$.at') FROM lab.t") == "DATE"
    lab.damage(lab.db3, "DELETE FROM t", """INSERT INTO t VALUES (1, '{"at": "2020-01-02"}'), (2, NULL)""")
    assert found(lab.verify(code=1)) == [("db3", "lab.t", "content", None, None)]


def test_differences_that_simple_checksums_miss(lab):
    lab.run("CREATE TABLE moved (id INT PRIMARY KEY, a TEXT, b VARCHAR(9))", "INSERT INTO moved VALUES (1, 'a,', 'b')",
            "CREATE TABLE swapped (id INT PRIMARY KEY, u INT UNIQUE)", "INSERT INTO swapped VALUES (1, 2), (2, 1)",
            "CREATE TABLE twice (a INT)", "INSERT INTO twice VALUES (1), (1), (3)",
            "CREATE TABLE letter (a VARCHAR(9) PRIMARY KEY)", "INSERT INTO letter VALUES ('a')",
            "CREATE TABLE none (id INT PRIMARY KEY)")
    lab.damage(lab.db3, "UPDATE moved SET a = 'a', b = ',b'", "UPDATE swapped SET u = u + 9",
               "UPDATE swapped SET u = id", "UPDATE twice SET a = 2 WHERE a = 1", "UPDATE letter SET a = 'A'",
               "INSERT INTO none VALUES (-5), (7)")
    assert [d[1:] for d in found(lab.verify("--repair"))] == [
        ("lab.letter", "extra", "'A'", "'A'"), ("lab.letter", "missing", "'a'", "'a'"),
        ("lab.moved", "changed", "1", "1"), ("lab.none", "extra", "-5", "7"), ("lab.swapped", "changed", "1", "2"),
        ("lab.twice", "content", None, None)]
    assert all(rows_of(lab.db3, t) == rows_of(lab.master, t) for t in ("moved", "swapped", "twice", "letter", "none"))


def test_many_rows_differ(lab):
    lab.fill("t")
    lab.run("CREATE TABLE u (id INT PRIMARY KEY, v VARCHAR(40))", "CREATE TABLE many LIKE u",
            "INSERT INTO many VALUES " + ",".join(f"({i}, '')" for i in range(600)))
    lab.damage(lab.db3, "INSERT INTO u SELECT * FROM t", "DELETE FROM t WHERE id BETWEEN 400 AND 1600",
               "DELETE FROM many WHERE id % 2 = 0")
    result = lab.verify("--table", "many", code=1)
    assert result["differences_n"] == 300 and 20 < len(result["differences"]) < 300
    assert f"and {300 - len(result['differences'])} more" in lab.group.regent("verification", "show", "shop")[1]
    assert lab.verify("--table", "many", "--repair")["servers"][1]["repaired"] == 300
    result = lab.verify("--repair", code=1)
    assert found(result) == [("db3", "lab.t", "missing", "400", "1600"), ("db3", "lab.u", "extra", "2", "2000")]
    assert result["notes"] == ["lab.u on db3 was not repaired: too many rows differ: rebuild the server"]
    assert [s["name"] for s in result["servers"] if s["repair_tried"]] == ["db3"]
    assert "1,000 rows differ" in result["left_out"][0]["reason"]
    assert rows_of(lab.db3, "t") == rows_of(lab.master, "t") and len(rows_of(lab.db3, "u")) == 3000


def test_many_rows_that_differ_stay_reported_when_the_table_is_altered(lab):
    """db3 is left out of the table after 1,000 rows, so the second attempt would not find them again."""
    lab.fill()
    lab.damage(lab.db3, "DELETE FROM t WHERE id < 3000")
    lab.damage(lab.db2, "UPDATE t SET v = 'other' WHERE id = 6000")
    waits_n = lab.master.status("Innodb_row_lock_waits")
    with lab.master.connect(timeout=30) as session:
        session.begin()
        session.query("SELECT 1 FROM lab.t WHERE id = 6000 FOR UPDATE")
        finish = lab.begin("--table", "t")
        wait_for("it waits for the last row", 30, lambda: lab.master.status("Innodb_row_lock_waits") != waits_n)
        lab.db2.force("ALTER TABLE lab.t DROP v", logged=False)
    code, result = finish()
    assert (code, [row[:3] for row in found(result)]) == (1, [("db2", "lab.t", "definition"),
                                                              ("db3", "lab.t", "missing")])


def test_a_repair_neither_cascades_nor_runs_triggers(lab):
    lab.run("CREATE TABLE parent (id INT PRIMARY KEY, v INT)", "INSERT INTO parent VALUES (1, 1)",
            "CREATE TABLE child (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES parent (id) ON DELETE CASCADE)",
            "INSERT INTO child VALUES (1)", "CREATE TABLE audited LIKE parent", "INSERT INTO audited VALUES (1, 1)",
            "CREATE TABLE audit (id INT)", "CREATE TABLE plain (id INT PRIMARY KEY, v INT) ENGINE=MyISAM",
            "CREATE TRIGGER note AFTER DELETE ON audited FOR EACH ROW INSERT INTO audit VALUES (OLD.id)",
            "INSERT INTO plain VALUES (1, 1)", "CREATE TABLE big (id INT PRIMARY KEY, v LONGBLOB)",
            "INSERT INTO big VALUES (1, 1), (2, REPEAT('x', 2000000))", "CREATE TABLE fleeting (id INT) ENGINE=MEMORY")
    lab.damage(lab.db3, *(f"UPDATE {table} SET v = 2" for table in ("parent", "audited", "plain", "big")))
    result = lab.verify("--repair", code=1)
    assert [(d["table"], d["from"]) for d in result["differences"] if d["repaired"]] == [
        ("lab.big", "1"), ("lab.parent", "1")]
    for note, words in zip(result["notes"], ("its triggers would run", "too large", "cannot roll"), strict=True):
        assert words in note
    assert [(x["table"], "MEMORY" in x["reason"]) for x in result["left_out"]] == [("lab.fleeting", True)]
    assert (len(rows_of(lab.db3, "child")), rows_of(lab.db3, "audit")) == (1, [])
    assert [lab.db3.value(f"(SELECT v FROM lab.{table})") for table in ("audited", "plain")] == [2, 2]


def test_tables_that_are_missing_or_defined_otherwise(lab):
    lab.run(*(f"CREATE TABLE {name} (id INT PRIMARY KEY, v VARCHAR(9))" for name in ("gone", "wider", "keyless")),
            "CREATE VIEW a_view AS SELECT 1")
    lab.damage(lab.db3, "DROP TABLE gone", "ALTER TABLE wider MODIFY v VARCHAR(10)", "CREATE TABLE own (id INT)",
               "ALTER TABLE keyless DROP PRIMARY KEY")
    result = lab.verify("--repair", code=1)
    assert [d[1:3] for d in found(result)] == [("lab.gone", "missing_table"), ("lab.keyless", "definition"),
                                               ("lab.own", "extra_table"), ("lab.wider", "definition")]
    said = lab.group.regent("verification", "show", "shop")[1]
    assert re.search(r"lab.wider: the definition differs: column v varchar\(10\).*the master has column v varchar\(9",
                     said) and "Regent changes no definition" in said
    assert "in several tables" in lab.server("db3")["reason"]


def test_ddl_meanwhile_is_no_difference(lab):
    lab.fill()
    load = Load(lab)
    load.STATEMENTS = ("CREATE TABLE IF NOT EXISTS lab.brief (id INT)", "DROP TABLE IF EXISTS lab.brief",
                       "ALTER TABLE lab.t MODIFY v VARCHAR(41)", "ALTER TABLE lab.t MODIFY v VARCHAR(42)",
                       "DO SLEEP(.1)")
    load.threads = load.threads[:1]
    with load:
        results = [lab.begin()()[1] for _ in range(5)]
    assert not load.errors and [r["differences"] for r in results] == [[]] * 5
    assert {r["state"] for r in results} <= {"same", "incomplete"}


@pytest.mark.parametrize("change, back, reason", [
    ("CHANGE MASTER TO master_delay=100", "CHANGE MASTER TO master_delay=0", "it is a delayed replica"),
    (None, None, "it does not follow the master")])
def test_a_replica_that_cannot_be_compared_is_left_out(lab, change, back, reason):
    lab.fill(rows_n=5)
    with lab.group.paused():
        lab.db3.sql("STOP SLAVE", *([change, "START SLAVE"] if change else []))
        lab.master.sql("DELETE FROM lab.t")
        lab.group.wait_cluster(lambda c: change or c["servers"][2]["applier"] == "stopped", "db3 is seen stopped")
        wait_for("db3 is left out", 30, lambda: lab.verify(code=4)["left_out"] == [
            {"server": "db3", "table": None, "reason": reason}])
        lab.db3.sql("STOP SLAVE", *([back] if back else []), "START SLAVE")


def test_lag_holds_a_run_up_and_it_can_be_cancelled(lab):
    lab.fill(rows_n=5)
    with lab.held_up(lab.db3):
        finish = lab.begin()
        lab.wait_shown("it waits", lambda v: v["text"] == "waits for db3, which lags")
        code, _, said = lab.group.regent("verify", "shop", check=False)
        assert code == 5 and "runs already" in said
        assert "a verification runs since" in lab.group.regent("status")[1]
        lab.group.regent("verification", "cancel", "shop")
        code, result = finish()
        assert (code, result["state"]) == (1, "cancelled")
        assert lab.group.regent("verification", "cancel", "shop", check=False)[0] == 1
        finish = lab.begin()
        lab.wait_shown("it waits", lambda v: v["text"] == "waits for db3, which lags")
        os.kill(*workers_of(lab), signal.SIGKILL)
        code, result = finish()
        assert code == 1 and "its process on the leader has ended" in result["text"]
        finish = lab.begin()
        lab.wait_shown("it waits", lambda v: v["text"] == "waits for db3, which lags")
    assert finish()[0] == 0


def has_begun(pid):
    """Until then its manager waits for it, so a test that froze it would freeze the manager too."""
    try:
        with open(f"/proc/{pid}/comm") as f:
            return f.read() != "regentd\n"
    except (FileNotFoundError, ProcessLookupError):
        return False


def workers_of(lab):
    workers = []
    for pid in (manager.process.pid for manager in lab.group.running()):
        with open(f"/proc/{pid}/task/{pid}/children") as f:
            workers += filter(has_begun, map(int, f.read().split()))
    return workers


def test_a_row_that_a_client_keeps_locked_is_not_judged(lab):
    lab.fill(rows_n=5)
    lab.damage(lab.db3, "UPDATE t SET v = '' WHERE id = 2")
    lab.verify(code=1)
    with lab.master.connect(timeout=60) as session, session.cursor() as cursor:
        cursor.execute("BEGIN")
        cursor.execute("SELECT * FROM lab.t WHERE id = 2 FOR UPDATE")
        result = lab.verify(code=4)
    assert "Lock wait timeout" in result["left_out"][0]["reason"] and lab.server("db3")["differs"]


@pytest.mark.mysql_in_full
def test_transactions_of_other_sources_that_are_under_way(lab):
    """As on the master of a ring. Only a look under locks waits for them."""
    lab.fill(rows_n=5)
    with lab.master.connect(timeout=60) as one, lab.master.connect(timeout=60) as other:
        for session, digit in ((one, "1"), (other, "2")):
            session.cursor().execute(f"SET gtid_next = '{digit * 8}-0000-0000-0000-000000000000:7'")
        assert lab.verify()["state"] == "same"
        lab.damage(lab.db3, "DELETE FROM t")
        assert "it lags" in lab.verify(code=4)["left_out"][0]["reason"]
    assert found(lab.verify(code=1)) == [("db3", "lab.t", "missing", "2", "10")]


def holds_locks(server):
    with server.connect() as session, session.cursor() as cursor:
        try:
            cursor.execute("SELECT SUM(id) FROM lab.t FORCE INDEX (PRIMARY) FOR UPDATE NOWAIT")
        except pymysql.MySQLError as e:
            assert e.args[0] in (1205, 3572), e
            return True
    return False


def freeze_worker_when(lab, condition):
    def freeze():
        os.kill(worker, signal.SIGSTOP)
        if condition():
            return True
        os.kill(worker, signal.SIGCONT)
        return False
    worker = wait_for("a worker runs", 20, lambda: workers_of(lab), pause=0.001)[0]
    wait_for("the worker is caught at it", 30, freeze, pause=0.002)
    return worker


def scatter(lab):
    lab.fill(rows_n=1900)
    lab.run("ALTER TABLE t ADD n INT")
    lab.damage(lab.db3, "UPDATE t SET v = '' WHERE id % 4 = 0")


def test_a_frozen_worker_does_not_hold_up_the_master(lab):
    scatter(lab)
    finish = lab.begin()
    worker = freeze_worker_when(lab, lambda: holds_locks(lab.master))
    began = time.monotonic()
    lab.master.sql("DELETE FROM lab.t WHERE id % 4 = 0")
    assert time.monotonic() - began < 2.5
    os.kill(worker, signal.SIGCONT)
    assert {d["kind"] for d in finish()[1]["differences"]} <= {"changed"}, "lost locks prove nothing"


def test_a_frozen_repair_overwrites_no_newer_row(lab):
    scatter(lab)
    finish = lab.begin("--repair")
    wait_for("the repair begins", 30, lambda: (shown := lab.shown()) and shown["differences"])
    worker = freeze_worker_when(lab, lambda: holds_locks(lab.master))
    lab.run("UPDATE t SET n = 1")
    os.kill(worker, signal.SIGCONT)
    finish()
    assert rows_of(lab.db3, "t") == rows_of(lab.master, "t")


def test_a_newer_token_refuses_the_repair(lab):
    """S3: as if another leader had taken the server."""
    lab.fill(rows_n=5)
    lab.damage(lab.db3, "UPDATE t SET v = '' WHERE id = 2")
    for column in ("token", "term"):
        lab.damage(lab.db3, f"UPDATE regent.fence SET {column} = {column} + 1000000")
        with lab.group.paused():
            result = lab.verify("--repair", code=1)
        lab.damage(lab.db3, f"UPDATE regent.fence SET {column} = {column} - 1000000")
        assert "another leader has taken the server" in result["notes"][0]
        assert lab.db3.value("(SELECT v FROM lab.t WHERE id = 2)") == ""


@pytest.mark.both_in_full
def test_a_column_more_or_less_is_named(lab):
    lab.run("CREATE TABLE t (id INT PRIMARY KEY, v INT)", "CREATE TABLE u LIKE t")
    lab.damage(lab.db3, "ALTER TABLE t ADD b INT", "ALTER TABLE u DROP v")
    assert [d["text"] for d in lab.verify(code=1)["differences"]] == [
        "column b int, which the master lacks", "it lacks column v int"]


def test_a_policy_does_not_spread_the_loss_of_a_row_on_the_master(scene):
    """Not one replica after the other, either, while the second one is left out."""
    lab = Lab(scene)
    lab.fill(rows_n=10)
    lab.master.sql("DELETE FROM lab.t WHERE id = 2", logged=False)
    assert "look at the rows before a repair" in lab.verify(code=1)["notes"][0]
    lab.declare("{policy: repair}")
    lab.group.regent("maintenance", "on", "shop", "db3", "--reason", "patch")
    assert "the master may be the one that was changed" in lab.verify(code=1)["notes"][0]
    assert [len(rows_of(s, "t")) for s in (lab.db2, lab.db3)] == [10, 10]
    lab.group.regent("maintenance", "off", "shop", "db3")
    lab.master.sql("INSERT INTO lab.t VALUES (2, 'v1')", logged=False)
    assert lab.verify()["state"] == "same"
    lab.group.wait_ok("db1")


def test_wrong_requests(lab):
    assert "no server has a table lab.t' OR 1" in lab.verify("--table", "lab.t' OR 1", code=1)["text"]
    for words, code, said in ((["nowhere"], 1, "no cluster"), (["shop", "--table", ""], 2, "DATABASE.TABLE"),
                              (["shop", "--table", "x" * 300], 2, "at most"),
                              (["shop", "--table", "t", "--table", "u"], 2, "twice"),
                              (["shop", "--table", b"\xff"], 1, "UTF-8")):
        got = lab.group.regent("verify", *words, check=False)
        assert got[0] == code and said in got[2], got


def test_grants_schedule_policy_and_alarms(scene):
    lab = Lab(scene, grants=())
    lab.fill(rows_n=2100)
    assert "never verified" in lab.group.regent("verification", "show", "shop")[1]
    damage_three(lab, lab.db3)
    lab.declare("{every: 1s, policy: repair}")
    assert "verify: {every: 1s, policy: repair}" in lab.group.regent("cluster", "show", "shop")[1]
    lab.wait_shown("the grant is named", lambda v: v["scheduled"] and v["state"] == "failed" and TO_READ in v["text"])
    lab.run(TO_READ)
    lab.wait_shown("the other grant is named", lambda v: v["state"] == "differs" and TO_REPAIR in v["notes"][0])
    lab.run(TO_REPAIR)
    wait_for("db3 is repaired", 30, lambda: lab.events("verify.repaired"))
    assert rows_of(lab.db3, "t") == rows_of(lab.master, "t")

    lab.master.sql("UPDATE lab.t SET v = 'unlogged' WHERE id = 2", logged=False)
    result = lab.wait_shown("both differ", lambda v: v["state"] == "differs" and len(v["differences"]) == 2)
    assert "the master may be the one that was changed" in result["notes"][0]
    assert [s.value("(SELECT v FROM lab.t WHERE id = 2)") for s in (lab.db2, lab.db3)] == ["v1", "v1"]
    wait_for("an alarm names db3", 30,
             lambda: "shop/db3: db3: its data differs" in lab.group.regent("alarm", "list")[1])
    lab.group.stop()


@pytest.mark.mysql_in_full
def test_what_mysql_hides_from_the_catalogue(scene):
    if mysql.release() < (8, 0, 30):
        pytest.skip("MySQL generates primary keys from 8.0.30 on")
    lab = Lab(scene)
    for server in lab.cluster.servers:
        server.sql("SET GLOBAL partial_revokes = 1, GLOBAL show_gipk_in_create_table_and_information_schema = 0")
    lab.run("SET sql_generate_invisible_primary_key = 1", "CREATE TABLE t (v INT)", "INSERT INTO t VALUES (1), (2)",
            "REVOKE SELECT ON lab.* FROM " + TO_READ.partition(" TO ")[2])
    lab.damage(lab.db3, "UPDATE t SET v = 9 WHERE v = 2")
    assert TO_READ in " ".join("".join(lab.group.regent("verify", "shop", check=False, seconds=90)[1:]).split())
    lab.run(TO_READ)
    lab.verify("--repair")
    assert lab.db3.value("GROUP_CONCAT(my_row_id, ':', v ORDER BY v) FROM lab.t") == "1:1,2:2"
    lab.group.stop()


def test_a_failed_scheduled_run_is_an_alarm(scene):
    lab = Lab(scene, grants=())
    lab.declare("{every: 1h}")
    wait_for("the alarm", 30, lambda: "scheduled verification has failed" in lab.group.regent("alarm", "list")[1])
    lab.run(TO_READ)
    lab.verify()
    wait_for("its end", 30, lambda: "verification" not in lab.group.regent("alarm", "list")[1])
    assert len(lab.events("verify.begin")) == 2


def test_leader_and_master_die_in_the_middle(scene):
    """The run is begun again by the next leader, with the next master. The replicas follow the backup."""
    lab = Lab(scene, replicas_from="backup")
    lab.fill()
    lab.cluster.wait_followers(lab.db2, [lab.db3])
    expected = damage_three(lab, lab.db3)
    assert found(lab.verify(code=1)) == expected
    lab.stage.write(10)
    with lab.held_up(lab.db3):
        finish = lab.begin()
        lab.wait_shown("it waits", lambda v: v["text"] == "waits for db3, which lags")
        (worker,) = workers_of(lab)
        lab.stage.fault("leader+kill")
    wait_for("db2 takes writes", 20, lab.db2.is_writable)
    code, result = finish()
    assert (code, result["master"], found(result)) == (1, "db2", expected)
    assert [x["server"] for x in result["left_out"]] == ["db1"]
    assert not os.path.exists(f"/proc/{worker}/fd/0")


def test_a_backup_that_differs_is_not_promoted_silently(scene):
    lab = Lab(scene)
    lab.fill()
    damage_three(lab, lab.db2)
    lab.verify(code=1)
    assert lab.group.status_now()["failover"]["to"] == "db3"
    for command in ("failover", "switchover"):
        assert "DATA DIFFERS: db2" in lab.group.regent(command, "shop", "--to", "db2", "--dry-run")[1]
    assert "db3 takes over from db1" in lab.group.regent("switchover", "shop", "--dry-run")[1]
    lab.stage.write(10)
    lab.master.kill()
    wait_for("db3 takes writes", 20, lab.db3.is_writable)
    lab.stage.write(10)
    lab.master.start()
    lab.group.wait_cluster(lambda c: c["servers"][0]["health"] == "ok" and c["lossless"], "db1 is back", 60)
    assert not lab.events("verify.promoted")

    lab.group.switch_over("shop", "--to", "db2")
    assert "db2 is master although its data differed" in lab.events("verify.promoted")[0]
    assert "it was promoted although its data differed" in lab.server("db2")["reason"]
    lab.declare("{policy: repair}")
    result = lab.verify(code=1)
    assert {d["server"] for d in result["differences"] if not d["repaired"]} == {"db1", "db3"}
    assert "the master's own data differed" in result["notes"][0]
    assert lab.verify("--repair")["state"] == "repaired"
    lab.group.wait_ok("db2")


def test_policy_rebuild(scene):
    lab = Lab(scene)
    agents = lab.stage.add_agents()
    lab.fill()
    damage_three(lab, lab.db3)
    lab.declare("{policy: rebuild}")
    lab.verify(code=1)
    job = agents.wait_job("db3", "the rebuild ends", seconds=240,
                          condition=lambda job: job["kind"] == "rebuild" and job["state"] != "running")
    assert job["state"] == "finished" and len(agents["db3"].old_data()) == 1
    assert "lab.t: a changed row, id = 10, and 2 more" in " ".join(lab.events("job.begin"))
    lab.group.wait_ok("db1")
    assert lab.verify()["state"] == "same"
    for agent in agents.values():
        agent.stop()


def test_the_master_dies_in_the_middle_of_a_repair(scene):
    """Of its backup, which is needed at once."""
    lab = Lab(scene)
    lab.fill(rows_n=1900)
    lab.damage(lab.db2, "UPDATE t SET v = '' WHERE id % 4 = 0")
    lab.stage.write(10)
    finish = lab.begin("--repair")
    wait_for("the repair begins", 30, lambda: (lab.shown() or {}).get("differences"))
    freeze_worker_when(lab, lambda: holds_locks(lab.master))
    lab.master.kill()
    lab.stage.write(10, seconds=10)
    code, result = finish()
    assert (code, result["master"], result["servers"][1]["state"]) == (4, "db3", "repaired")
    assert rows_of(lab.db2, "t") == rows_of(lab.db3, "t") and not lab.events("verify.promoted")
    assert lab.stage.finish_under(lab.db3) == []


def test_a_repair_ends_when_the_new_master_was_not_compared(scene):
    """The operator has judged db1 right. Its successor has the wrong rows, and must not pass them on."""
    lab = Lab(scene)
    lab.fill()
    right = rows_of(lab.master, "t")
    damage_three(lab, lab.db2)
    with lab.held_up(lab.db3):
        finish = lab.begin("--repair")
        lab.wait_shown("it waits", lambda v: v["text"] == "waits for db3, which lags")
        lab.master.kill()
        lab.group.wait_cluster(lambda c: c["master"] == "db2", "db2 is promoted")
    code, result = finish()
    assert rows_of(lab.db3, "t") == right
    assert code == 1 and "decide again which server is right" in result["text"]


def test_a_replica_freezes_and_the_master_stays_away(scene):
    lab = Lab(scene)
    lab.fill()
    with lab.held_up(lab.db3):
        finish = lab.begin()
        lab.wait_shown("it waits", lambda v: v["text"] == "waits for db3, which lags")
        lab.db3.freeze()
        code, result = finish()
        lab.db3.thaw()
    assert (code, result["left_out"][0]["reason"]) == (4, "the leader cannot reach it")
    lab.group.regent("cluster", "pause", "shop")
    for server in (lab.db2, lab.db3):
        server.sql("STOP SLAVE SQL_THREAD")
    lab.master.sql("DELETE FROM lab.t")
    assert lab.verify(code=1)["text"] == "no replica could be compared; db2: it does not follow the master"
    lab.master.kill()
    lab.group.wait_cluster(lambda c: c["state"] == "no_master", "the master is missed")
    assert "for a minute the master did not answer" in lab.verify(code=1)["text"]


def test_a_ring_with_three_writers_over_the_api(scene):
    ring = Ring(scene)
    api = Api(ring.group)
    ring.start()
    ring.link()
    ring.master("east").type(TO_READ, TO_REPAIR)
    ring.start_writers()
    ring.write(12)

    def verify(name, **more):
        manager = ring.group.managers[0]
        assert api.ask(manager, "/v1/verify", {"cluster": name, **more}, "operator")[0] == 202
        return wait_for("its end", 60, lambda: (v := api.ask(manager, f"/v1/status?cluster={name}")[1]["clusters"][0][
            "verification"])["ended"] and v["state"], pause=0.1)

    assert [verify(name) for name in 2 * list(ring.clusters)] == 6 * ["same"]
    with ring.group.paused("west"):
        ring["west"].backup.force(f"INSERT INTO {RING_TABLE} VALUES ('own', 1, 0)", logged=False)
    assert [verify(name) for name in ring.clusters] == ["same", "differs", "same"]
    assert verify("west", table=RING_TABLE, repair=True) == "repaired"
    ring.write(6)
    ring.stop_writers()
