/* When a failover in a ring may leave out the tail of the old master (R2; plan/failover/revoke_overtaken.c). */
#include "fsm/channel.h"
#include "plan/failover/failover.h"
#include "tests/unit/limits_fixture.h"

#define READER "west"

/* A failover of shop with the target 0-1-100 has failed at its test write, and another cluster reads shop. */
static struct fixture *failed_at_establish(struct fixture *x)
{
    fixture_enrolled(upgraded(x));
    struct fsm_cluster *reader = &x->state->clusters[1];
    *reader = *fixture_shop(x);
    (void)strncpy(reader->name, READER, sizeof(reader->name) - 1);
    struct fsm_cmd_channels *c = &x->command.u.channels;
    x->command.kind = CMD_CHANNELS;
    c->create = true;
    c->specs[c->specs_n++] = (struct fsm_channel_spec){.name = "out", .from = "shop", .to = READER, .timeout_ms = 10000,
                                                       .source = FSM_SOURCE_ACKER, .position = POSITIONING_GTID};
    fixture_ok(x);
    fixture_failover_until(x, STEP_ESTABLISH);
    fixture_end(x, PLAN_STATE_FAILED);
    fixture_ok(x);
    return x;
}

/* It ends without a step: how far it came does not matter. */
static void run_plan(struct fixture *x, const char *cluster)
{
    struct fsm_cmd_plan_begin *c = fixture_begin(x, PLAN_FOLLOW);
    (void)TEXT_COPY(c->cluster, cluster);
    c->from = DB2;
    quickly(x);
    uint64_t token = x->result.value;
    fixture_end(x, PLAN_STATE_FAILED)->token = token;
    quickly(x);
}

static bool leaves_tail(const struct fixture *x)
{
    const struct plan_input in = {.state = x->state};
    return failover_leaves_tail(&(struct work){.in = &in, .cluster = &x->state->clusters[0]}, "0-1-105", "0-1-100");
}

static void plans_of_other_clusters_change_nothing(void **arg)
{
    struct fixture *x = failed_at_establish(*arg);
    for (unsigned i = 0; i < 100; i++) {
        assert_true(leaves_tail(x));
        run_plan(x, READER);
    }
}

/* A lower limit drops the plan that gave the master its acker back, and keeps the failover before it. */
static void a_dropped_plan_may_have_let_the_master_go_on(void **arg)
{
    struct fixture *x = failed_at_establish(*arg);
    quickly(limit(x, LIMIT_PLANS, 64));
    run_plan(x, "shop");
    for (unsigned i = 0; i < 2 * FSM_PLANS_MAX; i++) {
        assert_false(leaves_tail(x));
        run_plan(x, READER);
        if (i == 80) quickly(limit(x, LIMIT_PLANS, FSM_LIMIT_DEFAULT));
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        TEST(plans_of_other_clusters_change_nothing),
        TEST(a_dropped_plan_may_have_let_the_master_go_on),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
