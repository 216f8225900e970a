/* No alarm and no post- hook is lost unseen. manager/hooks/deliveries.c is compiled into this test, with made-up
 * programs and without a Raft group. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#define consensus_state made_up_state
#define consensus_is_established made_up_term
#define consensus_propose made_up_propose
#define clock_mono made_up_clock
#define process_start made_up_start
#define process_poll made_up_poll
#include "fsm/version.h"
#include "manager/alarms/alarm.h"

static unsigned alarms_read_n;

#define alarm_read(event, alarm) (alarms_read_n++, alarm_read(event, alarm))
#include "manager/alarms/record.c"
#include "manager/hooks/deliveries.c"
#include "tests/unit/handmade.h"

enum { MAIL, PAGER, CHAT, HOOKS_N, HOUR_S = 3600 };

static struct handmade *h;
static struct config config;
static struct deliveries *deliveries;
static uint64_t leader_term;
static bool keeps_records;
static int refusal, failure; /* Of a proposal: at once, and as its outcome. */
static struct mono now;
static struct receiver {
    int exit_code;
    unsigned runs_n, critical_n;
    char state[16], text[REPORT_TEXT_SIZE]; /* Of the last run. */
} receivers[HOOKS_N];

struct mono made_up_clock(void)
{
    return now;
}

const struct fsm_state *made_up_state(const struct consensus *consensus)
{
    (void)consensus;
    return &h->state;
}

bool made_up_term(const struct consensus *consensus, uint64_t *term)
{
    (void)consensus;
    *term = leader_term;
    return true;
}

static void commit(const struct fsm_cmd_event *event, int64_t age_s)
{
    struct fsm_event *e = &h->state.events[h->state.events_n++ % FSM_EVENTS_MIN];
    *e = (struct fsm_event){.index = ++h->state.index, .time = {clock_wall().us - age_s * 1000000}};
    TEXT_COPY(e->kind, event->kind);
    TEXT_COPY(e->cluster, event->cluster);
    TEXT_COPY(e->text, event->text);
}

int made_up_propose(struct consensus *consensus, const struct fsm_command *command, port_proposed_fn *done, void *arg)
{
    (void)consensus;
    if (refusal != 0) return refusal;
    if (keeps_records && failure == 0) commit(&command->u.event, 0);
    if (done != NULL) done(arg, failure, &(struct fsm_result){.code = FSM_OK});
    return 0;
}

void made_up_start(struct process *process, const struct config_hook *hook, json_t *message, int pid_socket)
{
    struct receiver *r = &receivers[hook - config.hooks];
    (void)pid_socket;
    *process = (struct process){.child.exit_code = r->exit_code};
    r->runs_n++;
    TEXT_COPY(r->state, text_at(message, "state"));
    TEXT_COPY(r->text, text_at(message, "text"));
    r->critical_n += r->exit_code == 0 && text_equal(text_at(message, "severity"), "critical");
}

bool made_up_poll(struct process *process)
{
    (void)process;
    return true;
}

static void fill_world(void *arg, struct answer_world *world)
{
    (void)arg;
    *world = h->world;
}

static int begin(void **state)
{
    static const char *const names[HOOKS_N] = {"mail", "pager", "chat"};
    (void)state;
    h = handmade_new();
    h->state.version = FSM_VERSION_MAX;
    h->world.wall = clock_wall();
    config = (struct config){.hooks_n = HOOKS_N, .data_dir = "/nonexistent", .alarm_after_ms = 10000};
    for (unsigned i = 0; i < HOOKS_N; i++) {
        config.hooks[i] = (struct config_hook){.point = POINT_ALARM, .retry_ms = HOUR_S * 1000};
        TEXT_COPY(config.hooks[i].name, names[i]);
        receivers[i] = (struct receiver){0};
    }
    keeps_records = true;
    refusal = failure = 0;
    now = (struct mono){1};
    deliveries = deliveries_new(&config, NULL, &(struct serve_hooks){NULL, fill_world, NULL});
    return 0;
}

