/* REVOKE with replicas that lag, are locked or delayed, or execute a long relay log after a restart. */
#include "tests/unit/revoke_rig.h"

/* db2 alone has the last transactions, and has needed longer for its relay log than the step may take. */
static void assert_awaits_position_after_relay_log(void)
{
    (void)is_revoked(DB3, 60000, "0-11-1230", "0-11-1230");
    (void)is_revoked(DB4, 60000, "0-11-1230", "0-11-1230");
    step_ms = 60000;
    (void)says(DB2, VERB_SALVAGE, VERB_STATE_DONE, 0);
    assert_int_equal(asked(DB2), VERB_REVOKE);
    (void)says(DB2, VERB_REVOKE, VERB_STATE_RUNNING, SOON_MS);
    assert_waits();
    (void)is_revoked(DB2, 0, "0-11-1234", "0-11-1234");
}

static void a_long_relay_log_counts_when_a_loss_is_accepted(void **state)
{
    (void)state;
    plan->by_operator = plan->accept_loss = true;
    plan->to = DB3;
    assert_awaits_position_after_relay_log();
    h->view.readings[DB2].started_s++;
    assert_int_equal(assert_goes_on(DB3, "0-11-1234")->holder, DB2);
}

static void a_failover_does_not_fail_at_the_end_of_a_long_relay_log(void **state)
{
    (void)state;
    assert_awaits_position_after_relay_log();
    (void)assert_goes_on(DB2, "0-11-1234");
    TEXT_COPY(says(DB2, VERB_REVOKE, VERB_STATE_RUNNING, SOON_MS)->error, "of the attempt before");
    (void)assert_fails();
}

static void one_failed_probe_gives_up_no_relay_log(void **state)
{
    (void)state;
    plan->by_operator = plan->accept_loss = true;
    plan->to = DB3;
    assert_awaits_position_after_relay_log();
    (void)says(DB2, VERB_SALVAGE, VERB_STATE_RUNNING, LATE_MS);
    handmade_fails(h, DB2, VIEW_TIMED_OUT);
    assert_waits();
    h->view.managers[0].servers[DB2].ok_age_ms = WORK_GIVE_UP_MS;
    (void)assert_goes_on(DB3, "0-11-1230");
}

static void an_unprotected_failover_waits_a_while_for_a_relay_log(void **state)
{
    (void)state;
    cluster->durability = DURABILITY_ASYNC;
    cluster->reigns[0].lossless = false;
    for (uint8_t i = DB3; i <= DB4; i++) HANDMADE_FACTS(h, i, f->channels[0].io = VIEW_IO_CONNECTING);
    HANDMADE_FACTS(h, DB2, (f->channels[0].io = VIEW_IO_NO, f->token = 117));
    (void)is_revoked(DB3, 5000, "0-11-1230", "0-11-1230");
    (void)is_revoked(DB4, 5000, "0-11-1229", "0-11-1229");
    (void)says(DB2, VERB_SALVAGE, VERB_STATE_RUNNING, 5000);
    step_ms = 30000;
    (void)assert_goes_on(DB3, "0-11-1230");
    step_ms = 5000;
    assert_waits();
    (void)says(DB2, VERB_SALVAGE, VERB_STATE_DONE, 0);
    assert_waits();
    (void)is_revoked(DB2, 0, "0-11-1234", "0-11-1234");
    (void)assert_goes_on(DB2, "0-11-1234");
}

static bool ends_locks_on(uint8_t server)
{
    assert_int_equal(asked(server), VERB_REVOKE);
    const struct verb *v = update.verbs;
    while (v->server != server) v++;
    return v->ends_locks;
}

static void async_master_is_gone(void)
{
    cluster->durability = DURABILITY_ASYNC;
    cluster->reigns[0].lossless = false;
    for (uint8_t i = DB2; i <= DB4; i++) HANDMADE_FACTS(h, i, f->channels[0].io = VIEW_IO_CONNECTING);
}

static void a_lost_replica_with_the_last_writes_in_its_relay_log_is_quarantined(void **state)
{
    (void)state;
    async_master_is_gone();
    for (uint8_t i = DB2; i <= DB3; i++) (void)is_revoked(i, LATE_MS, "0-11-1234", "0-11-1234");
    HANDMADE_FACTS(h, DB4, TEXT_COPY(f->executed, "0-11-1000"));
    handmade_fails(h, DB4, VIEW_REFUSED);
    assert_int_equal(assert_goes_on(DB2, "0-11-1234")->set_aside, 0);
    HANDMADE_FACTS(h, DB4, TEXT_COPY(f->channels[0].received, "0-11-1239"));
    assert_int_equal(assert_goes_on(DB2, "0-11-1234")->set_aside, FSM_BIT(DB4));
}

