"""deploy/haproxy/regent-hold.lua in a real HAProxy, without servers or managers."""
import os
import signal
import socket
import time

import pytest
from jepsen.stage import packaged
from jepsen.stage.scene import ROOT, wait_for

pytestmark = pytest.mark.mariadb_in_full

CONNECTIONS_N = 100


def test_a_starved_proxy_forgets_no_held_connection(scene):
    door, admin = scene.path("door"), scene.path("admin")
    with socket.create_server(("127.0.0.1", 0), backlog=CONNECTIONS_N) as master:
        config = scene.write("haproxy.cfg", f"""\
global
    maxconn 400
    lua-load {ROOT}/deploy/haproxy/regent-hold.lua
    stats socket {admin} level admin
listen writes
    mode tcp
    bind {door}
    tcp-request inspect-delay 120s
    tcp-request content lua.regent-hold writes 100000 if {{ nbsrv(writes) eq 0 }}
    server db1 127.0.0.1:{master.getsockname()[1]} disabled
""")
        proxy = scene.spawn("haproxy", [*packaged.command("haproxy"), "-db", "-f", config])
        wait_for("HAProxy listens", 20, lambda: os.path.exists(door) and os.path.exists(admin))
        *clients, operator = [socket.socket(socket.AF_UNIX) for _ in range(CONNECTIONS_N + 1)]
        for client in clients:
            wait_for("HAProxy accepts", 20, lambda c=client: c.connect_ex(door) == 0)
        for turn in range(100):
            proxy.send_signal(signal.SIGSTOP)
            time.sleep(0.02)
            proxy.send_signal(signal.SIGCONT)
            time.sleep(0.0002 * (turn % 10))
        operator.connect(admin)
        operator.sendall(b"enable server writes/db1\n")
        master.settimeout(10)
        for _ in clients:
            master.accept()[0].close()
