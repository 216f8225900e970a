"""The archived binary log has each transaction of the cluster once, and no other. The files of the store are read here,
not by Regent."""
import contextlib
import json
import os
import re
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Iterator

import pytest
from test_site_moves import wait_unseen

from jepsen.nemesis import disk
from jepsen.stage import mysql
from jepsen.stage.agents import Agents
from jepsen.stage.backups import PATIENCE_S, BackupStage
from jepsen.stage.managers import SANITIZERS
from jepsen.stage.scene import Scene, tail, wait_for
from jepsen.stage.servers import Server
from jepsen.stage.sites import Sites

REASONS = ["first", "continues", "branch", "restore", "gap"]
READERS = "COUNT(*) FROM information_schema.PROCESSLIST WHERE USER = 'root' AND COMMAND LIKE 'Binlog Dump%'"


def read_history(folder: str) -> tuple[list[str], bytes]:
    """Why the timelines of the present branch began, unless they only continue; and their segments."""
    name, last = max(os.listdir(f"{folder}/log")), float("inf")
    reasons: list[str] = []
    log = b""
    while name:
        timeline = json.loads(Path(f"{folder}/log/{name}/timeline").read_text().split(" ", 2)[2])
        segments = sorted(Path(f"{folder}/log/{name}").glob("*/*.segment"))
        log = b"".join(path.read_bytes() for path in segments if int(path.stem) <= last) + log
        reasons.insert(0, REASONS[timeline.get("reason", 0)])
        name, last = timeline.get("parent"), min(last, timeline.get("start", 0))
    return [reason for reason in reasons if reason != "continues"], log


def marks_in(log: bytes) -> list[str]:
    return [mark.decode() for mark in re.findall(rb"<mark (\w+)>", log)]


def insert(mark: str, table: str = "marks") -> str:
    return f"INSERT INTO shop.{table} (mark) VALUES ('<mark {mark}>')"


def create(table: str = "marks", engine: str = "InnoDB") -> str:
    return f"CREATE TABLE shop.{table} (mark VARCHAR(40) PRIMARY KEY, filler LONGBLOB) ENGINE={engine}"


class AsyncStage(BackupStage):
    def set_up(self, **file: Any) -> None:
        self.cluster.start()
        self.cluster.master.sql("SET GLOBAL rpl_semi_sync_master_enabled=0")
        self.cluster.attach(self.cluster.backup, self.cluster.master, acker=False)
        self.group.start()
        self.group.add_cluster(self.cluster.file(**file))


def start(scene: Scene, store_size: str = "", **keys: str) -> BackupStage:
    stage = AsyncStage(scene) if keys.get("durability") == "async" else BackupStage(scene)
    if store_size:
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={store_size}", "none", stage.store], check=True)
        scene.at_close(lambda: subprocess.run(["umount", "-l", stage.store]))
    stage.start(**{"every": "0s", "prove": "0s", **keys})
    stage.wait_archived("archived_to")
    stage.master().sql(create())
    return stage


def check(stage: BackupStage, marks: str, reasons: str = "first") -> bytes:
    stage.wait_archived("archived_to")
    found, log = read_history(f"{stage.store}/shop")
    assert (marks_in(log), found) == (marks.split(), reasons.split())
    return log


def wait_archiver(stage: BackupStage, server: Server) -> None:
    stage.group.wait_cluster(lambda c: c["backups"]["archiver"] == server.name, f"{server.name} archives", PATIENCE_S)


def move_archiver(stage: BackupStage, to: Server) -> None:
    other = next(agent for agent in stage.agents.values() if agent.server is not to)
    other.kill()
    wait_archiver(stage, to)
    stage.wait_archived("archived_to")
    other.start()
    stage.agents.wait_connected()


def wait_problem(stage: BackupStage, words: str) -> None:
    stage.group.wait_cluster(lambda c: words in str(c["problems"]), f"status says: {words}", PATIENCE_S)


