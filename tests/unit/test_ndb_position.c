/* Where the link of an NDB channel begins in the log of its source. Real servers: tests/integ/test_ndb.py. */
#include <string.h>

#include "mysql/ndb/module.h"
#include "tests/unit/fsm_fixture.h"

/* --- the position --- */

/* Gives the source's answer to the first question, for a sink that has epoch 500 of the source and 60 of a new origin.
 * 'cells': own, needed, known, last, newest, by. */
static enum verb_next answer(struct verb_run *run, bool is_fetched, const char *const *cells, const char *handled)
{
    static const char *const names[] = {"own_0", "needed_1", "known_1", "last_1", "newest_1", "by_0"};
    static struct view_facts facts = {.ndb = {.applied_n = 3, .applied_ids = {21, 22, 11}, .applied = {400, 500, 60}}};
    struct db_result result = {.sets_n = 3, .sets = {{1, 6, names, cells, 0},
                                                     {1, 1, (const char *[]){"id_0"}, (const char *[]){"21"}, 0},
                                                     {1, 1, (const char *[]){"Status"}, &handled, 0}}};
    enum verb_next next;
    memset(run, 0, sizeof(*run));
    run->verb.route = (struct verb_route){
        .origins_n = 2, .source_id = 21, .due = 100, .logged_by = 600,
        .origins = {{"b", 2, {21, 22}, .is_carried = true},
                    {"a", 2, {11, 12}, .is_carried = true, .is_new = true, .is_fetched = is_fetched, .via = 1}}};
    struct script s = {.run = run, .facts = &facts, .result = &result, .sql = TEXT_ON(run->sql),
                       .error = TEXT_ON(run->outcome.error)};
    assert_int_equal(ndb_find_position(&s), VERB_SEND_TO_SOURCE);
    assert_non_null(strstr(run->sql, "epoch <= 500"));
    assert_non_null(strstr(run->sql, "IN (11, 12) AND orig_epoch > 60"));
    s.sql = TEXT_ON(run->sql);
    assert_true(ndb_takes_answer(&s, &next));
    return next;
}

static void the_link_begins_behind_an_epoch_that_the_sink_has(void **state)
{
    static const char logged[] = "latest_epoch=601, latest_handled_binlog_epoch=600";
    static const struct { bool is_fetched; const char *cells[6]; uint64_t start, until; } rows[] = {
        {false, {"500", "501", "300"}, 500, 0},                     /* What it lacks is still to come. */
        {false, {"500", NULL, NULL}, 500, 0},                       /* It lacks nothing. */
        {false, {"500", "500", "300"}, 300, 0},                     /* It lacks a part of its own last epoch. */
        {true, {"500", "501", "300", "550", "100"}, 300, 550},      /* Statements may lie in between. */
        {true, {"200", "301", "300", "550", "100"}, 200, 550},      /* The source's own updates lag more. */
        {true, {"500", "301", "300", "550", "99", "590"}, 300, 590}, /* The last epoch has no row. */
    };
    static struct verb_run run;
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        assert_int_equal(answer(&run, rows[i].is_fetched, rows[i].cells, logged), VERB_SEND_TO_SOURCE);
        assert_int_equal(run.ndb.start, rows[i].start);
        assert_int_equal(run.ndb.until, rows[i].until);
    }
    assert_int_equal(answer(&run, true, rows[3].cells, "latest_handled_binlog_epoch=599"), VERB_WAIT);
    assert_int_equal(answer(&run, true, (const char *[6]){"500", "301", NULL, "550", "100"}, logged), VERB_END);
    assert_string_equal(run.outcome.error, "its binary log does not reach back to epoch 0/60 of a");
    assert_int_equal(run.outcome.cause, PHRASE_log_too_short);
    assert_true(phrase_has(run.outcome.error, PHRASE_log_too_short)); /* For groups before version 3. */
    assert_int_equal(answer(&run, false, (const char *[6]){NULL}, logged), VERB_END);
    assert_string_equal(run.outcome.error, "its binary log does not reach back to epoch 0/500 of b");
}

