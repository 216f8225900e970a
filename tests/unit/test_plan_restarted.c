/* A restarted master is opened again in its epoch (plan/due/restarted.c, kind_reopen.c): when, and when not. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fsm/version.h"
#include "plan/restarted.h"
#include "plan_world.h"

enum { DB1, DB2, DB3 };

static struct world *w;
static struct fsm_cluster *c;

static void begin(uint8_t servers_n, enum fsm_durability durability)
{
    w = world_begin(servers_n, durability);
    w->state->version = 2;
    w->state->version_since = w->state->index;
    c = world_cluster(w);
}

static int teardown(void **state)
{
    (void)state;
    return world_end_clean(w);
}

static void restart(void)
{
    world_restart(&w->servers[DB1]);
    world_run(w, 3000);
}

static void lose(uint8_t server)
{
    w->servers[server].alive = false;
    w->servers[server].down_at = w->now;
}

static const struct fsm_plan *restart_until(enum fsm_step step)
{
    const struct fsm_plan *plan = NULL;
    world_restart(&w->servers[DB1]);
    for (int i = 0; i < 300 && (plan == NULL || plan->step != step); i++) {
        world_tick(w);
        plan = fsm_plan_find(w->state, c->plan);
    }
    assert_true(plan != NULL && plan->kind == PLAN_REOPEN && plan->step == step);
    return plan;
}

static void assert_reopened(bool is_lossless)
{
    assert_int_equal(c->epoch_used, 1);
    assert_false(w->servers[DB1].read_only);
    assert_int_equal(c->reigns[0].lossless, is_lossless);
    assert_int_equal(w->servers[DB1].source_enabled, is_lossless);
    assert_int_equal(c->reigns[0].started_s[DB1], w->servers[DB1].started);
}

static void assert_stays_closed(const char *why)
{
    char buffer[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(buffer);
    restarted_report(w->state, 0, w->view, &t);
    assert_non_null(strstr(buffer, why));
    assert_true(w->servers[DB1].read_only);
}

static void test_untried_acker_is_awaited(void **state)
{
    (void)state;
    begin(2, DURABILITY_PREFER_LOSSLESS);
    world_run(w, 5000);
    w->servers[DB2].is_untried = true;
    world_restart(&w->servers[DB1]);
    world_run(w, 400);
    assert_true(w->servers[DB1].read_only);
    w->servers[DB2].is_untried = false;
    world_run(w, 1000);
    assert_reopened(true);
}

static void test_third_restart_in_ten_minutes_is_a_failover(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    restart();
    w->now += 600000;
    restart();
    restart();
    assert_reopened(true);
    restart();
    assert_int_equal(c->master, DB2);
}

/* Under load each crash leaves a commit that no replica has received. */
static void test_third_restart_with_the_last_writes_is_a_failover(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    restart();
    restart();
    c->paused = true;
    w->servers[DB2].is_starved = w->servers[DB3].is_starved = true;
    uint64_t last = ++w->servers[DB1].executed;
    restart();
    assert_false(c->reigns[0].lossless);
    c->paused = false;
    for (int i = 0; i < 300 && c->plan == 0; i++) world_tick(w);
    w->servers[DB2].is_starved = w->servers[DB3].is_starved = false;
    world_run(w, 3000);
    assert_int_equal(c->master, DB2);
    assert_true(w->servers[DB2].executed > last);
}

static void test_restarts_in_maintenance_do_not_count(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    for (int i = 0; i < 5; i++) {
        c->servers[DB1].window.is_in_place = i != 2 && i != 3;
        (void)restart_until(STEP_REVOKE);
        c->servers[DB1].window.is_in_place = false;
        world_run(w, 3000);
        assert_reopened(true);
    }
}

static void test_opened_each_time_where_no_failover_begins(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    c->boots_open = FSM_BIT(DB1);
    for (int i = 0; i < 4; i++) restart();
    assert_reopened(true);
}

static void test_not_while_paused(void **state)
{
    (void)state;
    begin(3, DURABILITY_ASYNC);
    w->servers[DB2].replica_flag = false;
    c->paused = true;
    restart();
    assert_true(w->servers[DB1].read_only);
    c->paused = false;
    world_run(w, 1000);
    assert_reopened(false);
}

