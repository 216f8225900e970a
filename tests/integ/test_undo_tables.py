"""What an undo does depends on the tables of the tail: their engines, keys, triggers and generated columns."""
import pytest
from fixtures import variant
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import wait_for
from test_old_master_returns import commit_unanswered, server_of
from test_salvage import ask, wait_reason

pytestmark = pytest.mark.only_in_full

# A virtual column and a later one that was added in front move the key's place in InnoDB's catalogue.
KEYS = ["CREATE TABLE shop.users (twice INT AS (logins * 2), code INT UNIQUE, pad INT, logins INT, id INT PRIMARY KEY)",
        "ALTER TABLE shop.users ADD added INT FIRST",
        "INSERT INTO shop.users (code, logins, id) VALUES (1, 0, 1), (2, 0, 2)",
        "CREATE TABLE shop.tokens (id INT PRIMARY KEY, code INT,"
        " FOREIGN KEY (code) REFERENCES shop.users (code) ON UPDATE CASCADE)",
        "INSERT INTO shop.tokens VALUES (1, 1)",
        "CREATE TABLE shop.teams (id INT PRIMARY KEY, n INT)", "INSERT INTO shop.teams VALUES (1, 0)",
        "CREATE TABLE shop.seats (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES shop.teams (id) ON DELETE CASCADE)",
        "INSERT INTO shop.seats VALUES (1)"]


def set_up(scene, statements, option=""):
    stage = Stage(scene, servers_n=3)
    for server in stage.cluster.servers:
        server.append_option(f"default_time_zone='+09:00'\n{option}")
    stage.set_up()
    if scene.flavour == "mariadb" and stage.cluster.master.value("@@version") >= "11":
        # It leaves generated columns out of the binary log, so their tables are not undone (docs/internals/repairs.md).
        statements = [statement.replace(" AS (", " DEFAULT (") for statement in statements]
    stage.cluster.master.sql(*statements)
    return stage


def return_with_tail(stage, statements):
    commit_unanswered(stage, statements)
    stage.cluster.master.start()
    stage.cluster.master.wait_ready()
    return stage.cluster.master, stage.cluster.backup


def assert_undone(stage, old, new, questions):
    stage.group.wait_cluster(lambda c: server_of(c, old)["state"] == "member", f"{old.name} is a member again", 40)
    assert stage.finish()[2] == []
    stage.cluster.wait_caught_up(new, [old])
    assert old.value("COUNT(*) FROM regent.undone") == 1
    for question in questions:
        assert old.sql(question) == new.sql(question) != [], question


@pytest.mark.both_in_full
def test_what_applications_write_all_day_is_undone(scene):
    """No column changes that a cascading key refers to. The index has the day of the servers' zone."""
    stage = set_up(scene, [
        *KEYS, "CREATE TABLE shop.`größe-1` (id INT PRIMARY KEY) PARTITION BY HASH (id) PARTITIONS 2",
        "CREATE TABLE shop.visits (id INT PRIMARY KEY, at TIMESTAMP NULL, day DATE AS (DATE(at)) /*!80000 STORED */)",
        "/*!80000 CREATE INDEX day ON shop.visits (day) */",
        "INSERT INTO shop.visits (id, at) VALUES (1, '2026-01-01 03:00:00')"])
    old, new = return_with_tail(stage, [
        "UPDATE shop.users SET logins = logins + 1, added = 5", "DELETE FROM shop.users WHERE id = 2",
        "UPDATE shop.teams SET n = 1", "INSERT INTO shop.`größe-1` VALUES (1)", "DELETE FROM shop.visits",
        "UPDATE shop.`größe-1` SET id = 3"])
    assert_undone(stage, old, new, [
        "SELECT * FROM shop.users, shop.tokens, shop.teams, shop.seats ORDER BY users.id",
        "SELECT COUNT(*) FROM shop.`größe-1`",
        "SELECT * FROM shop.visits WHERE day = '2026-01-01'"])


@pytest.mark.mysql_in_full
def test_generated_columns_get_the_zone_of_their_transaction(scene):
    stage = set_up(scene, [
        "CREATE TABLE shop.sales (id INT PRIMARY KEY, n INT, at TIMESTAMP NULL, hour INT AS (HOUR(at)) STORED,"
        " day DATE AS (DATE(at)), KEY (day))",
        "SET time_zone = '-11:00'", "INSERT INTO shop.sales (id, n, at) VALUES (1, 0, '2026-01-01 22:00:00')"])
    old, new = return_with_tail(stage, ["SET time_zone = '-11:00'", "UPDATE shop.sales SET n = 1"])
    assert_undone(stage, old, new, ["SELECT n, hour FROM shop.sales WHERE hour = 22",
                                    "SELECT id FROM shop.sales FORCE INDEX (day) WHERE day = '2026-01-01'"])


