"""The agent needs a write to a disk that is full or read-only just then."""
import contextlib
import os
import pathlib
import shutil
import subprocess
import time

import pytest
from jepsen.stage.scene import wait_for
from test_agent import events, finish, regent, set_up
from test_copies import REBUILD, set_up_with

pytestmark = [pytest.mark.only_in_full, pytest.mark.mariadb_in_full, pytest.mark.usefixtures("own_mounts")]


def give_own_disk(scene, path, size):
    shutil.move(path, path + ".template")
    os.mkdir(path)
    subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", "none", path], check=True)
    scene.at_close(lambda: subprocess.run(["umount", "-l", path], check=False))
    shutil.copytree(path + ".template", path, dirs_exist_ok=True)


def give_state_own_disk(stage):
    agent = stage.agents["db3"]
    agent.stop()
    give_own_disk(stage.group.scene, f"{agent.dir}/state", "1M")
    stage.group.scene.at_close(agent.mysqld.kill)  # Before that disk goes: it has the pid.
    return agent, f"{agent.dir}/state"


@contextlib.contextmanager
def full(path):
    ballast = pathlib.Path(path, ".ballast")
    with ballast.open("wb", buffering=0) as f, pytest.raises(OSError, match="No space left"):
        while True:
            f.write(bytes(1 << 20))
    yield
    ballast.unlink()


def test_server_that_waits_for_a_full_state_dir_is_started_and_not_rebuilt(scene):
    stage = set_up(scene)
    agent, state = give_state_own_disk(stage)
    agent.start()
    stage.agents.wait_connected()
    with full(state):
        agent.mysqld.kill()
        wait_for("status names the disk", 20, lambda: "free space on that disk" in regent(stage, "status"))
        time.sleep(5)  # Four starts would have failed by then, and a rebuild begun.
        assert len(events(stage, "job.failed")) == 1 and stage.agents.listed()["db3"]["job"]["kind"] == "start"
    stage.agents.wait_job("db3", "it is started", lambda job: (job["kind"], job["state"]) == ("start", "finished"))
    finish(stage)


def test_agent_starts_on_a_read_only_state_dir(scene):
    stage = set_up(scene)
    agent, state = give_state_own_disk(stage)
    wait_for("it is missed", 20, lambda: not stage.agents.listed()["db3"]["agent"]["connected"])
    subprocess.run(["mount", "-o", "remount,ro", state], check=True)
    agent.start()
    stage.agents.wait_connected()
    subprocess.run(["mount", "-o", "remount,rw", state], check=True)
    assert subprocess.run(["flock", "--nonblock", f"{state}/lock", "true"], check=False).returncode == 1
    finish(stage)


def test_discard_on_a_full_data_disk_is_refused_before_the_kill(scene):
    def lay_out(_, server):
        give_own_disk(scene, server.data, "400M")
        pathlib.Path(server.data, "own.pem").write_text("A file that outlasts the data.", encoding="ascii")

    stage = set_up_with(scene, lay_out)
    replica = stage.cluster.servers[2]
    pid = replica.pid
    with full(replica.data):
        assert "No space left" in regent(stage, *REBUILD, "--discard", code=1)
    assert replica.pid == pid and "quarantined" not in regent(stage, "status")
    regent(stage, *REBUILD, "--discard")
    finish(stage)


def test_old_data_is_said_to_be_back_when_a_later_write_fails(scene):
    stage = set_up(scene)
    replica, agent = stage.cluster.servers[2], stage.agents["db3"]
    options = os.path.dirname(agent.option_file)
    agent.stop()
    give_own_disk(scene, options, "1M")
    replica.force("CREATE TABLE shop.own (n INT)", logged=False)
    agent.mysqld_program = scene.write("filling-mysqld", f"""#!/bin/sh
        case "$*" in *--version*|*--print-defaults*|*--help*) ;; *)
            if grep -q "For one start" {agent.option_file}; then exit 1; fi
        esac
        if [ -e {replica.data}.regent/failed-* ]; then cat /dev/zero >> {options}/ballast 2> /dev/null; fi
        exec {agent.mysqld_program} "$@"
        """)
    os.chmod(agent.mysqld_program, 0o755)
    agent.write_config()
    agent.start()
    stage.agents.wait_connected()
    said = regent(stage, *REBUILD, code=1)
    assert os.path.exists(f"{replica.data}/shop/own.frm") and not agent.old_data()
    assert "the old data is back" in said and "No space left" in said
    agent.stop()
    agent.mysqld_program = replica.dialect.program()
    agent.write_config()
    os.unlink(f"{options}/ballast")
    agent.start()
    stage.agents.wait_connected()
    regent(stage, *REBUILD)
    finish(stage)
