"""A group of regentd processes and the questions that tests ask them through `regent`.

They talk over mutual TLS, with certificates of a CA in the scene (group.pki). REGENT_TEST_PLAINTEXT=1, or
Group(tls=False): in the clear.
"""
import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import time

from jepsen.stage.pki import Pki
from jepsen.stage.scene import Failure, binary, is_polling, tail, wait_for

# What a sanitizer finds ends the process at once, so that the test sees it; leaks are looked for at a clean exit.
# Freed memory is watched until 16 MB more are freed, some 10 s in a manager at work; with the default of 256 MB a
# manager takes ever new pages, and half as much processor again.
SANITIZERS = {"ASAN_OPTIONS": "abort_on_error=1:detect_leaks=1:quarantine_size_mb=16",
              "UBSAN_OPTIONS": "print_stacktrace=1"}


TOO_SLOW = "was too slow"  # In what Regent says of a switchover that it has undone because a step took too long.
NOT_OPENED = "is not writable yet"  # The same, if that step came after the point of no return.
LAGS = "does not keep up"  # In the refusal of a site switchover.
SWITCHOVER_TRIES = 4
PRIORITY = -15  # A niceness.

repeated: list[str] = []  # An entry for each operation that had to be repeated; the tests report them.
made_pki = None  # A path where many scenes find the certificates of a group; the first one puts them there.


def pki_of(scene):
    """The CA of the scene."""
    if getattr(scene, "pki", None) is None:
        made = made_pki if made_pki and os.path.isdir(made_pki) else None
        scene.pki = Pki(scene, made=made)
        if not made:
            scene.pki.issue_group()
        if made_pki and not made:
            shutil.copytree(scene.pki.dir, made_pki)
    return scene.pki


def give_priority(pid: int) -> None:
    """It gets a processor before all others, if this user may raise priorities. Niceness counts within a session only,
    where the kernel groups processes by session; so its group is raised, too."""
    with contextlib.suppress(OSError):
        os.setpriority(os.PRIO_PROCESS, pid, PRIORITY)
        with open(f"/proc/{pid}/autogroup", "w", encoding="ascii") as f:
            f.write(str(PRIORITY))


class Manager:
    def __init__(self, group, name, host="127.0.0.1", netns=None):
        self.group = group
        self.scene = group.scene
        self.name = name
        self.host = host
        self.netns = netns
        self.port = self.scene.ports.take()
        self.address = f"{host}:{self.port}"
        self.data_dir = self.scene.path(name)
        self.socket = self.scene.path(name + ".sock")
        self.process = None
        self.program = "regentd"  # In the build directory, or a path.
        self.config = self.scene.path(name + ".yaml")
        self.variables = {}  # Of its environment.

    def security(self):
        """Keys of regentd.yaml."""
        return {"tls": self.group.pki.tls(self.name)} if self.group.pki else {"insecure_loopback": "true"}

    def write_config(self, **other):
        keys = {"node": self.name, "listen": self.address, "data_dir": self.data_dir, "socket": self.socket,
                **self.security(), **other}
        members = ", ".join(f"{{name: {m.name}, address: '{m.address}'}}" for m in self.group.managers)
        text = "".join(f"{key}: {value}\n" for key, value in keys.items() if value is not None)
        self.scene.write(self.name + ".yaml", text + f"group: [{members}]\n")

    def bootstrap(self, program=None):
        code, output = self.run("--bootstrap", program=program)
        if code != 0:
            raise Failure(f"regentd --bootstrap of {self.name} ended with {code}:\n{output}")

    def run(self, *options, seconds=15, program=None):
        """Runs regentd until it ends by itself; returns exit code and output. Fails when it keeps running."""
        argv = [program or binary(self.program), *options, "--config", self.config]
        child = self.scene.spawn(self.name + "-once", argv, env=SANITIZERS, netns=self.netns)
        try:
            child.wait(seconds)
        except subprocess.TimeoutExpired:
            self.scene.end(child)
            raise Failure(f"regentd {' '.join(options)} of {self.name} did not end within {seconds} s:\n"
                          + tail(self.scene.log_path(child.name)))
        self.scene.end(child)
        path = self.scene.log_path(child.name)
        output = tail(path, 1000)
        os.unlink(path)
        return child.returncode, output

    def start(self):
        self.process = self.scene.spawn(self.name, [binary(self.program), "--config", self.config],
                                        env={**SANITIZERS, **self.variables}, netns=self.netns)
        if self.group.has_priority:
            give_priority(self.process.pid)

    def is_running(self):
        return self.process is not None and self.process.poll() is None

    def kill(self):
        """SIGKILL, and no wait."""
        os.kill(self.process.pid, signal.SIGKILL)

    def stop(self, seconds=10):
        return self.scene.end(self.process, signal.SIGTERM, seconds)

    def log(self):
        return tail(self.scene.log_path(self.name), 30)

    def lines(self, pattern, since=0):
        """All lines of its log in which the pattern is found, but for the first 'since' bytes of it (log_size())."""
        with open(self.scene.log_path(self.name), errors="replace") as f:
            f.seek(since)
            return [line for line in f if re.search(pattern, line)]

    def log_size(self):
        return os.path.getsize(self.scene.log_path(self.name))

    def describe(self):
        """A few lines for the report of a failure: whether it runs, what it answers, what it logged last."""
        if not self.is_running():
            return f"-- {self.name} ended with {self.process.returncode}\n{self.log()}"
        last_role = self.lines(r"event=raft\.(leader|follower|deposed) ")[-1:]
        news = self.lines(r"^(?!.* level=debug )")[-6:]
        return (f"-- {self.name} runs, and answers: {self._answer()}\n"
                + "".join(dict.fromkeys(last_role + news)))

    def _answer(self):
        try:
            code, out, err = self.group.regent("--json", "status", manager=self, check=False)
        except subprocess.TimeoutExpired as e:
            return f"nothing within {e.timeout:.0f} s"
        return f"exit {code}, " + " ".join((err + out).split())[:300]


