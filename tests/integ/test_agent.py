"""Agents restart, rebuild, add and back up servers. They run mysqld themselves here; tests/hosts has systemd."""
import glob
import json
import os
import pathlib
import re
import shutil
import signal
import struct
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor, wait

import pytest
from pymysql.constants import COMMAND

from fixtures import variant
from checked_api import Api
from jepsen.nemesis.faults import Stage
from jepsen.stage import mysql
from jepsen.stage.cluster import Writer
from jepsen.stage.scene import binary, tail, wait_for

pytestmark = pytest.mark.both_in_full

SECONDS = 240  # For a rebuild: MySQL starts three times.


def set_up(scene, servers_n=3, durability="lossless", **config):
    stage = Stage(scene, servers_n=servers_n)
    stage.cluster.give_own_accounts()
    stage.set_up(durability=durability)
    stage.add_agents(**config)
    stage.write(20)
    stage.wait_whole(stage.cluster.master, stage.cluster.backup)
    return stage


def regent(stage, *words, code=0):
    got, out, err = stage.group.regent(*words, check=False, seconds=SECONDS)
    assert got == code, out + err
    return out + err


def fill(stage, megabytes):
    stage.cluster.master.type("CREATE TABLE shop.blobs (id INT PRIMARY KEY, b LONGBLOB)",
                              *(f"INSERT INTO shop.blobs VALUES ({i}, REPEAT('x', 1000000))" for i in range(megabytes)))
    stage.cluster.wait_caught_up(stage.cluster.master, stage.cluster.servers[1:])


def purge_logs(master):
    newest = master.sql("SHOW BINARY LOGS")[-1]["Log_name"]

    def purge():
        master.sql("FLUSH LOCAL BINARY LOGS", "PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY")
        return master.sql("SHOW BINARY LOGS")[0]["Log_name"] > newest

    wait_for("the master purges its logs", 20, purge, 0.2)


def wait_rebuilt(stage, server):
    return stage.agents.wait_job(server.name, "the rebuild ends", seconds=SECONDS, condition=lambda job: (
        job["kind"] == "rebuild" and job["state"] != "running" and not job["retries"]))


def shows_later_worker(replica):
    """MySQL's channel shows the worker that failed last, which may only have waited for its turn. Else: once more."""
    status = replica.slave()
    if status["Slave_SQL_Running"] == "No" and status["Last_SQL_Errno"] != 3030:
        replica.sql("START SLAVE SQL_THREAD")
    return status["Slave_SQL_Running"] == "No" and status["Last_SQL_Errno"] == 3030


def finish(stage, master=None, backup=None):
    """The cluster is whole, no row is lost, and all servers have the same ones."""
    master = master or stage.cluster.master
    stage.wait_whole(master, backup or stage.cluster.backup, 90)
    stage.write(10)
    assert stage.finish_under(master) == []
    assert len({s.value("CONCAT(COUNT(*), '/', SUM(seq)) FROM shop.writes") for s in stage.cluster.servers}) == 1
    for agent in stage.agents.values():
        agent.stop()


def events(stage, kind):
    return [event["text"] for event in stage.group.events() if event["kind"] == kind]


def wait_role(stage, server, role):
    wait_for(f"{server.name} has the option file of a {role}", 20,
             lambda: f"my.cnf.{role}" in tail(stage.agents[server.name].option_file, 1000))


def test_killed_servers_come_back(scene):
    stage = set_up(scene)
    master, backup, replica = stage.cluster.servers
    scene.write(f"{stage.agents[replica.name].dir}/my.cnf.slave", "[mysqld]\nmax_connections = 77\nread_only = 0\n")
    for server in (replica, backup):
        stage.agents[server.name].mysqld.kill()
        stage.write(20)
        stage.agents.wait_job(server.name, "it is started", lambda job: job["state"] == "finished")
        stage.wait_whole(master, backup, 60)
    assert (replica.value("@@max_connections"), replica.is_writable()) == (77, False)
    wait_role(stage, master, "master")
    wait_for("the agent tells binary log and disk", 20, lambda: re.search(
        r"Binary log +\S+\.\d{6}:\d+\n.*Free space +\d", regent(stage, "server", "show", "shop", "db1"), re.S))

    stage.agents[master.name].mysqld.kill()
    stage.wait_whole(backup, master, 90)
    wait_role(stage, backup, "master")
    assert "my.cnf.slave" in open(stage.agents[backup.name].option_file + ".previous").readline()
    finish(stage, backup, master)


@pytest.mark.only_in_full
def test_backup_master_is_copied_once_although_its_donor_replaces_it(scene):
    stage = set_up(scene)
    regent(stage, "server", "rebuild", "shop", "db2", "--from", "db3", "--yes")
    assert events(stage, "job.failed") == []
    assert stage.finish_under(stage.cluster.master) == []


