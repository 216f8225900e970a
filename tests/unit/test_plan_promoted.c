/* A server that was promoted by hand is left alone (plan/rules/promoted.c), and adopted on request
 * (plan/failover/adopt.c). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "plan/adopt.h"
#include "plan_world.h"

enum { DB1, DB2, DB3, DB4, ANY = FSM_SERVER_NONE };

static struct world *w;
static struct fsm_cluster *c;
static char said[2048];

static int setup(void **state)
{
    (void)state;
    w = world_begin(4, DURABILITY_LOSSLESS);
    w->state->version = 2;
    w->state->version_since = w->state->index;
    c = world_cluster(w);
    return 0;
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

/* STOP SLAVE; SET GLOBAL read_only = 0 */
static void promote(uint8_t server)
{
    struct world_server *s = &w->servers[server];
    s->receiving = s->applier = s->read_only = false;
}

static void write_on(uint8_t server)
{
    world_write(&w->servers[server], 3);
    w->servers[server].wrote_by = (uint8_t)(server + 1);
}

static void assert_left_alone(void)
{
    uint64_t index = w->state->index;
    world_run(w, 20000);
    assert_int_equal(w->update->diagnosis.row, DIAGNOSIS_PROMOTED);
    assert_int_equal(w->state->index, index);
}

typedef enum fsm_code request_fn(const struct plan_input *, uint8_t, bool, struct fsm_command *, struct text *);

static enum fsm_code request(request_fn *ask, uint8_t to, bool accept_loss)
{
    static struct fsm_command command;
    static struct verb_outcome outcomes[FSM_SERVERS_MAX];
    struct plan_input in;
    struct text dry = TEXT_ON(said);
    world_look(w);
    world_input(w, &in, outcomes);
    enum fsm_code code = ask(&in, to, accept_loss, &command, &dry);
    return code == FSM_OK ? world_propose(w, &command) : code;
}

static void assert_refused(uint8_t to, const char *why)
{
    assert_int_not_equal(request(plan_operator_adopt, to, false), FSM_OK);
    if (strstr(said, why) == NULL) fail_msg("%s", said);
}

static const struct fsm_plan *begin_adopt(uint8_t to, bool accept_loss)
{
    if (request(plan_operator_adopt, to, accept_loss) != FSM_OK) fail_msg("%s", said);
    return fsm_plan_find(w->state, c->plan);
}

/* The leader changes during each step, and the server stays open all the time. */
static void adopt(uint8_t to, bool accept_loss, enum fsm_fence fence)
{
    const struct fsm_plan *plan = begin_adopt(to, accept_loss);
    enum fsm_step step = fsm_step_none;
    for (int i = 0; i < 1500; i++) {
        enum fsm_step before = plan->step;
        world_tick(w);
        if (before != step) world_lead(w, (uint8_t)((w->view->self + 1) % WORLD_MANAGERS));
        step = before;
        assert_false(w->servers[plan->to].read_only);
    }
    assert_int_equal(plan->state, PLAN_STATE_FINISHED);
    assert_int_equal(plan->fence, fence);
    assert_int_equal(c->master, plan->to);
    assert_int_equal(w->servers[DB4].source, plan->to);
    assert_true(fsm_reign_current(c)->lossless);
}

static void test_beside_a_restarted_master(void **state)
{
    (void)state;
    world_restart(&w->servers[DB1]);
    promote(DB3);
    w->servers[DB3].source = -1;
    w->servers[DB4].source = DB3;
    assert_left_alone();
    assert_int_equal(request(plan_operator_failover, ANY, true), FSM_UNSAFE);
    assert_non_null(strstr(said, "is the source of db4; the master db1 is read-only"));
    adopt(ANY, false, FENCE_F2_CLOSED);
    assert_int_equal(c->servers[DB1].state, SERVER_MEMBER);
    assert_int_equal(w->servers[DB1].source, DB3);
}

static void test_acker_with_its_channel_is_the_proof(void **state)
{
    (void)state;
    lose(DB1);
    promote(DB2);
    assert_left_alone();
    adopt(ANY, false, FENCE_F1_ACKS_REVOKED);
}

static void test_data_in_doubt_is_no_proof(void **state)
{
    (void)state;
    w->state->version = 3;
    lose(DB1);
    promote(DB2);
    assert_left_alone();
    c->servers[DB2].doubt = (struct fsm_doubt){.state = DOUBT_CRASHED, .causes = DOUBT_BY_CRASH, .id = 1};
    assert_refused(DB2, "its data is in doubt");
    c->servers[DB2].doubt = (struct fsm_doubt){0};
    adopt(DB2, false, FENCE_F1_ACKS_REVOKED);
}

