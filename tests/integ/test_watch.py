"""A cluster that another tool looks after is watched, handed over and given back, as docs/start/watch.md says."""
import json
import re
import shlex
import time
from pathlib import Path

import pytest
from browser_page import Page
from check_list import steps
from checked_api import Api, paths
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import ROOT, wait_for
from test_check import check
from test_dashboard import look, needs_browser
from test_hooks import Hooks
from test_traffic import lan  # noqa: F401

PAGE = Path(ROOT, "docs", "start/watch.md").read_text(encoding="utf-8")
ENTRY = re.compile(r"^[^\t\n]*\t+ *(\d+) ([A-Z][\w ]*)\t", re.M)
READS = re.compile(r"(SELECT|SHOW|ROLLBACK|BEGIN NOT ATOMIC|SET (SESSION|NAMES|ROLE NONE|@\w))")
CHANGES = re.compile(r"\b(INSERT|UPDATE|DELETE|REPLACE|(?<!SHOW )CREATE|ALTER|DROP|GRANT|KILL|FLUSH|START|STOP|RESET|"
                     r"CHANGE|INSTALL|PERSIST|EXECUTE|CALL|GLOBAL \w+ ?=|GLOBAL\.\w+ ?=)(?![\w(])", re.I)


def point(server, source, by_gtid=True):
    [end] = source.sql("SHOW MASTER STATUS")
    where = f"master_log_file='{end['File']}', master_log_pos={end['Position']}, {server.dialect.BY_FILE}"
    server.sql("STOP SLAVE", f"CHANGE MASTER TO master_host='127.0.0.1', master_port={source.port}, master_ssl=0,"
               " master_user='admin', master_password='adm1n', "
               + (server.dialect.BY_GTID.replace("slave_pos", "current_pos") if by_gtid else where), "START SLAVE")
    wait_for("it replicates", 30, lambda: server.slave()["Slave_IO_Running"] == "Yes")


