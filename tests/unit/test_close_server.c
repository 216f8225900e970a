/* CLOSE against real MariaDB servers: sessions that wait for an ack or come back at once, a leader that is deposed in
 * the middle. What clients were told is asked of the clients, never of the verb's outcome. */
#include "tests/unit/verb_rig.h"

#include <sys/mman.h>

/* F2: a commit waits for an ack that never comes, and writers come back all the time. */
static void test_close(void **state)
{
    (void)state;
    static struct session waiter, writers[4];
    struct verb v = rig_verb(VERB_CLOSE, DB1, RIG_TOKEN);
    char sql[] = "INSERT INTO t.t (v) VALUES ('w')";

    rig_freeze(DB2);
    session_begin(&waiter, DB1, "app", "a");
    session_send(&waiter, "INSERT INTO t.t (v) VALUES ('unacknowledged')");
    rig_await(DB1, "SELECT VARIABLE_VALUE FROM information_schema.GLOBAL_STATUS WHERE VARIABLE_NAME ="
                   " 'RPL_SEMI_SYNC_MASTER_WAIT_SESSIONS'", "1");
    pid_t storm = fork();
    if (storm == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        for (;;) { /* Four writers that reconnect at once when they are cut off. */
            for (unsigned i = 0; i < 4; i++) {
                bool is_new = writers[i].my == NULL;
                if (!session_begin(&writers[i], DB1, "app", "a")) continue;
                if (is_new && mysql_send_query(writers[i].my, sql, sizeof(sql) - 1) != 0) session_end(&writers[i]);
                if (!is_new && mysql_query(writers[i].my, "") != 0 && mysql_errno(writers[i].my) >= 2000 &&
                    mysql_errno(writers[i].my) != 2014) session_end(&writers[i]);
            }
            nap_ms(2);
        }
    }
    nap_ms(100);
    rig_sql(DB1, "SET sql_log_bin=0; REVOKE PROCESS ON *.* FROM 'regent-control'@'%%'");
    rig_refuse(DB1, &v, "lacks PROCESS"); /* The process list would have looked empty. */
    assert_string_equal(rig_sql(DB1, "SELECT @@global.read_only"), "0");
    rig_sql(DB1, "SET sql_log_bin=0; GRANT PROCESS ON *.* TO 'regent-control'@'%%'");
    session_end(&DB1->control);
    struct rig_result o = rig_do(DB1, &v);
    kill(storm, SIGKILL);
    waitpid(storm, NULL, 0);
    assert_string_equal(rig_sql(DB1, "SELECT @@global.read_only"), "1");
    assert_string_equal(rig_status(DB1, "RPL_SEMI_SYNC_MASTER_WAIT_SESSIONS"), "0");
    assert_int_equal(session_read(&waiter)->status, DB_LOST);
    assert_string_equal(o.reading.executed, rig_sql(DB1, "SELECT @@gtid_binlog_pos"));
    session_begin(&waiter, DB1, "app", "a");
    assert_int_equal(session_run(&waiter, sql)->code, 1290);
    session_end(&waiter);
    kill(DB2->pid, SIGCONT);
}

/* The applier of a channel from outside of the cluster waits for the ack, and cannot be stopped. */
static void test_close_ends_the_applier_of_another_channel(void **state)
{
    (void)state;
    struct verb v = rig_verb(VERB_CLOSE, DB1, RIG_TOKEN);

    rig_sql(DB3, "STOP SLAVE; RESET SLAVE ALL; SET GLOBAL read_only=0; SET gtid_domain_id=7");
    rig_sql(DB1, "SET GLOBAL gtid_slave_pos='%s'", rig_sql(DB3, "SELECT @@gtid_binlog_pos"));
    rig_sql(DB1, "CHANGE MASTER 'other' TO master_host='127.0.0.1', master_port=%u, master_user='regent-replication',"
                 " master_password='replication-secret', master_ssl=0, master_use_gtid=slave_pos; START SLAVE 'other'",
            DB3->port);
    rig_freeze(DB2);
    rig_sql(DB3, "INSERT INTO t.t (v) VALUES ('outside')");
    rig_await(DB1, "SELECT USER FROM information_schema.PROCESSLIST WHERE STATE ="
                   " 'Waiting for semi-sync ACK from slave'", "system user");
    v.outside_n = 1;
    (void)TEXT_COPY(v.outside[0], "other");
    rig_do(DB1, &v);
    assert_string_equal(rig_sql(DB1, "SELECT @@global.read_only"), "1");
    kill(DB2->pid, SIGCONT);
}

