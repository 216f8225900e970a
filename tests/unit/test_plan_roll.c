/* Rolling restarts: what the leader decides (plan/roll/), and what the state machine refuses (fsm/roll.c). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "plan/jobs.h"
#include "plan/roll.h"
#include "plan_world.h"
#include "proto/convert.h"

enum { DB1, DB2, DB3, DB4, SERVERS_MAX, LONG_MS = 150000 };

static struct world *w;
static struct fsm_cluster *shop;
static struct host_view hosts[SERVERS_MAX];
static struct plan_input in;
static struct fsm_command command;
static char said[4096];
static struct scene {
    char stopped[16];      /* The numbers of the servers, in the order of their stops. */
    const char *installs;  /* The version that the program brings. */
    enum fsm_job_kind failing;
    fsm_set lagging, with_temporary_tables;
    enum fsm_server_state far_state; /* Of db2 in the cluster "far"; none: it is a member. */
} scene;

static void look(void)
{
    static struct verb_outcome outcomes[FSM_SERVERS_MAX];
    world_input(w, &in, outcomes);
    for (uint8_t i = 0; i < shop->servers_n; i++) {
        hosts[i].report.is_running = w->servers[i].alive;
        hosts[i].down_ms = w->servers[i].alive ? 0 : w->now - w->servers[i].down_at;
        in.hosts[i] = &hosts[i];
        for (uint8_t m = 0; m < WORLD_MANAGERS; m++) {
            struct view_facts *f = &w->view->managers[m].servers[i].facts;
            if (fsm_set_has(scene.lagging, i)) f->channels[0].lag_ms = 60000;
            f->temporary_n = fsm_set_has(scene.with_temporary_tables, i);
        }
    }
}

static void kill_server(uint8_t server)
{
    w->servers[server].alive = false;
    w->servers[server].down_at = w->now;
}

static void play_agent(uint8_t server)
{
    const struct fsm_job *job = &shop->servers[server].job;
    if (!hosts[server].is_connected || hosts[server].report.token == job->token) return;
    hosts[server].report.token = job->token;
    hosts[server].report.state = job->kind == scene.failing ? PLAN_STATE_FAILED : PLAN_STATE_FINISHED;
    if (!fsm_job_runs(job) || job->kind == scene.failing) return;
    if (job->kind == JOB_STOP) {
        scene.stopped[strlen(scene.stopped)] = (char)('1' + server);
        kill_server(server);
    } else if (job->kind == JOB_PROGRAM) {
        w->servers[server].version = scene.installs;
    } else {
        world_restart(&w->servers[server]);
    }
}

static void tick(void)
{
    world_tick(w);
    look();
    if (!w->update->propose) {
        roll_step(&in, w->update);
        if (w->update->propose) (void)world_propose(w, &w->update->command);
    }
    static struct plan_update of_jobs;
    jobs_step(&in, &of_jobs);
    if (of_jobs.propose) (void)world_propose(w, &of_jobs.command);
    for (uint8_t i = 0; i < shop->servers_n; i++) play_agent(i);
}

static void run(int64_t ms)
{
    for (int64_t end = w->now + ms; w->now < end;) tick();
}

#define RUN_UNTIL(condition)                                                                                          \
    for (int64_t end_ = w->now + LONG_MS; !(condition); tick())                                                       \
        if (w->now > end_) fail_msg("%s; the restart: %s", w->update->why, shop->roll.text)

static void begin(uint8_t servers_n, enum fsm_durability durability)
{
    if (w != NULL) assert_int_equal(world_end_clean(w), 0);
    w = world_begin(servers_n, durability);
    w->state->version = 3;
    w->state->version_since = w->state->index;
    shop = world_cluster(w);
    scene = (struct scene){0};
    for (uint8_t i = 0; i < servers_n; i++) {
        hosts[i] = (struct host_view){
            .is_connected = true, .report = {.version = "10.11-MariaDB", .programs_n = 1, .programs = {{"update"}}}};
    }
    run(2000);
}

