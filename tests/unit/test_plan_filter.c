/* Servers that leave data out (plan/rules/filter.c): who acknowledges at enrolment, and their quarantine after it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "plan/rules/filter.h"
#include "plan/rules/proof.h"
#include "plan_world.h"

enum { DB1 = 0, DB2 = 1, DB3 = 2, DB4 = 3 };

static struct world *w;

static int declared(void **state)
{
    (void)state;
    w = world_new(NULL);
    world_declare(w, 4, DURABILITY_LOSSLESS);
    world_look(w);
    return w->broken[0] == '\0' ? 0 : -1;
}

static int enrolled(void **state)
{
    (void)state;
    w = world_new(NULL);
    world_declare(w, 4, DURABILITY_LOSSLESS);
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

static void filter(uint8_t server)
{
    for (unsigned m = 0; m < w->view->managers_n; m++) {
        struct view_channel *ch = &w->view->managers[m].servers[server].facts.channels[0];
        (void)TEXT_COPY(ch->filters, "replicate_do_db=shop");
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

static void test_another_replica_acknowledges_at_enrolment(void **state)
{
    (void)state;
    filter(DB2);
    const struct plan_update *u = step_once();
    assert_true(u->propose);
    assert_int_equal(u->command.u.plan_begin.acker, DB3);

    filter(DB3);
    filter(DB4);
    assert_false(step_once()->propose);
    assert_non_null(strstr(w->update->why, "leaves data out"));
}

static void test_a_member_is_quarantined(void **state)
{
    (void)state;
    assert_false(step_once()->propose);
    filter(DB2);
    const struct plan_update *u = step_once();
    assert_true(u->propose);
    const struct fsm_cmd_server_state *c = &u->command.u.server_state;
    assert_int_equal(u->command.kind, CMD_SERVER_STATE);
    assert_string_equal(c->server, world_name(w, DB2));
    assert_int_equal(c->state, SERVER_QUARANTINED);
    assert_non_null(strstr(PHRASE_SHOWN(c->reason), "replicate_do_db=shop"));

    /* It is the acker: while it is the only one, the reign is not proven again. */
    world_cluster(w)->servers[DB2].state = SERVER_QUARANTINED;
    struct plan_input in;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    struct proof proof;
    world_input(w, &in, outcomes);
    struct work work = {.in = &in, .cluster = world_cluster(w), .update = w->update};
    assert_false(proof_find(&work, DB1, FSM_BIT(DB2), 0, &proof));
}

/* Neither what a channel from elsewhere leaves out, nor what the master would leave out as a replica. */
static void test_other_data_does_not_count(void **state)
{
    (void)state;
    char buffer[VIEW_FILTERS_SIZE];
    struct text t = TEXT_ON(buffer);
    struct view_facts f = w->view->managers[w->view->self].servers[DB3].facts;
    f.channels[1] = f.channels[0];
    f.channels[1].source_server_id = 99;
    f.channels_n = 2;
    (void)TEXT_COPY(f.channels[1].filters, "replicate_do_db=archive");
    assert_false(filter_list(world_cluster(w), DB3, &f, &t));
    (void)TEXT_COPY(f.filters, "slave_skip_errors=1062");
    assert_true(filter_list(world_cluster(w), DB3, &f, &t));
    assert_string_equal(buffer, "slave_skip_errors=1062");
    assert_false(filter_list(world_cluster(w), DB1, &f, &t));
}

static bool is_trusted(uint8_t server, char why[FSM_TEXT_SIZE])
{
    struct plan_input in;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    struct text t = {.base = why, .size = FSM_TEXT_SIZE};
    why[0] = '\0';
    world_input(w, &in, outcomes);
    return plan_operator_trust(&in, server, &t);
}

/* db3 was master of epoch 12, and came back from a copy that is older: the row of that reign is among what it skips. */
static void test_a_server_without_its_own_reign_is_not_trusted(void **state)
{
    char why[FSM_TEXT_SIZE];
    (void)state;
    world_cluster(w)->servers[DB3].state = SERVER_QUARANTINED;
    w->state->plans[9] = (struct fsm_plan){.token = 900, .kind = PLAN_FAILOVER, .state = PLAN_STATE_FINISHED,
                                           .to = DB3, .epoch = 12};
    for (unsigned m = 0; m < w->view->managers_n; m++) {
        (void)TEXT_COPY(w->view->managers[m].servers[DB1].facts.reigns, "13,12,2");
        (void)TEXT_COPY(w->view->managers[m].servers[DB3].facts.reigns, "13,112,2");
    }
    assert_false(is_trusted(DB3, why));
    assert_non_null(strstr(why, "lacks transactions that it wrote as master"));
    for (unsigned m = 0; m < w->view->managers_n; m++) {
        (void)TEXT_COPY(w->view->managers[m].servers[DB3].facts.reigns, "12,2");
    }
    if (!is_trusted(DB3, why)) fail_msg("%s", why);
}

/* A new copy of MySQL shows no reign rows. db3 was master of epoch 12, and db1 began where its transaction 5 ends. */
static void test_a_new_copy_of_mysql_is_judged_by_its_gtids(void **state)
{
#define OF_DB3 "3e11fa47-71ca-11e1-9e33-c80aa9429562"
    char why[FSM_TEXT_SIZE];
    (void)state;
    world_cluster(w)->flavour = FLAVOUR_MYSQL;
    world_cluster(w)->servers[DB3].state = SERVER_QUARANTINED;
    w->state->plans[9] = (struct fsm_plan){.token = 900, .kind = PLAN_FAILOVER, .to = DB3, .epoch = 12};
    w->state->plans[10] = (struct fsm_plan){.token = 910, .kind = PLAN_SWITCHOVER, .target = OF_DB3 ":1-5"};
    for (unsigned is_whole = 0; is_whole <= 1; is_whole++) {
        for (unsigned m = 0; m < w->view->managers_n; m++) {
            struct view_facts *master = &w->view->managers[m].servers[DB1].facts;
            struct view_facts *copy = &w->view->managers[m].servers[DB3].facts;
            (void)TEXT_COPY(master->reigns, "13,12,2");
            (void)TEXT_COPY(master->binlog, OF_DB3 ":1-5");
            (void)TEXT_COPY(master->executed, master->binlog);
            (void)TEXT_COPY(copy->executed, is_whole ? OF_DB3 ":1-5" : OF_DB3 ":1-4");
            (void)TEXT_COPY(copy->binlog, copy->executed);
            (void)TEXT_COPY(copy->channels[0].received, copy->executed);
            copy->reigns[0] = copy->identity[0] = '\0';
        }
        if (is_trusted(DB3, why) != is_whole) fail_msg("%u: %s", is_whole, why);
        assert_true(is_whole || strstr(why, "lacks transactions that it wrote as master") != NULL);
    }
}

int main(void)
{
#define T(setup, name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(declared, test_another_replica_acknowledges_at_enrolment),
        T(enrolled, test_a_member_is_quarantined),
        T(enrolled, test_other_data_does_not_count),
        T(enrolled, test_a_server_without_its_own_reign_is_not_trusted),
        T(enrolled, test_a_new_copy_of_mysql_is_judged_by_its_gtids),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
