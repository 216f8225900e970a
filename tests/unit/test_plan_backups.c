/* When and where backups are taken (plan/jobs/jobs_backup.c), and what operators are told about them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "manager/ops/problems/problem.h"
#include "plan/host_versions.h"
#include "plan/jobs.h"
#include "plan_world.h"

enum { DB1, DB2, DB3, SERVERS_N };
enum { HOUR_MS = 3600000, DAY_S = 86400 };

static struct world *w;
static struct host_view hosts[SERVERS_N];
static struct host_archive *const archive = &hosts[DB1].report.archive;
static struct plan_input in;

static struct fsm_job *job_of(uint8_t server)
{
    return &world_cluster(w)->servers[server].job;
}

static void observe(void)
{
    static struct verb_outcome outcomes[FSM_SERVERS_MAX];
    world_input(w, &in, outcomes);
    for (uint8_t i = 0; i < SERVERS_N; i++) in.hosts[i] = &hosts[i];
}

static int setup(void **state)
{
    (void)state;
    w = world_begin(SERVERS_N, DURABILITY_LOSSLESS);
    w->state->version = 3;
    w->state->version_since = w->state->index;
    (void)TEXT_COPY(world_cluster(w)->backup_store, "/mnt/backups");
    world_cluster(w)->backup_every_s = DAY_S;
    for (uint8_t i = 0; i < SERVERS_N; i++) {
        hosts[i] = (struct host_view){
            .is_connected = true, .report = {.version = "10.11-MariaDB", .is_running = true, .can_use_store = true}};
    }
    observe();
    *archive = (struct host_archive){.is_read = true, .to = in.wall};
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    return world_end_clean(w);
}

/* After so long by the wall clock the leader decides once. Returns the server whose job then runs. */
static uint8_t after(int64_t ms)
{
    w->wall_jump_ms += ms;
    observe();
    jobs_step(&in, w->update);
    w->update->command.time = in.wall;
    if (w->update->propose) assert_int_equal(world_propose(w, &w->update->command), FSM_OK);
    for (uint8_t i = 0; i < SERVERS_N; i++) {
        if (fsm_job_runs(job_of(i))) return i;
    }
    return FSM_SERVER_NONE;
}

static void report(uint8_t server, enum fsm_plan_state state)
{
    hosts[server].report.token = job_of(server)->token;
    hosts[server].report.state = state;
    assert_int_equal(after(0), FSM_SERVER_NONE);
}

static void store(const char *name)
{
    archive->from = archive->backed_up = archive->backups[0].time = in.wall;
    archive->backups_n = 1;
    (void)TEXT_COPY(archive->backups[0].name, name);
}

static void upgrade(uint8_t server)
{
    w->servers[server].version = "11.8.3-MariaDB";
    (void)TEXT_COPY(hosts[server].report.version, w->servers[server].version);
    world_run(w, 1000);
}

static enum fsm_code ask(enum fsm_job_act act, const char *server)
{
    static struct fsm_command c;
    c = (struct fsm_command){.kind = CMD_JOB, .time = in.wall,
                             .u.job = {.cluster = "shop", .act = act, .kind = JOB_BACKUP, .backup = "monday"}};
    (void)TEXT_COPY(c.u.job.server, server);
    enum fsm_code code = jobs_judge(&in, false, &c.u.job, w->update);
    if (code != FSM_OK) return code;
    code = world_propose(w, &c);
    w->refused_n -= code != FSM_OK;
    return code;
}

static void assert_refused(const char *server, const char *why)
{
    assert_int_equal(ask(JOB_ACT_BEGIN, server), FSM_UNSAFE);
    if (strstr(w->update->why, why) == NULL) fail_msg("%s", w->update->why);
}

static void add_code(void *arg, const struct problem *p)
{
    struct text *t = arg;
    text_addf(t, "%s%s", t->len > 0 ? " " : "", problem_rows[p->code].code);
}

