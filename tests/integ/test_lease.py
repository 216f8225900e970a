"""A host that is cut off fences itself before its successor opens, and lost managers stop no healthy master. F3.

Each host is a network namespace. With REGENT_TEST_LAB=hosts, as in `make test-hosts`, it is a whole one with systemd.
Clients reach every host all the time.
"""
import concurrent.futures
import contextlib
import glob
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import threading
import time

import pymysql
import pytest
from jepsen.lab import base
from jepsen.lab.hosts import HostsLab
from jepsen.lab.local import LocalLab
from jepsen.nemesis import namespaces
from jepsen.stage import outage
from jepsen.stage.cluster import TABLE, Writer
from jepsen.stage.outside import Api
from jepsen.stage.scene import tail, wait_for

ON_HOSTS = os.environ.get("REGENT_TEST_LAB") == "hosts"
LEASE_S = 4
FULL = pytest.mark.only_in_full


class Witness(threading.Thread):
    """A client that keeps its session, and notes when the server has answered as one that takes writes."""

    def __init__(self, cluster, server):
        super().__init__(daemon=True)
        self._login = {"host": server.host, "port": server.port, "user": cluster.secrets["writer"],
                       "password": cluster.secrets["writer_password"], "connect_timeout": 1, "read_timeout": 120}
        self._ends = threading.Event()
        self.first_s = self.last_s = None
        self._session = None
        cluster.scene.at_close(self._end)
        self.start()

    def _end(self):
        self._ends.set()
        with contextlib.suppress(AttributeError, OSError):
            self._session._sock.shutdown(socket.SHUT_RDWR)  # It may wait for a host that drops its packets.
        self.join(5)

    def run(self):
        while not self._ends.wait(0.05):
            with contextlib.suppress(pymysql.MySQLError, OSError), pymysql.connect(**self._login) as self._session:
                cursor = self._session.cursor()
                while not self._ends.wait(0.02):
                    asked_s = time.monotonic()  # It was open at some moment after this, and before now.
                    if cursor.execute("SELECT 1 FROM DUAL WHERE NOT @@read_only"):
                        self.first_s, self.last_s = self.first_s or time.monotonic(), asked_s


