"""Data directories of each release (make_stored.py), and all that it offered on the command line: both programs
run on copies of the same directories and are asked the same, by both versions of `regent`."""
import json
import os
import socket
import subprocess

import offers
import pytest
from each_release import each_release
from jepsen.stage.managers import Group
from jepsen.stage.scene import binary, wait_for
from receivers import Receiver, Smtp
from released import FIRST, SECOND
from shape import differences, missing
from stored import unpack
from upgrade import says, wait_version


class Stored(Group):
    """Three managers on a copy of the stored directories, at the addresses that are in them."""

    def __init__(self, scene, release, name, program, client):
        super().__init__(scene, tls=False)
        self.release = release
        self.dir = unpack(release, scene.path(name))
        self.client = client
        with open(os.path.join(self.dir, "about.json"), encoding="utf-8") as about:
            addresses = json.load(about)
        for m in self.managers:
            m.program = program
            m.address = addresses[m.name]
            m.data_dir = os.path.join(self.dir, m.name)
        for m in self.managers:
            # No alarm comes or goes between two plays.
            m.write_config(alarms=None if release is FIRST else "{after: 60m}")
            m.start()
        self.wait_leader(30)

    def ask(self, call, client):
        """Exit code, JSON (a list of its lines if there are several) or None, and what was said."""
        addresses = ",".join(m.address for m in self.managers)
        form = [] if call[0] in offers.OLD_SCRIPTS else ["--json"]
        done = subprocess.run([client, "--connect", addresses, *form, *call], capture_output=True, text=True,
                              stdin=subprocess.DEVNULL, timeout=30, check=False,
                              env={**os.environ, **self.environment()})
        lines = done.stdout.splitlines()
        try:
            said = [json.loads(line) for line in lines] if call[0] == "events" else json.loads(done.stdout)
        except ValueError:
            said = None
        return done.returncode, said, done.stdout + done.stderr

    def play(self, client):
        """All calls in order; 'call' -> what ask() returns."""
        export = self.scene.write("export.json", self.ask(["state", "export"], client)[2])
        plan = self.ask(["plan", "list"], client)[1]["plans"][0]["token"]
        calls = offers.calls(offers.of(offers.ONLINE, self.release), plan=plan, export=export,
                             file=os.path.join(self.dir, "shop.yaml"), channels=os.path.join(self.dir, "channels.yaml"))
        return [(" ".join(call), *self.ask_when_ready(call, client)) for call in calls]

    def ask_when_ready(self, call, client):
        """After `member transfer` the new leader refuses what is about jobs, until its agents can have found it."""
        def answer():
            code, said, text = self.ask(call, client)
            is_early = list(call[:2]) == ["server", "cancel"] and said and said.get("result") == "busy"
            return not is_early and (code, said, text)

        return wait_for(f"the leader takes `{' '.join(call)}`", 15, answer, 0.1)