class User:
    """Has three servers with their defaults and a general log, and types the commands of the page in their order."""

    def __init__(self, scene, by_gtid=True, logs_updates=True):
        self.stage = Stage(scene, servers_n=3)
        self.scene, self.group, self.cluster = scene, self.stage.group, self.stage.cluster
        self.commands = re.findall(r"^ {4,}regent (.*)$", PAGE, re.M)
        self.hooks = Hooks(self.group)
        for at in ("alarm", "pre-failover", "post-failover", "pre-switchover", "post-switchover"):
            self.hooks.add(at, at)
        self.api = Api(self.group, alarms={"after": "1s"}, hooks=self.hooks.all)
        scene.write("admin.cnf", "[client]\nuser=admin\npassword=adm1n\n", 0o600)
        for server in self.cluster.servers:
            config, settings = Path(server.config), server.dialect.worded(server.dialect.SETTINGS)
            config.write_text(config.read_text().replace(settings, settings.split("\n\n")[-1]))
            server.append_option(f"general_log=1\ngeneral_log_file={scene.path(server.name + '.general')}")
            server.append_option(f"log_slave_updates={int(logs_updates)}" if scene.flavour == "mariadb" else
                                 f"gtid_mode={'ON' if by_gtid else 'OFF'}\nenforce_gtid_consistency=ON")
            server.start()
        self.group.start()
        for server in self.cluster.servers:
            server.wait_ready()
            server.sql("CREATE USER admin@'%' IDENTIFIED BY 'adm1n'", "GRANT ALL ON *.* TO admin@'%' WITH GRANT OPTION",
                       logged=False)
        for server in self.cluster.servers[1:]:
            point(server, self.cluster.master, by_gtid)

    def regent(self, command, code=0):
        got, out, err = self.group.regent(*shlex.split(command), check=False, seconds=60)
        print(f"$ regent {command}\n{out}{err}")
        assert got == code, out + err
        return out + err

    def type(self, beginning, code=0):
        command = self.commands.pop(0).replace("10.0.0.1:3306", self.cluster.master.address)
        assert command.startswith(beginning)
        return self.regent(command, code)

    def watch(self):
        self.type("cluster check", 5)
        file = Path("shop.yaml")
        file.write_text(file.read_text().replace("/etc/regent/my.cnf", self.scene.path("accounts.cnf")))
        found = re.findall(r"name: (\S+), address: \W?([\d.:]+)", file.read_text())
        self.servers = {name: next(s for s in self.cluster.servers if s.address == at) for name, at in found}
        assert self.type("cluster accounts").count(": created") == 1
        self.log_starts = {s: len(self.log(s)) for s in self.cluster.servers}
        assert "does not protect it" in self.type("cluster add")
        assert "cluster shop: ok, only watched" in self.type("status")
        self.wait_watched("db1")

    def wait_watched(self, master):
        return self.group.wait_cluster(lambda c: c["master"] == master and c["state"] == "ok" and c["watch"] and
                                       c["verdict"] == "ok", f"it is watched under {master}", 40)

    def wait_opinion(self, **wanted):
        def find():
            self.seen = self.api.ask(self.group.wait_leader(), "/v1/cluster/opinions?cluster=shop")[1]
            return next((one for one in self.seen.get("incidents", []) if wanted.items() <= one.items()), None)

        return wait_for(lambda: f"{wanted} is among {self.seen}", 40, find, 0.2)

    def log(self, server):
        return Path(self.scene.path(server.name + ".general")).read_text(errors="replace")

    def changes(self):
        """What any session by TCP has sent besides reads. This test itself comes by the socket, as root."""
        found = []
        for server, start in self.log_starts.items():
            parts = ENTRY.split(re.sub(r"^(.*started with:|Tcp port: .*|Time\s+Id .*)\n", "", self.log(server)[start:],
                                       flags=re.M))
            users, probes_n = {}, 0
            for session, command, text in zip(parts[1::3], parts[2::3], parts[3::3]):
                if command == "Connect" and (login := re.match(r"([\w-]+)@", text)):
                    users[session] = login[1]
                if users.get(session, "root") == "root" or command in ("Connect", "Quit") or "Dump" in command:
                    continue
                probes_n += users[session] == "regent"
                text = re.sub(r"EXECUTE IMMEDIATE '([^']*)';", r"\1;", text)  # It is judged as any other statement.
                is_read = READS.match(text.strip()) and not CHANGES.search(re.sub("'[^']*'", "", text))
                if not is_read or users[session] not in ("regent", "admin"):  # Replicas log in as admin.
                    found.append((server.name, users[session], text))
            assert probes_n > 10
        return found


def assert_reports_tell_the_truth(user):
    status = user.group.wait_cluster(lambda c: c["watch"]["candidate"] == "db2", "db2 would take over")
    assert not status["lossless"] and not status["failover"]["possible"] and not status["ackers"]
    leader = user.group.wait_leader()
    for route in ("status", "explain"):
        assert user.api.ask(leader, f"/v1/{route}?cluster=shop")[0] == 200
    assert not any(action["possible"] for action in user.api.ask(leader, "/v1/actions?cluster=shop")[1]["actions"])
    metrics = user.api.plain(leader, "/metrics")[1]
    for name, value in (("watch_only", 1), ("writable", 1), ("lossless", 0), ("failover_possible", 0)):
        assert f'regent_cluster_{name}{{cluster="shop"}} {value}\n' in metrics
    code, text = user.api.plain(leader, "/primary?server=db1")
    assert code == 503 and "only watched" in text
    wait_for("whatif answers", 20, lambda: re.search("db2 takes over.*only watched", user.regent("whatif shop"), re.S))
    assert "with all its servers healthy" in user.regent("whatif shop.yaml")


def assert_acts_are_refused(user):
    for command in ("failover shop --yes --accept-loss", "switchover shop --dry-run", "verify shop",
                    "maintenance on db2 --for 1m --reason x", "cluster set shop max_connections=77 --yes",
                    "backup take shop", "cluster accounts shop --rotate"):
        assert "shop is only watched" in user.regent(command, 5)
    assert "only watched" in user.regent("verify-deployment shop", 1)
    assert "Leave --drop-schema out" in user.regent("cluster remove shop --drop-schema", 1)
    assert "stays watched: correct" in user.regent("cluster manage shop --credentials admin.cnf", 5)
    for options in ("--anyway", "--anyway --confirm"):
        assert "lacks Regent's other accounts" in user.regent(f"cluster manage shop {options}", 5)
    assert "is not checked" in user.regent("cluster manage shop --credentials missing.cnf", 1)


