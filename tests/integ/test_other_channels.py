"""A replica also replicates from a server outside of the cluster: that channel stays, and goes on on the new master."""
import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import wait_for
from jepsen.stage.servers import Server

pytestmark = pytest.mark.both_in_full

FEED = """\
CREATE USER feed@'%' IDENTIFIED BY 'feed'
GRANT REPLICATION SLAVE ON *.* TO feed@'%'
CREATE DATABASE billing
CREATE TABLE billing.bills (id INT AUTO_INCREMENT PRIMARY KEY) ENGINE=InnoDB"""


class Billing(Server):
    """A server outside of the cluster, with GTIDs of its own."""

    def __init__(self, scene):
        super().__init__(scene, "billing", 77)
        self.bills_n = 0
        self.append_option({"mariadb": "gtid_domain_id=7", "mysql": "super_read_only=0"}[scene.flavour])
        self.append_option("read_only=0")

    def feed(self, replica):
        self.sql(*FEED.splitlines())
        replica.sql(f"CHANGE MASTER 'from_billing' TO master_host='{self.host}', master_port={self.port},"
                    f" master_user='feed', master_password='feed', {replica.dialect.BY_GTID}, master_ssl=0,"
                    " master_connect_retry=1", "START SLAVE 'from_billing'")

    def reaches(self, server):
        """A new row comes through."""
        self.sql("INSERT INTO billing.bills VALUES ()")
        self.bills_n += 1
        wait_for(lambda: f"{server.name} has {self.bills_n} bills; its channels: {channels(server)}", 10,
                 lambda: has_bills(server, self.bills_n))


def has_bills(server, n):
    is_there = server.value("(SELECT COUNT(*) FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'billing')") == 1
    return is_there and server.value("(SELECT COUNT(*) FROM billing.bills)") == n


def channels(server):
    return {name: (row["Slave_IO_Running"], row["Slave_SQL_Running"], row["Last_IO_Error"])
            for name, row in server.channels().items()}


def remove_channel(server, name):
    is_mariadb = server.scene.flavour == "mariadb"
    server.sql(f"RESET SLAVE '{name}' ALL" if is_mariadb else f"RESET REPLICA ALL FOR CHANNEL '{name}'")


@pytest.fixture
def billing(scene):
    billing = Billing(scene)
    billing.start()
    billing.wait_ready()
    return billing


@pytest.fixture
def fed(scene, billing):
    """The backup also receives from outside when the cluster is enrolled."""
    stage = Stage(scene, servers_n=3)
    stage.cluster.start()
    billing.feed(stage.cluster.backup)
    billing.reaches(stage.cluster.backup)
    stage.group.start()
    stage.group.add_cluster(stage.cluster.file(durability="lossless"))
    stage.group.wait_ok(stage.cluster.master.name)
    return stage


def test_other_channel_goes_on_on_the_new_master(fed, billing):
    new = fed.cluster.backup
    fed.write(20)

    # Somebody stops that channel: this ends the cluster's receiver, too, and the writes wait for it.
    new.sql("STOP SLAVE 'from_billing' IO_THREAD")
    fed.write(20)
    wait_for("the cluster's receiver runs again", 15, lambda: channels(new)[""][0] == "Yes")
    new.sql("START SLAVE 'from_billing' IO_THREAD")
    fed.write(20)
    billing.reaches(new)
    fed.wait_whole(fed.cluster.master, new, 60)  # Another replica may have taken its place meanwhile.

    fed.fault("kill")
    fed.write(20)
    fed.wait_replaced()
    assert list(channels(new)) == ["from_billing"]
    billing.reaches(new)
    billing.reaches(fed.replicas()[0])
    assert fed.finish()[2] == []
    done = [e for e in fed.group.events() if e["kind"] == "plan.done" and "failover" in e["text"]]
    assert f"db2: its channel 'from_billing' (from {billing.address}) from outside of the cluster stays" in str(
        done[-1]["evidence"])
    shown = [{"name": "from_billing", "source": billing.address, "receiver": "running", "applier": "running"}]
    wait_for("the status shows the channel", 10,
             lambda: fed.group.status_now(fed.cluster.name)["servers"][1]["other_channels"] == shown)


def test_old_master_with_another_channel_returns_without_it(fed, billing):
    fed.write(20)
    fed.group.regent("switchover", "shop", "--yes", seconds=60)
    old = fed.cluster.backup
    fed.group.wait_ok(old.name)
    old.kill()
    fed.group.wait_cluster(lambda c: c["epoch"] == 3 and not c["plan"], "a failover")
    old.start()
    old.wait_ready()
    fed.group.wait_cluster(lambda c: "then remove it here" in c["servers"][1]["reason"], "status names the channel")
    remove_channel(old, "from_billing")
    fed.group.wait_cluster(lambda c: c["servers"][1]["health"] == "ok", "it is a replica again", 60)


def test_too_many_channels_are_named(scene, billing):
    stage = Stage(scene, servers_n=3)
    stage.set_up(durability="lossless")
    backup = stage.cluster.backup
    for i in range(4):
        backup.sql(f"CHANGE MASTER 'spare{i}' TO master_host='{billing.host}', master_port={billing.port + i}")
    status = stage.group.wait_cluster(lambda c: "too many channels" in c["servers"][1]["reason"], "a warning")
    assert status["state"] != "ok"
    stage.group.wait_cluster(lambda c: "too many channels" in c["failover"]["reason"], "no failover")
    assert not stage.group.status_now()["failover"]["possible"]
    remove_channel(backup, "spare3")
    stage.group.wait_cluster(lambda c: c["failover"]["possible"], "a failover is possible again")
    stage.write(20)
    stage.fault("kill")
    stage.write(20)
    stage.wait_replaced()


def test_master_that_follows_its_own_replica(scene):
    """Set up by mistake: status names it, an exchange that would end with two open servers is refused, and the advice
    helps."""
    stage = Stage(scene, servers_n=3)
    stage.set_up()
    master, backup = stage.cluster.servers[:2]
    stage.cluster.attach(master, backup, acker=False)
    wait_for("the master receives from its backup", 10, lambda: master.slave()["Slave_IO_Running"] == "Yes")
    status = stage.group.wait_cluster(lambda c: c["state"] == "degraded" and "its own cluster" in c["text"],
                                      "status names it", 15)
    assert status["text"].startswith("db1: ")
    code, _, error = stage.group.regent("failover", "shop", "--yes", check=False)
    assert code == 5 and master.dialect.worded("RESET SLAVE ALL") in error
    master.sql("STOP SLAVE", "RESET SLAVE ALL")
    stage.group.wait_ok("db1")
    stage.group.regent("failover", "shop", "--yes", seconds=60)
    stage.wait_replaced()
