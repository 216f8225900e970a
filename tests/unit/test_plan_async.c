/* Masters whose commits no acker proves (plan/rules/async.c): when they are replaced, by whom, and what is reported. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/unit/plan_world.h"

enum { DB1 = 0, DB2 = 1, DB3 = 2, DB4 = 3, LONG_MS = 20000 };

static struct world *w;

/* Four servers without semi-sync, enrolled as async. */
static void async_world(void)
{
    w = world_new(NULL);
    world_declare(w, 4, DURABILITY_ASYNC);
    w->servers[DB1].source_enabled = w->servers[DB2].replica_flag = false;
    world_enrol(w);
    world_write(&w->servers[DB1], 5);
    world_run(w, 100);
}

static int end(void **state)
{
    (void)state;
    return world_end_clean(w);
}

static void dies(uint8_t server)
{
    w->servers[server].alive = false;
    w->servers[server].down_at = w->now;
}

static uint8_t master(void)
{
    return world_cluster(w)->master;
}

static const struct fsm_plan *last_failover(void)
{
    const struct fsm_plan *last = NULL;
    for (unsigned i = 0; i < FSM_PLANS_MAX; i++) {
        const struct fsm_plan *p = &w->state->plans[i];
        if (p->kind == PLAN_FAILOVER && (last == NULL || p->token > last->token)) last = p;
    }
    return last;
}

static void assert_no_semi_sync(void)
{
    for (uint8_t i = 0; i < w->servers_n; i++) {
        assert_false(w->servers[i].source_enabled);
        assert_false(w->servers[i].replica_flag);
    }
}

static void test_gone_is_replaced(void **state)
{
    (void)state;
    async_world();
    assert_no_semi_sync();
    dies(DB1);
    world_run(w, 1000);
    assert_int_equal(master(), DB2);
    assert_false(w->servers[DB2].read_only);
    world_run(w, LONG_MS);
    assert_no_semi_sync();
    assert_int_equal(w->servers[DB3].source, DB2);
    assert_int_equal(w->servers[DB4].source, DB2);
    assert_int_equal(world_cluster(w)->servers[DB1].state, SERVER_QUARANTINED);
}

/* The plan keeps how far the old master was when it was seen last. */
static void test_possible_loss_is_kept(void **state)
{
    (void)state;
    async_world();
    w->servers[DB2].receiving = w->servers[DB3].receiving = w->servers[DB4].receiving = false;
    world_write(&w->servers[DB1], 7);
    world_run(w, 100);
    w->servers[DB2].receiving = w->servers[DB3].receiving = w->servers[DB4].receiving = true;
    dies(DB1);
    world_run(w, 1000);
    const struct fsm_plan *plan = last_failover();
    assert_int_equal(master(), DB2);
    assert_true(plan->found[DB1].set);
    assert_string_equal(plan->found[DB1].received, "0-1-112");
    assert_string_equal(plan->target, "0-1-105");
}

static void test_silent_is_not_replaced(void **state)
{
    (void)state;
    async_world();
    w->servers[DB1].frozen = true;
    w->servers[DB1].down_at = w->now;
    world_run(w, LONG_MS);
    assert_int_equal(master(), DB1);
    assert_null(last_failover());
    assert_non_null(strstr(w->update->why, "allow_unfenced"));
}

/* A frozen master gets SIGTERM and runs again: its port is closed, but its clients are still connected for a moment. */
static void test_frozen_and_stopped_ends_its_sessions_first(void **state)
{
    (void)state;
    async_world();
    w->servers[DB1].frozen = true;
    w->servers[DB1].down_at = w->now;
    world_run(w, 3000);
    w->servers[DB1].frozen = false;
    w->servers[DB1].frozen_ms = 3000;
    dies(DB1);
    world_run(w, 300);
    assert_true(w->servers[DB2].read_only);
    world_run(w, 3000);
    assert_int_equal(master(), DB2);
    assert_false(w->servers[DB2].read_only);
}

static void raise_version(void)
{
    static struct fsm_command c;
    c = (struct fsm_command){.kind = CMD_VERSION, .u.version = {1, 2}};
    assert_int_equal(world_propose(w, &c), FSM_OK);
}

/* As 'regent cluster apply' of a file with allow_unfenced: true. */
static enum fsm_code allow_unfenced(void)
{
    static struct fsm_command c;
    struct fsm_cluster_spec *spec = &c.u.cluster_set.spec;
    const struct fsm_cluster *now = world_cluster(w);
    c = (struct fsm_command){.kind = CMD_CLUSTER_SET};
    TEXT_COPY(spec->name, now->name);
    spec->flavour = now->flavour;
    spec->durability = now->durability;
    spec->probe_ms = now->probe_ms;
    spec->timeout_ms = now->timeout_ms;
    spec->allow_unfenced = true;
    spec->servers_n = now->servers_n;
    for (uint8_t i = 0; i < now->servers_n; i++) {
        TEXT_COPY(spec->servers[i].name, now->servers[i].name);
        TEXT_COPY(spec->servers[i].address, now->servers[i].address);
        spec->servers[i].role = now->servers[i].declared;
    }
    return world_propose(w, &c);
}

