"""A server whose rows were changed by anything but replication is used only after it was compared with the master.

The differences are made outside the binary log, where no check of a method or of a position can see them."""
import contextlib
import os
import signal
from concurrent.futures import ThreadPoolExecutor

import pytest
from fixtures import variant
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import wait_for
from test_agent import events, finish, regent
from test_agent import set_up as set_up_with_agents
from test_old_master_returns import commit_unanswered, server_of
from test_verify import workers_of

pytestmark = pytest.mark.both_in_full

GRANT = "GRANT SELECT, LOCK TABLES ON *.* TO regent"
RELAX = "SET GLOBAL innodb_flush_log_at_trx_commit = 0"

# The type of a key, and a value of it.
KEYS = [("TINYINT", "-7"), ("BIGINT UNSIGNED", "18446744073709551615"), ("DECIMAL(12,3)", "-0.25"), ("YEAR", "2026"),
        ("DOUBLE", "0.1"), ("BIT(11)", "b'10110110101'"), ("ENUM('s','m')", "'m'"), ("BINARY(16)", "X'00ff27'"),
        ("VARBINARY(9)", "X'2c00'"), ("CHAR(9) CHARACTER SET latin1", "'Grüße'"), ("VARCHAR(90)", "'a,''ü'"),
        ("DATE", "'2026-01-02'"), ("DATETIME(3)", "'2026-01-02 03:04:05.678'"), ("TIME(1)", "'-12:13:14.5'"),
        ("TIMESTAMP(6) DEFAULT '2000-01-01'", "'2026-01-02 03:04:05.000901'")]
MARIADB_KEYS = [("UUID", "'123e4567-e89b-12d3-a456-426614174000'"), ("INET6", "'2001:db8::100'"),
                ("INET4", "'10.1.0.0'")]


def set_up(scene, *statements, servers_n=3, durability="lossless"):
    stage = Stage(scene, servers_n=servers_n)
    for server in stage.cluster.servers:
        server.append_option("default_time_zone='+09:00'")
    stage.set_up(durability=durability)
    on_all(stage, "DO 1", *statements)
    return stage


def on_all(stage, *statements):
    stage.cluster.master.sql(*statements)
    stage.cluster.wait_caught_up(stage.cluster.master, stage.cluster.servers[1:])


def wait_server(stage, server, what, condition, seconds=60):
    status = stage.group.wait_cluster(lambda c: condition(server_of(c, server)), f"{server.name} {what}", seconds)
    return server_of(status, server)


def wait_doubt(stage, server, state, health):
    return wait_server(stage, server, f"is {health}, and its doubt {state}",
                       lambda s: (s["doubt"] or {}).get("state") == state and s["health"] == health)


def relax(stage, server):
    before = len(events(stage, "server.not_durable"))
    server.sql(RELAX)
    wait_for("the setting is committed", 10, lambda: len(events(stage, "server.not_durable")) > before)


def restart(server, how):
    how()
    server.process.wait()
    server.start()
    server.wait_ready()


def skip_last_transaction(scene, master, replica):
    if scene.flavour == "mariadb":
        replica.sql("STOP ALL SLAVES", f"SET GLOBAL gtid_slave_pos = '{master.position()}'", "START ALL SLAVES")
    else:
        gtid = master.value(f"GTID_SUBTRACT(@@gtid_executed, '{replica.position()}')")
        replica.sql(f"SET gtid_next = '{gtid}'", "BEGIN", "COMMIT", "SET gtid_next = AUTOMATIC", "START SLAVE")


@pytest.mark.only_in_full
def test_a_replica_is_compared_after_an_error_was_skipped(scene):
    stage = set_up(scene, GRANT, "CREATE TABLE shop.orders (id INT PRIMARY KEY)")
    master, _, replica = stage.cluster.servers
    replica.force("INSERT INTO shop.orders VALUES (1)", logged=False)
    master.sql("INSERT INTO shop.orders VALUES (1), (2)")
    assert wait_doubt(stage, replica, "counts", "broken")["doubt"]["cause"] == "replication_error"
    skip_last_transaction(scene, master, replica)
    assert wait_doubt(stage, replica, None, "attention")["differs"]


