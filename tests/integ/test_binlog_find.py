"""`regent binlog find` on the events that real servers write."""
import concurrent.futures
import glob
import json
import os
import time
from typing import Any

import pytest
from jepsen.stage.backups import PATIENCE_S, BackupStage, time_of, time_text
from jepsen.stage.scene import Scene

AWKWARD = "`a.b`.`grö ``x'`"
LONG_DROP = "DROP TABLE IF EXISTS shop.many" + "".join(f", shop.t{n:060}" for n in range(15))
MANY_N, PAGE_BYTES = 320, 512 << 10  # So many of those are more than a page.


def changes_of(found: list[Any]) -> list[tuple[str, str | None, int | None]]:
    return [(c["kind"], c["table"], c["rows"]) for transaction in found for c in transaction["changes"]]


def refusal(stage: BackupStage, *options: str) -> str:
    code, _, err = stage.group.regent("binlog", "find", "shop", *options, check=False, seconds=PATIENCE_S)
    assert code != 0
    return str(err)


def change_rows(stage: BackupStage, table: str, *settings: str) -> None:
    rows = ", ".join(f"({i}, REPEAT('x', {i}), '{{\"a\": \"{'y' * 50}\", \"b\": 1}}', NOW(3), 1.5, NULL)"
                     for i in range(300))
    stage.master().type(*settings, f"CREATE TABLE {table} (id INT PRIMARY KEY, t TEXT, j JSON, at DATETIME(3),"
                        f" d DECIMAL(12, 3), e ENUM('a')) COMMENT '{'z' * 300}'", f"INSERT INTO {table} VALUES {rows}",
                        "BEGIN", f"UPDATE {table} SET j = JSON_SET(j, '$.b', 2) WHERE id < 200",
                        f"DELETE FROM {table} WHERE id < 70", "COMMIT", f"DROP TABLE {table}")


def make_history(stage: BackupStage) -> None:
    is_mysql = stage.scene.flavour == "mysql"
    stage.master().type("CREATE DATABASE `a.b`", "CREATE USER clerk IDENTIFIED BY 'open-sesame'",
                        "CREATE TABLE shop.many (id INT PRIMARY KEY)", *[LONG_DROP] * MANY_N)
    change_rows(stage, AWKWARD)
    stage.cluster.wait_caught_up(stage.master(), stage.cluster.servers[1:])
    # The archive has what a replica logs, and its applier takes these settings when it starts.
    compact = "binlog_row_value_options = PARTIAL_JSON /*!80020 , GLOBAL binlog_transaction_compression = 1 */" \
        if is_mysql else "log_bin_compress = 1"
    for server in stage.cluster.servers:
        server.sql(f"SET GLOBAL {compact}", "SET GLOBAL binlog_row_image = MINIMAL")
    with stage.group.paused():
        stage.cluster.backup.sql("STOP SLAVE SQL_THREAD", "SET GLOBAL binlog_format = MIXED", "START SLAVE SQL_THREAD")
    change_rows(stage, "shop.compressed")
    change_rows(stage, "shop.statements", "SET binlog_format = STATEMENT")


@pytest.mark.both_in_full
def test_mistakes_are_found(scene: Scene) -> None:
    stage = BackupStage(scene)
    stage.start(every="0s", prove="0s")
    stage.wait_archived("archived_to")
    began = int(time.time())
    make_history(stage)
    stage.wait_archived("archived_to")
    since = ("--since", time_text(began))

    for wanted, name in ((AWKWARD, "grö `x'"), ("a.b.grö `x'", "grö `x'"), ("compressed", "compressed")):
        assert changes_of(stage.find(*since, "--table", wanted)) == [
            ("CREATE TABLE", name, None), ("INSERT", name, 300), ("UPDATE", name, 200), ("DELETE", name, 70),
            ("DROP TABLE", name, None)]
    assert changes_of(stage.find(*since, "--table", "shop.statements")) == [
        (kind, "statements", None) for kind in ("CREATE TABLE", "INSERT", "UPDATE", "DELETE", "DROP TABLE")]
    assert "binlog_format=ROW" in stage.group.regent("binlog", "find", "shop", *since, "--table", "statements")[2]
    text = stage.run("binlog", "find", "shop", *since, "--ddl")
    assert AWKWARD in text and "CREATE USER" in text and "INSERT" not in text and "sesame" not in text, text

    with concurrent.futures.ThreadPoolExecutor() as pool:
        many, found = pool.map(lambda more: stage.find(*since, *more), [("--table", "many"), ()])
    assert len({transaction["gtid"] for transaction in many}) == len(many) == 1 + MANY_N
    assert len(json.dumps(many, separators=(",", ":"))) > PAGE_BYTES
    assert "sesame" not in str(found) and all(began <= time_of(t["time"]) <= time.time() for t in found)
    assert stage.master().position().replace(":1-", ":") == found[-1]["gtid"]
    assert stage.find("--since", "1h", "--until", time_text(began - 1), "--table", "many") == []

    assert "needs --since" in refusal(stage)
    assert "in the future" in refusal(stage, "--since", time_text(began + 7200))
    assert "before --since" in refusal(stage, "--since", "1h", "--until", "2h")
    segment = max(glob.glob(f"{stage.store_dir}/**/*.segment", recursive=True), key=os.path.getsize)
    with open(segment, "r+b") as f:
        f.seek(-100, os.SEEK_END)
        f.write(b"damage")
    assert os.path.basename(segment) in refusal(stage, *since)
    for agent in stage.agents.values():
        agent.stop()
    assert "no agent" in refusal(stage, *since)
    stage.run("cluster", "apply", stage.cluster.file())
    assert "is not archived" in refusal(stage, *since)
