/* MySQL's module against answers made by hand: how a probe is read, and the statements for each version. Run from the
 * top of the checkout; GOLDEN=write rewrites the golden files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "lib/file.h"
#include "mysql/cascades.h"
#include "mysql/flavour.h"
#include "mysql/probe.h"

#define A "aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa"
#define B "bbbbbbbb-bbbb-bbbb-bbbb-bbbbbbbbbbbb"

static struct server {
    const char *version, *source, *replica; /* The last two: in the names of its plugins. */
    const char *owned, *retrieved, *receiver, *applier;
    bool has_old_columns, is_master, is_open, is_new;
    int waiting, x_sessions, applier_errno;
    bool is_restarted;
} server;

static struct db_result result;
static struct verb_run run;
static char room[8192], transcript_room[1 << 17];
static const char *cells[256];
static size_t room_n, cells_n;
static struct text transcript;

/* Adds a set: the names of its columns, then its cells, all separated by '|'. */
static REGENT_PRINTF(2, 3) void add_set(uint16_t columns_n, const char *format, ...)
{
    char *rest = room + room_n;
    size_t first = cells_n;
    va_list arguments;

    va_start(arguments, format);
    room_n += (size_t)vsnprintf(rest, sizeof(room) - room_n, format, arguments) + 1;
    va_end(arguments);
    while (rest != NULL) cells[cells_n++] = strsep(&rest, "|");
    db_result_add(&result, &(struct db_set){.rows_n = (uint32_t)((cells_n - first) / columns_n - 1),
                                            .columns_n = columns_n, .names = &cells[first],
                                            .cells = &cells[first + columns_n]});
}

static void add_semi_sync(void)
{
    const char *m = server.source, *r = server.replica;

    add_set(2, "semi_sync_name|semi_sync_value|rpl_semi_sync_%s_enabled|%d|rpl_semi_sync_%s_timeout|4294967295|"
               "rpl_semi_sync_%s_wait_point|AFTER_SYNC|rpl_semi_sync_%s_wait_no_%s|ON|"
               "rpl_semi_sync_%s_wait_for_%s_count|1|rpl_semi_sync_%s_enabled|OFF",
            m, server.is_master, m, m, m, r, m, r, r);
    add_set(3, "status_name|status_value|at_s|Uptime|100|1100|Rpl_semi_sync_%s_status|%d|0|Rpl_semi_sync_%s_clients|%d|"
               "0|Rpl_semi_sync_%s_wait_sessions|%d|0|Mysqlx_sessions|%d|0",
            m, server.is_master, m, server.is_master, m, server.waiting, server.x_sessions);
}

static struct db_result *answer(void)
{
    result = (struct db_result){0};
    room_n = cells_n = 0;
    add_set(1, "version|%s", server.version);
    add_set(1, "gtid_owned|%s", server.owned);
    add_set(9, "server_now|server_uuid|is_read_only|is_super_read_only|gtid_executed|gtid_mode|binlog_on|"
               "log_replica_updates|net_timeout|1100.5|" B "|%d|1|" A ":1-9,\n" B ":1-2|ON|1|1|60", !server.is_open);
    add_semi_sync();
    add_set(9, "%s|Retrieved_Gtid_Set|Auto_Position|Channel_Name|Last_SQL_Errno|db1|" A "|%d|%s|%s|%s|1|it's|%d",
            server.has_old_columns ? "Master_Host|Master_UUID|Master_Server_Id|Slave_IO_Running|Slave_SQL_Running"
                                   : "Source_Host|Source_UUID|Source_Server_Id|Replica_IO_Running|Replica_SQL_Running",
            !server.is_restarted, server.receiver, server.applier, server.retrieved, server.applier_errno);
    if (server.is_master) result.sets[result.sets_n - 1].rows_n = 0;
    add_set(1, "fence_asked|1");
    if (!server.is_new) add_set(4, "fence_identity|fence_token|fence_epoch|fence_term|id-db2|10|2|1");
    return &result;
}

static struct db_result *failed(struct db_result *r, unsigned code)
{
    r->status = DB_ERROR;
    r->code = code;
    return r;
}

static int reset(void **state)
{
    (void)state;
    server = (struct server){.version = "9.7.4", .source = "source", .replica = "replica", .owned = "",
                             .retrieved = A ":5-9", .receiver = "No", .applier = "Yes"};
    transcript = TEXT_ON(transcript_room);
    return 0;
}

static struct view_facts facts;

static enum view_outcome probe(const struct db_result *r)
{
    char why[VIEW_ERROR_SIZE];
    struct text error = TEXT_ON(why);

