"""`cluster restart` under a writer: with programs, faults, and upgrades of the servers. No row is lost."""
import json
import os
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage import mysql, mysql_downloads
from jepsen.stage.agents import Agent, Agents
from jepsen.stage.outside import Api
from jepsen.stage.scene import Scene, binary, tail, wait_for
from jepsen.stage.sites import Sites

ROLL_S = 600
DEBIAN_13 = Path(os.environ.get("REGENT_TEST_DEBIAN_13", "/nonexistent"))  # A root file system with mariadb-server.


def write_script(path: str, text: str) -> None:
    os.makedirs(os.path.dirname(path), 0o755, exist_ok=True)
    Path(path).write_text(f"#!/bin/sh -e\n{text}\n")
    os.chmod(path, 0o755)


def give_program(agent: Agent, text: str = "") -> None:
    """It notes its server in the file "ran", and waits while there is a file "hold-SERVER"."""
    name, scene = agent.server.name, agent.scene
    write_script(f"{agent.dir}/programs/update", f"cd {agent.dir}\necho {name} >>{scene.path('ran')}\n"
                 f"while [ -e {scene.path('hold-' + name)} ]; do sleep 0.1; done\n{text}")


def ran(scene: Scene) -> list[str]:
    return list(tail(scene.path("ran")).split())


def start_agents(agents: Agents, program: str) -> None:
    """Each agent finds mysqld through its link "installed", which a program can change."""
    for agent in agents.values():
        directory, name = os.path.split(agent.mysqld_program)
        os.symlink(directory, f"{agent.dir}/installed")
        agent.mysqld_program = f"{agent.dir}/installed/{name}"
        agent.write_config(programs=json.dumps({"dir": f"{agent.dir}/programs"}))
        give_program(agent, program)
    agents.start()


def set_up(stage: Stage, durability: str = "lossless", program: str = "") -> Stage:
    stage.cluster.give_own_accounts()
    stage.set_up(durability=durability, timeout="5s", probe="200ms")
    stage.agents = Agents(stage.group, stage.cluster.servers)
    start_agents(stage.agents, program)
    stage.wait_whole(stage.cluster.master, stage.cluster.backup, 90)
    stage.write(10)
    return stage


def restart(stage: Stage, *options: str, code: int = 0) -> str:
    result = stage.group.regent("cluster", "restart", "shop", *options, seconds=ROLL_S, check=False)
    print(result[1] + result[2])
    assert result[0] == code, result
    return str(result[1] + result[2])


def hold_at(stage: Stage, name: str, *options: str) -> subprocess.Popen[bytes]:
    """Returns the client, while the program of that server runs."""
    scene, addresses = stage.scene, ",".join(manager.address for manager in stage.group.managers)
    scene.write(f"hold-{name}", "")
    before_n = len(ran(scene))
    client: subprocess.Popen[bytes] = scene.spawn(
        "client", [binary("regent"), "--connect", addresses, "cluster", "restart", "shop", "--run", "update", *options],
        env=stage.group.environment())
    wait_for(f"{name} runs its program", ROLL_S, lambda: name in ran(scene)[before_n:] or client.poll() is not None)
    assert client.poll() is None, tail(scene.log_path("client"))
    return client


def release(stage: Stage, name: str) -> None:
    os.remove(stage.scene.path(f"hold-{name}"))


def wait_client(stage: Stage, client: subprocess.Popen[bytes], code: int = 0) -> str:
    client.wait(ROLL_S)
    said = str(tail(stage.scene.log_path("client"), 100))
    print(said)
    assert client.returncode == code, said
    return said


def wait_end(stage: Stage) -> Any:
    return stage.group.wait_cluster(lambda c: c["restart"]["state"] != "running", "the restart ends", ROLL_S)["restart"]


def assert_nothing_lost(stage: Stage) -> None:
    stage.write(10)
    assert all(server.is_running() for server in stage.cluster.servers)
    assert not stage.finish_under(stage.cluster.server(stage.group.status_now()["master"]))


def test_it_ends_without_its_terminal_its_leader_and_an_agent(scene: Scene) -> None:
    stage = set_up(Stage(scene, servers_n=3))
    db2 = stage.cluster.backup
    client = hold_at(stage, "db2", "--back")
    assert not db2.is_running()
    client.kill()
    stage.group.wait_leader().kill()
    stage.agents["db2"].kill()
    stage.agents["db2"].start()
    release(stage, "db2")
    assert wait_end(stage)["text"] == "3 of 3 restarted: db1 is the master"
    assert ran(scene) == ["db3", "db2", "db1"]
    assert_nothing_lost(stage)


