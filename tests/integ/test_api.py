"""The HTTP API, the checks and the metrics, as other programs meet them."""
import glob
import json
import os
import re
import socket
import ssl
import subprocess

import jsonschema
import pytest
import yaml
from checked_api import Api, faults
from host_add_socket import HostAddSocket
from jepsen.nemesis.faults import Stage
from jepsen.stage import packaged, pki
from jepsen.stage.managers import Group
from jepsen.stage.scene import ROOT, binary, wait_for
from talk import FORWARDED, Talk

OPENAPI_SCHEMA = "/usr/share/openapi-specification/schemas/v3.0/schema.*"  # JSON in Debian 12, YAML in 13.
# The commands that the API does not have. They need files or servers beside `regent`, show secrets or rows, or repeat
# another command.
NOT_IN_API = ("topology|token |member (add|replace|set-address)|cluster (check|import|accounts|remove)|init|pki |"
              "log |(backup|cluster|server) list|(?!accept)\\w+-\\w+$|ring status|channel (check|show|seed|replace)|"
              "salvage (show|export)|verification show|state |recover|demo|version|deploy|upgrade|help|api token")


def regent(*words):
    return subprocess.run([binary("regent"), *words], capture_output=True, text=True, check=True).stdout


def promtool(*words, **more):
    done = subprocess.run([*packaged.command("promtool", "promtool", "prometheus"), *words], capture_output=True,
                          text=True, **more)
    assert done.returncode == 0, done.stdout + done.stderr


def sides(group):
    """The leader, and a follower."""
    leader = group.wait_leader()
    return leader, next(m for m in group.running() if m is not leader)


def next_message(stream):
    message = {}
    while (line := stream.readline().decode()) != "\n" or not message:
        assert line, "the stream has ended"
        key, _, value = line.rstrip("\n").partition(": ")
        if value:
            message[key] = json.loads(value) if key == "data" else value
    return message


def next_note(stream):
    while (message := next_message(stream))["data"].get("kind") != "note":
        pass
    return message


@pytest.fixture
def api(scene):
    """Of managers without a cluster."""
    group = Group(scene, tls=True, has_priority=True)
    ca = os.path.join(group.pki.dir, "ca.crt")
    made = Api(group, http={"client_ca": ca, "client_crl": os.path.join(group.pki.dir, "crl.pem")})
    group.start()
    yield made
    group.stop()


def test_openapi_is_valid_and_has_each_command():
    with open(os.path.join(ROOT, "docs", "openapi.yaml")) as f, open(min(glob.glob(OPENAPI_SCHEMA))) as schema:
        text = f.read()
        assert text == regent("--openapi"), "run `make docs`"
        jsonschema.validate(yaml.safe_load(text), yaml.safe_load(schema))
    with open(os.path.join(ROOT, "proto", "operations.h")) as f:
        rows = re.findall(r'^(?:COMMAND\(|RENAMED\("([^"]+)", )\S+ "([^"]+)"', f.read(), re.M)
    commands = [words for names in rows for words in names if words]
    offered = {path.removeprefix("/v1/").replace("/", " ").strip() for path in yaml.safe_load(text)["paths"]}
    others = {"throttle"}
    assert offered == {words for words in commands if not re.match(NOT_IN_API, words)} | others


def test_answer_that_differs_from_its_schema_is_found():
    good = {"user": "anna", "role": "admin", "manager": "m1"}
    assert faults("/v1/whoami", 200, good) == []
    for wrong in (good | {"user": 7}, good | {"user": None}, good | {"more": ""}, {"user": "anna"}):
        assert faults("/v1/whoami", 200, wrong), wrong


def test_each_path_has_its_role_method_and_parameters(api):
    follower = sides(api.group)[1]
    below = {"viewer": None, "operator": "viewer", "admin": "operator"}
    paths = yaml.safe_load(regent("--openapi"))["paths"]
    assert [operation["security"] for operation in paths.pop("/throttle").values()] == [[], []]
    assert api.ask(follower, "/throttle?cluster=none", None, None)[0] == 404  # It alone needs no login.
    for path, methods in paths.items():
        (method, operation), = methods.items()
        role, body = operation["x-role"], {} if method == "post" else None
        assert api.ask(follower, path, body, below[role])[0] == (403 if below[role] else 401), path
        assert api.ask(follower, path, None if method == "post" else {})[0] == 405, path
        status, said = api.ask(follower, path, {"dryrun": True}, role) if method == "post" else \
            api.ask(follower, path + "?dryrun=true", None, role)
        schema = operation.get("requestBody", {}).get("content", {}).get("application/json", {}).get("schema", {})
        names = [*schema.get("properties", ())] or [p["name"] for p in operation.get("parameters", ())]
        assert status == 400 and said["error"].endswith("it takes " + (", ".join(names) or "none")), (path, said)


