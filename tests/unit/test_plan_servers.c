/* Removals that must wait, or leave no acker: plan/members/servers.c. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "plan/servers.h"
#include "plan_world.h"

enum { DB1, DB2, DB3, DB4 };

static struct world *w;

/* The world does not renumber its servers, so the last one is removed. */
static void begin(uint8_t servers_n, enum fsm_durability durability)
{
    w = world_begin(servers_n, durability);
    w->state->version = 2;
    w->state->version_since = w->state->index;
}

static int teardown(void **state)
{
    (void)state;
    return world_end_clean(w);
}

static void assert_stays(uint8_t server, uint32_t leaving, const char *words)
{
    char why[1024];
    struct text t = TEXT_ON(why);
    world_cluster(w)->servers[server].leaving = FSM_LEAVE_ASKED | leaving;
    world_run(w, 5000);
    assert_true(server < world_cluster(w)->servers_n && fsm_reign_current(world_cluster(w))->lossless);
    servers_report_leaving(w->state, 0, w->view, server, &t);
    if (strstr(why, words) == NULL) fail_msg("%s", why);
}

static void assert_removed(uint8_t server, uint32_t leaving)
{
    world_cluster(w)->servers[server].leaving = FSM_LEAVE_ASKED | leaving;
    world_run(w, 5000);
    assert_int_equal(world_cluster(w)->servers_n, server);
}

static void lossless_cluster_keeps_its_last_acker(void **state)
{
    (void)state;
    begin(2, DURABILITY_LOSSLESS);
    assert_stays(DB2, FSM_LEAVE_ANYWAY, "all commits would wait");
    assert_true(w->servers[DB2].replica_flag);
}

static void protection_is_given_up_only_on_request(void **state)
{
    (void)state;
    begin(2, DURABILITY_PREFER_LOSSLESS);
    assert_stays(DB2, 0, "--anyway");
    assert_removed(DB2, FSM_LEAVE_ANYWAY);
    assert_false(w->servers[DB2].replica_flag);
    assert_int_equal(fsm_reign_current(world_cluster(w))->k, 0);
}

static void async_cluster_needs_no_backup(void **state)
{
    (void)state;
    begin(2, DURABILITY_ASYNC);
    w->servers[DB1].source_enabled = w->servers[DB2].replica_flag = false;
    assert_removed(DB2, 0);
    assert_int_equal(world_cluster(w)->backup, FSM_SERVER_NONE);
}

static void server_that_answers_is_not_gone(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    assert_stays(DB3, FSM_LEAVE_GONE, "it is not gone");
    world_cluster(w)->paused = true;
    assert_stays(DB3, 0, "cluster resume");
}

static void server_without_its_fence_row_stays_while_it_may_acknowledge(void **state)
{
    char why[1024];
    struct text t = TEXT_ON(why);
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    w->enrolment_ends = VERB_STATE_FAILED;
    w->servers[DB3].identity[0] = '\0';
    w->servers[DB3].replica_flag = true;
    world_run(w, 2000);
    world_cluster(w)->servers[DB3].leaving = FSM_LEAVE_ASKED;
    world_run(w, 20000);
    assert_int_equal(world_cluster(w)->servers_n, 3);
    servers_report_leaving(w->state, 0, w->view, DB3, &t);
    assert_non_null(strstr(why, "its semi-sync flag is on"));
    w->servers[DB3].replica_flag = false;
    world_run(w, 10000);
    assert_int_equal(world_cluster(w)->servers_n, 2);
}

/* While the acker is away, the master counts no more clients than expected. */
static void server_without_its_fence_row_ends_the_proof_if_it_may_acknowledge(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    assert_true(fsm_reign_current(world_cluster(w))->lossless);
    w->enrolment_ends = VERB_STATE_FAILED;
    w->servers[DB2].alive = false;
    w->servers[DB2].down_at = w->now;
    w->servers[DB3].identity[0] = '\0';
    w->servers[DB3].replica_flag = true;
    world_run(w, 20000);
    assert_false(fsm_reign_current(world_cluster(w))->lossless);
}

static void stray_acker_stays_while_it_may_have_its_flag(void **state)
{
    (void)state;
    begin(4, DURABILITY_LOSSLESS);
    world_cluster(w)->servers[DB3].stray_ackers = FSM_BIT(DB4);
    w->servers[DB4].source = DB3;
    w->servers[DB4].replica_flag = true;
    w->servers[DB4].frozen = true;
    w->servers[DB4].down_at = w->now - 5000;
    assert_stays(DB4, 0, "for a former master");
    assert_removed(DB4, FSM_LEAVE_GONE);
}

static void source_of_an_absent_replica_stays_unless_that_leaves_too(void **state)
{
    (void)state;
    begin(4, DURABILITY_LOSSLESS);
    w->servers[DB3].source = DB4;
    world_run(w, 1000);
    w->servers[DB3].alive = false;
    w->servers[DB3].down_at = w->now;
    world_run(w, 5000);
    assert_stays(DB4, 0, "may still replicate from it");
    world_cluster(w)->servers[DB3].leaving = FSM_LEAVE_ASKED;
    for (int i = 0; i < 100 && world_cluster(w)->servers_n == 4; i++) world_tick(w);
    assert_int_equal(world_cluster(w)->servers_n, 3);
}

static void request_waits_for_a_late_probe_but_not_for_a_lost_server(void **state)
{
    struct plan_input in;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    world_input(w, &in, outcomes);
    struct view_observation *o = &w->view->managers[w->view->self].servers[DB1];
    assert_true(servers_are_read(&in, DB3, 20000));
    o->age_ms = 10000;
    assert_false(servers_are_read(&in, DB3, 20000));
    o->age_ms = 0;
    o->outcome = VIEW_TIMED_OUT;
    o->ok_age_ms = 1000;
    assert_false(servers_are_read(&in, DB3, 20000));
    o->ok_age_ms = 6000;
    assert_true(servers_are_read(&in, DB3, 20000));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(lossless_cluster_keeps_its_last_acker, teardown),
        cmocka_unit_test_teardown(protection_is_given_up_only_on_request, teardown),
        cmocka_unit_test_teardown(async_cluster_needs_no_backup, teardown),
        cmocka_unit_test_teardown(server_that_answers_is_not_gone, teardown),
        cmocka_unit_test_teardown(server_without_its_fence_row_stays_while_it_may_acknowledge, teardown),
        cmocka_unit_test_teardown(server_without_its_fence_row_ends_the_proof_if_it_may_acknowledge, teardown),
        cmocka_unit_test_teardown(stray_acker_stays_while_it_may_have_its_flag, teardown),
        cmocka_unit_test_teardown(source_of_an_absent_replica_stays_unless_that_leaves_too, teardown),
        cmocka_unit_test_teardown(request_waits_for_a_late_probe_but_not_for_a_lost_server, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