@pytest.mark.mariadb
def test_replaced_master_drops_the_tail_that_no_acker_has(scene):
    check_tail_is_dropped_and_saved(scene, set_up(scene))


@pytest.mark.mariadb_in_full
def test_the_tail_is_saved_beside_logs_of_an_earlier_host_name(scene):
    stage = Stage(scene, servers_n=3)
    stage.cluster.master.append_option("log_bin")
    stage.cluster.give_own_accounts()
    stage.set_up(durability="lossless")
    for name in ("000001", "000002", "index"):
        stale = pathlib.Path(stage.cluster.master.data, f"zz-bin.{name}")
        stale.touch()
        os.utime(stale, (1, 1))
    stage.add_agents()
    stage.write(20)
    stage.wait_whole(stage.cluster.master, stage.cluster.backup)
    check_tail_is_dropped_and_saved(scene, stage)


def check_tail_is_dropped_and_saved(scene, stage):
    master, backup, replica = stage.cluster.servers
    stage.writer.stop()
    stage.cluster.wait_caught_up(master, [backup, replica])
    with stage.group.paused():
        for server in (backup, replica):
            server.sql("STOP SLAVE IO_THREAD")
        before = master.position()
        # A statement, which no plan could undo.
        scene.spawn("waiter", ["mariadb", "--no-defaults", "--skip-ssl", "-uroot", "-S", master.socket, "-e",
                               "SET binlog_format = STATEMENT; INSERT INTO shop.writes VALUES (999999, 0, 'tail')"])
        wait_for("the commit waits", 10, lambda: master.position() != before)
        wait_for("the commit is durable", 10, lambda: master.status("Rpl_semi_sync_master_wait_sessions") == "1")
        stage.agents[master.name].mysqld.kill()
        replica.sql("START SLAVE IO_THREAD")
    stage.wait_whole(backup, master, 60)
    assert master.value("COUNT(*) FROM shop.writes WHERE seq = 999999") == 0
    assert (master.value("@@server_id"), stage.agents[master.name].old_data()) == (master.server_id, [])
    saved = events(stage, "job.finished")[0].rpartition(" ")[2]
    assert any(b"999999, 0, 'tail'" in open(path, "rb").read() for path in glob.glob(saved + "/*"))
    assert stage.finish_under(backup) == []


@pytest.mark.only_in_full
def test_all_servers_come_back_after_a_power_cut(scene):
    stage = set_up(scene)
    for agent in stage.agents.values():
        agent.kill()
    with stage.group.paused():
        for agent in stage.agents.values():
            agent.mysqld.kill()
    stage.agents.start()
    status = stage.group.wait_cluster(lambda c: c["state"] == "ok" and len(c["ackers"]) == 1 and not c["plan"],
                                      "the cluster is back", 120)
    stage.write(20)
    assert stage.finish_under(stage.cluster.server(status["master"])) == []


@pytest.mark.also_on_8_0
def test_replica_whose_logs_are_gone_is_rebuilt_from_the_master(scene):
    """The other replica is the last acker. The copy has an event that is to run on the master alone."""
    stage = set_up(scene)
    master, backup, replica = stage.cluster.servers
    master.sql("CREATE EVENT shop.nightly ON SCHEDULE EVERY 1 DAY DO DELETE FROM shop.writes WHERE seq = 0")
    regent(stage, "server", "stop", "shop", replica.name)
    assert not replica.is_running()
    stage.write(20)
    purge_logs(master)
    regent(stage, "server", "start", "shop", replica.name)
    assert wait_rebuilt(stage, replica)["state"] == "finished"
    assert f"logs that it needs are gone; the data comes from {master.name}" in events(stage, "job.begin")[-1]
    assert "event=agent.phase name=transfer took_ms=" in stage.agents[replica.name].log(100)
    assert not os.path.exists(replica.data + ".regent")
    assert replica.value("STATUS FROM information_schema.EVENTS").endswith("SIDE_DISABLED")
    finish(stage)


def come_as_twin(master, replica):
    """Asks for the binary log as a server does that was copied with the replica's auto.cnf."""
    uuid = replica.value("@@server_uuid")
    newest = master.sql("SHOW BINARY LOGS")[-1]["Log_name"]
    session = master.connect()
    session.query(f"SET @slave_uuid = '{uuid}', @replica_uuid = '{uuid}', @master_binlog_checksum = 'NONE'")
    session._execute_command(COMMAND.COM_BINLOG_DUMP, struct.pack("<IHI", 4, 0, 999) + newest.encode())
    wait_for("the replica is refused", 30, lambda: int(replica.slave()["Last_IO_Errno"]) == 13114, 0.01)
    session.close()