static void a_lagging_candidate_that_only_seemed_ahead_gives_way(void **state)
{
    (void)state;
    async_master_is_gone();
    plan->to = DB4;
    for (uint8_t i = DB2; i <= DB3; i++) (void)is_revoked(i, LATE_MS, "0-11-1234", "0-11-1234");
    (void)is_revoked(DB4, LATE_MS, "0-11-1234", "0-11-1000");
    (void)assert_goes_on(DB4, "0-11-1234");
    HANDMADE_FACTS(h, DB4, f->backlog.age_ms = 5000);
    (void)assert_goes_on(DB2, "0-11-1234");
}

static void a_lock_is_ended_on_the_only_next_acker_when_it_has_more(void **state)
{
    (void)state;
    cluster->durability = DURABILITY_LOSSLESS;
    HANDMADE_FACTS(h, DB4, TEXT_COPY(f->channels[0].received, "0-11-1235"));
    (void)is_revoked(DB2, LATE_MS, "0-11-1234", "0-11-1234");
    (void)says(DB4, VERB_REVOKE, VERB_STATE_FAILED, 0);
    handmade_fails(h, DB3, VIEW_REFUSED);
    assert_true(ends_locks_on(DB4));
}

static void an_unprotected_failover_ends_a_lock_only_on_a_replica_that_has_more(void **state)
{
    (void)state;
    async_master_is_gone();
    HANDMADE_FACTS(h, DB3, TEXT_COPY(f->channels[0].received, "0-11-1235"));
    step_ms = 2000;
    (void)is_revoked(DB2, step_ms, "0-11-1234", "0-11-1234");
    for (uint8_t i = DB3; i <= DB4; i++) (void)says(i, VERB_REVOKE, VERB_STATE_FAILED, 0);
    assert_waits();
    assert_true(ends_locks_on(DB3));
    assert_false(ends_locks_on(DB4));
    step_ms = WORK_GIVE_UP_MS;
    (void)assert_goes_on(DB2, "0-11-1234");
}

static void a_lock_is_ended_on_the_acker_that_has_to_prove_the_reign(void **state)
{
    (void)state;
    plan->to = DB3;
    (void)is_revoked(DB3, LATE_MS, "0-11-1230", "0-11-1230");
    assert_true(ends_locks_on(DB2));
    assert_false(ends_locks_on(DB4));
}

static void a_replica_with_a_long_delay_is_left_behind_alone(void **state)
{
    (void)state;
    (void)is_revoked(DB2, LATE_MS, "0-11-1234", "0-11-1234");
    (void)is_revoked(DB3, LATE_MS, "0-11-1235", "0-11-1235");
    (void)is_revoked(DB4, LATE_MS, "0-11-1236", "0-11-1000");
    HANDMADE_FACTS(h, DB4, f->channels[0].delay_s = 5);
    assert_int_equal(assert_goes_on(DB2, "0-11-1236")->holder, DB4);
    HANDMADE_FACTS(h, DB4, f->channels[0].delay_s = 3600);
    const struct fsm_cmd_plan_step *step = assert_goes_on(DB2, "0-11-1235");
    assert_int_equal(step->holder, DB3);
    assert_int_equal(step->set_aside, FSM_BIT(DB4));
}

/* As when the lock of a backup job holds its first attempt up. */
static void no_loss_is_accepted_before_a_running_replica_has_had_its_time(void **state)
{
    (void)state;
    plan->by_operator = plan->accept_loss = true;
    plan->to = DB3;
    (void)is_revoked(DB3, 3000, "0-11-1230", "0-11-1230");
    (void)is_revoked(DB4, 3000, "0-11-1230", "0-11-1230");
    (void)says(DB2, VERB_REVOKE, VERB_STATE_UNKNOWN, 0);
    step_ms = 3000;
    assert_waits();
    step_ms = WORK_GIVE_UP_MS;
    (void)assert_goes_on(DB3, "0-11-1230");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_long_relay_log_counts_when_a_loss_is_accepted),
        TEST(a_failover_does_not_fail_at_the_end_of_a_long_relay_log),
        TEST(one_failed_probe_gives_up_no_relay_log),
        TEST(an_unprotected_failover_waits_a_while_for_a_relay_log),
        TEST(a_lost_replica_with_the_last_writes_in_its_relay_log_is_quarantined),
        TEST(a_lagging_candidate_that_only_seemed_ahead_gives_way),
        TEST(a_lock_is_ended_on_the_only_next_acker_when_it_has_more),
        TEST(an_unprotected_failover_ends_a_lock_only_on_a_replica_that_has_more),
        TEST(a_lock_is_ended_on_the_acker_that_has_to_prove_the_reign),
        TEST(a_replica_with_a_long_delay_is_left_behind_alone),
        TEST(no_loss_is_accepted_before_a_running_replica_has_had_its_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
