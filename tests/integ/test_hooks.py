"""Hooks run at their points, within their time, and once for a cause. regent-notify sends mails and webhooks."""
import base64
import http.server
import json
import os
import re
import socket
import ssl
import subprocess
import sys

import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.agents import is_alive
from jepsen.stage.cluster import Cluster
from jepsen.stage.managers import Group, pki_of
from jepsen.stage.scene import binary, wait_for
from receivers import Receiver, Smtp
from talk import Talk

NOTIFY = "regent-notify"


class Hooks:
    """Scripts that note each run, and then do what the file NAME.do says."""

    def __init__(self, group):
        self.group, self.scene, self.all = group, group.scene, []

    def add(self, name, at, **more):
        path = self.scene.path(name)
        self.scene.write(name, f"#!/bin/sh\ncat >>{path}.runs\nenv >{path}.env\nls /proc/self/fd >{path}.fds\n"
                               f"[ ! -e {path}.do ] || . {path}.do\n", 0o755)
        self.all.append({"name": name, "at": at, "run": path, **more})

    def configure(self, **other):
        for manager in self.group.managers:
            manager.write_config(hooks=json.dumps(self.all), **other)

    def let(self, name, script):
        os.rename(self.scene.write("do.new", script), self.scene.path(name + ".do"))

    def read(self, name):
        with open(self.scene.path(name), "a+") as f:
            f.seek(0)
            return f.read()

    def runs(self, name):
        return [json.loads(line) for line in self.read(name + ".runs").splitlines(True) if line.endswith("\n")]

    def wait(self, name, condition):
        return wait_for(lambda: f"a run of {name}; there are {self.runs(name)}", 40,
                        lambda: next(filter(condition, self.runs(name)), None))

    def wait_event(self, kind, words):
        wait_for(f"an event {kind}: {words}", 30,
                 lambda: any(e["kind"] == kind and words in e["text"] for e in self.group.events()), 0.2)


def test_hooks_around_a_failover(scene):
    stage = Stage(scene, servers_n=3)
    group, hooks = stage.group, Hooks(stage.group)
    hooks.add("slow", "pre-failover", timeout="3s", veto="always")
    hooks.add("powerless", "pre-failover")
    hooks.add("guard", "pre-failover", veto="automatic")
    hooks.add("dns", "post-failover", timeout="60s")
    hooks.all.append({"name": "gone", "at": "post-failover", "run": "/no/such/program"})
    hooks.configure(alarms="{after: 1s}")
    hooks.let("slow", f"sleep 600 & echo $! >>{scene.path('child')}; wait")
    hooks.let("powerless", "exit 1")
    hooks.let("guard", "yes | head -c 1000000; echo \"the other site's turn\" >&2; exit 1")
    hooks.let("dns", "sleep 600")
    internal = ",".join(f"db{i}.example.org" for i in range(100))
    for manager in group.managers:
        manager.variables.update(NO_PROXY=internal, no_proxy=internal * 3)
    assert "hook gone: cannot execute /no/such/program" in subprocess.run(
        [binary("regentd"), "--check", group.managers[0].config], capture_output=True, text=True).stderr
    stage.set_up()
    stage.write(10)
    stage.fault("kill")

    hooks.wait_event("hook.veto", "guard vetoes (exit code 1: the other site's turn)")
    hooks.wait_event("hook.failed", "slow has failed, which is no veto: killed after its timeout of 3s")
    hooks.wait_event("hook.failed", "powerless has failed, which is no veto: exit code 1")
    assert not is_alive(int(hooks.read("child").split()[0]))
    assert hooks.runs("guard")[0].items() >= {"cluster": "shop", "old_master": "db1", "candidate": "db2",
                                              "by_operator": False, "at": "pre-failover"}.items()
    wait_for("explain names the hook", 20,
             lambda: "guard vetoes" in json.loads(group.regent("--json", "explain", "shop")[1])["next"])
    assert "could fail over, but the pre-failover hook guard vetoes" in group.regent("status", check=False)[1]
    assert group.status_now()["epoch"] == 1 and not hooks.runs("dns")

    group.regent("failover", "shop", "--yes", seconds=60)
    hooks.wait_event("hook.veto", "an operator's command overrides it")
    first = hooks.wait("dns", bool)
    assert first.items() >= {"result": "done", "master": "db2", "master_port": stage.cluster.backup.port}.items()
    wait_for("the hook has begun", 10, lambda: hooks.read("dns.fds"))
    assert "REGENT_MASTER=db2\n" in hooks.read("dns.env") and "ASAN_OPTIONS" not in hooks.read("dns.env")
    assert f"NO_PROXY={internal}\n" in hooks.read("dns.env") and "no_proxy" not in hooks.read("dns.env")
    assert any(manager.lines("hook.variable.*no_proxy is longer") for manager in group.managers)
    assert hooks.read("dns.fds").split() == ["0", "1", "2", "3"]
    hooks.wait_event("hook.failed", "cannot execute /no/such/program")
    wait_for("that is an alarm", 20, lambda: "warning hook shop: A hook has failed" in group.regent("alarm", "list")[1])

    hooks.let("dns", "exit 75")  # The next leader runs what the last one has not finished, and retries.
    group.regent("member", "transfer")
    wait_for("the hook is retried", 20, lambda: len(hooks.runs("dns")) >= 3)
    hooks.let("dns", "exit 0")
    hooks.wait_event("hook.done", f"dns at post-failover of shop, for plan {first['plan']}")
    runs = hooks.runs("dns")
    assert runs[-1]["sender"] != first["sender"] and runs[-1]["plan"] == first["plan"]
    group.regent("member", "transfer")
    group.regent("note", "the next leader has looked at the plans")
    stage.write(50)
    assert hooks.runs("dns") == runs and stage.finish_under(stage.cluster.backup) == []
    group.stop()