static void test_obstacles(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    c->boots_open = FSM_BIT(DB1);
    w->servers[DB1].not_durable = true;
    restart();
    assert_stays_closed("sync_binlog");
    w->servers[DB1].not_durable = false;
    w->servers[DB2].login_refused = w->servers[DB3].login_refused = true;
    restart();
    assert_stays_closed("no replica can acknowledge");
    w->servers[DB2].login_refused = w->servers[DB3].login_refused = false;
    w->servers[DB3].received++;
    restart();
    assert_stays_closed("a replica has transactions");
    c->is_confirmed = true;
    world_run(w, 3000);
    assert_int_equal(c->master, DB2);
}

/* No probe shows what the relay log of a restarted acker holds. */
static void test_not_behind_the_relay_log_of_its_acker(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    world_restart_and_forget(&w->servers[DB2]);
    w->servers[DB2].received += 2;
    const struct fsm_plan *plan = restart_until(STEP_REVOKE);
    world_run(w, 8000);
    assert_string_equal(PHRASE_SHOWN(plan->reason), "db1 lost transactions and must be replaced; they are on db2");
    assert_int_equal(c->master, DB2);
}

static void test_all_restart(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    world_restart_and_forget(&w->servers[DB2]);
    world_restart_and_forget(&w->servers[DB3]);
    restart();
    assert_reopened(true);
    assert_true(w->servers[DB3].receiving);
}

static void test_another_acker_after_one_that_failed(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    c->boots_open = FSM_BIT(DB1);
    w->servers[DB2].never_attaches = true;
    const struct fsm_plan *plan = restart_until(STEP_ESTABLISH);
    world_run(w, 12000);
    assert_non_null(strstr(PHRASE_SHOWN(plan->reason), "check db2"));
    assert_reopened(true);
    assert_int_equal(c->backup, DB3);
}

static void test_degraded_without_an_acker(void **state)
{
    (void)state;
    begin(2, DURABILITY_PREFER_LOSSLESS);
    lose(DB2);
    restart();
    assert_reopened(false);
}

static void test_leader_or_master_lost_at_each_step(void **state)
{
    static const enum fsm_step steps[] = {STEP_REVOKE, STEP_PROMOTE, STEP_ESTABLISH, STEP_OPEN};
    for (unsigned i = 0; i < ARRAY_LEN(steps); i++) {
        if (i > 0) (void)teardown(state);
        begin(3, DURABILITY_LOSSLESS);
        (void)restart_until(steps[i]);
        world_lead(w, 1);
        world_run(w, 3000);
        assert_reopened(true);
        (void)restart_until(steps[i]);
        lose(DB1);
        world_run(w, 1000);
        assert_int_equal(c->master, DB2);
    }
}

static void test_failure_at_open_does_not_look_closed_by_hand(void **state)
{
    (void)state;
    begin(2, DURABILITY_LOSSLESS);
    const struct fsm_plan *plan = restart_until(STEP_OPEN);
    lose(DB2);
    world_run(w, 9000);
    assert_int_equal(plan->state, PLAN_STATE_FAILED);
    assert_int_equal(w->update->diagnosis.row, DIAGNOSIS_RESTARTED);
}

static void test_opened_by_hand_first(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    const struct fsm_plan *plan = restart_until(STEP_REVOKE);
    w->servers[DB1].read_only = false;
    world_run(w, 100);
    assert_int_equal(plan->state, PLAN_STATE_FAILED);
    assert_true(w->servers[DB2].receiving);
}

static void test_closed_by_hand_after_it_booted_open(void **state)
{
    (void)state;
    begin(3, DURABILITY_ASYNC);
    w->servers[DB1].started++;
    world_run(w, 1000);
    w->servers[DB1].read_only = true;
    world_run(w, 3000);
    assert_int_equal(w->update->diagnosis.row, DIAGNOSIS_CLOSED);
}

static void test_refusals_of_the_state(void **state)
{
    static struct fsm_command command = {.kind = CMD_PLAN_BEGIN};
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    struct fsm_cmd_plan_begin *b = &command.u.plan_begin;
    *b = (struct fsm_cmd_plan_begin){.cluster = "shop", .kind = PLAN_REOPEN, .epoch = 1, .acker = FSM_SERVER_NONE};
    assert_int_equal(world_propose(w, &command), FSM_UNSAFE);
    b->acker = DB2;
    c->reigns[c->reigns_n++] = (struct fsm_reign){.epoch = ++c->epoch_used, .master = DB3};
    assert_int_equal(world_propose(w, &command), FSM_UNSAFE);
    c->reigns_n--;
    command.kind = CMD_PLAN_STEP;
    command.u.plan_step = (struct fsm_cmd_plan_step){
        .token = restart_until(STEP_ESTABLISH)->token, .done = STEP_ESTABLISH, .next = STEP_OPEN};
    assert_int_equal(world_propose(w, &command), FSM_INVALID);
    w->refused_n -= 3;
}

