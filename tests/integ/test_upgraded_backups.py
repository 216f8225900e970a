"""The backups from before an upgrade of MySQL: they are restored, or else status does not count them."""
import pytest
from jepsen.stage import mysql, mysql_downloads
from jepsen.stage.backups import PATIENCE_S, BackupStage, time_of
from jepsen.stage.scene import Scene

pytestmark = [pytest.mark.mysql_in_full,
              pytest.mark.skipif(not mysql_downloads.has_micromamba(), reason="two versions of MySQL need micromamba")]


def start(scene: Scene, servers_n: int = 2) -> BackupStage:
    """The backup "old" has row 1 of shop.t, and the archive row 2."""
    stage = BackupStage(scene, servers_n)
    stage.start(every="0s", prove="0s")
    stage.master().sql("CREATE TABLE shop.t (id INT PRIMARY KEY)", "INSERT INTO shop.t VALUES (1)")
    stage.wait_archived("archived_to")
    stage.run("backup", "take", "shop", "--name", "old")
    stage.master().sql("INSERT INTO shop.t VALUES (2)")
    return stage


def upgrade(stage: BackupStage, name: str, version: str) -> None:
    agent = stage.agents[name]
    if stage.master().name == name:
        stage.group.switch_over()
    stage.run("server", "stop", "shop", name)
    agent.kill()
    with mysql.chosen(version):
        agent.mysqld_program = mysql.program()
    agent.write_config()
    agent.start()
    stage.agents.wait_connected()
    stage.run("server", "start", "shop", name)
    stage.group.wait_cluster(lambda c: c["state"] == "ok" and not c["plan"], f"{name} is in service", PATIENCE_S)


def test_a_backup_of_8_0_is_restored_on_8_4(scene: Scene) -> None:
    with mysql.chosen("8.0.33"):
        stage = start(scene)
        since = stage.wait_archived()["recoverable_from"]
        upgrade(stage, "db2", "8.4.2")
        assert "backup old is proven" in stage.run("backup", "prove", "shop")
        upgrade(stage, "db1", "8.4.2")
        stage.master().sql("INSERT INTO shop.t VALUES (4)", "DROP TABLE shop.t")
        assert stage.wait_archived()["recoverable_from"] == since
        drop = [found["gtid"] for found in stage.find("--since", "1h", "--table", "shop.t") if "gtid" in found][-1]
        assert "from the backup old" in stage.run("restore", "shop", "--before-gtid", drop, "--yes")
        assert stage.master().value("SUM(id) FROM shop.t") == 7


def test_an_upgraded_replica_is_restored_from_8_0(scene: Scene) -> None:
    with mysql.chosen("8.0.33"):
        stage = start(scene, servers_n=3)
        upgrade(stage, "db3", "8.4.2")
        stage.run("backup", "restore", "shop", "db3", "old")
        stage.group.wait_cluster(lambda c: c["state"] == "ok" and not c["plan"], "db3 is in service", PATIENCE_S)
        assert stage.cluster.server("db3").value("SUM(id) FROM shop.t") == 3


def test_a_backup_with_an_older_redo_log_is_replaced(scene: Scene) -> None:
    with mysql.chosen("8.0.19"):
        stage = start(scene)
        end = stage.wait_archived()["recoverable_to"]
        upgrade(stage, "db2", "8.0.33")
        assert "of version 8.0.19" in stage.group.regent("restore", "shop", "--beside", "db2", "--dry-run",
                                                         check=False)[2]
        upgrade(stage, "db1", "8.0.33")
        status = stage.group.wait_cluster(lambda c: "backup_missing" in [p["code"] for p in c["problems"]],
                                          "status warns", 60)
        assert status["backups"]["recoverable_from"] is None
        stage.declare(prove="0s")
        assert time_of(stage.wait_archived()["recoverable_from"]) > time_of(end)
        assert "-auto" in stage.run("restore", "shop", "--dry-run")


def test_a_host_that_is_not_upgraded_yet_restores_the_backup_before(scene: Scene) -> None:
    with mysql.chosen("8.0.33"):
        stage = start(scene)
        upgrade(stage, "db2", "8.4.2")
        stage.wait_archived()
        stage.run("backup", "take", "shop", "--name", "new")
        stage.wait_archived()
        for server, backup in (("db1", "old"), ("db2", "new")):
            assert f"from the backup {backup}" in stage.run("restore", "shop", "--beside", server, "--dry-run")