@pytest.mark.only_in_full
def test_it_halts_at_each_doubt_and_is_resumed(scene: Scene) -> None:
    stage = Stage(scene, servers_n=3)
    hook = scene.write("veto.sh", f"[ ! -e {scene.write('veto', '')} ]\n")
    api = Api(stage.group, hooks=[{"name": "freeze", "at": "pre-switchover", "run": f"/bin/sh {hook}",
                                   "veto": "always"}])
    group, (db1, db2, db3) = set_up(stage).group, stage.cluster.servers
    assert 'allows no program "reboot"' in restart(stage, "--run", "reboot", code=5)
    restart(stage, "--run", "../programs/update", code=5)
    assert "no failover is possible while one of these is down: db1, db2, db3" in restart(stage, "--dry-run")
    assert "restart" not in group.status_now()

    give_program(stage.agents["db3"], "echo 'E: no such package'; exit 100")
    assert "update has exit code 100: see " in restart(stage, "--run", "update", code=1)
    status = group.regent("status", check=False)[1]
    print(status)
    assert "no such package" not in status + group.regent("events")[1]
    assert "regent cluster restart shop --run update" in status and not db3.is_running()
    wait_for("an alarm, although db3 is in maintenance", 30,
             lambda: "rolling restart" in " ".join(group.regent("alarm", "list", check=False)[1].split()), 0.5)
    give_program(stage.agents["db3"], "echo no_such_option = 1 >my.cnf.slave")
    assert "no_such_option" in restart(stage, "--run", "update", code=1)

    give_program(stage.agents["db3"], "rm my.cnf.slave; sed -i /no_such_option/d conf.d/zz-regent.cnf")
    client = hold_at(stage, "db3")
    assert "with other options" in restart(stage, code=5)
    group.regent("cluster", "cancel", "shop")
    release(stage, "db3")
    assert "1 of 3 restarted: an operator has cancelled it" in wait_client(stage, client, code=1)
    stage.wait_whole(db1, db2, 90)

    client = hold_at(stage, "db2")
    db2.start()  # As a package does.
    db2.wait_ready()
    release(stage, "db2")
    assert "the pre-switchover hook freeze vetoes" in wait_client(stage, client, code=1)
    stage.wait_whole(db1, db2, 90)
    os.remove(scene.path("veto"))
    with db1.connect() as locker:
        locker.query("LOCK TABLES mysql.help_topic WRITE")
        result = group.regent("--json", "cluster", "restart", "shop", "--run", "update", seconds=ROLL_S, check=False)
        assert result[0] == 1 and "the switchover has not succeeded" in json.loads(result[1])["error"]
    stage.wait_whole(db1, db2, 90)

    assert api.ask(group.wait_leader(), "/v1/cluster/restart", {"cluster": "shop", "run": "update"})[0] == 202
    assert wait_end(stage)["state"] == "finished"
    assert ran(scene) == ["db3", "db3", "db3", "db2", "db1"]
    assert_nothing_lost(stage)


@pytest.mark.mariadb_in_full
@pytest.mark.parametrize(("servers_n", "durability"), [(4, "lossless"), (3, "prefer-lossless"), (3, "lossless")])
def test_the_master_is_lost_while_a_server_is_down(scene: Scene, servers_n: int, durability: str) -> None:
    stage = set_up(Stage(scene, servers_n=servers_n), durability)
    can_fail_over = "a failover stays possible all the time" in restart(stage, "--dry-run")
    assert can_fail_over == ((servers_n, durability) != (3, "lossless"))
    client = hold_at(stage, "db2")
    stage.group.wait_cluster(lambda c: c["failover"]["possible"] == can_fail_over, "status says the same", 60)
    stage.agents["db1"].kill()
    stage.cluster.master.kill()
    if can_fail_over:
        stage.write(10)
    release(stage, "db2")
    stage.write(10, 120)
    stage.agents["db1"].start()
    wait_client(stage, client)
    assert sorted(ran(scene)) == list(stage.agents)
    assert not [event for event in stage.group.events() if "stopped by hand" in str(event)]
    assert_nothing_lost(stage)


@pytest.mark.only_in_full
def test_delayed_and_stopped_replicas_stay_so(scene: Scene) -> None:
    stage = set_up(Stage(scene, servers_n=4), "prefer-lossless")
    db3, db4 = stage.cluster.servers[2:]
    db3.sql("STOP SLAVE", "CHANGE MASTER TO MASTER_DELAY = 3600", "START SLAVE")
    db4.sql("STOP SLAVE")
    wait_for("the stop is recorded", 60, lambda: "db4 was stopped by hand" in stage.group.regent("events")[1])
    assert "no replica acknowledges meanwhile" in restart(stage, "--dry-run")
    restart(stage, "--back")
    assert (db3.slave()["SQL_Delay"], db3.slave()["Slave_SQL_Running"]) == (3600, "Yes")
    assert db4.slave()["Slave_SQL_Running"] == "No"