class Group:
    """Three managers on loopback. 'cells': index -> (host, netns fd) of managers that live in another namespace.
    'has_priority': for tests in which the leader must stay. Managers rightly replace one that waits half a second for a
    processor, and other tests run at the same time."""

    def __init__(self, scene, host="127.0.0.1", cells=None, managers_n=3, tls=None, has_priority=False):
        self.scene = scene
        self.has_priority = has_priority
        if tls is None:
            tls = os.environ.get("REGENT_TEST_PLAINTEXT") != "1"
        self.pki = pki_of(scene) if tls else None
        self.client = "regent"  # In the build directory, or a path.
        self._last_leader = None
        self.managers = []
        for i in range(managers_n):
            place = (cells or {}).get(i, (host, None))
            self.managers.append(Manager(self, f"m{i + 1}", *place))
            if tls and not self.pki.has(f"m{i + 1}"):
                self.pki.issue("manager", f"m{i + 1}", "--id", str(i + 1))
        for manager in self.managers:
            manager.write_config()

    def start(self):
        # Each test begins so, and a start with sanitizers costs more than the work. Manager.bootstrap() has them.
        plain = self.poll_client() and os.path.join(os.path.dirname(self.poll_client()), "regentd")
        for manager in self.managers:
            manager.bootstrap(plain if manager.program == "regentd" else None)
        for manager in self.managers:
            manager.start()
        leader = self.wait_leader()
        if all(m.program == "regentd" for m in self.managers):  # Else chance decides by which rules a cluster enrols.
            wait_for("the group leaves version 1", 30, lambda: (self.polled_status() or {}).get("group_version", 1) > 1)
        return leader

    def manager(self, name):
        return next(m for m in self.managers if m.name == name)

    def running(self):
        return [m for m in self.managers if m.is_running()]

    def environment(self):
        """What `regent` needs to talk to this group."""
        return {**SANITIZERS, **({"REGENT_TLS_DIR": self.pki.tls_dir()} if self.pki else {})}

    def regent(self, *arguments, manager=None, seconds=15, check=True, program=None):
        """Runs `regent` against a manager (any running one). Returns (exit code, stdout, stderr); with 'check' a code
        other than 0 fails. 'program': a path, instead of the client of the group."""
        others = [m for m in self.running() if m.netns is None] if manager is None else []
        manager = manager or self.running()[0]
        addresses = ",".join([manager.address, *(m.address for m in others if m is not manager)])
        program = program or (is_polling.get() and self.poll_client()) or binary(self.client)
        done = subprocess.run([program, "--connect", addresses, *arguments], capture_output=True,
                              text=True, timeout=seconds, env={**os.environ, **self.environment()},
                              preexec_fn=_enter(manager.netns))
        if check and done.returncode != 0:
            raise Failure(f"regent {' '.join(arguments)} at {manager.name}: exit {done.returncode}\n"
                          f"{done.stdout}{done.stderr}")
        return done.returncode, done.stdout, done.stderr

    def repeat_slow_switchover(self, attempt, name="shop", former=None):
        """Regent undoes a switchover when a server gets no processor for a step; after the point of no return a second
        one leads back, or the new master is opened late. Then 'former', if given, is made master again, so that the
        repetition makes the same move. Returns what the last attempt() did."""
        def is_settled(cluster):
            master = next(s for s in cluster["servers"] if s["name"] == cluster["master"])
            return cluster["state"] == "ok" and not cluster["plan"] and not master["read_only"]

        outcome = attempt()
        for _ in range(SWITCHOVER_TRIES - 1):
            if TOO_SLOW not in str(outcome):
                break
            repeated.append("switchover")
            if NOT_OPENED in str(outcome):
                now = self.wait_cluster(is_settled, f"a master is open again after {outcome}", 60, name)
                if former and now["master"] != former:
                    self.regent("switchover", name, "--yes", "--to", former, seconds=90)
                    self.wait_ok(former, 60, name)
            outcome = attempt()
        return outcome

    def switch_over(self, name="shop", *options):
        former = self.wait_cluster(lambda cluster: True, f"the status of {name}", name=name)["master"]
        code, out, err = self.repeat_slow_switchover(
            lambda: self.regent("switchover", name, "--yes", *options, seconds=90, check=False), name, former)
        if code != 0:
            raise Failure(f"regent switchover {name}: exit {code}\n{out}{err}")

    def status(self, manager=None, program=None):
        """`regent --json status` as a dict, or None when no manager answers with one."""
        for m in [manager] if manager else self.running():
            try:
                code, out, _ = self.regent("--json", "status", manager=m, check=False, seconds=5, program=program)
                if code == 0:
                    return json.loads(out)
            except (subprocess.TimeoutExpired, ValueError):
                pass
        return None

    def poll_client(self):
        return os.environ.get("REGENT_POLL_CLIENT") if self.client == "regent" else None

    def polled_status(self):
        """The same, for those who ask again and again. REGENT_POLL_CLIENT may name a `regent` without sanitizers for
        that: one with them takes seven times the processor, mostly to start and to look for leaks."""
        program = self.poll_client()
        status = self._status_at_socket(program) or self.status(program=program)
        self._last_leader = status and next((m for m in self.running() if m.name == status["leader"]), None)
        return status

    def _status_at_socket(self, program):
        """The last leader's own answer, or None. It saves two TLS handshakes, which cost more than the rest."""
        if not program or not self._last_leader or not self._last_leader.is_running():
            return None
        try:
            done = subprocess.run([program, "--connect", self._last_leader.socket, "--json", "status"], timeout=0.3,
                                  capture_output=True, text=True, env={**os.environ, **self.environment()})
        except subprocess.TimeoutExpired:
            return None
        return json.loads(done.stdout) if done.returncode == 0 else None

    def cluster_status(self, name="shop"):
        return cluster_of(self.polled_status(), name)

    def status_now(self, name="shop", seconds=15):
        """The same, once somebody tells it: nobody does while a leader is being elected."""
        return wait_for("a manager tells the status", seconds, lambda: self.cluster_status(name), 0.05)

    def leader(self):
        """The manager that leads, or None."""
        status = self.polled_status()
        return next((m for m in self.running() if status and m.name == status["leader"]), None)

    def wait_leader(self, seconds=15):
        return wait_for(lambda: f"a leader of the managers answers\n{self.describe()}", seconds, self.leader, 0.05)

    def describe(self):
        return "".join(m.describe() for m in self.managers if m.process)

    def add_cluster(self, path, *options):
        self.regent("cluster", "add", path, *options, program=self.poll_client())
        self.confirm_units(os.path.basename(path).removesuffix(".yaml"))

    def confirm_units(self, name="shop"):
        """MySQL's operator vouches that mysqld is ended by SIGKILL and is not restarted by itself."""
        if self.scene.flavour == "mysql":
            self.regent("cluster", "confirm", name, program=self.poll_client())

    def wait_cluster(self, condition, what, seconds=20, name="shop"):
        """Polls the cluster's status until condition(status) is true; returns that status."""
        seen = [None]

        def look():
            seen[0] = cluster_of(self.polled_status(), name)
            return seen[0] is not None and condition(seen[0])

        wait_for(lambda: f"{what}; last status: {json.dumps(seen[0])}", seconds, look, 0.05)
        return seen[0]

    def wait_ok(self, master, seconds=20, name="shop"):
        return self.wait_cluster(lambda c: c["state"] == "ok" and c["master"] == master and not c["plan"],
                                 f"cluster {name} is ok under {master}", seconds, name)

    @contextlib.contextmanager
    def paused(self, name="shop"):
        """For a damage of several steps, which Regent would begin to repair after the first."""
        self.regent("cluster", "pause", name)
        self.wait_cluster(lambda c: not c["plan"], "the last plan ends", name=name)
        yield
        self.regent("cluster", "resume", name)

    def events(self):
        _, out, _ = self.regent("--json", "events")
        return [json.loads(line) for line in out.splitlines() if line.strip()]

    def stop(self):
        """Ends all by SIGTERM; fails when one does not end cleanly (a leak or a crash shows here)."""
        codes = {m.name: m.stop() for m in self.managers if m.is_running()}
        bad = {name: code for name, code in codes.items() if code != 0}
        if bad:
            raise Failure(f"regentd after SIGTERM: exit codes {bad}\n"
                          + "".join(self.manager(name).log() for name in bad))


