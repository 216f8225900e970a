"""The files that users have written for a release, and the options in their units and scripts."""
import json
import os
import re
import subprocess

import offers
import yaml
from each_release import each_release
from jepsen.stage.scene import binary, wait_for
from released import FIRST, SECOND
from shape import differences

TLS = {"ca": "/x/ca.crt", "cert": "/x/m1.crt", "key": "/x/m1.key", "crl": "/x/crl.pem"}
GROUP = [{"name": "m1", "address": "127.0.0.1:7401"}]
LOG = {"level": "warn", "journal": True}
# By the heading in docs/config.md: a file with each key of the second release, and no default where there is a choice.
FILES = {
    "regentd.yaml": {
        "node": "m1", "listen": "127.0.0.1:7401", "data_dir": "/x/data", "socket": "/x/socket", "devices_dir": "/x/d",
        "group": GROUP, "tls": TLS, "insecure_loopback": False, "log": LOG,
        "raft": {"heartbeat": "200ms", "election": "2s"}, "alarms": {"after": "20s", "lag": "1m"},
        "http": {"listen": "127.0.0.1:7403", "users": "/x/users.yaml", "cert": "/x/h.crt", "key": "/x/h.key",
                 "client_ca": "/x/c.crt", "client_crl": "/x/c.pem", "insecure_loopback": False, "host_add": "/x/add",
                 "plain": "127.0.0.1:7404", "agent_check": "127.0.0.1:7405"},
        "hooks": [{"name": "guard", "at": "pre-failover", "run": "/x/guard now", "timeout": "2s", "veto": "always"},
                  {"name": "mail", "at": "alarm", "run": "/x/mail", "retry": "5m"}]},
    "agent.yaml": {
        "cluster": "shop", "server": "db1", "group": GROUP, "tls": TLS, "state_dir": "/x/state", "backup_dir": "/x/b",
        "auto_rebuild": False, "reject_silent_master": False, "log": LOG, "lease": {"listen": "127.0.0.1:7416"},
        "mysqld": {"run_by": "systemd", "unit": "db", "program": "/x/mysqld", "defaults_file": "/x/my.cnf",
                   "option_file": "/x/zz.cnf", "templates": "/x/t", "login": "/x/login.cnf"},
        "copy": {"listen": "127.0.0.1:7412", "limit": "50MB/s"}, "vip": {"address": "192.0.2.9", "interface": "x0"}},
    "Cluster files": {
        "cluster": "shop", "flavour": "mysql", "durability": "prefer-lossless", "ackers": 2, "replicas_from": "backup",
        "allow_unfenced": True, "credentials": {"defaults_file": offers.NONE, "group": "ours"},
        "detect": {"probe": "1s", "timeout": "3s", "write_timeout": "1m", "refused": "2s"},
        "fence": {"suffice": ["acks", "lease"], "lease": "9s", "lease_mode": "strict", "assume_no_pause": True},
        "verify": {"every": "7d", "policy": "repair"},
        "servers": [{"name": f"db{i}", "address": f"127.77.0.9:{i}", "role": role, "device": f"bmc{i}"}
                    for i, role in enumerate(("master", "backup", "replica"), 1)]},
}
# What prints a file with all defaults. Without the credentials `cluster check` asks no server.
PRINTERS = {"regentd.yaml": ("regentd", "--print-config", "--config"),
            "agent.yaml": ("regent-agent", "--print-config", "--config"),
            "Cluster files": ("regent", "cluster", "check")}
EXAMPLES = {"regentd.yaml": "regentd.yaml.example", "agent.yaml": "agent.yaml.example",
            "Cluster files": "cluster.yaml.example"}


def output(*argv):
    done = subprocess.run(argv, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60,
                          env={**os.environ, "REGENT_CONNECT": offers.NONE})
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def assert_read_alike(release, kind, path):
    name, *words = PRINTERS[kind]
    old, new = (yaml.safe_load(output(program, *words, path)) for program in (release.program(name), binary(name)))
    assert old and differences(old, new) == []


