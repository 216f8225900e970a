"""The leader stays logged in at the replicas, so a failover waits for no login, however long nothing has happened."""
import re

import pytest
from jepsen.stage.scene import wait_for

pytestmark = pytest.mark.both_in_full

PASS_S = 20


def await_session(stage, server, newer_than=0):
    """Returns its id. The checks of the account end at once, and a session that a verb has used holds the lock."""
    question = (f"SELECT ID FROM information_schema.PROCESSLIST WHERE USER = '{stage.cluster.secrets['control']}'"
                f" AND ID > {newer_than} AND TIME >= 2 AND ID <> IFNULL(IS_USED_LOCK('regent.control'), 0)")
    return wait_for(f"the leader logs in at {server.name}", 3 * PASS_S, lambda: server.sql(question), 0.2)[0]["ID"]


def fail_over(stage):
    """Returns the session in which the backup was promoted. Only the general log tells: once clients write, the next
    verb may replace an OPEN whose answer is late, and its session with it."""
    path = stage.scene.path("backup.general")
    stage.cluster.backup.sql(f"SET GLOBAL general_log_file = '{path}', GLOBAL general_log = 1")
    stage.write(10)
    stage.fault("kill")
    stage.write(10)
    stage.wait_replaced()
    assert stage.finish()[2] == []
    with open(path, errors="replace") as f:
        log = f.read()
    promotion = re.search(r"SET GLOBAL rpl_semi_sync_(master|source)_enabled = 1", log)
    return int(re.findall(r"(\d+) Query\t", log[:promotion.start()])[-1])


def test_new_leader_logs_in_before_a_failover(stage):
    last_ids = {server: server.value("CONNECTION_ID()") for server in (stage.cluster.backup, *stage.replicas())}
    stage.group.regent("member", "transfer")
    for server, last_id in last_ids.items():
        await_session(stage, server, last_id)
    before_fault = stage.cluster.backup.value("CONNECTION_ID()")
    assert fail_over(stage) < before_fault


@pytest.mark.only_in_full
def test_session_is_used_before_the_server_would_end_it(stage):
    backup = stage.cluster.backup
    kept = await_session(stage, backup)

    def idle_s():
        return backup.sql(f"SELECT TIME FROM information_schema.PROCESSLIST WHERE ID = {kept}")[0]["TIME"]

    wait_for("the session is idle", 2 * PASS_S, lambda: idle_s() >= 5, 0.5)
    wait_for("the session is used again", PASS_S, lambda: idle_s() < 5, 0.5)
    assert fail_over(stage) == kept


@pytest.mark.only_in_full
def test_session_gets_a_new_grant(stage):
    """In the session from before the GRANT, a failover would lack that privilege."""
    backup, account = stage.cluster.backup, f"'{stage.cluster.secrets['control']}'@'%'"
    first = await_session(stage, backup)
    backup.force(f"REVOKE PROCESS ON *.* FROM {account}", logged=False)
    lacking = await_session(stage, backup, first)
    backup.force(f"GRANT PROCESS ON *.* TO {account}", logged=False)
    renewed = await_session(stage, backup, lacking)
    assert fail_over(stage) == renewed
