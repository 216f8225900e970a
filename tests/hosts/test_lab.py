"""The lab of `jepsen/run --hosts`: its power cuts are real, and it leaves nothing behind. `make test-hosts`."""
import glob
import json
import os
import select
import signal
import socket
import subprocess
import sys
from pathlib import Path

import pytest

sys.path.insert(0, os.path.abspath(os.path.join(__file__, "../../..")))

from jepsen.lab.hosts import HostsLab  # noqa: E402
from jepsen.lab.hosts_disk import Disk  # noqa: E402
from jepsen.stage.scene import ROOT, Failure, Scene, wait_for  # noqa: E402

RUN = [os.path.join(ROOT, "jepsen/run"), "--hosts", "--nemesis", "power", "--time", "20s", "--seed", "1"]
PREFIX = f"regent-lab{os.getpid()}"  # Other runs may have hosts on this machine.


def traces(scene):
    listed = subprocess.run("findmnt -rno TARGET; losetup -nO BACK-FILE; find /run/netns /run/systemd/nspawn "
                            "/sys/fs/cgroup -name 'regent-*' -prune", shell=True, capture_output=True, text=True)
    return {line for line in listed.stdout.splitlines() if scene.dir in line or f"{PREFIX}-" in line}


@pytest.fixture
def scene(monkeypatch):
    monkeypatch.setenv("REGENT_HOSTS_PREFIX", PREFIX)
    with Scene("lab") as scene:
        yield scene
    wait_for(lambda: f"nothing is left of {traces(scene)}", 30, lambda: not traces(scene), 0.2)
    assert not os.path.exists(scene.dir)


def test_power_cut_spares_another_file_system(scene):
    """The one below is ours too, so a broken guard does no harm."""
    below = Disk(scene.path("below"), 64)
    scene.at_close(lambda: subprocess.run(["umount", "-l", below.path], check=True))
    disk = Disk(os.path.join(below.path, "disk"), 16)
    subprocess.run(["umount", disk.path], check=True)
    with pytest.raises(Failure, match="no power cut: .* is not the file system in"):
        disk.lose_power()
    Path(below.path, "file").write_text("still works")


def check_power_cut(host):
    host.run("systemd-run", "systemd-socket-activate", "--listen=7000", "--accept", "--inetd", "cat")
    wait_for("the host listens", 30, lambda: host.run("ss", "-Hltn", "sport = 7000"))
    with socket.create_connection((host.address, 7000), timeout=30) as peer:
        peer.sendall(b"?")
        assert peer.recv(1) == b"?"
        host.run("sh", "-ec", "cd /var/lib/mysql; echo kept >synced; sync synced .; echo lost | tee -a synced unsynced")
        host.power_off()
        host.power_on()
        assert host.run("sh", "-c", "cat /var/lib/mysql/*synced") == "kept"
        assert not select.select([peer], [], [], 1)[0], "a FIN or RST has left the host"
        peer.sendall(b"?")
        with pytest.raises(ConnectionResetError):
            peer.recv(1)


def voters(lab):
    code, output, _ = lab.regent("--json", "member", "list")
    return code == 0 and {member["id"] for member in json.loads(output)["members"] if member["role"] == "voter"}


def test_hosts_fail_and_return(scene):
    lab = HostsLab(scene, "lossless", None, fakes_clocks=True)
    lab.start()
    check_power_cut(lab.hosts["db4"])
    assert lab.sql("db4", "SELECT @@server_id AS id") == [{"id": 4}]
    Path(lab.hosts["db4"].switches, "clock").write_text("+400d\n")
    year = "SELECT YEAR(NOW()) AS year"
    wait_for("the clock of db4 jumps", 10, lambda: lab.sql("db4", year) != lab.sql("db1", year))
    for name, number in ("m1", signal.SIGKILL), ("m2", signal.SIGABRT):
        host = lab.hosts[name]
        host.signal(number)
        wait_for(f"{name} restarts", 30, lambda: host.run("systemctl", "show", "-P", "NRestarts", "regentd") == "1")
    assert [(name, "ABRT" in how) for name, how in lab.crashes()] == [("m2", True)]
    assert lab.crashes() == []
    wait_for("m3 is removed", 60, lambda: lab.regent("member", "remove", "m3")[0] == 0, 0.5)
    wait_for("a leader without m3", 30, lambda: voters(lab) == {1, 2}, 0.2)
    lab.join_anew("m3")
    wait_for("m3 votes under a new id", 60, lambda: voters(lab) == {1, 2, 4}, 0.2)
    lab.save_logs(scene.dir)
    assert "crash recovery" in Path(scene.path("db4.log")).read_text()


def start_run(scene, **variables):
    return scene.spawn("run", [*RUN, "--out", scene.path("out")], env={"REGENT_TEST_DIR": scene.dir, **variables})


def said(scene):
    return Path(scene.log_path("run")).read_text()


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
def test_end_during_a_boot_leaves_nothing(scene, number):
    run = start_run(scene)
    wait_for(lambda: f"db2 boots\n{said(scene)}", 120, lambda: glob.glob(scene.path("*/hosts/db2/nspawn")))
    for place in scene.dir, "/run/netns", "/sys/fs/cgroup":
        assert any(trace.startswith(place) for trace in traces(scene))
    assert scene.end(run, number, 60) != 0
    wait_for("the hosts are gone", 60, lambda: not glob.glob(scene.path("*/hosts/*")))
    assert "Traceback" not in said(scene)


@pytest.mark.parametrize("program, cause", [("losetup", "no loop devices here"),
                                            ("systemd-nspawn", "db1 did not boot: out of order")])
def test_failed_start_names_its_cause(scene, program, cause):
    scene.write(f"bin/{program}", "#!/bin/sh\necho out of order >&2\nexit 1\n", 0o755)
    assert start_run(scene, PATH=f"{scene.path('bin')}:{os.environ['PATH']}").wait(120) != 0
    assert cause in said(scene) and "Traceback" not in said(scene)


def test_run_with_power_cuts(scene):
    assert start_run(scene).wait(600) == 0, said(scene)
    results = json.loads(Path(scene.path("out/results.json")).read_text())
    assert results["ok_n"] > 0 and results["lost_n"] == 0
    assert {figures["nemesis"] for figures in results["figures"] if figures["repaired_n"]} == {"power"}


@pytest.mark.parametrize("place", ["--hosts", "--local=mariadb"])
def test_run_with_agents(scene, place):
    run = scene.spawn("run", [RUN[0], place, "--nemesis", "agent,host", "--time", "60s", "--seed", "1", "--out",
                              scene.path("out")], env={"REGENT_TEST_DIR": scene.dir})
    assert run.wait(600) == 0, said(scene)
    results = json.loads(Path(scene.path("out/results.json")).read_text())
    assert results["ok_n"] > 0 and results["lost_n"] == 0
    assert "is killed with its agent" in said(scene) and "the agent of" in said(scene)
