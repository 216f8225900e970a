"""Clusters whose commits wait for nobody, as people run them: no semi-sync in any file, a master that boots open. One
whose process is gone is replaced, and what that may lose is reported before and after; a silent one is left alone,
until the cluster file allows to replace it all the same."""
import pathlib
import re
import signal

import pymysql
import pytest
from jepsen.stage.cluster import Cluster, Writer
from jepsen.stage.managers import Group
from jepsen.stage.scene import wait_for

pytestmark = pytest.mark.both_in_full

ROWS = 50
FLAGS = ("rpl_semi_sync_master_enabled", "rpl_semi_sync_slave_enabled")


class Lab:
    """Three servers, enrolled as async, with a writer at work."""

    def __init__(self, scene):
        self.cluster, self.group = Cluster(scene, servers_n=3), Group(scene, tls=False)
        for server in self.cluster.servers:
            opens = "|(super_)?read_only" if server is self.cluster.master else ""
            leave_out(server, "rpl_semi_sync|skip_(slave|replica)_start" + opens)
        self.cluster.start()
        self.db1, self.db2, self.db3 = self.cluster.servers
        self.db1.sql("SET GLOBAL rpl_semi_sync_master_enabled=0")
        self.cluster.attach(self.db2, self.db1, acker=False)
        self.cluster.wait_followers(self.db1, [self.db2, self.db3])
        self.group.start()
        self.file = self.cluster.file(durability="async")
        self.group.add_cluster(self.file)
        self.group.wait_cluster(lambda c: c["epoch"] and not c["plan"], "the cluster is enrolled")
        self.writer = Writer(self.cluster)
        self.write()

    def write(self):
        before = self.writer.acknowledged_n()
        wait_for("rows are written", 20, lambda: self.writer.acknowledged_n() >= before + ROWS)

    def wait_replaced(self):
        """The status, when one of the replicas is master, takes the writes, and the other one follows it."""
        status = self.group.wait_cluster(lambda c: c["epoch"] == 2 and not c["plan"], "db1 is replaced")
        self.write()
        new = self.cluster.server(status["master"])
        self.cluster.wait_followers(new, [s for s in (self.db2, self.db3) if s is not new])
        assert self.semi_sync() == []
        return status

    def semi_sync(self):
        return [s.name for s in (self.db2, self.db3) if any(s.value(f"@@global.{flag}") for flag in FLAGS)]

    def wait_closed(self):
        wait_for("the old master is closed", 15, lambda: is_closed(self.db1))


@pytest.mark.only_in_full
def test_the_declaration_switches_semi_sync_off_and_on_again(stage):
    master = stage.cluster.master
    for durability, waits in (("async", 0), ("lossless", 1)):
        assert "not carried out" not in stage.group.regent("cluster", "apply", stage.cluster.file(durability))[1]
        stage.group.wait_cluster(lambda c, waits=waits: c["lossless"] == waits and not c["plan"], durability, 30)
        assert master.value("@@global.rpl_semi_sync_master_enabled") == waits
        stage.write(20)


def is_closed(server):
    try:
        return not server.is_writable()
    except pymysql.MySQLError:  # Regent ends all sessions to close it.
        return False


def leave_out(server, names):
    with open(server.config) as f:
        lines = [line for line in f if not re.match(names, line)]
    with open(server.config, "w") as f:
        f.writelines(lines)


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGTERM])
def test_gone_master_is_replaced(scene, number):
    lab = Lab(scene)
    before = lab.group.wait_ok("db1")
    assert before["ackers"] == []
    assert before["possible_loss"]["server"] in ("db2", "db3")

    scene.end(lab.db1.process, number)
    # One that is open again before a majority has lost it just goes on. By its files this one boots open.
    lab.group.wait_cluster(lambda c: c["plan"] or c["epoch"] == 2, "its replacement begins")
    lab.db1.start()
    status = lab.wait_replaced()

    old = next(s for s in status["servers"] if s["name"] == "db1")
    assert old["state"] == "quarantined"
    assert re.search({"mariadb": r"last seen at 0-1-\d+, and db[23] took over at 0-1-\d+",
                      "mysql": r"regent plan show \d+ says where it was last seen"}[scene.flavour], old["reason"])
    lab.db1.wait_ready()
    lab.wait_closed()


def test_silent_master_is_replaced_when_allowed(scene):
    lab = Lab(scene)
    lab.db1.freeze()
    status = lab.group.wait_cluster(lambda c: c["verdict"] == "silent", "db1 is silent")
    assert "allow_unfenced" in status["text"] and "--accept-loss" in status["text"]
    assert status["epoch"] == 1 and not status["plan"]

    with open(lab.file, "a") as f:
        f.write("allow_unfenced: true\n")
    lab.group.regent("cluster", "apply", lab.file)
    assert "allow_unfenced: true" in "".join(lab.group.regent("cluster", "show", "shop")[1:])
    lab.wait_replaced()
    lab.db1.thaw()
    lab.wait_closed()


