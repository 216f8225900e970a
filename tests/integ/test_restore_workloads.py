"""Restores and proofs of what applications really do, on servers that are not set up in the usual way."""
import contextlib
import glob
import json
import math
import os
import shutil
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Iterator

import pymysql
import pytest
from jepsen.stage import mysql
from jepsen.stage.backups import PATIENCE_S, BackupStage, time_text
from jepsen.stage.scene import Scene, wait_for
from jepsen.stage.servers import Server

SCHEMA = """
CREATE TABLE items (id INT AUTO_INCREMENT PRIMARY KEY, note TEXT, at DATETIME DEFAULT NOW(), FULLTEXT (note));
CREATE TABLE parts (id INT PRIMARY KEY, item INT, FOREIGN KEY (item) REFERENCES items (id) ON DELETE CASCADE);
CREATE TABLE audit (note TEXT);
CREATE TABLE payments (id INT PRIMARY KEY);
CREATE TRIGGER audits AFTER INSERT ON items FOR EACH ROW INSERT INTO audit VALUES (NEW.note);
CREATE TABLE cache (id INT PRIMARY KEY, hits INT) ENGINE=MEMORY;
INSERT INTO items (note) VALUES ('one'), ('two');
INSERT INTO parts VALUES (1, 1), (2, 2);
INSERT INTO cache VALUES (1, 0), (2, 0)"""

LATER = """
UPDATE cache SET hits = 1;
DELETE FROM cache WHERE id = 1;
DROP TABLE cache;
CREATE TABLE cache (id INT PRIMARY KEY);
INSERT INTO cache VALUES (7);
DELETE FROM items WHERE id = 1;
CREATE TABLE outside (id INT PRIMARY KEY) DATA DIRECTORY '{outside}';
CREATE TABLE split (id INT PRIMARY KEY) PARTITION BY HASH (id) (PARTITION a DATA DIRECTORY '{outside}', PARTITION b);
INSERT INTO outside VALUES (1);
INSERT INTO split VALUES (1), (2);
CREATE EVENT yearly ON SCHEDULE EVERY 1 YEAR DO INSERT INTO audit VALUES ('event');
CREATE FUNCTION twice (n INT) RETURNS INT DETERMINISTIC RETURN 2 * n;
CREATE USER clerk IDENTIFIED BY 'weak';
GRANT SELECT ON *.* TO clerk;
RENAME USER clerk TO teller;
FLUSH PRIVILEGES;
LOAD DATA LOCAL INFILE '{file}' INTO TABLE items (note);
SET binlog_format = STATEMENT;
LOAD DATA LOCAL INFILE '{file}' INTO TABLE items (note);
SET binlog_format = MIXED;
INSERT INTO items (note) VALUES (twice(2) / 3), (RAND());
CREATE TEMPORARY TABLE staging (note TEXT);
INSERT INTO staging VALUES ('staged')"""

OF_FLAVOUR = {
    "mariadb": """
CREATE SEQUENCE numbers;
CREATE TABLE OldStyle (id INT PRIMARY KEY) ENGINE=MyISAM DATA DIRECTORY '{outside}';
INSERT INTO OLDSTYLE VALUES (NEXTVAL(numbers));
CREATE TABLE versioned (id INT PRIMARY KEY) WITH SYSTEM VERSIONING;
INSERT INTO versioned VALUES (1);
UPDATE versioned SET id = 2""",
    "mysql": """
REVOKE SELECT ON mysql.* FROM teller;
CREATE TABLESPACE common ADD DATAFILE 'common.ibd';
CREATE TABLE documents (id INT PRIMARY KEY, body JSON) TABLESPACE common;
SET /*!80020 binlog_transaction_compression = ON, */ binlog_row_value_options = PARTIAL_JSON;
INSERT INTO documents VALUES (1, JSON_OBJECT('a', 1, 'b', REPEAT('x', 500)));
UPDATE documents SET body = JSON_SET(body, '$.a', 2)"""}


def connect(server: Server) -> Any:
    return server.connect(timeout=PATIENCE_S, database="shop", local_infile=True)


def run(session: Any, script: str) -> None:
    for statement in script.split(";"):
        session.query(statement)


def ask(session: Any, sql: str) -> list[Any]:
    with session.cursor(pymysql.cursors.Cursor) as cursor:
        cursor.execute(sql)
        return sorted(cursor.fetchall(), key=repr)


def content(session: Any) -> dict[str, list[Any]]:
    tables = {name: ask(session, f"SELECT * FROM shop.{name}") for name, in ask(session, "SHOW TABLES FROM shop")}
    return {**tables, "grants": ask(session, "SHOW GRANTS FOR teller")}