class Site:
    def __init__(self, scene, durability, lease_s=LEASE_S, more="assume_no_pause: true", fakes_clocks=False):
        if reason := namespaces.missing():
            pytest.skip(reason)
        self.lab = (HostsLab if ON_HOSTS else LocalLab)(scene, durability, None, fakes_clocks, has_agents=True)
        self.lab.start()
        self._is_strict = "strict" in more
        self.cluster, self.hosts = self.lab.cluster, self.lab.hosts
        if durability == "async":
            self.cluster.master.sql("SET GLOBAL rpl_semi_sync_master_enabled = 0")
            self.cluster.backup.sql("SET GLOBAL rpl_semi_sync_slave_enabled = 0", "STOP SLAVE IO_THREAD",
                                    "START SLAVE IO_THREAD")
        self.wait("the cluster is whole", lambda c: c["state"] == "ok" and not c["plan"])
        declared = tail(scene.path("shop.yaml"), 100) + f"fence: {{lease: {lease_s}s, {more}}}\n"
        self.regent("cluster", "apply", scene.write("leased.yaml", declared))
        self.writer = Writer(self.cluster)
        self.witnesses = {server.name: Witness(self.cluster, server) for server in self.cluster.servers}

    def regent(self, *words):
        code, out, err = self.lab.regent(*words, seconds=60)
        assert code == 0, out + err
        return out

    def wait(self, what, condition, seconds=60):
        seen = [None]

        def look():
            code, out, _ = self.lab.regent("--json", "status")
            seen[0] = json.loads(out)["clusters"][0] if code == 0 else None
            return seen[0] and condition(seen[0])

        wait_for(lambda: f"{what}: {seen[0]}\n{self.lab.regent('events')[1]}", seconds, look, 0.1)
        return seen[0]

    def wait_held(self):
        """The first lease is confirmed by the agents that listen by then; this waits for the final ones."""
        def is_held(c):
            others = [s["name"] for s in c["servers"] if s["name"] != c["master"]]
            confirmers = [] if self._is_strict else c["ackers"] or others
            return (c["state"], c["lease"]["state"], c["lease"]["confirmers"]) == ("ok", "held", confirmers)

        held = self.wait("the lease is held", is_held)
        self.write()
        return held

    def write(self):
        before_n = self.writer.acknowledged_n()
        wait_for("the writer works", 60, lambda: self.writer.acknowledged_n() > before_n + 10)

    def nft(self, name, script):
        return subprocess.check_output([*self.hosts[name].nft_command(), script], text=True)

    @contextlib.contextmanager
    def dropping(self, name, others, condition="", table="cut"):
        peers = ", ".join(self.hosts[other].address for other in others if other != name)
        self.nft(name, f"table ip {table} {{ chain a {{ type filter hook input priority 0; ip saddr {{ {peers} }} "
                       f"{condition} drop; }}; chain b {{ type filter hook output priority 0; ip daddr {{ {peers} }} "
                       f"{condition} drop; }}; }}")
        yield
        self.nft(name, f"delete table ip {table}")

    def pids(self, name, *programs):
        """The processes of these programs on that host, or all of them."""
        found, network = [], os.stat(self.hosts[name].netns).st_ino
        for path in glob.glob("/proc/[0-9]*"):
            with contextlib.suppress(OSError):
                is_wanted = not programs or tail(f"{path}/comm").strip() in programs
                if is_wanted and os.stat(f"{path}/ns/net").st_ino == network:
                    found.append(int(path.removeprefix("/proc/")))
        return found

    def mysqld(self, name):
        """Not the one that the agent runs for a moment, to read the options; it may just have ended."""
        # A MySQL that is unpacked and not installed runs under the name of its loader.
        loaded = [pid for pid in self.pids(name, "ld-linux-x86-64") if "/mysqld\0" in tail(f"/proc/{pid}/cmdline")]
        return [pid for pid in self.pids(name, "mariadbd", "mysqld") + loaded
                if not re.search(r"--(print-defaults|version|help)|\A\Z", tail(f"/proc/{pid}/cmdline"))]

    def service(self, name, verb):
        """Stops or starts the manager or the agent of a host. A stop is a SIGKILL."""
        host = self.hosts[name]
        unit = "regentd" if name in base.MANAGERS else "regent-agent"
        if ON_HOSTS:
            kill = f"systemctl kill --signal=KILL --kill-who=main {unit}; " if verb == "stop" else ""
            host.run("sh", "-c", f"{kill}systemctl {verb} {unit}")
        elif verb == "stop":
            self.lab.scene.end((host.agent or host.program).process)
        else:
            (host.agent or host.program).start()

    def wait_replaced(self, old="db1"):
        """Returns the failover, once the old master is known to have been closed before the new one opened."""
        new = self.wait("another server is master", lambda c: c["master"] != old and not c["plan"])["master"]
        wait_for(f"{new} takes writes", 30, lambda: self.witnesses[new].first_s)
        self.check_one_master(old, new)
        plans = json.loads(self.regent("--json", "plan", "list"))["plans"]
        token = next(p["token"] for p in plans if (p["kind"], p["state"]) == ("failover", "finished"))
        return json.loads(self.regent("--json", "plan", "show", str(token)))

    def check_one_master(self, old, new):
        opened_s, address = self.witnesses[new].first_s, self.cluster.server(old).address
        assert self.witnesses[old].last_s < opened_s
        late = [row for row in outage.acknowledged(outage.read(self.writer.record))
                if row[2] == address and row[1] > opened_s * 1e6]
        assert late == []

    def check_nothing_lost(self, master):
        self.write()
        self.writer.stop()
        secrets = self.cluster.secrets
        assert outage.lost(outage.read(self.writer.record), self.cluster.server(master), secrets["writer"],
                           secrets["writer_password"], TABLE) == []

    def watch_master(self, seconds):
        """db1 takes writes all that time."""
        process, until_s = self.mysqld("db1"), time.monotonic() + seconds
        while time.monotonic() < until_s:
            self.write()
            assert self.mysqld("db1") == process


def send(pids, number):
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def is_closed(server):
    with socket.socket() as s:
        return s.connect_ex((server.host, server.port)) != 0


def set_clocks(site, **offsets):
    """As libfaketime reads them: "+3600", or "+0 x2" for a clock that runs twice as fast."""
    for name, offset in offsets.items():
        path = os.path.join(site.hosts[name].switches, "clock")
        os.replace(site.lab.scene.write(path + ".new", offset + "\n"), path)


