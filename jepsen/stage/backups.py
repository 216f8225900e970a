"""A cluster with agents and a store for its backups, and what can happen to it. Shared by the demo and the tests."""
import contextlib
import datetime
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import threading
import time
from typing import Any, Callable, Iterator

import pymysql

from jepsen.nemesis.faults import Stage
from jepsen.stage import outage
from jepsen.stage.cluster import TABLE
from jepsen.stage.scene import Failure, Scene, installed, wait_for
from jepsen.stage.servers import Server

PATIENCE_S = 180
FIRST_UNDONE_ROW = 10**9  # Far beyond the writer's rows.
TAIL_S = 3  # An archiver that took a waiting commit for a final one would seal it within this time.


def time_text(seconds: float) -> str:
    return datetime.datetime.fromtimestamp(seconds, datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")


def time_of(text: str) -> float:
    return datetime.datetime.fromisoformat(text.replace("Z", "+00:00")).timestamp()


def rows_of(session: Any) -> set[int]:
    """The writer's rows, by their numbers."""
    with session.cursor(pymysql.cursors.Cursor) as cursor:
        cursor.execute(f"SELECT seq FROM {TABLE}")
        return {row[0] for row in cursor.fetchall()}


class BackupStage(Stage):
    def __init__(self, scene: Scene, servers_n: int = 2, say: Callable[[str], None] = lambda text: None) -> None:
        super().__init__(scene, servers_n=servers_n, say=say)
        self.store_dir = self.store = scene.path("store")  # Where its files are, and what the cluster file says.
        self.undone: set[int] = set()  # Rows that only a dead master had.
        self._clocks_differ_s = time.time() - time.monotonic()
        os.mkdir(self.store_dir)
        scene.at_close(self._end_restored_servers)

    def serve_by_rclone(self) -> None:
        """Before start(): the store becomes a remote, with its WebDAV server on loopback."""
        rclone, port = installed("rclone"), self.scene.ports.take()
        if rclone is None:
            raise Failure("rclone is missing: make deps")
        config = self.scene.write("rclone.conf", f"[vault]\ntype = webdav\nurl = http://127.0.0.1:{port}\n")
        self.rclone = self.scene.spawn("rclone", [rclone, "serve", "webdav", "--config", config, "--dir-cache-time",
                                                  "0s", "--addr", f"127.0.0.1:{port}", self.store_dir])
        self.store, self.store_dir = "vault:backups", f"{self.store_dir}/backups"
        os.mkdir(self.store_dir)
        for server in self.cluster.servers:
            server.env = {**(server.env or {}), "RCLONE_CONFIG": config}  # Its agent gets that too.

        def listens() -> bool:
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        wait_for("rclone listens", PATIENCE_S, listens)

    def encrypt_by_rclone(self) -> None:
        """Before start(): the store becomes a remote of the type crypt. The names of its files end in .bin."""
        rclone = installed("rclone")
        if rclone is None:
            raise Failure("rclone is missing: make deps")
        password = subprocess.run([rclone, "obscure", "secret"], capture_output=True, text=True, check=True).stdout
        config = self.scene.write("rclone.conf", f"[vault]\ntype = crypt\nremote = {self.store_dir}\n"
                                                 f"filename_encryption = off\npassword = {password}")
        self.store, self.store_dir = "vault:backups", f"{self.store_dir}/backups"
        os.mkdir(self.store_dir)
        for server in self.cluster.servers:
            server.env = {**(server.env or {}), "RCLONE_CONFIG": config}  # Its agent gets that too.

    def start(self, durability: str = "prefer-lossless", **backups: str) -> None:
        """Servers, managers and agents; then declare(). It waits for no backup."""
        self.durability = durability
        self.cluster.give_own_accounts()
        self.set_up(durability=durability)
        self.add_agents()
        self.wait_settled()
        self.declare(**backups)

    def file(self, **backups: str) -> str:
        """Writes the cluster file, with these keys of `backups` beside the store."""
        path: str = self.cluster.file(durability=self.durability)
        with open(path, "a") as f:
            f.write(f"backups: {json.dumps({'store': self.store, **backups})}\n")
        return path

    def declare(self, **backups: str) -> None:
        self.run("cluster", "apply", self.file(**backups))

    def run(self, *words: str) -> str:
        return str(self.group.regent(*words, seconds=PATIENCE_S)[1])

    def ask(self, *words: str) -> Any:
        return json.loads(self.run("--json", *words))

    def find(self, *options: str) -> list[Any]:
        return list(map(json.loads, self.run("--json", "binlog", "find", self.cluster.name, *options).splitlines()))

    def master(self) -> Server:
        master: Server = self.cluster.server(self.group.status_now()["master"])
        return master

    def wait_settled(self) -> Any:
        """Until all servers are in service, under whichever master. Returns the status."""
        def is_settled(c: Any) -> bool:
            return (c["state"] == "ok" and not c["plan"] and not c["advice"]
                    and all(s["state"] == "member" and not s["doubt"] for s in c["servers"]))

        return self.group.wait_cluster(is_settled, "all servers are in service", PATIENCE_S)

    def wait_archived(self, key: str = "recoverable_to") -> Any:
        """Until that time in `backups` of the status has reached the moment of this call. Returns `backups`."""
        now = time.time()

        def is_archived(c: Any) -> bool:
            end = (c.get("backups") or {}).get(key)
            return end is not None and time_of(end) >= now

        return self.group.wait_cluster(is_archived, f"{key} reaches {time_text(now)}", PATIENCE_S)["backups"]

    def attempts(self) -> list[tuple[int, float, str]]:
        """The writer's record: row, time of the answer by the wall clock, outcome."""
        return [(seq, at_us / 1e6 + self._clocks_differ_s, status.split(":")[0])
                for seq, at_us, _, status in outage.read(self.writer.record)]

    @contextlib.contextmanager
    def beside(self, server: Server, *target: str, run: Callable[..., str] | None = None) -> Iterator[Any]:
        """A session on a restore beside that server, which is removed afterwards. 'run' stands for self.run."""
        run = run or self.run
        said = run("restore", self.cluster.name, "--beside", server.name, *target)
        path = re.search(r"(?:-S |--socket[= ])'?(/[^\s';,]+)", said)
        if path is None:
            raise Failure(f"the restore does not say how to connect:\n{said}")
        with pymysql.connect(user="root", unix_socket=path[1], autocommit=True) as session:
            yield session
        run("restore", self.cluster.name, "--beside", server.name, "--remove")

    def fail_over(self, with_tail: bool = False) -> None:
        """Kills the master's mysqld, and waits until its agent has brought it back as a replica. 'with_tail': it dies
        with a commit in its binary log that no replica has."""
        old = self.cluster.server(self.wait_settled()["master"])
        with self._waiting_commit(old) if with_tail else contextlib.nullcontext():
            self.agents[old.name].mysqld.kill()
        self.group.wait_cluster(lambda c: c["master"] != old.name, f"{old.name} is replaced", PATIENCE_S)
        self.wait_settled()
        with old.connect() as session:
            if rows_of(session) & self.undone:
                raise Failure(f"{old.name} has kept the commit that no replica had")

    @contextlib.contextmanager
    def _waiting_commit(self, master: Server) -> Iterator[None]:
        row = FIRST_UNDONE_ROW + len(self.undone)
        replicas = [server for server in self.cluster.servers if server is not master]

        def commit_in_vain() -> None:
            with contextlib.suppress(pymysql.MySQLError), master.connect(timeout=PATIENCE_S) as session:
                session.query(f"INSERT INTO {TABLE} VALUES ({row}, 0, 'tail')")

        client = threading.Thread(target=commit_in_vain, daemon=True)
        with self.group.paused(), self._writer_held(master):
            for replica in replicas:
                replica.sql("STOP SLAVE IO_THREAD")
            client.start()
            wait_for("a commit waits", 30, lambda: int(master.status("Rpl_semi_sync_master_wait_sessions")) > 0)
            time.sleep(TAIL_S)
            yield
            for replica in replicas:
                replica.sql("START SLAVE IO_THREAD")
        client.join()
        self.undone.add(row)

    @contextlib.contextmanager
    def _writer_held(self, master: Server) -> Iterator[None]:
        """Else it would add a waiting commit after each of its time-outs."""
        if self.writer is None:
            yield
            return
        self.writer.process.send_signal(signal.SIGSTOP)
        busy = ("COUNT(*) FROM information_schema.PROCESSLIST"
                f" WHERE user = '{self.cluster.secrets['writer']}' AND command <> 'Sleep'")
        wait_for("the writer's last commit ends", 30, lambda: master.value(busy) == 0)
        yield
        self.writer.process.send_signal(signal.SIGCONT)

    def lose_all_data(self) -> float:
        """Kills agents and servers, empties the data directories, and starts the agents. Returns when it struck."""
        struck = time.time()
        for agent in self.agents.values():
            agent.kill()
        for agent in self.agents.values():
            agent.mysqld.send_signal(signal.SIGKILL)
        for agent in self.agents.values():
            agent.mysqld.kill()
            shutil.rmtree(agent.server.data)
            os.mkdir(agent.server.data, 0o700)
        self.agents.start()
        return struck

    def _end_restored_servers(self) -> None:
        """A restore beside a server outlives its agent. A mysqld works in its data directory, which is in the scene."""
        for pid in filter(str.isdigit, os.listdir("/proc")):
            with contextlib.suppress(OSError):
                is_server = os.path.basename(os.readlink(f"/proc/{pid}/exe")) in ("mysqld", "mariadbd")
                if is_server and os.readlink(f"/proc/{pid}/cwd").startswith(self.scene.dir + "/"):
                    os.kill(int(pid), signal.SIGKILL)
