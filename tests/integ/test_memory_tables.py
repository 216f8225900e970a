"""MEMORY tables, which a restart empties on one server alone: no useless rebuild, and advice that works."""
import subprocess

import pytest

from jepsen.stage.scene import wait_for
from test_agent import events, fill, finish, regent, set_up, wait_rebuilt
from test_neutralise import MEMORY_TABLE


def start_with_lost_rows(scene):
    """db3 lacks the rows, and has not opened the table since its start."""
    stage = set_up(scene)
    db1, db2, db3 = stage.cluster.servers
    db1.sql(MEMORY_TABLE, "INSERT INTO shop.cache VALUES (1), (2)")
    stage.cluster.wait_caught_up(db1, [db2, db3])
    regent(stage, "server", "restart", "shop", "db3")
    stage.wait_whole(db1, db2, 90)
    return stage


def wait_status(stage, text):
    wait_for(f"status says: {text}", 60, lambda: text in " ".join(stage.group.regent("status", check=False)[1].split()))


def convert(master):
    """What the dump of the table does."""
    rows = ", ".join(f"({row['id']})" for row in master.sql("SELECT id FROM shop.cache"))
    master.sql("DROP TABLE IF EXISTS shop.cache", MEMORY_TABLE.replace("MEMORY", "InnoDB"),
               f"INSERT INTO shop.cache VALUES {rows}")


def finish_with_rows(stage):
    stage.cluster.wait_caught_up(stage.cluster.master, stage.cluster.servers[1:])
    assert [server.value("COUNT(*) FROM shop.cache") for server in stage.cluster.servers] == [2, 2, 2]
    finish(stage)


def rebuilds(stage):
    return [text for text in events(stage, "job.begin") if "rebuild" in text]


@pytest.mark.only_in_full
def test_the_advised_conversion_reaches_a_restarted_replica(scene):
    stage = start_with_lost_rows(scene)
    convert(stage.cluster.master)
    stage.cluster.wait_caught_up(stage.cluster.master, stage.cluster.servers[1:])
    assert rebuilds(stage) == []
    finish_with_rows(stage)


@pytest.mark.only_in_full
def test_a_lost_row_starts_no_rebuild(scene):
    stage = start_with_lost_rows(scene)
    db1 = stage.cluster.master
    db1.sql("SET binlog_format = ROW", "UPDATE shop.cache SET id = id + 10")
    wait_status(stage, "stopped at the MEMORY table shop.cache")
    convert(db1)
    db1.sql("CREATE TABLE shop.other (n INT) ENGINE=MEMORY")
    assert rebuilds(stage) == []
    regent(stage, "server", "rebuild", "shop", "db3")
    wait_for("it is compared", 60, lambda: events(stage, "doubt.cleared"))
    assert "left out: the rows of the MEMORY table shop.other" in events(stage, "doubt.cleared")[-1]
    finish_with_rows(stage)


@pytest.mark.mariadb_in_full
def test_alter_of_an_unopened_table_has_a_way_out(scene):
    stage = start_with_lost_rows(scene)
    regent(stage, "cluster", "pause", "shop")
    stage.cluster.master.sql("ALTER TABLE shop.cache ENGINE=InnoDB")
    wait_status(stage, "It needs a rebuild: resume the cluster")
    stage.group.wait_cluster(lambda c: "a start fails again: rebuild it" in c["servers"][2]["reason"], "it says why")
    regent(stage, "cluster", "resume", "shop")
    wait_rebuilt(stage, stage.cluster.servers[2])
    finish_with_rows(stage)


@pytest.mark.mariadb_in_full
@pytest.mark.parametrize("place", [1, 2], ids=["acker", "replica"])
def test_an_applier_that_is_started_during_the_cure(scene, place):
    """As mariadb-dump --dump-slave does at its end."""
    stage = set_up(scene)
    replica = stage.cluster.servers[place]
    replica.sql("STOP SLAVE SQL_THREAD", "FLUSH STATUS")
    wait_for("it is cured", 60, lambda: events(stage, "server.neutralised"))
    stage.write(20)
    assert replica.slave()["Slave_SQL_Running"] == "No"
    replica.sql("START SLAVE")
    stage.wait_whole(stage.cluster.master, stage.cluster.backup, 90)
    # The cure takes milliseconds, so its outcome is made by hand: the error, and then the reset.
    regent(stage, "cluster", "pause", "shop")
    replica.sql("STOP SLAVE SQL_THREAD", "FLUSH PRIVILEGES", "START SLAVE SQL_THREAD")
    wait_for("the applier stops", 30, lambda: replica.slave()["Last_SQL_Errno"] == 1950)
    replica.sql("RESET MASTER", "SET @p = @@gtid_slave_pos", "SET GLOBAL gtid_binlog_state = @p")
    regent(stage, "cluster", "resume", "shop")
    wait_for("it applies again", 60, lambda: replica.slave()["Slave_SQL_Running"] == "Yes")
    assert rebuilds(stage) == []
    finish(stage)


@pytest.mark.mariadb_in_full
def test_a_dump_on_the_restarted_backup(scene):
    stage = set_up(scene)
    db1, db2, db3 = stage.cluster.servers
    db1.sql(MEMORY_TABLE)
    fill(stage, 1)
    regent(stage, "server", "restart", "shop", "db2")
    stage.wait_whole(db1, db2, 90)
    with subprocess.Popen(["mariadb-dump", "--no-defaults", "-uroot", "-S", db2.value("@@socket"), "--dump-slave",
                           "--gtid", "-A"], stdout=subprocess.PIPE) as dump:
        wait_for("the dump stops the applier", 30, lambda: db2.slave()["Slave_SQL_Running"] == "No")
        wait_status(stage, "stopped by hand")
        stage.write(100)
        assert db2.slave()["Slave_SQL_Running"] == "No"
        dump.communicate(timeout=60)
    assert dump.returncode == 0
    wait_for("it is cured", 60, lambda: events(stage, "server.neutralised"))
    stage.cluster.wait_caught_up(db1, [db2, db3])
    assert rebuilds(stage) == []
    finish(stage)
