"""Behaviour of MySQL that would cost data or time. Where it can, a test first shows the trap on the server itself.

Others: test_gtid_sets.py (errant transactions), test_sigterm.py, test_salvage.py (compressed transactions).
"""
import concurrent.futures
import contextlib
import ctypes
import os
import subprocess
import time

import pymysql
import pytest

from jepsen.nemesis.faults import Stage
from jepsen.stage.ring import MESH, TABLE, Ring
from jepsen.stage.scene import wait_for

READ_ONLY, LOST = 1290, 2013
PROCEDURES = "COUNT(*) FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = 'regent'"


@pytest.fixture
def trio(scene):
    return Stage(scene, servers_n=3)


@pytest.fixture
def pair(scene):
    return Stage(scene, servers_n=2)


def set_up(stage, *options, **file):
    for server in stage.cluster.servers:
        server.append_option("\n".join(options))
    stage.set_up(**file)
    return stage.cluster.servers


def error_of(session, statement):
    try:
        session.cursor().execute(statement)
    except pymysql.MySQLError as e:
        return e.args[0]
    return 0


def insert(seq):
    return f"INSERT INTO shop.writes VALUES ({seq}, 0, '')"


def end_failover(stage):
    stage.wait_replaced()
    stage.write(20)
    assert stage.finish()[2] == []


def assert_guard_refuses(server):
    fence = server.sql("SELECT * FROM regent.fence")[0]
    right = {**fence, "seconds": 60, "lock": "of the test"}
    with server.connect() as session:
        def refusal(**other):
            return error_of(session, "CALL regent.guard_1({token}, {term}, '{identity}', UNIX_TIMESTAMP() + {seconds},"
                                     " '{lock}', 1)".format(**{**right, **other}))

        assert error_of(session, "DO GET_LOCK('of the test', 1)") == 0
        assert refusal() == 30001  # The session would write to the binary log.
        assert error_of(session, "SET sql_log_bin = 0") == 0
        assert [refusal(), refusal(lock="regent.control"), refusal(token=fence["token"] - 1),
                refusal(term=fence["term"] - 1), refusal(token=fence["token"] + 1), refusal(identity="other"),
                refusal(seconds=-1)] == [0, 30001, 30002, 30002, 30003, 30004, 30005]


@pytest.mark.mysql
def test_guards_and_super_read_only(trio):
    """Also under sql_require_primary_key, with compressed transactions, and without performance_schema."""
    old, new, replica = set_up(trio, "sql_require_primary_key=1", "loose_binlog_transaction_compression=1",
                               "performance_schema=0")
    procedures_n = replica.value(PROCEDURES)
    with trio.group.paused():
        assert_guard_refuses(replica)
        replica.sql("SET GLOBAL super_read_only=0", "DROP PROCEDURE regent.store_1", logged=False)
    wait_for("the replica is repaired", 60,
             lambda: replica.value(PROCEDURES) == procedures_n and replica.value("@@super_read_only"))
    trio.write(20)
    with trio.group.paused():
        new.force("DROP PROCEDURE regent.guard_1", "DROP PROCEDURE regent.probe_1", logged=False)
        trio.fault("kill")
    end_failover(trio)
    assert new.value(PROCEDURES) == procedures_n
    with trio.group.paused(), replica.connect() as root:
        assert error_of(root, insert(0)) == READ_ONLY
    assert replica.value("@@server_uuid") not in replica.position()  # Nothing of that was logged.


