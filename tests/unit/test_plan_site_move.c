/* Site switchover and site failover (G3, G4), round by round, with the readings and outcomes that servers rarely give
 * on demand. tests/integ/test_site_moves.py has the ordinary runs. */
#include "cmd/regent/render/render_agent.c"
#include "cmd/regent/render/render_status.c"
#include "cmd/regent/render/render_text.c"
#include "fsm/site_move.h"
#include "fsm/verify.h"
#include "manager/alarms/causes.h"
#include "manager/ops/answer_private.h"
#include "manager/ops/report_whatif.h"
#include "plan/channels.h"
#include "plan/doubt.h"
#include "plan/due/fork.h"
#include "plan/jobs/jobs_private.h"
#include "plan/restarted.h"
#include "plan/rules/head.h"
#include "plan/rules/ring.h"
#include "plan/rules/stopped.h"
#include "plan/site/move.h"
#include "plan/standby.h"
#include "plan/site_move.h"
#include "plan/traffic.h"
#include "tests/unit/sites_fixture.h"

static void begin(enum fsm_plan_kind kind)
{
    x->command.kind = CMD_PLAN_BEGIN;
    x->command.u.plan_begin = (struct fsm_cmd_plan_begin){"east", kind, east->epoch, .by_operator = true,
                                                          .acker = FSM_SERVER_NONE, .site = "west"};
}

static void advance(enum fsm_step next)
{
    x->command.kind = CMD_PLAN_STEP;
    x->command.u.plan_step = (struct fsm_cmd_plan_step){.token = plan->token, .done = plan->step, .next = next};
}

static void assert_has_failed(enum phrase why)
{
    assert_int_equal(plan->state, PLAN_STATE_FAILED);
    assert_true(phrase_has(plan->reason, why));
    assert_true(fsm_site_is_standby(west));
}

/* --- switchover --- */

static void freeze(void)
{
    begin(PLAN_SITE_SWITCHOVER);
    fixture_ok(x);
    plan = fsm_plan_running(x->state, EAST);
    advance(STEP_PREPARE);
    fixture_ok(x);
    advance(STEP_FREEZE);
    fixture_ok(x);
    perform(VERB_STATE_DONE);
}

static void assert_is_undone(enum phrase why)
{
    assert_int_equal(plan->step, STEP_UNDO);
    perform(VERB_STATE_DONE);
    assert_int_equal(outcomes[MASTER].kind, VERB_THAW);
    decide();
    assert_has_failed(why);
    assert_false(fsm_has_unfinished_move(east));
}

static void the_head_alone_is_not_enough(void **arg)
{
    (void)arg;
    (void)TEXT_COPY(facts(WEST, ACKER)->executed, "0-1-9");
    freeze();
    assert_int_equal(plan->step, STEP_FREEZE);
    outcomes[MASTER].age_ms = LATE_MS;
    decide();
    assert_is_undone(PHRASE_site_lags);
}

static void a_write_behind_the_freeze_undoes_it(void **arg)
{
    (void)arg;
    freeze();
    advance(STEP_OPEN);
    fixture_refused(x, FSM_UNSAFE, "not confirmed frozen");
    (void)TEXT_COPY(facts(EAST, MASTER)->binlog, "0-1-11");
    perform(VERB_STATE_DONE);
    assert_is_undone(PHRASE_written_to);
}

static void a_master_that_is_not_thawed_is_left_to_a_failover(void **arg)
{
    (void)arg;
    freeze();
    west->paused = true;
    decide();
    in.try_ms = LATE_MS;
    decide();
    assert_has_failed(PHRASE_not_opened);
    assert_true(fsm_has_unfinished_move(east));
}

static void proxies_hold_their_clients_until_the_new_primary_opens(void **arg)
{
    (void)arg;
    freeze();
    perform(VERB_STATE_DONE);
    assert_true(fsm_site_is_standby(east));
    assert_string_equal(west->site.due, "0-1-10");
    for (uint8_t site = EAST; site < SITES_N; site++) {
        const struct traffic_question q = {.state = x->state, .cluster = &x->state->clusters[site],
                                           .view = &views[site], .kind = TRAFFIC_PRIMARY, .has_leader = true};
        assert_int_equal(traffic_judge(&q).answer, TRAFFIC_NO);
        assert_true(traffic_judge_holding(&q).drains);
    }
    advance(STEP_UNDO);
    fixture_refused(x, FSM_INVALID, "cannot follow");
}

static void a_standby_that_was_written_to_takes_over_only_by_a_failover(void **arg)
{
    struct text dry = TEXT_ON(said);
    (void)arg;
    (void)TEXT_COPY(west->site.brought, "0-1-5");
    (void)TEXT_COPY(facts(WEST, MASTER)->binlog, "0-11-11");
    assert_int_equal(plan_operator_site_switchover(&in, WEST, 0, &x->command, &dry), FSM_UNSAFE);
    assert_non_null(strstr(said, "west was written to"));
    assert_int_equal(plan_operator_site_failover(&in, WEST, false, &x->command, &dry), FSM_OK);
    assert_non_null(strstr(said, "WARNING: west was written to"));
}

static struct host_view west_agent;