static const char *problems(void)
{
    static char codes[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(codes);
    struct diagnosis diagnosis;
    diagnose_verdict(world_cluster(w), in.view, &diagnosis);
    const struct report_cluster c = {w->state, world_cluster(w), in.view, &diagnosis, .input = &in};
    problems_of_cluster(&(struct problem_search){.found = add_code, .arg = &t}, &c);
    return codes;
}

static void the_first_is_taken_at_once_and_the_next_when_due(void **state)
{
    (void)state;
    assert_int_equal(after(INT64_C(1835481599000) - in.wall.us / 1000), DB3);
    assert_string_equal(job_of(DB3)->backup, "20280229-235959-auto");
    report(DB3, PLAN_STATE_FINISHED);
    assert_int_equal(after(30000), FSM_SERVER_NONE); /* The summary lacks it yet. */
    assert_string_equal(problems(), "");
    store(job_of(DB3)->backup);
    assert_int_equal(after(-HOUR_MS), FSM_SERVER_NONE); /* The agent's clock is ahead. */
    assert_int_equal(after(INT64_C(25) * HOUR_MS - 1), FSM_SERVER_NONE);
    assert_int_equal(after(1), DB3);
}

static void a_summary_that_is_late_makes_no_further_one_due(void **state)
{
    (void)state;
    store("monday");
    assert_int_equal(after(INT64_C(24) * HOUR_MS), DB3);
    report(DB3, PLAN_STATE_FINISHED);
    assert_int_equal(after(HOUR_MS), FSM_SERVER_NONE);
    assert_int_equal(after(INT64_C(23) * HOUR_MS), DB3);
}

static void a_gap_asks_for_one_even_without_a_schedule(void **state)
{
    (void)state;
    world_cluster(w)->backup_every_s = 0;
    assert_int_equal(after(0), FSM_SERVER_NONE);
    assert_string_equal(problems(), "backup_missing");
    archive->has_gap = true;
    assert_int_equal(after(0), DB3);
    assert_string_equal(problems(), "archive_gap");
}

static void the_backup_master_steps_in_after_two_failures(void **state)
{
    (void)state;
    assert_int_equal(after(0), DB3);
    report(DB3, PLAN_STATE_FAILED);
    assert_int_equal(after(1999), FSM_SERVER_NONE);
    assert_int_equal(after(1), DB3);
    report(DB3, PLAN_STATE_FAILED);
    assert_string_equal(problems(), "backup_failed");
    assert_int_equal(after(3999), FSM_SERVER_NONE);
    assert_int_equal(after(1), DB2);
    report(DB2, PLAN_STATE_FINISHED);
    store(job_of(DB2)->backup);
    assert_string_equal(problems(), "");
    assert_int_equal(after(INT64_C(24) * HOUR_MS), DB3);
}

static void a_refusal_is_reported_at_once_and_tried_again_late(void **state)
{
    (void)state;
    hosts[DB3].report.is_final = hosts[DB2].report.is_final = true;
    assert_int_equal(after(0), DB3);
    report(DB3, PLAN_STATE_FAILED);
    assert_string_equal(problems(), "backup_failed");
    assert_int_equal(after(63999), FSM_SERVER_NONE);
    uint8_t server = after(1);
    assert_int_equal(server, DB3);
    for (unsigned i = 0; i < 20; i++) { /* The longest pause is that of any failure. */
        report(server, PLAN_STATE_FAILED);
        assert_int_equal(after(63999), FSM_SERVER_NONE);
        server = after(70 * 60000 - 63999);
        assert_int_not_equal(server, FSM_SERVER_NONE);
    }
}

static void a_failure_names_what_stops_the_archive(void **state)
{
    (void)state;
    assert_int_equal(ask(JOB_ACT_BEGIN, "db3"), FSM_OK);
    (void)TEXT_COPY(archive->problem, "the store is full");
    (void)TEXT_COPY(hosts[DB3].report.text, "the archive is behind");
    report(DB3, PLAN_STATE_FAILED);
    assert_string_equal(job_of(DB3)->text, "the archive is behind; the binary log is not archived: the store is full");
}

static void after_an_upgrade_only_an_upgraded_server_takes_one_at_once(void **state)
{
    (void)state;
    store("old");
    upgrade(DB1);
    archive->from.us = archive->backed_up.us = 0;
    assert_int_equal(after(HOUR_MS), FSM_SERVER_NONE); /* It would not count either. */
    assert_string_equal(problems(), "backup_missing");
    assert_int_equal(after(INT64_C(23) * HOUR_MS), DB3);
    report(DB3, PLAN_STATE_FINISHED);
    archive->backups[0].time = in.wall;
    assert_int_equal(after(HOUR_MS), FSM_SERVER_NONE);
    upgrade(DB2);
    assert_int_equal(after(0), DB2);
}

static void a_new_one_is_proven_at_once_when_no_proven_one_counts(void **state)
{
    (void)state;
    world_cluster(w)->backup_prove_s = 7 * DAY_S;
    store("old");
    archive->proven = world_cluster(w)->backup_proof.ended = in.wall;
    assert_int_equal(after(HOUR_MS), FSM_SERVER_NONE);
    store("new");
    assert_int_equal(after(1), FSM_SERVER_NONE);
    archive->proven.us = 0;
    assert_int_equal(after(1), DB3);
    assert_int_equal(job_of(DB3)->kind, JOB_PROVE);
}

static void a_proof_waits_for_a_host_of_its_version(void **state)
{
    (void)state;
    world_cluster(w)->backup_prove_s = 7 * DAY_S;
    store("new");
    archive->release = 110803;
    upgrade(DB1);
    assert_int_equal(after(1), FSM_SERVER_NONE);
    upgrade(DB2);
    assert_int_equal(after(1), DB2);
    assert_int_equal(job_of(DB2)->kind, JOB_PROVE);
}

static void a_backup_that_no_host_can_restore_gets_its_proof(void **state)
{
    (void)state;
    world_cluster(w)->backup_prove_s = 7 * DAY_S;
    store("new");
    archive->release = 110803;
    assert_int_equal(after(1), DB3);
    assert_int_equal(job_of(DB3)->kind, JOB_PROVE);
}

static void a_later_mysql_restores_a_backup_with_its_own_redo_format(void **state)
{
    (void)state;
    static const struct {
        bool is_clone;
        unsigned backup, host;
        bool is_restored, is_outdated;
    } rows[] = {
        {true, 80019, 80019, true, false},  {true, 80027, 80028, false, true},    {true, 80029, 80030, false, true},
        {true, 80030, 80036, true, false},  {true, 80033, 80402, true, false},    {true, 80033, 90600, false, true},
        {true, 80402, 90600, true, false},  {true, 80402, 80033, false, false},   {true, 80403, 80402, true, false},
        {true, 80402, 260700, false, true}, {false, 101106, 101114, true, false}, {false, 100611, 101114, false, true},
    };
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        assert_int_equal(host_can_restore(rows[i].is_clone, rows[i].backup, rows[i].host), rows[i].is_restored);
        assert_int_equal(host_backup_is_outdated(rows[i].is_clone, rows[i].backup, rows[i].host), rows[i].is_outdated);
    }
}