def test_configure_needs_no_leader_and_no_key(api):
    first, *others = api.group.running()
    for manager in others:
        manager.stop()
    with open(os.path.join(ROOT, "docs", "answers.yaml.example")) as f:
        answers = f.read()
    status, made = api.ask(first, "/v1/configure", {"file": answers}, "operator", Idempotency_Key=None)
    assert (status, made["name"], made["files"][0]["name"]) == (200, "shop-deployment", "README.txt")
    status, said = api.ask(first, "/v1/configure", {"file": answers.replace("16GB", "x" + "ü" * 40)})
    assert (status, said["line"]) == (400, 6) and said["error"].startswith("answers:6: memory is")
    assert said["error"] == "answers:6: " + said["reason"] and said["code"] == "bad_request"
    for wrong in (7, "", "#" * 70_000):
        assert api.ask(first, "/v1/configure", {"file": wrong})[0] == 400


def test_host_add_service_runs_only_its_command_and_not_for_ever(scene):
    service = HostAddSocket(scene)
    service.switch_on()
    for wrong in (b"", b"add shop\n", b"remove shop db5\n", b"add shop db5", b"add shop db5\nadd shop db6\n",
                  b"add shop db5 --dir /tmp\n", b"add shop --ssh=db5\n", b"add --json db5\n", b"add shop db5\0x\n",
                  b"add shop db5=127.0.0.1\n", b"add shop a;b\n", b"add shop " + b"a" * 2000 + b"\n"):
        said, code = service.ask(wrong)
        assert code == 2 and said.startswith("regent-host-add: "), wrong
    assert service.calls() == []
    assert service.ask(b"check shop full=fd00::5\n") == ("[ 0 done,  5 left] preflight\n"
                                                         "    full: it has <b>data</b>???\n", 5)
    assert service.calls() == ["host add full=fd00::5 --cluster shop --dry-run"]
    service.limit_s = 2
    said, code = service.ask(b"add shop stuck=10.0.0.5\n")
    assert code == 1 and "ended after 2 s" in said
    with open(scene.path("host-add.child")) as f:
        child = f.read().strip()
    wait_for("its child is gone, too", 10, lambda: not os.path.exists(f"/proc/{child}/cwd"))


def test_host_is_added_once_and_outlasts_the_manager(scene):
    service, group = HostAddSocket(scene), Group(scene, tls=True)
    api = Api(group, http={"host_add": service.path})
    group.start()
    first, second, _ = group.managers

    def add(manager, host, key="k"):
        return api.ask(manager, "/v1/host/add", {"cluster": "shop", "host": host}, Idempotency_Key=key)

    def ended(manager):
        return wait_for("the run ends", 30, lambda: (run := api.ask(manager, "/v1/host/progress")[1]["run"])["state"]
                        != "running" and run)

    assert add(first, "db5=10.0.0.5") == (409, {"error": "regent-host-add.socket is off on the host of this manager",
                                                "code": "failed"})
    service.switch_on()
    assert add(first, "db5=10.0.0.5", None)[0] == add(first, "db5\nadd shop db6")[0] == add(first, "10.0.0.5")[0] == 400
    assert add(first, "loud=10.0.0.5")[0] == 202
    run = ended(first)
    assert run["exit_code"] == 0 and run["cut"] and len(run["output"]) <= 32768 and run["output"].endswith("\n30000\n")

    status, begun = add(first, "db5=10.0.0.5")
    assert status == 202 and add(first, "db5=10.0.0.5")[1]["run"]["id"] == begun["run"]["id"]
    status, said = add(first, "db6=10.0.0.6")
    assert (status, said["code"]) == (409, "busy")
    assert first.lines('api.change user=admin command="host add" cluster="shop" host="db5=10.0.0.5"')
    wait_for("the command runs", 30, lambda: len(service.calls()) == 2)
    run = wait_for("a step is done", 30,
                   lambda: (now := api.ask(first, "/v1/host/progress")[1]["run"])["steps_done"] == 1 and now)
    assert run["steps_total"] == 6 and run["output"].endswith("install\n")
    first.stop()
    assert add(second, "db6=10.0.0.6")[0] == 202
    run = ended(second)
    assert run["exit_code"] == 5 and "another host is being added" in run["output"]
    service.let_end()
    wait_for("the command ends", 30, lambda: service.calls()[1:] == ["host add db5=10.0.0.5 --cluster shop", "ended"])
    group.stop()


