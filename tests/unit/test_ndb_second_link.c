/* N1: an SQL node that is no sink, and has a link from a cluster upstream. */
#include "tests/unit/ndb_world.h"

static void a_channel_beside_a_second_link_that_applies_is_not_ok(void **state)
{
    (void)state;
    set_up_ring("ab", false);
    route("ab", "no-link", 0);
    applied(1, 11, 40);
    struct view_observation *other = seen(1, 1);
    other->facts.channels_n = 1;
    other->facts.channels[0] = (struct view_channel){.source_host = "h", .source_port = 12};
    assert_string_equal(state_of("ab"), "ok"); /* As a former sink has it after a restart. */
    other->facts.channels[0].applier = true;
    assert_string_equal(state_of("ab"), "waiting");
    x->state->clusters[1].paused = true;
    assert_string_equal(state_of("ab"), "blocked");
    x->state->clusters[1].paused = false;

    begin(&(struct ndb_choice){.verdict = NDB_LEFTOVER, .from = 1, .to = FSM_SERVER_NONE});
    x->command.kind = CMD_PLAN_END;
    x->command.u.plan_end.token = w.cluster->plan;
    x->command.u.plan_end.state = PLAN_STATE_FAILED;
    assert_int_equal(apply(), FSM_OK);
    assert_string_equal(state_of("ab"), "blocked");
    other->outcome = VIEW_TIMED_OUT;
    other->ok_age_ms = 5000;
    assert_string_equal(state_of("ab"), "blocked");
    seen(1, 0)->facts.ndb.attached_n = 1; /* The data nodes have dropped it. */
    assert_string_equal(state_of("ab"), "ok");
}

static void a_second_link_counts_only_for_the_channel_whose_updates_it_brings(void **state)
{
    (void)state;
    set_up_ring("ac bc", false);
    uint8_t spare = 1 - route("bc", "no-link", 0).to;
    applied(2, 21, 40);
    struct view_facts *other = &seen(2, spare)->facts;
    other->channels_n = 1;
    other->channels[0] = (struct view_channel){.source_host = "h", .source_port = 11, .applier = true};
    x->state->clusters[2].paused = true;
    struct channel_report report = {0};
    ndb_channel_report(at(2), fsm_channel_find(x->state, "ac", NULL), &report);
    assert_non_null(strstr(report.problem, "paused cluster: run STOP REPLICA on s"));
    assert_string_equal(state_of("bc"), "ok");
}

static void the_last_reading_of_a_link_that_was_dropped_is_no_second_link(void **state)
{
    (void)state;
    set_up_ring("ab", false);
    route("ab", "no-link", 0);
    applied(1, 11, 40);
    x->state->clusters[1].servers[0].leaving = FSM_LEAVE_ASKED;
    struct ndb_choice choice = choose("ab");
    x->state->clusters[1].servers[0].leaving = 0;
    begin(&choice);
    assert_int_equal(step(STEP_REVOKE, STEP_REPOINT, 0), FSM_OK);
    assert_int_equal(step(STEP_REPOINT, STEP_DONE, 0), FSM_OK);
    seen(1, 1)->facts.channels_n = 1;
    seen(1, 1)->facts.channels[0] = seen(1, 0)->facts.channels[0];
    seen(1, 0)->age_ms = seen(1, 0)->ok_age_ms = 100;
    assert_string_equal(state_of("ab"), "ok");
}

/* b's s2 applies, and has just missed a probe. The data nodes still serve it. */
static void miss_second_applier(void)
{
    struct view_observation *other = seen(1, 1);
    other->facts.channels_n = 1;
    other->facts.channels[0] = (struct view_channel){.source_host = "h", .source_port = 12, .applier = true};
    other->outcome = VIEW_TIMED_OUT;
    other->ok_age_ms = 5000;
}

static const char *next_verdict_of_b(void)
{
    static struct plan_update update;
    (void)at(1);
    w.update = &update;
    return route_begin(&w) ? update.command.u.plan_begin.verdict : "";
}

static void no_link_is_planned_beside_one_that_is_not_read(void **state)
{
    (void)state;
    set_up_ring("ab", false);
    miss_second_applier();
    assert_string_equal(next_verdict_of_b(), NDB_LEFTOVER);
    seen(1, 0)->facts.ndb.attached_n = 1; /* The data nodes have dropped it. */
    assert_string_equal(next_verdict_of_b(), "no-link");
}

/* A former sink may find its data nodes again between the steps of the plan that replaces it. */
static void nor_does_a_running_plan_set_one_up(void **state)
{
    (void)state;
    set_up_ring("ab", false);
    struct ndb_choice choice = choose("ab");
    begin(&choice);
    assert_int_equal(step(STEP_REVOKE, STEP_REPOINT, 0), FSM_OK);
    miss_second_applier();
    assert_int_equal(take_step()->verbs_n, 0);
    seen(1, 1)->outcome = VIEW_OK;
    seen(1, 1)->ok_age_ms = 0;
    assert_int_equal(take_step()->verbs_n, 0);
    seen(1, 1)->facts.channels[0].applier = false;
    assert_int_equal(take_step()->verbs_n, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_channel_beside_a_second_link_that_applies_is_not_ok),
        TEST(a_second_link_counts_only_for_the_channel_whose_updates_it_brings),
        TEST(the_last_reading_of_a_link_that_was_dropped_is_no_second_link),
        TEST(no_link_is_planned_beside_one_that_is_not_read),
        TEST(nor_does_a_running_plan_set_one_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
