/* The check of a forked standby site, and the undo of its tail (G5), round by round. */
#include "plan/due/fork.h"
#include "plan/restarted.h"
#include "plan/rules/ring.h"
#include "plan/rules/stopped.h"
#include "tests/unit/sites_fixture.h"

static void the_check_keeps_the_relay_log_while_the_primary_is_lost(void **arg)
{
    struct work w = turn_to_west();
    struct view_channel *link = &facts(WEST, MASTER)->channels[0];
    (void)arg;
    west->fork = (struct fsm_fork){.stage = FORK_UNCHECKED, .at = "0-1-15"};
    facts(WEST, MASTER)->outside_n = 1;
    *link = (struct view_channel){.applier = true, .received = "0-1-12"};
    ring_link_name("site-west", link->name);
    observe(EAST, ALL, VIEW_TIMED_OUT);
    assert_false(fork_begin(&w));
    link->applier = false;
    decide();
    perform(VERB_STATE_DONE);
    assert_int_equal(update.verbs[0].kind, VERB_UNLINK);
    assert_false(update.verbs[0].may_refetch);
    observe(EAST, ALL, VIEW_OK);
    decide();
    assert_true(update.verbs[0].may_refetch);
}

static void a_discard_does_not_take_its_own_start_for_a_stop_by_hand(void **arg)
{
    const struct fsm_plan discard = {.kind = PLAN_DISCARD, .token = 77};
    struct work w = turn_to_west();
    (void)arg;
    w.plan = &discard;
    facts(WEST, ACKER)->channels[0] = (struct view_channel){.io = VIEW_IO_CONNECTING, .gtid = true};
    assert_true(stopped_is_spared(&w, ACKER));
    facts(WEST, ACKER)->token = discard.token;
    assert_false(stopped_is_spared(&w, ACKER));
}

static void an_acker_that_has_missed_a_discard_is_not_ahead(void **arg)
{
    const struct work w = {.in = &in, .cluster = east};
    struct text reason = TEXT_ON(east->servers[ACKER].reason);
    (void)arg;
    (void)TEXT_COPY(facts(EAST, ACKER)->executed, "0-1-11");
    east->servers[ACKER].state = SERVER_QUARANTINED;
    assert_int_equal(restarted_ahead(&w), FSM_BIT(ACKER));
    PHRASE_ADD(&reason, x->state->version, has_discarded);
    assert_int_equal(restarted_ahead(&w), 0);
}

/* The head has executed 0-1-10, and the primary answers. */
static struct view_channel *fork_with_relay_log(const char *received)
{
    struct view_channel *link = &facts(WEST, MASTER)->channels[0];
    west->fork = (struct fsm_fork){.stage = FORK_UNCHECKED, .at = "0-1-15"};
    facts(WEST, MASTER)->outside_n = 1;
    *link = (struct view_channel){.io = VIEW_IO_NO, .applier = true};
    (void)TEXT_COPY(link->received, received);
    ring_link_name("site-west", link->name);
    return link;
}

static void assert_check_keeps_relay_log(void)
{
    (void)turn_to_west();
    decide();
    perform(VERB_STATE_DONE);
    assert_int_equal(update.verbs[0].kind, VERB_UNLINK);
    assert_false(update.verbs[0].may_refetch);
}

static void a_relay_log_beyond_the_fork_is_executed_before_the_check(void **arg)
{
    struct work w = turn_to_west();
    (void)arg;
    (void)fork_with_relay_log("0-1-16");
    assert_false(fork_begin(&w));
    (void)TEXT_COPY(facts(WEST, MASTER)->binlog, "0-1-16");
    assert_true(fork_begin(&w));
}

static void a_relay_log_that_may_still_grow_is_not_dropped(void **arg)
{
    struct view_channel *link = fork_with_relay_log("0-1-15");
    (void)arg;
    link->io = VIEW_IO_YES;
    assert_check_keeps_relay_log();
    link->io = VIEW_IO_NO;
    decide();
    assert_true(update.verbs[0].may_refetch);
}

static void a_relay_log_that_cannot_be_executed_is_kept(void **arg)
{
    (void)arg;
    fork_with_relay_log("0-1-16")->applier = false;
    assert_check_keeps_relay_log();
    perform(VERB_STATE_FAILED);
    assert_int_equal(west->fork.stage, FORK_DIVERGED);
    assert_non_null(strstr(west->fork.why, "relay log"));
}

static void a_discard_that_is_given_up_does_not_deny_its_undo(void **arg)
{
    (void)arg;
    west->fork = (struct fsm_fork){.stage = FORK_UNDOING, .at = "0-1-9"};
    (void)turn_to_west();
    decide();
    const struct fsm_plan *discard = fsm_plan_find(x->state, west->plan);
    assert_int_equal(discard->kind, PLAN_DISCARD);
    west->fork.stage = FORK_DIVERGED;
    decide();
    assert_int_equal(discard->state, PLAN_STATE_FAILED);
    assert_true(phrase_has(discard->reason, PHRASE_discard_given_up));
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, fixture_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_check_keeps_the_relay_log_while_the_primary_is_lost),
        TEST(a_discard_does_not_take_its_own_start_for_a_stop_by_hand),
        TEST(an_acker_that_has_missed_a_discard_is_not_ahead),
        TEST(a_relay_log_beyond_the_fork_is_executed_before_the_check),
        TEST(a_relay_log_that_may_still_grow_is_not_dropped),
        TEST(a_relay_log_that_cannot_be_executed_is_kept),
        TEST(a_discard_that_is_given_up_does_not_deny_its_undo),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
