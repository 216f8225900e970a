/* Commits that wait for several ackers: plan/rules/ackers.c, plan COUNT, and their part in the other plans. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "plan/maintenance.h"
#include "plan_world.h"

enum { DB1, DB2, DB3, DB4, DB5 };
enum { A1 = 1, A2 = 2, A3 = 4, A4 = 8, A5 = 16 };

static struct world *w;
static struct fsm_command command;
static struct plan_input input;
static struct verb_outcome outcomes[FSM_SERVERS_MAX];
static bool is_meddled; /* The count was lowered by hand. */

static const struct fsm_reign *reign(void)
{
    return fsm_reign_current(world_cluster(w));
}

/* A9 holds at every moment. */
static void run(int64_t ms)
{
    for (int64_t end = w->now + ms; w->now < end;) {
        world_tick(w);
        if (reign() == NULL || is_meddled || w->servers[reign()->master].read_only) continue;
        assert_true(w->servers[reign()->master].acks_n >= reign()->k);
    }
}

static const struct fsm_plan *run_until(enum fsm_plan_kind kind, enum fsm_step step)
{
    for (int i = 0; i < 2000; i++) {
        const struct fsm_plan *plan = fsm_plan_find(w->state, world_cluster(w)->plan);
        if (plan != NULL && plan->kind == kind && plan->step == step) return plan;
        run(WORLD_TICK_MS);
    }
    fail_msg("no plan %s reaches step %s", fsm_plan_kind_name(kind), fsm_step_name(step));
    return NULL;
}

#define assert_reign(its_master, its_k, its_ackers)                                                                   \
    do {                                                                                                              \
        assert_int_equal(world_cluster(w)->plan, 0);                                                                  \
        assert_int_equal(reign()->master, its_master);                                                                \
        assert_int_equal(reign()->k, its_k);                                                                          \
        assert_int_equal(reign()->ackers, its_ackers);                                                                \
        assert_int_equal(w->servers[its_master].acks_n, its_k);                                                       \
        assert_true(reign()->lossless && !w->servers[its_master].read_only);                                          \
    } while (0)

/* The rules for k do not look at the form of positions, so this world keeps its own. */
static void declare(uint8_t servers_n, enum fsm_durability durability)
{
    w = world_new(NULL);
    is_meddled = false;
    world_declare(w, servers_n, durability);
    w->state->version = 2;
    w->state->version_since = w->state->index;
    world_cluster(w)->acks_n = 2;
    for (uint8_t i = 0; i < servers_n; i++) w->servers[i].acks_n = 1;
}

static void begin(uint8_t servers_n, enum fsm_durability durability)
{
    declare(servers_n, durability);
    run(5000);
    assert_reign(DB1, 2, servers_n > 3 ? A2 | A3 | A4 : A2 | A3);
}

static int teardown(void **state)
{
    (void)state;
    return world_end_clean(w);
}

static void lose(uint8_t server)
{
    w->servers[server].alive = false;
    w->servers[server].down_at = w->now;
}

static void keep_busy(void)
{
    w->servers[DB1].is_busy = true;
    run(100);
}

static void untried_acker_is_not_replaced(void **state)
{
    (void)state;
    begin(5, DURABILITY_LOSSLESS);
    uint64_t index = w->state->index;
    w->servers[DB3].is_untried = true;
    run(300);
    w->servers[DB3].is_untried = false;
    run(3000);
    assert_int_equal(w->state->index, index);
}

/* What it acknowledges stays in its relay log, from which no failover could fetch it. */
static void acker_with_a_broken_applier_is_replaced(void **state)
{
    (void)state;
    begin(5, DURABILITY_LOSSLESS);
    w->servers[DB3].applier = false;
    w->servers[DB3].sql_errno = 1114;
    run(20000);
    assert_reign(DB1, 2, A2 | A4 | A5);
}

static void quarantined_acker_leaves_beside_a_broken_one(void **state)
{
    (void)state;
    begin(4, DURABILITY_LOSSLESS);
    w->servers[DB4].applier = false;
    w->servers[DB4].sql_errno = 1114;
    world_cluster(w)->servers[DB3].state = SERVER_QUARANTINED;
    (void)TEXT_COPY(world_cluster(w)->servers[DB3].reason, "by hand");
    run(20000);
    assert_reign(DB1, 2, A2 | A4);
}

