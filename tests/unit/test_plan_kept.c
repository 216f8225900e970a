/* Rules that read ended plans give the same answer after the ring of plans has turned (fsm/keep.c). */
#include "fsm/kind.h"
#include "fsm/salvage.h"
#include "plan/due/repair.h"
#include "plan/failover/revoke.h"
#include "plan/rules/overrun.h"
#include "plan/rules/ring.h"
#include "plan/rules/stopped.h"
#include "tests/unit/revoke_rig.h"

enum { RETRIES = 1, CROWD = FSM_BLOCK_PLACES - 2 }; /* How many other clusters run the plans. */
enum { READER = 1, FIRST_OTHER = 2 };

static struct plan_input input;
static struct work work;

static int setup_group(void **state)
{
    (void)state;
    h = handmade_new();
    h->state.version = FSM_VERSION_MAX;
    cluster = &h->state.clusters[0];
    for (unsigned i = 1; i < FSM_BLOCK_PLACES; i++) {
        h->state.clusters[i] = *cluster;
        struct text name = TEXT_ON(h->state.clusters[i].name);
        text_addf(&name, "c%u", i);
    }
    input = (struct plan_input){.state = &h->state, .view = &h->view, .wall = {HANDMADE_TIME}};
    work = (struct work){.in = &input, .cluster = cluster};
    return 0;
}

static void apply(struct fsm_command *command)
{
    static struct fsm_result result;
    command->version = h->state.version;
    command->id = (struct fsm_request_id){7, h->state.index, h->state.index};
    fsm_try(&h->state, command, &result);
    fsm_skip(&h->state, h->state.index + 1);
    if (result.code != FSM_OK) fail_msg("%s", result.text);
}

/* The state machine chooses its slot. */
static struct fsm_plan *fail_follow(uint8_t place)
{
    static struct fsm_command command;
    const struct fsm_cluster *c = &h->state.clusters[place];
    command = (struct fsm_command){.kind = CMD_PLAN_BEGIN};
    command.u.plan_begin = (struct fsm_cmd_plan_begin){
        .kind = PLAN_FOLLOW, .epoch = c->epoch, .from = DB4, .to = c->master, .acker = FSM_SERVER_NONE};
    TEXT_COPY(command.u.plan_begin.cluster, c->name);
    apply(&command);
    const struct fsm_plan *p = fsm_plan_running(&h->state, place);
    command = (struct fsm_command){.kind = CMD_PLAN_END};
    command.u.plan_end = (struct fsm_cmd_plan_end){.token = p->token, .state = PLAN_STATE_FAILED, .reason = "refused"};
    apply(&command);
    return &h->state.plans[p - h->state.plans];
}

static struct fsm_plan *add(uint8_t place, enum fsm_plan_kind kind, uint8_t from, uint8_t to)
{
    struct fsm_plan *p = fail_follow(place);
    p->kind = kind;
    p->from = from;
    p->to = to;
    p->state = PLAN_STATE_FINISHED;
    p->step = STEP_DONE;
    return p;
}

static struct fsm_plan *add_move(enum fsm_plan_kind kind, uint8_t to, const char *target)
{
    struct fsm_plan *p = add(0, kind, cluster->master, to);
    p->epoch = cluster->epoch = cluster->epoch_used = cluster->reigns[0].epoch = cluster->epoch + 1;
    p->fence = FENCE_F1_ACKS_REVOKED;
    TEXT_COPY(p->target, target);
    cluster->master = cluster->reigns[0].master = to;
    return p;
}

/* Each cluster of a crowd has two different plans, which are more than the ring can keep. */
static void assert_outlasts(bool (*holds)(void), unsigned clusters_n)
{
    for (unsigned i = 0; i < 3 * FSM_PLANS_MAX; i++) {
        if (!holds()) fail_msg("not after %u further plans", i);
        struct fsm_plan *p = fail_follow((uint8_t)(FIRST_OTHER + i % clusters_n));
        if (clusters_n == CROWD && i / CROWD % 2 == 0) p->from = DB3;
    }
}

/* --- a failover that did not finish --- */

