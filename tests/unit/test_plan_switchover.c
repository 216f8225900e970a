/* A switchover that loses a server at each of its steps, and one that is refused
 * (plan/switchover/kind_switchover.c). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fsm/version.h"
#include "plan_world.h"

enum { OLD = 0, NEW = 1, ACKER = 2, OTHER = 3 };

static const enum fsm_step undoable[] = {STEP_VERIFY, STEP_PREPARE, STEP_FREEZE, STEP_PROMOTE};

static struct world *w;
static struct fsm_command command;
static char said[2048];

static int teardown(void **state)
{
    (void)state;
    if (w != NULL) (void)world_end_clean(w);
    w = NULL;
    return 0;
}

static void set_up(void)
{
    (void)teardown(NULL);
    w = world_begin(4, DURABILITY_LOSSLESS);
    w->state->version = 2;
    w->state->version_since = w->state->index;
}

static enum fsm_code ask(uint8_t to)
{
    static struct verb_outcome outcomes[FSM_SERVERS_MAX];
    struct plan_input in;
    struct text t = TEXT_ON(said);
    world_input(w, &in, outcomes);
    return plan_operator_switchover(&in, to, 0, &command, &t);
}

static const struct fsm_plan *run_until(enum fsm_step step)
{
    if (ask(FSM_SERVER_NONE) != FSM_OK) fail_msg("%s", said);
    assert_int_equal(world_propose(w, &command), FSM_OK);
    const struct fsm_plan *plan = fsm_plan_find(w->state, world_cluster(w)->plan);
    for (int i = 0; i < 200 && plan->step != step; i++) world_tick(w);
    assert_int_equal(plan->step, step);
    return plan;
}

static const struct fsm_plan *lose_at(uint8_t server, enum fsm_step step)
{
    set_up();
    const struct fsm_plan *plan = run_until(step);
    w->servers[server].alive = false;
    w->servers[server].down_at = w->now;
    return plan;
}

/* The master alone is open, one server acknowledges, and all that run follow it. */
static void assert_works(void)
{
    uint8_t master = world_cluster(w)->master;
    assert_true(w->servers[master].alive);
    assert_int_equal(world_clients(w, master), 1);
    for (uint8_t i = 0; i < w->servers_n; i++) {
        if (!w->servers[i].alive) continue;
        assert_int_equal(w->servers[i].read_only, i != master);
        if (i != master) assert_true(w->servers[i].receiving && w->servers[i].source == master);
    }
}

static void a_lost_replica_leaves_the_old_master_working_within_a_second(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 2 * ARRAY_LEN(undoable); i++) {
        uint8_t victim = i % 2 == 0 ? NEW : ACKER;
        const struct fsm_plan *plan = lose_at(victim, undoable[i / 2]);
        world_run(w, 1000);
        assert_non_null(strstr(PHRASE_SHOWN(plan->reason), "db1 stays master"));
        assert_int_equal(world_cluster(w)->epoch, 1);
        assert_works();
        world_restart_and_forget(&w->servers[victim]);
        world_run(w, 8000);
        assert_works();
        assert_int_equal(ask(FSM_SERVER_NONE), FSM_OK);
    }
}

static bool gives_up(void)
{
    static struct verb_outcome outcomes[FSM_SERVERS_MAX];
    static struct plan_update update;
    struct plan_input in;
    world_input(w, &in, outcomes);
    plan_step(&in, &update);
    return update.propose && update.command.kind == CMD_PLAN_STEP && update.command.u.plan_step.next == STEP_UNDO;
}

static void old_reports_of_a_closed_master_undo_nothing(void **state)
{
    (void)state;
    set_up();
    (void)run_until(STEP_PREPARE);
    struct view *view = w->view;
    for (uint8_t m = 0; m < WORLD_MANAGERS; m++) view->managers[m].servers[OLD].facts.read_only = m != view->self;
    assert_false(gives_up());
    view->managers[view->self].servers[OLD].facts.read_only = true;
    assert_true(gives_up());
}

static void late_probes_of_a_master_that_feeds_its_replica_undo_nothing(void **state)
{
    (void)state;
    w = world_begin(2, DURABILITY_LOSSLESS);
    w->state->version = 2;
    w->state->version_since = w->state->index;
    assert_int_equal(run_until(STEP_PREPARE)->acker, OLD);
    for (uint8_t m = 0; m < WORLD_MANAGERS; m++) {
        struct view_observation *o = &w->view->managers[m].servers[OLD];
        o->outcome = VIEW_TIMED_OUT;
        o->failing_ms = o->ok_age_ms = o->alive_age_ms = world_cluster(w)->timeout_ms;
    }
    assert_false(gives_up());
}

