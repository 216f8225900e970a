/* The leader's decisions about the jobs of agents (plan/jobs/), and what the state machine refuses (fsm/job.c). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fsm/internal.h"
#include "fsm/version.h"
#include "jobs_world.h"
#include "plan/jobs.h"
#include "plan/prove.h"
#include "plan/verify.h"

/* The survivor of a lost majority lacks the last job that the agent has done. */
static void recover_behind(uint8_t server)
{
    hosts[server].report.token = job_of(server)->token + 5;
    hosts[server].report.state = PLAN_STATE_FINISHED;
    w->state->generation = 1;
}

static uint64_t ordered_token(uint8_t server)
{
    static struct host_order order;
    struct plan_input in;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    world_input(w, &in, outcomes);
    in.hosts[server] = &hosts[server];
    jobs_order(&in, server, &order);
    assert_int_equal(order.flavour, FLAVOUR_MARIADB);
    return order.token;
}

static void an_agent_that_is_ahead_of_a_recovered_group_is_still_used(void **state)
{
    (void)state;
    kill_server(DB4);
    (void)await_job(DB4, JOB_START);
    report(DB4, PLAN_STATE_FINISHED);
    recover_behind(DB4);
    assert_int_equal(ordered_token(DB4), 0); /* It would refuse the whole order for the old token. */
    (void)await_job(DB4, JOB_START);
    assert_true(ordered_token(DB4) > hosts[DB4].report.token);

    hosts[DB4].report.token = job_of(DB4)->token + 1; /* From a newer leader: this one is to be refused. */
    run(1000);
    assert_int_equal(ordered_token(DB4), job_of(DB4)->token);
}

static void a_job_that_lost_managers_have_taken_further_is_not_repeated(void **state)
{
    (void)state;
    assert_int_equal(ask(DB4, (struct fsm_cmd_job){.act = JOB_ACT_BEGIN, .kind = JOB_REBUILD, .peer = "db3"}), FSM_OK);
    recover_behind(DB4);
    run(60000);
    assert_int_equal(job_of(DB4)->state, PLAN_STATE_FAILED);
    assert_non_null(strstr(job_of(DB4)->text, "the lost managers"));
}

static void pauses_between_starts_double_and_a_rebuild_follows(void **state)
{
    (void)state;
    kill_server(DB4);
    assert_in_range(await_job(DB4, JOB_START), 0, 500);
    for (int64_t pause_ms = 500; pause_ms <= 2000; pause_ms *= 2) {
        report(DB4, PLAN_STATE_FAILED);
        assert_in_range(await_job(DB4, JOB_START), pause_ms, pause_ms + 2 * WORLD_TICK_MS);
    }
    report(DB4, PLAN_STATE_FAILED);
    (void)await_job(DB4, JOB_REBUILD);
    assert_true(job_of(DB4)->flags & JOB_KEEPS_OLD);
}

static void a_restore_beside_gives_way_only_to_the_start_of_its_server(void **state)
{
    const struct fsm_cmd_job beside = {.act = JOB_ACT_BEGIN, .kind = JOB_BESIDE, .flags = JOB_FROM_STORE};
    (void)state;
    w->state->version = 3;
    assert_int_equal(ask(DB1, beside), FSM_OK);
    assert_int_equal(ask(DB2, beside), FSM_OK);
    run(1000);
    kill_server(DB1);
    run(1000);
    (void)await_job(DB1, JOB_START);
    assert_int_equal(world_cluster(w)->master, DB2);
    (void)await_job(DB2, JOB_BESIDE);
    report(DB1, PLAN_STATE_FAILED);
    assert_int_equal(ask(DB1, beside), FSM_OK); /* It was down before. */
    run(5000);
    (void)await_job(DB1, JOB_BESIDE);
}

static void a_paused_cluster_gets_no_job(void **state)
{
    (void)state;
    world_cluster(w)->paused = true;
    kill_server(DB4);
    diverge(DB3);
    run(10000);
    assert_int_equal(job_of(DB3)->id | job_of(DB4)->id, 0);
}

static void a_dead_master_is_started_only_after_its_failover(void **state)
{
    (void)state;
    /* Its promotion has ended a backup. */
    *job_of(DB1) = (struct fsm_job){.id = 1, .token = 1, .kind = JOB_BACKUP, .step = JOB_STEP_RUN,
                                    .state = PLAN_STATE_FAILED, .tries_n = 1, .failures_n = 1};
    kill_server(DB1);
    (void)await_job(DB1, JOB_START);
    assert_int_equal(world_cluster(w)->master, DB2);
    assert_true(job_of(DB1)->flags & JOB_DROPS_TAIL);
}

static void starts_that_failed_long_ago_are_no_reason_for_a_rebuild(void **state)
{
    (void)state;
    hosts[DB4].report.may_rebuild = false;
    kill_server(DB4);
    for (unsigned n = 0; n < 4; n++) {
        (void)await_job(DB4, JOB_START);
        report(DB4, PLAN_STATE_FAILED);
    }
    w->now += 3600000; /* It was started by hand, and has just ended again. */
    hosts[DB4].report.may_rebuild = true;
    (void)await_job(DB4, JOB_START);
}

