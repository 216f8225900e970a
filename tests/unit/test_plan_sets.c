/* Decisions on MySQL: errant transactions, and fence F1 without a confirmed unit. The world's positions are translated
 * into sets, to which a test adds GTIDs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fsm/kind.h"
#include "model/position.h"
#include "plan/adopt.h"
#include "plan/due/returning.h"
#include "plan/errant.h"
#include "plan/jobs/jobs_private.h"
#include "plan/outside.h"
#include "plan/rules/overrun.h"
#include "plan/unit.h"
#include "tests/unit/plan_world.h"

#define UUID(digit) #digit "0000000-0000-0000-0000-000000000000"
#define MASTER UUID(f) /* Sorts last, where the world looks for the number. */
#define PAST UUID(2) ":1-7," UUID(3) ":1-9:old:1-2" /* db2 and db3 were masters before. */
#define assert_has(text, part) assert_non_null(strstr((text), (part)))

static const char *const uuids[] = {MASTER, UUID(2), UUID(3), UUID(4)};
static struct world *w;
static struct {
    const char *written, *retrieved;
    bool is_unseen; /* No probe shows them before a verb has. */
    bool lacks_plugin, has_resumed;
    int64_t late_ms;    /* The leader's reading is so much older than those of the other servers. */
    int64_t surplus_at; /* Since then it counts one semi-sync client more; 0: it does not. */
} more[4];

static void translate(char position[FSM_GTID_SIZE], uint8_t server, bool has_more)
{
    if (strncmp(position, "0-", 2) != 0) return;
    snprintf(position, FSM_GTID_SIZE, MASTER ":1-%llu", (unsigned long long)world_target(position));
    const char *parts[] = {PAST, more[server].written, more[server].retrieved};
    for (unsigned i = 0; i < (has_more ? 3 : 1); i++) {
        assert_true(parts[i] == NULL || position_add(FLAVOUR_MYSQL, position, parts[i]));
    }
}

static void translate_facts(struct view_facts *f, uint8_t server)
{
    const struct world_verb *v = &w->verbs[server];
    struct view_channel *ch = &f->channels[0];
    if (v->verb.kind == VERB_REVOKE && !v->running && v->ended < w->now) more[server].is_unseen = false;
    bool is_seen = !more[server].is_unseen;
    if (w->servers[server].acks_lost) world_position_of(f->executed, w->servers[server].executed - 1, 0);
    translate(f->executed, server, is_seen);
    translate(f->binlog, server, is_seen);
    translate(ch->received, server, is_seen);
    f->applied[0] = '\0';
    (void)TEXT_COPY(f->mysql.uuid, uuids[server]);
    f->mysql.acks_n = 1;
    f->has_resumed = more[server].has_resumed;
    if (more[server].surplus_at != 0) {
        f->source_clients = 2;
        f->mysql.clients_ms = (uint32_t)(w->now - more[server].surplus_at);
    }
    f->mysql.lacks_semi_sync = more[server].lacks_plugin;
    if (f->channels_n > 0) (void)TEXT_COPY(ch->source_uuid, uuids[ch->source_server_id - 1]);
    if (is_seen && more[server].retrieved != NULL) (void)TEXT_COPY(ch->retrieved, more[server].retrieved);
}

static void run(int64_t ms)
{
    for (int64_t end = w->now + ms; w->now < end;) {
        w->now += WORLD_TICK_MS;
        world_replicate(w);
        world_verbs_run(w);
        world_look(w);
        for (uint8_t i = 0; i < w->servers_n; i++) {
            for (uint8_t m = 0; m < WORLD_MANAGERS; m++) translate_facts(&w->view->managers[m].servers[i].facts, i);
            w->view->managers[w->view->self].servers[i].age_ms += more[i].late_ms;
            translate(w->view->readings[i].received, i, true);
            translate(w->view->readings[i].executed, i, true);
        }
        world_round(w);
    }
}

static void confirm(void)
{
    static struct fsm_command c = {.kind = CMD_CLUSTER_CONFIRM, .u.cluster_confirm.cluster = "shop"};
    assert_int_equal(world_propose(w, &c), FSM_OK);
}

static struct fsm_cluster *begin(bool is_confirmed)
{
    if (w != NULL) world_end_clean(w);
    memset(more, 0, sizeof(more));
    w = world_new(NULL);
    static struct fsm_command raise = {.kind = CMD_VERSION, .u.version = {.from = 1, .to = 2}};
    assert_int_equal(world_propose(w, &raise), FSM_OK);
    world_declare(w, 4, DURABILITY_LOSSLESS);
    world_cluster(w)->flavour = FLAVOUR_MYSQL;
    if (is_confirmed) confirm();
    run(1500);
    world_write(&w->servers[0], 5);
    run(20);
    assert_true(world_cluster(w)->reigns[0].lossless);
    return world_cluster(w);
}

