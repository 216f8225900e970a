/* A master that counts no acker though its only one is connected: when that acker is attached again. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "plan/rules/work.h"
#include "plan_world.h"

enum { DB1, DB2 };

static struct world *w;
static struct view_facts *master;

static int setup(void **state)
{
    (void)state;
    w = world_begin(2, DURABILITY_LOSSLESS);
    world_run(w, 10000);
    master = &w->view->managers[w->view->self].servers[DB1].facts;
    (void)TEXT_COPY(master->binlog, "0-1-1000");
    master->source_clients = 0;
    master->wait_sessions = 1;
    master->stalled_ms = 8000;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    return world_end_clean(w);
}

static bool begins(void)
{
    struct plan_input in;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    world_input(w, &in, outcomes);
    return stall_begin(&(struct work){.in = &in, .cluster = world_cluster(w), .update = w->update});
}

static void test_it_is_attached_again(void **state)
{
    (void)state;
    assert_true(begins());
    assert_int_equal(w->update->command.u.plan_begin.kind, PLAN_FOLLOW);
    assert_int_equal(w->update->command.u.plan_begin.acker, DB2);
}

static void test_other_plans_get_their_time(void **state)
{
    (void)state;
    master->stalled_ms--;
    assert_false(begins());
}

static void test_a_slow_acker_is_left_alone(void **state)
{
    (void)state;
    master->source_clients = 1;
    assert_false(begins());
}

static void test_nothing_is_acknowledged_after_a_reset_of_the_log(void **state)
{
    (void)state;
    (void)TEXT_COPY(master->binlog, "0-1-1");
    assert_false(begins());
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(test_it_is_attached_again),
        T(test_other_plans_get_their_time),
        T(test_a_slow_acker_is_left_alone),
        T(test_nothing_is_acknowledged_after_a_reset_of_the_log),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