static void an_operator_holds_them_back(void **state)
{
    (void)state;
    world_cluster(w)->paused = true;
    assert_int_equal(after(0), FSM_SERVER_NONE);
    world_cluster(w)->paused = false;
    assert_int_equal(after(0), DB3);
    assert_int_equal(ask(JOB_ACT_END, "db3"), FSM_OK);
    assert_int_equal(after(HOUR_MS - 1), FSM_SERVER_NONE);
    assert_int_equal(after(1), DB3);
}

static void none_is_taken_without_the_archive(void **state)
{
    (void)state;
    archive->to.us = 0;
    assert_int_equal(after(0), FSM_SERVER_NONE);
    *archive = (struct host_archive){.is_read = true, .to = in.wall, .problem = "the store is full"};
    assert_int_equal(after(0), FSM_SERVER_NONE);
    assert_refused("", "not being archived");
    assert_string_equal(problems(), "archive_stopped");
    *archive = (struct host_archive){0};
    assert_string_equal(problems(), "archive_stopped");
}

static void old_agents_take_none(void **state)
{
    (void)state;
    for (uint8_t i = 0; i < SERVERS_N; i++) hosts[i].report.can_use_store = false;
    assert_refused("db3", "too old");
    assert_refused("", "no replica can take");
    assert_string_equal(problems(), "archive_stopped");
}

