#!/usr/bin/python3
"""How fast a cluster returns to its declared shape.

    make bench-repair [RUNS=10]

Each run has a lossless cluster of four servers with an account each, and a writer. Its backup is killed and started
again, then its master. One line a figure, in milliseconds:

    acker-lost        the longest gap between two acknowledged writes
    acker-replaced    from the kill until a failover is possible without that server
    master-following  from the start of the old master until it replicates
    master-backup     and until it alone acknowledges

Then agents start the servers, and a replica with MEGABYTES (500) of data is rebuilt:

    replica-restarted  from its kill until it replicates
    backup-restarted   from its kill until it alone acknowledges
    provisioning       the speed of the step copy, as a share of the bare tool's (provision.py)
    agent              its greatest resident memory

Exit 1 when a row was lost, or a figure is over its bound.
"""
import os
import sys
import time

sys.path[:0] = [os.path.abspath(os.path.join(__file__, "../../..", folder)) for folder in ("", "tests/lib")]

from jepsen.stage import outage  # noqa: E402
import provision  # noqa: E402
from failover import note, percentile  # noqa: E402
from jepsen.nemesis.faults import Stage  # noqa: E402
from jepsen.stage.scene import Failure, Interrupted, Scene, install_signal_handlers, wait_for  # noqa: E402

BOUNDS = {"acker-lost": (50, 600), "master-following": (100, 5000), "master-backup": (100, 5000),
          "replica-restarted": (100, 5000), "backup-restarted": (100, 5000)}  # Percentile, ms.


def since_ms(began):
    return (time.monotonic() - began) * 1000


def lose_acker(stage):
    master, backup = stage.cluster.servers[:2]
    began = time.monotonic()
    backup.kill()
    stage.write(50)
    stage.group.wait_cluster(lambda c: backup.name not in c["ackers"], f"{backup.name} leaves the ackers")
    figures = {"acker-lost": outage.longest_gap_ms(outage.read(stage.writer.record), int(began * 1e6)),
               "acker-replaced": since_ms(began)}
    backup.process.wait()
    backup.start()
    stage.wait_whole(master, backup)
    return figures


def lose_master(stage):
    old, new = stage.cluster.servers[:2]
    stage.fault("kill")
    stage.wait_replaced()
    old.process.wait()
    began = time.monotonic()
    old.start()
    old.wait_ready()
    stage.cluster.wait_followers(new, [old])
    following_ms = since_ms(began)
    stage.wait_whole(new, old)
    return {"master-following": following_ms, "master-backup": since_ms(began)}


def restart_by_agents(stage):
    backup, master, _, replica = stage.cluster.servers
    figures = {}
    stage.add_agents()
    for name, server in ("replica-restarted", replica), ("backup-restarted", backup):
        began = time.monotonic()
        stage.agents[server.name].mysqld.kill()
        stage.agents.wait_job(server.name, "it is started", lambda job: job["state"] == "finished")
        stage.cluster.wait_followers(master, [server])
        if server is backup:
            wait_for("it acknowledges", 30, lambda: server.status("Rpl_semi_sync_slave_status") == "ON")
            stage.wait_whole(master, backup)
        figures[name] = since_ms(began)
        stage.wait_whole(master, backup)
    return figures


def run():
    """The figures of one run, and the number of lost rows."""
    with Scene("bench") as scene:
        stage = Stage(scene)
        try:
            stage.cluster.give_own_accounts()
            stage.set_up(durability="lossless")
            stage.wait_whole(stage.cluster.master, stage.cluster.backup)
            stage.write(100)
            figures = {**lose_acker(stage), **lose_master(stage), **restart_by_agents(stage)}
            return figures, len(stage.finish_under(stage.cluster.backup))
        except Failure:
            note(stage.describe())
            raise


def main():
    install_signal_handlers()
    try:
        runs = [run() for _ in range(max(1, int(os.environ.get("RUNS") or 10)))]
        is_fast = provision.compare(int(os.environ.get("MEGABYTES") or 500))
    except (Failure, Interrupted) as e:
        note(f"bench-repair: {e}")
        return 1
    lost = sum(n for _, n in runs)
    is_good = is_fast and lost == 0
    for name in runs[0][0]:
        ms = [figures[name] for figures, _ in runs]
        print(f"{name} runs={len(ms)} ms min={min(ms):.0f} p50={percentile(ms, 50):.0f} max={max(ms):.0f} lost={lost}")
        if name in BOUNDS and percentile(ms, BOUNDS[name][0]) > BOUNDS[name][1]:
            note(f"  {name} is over its bound of {BOUNDS[name][1]} ms")
            is_good = False
    return 0 if is_good else 1


if __name__ == "__main__":
    sys.exit(main())