    return probe_read(FLAVOUR_MYSQL, r, &facts, &error);
}

static void test_positions(void **state)
{
    (void)state;
    server.has_old_columns = true;
    assert_int_equal(probe(answer()), VIEW_OK);
    assert_string_equal(facts.channels[0].source_uuid, A);
    server.has_old_columns = false;
    server.owned = A ":10#7" B ":6#12:3#911:4#10" B ":t1:1#13" A ":t:99#8";
    server.retrieved = A ":5-12";
    assert_int_equal(probe(answer()), VIEW_OK);
    assert_string_equal(facts.executed, A ":1-9," B ":1-2");
    assert_string_equal(facts.binlog, A ":1-9," B ":1-6," B ":t1:1");
    assert_string_equal(facts.channels[0].received, A ":1-12," B ":1-2");
    server.owned = B ":6";
    assert_int_equal(probe(answer()), VIEW_FAILED);
}

static void test_parts_that_a_server_may_lack(void **state)
{
    (void)state;
    assert_int_equal(probe(failed(answer(), 1305)), VIEW_OK);
    assert_true(facts.mysql.lacks_guards && !facts.events.known);
    server.is_new = true;
    assert_int_equal(probe(failed(answer(), 1049)), VIEW_OK);
    assert_true(facts.identity[0] == '\0' && !facts.mysql.lacks_guards);
    assert_int_equal(probe(failed(answer(), 1142)), VIEW_FAILED); /* It may be enrolled, and the account cannot see. */
    answer()->sets_n--;
    assert_int_equal(probe(failed(&result, 1146)), VIEW_FAILED);
}

static void test_procedures_of_an_older_release_are_replaced(void **state)
{
    (void)state;
    answer();
    add_set(2, "reign_epochs|procedures_missing||0");
    assert_int_equal(probe(&result), VIEW_OK);
    assert_true(facts.mysql.lacks_guards);
    answer();
    add_set(3, "reign_epochs|procedures_version|procedures_missing||2|0"); /* It lacks events_keys. */
    assert_int_equal(probe(&result), VIEW_OK);
    assert_true(facts.mysql.lacks_guards);
    answer();
    add_set(3, "reign_epochs|procedures_version|procedures_missing||3|0");
    assert_int_equal(probe(&result), VIEW_OK);
    assert_false(facts.mysql.lacks_guards);
}

static void test_killed_applier_is_broken_only_with_a_backlog(void **state)
{
    (void)state;
    server.applier = "No";
    server.applier_errno = 1756;
    assert_int_equal(probe(answer()), VIEW_OK);
    assert_int_equal(facts.channels[0].sql_errno, 0);
    server.retrieved = A ":5-10";
    assert_int_equal(probe(answer()), VIEW_OK);
    assert_int_equal(facts.channels[0].sql_errno, 1756);
    server.retrieved = A ":5-9";
    server.applier_errno = 1062;
    assert_int_equal(probe(answer()), VIEW_OK);
    assert_int_equal(facts.channels[0].sql_errno, 1062);
}

static void test_versions(void **state)
{
    static const char *const refused[] = {"5.7.44-log", "8.0.18", "10.11.19-MariaDB", "x"};

    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(refused); i++) {
        server.version = refused[i];
        assert_int_equal(probe(answer()), VIEW_UNSUPPORTED);
    }
    server.version = "26.7.0";
    assert_int_equal(probe(answer()), VIEW_OK);
    assert_true(facts.untested);
}

/* --- verbs --- */

/* Adds the next request to the transcript, without the probe at its end. */
static enum verb_next step(const struct db_result *r)
{
    enum verb_next next = verb_next(&run, r);
    const char *end = strstr(run.sql, PROBE_VERSION);

    if (next == VERB_END) text_addf(&transcript, "-- ends: %s\n", run.outcome.error);
    else if (end != NULL) text_addf(&transcript, "%.*s", (int)(end - run.sql), run.sql);
    else text_addf(&transcript, "%s\n", run.sql);
    return next;
}

static void begin(enum verb_kind kind)
{
    struct verb verb = {.kind = kind, .token = 10, .term = 1, .epoch = 2, .identity = "id-db2", .target = A ":1-9",
                        .source_host = "db3", .source_port = 3306, .k = 1, .is_acker = true, .started_s = 1000,
                        .keeps_former = true, .cluster_name = "shop", .master_name = "db2", .deadline_ms = 3000};

    text_addf(&transcript, "\n-- %s\n", verb_name(kind));
    verb_begin(&run, &verb, FLAVOUR_MYSQL, "repl", "pass'word");
    run.locked = true;
    assert_int_equal(step(NULL), VERB_SEND);
}