/* db2 has written its test row as number 101, and so has the old master a write that it has acknowledged since. */
static bool distrusts_test_write(void)
{
    const struct fsm_plan next = {.kind = PLAN_FAILOVER, .from = DB1};
    struct revoke r = {.is_closed = true, .done = FSM_BIT(DB2), .ackers = FSM_BIT(DB2)};
    TEXT_COPY(r.found[DB1].received, "0-11-101");
    TEXT_COPY(r.found[DB2].received, "0-12-101");
    const struct work failover = {.in = &input, .cluster = cluster, .plan = &next};
    return revoke_find_overtaken(&failover, &r) == FSM_BIT(DB2);
}

static void fail_at_test_write(const char *target)
{
    struct fsm_plan *p = add(0, PLAN_FAILOVER, DB1, DB2);
    p->state = PLAN_STATE_FAILED;
    p->step = STEP_ESTABLISH;
    p->epoch = ++cluster->epoch_used;
    TEXT_COPY(p->target, target);
    cluster->reigns[1] = (struct fsm_reign){.epoch = p->epoch, .master = DB2, .token = p->token};
    cluster->reigns_n = 2;
}

static void a_test_write_hides_no_write_of_the_master(void **state)
{
    (void)state;
    fail_at_test_write("0-11-100");
    (void)fail_follow(0);
    assert_outlasts(distrusts_test_write, CROWD);
}

static void a_failover_that_is_retried_keeps_its_first_target(void **state)
{
    (void)state;
    fail_at_test_write("0-11-100");
    (void)fail_follow(0);
    for (unsigned i = 0; i < 3 * FSM_PLANS_MAX; i++) {
        if (!distrusts_test_write()) fail_msg("not after %u further tries", i);
        fail_at_test_write("0-12-101");
    }
}

/* --- a replica that was away during a failover --- */

static bool has_old_writes(void)
{
    return overrun_hides_master(&work, DB4);
}

static bool has_no_old_writes(void)
{
    return !has_old_writes();
}

static void db4_has(const char *position)
{
    HANDMADE_FACTS(h, DB4, (TEXT_COPY(f->executed, position), TEXT_COPY(f->binlog, position)));
    HANDMADE_FACTS(h, DB4, TEXT_COPY(f->channels[0].received, position));
}

/* The old master has rejoined, so nothing else keeps the failover. */
static void a_tail_on_a_replica_is_still_known(void **state)
{
    (void)state;
    (void)add_move(PLAN_FAILOVER, DB2, "0-11-100");
    db4_has("0-11-105");
    assert_outlasts(has_old_writes, CROWD);
}

static void db1_is_replaced(void)
{
    struct text reason = TEXT_ON(cluster->servers[DB1].reason);
    phrase_add(&reason, h->state.version, &(struct phrase_use){PHRASE_replaced, {"db2", "db2:3312"}});
    cluster->servers[DB1].state = SERVER_QUARANTINED;
    assert_true(fsm_server_is_replaced(&cluster->servers[DB1]));
}

/* The old master is still away, which keeps the failover. db4 has writes of its successor, which has handed over. */
static void writes_of_a_later_master_are_no_tail(void **state)
{
    (void)state;
    (void)add_move(PLAN_FAILOVER, DB2, "0-11-100");
    db1_is_replaced();
    (void)add_move(PLAN_SWITCHOVER, DB3, "0-12-110");
    (void)add_move(PLAN_SWITCHOVER, DB2, "0-13-120");
    db4_has("0-13-115");
    assert_outlasts(has_no_old_writes, CROWD);
}

/* --- a reader that was away during a failover --- */

static bool reader_has_tail(void)
{
    static struct view view;
    char why[FSM_TEXT_SIZE];
    view = h->view;
    TEXT_COPY(view.managers[0].servers[DB1].facts.binlog, "0-11-105");
    TEXT_COPY(view.managers[0].servers[DB1].facts.executed, "0-11-105");
    const struct plan_input in = {.state = &h->state, .cluster = READER, .view = &view};
    struct text text = TEXT_ON(why);
    return ring_has_lost_tail(&(struct work){.in = &in, .cluster = &h->state.clusters[READER]}, &work, &text);
}