static void a_promotion_ends_the_retries_of_a_rebuild(void **state)
{
    (void)state;
    w->state->version = 3;
    const struct fsm_cmd_job job = {.act = JOB_ACT_BEGIN, .kind = JOB_REBUILD, .peer = "db3", .flags = JOB_BY_OPERATOR};
    assert_int_equal(ask(DB2, job), FSM_OK);
    report(DB2, PLAN_STATE_FAILED);
    hosts[DB2].is_connected = false;
    assert_true(jobs_retries(&world_cluster(w)->servers[DB2]));
    kill_server(DB1);
    run(5000);
    assert_int_equal(world_cluster(w)->master, DB2);
    assert_false(jobs_retries(&world_cluster(w)->servers[DB2]));
}

static void fail_rebuild_while_the_agent_is_away(void)
{
    const struct fsm_cmd_job job = {.act = JOB_ACT_BEGIN, .kind = JOB_REBUILD, .peer = "db3", .flags = JOB_BY_OPERATOR};
    w->state->version = 3;
    assert_int_equal(ask(DB4, job), FSM_OK);
    report(DB4, PLAN_STATE_FAILED);
    hosts[DB4].is_connected = false;
    run(20000);
    assert_true(jobs_retries(&world_cluster(w)->servers[DB4]));
}

static void assert_no_retry(void)
{
    uint64_t id = job_of(DB4)->id;
    hosts[DB4].is_connected = true;
    run(20000);
    assert_int_equal(job_of(DB4)->id, id);
    assert_int_equal(job_of(DB4)->state, PLAN_STATE_ABORTED); /* After a failed one it would be no donor. */
}

static void an_operator_cancels_a_retry_that_waits(void **state)
{
    (void)state;
    const struct fsm_cmd_job cancel = {.act = JOB_ACT_END, .state = PLAN_STATE_ABORTED, .flags = JOB_BY_OPERATOR};
    fail_rebuild_while_the_agent_is_away();
    assert_int_equal(ask(DB4, cancel), FSM_OK);
    assert_no_retry();
    assert_int_equal(ask(DB4, cancel), FSM_STALE);
}

static void release_by(enum fsm_doubt_act act)
{
    static struct fsm_command c;
    c = (struct fsm_command){.kind = CMD_DOUBT, .u.doubt = {"shop", "db4", .act = act}};
    world_cluster(w)->servers[DB4].state = SERVER_QUARANTINED;
    assert_int_equal(world_propose(w, &c), FSM_OK);
}

static void a_rebuild_by_hand_ends_the_retries(void **state)
{
    (void)state;
    fail_rebuild_while_the_agent_is_away();
    release_by(DOUBT_ACT_REBUILT);
    assert_no_retry();
}

static void trust_ends_the_retries(void **state)
{
    (void)state;
    fail_rebuild_while_the_agent_is_away();
    release_by(DOUBT_ACT_TRUST);
    assert_no_retry();
}

static void a_master_that_no_failover_can_replace_is_started_at_once(void **state)
{
    (void)state;
    hosts[DB3].is_connected = hosts[DB4].is_connected = false;
    kill_server(DB3);
    kill_server(DB4);
    run(3000);
    kill_server(DB1);
    run(500);
    assert_true(fsm_job_runs(job_of(DB1)));
    assert_int_equal(job_of(DB1)->kind, JOB_START);
}

static void the_donor_is_a_replica_then_the_master_and_never_the_last_acker(void **state)
{
    (void)state;
    diverge(DB4);
    (void)await_job(DB4, JOB_REBUILD);
    assert_string_equal(job_of(DB4)->peer, "db3");
    hosts[DB3].is_connected = false;
    report(DB4, PLAN_STATE_FAILED);
    (void)await_job(DB4, JOB_REBUILD);
    assert_string_equal(job_of(DB4)->peer, "db1");
    hosts[DB1].is_connected = false;
    report(DB4, PLAN_STATE_FAILED);
    run(20000);
    assert_false(fsm_job_runs(job_of(DB4)));
    assert_int_equal(ask(DB4, (struct fsm_cmd_job){.act = JOB_ACT_BEGIN, .kind = JOB_REBUILD, .peer = "db2"}),
                     FSM_UNSAFE);
}

static void an_automatic_rebuild_takes_no_donor_that_needs_a_dump(void **state)
{
    (void)state;
    (void)TEXT_COPY(hosts[DB4].report.version, "11.8.2-MariaDB");
    diverge(DB4);
    run(20000);
    assert_int_equal(job_of(DB4)->id, 0);
    (void)TEXT_COPY(hosts[DB1].report.version, "11.8.1-MariaDB");
    (void)await_job(DB4, JOB_REBUILD);
    assert_string_equal(job_of(DB4)->peer, "db1");
}

static void a_server_whose_rebuild_has_failed_is_no_donor(void **state)
{
    (void)state;
    assert_int_equal(ask(DB3, (struct fsm_cmd_job){.act = JOB_ACT_BEGIN, .kind = JOB_REBUILD, .peer = "db1"}), FSM_OK);
    hosts[DB3].report.is_final = true;
    report(DB3, PLAN_STATE_FAILED);
    diverge(DB4);
    (void)await_job(DB4, JOB_REBUILD);
    assert_string_equal(job_of(DB4)->peer, "db1");
}

