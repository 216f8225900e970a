"""What applications see behind a real HAProxy (docs/operate/applications.md)."""
import concurrent.futures
import contextlib
import functools
import itertools
import os
import pathlib
import re
import threading
import time

import pymysql
import pytest
import sqlalchemy
from jepsen.nemesis.faults import Stage
from jepsen.stage.outside import Api, Haproxy
from jepsen.stage.scene import wait_for

PAGE = pathlib.Path(__file__).parents[2] / "docs/operate/applications.md"
REFUSED = {1290, 1317}
ENDED = {1053, 1927, 2006, 2013}
HOLD_S = 5


class Site:
    def __init__(self, scene, example="agent-check"):
        self.stage = Stage(scene, servers_n=3)
        self.group, self.servers = self.stage.group, self.stage.cluster.servers
        self.api = Api(self.group)
        self.stage.set_up(durability="lossless", timeout="3s")
        self.servers[0].sql("CREATE TABLE shop.items (request INT, part INT, PRIMARY KEY (request, part))")
        self.proxy = Haproxy(self.api, self.stage.cluster, example)
        self.proxy.wait_up("writes", "db1")
        self.numbers = itertools.count()
        self.committed, self.errors = [], []
        self.engine = sqlalchemy.create_engine("mysql+pymysql://", creator=self.connect, pool_pre_ping=True)
        self.background = concurrent.futures.ThreadPoolExecutor(16).submit

    def connect(self, port=None):
        secrets = self.stage.cluster.secrets
        return pymysql.connect(host="127.0.0.1", port=port or self.proxy.port, user=secrets["writer"], database="shop",
                               password=secrets["writer_password"], read_timeout=30)

    def request(self, kind):
        """One transaction. It pauses after each statement, so that a switchover meets it at every place."""
        number, place = next(self.numbers), "connect"
        try:
            with self.engine.connect() if kind == "pooled" else self.connect() as connection:
                place = "statement"
                transaction = connection.begin() or connection
                execute = connection.exec_driver_sql if kind == "pooled" else connection.query
                for part in range(2):
                    execute(f"INSERT INTO items VALUES ({number}, {part})")
                    time.sleep(0.01 * (1 + number % 4))
                place = "commit"
                transaction.commit()
                self.committed.append(number)
        except (pymysql.MySQLError, sqlalchemy.exc.DBAPIError) as error:
            self.errors.append((kind, place, *getattr(error, "orig", error).args))
            time.sleep(0.02)

    def work(self):
        goal = len(self.committed) + 20
        wait_for(lambda: f"requests succeed: {self.errors[-3:]}", 60, lambda: len(self.committed) >= goal)

    @contextlib.contextmanager
    def clients(self, *kinds):
        stop = threading.Event()

        def run(kind):
            while not stop.is_set():
                self.request(kind)

        running = [self.background(run, kind) for kind in kinds * 3]
        try:
            self.work()
            yield
            self.work()
        finally:
            stop.set()
            for client in running:
                client.result()

    def switch(self, *options, check=True):
        return self.group.regent("switchover", "shop", "--yes", *options, check=check, seconds=60)

    @contextlib.contextmanager
    def holding(self):
        """Enters in the step hold of a switchover, prolonged by idle sessions and a second proxy that goes away."""
        result = self.background(self.switch, check=False)
        with contextlib.ExitStack() as sessions:
            for turn in itertools.count():
                if not self.proxy.up("writes"):
                    break
                assert not result.done(), result.result()
                if turn % 10 == 0:
                    sessions.enter_context(self.connect(self.servers[0].port))
                    self.api.plain(self.group.managers[-1], "/primary?hold=on&server=db1")
                time.sleep(0.01)
            yield result

    def assert_no_doubt(self, master):
        """The master has the requests that got an OK, whole, and no other."""
        for kind, place, code, *_ in self.errors:
            assert kind == "pooled" and (code in REFUSED or place == "statement" and code in ENDED), self.errors
        rows = master.sql("SELECT request FROM shop.items ORDER BY request")
        assert [row["request"] for row in rows] == sorted(self.committed * 2)


def switch_under_clients(site):
    db1, db2, db3 = site.servers
    with site.clients("single", "pooled"):
        site.switch()
        site.stage.wait_whole(db2, db1)
        site.work()
        site.switch("--to", "db3")  # The old master is the next acker, and loses its clients earlier.
    site.assert_no_doubt(db3)


@pytest.mark.both_in_full
@pytest.mark.also_on_8_0
def test_switchover_by_agent_check(scene):
    switch_under_clients(Site(scene))


