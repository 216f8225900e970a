/* A replica that an operator has stopped stays stopped (plan/stopped.c), and a slow one is waited for. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "plan_world.h"

enum { DB1, DB2, DB3, DB4 };

static struct world *w;

static int teardown(void **state)
{
    (void)state;
    return world_end_clean(w);
}

static void write_and_kill_master(void)
{
    world_write(&w->servers[DB1], 1);
    world_run(w, 100);
    w->servers[DB1].alive = false;
    w->servers[DB1].down_at = w->now;
}

static void assert_reported(uint8_t server, const char *expected)
{
    char buffer[FSM_TEXT_SIZE * 2];
    struct text t = TEXT_ON(buffer);
    plan_report_stopped(w->state, 0, w->view, server, &t);
    if (strstr(buffer, expected) == NULL) fail_msg("expected \"%s\" in \"%s\"", expected, buffer);
}

static void assert_one_failover(void)
{
    unsigned n = 0;
    for (unsigned i = 0; i < FSM_PLANS_MAX; i++) n += w->state->plans[i].kind == PLAN_FAILOVER;
    assert_int_equal(n, 1);
    assert_int_equal(world_cluster(w)->master, DB2);
    assert_false(w->servers[DB2].read_only);
}

static void stop_and_fail_over(bool receives, bool applies)
{
    w = world_begin(4, DURABILITY_LOSSLESS);
    struct world_server *s = &w->servers[DB3];
    uint64_t executed = s->executed, token = s->token;
    s->receiving = receives;
    s->applier = applies;
    write_and_kill_master();
    world_run(w, 10000);
    world_lead(w, 1);
    world_run(w, 30000);
    assert_one_failover();
    assert_int_equal(s->executed, executed);
    assert_int_equal(s->token, token);
    assert_reported(DB3, "stopped by hand");
    s->receiving = s->applier = true;
    world_run(w, 5000);
    assert_int_equal(s->source, DB2);
    assert_int_equal(s->executed, w->servers[DB2].executed);
}

static void both_threads_stay_stopped(void **state)
{
    (void)state;
    stop_and_fail_over(false, false);
}

static void an_applier_stays_stopped(void **state)
{
    (void)state;
    stop_and_fail_over(true, false);
}

static void a_receiver_stays_stopped(void **state)
{
    (void)state;
    stop_and_fail_over(false, true);
}

static void the_only_possible_acker_is_named(void **state)
{
    (void)state;
    w = world_begin(3, DURABILITY_LOSSLESS);
    w->servers[DB3].receiving = w->servers[DB3].applier = false;
    world_run(w, 1000);
    assert_reported(DB3, "only possible acker of the successor db2");
    write_and_kill_master();
    world_run(w, 30000);
    assert_true(w->servers[DB2].read_only && !w->servers[DB3].applier);
    assert_reported(DB3, "START SLAVE");
    w->servers[DB3].receiving = w->servers[DB3].applier = true;
    world_run(w, 10000);
    assert_one_failover();
}

static void a_stopped_acker_is_replaced(void **state)
{
    (void)state;
    w = world_begin(3, DURABILITY_LOSSLESS);
    w->state->version = 2;
    w->state->version_since = w->state->index;
    w->servers[DB2].applier = false;
    world_run(w, 3000);
    assert_int_equal(fsm_reign_current(world_cluster(w))->ackers, FSM_BIT(DB3));
    assert_false(w->servers[DB2].applier);
}

/* db2 finishes the statement after a minute, its acker a minute later. */
static void one_plan_waits_for_a_long_statement(void **state)
{
    (void)state;
    w = world_begin(3, DURABILITY_LOSSLESS);
    w->servers[DB2].slow_applier = w->servers[DB3].slow_applier = true;
    write_and_kill_master();
    for (uint8_t i = DB2; i <= DB3; i++) {
        world_run(w, 60000);
        const struct fsm_plan *plan = fsm_plan_running(w->state, 0);
        assert_non_null(plan);
        assert_int_equal(plan->step, i == DB2 ? STEP_APPLY : STEP_ESTABLISH);
        assert_non_null(strstr(w->update->why, world_name(w, i)));
        w->servers[i].slow_applier = false;
    }
    world_run(w, 10000);
    assert_one_failover();
}

int main(void)
{
#define T(name) cmocka_unit_test_teardown(name, teardown)
    const struct CMUnitTest tests[] = {
        T(both_threads_stay_stopped), T(an_applier_stays_stopped), T(a_receiver_stays_stopped),
        T(the_only_possible_acker_is_named), T(a_stopped_acker_is_replaced), T(one_plan_waits_for_a_long_statement),
    };
    return cmocka_run_group_tests_name("plan_stopped", tests, NULL, NULL);
}
