/* Mixed release series (plan/series.h): who becomes master and backup, and what is said about it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "plan/series.h"
#include "plan_world.h"

enum { DB1, DB2, DB3, DB4 };

#define NEWER "11.4.5-MariaDB"

static struct world *w;
static char said[4096];

static int setup(void **state)
{
    (void)state;
    w = world_begin(4, DURABILITY_LOSSLESS);
    w->state->version = 2;
    w->state->version_since = w->state->index;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    return world_end_clean(w);
}

/* Before a plan can give the cluster another backup. */
static void lose_master(void)
{
    world_look(w);
    w->servers[DB1].alive = false;
    w->servers[DB1].down_at = w->now;
}

static uint8_t fail_over(void)
{
    lose_master();
    world_run(w, 5000);
    return world_cluster(w)->master;
}

static bool has_evidence(const char *words)
{
    for (uint64_t n = fsm_events_first(w->state); n < w->state->events_n; n++) {
        if (strstr(PHRASE_SHOWN(fsm_event_at(w->state, n)->evidence), words) != NULL) return true;
    }
    return false;
}

static uint8_t try_switchover(uint8_t to)
{
    static struct fsm_command command;
    struct plan_input in;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    struct text text = TEXT_ON(said);
    world_look(w);
    world_input(w, &in, outcomes);
    assert_int_equal(plan_operator_switchover(&in, to, 0, &command, &text), FSM_OK);
    return command.u.plan_begin.to;
}

static void older_replica_is_promoted_and_gets_an_older_backup(void **state)
{
    (void)state;
    w->servers[DB2].version = NEWER;
    assert_int_equal(fail_over(), DB3);
    assert_int_equal(world_cluster(w)->backup, DB4);
    assert_false(has_evidence("newer version"));
}

static void patch_level_does_not_count(void **state)
{
    (void)state;
    w->servers[DB2].version = "10.11.20-MariaDB";
    assert_int_equal(fail_over(), DB2);
}

static void leave_older_behind(void)
{
    w->servers[DB3].is_starved = w->servers[DB4].is_starved = true;
    world_write(&w->servers[DB1], 7);
    world_run(w, 100);
    w->servers[DB2].version = NEWER;
    lose_master();
    w->servers[DB3].is_starved = w->servers[DB4].is_starved = false;
}

static void older_replica_fetches_what_it_lacks(void **state)
{
    (void)state;
    leave_older_behind();
    assert_int_equal(fail_over(), DB3);
    assert_true(w->servers[DB3].executed > w->servers[DB1].executed);
}

static void newer_server_is_chosen_when_nothing_can_be_fetched_from_it(void **state)
{
    (void)state;
    leave_older_behind();
    w->servers[DB2].has_purged = true;
    for (int i = 0; i < 6000 && w->servers[DB2].has_purged; i++) {
        const struct fsm_plan *plan = fsm_plan_find(w->state, world_cluster(w)->plan);
        if (plan != NULL && plan->to == DB2) w->servers[DB2].has_purged = false;
        world_tick(w);
    }
    world_run(w, 5000);
    assert_int_equal(world_cluster(w)->master, DB2);
}

static void newer_server_takes_over_when_no_other_can(void **state)
{
    (void)state;
    w->servers[DB2].version = w->servers[DB4].version = NEWER;
    w->servers[DB3].gtid_strict = false;
    assert_int_equal(fail_over(), DB2);
    assert_int_equal(world_cluster(w)->backup, DB4);
    assert_true(has_evidence("db2 (11.4) as master has a newer version than db3 (10.11):"));
}

static void switchover_takes_a_newer_server_only_by_name(void **state)
{
    (void)state;
    w->servers[DB2].version = w->servers[DB3].version = NEWER;
    assert_int_equal(try_switchover(FSM_SERVER_NONE), DB4);
    assert_null(strstr(said, "newer version"));
    assert_int_equal(try_switchover(DB2), DB2);
    assert_non_null(strstr(said, "newer version than db1 (10.11), db4 (10.11):"));
}

static void backup_gives_way_until_all_replicas_are_upgraded(void **state)
{
    (void)state;
    w->servers[DB2].version = w->servers[DB3].version = NEWER;
    world_run(w, 20000);
    assert_int_equal(fsm_reign_current(world_cluster(w))->ackers, FSM_BIT(DB4));
    uint64_t index = w->state->index;
    world_run(w, 60000);
    assert_int_equal(w->state->index, index);
    w->servers[DB4].version = NEWER;
    world_run(w, 20000);
    assert_int_equal(world_cluster(w)->backup, DB2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(older_replica_is_promoted_and_gets_an_older_backup, setup, teardown),
        cmocka_unit_test_setup_teardown(patch_level_does_not_count, setup, teardown),
        cmocka_unit_test_setup_teardown(older_replica_fetches_what_it_lacks, setup, teardown),
        cmocka_unit_test_setup_teardown(newer_server_is_chosen_when_nothing_can_be_fetched_from_it, setup, teardown),
        cmocka_unit_test_setup_teardown(newer_server_takes_over_when_no_other_can, setup, teardown),
        cmocka_unit_test_setup_teardown(switchover_takes_a_newer_server_only_by_name, setup, teardown),
        cmocka_unit_test_setup_teardown(backup_gives_way_until_all_replicas_are_upgraded, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