@pytest.mark.both_in_full
@pytest.mark.parametrize("durability, more, has_wrong_clocks", [
    pytest.param("async", "assume_no_pause: true", False, marks=FULL),
    ("lossless", "assume_no_pause: true, suffice: [lease]", False),
    pytest.param("async", "assume_no_pause: true, lease_mode: strict", False, marks=FULL),
    pytest.param("async", "assume_no_pause: true", True, marks=FULL)])
def test_host_that_is_cut_off_closes_before_the_promotion(scene, durability, more, has_wrong_clocks):
    site = Site(scene, durability, more=more, fakes_clocks=has_wrong_clocks)
    site.wait_held()
    if has_wrong_clocks:
        set_clocks(site, db1="+86400 x3", db2="-3600")
        site.watch_master(2 * LEASE_S)
    with site.dropping("db1", site.hosts):
        cut_s = time.monotonic()
        if has_wrong_clocks:
            set_clocks(site, db1="-86400 x0.1", m1="+600 x5", m2="+600 x5", m3="+600 x5")
        plan = site.wait_replaced()
        closed_s, opened_s = site.witnesses["db1"].last_s - cut_s, site.witnesses[plan["to"]].first_s - cut_s
        print(f"lease={LEASE_S} s closed={closed_s:.2f} s promoted={opened_s:.2f} s")
        assert plan["fence"] == "lease" and closed_s <= LEASE_S + 0.5
        assert "assumed: its host was not paused" in site.regent("events", "--verbose")
        wait_for("its agent has ended mysqld", 30, lambda: not site.mysqld("db1"))
    set_clocks(site, db1="+0")  # Yesterday its certificate was not valid.
    wait_for("db1 starts again", 60, lambda: site.mysqld("db1"))
    site.wait("db1 is read-only", lambda c: c["servers"][0]["read_only"])
    site.check_one_master("db1", plan["to"])
    if durability == "lossless":
        site.wait_held()
        site.check_nothing_lost(plan["to"])


@pytest.mark.mariadb_in_full
def test_lost_managers_stop_no_healthy_master(scene):
    lease_s = 8  # The agent is restarted within it.
    site = Site(scene, "lossless", lease_s)
    epoch = site.wait_held()["epoch"]
    with site.dropping("db1", base.MANAGERS):
        site.watch_master(lease_s + 2)
    site.wait_held()
    for name in "m1", "m2":
        site.service(name, "stop")
    for name in "db2", "db1":
        site.service(name, "stop")
        site.service(name, "start")
    site.watch_master(60 if ON_HOSTS else lease_s + 2)
    for name in "m1", "m2":
        site.service(name, "start")
    assert site.wait_held()["epoch"] == epoch
    site.check_nothing_lost("db1")


@FULL
def test_strict_lease_ends_with_the_managers(scene):
    site = Site(scene, "lossless", more="lease_mode: strict")
    site.wait_held()
    for name in "m1", "m2":
        site.service(name, "stop")
    wait_for("the agent ends mysqld", 30, lambda: not site.mysqld("db1"))
    for name in "m1", "m2":
        site.service(name, "start")
    site.check_nothing_lost(site.wait_held()["master"])


@pytest.mark.parametrize("fault", ["agent killed", "agent frozen", "host frozen"])
@pytest.mark.mariadb_in_full
def test_kernel_fences_without_the_agent(scene, fault):
    # A host that refuses connections is not paused, so only a silent one needs that assumption.
    site = Site(scene, "async", more=f"assume_no_pause: {'true' if fault == 'host frozen' else 'false'}")
    site.wait_held()
    process = site.mysqld("db1")
    frozen = {"agent frozen": site.pids("db1", "regent-agent"), "host frozen": site.pids("db1")}.get(fault, [])
    scene.at_close(lambda: send(frozen, signal.SIGCONT))
    if frozen:
        send(frozen, signal.SIGSTOP)
    else:
        site.service("db1", "stop")
    plan = site.wait_replaced()
    assert plan["fence"] == "lease" and site.mysqld("db1") == process
    # First mysqld alone, which finds the queries that have waited in its sockets.
    send(process, signal.SIGCONT)
    site.write()
    site.check_one_master("db1", plan["to"])
    if frozen:
        send(frozen, signal.SIGCONT)
    else:
        site.service("db1", "start")
    wait_for("the agent ends mysqld", 30, lambda: site.mysqld("db1") != process)
    site.wait("db1 is back, read-only", lambda c: c["servers"][0]["read_only"])
    site.check_one_master("db1", plan["to"])


