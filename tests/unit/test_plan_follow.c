/* A stopped replica is made to follow (plan/repair/kind_follow.c): as acker or not, and when it is not begun
 * at all. What happens in order is in tests/golden/plan_follow*.txt. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "plan_world.h"

enum { DB1 = 0, DB2 = 1, DB3 = 2, DB4 = 3 };

static struct world *w;

static void begin(enum fsm_durability durability)
{
    w = world_begin(4, durability);
}

static int teardown(void **state)
{
    (void)state;
    return world_end_clean(w);
}

static void restart(uint8_t server)
{
    world_restart_and_forget(&w->servers[server]);
}

static const struct fsm_plan *newest(void)
{
    const struct fsm_plan *plan = NULL;
    for (unsigned i = 0; i < FSM_PLANS_MAX; i++) {
        const struct fsm_plan *p = &w->state->plans[i];
        if (p->token != 0 && (plan == NULL || p->token > plan->token)) plan = p;
    }
    return plan;
}

static bool follows(uint8_t server)
{
    return w->servers[server].receiving && w->servers[server].source == (int)world_cluster(w)->master;
}

static void assert_left_alone(uint8_t server, const char *why)
{
    char buffer[FSM_TEXT_SIZE * 2];
    struct text t = TEXT_ON(buffer);
    world_run(w, 3000);
    assert_int_equal(newest()->kind, PLAN_ENROL);
    assert_false(follows(server));
    plan_report_stopped(w->state, 0, w->view, server, &t);
    if (strstr(buffer, why) == NULL) fail_msg("expected \"%s\" in \"%s\"", why, buffer);
}

/* Two in A, as after a failover whose first acker did not attach. */
static struct fsm_reign *grow(uint8_t server)
{
    struct fsm_reign *reign = &w->state->clusters[0].reigns[0];
    reign->ackers |= FSM_BIT(server);
    return reign;
}

static void test_plain_when_another_acknowledges(void **state)
{
    (void)state;
    begin(DURABILITY_LOSSLESS);
    struct fsm_reign *reign = grow(DB3);
    restart(DB3);
    world_run(w, 3000);
    assert_int_equal(newest()->kind, PLAN_FOLLOW);
    assert_int_equal(newest()->state, PLAN_STATE_FINISHED);
    assert_int_equal(newest()->acker, FSM_SERVER_NONE);
    assert_true(follows(DB3) && !w->servers[DB3].replica_flag);
    assert_int_equal(reign->ackers, FSM_BIT(DB2)); /* It has left A, so that the reign can be proven. */
    world_run(w, 3000);
    assert_true(reign->lossless);
}

static void test_acker_when_nobody_else_does(void **state)
{
    (void)state;
    begin(DURABILITY_LOSSLESS);
    struct fsm_reign *reign = grow(DB3);
    w->servers[DB2].receiving = false; /* Stopped by hand. */
    restart(DB3);
    world_run(w, 6000);
    assert_int_equal(newest()->from, DB3);
    assert_int_equal(newest()->acker, DB3);
    assert_true(follows(DB3) && w->servers[DB3].replica_flag && !follows(DB2));
    assert_int_equal(reign->ackers, FSM_BIT(DB2) | FSM_BIT(DB3));
}

static void test_nobody_leaves_a_before_the_others_have_all(void **state)
{
    (void)state;
    begin(DURABILITY_LOSSLESS);
    struct fsm_reign *reign = grow(DB3);
    restart(DB3);
    for (int i = 0; i < 100 && world_cluster(w)->plan == 0; i++) world_tick(w);
    assert_int_equal(newest()->acker, FSM_SERVER_NONE);
    w->servers[DB2].receiving = false; /* What the master writes now, db3 alone could have acknowledged. */
    world_write(&w->servers[DB1], 1);
    world_run(w, 20000);
    assert_true(follows(DB3));
    assert_int_equal(world_cluster(w)->plan, 0);
    assert_int_equal(reign->ackers, FSM_BIT(DB2) | FSM_BIT(DB3));
}

static void test_proof_is_withdrawn_first(void **state)
{
    (void)state;
    begin(DURABILITY_LOSSLESS);
    restart(DB2);
    w->servers[DB2].cut[1] = w->servers[DB2].cut[2] = true; /* One manager alone is not believed. */
    for (int i = 0; i < 300; i++) {
        world_tick(w);
        if (world_cluster(w)->plan != 0) assert_false(fsm_reign_current(world_cluster(w))->lossless);
    }
    assert_true(fsm_reign_current(world_cluster(w))->lossless);
    assert_false(follows(DB2));
    w->servers[DB2].cut[1] = w->servers[DB2].cut[2] = false;
    world_run(w, 6000);
    assert_true(follows(DB2) && w->servers[DB2].replica_flag);
    assert_true(fsm_reign_current(world_cluster(w))->lossless);
}

