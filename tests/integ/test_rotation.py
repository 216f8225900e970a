"""`regent cluster accounts --rotate`. Root reaches the managers of this machine without SSH."""
import configparser
import contextlib
import json
import os
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pymysql
import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.backups import PATIENCE_S, BackupStage, time_text
from jepsen.stage.managers import Group
from jepsen.stage.ring import Ring
from jepsen.stage.scene import Scene, binary, wait_for
from jepsen.stage.servers import Server
from jepsen.stage.sites import Sites
from test_accounts import end_sessions
from test_restore import assert_all_have, order, set_up

pytestmark = [pytest.mark.only_in_full, pytest.mark.skipif(os.geteuid() != 0, reason="others would need SSH")]
DENIED = 1045


def words(group: Group, name: str = "shop") -> list[str]:
    return ["cluster", "accounts", name, "--rotate", "--ssh", "false", "--config", group.scene.path("m?.yaml")]


def rotate(group: Group, *options: str, code: int = 0, name: str = "shop") -> str:
    got, out, err = group.regent(*words(group, name), *options, check=False, seconds=240)
    assert got == code, out + err
    return str(out + err)


@contextlib.contextmanager
def running_until(group: Group, line: str) -> Iterator[Any]:
    """The process of the command, once it has printed that. It is killed afterwards."""
    argv = [binary("regent"), "--connect", ",".join(m.address for m in group.managers), *words(group)]
    child = group.scene.spawn("rotate", argv, env=group.environment(), stdout=subprocess.PIPE)
    with child.stdout:
        assert any(line.encode() in printed for printed in child.stdout), line
        yield child
        group.scene.end(child)


def passwords(path: Any) -> dict[str, str]:
    file = configparser.ConfigParser()
    file.read(path)
    return {file[g]["user"].strip('"'): file[g]["password"].strip('"') for g in file if g.startswith("regent")}


def accepted(server: Server, accounts: dict[str, str]) -> set[str]:
    def logs_in(user: str) -> bool:
        try:
            server.connect(user, accounts[user]).close()
        except pymysql.MySQLError as e:
            return bool(e.args[0] != DENIED)  # It is locked, or the leader has ended the session.
        return True

    return set(filter(logs_in, accounts))


def stored_passwords(server: Server) -> set[str]:
    if server.scene.flavour == "mysql":
        with server.connect() as session, session.cursor() as cursor:  # sql() would reword the name of the table.
            cursor.execute("SELECT User_password FROM mysql.slave_master_info")
            return {row["User_password"] for row in cursor}
    files = [path.read_text().splitlines() for path in Path(server.data).glob("master*.info")]
    return {lines[5] for lines in files if len(lines) > 5 and lines[3]}


def assert_changed(group: Group, servers: list[Server], old: dict[str, str], new: dict[str, str]) -> None:
    assert len({*old.values(), *new.values()}) == 2 * len(old)
    for server in servers:
        wait_for(f"{server.name} refuses the old passwords", 60, lambda: not accepted(server, old))
        assert accepted(server, new) == set(new)
        assert not server.channels() or set() < stored_passwords(server) <= set(new.values()), server.name
    kept = [path for m in group.managers for path in Path(m.data_dir).rglob("*") if path.is_file()]
    assert not [path for path in kept if path.suffix == ".next"]
    logs = [Path(group.scene.log_path(m.name)) for m in group.managers]
    logs += [Path(s.data, row["Log_name"]) for s in servers for row in s.sql("SHOW BINARY LOGS")]
    for path in logs + [path for path in kept if "credentials" not in path.name]:
        content = path.read_bytes()
        assert not [user for user in new if new[user].encode() in content], path


def start(scene: Scene, servers_n: int = 3, **file: str) -> tuple[Stage, dict[str, str]]:
    stage = Stage(scene, servers_n=servers_n)
    stage.cluster.give_own_accounts()
    stage.set_up(**file)
    stage.write(5)
    return stage, passwords(stage.cluster.defaults_file)


@pytest.mark.both_in_full
@pytest.mark.also_on_8_0
@pytest.mark.on_8_0_in_full
def test_a_failover_follows_without_one_refused_login(scene: Scene) -> None:
    stage, old = start(scene)
    rotate(stage.group)
    assert_changed(stage.group, stage.cluster.servers, old, passwords(stage.cluster.defaults_file))
    for server in stage.cluster.servers[1:]:
        end_sessions(server, "regent-control")
    stage.group.wait_ok("db1")
    stage.fault("kill")
    stage.wait_replaced()
    stage.write(5)
    assert not stage.finish()[2]
    assert not [line for m in stage.group.managers for line in m.lines("login.failed.*code=1045")]


