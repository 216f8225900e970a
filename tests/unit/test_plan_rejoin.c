/* A former master that is back (plan/repair/kind_rejoin.c, fsm/kinds/kind_rejoin.c). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fsm/salvage.h"
#include "lib/longtext.h"
#include "plan/due/returning.h"
#include "plan/rules/overrun.h"
#include "plan_world.h"
#include "proto/convert.h"

enum { DB1 = 0, DB2 = 1, DB3 = 2 };

static struct world *w;

static struct fsm_server *db1(void)
{
    return &world_cluster(w)->servers[DB1];
}

/* db1 was master, died, and was replaced. */
static void begin_as(uint32_t version, enum fsm_durability durability)
{
    w = world_begin(3, durability);
    w->state->version = version;
    w->state->version_since = version > 1 ? w->state->index : 0;
    w->servers[DB1].alive = false;
    w->servers[DB1].down_at = w->now;
    world_run(w, 5000);
    assert_int_not_equal(world_cluster(w)->master, DB1);
    assert_int_equal(db1()->state, SERVER_QUARANTINED);
}

static void begin(uint32_t version)
{
    begin_as(version, DURABILITY_PREFER_LOSSLESS);
}

static int teardown(void **state)
{
    (void)state;
    return world_end_clean(w);
}

static bool follows(void)
{
    return w->servers[DB1].receiving && w->servers[DB1].source == (int)world_cluster(w)->master;
}

static unsigned attempts(void)
{
    unsigned n = 0;
    for (unsigned i = 0; i < FSM_PLANS_MAX; i++) {
        n += w->state->plans[i].token != 0 && w->state->plans[i].kind == PLAN_REJOIN;
    }
    return n;
}

static void assert_stays_out(const char *why)
{
    char buffer[FSM_TEXT_SIZE * 2];
    struct text t = TEXT_ON(buffer);
    world_run(w, 10000);
    assert_int_equal(db1()->state, SERVER_QUARANTINED);
    assert_false(follows());
    plan_report_returning(w->state, 0, w->view, DB1, &t);
    if (strstr(buffer, why) == NULL) fail_msg("expected \"%s\" in \"%s\"", why, buffer);
}

static const char *try_failover(void)
{
    static char said[2048];
    static struct fsm_command command;
    struct text t = TEXT_ON(said);
    struct plan_input in;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    world_run(w, 3000);
    world_input(w, &in, outcomes);
    assert_int_equal(plan_operator_failover(&in, FSM_SERVER_NONE, false, &command, &t), FSM_UNSAFE);
    return said;
}

static void a_lower_durability_is_advised_only_without_a_master(void **state)
{
    (void)state;
    begin_as(3, DURABILITY_LOSSLESS);
    world_cluster(w)->paused = true; /* So db1 does not rejoin. */
    world_restart(&w->servers[DB1]);
    assert_non_null(strstr(try_failover(), "db1 is back, and can be that replica once it has rejoined"));
    assert_null(strstr(try_failover(), "prefer-lossless"));
    w->servers[DB2].alive = false;
    w->servers[DB2].down_at = w->now;
    assert_non_null(strstr(try_failover(), "apply prefer-lossless until it has rejoined"));
}

static void it_becomes_a_replica_and_then_the_acker(void **state)
{
    (void)state;
    begin(2);
    w->servers[DB3].alive = false; /* The acker: commits wait for it, until the master continues without one. */
    w->servers[DB2].is_busy = true;
    world_restart(&w->servers[DB1]);
    world_run(w, 10000);
    assert_int_equal(db1()->state, SERVER_MEMBER);
    assert_string_equal(PHRASE_SHOWN(db1()->reason), "");
    assert_true(follows());
    assert_true(fsm_set_has(world_cluster(w)->reigns[0].ackers, DB1));
}

static void managers_of_the_first_release_do_not_know_the_plan(void **state)
{
    (void)state;
    begin(1);
    world_restart(&w->servers[DB1]);
    world_run(w, 5000);
    assert_int_equal(db1()->state, SERVER_QUARANTINED);
    assert_int_equal(attempts(), 0);
}

/* No client received OK for it: the ackers had been stopped. */
static void more_than_its_successor_had(void **state)
{
    (void)state;
    begin(2);
    w->servers[DB1].executed++;
    world_restart(&w->servers[DB1]);
    world_run(w, 5000);
    assert_int_equal(db1()->state, SERVER_MEMBER);
}