static bool give_input(void *ctx, uint8_t cluster, struct plan_input *out, const char **next)
{
    (void)ctx, (void)next;
    *out = in;
    if (cluster == WEST) *out = (struct plan_input){x->state, WEST, &views[WEST], .hosts[MASTER] = &west_agent};
    if (!west_agent.report.has_vip) out->hosts[MASTER] = NULL;
    return true;
}

static void no_switchover_to_a_head_that_would_not_get_the_virtual_ip(void **arg)
{
    static struct client_request request = {.op = CLIENT_SITE_SWITCHOVER, .cluster = "west"};
    static struct client_answer answer;
    const struct answer_world world = {.state = x->state, .plan_input = give_input};
    (void)arg;
    west_agent = (struct host_view){.age_ms = 60000, .report.has_vip = true};
    assert_int_equal(answer_site_move(&world, &request, &x->command, &answer), ANSWER_NOW);
    assert_non_null(strstr(answer.text, "would not get the virtual IP"));
    client_answer_fini(&answer);
    west_agent.age_ms = 0;
    (void)answer_site_move(&world, &request, &x->command, &answer); /* The next obstacle: west has no link here. */
    assert_null(strstr(answer.text, "virtual IP"));
    client_answer_fini(&answer);
    west_agent.report.has_vip = false; /* This leader has never heard it. */
    west->has_vip = true;
    (void)answer_site_move(&world, &request, &x->command, &answer);
    assert_non_null(strstr(answer.text, "would not get the virtual IP"));
    client_answer_fini(&answer);
}

static void a_site_that_refuses_an_account_takes_over_only_by_a_failover(void **arg)
{
    struct text dry = TEXT_ON(said);
    (void)arg;
    (void)TEXT_COPY(views[WEST].managers[0].servers[ACKER].accounts, "control account");
    assert_int_equal(plan_operator_site_switchover(&in, WEST, 0, &x->command, &dry), FSM_UNSAFE);
    assert_non_null(strstr(said, "refuses an account of Regent, so west could not be made writable"));
    (void)TEXT_COPY(views[WEST].managers[0].servers[MASTER].accounts, "control account");
    assert_int_equal(plan_operator_site_switchover(&in, WEST, 0, &x->command, &dry), FSM_UNSAFE);
    assert_non_null(strstr(said, "cannot be the master of west: it refuses an account"));
    assert_int_equal(plan_operator_site_failover(&in, WEST, false, &x->command, &dry), FSM_OK);
    assert_non_null(strstr(said, "may fail as the master of west: it refuses an account"));
}

static void a_newer_series_takes_over_with_a_warning(void **arg)
{
    struct text dry = TEXT_ON(said);
    (void)arg;
    (void)TEXT_COPY(facts(EAST, MASTER)->version, "10.11.14-MariaDB");
    (void)TEXT_COPY(facts(WEST, MASTER)->version, "10.11.15-MariaDB");
    assert_int_equal(plan_operator_site_failover(&in, WEST, false, &x->command, &dry), FSM_OK);
    assert_null(strstr(said, "series"));
    (void)TEXT_COPY(facts(WEST, MASTER)->version, "11.8.3-MariaDB");
    dry = TEXT_ON(said);
    assert_int_equal(plan_operator_site_failover(&in, WEST, false, &x->command, &dry), FSM_OK);
    assert_non_null(strstr(said, "WARNING: east has an older release series than west"));
}

/* --- failover --- */

static void one_failed_probe_of_the_head_only_delays_a_failover(void **arg)
{
    struct text dry = TEXT_ON(said);
    (void)arg;
    observe(WEST, FSM_BIT(MASTER), VIEW_TIMED_OUT);
    assert_int_equal(plan_operator_site_failover(&in, WEST, false, &x->command, &dry), FSM_BUSY);
    observe(WEST, FSM_BIT(MASTER), VIEW_REFUSED);
    assert_int_equal(plan_operator_site_failover(&in, WEST, false, &x->command, &dry), FSM_UNSAFE);
}

static enum fsm_code fail_over(bool is_down)
{
    struct text dry = TEXT_ON(said);
    enum fsm_code code = plan_operator_site_failover(&in, WEST, is_down, &x->command, &dry);
    if (code == FSM_OK) fixture_ok(x);
    plan = fsm_plan_running(x->state, EAST);
    return code;
}

static void assert_refused(bool is_down, const char *why)
{
    assert_int_not_equal(fail_over(is_down), FSM_OK);
    if (strstr(said, why) == NULL) fail_msg("%s", said);
}

static void each_server_needs_its_fence(void **arg)
{
    (void)arg;
    observe(EAST, ALL, VIEW_TIMED_OUT);
    for (uint8_t i = 0; i < SERVERS_N; i++) {
        assert_refused(false, "--primary-is-down");
        (void)TEXT_COPY(east->servers[i].device, "pdu");
    }
    x->state->generation = 1;
    assert_refused(false, "managers from before the recovery");
    x->state->generation = 0;
    assert_int_equal(fail_over(false), FSM_OK);
    advance(STEP_CATCH_UP);
    x->command.u.plan_step.revoked = FSM_BIT(MASTER);
    fixture_refused(x, FSM_UNSAFE, "not fenced: db2, db3, db4");
    perform(VERB_STATE_FAILED);
    assert_has_failed(PHRASE_site_not_fenced);
    assert_int_equal(fail_over(false), FSM_OK);
    perform(VERB_STATE_DONE);
    assert_true(plan->revoked == ALL && plan->fence == FENCE_F4_DEVICE);
}