@pytest.mark.mysql
def test_killed_waiters_end_without_ok(pair):
    old, new = set_up(pair)
    pair.write(20)
    sessions = [old.connect(timeout=120) for _ in range(8)]  # Of root, whom read_only does not stop.
    with concurrent.futures.ThreadPoolExecutor(len(sessions)) as pool:
        with pair.group.paused():
            new.sql("STOP SLAVE IO_THREAD")
            answers = [pool.submit(error_of, session, insert(10 ** 6 + i)) for i, session in enumerate(sessions)]
            wait_for("the commits wait", 20, lambda: old.value("@@global.gtid_owned").count("#") > len(sessions))
            old.sql(f"KILL {sessions[0].thread_id()}")
            with pytest.raises(pymysql.MySQLError, match="1205"):
                old.sql("SET lock_wait_timeout=1", "SET GLOBAL super_read_only=1")
            assert old.value("COUNT(*) FROM information_schema.PROCESSLIST WHERE COMMAND = 'Killed'") >= 1
            pair.fault("freeze")
            pair.group.wait_cluster(lambda c: c["servers"][0]["read_only"] is None, "the master is not read any more")
        pair.wait_replaced()
        pair.thaw(60)
        assert [answer.result() for answer in answers] == [LOST] * len(sessions)
    pair.wait_whole(new, old, 60)
    pair.write(20)
    assert pair.finish_under(new) == []
    assert old.value("COUNT(*) FROM shop.writes WHERE seq >= 1000000") == 0


def replace_stalled_master(stage, meanwhile):
    old, new = set_up(stage)
    stage.write(20)
    with stage.group.paused():
        new.sql("STOP SLAVE IO_THREAD")
        wait_for("commits wait", 30, lambda: old.value("@@global.gtid_owned").count("#") >= 3)
        stage.writer.stop()
        meanwhile(old)
        stage.fault("freeze")
        stage.group.wait_cluster(lambda c: c["servers"][0]["read_only"] is None, "the master is not read any more")
    stage.wait_replaced()
    old.thaw()
    return old, new


@pytest.mark.mysql_in_full
def test_waiters_that_take_all_connections_are_ended(pair):
    old, new = replace_stalled_master(pair, lambda master: master.sql("SET GLOBAL max_connections=6"))
    wait_for("it is closed", 60, lambda: "make db1 read-only" in pair.group.regent("events")[1]
             and pair.group.status_now()["servers"][0]["read_only"])
    pair.group.wait_cluster(lambda c: not c["plan"], "the plan ends")
    pair.group.stop()
    assert old.value("@@max_connections") == 6


@pytest.mark.mysql_in_full
def test_rotation_behind_waiters_does_not_hang_the_control_session(pair):
    replace_stalled_master(pair, lambda master: error_of(master.connect(timeout=1), "FLUSH LOCAL BINARY LOGS"))
    wait_for("the plan says what to do", 60, lambda: "most likely by FLUSH LOGS" in pair.group.regent("events")[1])


def lose_both_with_rows_in_the_relay_log(stage, *options):
    old, new = set_up(stage)
    with stage.group.paused():
        reader = new.connect()
        reader.query("LOCK TABLES shop.writes READ")
        stage.write(50)
        stage.fault("kill")
        new.kill()
        new.process.wait()
        new.start(*options)
        new.wait_ready()
        assert new.value("COUNT(*) FROM shop.writes") == 0
    stage.group.wait_cluster(lambda c: "writes could be lost" in str(c["failover"]),
                             "status says why Regent waits")
    return old, new


@pytest.mark.mysql
def test_relay_log_of_stopped_threads_is_executed(pair):
    """The acker may have discarded its relay log unseen, so the operator decides."""
    lose_both_with_rows_in_the_relay_log(pair)
    pair.group.regent("failover", "shop", "--accept-loss", "--yes", seconds=60)
    end_failover(pair)


@pytest.mark.mysql_in_full
def test_change_would_drop_the_relay_log(trio):
    old, new, replica = set_up(trio)
    with trio.group.paused():
        for server in (new, replica):
            server.sql("STOP SLAVE SQL_THREAD")
        trio.write(50)
        trio.fault("kill")
        new.sql("STOP SLAVE")
        replica.sql("STOP SLAVE", "CHANGE MASTER TO master_connect_retry=2")
        assert replica.slave()["Retrieved_Gtid_Set"] == ""
        replica.sql("START SLAVE")
    end_failover(trio)