static int end(void **arg)
{
    struct world *ended = w;
    (void)arg;
    w = NULL;
    return world_end_clean(ended);
}

static void kill_master(bool is_forgotten)
{
    w->servers[0].alive = false;
    w->servers[0].down_at = w->now;
    for (uint8_t m = 0; is_forgotten && m < WORLD_MANAGERS; m++) {
        w->view->managers[m].servers[0].facts = (struct view_facts){0};
    }
}

static const struct fsm_plan *first_plan(enum fsm_plan_kind kind)
{
    for (unsigned i = 0; i < FSM_PLANS_MAX; i++) {
        if (w->state->plans[i].kind == kind) return &w->state->plans[i];
    }
    return NULL;
}

static char said[4096];

static enum fsm_code command(enum fsm_plan_kind kind, bool accept_loss)
{
    static struct fsm_command c;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    struct plan_input in;
    struct text t = TEXT_ON(said);
    world_input(w, &in, outcomes);
    enum fsm_code code = kind == PLAN_FAILOVER ? plan_operator_failover(&in, 1, accept_loss, &c, &t)
                         : kind == PLAN_ADOPT  ? plan_operator_adopt(&in, 1, accept_loss, &c, &t)
                                               : plan_operator_switchover(&in, 1, 0, &c, &t);
    return code == FSM_OK ? world_propose(w, &c) : code;
}

static const char *report(uint8_t server)
{
    struct text t = TEXT_ON(said);
    (void)errant_report(w->state, world_cluster(w), w->view, server, &t);
    return said;
}

/* --- errant transactions --- */

static const char *const errants[] = {UUID(2) ":8", UUID(2) ":fix:1", UUID(9) ":1"};

static void errant_backup_is_replaced_until_it_is_cured(void **arg)
{
    (void)arg;
    for (unsigned i = 0; i < ARRAY_LEN(errants); i++) {
        const struct fsm_cluster *c = begin(true);
        more[1].written = errants[i];
        run(2000);
        assert_true(fsm_server_is_errant(&c->servers[1]));
        assert_has(report(1), errants[i]);
        assert_has(report(1), "SET gtid_next");
        assert_int_equal(c->reigns[0].ackers, FSM_BIT(2));
        assert_false(w->servers[1].replica_flag);
        more[0].written = more[2].retrieved = more[3].retrieved = errants[i];
        run(100);
        assert_int_equal(c->servers[1].state, SERVER_MEMBER);
    }
}

static void number_of_the_master_has_no_cure(void **arg)
{
    (void)arg;
    const struct fsm_cluster *c = begin(true);
    more[3].written = MASTER ":200";
    run(100);
    world_write(&w->servers[0], 100);
    run(100);
    assert_has(PHRASE_SHOWN(c->servers[3].reason), "would skip those transactions: rebuild it (" MASTER ":200)");
}

static void older_reading_of_the_master_raises_no_alarm(void **arg)
{
    (void)arg;
    const struct fsm_cluster *c = begin(true);
    w->servers[0].frozen = true;
    w->servers[0].down_at = w->now;
    w->servers[1].received += 3;
    more[2].retrieved = UUID(3) ":10";
    more[3].written = UUID(9) ":1"; /* Its channel was set up again since. */
    w->servers[2].moved_at = w->servers[3].moved_at = w->now;
    run(400);
    for (uint8_t i = 1; i < 4; i++) {
        assert_int_equal(c->servers[i].state, SERVER_MEMBER);
        assert_string_equal(report(i), "");
    }
}

static void transaction_of_an_earlier_source_is_found(void **arg)
{
    (void)arg;
    const struct fsm_cluster *c = begin(true);
    more[2].written = more[3].retrieved = UUID(3) ":10";
    run(200);
    assert_true(fsm_server_is_errant(&c->servers[2]) && fsm_server_is_errant(&c->servers[3]));
}

/* The master was rebuilt since, so no server has the UUID of that tail any more. */
static void tail_under_a_retired_uuid_is_found(void **arg)
{
    (void)arg;
    const struct fsm_cluster *c = begin(true);
    more[3].retrieved = UUID(9) ":1-3";
    run(200);
    assert_true(fsm_server_is_errant(&c->servers[3]));
    assert_has(report(3), UUID(9) ":1-3");
}

static void replica_that_returns_with_a_tail_is_not_repointed(void **arg)
{
    (void)arg;
    const struct fsm_cluster *c = begin(true);
    w->servers[3].alive = false;
    kill_master(false);
    run(600);
    assert_int_equal(first_plan(PLAN_FAILOVER)->step, STEP_REPOINT);
    more[3].retrieved = MASTER ":106-110";
    w->servers[3].alive = true;
    run(600);
    assert_int_equal(c->master, 1);
    assert_int_equal(w->servers[3].source, 0);
}