@contextlib.contextmanager
def store_away(stage: BackupStage) -> Iterator[None]:
    os.rename(stage.store, f"{stage.store}.away")
    wait_problem(stage, stage.store)
    wait_for("no archiver reads ahead", PATIENCE_S, lambda: not any(s.value(READERS) for s in stage.cluster.servers))
    yield
    os.rename(f"{stage.store}.away", stage.store)


def purge(server: Server) -> None:
    server.sql("FLUSH LOCAL BINARY LOGS")
    last = server.sql("SHOW BINARY LOGS")[-1]["Log_name"]
    wait_for("the logs are purged", PATIENCE_S,
             lambda: len(server.sql(f"PURGE BINARY LOGS TO '{last}'", "SHOW BINARY LOGS")) == 1, 0.2)


@pytest.mark.only_in_full
def test_a_tail_is_never_archived_and_its_gtid_is_used_again(scene: Scene) -> None:
    stage = start(scene)
    stage.master().sql(insert("before"))
    stage.fail_over(with_tail=True)
    stage.master().sql(insert("between"))
    stage.group.switch_over()
    stage.master().sql(insert("after"))
    assert b"\x04tail" not in check(stage, "before between after")


@pytest.mark.mariadb_in_full
def test_a_new_declaration_does_not_interrupt_it(scene: Scene) -> None:
    """The leader cannot judge the cluster until its probe of the frozen server has ended."""
    stage = BackupStage(scene, servers_n=3)
    stage.start(every="0s", prove="0s")
    *running, frozen = stage.cluster.servers
    stage.agents[frozen.name].kill()

    def readers() -> list[Any]:
        return [row["ID"] for server in running for row in server.sql(READERS.replace("COUNT(*)", "SELECT ID"))]

    stage.wait_archived("archived_to")
    before = wait_for("an archiver reads", PATIENCE_S, readers)
    frozen.freeze()
    for days in range(20, 25):
        stage.declare(every="0s", prove="0s", keep=f"{days}d")
        stage.master().sql(create(f"t{days}"))
        stage.wait_archived("archived_to")
    frozen.thaw()
    assert readers() == before


def write_all_kinds(master: Server, is_mysql: bool) -> str:
    table = "CREATE TABLE shop.selected (id INT PRIMARY KEY)"
    is_refused = is_mysql and mysql.release() < (8, 0, 21)  # CREATE TABLE ... SELECT, with GTIDs.
    selected = [table, "INSERT INTO shop.selected VALUES (1)"] if is_refused else [f"{table} SELECT 1 AS id"]
    master.sql(create("plain", "MyISAM"), insert("myisam", "plain"), "ANALYZE TABLE shop.plain",
               "BEGIN", insert("kept"), "SAVEPOINT s", insert("dropped"), "ROLLBACK TO s", "COMMIT",
               *selected, "FLUSH LOCAL BINARY LOGS",
               "XA START 'a'", insert("xa"), "XA END 'a'", "XA PREPARE 'a'", "XA COMMIT 'a'",
               "XA START 'b'", insert("phase"), "XA END 'b'", "XA COMMIT 'b' ONE PHASE",
               "XA START 'c'", "INSERT INTO shop.selected VALUES (2)", "XA END 'c'", "XA PREPARE 'c'",
               "XA ROLLBACK 'c'", "SET binlog_format = STATEMENT, @id = 3", "INSERT INTO shop.selected VALUES (@id)")
    for n in range(1, 71):  # The position outgrows the fields that hold it.
        origin = f"gtid_next = '{n:08}-0000-0000-0000-000000000000:1'" if is_mysql else f"gtid_domain_id = {1000 + n}"
        master.sql(f"SET {origin}", f"INSERT INTO shop.selected VALUES ({1000 + n})")
    has_tags = is_mysql and not master.value("@@version").startswith("8.0.")
    master.sql(*["SET gtid_next = 'AUTOMATIC:batch'"] if has_tags else [], insert("last"))
    return "myisam kept xa phase last"


