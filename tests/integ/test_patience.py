"""Slow is not broken: servers that are late, locked or cut off for long take part again by themselves."""
import pathlib
from concurrent.futures import ThreadPoolExecutor

from jepsen.stage import outage
import pymysql
import pytest
from jepsen.stage.cluster import TABLE
from jepsen.nemesis.faults import Stage
from jepsen.stage.scene import Failure, wait_for

pytestmark = pytest.mark.both_in_full

BOUND_S = 15


def server_of(status, server):
    return next(s for s in status["servers"] if s["name"] == server.name)


def said(stage, kind):
    return [e["text"] for e in stage.group.events() if e["kind"] == kind]


def wait_master(stage, names):
    """The name of the new master, when no plan runs any more."""
    status = stage.group.wait_cluster(lambda c: c["master"] in names and not c["plan"],
                                      f"one of {', '.join(names)} is master", BOUND_S)
    return stage.cluster.server(status["master"])


def lost_rows(stage, new):
    """Acknowledged ones that the last master has not."""
    stage.writer.stop()
    secrets = stage.cluster.secrets
    return outage.lost(outage.read(stage.writer.record), new, secrets["writer"], secrets["writer_password"], TABLE)


@pytest.fixture
def small(scene):
    """Three servers; the last one gives up soon when it does not reach its master."""
    stage = Stage(scene, servers_n=3)
    with open(stage.cluster.servers[-1].config, "a") as f:
        f.write("loose_master_retry_count=2\n")
    try:
        stage.set_up()
        yield stage
    except Failure:
        print(stage.describe())
        raise


@pytest.mark.only_in_full
def test_report_holds_a_replica(stage):
    """A report locks a table on a replica while the master dies. It stays a member, and is there for the next time."""
    late = stage.cluster.servers[3]
    stage.write(20)
    report = late.connect(timeout=60)
    report.cursor().execute("LOCK TABLES shop.writes READ")
    stage.write(50)
    stage.fault("kill")
    new = wait_master(stage, ["db2"])
    if stage.scene.flavour == "mariadb":
        status = stage.group.wait_cluster(lambda c: server_of(c, late)["health"] == "applying", "db4 still applies")
        assert "Regent makes it follow db2" in server_of(status, late)["reason"], server_of(status, late)
    else:  # It keeps its relay log beside a new source.
        wait_for("db4 follows db2 at once", BOUND_S, lambda: stage.cluster.follows(late, new))
        status = stage.group.wait_cluster(lambda c: not c["plan"], "no plan runs")
    assert server_of(status, late)["state"] == "member" and is_alive(report)
    report.cursor().execute("UNLOCK TABLES")
    wait_for("db4 follows db2", BOUND_S, lambda: stage.cluster.follows(late, new))
    new.kill()
    third = wait_master(stage, ["db3", "db4"])
    stage.write(20)
    assert third.is_writable() and lost_rows(stage, third) == []


def dumps_of(master):
    return {p["Id"] for p in master.sql("SHOW PROCESSLIST") if p["Command"].startswith("Binlog Dump")}


def test_receiver_gave_up(small):
    """A cut that lasts longer than master_retry_count allows ends a receiver for good. It is started again."""
    master, replica = small.cluster.master, small.cluster.servers[-1]
    account = f"'{small.cluster.secrets['replication']}'@'%'"
    small.write(20)
    small.group.regent("cluster", "pause", "shop")  # Or the repair begins before the test has seen the damage.
    others = dumps_of(master)
    replica.sql("STOP SLAVE IO_THREAD")
    if small.scene.flavour == "mysql":  # There it belongs to the channel.
        replica.sql("CHANGE MASTER TO master_retry_count=2")
    replica.sql("START SLAVE IO_THREAD")
    dump, = wait_for("db3 has a new session on the master", BOUND_S, lambda: dumps_of(master) - others)
    master.sql(f"ALTER USER {account} ACCOUNT LOCK", logged=False)
    master.sql(f"KILL {dump}")
    wait_for("the receiver gives up", BOUND_S, lambda: replica.slave()["Slave_IO_Running"] == "No")
    assert replica.slave()["Slave_SQL_Running"] == "Yes"
    master.sql(f"ALTER USER {account} ACCOUNT UNLOCK", logged=False)
    small.group.regent("cluster", "resume", "shop")
    wait_for("db3 follows again", 2 * BOUND_S, lambda: small.cluster.follows(replica, master))
    small.write(20)
    small.writer.stop()


