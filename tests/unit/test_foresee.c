/* What status says of a failover that has not happened: somebody would take over, or why nobody would. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "plan/foresee.h"
#include "plan_world.h"

enum { DB1 = 0, DB2 = 1, DB3 = 2 };

static struct world *w;

static struct foresight foresee(void)
{
    static struct plan_update update;
    struct view *copy = malloc(sizeof(*copy));
    struct foresight f;
    struct plan_input in;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    world_input(w, &in, outcomes);
    *copy = *in.view;
    plan_foresee(&in, copy, &update, &f);
    free(copy);
    return f;
}

static void begin(enum fsm_durability durability)
{
    w = world_new(NULL);
    world_declare(w, 3, durability);
    assert_false(foresee().is_known); /* Not enrolled. */
    world_enrol(w);
}

static void the_backup_would_take_over(void **arg)
{
    (void)arg;
    begin(DURABILITY_LOSSLESS);
    struct foresight f = foresee();
    assert_true(f.is_known && f.is_possible);
    assert_int_equal(f.to, DB2);
    assert_int_equal(world_cluster(w)->plan, 0); /* Nothing came of it. */
    assert_int_equal(world_cluster(w)->master, DB1);
    world_free(w);
}

static void an_acker_that_refuses_the_control_account_is_named(void **arg)
{
    (void)arg;
    begin(DURABILITY_LOSSLESS);
    world_cluster(w)->reigns[0].ackers |= FSM_BIT(DB3);
    world_cluster(w)->reigns[0].started_s[DB3] = w->view->managers[w->view->self].servers[DB3].facts.started_s;
    assert_true(foresee().is_possible);
    w->view->managers[w->view->self].servers[DB3].refuses_control = true;
    struct foresight f = foresee();
    assert_false(f.is_possible);
    assert_non_null(strstr(f.why, "db3"));
    world_free(w);
}

static void the_missing_acker_is_named(void **arg)
{
    (void)arg;
    begin(DURABILITY_LOSSLESS);
    w->servers[DB2].alive = false;
    world_run(w, 3000);
    struct foresight f = foresee();
    assert_true(f.is_known);
    assert_false(f.is_possible);
    assert_non_null(strstr(f.why, "bring back db2"));
    w->servers[DB3].source = -1;
    world_run(w, 3000);
    assert_non_null(strstr(foresee().why, "db3 answers, but does not replicate from the master"));
    w->servers[DB3].login_refused = true;
    world_run(w, 3000);
    assert_non_null(strstr(foresee().why, "db3 answers, but cannot be read"));
    w->servers[DB3].alive = false;
    world_run(w, 3000);
    assert_non_null(strstr(foresee().why, "no replica answers"));
    world_free(w);
}

static void a_dead_master_is_no_question(void **arg)
{
    (void)arg;
    begin(DURABILITY_LOSSLESS);
    w->servers[DB2].alive = w->servers[DB3].alive = false;
    world_run(w, 3000);
    w->servers[DB1].alive = false;
    world_run(w, 3000);
    assert_false(foresee().is_known);
    world_free(w);
}

static void a_master_that_cannot_be_replaced_has_a_reason(void **arg)
{
    (void)arg;
    begin(DURABILITY_PREFER_LOSSLESS);
    w->servers[DB2].applier = w->servers[DB3].applier = false;
    w->servers[DB2].sql_errno = w->servers[DB3].sql_errno = 1062;
    world_run(w, 1000);
    w->servers[DB1].alive = false;
    world_run(w, 3000);
    struct foresight f = foresee();
    assert_true(f.is_known && !f.is_possible);
    assert_non_null(strstr(f.why, "START SLAVE SQL_THREAD"));
    w->servers[DB2].applier = true; /* As that text says. */
    w->servers[DB2].sql_errno = 0;
    world_run(w, 5000);
    assert_int_equal(world_cluster(w)->master, DB2);
    world_free(w);
}

static void a_wait_for_refusals_prevents_no_failover(void **arg)
{
    (void)arg;
    begin(DURABILITY_LOSSLESS);
    w->state->clusters[0].refused_ms = 700;
    assert_true(foresee().is_possible);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_backup_would_take_over),
        cmocka_unit_test(a_wait_for_refusals_prevents_no_failover),
        cmocka_unit_test(the_missing_acker_is_named),
        cmocka_unit_test(an_acker_that_refuses_the_control_account_is_named),
        cmocka_unit_test(a_dead_master_is_no_question),
        cmocka_unit_test(a_master_that_cannot_be_replaced_has_a_reason),
    };
    return cmocka_run_group_tests_name("foresee", tests, NULL, NULL);
}