static void a_lost_old_master_is_replaced(void **state)
{
    (void)state;
    for (unsigned i = 0; i < ARRAY_LEN(undoable); i++) {
        (void)lose_at(OLD, undoable[i]);
        world_run(w, 1500);
        assert_int_equal(world_cluster(w)->master, NEW);
        assert_works();
    }
}

static void after_the_point_of_no_return_the_old_reign_stays_ended(void **state)
{
    (void)state;
    for (uint8_t victim = OLD; victim <= OTHER; victim++) {
        (void)lose_at(victim, STEP_OPEN);
        world_run(w, 9000);
        assert_true(world_cluster(w)->epoch >= 2);
        assert_works();
        world_restart(&w->servers[victim]);
        w->servers[victim].has_forgotten = w->servers[victim].source >= 0;
        world_run(w, 9000);
        assert_works();
    }
}

static void a_lost_acker_is_named_when_the_new_master_cannot_open(void **state)
{
    (void)state;
    const struct fsm_plan *plan = lose_at(ACKER, STEP_OPEN);
    world_run(w, 4000);
    assert_int_equal(plan->state, PLAN_STATE_FAILED);
    assert_non_null(strstr(PHRASE_SHOWN(plan->reason), "db3: it does not answer"));
}

static void a_server_that_was_cut_off_follows_later(void **state)
{
    (void)state;
    for (uint8_t server = OLD; server <= OTHER; server += OTHER) {
        set_up();
        (void)run_until(STEP_OPEN);
        memset(w->servers[server].cut, true, sizeof(w->servers[server].cut));
        world_run(w, 6000);
        memset(w->servers[server].cut, false, sizeof(w->servers[server].cut));
        world_run(w, 3000);
        assert_works();
        assert_int_equal(world_cluster(w)->backup, OLD);
    }
}

static void only_an_operator_undoes_a_late_write_on_the_old_master(void **state)
{
    (void)state;
    set_up();
    (void)run_until(STEP_OPEN);
    w->servers[OLD].executed++;
    w->servers[OLD].wrote_by = w->servers[OLD].came_from = OLD + 1;
    world_run(w, 9000);
    assert_int_equal(world_cluster(w)->servers[OLD].state, SERVER_QUARANTINED);
    assert_int_equal(w->state->salvages_n, 1);
    assert_false(w->state->salvages[0].is_undone);
}

static void a_write_during_the_freeze_undoes_it(void **state)
{
    (void)state;
    set_up();
    const struct fsm_plan *plan = run_until(STEP_PROMOTE);
    world_write(&w->servers[OLD], 1);
    world_run(w, 1000);
    assert_non_null(strstr(PHRASE_SHOWN(plan->reason), "read_only does not stop"));
    assert_works();
    w->servers[OLD].read_only = true; /* By hand: that is no unfinished switchover. */
    world_run(w, 3000);
    assert_int_equal(w->update->diagnosis.row, DIAGNOSIS_CLOSED);
}

static void an_abort_brings_the_next_acker_back(void **state)
{
    (void)state;
    set_up();
    const struct fsm_plan *plan = run_until(STEP_PREPARE);
    for (int i = 0; i < 50 && w->servers[ACKER].source != NEW; i++) world_tick(w);
    command.kind = CMD_PLAN_END;
    command.u.plan_end = (struct fsm_cmd_plan_end){.token = plan->token, .state = PLAN_STATE_ABORTED};
    assert_int_equal(world_propose(w, &command), FSM_OK);
    assert_int_equal(world_cluster(w)->reigns_n, 2);
    world_run(w, 2000);
    assert_works();
    assert_int_equal(world_cluster(w)->reigns_n, 1);
}

static void the_state_refuses_an_unproven_opening_and_a_late_undo(void **state)
{
    (void)state;
    set_up();
    const struct fsm_plan *plan = run_until(STEP_PROMOTE);
    command.kind = CMD_PLAN_STEP;
    command.u.plan_step = (struct fsm_cmd_plan_step){.token = plan->token, .done = STEP_PROMOTE, .next = STEP_OPEN};
    (void)TEXT_COPY(command.u.plan_step.target, plan->target);
    assert_int_equal(world_propose(w, &command), FSM_UNSAFE);
    for (int i = 0; i < 50 && plan->step != STEP_OPEN; i++) world_tick(w);
    command.u.plan_step = (struct fsm_cmd_plan_step){plan->token, STEP_OPEN, STEP_UNDO, .reason = "late"};
    assert_int_equal(world_propose(w, &command), FSM_INVALID);
    w->refused_n -= 2;
}

