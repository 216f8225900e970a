/* A declared server that is no member yet (plan/members/kind_admit.c, fsm/kinds/kind_admit.c). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "plan_world.h"

enum { DB1 = 0, DB2 = 1, DB3 = 2 };

static struct world *w;

/* An enrolled cluster with db3 declared, and known to nobody. */
static void begin(uint32_t version)
{
    w = world_begin(3, DURABILITY_PREFER_LOSSLESS);
    w->state->version = version;
    w->state->version_since = version > 1 ? w->state->index : 0;
    struct fsm_server *s = &world_cluster(w)->servers[DB3];
    s->state = SERVER_NEW;
    s->server_id = 0;
    memset(s->identity, 0, sizeof(s->identity));
    w->servers[DB3].identity[0] = '\0';
    w->servers[DB3].token = 0;
}

static int teardown(void **state)
{
    (void)state;
    return world_end_clean(w);
}

static const struct fsm_server *db3(void)
{
    return &world_cluster(w)->servers[DB3];
}

static void a_new_server_becomes_a_member(void **state)
{
    (void)state;
    begin(2);
    world_run(w, 3000);
    assert_int_equal(db3()->state, SERVER_MEMBER);
    assert_string_equal(db3()->identity, w->servers[DB3].identity);
    assert_true(db3()->identity[0] != '\0');
    assert_int_equal(world_cluster(w)->master, DB1);
}

static void a_copy_by_hand_is_compared_also_after_a_job_that_failed(void **state)
{
    (void)state;
    begin(3);
    struct fsm_cluster *c = world_cluster(w);
    c->epoch = c->epoch_used = c->reigns[0].epoch = 2;
    c->servers[DB3].job = (struct fsm_job){.id = 1, .token = 1, .kind = JOB_REBUILD, .step = JOB_STEP_COPY,
                                           .state = PLAN_STATE_ABORTED, .tries_n = 1};
    world_run(w, 3000);
    assert_int_equal(db3()->state, SERVER_MEMBER);
    assert_int_equal(db3()->doubt.causes, DOUBT_BY_HAND);
}

static void managers_of_the_first_release_do_not_know_the_plan(void **state)
{
    (void)state;
    begin(1);
    world_run(w, 3000);
    assert_int_equal(db3()->state, SERVER_NEW);
}