static void a_name_is_used_once_in_the_cluster(void **state)
{
    (void)state;
    assert_int_equal(ask(JOB_ACT_BEGIN, "db3"), FSM_OK);
    assert_refused("db2", "another server's job");
    store("monday");
    assert_refused("db2", "the store has a backup of that name");
}

/* A manager of that version would refuse the same entry of the log. */
static void version_2_keeps_them_off_the_acker(void **state)
{
    (void)state;
    world_cluster(w)->backup_store[0] = '\0';
    w->state->version = 2;
    assert_int_equal(ask(JOB_ACT_BEGIN, "db2"), FSM_UNSAFE);
    w->state->version = 3;
    assert_int_equal(ask(JOB_ACT_BEGIN, "db2"), FSM_OK);
}

static void a_failover_ends_the_one_on_an_acker_first(void **state)
{
    (void)state;
    assert_int_equal(ask(JOB_ACT_BEGIN, "db2"), FSM_OK);
    assert_int_equal(after(0), DB2);
    w->servers[DB1].alive = false;
    w->servers[DB1].down_at = w->now;
    while (world_cluster(w)->plan == 0 && w->now - w->servers[DB1].down_at < 60000) world_tick(w);
    assert_int_equal(fsm_plan_running(w->state, 0)->step, STEP_REVOKE);
    assert_int_equal(after(0), FSM_SERVER_NONE);
}

static void one_gives_way_when_its_server_is_late_to_acknowledge(void **state)
{
    (void)state;
    assert_int_equal(after(0), DB3);
    w->servers[DB3].never_attaches = true;
    w->servers[DB2].alive = false;
    w->servers[DB2].down_at = w->now;
    while (world_cluster(w)->plan == 0 && w->now - w->servers[DB2].down_at < 60000) world_tick(w);
    assert_int_equal(fsm_plan_running(w->state, 0)->kind, PLAN_ATTACH);
    assert_int_equal(after(0), DB3);
    for (int64_t end = w->now + 2000; w->now < end;) world_tick(w);
    assert_int_equal(after(0), FSM_SERVER_NONE);
}

static void the_preferred_backup_master_returns_only_after_its_backup(void **state)
{
    (void)state;
    assert_int_equal(after(0), DB3);
    world_cluster(w)->servers[DB2].declared = ROLE_REPLICA;
    world_cluster(w)->servers[DB3].declared = ROLE_BACKUP;
    for (int64_t end = w->now + 3000; w->now < end;) world_tick(w);
    assert_int_equal(world_cluster(w)->backup, DB2);
    assert_int_equal(after(0), DB3);
    report(DB3, PLAN_STATE_FINISHED);
    for (int64_t end = w->now + 3000; w->now < end;) world_tick(w);
    assert_int_equal(world_cluster(w)->backup, DB3);
}