@pytest.fixture
def alone(release):
    """The addresses are those of the archive, so one run at a time."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as lock:
        def take():
            try:
                lock.bind(f"\0regent-test-stored-{release.name}")
                return True
            except OSError:
                return False

        wait_for("another run of this test ends", 300, take, 0.2)
        yield


def compare(old, new, who):
    """Two plays: the same exit codes, and nothing missing in the JSON."""
    wrong = []
    for (call, old_code, old_said, old_text), (_, new_code, new_said, new_text) in zip(old, new):
        if old_code != new_code:
            wrong.append(f"{call}: exit {new_code} ({new_text.strip()}), and was {old_code} ({old_text.strip()})")
        else:
            wrong += [f"{call}: {text}" for text in missing(old_said, new_said)]
    assert not wrong, f"{who}:\n" + "\n".join(wrong)


def events_until_stored(events):
    """A note was the last thing that was done before."""
    last = max(e["index"] for e in events if e["kind"] == "note")
    return [e for e in events if e["index"] <= last]


def history_of_version_2(ask):
    salvages = ask("salvage", "list")["salvages"]
    declared = ("name", "from", "to", "position", "source", "sink", "cluster_timeout_ms", "on_cluster_lost", "epoch")
    kept = {"salvages": [ask("salvage", "show", str(s["id"])) for s in salvages],
            "channels": [{key: c[key] for key in declared} for c in ask("channel", "list")["channels"]],
            "jobs": [s["job"] for s in ask("agent", "list")["servers"] if s.get("job")],
            "limits": [(one["name"], one["value"]) for one in ask("limits", "show")["limits"] if not one["default"]],
            "verification": ask("verification", "show", "shop")["verification"]}
    assert all(kept.values()), kept
    return kept


def history(group, client):
    """What was decided before the directories were stored."""
    def ask(*call):
        code, said, text = group.ask(call, client)
        assert code == 0, f"{' '.join(call)}: exit {code}; its end: {text[-250:]!r}\n{group.describe()}"
        return said

    members = [{key: m[key] for key in ("id", "name", "address", "want")} for m in ask("member", "list")["members"]]
    clusters = [{"name": c["name"], "epoch": c["epoch"], "master": c["master"], "paused": c["paused"],
                 "servers": [(s["name"], s["address"], s["state"]) for s in c["servers"]]}
                for c in ask("status")["clusters"]]
    return {**(history_of_version_2(ask) if group.release is not FIRST else {}),
            "plans": ask("plan", "list")["plans"], "tokens": ask("token", "list")["tokens"], "members": members,
            "plan": [ask("plan", "show", str(p["token"])) for p in ask("plan", "list")["plans"]],
            "events": events_until_stored(ask("events")), "clusters": clusters,
            "shop": ask("cluster", "show", "shop"), "export": ask("state", "export")["clusters"]}


@each_release()
def test_directories_and_commands(scene, release, alone):
    old_client, new_client = release.program("regent"), binary("regent")
    new_client_plain = os.environ.get("REGENT_POLL_CLIENT", new_client)  # One play with sanitizers is enough.
    old = Stored(scene, release, "old", release.program("regentd"), old_client)
    was = history(old, old_client)
    baseline = old.play(old_client)
    compare(baseline, old.play(new_client_plain), "the new regent asks the old managers")
    old.stop()

    new = Stored(scene, release, "new", "regentd", new_client)
    wrong = differences(was, history(new, new_client))
    assert not wrong, "\n".join(wrong)
    compare(baseline, new.play(new_client), "the new regent asks the new managers")
    compare(baseline, new.play(old_client), "the old regent asks the new managers")
    becomes_new(new)


def becomes_new(group):
    """When the standby that is away is out of the group, the active version rises; then all start again."""
    manager = group.managers[0]
    assert says(group, manager)["group_version"] == group.release.version
    group.regent("member", "remove", "m4")
    newest = says(group, manager)["speaks"][1]
    wait_version(group, newest)
    group.stop()
    for m in group.managers:
        m.start()
    group.wait_leader(30)
    wait_version(group, newest)
    group.stop()


@each_release()
def test_every_option_is_in_the_comparison(release):
    assert offers.missing(release) == []


@each_release(SECOND, in_full=(FIRST,))
def test_offline_commands(scene, release):
    """Those that ask no manager."""
    unpack(release, scene.path("data"))
    smtp = Receiver(scene, Smtp)
    plays = []
    for name, client in (("old", release.program("regent")), ("new", binary("regent"))):
        calls = offers.calls(offers.of(offers.OFFLINE, release), pki=scene.path("pki-" + name),
                             data=scene.path("data", "m1"), answers=release.file("docs", "answers.yaml.example"),
                             smtp=f"smtp://127.0.0.1:{smtp.port}")
        play = []
        for call in calls:
            done = subprocess.run([client, *call], capture_output=True, text=True, errors="replace",
                                  stdin=subprocess.DEVNULL, timeout=30, check=False,
                                  env={**os.environ, "REGENT_CONNECT": offers.NONE})
            play.append((" ".join(call), done.returncode, None, done.stdout + done.stderr))
        plays.append(play)
    compare(*plays, "commands without a manager")