@pytest.mark.only_in_full
@pytest.mark.parametrize("differs", [False, True])
def test_another_error_voids_a_pass_and_no_difference(scene, differs):
    """It may be skipped in a table that the worker has passed. The worker is frozen, so that it lasts until then."""
    stage = set_up(scene, GRANT, "CREATE TABLE shop.orders (id INT PRIMARY KEY)")
    master, _, replica = stage.cluster.servers
    replica.force("INSERT INTO shop.orders VALUES (1), (2)", logged=False)
    master.sql("INSERT INTO shop.orders VALUES (1)")
    wait_doubt(stage, replica, "counts", "broken")
    skip_last_transaction(scene, master, replica)
    worker = wait_for("a worker runs", 20, lambda: workers_of(stage), pause=0.001)[0]
    os.kill(worker, signal.SIGSTOP)
    master.sql("INSERT INTO shop.orders VALUES (2)" + (", (3)" if differs else ""))
    wait_doubt(stage, replica, "counts", "broken")
    skip_last_transaction(scene, master, replica)
    wait_server(stage, replica, "replicates", lambda s: s["health"] != "broken")
    os.kill(worker, signal.SIGCONT)
    assert bool(wait_doubt(stage, replica, None, "attention" if differs else "ok")["differs"]) == differs
    repeated = [line for line in stage.group.wait_leader().lines("check.failed") if "another error" in str(line)]
    assert len(repeated) == (0 if differs else 1)


@pytest.mark.only_in_full
def test_a_verification_does_not_clear_what_a_check_has_found_meanwhile(scene):
    stage = set_up(scene, GRANT, *(f"CREATE TABLE shop.{name} (id INT PRIMARY KEY)" for name in ("a", "orders")))
    master, _, replica = stage.cluster.servers
    replica.force("INSERT INTO shop.orders VALUES (1)", "INSERT INTO shop.a VALUES (1)", logged=False)
    assert stage.group.regent("verify", "shop", "--table", "shop.a", check=False)[0] == 1
    replica.force("DELETE FROM shop.a", logged=False)
    with ThreadPoolExecutor() as pool:
        run = pool.submit(stage.group.regent, "verify", "shop", "--table", "shop.a", seconds=60)
        worker = wait_for("a worker runs", 20, lambda: workers_of(stage), pause=0.001)[0]
        os.kill(worker, signal.SIGSTOP)
        master.sql("INSERT INTO shop.orders VALUES (1), (2)")
        wait_doubt(stage, replica, "counts", "broken")
        skip_last_transaction(scene, master, replica)
        wait_doubt(stage, replica, None, "attention")
        with contextlib.suppress(ProcessLookupError):
            os.kill(worker, signal.SIGCONT)
        run.result()
    assert server_of(stage.group.status_now(), replica)["differs"]


# --- an undo

def return_with_tail(stage, statements):
    commit_unanswered(stage, statements)
    stage.cluster.master.start()
    return stage.cluster.master


def test_the_rows_of_an_undo_are_compared_whatever_their_keys(scene):
    """Each table has one row that the tail touches, and one that it does not. Both differ."""
    keys = KEYS + (MARIADB_KEYS if scene.flavour == "mariadb" else [])
    tables = [f"shop.k{i}" for i in range(len(keys))]
    stage = set_up(scene, GRANT, "SET NAMES utf8mb4", *(statement for table, (kind, value) in zip(tables, keys) for
                   statement in (f"CREATE TABLE {table} (n INT, k {kind}, part INT, PRIMARY KEY (part, k))",
                                 f"INSERT INTO {table} VALUES (0, {value}, 1), (0, {value}, 2)")))
    stage.cluster.backup.force(*(f"UPDATE {table} SET n = 5" for table in tables), logged=False)
    old = return_with_tail(stage, [f"UPDATE {table} SET n = 1 WHERE part = 1" for table in tables])
    found = wait_doubt(stage, old, "differs", "quarantined")
    # A DOUBLE names no row for sure, so all of its table is compared.
    assert found["doubt"] == {"cause": "undo", "state": "differs",
                              "text": f"shop.k0: a changed row, part, k = 1, -7, and {len(keys)} more"}
    assert found["differs"] and found["doubt"]["text"] in found["reason"]
    regent(stage, "server", "trust", "shop", old.name)
    assert wait_doubt(stage, old, None, "attention")["differs"]