static void last_moment_write_stays_out_of_the_target(void **arg)
{
    (void)arg;
    for (unsigned i = 0; i < 4 * ARRAY_LEN(errants); i++) {
        const struct fsm_cluster *c = begin(true);
        uint8_t errant = 1 + i % 2;
        more[errant].written = errants[i / 4];
        more[errant].is_unseen = true;
        kill_master(i % 4 >= 2);
        run(600);
        assert_int_equal(c->master, 3 - errant);
        assert_int_equal(c->backup, 3);
        bool has_gtid_of_successor = errant == 2 && i / 4 < 2;
        assert_has(PHRASE_SHOWN(c->servers[errant].reason), has_gtid_of_successor ? "would skip" : ERRANT_REASON);
        assert_false(position_contains(FLAVOUR_MYSQL, first_plan(PLAN_FAILOVER)->target, errants[i / 4]));
        assert_true(position_contains(FLAVOUR_MYSQL, first_plan(PLAN_FAILOVER)->target, PAST "," MASTER ":1-105"));
    }
}

static void last_write_of_the_master_counts_under_any_uuid(void **arg)
{
    (void)arg;
    for (unsigned i = 0; i < ARRAY_LEN(errants); i++) {
        const struct fsm_cluster *c = begin(true);
        more[1].retrieved = errants[i];
        more[1].is_unseen = true;
        kill_master(true);
        run(600);
        assert_int_equal(c->master, 1);
        assert_true(position_contains(FLAVOUR_MYSQL, first_plan(PLAN_FAILOVER)->target, errants[i]));
    }
}

/* No manager has read the master, and db2 and db3 both have the GTID. */
static bool is_errant_on_two(const char *gtid, int source_of_db3)
{
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    struct plan_input in;
    const struct fsm_cluster *c = begin(true);
    more[1].written = more[2].written = gtid;
    w->servers[2].source = source_of_db3;
    kill_master(true);
    run(WORLD_TICK_MS);
    world_input(w, &in, outcomes);
    return errant_is_in(&(struct work){.in = &in, .cluster = c}, gtid);
}

static void replica_is_no_witness_for_what_its_source_wrote(void **arg)
{
    (void)arg;
    assert_true(is_errant_on_two(UUID(2) ":8", 1));
    assert_false(is_errant_on_two(UUID(2) ":8", 0)); /* The master has cured it. */
    assert_false(is_errant_on_two(UUID(9) ":1", 1)); /* The master has it from outside. */
}

/* The master has cured a write on the backup. No channel from it shows that: a source sends no GTID that is there. */
static void cured_write_on_the_backup_of_a_chain_holds_up_no_failover(void **arg)
{
    (void)arg;
    struct fsm_cluster *c = begin(true);
    c->replicas_from_backup = true;
    run(10000);
    assert_true(w->servers[2].source == 1 && w->servers[3].source == 1);
    for (unsigned i = 0; i < ARRAY_LEN(more); i++) more[i].written = UUID(2) ":8";
    run(1000);
    kill_master(true);
    run(3000);
    assert_int_equal(c->master, 1);
    assert_true(position_contains(FLAVOUR_MYSQL, first_plan(PLAN_FAILOVER)->target, UUID(2) ":8"));
}

static void write_that_only_an_errant_acker_has_is_not_given_up(void **arg)
{
    (void)arg;
    const struct fsm_cluster *c = begin(true);
    more[1].written = errants[0];
    more[1].is_unseen = true;
    more[1].retrieved = MASTER ":106";
    kill_master(false);
    run(600);
    assert_int_equal(c->master, 0);
    assert_has(PHRASE_SHOWN(first_plan(PLAN_FAILOVER)->reason),
               "cannot be fetched from db2: its errant ones would come too");
    assert_has(report(1), "stays down, promote db2 by hand, then regent accept-promotion shop");

    w->servers[1].read_only = w->servers[1].applier = false;
    run(100);
    assert_int_equal(command(PLAN_ADOPT, false), FSM_OK);
    run(200);
    assert_int_equal(c->master, 1);
    assert_false(position_contains(FLAVOUR_MYSQL, first_plan(PLAN_ADOPT)->target, errants[0]));
}

static void no_promotion_by_hand_is_advised_beside_a_master_that_refuses_logins(void **arg)
{
    (void)arg;
    (void)begin(true);
    more[3].written = errants[2];
    run(100);
    w->servers[0].login_refused = true;
    run(600);
    assert_has(report(3), "leave it as it is");
}

static void errant_server_is_trusted_only_without_a_master(void **arg)
{
    struct text t = TEXT_ON(said);
    (void)arg;
    struct fsm_cluster *c = begin(true);
    const struct plan_input in = {.state = w->state, .view = w->view};
    more[3].written = errants[2];
    run(100);
    assert_false(plan_operator_trust(&in, 3, &t));
    c->paused = true;
    kill_master(false);
    run(100);
    assert_true(plan_operator_trust(&in, 3, &t));
}