@pytest.mark.mysql_in_full
def test_replica_that_a_twin_has_displaced_is_started_and_not_rebuilt(scene):
    """The master gives it the error of purged logs."""
    stage = set_up(scene)
    master, _, replica = stage.cluster.servers
    for _ in range(2):
        with stage.group.paused():
            come_as_twin(master, replica)
        wait_for("Regent acts", 60, lambda: events(stage, "job.begin") or stage.cluster.follows(replica, master), 0.2)
        assert events(stage, "job.begin") == []
        time.sleep(8)  # Regent takes a start for a success after 5 s.
    finish(stage)


@pytest.mark.mysql_in_full
@pytest.mark.parametrize("cause", ["purged", "deleted"])
def test_replica_that_a_new_start_does_not_help_is_rebuilt(scene, cause):
    """gtid_purged does not show a file that was deleted."""
    stage = set_up(scene)
    master, _, replica = stage.cluster.servers
    with stage.group.paused():
        replica.sql("STOP SLAVE IO_THREAD")
        stage.write(20)
        needed = master.sql("SHOW BINARY LOGS")[-1]["Log_name"]
        master.sql("FLUSH LOCAL BINARY LOGS")
        stage.write(20)
        if cause == "purged":
            purge_logs(master)
        else:
            os.remove(f"{master.data}/{needed}")
        replica.sql("START SLAVE IO_THREAD")
    assert wait_rebuilt(stage, replica)["state"] == "finished"
    assert "logs that it needs are gone" in events(stage, "job.begin")[-1]
    finish(stage)


