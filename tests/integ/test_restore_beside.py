"""`regent restore --beside`, and the private mysqld that rolls a backup forward."""
import glob
import os
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Iterator

import pymysql
import pytest
from jepsen.stage.agents import is_alive
from jepsen.stage.backups import PATIENCE_S, BackupStage, time_text
from jepsen.stage.scene import Scene, wait_for

RESTORE = ("restore", "shop", "--beside", "db2")


@pytest.fixture
def stage(scene: Scene) -> Iterator[BackupStage]:
    """It has a backup with one row in shop.t."""
    stage = BackupStage(scene)
    stage.start(every="0s", prove="0s")
    stage.master().sql("CREATE TABLE shop.t (id INT PRIMARY KEY, body LONGBLOB)", "INSERT INTO shop.t (id) VALUES (1)")
    stage.group.wait_cluster(lambda c: c["backups"]["archived_to"], "the archive begins", PATIENCE_S)
    stage.run("backup", "take", "shop", "--name", "first")
    yield stage
    print(stage.agents.describe())


def column(session: Any, sql: str) -> list[Any]:
    with session.cursor() as cursor:
        cursor.execute(sql)
        return [row[0] for row in cursor.fetchall()]


def refusal(stage: BackupStage, *words: str) -> str:
    code, out, err = stage.group.regent(*words, seconds=PATIENCE_S, check=False)
    assert code != 0, out
    return " ".join(err.split())


def work_files(stage: BackupStage, pattern: str = "*") -> list[str]:
    return glob.glob(f"{stage.cluster.server('db2').data}.regent/{pattern}")


def flip_last_byte(path: str) -> None:
    with open(path, "r+b") as f:
        f.seek(-1, os.SEEK_END)
        byte = f.read(1)[0]
        f.seek(-1, os.SEEK_END)
        f.write(bytes([byte ^ 1]))


@pytest.mark.both_mysql_first
@pytest.mark.also_on_8_0
@pytest.mark.on_8_0_in_full
def test_a_dropped_table_is_read_beside_the_cluster(stage: BackupStage) -> None:
    stage.master().sql("CREATE USER clerk@localhost IDENTIFIED BY 'secret'", "GRANT ALL ON shop.* TO clerk@localhost",
                       "XA START 'x'", "INSERT INTO shop.t (id) VALUES (2)", "XA END 'x'", "XA PREPARE 'x'",
                       "XA COMMIT 'x'", "INSERT INTO shop.t VALUES (3, REPEAT('x', 200000))", "DROP TABLE shop.t")
    stage.wait_archived()
    target = ("--before-gtid", stage.find("--since", "1h", "--table", "shop.t", "--ddl")[-1]["gtid"])
    assert "from the backup first" in " ".join(stage.ask(*RESTORE, *target, "--dry-run")["steps"])
    assert "no backup is older" in refusal(stage, *RESTORE, "--to-time", "1d")
    said = refusal(stage, *RESTORE, "--to-time", time_text(time.time() + 3600), "--dry-run")
    assert "the archive ends" in said and "a time without a zone is in UTC" in said
    start = stage.run("status").partition("recoverable from ")[2].partition(" to ")[0]
    assert "from the backup first" in " ".join(stage.ask(*RESTORE, "--to-time", start, "--dry-run")["steps"])
    assert work_files(stage) == []

    socket = stage.ask(*RESTORE, *target)["socket"]
    stage.agents["db2"].kill()
    stage.agents["db2"].start()
    stage.agents.wait_connected()
    assert socket in stage.run("agent", "list")
    assert "has a restore already" in refusal(stage, *RESTORE)
    with pymysql.connect(user="clerk", password="secret", unix_socket=socket) as session:
        assert column(session, "SELECT id FROM shop.t ORDER BY id") == [1, 2, 3]
    with pytest.raises(pymysql.OperationalError, match="Access denied"):
        pymysql.connect(user="clerk", unix_socket=socket)
    with pymysql.connect(user="root", unix_socket=socket) as session:
        assert column(session, "SELECT CONCAT(@@skip_networking + 0, @@event_scheduler)") == ["1OFF"]
        is_8_0 = session.get_server_info().startswith("8.0.")
        assert column(session, "SHOW SLAVE STATUS" if is_8_0 else "SHOW REPLICA STATUS") == []
        assert column(session, "SELECT user FROM mysql.user WHERE user = 'regent_restore'") == []
        with pytest.raises(pymysql.MySQLError, match="read.only"):
            session.query("DELETE FROM shop.t")
        with open(column(session, "SELECT @@pid_file")[0]) as f:
            pid = int(f.read())

    assert "needs --beside" in refusal(stage, "restore", "shop", "--remove", "--yes")
    stage.run(*RESTORE, "--remove")
    assert not is_alive(pid) and work_files(stage) == []


