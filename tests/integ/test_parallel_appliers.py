"""Servers with the parallel appliers that `cluster check` advises, under writers whose transactions conflict."""
import concurrent.futures
import contextlib
import itertools
import pathlib
import random
import threading
import time

import pymysql
import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage import mysql
from jepsen.stage.scene import wait_for
from test_check_advice import needs
from test_switchover import FREEZE_WAITS, set_up, switch
from test_verify import TO_LOCK, TO_READ

pytestmark = [pytest.mark.only_in_full, pytest.mark.also_on_8_0]

WRITERS_N, TOTALS_N = 8, 40


class Shop:
    """Each transaction adds an order, and counts it in one of a few rows."""

    def __init__(self, stage):
        self.stage, self.servers = stage, list(stage.cluster.servers)
        self.ids, self.answered, self.ends = itertools.count(), [], threading.Event()
        self.servers[0].sql("CREATE TABLE shop.orders (id INT PRIMARY KEY, note LONGBLOB)",
                            "CREATE TABLE shop.totals (id INT PRIMARY KEY, n INT)",
                            "INSERT INTO shop.totals VALUES " + ",".join(f"({i}, 0)" for i in range(TOTALS_N)),
                            "CREATE USER clerk@localhost", "GRANT SELECT, INSERT, UPDATE ON shop.* TO clerk@localhost")
        self.threads = [threading.Thread(target=self.write, daemon=True) for _ in range(WRITERS_N)]
        for thread in self.threads:
            thread.start()

    def write(self):
        while not self.ends.wait(0.03):
            with contextlib.suppress(pymysql.MySQLError), random.choice(self.servers).connect("clerk") as session:
                while not self.ends.wait(0.02):
                    order = next(self.ids)
                    session.begin()
                    session.query(f"INSERT INTO shop.orders VALUES ({order}, '')")
                    session.query(f"UPDATE shop.totals SET n = n + 1 WHERE id = {random.randrange(TOTALS_N)}")
                    session.commit()
                    self.answered.append(order)

    def wait_orders(self, more_n=100):
        wanted_n = len(self.answered) + more_n
        wait_for(lambda: f"orders are taken\n{self.stage.describe()}", 60, lambda: len(self.answered) >= wanted_n)

    def stop(self):
        self.ends.set()
        for thread in self.threads:
            thread.join()

    def assert_rows(self, master):
        self.wait_orders()
        self.stop()
        others = [server for server in self.stage.cluster.running() if server is not master]
        self.stage.cluster.wait_caught_up(master, others)
        orders, totals = rows(master)
        assert set(self.answered) <= set(orders) and sum(totals) == len(orders)
        assert all(rows(server) == (orders, totals) for server in others)

    def regent(self, *arguments):
        code, out, err = self.stage.group.regent(*arguments, check=False, seconds=90)
        assert code == 0, out + err


def rows(server):
    return ([row["id"] for row in server.sql("SELECT id FROM shop.orders ORDER BY id")],
            [row["n"] for row in server.sql("SELECT n FROM shop.totals ORDER BY id")])


def advice(cluster):
    return [f for f in needs(cluster.file()) if "parallel" in f["point"] or "tracking" in f["point"]]


@pytest.fixture
def shop(scene):
    stage = Stage(scene, servers_n=3)
    for server in stage.cluster.servers:
        server.append_option("slave_max_allowed_packet=32768")
    stage.set_up(durability="lossless", timeout="3s", probe="100ms")
    made = Shop(stage)
    try:
        for finding in advice(stage.cluster):
            assert not finding["hinders"]
            server = stage.cluster.server(finding["server"])
            server.type(finding["sql"])
            with pathlib.Path(server.config).open("a", encoding="utf-8") as f:
                f.write(finding["option"] + "\n")
            made.wait_orders(20)
        assert advice(stage.cluster) == []
        assert all(server.value("@@slave_parallel_workers") >= 4 for server in made.servers)
        made.wait_orders()
        stage.wait_whole(*made.servers[:2])
        yield made
    finally:
        made.stop()