def test_command_and_master_die_at_each_stage(scene: Scene) -> None:
    stage, old = start(scene, durability="lossless")
    group, cluster = stage.group, stage.cluster
    stage.add_agents()

    def wait_whole(epoch: int) -> Any:
        return group.wait_cluster(lambda c: c["epoch"] > epoch and c["state"] == "ok" and c["lossless"]
                                  and not c["plan"], "all servers are back", PATIENCE_S)

    status = wait_whole(0)
    for line in ("2/6", "3/6", "4/6", "    server db", "5/6", "6/6"):
        with running_until(group, line):
            cluster.server(status["master"]).kill()
        group.wait_cluster(lambda c: c["master"] != status["master"] and not c["plan"], f"a failover at {line}", 60)
        stage.write(5)
        group.regent("brake", "release", "shop", check=False)
        status = wait_whole(status["epoch"])
    rotate(group)
    assert_changed(group, cluster.servers, old, passwords(cluster.defaults_file))
    assert not stage.finish_under(cluster.server(status["master"]))


def test_status_names_an_interrupted_rotation(scene: Scene) -> None:
    group = start(scene, 2)[0].group

    def is_named() -> bool:
        return "regent cluster accounts shop --rotate" in group.regent("status", check=False)[1]

    rotate(group, "--dry-run")
    assert not is_named()
    with running_until(group, "2/6"):
        pass
    assert is_named()
    group.regent("member", "transfer")
    wait_for("the next leader names it too", 30, is_named)
    assert "Continuing" in rotate(group)
    assert not is_named()


def test_the_command_outlasts_its_leaders(scene: Scene) -> None:
    stage, old = start(scene)
    for line in ("3/6", "    server db2"):
        leader = stage.group.wait_leader()
        with running_until(stage.group, line) as command:
            scene.end(leader.process)
            leader.start()
            assert command.wait(PATIENCE_S) == 0
        new = passwords(stage.cluster.defaults_file)
        assert_changed(stage.group, stage.cluster.servers, old, new)
        old = new
    assert not stage.finish_undisturbed()


def test_old_passwords_stay_for_a_delayed_replica_and_a_lost_leader(scene: Scene) -> None:
    stage, old = start(scene, 4, replicas_from="backup")
    group, cluster = stage.group, stage.cluster
    late = cluster.server("db4")
    cluster.wait_followers(cluster.backup, cluster.servers[2:], 60)
    with group.paused():
        late.sql("STOP SLAVE", "CHANGE MASTER TO master_delay=15", "START SLAVE")
    assert "db4 of shop: it has not applied the new passwords" in rotate(group, "--for", "1s", code=1)
    assert passwords(cluster.defaults_file) == old
    lost = group.wait_leader()
    scene.end(lost.process)
    group.wait_leader()
    wait_for("only the manager is missed", 90, lambda: f"regent: manager {lost.name}:" in rotate(
        group, "--for", "1s", code=1))
    assert all(accepted(server, old) == set(old) for server in cluster.servers)
    lost.start()
    assert "Continuing" in rotate(group)
    assert_changed(group, cluster.servers, old, passwords(cluster.defaults_file))
    assert int(late.slave()["SQL_Delay"]) == 15
    cluster.wait_followers(cluster.backup, cluster.servers[2:])


def test_what_is_refused_and_managers_with_copies(scene: Scene) -> None:
    stage, old = start(scene)
    group, cluster = stage.group, stage.cluster
    file = Path(cluster.defaults_file)
    text = file.read_text()
    assert json.loads(group.regent("--json", *words(group), "--dry-run", seconds=60)[1])["clusters"] == ["shop"]
    assert "does not go with" in rotate(group, "--apply", code=2)
    assert "--config" in group.regent(*words(group)[:-1], scene.path("none"), check=False)[2]
    with group.paused():
        assert "shop is paused" in rotate(group, code=5)
    group.regent("maintenance", "on", "shop", "db3", "--reason", "test", seconds=60)
    assert "db3 is in maintenance" in rotate(group, "--dry-run", code=5)
    group.regent("maintenance", "off", "shop", "db3", seconds=60)
    file.write_text(f"!include {scene.write('inner.cnf', text, mode=0o600)}\n")
    assert "no !include" in rotate(group, code=5)
    file.write_text(text)
    cluster.master.sql("REVOKE CREATE USER ON *.* FROM 'regent-control'")
    assert "lacks CREATE USER" in rotate(group, code=5)
    cluster.master.sql("GRANT CREATE USER ON *.* TO 'regent-control'")
    if scene.flavour == "mariadb":
        idle = "regent-replication-db1"
        cluster.master.sql(f"ALTER USER '{idle}' IDENTIFIED VIA unix_socket")
        assert "its plugin is not" in rotate(group, code=5)
        cluster.master.sql(f"ALTER USER '{idle}' IDENTIFIED BY '{old[idle]}'")
    assert file.read_text() == text

    copies = [Path(m.data_dir, "credentials" + str(file).replace("/", "%2F")) for m in group.managers]
    for copy in copies:
        scene.write(str(copy), text.replace("-db2]", "-gone]") if copy is copies[2] else text, mode=0o600)
        os.chown(copy, 1, 1)
    file.unlink()
    assert "other accounts than the first" in rotate(group, code=5)
    copies[2].write_text(text)
    cluster.master.sql("ALTER USER 'regent-replication-db1' ACCOUNT LOCK", logged=False)
    cluster.wait_caught_up(cluster.master, cluster.servers[1:])
    rotate(group)
    new = passwords(copies[0])
    assert_changed(group, cluster.servers, old, new)
    assert all((passwords(c), c.stat().st_uid, c.stat().st_mode & 0o777) == (new, 1, 0o600) for c in copies)
    assert "ACCOUNT LOCK" in str(cluster.master.sql("SHOW CREATE USER 'regent-replication-db1'"))
    cluster.backup.kill()
    assert "nothing was changed" in rotate(group, code=5)


