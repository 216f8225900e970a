"""A rebuild gives a server the master's rows and leaves it working, or is refused before the server is touched."""
import glob
import json
import os
import pathlib
import shutil
import subprocess

import pytest
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import wait_for
from test_agent import events, finish, regent, set_up, wait_rebuilt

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


def let_db3_write(stage):
    for master in ("db3", "db1"):
        stage.group.switch_over("shop", "--to", master)
        stage.group.wait_ok(master, 30)
        stage.write(10)
    stage.wait_whole(stage.cluster.master, stage.cluster.backup, 60)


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
    for server in stage.cluster.servers:
        server.sql("SET GLOBAL sql_select_limit = 0")  # Which the agent's own session must not inherit.
    assert_refused(stage, "the rows beyond sql_select_limit", *REBUILD, "--dump")
    for server in stage.cluster.servers:
        server.sql("SET GLOBAL sql_select_limit = DEFAULT")
    finish(stage)


@pytest.mark.mysql_in_full
def test_dump_that_has_made_strings_of_dates_in_json_is_not_used(scene):
    stage = set_up(scene)
    on_all(stage, "CREATE TABLE shop.t (id INT PRIMARY KEY, j JSON)",
           "INSERT INTO shop.t VALUES (1, JSON_OBJECT('at', DATE '2020-01-02'))")
    code, out, err = stage.group.regent(*REBUILD, "--dump", seconds=240, check=False)
    assert code == 1 and "the copy is not the master's data" in err and "shop.t" in err, out + err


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
    let_db3_write(stage)
    assert "rebuild done" in regent(stage, *REBUILD)
    finish(stage)


# --- the history of a backup

RESTORE = ("backup", "restore", "shop", "db3")


def take_backup(stage, name):
    regent(stage, "backup", "take", "shop", "db3", "--name", name)


def alter_backup(stage, name, new_name, change):
    directory = stage.agents["db3"].backup_dir
    shutil.copytree(f"{directory}/{name}", f"{directory}/{new_name}", copy_function=os.link)
    with open(f"{directory}/{name}/manifest") as f:
        manifest = json.load(f)
    change(manifest)
    os.remove(f"{directory}/{new_name}/manifest")
    with open(f"{directory}/{new_name}/manifest", "w") as f:
        json.dump(manifest, f)


def assert_restore_refused(stage, words, *arguments):
    words += "; the server was left as it is. For a fresh copy: regent server rebuild shop db3"
    begun_n = len(events(stage, "job.begin"))
    assert words in regent(stage, *RESTORE, *arguments, "--dry-run", code=5)
    assert len(events(stage, "job.begin")) == begun_n
    assert_refused(stage, words, *RESTORE, *arguments)
    assert len(events(stage, "job.begin")) == begun_n + 1
    assert not os.path.exists(stage.cluster.servers[2].data + ".regent/new")


@pytest.mark.both_in_full
@pytest.mark.also_on_8_0
def test_restore_onto_a_server_that_was_master_since_is_refused(scene):
    stage = set_up(scene)
    take_backup(stage, "monday")
    stage.write(10)
    assert "monday can catch up with the master" in regent(stage, *RESTORE, "monday", "--dry-run")
    assert "has no backup" in regent(stage, *RESTORE, "friday", "--dry-run", code=5)
    let_db3_write(stage)
    assert_refused(stage, "it has written as master since the backup", *RESTORE, "monday")
    take_backup(stage, "tuesday")
    stage.write(10)
    regent(stage, *RESTORE, "tuesday")
    stage.wait_whole(stage.cluster.master, stage.cluster.backup, 60)
    # Its own data no longer shows that: it has a new binary log, and on MySQL a new UUID.
    assert_restore_refused(stage, "as a replica would skip those writes", "monday", "--discard")
    finish(stage)


def test_restore_is_refused_where_the_master_cannot_continue_the_backup(scene):
    stage = set_up(scene)
    master = stage.cluster.master
    take_backup(stage, "monday")
    stage.write(10)

    def add_stranger(manifest):
        if scene.flavour == "mariadb":
            manifest["position"] += ",7-99-1"
        else:
            manifest["gtid_executed"] += ",aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa:1"

    def change_author(manifest):  # As after a failover that lost it: the master has given its number to another one.
        domain, _, number = manifest["position"].split("-")
        manifest["position"] = f"{domain}-99-{number}"

    for change in (add_stranger, change_author) if scene.flavour == "mariadb" else (add_stranger,):
        alter_backup(stage, "monday", change.__name__, change)
        assert_restore_refused(stage, "the backup has transactions that the master lacks", change.__name__)

    def purge():
        master.sql("FLUSH LOCAL BINARY LOGS", "PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY")
        return master.sql("SHOW BINARY LOGS")[0]["Log_name"] != "binlog.000001"

    wait_for("the master purges its first log", 20, purge, 0.2)
    assert_restore_refused(stage, "the master has purged binary logs that the backup needs", "monday")
    finish(stage)


