"""Two clusters on real servers go through a channel, a failover, a salvage, jobs of agents, a repair and a switchover.
On the way the tour asks what other programs ask: commands with --json, HTTP routes, checks, metrics; and it has hooks.

make_stored.py takes the tour with a release, and keeps its answers. test_tour.py takes it with today's programs.
"""
import json
import re
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from jepsen.nemesis.faults import Stage
from jepsen.stage.cluster import Cluster
from jepsen.stage.outside import Api
from jepsen.stage.scene import Failure, Scene, tail, wait_for
from shape import missing
from upgrade import hand_to

POINTS = ("pre-failover", "post-failover", "pre-switchover", "post-switchover", "alarm")
HOOK = """\
#!/bin/sh
[ "$1" != alarm ] || [ "$REGENT_CAUSE" = server ] || exit 0  # Which others come depends on the machine's speed.
{ cat; echo; env; } >"$0.$$" && mv "$0.$$" "$0.$1"
"""
CHECKS = ("", "primary", "master", "leader", "read-write", "replica", "read-only", "sync", "synchronous", "async",
          "asynchronous", "health", "liveness", "readiness")
READS = """\
status
topology
events
explain shop
actions shop
history shop db2
plan list
limits show
member list
cluster show shop
agent list
backup list
ring status
channel check
channel list
channel show shop-east
verification show shop
salvage list
state export
version
/v1/whoami
/v1/status
/v1/explain?cluster=shop
/v1/actions?cluster=shop
/v1/events?since=0&follow=false
/v1/history?cluster=shop&server=db2
/v1/plan/list?cluster=shop
/v1/member/list
/v1/cluster/show?cluster=shop
/v1/agent/list
/v1/channel/list
/v1/salvage/list
/v1/limits/show
/v1/host/progress
"""