/* It might never leave A again. */
static void replica_that_refuses_the_control_account_is_a_last_resort(void **state)
{
    (void)state;
    begin(5, DURABILITY_LOSSLESS);
    w->servers[DB5].refuses_control = true;
    lose(DB3);
    run(10000);
    assert_false(fsm_set_has(reign()->ackers, DB5));
    keep_busy();
    lose(DB4);
    run(10000);
    assert_true(fsm_set_has(reign()->ackers, DB5));
}

/* A failover could never stop it, also after the lost acker is back. */
static void replica_that_refuses_the_control_account_is_left_out_where_commits_can_do_without(void **state)
{
    (void)state;
    declare(3, DURABILITY_PREFER_LOSSLESS);
    world_cluster(w)->acks_n = 0;
    run(5000);
    w->servers[DB3].refuses_control = true;
    keep_busy();
    lose(DB2);
    run(30000);
    assert_false(fsm_set_has(reign()->ackers, DB3));
    assert_false(w->servers[DB1].source_enabled);
    w->servers[DB2].alive = w->servers[DB2].refuses_control = true;
    run(30000);
    assert_true(w->servers[DB1].source_enabled); /* That one has never left A. */
}

/* Without that refusal the failover takes DB3. */
static void failover_passes_over_an_acker_that_refuses_the_control_account(void **state)
{
    (void)state;
    declare(4, DURABILITY_LOSSLESS);
    world_cluster(w)->acks_n = 0;
    run(5000);
    w->servers[DB3].refuses_control = true;
    lose(DB1);
    run(10000);
    assert_reign(DB2, 1, A4);
}

static void master_is_not_restarted_in_place_beside_an_acker_that_refuses_the_control_account(void **state)
{
    struct fsm_cmd_maintenance in_place = {
        .cluster = "shop", .server = "db1", .act = MAINTENANCE_ON, .for_s = 60, .is_in_place = true};
    (void)state;
    begin(4, DURABILITY_LOSSLESS);
    world_input(w, &input, outcomes);
    assert_null(maintenance_judge(&input, &in_place));
    w->servers[DB3].refuses_control = true;
    run(1000);
    world_input(w, &input, outcomes);
    assert_non_null(strstr(maintenance_judge(&input, &in_place), "refuses the control account"));
}

static void slow_spare_does_not_hold_back_the_proof(void **state)
{
    (void)state;
    begin(4, DURABILITY_LOSSLESS);
    w->servers[DB4].is_starved = true;
    world_write(&w->servers[DB1], 5);
    world_cluster(w)->reigns[0].lossless = false;
    world_cluster(w)->reigns[0].since[0] = '\0';
    world_cluster(w)->reigns[0].started_s[DB4] = 0;
    run(3000);
    assert_true(reign()->lossless);
    assert_int_equal(reign()->started_s[DB4], 0);
    uint64_t index = w->state->index;
    run(1000);
    assert_int_equal(w->state->index, index);
    w->servers[DB4].is_starved = false;
    run(3000);
    assert_int_equal(reign()->started_s[DB4], w->servers[DB4].started);
}

static unsigned events(const char *kind)
{
    unsigned n = 0;
    for (uint64_t i = 0; i < w->state->events_n; i++) n += text_equal(w->state->events[i].kind, kind);
    return n;
}

static void assert_refused(enum fsm_code code)
{
    assert_int_equal(world_propose(w, &command), code);
    w->refused_n--;
}

static struct fsm_cmd_plan_begin *make_begin(enum fsm_plan_kind kind)
{
    command.kind = CMD_PLAN_BEGIN;
    command.u.plan_begin = (struct fsm_cmd_plan_begin){.cluster = "shop", .kind = kind, .epoch = 1, .to = DB1};
    return &command.u.plan_begin;
}

static struct fsm_cmd_plan_step *make_step(const struct fsm_plan *plan, enum fsm_step next)
{
    command.kind = CMD_PLAN_STEP;
    command.u.plan_step = (struct fsm_cmd_plan_step){.token = plan->token, .done = plan->step, .next = next};
    return &command.u.plan_step;
}

static const char *ask_maintenance(void)
{
    command.kind = CMD_MAINTENANCE;
    command.u.maintenance = (struct fsm_cmd_maintenance){
        .cluster = "shop", .server = "db2", .act = MAINTENANCE_ON, .for_s = 3600, .reason = "a new disk"};
    world_input(w, &input, outcomes);
    const char *problem = maintenance_judge(&input, &command.u.maintenance);
    if (problem == NULL) assert_int_equal(world_propose(w, &command), FSM_OK);
    return problem;
}

