"""A server that is not ready when its cluster is declared, or is declared later, becomes a member without a command."""
import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import wait_for

pytestmark = pytest.mark.both_in_full


def health(stage, name):
    status = stage.group.status_now()
    return next(s for s in status["servers"] if s["name"] == name)


def wait_member(stage, name):
    wait_for(lambda: f"{name} is a member: {health(stage, name)}", 20,
             lambda: health(stage, name)["state"] == "member" and health(stage, name)["health"] == "ok")


def test_it_comes_in_when_it_is_ready(scene):
    stage = Stage(scene, servers_n=4)
    cluster, group = stage.cluster, stage.group
    cluster.start()
    third, fourth = cluster.servers[2:]
    by_file = {"mariadb": "MASTER_USE_GTID = no", "mysql": "MASTER_AUTO_POSITION = 0"}[scene.flavour]
    third.sql("STOP SLAVE", f"CHANGE MASTER TO {by_file}, MASTER_HEARTBEAT_PERIOD = 30", "START SLAVE",
              "SET GLOBAL read_only = 0")
    group.start()
    roles = list(zip(cluster.servers, ("master", "backup", "replica", "replica")))
    path = cluster.file(servers=[(s.name, s.address, role) for s, role in roles[:3]])
    group.regent("cluster", "add", path, "--anyway", seconds=60)
    wait_for(lambda: f"db3 waits, and status says why: {group.cluster_status()}", 20,
             lambda: (group.cluster_status() or {}).get("epoch") == 1
             and "it is writable" in health(stage, "db3")["reason"])
    assert health(stage, "db3")["state"] == "new" and health(stage, "db2")["state"] == "member"
    stage.write(20)
    with third.connect(timeout=60) as session:  # No plan is wasted on it while it lags.
        with group.paused():
            third.sql("SET GLOBAL read_only = 1")  # On MySQL this would wait for an applier that is held up.
            session.cursor().execute("LOCK TABLES shop.writes READ")
            wait_for("db3 lags", 20, lambda: (health(stage, "db3")["lag_ms"] or 0) > 2000)
        wait_for("status says so", 20, lambda: "when it has caught up" in health(stage, "db3")["reason"])
    wait_member(stage, "db3")  # While clients write, its channel gets what Regent needs.
    assert third.uses_gtid() and third.heartbeat_s() == 0.25
    group.regent("cluster", "apply", cluster.file(servers=[(s.name, s.address, role) for s, role in roles]))
    wait_member(stage, "db4")
    group.confirm_units()
    assert fourth.has_schema("regent")
    stage.write(50)
    stage.fault("kill")
    stage.write(50)
    stage.wait_replaced()
    stage.finish()
