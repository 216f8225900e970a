"""Tails that only MySQL has: its own columns and events, long GTID sets, and commits that a shutdown has answered."""
import concurrent.futures
import uuid

import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage import mysql
from jepsen.stage.scene import wait_for
from test_old_master_returns import commit_unanswered
from test_salvage import ask, check_export, control_of, freeze_replica_with_the_tail, rejoin, wait_reason, wait_whole

DOCS = """CREATE TABLE shop.docs (id INT PRIMARY KEY, n INT, j JSON, next INT AS (n + 1), twice INT AS (n * 2) STORED,
 hidden INT DEFAULT 3 /*!80023 INVISIBLE */, /*!90000 near VECTOR(2), */ KEY (next), KEY ((n + 7)))
 PARTITION BY HASH (id) PARTITIONS 3"""


@pytest.fixture
def stage(scene):
    stage = Stage(scene, servers_n=3)
    for server in stage.cluster.servers:
        server.append_option("sql_require_primary_key=1\nloose_binlog_transaction_compression=1")
    stage.set_up(probe="100ms")
    stage.cluster.master.sql(DOCS, "INSERT INTO shop.docs (id, n, j) VALUES (1, 1, '[1]'), (2, 2, '{}')")
    return stage


def docs(server):
    return server.sql("SELECT *, hidden FROM shop.docs FORCE INDEX (next) WHERE next > 0 ORDER BY id")


def file_number(server):
    return int(server.sql("SHOW MASTER STATUS")[0]["File"].rsplit(".")[-1])


def add_former_masters(master, n):
    tags = ["", ":job" if mysql.release() >= (8, 3, 0) else ""]
    gtids = [f"{uuid.uuid4()}{tags[i % 2]}:1" for i in range(n)]
    master.sql(*(sql for gtid in gtids for sql in (f"SET gtid_next = '{gtid}'", "BEGIN", "COMMIT")))


@pytest.mark.mysql_in_full
@pytest.mark.also_on_8_0
def test_compressed_tail_behind_many_masters(stage):
    """The set is longer than any statement of Regent can be."""
    old, new = stage.cluster.master, stage.cluster.backup
    add_former_masters(old, 300)
    number = file_number(old)

    def check_compressed():
        query = "SELECT 1 FROM performance_schema.binary_log_transaction_compression_stats WHERE COMPRESSION_TYPE = "
        assert mysql.release() < (8, 0, 20) or old.sql(query + "'ZSTD'")

    commit_unanswered(stage, [
        "UPDATE shop.docs SET id = 5, n = 9, hidden = 4, j = JSON_OBJECT('text', REPEAT('abc', 30000), 'n', -70000)"
        " /*!90000 , near = TO_VECTOR('[1,2.5]') */ WHERE id = 1",
        "INSERT INTO shop.docs (id, n) VALUES (3, 3)", "DELETE FROM shop.docs WHERE id = 2"], check_compressed)
    old.start()
    wait_whole(stage)
    assert stage.finish_undisturbed() == []
    assert docs(old) == docs(new) and [row["id"] for row in docs(old)] == [1, 2]
    assert old.position() == new.position()
    assert int(old.sql("SHOW BINARY LOGS")[0]["Log_name"].rsplit(".")[-1]) > number + 1  # Its start began one more.
    salvage, = ask(stage, "salvage", "list")["salvages"]
    assert salvage["state"] == "undone" and salvage["after"].count(",") >= 300
    sql = stage.group.regent("salvage", "show", str(salvage["id"]))[1]
    assert f"new (5, 9, JSON_OBJECT('n', -70000, 'text', '{'abc' * 30000}'), 10, 18, 4" in sql
    assert mysql.release() < (9, 0, 0) or "4, TO_VECTOR('[1,2.5]'))" in sql
    check_export(stage, str(salvage["id"]), "abc" * 30000)


def shut_down_over_a_commit(stage, statement):
    master, *replicas = stage.cluster.servers
    with stage.group.paused(), concurrent.futures.ThreadPoolExecutor() as pool:
        for replica in replicas:
            replica.sql("STOP SLAVE IO_THREAD")
        pool.submit(master.connect(timeout=60).query, statement)
        wait_for("the commit waits", 20, lambda: int(master.status("Rpl_semi_sync_master_wait_sessions")) > 0)
        assert master.stop() == 0
        for replica in replicas:
            replica.sql("START SLAVE IO_THREAD")
    stage.wait_replaced()


