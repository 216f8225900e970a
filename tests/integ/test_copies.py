"""A rebuild gives a server the master's rows and leaves it working, or is refused before the server is touched."""
import glob
import os
import shutil
import subprocess

import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import wait_for
from test_agent import finish, regent, set_up

pytestmark = pytest.mark.only_in_full

REBUILD = ("server", "rebuild", "shop", "db3")


def on_all(stage, *statements):
    stage.cluster.master.type(*statements)
    stage.cluster.wait_caught_up(stage.cluster.master, stage.cluster.servers[1:])


def assert_refused(stage, words, *command):
    replica = stage.cluster.servers[2]
    pid = replica.pid
    assert words in regent(stage, *command, code=1)
    stage.wait_whole(stage.cluster.master, stage.cluster.backup)
    assert replica.pid == pid


def set_up_with(scene, lay_out):
    stage = Stage(scene, servers_n=3)
    lay_out(stage, stage.cluster.servers[2])
    stage.set_up(durability="lossless")
    stage.add_agents()
    stage.write(20)
    stage.wait_whole(stage.cluster.master, stage.cluster.backup)
    return stage


# --- what a method would lose

@pytest.mark.mysql_in_full
def test_clone_is_refused_for_the_tables_that_it_would_empty(scene):
    stage = set_up(scene)
    on_all(stage, "CREATE TABLE shop.rates (id INT) ENGINE=MyISAM", "CREATE TABLE shop.`ü` (n INT NOT NULL) ENGINE=CSV")
    assert_refused(stage, "CLONE would leave out the rows of shop.rates, shop.ü", *REBUILD)
    assert_refused(stage, "CLONE would leave out the rows of shop.rates", "backup", "take", "shop")
    finish(stage)


@pytest.mark.mariadb_in_full
def test_position_that_a_tool_would_cut_is_refused(scene):
    stage = set_up(scene)

    def add_domains(numbers):  # Of 21 characters each.
        on_all(stage, *(f"SET gtid_domain_id = {4000000000 + i}; SET gtid_seq_no = 1000000; "
                        "INSERT INTO shop.log VALUES (1)" for i in numbers))

    on_all(stage, "CREATE TABLE shop.log (n INT)")
    add_domains(range(44))
    regent(stage, *REBUILD, "--dump")
    add_domains(range(44, 190))
    assert_refused(stage, "mariadb-dump would cut the GTID position", *REBUILD, "--dump")
    regent(stage, *REBUILD)
    add_domains(range(190, 200))
    assert_refused(stage, "mariadb-backup would cut the GTID position", *REBUILD)
    finish(stage)
    assert stage.cluster.servers[2].value("COUNT(*) FROM shop.log") == 200


@pytest.mark.both_in_full
def test_dump_is_refused_where_it_would_change_rows(scene):
    stage = set_up(scene)
    for definition, words in [("(v FLOAT)", "round the FLOAT values of shop.t:"),
                              ("(at TIMESTAMP NULL, day DATE AS (DATE(at)))", "generated columns of shop.t in"),
                              ("(v INT) ENGINE=MyISAM", "would stop the master's writes")]:
        on_all(stage, "DROP TABLE IF EXISTS shop.t", f"CREATE TABLE shop.t {definition}")
        assert_refused(stage, words, *REBUILD, "--dump")
    finish(stage)


@pytest.mark.also_on_8_0
def test_dump_of_a_replica_under_load_has_all_rows_and_leaves_it_as_it_is(scene):
    stage = set_up(scene, servers_n=4)
    master, _, replica, donor = stage.cluster.servers
    on_all(stage, "CREATE TABLE shop.rates (v FLOAT(9,2)) ENGINE=MyISAM", "INSERT INTO shop.rates VALUES (1234567.25)",
           "CREATE TABLE shop.prices (v INT) /*M! WITH SYSTEM VERSIONING */", "INSERT INTO shop.prices VALUES (1)",
           "UPDATE shop.prices SET v = 2")
    regent(stage, *REBUILD, "--dump", "--from", donor.name)
    finish(stage)
    assert donor.position() == replica.position() == master.position()
    for question in ("v + 0e0 FROM shop.rates", "SUM(v) FROM shop.prices /*M! FOR SYSTEM_TIME ALL */"):
        assert replica.value(question) == master.value(question)