/* A lock wait time-out is over when the lock is; a duplicate key stays one. */
static void test_applier_that_a_lock_stopped_is_started(void **state)
{
    (void)state;
    begin(DURABILITY_LOSSLESS);
    w->servers[DB2].applier = false;
    w->servers[DB2].sql_errno = 1205;
    world_run(w, 3000);
    assert_int_equal(newest()->kind, PLAN_FOLLOW);
    assert_int_equal(newest()->state, PLAN_STATE_FINISHED);
    assert_true(follows(DB2) && w->servers[DB2].applier && w->servers[DB2].replica_flag);

    w->servers[DB3].applier = false;
    w->servers[DB3].sql_errno = 3030;
    world_run(w, 3000);
    assert_true(w->servers[DB3].applier);

    w->servers[DB3].applier = false;
    w->servers[DB3].sql_errno = 1062;
    uint64_t before = newest()->token;
    world_run(w, 3000);
    assert_true(newest()->token == before && !w->servers[DB3].applier);
    char buffer[FSM_TEXT_SIZE * 2];
    struct text t = TEXT_ON(buffer);
    plan_report_stopped(w->state, 0, w->view, DB3, &t);
    assert_non_null(strstr(buffer, "START SLAVE SQL_THREAD"));
}

static void test_no_advice_from_a_reading_before_the_stop(void **state)
{
    (void)state;
    char buffer[FSM_TEXT_SIZE * 2];
    struct text t = TEXT_ON(buffer);
    begin(DURABILITY_LOSSLESS);
    world_look(w);
    struct view_observation before = w->view->managers[w->view->self].servers[DB3];
    before.age_ms = before.ok_age_ms = 300;
    for (uint8_t m = 0; m < w->view->managers_n; m++) {
        w->view->managers[m].servers[DB3].facts.channels[0].io = VIEW_IO_NO;
    }
    w->view->managers[w->view->self].servers[DB3] = before;
    plan_report_stopped(w->state, 0, w->view, DB3, &t);
    assert_string_equal(buffer, "");
}

/* A former master that an operator brought back: its applier would wait for acknowledgements for ever. */
static void test_replica_that_is_a_source_still(void **state)
{
    (void)state;
    begin(DURABILITY_LOSSLESS);
    w->servers[DB3].source_enabled = true;
    world_run(w, 3000);
    assert_int_equal(newest()->kind, PLAN_FOLLOW);
    assert_int_equal(newest()->from, DB3);
    assert_string_equal(newest()->verdict, "replica-is-source");
}

/* An operator who stops an applier has a reason, also on a former master. */
static void test_source_whose_applier_was_stopped_by_hand(void **state)
{
    (void)state;
    begin(DURABILITY_LOSSLESS);
    w->servers[DB3].source_enabled = true;
    w->servers[DB3].applier = false;
    world_run(w, 3000);
    assert_int_equal(newest()->kind, PLAN_ENROL);
    assert_false(w->servers[DB3].applier);
}

static void test_errant_is_left_alone(void **state)
{
    (void)state;
    begin(DURABILITY_PREFER_LOSSLESS);
    restart(DB3);
    w->servers[DB3].executed++;
    w->servers[DB3].wrote_by = DB3 + 1;
    assert_left_alone(DB3, "rebuild it");
}

static void test_error_is_left_alone(void **state)
{
    (void)state;
    begin(DURABILITY_PREFER_LOSSLESS);
    restart(DB3);
    w->servers[DB3].sql_errno = 1062;
    assert_left_alone(DB3, "correct its cause");
}

/* A master whose disk has lost writes is read-only, and lacks what its replicas have. */
static void test_no_rebuild_is_advised_beside_a_read_only_master(void **state)
{
    (void)state;
    begin(DURABILITY_PREFER_LOSSLESS);
    restart(DB3);
    w->servers[DB3].executed++;
    w->servers[DB1].read_only = true;
    assert_left_alone(DB3, "keep its data and relay log");
}

