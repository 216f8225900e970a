"""A cluster that has lived long has hundreds of GTID domains or UUIDs: its position has thousands of characters."""
import json
from concurrent.futures import ThreadPoolExecutor

import pytest
from jepsen.stage.scene import wait_for

pytestmark = pytest.mark.both_in_full

DOMAINS_N = 400
WRITERS_N = 16
NEXT_GTID = {"mariadb": "SET gtid_domain_id={}, gtid_seq_no={}",
             "mysql": "SET gtid_next='{:08x}-0000-4000-8000-000000000000:{}'"}


def write_domains(stage):
    """One transaction in each domain, with numbers as a busy cluster has them. Returns the master's position. They are
    old: MariaDB sends an event for each domain that is still in the newest binlog when a replica attaches."""
    master = stage.cluster.master
    master.sql("CREATE DATABASE old", "CREATE TABLE old.t (i INT PRIMARY KEY)")

    def write(first):
        master.sql(*(statement for i in range(first, DOMAINS_N, WRITERS_N)
                     for statement in (NEXT_GTID[stage.scene.flavour].format(171966400 + i, 3148958450 + i),
                                       f"INSERT INTO old.t VALUES ({i})")))

    with ThreadPoolExecutor(WRITERS_N) as writers:
        list(writers.map(write, range(WRITERS_N)))
    stage.cluster.wait_caught_up(master, stage.cluster.servers[1:])
    for server in stage.cluster.servers:
        server.sql("FLUSH BINARY LOGS")
    return master.position()


def test_failover_with_hundreds_of_domains(stage):
    """Understood, replaced without loss, told as a whole where programs read it, and still known after a restart."""
    position = write_domains(stage)
    assert len(position) > 9000
    stage.group.wait_cluster(lambda c: all(s["gtid"] and set(position.split(",")) <= set(s["gtid"].split(","))
                                           for s in c["servers"]), "all servers are read with their position", 10)
    assert max(map(len, stage.group.regent("status")[1].splitlines())) < 250
    stage.write(50)
    stage.fault("kill")
    stage.write(50)
    stage.wait_replaced()
    follower = next(m for m in stage.group.managers if m is not stage.group.wait_leader())
    follower.kill()
    follower.process.wait()
    follower.start()
    wait_for("it answers", 30, lambda: stage.group.status(follower))
    plans = json.loads(stage.group.regent("--json", "plan", "list")[1])["plans"]
    token = next(plan["token"] for plan in plans if plan["kind"] == "failover")
    plan = json.loads(stage.group.regent("--json", "plan", "show", str(token), manager=follower)[1])
    assert plan["target"].count(",") >= DOMAINS_N
    _, _, lost = stage.finish()
    assert lost == []
