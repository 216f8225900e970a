/* What an operator reads in each situation, and the alarms that it raises: tests/golden/problems.txt. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "cmd/regent/render/render_agent.c"
#include "cmd/regent/render/render_status.c"
#include "cmd/regent/render/render_text.c"
#include "fsm/version.h"
#include "manager/alarms/causes.h"
#include "manager/ops/seen.h"
#include "plan/broken.h"
#include "tests/unit/handmade.h"

enum { DB1, DB2, DB3, DB4 };

static struct handmade *h;
static struct fsm_cluster *shop;
static struct host_view agent; /* Of db4. */
static struct host_view agent_of_master;

static bool give_input(void *ctx, uint8_t cluster, struct plan_input *out, const char **next)
{
    bool is_given = handmade_input(ctx, cluster, out, next);
    out->hosts[DB4] = agent.report.version[0] != '\0' ? &agent : NULL;
    out->hosts[DB1] = agent_of_master.is_connected ? &agent_of_master : NULL;
    return is_given;
}

static void set_up(void)
{
    h = handmade_new();
    shop = &h->state.clusters[0];
    agent = agent_of_master = (struct host_view){0};
    h->world.plan_input = give_input;
    h->state.version = FSM_VERSION_CODES;
    h->state.version_since = 2;
    h->node.lag_max_ms = 60000;
    h->node.peers_n = h->state.members_n = 3;
    h->state.members_next = 4;
    for (uint8_t i = 0; i < 3; i++) {
        h->node.peers[i].id = i + 1u;
        h->state.members[i] = (struct fsm_member){.id = i + 1u, .role = MEMBER_VOTER, .want = MEMBER_VOTER};
        TEXT_COPY(h->state.members[i].name, h->node.members[i].name);
        TEXT_COPY(h->state.members[i].address, h->node.members[i].address);
    }
}

static void add_agent_of_db4(bool is_running)
{
    agent = (struct host_view){.is_connected = true,
                               .report = {.version = "10.11.14-MariaDB", .is_running = is_running}};
}

static void quarantine_db4(const struct phrase_use *why)
{
    struct text reason = TEXT_ON(shop->servers[DB4].reason);
    shop->servers[DB4].state = SERVER_QUARANTINED;
    phrase_add(&reason, h->state.version, why);
}

static void master_down(void)
{
    handmade_fails(h, DB1, VIEW_REFUSED);
    for (uint8_t i = DB2; i <= DB4; i++) {
        HANDMADE_FACTS(h, i, (f->channels[0].io = VIEW_IO_CONNECTING, f->channels[0].io_errno = 2003));
    }
}

static void master_and_semi_sync_replica_down(void)
{
    master_down();
    handmade_fails(h, DB2, VIEW_REFUSED);
}

static void master_is_empty_and_a_replica_is_left(void)
{
    master_and_semi_sync_replica_down();
    (void)TEXT_COPY(shop->backup_store, "/mnt/backups");
    agent_of_master = (struct host_view){
        .is_connected = true, .report = {.version = "10.11.14-MariaDB", .gauges.is_empty = true}};
}

static void old_master(void)
{
    quarantine_db4(PHRASE_OF(replaced, "db1", "1"));
    handmade_fails(h, DB4, VIEW_REFUSED);
}

static void old_master_with_a_lease_and_a_dead_agent(void)
{
    old_master();
    shop->fence.lease_ms = 3000;
    shop->servers[DB4].agent = AGENT_KNOWN;
}

static void no_server_answers_in_time(void)
{
    for (uint8_t i = DB1; i <= DB4; i++) {
        handmade_fails(h, i, VIEW_TIMED_OUT);
        for (uint8_t m = 0; m < 3; m++) h->view.managers[m].servers[i].failing_ms = 20000;
    }
}

static void old_master_powered_off(void)
{
    old_master();
    handmade_fails(h, DB4, VIEW_TIMED_OUT);
    handmade_event(h, 119, "shop", "");
    struct text t = TEXT_ON(h->state.events[0].text);
    TEXT_COPY(h->state.events[0].kind, "device.off");
    PHRASE_ADD(&t, h->state.version, device_off, "m1", "db4", "bmc-4");
}