/* Whatever a test leaves is in a snapshot. */
static int teardown(void **state)
{
    struct fsm_state *back = calloc(1, sizeof(*back));
    void *data;
    size_t size;
    (void)state;
    assert_int_equal(proto_snapshot_encode(w->state, &data, &size), 0);
    assert_int_equal(proto_snapshot_decode_zeroed(back, data, size, NULL), 0);
    assert_memory_equal(&back->clusters[0], shop, sizeof(*shop));
    free(data);
    free(back);
    int rv = world_end_clean(w);
    w = NULL;
    return rv;
}

static void assert_has(const char *text, const char *words)
{
    if (strstr(text, words) == NULL) fail_msg("no \"%s\" in \"%s\"", words, text);
}

static enum fsm_code apply(void)
{
    struct fsm_result result;
    command.id = (struct fsm_request_id){7, ++w->seq, w->state->index};
    command.time.us = w->now * 1000;
    fsm_apply(w->state, w->state->index + 1, &command, &result);
    return result.code;
}

#define APPLY(...)                                                                                                    \
    (command = (struct fsm_command){.kind = CMD_ROLL, .u.roll = {.cluster = "shop", .act = __VA_ARGS__}}, apply())

/* Begins one. Returns its dry run, or its refusal. */
static const char *ask(struct fsm_roll_options options)
{
    struct text t = TEXT_ON(said);
    command = (struct fsm_command){.kind = CMD_ROLL, .u.roll = {"shop", ROLL_ACT_BEGIN, .options = options}};
    look();
    if (roll_judge(&in, &command.u.roll, &t) != FSM_OK) return said;
    roll_preview(&in, &command.u.roll, &t);
    assert_int_equal(apply(), FSM_OK);
    return said;
}

#define ASK(...) ask((struct fsm_roll_options){__VA_ARGS__})

static void assert_ends(enum fsm_plan_state state, const char *words, const char *stopped)
{
    RUN_UNTIL(!fsm_roll_runs(shop));
    assert_has(shop->roll.text, words);
    assert_int_equal(shop->roll.state, state);
    run(2000);
    assert_string_equal(scene.stopped, stopped);
}

static void goes_by_the_roles_and_back(void **state)
{
    (void)state;
    begin(4, DURABILITY_LOSSLESS);
    assert_has(ASK(.returns = true), "a failover stays possible all the time");
    assert_has(ASK(.returns = true), "only follows it");
    assert_ends(PLAN_STATE_FINISHED, "db1 is the master", "3421");
    assert_int_equal(shop->epoch, 3);
}

static void the_dry_run_says_what_the_servers_allow(void **state)
{
    (void)state;
    begin(2, DURABILITY_LOSSLESS);
    assert_has(ASK(0), "all commits would wait");
    begin(2, DURABILITY_PREFER_LOSSLESS);
    assert_has(ASK(0), "no replica acknowledges meanwhile");
    assert_ends(PLAN_STATE_FINISHED, "db2 is the master", "21");
    begin(3, DURABILITY_ASYNC);
    assert_has(ASK(0), "a failover stays possible");
    assert_ends(PLAN_STATE_FINISHED, "is the master", "321");
    begin(4, DURABILITY_LOSSLESS);
    shop->servers[DB2].promote = shop->servers[DB3].promote = shop->servers[DB4].promote = PROMOTION_NEVER;
    assert_has(ASK(0), "no server can take over");
    shop->servers[DB2].promote = PROMOTION_NEUTRAL;
    assert_has(ASK(0), "while one of these is down: db1, db2.");
    assert_ends(PLAN_STATE_FINISHED, "db2 is the master", "3421");
}