static void test_no_start_is_advised_on_the_acker_of_a_lost_candidate(void **state)
{
    (void)state;
    begin(DURABILITY_PREFER_LOSSLESS);
    struct fsm_cluster *c = world_cluster(w);
    char buffer[FSM_TEXT_SIZE * 2];
    struct text t = TEXT_ON(buffer);
    restart(DB3);
    w->servers[DB3].sql_errno = 1062;
    world_look(w);
    c->reigns[c->reigns_n++] =
        (struct fsm_reign){.epoch = c->epoch + 1, .master = DB2, .ackers = FSM_BIT(DB3), .k = 1, .opened = true};
    plan_report_stopped(w->state, 0, w->view, DB3, &t);
    c->reigns_n--;
    assert_non_null(strstr(buffer, "leave it as it is"));
}

static void test_stopped_by_hand_is_left_alone(void **state)
{
    (void)state;
    begin(DURABILITY_PREFER_LOSSLESS);
    w->servers[DB3].receiving = w->servers[DB3].applier = false;
    assert_left_alone(DB3, "by hand");
}

static void test_stranger_is_left_alone(void **state)
{
    (void)state;
    begin(DURABILITY_PREFER_LOSSLESS);
    restart(DB3);
    (void)TEXT_COPY(w->servers[DB3].identity, "another");
    assert_left_alone(DB3, "this manager cannot read both");
}

static void test_no_failover_is_advised_while_the_master_answers(void **state)
{
    (void)state;
    char buffer[FSM_TEXT_SIZE] = "";
    struct text t = TEXT_ON(buffer);
    begin(DURABILITY_PREFER_LOSSLESS);
    restart(DB3);
    world_look(w);
    for (uint8_t m = 0; m < WORLD_MANAGERS; m++) w->view->managers[m].servers[DB1].outcome = VIEW_TOO_MANY;
    plan_report_stopped(w->state, 0, w->view, DB3, &t);
    assert_non_null(strstr(buffer, "until Regent can log in to db1"));
}

static void test_maintenance_is_left_alone(void **state)
{
    (void)state;
    begin(DURABILITY_PREFER_LOSSLESS);
    restart(DB3);
    w->state->clusters[0].servers[DB3].maintenance = true;
    assert_left_alone(DB3, "");
}

static void test_not_while_another_reign_was_opened(void **state)
{
    (void)state;
    begin(DURABILITY_PREFER_LOSSLESS);
    struct fsm_cluster *c = &w->state->clusters[0];
    c->reigns[1] = (struct fsm_reign){.epoch = 2, .master = DB4, .k = 1, .ackers = FSM_BIT(DB3), .opened = true};
    c->reigns_n = 2;
    c->epoch_used = 2;
    restart(DB3); /* db4 is read-only: its reign is over, and db3 may have acknowledged what only these two have. */
    assert_left_alone(DB3, "an earlier failover did not finish");
}

/* Committed late: the master may be lost by now, and what the verb throws away is with nobody else. */
static void test_master_is_read_before_the_verb(void **state)
{
    (void)state;
    begin(DURABILITY_PREFER_LOSSLESS);
    restart(DB3);
    for (int i = 0; i < 100 && world_cluster(w)->plan == 0; i++) world_tick(w);
    assert_int_equal(newest()->kind, PLAN_FOLLOW);
    w->servers[DB1].cut[0] = true;
    w->servers[DB1].cut_at[0] = w->now;
    world_run(w, 1000);
    assert_int_not_equal(w->verbs[DB3].verb.token, newest()->token);
    w->servers[DB1].cut[0] = false;
    world_run(w, 1000);
    assert_true(follows(DB3));
}

static void test_token_of_a_plan_that_did_its_work(void **state)
{
    (void)state;
    begin(DURABILITY_PREFER_LOSSLESS);
    restart(DB3);
    world_run(w, 3000);
    assert_true(follows(DB3));
    uint64_t token = newest()->token;
    w->servers[DB3].receiving = false; /* By hand, after Regent's plan. */
    world_run(w, 9000);
    assert_int_equal(newest()->token, token);
    assert_false(follows(DB3));
}

/* --- late, not broken --- */

static bool is_member(uint8_t server)
{
    return world_cluster(w)->servers[server].state == SERVER_MEMBER;
}

static const char *told(uint8_t server)
{
    static char buffer[FSM_TEXT_SIZE * 2];
    struct text t = TEXT_ON(buffer);
    (void)plan_report_backlog(world_cluster(w), w->view, server, &t);
    return buffer;
}

/* The master dies while db3 has 50 transactions to apply, and a report holds a lock there. */
static void lose_master_with_backlog(void)
{
    w->servers[DB3].slow_applier = true;
    world_write(&w->servers[DB1], 50);
    world_run(w, 100);
    w->servers[DB1].alive = false;
    w->servers[DB1].down_at = w->now;
    world_run(w, 8000);
    assert_int_equal(world_cluster(w)->master, DB2);
    assert_int_equal(world_cluster(w)->plan, 0);
}