static void the_hosts_together_must_not_carry_the_majority(void **arg)
{
    (void)arg;
    observe(EAST, ALL, VIEW_TIMED_OUT);
    for (uint8_t i = 0; i < SERVERS_N; i++) (void)TEXT_COPY(east->servers[i].device, "pdu");
    views[EAST].managers[1].servers[MASTER].device.shares_host = true;
    views[EAST].managers[2].servers[ACKER].device.shares_host = true;
    assert_int_equal(fail_over(false), FSM_OK);
    decide();
    assert_has_failed(PHRASE_site_not_fenced);
    assert_non_null(strstr(plan->reason, "too few managers"));
}

static void a_lease_counts_once_a_confirmer_has_stored_its_end(void **arg)
{
    static struct host_view confirmer = {.ended_ms = LATE_MS, .report.lease_ended = 1};
    (void)arg;
    east->fence = (struct fsm_fence_policy){.lease_ms = 2000, .assumes_no_pause = true};
    east->lease = (struct fsm_lease){LEASE_HELD, east->epoch, .token = 1, .length_ms = 2000, .ports[ACKER] = 7402};
    observe(EAST, FSM_BIT(MASTER), VIEW_TIMED_OUT);
    assert_int_equal(fail_over(false), FSM_OK);
    decide();
    assert_int_equal(east->lease.phase, LEASE_ENDED);
    in.lease_ms = 3000;
    perform(VERB_STATE_DONE);
    assert_int_equal(plan->step, STEP_REVOKE);
    in.hosts[ACKER] = &confirmer;
    decide();
    assert_true(plan->step == STEP_CATCH_UP && plan->fence == FENCE_F3_LEASE);
}

static void the_word_does_not_count_against_what_a_manager_sees(void **arg)
{
    (void)arg;
    observe(EAST, ALL, VIEW_TIMED_OUT);
    assert_int_equal(fail_over(true), FSM_OK);
    views[EAST].managers[2].servers[MASTER].outcome = VIEW_OK;
    in.try_ms = LATE_MS;
    decide();
    assert_has_failed(PHRASE_site_not_fenced);
    assert_refused(true, "still answers manager");
}

static void a_site_that_could_not_open_does_not_become_primary(void **arg)
{
    (void)arg;
    assert_int_equal(fail_over(false), FSM_OK);
    perform(VERB_STATE_DONE);
    observe(WEST, ALL, VIEW_REFUSED);
    in.try_ms = views[WEST].managers[0].servers[MASTER].ok_age_ms = LATE_MS;
    decide();
    assert_has_failed(PHRASE_needed_lost);
    assert_true(fsm_has_unfinished_move(east));
    assert_refused(false, "the head of west does not answer");
    observe(WEST, FSM_BIT(MASTER), VIEW_OK);
    west->durability = DURABILITY_LOSSLESS;
    assert_refused(false, "west is lossless");
    west->fork = (struct fsm_fork){.stage = FORK_UNCHECKED, .at = "0-1-9"};
    assert_refused(false, "has lost in a failover");
}

static void it_ends_any_plan_but_another_site_failover(void **arg)
{
    (void)arg;
    freeze();
    const struct fsm_plan *switchover = plan;
    assert_int_equal(fail_over(false), FSM_OK);
    assert_true(phrase_has(switchover->reason, PHRASE_site_first));
    begin(PLAN_SITE_FAILOVER);
    fixture_refused(x, FSM_BUSY, "runs on east");
}

static void a_site_with_other_filters_does_not_take_over(void **arg)
{
    (void)arg;
    (void)TEXT_COPY(west->filters, "replicate_ignore_db=logs");
    assert_refused(false, "the same `filters`");
}

/* --- forks --- */

static void a_diverged_site_is_the_last_resort(void **arg)
{
    enum { NORTH = SITES_N };
    static struct view view;
    const struct work w = {.in = &in, .cluster = east};
    struct text dry = TEXT_ON(said);
    (void)arg;
    x->state->clusters[NORTH] = *west;
    (void)TEXT_COPY(x->state->clusters[NORTH].name, "north");
    fsm_graph_update(x->state);
    view = views[WEST];
    in.others[NORTH] = &view;
    (void)TEXT_COPY(view.managers[0].servers[MASTER].facts.binlog, "0-1-20");
    struct fsm_doubt *doubt = &x->state->clusters[NORTH].servers[MASTER].doubt;
    *doubt = (struct fsm_doubt){.state = DOUBT_OPEN, .causes = DOUBT_BY_SOURCE};
    assert_int_equal(move_find_donor(&w, WEST), RING_NONE);
    *doubt = (struct fsm_doubt){.state = DOUBT_DIFFERS, .causes = DOUBT_BY_LINK};
    assert_int_equal(move_find_donor(&w, WEST), RING_NONE);
    doubt->state = DOUBT_OPEN; /* Mostly nothing was skipped, and what only it has would be lost. */
    assert_int_equal(move_find_donor(&w, WEST), NORTH);
    *doubt = (struct fsm_doubt){0};
    assert_int_equal(move_find_donor(&w, WEST), NORTH);
    west->fork = (struct fsm_fork){.stage = FORK_DIVERGED, .at = "0-1-9"};
    assert_int_equal(move_find_donor(&w, WEST), RING_NONE);
    assert_refused(false, "--to north");
    view.managers[0].servers[MASTER].outcome = VIEW_TIMED_OUT;
    assert_int_equal(plan_operator_site_failover(&in, WEST, false, &x->command, &dry), FSM_BUSY);
    view.managers[0].servers[MASTER].ok_age_ms = LATE_MS; /* Only the leader is cut off, but north cannot take over. */
    dry = TEXT_ON(said);
    assert_int_equal(plan_operator_site_failover(&in, WEST, false, &x->command, &dry), FSM_OK);
    assert_non_null(strstr(said, "WARNING: west has not followed east"));
    assert_null(strstr(said, "switchover"));
}

