"""Backups in a cluster of two: their schedule, their alarms, and what they cost the backup master."""
import glob
import os
import re
import signal
import time

import pytest

from browser_page import Page
from checked_api import Api
from jepsen.stage import outage
from jepsen.stage.backups import PATIENCE_S, BackupStage, time_of
from jepsen.stage.scene import Scene, binary, wait_for
from jepsen.stage.servers import Server
from test_api import metrics_of
from test_dashboard import carry_out, look, needs_browser
from test_restore import ask_until_done

pytestmark = pytest.mark.both_in_full

IS_LOCKED_OUT = "state = 'Waiting for backup lock' AND user = 'system user'"
CLONES = "info LIKE 'CLONE LOCAL%'"


def sessions_n(server: Server, condition: str) -> int:
    return int(server.value(f"COUNT(*) FROM information_schema.PROCESSLIST WHERE {condition}"))


def find_tool(scene: Scene) -> int | None:
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            with open(f"/proc/{pid}/cmdline", "rb") as f:
                words = f.read()
        except OSError:
            continue
        if b"\0--backup\0" in words and f"--datadir={scene.dir}/".encode() in words:
            return int(pid)
    return None


def stop_within_lock(stage: BackupStage, server: Server) -> None:
    """Lets mariadb-backup run in small steps, until it blocks commits."""
    pid = wait_for("mariadb-backup runs", PATIENCE_S, lambda: find_tool(stage.scene))

    def step() -> bool:
        os.kill(pid, signal.SIGCONT)
        time.sleep(0.001)
        os.kill(pid, signal.SIGSTOP)
        stage.write(2)
        return sessions_n(server, IS_LOCKED_OUT) > 0

    wait_for("the backup holds up the applier", PATIENCE_S, step, 0)


def time_commits(server: Server) -> str:
    took_ms = []
    with server.connect() as session:
        for _ in range(500):
            began = time.monotonic()
            session.query("UPDATE shop.counter SET n = n + 1")
            took_ms.append((time.monotonic() - began) * 1000)
    took_ms.sort()
    return f"median {took_ms[250]:.2f} ms, longest {took_ms[-1]:.0f} ms"


@pytest.mark.only_in_full
@pytest.mark.parametrize("move", ["failover", "switchover"])
def test_backup_hinders_neither_commits_nor_a_promotion(scene: Scene, move: str) -> None:
    stage = BackupStage(scene)
    master, backup = stage.cluster.servers
    stage.cluster.give_own_accounts()
    stage.set_up(durability="prefer-lossless")
    stage.add_agents()
    master.type("CREATE TABLE shop.counter (n INT PRIMARY KEY)", "INSERT INTO shop.counter VALUES (0)")
    stage.write(20)
    stage.wait_settled()
    assert stage.ask("backup", "take", "shop", "--name", "whole")["server"] == backup.name
    print("commits without a backup:", time_commits(master))
    is_mariadb = "MariaDB" in backup.value("@@version")
    if not is_mariadb:
        # 8.0 copies a small server at once, whatever the limit.
        stage.group.regent("cluster", "pause", "shop")  # Else Regent sets super_read_only again within a slow INSERT.
        backup.force("CREATE TABLE shop.ballast (id SERIAL, v LONGBLOB)",
                     *["INSERT INTO shop.ballast (v) VALUES (REPEAT('x', 8000000))"] * 30, logged=False)
        stage.group.regent("cluster", "resume", "shop")
        backup.sql("SET GLOBAL clone_max_data_bandwidth = 1")
    command = scene.spawn("backup", [binary("regent"), "--connect", stage.group.wait_leader().address, "backup", "take",
                                     "shop"], env=stage.group.environment())
    if is_mariadb:
        stop_within_lock(stage, backup)
    else:
        wait_for("the clone runs", PATIENCE_S, lambda: sessions_n(backup, CLONES))
    unacknowledged_n = master.status("Rpl_semi_sync_master_no_tx")
    print("commits during a backup:", time_commits(master))
    assert master.status("Rpl_semi_sync_master_no_tx") == unacknowledged_n
    assert stage.group.status_now()["lossless"]
    assert sessions_n(backup, IS_LOCKED_OUT if is_mariadb else CLONES) > 0

    stage.note_fault()
    if move == "failover":
        stage.agents[master.name].mysqld.kill()
    else:
        stage.run("switchover", "shop", "--yes")
    stage.group.wait_cluster(lambda c: c["master"] == backup.name, "the master is replaced", PATIENCE_S)
    stage.write(20)
    assert command.wait(PATIENCE_S) != 0
    print(f"writes stopped for {outage.longest_gap_ms(outage.read(stage.writer.record), stage.fault_us)} ms")
    assert not [event for event in stage.group.events() if "a lock" in event["text"] + event["evidence"]]
    wait_for("the copy ends", 20, lambda: sessions_n(backup, CLONES) == 0 and find_tool(scene) is None)
    wait_for("its files go", 20, lambda: not glob.glob(f"{stage.agents[backup.name].backup_dir}/.partial*"))
    stage.wait_settled()
    assert stage.finish_under(backup) == []