class Tour(Stage):
    """'released': the answers of a release, to compare with; or None."""

    def __init__(self, scene: Scene, released: dict[str, Any] | None, host: str = "127.0.0.1") -> None:
        super().__init__(scene, host=host, servers_n=3, tls=True)
        self.released = released
        self.answers: dict[str, Any] = {}
        self.lacking: list[str] = []  # What the release has said, and today's programs have not.
        self.east = Cluster(scene, "east", 1, host, number=1)
        self.east.secrets = self.cluster.secrets
        self.east.write_defaults("my.cnf")
        self.east.master.append_option("gtid_domain_id=1")
        for server in self.cluster.servers + self.east.servers:
            server.append_option("gtid_ignore_duplicates=1")
        script = scene.write("hook", HOOK, 0o755)
        self.api = Api(self.group, http={"host_add": scene.path("no.sock")}, alarms={"after": "1s"},
                       hooks=[{"name": at, "at": at, "run": f"{script} {at}"} for at in POINTS])

    def take(self) -> None:
        for part in (self._declare, self._lose_the_master, self._use_agents, self._repair, self._operate, self._look):
            part()

    def _note(self, name: str, ask: Callable[[], Any], seconds: float) -> Any:
        """'seconds': for how long it may be asked again, since managers take a moment to learn what has happened."""
        name = name.replace(self.scene.dir, "")
        assert name not in self.answers, name

        def lacks() -> list[str]:
            self.answers[name] = ask()
            return [f"{name}: {text}" for text in missing((self.released or {}).get(name), self.answers[name])]

        deadline = time.monotonic() + (0 if self.lacking else seconds)  # The test has failed: no need to wait again.
        while (lacking := lacks()) and time.monotonic() < deadline:
            time.sleep(0.2)
        self.lacking += lacking
        return next(iter(self.answers[name].values()), None)

    def _run(self, line: str) -> dict[str, Any]:
        """The exit code or the status is a key, so that another one is missed."""
        if line.startswith("/"):
            path, _, body = line.partition(" ")
            status, said = self.api.ask(self.group.managers[0], path, json.loads(body) if body else None)
            return {f"status {status}": said}
        code, out, _ = self.group.repeat_slow_switchover(
            lambda: self.group.regent("--json", *line.split(), check=False, seconds=90))
        try:
            said = [json.loads(one) for one in out.splitlines()] if line.startswith("events") else json.loads(out)
        except ValueError:
            said = None
        return {f"exit {code}": said}

    def _read(self, line: str, name: str = "") -> Any:
        return self._note(name or line, lambda: self._run(line), 15)

    def _change(self, line: str) -> Any:
        said = self._note(line, lambda: self._run(line), 0)
        if not {"exit 0", "status 200", "status 202"} & set(self.answers[line.replace(self.scene.dir, "")]):
            raise Failure(f"'{line}' has failed: {said}")
        return said

    def _wait_whole(self) -> None:
        """In its declared shape, so that Regent itself has no plan left that would be in the way of a command."""
        self.group.wait_cluster(lambda c: c["state"] == "ok" and not c["plan"] and c["lossless"]
                                and {c["master"], *c["ackers"]} == {"db1", "db2"}, "the cluster is whole", 60)

    def _declare(self) -> None:
        shop, east = self.cluster, self.east.master
        east.start()
        shop.start()
        shop.master.sql("GRANT SELECT ON *.* TO regent@'%'",
                        "GRANT SELECT, INSERT, DELETE, TRIGGER ON *.* TO 'regent-control'@'%'")
        east.wait_ready()
        shop.attach(east, shop.master, acker=False)
        shop.wait_caught_up(shop.master, [east])
        east.sql("STOP SLAVE", "RESET SLAVE ALL", "SET GLOBAL read_only=0")
        self.group.start()
        self._read(f"cluster check {shop.file('lossless')}")
        self._change(f"cluster add {shop.file('lossless')}")
        self._change(f"cluster add {self.east.file('async')}")
        self._wait_whole()
        self.group.wait_ok(east.name, 60, "east")
        channels = self.scene.write("channels.yaml", "cluster_timeout: 1h\n"
                                                     "channels: [{name: shop-east, from: shop, to: east}]\n")
        self._read(f"channel add {channels} --dry-run")
        self._change(f"channel add {channels}")
        self._change("limits set events=4096 servers=8")

    def _lose_the_master(self) -> None:
        """With a commit that only it has."""
        old, *replicas = self.cluster.servers
        old.sql("INSERT INTO shop.writes VALUES (1, 0, 'acknowledged')")
        self.cluster.wait_caught_up(old, replicas)
        self._read("failover shop --dry-run")
        with self.group.paused(), ThreadPoolExecutor(1) as pool:
            for replica in replicas:
                replica.sql("STOP SLAVE IO_THREAD")
            pool.submit(old.type, "INSERT INTO shop.writes VALUES (2, 0, 'unanswered')")
            wait_for("the commit waits", 10, lambda: int(old.status("Rpl_semi_sync_master_wait_sessions")) > 0)
            old.kill()
            for replica in replicas:
                replica.sql("START SLAVE IO_THREAD")
        self.wait_replaced()
        wait_for("an alarm of db1", 30, lambda: any(a["server"] == old.name for a in self._alarms()), 0.2)
        self._read("alarm list")
        self._read("/v1/alarm/list")
        self._read("status shop")
        self._note("metrics of an alarm", lambda: self._metrics(r'regent_alarm{.*cause="server".*"db1"'), 15)
        old.start()
        self._wait_whole()
        salvage = self._read("salvage list shop")["salvages"][0]["id"]
        self._read(f"salvage show {salvage}", "salvage show")
        plan = next(p for p in self._read("plan list shop")["plans"] if p["kind"] == "failover")["token"]
        self._read(f"plan show {plan}", "plan show")
        self._read(f"/v1/plan/show?token={plan}", "/v1/plan/show")

    def _alarms(self) -> Any:
        return self.api.ask(self.group.managers[0], "/v1/alarm/list")[1].get("alarms", [])

    def _use_agents(self) -> None:
        self.add_agents()
        self._change("backup take shop db3 --name monday")
        self._read("server rebuild shop db3 --dry-run")
        self._change("server restart shop db3")
        self._wait_whole()

    def _repair(self) -> None:
        self.cluster.server("db3").sql("UPDATE shop.writes SET server = 'other'", logged=False)
        self._note("verify", lambda: self._run("verify shop --table shop.writes"), 0)
        self._change("verify shop --table shop.writes --repair")
        self._wait_whole()

    def _operate(self) -> None:
        self._read("switchover shop --dry-run")
        self._read('/v1/switchover {"cluster": "shop", "dry_run": true}')
        self._change("switchover shop --to db1 --yes")
        self._wait_whole()
        self._read("maintenance on shop db3 --reason work --dry-run")
        self._change("maintenance on shop db3 --reason work --for 1h")
        self._read("status shop", "status in maintenance")
        self._change("maintenance off shop db3")
        self._change('/v1/note {"cluster": "shop", "text": "seen"}')
        self._wait_whole()

    def _look(self) -> None:
        self.group.wait_ok(self.east.master.name, 60, "east")
        hand_to(self.group, self.group.managers[0])  # It is asked first, and only a leader knows the others' versions.
        self.agents.wait_connected()
        wait_for("the agent lists its backup", 30, lambda: "monday" in self.group.regent("backup", "list")[1], 0.2)
        for line in READS.splitlines():
            self._read(line)
        self._note("metrics", lambda: self._metrics("(?!# HELP|regent_alarm{)"), 15)
        self._note("checks", self._checks, 15)
        for at in POINTS:
            wait_for(f"a hook has run at {at}", 15, lambda: tail(self.scene.path(f"hook.{at}")))
            self._note(f"hook at {at}", lambda: self._hook(at), 15)

    def _metrics(self, pattern: str) -> dict[str, Any]:
        """The type of each family, and each series, but for the labels that name the program."""
        text = self.api.plain(self.group.wait_leader(), "/metrics")[1]
        lines = [line if line.startswith("# TYPE") else line.rpartition(" ")[0] for line in text.splitlines()
                 if re.match(pattern, line)]
        return {re.sub(r'\b(version|manager)="[^"]*"', r"\1", line): None for line in lines}

    def _checks(self) -> dict[str, Any]:
        found, manager = {}, self.group.managers[0]
        for server in self.cluster.servers:
            for check in CHECKS:
                status, text = self.api.plain(manager, f"/{check}?cluster=shop&server={server.name}")
                found[f"/{check} of {server.name}: {status}"] = json.loads(text)
            reply = self.api.send(manager, "agent_check", f"shop/{server.name}/primary\n".encode())
            found[f"agent check of {server.name}: {reply.partition('#')[0].strip()}"] = None
        return found

    def _hook(self, at: str) -> dict[str, Any]:
        """A variable that had a value must still have one."""
        stdin, _, environment = tail(self.scene.path(f"hook.{at}"), 100).partition("\n")
        variables = re.findall(r"^(REGENT_\w+)=(.*)$", environment, re.M)
        return {"stdin": json.loads(stdin), "variables": {name: value or None for name, value in variables}}