/* db3 is a former acker whose receiver is stopped, and an attempt of this plan has stored its token there. */
static bool is_resumed_by_detach(enum fsm_server_state state)
{
    begin(3, DURABILITY_LOSSLESS);
    const struct fsm_plan *plan = restart_until(STEP_ESTABLISH);
    c->reigns[0].ackers |= FSM_BIT(DB3);
    c->servers[DB3].state = state;
    w->servers[DB3].replica_flag = true;
    w->servers[DB3].receiving = false;
    w->servers[DB3].token = plan->token;
    world_tick(w);
    assert_int_equal(w->verbs[DB3].verb.kind, VERB_DETACH);
    return w->verbs[DB3].verb.resumes;
}

static void test_repeated_detach_starts_the_receiver_of_a_member(void **state)
{
    (void)state;
    assert_true(is_resumed_by_detach(SERVER_MEMBER));
}

/* An operator may have stopped it, which is not recorded there. */
static void test_repeated_detach_starts_no_receiver_in_quarantine(void **state)
{
    (void)state;
    assert_false(is_resumed_by_detach(SERVER_QUARANTINED));
}

static void recover_and_resume(void)
{
    static struct fsm_command commands[] = {
        {.kind = CMD_MEMBER,
         .u.member = {.act = MEMBER_ACT_FIRST, .members_n = 1, .members = {{1, "m1", "127.0.0.1:7401"}}}},
        {.kind = CMD_RECOVERED, .u.recovered = {.survivor = 1, .generation = 1}},
        {.kind = CMD_CLUSTER_PAUSE, .u.cluster_pause.cluster = "shop"},
    };
    w->state->version = FSM_VERSION_MAX;
    for (size_t i = 0; i < ARRAY_LEN(commands); i++) assert_int_equal(world_propose(w, &commands[i]), FSM_OK);
}

/* It was down then, so only its replicas have the later epoch. Its tail may hide the writes of its successor. */
static void test_master_that_the_lost_managers_did_not_reach_stays_closed(void **state)
{
    (void)state;
    begin(3, DURABILITY_PREFER_LOSSLESS);
    w->servers[DB2].epoch = w->servers[DB3].epoch = 2;
    recover_and_resume();
    restart();
    assert_stays_closed("the lost managers may have replaced it");
    assert_int_equal(c->master, DB1);
    assert_int_equal(c->plan, 0);
}

static void test_recovered_group_opens_a_master_that_had_no_successor(void **state)
{
    (void)state;
    begin(3, DURABILITY_PREFER_LOSSLESS);
    recover_and_resume();
    restart();
    assert_false(w->servers[DB1].read_only);
}

int main(void)
{
#define T(test) cmocka_unit_test_teardown(test, teardown)
    const struct CMUnitTest tests[] = {
        T(test_third_restart_in_ten_minutes_is_a_failover), T(test_restarts_in_maintenance_do_not_count),
        T(test_opened_each_time_where_no_failover_begins), T(test_not_while_paused), T(test_obstacles),
        T(test_not_behind_the_relay_log_of_its_acker), T(test_all_restart), T(test_another_acker_after_one_that_failed),
        T(test_degraded_without_an_acker), T(test_leader_or_master_lost_at_each_step),
        T(test_failure_at_open_does_not_look_closed_by_hand), T(test_opened_by_hand_first),
        T(test_closed_by_hand_after_it_booted_open), T(test_refusals_of_the_state),
        T(test_third_restart_with_the_last_writes_is_a_failover), T(test_untried_acker_is_awaited),
        T(test_repeated_detach_starts_the_receiver_of_a_member),
        T(test_repeated_detach_starts_no_receiver_in_quarantine),
        T(test_master_that_the_lost_managers_did_not_reach_stays_closed),
        T(test_recovered_group_opens_a_master_that_had_no_successor),
    };
    return cmocka_run_group_tests_name("plan_restarted", tests, NULL, NULL);
}