@pytest.mark.mariadb_in_full
def test_a_standby_site_and_its_primary(scene: Scene) -> None:
    sites = Sites(scene)
    sites.start("prefer-lossless")
    sites.start_writers()
    for name in ("west", "east"):
        Agents(sites.group, sites[name].servers, name).start()
        print(sites.group.regent("cluster", "restart", name, seconds=ROLL_S)[1])
        sites.wait_flowing()
    sites.stop_writers()
    sites.check()
    assert sites.writable() == ["east2"]


def assert_upgraded(stage: Stage, series: str, said: str) -> None:
    assert said.index("the switchover is the point of no return") < said.index("3 of 3")
    assert [server.value("@@version")[:len(series)] for server in stage.cluster.servers] == [series] * 3
    assert "neutralise" not in stage.group.regent("events")[1]
    assert_nothing_lost(stage)


@pytest.fixture
def mysql_8_4() -> Iterator[str]:
    """Its directory. The servers begin as 8.0."""
    with mysql.chosen("8.4.2"):
        directory = os.path.dirname(mysql.program())
    with mysql.chosen("8.0.33"):
        yield directory


@pytest.mark.mysql_in_full
@pytest.mark.skipif(not mysql_downloads.has_micromamba(), reason="two versions of MySQL need micromamba")
def test_upgrade_from_mysql_8_0_to_8_4_with_the_master_killed(scene: Scene, mysql_8_4: str) -> None:
    install = f"ln -sfn {mysql_8_4} installed"
    stage = set_up(Stage(scene, servers_n=3), program=install)
    db1, _, db3 = stage.cluster.servers
    db1.sql("CREATE USER legacy IDENTIFIED WITH mysql_native_password BY 'x'")
    stage.cluster.wait_caught_up(db1, [db3])
    assert "point of no return" in restart(stage, "--run", "update", "--dry-run")
    assert "legacy@% cannot log in to 8.4" in restart(stage, "--run", "update", code=1)
    db3.sql("SET GLOBAL max_join_size = 1")  # The agent's session must not inherit it.
    assert "legacy@% cannot log in" in stage.group.regent("server", "start", "shop", "db3", check=False)[2]
    for agent in stage.agents.values():
        give_program(agent, f"{install}\necho loose_mysql_native_password = ON | tee my.cnf.slave >my.cnf.master")

    client = hold_at(stage, "db2", "--back")
    stage.agents["db1"].kill()
    db1.kill()
    release(stage, "db2")
    stage.write(10, ROLL_S)
    stage.agents["db1"].start()
    assert_upgraded(stage, "8.4", wait_client(stage, client))
    assert db1.is_writable()
    db1.connect("legacy", "x", tcp=True).close()


@pytest.mark.mysql_in_full
@pytest.mark.skipif(not mysql_downloads.has_micromamba(), reason="two versions of MySQL need micromamba")
def test_the_advice_for_a_replica_that_stops_under_an_upgraded_master(scene: Scene, mysql_8_4: str) -> None:
    stage = set_up(Stage(scene, servers_n=2), "prefer-lossless", f"ln -sfn {mysql_8_4} installed")
    group, (db1, db2) = stage.group, stage.cluster.servers
    client = hold_at(stage, "db2")
    group.regent("cluster", "cancel", "shop")
    release(stage, "db2")
    wait_client(stage, client, code=1)
    group.wait_cluster(lambda c: c["state"] == "ok" and not c["plan"], "db2 is in service", 120)
    group.switch_over()
    db2.sql("CREATE USER flusher", "GRANT FLUSH_PRIVILEGES ON *.* TO flusher")
    cause = "db1 (8.0) has an older version than its master db2 (8.4)"
    wait_for("status names the cause", 60, lambda: cause in group.regent("status", check=False)[1])
    assert "regent server stop shop db1" in group.regent("status", check=False)[1]
    group.regent("server", "stop", "shop", "db1", seconds=ROLL_S)
    subprocess.run([f"{stage.agents['db1'].dir}/programs/update"], check=True)
    group.regent("server", "start", "shop", "db1", seconds=ROLL_S)
    stage.wait_whole(db2, db1, 120)
    restart(stage, "--run", "update")
    assert_nothing_lost(stage)