static struct fsm_plan *failover(void)
{
    for (unsigned i = 0; i < FSM_PLANS_MAX; i++) {
        if (w->state->plans[i].token != 0 && w->state->plans[i].kind == PLAN_FAILOVER) return &w->state->plans[i];
    }
    fail_msg("no failover");
    return NULL;
}

static void more_that_may_have_been_acknowledged(void **state)
{
    (void)state;
    begin(2);
    failover()->ended_reigns[0].lossless = false;
    w->servers[DB1].executed++;
    world_restart(&w->servers[DB1]);
    assert_stays_out("transactions that no other server has");
    assert_int_equal(attempts(), 1); /* It saved them. */
    assert_int_equal(w->state->salvages_n, 1);
    assert_false(w->state->salvages[0].is_undone);
}

/* It lost them in a crash: as a replica it would skip them, since they have its own server_id. */
static void less_than_its_successor_had(void **state)
{
    (void)state;
    begin(2);
    w->servers[DB1].executed--;
    world_restart(&w->servers[DB1]);
    assert_stays_out("it lost transactions that it wrote as master");
    assert_int_equal(attempts(), 0);
}

static void settings_that_lose_transactions(void **state)
{
    (void)state;
    begin(2);
    w->servers[DB1].not_durable = true;
    world_restart(&w->servers[DB1]);
    assert_stays_out("sync_binlog");
}

static void maintenance_and_pause(void **state)
{
    (void)state;
    begin(2);
    db1()->maintenance = true;
    world_restart(&w->servers[DB1]);
    world_run(w, 5000);
    assert_int_equal(attempts(), 0);
    db1()->maintenance = false;
    world_cluster(w)->paused = true;
    assert_stays_out("becomes a replica when the cluster is resumed");
    world_cluster(w)->paused = false;
    world_run(w, 5000);
    assert_int_equal(db1()->state, SERVER_MEMBER);
}

/* The master purged what came after: asking again would not help, and each attempt would push an older plan out of the
 * history. */
static void the_master_refuses_it(void **state)
{
    (void)state;
    begin(2);
    w->servers[world_cluster(w)->master].has_purged = true;
    world_write(&w->servers[world_cluster(w)->master], 3);
    world_restart(&w->servers[DB1]);
    world_run(w, 60000);
    assert_int_equal(db1()->state, SERVER_QUARANTINED);
    assert_in_range(attempts(), 1, 5);
}

/* The position of its failover says nothing about a server that has been a member since. */
static void a_later_quarantine_stays(void **state)
{
    (void)state;
    begin(2);
    (void)TEXT_COPY(db1()->reason, "leaves out data");
    w->servers[DB1].executed++;
    world_restart(&w->servers[DB1]);
    world_run(w, 5000);
    assert_int_equal(attempts(), 0);
}

/* --- without a master --- */

static void lose_successor(void)
{
    assert_int_equal(world_cluster(w)->master, DB2);
    w->servers[DB2].alive = false;
    w->servers[DB2].down_at = w->now;
    world_run(w, 5000);
    assert_int_equal(world_cluster(w)->master, DB2);
}

static void it_is_the_acker_that_a_failover_lacks(void **state)
{
    (void)state;
    begin_as(3, DURABILITY_LOSSLESS);
    lose_successor();
    world_restart(&w->servers[DB1]);
    world_run(w, 5000);
    assert_int_equal(attempts(), 1);
    assert_int_equal(world_cluster(w)->master, DB3);
    assert_true(world_cluster(w)->reigns[0].lossless);
    assert_int_equal(world_cluster(w)->reigns[0].ackers, FSM_BIT(DB1));
}

static void restart_successor(void)
{
    world_restart(&w->servers[DB2]);
    world_run(w, 20000);
    assert_int_equal(world_cluster(w)->master, DB2);
    assert_false(w->servers[DB2].read_only);
}

/* Behind that replica it could not take its place as acker. */
static void it_moves_to_a_master_that_continues(void **state)
{
    (void)state;
    begin_as(3, DURABILITY_LOSSLESS);
    lose_successor();
    world_cluster(w)->reigns[0].lossless = false; /* So no failover begins. */
    world_restart(&w->servers[DB1]);
    world_run(w, 5000);
    assert_int_equal(w->servers[DB1].source, DB3);
    restart_successor();
    assert_true(follows());
}