def cluster_of(status, name):
    return next((c for c in status["clusters"] if c["name"] == name), None) if status else None


def _enter(netns):
    if netns is None:
        return None
    from jepsen.nemesis.namespaces import enter
    return lambda: enter(netns)


class Follow:
    """`regent --json events --follow`, started again at another manager when the one that it asks ends. take() returns
    the events that came since the last call, each once."""

    def __init__(self, group, prefer=None):
        self.group = group
        self.scene = group.scene
        self._runs = 0
        self._seen = set()
        self._child = None
        self._offset = 0
        self._start(prefer or group.running()[-1])

    def wait(self, start, words):
        """Until the text of a new event begins with 'start' and has 'words'; returns at once then."""
        wait_for(f"an event {start} ... {words}", 20,
                 lambda: any(e["text"].startswith(start) and words in e["text"] for e in self.take()), 0.001)

    def _start(self, manager):
        self._runs += 1
        self._path = self.scene.path("log", f"events-{self._runs}.out")
        self._offset = 0
        self._manager = manager
        with open(self._path, "wb") as out:
            self._child = self.scene.spawn("events", [binary("regent"), "--connect", manager.address, "--json",
                                                      "events", "--follow"], stdout=out,
                                           env=self.group.environment(), netns=manager.netns)
        self._started = time.monotonic()

    def take(self):
        events = []
        with open(self._path) as f:
            f.seek(self._offset)
            while True:
                line = f.readline()
                if not line.endswith("\n"):
                    break
                self._offset = f.tell()
                event = json.loads(line)
                if "error" in event:  # Why the command has ended.
                    break
                key = (event["index"], event["kind"], event["text"])
                if key not in self._seen:
                    self._seen.add(key)
                    events.append(event)
        if not events and self._child.poll() is not None and time.monotonic() > self._started + 0.1:
            others = [m for m in self.group.running() if m is not self._manager] or self.group.running()
            if others:
                self.scene.end(self._child)
                self._start(others[self._runs % len(others)])
        return events

    def stop(self):
        self.scene.end(self._child)