static void an_acker_that_slept_through_a_failover_is_listed_when_its_master_returns(void **state)
{
    (void)state;
    static struct verb_outcome outcomes[FSM_SERVERS_MAX];
    struct plan_input in;
    struct text t = TEXT_ON(said);
    set_up();
    w->servers[NEW].frozen = true;
    w->servers[NEW].down_at = w->now - 5000;
    world_look(w);
    world_input(w, &in, outcomes);
    assert_int_equal(plan_operator_failover(&in, ACKER, false, &command, &t), FSM_OK);
    assert_int_equal(world_propose(w, &command), FSM_OK);
    world_run(w, 15000);
    assert_int_equal(run_until(STEP_OPEN)->to, OLD);
    assert_true(fsm_set_has(world_cluster(w)->reigns[0].ackers, NEW));
}

/* The candidate stays behind for 'ms', and executes meanwhile or not. */
static const struct fsm_plan *lag_for(int64_t ms, bool moves)
{
    set_up();
    w->servers[NEW].slow_applier = true;
    world_write(&w->servers[OLD], 1000);
    world_run(w, 100);
    const struct fsm_plan *plan = run_until(STEP_VERIFY);
    for (int64_t end = w->now + ms; w->now < end; world_run(w, 500)) {
        assert_false(w->servers[OLD].read_only);
        if (!moves) continue;
        w->servers[NEW].applied = ++w->servers[NEW].executed;
        w->servers[NEW].moved_at = w->now;
    }
    w->servers[NEW].slow_applier = false;
    world_run(w, 3000);
    assert_works();
    return plan;
}

static void patience_with_a_backlog_goes_by_progress(void **state)
{
    (void)state;
    assert_string_equal(PHRASE_SHOWN(lag_for(20000, true)->reason), "");
    assert_int_equal(world_cluster(w)->master, NEW);
    assert_non_null(strstr(PHRASE_SHOWN(lag_for(6000, false)->reason), "db1 stays master"));
    assert_non_null(strstr(PHRASE_SHOWN(lag_for(47000, true)->reason), "db1 stays master"));
}

static void the_old_master_replaces_a_next_acker_that_is_slow_or_lost(void **state)
{
    (void)state;
    for (int is_lost = 0; is_lost <= 1; is_lost++) {
        set_up();
        w->state->version = FSM_VERSION_SPARE_ACKER;
        const struct fsm_plan *plan = run_until(STEP_VERIFY);
        assert_int_equal(plan->acker, ACKER);
        w->servers[ACKER].slow_applier = true;
        w->servers[ACKER].alive = !is_lost;
        w->servers[ACKER].down_at = w->now;
        world_write(&w->servers[OLD], 10);
        world_run(w, 1500);
        assert_int_equal(plan->acker, OLD);
        assert_false(w->servers[NEW].read_only);
        w->servers[ACKER].slow_applier = false;
        world_run(w, 8000);
        assert_works();
    }
}

static void assert_refused(uint8_t to, const char *why)
{
    assert_int_equal(ask(to), FSM_UNSAFE);
    if (strstr(said, why) == NULL) fail_msg("expected \"%s\" in \"%s\"", why, said);
    world_look(w);
}

/* Its verb has ended between CHANGE MASTER and START SLAVE. */
static void an_old_master_that_was_not_started_is_started(void **state)
{
    (void)state;
    set_up();
    const struct fsm_plan *plan = run_until(STEP_REPOINT);
    struct world_server *s = &w->servers[plan->from];
    s->frozen = true;
    s->down_at = w->now;
    world_run(w, 30000);
    assert_int_equal(plan->state, PLAN_STATE_FINISHED);
    s->frozen = s->receiving = s->applier = false;
    s->source = plan->to;
    s->received = s->executed;
    world_run(w, 10000);
    assert_works();
}

