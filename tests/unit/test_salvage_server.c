/* SALVAGE on real MariaDB servers: an acker that was killed together with its master executes what its relay log still
 * holds, each transaction once; or says why not, and the relay log is still there. */
#include "lib/longtext.h"
#include "tests/unit/verb_rig.h"

enum { APPLIED_N = 3, KEPT_N = 8 };

static struct session blocker;

static void block_applier(void)
{
    assert_true(session_begin(&blocker, DB2, "root", ""));
    assert_int_equal(session_run(&blocker, "LOCK TABLES t.t READ")->status, DB_OK);
}

/* The last file of the relay log that holds anything loses its last bytes: the power failed while it was written. */
static void cut_relay_log(unsigned bytes)
{
    char path[300];
    struct stat st;

    for (unsigned i = 9; i > 0; i--) {
        snprintf(path, sizeof(path), "%s/relay.%06u", DB2->dir, i);
        if (stat(path, &st) == 0 && st.st_size > 400) break;
    }
    assert_int_equal(truncate(path, st.st_size - (off_t)bytes), 0);
}

/* Some rows are executed on db2, others only received; then both die, and db2 returns. */
static void lose_master(const char *settings, unsigned cut)
{
    char all[200];

    snprintf(all, sizeof(all), "gtid_strict_mode=1\n%s", settings);
    insert_rows(DB1, APPLIED_N);
    rig_await(DB2, "SELECT COUNT(*) FROM t.t", "3");
    block_applier();
    insert_rows(DB1, KEPT_N / 2);
    rig_sql(DB1, "FLUSH BINARY LOGS");
    rig_sql(DB2, "FLUSH RELAY LOGS");
    rig_sql(DB1, "INSERT INTO t.t (v) VALUES ('x'); CREATE TABLE t.ddl (id INT) ENGINE=InnoDB");
    insert_rows(DB1, KEPT_N / 2 - 1);
    rig_kill(DB1);
    rig_kill(DB2);
    session_end(&blocker);
    if (cut > 0) cut_relay_log(cut);
    rig_launch(DB2, all);
    struct verb v = rig_verb(VERB_REVOKE, DB2, RIG_TOKEN);
    assert_true(rig_refuse(DB2, &v, "may lack commits").outcome.forgotten);
}

/* Nothing is left to be done, and db2 proves what it has. */
static void check_salvaged(const char *rows)
{
    struct verb v = rig_verb(VERB_SALVAGE, DB2, RIG_TOKEN);

    assert_false(rig_do(DB2, &v).outcome.forgotten);
    assert_string_equal(rig_sql(DB2, "SELECT COUNT(*) FROM t.t"), rows);
    assert_string_equal(rig_channel(DB2, "Using_Gtid"), "Slave_Pos");
    assert_string_equal(rig_channel(DB2, "Slave_SQL_Running"), "No");
    rig_do(DB2, &v);
    assert_true(rig.requests <= 1);
    v = rig_verb(VERB_REVOKE, DB2, RIG_TOKEN);
    struct rig_result o = rig_do(DB2, &v);
    assert_string_equal(o.reading.received, rig_sql(DB2, "SELECT @@gtid_slave_pos"));
    assert_string_equal(rig_sql(DB2, "SELECT @@gtid_binlog_pos"), o.reading.received);
}

static void test_nothing_was_left(void **state)
{
    (void)state;
    insert_rows(DB1, 2);
    rig_await(DB2, "SELECT COUNT(*) FROM t.t", "2");
    rig_kill(DB1);
    rig_kill(DB2);
    rig_launch(DB2, "gtid_strict_mode=1\n");
    check_salvaged("2");
}

/* The last transaction was being received, so nobody was told of it. Parallel workers give up more than that when they
 * meet half an event. */
static void test_half_a_transaction(void **state)
{
    (void)state;
    lose_master("slave_parallel_threads=4\n", 10);
    check_salvaged("10");
}

static char old_position[32];
static unsigned old_pages_n;