static void perform(enum verb_kind kind)
{
    begin(kind);
    assert_int_not_equal(step(answer()), VERB_END);
}

/* Up to the answer that says how many clients are left beside the waiting commits. */
static enum verb_next close_with(int clients_n)
{
    server.is_master = server.is_open = true; /* Its super_read_only reads as on, as it does while the SET waits. */
    server.waiting = 1;
    perform(VERB_CLOSE);
    answer();
    add_set(1, "barred_by|17");
    assert_int_equal(step(&result), VERB_SEND);
    answer();
    add_set(3, "File|Position|Binlog_Do_DB|binlog.000003|4711|");
    add_set(3, "was_closed|sessions_left|clients_left|0|2|%d", clients_n);
    return step(&result);
}

static void test_close_acknowledges_only_without_clients(void **state)
{
    (void)state;
    assert_int_equal(close_with(1), VERB_WAIT);
    server.x_sessions = 1;
    assert_int_equal(close_with(0), VERB_WAIT);
    server.x_sessions = 0;
    assert_int_equal(close_with(0), VERB_SEND);
    assert_string_equal(run.sql, "ACKNOWLEDGE 1\nbinlog.000003\n4711\nrepl\npass'word");
    assert_true(run.secret);
    assert_int_equal(step(failed(&(struct db_result){0}, 1045)), VERB_END);
    assert_non_null(strstr(run.outcome.error, "SIGKILL"));
}

static void test_procedures_are_installed_once(void **state)
{
    (void)state;
    perform(VERB_PROMOTE);
    assert_int_equal(step(failed(&(struct db_result){0}, 1305)), VERB_SEND);
    assert_non_null(strstr(run.sql, "CREATE PROCEDURE regent.guard_1"));
    assert_int_equal(step(answer()), VERB_SEND);
    assert_non_null(strstr(run.sql, "STOP REPLICA"));
    assert_int_equal(step(failed(&(struct db_result){0}, 1305)), VERB_END);
    assert_non_null(strstr(run.outcome.error, "missing again"));

    begin(VERB_TUNE);
    run.verb.token = 9;
    assert_int_equal(step(failed(answer(), 1305)), VERB_END);
    assert_true(run.outcome.stale);
    begin(VERB_CLOSE); /* The longest probe. */
    assert_int_equal(step(failed(answer(), 1305)), VERB_SEND);
    assert_int_equal(step(failed(&(struct db_result){0}, 1242)), VERB_END);
    assert_non_null(strstr(run.outcome.error, "after its deadline"));
}

static void test_relay_log_is_never_dropped(void **state)
{
    (void)state;
    server.retrieved = A ":5-12";
    server.applier = "No";
    perform(VERB_FOLLOW);
    assert_non_null(strstr(run.sql, "START REPLICA SQL_THREAD"));
    assert_int_equal(step(answer()), VERB_END);
    assert_null(strstr(transcript_room, "CHANGE"));
    perform(VERB_SALVAGE);
    assert_int_equal(step(answer()), VERB_END);
    assert_true(run.outcome.stuck && run.outcome.state == VERB_STATE_FAILED);
}

static void test_failed_load_of_foreign_keys_does_not_count(void **state)
{
    (void)state;
    server.is_restarted = true;
    server.applier = "No";
    perform(VERB_FOLLOW);
    assert_int_equal(step(&(struct db_result){.status = DB_ERROR, .code = 1317}), VERB_END);
    assert_int_equal(run.cascades_started_s, 0);
    assert_null(strstr(transcript_room, "START"));
    perform(VERB_FOLLOW);
    assert_int_equal(step(answer()), VERB_SEND);
    assert_int_equal(step(&(struct db_result){.status = DB_ERROR, .code = 1317}), VERB_END); /* A later request. */
    assert_int_equal(run.cascades_started_s, 1000);
}

/* A10. Workers may have left whole transactions before the tear. */
static void test_torn_relay_log_is_kept_until_it_is_executed(void **state)
{
    (void)state;
    server.is_restarted = true;
    server.retrieved = A ":5-12";
    server.applier = "No";
    server.applier_errno = 13121;
    perform(VERB_FOLLOW);
    assert_non_null(strstr(run.sql, CASCADES_LOAD_SQL));
    assert_null(strstr(transcript_room, "START"));
    assert_int_equal(step(answer()), VERB_SEND);
    assert_int_equal(step(answer()), VERB_SEND);
    assert_non_null(strstr(run.sql, "replica_parallel_workers"));
    assert_int_equal(step(answer()), VERB_WAIT);
    assert_int_equal(step(answer()), VERB_END);
    assert_non_null(strstr(run.outcome.error, "damaged"));
    assert_null(strstr(transcript_room, "CHANGE"));
    server.retrieved = A ":5-9";
    server.applier = "Yes";
    perform(VERB_FOLLOW);
    const char *rest = strstr(run.sql, "STOP REPLICA FOR CHANNEL");
    assert_true(rest != NULL && strstr(rest, "CHANGE") != NULL);
}

