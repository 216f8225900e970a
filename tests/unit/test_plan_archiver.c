/* Which agent archives, and how far (plan/archiver.h); the branches that the state records (fsm/history.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fsm/history.h"
#include "fsm/internal.h"
#include "model/position.h"
#include "plan/archiver.h"
#include "plan_world.h"

enum { MASTER, ACKER, REPLICA, SERVERS_N };

static struct world *w;
static struct host_view hosts[SERVERS_N];
static struct host_archiver_order order;

#define FACTS(server) (&w->view->managers[w->view->self].servers[server].facts)
#define AGENT(server) (&hosts[server].report.archiver)

static int setup(void **state)
{
    (void)state;
    w = world_begin(SERVERS_N, DURABILITY_LOSSLESS);
    w->state->version = 3;
    w->state->version_since = w->state->index;
    (void)TEXT_COPY(world_cluster(w)->backup_store, "/store");
    world_cluster(w)->backup_keep_s = 3600;
    for (uint8_t i = 0; i < SERVERS_N; i++) {
        hosts[i] = (struct host_view){.is_connected = true, .report = {.version = "10.11-MariaDB"}};
        hosts[i].report.can_use_store = true;
    }
    for (unsigned i = 0; i < 300; i++) world_tick(w);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    return world_end_clean(w);
}

/* Also fills 'order'. */
static uint8_t chosen(void)
{
    struct plan_input in;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    uint8_t found = FSM_SERVER_NONE;
    world_input(w, &in, outcomes);
    for (uint8_t i = 0; i < SERVERS_N; i++) in.hosts[i] = &hosts[i];
    for (uint8_t i = 0; i < SERVERS_N; i++) {
        if (!archiver_order(&in, i, &order)) continue;
        assert_int_equal(found, FSM_SERVER_NONE);
        found = i;
    }
    return found;
}

static const char *limit(void)
{
    return chosen() != FSM_SERVER_NONE && order.has_limit ? order.limit : "none";
}

static void the_limit_is_what_the_ackers_have_received(void **state)
{
    struct fsm_reign *reign = &world_cluster(w)->reigns[0];
    (void)state;
    (void)TEXT_COPY(FACTS(MASTER)->binlog, "0-1-9009,7-5-30");
    (void)TEXT_COPY(FACTS(ACKER)->channels[0].received, "0-1-9005,7-5-30");
    (void)TEXT_COPY(FACTS(REPLICA)->executed, "0-1-9009,7-5-20");
    assert_string_equal(limit(), "0-1-9005,7-5-20");
    hosts[ACKER].is_connected = hosts[REPLICA].is_connected = false;
    assert_string_equal(limit(), "0-1-9005,7-5-30");
    assert_false(order.has_all);
    reign->ackers |= FSM_BIT(REPLICA);
    assert_string_equal(limit(), "0-1-9005,7-5-30");
    reign->k = 2;
    assert_string_equal(limit(), "0-1-9005,7-5-20");
    FACTS(ACKER)->channels[0].source_server_id = 99;
    assert_string_equal(limit(), "none");
    reign->k = 0;
    assert_string_equal(limit(), "0-1-9009,7-5-30");
    assert_true(order.has_all);
    world_cluster(w)->ring.absence = ABSENCE_DISCARDING;
    assert_string_equal(limit(), "none");
    assert_int_equal(order.keep_s, 0);
    world_cluster(w)->ring.absence = fsm_absence_none;
    world_cluster(w)->fork.stage = FORK_UNCHECKED;
    assert_string_equal(limit(), "none");
}

static void a_replica_that_keeps_up_is_chosen(void **state)
{
    (void)state;
    assert_int_equal(chosen(), REPLICA);
    AGENT(ACKER)->runs = true;
    FACTS(ACKER)->channels[0].lag_ms = 3000;
    assert_int_equal(chosen(), ACKER);
    FACTS(ACKER)->channels[0].lag_ms = 4000;
    assert_int_equal(chosen(), REPLICA);
    *AGENT(MASTER) = (struct host_archiver){.runs = true, .running_ms = 299000};
    assert_int_equal(chosen(), MASTER);
    AGENT(MASTER)->running_ms = 300000;
    assert_int_equal(chosen(), REPLICA);
    AGENT(MASTER)->runs = false;
    FACTS(REPLICA)->channels[0].sql_errno = POSITION_PRIOR_FAILED;
    assert_int_equal(chosen(), REPLICA);
    FACTS(REPLICA)->has_passed_own = true; /* Its workers have skipped a transaction. */
    assert_int_equal(chosen(), MASTER);
    FACTS(REPLICA)->channels[0].sql_errno = 0;
    (void)TEXT_COPY(FACTS(REPLICA)->binlog, "0-3-9000"); /* Errant. */
    assert_int_equal(chosen(), MASTER);
    AGENT(MASTER)->is_failing = true;
    assert_int_equal(chosen(), ACKER);
    hosts[ACKER].report.can_use_store = false;
    assert_int_equal(chosen(), MASTER);
    w->view->managers[w->view->self].servers[REPLICA].outcome = VIEW_NONE;
    assert_int_equal(chosen(), FSM_SERVER_NONE);
    world_look(w);
    w->led_at = w->now;
    assert_int_equal(chosen(), FSM_SERVER_NONE);
}