@FULL
@pytest.mark.skipif(ON_HOSTS, reason="it starts mysqld itself")
def test_a_later_mysqld_behind_closed_ports_is_ended_too(scene):
    """It may have been opened before they closed, and replaced as dead afterwards."""
    site = Site(scene, "async")
    site.wait_held()
    server = site.cluster.master
    site.service("db1", "stop")
    send(site.mysqld("db1"), signal.SIGKILL)
    site.wait_replaced()
    server.start()
    server.wait_ready()
    wait_for("the old lease closes its ports", 30, lambda: is_closed(server))
    process = site.mysqld("db1")
    site.service("db1", "start")
    wait_for("the ports are open again", 60, lambda: not is_closed(server))
    assert site.mysqld("db1") != process
    site.wait("db1 is back, read-only", lambda c: c["servers"][0]["read_only"])


@FULL
@pytest.mark.parametrize("silent", [["db2", "db3", "db4"], base.MANAGERS], ids=["leader-answers", "confirmers-answer"])
def test_a_restarted_agent_opens_no_ports_that_have_closed_since_its_start(scene, silent):
    """It does not know how much of the lease is left. A leader that has dropped the lease takes mysqld for dead."""
    site = Site(scene, "async", lease_s=16)
    site.wait_held()
    server, process = site.cluster.master, site.mysqld("db1")
    site.service("db1", "stop")
    site.regent("cluster", "pause", "shop")
    site.watch_master(4)
    with site.dropping("db1", silent, table="silent"):
        with site.dropping("db1", site.hosts):
            site.service("db1", "start")
            wait_for("the ports close", 30, lambda: is_closed(server))
        wait_for("the ports are open again", 60, lambda: not is_closed(server) or site.mysqld("db1") != process)
    assert site.mysqld("db1") != process


@FULL
@pytest.mark.skipif(ON_HOSTS, reason="it replaces nft in its own mount namespace")
@pytest.mark.parametrize("ports_close", [False, True])
def test_a_restarted_agent_waits_for_nft_before_it_lifts_a_lease(scene, ports_close):
    """Only nft can tell whether the ports have closed: then mysqld must end, and else it must not."""
    site = Site(scene, "async", lease_s=16)
    site.wait_held()
    server, process = site.cluster.master, site.mysqld("db1")
    real = shutil.copy("/usr/sbin/nft", scene.path("nft"))
    listings, fails = scene.path("listings"), scene.write("fails", "")
    # With the first listing the agent takes the lease over.
    failing = scene.write("failing-nft", f"""#!/bin/sh
        case "$1" in "list table inet regent_lease_"*)
            echo asked >> {listings}
            if [ -e {fails} ] && [ $(wc -l < {listings}) -gt 1 ]; then echo "Error: out of memory" >&2; exit 1; fi
        esac
        exec {real} "$@"
        """)
    os.chmod(failing, 0o755)
    site.service("db1", "stop")
    site.regent("cluster", "pause", "shop")
    subprocess.run(["mount", "--bind", failing, "/usr/sbin/nft"], check=True)
    scene.at_close(lambda: subprocess.run(["umount", "-l", "/usr/sbin/nft"], check=True))
    site.service("db1", "start")
    wait_for("a listing fails", 30, lambda: tail(listings).count("asked") > 1)
    if ports_close:
        wait_for("the ports close", 30, lambda: is_closed(server))
    os.remove(fails)
    wait_for("the rules are gone", 30, lambda: "lease" not in site.nft("db1", "list tables"))
    assert (site.mysqld("db1") != process) == ports_close


@FULL
def test_answer_behind_closed_ports_never_arrives(scene):
    """The socket of a killed process would send it once the ports are open again."""
    site = Site(scene, "async")
    site.wait_held()
    secrets = site.cluster.secrets
    session = site.cluster.master.connect(secrets["writer"], secrets["writer_password"], tcp=True, timeout=60)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        site.service("db1", "stop")
        commit = pool.submit(session.query, f"INSERT INTO {TABLE} VALUES (999999, SLEEP({LEASE_S + 1}), 'late')")
        site.wait_replaced()
        wait_for("db1 commits it", 30, lambda: site.cluster.master.value(f"COUNT(*) FROM {TABLE} WHERE seq = 999999"))
        site.service("db1", "start")
        with pytest.raises(pymysql.OperationalError):
            commit.result()