static void old_master_powered_off_and_successor_not_open(void)
{
    old_master_powered_off();
    HANDMADE_FACTS(h, DB1, f->read_only = true);
}

static void read_only_master_behind_its_replica(void)
{
    HANDMADE_FACTS(h, DB1, f->read_only = true);
    HANDMADE_FACTS(h, DB2, f->channels[0].io = VIEW_IO_NO; f->channels[0].io_errno = 1236);
    HANDMADE_FACTS(h, DB2, TEXT_COPY(f->channels[0].received, "0-11-1240"));
}

/* The standby lacks its channel, which also shows the advice for an internal fault. */
static void primary_site_down(void)
{
    struct fsm_cluster *west = &h->state.clusters[1];
    TEXT_COPY(shop->site.primary, "shop");
    *west = *shop;
    TEXT_COPY(west->name, "west");
    for (uint8_t i = DB1; i <= DB4; i++) handmade_fails(h, i, VIEW_REFUSED);
}

static void old_master_with_agent(void)
{
    old_master();
    add_agent_of_db4(false);
}

static void old_master_does_not_start(void)
{
    old_master_with_agent();
    shop->servers[DB4].job = (struct fsm_job){.id = 90, .token = 91, .kind = JOB_START, .step = JOB_STEP_RUN,
                                              .state = PLAN_STATE_FAILED, .tries_n = 1, .failures_n = 1};
}

static void paused(void)
{
    shop->paused = true;
    handmade_event(h, 119, "shop", "");
    TEXT_COPY(h->state.events[0].kind, "cluster.paused");
    TEXT_COPY(h->state.events[0].by, "alice");
}

/* The agent starts nothing then, so there is something to do. */
static void paused_and_old_master_with_agent(void)
{
    paused();
    old_master_with_agent();
}

/* `cluster resume` would be refused. */
static void restore_in_maintenance(void)
{
    paused();
    shop->restore.stage = RESTORE_COPYING;
    shop->window = (struct fsm_window){.phase = WINDOW_ON, .left_ms = 600000, .reason = "a new switch"};
}

static void paused_and_master_down(void)
{
    paused();
    master_down();
}

/* It may have been replaced already, so no failover is advised. */
static void recovered_and_master_down(void)
{
    paused_and_master_down();
    struct text t = TEXT_ON(h->state.events[0].text);
    PHRASE_ADD(&t, h->state.version, paused_by_recovery, "shop");
}

static void recovered_and_replica_unread(void)
{
    h->state.generation = 1;
    shop->reigns[0].lossless = false;
    shop->servers[DB1].stray_ackers = FSM_BIT(DB3) | FSM_BIT(DB4);
    handmade_fails(h, DB3, VIEW_TIMED_OUT);
}

static void manager_down(void)
{
    h->node.peers[2].contact_ms = 9000;
    h->view.managers[2].heard = false;
}

static void manager_stores_nothing(void)
{
    h->node.peers[2].is_stuck = true;
}

static void no_quorum(void)
{
    manager_down();
    h->node.peers[1].contact_ms = 9000;
    h->view.managers[1].heard = h->node.established = false;
    h->node.leader_id = 0;
    add_agent_of_db4(true);
    agent.is_connected = false;
}

static void no_quorum_and_master_down(void)
{
    no_quorum();
    master_down();
}

static void stalled_and_full(void)
{
    shop->durability = DURABILITY_LOSSLESS;
    HANDMADE_FACTS(h, DB2, (f->channels[0].io = VIEW_IO_CONNECTING, f->channels[0].io_errno = 1040));
    HANDMADE_FACTS(h, DB1, (f->wait_sessions = 150, f->source_clients = 0, f->stalled_ms = 2000));
}

static void stalled(void)
{
    shop->durability = DURABILITY_LOSSLESS;
    handmade_fails(h, DB2, VIEW_REFUSED);
    HANDMADE_FACTS(h, DB1, (f->wait_sessions = 3, f->source_clients = 0, f->stalled_ms = 2000));
}