/* Its channel was cut, the tail of db1 was undone, and db1 is the master again. */
static void a_tail_on_a_reader_is_still_known(void **state)
{
    (void)state;
    struct fsm_cluster *reader = &h->state.clusters[READER];
    reader->channels[reader->channels_n++].spec = (struct fsm_channel_spec){.name = "out", .from = "shop", .to = "c1"};
    (void)add_move(PLAN_FAILOVER, DB2, "0-11-100");
    TEXT_COPY(add(READER, PLAN_LINK, DB1, FSM_SERVER_NONE)->link.channel, "out");
    h->state.salvages[h->state.salvages_n++] = (struct fsm_salvage){
        .id = h->state.index, .cluster = "shop", .server = "db1", .tail = {.after = "0-11-100", .until = "0-11-105"}};
    (void)add_move(PLAN_SWITCHOVER, DB1, "0-12-102");
    assert_outlasts(reader_has_tail, CROWD);
}

/* --- a candidate that has fetched from another cluster --- */

static struct fsm_plan *fail_fetch(uint8_t candidate, const char *source, const char *target)
{
    struct fsm_cluster *reader = &h->state.clusters[READER];
    struct fsm_plan *p = add(READER, PLAN_FAILOVER, DB1, candidate);
    reader->channels[0].spec = (struct fsm_channel_spec){.name = "out", .from = "shop", .to = "c1"};
    reader->channels_n = 1;
    p->state = PLAN_STATE_FAILED;
    p->step = STEP_PROMOTE;
    p->epoch = ++reader->epoch_used;
    TEXT_COPY(p->link.source.cluster, source);
    TEXT_COPY(p->target, target);
    return p;
}

static bool awaits_fetch(void)
{
    return ring_find_fetch(&work, READER, "0-11-100") != NULL;
}

static void a_link_that_is_not_dropped_stays_named(void **state)
{
    (void)state;
    (void)fail_fetch(DB2, "shop", "");
    (void)fail_fetch(DB2, "", ""); /* This try has ended before it named a source. */
    assert_outlasts(awaits_fetch, CROWD);
}

static void what_a_dropped_link_has_brought_stays_known(void **state)
{
    (void)state;
    (void)fail_fetch(DB2, "", "0-11-105");
    assert_outlasts(awaits_fetch, CROWD);
}

static void a_fetch_that_is_retried_leaves_room_for_other_plans(void **state)
{
    (void)state;
    uint64_t token = fail_follow(0)->token;
    for (unsigned i = 0; i < 3 * FSM_PLANS_MAX; i++) (void)fail_fetch(DB2, "shop", "");
    assert_non_null(fsm_plan_find(&h->state, token));
}

/* --- repairs --- */

static bool cannot_be_locked_out(void)
{
    return !detach_can_be_locked_out(&work, DB3);
}

/* The attachment may have given it the shared account, with which it would still acknowledge. */
static void a_reading_from_before_an_attachment_shows_no_account(void **state)
{
    (void)state;
    TEXT_COPY(h->view.own_users[DB3], "repl_db3");
    HANDMADE_FACTS(h, DB3, TEXT_COPY(f->channels[0].user, "repl_db3"));
    add(0, PLAN_ATTACH, FSM_SERVER_NONE, DB1)->acker = DB3;
    assert_outlasts(cannot_be_locked_out, CROWD);
    HANDMADE_FACTS(h, DB3, f->replica_enabled = true);
    assert_false(cannot_be_locked_out());
}

static void a_kept_failover_does_not_stand_for_a_later_attachment(void **state)
{
    (void)state;
    TEXT_COPY(h->view.own_users[DB3], "repl_db3");
    uint64_t token = add_move(PLAN_FAILOVER, DB1, "0-12-100")->token;
    HANDMADE_FACTS(h, DB3, (f->token = token, TEXT_COPY(f->channels[0].user, "repl_db3")));
    assert_false(cannot_be_locked_out());
    add(0, PLAN_ATTACH, FSM_SERVER_NONE, DB1)->acker = DB3;
    assert_outlasts(cannot_be_locked_out, CROWD);
}

static bool is_stopped_by_plan(void)
{
    return stopped_by_plan(&work, DB4);
}

/* Regent does not start what an operator has stopped. */
static void a_stop_by_a_plan_is_not_taken_for_an_operators(void **state)
{
    (void)state;
    uint64_t token = fail_follow(0)->token;
    HANDMADE_FACTS(h, DB4, (f->token = token, f->channels[0].io = VIEW_IO_NO));
    assert_outlasts(is_stopped_by_plan, RETRIES);
}