static void test_dropped_relay_log_proves_nothing(void **state)
{
    (void)state;
    lose(DB1);
    promote(DB2);
    w->servers[DB2].received++;
    assert_refused(ANY, "its relay log has transactions");
    w->servers[DB2].source = -1;
    assert_refused(ANY, "db2 may lack writes that db1 acknowledged");
    adopt(ANY, true, FENCE_F1_ACKS_REVOKED);
}

static void test_own_writes_do_not_hide_missing_ones(void **state)
{
    (void)state;
    w->servers[DB3].receiving = w->servers[DB4].receiving = false;
    world_write(&w->servers[DB1], 1);
    world_run(w, 20);
    w->servers[DB1].read_only = true;
    promote(DB3);
    world_write(&w->servers[DB3], 3);
    assert_refused(ANY, "it has replicated 0-1-105, of 0-1-106");
    w->servers[DB4].io_errno = 2003; /* It gave up, so Regent may start it. */
    adopt(ANY, true, FENCE_F2_CLOSED);
    assert_int_equal(c->servers[DB2].state, SERVER_QUARANTINED);
    assert_int_equal(w->state->salvages_n, 1);
    assert_false(w->state->salvages[0].is_undone);
}

/* As the tail of an earlier master, or a write on the replica that it followed. */
static void test_foreign_writes_do_not_hide_missing_ones(void **state)
{
    struct world_server *s = &w->servers[DB3];
    (void)state;
    s->receiving = false;
    world_write(&w->servers[DB1], 2);
    world_run(w, 20);
    w->servers[DB1].read_only = true;
    promote(DB3);
    s->came_from = s->wrote_by = DB4 + 1;
    for (int i = 0; i < 2; i++) {
        s->received = s->executed = s->applied = w->servers[DB1].executed + (uint64_t)i;
        assert_refused(DB3, "db3 may lack writes that db1 acknowledged");
    }
    lose(DB1);
    assert_refused(DB3, "db3 may lack writes that db1 acknowledged");
}

/* A write on the acker took the number 104, and another worker went on with 105. */
static void test_skipped_transaction_is_a_doubt(void **state)
{
    static struct fsm_command command;
    static struct verb_outcome outcomes[FSM_SERVERS_MAX];
    struct view_facts *f = &w->view->managers[w->view->self].servers[DB2].facts;
    struct plan_input in;
    (void)state;
    lose(DB1);
    promote(DB2);
    w->servers[DB2].sql_errno = 1950;
    assert_left_alone();
    for (int i = 0; i < 2; i++) {
        struct text dry = TEXT_ON(said);
        world_input(w, &in, outcomes);
        (void)TEXT_COPY(f->channels[0].error, "GTID 0-1-104 is out-of-order with 0-2-104, and");
        assert_int_equal(plan_operator_adopt(&in, DB2, false, &command, &dry), FSM_UNSAFE);
        assert_non_null(strstr(said, "may have skipped"));
        assert_int_equal(plan_operator_adopt(&in, DB2, true, &command, &dry), FSM_OK);
        write_on(DB2);
        world_look(w);
        (void)TEXT_COPY(f->executed, f->binlog);
    }
}

static void test_master_that_cannot_be_fenced(void **state)
{
    (void)state;
    c->reigns[0].lossless = false;
    lose(DB1);
    promote(DB3);
    assert_refused(ANY, "db1 cannot be fenced");
    adopt(ANY, true, fsm_fence_none);
    assert_true(c->reigns[1].loss_accepted);
    assert_int_equal(w->servers[DB2].source, DB3);
}

static void test_old_master_that_follows_stays_a_member(void **state)
{
    (void)state;
    promote(DB2);
    struct world_server *old = &w->servers[DB1];
    old->read_only = old->receiving = old->applier = true;
    old->source_enabled = false;
    old->source = DB2;
    world_run(w, 20);
    adopt(ANY, false, FENCE_F2_CLOSED);
    assert_int_equal(c->servers[DB1].state, SERVER_MEMBER);
}

static void test_one_of_two(void **state)
{
    (void)state;
    lose(DB1);
    promote(DB2);
    promote(DB3);
    assert_refused(ANY, "name one of db2, db3");
    assert_refused(DB2, "db3: promoted too");
    adopt(DB2, true, FENCE_F1_ACKS_REVOKED);
    assert_true(w->servers[DB3].read_only);
}

static void test_beside_an_open_master(void **state)
{
    (void)state;
    promote(DB3);
    world_run(w, 3000);
    assert_true(w->servers[DB3].read_only);
    promote(DB3);
    w->servers[DB4].source = DB3;
    assert_left_alone();
    w->servers[DB3].read_only = true;
    promote(DB2);
    w->servers[DB2].source = -1;
    write_on(DB2);
    assert_left_alone();
}