@pytest.mark.only_in_full
def test_tables_that_cannot_roll_back_are_compared_after_an_undo(scene):
    stage = set_up(scene, GRANT, "CREATE TABLE shop.carts (id INT PRIMARY KEY) ENGINE=MyISAM",
                   "CREATE TABLE shop.cache (id INT) ENGINE=MEMORY", "CREATE TABLE shop.orders (id INT PRIMARY KEY)")
    stage.cluster.master.force("INSERT INTO shop.carts VALUES (7)", logged=False)
    old = return_with_tail(stage, ["INSERT INTO shop.orders VALUES (1)"])
    assert wait_doubt(stage, old, "differs", "quarantined")["doubt"]["text"] == "shop.carts: an extra row, id = 7"


@pytest.mark.only_in_full
def test_a_table_that_was_renamed_since_the_tail_is_compared(scene):
    stage = set_up(scene, GRANT, "CREATE TABLE shop.orders (id INT PRIMARY KEY)")
    old = stage.cluster.master
    stage.cluster.backup.force("INSERT INTO shop.orders VALUES (1)", logged=False)
    commit_unanswered(stage, ["INSERT INTO shop.orders VALUES (1)"])
    stage.cluster.backup.sql("RENAME TABLE shop.orders TO shop.sales")
    old.start()
    assert wait_doubt(stage, old, "differs", "quarantined")["doubt"]["text"] == "shop.sales: a missing row, id = 1"


@pytest.mark.parametrize("grants", [pytest.param([GRANT], id="readable"), variant([], id="default-grants")])
def test_an_old_master_that_is_the_same_is_the_backup_again(scene, grants):
    stage = set_up(scene, *grants, "CREATE TABLE shop.orders (id INT PRIMARY KEY)")
    old = return_with_tail(stage, ["INSERT INTO shop.orders VALUES (1), (2)"])
    found = server_of(stage.wait_whole(stage.cluster.backup, old, 60), old)
    if grants:
        assert found["doubt"] is None
        assert events(stage, "doubt.cleared") == ["db1 was compared with the master: no difference in the data that "
                                                  "was in doubt (3 rows of 2 tables)"]
        return
    assert found["doubt"]["state"] == "not_compared" and "GRANT SELECT ON *.*" in found["reason"]
    assert "NOTE      db1 was not compared after an undo" in regent(stage, "status")
    stage.cluster.backup.sql(GRANT)
    regent(stage, "verify", "shop")
    wait_doubt(stage, old, None, "ok")


@pytest.mark.mariadb_in_full
def test_the_rows_that_a_start_has_cut_are_compared(scene):
    stage = set_up_with_agents(scene)
    master, backup, _ = stage.cluster.servers
    on_all(stage, "CREATE TABLE shop.orders (id INT PRIMARY KEY, n INT)", "INSERT INTO shop.orders VALUES (1,0), (2,0)")
    backup.force("UPDATE shop.orders SET n = 5", logged=False)
    stage.agents[master.name].write_config(auto_rebuild="false")
    stage.agents[master.name].kill()
    commit_unanswered(stage, ["UPDATE shop.orders SET n = 1 WHERE id = 2"])
    stage.agents[master.name].start()
    assert wait_doubt(stage, master, "differs", "quarantined")["doubt"] == {
        "cause": "cut", "state": "differs", "text": "shop.orders: a changed row, id = 2"}


# --- a crash

def crash_relaxed_master(stage):
    old = stage.cluster.master
    stage.write(10)
    stage.writer.stop()
    relax(stage, old)
    assert "it is not durable" in wait_doubt(stage, old, None, "attention")["reason"]
    on_all(stage, "INSERT INTO shop.orders VALUES (1)")
    old.sql("DELETE FROM shop.orders", logged=False)  # As if the crash had taken it: on a disk in memory none does.
    old.sql("FLUSH LOCAL ENGINE LOGS")
    old.kill()
    stage.wait_replaced()
    for manager in stage.group.managers:  # What was read outlives the managers.
        manager.kill()
    restart(old, lambda: None)
    for manager in stage.group.managers:
        manager.start()
    return old


