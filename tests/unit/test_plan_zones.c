/* Zones and promotion rules (plan/zones.h), and the answers of plan/whatif.h against what the planner then does. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "plan/rules/choose.h"
#include "plan/whatif.h"
#include "plan/zones.h"
#include "plan_world.h"

enum { DB1, DB2, DB3, DB4, DB5, NONE = FSM_SERVER_NONE };
enum { A1 = 1, A2 = 2, A3 = 4, A4 = 8, A5 = 16 };

static struct world *w;
static struct fsm_cluster *c;
static struct plan_input input;
static struct verb_outcome outcomes[FSM_SERVERS_MAX];
static struct fsm_command command;
static char said[4096];

static int teardown(void **state)
{
    (void)state;
    if (w != NULL) world_end_clean(w);
    w = NULL;
    return 0;
}

/* 'zones': a letter for each server. */
static void begin_with(const char *zones, enum fsm_durability durability, uint32_t acks_n)
{
    teardown(NULL);
    w = world_new(NULL);
    c = world_cluster(w);
    world_declare(w, (uint8_t)strlen(zones), durability);
    w->state->version = 3;
    w->state->version_since = w->state->index;
    c->acks_n = acks_n;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        c->servers[i].zone[0] = zones[i];
        w->servers[i].acks_n = acks_n > 1;
    }
    if (durability == DURABILITY_ASYNC) w->servers[DB1].source_enabled = w->servers[DB2].replica_flag = false;
    world_run(w, 2000);
}

static void begin(const char *zones)
{
    begin_with(zones, DURABILITY_LOSSLESS, 0);
}

static void end_process(uint8_t server)
{
    w->servers[server].alive = false;
    w->servers[server].down_at = w->now;
}

static uint8_t fail_over(void)
{
    end_process(DB1);
    world_run(w, 12000);
    return c->master;
}

/* Only db2 gets the last writes. */
static void write_to_acker(uint64_t transactions_n)
{
    w->servers[DB3].is_starved = w->servers[DB4].is_starved = true;
    world_write(&w->servers[DB1], transactions_n);
    world_run(w, 100);
    w->servers[DB3].is_starved = w->servers[DB4].is_starved = false;
}

static uint8_t try_move(enum fsm_plan_kind kind, uint8_t to)
{
    struct text t = TEXT_ON(said);
    world_input(w, &input, outcomes);
    enum fsm_code code = kind == PLAN_FAILOVER ? plan_operator_failover(&input, to, true, &command, &t)
                                               : plan_operator_switchover(&input, to, 0, &command, &t);
    return code == FSM_OK ? command.u.plan_begin.to : NONE;
}

static fsm_set ackers(void)
{
    return fsm_reign_awaited(c, fsm_reign_current(c));
}

/* A bit for each. */
static unsigned faults(void)
{
    struct zones_finding found[ZONES_FAULTS_N];
    unsigned all = 0;
    for (unsigned n = zones_check(c, c->master, found); n > 0; n--) all |= 1u << found[n - 1].fault;
    return all;
}

static void the_candidate_fetches_from_an_acker_of_lower_rank(void **state)
{
    (void)state;
    for (enum fsm_durability d = DURABILITY_LOSSLESS; d <= DURABILITY_ASYNC; d++) {
        for (enum fsm_promotion p = PROMOTION_NEUTRAL; p <= PROMOTION_NEVER; p++) {
            begin_with("abcd", d, 0);
            c->servers[DB2].promote = p;
            c->servers[DB4].promote = PROMOTION_PREFER;
            assert_int_equal(try_move(PLAN_SWITCHOVER, NONE), DB4);
            write_to_acker(7);
            assert_int_equal(fail_over(), DB4);
            assert_true(w->servers[DB4].applied >= w->servers[DB1].executed);
        }
    }
}