static void refuses_before_any_change(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    assert_has(ASK(.program = "reboot"), "allows no program");
    hosts[DB1].is_connected = false;
    assert_has(ASK(0), "db1: it has no agent");
    hosts[DB1].is_connected = true;
    shop->paused = true;
    assert_has(ASK(0), "paused");
    shop->paused = false;
    w->servers[DB3].applier = false;
    w->servers[DB3].sql_errno = 1062;
    run(2000);
    assert_has(ASK(0), "db3: ");
    assert_int_equal(shop->roll.id, 0);
}

static void waits_for_a_catch_up_however_long(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    (void)ASK(0);
    RUN_UNTIL(shop->servers[DB3].roll_step == ROLL_START);
    scene.lagging = FSM_BIT(DB3);
    run(LONG_MS);
    w->servers[DB3].cut[w->view->self] = true; /* A busy server misses a probe. */
    w->servers[DB3].cut_at[w->view->self] = w->now;
    run(1500);
    w->servers[DB3].cut[w->view->self] = false;
    run(1500);
    assert_true(fsm_roll_runs(shop));
    assert_string_equal(scene.stopped, "3");
    scene.lagging = 0;
    RUN_UNTIL(shop->servers[DB2].maintenance);
    scene.lagging = FSM_BIT(DB3);
    RUN_UNTIL(!shop->servers[DB2].maintenance); /* It is not kept out of service meanwhile. */
    scene.lagging = 0;
    assert_ends(PLAN_STATE_FINISHED, "is the master", "321");
}

/* All servers are at 127.0.0.1. */
static void place_managers(const char *first, const char *second, const char *third)
{
    const char *addresses[WORLD_MANAGERS] = {first, second, third};
    w->state->members_n = WORLD_MANAGERS;
    w->state->members_next = WORLD_MANAGERS + 1;
    for (uint8_t m = 0; m < WORLD_MANAGERS; m++) {
        w->state->members[m] = (struct fsm_member){.id = m + 1u, .role = MEMBER_VOTER, .want = MEMBER_VOTER};
        (void)TEXT_COPY(w->state->members[m].name, w->view->managers[m].name);
        (void)TEXT_COPY(w->state->members[m].address, addresses[m]);
    }
}

static void runs_no_program_beside_a_manager_that_the_majority_needs(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    place_managers("one:7401", "127.0.0.1:7402", "three:7401");
    (void)ASK(.program = "update");
    RUN_UNTIL(shop->servers[DB3].roll_step == ROLL_RETURN);
    w->view->managers[2].heard = false;
    run(10000);
    assert_string_equal(scene.stopped, "3");
    w->view->managers[2].heard = true;
    RUN_UNTIL(shop->servers[DB2].roll_step == ROLL_RETURN);
    w->view->managers[2].heard = false;
    assert_ends(PLAN_STATE_FAILED, "the manager m3 is away", "32");
    assert_has(ASK(.program = "update"), "the manager m3 is away");
    (void)ASK(.program = "update", .anyway = true);
    assert_ends(PLAN_STATE_FINISHED, "is the master", "321");
}

static void goes_on_without_a_manager_whose_return_would_change_nothing(void **state)
{
    static const struct {
        const char *first, *second, *third;
        struct fsm_roll_options options;
    } cases[] = {
        {"one:7401", "127.0.0.1:7402", "three:7401", {.program = ""}},
        {"one:7401", "two:7401", "three:7401", {.program = "update"}},
        {"127.0.0.1:7401", "127.0.0.1:7402", "127.0.0.1:7403", {.program = "update"}},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        begin(3, DURABILITY_LOSSLESS);
        place_managers(cases[i].first, cases[i].second, cases[i].third);
        w->view->managers[2].heard = false;
        (void)ask(cases[i].options);
        assert_ends(PLAN_STATE_FINISHED, "is the master", "321");
    }
}

