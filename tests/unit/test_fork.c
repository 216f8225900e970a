/* Forks and copies of sites (G5): "shop" is a standby of "east". */
#include "fsm/doubt.h"
#include "fsm/internal.h"
#include "fsm/kind.h"
#include "fsm/site_copy.h"
#include "plan/due/fork.h"
#include "tests/unit/proto_fixture.h"

static struct fsm_cluster *east, *shop;
static struct view view;
static struct plan_update update;

static struct fsm_cluster *enrol_as(struct fixture *x, const char *name, uint32_t first_id)
{
    fixture_enrolled(x);
    struct fsm_cluster *cluster = &x->state->clusters[fsm_cluster_index(x->state, fixture_shop(x))];
    FSM_TEXT_SET(cluster->name, name);
    for (uint8_t i = 0; i < cluster->servers_n; i++) cluster->servers[i].server_id = first_id + i;
    x->state->version = 3;
    x->state->version_since = x->state->index;
    return cluster;
}

static void join(struct fixture *x)
{
    (void)TEXT_COPY(fixture_spec(x, false)->standby_of, "east");
    fixture_ok(x);
}

static struct fixture *make_set(void **state)
{
    east = enrol_as(*state, "east", 1);
    shop = enrol_as(*state, "shop", 21);
    join(*state);
    return *state;
}

static struct work work_of(const struct fixture *x)
{
    static struct plan_input in;
    in = (struct plan_input){.state = x->state, .cluster = fsm_cluster_index(x->state, shop), .view = &view};
    return (struct work){.in = &in, .cluster = shop, .update = &update};
}

static void take_proposal(struct fixture *x)
{
    x->command.kind = update.command.kind;
    x->command.u = update.command.u;
}

static struct fsm_apply next_commit(struct fixture *x)
{
    x->state->index = ++x->index;
    return (struct fsm_apply){.state = x->state, .index = x->index, .command = &x->command, .result = &x->result};
}

/* East fails over at that position, and does not reach the standby. */
static void fork_at(struct fixture *x, const char *position)
{
    struct work w = work_of(x);
    if (!fsm_is_forked(shop)) {
        fork_propose(&w, shop, position);
        take_proposal(x);
        fixture_ok(x);
    }
    struct fsm_apply a = next_commit(x);
    fsm_fork_note(&a, east, position);
    while (fork_move_back(&w)) {
        take_proposal(x);
        fixture_ok(x);
    }
}

static void begin_check(struct fixture *x, uint8_t server)
{
    struct fsm_cmd_plan_begin *b = fixture_begin(x, PLAN_DISCARD);
    b->from = server;
    (void)TEXT_COPY(b->verdict, FSM_FORKED);
}

static void find_no_tail(struct fixture *x, uint8_t server)
{
    begin_check(x, server);
    fixture_ok(x);
    fixture_step(x, STEP_PREPARE);
    fixture_ok(x);
    fixture_step(x, STEP_CATCH_UP);
    fixture_refused(x, FSM_UNSAFE, "not saved");
    fixture_step(x, STEP_REPOINT);
    fixture_ok(x);
}

static void end_check(struct fixture *x, const char *fork, fsm_set away)
{
    struct fsm_cmd_plan_step *step = fixture_step(x, STEP_DONE);
    (void)TEXT_COPY(step->target, fork);
    step->set_aside = away;
    fixture_ok(x);
}

static void assert_survives_snapshot(struct fixture *x)
{
    struct err e = {0};
    void *data;
    size_t size;
    assert_int_equal(proto_snapshot_encode(x->state, &data, &size), 0);
    if (proto_snapshot_decode(x->before, data, size, &e) != 0) fail_msg("%s", e.text);
    free(data);
    assert_memory_equal(fsm_cluster_find(x->before, "shop"), shop, sizeof(*shop));
}

