"""`regent cluster set`, judged by the variables of the servers."""
import contextlib
import functools
import json
import os
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from checked_api import Api
from jepsen.nemesis.faults import Stage
from jepsen.stage import mysql
from jepsen.stage.scene import Scene, tail, wait_for
from test_accounts import end_sessions

SECONDS = 300


def set_up(stage: Stage) -> Stage:
    stage.cluster.give_own_accounts()
    stage.set_up(durability="lossless")
    stage.add_agents()
    stage.write(10)
    stage.wait_whole(stage.cluster.master, stage.cluster.backup)
    return stage


def regent(stage: Stage, *words: str, code: int = 0) -> str:
    got, out, err = stage.group.regent(*words, check=False, seconds=SECONDS)
    print("$ regent", *words, f"\n{out}{err}")
    assert got == code, out + err
    return str(out if "--json" in words else out + err)


def change(stage: Stage, *words: str, code: int = 0) -> str:
    return regent(stage, "cluster", "set", "shop", *words, code=code)


def values(stage: Stage, name: str) -> set[Any]:
    return {server.value(f"@@GLOBAL.{name}") for server in stage.cluster.servers}


def declared(stage: Stage) -> Any:
    return json.loads(regent(stage, "--json", "cluster", "show", "shop")).get("server_options", {})


def pids(stage: Stage) -> list[int]:
    return [server.process.pid for server in stage.cluster.servers]


def differences(stage: Stage) -> str:
    problems = stage.group.status_now().get("problems", [])
    return " ".join(json.dumps(problem) for problem in problems if problem["code"] == "options_differ")


def finish(stage: Stage) -> None:
    master = stage.group.status_now()["master"]
    assert differences(stage) == ""
    stage.write(10)
    assert stage.finish_under(next(server for server in stage.cluster.servers if server.name == master)) == []
    for agent in stage.agents.values():
        agent.stop()


@pytest.mark.both_in_full
def test_option_is_set_at_run_time_and_taken_away(scene: Scene) -> None:
    stage = set_up(Stage(scene, servers_n=2))
    before, processes = values(stage, "max_connections"), pids(stage)
    older = scene.write("older.yaml", regent(stage, "cluster", "show", "shop"))
    assert "no server is restarted" in change(stage, "max-connections=1K", "--dry-run")
    many = dict.fromkeys(("wait_timeout", "interactive_timeout", "net_read_timeout", "net_write_timeout",
                          "connect_timeout", "lock_wait_timeout", "max_connect_errors"), "777")
    many["sql_mode"] = "ONLY_FULL_GROUP_BY,STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE"
    said = change(stage, *map("=".join, many.items()), "--dry-run")
    for name, value in many.items():
        assert f"db1: {name} is {stage.cluster.master.value('@@GLOBAL.' + name)}, and becomes {value}\n" in said
    assert "needs a rolling restart" in change(stage, "default_storage_engine=MyISAM", "--dry-run", code=5)
    for log_format, code, words in (("MIXED", 1, "other rows"), ("ROW", 0, "becomes 3")):
        stage.cluster.master.sql(f"SET GLOBAL binlog_format = {log_format}")
        assert words in change(stage, "default_week_format=3", "--dry-run", code=code)
    assert "binary log on disk" in change(stage, "max-connections=1K", "Sync-Binlog=0", code=5)
    assert values(stage, "max_connections") == before

    assert json.loads(change(stage, "max-connections=1K", "--json"))["state"] == "finished"
    assert values(stage, "max_connections") == {1024}
    assert all('max_connections = "1K"' in tail(agent.option_file, 100) for agent in stage.agents.values())
    assert "regent cluster set shop max_connections=default" in regent(stage, "cluster", "apply", older)
    assert declared(stage) == {"max_connections": "1K"}

    change(stage, "max_connections=default")
    assert (values(stage, "max_connections"), declared(stage), pids(stage)) == (before, {}, processes)
    finish(stage)


def wait_for_new_probes(stage: Stage) -> None:
    """Only a probe that begins from now on can show a later position."""
    def number(gtid: str) -> int:
        return int(gtid.rsplit("-", 1)[1])

    before = number(stage.cluster.master.position())
    stage.group.wait_cluster(lambda c: all(s["gtid"] and number(s["gtid"]) > before for s in c["servers"]),
                             "each server is read again")


@pytest.mark.mariadb_in_full
def test_limits_for_sessions_lock_out_neither_managers_nor_agents(scene: Scene) -> None:
    stage = set_up(Stage(scene, servers_n=2))
    for server in stage.cluster.servers:
        server.connect = functools.partial(server.connect, init_command=(
            "SET max_session_mem_used = 1 << 40, tmp_disk_table_size = 1 << 40"))
    for limits in ({"max_session_mem_used": "1M"}, {"tmp_memory_table_size": "0", "tmp_disk_table_size": "1K"}):
        change(stage, *map("=".join, limits.items()))
        for server in stage.cluster.servers:
            for user in ("regent", "regent-control"):
                end_sessions(server, user)  # Only new sessions get the limit.
        wait_for_new_probes(stage)
        stage.group.wait_ok("db1")
        change(stage, *(f"{name}=default" for name in limits))
    finish(stage)