static int end(void **state)
{
    (void)state;
    deliveries_free(deliveries);
    free(h);
    return 0;
}

static void commit_alarm(const char *kind, enum alarm_cause cause, int64_t age_s)
{
    struct fsm_cmd_event event = {.cluster = "shop"};
    TEXT_COPY(event.kind, kind);
    alarm_write(&(struct alarm){.cause = cause, .cluster = "shop", .text = "why"}, h->state.version, &event);
    commit(&event, age_s);
}

/* The pauses before retries are over in each. */
static void run_rounds(unsigned n)
{
    while (n-- > 0) {
        for (unsigned i = 0; i < deliveries->all_n; i++) deliveries->all[i]->due_at = MONO_NEVER;
        (void)deliveries_run(deliveries, true, true);
    }
}

static void a_full_queue_loses_no_alarm_and_delays_no_other_hook(void **state)
{
    enum { WARNINGS_N = 600 };
    (void)state;
    keeps_records = false; /* This state has room for few events. */
    receivers[MAIL].exit_code = receivers[CHAT].exit_code = PROCESS_EXIT_RETRY;
    for (unsigned i = 0; i < WARNINGS_N; i++) {
        commit_alarm(i % 2 == 0 ? ALARM_RAISED : ALARM_RESOLVED, ALARM_AT_RISK, 0);
        (void)deliveries_run(deliveries, true, true);
    }
    commit_alarm(ALARM_RAISED, ALARM_NO_WRITES, 0);
    run_rounds(1);
    assert_int_equal(receivers[PAGER].critical_n, 1);
    assert_int_equal(receivers[PAGER].runs_n, WARNINGS_N + 1);
    receivers[MAIL] = receivers[CHAT] = (struct receiver){0};
    run_rounds(3);
    assert_int_equal(receivers[MAIL].runs_n, WARNINGS_N + 1);
    assert_int_equal(receivers[CHAT].runs_n, WARNINGS_N + 1);
}

/* The outage that raised it also kept its mail from being sent, and then the managers had no leader for hours. */
static void an_open_alarm_is_sent_however_late(void **state)
{
    (void)state;
    commit_alarm(ALARM_RAISED, ALARM_NO_WRITES, 5 * HOUR_S);
    commit_alarm(ALARM_RESOLVED, ALARM_NO_WRITES, 4 * HOUR_S);
    commit_alarm(ALARM_RAISED, ALARM_NO_WRITES, 3 * HOUR_S);
    commit_alarm(ALARM_OPEN, ALARM_NO_WRITES, 2 * HOUR_S);
    commit_alarm(ALARM_RESOLVED, ALARM_AT_RISK, 2 * HOUR_S);
    receivers[MAIL].exit_code = PROCESS_EXIT_RETRY; /* Its server comes back later than the managers. */
    run_rounds(2);
    receivers[MAIL].exit_code = 0;
    run_rounds(2);
    assert_int_equal(receivers[MAIL].critical_n, 1);
    leader_term++;
    run_rounds(2);
    assert_int_equal(receivers[PAGER].runs_n, 1);
}

/* With many clusters such a search for each open alarm would stall a new leader. */
static void the_end_of_an_old_alarm_that_was_delivered_is_not_searched_for(void **state)
{
    enum { LATER_N = 50 };
    (void)state;
    config.hooks_n = 1;
    commit_alarm(ALARM_RAISED, ALARM_NO_WRITES, 5 * HOUR_S);
    run_rounds(2);
    for (unsigned i = 0; i < LATER_N; i++) commit_alarm(ALARM_RESOLVED, ALARM_AT_RISK, 4 * HOUR_S);
    leader_term++;
    alarms_read_n = 0;
    run_rounds(1);
    assert_int_equal(receivers[MAIL].runs_n, 1);
    assert_in_range(alarms_read_n, h->state.events_n, h->state.events_n + LATER_N); /* Each end finds itself. */
}