static void the_old_writes_of_a_converted_site_make_it_no_donor(void **arg)
{
    enum { NORTH = SITES_N };
    static struct view view;
    const struct work w = {.in = &in, .cluster = east};
    struct fsm_cluster *north = &x->state->clusters[NORTH];
    (void)arg;
    *north = *west;
    (void)TEXT_COPY(north->name, "north");
    (void)TEXT_COPY(north->site.brought, "0-1-5,7-11-900");
    fsm_graph_update(x->state);
    view = views[WEST];
    in.others[NORTH] = &view;
    (void)TEXT_COPY(view.managers[0].servers[MASTER].facts.binlog, "0-1-10,7-11-900");
    assert_int_equal(move_find_donor(&w, WEST), RING_NONE);
    (void)TEXT_COPY(view.managers[0].servers[MASTER].facts.binlog, "0-1-11,7-11-900");
    assert_int_equal(move_find_donor(&w, WEST), NORTH);
    (void)TEXT_COPY(view.managers[0].servers[MASTER].facts.binlog, "0-1-10,7-11-900");
    (void)TEXT_COPY(facts(EAST, MASTER)->binlog, "0-1-10,7-11-900"); /* North has been the primary. */
    assert_int_equal(move_find_donor(&w, WEST), NORTH);
}

static void a_diverged_site_is_behind_by_an_unknown_number(void **arg)
{
    struct channel_report report;
    (void)arg;
    (void)turn_to_west();
    (void)TEXT_COPY(west->channels[0].source.cluster, "east");
    channel_report(&in, &west->channels[0], &report);
    assert_int_equal(report.behind, 0);
    west->fork = (struct fsm_fork){.stage = FORK_DIVERGED, .at = "0-1-9"};
    channel_report(&in, &west->channels[0], &report);
    assert_int_equal(report.behind, -1);
}

static void assert_failover_records(const char *part)
{
    (void)TEXT_COPY(facts(EAST, MASTER)->binlog, "0-1-11");
    observe(EAST, ALL, VIEW_TIMED_OUT);
    assert_int_equal(fail_over(true), FSM_OK);
    advance(STEP_CATCH_UP);
    fixture_ok(x);
    decide();
    assert_int_equal(plan->step, STEP_OPEN);
    const char *evidence = update.command.u.plan_step.evidence;
    if (strstr(evidence, part) == NULL) fail_msg("%s", evidence);
}

static void a_failover_records_what_was_not_sent(void **arg)
{
    (void)arg;
    assert_failover_records("had not sent: 1\n");
}

static void a_failover_to_a_diverged_site_records_no_number(void **arg)
{
    (void)arg;
    west->fork = (struct fsm_fork){.stage = FORK_DIVERGED, .at = "0-2-9"};
    (void)TEXT_COPY(facts(WEST, MASTER)->binlog, "0-2-20");
    assert_failover_records("is not known");
}

static void a_write_on_the_standby_does_not_count_as_received(void **arg)
{
    (void)arg;
    (void)TEXT_COPY(west->site.brought, "0-1-5");
    (void)TEXT_COPY(facts(WEST, MASTER)->binlog, "0-11-12");
    assert_failover_records("is not known");
    assert_non_null(strstr(said, "cannot be compared"));
}

static void keep_alarm(void *kept, const struct alarm *alarm)
{
    *(struct alarm *)kept = *alarm;
}

static void assert_is_reported(enum fsm_fork_stage stage, enum problem_code problem)
{
    struct diagnosis diagnosis;
    struct alarm alarm = {0};
    const struct report_cluster c = {x->state, west, in.view, &diagnosis, .input = &in};
    west->fork = (struct fsm_fork){.stage = stage, .at = "0-1-9"};
    diagnose_describe(west, in.view, &diagnosis);
    (void)causes_of_cluster(&(struct causes){.found = keep_alarm, .arg = &alarm}, &c);
    assert_int_equal(alarm.cause, ALARM_DEGRADED);
    assert_int_equal(alarm.problem, problem);
    json_t *status = report_status(&(struct report_node){.established = true}, &c, 1);
    json_t *cluster = json_array_get(field_array(status, "clusters"), 0);
    assert_string_equal(field(cluster, "state"), "not_following");
    assert_string_equal(headline_of(cluster), "does not follow");
    json_decref(status);
}

