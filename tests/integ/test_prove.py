"""A backup is proven by a restore and a comparison. A proof can fail, and says nothing about the servers."""
import glob
import os
from typing import Any, Iterator

import pytest
from jepsen.stage.agents import is_alive
from jepsen.stage.backups import PATIENCE_S, BackupStage
from jepsen.stage.scene import Scene, tail, wait_for

pytestmark = pytest.mark.both_in_full


@pytest.fixture
def stage(scene: Scene) -> Iterator[BackupStage]:
    stage = BackupStage(scene)
    stage.start(every="0s", prove="0s")
    stage.cluster.master.sql("CREATE TABLE shop.prices (id INT PRIMARY KEY, cents INT)")
    stage.cluster.master.sql("INSERT INTO shop.prices VALUES (1, 100), (2, 200)")
    stage.write(20)
    stage.cluster.wait_caught_up(stage.cluster.master, [stage.cluster.backup])
    stage.group.wait_cluster(lambda c: c["backups"]["archived_to"], "the binary log is archived", PATIENCE_S)
    stage.run("backup", "take", "shop", "--name", "first")
    yield stage


def problems(status: Any) -> set[str]:
    return {problem["code"] for problem in status["problems"]}


def proof_dir(stage: BackupStage) -> str:
    return f"{stage.cluster.backup.data}.regent/proof"


def wait_removed(stage: BackupStage) -> None:
    wait_for("the restored backup is removed", PATIENCE_S, lambda: not glob.glob(proof_dir(stage) + "*"))


def fail_proof(stage: BackupStage) -> str:
    """Returns the error."""
    code, out, err = stage.group.regent("backup", "prove", "shop", seconds=PATIENCE_S, check=False)
    assert code == 1, out + err
    assert "proof_failed" in problems(stage.group.status_now())
    wait_removed(stage)
    return str(err)


def kinds_of_events(stage: BackupStage, since: int) -> set[str]:
    return {event["kind"].partition(".")[0] for event in stage.group.events()[since:]}


def test_a_backup_with_other_rows_fails_and_the_next_is_proven(stage: BackupStage) -> None:
    for server in stage.cluster.servers:  # The servers agree, so only the backup can show it.
        server.force("UPDATE shop.prices SET cents = 201 WHERE id = 2", logged=False)
    events_n = len(stage.group.events())
    assert "backup first: the restored data differs from the master's in shop.prices: a changed row, id = 2" \
        in " ".join(fail_proof(stage).split())
    assert stage.wait_archived()["last_proven"] is None
    wait_for("status tells of it", PATIENCE_S, lambda: "its proof has failed" in stage.run("backup", "list", "shop"))
    stage.group.wait_cluster(lambda c: problems(c) == {"proof_failed"}, "no server has a problem", PATIENCE_S)
    assert not kinds_of_events(stage, events_n) & {"server", "doubt", "verify"}
    said = stage.run("backup", "restore", "shop", stage.cluster.backup.name, "first", "--dry-run", "--accept-loss")
    assert "the proof of the backup first has failed" in " ".join(said.split())

    stage.declare(every="0s")
    stage.run("backup", "take", "shop", "--name", "second")
    status = stage.group.wait_cluster(lambda c: c["backups"]["last_proven"] and not problems(c),
                                      "the schedule proves the new backup", PATIENCE_S)
    assert status["backups"]["restore_ms"] > 0
    listed = stage.ask("backup", "list", "shop")["stores"][0]["backups"]
    assert [backup["name"] for backup in listed if backup["proven"]] == ["second"]
    wait_removed(stage)
    assert stage.finish_under(stage.cluster.master) == []


@pytest.mark.only_in_full
def test_backups_of_a_server_that_differs_are_avoided(stage: BackupStage) -> None:
    master, replica = stage.cluster.servers
    stage.declare(every="0s", prove="7d")
    stage.group.wait_cluster(lambda c: c["backups"]["last_proven"], "the first backup is proven", PATIENCE_S)
    wait_removed(stage)
    replica.force("UPDATE shop.prices SET cents = 201 WHERE id = 2", logged=False)
    for name in "second", "third":
        stage.run("backup", "take", "shop", "--name", name)
    assert "from the backup third" in stage.run("restore", "shop", "--beside", replica.name, "--dry-run")
    master.sql("GRANT SELECT, INSERT, DELETE, TRIGGER ON *.* TO 'regent-control'@'%'",
               "GRANT SELECT ON *.* TO 'regent'@'%'")
    said = stage.group.regent("verify", "shop", "--repair", seconds=PATIENCE_S, check=False)
    assert [server.value("cents FROM shop.prices WHERE id = 2") for server in (master, replica)] == [200, 200], said[1]
    stage.group.wait_cluster(lambda c: "proof_failed" in problems(c), "the newest backup is judged", PATIENCE_S)
    wait_for("the store has that verdict", PATIENCE_S, lambda: "failed" in stage.run("backup", "list", "shop"))
    wait_removed(stage)
    assert "from the backup first" in stage.run("restore", "shop", "--beside", replica.name, "--dry-run")