def hand_over(user, is_one_command):
    for step in steps(user.type("cluster manage shop --dry-run", 5)):
        user.servers[step.server].type(*filter(None, [step.sql]))
        user.servers[step.server].append_option(step.option)
    if is_one_command:
        said = user.type("cluster manage")
        assert "a failover needs no command" in said and "regent cluster confirm" not in said
    else:
        assert "regent cluster confirm shop" in user.regent(user.commands.pop(0).replace(" --confirm", ""))
        user.regent("cluster confirm shop")
    user.group.wait_cluster(lambda c: c["lossless"] and (c["failover"] or {}).get("possible") and c["state"] == "ok",
                            "it is protected", 60)
    assert "watched" not in user.type("status")
    assert "managed already" in user.regent("cluster manage shop", 1)


@pytest.mark.only_in_full
@pytest.mark.also_on_8_0
@pytest.mark.parametrize("is_one_command", [True, False])
def test_the_page(scene, monkeypatch, is_one_command):
    monkeypatch.chdir(scene.dir)
    user = User(scene)
    began = time.monotonic()
    user.watch()
    watched_s = time.monotonic() - began
    assert_reports_tell_the_truth(user)
    assert_acts_are_refused(user)
    db1, db2, db3 = user.servers.values()
    db1.kill()
    user.wait_opinion(choice="promote", candidate="db2", successor=None)
    assert "only watches" in user.hooks.wait("alarm", lambda run: run["cause"] == "no_writes")["text"]
    db3.sql("STOP SLAVE", "RESET SLAVE ALL")
    point(db2, db3)
    db1.start()
    user.wait_opinion(choice="promote", candidate="db2", successor="db3")
    assert re.search("promote db2 after .*is the backup master.*db3 was the master", user.type("cluster opin"), re.S)
    db1.wait_ready()
    user.group.wait_cluster(lambda c: "neither the master nor a replica" in str(c["problems"]), "db1 is named")
    point(db1, db3)
    user.wait_watched("db3")
    assert user.changes() == [] and not any(s.has_schema("regent") for s in (db1, db2, db3))
    assert [hook["name"] for hook in user.hooks.all if user.hooks.runs(hook["name"])] == ["alarm"]
    hand_over(user, is_one_command)
    protected_s = time.monotonic() - began
    print(f"watched after {watched_s:.1f} s, protected after {protected_s:.1f} s")
    assert watched_s < 120 and protected_s < 300
    assert user.group.status_now()["master"] == "db3" and user.changes()
    user.type("cluster remove")
    user.type("cluster add")
    user.wait_watched("db3")
    assert not user.commands


@pytest.mark.both_in_full
def test_a_chain_by_file_and_position(scene, monkeypatch):
    monkeypatch.chdir(scene.dir)
    user = User(scene, by_gtid=False)
    db1, db2, db3 = user.cluster.servers
    point(db3, db2, by_gtid=False)
    user.watch()
    scene.write("state.json", user.regent("state export"))
    assert json.loads(Path("state.json").read_text())["regent_state"] == 2  # No release imports that.
    assert "no longer watched" in user.regent("cluster remove shop")
    user.regent("state import state.json")
    user.wait_watched("db1")
    db1.freeze()
    why = user.wait_opinion(verdict="silent", choice="promote" if scene.flavour == "mariadb" else "refuse")["why"]
    assert "rare heartbeats" in why
    assert ("not db3: it does not replicate directly" if scene.flavour == "mariadb" else "gtid_mode") in why
    user.group.wait_leader().kill()
    db1.thaw()
    user.wait_opinion(verdict="silent", successor="db1")
    db1.sql("SET GLOBAL read_only = 1")
    user.wait_opinion(verdict="closed", choice="keep")
    db2.sql("STOP SLAVE", "RESET SLAVE ALL")
    point(db1, db2, by_gtid=False)
    user.wait_opinion(verdict="closed", choice="keep", successor="db2")
    user.wait_watched("db2")
    user.type("cluster opinions")
    assert user.changes() == []


