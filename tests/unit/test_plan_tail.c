/* What a failover concludes from the plans since a failed one: whether the old master has only a tail (A4, R2;
 * plan/failover/revoke_overtaken.c). */
#include "fsm/channel.h"
#include "plan/failover/failover.h"
#include "plan/failover/revoke.h"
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

/* The candidate has restarted, so only the closed master proves its reign. Both have used the number 101. */
static bool distrusts_test_write(const struct fixture *x)
{
    const struct fsm_cluster *c = &x->state->clusters[0];
    const struct plan_input in = {.state = x->state};
    const struct fsm_plan next = {.kind = PLAN_FAILOVER, .from = DB1};
    struct revoke r = {.is_closed = true, .done = FSM_BIT(DB2), .ackers = FSM_BIT(DB2)};
    for (uint8_t i = DB1; i <= DB2; i++) {
        struct text received = TEXT_ON(r.found[i].received);
        text_addf(&received, "0-%u-101", c->servers[i].server_id);
    }
    return revoke_find_overtaken(&(struct work){.in = &in, .cluster = c, .plan = &next}, &r) == FSM_BIT(DB2);
}

static void plans_of_other_clusters_change_nothing(void **arg)
{
    struct fixture *x = failed_at_establish(*arg);
    for (unsigned i = 0; i < 100; i++) {
        assert_true(leaves_tail(x));
        assert_false(distrusts_test_write(x));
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

/* The ring keeps the failover for one turn. */
static void a_test_write_hides_no_write_after_a_dropped_plan(void **arg)
{
    struct fixture *x = failed_at_establish(*arg);
    quickly(limit(x, LIMIT_PLANS, 64));
    run_plan(x, "shop");
    for (unsigned i = 0; i < FSM_PLANS_MAX - 1; i++) {
        if (!distrusts_test_write(x)) fail_msg("it is trusted after %u further plans", i);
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
        TEST(a_test_write_hides_no_write_after_a_dropped_plan),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