static void the_master_may_have_what_the_replica_has_purged(void **state)
{
    (void)state;
    begin_as(3, DURABILITY_LOSSLESS);
    lose_successor();
    w->servers[DB3].has_purged = true;
    world_restart(&w->servers[DB1]);
    world_run(w, 2000);
    assert_int_equal(attempts(), 1);
    w->servers[DB1].source = DB3; /* A real server keeps the channel, and its error. */
    w->servers[DB1].io_errno = 1236;
    assert_stays_out("refuses it as a replica");
    restart_successor();
    assert_true(follows());
}

static void assert_waits_for_master(void)
{
    world_restart(&w->servers[DB1]);
    assert_stays_out("once the leader reaches a writable master");
    assert_int_equal(attempts(), 0);
}

static void managers_of_the_second_release_need_a_master(void **state)
{
    (void)state;
    begin_as(2, DURABILITY_LOSSLESS);
    lose_successor();
    assert_waits_for_master();
}

/* A server that is ahead of the new master must not become its acker. */
static void it_follows_no_replica_that_has_less(void **state)
{
    (void)state;
    begin_as(3, DURABILITY_LOSSLESS);
    lose_successor();
    w->servers[DB1].executed = w->servers[DB3].executed + 1;
    world_position(failover()->target, w->servers[DB1].executed);
    assert_waits_for_master();
}

static void it_follows_no_replica_that_has_its_tail(void **state)
{
    (void)state;
    begin_as(3, DURABILITY_LOSSLESS);
    lose_successor();
    w->servers[DB1].executed = w->servers[DB3].executed;
    w->servers[DB3].came_from = w->servers[DB3].wrote_by = DB1 + 1;
    assert_waits_for_master();
}

static void it_follows_no_replica_that_was_written_to(void **state)
{
    (void)state;
    begin_as(3, DURABILITY_LOSSLESS);
    lose_successor();
    world_position_of(world_cluster(w)->reigns[0].since, w->servers[DB3].executed, DB2 + 1);
    world_write(&w->servers[DB3], 1);
    w->servers[DB3].wrote_by = DB3 + 1;
    assert_waits_for_master();
}

/* --- salvages --- */

static enum fsm_code apply(struct fsm_command *c)
{
    struct fsm_result result;
    c->id = (struct fsm_request_id){99, w->state->index, w->state->index};
    fsm_apply(w->state, w->state->index + 1, c, &result);
    assert_null(fsm_invariant(w->state));
    return result.code;
}

static void begin_plan(void)
{
    begin(2);
    struct fsm_command c = {.kind = CMD_PLAN_BEGIN};
    c.u.plan_begin = (struct fsm_cmd_plan_begin){
        .kind = PLAN_REJOIN, .epoch = world_cluster(w)->epoch, .from = DB1, .to = world_cluster(w)->master};
    (void)TEXT_COPY(c.u.plan_begin.cluster, world_cluster(w)->name);
    assert_int_equal(apply(&c), FSM_OK);
}

static enum fsm_code save(uint32_t number, uint32_t pieces, const char *doubt)
{
    char piece[1000] = "";
    struct fsm_command c = {.kind = CMD_SALVAGE};
    c.u.salvage = (struct fsm_cmd_salvage){
        .token = world_cluster(w)->plan, .tail = {.size = pieces * FSM_PIECE_BYTES, .until = "0-1-9"}};
    c.u.salvage.number = number;
    memset(piece, 'A' + (int)number, sizeof(piece) - 1);
    assert_true(LONGTEXT_SET(c.u.salvage.piece, piece) && TEXT_COPY(c.u.salvage.tail.doubt, doubt));
    return apply(&c);
}

static enum fsm_code begin_undo(void)
{
    struct fsm_command c = {.kind = CMD_PLAN_STEP};
    c.u.plan_step = (struct fsm_cmd_plan_step){
        .token = world_cluster(w)->plan, .done = STEP_PREPARE, .next = STEP_APPLY, .target = "0-1-9"};
    return apply(&c);
}