/* The first time that the relay log is read, its pages come with a position that is one transaction old. */
static void show_old_position(char *sql)
{
    static const char *const variables[] = {"@@GLOBAL.gtid_slave_pos", "@@GLOBAL.gtid_current_pos",
                                            "@@GLOBAL.gtid_binlog_pos"};

    if (strstr(sql, "SHOW RELAYLOG") == NULL) {
        if (old_pages_n > 0) rig.alter = NULL;
        return;
    }
    for (size_t i = 0; i < sizeof(variables) / sizeof(variables[0]); i++) {
        char *at = strstr(sql, variables[i]);

        assert_non_null(at);
        memset(at, ' ', strlen(variables[i]));
        memcpy(at, old_position, strlen(old_position));
    }
    old_pages_n++;
}

/* A reading has the position from before the state of the applier, so the last commits of one that has stopped may show
 * only in the next reading. A start that was found with the old position would stop the applier with error 1950. */
static void test_position_moves_after_the_start_was_found(void **state)
{
    (void)state;
    lose_master("", 0);
    TEXT_COPY(old_position, rig_sql(DB2, "SELECT CONCAT('''0-1-', SUBSTRING(@@gtid_slave_pos, 5) - 1, '''')"));
    rig.alter = show_old_position;
    check_salvaged("11");
    assert_null(rig.alter);
}

static void test_transaction_without_end(void **state)
{
    (void)state;
    lose_master("rpl_semi_sync_master_enabled=1\n", 31); /* All of its last event, the Xid. */
    check_salvaged("10");
}

/* The applier stops on an error: nothing is lost, and when the cause is gone it goes on. */
static void test_keeps_what_cannot_be_executed(void **state)
{
    (void)state;
    lose_master("", 0);
    rig_sql(DB2, "SET sql_log_bin=0; INSERT INTO t.t VALUES (6, 'mine')");
    struct verb v = rig_verb(VERB_SALVAGE, DB2, RIG_TOKEN);
    struct rig_result o = rig_refuse(DB2, &v, "error 1062");
    assert_true(o.outcome.forgotten && o.outcome.stuck);
    v = rig_verb(VERB_REVOKE, DB2, RIG_TOKEN);
    assert_true(rig_refuse(DB2, &v, "may lack commits").outcome.forgotten);
    rig_sql(DB2, "SET sql_log_bin=0; DELETE FROM t.t WHERE id = 6");
    check_salvaged("11");
}

/* It was never restarted: its applier stopped on an error, then REVOKE stopped its receiver. A START SLAVE would now
 * drop the relay log. */
static void test_applier_had_stopped_before(void **state)
{
    (void)state;
    rig_sql(DB2, "SET sql_log_bin=0; INSERT INTO t.t VALUES (2, 'mine')");
    insert_rows(DB1, 5);
    int64_t end = now_us() + 20000000;
    while (strcmp(rig_channel(DB2, "Last_SQL_Errno"), "1062") != 0) { /* Its thread may not have begun yet. */
        if (now_us() > end) fail_msg("the applier does not stop");
    }
    rig_kill(DB1);
    struct verb v = rig_verb(VERB_REVOKE, DB2, RIG_TOKEN);
    while (!rig_do(DB2, &v).outcome.stuck) { /* The first one starts the applier, which takes a moment to fail again. */
        if (now_us() > end) fail_msg("REVOKE does not report the stopped applier");
    }
    v = rig_verb(VERB_SALVAGE, DB2, RIG_TOKEN);
    rig_refuse(DB2, &v, "error 1062");
    rig_sql(DB2, "SET sql_log_bin=0; DELETE FROM t.t WHERE id = 2");
    check_salvaged("5");
}

/* Old clusters have many domains: a position is longer than the field that holds it. */
static void test_many_domains(void **state)
{
    enum { DOMAINS_N = 40 };

    (void)state;
    block_applier();
    for (unsigned i = 0; i < DOMAINS_N; i++) {
        rig_sql(DB1, "SET gtid_domain_id=%u; INSERT INTO t.t (v) VALUES ('x')", 4294960000U + i);
    }
    rig_kill(DB1);
    rig_kill(DB2);
    session_end(&blocker);
    rig_launch(DB2, "gtid_strict_mode=1\n");
    struct verb v = rig_verb(VERB_REVOKE, DB2, RIG_TOKEN);
    assert_true(rig_refuse(DB2, &v, "may lack commits").outcome.forgotten);
    v = rig_verb(VERB_SALVAGE, DB2, RIG_TOKEN);
    struct rig_result o = rig_do(DB2, &v);
    assert_false(o.outcome.forgotten);
    assert_true(longtext_is_name(o.reading.executed));
    assert_string_equal(rig_sql(DB2, "SELECT COUNT(*) FROM t.t"), "40");
}

