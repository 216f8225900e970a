/* What status says beside "lossless now", and how it names an outside acker and offline_mode. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "manager/ops/seen.h"
#include "mysql/probe.h"
#include "tests/unit/handmade.h"

static struct handmade *h;
static char said[REPORT_TEXT_SIZE];

static int setup(void **state)
{
    (void)state;
    h = handmade_new();
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    free(h);
    return 0;
}

static enum report_state read_state(void)
{
    struct report_cluster c = handmade_report(h);
    struct text text = TEXT_ON(said);
    return report_cluster_state(&c, &text);
}

static size_t read_caveats(void)
{
    struct report_cluster c = handmade_report(h);
    struct text text = TEXT_ON(said);
    json_t *lines = report_caveats(&c);
    size_t n = json_array_size(lines);
    for (size_t i = 0; i < n; i++) text_add(&text, json_string_value(json_array_get(lines, i)));
    json_decref(lines);
    return n;
}

static void add_reader(const char *user, const char *address)
{
    struct view_reader *reader = &h->view.readers.list[h->view.readers.n++];
    reader->session = h->view.readers.n;
    (void)TEXT_COPY(reader->user, user);
    (void)TEXT_COPY(reader->address, address);
}

static void attach_stranger(void)
{
    for (uint8_t i = 1; i < h->state.clusters[0].servers_n; i++) {
        HANDMADE_FACTS(h, i, (void)TEXT_COPY(f->channels[0].user, "repl"));
        add_reader("repl", "127.0.0.1:4000");
    }
    HANDMADE_FACTS(h, 0, f->source_clients = 2);
    h->state.clusters[0].reigns[0].lossless = false;
}

static void stranger_is_told_apart_by_host_or_account(void **state)
{
    (void)state;
    attach_stranger();
    add_reader("repl", "127.0.0.10:5000");
    add_reader("reports", "127.0.0.1:5001");
    assert_int_equal(read_state(), REPORT_DEGRADED);
    assert_non_null(strstr(said, "commits: repl@127.0.0.10:5000 (session 4) or reports@127.0.0.1:5001 (session 5). "));
    for (int i = 0; i < 4; i++) add_reader("archive", "host:1");
    (void)read_state();
    assert_non_null(strstr(said, "(session 7) or one of 2 more. "));
}

static void unseen_stranger_is_reported_with_the_grant(void **state)
{
    (void)state;
    attach_stranger();
    h->view.readers = (struct view_readers){.denied = true};
    (void)read_state();
    assert_non_null(strstr(said, "without PROCESS"));
}

static void member_that_acknowledges_is_no_stranger(void **state)
{
    (void)state;
    attach_stranger();
    HANDMADE_FACTS(h, 2, f->replica_on = true);
    (void)read_state();
    assert_null(strstr(said, "outside"));
}

/* As just after the enrolment, which restarts the receiver of the backup master. */
static void acker_that_mysql_counts_twice_is_no_stranger(void **state)
{
    (void)state;
    attach_stranger();
    h->state.clusters[0].flavour = FLAVOUR_MYSQL;
    struct view_facts *master = &h->view.managers[h->view.self].servers[0].facts;
    struct seen seen;
    char buffer[REPORT_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);
    seen_fill(&h->world, &h->state.clusters[0], &seen);
    master->mysql.clients_ms = 2000;
    assert_false(report_stranger(&seen.report, &text));
    master->mysql.clients_ms = 3000;
    assert_true(report_stranger(&seen.report, &text));
}

static void each_missing_grant_has_its_line(void **state)
{
    (void)state;
    assert_int_equal(read_caveats(), 0);
    HANDMADE_FACTS(h, 1, f->unlogged.denied = f->binlog_on = true);
    assert_int_equal(read_caveats(), 1);
    assert_non_null(strstr(said, "not known of db2: whether binlog_do_db"));
    h->view.readers.denied = true;
    HANDMADE_FACTS(h, 0, f->events.known = false);
    assert_int_equal(read_caveats(), 3);
    assert_non_null(strstr(said, "GRANT PROCESS"));
    assert_non_null(strstr(said, "GRANT SELECT ON mysql.event"));
}

static void offline_master_takes_no_writes(void **state)
{
    (void)state;
    static const struct db_result refusal = {.status = DB_ERROR, .code = 3032};
    HANDMADE_FACTS(h, 0, f->mysql.is_offline = true);
    assert_int_equal(read_state(), REPORT_NO_MASTER);
    HANDMADE_FACTS(h, 0, f->mysql.is_offline = false);
    for (uint8_t m = 0; m < 3; m++) {
        struct view_observation *o = &h->view.managers[m].servers[0];
        struct text error = TEXT_ON(o->error);
        o->outcome = probe_failure(&refusal, &error);
        probe_note_refusal(&refusal, o);
    }
    diagnose(&h->state.clusters[0], &h->view, &h->diagnosis);
    assert_false(h->diagnosis.acts);
    assert_int_equal(read_state(), REPORT_NO_MASTER);
    assert_non_null(strstr(said, "SET GLOBAL offline_mode = OFF"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(stranger_is_told_apart_by_host_or_account, setup, teardown),
        cmocka_unit_test_setup_teardown(unseen_stranger_is_reported_with_the_grant, setup, teardown),
        cmocka_unit_test_setup_teardown(member_that_acknowledges_is_no_stranger, setup, teardown),
        cmocka_unit_test_setup_teardown(acker_that_mysql_counts_twice_is_no_stranger, setup, teardown),
        cmocka_unit_test_setup_teardown(each_missing_grant_has_its_line, setup, teardown),
        cmocka_unit_test_setup_teardown(offline_master_takes_no_writes, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