@pytest.mark.mysql_in_full
def test_relay_log_recovery_proves_nothing(pair):
    old, new = lose_both_with_rows_in_the_relay_log(pair, "--relay-log-recovery=1")
    assert new.slave()["Retrieved_Gtid_Set"] == "" and not new.is_writable()
    old.start()
    pair.write(20)
    master = pair.cluster.server(pair.group.wait_cluster(lambda c: not c["plan"], "the plan ends")["master"])
    assert pair.finish_under(master) == []


SMALL_PACKETS = "slave_max_allowed_packet=32768"
COORDINATOR = ("FROM performance_schema.replication_applier_status_by_coordinator"
               " JOIN performance_schema.threads USING (THREAD_ID)")
BIG_INSERT = ("INSERT INTO shop.big WITH RECURSIVE s (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM s WHERE n < 99)"
              " SELECT n, REPEAT(RANDOM_BYTES(1000), IF(n < 99, 1, 99)) FROM s")


def set_up_for_a_half(stage, *options):
    servers = set_up(stage, SMALL_PACKETS, *options)
    servers[0].sql("CREATE TABLE shop.big (n INT PRIMARY KEY, b LONGBLOB)")
    stage.write(20)
    stage.cluster.wait_caught_up(servers[0], servers[1:])
    return servers


def lose_master_within_a_transaction(stage, meanwhile=lambda: None):
    """Returns its GTID. The receivers stop before its last row, which is too long for SMALL_PACKETS. If it is
    compressed, they stop behind the GTID."""
    old, new = stage.cluster.servers[:2]
    with concurrent.futures.ThreadPoolExecutor(1) as pool, stage.group.paused():
        pool.submit(error_of, old.connect(timeout=60), BIG_INSERT)
        wait_for("the receivers stop", 20, lambda: all(s.slave()["Last_IO_Errno"] for s in stage.cluster.servers[1:]))
        stage.fault("kill")
        half = new.value("QUEUEING_TRANSACTION FROM performance_schema.replication_connection_status")
        assert half
        meanwhile()
    return half


def assert_rolled_back(stage, half):
    stage.wait_replaced(25)  # Less than the minute of STOP REPLICA.
    end_failover(stage)
    for server in stage.cluster.servers[1:]:
        assert server.value("COUNT(*) FROM shop.big") == 0
        assert not server.value(f"GTID_SUBSET('{half}', @@global.gtid_executed)")


@contextlib.contextmanager
def suspended(thread):
    """A signal would stop all threads of the process."""
    seize, interrupt, detach, any_thread = 0x4206, 0x4207, 17, 0x40000000
    ptrace = ctypes.CDLL(None, use_errno=True).ptrace
    if ptrace(seize, thread, None, None) != 0:
        pytest.skip(f"ptrace is not allowed here: {os.strerror(ctypes.get_errno())}")
    try:
        assert ptrace(interrupt, thread, None, None) == 0
        os.waitpid(thread, any_thread)
        yield
    finally:
        ptrace(detach, thread, None, None)


def suspend_coordinator(server, until):
    """Once it has assigned the half and is idle, so that it holds no mutex. 'until': an ExitStack."""
    def try_once():
        with contextlib.ExitStack() as stack:
            stack.enter_context(suspended(thread))
            is_idle = "has read all relay log" in server.value(f"PROCESSLIST_STATE {COORDINATOR}")
            return is_idle and until.enter_context(stack.pop_all())

    wait_for("it has begun the half", 20, lambda: server.value(f"PROCESSING_TRANSACTION {COORDINATOR}"))
    thread = server.value(f"THREAD_OS_ID {COORDINATOR}")
    wait_for("it is idle", 20, try_once)


