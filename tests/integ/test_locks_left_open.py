"""A lock that a job left open: on the master no write ends, on the backup nothing is executed. Status names it, and its
advice helps."""
import re
import threading

import pymysql
import pytest
from jepsen.stage.cluster import TABLE
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import wait_for
from sql import numbers

pytestmark = pytest.mark.both_in_full


@pytest.fixture
def stage(scene):
    stage = Stage(scene, servers_n=3)
    stage.set_up()
    return stage


def insert_in_background(server, ended):
    def insert():
        try:
            server.connect(timeout=60).cursor().execute(f"INSERT INTO {TABLE} VALUES (1, 0, 'locked out')")
            ended.append(True)
        except pymysql.MySQLError:
            pass

    threading.Thread(target=insert, daemon=True).start()


def test_master_that_a_backup_locked(stage):
    master, ended = stage.cluster.master, []
    pool = [master.connect(timeout=60) for _ in range(3)]  # Sessions that hold nothing: one idle, two at work.
    job = master.connect(timeout=60)
    job.cursor().execute("FLUSH TABLES WITH READ LOCK")
    insert_in_background(master, ended)

    def is_named(status):
        for session in pool[1:]:
            session.cursor().execute("SELECT 1")
        return status["state"] == "unusable" and "lock" in status["text"]

    status = stage.group.wait_cluster(is_named, "the lock is named", 10)
    assert status["master"] == "db1" and not status["plan"] and not ended
    advised = re.search(r"KILL (\d+);", status["text"])
    assert advised and int(advised[1]) == job.thread_id(), status["text"]
    master.sql(f"KILL {advised[1]}")
    wait_for("the write ends", 10, lambda: ended)
    stage.group.wait_ok("db1")


@pytest.mark.only_in_full
def test_long_transaction_keeps_protection(stage):
    """100,000 rows in one transaction: the acker needs seconds to receive them, and gets further all the time."""
    master = stage.cluster.master
    master.sql("CREATE TABLE shop.long (a INT PRIMARY KEY, b VARCHAR(200)) ENGINE=InnoDB")
    stage.write(20)
    session = master.connect(timeout=100).cursor()
    session.execute(f"INSERT INTO shop.long SELECT seq, REPEAT('y', 150) FROM {numbers(100000)}")
    session.execute("COMMIT")
    stage.write(20)
    kinds = [event["kind"] for event in stage.group.events() if event["kind"] == "plan.begin"]
    assert len(kinds) == 1, kinds  # The enrolment.
    stage.fault("kill")
    stage.wait_replaced()


def test_backup_whose_applier_waits(stage):
    """A report left its transaction open. Rows that were received are not executed, and a failover would wait."""
    backup = stage.cluster.backup
    stage.write(20)
    report = backup.connect(timeout=100).cursor()
    report.execute("BEGIN")
    report.execute("SELECT COUNT(*) FROM shop.writes LOCK IN SHARE MODE")
    status = stage.group.wait_cluster(lambda c: c["state"] == "degraded" and "has executed nothing" in c["text"],
                                      "the applier is told to stand still", 40)
    assert status["text"].startswith("db2: ")
    report.execute("ROLLBACK")
    stage.group.wait_ok("db1")
