/* A switchover behind a proxy that holds new connections (plan/switchover/switchover_hold.c, plan/rules/traffic.c). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fsm/version.h"
#include "plan/traffic.h"
#include "plan_world.h"

enum { OLD, NEW, ACKER, SERVERS_N };

static struct world *w;
static const struct fsm_plan *plan;

static int teardown(void **state)
{
    (void)state;
    return world_end_clean(w);
}

static void begin(uint32_t version, enum view_proxies proxies)
{
    static struct verb_outcome outcomes[FSM_SERVERS_MAX];
    static struct fsm_command command;
    char said[2048];
    struct plan_input in;
    struct text t = TEXT_ON(said);
    w = world_begin(SERVERS_N, DURABILITY_LOSSLESS);
    w->state->version = version;
    w->state->version_since = w->state->index;
    w->proxies = proxies;
    world_run(w, 1000);
    world_input(w, &in, outcomes);
    assert_int_equal(plan_operator_switchover(&in, FSM_SERVER_NONE, 0, &command, &t), FSM_OK);
    assert_int_equal(world_propose(w, &command), FSM_OK);
    plan = fsm_plan_find(w->state, world_cluster(w)->plan);
}

static struct traffic_verdict judge(uint8_t server)
{
    const struct traffic_question q = {w->state, world_cluster(w), w->view, true, server, TRAFFIC_PRIMARY, -1};
    assert_false(traffic_judge(&q).drains); /* Other proxies would refuse their clients. */
    return traffic_judge_holding(&q);
}

/* Returns how long it took. */
static int64_t run_until(enum fsm_step step, bool drains)
{
    int64_t began = w->now;
    while (plan->step != step) {
        assert_true(w->now - began < 10000);
        assert_int_equal(judge(OLD).answer, TRAFFIC_YES);
        assert_int_equal(judge(OLD).drains, drains);
        assert_false(w->servers[NEW].read_only && judge(NEW).answer == TRAFFIC_YES && !judge(NEW).drains);
        world_tick(w);
    }
    return w->now - began;
}

static void the_freeze_waits_for_the_proxies(void **state)
{
    (void)state;
    begin(FSM_VERSION_HOLD, VIEW_PROXIES_SEND);
    (void)run_until(STEP_HOLD, false);
    world_run(w, 300);
    assert_false(w->servers[OLD].read_only);
    w->proxies = VIEW_PROXIES_HOLD;
    assert_in_range(run_until(STEP_FREEZE, true), 1, 200);
    (void)run_until(STEP_DONE, true);
    assert_int_equal(judge(OLD).answer, TRAFFIC_NO);
    assert_int_equal(judge(NEW).answer, TRAFFIC_YES);
}

static void an_outdated_reading_cuts_no_session_of_the_new_master(void **state)
{
    (void)state;
    begin(FSM_VERSION_HOLD, VIEW_PROXIES_HOLD);
    (void)run_until(STEP_HOLD, false);
    (void)run_until(STEP_REPOINT, true);
    for (uint8_t m = 0; m < WORLD_MANAGERS; m++) w->view->managers[m].servers[NEW].facts.read_only = true;
    assert_int_equal(judge(NEW).answer, TRAFFIC_YES);
}

static void a_lost_proxy_costs_two_seconds(void **state)
{
    (void)state;
    begin(FSM_VERSION_HOLD, VIEW_PROXIES_SEND);
    (void)run_until(STEP_HOLD, false);
    w->proxies = VIEW_PROXIES_NONE;
    assert_in_range(run_until(STEP_FREEZE, true), 2000, 2200);
}

static void nothing_is_held_without_a_proxy_or_in_a_released_format(void **state)
{
    begin(FSM_VERSION_HOLD, VIEW_PROXIES_NONE);
    (void)run_until(STEP_FREEZE, false);
    assert_int_equal(teardown(state), 0);
    begin(FSM_VERSION_HOLD - 1, VIEW_PROXIES_SEND);
    (void)run_until(STEP_FREEZE, false);
}

static void a_lost_candidate_ends_the_hold(void **state)
{
    (void)state;
    begin(FSM_VERSION_HOLD, VIEW_PROXIES_SEND);
    (void)run_until(STEP_HOLD, false);
    w->servers[NEW].alive = false;
    w->servers[NEW].down_at = w->now;
    (void)run_until(STEP_UNDO, true);
    assert_false(judge(OLD).drains);
}

static void a_master_that_lists_no_sessions_stays(void **state)
{
    (void)state;
    begin(FSM_VERSION_HOLD, VIEW_PROXIES_HOLD);
    w->fails_to_settle = true;
    world_run(w, 5000);
    assert_non_null(strstr(PHRASE_SHOWN(plan->reason), "db1 stays master. db1 did not list its sessions"));
    assert_false(judge(OLD).drains);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(the_freeze_waits_for_the_proxies, teardown),
        cmocka_unit_test_teardown(an_outdated_reading_cuts_no_session_of_the_new_master, teardown),
        cmocka_unit_test_teardown(a_lost_proxy_costs_two_seconds, teardown),
        cmocka_unit_test_teardown(nothing_is_held_without_a_proxy_or_in_a_released_format, teardown),
        cmocka_unit_test_teardown(a_lost_candidate_ends_the_hold, teardown),
        cmocka_unit_test_teardown(a_master_that_lists_no_sessions_stays, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