static void no_link_begins_in_a_log_that_is_still_behind_the_sink(void **state)
{
    static const char *const behind[6] = {"480"};
    static struct verb_run run;
    (void)state;
    assert_int_equal(answer(&run, false, behind, "latest_epoch=601, latest_handled_binlog_epoch=480"), VERB_WAIT);
    assert_true(!run.ndb.is_found && run.wait_ms > 0);
    /* This SQL node had nothing to log in the later epochs. */
    assert_int_equal(answer(&run, false, behind, "latest_epoch=601, latest_handled_binlog_epoch=500"),
                     VERB_SEND_TO_SOURCE);
    /* A crash has taken the epochs of its cluster back. */
    assert_int_equal(answer(&run, false, behind, "latest_epoch=490, latest_handled_binlog_epoch=489"),
                     VERB_SEND_TO_SOURCE);
    assert_int_equal(run.ndb.start, 480);
}

/* --- statements --- */

/* Lets a link begin at offset 100, with servers whose logs have these events from there on, one byte each. "gap" is an
 * incident. A log that is NULL may not be read. Returns the offset at which the link begins; 0: it is refused. */
static uint64_t begin_between(struct verb_run *run, const char *const *source, const char *const *sink)
{
    static const char *const event[] = {"Event_type", "Server_id", "End_log_pos", "Info"};
    static const char *const names[] = {"File", "Binlog_Do_DB", "top_0", "begin_file", "begin_offset"};
    static const char *const place[] = {"b.000001", "", "5", "b.000001", "100"}, *const ends[] = {"101", "102", "103"};
    struct script s = {.run = run, .sql = TEXT_ON(run->sql), .error = TEXT_ON(run->outcome.error)};
    run->left_ms = 20000;
    run->verb.route.origins[run->verb.route.origins_n++] = (struct verb_origin){"a", 1, {11}, .is_carried = true};
    run->ndb.has[0] = run->ndb.start = 5;
    run->ndb.begin = (struct ndb_place){"b.000001", 100};
    run->ndb.overlap_end = (struct ndb_place){"b.000001", 103};
    for (enum verb_next next = ndb_take_step(&s, ndb_check_statements); next != VERB_END && next != VERB_WAIT;) {
        const char *const *log = next == VERB_SEND_TO_SOURCE ? source : sink;
        const char *cells[4 * ARRAY_LEN(ends)];
        struct db_result result = {.sets_n = 2, .sets = {{1, 5, names, place, 0}, {0, 4, event, cells, 0}}};
        for (size_t i = 0; log != NULL && i < ARRAY_LEN(ends) && log[i] != NULL; i++, result.sets[1].rows_n++) {
            const char *row[] = {text_equal(log[i], "gap") ? "Incident" : "Query", "11", ends[i], log[i]};
            memcpy(&cells[4 * i], row, sizeof(row));
        }
        if (log == NULL) result = (struct db_result){.status = DB_ERROR, .code = 1227};
        s.result = &result;
        s.sql = TEXT_ON(run->sql);
        assert_true(ndb_takes_answer(&s, &next));
    }
    return run->ndb.is_found ? run->ndb.begin.offset : 0;
}

