"""A stage whose servers have a host each: a network namespace on one bridge, where an agent may change the firewall."""
import os
import subprocess

from jepsen.lab.local import NETWORK, LocalHost
from jepsen.nemesis import namespaces
from jepsen.nemesis.faults import Stage
from jepsen.nemesis.namespaces import run_tool
from jepsen.stage import mariadb
from jepsen.stage.scene import Scene
from jepsen.stage.servers import Server

MYSQLD_USER = "nobody"


class LanStage(Stage):
    """The program stays in a namespace of its own until the scene closes. Managers and writer run there."""

    def __init__(self, scene: Scene, servers_n: int = 4) -> None:
        scene.at_close(namespaces.World().__enter__().__exit__)
        run_tool(["ip", "-batch", "-"],
                 input=f"link add lan type bridge\naddress add {NETWORK}254/24 dev lan\nlink set lan up\n")
        super().__init__(scene, host=NETWORK + "254", servers_n=servers_n)
        self.is_cut = False
        for number, server in enumerate(self.cluster.servers, 1):
            server.move_into(f"{NETWORK}{number}", fd := LocalHost.wire(server.name, f"{NETWORK}{number}"))
            scene.at_close(lambda fd=fd: os.close(fd))
            if server.dialect is mariadb:
                self._give_own_user(server)

    def _give_own_user(self, server: Server) -> None:
        """As a package installs it: the agent tells the connections of mysqld by their user."""
        os.chmod(self.scene.dir, 0o1777)  # For the socket.
        run_tool(["chown", "-R", f"{MYSQLD_USER}:", server.data, self.scene.path(server.name + ".tmp")])
        with open(server.config) as f:
            self.scene.write(server.config, f.read().replace("user=root\n", f"user={MYSQLD_USER}\n"))

    def inside(self, server: Server, *argv: str) -> "subprocess.CompletedProcess[str]":
        """Runs a command on the host of the server."""
        return subprocess.run(["nsenter", f"--net=/proc/{os.getpid()}/fd/{server.netns}", *argv], capture_output=True,
                              text=True)

    def fault(self, kind: str) -> None:
        """Also "cut": the master's host loses its network, and no packet says so."""
        if kind != "cut":
            super().fault(kind)
            return
        self.note_fault()
        self.is_cut = True
        run_tool(["ip", "link", "set", self.cluster.master.name, "nomaster"])

    def thaw(self, seconds: int = 20) -> float:
        """Also ends a cut."""
        if self.is_cut:
            run_tool(["ip", "link", "set", self.cluster.master.name, "master", "lan"])
        return float(super().thaw(seconds))
