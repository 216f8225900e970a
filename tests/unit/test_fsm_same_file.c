/* A cluster file that repeats the declaration (fsm/apply_cluster.c). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fsm_fixture.h"

static void apply(struct fixture *x, const char *answer)
{
    x->command.id = (struct fsm_request_id){7, ++x->seq, x->state->index};
    fsm_apply(x->state, ++x->index, &x->command, &x->result);
    assert_int_equal(x->result.code, FSM_OK);
    assert_string_equal(x->result.text, answer);
    memset(&x->command, 0, sizeof x->command);
}

static void it_changes_nothing_since_version_3(void **state)
{
    struct fixture *x = *state;
    static struct fsm_cluster was;

    fixture_enrolled(x);
    (void)fixture_spec(x, false);
    apply(x, "nothing is new");
    assert_int_equal(fixture_shop(x)->version, x->index);

    x->state->version = 3;
    x->state->version_since = x->state->index;
    memcpy(&was, fixture_shop(x), sizeof was);
    (void)fixture_spec(x, false);
    apply(x, "nothing is new");
    assert_memory_equal(fixture_shop(x), &was, sizeof was);

    fixture_failover_until(x, STEP_REVOKE);
    (void)fixture_spec(x, false);
    apply(x, "nothing is new");
    (void)fixture_end(x, PLAN_STATE_FAILED);
    fixture_ok(x);

    struct fsm_cluster_spec *spec = fixture_spec(x, false);
    spec->servers[DB1].role = ROLE_BACKUP;
    spec->servers[DB2].role = ROLE_MASTER;
    apply(x, "the roles of the file are recorded");
    assert_int_equal(fixture_shop(x)->version, x->index);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(it_changes_nothing_since_version_3, fixture_setup, fixture_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
