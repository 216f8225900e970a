"""Clients follow the master: behind a real HAProxy with the files of deploy/haproxy, and by a virtual IP."""
import json
import os
import re
import signal
import socket
import subprocess
import time
import types

import pytest
from jepsen.lab.local import NETWORK, LocalHost
from jepsen.nemesis import namespaces
from jepsen.nemesis.faults import Stage
from jepsen.nemesis.namespaces import run_tool
from jepsen.stage import outage
from jepsen.stage.cluster import Writer
from jepsen.stage.outside import Api, Haproxy
from jepsen.stage.scene import binary, wait_for

VIP = NETWORK + "100"
LIFETIME_S = 5


def write(writer, rows=20):
    goal = writer.acknowledged_n() + rows
    wait_for(f"the writer gets {rows} rows acknowledged", 60, lambda: writer.acknowledged_n() >= goal)


def stays(what, seconds, condition):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        assert condition(), what
        time.sleep(0.05)


@pytest.mark.only_in_full
def test_demo_has_a_writer_behind_haproxy(flavour, tmp_path):
    done = subprocess.run([binary("regent"), "demo", "haproxy", "--flavour", flavour, "--dir", tmp_path / "demo"],
                          capture_output=True, text=True, env={**os.environ, "DEMO_KILLS": "1"}, timeout=400)
    assert done.returncode == 0, done.stdout + done.stderr
    assert len(re.findall(r"(SIGKILL|SIGSTOP|switchover).*ms behind it", done.stdout)) == 3
    assert done.stdout.endswith("lost: 0\n") and not os.listdir(tmp_path)


def test_lost_managers_take_no_master_offline(scene):
    stage = Stage(scene, servers_n=3)
    api, group, (db1, db2, db3) = Api(stage.group), stage.group, stage.cluster.servers
    stage.set_up(timeout="3s")
    by_agent, by_http = proxies = [Haproxy(api, stage.cluster, name) for name in ("agent-check", "http-check")]
    for proxy in proxies:
        proxy.wait_up("writes", "db1")
        proxy.wait_up("reads", "db2", "db3")
    group.regent("server", "rename", "shop", "db1", "main")
    for manager in group.managers:
        assert not api.send(manager, "agent_check", f"shop/db1/primary?address={db1.address}\n".encode()).count("down")
    group.regent("server", "rename", "shop", "main", "db1")
    db3.sql("STOP SLAVE SQL_THREAD")
    for proxy in proxies:
        proxy.wait_up("reads", "db2")
    db3.sql("START SLAVE")
    stage.writer = Writer(stage.cluster, only=by_http)
    write(stage.writer)

    m1, m2, m3 = group.managers
    m1.stop()  # It misses the failover.
    group.wait_ok("db1")
    db1.kill()
    for proxy in proxies:
        proxy.wait_up("writes", "db2")
    write(stage.writer)
    group.wait_cluster(lambda c: not c["plan"], "the failover ends")

    m2.kill()
    wait_for("m3 has no leader", 15, lambda: api.plain(m3, "/readiness")[0] == 503)
    stays("db2 takes the writes", 2, lambda: by_agent.up("writes") == by_http.up("writes") == ["db2"])
    status, said = api.plain(m3, "/primary?server=db2")
    assert status == 200 and json.loads(said)["stale"]
    write(stage.writer)
    assert stage.finish_under(db2) == []

    m3.kill()
    m1.start()
    wait_for("m1 runs", 15, lambda: m1.lines("regentd.start")[1:])
    assert api.send(m1, "agent_check", b"shop/db2/primary\n").startswith("#")
    stays("db2 takes the writes", 3, lambda: by_agent.up("writes") == ["db2"])