static void nothing_is_undone_before_it_is_saved(void **state)
{
    (void)state;
    begin_plan();
    assert_int_equal(begin_undo(), FSM_UNSAFE);
    assert_int_equal(save(0, 1, "it was not lossless"), FSM_OK);
    assert_int_equal(begin_undo(), FSM_UNSAFE);
    assert_int_equal(save(0, FSM_PIECES_MAX + 1, ""), FSM_INVALID);
    assert_int_equal(save(0, 2, ""), FSM_OK);
    assert_int_equal(begin_undo(), FSM_UNSAFE);
    assert_int_equal(save(2, 2, ""), FSM_STALE);
    assert_int_equal(save(1, 2, ""), FSM_OK);
    assert_int_equal(begin_undo(), FSM_OK);
    assert_int_equal(save(0, 1, ""), FSM_STALE);
}

static void salvages_are_bounded_and_in_snapshots(void **state)
{
    struct fsm_state *back = malloc(sizeof(*back));
    void *data;
    size_t size;
    (void)state;
    begin_plan();
    for (uint32_t i = 0; i <= FSM_SALVAGES_MAX; i++) assert_int_equal(save(0, 1, ""), FSM_OK);
    assert_int_equal(w->state->salvages_n, FSM_SALVAGES_MAX);
    for (uint32_t i = 0; i < 5 * FSM_PIECES_MAX; i++) {
        assert_int_equal(save(i % FSM_PIECES_MAX, FSM_PIECES_MAX, ""), FSM_OK);
    }
    assert_int_equal(w->state->salvages_n, 4);
    assert_false(fsm_salvage_fits(w->state, FSM_SALVAGES_BYTES)); /* Its server waits: the newest one stays. */
    assert_int_equal(proto_snapshot_encode(w->state, &data, &size), 0);
    longtext_sweep();
    assert_int_equal(proto_snapshot_decode(back, data, size, NULL), 0);
    assert_memory_equal(back->salvages, w->state->salvages, sizeof(back->salvages));
    assert_non_null(longtext_get(back->salvages[3].pieces[7]));
    free(data);
    free(back);
}

static void long_positions_travel_with_a_salvage(void **state)
{
    char text[2 * FSM_GTID_SIZE] = "";
    struct fsm_command c = {.kind = CMD_SALVAGE}, back;
    struct fsm_tail *tail = &c.u.salvage.tail;
    void *command, *snapshot;
    size_t command_size, snapshot_size;
    (void)state;
    begin_plan();
    memset(text, '1', sizeof(text) - 1);
    c.u.salvage.token = world_cluster(w)->plan;
    assert_true(LONGTEXT_SET(tail->after, text + 1) && LONGTEXT_SET(tail->until, text));
    assert_int_equal(apply(&c), FSM_OK);
    assert_int_equal(proto_command_encode(&c, &command, &command_size), 0);
    assert_int_equal(proto_snapshot_encode(w->state, &snapshot, &snapshot_size), 0);
    longtext_sweep();
    assert_int_equal(proto_command_decode(&back, command, command_size, NULL), 0);
    assert_true(longtext_get(tail->after) != NULL && longtext_get(tail->until) != NULL);
    longtext_sweep();
    assert_int_equal(proto_snapshot_decode(w->state, snapshot, snapshot_size, NULL), 0);
    assert_true(longtext_get(tail->after) != NULL && longtext_get(tail->until) != NULL);
    free(command);
    free(snapshot);
}

static void a_salvage_follows_a_new_name(void **state)
{
    more_that_may_have_been_acknowledged(state);
    struct fsm_command c = {.kind = CMD_SERVER_CHANGE};
    c.u.server_change = (struct fsm_cmd_server_change){.act = SERVER_ACT_RENAME, .server = "db1", .to = "old"};
    (void)TEXT_COPY(c.u.server_change.cluster, world_cluster(w)->name);
    assert_int_equal(apply(&c), FSM_OK);
    assert_non_null(fsm_salvage_newest(w->state, world_cluster(w), DB1));
}

static void assert_not_rebuilt(uint8_t server, const char *why)
{
    static struct fsm_command c;
    char buffer[FSM_TEXT_SIZE];
    struct text t = TEXT_ON(buffer);
    assert_false(plan_operator_rebuild(&(struct plan_input){.state = w->state, .view = w->view}, server, &c, &t));
    assert_non_null(strstr(buffer, why));
}

