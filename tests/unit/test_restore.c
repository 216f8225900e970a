/* The restore of a whole cluster (S10), with agents that do each step at once. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "plan/jobs.h"
#include "plan/jobs/jobs_private.h"
#include "plan/restore.h"
#include "plan_world.h"

enum { DB1, DB2, DB3, SERVERS_N };

static struct world *w;
static struct fsm_cluster *shop;
static struct host_view hosts[SERVERS_N];
static fsm_set restored, slow;         /* Servers that have the new data; agents that finish no step. */
static enum fsm_job_step failing_step; /* Of db1. */

static int setup(void **state)
{
    (void)state;
    w = world_begin(SERVERS_N, DURABILITY_PREFER_LOSSLESS);
    w->state->version = 3;
    w->state->version_since = w->state->index;
    shop = world_cluster(w);
    (void)TEXT_COPY(shop->backup_store, "/store");
    restored = slow = 0;
    failing_step = fsm_job_step_none;
    for (uint8_t i = 0; i < SERVERS_N; i++) {
        hosts[i] = (struct host_view){true, .report = {.version = "10.11-MariaDB", .can_use_store = true}};
    }
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    return world_end_clean(w);
}

static const struct plan_input *input(void)
{
    static struct plan_input in;
    static struct verb_outcome outcomes[FSM_SERVERS_MAX];
    world_input(w, &in, outcomes);
    return &in;
}

static void stop(uint8_t server)
{
    w->servers[server].alive = false;
    w->servers[server].down_at = w->now;
}

static void start_on_copy(uint8_t server)
{
    struct world_server *s = &w->servers[server];
    s->alive = s->read_only = true;
    s->source_enabled = s->replica_flag = false;
    s->receiving = s->applier = server != shop->master;
    s->source = s->receiving ? shop->master : -1;
    s->received = s->executed = s->applied = 1;
    s->token = s->epoch = 0;
    s->identity[0] = '\0';
    s->started += 100;
    restored |= FSM_BIT(server);
}

static void play_agent(uint8_t server)
{
    const struct fsm_job *job = &shop->servers[server].job;
    struct host_report *r = &hosts[server].report;
    w->hosts[server] = &hosts[server];
    hosts[server].age_ms = hosts[server].is_connected ? 0 : hosts[server].age_ms + WORLD_TICK_MS;
    r->is_running = w->servers[server].alive;
    if (!hosts[server].is_connected || fsm_set_has(slow, server) || r->token == job->token) return;
    if (!fsm_job_runs(job) || job->kind == JOB_DONATE) return;
    r->token = job->token;
    r->state = server == DB1 && job->step == failing_step ? PLAN_STATE_FAILED : PLAN_STATE_FINISHED;
    if (job->kind == JOB_STOP || job->step == JOB_STEP_SWAP) stop(server);
    if (job->step == JOB_STEP_FOLLOW) start_on_copy(server);
}

static fsm_set writable(void)
{
    fsm_set all = 0;
    for (uint8_t i = 0; i < SERVERS_N; i++) {
        if (world_is_up(&w->servers[i]) && !w->servers[i].read_only) all |= FSM_BIT(i);
    }
    return all;
}

static void run(int64_t ms)
{
    for (int64_t end = w->now + ms; w->now < end;) {
        for (uint8_t i = 0; i < SERVERS_N; i++) play_agent(i);
        world_tick(w);
        jobs_step(input(), w->update);
        if (w->update->propose) (void)world_propose(w, &w->update->command);
        assert_in_range(fsm_set_count(writable()), 0, 1);
    }
}

/* Returns the refusal, or "". Without a backup it is `regent restore`. */
static const char *ask(const char *backup, bool anyway)
{
    static struct fsm_command c;
    run(WORLD_TICK_MS);
    c = (struct fsm_command){.kind = CMD_JOB, .u.job = {"shop", .act = JOB_ACT_BEGIN, .kind = JOB_REBUILD}};
    c.u.job.flags = backup == NULL ? JOB_RESTORES_CLUSTER : 0;
    (void)TEXT_COPY(c.u.job.server, backup != NULL ? "db3" : "");
    (void)TEXT_COPY(c.u.job.backup, backup != NULL ? backup : "");
    if (jobs_judge(input(), anyway, &c.u.job, w->update) != FSM_OK) return w->update->why;
    assert_int_equal(world_propose(w, &c), FSM_OK);
    return "";
}

#define assert_has(text, part) assert_non_null(strstr(text, part))

static void assert_restored(uint8_t master, fsm_set members)
{
    run(20000);
    assert_false(fsm_is_restoring(shop));
    assert_true(shop->epoch > 1);
    assert_int_equal(writable(), FSM_BIT(master));
    assert_int_equal(restored, members);
    for (uint8_t i = 0; i < SERVERS_N; i++) {
        assert_int_equal(shop->servers[i].state == SERVER_MEMBER, fsm_set_has(members, i));
    }
}