/* Its source is gone, so the rest of a transaction would never come. */
static void test_dropped_channel_does_not_wait_for_half_a_transaction(void **state)
{
    (void)state;
    server.receiver = "Connecting";
    server.retrieved = A ":5-12";
    begin(VERB_CLEAR);
    run.verb.may_refetch = true;
    assert_int_equal(step(answer()), VERB_SEND);
    const char *rest = strstr(run.sql, "STOP REPLICA IO_THREAD");
    assert_non_null(rest);
    rest = strstr(rest, "CALL regent.end_half_2(");
    assert_non_null(rest);
    assert_non_null(strstr(rest, "STOP REPLICA FOR CHANNEL"));
}

static void test_link_beside_another_channel_gets_one_worker(void **state)
{
    (void)state;
    for (int others_n = 0; others_n < 2; others_n++) {
        server.is_master = others_n == 0;
        begin(VERB_LINK);
        (void)TEXT_COPY(run.verb.link, VIEW_LINK "a-b");
        assert_int_equal(step(answer()), VERB_SEND);
        const char *start = strstr(run.sql, "START REPLICA FOR CHANNEL 'regent-a-b'");
        assert_non_null(start);
        assert_int_equal(strstr(run.sql, "= IF(@parallel > 0, 1, 0);\nSTART") != NULL, others_n);
        assert_int_equal(strstr(start, "= @parallel;") != NULL, others_n);
    }
}

static void test_failed_start_restores_the_workers_and_keeps_its_error(void **state)
{
    (void)state;
    for (int is_refused = 0; is_refused < 2; is_refused++) {
        begin(VERB_LINK);
        (void)TEXT_COPY(run.verb.link, VIEW_LINK "a-b");
        assert_int_equal(step(answer()), VERB_SEND);
        result = (struct db_result){.error = "no start"};
        assert_int_equal(step(failed(&result, 1872)), VERB_SEND);
        assert_ptr_equal(strstr(run.sql, "CALL regent.guard_1("), run.sql);
        assert_non_null(strstr(run.sql, "= @parallel;"));
        assert_null(strstr(run.sql, "START"));
        result = (struct db_result){0};
        assert_int_equal(step(is_refused ? failed(&result, 1232) : &result), VERB_END);
        assert_string_equal(run.outcome.error, "error 1872: no start");
    }
}

/* This server's count stays 1. */
static void test_count_must_show(void **state)
{
    (void)state;
    server.is_master = true;
    begin(VERB_COUNT);
    run.verb.k = 2;
    assert_int_equal(step(answer()), VERB_SEND);
    assert_non_null(strstr(run.sql, "_count = 2;"));
    assert_int_equal(step(answer()), VERB_END);
    assert_non_null(strstr(run.outcome.error, "the count does not show"));
    begin(VERB_REIGN_ROW);
    run.verb.k = 2;
    assert_int_equal(step(answer()), VERB_END);
    assert_non_null(strstr(run.outcome.error, "set to wait for 1"));
}

static void test_enrolment_refuses_before_it_writes(void **state)
{
    static const char *const cases[][2] = {
        {"enrol_missing", "lacks"}, {"boots_acker", "RESET PERSIST"}, {"boots_open", "starts writable"},
        {"enrol_groups", "Group Replication"}};

    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        perform(VERB_ENROL);
        add_set(2, "enrol_account|%s|control|1", cases[i][0]);
        assert_int_equal(step(&result), VERB_END);
        assert_non_null(strstr(run.outcome.error, cases[i][1]));
    }
    assert_null(strstr(transcript_room, "CREATE"));
}

static void compare(const char *name)
{
    char path[128], *golden = NULL;
    size_t size = 0;

    (void)snprintf(path, sizeof(path), "tests/golden/mysql_%s.txt", name);
    assert_false(transcript.cut);
    if (getenv("GOLDEN") != NULL) {
        assert_int_equal(file_write_atomic(path, transcript_room, transcript.len, 0644, NULL), 0);
    }
    assert_int_equal(file_read(path, sizeof(transcript_room), &golden, &size, NULL), 0);
    bool is_same = text_equal(golden, transcript_room);
    free(golden);
    if (!is_same) fail_msg("%s differs: GOLDEN=write accepts the new text, and git diff shows it", path);
}

