/* Changes of options: what the leader decides (plan/options.h), and what the state machine refuses (fsm/options.c). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lib/json.h"
#include "manager/ops/answer_private.h"
#include "manager/ops/report.h"
#include "plan/jobs.h"
#include "plan/options.h"
#include "plan/roll.h"
#include "plan_world.h"
#include "proto/convert.h"

enum { DB1, DB2, DB3, SERVERS_N, LONG_MS = 150000 };

static struct world *w;
static struct fsm_cluster *shop;
static struct host_view hosts[SERVERS_N];
static struct plan_input in;
static struct scene {
    char tried[8], stopped[8]; /* The numbers of the servers, in their order. */
    fsm_set need_restart, refuse, fail_to_start, are_mute, ignore_file;
} scene;

static void note(char *servers, uint8_t server)
{
    if (strchr(servers, '1' + server) == NULL) servers[strlen(servers)] = (char)('1' + server);
}

static void play_agent(uint8_t server)
{
    static struct host_order order;
    struct host_report *r = &hosts[server].report;
    jobs_order(&in, server, &order);
    if (order.token != r->token && order.kind == JOB_STOP) {
        note(scene.stopped, server);
        w->servers[server].alive = false;
        w->servers[server].down_at = w->now;
    } else if (order.token != r->token && order.kind == JOB_START) {
        world_restart(&w->servers[server]);
        scene.need_restart &= ~FSM_BIT(server) | scene.ignore_file;
        scene.refuse |= scene.fail_to_start & FSM_BIT(server);
    }
    r->token = order.token;
    r->state = PLAN_STATE_FINISHED;
    r->is_running = w->servers[server].alive;
    bool is_trial = order.options.phase == HOST_OPTIONS_TRIAL;
    assert_string_equal(order.options.list, is_trial ? "a=1\n" : shop->server_options);
    if (is_trial) note(scene.tried, server);
    r->options = (struct host_options){r->is_running && !fsm_set_has(scene.are_mute, server), order.options.change,
                                       order.options.phase, is_trial && fsm_set_has(scene.refuse, server),
                                       is_trial && fsm_set_has(scene.need_restart, server), "its finding"};
}

static void tick(void)
{
    static struct verb_outcome outcomes[FSM_SERVERS_MAX];
    world_tick(w);
    world_input(w, &in, outcomes);
    for (uint8_t i = 0; i < SERVERS_N; i++) in.hosts[i] = &hosts[i];
    if (!w->update->propose) {
        options_step(&in, w->update);
        if (!w->update->propose) roll_step(&in, w->update);
        if (w->update->propose) (void)world_propose(w, &w->update->command);
    }
    jobs_step(&in, w->update);
    if (w->update->propose) (void)world_propose(w, &w->update->command);
    for (uint8_t i = 0; i < SERVERS_N; i++) play_agent(i);
}

#define RUN_UNTIL(condition)                                                                                          \
    for (int64_t end_ = w->now + LONG_MS; !(condition); tick()) assert_true(w->now < end_)

static enum fsm_code apply(struct fsm_cmd_options c)
{
    static struct fsm_command command;
    static uint64_t seq;
    struct fsm_result result;
    command = (struct fsm_command){.id = {77, ++seq, w->state->index}, .time = in.wall, .kind = CMD_OPTIONS};
    command.u.options = c;
    (void)TEXT_COPY(command.u.options.cluster, "shop");
    fsm_apply(w->state, w->state->index + 1, &command, &result);
    return result.code;
}

static int setup(void **state)
{
    (void)state;
    w = world_begin(SERVERS_N, DURABILITY_LOSSLESS);
    w->state->version = 3;
    w->state->version_since = w->state->index;
    shop = world_cluster(w);
    scene = (struct scene){0};
    for (uint8_t i = 0; i < SERVERS_N; i++) {
        hosts[i] = (struct host_view){
            .is_connected = true, .report = {.version = "10.11-MariaDB", .is_running = true, .can_set_options = true}};
    }
    for (int64_t end = w->now + 2000; w->now < end;) tick();
    return apply((struct fsm_cmd_options){.wanted = "a=1\n"}) != FSM_OK;
}

static int teardown(void **state)
{
    struct fsm_state *back = calloc(1, sizeof(*back));
    void *data;
    size_t size;
    (void)state;
    assert_int_equal(proto_snapshot_encode(w->state, &data, &size), 0);
    assert_int_equal(proto_snapshot_decode_zeroed(back, data, size, NULL), 0);
    assert_memory_equal(fsm_cluster_find(back, "shop"), shop, sizeof(*shop));
    free(data);
    free(back);
    return world_end_clean(w);
}