@pytest.mark.mariadb_in_full
def test_hooks_around_a_switchover_and_a_veto_that_ends(scene):
    stage = Stage(scene, servers_n=3)
    group, hooks = stage.group, Hooks(stage.group)
    hooks.add("drain", "pre-switchover", veto="always", timeout="20s")
    hooks.add("undrain", "post-switchover")
    hooks.add("guard", "pre-failover", veto="always")
    hooks.configure()
    hooks.let("drain", "echo a backup runs; exit 1")
    hooks.let("guard", "exit 1")
    stage.set_up(timeout="3s")
    group.regent("switchover", "shop", "--dry-run")
    assert not hooks.runs("drain")
    code, _, err = group.regent("switchover", "shop", "--yes", check=False)
    assert code == 5 and "drain vetoes (exit code 1: a backup runs)" in err

    hooks.let("drain", "exit 0")
    lock = stage.cluster.master.connect(timeout=60).cursor()
    lock.execute("LOCK TABLES shop.writes WRITE")
    assert group.regent("switchover", "shop", "--yes", check=False, seconds=60)[0] == 5
    assert hooks.wait("undrain", bool).items() >= {"result": "failed", "master": "db1", "candidate": "db2"}.items()
    lock.connection.close()
    hooks.let("drain", "sleep 6")  # Longer than the command waits for a repair.
    group.regent("switchover", "shop", "--yes", seconds=60)
    assert hooks.wait("undrain", lambda run: run["result"] == "done")["master"] == "db2"
    assert len(hooks.runs("drain")) == 3

    group.wait_ok("db2")
    stage.cluster.backup.kill()
    hooks.wait_event("hook.veto", "guard vetoes")
    assert group.regent("failover", "shop", "--yes", check=False)[0] == 5
    hooks.let("guard", "exit 0")
    group.wait_cluster(lambda c: c["master"] != "db2", "the hook is asked again", 40)