static void a_preference_gives_way(void **state)
{
    (void)state;
    enum { DIFFERS, NEWER, BEHIND, CANNOT_FETCH, CAUSES_N };
    for (int cause = 0; cause < CAUSES_N; cause++) {
        begin_with("abcd", DURABILITY_PREFER_LOSSLESS, 0);
        c->servers[DB4].promote = PROMOTION_PREFER;
        c->servers[DB4].difference.is_found = cause == DIFFERS;
        if (cause == NEWER) w->servers[DB4].version = "11.4.5-MariaDB";
        w->servers[DB2].has_purged = cause == CANNOT_FETCH;
        write_to_acker(cause == BEHIND ? 20000 : 7);
        end_process(DB1);
        world_run(w, 30000);
        assert_int_equal(c->master, DB2);
    }
}

static void a_failure_in_an_earlier_outage_ends_no_preference(void **state)
{
    (void)state;
    begin_with("abcd", DURABILITY_PREFER_LOSSLESS, 0);
    struct fsm_plan *slots = &w->state->plans[FSM_PLANS_MAX - 2];
    struct plan_input in;
    world_input(w, &in, outcomes);
    const struct work work = {.in = &in, .cluster = c};
    c->servers[DB4].promote = PROMOTION_PREFER;
    slots[0] = (struct fsm_plan){.token = 1000, .kind = PLAN_FAILOVER, .state = PLAN_STATE_FAILED, .to = DB4,
                                 .step = STEP_CATCH_UP, .holder = DB2, .epoch = c->epoch + 1};
    assert_int_equal(choose_candidate(&work, c->backup, choose_reached(&work)), DB2);
    slots[1] = (struct fsm_plan){.token = 1001, .kind = PLAN_FOLLOW, .state = PLAN_STATE_FINISHED};
    assert_int_equal(choose_candidate(&work, c->backup, choose_reached(&work)), DB4);
    memset(slots, 0, 2 * sizeof(*slots));
}

static void never_holds_against_an_operator_and_same_zone_does_not(void **state)
{
    (void)state;
    begin("aabb");
    c->failover_to_same_zone = true;
    assert_int_equal(faults(), 0);
    c->servers[DB2].promote = PROMOTION_NEVER;
    assert_int_equal(faults(), 1 << ZONES_NO_CANDIDATE);
    assert_int_equal(try_move(PLAN_SWITCHOVER, NONE), NONE);
    assert_int_equal(try_move(PLAN_SWITCHOVER, DB2), NONE);
    assert_int_equal(try_move(PLAN_SWITCHOVER, DB3), DB3);
    assert_int_equal(fail_over(), DB1);
    assert_int_equal(try_move(PLAN_FAILOVER, NONE), NONE);
    assert_int_equal(try_move(PLAN_FAILOVER, DB2), NONE);
    assert_int_equal(try_move(PLAN_FAILOVER, DB3), DB3);
    assert_non_null(strstr(said, "WARNING: db3 is in another zone"));
    world_propose(w, &command);
    world_run(w, 3000);
    assert_int_equal(c->master, DB3);
}

static void the_acker_leaves_the_zone_and_returns_only_in_need(void **state)
{
    (void)state;
    begin("aaab");
    c->ackers_in_other_zone = true;
    c->servers[DB4].promote = PROMOTION_NEVER;
    assert_int_equal(faults(), 1 << ZONES_ACKER_IN_ZONE);
    world_run(w, 3000);
    uint64_t index = w->state->index;
    world_run(w, 12000);
    assert_int_equal(w->state->index, index);
    assert_int_equal(ackers(), A4);
    assert_int_equal(faults(), 0);
    end_process(DB4);
    world_run(w, 3000);
    assert_int_equal(c->backup, DB2);
    assert_int_equal(faults(), 1 << ZONES_ACKER_IN_ZONE);
    world_restart_and_forget(&w->servers[DB4]);
    world_run(w, 12000);
    assert_int_equal(ackers(), A4);
    assert_int_equal(fail_over(), DB2);
    assert_int_equal(ackers(), A4);
}