static unsigned count_events(const char *kind)
{
    unsigned n = 0;
    for (uint64_t i = 0; i < h->state.events_n; i++) n += text_equal(fsm_event_at(&h->state, i)->kind, kind);
    return n;
}

/* Else its warning would promise a retry, and then end, while DNS still names the old master. */
static void a_hook_whose_retries_ran_out_without_a_leader_has_failed(void **state)
{
    struct fsm_plan *plan = handmade_plan(h, PLAN_STATE_FINISHED, STEP_REPOINT);
    (void)state;
    plan->step_at[STEP_REPOINT] = clock_wall();
    config.hooks_n = 1;
    config.hooks[MAIL].point = POINT_POST_FAILOVER;
    receivers[MAIL].exit_code = PROCESS_EXIT_RETRY;
    run_rounds(5);
    assert_int_equal(count_events("hook.retry"), 1);
    plan->step_at[STEP_REPOINT].us -= 2 * HOUR_S * INT64_C(1000000);
    config.hooks[config.hooks_n++].point = POINT_POST_FAILOVER; /* A new hook owes nothing for an old move. */
    for (unsigned i = 0; i < 2; i++) {
        leader_term++;
        run_rounds(2);
        assert_int_equal(count_events("hook.failed"), 1);
    }
    assert_int_equal(receivers[MAIL].runs_n, 5);
    assert_int_equal(receivers[PAGER].runs_n, 0);
}

static void pass_seconds(unsigned n, bool leads, bool has_leader)
{
    while (n-- > 0) {
        (void)deliveries_run(deliveries, leads, has_leader);
        now = mono_add_ms(now, 1000);
    }
}

/* As during a hand-over that fails, and on a full disk. Without the event no status tells that the hook has failed. */
static void the_end_of_a_hook_is_recorded_after_a_refusal(void **state)
{
    (void)state;
    config.hooks_n = 1;
    receivers[MAIL].exit_code = 1;
    commit_alarm(ALARM_RAISED, ALARM_AT_RISK, 0);
    commit_alarm(ALARM_RAISED, ALARM_NO_WRITES, 0);
    refusal = -ENOTCONN;
    pass_seconds(3, true, true);
    assert_int_equal(receivers[MAIL].runs_n, 2); /* The second does not wait for the record of the first. */
    refusal = 0;
    failure = -ENOSPC;
    pass_seconds(3, true, true);
    failure = 0;
    pass_seconds(5, true, true);
    assert_int_equal(count_events("hook.failed"), 2);
    assert_int_equal(receivers[MAIL].runs_n, 2);
}

static void a_later_term_records_only_its_own_run(void **state)
{
    (void)state;
    config.hooks_n = 1;
    receivers[MAIL].exit_code = 1;
    commit_alarm(ALARM_RAISED, ALARM_NO_WRITES, 0);
    refusal = -ENOTCONN;
    pass_seconds(1, true, true);
    leader_term++;
    refusal = receivers[MAIL].exit_code = 0;
    pass_seconds(3, true, true);
    assert_int_equal(count_events("hook.done"), 1);
    assert_int_equal(count_events("hook.failed"), 0);
}

/* A gate that refuses again and again adds events while a full disk takes none. */
static void refused_events_are_bounded(void **state)
{
    enum { ADDED_N = 3000 };
    unsigned kept_n = 0;
    (void)state;
    keeps_records = false;
    refusal = -ENOSPC;
    for (unsigned i = 0; i < ADDED_N; i++) records_add(&deliveries->records, NULL, &(struct fsm_cmd_event){0});
    for (const struct record *r = deliveries->records.first; r != NULL; r = r->next) kept_n++;
    assert_in_range(kept_n, QUEUE_MAX, ADDED_N - 1);
    refusal = 0;
    pass_seconds(3, true, true);
    assert_null(deliveries->records.first);
    keeps_records = true;
    records_add(&deliveries->records, NULL, &(struct fsm_cmd_event){.kind = "hook.failed"});
    assert_int_equal(count_events("hook.failed"), 1);
}