static void stalled_with_one_of_two_acknowledgements(void)
{
    stalled();
    shop->acks_n = shop->reigns[0].k = 2;
    shop->reigns[0].ackers |= FSM_BIT(DB3) | FSM_BIT(DB4);
    shop->reigns[0].started_s[DB3] = shop->reigns[0].started_s[DB4] = HANDMADE_STARTED_S;
    handmade_fails(h, DB3, VIEW_TIMED_OUT);
    HANDMADE_FACTS(h, DB1, (f->source_clients = 1, f->mysql.acks_n = 2));
    HANDMADE_FACTS(h, DB4, f->replica_enabled = f->replica_on = true);
}

/* A lower `ackers` would not help. */
static void stalled_with_none_of_two_acknowledgements(void)
{
    stalled_with_one_of_two_acknowledgements();
    handmade_fails(h, DB4, VIEW_TIMED_OUT);
}

static void brake(void)
{
    shop->is_braked = true;
    for (uint8_t i = 0; i < 5; i++) { /* The first is one too many, and the last was ordered. */
        struct wall time = {HANDMADE_TIME - (5 - i) * 60000000};
        h->state.plans[i] = (struct fsm_plan){.token = 100u + i, .kind = PLAN_FAILOVER, .state = PLAN_STATE_FINISHED,
                                              .step = STEP_DONE, .from = i % 2 ? DB1 : DB2, .to = i % 2 ? DB2 : DB1,
                                              .acker = FSM_SERVER_NONE, .holder = FSM_SERVER_NONE, .epoch = 1,
                                              .by_operator = i == 4, .started = time, .ended = time};
    }
}

static void errant_undone(void)
{
    quarantine_db4(PHRASE_OF(errant));
    shop->servers[DB4].is_judged = true;
}

static void quarantined(void)
{
    errant_undone();
    HANDMADE_FACTS(h, DB4, TEXT_COPY(f->binlog, "0-14-1235"));
}

static void paused_and_quarantined_is_writable(void)
{
    quarantined();
    paused();
    HANDMADE_FACTS(h, DB4, f->read_only = false);
}

static void old_master_is_writable(void)
{
    quarantine_db4(PHRASE_OF(replaced, "db1", "1"));
    HANDMADE_FACTS(h, DB4, f->read_only = false);
}

static void not_compared(void)
{
    shop->servers[DB3].doubt = (struct fsm_doubt){.state = DOUBT_NOT_COMPARED, .causes = DOUBT_BY_UNDO};
}

static void reign_rows_denied(void)
{
    HANDMADE_FACTS(h, DB3, f->reigns_denied = true);
}

static void events_enabled_on_a_replica(void)
{
    HANDMADE_FACTS(h, DB3, (f->events = (struct view_events){.known = true, .on_n = 2}));
}

static void events_parked_on_the_master(void)
{
    HANDMADE_FACTS(h, DB1, (f->events = (struct view_events){.known = true, .scheduler = true, .parked_n = 2}));
}

static void connecting_after_a_switchover(void)
{
    h->state.plans[0] = (struct fsm_plan){.token = 100, .kind = PLAN_SWITCHOVER, .state = PLAN_STATE_FINISHED,
                                          .step = STEP_DONE, .from = DB2, .to = DB1, .acker = DB2,
                                          .holder = FSM_SERVER_NONE, .epoch = 1, .ended = {HANDMADE_TIME}};
    HANDMADE_FACTS(h, DB3, f->channels[0].io = VIEW_IO_CONNECTING);
}

/* A rebuild would have no donor, and could destroy the last copy. */
static void quarantined_and_master_down(void)
{
    quarantine_db4(PHRASE_OF(relay_log_unsaved));
    master_down();
}

static void quarantined_with_agent(void)
{
    quarantined();
    add_agent_of_db4(true);
}

static void quarantined_under_a_master_that_differs(void)
{
    quarantined_with_agent();
    shop->servers[shop->master].difference = (struct fsm_difference){.is_found = true, .table = "shop.orders"};
}

