"""S6: a master whose connections are all taken serves its clients, and is not replaced. With TLS the client library
makes a failed connect of the server's error."""
import subprocess
import time

import pytest
from fixtures import variant
from jepsen.stage.cluster import Cluster
from jepsen.stage.managers import Group
from sql import end_sessions

pytestmark = pytest.mark.both_in_full

CLIENTS = 12
CONNECTIONS_MIN = 10  # Of max_connections.
CERTIFICATES = """\
req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=ca -keyout ca.key -out ca.pem
req -newkey rsa:2048 -nodes -subj /CN=127.0.0.1 -keyout server.key -out server.csr
x509 -req -days 2 -in server.csr -CA ca.pem -CAkey ca.key -CAcreateserial -out server.pem
"""


def use_tls(scene, cluster):
    """Returns the credentials file with which Regent asks for TLS."""
    for line in CERTIFICATES.splitlines():
        subprocess.run(["openssl", *line.split()], check=True, capture_output=True, cwd=scene.dir)
    for server in cluster.servers:
        files = (("ca", "ca.pem"), ("cert", "server.pem"), ("key", "server.key"))
        lines = "".join(f"ssl_{key}={scene.path(name)}\n" for key, name in files)
        scene.write(server.name + ".cnf", open(server.config).read().replace("skip_ssl=1", "") + lines)
    text = open(cluster.defaults_file).read()
    for group in ("[regent]\n", "[regent-control]\n"):
        text = text.replace(group, f"{group}ssl-ca={scene.path('ca.pem')}\nssl-verify-server-cert=0\n")
    return scene.write("tls.cnf", text, mode=0o600)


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
        group.wait_cluster(lambda c: c["servers"][0]["health"] == "too-many-connections", "db1 is told to be full")
        time.sleep(3)  # Three times the time-out: managers and replicas are all kept out.
        status = group.status_now()
        assert status["master"] == "db1" and status["epoch"] == 1 and not status["plan"]
        cursor.execute("SELECT @@global.read_only AS is_closed")
        assert cursor.fetchone()["is_closed"] == 0
        cursor.execute("SET GLOBAL max_connections=100")
    group.wait_ok("db1")