/* As a follower sees them. */
static void elect(unsigned leaders_n, unsigned election_s, unsigned led_s)
{
    while (leaders_n-- > 0) {
        leader_term++;
        pass_seconds(election_s, false, false);
        pass_seconds(led_s, false, true);
    }
}

/* None of them leads long enough to raise an alarm, and no election lasts long enough for one. */
static void leaders_that_keep_changing_raise_one_alarm(void **state)
{
    static const struct { unsigned election_s, led_s; } rows[] = {{0, 3}, {1, 3}, {8, 8}, {1, 24}};
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        receivers[PAGER].runs_n = 0;
        elect(20, rows[i].election_s, rows[i].led_s);
        assert_int_equal(receivers[PAGER].runs_n, 1);
        assert_string_equal(receivers[PAGER].state, "raised");
        assert_non_null(strstr(receivers[PAGER].text, "keeps changing"));
        pass_seconds(31, false, true);
        assert_int_equal(receivers[PAGER].runs_n, 2);
        assert_string_equal(receivers[PAGER].state, "resolved");
    }
}

static void a_restart_of_all_managers_raises_none(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 3; i++) {
        elect(4, 1, 5);
        elect(1, 1, 31);
    }
    elect(8, 0, 1); /* Over before an alarm is due. */
    pass_seconds(31, false, true);
    for (unsigned i = 0; i < 20; i++) { /* Only this manager loses sight of its leader. */
        pass_seconds(2, false, false);
        pass_seconds(2, false, true);
    }
    assert_int_equal(receivers[PAGER].runs_n, 0);
    pass_seconds(11, false, false);
    assert_non_null(strstr(receivers[PAGER].text, "No quorum"));
    pass_seconds(11, false, true);
    assert_string_equal(receivers[PAGER].state, "resolved");
}

/* The manager that is restarted first finds a leader, and then each of the others may lead before its own restart. */
static void a_restart_of_seven_managers_raises_none(void **state)
{
    (void)state;
    h->state.members_n = 7;
    elect(7, 1, 5);
    pass_seconds(31, false, true);
    assert_int_equal(receivers[PAGER].runs_n, 0);
    elect(8, 1, 5);
    assert_int_equal(receivers[PAGER].runs_n, 1);
}

/* Leaders that last minutes are too brief then: none of them raises an alarm, however long its cause lasts. */
static void a_long_delay_raises_it_only_while_other_alarms_are_held_up(void **state)
{
    (void)state;
    config.alarm_after_ms = HOUR_S * 1000;
    elect(5, 1, HOUR_S / 2);
    pass_seconds(HOUR_S, false, true);
    elect(20, 1, 60);
    pass_seconds(HOUR_S, false, true);
    assert_int_equal(receivers[PAGER].runs_n, 0);
    elect(6, 1, HOUR_S / 2);
    assert_int_equal(receivers[PAGER].runs_n, 1);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
    const struct CMUnitTest tests[] = {
        TEST(a_full_queue_loses_no_alarm_and_delays_no_other_hook),
        TEST(an_open_alarm_is_sent_however_late),
        TEST(the_end_of_an_old_alarm_that_was_delivered_is_not_searched_for),
        TEST(a_hook_whose_retries_ran_out_without_a_leader_has_failed),
        TEST(the_end_of_a_hook_is_recorded_after_a_refusal),
        TEST(a_later_term_records_only_its_own_run),
        TEST(refused_events_are_bounded),
        TEST(leaders_that_keep_changing_raise_one_alarm),
        TEST(a_restart_of_all_managers_raises_none),
        TEST(a_restart_of_seven_managers_raises_none),
        TEST(a_long_delay_raises_it_only_while_other_alarms_are_held_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