static void a_site_that_does_not_follow_raises_an_alarm(void **arg)
{
    (void)arg;
    (void)turn_to_west();
    assert_is_reported(FORK_UNCHECKED, PROBLEM_SITE_FORKED);
    assert_is_reported(FORK_DIVERGED, PROBLEM_SITE_DIVERGED);
}

/* Without managers there is no failover, so the loss of the master stops the writes. */
static void assert_whatif(uint8_t lost, const char *key, const char *part)
{
    json_t *report = report_whatif(&(struct report_node){0}, &in, NULL);
    const char *value = field(json_array_get(field_array(report, "cases"), lost), key);
    if (strstr(value, part) == NULL) fail_msg("%s", value);
    json_decref(report);
}

static void whatif_does_not_count_on_a_site_that_does_not_follow(void **arg)
{
    (void)arg;
    for (uint8_t i = 0; i < SERVERS_N; i++) TEXT_FORMAT(west->servers[i].address, "west%d:3306", i);
    assert_whatif(MASTER, "text", "west can take over");
    west->servers[MASTER].doubt.state = DOUBT_DIFFERS;
    assert_whatif(MASTER, "text", "west does not follow");
    west->servers[MASTER].doubt = east->servers[MASTER].doubt;
    west->fork = (struct fsm_fork){.stage = FORK_UNCHECKED, .at = "0-1-9"};
    assert_whatif(MASTER, "text", "west does not follow");
    (void)turn_to_west();
    assert_whatif(DB4, "writes", "stop");
    assert_whatif(DB4, "text", "does not follow east");
}

static void a_forked_site_replaces_a_primary_that_was_lost_while_catching_up(void **arg)
{
    struct text dry = TEXT_ON(said);
    (void)arg;
    east->site.stage = SITE_CATCHING_UP;
    west->fork = (struct fsm_fork){.stage = FORK_UNCHECKED, .at = "0-1-9"};
    assert_refused(true, "east still answers");
    observe(EAST, ALL, VIEW_TIMED_OUT);
    assert_int_equal(plan_operator_site_failover(&in, WEST, true, &x->command, &dry), FSM_OK);
    assert_non_null(strstr(said, "WARNING: west has not followed east"));

    west->fork.stage = FORK_UNDOING;
    assert_refused(true, "has lost in a failover");
    struct work w = turn_to_west();
    assert_true(fork_begin(&w));
    assert_int_equal(update.command.u.plan_begin.kind, PLAN_DISCARD);
}

static void assert_waits_for_operator(const struct work *w, const char *binlog, const char *why)
{
    (void)TEXT_COPY(facts(WEST, MASTER)->binlog, binlog);
    const char *hindrance = rebuild_find_hindrance(w, MASTER);
    assert_non_null(hindrance);
    if (strstr(hindrance, why) == NULL) fail_msg("%s", hindrance);
}

static void a_site_with_data_of_its_own_is_rebuilt_only_on_command(void **arg)
{
    static struct host_view host = {.report.may_rebuild = true};
    const struct work w = turn_to_west();
    (void)arg;
    in.hosts[MASTER] = &host;
    in.wall.us = INT64_C(1700000000000000);
    (void)TEXT_COPY(west->site.brought, "0-11-5");
    assert_null(rebuild_find_hindrance(&w, MASTER));
    assert_waits_for_operator(&w, "0-11-5", "never followed");
    west->site.failover = 1;
    assert_null(rebuild_find_hindrance(&w, MASTER));
    assert_waits_for_operator(&w, "0-1-8,2-11-3", "of its own");
    observe(EAST, ALL, VIEW_TIMED_OUT);
    assert_waits_for_operator(&w, "0-1-8", "cannot be compared");
    west->fork.was_primary = true;
    assert_null(rebuild_find_hindrance(&w, MASTER));
}

static void a_new_primary_ends_a_given_up_reign_by_a_failover(void **arg)
{
    (void)arg;
    freeze();
    perform(VERB_STATE_DONE);
    (void)turn_to_west();
    west->epoch = west->epoch_used = west->reigns[0].epoch = 2;
    west->reigns[west->reigns_n++] = (struct fsm_reign){.epoch = 1, .master = DB4, .loss_accepted = true};
    for (uint8_t i = 0; i < SERVERS_N; i++) {
        facts(WEST, i)->binlog_on = facts(WEST, i)->log_replica_updates = facts(WEST, i)->gtid_strict = true;
    }
    memset(outcomes, 0, sizeof(outcomes));
    plan_step(&in, &update);
    if (!update.propose) fail_msg("%s", update.why);
    assert_int_equal(update.command.kind, CMD_PLAN_BEGIN);
    assert_int_equal(update.command.u.plan_begin.kind, PLAN_FAILOVER);
}

/* --- the last copy in a relay log --- */