@pytest.mark.only_in_full
def test_rebuilds_take_turns_and_name_the_missing_rows(scene):
    stage = set_up(scene, servers_n=4)
    master, _, first, second = stage.cluster.servers
    if scene.flavour == "mysql" and mysql.release() < (8, 4, 0):  # Else no later worker runs beside the failing one.
        master.sql("SET GLOBAL binlog_transaction_dependency_tracking = WRITESET")
    master.sql("CREATE TABLE shop.parts (note TEXT, site CHAR(4), id INT, PRIMARY KEY (site, id))",
               "CREATE TABLE shop.loose (a INT, b INT)", "INSERT INTO shop.loose VALUES (1, NULL), (2, 3)",
               "INSERT INTO shop.parts VALUES ('', 'east', 6), ('', 'east', 7)")
    stage.cluster.wait_caught_up(master, [first, second])
    first.force("DELETE FROM shop.parts WHERE id = 7", logged=False)
    second.force("DELETE FROM shop.loose WHERE a = 2", logged=False)
    with stage.group.paused():
        master.sql("BEGIN", "DELETE FROM shop.parts WHERE id = 6", "UPDATE shop.parts SET id = 8", "COMMIT")
        if scene.flavour == "mysql" and first.value("@@slave_parallel_workers") > 1:
            wait_for("the error is hidden", 60, lambda: shows_later_worker(first), 0.2)
        master.sql("BEGIN", "UPDATE shop.parts SET note = 'x'", "DELETE FROM shop.loose WHERE a > 0", "COMMIT")
    wait_for("both are rebuilt", SECONDS, lambda: len(events(stage, "job.finished")) == 2, 0.5)
    kinds = [e["kind"] for e in stage.group.events() if e["kind"] in ("job.begin", "job.failed", "job.finished")]
    assert kinds[::2] == ["job.begin"] * (len(kinds) // 2) and "job.begin" not in kinds[1::2]
    assert all("error 1032" in text for text in events(stage, "job.begin"))
    steps = "\n".join(events(stage, "job.step"))
    assert "shop.parts lacks the row with (site, id) = ('east', 7)" in steps
    assert "shop.loose lacks at least one of the 2 rows with (a, b) = (1, NULL), (2, 3)" in steps
    finish(stage)


@pytest.mark.only_in_full
def test_diverged_replica_is_rebuilt_from_a_replica_and_its_data_kept(scene):
    stage = set_up(scene, servers_n=4)
    master, _, donor, replica = stage.cluster.servers
    replica.force("INSERT INTO shop.writes VALUES (999999, 0, 'own')", logged=False)
    master.sql("INSERT INTO shop.writes VALUES (999999, 0, 'master')")
    job = wait_rebuilt(stage, replica)
    for words in ("error 1062", "shop.writes", "entry '999999", f"; the data comes from {donor.name}"):
        assert words in events(stage, "job.begin")[-1]
    old, = stage.agents[replica.name].old_data()
    assert job["state"] == "finished" and old in job["text"] and os.path.exists(f"{old}/shop/writes.ibd")
    assert replica.value("server FROM shop.writes WHERE seq = 999999") == "master"

    # A cause that returns needs an operator.
    stage.wait_whole(master, stage.cluster.backup, 90)
    stage.cluster.wait_caught_up(master, [replica], SECONDS)
    replica.force("DELETE FROM shop.writes WHERE seq = 999999", logged=False)
    master.sql("DELETE FROM shop.writes WHERE seq = 999999")
    wait_for("status says why", 20, lambda: "it had a rebuild in the last 24 hours" in regent(stage, "status"))
    assert "rebuild done" in regent(stage, "server", "rebuild", "shop", replica.name, "--from", master.name)
    finish(stage)


@pytest.mark.mariadb_in_full
@pytest.mark.parametrize("durability", ["lossless", "prefer-lossless"])
def test_write_on_the_backup_has_reached_the_replica_behind_it(scene, durability):
    stage = Stage(scene, servers_n=3)
    stage.cluster.give_own_accounts()
    stage.set_up(durability=durability, replicas_from="backup")
    stage.add_agents()
    backup, master, replica = stage.cluster.servers
    stage.write(20)
    regent(stage, "switchover", "shop", "--yes")  # Only then do positions tell the author of an errant write.
    stage.cluster.wait_followers(backup, [replica], 90)
    stage.write(20)
    with stage.group.paused():
        backup.force("INSERT INTO shop.writes VALUES (999999, 0, 'own')")
        wait_for("the replica has that row", 20, lambda: replica.value("COUNT(*) FROM shop.writes WHERE seq = 999999"))
    for server in (replica, backup):
        assert wait_rebuilt(stage, server)["state"] == "finished"
        assert len(stage.agents[server.name].old_data()) == 1
    assert "errant transactions of the replica that it followed" in "".join(events(stage, "job.begin"))
    finish(stage, master, backup)


@pytest.mark.only_in_full
def test_server_that_does_not_start_is_rebuilt(scene):
    stage = set_up(scene)
    replica = stage.cluster.servers[2]
    with stage.group.paused():
        stage.agents[replica.name].mysqld.kill()
        with open(f"{replica.data}/ibdata1", "r+b") as f:
            f.write(b"damaged" * 20000)
    assert wait_rebuilt(stage, replica)["state"] == "finished"
    failures = events(stage, "job.failed")
    assert len(failures) == 4 and all("mysqld does not start: [ERROR]" in text for text in failures)
    finish(stage)


@pytest.mark.only_in_full
def test_new_leader_misses_a_dead_agent_until_it_is_forgotten(scene):
    stage = Stage(scene, servers_n=2)
    stage.set_up()
    agents = stage.add_agents()
    group = stage.group

    def warns():
        return "regent agent forget shop db2" in group.regent("status", check=False)[1]

    code, _, error = group.regent("agent", "forget", "shop", "db2", check=False)
    assert code == 5 and "is connected" in error
    agents["db2"].stop()
    wait_for("status warns of the agent", 60, warns)
    regent(stage, "member", "transfer")
    wait_for("the new leader warns of it too", 60, warns)
    assert "without an agent" in regent(stage, "agent", "forget", "shop", "db2")
    assert not warns()
    assert "db2 is managed without an agent from now on" in regent(stage, "events")

    agents["db2"].start()
    agents.wait_connected()
    agents["db2"].stop()
    wait_for("an agent that has reported again is missed again", 60, warns)
    regent(stage, "agent", "forget", "shop", "db2")
    wait_for("the same leader forgets it", 60, lambda: "has not reported" not in group.regent("status", check=False)[1])


@pytest.mark.only_in_full
def test_add_waits_for_an_agent_that_connects_again(scene):
    stage = Stage(scene, servers_n=2)
    stage.set_up()
    agents = stage.add_agents()
    new = stage.add_bare_host()
    agents[new.name].start()
    for name in ("db1", new.name):  # The only donor; a host that the leader forgets at once.
        agents.wait_connected()
        agents[name].stop()
        with ThreadPoolExecutor() as pool:
            add = pool.submit(regent, stage, "server", "add", "shop", new.name, new.address, "--dry-run")
            wait([add], timeout=1)
            agents[name].start()
            assert "db9 is declared" in add.result()


@pytest.mark.parametrize("way", [pytest.param((), marks=pytest.mark.both_mysql_first), variant(("--dump",))],
                         ids=["files", "dump"])
def test_bare_host_is_added(scene, way):
    stage = Stage(scene, servers_n=2)
    stage.set_up()
    stage.add_agents()
    new = stage.add_bare_host()
    os.mkdir(f"{stage.cluster.master.data}/lost+found")
    stage.write(20)
    words = ("server", "add", "shop", new.name, new.address, *way)
    assert "no agent reports for db9" in regent(stage, *words, code=5)
    stage.agents[new.name].start()
    stage.agents.wait_connected()
    assert "not declared" in regent(stage, "agent", "list")
    said = regent(stage, *words)
    assert "setup done" in said and "old data" not in said
    assert "setup of db9 is done: it replicates" in events(stage, "job.finished")
    assert new.value("@@server_id") == 1001
    assert new.value("@@slave_parallel_workers") == 8
    assert not way or not os.path.exists(f"{new.data}/lost+found")
    assert "is a server of shop already" in regent(stage, *words, code=5)
    stage.group.confirm_units()
    stage.wait_whole(stage.cluster.master, stage.cluster.backup)
    stage.writer.stop()  # On a busy machine the new server would not catch up with it.
    stage.cluster.wait_caught_up(stage.cluster.master, stage.cluster.servers[1:], SECONDS)
    stage.group.switch_over("shop", "--to", new.name)
    new.sql("INSERT INTO shop.writes VALUES (999999, 0, 'new')")
    stage.cluster.wait_followers(new, stage.cluster.servers[:2])
    stage.cluster.wait_caught_up(new, stage.cluster.servers[:2])
    assert stage.finish_under(new) == []


@pytest.mark.only_in_full
@pytest.mark.parametrize("cause", ["purged", "own row"])
def test_replica_that_was_just_added_is_rebuilt_by_itself(scene, cause):
    """Its host had a database before, which no rebuild may delete."""
    stage = Stage(scene, servers_n=2)
    stage.set_up()
    stage.add_agents()
    stage.writer = Writer(stage.cluster, period_ms=100)  # A replica can catch up with it on a busy machine.
    master, new = stage.cluster.master, stage.add_bare_host()
    os.makedirs(f"{new.data}/former")
    scene.write(f"{new.data}/former/orders.ibd", "only here")
    stage.agents[new.name].start()
    stage.agents.wait_connected()
    regent(stage, "server", "add", "shop", new.name, new.address, "--anyway")
    stage.group.confirm_units()
    first = wait_rebuilt(stage, new)["id"]
    former, = stage.agents[new.name].old_data()
    if cause == "purged":
        regent(stage, "server", "stop", "shop", new.name)
        stage.write(20)
        purge_logs(master)
        regent(stage, "server", "start", "shop", new.name)
    else:
        new.force("INSERT INTO shop.writes VALUES (999999, 0, 'own')", logged=False)
        master.sql("INSERT INTO shop.writes VALUES (999999, 0, 'master')")
    stage.agents.wait_job(new.name, "a rebuild begins", lambda job: job["kind"] == "rebuild" and job["id"] > first)
    assert wait_rebuilt(stage, new)["state"] == "finished"
    assert os.path.exists(f"{former}/former/orders.ibd")
    kept = [old for old in stage.agents[new.name].old_data() if os.path.exists(f"{old}/shop/writes.ibd")]
    assert len(kept) == (cause == "own row")
    finish(stage)


@pytest.mark.only_in_full
def test_server_is_added_and_rebuilt_by_the_api_as_its_dry_run_says(scene):
    stage = Stage(scene, servers_n=2)
    api = Api(stage.group)
    stage.set_up()
    stage.add_agents()
    new = stage.add_bare_host()
    stage.write(20)
    body = {"cluster": "shop", "server": new.name, "address": new.address}

    def ask(path, given, role="admin", **headers):
        return api.ask(stage.group.managers[0], f"/v1/server/{path}", given, role, **headers)

    def can_add():
        listed = api.ask(stage.group.managers[0], "/v1/actions?cluster=shop")[1]["actions"]
        return next(action["possible"] for action in listed if action["command"] == "server add")

    status, dry = ask("add", {**body, "dry_run": True}, Idempotency_Key=None)
    assert status == 409 and "no agent reports for db9" in dry["error"] and not can_add(), dry
    assert ask("add", body) == (409, {"error": dry["error"], "code": "unsafe"})
    assert ask("add", body, "operator")[0] == 403
    stage.agents[new.name].start()
    wait_for("a server can be added", 30, can_add)
    assert ask("add", {**body, "from": "db2"})[0] == 409
    status, dry = ask("add", {**body, "dry_run": True}, Idempotency_Key=None)
    assert status == 200 and "from db1, the master" in dry["steps"][1], dry
    assert dry["steps"][0] in regent(stage, "server", "add", "shop", new.name, new.address, "--dry-run")
    assert len(stage.group.status_now()["servers"]) == 2 and not events(stage, "job.begin")

    status, begun = ask("add", {**body, "wait": False}, Idempotency_Key="first")
    assert status == 202, begun
    assert wait_rebuilt(stage, new)["state"] == "finished" and "comes from db1" in events(stage, "job.begin")[0]
    status, job = ask("add", body, Idempotency_Key="first")
    assert (status, job["id"]) == (200, begun["token"]), job
    assert ask("add", body)[0] == 409
    stage.group.confirm_units()
    stage.wait_whole(stage.cluster.master, stage.cluster.backup)

    body = {"cluster": "shop", "server": "db2"}
    status, dry = ask("rebuild", {**body, "dry_run": True}, Idempotency_Key=None)
    assert status == 200 and "from db9" in dry["steps"][0] and len(events(stage, "job.begin")) == 1, dry
    assert dry["steps"][-1] in regent(stage, "server", "rebuild", "shop", "db2", "--dry-run")
    assert ask("rebuild", {**body, "wait": False})[0] == 202 and "comes from db9" in events(stage, "job.begin")[1]
    assert wait_rebuilt(stage, stage.cluster.backup)["state"] == "finished"
    finish(stage)


def begin_slow_rebuild(stage, server):
    process = stage.scene.spawn("rebuild", [binary("regent"), "--connect",
                                            ",".join(m.address for m in stage.group.managers), "server", "rebuild",
                                            "shop", server.name], env=stage.group.environment())
    wait_copying(stage, server)
    return process


def wait_copying(stage, server, after=0):
    return stage.agents.wait_job(server.name, "the copy is under way", lambda job: (
        job["id"] > after and job["step"] == "copy" and 0 < job["done_bytes"] < job["total_bytes"] * 0.8))


@pytest.mark.only_in_full
def test_rebuild_outlives_leader_agent_and_donor(scene):
    stage = set_up(scene, servers_n=4, limit="20MB/s")
    _, _, donor, replica = stage.cluster.servers
    fill(stage, 80)
    command = begin_slow_rebuild(stage, replica)
    first = stage.agents.wait_job(replica.name, "the time left is known", lambda job: job["left_s"] > 0)
    stage.agents[donor.name].mysqld.kill()
    wait_copying(stage, replica, after=first["id"])
    stage.agents[replica.name].kill()
    assert replica.slave()["Slave_SQL_Running"] == "Yes"  # A copy does not touch it.
    stage.agents[replica.name].start()
    leader = stage.group.wait_leader()
    leader.kill()
    leader.process.wait()
    leader.start()

    # In the middle of the swap nothing starts it.
    marker = f"{stage.agents[replica.name].dir}/state/incomplete"
    wait_for("the swap begins", SECONDS, lambda: os.path.exists(marker) and not replica.is_running(), 0.002)
    stage.agents[replica.name].kill()
    if "nonexistent" in open(stage.agents[replica.name].option_file).read():
        started = subprocess.run([replica.dialect.program(), f"--defaults-file={replica.config}"], timeout=60,
                                 capture_output=True, text=True)
        assert started.returncode != 0 and "regent-agent-is-replacing-the-data" in started.stderr
    assert "replacing its data" in regent(stage, "server", "cancel", "shop", replica.name, code=5)
    stage.agents[replica.name].start()
    assert command.wait(SECONDS) == 0
    assert replica.value("COUNT(*) FROM shop.blobs") == 80
    finish(stage)


@pytest.mark.only_in_full
def test_failover_does_not_wait_for_a_copy(scene):
    """The donor becomes the acker of the new master, so the copy begins again from another server."""
    stage = set_up(scene, servers_n=4, limit="20MB/s")
    master, backup, donor, replica = stage.cluster.servers
    fill(stage, 60)
    command = begin_slow_rebuild(stage, replica)
    stage.agents[master.name].mysqld.kill()
    stage.group.wait_cluster(lambda c: c["master"] == backup.name, "the master is replaced")
    stage.write(10)
    assert not any("rebuild" in text for text in events(stage, "job.finished"))
    assert command.wait(SECONDS) == 0
    finish(stage, backup, master)


def test_backup_is_taken_and_restored(scene):
    stage = set_up(scene)
    master, backup, replica = stage.cluster.servers
    assert "a backup would delay commits" in regent(stage, "backup", "take", "shop", master.name, code=5)
    assert "is not a name" in regent(stage, "backup", "take", "shop", "--name", "../x", code=1)
    taken = json.loads(regent(stage, "--json", "backup", "take", "shop", "--name", "monday"))
    assert (taken["server"], taken["state"]) == (replica.name, "finished")
    wait_for("the agent lists it", 20, lambda: "monday" in regent(stage, "backup", "list"), 0.1)
    assert "a backup of that name" in regent(stage, "backup", "take", "shop", "--name", "monday", code=5)
    assert "has no backup" in regent(stage, "backup", "restore", "shop", replica.name, "friday", code=1)

    directory = stage.agents[replica.name].backup_dir
    shutil.copytree(f"{directory}/monday", f"{directory}/damaged")
    with open(f"{directory}/damaged/data/shop/writes.ibd", "r+b") as f:
        f.seek(20000)
        f.write(b"rot")
    assert "checksum differs" in regent(stage, "backup", "restore", "shop", replica.name, "damaged", code=1)
    assert "checksum differs" in regent(stage, "backup", "restore", "shop", "db3", "damaged", "--discard", code=1)
    stage.wait_whole(master, backup)
    stage.write(20)
    regent(stage, "backup", "restore", "shop", replica.name, "monday")
    finish(stage)


@pytest.mark.only_in_full
def test_jobs_by_the_api(scene):
    stage = Stage(scene, servers_n=3)
    api, (master, backup, replica) = Api(stage.group), stage.cluster.servers
    stage.cluster.give_own_accounts()
    stage.set_up(durability="lossless")

    def ask(path, server=None, key=None, **more):
        body = {"cluster": "shop", **({"server": server} if server else {}), **more}
        return api.ask(stage.group.managers[0], f"/v1/{path}", body, "operator",
                       **({"Idempotency_Key": key} if key else {}))

    assert api.ask(stage.group.wait_leader(), "/v1/agent/list")[0] == 200
    assert ask("server/stop", "db2") == (409, {"error": "db2 has no agent: start regent-agent on its host",
                                               "code": "unsafe"})
    assert ask("server/stop", "db9")[0] == 404 and not events(stage, "maintenance.asked")
    stage.add_agents()
    stage.write(20)
    stage.wait_whole(master, backup)

    status, job = ask("server/stop", "db2", "first")
    assert (status, job["state"], backup.is_running()) == (200, "finished", False), job
    assert ask("server/stop", "db2", "first")[1]["id"] == job["id"] and len(events(stage, "maintenance.asked")) == 1
    stage.write(20)
    status, job = ask("server/start", "db2")
    assert (status, job["kind"], job["state"]) == (200, "start", "finished"), job
    stage.wait_whole(master, backup, 60)
    assert ask("server/stop", "db2", "first")[0] == 422 and backup.is_running()  # A late repeat stops nothing.

    status, job = ask("backup/take", backup="monday")
    assert status == 200 and job == {**stage.group.status_now()["servers"][2]["job"], "server": "db3"}, job
    wait_for("the agent lists it", 20, lambda: "monday" in regent(stage, "backup", "list"), 0.1)
    os.remove(f"{stage.agents['db3'].backup_dir}/monday/data/shop/writes.ibd")
    status, job = ask("backup/restore", "db3", backup="monday")
    assert (status, job["state"], job["error"]) == (422, "failed", job["text"]), job
    stage.wait_whole(master, backup, 60)
    assert ask("server/rebuild", "db3", wait=False)[0] == 202
    assert wait_rebuilt(stage, replica)["state"] == "finished"
    finish(stage)


@pytest.mark.mariadb_in_full
def test_operator_decides_where_both_do_not_fit(scene, own_mounts):
    """The data directory is a mount point, and the binary logs are elsewhere."""
    stage = Stage(scene, servers_n=3)
    replica = stage.cluster.servers[2]
    logs = scene.path("logs")
    os.mkdir(logs)
    replica.append_option(f"log_bin={logs}/mysql-bin.log")
    shutil.move(replica.data, replica.data + ".template")
    os.mkdir(replica.data)
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=330M", "none", replica.data], check=True)
    scene.at_close(lambda: subprocess.run(["umount", "-l", replica.data]))
    shutil.copytree(replica.data + ".template", replica.data, dirs_exist_ok=True)
    stage.set_up(durability="lossless")
    fill(stage, 100)
    stage.add_agents()  # They measure the data now, and then once a minute.
    stage.write(10)
    words = ("server", "rebuild", "shop", replica.name)
    wait_for("the dry run foresees the lack of space", 20, lambda: "or rebuild with --discard" in
             stage.group.regent(*words, "--dry-run", check=False)[2])
    assert "is deleted first" in regent(stage, *words, "--discard", "--dry-run")
    assert "or rebuild with --discard" in regent(stage, *words, code=1)
    stage.wait_whole(stage.cluster.master, stage.cluster.backup)
    ballast = pathlib.Path(replica.data, ".regent", "old-1", "ibdata1")
    ballast.parent.mkdir(parents=True)
    with ballast.open("wb") as f:  # Data that an earlier rebuild has kept, and that --discard leaves.
        os.posix_fallocate(f.fileno(), 0, shutil.disk_usage(replica.data).free - 10**7)
    assert "make room" in regent(stage, *words, "--discard", code=1)
    assert replica.value("COUNT(*) FROM shop.blobs") == 100
    ballast.parent.rename(ballast.parent.with_name("new.gone"))  # Now it is what is left of a failed try.
    regent(stage, *words, "--discard")
    assert replica.value("COUNT(*) FROM shop.blobs") == 100
    assert ".regent" not in os.listdir(replica.data) and not glob.glob(f"{logs}/regent-old-*")
    finish(stage)


@pytest.mark.mariadb_in_full
def test_table_outside_of_the_data_directory_is_not_copied(scene):
    """A donor that the operator has named is not replaced by another."""
    stage = set_up(scene)
    master, backup, replica = stage.cluster.servers
    for server in (master, replica):
        server.force(f"CREATE TABLE shop.far (id INT PRIMARY KEY) DATA DIRECTORY = '{server.data}.tmp'", logged=False)
    for words in ("backup", "take", "shop"), ("server", "rebuild", "shop", replica.name, "--from", master.name):
        assert "DATA DIRECTORY cannot be copied (shop/far.isl)" in regent(stage, *words, code=1)
    assert len(events(stage, "job.failed")) == 2
    finish(stage)


@pytest.mark.mariadb_in_full
def test_agent_restarts_without_a_cost_and_keeps_its_token(scene):
    stage = set_up(scene)
    master, backup, replica = stage.cluster.servers
    stage.agents[replica.name].process.send_signal(signal.SIGHUP)
    regent(stage, "server", "restart", "shop", replica.name)
    assert stage.agents[replica.name].process.poll() is None
    pids = [server.pid for server in stage.cluster.servers]
    for agent in stage.agents.values():
        agent.stop()
    assert "has no agent" in regent(stage, "server", "stop", "shop", replica.name, code=5)
    stage.agents.start()
    assert [server.pid for server in stage.cluster.servers] == pids
    stage.wait_whole(master, backup)

    # A token of other managers is greater than all of ours.
    agent = stage.agents[replica.name]
    agent.stop()
    scene.write(f"{agent.dir}/state/job", f"{1 << 50} 0 0\n")
    agent.start()
    wait_for("status says so", 20, lambda: "orders from another group" in regent(stage, "status"))
    assert "orders from another group" in regent(stage, "server", "rebuild", "shop", replica.name, code=5)

    # The certificate names the server.
    agent.stop()
    agent.write_config(server=master.name)
    refused = subprocess.run([binary("regent-agent"), "--config", agent.config], capture_output=True, text=True)
    assert refused.returncode == 1 and f"is not the certificate of the agent of {master.name}" in refused.stderr
    assert stage.finish_undisturbed() == []


@pytest.mark.mariadb_in_full
def test_agent_starts_although_the_option_files_are_broken(scene):
    stage = set_up(scene)
    master = stage.cluster.master
    agent, pid = stage.agents[master.name], master.pid
    agent.stop()
    with open(master.config) as f:
        good = f.read()
    master.append_option("[mysqld")
    agent.start()
    wait_for(lambda: f"status names the fault\n{agent.log()}", 20,
             lambda: "cannot read the option files" in " ".join(regent(stage, "status").split()))
    assert stage.agents.listed()[master.name]["agent"]["mysqld_runs"] and master.pid == pid
    checked = subprocess.run([binary("regent-agent"), "--config", agent.config, "--check"], capture_output=True)
    assert checked.returncode == 1
    scene.write(master.config, good)
    wait_for("status is clean again", 60, lambda: "option files" not in " ".join(regent(stage, "status").split()), 0.5)
    assert stage.finish_undisturbed() == []


@pytest.mark.mysql_in_full
@pytest.mark.parametrize("is_locked", [False, True])
def test_a_master_in_place_gets_no_sigterm_while_it_is_writable(scene, is_locked):
    """MySQL answers OK to a commit that waits for its acker when SIGTERM comes."""
    stage = set_up(scene, servers_n=2)
    master, statements = stage.cluster.master, scene.path("statements.log")
    master.sql("CREATE TABLE shop.locked (id INT PRIMARY KEY)")
    regent(stage, "maintenance", "on", "db1", "--in-place", "--reason", "work")
    stage.writer.stop()
    master.sql(f"SET GLOBAL general_log_file = '{statements}'", "SET GLOBAL general_log = 1")
    with master.connect() as session:
        if is_locked:
            session.cursor().execute("LOCK TABLES shop.locked WRITE")
        regent(stage, "server", "stop", "shop", "db1")
    assert "SET GLOBAL super_read_only = 1" in pathlib.Path(statements).read_text(encoding="utf-8")
    assert os.path.exists(f"{master.data}/mysqld.pid") == is_locked  # A clean shutdown removes it.