@pytest.mark.only_in_full
def test_value_that_lets_no_new_session_in_is_taken_back(scene: Scene) -> None:
    stage = set_up(Stage(scene, servers_n=2))
    before = values(stage, "max_connections")
    for server in stage.cluster.servers:
        with contextlib.ExitStack() as clients:
            for _ in range(40):
                clients.enter_context(server.connect())
            assert f"{server.name}: it takes no new session" in change(stage, "max_connections=30", code=1)
            assert (values(stage, "max_connections"), declared(stage)) == (before, {})
    finish(stage)


@pytest.mark.only_in_full
def test_bad_options_change_nothing(scene: Scene) -> None:
    stage = set_up(Stage(scene, servers_n=2))
    db2 = stage.cluster.backup
    for server in stage.cluster.servers:
        server.sql("SET GLOBAL connect_timeout = 77")  # No file has it, and it has to come back.
    later = scene.write(stage.agents["db2"].option_file + ".z.cnf", "[mysqld]\nnet-retry-count = 3\n")
    cases = [("no_such_thing=1", 1, "exact name"), ("sync_binl=0", 1, "exact name"), ("pid_fi=x", 1, "exact name"),
             ("skip_log_bin=1", 1, "exact name"), ("loose-sync-binlog=0", 5, "without a prefix"),
             ("wait_timeout=soon", 1, "refuses a value"), ("innodb_io_capacity=x", 1, "refuses a value"),
             ("slow_query_log=maybe", 1, "would take FALSE"), ("innodb_old_blocks_pct=1000", 1, "would take 95"),
             ("innodb_buffer_pool_size=7T", 1, "of its host"), ("sysdate_is_now=1", 1, "no variable"),
             ("net_retry_count=5", 1, "read after"), ("wait_timeout=default", 1, "not declared"),
             ("sql_mode=\n!include x", 2, "one line"), ('sql_mode="', 2, "printable"), ("sql_mode", 2, "NAME=VALUE"),
             ("back_log=99", 5, "needs a rolling restart"),
             ("default_time_zone=x', GLOBAL wait_timeout = 5 #", 1, "taken back")]
    if db2.dialect is mysql:
        db2.sql("SET PERSIST net_read_timeout = 31")
        cases += [("net_read_timeout=40", 1, "RESET PERSIST"), ("innodb_io_capacity=90000", 1, "the server limits")]
    for option, code, said in cases:
        assert said in change(stage, "connect_timeout=20", option, code=code)
        assert values(stage, "connect_timeout") == {77}
    os.unlink(later)
    assert declared(stage) == {} and 5 not in values(stage, "wait_timeout")
    assert not any("connect_timeout" in tail(agent.option_file, 100) for agent in stage.agents.values())
    finish(stage)


@pytest.mark.only_in_full
def test_only_a_real_difference_is_named_and_new_servers_get_the_options(scene: Scene) -> None:
    stage = Stage(scene, servers_n=2)
    api = Api(stage.group)
    set_up(stage)
    alias = "utf8mb3" if scene.flavour == "mysql" and mysql.release() >= (9, 0, 0) else "utf8"  # 9.6 refuses it.
    change(stage, "innodb_buffer_pool_size=45000001", "max_allowed_packet=20000000", "slow_query_log=on",
           "long_query_time=0.5", "sql_mode=no_engine_substitution,traditional", "optimizer_switch=index_merge=off",
           "transaction_isolation=read-committed", "default_time_zone=+01:00", "innodb_print_all_deadlocks=1",
           "innodb_io_capacity=30000", "innodb_io_capacity_max=40000", f"character_set_server={alias}",
           f"collation_server={alias}_bin", "session_track_system_variables=")
    assert values(stage, "innodb_io_capacity") == {30000}
    assert change(stage, "--dry-run").count("it has these values") == 2
    assert "sql_mode" in regent(stage, "state", "export")
    shown = scene.write("shown.yaml", regent(stage, "cluster", "show", "shop"))
    assert "not carried out" not in regent(stage, "cluster", "apply", shown)

    stage.cluster.backup.sql("SET GLOBAL long_query_time = 3")
    wait_for("the status names db2", 60, lambda: "db2 does not have the declared options: long_q" in differences(stage))
    assert "db1" not in differences(stage) and "long_query_time is 3" in regent(stage, "status")
    change(stage)
    assert values(stage, "long_query_time") == {0.5}
    body = {"cluster": "shop", "options": "wait_timeout=999\nconnect_timeout=21"}
    assert api.ask(stage.group.managers[0], "/v1/cluster/set", body, "admin")[0] == 202
    wait_for("they are declared", 60, lambda: "wait_timeout" in declared(stage), 0.5)

    new = stage.add_bare_host()
    stage.agents[new.name].start()
    stage.agents.wait_connected()
    for words in (("add", "shop", new.name, new.address), ("rebuild", "shop", new.name)):
        regent(stage, "server", *words)
        assert (new.value("@@GLOBAL.wait_timeout"), new.value("@@GLOBAL.time_zone")) == (999, "+01:00")
    wait_for("no server differs", 60, lambda: change(stage, "--dry-run").count("it has these values") == 3)
    finish(stage)


