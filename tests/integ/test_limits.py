"""The limits of a group: set, reached, and kept by restarts, snapshots and new members. The servers are simulated."""
import concurrent.futures
import glob
import json
import os
import subprocess

import pytest

from fleet import Fleet
from checked_api import Api
from jepsen.nemesis import membership
from jepsen.stage.managers import Follow, Group
from jepsen.stage.scene import binary, wait_for

pytestmark = pytest.mark.mariadb


def limits(group, key="value"):
    return {row["name"]: row[key] for row in json.loads(group.regent("--json", "limits", "show")[1])["limits"]}


def refused(group, code, *words):
    ended, _, said = group.regent(*words, check=False)
    assert ended == code, said
    return said


def resident_kb(manager):
    with open(f"/proc/{manager.process.pid}/status") as f:
        return next(int(line.split()[1]) for line in f if line.startswith("RssAnon:"))


def write_notes(api, first, n):
    leader = api.group.wait_leader()

    def note(number):
        assert api.ask(leader, "/v1/note", {"text": str(number)})[0] == 200

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(note, range(first, first + n)))


def notes_of(events):
    return [int(event["text"]) for event in events if event["kind"] == "note"]


def read_notes(stream, n):
    found = []
    while len(found) < n:
        line = stream.readline().decode()
        assert line, "the stream has ended"
        if line.startswith("data: ") and '"kind"' in line:
            found += notes_of([json.loads(line[6:])])
    return found


@pytest.fixture
def api(scene):
    group = Group(scene, tls=True)
    made = Api(group)
    group.start()
    wait_for("the group has its version", 30, lambda: "version.raised" in group.regent("events")[1])
    yield made
    group.stop()


def test_limits_are_reached_and_raised(api, scene):
    group = api.group
    assert limits(group) == {"clusters": 255, "servers": 16, "events": 1024, "plans": 128}
    fleet = Fleet(group, 2)
    fleet.declare()
    said = group.regent("limits", "set", "clusters=2", "servers=4")[1]
    assert said == "the group now has the limit clusters=2, servers=4\n"
    rows = [line.split()[:6] for line in group.regent("limits", "show")[1].splitlines()]
    assert rows[:2] == [["LIMIT", "USED", "VALUE", "FROM", "LOWEST", "CEILING"],
                        ["clusters", "2", "2", "operator", "2", "255"]]
    third = scene.write("third.json", json.dumps({"regent_state": 1, "clusters": [fleet.declaration(3)]}))
    assert "`regent limits set clusters=3`" in refused(group, 1, "state", "import", third)
    fifth = ("c1", "db5", f"127.1.1.5:{fleet.port}")
    assert "`regent limits set servers=5`" in refused(group, 1, "server", "enrol", *fifth)
    assert "`regent limits set servers=5`" in refused(group, 1, "server", "add", *fifth, "--dry-run")
    assert "cannot be below 2" in refused(group, 1, "limits", "set", "events=2048", "clusters=1")
    assert "ceiling" in refused(group, 1, "limits", "set", "events=16385")
    for wrong in "events", "event=1", "=1", "events=", "events=-1", "events=8k":
        assert wrong in refused(group, 2, "limits", "set", wrong)
    for code, value in (2, "8k"), (1, 0), (1, 2**32 - 1), (1, 2**32 + 2000), (1, 2**64 + 2000):
        said = refused(group, code, "limits", "set", f"events={value}")
        assert f"events={value}" in said and "from 1024 to 16384" in said
    assert "from 2 to 255" in refused(group, 1, "limits", "set", "clusters=0")
    assert "second time" in refused(group, 2, "limits", "set", "events=2000", "events=3000")

    follower = next(m for m in group.running() if m is not group.wait_leader())
    for wrong in {"events": 0}, {"events": "many"}, {"events": True}, {"events": -1}, {"events": 1}, {}:
        status, said = api.ask(follower, "/v1/limits/set", wrong)
        assert status in (400, 422) and said["error"], (wrong, status, said)
    assert limits(group)["events"] == 1024
    status, said = api.ask(follower, "/v1/limits/set", {"clusters": 3, "servers": "default"})
    assert status == 200 and said["limits"] == api.ask(follower, "/v1/limits/show", role="viewer")[1]["limits"]
    assert limits(group, "default") == {"clusters": False, "servers": True, "events": True, "plans": True}
    group.regent("state", "import", third)


@pytest.mark.mariadb_in_full
def test_events_across_changes_of_their_limit(api):
    group = api.group
    follow, stream = Follow(group), api.stream(group.running()[0], "?since=0")
    write_notes(api, 0, 1100)
    streamed = read_notes(stream, 1100)
    kept = group.events()
    assert len(kept) == 1024

    streams = [api.stream(m) for m in group.managers]
    before_kb = [resident_kb(m) for m in group.managers]
    group.regent("limits", "set", "events=16384")
    for own in streams:
        while b"limits.changed" not in (line := own.readline()):
            assert line, "the stream has ended"
    for manager, kb in zip(group.managers, before_kb):
        assert resident_kb(manager) - kb < 4000  # The room for these events has 31,000.
    membership.add_member(group, "m4")
    write_notes(api, 1100, 1100)
    assert group.events()[:1024] == kept and len(notes_of(group.events())) == 2124

    before = group.events()
    said = group.regent("limits", "set", "events=1500", "plans=64")[1]
    assert said.endswith(f"plans=64; {len(before) + 1 - 1500} old events were dropped\n")  # The change is one, too.
    write_notes(api, 2200, 900)
    streamed += read_notes(stream, 2000)
    followed = []
    wait_for("--follow has all", 20, lambda: followed.extend(notes_of(follow.take())) or len(followed) >= 3100)
    assert followed == streamed and sorted(streamed) == list(range(3100))
    follow.stop()
    kept = group.events()
    assert len(kept) == 1500 and notes_of(kept) == streamed[-1499:]

    # The log has lost its beginning, so the newest member begins with a snapshot, as all do after a restart.
    newest = membership.add_member(group, "m5")
    wait_for("it has a snapshot", 10, lambda: glob.glob(os.path.join(newest.data_dir, "**/snapshot-*"), recursive=True))
    group.stop()
    done = subprocess.run([binary("regent"), "log", "check", *(m.data_dir for m in group.managers)],
                          capture_output=True, text=True, check=False)
    assert done.returncode == 0 and "logs agree" in done.stdout, done.stdout + done.stderr
    for manager in group.managers:
        manager.start()
    group.wait_leader()
    assert limits(group) == {"clusters": 255, "servers": 16, "events": 1500, "plans": 64}
    assert notes_of(group.events())[-1400:] == streamed[-1400:]


@pytest.mark.mariadb_in_full
def test_open_alarm_outlasts_a_lower_limit_of_events(scene):
    def kinds():
        return [event["kind"] for event in group.events() if event["kind"].startswith("alarm.")]

    group = Group(scene, tls=True)
    api = Api(group, alarms={"after": "1s"}, hooks=[{"name": "page", "at": "alarm", "run": "/bin/true"}])
    group.start()
    group.regent("limits", "set", "events=4096")
    next(m for m in group.running() if m is not group.wait_leader()).stop()
    wait_for("the alarm is recorded", 20, kinds)
    write_notes(api, 0, 1100)
    assert kinds() == ["alarm.raised"]
    group.regent("limits", "set", "events=1024")
    wait_for("it is recorded again", 10, lambda: kinds() == ["alarm.open"])
    group.stop()
