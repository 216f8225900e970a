"""Files as editors of other systems save them, given to the programs as users give them."""
import json
import os
import subprocess

from jepsen.stage.managers import Group
from jepsen.stage.scene import ROOT, binary


def check(*arguments):
    return subprocess.run([binary("regent"), *arguments], capture_output=True, text=True, timeout=30, check=False)


def save_again(path, encoding, newline):
    """As an editor does that has its own idea of text."""
    with open(path, encoding="utf-8") as f:
        text = f.read()
    with open(path, "w", encoding=encoding, newline=newline) as f:
        f.write(text)


def cluster_file(scene, options):
    """The manual's example, and the credentials that it names."""
    with open(os.path.join(ROOT, "docs", "cluster.yaml.example"), encoding="utf-8") as f:
        text = f.read()
    return scene.write("shop.yaml", text.replace("/etc/regent/my.cnf", scene.write("my.cnf", options, 0o600)))


ACCOUNTS = "[regent]\nuser=probe\npassword=s3cret\n[regent-replication]\nuser=repl\npassword=s3cret\n"


def test_cluster_check(scene):
    """Without a manager: the file in normal form, which is a cluster file again, and the accounts by name."""
    path = cluster_file(scene, ACCOUNTS)
    save_again(path, "utf-16", "\r\n")
    done = check("cluster", "check", path)
    assert done.returncode == 0, done.stderr
    assert "detect: {probe: 500ms, timeout: 1s, write_timeout: 30s}" in done.stdout and "name: db4" in done.stdout
    assert "# probe account: group [regent], user probe, with a password" in done.stdout
    assert "s3cret" not in done.stdout + done.stderr
    assert check("cluster", "check", scene.write("again.yaml", done.stdout)).stdout == done.stdout
    said = json.loads(check("--json", "cluster", "check", path).stdout)
    assert said["cluster"] == "shop" and [a["found"] for a in said["accounts"]] == [True, False, True]
    assert said["allow_unfenced"] is False
    unfenced = scene.write("unfenced.yaml", done.stdout.replace("allow_unfenced: false", "allow_unfenced: true"))
    assert json.loads(check("--json", "cluster", "check", unfenced).stdout)["allow_unfenced"] is True


def test_cluster_check_refuses(scene):
    done = check("cluster", "check", cluster_file(scene, "[regent]\nuser=probe\n"))
    assert done.returncode == 1 and "there is no group [regent-replication], only [regent]" in done.stderr
    done = check("cluster", "check", scene.write("bad.yaml", "cluster:shop\nflavour: mariadb\n"))
    assert done.returncode == 1 and "bad.yaml:1: no space behind \":\"" in done.stderr


def test_managers_with_files_of_windows(scene):
    """Configurations, certificates, keys and the CRL: the group works, over TLS."""
    group = Group(scene, tls=True)
    for name in os.listdir(group.pki.dir):
        if name.endswith((".crt", ".key", ".pem")):
            save_again(os.path.join(group.pki.dir, name), "utf-8-sig", "\r\n")
    for manager in group.managers:
        save_again(manager.config, "utf-16", "\r\n")
    group.start()
    group.regent("note", "it works")
    group.stop()