@pytest.mark.only_in_full
def test_a_damaged_file_fails_the_proof_and_is_named(stage: BackupStage) -> None:
    def flip_a_bit(path: str) -> None:
        with open(path, "r+b") as f:
            place = os.path.getsize(path) - 10
            os.pwrite(f.fileno(), bytes([os.pread(f.fileno(), 1, place)[0] ^ 1]), place)

    stage.write(20)
    stage.wait_archived()
    segment = max(glob.glob(f"{stage.store_dir}/shop/log/*/*/*.segment"))
    for path in segment, f"{stage.store_dir}/shop/backups/first/data/shop/prices.ibd":
        flip_a_bit(path)
        assert os.path.basename(path) in fail_proof(stage)
        stage.group.wait_cluster(lambda c: not c["backups"]["recoverable_from"], "no range is promised", PATIENCE_S)
        assert stage.run("backup", "list", "shop").splitlines()[1].split()[-1] == "failed"
        flip_a_bit(path)
        assert "backup first is proven: the restore took" in stage.run("backup", "prove", "shop")
        stage.group.wait_cluster(lambda c: c["backups"]["recoverable_from"], "the range is back", PATIENCE_S)
    assert "proof_failed" not in problems(stage.group.status_now())


def wait_following(stage: BackupStage) -> int:
    """Until the restored backup replicates. Returns its process."""
    dumps = "COUNT(*) FROM information_schema.PROCESSLIST WHERE COMMAND LIKE 'Binlog Dump%' AND USER <> 'root'"

    def find() -> int:
        pid = int(tail(f"{proof_dir(stage)}/pid").strip() or 0)
        return pid if is_alive(pid) and stage.cluster.backup.value(dumps) > 0 else 0

    return int(wait_for("the restored backup replicates", PATIENCE_S, find))


@pytest.mark.only_in_full
def test_a_proof_outlasts_agent_and_leader_and_gives_way(stage: BackupStage) -> None:
    master, replica = stage.cluster.servers
    agent = stage.agents[replica.name]
    with master.connect() as holder:
        holder.query("LOCK TABLES shop.prices WRITE")  # The comparison cannot end.
        stage.declare(every="0s")
        first = wait_following(stage)
        assert master.status("Rpl_semi_sync_master_clients") == "1"
        assert problems(stage.group.status_now()) == set()
        assert "from the backup first" in stage.run("restore", "shop", "--beside", replica.name, "--dry-run")
        assert is_alive(first)
        stage.run("backup", "take", "shop", "--name", "second")
        assert not is_alive(first)

        second = wait_following(stage)
        agent.kill()
        wait_for("the private mysqld ends with its agent", PATIENCE_S, lambda: not is_alive(second))
        agent.start()
        wait_following(stage)
        stage.group.wait_leader().kill()
    stage.group.wait_cluster(lambda c: c["backups"]["last_proven"], "the next leader ends the proof", PATIENCE_S)
    wait_removed(stage)


@pytest.mark.only_in_full
def test_what_cannot_be_compared_or_replicated_is_not_proven(stage: BackupStage) -> None:
    master, replica = stage.cluster.servers
    with master.connect() as holder:
        holder.query("LOCK TABLES shop.prices WRITE")
        assert "could not be compared in full" in " ".join(fail_proof(stage).split())

        stage.declare(every="0s", prove="1s")
        wait_following(stage)
        for server in master, replica:
            server.force("CREATE TABLE shop.unlogged (id INT PRIMARY KEY)", logged=False)
        master.sql("ALTER TABLE shop.unlogged COMMENT 'confidential'")
        job = stage.agents.wait_job(replica.name, "the proof fails", lambda job: job["state"] == "failed")
    assert "later transactions fail on it" in job["text"]
    assert "unlogged" in job["text"] and "confidential" not in job["text"]


@pytest.mark.mariadb_in_full
def test_a_proof_beside_a_stopped_replica_ends(stage: BackupStage) -> None:
    master, replica = stage.cluster.servers
    with master.connect() as holder:
        holder.query("LOCK TABLES shop.prices WRITE")  # The comparison cannot end.
        stage.declare(every="0s", prove="7d")
        wait_following(stage)
        replica.sql("STOP SLAVE SQL_THREAD")
    job = stage.agents.wait_job(replica.name, "the proof fails", lambda job: job["state"] == "failed")
    assert "db2: it does not follow the master" in job["text"]


@pytest.mark.mariadb_in_full
def test_a_table_that_no_run_can_compare_is_named_without_an_alarm(stage: BackupStage) -> None:
    columns = ", ".join(f"c{i} TEXT DEFAULT ('x')" for i in range(40))
    stage.cluster.master.sql(f"CREATE TABLE shop.keyless ({columns}, id INT)")
    for _ in range(10):  # Until it takes too long on this machine.
        stage.cluster.master.type(*["INSERT INTO shop.keyless (id) SELECT seq FROM shop.seq_1_to_20000"] * 15)
        if "not compared" in (said := " ".join(stage.run("backup", "prove", "shop").split())):
            break
    assert "is proven" in said and "1 not compared: shop.keyless: it has no key" in said
    assert "proof_failed" not in problems(stage.group.status_now())
