/* A master that never pauses, and probes that stay in step: no two readings show the same position (view_trail). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "plan/due/protect.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/rules/ahead.h"
#include "plan/rules/proof.h"
#include "plan_world.h"

enum { DB1 = 0, DB2 = 1, DB3 = 2, PERIOD_MS = 300 };

static struct world *w;
static struct plan_input in;
static struct verb_outcome outcomes[FSM_SERVERS_MAX];
static struct work x;

static int enrolled(void **state)
{
    (void)state;
    w = world_new(NULL);
    world_declare(w, 3, DURABILITY_LOSSLESS);
    world_enrol(w);
    world_run(w, 5000);
    world_input(w, &in, outcomes);
    x = (struct work){.in = &in, .cluster = world_cluster(w), .update = w->update};
    return w->broken[0] == '\0' ? 0 : -1;
}

static int teardown(void **state)
{
    (void)state;
    world_free(w);
    return 0;
}

static struct view_observation *own(uint8_t server)
{
    return &w->view->managers[w->view->self].servers[server];
}

/* The master writes 1000 transactions from probe to probe, and each finds db2 'lead' transactions ahead of it. */
static void read_in_step(int lead)
{
    world_look(w);
    for (uint8_t i = DB1; i <= DB2; i++) {
        struct view_trail *trail = &w->view->trails[i];
        *trail = (struct view_trail){.steady_ms = 60000, .n = VIEW_EARLIER_MAX};
        for (int n = 0; n < VIEW_EARLIER_MAX; n++) {
            struct view_earlier *e = &trail->earlier[n];
            *e = (struct view_earlier){.age_ms = 3 + (n + 1) * PERIOD_MS, .asked_ms = 5 + (n + 1) * PERIOD_MS};
            world_position(e->binlog, (uint64_t)(8000 - 1000 * n));
            world_position(e->received, (uint64_t)(8000 - 1000 * n + lead));
        }
    }
    for (uint8_t m = 0; m < WORLD_MANAGERS; m++) {
        struct view_observation *seen = w->view->managers[m].servers;
        seen[DB1].age_ms = seen[DB2].age_ms = 3;
        world_position(seen[DB1].facts.binlog, 9000);
        world_position(seen[DB2].facts.channels[0].received, (uint64_t)(9000 + lead));
    }
}

static void test_earlier_probes_prove_the_reign(void **state)
{
    (void)state;
    struct proof proof;
    for (int lead = -5; lead <= 5; lead += 10) {
        read_in_step(lead);
        assert_true(proof_find(&x, DB1, FSM_BIT(DB2), 0, &proof));
        assert_string_equal(proof.since, "0-1-7000");
        assert_int_equal(proof.started_s[DB1], own(DB1)->facts.started_s);
        assert_int_equal(proof.started_s[DB2], own(DB2)->facts.started_s);
    }
}

static void test_each_condition_of_that_proof_is_needed(void **state)
{
    (void)state;
    struct view_trail *master = &w->view->trails[DB1], *acker = &w->view->trails[DB2];
    struct proof proof;
    for (unsigned i = 0; i < 10; i++) {
        read_in_step(-5);
        if (i == 0) master->n = 1;
        if (i == 1) master->earlier[1].no_tx++;
        if (i == 2) master->earlier[1].age_ms = 2 * evidence_fresh_ms(x.cluster) + 1;
        if (i == 3) master->earlier[1].asked_ms = work_ended_ms(&x); /* From before the last plan. */
        if (i == 4) world_position(acker->earlier[0].received, 6999);
        if (i == 5) world_position(acker->earlier[0].received, 9001); /* Ahead of the master. */
        if (i == 6) acker->steady_ms = master->earlier[1].asked_ms - 1;
        if (i == 7) acker->earlier[0].asked_ms = master->earlier[1].age_ms; /* Not after the master. */
        if (i == 8) acker->earlier[0].age_ms = 4;                           /* Not before the master. */
        if (i == 9) own(DB2)->facts.channels[0].io = VIEW_IO_CONNECTING;
        if (proof_find(&x, DB1, FSM_BIT(DB2), 0, &proof)) fail_msg("case %u", i);
    }
}