/* The leader dies while the applier works; the next one carries on. */
static void test_is_interrupted(void **state)
{
    (void)state;
    lose_master("", 0);
    block_applier();
    struct verb v = rig_verb(VERB_SALVAGE, DB2, RIG_TOKEN);
    v.deadline_ms = 700;
    struct rig_result o = rig_refuse(DB2, &v, "not in time");
    assert_true(o.outcome.forgotten && !o.outcome.stuck);
    v = rig_verb(VERB_REVOKE, DB2, RIG_TOKEN);
    assert_true(rig_refuse(DB2, &v, "may lack commits").outcome.forgotten);
    session_end(&blocker);
    check_salvaged("11");
}

/* The server lists its channels by name, so one with an empty relay log comes before the link of this head. */
static void test_link_beside_another_channel(void **state)
{
    (void)state;
    rig_sql(DB1, "SET GLOBAL rpl_semi_sync_master_enabled=0; CREATE USER link@'127.0.0.1';"
                 " GRANT REPLICATION SLAVE ON *.* TO link@'127.0.0.1'");
    rig_sql(DB2, "STOP SLAVE; RESET SLAVE ALL; CHANGE MASTER 'regent-site' TO MASTER_HOST='127.0.0.1', MASTER_PORT=%u,"
                 " MASTER_USER='link', MASTER_USE_GTID=slave_pos; START SLAVE 'regent-site'", (unsigned)DB1->port);
    rig_await(DB1, "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE USER = 'link'"
                   " AND COMMAND = 'Binlog Dump'", "1");
    rig_sql(DB1, "SET GLOBAL rpl_semi_sync_master_enabled=1");
    block_applier();
    insert_rows(DB1, KEPT_N);
    rig_kill(DB1);
    rig_kill(DB2);
    session_end(&blocker);
    rig_launch(DB2, "gtid_strict_mode=1\n");
    rig_sql(DB2, "CHANGE MASTER 'other' TO MASTER_HOST='never-started.invalid'");
    struct verb v = rig_verb(VERB_SALVAGE, DB2, RIG_TOKEN);
    TEXT_COPY(v.link, "regent-site");
    rig_do(DB2, &v);
    assert_string_equal(rig_sql(DB2, "SELECT COUNT(*) FROM t.t"), "8");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_nothing_was_left, rig_start_enrolled, rig_stop),
        cmocka_unit_test_setup_teardown(test_half_a_transaction, rig_start_enrolled, rig_stop),
        cmocka_unit_test_setup_teardown(test_position_moves_after_the_start_was_found, rig_start_enrolled, rig_stop),
        cmocka_unit_test_setup_teardown(test_transaction_without_end, rig_start_enrolled, rig_stop),
        cmocka_unit_test_setup_teardown(test_keeps_what_cannot_be_executed, rig_start_enrolled, rig_stop),
        cmocka_unit_test_setup_teardown(test_many_domains, rig_start_enrolled, rig_stop),
        cmocka_unit_test_setup_teardown(test_applier_had_stopped_before, rig_start_enrolled, rig_stop),
        cmocka_unit_test_setup_teardown(test_is_interrupted, rig_start_enrolled, rig_stop),
    };
    const struct CMUnitTest only_in_full[] = {
        cmocka_unit_test_setup_teardown(test_link_beside_another_channel, rig_start_enrolled, rig_stop),
    };

    int failed_n = cmocka_run_group_tests(tests, rig_setup_template, rig_remove_template);
    if (getenv("REGENT_TEST_FULL") == NULL) return failed_n;
    return failed_n + cmocka_run_group_tests(only_in_full, rig_setup_template, rig_remove_template);
}
