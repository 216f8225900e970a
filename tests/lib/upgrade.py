"""Managers of a group that are replaced by those of another version, one by one, while the group works.

The managers must log what they apply: write_config(log=LOG).
"""
import json

from exactly_once import Witness
from jepsen.stage.scene import Failure, wait_for

LOG = "{level: debug}"


def says(group, manager):
    """What one manager says of versions, or None."""
    code, out, _ = group.regent("--json", "version", manager=manager, check=False)
    return json.loads(out)["manager"] if code == 0 else None


def wait_version(group, version, seconds=15):
    """Until all managers say that the group runs at that version of the format."""
    wait_for(lambda: f"the group runs at version {version}; managers say {[says(group, m) for m in group.managers]}",
             seconds, lambda: all((says(group, m) or {}).get("group_version") == version for m in group.managers), 0.1)


def replace(group, manager, program):
    """Ends a manager and starts that program on its data; it must come back into the group."""
    code = manager.stop()
    if code != 0:
        raise Failure(f"{manager.name} ended with {code}:\n{manager.log()}")
    manager.program = program
    manager.start()
    other = next(m for m in group.managers if m is not manager)
    _, said, _ = group.regent("note", f"{manager.name} runs {program}", manager=other)
    index = int(said.split("index ")[1].split(";")[0])

    def look():
        if not manager.is_running():
            raise Failure(f"{manager.name} ended:\n{manager.log()}")
        witness = Witness(manager.name, group.scene.log_path(manager.name))
        return index in witness.applied or witness.restored >= index

    wait_for(f"{manager.name} has come back as {program}", 30, look, 0.1)


def hand_to(group, manager):
    """Makes a manager the leader."""
    def leads():
        if group.leader() is manager:
            return True
        group.regent("member", "transfer", manager.name, check=False)
        return group.leader() is manager

    wait_for(f"{manager.name} leads", 30, leads, 0.1)