static void a_new_acker_is_not_the_donor(void **state)
{
    (void)state;
    assert_int_equal(ask(DB2, (struct fsm_cmd_job){.act = JOB_ACT_BEGIN, .kind = JOB_REBUILD, .peer = "db3"}), FSM_OK);
    kill_server(DB2);
    run(5000);
    assert_int_equal(world_cluster(w)->reigns[0].ackers & ~FSM_BIT(DB2), FSM_BIT(DB4));
    assert_true(fsm_job_runs(job_of(DB3)));
}

static void a_donor_that_dies_is_started_and_replaced(void **state)
{
    (void)state;
    diverge(DB4);
    (void)await_job(DB4, JOB_REBUILD);
    kill_server(DB3);
    run(5000);
    assert_int_equal(job_of(DB3)->kind, JOB_START);
    assert_string_equal(job_of(DB4)->peer, "db1");
}

static void a_copy_ends_when_its_donor_diverges_too(void **state)
{
    (void)state;
    diverge(DB4);
    (void)await_job(DB4, JOB_REBUILD);
    assert_string_equal(job_of(DB4)->peer, "db3");
    hosts[DB3].report.may_rebuild = false;
    diverge(DB3);
    run(5000);
    assert_string_equal(job_of(DB4)->peer, "db1");
}

static void a_master_that_has_differed_overwrites_no_replica(void **state)
{
    (void)state;
    world_cluster(w)->servers[DB1].difference.is_found = true;
    diverge(DB4);
    run(5000);
    assert_false(fsm_job_runs(job_of(DB4)));
    world_cluster(w)->servers[DB1].difference.is_found = false;
    (void)await_job(DB4, JOB_REBUILD);
}

static void a_memory_table_prevents_the_rebuild(void **state)
{
    (void)state;
    hosts[DB4].report.can_read_error = true;
    diverge(DB4);
    run(10000);
    assert_false(fsm_job_runs(job_of(DB4)));
    hosts[DB4].report.gauges.positions = (struct host_positions){.is_error_read = true, .memory_table = "shop.cache"};
    run(10000);
    assert_false(fsm_job_runs(job_of(DB4)));
    hosts[DB4].report.gauges.positions.memory_table[0] = '\0';
    (void)await_job(DB4, JOB_REBUILD);
}

static void automatic_rebuilds_take_turns(void **state)
{
    (void)state;
    diverge(DB4);
    (void)await_job(DB4, JOB_REBUILD);
    assert_non_null(strstr(job_of(DB4)->text, "error 1062"));
    report(DB4, PLAN_STATE_FINISHED);
    run(3000);
    assert_int_equal(job_of(DB4)->step, JOB_STEP_SWAP); /* Its donor is free. */
    diverge(DB3);
    run(5000);
    assert_false(fsm_job_runs(job_of(DB3)));
    hosts[DB4].report.is_final = true;
    report(DB4, PLAN_STATE_FAILED);
    (void)await_job(DB3, JOB_REBUILD);
}

static void miss_probes(uint8_t server)
{
    w->servers[server].cut[w->view->self] = true;
    w->servers[server].cut_at[w->view->self] = w->now;
    run(1500);
    w->servers[server].cut[w->view->self] = false;
    run(1000);
}

static void the_last_candidate_is_not_rebuilt_by_itself(void **state)
{
    (void)state;
    world_cluster(w)->verify_spec.policy = REMEDY_REBUILD;
    world_cluster(w)->servers[DB4].difference = (struct fsm_difference){true, true, "shop.t", ""};
    w->servers[DB2].delay_s = w->servers[DB3].delay_s = 3600;
    run(5000);
    miss_probes(DB4);
    assert_false(fsm_job_runs(job_of(DB4)));
    w->servers[DB2].delay_s = 0;
    (void)await_job(DB4, JOB_REBUILD);
    assert_non_null(strstr(job_of(DB4)->text, "in shop.t"));

    /* It becomes the last one during its copy. */
    w->servers[DB2].delay_s = 3600;
    report(DB4, PLAN_STATE_FINISHED);
    run(5000);
    miss_probes(DB4);
    assert_true(fsm_job_runs(job_of(DB4)));
    assert_int_equal(world_cluster(w)->servers[DB4].state, SERVER_MEMBER);
    w->servers[DB3].delay_s = 0;
    diverge(DB3);
    run(5000);
    assert_int_equal(job_of(DB4)->state, PLAN_STATE_ABORTED);
    (void)await_job(DB3, JOB_REBUILD);
}

static void a_rebuild_is_tried_three_times(void **state)
{
    (void)state;
    diverge(DB4);
    for (int i = 0; i < 3; i++) {
        (void)await_job(DB4, JOB_REBUILD);
        report(DB4, PLAN_STATE_FAILED);
    }
    run(60000);
    assert_int_equal(job_of(DB4)->state, PLAN_STATE_FAILED);
    assert_int_equal(job_of(DB4)->tries_n, 3);
}