@pytest.fixture
def lan(scene):
    """A stage whose servers and agents have a network namespace each."""
    if reason := namespaces.missing():
        pytest.skip(reason)
    with namespaces.World():
        run_tool(["ip", "-batch", "-"],
                 input=f"link add lan type bridge\naddress add {NETWORK}254/24 dev lan\nlink set lan up\n")
        stage = Stage(scene, host=NETWORK + "254", servers_n=3)
        for number, server in enumerate(stage.cluster.servers, 1):
            server.move_into(f"{NETWORK}{number}", fd := LocalHost.wire(server.name, f"{NETWORK}{number}"))
            server.append_option("bind_address=0.0.0.0")
            scene.at_close(lambda fd=fd: os.close(fd))
        yield stage


def inside(server, *argv):
    return subprocess.run(["nsenter", f"--net=/proc/{os.getpid()}/fd/{server.netns}", *argv], capture_output=True,
                          text=True)


@pytest.mark.only_in_full
def test_rebuilt_server_listens_on_the_virtual_ip(lan):
    """Debian's package binds mysqld to the loopback address."""
    db3 = lan.cluster.servers[2]
    lan.set_up()
    db3.append_option("bind_address=127.0.0.1")
    lan.add_agents(vip=json.dumps({"address": VIP}))
    lan.group.regent("server", "rebuild", "shop", "db3", "--anyway", seconds=180)
    lan.group.wait_ok("db1", 60)
    lan.group.switch_over("shop", "--to", "db3")
    write(Writer(lan.cluster, only=types.SimpleNamespace(address=f"{VIP}:{db3.port}")))


@pytest.mark.both_in_full
def test_virtual_ip_follows_the_master(lan):
    group, servers = lan.group, lan.cluster.servers
    db1, db2, db3 = servers
    api = Api(group)
    lan.set_up(durability="lossless", timeout="3s")
    agents = lan.add_agents(vip=json.dumps({"address": VIP}))

    def holders():
        return [s.name for s in servers if inside(s, "ip", "address", "show", "to", VIP).stdout]

    def wait_holders(*names, seconds=20):
        wait_for(lambda: f"{names} have the address, not {holders()}\n{agents.describe()}", seconds,
                 lambda: holders() == list(names), 0.05)

    wait_holders("db1")
    wait_for("the leader knows it", 10, lambda: [e["agent"]["holds_vip"] for e in agents.listed().values()] ==
             [True, False, False])
    leader = group.wait_leader()
    assert re.search(r'^regent_lease_remaining_seconds{.*"db1"} [1-5]', api.plain(leader, "/metrics")[1], re.M)
    wait_for("the history has the agent's free space", 20,
             lambda: any(api.ask(leader, "/v1/history?cluster=shop&server=db3")[1]["free_mb"]))
    assert api.ask(leader, "/v1/backup/take", {"cluster": "shop", "server": "db3", "backup": "first"})[0] == 200
    assert agents.wait_job("db3", "the backup ends", lambda job: job["state"] != "running")["state"] == "finished"
    group.wait_ok("db1")
    # Each server has a port of its own, so only the address leads the writer to one.
    lan.writer = Writer(lan.cluster, only=types.SimpleNamespace(address=",".join(f"{VIP}:{s.port}" for s in servers)))
    write(lan.writer)
    agents["db1"].stop()
    agents["db1"].start()
    stays("a restart of the agent costs nothing", 2, lambda: holders() == ["db1"])

    agents["db1"].process.send_signal(signal.SIGSTOP)
    db1.freeze()
    wait_holders("db2", seconds=LIFETIME_S + 30)  # The kernel takes it from a frozen host.
    write(lan.writer)
    db1.thaw()
    agents["db1"].process.send_signal(signal.SIGCONT)
    group.wait_ok("db2", 90)
    assert holders() == ["db2"]

    for manager in group.managers:
        manager.kill()
    stays("the master keeps it without managers", LIFETIME_S + 3, lambda: holders() == ["db2"])
    write(lan.writer)
    for replica in (db1, db3):  # As managers beyond a partition would fence it.
        replica.sql("STOP SLAVE IO_THREAD")
    wait_holders()
    wait_for("the agent says why", 10, lambda: "no commit is acknowledged" in agents["db2"].log())
    lan.writer.stop()
    secrets = lan.cluster.secrets
    assert not outage.lost(outage.read(lan.writer.record), db2, secrets["writer"], secrets["writer_password"],
                           "shop.writes")

    for vip, words in [({"address": db3.host}, "an address of this host already"),
                       ({"address": "192.0.2.1"}, "name vip.interface"), ({"address": VIP + "/24"}, "without a prefix"),
                       ({"address": VIP, "interface": "eth7"}, "no interface eth7")]:
        agents["db3"].write_config(vip=json.dumps(vip))
        done = inside(db3, binary("regent-agent"), "--check", "--config", agents["db3"].config)
        assert done.returncode == 1 and words in done.stderr, done.stderr