@pytest.mark.mysql
@pytest.mark.also_on_8_0
def test_half_a_transaction_and_an_applier_that_wakes_late(trio):
    """STOP REPLICA waits for the rest also when the coordinator was killed, and has not noticed that yet."""
    _, new, _ = set_up_for_a_half(trio, "slave_parallel_workers=4")
    listed = f"COMMAND FROM information_schema.PROCESSLIST WHERE ID = {new.value(f'PROCESSLIST_ID {COORDINATOR}')}"
    with contextlib.ExitStack() as until:
        half = lose_master_within_a_transaction(trio, lambda: suspend_coordinator(new, until))
        wait_for("Regent kills it", 20, lambda: new.value(listed) == "Killed")
        time.sleep(0.3)  # Time for a STOP REPLICA that must not come.
    assert_rolled_back(trio, half)


@pytest.mark.mysql_in_full
@pytest.mark.parametrize("option", ["performance_schema=1", "performance_schema=0", "slave_parallel_workers=1",
                                    "loose_binlog_transaction_compression=1"])
def test_half_a_transaction_does_not_hold_up_the_promotion(trio, option):
    """STOP REPLICA waits a minute for the rest of a transaction that the applier has begun."""
    set_up_for_a_half(trio, option)
    assert_rolled_back(trio, lose_master_within_a_transaction(trio))


@pytest.mark.mysql_in_full
def test_half_a_transaction_that_waits_for_a_lock(trio):
    _, new, _ = set_up_for_a_half(trio)
    with new.connect() as report:
        report.query("BEGIN")
        report.query("SELECT * FROM shop.big FOR SHARE")
        assert_rolled_back(trio, lose_master_within_a_transaction(trio))


@pytest.mark.mysql_in_full
@pytest.mark.parametrize("is_locked", [False, True])
def test_half_a_transaction_that_an_earlier_plan_rolled_back(trio, is_locked):
    """Its applier shows an error then, which must not keep the server from being promoted."""
    _, new, _ = set_up_for_a_half(trio, "slave_parallel_workers=2")

    def end_half():
        wait_for("a worker has it", 20, lambda: new.value("@@global.gtid_owned"))
        new.sql("CALL regent.end_half_2('', 1, UNIX_TIMESTAMP() + 60)")
        assert new.slave()["Last_SQL_Errno"]

    with new.connect() as report:
        if is_locked:
            report.query("BEGIN")
            report.query("SELECT * FROM shop.big FOR SHARE")
        assert_rolled_back(trio, lose_master_within_a_transaction(trio, end_half))


@pytest.mark.mysql_in_full
def test_receiver_that_gave_up_after_ten_tries(trio):
    old, new, replica = set_up(trio)
    trio.write(20)
    with trio.group.paused():
        for server in (new, replica):
            server.sql("STOP SLAVE IO_THREAD", "CHANGE MASTER TO master_retry_count=10", "START SLAVE")
        trio.write(20)
        trio.fault("kill")
        wait_for("the receivers give up", 60,
                 lambda: all(s.slave()["Slave_IO_Running"] == "No" for s in (new, replica)))
    end_failover(trio)
    assert replica.slave()["Master_Retry_Count"] >= 86400 * 365


@pytest.mark.mysql_in_full
@pytest.mark.parametrize("has_tls", [True, False], ids=["tls", "clear"])
def test_caching_sha2_password_with_an_empty_cache(trio, has_tls):
    """The first login of an account needs TLS or the server's public key."""
    cluster = trio.cluster
    if has_tls:
        with open(cluster.defaults_file) as f:
            text = f.read().replace("user=regent", f"ssl-ca={cluster.master.data}/ca.pem\n"
                                                   "ssl-verify-server-cert=0\nuser=regent")
        trio.scene.write("my.cnf", text, mode=0o600)
    old, new, replica = set_up(trio, "" if has_tls else "loose_ssl=0\ntls_version=")
    with trio.group.paused():
        for server in (new, replica):
            server.sql("STOP SLAVE IO_THREAD", f"CHANGE MASTER TO master_ssl={int(has_tls)}, get_master_public_key=0",
                       "START SLAVE")
        trio.write(20)
        if has_tls:
            old.sql("ALTER USER regent, 'regent-control', 'regent-replication' REQUIRE SSL")
        for server in (new, replica):
            server.sql("FLUSH LOCAL PRIVILEGES")
        trio.fault("kill")
    trio.wait_replaced()
    new.sql("FLUSH LOCAL PRIVILEGES")
    old.start()
    old.wait_ready()
    cluster.wait_followers(new, [old], 60)
    assert {s.slave()["Master_SSL_Allowed"] for s in (old, replica)} == {"Yes" if has_tls else "No"}
    end_failover(trio)


