/* Maintenance and brakes: their rules in fsm/, and what the leader does about them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "plan/jobs.h"
#include "plan/maintenance.h"
#include "plan_world.h"
#include "proto/convert.h"

enum { DB1, DB2, DB3, DB4, HOUR_S = 3600 };

static struct world *w;
static struct fsm_cluster *shop;
static struct fsm_command command;

static void begin(uint8_t servers_n, enum fsm_durability durability)
{
    w = world_begin(servers_n, durability);
    w->state->version = 2;
    w->state->version_since = w->state->index;
    shop = world_cluster(w);
}

static int teardown(void **state)
{
    (void)state;
    return world_end_clean(w);
}

static void assert_has(const char *text, const char *words)
{
    if (text == NULL || strstr(text, words) == NULL) fail_msg("no \"%s\" in \"%s\"", words, text ? text : "");
}

static void assert_applied(void)
{
    assert_int_equal(world_propose(w, &command), FSM_OK);
}

static void assert_refused(enum fsm_code code, const char *words)
{
    struct fsm_result result;
    command.id = (struct fsm_request_id){7, ++w->seq, w->state->index};
    fsm_apply(w->state, w->state->index + 1, &command, &result);
    assert_has(result.text, words);
    assert_int_equal(result.code, code);
}

static void assert_in_snapshot(void)
{
    struct fsm_state *back = calloc(1, sizeof(*back));
    struct err e = {0};
    void *data;
    size_t size;
    assert_int_equal(proto_snapshot_encode(w->state, &data, &size), 0);
    assert_int_equal(proto_snapshot_decode(back, data, size, &e), 0);
    assert_memory_equal(&back->clusters[0], shop, sizeof(*shop));
    free(data);
    free(back);
}

static unsigned events_n(const char *kind)
{
    unsigned n = 0;
    for (uint64_t i = 0; i < w->state->events_n; i++) n += text_equal(w->state->events[i].kind, kind);
    return n;
}

static struct fsm_cmd_maintenance *make(enum fsm_maintenance_act act, const char *server)
{
    command = (struct fsm_command){.kind = CMD_MAINTENANCE, .time = {w->now * 1000}};
    command.u.maintenance = (struct fsm_cmd_maintenance){"shop", .act = act, .for_s = HOUR_S, .reason = "kernel"};
    (void)TEXT_COPY(command.u.maintenance.server, server);
    return &command.u.maintenance;
}

/* Returns the refusal. */
static const char *ask(const char *server, uint32_t for_s, bool is_in_place)
{
    struct fsm_cmd_maintenance *c = make(MAINTENANCE_ON, server);
    struct plan_input in;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    c->for_s = for_s;
    c->is_in_place = is_in_place;
    world_input(w, &in, outcomes);
    const char *problem = maintenance_judge(&in, c);
    if (problem == NULL) assert_applied();
    return problem;
}

static void on(const char *server)
{
    assert_null(ask(server, HOUR_S, false));
    world_run(w, 2000);
}

static void off(const char *server)
{
    make(MAINTENANCE_OFF, server);
    assert_applied();
    world_run(w, 8000);
}

static void kill_server(uint8_t server)
{
    w->servers[server].alive = false;
    w->servers[server].down_at = w->now;
    world_run(w, 3000);
}

static void make_failover(bool by_operator)
{
    command = (struct fsm_command){.kind = CMD_PLAN_BEGIN, .time = {w->now * 1000}};
    command.u.plan_begin = (struct fsm_cmd_plan_begin){"shop", .kind = PLAN_FAILOVER, .epoch = shop->epoch,
        .from = shop->master, .to = shop->backup, .acker = FSM_SERVER_NONE, .by_operator = by_operator};
}

static void make_pause(bool is_paused)
{
    command = (struct fsm_command){.kind = CMD_CLUSTER_PAUSE, .u.cluster_pause = {"shop", is_paused}};
}

/* --- maintenance --- */

static void acker_leaves_first_and_returns(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    assert_null(ask("db2", HOUR_S, true));
    make(MAINTENANCE_GRANT, "db2");
    assert_refused(FSM_UNSAFE, "still the master or a semi-sync replica");
    world_run(w, 2000);
    assert_true(shop->servers[DB2].maintenance && !w->servers[DB2].replica_flag && shop->backup == DB3);
    assert_has(ask("db3", HOUR_S, false), "all commits would wait");
    assert_has(ask("db1", HOUR_S, false), "all commits would wait");
    w->servers[DB2].receiving = w->servers[DB2].applier = w->servers[DB2].read_only = false;
    world_run(w, 8000);
    assert_false(w->servers[DB2].receiving || w->servers[DB2].read_only);
    off("db2");
    assert_true(w->servers[DB2].read_only && shop->backup == DB2 && events_n("reign.unproven") == 0);
    w->servers[DB2].applier = false; /* Once it is back, a stop by hand holds again. */
    world_run(w, 8000);
    assert_false(w->servers[DB2].applier);
}