@pytest.mark.mariadb_in_full
def test_the_address_of_another_tool_stays_on_a_watched_cluster(lan):
    db1 = lan.cluster.master
    lan.cluster.start()
    lan.group.start()
    lan.group.regent("cluster", "add", lan.cluster.file(), "--watch-only")
    lan.add_agents(vip=json.dumps({"address": VIP}))
    interface = inside(db1, "ip", "-o", "address", "show", "to", db1.host).stdout.split()[1]
    inside(db1, "ip", "address", "add", f"{VIP}/32", "dev", interface).check_returncode()  # As keepalived does.

    def is_untouched():
        return inside(db1, "ip", "address", "show", "to", VIP, "permanent").stdout

    stays("it gets no lifetime", 3, is_untouched)
    db1.kill()
    stays("it outlives mysqld", 3, is_untouched)


@pytest.mark.mariadb_in_full
def test_removed_master_that_returns_gives_the_virtual_ip_up(lan):
    """Without a client on its side no commit stalls there, and once it is removed no manager makes it read-only."""
    group, (db1, db2, _) = lan.group, lan.cluster.servers
    lan.set_up(durability="lossless", timeout="3s")
    lan.add_agents(vip=json.dumps({"address": VIP}))

    def holds(server):
        return inside(server, "ip", "address", "show", "to", VIP).stdout

    wait_for("db1 has the address", 20, lambda: holds(db1))
    interface = holds(db1).split()[1].split("@")[0].rstrip(":")
    inside(db1, "ip", "link", "set", interface, "down").check_returncode()
    wait_for("db2 has the address", 60, lambda: holds(db2))
    group.wait_cluster(lambda c: not c["plan"], "the failover ends")
    group.regent("server", "remove", "shop", "db1", "--gone", "--yes", seconds=60)
    assert holds(db1)
    inside(db1, "ip", "link", "set", interface, "up").check_returncode()
    wait_for("db1 gives it up", 30, lambda: not holds(db1))

    group.wait_cluster(lambda c: not c["plan"], "no plan runs")
    group.regent("server", "rename", "shop", "db2", "main")
    stays("a master keeps it while its agent has the old name", LIFETIME_S + 2, lambda: holds(db2))


@pytest.mark.mariadb_in_full
def test_virtual_ip_without_its_agent(lan):
    group, (db1, _, db3) = lan.group, lan.cluster.servers
    Api(group, alarms={"after": "1s"})
    lan.set_up(durability="lossless", timeout="3s")
    agents = lan.add_agents(vip=json.dumps({"address": VIP}))
    group.wait_ok("db1")
    agents["db2"].stop()
    wait_for("db2 is refused", 20,
             lambda: "virtual IP" in group.regent("switchover", "shop", "--to", "db2", "--dry-run", check=False)[2])
    agents["db1"].stop()
    wait_for("the alarm", 30, lambda: "virtual IP" in group.regent("alarm", "list")[1])
    assert group.regent("status", "--check", check=False)[0] == 2
    db1.kill()
    wait_for("db3 has the address", 30, lambda: inside(db3, "ip", "address", "show", "to", VIP).stdout)


