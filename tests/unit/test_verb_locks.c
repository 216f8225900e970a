/* Locks of backup jobs and reports on real MariaDB servers, under the grants of docs/reference/accounts.md: the
 * session that holds one is found among others, and ended only where and when it may be (mysql/verbs/locks.c). */
#include "tests/unit/verb_rig.h"

enum { OTHERS = 4 };

static struct session job, others[OTHERS];

static unsigned long begin(struct session *c, const char *sql)
{
    assert_true(session_begin(c, DB2, "root", ""));
    assert_int_equal(session_run(c, sql)->status, DB_OK);
    return mysql_thread_id(c->my);
}

static bool is_alive(unsigned long id)
{
    return text_equal(rig_sql(DB2, "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE ID = %lu", id), "1");
}

/* Beside the idle sessions of an application. */
static void lock_among_others(const char *lock, unsigned long ids[OTHERS + 1])
{
    for (unsigned i = 0; i < OTHERS; i++) ids[i] = begin(&others[i], "SELECT * FROM t.t");
    ids[OTHERS] = begin(&job, lock);
}

static void end_sessions(void)
{
    for (unsigned i = 0; i < OTHERS; i++) session_end(&others[i]);
    session_end(&job);
}

static void check_ended(const struct verb_outcome *o, const unsigned long ids[OTHERS + 1])
{
    char name[40];

    snprintf(name, sizeof(name), "session %lu of root@", ids[OTHERS]);
    if (strstr(o->ended, name) == NULL) fail_msg("\"%s\" does not name %s", o->ended, name);
    for (unsigned i = 0; i <= OTHERS; i++) assert_int_equal(is_alive(ids[i]), i < OTHERS);
    end_sessions();
}

/* Nothing can be written there: not even the token of the plan. */
static void test_takeover_of_a_locked_candidate(void **state)
{
    unsigned long ids[OTHERS + 1];
    struct verb v = rig_verb(VERB_REVOKE, DB2, RIG_TOKEN);

    (void)state;
    v.deadline_ms = 3000;
    v.ends_locks = true;
    lock_among_others("FLUSH TABLES WITH READ LOCK", ids);
    insert_rows(DB1, 1);
    rig_await(DB2, "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE STATE = 'Waiting for backup lock'", "1");
    nap_ms(1000); /* The others are idle for some time, too. */
    struct rig_result o = rig_do(DB2, &v);
    assert_true(rig.ms > 1900);
    check_ended(&o.outcome, ids);
}

/* The last statement of another one is younger than the lock, and older than what waits: it is ended first. */
static void test_the_next_is_ended_when_it_was_another(void **state)
{
    unsigned long ids[OTHERS + 1];
    struct verb v = rig_verb(VERB_REVOKE, DB2, RIG_TOKEN);

    (void)state;
    v.deadline_ms = 3000;
    v.ends_locks = true;
    lock_among_others("FLUSH TABLES WITH READ LOCK", ids);
    assert_int_equal(session_run(&others[0], "SELECT 1")->status, DB_OK);
    struct rig_result o = rig_do(DB2, &v);
    for (unsigned i = 0; i <= OTHERS; i++) assert_int_equal(is_alive(ids[i]), i > 0 && i < OTHERS);
    assert_non_null(strstr(o.outcome.ended, "; session "));
    end_sessions();
}

static void test_a_lock_elsewhere_is_named(void **state)
{
    unsigned long ids[OTHERS + 1];
    char name[80];
    struct verb v = rig_verb(VERB_REVOKE, DB2, RIG_TOKEN);

    (void)state;
    v.deadline_ms = 3000;
    lock_among_others("FLUSH TABLES WITH READ LOCK", ids);
    insert_rows(DB1, 1);
    snprintf(name, sizeof(name), "KILL %lu there", ids[OTHERS]);
    rig_refuse(DB2, &v, name);
    for (unsigned i = 0; i <= OTHERS; i++) assert_true(is_alive(ids[i]));
    end_sessions();
}

static void apply_behind(const char *lock)
{
    unsigned long ids[OTHERS + 1];
    struct verb v = rig_verb(VERB_REVOKE, DB2, RIG_TOKEN);

    lock_among_others(lock, ids);
    insert_rows(DB1, 3);
    const char *written = rig_sql(DB1, "SELECT @@gtid_binlog_pos");
    char target[FSM_GTID_SIZE];
    TEXT_COPY(target, written);
    int64_t end = now_us() + 5000000;
    while (!text_equal(rig_channel(DB2, "Gtid_IO_Pos"), target) && now_us() < end) nap_ms(5);
    rig_do(DB2, &v);
    v = rig_verb(VERB_APPLY, DB2, RIG_TOKEN);
    TEXT_COPY(v.target, target);
    v.ends_locks = true;
    struct rig_result o = rig_do(DB2, &v);
    check_ended(&o.outcome, ids);
}

static void test_applier_behind_a_report(void **state)
{
    (void)state;
    apply_behind("LOCK TABLES t.t READ");
}

static void test_applier_behind_a_row(void **state)
{
    (void)state;
    insert_rows(DB1, 1);
    rig_await(DB2, "SELECT COUNT(*) FROM t.t", "1");
    apply_behind("BEGIN; SELECT * FROM t.t WHERE id >= 1 FOR UPDATE");
}

/* Its applier was stopped by hand, and its master has died: what it received is applied before it is pointed anew. */
static void test_a_stopped_applier_is_started_in_time(void **state)
{
    struct verb v = rig_verb(VERB_FOLLOW, DB3, RIG_TOKEN);
    char target[FSM_GTID_SIZE];

    (void)state;
    rig_sql(DB3, "STOP SLAVE SQL_THREAD");
    insert_rows(DB1, 3);
    TEXT_COPY(target, rig_sql(DB1, "SELECT @@gtid_binlog_pos"));
    rig_await(DB2, "SELECT COUNT(*) FROM t.t", "3");
    int64_t end = now_us() + 5000000;
    while (!text_equal(rig_channel(DB3, "Gtid_IO_Pos"), target) && now_us() < end) nap_ms(5);
    rig_kill(DB1);
    rig_source(&v, DB2);
    rig_do(DB3, &v);
    assert_string_equal(rig_sql(DB3, "SELECT COUNT(*) FROM t.t"), "3");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_takeover_of_a_locked_candidate, rig_start_enrolled, rig_stop),
        cmocka_unit_test_setup_teardown(test_the_next_is_ended_when_it_was_another, rig_start_enrolled, rig_stop),
        cmocka_unit_test_setup_teardown(test_a_lock_elsewhere_is_named, rig_start_enrolled, rig_stop),
        cmocka_unit_test_setup_teardown(test_applier_behind_a_report, rig_start_enrolled, rig_stop),
        cmocka_unit_test_setup_teardown(test_applier_behind_a_row, rig_start_enrolled, rig_stop),
        cmocka_unit_test_setup_teardown(test_a_stopped_applier_is_started_in_time, rig_start_enrolled, rig_stop),
    };
    return cmocka_run_group_tests_name("verb_locks", tests, rig_setup_template, rig_remove_template);
}