@pytest.mark.mysql_in_full
def test_backup_without_gtids_is_checked_when_the_server_starts_on_it(scene):
    stage = set_up(scene)
    replica = stage.cluster.servers[2]
    take_backup(stage, "monday")
    alter_backup(stage, "monday", "old", lambda manifest: manifest.pop("gtid_executed"))
    assert "it is not known whether the backup old can catch up" in regent(stage, *RESTORE, "old", "--dry-run")
    regent(stage, *RESTORE, "old")
    stage.wait_whole(stage.cluster.master, stage.cluster.backup, 60)
    let_db3_write(stage)
    rows_n = replica.value("COUNT(*) FROM shop.writes")
    said = regent(stage, *RESTORE, "old", code=1)
    assert "the old data is back and runs" in said and "it has written as master since the backup" in said
    assert replica.value("COUNT(*) FROM shop.writes") >= rows_n
    regent(stage, *REBUILD)
    finish(stage)


@pytest.mark.both_in_full
def test_dump_builds_fulltext_indexes_as_the_host_does(scene):
    def lay_out(stage, _):
        for server in stage.cluster.servers:
            server.append_option("innodb_ft_min_token_size=2")

    stage = set_up_with(scene, lay_out)
    on_all(stage, "CREATE TABLE shop.goods (id INT PRIMARY KEY, name TEXT, FULLTEXT (name))",
           "INSERT INTO shop.goods VALUES (1, 'big tv')")
    regent(stage, *REBUILD, "--dump")
    assert stage.cluster.servers[2].value("COUNT(*) FROM shop.goods WHERE MATCH (name) AGAINST ('tv' IN BOOLEAN MODE)")
    finish(stage)


# --- layouts

def test_files_of_the_host_and_logs_elsewhere_are_handled(scene):
    """Nor does an option file make the tool leave a database out."""
    logs = scene.path("logs")

    def lay_out(stage, server):
        os.mkdir(logs)
        os.mkdir(f"{server.data}/tls")
        os.symlink(server.data, scene.path("link"))
        for kind in ("crt", "key"):
            shutil.copy(f"{stage.group.pki.dir}/m1.{kind}", f"{server.data}/tls/server.{kind}")
        with open(f"{server.data}/start.sql", "w") as f:
            f.write("DO 1;\n")
        server.append_option(f"init_file={scene.path('link')}/start.sql")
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
def test_logs_elsewhere_outlast_a_lost_data_volume(scene):
    logs = scene.path("logs")
    os.mkdir(logs)
    stage = set_up_with(scene, lambda _, server: server.append_option(f"log_bin={logs}/bin"))
    replica = stage.cluster.servers[2]
    with stage.group.paused():
        stage.agents[replica.name].mysqld.kill()
        shutil.rmtree(replica.data)
        os.mkdir(replica.data)
        os.makedirs(f"{replica.data}.regent/old-1")
    wait_rebuilt(stage, replica)
    assert glob.glob(f"{logs}/regent-old-*/bin.0*")
    assert any("its old logs stay in" in text and "/old-1" in text for text in events(stage, "job.finished"))
    finish(stage)


@pytest.mark.mariadb_in_full
@pytest.mark.parametrize("logs", [".logs", "../logs-of-db3"])
def test_logs_that_do_not_move_with_the_data_are_kept_with_it(scene, logs):
    def lay_out(_, server):
        os.mkdir(f"{server.data}/{logs}")
        server.append_option(f"log_bin={server.data}/{logs}/bin")

    stage = set_up_with(scene, lay_out)
    replica = stage.cluster.servers[2]
    replica.force("CREATE TABLE shop.own (n INT)")
    wait_rebuilt(stage, replica)
    old = glob.glob(f"{replica.data}/{logs}/regent-old-*/bin.0*")
    assert any(b"shop.own" in pathlib.Path(path).read_bytes() for path in old)
    finish(stage)