static void switchover_to_an_errant_candidate_is_undone(void **arg)
{
    (void)arg;
    const struct fsm_cluster *c = begin(true);
    assert_int_equal(command(PLAN_SWITCHOVER, false), FSM_OK);
    more[1].written = errants[0];
    run(1000);
    assert_int_equal(c->master, 0);
    assert_false(w->servers[0].read_only);
    assert_has(PHRASE_SHOWN(first_plan(PLAN_SWITCHOVER)->reason), errants[0]);
}

static void channel_from_outside_hides_only_its_own(void **arg)
{
    (void)arg;
    const struct fsm_cluster *c = begin(true);
    struct view_facts *f = &w->view->managers[0].servers[3].facts;
    f->channels[f->channels_n++] = (struct view_channel){
        .source_server_id = 99, .source_uuid = UUID(8), .retrieved = UUID(3) ":9," UUID(9) ":t:5"};
    (void)TEXT_COPY(f->executed, UUID(3) ":1-9," UUID(4) ":1," UUID(8) ":1-3," UUID(9) ":1:t:1-5," MASTER ":1-5");
    outside_set_apart(c, &w->view->managers[0], 3, f);
    assert_string_equal(f->executed, UUID(3) ":1-9," UUID(4) ":1," MASTER ":1-5");
}

/* --- units --- */

static void lost_master_without_a_confirmed_unit_needs_an_operator(void **arg)
{
    (void)arg;
    const struct fsm_cluster *c = begin(false);
    assert_false(unit_is_too_late(c, w->view));
    kill_master(false);
    run(600);
    assert_null(first_plan(PLAN_FAILOVER));
    assert_has(w->update->why, "bring back db1 (last resort: regent failover shop --accept-loss)");
    assert_true(unit_is_too_late(c, w->view));
    assert_int_equal(command(PLAN_FAILOVER, false), FSM_UNSAFE);
    assert_int_equal(command(PLAN_FAILOVER, true), FSM_OK);
    assert_has(said, "LOSS ACCEPTED: the unit of db1");
    run(3500);
    assert_int_equal(c->master, 1);
    assert_int_equal(first_plan(PLAN_FAILOVER)->fence, fsm_fence_none);
}

static void master_that_can_be_closed_needs_no_confirmation(void **arg)
{
    const enum fsm_plan_kind kinds[] = {PLAN_FAILOVER, PLAN_SWITCHOVER};
    (void)arg;
    for (unsigned i = 0; i < ARRAY_LEN(kinds); i++) {
        const struct fsm_cluster *c = begin(false);
        assert_int_equal(command(kinds[i], false), FSM_OK);
        run(600);
        assert_int_equal(c->master, 1);
        assert_int_equal(first_plan(kinds[i])->fence, FENCE_F2_CLOSED);
    }
}

static void master_that_is_lost_before_it_is_closed_is_not_fenced(void **arg)
{
    (void)arg;
    begin(false);
    assert_int_equal(command(PLAN_FAILOVER, false), FSM_OK);
    kill_master(false);
    run(WORK_GIVE_UP_MS + 100);
    assert_has(PHRASE_SHOWN(first_plan(PLAN_FAILOVER)->reason), "the unit of db1 is not confirmed");
}

static void new_host_needs_its_own_confirmation(void **arg)
{
    static struct fsm_command change = {.kind = CMD_SERVER_CHANGE};
    const struct fsm_cmd_server_change changes[] = {
        {.cluster = "shop", .server = "db3", .act = SERVER_ACT_MOVE, .to = "127.0.0.1:1"},
        {.cluster = "shop", .server = "db4", .act = SERVER_ACT_ENROL, .server_id = 44},
        {.cluster = "shop", .server = "db5", .act = SERVER_ACT_ENROL, .to = "127.0.0.1:2"},
    };
    (void)arg;
    const struct fsm_cluster *c = begin(true);
    for (unsigned i = 0; i < ARRAY_LEN(changes); i++) {
        change.u.server_change = changes[i];
        assert_int_equal(world_propose(w, &change), FSM_OK);
        assert_int_equal(unit_unconfirmed(c), FSM_BIT(i + 2));
        confirm();
    }
}

/* --- messages --- */

static void long_sets_are_shown_by_their_difference(void **arg)
{
    (void)arg;
    assert_string_equal(gtid_brief(PAST ",\n" MASTER ":1-5", PAST "," MASTER ":1-9").text, MASTER ":1-5 and 18 more");
    assert_string_equal(gtid_brief(PAST, PAST).text, "18 GTIDs");
    assert_string_equal(gtid_brief(PAST, "").text, UUID(2) ":1-7," UUID(3) ":1-9 and 2 more");
    assert_string_equal(gtid_brief(MASTER ":1:3:5", MASTER ":1:3").text, MASTER ":5 and 2 more");
    assert_string_equal(gtid_brief("0-1-5,1-1-7", "0-1-5").text, "0-1-5,1-1-7");
}