@FULL
def test_frozen_mysqld_is_ended_by_its_agent(scene):
    site = Site(scene, "async", lease_s=120)
    site.wait_held()
    send(site.mysqld("db1"), signal.SIGSTOP)
    assert site.wait_replaced()["fence"] == "closed"  # Long before the lease could have run out.


@FULL
def test_silent_host_that_may_be_paused_is_not_replaced(scene):
    site = Site(scene, "async", more="assume_no_pause: false")
    site.wait_held()
    with site.dropping("db1", site.hosts):
        wait_for("its agent ends mysqld", 30, lambda: not site.mysqld("db1"))
        status = site.wait("status says why", lambda c: "cannot be fenced" in c["text"])
        assert status["master"] == "db1" and not status["failover"]["possible"]


@pytest.mark.mariadb_in_full
def test_lease_follows_the_operator(scene):
    site = Site(scene, "lossless")
    site.wait_held()
    process = site.mysqld("db1")
    assert "lease: held, 4000 ms, without a leader confirmed by db2; assumed" in site.regent("status")
    assert "fence: {lease: 4s, assume_no_pause: true}" in site.regent("cluster", "show", "shop")

    # The next master does not reach the agent that is to confirm its lease.
    with site.dropping("db2", ["db1"], f"tcp dport {7406 if ON_HOSTS else site.hosts['db1'].agent.lease_port}"):
        wait_for("a switchover is fast enough", 60, lambda: site.lab.regent("switchover", "shop", "--yes")[0] == 0)
        site.wait("status says so", lambda c: "db2" in c["text"] and "the agent of db1 does not confirm" in c["text"])
    assert site.wait_held()["master"] == "db2"

    site.regent("cluster", "pause", "shop")
    wait_for("the rules are gone", 30, lambda: "lease" not in site.nft("db1", "list tables")
             + site.nft("db2", "list tables"))
    site.service("db2", "stop")
    until_s = time.monotonic() + LEASE_S + 1
    while time.monotonic() < until_s:
        site.write()
    site.regent("cluster", "resume", "shop")
    site.wait("status says so", lambda c: "agent" in c["text"] and c["lease"]["state"] == "none")
    site.service("db2", "start")
    assert site.wait_held()["master"] == "db2" and site.mysqld("db1") == process

    site.nft("db2", "flush ruleset")  # As a reload of the firewall does.
    wait_for("the rules are back", 30, lambda: "reject" in site.nft("db2", "list ruleset"))
    site.check_nothing_lost("db2")


@pytest.mark.parametrize("words", [
    "cluster pause shop",
    "maintenance on shop --reason work",
    "maintenance on db1 --in-place --reason work",
    "cluster remove shop"])
@pytest.mark.mariadb_in_full
def test_agent_may_be_stopped_when_the_command_has_returned(scene, words):
    site = Site(scene, "async", lease_s=300)
    site.wait_held()
    if not ON_HOSTS:
        loop = [site.hosts["db1"].agent.process.pid]
        scene.at_close(lambda: send(loop, signal.SIGCONT))
        send(loop, signal.SIGSTOP)  # So it gets no order that tells it.
    site.regent(*words.split())
    if ON_HOSTS:
        site.hosts["db1"].run("systemctl", "stop", "regent-agent")
    else:
        send(loop, signal.SIGTERM)
        send(loop, signal.SIGCONT)
    wait_for("the agent has ended", 30, lambda: not site.pids("db1", "regent-agent"))
    assert "lease" not in site.nft("db1", "list tables")
    site.write()


@FULL
@pytest.mark.skipif(ON_HOSTS, reason="it writes the configuration of the managers")
def test_api_answers_when_the_lease_is_lifted(scene):
    site = Site(scene, "async", lease_s=300)
    group = site.lab._group
    group.stop()
    api = Api(group, on_loopback=False)
    api.context.check_hostname = False
    for manager in group.managers:
        manager.start()

    def lease_after(path, **body):
        status, said = api.ask(group.managers[0], f"/v1/{path}", {"cluster": "shop", **body})
        assert status in (200, 202), said
        return api.ask(group.managers[0], "/v1/status")[1]["clusters"][0]["lease"]["state"]

    site.wait_held()
    assert lease_after("maintenance/on", reason="work") not in ("asked", "held")
    site.regent("maintenance", "off", "shop")
    site.wait_held()
    # The lease stays while a switchover runs, and this one waits for a lock.
    lock = site.cluster.master.connect(timeout=60).cursor()
    lock.execute("LOCK TABLES mysql.help_topic WRITE")
    assert lease_after("switchover", kill_after="60s", wait=False) in ("asked", "held")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        pause = pool.submit(lease_after, "cluster/pause")
        site.wait("the cluster is paused", lambda c: c["paused"])
        concurrent.futures.wait([pause], 1)
        lock.connection.close()
        assert pause.result() not in ("asked", "held")


