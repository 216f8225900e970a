"""The old scripts, called by their names. golden/old_scripts.txt has the lines of their manual, without its spacing."""
import os
import re
import subprocess
import time

import pytest

from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import ROOT, binary

pytestmark = pytest.mark.both_in_full


def read_golden():
    with open(os.path.join(ROOT, "tests/golden/old_scripts.txt")) as f:
        text = f.read().replace("app0", "db")
    return dict(part.split("\n", 1) for part in text.split("$ ")[1:])


def plain(text):
    """Without what depends on the host: commands, files and offsets."""
    text = re.sub(r"'(?!mysqld' to)(mv )?[^']*'(?= \[)", r"'\1'", text)
    text = re.sub(r"binlog\.\d+:\d+", "FILE:OFFSET ", re.sub(r"binlog\.\d+\| \d+\| \d+\| \d+", "OFFSETS", text))
    return ["".join(line.split()) for line in text.splitlines()]


def run(stage, line, code=0):
    name, *words = line.split()
    link = stage.scene.path(name)
    if not os.path.exists(link):
        os.symlink(binary("regent"), link)
    env = {**os.environ, **stage.group.environment(),
           "REGENT_CONNECT": ",".join(m.address for m in stage.group.managers)}
    done = subprocess.run([link, *words], env=env, capture_output=True, text=True, timeout=180)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stderr if code else done.stdout


def test_old_runbook(scene):
    stage, golden = Stage(scene, servers_n=3), read_golden()
    master, backup, replica = stage.cluster.servers
    stage.cluster.give_own_accounts()
    stage.set_up(durability="lossless", replicas_from="backup")
    stage.add_agents()
    stage.write(10)
    stage.cluster.wait_followers(backup, [replica])

    def check(line):
        expected, deadline = plain(golden.pop(line)), time.monotonic() + 30
        while (printed := plain(run(stage, line))) != expected and "status" in line and time.monotonic() < deadline:
            time.sleep(0.2)  # A server or an agent may not have been read yet.
        assert printed == expected

    check("repl-status.sh")
    check("stop-repl.sh -m db2 -s db3")
    assert replica.slave()["Slave_IO_Running"] == "No"
    check("start-repl.sh -m db2 -s db3")
    assert stage.cluster.follows(replica, backup)
    for stop, start in ("stop-slave.sh", "start-mysqld.sh"), ("stop-mysqld.sh", "start-slave.sh"):
        check(f"{stop} -h db3")
        assert not replica.is_running()
        check(f"{start} -h db3")
        stage.cluster.wait_followers(backup, [replica])
    check("status.sh -a")

    assert "`replicas_from: master`" in run(stage, "start-repl.sh -m db1 -s db3", 5)
    assert "`role: backup`" in run(stage, "failover-repl.sh -m db3 -a", 5)
    assert "is the master" in run(stage, "stop-slave.sh -h db1", 5)
    assert "no server is called db7" in run(stage, "stop-mysqld.sh -h db7", 1)
    assert "means 3 servers" in run(stage, f"stop-mysqld.sh -h {master.host}", 1)

    stage.group.regent("cluster", "apply", stage.cluster.file(durability="lossless"))
    stage.cluster.wait_followers(master, [replica])
    stage.wait_whole(master, backup)
    run(stage, "stop-mysqld.sh -h db1")
    assert backup.is_writable() and not master.is_running()
    assert "db1: down" in run(stage, "status.sh -a")
    run(stage, "start-mysqld.sh -h db1")
    stage.wait_whole(backup, master, 60)
    stage.cluster.wait_caught_up(backup, [master, replica])
    check("failover-repl.sh -m db1 -a")
    stage.wait_whole(master, backup)
    check("repl-status.sh -a")
    assert golden == {} and stage.finish_under(master) == []
