"""S6: a master whose connections are all taken serves its clients, and is not replaced. With TLS the client library
makes a failed connect of the server's error. A candidate in that state is promoted."""
import time

import pymysql
import pytest
from fixtures import variant
from jepsen.nemesis.faults import Stage
from jepsen.stage.cluster import Cluster
from jepsen.stage.managers import Group
from server_tls import use_tls
from sql import end_sessions

pytestmark = pytest.mark.both_in_full

CLIENTS = 12
CONNECTIONS_MIN = 10  # Of max_connections.


@pytest.mark.parametrize("is_tls", [True, variant(False)], ids=["tls", "plain"])
def test_full_master_stays(scene, is_tls):
    cluster, group = Cluster(scene, servers_n=3), Group(scene)
    credentials = use_tls(scene, cluster) if is_tls else cluster.defaults_file
    cluster.start()
    group.start()
    group.add_cluster(cluster.file(defaults_file=credentials))
    group.wait_ok("db1")
    clients = [cluster.master.connect(timeout=60) for _ in range(CLIENTS)]
    with clients[0].cursor() as cursor:
        cursor.execute(f"SET GLOBAL max_connections={CONNECTIONS_MIN}")
        end_sessions(clients[0], "user LIKE 'regent%'")
        group.wait_cluster(lambda c: c["servers"][0]["health"] == "too-many-connections", "db1 is reported as full")
        time.sleep(3)  # Three times the time-out: managers and replicas are all kept out.
        status = group.status_now()
        assert status["master"] == "db1" and status["epoch"] == 1 and not status["plan"]
        cursor.execute("SELECT @@global.read_only AS is_closed")
        assert cursor.fetchone()["is_closed"] == 0
        cursor.execute("SET GLOBAL max_connections=100")
    group.wait_ok("db1")


def test_full_candidate_is_promoted(scene):
    stage = Stage(scene, servers_n=3)
    stage.set_up(durability="lossless")
    old, new = stage.cluster.servers[:2]
    old.sql("CREATE USER pool")
    stage.cluster.wait_caught_up(old, [new])
    new.sql("SET GLOBAL max_connections = 30")
    socket, pool = new.value("@@socket"), []
    with pytest.raises(pymysql.OperationalError, match="Too many connections"):
        while len(pool) <= 30:
            pool.append(pymysql.connect(user="pool", unix_socket=socket))
    stage.group.wait_cluster(lambda c: c["servers"][1]["health"] == "too-many-connections", "db2 is reported as full")
    code, _, err = stage.group.regent("switchover", "shop", "--to", new.name, "--yes", check=False)
    assert code == 5 and "raise max_connections" in " ".join(err.split())
    old.kill()
    stage.group.wait_cluster(lambda c: c["master"] == new.name and not c["plan"], "db2 is master", 20)
    assert new.is_writable() and stage.group.status_now()["epoch"] == 2
    for session in pool:
        session.ping(reconnect=False)