/* That server of west has executed 0-1-10, and has read east's acker. East is lost. */
static struct view_channel *lose_east(uint8_t server, const char *received)
{
    struct view_facts *f = facts(WEST, server);
    f->channels_n = 0;
    f->outside_n = 1;
    f->channels[0] = (struct view_channel){.source_host = "east2", .source_port = 3306, .io = VIEW_IO_NO, .gtid = true};
    (void)TEXT_COPY(east->servers[ACKER].address, "east2:3306");
    (void)TEXT_COPY(f->channels[0].received, received);
    ring_link_name("site-west", f->channels[0].name);
    observe(EAST, ALL, VIEW_TIMED_OUT);
    return &f->channels[0];
}

static void a_failover_names_a_locked_head(void **arg)
{
    struct view_channel *link = lose_east(MASTER, "0-1-12");
    (void)arg;
    link->applier = true;
    (void)TEXT_COPY(link->doing, "Waiting for table metadata lock");
    assert_int_equal(fail_over(true), FSM_OK);
    advance(STEP_CATCH_UP);
    fixture_ok(x);
    in.step_ms = in.try_ms = 5000;
    decide();
    assert_non_null(strstr(update.why, "db1 of west applies its relay log (Waiting for table metadata lock): end any"));
}

static void a_replica_of_the_primary_site_may_have_the_backlog(void **arg)
{
    const struct work w = turn_to_west();
    struct view_channel *link = lose_east(MASTER, "0-1-12");
    (void)arg;
    observe(EAST, FSM_BIT(DB4), VIEW_OK);
    assert_true(head_has_last_copy(&w));
    (void)TEXT_COPY(facts(EAST, DB4)->binlog, "0-1-12");
    assert_false(head_has_last_copy(&w));
    link->received[0] = '\0';
    assert_true(head_has_last_copy(&w));
    observe(EAST, FSM_BIT(ACKER), VIEW_OK);
    assert_false(head_has_last_copy(&w));
}

static bool drops_link_of(uint8_t server)
{
    struct work w = turn_to_west();
    return link_begin(&w) && update.command.u.plan_begin.from == server;
}

static void a_former_head_keeps_only_a_last_copy(void **arg)
{
    (void)arg;
    west->servers[DB4].state = SERVER_QUARANTINED;
    (void)lose_east(DB4, "0-1-12");
    assert_false(drops_link_of(DB4));
    (void)TEXT_COPY(facts(WEST, MASTER)->binlog, "0-1-12");
    assert_true(drops_link_of(DB4));
    west->site = east->site = (struct fsm_site){.primary = "west", .due = "0-1-11"};
    (void)TEXT_COPY(facts(WEST, MASTER)->binlog, "0-11-20");
    assert_false(drops_link_of(DB4));
    west->site = east->site = (struct fsm_site){.primary = "east"};
    west->servers[DB4].fork = (struct fsm_fork){.stage = FORK_UNCHECKED, .at = "0-1-11"};
    assert_false(drops_link_of(DB4));
    (void)lose_east(DB4, "");
    assert_false(drops_link_of(DB4));
    observe(EAST, FSM_BIT(MASTER), VIEW_OK);
    assert_true(drops_link_of(DB4));
    west->site = east->site = (struct fsm_site){0}; /* West has taken over, and east was removed. */
    west->channels_n = 0;
    assert_false(drops_link_of(DB4));
}

static void a_restart_of_the_former_head_alone_keeps_no_site_closed(void **arg)
{
    (void)arg;
    west->durability = DURABILITY_LOSSLESS;
    for (uint8_t i = ACKER; i < west->servers_n; i++) west->servers[i].state = SERVER_QUARANTINED;
    (void)lose_east(DB4, "");
    assert_true(drops_link_of(DB4));
    x->state->plans[FSM_PLANS_MAX - 1] = (struct fsm_plan){.token = 1, .cluster = WEST, .kind = PLAN_FAILOVER,
        .state = PLAN_STATE_FINISHED, .from = DB4, .by_operator = true};
    assert_non_null(standby_kept_link(&in, DB4));
}

static void a_head_is_kept_while_only_other_managers_have_seen_its_restart(void **arg)
{
    struct work w = turn_to_west();
    (void)arg;
    (void)lose_east(MASTER, "0-1-12");
    observe(WEST, FSM_BIT(MASTER), VIEW_REFUSED);
    update.diagnosis = (struct diagnosis){.row = DIAGNOSIS_RESTARTED, .acts = true};
    failover_begin(&w);
    assert_false(update.propose);
    assert_non_null(strstr(update.why, "stays the head"));
}

/* North has become primary, and fetches from west what east had sent only there. */
static void the_head_of_a_donor_is_not_its_own_replica(void **arg)
{
    const struct work w = turn_to_west();
    struct fsm_cluster *north = &x->state->clusters[SITES_N];
    (void)arg;
    *north = *west;
    (void)TEXT_COPY(north->name, "north");
    (void)TEXT_COPY(north->channels[0].spec.from, "west");
    north->site = (struct fsm_site){.primary = "north", .former = "east", .stage = SITE_CATCHING_UP, .due = "0-1-10"};
    east->site = west->site = (struct fsm_site){.primary = "north"};
    assert_false(head_has_last_copy(&w));
    for (uint8_t i = ACKER; i < SERVERS_N; i++) (void)TEXT_COPY(facts(WEST, i)->executed, "0-1-9");
    assert_true(head_has_last_copy(&w));
    west->site = north->site; /* A new primary site still counts on its head: a failover fetches from it. */
    west->site.stage = SITE_OPENING;
    struct text why = TEXT_ON(said);
    assert_true(head_can_reach_due(&w, &why));
}