static void positions_are_judged_with_their_server_ids(void **state)
{
    static const struct {
        const char *fork, *binlog, *executed;
        bool was_primary;
        const char *kept, *obstacle;
    } cases[] = {
        {"0-1-100", "0-1-90", "", false, "0-1-90", NULL},
        {"0-1-100", "0-1-105", "", false, "0-1-100", NULL},
        {"0-1-100", "0-21-101", "", false, "0-1-100", NULL},
        {"0-1-100", "0-1-100,2-21-3", "", false, "0-1-100,2-21-3", NULL},
        {"0-1-100", "0-1-100,2-21-3", "", true, "0-1-100", NULL},
        {"0-2-100", "0-1-100", "", false, NULL, "another transaction"},
        {"0-21-100", "0-21-90", "", true, NULL, "own server_id"},
        {"0-1-100", "", "0-1-105", false, NULL, "binary log lacks"},
        {"", "0-1-100", "", false, NULL, "not known"},
    };
    struct work w = work_of(make_set(state));
    struct view_facts *f = &view.managers[0].servers[DB1].facts;
    view.managers_n = 1;
    f->server_id = 21;
    for (unsigned i = 0; i < ARRAY_LEN(cases); i++) {
        struct fork_verdict verdict;
        (void)TEXT_COPY(shop->fork.at, cases[i].fork);
        (void)TEXT_COPY(f->binlog, cases[i].binlog);
        (void)TEXT_COPY(f->executed, cases[i].executed);
        shop->fork.was_primary = cases[i].was_primary;
        fork_judge(&w, DB1, &verdict);
        if (cases[i].obstacle != NULL) {
            assert_true(verdict.obstacle != NULL && strstr(verdict.obstacle, cases[i].obstacle) != NULL);
            continue;
        }
        assert_null(verdict.obstacle);
        assert_string_equal(verdict.kept, cases[i].kept);
        assert_int_equal(verdict.has_tail, !text_equal(cases[i].kept, cases[i].binlog));
    }
}

static void the_earliest_fork_counts_for_each_server(void **state)
{
    struct fixture *x = make_set(state);
    begin_check(x, DB1);
    fixture_refused(x, FSM_STALE, "waits for no check");
    fork_at(x, "0-1-100");
    find_no_tail(x, DB1);
    fork_at(x, "0-2-200");
    end_check(x, "0-1-100", FSM_BIT(DB3));
    assert_string_equal(shop->fork.at, "0-1-100");
    find_no_tail(x, DB1);
    end_check(x, "0-1-100", 0);
    assert_false(fsm_is_forked(shop));

    fork_at(x, "0-1-300");
    assert_string_equal(shop->servers[DB3].fork.at, "0-1-100");
    fork_at(x, "0-1-95");
    assert_string_equal(shop->fork.at, "0-1-95");
    assert_survives_snapshot(x);
    find_no_tail(x, DB3);
    end_check(x, "0-1-100", 0);
    assert_int_equal(shop->servers[DB3].state, SERVER_QUARANTINED);
    find_no_tail(x, DB3);
    end_check(x, "0-1-95", 0);
    assert_int_equal(shop->servers[DB3].state, SERVER_MEMBER);
    fork_at(x, "7-1-1");
    assert_int_equal(shop->fork.stage, FORK_DIVERGED);
}

/* A failover of east that has ended, in a free slot. */
static struct fsm_plan *add_failover(struct fixture *x, uint8_t to, const char *target)
{
    uint8_t place = fsm_cluster_index(x->state, east);
    struct fsm_plan *p = &x->state->plans[fsm_plans_of(x->state, place) - x->state->plans];
    while (p->token != 0) p++;
    *p = (struct fsm_plan){.kind = PLAN_FAILOVER, .cluster = place, .from = DB1, .to = to, .epoch = ++east->epoch_used};
    p->token = fsm_token_at(x->state, next_commit(x).index);
    FSM_TEXT_SET(p->target, target);
    return p;
}

static void a_fork_is_lifted_only_when_no_other_master_has_opened(void **state)
{
    struct fixture *x = make_set(state);
    struct fsm_plan *failed = add_failover(x, DB2, "0-21-50");
    struct fsm_apply a = next_commit(x);
    fsm_fork_note(&a, east, failed->target);
    char own_writes[FSM_TEXT_SIZE];
    struct text cause = TEXT_ON(own_writes);
    PHRASE_ADD(&cause, x->state->version, keeps_own_writes);
    shop->fork = (struct fsm_fork){.stage = FORK_DIVERGED, .since = shop->last_forked, .at = "0-21-50"};
    FSM_TEXT_SET(shop->fork.why, own_writes);
    assert_non_null(strstr(fsm_fork_show_cause(&shop->fork), "began without writes of this site"));
    struct fsm_plan *next = add_failover(x, DB1, "0-1-100");
    next->ended_reigns[next->ended_reigns_n++] = east->reigns[0];
    assert_null(fsm_fork_find_continuation(x->state, shop)); /* It has not opened. */
    next->step_at[STEP_REPOINT].us = 1;
    assert_ptr_equal(fsm_fork_find_continuation(x->state, shop), next);

    next->ended_reigns[0].epoch = failed->epoch; /* The candidate has opened. */
    assert_null(fsm_fork_find_continuation(x->state, shop));
    next->ended_reigns[0] = east->reigns[0];
    FSM_TEXT_SET(shop->fork.at, "0-21-40"); /* An earlier failover has set the fork. */
    assert_null(fsm_fork_find_continuation(x->state, shop));
    FSM_TEXT_SET(shop->fork.at, failed->target);
    shop->last_forked = next->token + 1; /* Another one has followed. */
    assert_null(fsm_fork_find_continuation(x->state, shop));
    shop->last_forked = shop->fork.since;
    FSM_TEXT_SET(shop->fork.why, "a row is not as it was logged");
    assert_null(fsm_fork_find_continuation(x->state, shop));
    FSM_TEXT_SET(shop->fork.why, own_writes);

    a = next_commit(x);
    assert_int_equal(fsm_fork_lift(&a, shop), FSM_OK);
    assert_int_equal(shop->fork.stage, FORK_UNCHECKED);
    assert_string_equal(shop->fork.at, "0-1-100");
    assert_true(shop->fork.since > next->token); /* What was saved before is not undone. */
    struct work w = work_of(x);
    assert_false(fork_move_back(&w));
    assert_int_equal(fsm_fork_lift(&a, shop), FSM_STALE);
}