@pytest.mark.mysql
def test_tail_of_a_shutdown_waits_for_an_operator(stage):
    """Then the server is lost at the worst moment: its GTIDs are reset, and not set again yet."""
    old, new = stage.cluster.master, stage.cluster.backup
    add_former_masters(old, 2)
    needed = "TRANSACTION_GTID_TAG" if mysql.release() >= (8, 3, 0) else "RELOAD"
    old.sql(f"REVOKE {needed} ON *.* FROM {control_of(stage)}", logged=False)  # Ends the plan just before the reset.
    shut_down_over_a_commit(stage, "DELETE FROM shop.docs")
    old.start()
    assert "rejoin shop db1 --discard" in wait_reason(stage, old, "the server was shut down")
    assert rejoin(stage, old)[0] == 5 and docs(old) == []
    with stage.group.paused():
        wait_for("the undo is done, and the reset refused", 60, lambda: needed in rejoin(stage, old, "--discard")[1])
        assert docs(old) == docs(new) and old.value("@@super_read_only") and old.position() != ""
        old.force(f"GRANT {needed} ON *.* TO {control_of(stage)}", logged=False)
        old.sql("RESET MASTER TO 9")
        old.kill()
        old.process.wait()
        old.start()
        old.wait_ready()
        assert old.position() == ""
    wait_whole(stage)
    stage.write(20)
    assert stage.finish_undisturbed() == []
    assert docs(old) == docs(new) and old.position() == new.position()


def sleep_through_reuse(scene):
    """db4 sleeps until its source is master again, and has given the GTIDs of the tail to other transactions."""
    stage, old, late = freeze_replica_with_the_tail(scene)
    old.start()
    stage.group.wait_cluster(lambda c: c["ackers"] == [old.name] and c["lossless"] and not c["plan"], "db1 is back", 60)
    stage.cluster.backup.kill()
    stage.group.wait_cluster(lambda c: c["master"] == old.name and not c["plan"], "db1 is master again", 60)
    stage.write(20)
    stage.writer.stop()
    return stage, old, late


@pytest.mark.mysql_in_full
@pytest.mark.parametrize("restarts", [False, True], ids=["running", "restarted"])
def test_replica_with_gtids_that_were_used_again(scene, restarts):
    stage, old, late = sleep_through_reuse(scene)
    if restarts:  # Its reopening writes another row into regent.reign, which db4 does get.
        with stage.group.paused():
            old.kill()
            old.process.wait()
            old.start()
            old.wait_ready()
            stage.group.wait_cluster(lambda c: c["servers"][0]["health"] == "read-only", "db1 is read again")
        wait_for("db1 is reopened", 60, old.is_writable)
    with stage.group.paused():
        late.thaw()
        wait_for("db4 seems to have all", 60, lambda: late.position() == old.position())
    assert late.sql("SELECT * FROM shop.keyless ORDER BY n") != old.sql("SELECT * FROM shop.keyless ORDER BY n")
    assert "rejoin shop db4 --rebuild" in wait_reason(stage, late, "has skipped")


@pytest.mark.mysql_in_full
def test_replica_that_has_skipped_is_not_promoted_before_its_quarantine(scene):
    stage, old, late = sleep_through_reuse(scene)
    with stage.group.paused():
        late.thaw()
        wait_for("db4 seems to have all", 60, lambda: late.position() == old.position())
        rows = old.sql("SELECT * FROM shop.keyless ORDER BY n")
        assert late.sql("SELECT * FROM shop.keyless ORDER BY n") != rows
        old.kill()
        wait_for("db4 is refused", 20, lambda: "in place of new ones with the same GTIDs" in stage.group.regent(
            "failover", "shop", "--to", late.name, "--dry-run", check=False)[1])
    cluster = stage.group.wait_cluster(lambda c: c["master"] != old.name, "db1 is replaced", 60)
    assert stage.cluster.server(cluster["master"]).sql("SELECT * FROM shop.keyless ORDER BY n") == rows
