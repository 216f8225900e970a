"""`jepsen/run --cluster` without hosts: what it refuses. Runs on hosts: tests/hosts/test_remote.py."""
import os
import random
import shlex
import subprocess
from contextlib import contextmanager
from types import SimpleNamespace

import pytest
from jepsen import options
from jepsen.lab import remote_survey
from jepsen.nemesis import network, schedule
from jepsen.nemesis.target import Target
from jepsen.stage.scene import ROOT, Failure

GOOD = "cluster: shop\nhosts: [db1, db2]\nssh: ./ssh\n"


def refusal(directory, text, *arguments):
    """Its ssh reaches no host."""
    (directory / "ssh").write_text("#!/bin/sh\ntouch called\necho no route >&2\nexit 255\n")
    (directory / "ssh").chmod(0o755)
    (directory / "file").write_text(text)
    done = subprocess.run([os.path.join(ROOT, "jepsen/run"), "--cluster", "file", "--out", "out", *arguments],
                          cwd=directory, capture_output=True, text=True, timeout=60)
    assert done.returncode == 2 and "Traceback" not in done.stderr and not (directory / "out").exists(), done.stderr
    return done.stderr


@pytest.mark.parametrize("old, new, words", [
    (GOOD, "", "must have the keys"), ("db2]", "db2", "is not YAML"), ("hosts", "host", "no key 'host'"),
    ("cluster: shop", "", "'cluster' must be"), ("shop", "my shop", "'cluster' must be"),
    ("[db1, db2]", "db1", "must be a list"), ("db1, db2", "", "must be a list"), ("db2", "db1", "db1 is there twice"),
    ("db2", "-v", "'-v' is no host"), ("db2", "{name: db2}", "is no host"), ("./ssh", "[./ssh]", "'ssh' must be"),
    ("./ssh", "./ssh 'a", "'ssh' must be"), ("./ssh", "./none", "no program ./none"),
    pytest.param("shop", "shop #" + "x" * 70000, "more than 65536 bytes", id="long")])
def test_bad_file(tmp_path, old, new, words):
    assert words in refusal(tmp_path, GOOD.replace(old, new))
    assert not (tmp_path / "called").exists()


@pytest.mark.parametrize("arguments, words", [
    ("--hosts", "not allowed with"), ("--local mariadb", "not allowed with"), ("--cluster none", "cannot be read"),
    ("--durability lossless", "--durability is not for --cluster"), ("--mutant x", "--mutant is not for --cluster"),
    ("--cycles 1 --nemesis leader", "not for --cycles"), ("--workload awkward", "awkward is not for --cluster"),
    *((f"--nemesis kill,{name}", f"{name} is not for --cluster: ")
      for name in ("power", "clock", "disk-full", "slow-disk", "member", "rebuild", "relax"))])
def test_bad_options(tmp_path, arguments, words):
    assert words in refusal(tmp_path, GOOD, *arguments.split())
    assert not (tmp_path / "called").exists()


def test_all_hosts_out_of_reach_are_named(tmp_path):
    said = refusal(tmp_path, GOOD)
    assert "nothing was changed" in said and all(f"db{n} gives no shell of root: no route" in said for n in (1, 2))


def test_command_that_repeats_a_run_is_accepted():
    first = options.parse(["--cluster", "my file"])
    assert set(first.nemesis) == schedule.NEMESES.keys() - schedule.NOT_OVER_SSH.keys()
    again = options.parse(shlex.split(options.repeat(first))[1:] + ["--out", first.out])
    assert again == first


STATUS = {"name": "shop", "paused": False, "maintenance": None, "brakes": [],
          "servers": [{"name": "db1", "agent": {"unit": "mariadb.service"}}]}
SERVERS = [{"role": role} for role in ("master", "backup", "replica")]
DECLARED = {"cluster": "shop", "flavour": "mysql", "durability": "lossless", "ackers": 1, "replicas_from": "master",
            "servers": SERVERS}
VOTERS = [{"role": "voter"}] * 3


@pytest.mark.parametrize("clusters, words", [
    ([], "no cluster shop"), ([STATUS, STATUS | {"name": "bank"}], "also manage bank"),
    ([STATUS | {"paused": True}], "is paused"), ([STATUS | {"brakes": ["failovers"]}], "braked"),
    ([STATUS | {"servers": [{"name": "db1"}]}], "db1 has no agent")])
def test_managers_that_do_not_fit(clusters, words):
    remote_survey.check_status("shop", {"clusters": [STATUS]})
    with pytest.raises(Failure, match=words):
        remote_survey.check_status("shop", {"clusters": clusters})


@pytest.mark.parametrize("change, members, words", [
    ({"flavour": "ndb"}, VOTERS, "flavour"), ({"durability": "async"}, VOTERS, "durability"),
    ({"servers": SERVERS[:2]}, VOTERS, "a replica"), ({"ackers": 2}, VOTERS, "ackers"), ({}, VOTERS[:1], "three"),
    ({"servers": [*SERVERS, {"role": "replica", "device": "pdu"}]}, VOTERS, "power device"),
    ({}, [*VOTERS, {"role": "standby"}], "all vote")])
def test_clusters_that_do_not_fit(change, members, words):
    remote_survey.check_declaration(DECLARED, VOTERS)
    with pytest.raises(Failure, match=words):
        remote_survey.check_declaration(DECLARED | change, members)


def test_partition_of_shared_hosts_tells_what_it_hits():
    tables = []

    def host(name, address):
        @contextmanager
        def filtering(_table, chains):
            tables.append((address, chains))
            yield

        return SimpleNamespace(name=name, address=address, addresses=frozenset([address]), filtering=filtering)

    lab = SimpleNamespace(servers={f"db{n}": host(f"db{n}", f"192.0.2.{n}") for n in (1, 2, 3)},
                          managers={f"m{n}": host(f"m{n}", f"192.0.2.{n}") for n in (1, 2, 4)})
    cast = {"master": lab.servers["db1"], "leader": lab.managers["m1"]}
    hit, = network.cut_from_managers(Target(lab, "master", cast, random.Random(1)))
    assert hit.effect == "other" and hit.text.endswith("db1+m1 against db2+m2, m4)")
    list(network.split(Target(lab, "master", cast, random.Random(1))))
    assert [address for address, _ in tables] == ["192.0.2.1"] * 2
    assert not any("192.0.2.1" in chains for _, chains in tables)
