/* A cluster that is only watched: the opinions, the master that is followed, and what is refused (plan/watch.h). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "fsm/version.h"
#include "plan/watch.h"
#include "plan_world.h"
#include "proto/convert.h"

enum { DB1, DB2, DB3, DB4, ROUND_MS = 100 };

static struct world *w;
static struct whatif_model model;
static struct watch_memory memory;
static struct fsm_command command, file;
static struct plan_input input;

static void run(int64_t ms)
{
    static struct verb_outcome outcomes[FSM_SERVERS_MAX];
    for (int64_t end = w->now + ms; w->now < end;) {
        w->now += ROUND_MS;
        world_replicate(w);
        world_look(w);
        world_input(w, &input, outcomes);
        watch_step(&input, &memory, &model, w->update);
        assert_int_equal(w->update->verbs_n, 0);
        if (!w->update->propose) continue;
        assert_int_equal(w->update->command.kind, CMD_WATCH);
        assert_int_equal(world_propose(w, &w->update->command), FSM_OK);
    }
}

static void assert_has(const char *text, const char *part)
{
    if (strstr(text, part) == NULL) fail_msg("\"%s\" lacks \"%s\"", text, part);
}

static void assert_refused(struct fsm_command *c, const char *why)
{
    struct fsm_result result;
    c->id = (struct fsm_request_id){7, ++w->seq, w->state->index};
    fsm_apply(w->state, w->state->index + 1, c, &result);
    assert_int_not_equal(result.code, FSM_OK);
    assert_has(result.text, why);
}

/* Four servers with their defaults: writable, without semi-sync, with rare heartbeats. */
static int declare(void **state)
{
    struct fsm_cluster_spec *spec = &file.u.cluster_set.spec;
    (void)state;
    w = world_new(NULL);
    memory = (struct watch_memory){0};
    world_declare(w, 4, DURABILITY_PREFER_LOSSLESS);
    file = (struct fsm_command){.kind = CMD_CLUSTER_SET, .u.cluster_set = {{.watch_only = true, .servers_n = 4}, true}};
    fsm_settings_get(world_cluster(w), spec);
    for (uint8_t i = 0; i < w->servers_n; i++) {
        struct world_server *s = &w->servers[i];
        fsm_server_settings_get(&world_cluster(w)->servers[i], &spec->servers[i]);
        s->read_only = s->source_enabled = s->replica_flag = s->gtid_strict = false;
        s->not_durable = true;
        s->heartbeat_ms = 30000;
    }
    for (uint32_t version = 1; version < FSM_VERSION_WATCH; version++) {
        assert_refused(&file, "needs version 3");
        command = (struct fsm_command){.kind = CMD_VERSION, .u.version = {version, version + 1}};
        assert_int_equal(world_propose(w, &command), FSM_OK);
    }
    assert_refused(&file, "shop is managed");
    command = (struct fsm_command){.kind = CMD_CLUSTER_REMOVE, .u.cluster_remove = {"shop"}};
    assert_int_equal(world_propose(w, &command), FSM_OK);
    assert_int_equal(world_propose(w, &file), FSM_OK);
    file.u.cluster_set.create = spec->watch_only = false;
    return 0;
}

static int setup(void **state)
{
    (void)declare(state);
    run(500);
    assert_int_equal(world_cluster(w)->backup, DB2);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    return world_end_clean(w);
}

static const struct fsm_opinion *only_opinion(enum fsm_choice choice, const char *candidate, const char *successor)
{
    const struct fsm_opinion *o = world_cluster(w)->watch.opinions;
    assert_int_equal(world_cluster(w)->watch.opinions_n, 1);
    if (o->choice != choice) fail_msg("%s: %s", fsm_choice_name(o->choice), o->why);
    assert_string_equal(o->candidate, candidate);
    assert_string_equal(o->successor, successor);
    return o;
}

static void kill_server(uint8_t server)
{
    w->servers[server].alive = false;
    w->servers[server].down_at = w->now;
}

