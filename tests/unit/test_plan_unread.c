/* Guards of MySQL's GTIDs while the leader has not read a server, as after a restart or a new declaration. */
#include "plan/due/returning.h"
#include "plan/rules/kind.h"
#include "tests/unit/sites_fixture.h"

#define EAST1 "00000000-0000-0000-0000-000000000001"
#define EAST2 "00000000-0000-0000-0000-000000000002"
#define EAST3 "00000000-0000-0000-0000-000000000003"
#define WEST4 "00000000-0000-0000-0000-000000000014"

enum { ERRANT = 2, OTHER = 3, FORMER = 3 };

/* Two clusters of MySQL, of which west reads east. */
static int setup_mysql(void **arg)
{
    (void)setup(arg);
    (void)said;
    (void)plan;
    for (uint8_t c = EAST; c < SITES_N; c++) {
        struct fsm_cluster *cluster = &x->state->clusters[c];
        cluster->flavour = FLAVOUR_MYSQL;
        cluster->site = (struct fsm_site){0};
        cluster->epoch = 3;
        for (uint8_t i = 0; i < SERVERS_N; i++) {
            TEXT_FORMAT(cluster->servers[i].uuid, "00000000-0000-0000-0000-0000000000%u%u", c, i + 1u);
            (void)TEXT_COPY(facts(c, i)->mysql.uuid, cluster->servers[i].uuid);
            facts(c, i)->binlog[0] = facts(c, i)->executed[0] = '\0';
        }
    }
    fsm_graph_update(x->state);
    return 0;
}

static void has(uint8_t c, uint8_t server, const char *gtids)
{
    (void)TEXT_COPY(facts(c, server)->binlog, gtids);
    (void)TEXT_COPY(facts(c, server)->executed, gtids);
    observe(c, FSM_BIT(server), VIEW_OK);
}

static void forget(uint8_t c, uint8_t server, uint8_t managers_n)
{
    for (uint8_t m = 0; m < managers_n; m++) {
        views[c].managers[m].servers[server] = (struct view_observation){.age_ms = -1, .ok_age_ms = -1};
    }
}

static void add_promotion(uint8_t c, uint64_t token, uint8_t from, const char *target)
{
    struct fsm_plan *p = &x->state->plans[1 + c];
    *p = (struct fsm_plan){.token = token, .cluster = c, .kind = PLAN_FAILOVER, .state = PLAN_STATE_FINISHED,
                           .step = STEP_DONE, .from = from, .to = MASTER, .holder = FSM_SERVER_NONE, .epoch = 3,
                           .fence = FENCE_F1_ACKS_REVOKED, .ended_reigns_n = 1};
    (void)TEXT_COPY(p->target, target);
}

static void add_undo(uint64_t id, const char *after, const char *until)
{
    struct fsm_salvage *s = &x->state->salvages[x->state->salvages_n++];
    *s = (struct fsm_salvage){.id = id, .time = {INT64_MAX}, .cluster = "east", .is_undone = true};
    (void)TEXT_COPY(s->server, east->servers[MASTER].name);
    (void)TEXT_COPY(s->tail.after, after);
    (void)TEXT_COPY(s->tail.until, until);
}

/* The master of east has used 11 and 12 again, and the master of west has the new ones. */
static void former_master_returns_with(const char *gtids)
{
    add_undo(100, EAST1 ":1-10", EAST1 ":1-12");
    add_promotion(EAST, 110, ACKER, EAST1 ":1-10," EAST2 ":1-3");
    add_promotion(WEST, 90, FORMER, EAST1 ":1-10," WEST4 ":1-5");
    has(EAST, MASTER, EAST1 ":1-20," EAST2 ":1-3");
    has(WEST, MASTER, EAST1 ":1-20," EAST2 ":1-3," WEST4 ":1-5");
    facts(WEST, FORMER)->channels_n = 0;
    has(WEST, FORMER, gtids);
    in.cluster = WEST;
    in.view = &views[WEST];
    in.others[EAST] = &views[EAST];
}

static enum returning_needs judge(void)
{
    static struct returning r;
    returning_judge(&(struct work){.in = &in, .cluster = west}, FORMER, &r);
    if (r.needs != RETURNING_NOTHING) assert_non_null(strstr(r.obstacle, "another cluster has undone"));
    return r.needs;
}