/* 'why' NULL: it succeeds. */
static void assert_end(const char *tried, const char *stopped, const char *why)
{
    RUN_UNTIL(!fsm_options_change_runs(&shop->options_change));
    if (why != NULL && strstr(shop->options_change.why, why) == NULL) fail_msg("%s", shop->options_change.why);
    assert_string_equal(shop->server_options, why == NULL ? "a=1\n" : "");
    assert_string_equal(scene.tried, tried);
    assert_string_equal(scene.stopped, stopped);
    assert_true(!fsm_roll_runs(shop) && shop->roll.state != PLAN_STATE_FAILED);
    for (uint8_t i = 0; i < SERVERS_N; i++) assert_int_equal(shop->servers[i].window.phase, fsm_window_phase_none);
}

static void assert_no_restart(void)
{
    char why[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(why);
    assert_int_equal(roll_judge(&in, &(struct fsm_cmd_roll){.act = ROLL_ACT_BEGIN}, &text), FSM_UNSAFE);
    assert_non_null(strstr(why, "options of shop are being changed"));
}

static void operator_cannot_restart_until_the_change_ends(void **state)
{
    (void)state;
    scene.need_restart = FSM_BIT(DB3);
    assert_no_restart();
    RUN_UNTIL(shop->options_change.step == OPTIONS_RESTART);
    assert_no_restart();
    RUN_UNTIL(fsm_roll_runs(shop));
    assert_no_restart();
    assert_end("321", "3", NULL);
}

static void operator_cannot_restart_while_the_change_is_undone(void **state)
{
    (void)state;
    scene.refuse = FSM_BIT(DB3);
    RUN_UNTIL(shop->options_change.step == OPTIONS_UNDO);
    assert_no_restart();
}

static void operator_can_bring_back_a_server_that_the_change_left_down(void **state)
{
    char why[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(why);
    (void)state;
    scene.need_restart = FSM_BIT(DB3);
    RUN_UNTIL(scene.stopped[0] != '\0');
    roll_halt(&in, "its start has failed", w->update);
    (void)world_propose(w, &w->update->command);
    RUN_UNTIL(shop->options_change.step == OPTIONS_UNDO);
    assert_int_equal(roll_judge(&in, &(struct fsm_cmd_roll){.act = ROLL_ACT_BEGIN}, &text), FSM_OK);
}

static bool give_input(void *ctx, uint8_t cluster, struct plan_input *out, const char **next)
{
    (void)ctx, (void)cluster, (void)next;
    *out = in;
    return true;
}

/* A plain `cluster restart`. False: it is refused. */
static bool ask_for_restart(void)
{
    static struct fsm_command command;
    const struct answer_world world = {.state = w->state, .plan_input = give_input};
    struct client_answer a = {0};
    command = (struct fsm_command){0};
    enum answer_kind kind = answer_roll(&world, &(struct client_request){.cluster = "shop"}, &command, &a);
    client_answer_fini(&a);
    if (kind == ANSWER_PROPOSE) (void)world_propose(w, &command);
    return kind == ANSWER_PROPOSE;
}

static void halt_once_stopped(const char *stopped)
{
    RUN_UNTIL(text_equal(scene.stopped, stopped));
    roll_halt(&in, "its start has failed", w->update);
    (void)world_propose(w, &w->update->command);
}

static void restart_after_a_halted_change_leaves_no_server_out(void **state)
{
    (void)state;
    scene.need_restart = FSM_BIT(DB3);
    halt_once_stopped("3");
    assert_false(ask_for_restart());
    RUN_UNTIL(shop->options_change.step == OPTIONS_UNDONE);
    assert_true(ask_for_restart());
    RUN_UNTIL(!fsm_roll_runs(shop));
    assert_int_equal(shop->roll.state, PLAN_STATE_FINISHED);
    assert_string_equal(scene.stopped, "321");
}

static void operators_restart_after_a_change_is_still_resumed(void **state)
{
    (void)state;
    scene.need_restart = FSM_BIT(DB3);
    halt_once_stopped("3");
    RUN_UNTIL(shop->options_change.step == OPTIONS_UNDONE);
    assert_true(ask_for_restart());
    halt_once_stopped("32");
    tick();
    uint64_t id = shop->roll.id;
    assert_true(ask_for_restart());
    assert_true(fsm_roll_runs(shop));
    assert_int_equal(shop->roll.id, id);
    assert_int_equal(shop->servers[DB3].roll_step, ROLL_DONE);
}

static void master_comes_last(void **state)
{
    (void)state;
    assert_end("321", "", NULL);
}

static void only_those_restart_that_need_it(void **state)
{
    (void)state;
    scene.need_restart = FSM_BIT(DB1) | FSM_BIT(DB3);
    assert_end("321", "31", NULL);
}

static void refused_value_does_not_reach_the_master(void **state)
{
    (void)state;
    scene.refuse = FSM_BIT(DB2);
    assert_end("32", "", "db2: its finding");
}

static void undo_names_a_server_that_keeps_the_new_value(void **state)
{
    (void)state;
    scene.refuse = FSM_BIT(DB2);
    assert_end("32", "", "db2: its finding");
    hosts[DB2].report.options.text[0] = '\0';
    (void)TEXT_COPY(hosts[DB3].report.options.text, "the agent cannot keep them: see its log");
    json_t *change = report_options_change(shop, &in);
    assert_string_equal(text_at(change, "text"), "the change was taken back, and the declaration is as before: db2: "
                                                 "its finding. Not as declared, see regent status: db3");
    json_decref(change);
}

static void crash_stops_the_change(void **state)
{
    (void)state;
    scene.are_mute = FSM_BIT(DB3);
    RUN_UNTIL(scene.tried[0] != '\0');
    w->servers[DB3].alive = false;
    assert_end("3", "", "db3: its mysqld has ended");
}

static void lost_agent_stops_the_change(void **state)
{
    (void)state;
    hosts[DB2].is_connected = false;
    assert_end("3", "", "db2: it has no agent");
}

static void failed_start_ends_the_restart(void **state)
{
    (void)state;
    scene.need_restart = scene.fail_to_start = FSM_BIT(DB1) | FSM_BIT(DB2) | FSM_BIT(DB3);
    assert_end("321", "3", "db3: its finding");
}

static void restart_without_effect_is_not_repeated(void **state)
{
    (void)state;
    scene.need_restart = scene.ignore_file = FSM_BIT(DB3);
    assert_end("321", "3", "db3: its finding");
}

static void impossible_restart_takes_it_back(void **state)
{
    (void)state;
    scene.need_restart = FSM_BIT(DB3);
    shop->paused = true;
    assert_end("321", "", "the restart cannot begin");
}

static void cancelled_restart_takes_it_back(void **state)
{
    (void)state;
    scene.need_restart = FSM_BIT(DB2) | FSM_BIT(DB3);
    RUN_UNTIL(scene.stopped[0] != '\0');
    (void)world_propose(w, &(struct fsm_command){.kind = CMD_ROLL,
                                                 .u.roll = {.cluster = "shop", .act = ROLL_ACT_CANCEL}});
    assert_end("321", "3", "the restart has halted");
}

static void assert_refused(const char *part)
{
    char said[FSM_TEXT_SIZE];
    struct text why = TEXT_ON(said);
    assert_int_equal(options_judge(&in, &why), FSM_UNSAFE);
    assert_non_null(strstr(said, part));
}

static void refusals(void **state)
{
    (void)state;
    uint64_t token = shop->options_change.token;
    assert_int_equal(apply((struct fsm_cmd_options){.step = OPTIONS_DONE}), FSM_STALE);
    assert_int_equal(apply((struct fsm_cmd_options){.token = token, .wanted = "b=1\n"}), FSM_UNSAFE);
    assert_int_equal(apply((struct fsm_cmd_options){.token = token, .wanted = "b=\"\n"}), FSM_INVALID);
    assert_int_equal(apply((struct fsm_cmd_options){.token = token, .step = OPTIONS_UNDONE}), FSM_INVALID);
    assert_int_equal(apply((struct fsm_cmd_options){.token = token, .step = OPTIONS_SET}), FSM_INVALID);
    hosts[DB3].report.is_running = false;
    assert_refused("db3: its mysqld does not run");
    hosts[DB2].report.can_set_options = false;
    assert_refused("db2: its agent is too old");
    shop->roll.state = PLAN_STATE_FAILED;
    assert_refused("a rolling restart has not ended");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(master_comes_last), TEST(only_those_restart_that_need_it), TEST(refused_value_does_not_reach_the_master),
        TEST(crash_stops_the_change), TEST(lost_agent_stops_the_change), TEST(failed_start_ends_the_restart),
        TEST(restart_without_effect_is_not_repeated), TEST(impossible_restart_takes_it_back),
        TEST(cancelled_restart_takes_it_back), TEST(refusals), TEST(operator_cannot_restart_until_the_change_ends),
        TEST(operator_cannot_restart_while_the_change_is_undone),
        TEST(operator_can_bring_back_a_server_that_the_change_left_down),
        TEST(restart_after_a_halted_change_leaves_no_server_out),
        TEST(operators_restart_after_a_change_is_still_resumed),
        TEST(undo_names_a_server_that_keeps_the_new_value),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