/* A rebuild from a dump loses the plugins that INSTALL PLUGIN had loaded. */
static void replica_without_plugins_is_reported_and_never_chosen(void **arg)
{
    (void)arg;
    struct fsm_cluster *c = begin(true);
    more[2].lacks_plugin = true;
    run(100);
    assert_has(diagnose_server(c, w->view, 2), "lacks a semi-sync plugin");
    kill_master(false);
    run(3000);
    assert_int_equal(c->master, 1);
    assert_int_equal(fsm_reign_current(c)->ackers, FSM_BIT(3));
}

/* db2 has replaced db1. The test changes a copy of the state, and the leader's facts. */
static struct fsm_state copy;

static struct work after_failover(void)
{
    static struct verb_outcome outcomes[FSM_SERVERS_MAX];
    static struct plan_input in;
    static struct plan_update update;
    (void)begin(true);
    kill_master(false);
    run(3000);
    world_input(w, &in, outcomes);
    copy = *w->state;
    in.state = &copy;
    update = (struct plan_update){0};
    return (struct work){.in = &in, .cluster = &copy.clusters[0], .update = &update};
}

static struct view_facts *seen_at(uint8_t server, const char *position)
{
    struct view_facts *f = &w->view->managers[w->view->self].servers[server].facts;
    (void)TEXT_COPY(f->executed, position);
    (void)TEXT_COPY(f->binlog, position);
    (void)TEXT_COPY(f->channels[0].received, position);
    return f;
}

static const char *obstacle_to_db1(const struct work *work)
{
    struct returning r;
    returning_judge(work, 0, &r);
    return r.needs == RETURNING_NOTHING ? "none" : r.obstacle;
}

/* Auto-position would let it follow in each of these cases. */
static void former_master_with_more_than_the_master_stays_out(void **arg)
{
    (void)arg;
    struct work work = after_failover();
    struct view_facts *f = seen_at(0, first_plan(PLAN_FAILOVER)->target);
    assert_string_equal(obstacle_to_db1(&work), "none");

    /* An earlier attempt has made it follow a master that is lost now. */
    f->token = 9999;
    f->channels_n = 1;
    f->channels[0].io = VIEW_IO_CONNECTING;
    copy.plans[FSM_PLANS_MAX - 1] = (struct fsm_plan){.token = f->token, .kind = PLAN_REJOIN, .step = STEP_REPOINT};
    assert_string_equal(obstacle_to_db1(&work), "none");
    assert_true(position_add(FLAVOUR_MYSQL, f->channels[0].received, UUID(4) ":1"));
    assert_has(obstacle_to_db1(&work), "has received transactions that were lost");
    assert_true(position_add(FLAVOUR_MYSQL, f->executed, UUID(4) ":1"));
    assert_has(obstacle_to_db1(&work), "has replicated transactions");

    seen_at(0, first_plan(PLAN_FAILOVER)->target)->channels_n = 0;
    (void)seen_at(1, PAST); /* A later failover has accepted a loss. */
    assert_has(obstacle_to_db1(&work), "has transactions that were lost");
}

static void replica_with_undone_gtids_is_kept_out_when_they_are_used_again(void **arg)
{
    (void)arg;
    struct work work = after_failover();
    copy.salvages[copy.salvages_n++] = (struct fsm_salvage){
        .id = 1, .cluster = "shop", .server = "db2", .is_undone = true,
        .tail = {.after = PAST, .until = PAST "," UUID(2) ":8"}};
    (void)seen_at(3, PAST);
    assert_false(overrun_keep_out(&work));
    (void)seen_at(3, copy.salvages[0].tail.until);
    assert_true(overrun_keep_out(&work));
    assert_string_equal(work.update->command.u.server_state.server, "db4");

    /* As the removal of the old master leaves the record of its failover. */
    for (struct fsm_plan *p = copy.plans; p < copy.plans + FSM_PLANS_MAX; p++) {
        if (p->kind != PLAN_FAILOVER) continue;
        p->from = FSM_SERVER_NONE;
        p->ended_reigns_n = 0;
    }
    work.update->propose = false;
    assert_true(overrun_keep_out(&work));
}