static void asks_nobody_to_start_a_server_that_runs(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    (void)ASK(0);
    RUN_UNTIL(shop->servers[DB3].roll_step == ROLL_RETURN);
    kill_server(DB3);
    world_run(w, 6000);
    look();
    hosts[DB3].report.is_running = true;
    struct text t = TEXT_ON(said);
    roll_report_wait(&in, &t);
    assert_string_equal(said, "db3: its mysqld runs, but does not answer the leader yet");
}

static void halts_and_resumes(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    scene.failing = JOB_START;
    (void)ASK(0);
    assert_ends(PLAN_STATE_FAILED, "the start of db3 has failed", "3");
    scene.failing = fsm_job_kind_none;
    scene.with_temporary_tables = FSM_BIT(DB2);
    (void)ASK(0);
    assert_ends(PLAN_STATE_FAILED, "temporary", "33");
    assert_has(ASK(.anyway = true), "restarted already: db3\n");
    RUN_UNTIL(shop->servers[DB2].roll_step == ROLL_STOP);
    command = (struct fsm_command){.kind = CMD_MAINTENANCE,
                                   .u.maintenance = {.cluster = "shop", .server = "db2", .act = MAINTENANCE_OFF}};
    assert_int_equal(apply(), FSM_OK);
    assert_ends(PLAN_STATE_FAILED, "another command", "33");
    assert_int_equal(APPLY(ROLL_ACT_CANCEL), FSM_OK);
    run(20000);
    (void)ASK(.anyway = true);
    assert_ends(PLAN_STATE_FINISHED, "is the master", "33321");
}

/* As `server stop` does it. */
static void stop_db3_by_operator(void)
{
    command = (struct fsm_command){.kind = CMD_MAINTENANCE,
                                   .u.maintenance = {.cluster = "shop", .server = "db3", .act = MAINTENANCE_ON}};
    command.u.maintenance.for_s = FSM_WINDOW_MAX_S;
    (void)TEXT_COPY(command.u.maintenance.reason, "stopped by regent server stop");
    assert_int_equal(apply(), FSM_OK);
    RUN_UNTIL(shop->servers[DB3].maintenance);
    kill_server(DB3);
    run(2000);
}

/* As `server start` does it. */
static void start_db3_by_operator(void)
{
    world_restart(&w->servers[DB3]);
    command = (struct fsm_command){.kind = CMD_MAINTENANCE,
                                   .u.maintenance = {.cluster = "shop", .server = "db3", .act = MAINTENANCE_OFF}};
    assert_int_equal(apply(), FSM_OK);
    run(20000);
}

static void assert_db3_stays_stopped(void)
{
    assert_has(ASK(0), "regent server start shop db3");
    assert_false(fsm_roll_runs(shop));
    start_db3_by_operator();
    (void)ASK(0);
    RUN_UNTIL(shop->roll.state == PLAN_STATE_FINISHED);
}

static void starts_no_server_that_an_operator_stopped_after_a_cancel(void **state)
{
    (void)state;
    for (int gives_up = 0; gives_up <= 1; gives_up++) {
        begin(3, DURABILITY_LOSSLESS);
        (void)ASK(0);
        RUN_UNTIL(shop->servers[DB3].roll_step == ROLL_START);
        assert_int_equal(APPLY(ROLL_ACT_CANCEL, .text = "enough"), FSM_OK);
        assert_ends(PLAN_STATE_FAILED, "enough", "3");
        if (gives_up) assert_int_equal(APPLY(ROLL_ACT_CANCEL), FSM_OK);
        run(20000);
        stop_db3_by_operator();
        assert_db3_stays_stopped();
    }
}

static void give_up_with_db3_down(void)
{
    begin(3, DURABILITY_LOSSLESS);
    scene.failing = JOB_START;
    (void)ASK(0);
    assert_ends(PLAN_STATE_FAILED, "the start of db3 has failed", "3");
    scene.failing = fsm_job_kind_none;
    assert_int_equal(APPLY(ROLL_ACT_CANCEL), FSM_OK);
}

