/* Verifications: what the state machine records and refuses (fsm/verify.c), and the leader's decisions
 * (plan/rules/verify.c). The comparison itself needs servers: tests/integ/test_verify.py. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fsm/phrase.h"
#include "fsm/verify.h"
#include "fsm/version.h"
#include "plan/rules/choose.h"
#include "plan/verify.h"
#include "plan_world.h"
#include "proto/convert.h"

enum { DB1, DB2, DB3, DB4, SERVERS_N };

static struct world *w;
static struct fsm_cluster *shop;
static struct plan_input in;
static struct verb_outcome outcomes[FSM_SERVERS_MAX];

static int setup(void **state)
{
    (void)state;
    w = world_begin(SERVERS_N, DURABILITY_LOSSLESS);
    w->state->version = 2;
    w->state->version_since = w->state->index;
    shop = world_cluster(w);
    world_tick(w);
    world_input(w, &in, outcomes);
    return 0;
}

/* Whatever a test leaves is in a snapshot. */
static int teardown(void **state)
{
    struct fsm_state *back = malloc(sizeof(*back));
    void *data;
    size_t size;
    (void)state;
    assert_int_equal(proto_snapshot_encode(w->state, &data, &size), 0);
    assert_int_equal(proto_snapshot_decode(back, data, size, NULL), 0);
    assert_memory_equal(&back->clusters[0], shop, sizeof(*shop));
    free(data);
    free(back);
    return world_end_clean(w);
}

static enum fsm_code ask(const struct fsm_cmd_verify *verify)
{
    static struct fsm_command c;
    c = (struct fsm_command){.kind = CMD_VERIFY, .time.us = w->now * 1000, .u.verify = *verify};
    (void)TEXT_COPY(c.u.verify.cluster, "shop");
    enum fsm_code code = world_propose(w, &c);
    w->refused_n -= code != FSM_OK;
    return code;
}

#define ASK(...) ask(&(struct fsm_cmd_verify){__VA_ARGS__})
#define CURRENT .id = shop->verify.id, .epoch = shop->epoch

static struct view_facts *facts_at(uint8_t server)
{
    return &w->view->managers[w->view->self].servers[server].facts;
}

static void a_result_counts_for_its_run_and_its_master_only(void **state)
{
    (void)state;
    assert_int_equal(ASK(.act = VERIFY_ACT_CANCEL), FSM_NOT_FOUND);
    assert_int_equal(ASK(.act = fsm_verify_act_none), FSM_INVALID);
    assert_int_equal(ASK(.act = VERIFY_ACT_BEGIN, .table = "shop.t", .repairs = true, .is_scheduled = true), FSM_OK);
    assert_int_equal(ASK(.act = VERIFY_ACT_BEGIN), FSM_STALE);
    assert_int_equal(ASK(.act = VERIFY_ACT_END, .state = VERIFY_SAME, .id = 1, .epoch = shop->epoch), FSM_STALE);
    assert_int_equal(ASK(.act = VERIFY_ACT_END, .state = VERIFY_SAME, .id = shop->verify.id, .epoch = 9), FSM_STALE);
    assert_int_equal(ASK(.act = VERIFY_ACT_END, .state = VERIFY_RUNNING, CURRENT), FSM_INVALID);
    assert_int_equal(ASK(.act = VERIFY_ACT_FOUND, CURRENT, .report = "{}", .servers_n = 2,
                         .servers = {{"db3", {true, true, "shop.t", ""}}, {"gone", {true, false, "", ""}}}), FSM_OK);
    assert_int_equal(shop->verify.state, VERIFY_RUNNING);
    assert_int_equal(ASK(.act = VERIFY_ACT_CANCEL), FSM_OK);
    assert_int_equal(ASK(.act = VERIFY_ACT_END, .state = VERIFY_SAME, CURRENT), FSM_NOT_FOUND);
    assert_string_equal(shop->verify.report, "{}");
    assert_string_equal(shop->servers[DB3].difference.table, "shop.t");
}

static void version_one_has_no_verifications(void **state)
{
    static struct fsm_command c = {.kind = CMD_CLUSTER_SET};
    (void)state;
    assert_int_equal(fsm_kind_needs(CMD_VERIFY), 2);
    assert_int_equal(fsm_command_needs(&c), 1);
    c.u.cluster_set.spec.verify_spec = (struct fsm_verify_spec){.every_ms = 1};
    assert_int_equal(fsm_command_needs(&c), 2);
    c.u.cluster_set.spec.verify_spec = (struct fsm_verify_spec){.policy = REMEDY_REPAIR};
    assert_int_equal(fsm_command_needs(&c), 2);
}

static bool is_due_in(int64_t ms)
{
    return verify_is_due(shop, NULL, (struct wall){(w->now + ms) * 1000});
}

static void the_schedule_counts_from_the_last_run_over_all_tables(void **state)
{
    (void)state;
    assert_false(is_due_in(1000000));
    shop->verify_spec.every_ms = 1000;
    assert_int_equal(ASK(.act = VERIFY_ACT_BEGIN), FSM_OK);
    assert_false(is_due_in(1000000));
    assert_int_equal(ASK(.act = VERIFY_ACT_END, .state = VERIFY_SAME, CURRENT, .text = "all is well"), FSM_OK);
    w->now += 500;
    assert_int_equal(ASK(.act = VERIFY_ACT_BEGIN, .table = "t"), FSM_OK);
    assert_int_equal(ASK(.act = VERIFY_ACT_END, .state = VERIFY_SAME, CURRENT), FSM_OK);
    assert_false(is_due_in(499));
    assert_true(is_due_in(500));
    assert_true(is_due_in(-1500));
    shop->paused = true;
    assert_false(is_due_in(500));
}

