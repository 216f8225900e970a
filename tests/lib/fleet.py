"""Many simulated clusters (tests/tools/endpoints), declared to a group of real managers."""
import json
import subprocess

from jepsen.stage.scene import Failure, binary, tail, wait_for
from server_tls import with_ca

ACCOUNTS = "".join(f"[regent{group}]\nuser={user}\npassword=sim\n" for group, user in (
    ("", "regent"), ("-control", "regent_control"), ("-replication", "regent_repl")))
ROLES = ("master", "backup", "replica", "replica")


class Fleet:
    """Its clusters are c1 to cN. TLS needs make_certificates() first."""

    def __init__(self, group, clusters_n, probe_ms=1000, has_tls=False):
        self.group, self.scene, self.clusters_n, self.probe_ms = group, group.scene, clusters_n, probe_ms
        self.port, self._log = self.scene.ports.take(), self.scene.log_path("endpoints")
        self._accounts = self.scene.write("fleet.cnf", with_ca(self.scene, ACCOUNTS) if has_tls else ACCOUNTS, 0o600)
        arguments = [str(self.port), str(clusters_n)] + ([self.scene.dir] if has_tls else [])
        with open(self._log, "wb") as log:
            self.process = subprocess.Popen([binary("tests/tools/endpoints"), *arguments], start_new_session=True,
                                            stdin=subprocess.PIPE, stdout=log, stderr=log, text=True)
        self.scene.at_close(self.process.communicate)  # It ends with its input, also when we are killed.
        wait_for("the endpoints listen", 60, lambda: "ready" in self._lines())

    def _lines(self):
        if self.process.poll() is not None:
            raise Failure("the endpoints have ended:\n" + tail(self._log))
        return tail(self._log, 1000).splitlines()

    def declaration(self, number):
        return {"cluster": f"c{number}", "flavour": "mariadb", "durability": "lossless",
                "credentials": {"defaults_file": self._accounts, "group": "regent"},
                "detect": {"probe_ms": self.probe_ms, "timeout_ms": max(1000, 2 * self.probe_ms)},
                "servers": [{"name": f"db{i}", "address": f"127.1.{number}.{i}:{self.port}", "role": role}
                            for i, role in enumerate(ROLES, 1)]}

    def declare(self, seconds=120):
        """By an import: `cluster add` would ask the servers what only real ones know."""
        state = {"regent_state": 1, "clusters": [self.declaration(n) for n in range(1, self.clusters_n + 1)]}
        wait_for("the group has its version", 30, lambda: "version.raised" in self.group.regent("events")[1])
        self.group.regent("state", "import", self.scene.write("fleet.json", json.dumps(state)), seconds=seconds)
        self.wait_ok(seconds)

    def wait_ok(self, seconds):
        def others():
            self._lines()
            clusters = json.loads(self.group.regent("--json", "status", seconds=seconds)[1])["clusters"]
            return [c for c in clusters if c["state"] != "ok" or not c["lossless"]]

        wait_for(lambda: f"all clusters are ok: {len(others())} are not, as {others()[:1]}", seconds,
                 lambda: not others(), 0.5)

    def wait_plans(self, seconds):
        wait_for("no plan runs", seconds, lambda: not any(
            c["plan"] for c in json.loads(self.group.regent("--json", "status")[1])["clusters"]), 0.5)

    def order(self, word, first, last):
        self.process.stdin.write(f"{word} {first} {last}\n")
        self.process.stdin.flush()

    def logins(self):
        """So far: those without TLS, those with it, and the servers that have had one with it."""
        def counts():
            return [line for line in self._lines() if line.startswith("logins ")]

        before_n = len(counts())
        self.order("count", 1, self.clusters_n)
        wait_for("the endpoints count their logins", 30, lambda: len(counts()) > before_n)
        return [int(word) for word in counts()[-1].split()[1:]]

    def kill(self, first, last, seconds=60):
        """Kills these masters at once. Returns the outage of each in ms; none may have lost a write."""
        outages_ms, losers = self.kill_and_compare(first, last, seconds)
        if losers:
            raise Failure(f"acknowledged writes are lost in {losers}")
        return outages_ms

    def kill_and_compare(self, first, last, seconds=60):
        """Returns the outages, and the names of the clusters that have lost a write."""
        def back():
            rows = [line.split() for line in self._lines() if line.startswith("back ")]
            return [row for row in rows if len(row) == 4 and first <= int(row[1]) <= last]

        self.order("kill", first, last)
        wait_for(lambda: f"{last - first + 1} masters are replaced, not {len(back())}", seconds,
                 lambda: len(back()) == last - first + 1, 0.02)
        return [int(row[2]) / 1000 for row in back()], [f"c{row[1]}" for row in back() if row[3] != "kept"]