static enum fsm_code ask_switchover(void)
{
    char said[2048];
    struct text t = TEXT_ON(said);
    world_input(w, &input, outcomes);
    enum fsm_code code = plan_operator_switchover(&input, FSM_SERVER_NONE, 0, &command, &t);
    return code == FSM_OK ? world_propose(w, &command) : code;
}

/* --- while the master works --- */

static void declaration_needs_mysql_and_version_2(void **state)
{
    (void)state;
    declare(3, DURABILITY_LOSSLESS);
    command.kind = CMD_CLUSTER_SET;
    command.u.cluster_set = (struct fsm_cmd_cluster_set){
        .create = true,
        .spec = {.name = "bank", .flavour = FLAVOUR_MARIADB, .durability = DURABILITY_LOSSLESS, .acks_n = 2,
                 .probe_ms = 500, .timeout_ms = 1000, .servers_n = 3,
                 .servers = {{.name = "a", .address = "a:1", .role = ROLE_MASTER},
                             {.name = "b", .address = "b:1", .role = ROLE_BACKUP},
                             {.name = "c", .address = "c:1", .role = ROLE_REPLICA}}}};
    assert_int_equal(fsm_command_needs(&command), 2);
    assert_refused(FSM_INVALID);
    command.u.cluster_set.spec.flavour = FLAVOUR_MYSQL;
    assert_int_equal(world_propose(w, &command), FSM_OK);
    assert_int_equal(fsm_cluster_find(w->state, "bank")->acks_n, 2);
}

static void running_ackers_are_adopted_as_they_are(void **state)
{
    (void)state;
    declare(4, DURABILITY_LOSSLESS);
    w->servers[DB1].acks_n = 2;
    w->servers[DB3].replica_flag = w->servers[DB4].replica_flag = true;
    run(5000);
    assert_reign(DB1, 2, A2 | A3 | A4);
    assert_int_equal(events("plan.begin"), 1);
}

static void declared_k_is_followed_both_ways(void **state)
{
    (void)state;
    begin(5, DURABILITY_LOSSLESS);
    world_cluster(w)->acks_n = 3;
    run(3000);
    assert_reign(DB1, 3, A2 | A3 | A4 | A5);
    world_cluster(w)->acks_n = 0;
    run(3000);
    assert_reign(DB1, 1, A2);
    assert_int_equal(events("reign.unproven") + events("plan.failed"), 0);
}

static void higher_k_waits_for_the_ackers(void **state)
{
    (void)state;
    declare(3, DURABILITY_LOSSLESS);
    const struct fsm_plan *plan = run_until(PLAN_COUNT, STEP_ESTABLISH);
    w->servers[DB3].is_starved = true;
    world_write(&w->servers[DB1], 1);
    run(1000);
    assert_true(w->servers[DB1].acks_n == 2 && reign()->k == 1);
    struct fsm_cmd_plan_step *step = make_step(plan, STEP_DONE);
    (void)TEXT_COPY(step->target, "0-1-101");
    step->started_s[DB2] = 1;
    step->started_s[DB3] = 2; /* Not the incarnation of the proof. */
    assert_refused(FSM_UNSAFE);
    run(6000);
    assert_non_null(strstr(PHRASE_SHOWN(plan->reason), "too few keep up"));
    assert_reign(DB1, 1, A2 | A3);
}

static void state_keeps_k_of_a_lossless_cluster(void **state)
{
    (void)state;
    begin(3, DURABILITY_LOSSLESS);
    make_begin(PLAN_COUNT)->k = 1;
    assert_refused(FSM_UNSAFE);
    make_begin(PLAN_COUNT)->k = 3;
    assert_refused(FSM_INVALID);
    make_begin(PLAN_DETACH)->from = DB3;
    assert_refused(FSM_UNSAFE);
    make_begin(PLAN_REOPEN)->acker = DB2;
    assert_refused(FSM_UNSAFE);
    command.u.plan_begin.partners = A2;
    assert_refused(FSM_INVALID);
    assert_non_null(strstr(fsm_removal_problem(world_cluster(w), DB3, FSM_LEAVE_ALL), "lower `ackers`"));
    assert_non_null(strstr(ask_maintenance(), "lower `ackers`"));
}

static void count_raised_by_hand_is_set_back(void **state)
{
    (void)state;
    declare(3, DURABILITY_PREFER_LOSSLESS);
    world_cluster(w)->acks_n = 0;
    run(3000);
    keep_busy();
    w->servers[DB1].acks_n = 2;
    run(500);
    assert_reign(DB1, 1, A2);
}