static void a_former_master_keeps_nothing_beyond_the_fork(void **state)
{
    struct fixture *x = *state;
    east = enrol_as(x, "east", 11);
    shop = enrol_as(x, "shop", 1);
    fixture_failover_until(x, STEP_DONE);
    join(x);
    fork_at(x, "0-2-150");
    assert_string_equal(shop->servers[DB1].fork.at, "0-1-100");
    fork_at(x, "0-1-98");
    assert_string_equal(shop->servers[DB1].fork.at, "0-1-98");
}

static void a_forked_site_gets_no_source_and_no_new_head_during_its_undo(void **state)
{
    struct fixture *x = make_set(state);
    fork_at(x, "0-1-100");
    fixture_begin(x, PLAN_LINK)->link = (struct fsm_link){.channel = "site-shop", .source = {"east", 2}};
    fixture_ok(x);
    fixture_step(x, STEP_REPOINT);
    fixture_refused(x, FSM_UNSAFE, "that its primary lacks");
    fixture_end(x, PLAN_STATE_FAILED);
    fixture_ok(x);
    shop->fork.stage = FORK_UNDOING;
    fixture_begin(x, PLAN_FAILOVER)->to = DB2;
    fixture_refused(x, FSM_UNSAFE, "being undone");
}

static void undo_tail_of_head(struct fixture *x)
{
    fork_at(x, "0-1-100");
    begin_check(x, DB1);
    fixture_ok(x);
    fixture_step(x, STEP_PREPARE);
    fixture_ok(x);
    x->command.kind = CMD_SALVAGE;
    x->command.u.salvage = (struct fsm_cmd_salvage){
        .token = shop->plan, .tail = {.size = 3, .after = "0-1-100", .until = "0-1-105"}, .piece = "AAAA"};
    fixture_ok(x);
    fixture_step(x, STEP_CATCH_UP);
    fixture_ok(x);
    fixture_step(x, STEP_APPLY);
    fixture_ok(x);
}

static void a_server_that_misses_the_undo_is_compared_in_full(void **state)
{
    struct fixture *x = make_set(state);
    struct fsm_server *absent = &shop->servers[DB3];
    absent->state = SERVER_QUARANTINED;
    FSM_TEXT_SET(absent->reason, "by an operator");
    undo_tail_of_head(x);
    assert_int_equal(fsm_doubt_next_check(&shop->servers[DB2].doubt), CHECK_PART);
    assert_true(fsm_doubt_keeps_out(&absent->doubt));
    assert_int_equal(fsm_doubt_next_check(&absent->doubt), CHECK_ALL);
    assert_survives_snapshot(x);
}

static void so_is_a_copy_that_was_made_before_it(void **state)
{
    struct fixture *x = make_set(state);
    struct fsm_server *s = &shop->servers[DB3];
    s->state = SERVER_QUARANTINED;
    FSM_TEXT_SET(s->reason, "by an operator");
    s->job = (struct fsm_job){.id = 1, .token = 1, .kind = JOB_REBUILD, .step = JOB_STEP_SWAP,
                              .state = PLAN_STATE_RUNNING, .tries_n = 1};
    undo_tail_of_head(x);
    x->command.kind = CMD_JOB;
    x->command.u.job = (struct fsm_cmd_job){
        .cluster = "shop", .server = "db3", .act = JOB_ACT_ADVANCE, .token = 1, .step = JOB_STEP_FOLLOW};
    fixture_ok(x);
    assert_int_equal(s->doubt.causes, DOUBT_BY_COPY | DOUBT_BY_MISSED_UNDO);
}

