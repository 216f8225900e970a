#!/usr/bin/python3
"""Makes tests/compat/stored.tar.xz: the data directories of three managers of the first release, with a history.

    tests/compat/make_stored.py

Run it only when the archive shall hold more: it stands for what users have. In it are a cluster on real servers with
ended plans of each kind, a replaced master in quarantine, a cluster that was never enrolled, a standby, a token, notes,
and a snapshot with more log behind it. The addresses stay those of the archive, on loopback addresses of their own.
"""
import concurrent.futures
import json
import os
import subprocess
import sys
import tarfile

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path[:0] = [ROOT, os.path.join(ROOT, "tests", "lib")]

from jepsen.nemesis import membership  # noqa: E402
import released  # noqa: E402
from jepsen.nemesis.faults import Stage  # noqa: E402
from jepsen.stage.scene import Scene, install_signal_handlers, tail, wait_for  # noqa: E402

ARCHIVE = os.path.join(ROOT, "tests", "compat", "stored.tar.xz")
HOST = "127.77.0.1"
NOTES = 560  # Enough for a snapshot, which comes after 1,024 entries (raft/node.c); all the events are still kept.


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
    asked = stage.scene.spawn("failover", [released.FIRST.program("regent"), "--connect", stage.group.leader().address,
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
    nobody = [("db1", f"{HOST}:9", "master"), ("db2", f"{HOST}:19", "replica")]
    group.add_cluster(cluster.file(name="later", durability="async", servers=nobody))
    group.regent("cluster", "pause", "later")
    membership.add_member(group, "m4", "standby")
    group.regent("token", "create", "m5", "--ttl", "30d")
    address = group.leader().address

    def note(i):
        subprocess.run([released.FIRST.program("regent"), "--connect", address, "note", cluster.name, f"note {i}"],
                       check=True, stdout=subprocess.DEVNULL)

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(note, range(NOTES)))


def store(stage):
    names = ["m1", "m2", "m3"]
    with tarfile.open(ARCHIVE, "w:xz") as archive:
        for name in names:
            archive.add(stage.scene.path(name), name)
        about = {m.name: m.address for m in stage.group.managers if m.name in names}
        archive.add(stage.scene.write("about.json", json.dumps(about)), "about.json")
        archive.add(stage.scene.path("shop.yaml"), "shop.yaml")


def main():
    install_signal_handlers()
    os.environ["REGENT_BUILD"] = os.path.dirname(released.FIRST.program("regentd"))
    os.environ["REGENT_TEST_PLAINTEXT"] = "1"
    with Scene("stored") as scene:
        stage = Stage(scene, host=HOST)
        stage.cluster.accounts = released.FIRST.file("docs", "accounts.md")
        try:
            live_a_little(stage)
            add_the_rest(stage)
        except Exception:
            print(stage.describe())
            raise
        print(stage.group.regent("status")[1], stage.group.regent("plan", "list")[1])
        stage.group.stop()
        store(stage)
    print(f"{ARCHIVE}: {os.path.getsize(ARCHIVE)} bytes")


if __name__ == "__main__":
    main()