static void a_link_begins_behind_the_statements_that_have_run(void **state)
{
    static const struct { const char *source[3], *sink[3]; uint64_t offset, going_back; } rows[] = {
        {{"BEGIN", "COMMIT"}, {"TRUNCATE t"}, 100, 100},
        {{"TRUNCATE t"}, {"BEGIN", "COMMIT"}, 100, 100},
        {{"use `d`; TRUNCATE t /* xid=4 */", "TRUNCATE t"}, {"TRUNCATE t"}, 101, 0},
        {{"drop table `d`.`t`", "CREATE t"}, {"DROP TABLE `t` /* generated by server */", "CREATE t"}, 102, 0},
        {{"TRUNCATE t"}, {"TRUNCATE u"}, 0, 0},
        {{"CREATE t"}, {"TRUNCATE u"}, 100, 100},
        {{"gap", "TRUNCATE t"}, {"TRUNCATE t"}, 100, 0}, /* No gap is skipped. */
        {{"ALTER USER u IDENTIFIED BY 'secret'"}, {"gap"}, 0, 0},
    };
    static struct verb_run run;
    (void)state;
    for (size_t i = 0; i < 2 * ARRAY_LEN(rows); i++) {
        run = (struct verb_run){.verb.route.is_new_sink = true, .ndb.rewinds = i % 2 != 0};
        uint64_t offset = begin_between(&run, rows[i / 2].source, rows[i / 2].sink);
        assert_int_equal(offset, run.ndb.rewinds ? rows[i / 2].going_back : rows[i / 2].offset);
        assert_true(phrase_has(run.outcome.error, PHRASE_would_repeat) == (offset == 0));
        assert_null(strstr(run.outcome.error, "secret"));
    }
    for (uint64_t n = 0; n <= 3; n++) {
        run = (struct verb_run){.ndb = {.is_decided = true, .decided_n = n}};
        assert_int_equal(begin_between(&run, rows[2].source, NULL), n <= 2 ? 100 + n : 0);
        run = (struct verb_run){.ndb = {.is_decided = true, .decided_n = n, .rewinds = true}};
        assert_int_equal(begin_between(&run, rows[2].source, NULL), n == 0 ? 100 : 0);
    }
    run = (struct verb_run){.ndb = {.detoured = 1, .merged = 1}};
    assert_int_equal(begin_between(&run, rows[2].source, NULL), 102);
    run = (struct verb_run){0};
    assert_int_equal(begin_between(&run, NULL, NULL), 0);
    assert_string_equal(run.outcome.error, NDB_NEEDS_GRANT);
}

/* --- an operator's number --- */

/* The row in which it is given, for epoch 5. */
struct decision {
    const char *source, *n, *is_used;
};

/* Lets a link to that SQL node of cluster a take one step of its verb, on a sink that has epoch 5 and that row. */
static void take_step(struct verb_run *run, uint32_t source_id, const struct decision *row, bool is_found)
{
    static const char *const names[] = {"decided_epoch_0", "decided_source_0", "decided_n_0", "decided_used_0"};
    static const struct view_facts facts = {.ndb = {.applied_n = 1, .applied_ids = {11}, .applied = {5}}};
    const char *const cells[] = {"5", row->source, row->n, row->is_used};
    const struct db_result result = {.sets_n = 1, .sets = {{1, 4, names, cells, 0}}};
    *run = (struct verb_run){.flavour = FLAVOUR_NDB, .left_ms = 20000, .repl_user = "r", .repl_password = "p",
                             .ndb = {.is_found = is_found, .has = {5}}};
    run->verb.kind = VERB_ROUTE;
    run->verb.route = (struct verb_route){.origins_n = 1, .source_id = source_id,
                                          .origins = {{"a", 2, {11, 12}, .is_carried = true}}};
    struct script s = {.dialect = flavour_ndb.dialect, .run = run, .facts = &facts, .result = &result,
                       .sql = TEXT_ON(run->sql), .error = TEXT_ON(run->outcome.error)};
    assert_int_equal(ndb_route(&s), is_found ? VERB_SEND : VERB_SEND_TO_SOURCE);
}

static void a_link_uses_up_the_number_before_it_starts(void **state)
{
    static const char used[] = "SET log_name = 'used' WHERE server_id = 4294967294";
    static struct verb_run run;
    (void)state;
    for (uint32_t id = 11; id <= 12; id++) { /* Through either SQL node more statements may run. */
        take_step(&run, id, &(struct decision){"11", "1", "0"}, true);
        assert_non_null(strstr(run.sql, used));
        assert_non_null(strstr(strstr(run.sql, used), "START REPLICA"));
        assert_non_null(strstr(run.sql, "log_name <> '' AS decided_used_0"));
    }
    take_step(&run, 11, &(struct decision){"31", "1", "0"}, true); /* It is meant for another channel. */
    assert_null(strstr(run.sql, used));
}