@pytest.mark.mariadb_in_full
def test_alarm_comes_once_and_is_resolved(scene):
    stage = Stage(scene, servers_n=3)
    group, hooks, (db1, _, db3) = stage.group, Hooks(stage.group), stage.cluster.servers
    hooks.add("pager", "alarm")
    hooks.configure(alarms="{after: 3s}")
    stage.set_up(timeout="3s")

    def states(alarm):
        return [run["state"] for run in hooks.runs("pager") if run["id"] == alarm]

    def wait_states(alarm, *wanted):
        wait_for(lambda: f"{alarm}: {wanted}; the hook has {hooks.runs('pager')}", 40,
                 lambda: states(alarm) == list(wanted))
        if alarm.startswith("no_leader"):
            return
        # Else a leader that ends now may leave the run unrecorded, and the next one repeats it.
        index = max(e["index"] for e in group.events() if e["kind"].startswith("alarm.") and alarm in e["text"])
        hooks.wait_event("hook.done", f"for event {index}:")

    db3.kill()
    wait_states("server shop/db3", "raised")
    assert hooks.wait("pager", lambda run: run["server"] == "db3")["severity"] == "warning"
    leader = group.wait_leader()
    leader.stop()
    wait_states(f"manager {leader.name}", "raised")
    assert "warning server shop/db3: db3 is down" in group.regent("alarm", "list")[1]
    leader.start()
    db3.start()
    wait_states("server shop/db3", "raised", "resolved")
    wait_states(f"manager {leader.name}", "raised", "resolved")

    group.regent("cluster", "pause", "shop")
    wait_states("at_risk shop", "raised")
    before = len(hooks.runs("pager"))
    db1.kill()
    wait_states("no_writes shop", "raised")
    assert [run["severity"] for run in hooks.runs("pager")[before:]
            if run["cluster"] and run["state"] == "raised"] == ["critical"]  # None for the replicas.

    first, second, last = group.managers
    earlier = states("no_leader m3")  # Of an election on a loaded machine.
    first.stop()
    second.stop()
    wait_states("no_leader m3", *earlier, "raised")
    first.start()
    wait_states("no_leader m3", *earlier, "raised", "resolved")
    assert states("no_writes shop") == ["raised"]
    kinds = [e["kind"] for e in group.events() if not e["kind"].startswith(("alarm.", "hook."))]
    assert ("brake.refused", "brake.refused") not in zip(kinds, kinds[1:])  # An alarm does not make it news again.
    group.stop()


def raise_no_leader(scene):
    """Leaves the last of three managers alone, until its hook has sent the alarm."""
    group = Group(scene)
    hooks, (first, second, last) = Hooks(group), group.managers
    hooks.add("pager", "alarm")
    hooks.configure(alarms="{after: 3s}")
    group.start()

    def newest():
        return [run["state"] for run in hooks.runs("pager") if run["id"] == "no_leader m3"][-1:]

    first.stop()
    second.stop()
    wait_for("the alarm is sent", 40, lambda: newest() == ["raised"] and "event=hook.done" in last.log())
    return group, hooks, newest


@pytest.mark.only_in_full
@pytest.mark.mariadb
def test_no_leader_is_resolved_after_a_restart_and_a_failed_alarm_shows(scene):
    group, hooks, newest = raise_no_leader(scene)
    first, _, last = group.managers
    last.stop()
    for manager in group.managers:
        manager.start()
    wait_for("its end is sent", 40, lambda: newest() == ["resolved"])

    hooks.let("pager", "echo no route to the pager; exit 1")
    first.stop()
    hooks.wait_event("hook.failed", "no route")
    first.start()
    wait_for("status --check reports it", 40,
             lambda: "WARNING - managers: An alarm hook" in group.regent("status", "--check", check=False)[1])
    group.stop()


@pytest.mark.only_in_full
@pytest.mark.mariadb
def test_no_leader_is_raised_again_after_its_end_was_not_sent(scene):
    group, hooks, newest = raise_no_leader(scene)
    first, _, last = group.managers
    hooks.let("pager", "exit 1")
    first.start()
    wait_for("the hook fails for its end", 40, lambda: newest() == ["resolved"] and "event=hook.failed" in last.log())
    last.stop()
    first.stop()
    last.start()
    wait_for("the alarm is sent again", 40, lambda: newest() == ["raised"])
    last.stop()


@pytest.mark.only_in_full
@pytest.mark.mariadb
def test_full_queue_is_logged_and_the_manager_keeps_working(scene):
    group = Group(scene, managers_n=1)
    hooks = Hooks(group)
    for i in range(16):
        hooks.add(f"hung{i}", "alarm", timeout="5m")
        hooks.let(f"hung{i}", "sleep 600")
    hooks.configure(alarms="{after: 1s}")
    leader, cluster = group.start(), Cluster(scene)
    for i in range(33):  # Each is an alarm that is raised and resolved: 16 * 66 runs.
        servers = [(f"db{k}", f"127.0.0.1:{scene.ports.take()}", role) for k, role in enumerate(("master", "backup"))]
        group.regent("cluster", "add", cluster.file(name=f"c{i}", servers=servers, probe="5s", timeout="30s"))
    wait_for("all are raised", 60, lambda: sum(e["kind"] == "alarm.raised" for e in group.events()) == 33, 0.5)
    assert not leader.lines("hook.full")
    for i in range(33):
        group.regent("cluster", "remove", f"c{i}")
    wait_for("the queue is full", 60, lambda: leader.lines("hook.full .*1024 runs of hooks wait"))
    group.regent("note", "it still answers")
    group.stop()