def start(stage: BackupStage) -> None:
    stage.start(every="0s", prove="0s")
    stage.wait_archived("archived_to")


def back_up(stage: BackupStage, name: str) -> None:
    stage.cluster.wait_caught_up(stage.cluster.master, [stage.cluster.backup])
    stage.run("backup", "take", "shop", "--name", name)


def said(stage: BackupStage, *words: str, code: int = 0) -> str:
    found, out, err = stage.group.regent(*words, seconds=PATIENCE_S, check=False)
    assert found == code, out + err
    return " ".join((out + err).split())


@contextlib.contextmanager
def tables_are_altered(server: Server) -> Iterator[None]:
    done = threading.Event()

    def alter() -> None:
        with connect(server) as session:
            while not done.wait(0.2):
                run(session, "CREATE TABLE fresh (id INT PRIMARY KEY); INSERT INTO fresh VALUES (1);"
                             "ALTER TABLE fresh ADD n INT, ADD KEY (n); DROP TABLE IF EXISTS swapped;"
                             "RENAME TABLE fresh TO swapped; INSERT INTO audit VALUES ('swapped')")

    with ThreadPoolExecutor() as pool:
        work = pool.submit(alter)
        try:
            yield
        finally:
            done.set()
        work.result()


def set_up_unusually(scene: Scene, server: Server) -> None:
    logs = scene.path(f"{server.name}.logs")
    os.mkdir(logs)
    for pattern in "ib_logfile*", "#innodb_redo", "undo*":
        for path in glob.glob(f"{server.data}/{pattern}"):
            shutil.move(path, logs)
    server.append_option(f"innodb_log_group_home_dir={logs}\ninnodb_undo_directory={logs}\nlocal_infile=1\n"
                         "div_precision_increment=9\nevent_scheduler=ON\nbinlog_format=MIXED")
    if scene.flavour == "mariadb":
        server.append_option("lower_case_table_names=1\ninnodb_undo_tablespaces=2\nlog_bin_compress=1")
    server.env = {"TZ": "IST-5:30"}


def files_in(directory: str) -> dict[str, int]:
    return {path: os.stat(path).st_ino for path in glob.glob(f"{directory}/**", recursive=True)}


@pytest.mark.only_in_full
@pytest.mark.also_on_8_0
def test_an_awkward_workload_is_restored_and_proven(scene: Scene) -> None:
    stage = BackupStage(scene)
    master, replica = stage.cluster.servers
    paths = {"outside": scene.path("outside"), "file": scene.write("notes.txt", "loaded\nloaded too\n")}
    os.mkdir(paths["outside"])
    for server in master, replica:
        set_up_unusually(scene, server)
    master.append_option(f"loose_innodb_directories={paths['outside']}")
    # The two share one file system, so the replica must ignore DATA DIRECTORY.
    replica.append_option("skip_symbolic_links\ninnodb_strict_mode=0" if scene.flavour == "mariadb"
                          else "sql_mode=NO_DIR_IN_CREATE")
    start(stage)
    if scene.flavour == "mysql":
        for server in master, replica:
            server.sql("SET PERSIST partial_revokes = ON")

    with connect(master) as session, connect(master) as payer:
        run(session, "SET binlog_format = ROW;" + SCHEMA)
        run(payer, "XA START 'a'; INSERT INTO payments VALUES (1); XA END 'a'; XA PREPARE 'a'")
        with tables_are_altered(master):
            back_up(stage, "first")
        run(payer, "XA COMMIT 'a'; XA START 'b'; INSERT INTO payments VALUES (2); XA END 'b'; XA PREPARE 'b'")
        run(session, LATER.format(**paths))
        stage.wait_archived()  # So the temporary table is used in another segment.
        for server in master, replica:
            server.sql("FLUSH LOCAL BINARY LOGS")  # MySQL's logical clock begins again.
        run(session, "INSERT INTO audit SELECT * FROM staging; DROP TEMPORARY TABLE staging; SET binlog_format = ROW")
        run(session, OF_FLAVOUR[scene.flavour].format(**paths))
        wait_for("the event runs", PATIENCE_S, lambda: ("event",) in ask(session, "SELECT * FROM audit"))
        expected, files, moment = content(session), files_in(paths["outside"]), math.ceil(time.time())
        wait_for("that second ends", PATIENCE_S, lambda: time.time() > moment)
        run(payer, "XA COMMIT 'b'; INSERT INTO outside VALUES (2); DELETE FROM items")

    with stage.beside(replica, "--to-time", time_text(moment)) as restored:
        assert content(restored) == expected
    assert "backup first is proven" in said(stage, "backup", "prove", "shop")
    assert files_in(paths["outside"]) == files


