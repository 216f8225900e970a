/* A replica that an operator has stopped stays stopped (plan/rules/stopped.c), and a slow one is waited for. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fsm/version.h"
#include "plan/due/repair.h"
#include "plan/maintenance.h"
#include "plan/rules/stopped.h"
#include "plan_world.h"
#include "proto/convert.h"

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
    assert_reported(DB3, "only possible semi-sync replica of the successor db2");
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

static void a_broken_acker_is_replaced_until_it_is_repaired(void **state)
{
    (void)state;
    w = world_begin(3, DURABILITY_LOSSLESS);
    w->state->version = 3;
    w->state->version_since = w->state->index;
    w->servers[DB2].applier = false;
    w->servers[DB2].sql_errno = 1032;
    world_write(&w->servers[DB1], 3);
    world_run(w, 3000);
    assert_int_equal(fsm_reign_current(world_cluster(w))->ackers, FSM_BIT(DB3));

    w->servers[DB2].receiving = false; /* As verb DETACH leaves it. */
    world_run(w, 10000);
    w->servers[DB2].applier = true;
    w->servers[DB2].sql_errno = 0;
    world_run(w, 10000);
    assert_int_equal(fsm_reign_current(world_cluster(w))->ackers, FSM_BIT(DB3)); /* The error may have been skipped. */
    assert_int_equal(world_cluster(w)->servers[DB2].doubt.causes, DOUBT_BY_ERROR);

    world_cluster(w)->servers[DB2].doubt = (struct fsm_doubt){0}; /* As a comparison that passes. */
    world_run(w, 10000);
    assert_int_equal(fsm_reign_current(world_cluster(w))->ackers, FSM_BIT(DB2));
}

