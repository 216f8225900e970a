/* What the leader begins by what it sees alone: to close a server that is open and is not the master (S1), and to let a
 * restarted master go on (A4). Condition by condition, on the view of handmade.h. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "plan/due/repair.h"
#include "plan/members/fence.h"
#include "plan/rules/work.h"
#include "tests/unit/handmade.h"

enum { DB1 = 0, DB2 = 1, DB3 = 2, DB4 = 3 };

static struct handmade *h;
static struct fsm_cluster *cluster;
static struct plan_update update;

static int setup(void **state)
{
    (void)state;
    h = handmade_new();
    cluster = &h->state.clusters[0];
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    free(h);
    return 0;
}

/* Asks 'begin'. Returns the plan that it proposes, or NULL. */
static const struct fsm_cmd_plan_begin *begins(bool (*begin)(struct work *), enum diagnosis_row row)
{
    struct plan_input in = {.state = &h->state, .view = &h->view, .outcomes = h->outcomes, .led_ms = 60000,
                            .may_act = true, .wall = {HANDMADE_TIME + 100000000}};
    struct work w = {.in = &in, .cluster = cluster, .update = &update};
    memset(&update, 0, sizeof(update));
    update.diagnosis = (struct diagnosis){.row = row, .acts = row != DIAGNOSIS_OK};
    (void)begin(&w);
    return update.propose ? &update.command.u.plan_begin : NULL;
}

static const struct fsm_cmd_plan_begin *closes(void)
{
    return begins(close_begin, DIAGNOSIS_OK);
}

static const struct fsm_cmd_plan_begin *reopens(void)
{
    return begins(reopen_begin, DIAGNOSIS_RESTARTED);
}

/* --- CLOSE --- */

static void who_is_open_and_no_master_is_closed(void **state)
{
    const struct fsm_cmd_plan_begin *b;
    (void)state;
    assert_null(closes());
    HANDMADE_FACTS(h, DB3, f->read_only = false);
    b = closes();
    assert_non_null(b);
    assert_int_equal(b->kind, PLAN_CLOSE);
    assert_int_equal(b->from, DB3);
    assert_int_equal(b->epoch, 1);
    cluster->servers[DB3].maintenance = true;
    assert_null(closes());
    cluster->servers[DB3].maintenance = false;
    HANDMADE_FACTS(h, DB3, f->identity[0] = 'x'); /* Another server at its address. */
    assert_null(closes());
    cluster->servers[DB3].identity[0] = '\0'; /* Not enrolled: it was never ours. */
    HANDMADE_FACTS(h, DB3, f->identity[0] = '\0');
    assert_null(closes());
}

/* What was read before is of before; and a candidate of a failover that is to go on is no stranger. */
static void nobody_is_closed_by_an_old_look_or_on_his_way(void **state)
{
    struct fsm_plan *last;
    (void)state;
    HANDMADE_FACTS(h, DB3, f->read_only = false);
    last = handmade_plan(h, PLAN_STATE_FINISHED, STEP_DONE);
    assert_non_null(closes());
    last->ended.us = HANDMADE_TIME + 99500000; /* Half a second ago. */
    assert_null(closes());
    last->ended.us = HANDMADE_TIME;
    cluster->reigns[cluster->reigns_n++] = (struct fsm_reign){.epoch = 2, .master = DB3, .k = 1, .opened = true};
    assert_null(closes());
    cluster->reigns_n--;
    handmade_fails(h, DB3, VIEW_TIMED_OUT);
    assert_null(closes());
}

static bool holds_others_back;

static bool close_or_repair(struct work *w)
{
    return holds_others_back = close_begin_or_repair(w);
}

/* The next attempt needs new readings. A plan that began meanwhile would work beside a second writable server. */
static void other_plans_wait_also_just_after_a_failed_close(void **state)
{
    struct fsm_plan *last = handmade_plan(h, PLAN_STATE_FAILED, STEP_SHUT);
    (void)state;
    last->kind = PLAN_CLOSE;
    last->from = DB3;
    last->ended.us = HANDMADE_TIME + 99500000;
    (void)begins(close_or_repair, DIAGNOSIS_OK);
    assert_false(holds_others_back);
    HANDMADE_FACTS(h, DB3, f->read_only = false);
    const struct fsm_cmd_plan_begin *b = begins(close_or_repair, DIAGNOSIS_OK);
    assert_true(b == NULL || b->kind != PLAN_CLOSE);
    assert_true(holds_others_back);
}

/* --- a master that goes on --- */

static void as_restarted(void)
{
    HANDMADE_FACTS(h, DB1, (f->read_only = true, f->started_s++, f->source_on = f->source_enabled = false));
}

