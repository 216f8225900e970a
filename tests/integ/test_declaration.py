"""What `regent cluster add` refuses, and what `regent cluster apply` leaves alone."""
import json

import pytest
from jepsen.nemesis.faults import Stage


def assert_shown_is_no_news(stage):
    regent = stage.group.regent
    before = json.loads(regent("--json", "cluster", "show", "shop")[1])
    path = stage.scene.write("shown.yaml", regent("cluster", "show", "shop")[1])
    out = regent("cluster", "apply", path)[1]
    assert out.startswith("cluster shop stays as it is: nothing is new\n") and "regent switchover shop --to db1" in out
    assert json.loads(regent("--json", "cluster", "show", "shop")[1]) == before


@pytest.mark.only_in_full
def test_applying_what_is_shown_changes_nothing(scene):
    stage = Stage(scene, servers_n=3)
    stage.set_up(timeout="3s")
    cluster, group = stage.cluster, stage.group
    cluster.master.kill()
    stage.wait_replaced(60)
    assert_shown_is_no_news(stage)

    path = cluster.file(timeout="3500ms", probe="250ms", replicas_from="backup", write_timeout="2m", refused="700ms",
                        ackers=2 if scene.flavour == "mysql" else 1)
    with open(path, "a") as f:
        f.write("allow_unfenced: true\nfilters: binlog_ignore_db=a\\_b,c\nverify: {every: 30d, policy: rebuild}\n"
                "failover_budget: 45s\n"
                "fence: {suffice: [acks, lease], lease: 9s, lease_mode: strict, assume_no_pause: true}\n")
    group.regent("cluster", "pause", "shop")
    assert "regent switchover shop --to db1" in group.regent("cluster", "apply", path, "--untested-version")[1]
    assert_shown_is_no_news(stage)


@pytest.mark.mysql_in_full
def test_group_replication_is_not_enrolled(scene):
    stage = Stage(scene, servers_n=2)
    stage.cluster.start()
    stage.cluster.master.sql("INSTALL PLUGIN group_replication SONAME 'group_replication.so'",
                             "SET GLOBAL group_replication_group_name = 'aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa'")
    stage.group.start()
    stage.group.add_cluster(stage.cluster.file())
    assert stage.group.wait_cluster(lambda c: "Group Replication" in str(c), "status says why", 60)["epoch"] == 0
    assert not any(server.has_schema("regent") for server in stage.cluster.servers)
