/* DEGRADE and PROTECT: who may go on without an acker, what is committed before and after, from which version on. */
#include "tests/unit/fsm_fixture.h"

static struct fsm_reign *reign_of(struct fixture *x)
{
    return &x->state->clusters[0].reigns[0];
}

static void enrolled(struct fixture *x, enum fsm_durability durability)
{
    fixture_enrolled(x);
    x->state->clusters[0].durability = durability;
    x->state->version = 2;
    x->state->version_since = x->state->index;
}

static struct fsm_cmd_plan_begin *begin(struct fixture *x, enum fsm_plan_kind kind, uint8_t acker)
{
    struct fsm_cmd_plan_begin *c = fixture_begin(x, kind);

    c->from = FSM_SERVER_NONE;
    c->to = fixture_shop(x)->master;
    c->acker = acker;
    return c;
}

static void degrade(struct fixture *x)
{
    begin(x, PLAN_DEGRADE, FSM_SERVER_NONE);
    fixture_ok(x);
    fixture_step(x, STEP_DONE);
    fixture_ok(x);
}

static void a_reign_is_not_lossless_before_anything_is_changed(void **arg)
{
    struct fixture *x = *arg;

    enrolled(x, DURABILITY_PREFER_LOSSLESS);
    assert_true(reign_of(x)->lossless);
    begin(x, PLAN_DEGRADE, FSM_SERVER_NONE);
    fixture_ok(x);
    assert_int_equal(fixture_plan(x)->step, STEP_OPEN);
    assert_false(reign_of(x)->lossless);
    assert_int_equal(reign_of(x)->k, 0);
    assert_int_equal(reign_of(x)->ackers, FSM_BIT(DB2)); /* It may still attach. */
    assert_non_null(strstr(PHRASE_SHOWN(fixture_last_event(x)->text), "a write may be lost if db1 fails"));
    fixture_step(x, STEP_REPOINT);
    fixture_refused(x, FSM_INVALID, "cannot follow");
    fixture_step(x, STEP_DONE);
    fixture_ok(x);
    assert_int_equal(fixture_shop(x)->plan, 0);
}

static void a_lossless_cluster_never_goes_on_without(void **arg)
{
    struct fixture *x = *arg;

    enrolled(x, DURABILITY_LOSSLESS);
    begin(x, PLAN_DEGRADE, FSM_SERVER_NONE);
    fixture_refused(x, FSM_UNSAFE, "wait for a semi-sync replica");
}

static void version_1_does_not_know_them(void **arg)
{
    struct fixture *x = *arg;

    enrolled(x, DURABILITY_PREFER_LOSSLESS);
    x->state->version = 1;
    x->state->version_since = 0;
    begin(x, PLAN_DEGRADE, FSM_SERVER_NONE);
    fixture_refused(x, FSM_UNKNOWN, "version 2");
}

static void an_acker_is_listed_before_it_attaches_and_counts_after(void **arg)
{
    struct fixture *x = *arg;

    enrolled(x, DURABILITY_PREFER_LOSSLESS);
    begin(x, PLAN_PROTECT, DB3);
    fixture_refused(x, FSM_INVALID, "wait for a semi-sync replica already");
    degrade(x);
    begin(x, PLAN_PROTECT, DB1);
    fixture_refused(x, FSM_INVALID, "is not a replica");
    begin(x, PLAN_PROTECT, DB3);
    fixture_ok(x);
    assert_int_equal(reign_of(x)->ackers, FSM_BIT(DB2) | FSM_BIT(DB3));
    assert_int_equal(reign_of(x)->k, 0);
    fixture_step(x, STEP_DONE)->revoked = FSM_BIT(DB3);
    fixture_refused(x, FSM_INVALID, "the one that is needed");
    fixture_step(x, STEP_DONE)->revoked = FSM_BIT(DB2);
    fixture_ok(x);
    assert_int_equal(reign_of(x)->ackers, FSM_BIT(DB3));
    assert_int_equal(reign_of(x)->k, 1);
    assert_false(reign_of(x)->lossless); /* The proof is a matter of its own. */
    assert_int_equal(fixture_shop(x)->backup, DB3);
}

static void an_async_cluster_is_not_protected(void **arg)
{
    struct fixture *x = *arg;

    enrolled(x, DURABILITY_PREFER_LOSSLESS);
    degrade(x);
    x->state->clusters[0].durability = DURABILITY_ASYNC;
    begin(x, PLAN_PROTECT, DB2);
    fixture_refused(x, FSM_UNSAFE, "async");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, fixture_setup, fixture_teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_reign_is_not_lossless_before_anything_is_changed),
        TEST(a_lossless_cluster_never_goes_on_without),
        TEST(version_1_does_not_know_them),
        TEST(an_acker_is_listed_before_it_attaches_and_counts_after),
        TEST(an_async_cluster_is_not_protected),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