static void brings_back_only_a_server_that_is_still_left_down(void **state)
{
    (void)state;
    give_up_with_db3_down();
    (void)ASK(0);
    assert_ends(PLAN_STATE_FINISHED, "is the master", "3321");
    give_up_with_db3_down();
    start_db3_by_operator();
    stop_db3_by_operator();
    assert_db3_stays_stopped();
}

static void a_resumed_program_also_runs_on_new_servers(void **state)
{
    (void)state;
    begin(4, DURABILITY_LOSSLESS);
    scene.failing = JOB_PROGRAM;
    (void)ASK(.program = "update");
    assert_ends(PLAN_STATE_FAILED, "the program of db3 has failed", "3");
    shop->servers[DB4].roll_step = fsm_roll_step_none; /* As `server add` leaves it. */
    scene.failing = fsm_job_kind_none;
    assert_has(ASK(.program = "update"), "db4 is stopped, runs update");
    assert_ends(PLAN_STATE_FINISHED, "is the master", "33421");
}

static void waits_for_a_reboot_but_not_for_ever(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    (void)ASK(.program = "update");
    RUN_UNTIL(shop->servers[DB3].job.kind == JOB_PROGRAM);
    hosts[DB3].is_connected = false;
    hosts[DB3].age_ms = INT32_MAX;
    run(LONG_MS);
    assert_true(fsm_roll_runs(shop));
    w->led_at -= 1800000;
    assert_ends(PLAN_STATE_FAILED, "its agent is away", "3");
}

/* It gives back a server that is only prepared, and goes on by the new roles. */
static void survives_the_loss_of_the_master(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    (void)ASK(0);
    RUN_UNTIL(shop->servers[DB3].maintenance);
    kill_server(DB1);
    hosts[DB1].is_connected = false;
    RUN_UNTIL(shop->master == DB2);
    assert_string_equal(scene.stopped, "");
    hosts[DB1].is_connected = true;
    run(LONG_MS);
    struct text wait = TEXT_ON(said);
    roll_report_wait(&in, &wait);
    assert_string_equal(said, "db1: its data is being compared");
    command = (struct fsm_command){.kind = CMD_DOUBT,
                                   .u.doubt = {.cluster = "shop", .server = "db1", .act = DOUBT_ACT_TRUST}};
    assert_int_equal(apply(), FSM_OK);
    RUN_UNTIL(!fsm_roll_runs(shop));
    assert_int_equal(shop->roll.state, PLAN_STATE_FINISHED);
    assert_string_equal(scene.stopped + 2, "2");
}

static void brings_a_server_back_while_a_failover_runs(void **state)
{
    (void)state;
    begin(4, DURABILITY_LOSSLESS);
    (void)ASK(.program = "update");
    RUN_UNTIL(shop->servers[DB3].job.kind == JOB_PROGRAM);
    hosts[DB1].is_connected = hosts[DB3].is_connected = hosts[DB4].is_connected = false;
    kill_server(DB1);
    RUN_UNTIL(shop->plan != 0 && fsm_plan_running(w->state, 0)->step == STEP_ESTABLISH);
    uint64_t failover = shop->plan;
    kill_server(DB4);
    hosts[DB3].is_connected = true;
    RUN_UNTIL(!shop->servers[DB3].maintenance);
    assert_int_equal(shop->plan, failover);
    RUN_UNTIL(shop->master != DB1);
}

static void resumes_for_a_failover_that_waits_for_the_server(void **state)
{
    (void)state;
    begin(4, DURABILITY_LOSSLESS);
    scene.failing = JOB_START;
    (void)ASK(0);
    assert_ends(PLAN_STATE_FAILED, "the start of db3 has failed", "3");
    scene.failing = fsm_job_kind_none;
    hosts[DB1].is_connected = hosts[DB4].is_connected = false;
    kill_server(DB1);
    RUN_UNTIL(shop->plan != 0 && fsm_plan_running(w->state, 0)->step == STEP_ESTABLISH);
    uint64_t failover = shop->plan;
    kill_server(DB4);
    run(10000);
    assert_int_equal(shop->plan, failover);
    assert_has(ASK(0), "db3 is stopped, is started");
    RUN_UNTIL(shop->master != DB1);
    assert_string_equal(scene.stopped, "33");
}