static void an_upload_does_not_keep_a_crashed_server_down(void **state)
{
    (void)state;
    assert_int_equal(ask(JOB_ACT_BEGIN, "db2"), FSM_OK);
    hosts[DB2].report.is_running = false;
    assert_int_equal(after(0), FSM_SERVER_NONE);
    assert_string_equal(job_of(DB2)->text, "its mysqld has ended");
}

static void a_first_one_that_never_ends_is_a_problem(void **state)
{
    (void)state;
    assert_int_equal(after(0), DB3);
    assert_int_equal(after(INT64_C(23) * HOUR_MS), DB3);
    assert_string_equal(problems(), "");
    assert_int_equal(after(INT64_C(2) * HOUR_MS), DB3);
    assert_string_equal(problems(), "backup_missing");
}

static void one_ends_when_its_server_is_found_to_differ(void **state)
{
    (void)state;
    assert_int_equal(after(0), DB3);
    world_cluster(w)->servers[DB3].difference.is_found = true;
    assert_int_equal(after(0), FSM_SERVER_NONE);
    assert_string_equal(job_of(DB3)->text, "its data differs from the master's");
}

static void each_fault_is_a_problem_of_its_own(void **state)
{
    (void)state;
    store("monday");
    archive->lag_ms = 31000;
    (void)TEXT_COPY(archive->damage, "a segment is missing");
    world_cluster(w)->backup_prove_s = 7 * DAY_S;
    assert_string_equal(problems(), "archive_lag store_damaged");
    in.wall.us += INT64_C(25000) * HOUR_MS;
    assert_string_equal(problems(), "archive_lag store_damaged backup_missing proof_overdue");
    archive->proven = archive->from;
    assert_string_equal(problems(), "archive_lag store_damaged backup_missing");
    world_cluster(w)->backup_proof.has_failed = true;
    assert_string_equal(problems(), "archive_lag store_damaged backup_missing proof_failed");
}

/* Until that day no backup would be due, none would count as missing, and the archive would never be behind. */
static void a_store_with_dates_in_the_future_is_a_problem(void **state)
{
    (void)state;
    store("monday");
    archive->to.us = in.wall.us + INT64_C(2000) * HOUR_MS;
    assert_string_equal(problems(), "store_damaged");
    archive->backed_up = archive->to;
    archive->to = in.wall;
    assert_string_equal(problems(), "store_damaged");
    in.wall = archive->backed_up;
    assert_string_equal(problems(), "");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_first_is_taken_at_once_and_the_next_when_due),
        TEST(a_summary_that_is_late_makes_no_further_one_due),
        TEST(a_gap_asks_for_one_even_without_a_schedule),
        TEST(the_backup_master_steps_in_after_two_failures),
        TEST(a_refusal_is_reported_at_once_and_tried_again_late),
        TEST(a_failure_names_what_stops_the_archive),
        TEST(after_an_upgrade_only_an_upgraded_server_takes_one_at_once),
        TEST(a_new_one_is_proven_at_once_when_no_proven_one_counts),
        TEST(a_proof_waits_for_a_host_of_its_version),
        TEST(a_backup_that_no_host_can_restore_gets_its_proof),
        TEST(a_later_mysql_restores_a_backup_with_its_own_redo_format),
        TEST(an_operator_holds_them_back),
        TEST(a_first_one_that_never_ends_is_a_problem),
        TEST(one_ends_when_its_server_is_found_to_differ),
        TEST(none_is_taken_without_the_archive),
        TEST(old_agents_take_none),
        TEST(a_name_is_used_once_in_the_cluster),
        TEST(version_2_keeps_them_off_the_acker),
        TEST(a_failover_ends_the_one_on_an_acker_first),
        TEST(one_gives_way_when_its_server_is_late_to_acknowledge),
        TEST(the_preferred_backup_master_returns_only_after_its_backup),
        TEST(an_upload_does_not_keep_a_crashed_server_down),
        TEST(each_fault_is_a_problem_of_its_own),
        TEST(a_store_with_dates_in_the_future_is_a_problem),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