@pytest.mark.mariadb_in_full
def test_new_leader_that_hears_no_agent_misses_the_virtual_ip(lan):
    group = lan.group
    Api(group, alarms={"after": "1s"})
    lan.set_up(durability="lossless", timeout="3s")
    agents = lan.add_agents(vip=json.dumps({"address": VIP}))
    wait_for("db1 has the address", 30, lambda: agents.listed()["db1"]["agent"]["holds_vip"])
    for agent in agents.values():
        agent.stop()
    group.wait_leader().kill()
    wait_for("the alarm", 45, lambda: "virtual IP" in group.regent("alarm", "list", check=False)[1])
    agents["db1"].write_config()
    agents["db1"].start()
    wait_for("the address is given up", 30, lambda: "virtual IP" not in group.regent("alarm", "list")[1])


@pytest.mark.only_in_full
def test_dropped_packets_show_although_all_probes_are_answered(lan):
    group, (db1, _, db3) = lan.group, lan.cluster.servers
    api = Api(group)
    lan.set_up(durability="lossless", timeout="3s")
    with group.paused():  # As a connection from before Regent.
        db3.sql("SET GLOBAL slave_net_timeout = 600", "STOP SLAVE IO_THREAD", "START SLAVE IO_THREAD")
        lan.cluster.wait_followers(db1, [db3])
    group.wait_ok("db1")
    for packets, server, words in ((f"ip saddr {db3.host}", 2, "receives nothing"), ("tcp flags syn", 0, "a new one")):
        rule = f"table ip cut {{ chain a {{ type filter hook input priority 0; {packets} drop; }}; }}"
        inside(db1, "nft", rule).check_returncode()
        group.wait_cluster(lambda c: words in c["servers"][server]["reason"], words, 60)
        assert api.plain(group.wait_leader(), "/replica?cluster=shop&server=db3&lag=2s")[0] == 503
    inside(db1, "nft", "delete table ip cut").check_returncode()
    group.wait_cluster(lambda c: (c["servers"][0]["health"], c["epoch"]) == ("ok", 1), "db1 is ok again", 60)


@pytest.mark.only_in_full
@pytest.mark.parametrize("name", ["db1", "db2"])
def test_agents_outlast_a_silent_name_server(lan, scene, name):
    """The master keeps the virtual IP, and a replica, which may need it next, finds the new leader."""
    group, db1, vip = lan.group, lan.cluster.master, json.dumps({"address": VIP})
    lan.set_up(durability="lossless", timeout="3s")
    agent = lan.add_agents(vip=vip)[name]
    silent = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    scene.at_close(silent.close)
    silent.bind((NETWORK + "254", 53))
    own = f"127.0.0.1 localhost {socket.gethostname()}\n"
    hosts = scene.write("hosts", f"{own}{NETWORK}254 managers.example\n")
    resolver = scene.write("resolv.conf", f"nameserver {NETWORK}254\n")
    agent.stop()
    agent.program = scene.write("agent-with-names", f"""#!/bin/sh
exec unshare --mount sh -c 'mount --bind {hosts} /etc/hosts && mount --bind {resolver} /etc/resolv.conf &&
exec {binary('regent-agent')} "$@"' sh "$@"
""", mode=0o755)
    agent.write_config(vip=vip, group=json.dumps([
        {"name": m.name, "address": "managers.example:" + m.address.split(":")[1]} for m in group.managers]))
    connected_n = agent.log(1000).count("agent.connected") + 1
    agent.start()

    def has_address():
        return inside(db1, "ip", "address", "show", "to", VIP).stdout

    wait_for("it has a leader", 30, lambda: agent.log(1000).count("agent.connected") >= connected_n and has_address())
    with open(hosts, "w") as f:
        f.write(own)
    group.wait_leader().kill()
    for _ in range(40):  # Twice the lifetime of the address.
        assert has_address()
        time.sleep(0.25)
    assert agent.log(1000).count("agent.connected") > connected_n