static void a_replica_that_may_have_skipped_an_error_is_promoted_last(void **state)
{
    enum { NO_PARENT_ROW = 1452 };
    (void)state;
    w = world_begin(3, DURABILITY_LOSSLESS);
    w->state->version = 3;
    w->state->version_since = w->state->index;
    world_cluster(w)->paused = true; /* So it stays the backup master. */
    w->servers[DB2].applier = false;
    w->servers[DB2].sql_errno = NO_PARENT_ROW;
    world_run(w, 3000);
    w->servers[DB2].applier = true;
    w->servers[DB2].sql_errno = 0;
    world_run(w, 3000);
    assert_int_equal(world_cluster(w)->servers[DB2].doubt.causes, DOUBT_BY_ERROR);
    assert_int_equal(world_cluster(w)->backup, DB2);

    write_and_kill_master();
    world_cluster(w)->paused = false;
    world_run(w, 10000);
    assert_int_equal(world_cluster(w)->master, DB3);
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

/* --- the record --- */

static struct fsm_command command;

static struct world_server *begin_with_stop(uint8_t server, int64_t for_ms)
{
    w = world_begin(4, DURABILITY_LOSSLESS);
    w->state->version = FSM_VERSION_STOPPED;
    w->state->version_since = w->state->index;
    w->servers[server].applier = false;
    world_run(w, for_ms);
    return &w->servers[server];
}

static bool runs_after_restart(struct world_server *s)
{
    void *data;
    size_t size;
    assert_int_equal(proto_snapshot_encode(w->state, &data, &size), 0);
    assert_int_equal(proto_snapshot_decode(w->state, data, size, NULL), 0);
    free(data);
    world_restart_and_forget(s);
    world_lead(w, 1);
    world_run(w, 10000);
    return s->applier;
}

static void maintain(enum fsm_maintenance_act act, const char *server, bool is_in_place)
{
    command = (struct fsm_command){.kind = CMD_MAINTENANCE, .time.us = w->now * 1000};
    command.u.maintenance = (struct fsm_cmd_maintenance){"shop", .act = act, .for_s = 10, .reason = "work"};
    command.u.maintenance.is_in_place = is_in_place;
    (void)TEXT_COPY(command.u.maintenance.server, server);
    assert_int_equal(world_propose(w, &command), FSM_OK);
    world_run(w, 3000);
}

static void a_stop_outlives_restart_and_failover(void **state)
{
    (void)state;
    struct world_server *s = begin_with_stop(DB3, 2000);
    assert_false(runs_after_restart(s));
    write_and_kill_master();
    world_run(w, 20000);
    assert_one_failover();
    assert_false(s->applier);
    assert_reported(DB3, "stopped by hand");
    s->receiving = s->applier = true;
    world_run(w, 6000);
    assert_int_equal(s->source, DB2);
    assert_true(runs_after_restart(s));
}

static void a_stop_just_before_a_shutdown_is_not_recorded(void **state)
{
    (void)state;
    struct world_server *s = begin_with_stop(DB3, 600);
    s->alive = false;
    world_run(w, 5000);
    assert_true(runs_after_restart(s));
}

static void assert_failover_says(const char *words)
{
    const struct fsm_command *c = &w->update->command;
    char said[16 * FSM_EVIDENCE_SIZE];
    struct text t = TEXT_ON(said);
    write_and_kill_master();
    for (int64_t end = w->now + 10000; w->now < end;) {
        world_tick(w);
        if (w->update->propose && c->kind == CMD_PLAN_BEGIN) text_add(&t, c->u.plan_begin.evidence);
        if (w->update->propose && c->kind == CMD_PLAN_STEP) text_add(&t, c->u.plan_step.evidence);
    }
    assert_one_failover();
    if (strstr(said, words) == NULL) fail_msg("no \"%s\" in %s", words, said);
    assert_true((strstr(said, "by hand") != NULL) == (strstr(words, "by hand") != NULL));
}

static void a_failover_blames_no_operator_for_a_shutdown(void **state)
{
    (void)state;
    struct world_server *s = begin_with_stop(DB4, 100);
    s->alive = false;
    s->down_at = w->now;
    assert_failover_says("db4 was last seen stopped");
    assert_true(runs_after_restart(s));
}

/* As a probe finds it between the STOP and the START of the plan that has made it an acker. */
static void a_failover_blames_no_operator_for_a_moment(void **state)
{
    (void)state;
    w = world_begin(4, DURABILITY_LOSSLESS);
    w->servers[DB2].receiving = false;
    assert_failover_says("db2: last seen stopped, but");
}

static void a_failover_names_a_stop_that_has_lasted(void **state)
{
    (void)state;
    w = world_begin(4, DURABILITY_LOSSLESS);
    w->servers[DB4].applier = false;
    world_run(w, 2000);
    assert_failover_says("db4 was stopped by hand");
}

static void a_former_acker_needs_only_its_applier_started(void **state)
{
    (void)state;
    struct world_server *s = begin_with_stop(DB2, 4000);
    assert_int_equal(world_cluster(w)->servers[DB2].stopped, THREAD_APPLIER);
    s->receiving = false;
    s->applier = true;
    world_run(w, 6000);
    assert_true(s->receiving);
    assert_int_equal(world_cluster(w)->servers[DB2].stopped, fsm_thread_none);
}

static void a_start_that_fails_at_once_ends_the_stop(void **state)
{
    (void)state;
    struct world_server *s = begin_with_stop(DB2, 4000);
    s->receiving = false;
    world_run(w, 2000);
    assert_int_equal(world_cluster(w)->servers[DB2].stopped, THREAD_APPLIER);
    s->sql_errno = 1032;
    world_run(w, 2000);
    assert_int_equal(world_cluster(w)->servers[DB2].stopped, fsm_thread_none);
    assert_false(s->receiving);
}

/* db4 follows the candidate already. The failover stops its receiver, and then loses it. */
static void assert_started_after_failover(bool has_applier)
{
    struct world_server *s = begin_with_stop(DB4, 0);
    s->applier = true;
    s->source = DB2;
    write_and_kill_master();
    for (int i = 0; i < 1000 && s->receiving; i++) world_tick(w);
    assert_false(s->receiving);
    s->frozen = true;
    s->down_at = w->now;
    world_run(w, 20000);
    assert_one_failover();
    s->frozen = false;
    s->applier = has_applier;
    world_run(w, 10000);
    assert_true(s->receiving && s->applier);
}

static void a_receiver_that_a_failover_has_left_is_started(void **state)
{
    (void)state;
    assert_started_after_failover(true);
}

static void a_replica_that_was_repointed_but_not_started_is_started(void **state)
{
    (void)state;
    assert_started_after_failover(false);
}

static void a_detach_does_not_hide_a_failed_plan(void **state)
{
    (void)state;
    struct world_server *s = begin_with_stop(DB2, 0);
    s->applier = s->never_attaches = true;
    s->replica_flag = false;
    for (int i = 0; i < 1000 && w->verbs[DB2].verb.kind != VERB_FOLLOW; i++) world_tick(w);
    world_run(w, 100);
    s->receiving = false;
    s->frozen = true;
    s->down_at = w->now;
    world_run(w, 6000);
    s->frozen = false;
    world_run(w, 3000);
    assert_int_equal(fsm_plan_find(w->state, s->token)->kind, PLAN_DETACH);
    s->never_attaches = false;
    world_run(w, 70000);
    assert_true(s->receiving);
}

/* Busy neighbours have displaced the plan whose token db3 has. Its epoch shows a failover that did not finish. */
static void a_failed_failover_explains_a_stop_after_its_record_is_gone(void **state)
{
    (void)state;
    struct world_server *s = begin_with_stop(DB3, 0);
    s->applier = true;
    s->receiving = false;
    s->epoch = world_cluster(w)->epoch + 1;
    s->token++;
    assert_null(fsm_plan_find(w->state, s->token));
    world_run(w, 10000);
    assert_int_equal(world_cluster(w)->servers[DB3].stopped, fsm_thread_none);
    assert_true(s->receiving);
}

/* db2 becomes an acker too many. The STOP of its receiver takes longer than the plan DETACH, so no START follows. */
static struct world_server *begin_with_interrupted_detach(void)
{
    struct world_server *s = begin_with_stop(DB2, 0);
    s->applier = s->frozen = true;
    s->down_at = w->now;
    world_run(w, 6000);
    s->frozen = false;
    for (int i = 0; i < 1000 && w->verbs[DB2].verb.kind != VERB_DETACH; i++) world_tick(w);
    assert_int_equal(w->verbs[DB2].verb.kind, VERB_DETACH);
    s->token = w->verbs[DB2].verb.token;
    s->frozen = true;
    s->down_at = w->now;
    world_run(w, 4500);
    assert_int_equal(fsm_plan_find(w->state, s->token)->state, PLAN_STATE_FAILED);
    s->receiving = s->frozen = false;
    return s;
}

static void a_receiver_that_a_failed_detach_has_left_is_started(void **state)
{
    (void)state;
    struct world_server *s = begin_with_interrupted_detach();
    world_run(w, 5000);
    assert_int_equal(world_cluster(w)->servers[DB2].stopped, fsm_thread_none);
    assert_true(s->receiving);
}

static void a_failed_detach_explains_no_stopped_applier(void **state)
{
    (void)state;
    struct world_server *s = begin_with_interrupted_detach();
    s->applier = false;
    world_run(w, 30000);
    assert_false(s->receiving || s->applier);
    assert_reported(DB2, "stopped by hand");
}

/* The receiver of db3 is stopped, and it has the token of the last of these plans, which have ended an hour apart,
 * the last one a minute ago. */
static bool is_by_hand_after(const struct fsm_plan *plans, unsigned n)
{
    struct fsm_plan *slots = &w->state->plans[FSM_PLANS_MAX - n];
    struct view_facts *f = &w->view->managers[w->view->self].servers[DB3].facts;
    struct plan_input in = {.state = w->state, .view = w->view, .wall = {n * INT64_C(3600000000) + 60000000}};
    for (unsigned i = 0; i < n; i++) {
        slots[i] = plans[i];
        slots[i].acker = FSM_SERVER_NONE;
        slots[i].started.us = slots[i].ended.us = (i + 1) * INT64_C(3600000000);
        f->token = slots[i].token = 1000 + i;
    }
    f->channels[0].io = VIEW_IO_NO;
    f->has_resumed = false;
    bool is_by_hand = stopped_by_hand(&(struct work){.in = &in, .cluster = world_cluster(w)}, DB3);
    memset(slots, 0, n * sizeof *slots);
    return is_by_hand;
}

static void a_plan_that_starts_no_receiver_hides_no_failed_one(void **state)
{
    (void)state;
    static const enum fsm_plan_kind kinds[] = {PLAN_TUNE, PLAN_CLOSE, PLAN_LINK};
    static struct fsm_plan plans[2];
    w = world_begin(4, DURABILITY_LOSSLESS);
    for (unsigned i = 0; i < ARRAY_LEN(kinds); i++) {
        plans[0] = (struct fsm_plan){.kind = PLAN_SHAPE, .from = DB3, .state = PLAN_STATE_FAILED};
        plans[1] = (struct fsm_plan){.kind = kinds[i], .from = DB3, .state = PLAN_STATE_FINISHED};
        assert_false(is_by_hand_after(plans, 2));
        plans[0].state = PLAN_STATE_FINISHED;
        assert_true(is_by_hand_after(plans, 2));
    }
}

/* The master has continued, and db3 has got its reign row by the old channel. The plan ended within FOLLOW. */
static void a_failover_explains_the_stop_of_a_replica_that_it_has_not_revoked(void **state)
{
    (void)state;
    static struct fsm_plan failover = {.kind = PLAN_FAILOVER, .state = PLAN_STATE_FINISHED, .from = DB1, .to = DB1};
    w = world_begin(4, DURABILITY_LOSSLESS);
    assert_false(is_by_hand_after(&failover, 1));
    failover.found[DB3].set = true;
    assert_true(is_by_hand_after(&failover, 1));
}

/* db3 is a failed candidate that the next failover has revoked and could not repoint. */
static void protect_hides_no_finished_failover(void **state)
{
    (void)state;
    static struct fsm_plan plans[] = {{.kind = PLAN_FAILOVER, .state = PLAN_STATE_FINISHED, .from = DB2, .to = DB1},
                                      {.kind = PLAN_PROTECT, .state = PLAN_STATE_FINISHED}};
    w = world_begin(4, DURABILITY_PREFER_LOSSLESS);
    struct view_channel *ch = &w->view->managers[w->view->self].servers[DB3].facts.channels[0];
    ch->applier = false;
    (void)TEXT_COPY(plans[0].target, ch->received);
    assert_true(is_by_hand_after(plans, 2));
    plans[0].found[DB3].set = true;
    assert_false(is_by_hand_after(plans, 2));
    plans[1].partners = FSM_BIT(DB3);
    assert_true(is_by_hand_after(plans, 2));
    plans[1].partners = 0;
    (void)TEXT_COPY(plans[0].target, ""); /* It has received more since, so it was repointed. */
    assert_true(is_by_hand_after(plans, 2));
}

/* MySQL: db3 has the reign row, and only its applier was started since its restart. */
static void a_switchover_explains_no_restart_after_its_end(void **state)
{
    (void)state;
    static struct fsm_plan switchover = {.kind = PLAN_SWITCHOVER, .state = PLAN_STATE_FINISHED, .from = DB3, .to = DB1};
    w = world_begin(4, DURABILITY_LOSSLESS);
    world_cluster(w)->flavour = FLAVOUR_MYSQL;
    struct view_facts *f = &w->view->managers[w->view->self].servers[DB3].facts;
    struct view_facts *master = &w->view->managers[w->view->self].servers[DB1].facts;
    (void)TEXT_COPY(switchover.target, "00000000-0000-0000-0000-000000000001:1-5");
    (void)TEXT_COPY(f->executed, "00000000-0000-0000-0000-000000000001:1-6");
    (void)TEXT_COPY(f->channels[0].received, "00000000-0000-0000-0000-000000000001:1-9");
    (void)TEXT_COPY(master->binlog, f->channels[0].received);
    (void)TEXT_COPY(master->executed, f->channels[0].received);
    f->channels[0].source_server_id = 0;
    f->started_s = 3599; /* The plan has ended at 3600. */
    assert_false(is_by_hand_after(&switchover, 1));
    f->started_s = 3601;
    assert_true(is_by_hand_after(&switchover, 1));
}

/* db3 has got the reign row through the old master. A probe falls between its CHANGE and its START. */
static void a_switchover_explains_the_stop_of_a_replica_that_has_not_connected_yet(void **state)
{
    (void)state;
    static const struct fsm_plan switchover = {
        .kind = PLAN_SWITCHOVER, .state = PLAN_STATE_FINISHED, .from = DB2, .to = DB1};
    w = world_begin(4, DURABILITY_LOSSLESS);
    assert_true(is_by_hand_after(&switchover, 1));
    w->view->managers[w->view->self].servers[DB3].facts.channels[0].source_log[0] = '\0';
    assert_false(is_by_hand_after(&switchover, 1));
}

/* The failover ends between the CHANGE and the START of db3, which is then detached while it does not answer. */
static void the_detach_of_a_lost_acker_hides_no_unfinished_repointing(void **state)
{
    (void)state;
    static struct fsm_plan plans[] = {
        {.kind = PLAN_FAILOVER, .state = PLAN_STATE_FINISHED, .from = DB2, .to = DB1, .found[DB3].set = true},
        {.kind = PLAN_DETACH, .state = PLAN_STATE_FAILED, .from = DB3, .to = DB1, .verdict = STOPPED_LOST_VERDICT},
        {.kind = PLAN_REOPEN, .state = PLAN_STATE_FINISHED, .from = DB1, .to = DB1}};
    w = world_begin(4, DURABILITY_LOSSLESS);
    assert_true(is_by_hand_after(plans, 2)); /* It has received from the new master. */
    assert_true(is_by_hand_after(plans, 3));
    w->view->managers[w->view->self].servers[DB3].facts.channels[0].source_log[0] = '\0';
    assert_false(is_by_hand_after(plans, 2));
    assert_false(is_by_hand_after(plans, 3));
    plans[1].state = PLAN_STATE_FINISHED;
    assert_false(is_by_hand_after(plans, 2));
    (void)TEXT_COPY(plans[1].verdict, STOPPED_RECEIVER_VERDICT);
    assert_true(is_by_hand_after(plans, 2));
}

static void nor_does_it_bring_back_a_switchover_that_was_aborted_long_ago(void **state)
{
    (void)state;
    static const struct fsm_plan plans[] = {
        {.kind = PLAN_SWITCHOVER, .state = PLAN_STATE_ABORTED, .from = DB1, .to = DB2},
        {.kind = PLAN_DETACH, .state = PLAN_STATE_FINISHED, .from = DB3, .to = DB1, .verdict = STOPPED_LOST_VERDICT}};
    w = world_begin(4, DURABILITY_LOSSLESS);
    assert_true(is_by_hand_after(plans, 2));
}

static void a_failed_discard_explains_a_stop_with_a_backlog(void **state)
{
    (void)state;
    static struct fsm_plan discard = {.kind = PLAN_DISCARD, .state = PLAN_STATE_FAILED, .from = DB3};
    w = world_begin(4, DURABILITY_LOSSLESS);
    struct view_facts *f = &w->view->managers[w->view->self].servers[DB3].facts;
    f->channels[0].applier = false;
    (void)TEXT_COPY(f->channels[0].received, "0-1-999999");
    f->stopped_ms = 1000;
    assert_true(is_by_hand_after(&discard, 1));
    f->stopped_ms = 60000;
    assert_false(is_by_hand_after(&discard, 1));
    discard.state = PLAN_STATE_FINISHED;
    assert_true(is_by_hand_after(&discard, 1));
}

static void only_its_name_hands_it_back(void **state)
{
    (void)state;
    struct world_server *s = begin_with_stop(DB3, 2000);
    maintain(MAINTENANCE_ON, "", false);
    maintain(MAINTENANCE_OFF, "", false);
    assert_false(s->applier);
    maintain(MAINTENANCE_ON, "db3", false);
    world_run(w, 15000);
    assert_false(s->applier || world_cluster(w)->servers[DB3].maintenance);
    maintain(MAINTENANCE_ON, "db3", false);
    maintain(MAINTENANCE_OFF, "db3", true);
    assert_false(s->applier);
    maintain(MAINTENANCE_ON, "db3", false);
    maintain(MAINTENANCE_OFF, "db3", false);
    assert_true(s->applier);
}

/* The applier of db3 is stopped. The old master db1 runs again, and db3 has received the three transactions of its
 * tail. Returns the leader's own reading of the servers. */
static struct view_observation *receive_tail(void)
{
    begin_with_stop(DB3, 2000);
    write_and_kill_master();
    world_run(w, 10000);
    assert_one_failover();
    world_cluster(w)->paused = true; /* So that db1 stays as it is. */
    world_write(&w->servers[DB1], 3);
    world_restart(&w->servers[DB1]);
    world_run(w, 3000);
    assert_int_equal(w->servers[DB3].received, w->servers[DB1].executed);
    world_cluster(w)->servers[DB3].window.phase = WINDOW_RETURNING;
    return w->view->managers[w->view->self].servers;
}

static bool discards_relay_log(void)
{
    const struct plan_input in = {.state = w->state, .view = w->view};
    uint8_t old = follow_find_source_of_tail(&(struct work){.in = &in, .cluster = world_cluster(w)}, DB3);
    assert_true(old == DB1 || old == FSM_SERVER_NONE);
    return old == DB1;
}

static void a_tail_is_discarded_only_while_its_master_has_all_of_it(void **state)
{
    (void)state;
    struct view_observation *old = &receive_tail()[DB1];
    uint64_t end = w->servers[DB1].executed;
    assert_true(discards_relay_log());

    world_position_of(old->facts.binlog, end - 1, DB1 + 1); /* A crash has cut its binary log. */
    assert_false(discards_relay_log());
    world_position_of(old->facts.binlog, end + 5, DB2 + 1); /* Rebuilt: these numbers are its successor's. */
    assert_false(discards_relay_log());
    world_position_of(old->facts.binlog, end, DB1 + 1);
    assert_true(discards_relay_log());

    world_cluster(w)->servers[DB1].state = SERVER_MEMBER;
    assert_false(discards_relay_log());
    world_cluster(w)->servers[DB1].state = SERVER_QUARANTINED;
    world_fail(old, VIEW_REFUSED, 60000, 3); /* Its disk may be lost. */
    assert_false(discards_relay_log());
}

static void a_backlog_without_a_tail_is_not_discarded(void **state)
{
    (void)state;
    struct view_facts *f = &receive_tail()[DB3].facts;
    world_position(f->channels[0].received, w->servers[DB1].executed - 3);
    assert_string_not_equal(f->channels[0].received, f->executed);
    assert_false(discards_relay_log());
}

static void maintenance_waits_for_the_record(void **state)
{
    (void)state;
    struct plan_input in;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    begin_with_stop(DB3, 600);
    world_input(w, &in, outcomes);
    assert_false(maintenance_can_judge(&in));
    world_run(w, 1000);
    assert_true(maintenance_can_judge(&in));
}

/* The token of a plan NEUTRALISE would make the failover explain the stop. */
static void a_cure_waits_for_the_record(void **state)
{
    (void)state;
    struct world_server *s = begin_with_stop(DB4, 0);
    s->receiving = false;
    write_and_kill_master();
    while (world_cluster(w)->master == DB1 && w->now < 60000) world_tick(w);
    assert_int_equal(world_cluster(w)->servers[DB4].stopped, fsm_thread_none);
    s->has_flushed = true;
    s->wrote_by = DB4 + 1;
    world_write(s, 1);
    world_run(w, 10000);
    assert_int_equal(s->wrote_by, 0);
    assert_false(s->receiving || s->applier);
}

static void assert_refused(struct fsm_cmd_stopped stopped, enum fsm_code code)
{
    command = (struct fsm_command){.kind = CMD_STOPPED, .u.stopped = stopped};
    assert_int_equal(world_propose(w, &command), code);
    w->refused_n--;
}

static void wrong_records_are_refused(void **state)
{
    (void)state;
    begin_with_stop(DB3, 0);
    w->state->version = 2;
    assert_refused((struct fsm_cmd_stopped){"shop", "db3", THREAD_APPLIER}, FSM_UNKNOWN);
    w->state->version = FSM_VERSION_STOPPED;
    assert_refused((struct fsm_cmd_stopped){"mall", "db3", THREAD_APPLIER}, FSM_NOT_FOUND);
    assert_refused((struct fsm_cmd_stopped){"shop", "db9", THREAD_APPLIER}, FSM_NOT_FOUND);
    assert_refused((struct fsm_cmd_stopped){"shop", "db1", THREAD_APPLIER}, FSM_STALE);
    maintain(MAINTENANCE_ON, "", false);
    assert_refused((struct fsm_cmd_stopped){"shop", "db3", THREAD_APPLIER}, FSM_STALE);
}

int main(void)
{
#define T(name) cmocka_unit_test_teardown(name, teardown)
    const struct CMUnitTest tests[] = {
        T(both_threads_stay_stopped), T(an_applier_stays_stopped), T(a_receiver_stays_stopped),
        T(the_only_possible_acker_is_named), T(a_stopped_acker_is_replaced), T(one_plan_waits_for_a_long_statement),
        T(a_replica_that_may_have_skipped_an_error_is_promoted_last),
        T(a_stop_outlives_restart_and_failover), T(a_stop_just_before_a_shutdown_is_not_recorded),
        T(a_former_acker_needs_only_its_applier_started), T(only_its_name_hands_it_back),
        T(maintenance_waits_for_the_record), T(a_cure_waits_for_the_record), T(wrong_records_are_refused),
        T(a_receiver_that_a_failover_has_left_is_started), T(a_broken_acker_is_replaced_until_it_is_repaired),
        T(a_detach_does_not_hide_a_failed_plan), T(a_start_that_fails_at_once_ends_the_stop),
        T(a_replica_that_was_repointed_but_not_started_is_started),
        T(a_receiver_that_a_failed_detach_has_left_is_started), T(a_failed_detach_explains_no_stopped_applier),
        T(a_failover_blames_no_operator_for_a_shutdown), T(a_failover_blames_no_operator_for_a_moment),
        T(a_failover_names_a_stop_that_has_lasted), T(a_plan_that_starts_no_receiver_hides_no_failed_one),
        T(a_failover_explains_the_stop_of_a_replica_that_it_has_not_revoked),
        T(a_switchover_explains_the_stop_of_a_replica_that_has_not_connected_yet),
        T(the_detach_of_a_lost_acker_hides_no_unfinished_repointing), T(protect_hides_no_finished_failover),
        T(a_switchover_explains_no_restart_after_its_end),
        T(nor_does_it_bring_back_a_switchover_that_was_aborted_long_ago),
        T(a_failed_discard_explains_a_stop_with_a_backlog),
        T(a_tail_is_discarded_only_while_its_master_has_all_of_it), T(a_backlog_without_a_tail_is_not_discarded),
        T(a_failed_failover_explains_a_stop_after_its_record_is_gone),
    };
    return cmocka_run_group_tests_name("plan_stopped", tests, NULL, NULL);
}