static void it_waits_until_it_is_ready(void **state)
{
    (void)state;
    char reason[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(reason);
    begin(2);
    w->servers[DB3].gtid_strict = false;
    world_run(w, 3000);
    assert_int_equal(db3()->state, SERVER_NEW);
    assert_true(w->servers[DB3].identity[0] == '\0'); /* Nothing is written to it. */
    plan_report_waiting(w->state, 0, w->view, DB3, &t);
    assert_non_null(strstr(reason, "SET GLOBAL gtid_strict_mode = 1"));
    w->servers[DB3].gtid_strict = true;
    world_run(w, 3000);
    assert_int_equal(db3()->state, SERVER_MEMBER);
}

/* It would acknowledge beside the acker (A6). */
static void it_must_not_acknowledge(void **state)
{
    (void)state;
    begin(2);
    w->servers[DB3].replica_flag = true;
    world_run(w, 3000);
    assert_int_equal(db3()->state, SERVER_NEW);
}

static void the_group_refuses_a_new_server_as_second_acker(void **state)
{
    (void)state;
    begin(3);
    struct fsm_command c = {.kind = CMD_PLAN_BEGIN, .time = {w->now * 1000}};
    c.u.plan_begin = (struct fsm_cmd_plan_begin){
        .kind = PLAN_ADMIT, .epoch = world_cluster(w)->epoch, .from = DB3, .to = DB1, .acker = DB3};
    (void)TEXT_COPY(c.u.plan_begin.cluster, world_cluster(w)->name);
    assert_int_equal(world_propose(w, &c), FSM_UNSAFE);
    w->refused_n = 0;
    w->broken[0] = '\0';
}

static void cut_off(uint8_t server, bool is_cut)
{
    for (unsigned m = 0; m < WORLD_MANAGERS; m++) {
        w->servers[server].cut[m] = is_cut;
        w->servers[server].cut_at[m] = w->now;
    }
}

/* db2 acknowledges already, so no other replica can until db2 is a member (A6). */
static void enrol_without_backup(void)
{
    w = world_new(NULL);
    world_declare(w, 3, DURABILITY_PREFER_LOSSLESS);
    w->state->version = 3;
    w->state->version_since = w->state->index;
    cut_off(DB2, true);
    world_run(w, 7000);
    assert_true(world_cluster(w)->epoch != 0 && world_cluster(w)->servers[DB2].state == SERVER_NEW);
    assert_true(w->servers[DB2].replica_flag);
    cut_off(DB2, false);
}

static void a_backup_that_missed_the_enrolment_protects_the_master_when_it_is_back(void **state)
{
    (void)state;
    enrol_without_backup();
    world_run(w, 60000);
    assert_int_equal(world_cluster(w)->servers[DB2].state, SERVER_MEMBER);
    assert_true(fsm_reign_current(world_cluster(w))->lossless);
    assert_int_equal(w->servers[DB2].replica_flag + w->servers[DB3].replica_flag, 1);
}

/* It may connect to the master again at any moment, with its flag on. */
static void no_reign_is_proven_without_it_once_it_is_a_member(void **state)
{
    (void)state;
    enrol_without_backup();
    for (unsigned i = 0; i < 6000 && world_cluster(w)->servers[DB2].state == SERVER_NEW; i++) world_tick(w);
    assert_int_equal(world_cluster(w)->servers[DB2].state, SERVER_MEMBER);
    cut_off(DB2, true);
    w->servers[DB2].receiving = false;
    world_run(w, 60000);
    const struct fsm_reign *reign = fsm_reign_current(world_cluster(w));
    assert_true(fsm_set_has(reign->ackers, DB2));
    assert_false(reign->lossless);
}

/* Many clusters have the flag on at every replica. The master drops the connection of one that is cut off, and then
 * counts one acker, although that replica may come back with its flag. */
static void no_reign_is_proven_while_a_replica_is_away_that_was_enrolled_with_its_flag_on(void **state)
{
    (void)state;
    w = world_new(NULL);
    world_declare(w, 3, DURABILITY_PREFER_LOSSLESS);
    w->state->version = 3;
    w->state->version_since = w->state->index;
    w->servers[DB3].replica_flag = true;
    for (unsigned i = 0; i < 6000 && db3()->state == SERVER_NEW; i++) world_tick(w);
    assert_int_equal(db3()->state, SERVER_MEMBER);
    cut_off(DB3, true);
    w->servers[DB3].receiving = false;
    for (unsigned i = 0; i < 6000; i++) {
        world_tick(w);
        assert_false(world_cluster(w)->reigns[0].lossless);
    }

    cut_off(DB3, false);
    w->servers[DB3].receiving = true;
    world_run(w, 60000);
    assert_false(w->servers[DB3].replica_flag);
    assert_true(fsm_reign_current(world_cluster(w))->lossless);
    assert_int_equal(fsm_reign_current(world_cluster(w))->flagged, 0);
}

/* It still asks for that master, which may be promoted again. */
static void such_a_replica_becomes_a_stray_acker_when_the_master_is_replaced(void **state)
{
    enum { DB4 = 3 };
    (void)state;
    w = world_begin(4, DURABILITY_PREFER_LOSSLESS);
    w->state->version = 3;
    w->state->version_since = w->state->index;
    world_cluster(w)->reigns[0].flagged = FSM_BIT(DB4);
    cut_off(DB4, true);
    w->servers[DB4].receiving = false;
    w->servers[DB1].alive = false;
    w->servers[DB1].down_at = w->now;
    world_run(w, 20000);
    assert_int_equal(world_cluster(w)->master, DB2);
    assert_int_equal(world_cluster(w)->servers[DB1].stray_ackers, FSM_BIT(DB4));
}

/* ENROL may refuse it for days; each try is a plan, and pushes an older one out of the history. */
static void a_refused_server_is_tried_again_later(void **state)
{
    (void)state;
    begin(2);
    struct fsm_command c = {.kind = CMD_PLAN_BEGIN, .time = {w->now * 1000}};
    (void)TEXT_COPY(c.u.plan_begin.cluster, world_cluster(w)->name);
    (void)TEXT_COPY(c.u.plan_begin.verdict, "new-server");
    c.u.plan_begin.kind = PLAN_ADMIT;
    c.u.plan_begin.epoch = world_cluster(w)->epoch;
    c.u.plan_begin.from = DB3;
    c.u.plan_begin.to = DB1;
    c.u.plan_begin.acker = FSM_SERVER_NONE;
    assert_int_equal(world_propose(w, &c), FSM_OK);
    struct fsm_command end = {.kind = CMD_PLAN_END, .time = {w->now * 1000}};
    end.u.plan_end.token = world_cluster(w)->plan;
    end.u.plan_end.state = PLAN_STATE_FAILED;
    (void)TEXT_COPY(end.u.plan_end.reason, "db3: it lacks a privilege");
    assert_int_equal(world_propose(w, &end), FSM_OK);
    world_run(w, 60000);
    assert_int_equal(db3()->state, SERVER_NEW);
    world_run(w, 245000);
    assert_int_equal(db3()->state, SERVER_MEMBER);
}

/* Set aside at its enrolment, by a version that knew no later one. */
static void an_operator_lets_a_server_in_that_was_never_enrolled(void **state)
{
    (void)state;
    char why[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(why);
    begin(2);
    world_cluster(w)->servers[DB3].state = SERVER_QUARANTINED;
    (void)TEXT_COPY(world_cluster(w)->servers[DB3].reason, "db3: it leaves data out");
    world_run(w, 1000);
    struct plan_input in = {.state = w->state, .cluster = 0, .view = w->view};
    assert_true(plan_operator_trust(&in, DB3, &t));
    struct fsm_command c = {.kind = CMD_SERVER_STATE, .time = {w->now * 1000}};
    (void)TEXT_COPY(c.u.server_state.cluster, world_cluster(w)->name);
    (void)TEXT_COPY(c.u.server_state.server, db3()->name);
    c.u.server_state.state = SERVER_MEMBER;
    assert_int_equal(world_propose(w, &c), FSM_OK);
    assert_int_equal(db3()->state, SERVER_NEW);
    world_run(w, 3000);
    assert_int_equal(db3()->state, SERVER_MEMBER);
}

static void quarantine_of_a_server_that_was_not_ready_ends_by_itself(void **state)
{
    (void)state;
    begin(2);
    world_cluster(w)->servers[DB3].state = SERVER_QUARANTINED;
    (void)TEXT_COPY(world_cluster(w)->servers[DB3].reason, "db3: it is writable");
    world_run(w, 3000);
    assert_int_equal(db3()->state, SERVER_MEMBER);
}

/* The state would refuse the end of that plan again and again, and no failover could begin meanwhile. */
static void no_plan_begins_for_the_twin_of_an_unread_member(void **state)
{
    (void)state;
    begin(2);
    world_cluster(w)->servers[DB2].server_id = w->view->managers[0].servers[DB3].facts.server_id;
    world_run(w, 3000);
    assert_true(db3()->state == SERVER_NEW && world_cluster(w)->plan == 0);
}

/* It was a member of a cluster that was removed. With that epoch, its promotion by hand would not be recognised. */
static void it_must_not_remember_a_later_epoch(void **state)
{
    (void)state;
    char reason[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(reason);
    begin(2);
    (void)TEXT_COPY(w->servers[DB3].identity, "from-another-cluster");
    w->servers[DB3].epoch = world_cluster(w)->epoch_used + 1;
    world_run(w, 3000);
    assert_int_equal(db3()->state, SERVER_NEW);
    plan_report_waiting(w->state, 0, w->view, DB3, &t);
    assert_non_null(strstr(reason, "DROP TABLE regent.fence"));
    w->servers[DB3].epoch--;
    world_run(w, 3000);
    assert_int_equal(db3()->state, SERVER_MEMBER);
}

/* db1 is closed when its reign is listed already, and the plan fails. */
static void fail_enrolment(void)
{
    w = world_new(NULL);
    world_declare(w, 4, DURABILITY_LOSSLESS);
    w->state->version = 3;
    w->state->version_since = w->state->index;
    while (world_cluster(w)->reigns_n == 0) world_tick(w);
    w->servers[DB1].read_only = true;
    world_run(w, 1000);
    assert_true(world_cluster(w)->epoch == 0 && world_cluster(w)->plan == 0);
}

/* An operator sets the servers up like that, and corrects the cluster file. */
static void arrange(uint8_t master, uint8_t backup)
{
    for (uint8_t i = 0; i < w->servers_n; i++) {
        struct fsm_server *declared = &world_cluster(w)->servers[i];
        struct world_server *s = &w->servers[i];
        declared->declared = declared->role = i == master ? ROLE_MASTER : i == backup ? ROLE_BACKUP : ROLE_REPLICA;
        s->read_only = s->receiving = s->applier = i != master;
        s->source_enabled = i == master;
        s->replica_flag = i == backup;
        s->source = i == master ? -1 : master;
    }
}

static void assert_is_replaced(uint8_t master)
{
    world_run(w, 40000);
    assert_true(world_cluster(w)->epoch != 0 && world_cluster(w)->master == master);
    w->servers[master].alive = false;
    w->servers[master].down_at = w->now;
    world_run(w, 20000);
    assert_int_not_equal(world_cluster(w)->master, master);
}

static void a_failed_enrolment_with_another_master_hinders_no_failover(void **state)
{
    (void)state;
    fail_enrolment();
    arrange(DB2, DB3);
    assert_is_replaced(DB2);
}

static void a_failed_enrolment_with_another_backup_hinders_no_failover(void **state)
{
    (void)state;
    fail_enrolment();
    arrange(DB1, DB3);
    assert_is_replaced(DB1);
}

int main(void)
{
#define TEST(test) cmocka_unit_test_teardown(test, teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_new_server_becomes_a_member),
        TEST(a_copy_by_hand_is_compared_also_after_a_job_that_failed),
        TEST(managers_of_the_first_release_do_not_know_the_plan),
        TEST(it_waits_until_it_is_ready),
        TEST(it_must_not_acknowledge),
        TEST(the_group_refuses_a_new_server_as_second_acker),
        TEST(a_backup_that_missed_the_enrolment_protects_the_master_when_it_is_back),
        TEST(no_reign_is_proven_without_it_once_it_is_a_member),
        TEST(no_reign_is_proven_while_a_replica_is_away_that_was_enrolled_with_its_flag_on),
        TEST(such_a_replica_becomes_a_stray_acker_when_the_master_is_replaced),
        TEST(a_refused_server_is_tried_again_later),
        TEST(an_operator_lets_a_server_in_that_was_never_enrolled),
        TEST(quarantine_of_a_server_that_was_not_ready_ends_by_itself),
        TEST(no_plan_begins_for_the_twin_of_an_unread_member),
        TEST(it_must_not_remember_a_later_epoch),
        TEST(a_failed_enrolment_with_another_master_hinders_no_failover),
        TEST(a_failed_enrolment_with_another_backup_hinders_no_failover),
    };

    return cmocka_run_group_tests_name("plan_admit", tests, NULL, NULL);
}
