"""The disk under the binary log of a living master is full: no commit ends, status says why, and it is replaced."""
import os
import subprocess
import threading

import pymysql
import pytest
from jepsen.nemesis import namespaces
from jepsen.nemesis.disk import fill
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import wait_for

pytestmark = pytest.mark.both_in_full

SPACE = 8 << 20


@pytest.fixture
def small_disk(scene, own_mounts):
    """A small file system in a mount namespace of this process, and unmounted by the end of the test."""
    path = scene.path("small")
    os.mkdir(path)
    namespaces.own_mounts()
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={SPACE}", "tmpfs", path], check=True)
    yield path
    subprocess.run(["umount", "-l", path], check=True)


def write(server):
    """Ends when the server does."""
    try:
        session = server.connect(timeout=60)
        for i in range(200):
            session.cursor().execute(f"INSERT INTO shop.writes VALUES ({i}, 0, REPEAT('x', 120))")
    except pymysql.MySQLError:
        pass


def test_full_disk_of_the_master_is_reported(scene, small_disk):
    stage = Stage(scene, servers_n=3)
    master = stage.cluster.master
    master.append_option(f"log_bin={small_disk}/binlog")
    stage.set_up()
    fill(small_disk + "/filler")
    threading.Thread(target=write, args=(master,), daemon=True).start()
    why = {"mariadb": "disk is full", "mysql": "Check its disk and its error log"}[scene.flavour]
    status = stage.group.wait_cluster(lambda c: c["state"] == "unusable" and why in c["text"],
                                      "the master is unusable, and why", 10)
    assert "db1" in status["text"]
    assert status["master"] == "db1" and status["verdict"] == "unusable"
    os.unlink(small_disk + "/filler")
    master.kill()  # It would look again for space after a minute only.
    wait_for("the failover of a dead master is not held up by it", 20,
             lambda: stage.group.status_now()["master"] == "db2")


@pytest.mark.only_in_full
def test_full_master_is_replaced_but_not_by_a_full_backup(scene, small_disk):
    stage = Stage(scene, servers_n=4)
    old, backup = stage.cluster.servers[:2]
    for server in (old, backup):
        server.append_option(f"log_bin={small_disk}/{server.name}")
    stage.set_up(durability="lossless", write_timeout="2s")
    with backup.connect(timeout=60) as reader:  # So that it has more to log than its last block holds.
        reader.cursor().execute("LOCK TABLES shop.writes READ")
        stage.write(50)
        fill(small_disk + "/filler")
    status = stage.group.wait_cluster(lambda c: c["master"] != "db1", "db1 is replaced", 30)
    assert status["master"] in ("db3", "db4") and status["epoch"] == 2
    stage.write(20)
    new = stage.cluster.server(status["master"])
    os.unlink(small_disk + "/filler")
    for server in (old, backup):  # They would look again for space after a minute only.
        scene.end(server.process)
        server.start()
    stage.wait_whole(new, backup, 60)
    assert not stage.finish_under(new)


def test_full_disk_of_the_backup(scene, small_disk):
    """Its receiver stands still, and its status tables with it: writes go on, another replica acknowledges, and the
    probes leave connections for its clients."""
    stage = Stage(scene, servers_n=3)
    master, backup, other = stage.cluster.servers
    backup.append_option(f"relay_log={small_disk}/relay")
    stage.set_up(durability="prefer-lossless")
    stage.write(20)
    client = backup.connect(timeout=20)
    fill(small_disk + "/filler")
    stage.write(50, seconds=15)
    wait_for("the other replica acknowledges", 30,
             lambda: other.status("Rpl_semi_sync_slave_status") == "ON"
             and master.status("Rpl_semi_sync_master_status") == "ON")
    with client.cursor() as cursor:
        cursor.execute("SELECT COUNT(*) AS n FROM information_schema.PROCESSLIST WHERE USER LIKE 'regent%'")
        assert cursor.fetchone()["n"] <= 15
    for server in stage.cluster.running():
        server.kill()  # Before the file system goes.