static void some_servers_are_rebuilt_only_on_command(void **state)
{
    (void)state;
    w->servers[DB4].delay_s = 3600;
    hosts[DB3].report.may_rebuild = false;
    diverge(DB3);
    diverge(DB4);
    run(10000);
    assert_int_equal(job_of(DB3)->id | job_of(DB4)->id, 0);
}

static void stop_during_the_copy(enum fsm_plan_state end_of_copy)
{
    diverge(DB4);
    (void)await_job(DB4, JOB_REBUILD);
    w->servers[DB4].sql_errno = 0;
    run(2000);
    report(DB4, end_of_copy);
    run(20000);
    assert_false(fsm_job_runs(job_of(DB4)));
    assert_int_equal(world_cluster(w)->servers[DB4].state, SERVER_MEMBER);
}

static void a_stop_by_hand_prevents_the_swap(void **state)
{
    (void)state;
    stop_during_the_copy(PLAN_STATE_FINISHED);
}

static void a_stop_by_hand_prevents_the_next_try(void **state)
{
    (void)state;
    stop_during_the_copy(PLAN_STATE_FAILED);
}

static void a_copy_replaces_catching_up_when_it_is_faster(void **state)
{
    (void)state;
    kill_server(DB4);
    (void)await_job(DB4, JOB_START);
    world_restart_and_forget(&w->servers[DB4]);
    report(DB4, PLAN_STATE_FINISHED);
    lag_ms = 3600000;
    hosts[DB4].gain_ms = 60000;                        /* An hour to catch up, */
    hosts[DB4].report.gauges.data_bytes = 100000000000; /* and 34 minutes to copy. */
    run(10000);
    assert_int_equal(job_of(DB4)->kind, JOB_START);
    hosts[DB4].report.gauges.data_bytes /= 2;
    (void)await_job(DB4, JOB_REBUILD);
    assert_non_null(strstr(job_of(DB4)->text, "a copy is faster"));
    assert_false(job_of(DB4)->flags & JOB_KEEPS_OLD);
}

static void lag_by_load_or_by_a_delay_asks_for_no_copy(void **state)
{
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    struct plan_input in;
    uint32_t flags = 0;
    (void)state;
    kill_server(DB4);
    (void)await_job(DB4, JOB_START);
    world_restart_and_forget(&w->servers[DB4]);
    report(DB4, PLAN_STATE_FINISHED);
    w->servers[DB4].delay_s = 3600;
    lag_ms = 3600000;
    hosts[DB4].gain_ms = 1000;
    run(10000);
    world_input(w, &in, outcomes);
    in.hosts[DB4] = &hosts[DB4];
    const struct work work = {.in = &in, .cluster = world_cluster(w), .update = w->update};
    assert_null(rebuild_find_cause(&work, DB4, &flags));

    w->servers[DB4].delay_s = 0;
    job_of(DB4)->changed.us -= INT64_C(86400) * 1000000; /* It had caught up in the day since. */
    run(10000);
    assert_int_equal(job_of(DB4)->kind, JOB_START);
}

/* An operator's copy onto db4, which is a member afterwards. */
static void copy_data(uint32_t version, bool is_new)
{
    struct fsm_server *s = &world_cluster(w)->servers[DB4];
    const struct fsm_cmd_job begin = {.act = JOB_ACT_BEGIN, .kind = JOB_REBUILD, .peer = "db3",
                                      .flags = JOB_BY_OPERATOR | JOB_IS_FINAL};
    char identity[sizeof(s->identity)];
    w->state->version = version;
    (void)TEXT_COPY(identity, s->identity);
    if (is_new) memset(s->identity, 0, sizeof(s->identity));
    s->state = is_new ? SERVER_NEW : SERVER_QUARANTINED;
    if (!is_new) (void)TEXT_COPY(s->reason, "it is being rebuilt");
    assert_int_equal(ask(DB4, begin), FSM_OK);
    assert_int_equal(ask(DB4, (struct fsm_cmd_job){.act = JOB_ACT_ADVANCE, .step = JOB_STEP_SWAP}), FSM_OK);
    assert_int_equal(ask(DB4, (struct fsm_cmd_job){.act = JOB_ACT_END, .state = PLAN_STATE_FINISHED}), FSM_OK);
    (void)TEXT_COPY(s->identity, identity);
    memset(s->reason, 0, sizeof(s->reason));
    s->state = SERVER_MEMBER;
}

static bool is_rebuilt_when_it_diverges(void)
{
    diverge(DB4);
    run(10000);
    return fsm_job_runs(job_of(DB4));
}

static void the_first_copy_of_a_replica_delays_no_rebuild(void **state)
{
    (void)state;
    job_of(DB4)->rebuilt.us = w->now * 1000; /* An earlier try has failed. */
    copy_data(FSM_VERSION_FIRST_COPY, true);
    assert_true(is_rebuilt_when_it_diverges());
    assert_true(job_of(DB4)->flags & JOB_KEEPS_OLD);
}

static void a_later_copy_delays_the_next_rebuild(void **state)
{
    (void)state;
    copy_data(FSM_VERSION_FIRST_COPY, false);
    assert_false(is_rebuilt_when_it_diverges());
}

