"""Commands that destroy something ask at a prompt, and only there."""
import json
import os
import subprocess

import pytest

from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import binary

ASKING = {"cluster remove shop": "no failover happens", "server remove shop db3": "db3 is deleted",
          "server rebuild shop db3": "old data", "server stop shop db1": "shuts mysqld down",
          "server restart shop db1": "starts it again"}


def at_terminal(terminal, group, line, typed="", is_script=False):
    """A shell with job control runs the command as at a prompt; one without, as in a script."""
    ours, theirs = terminal
    os.write(ours, typed.encode())
    shell = ["setsid", "--ctty", "--wait", "sh", "+m" if is_script else "-m", "-c", '"$@"; exit $?', "sh"]
    done = subprocess.run([*shell, binary("regent"), "--connect", group.running()[0].address, *line.split()],
                          stdin=theirs, capture_output=True, text=True, timeout=120,
                          env={**os.environ, **group.environment()})
    assert ("[y/N]" in done.stderr) == bool(typed), done.stderr
    return done


@pytest.mark.both_in_full
def test_commands_ask_at_a_prompt_and_not_in_a_script(scene, terminal):
    stage = Stage(scene, servers_n=3)
    stage.set_up()
    stage.add_agents()
    stage.wait_whole(stage.cluster.master, stage.cluster.backup)
    group = stage.group
    for line, step in ASKING.items():
        assert step in at_terminal(terminal, group, line + " --dry-run").stdout
        assert step in "".join(json.loads(group.regent("--json", *line.split(), "--dry-run")[1])["steps"])
        done = at_terminal(terminal, group, line, "\n")
        assert done.returncode == 1 and step in done.stderr and "nothing was done" in done.stderr
    assert at_terminal(terminal, group, "server remove shop db1").returncode == 5
    cluster = group.status()["clusters"][0]
    assert [(s.get("job"), s.get("maintenance")) for s in cluster["servers"]] == [(None, None)] * 3
    assert stage.cluster.master.is_writable()

    for line, options in ("server remove shop db3", {"is_script": True}), ("server remove shop db3 --yes", {}):
        assert "db3 is removed" in at_terminal(terminal, group, line, **options).stdout
        group.regent("server", "enrol", "shop", "db3", stage.cluster.servers[2].address)
        group.wait_cluster(lambda c: c["servers"][2]["state"] == "member" and not c["plan"], "db3 is a member", 60)
        group.regent("cluster", "confirm", "shop")  # MySQL needs that for each new server.
        stage.wait_whole(stage.cluster.master, stage.cluster.backup)
    said = at_terminal(terminal, group, "cluster remove shop", "y\n").stdout
    assert f"read_only = 1 from {stage.agents['db1'].option_file}" in said
    assert group.status()["clusters"] == []
