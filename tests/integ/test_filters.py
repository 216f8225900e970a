"""Servers that leave data out: neither acker nor candidate, told in `status`, and back by an operator's word only."""
import json
import subprocess

import pytest
from jepsen.stage.cluster import Cluster
from jepsen.stage.managers import Group
from jepsen.stage.outside import Api
from jepsen.stage.scene import binary, wait_for

pytestmark = pytest.mark.both_in_full


class Lab:
    """Three servers with options of their own, and a group that is to adopt them."""

    def __init__(self, scene, options=None):
        self.cluster, self.group = Cluster(scene, servers_n=3), Group(scene, tls=False)
        for server in self.cluster.servers:
            server.append_option((options or {}).get(server.name, ""))
        self.cluster.start()
        self.master, self.db2, self.db3 = self.cluster.servers

    def enrol(self, **file):
        self.group.start()
        self.group.add_cluster(self.cluster.file(**file), "--anyway")
        return self.group.wait_cluster(lambda c: c["epoch"] and not c["plan"], "the cluster is enrolled", 20)

    def wait_quarantined(self, name, setting):
        def look():
            server = next(s for s in self.group.status_now()["servers"] if s["name"] == name)
            return server if server["health"] == "quarantined" and setting in server["reason"] else None
        return wait_for(f"{name} is quarantined for {setting}", 10, look)

    def wait_promoted(self, server):
        wait_for(f"{server.name} takes writes", 15, lambda: server.is_running() and server.is_writable())


def test_backup_with_a_filter_is_passed_over(scene):
    """The declared backup leaves a schema out: the other replica acknowledges, and is promoted with all rows."""
    lab = Lab(scene, {"db2": "replicate_wild_ignore_table=billing.%"})
    lab.master.sql("CREATE DATABASE billing", "CREATE TABLE billing.t (id INT PRIMARY KEY) ENGINE=InnoDB")
    lab.enrol()
    lab.wait_quarantined("db2", "replicate_wild_ignore_table=billing.%")
    cluster = lab.group.wait_cluster(lambda c: c["lossless"], "the cluster is lossless", 10)
    assert cluster["ackers"] == ["db3"]
    lab.master.sql(*[f"INSERT INTO billing.t VALUES ({i})" for i in range(10)])
    lab.master.kill()
    lab.wait_promoted(lab.db3)
    assert lab.db3.value("(SELECT COUNT(*) FROM billing.t)") == 10


@pytest.mark.only_in_full
def test_check_names_a_replication_filter_of_the_master(scene):
    """It has no channel that would show it, and would leave rows out after a switchover."""
    lab = Lab(scene, {"db1": "replicate_ignore_db=billing\nreplicate_wild_do_table=%.%"})
    lab.master.sql("CREATE USER dba IDENTIFIED BY 'x'", "GRANT ALL ON *.* TO dba")
    admin = lab.cluster.write_defaults("admin.cnf", probe="dba", probe_password="x")

    path = lab.cluster.file(defaults_file=admin)

    def found():
        done = subprocess.run([binary("regent"), "--json", "cluster", "check", path], capture_output=True, text=True,
                              timeout=60, check=False)
        return [(f["server"], f["is"]) for f in json.loads(done.stdout)["findings"]
                if f["point"] == "replication filter" and f["level"] == "needs_you"]
    assert found() == [("db1", "replicate_ignore_db=billing")]
    with open(path, "a") as f:
        f.write("filters: replicate_ignore_db=billing\n")
    assert found() == []


@pytest.mark.parametrize("setting", ["replicate_ignore_db=billing", "slave_skip_errors=1062"])
def test_only_backup_with_a_filter_is_refused_by_a_lossless_cluster(scene, setting):
    """Nobody can acknowledge: the cluster is not adopted, and the reason names what to do."""
    lab = Lab(scene, {"db2": setting, "db3": setting})
    lab.group.start()
    lab.group.add_cluster(lab.cluster.file(durability="lossless"), "--anyway")
    wait_for("explain names the backup and its filter", 10,
             lambda: "leaves data out" in "".join(lab.group.regent("explain", "shop", check=False)[1:]))


def test_tables_that_never_came(scene):
    """The replicas lack regent.reign: the new master makes it, and its follower gets it, too."""
    lab = Lab(scene)
    lab.enrol()
    lab.group.wait_cluster(lambda c: c["lossless"], "the cluster is lossless", 20)
    lab.cluster.wait_caught_up(lab.master, [lab.db2, lab.db3])
    for server in (lab.db2, lab.db3):
        server.force("DROP TABLE regent.reign", logged=False)
    lab.master.kill()
    lab.wait_promoted(lab.db2)
    lab.cluster.wait_caught_up(lab.db2, [lab.db3])
    assert lab.db3.value("(SELECT COUNT(*) FROM regent.reign)") == 1
    lab.cluster.wait_followers(lab.db2, [lab.db3])