static void master_with_wrong_data_from_its_source(void)
{
    shop->servers[shop->master].doubt = (struct fsm_doubt){.state = DOUBT_OPEN, .causes = DOUBT_BY_SOURCE};
}

static void copy_by_hand_never_catches_up(void)
{
    shop->servers[DB3].doubt = (struct fsm_doubt){.state = DOUBT_OPEN, .causes = DOUBT_BY_HAND, .text = "it lags"};
}

static void binlog_failed(void)
{
    HANDMADE_FACTS(h, DB1, (f->has_binlog_failed = true, f->binlog_on = false));
}

static void binlog_failed_at_version_2(void)
{
    binlog_failed();
    h->state.version = 2;
}

static void rebuilding(void)
{
    quarantine_db4(PHRASE_OF(being_rebuilt));
    add_agent_of_db4(false);
    shop->servers[DB4].job = (struct fsm_job){.id = 90, .token = 91, .kind = JOB_REBUILD, .step = JOB_STEP_SWAP,
                                              .state = PLAN_STATE_RUNNING, .tries_n = 1, .server_id = 14};
}

static void replicates_only_from_outside(void)
{
    HANDMADE_FACTS(h, DB3, (f->channels_n = 0, f->outside_n = 1));
    HANDMADE_FACTS(h, DB3, (f->channels[0].source_port = 3399, f->channels[0].source_server_id = 99));
}

static void replicates_only_from_outside_and_master_down(void)
{
    master_down();
    replicates_only_from_outside();
}

static void rebuilt_by_hand(void)
{
    quarantine_db4(PHRASE_OF(being_rebuilt));
}

/* Status must not advise the rebuild now: the old data may be the last copy of some writes. */
static void rebuilt_by_hand_and_master_down(void)
{
    rebuilt_by_hand();
    master_down();
}

/* The copy cannot be compared without that row, so the job waits. */
static void rebuilt_and_refuses_fence_row(void)
{
    struct fsm_plan *plan = handmade_plan(h, PLAN_STATE_FAILED, STEP_REPOINT);
    *plan = (struct fsm_plan){.token = 117, .kind = PLAN_FOLLOW, .state = PLAN_STATE_FAILED, .step = STEP_REPOINT,
                              .from = DB4, .to = DB1, .acker = FSM_SERVER_NONE, .holder = FSM_SERVER_NONE, .epoch = 1,
                              .verdict = "fence-lost", .started = {HANDMADE_TIME}, .ended = {HANDMADE_TIME}};
    struct text reason = TEXT_ON(plan->reason);
    PHRASE_ADD(&reason, h->state.version, does_not_follow, "db4", "db1", "no regent.fence on db4: Access denied");
    add_agent_of_db4(true);
    shop->servers[DB4].job = (struct fsm_job){.id = 90, .token = 91, .kind = JOB_REBUILD, .step = JOB_STEP_FOLLOW,
                                              .state = PLAN_STATE_RUNNING, .tries_n = 1, .server_id = 14};
    HANDMADE_FACTS(h, DB4, f->identity[0] = '\0');
}

static void disk_full(void)
{
    HANDMADE_FACTS(h, DB1, (f->commits.space_n = f->commits.pending_n = 1));
}

static void paused_and_disk_full(void)
{
    paused();
    disk_full();
}

static void disk_low_and_lag(void)
{
    add_agent_of_db4(true);
    agent.report.gauges.disk_bytes = 1000000000;
    agent.report.gauges.free_bytes = 20000000;
    HANDMADE_FACTS(h, DB3, f->channels[0].lag_ms = 90000);
}

static void options_differ(void)
{
    add_agent_of_db4(true);
    (void)TEXT_COPY(shop->server_options, "back_log=99\n");
    agent.report.can_set_options = true;
    agent.report.options = (struct host_options){
        .is_known = true, .needs_restart = true, .text = "back_log is 80, and should be 99 (by a restart)"};
}

static bool has_seed(const char *file, const char *group)
{
    return text_equal(file, shop->defaults_file) && text_equal(group, shop->group);
}