@pytest.mark.both_in_full
@pytest.mark.also_on_8_0
def test_each_kind_of_transaction_is_archived_once(scene: Scene) -> None:
    stage = start(scene)
    marks = write_all_kinds(stage.master(), scene.flavour == "mysql")
    check(stage, marks)
    stage.agents[stage.group.status_now()["backups"]["archiver"]].kill()
    stage.master().sql(insert("moved"))
    check(stage, f"{marks} moved")


def peak_kb(agent: Any) -> int:
    children = tail(f"/proc/{agent.process.pid}/task/{agent.process.pid}/children").split()
    return max(int(kb) for pid in children if tail(f"/proc/{pid}/comm").startswith("regent")
               for kb in re.findall(r"VmHWM:\s*(\d+)", tail(f"/proc/{pid}/status", 100)))


@pytest.mark.only_in_full
def test_large_and_compressed_transactions_take_no_memory_and_are_restored(scene: Scene, monkeypatch: Any) -> None:
    # ASan keeps 16 MB of freed memory, which is not the archiver's.
    monkeypatch.setitem(SANITIZERS, "ASAN_OPTIONS", SANITIZERS["ASAN_OPTIONS"] + ":quarantine_size_mb=1")
    stage, is_mysql = start(scene, every="1d"), scene.flavour == "mysql"
    master, replica = stage.cluster.servers
    stage.wait_archived()
    stage.agents[replica.name].kill()
    wait_archiver(stage, master)
    marks = write_all_kinds(master, is_mysql)
    master.sql("SET GLOBAL max_allowed_packet = 64 << 20")
    master.type("INSERT INTO shop.marks SELECT id, REPEAT('x', 40 << 20) FROM shop.selected WHERE id < 4")
    master.sql("/*!80020 SET binlog_transaction_compression = ON */" if is_mysql
               else "SET GLOBAL log_bin_compress = ON",
               "INSERT INTO shop.marks VALUES ('compressed', REPEAT('y', 9999))",
               f"ALTER TABLE shop.marks COMMENT '{'z' * 999}'")
    master.sql("SET GLOBAL binlog_checksum = NONE", insert("unsigned"))
    check(stage, f"{marks} unsigned")
    question = "CHECKSUM TABLE shop.marks, shop.plain, shop.selected"

    def find_and_restore() -> None:
        assert 2 in [c["rows"] for t in stage.find("--since", "1h", "--table", "marks") for c in t["changes"]]
        with stage.beside(master) as session, session.cursor() as cursor:
            cursor.execute(question)
            assert [row[1] for row in cursor.fetchall()] == [row["Checksum"] for row in master.sql(question)]

    with ThreadPoolExecutor() as pool:
        work = pool.submit(find_and_restore)
        while not work.done():
            assert peak_kb(stage.agents[master.name]) < 30_000
            time.sleep(0.02)
        work.result()


@pytest.mark.only_in_full
def test_a_loss_is_a_branch_also_when_its_gtids_are_used_again_unseen(scene: Scene) -> None:
    stage = start(scene, durability="async")
    old, new = stage.cluster.servers
    old.sql(insert("kept"))
    check(stage, "kept")
    stage.cluster.wait_caught_up(old, [new])
    new.sql("STOP SLAVE IO_THREAD")
    old.sql(*(insert(f"lost{n}") for n in range(5)))
    check(stage, "kept lost0 lost1 lost2 lost3 lost4")
    with store_away(stage):
        stage.agents[old.name].kill()
        stage.agents[old.name].mysqld.kill()
        new.sql("START SLAVE IO_THREAD")
        stage.group.wait_cluster(lambda c: c["master"] == new.name and not c["plan"], "a failover", PATIENCE_S)
        stage.agents[old.name].start()
        stage.group.wait_cluster(lambda c: (c["servers"][0].get("job") or {}).get("state") == "finished",
                                 "its agent has started the old master", PATIENCE_S)
        stage.run("server", "rebuild", "shop", old.name, "--yes")
        stage.group.wait_cluster(lambda c: all(s["state"] == "member" and not s["doubt"] for s in c["servers"]),
                                 "the old master is back", PATIENCE_S)
        stage.group.switch_over()
        old.sql(*(insert(f"new{n}") for n in range(5)))
    check(stage, "kept new0 new1 new2 new3 new4", "first branch")