static void a_lower_limit_keeps_the_same_plans(void **state)
{
    h->state.limits[LIMIT_PLANS] = 64;
    a_stop_by_a_plan_is_not_taken_for_an_operators(state);
}

/* --- the ring --- */

static void old_failovers_leave_room_for_other_plans(void **state)
{
    for (unsigned i = 0; i < FSM_PLANS_MAX; i++) (void)add_move(PLAN_FAILOVER, i % 2 == 0 ? DB2 : DB1, "0-11-100");
    a_stop_by_a_plan_is_not_taken_for_an_operators(state);
}

static void needed_plans_displace_all_others(void **state)
{
    enum { NEEDED_N = FSM_PLANS_MAX - 4 };
    uint64_t tokens[NEEDED_N];
    (void)state;
    db1_is_replaced();
    for (unsigned i = 0; i < NEEDED_N; i++) tokens[i] = add(0, PLAN_FAILOVER, DB1, DB2)->token;
    for (unsigned i = 0; i < CROWD; i++) (void)fail_follow((uint8_t)(FIRST_OTHER + i));
    for (unsigned i = 0; i < NEEDED_N; i++) assert_non_null(fsm_plan_find(&h->state, tokens[i]));
}

/* The pauses between tries are counted by them. */
static void the_youngest_plans_always_stay(void **state)
{
    uint64_t tokens[3 * FSM_PLANS_MAX];
    (void)state;
    for (unsigned i = 0; i < FSM_PLANS_MAX; i++) (void)add_move(PLAN_FAILOVER, i % 2 == 0 ? DB2 : DB1, "0-11-100");
    for (unsigned i = 0; i < 3 * FSM_PLANS_MAX; i++) {
        tokens[i] = fail_follow(FIRST_OTHER)->token;
        if (i >= 60) assert_non_null(fsm_plan_find(&h->state, tokens[i - 60]));
    }
}

static void a_plan_that_outlasts_a_turn_vouches_for_no_later_one(void **state)
{
    (void)state;
    fail_at_test_write("0-11-100");
    uint64_t token = cluster->reigns[1].token, later = fail_follow(0)->token;
    for (unsigned i = 0; i < 3 * FSM_PLANS_MAX; i++) {
        const struct fsm_plan *p = fsm_plan_find(&h->state, token);
        assert_non_null(p);
        if (fsm_keeps_plans_after(&h->state, p)) assert_non_null(fsm_plan_find(&h->state, later));
        (void)fail_follow(0);
    }
}

static void version_2_drops_in_turn(void **state)
{
    (void)state;
    h->state.version = 2;
    uint64_t token = add_move(PLAN_FAILOVER, DB2, "0-11-100")->token;
    for (unsigned i = 0; i < FSM_PLANS_MAX; i++) (void)fail_follow(FIRST_OTHER);
    assert_null(fsm_plan_find(&h->state, token));
}

int main(void)
{
#define GROUP_TEST(name) cmocka_unit_test_setup_teardown(name, setup_group, teardown)
    const struct CMUnitTest tests[] = {
        GROUP_TEST(a_test_write_hides_no_write_of_the_master),
        GROUP_TEST(a_failover_that_is_retried_keeps_its_first_target),
        GROUP_TEST(a_tail_on_a_replica_is_still_known),
        GROUP_TEST(writes_of_a_later_master_are_no_tail),
        GROUP_TEST(a_tail_on_a_reader_is_still_known),
        GROUP_TEST(a_link_that_is_not_dropped_stays_named),
        GROUP_TEST(what_a_dropped_link_has_brought_stays_known),
        GROUP_TEST(a_fetch_that_is_retried_leaves_room_for_other_plans),
        GROUP_TEST(a_reading_from_before_an_attachment_shows_no_account),
        GROUP_TEST(a_kept_failover_does_not_stand_for_a_later_attachment),
        GROUP_TEST(a_stop_by_a_plan_is_not_taken_for_an_operators),
        GROUP_TEST(a_lower_limit_keeps_the_same_plans),
        GROUP_TEST(old_failovers_leave_room_for_other_plans),
        GROUP_TEST(needed_plans_displace_all_others),
        GROUP_TEST(the_youngest_plans_always_stay),
        GROUP_TEST(a_plan_that_outlasts_a_turn_vouches_for_no_later_one),
        GROUP_TEST(version_2_drops_in_turn),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
