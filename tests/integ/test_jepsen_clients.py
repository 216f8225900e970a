"""The clients of the harness against real servers. No manager runs: the tests fail over by hand, well or badly."""
import pytest

import jepsen.clients
from jepsen import history
from jepsen.check import judge
from jepsen.clients import WORKLOADS, Clients
from jepsen.clients.session import Account
from jepsen.stage.cluster import Cluster
from jepsen.stage.scene import wait_for

pytestmark = pytest.mark.both_in_full

WAITING = "(SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE STATE LIKE '%semi-sync ACK%')"


class Shop:
    def __init__(self, scene, workload):
        self.workload, self.path = workload, scene.path("history.edn")
        self.cluster = Cluster(scene, servers_n=2)
        self.cluster.start()
        self.db1, self.db2 = self.cluster.servers
        account = Account("shop_writer", self.cluster.secrets["writer_password"], "shop")
        work = WORKLOADS[workload](1, scene.flavour)
        self.db1.sql(*work.schema(account), "CREATE DATABASE regent",
                     "CREATE TABLE regent.reign (id SERIAL PRIMARY KEY, epoch BIGINT UNSIGNED NOT NULL)")
        self.cluster.wait_caught_up(self.db1, [self.db2])
        self.history = history.History(self.path)
        self.clients = Clients(work, self.history, {s.name: (s.host, s.port) for s in self.cluster.servers}, account)

    def __enter__(self):
        self.clients.start()
        return self

    def __exit__(self, *_):
        self.clients.stop()
        self.history.close()

    def wait_writes(self):
        due_ns = self.history.now_ns() + 400_000_000
        wait_for("writes are acknowledged", 20, lambda: self.clients.last_ok_ns > due_ns)

    def open_db2(self):
        received = self.db2.received()
        wait_for("db2 has applied", 20, lambda: self.db2.has_applied(received))
        self.db2.force("STOP SLAVE", "INSERT INTO regent.reign (epoch) VALUES (2)")
        self.db2.sql("SET GLOBAL read_only=0")

    def judge(self):
        self.clients.stop()
        self.clients.read_all()
        run = dict(workload=self.workload, durability="lossless", judges_speed=False, ended_ns=self.history.now_ns(),
                   faults=[], events=[], shape_trouble=[], crashes=[], aborted="")
        return judge(run, history.read(self.path))


@pytest.mark.parametrize("workload", WORKLOADS)
def test_the_pace_leaves_a_fenced_master_without_a_timeout(scene, monkeypatch, workload):
    monkeypatch.setattr(jepsen.clients, "TIMEOUTS_S", (30,) * 4)
    with Shop(scene, workload) as shop:
        shop.wait_writes()
        shop.db2.sql("STOP SLAVE IO_THREAD")
        wait_for("a commit waits", 20, lambda: shop.db1.value(WAITING))
        shop.db1.sql("SET innodb_lock_wait_timeout=0", "BEGIN", "INSERT INTO regent.reign (epoch) VALUES (9)",
                     "ROLLBACK")  # The waiting transactions hold no lock there.
        shop.db1.freeze()
        shop.open_db2()
        shop.wait_writes()
        results = shop.judge()
    assert results["verdict"] == "passed", results
    assert [span["name"] for span in results["masters"]] == ["db1", "db2"]
    ops = history.read(shop.path)
    last = {op.process: op for op in ops}
    assert last[0].type == "info" and all(last[op.process] is op for op in ops if op.type == "info")


def test_false_acknowledgements_of_an_old_master_are_caught(scene):
    with Shop(scene, "append") as shop:
        shop.wait_writes()
        shop.db2.sql("STOP SLAVE IO_THREAD")
        shop.open_db2()
        shop.wait_writes()
        shop.db1.sql("SET GLOBAL rpl_semi_sync_master_enabled=0")
        commits_n = int(shop.db1.status("Com_commit"))
        wait_for("patient clients write on db1", 20, lambda: int(shop.db1.status("Com_commit")) > commits_n + 10)
        shop.db1.kill()
        results = shop.judge()
    assert {"lost", "masters"} <= {check["name"] for check in results["checks"] if check["state"] == "failed"}


def test_a_closed_master_refuses_for_certain_and_gives_no_final_read(scene, monkeypatch):
    monkeypatch.setattr(jepsen.clients, "FINAL_PATIENCE_S", 0.2)
    with Shop(scene, "bank") as shop:
        shop.wait_writes()
        shop.db1.sql("SET GLOBAL read_only=1")
        with open(shop.path) as file:
            wait_for("a write is refused", 20, lambda: ':error "1290 ' in file.read())
        assert shop.judge()["verdict"] == "unknown"
        assert {op.type for op in history.read(shop.path) if (op.error or "").startswith("1290")} == {"fail"}
        monkeypatch.undo()
        shop.db1.sql("SET GLOBAL read_only=0")
        assert shop.judge()["verdict"] == "passed"


def test_the_error_that_ended_a_client_is_raised(scene, monkeypatch):
    calls = []

    def no_space(*line, **_):
        calls.append(line)
        raise OSError("no space")

    monkeypatch.setattr(history.History, "client", no_space)
    with Shop(scene, "append") as shop:
        wait_for("a client records", 20, lambda: calls)
        with pytest.raises(OSError, match="no space"):
            shop.clients.stop()