static void promote(uint8_t server)
{
    for (uint8_t i = 0; i < w->servers_n; i++) {
        if (!w->servers[i].alive) continue;
        w->servers[i].source = i == server ? -1 : server;
        w->servers[i].receiving = w->servers[i].applier = i != server;
    }
}

static void cut_master_off(uint8_t master, int64_t ms)
{
    for (unsigned m = 0; m < WORLD_MANAGERS; m++) {
        w->servers[master].cut[m] = true;
        w->servers[master].cut_at[m] = w->now;
    }
    run(ms);
    memset(w->servers[master].cut, 0, sizeof w->servers[master].cut);
    run(1500);
}

static void a_quiet_cluster_writes_no_log(void **state)
{
    uint64_t index = w->state->index;
    (void)state;
    world_write(&w->servers[DB1], 5);
    cut_master_off(DB1, 600);
    assert_int_equal(w->state->index, index);
    assert_false(w->update->diagnosis.suspicious);
}

static void a_failover_is_recorded_across_a_change_of_the_leader(void **state)
{
    int64_t died_ms = w->now;
    (void)state;
    kill_server(DB1);
    run(1000);
    for (uint8_t i = DB2; i <= DB4; i++) w->servers[i].receiving = false; /* Writable and stopped is not promoted. */
    world_lead(w, 1);
    memory = (struct watch_memory){0};
    run(4000);
    (void)only_opinion(CHOICE_PROMOTE, "db2", "");
    promote(DB3);
    run(2000);
    const struct fsm_opinion *o = only_opinion(CHOICE_PROMOTE, "db2", "db3");
    assert_in_range(o->began.us / 1000 - died_ms, 0, ROUND_MS);
    assert_in_range(o->decided.us / 1000 - died_ms, 0, 2 * ROUND_MS);
    assert_in_range(o->ended.us / 1000 - died_ms, 5000, 5000 + ROUND_MS);
    w->servers[DB1].alive = true; /* Writable, and without the writes of its successor. */
    run(2000);
    kill_server(DB3);
    run(3000);
    assert_int_equal(world_cluster(w)->master, DB3);
    assert_has(o[1].why, "not db1: it does not replicate directly");
}

static void replicas_of_an_idle_master_are_not_cut_off(void **state)
{
    (void)state;
    w->is_quiet = true;
    run(25000);
    assert_int_equal(world_cluster(w)->backup, DB2);
    kill_server(DB1);
    run(2000);
    (void)only_opinion(CHOICE_PROMOTE, "db2", "");
}

static void nor_are_they_when_only_the_leader_has_lost_it(void **state)
{
    (void)state;
    w->is_quiet = w->servers[DB1].cut[w->view->self] = true;
    w->servers[DB1].cut_at[w->view->self] = w->now;
    run(25000);
    assert_int_equal(world_cluster(w)->backup, DB2);
}

static void a_restarted_backup_proves_nothing(void **state)
{
    (void)state;
    kill_server(DB1);
    kill_server(DB2);
    run(2000);
    world_restart(&w->servers[DB2]);
    w->servers[DB2].receiving = w->servers[DB2].applier = true;
    run(2000);
    (void)only_opinion(CHOICE_REFUSE, "", "");
}

static void the_semi_sync_of_another_tool_does_not_count(void **state)
{
    static struct whatif_scratch scratch;
    struct whatif out;
    (void)state;
    w->servers[DB1].no_tx = 3;
    run(500);
    watch_model_build(&input, &model);
    const struct whatif_loss loss = {.servers = FSM_BIT(DB2), .keeps_majority = true};
    whatif_judge(&model.input, &loss, &scratch, &out);
    if (out.writes != WRITES_PAUSE || out.ackers != FSM_BIT(DB3)) fail_msg("%s", out.text);
}

static void replicas_that_miss_their_own_heartbeats_are_cut_off(void **state)
{
    (void)state;
    w->is_quiet = true;
    run(40000);
    assert_int_equal(world_cluster(w)->backup, FSM_SERVER_NONE);
}