def test_a_master_that_was_not_durable_and_cannot_be_compared_stays_out(scene):
    stage = set_up(scene, "CREATE TABLE shop.orders (id INT PRIMARY KEY)")
    old = crash_relaxed_master(stage)
    found = wait_doubt(stage, old, "impossible", "quarantined")
    assert found["doubt"]["cause"] == "crash" and "GRANT SELECT" in found["reason"]
    assert "--rebuild" in regent(stage, "server", "rejoin", "shop", old.name, code=5)
    assert not old.slave()


@pytest.mark.only_in_full
def test_a_master_that_was_not_durable_is_compared_in_full(scene):
    stage = set_up(scene, GRANT, "CREATE TABLE shop.orders (id INT PRIMARY KEY)")
    old = crash_relaxed_master(stage)
    assert wait_doubt(stage, old, "differs", "quarantined")["doubt"]["text"] == "shop.orders: a missing row, id = 1"


@pytest.mark.only_in_full
def test_a_master_that_was_not_durable_is_not_opened_again(scene):
    stage = set_up(scene)
    master = stage.cluster.master
    relax(stage, master)
    with stage.group.paused():
        restart(master, master.kill)
        wait_server(stage, master, "is known to have crashed", lambda s: (s["doubt"] or {}).get("cause") == "crash")
    stage.wait_replaced()
    assert not master.is_writable()


@pytest.mark.only_in_full
def test_only_a_crash_while_it_is_not_durable_puts_a_replica_in_doubt(scene):
    stage = set_up(scene)
    master, backup, replica = stage.cluster.servers
    stage.write(10)
    relax(stage, replica)
    assert wait_doubt(stage, replica, None, "ok")["durable"] is False
    replica.sql("FLUSH LOCAL BINARY LOGS")
    restart(replica, replica.stop)
    wait_server(stage, replica, "follows again", lambda s: s["durable"] and s["health"] == "ok")
    relax(stage, replica)
    replica.sql("SET GLOBAL innodb_flush_log_at_trx_commit = 1")
    wait_server(stage, replica, "is durable again", lambda s: s["durable"])
    restart(replica, replica.kill)
    stage.cluster.wait_followers(master, [replica])
    assert [text.rpartition(": ")[2] for text in events(stage, "server.durable")] == [
        "it has shut down cleanly", "its settings are durable again"]
    assert events(stage, "doubt.begin") == []

    relax(stage, replica)
    stage.write(10)
    with stage.group.paused():  # A clean shutdown after the crash does not hide it.
        for manager in stage.group.managers:
            manager.kill()
        restart(replica, replica.kill)
        restart(replica, replica.stop)
        for manager in stage.group.managers:
            manager.start()
        wait_server(stage, replica, "is in doubt", lambda s: s["doubt"], 60)
    wait_doubt(stage, replica, "impossible", "quarantined")
    assert replica.slave()["Slave_IO_Running"] == "No"


@pytest.mark.only_in_full
def test_a_crashed_replica_stops_again_when_a_table_cannot_be_compared(scene):
    stage = set_up(scene, GRANT, "CREATE TABLE shop.locked (id INT PRIMARY KEY)")
    master, _, replica = stage.cluster.servers
    relax(stage, replica)
    with master.connect() as holder:
        holder.cursor().execute("LOCK TABLES shop.locked WRITE")
        restart(replica, replica.kill)
        stage.cluster.wait_followers(master, [replica])
        master.sql("REVOKE SELECT, LOCK TABLES ON *.* FROM regent")
        wait_doubt(stage, replica, "impossible", "quarantined")
    wait_for("its receiver is stopped", 30, lambda: replica.slave()["Slave_IO_Running"] == "No")
    regent(stage, "server", "trust", "shop", replica.name)
    stage.cluster.wait_followers(master, [replica])


