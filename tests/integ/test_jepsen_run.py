"""jepsen/run as its user meets it: schedules, refusals, and whole runs on real servers."""
import collections
import itertools
import json
import os
import shlex
import signal
import subprocess

import pytest
from jepsen.nemesis import disk, schedule
from jepsen.nemesis.target import ROLES
from jepsen.stage.scene import ROOT, Failure, tail, wait_for

RUN = os.path.join(ROOT, "jepsen", "run")


def first(rounds, n):
    return list(itertools.islice(rounds, n))


def test_seed_repeats_the_schedule():
    names = list(schedule.NEMESES)
    rounds = first(schedule.mixed(7, names), 200)
    assert rounds == first(schedule.mixed(7, names), 200) != first(schedule.mixed(8, names), 200)
    assert {draws[0].nemesis for draws in rounds[:len(names)]} == set(names)
    pairs = [draws for draws in rounds if len(draws) == 2]
    assert pairs and all(a.role != b.role for a, b in pairs)


def test_soak_is_even():
    hits = collections.Counter((draw.role, draw.nemesis) for draw, in first(schedule.soak(7, schedule.SOAK), 100))
    assert hits == dict.fromkeys(itertools.product(ROLES, schedule.SOAK), 4)


def test_shared_disk_is_not_filled(tmp_path):
    with pytest.raises(Failure, match="no file system of its own"):
        disk.fill(str(tmp_path / "missing" / "filler"))


@pytest.mark.parametrize("arguments, words", [
    ("--local mariadb --nemesis kill,fire", "no fault 'fire'"), ("--local mariadb --nemesis power", "needs --hosts"),
    ("--local mariadb --time 10", "such as 90s"), ("--local mariadb --cycles 0", "from 1 to"),
    ("--local mariadb --cycles 1 --nemesis member", "not for --cycles"), ("--local mariadb --out .", "not empty"),
    ("--local mariadb --mutant nothing", "no mutant"), ("--check .", "not the record of a run"),
    ("--check none", "not the directory of a finished run")])
def test_refusals(world, tmp_path, arguments, words):
    (tmp_path / "run.json").write_text("[]")
    done = subprocess.run([RUN, *arguments.split()], cwd=tmp_path, capture_output=True, text=True, timeout=60)
    assert done.returncode == 2 and words in done.stderr, done.stderr
    assert os.listdir(tmp_path) == ["run.json"]


def start(scene, *arguments, **more):
    return scene.spawn("run", [RUN, "--local", scene.flavour, "--out", "out", *arguments],
                       env={"REGENT_TEST_DIR": scene.dir}, **more)


def said(scene):
    return tail(scene.log_path("run"), 1000)


@pytest.mark.only_in_full
def test_soak(world, own_mounts, scene):
    code = start(scene, "--cycles", "6", "--seed", "1").wait(600)
    assert code == 0, said(scene) + tail(scene.path("out/log/regent.txt"), 60)
    assert said(scene).endswith("soak: 6 cycles, 6 repaired, lost 0\n")
    assert sorted(os.listdir(scene.dir)) == ["log", "out"]


@pytest.mark.only_in_full
def test_rebuild_of_an_awkward_schema(world, own_mounts, scene):
    code = start(scene, "--workload", "awkward", "--nemesis", "rebuild", "--time", "1s", "--seed", "1").wait(600)
    assert code == 0, said(scene) + tail(scene.path("out/log/regent.txt"), 60)
    assert "is rebuilt" in said(scene) and "2 comparisons of all servers" in said(scene)


@pytest.mark.both_in_full
def test_interrupted_run_has_a_verdict(world, own_mounts, scene):
    run = start(scene, "--workload", "bank", "--nemesis", "member", "--seed", "1", stdout=subprocess.PIPE)
    assert any(b"fault 1" in line for line in run.stdout), said(scene)
    run.stdout.close()  # Ctrl-C ends a `tee` too.
    run.send_signal(signal.SIGINT)
    assert run.wait(200) == 0, subprocess.getoutput(shlex.join([RUN, "--check", scene.path("out")])) + said(scene)
    with open(scene.path("out/results.json")) as f:
        assert {c["name"]: c["state"] for c in json.load(f)["checks"]}["bank"] == "ok"

    with open(scene.path("out/run.json")) as f:
        record = json.load(f)
    os.unlink(scene.path("out/report.html"))
    os.mkdir(scene.path("out/report.html"))
    for change, code, words in [({}, 0, "report: not written"), ({"workload": "append"}, 2, "not of the same run"),
                                ({"faults": []}, 2, "not of the same run"), ({"ended_ns": "1"}, 2, "cannot be judged")]:
        scene.write("out/run.json", json.dumps(record | change))
        done = subprocess.run([RUN, "--check", scene.path("out")], capture_output=True, text=True)
        assert done.returncode == code and words in done.stdout + done.stderr


@pytest.mark.mariadb_in_full
def test_aborted_run_does_not_blame_regent(world, own_mounts, scene):
    run = start(scene, "--nemesis", "one-way", "--seed", "1")
    wait_for(lambda: said(scene), 120, lambda: "fault 1" in said(scene))
    run.terminate()
    assert run.wait(200) == 2 and "\nunknown: " in said(scene), said(scene)