static void last_acker_costs_the_protection(void **state)
{
    (void)state;
    begin(2, DURABILITY_PREFER_LOSSLESS);
    on("db2");
    assert_true(shop->servers[DB2].maintenance && !w->servers[DB1].source_enabled);
    on("db2"); /* To extend it. */
    assert_true(shop->servers[DB2].window.may_degrade);
    assert_in_snapshot();
    w->servers[DB2].applier = false;
    off("db2");
    assert_true(fsm_reign_current(shop)->lossless);
}

static void lost_successor_costs_no_protection(void **state)
{
    (void)state;
    begin(3, DURABILITY_PREFER_LOSSLESS);
    assert_null(ask("db2", HOUR_S, false));
    kill_server(DB3);
    assert_true(!shop->servers[DB2].maintenance && fsm_reign_current(shop)->lossless);
    assert_has(maintenance_wait(w->state, 0, w->view, DB2), "repeat the command");
    on("db3");
    off("db3");
    assert_has(maintenance_wait(w->state, 0, w->view, DB3), "start it");
    assert_has(ask("db2", HOUR_S, false), "back from maintenance");
}

static void followers_move_first(void **state)
{
    (void)state;
    begin(4, DURABILITY_LOSSLESS);
    w->servers[DB4].source = DB2;
    world_run(w, 100);
    assert_has(ask("db2", HOUR_S, false), "replicates from it");
    shop->replicas_from_backup = true;
    assert_null(ask("db2", HOUR_S, false));
    for (int i = 0; i < 500 && !shop->servers[DB2].maintenance; i++) world_tick(w);
    assert_true(shop->servers[DB2].maintenance && w->servers[DB4].source != DB2);
}

static void failover_passes_it_over(void **state)
{
    (void)state;
    begin(4, DURABILITY_LOSSLESS);
    on("db2");
    kill_server(DB1);
    assert_true(shop->master == DB3 && w->servers[DB2].source == DB1);
    off("db2");
    assert_true(w->servers[DB2].source == DB3 && events_n("maintenance.back") == 1);
}

static void server_that_a_new_leader_has_never_read_is_granted(void **state)
{
    (void)state;
    begin(4, DURABILITY_LOSSLESS);
    kill_server(DB4);
    memset(&w->verbs[DB4], 0, sizeof w->verbs[DB4]);
    w->view->managers[w->view->self].servers[DB4].facts.token = 0;
    on("db4");
    assert_true(shop->servers[DB4].maintenance);
}

static void changed_server_says_why_it_stays_away(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    on("db3");
    w->servers[DB3].receiving = false;
    w->servers[DB3].wrote_by = DB3 + 1;
    world_write(&w->servers[DB3], 1);
    off("db3");
    assert_false(w->servers[DB3].receiving);
    assert_has(maintenance_wait(w->state, 0, w->view, DB3), "rebuild it");
    w->servers[DB3].source = -1;
    world_run(w, 100);
    assert_has(maintenance_wait(w->state, 0, w->view, DB3), "CHANGE MASTER");
}

static void time_ends_it_and_no_wall_clock(void **state)
{
    (void)state;
    begin(4, DURABILITY_LOSSLESS);
    assert_null(ask("db3", 70, false));
    w->wall_jump_ms = HOUR_S * 1000;
    world_run(w, 5000);
    on("db4");
    make(MAINTENANCE_COUNT, "")->passed_ms = HOUR_S * 1000; /* Measured from an earlier count. */
    assert_applied();
    world_run(w, 64000);
    assert_true(shop->servers[DB3].maintenance);
    assert_in_range(shop->servers[DB3].window.left_ms, 4900, 5100);
    w->wall_jump_ms = 0;
    world_run(w, 1200);
    assert_true(!shop->servers[DB3].maintenance && shop->servers[DB4].maintenance);
}