static const char waiting_id[] = "SELECT ID FROM information_schema.PROCESSLIST WHERE STATE ="
                                 " 'Waiting for semi-sync ACK from slave'";

/* The acker is frozen since before: nobody has what is written in a round. */
static void thaw_and_reopen(void)
{
    kill(DB2->pid, SIGCONT);
    rig_await(DB1, "SELECT VARIABLE_VALUE FROM information_schema.GLOBAL_STATUS WHERE VARIABLE_NAME ="
                   " 'RPL_SEMI_SYNC_MASTER_CLIENTS'", "1");
    /* Semi-sync stays on. MariaDB 10.11 sometimes hangs when it is switched off here, stopping its ack receiver. */
    rig_sql(DB1, "SET GLOBAL read_only=0");
    insert_rows(DB1, 1);
}

enum { GROUP_N = 16, GROUP_ROUNDS = 20 };

static void await_leader(const struct session *leader)
{
    char id[32];

    snprintf(id, sizeof(id), "%lu", mysql_thread_id(leader->my));
    rig_await(DB1, waiting_id, id);
}

/* Until the server has read so many of the applications' statements, and a little more: until they stand where they
 * wait, which the process list does not tell. */
static void await_statements(unsigned n)
{
    char number[16];

    snprintf(number, sizeof(number), "%u", n);
    rig_await(DB1, "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE USER = 'app' AND COMMAND = 'Query'",
              number);
    nap_ms(50);
}

/* A group of 14 that waits for its ack, led by the newest session. The first two hold it up until it is whole. */
static void make_group(struct session *apps)
{
    struct session *leader = &apps[GROUP_N - 1];
    char sql[] = "INSERT INTO t.t (v) VALUES ('group')";

    for (unsigned i = 0; i < GROUP_N; i++) assert_true(session_begin(&apps[i], DB1, "app", "a"));
    session_send(&apps[0], sql);
    await_leader(&apps[0]);
    session_send(&apps[1], sql);
    await_statements(2);
    session_send(leader, sql);
    await_statements(3);
    for (unsigned i = 2; i < GROUP_N - 1; i++) session_send(&apps[i], sql);
    await_statements(GROUP_N);
    rig_sql(DB1, "KILL %lu", mysql_thread_id(apps[0].my));
    await_leader(&apps[1]);
    rig_sql(DB1, "KILL %lu", mysql_thread_id(apps[1].my));
    await_leader(leader);
}

/* SS-6: a killed leader releases its group. Nobody of it may be told OK. */
static void test_close_tells_a_group_nothing(void **state)
{
    (void)state;
    static struct session apps[GROUP_N];
    struct verb v = rig_verb(VERB_CLOSE, DB1, RIG_TOKEN);
    unsigned told = 0, rounds = 0;
    int64_t begun = now_us();

    for (unsigned round = 0; round < GROUP_ROUNDS; round++) {
        rig_freeze(DB2);
        make_group(apps);
        rig_do(DB1, &v);
        unsigned before = told;
        for (unsigned i = 0; i < GROUP_N; i++) {
            if (session_read(&apps[i])->status == DB_OK) told++;
            session_end(&apps[i]);
        }
        rounds += told > before;
        thaw_and_reopen();
    }
    print_message("  false OKs in %u of %d rounds, %u in all, %lld ms\n", rounds, GROUP_ROUNDS, told,
                  (long long)(now_us() - begun) / 1000);
    assert_int_equal(told, 0);
}

/* S3: the second session of a leader that was deposed hangs in read_only. Who takes over ends it before he acts, and
 * what is left of it in a socket does nothing. */