static void version_2_counts_the_first_copy(void **state)
{
    (void)state;
    copy_data(2, true);
    assert_false(is_rebuilt_when_it_diverges());
}

static void the_lag_after_a_copy_is_left_to_the_applier(void **state)
{
    (void)state;
    copy_data(FSM_VERSION_FIRST_COPY, true);
    lag_ms = 3600000;
    hosts[DB4].gain_ms = 60000;
    run(10000);
    assert_false(fsm_job_runs(job_of(DB4)));
}

static void a_rebuild_waits_for_temporary_tables(void **state)
{
    (void)state;
    with_temporary_tables = FSM_BIT(DB3) | FSM_BIT(DB4);
    diverge(DB4);
    run(10000);
    assert_int_equal(job_of(DB4)->id, 0);
    with_temporary_tables = FSM_BIT(DB4);
    (void)await_job(DB4, JOB_REBUILD);
}

static void rows_written_during_a_copy_are_not_deleted(void **state)
{
    a_copy_replaces_catching_up_when_it_is_faster(state);
    w->servers[DB4].executed++;
    w->servers[DB4].wrote_by = DB4 + 1;
    run(3000);
    report(DB4, PLAN_STATE_FINISHED);
    run(3000);
    assert_int_equal(job_of(DB4)->step, JOB_STEP_COPY); /* Of a new job. */
    assert_true(job_of(DB4)->flags & JOB_KEEPS_OLD);
}

static void nor_does_an_operators_rebuild_delete_them(void **state)
{
    (void)state;
    const struct fsm_cmd_job begin = {
        .act = JOB_ACT_BEGIN, .kind = JOB_REBUILD, .peer = "db3", .flags = JOB_BY_OPERATOR};
    assert_int_equal(ask(DB4, begin), FSM_OK);
    w->servers[DB4].executed++;
    w->servers[DB4].wrote_by = DB4 + 1;
    run(WORLD_TICK_MS);
    uint64_t first = job_of(DB4)->id;
    report(DB4, PLAN_STATE_FINISHED);
    run(5000);
    assert_true(job_of(DB4)->id != first || job_of(DB4)->state == PLAN_STATE_ABORTED);
}

static void begin_rebuild_that_deletes(void)
{
    const struct fsm_cmd_job job = {.act = JOB_ACT_BEGIN, .kind = JOB_REBUILD, .peer = "db3", .flags = JOB_BY_OPERATOR};
    w->state->version = 3;
    assert_int_equal(ask(DB4, job), FSM_OK);
    assert_false(job_of(DB4)->flags & JOB_KEEPS_OLD);
}

static void a_rebuild_across_a_failover_keeps_the_old_data(void **state)
{
    (void)state;
    begin_rebuild_that_deletes();
    kill_server(DB1);
    run(5000);
    assert_int_equal(world_cluster(w)->master, DB2);
    assert_true(job_of(DB4)->flags & JOB_KEEPS_OLD);
}

static uint32_t flags_at_swap(void)
{
    run(3000);
    report(DB4, PLAN_STATE_FINISHED);
    run(3000);
    assert_int_equal(job_of(DB4)->step, JOB_STEP_SWAP);
    return job_of(DB4)->flags;
}

static void a_server_that_is_read_at_its_swap_keeps_no_old_data(void **state)
{
    (void)state;
    begin_rebuild_that_deletes();
    assert_false(flags_at_swap() & JOB_KEEPS_OLD);
}

static void one_that_died_during_the_copy_may_have_been_written_to(void **state)
{
    (void)state;
    begin_rebuild_that_deletes();
    kill_server(DB4);
    assert_true(flags_at_swap() & JOB_KEEPS_OLD);
}

static void one_that_was_stopped_during_the_copy_may_have_a_dropped_table(void **state)
{
    (void)state;
    begin_rebuild_that_deletes();
    w->servers[DB4].applier = false;
    assert_true(flags_at_swap() & JOB_KEEPS_OLD);
}

static void and_one_whose_master_has_come_into_question_may_be_right(void **state)
{
    (void)state;
    begin_rebuild_that_deletes();
    world_cluster(w)->servers[DB1].difference.is_found = true;
    assert_true(flags_at_swap() & JOB_KEEPS_OLD);
}

/* db4 is a member with new data, and its rebuild waits for the comparison. */
static void await_comparison(void)
{
    struct fsm_server *s = &world_cluster(w)->servers[DB4];
    const struct fsm_cmd_job begin = {.act = JOB_ACT_BEGIN, .kind = JOB_REBUILD, .peer = "db3"};
    w->state->version = 3;
    s->state = SERVER_QUARANTINED;
    (void)TEXT_COPY(s->reason, "it is being rebuilt");
    assert_int_equal(ask(DB4, begin), FSM_OK);
    assert_int_equal(ask(DB4, (struct fsm_cmd_job){.act = JOB_ACT_ADVANCE, .step = JOB_STEP_SWAP}), FSM_OK);
    assert_int_equal(ask(DB4, (struct fsm_cmd_job){.act = JOB_ACT_ADVANCE, .step = JOB_STEP_FOLLOW}), FSM_OK);
    memset(s->reason, 0, sizeof(s->reason));
    s->state = SERVER_MEMBER;
    report(DB4, PLAN_STATE_FINISHED);
    run(10000);
    assert_true(fsm_job_runs(job_of(DB4)) && job_of(DB4)->step == JOB_STEP_FOLLOW);
}

