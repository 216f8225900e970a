"""`regent configure`: from answers to a deployment package. tests/hosts/test_deploy.py deploys such packages."""
import io
import os
import pty
import re
import subprocess
import tarfile
from pathlib import Path

import pytest
import yaml

from jepsen.stage.scene import ROOT, binary
from receivers import Receiver, Smtp

EXAMPLE = Path(ROOT, "docs/answers.yaml.example").read_text()
MYSQL = EXAMPLE.replace("flavour: mariadb", "server_tree: /opt/it's $(mysql)\nflavour: mysql").replace("11.8", "8.4")
ALL_KEYS = EXAMPLE.replace("master}", "master, zone: a}").replace("backup}", "backup, zone: b}").replace(
    "manager}", "manager, zone: c}") + """\
replicas_from: backup
ackers_in: other-zone
vip: {address: 10.0.0.100, interface: eth1}
fence: {lease: 10s, lease_mode: strict, assume_no_pause: true}
backups: {store: "vault:it's, #1", every: 0s, keep: 30d, prove: 12h}
"""


def regent(scene, *words, **more):
    return subprocess.run([binary("regent"), *words], cwd=scene.dir, capture_output=True, text=True, timeout=60,
                          env=os.environ | {"no_proxy": "*"}, **({"stdin": subprocess.DEVNULL} | more))


def files_in(package):
    return {str(file.relative_to(package)): file.read_text() for file in Path(package).rglob("*") if file.is_file()}


def configure(scene, answers, name="package"):
    done = regent(scene, "configure", scene.write("answers.yaml", answers), "--dir", name)
    assert done.returncode == 0, done.stderr
    return files_in(scene.path(name))


def settings(text):
    return dict(re.findall(r"(?m)^(\w+) = (\S+) +# ", text))


@pytest.mark.parametrize("answers", [EXAMPLE, MYSQL, EXAMPLE.replace("10.0.0.", "2001:db8::"), ALL_KEYS],
                         ids=["mariadb", "mysql", "ipv6", "all-keys"])
def test_programs_take_the_files_and_each_value_has_its_reason(scene, answers):
    files = configure(scene, answers)
    assert [name for name in sorted(files) if name.endswith("regentd.yaml")] == [
        "db3/regentd.yaml", "db4/regentd.yaml", "ops/regentd.yaml"]
    assert [settings(files[f"db{n}/server.cnf"])["server_id"] for n in (1, 2, 3, 4)] == ["1", "2", "3", "4"]
    for name, text in files.items():
        for line in text.splitlines() if "/" in name or name == "cluster.yaml" else ():
            assert " # " in line or re.match(r"$|#|\[|\w+:$|  - |  (ca|cert|key|crl):", line), (name, line)
    assert regent(scene, "cluster", "accounts", "package/cluster.yaml", "--sql").returncode == 0
    manager = subprocess.run([binary("regentd"), "--config", scene.path("package/ops/regentd.yaml"), "--print-config"],
                             capture_output=True, text=True, check=True)
    assert yaml.safe_load(manager.stdout)["group"] == yaml.safe_load(files["db1/agent.yaml"])["group"]
    assert configure(scene, files["answers.yaml"], "again") == files
    head = files["deploy.sh"].split("\n\n")[0]
    echoed = subprocess.run(["bash", "-c", head + '\necho "$SERVER_TREE"'], capture_output=True, text=True).stdout
    assert echoed == yaml.safe_load(answers).get("server_tree", "") + "\n"


def test_no_function_of_the_script_hides_another(scene):
    """Its parts are files of their own, and bash takes the last definition without a word."""
    names = re.findall(r"^(\w+)\(\) \{", configure(scene, EXAMPLE)["deploy.sh"], re.M)
    assert len(names) > 100 and [name for name in set(names) if names.count(name) > 1] == []


