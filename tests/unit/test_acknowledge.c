/* An acknowledgement in the name of an acker: its text, and when the verb sends it (mysql/acknowledge.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "mysql/acknowledge.h"
#include "mysql/verb.h"
#include "probe_answer.h"

static void test_text(void **state)
{
    (void)state;
    struct acknowledge a = {.user = "repl", .password = "a\nb 'c", .log = "binlog.000007", .pos = 4000000000u}, b;
    char buffer[512];
    struct text t = TEXT_ON(buffer);
    acknowledge_write(&a, &t);
    assert_true(acknowledge_read(buffer, &b));
    assert_string_equal(b.user, a.user);
    assert_string_equal(b.password, a.password);
    assert_string_equal(b.log, a.log);
    assert_int_equal(b.pos, a.pos);
}

static void test_other_texts(void **state)
{
    (void)state;
    static const char *const texts[] = {"", "SELECT 1", "ACKNOWLEDGE", "ACKNOWLEDGE\nbinlog.1\n5",
                                        "ACKNOWLEDGE\nb\nx\nu\np", "ACKNOWLEDGE\nb\n4294967296\nu\np"};
    struct acknowledge a;
    for (size_t i = 0; i < ARRAY_LEN(texts); i++) assert_false(acknowledge_read(texts[i], &a));
}

static struct verb_run run;

/* The next thing that the verb wants, after the server said that so many wait, and so many were acknowledged. */
static enum verb_next ask(const char *waiting, const char *acked)
{
    static struct db_result answer;
    struct answer_server s = answer_replica();
    s.token = "100";
    s.term = "7";
    s.epoch = "2";
    s.waiting = waiting;
    s.yes_tx = acked;
    answer_make(&s, &answer);
    enum verb_next next = verb_next(&run, &answer);
    if (next != VERB_WAIT) return next;
    run.left_ms -= run.wait_ms;
    return verb_next(&run, NULL);
}

static void begin(void)
{
    struct verb v = {.kind = VERB_ACKNOWLEDGE, .token = 100, .term = 7, .epoch = 2, .deadline_ms = 1000,
                     .source_log = "binlog.000007", .source_log_pos = 345};
    (void)TEXT_COPY(v.identity, answer_replica().identity);
    verb_begin(&run, &v, FLAVOUR_MARIADB, "repl", "secret");
    run.locked = true;
    (void)verb_next(&run, NULL);
}

static void test_flowing(void **state)
{
    (void)state;
    begin();
    assert_int_equal(ask("0", "5"), VERB_END);
    assert_int_equal(run.outcome.state, VERB_STATE_DONE);
    begin();
    assert_int_equal(ask("3", "5"), VERB_SEND); /* It looks again. */
    assert_int_equal(ask("3", "6"), VERB_END);
    assert_false(run.outcome.was_needed);
    assert_int_equal(run.outcome.state, VERB_STATE_DONE);
}

static void test_told_once(void **state)
{
    (void)state;
    struct acknowledge a;
    begin();
    enum verb_next next = ask("3", "5");
    for (int i = 0; next == VERB_SEND && i < 20; i++) next = ask("3", "5");
    assert_int_equal(next, VERB_SEND_SECOND_SESSION);
    assert_true(run.secret && acknowledge_read(run.sql, &a));
    assert_string_equal(a.log, "binlog.000007");
    assert_int_equal(a.pos, 345);
    assert_int_equal(verb_next(&run, NULL), VERB_SEND);
    assert_false(run.secret);
    assert_int_equal(ask("0", "8"), VERB_END);
    assert_true(run.outcome.was_needed);
    assert_int_equal(run.outcome.state, VERB_STATE_DONE);
}

static void test_stays_once_when_the_master_counts_no_acker(void **state)
{
    (void)state;
    struct acknowledge a;
    unsigned sent_n = 0;
    begin();
    for (enum verb_next next = ask("3", "5"); next != VERB_END; next = ask("3", "5")) {
        if (next != VERB_SEND_SECOND_SESSION) continue;
        assert_true(acknowledge_read(run.sql, &a));
        assert_int_equal(a.stays, ++sent_n == 2);
        assert_int_equal(verb_next(&run, NULL), VERB_SEND);
    }
    assert_int_equal(sent_n, 2);
}

static void test_slow_answers_do_not_prolong_the_look(void **state)
{
    (void)state;
    begin();
    assert_int_equal(ask("3", "5"), VERB_SEND);
    run.left_ms -= 30;
    assert_int_equal(ask("3", "5"), VERB_SEND_SECOND_SESSION);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_text), cmocka_unit_test(test_other_texts), cmocka_unit_test(test_flowing),
        cmocka_unit_test(test_told_once), cmocka_unit_test(test_slow_answers_do_not_prolong_the_look),
        cmocka_unit_test(test_stays_once_when_the_master_counts_no_acker),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