static void a_rebuild_fails_when_its_copy_stops_replicating(void **state)
{
    (void)state;
    await_comparison();
    diverge(DB4);
    run(10000);
    assert_true(job_of(DB4)->state == PLAN_STATE_FAILED && job_of(DB4)->step == JOB_STEP_FOLLOW);
    assert_non_null(strstr(job_of(DB4)->text, "the old data stays"));
}

static void a_copy_in_service_is_not_made_again_after_a_reboot(void **state)
{
    (void)state;
    await_comparison();
    uint64_t first = job_of(DB4)->id;
    hosts[DB4].is_connected = false;
    hosts[DB4].age_ms = 60000;
    run(30000);
    hosts[DB4].is_connected = true;
    hosts[DB4].age_ms = 0;
    run(30000);
    assert_true(job_of(DB4)->id == first && !fsm_job_runs(job_of(DB4)));
}

static void nor_when_the_old_data_cannot_be_deleted(void **state)
{
    (void)state;
    await_comparison();
    uint64_t first = job_of(DB4)->id;
    assert_int_equal(ask(DB4, (struct fsm_cmd_job){.act = JOB_ACT_ADVANCE, .step = JOB_STEP_CLEAN}), FSM_OK);
    report(DB4, PLAN_STATE_FAILED);
    run(60000);
    assert_true(job_of(DB4)->id == first && !fsm_job_runs(job_of(DB4)));
    assert_non_null(strstr(job_of(DB4)->text, "the old data stays"));
    memset(&world_cluster(w)->servers[DB4].doubt, 0, sizeof(struct fsm_doubt)); /* It was compared. */
    diverge(DB3);
    (void)await_job(DB3, JOB_REBUILD);
    assert_string_equal(job_of(DB3)->peer, "db4");
}

static void data_is_swapped_only_in_quarantine(void **state)
{
    const struct fsm_cmd_job swap = {.act = JOB_ACT_ADVANCE, .step = JOB_STEP_SWAP};
    (void)state;
    diverge(DB4);
    (void)await_job(DB4, JOB_REBUILD);
    uint64_t first = job_of(DB4)->token;
    assert_int_equal(ask(DB4, swap), FSM_UNSAFE);
    report(DB4, PLAN_STATE_FINISHED);
    run(5000);
    assert_int_equal(job_of(DB4)->step, JOB_STEP_SWAP);
    assert_int_equal(world_cluster(w)->servers[DB4].state, SERVER_QUARANTINED);
    assert_int_equal(ask(DB4, (struct fsm_cmd_job){.act = JOB_ACT_END, .state = PLAN_STATE_ABORTED}), FSM_UNSAFE);
    assert_int_equal(ask(DB4, (struct fsm_cmd_job){.act = JOB_ACT_ADVANCE, .step = JOB_STEP_FOLLOW, .token = first}),
                     FSM_STALE);

    /* Only the agent can finish a swap, however long it is away. */
    hosts[DB4].is_connected = false;
    hosts[DB4].age_ms = 60000;
    run(30000);
    assert_true(fsm_job_runs(job_of(DB4)));
}

static void jobs_that_would_hurt_the_master_are_refused(void **state)
{
    struct fsm_cmd_job job = {.act = JOB_ACT_BEGIN, .peer = "db3", .backup = "b"};
    const enum fsm_job_kind kinds[] = {JOB_STOP, JOB_PAUSE, JOB_REBUILD, JOB_BACKUP};
    (void)state;
    for (unsigned i = 0; i < ARRAY_LEN(kinds); i++) {
        job.kind = kinds[i];
        assert_int_equal(ask(DB1, job), FSM_UNSAFE);
    }
    assert_int_equal(ask(DB1, (struct fsm_cmd_job){.act = JOB_ACT_BEGIN, .kind = JOB_START, .flags = JOB_DROPS_TAIL}),
                     FSM_UNSAFE);
}

static void no_job_begins_while_the_package_is_changed(void **state)
{
    (void)state;
    (void)TEXT_COPY(hosts[DB3].report.package_problem, "its package is being changed");
    (void)TEXT_COPY(hosts[DB4].report.package_problem, "its package is being changed");
    kill_server(DB3);
    diverge(DB4);
    run(60000);
    assert_int_equal(job_of(DB3)->token, 0);
    assert_int_equal(job_of(DB4)->token, 0);
    hosts[DB3].report.package_problem[0] = hosts[DB4].report.package_problem[0] = '\0';
    (void)await_job(DB3, JOB_START);
    (void)await_job(DB4, JOB_REBUILD);
}

/* --- proofs of backups --- */

enum { PROVE_S = 60 };

