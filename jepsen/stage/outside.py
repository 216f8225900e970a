"""What stands outside of a group of managers: clients of its HTTP API, and HAProxy with a file of deploy/haproxy."""
import csv
import hashlib
import http.client
import json
import os
import re
import secrets
import socket
import ssl
import uuid
from typing import Any

from jepsen.stage import packaged
from jepsen.stage.cluster import Cluster
from jepsen.stage.managers import Group, Manager
from jepsen.stage.scene import tail, wait_for

EXAMPLES = os.path.join(os.path.dirname(os.path.realpath(__file__)), "../../deploy/haproxy")
ROLES = ("viewer", "operator", "admin")
SECRET = secrets.token_hex(12)  # Other users of this machine reach the ports of a demo.


def token_of(role: str) -> str:
    return f"{role}-{SECRET}"


class Api:
    """Gives each manager the three ports, and a user for each role. Before the managers start."""

    def __init__(self, group: Group, http: dict[str, Any] | None = None, on_loopback: bool = True,
                 **other: Any) -> None:
        self.group, self.scene = group, group.scene
        self.hosts = {m.name: "127.0.0.1" if on_loopback else m.host for m in group.managers}
        self.ports = {m.name: {key: self.scene.ports.take() for key in ("listen", "plain", "agent_check")}
                      for m in group.managers}
        self.users = self.write_users()
        self.scheme = "http" if (http or {}).get("insecure_loopback") else "https"
        self.context = ssl.create_default_context(cafile=os.path.join(group.pki.dir, "ca.crt"))
        for m in group.managers:
            addresses = {key: f"{self.hosts[m.name]}:{port}" for key, port in self.ports[m.name].items()}
            m.write_config(http=json.dumps({**addresses, "users": self.users, **(http or {})}),
                           **{key: json.dumps(value) for key, value in other.items()})

    def write_users(self, roles: tuple[str, ...] = ROLES, more: str = "") -> str:
        lines = "".join(f"  - {{name: {role}, role: {role}, token_sha256: "
                        f"{hashlib.sha256(token_of(role).encode()).hexdigest()}}}\n" for role in roles)
        os.rename(self.scene.write("users.new", f"users:\n{lines}{more}"), self.scene.path("users.yaml"))
        return str(self.scene.path("users.yaml"))

    def url(self, manager: Manager) -> str:
        """Of the dashboard."""
        return f"{self.scheme}://127.0.0.1:{self.ports[manager.name]['listen']}/"

    def connect(self, manager: Manager, context: ssl.SSLContext | None = None) -> http.client.HTTPSConnection:
        return http.client.HTTPSConnection(self.hosts[manager.name], self.ports[manager.name]["listen"], timeout=90,
                                           context=context or self.context)

    def ask(self, manager: Manager, path: str, body: Any = None, role: str | None = "admin",
            **headers: str | None) -> tuple[int, Any]:
        """A GET, or with a body a POST under a new key. A header that is None is left out. Returns status and JSON."""
        given = {"Authorization": role and f"Bearer {token_of(role)}"}
        if body is not None:
            given |= {"Content-Type": "application/json", "Idempotency-Key": str(uuid.uuid4())}
        given |= {name.replace("_", "-"): value for name, value in headers.items()}
        connection = self.connect(manager)
        try:
            connection.request("GET" if body is None else "POST", path,
                               body if body is None or isinstance(body, bytes) else json.dumps(body),
                               {name: value for name, value in given.items() if value is not None})
            response = connection.getresponse()
            return response.status, json.loads(response.read())
        finally:
            connection.close()

    def plain(self, manager: Manager, path: str, method: str = "GET") -> tuple[int, str]:
        connection = http.client.HTTPConnection("127.0.0.1", self.ports[manager.name]["plain"], timeout=20)
        try:
            connection.request(method, path)
            response = connection.getresponse()
            return response.status, response.read().decode()
        finally:
            connection.close()

    def send(self, manager: Manager, port: str, data: bytes) -> str:
        """Sends bytes as they are, and returns what comes until the manager closes."""
        with socket.create_connection(("127.0.0.1", self.ports[manager.name][port]), timeout=20) as s:
            s.sendall(data)
            return s.makefile("rb").read().decode()

    def stream(self, manager: Manager, query: str = "", **headers: str) -> http.client.HTTPResponse:
        connection = self.connect(manager)
        connection.request("GET", f"/v1/events{query}", headers={
            "Authorization": f"Bearer {token_of('viewer')}", **{k.replace("_", "-"): v for k, v in headers.items()}})
        self.scene.at_close(connection.close)
        return connection.getresponse()


class Haproxy:
    """HAProxy with an example in which only the addresses are replaced."""

    def __init__(self, api: Api, cluster: Cluster, example: str = "agent-check") -> None:
        self.scene, self.name = api.scene, f"haproxy-{example}"
        self.port, self.read_port, checks_port = (self.scene.ports.take() for _ in range(3))
        self.address = f"127.0.0.1:{self.port}"
        self._socket = f"regent-haproxy-{self.port}"  # An abstract one: the directory may be too long for a path.
        ours = {"bind :3306": f"bind {self.address}", "bind :3307": f"bind 127.0.0.1:{self.read_port}",
                "17404": str(checks_port), "17405": str(checks_port), "/etc/haproxy": EXAMPLES,
                "maxconn 4000": f"maxconn 200\n    stats socket abns@{self._socket}",
                **{f"{server.name}.example:3306": server.address for server in cluster.servers}}
        for name, ports in api.ports.items():
            ours[f"{name}.example:7405 port 7404"] = f"127.0.0.1:{ports['agent_check']} port {ports['plain']}"
            ours[f"{name}.example:7404"] = f"127.0.0.1:{ports['plain']}"
        with open(f"{EXAMPLES}/{example}.cfg", encoding="ascii") as f:
            text = re.sub("|".join(map(re.escape, ours)), lambda found: ours[found.group(0)], f.read())
        self.process = self.scene.spawn(self.name, [*packaged.command("haproxy"), "-db", "-f",
                                                    self.scene.write(f"{self.name}.cfg", text)])

    def up(self, proxy: str) -> list[str]:
        """The servers to which it sends the clients of "writes" or "reads"."""
        try:
            with socket.socket(socket.AF_UNIX) as s:
                s.connect(f"\0{self._socket}".ljust(108, "\0"))  # HAProxy binds it at its full length.
                s.sendall(b"show stat\n")
                rows = list(csv.DictReader(s.makefile()))
        except ConnectionRefusedError:
            return []
        return [row["svname"] for row in rows if row["# pxname"] == proxy and row["type"] == "2"
                and row["status"].startswith(("UP", "no check"))]

    def wait_up(self, proxy: str, *names: str) -> None:
        wait_for(lambda: f"HAProxy sends {proxy} to {names}, not {self.up(proxy)}\n"
                         f"{tail(self.scene.log_path(self.name))}", 30, lambda: self.up(proxy) == sorted(names))