def set_up_with(stage, hooks):
    hooks.configure(alarms="{after: 1s}")
    stage.set_up(durability="lossless", timeout="3s")
    stage.write(10)


@pytest.mark.mariadb_in_full
def test_a_hook_that_hangs_delays_no_other(scene):
    stage = Stage(scene, servers_n=2)
    hooks = Hooks(stage.group)
    hooks.add("mail", "alarm", timeout="5m")
    hooks.add("dns", "post-switchover")
    hooks.let("mail", "sleep 600")
    set_up_with(stage, hooks)
    for i in range(17):
        servers = [(f"db{k}", f"127.0.0.1:{scene.ports.take()}", role) for k, role in enumerate(("master", "backup"))]
        stage.group.regent("cluster", "add", stage.cluster.file(name=f"c{i}", servers=servers, probe="5s",
                                                                timeout="30s"))
    wait_for("16 mails hang", 60, lambda: len(hooks.runs("mail")) == 16)
    stage.group.regent("switchover", "shop", "--yes", seconds=60)
    hooks.wait("dns", lambda run: run["master"] == "db2")


@pytest.mark.mariadb_in_full
def test_one_program_at_two_points_ends_on_the_last_master(scene):
    stage = Stage(scene, servers_n=3)
    hooks = Hooks(stage.group)
    hooks.add("dns", "post-switchover", timeout="1m")
    hooks.all.append({**hooks.all[0], "name": "dns-unplanned", "at": "post-failover"})
    record = scene.write("record", "")
    hooks.let("dns", f'[ "$REGENT_AT" = post-failover ] || sleep 12\necho "$REGENT_MASTER" >{record}')
    set_up_with(stage, hooks)
    stage.group.regent("switchover", "shop", "--yes", seconds=60)
    stage.group.wait_ok("db2")
    stage.cluster.server("db2").kill()
    for at in "post-switchover", "post-failover":
        hooks.wait_event("hook.done", at)
    assert hooks.read("record").strip() == stage.group.status_now()["master"] != "db2"


@pytest.mark.mariadb_in_full
def test_a_hook_that_is_still_retried_shows_in_status(scene):
    stage = Stage(scene, servers_n=2)
    hooks = Hooks(stage.group)
    hooks.add("dns", "post-switchover")
    hooks.let("dns", "echo the provider is away; exit 75")
    set_up_with(stage, hooks)
    stage.group.regent("switchover", "shop", "--yes", seconds=60)
    stage.group.wait_cluster(lambda c: any("the provider is away" in p["what"] for p in c["problems"]), "a warning", 40)
    stage.group.wait_leader().kill()
    hooks.let("dns", "true")
    hooks.wait_event("hook.done", "dns")
    stage.group.wait_cluster(lambda c: not any("hook" in p["what"] for p in c["problems"]), "the warning ends")


@pytest.mark.only_in_full
def test_a_retried_hook_outlasts_the_removal_of_the_old_master(scene):
    stage = Stage(scene, servers_n=3)
    hooks = Hooks(stage.group)
    hooks.add("dns", "post-failover")
    hooks.let("dns", "exit 75")
    set_up_with(stage, hooks)
    stage.fault("kill")
    stage.wait_replaced()
    stage.group.regent("server", "remove", "shop", "db1", "--gone", "--yes", seconds=60)
    stage.group.wait_leader().kill()
    hooks.let("dns", "true")
    hooks.wait_event("hook.done", "dns")
    assert hooks.runs("dns")[-1]["master"] == "db2"


