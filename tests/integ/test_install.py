"""What `make install` puts where, and what of it is made: manual pages and completion."""
import json
import os
import re
import subprocess

import pytest

from jepsen.nemesis import namespaces

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
BUILD = os.path.abspath(os.environ.get("REGENT_BUILD", "build"))

pytestmark = pytest.mark.xdist_group("install")  # One worker runs them: `make install` builds in the same directory.


def make(target, destination):
    done = subprocess.run(["make", "-s", "SAN=" + ("1" if BUILD.endswith("asan") else ""), "B=" + BUILD, target,
                           "PREFIX=/usr", f"DESTDIR={destination}"], cwd=ROOT, capture_output=True, text=True,
                          timeout=300)
    assert done.returncode == 0, done.stdout + done.stderr


def files(top):
    return {os.path.relpath(os.path.join(at, name), top) for at, _, names in os.walk(top) for name in names}


def assert_links_work(manual):
    """Only the internals may point into the source tree."""
    pages = [page for page in manual.rglob("*.md") if page.parent.name != "internals"]
    links = [page.parent / link for page in pages for link in re.findall(r"\]\(([^:#)]+)[#)]", page.read_text())]
    assert links and not [link for link in links if not link.exists()]


def test_install_and_uninstall(tmp_path):
    make("install", tmp_path)
    there = files(tmp_path)
    for path in ("bin/regent", "sbin/regentd", "share/man/man1/regent.1", "share/man/man8/regentd.8",
                 "share/man/man5/regentd.yaml.5", "share/man/man5/regent-cluster.yaml.5",
                 "bin/regent-jepsen", "share/man/man1/regent-jepsen.1", "libexec/regent/deploy/regentd.service.in",
                 "share/bash-completion/completions/regent", "share/zsh/site-functions/_regent",
                 "lib/systemd/system/regentd.service", "lib/sysusers.d/regent.conf", "lib/tmpfiles.d/regent.conf",
                 "sbin/regent-agent", "lib/systemd/system/regent-agent.service", "share/man/man8/regent-agent.8",
                 "share/man/man5/regent-agent.yaml.5", "share/doc/regent/examples/agent.yaml",
                 "share/doc/regent/examples/regentd.yaml", "share/doc/regent/examples/cluster.yaml"):
        assert "usr/" + path in there
    assert not [path for path in there if "test" in path or "sim" in path]
    assert_links_work(tmp_path / "usr/share/doc/regent")
    unit = (tmp_path / "usr/lib/systemd/system/regentd.service").read_text()
    assert "\nExecStart=/usr/sbin/regentd --config /etc/regent/regentd.yaml" in unit
    assert "dir@" not in unit
    unit = (tmp_path / "usr/lib/systemd/system/regent-host-add@.service").read_text()
    assert "\nExecStart=/usr/libexec/regent/regent-host-add /usr/bin/regent " in unit and "dir@" not in unit
    assert os.access(tmp_path / "usr/libexec/regent/regent-host-add", os.X_OK)
    assert "\nSocketMode=0600\n" in (tmp_path / "usr/lib/systemd/system/regent-host-add.socket").read_text()
    page = (tmp_path / "usr/share/man/man5/regentd.yaml.5").read_text()
    for key in ("data_dir", "tls.crl", "raft.election"):
        assert f"\n.TP\n\\fB{key}\\fR\n" in page
    assert "`" not in page and "](" not in page
    assert os.access(tmp_path / "usr/libexec/regent/jepsen/lab/host", os.X_OK)
    scripts = list((tmp_path / "usr/share/regent/scripts").iterdir())
    assert len(scripts) == 9
    for script in scripts:
        assert f"regent {script.stem}" in subprocess.check_output([script, "--help"], text=True)
    make("uninstall", tmp_path)
    assert files(tmp_path) == set() and not list(tmp_path.rglob("regent*"))


@pytest.mark.mariadb_in_full
def test_installed_demo(scene):
    """Outside the checkout, as a user without rights and without a home. It fails when a module is not installed."""
    os.chmod(scene.dir, 0o755)
    make("install", scene.dir)
    os.mkdir(scene.path("tmp"))
    os.chmod(scene.path("tmp"), 0o1777)
    before = files(scene.dir)
    nobody = {"user": 65534, "group": 65534, "extra_groups": []} if os.geteuid() == 0 else {}
    done = subprocess.run([scene.path("usr/bin/regent"), "demo", "--dir", scene.path("tmp/demo")], cwd="/",
                          env={"PATH": "/usr/bin:/bin", "HOME": "/nonexistent", "DEMO_ROWS": "150"},
                          capture_output=True, text=True, timeout=180, **nobody)
    assert done.returncode == 0 and done.stdout.endswith(" rows, lost: 0\n"), done.stdout + done.stderr
    assert files(scene.dir) == before


@pytest.mark.mariadb_in_full
def test_installed_harness(scene, tmp_path):
    if reason := namespaces.missing():
        pytest.skip(reason)
    make("install", tmp_path)
    before = files(tmp_path)
    done = subprocess.run([tmp_path / "usr/bin/regent-jepsen", "--local", "mariadb", "--nemesis", "switchover",
                           "--time", "2s", "--seed", "1", "--out", scene.path("out")], cwd="/", timeout=300,
                          env={"PATH": "/usr/bin:/bin", "REGENT_TEST_DIR": scene.dir}, capture_output=True, text=True)
    assert done.returncode in (0, 3), done.stdout + done.stderr  # 3: slow, as with sanitizers beside other tests.
    with open(scene.path("out/results.json")) as f:
        assert json.load(f)["ok_n"] > 0
    assert os.path.getsize(scene.path("out/report.html")) > 0
    assert files(tmp_path) == before


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give a directory away")
def test_root_leaves_the_directory_of_the_service_alone(tmp_path):
    """What root writes there the service could not read."""
    data = tmp_path / "data"
    data.mkdir()
    os.chown(data, 65534, 65534)
    file = tmp_path / "regentd.yaml"
    file.write_text(f"node: m1\nlisten: 127.0.0.1:7401\ndata_dir: {data}\ninsecure_loopback: true\n"
                    "group: [{name: m1, address: 127.0.0.1:7401}]\n")
    done = subprocess.run([os.path.join(BUILD, "regentd"), "--config", file, "--bootstrap"], capture_output=True,
                          text=True, timeout=60)
    assert done.returncode == 1 and "belongs to the user nobody (65534)" in done.stderr
    assert not list(data.iterdir())


OFFERS = """
compopt() { echo "$@"; }
eval "$("$0" --completion bash)"
COMP_WORDS=("$@") COMP_CWORD=$(($# - 1))
_regent regent "${COMP_WORDS[-1]}"
echo "${COMPREPLY[@]}"
"""


@pytest.mark.parametrize("typed, offered", [
    ("pl", "plan"),
    ("plan |", "list show abort"),
    ("--connect host:1 plan sh", "show"),
    ("events --la", "--last"),
    ("failover shop --dr", "--dry-run"),
    ("failover-repl --mas", "--master"),
    ("cluster check |", "-o default"),
    ("recover --data-dir |", "-o default"),
    ("failover shop --to |", ""),
])
def test_completion(typed, offered):
    words = ["" if word == "|" else word for word in typed.split()]
    done = subprocess.run(["bash", "-c", OFFERS, os.path.join(BUILD, "regent"), "regent", *words],
                          capture_output=True, text=True, timeout=60)
    assert done.stderr == ""
    assert done.stdout.strip() == offered