def is_alive(session):
    try:
        session.ping(reconnect=False)
        return True
    except pymysql.MySQLError:
        return False


@pytest.mark.parametrize("lock", ["FLUSH TABLES WITH READ LOCK", "LOCK TABLES shop.writes READ"])
@pytest.mark.only_in_full
def test_job_locks_the_candidate(stage, lock):
    """A backup job holds a lock on the backup as the master dies: it is ended, nobody else, and that is told."""
    backup = stage.cluster.backup
    stage.write(20)
    others = [backup.connect(timeout=60) for _ in range(5)]
    job = backup.connect(timeout=60)
    job.cursor().execute(lock)
    stage.write(20)
    stage.fault("kill")
    new = wait_master(stage, ["db2"])
    assert said(stage, "session.ended") and all(f"session {job.thread_id()} of root" in t
                                                for t in said(stage, "session.ended")), stage.describe()
    assert not is_alive(job) and all(is_alive(other) for other in others)
    stage.write(20)
    assert new.is_writable() and lost_rows(stage, new) == []


@pytest.mark.only_in_full
def test_failover_opens_without_its_acker_when_that_is_applied(scene):
    stage = Stage(scene, servers_n=3)
    stage.set_up(durability="lossless")
    _, backup, replica = stage.cluster.servers
    stage.write(20)
    for row in backup.sql("SELECT User AS u, Host AS h FROM mysql.user WHERE Repl_slave_priv = 'Y' AND User <> 'root' "
                          "AND User NOT IN ('regent', 'regent-control', 'mysql')"):
        backup.force(f"ALTER USER '{row['u']}'@'{row['h']}' ACCOUNT LOCK", logged=False)
    stage.fault("kill")
    stage.group.wait_cluster(lambda c: c["plan"] and c["plan"]["step"] == "establish", "db2 waits for db3", BOUND_S)
    replica.kill()
    code, *said_back = stage.group.regent("cluster", "apply", stage.cluster.file(durability="prefer-lossless"))
    assert code == 0, said_back
    new = wait_master(stage, ["db2"])
    assert not said(stage, "plan.failed")
    stage.write(20)
    assert lost_rows(stage, new) == []


def test_job_locks_the_only_acker(scene):
    """Without it a lossless cluster cannot open. The first failover promotes the backup."""
    stage = Stage(scene, servers_n=3)
    stage.set_up(durability="lossless")
    stage.write(20)
    job = stage.cluster.server("db3").connect(timeout=60)
    job.cursor().execute("LOCK TABLES shop.writes READ")
    stage.write(20)
    stage.fault("kill")
    new = wait_master(stage, ["db2"])
    must_end = scene.flavour == "mariadb"  # MySQL acknowledges for a new master beside its backlog.
    assert any(text.startswith("db3: ") for text in said(stage, "session.ended")) == must_end, stage.describe()
    assert is_alive(job) != must_end and not said(stage, "plan.failed")
    stage.write(20)
    assert lost_rows(stage, new) == []


@pytest.mark.parametrize("lock", ["FLUSH TABLES WITH READ LOCK", "LOCK TABLES shop.writes READ"])
@pytest.mark.only_in_full
def test_job_locks_the_acker_that_the_candidate_fetches_from(scene, lock):
    stage = Stage(scene, servers_n=3)
    stage.set_up(durability="lossless")
    master, acker, candidate = stage.cluster.servers
    stage.group.regent("cluster", "pause", "shop")
    job = acker.connect(timeout=60)
    job.query(lock)
    candidate.sql("STOP SLAVE IO_THREAD")
    stage.write(20)
    master.kill()
    stage.group.regent("failover", "shop", "--to", candidate.name, "--yes", seconds=25)
    assert not is_alive(job)
    stage.write(20)
    assert lost_rows(stage, candidate) == []


