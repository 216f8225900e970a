/* Replicas with transactions that another cluster has lost (plan/rules/ring_tail.c). "shop" of handmade.h reads "far",
 * whose failover has replaced server 21 by 22 at 1-21-90. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "plan/rules/ring.h"
#include "tests/unit/handmade.h"

enum { DB1 = 0, DB2 = 1, DB3 = 2, DB4 = 3, SHOP = 0, FAR = 1 };

static struct handmade *h;
static struct plan_input in;
static struct work w;
static unsigned plans_n;

static struct fsm_plan *add_plan(uint8_t cluster, enum fsm_plan_kind kind, uint8_t from, uint8_t to)
{
    struct fsm_plan *p = &h->state.plans[plans_n++];
    *p = (struct fsm_plan){.token = 10 + plans_n, .kind = kind, .state = PLAN_STATE_FINISHED, .step = STEP_DONE,
                           .cluster = cluster, .from = from, .to = to, .epoch = 2, .fence = FENCE_F1_ACKS_REVOKED};
    return p;
}

/* db4 was the master before db1. */
static struct fsm_plan *add_own_failover(void)
{
    struct fsm_plan *p = add_plan(SHOP, PLAN_FAILOVER, DB4, DB1);
    TEXT_COPY(p->target, "0-14-1000,1-21-90");
    return p;
}

static void has(uint8_t server, const char *executed, const char *received)
{
    HANDMADE_FACTS(h, server, TEXT_COPY(f->binlog, executed); TEXT_COPY(f->executed, executed);
                   TEXT_COPY(f->channels[0].received, received));
}

static void read_ms_ago(uint8_t server, int64_t age_ms)
{
    for (uint8_t m = 0; m < 3; m++) h->view.managers[m].servers[server].age_ms = age_ms;
}

static int setup(void **state)
{
    (void)state;
    h = handmade_new();
    struct fsm_cluster *shop = &h->state.clusters[SHOP], *far = &h->state.clusters[FAR];
    shop->epoch = shop->reigns[0].epoch = 2;
    *far = *shop;
    TEXT_COPY(far->name, "far");
    far->master = 1;
    for (uint8_t i = 0; i < 4; i++) far->servers[i].server_id = 21u + i;
    shop->channels_n = 1;
    TEXT_COPY(shop->channels[0].spec.from, "far");
    fsm_graph_update(&h->state);
    plans_n = 0;
    TEXT_COPY(add_plan(FAR, PLAN_FAILOVER, 0, 1)->target, "1-21-90");
    for (uint8_t i = 0; i < 4; i++) {
        has(i, "0-11-1234,1-22-500", "0-11-1234,1-22-500");
        HANDMADE_FACTS(h, i, TEXT_COPY(f->reigns, "2,1"));
        read_ms_ago(i, i == DB1 ? 10 : 200);
    }
    in = (struct plan_input){.state = &h->state, .view = &h->view};
    w = (struct work){.in = &in, .cluster = shop};
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    free(h);
    return 0;
}

/* A binary log that is replayed on the master of "far" may keep the id of the former one. */
static void only_a_replica_that_missed_a_failover_has_more_than_its_master(void **state)
{
    (void)state;
    has(DB3, "0-11-1234,1-21-499", "0-11-1234,1-21-499");
    has(DB4, "0-11-1234,1-21-499", "0-11-1234,1-21-499");
    assert_false(ring_replica_has_lost_tail(&w, DB3));
    add_plan(SHOP, PLAN_SWITCHOVER, DB2, DB4);
    assert_false(ring_replica_has_lost_tail(&w, DB3));

    struct fsm_plan *failover = add_own_failover();
    assert_true(ring_replica_has_lost_tail(&w, DB3));
    failover->found[DB3] = failover->found[DB4] = (struct fsm_finding){.set = true, .received = "0-14-1000,1-21-91"};
    assert_true(ring_replica_has_lost_tail(&w, DB3));
    failover->found[DB3] = failover->found[DB4] = (struct fsm_finding){.set = true, .received = "0-14-1000,1-21-90"};
    assert_false(ring_replica_has_lost_tail(&w, DB3));
    failover->step = STEP_PROMOTE; /* Its candidate may have fetched more. */
    assert_true(ring_replica_has_lost_tail(&w, DB3));
    failover->step = STEP_DONE;

    assert_true(ring_replica_has_lost_tail(&w, DB4));
    struct fsm_plan *rejoin = add_plan(SHOP, PLAN_REJOIN, DB4, DB1);
    assert_false(ring_replica_has_lost_tail(&w, DB4));
    rejoin->state = PLAN_STATE_FAILED;
    assert_true(ring_replica_has_lost_tail(&w, DB4));
}

static void a_relay_log_is_not_compared_with_an_earlier_reading_of_its_source(void **state)
{
    (void)state;
    add_own_failover();
    has(DB1, "0-11-1234,1-21-90", "");
    has(DB3, "0-14-900,1-21-80", "0-11-1234,1-21-95"); /* It is delayed. */
    HANDMADE_FACTS(h, DB3, f->unmoved_ms = 60000; TEXT_COPY(f->reigns, "1"));
    assert_true(ring_replica_has_lost_tail(&w, DB3));
    read_ms_ago(DB1, 400);
    assert_false(ring_replica_has_lost_tail(&w, DB3));
    handmade_fails(h, DB1, VIEW_REFUSED);
    assert_false(ring_replica_has_lost_tail(&w, DB3));
    HANDMADE_FACTS(h, DB3, f->channels[0].source_server_id = 14; f->channels[0].source_port = 3314);
    assert_true(ring_replica_has_lost_tail(&w, DB3));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(only_a_replica_that_missed_a_failover_has_more_than_its_master),
        TEST(a_relay_log_is_not_compared_with_an_earlier_reading_of_its_source),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