static void test_running_plans_end(void **state)
{
    (void)state;
    promote(DB3);
    world_tick(w);
    assert_int_equal(fsm_plan_find(w->state, c->plan)->kind, PLAN_CLOSE);
    world_tick(w);
    w->servers[DB1].read_only = true;
    world_run(w, 100);
    assert_left_alone();
    w->servers[DB3].read_only = w->servers[DB3].never_attaches = w->servers[DB4].never_attaches = true;
    lose(DB1);
    world_run(w, 1000);
    assert_int_equal(fsm_plan_find(w->state, c->plan)->step, STEP_ESTABLISH);
    promote(DB2);
    w->servers[DB2].source_enabled = false;
    world_run(w, 5000);
    assert_left_alone();
    w->servers[DB3].never_attaches = w->servers[DB4].never_attaches = false;
    adopt(ANY, false, FENCE_F1_ACKS_REVOKED);
}

static void test_not_forgotten_when_it_stops_answering(void **state)
{
    (void)state;
    world_restart(&w->servers[DB1]);
    promote(DB3);
    write_on(DB3);
    world_tick(w);
    lose(DB3);
    assert_left_alone();
    assert_refused(ANY, "the leader cannot reach it");
    assert_int_equal(request(plan_operator_failover, ANY, false), FSM_UNSAFE);
    assert_int_equal(request(plan_operator_failover, ANY, true), FSM_OK);
    world_run(w, 10000);
    assert_int_equal(w->update->diagnosis.row, DIAGNOSIS_OK);
}

static void test_judged_again_by_the_plan(void **state)
{
    (void)state;
    c->paused = w->servers[DB1].read_only = true;
    promote(DB3);
    const struct fsm_plan *plan = begin_adopt(ANY, false);
    assert_refused(ANY, "runs on shop");
    w->servers[DB3].read_only = true;
    world_run(w, 500);
    assert_non_null(strstr(PHRASE_SHOWN(plan->reason), "it is read-only"));
    promote(DB3);
    plan = begin_adopt(ANY, false);
    world_write(&w->servers[DB1], 1);
    world_run(w, 500);
    assert_non_null(strstr(PHRASE_SHOWN(plan->reason), "may lack writes"));
    assert_left_alone();
}

static void test_bad_requests(void **state)
{
    (void)state;
    assert_refused(ANY, "no server of shop was promoted by hand");
    assert_refused(DB1, "it is the master already");
    w->servers[DB3].read_only = false;
    assert_refused(DB3, "it still replicates");
    c->servers[DB3].state = SERVER_NEW;
    assert_refused(DB3, "not registered");
    c->epoch = 0;
    assert_refused(ANY, "shop is not registered yet");
    w->state->version = 1;
    assert_refused(ANY, "upgrade all managers");
}

static void test_refusals_of_the_state(void **state)
{
    static struct fsm_command command = {.kind = CMD_PLAN_BEGIN};
    (void)state;
    command.u.plan_begin = (struct fsm_cmd_plan_begin){.cluster = "shop", .kind = PLAN_ADOPT, .epoch = 1, .to = DB3};
    assert_int_equal(world_propose(w, &command), FSM_INVALID);
    command.u.plan_begin.by_operator = true;
    assert_int_equal(world_propose(w, &command), FSM_OK);
    command.kind = CMD_PLAN_STEP;
    command.u.plan_step = (struct fsm_cmd_plan_step){
        .token = c->plan, .done = STEP_REVOKE, .next = STEP_REPOINT, .to = DB3, .acker = ANY, .holder = ANY,
        .fence = FENCE_F1_ACKS_REVOKED, .found = {[DB2] = {.set = true}, [DB3] = {.set = true}}};
    assert_int_equal(world_propose(w, &command), FSM_UNSAFE);
    command.u.plan_step.to = DB2;
    assert_int_equal(world_propose(w, &command), FSM_INVALID);
    w->refused_n -= 3;
}

int main(void)
{
#define T(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
    const struct CMUnitTest tests[] = {
        T(test_beside_a_restarted_master), T(test_acker_with_its_channel_is_the_proof),
        T(test_dropped_relay_log_proves_nothing), T(test_own_writes_do_not_hide_missing_ones),
        T(test_master_that_cannot_be_fenced), T(test_old_master_that_follows_stays_a_member), T(test_one_of_two),
        T(test_beside_an_open_master), T(test_running_plans_end), T(test_not_forgotten_when_it_stops_answering),
        T(test_judged_again_by_the_plan), T(test_bad_requests), T(test_refusals_of_the_state),
        T(test_data_in_doubt_is_no_proof), T(test_foreign_writes_do_not_hide_missing_ones),
        T(test_skipped_transaction_is_a_doubt),
    };
    return cmocka_run_group_tests_name("plan_promoted", tests, NULL, NULL);
}