@each_release()
def test_examples_mean_the_same(scene, release):
    """With the same defaults."""
    for kind, example in EXAMPLES.items():
        if PRINTERS[kind][0] in release.programs:
            with open(release.file("docs", example), encoding="utf-8") as f:
                text = re.sub(r"defaults_file: /[\w/.]+", f"defaults_file: {offers.NONE}", f.read())
            if release is FIRST and kind == "Cluster files":  # It can not print one.
                output(binary("regent"), "cluster", "check", scene.write(example, text))
            else:
                assert_read_alike(release, kind, scene.write(example, text))


def keys_of(value, before=""):
    if isinstance(value, list):
        return {key for one in value for key in keys_of(one, before)}
    if isinstance(value, dict):
        return {name for key in value for name in {before + key} | keys_of(value[key], f"{before}{key}.")}
    return set()


@each_release(SECOND)
def test_every_key_means_the_same(scene, release):
    with open(release.file("docs", "config.md"), encoding="utf-8") as f:
        sections = dict(part.split("\n", 1) for part in f.read().split("\n## "))
    for kind, content in FILES.items():
        documented = set(re.findall(r"`(\S+?)`", " ".join(re.findall(r"^\| (`.*?) \|", sections[kind], re.M))))
        assert documented and documented - keys_of(content) == set()
        assert_read_alike(release, kind, scene.write("all.yaml", yaml.safe_dump(json.loads(json.dumps(content)))))


@each_release()
def test_a_ca_goes_on(scene, release):
    pki = ("--dir", scene.path("pki"))
    for call in ("init test", "issue manager m1 --id 1 --host 127.0.0.1", "issue operator ann", "revoke ann"):
        output(release.program("regent"), "pki", *call.split(), *pki)

    def show_at_one_time():
        """The days that are left of a certificate drop by one in the second after its issue."""
        old, new, old_again = (json.loads(output(program, "--json", "pki", "show", *pki))
                               for program in (release.program("regent"), binary("regent"), release.program("regent")))
        return old == old_again and (old, new)

    assert differences(*wait_for("the release shows the same twice", 10, show_at_one_time)) == []
    for call in ("renew m1", "issue operator bob", "revoke bob"):
        output(binary("regent"), "pki", *call.split(), *pki)


@each_release()
def test_commands_have_their_options(release):
    old = offers.usages(release.program("regent"))
    assert len(old) > 20 and differences(old, offers.usages(binary("regent"))) == []


@each_release()
def test_programs_have_their_options(release):
    for name in release.programs:
        old, new = (set(re.findall(r"^ +(--[a-z-]+)", said, re.M) + re.findall(r"--[a-z-]+", said.split("\n\n")[0]))
                    for said in (output(release.program(name), "--help"), output(binary(name), "--help")))
        assert old and old - new == set(), name


def routes_of(program):
    """Method and path -> the role, and what each parameter may be. tests/integ/test_api.py holds managers to it."""
    routes = {}
    for path, methods in yaml.safe_load(output(program, "--openapi"))["paths"].items():
        for method, operation in methods.items():
            body = operation.get("requestBody", {}).get("content", {}).get("application/json", {}).get("schema", {})
            query = [p for p in operation.get("parameters", ()) if "name" in p]
            schemas = body.get("properties", {}) | {p["name"]: p["schema"] for p in query}
            routes[f"{method} {path}"] = {
                "role": operation["x-role"], "statuses": dict.fromkeys(operation["responses"]),
                "required": sorted(body.get("required", []) + [p["name"] for p in query if p.get("required")]),
                "parameters": {name: schema.get("type") or schema["oneOf"] for name, schema in schemas.items()}}
    return routes


@each_release(SECOND)
def test_routes_have_their_roles_and_parameters(release):
    old = routes_of(release.program("regent"))
    assert len(old) > 50 and differences(old, routes_of(binary("regent"))) == []
