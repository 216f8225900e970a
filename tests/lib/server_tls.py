"""TLS between Regent and the servers of a scene."""
import re
import subprocess

CERTIFICATES = """\
req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=ca -keyout ca.key -out ca.pem
req -newkey rsa:2048 -nodes -subj /CN=127.0.0.1 -addext subjectAltName=IP:127.0.0.1 -keyout server.key -out server.csr
x509 -req -days 2 -in server.csr -copy_extensions copy -CA ca.pem -CAkey ca.key -CAcreateserial -out server.pem
"""


def make_certificates(scene):
    for line in CERTIFICATES.splitlines():
        subprocess.run(["openssl", *line.split()], check=True, capture_output=True, cwd=scene.dir)


def with_ca(scene, credentials):
    """The text of a credentials file in which each account checks the CA and the server's name."""
    return re.sub(r"^\[regent.*\]\n", lambda group: f"{group[0]}ssl-ca={scene.path('ca.pem')}\n", credentials,
                  flags=re.M)


def use_tls(scene, cluster):
    """Before its servers start. Returns the credentials file with which Regent asks for TLS."""
    make_certificates(scene)
    for server in cluster.servers:
        files = (("ca", "ca.pem"), ("cert", "server.pem"), ("key", "server.key"))
        lines = "".join(f"ssl_{key}={scene.path(name)}\n" for key, name in files)
        scene.write(server.name + ".cnf", open(server.config).read().replace("skip_ssl=1", "") + lines)
    return scene.write("tls.cnf", with_ca(scene, open(cluster.defaults_file).read()), mode=0o600)