static void a_restarted_master_goes_on_with_an_acker(void **state)
{
    const struct fsm_cmd_plan_begin *b;
    (void)state;
    as_restarted();
    b = reopens();
    assert_non_null(b);
    assert_int_equal(b->from, DB1);
    assert_int_equal(b->to, DB1);
    assert_int_equal(b->acker, DB2);
    assert_null(begins(reopen_begin, DIAGNOSIS_CLOSED)); /* Somebody closed it. */
    assert_null(begins(reopen_begin, DIAGNOSIS_GONE));
    for (uint8_t i = DB2; i <= DB4; i++) handmade_fails(h, i, VIEW_TIMED_OUT);
    assert_int_equal(reopens()->acker, FSM_SERVER_NONE);
    cluster->durability = DURABILITY_LOSSLESS;
    assert_null(reopens());
}

static void an_unfit_master_does_not_go_on(void **state)
{
    struct view_facts *own = &h->view.managers[0].servers[DB1].facts, fit;
    (void)state;
    as_restarted();
    fit = *own;
#define UNFIT(statement)                                                                                              \
    statement;                                                                                                        \
    assert_null(reopens());                                                                                           \
    *own = fit;                                                                                                       \
    assert_non_null(reopens())
    UNFIT(own->durable = false);
    UNFIT(own->read_only = false);
    UNFIT(own->supported = false);
    UNFIT(own->binlog_on = false);
    UNFIT(own->log_replica_updates = false);
    UNFIT(own->identity[0] = 'x');
    UNFIT((own->channels_n = 1, own->channels[0].io = VIEW_IO_CONNECTING));
    UNFIT((own->channels_n = 1, own->channels[0].io = VIEW_IO_NO, own->channels[0].applier = true));
#undef UNFIT
    own->channels_n = 1; /* That of its own time as a replica stands still. */
    own->channels[0] = (struct view_channel){.io = VIEW_IO_NO};
    assert_non_null(reopens());
    cluster->servers[DB1].maintenance = true;
    assert_null(reopens());
    cluster->servers[DB1].maintenance = false;
    h->view.managers[0].servers[DB1].outcome = VIEW_TIMED_OUT;
    assert_null(reopens());
}

/* S6, A8: not over a candidate that may be open, nor while another listed reign may still acknowledge. */
static void other_reigns_come_first(void **state)
{
    struct fsm_reign *r = &cluster->reigns[1];
    (void)state;
    as_restarted();
    cluster->reigns_n = 2;
    *r = (struct fsm_reign){.epoch = 2, .master = DB3, .k = 1, .ackers = FSM_BIT(DB4), .lossless = true};
    for (uint8_t i = 0; i < 4; i++) r->started_s[i] = HANDMADE_STARTED_S;
    assert_non_null(reopens());
    handmade_fails(h, DB4, VIEW_TIMED_OUT);
    assert_null(reopens());
    handmade_fails(h, DB4, VIEW_OK);
    r->opened = true;
    HANDMADE_FACTS(h, DB3, f->read_only = false);
    assert_null(reopens());
}

/* --- a server whose table regent.fence is missing --- */

static void a_lost_fence_is_made_again(void **state)
{
    (void)state;
    assert_null(begins(fence_begin, DIAGNOSIS_OK));
    HANDMADE_FACTS(h, DB2, f->identity[0] = '\0');
    const struct fsm_cmd_plan_begin *b = begins(fence_begin, DIAGNOSIS_OK);
    assert_non_null(b);
    assert_string_equal(b->verdict, "fence-lost");
    assert_int_equal(b->from, DB2);
    assert_int_equal(b->acker, DB2);
    cluster->durability = DURABILITY_ASYNC; /* Commits wait for nobody: the backup stays a plain replica. */
    assert_int_equal(begins(fence_begin, DIAGNOSIS_OK)->acker, FSM_SERVER_NONE);
}

/* The enrolment that has just ended made the table after the server was read. */
static void a_fence_is_not_lost_by_an_old_look(void **state)
{
    (void)state;
    HANDMADE_FACTS(h, DB2, f->identity[0] = '\0');
    struct fsm_plan *last = handmade_plan(h, PLAN_STATE_FINISHED, STEP_DONE);
    last->kind = PLAN_ENROL;
    last->ended.us = HANDMADE_TIME + 99995000; /* 5 ms ago; the reading is 10 ms old. */
    assert_null(begins(fence_begin, DIAGNOSIS_OK));
    last->ended.us = HANDMADE_TIME + 99000000;
    assert_non_null(begins(fence_begin, DIAGNOSIS_OK));
}

static struct fsm_plan *fail_repair(uint8_t server, int64_t ago_ms)
{
    struct fsm_plan *last = handmade_plan(h, PLAN_STATE_FAILED, STEP_REPOINT);
    last->kind = PLAN_FOLLOW;
    last->from = server;
    last->ended.us = HANDMADE_TIME + 100000000 - ago_ms * 1000;
    TEXT_COPY(last->verdict, FENCE_LOST_VERDICT);
    return last;
}

static bool begin_for_failover(struct work *w)
{
    fence_begin_for_failover(w);
    return w->update->propose;
}