@pytest.mark.mysql_in_full
@pytest.mark.also_on_8_0
def test_server_that_was_promoted_once_is_rebuilt(scene):
    stage = set_up(scene)
    for master in ("db3", "db1"):
        stage.group.switch_over("shop", "--to", master)
        stage.group.wait_ok(master, 30)
        stage.write(10)
    stage.wait_whole(stage.cluster.master, stage.cluster.backup, 60)
    assert "rebuild done" in regent(stage, *REBUILD)
    finish(stage)


# --- layouts

def test_files_of_the_host_and_logs_elsewhere_are_handled(scene):
    """Nor does an option file make the tool leave a database out."""
    logs = scene.path("logs")

    def lay_out(stage, server):
        os.mkdir(logs)
        os.mkdir(f"{server.data}/tls")
        for kind in ("crt", "key"):
            shutil.copy(f"{stage.group.pki.dir}/m1.{kind}", f"{server.data}/tls/server.{kind}")
        server.append_option(f"log_bin={logs}/db.3.log\nlog_bin_index={logs}/db.3.log.index\n"
                             f"relay_log={logs}/relay\nrelay_log_index={logs}/list.of.relay\n"
                             f"ssl_cert=tls/server.crt\nssl_key={server.data}/tls/server.key"
                             + ("\nssl=1" if scene.flavour == "mariadb" else ""))
        if scene.flavour == "mariadb":  # MySQL has made its own.
            for other in stage.cluster.servers[:2]:
                other.append_option(f"ssl=1\nssl_cert={stage.group.pki.dir}/m1.crt\n"
                                    f"ssl_key={stage.group.pki.dir}/m1.key")
        stage.cluster.master.append_option("[mariabackup]\ndatabases_exclude=shop\n[mysqld]")

    stage = set_up_with(scene, lay_out)
    assert "its old data is deleted" in regent(stage, *REBUILD)
    assert not glob.glob(f"{logs}/regent-*") and os.path.exists(f"{stage.cluster.servers[2].data}/tls/server.key")
    finish(stage)


@pytest.mark.mariadb_in_full
def test_system_tablespace_elsewhere_is_refused(scene):
    def lay_out(_, server):
        os.mkdir(scene.path("ssd"))
        shutil.move(f"{server.data}/ibdata1", scene.path("ssd"))
        server.append_option(f"innodb_data_home_dir=\ninnodb_data_file_path={scene.path('ssd')}/ibdata1:12M:autoextend")

    assert_refused(set_up_with(scene, lay_out), "innodb_data_file_path names another directory", *REBUILD)


@pytest.mark.mariadb_in_full
def test_mount_point_inside_is_refused(scene, own_mounts):
    def lay_out(_, server):
        os.mkdir(f"{server.data}/binlog")
        subprocess.run(["mount", "-t", "tmpfs", "none", f"{server.data}/binlog"], check=True)
        scene.at_close(lambda: subprocess.run(["umount", "-l", f"{server.data}/binlog"], check=False))
        server.append_option(f"log_bin={server.data}/binlog/bin")

    assert_refused(set_up_with(scene, lay_out), "/binlog is a mount point inside", *REBUILD)


@pytest.mark.both_in_full
def test_old_data_comes_back_when_the_copy_does_not_start(scene):
    """The system tablespace of this host has another name than the donor's."""
    logs = scene.path("logs")

    def lay_out(_, server):
        os.mkdir(logs)
        os.rename(f"{server.data}/ibdata1", f"{server.data}/system")
        server.append_option(f"log_bin={logs}/bin\ninnodb_data_file_path=system:12M:autoextend")

    stage = set_up_with(scene, lay_out)
    replica = stage.cluster.servers[2]
    replica.force("CREATE TABLE shop.own (n INT)", logged=False)
    before = set(os.listdir(logs))
    assert "the old data is back and runs" in regent(stage, *REBUILD, code=1)
    assert replica.value("COUNT(*) FROM shop.own") == 0 and not replica.is_writable()
    assert before <= set(os.listdir(logs)) and not glob.glob(f"{logs}/regent-*")
    assert not os.path.exists(replica.data + ".regent")
    wait_for("it is trusted", 30, lambda: stage.group.regent("server", "trust", "shop", "db3", check=False)[0] == 0)
    finish(stage)