static void rotation_unfinished(void)
{
    h->world.is_rotating = has_seed;
}

static void certificate(void)
{
    h->node.hellos_n = 1;
    h->node.hellos[0] = (struct hello){.manager_id = 2, .not_after_s = HANDMADE_TIME / 1000000 + 6 * 86400};
}

static void certificate_in_its_last_day(void)
{
    certificate();
    h->node.hellos[0].not_after_s = HANDMADE_TIME / 1000000 + 3600;
}

static void certificate_expired(void)
{
    certificate();
    h->node.hellos[0].not_after_s = HANDMADE_TIME / 1000000 - 3600;
}

static void stopped(void)
{
    HANDMADE_FACTS(h, DB3, (f->channels[0].io = VIEW_IO_NO, f->channels[0].applier = false));
}

/* It has acknowledged nothing, and a failover may be waiting for it. */
static void stopped_and_master_down(void)
{
    master_down();
    stopped();
    HANDMADE_FACTS(h, DB3, (f->channels[0].io_errno = 0, TEXT_COPY(f->channels[0].received, "0-11-1240")));
}

static void stopped_on_error(void)
{
    HANDMADE_FACTS(h, DB3, (f->channels[0].applier = false, f->channels[0].sql_errno = 1062,
                            TEXT_COPY(f->channels[0].error, "Duplicate entry '1' for key 'PRIMARY'")));
}

/* The restart cannot be resumed yet, and a rebuild is refused. */
static void stopped_under_an_upgraded_master(void)
{
    add_agent_of_db4(true);
    shop->roll = (struct fsm_roll){.state = PLAN_STATE_FAILED, .options.program = "upgrade",
                                   .text = "an operator has cancelled it"};
    for (uint8_t i = DB1; i <= DB4; i++) {
        shop->servers[i].roll_step = i == DB4 ? ROLL_WAIT : ROLL_DONE;
        HANDMADE_FACTS(h, i, TEXT_COPY(f->version, i == DB4 ? "10.11.14-MariaDB" : "11.8.3-MariaDB"));
    }
    HANDMADE_FACTS(h, DB4, (f->channels[0].applier = false, f->channels[0].sql_errno = 1149,
                            TEXT_COPY(f->channels[0].error, "You have an error in your SQL syntax")));
}

static void halt_restart_with_db4_down(const char *reason)
{
    struct fsm_server *s = &shop->servers[DB4];
    shop->roll = (struct fsm_roll){.state = PLAN_STATE_FAILED, .text = "the start of db4 has failed"};
    s->roll_step = ROLL_START;
    s->maintenance = true;
    s->window = (struct fsm_window){.phase = WINDOW_ON, .left_ms = 3600000};
    (void)TEXT_COPY(s->window.reason, reason);
}

/* A resumption is refused, and does not take it back. */
static void stopped_by_an_operator_after_a_halted_restart(void)
{
    halt_restart_with_db4_down("stopped by regent server stop");
}

/* The command that is offered does more than the halted restart had left to do. */
static void restart_for_options_is_halted(void)
{
    halt_restart_with_db4_down("stopped by regent cluster restart");
    for (uint8_t i = DB1; i <= DB4; i++) shop->servers[i].options_change = 9;
}

/* START SLAVE would discard acknowledged writes. */
static void semi_sync_replica_stopped_and_master_down(void)
{
    master_down();
    HANDMADE_FACTS(h, DB2, (f->channels[0].io = VIEW_IO_NO, f->channels[0].applier = false));
    HANDMADE_FACTS(h, DB2, (f->channels[0].io_errno = 0, TEXT_COPY(f->channels[0].received, "0-11-1240")));
}

static void slow_failover_and_disk_low(void)
{
    master_down();
    disk_low_and_lag();
    struct fsm_plan *plan = handmade_plan(h, PLAN_STATE_RUNNING, STEP_REVOKE);
    plan->started.us -= 20000000;
    shop->epoch_used = plan->epoch;
}

/* Its replicas still hear it. */
static void master_cut_off(void)
{
    handmade_fails(h, DB1, VIEW_TIMED_OUT);
}