static void outdated_copy_stays_out_whatever_becomes_of_its_job(void **arg)
{
    static const struct fsm_job jobs[] = {
        {.kind = JOB_REBUILD, .step = JOB_STEP_FOLLOW, .state = PLAN_STATE_FAILED},
        {.kind = JOB_REBUILD, .step = JOB_STEP_FOLLOW, .state = PLAN_STATE_FAILED, .flags = JOB_IS_FINAL},
        {.kind = JOB_REBUILD, .step = JOB_STEP_FOLLOW, .state = PLAN_STATE_ABORTED},
        {.kind = JOB_START, .step = JOB_STEP_RUN, .state = PLAN_STATE_FINISHED},
    };
    (void)arg;
    struct work work = after_failover();
    struct fsm_server *db4 = &copy.clusters[0].servers[3];
    struct text reason = TEXT_ON(db4->reason);
    copy.salvages[copy.salvages_n++] = (struct fsm_salvage){
        .id = 1, .cluster = "shop", .server = "db2", .is_undone = true,
        .tail = {.after = PAST, .until = PAST "," UUID(2) ":8"}};
    db4->state = SERVER_QUARANTINED;
    WORK_SAY(&work, &reason, being_rebuilt);
    db4->doubt = (struct fsm_doubt){.id = 2, .state = DOUBT_OPEN, .causes = DOUBT_BY_COPY};
    (void)seen_at(1, copy.salvages[0].tail.until);
    seen_at(3, copy.salvages[0].tail.until)->identity[0] = '\0';
    for (size_t i = 0; i < ARRAY_LEN(jobs); i++) {
        db4->job = jobs[i];
        if (returning_admit_rebuilt(&work)) fail_msg("it is admitted after job %zu", i);
    }
    copy.salvages_n--;
    db4->fork.stage = FORK_DIVERGED; /* The same when its site has undone a tail. */
    assert_false(returning_admit_rebuilt(&work));
    copy.salvages_n++;
    db4->doubt.state = DOUBT_NOT_COMPARED; /* That copy was in service, and an operator has made the present one. */
    assert_true(returning_admit_rebuilt(&work));
}

static void acker_that_is_counted_twice_ends_the_proof_only_if_that_lasts(void **arg)
{
    (void)arg;
    struct fsm_cluster *c = begin(true);
    run(3000);
    more[0].surplus_at = w->now;
    run(2000);
    w->view->managers[w->view->self].servers[0].outcome = VIEW_LOST; /* The leader is the first to lose the master. */
    world_round(w);
    run(100);
    assert_true(c->reigns[0].lossless);
    run(1000);
    assert_false(c->reigns[0].lossless);
}

/* --- transactions that change no row --- */

static struct fsm_cluster *begin_with_own(const char *gtids, bool is_harmless)
{
    struct fsm_cluster *c = begin(true);
    static struct fsm_command raise = {.kind = CMD_VERSION, .u.version = {.from = 2, .to = 3}};
    assert_int_equal(world_propose(w, &raise), FSM_OK);
    more[2].written = gtids;
    w->servers[2].has_flushed = is_harmless;
    return c;
}

static const struct fsm_plan *run_until_judged(void)
{
    for (int i = 0; i < 500; i++) {
        const struct fsm_plan *p = first_plan(PLAN_NEUTRALISE);
        if (p != NULL && p->step != STEP_PREPARE) return p;
        run(WORLD_TICK_MS);
    }
    MUST_NOT_REACH();
}

static void test_master_takes_only_harmless_gtids_of_the_replica(void **arg)
{
    (void)arg;
    struct fsm_cluster *c = begin_with_own(UUID(3) ":10-11," UUID(9) ":1", true);
    assert_int_equal(run_until_judged()->step, STEP_CATCH_UP);
    assert_string_equal(first_plan(PLAN_NEUTRALISE)->target, UUID(3) ":10-11");
    assert_int_equal(c->servers[2].state, SERVER_MEMBER);

    static const char *const chosen[] = {UUID(9) ":1", UUID(3) ":12", UUID(3) ":old:3"};
    for (size_t i = 0; i < ARRAY_LEN(chosen); i++) {
        (void)begin_with_own(chosen[i], true);
        assert_int_equal(run_until_judged()->step, STEP_DONE);
        assert_has(report(2), "FLUSH PRIVILEGES, under a GTID that it did not give itself");
    }
}

static void test_source_is_judged_before_its_replica(void **arg)
{
    (void)arg;
    begin_with_own(NULL, true)->replicas_from_backup = true;
    run(10000);
    assert_int_equal(w->servers[2].source, 1);
    w->servers[1].has_flushed = true;
    more[1].written = more[2].retrieved = UUID(2) ":8";
    more[1].is_unseen = true;
    more[1].late_ms = 600;
    more[2].late_ms = 100;
    world_write(&w->servers[0], 1);
    run(300);
    assert_null(first_plan(PLAN_NEUTRALISE));
    more[1].is_unseen = false;
    more[1].late_ms = more[2].late_ms = 0;
    assert_int_equal(run_until_judged()->from, 1);
    assert_int_equal(world_cluster(w)->servers[2].state, SERVER_MEMBER);
}