@pytest.mark.mariadb_in_full
@pytest.mark.parametrize("alone", [False, True], ids=["in-a-row", "alone"])
def test_a_sequence_stays_where_it_is(scene, alone):
    """Inside a transaction the new value is logged at once, as a transaction of its own."""
    stage = set_up(scene, ["CREATE SEQUENCE shop.numbers NOCACHE", "GRANT SELECT ON *.* TO regent",
                           "CREATE TABLE shop.bills (id INT PRIMARY KEY DEFAULT NEXTVAL(shop.numbers))",
                           "INSERT INTO shop.bills VALUES ()"])
    old, new = return_with_tail(stage, [*([] if alone else ["COMMIT"]), "INSERT INTO shop.bills VALUES ()"])
    assert_undone(stage, old, new, ["SELECT * FROM shop.bills"])
    assert (old.value("next_not_cached_value FROM shop.numbers"), new.value("NEXTVAL(shop.numbers)")) == (3, 2)


BY_TRIGGER = ["CREATE TABLE shop.orders (id INT PRIMARY KEY)", "CREATE TABLE shop.carts (id INT) ENGINE=MyISAM",
              "INSERT INTO shop.carts VALUES (1), (2)",
              "CREATE TRIGGER shop.t AFTER INSERT ON shop.orders FOR EACH ROW DELETE FROM shop.carts WHERE id = NEW.id"]
VERSIONED = ["CREATE TABLE shop.teams (id INT PRIMARY KEY) WITH SYSTEM VERSIONING", "INSERT INTO shop.teams VALUES (1)",
             *KEYS[-2:]]
ODD_KEYS = [statement.replace("shop.teams", "shop.`Té'am-s`") for statement in KEYS[-4:]]
MARIADB = pytest.mark.mariadb_in_full


@pytest.mark.parametrize("tables, option, tail, reason", [
    pytest.param(BY_TRIGGER, "", ["COMMIT", "INSERT INTO shop.orders VALUES (1)"], "not of InnoDB: shop.carts",
                 marks=pytest.mark.mariadb, id="myisam-by-trigger"),
    pytest.param(BY_TRIGGER, "slave_run_triggers_for_rbr=ENFORCE", ["INSERT INTO shop.orders VALUES (7)"],
                 "the triggers of shop.orders would run", marks=MARIADB, id="triggers"),
    pytest.param(VERSIONED, "", ["DELETE FROM shop.teams"], "key on shop.teams", marks=MARIADB, id="versioned"),
    variant(KEYS, "", ["UPDATE shop.users SET code = 7 WHERE id = 1"], "key on shop.users", id="update"),
    variant(ODD_KEYS, "", ["DELETE FROM shop.`Té'am-s`"], "key on shop.T", id="odd-name"),
    variant(KEYS, "", ["DELETE FROM shop.teams"], "key on shop.teams", id="delete")])
def test_what_may_have_changed_more_is_left_alone(scene, tables, option, tail, reason):
    stage = set_up(scene, tables, option)
    old, _ = return_with_tail(stage, tail)
    assert "rejoin shop db1 --rebuild" in wait_reason(stage, old, reason)
    assert not old.value("COUNT(*) FROM information_schema.TABLES WHERE TABLE_NAME = 'undone'")
    assert not old.slave()


@pytest.mark.mariadb_in_full
def test_salvage_shows_the_values_of_mariadbs_own_types(scene):
    stage = set_up(scene, ["CREATE TABLE shop.t (id UUID PRIMARY KEY, a INET6, b INET4, c BINARY(5), d TEXT COMPRESSED,"
                           " e VARCHAR(500) COMPRESSED, f CHAR(9))"])
    return_with_tail(stage, ["INSERT INTO shop.t VALUES ('123e4567-e89b-12d3-a456-426614174000', '2001:db8::100',"
                             " '10.1.0.0', X'ff01', REPEAT('it''s', 200), 'short', 'text')"])
    salvage, = wait_for("the tail is saved", 30, lambda: ask(stage, "salvage", "list", "shop")["salvages"])
    sql = ask(stage, "salvage", "show", str(salvage["id"]))["sql"]
    for value in ("UUID '123e4567-e89b-12d3-a456-426614174000'", "INET6 '2001:db8:0:0:0:0:0:100'", "INET4 '10.1.0.0'",
                  "BINARY X'FF01000000'", ", '" + "it\\'s" * 200 + "', 'short', 'text')"):
        assert value in sql