static void gives_a_prepared_server_back_to_a_failover(void **state)
{
    (void)state;
    begin(4, DURABILITY_LOSSLESS);
    (void)ASK(.program = "update");
    RUN_UNTIL(shop->servers[DB3].maintenance);
    assert_int_equal(shop->servers[DB3].roll_step, ROLL_PREPARE);
    hosts[DB1].is_connected = hosts[DB4].is_connected = false;
    kill_server(DB1);
    /* The failover's steps come before those of the restart. */
    while (shop->plan == 0 || fsm_plan_running(w->state, 0)->step != STEP_ESTABLISH) world_tick(w);
    kill_server(DB4);
    RUN_UNTIL(shop->master != DB1);
    assert_string_equal(scene.stopped, "");
}

static void an_upgrade_leaves_no_replica_behind(void **state)
{
    (void)state;
    begin(4, DURABILITY_LOSSLESS);
    shop->servers[DB3].promote = PROMOTION_NEVER;
    (void)ASK(.program = "update");
    RUN_UNTIL(shop->servers[DB3].roll_step == ROLL_DONE); /* Its program has found no new version. */
    scene.installs = "11.8.3-MariaDB";
    assert_ends(PLAN_STATE_FAILED, "db3 would have an older release series", "342");
    assert_int_equal(shop->master, DB1);
}

static void warns_of_an_upgrade_and_never_goes_back(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    scene.installs = "11.8.3-MariaDB";
    assert_has(ASK(.program = "update", .returns = true), "point of no return");
    RUN_UNTIL(shop->servers[DB3].roll_step == ROLL_DONE);
    assert_has(shop->roll.text, "db3 has 11.8.3-MariaDB, and the master db1 has 10.11.19-MariaDB");
    RUN_UNTIL(shop->master != DB1);
    scene.installs = NULL;
    assert_ends(PLAN_STATE_FAILED, "db1 has an older release series", "321");
}

/* The next step, if a cluster "far" replicated from this one, and its servers 'unread' had never answered. */
static const struct fsm_command *step_with_reader(const char *version, fsm_set unread)
{
    static struct fsm_state state;
    static struct view view;
    look();
    state = *w->state;
    state.clusters[1] = *shop;
    (void)TEXT_COPY(state.clusters[1].name, "far");
    state.graph.readers[0] = ring_one(1);
    view = *w->view;
    if (scene.far_state != fsm_server_state_none) state.clusters[1].servers[DB2].state = scene.far_state;
    for (uint8_t i = 0; i < shop->servers_n; i++)
        (void)TEXT_COPY(view.managers[view.self].servers[i].facts.version, fsm_set_has(unread, i) ? "" : version);
    in.state = &state;
    in.others[1] = &view;
    w->update->propose = false;
    roll_step(&in, w->update);
    return w->update->propose ? &w->update->command : NULL;
}

static void an_upgrade_waits_for_the_clusters_that_read_this_one(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    scene.installs = "11.8.3-MariaDB";
    (void)ASK(.program = "update");
    RUN_UNTIL(fsm_window_runs(&shop->servers[DB1].window));
    for (int64_t end = w->now + 2000; w->now < end;) world_tick(w);
    assert_int_equal(step_with_reader(scene.installs, 0)->kind, CMD_PLAN_BEGIN);
    assert_has(step_with_reader("10.11.19-MariaDB", FSM_BIT(DB2))->u.roll.text, "would have an older release series");
    assert_null(step_with_reader(scene.installs, FSM_BIT(DB2)));
    for (int64_t end = w->now + LONG_MS; w->now < end;) world_tick(w);
    assert_has(step_with_reader(scene.installs, FSM_BIT(DB2))->u.roll.text, "version of its server db2 is not known");
    for (scene.far_state = SERVER_NEW; scene.far_state < fsm_server_state_count; scene.far_state++)
        assert_has(step_with_reader(scene.installs, FSM_BIT(DB2))->u.roll.text, "db2 is not known");
}