static void test_silent_is_replaced_unfenced(void **state)
{
    (void)state;
    async_world();
    raise_version();
    assert_int_equal(allow_unfenced(), FSM_OK);
    w->servers[DB1].frozen = true;
    w->servers[DB1].down_at = w->now;
    world_run(w, 5000);
    assert_int_equal(master(), DB2);
    assert_int_equal(last_failover()->fence, FENCE_UNFENCED);
    const struct fsm_cluster *c = world_cluster(w);
    assert_int_equal(c->reigns_n, 2);
    assert_true(c->reigns[1].loss_accepted);
    assert_int_equal(c->servers[DB3].state, SERVER_MEMBER);
    assert_int_equal(c->servers[DB4].state, SERVER_MEMBER);
    assert_non_null(strstr(PHRASE_SHOWN(c->servers[DB1].reason), "last seen at 0-1-105, and db2 opened at 0-1-105"));
    w->servers[DB1].frozen = false;
    world_run(w, 2000);
    assert_true(w->servers[DB1].read_only);
    assert_int_equal(c->reigns_n, 1);
}

/* A group with managers of the first release refuses the key, all managers alike. */
static void test_unfenced_needs_version_2(void **state)
{
    (void)state;
    async_world();
    assert_int_equal(allow_unfenced(), FSM_UNKNOWN);
    assert_false(world_cluster(w)->allow_unfenced);
    w->refused_n = 0;
}

static void test_possible_loss(void **state)
{
    struct plan_loss loss;
    (void)state;
    async_world();
    plan_possible_loss(world_cluster(w), w->view, &loss);
    assert_true(loss.is_possible);
    assert_int_equal(loss.transactions, 0);
    w->servers[DB2].receiving = w->servers[DB3].receiving = w->servers[DB4].receiving = false;
    world_write(&w->servers[DB1], 7);
    world_run(w, 100);
    plan_possible_loss(world_cluster(w), w->view, &loss);
    assert_int_equal(loss.server, DB2);
    assert_int_equal(loss.transactions, 7);
}

static void test_possible_loss_leaves_out_a_diverged_replica(void **state)
{
    struct plan_loss loss;
    (void)state;
    async_world();
    w->servers[DB2].receiving = w->servers[DB3].receiving = w->servers[DB4].receiving = false;
    world_write(&w->servers[DB1], 7);
    world_run(w, 100);
    const char *all = w->view->managers[w->view->self].servers[DB1].facts.binlog;
    for (int has_stopped = 0; has_stopped <= 1; has_stopped++) {
        for (uint8_t m = 0; m < WORLD_MANAGERS; m++) {
            struct view_channel *ch = &w->view->managers[m].servers[DB2].facts.channels[0];
            TEXT_FORMAT(ch->received, "0-%u-9999", world_cluster(w)->servers[DB4].server_id); /* A former master. */
            if (!has_stopped) continue;
            (void)TEXT_COPY(ch->received, all);
            ch->applier = false;
            ch->sql_errno = 1062;
        }
        plan_possible_loss(world_cluster(w), w->view, &loss);
        assert_int_equal(loss.server, DB3);
        assert_int_equal(loss.transactions, 7);
    }
}

/* Semi-sync that somebody switched on stays, until writes wait for it: they never do in an async cluster. */
static void test_semi_sync_of_others(void **state)
{
    (void)state;
    async_world();
    raise_version();
    w->servers[DB1].source_enabled = true;
    world_run(w, 3000);
    assert_true(w->servers[DB1].source_enabled);
    w->servers[DB1].is_busy = true;
    world_run(w, 3000);
    assert_false(w->servers[DB1].source_enabled);
}

/* Who has received most is promoted; when equal, the backup. */
static void test_most_received(void **state)
{
    (void)state;
    async_world();
    w->servers[DB2].receiving = w->servers[DB4].receiving = false;
    world_write(&w->servers[DB1], 3);
    world_run(w, 100);
    w->servers[DB2].receiving = w->servers[DB4].receiving = true;
    dies(DB1);
    world_run(w, 2000);
    assert_int_equal(master(), DB3);
    assert_int_equal(last_failover()->holder, FSM_SERVER_NONE);
    world_run(w, LONG_MS);
    assert_int_equal(w->servers[DB2].source, DB3);
}

/* Its process is started again while it is replaced: it is closed before the new master opens. */
static void test_back_while_replaced(void **state)
{
    (void)state;
    async_world();
    w->servers[DB2].slow_applier = true;
    dies(DB1);
    while (last_failover() == NULL || last_failover()->step < STEP_APPLY) world_tick(w);
    w->servers[DB1].alive = true;
    w->servers[DB1].started++;
    world_run(w, 100);
    w->servers[DB2].slow_applier = false;
    while (w->servers[DB2].read_only) world_tick(w);
    assert_true(w->servers[DB1].read_only);
    world_run(w, LONG_MS);
    assert_int_equal(master(), DB2);
}

