"""A rolling upgrade from a release while clients write all the time: each acknowledged command is applied once
by all; going back is allowed until the last manager is upgraded, and refused without harm once the
version has risen."""
import os

import exactly_once
from each_release import each_release
from exactly_once import check, read_told
from jepsen.stage.managers import Group
from released import FIRST, SECOND
from upgrade import LOG, hand_to, replace, says, wait_version

NEW = "regentd"


def files(directory):
    """Name and bytes of what is stored, but for what a start always makes."""
    found = {}
    for name in sorted(os.listdir(os.path.join(directory, "raft"))):
        with open(os.path.join(directory, "raft", name), "rb") as f:
            found[name] = f.read()
    return found


@each_release(FIRST, in_full=(SECOND,))
def test_upgrade_under_load(scene, release):
    old = release.program("regentd")
    group = Group(scene)
    for manager in group.managers:
        manager.program = old
        manager.write_config(log=LOG)
    group.start()
    wait_version(group, release.version)
    m1, m2, m3 = group.managers
    out, until = scene.path("told"), scene.path("enough")
    clients = exactly_once.start_clients(group, out, until, "--clients", "2", "--commands", "1", "--seconds", "120")

    # One after the other, until one old manager is left; going back is allowed so far.
    replace(group, m1, NEW)
    replace(group, m2, NEW)
    hand_to(group, m1)
    assert says(group, m1)["group_version"] == release.version
    replace(group, m2, old)
    replace(group, m2, NEW)
    replace(group, m3, NEW)
    newest = says(group, m1)["speaks"][1]
    wait_version(group, newest)

    with open(until, "w"):
        pass
    assert clients.wait(60) == 0
    assert check(read_told(out), exactly_once.wait_all_applied(group))["ok"] > 100
    replace(group, m2, NEW)  # It reads snapshot and log of the new version.
    assert says(group, m2)["group_version"] == newest
    if newest > release.version:
        old_program_is_refused(group, m2, old, newest)
    else:
        replace(group, m2, old)  # It reads what the new one has written.
    group.stop()


def old_program_is_refused(group, manager, old, newest):
    """It says why, and touches nothing; the new one works again on the same data."""
    assert manager.stop() == 0
    before = files(manager.data_dir)
    manager.program = old
    code, output = manager.run()
    assert code == 1 and f"version {newest}" in output, output
    assert files(manager.data_dir) == before
    replace(group, manager, NEW)