static void several_ackers_leave_the_zone(void **state)
{
    (void)state;
    begin_with("aaabbc", DURABILITY_LOSSLESS, 2);
    assert_int_equal(ackers(), A2 | A3 | A4);
    c->ackers_in_other_zone = true;
    world_run(w, 8000);
    uint64_t index = w->state->index;
    world_run(w, 12000);
    assert_int_equal(w->state->index, index);
    assert_int_equal(ackers(), zones_allowed_ackers(c, DB1));
}

static void a_switchover_opens_with_an_acker_in_another_zone(void **state)
{
    (void)state;
    static const struct {
        const char *zones;
        uint8_t acker;
    } cases[] = {{"abab", DB4}, {"abbb", DB1}, {"abaa", DB2}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        begin(cases[i].zones);
        c->ackers_in_other_zone = true;
        assert_int_equal(try_move(PLAN_SWITCHOVER, DB3), DB3);
        world_propose(w, &command);
        for (int n = 0; n < 500 && w->servers[DB3].read_only; n++) world_tick(w);
        assert_false(w->servers[DB3].read_only);
        assert_int_equal(ackers(), FSM_BIT(cases[i].acker));
        assert_true(fsm_reign_current(c)->lossless);
    }
}

static void a_dry_run_warns_when_enough_ackers_are_in_the_new_zone(void **state)
{
    (void)state;
    static const struct {
        const char *zones;
        bool is_met;
    } cases[] = {{"abbb", false}, {"abbc", true}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        begin_with(cases[i].zones, DURABILITY_LOSSLESS, 2);
        c->ackers_in_other_zone = true;
        assert_int_equal(faults(), 0);
        assert_int_equal(try_move(PLAN_SWITCHOVER, DB2), DB2);
        world_propose(w, &command);
        world_run(w, 12000);
        assert_int_equal(c->master, DB2);
        assert_int_equal(faults() == 0, cases[i].is_met);
        assert_int_equal(strstr(said, "against ackers_in") == NULL, cases[i].is_met);
    }
}

static void an_undone_switchover_gives_the_kept_acker_back(void **state)
{
    (void)state;
    for (int ticks_n = 0;; ticks_n++) {
        begin("abaa");
        c->ackers_in_other_zone = true;
        assert_int_equal(try_move(PLAN_SWITCHOVER, DB3), DB3);
        world_propose(w, &command);
        world_run(w, ticks_n * WORLD_TICK_MS);
        assert_true(c->plan != 0);
        end_process(DB3);
        world_run(w, 12000);
        if (c->epoch > 1) return; /* The point of no return. */
        assert_false(w->servers[DB1].read_only);
        assert_int_equal(ackers(), A2);
        assert_int_equal(world_clients(w, DB1), 1);
    }
}

static void rules_that_cannot_be_met_are_found(void **state)
{
    (void)state;
    begin("aab");
    c->ackers_in_other_zone = true;
    c->servers[DB3].zone[0] = '\0';
    c->servers[DB1].promote = PROMOTION_NEVER;
    assert_int_equal(faults(), 1 << ZONES_NO_ACKER | 1 << ZONES_MISSING | 1 << ZONES_MASTER_NEVER);
    begin_with("abc", DURABILITY_ASYNC, 0);
    c->ackers_in_other_zone = true;
    assert_int_equal(faults(), 1 << ZONES_NO_ACKER);
}

/* --- whatif --- */

static struct whatif ask(const struct plan_input *in, struct whatif_loss loss)
{
    static struct whatif_scratch scratch;
    struct whatif answer;
    whatif_judge(in, &loss, &scratch, &answer);
    return answer;
}

static struct whatif ask_about_file(const struct fsm_cluster_spec *spec, bool is_declared, struct whatif_loss loss)
{
    struct whatif_model *model = calloc(1, sizeof *model);
    struct plan_input present = {.state = w->state, .view = is_declared ? w->view : NULL};
    struct fsm_result refusal;
    assert_true(whatif_model_build(&present, spec, WORLD_MANAGERS, model, &refusal));
    struct whatif answer = ask(&model->input, loss);
    free(model);
    return answer;
}

