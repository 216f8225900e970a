/* Why a plan PROTECT says that it has failed. */
#include "plan/rules/kind.h"
#include "tests/unit/revoke_rig.h"

static void assert_reason(const char *words)
{
    struct plan_input in = {.state = &h->state, .view = &h->view, .outcomes = h->outcomes, .step_ms = 9000,
                            .try_ms = 9000, .may_act = true};
    struct work w = {.in = &in, .cluster = cluster, .plan = plan, .update = &update};
    memset(&update, 0, sizeof(update));
    plan_kind_protect.step(&w);
    assert_true(update.propose);
    const char *reason = PHRASE_SHOWN(update.command.u.plan_end.reason);
    if (strstr(reason, words) == NULL) fail_msg("%s", reason);
}

static void a_replica_that_lags_is_not_called_silent(void **state)
{
    (void)state;
    master_returns();
    plan->kind = PLAN_PROTECT;
    plan->to = DB1;
    plan->acker = DB2;
    (void)says(DB2, VERB_FOLLOW, VERB_STATE_RUNNING, LATE_MS);
    assert_reason("(no answer; semi-sync was not switched on)");
    (void)says(DB2, VERB_FOLLOW, VERB_STATE_DONE, LATE_MS);
    assert_reason("(it is connected; semi-sync was not switched on)");
    HANDMADE_FACTS(h, DB2, f->channels[0].lag_ms = f->held_up_ms = 21000);
    assert_reason("(it has not caught up; semi-sync was not switched on)");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_replica_that_lags_is_not_called_silent, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