def test_optional_answers_reach_their_files(scene):
    files = {name: yaml.safe_load(text) for name, text in configure(scene, ALL_KEYS).items() if name.endswith(".yaml")}
    answers, cluster = yaml.safe_load(ALL_KEYS), files["cluster.yaml"]
    for key in "replicas_from", "ackers_in", "fence", "backups":
        assert cluster[key] == answers[key]
    assert [server.get("zone") for server in cluster["servers"]] == ["a", "b", None, None]
    assert files["ops/regentd.yaml"]["zone"] == "c" and files["db4/agent.yaml"]["vip"] == answers["vip"]
    # The hosts may have an earlier release, which knows no further key.
    assert list(yaml.safe_load(configure(scene, EXAMPLE, "plain")["cluster.yaml"])) == [
        "cluster", "flavour", "durability", "credentials", "servers"]


@pytest.mark.parametrize("memory, data, workload, sizes", [
    ("1GB", "50GB", "mixed", ("128M", "64M", "100")),
    ("4 G", "50GB", "read-mostly", ("2432M", "291M", "200")),
    ("16GB", "1000MB", "write-heavy", ("1280M", "640M", "800")),
    ("512GiB", "1.5tb", "write-heavy", ("393216M", "16384M", "2000"))])
def test_sizes_follow_the_rules(scene, memory, data, workload, sizes):
    answers = EXAMPLE.replace("16GB", memory).replace("50GB", data).replace("workload: mixed", f"workload: {workload}")
    found = settings(configure(scene, answers)["db3/server.cnf"])
    assert (found["innodb_buffer_pool_size"], found["innodb_log_file_size"], found["max_connections"]) == sizes


def test_wrong_answers_get_one_line_and_leave_nothing(scene):
    many = "".join(f"  - {{name: r{n}, address: 10.0.1.{n}, role: replica}}\n" for n in range(13))
    for old, new, said in (
            ("16GB", "16", "expected 1GB to 64TB"), ("16GB", "512MB", "expected 1GB"), ("50GB", "1,5TB", "a size"),
            ("version: 11.8", "version: 10.6", "expected 10.11"), ("version: 11.8", "version: 11.8.x", "two numbers"),
            ("flavour: mariadb", "flavour: mariadb\nserver_tree: /x", "server_tree is for mysql"),
            ("role: backup", "role: master", "db2 has the role of db1"), ("role: backup", "role: replica", "backup"),
            ("name: db2", "name: DB1", "has the name of db1"), ("10.0.0.2", "10.0.0.1", "has the address of db1"),
            ("10.0.0.2", "'10.0.0.2:3306'", "without a port"), ("10.0.0.2", "localhost", "other hosts reach"),
            ("10.0.0.2", "-oProxyCommand=x", "an IP address"), ("name: db2", "name: ../x", "short host name"),
            ("role: manager", "role: replica", "managers is 2"), ("hosts:\n", "hosts:\n" + many, "at most 16"),
            ("hosts:", "port: 7401\nhosts:", "7401 to 7406"), ("hosts:", "data_dir: /home/db\nhosts:", "not below"),
            ("hosts:", "vip: {address: 10.0.0.2}\nhosts:", "is the address of db2"),
            ("hosts:", "vip: {interface: eth0}\nhosts:", "vip.address is missing"),
            ("hosts:", "fence: {lease_mode: strict}\nhosts:", "need fence.lease"),
            ("hosts:", "backups: {keep: 3d}\nhosts:", "backups.store is missing"),
            ("hosts:", "ackers_in: other-zone\nhosts:", "another for the backup"),
            ("hosts:", "data_dir: /\nhosts:", "absolute path"), ("memory", "ram", "ram")):
        done = regent(scene, "configure", scene.write("answers.yaml", EXAMPLE.replace(old, new)))
        assert done.returncode == 2 and said in done.stderr, (new, done.stderr)
        assert re.fullmatch(r"regent: \S*answers.yaml:\d+: .*\n", done.stderr)
    done = regent(scene, "configure", scene.write("answers.yaml", re.sub("server_tree.*\n", "", MYSQL, count=1)))
    assert "server_tree is missing" in done.stderr
    done = regent(scene, "configure", scene.write("answers.yaml", ALL_KEYS + "durability: async\n"))
    assert done.returncode == 2 and "no commit waits for a replica" in done.stderr, done.stderr
    assert "at a terminal" in regent(scene, "configure").stderr
    assert not list(Path(scene.dir).glob("shop-deployment*"))