static void master_in_place_is_opened_not_replaced(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    assert_null(ask("db1", HOUR_S, true));
    for (unsigned i = 1; i <= 4; i++) {
        kill_server(DB1);
        assert_has(w->update->why, "brake maintenance");
        assert_int_equal(events_n("brake.refused"), i);
        world_restart(&w->servers[DB1]);
        world_run(w, 8000);
        assert_true(shop->master == DB1 && !w->servers[DB1].read_only && !shop->is_braked);
    }
    kill_server(DB1);
    on("db1"); /* A renewal. */
    assert_in_snapshot();
    make_failover(false);
    assert_refused(FSM_UNSAFE, "brake maintenance");
    off("db1");
    assert_int_equal(shop->master, DB2);
}

static const char *ask_to_stop_db1(void)
{
    static const struct host_view agent = {.is_connected = true, .report = {.version = "10.11-MariaDB"}};
    struct fsm_cmd_job job = {.cluster = "shop", .server = "db1", .act = JOB_ACT_BEGIN, .kind = JOB_STOP};
    struct plan_input in;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    world_input(w, &in, outcomes);
    in.hosts[DB1] = &agent;
    return jobs_judge(&in, false, &job, w->update) == FSM_OK ? NULL : w->update->why;
}

static void in_place_lets_no_acker_be_stopped(void **state)
{
    (void)state;
    struct plan_input in;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    char buffer[FSM_TEXT_SIZE];
    struct text why = TEXT_ON(buffer);
    begin(2, DURABILITY_LOSSLESS);
    assert_null(ask("db1", HOUR_S, true));
    assert_null(ask_to_stop_db1());
    world_input(w, &in, outcomes);
    command = (struct fsm_command){.time = {w->now * 1000}};
    assert_int_equal(plan_operator_switchover(&in, DB2, 0, &command, &why), FSM_OK);
    assert_applied();
    world_run(w, 5000);
    assert_int_equal(shop->master, DB2);
    assert_has(ask_to_stop_db1(), "commits wait");
}

static void whole_cluster_keeps_a_pause(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    on("");
    assert_has(ask("db2", HOUR_S, false), "paused or in maintenance");
    make_pause(false);
    assert_refused(FSM_UNSAFE, "regent maintenance off shop");
    make_pause(true);
    assert_applied();
    assert_in_snapshot();
    assert_int_equal(events_n("brake.refused"), 0);
    kill_server(DB1);
    assert_has(w->update->why, "brake maintenance");
    assert_int_equal(events_n("brake.refused"), 1);
    off("");
    assert_has(w->update->why, "brake paused");
}

static void stopped_acker_loses_its_proof_before_its_relay_log(void **state)
{
    (void)state;
    begin(2, DURABILITY_LOSSLESS);
    assert_null(ask("", 1, false));
    w->servers[DB2].applier = false;
    world_write(&w->servers[DB1], 3);
    world_run(w, 100);
    w->servers[DB2].receiving = false;
    for (int i = 0; i < 500 && !w->verbs[DB2].verb.may_refetch; i++) world_tick(w);
    assert_true(w->verbs[DB2].verb.may_refetch && !fsm_reign_current(shop)->lossless);
    world_run(w, 5000);
    assert_true(fsm_reign_current(shop)->lossless);
}

static void bad_commands_are_refused(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    make(MAINTENANCE_ON, "db9");
    assert_refused(FSM_NOT_FOUND, "no server \"db9\"");
    make(MAINTENANCE_ON, "db3")->for_s = FSM_WINDOW_MAX_S + 1;
    assert_refused(FSM_INVALID, "30 days");
    make(MAINTENANCE_ON, "db3")->reason[0] = '\0';
    assert_refused(FSM_INVALID, "a reason");
    make(MAINTENANCE_GRANT, "db3");
    assert_refused(FSM_STALE, "does not wait");
    make(MAINTENANCE_BACK, "");
    assert_refused(FSM_STALE, "does not return");
    make(fsm_maintenance_act_none, "");
    assert_refused(FSM_INVALID, "no such change");
    kill_server(DB2);
    assert_has(ask("db2", HOUR_S, false), "may still acknowledge");
    make_failover(true);
    assert_applied();
    make(MAINTENANCE_ON, "db3");
    assert_refused(FSM_BUSY, "runs on shop");
}

static void request_waits_for_readings_after_a_plan(void **state)
{
    struct plan_input in;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    world_restart_and_forget(&w->servers[DB3]);
    world_tick(w);
    for (int i = 0; i < 500 && shop->plan != 0; i++) world_tick(w);
    world_input(w, &in, outcomes);
    assert_false(maintenance_can_judge(&in));
    world_run(w, 100);
    world_input(w, &in, outcomes);
    assert_true(maintenance_can_judge(&in));
}

/* --- brakes --- */