@FULL
def test_shorter_lease_needs_no_renewal_of_the_long_one(scene):
    site = Site(scene, "async", lease_s=300)
    site.wait_held()
    site.regent("cluster", "apply", scene.write("short.yaml", tail(scene.path("leased.yaml"), 100).replace(
        "lease: 300s", "lease: 8s")))
    site.wait("it is held", lambda c: (c["lease"]["state"], c["lease"]["length_ms"]) == ("held", 8000), 20)


@FULL
def test_next_agent_knows_the_lease_whose_rules_were_flushed(scene):
    site = Site(scene, "async", lease_s=8)
    site.wait_held()
    process = site.mysqld("db1")
    site.service("db1", "stop")
    site.nft("db1", "flush ruleset")
    site.service("db1", "start")
    site.watch_master(8)
    site.wait_held()

    site.service("db1", "stop")
    site.nft("db1", "flush ruleset")
    with site.dropping("db1", site.hosts):
        site.service("db1", "start")
        wait_for("its agent ends mysqld", 30, lambda: site.mysqld("db1") != process)


@FULL
@pytest.mark.skipif(ON_HOSTS, reason="it writes the agent's file")
def test_the_next_leader_is_found_behind_silent_managers(scene):
    """The leader, the confirmer and two more entries of the agent's list are lost with one zone."""
    lease_s = 8
    site = Site(scene, "lossless", lease_s)
    site.wait_held()
    agent = site.hosts["db1"].agent
    leader = agent.group.wait_leader()
    first, last = ({"name": m.name, "address": m.address} for m in agent.group.managers if m is not leader)
    lost = [{"name": f"m{port}", "address": f"{site.hosts[leader.name].address}:{port}"} for port in (8, 9)]
    agent.write_config(group=json.dumps([first, {"name": leader.name, "address": leader.address}, *lost, last]))
    site.service("db1", "stop")
    site.service("db1", "start")
    site.watch_master(lease_s / 2)
    process = site.mysqld("db1")
    with site.dropping(leader.name, site.hosts), site.dropping("db2", site.hosts):
        time.sleep(lease_s + 2)
        assert site.mysqld("db1") == process


@pytest.mark.mariadb_in_full
@pytest.mark.skipif(ON_HOSTS, reason="the CA is that of the scene")
def test_new_certificates_leave_the_lease_alone(scene):
    site = Site(scene, "lossless", more="assume_no_pause: true, lease_mode: strict")
    site.wait_held()
    pid, term = site.mysqld("db1"), json.loads(site.regent("--json", "status"))["term"]
    ca = shutil.copytree(scene.pki.dir, scene.path("ca"))
    assert "agent shop.db1: renewed" in site.regent("pki", "refresh", "--dir", ca, "--within", "400", "--days", "500")
    time.sleep(2 * LEASE_S)  # A lease that is not renewed any more has ended by then.
    assert (site.wait_held()["epoch"], site.mysqld("db1")) == (1, pid)
    assert json.loads(site.regent("--json", "status"))["term"] == term


@FULL
@pytest.mark.skipif(ON_HOSTS, reason="the CA is that of the scene")
def test_a_renamed_agent_takes_over_its_rules(scene):
    site = Site(scene, "lossless", lease_s=8)
    site.wait_held()
    agent, process = site.hosts["db1"].agent, site.mysqld("db1")
    agent.group.pki.issue("agent", "main")
    agent.write_config(server="main", tls=agent.group.pki.tls("main"))
    agent.stop()
    agent.start()
    site.regent("server", "rename", "shop", "db1", "main")
    time.sleep(12)  # Rules that are not renewed have closed the port by then.
    assert (site.wait_held()["epoch"], site.mysqld("db1")) == (1, process)
    site.regent("cluster", "pause", "shop")
    wait_for("the rules are gone", 30, lambda: "lease" not in site.nft("db1", "list tables"))