static struct fsm_cluster_spec *file_of_cluster(void)
{
    static struct fsm_cluster_spec spec;
    spec = (struct fsm_cluster_spec){.servers_n = c->servers_n};
    fsm_settings_get(c, &spec);
    if (c->acks_n > 1) spec.flavour = FLAVOUR_MYSQL;
    for (uint8_t i = 0; i < c->servers_n; i++) fsm_server_settings_get(&c->servers[i], &spec.servers[i]);
    return &spec;
}

static void check_answer(fsm_set lost)
{
    const struct whatif_loss loss = {.servers = lost, .keeps_majority = true};
    w->servers[DB1].is_busy = true;
    world_run(w, 50);
    world_input(w, &input, outcomes);
    struct whatif answer = ask(&input, loss), of_file = ask_about_file(file_of_cluster(), false, loss);
    assert_string_equal(of_file.text, answer.text);
    assert_true(of_file.writes == answer.writes && of_file.may_lose == answer.may_lose);
    for (uint8_t i = 0; i < c->servers_n; i++) {
        w->servers[i].frozen = fsm_set_has(lost, i);
        w->servers[i].down_at = w->now;
    }
    world_run(w, c->acks_n > 1 ? 12000 : 5000);
    const struct world_server *master = &w->servers[c->master];
    bool is_stalled = master->source_enabled && world_clients(w, c->master) < fsm_acks(master->acks_n);
    enum whatif_writes real = master->frozen ? WRITES_STOP : is_stalled ? WRITES_STALL : WRITES_CONTINUE;
    if (real != (answer.writes == WRITES_PAUSE ? WRITES_CONTINUE : answer.writes)) {
        fail_msg("%s, k %u, without %#x: %s, but said \"%s\"", fsm_durability_name(c->durability), c->acks_n, lost,
                 whatif_writes_name(real), answer.text);
    }
    assert_int_equal(answer.master, master->frozen ? NONE : c->master);
    if (real == WRITES_CONTINUE) assert_int_equal(answer.ackers, ackers() & ~lost);
}

static void whatif_counts_a_replica_that_was_read_after_its_master(void **state)
{
    (void)state;
    begin("abc");
    char older[FSM_GTID_SIZE];
    world_input(w, &input, outcomes);
    (void)TEXT_COPY(older, w->view->managers[w->view->self].servers[DB1].facts.binlog);
    world_write(&w->servers[DB1], 3);
    world_run(w, 100);
    world_input(w, &input, outcomes);
    for (uint8_t m = 0; m < w->view->managers_n; m++) {
        struct view_observation *servers = w->view->managers[m].servers;
        (void)TEXT_COPY(servers[DB1].facts.binlog, older);
        servers[DB1].age_ms = 200;
        servers[DB3].facts.unmoved_ms = 100;
    }
    assert_int_equal(ask(&input, (struct whatif_loss){.servers = A2, .keeps_majority = true}).ackers, A3);
}

static void whatif_is_right_for_each_set_of_servers(void **state)
{
    (void)state;
    for (enum fsm_durability d = DURABILITY_LOSSLESS; d <= DURABILITY_ASYNC; d++) {
        for (uint32_t acks_n = 0; acks_n <= (d == DURABILITY_ASYNC ? 0 : 2); acks_n += 2) {
            for (fsm_set lost = 1; lost < FSM_BIT(4); lost++) {
                begin_with("abcd", d, acks_n);
                c->servers[DB2].promote = PROMOTION_NEVER;
                check_answer(lost);
            }
        }
    }
}