def test_logins(api):
    leader, follower = sides(api.group)
    assert api.ask(follower, "/v1/status", role="nobody") == (401, {"error": "no user has this token",
                                                                    "code": "unauthorized"})
    for path, code in (("host/progress", "forbidden"), ("nothing", "not_found"), ("status?x=1", "bad_request"),
                       ("events?cluster=x", "no_cluster")):
        assert api.ask(follower, f"/v1/{path}", role="viewer")[1]["code"] == code
    assert api.plain(follower, "/v1/status")[0] == 404
    assert api.ask(follower, "/readiness", role=None)[0] == 200 and api.ask(follower, "/metrics", role=None)[0] == 401

    def by_certificate():
        context = ssl.create_default_context(cafile=os.path.join(api.group.pki.dir, "ca.crt"))
        context.load_cert_chain(*api.group.pki.files("operator"))
        connection = api.connect(follower, context)
        try:
            connection.request("GET", "/v1/status")
            return connection.getresponse().status
        except OSError:
            return "refused"

    assert by_certificate() == 401
    made = json.loads(regent("--json", "api", "token", "anna", "viewer"))
    stream = api.stream(follower)
    api.write_users(("admin",), "  - {name: op, role: viewer, certificate: operator}\n"
                                f"  - {{name: anna, role: viewer, token_sha256: {made['token_sha256']}}}\n")
    wait_for("the new users count", 10, lambda: by_certificate() == 200)
    assert api.ask(follower, "/v1/status", role=None, Authorization=f"bearer {made['token']}")[0] == 200
    assert api.ask(follower, "/v1/status", role="viewer")[0] == 401
    with pytest.raises(Exception, match="IncompleteRead"):  # The stream of a user that is gone ends.
        stream.read()

    api.scene.write("users.yaml", "users:\n  - {name: anna, role: root}\n")
    wait_for("the wrong file is logged", 10, lambda: follower.lines("api.users .*users.yaml:2: .*stay in force"))
    assert by_certificate() == 200
    api.group.pki.issue("operator", "other")
    api.group.pki.revoke("operator")
    wait_for("the revoked certificate is refused", 10, lambda: by_certificate() == "refused")
    api.scene.write("users.yaml", "users:\n")
    wait_for("the last user is gone", 10, lambda: api.ask(leader, "/v1/status")[0] == 401)


def test_only_a_member_may_forward(api):
    leader, follower = sides(api.group)
    api.group.pki.issue("manager", "m9", "--id", "9")
    for name, code in ((follower.name, 0), ("m9", 5)):
        with pki.connect(leader.address, api.group.pki.files(name), pki.CLIENT) as stream:
            assert Talk(stream).ask("status", frame=FORWARDED)[0] == code


def test_change_is_done_once_and_stream_outlasts_the_leader(api):
    leader, follower = sides(api.group)
    text = 'first\n\ndata: {"kind": "note"}\r\nSet-Cookie: <b>ü</b>'
    stream = api.stream(follower)
    assert stream.getheader("Content-Type") == "text/event-stream"
    assert next_message(stream) == {"event": "leader", "data": {"leader": leader.name}}
    status, first = api.ask(follower, "/v1/note", {"text": text}, "operator", Idempotency_Key="k")
    assert (status, first["repeated"]) == (200, False)
    seen = next_note(stream)
    assert seen["data"] == api.group.events()[-1] and seen["data"]["text"] == text

    leader.kill()
    leader.process.wait()
    status, again = api.ask(follower, "/v1/note", {"text": text}, "operator", Idempotency_Key="k")
    assert (status, again) == (200, {**first, "repeated": True})
    assert not api.ask(follower, "/v1/note", {"text": "second"}, "operator", Idempotency_Key="k")[1]["repeated"]
    assert next_note(stream)["data"]["text"] == "second"
    other = next(m for m in api.group.running() if m is not follower)
    assert next_note(api.stream(other, Last_Event_ID=seen["id"]))["data"]["text"] == "second"
    assert next_note(api.stream(other, "?since=0"))["data"]["text"] == text
    assert api.ask(other, "/v1/events?follow=false")[1]["events"] == api.group.events()
    assert follower.lines('event=api.change user=operator command="note" .*status=200')

    other.stop()
    wait_for("the last manager has no leader", 15, lambda: api.plain(follower, "/readiness")[0] == 503)
    status, said = api.ask(follower, "/v1/note", {"text": "third"})
    assert status == 503 and "nothing was done" in said["error"]
    status, said = api.ask(follower, "/v1/status")
    assert (status, said["stale"]) == (503, True)


