/* The time that a backlog needs (plan/evidence/backlog.c), from made-up probes twice a second. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lib/base/text.h"
#include "plan/backlog.h"

static struct backlog_meter meter;
static struct view_facts was, is;
static struct view_channel *const channel = &is.channels[0];
static const struct view_backlog *const backlog = &is.backlog;
static struct mono now;
static unsigned received, executed, bytes_each;
static enum fsm_flavour flavour;

static void write_position(char to[FSM_GTID_SIZE], unsigned n)
{
    struct text t = text_on(to, FSM_GTID_SIZE);
    text_addf(&t, "%s%u", flavour == FLAVOUR_MARIADB ? "0-1-" : "aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa:1-", n);
}

/* Before each probe so many transactions arrive, and so many are executed. */
static void probe(unsigned probes_n, unsigned arrived_n, unsigned executed_n)
{
    while (probes_n-- > 0) {
        now = mono_add_ms(now, 500);
        channel->source_log_pos += (uint64_t)arrived_n * bytes_each;
        write_position(channel->received, received += arrived_n);
        write_position(is.executed, executed += executed_n);
        backlog_note(&meter, flavour, &was, &is, now);
        was = is;
    }
}

static int setup(void **state)
{
    (void)state;
    meter = (struct backlog_meter){0};
    was = (struct view_facts){0};
    is = (struct view_facts){.channels_n = 1, .channels[0] = {.applier = true, .source_log = "bin.1"}};
    now.us = 1000000;
    received = executed = bytes_each = 1000;
    probe(1, 0, 0);
    return 0;
}

#define ASSERT_ABOUT(ms)                                                                                              \
    do {                                                                                                              \
        assert_in_range(backlog->least_ms, (ms) * 9 / 10, (ms) * 11 / 10);                                            \
        assert_in_range(backlog->most_ms, (ms) * 9 / 10, (ms) * 11 / 10);                                             \
    } while (0)

static void backlog_grows_and_drains(void **state)
{
    (void)state;
    probe(100, 300, 100); /* More than there are marks. */
    ASSERT_ABOUT(100000);
    probe(40, 0, 400); /* It is faster without the load. */
    ASSERT_ABOUT(5000);
    probe(10, 0, 400);
    assert_int_equal(backlog->most_ms, 0);
}

static void keeping_up_gives_only_an_upper_bound(void **state)
{
    (void)state;
    probe(10, 100, 100);
    channel->applier = false;
    probe(20, 100, 0);
    assert_int_equal(backlog->basis, BASIS_UNMEASURED);
    assert_int_equal(backlog->least_ms, 0);
    assert_in_range(backlog->most_ms, 9900, 10100);
    assert_int_equal(backlog->age_ms, 9500);
    channel->applier = true;
    probe(1, 0, 1); /* It has run for a part of this time. */
    probe(1, 0, 400);
    ASSERT_ABOUT(2000);
}

static void time_behind_a_lock_is_no_speed(void **state)
{
    (void)state;
    probe(60, 100, 0);
    assert_int_equal(backlog->basis, BASIS_STALLED);
    assert_int_equal(backlog->most_ms, VIEW_UNBOUNDED_MS);
    probe(2, 0, 500);
    ASSERT_ABOUT(5000);
}

static void long_transactions_are_measured_when_they_recur(void **state)
{
    (void)state;
    probe(1, 12, 0);
    for (unsigned i = 0; i < 2; i++) {
        probe(5, 0, 0);
        probe(1, 0, 1);
    }
    probe(4, 0, 0);
    ASSERT_ABOUT(30000);
    probe(10, 0, 0);
    assert_int_equal(backlog->basis, BASIS_STALLED);
}

static void one_large_transaction_is_not_taken_for_a_small_one(void **state)
{
    (void)state;
    probe(1, 1, 0);
    assert_int_equal(backlog->most_ms, 0);
    probe(10, 200, 100);
    bytes_each = 50000000;
    probe(1, 1, 100);
    assert_true(backlog->most_ms > 10 * backlog->least_ms);
}

static void hiccup_and_old_speed_are_forgotten(void **state)
{
    (void)state;
    probe(1, 1000, 900);
    probe(1, 1000, 1);
    probe(1, 1000, 1900);
    assert_in_range(backlog->most_ms, 1, 200);
    probe(1, 0, 199);
    probe(1200, 0, 0);
    probe(1, 1000, 0);
    assert_int_equal(backlog->most_ms, VIEW_UNBOUNDED_MS);
}

static void new_manager_new_file_and_restart(void **state)
{
    (void)state;
    meter = (struct backlog_meter){0};
    probe(1, 2000, 0);
    assert_int_equal(backlog->most_ms, VIEW_UNBOUNDED_MS);
    probe(1, 100, 100);
    ASSERT_ABOUT(10000);
    (void)TEXT_COPY(channel->source_log, "bin.2");
    channel->source_log_pos = 0;
    for (unsigned i = 0; i < 40; i++) {
        probe(1, 100, 100);
        ASSERT_ABOUT(10000);
    }
    is.started_s++;
    probe(1, 90000, 90000); /* It was rebuilt. */
    ASSERT_ABOUT(10000);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, setup)
    const struct CMUnitTest tests[] = {
        TEST(backlog_grows_and_drains),
        TEST(keeping_up_gives_only_an_upper_bound),
        TEST(time_behind_a_lock_is_no_speed),
        TEST(long_transactions_are_measured_when_they_recur),
        TEST(one_large_transaction_is_not_taken_for_a_small_one),
        TEST(hiccup_and_old_speed_are_forgotten),
        TEST(new_manager_new_file_and_restart),
    };
    flavour = FLAVOUR_MARIADB;
    int failed_n = cmocka_run_group_tests_name("mariadb", tests, NULL, NULL);
    flavour = FLAVOUR_MYSQL;
    return failed_n + cmocka_run_group_tests_name("mysql", tests, NULL, NULL);
}