static void refusals_name_their_cause(void **state)
{
    (void)state;
    set_up();
    struct view_observation *seen = w->view->managers[w->view->self].servers;
    seen[OLD].facts.read_only = true;
    assert_refused(NEW, "db1 is read-only");
    seen[OLD].outcome = VIEW_REFUSED;
    assert_refused(NEW, "db1 does not answer");
    /* Another manager has read the master after the leader: regent status shows that reading. */
    struct view_observation *newer = &w->view->managers[(w->view->self + 1) % w->view->managers_n].servers[OLD];
    seen[OLD].ok_age_ms = 10;
    newer->ok_age_ms = 0;
    newer->facts.events.known = true;
    newer->facts.events.parked_n = 1;
    assert_refused(NEW, "events, which would begin to run");
    seen[OLD].facts.outside_n = 1;
    assert_refused(NEW, "from outside of the cluster");
    seen[NEW].outcome = VIEW_REFUSED;
    assert_refused(OTHER, "db2 may acknowledge writes, and does not answer");
    seen[NEW].facts.channels[0].io = VIEW_IO_NO;
    assert_refused(NEW, "db2 cannot take over: it does not receive");
    for (uint8_t i = NEW; i <= OTHER; i++) seen[i].facts.channels[0].gtid = false;
    assert_refused(FSM_SERVER_NONE, "no server can take over: db2: it replicates without GTID");
    seen[OLD].facts.log_replica_updates = false;
    seen[ACKER].facts.mysql.drops_relay_log = seen[OTHER].facts.mysql.drops_relay_log = true;
    assert_refused(NEW, "lacks log_slave_updates");
    w->state->version = 1;
    assert_refused(NEW, "upgraded");
}

/* MySQL: only the source plugin is loaded on the master, so the new one would find no acker. */
static void an_old_master_without_its_plugin_is_no_acker(void **state)
{
    (void)state;
    w = world_begin(2, DURABILITY_LOSSLESS);
    w->state->version = 2;
    w->state->version_since = w->state->index;
    world_run(w, 2000);
    assert_int_equal(ask(NEW), FSM_OK);
    for (int m = 0; m < WORLD_MANAGERS; m++) w->view->managers[m].servers[OLD].facts.mysql.lacks_semi_sync = true;
    assert_refused(NEW, "plugin");
}

static void a_second_try_opens_no_master_that_was_closed_by_hand(void **state)
{
    (void)state;
    set_up();
    assert_int_equal(ask(FSM_SERVER_NONE), FSM_OK);
    command.u.plan_begin.kill_after_s = 30;
    assert_int_equal(world_propose(w, &command), FSM_OK);
    const struct fsm_plan *plan = fsm_plan_find(w->state, world_cluster(w)->plan);
    w->servers[OLD].never_closes = true;
    world_run(w, 5000);
    assert_true(plan->state == PLAN_STATE_RUNNING && plan->step == STEP_VERIFY && plan->step_at[STEP_FREEZE].us != 0);
    assert_works();

    world_lead(w, w->view->self == 0 ? 1 : 0); /* It does not know how the first undo has ended. */
    world_run(w, 2000);
    w->servers[OLD].read_only = true;
    world_run(w, 15000);
    assert_non_null(strstr(PHRASE_SHOWN(plan->reason), "db1 stays master"));
    assert_true(w->servers[OLD].read_only);
    assert_int_equal(w->update->diagnosis.row, DIAGNOSIS_CLOSED);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_teardown(name, teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_lost_replica_leaves_the_old_master_working_within_a_second),
        TEST(late_probes_of_a_master_that_feeds_its_replica_undo_nothing),
        TEST(a_lost_old_master_is_replaced),
        TEST(after_the_point_of_no_return_the_old_reign_stays_ended),
        TEST(a_lost_acker_is_named_when_the_new_master_cannot_open),
        TEST(a_server_that_was_cut_off_follows_later),
        TEST(only_an_operator_undoes_a_late_write_on_the_old_master),
        TEST(a_write_during_the_freeze_undoes_it),
        TEST(an_abort_brings_the_next_acker_back),
        TEST(a_second_try_opens_no_master_that_was_closed_by_hand),
        TEST(the_state_refuses_an_unproven_opening_and_a_late_undo),
        TEST(an_acker_that_slept_through_a_failover_is_listed_when_its_master_returns),
        TEST(patience_with_a_backlog_goes_by_progress),
        TEST(the_old_master_replaces_a_next_acker_that_is_slow_or_lost),
        TEST(an_old_master_that_was_not_started_is_started),
        TEST(refusals_name_their_cause),
        TEST(an_old_master_without_its_plugin_is_no_acker),
        TEST(old_reports_of_a_closed_master_undo_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