static void the_loss_of_master_and_backup_is_refused(void **state)
{
    (void)state;
    kill_server(DB1);
    kill_server(DB2);
    run(2000);
    assert_has(only_opinion(CHOICE_REFUSE, "", "")->why, "writes could be lost; not db2: it cannot be read");
    w->servers[DB2].alive = true;
    run(500);
    (void)only_opinion(CHOICE_PROMOTE, "db2", "");
}

static void a_lost_backup_and_a_chained_replica_are_passed_over(void **state)
{
    (void)state;
    kill_server(DB2);
    w->servers[DB3].source = DB4;
    run(2000);
    kill_server(DB1);
    run(500);
    assert_has(only_opinion(CHOICE_PROMOTE, "db4", "")->why, "not db3: it does not replicate directly");
}

static void the_rules_of_the_file_count(void **state)
{
    (void)state;
    file.u.cluster_set.spec.servers[DB4].promote = PROMOTION_PREFER;
    assert_int_equal(world_propose(w, &file), FSM_OK);
    w->servers[DB4].is_starved = true;
    world_write(&w->servers[DB1], 5);
    run(200);
    kill_server(DB1);
    run(500);
    assert_has(only_opinion(CHOICE_PROMOTE, "db4", "")->why, "preferred by `promote`, and would first fetch");
}

static void a_silent_master_names_the_assumption(void **state)
{
    (void)state;
    w->servers[DB1].frozen = true;
    w->servers[DB1].down_at = w->now;
    run(2000);
    w->servers[DB1].frozen = false;
    run(2000);
    assert_has(only_opinion(CHOICE_PROMOTE, "db2", "db1")->why, "rare heartbeats");
}

static void a_restarted_master_would_be_reopened(void **state)
{
    (void)state;
    world_restart(&w->servers[DB1]);
    run(3000);
    (void)only_opinion(CHOICE_REOPEN, "", "");
}

static void a_switchover_is_no_failure(void **state)
{
    (void)state;
    promote(DB2);
    run(2000);
    assert_has(only_opinion(CHOICE_KEEP, "", "db2")->why, "as in a switchover");
}

static void a_quicker_tool_is_admitted(void **state)
{
    (void)state;
    kill_server(DB1);
    promote(DB2);
    run(2000);
    assert_has(only_opinion(CHOICE_KEEP, "", "db2")->why, "before Regent had come to a decision");
}

static void two_that_follow_each_other_change_by_read_only(void **state)
{
    (void)state;
    w->servers[DB1].source = DB2;
    w->servers[DB1].receiving = w->servers[DB1].applier = w->servers[DB2].read_only = true;
    run(2000);
    w->servers[DB1].read_only = true;
    run(2000);
    w->servers[DB2].read_only = false;
    run(2000);
    assert_string_equal(only_opinion(CHOICE_KEEP, "", "db2")->verdict, "closed");
}

static void detached_replicas_are_not_followed_by_guess(void **state)
{
    (void)state;
    w->servers[DB4].source = -1;
    run(2000);
    kill_server(DB1);
    run(2000);
    w->servers[DB2].source = w->servers[DB3].source = -1;
    run(2000);
    assert_int_equal(world_cluster(w)->master, DB1);
}

/* The other tool has left the replicas with the dead master, which starts writable. */
static void an_old_master_with_left_replicas_is_not_followed(void **state)
{
    (void)state;
    kill_server(DB1);
    run(1000);
    w->servers[DB2].source = -1;
    run(3000);
    w->servers[DB1].alive = true;
    run(3000);
    (void)only_opinion(CHOICE_PROMOTE, "db2", "db2");
    cut_master_off(DB2, 3000);
    assert_int_equal(world_cluster(w)->master, DB2);
    promote(DB1);
    run(2000);
    assert_int_equal(world_cluster(w)->master, DB1);
}

static void an_old_master_that_gets_the_replicas_is_followed(void **state)
{
    a_quicker_tool_is_admitted(state);
    w->servers[DB1].alive = true;
    run(2000);
    kill_server(DB2);
    promote(DB1);
    run(2000);
    assert_int_equal(world_cluster(w)->master, DB1);
}