static void paused_and_master_cut_off(void)
{
    paused();
    master_cut_off();
}

static void fail_plan(enum fsm_plan_kind kind, enum fsm_step step, uint8_t server)
{
    h->state.plans[0] = (struct fsm_plan){.token = 117, .kind = kind, .state = PLAN_STATE_FAILED, .step = step,
                                          .from = server, .to = DB1, .acker = FSM_SERVER_NONE, .epoch = 1,
                                          .holder = FSM_SERVER_NONE, .started = {HANDMADE_TIME},
                                          .ended = {HANDMADE_TIME}, .reason = "access denied"};
}

static void stalled_and_repair_failed(void)
{
    HANDMADE_FACTS(h, DB1, (f->wait_sessions = 3, f->stalled_ms = 2000));
    fail_plan(PLAN_FOLLOW, STEP_REPOINT, DB2);
}

static void errant_and_reading_failed(void)
{
    HANDMADE_FACTS(h, DB4, TEXT_COPY(f->binlog, "0-14-1235"));
    fail_plan(PLAN_NEUTRALISE, STEP_PREPARE, DB4);
}

static void old_master_just_started(void)
{
    old_master_with_agent();
    h->view.managers[1].servers[DB4].outcome = VIEW_OK;
}

static void old_master_at_version_1(void)
{
    h->state.version = 1;
    h->state.version_since = 0;
    old_master();
}

static void failover_has_stopped_io_threads(void)
{
    master_down();
    shop->epoch_used = handmade_plan(h, PLAN_STATE_RUNNING, STEP_REVOKE)->epoch;
    for (uint8_t i = DB2; i <= DB4; i++) HANDMADE_FACTS(h, i, f->channels[0].io = VIEW_IO_NO);
    stopped_on_error();
}

static void stalled_while_replica_is_reconnected(void)
{
    stalled_and_repair_failed();
    struct fsm_plan *plan = &h->state.plans[0];
    plan->state = PLAN_STATE_RUNNING;
    plan->ended.us = 0;
    shop->plan = plan->token;
    HANDMADE_FACTS(h, DB2, (f->channels[0].io = VIEW_IO_NO, f->channels[0].applier = false));
}

static void disk_full_under_one_commit(void)
{
    HANDMADE_FACTS(h, DB1, f->commits.space_n = 1);
}

static void advice(void)
{
    HANDMADE_FACTS(h, DB2, TEXT_COPY(f->channels[0].user, "repl"));
}

static void advice_and_manager_down(void)
{
    advice();
    manager_down();
}

static void advice_and_rare_finding(void)
{
    advice();
    HANDMADE_FACTS(h, DB3, f->replica_enabled = true);
}

static void semi_sync_replica_down(void)
{
    handmade_fails(h, DB2, VIEW_REFUSED);
}

static void lossless_with_one_replica(void)
{
    shop->durability = DURABILITY_LOSSLESS;
    handmade_fails(h, DB3, VIEW_REFUSED);
    handmade_fails(h, DB4, VIEW_REFUSED);
}

/* Its file has m1 by a host name, m2 under another name, and m3 where it was before. */
static void agent_lacks_a_moved_manager(void)
{
    static const struct host_manager listed[] = {{"m1", "m1.example:7401"}, {"second", "127.0.0.1:7402"},
                                                 {"m3", "127.0.0.9:7403"}};
    add_agent_of_db4(true);
    memcpy(agent.report.managers, listed, sizeof listed);
    agent.report.managers_n = ARRAY_LEN(listed);
}

static void print_alarm(void *out, const struct alarm *alarm)
{
    json_t *json = alarm_json(alarm);
    fprintf(out, "alarm %s: %s\n", field(json, "id"), field(json, "title"));
    json_decref(json);
}

static json_t *ask_status(void)
{
    static struct fsm_command unused;
    const struct client_request request = {.op = CLIENT_STATUS, .stale_ok = true};
    struct client_answer answer;
    uint64_t next;
    assert_int_equal(answer_request(&h->world, &request, &unused, &answer, &next), ANSWER_NOW);
    json_t *status = json_loads(answer.json, 0, NULL);
    client_answer_fini(&answer);
    return status;
}