@pytest.mark.only_in_full
def test_restart_outlives_the_leader(scene: Scene) -> None:
    stage = set_up(Stage(scene, servers_n=3))
    processes = pids(stage)
    options = ("back_log=99", "slave_parallel_workers=3", "wait_timeout=999", "max_user_connections=90", "--back")
    assert "and becomes 99 (by a restart)" in change(stage, *options, "--dry-run")
    with ThreadPoolExecutor() as pool:
        first = pool.submit(change, stage, *options)
        wait_for("a server is stopped", SECONDS, lambda: pids(stage) != processes or first.done())
        stage.group.wait_leader().kill()
        stage.group.wait_leader()
        change(stage, *options)
        first.result()
    assert (values(stage, "back_log"), values(stage, "slave_parallel_workers")) == ({99}, {3})
    assert values(stage, "max_user_connections") == {90}
    assert values(stage, "wait_timeout") == {999} and stage.cluster.master.is_writable()
    assert [event["kind"] for event in stage.group.events()].count("restart.begin") == 1

    # A value from another file must not pass for one that the server has rounded.
    later = scene.write(stage.agents["db3"].option_file + ".z.cnf", "[mysqld]\nback_log = 95\n")
    regent(stage, "server", "restart", "shop", "db3")
    wait_for("the status names that file", 60, lambda: "read after" in differences(stage))
    os.unlink(later)
    processes = pids(stage)
    change(stage)
    assert values(stage, "back_log") == {99} and pids(stage)[:2] == processes[:2]
    finish(stage)


@pytest.mark.only_in_full
def test_servers_that_keep_a_value_are_named_until_their_restart(scene: Scene) -> None:
    stage = set_up(Stage(scene, servers_n=3))
    with stage.cluster.master.connect() as locker:
        locker.query("LOCK TABLES mysql.help_topic WRITE")
        for _ in range(2):
            assert "see regent status: db2, db3" in change(stage, "back_log=99", code=1)
    change(stage, "wait_timeout=999")
    wait_for("both are still named", 60, lambda: differences(stage).count("back_log is 99") == 2)
    for name in ("db2", "db3"):
        regent(stage, "server", "restart", "shop", name)
    assert 99 not in values(stage, "back_log")
    finish(stage)


@pytest.mark.only_in_full
def test_value_that_keeps_a_server_from_starting_is_taken_back(scene: Scene) -> None:
    stage = set_up(Stage(scene, servers_n=3))
    change(stage, "wait_timeout=999")
    before, processes = values(stage, "thread_stack"), pids(stage)
    said = change(stage, "wait_timeout=888", "thread_stack=200000T", code=1)  # More than any address space.
    assert "taken back" in said and "db3: mysqld does not start" in said
    assert (values(stage, "thread_stack"), values(stage, "wait_timeout")) == (before, {999})
    assert declared(stage) == {"wait_timeout": "999"} and pids(stage)[:2] == processes[:2]
    assert not any("thread_stack" in tail(agent.option_file, 100) for agent in stage.agents.values())
    stage.wait_whole(stage.cluster.master, stage.cluster.backup)

    # A value that is declared already may stop fitting the host.
    for agent in stage.agents.values():
        scene.write(f"{agent.dir}/conf.d/host.cnf", "[mysqld]\ncharacter_set_server = utf8mb4\n")
    change(stage, "collation_server=utf8mb4_bin")
    scene.write(f"{stage.agents['db3'].dir}/conf.d/host.cnf",
                "[mysqld]\ncharacter_set_server = latin1\ncollation_server = latin1_bin\n")
    assert "started without the declared options" in regent(stage, "server", "restart", "shop", "db3", code=1)
    regent(stage, "server", "start", "shop", "db3")
    change(stage, "collation_server=default")
    assert values(stage, "wait_timeout") == {999}
    finish(stage)


@pytest.mark.only_in_full
def test_a_removed_cluster_keeps_the_options_of_its_owner(scene: Scene) -> None:
    stage = set_up(Stage(scene, servers_n=2))
    server, agent = stage.cluster.backup, stage.agents["db2"]
    change(stage, "max_connections=77")
    time.sleep(3)  # Nothing shows when the agent has taken the end of the change, or the removal.
    assert "max_connections=77" in stage.group.regent("cluster", "remove", "shop", "--yes")[2]
    time.sleep(2)
    lines = tail(agent.option_file, 100)
    with open(agent.option_file, "w") as f:
        f.write(lines.replace('"77"', '"300"'))
    agent.mysqld.kill()
    server.start()
    server.wait_ready()
    time.sleep(4)  # It compares the options within a second of a start.
    assert server.value("@@max_connections") == 300