static void a_server_that_is_detached_first_and_opened_later_is_followed(void **state)
{
    (void)state;
    w->servers[DB2].read_only = true;
    w->servers[DB2].source = -1;
    run(2000);
    w->servers[DB1].read_only = true;
    w->servers[DB2].read_only = false;
    run(2000);
    assert_int_equal(world_cluster(w)->master, DB2);
}

static void a_replica_that_was_away_is_followed(void **state)
{
    (void)state;
    kill_server(DB2);
    run(2000);
    kill_server(DB1);
    w->servers[DB2].alive = true;
    w->servers[DB2].source = -1;
    run(2000);
    assert_int_equal(world_cluster(w)->master, DB2);
}

static void a_server_that_keeps_its_dead_source_is_followed_by_its_writes(void **state)
{
    (void)state;
    w->servers[DB2].read_only = true;
    run(2000);
    kill_server(DB1);
    w->servers[DB2].read_only = false;
    run(2000);
    assert_int_equal(world_cluster(w)->master, DB1);
    w->servers[DB2].wrote_by = DB2 + 1;
    world_write(&w->servers[DB2], 1);
    run(2000);
    assert_int_equal(world_cluster(w)->master, DB2);
}

static void an_old_file_is_no_incident(void **state)
{
    (void)state;
    promote(DB3);
    run(2000);
    file.u.cluster_set.spec.servers_n = 2;
    assert_refused(&file, "db3, the master of shop, is missing");
    file.u.cluster_set.spec.servers[DB2] = file.u.cluster_set.spec.servers[DB3];
    assert_int_equal(world_propose(w, &file), FSM_OK);
    const struct fsm_cluster *c = world_cluster(w);
    assert_string_equal(c->servers[c->master].name, "db3");
    assert_true(c->watch_only && c->servers_n == 2 && c->watch.opinions_n == 0);
}

static void false_alarms_make_room_first_and_all_is_in_a_snapshot(void **state)
{
    const struct fsm_watch *watch = &world_cluster(w)->watch;
    struct fsm_state *copy = calloc(1, sizeof *copy);
    struct err e = {0};
    void *data;
    size_t size;
    a_switchover_is_no_failure(state);
    for (unsigned i = 0; i < FSM_OPINIONS_MAX; i++) cut_master_off(DB2, 2000);
    assert_int_equal(watch->opinions_n, FSM_OPINIONS_MAX);
    assert_string_equal(watch->opinions[0].master, "db1");
    assert_string_equal(watch->opinions[1].verdict, "receivers-alive");
    assert_int_equal(proto_snapshot_encode(w->state, &data, &size), 0);
    assert_int_equal(proto_snapshot_decode_zeroed(copy, data, size, &e), 0);
    assert_memory_equal(copy->clusters, w->state->clusters, sizeof copy->clusters[0]);
    free(data);
    free(copy);
}