static void show(FILE *out, const char *name, void (*bend)(void))
{
    const struct causes causes = {.lag_ms = 60000, .found = print_alarm, .arg = out};
    struct seen seen;
    set_up();
    bend();
    fprintf(out, "==== %s\n", name);
    json_t *status = ask_status();
    render_status(&(struct style){.out = out}, status);
    json_decref(status);
    seen_fill(&h->world, shop, &seen);
    if (h->node.established) (void)causes_of_cluster(&causes, &seen.report);
    causes_of_group(&causes, &h->world);
    free(h);
}

static void situations(void **unused)
{
#define ROW(bend) {#bend, bend}
    static const struct {
        const char *name;
        void (*bend)(void);
    } rows[] = {
        ROW(master_down), ROW(master_and_semi_sync_replica_down),
        ROW(old_master), ROW(old_master_with_agent), ROW(old_master_does_not_start),
        ROW(paused_and_old_master_with_agent), ROW(paused_and_master_down), ROW(recovered_and_master_down),
        ROW(recovered_and_replica_unread),
        ROW(restore_in_maintenance),
        ROW(manager_down), ROW(no_quorum), ROW(no_quorum_and_master_down), ROW(certificate),
        ROW(stalled), ROW(stalled_and_full), ROW(brake), ROW(disk_full), ROW(disk_low_and_lag), ROW(options_differ),
        ROW(quarantined), ROW(quarantined_with_agent), ROW(quarantined_and_master_down), ROW(rebuilding),
        ROW(rebuilt_by_hand), ROW(rebuilt_by_hand_and_master_down), ROW(rebuilt_and_refuses_fence_row),
        ROW(paused_and_quarantined_is_writable), ROW(old_master_is_writable), ROW(not_compared),
        ROW(reign_rows_denied), ROW(connecting_after_a_switchover),
        ROW(events_enabled_on_a_replica), ROW(events_parked_on_the_master),
        ROW(stopped), ROW(stopped_and_master_down), ROW(stopped_on_error), ROW(stopped_under_an_upgraded_master),
        ROW(stopped_by_an_operator_after_a_halted_restart), ROW(restart_for_options_is_halted),
        ROW(semi_sync_replica_stopped_and_master_down), ROW(slow_failover_and_disk_low),
        ROW(paused_and_disk_full), ROW(manager_stores_nothing),
        ROW(master_cut_off), ROW(paused_and_master_cut_off), ROW(stalled_and_repair_failed),
        ROW(errant_and_reading_failed), ROW(old_master_just_started), ROW(old_master_at_version_1),
        ROW(errant_undone), ROW(failover_has_stopped_io_threads), ROW(stalled_while_replica_is_reconnected),
        ROW(disk_full_under_one_commit), ROW(advice), ROW(advice_and_manager_down), ROW(advice_and_rare_finding),
        ROW(semi_sync_replica_down), ROW(lossless_with_one_replica), ROW(rotation_unfinished),
        ROW(primary_site_down), ROW(old_master_powered_off), ROW(old_master_powered_off_and_successor_not_open),
        ROW(read_only_master_behind_its_replica),
        ROW(stalled_with_one_of_two_acknowledgements), ROW(stalled_with_none_of_two_acknowledgements),
        ROW(agent_lacks_a_moved_manager), ROW(quarantined_under_a_master_that_differs),
        ROW(master_with_wrong_data_from_its_source), ROW(binlog_failed), ROW(binlog_failed_at_version_2),
        ROW(copy_by_hand_never_catches_up),
        ROW(replicates_only_from_outside), ROW(replicates_only_from_outside_and_master_down),
        ROW(certificate_in_its_last_day), ROW(certificate_expired), ROW(master_is_empty_and_a_replica_is_left),
        ROW(old_master_with_a_lease_and_a_dead_agent), ROW(no_server_answers_in_time),
    };
    char *text;
    size_t size;
    FILE *out = open_memstream(&text, &size);
    (void)unused;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) show(out, rows[i].name, rows[i].bend);
    fclose(out);
    assert_true(golden_equal("tests/golden/problems.txt", text));
    free(text);
}