def build_backlog(stage, late, lag_s):
    """Only 'late' needs that long for the rows of shop.notes. Returns their number."""
    master = stage.cluster.master
    master.sql("CREATE TABLE shop.notes (id INT PRIMARY KEY, note TEXT)")
    slow = f"INSERT INTO shop.notes VALUES ({{}}, SLEEP(IF(@@port = {late.port}, 0.2, 0)))"
    master.sql("SET binlog_format = STATEMENT", *map(slow.format, range(5 * lag_s)))
    stage.cluster.wait_caught_up(master, [s for s in stage.cluster.servers if s not in (master, late)])
    wait_for("its speed shows", BOUND_S, lambda: notes_n(late) >= 20)
    return 5 * lag_s


def notes_n(server):
    return len(server.sql("SELECT id FROM shop.notes"))


@pytest.mark.parametrize("restarts", [False, True], ids=["runs", "restarts"])
@pytest.mark.mysql_in_full  # MariaDB discards the relay log with each change of the source.
@pytest.mark.also_on_8_0
def test_only_possible_acker_acknowledges_beside_its_backlog(scene, restarts):
    """It keeps that backlog, which the new master could not send again."""
    stage = Stage(scene, servers_n=3)
    stage.set_up(durability="lossless")
    _, new, late = stage.cluster.servers
    stage.write(20)
    stage.writer.stop()
    written_n = build_backlog(stage, late, lag_s=20)
    new.sql("FLUSH BINARY LOGS", logged=False)
    new.sql(f"PURGE BINARY LOGS TO '{new.sql('SHOW BINARY LOGS')[-1]['Log_name']}'", logged=False)
    stage.fault("kill")
    assert wait_master(stage, ["db2"]) is new
    new.sql("DELETE FROM shop.notes WHERE id = 0")  # Its commit needs an acknowledgement.
    assert notes_n(late) < written_n - 1 and not said(stage, "plan.failed")
    if restarts:
        late.kill()
        late.start()
        late.wait_ready()
    stage.cluster.wait_caught_up(new, [late])
    assert notes_n(late) == written_n - 1 and lost_rows(stage, late) == []
    wait_for("db3 follows db2", 4 * BOUND_S, lambda: stage.cluster.follows(late, new))
    wait_for("no account writes there", 2 * BOUND_S, lambda: late.value("@@super_read_only"))


def lose_master_with_a_lagging_replica_ahead(stage, lag_s):
    """The last replica lags, and alone receives the last commit, for which no client gets OK."""
    master, *others, late = stage.cluster.servers
    stage.write(20)
    stage.writer.stop()
    build_backlog(stage, late, lag_s)
    stage.group.regent("cluster", "pause", "shop")
    for server in others:
        server.sql("STOP SLAVE IO_THREAD")
    with ThreadPoolExecutor() as pool:
        pool.submit(master.connect(timeout=30).query, "INSERT INTO shop.notes VALUES (-1, 'never acknowledged')")
        wait_for("it has received the commit", BOUND_S, lambda: any(
            b"never acknowledged" in log.read_bytes() for log in pathlib.Path(late.data).glob("relay.0*")))
        master.kill()
    for server in others:
        server.sql("START SLAVE IO_THREAD")
    stage.group.regent("cluster", "resume", "shop")


@pytest.mark.only_in_full
def test_only_possible_acker_lags_and_is_ahead(scene):
    stage = Stage(scene, servers_n=3)
    stage.set_up(durability="lossless")
    lose_master_with_a_lagging_replica_ahead(stage, lag_s=25)
    new = stage.cluster.server("db2")
    wait_for("db2 is writable", 3 * BOUND_S, new.is_writable)
    assert not said(stage, "plan.failed") and lost_rows(stage, new) == []
    new.sql("DELETE FROM shop.notes")


@pytest.mark.only_in_full
def test_clients_do_not_wait_for_a_long_backlog_that_they_do_not_need(scene):
    stage = Stage(scene, servers_n=4)
    stage.set_up(durability="lossless")
    lose_master_with_a_lagging_replica_ahead(stage, lag_s=60)
    new = stage.cluster.server("db2")
    wait_for("db2 is writable, sooner than a step is given up", 9, new.is_writable)
    assert lost_rows(stage, new) == []