static void test_close_bar_of_a_deposed_leader(void **state)
{
    (void)state;
    static struct session waiter, bar, app;
    static struct verb_run run;
    static char sql[VERB_SQL_SIZE];
    static const char hangs[] = "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE ID ="
                                " IS_USED_LOCK('regent.close') AND STATE = 'Waiting for backup lock'";
    struct verb v = rig_verb(VERB_APPLY, DB1, RIG_TOKEN);

    rig_do(DB1, &v);
    rig_freeze(DB2);
    session_begin(&waiter, DB1, "app", "a");
    session_send(&waiter, "INSERT INTO t.t (v) VALUES ('unacknowledged')");
    rig_await(DB1, "SELECT VARIABLE_VALUE FROM information_schema.GLOBAL_STATUS WHERE VARIABLE_NAME ="
                   " 'RPL_SEMI_SYNC_MASTER_WAIT_SESSIONS'", "1");
    v = rig_verb(VERB_CLOSE, DB1, RIG_TOKEN);
    verb_begin(&run, &v, FLAVOUR_MARIADB, "u", "p");
    run.locked = true;
    run.left_ms = 20000;
    enum verb_next next = verb_next(&run, NULL);
    while (next == VERB_SEND) next = verb_next(&run, session_run(&DB1->control, run.sql));
    assert_int_equal(next, VERB_SEND_SECOND_SESSION);
    strcpy(sql, run.sql);
    session_begin(&bar, DB1, "regent-control", "control-secret");
    session_send(&bar, sql);
    rig_await(DB1, hangs, "1");
    session_begin(&app, DB1, "app", "a");
    session_send(&app, "INSERT INTO t.t (v) VALUES ('barred')");
    v = rig_verb(VERB_APPLY, DB1, RIG_TOKEN + 1);
    DB1->locked = false;
    rig_do(DB1, &v);
    assert_string_equal(rig_sql(DB1, "SELECT @@global.read_only"), "0");
    assert_string_equal(rig_sql(DB1, "SELECT IS_USED_LOCK('regent.close') IS NULL"), "1");
    assert_int_equal(session_read(&bar)->status, DB_LOST);
    kill(DB2->pid, SIGCONT);
    assert_int_equal(session_read(&waiter)->status, DB_OK);
    assert_int_equal(session_read(&app)->status, DB_OK);
    /* Sent again by the old leader, who does not know yet. */
    session_begin(&bar, DB1, "regent-control", "control-secret");
    assert_int_equal(session_run(&bar, sql)->code, 30002);
    session_end(&bar);
    assert_string_equal(rig_sql(DB1, "SELECT @@global.read_only"), "0");
    session_end(&waiter);
    session_end(&app);
}

/* A bar that does not end keeps the next leader out. Here: one that nobody kills, of another account. */
static void test_takeover_needs_the_lock_of_the_bar(void **state)
{
    (void)state;
    static struct session holder;
    struct verb v = rig_verb(VERB_APPLY, DB1, RIG_TOKEN);

    session_begin(&holder, DB1, "root", "");
    assert_int_equal(session_run(&holder, "SELECT GET_LOCK('regent.close', 0)")->status, DB_OK);
    rig_refuse(DB1, &v, "the control session was not granted");
    assert_string_equal(rig_sql(DB1, "SELECT token FROM regent.fence"), "10");
    session_end(&holder);
    rig_await(DB1, "SELECT IS_USED_LOCK('regent.close') IS NULL", "1");
    rig_do(DB1, &v);
    assert_string_equal(rig_sql(DB1, "SELECT IS_USED_LOCK('regent.close') IS NULL"), "1");
}

enum { STORM_WRITERS = 14, STORM_ROUNDS = 6 };

static struct storm {
    unsigned oks_n; /* Writes that were answered with OK. */
    bool is_over;
} *storm;