@pytest.mark.only_in_full
def test_replica_that_acknowledges_needlessly_is_kept(scene):
    """Semi-sync that is still on somewhere says nothing in a cluster whose commits wait for nobody."""
    lab = Lab(scene)
    lab.db2.sql("STOP SLAVE IO_THREAD", "SET GLOBAL rpl_semi_sync_slave_enabled=1", "START SLAVE IO_THREAD")
    lab.cluster.wait_followers(lab.db1, [lab.db2])
    with open(lab.file, "a") as f:
        f.write("allow_unfenced: true\n")
    lab.group.regent("cluster", "apply", lab.file)
    lab.db1.freeze()
    status = lab.wait_replaced()
    assert [s["name"] for s in status["servers"] if s["state"] == "quarantined"] == ["db1"]


def test_cluster_becomes_lossless_when_declared_so(scene):
    lab = Lab(scene)
    lab.group.regent("cluster", "apply", lab.cluster.file(durability="prefer-lossless"))
    lab.group.wait_cluster(lambda c: c["lossless"] and c["ackers"] and not c["plan"], "commits are acknowledged")
    lab.write()


def prepare_notes(lab):
    lab.writer.stop()
    lab.db1.sql("CREATE TABLE shop.notes (id INT PRIMARY KEY, note TEXT)")
    lab.cluster.wait_caught_up(lab.db1, [lab.db2, lab.db3])
    lab.group.regent("cluster", "pause", "shop")


def has_last_write_in_relay_log(server):
    return any(b"the last write" in log.read_bytes() for log in pathlib.Path(server.data).glob("relay.0*"))


def fail_over_while_db2_restarts(lab, backlog_s, is_ahead):
    """Returns the new master."""
    prepare_notes(lab)
    if is_ahead:
        lab.db3.sql("STOP SLAVE IO_THREAD")
    lab.db1.sql("SET binlog_format = STATEMENT",
                f"INSERT INTO shop.notes VALUES (0, SLEEP(IF(@@port = {lab.db2.port}, {backlog_s}, 0)))",
                "INSERT INTO shop.notes VALUES (1, 'the last write')")
    wait_for("db2 has received the rows", 10, lambda: has_last_write_in_relay_log(lab.db2))
    if not is_ahead:
        lab.cluster.wait_caught_up(lab.db1, [lab.db3])
    for server in (lab.db1, lab.db2):
        server.kill()
        server.process.wait()
    lab.db3.sql("START SLAVE IO_THREAD")
    lab.db2.append_option("skip_slave_start=1")
    lab.db2.start()
    lab.db2.wait_ready()
    wait_for("the managers read db2 again", 20, lambda: lab.group.regent(
        "failover", "shop", "--to", "db2", "--dry-run", check=False)[0] == 0)
    lab.group.regent("cluster", "resume", "shop")
    (promoted,) = wait_for("a new master", 40, lambda: [s for s in (lab.db2, lab.db3) if s.is_writable()])
    return promoted


@pytest.mark.only_in_full
def test_failover_waits_for_the_relay_log_of_a_restarted_replica(scene):
    promoted = fail_over_while_db2_restarts(Lab(scene), backlog_s=5, is_ahead=True)
    assert len(promoted.sql("SELECT id FROM shop.notes")) == 2


@pytest.mark.parametrize("is_ahead", [True, False])
@pytest.mark.only_in_full
def test_relay_log_that_outlasts_the_failover_is_executed(scene, is_ahead):
    lab = Lab(scene)
    assert fail_over_while_db2_restarts(lab, backlog_s=45, is_ahead=is_ahead) is lab.db3
    lab.group.wait_cluster(lambda c: not c["plan"], "the failover ends")
    assert "CHANGE " not in lab.group.regent("status", check=False)[1]
    wait_for("db2 has both rows", 60, lambda: len(lab.db2.sql("SELECT id FROM shop.notes")) == 2)
    if is_ahead:
        lab.group.wait_cluster(lambda c: "save" in (c["servers"][1]["reason"] or ""), "status advises to save them")
    else:
        wait_for("db2 follows db3", 40, lambda: lab.cluster.follows(lab.db2, lab.db3))


def lose_master_with_db3_ahead(lab):
    lab.db2.sql("STOP SLAVE IO_THREAD")
    lab.db1.sql("INSERT INTO shop.notes VALUES (1, 'the last write')")
    wait_for("db3 has received the row", 10, lambda: has_last_write_in_relay_log(lab.db3))
    lab.db1.kill()
    lab.db1.process.wait()
    lab.db2.sql("START SLAVE IO_THREAD")
    wait_for("db2 can be promoted", 20, lambda: lab.group.regent(
        "failover", "shop", "--to", "db2", "--dry-run", check=False)[0] == 0)