def test_wrong_requests_get_their_cause(api):
    leader, follower = sides(api.group)
    for body, headers, status, words in [
            ({"text": "x"}, {"Idempotency_Key": None}, 400, "wants the header Idempotency-Key"),
            ({"text": "x"}, {"Content_Type": "text/plain"}, 415, "application/json"),
            (b"{text: x}", {}, 400, "no JSON object"), (b'{"text": "a", "text": "b"}', {}, 400, "duplicate"),
            (b'{"text": "a\\u0000b"}', {}, 400, "no JSON object"), (b"[" * 5000, {}, 400, "no JSON object"),
            ({}, {}, 400, 'wants the parameter "text"'), ({"text": 7}, {}, 400, '"text" wants a text'),
            ({"text": "x" * 256}, {}, 400, "at most 255 bytes"), ({"text": "x", "cluster": ""}, {}, 400, "a name"),
            ({"text": "x", "cluster": "shop"}, {}, 404, 'no cluster "shop"'),
            ({"text": "x" * 200000}, {}, 413, "128 KiB"), ({"text": "x"}, {"Idempotency_Key": "k" * 600}, 431, "511")]:
        got, said = api.ask(follower, "/v1/note", body, **headers)
        assert got == status and words in said["error"], (body, said)
    assert "file:2: " in api.ask(follower, "/v1/cluster/add", {"file": "cluster: a\nflavur: mysql\n"})[1]["error"]
    assert api.ask(follower, "/v1/status?cluster=%zz")[0] == api.ask(follower, "/v1/status?cluster=%ff")[0] == 400
    assert api.ask(follower, "/v1/status?" + "x" * 3000)[0] == 414
    assert api.ask(follower, "/v1/events?cluster=none")[0] == api.ask(follower, "/v2/status")[0] == 404
    assert "400 Bad Request" in api.send(follower, "plain", b"\x00\xff\r\n\r\n")
    assert api.send(follower, "plain", b"GET /liveness HTTP/1.1\r\n\r\n" * 50).count("HTTP/1.1 200") == 1
    assert api.send(follower, "plain", b"HEAD /liveness HTTP/1.0\r\n\r\n").endswith("\r\n\r\n")
    assert api.send(follower, "agent_check", b"db1\n").startswith("down #agent-send wants CLUSTER/SERVER")
    assert "like 10s" in api.plain(follower, "/replica?server=db1&lag=16MB")[1]
    assert not [e for e in api.group.events() if e["kind"] == "note"]

    streams = [api.stream(leader) for _ in range(129)]
    assert [s.status for s in streams] == [200] * 128 + [429]
    crowd = [socket.create_connection(("127.0.0.1", api.ports[follower.name]["listen"])) for _ in range(140)]
    assert api.plain(follower, "/readiness")[0] == 200
    for s in crowd:
        s.close()


def test_refusals_have_their_codes(api):
    servers = [{"name": name, "address": f"127.0.0.1:{api.scene.ports.take()}", "role": role}
               for name, role in (("db1", "master"), ("db2", "backup"))]
    file = json.dumps({"cluster": "shop", "flavour": "mariadb", "servers": servers,
                       "credentials": {"defaults_file": str(api.scene.path("none.cnf"))}})
    status, said = api.ask(sides(api.group)[0], "/v1/cluster/add", {"file": file})
    assert status == 200, said
    for manager in sides(api.group):
        for path, body, expected in [
                ("explain?cluster=none", None, (404, "no_cluster")),
                ("ack", {"cluster": "none"}, (404, "no_cluster")),
                ("channel/add", {"file": "channels: [{name: c, from: none, to: shop}]"}, (404, "no_cluster")),
                ("history?cluster=shop&server=db9", None, (404, "no_server")),
                ("maintenance/off", {"cluster": "shop", "server": "db9"}, (404, "no_server")),
                ("plan/abort", {"token": 9999}, (404, "no_plan")),
                ("member/promote", {"member": "m9"}, (404, "no_member")),
                ("channel/remove", {"channel": "none"}, (422, "not_found")),
                ("cluster/add", {"file": file}, (422, "exists")),
                ("server/move", {"cluster": "shop", "server": "db2", "address": "no plan 1"}, (422, "failed")),
                ("switchover", {"cluster": "shop", "epoch": 99}, (409, "stale"))]:
            status, said = api.ask(manager, f"/v1/{path}", body)
            assert (status, said["code"]) == expected, (path, said)
    said = json.loads(api.group.regent("--json", "maintenance", "off", "shop", "db9", check=False)[1])
    assert said["code"] == "no_server" and "db9" in said["error"]