static void test_backlog_is_applied_first(void **state)
{
    (void)state;
    begin(DURABILITY_PREFER_LOSSLESS);
    lose_master_with_backlog();
    uint64_t token = newest()->token;
    assert_true(is_member(DB3) && !follows(DB3) && follows(DB4));
    assert_non_null(strstr(told(DB3), "executed 0-1-105 of 0-1-155"));
    world_run(w, 600000); /* No plan waits for it: another one may be needed. */
    assert_int_equal(newest()->token, token);
    w->servers[DB3].slow_applier = false;
    world_run(w, 3000);
    assert_true(is_member(DB3) && follows(DB3));
    assert_string_equal(told(DB3), "");
}

static void test_who_was_away_follows_the_new_master(void **state)
{
    (void)state;
    begin(DURABILITY_PREFER_LOSSLESS);
    w->servers[DB3].frozen = true;
    w->servers[DB3].down_at = w->now;
    lose_master_with_backlog();
    assert_true(is_member(DB3));
    w->servers[DB3].frozen = w->servers[DB3].slow_applier = false;
    world_run(w, 4000);
    assert_true(is_member(DB3) && follows(DB3));
}

static void test_the_next_master_dies_too(void **state)
{
    (void)state;
    begin(DURABILITY_PREFER_LOSSLESS);
    lose_master_with_backlog();
    w->servers[DB3].slow_applier = false;
    world_run(w, 6000);
    w->servers[DB2].alive = false;
    w->servers[DB2].down_at = w->now;
    world_run(w, 8000);
    uint8_t master = world_cluster(w)->master;
    assert_true(master == DB3 || master == DB4);
    assert_false(w->servers[master].read_only);
}

static void test_receiver_that_gave_up(void **state)
{
    (void)state;
    begin(DURABILITY_PREFER_LOSSLESS);
    w->servers[DB3].receiving = false;
    w->servers[DB3].io_errno = 2003; /* master_retry_count is used up. */
    world_run(w, 3000);
    assert_true(follows(DB3));
    assert_string_equal(newest()->verdict, "receiver-gave-up");
}

static void test_receiver_at_a_torn_log_is_started_once(void **state)
{
    (void)state;
    begin(DURABILITY_PREFER_LOSSLESS);
    w->servers[DB3].has_read_torn_log = true;
    for (unsigned n = 0; n < 2; n++) {
        w->servers[DB3].receiving = false;
        w->servers[DB3].io_errno = 1236;
        world_run(w, 20000);
        assert_int_equal(follows(DB3), n == 0);
    }
    char buffer[FSM_TEXT_SIZE * 2];
    struct text t = TEXT_ON(buffer);
    plan_report_stopped(w->state, 0, w->view, DB3, &t);
    assert_non_null(strstr(buffer, "it stopped on an error"));
}

static void test_receiver_that_was_refused(void **state)
{
    (void)state;
    begin(DURABILITY_PREFER_LOSSLESS);
    w->servers[DB3].receiving = false;
    w->servers[DB3].io_errno = 1236; /* The master's binlog has not what it asks for. */
    assert_left_alone(DB3, "correct its cause");
}

static void test_chain_by_hand_is_left_alone(void **state)
{
    (void)state;
    begin(DURABILITY_PREFER_LOSSLESS);
    w->servers[DB4].source = DB3;
    assert_left_alone(DB4, "from another replica");
}

/* A switchover has repointed db4 long ago. A plan follow fails, and an operator attaches db4 to that former master. */
static void test_chain_by_hand_after_a_failed_follow_is_left_alone(void **state)
{
    char buffer[FSM_TEXT_SIZE * 2];
    struct text t = TEXT_ON(buffer);
    (void)state;
    begin(DURABILITY_PREFER_LOSSLESS);
    w->servers[DB4].source = DB3;
    world_run(w, 3000);
    struct fsm_plan *move = &w->state->plans[1], *follow = &w->state->plans[2];
    *move = (struct fsm_plan){
        .token = newest()->token + 1, .kind = PLAN_SWITCHOVER, .state = PLAN_STATE_FINISHED, .from = DB3, .to = DB1};
    move->found[DB4].set = true;
    *follow = (struct fsm_plan){
        .token = move->token + 1, .kind = PLAN_FOLLOW, .state = PLAN_STATE_FAILED, .from = DB4, .to = DB1};
    for (uint8_t m = 0; m < WORLD_MANAGERS; m++) {
        w->view->managers[m].servers[DB4].facts.token = follow->token;
        w->view->managers[m].servers[DB4].facts.has_resumed = true;
    }
    plan_report_stopped(w->state, 0, w->view, DB4, &t);
    *move = *follow = (struct fsm_plan){0};
    assert_non_null(strstr(buffer, "from another replica"));
}