static void lose_masters(unsigned n)
{
    for (unsigned i = 0; i < n; i++) {
        uint8_t old = shop->master;
        kill_server(old);
        assert_int_not_equal(shop->master, old);
        world_restart(&w->servers[old]);
        world_run(w, 8000);
        assert_int_equal(shop->servers[old].state, SERVER_MEMBER);
    }
}

static void fourth_master_waits_for_an_operator(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    lose_masters(3);
    assert_in_snapshot();
    uint8_t master = shop->master;
    w->wall_jump_ms = HOUR_S * 1000;
    kill_server(master);
    assert_has(w->update->why, "three masters were replaced");
    assert_true(events_n("brake.set") == 1 && events_n("brake.refused") == 1);
    make_failover(false);
    assert_refused(FSM_UNSAFE, "regent brake release shop");
    command = (struct fsm_command){.kind = CMD_ACK, .u.ack = {"shop"}};
    assert_applied();
    world_run(w, 3000);
    assert_true(shop->master != master && !shop->is_braked);
}

static void old_and_ordered_failovers_do_not_count(void **state)
{
    (void)state;
    begin(3, DURABILITY_PREFER_LOSSLESS);
    lose_masters(1);
    w->now += 30 * 60 * 1000;
    lose_masters(2);
    for (int turn = 0; turn < 2; turn++) {
        uint8_t to = shop->backup;
        make_failover(true);
        assert_applied();
        world_run(w, 8000);
        assert_true(shop->master == to && shop->is_braked == (turn == 1));
        if (turn == 0) lose_masters(1);
    }
}

static void opened_successor_passes_the_brake(void **state)
{
    (void)state;
    begin(3, DURABILITY_PREFER_LOSSLESS);
    shop->is_braked = true;
    kill_server(DB1);
    make_failover(true);
    assert_applied();
    for (int i = 0; i < 500 && fsm_plan_find(w->state, shop->plan)->step != STEP_OPEN; i++) world_tick(w);
    command = (struct fsm_command){.kind = CMD_PLAN_END, .time = {w->now * 1000},
                                   .u.plan_end = {.token = shop->plan, .state = PLAN_STATE_FAILED}};
    assert_applied();
    make(MAINTENANCE_ON, "db2");
    assert_refused(FSM_UNSAFE, "did not finish");
    world_run(w, 1000);
    assert_has(w->update->why, "brake back-off");
    assert_int_equal(events_n("brake.refused"), 2);
    world_run(w, 8000);
    assert_int_equal(shop->master, DB2);
}

/* The old master is the only server that can acknowledge in place of the lost one. */
static void old_master_stays_until_its_successor_is_open(void **state)
{
    static struct verb_outcome outcomes[FSM_SERVERS_MAX];
    char said[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(said);
    struct plan_input in;
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    assert_null(ask("db1", HOUR_S, false));
    world_input(w, &in, outcomes);
    assert_int_equal(plan_operator_switchover(&in, FSM_SERVER_NONE, 0, &command, &t), FSM_OK);
    assert_applied();
    const struct fsm_plan *plan = fsm_plan_find(w->state, shop->plan);
    for (int i = 0; i < 200 && plan->step != STEP_OPEN; i++) world_tick(w);
    kill_server(plan->acker);
    world_run(w, 20000);
    assert_int_equal(plan->state, PLAN_STATE_FAILED);
    assert_false(w->servers[shop->master].read_only);
    assert_int_equal(world_clients(w, shop->master), 1);
    assert_false(shop->servers[DB1].maintenance);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_teardown(name, teardown)
    const struct CMUnitTest tests[] = {
        TEST(acker_leaves_first_and_returns),
        TEST(last_acker_costs_the_protection),
        TEST(lost_successor_costs_no_protection),
        TEST(followers_move_first),
        TEST(old_master_stays_until_its_successor_is_open),
        TEST(failover_passes_it_over),
        TEST(server_that_a_new_leader_has_never_read_is_granted),
        TEST(changed_server_says_why_it_stays_away),
        TEST(time_ends_it_and_no_wall_clock),
        TEST(master_in_place_is_opened_not_replaced),
        TEST(in_place_lets_no_acker_be_stopped),
        TEST(whole_cluster_keeps_a_pause),
        TEST(stopped_acker_loses_its_proof_before_its_relay_log),
        TEST(bad_commands_are_refused),
        TEST(request_waits_for_readings_after_a_plan),
        TEST(fourth_master_waits_for_an_operator),
        TEST(old_and_ordered_failovers_do_not_count),
        TEST(opened_successor_passes_the_brake),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
