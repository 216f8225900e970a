"""`regent cluster remove`: the group restores the settings of the servers, and can manage them again."""
import pytest
from jepsen.nemesis.faults import Stage


@pytest.mark.both_in_full
def test_remove_and_add_again(scene):
    stage = Stage(scene, servers_n=3)
    stage.set_up()
    master = stage.cluster.master
    stage.fault("kill")
    stage.group.wait_cluster(lambda c: c["master"] == "db2" and not c["plan"], "the master is replaced", 30)
    new, third = stage.cluster.servers[1:]
    new.sql("REVOKE DROP ON regent.* FROM `regent-control`@'%'")  # As the first release granted it.
    stage.cluster.wait_caught_up(new, [third])
    _, out, _ = stage.group.regent("cluster", "remove", "shop", "--drop-schema")
    assert "no longer managed" in out and "db2: the schema regent is not dropped" in out
    new.type(*out.split("Run on db2:\n")[1].splitlines()[:1])
    assert new.value("@@GLOBAL.rpl_semi_sync_master_enabled") == 0 and not new.has_schema("regent")
    assert new.is_writable()
    assert stage.group.status()["clusters"] == []
    code, _, err = stage.group.regent("cluster", "remove", "shop", check=False)
    assert code == 1 and "shop" in err
    kinds = [e["kind"] for e in stage.group.events()]
    assert "cluster.remove" in kinds
    assert not master.is_running()
    assert "db3: the schema regent is not dropped" in out and third.value(f"@@{third.dialect.CLOSED}") == 1
    third.type(out.split("Run on db3:\n")[1].splitlines()[0])
    assert not third.has_schema("regent") and third.value(f"@@{third.dialect.CLOSED}") == 1
    stage.group.add_cluster(stage.cluster.file(servers=[("db2", new.address, "master"),
                                                        ("db3", third.address, "backup")]))
    stage.group.wait_ok("db2", seconds=30)


@pytest.mark.only_in_full
@pytest.mark.both_in_full
@pytest.mark.parametrize("keeps_fence", [True, False])
def test_epochs_continue_after_the_next_add(scene, keeps_fence):
    """The servers remember them: an old row of regent.reign would count for a new master, and a higher epoch in
    regent.fence hides a promotion by hand."""
    stage = Stage(scene, servers_n=3)
    stage.set_up()
    old, new, third = stage.cluster.servers
    stage.group.regent("switchover", "shop", "--yes", seconds=60)
    stage.wait_whole(new, old, 60)
    stage.group.regent("cluster", "remove", "shop")
    for server in () if keeps_fence else stage.cluster.servers:
        server.force("DROP TABLE regent.fence", logged=False)
    roles = ((new, "master"), (old, "backup"), (third, "replica"))
    stage.group.add_cluster(stage.cluster.file(servers=[(s.name, s.address, role) for s, role in roles]))
    assert stage.group.wait_ok("db2", seconds=30)["epoch"] == 3


@pytest.mark.only_in_full
@pytest.mark.mysql_in_full
def test_replicas_keep_super_read_only(scene):
    """The first master has saved OFF, and so has each copy of it. One of them is restored by hand."""
    stage = Stage(scene, servers_n=3)
    stage.set_up()
    old, new, third = stage.cluster.servers
    stage.group.regent("switchover", "shop", "--yes", seconds=60)
    stage.wait_whole(new, old, 60)
    third.force("UPDATE regent.former SET was = 'OFF' WHERE name = 'super_read_only'",
                "UPDATE regent.fence SET identity = 'another'", logged=False)
    _, out, _ = stage.group.regent("cluster", "remove", "shop")
    third.type(*(line for line in out.split("Run on db3:\n")[1].splitlines() if line.startswith("    ") and
                 "former" in line))
    assert [s.value("@@super_read_only") for s in (old, new, third)] == [1, 0, 1]
    assert "db1: super_read_only is not set back to OFF, on purpose" in out


@pytest.mark.only_in_full
def test_former_acker_is_no_acker_after_the_next_add(scene):
    """It still has its semi-sync flag, and another backup is declared: Regent makes it a plain replica."""
    stage = Stage(scene, servers_n=3)
    stage.set_up()
    master, former, new = stage.cluster.servers
    new.force("UPDATE regent.fence SET identity = 'another'", "SET GLOBAL slave_net_timeout = 3", logged=False)
    _, out, _ = stage.group.regent("cluster", "remove", "shop")
    assert "db1: its commits would wait for ever" in out
    assert master.dialect.worded("rpl_semi_sync_master_timeout = 10000") in out
    assert "is another server" in out and new.value("@@GLOBAL.slave_net_timeout") == 3
    assert former.status("Rpl_semi_sync_slave_status") == "ON"
    roles = ((master, "master"), (new, "backup"), (former, "replica"))
    stage.group.add_cluster(stage.cluster.file(servers=[(s.name, s.address, role) for s, role in roles]))
    stage.group.wait_cluster(lambda c: c["state"] == "ok" and c["lossless"] and c["ackers"] == [new.name],
                             f"{new.name} alone acknowledges", 30)
    assert former.value("@@GLOBAL.rpl_semi_sync_slave_enabled") == 0