/* No verb acts on it, but the managers read it well. */
static void test_missing_fence_row_is_not_blamed_on_the_network(void **state)
{
    (void)state;
    begin(DURABILITY_PREFER_LOSSLESS);
    world_cluster(w)->paused = true;
    w->servers[DB4].source = DB3;
    w->servers[DB4].identity[0] = '\0';
    assert_left_alone(DB4, "regent.fence");
}

static void test_open_master_is_not_blamed_for_a_wait(void **state)
{
    char buffer[FSM_TEXT_SIZE * 2];
    struct text t = TEXT_ON(buffer);
    (void)state;
    begin(DURABILITY_LOSSLESS);
    world_cluster(w)->paused = true;
    restart(DB3);
    world_run(w, 3000);
    world_cluster(w)->paused = false;
    assert_int_equal(plan_report_stopped(w->state, 0, w->view, DB3, &t), REPLICA_STOP_IS_REPAIRED);
    assert_string_equal(buffer, "Regent makes it follow again when no more urgent repair is due");
}

static void test_failure_says_why_the_fence_row_is_missing(void **state)
{
    (void)state;
    begin(DURABILITY_LOSSLESS);
    w->enrolment_ends = VERB_STATE_FAILED;
    w->servers[DB3].identity[0] = '\0';
    world_run(w, 4500);
    assert_int_equal(newest()->state, PLAN_STATE_FAILED);
    assert_non_null(strstr(newest()->reason, "no regent.fence on db3: access denied"));
    char buffer[FSM_TEXT_SIZE * 2];
    struct text t = TEXT_ON(buffer);
    plan_report_stopped(w->state, 0, w->view, DB3, &t);
    assert_non_null(strstr(buffer, "no regent.fence on db3: access denied"));
}

/* The executor does not tell a refused login from a session that has ended. */
static void test_refused_login_ends_the_plan_for_a_fence_row_early(void **state)
{
    (void)state;
    begin(DURABILITY_LOSSLESS);
    w->enrolment_ends = VERB_STATE_UNKNOWN;
    w->servers[DB3].identity[0] = '\0';
    world_run(w, 4500);
    assert_int_equal(newest()->state, PLAN_STATE_FAILED);
    assert_non_null(strstr(newest()->reason, "no regent.fence on db3: access denied"));
}

int main(void)
{
#define T(test) cmocka_unit_test_teardown(test, teardown)
    const struct CMUnitTest tests[] = {
        T(test_no_rebuild_is_advised_beside_a_read_only_master),
        T(test_no_start_is_advised_on_the_acker_of_a_lost_candidate),
        T(test_plain_when_another_acknowledges), T(test_acker_when_nobody_else_does),
        T(test_nobody_leaves_a_before_the_others_have_all), T(test_proof_is_withdrawn_first),
        T(test_applier_that_a_lock_stopped_is_started), T(test_replica_that_is_a_source_still),
        T(test_no_advice_from_a_reading_before_the_stop),
        T(test_source_whose_applier_was_stopped_by_hand),
        T(test_receiver_at_a_torn_log_is_started_once),
        T(test_errant_is_left_alone), T(test_error_is_left_alone), T(test_stopped_by_hand_is_left_alone),
        T(test_stranger_is_left_alone), T(test_maintenance_is_left_alone),
        T(test_not_while_another_reign_was_opened), T(test_master_is_read_before_the_verb),
        T(test_token_of_a_plan_that_did_its_work), T(test_backlog_is_applied_first),
        T(test_who_was_away_follows_the_new_master), T(test_the_next_master_dies_too), T(test_receiver_that_gave_up),
        T(test_receiver_that_was_refused), T(test_chain_by_hand_is_left_alone),
        T(test_chain_by_hand_after_a_failed_follow_is_left_alone),
        T(test_no_failover_is_advised_while_the_master_answers),
        T(test_missing_fence_row_is_not_blamed_on_the_network),
        T(test_open_master_is_not_blamed_for_a_wait),
        T(test_failure_says_why_the_fence_row_is_missing),
        T(test_refused_login_ends_the_plan_for_a_fence_row_early),
    };
    return cmocka_run_group_tests_name("plan_follow", tests, NULL, NULL);
}
