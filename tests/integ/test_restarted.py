"""A master that is back before it was replaced is opened again in its epoch, unless it has lost transactions."""
import shutil

import pytest
from jepsen.nemesis.faults import Stage

pytestmark = pytest.mark.both_in_full


def restart(stage, servers, meanwhile=lambda: None):
    """The pause keeps the failover away for as long as a start takes."""
    stage.group.regent("cluster", "pause", "shop")
    for server in servers:
        server.kill()
        server.process.wait()
    meanwhile()
    for server in servers:
        server.start()
    for server in servers:
        server.wait_ready()
    stage.group.wait_cluster(lambda c: all(s["read_only"] for s in c["servers"]), "all servers are read, and closed")
    stage.group.regent("cluster", "resume", "shop")


@pytest.mark.also_on_8_0
def test_opened_twice_then_replaced(scene):
    stage = Stage(scene, servers_n=3)
    stage.set_up(durability="lossless")
    master, backup, _ = stage.cluster.servers
    for servers in ([master], [master, backup]):
        stage.write(30)
        restart(stage, servers)
        stage.write(30)
        status = stage.wait_whole(master, backup)
        assert status["epoch"] == 1 and status["lossless"]
    restart(stage, [master])
    stage.wait_replaced()
    stage.write(30)
    stage.cluster.wait_followers(backup, [master], 30)
    assert stage.finish_under(backup) == []


@pytest.mark.only_in_full
def test_lossless_master_without_a_fit_replica_opens_as_status_advises(scene):
    stage = Stage(scene, servers_n=2)
    stage.set_up(durability="lossless")
    master, backup = stage.cluster.servers
    backup.sql(f"SET GLOBAL {backup.dialect.CLOSED}=0", "SET GLOBAL read_only=1", "CREATE TABLE shop.own (id INT)")
    stage.write(30)
    stage.group.wait_cluster(lambda c: "quarantined" in c["servers"][1].values(), "the backup is quarantined")
    restart(stage, [master])
    stage.group.wait_cluster(lambda c: "apply prefer-lossless" in c["text"], "status names the way out")
    assert not master.is_writable()
    stage.group.regent("cluster", "apply", stage.cluster.file(durability="prefer-lossless"))
    stage.write(30)
    backup.stop()
    assert stage.finish_under(master) == []


@pytest.mark.only_in_full
def test_master_on_an_old_copy_of_its_disk_is_replaced(scene):
    stage = Stage(scene, servers_n=3)
    stage.set_up()
    master, backup, _ = stage.cluster.servers
    restart(stage, [master], lambda: shutil.copytree(master.data, scene.path("copy")))
    stage.write(50)
    stage.wait_whole(master, backup)

    def restore():
        shutil.rmtree(master.data)
        shutil.move(scene.path("copy"), master.data)

    restart(stage, [master], restore)
    stage.wait_replaced()
    stage.write(30)
    assert not master.is_writable()
    master.stop()
    assert stage.finish_under(backup) == []


@pytest.mark.only_in_full
def test_former_master_on_an_old_copy_of_its_disk_is_quarantined(scene):
    """It would skip what it wrote as master, and could be promoted without that."""
    stage = Stage(scene, servers_n=3)
    stage.set_up()
    db1, db2, _ = stage.cluster.servers

    def replace_disk(source, target):
        with stage.group.paused():
            db2.stop()
            shutil.rmtree(target, ignore_errors=True)
            shutil.copytree(source, target)
            db2.start()
            db2.wait_ready()

    replace_disk(db2.data, scene.path("copy"))
    for new, old in (db1, db2), (db2, db1), (db1, db2):
        if new.value("@@read_only"):
            stage.group.switch_over("shop", "--to", new.name)
        stage.write(20)
        stage.wait_whole(new, old, 60)
    replace_disk(scene.path("copy"), db2.data)
    stage.group.wait_cluster(lambda c: c["servers"][1]["state"] == "quarantined" and c["lossless"]
                             and "before a time in which it was master" in c["text"], "db2 is quarantined", 60)
