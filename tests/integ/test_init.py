"""`regent init`: the files of a new group, which its managers take as they are."""
import json
import os
import stat
import subprocess

from jepsen.stage.scene import binary, wait_for


def init(scene, *arguments):
    return subprocess.run([binary("regent"), "init", *arguments], cwd=scene.dir, capture_output=True, text=True,
                          stdin=subprocess.DEVNULL, timeout=60, check=False, umask=0o077)


def test_several_hosts(scene):
    done = init(scene, "db1.example.org", "db2.example.org:7500", "backup=2001:db8::3")
    assert done.returncode == 0, done.stderr
    top = os.path.join(scene.dir, "regent-group")
    assert f"scp -r {top}/backup/* root@[2001:db8::3]:/etc/regent/" in done.stdout
    for name, address in (("m1", "db1.example.org:7401"), ("m2", "db2.example.org:7500"),
                          ("backup", "[2001:db8::3]:7401")):
        config = os.path.join(top, name, "regentd.yaml")
        subprocess.run([binary("regentd"), "--check", config], check=True, timeout=30, stdout=subprocess.DEVNULL)
        with open(config, encoding="utf-8") as f:
            text = f.read()
        assert f"listen: {address}" in text or f'listen: "{address}"' in text, text
        assert f"/etc/regent/tls/{name}.key" in text and "data_dir: /var/lib/regent\n" in text
        assert stat.S_IMODE(os.stat(config).st_mode) == 0o644
        assert "http" not in text  # The manual lets users add that key.
        tls = os.path.join(top, name, "tls")
        assert sorted(os.listdir(tls)) == sorted(["ca.crt", "crl.pem", f"{name}.crt", f"{name}.key", "operator.crt",
                                                  "operator.key"])
        assert stat.S_IMODE(os.stat(os.path.join(tls, f"{name}.key")).st_mode) == 0o600
    assert [name for name in os.listdir(os.path.join(top, "pki")) if name.endswith(".key")] == ["ca.key"]
    again = init(scene, "db1", "db2", "db3")
    assert again.returncode == 5 and "regent-group exists" in again.stderr


def test_refusals_leave_nothing(scene):
    for arguments, why in ((["a", "b"], "1, 3, 5 or 7 managers, not 2"), ([], "regent init db1 db2 db3"),
                           (["127.0.0.1", "b", "c"], "the machine itself"), (["m1=a", "m1=b", "c"], "address m1"),
                           (["a b", "c", "d"], '"a b" is no address'), (["x/=a", "b", "c"], '"x/" is no name')):
        done = init(scene, "--dir", "group", *arguments)
        assert done.returncode != 0 and why in done.stderr, done.stderr
        assert not [name for name in os.listdir(scene.dir) if name.startswith("group")]


def test_one_machine(scene):
    """Three managers run from the directory, and are a group."""
    places = [f"127.0.0.1:{scene.ports.take()}" for _ in range(3)]
    done = init(scene, "--json", "--dir", "group", *places)
    assert done.returncode == 0, done.stderr
    said = json.loads(done.stdout)
    assert [m["address"] for m in said["managers"]] == places
    for manager in said["managers"]:
        config = os.path.join(said["dir"], manager["name"], "regentd.yaml")
        scene.spawn(manager["name"], [binary("regentd"), "--config", config])

    def members():
        out = subprocess.run([binary("regent"), "--connect", places[0], "--tls-dir", f"{said['dir']}/m1/tls", "--json",
                              "member", "list"], capture_output=True, text=True, timeout=30, check=False).stdout
        return json.loads(out).get("members", [])

    def is_group():
        seen = members()
        return any(m["leader"] for m in seen) and len([m for m in seen if m["version"]]) == 3
    wait_for(lambda: f"three managers, one of which leads: {members()}", 20, is_group)


def test_one_machine_by_the_printed_lines(scene):
    """Later commands need no option, even while the first manager is away."""
    said = init(scene, *(f"127.0.0.1:{scene.ports.take()}" for _ in range(3))).stdout
    lines = [line.strip() for line in said.splitlines() if line.startswith("    ")]
    for number in 1, 2:
        scene.spawn(f"m{number}", lines[number].split())
    script = "\n".join([*lines[3:], "regent cluster list"])
    path = {"PATH": os.path.dirname(binary("regent"))}
    wait_for(script, 30, lambda: subprocess.run(["/bin/sh", "-ec", script], env=path, timeout=30).returncode == 0)