static void servers_without_a_fence_take_turns(void **state)
{
    (void)state;
    cluster->reigns[0].lossless = false; /* No proof rests on either. */
    HANDMADE_FACTS(h, DB2, f->identity[0] = '\0');
    HANDMADE_FACTS(h, DB3, f->identity[0] = '\0');
    (void)fail_repair(DB2, 6000);
    assert_int_equal(begins(fence_begin, DIAGNOSIS_OK)->from, DB3);
    assert_int_equal(begins(begin_for_failover, DIAGNOSIS_RESTARTED)->from, DB3);
    (void)fail_repair(DB3, 6000);
    assert_int_equal(begins(fence_begin, DIAGNOSIS_OK)->from, DB2);
    assert_int_equal(begins(begin_for_failover, DIAGNOSIS_RESTARTED)->from, DB2);
}

static void a_fence_waits_only_after_a_failure_of_its_kind(void **state)
{
    (void)state;
    HANDMADE_FACTS(h, DB2, f->identity[0] = '\0');
    struct fsm_plan *last = fail_repair(DB3, 1000);
    assert_null(begins(fence_begin, DIAGNOSIS_OK));
    TEXT_COPY(last->verdict, "replica-restarted");
    assert_non_null(begins(fence_begin, DIAGNOSIS_OK));
}

/* Two that keep failing must leave time for other plans. */
static void servers_that_fail_to_attach_take_turns_and_pause_together(void **state)
{
    (void)state;
    HANDMADE_FACTS(h, DB1, f->source_clients = 3);
    HANDMADE_FACTS(h, DB3, f->replica_on = true);
    HANDMADE_FACTS(h, DB4, f->replica_on = true);
    (void)fail_repair(DB3, 1500);
    assert_non_null(begins(stall_begin, DIAGNOSIS_OK));
    assert_int_equal(update.command.u.plan_begin.from, DB4);
    struct fsm_plan *older = &h->state.plans[1];
    *older = *fail_repair(DB3, 20000);
    older->token--;
    (void)fail_repair(DB4, 1500);
    assert_null(begins(stall_begin, DIAGNOSIS_OK));
    (void)fail_repair(DB4, 5500);
    assert_int_equal(begins(stall_begin, DIAGNOSIS_OK)->from, DB3);
    older->from = DB4;
    (void)fail_repair(DB3, 5500);
    assert_int_equal(begins(stall_begin, DIAGNOSIS_OK)->from, DB4);
}

/* db3 was the backup before db2, and still acknowledges. */
static void only_a_fit_backup_is_attached_beside_its_predecessor(void **state)
{
    (void)state;
    h->state.version = 2;
    cluster->reigns[0].ackers |= FSM_BIT(DB3);
    HANDMADE_FACTS(h, DB3, f->replica_enabled = f->replica_on = true);
    HANDMADE_FACTS(h, DB2, f->replica_enabled = f->replica_on = false);
    assert_non_null(begins(stall_begin, DIAGNOSIS_OK));
    assert_int_equal(update.command.u.plan_begin.acker, DB2);
    HANDMADE_FACTS(h, DB2, TEXT_FORMAT(f->binlog, "0-%u-99999", f->server_id));
    assert_null(begins(stall_begin, DIAGNOSIS_OK));
}

/* Whether a plan FOLLOW of db3 that has run for so long is to end. */
static bool yields(int64_t step_ms)
{
    struct plan_input in = {.state = &h->state, .view = &h->view, .outcomes = h->outcomes, .led_ms = 60000,
                            .try_ms = step_ms, .may_act = true, .wall = {HANDMADE_TIME + 100000000}};
    struct fsm_plan running = {.token = 200, .kind = PLAN_FOLLOW, .step = STEP_REPOINT, .from = DB3};
    update.diagnosis = (struct diagnosis){.row = DIAGNOSIS_BLOCKED};
    return stall_comes_first(&(struct work){.in = &in, .cluster = cluster, .update = &update, .plan = &running});
}

/* Else an acker that keeps failing would end each repair of the replica that could take its place. */
static void a_plan_gives_way_to_an_acker_once_in_a_stall(void **state)
{
    (void)state;
    assert_false(yields(1500));
    HANDMADE_FACTS(h, DB1, (f->wait_sessions = 1, f->stalled_ms = 8000));
    HANDMADE_FACTS(h, DB2, f->replica_on = false);
    assert_false(yields(500));
    assert_true(yields(1500));
    (void)fail_repair(DB2, 6000);
    assert_false(yields(1500));
    (void)fail_repair(DB2, 9000);
    assert_true(yields(1500));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(who_is_open_and_no_master_is_closed),
        TEST(nobody_is_closed_by_an_old_look_or_on_his_way),
        TEST(other_plans_wait_also_just_after_a_failed_close),
        TEST(a_restarted_master_goes_on_with_an_acker),
        TEST(an_unfit_master_does_not_go_on),
        TEST(other_reigns_come_first),
        TEST(a_lost_fence_is_made_again),
        TEST(a_fence_is_not_lost_by_an_old_look),
        TEST(servers_without_a_fence_take_turns),
        TEST(a_fence_waits_only_after_a_failure_of_its_kind),
        TEST(servers_that_fail_to_attach_take_turns_and_pause_together),
        TEST(only_a_fit_backup_is_attached_beside_its_predecessor),
        TEST(a_plan_gives_way_to_an_acker_once_in_a_stall),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
