"""A rolling upgrade from MySQL 8.0 to 8.4."""
import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage import mysql, mysql_downloads
from jepsen.stage.scene import wait_for


@pytest.mark.mysql_in_full
@pytest.mark.skipif(not mysql_downloads.has_micromamba(), reason="two versions of MySQL need micromamba")
def test_an_upgraded_server_is_the_last_to_take_over(scene):
    with mysql.chosen("8.0.33"):
        stage = Stage(scene, servers_n=3)
        stage.set_up(timeout="3s")
        group, (db1, db2, db3) = stage.group, stage.cluster.servers

        def upgrade(server):
            group.regent("maintenance", "on", "shop", server.name, "--reason", "upgrade", seconds=60)
            server.stop()
            with mysql.chosen(mysql.DEFAULT_VERSION):
                server.start()
            server.wait_ready(180)
            group.regent("maintenance", "off", "shop", server.name, seconds=60)

        upgrade(db2)
        stage.wait_whole(db1, db3, 60)
        assert "db3 takes over" in group.regent("switchover", "shop", "--dry-run")[1]

        upgrade(db3)
        stage.wait_whole(db1, db2, 90)
        warning = "db2 (8.4) as master has a newer version than db1 (8.0)"
        wait_for("status warns", 20, lambda: "after a failover, " + warning in group.regent("status", check=False)[1])
        for command in ("switchover", "failover"):
            assert warning in group.regent(command, "shop", "--dry-run")[1]
        group.switch_over()
        assert any(line.startswith(warning) for line in stage.wait_whole(db2, db3, 60)["advice"])
        assert warning in group.regent("--json", "events")[1]