@pytest.mark.parametrize("script", ["#!/usr/bin/env bash\r\ntrue\r\n", "true\n", "#!/no/python\n", ""])
def test_check_finds_a_script_that_cannot_run(scene, script):
    manager = Group(scene, managers_n=1).managers[0]
    manager.write_config(hooks=json.dumps([{"name": "a", "at": "alarm", "run": scene.write("a", script, 0o755)}]))
    done = subprocess.run([binary("regentd"), "--check", manager.config], capture_output=True, text=True)
    assert done.returncode == 1 and "its first line must be #!" in done.stderr
    manager.write_config(hooks="")  # All are commented out.
    subprocess.run([binary("regentd"), "--check", manager.config], capture_output=True, check=True)


# --- regent-notify ---

class Submission(Smtp):
    """As a provider's port 587: TLS, then a login, then mails."""

    def answer(self, reply):
        line = self.rfile.readline()
        self.wfile.write(reply)
        return line

    def greet(self):
        super().greet()
        self.answer(b"250-test\r\n250 STARTTLS\r\n")
        self.answer(b"220 ready\r\n")
        try:
            self.request = self.server.tls.wrap_socket(self.request, server_side=True)
            self.setup()
            self.answer(b"250-test\r\n250 AUTH PLAIN\r\n")
            self.answer(b"334 \r\n")
            is_right = base64.b64decode(self.rfile.readline()) == b"\0regent@example.com\0p%40ss: word"
            self.wfile.write(b"235 welcome\r\n" if is_right else b"535 wrong password\r\n")
        except OSError:  # The client does not trust the certificate.
            return False
        return is_right