@pytest.mark.mariadb_in_full
def test_switchover_by_http_check(scene):
    site = Site(scene, "http-check")
    for wrong in ("/primary?hold=1", "/replica?hold=on"):
        status, said = site.api.plain(site.group.managers[0], wrong + "&server=db1")
        assert status == 400 and "primary?hold=on" in said
    switch_under_clients(site)


@pytest.mark.only_in_full
def test_abort_undo_and_lost_leader(scene):
    site = Site(scene)
    db1, db2, _ = site.servers
    with site.clients("single"):
        with site.holding() as result:
            site.group.regent("plan", "abort", str(site.group.status_now("shop")["plan"]["token"]))
            assert result.result()[0] != 0
        site.stage.wait_whole(db1, db2)
        site.work()

        with db1.connect(timeout=60) as locker:
            locker.query("LOCK TABLES shop.writes WRITE")
            code, _, err = site.switch(check=False)
            assert code == 5 and "db1 stays master" in err, err
        site.stage.wait_whole(db1, db2)
        site.work()

        leader = site.group.wait_leader()
        with site.holding() as result:
            leader.kill()
        assert "db2 is master" in result.result()[1]
    site.assert_no_doubt(db2)


@pytest.mark.mariadb_in_full
def test_lost_managers_hold_a_healthy_master_once(scene):
    site = Site(scene)
    with site.holding():
        for manager in site.group.managers:
            manager.kill()
    for least_s, most_s in (HOLD_S - 1, 2 * HOLD_S), (0, HOLD_S - 1):
        began = time.monotonic()
        site.request("single")
        assert least_s < time.monotonic() - began < most_s
    site.assert_no_doubt(site.servers[0])
    for manager in site.group.managers:
        manager.start()
    site.group.wait_cluster(lambda c: c["state"] == "ok" and not c["plan"], "the switchover ends", 90)
    master = site.group.status_now("shop")["master"]
    site.proxy.wait_up("writes", master)
    other = next(server for server in site.servers if server.name != master)
    with site.clients("single"):  # HAProxy holds connections again.
        site.switch("--to", other.name)
    site.assert_no_doubt(other)


@pytest.mark.only_in_full
def test_recipe_for_a_commit_without_an_answer(scene):
    site, recipe = Site(scene), {}
    db1, db2, db3 = site.servers
    table, code = re.findall(r"```\w+\n(.*?)```", PAGE.read_text(), re.S)
    db1.sql("USE shop", table)
    exec(code, recipe)

    def work(number, to_freeze, cursor):
        cursor.execute(f"INSERT INTO items VALUES ({number}, 0), ({number}, 1)")
        if to_freeze:
            to_freeze[0].freeze()
            os.waitid(os.P_PID, to_freeze[0].process.pid, os.WSTOPPED)  # Its threads stop one by one.
            to_freeze.clear()

    def begin(number, *to_freeze):
        left = list(to_freeze)
        result = site.background(recipe["run_once"], site.connect, str(number), functools.partial(work, number, left))
        wait_for("the commit is next", 30, lambda: not left)
        site.committed.append(number)
        return result

    result = begin(1, db2)  # The acker: the commit is logged and sent, and waits.
    wait_for("a replica has it", 30, lambda: db3.sql("SELECT 1 FROM shop.items"))
    db1.kill()
    db2.thaw()
    assert result.result() == "committed before"
    db1.process.wait()
    db1.start()
    db1.wait_ready()
    site.group.regent("ack", "shop")
    site.group.wait_ok("db2", 90)

    result = begin(2, db2)  # The master: it never reads the COMMIT.
    db2.kill()
    assert result.result() == "committed now"
    site.assert_no_doubt(db1 if db1.is_writable() else db3)


@pytest.mark.only_in_full
def test_released_files_hold_nothing_and_a_running_transaction_ends(scene, monkeypatch):
    monkeypatch.setattr("jepsen.stage.outside.EXAMPLES", str(PAGE.parents[2] / "tests/compat/haproxy"))
    site = Site(scene)
    by_http = Haproxy(site.api, site.stage.cluster, "http-check")
    db1, db2, _ = site.servers
    with site.connect() as connection, db1.connect() as watcher:
        logs_n = watcher.query("SHOW BINARY LOGS")
        connection.query("INSERT INTO items VALUES (-1, 0), (-1, 1)")
        result = site.background(site.switch)
        wait_for("the step prepare is nearly done", 30, lambda: watcher.query("SHOW BINARY LOGS") > logs_n, 0.01)
        time.sleep(0.2)
        connection.commit()
        site.committed.append(-1)
    result.result()
    for proxy in site.proxy, by_http:
        proxy.wait_up("writes", "db2")
    site.request("single")
    site.assert_no_doubt(db2)
    assert not any(event["fields"].get("next") == "hold" for event in site.group.events())