def test_package_that_exists_stays(scene):
    before = configure(scene, EXAMPLE)
    done = regent(scene, "configure", scene.write("answers.yaml", MYSQL), "--dir", "package/")
    assert done.returncode == 5 and "package exists" in done.stderr
    assert files_in(scene.path("package")) == before and len(list(Path(scene.dir).glob("package*"))) == 1


def ask(scene, *answers):
    operator, terminal = pty.openpty()
    os.write(operator, "".join(answer + "\n" for answer in answers).encode() + b"\x04")
    try:
        return regent(scene, "configure", stdin=terminal)
    finally:
        os.close(operator)
        os.close(terminal)


def test_wizard_asks_again_until_an_answer_fits(scene):
    done = ask(scene, "shop", "")
    assert done.returncode == 2 and "nothing was written" in done.stderr
    done = ask(scene, "my shop", "shop", "postgres", "MariaDB", "10.6", "", "50", " 50GB ", "16GB", "",
               "", "10.0.0.1", "10.0.0.1", "db2=10.0.0.2", "10.0.0.3, 10.0.0.4", "db3 db4", "db3 10.0.0.4 ops=10.0.0.5")
    assert done.returncode == 0, done.stderr
    assert len(re.findall("Expected|Not taken|not tested", done.stderr)) == 7 and "[db2 db3 db4]" in done.stderr
    assert files_in(scene.path("shop-deployment")) == configure(scene, EXAMPLE)


def test_mail_has_the_package(scene):
    smtp = Receiver(scene, Smtp, 550)
    words = ("configure", scene.write("answers.yaml", EXAMPLE), "--mail", "dba@example.com", "--mail-server",
             f"smtp://127.0.0.1:{smtp.port}", "--dir")
    done = regent(scene, *words, "refused")
    assert done.returncode == 1 and "550" in done.stderr and "written, but not mailed" in done.stderr
    assert regent(scene, *words, "package").returncode == 0
    mail, = smtp.got
    attachment, = mail.iter_attachments()
    assert mail["Subject"] == "[Regent] shop: deployment package"
    assert "bash deploy.sh" in mail.get_body().get_content()
    assert attachment.get_filename() == "shop-deployment.tar.gz"
    with tarfile.open(fileobj=io.BytesIO(attachment.get_content())) as archive:
        assert archive.getmember("shop-deployment/deploy.sh").mode == 0o755
        assert {member.name.removeprefix("shop-deployment/"): archive.extractfile(member).read().decode()
                for member in archive} == files_in(scene.path("refused"))


def test_deploy_refuses_before_it_logs_in(scene):
    configure(scene, EXAMPLE)
    ssh = scene.write("ssh", f"#!/bin/sh\ntouch {scene.path('called')}\nexit 255\n", 0o755)
    os.remove(scene.path("package/db2/agent.yaml"))
    for words, said in ((["nothing"], "no directory of a deployment package"),
                        ([scene.write("p.tar.gz", "")], "unpack it first"),
                        (["package", "--ssh", ssh, "--deb", "answers.yaml"], "is no Debian package"),
                        (["package", "--ssh", "no-such-ssh -p 22"], "correct --ssh"),
                        (["package", "--ssh", ssh], "lacks package/db2/agent.yaml")):
        done = regent(scene, "deploy", *words)
        assert done.returncode == 2 and said in done.stderr, done.stderr
    script = Path(scene.path("package/deploy.sh"))
    assert "not of this release" not in done.stderr
    script.write_text(script.read_text().replace("added-hosts check", "check"))
    said = regent(scene, "deploy", "package", "--ssh", ssh).stderr
    assert "not of this release" in said and "lacks package/db2/agent.yaml" in said
    script.write_text(script.read_text(), newline="\r\n")
    assert regent(scene, "deploy", "package", "--ssh", ssh).stderr.endswith("Windows: unpack the package again\n")
    assert not os.path.exists(scene.path("called"))