/* As begin_between(), on the sink of the last link. */
static uint64_t begin_with(uint32_t source_id, const struct decision *row, const char *const *sink)
{
    static const char *const source[3] = {"TRUNCATE t", "TRUNCATE u"};
    static struct verb_run run;
    take_step(&run, source_id, row, false);
    run.verb.route.origins_n = 0;
    return begin_between(&run, source, sink);
}

static void a_number_that_was_used_is_not_followed_again(void **state)
{
    static const char *const whole[3] = {"TRUNCATE t", "TRUNCATE u"}, *const with_gap[3] = {"gap"};
    const struct decision fresh = {"11", "1", "0"}, used = {"11", "1", "1"};
    (void)state;
    assert_int_equal(begin_with(11, &fresh, with_gap), 101);
    assert_int_equal(begin_with(11, &used, whole), 102); /* The first link has executed one more. */
    /* The gap hides what the operator has counted, although the sink is not new any more. */
    assert_int_equal(begin_with(11, &used, with_gap), 0);
    assert_int_equal(begin_with(12, &used, with_gap), 0);
    assert_int_equal(begin_with(11, &(struct decision){"31", "1", "1"}, with_gap), 100);
}

/* --- a skip that was set and not used --- */

static void assert_skips(const struct verb_run *run, const char *setting)
{
    const char *set = strstr(run->sql, setting);
    assert_non_null(set);
    assert_non_null(strstr(set, "START "));
    assert_null(strstr(set + strlen(setting), "skip_counter"));
}

static void only_the_passing_of_a_gap_starts_with_a_skip(void **state)
{
    static struct view_facts facts = {.channels_n = 1};
    static const struct db_result result;
    static struct verb_run run;
    (void)state;
    take_step(&run, 11, &(struct decision){"0", "0", "0"}, true);
    assert_skips(&run, "sql_replica_skip_counter = 0");

    run = (struct verb_run){.flavour = FLAVOUR_NDB, .verb = {.kind = VERB_UNROUTE, .route.drains = true}};
    struct script s = {.dialect = flavour_ndb.dialect, .run = &run, .facts = &facts, .result = &result,
                       .sql = TEXT_ON(run.sql), .error = TEXT_ON(run.outcome.error)};
    assert_int_equal(ndb_unroute(&s), VERB_SEND);
    assert_skips(&run, "sql_replica_skip_counter = 0");

    run = (struct verb_run){.flavour = FLAVOUR_NDB, .verb = {.kind = VERB_ROUTE, .route.act = ROUTE_PASS_GAP}};
    facts.channels[0].sql_errno = VIEW_LOST_EVENTS;
    s.sql = TEXT_ON(run.sql);
    assert_int_equal(ndb_route(&s), VERB_SEND);
    assert_skips(&run, "sql_replica_skip_counter = 1");
}

/* The question about the epochs is the longest. */
static void the_largest_ring_fits_into_a_request(void **state)
{
    static struct verb_run run = {.verb.route.origins_n = VERB_ORIGINS_MAX};
    static const struct view_facts facts;
    static const struct db_result result;
    struct script s = {.run = &run, .facts = &facts, .result = &result, .sql = TEXT_ON(run.sql)};
    (void)state;
    for (unsigned i = 0; i < VIEW_NDB_IDS_MAX; i++) {
        struct verb_origin *o = &run.verb.route.origins[1 + i % (VERB_ORIGINS_MAX - 1)];
        o->ids[o->ids_n++] = INT32_MAX;
        o->is_new = o->is_fetched = true;
        o->has = INT64_MAX;
    }
    assert_int_equal(ndb_find_position(&s), VERB_SEND_TO_SOURCE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_link_begins_behind_an_epoch_that_the_sink_has),
        cmocka_unit_test(no_link_begins_in_a_log_that_is_still_behind_the_sink),
        cmocka_unit_test(a_link_begins_behind_the_statements_that_have_run),
        cmocka_unit_test(a_link_uses_up_the_number_before_it_starts),
        cmocka_unit_test(a_number_that_was_used_is_not_followed_again),
        cmocka_unit_test(only_the_passing_of_a_gap_starts_with_a_skip),
        cmocka_unit_test(the_largest_ring_fits_into_a_request),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