@pytest.mark.mysql_in_full
def test_public_key_of_another_server_is_not_used_for_the_new_master(trio):
    """Each server makes a pair of its own, and with the wrong key every password is wrong."""
    key = trio.scene.path("key.pem")
    private = subprocess.check_output(["openssl", "genrsa", "2048"])
    subprocess.run(["openssl", "rsa", "-pubout", "-out", key], input=private, check=True)
    _, new, replica = set_up(trio, "loose_ssl=0\ntls_version=", durability="lossless")
    with trio.group.paused():
        replica.sql("STOP SLAVE IO_THREAD", f"CHANGE MASTER TO master_public_key_path='{key}'", "START SLAVE")
        trio.write(20)
        new.sql("FLUSH LOCAL PRIVILEGES")
        trio.fault("kill")
    end_failover(trio)
    with open(trio.scene.log_path(replica.name), encoding="utf-8") as log:
        assert "Access denied" not in log.read()


@pytest.mark.mysql_in_full
def test_scheduler_runs_again_after_super_read_only(pair):
    """The scheduler ends when an event is due on a closed server, and its setting stays ON."""
    old, new = set_up(pair)
    old.sql("CREATE TABLE shop.ticks (n SERIAL, server INT)", "SET NAMES latin1 COLLATE latin1_bin",
            "CREATE EVENT shop.`it's ``due` ON SCHEDULE EVERY 1 SECOND DO INSERT shop.ticks SET server = @@server_id")
    with pair.group.paused():
        old.kill()
        old.process.wait()
        old.start()
        old.wait_ready()
        wait_for("the scheduler ends", 20,
                 lambda: old.value("COUNT(*) FROM information_schema.PROCESSLIST WHERE COMMAND = 'Daemon'") == 0)
        before = old.value("COUNT(*) FROM shop.ticks")
    pair.wait_whole(old, new, 60)
    wait_for("the event runs again", 20, lambda: old.value("COUNT(*) FROM shop.ticks") > before + 3)
    pair.group.switch_over()
    pair.wait_whole(new, old)
    wait_for("the event runs on the new master", 20, lambda: old.value("COUNT(*) FROM shop.ticks WHERE server = 2"))
    assert old.value("STATUS FROM information_schema.EVENTS").endswith("SIDE_DISABLED")
    assert new.value("CONCAT(CHARACTER_SET_CLIENT, ' ', COLLATION_CONNECTION) FROM information_schema.EVENTS") \
        == "latin1 latin1_bin"


@pytest.mark.mysql_in_full
def test_backup_lock_on_the_candidate_is_ended(pair):
    _, new = set_up(pair)
    pair.write(20)
    job = new.connect()
    assert error_of(job, "LOCK INSTANCE FOR BACKUP") == 0
    pair.fault("kill")
    end_failover(pair)


@pytest.mark.mysql_in_full
def test_an_applier_with_an_account_is_no_client(pair):
    """With PRIVILEGE_CHECKS_USER the process list shows that account instead of "system user"."""
    old, new = set_up(pair)
    old.sql("CREATE USER applier", "GRANT ALL ON *.* TO applier")
    pair.cluster.wait_caught_up(old, [new])
    with pair.group.paused():
        new.sql("STOP SLAVE", "CHANGE MASTER TO PRIVILEGE_CHECKS_USER = applier", "START SLAVE")
    pair.wait_whole(old, new, 60)
    appliers = "SELECT ID FROM information_schema.PROCESSLIST WHERE USER = 'applier' ORDER BY ID"
    pair.write(20)
    before = new.sql(appliers)
    new.sql("SET GLOBAL read_only = 0")
    wait_for("the replica is closed again", 20,
             lambda: any(e["kind"] == "plan.done" and e["text"].startswith("close") for e in pair.group.events()))
    assert before and new.sql(appliers) == before
    job = new.connect()
    assert error_of(job, "LOCK TABLES shop.writes READ") == 0
    pair.write(20)
    pair.fault("kill")
    end_failover(pair)