/* A procedure whose text changes after a release needs a new number in its name. */
static void test_golden_enrolment(void **state)
{
    (void)state;
    server.is_new = true;
    probe_write_binlog(FLAVOUR_MYSQL, &transcript);
    perform(VERB_ENROL);
    add_set(1, "enrol_account|control");
    assert_int_equal(step(&result), VERB_SEND);
    assert_int_equal(step(&result), VERB_SEND);
    compare("enrolment");
}

static void park_two_events(void)
{
    begin(VERB_FREEZE);
    answer();
    add_set(4, "events_known|events_on|events_off_set|event_scheduler|1|2||ON");
    assert_int_equal(step(&result), VERB_SEND);
    add_set(1, "alter_event|ALTER ...");
    assert_int_equal(step(&result), VERB_SEND);
    assert_int_equal(step(failed(&(struct db_result){0}, 1227)), VERB_SEND);
    assert_non_null(strstr(run.sql, "LIMIT 1, 1")); /* An event that may not be altered does not end the verb. */
}

static void test_golden_versions(void **state)
{
    static const struct {
        const char *version, *source, *replica;
    } all[] = {{"8.0.19", "master", "slave"}, {"8.0.22", "master", "slave"}, {"8.0.33", "master", "slave"},
               {"8.4.2", "source", "replica"}, {"9.7.4", "source", "replica"}};

    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        reset(state);
        server.version = all[i].version;
        server.source = all[i].source;
        server.replica = all[i].replica;
        server.has_old_columns = i == 0;
        server.receiver = "Connecting";
        perform(VERB_REVOKE);
        server.receiver = "No";
        perform(VERB_FOLLOW);
        perform(VERB_PROMOTE);
        server.applier = "No";
        perform(VERB_CLEAR);
        server.is_master = true;
        perform(VERB_REIGN_ROW);
        perform(VERB_OPEN);
        perform(VERB_TUNE);
        park_two_events();
        (void)close_with(0);
        compare(server.version);
    }
}

static void test_a_verb_searches_when_a_plugin_is_gone(void **state)
{
    struct verb verb = {.kind = VERB_REVOKE, .deadline_ms = 1000, .plugins = {.are_loaded = true, .has_slave = true}};

    (void)state;
    verb_begin(&run, &verb, FLAVOUR_MYSQL, "", "");
    assert_int_equal(verb_next(&run, NULL), VERB_SEND);
    assert_non_null(strstr(run.sql, "@@GLOBAL.rpl_semi_sync_source_enabled"));
    assert_non_null(strstr(run.sql, "@@GLOBAL.rpl_semi_sync_slave_enabled"));
    assert_int_equal(verb_next(&run, failed(answer(), 1193)), VERB_SEND);
    assert_null(strstr(run.sql, "@@GLOBAL.rpl_semi_sync"));
    assert_int_equal(verb_next(&run, failed(answer(), 1193)), VERB_END);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_positions, reset),
        cmocka_unit_test_setup(test_parts_that_a_server_may_lack, reset),
        cmocka_unit_test_setup(test_procedures_of_an_older_release_are_replaced, reset),
        cmocka_unit_test_setup(test_killed_applier_is_broken_only_with_a_backlog, reset),
        cmocka_unit_test_setup(test_versions, reset),
        cmocka_unit_test_setup(test_close_acknowledges_only_without_clients, reset),
        cmocka_unit_test_setup(test_procedures_are_installed_once, reset),
        cmocka_unit_test_setup(test_relay_log_is_never_dropped, reset),
        cmocka_unit_test_setup(test_failed_load_of_foreign_keys_does_not_count, reset),
        cmocka_unit_test_setup(test_torn_relay_log_is_kept_until_it_is_executed, reset),
        cmocka_unit_test_setup(test_dropped_channel_does_not_wait_for_half_a_transaction, reset),
        cmocka_unit_test_setup(test_link_beside_another_channel_gets_one_worker, reset),
        cmocka_unit_test_setup(test_failed_start_restores_the_workers_and_keeps_its_error, reset),
        cmocka_unit_test_setup(test_count_must_show, reset),
        cmocka_unit_test_setup(test_a_verb_searches_when_a_plugin_is_gone, reset),
        cmocka_unit_test_setup(test_enrolment_refuses_before_it_writes, reset),
        cmocka_unit_test_setup(test_golden_enrolment, reset),
        cmocka_unit_test_setup(test_golden_versions, reset),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