def test_wrong_files_end_the_start_with_their_cause(scene):
    group = Group(scene, managers_n=1, tls=True)
    api, manager = Api(group), group.managers[0]
    manager.bootstrap()
    taken = socket.create_server(("127.0.0.1", 0))
    listen = {"listen": f"127.0.0.1:{scene.ports.take()}", "users": api.users}
    for http, words in [({**listen, "users": "/no/users.yaml"}, "http.users: .*/no/users.yaml"),
                        ({**listen, "cert": api.users, "key": api.users}, "is not a certificate in PEM"),
                        ({**listen, "cert": group.pki.files("m1")[0], "key": group.pki.files("operator")[1]},
                         "is not the key of that certificate"),
                        ({"listen": listen["listen"]}, '"http.users" is missing'),
                        ({**listen, "listen": "0.0.0.0:7403", "insecure_loopback": True}, "only with a loopback"),
                        ({**listen, "client_ca": api.users, "insecure_loopback": True}, "without http.cert and"),
                        ({"plain": f"127.0.0.1:{taken.getsockname()[1]}"}, "http.plain: .*already in use")]:
        manager.write_config(http=json.dumps(http))
        code, said = manager.run()
        assert code == 1 and re.search(words, said), said
    manager.write_config(tls=None, insecure_loopback="true", http=json.dumps({**listen, "listen": "192.0.2.1:7403"}))
    assert "tokens must not cross a network" in manager.run()[1]


def without_ages(value):
    if isinstance(value, dict):
        return {k: without_ages(v) for k, v in value.items() if k not in ("index", "contact_ms", "match_index", "lag",
                                                                          "evidence", "next", "round_trip_ms",
                                                                          "election_ms")}
    return [without_ages(v) for v in value] if isinstance(value, list) else value


def metrics_of(api, manager):
    status, text = api.plain(manager, "/metrics")
    assert status == 200
    return text, {name: float(value) for name, value in re.findall(r"^(\w\S*) (\S+)$", text, re.M)}


def wait_checks(api, path, *names):
    def passing():
        return {(m.name, s) for m in api.group.running() for s in ("db1", "db2", "db3")
                if api.plain(m, f"{path}server={s}", "OPTIONS")[0] == 200}

    wait_for(lambda: f"{path} passes for {names}, not {passing()}", 20,
             lambda: passing() == {(m.name, s) for m in api.group.running() for s in names})


def move(api, manager, path, body):
    return api.group.repeat_slow_switchover(lambda: api.ask(manager, path, body, "operator"))