static bool is_hook_due(void)
{
    for (unsigned i = 0; i < fsm_plans_end(w->state); i++) {
        if (fsm_restore_has_moved_master(shop, &w->state->plans[i])) return true;
    }
    return false;
}

static const char *preview(struct fsm_target target)
{
    static char buffer[2048];
    struct text steps = TEXT_ON(buffer);
    run(3000);
    restore_preview(input(), &(struct fsm_cmd_job){.server = "db1", .restore_to = target}, &steps);
    return buffer;
}

static void a_restore_to_the_end_warns_of_a_server_that_has_survived(void **state)
{
    (void)state;
    shop->paused = true; /* No failover, as when the survivor is a delayed replica. */
    for (uint8_t i = 0; i < SERVERS_N; i++) {
        if (i != DB3) stop(i);
    }
    assert_has(preview((struct fsm_target){0}), "WARNING: db3 runs, and may have later transactions than the archive. "
                                                "To keep them, see regent failover shop --to db3");
    assert_null(strstr(preview((struct fsm_target){.before_gtid = "0-1-7"}), "db3 runs"));
    stop(DB3);
    assert_null(strstr(preview((struct fsm_target){0}), "db3 runs"));
}

static void a_lossless_cluster_opens_only_with_an_acker(void **state)
{
    (void)state;
    shop->durability = DURABILITY_LOSSLESS;
    assert_string_equal(ask(NULL, false), "");
    for (unsigned i = 0; i < 1000 && shop->servers[DB2].job.kind != JOB_REBUILD; i++) run(WORLD_TICK_MS);
    slow = FSM_BIT(DB2);
    run(20000);
    assert_int_equal(writable(), 0);
    assert_true(shop->servers[DB2].job.flags & JOB_KEEPS_OLD);
    assert_true(shop->servers[DB2].job.flags & JOB_KEEPS_ALL);
    slow = 0;
    assert_restored(DB1, 07);
    assert_true(fsm_reign_current(shop)->lossless);
    assert_false(is_hook_due());
}

static void a_server_that_was_away_returns_only_with_a_copy(void **state)
{
    static struct fsm_command trust = {.kind = CMD_DOUBT,
                                       .u.doubt = {.cluster = "shop", .server = "db3", .act = DOUBT_ACT_TRUST}};
    (void)state;
    hosts[DB3].is_connected = false;
    assert_has(ask(NULL, true), "db3: it runs, and no agent may stop it");
    stop(DB3);
    assert_string_equal(ask(NULL, false), "");
    assert_restored(DB2, 03);
    w->servers[DB3].alive = true;
    assert_restored(DB2, 03);
    assert_int_equal(world_propose(w, &trust), FSM_UNSAFE);
    w->refused_n--;
    hosts[DB3].is_connected = true;
    hosts[DB3].report.can_use_store = false; /* Such an agent would delete the old binary logs. */
    run(20000);
    assert_true(shop->servers[DB3].is_abandoned);
    hosts[DB3].report.can_use_store = true;
    assert_restored(DB2, 07);
}

static void a_master_that_falls_silent_holds_the_restore_back(void **state)
{
    (void)state;
    shop->servers[DB1].promote = PROMOTION_NEVER;
    slow = FSM_BIT(DB1);
    assert_string_equal(ask(NULL, false), "");
    run(10000);
    hosts[DB1].is_connected = false;
    w->servers[DB1].frozen = true;
    w->servers[DB1].down_at = w->now;
    run(30000);
    assert_int_equal(writable(), 0);
    assert_has(ask(NULL, false), "db1: it may still be a writable master");
    assert_string_equal(ask(NULL, true), "");
    assert_restored(DB3, 06);
    assert_true(is_hook_due());
    assert_string_equal(shop->restore.old_master, "db1"); /* Not db2, which the first restore never opened. */
}

static void freeze_host(uint8_t server)
{
    hosts[server].is_connected = false;
    w->servers[server].frozen = true;
    w->servers[server].down_at = w->now;
}

static void anyway_does_not_cover_a_master_that_was_promoted_later(void **state)
{
    (void)state;
    shop->servers[DB1].promote = shop->servers[DB2].promote = PROMOTION_NEVER;
    slow = FSM_BIT(DB3);
    assert_string_equal(ask(NULL, true), "");
    assert_true(fsm_job_runs(&shop->servers[DB3].job));
    shop->servers[DB2].promote = shop->servers[DB3].promote;
    freeze_host(DB1);
    run(20000);
    assert_int_equal(shop->master, DB2);
    shop->is_braked = true; /* No further failover. */
    freeze_host(DB2);
    run(20000);
    slow = 0;
    run(5000);
    assert_has(shop->servers[DB3].job.text, "it may still be a writable master");
    assert_int_equal(shop->epoch, 2);
}

