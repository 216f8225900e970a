/* What hooks may do after a move (manager/hooks/yield.h), and which coordinates they get. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fsm/version.h"
#include "manager/hooks/yield.h"
#include "plan/failover/failover.h"
#include "tests/unit/plan_world.h"

enum { DB1 = 0, DB2 = 1 };

static struct world *w;
static struct fsm_cluster *c;
static struct fsm_plan *failover;

static enum yield judge(void)
{
    return yield_judge(w->state, c, w->view);
}

static int replace_master(void **state)
{
    (void)state;
    w = world_new(NULL);
    world_declare(w, 4, DURABILITY_LOSSLESS);
    world_enrol(w);
    c = world_cluster(w);
    world_run(w, 100);
    w->servers[DB1].frozen = true;
    w->servers[DB1].down_at = w->now;
    world_run(w, 13000);
    assert_int_equal(c->master, DB2);
    for (failover = w->state->plans; failover->kind != PLAN_FAILOVER;) failover++;
    return 0;
}

static int end(void **state)
{
    (void)state;
    return world_end_clean(w);
}

/* Checks with one member changed. */
#define WITH(member, value, check)                                                                                     \
    do {                                                                                                               \
        typeof(member) before = (member);                                                                              \
        (member) = (value);                                                                                            \
        check;                                                                                                         \
        (member) = before;                                                                                             \
    } while (0)

/* The acker of an undone switchover may stay away for days, and its reign stays listed for as long. */
static void a_hook_does_not_wait_for_a_reign_that_never_began(void **state)
{
    (void)state;
    c->reigns[c->reigns_n++] = (struct fsm_reign){.epoch = c->epoch + 1, .master = DB1};
    assert_int_equal(judge(), YIELD_FOR_NOW);
    c->reigns[c->reigns_n - 1].is_prepared = true;
    assert_int_equal(judge(), YIELD_NOT);
    c->reigns_n--;
}

static void a_hook_waits_for_a_settled_master(void **state)
{
    (void)state;
    assert_int_equal(yield_judge(w->state, NULL, NULL), YIELD_FOR_GOOD);
    WITH(c->epoch_used, 9, assert_int_equal(judge(), YIELD_NOT)); /* A failover was called off. */
    for (uint8_t m = 0; m < WORLD_MANAGERS; m++) w->view->managers[m].servers[DB2].facts.read_only = true;
    assert_int_equal(judge(), YIELD_NOT); /* Its own script may have done that. */
    WITH(c->epoch_used, 9, assert_int_equal(judge(), YIELD_FOR_NOW));
    WITH(c->reigns[0].started_s[DB2], 77, assert_int_equal(judge(), YIELD_FOR_NOW));
    c->plan = failover->token;
    failover->state = PLAN_STATE_RUNNING;
    WITH(failover->step, STEP_REVOKE, assert_int_equal(judge(), YIELD_FOR_NOW));
    WITH(failover->step, STEP_REPOINT, assert_int_equal(judge(), YIELD_NOT));
    failover->kind = PLAN_SWITCHOVER;
    WITH(failover->step, STEP_VERIFY, assert_int_equal(judge(), YIELD_NOT));
    WITH(failover->step, STEP_FREEZE, assert_int_equal(judge(), YIELD_FOR_NOW));
}

static void assert_spared(const char *words)
{
    const char *why = yield_why_spare(w->state, failover, w->view, failover->ended);
    if (words == NULL) assert_null(why);
    else assert_true(why != NULL && strstr(why, words) != NULL);
}

static void only_a_lost_old_master_is_shut_down(void **state)
{
    struct view_observation closed = w->view->managers[0].servers[2];
    (void)state;
    (void)TEXT_COPY(c->servers[DB1].address, "one:3306");
    assert_spared(NULL);
    WITH(failover->step_at[STEP_REPOINT].us, 0, assert_spared("no failover"));
    WITH(failover->kind, PLAN_ADOPT, assert_spared("no failover"));
    WITH(failover->from, FSM_SERVER_NONE, assert_spared("removed"));
    WITH(failover->from, DB2, assert_spared("in use"));
    WITH(c->servers[DB1].maintenance, true, assert_spared("maintenance"));
    WITH(w->view->managers[0].servers[DB1], closed, assert_spared("read-only"));
    WITH(failover->ended.us, failover->ended.us + 601000000, assert_spared("10 minutes"));
    w->state->members_n = 1;
    w->state->members[0] = (struct fsm_member){.name = "beside", .address = "one:7401"};
    (void)TEXT_COPY(w->view->managers[1].name, "beside");
    assert_spared(NULL);
    WITH(w->view->self, 1, assert_spared("manager"));
    WITH(w->view->managers_n, 2, assert_spared("manager"));
    (void)TEXT_COPY(c->servers[DB2].address, "one:3307");
    assert_spared("new master");
}

static void assert_coordinates(const char *expected)
{
    const struct work work = {.in = &(struct plan_input){.state = w->state}, .cluster = c, .plan = failover};
    struct fsm_cmd_plan_step step = {0};
    failover_add_coordinates(&work, &(struct view_reading){.coordinates = "b.1:4"}, &step);
    assert_string_equal(step.coordinates, expected);
}

static void no_coordinates_behind_the_writes_of_clients(void **state)
{
    (void)state;
    assert_coordinates("");
    w->state->version = FSM_VERSION_COORDINATES;
    failover->ended_reigns_n = 1;
    failover->ended_reigns[0] = (struct fsm_reign){.epoch = c->epoch + 1};
    assert_coordinates("b.1:4");
    WITH(failover->ended_reigns[0].opened, true, assert_coordinates(""));
    WITH(failover->from, DB2, assert_coordinates(""));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, replace_master, end)
    const struct CMUnitTest tests[] = {
        TEST(a_hook_waits_for_a_settled_master),
        TEST(a_hook_does_not_wait_for_a_reign_that_never_began),
        TEST(only_a_lost_old_master_is_shut_down),
        TEST(no_coordinates_behind_the_writes_of_clients),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
