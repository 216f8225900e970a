"""What limits or ends `lossless now` is named where an operator looks."""
import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import wait_for
from jepsen.stage.servers import Server


def wait_said(stage, words, *command):
    wait_for(f"regent {command[0]} says '{words}'", 40, lambda: words in stage.group.regent(*command, check=False)[1])


@pytest.mark.both_in_full
def test_an_outside_acker_is_named(scene):
    stage = Stage(scene, servers_n=2)
    outside = Server(scene, "reports", 77)
    outside.start()
    stage.set_up()
    master = stage.cluster.master
    master.sql(f"CREATE USER reports IDENTIFIED BY '{stage.cluster.secrets['replication_password']}'",
               "GRANT REPLICATION SLAVE ON *.* TO reports")
    outside.wait_ready()
    stage.cluster.secrets["replication"] = "reports"
    stage.cluster.attach(outside, master, acker=True)
    for command in (["status"], ["explain", "shop"], ["alarm", "list"]):
        wait_said(stage, "acknowledges commits: reports@127.0.0.1:", *command)
    outside.sql("SET GLOBAL rpl_semi_sync_slave_enabled = 0", "STOP SLAVE IO_THREAD", "START SLAVE IO_THREAD")
    assert stage.group.wait_ok(master.name, 40)["caveats"] == []


@pytest.mark.only_in_full
def test_missing_grants_are_named_until_they_are_given(scene):
    stage = Stage(scene, servers_n=2)
    grants = ["PROCESS ON *.*"]
    if scene.flavour == "mariadb":  # As the first release made the account.
        grants += ["BINLOG MONITOR ON *.*", "SELECT ON mysql.event"]
    stage.cluster.start()
    stage.cluster.master.sql(*[f"REVOKE {grant} FROM regent" for grant in grants])
    stage.group.start()
    stage.group.add_cluster(stage.cluster.file(), "--anyway")
    stage.group.wait_ok("db1", 40)
    for grant in grants:
        wait_said(stage, f"GRANT {grant} TO", "status")
    stage.cluster.master.sql(*[f"GRANT {grant} TO regent" for grant in grants])
    if scene.flavour == "mysql":
        sessions = stage.cluster.master.sql("SELECT ID FROM information_schema.PROCESSLIST WHERE USER = 'regent'")
        stage.cluster.master.sql(*[f"KILL {session['ID']}" for session in sessions])
    stage.group.wait_cluster(lambda c: c["lossless"] and not c["caveats"], "the grants count", 40)


@pytest.mark.mysql_in_full
@pytest.mark.parametrize("probe", ["refused", "exempt"])
def test_a_master_in_offline_mode_takes_no_writes(scene, probe):
    stage = Stage(scene, servers_n=2)
    stage.cluster.start()
    master = stage.cluster.master
    if probe == "exempt":
        master.sql("GRANT CONNECTION_ADMIN ON *.* TO regent")
    stage.group.start()
    stage.group.add_cluster(stage.cluster.file())
    stage.group.wait_ok(master.name, 40)
    master.sql("SET GLOBAL offline_mode = ON")
    wait_said(stage, "CRITICAL  offline_mode is ON", "status")
    wait_said(stage, "no_writes shop: offline_mode is ON", "alarm", "list")
    assert stage.group.status_now()["state"] == "no_master"
    master.sql("SET GLOBAL offline_mode = OFF")
    assert stage.group.wait_ok(master.name, 60)["epoch"] == 1