static void test_an_acker_catches_up(void **state)
{
    (void)state;
    read_in_step(-5);
    assert_true(proof_has_caught_up(&x, DB1, FSM_BIT(DB2), 2 * PERIOD_MS));
    assert_false(proof_has_caught_up(&x, DB1, FSM_BIT(DB2), PERIOD_MS)); /* That probe is from before the event. */
    read_in_step(-1001);
    assert_false(proof_has_caught_up(&x, DB1, FSM_BIT(DB2), INT64_MAX));
}

static void test_a_replica_is_current(void **state)
{
    (void)state;
    read_in_step(-5);
    assert_true(repair_has_received(&x, DB2, INT64_MAX));
    assert_false(repair_has_received(&x, DB2, PERIOD_MS));
    read_in_step(-1001);
    assert_false(repair_has_received(&x, DB2, INT64_MAX));
}

static void test_a_replica_that_lags_may_acknowledge(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 5; i++) {
        read_in_step(i == 1 ? -1001 : -5);
        struct view_facts *f = &own(DB2)->facts;
        f->channels[0].lag_ms = 60000;
        f->channels[0].applier = i != 2;
        f->channels[0].delay_s = i == 3 ? 60 : 0;
        f->held_up_ms = i == 4 ? 3000 : 0;
        if (protect_is_ready(&x, DB2) != (i == 0)) fail_msg("case %u", i);
    }
}

static void test_one_that_lags_is_the_last_choice(void **state)
{
    (void)state;
    struct fsm_cluster *cluster = (struct fsm_cluster *)x.cluster;
    ((struct fsm_state *)in.state)->version = 2; /* The first with plans PROTECT. */
    cluster->reigns[cluster->reigns_n - 1].k = 0;
    for (unsigned lagging_n = 0; lagging_n <= 2; lagging_n++) {
        world_look(w);
        own(DB2)->facts.channels[0].lag_ms = lagging_n >= 1 ? 60000 : 0;
        own(DB3)->facts.channels[0].lag_ms = lagging_n >= 2 ? 60000 : 0;
        assert_true(protect_begin(&x));
        assert_int_equal(x.update->command.u.plan_begin.acker, lagging_n == 1 ? DB3 : DB2);
        x.update->propose = false;
    }
}

/* `regent server trust` and the return of a rebuilt server wait for that. */
static void test_a_replica_that_is_read_later_is_not_ahead(void **state)
{
    (void)state;
    read_in_step(5);
    assert_false(ahead_seems(&x, DB2));
    own(DB2)->age_ms = 10; /* It was read first. */
    assert_true(ahead_of_master(&x, DB2));
    read_in_step(1001);
    assert_true(ahead_seems(&x, DB2));
}

/* db3 has restarted, and has more than the master had at its last reading. */
static void test_an_old_reading_of_the_master_condemns_no_replica(void **state)
{
    (void)state;
    char said[FSM_TEXT_SIZE];
    world_restart_and_forget(&w->servers[DB3]);
    for (int is_master_newer = 0; is_master_newer <= 1; is_master_newer++) {
        struct text t = TEXT_ON(said);
        world_look(w);
        world_position(own(DB1)->facts.binlog, 9000);
        world_position(own(DB3)->facts.executed, 9005);
        world_position(own(DB3)->facts.binlog, 9005);
        own(DB3)->facts.stopped_ms = is_master_newer ? 1000 : 0;
        assert_int_equal(follow_is_hopeless(&x, DB3), is_master_newer);
        (void)plan_report_stopped(in.state, in.cluster, w->view, DB3, &t);
        assert_int_equal(strstr(said, "rebuild it") != NULL, is_master_newer);
    }
    own(DB1)->outcome = VIEW_REFUSED;
    assert_false(follow_is_hopeless(&x, DB3));
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, enrolled, teardown)
    const struct CMUnitTest tests[] = {
        T(test_earlier_probes_prove_the_reign),
        T(test_each_condition_of_that_proof_is_needed),
        T(test_an_acker_catches_up),
        T(test_a_replica_is_current),
        T(test_a_replica_that_lags_may_acknowledge),
        T(test_one_that_lags_is_the_last_choice),
        T(test_a_replica_that_is_read_later_is_not_ahead),
        T(test_an_old_reading_of_the_master_condemns_no_replica),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