static void begin_scheduled_proof(void)
{
    w->state->version = 3;
    (void)TEXT_COPY(world_cluster(w)->backup_store, "/store");
    world_cluster(w)->backup_keep_s = world_cluster(w)->backup_prove_s = PROVE_S;
    for (uint8_t i = 0; i < SERVERS_N; i++) hosts[i].report.can_use_store = true;
    hosts[DB4].report.archive.is_read = true;
    run(1000);
    assert_int_equal(fsm_job_find_proof(world_cluster(w)), FSM_SERVER_NONE);
    hosts[DB4].report.archive.backed_up.us = w->now * 1000;
    assert_in_range(await_job(DB3, JOB_PROVE), 0, 500);
}

static void give_verdict(enum fsm_outcome outcome)
{
    struct fsm_cmd_job verdict = {0};
    prove_make_verdict(world_cluster(w), DB3, outcome, "shop.t", &verdict);
    assert_int_equal(ask(DB3, verdict), FSM_OK);
    assert_int_equal(ask(DB3, verdict), FSM_STALE);
    assert_int_equal((job_of(DB3)->flags & JOB_IS_PROVEN) != 0, outcome == OUTCOME_PASSED);
    assert_int_equal((job_of(DB3)->flags & JOB_FINDS_OTHER_ROWS) != 0, outcome == OUTCOME_DIFFERS);
}

static void a_proof_runs_on_its_schedule_beside_a_replica(void **state)
{
    (void)state;
    begin_scheduled_proof();
    give_verdict(OUTCOME_PASSED);
    report(DB3, PLAN_STATE_FINISHED);
    assert_in_range(await_job(DB3, JOB_PROVE), PROVE_S * 1000, PROVE_S * 1000 + 500);
    fsm_difference_set(world_cluster(w), DB4, true); /* That asks for a proof, which is not the one that runs. */
    give_verdict(OUTCOME_PASSED);
    report(DB3, PLAN_STATE_FINISHED);
    assert_in_range(await_job(DB3, JOB_PROVE), 0, 500);
    assert_int_equal(job_of(DB4)->token, 0);
}

static void a_failed_proof_marks_no_server_and_a_new_backup_is_proven(void **state)
{
    (void)state;
    begin_scheduled_proof();
    give_verdict(OUTCOME_DIFFERS);
    assert_true(world_cluster(w)->backup_proof.has_failed);
    hosts[DB3].report.is_final = true;
    report(DB3, PLAN_STATE_FAILED);
    run(20000);
    const struct fsm_server *s = &world_cluster(w)->servers[DB3];
    assert_true(s->state == SERVER_MEMBER && !s->difference.is_found && s->doubt.causes == 0);
    assert_false(fsm_job_runs(job_of(DB3)));
    hosts[DB4].report.archive.backed_up.us = w->now * 1000;
    assert_in_range(await_job(DB3, JOB_PROVE), 0, 500);
    give_verdict(OUTCOME_PASSED);
    assert_true(world_cluster(w)->backup_proof.has_failed);
    report(DB3, PLAN_STATE_FINISHED);
    assert_false(world_cluster(w)->backup_proof.has_failed);
}

static void the_third_interruption_of_a_proof_is_a_failure(void **state)
{
    (void)state;
    begin_scheduled_proof();
    for (unsigned i = 0; i < 2; i++) {
        report(DB3, PLAN_STATE_FAILED);
        assert_false(world_cluster(w)->backup_proof.has_failed);
        assert_in_range(await_job(DB3, JOB_PROVE), 10000, 10500);
    }
    report(DB3, PLAN_STATE_FAILED);
    assert_true(world_cluster(w)->backup_proof.has_failed);
}

static void a_scheduled_proof_gives_way(void **state)
{
    (void)state;
    begin_scheduled_proof();
    kill_server(DB3);
    run(1000);
    assert_int_equal(job_of(DB3)->kind, JOB_START);
    (void)await_job(DB4, JOB_PROVE);
    assert_int_equal(ask(DB4, (struct fsm_cmd_job){.act = JOB_ACT_BEGIN, .kind = JOB_BACKUP, .backup = "b"}), FSM_OK);
    assert_false(world_cluster(w)->backup_proof.has_failed);
}

static void a_proof_needs_a_store_and_a_replica(void **state)
{
    const struct fsm_cmd_job prove = {.act = JOB_ACT_BEGIN, .kind = JOB_PROVE, .flags = JOB_BY_OPERATOR};
    (void)state;
    w->state->version = 3;
    assert_int_equal(ask(DB3, prove), FSM_UNSAFE);
    begin_scheduled_proof();
    assert_int_equal(ask(DB4, prove), FSM_UNSAFE);
    assert_int_equal(ask(DB3, prove), FSM_OK);
    assert_int_equal(ask(DB3, prove), FSM_STALE);
    assert_int_equal(ask(DB3, (struct fsm_cmd_job){.act = JOB_ACT_END, .state = PLAN_STATE_ABORTED}), FSM_OK);
    run(20000);
    assert_int_equal(fsm_job_find_proof(world_cluster(w)), FSM_SERVER_NONE);
    assert_int_equal(ask(DB1, prove), FSM_UNSAFE);
}