static void count_lowered_by_hand_costs_the_proof(void **state)
{
    (void)state;
    begin(4, DURABILITY_LOSSLESS);
    is_meddled = true;
    w->servers[DB1].acks_n = 1;
    run(100);
    assert_false(reign()->lossless);
    run(5000);
    assert_false(reign()->lossless);
    run(8000);
    assert_reign(DB1, 2, A2 | A3 | A4);
}

static void lost_backup_is_replaced_without_a_wait(void **state)
{
    (void)state;
    begin(5, DURABILITY_LOSSLESS);
    lose(DB2);
    run(2000);
    assert_int_equal(world_cluster(w)->backup, DB3);
    assert_reign(DB1, 2, A2 | A3 | A4 | A5); /* It has no account of its own. */
    world_restart_and_forget(&w->servers[DB2]);
    run(10000);
    assert_int_equal(world_cluster(w)->backup, DB2);
    assert_int_equal(fsm_set_count(reign()->ackers), 3);
    assert_int_equal(events("reign.unproven"), 0);
}

static void proof_outlasts_one_restart_and_not_two(void **state)
{
    (void)state;
    begin(4, DURABILITY_LOSSLESS);
    world_restart_and_forget(&w->servers[DB3]);
    run(6000);
    assert_int_equal(events("reign.unproven"), 0);
    assert_int_equal(reign()->started_s[DB3], 2);
    world_restart_and_forget(&w->servers[DB3]);
    world_restart_and_forget(&w->servers[DB4]);
    run(6000);
    assert_int_equal(events("reign.unproven"), 1);
    assert_reign(DB1, 2, A2 | A3 | A4);
}