@pytest.mark.mariadb_in_full
def test_a_backup_that_lacks_a_temporary_table_gives_way_to_the_one_before(scene: Scene) -> None:
    stage = BackupStage(scene)
    for server in stage.cluster.servers:
        server.append_option("binlog_format=MIXED")
    start(stage)
    back_up(stage, "first")
    with connect(stage.cluster.master) as session:
        run(session, "CREATE TEMPORARY TABLE staging SELECT 7 AS id")
        back_up(stage, "second")
        run(session, "CREATE TABLE kept SELECT * FROM staging")
    stage.wait_archived()
    job = stage.ask("restore", "shop", "--beside", "db2")
    assert "(a newer one was skipped: an archived transaction fails on second" in job["text"]
    with pymysql.connect(user="root", unix_socket=job["socket"]) as restored:
        assert ask(restored, "SELECT id FROM shop.kept") == [(7,)]
    assert "shop.staging" in said(stage, "backup", "prove", "shop", code=1)


@pytest.mark.only_in_full
def test_declared_filters_hold_in_a_restore(scene: Scene) -> None:
    stage = BackupStage(scene)
    master, filters = stage.cluster.master, "replicate_ignore_table=shop.local,shop.other"
    for server in stage.cluster.servers:
        server.append_option("replicate_ignore_table=shop.local\nreplicate_ignore_table=shop.other")
    stage.cluster.give_own_accounts()
    stage.cluster.start()
    stage.group.start()
    path = stage.cluster.file()
    with open(path, "a") as f:
        f.write(f"filters: {filters}\nbackups: {{store: {stage.store}, every: 0s, prove: 0s}}\n")
    stage.group.add_cluster(path)
    stage.group.wait_ok(master.name, PATIENCE_S)
    stage.add_agents()
    master.sql(*(f"CREATE TABLE shop.{name} (id INT PRIMARY KEY)" for name in ("local", "other", "kept")))
    stage.wait_archived("archived_to")
    back_up(stage, "first")
    master.sql(*(f"INSERT INTO shop.{name} VALUES (1)" for name in ("local", "kept", "other")))
    stage.wait_archived()
    assert "backup first is proven" in said(stage, "backup", "prove", "shop")
    foreseen = said(stage, "restore", "shop", "--beside", "db2", "--dry-run")
    assert "without what the backup's filters leave out" in " ".join(foreseen.split())


@pytest.mark.mysql_in_full
def test_a_persisted_time_zone_holds_in_a_restore(scene: Scene) -> None:
    stage = BackupStage(scene)
    start(stage)
    for server in stage.cluster.servers:
        server.sql("SET PERSIST time_zone = '+09:00'")
    back_up(stage, "first")
    with stage.beside(stage.cluster.servers[1]) as restored:
        assert ask(restored, "SELECT @@GLOBAL.time_zone") == [("+09:00",)]


def install_with_keyring(scene: Scene, server: Server) -> str:
    """A copy of its program. The files that load a keyring lie beside that, and among the plugins."""
    program, root = os.readlink(f"/proc/{server.pid}/exe"), scene.path("keyed")
    os.makedirs(f"{root}/bin")
    shutil.copy(program, f"{root}/bin/mysqld")
    os.symlink(f"{os.path.dirname(program)}/../lib", f"{root}/lib")
    shutil.copytree(server.value("@@plugin_dir"), f"{root}/plugins", copy_function=os.symlink)
    scene.write("keyed/bin/mysqld.my", json.dumps({"components": "file://component_keyring_file"}))
    scene.write("keyed/plugins/component_keyring_file.cnf", json.dumps({"path": f"{root}/keys", "read_only": False}))
    server.append_option(f"plugin_dir={root}/plugins\nlc_messages_dir={server.value('@@lc_messages_dir')}")
    return f"{root}/bin/mysqld"


@pytest.mark.mysql_in_full
@pytest.mark.also_on_8_0
def test_a_keyring_is_not_shared_and_refuses_the_backup(scene: Scene) -> None:
    if mysql.release() < (8, 0, 24):
        pytest.skip("this version has no keyring components")
    stage = BackupStage(scene)
    start(stage)
    back_up(stage, "first")
    agent = stage.agents["db2"]
    agent.stop()
    agent.mysqld_program = install_with_keyring(scene, agent.server)
    agent.write_config()
    agent.mysqld.kill()
    agent.start()
    stage.agents.wait_job("db2", "db2 is started", lambda job: (job["kind"], job["state"]) == ("start", "finished"))
    stage.wait_settled()
    assert "its MySQL has a keyring" in said(stage, "backup", "take", "shop", code=1)
    assert "would share the keyring" in said(stage, "restore", "shop", "--beside", "db2", code=1)