@pytest.mark.only_in_full
def test_backups_run_by_themselves_and_faults_raise_alarms(scene: Scene) -> None:
    stage = BackupStage(scene)
    api = Api(stage.group, alarms={"after": "2s"})
    stage.start(every="5s", prove="0s")
    leader = stage.group.wait_leader()

    def wait_alarms(*causes: str) -> None:
        wait_for(lambda: f"the alarms are {causes}:\n{stage.group.regent('status', check=False)[1]}", PATIENCE_S,
                 lambda: tuple(a["cause"] for a in api.ask(leader, "/v1/alarm/list")[1]["alarms"]) == causes, 0.2)

    stage.write(20)
    stage.group.wait_cluster(lambda c: len(c["backups"]["backups"]) > 1, "two backups are stored", PATIENCE_S)
    stage.declare(every="1d", prove="0s")
    wait_alarms()
    stage.wait_archived()
    store, = api.ask(leader, "/v1/agent/list")[1]["stores"]
    assert store["backups"][0]["name"] in stage.run("backup", "list")
    assert "recoverable from " in stage.run("status")
    start_s = metrics_of(api, leader)[1]['regent_backup_recoverable_from_timestamp_seconds{cluster="shop"}']
    assert abs(start_s - time_of(store["recoverable_from"])) < 0.01

    os.rename(stage.store_dir, scene.path("unmounted"))
    wait_alarms("archive")
    assert "not being archived" in stage.group.regent("backup", "take", "shop", check=False)[2]
    stage.write(20)
    os.rename(scene.path("unmounted"), stage.store_dir)
    wait_alarms()
    assert stage.wait_archived()["recoverable_from"] == store["recoverable_from"]
    assert stage.finish_under(stage.cluster.master) == []


@needs_browser
@pytest.mark.only_in_full
def test_the_dashboard_shows_what_is_recoverable_and_proves_it(scene: Scene) -> None:
    stage = BackupStage(scene)
    api, page = Api(stage.group), Page(scene)
    stage.start(every="0s", prove="0s")
    page.log_in(api.url(stage.group.wait_leader()), "operator")
    page.visit("/clusters/shop")
    page.see("not recoverable until a backup is complete")
    ask_until_done(api, "/v1/backup/take", {"cluster": "shop", "backup": "monday"})
    page.see(re.compile(r"Recoverable from .*\d.* to .*\d.*Last provennever"), "section")
    carry_out(page, "Prove a backup", "the cluster")
    page.see(re.compile(r"Last proven.*restored in \d"), "section")
    look(page, "backups")
    beside = {"cluster": "shop", "beside": "db2"}
    socket = ask_until_done(api, "/v1/restore", beside)["socket"]
    assert os.path.exists(socket)
    ask_until_done(api, "/v1/restore", {**beside, "remove": True})
    assert not os.path.exists(socket)