static void nor_one_that_falls_silent_at_the_swap(void **state)
{
    (void)state;
    shop->servers[DB1].promote = shop->servers[DB2].promote = PROMOTION_NEVER;
    slow = FSM_BIT(DB3);
    assert_string_equal(ask(NULL, true), "");
    shop->servers[DB2].promote = shop->servers[DB3].promote;
    freeze_host(DB1);
    run(20000);
    assert_int_equal(shop->master, DB2);
    slow = FSM_BIT(DB2);
    run(1000);
    assert_true(fsm_is_restoring(shop) && shop->servers[DB2].may_be_open && !shop->servers[DB1].may_be_open);
}

static void a_failed_copy_changes_nothing_and_a_failed_swap_has_a_way_out(void **state)
{
    (void)state;
    failing_step = JOB_STEP_COPY;
    assert_string_equal(ask(NULL, false), "");
    run(100);
    failing_step = JOB_STEP_SWAP;
    run(20000);
    assert_int_equal(shop->epoch, 1);
    assert_string_equal(ask(NULL, false), "");
    run(20000);
    assert_true(fsm_restore_has_failed(shop));
    failing_step = fsm_job_step_none;
    assert_string_equal(ask(NULL, false), "");
    assert_restored(DB2, 07);
}

static void it_is_judged_again_before_the_swap(void **state)
{
    (void)state;
    assert_string_equal(ask(NULL, false), "");
    shop->paused = true;
    run(1000);
    assert_string_equal(shop->servers[DB1].job.text, "nothing was changed: shop: it is paused: regent cluster resume");
    assert_int_equal(shop->epoch, 1);
}

static void a_backup_replaces_the_cluster_only_when_all_data_is_lost(void **state)
{
    (void)state;
    shop->backup_store[0] = '\0';
    assert_has(ask(NULL, false), "it has no `backups.store`");
    for (uint8_t i = 0; i < SERVERS_N; i++) stop(i);
    hosts[DB2].report.gauges.is_empty = hosts[DB3].report.gauges.is_empty = true;
    run(1000);
    assert_has(ask("monday", true), "--accept-loss");
    hosts[DB1].report.gauges.is_empty = true;
    assert_has(ask("monday", false), "with --anyway");
    assert_string_equal(ask("monday", true), "");
    assert_restored(DB3, 07);
    assert_string_equal(shop->restore.outcome, "the data is that of the backup monday");
}

static void each_refusal_names_a_way_out(void **state)
{
    struct fsm_cluster *west = &w->state->clusters[1];
    (void)state;
    hosts[DB3].report.can_use_store = false;
    assert_has(ask(NULL, false), "db3: its agent is too old");
    shop->durability = DURABILITY_LOSSLESS;
    hosts[DB2].is_connected = hosts[DB3].is_connected = false;
    stop(DB2);
    stop(DB3);
    assert_has(ask(NULL, false), "durability: prefer-lossless");
    hosts[DB1].report.can_use_store = false;
    assert_has(ask(NULL, false), "upgrade it");
    *west = (struct fsm_cluster){.used = true, .name = "west", .channels_n = 1, .channels[0].spec.from = "shop"};
    fsm_graph_update(w->state);
    assert_has(fsm_restore_problem(w->state, shop), "regent channel remove");
    assert_has(fsm_restore_problem(w->state, west), "regent channel remove");
    shop->site = west->site = (struct fsm_site){.primary = "shop"};
    assert_has(fsm_restore_problem(w->state, shop), "regent cluster remove");
    assert_has(fsm_restore_problem(w->state, west), "regent server rebuild");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

/* Its channel went with its old data. */
static void a_repeated_copy_keeps_the_delay(void **state)
{
    static struct fsm_cluster cluster = {.servers_n = 1};
    static struct view view = {.managers_n = 1, .managers[0].servers[0].facts.set = true};
    const struct plan_input input = {.view = &view};
    const struct work work = {.in = &input, .cluster = &cluster};
    (void)state;
    cluster.servers[0].job = (struct fsm_job){.kind = JOB_REBUILD, .state = PLAN_STATE_FAILED, .delay_s = 3600};
    cluster.servers[0].job.step = JOB_STEP_COPY;
    assert_int_equal(restore_find_delay_s(&work, 0), 0);
    cluster.servers[0].job.step = JOB_STEP_FOLLOW;
    assert_int_equal(restore_find_delay_s(&work, 0), 3600);
    cluster.servers[0].job.state = PLAN_STATE_FINISHED;
    assert_int_equal(restore_find_delay_s(&work, 0), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_restore_to_the_end_warns_of_a_server_that_has_survived),
        TEST(a_lossless_cluster_opens_only_with_an_acker),
        TEST(a_server_that_was_away_returns_only_with_a_copy),
        TEST(a_master_that_falls_silent_holds_the_restore_back),
        TEST(anyway_does_not_cover_a_master_that_was_promoted_later),
        TEST(nor_one_that_falls_silent_at_the_swap),
        TEST(a_failed_copy_changes_nothing_and_a_failed_swap_has_a_way_out),
        TEST(it_is_judged_again_before_the_swap),
        cmocka_unit_test(a_repeated_copy_keeps_the_delay),
        TEST(a_backup_replaces_the_cluster_only_when_all_data_is_lost),
        TEST(each_refusal_names_a_way_out),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