@pytest.mark.mariadb_in_full
def test_limits_come_back_after_an_interrupted_mariadb_upgrade(scene: Scene) -> None:
    stage = set_up(Stage(scene, servers_n=2), "prefer-lossless", f"ln -sfn {scene.path('slow')} installed")
    db2, agent = stage.cluster.backup, stage.agents["db2"]
    hold, runs = scene.write("hold-upgrade", ""), scene.write("upgrades", "")
    write_script(scene.path("slow/mariadb-upgrade"), f"echo run >>{runs}; while [ -e {hold} ]; do sleep 0.1; done")
    os.symlink(os.path.realpath(agent.mysqld_program), scene.path(f"slow/{os.path.basename(agent.mysqld_program)}"))
    scene.write(f"{agent.dir}/conf.d/limits.cnf", "[mysqld]\nmax_join_size = 900000\nmax_statement_time = 7.5\n")

    def has_limits() -> bool:
        return (db2.value("@@GLOBAL.max_join_size"), db2.value("@@GLOBAL.max_statement_time")) == (900000, 7.5)

    def wait_run(n: int) -> None:
        wait_for("mariadb-upgrade runs", 90, lambda: len(tail(runs).split()) == n)
        assert not has_limits()

    client = hold_at(stage, "db2")
    release(stage, "db2")
    wait_run(1)
    agent.kill()
    agent.start()
    wait_run(2)
    stage.group.regent("server", "cancel", "shop", "db2")
    wait_client(stage, client, code=1)
    wait_for("the limits are back", 30, has_limits)
    os.remove(hold)
    stage.group.regent("server", "start", "shop", "db2", seconds=ROLL_S)
    assert len(tail(runs).split()) == 3 and has_limits()


@pytest.fixture
def install_11_8(scene: Scene) -> str:
    """The text of a program."""
    if not DEBIAN_13.exists():
        pytest.skip("a second version of MariaDB needs REGENT_TEST_DEBIAN_13")
    libraries = DEBIAN_13 / "usr/lib/x86_64-linux-gnu"
    for path in ("sbin/mariadbd", "bin/mariadb", "bin/mariadb-check", "bin/mariadb-upgrade"):
        write_script(scene.path(f"11.8/{os.path.basename(path)}"),
                     f'exec {libraries}/ld-linux-x86-64.so.2 --argv0 "$0" --library-path {libraries} '
                     f'{DEBIAN_13}/usr/{path} "$@"')
    return f"ln -sfn {scene.path('11.8')} installed"


@pytest.mark.mariadb_in_full
def test_upgrade_from_mariadb_10_11_to_11_8(scene: Scene, install_11_8: str) -> None:
    stage = set_up(Stage(scene, servers_n=3), program=install_11_8)
    assert stage.cluster.master.value("@@version").startswith("10.11")
    db3 = stage.cluster.servers[2]
    limits = scene.write(f"{stage.agents['db3'].dir}/conf.d/limits.cnf",
                         "[mysqld]\nmax_join_size = 1\nmax_statement_time = 0.05\n")

    # A start after a restart that was given up waits for its program, and upgrades the tables.
    client = hold_at(stage, "db3")
    stage.group.regent("server", "cancel", "shop", "db3")
    wait_client(stage, client, code=1)
    stage.group.regent("cluster", "cancel", "shop")
    with ThreadPoolExecutor() as pool:
        start = pool.submit(stage.group.regent, "server", "start", "shop", "db3", seconds=ROLL_S)
        wait_for("the start waits", 60, lambda: "waits for the program" in stage.agents["db3"].log(100))
        release(stage, "db3")
        start.result()
    assert Path(db3.data, "mariadb_upgrade_info").read_text().startswith("11.8")
    assert (db3.value("@@GLOBAL.max_join_size"), db3.value("@@GLOBAL.max_statement_time")) == (1, 0.05)
    os.remove(limits)

    client = hold_at(stage, "db2")
    stage.cluster.master.kill()
    stage.write(10, 120)  # Its agent starts it again.
    release(stage, "db2")
    assert_upgraded(stage, "11.8", wait_client(stage, client))
    for server in stage.cluster.servers:
        assert Path(server.data, "mariadb_upgrade_info").read_text().startswith("11.8")


@pytest.mark.mariadb_in_full
def test_a_primary_site_does_not_get_ahead_of_its_standby(scene: Scene, install_11_8: str) -> None:
    sites = Sites(scene)
    sites.start("prefer-lossless")
    sites.start_writers()
    for name in ("east", "west"):
        start_agents(Agents(sites.group, sites[name].servers, name), install_11_8)
    command = ("cluster", "restart", "--run", "update")
    assert "upgrade west first" in sites.group.regent(*command, "east", "--dry-run")[1]
    assert "west replicates from this cluster" in sites.group.regent(*command, "east", seconds=ROLL_S, check=False)[2]
    for name in ("west", "east"):
        sites.wait_whole(120)
        sites.group.regent(*command, name, seconds=ROLL_S)
    sites.wait_flowing()
    sites.stop_writers()
    sites.check()
    assert ran(scene) == ["east2", "west2", "west1", "east1"]