@pytest.mark.parametrize("lock", ["FLUSH TABLES WITH READ LOCK", "LOCK TABLES shop.notes READ"])
@pytest.mark.parametrize("command", ["cluster resume shop", "failover shop --to db2 --yes"])
@pytest.mark.only_in_full
def test_job_locks_the_replica_with_the_last_write(scene, lock, command):
    lab = Lab(scene)
    prepare_notes(lab)
    job = lab.db3.connect(timeout=60)
    job.query(lock)
    lose_master_with_db3_ahead(lab)
    lab.group.regent(*command.split(), seconds=25)
    (promoted,) = wait_for("a new master", 25, lambda: [s for s in (lab.db2, lab.db3) if s.is_writable()])
    assert len(promoted.sql("SELECT id FROM shop.notes")) == 1
    assert any(f"session {job.thread_id()} " in e["text"] for e in lab.group.events() if e["kind"] == "session.ended")


@pytest.mark.only_in_full
def test_job_on_a_replica_that_has_nothing_more_is_left_alone(scene):
    lab = Lab(scene)
    prepare_notes(lab)
    lab.group.regent("cluster", "resume", "shop")
    with lab.db3.connect(timeout=60) as job:
        job.query("FLUSH TABLES WITH READ LOCK")
        lab.db1.kill()
        lab.group.wait_cluster(lambda c: c["master"] == "db2" and not c["plan"], "db1 is replaced")
        job.ping(reconnect=False)
    wait_for("db3 follows, after the pause of a failed plan", 45, lambda: lab.cluster.follows(lab.db3, lab.db2))


@pytest.mark.only_in_full
def test_failover_does_not_wait_for_the_delay_of_a_replica(scene):
    lab = Lab(scene)
    prepare_notes(lab)
    lab.db3.sql("STOP SLAVE", "CHANGE MASTER TO MASTER_DELAY = 3600", "START SLAVE")
    lose_master_with_db3_ahead(lab)
    lab.group.regent("cluster", "resume", "shop")
    status = lab.group.wait_cluster(lambda c: c["master"] == "db2" and not c["plan"], "db1 is replaced", 20)
    assert lab.db2.is_writable()
    delayed = next(s for s in status["servers"] if s["name"] == "db3")
    assert delayed["state"] == "quarantined" and "could not fetch" in delayed["reason"]
    assert has_last_write_in_relay_log(lab.db3)


@pytest.mark.only_in_full
def test_manual_opens_without_a_lagging_replica(scene):
    page = (pathlib.Path(__file__).parents[2] / "docs/operate/failover.md").read_text()
    recipe = page.split("without waiting for a lagging replica")[1].split("\n\n")[1].replace("db4", "db3")
    lab = Lab(scene)
    prepare_notes(lab)
    slow = f"INSERT INTO shop.notes VALUES (0, SLEEP(IF(@@port = {lab.db3.port}, 90, 0)))"
    lab.db1.sql("SET binlog_format = STATEMENT", slow)
    lab.cluster.wait_caught_up(lab.db1, [lab.db2])
    lose_master_with_db3_ahead(lab)
    lab.group.regent("cluster", "resume", "shop")
    plan = lab.group.wait_cluster(lambda c: c["plan"] and c["plan"]["step"] != "revoke", "it waits for db3")["plan"]
    for line in recipe.splitlines():
        words = line.replace(" N", f" {plan['token']}").split()[1:]
        lab.group.regent(*words, *(["--yes"] if words[0] == "failover" else []), seconds=40)
    assert lab.db2.is_writable() and not lab.db3.is_writable()
    assert has_last_write_in_relay_log(lab.db3)


@pytest.mark.only_in_full
def test_replica_that_dies_with_the_last_write_keeps_it(scene):
    lab = Lab(scene)
    prepare_notes(lab)
    lab.db3.append_option("skip_slave_start=1")
    job = lab.db3.connect(timeout=60)
    job.query("LOCK TABLES shop.notes READ")
    lose_master_with_db3_ahead(lab)
    lab.db3.kill()
    lab.db3.process.wait()
    lab.group.regent("cluster", "resume", "shop")
    lab.group.wait_cluster(lambda c: c["master"] == "db2" and not c["plan"], "db1 is replaced", 30)
    lab.db3.start()
    lab.db3.wait_ready()
    lab.group.wait_cluster(lambda c: re.search("save its data|keep its old data", c["servers"][2]["reason"] or ""),
                           "status advises to keep its data")
    assert has_last_write_in_relay_log(lab.db3)