/* Else a verification that ran meanwhile would not mark the server, and status would call it ok. */
static void a_cancelled_rebuild_leaves_the_data_that_was_compared(void **state)
{
    const struct fsm_cmd_job begin = {.act = JOB_ACT_BEGIN, .kind = JOB_REBUILD, .peer = "db3",
                                      .flags = JOB_BY_OPERATOR};
    const struct fsm_cmd_job cancel = {.act = JOB_ACT_END, .state = PLAN_STATE_ABORTED, .flags = JOB_BY_OPERATOR};
    const struct fsm_cmd_job backup = {.act = JOB_ACT_BEGIN, .kind = JOB_BACKUP, .backup = "b1",
                                       .flags = JOB_BY_OPERATOR};
    const struct fsm_server *db4 = &world_cluster(w)->servers[DB4];
    const struct wall began = {w->now * 1000};
    (void)state;
    assert_int_equal(ask(DB4, begin), FSM_OK);
    assert_int_equal(ask(DB4, cancel), FSM_OK);
    assert_false(verify_has_other_data(db4, began, false));
    run(1000);
    report(DB3, PLAN_STATE_FINISHED);
    assert_int_equal(ask(DB4, backup), FSM_OK);
    assert_false(verify_has_other_data(db4, began, false));
    assert_int_equal(ask(DB4, cancel), FSM_OK);
    assert_int_equal(ask(DB4, begin), FSM_OK);
    for (unsigned i = 0; i < 100 && db4->job.step != JOB_STEP_FOLLOW; i++) report(DB4, PLAN_STATE_FINISHED);
    assert_true(verify_has_other_data(db4, began, false));
    struct fsm_server later = *db4;
    later.job.kind = JOB_BACKUP;
    later.job.step = JOB_STEP_RUN;
    assert_true(verify_has_other_data(&later, began, true));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(pauses_between_starts_double_and_a_rebuild_follows),
        TEST(no_job_begins_while_the_package_is_changed),
        TEST(a_restore_beside_gives_way_only_to_the_start_of_its_server),
        TEST(a_paused_cluster_gets_no_job),
        TEST(a_dead_master_is_started_only_after_its_failover),
        TEST(a_master_that_no_failover_can_replace_is_started_at_once),
        TEST(the_donor_is_a_replica_then_the_master_and_never_the_last_acker),
        TEST(a_rebuild_is_tried_three_times),
        TEST(a_new_acker_is_not_the_donor),
        TEST(an_automatic_rebuild_takes_no_donor_that_needs_a_dump),
        TEST(a_server_whose_rebuild_has_failed_is_no_donor),
        TEST(a_copy_ends_when_its_donor_diverges_too),
        TEST(a_master_that_has_differed_overwrites_no_replica),
        TEST(a_memory_table_prevents_the_rebuild),
        TEST(automatic_rebuilds_take_turns),
        TEST(the_last_candidate_is_not_rebuilt_by_itself),
        TEST(a_donor_that_dies_is_started_and_replaced),
        TEST(some_servers_are_rebuilt_only_on_command),
        TEST(a_stop_by_hand_prevents_the_swap),
        TEST(a_stop_by_hand_prevents_the_next_try),
        TEST(a_copy_replaces_catching_up_when_it_is_faster),
        TEST(lag_by_load_or_by_a_delay_asks_for_no_copy),
        TEST(the_first_copy_of_a_replica_delays_no_rebuild),
        TEST(a_later_copy_delays_the_next_rebuild),
        TEST(version_2_counts_the_first_copy),
        TEST(the_lag_after_a_copy_is_left_to_the_applier),
        TEST(a_rebuild_waits_for_temporary_tables),
        TEST(rows_written_during_a_copy_are_not_deleted),
        TEST(nor_does_an_operators_rebuild_delete_them),
        TEST(a_rebuild_across_a_failover_keeps_the_old_data),
        TEST(a_server_that_is_read_at_its_swap_keeps_no_old_data),
        TEST(one_that_died_during_the_copy_may_have_been_written_to),
        TEST(one_that_was_stopped_during_the_copy_may_have_a_dropped_table),
        TEST(and_one_whose_master_has_come_into_question_may_be_right),
        TEST(a_rebuild_fails_when_its_copy_stops_replicating),
        TEST(a_copy_in_service_is_not_made_again_after_a_reboot),
        TEST(nor_when_the_old_data_cannot_be_deleted),
        TEST(data_is_swapped_only_in_quarantine),
        TEST(jobs_that_would_hurt_the_master_are_refused),
        TEST(a_proof_runs_on_its_schedule_beside_a_replica),
        TEST(a_failed_proof_marks_no_server_and_a_new_backup_is_proven),
        TEST(the_third_interruption_of_a_proof_is_a_failure),
        TEST(starts_that_failed_long_ago_are_no_reason_for_a_rebuild),
        TEST(a_promotion_ends_the_retries_of_a_rebuild),
        TEST(an_operator_cancels_a_retry_that_waits),
        TEST(a_rebuild_by_hand_ends_the_retries),
        TEST(trust_ends_the_retries),
        TEST(a_scheduled_proof_gives_way),
        TEST(a_proof_needs_a_store_and_a_replica),
        TEST(an_agent_that_is_ahead_of_a_recovered_group_is_still_used),
        TEST(a_job_that_lost_managers_have_taken_further_is_not_repeated),
        TEST(a_cancelled_rebuild_leaves_the_data_that_was_compared),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