static void servers_that_are_left_out_or_not_repaired(void **state)
{
    (void)state;
    shop->verify_spec.policy = REMEDY_REPAIR;
    assert_null(verify_repair_problem(&in, DB3));
    facts_at(DB1)->read_only = true;
    assert_string_equal(verify_repair_problem(&in, DB3), "its master is not writable");
    shop->servers[DB3].state = SERVER_QUARANTINED;
    assert_non_null(strstr(verify_repair_problem(&in, DB3), "quarantined"));
    assert_null(verify_problem(&in, DB3));
    shop->servers[DB3].state = SERVER_MEMBER;
    shop->paused = true;
    assert_non_null(strstr(verify_repair_problem(&in, DB3), "paused"));
    (void)TEXT_COPY(facts_at(DB3)->filters, "replicate_do_db=x");
    assert_non_null(strstr(verify_problem(&in, DB3), "filter"));
    facts_at(DB3)->outside_n = 1;
    assert_non_null(strstr(verify_problem(&in, DB3), "outside"));
    (void)TEXT_COPY(facts_at(DB3)->identity, "another");
    assert_non_null(strstr(verify_problem(&in, DB3), "not the server"));
}

static void a_policy_rests_while_the_master_is_in_doubt(void **state)
{
    (void)state;
    shop->servers[DB3].difference = (struct fsm_difference){.is_found = true, .needs_rebuild = true};
    assert_false(verify_wants_rebuild(shop, DB3));
    shop->verify_spec.policy = REMEDY_REBUILD;
    assert_true(verify_wants_rebuild(shop, DB3));
    shop->servers[DB1].difference.is_found = true;
    assert_false(verify_wants_rebuild(shop, DB3));
    assert_int_equal(verify_remedy(shop), REMEDY_REPORT);
    assert_int_equal(ASK(.act = VERIFY_ACT_BEGIN, .repairs = true), FSM_OK);
    assert_int_equal(verify_remedy(shop), REMEDY_REPAIR);
}

/* Its replicas may have the rows that it lacks, and status advises a verification to find them. */
static void a_policy_rests_until_the_master_is_compared(void **state)
{
    static const struct fsm_doubt doubts[] = {{.state = DOUBT_COUNTS, .causes = DOUBT_BY_ERROR | DOUBT_BY_RESTART},
                                              {.state = DOUBT_COUNTS, .causes = DOUBT_BY_COPY},
                                              {.state = DOUBT_OPEN, .causes = DOUBT_BY_SOURCE}};
    (void)state;
    shop->servers[DB3].difference = (struct fsm_difference){.is_found = true, .needs_rebuild = true};
    for (size_t i = 0; i < ARRAY_LEN(doubts); i++) {
        shop->servers[DB1].doubt = doubts[i];
        shop->verify_spec.policy = REMEDY_REPAIR;
        assert_int_equal(verify_remedy(shop), REMEDY_REPORT);
        assert_non_null(verify_repair_problem(&in, DB3));
        shop->verify_spec.policy = REMEDY_REBUILD;
        assert_false(verify_wants_rebuild(shop, DB3));
    }
    shop->servers[DB1].doubt = (struct fsm_doubt){.state = DOUBT_COUNTS, .causes = DOUBT_BY_RESTART};
    assert_true(verify_wants_rebuild(shop, DB3));
    shop->servers[DB1].doubt = (struct fsm_doubt){0};
}

static void a_backup_that_differs_gives_way_to_a_replica_that_is_near(void **state)
{
    const struct work work = {.in = &in, .cluster = shop};
    const fsm_set all = FSM_BIT(DB2) | FSM_BIT(DB3) | FSM_BIT(DB4);
    (void)state;
    assert_int_equal(choose_candidate(&work, DB2, all), DB2);
    shop->servers[DB2].difference.is_found = shop->servers[DB3].difference.is_found = true;
    assert_int_equal(choose_candidate(&work, DB2, all), DB4);
    assert_int_equal(choose_candidate(&work, DB2, FSM_BIT(DB2) | FSM_BIT(DB3)), DB2);
    (void)TEXT_COPY(facts_at(DB2)->channels[0].received, "0-1-99999");
    assert_int_equal(choose_candidate(&work, DB2, all), DB2);
}

/* It may begin with the name of a table, or the error of a server. */
static void the_text_of_a_result_makes_no_code(void **state)
{
    (void)state;
    static const enum fsm_verify_act acts[] = {VERIFY_ACT_FOUND, VERIFY_ACT_END};
    w->state->version = FSM_VERSION_CODES;
    assert_int_equal(ASK(.act = VERIFY_ACT_BEGIN), FSM_OK);
    for (size_t i = 0; i < ARRAY_LEN(acts); i++) {
        assert_int_equal(ASK(.act = acts[i], .state = VERIFY_SAME, CURRENT, .text = "\036errant\035"), FSM_OK);
        assert_false(phrase_has(fsm_event_at(w->state, w->state->events_n - 1)->text, PHRASE_errant));
    }
    assert_string_equal(PHRASE_SHOWN(shop->verify.text), "?\036errant\035");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_result_counts_for_its_run_and_its_master_only),
        TEST(the_text_of_a_result_makes_no_code),
        TEST(version_one_has_no_verifications),
        TEST(the_schedule_counts_from_the_last_run_over_all_tables),
        TEST(servers_that_are_left_out_or_not_repaired),
        TEST(a_policy_rests_while_the_master_is_in_doubt),
        TEST(a_policy_rests_until_the_master_is_compared),
        TEST(a_backup_that_differs_gives_way_to_a_replica_that_is_near),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