@pytest.mark.mysql_in_full
def test_probe_inside_its_procedure_is_no_control_session(pair):
    """It was ended as one, and the failover passed over a backup that the leader could not read for a moment."""
    old, new = set_up(pair)
    listed = "FROM information_schema.PROCESSLIST WHERE"
    wait_for("each manager has marked its probe session", 20,
             lambda: new.value(f"COUNT(*) {listed} IS_USED_LOCK(CONCAT('regent.probe.', ID)) = ID") == 3)
    old.sql("CREATE DEFINER = 'regent-control'@'%' PROCEDURE regent.slow() DO SLEEP(100)")
    pair.cluster.wait_caught_up(old, [new])
    probe = new.connect("regent", pair.cluster.secrets["probe_password"], timeout=120)
    probe.query("DO GET_LOCK(CONCAT('regent.probe.', CONNECTION_ID()), 0)")
    with concurrent.futures.ThreadPoolExecutor() as pool:
        answer = pool.submit(error_of, probe, "CALL regent.slow()")
        wait_for("it is listed under the definer", 20,
                 lambda: new.value(f"USER {listed} ID = {probe.thread_id()}") == "regent-control")
        pair.fault("kill")
        pair.wait_replaced()
        assert not answer.done()
        new.kill()


@pytest.mark.mysql_in_full
def test_required_tls_needs_no_ca(pair):
    old, new = set_up(pair)
    pair.group.stop()
    for server in (old, new):
        server.sql("SET GLOBAL require_secure_transport=1")
    system_cas = f"{pair.scene.dir}/system-cas"
    os.mkfifo(system_cas)  # To read them would cost each login 80 ms; here it would hang.
    for manager in pair.group.managers:
        manager.variables["SSL_CERT_FILE"] = system_cas
        manager.start()
    pair.wait_whole(old, new)
    pair.group.switch_over()
    pair.wait_whole(new, old)


@pytest.mark.mysql_in_full
def test_status_has_the_error_of_a_parallel_worker(pair):
    master, backup = set_up(pair, "slave_parallel_workers=2")
    backup.force(insert(1), logged=False)
    master.sql(insert(1))
    pair.group.wait_cluster(lambda c: "shop.writes; Duplicate entry" in c["servers"][1]["reason"], "the cause is named")


@pytest.mark.mysql_in_full
def test_two_channels_bring_the_same_transactions_in_different_orders(scene):
    """With several workers on both, each channel would own a GTID for which the other waits."""
    ring = Ring(scene)
    east, west, north = (ring[name].master for name in ("east", "west", "north"))
    east.append_option("slave_parallel_workers=4\nslave_preserve_commit_order=ON\n"
                       "loose_slave_parallel_type=LOGICAL_CLOCK")
    ring.start()
    ring.link((("west", "east"), ("north", "east")), source="master", cluster_timeout="10m")
    assert east.value("COUNT(*) FROM performance_schema.replication_applier_status_by_worker") <= 4 + 1
    assert east.value("@@slave_parallel_workers") == 4
    uuids, ids = {server.name: server.value("@@server_uuid") for server in (west, north)}, range(1000, 1100)
    with east.connect() as reader:
        reader.cursor().execute(f"LOCK TABLES {TABLE} READ")
        for server, other in ((west, north), (north, west)):
            server.type("".join(f"SET gtid_next = '{uuids[owner]}:{i}'; INSERT INTO {TABLE} VALUES ('{owner}', {i}, 0);"
                                for i in ids for owner in (server.name, other.name)))
    wait_for("east has all", 60, lambda: ring.rows(east) >= {(owner, i, 0) for owner in uuids for i in ids}, 0.2)