@pytest.mark.only_in_full
def test_the_only_acker_serves_while_it_is_in_doubt(scene):
    stage = set_up(scene, GRANT, servers_n=2)
    master, backup = stage.cluster.servers
    stage.write(10)
    relax(stage, backup)
    reader = backup.connect()
    # So that this crash takes nothing. MariaDB ignores the second flush while it is not durable.
    reader.query("FLUSH LOCAL TABLES shop.writes FOR EXPORT")
    backup.sql("FLUSH LOCAL ENGINE LOGS")
    restart(backup, backup.kill)
    stage.write(20)
    wait_for("it is compared", 30, lambda: events(stage, "doubt.cleared"))
    stage.wait_whole(master, backup)
    assert stage.finish_under(master) == []


@pytest.mark.only_in_full
@pytest.mark.parametrize("name", ["db1", "db3"])
def test_tables_without_transactions_are_compared_after_any_restart(scene, name):
    """They are written to all the time, and have no key."""
    stage = set_up(scene, GRANT, "CREATE TABLE shop.hits (n INT) ENGINE=MyISAM", "INSERT INTO shop.hits VALUES (1)",
                   "CREATE EVENT shop.hit ON SCHEDULE EVERY 1 SECOND DO INSERT INTO shop.hits VALUES (2)")
    server = stage.cluster.server(name)
    server.force("DELETE FROM shop.hits WHERE n = 1", "FLUSH LOCAL TABLES", logged=False)
    with stage.group.paused():
        restart(server, server.kill)
        wait_server(stage, server, "is read again", lambda s: s["health"] not in ("down", "unreachable"))
    stage.group.wait_cluster(lambda c: stage.cluster.master.is_writable(), "db1 is open", 60)
    stage.cluster.master.sql("SET GLOBAL event_scheduler = ON")
    wait_server(stage, server, "differs", lambda s: s["differs"] and s["health"] == "attention")
    assert "shop.hits" in events(stage, "doubt.differs")[0]


@pytest.mark.only_in_full
@pytest.mark.parametrize("reader", ["agent", "account"])
def test_a_table_that_is_only_marked_as_crashed_is_the_same(scene, reader):
    stage = set_up_with_agents(scene)
    replica = stage.cluster.servers[2]
    on_all(stage, GRANT if reader == "account" else "DO 1", "CREATE TABLE shop.m (id INT PRIMARY KEY) ENGINE=MyISAM",
           "CREATE TABLE shop.z (id INT PRIMARY KEY) ENGINE=MyISAM", "INSERT INTO shop.m VALUES (1)")
    replica.force("INSERT INTO shop.z VALUES (1)", logged=False)  # So that the comparison leaves an event.
    stage.agents[replica.name].mysqld.kill()
    assert wait_for("it is compared", 40, lambda: events(stage, "doubt.differs")) == [
        "db3 differs from the master: shop.z: an extra row, id = 1"]


# --- a copy

@pytest.mark.parametrize("engine, method, cause", [
    pytest.param("InnoDB", [], "copy", id="files"), variant("InnoDB", ["--dump"], "dump", id="dump"),
    pytest.param("MyISAM", [], "copy", id="other-engine", marks=pytest.mark.mariadb_in_full)])
def test_a_copy_that_differs_is_kept_out_and_the_old_data_stays(scene, engine, method, cause):
    stage = set_up_with_agents(scene, servers_n=4)
    *_, donor, server = stage.cluster.servers
    on_all(stage, f"CREATE TABLE shop.orders (id INT PRIMARY KEY, n INT) ENGINE={engine}",
           "INSERT INTO shop.orders VALUES (1, 0), (2, 0)")
    donor.force("UPDATE shop.orders SET n = 5 WHERE id = 2", logged=False)
    said = regent(stage, "server", "rebuild", "shop", server.name, "--from", donor.name, *method, code=1)
    assert "shop.orders: a changed row, id = 2" in said
    assert wait_doubt(stage, server, "differs", "quarantined")["doubt"]["cause"] == cause
    assert len(stage.agents[server.name].old_data()) == 1
    regent(stage, "server", "rebuild", "shop", server.name, "--from", "db1")
    assert wait_doubt(stage, server, None, "ok")["differs"] is False
    finish(stage)