@pytest.mark.mariadb_in_full
def test_replicas_that_log_no_updates_as_under_mha(scene, monkeypatch):
    monkeypatch.chdir(scene.dir)
    user = User(scene, by_gtid=False, logs_updates=False)
    user.watch()
    assert "log_slave_updates" in user.regent("cluster manage shop --credentials admin.cnf", 5)
    user.servers["db1"].kill()
    user.wait_opinion(choice="promote", candidate="db2")


@pytest.mark.mariadb_in_full
def test_a_pair_that_replicates_past_the_master_is_not_ok(scene, monkeypatch):
    monkeypatch.chdir(scene.dir)
    user = User(scene)
    user.watch()
    db1, db2, db3 = user.servers.values()
    point(db3, db2)
    point(db2, db3)
    db1.sql("CREATE DATABASE only_on_the_master")
    status = user.group.wait_cluster(lambda c: c["state"] == "degraded" and "db2 replicates in a circle" in
                                     str(c["problems"]) and "db3 replicates in a circle" in str(c["problems"]),
                                     "the circle is named", 15)
    assert status["master"] == "db1"
    point(db2, db1)
    point(db1, db2)  # A circle with the master in it is common.
    user.wait_watched("db1")


@pytest.mark.mariadb_in_full
def test_each_change_of_the_api_says_that_the_cluster_is_only_watched(scene, monkeypatch):
    monkeypatch.chdir(scene.dir)
    user = User(scene)
    user.watch()
    leader, wrong = user.group.wait_leader(), {}
    values = {"cluster": "shop", "server": "db2", "reason": "x", "name": "db9", "backup": "monday",
              "address": user.servers["db2"].address}
    for path, methods in paths().items():
        if "post" not in methods or path in ("/v1/cluster/manage", "/v1/host/add"):
            continue
        schema = methods["post"]["requestBody"]["content"]["application/json"]["schema"]
        if "cluster" not in schema.get("required", ()):
            continue
        for more in ({}, {"dry_run": True}) if "dry_run" in schema["properties"] else ({},):
            status, said = user.api.ask(leader, path, {key: values[key] for key in schema["required"]} | more)
            if status != 409 or "shop is only watched" not in said["error"]:
                wrong[path, bool(more)] = status, said
    assert not wrong
    assert user.changes() == []


@pytest.mark.both_in_full
def test_the_account_of_the_probes_finds_replicas_or_warns(lan):  # noqa: F811
    db1, db2, db3 = lan.cluster.servers
    db2.port, db2.address = db1.port, f"{db2.host}:{db1.port}"
    db2.append_option(f"port={db2.port}\nreport_port={db2.port}")
    lan.cluster.start()
    own = lan.cluster.defaults_file
    _, out, err = check("--json", "cluster", "check", db1.address, "--credentials", own)
    assert [s["address"] for s in json.loads(out)["servers"]] == [db1.address, db2.address]
    assert "some may be missing" in err and db3.host in err


@needs_browser
@pytest.mark.mariadb_in_full
def test_the_dashboard_with_agents_and_the_semi_sync_of_others(scene):
    stage = Stage(scene, servers_n=3)
    group, (db1, db2, _) = stage.group, stage.cluster.servers
    api = Api(group, alarms={"after": "1s"}, hooks=[{"name": "alarm", "at": "alarm", "run": "/bin/true"}])
    stage.cluster.start()
    group.start()
    group.regent("cluster", "add", stage.cluster.file(), "--watch-only")
    stage.add_agents()
    page = Page(scene)
    page.log_in(api.url(group.wait_leader()), "viewer")
    page.see("Only watched: Regent does not fail over")
    page.visit("/clusters/shop")
    page.see("If Regent managed it: db2 would take over")
    stage.write(5)
    db2.sql("STOP SLAVE IO_THREAD")
    group.wait_cluster(lambda c: c["state"] == "stalled", "commits wait")
    db2.sql("START SLAVE")
    group.wait_cluster(lambda c: c["state"] == "ok" and c["watch"]["candidate"], "they flow again")
    db1.kill()
    page.see("would have begun to promote")
    look(page, "watched")
    page.visit("/incidents")
    page.see("which is only watched, has its incidents")
    page.see("not known", "td")
    assert not db1.is_running() and not stage.cluster.writable()
    assert not [e for e in group.events() if e["kind"].startswith(("job.", "plan."))]