@pytest.mark.only_in_full
def test_a_gap_begins_only_when_no_member_has_the_log(scene: Scene) -> None:
    stage = start(scene, every="1d")
    master, replica = stage.cluster.servers
    first = stage.wait_archived()["recoverable_from"]
    with store_away(stage):
        master.sql(insert("on_master"))
        stage.cluster.wait_caught_up(master, [replica])
        purge(replica)
    check(stage, "on_master")
    with store_away(stage):
        master.sql(insert("nowhere"))
        stage.cluster.wait_caught_up(master, [replica])
        purge(replica)
        purge(master)
    assert stage.wait_archived()["recoverable_from"] > first
    master.sql(insert("after"))
    check(stage, "after", "gap")


@pytest.mark.mariadb_in_full
def test_a_deleted_domain_makes_a_gap(scene: Scene) -> None:
    """A later backup lacks it, so a restore would execute its transactions again."""
    stage = start(scene, every="1d")
    master, replica = stage.cluster.servers
    master.sql("SET gtid_domain_id = 7", insert("other"))
    first = stage.wait_archived()["recoverable_from"]
    stage.cluster.wait_caught_up(master, [replica])
    with stage.group.paused():
        for server in master, replica:
            purge(server)
            server.sql("FLUSH BINARY LOGS DELETE_DOMAIN_ID = (7)", logged=False)
        replica.sql("STOP SLAVE", "SET GLOBAL gtid_slave_pos = SUBSTRING_INDEX(@@gtid_slave_pos, ',', 1)",
                    "START SLAVE")
    stage.group.wait_cluster(lambda c: (c["backups"]["recoverable_from"] or "") > first, "a new range begins", 60)
    master.sql(insert("after"))
    check(stage, "after", "gap")


@pytest.mark.only_in_full
def test_a_replica_that_lags_behind_the_archive_makes_no_gap(scene: Scene) -> None:
    stage = start(scene)
    master, replica = stage.cluster.servers
    move_archiver(stage, master)
    stage.cluster.wait_caught_up(master, [replica])
    with replica.connect() as session:
        session.query("LOCK TABLES shop.marks READ")
        master.sql(insert("early"))
        check(stage, "early")
        stage.agents[master.name].kill()
        wait_problem(stage, "has not yet applied")
    master.sql(insert("late"))
    check(stage, "early late")


def commit_unhindered(master: Server, prefix: str) -> str:
    """More than the buffers of a socket hold. Returns the marks."""
    marks = [f"{prefix}{n}" for n in range(20)]
    for mark in marks:
        began = time.monotonic()
        master.sql(f"INSERT INTO shop.marks VALUES ('<mark {mark}>', REPEAT('x', 200000))")
        assert time.monotonic() - began < 2
    assert master.status("Rpl_semi_sync_master_status") == "ON"
    return " ".join(marks)


@pytest.mark.only_in_full
def test_a_full_store_hinders_no_commit_and_retention_makes_room(scene: Scene, own_mounts: None) -> None:
    stage = start(scene, store_size="600M")
    master, folder = stage.master(), f"{stage.store}/shop"
    for name in ("monday", "tuesday"):
        stage.run("backup", "take", "shop", "--name", name)
    stage.wait_archived()
    stage.wait_archived()  # Now a `keep` of one second needs only the later one.
    move_archiver(stage, stage.cluster.backup)
    timelines_n = len(os.listdir(f"{folder}/log"))
    disk.fill(f"{stage.store}/filler")
    marks = commit_unhindered(master, "full")
    wait_archiver(stage, master)
    wait_problem(stage, "No space left")
    marks += " " + commit_unhindered(master, "still")
    wait_for("the master is not read", PATIENCE_S, lambda: master.value(READERS) == 0)
    stage.declare(every="0s", prove="0s", keep="1s")
    stage.wait_archived()
    assert os.listdir(f"{folder}/backups") == ["tuesday"]
    assert len(os.listdir(f"{folder}/log")) <= timelines_n + 1
    with stage.beside(master) as session, session.cursor() as cursor:
        assert cursor.execute("SELECT mark FROM shop.marks") == len(marks.split())