@pytest.mark.only_in_full
def test_a_new_server_with_the_id_of_an_earlier_master_is_compared(scene):
    stage = set_up(scene, GRANT, "CREATE TABLE shop.orders (id INT PRIMARY KEY)", servers_n=4)
    db1, db2, db3, db4 = stage.cluster.servers
    regent(stage, "server", "remove", "shop", "db4")
    db4.sql("STOP SLAVE")  # It stands for a backup.
    db1.sql("INSERT INTO shop.orders VALUES (1)")
    stage.cluster.wait_caught_up(db1, [db2, db3])
    db4.sql(f"SET GLOBAL server_id = {db1.value('@@server_id')}")
    db1.kill()
    stage.group.wait_cluster(lambda c: c["master"] == "db2" and not c["plan"], "db2 takes over", 60)
    regent(stage, "server", "remove", "shop", "db1", "--gone")
    db4.force("DROP TABLE IF EXISTS regent.fence", logged=False)
    stage.cluster.attach(db4, db2, acker=False)
    db2.sql("INSERT INTO shop.orders VALUES (2)")
    wait_for("db4 has skipped a row", 30, lambda: [row["id"] for row in db4.sql("SELECT id FROM shop.orders")] == [2])
    regent(stage, "server", "register", "shop", "db4", db4.address)
    if scene.flavour == "mysql":  # The comparison waits for the GTID that it has skipped.
        assert wait_doubt(stage, db4, "open", "attention")["doubt"]["cause"] == "manual_rebuild"
        assert stage.group.regent("switchover", "shop", "--to", "db4", "--yes", check=False)[0] == 5
        return
    assert wait_doubt(stage, db4, "differs", "quarantined")["doubt"]["text"] == "shop.orders: a missing row, id = 1"


@pytest.mark.only_in_full
def test_a_rebuild_by_hand_warns_of_the_stall_and_ends_a_difference(scene):
    stage = set_up(scene, GRANT, "CREATE TABLE shop.orders (id INT PRIMARY KEY)", servers_n=2)
    db2 = stage.cluster.backup
    db2.force("INSERT INTO shop.orders VALUES (1)", logged=False)
    assert stage.group.regent("verify", "shop", check=False)[0] != 0
    assert "the cluster takes no writes until" in regent(stage, "server", "rejoin", "shop", "db2", "--rebuild")
    db2.force("DELETE FROM shop.orders", "DROP TABLE regent.fence", logged=False)  # As after a copy.
    wait_doubt(stage, db2, None, "ok")


@pytest.mark.only_in_full
def test_a_skip_on_the_backup_is_found_after_a_failover(scene):
    stage = Stage(scene, servers_n=3)
    stage.set_up(durability="lossless", replicas_from="backup")
    master, backup, replica = stage.cluster.servers
    wait_for("the chain", 30, lambda: stage.cluster.follows(replica, backup))
    on_all(stage, GRANT, "CREATE TABLE shop.orders (id INT PRIMARY KEY)")
    regent(stage, "cluster", "pause", "shop")  # Else the replica may leave the broken backup, and get the rows.
    backup.force("INSERT INTO shop.orders VALUES (1)", logged=False)
    master.sql("INSERT INTO shop.orders VALUES (1), (2)")
    wait_doubt(stage, backup, "counts", "broken")
    backup.force("DELETE FROM shop.orders", logged=False)
    skip_last_transaction(scene, master, backup)
    worker = wait_for("a worker runs", 20, lambda: workers_of(stage), pause=0.001)[0]
    os.kill(worker, signal.SIGSTOP)
    on_all(stage, "INSERT INTO shop.orders VALUES (3)")
    regent(stage, "cluster", "resume", "shop")
    master.kill()
    stage.group.wait_cluster(lambda c: c["master"] != master.name and not c["plan"], "a failover", 30)
    master.start()
    master.wait_ready()
    wait_server(stage, master, "differs", lambda s: s["differs"])
    assert [int(s.value("(SELECT COUNT(*) FROM shop.orders)")) for s in stage.cluster.servers] == [3, 1, 1]
    wait_for("the note on the new master", 60,
             lambda: "compare it with the former master" in stage.group.regent("status", check=False)[1])