@contextlib.contextmanager
def held_up(server):
    """Its workers wait for a row, or for their turn to commit."""
    with server.connect(timeout=60) as report:
        report.begin()
        report.query("SELECT * FROM shop.totals WHERE id = 0 LOCK IN SHARE MODE")
        yield


def test_switchover_and_verify(shop):
    db1, db2, db3 = shop.servers
    db1.type(TO_READ, *([TO_LOCK] if db1.dialect is mysql and mysql.release() < (8, 0, 22) else []))
    with held_up(db2):
        shop.wait_orders(500)
    shop.regent("switchover", "shop", "--yes", "--to", "db2")
    shop.stage.wait_whole(db2, db1, 60)
    shop.regent("verify", "shop")
    with db3.connect(timeout=60) as dump:  # Too late for the choice of the next acker.
        dump.query("LOCK TABLES shop.orders READ")
        shop.regent("switchover", "shop", "--yes")
        shop.wait_orders()
    shop.assert_rows(db1)


def test_failover_with_a_backlog_and_half_a_transaction(shop):
    """The receivers stop at a row that is too long for them. The old master returns with that transaction."""
    db1, db2, db3 = shop.servers
    values = ",".join(f"({-i}, REPEAT('x', {1000 if i < 99 else 99000}))" for i in range(1, 100))
    with held_up(db2), shop.stage.group.paused():
        shop.wait_orders(500)
        with pytest.raises(pymysql.OperationalError), db1.connect(timeout=2) as session:
            session.query(f"INSERT INTO shop.orders VALUES {values}")
        wait_for("the receivers stop", 20, lambda: all(s.slave()["Last_IO_Errno"] for s in (db2, db3)))
        db1.kill()
        db1.process.wait()
    status = shop.stage.group.wait_cluster(lambda c: c["master"] != "db1" and not c["plan"], "it is replaced", 50)
    master = shop.stage.cluster.server(status["master"])
    shop.wait_orders()
    db1.start()
    db1.wait_ready()
    shop.stage.group.wait_cluster(lambda c: c["servers"][0]["state"] == "member" and not c["plan"], "it rejoins", 60)
    assert "undone" in shop.stage.group.regent("events")[1]
    shop.assert_rows(master)
    assert min(rows(db1)[0]) >= 0


def test_freeze_steps_back_from_a_deadlock(scene):
    """The freeze waits for a statement, that for a row, and the owner of the row for the freeze."""
    stage = Stage(scene, servers_n=2)
    old, new = set_up(stage)
    old.sql("CREATE TABLE shop.t (id INT PRIMARY KEY, n INT)", "INSERT INTO shop.t VALUES (1, 0)",
            "CREATE USER clerk@localhost", "GRANT SELECT, UPDATE ON shop.t TO clerk@localhost")
    add = "UPDATE shop.t SET n = n + 1"
    waits = f"SELECT 1 FROM information_schema.PROCESSLIST WHERE {FREEZE_WAITS[scene.flavour]}"
    owner, waiter = old.connect("clerk", timeout=30), old.connect("clerk", timeout=30)
    added_n, is_freezing = 0, False
    with concurrent.futures.ThreadPoolExecutor() as pool, contextlib.suppress(pymysql.MySQLError), owner:
        result = pool.submit(switch, stage)
        while not is_freezing and not result.done():  # In rounds, for a transaction of 2 s would be refused.
            owner.begin()
            owner.query(add)
            waiting, end = pool.submit(waiter.query, add), time.monotonic() + 0.5
            wait_for("the round ends", 20, lambda at=end: time.monotonic() > at or old.sql(waits), 0.005)
            is_freezing = time.monotonic() < end
            owner.query(add)
            owner.commit()
            waiting.result()
            added_n += 3
    result.result()
    assert added_n <= new.value("n FROM shop.t") <= added_n + 3
