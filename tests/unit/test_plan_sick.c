/* Masters that answer and commit nothing: plan/rules/sick.c. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fsm/version.h"
#include "plan_world.h"

enum { DB1, DB2, DB3, DB4 };

static const struct view_commits stuck = {.pending_n = 2, .hung_ms = 30000, .stuck_ms = 30000};
static struct world *w;

static void begin(enum fsm_durability durability)
{
    w = world_begin(4, durability);
    w->state->version = 2;
    w->state->version_since = w->state->index;
}

static int teardown(void **state)
{
    (void)state;
    return world_end_clean(w);
}

static struct view_facts *seen(uint8_t manager, uint8_t server)
{
    return &w->view->managers[manager].servers[server].facts;
}

static void show(struct view_commits commits)
{
    w->servers[DB1].commits = commits;
    world_look(w);
}

/* The server to which a failover would begin. */
static uint8_t successor(void)
{
    struct plan_input in;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    world_input(w, &in, outcomes);
    plan_step(&in, w->update);
    const struct fsm_command *c = &w->update->command;
    return c->kind == CMD_PLAN_BEGIN && c->u.plan_begin.kind == PLAN_FAILOVER ? c->u.plan_begin.to : FSM_SERVER_NONE;
}

static void expect_stays(const char *why)
{
    assert_int_equal(successor(), FSM_SERVER_NONE);
    if (strstr(w->update->why, why) == NULL) fail_msg("'%s' is not in '%s'", why, w->update->why);
}

static void replaced_master_is_closed_when_its_disk_works(void **state)
{
    (void)state;
    begin(DURABILITY_LOSSLESS);
    show(stuck);
    world_run(w, 10000);
    assert_int_equal(world_cluster(w)->master, DB2);
    assert_false(w->servers[DB1].read_only);
    show((struct view_commits){0});
    world_run(w, 3000);
    assert_true(w->servers[DB1].read_only);
}

static void locks_and_slow_or_huge_commits_are_no_reason(void **state)
{
    (void)state;
    begin(DURABILITY_LOSSLESS);
    show((struct view_commits){.locked_n = 9, .hung_ms = 900000});
    expect_stays("never for a lock");
    show((struct view_commits){.space_n = 1, .hung_ms = 900000}); /* A reader, and a full tmpdir. */
    expect_stays("only when commits queue");
    show((struct view_commits){.pending_n = 1, .hung_ms = 29999, .stuck_ms = 29999});
    expect_stays("so far 29 s");
    struct view_commits huge = stuck;
    huge.open_rows = 1000000;
    show(huge);
    expect_stays("hang for 1030 s");
    huge.space_n = 1;
    show(huge);
    assert_int_equal(successor(), DB2);
}

static void majority_must_agree_with_the_newest_reading(void **state)
{
    (void)state;
    begin(DURABILITY_LOSSLESS);
    show(stuck);
    seen(1, DB1)->commits.stuck_ms = 0;
    assert_int_equal(successor(), DB2);
    seen(2, DB1)->commits.stuck_ms = 0;
    expect_stays("2 managers");
    show(stuck);
    for (uint8_t m = 1; m < WORLD_MANAGERS; m++) w->view->managers[m].servers[DB1].age_ms += 500;
    seen(0, DB1)->yes_tx++;
    expect_stays("a failover is due when");
    assert_int_equal(w->update->diagnosis.row, DIAGNOSIS_UNUSABLE);
}

static void group_of_version_1_only_reports(void **state)
{
    (void)state;
    w = world_begin(4, DURABILITY_LOSSLESS);
    show(stuck);
    expect_stays("no action");
    assert_int_equal(w->update->diagnosis.row, DIAGNOSIS_UNUSABLE);
}

static void failover_ends_when_the_disk_recovers_first(void **state)
{
    (void)state;
    begin(DURABILITY_LOSSLESS);
    show(stuck);
    world_round(w);
    uint64_t token = world_cluster(w)->plan;
    show((struct view_commits){0});
    world_run(w, 3000);
    assert_non_null(strstr(PHRASE_SHOWN(fsm_plan_find(w->state, token)->reason), "nothing was changed"));
}