def wait_state(server, state, sessions_n=1):
    wait_for(f"{server.name}: {state}", BOUND_S,
             lambda: sum(p["State"] == state for p in server.sql("SHOW PROCESSLIST")) >= sessions_n)


@pytest.mark.parametrize("name", ["db2", "db3"], ids=["candidate", "only-acker"])
@pytest.mark.mysql_in_full  # MariaDB's applier does not wait.
def test_flush_of_a_dump_waits_for_a_report(scene, name):
    """The applier then waits for that report too, without a lock, also when the dump has ended."""
    stage = Stage(scene, servers_n=3)
    stage.set_up(durability="lossless")
    stage.write(20)
    server = stage.cluster.server(name)
    stage.cluster.wait_caught_up(stage.cluster.master, [server])
    other, report, dump = (server.connect(timeout=40) for _ in range(3))
    with ThreadPoolExecutor() as pool:
        pool.submit(report.query, "SELECT SLEEP(30) FROM shop.writes LIMIT 1")
        wait_state(server, "User sleep")
        pool.submit(dump.query, "FLUSH LOCAL TABLES")
        stage.write(20)
        wait_state(server, "Waiting for table flush", 2)
        stage.fault("kill")
        new = wait_master(stage, ["db2"])
        assert not said(stage, "plan.failed") and is_alive(other)
    stage.write(20)
    assert lost_rows(stage, new) == []


@pytest.mark.mysql_in_full
def test_job_locks_a_replica_during_a_switchover(scene):
    """The attempt to repoint it leaves super_read_only off, so another plan has it before it is repointed."""
    stage = Stage(scene, servers_n=3)
    stage.set_up(durability="lossless")
    _, new, late = stage.cluster.servers
    with late.connect(timeout=60) as job:
        job.query("FLUSH TABLES WITH READ LOCK")
        stage.write(20)
        stage.group.switch_over("shop", "--to", new.name)
        wait_for("a tune begins", BOUND_S, lambda: any(text.startswith("tune") for text in said(stage, "plan.begin")))
    wait_for("db3 follows db2", 2 * BOUND_S, lambda: stage.cluster.follows(late, new))


@pytest.mark.mysql_in_full
def test_super_read_only_returns_when_the_lock_is_gone(scene):
    stage = Stage(scene, servers_n=3)
    stage.set_up(durability="lossless")
    _, new, late = stage.cluster.servers
    with late.connect(timeout=60) as job:
        job.query("LOCK TABLES shop.writes READ")
        stage.write(100)
        stage.fault("kill")
        wait_master(stage, ["db2"])
        stage.write(800)  # Longer than a plan would try.
        assert not late.value("@@super_read_only") and not said(stage, "plan.failed")
    wait_for("no account writes there", 10, lambda: late.value("@@super_read_only"))
    assert lost_rows(stage, new) == []


def test_refusals_are_awaited_as_declared(scene):
    """A proxy in front of the master may be restarted: detect.refused."""
    stage = Stage(scene, servers_n=3)
    stage.set_up(timeout="10s", refused="700ms")
    assert "refused: 700ms" in stage.group.regent("cluster", "show", "shop")[1]
    code, _, why = stage.group.regent("cluster", "apply", stage.cluster.file(refused="2s"), check=False)
    assert code != 0 and "detect.refused is longer than detect.timeout (1s)" in why
    stage.fault("kill")
    wait_master(stage, ["db2"])
    begin, = (e for e in stage.group.events() if e["kind"] == "plan.begin" and e["text"].startswith("failover"))
    assert begin["fields"]["verdict"] == "gone" and stage.since_fault_ms(begin["time"]) >= 700


@pytest.mark.only_in_full
def test_job_locks_the_master(stage):
    """An operator replaces a living master while a backup job holds a lock there."""
    old = stage.cluster.master
    stage.write(20)
    job = old.connect(timeout=60)
    job.cursor().execute("FLUSH TABLES WITH READ LOCK")
    stage.group.regent("failover", "shop", "--to", "db2", "--yes", seconds=30)
    new = wait_master(stage, ["db2"])
    ended = said(stage, "session.ended")
    assert any(text.startswith("db1: ") and f"session {job.thread_id()} of root" in text for text in ended), ended
    stage.write(20)
    assert not old.is_writable() and lost_rows(stage, new) == []