@pytest.mark.both_in_full
def test_cluster_is_run_by_the_api(scene):
    stage = Stage(scene, servers_n=3)
    api, group, (db1, db2, _) = Api(stage.group), stage.group, stage.cluster.servers
    group.has_priority = True
    stage.cluster.start()
    group.start()
    leader, follower = sides(group)
    with open(stage.cluster.file(timeout="3s")) as f:
        file = {"file": f.read()}
    assert api.ask(follower, "/v1/whatif/file", file)[1]["clusters"][0]["cases"][0]["master"] == "db2"
    assert api.ask(follower, "/v1/cluster/add", file)[0] == 200
    assert api.ask(follower, "/v1/cluster/confirm", {"cluster": "shop"})[0] == 200
    group.wait_ok("db1")
    for path, words in [("status", ()), ("explain?cluster=shop", ("shop",)), ("plan/list", ()), ("member/list", ()),
                        ("cluster/show?cluster=shop", ("shop",)), ("agent/list", ()), ("channel/list", ()),
                        ("salvage/list", ()), ("alarm/list", ()), ("whatif", ())]:
        command = path.partition("?")[0].split("/")
        wait_for(f"/v1/{path} equals regent --json", 10, lambda: without_ages(api.ask(follower, f"/v1/{path}")[1]) ==
                 without_ages(json.loads(group.regent("--json", *command, *words)[1])))
    for path in ("actions?cluster=shop", "events?follow=false", "limits/show", "whoami"):
        assert api.ask(follower, f"/v1/{path}")[0] == 200
    assert api.ask(follower, "/v1/member/transfer", {"member": leader.name})[0] == 200
    assert api.ask(follower, "/v1/member/promote", {"member": leader.name})[0] == 202
    wait_checks(api, "/primary?", "db1")
    wait_checks(api, "/replica?lag=10s&", "db2", "db3")
    wait_checks(api, "/sync?", "db2")
    wait_checks(api, "/async?", "db3")
    wait_checks(api, "/?", "db1")

    stage.write(50)
    status, dry = api.ask(follower, "/v1/switchover", {"cluster": "shop", "dry_run": True}, Idempotency_Key=None)
    assert status == 200 and dry["dry_run"] and group.status_now()["master"] == "db1"
    assert api.ask(follower, "/v1/switchover", {"cluster": "shop", "epoch": 99})[0] == 409
    status, plan = move(api, follower, "/v1/switchover", {"cluster": "shop", "to": "db2", "epoch": dry["epoch"]})
    assert (status, plan) == (200, json.loads(group.regent("--json", "plan", "show", str(plan["token"]))[1]))
    group.wait_ok("db2")
    wait_checks(api, "/primary?", "db2")

    work = {"cluster": "shop", "server": "db2", "reason": "kernel"}
    lock = db2.connect(timeout=60).cursor()
    lock.execute("LOCK TABLES mysql.help_topic WRITE")
    status, said = api.ask(follower, "/v1/maintenance/on", work, "operator")
    assert status == 409 and "do not stop it" in said["error"], said
    lock.connection.close()
    group.wait_ok("db2")
    status, said = move(api, follower, "/v1/maintenance/on", work)
    assert (status, said["maintenance"]["phase"]) == (200, "on") and group.status_now()["master"] == "db1"
    wait_checks(api, "/read-only?", "db1", "db3")
    assert api.ask(follower, "/v1/maintenance/off", {"cluster": "shop", "server": "db2"})[0] == 202
    group.wait_ok("db1")
    assert stage.finish_under(db1) == []

    leader, follower = sides(group)
    text, values = metrics_of(api, leader)
    promtool("check", "metrics", input=text)
    assert values['regent_failover_total{cluster="shop",kind="switchover",result="finished"}'] == 2
    assert values['regent_failover_duration_seconds_count{kind="switchover",phase="total"}'] == 2
    assert values['regent_fence_total{method="closed",result="confirmed"}'] == 2
    assert values['regent_instance_role{cluster="shop",server="db1",role="master"}'] == 1
    assert values['regent_cluster_writable{cluster="shop"}'] == values["regent_raft_is_leader"] == 1
    assert values["regent_raft_apply_duration_seconds_count"] > 0
    assert "regent_cluster_state" not in metrics_of(api, follower)[0]
    families = set(re.findall(r"^# TYPE (\S+)", text, re.M))
    for path in ("deploy/prometheus/alerts.yml", "deploy/grafana/regent.json", "docs/reference/metrics.md"):
        with open(os.path.join(ROOT, path)) as f:
            named = {name.removesuffix("_bucket") for name in re.findall(r"regent_\w+", f.read())}
        assert named == families if path.endswith(".md") else named <= families, path
    with open(os.path.join(ROOT, "docs/reference/metrics.md")) as f:
        on_each = set(re.findall(r"regent_\w+", f.read().partition("## On the leader")[0]))
    assert on_each == set(re.findall(r"^# TYPE (\S+)", metrics_of(api, follower)[0], re.M))

    for server in (stage.cluster.master, stage.cluster.backup):
        said = api.ask(follower, f"/v1/server/show?cluster=shop&server={server.name}", role="viewer")[1]
        facts = {fact["key"]: fact["value"] for fact in said["facts"]}
        assert said["answers"] and facts["connections"] >= 3 and facts["agent"] == "none"
        assert abs(facts["uptime_s"] - int(server.status("Uptime"))) <= 5
        for name in ("version", "server_id", "read_only", "log_bin"):
            assert facts[name] == server.value(f"@@{name}"), name
        assert facts.get("io_thread") == (None if server is stage.cluster.master else "running")
    assert re.search(r"\nReplication\n(  .*\n)*  SQL thread +running", group.regent("server", "show", "shop", "db2")[1])

    def history(manager):
        said = api.ask(manager, "/v1/history?cluster=shop&server=db3")[1]
        return sum(n or 0 for n in said["commits"]), max(n or 0 for n in said["connections"])

    wait_for("the history has the commits and the probes' sessions", 10,
             lambda: history(follower)[0] >= 50 and history(follower)[1] >= 3)
    group.stop()
    for manager in group.managers:
        manager.start()
    group.wait_ok("db1")
    assert history(follower)[0] >= 50 and "COMMITS" in group.regent("history", "shop", "db3")[1]
    assert metrics_of(api, leader)[1]['regent_fence_total{method="closed",result="confirmed"}'] == 0
    group.stop()