static void a_primary_with_another_history_leaves_no_site_to_be_undone(void **state)
{
    struct fixture *x = make_set(state);
    fork_at(x, "0-1-100");
    struct fsm_apply a = next_commit(x);
    fsm_site_set_primary(&a, shop, "", NULL);
    fsm_fork_site(&a, east, shop);
    assert_false(fsm_is_forked(shop));
    assert_int_equal(east->fork.stage, FORK_DIVERGED);
}

static struct fsm_cmd_job *job_of_head(struct fixture *x, enum fsm_job_act act)
{
    x->command.kind = CMD_JOB;
    x->command.u.job = (struct fsm_cmd_job){.cluster = "shop", .server = "db1", .act = act, .kind = JOB_REBUILD,
                                            .token = shop->servers[DB1].job.token, .step = JOB_STEP_SWAP,
                                            .state = PLAN_STATE_FAILED, .peer = "db3", .peer_site = "east"};
    return &x->command.u.job;
}

static struct fixture *begin_discard_of_head(void **state)
{
    struct fixture *x = make_set(state);
    job_of_head(x, JOB_ACT_BEGIN)->flags = JOB_BY_OPERATOR | JOB_DISCARDS;
    fixture_ok(x);
    return x;
}

/* The head may have writes that the primary has lost. */
static void a_failover_of_the_primary_cancels_a_discard_that_waits(void **state)
{
    fork_at(begin_discard_of_head(state), "0-1-100");
    assert_int_equal(shop->servers[DB1].job.state, PLAN_STATE_ABORTED);
}

static void and_so_does_a_site_failover(void **state)
{
    struct fsm_apply a = next_commit(begin_discard_of_head(state));
    fsm_fork_site(&a, NULL, east);
    assert_int_equal(shop->servers[DB1].job.state, PLAN_STATE_ABORTED);
}

static void a_site_keeps_its_data_until_a_copy_of_the_present_history_is_there(void **state)
{
    struct fixture *x = make_set(state);
    job_of_head(x, JOB_ACT_BEGIN)->peer_site[0] = '\0';
    fixture_refused(x, FSM_INVALID, "copies from the primary");
    job_of_head(x, JOB_ACT_BEGIN);
    fixture_ok(x);
    assert_string_equal(east->servers[DB3].job.peer_site, "shop");
    fork_at(x, "0-1-100");
    job_of_head(x, JOB_ACT_ADVANCE);
    fixture_refused(x, FSM_UNSAFE, "has failed over during the copy");
    job_of_head(x, JOB_ACT_END);
    fixture_ok(x);

    (void)TEXT_COPY(job_of_head(x, JOB_ACT_BEGIN)->peer, "db1");
    fixture_ok(x);
    job_of_head(x, JOB_ACT_ADVANCE);
    fixture_ok(x);
    assert_false(fsm_is_forked(shop) || fsm_site_is_copied(shop));
    assert_int_equal(shop->servers[DB2].state, SERVER_NEW);
    job_of_head(x, JOB_ACT_ADVANCE)->step = JOB_STEP_FOLLOW;
    fixture_ok(x);
    assert_true(fsm_site_is_copied(shop));
    assert_survives_snapshot(x);
    struct fsm_apply a = next_commit(x);
    fsm_fork_note(&a, east, "0-2-200");
    assert_string_equal(shop->fork.at, "0-2-200");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        FSM_TEST(positions_are_judged_with_their_server_ids),
        FSM_TEST(the_earliest_fork_counts_for_each_server),
        FSM_TEST(a_fork_is_lifted_only_when_no_other_master_has_opened),
        FSM_TEST(a_former_master_keeps_nothing_beyond_the_fork),
        FSM_TEST(a_forked_site_gets_no_source_and_no_new_head_during_its_undo),
        FSM_TEST(a_server_that_misses_the_undo_is_compared_in_full),
        FSM_TEST(so_is_a_copy_that_was_made_before_it),
        FSM_TEST(a_primary_with_another_history_leaves_no_site_to_be_undone),
        FSM_TEST(a_failover_of_the_primary_cancels_a_discard_that_waits),
        FSM_TEST(and_so_does_a_site_failover),
        FSM_TEST(a_site_keeps_its_data_until_a_copy_of_the_present_history_is_there),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