static void test_no_rebuild_before_the_judgement(void **arg)
{
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    struct plan_input in;
    const struct work work = {.in = &in, .cluster = begin_with_own(UUID(3) ":10", false)};
    (void)arg;
    w->servers[2].hides_log = true;
    run(5800);
    world_input(w, &in, outcomes);
    assert_int_equal(work.cluster->servers[2].state, SERVER_QUARANTINED);
    assert_true(phrase_has(work.cluster->servers[2].reason, PHRASE_errant));
    assert_false(phrase_is_sentence(work.cluster->servers[2].reason)); /* The wording decides nothing. */
    assert_has(report(2), "access denied");
    assert_false(errant_wants_rebuild(&work, 2));
    w->servers[2].hides_log = false;
    run(6000);
    assert_has(report(2), "DROP TABLE t");
    assert_true(errant_wants_rebuild(&work, 2));
}

/* --- a new acker that the master does not hear yet --- */

/* True when a commit whose acknowledgement the master does not read is answered within 100 ms. */
static bool is_answered(void)
{
    world_write(&w->servers[0], 1);
    w->servers[0].acks_lost = true;
    run(100);
    return !w->servers[0].acks_lost;
}

static void commits_are_acknowledged_until_the_master_hears_a_new_acker(void **arg)
{
    (void)arg;
    begin(true);
    w->servers[0].is_busy = w->servers[0].acks_lost = true;
    w->servers[1].alive = false;
    w->servers[1].down_at = w->now;
    for (int i = 0; i < 100 && w->servers[0].acks_lost; i++) run(WORLD_TICK_MS);
    for (int i = 0; i < 5; i++) assert_true(is_answered());

    w->servers[2].is_starved = true;
    assert_false(is_answered());
    w->servers[2].is_starved = false;
    assert_true(is_answered());

    run(400);
    assert_int_equal(first_plan(PLAN_ATTACH)->step, STEP_DONE);
}

/* --- errant transactions, and no master --- */

static void test_failover_passes_over_harmless_gtids_only(void **arg)
{
    (void)arg;
    for (int is_harmless = 0; is_harmless < 2; is_harmless++) {
        const struct fsm_cluster *c = begin_with_own(UUID(3) ":10", is_harmless);
        more[1].written = UUID(2) ":8";
        w->servers[1].has_flushed = is_harmless;
        kill_master(false);
        for (int i = 0; i < 300 && c->master == 0; i++) run(WORLD_TICK_MS);
        assert_int_equal(c->master, is_harmless ? 1 : 0);
        assert_int_equal(c->servers[2].state, SERVER_MEMBER);
        assert_false(is_harmless && position_contains(FLAVOUR_MYSQL, first_plan(PLAN_FAILOVER)->target, UUID(2) ":8"));
    }
}

static void test_unread_replica_is_released_for_a_failover(void **arg)
{
    (void)arg;
    const struct fsm_cluster *c = begin_with_own(UUID(3) ":10", true);
    w->servers[2].hides_log = true;
    w->servers[3].alive = false;
    run(5800);
    assert_int_equal(c->servers[2].state, SERVER_QUARANTINED);
    kill_master(false);
    run(6000);
    assert_int_equal(c->master, 0);
    w->servers[2].hides_log = false;
    run(6000);
    assert_int_equal(c->master, 1);
}

static void test_unread_replica_holds_up_no_failover(void **arg)
{
    (void)arg;
    const struct fsm_cluster *c = begin_with_own(UUID(3) ":10", true);
    w->servers[2].hides_log = true;
    kill_master(false);
    run(6000);
    assert_int_equal(c->master, 1);
    assert_true(phrase_has(c->servers[2].reason, PHRASE_errant));
}

static bool is_to_rebuild(uint8_t server)
{
    static struct host_view host;
    struct verb_outcome outcomes[FSM_SERVERS_MAX];
    struct plan_input in;
    uint32_t flags = 0;
    world_input(w, &in, outcomes);
    in.hosts[server] = &host;
    const struct work work = {.in = &in, .cluster = world_cluster(w), .update = w->update};
    return rebuild_find_cause(&work, server, &flags) != NULL;
}

static void refuse(uint8_t server)
{
    w->servers[server].receiving = false;
    w->servers[server].io_errno = 13114;
}

/* As by a second replica with its server_uuid. */
static void a_replica_that_was_displaced_is_started_and_not_rebuilt(void **arg)
{
    (void)arg;
    begin(true);
    for (unsigned n = 0; n < 2; n++) {
        refuse(3);
        more[3].has_resumed = n > 0;
        for (unsigned ms = 0; ms < 10000; ms += WORLD_TICK_MS) {
            run(WORLD_TICK_MS);
            assert_false(is_to_rebuild(3));
        }
        assert_true(w->servers[3].receiving);
    }
    assert_string_equal(first_plan(PLAN_FOLLOW)->verdict, "source-refused");
}