@pytest.mark.only_in_full
def test_a_large_statement_is_replayed_after_the_death_of_the_agent(stage: BackupStage) -> None:
    master, agent = stage.master(), stage.agents["db2"]
    master.type("INSERT INTO shop.t VALUES " + ", ".join(f"({i}, REPEAT('x', 1 << 20))" for i in range(2, 72)))
    stage.wait_archived()
    master.sql("SET GLOBAL binlog_checksum = NONE")
    agent.server.sql("SET GLOBAL binlog_checksum = NONE")
    master.sql("DELETE FROM shop.t WHERE id = 2")  # It is in the second relay log.
    stage.wait_archived()
    with ThreadPoolExecutor() as pool:
        restore = pool.submit(stage.ask, *RESTORE)
        wait_for("the private mysqld runs", PATIENCE_S, lambda: work_files(stage, "scratch/pid"))
        agent.kill()
        agent.start()
        socket = restore.result()["socket"]

    # The agent does not take the restored mysqld for its server.
    agent.mysqld.kill()
    stage.agents.wait_job("db2", "db2 is started", lambda job: (job["kind"], job["state"]) == ("start", "finished"))
    with pymysql.connect(user="root", unix_socket=socket) as session:
        assert column(session, "SELECT SUM(LENGTH(body)) FROM shop.t") == [69 << 20]


@pytest.mark.only_in_full
def test_damage_is_named_and_leaves_nothing_behind(stage: BackupStage) -> None:
    master = stage.master()
    stage.run("backup", "take", "shop", "--name", "second")
    master.sql("INSERT INTO shop.t (id) VALUES (2)")
    stage.wait_archived()
    first, second = (f"{stage.store_dir}/shop/backups/{name}/data/ibdata1" for name in ("first", "second"))
    flip_last_byte(second)
    job = stage.ask(*RESTORE)
    assert "from the backup first (a newer one was skipped: " in job["text"] and "second/data/ibdata1" in job["text"]
    with pymysql.connect(user="root", unix_socket=job["socket"]) as session:
        assert column(session, "SELECT id FROM shop.t ORDER BY id") == [1, 2]
    stage.run(*RESTORE, "--remove")
    flip_last_byte(first)
    assert "second/data/ibdata1" in refusal(stage, *RESTORE)
    flip_last_byte(second)

    # The backup lacks a table that was made without the binary log.
    segment = max(glob.glob(f"{stage.store_dir}/shop/log/*/*/*.segment"))
    for server in stage.cluster.servers:
        server.force("CREATE TABLE shop.unlogged (id INT PRIMARY KEY)", logged=False)
    master.sql("ALTER TABLE shop.unlogged COMMENT 'confidential'")
    stage.wait_archived()
    said = refusal(stage, *RESTORE)
    assert "an archived transaction fails" in said and "unlogged" in said and "confidential" not in said
    flip_last_byte(segment)
    assert os.path.basename(segment) in refusal(stage, *RESTORE)
    assert work_files(stage) == []


@pytest.mark.only_in_full
def test_a_backup_that_cannot_be_read_is_skipped_too(scene: Scene) -> None:
    """On an encrypted remote a damaged file gives an error, as a bad sector does, and no wrong checksum."""
    stage = BackupStage(scene)
    stage.encrypt_by_rclone()
    stage.start(every="0s", prove="0s")
    stage.master().sql("CREATE TABLE shop.t (id INT PRIMARY KEY)", "INSERT INTO shop.t VALUES (1)")
    stage.group.wait_cluster(lambda c: c["backups"]["archived_to"], "the archive begins", PATIENCE_S)
    for name in ("first", "second"):
        stage.run("backup", "take", "shop", "--name", name)
    stage.master().sql("INSERT INTO shop.t VALUES (2)")
    stage.wait_archived()
    flip_last_byte(f"{stage.store_dir}/shop/backups/second/data/ibdata1.bin")
    job = stage.ask(*RESTORE)
    assert "from the backup first (a newer one was skipped: " in job["text"]
    with pymysql.connect(user="root", unix_socket=job["socket"]) as session:
        assert column(session, "SELECT id FROM shop.t ORDER BY id") == [1, 2]
    stage.run(*RESTORE, "--remove")
    flip_last_byte(f"{stage.store_dir}/shop/backups/first/data/ibdata1.bin")
    assert "rclone copy vault:backups/shop/backups/first" in refusal(stage, *RESTORE)