static void a_member_is_rebuilt_only_beside_an_open_master(void **state)
{
    (void)state;
    begin(2);
    assert_not_rebuilt(DB2, "it is the master");
    w->servers[DB2].read_only = true;
    world_look(w);
    assert_not_rebuilt(DB3, "no writable master");
    w->servers[DB2].read_only = w->servers[DB2].alive = false;
    world_look(w);
    assert_not_rebuilt(DB3, "no writable master");
    world_cluster(w)->servers[DB3].maintenance = true;
    assert_not_rebuilt(DB3, "in maintenance");
    world_cluster(w)->epoch = 0;
    assert_not_rebuilt(DB3, "not registered");
}

static void no_server_is_rebuilt_that_a_failover_may_need(void **state)
{
    (void)state;
    begin(2);
    struct fsm_cluster *c = world_cluster(w);
    c->reigns[c->reigns_n++] = (struct fsm_reign){.epoch = c->epoch + 1, .master = DB1, .opened = true};
    assert_not_rebuilt(DB3, "a failover did not finish");
    c->reigns_n--;
    c->servers[DB3].state = SERVER_QUARANTINED;
    c->reigns[0].ackers = FSM_BIT(DB3);
    w->servers[DB2].alive = false;
    world_look(w);
    assert_not_rebuilt(DB3, "no writable master");
}

/* It may have the tail of an earlier master, and would pass that on. */
static void a_replica_that_the_master_refuses_is_no_source(void **state)
{
    struct returning r;
    (void)state;
    begin(3);
    w->servers[DB1].alive = w->servers[DB1].read_only = true;
    world_look(w);
    struct fsm_cluster *c = world_cluster(w);
    const struct work work = {.in = &(struct plan_input){.state = w->state, .view = w->view}, .cluster = c};
    (void)TEXT_COPY(c->reigns[0].since, "0-2-100000");
    returning_judge(&work, DB1, &r);
    assert_null(returning_source_problem(&work, &r, DB3));
    w->view->managers[w->view->self].servers[DB3].facts.channels[0].io_errno = 1236;
    assert_non_null(returning_source_problem(&work, &r, DB3));
}

static void reign_rows_that_cannot_be_read_quarantine_no_replica(void **state)
{
    static struct fsm_state copy;
    static struct plan_update update;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    struct plan_input in;
    (void)state;
    begin(3);
    world_write(&w->servers[DB2], 3);
    world_run(w, 2000);
    world_input(w, &in, outcomes);
    copy = *w->state;
    in.state = &copy;
    struct work work = {.in = &in, .cluster = &copy.clusters[0], .update = &update};
    struct view_observation *seen = w->view->managers[w->view->self].servers;
    /* db2 has used the numbers of an undone tail again. */
    copy.salvages[copy.salvages_n++] = (struct fsm_salvage){
        .id = 1, .cluster = "shop", .server = "db2", .is_undone = true, .tail = {.until = "0-2-9999"}};
    TEXT_FORMAT(seen[DB2].facts.reigns, "%llu", (unsigned long long)work.cluster->epoch);

    seen[DB3].facts.reigns_denied = true;
    assert_false(overrun_set_aside(&work));
    assert_non_null(overrun_problem(&work, DB3)); /* Nor is it known to be sound. */
    assert_null(strstr(overrun_problem(&work, DB3), "rebuild"));
    seen[DB3].facts.reigns_denied = false;
    assert_true(overrun_set_aside(&work));
}