@pytest.mark.mysql_in_full
def test_a_channel_that_cannot_start_leaves_the_number_of_workers(scene):
    ring = Ring(scene)
    east = ring["east"].master
    east.append_option("slave_parallel_workers=4\nslave_preserve_commit_order=ON\n"
                       "loose_slave_parallel_type=LOGICAL_CLOCK")
    ring.start()
    ring.link((("west", "east"), ("north", "east")), cluster_timeout="10m")
    if not east.sql("SHOW VARIABLES LIKE 'slave_parallel_type'"):
        pytest.skip("this version lacks the setting that makes a START fail")
    east.sql("STOP SLAVE", "SET GLOBAL slave_parallel_type = 'DATABASE'",  # It cannot preserve the order of commits.
             "RESET SLAVE ALL FOR CHANNEL 'regent-north-east'")
    wait_for("the START fails", 30, lambda: "error 3031" in ring.regent("events")[1])
    wait_for("the setting is restored", 10, lambda: east.value("@@slave_parallel_workers") == 4)


@pytest.mark.mysql_in_full
def test_half_a_transaction_of_a_cut_channel_does_not_hold_up_the_whole(scene):
    """Its worker owns the GTID and the rows, for which the other channel would wait for ever."""
    ring = Ring(scene)
    ring.start()
    ring.link(MESH, cluster_timeout="2s")
    east, north = ring["east"].master, ring["north"].master
    east.sql("CREATE TABLE shop.big (n INT PRIMARY KEY, b LONGBLOB)")
    ring["north"].wait_caught_up(east, [north])
    cut, other = "SLAVE 'regent-east-north' IO_THREAD", "SLAVE 'regent-west-north' IO_THREAD"
    north.sql(f"STOP {other}", f"STOP {cut}", f"SET GLOBAL {SMALL_PACKETS}", f"START {cut}")
    wait_for("it connects", 20, lambda: "Waiting" in north.slave("regent-east-north")["Slave_IO_State"])
    north.sql("SET GLOBAL slave_max_allowed_packet=DEFAULT")
    east.sql(BIG_INSERT)
    ring["west"].wait_caught_up(east, ring["west"].servers)
    wait_for("north has begun it", 20,  # The table is renewed only after 0.1 s without a reader.
             lambda: north.value("SUM(trx_rows_modified) > 50 FROM information_schema.INNODB_TRX"), 0.2)
    ring.kill("east")
    north.sql(f"START {other}")
    ring.wait_states({"east": "lost", "east-north": "cut", "west-north": "ok"})
    wait_for("north has it whole", 25, lambda: north.value("COUNT(*) FROM shop.big") == 100)
    ring.restart("east")
    ring.take_back("east")
    ring.wait_states({f"{source}-{sink}": "ok" for source, sink in MESH})


@pytest.mark.mysql_in_full
@pytest.mark.also_on_8_0
def test_probes_name_the_semi_sync_variables_while_their_plugin_is_loaded(trio):
    replica = set_up(trio, probe="100ms")[2]

    def count(words):
        return replica.value("IFNULL(SUM(COUNT_STAR), 0) FROM performance_schema.events_statements_summary_by_digest"
                             f" WHERE DIGEST_TEXT LIKE '%{words}%'")

    named, searched = "AS `offline_mode`", "AS `semi_sync_name`"
    wait_for("most probes name them", 30, lambda: count(named) > 2 * count(searched))
    plugin = replica.value("PLUGIN_NAME FROM information_schema.PLUGINS WHERE PLUGIN_NAME REGEXP '_(source|master)$'")
    searched_n = count(searched)
    replica.force(f"UNINSTALL PLUGIN {plugin}", logged=False)

    def is_read_again():
        assert "Unknown system variable" not in trio.group.regent("explain", "shop", check=False)[1]
        return count(searched) > searched_n + 30

    wait_for("the probes search again", 30, is_read_again)