static void old_site_stays_off_until_the_new_one_opens(void **unused)
{
    char buffer[REPORT_TEXT_SIZE];
    struct seen seen;
    (void)unused;
    set_up();
    old_master_powered_off();
    seen_fill(&h->world, shop, &seen);
    struct fsm_cluster *west = &h->state.clusters[1];
    *west = (struct fsm_cluster){.used = true, .name = "west", .site = {.primary = "west"}};
    TEXT_COPY(shop->site.primary, "west");
    for (int is_open = 0; is_open < 2; is_open++) {
        struct text detail = TEXT_ON(buffer);
        west->site.stage = is_open ? fsm_site_stage_none : SITE_CATCHING_UP;
        (void)report_server_health(&seen.report, DB4, &detail);
        assert_non_null(strstr(buffer, is_open ? "Power the host of db4 on" : "Leave the host of db4 off"));
    }
    free(h);
}

/* The channel of a standby site cannot be removed alone. */
static void broken_site_is_not_told_to_remove_that_channel(void **unused)
{
    char buffer[REPORT_TEXT_SIZE];
    (void)unused;
    set_up();
    primary_site_down();
    struct fsm_cluster *west = &h->state.clusters[1];
    west->channels_n = 1;
    west->channels[0].spec = (struct fsm_channel_spec){.name = "site-west", .from = "shop", .to = "west"};
    for (const struct fsm_cluster *c = shop; c <= west; c++) {
        struct text step = TEXT_ON(buffer);
        broken_add_next_step(&h->state, c, &step);
        assert_non_null(strstr(buffer, "regent cluster remove west"));
    }
    free(h);
}

static void older_managers_send_only_reasons(void **unused)
{
    char *text;
    size_t size;
    const struct style style = {.out = open_memstream(&text, &size)};
    (void)unused;
    set_up();
    stopped();
    brake();
    json_t *status = ask_status();
    assert_int_equal(json_object_del(find_named(status, "clusters", "shop"), "problems"), 0);
    render_status(&style, status);
    fclose(style.out);
    assert_non_null(strstr(text, "\n  db3: stopped: IO and SQL thread stopped"));
    assert_non_null(strstr(text, "failover: not possible now: "));
    json_decref(status);
    free(text);
    free(h);
}

static void failed_registration_of_an_sql_node_shows_in_a_large_group(void **unused)
{
    char buffer[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);
    (void)unused;
    set_up();
    struct report_cluster c = {.state = &h->state, .cluster = &h->state.clusters[FSM_BLOCK_PLACES]};
    h->state.plans[fsm_plans_begin(FSM_BLOCK_PLACES)] = (struct fsm_plan){
        .token = 7, .kind = PLAN_ENLIST, .cluster = FSM_BLOCK_PLACES, .state = PLAN_STATE_FAILED, .reason = "no grant"};
    assert_string_equal(report_sql_node_health(&c, DB1, &h->view.managers[0].servers[DB1].facts, &text), "new");
    assert_non_null(strstr(buffer, "no grant"));
    free(h);
}

static void cut_text_is_marked(void **unused)
{
    char text[8];
    (void)unused;
    TEXT_COPY_MARKED(text, "1234567");
    assert_string_equal(text, "1234567");
    TEXT_COPY_MARKED(text, "12345678");
    assert_string_equal(text, "1234...");
    TEXT_COPY_MARKED(text, "caf\xc3\xa9 noir");
    assert_string_equal(text, "caf...");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(situations), cmocka_unit_test(older_managers_send_only_reasons),
                                       cmocka_unit_test(old_site_stays_off_until_the_new_one_opens),
                                       cmocka_unit_test(failed_registration_of_an_sql_node_shows_in_a_large_group),
                                       cmocka_unit_test(broken_site_is_not_told_to_remove_that_channel),
                                       cmocka_unit_test(cut_text_is_marked)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