static void server_with_the_same_trouble_is_passed_over(void **state)
{
    (void)state;
    begin(DURABILITY_LOSSLESS);
    show(stuck);
    seen(0, DB2)->held_up_ms = 15000;
    assert_int_equal(successor(), DB3);
    assert_int_equal(w->update->command.u.plan_begin.acker, DB4);
    (void)TEXT_COPY(seen(0, DB3)->channels[0].doing, VIEW_WAITS_FOR_SPACE);
    expect_stays("db3: its disk is full");
    (void)TEXT_COPY(seen(0, DB2)->channels[0].doing, "Waiting for backup lock");
    assert_int_equal(successor(), DB2);

    /* Only the process list shows that of parallel workers. */
    seen(0, DB2)->channels[0].doing[0] = '\0';
    seen(0, DB2)->commits.has_locked_worker = true;
    assert_int_equal(successor(), DB2);
    seen(0, DB2)->commits = (struct view_commits){.space_n = 1};
    expect_stays("db2: its disk is full");
}

static void unproven_reign_needs_allow_unfenced(void **state)
{
    (void)state;
    begin(DURABILITY_ASYNC);
    show(stuck);
    expect_stays("--accept-loss");
    world_cluster(w)->allow_unfenced = true;
    world_round(w);
    const struct fsm_plan *plan = fsm_plan_find(w->state, world_cluster(w)->plan);
    for (int i = 0; i < 100 && plan->step == STEP_REVOKE; i++) world_tick(w);
    assert_int_equal(plan->fence, FENCE_UNFENCED);
}

static void cut_off(uint8_t last, uint32_t io_errno, int64_t stalled_ms)
{
    world_look(w);
    for (uint8_t m = 0; m < WORLD_MANAGERS; m++) {
        seen(m, DB1)->wait_sessions = 1;
        seen(m, DB1)->stalled_ms = stalled_ms;
        for (uint8_t i = DB2; i <= last; i++) {
            seen(m, i)->channels[0].io = VIEW_IO_CONNECTING;
            seen(m, i)->channels[0].io_errno = io_errno;
        }
    }
}

static void blocked_master_is_replaced_only_when_no_replica_reaches_it(void **state)
{
    (void)state;
    begin(DURABILITY_LOSSLESS);
    cut_off(DB4, 2003, 29999);
    expect_stays("waited for 30 s");
    cut_off(DB3, 2003, 30000);
    expect_stays("db4 is to be the backup");
    cut_off(DB4, 1040, 30000);
    expect_stays("");
    cut_off(DB4, 2003, 30000);
    assert_int_equal(successor(), DB2);
    world_cluster(w)->durability = DURABILITY_PREFER_LOSSLESS;
    expect_stays("continues without one");
}

static void write_timeout_is_bounded_and_needs_version_2(void **state)
{
    static struct fsm_command c = {.kind = CMD_CLUSTER_SET};
    (void)state;
    begin(DURABILITY_LOSSLESS);
    c.u.cluster_set.create = true;
    struct fsm_cluster_spec *spec = &c.u.cluster_set.spec;
    *spec = (struct fsm_cluster_spec){
        .name = "other", .flavour = FLAVOUR_MARIADB, .durability = DURABILITY_ASYNC, .defaults_file = "/x",
        .group = "g", .probe_ms = 500, .timeout_ms = 1000, .servers_n = 2,
        .servers = {{.name = "a", .address = "a:1", .role = ROLE_MASTER},
                    {.name = "b", .address = "b:1", .role = ROLE_BACKUP}}};
    assert_int_equal(fsm_command_needs(&c), 1);
    spec->write_timeout_ms = FSM_WRITE_TIMEOUT_MIN_MS - 1;
    assert_int_equal(world_propose(w, &c), FSM_INVALID);
    w->refused_n = 0;
    spec->write_timeout_ms++;
    assert_int_equal(fsm_command_needs(&c), 2);
    assert_int_equal(world_propose(w, &c), FSM_OK);
}

int main(void)
{
#define T(name) cmocka_unit_test_teardown(name, teardown)
    const struct CMUnitTest tests[] = {
        T(replaced_master_is_closed_when_its_disk_works),
        T(locks_and_slow_or_huge_commits_are_no_reason),
        T(majority_must_agree_with_the_newest_reading),
        T(group_of_version_1_only_reports),
        T(failover_ends_when_the_disk_recovers_first),
        T(server_with_the_same_trouble_is_passed_over),
        T(unproven_reign_needs_allow_unfenced),
        T(blocked_master_is_replaced_only_when_no_replica_reaches_it),
        T(write_timeout_is_bounded_and_needs_version_2),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