/* It comes back open, long after: a plan closes it. */
static void test_back_open(void **state)
{
    (void)state;
    async_world();
    dies(DB1);
    world_run(w, LONG_MS);
    assert_int_equal(master(), DB2);
    w->servers[DB1].alive = true;
    w->servers[DB1].started++;
    assert_false(w->servers[DB1].read_only);
    world_run(w, 2000);
    assert_true(w->servers[DB1].read_only);
}

static void withdraw_proof(void)
{
    w->servers[DB1].source_enabled = false;
    w->servers[DB1].no_tx++;
    for (int i = 0; i < 1000 && fsm_reign_current(world_cluster(w))->lossless; i++) world_tick(w);
    assert_false(fsm_reign_current(world_cluster(w))->lossless);
}

/* What was acknowledged before its commits went by unacknowledged may be lost, too: only by the operator's word. */
static void test_unproven_prefer_lossless(void **state)
{
    (void)state;
    w = world_begin(4, DURABILITY_PREFER_LOSSLESS);
    withdraw_proof();
    dies(DB1);
    world_run(w, 3000);
    assert_int_equal(master(), DB1);
    assert_null(last_failover());
    world_cluster(w)->allow_unfenced = true;
    world_run(w, 3000);
    assert_int_equal(master(), DB2);
    assert_true(last_failover()->found[DB1].set);
}

static void test_unproven_prefer_lossless_is_silent(void **state)
{
    (void)state;
    w = world_begin(4, DURABILITY_PREFER_LOSSLESS);
    withdraw_proof();
    w->servers[DB1].frozen = true;
    w->servers[DB1].down_at = w->now;
    world_run(w, LONG_MS);
    assert_int_equal(master(), DB1);
}

static void test_unproven_lossless(void **state)
{
    (void)state;
    w = world_begin(4, DURABILITY_LOSSLESS);
    withdraw_proof();
    dies(DB1);
    world_run(w, LONG_MS);
    assert_int_equal(master(), DB1);
    assert_null(last_failover());
}

/* True when a failover begins for refusals by the master, of which the last was 'age_ms' ago. */
static bool is_replaced_for_refusals(int64_t age_ms)
{
    struct plan_input in;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    world_look(w);
    for (uint8_t m = 0; m < w->view->managers_n; m++) {
        struct view_observation *o = &w->view->managers[m].servers[master()];
        o->age_ms = age_ms;
        o->took_ms = 1;
        o->alive_age_ms = 2000;
    }
    world_input(w, &in, outcomes);
    plan_step(&in, w->update);
    assert_int_equal(w->update->diagnosis.row, DIAGNOSIS_GONE);
    return w->update->propose;
}

/* The candidate has restarted, and the verbs have reached it before any probe. */
static void open_beside_old_refusals(void)
{
    async_world();
    dies(DB1);
    for (int i = 0; i < 1000 && (master() == DB1 || world_cluster(w)->plan != 0); i++) world_tick(w);
    assert_int_equal(master(), DB2);
    world_run(w, 30);
    dies(DB2);
    w->servers[DB2].down_at -= 400;
    w->servers[DB3].heard_at = w->servers[DB4].heard_at = w->now - 2000;
}

static void test_refusals_before_the_opening_fence_nothing(void **state)
{
    (void)state;
    open_beside_old_refusals();
    assert_false(is_replaced_for_refusals(100));
    assert_true(is_replaced_for_refusals(5));
}

static void test_nor_do_they_under_a_leader_whose_clock_is_ahead(void **state)
{
    (void)state;
    open_beside_old_refusals();
    w->wall_jump_ms = 5000;
    world_lead(w, 1);
    assert_false(is_replaced_for_refusals(100));
    assert_true(is_replaced_for_refusals(5));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_teardown(name, end)
    const struct CMUnitTest tests[] = {
        TEST(test_gone_is_replaced),
        TEST(test_refusals_before_the_opening_fence_nothing),
        TEST(test_nor_do_they_under_a_leader_whose_clock_is_ahead),
        TEST(test_possible_loss_is_kept),
        TEST(test_silent_is_not_replaced),
        TEST(test_frozen_and_stopped_ends_its_sessions_first),
        TEST(test_silent_is_replaced_unfenced),
        TEST(test_unfenced_needs_version_2),
        TEST(test_possible_loss),
        TEST(test_possible_loss_leaves_out_a_diverged_replica),
        TEST(test_semi_sync_of_others),
        TEST(test_most_received),
        TEST(test_back_while_replaced),
        TEST(test_back_open),
        TEST(test_unproven_prefer_lossless),
        TEST(test_unproven_prefer_lossless_is_silent),
        TEST(test_unproven_lossless),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