@pytest.mark.only_in_full
@pytest.mark.parametrize("is_added_again", [False, True])
def test_replica_without_old_reign_rows_after_a_switch_back(scene, is_added_again):
    """As after a dump of the application's schemas alone. It cannot have the old master's tail, so it stays."""
    lab = Lab(scene)
    lab.enrol()
    lab.group.wait_cluster(lambda c: c["lossless"], "the cluster is lossless", 20)
    lab.cluster.wait_caught_up(lab.master, [lab.db2, lab.db3])
    lab.master.kill()
    lab.wait_promoted(lab.db2)
    lab.master.start()
    lab.group.wait_ok("db2", 60)
    lab.group.regent("switchover", "shop", "--to", "db1", "--yes", seconds=60)
    lab.group.wait_ok("db1", 60)
    lab.cluster.wait_caught_up(lab.master, [lab.db2, lab.db3])
    if is_added_again:
        lab.group.regent("server", "remove", "shop", "db3", "--yes", seconds=60)
    lab.db3.force("DELETE FROM regent.reign", logged=False)
    if is_added_again:
        lab.cluster.attach(lab.db3, lab.master, acker=False)
        lab.group.regent("cluster", "apply", lab.cluster.file(), seconds=60)
        lab.group.confirm_units()
    for master, successor in (lab.master, "db2"), (lab.db2, "db3"):  # Until then it also gets a later row.
        master.sql(f"CREATE DATABASE of_{master.name}")
        lab.cluster.wait_caught_up(master, [lab.db3])
        lab.group.wait_ok(master.name, 20)
        words = ("switchover", "shop", "--to", successor)
        wait_for(f"{successor} can take over", 20,  # A change of ackers has just restarted receivers.
                 lambda w=words: lab.group.regent(*w, "--dry-run", check=False)[0] == 0)
        lab.group.regent(*words, "--yes", seconds=60)
    lab.group.wait_ok("db3", 20)
    assert not [e for e in lab.group.events() if "db3 is quarantined" in e["text"]]


def test_a_filter_that_is_set_later(scene):
    """Another replica acknowledges; the server is back by an operator's word, when the filter is gone."""
    lab = Lab(scene)
    lab.enrol()
    lab.group.wait_cluster(lambda c: c["lossless"], "the cluster is lossless", 10)
    with lab.group.paused():
        lab.db2.sql("STOP SLAVE", "SET GLOBAL replicate_ignore_db='billing'", "START SLAVE")
    lab.wait_quarantined("db2", "replicate_ignore_db=billing")
    lab.group.wait_cluster(lambda c: c["lossless"] and c["ackers"] == ["db3"], "db3 acknowledges", 20)
    code, _, said = lab.group.regent("server", "trust", "shop", "db2", check=False)
    assert (code, "leaves data out" in said) == (5, True), said
    lab.db2.sql("STOP SLAVE", "SET GLOBAL replicate_ignore_db=''", "START SLAVE")
    lab.group.regent("server", "trust", "shop", "db2", "--yes", seconds=40)  # At once: a new reading judges it.
    lab.group.wait_ok("db1")


def test_master_that_does_not_log_all(scene):
    """What binlog_ignore_db leaves out reaches nobody: the cluster is not adopted."""
    lab = Lab(scene, {"db1": "binlog_ignore_db=billing"})
    lab.group.start()
    lab.group.add_cluster(lab.cluster.file(), "--anyway")
    wait_for("explain names the setting", 10,
             lambda: "binlog_ignore_db" in "".join(lab.group.regent("explain", "shop", check=False)[1:]))


def test_schema_regent_is_dropped(scene):
    """On the master, so on all: the fence rows are made again, and a failover works as before."""
    lab = Lab(scene)
    lab.enrol()
    lab.master.sql("DROP DATABASE regent")
    lab.cluster.wait_caught_up(lab.master, [lab.db2, lab.db3])
    for server in lab.cluster.servers:
        wait_for(f"{server.name} has its fence row again", 20, lambda s=server: s.has_schema("regent")
                 and s.sql("SHOW TABLES FROM regent LIKE 'fence'") and s.value("(SELECT COUNT(*) FROM regent.fence)"))
    lab.group.wait_ok("db1")
    lab.master.kill()
    lab.wait_promoted(lab.db2)


@pytest.mark.only_in_full
def test_replica_without_its_fence_row_has_missed_a_failover(scene):
    """It comes back as from a copy, set to the old master. It gets its row first, and then follows the new one."""
    lab = Lab(scene)
    lab.enrol()
    lab.group.wait_ok("db1")
    lab.db3.stop()
    lab.master.kill()
    lab.wait_promoted(lab.db2)
    lab.group.wait_cluster(lambda c: c["master"] == "db2" and not c["plan"], "the failover has ended", 30)
    lab.db2.sql("CREATE DATABASE billing")
    with lab.group.paused():  # Else Regent would repoint it before the table is dropped.
        lab.db3.start()
        lab.db3.wait_ready()
        lab.db3.force("DROP TABLE regent.fence", "START SLAVE", logged=False)
        lab.group.wait_cluster(lambda c: c["servers"][2]["receiver"] == "connecting", "db3 is read in that state")
    lab.cluster.wait_followers(lab.db2, [lab.db3], 30)
    lab.cluster.wait_caught_up(lab.db2, [lab.db3])
    lab.group.wait_cluster(lambda c: c["lossless"] and c["ackers"] == ["db3"], "db3 acknowledges", 30)


@pytest.mark.only_in_full
def test_dump_of_a_replica_is_loaded_into_the_master(scene):
    """It has that replica's regent.fence, which reaches all servers."""
    lab = Lab(scene)
    lab.group = Group(scene)  # The API needs TLS.
    api = Api(lab.group)
    lab.enrol()
    lab.group.wait_ok("db1")
    lab.master.sql(f"UPDATE regent.fence SET identity = '{lab.db3.value('identity FROM regent.fence')}'")
    lab.group.wait_cluster(lambda c: all("was overwritten" in s["reason"] for s in c["servers"][:2]), "both are named")
    assert "DROP TABLE regent.fence" in lab.group.regent("status")[1]
    assert api.plain(lab.group.wait_leader(), "/primary?server=db1")[0] == 200
    for server in lab.master, lab.db2:
        server.force("DROP TABLE regent.fence", logged=False)
    lab.group.wait_ok("db1", 60)
