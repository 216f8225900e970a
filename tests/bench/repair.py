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
    agent              its greatest resident memory, beside that before the first copy

floor_ms is, for the acker, its replacement without managers (floor.py); for the others, the time that a killed server
needs from its start until it answers. Exit codes: verdict.py.
"""
import os
import sys
import time

sys.path[:0] = [os.path.abspath(os.path.join(__file__, "../../..", folder)) for folder in ("", "tests/lib")]

from jepsen.stage import outage  # noqa: E402
import provision  # noqa: E402
from floor import acker_floor_ms  # noqa: E402
from jepsen.nemesis.faults import Stage  # noqa: E402
from jepsen.stage.cluster import WRITER  # noqa: E402
from jepsen.stage.scene import Failure, Scene, wait_for  # noqa: E402
from measure import number, percentile, ratio  # noqa: E402
from verdict import count_lost, judge, note, part, require  # noqa: E402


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
    start_ms = since_ms(began)
    stage.cluster.wait_followers(new, [old])
    following_ms = since_ms(began)
    stage.wait_whole(new, old)
    return {"start": start_ms, "master-following": following_ms, "master-backup": since_ms(began)}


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
            return figures, count_lost(stage.finish_under(stage.cluster.backup))
        except Failure:
            note(stage.describe())
            raise


def main():
    runs_n, megabytes = number("RUNS", 10), number("MEGABYTES", 500)
    require(WRITER, "regent-agent", flavour="mariadb")
    took, acker_floors, lost = {}, [], 0
    for _ in range(runs_n):
        with part():
            acker_floors.append(acker_floor_ms())
            figures, lost_now = run()
            lost += lost_now
            for name, ms in figures.items():
                took.setdefault(name, []).append(ms)
    starts = took.pop("start", [])
    for name, ms in took.items():
        p50, floor = percentile(ms, 50), percentile(acker_floors if name.startswith("acker") else starts, 50)
        print(f"{name} runs={len(ms)} ms min={min(ms):.0f} p50={p50:.0f} max={max(ms):.0f} lost={lost}"
              f" floor_ms={floor:.0f} ratio={ratio(p50, floor)}", flush=True)
    provision.compare(megabytes)


if __name__ == "__main__":
    sys.exit(judge("bench-repair", main))