static void assert_needs_however_east_is_read(enum returning_needs needs)
{
    assert_int_equal(judge(), needs);
    forget(EAST, MASTER, 1);
    assert_int_equal(judge(), needs);
    forget(EAST, MASTER, MANAGERS_N);
    assert_int_equal(judge(), needs);
    in.others[EAST] = NULL;
    assert_int_equal(judge(), needs);
}

static void undone_transactions_of_another_cluster_keep_a_former_master_out(void **arg)
{
    (void)arg;
    former_master_returns_with(EAST1 ":1-12," WEST4 ":1-5");
    assert_needs_however_east_is_read(RETURNING_REBUILD);
}

static void with_the_new_ones_it_needs_no_reading_of_that_cluster(void **arg)
{
    (void)arg;
    former_master_returns_with(EAST1 ":1-12," EAST2 ":1-3," WEST4 ":1-5");
    assert_needs_however_east_is_read(RETURNING_NOTHING);
}

static void a_target_that_the_master_may_lack_is_no_reason_for_a_rebuild(void **arg)
{
    (void)arg;
    former_master_returns_with(EAST1 ":1-12," WEST4 ":1-5");
    has(EAST, MASTER, EAST1 ":1-20," EAST2 ":1-2");
    assert_int_equal(judge(), RETURNING_NOTHING);
    add_undo(120, EAST1 ":1-10," EAST2 ":1-2", EAST1 ":1-20," EAST2 ":1-3");
    assert_needs_however_east_is_read(RETURNING_NOTHING);
}

/* The errant transaction changes no row, and no acker would answer an empty one. Returns the next step, if any. */
static enum fsm_step choose_cure(void)
{
    static const struct fsm_plan reading = {.token = 100, .kind = PLAN_NEUTRALISE, .step = STEP_PREPARE, .from = ERRANT,
                                            .to = MASTER, .acker = ACKER, .verdict = "errant-transactions"};
    struct work w = {.in = &in, .cluster = east, .plan = &reading, .update = &update};
    memset(&update, 0, sizeof(update));
    has(EAST, ERRANT, EAST3 ":1");
    facts(EAST, MASTER)->source_enabled = true;
    facts(EAST, MASTER)->mysql.acks_n = 1;
    outcomes[ERRANT] = (struct verb_outcome){VERB_JUDGE_OWN, reading.token, reading.step, VERB_STATE_DONE,
                                             .own = {.is_harmless = true, .gtids = EAST3 ":1"}};
    plan_kind_neutralise.step(&w);
    return update.command.kind == CMD_PLAN_STEP ? update.command.u.plan_step.next : STEP_PREPARE;
}

static void no_log_is_reset_before_the_first_probe_of_another_server(void **arg)
{
    (void)arg;
    assert_int_equal(choose_cure(), STEP_APPLY);
    forget(EAST, OTHER, MANAGERS_N);
    assert_int_equal(choose_cure(), STEP_PREPARE);
    assert_false(update.propose);
    views[EAST].managers[0].servers[OTHER].outcome = VIEW_REFUSED; /* One that is down may never return. */
    assert_int_equal(choose_cure(), STEP_APPLY);
}

static void no_log_is_reset_whose_gtids_another_manager_saw_elsewhere(void **arg)
{
    (void)arg;
    has(EAST, OTHER, EAST3 ":1");
    forget(EAST, OTHER, 1);
    views[EAST].managers[0].servers[OTHER].outcome = VIEW_REFUSED;
    assert_int_not_equal(choose_cure(), STEP_APPLY);
    assert_true(update.propose);
}

int main(void)
{
#define TEST(test) cmocka_unit_test_setup_teardown(test, setup_mysql, fixture_teardown)
    const struct CMUnitTest tests[] = {
        TEST(undone_transactions_of_another_cluster_keep_a_former_master_out),
        TEST(with_the_new_ones_it_needs_no_reading_of_that_cluster),
        TEST(a_target_that_the_master_may_lack_is_no_reason_for_a_rebuild),
        TEST(no_log_is_reset_before_the_first_probe_of_another_server),
        TEST(no_log_is_reset_whose_gtids_another_manager_saw_elsewhere),
    };

    return cmocka_run_group_tests_name("plan_unread", tests, NULL, NULL);
}
