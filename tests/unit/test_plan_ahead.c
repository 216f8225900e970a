/* Replicas that are ahead of a master whose binary log was reset (plan/rules/ahead.c). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "model/position.h"
#include "plan/evidence.h"
#include "plan/rules/ahead.h"
#include "plan/rules/proof.h"
#include "plan_world.h"

enum { DB1 = 0, DB2 = 1 };

static struct world *w;

static int enrolled(void **state)
{
    (void)state;
    w = world_new(NULL);
    world_declare(w, 3, DURABILITY_LOSSLESS);
    world_enrol(w);
    world_look(w);
    return w->broken[0] == '\0' ? 0 : -1;
}

static int teardown(void **state)
{
    (void)state;
    world_free(w);
    return 0;
}

/* All managers: the master's log ends at 'logged'; db2 has received up to 'received', 'age_ms' before the master was
 * asked. */
static void read_positions(const char *logged, const char *received, int64_t age_ms)
{
    for (unsigned m = 0; m < w->view->managers_n; m++) {
        struct view_observation *master = &w->view->managers[m].servers[DB1];
        struct view_observation *replica = &w->view->managers[m].servers[DB2];
        (void)TEXT_COPY(master->facts.binlog, logged);
        (void)TEXT_COPY(replica->facts.channels[0].received, received);
        master->age_ms = 50;
        master->took_ms = 5;
        replica->age_ms = evidence_asked_ms(master) + age_ms;
    }
}

static const struct plan_update *step_once(void)
{
    struct plan_input in;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    world_input(w, &in, outcomes);
    plan_step(&in, w->update);
    return w->update;
}

static void test_a_replica_ahead_of_a_reset_log_is_quarantined(void **state)
{
    (void)state;
    read_positions("0-1-13", "0-1-1519", 1);
    const struct plan_update *u = step_once();
    assert_true(u->propose);
    const struct fsm_cmd_server_state *c = &u->command.u.server_state;
    assert_int_equal(u->command.kind, CMD_SERVER_STATE);
    assert_string_equal(c->server, world_name(w, DB2));
    assert_int_equal(c->state, SERVER_QUARANTINED);
    assert_non_null(strstr(PHRASE_SHOWN(c->reason), "RESET MASTER"));
}

static void test_a_reset_log_is_noticed_before_the_next_write(void **state)
{
    (void)state;
    read_positions("", "0-1-1519", 1);
    const struct plan_update *u = step_once();
    assert_true(u->propose);
    assert_int_equal(u->command.u.server_state.state, SERVER_QUARANTINED);
}

/* The replica was read after the master, which has committed meanwhile. */
static void test_a_younger_reading_of_a_replica_is_no_proof(void **state)
{
    (void)state;
    read_positions("0-1-1510", "0-1-1519", 0);
    if (step_once()->propose) fail_msg("%s", w->update->why);
}

/* Both are probed at the same moments, so no reading of the master follows the last one of the replica. */
static void test_a_position_that_was_read_before_is_proof(void **state)
{
    (void)state;
    static const struct { const char *executed; int64_t before_ms; bool is_ahead; } cases[] = {
        {"0-1-1519", 1, true}, {"0-1-1519", 0, false}, {"0-1-1510", 1000, false},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct view_observation *own = w->view->managers[w->view->self].servers;
        read_positions("0-1-1510", "0-1-1519", -5);
        (void)TEXT_COPY(own[DB2].facts.executed, cases[i].executed);
        own[DB2].facts.unmoved_ms = evidence_asked_ms(&own[DB1]) + cases[i].before_ms;
        const struct plan_update *u = step_once();
        bool is_quarantined = u->propose && u->command.kind == CMD_SERVER_STATE;
        if (is_quarantined != cases[i].is_ahead) fail_msg("case %zu: %s", i, u->why);
    }
}

/* It has everything and much more by number, and yet its acknowledgements are worth nothing. */
static void test_its_acknowledgements_prove_nothing(void **state)
{
    (void)state;
    struct plan_input in;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    struct proof proof;
    world_input(w, &in, outcomes);
    struct work work = {.in = &in, .cluster = world_cluster(w), .update = w->update};
    assert_true(proof_find(&work, DB1, FSM_BIT(DB2), 0, &proof));
    for (unsigned m = 0; m < w->view->managers_n; m++) {
        (void)TEXT_COPY(w->view->managers[m].servers[DB2].facts.channels[0].received, "0-1-99999");
    }
    assert_false(proof_find(&work, DB1, FSM_BIT(DB2), 0, &proof));
}

static void test_only_the_masters_own_transactions_count(void **state)
{
    (void)state;
    assert_true(position_is_ahead(FLAVOUR_MARIADB, "0-1-9,1-1-4", "0-1-9,1-1-3", 1));
    assert_false(position_is_ahead(FLAVOUR_MARIADB, "0-1-9", "0-1-9", 1));
    assert_false(position_is_ahead(FLAVOUR_MARIADB, "0-3-9", "0-1-8", 1)); /* Written on a replica. */
    assert_false(position_is_ahead(FLAVOUR_MARIADB, "0-1-9,1-1-4", "0-1-9", 1)); /* From before it was rebuilt. */
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, enrolled, teardown)
    const struct CMUnitTest tests[] = {
        T(test_a_replica_ahead_of_a_reset_log_is_quarantined),
        T(test_a_reset_log_is_noticed_before_the_next_write),
        T(test_a_younger_reading_of_a_replica_is_no_proof),
        T(test_a_position_that_was_read_before_is_proof),
        T(test_its_acknowledgements_prove_nothing),
        T(test_only_the_masters_own_transactions_count),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