static void a_gap_needs_all_members_to_lack_the_same(void **state)
{
    (void)state;
    *AGENT(REPLICA) = (struct host_archiver){.is_failing = true, .lacks = 5, .failing_ms = 3000};
    assert_int_equal(chosen(), ACKER);
    *AGENT(ACKER) = (struct host_archiver){.is_failing = true, .lacks = 6, .failing_ms = 2000};
    assert_int_equal(chosen(), MASTER);
    *AGENT(MASTER) = (struct host_archiver){.runs = true, .is_failing = true, .lacks = 6, .failing_ms = 1000};
    assert_int_equal(chosen(), REPLICA);
    assert_int_equal(order.gap_after, 0);
    AGENT(REPLICA)->lacks = 0; /* The store was down then. */
    assert_int_equal(chosen(), REPLICA);
    AGENT(REPLICA)->failing_ms = 500;
    assert_int_equal(chosen(), MASTER);
    assert_int_equal(order.gap_after, 0);
    AGENT(REPLICA)->lacks = 6;
    assert_int_equal(chosen(), MASTER);
    assert_int_equal(order.gap_after, 6);
    hosts[REPLICA].is_connected = false;
    assert_int_equal(chosen(), MASTER);
    assert_int_equal(order.gap_after, 0);
    AGENT(MASTER)->failing_ms = AGENT(ACKER)->failing_ms = 30000;
    assert_int_equal(chosen(), MASTER);
    assert_int_equal(order.gap_after, 6);
}

static const char *kept_since(uint64_t branches_n)
{
    for (uint8_t i = 0; i < SERVERS_N; i++) AGENT(i)->branches_n = branches_n;
    return chosen() != FSM_SERVER_NONE && order.has_kept ? order.kept : "unknown";
}

static void a_failover_is_a_branch(void **state)
{
    struct fsm_cluster *c = world_cluster(w);
    char last[FSM_GTID_SIZE];
    (void)state;
    (void)TEXT_COPY(last, limit());
    w->servers[MASTER].alive = false;
    w->servers[MASTER].down_at = w->now;
    for (unsigned i = 0; i < 500; i++) {
        world_tick(w);
        if (c->plan != 0 && c->master == MASTER) assert_string_equal(limit(), "none");
    }
    assert_int_equal(c->history.branches_n, 1);
    assert_string_equal(kept_since(0), last);
    const char *const later[] = {"0-2-9000,7-5-30", "0-3-9100,7-5-20", "0-1-9200,7-5-40", "0-2-9300,7-5-50"};
    for (size_t i = 0; i < ARRAY_LEN(later); i++)
        fsm_history_branch(&(struct fsm_apply){.state = w->state}, c, later[i]);
    assert_string_equal(kept_since(4), later[3]);
    assert_string_equal(kept_since(1), "0-2-9000,7-5-20");
    assert_string_equal(kept_since(0), "unknown");
    assert_string_equal(kept_since(6), "unknown");
    fsm_history_branch(&(struct fsm_apply){.state = w->state}, c, NULL);
    assert_string_equal(kept_since(5), "unknown");
}

static void nothing_expires_under_a_restore(void **state)
{
    (void)state;
    assert_int_equal(chosen(), REPLICA);
    assert_int_equal(order.keep_s, 3600);
    world_cluster(w)->servers[ACKER].job = (struct fsm_job){.kind = JOB_BESIDE, .state = PLAN_STATE_RUNNING};
    assert_int_equal(chosen(), REPLICA);
    assert_int_equal(order.keep_s, 0);
}

static void an_upgraded_cluster_gets_its_id_with_its_store(void **state)
{
    static struct fsm_command command = {.kind = CMD_CLUSTER_SET};
    struct fsm_cluster_spec *spec = &command.u.cluster_set.spec;
    struct fsm_cluster *c = world_cluster(w);
    (void)state;
    fsm_settings_get(c, spec);
    (void)TEXT_COPY(spec->name, c->name);
    spec->servers_n = SERVERS_N;
    for (uint8_t i = 0; i < SERVERS_N; i++) {
        (void)TEXT_COPY(spec->servers[i].name, c->servers[i].name);
        (void)TEXT_COPY(spec->servers[i].address, c->servers[i].address);
        spec->servers[i].role = c->servers[i].role;
    }
    c->history.id = 0;
    for (unsigned i = 0; i < 2; i++) { /* A later change keeps it. */
        command.time.us = w->now * 1000 + i;
        spec->backup_keep_s++;
        assert_int_equal(world_propose(w, &command), FSM_OK);
        assert_int_equal(c->history.id, w->now * 1000);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(the_limit_is_what_the_ackers_have_received),
        TEST(a_replica_that_keeps_up_is_chosen),
        TEST(a_gap_needs_all_members_to_lack_the_same),
        TEST(a_failover_is_a_branch),
        TEST(nothing_expires_under_a_restore),
        TEST(an_upgraded_cluster_gets_its_id_with_its_store),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