static void the_state_refuses_what_could_act(void **state)
{
    static struct fsm_command acts[] = {
        {.kind = CMD_PLAN_BEGIN, .u.plan_begin = {.cluster = "shop", .kind = PLAN_ENROL}},
        {.kind = CMD_JOB, .u.job = {.cluster = "shop", .server = "db2", .act = JOB_ACT_BEGIN, .kind = JOB_STOP}},
        {.kind = CMD_VERIFY, .u.verify.cluster = "shop"},
        {.kind = CMD_LEASE, .u.lease.cluster = "shop"},
        {.kind = CMD_ROLL, .u.roll.cluster = "shop"},
        {.kind = CMD_OPTIONS, .u.options.cluster = "shop"},
        {.kind = CMD_MAINTENANCE, .u.maintenance.cluster = "shop"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(acts); i++) assert_refused(&acts[i], "shop is only watched");
    (void)TEXT_COPY(file.u.cluster_set.spec.standby_of, "other");
    assert_refused(&file, "cannot be only watched");
    command = (struct fsm_command){.kind = CMD_WATCH, .u.watch.cluster = "shop"};
    assert_refused(&command, "has changed meanwhile");
    command.u.watch.changed = world_cluster(w)->watch.changed;
    assert_refused(&command, "no such change");
    command.u.watch.act = WATCH_JUDGE;
    assert_refused(&command, "says nothing new");
    command.u.watch.act = WATCH_SETTLE;
    assert_refused(&command, "no roles");
}

static void a_recovered_group_keeps_watching(void **state)
{
    command = (struct fsm_command){.kind = CMD_MEMBER};
    command.u.member = (struct fsm_cmd_member){.act = MEMBER_ACT_FIRST, .members_n = 1, .members = {{1, "m1", "h:1"}}};
    assert_int_equal(world_propose(w, &command), FSM_OK);
    command = (struct fsm_command){.kind = CMD_RECOVERED, .u.recovered = {1, 2, 1}};
    assert_int_equal(world_propose(w, &command), FSM_OK);
    a_silent_master_names_the_assumption(state);
}

static struct fsm_command *manage(void)
{
    command = (struct fsm_command){.kind = CMD_WATCH, .u.watch = {.cluster = "shop", .act = WATCH_MANAGE}};
    command.u.watch.changed = world_cluster(w)->watch.changed;
    return &command;
}

static void it_is_enrolled_under_its_present_master(void **state)
{
    (void)state;
    w->servers[DB1].read_only = true;
    run(1500);
    assert_refused(manage(), "an incident of shop lasts");
    promote(DB3);
    run(2000);
    assert_false(watch_can_enrol(&input, w->update));
    for (uint8_t i = 0; i < w->servers_n; i++) {
        w->servers[i].gtid_strict = true;
        w->servers[i].read_only = i != DB3;
    }
    run(200);
    assert_true(watch_can_enrol(&input, w->update));
    assert_int_equal(world_propose(w, manage()), FSM_OK);
    assert_refused(manage(), "managed already");
    for (unsigned i = 0; i < 100 && world_cluster(w)->epoch == 0; i++) world_tick(w);
    assert_true(world_cluster(w)->epoch == 1 && world_cluster(w)->master == DB3);
    (void)only_opinion(CHOICE_KEEP, "", "db3");
}

static void one_of_two_masters_is_not_enrolled(void **state)
{
    (void)state;
    w->servers[DB1].gtid_strict = true;
    w->servers[DB3].source = -1;
    w->servers[DB4].source = DB3;
    run(2000);
    assert_false(watch_can_enrol(&input, w->update));
    assert_has(w->update->why, "db3 is writable beside the master db1");
    w->servers[DB3].read_only = true;
    run(200);
    assert_true(watch_can_enrol(&input, w->update));
}

#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        T(a_quiet_cluster_writes_no_log), T(a_failover_is_recorded_across_a_change_of_the_leader),
        T(the_loss_of_master_and_backup_is_refused), T(a_lost_backup_and_a_chained_replica_are_passed_over),
        T(replicas_of_an_idle_master_are_not_cut_off), T(replicas_that_miss_their_own_heartbeats_are_cut_off),
        T(nor_are_they_when_only_the_leader_has_lost_it), T(a_restarted_backup_proves_nothing),
        T(the_semi_sync_of_another_tool_does_not_count),
        T(the_rules_of_the_file_count), T(a_silent_master_names_the_assumption),
        T(a_restarted_master_would_be_reopened), T(a_switchover_is_no_failure), T(a_quicker_tool_is_admitted),
        T(two_that_follow_each_other_change_by_read_only), T(detached_replicas_are_not_followed_by_guess),
        T(an_old_master_with_left_replicas_is_not_followed), T(an_old_master_that_gets_the_replicas_is_followed),
        T(a_server_that_is_detached_first_and_opened_later_is_followed), T(a_replica_that_was_away_is_followed),
        T(a_server_that_keeps_its_dead_source_is_followed_by_its_writes), T(one_of_two_masters_is_not_enrolled),
        cmocka_unit_test_setup_teardown(an_old_file_is_no_incident, declare, teardown),
        T(false_alarms_make_room_first_and_all_is_in_a_snapshot), T(the_state_refuses_what_could_act),
        T(it_is_enrolled_under_its_present_master), T(a_recovered_group_keeps_watching),
    };
    return cmocka_run_group_tests_name("plan_watch", tests, NULL, NULL);
}