@pytest.mark.mariadb_in_full
def test_maintenance_does_what_its_dry_run_says(scene):
    stage = Stage(scene, servers_n=3)
    api, group = Api(stage.group), stage.group
    stage.set_up(durability="lossless")
    follower = sides(group)[1]

    def ask(way, server, **more):
        body = {"cluster": "shop", "server": server, "reason": "kernel", **more}
        return api.ask(follower, f"/v1/maintenance/{way}", body, "operator",
                       **({"Idempotency_Key": None} if more else {}))

    def action(command, server):
        listed = api.ask(follower, "/v1/actions?cluster=shop", role="viewer")[1]["actions"]
        return next(a for a in listed if (a["command"], a["server"]) == (command, server))

    status, dry = ask("on", "db2", dry_run=True)
    assert dry.pop("step_details") == [{"code": None, "label": "", "text": step} for step in dry["steps"]]
    assert (status, dry) == (200, {"dry_run": True, "result": "ok", "steps": [
        "db3 replaces db2 as the semi-sync replica", "db2 is in maintenance for 1 h: it may be stopped"]})
    assert dry["steps"][0] in group.regent("maintenance", "on", "db2", "--reason", "kernel", "--dry-run")[1]
    assert "db2 takes over" in ask("on", "db1", dry_run=True)[1]["steps"][0]
    assert ask("on", "db9", dry_run=True)[0] == 404 and api.ask(follower, "/v1/actions?cluster=x")[0] == 404
    assert action("maintenance off", "db2") == {"command": "maintenance off", "server": "db2", "possible": False,
                                                "reason": "db2 is not in maintenance"}
    assert "db2 is not in maintenance" in group.regent("actions", "shop")[1]
    assert not [event for event in group.events() if event["kind"].startswith("maintenance.")]

    assert ask("on", "db2")[0] == 200 and group.status_now()["ackers"] == ["db3"]
    status, dry = ask("on", "db3", dry_run=True)
    assert status == 409 and "all commits would wait" in dry["error"], dry
    assert ask("on", "db3") == (409, {"result": "unsafe", "error": dry["error"], "code": "unsafe", "maintenance": None})
    reason = dry["error"].removeprefix("refused by a safety rule: ")
    wait_for("the list has the same reason", 10, lambda: action("maintenance on", "db3")["reason"] == reason)
    assert action("maintenance off", "db2")["possible"]
    assert "db2 follows db1" in ask("off", "db2", dry_run=True)[1]["steps"][1]
    assert "db2 follows db1" in group.regent("maintenance", "off", "db2", "--dry-run")[1]
    assert group.status_now()["servers"][1]["maintenance"]["phase"] == "on"
    assert ask("off", "db2")[0] == 202


def test_rules_and_board_pass_promtool(tmp_path):
    directory = os.path.join(ROOT, "deploy", "prometheus")
    promtool("check", "config", "prometheus.yml", cwd=directory)
    promtool("test", "rules", "alerts_test.yml", cwd=directory)
    with open(os.path.join(ROOT, "deploy", "grafana", "regent.json")) as f:
        queries = [target["expr"] for panel in json.load(f)["panels"] for target in panel["targets"]]
    rules = [{"record": f"panel{i}", "expr": q.replace("$__rate_interval", "1m")} for i, q in enumerate(queries)]
    (tmp_path / "board.yml").write_text(yaml.dump({"groups": [{"name": "board", "rules": rules}]}))
    promtool("check", "rules", tmp_path / "board.yml")