static void whatif_knows_majority_loss_and_lease(void **state)
{
    (void)state;
    begin("aabc");
    world_input(w, &input, outcomes);
    assert_int_equal(ask(&input, (struct whatif_loss){A1, 0, 1, true}).master, DB2);
    assert_false(ask(&input, (struct whatif_loss){A1, 0, 1, true}).may_lose);
    assert_true(ask(&input, (struct whatif_loss){A1 | A2, 0, 1, true}).may_lose);
    assert_int_equal(ask(&input, (struct whatif_loss){A1, 0, 2, false}).writes, WRITES_STOP);
    assert_int_equal(ask(&input, (struct whatif_loss){A2, 0, 2, false}).writes, WRITES_STALL);
    assert_int_equal(ask(&input, (struct whatif_loss){A3, 0, 2, false}).writes, WRITES_CONTINUE);

    struct fsm_cluster_spec *file = file_of_cluster();
    file->ackers_in_other_zone = true;
    assert_int_equal(ask_about_file(file, true, (struct whatif_loss){A1 | A2, 0, 1, true}).master, DB3);
    end_process(DB4);
    world_run(w, 100);
    assert_int_equal(ask_about_file(file, true, (struct whatif_loss){A1 | A2, 0, 1, true}).writes, WRITES_STOP);
    file->fence.lease_ms = 5000;
    assert_int_equal(ask_about_file(file, false, (struct whatif_loss){0, 0, 2, false}).writes, WRITES_CONTINUE);
    assert_int_equal(ask_about_file(file, false, (struct whatif_loss){A4, 0, 2, false}).writes, WRITES_STOP);
    file->fence.lease_ms = 0;
    file->durability = DURABILITY_ASYNC;
    struct whatif answer = ask_about_file(file, false, (struct whatif_loss){A1, 0, 0, true});
    assert_true(answer.writes == WRITES_STOP && answer.may_lose);
    assert_non_null(strstr(answer.text, "if only mysqld ends, db2 takes over"));
}

static void whatif_of_ndb(void **state)
{
    (void)state;
    static const struct {
        fsm_set servers;
        uint64_t nodes; /* Four data nodes, then the management node. */
        enum whatif_writes writes;
    } cases[] = {{A1, 0, WRITES_CONTINUE},  {A1 | A2, 0, WRITES_STOP}, {0, 0x01, WRITES_PAUSE},
                 {0, 0x03, WRITES_UNKNOWN}, {0, 0x13, WRITES_STOP},    {0, 0x0f, WRITES_STOP}};
    begin_with("ab", DURABILITY_ASYNC, 0);
    struct fsm_cluster_spec *file = file_of_cluster();
    file->flavour = FLAVOUR_NDB;
    file->servers[DB1].role = file->servers[DB2].role = ROLE_SQL;
    file->nodes = (struct fsm_nodes){5, {{"n1", "", NODE_DATA, 1, ""}, {"n2", "", NODE_DATA, 2, ""},
                                         {"n3", "", NODE_DATA, 3, ""}, {"n4", "", NODE_DATA, 4, ""},
                                         {"mgm", "mgm:1186", NODE_MANAGEMENT, 5, ""}}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        const struct whatif_loss loss = {cases[i].servers, cases[i].nodes, 0, true};
        assert_int_equal(ask_about_file(file, false, loss).writes, cases[i].writes);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_teardown(name, teardown)
    const struct CMUnitTest tests[] = {
        TEST(the_candidate_fetches_from_an_acker_of_lower_rank),
        TEST(a_preference_gives_way),
        TEST(a_failure_in_an_earlier_outage_ends_no_preference),
        TEST(never_holds_against_an_operator_and_same_zone_does_not),
        TEST(the_acker_leaves_the_zone_and_returns_only_in_need),
        TEST(several_ackers_leave_the_zone),
        TEST(a_switchover_opens_with_an_acker_in_another_zone),
        TEST(a_dry_run_warns_when_enough_ackers_are_in_the_new_zone),
        TEST(an_undone_switchover_gives_the_kept_acker_back),
        TEST(rules_that_cannot_be_met_are_found),
        TEST(whatif_is_right_for_each_set_of_servers),
        TEST(whatif_counts_a_replica_that_was_read_after_its_master),
        TEST(whatif_knows_majority_loss_and_lease),
        TEST(whatif_of_ndb),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
