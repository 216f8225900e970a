#!/usr/bin/python3
"""Makes tests/compat/stored-RELEASE.tar.xz: the data directories of three managers of a release, with a history.

    tests/compat/make_stored.py RELEASE         # a name of tests/lib/released.py; after `make`, for the writer

Run it for a new release, or when an archive shall hold more: it stands for what users have. In each are a cluster on
real servers with ended plans, a cluster that was never enrolled, a standby, a token, notes, and a snapshot with more
log behind it. That of the first release has a replaced master in quarantine. Later releases take the tour (tour.py),
which leaves a channel, jobs, a salvage, a verification and limits; their answers on it are in the archive too. The
addresses stay those of the archive, on loopback addresses of their own.
"""
import json
import os
import sys
import tarfile

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path[:0] = [ROOT, os.path.join(ROOT, "tests", "lib")]

from jepsen.nemesis import membership  # noqa: E402
import offers  # noqa: E402
import released  # noqa: E402
from jepsen.nemesis.faults import Stage  # noqa: E402
from jepsen.stage.scene import Scene, binary, install_signal_handlers, tail, wait_for  # noqa: E402
from stored import archive_of  # noqa: E402
from talk import Talk  # noqa: E402
from tour import Tour  # noqa: E402

ENTRIES = 1150  # A snapshot comes after 1,024 (raft/node.c); all the events are still kept.
# What the tour leaves out, so that the log has these kinds of commands too.
CHANGES = """\
server enrol shop db4 {first}
server rename shop db4 db5
server move shop db5 {second}
server remove shop db5 --gone
cluster confirm shop
maintenance on shop --reason work
maintenance off shop
ack shop
"""


def plans(group):
    _, out, _ = group.regent("--json", "plan", "list")
    return json.loads(out)["plans"]


def wait_plan(group, kind, state):
    return wait_for(lambda: f"a plan of kind {kind} is {state}: {plans(group)}", 40, lambda: next(
        (p for p in plans(group) if p["kind"] == kind and p["state"] == state), None), 0.05)


def restart(server):
    server.kill()
    server.process.wait()
    server.start()
    server.wait_ready()


def abort_a_failover(stage):
    """One that an operator asked for and gave up, since its candidate had stopped answering."""
    candidate = stage.cluster.servers[2]
    candidate.freeze()
    asked = stage.scene.spawn("failover", [binary("regent"), "--connect", stage.group.leader().address,
                                           "failover", stage.cluster.name, "--yes", "--to", candidate.name])
    plan = wait_for(lambda: "the failover begins; regent says " + tail(stage.scene.log_path("failover")), 20,
                    lambda: next((p for p in plans(stage.group) if p["kind"] == "failover" and p["state"] == "running"),
                                 None))
    stage.group.regent("plan", "abort", str(plan["token"]))
    stage.scene.end(asked)
    candidate.thaw()
    wait_plan(stage.group, "failover", "aborted")


def live_a_little(stage):
    """The history of a cluster."""
    group, cluster = stage.group, stage.cluster
    first = cluster.master
    for manager in group.managers:
        manager.program = binary("regentd")  # By its path: the group does not wait for a version that it lacks.
    stage.set_up()
    restart(cluster.servers[-1])
    wait_plan(group, "follow", "finished")
    group.wait_ok(first.name)
    first.freeze()
    group.wait_cluster(lambda c: c["master"] not in (first.name, None) and not c["plan"], "db1 is replaced")
    first.thaw()
    wait_plan(group, "close", "finished")
    abort_a_failover(stage)


def add_the_rest(stage):
    group, cluster = stage.group, stage.cluster

    def unused():
        return f"{cluster.host}:{stage.scene.ports.take()}"

    nobody = [("db1", unused(), "master"), ("db2", unused(), "replica")]
    group.add_cluster(cluster.file(name="later", durability="async", servers=nobody))
    group.regent("cluster", "pause", "later")
    if isinstance(stage, Tour):
        for call in offers.calls(CHANGES, first=unused(), second=unused()):
            group.regent(*call)
    membership.add_member(group, "m4", "standby")
    group.regent("token", "create", "m5", "--ttl", "30d")
    leader = group.wait_leader()
    talk = Talk.unix(leader.socket)
    while group.status(leader)["index"] < ENTRIES:
        for i in range(20):
            talk.note(f"note {i}", cluster.name)
    talk.close()


def store(stage, release):
    names = ["m1", "m2", "m3"]
    with tarfile.open(archive_of(release), "w:xz") as archive:
        for name in names:
            archive.add(stage.scene.path(name), name)
        about = {m.name: m.address for m in stage.group.managers if m.name in names}
        archive.add(stage.scene.write("about.json", json.dumps(about)), "about.json")
        archive.add(stage.scene.path("shop.yaml"), "shop.yaml")
        if isinstance(stage, Tour):
            archive.add(stage.scene.path("channels.yaml"), "channels.yaml")
            archive.add(stage.scene.write("answers.json", json.dumps(stage.answers, indent=1)), "answers.json")


def use_programs_of(release, scene):
    """All programs of the scene are the release's; only the writer is today's."""
    build = scene.path("build")
    os.mkdir(build)
    for name in release.programs:
        os.symlink(release.program(name), os.path.join(build, name))
    os.symlink(binary("tests"), os.path.join(build, "tests"))
    os.environ["REGENT_BUILD"] = build
    os.environ.pop("REGENT_POLL_CLIENT", None)


def main():
    releases = {release.name: release for release in released.RELEASES}
    if len(sys.argv) != 2 or sys.argv[1] not in releases:
        sys.exit(f"usage: make_stored.py {' | '.join(releases)}")
    release = releases[sys.argv[1]]
    install_signal_handlers()
    with Scene("stored") as scene:
        use_programs_of(release, scene)
        host = f"127.77.0.{released.RELEASES.index(release) + 1}"
        stage = Stage(scene, host=host, tls=False) if release is released.FIRST else Tour(scene, None, host)
        stage.cluster.accounts = release.accounts(stage.scene.flavour)
        for server in stage.cluster.servers:
            server.append_option("sync_relay_log=1")  # The releases require it.
        try:
            if isinstance(stage, Tour):
                stage.take()
            else:
                live_a_little(stage)
            add_the_rest(stage)
        except Exception:
            print(stage.describe())
            raise
        print(stage.group.regent("status")[1], stage.group.regent("plan", "list")[1])
        stage.group.stop()
        store(stage, release)
    print(f"{archive_of(release)}: {os.path.getsize(archive_of(release))} bytes")


if __name__ == "__main__":
    main()