class Web(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        code = self.server.codes.pop(0) if self.server.codes else 200
        if code == 200:
            self.server.got.append((self.headers, body))
        self.send_response(code)
        self.end_headers()

    def log_message(self, *_):
        pass


HOSTILE = {"cluster": "shop\r\nBcc: x@example.com", "severity": "warning", "state": "raised", "server": "db3",
           "title": "replication stopped", "runbook": "replication-is-stopped",
           "text": "é\r\n.\r\nRCPT TO:<x@example.com>\n<!channel> @all ```" + "x" * 1200}


def notify(*words, message=HOSTILE):
    done = subprocess.run([binary(NOTIFY), *words], input=json.dumps(message), capture_output=True, text=True,
                          env={"no_proxy": "*"})
    return done.returncode, done.stderr


def test_mail_keeps_text_in_its_body(scene):
    smtp = Receiver(scene, Smtp, 451, 550)
    mail = ("mail", "--server", f"smtp://127.0.0.1:{smtp.port}", "--from", "regent@example.com", "--to")
    assert [notify(*mail, "dba@example.com")[0] for _ in range(3)] == [75, 1, 0]
    got, = smtp.got
    assert "Bcc" not in got and got["To"] == "dba@example.com"
    assert got["Subject"] == "[Regent] WARNING shop??Bcc: x@example.com/db3: replication stopped"
    assert "Runbook: docs/operate/runbook.md#replication-is-stopped" in got.get_body().get_content()
    assert HOSTILE["text"].replace("\r", "") in got.get_body().get_content().replace("\r", "")
    assert notify(*mail, "dba@example.com", "--critical")[0] == 0 and len(smtp.got) == 1
    smtp.server.codes += [250, 550]
    code, said = notify(*mail, "dba@example.com, left@example.com")
    assert code == 1 and "sent, but not to all: 550" in said and len(smtp.got) == 2
    smtp.server.codes += [550, 450]  # Both are refused, the second only for now, so a retry repeats no mail.
    assert notify(*mail, "left@example.com, dba@example.com")[0] == 75
    code, said = notify(*mail, "a@example.com", "--login-file", scene.write("login", "user:secret\n"))
    assert code == 1 and "STARTTLS" in said  # The password is not sent in the clear.
    assert notify(*mail, "a@example.com\r\nBcc: b@example.com")[0] == notify(*mail, "dba")[0] == 2
    smtp.close()
    assert notify(*mail, "a@example.com,b@example.com", "--test")[0] == 75


def test_mail_with_tls_and_login(scene):
    smtp, pki = Receiver(scene, Submission), pki_of(scene)
    smtp.server.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    smtp.server.tls.load_cert_chain(*pki.files("m1"))
    trust = ("--ca-file", os.path.join(pki.dir, "ca.crt"))

    def mail(password, *more):
        return notify("mail", "--server", f"smtp://127.0.0.1:{smtp.port}", "--from", "regent@example.com", "--to",
                      "dba@example.com", "--login-file", scene.write("login", f"regent@example.com:{password}\r\n"),
                      *more)

    code, said = mail("p%40ss: word")
    assert code == 1 and "certificate" in said
    code, said = mail("guess", *trust)
    assert code == 1 and "535 wrong password" in said and not smtp.got
    assert mail("p%40ss: word", *trust) == (0, "") and len(smtp.got) == 1


@pytest.mark.parametrize("code, ends_with", [(503, 75), (429, 75), (404, 1), (302, 1)])
def test_webhook(scene, code, ends_with):
    web = Receiver(scene, Web, code)
    words = ("webhook", "--url-file", scene.write("url", f"http://127.0.0.1:{web.port}/secret\r\n"))
    result, said = notify(*words)
    assert result == ends_with and str(code) in said and "secret" not in said
    assert notify(*words, "--header-file", scene.write("headers", "Authorization: Bearer t\n"))[0] == 0
    assert notify(*words, "--slack")[0] == 0
    (headers, body), (_, chat) = web.got
    assert (headers["Authorization"], body) == ("Bearer t", HOSTILE)
    assert "<!channel>" not in chat["text"] and "@all" not in chat["text"] and chat["text"].count("```") == 2
    assert notify("webhook", "--url", "file:///dev/null")[0] == notify(*words, message=[])[0] == 2


def test_the_time_for_a_receiver_can_be_set():
    with socket.create_server(("127.0.0.1", 0)) as mute:
        words = ("webhook", "--url", f"http://127.0.0.1:{mute.getsockname()[1]}/", "--timeout")
        code, said = notify(*words, "1")
    assert code == 75 and 900 < int(re.search(r"after (\d+) m", said)[1]) < 8000, said
    assert [notify(*words, wrong)[0] for wrong in ("0", "5s", "3601")] == [2, 2, 2]


def test_webhook_is_retried_and_its_alarm_outlasts_the_kept_events(scene):
    web, group = Receiver(scene, Web, 503, 503), Group(scene, has_priority=True)
    hooks = Hooks(group)
    hooks.all.append({"name": "chat", "at": "alarm",
                      "run": f"{binary(NOTIFY)} webhook --url http://127.0.0.1:{web.port}/?a=1&b=2"})
    hooks.configure(alarms="{after: 3s}")
    for manager in group.managers:
        manager.variables["no_proxy"] = "*"
    leader = group.start()
    lost = next(m for m in group.managers if m is not leader)
    lost.kill()

    def states():
        return [body["state"] for _, body in web.got if body["id"] == f"manager {lost.name}"]

    wait_for("the alarm arrives", 60, states)
    assert not web.server.codes
    talk = Talk.unix(group.wait_leader().socket)
    for _ in range(1100):
        talk.note("filler")
    talk.close()
    assert {e["kind"] for e in group.events()} >= {"alarm.open"}
    group.regent("member", "transfer")
    lost.start()
    wait_for("the next leader resolves it", 60, lambda: states()[1:])
    assert states() == ["raised", "resolved"]


@pytest.mark.only_in_full
def test_a_silent_name_server_leaves_time_to_ask_for_a_retry(scene):
    """In namespaces of its own, where port 53 is free. A hook is killed after 10 s."""
    resolver = scene.write("resolv.conf", "nameserver 127.0.0.1\noptions timeout:15\n")
    silent = ("import socket, subprocess, sys; s = socket.socket(type=socket.SOCK_DGRAM); s.bind(('127.0.0.1', 53)); "
              "sys.exit(subprocess.run(sys.argv[1:], timeout=10).returncode)")
    inside = f'ip link set lo up && mount --bind {resolver} /etc/resolv.conf && exec "$@"'
    unshare = ["unshare", "--net", "--mount", *([] if os.geteuid() == 0 else ["--map-root-user"])]
    if subprocess.run([*unshare, "true"]).returncode != 0:
        pytest.skip("it needs namespaces of its own")
    done = subprocess.run([*unshare, "sh", "-c", inside, "sh", sys.executable, "-c", silent, binary(NOTIFY), "webhook",
                           "--test", "--url", "http://chat.example/"],
                          capture_output=True, text=True, env={"PATH": os.environ["PATH"]})
    assert done.returncode == 75, done.stderr