@pytest.mark.only_in_full
def test_a_refused_segment_is_offered_again_in_its_timeline(scene: Scene, own_mounts: None) -> None:
    stage = start(scene, store_size="10M")
    master, replica = stage.cluster.servers
    stage.agents[replica.name].kill()
    wait_archiver(stage, master)
    check(stage, "")
    timelines = os.listdir(f"{stage.store}/shop/log")
    disk.fill(filler := f"{stage.store}/filler")
    os.truncate(filler, os.path.getsize(filler) - 100_000)  # Records still fit.
    marks = commit_unhindered(master, "full")
    wait_problem(stage, "No space left")
    master.sql(insert("later"))
    os.unlink(filler)
    check(stage, f"{marks} later")
    assert os.listdir(f"{stage.store}/shop/log") == timelines


@pytest.mark.only_in_full
def test_a_write_that_hangs_hinders_no_commit_and_moves_the_archiver(scene: Scene) -> None:
    stage = start(scene)
    master, replica = stage.cluster.servers
    move_archiver(stage, master)
    check(stage, "")
    timeline = max(Path(f"{stage.store}/shop/log").iterdir())
    os.mkfifo(pipe := scene.path("pipe"))  # Opening it blocks, as on a mount that hangs.
    os.rename(pipe, timeline / "idle.partial")
    stage.group.wait_cluster(lambda c: c["backups"]["lag_ms"] > 6000, "status shows the lag", PATIENCE_S)
    assert master.value(READERS) == 1
    check(stage, commit_unhindered(master, "hangs"))
    wait_archiver(stage, replica)
    assert "the store does not answer" in stage.agents[master.name].log()


@pytest.mark.only_in_full
def test_a_write_on_the_archiving_replica_is_not_archived(scene: Scene) -> None:
    stage = start(scene)
    master, replica = stage.cluster.servers
    move_archiver(stage, replica)
    check(stage, "")
    replica.force(insert("errant"))
    master.type(insert("one"), insert("two"))
    check(stage, "one two")


@pytest.mark.only_in_full
def test_what_a_former_primary_site_undoes_is_left_on_a_branch(scene: Scene) -> None:
    sites, store = Sites(scene), scene.path("store")

    def wait_history(name: str, marks: str, reasons: str = "first") -> None:
        def read() -> Any:
            with contextlib.suppress(OSError, ValueError):  # It is being begun.
                found, log = read_history(f"{store}/{name}")
                return marks_in(log), found

        wait_for(lambda: f"{name} has archived {marks}, not {read()}", PATIENCE_S,
                 lambda: read() == (marks.split(), reasons.split()), 0.2)

    os.mkdir(store)
    sites.start()
    for name in sites.clusters:
        Agents(sites.group, sites[name].servers, name).start()
        with open(path := sites.cluster_file(name), "a") as f:
            f.write(f"backups: {{store: {store}, every: 0s, prove: 0s}}\n")
        sites.regent("cluster", "apply", path)
        wait_history(name, "")
    sites.master("east").sql(create(), insert("sent"))
    wait_history("west", "sent")
    sites.master("west").sql("STOP SLAVE 'regent-site-west' IO_THREAD")
    sites.master("east").sql(insert("unsent"))
    wait_history("east", "sent unsent")
    for server in sites["east"].servers:
        server.process.send_signal(signal.SIGSTOP)
    wait_unseen(sites, "east")
    sites.regent("site", "failover", "--yes", "--to", "west", "--primary-is-down")
    sites.master("west").sql(insert("later"))
    for server in sites["east"].servers:
        server.process.send_signal(signal.SIGCONT)
    wait_history("west", "sent later")
    wait_history("east", "sent later", "first branch")