static void a_long_relay_log_is_read_to_its_end(void **arg)
{
    struct view_channel *link = lose_east(MASTER, "");
    (void)arg;
    west->durability = DURABILITY_PREFER_LOSSLESS;
    assert_failover_records("had not sent");
    (void)turn_to_west();
    decide();
    plan = fsm_plan_running(x->state, WEST);
    decide();
    const struct verb v = update.verbs[0];
    assert_int_equal(v.kind, VERB_SALVAGE);
    outcomes[MASTER] = (struct verb_outcome){v.kind, v.token, v.step, VERB_STATE_RUNNING, .attempts = 1};
    in.step_ms = in.try_ms = LATE_MS;
    decide();
    assert_int_equal(plan->state, PLAN_STATE_RUNNING);
    assert_true(v.deadline_ms > LATE_MS);
    link->applier = true; /* It needs no plan, and may wait for one that replaces an acker. */
    decide();
    assert_int_equal(plan->state, PLAN_STATE_FAILED);
}

/* Between the CHANGE and the START of the plan before, a link looks like that of a restarted head. */
static void a_link_that_was_only_being_connected_keeps_no_site_closed(void **arg)
{
    struct view_channel *link = lose_east(MASTER, "");
    (void)arg;
    west->durability = DURABILITY_PREFER_LOSSLESS;
    assert_failover_records("had not sent");
    (void)turn_to_west();
    decide();
    plan = fsm_plan_running(x->state, WEST);
    decide();
    const struct verb v = update.verbs[0];
    outcomes[MASTER] = (struct verb_outcome){v.kind, v.token, v.step, VERB_STATE_FAILED, .attempts = 1};
    decide();
    assert_int_equal(update.verbs[0].kind, VERB_SALVAGE);
    link->io = VIEW_IO_CONNECTING;
    decide();
    assert_int_equal(update.verbs[0].kind, VERB_UNLINK);
}

/* --- copies --- */

static void assert_head_copies_from(const char *donor)
{
    const struct work w = turn_to_west();
    struct fsm_cmd_job job = {0};
    assert_null(site_copy_prepare(&w, MASTER, &job));
    assert_string_equal(job.peer, donor);
}

static void a_former_primary_is_copied_from_a_donor_that_has_its_writes(void **arg)
{
    enum { REPLICA = 2 };
    static struct host_view host = {.is_connected = true, .report = {.version = "10.11-MariaDB", .is_running = true}};
    struct view_facts *replica = facts(EAST, REPLICA);
    (void)arg;
    in.hosts[MASTER] = in.primary_hosts[MASTER] = in.primary_hosts[REPLICA] = &host;
    replica->channels[0] = (struct view_channel){.source_server_id = 1, .io = VIEW_IO_YES, .applier = true};
    (void)TEXT_COPY(east->site.due, "0-11-8");
    const struct work w = turn_to_west();
    assert_non_null(strstr(site_copy_prepare(&w, MASTER, &(struct fsm_cmd_job){0}), "too old"));
    host.report.can_use_store = true;
    assert_head_copies_from("db3");
    (void)TEXT_COPY(replica->executed, "0-11-7");
    (void)TEXT_COPY(replica->binlog, "0-11-7");
    assert_head_copies_from("db1");
}

/* --- scheduled events --- */

static void assert_scheduler_is_advised(bool is_advised)
{
    struct text t = TEXT_ON(said);
    struct plan_input of_west = in;
    of_west.cluster = WEST;
    of_west.view = &views[WEST];
    of_west.others[EAST] = &views[EAST];
    plan_report_events(west, of_west.view, &of_west, MASTER, &t);
    assert_int_equal(strstr(said, "event_scheduler = ON") != NULL, is_advised);
    struct text dry = TEXT_ON(said);
    assert_int_equal(plan_operator_site_failover(&in, WEST, false, &x->command, &dry), FSM_OK);
    assert_int_equal(strstr(said, "event_scheduler = ON") != NULL, is_advised);
}

static void a_head_that_would_run_no_events_is_reported(void **arg)
{
    struct view_events *primary = &facts(EAST, MASTER)->events, *head = &facts(WEST, MASTER)->events;
    (void)arg;
    *primary = (struct view_events){.known = true, .scheduler = true};
    *head = (struct view_events){.known = true};
    assert_scheduler_is_advised(false);
    primary->on_n = head->parked_n = 2;
    assert_scheduler_is_advised(true);
    primary->scheduler = false;
    assert_scheduler_is_advised(false);
    primary->scheduler = head->scheduler = true;
    assert_scheduler_is_advised(false);
}

/* --- the comparison of a new standby --- */