static void a_reading_of_the_master_from_before_the_refusal_rebuilds_nothing(void **arg)
{
    (void)arg;
    begin(true);
    struct view_channel *ch = &w->view->managers[w->view->self].servers[3].facts.channels[0];
    ch->io = VIEW_IO_NO;
    ch->io_errno = 13114;
    assert_true(position_add(FLAVOUR_MYSQL, ch->received, MASTER ":1-900"));
    assert_false(is_to_rebuild(3));
}

/* A purged log is refused at once; a damaged one only when the receiver has got there. */
static void a_replica_that_is_refused_again_is_rebuilt(void **arg)
{
    (void)arg;
    for (unsigned is_purged = 0; is_purged < 2; is_purged++) {
        begin(true);
        refuse(3);
        w->servers[0].has_purged = is_purged;
        world_write(&w->servers[0], 5);
        run(5000);
        assert_int_equal(w->servers[3].receiving, !is_purged);
        refuse(3);
        run(20000);
        assert_false(w->servers[3].receiving);
        assert_true(is_to_rebuild(3));
    }
}

/* It runs for a while each time, since the damage lies late in a long transaction. */
static void a_replica_that_resumes_and_is_always_refused_is_rebuilt(void **arg)
{
    (void)arg;
    begin(true);
    more[3].has_resumed = true;
    for (unsigned n = 0; n < 4; n++) {
        refuse(3);
        run(20000);
        assert_int_equal(w->servers[3].receiving, n < 3);
    }
    assert_true(is_to_rebuild(3));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_failover_passes_over_harmless_gtids_only),
        cmocka_unit_test(test_unread_replica_is_released_for_a_failover),
        cmocka_unit_test(test_unread_replica_holds_up_no_failover),
        cmocka_unit_test(test_source_is_judged_before_its_replica),
        cmocka_unit_test(test_master_takes_only_harmless_gtids_of_the_replica),
        cmocka_unit_test(test_no_rebuild_before_the_judgement),
        cmocka_unit_test_teardown(errant_backup_is_replaced_until_it_is_cured, end),
        cmocka_unit_test_teardown(number_of_the_master_has_no_cure, end),
        cmocka_unit_test_teardown(older_reading_of_the_master_raises_no_alarm, end),
        cmocka_unit_test_teardown(transaction_of_an_earlier_source_is_found, end),
        cmocka_unit_test_teardown(tail_under_a_retired_uuid_is_found, end),
        cmocka_unit_test_teardown(replica_that_returns_with_a_tail_is_not_repointed, end),
        cmocka_unit_test_teardown(last_moment_write_stays_out_of_the_target, end),
        cmocka_unit_test_teardown(last_write_of_the_master_counts_under_any_uuid, end),
        cmocka_unit_test_teardown(replica_is_no_witness_for_what_its_source_wrote, end),
        cmocka_unit_test_teardown(cured_write_on_the_backup_of_a_chain_holds_up_no_failover, end),
        cmocka_unit_test_teardown(write_that_only_an_errant_acker_has_is_not_given_up, end),
        cmocka_unit_test_teardown(errant_server_is_trusted_only_without_a_master, end),
        cmocka_unit_test_teardown(no_promotion_by_hand_is_advised_beside_a_master_that_refuses_logins, end),
        cmocka_unit_test_teardown(switchover_to_an_errant_candidate_is_undone, end),
        cmocka_unit_test_teardown(channel_from_outside_hides_only_its_own, end),
        cmocka_unit_test_teardown(lost_master_without_a_confirmed_unit_needs_an_operator, end),
        cmocka_unit_test_teardown(master_that_can_be_closed_needs_no_confirmation, end),
        cmocka_unit_test_teardown(master_that_is_lost_before_it_is_closed_is_not_fenced, end),
        cmocka_unit_test_teardown(new_host_needs_its_own_confirmation, end),
        cmocka_unit_test_teardown(replica_without_plugins_is_reported_and_never_chosen, end),
        cmocka_unit_test_teardown(former_master_with_more_than_the_master_stays_out, end),
        cmocka_unit_test_teardown(replica_with_undone_gtids_is_kept_out_when_they_are_used_again, end),
        cmocka_unit_test_teardown(outdated_copy_stays_out_whatever_becomes_of_its_job, end),
        cmocka_unit_test_teardown(acker_that_is_counted_twice_ends_the_proof_only_if_that_lasts, end),
        cmocka_unit_test_teardown(commits_are_acknowledged_until_the_master_hears_a_new_acker, end),
        cmocka_unit_test_teardown(a_replica_that_was_displaced_is_started_and_not_rebuilt, end),
        cmocka_unit_test_teardown(a_reading_of_the_master_from_before_the_refusal_rebuilds_nothing, end),
        cmocka_unit_test_teardown(a_replica_that_is_refused_again_is_rebuilt, end),
        cmocka_unit_test_teardown(a_replica_that_resumes_and_is_always_refused_is_rebuilt, end),
        cmocka_unit_test(long_sets_are_shown_by_their_difference),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