/* Comes back at once when it is cut off. */
static void storm_write(void)
{
    static struct session app;

    prctl(PR_SET_PDEATHSIG, SIGKILL);
    while (!__atomic_load_n(&storm->is_over, __ATOMIC_SEQ_CST)) {
        if (!session_begin(&app, DB1, "app", "a")) nap_ms(1);
        else if (mysql_query(app.my, "INSERT INTO t.t (v) VALUES ('storm')") != 0) session_end(&app);
        else __atomic_fetch_add(&storm->oks_n, 1, __ATOMIC_SEQ_CST);
    }
    _exit(0);
}

/* The one that is not for clients, while it can be had: they hold it, too, while they are being refused. */
static void take_last_connection(struct session *last)
{
    for (int i = 0; i < 100 && !session_begin(last, DB1, "root", ""); i++) nap_ms(3);
}

/* Returns how many writes were answered with OK. */
static unsigned storm_round(bool is_full)
{
    pid_t pids[STORM_WRITERS];
    static struct session last;
    struct verb v = rig_verb(VERB_CLOSE, DB1, RIG_TOKEN);

    rig_freeze(DB2);
    memset(storm, 0, sizeof(*storm));
    if (is_full) {
        rig_sql(DB1, "SET GLOBAL max_connections = 12");
        assert_true(session_begin(&DB1->control, DB1, "regent-control", "control-secret"));
    }
    for (unsigned i = 0; i < STORM_WRITERS; i++) {
        pids[i] = fork();
        assert_true(pids[i] >= 0);
        if (pids[i] == 0) storm_write();
    }
    if (!is_full) {
        rig_await(DB1, "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE USER = 'app' AND COMMAND = 'Query'",
                  "14");
    }
    nap_ms(150);
    if (is_full) take_last_connection(&last);
    rig_do(DB1, &v);
    session_end(&last);
    __atomic_store_n(&storm->is_over, true, __ATOMIC_SEQ_CST);
    for (unsigned i = 0; i < STORM_WRITERS; i++) waitpid(pids[i], NULL, 0);
    if (is_full) {
        assert_string_equal(rig_sql(DB1, "SELECT @@global.max_connections"), "12"); /* Given back. */
        rig_sql(DB1, "SET GLOBAL max_connections = 60");
    }
    return storm->oks_n;
}

/* Nobody has what is written in a round: not one OK may be told. Every third one on a server whose connections are all
 * taken. STORM_ROUNDS=60 in the environment: more rounds than the few that `make test` has time for. */
static void test_close_in_a_storm(void **state)
{
    (void)state;
    const char *text = getenv("STORM_ROUNDS");
    unsigned rounds_n = text != NULL ? (unsigned)strtoul(text, NULL, 10) : STORM_ROUNDS, rounds = 0, told = 0;
    double longest_ms = 0;

    storm = mmap(NULL, sizeof(*storm), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_true(storm != MAP_FAILED);
    for (unsigned i = 0; i < rounds_n; i++) {
        unsigned n = storm_round(i % 3 == 2);
        longest_ms = rig.ms > longest_ms ? rig.ms : longest_ms;
        rounds += n > 0;
        told += n;
        thaw_and_reopen();
    }
    print_message("  false OKs in %u of %u rounds, %u in all; CLOSE took up to %.0f ms\n", rounds, rounds_n, told,
                  longest_ms);
    assert_int_equal(told, 0);
    munmap(storm, sizeof(*storm));
}

int main(int argc, char **argv)
{
    if (argc > 1) cmocka_set_test_filter(argv[1]); /* One test by its name, "*" allowed. */
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_close, rig_start_enrolled, rig_stop),
        cmocka_unit_test_setup_teardown(test_close_ends_the_applier_of_another_channel, rig_start_enrolled, rig_stop),
        cmocka_unit_test_setup_teardown(test_close_tells_a_group_nothing, rig_start_enrolled, rig_stop),
        cmocka_unit_test_setup_teardown(test_close_bar_of_a_deposed_leader, rig_start_enrolled, rig_stop),
        cmocka_unit_test_setup_teardown(test_takeover_needs_the_lock_of_the_bar, rig_start_enrolled, rig_stop),
        cmocka_unit_test_setup_teardown(test_close_in_a_storm, rig_start_enrolled, rig_stop),
    };

    return cmocka_run_group_tests(tests, rig_setup_template, rig_remove_template);
}
