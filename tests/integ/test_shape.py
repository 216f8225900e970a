"""replicas_from: backup. Replicas follow the backup of the moment, and the master while none works."""
import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import wait_for

pytestmark = pytest.mark.both_in_full


@pytest.fixture
def stage(scene):
    """A cluster that had that shape before Regent came."""
    stage = Stage(scene)
    cluster = stage.cluster
    cluster.give_own_accounts()
    cluster.start()
    for replica in stage.replicas():
        cluster.attach(replica, cluster.backup, acker=False)
    cluster.wait_followers(cluster.backup, stage.replicas())
    stage.group.start()
    path = cluster.file(replicas_from="backup")
    stage.group.regent("cluster", "check", path)
    stage.group.add_cluster(path)
    stage.group.confirm_units()
    stage.wait_whole(cluster.master, cluster.backup)
    return stage


def test_replicas_follow_the_backup_of_the_moment(stage):
    cluster = stage.cluster
    db1, db2, db3, db4 = cluster.servers
    stage.write(20)
    assert "replicas_from: backup" in stage.group.regent("cluster", "show", "shop")[1]

    db2.sql("STOP SLAVE SQL_THREAD")  # It passes nothing on, and is replaced.
    status = stage.group.wait_cluster(lambda c: c["ackers"] in (["db3"], ["db4"]), "a replica steps in", 30)
    backup, other = (db3, db4) if status["backup"] == "db3" else (db4, db3)
    cluster.wait_followers(db1, [backup])
    cluster.wait_followers(backup, [other], 30)
    db2.sql("START SLAVE SQL_THREAD")
    stage.wait_whole(db1, db2, 60)
    cluster.wait_followers(db2, [db3, db4], 30)

    db2.kill()
    status = stage.group.wait_cluster(lambda c: c["ackers"] in (["db3"], ["db4"]), "a replica steps in", 30)
    backup, other = (db3, db4) if status["backup"] == "db3" else (db4, db3)
    cluster.wait_followers(backup, [other], 30)
    db2.process.wait()
    db2.start()
    stage.wait_whole(db1, db2)
    cluster.wait_followers(db2, [db3, db4], 30)

    stage.wait_whole(db1, db2)
    db1.kill()
    status = stage.group.wait_cluster(lambda c: c["master"] == "db2", "the backup is promoted")
    backup, other = (db3, db4) if status["backup"] == "db3" else (db4, db3)
    cluster.wait_followers(backup, [other], 30)
    stage.write(20)

    path = cluster.file(replicas_from="master")
    wait_for("the shape is changed", 10, lambda: stage.group.regent("cluster", "apply", path, check=False)[0] == 0)
    cluster.wait_followers(db2, [db3, db4])
    assert stage.finish_under(db2) == []