static void lossless_cluster_waits_for_k(void **state)
{
    (void)state;
    char said[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(said);
    begin(4, DURABILITY_LOSSLESS);
    keep_busy();
    unsigned plans_n = events("plan.begin");
    lose(DB3);
    lose(DB4);
    run(10000);
    assert_reign(DB1, 2, A2 | A3 | A4);
    assert_int_equal(events("plan.begin"), plans_n);
    plan_report_stalled(w->state, 0, w->view, &t);
    assert_string_equal(said, "each commit needs 2 semi-sync replicas: lower `ackers` in the cluster file, or "
                              "bring back db3, db4");
}

static void k_falls_with_the_ackers_and_rises_again(void **state)
{
    (void)state;
    begin(4, DURABILITY_PREFER_LOSSLESS);
    keep_busy();
    lose(DB2);
    lose(DB4);
    run(11000); /* In this world db3 always seems to be receiving a long transaction. */
    assert_reign(DB1, 1, A2 | A3 | A4);
    assert_int_equal(events("reign.degraded"), 0);
    lose(DB3);
    run(4000);
    assert_int_equal(reign()->k, 0);
    for (uint8_t i = DB2; i <= DB4; i++) world_restart_and_forget(&w->servers[i]);
    run(15000);
    assert_reign(DB1, 2, A2 | A3 | A4);
}

static void stuck_acker_lowers_k(void **state)
{
    (void)state;
    begin(3, DURABILITY_PREFER_LOSSLESS);
    keep_busy();
    w->servers[DB2].is_starved = true;
    world_write(&w->servers[DB1], 1);
    run(15000);
    assert_reign(DB1, 1, A2 | A3);
}

/* It would not be attached, so the maintenance would never begin. */
static void replica_that_refuses_the_control_account_frees_no_acker_for_maintenance(void **state)
{
    (void)state;
    declare(3, DURABILITY_LOSSLESS);
    world_cluster(w)->acks_n = 0;
    run(5000);
    w->servers[DB3].refuses_control = true;
    run(2000);
    assert_non_null(ask_maintenance());
    w->servers[DB3].refuses_control = false;
    run(2000);
    assert_null(ask_maintenance());
}

static void spare_acker_allows_maintenance(void **state)
{
    (void)state;
    begin(4, DURABILITY_LOSSLESS);
    assert_null(ask_maintenance());
    run(2000);
    assert_true(world_cluster(w)->servers[DB2].maintenance);
    assert_reign(DB1, 2, A3 | A4);
}

static void maintenance_lowers_k_where_allowed(void **state)
{
    (void)state;
    begin(3, DURABILITY_PREFER_LOSSLESS);
    assert_null(ask_maintenance());
    run(4000);
    assert_true(world_cluster(w)->servers[DB2].maintenance);
    assert_reign(DB1, 1, A3);
}

static void acker_leaves_when_k_others_have_its_writes(void **state)
{
    (void)state;
    begin(4, DURABILITY_LOSSLESS);
    assert_null(ask_maintenance());
    (void)run_until(PLAN_DETACH, STEP_REVOKE);
    while (w->verbs[DB2].verb.kind != VERB_DETACH) run(WORLD_TICK_MS);
    w->servers[DB4].is_starved = true;
    world_write(&w->servers[DB1], 1);
    run(3000);
    assert_int_equal(reign()->ackers, A2 | A3 | A4);
    w->servers[DB4].is_starved = false;
    run(100);
    assert_int_equal(reign()->ackers, A3 | A4);
}

/* --- a new reign --- */

/* The last write is on the lost acker, and on the survivor that is not the backup. */
static void lose_master_and_acker(void)
{
    w->servers[DB2].is_starved = w->servers[DB5].is_starved = true;
    world_write(&w->servers[DB1], 7);
    run(WORLD_TICK_MS);
    lose(DB1);
    lose(DB4);
    w->servers[DB2].is_starved = w->servers[DB5].is_starved = false;
    run(8000);
}

static void master_and_one_acker_are_lost(void **state)
{
    (void)state;
    begin(5, DURABILITY_LOSSLESS);
    lose_master_and_acker();
    assert_reign(DB2, 2, A3 | A5);
    assert_int_equal(w->servers[DB2].executed, 100 + 7 + 1);
}

static void failover_lowers_k_where_allowed(void **state)
{
    (void)state;
    begin(4, DURABILITY_PREFER_LOSSLESS);
    lose_master_and_acker();
    assert_reign(DB2, 1, A3);
    world_restart_and_forget(&w->servers[DB4]);
    run(5000);
    assert_reign(DB2, 2, A3 | A4);
}

static void lossless_failover_waits_for_k(void **state)
{
    (void)state;
    begin(4, DURABILITY_LOSSLESS);
    lose_master_and_acker();
    assert_int_equal(world_cluster(w)->epoch_used, 1);
    assert_non_null(strstr(w->update->why, "fewer replicas than `ackers` in the cluster file could acknowledge"));
    world_restart_and_forget(&w->servers[DB4]);
    run(5000);
    assert_reign(DB2, 2, A3 | A4);
}

static const struct fsm_plan *begin_to_fetch(void)
{
    begin(3, DURABILITY_PREFER_LOSSLESS);
    w->servers[DB2].slow_applier = true;
    world_write(&w->servers[DB1], 7);
    run(WORLD_TICK_MS);
    world_restart_and_forget(&w->servers[DB2]);
    lose(DB1);
    return run_until(PLAN_FAILOVER, STEP_CATCH_UP);
}

static void restarted_candidate_needs_its_holder(void **state)
{
    (void)state;
    const struct fsm_plan *plan = begin_to_fetch();
    lose(DB3);
    run(15000);
    assert_non_null(strstr(PHRASE_SHOWN(plan->reason), "db2 cannot fetch what only db3 has"));
    assert_true(w->servers[DB2].read_only);
}

static void assert_advice(const char *refusal, const char *advice)
{
    const struct fsm_plan *plan = begin_to_fetch();
    w->servers[DB3].refusal = refusal;
    run(4000);
    assert_non_null(strstr(PHRASE_SHOWN(plan->reason), advice));
}

/* The receiver's error is cut before MariaDB says "purged". */
static void holder_has_purged_its_logs(void **state)
{
    (void)state;
    assert_advice("!1236: Could not find GTID state requested by slave in any binlog files", "logs are purged");
}

static void holder_has_another_history(void **state)
{
    (void)state;
    assert_advice("!1236: connecting slave requested to start from GTID 0-2-8, which is not in the master's binlog",
                  "it refuses db2, whose history may differ");
}

static void one_acker_of_three_proves_nothing(void **state)
{
    (void)state;
    begin(5, DURABILITY_PREFER_LOSSLESS);
    lose(DB1);
    lose(DB3);
    lose(DB4);
    run(8000);
    assert_int_equal(world_cluster(w)->epoch_used, 1);
    assert_non_null(strstr(w->update->why, "bring back db3, db4"));
}

static void partner_that_does_not_attach_is_replaced(void **state)
{
    (void)state;
    begin(5, DURABILITY_LOSSLESS);
    w->servers[DB4].never_attaches = true;
    lose(DB1);
    assert_int_equal(fsm_plan_ackers(run_until(PLAN_FAILOVER, STEP_REPOINT)), A3 | A5);
    assert_int_equal(reign()->ackers, A3 | A4 | A5);
    assert_int_equal(reign()->k, 2);
}

static void partner_takes_the_place_of_the_first_acker(void **state)
{
    (void)state;
    begin(4, DURABILITY_PREFER_LOSSLESS);
    w->servers[DB3].never_attaches = true;
    lose(DB1);
    const struct fsm_plan *plan = run_until(PLAN_FAILOVER, STEP_OPEN);
    assert_true(plan->acker == DB4 && plan->partners == 0 && world_cluster(w)->reigns[0].k == 1);
    make_step(plan, STEP_ESTABLISH)->acker = DB4;
    command.u.plan_step.partners = A3;
    assert_refused(FSM_UNSAFE);
}

static void restarted_master_gets_its_count_again(void **state)
{
    (void)state;
    begin(4, DURABILITY_PREFER_LOSSLESS);
    world_restart(&w->servers[DB1]);
    run(5000);
    assert_reign(DB1, 2, A2 | A3 | A4);
    assert_int_equal(world_clients(w, DB1), 3);
    world_restart(&w->servers[DB1]);
    lose(DB3);
    lose(DB4);
    run(5000);
    assert_reign(DB1, 1, A2 | A3 | A4);
}

static void switchover_keeps_k(void **state)
{
    (void)state;
    begin(4, DURABILITY_LOSSLESS);
    assert_int_equal(ask_switchover(), FSM_OK);
    (void)run_until(PLAN_SWITCHOVER, STEP_OPEN);
    assert_true(reign()->k == 2 && reign()->ackers == (A1 | A3));
    run(5000);
    assert_reign(DB2, 2, A1 | A3 | A4);
    w->servers[DB3].applier = w->servers[DB4].applier = false;
    run(100);
    assert_int_equal(ask_switchover(), FSM_UNSAFE);
}

static void switchover_is_undone_when_a_partner_lacks_writes(void **state)
{
    (void)state;
    begin(4, DURABILITY_LOSSLESS);
    assert_int_equal(ask_switchover(), FSM_OK);
    (void)run_until(PLAN_SWITCHOVER, STEP_FREEZE);
    w->servers[DB3].is_starved = true;
    world_write(&w->servers[DB1], 1);
    run(5000);
    assert_reign(DB1, 2, A2 | A3 | A4);
}

int main(void)
{
#define T(name) cmocka_unit_test_teardown(name, teardown)
    const struct CMUnitTest tests[] = {
        T(declaration_needs_mysql_and_version_2),
        T(running_ackers_are_adopted_as_they_are),
        T(declared_k_is_followed_both_ways),
        T(higher_k_waits_for_the_ackers),
        T(state_keeps_k_of_a_lossless_cluster),
        T(count_raised_by_hand_is_set_back),
        T(count_lowered_by_hand_costs_the_proof),
        T(lost_backup_is_replaced_without_a_wait),
        T(proof_outlasts_one_restart_and_not_two),
        T(lossless_cluster_waits_for_k),
        T(k_falls_with_the_ackers_and_rises_again),
        T(stuck_acker_lowers_k),
        T(spare_acker_allows_maintenance),
        T(maintenance_lowers_k_where_allowed),
        T(acker_leaves_when_k_others_have_its_writes),
        T(master_and_one_acker_are_lost),
        T(failover_lowers_k_where_allowed),
        T(lossless_failover_waits_for_k),
        T(restarted_candidate_needs_its_holder),
        T(holder_has_purged_its_logs),
        T(holder_has_another_history),
        T(one_acker_of_three_proves_nothing),
        T(partner_that_does_not_attach_is_replaced),
        T(partner_takes_the_place_of_the_first_acker),
        T(restarted_master_gets_its_count_again),
        T(untried_acker_is_not_replaced),
        T(acker_with_a_broken_applier_is_replaced),
        T(quarantined_acker_leaves_beside_a_broken_one),
        T(replica_that_refuses_the_control_account_is_a_last_resort),
        T(replica_that_refuses_the_control_account_is_left_out_where_commits_can_do_without),
        T(replica_that_refuses_the_control_account_frees_no_acker_for_maintenance),
        T(failover_passes_over_an_acker_that_refuses_the_control_account),
        T(master_is_not_restarted_in_place_beside_an_acker_that_refuses_the_control_account),
        T(slow_spare_does_not_hold_back_the_proof),
        T(switchover_keeps_k),
        T(switchover_is_undone_when_a_partner_lacks_writes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