/* Without a channel, its servers are compared with each other. */
static void verify_west(const struct fsm_channel *channel, enum fsm_verify_state result)
{
    struct fsm_cmd_verify verify = {.cluster = "west", .act = VERIFY_ACT_BEGIN};
    if (channel != NULL) (void)TEXT_COPY(verify.channel, channel->spec.name);
    x->command.kind = CMD_VERIFY;
    x->command.u.verify = verify;
    fixture_ok(x);
    verify.act = VERIFY_ACT_END;
    verify.id = channel != NULL ? channel->verify.id : west->verify.id;
    verify.epoch = fsm_verify_epoch(x->state, west, channel);
    verify.state = result;
    x->command.kind = CMD_VERIFY;
    x->command.u.verify = verify;
    fixture_ok(x);
}

static void a_comparison_that_leaves_rows_out_verifies_no_site(void **arg)
{
    (void)arg;
    west->site.is_unverified = true;
    verify_west(&west->channels[0], VERIFY_INCOMPLETE);
    assert_true(west->site.is_unverified);
    verify_west(&west->channels[0], VERIFY_SAME);
    assert_false(west->site.is_unverified);
}

static void its_replicas_clear_a_head_of_a_crash_but_not_of_its_source(void **arg)
{
    struct fsm_doubt *doubt = &west->servers[MASTER].doubt;
    (void)arg;
    *doubt = (struct fsm_doubt){.id = 1, .state = DOUBT_CRASHED, .causes = DOUBT_BY_CRASH | DOUBT_BY_SOURCE};
    verify_west(NULL, VERIFY_SAME);
    assert_true(fsm_doubt_needs_primary(west, MASTER));
    assert_int_equal(fsm_doubt_next_check(doubt), CHECK_ALL);
    *doubt = (struct fsm_doubt){.id = 1, .state = DOUBT_CRASHED, .causes = DOUBT_BY_CRASH};
    verify_west(NULL, VERIFY_SAME);
    assert_int_equal(doubt->state, fsm_doubt_state_none);
}

static void an_operator_vouches_for_a_site_by_its_head(void **arg)
{
    struct text t = TEXT_ON(said);
    (void)arg;
    (void)turn_to_west();
    west->site.is_unverified = true;
    assert_false(plan_operator_trust(&in, ACKER, &t));
    assert_true(plan_operator_trust(&in, MASTER, &t));
    doubt_fill_release(&in, MASTER, DOUBT_ACT_TRUST, &x->command);
    fixture_ok(x);
    assert_false(west->site.is_unverified);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, fixture_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_head_alone_is_not_enough),
        TEST(a_write_behind_the_freeze_undoes_it),
        TEST(a_master_that_is_not_thawed_is_left_to_a_failover),
        TEST(proxies_hold_their_clients_until_the_new_primary_opens),
        TEST(a_standby_that_was_written_to_takes_over_only_by_a_failover),
        TEST(a_newer_series_takes_over_with_a_warning),
        TEST(each_server_needs_its_fence),
        TEST(the_hosts_together_must_not_carry_the_majority),
        TEST(a_lease_counts_once_a_confirmer_has_stored_its_end),
        TEST(the_word_does_not_count_against_what_a_manager_sees),
        TEST(a_site_that_could_not_open_does_not_become_primary),
        TEST(it_ends_any_plan_but_another_site_failover),
        TEST(a_site_with_other_filters_does_not_take_over),
        TEST(a_diverged_site_is_the_last_resort),
        TEST(the_old_writes_of_a_converted_site_make_it_no_donor),
        TEST(a_diverged_site_is_behind_by_an_unknown_number),
        TEST(no_switchover_to_a_head_that_would_not_get_the_virtual_ip),
        TEST(a_site_that_refuses_an_account_takes_over_only_by_a_failover),
        TEST(a_failover_records_what_was_not_sent),
        TEST(a_failover_to_a_diverged_site_records_no_number),
        TEST(a_write_on_the_standby_does_not_count_as_received),
        TEST(a_site_that_does_not_follow_raises_an_alarm),
        TEST(whatif_does_not_count_on_a_site_that_does_not_follow),
        TEST(one_failed_probe_of_the_head_only_delays_a_failover),
        TEST(a_forked_site_replaces_a_primary_that_was_lost_while_catching_up),
        TEST(a_failover_names_a_locked_head),
        TEST(a_replica_of_the_primary_site_may_have_the_backlog),
        TEST(a_former_head_keeps_only_a_last_copy),
        TEST(a_restart_of_the_former_head_alone_keeps_no_site_closed),
        TEST(a_head_is_kept_while_only_other_managers_have_seen_its_restart),
        TEST(the_head_of_a_donor_is_not_its_own_replica),
        TEST(a_long_relay_log_is_read_to_its_end),
        TEST(a_link_that_was_only_being_connected_keeps_no_site_closed),
        TEST(a_former_primary_is_copied_from_a_donor_that_has_its_writes),
        TEST(a_site_with_data_of_its_own_is_rebuilt_only_on_command),
        TEST(a_new_primary_ends_a_given_up_reign_by_a_failover),
        TEST(a_head_that_would_run_no_events_is_reported),
        TEST(a_comparison_that_leaves_rows_out_verifies_no_site),
        TEST(its_replicas_clear_a_head_of_a_crash_but_not_of_its_source),
        TEST(an_operator_vouches_for_a_site_by_its_head),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