static void names_the_version_of_a_replica_that_stops_under_a_newer_master(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    w->servers[DB1].version = w->servers[DB2].version = "11.8.3-MariaDB";
    w->servers[DB3].applier = false;
    w->servers[DB3].sql_errno = 1149;
    run(2000);
    assert_has(ASK(.program = "update"), "db3 (10.11) has an older version than its master db1 (11.8)");
    assert_has(said, "regent server stop shop db3");
}

static void the_state_keeps_to_one_server_and_one_roll(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    assert_non_null(fsm_job_problem(shop, DB3, JOB_PROGRAM));
    assert_int_equal(APPLY(ROLL_ACT_CANCEL), FSM_INVALID);
    assert_int_equal(APPLY(ROLL_ACT_BEGIN, .options.program = "../update"), FSM_INVALID);
    assert_int_equal(APPLY(ROLL_ACT_BEGIN, .skipped = FSM_BIT(DB3)), FSM_OK);
    assert_int_equal(APPLY(ROLL_ACT_BEGIN, .is_anew = true), FSM_UNSAFE);
    RUN_UNTIL(shop->servers[DB2].roll_step == ROLL_STOP);
    uint64_t token = shop->roll.token;
    assert_int_equal(APPLY(ROLL_ACT_ADVANCE, .token = token, .server = "db1", .step = ROLL_PREPARE), FSM_UNSAFE);
    assert_int_equal(APPLY(ROLL_ACT_ADVANCE, .token = token, .server = "db2", .step = ROLL_DONE), FSM_INVALID);
    assert_int_equal(APPLY(ROLL_ACT_ADVANCE, .server = "db2", .step = ROLL_START), FSM_STALE);
    assert_int_equal(APPLY(ROLL_ACT_END, .token = token), FSM_INVALID);
    assert_int_equal(APPLY(ROLL_ACT_CANCEL, .state = PLAN_STATE_ABORTED, .text = "enough"), FSM_OK);
    assert_ends(PLAN_STATE_ABORTED, "enough", "2");
    assert_true(w->servers[DB2].alive && !shop->servers[DB2].maintenance);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_teardown(name, teardown)
    const struct CMUnitTest tests[] = {
        TEST(goes_by_the_roles_and_back),
        TEST(the_dry_run_says_what_the_servers_allow),
        TEST(refuses_before_any_change),
        TEST(waits_for_a_catch_up_however_long),
        TEST(runs_no_program_beside_a_manager_that_the_majority_needs),
        TEST(goes_on_without_a_manager_whose_return_would_change_nothing),
        TEST(asks_nobody_to_start_a_server_that_runs),
        TEST(halts_and_resumes),
        TEST(starts_no_server_that_an_operator_stopped_after_a_cancel),
        TEST(brings_back_only_a_server_that_is_still_left_down),
        TEST(a_resumed_program_also_runs_on_new_servers),
        TEST(waits_for_a_reboot_but_not_for_ever),
        TEST(survives_the_loss_of_the_master),
        TEST(brings_a_server_back_while_a_failover_runs),
        TEST(resumes_for_a_failover_that_waits_for_the_server),
        TEST(gives_a_prepared_server_back_to_a_failover),
        TEST(an_upgrade_leaves_no_replica_behind),
        TEST(warns_of_an_upgrade_and_never_goes_back),
        TEST(an_upgrade_waits_for_the_clusters_that_read_this_one),
        TEST(names_the_version_of_a_replica_that_stops_under_a_newer_master),
        TEST(the_state_keeps_to_one_server_and_one_roll),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