static void the_undo_of_a_removed_cluster_counts_only_for_the_same_data(void **state)
{
    static struct fsm_state copy;
    static struct plan_update update;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    struct plan_input in;
    (void)state;
    begin(3);
    world_write(&w->servers[DB2], 3);
    world_run(w, 2000);
    world_input(w, &in, outcomes);
    copy = *w->state;
    in.state = &copy;
    struct work work = {.in = &in, .cluster = &copy.clusters[0], .update = &update};
    struct view_observation *seen = w->view->managers[w->view->self].servers;
    struct fsm_salvage *saved = &copy.salvages[copy.salvages_n++];
    *saved = (struct fsm_salvage){.id = 1, .time = {1000}, .cluster = "shop", .server = "db2", .is_undone = true,
                                  .tail = {.after = "0-2-9990", .until = "0-2-9999"}};
    TEXT_FORMAT(seen[DB2].facts.reigns, "%llu", (unsigned long long)work.cluster->epoch);

    copy.clusters[0].history.id = 999;
    assert_non_null(overrun_problem(&work, DB3));
    copy.clusters[0].history.id = 1001; /* It was enrolled after that undo. */
    assert_false(overrun_set_aside(&work));
    assert_null(overrun_problem(&work, DB3));
    (void)TEXT_COPY(saved->tail.after, "0-1-1"); /* The same servers were added again. */
    assert_true(overrun_set_aside(&work));
}

static void any_manager_may_have_read_the_reign_rows_of_a_lost_master(void **state)
{
    static struct fsm_state copy;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    struct plan_input in;
    (void)state;
    begin(3);
    world_write(&w->servers[DB2], 3);
    world_run(w, 2000);
    world_input(w, &in, outcomes);
    copy = *w->state;
    in.state = &copy;
    struct work work = {.in = &in, .cluster = &copy.clusters[0]};
    struct view_observation *seen = w->view->managers[w->view->self].servers;
    struct view_facts *by_other = &w->view->managers[(w->view->self + 1) % w->view->managers_n].servers[DB2].facts;
    /* db2 has used the numbers of an undone tail again, in the reign before its present one. */
    unsigned long long earlier = copy.clusters[0].epoch++;
    copy.salvages[copy.salvages_n++] = (struct fsm_salvage){
        .id = 1, .cluster = "shop", .server = "db2", .is_undone = true, .tail = {.until = "0-2-9999"}};
    seen[DB2] = (struct view_observation){.outcome = VIEW_REFUSED, .ok_age_ms = -1};

    TEXT_FORMAT(by_other->reigns, "%llu,%llu", earlier + 1, earlier);
    assert_non_null(overrun_problem(&work, DB3));
    TEXT_FORMAT(by_other->reigns, "%llu", earlier); /* That row may have been undone since this reading. */
    assert_null(overrun_problem(&work, DB3));
    TEXT_FORMAT(by_other->reigns, "%llu,%llu", earlier + 1, earlier);
    TEXT_FORMAT(seen[DB3].facts.reigns, "%llu", earlier);
    assert_null(overrun_problem(&work, DB3));
}

int main(void)
{
#define TEST(test) cmocka_unit_test_teardown(test, teardown)
    const struct CMUnitTest tests[] = {
        TEST(it_becomes_a_replica_and_then_the_acker),
        TEST(managers_of_the_first_release_do_not_know_the_plan),
        TEST(more_than_its_successor_had),
        TEST(more_that_may_have_been_acknowledged),
        TEST(less_than_its_successor_had),
        TEST(settings_that_lose_transactions),
        TEST(maintenance_and_pause),
        TEST(the_master_refuses_it),
        TEST(a_later_quarantine_stays),
        TEST(it_is_the_acker_that_a_failover_lacks),
        TEST(managers_of_the_second_release_need_a_master),
        TEST(it_moves_to_a_master_that_continues),
        TEST(the_master_may_have_what_the_replica_has_purged),
        TEST(it_follows_no_replica_that_has_less),
        TEST(it_follows_no_replica_that_has_its_tail),
        TEST(it_follows_no_replica_that_was_written_to),
        TEST(nothing_is_undone_before_it_is_saved),
        TEST(salvages_are_bounded_and_in_snapshots),
        TEST(long_positions_travel_with_a_salvage),
        TEST(a_salvage_follows_a_new_name),
        TEST(a_member_is_rebuilt_only_beside_an_open_master),
        TEST(no_server_is_rebuilt_that_a_failover_may_need),
        TEST(a_replica_that_the_master_refuses_is_no_source),
        TEST(reign_rows_that_cannot_be_read_quarantine_no_replica),
        TEST(the_undo_of_a_removed_cluster_counts_only_for_the_same_data),
        TEST(any_manager_may_have_read_the_reign_rows_of_a_lost_master),
        TEST(a_lower_durability_is_advised_only_without_a_master),
    };

    return cmocka_run_group_tests_name("plan_rejoin", tests, NULL, NULL);
}
