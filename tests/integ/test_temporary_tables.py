"""A replica whose applier has temporary tables is not stopped, nor said to be ready for that."""
from concurrent.futures import ThreadPoolExecutor

import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.outside import Api
from jepsen.stage.scene import wait_for
from test_agent import regent, wait_rebuilt
from test_switchover import session

pytestmark = pytest.mark.only_in_full


def test_restart_waits_for_temporary_tables(scene):
    stage = Stage(scene, servers_n=3)
    api = Api(stage.group)
    stage.set_up(durability="lossless", timeout="3s")
    stage.add_agents()
    db1, db2, db3 = stage.cluster.servers
    pooled = session(db1, "SET binlog_format = STATEMENT", "CREATE TEMPORARY TABLE shop.basket (id INT)")
    stage.cluster.wait_caught_up(db1, [db2, db3])
    for name, where in (("shop", "db2, db3"), ("db3", "db3")):
        said = regent(stage, "maintenance", "on", name, "--reason", "update", "--dry-run")
        assert f"temporary tables are open on {where}," in said and "may be stopped" not in said
    assert "temporary tables" in regent(stage, "server", "rebuild", "shop", "db3", "--dry-run")

    regent(stage, "stop-repl", "-m", "db1", "-s", "db3")
    regent(stage, "start-repl", "-m", "db1", "-s", "db3")
    with ThreadPoolExecutor() as pool:
        by_api = pool.submit(api.ask, stage.group.wait_leader(), "/v1/maintenance/on",
                             {"cluster": "shop", "server": "db3", "reason": "update"})
        said = regent(stage, "maintenance", "on", "db3", "--reason", "update", code=4)
        assert "temporary tables" in said and "may be stopped" not in said
        status, answer = by_api.result()
        assert status == 504 and answer["maintenance"]["temporary_tables"] == 1
    for words in (("server", "stop", "shop"), ("server", "restart", "shop"), ("stop-slave", "-h")):
        assert "temporary tables" in regent(stage, *words, "db3", code=5)
    assert "temporary tables" in regent(stage, "server", "stop", "shop", "db3", "--dry-run")
    assert "may be stopped" not in regent(stage, "maintenance", "on", "db3", "--reason", "update", "--anyway")

    pooled.execute("INSERT INTO shop.basket VALUES (1)")
    pooled.execute("DROP TEMPORARY TABLE shop.basket")
    assert "may be stopped" in regent(stage, "maintenance", "on", "db3", "--reason", "update")
    regent(stage, "maintenance", "off", "db3")

    pooled.execute("CREATE TEMPORARY TABLE shop.unused (id INT)")
    stage.cluster.wait_caught_up(db1, [db2, db3])
    regent(stage, "server", "restart", "shop", "db3", "--anyway")
    stage.wait_whole(db1, db2)


def test_copies_wait_or_warn(scene):
    stage = Stage(scene, servers_n=3)
    api = Api(stage.group)
    stage.set_up(durability="lossless", timeout="3s")
    stage.add_agents()
    db1, db2, db3 = stage.cluster.servers
    db1.sql("SET sql_log_bin = 0", "CREATE TABLE shop.unlogged (id INT PRIMARY KEY)")
    pooled = session(db1, "SET binlog_format = STATEMENT", "CREATE TEMPORARY TABLE shop.basket (id INT)")
    stage.cluster.wait_caught_up(db1, [db2, db3])
    _, _, err = stage.group.regent("backup", "take", "shop", "db3", seconds=120)
    assert "WARNING: no copy has the temporary tables" in err
    status, answer = api.ask(stage.group.wait_leader(), "/v1/backup/take", {"cluster": "shop", "backup": "second"})
    assert status == 200 and "temporary tables" in answer["warning"], answer

    lift = ["SET GLOBAL super_read_only = 0"] if scene.flavour == "mysql" else []
    db2.sql(*lift, "SET sql_log_bin = 0", "CREATE TABLE shop.unlogged (id INT PRIMARY KEY)")
    db1.sql("INSERT INTO shop.unlogged VALUES (1)")
    wait_for("a rebuild that waits", 60, lambda: "would lack the temporary tables" in regent(stage, "agent", "list"))
    pooled.execute("INSERT INTO shop.basket VALUES (1)")
    pooled.execute("DROP TEMPORARY TABLE shop.basket")
    assert wait_rebuilt(stage, db3)["state"] == "finished"
    assert db3.value("(SELECT COUNT(*) FROM shop.unlogged)") == 1