@pytest.mark.mariadb_in_full
def test_a_manager_with_other_credentials_is_named_and_hands_over(scene: Scene) -> None:
    stage, old = start(scene)
    group, file = stage.group, Path(stage.cluster.defaults_file)
    text = file.read_text()
    copies = {m: Path(m.data_dir, "credentials" + str(file).replace("/", "%2F")) for m in group.managers}
    for copy in copies.values():
        scene.write(str(copy), text, mode=0o600)
    file.unlink()
    odd = next(m for m in group.managers if m is not group.wait_leader())
    copies[odd].write_text(text.replace(old["regent-control"], "of-last-year"))
    group.wait_cluster(lambda c: f"control account of manager {odd.name}" in c["text"], "the old password shows", 60)

    copies[odd].unlink()
    odd.stop()
    odd.start()
    group.wait_cluster(lambda c: f"not watched by manager {odd.name}" in c["text"], "the missing file shows")
    group.regent("member", "transfer", odd.name)
    stage.fault("kill")
    stage.wait_replaced()
    stage.write(5)


@pytest.mark.parametrize("kind", [Ring, Sites])
def test_linked_clusters_change_together(scene: Scene, kind: Any) -> None:
    linked = kind(scene, ("east", "west"))
    linked.start()
    if kind is Ring:
        linked.link((("east", "west"), ("west", "east")))
    linked.start_writers()
    old = passwords(scene.path("my.cnf"))
    assert "New passwords for east, west" in rotate(linked.group, name="west")
    linked.wait_whole()
    assert_changed(linked.group, linked.servers(), old, passwords(scene.path("my.cnf")))
    linked.write(3)
    linked.check()


def test_a_backup_from_before_rebuilds_a_replica_and_restores_the_cluster(scene: Scene) -> None:
    stage = set_up(BackupStage(scene, 3), "lossless")
    stage.run("backup", "take", "shop", "db3", "--name", "before")
    old, moment = passwords(stage.cluster.defaults_file), order(stage, 2)
    rotate(stage.group)
    order(stage, 3)
    stage.run("backup", "restore", "shop", "db3", "before", "--yes")
    stage.wait_settled()
    assert stage.cluster.server("db3").value("COUNT(*) FROM shop.orders") == 3
    stage.run("restore", "shop", "--yes", "--to-time", moment)
    assert_all_have(stage, "1,2")
    assert_changed(stage.group, stage.cluster.servers, old, passwords(stage.cluster.defaults_file))


def test_the_backup_of_a_restore_rebuilds_a_replica(scene: Scene) -> None:
    stage = set_up(BackupStage(scene, 3), "lossless")
    stage.run("backup", "take", "shop", "db3", "--name", "before")
    time.sleep(1.1)
    old, moment = passwords(stage.cluster.defaults_file), time_text(time.time())
    time.sleep(1.1)
    rotate(stage.group)
    order(stage, 2)
    stage.run("restore", "shop", "--yes", "--to-time", moment)  # The new history has no change of passwords.
    assert_all_have(stage, "1")
    stage.run("backup", "restore", "shop", "db3", "before", "--yes")
    assert_all_have(stage, "1")
    assert_changed(stage.group, stage.cluster.servers, old, passwords(stage.cluster.defaults_file))


@pytest.mark.mariadb_in_full
def test_a_restore_is_refused_until_the_note_of_a_stopped_rotation_is_moved(scene: Scene) -> None:
    stage = set_up(BackupStage(scene, 3), "lossless")
    stage.run("backup", "take", "shop", "db3", "--name", "before")
    old, moment = passwords(stage.cluster.defaults_file), order(stage, 2)
    order(stage, 3)
    with running_until(stage.group, "3/6"):
        pass
    code, _, err = stage.group.regent("restore", "shop", "--yes", "--to-time", moment, check=False, seconds=60)
    assert code == 5 and "regent cluster accounts shop --rotate" in err
    notes = {path: Path(scene.path(m.name + ".note")) for m in stage.group.managers
             for path in Path(m.data_dir).glob("credentials*.next")}
    for path, aside in notes.items():
        path.rename(aside)
    stage.run("restore", "shop", "--yes", "--to-time", moment)
    assert_all_have(stage, "1,2")
    for path, aside in notes.items():
        aside.rename(path)
    assert "Continuing" in rotate(stage.group)
    assert_changed(stage.group, stage.cluster.servers, old, passwords(stage.cluster.defaults_file))