@pytest.mark.mariadb_in_full
def test_old_data_of_an_earlier_job_with_the_same_number_stays(scene):
    """A new group of managers numbers its jobs from the beginning again."""
    stage = set_up(scene)
    replica = stage.cluster.servers[2]
    kept = [pathlib.Path(f"{replica.data}.regent", f"old-{job}", "ibdata1") for job in range(1, 1000)]
    for file in kept:
        file.parent.mkdir(parents=True)
        file.write_text("the last copy")
    pid = replica.pid
    stage.group.regent(*REBUILD, check=False)
    job = wait_rebuilt(stage, replica)
    assert [file for file in kept if not file.exists() or file.read_bytes() != b"the last copy"] == []
    assert "an earlier job with the same number" in events(stage, "job.failed")[0]
    assert job["state"] == "failed" and replica.pid == pid
    shutil.rmtree(f"{replica.data}.regent")
    assert "its old data is deleted" in regent(stage, *REBUILD)
    finish(stage)


@pytest.mark.mariadb_in_full
def test_backups_inside_the_data_directory_are_not_deleted(scene):
    stage = set_up(scene)
    inside, named = f"{stage.cluster.servers[2].data}/backups", stage.agents["db3"].backup_dir
    os.mkdir(inside)
    shutil.rmtree(named, ignore_errors=True)
    os.symlink(inside, named)
    assert_refused(stage, "is inside its data directory", *REBUILD)


@pytest.mark.mariadb_in_full
@pytest.mark.parametrize("options", [[], ["--discard"]], ids=["swap", "discard"])
def test_a_swap_that_has_moved_nothing_lets_the_server_start(scene, options):
    stage = set_up(scene)
    replica = stage.cluster.servers[2]
    os.mkdir(f"{replica.data}.regent")
    for name in (f"{replica.data}.regent/kept", f"{replica.data}/own.pem"):  # The first is to be a directory.
        open(name, "w").close()
    assert "kept" in regent(stage, *REBUILD, *options, code=1)
    with stage.group.paused():
        replica.start()
        replica.wait_ready()
        assert replica.value("COUNT(*) FROM shop.writes") > 0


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


@pytest.mark.mariadb_in_full
def test_donor_may_keep_old_data_inside_its_data_directory(scene, own_mounts):
    """It does so where that is a mount point. mbstream takes no hidden directory."""
    def lay_out(stage, _):
        data = stage.cluster.master.data
        subprocess.run(["mount", "--bind", data, data], check=True)
        scene.at_close(lambda: subprocess.run(["umount", "-l", data], check=False))
        os.makedirs(f"{data}/.regent/old-1")

    stage = set_up_with(scene, lay_out)
    regent(stage, *REBUILD)
    os.mkdir(f"{stage.cluster.master.data}/.cache")
    assert "hidden directory" in regent(stage, *REBUILD, code=1)
    finish(stage)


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


@pytest.mark.mariadb_in_full
def test_old_data_comes_back_when_the_start_of_the_copy_fills_the_disk(scene, own_mounts):
    def lay_out(_, server):
        shutil.move(server.data, server.data + ".template")
        os.mkdir(server.data)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=400M", "none", server.data], check=True)
        scene.at_close(lambda: subprocess.run(["umount", "-l", server.data], check=False))
        shutil.copytree(server.data + ".template", server.data, dirs_exist_ok=True)

    stage = set_up_with(scene, lay_out)
    replica, agent = stage.cluster.servers[2], stage.agents["db3"]
    replica.force("CREATE TABLE shop.own (n INT)", logged=False)
    agent.mysqld_program = scene.write("filling-mysqld", f"""#!/bin/sh
        case "$*" in *--version*|*--print-defaults*|*--help*) ;; *)
            if grep -q "For one start" {agent.option_file}; then cat /dev/zero >> {replica.data}/ibtmp1; exit 1; fi
        esac
        exec {agent.mysqld_program} "$@"
        """)
    os.chmod(agent.mysqld_program, 0o755)
    agent.stop()
    agent.write_config()
    agent.start()
    stage.agents.wait_connected()
    said = regent(stage, *REBUILD, code=1)
    assert "the old data is back and runs" in said and "No space left" in said
    assert replica.value("COUNT(*) FROM shop.own") == 0 and not replica.is_writable()
    assert ".regent" not in os.listdir(replica.data)
    wait_for("it is trusted", 30, lambda: stage.group.regent("server", "trust", "shop", "db3", check=False)[0] == 0)
    finish(stage)
