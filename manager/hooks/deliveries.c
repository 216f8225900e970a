/* Hooks after the fact: deliveries.h. */
#include "manager/hooks/deliveries.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "fsm/kind.h"
#include "fsm/restore.h"
#include "fsm/site_move.h"
#include "lib/clock.h"
#include "lib/json.h"
#include "lib/log.h"
#include "manager/alarms/record.h"
#include "manager/hooks/guard.h"
#include "manager/hooks/message.h"
#include "manager/hooks/process.h"
#include "manager/hooks/yield.h"
#include "plan/host_times.h"

enum {
    QUEUE_MAX = 2048,
    ALARM_QUEUE_MAX = 1024, /* The rest is for the hooks that move clients. */
    QUEUE_OWN_MAX = 16,     /* So many runs of each alarm hook get in also when those of another fill it. */
    RUNNING_MAX = 16,
    RUNNING_OWN_MAX = 4,    /* So many runs of each hook start also when those of another hang. */
    TAKE_OVER_MS = 600000, /* A cause is delivered late by this much, or by the hook's time for retries. */
    PAUSE_FIRST_MS = 1000,
    PAUSE_TOLD_MS = 8000,    /* An event reports the retries once their pause has grown to this. */
    TELL_AGAIN_MS = 1800000, /* The event is repeated, because its warning ends after an hour. */
    PAUSE_MAX_MS = 60000,
    SETTLE_MS = HOST_SEARCH_MS + 5000, /* Until a new leader sees every cause of an alarm. */
    BRIEF_LEADERS_MAX = 5,             /* In a row; in a larger group, as many as it has managers. */
};

struct delivery {
    const struct config_hook *hook;
    char cluster[FSM_NAME_SIZE];
    uint64_t cause; /* The token of a plan, or the index of an event. 0: this manager's own alarm. */
    json_t *message;
    struct mono due_at, last_at; /* Of the next try, and of the last one that may be made. */
    int64_t pause_ms;
    struct mono tell_at;         /* When an event about its retries is due again. */
    bool runs;
    bool is_missed; /* Its time ran out between two leaders: it is recorded as failed, and not run. */
    bool is_void; /* This manager does not lead any more. */
    bool has_yielded; /* It was killed for a later move, or may have been by its guard. */
    struct process process;
    struct guard guard;
    struct mono guarded_at;
};

/* The leaders since the last one that led long enough to raise every alarm. */
struct succession {
    uint64_t term; /* Of the newest. */
    unsigned leaders_n;
    struct mono first_at, newest_at;
};

struct deliveries {
    const struct config *config;
    struct consensus *consensus;
    struct serve_hooks serve;
    struct records records;
    struct alarm alone; /* As it was raised. */
    bool led;
    uint64_t term;
    uint64_t index;                      /* How far the state was searched, */
    uint64_t events_n[CONFIG_HOOKS_MAX]; /* its events for each alarm hook, */
    uint64_t plans[FSM_ALL_PLANS_MAX];   /* and the tokens that were found. */
    struct delivery *all[QUEUE_MAX]; /* In the order of their causes. */
    unsigned all_n, running_n;
    unsigned running_of_n[CONFIG_HOOKS_MAX];
    bool had_leader, is_alone; /* 'is_alone': the alarm no_leader is open. */
    struct mono leader_at;     /* When 'had_leader' changed. */
    struct succession succession;
    char alone_path[PATH_MAX]; /* An empty file, which exists until a hook has taken the end of that alarm. */
    bool owes_end;             /* An earlier run has left that file. The alarm may be closed all the same. */
};

struct deliveries *deliveries_new(const struct config *config, struct consensus *consensus,
                                  const struct serve_hooks *serve)
{
    struct deliveries *d = calloc(1, sizeof *d);
    if (d == NULL) return NULL;
    d->config = config;
    d->serve = *serve;
    d->consensus = consensus;
    d->leader_at = clock_mono();
    TEXT_FORMAT(d->alone_path, "%s/alarm-no-leader", config->data_dir);
    d->owes_end = access(d->alone_path, F_OK) == 0;
    return d;
}

static void drop(struct deliveries *d, unsigned i)
{
    subprocess_kill(&d->all[i]->process.child);
    guard_stop(&d->all[i]->guard);
    json_decref(d->all[i]->message);
    free(d->all[i]);
    memmove(&d->all[i], &d->all[i + 1], (--d->all_n - i) * sizeof(struct delivery *));
}

void deliveries_free(struct deliveries *d)
{
    while (d != NULL && d->all_n > 0) drop(d, d->all_n - 1);
    if (d != NULL) records_free(&d->records);
    free(d);
}

/* --- records --- */

/* A later cause counts too: a hook must never get an older master after a newer one. */
static bool is_recorded(const struct fsm_state *state, const struct delivery *cause)
{
    for (uint64_t n = fsm_events_from(state, cause->cause % FSM_TOKEN_STEP); n < state->events_n; n++) {
        const struct fsm_event *e = fsm_event_at(state, n);
        if (strncmp(e->kind, "hook.", strlen("hook.")) != 0 || text_equal(e->kind, "hook.retry")) continue;
        if (!text_equal(EVENT_FIELD(e, "hook"), cause->hook->name)) continue;
        if (!text_equal(EVENT_FIELD(e, "point"), config_point_name(cause->hook->point))) continue;
        uint64_t recorded = strtoull(EVENT_FIELD(e, "cause"), NULL, 10);
        /* The move of a site is recorded for the site that was primary then. */
        if (recorded == cause->cause && cause->hook->point != POINT_ALARM) return true;
        if (recorded >= cause->cause && text_equal(EVENT_FIELD(e, "cluster"), cause->cluster)) return true;
    }
    return false;
}

/* True when a leader has recorded that it tries this run again. So the hook is older than its cause. */
static bool was_retried(const struct fsm_state *state, const struct delivery *cause)
{
    for (uint64_t n = fsm_events_from(state, cause->cause % FSM_TOKEN_STEP); n < state->events_n; n++) {
        const struct fsm_event *e = fsm_event_at(state, n);
        if (!text_equal(e->kind, "hook.retry") || !text_equal(EVENT_FIELD(e, "hook"), cause->hook->name)) continue;
        if (strtoull(EVENT_FIELD(e, "cause"), NULL, 10) == cause->cause) return true;
    }
    return false;
}

/* Without a leader no event can be recorded, and a restart is a common remedy: the next run must end the alarm. */
static void record_own_alarm(const struct deliveries *d, const struct delivery *done)
{
    if (!text_equal(text_at(done->message, "state"), "raised")) {
        (void)unlink(d->alone_path);
        return;
    }
    int fd = open(d->alone_path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd >= 0) close(fd);
    else log_warn("alarm.unrecorded", "text=\"cannot create %s: %s\"", d->alone_path, strerror(errno));
}

static void record_as(struct deliveries *d, const struct delivery *done, const char *kind)
{
    struct fsm_cmd_event event = {0};
    struct text t = TEXT_ON(event.text);
    bool is_well = done->process.child.exit_code == 0;
    (void)TEXT_COPY(event.cluster, done->cluster);
    (void)TEXT_COPY(event.kind, kind);
    uint32_t version = consensus_state(d->consensus)->version;
    const char *point = config_point_name(done->hook->point), *cause = PHRASE_NUMBER(done->cause);
    const char *source = done->hook->point == POINT_ALARM ? "event" : "plan";
    if (done->cluster[0] == '\0') PHRASE_ADD(&t, version, group_hook, done->hook->name, point, source, cause);
    else PHRASE_ADD(&t, version, hook, done->hook->name, point, done->cluster, source, cause);
    text_add(&t, done->process.result);
    if (t.cut) (void)TEXT_COPY(event.evidence, done->process.result);
    log_write(is_well ? LOG_LEVEL_INFO : LOG_LEVEL_ERR, event.kind, "hook=%s cluster=\"%s\" text=\"%s\"",
              done->hook->name, done->cluster, done->process.result);
    if (done->cause != 0) records_add(&d->records, d->consensus, &event);
    else if (is_well) record_own_alarm(d, done);
}

static void record(struct deliveries *d, const struct delivery *done)
{
    record_as(d, done, done->process.child.exit_code == 0 ? "hook.done" : "hook.failed");
}

/* --- finding causes --- */

static bool is_in_line(const struct delivery *a, const struct delivery *b)
{
    return a->hook == b->hook && text_equal(a->cluster, b->cluster) && !a->is_void && !b->is_void;
}

static bool has_room(const struct deliveries *d, const struct config_hook *hook)
{
    unsigned own_n = 0;
    if (d->all_n >= QUEUE_MAX) return false;
    if (hook->point != POINT_ALARM || d->all_n < ALARM_QUEUE_MAX) return true;
    for (unsigned i = 0; i < d->all_n; i++) own_n += d->all[i]->hook == hook;
    return own_n < QUEUE_OWN_MAX;
}

static void enqueue(struct deliveries *d, const struct delivery *made)
{
    struct delivery *added = has_room(d, made->hook) ? malloc(sizeof *added) : NULL;
    if (added == NULL) {
        log_limited(LOG_LEVEL_ERR, "hook.full", "hook=%s text=\"%u runs of hooks wait, and this one is left out: see "
                    "regent events\"", made->hook->name, d->all_n);
        return;
    }
    *added = *made;
    added->message = json_deep_copy(made->message);
    unsigned at = d->all_n++;
    for (; at > 0 && made->cause != 0 && d->all[at - 1]->cause > made->cause; at--) d->all[at] = d->all[at - 1];
    d->all[at] = added;
    for (unsigned i = 0; i < at && made->hook->point != POINT_ALARM; i++) {
        /* The newest master matters most: an older plan gets one more try, now. */
        if (is_in_line(d->all[i], added)) d->all[i]->due_at = d->all[i]->last_at = MONO_NEVER;
    }
}

static int64_t age_ms_of(struct wall time)
{
    return time.us < clock_wall().us ? (clock_wall().us - time.us) / 1000 : 0;
}

static bool is_too_old(const struct config_hook *hook, struct wall time)
{
    return age_ms_of(time) > TAKE_OVER_MS && age_ms_of(time) > hook->retry_ms;
}

/* Borrows 'message'. The time for retries begins at 'time'. */
static void offer_to(struct deliveries *d, const struct config_hook *hook, uint64_t cause, struct wall time,
                     json_t *message)
{
    struct delivery made = {.hook = hook, .cause = cause, .message = message, .pause_ms = PAUSE_FIRST_MS};
    made.is_missed = is_too_old(hook, time);
    if (made.is_missed && !was_retried(consensus_state(d->consensus), &made)) return;
    (void)TEXT_COPY(made.cluster, text_at(message, "cluster"));
    made.last_at = mono_add_ms(clock_mono(), (int64_t)hook->retry_ms - age_ms_of(time));
    if (cause == 0 || !is_recorded(consensus_state(d->consensus), &made)) enqueue(d, &made);
}

/* Offers a cause to all hooks at a point. Releases 'message'. */
static void offer(struct deliveries *d, enum config_point point, uint64_t cause, struct wall time, json_t *message)
{
    for (const struct config_hook *h = d->config->hooks; h < d->config->hooks + d->config->hooks_n; h++) {
        if (h->point == point) offer_to(d, h, cause, time, message);
    }
    json_decref(message);
}

/* When the site that an ended plan has made primary became writable; zero: not yet. That may be long after the plan,
 * and on another head. */
static struct wall site_opened_at(const struct fsm_state *state, const struct fsm_plan *plan)
{
    const struct fsm_cluster *site = fsm_cluster_find(state, plan->site);
    if (site != NULL && site->site.stage != fsm_site_stage_none) return (struct wall){0};
    uint64_t n = fsm_events_from(state, plan->token % FSM_TOKEN_STEP);
    if (n > 0 && n == fsm_events_first(state)) return plan->ended; /* Its events are no longer kept. */
    for (; n < state->events_n; n++) {
        const struct fsm_event *e = fsm_event_at(state, n);
        if (text_equal(e->kind, "site.writable") && text_equal(e->cluster, plan->site)) return e->time;
    }
    return plan->ended;
}

static const struct view *view_of(const struct deliveries *d, uint8_t cluster)
{
    struct answer_world w = {0};
    struct plan_input input;
    const char *next = NULL;
    d->serve.world(d->serve.arg, &w);
    return w.plan_input(w.ctx, cluster, &input, &next) ? input.view : NULL;
}

/* The new master is open when the step REPOINT begins, which may take seconds. */
static void find_plans(struct deliveries *d, const struct fsm_state *state)
{
    for (unsigned i = 0; i < fsm_plans_end(state); i++) {
        const struct fsm_plan *plan = &state->plans[i];
        struct wall time = plan->step_at[STEP_REPOINT].us != 0 ? plan->step_at[STEP_REPOINT] : plan->ended;
        if (plan->token == d->plans[i] || plan->token == 0 || time.us == 0) continue;
        bool is_restore = fsm_restore_has_moved_master(&state->clusters[plan->cluster], plan);
        /* Not fsm_plan_moves_master(): the old master may have been removed since. */
        if (!fsm_plan_is_promotion(plan) && !fsm_plan_moves_site(plan) && !is_restore) continue;
        if (fsm_plan_moves_site(plan) && fsm_site_has_moved(plan)) time = site_opened_at(state, plan);
        if (time.us == 0) continue;
        d->plans[i] = plan->token;
        /* These hooks point writers at the master of the cluster, which must not be a head. */
        bool is_of_head = plan->fence == FENCE_NOT_NEEDED || fsm_site_stays_closed(&state->clusters[plan->cluster]);
        if (is_of_head && fsm_plan_is_promotion(plan)) continue;
        offer(d, fsm_plan_switches_over(plan) ? POINT_POST_SWITCHOVER : POINT_POST_FAILOVER, plan->token, time,
              message_after(state, plan, view_of(d, plan->cluster)));
    }
}

/* True when the alarm of event 'n' was raised there, and has not been resolved since. */
static bool is_still_open(const struct fsm_state *state, uint64_t n, const struct alarm *alarm)
{
    for (struct alarm other; n < state->events_n; n++) {
        const struct fsm_event *e = fsm_event_at(state, n);
        if (!text_equal(e->kind, ALARM_RESOLVED) || !alarm_read(e, &other)) continue;
        if (alarm_is_same(alarm, &other)) return false;
    }
    return true;
}

/* Most old alarms were delivered, and that shows a few events later. The search for the end of one reads all. */
static bool is_still_due(const struct fsm_state *state, const struct config_hook *hook, uint64_t n,
                         const struct alarm *alarm)
{
    struct delivery sent = {.hook = hook, .cause = fsm_event_at(state, n)->index};
    (void)TEXT_COPY(sent.cluster, alarm->cluster);
    return !is_recorded(state, &sent) && is_still_open(state, n, alarm);
}

/* An alarm that finds no room waits in the events. So do those after it, which must not overtake it. */
static void find_alarms(struct deliveries *d, const struct fsm_state *state, const struct config_hook *hook)
{
    uint64_t *n = &d->events_n[hook - d->config->hooks];
    if (*n < fsm_events_first(state)) *n = fsm_events_first(state);
    for (; *n < state->events_n; (*n)++) {
        const struct fsm_event *event = fsm_event_at(state, *n);
        struct alarm alarm;
        if (text_equal(event->kind, ALARM_OPEN) || !alarm_read(event, &alarm)) continue;
        if (!has_room(d, hook)) {
            log_limited(LOG_LEVEL_ERR, "hook.full", "hook=%s text=\"%u runs of hooks wait, so this hook gets further "
                        "alarms late: see regent alarm list\"", hook->name, d->all_n);
            return;
        }
        /* No leader raises an open alarm again, so it is sent however late, with a new time for retries. */
        bool is_late = is_too_old(hook, event->time);
        if (is_late && !is_still_due(state, hook, *n, &alarm)) continue;
        json_t *message = message_alarm(&alarm, text_equal(event->kind, ALARM_RAISED));
        offer_to(d, hook, event->index, is_late ? clock_wall() : event->time, message);
        json_decref(message);
    }
}

/* Each new leader times the causes of alarms from the start, so none is raised while they change too often. */
static bool leaders_keep_changing(struct deliveries *d, bool has_leader)
{
    struct succession *s = &d->succession;
    struct mono now = clock_mono();
    if (has_leader && d->term != s->term) {
        s->term = d->term;
        s->newest_at = now;
        if (s->leaders_n++ == 0) s->first_at = now;
    }
    if (has_leader && mono_since_ms(now, s->newest_at) >= (int64_t)d->config->alarm_after_ms + SETTLE_MS)
        s->leaders_n = 0;
    /* When the managers are restarted one by one, each of them may lead once. */
    bool are_too_many = s->leaders_n > BRIEF_LEADERS_MAX && s->leaders_n > consensus_state(d->consensus)->members_n;
    return are_too_many && mono_since_ms(s->newest_at, s->first_at) >= d->config->alarm_after_ms;
}

static void watch_leader(struct deliveries *d, bool has_leader)
{
    struct mono now = clock_mono();
    if (has_leader != d->had_leader) d->leader_at = now;
    d->had_leader = has_leader;
    bool is_changing = leaders_keep_changing(d, has_leader), is_well = has_leader && !is_changing;
    bool has_news = is_well ? d->is_alone || d->owes_end : !d->is_alone;
    bool has_lasted = is_changing || mono_since_ms(now, d->leader_at) >= d->config->alarm_after_ms;
    if (!has_news || !has_lasted) return;
    d->is_alone = !is_well;
    d->owes_end = false;
    struct answer_world w = {0};
    d->serve.world(d->serve.arg, &w);
    if (d->is_alone || d->alone.time.us == 0) alarm_of_no_leader(&w, &d->alone);
    if (is_changing) {
        struct problem p;
        problem_of_changing_leaders(&w, &p);
        alarm_describe(&d->alone, &p);
    }
    d->alone.time = w.wall;
    offer(d, POINT_ALARM, 0, w.wall, message_alarm(&d->alone, d->is_alone));
}

/* --- running --- */

static size_t place_of(const struct deliveries *d, const struct delivery *one)
{
    return (size_t)(one->hook - d->config->hooks);
}

/* The sites of a set have one master between them. */
static bool has_same_clients(const struct deliveries *d, const char *name, const char *other_name)
{
    const struct fsm_state *state = consensus_state(d->consensus);
    const struct fsm_cluster *c = fsm_cluster_find(state, name), *other = fsm_cluster_find(state, other_name);
    return text_equal(name, other_name) || (c != NULL && other != NULL && fsm_site_is_same_set(c, other));
}

/* One program often serves both post- points. Its run for an older master must not end last. */
static bool is_in_the_way(const struct deliveries *d, const struct delivery *other, const struct delivery *one)
{
    if (!other->runs || other->hook->point == POINT_ALARM || one->hook->point == POINT_ALARM) return false;
    return text_equal(other->hook->run, one->hook->run) && has_same_clients(d, other->cluster, one->cluster);
}

static bool may_start(const struct deliveries *d, unsigned i)
{
    const struct delivery *one = d->all[i];
    if (d->running_n >= RUNNING_MAX && d->running_of_n[place_of(d, one)] >= RUNNING_OWN_MAX) return false;
    if (mono_before(clock_mono(), one->due_at)) return false;
    for (unsigned k = 0; k < d->all_n; k++) {
        if ((k < i && is_in_line(d->all[k], one)) || is_in_the_way(d, d->all[k], one)) return false;
    }
    return true;
}

/* False when the delivery is over. */
static bool take_end(struct deliveries *d, struct delivery *one)
{
    one->runs = false;
    d->running_n--;
    d->running_of_n[place_of(d, one)]--;
    guard_stop(&one->guard);
    if (one->is_void) return false;
    if (one->has_yielded && one->process.child.signal == SIGKILL && !one->process.child.is_late) {
        log_limited(LOG_LEVEL_WARN, "hook.yields", "hook=%s text=\"the master may be changing: the hook was killed, "
                    "and runs again\"", one->hook->name);
        return true;
    }
    if (one->process.child.exit_code != PROCESS_EXIT_RETRY || !mono_before(clock_mono(), one->last_at)) {
        record(d, one);
        return false;
    }
    log_limited(LOG_LEVEL_WARN, "hook.retry", "hook=%s in_ms=%lld text=\"%s\"", one->hook->name,
                (long long)one->pause_ms, one->process.result);
    /* Clients may go to the old master meanwhile. A leader before version 3 would take the event for the end. */
    bool may_tell = one->hook->point != POINT_ALARM && consensus_state(d->consensus)->version >= 3;
    if (may_tell && one->pause_ms >= PAUSE_TOLD_MS && !mono_before(clock_mono(), one->tell_at)) {
        record_as(d, one, "hook.retry");
        one->tell_at = mono_add_ms(clock_mono(), TELL_AGAIN_MS);
    }
    one->due_at = mono_add_ms(clock_mono(), one->pause_ms);
    one->pause_ms = 2 * one->pause_ms < PAUSE_MAX_MS ? 2 * one->pause_ms : PAUSE_MAX_MS;
    return true;
}

static const struct fsm_cluster *cluster_of(const struct deliveries *d, const struct delivery *one,
                                            const struct view **view)
{
    const struct fsm_state *state = consensus_state(d->consensus);
    const struct fsm_cluster *c = fsm_cluster_find(state, one->cluster);
    *view = c != NULL ? view_of(d, fsm_cluster_index(state, c)) : NULL;
    return c;
}

/* A retry would send the clients back to the site that they have left. */
static bool is_of_standby(const struct deliveries *d, const struct delivery *one)
{
    const struct fsm_cluster *c = fsm_cluster_find(consensus_state(d->consensus), one->cluster);
    return one->hook->point != POINT_ALARM && c != NULL && fsm_site_is_standby(c);
}

/* The news of a failed failover must not wait for one that succeeds. */
static enum yield judge(const struct deliveries *d, const struct delivery *one)
{
    const struct view *view;
    if (!one->runs && is_of_standby(d, one)) return YIELD_FOR_GOOD;
    if (!one->hook->yields) return YIELD_NOT;
    bool has_failed = text_equal(text_at(one->message, "result"), "failed");
    if (has_failed && one->hook->point == POINT_POST_FAILOVER) return YIELD_NOT;
    const struct fsm_cluster *c = cluster_of(d, one, &view);
    return yield_judge(consensus_state(d->consensus), c, view);
}

static void start(struct deliveries *d, struct delivery *one)
{
    const struct fsm_state *state = consensus_state(d->consensus);
    const struct view *view;
    message_complete(one->message, one->hook, d->config->node, state);
    if (one->hook->point == POINT_POST_FAILOVER) {
        const struct fsm_plan *plan = cluster_of(d, one, &view) != NULL ? fsm_plan_find(state, one->cause) : NULL;
        message_renew(one->message, state, plan, view);
    }
    /* Where a fork fails the clients still need their master. */
    if (one->hook->yields) (void)guard_start(&one->guard);
    process_start(&one->process, one->hook, one->message, one->guard.socket);
    one->guarded_at = clock_mono();
    one->has_yielded = false;
    one->runs = true;
    d->running_n++;
    d->running_of_n[place_of(d, one)]++;
}

static bool run_one(struct deliveries *d, unsigned i)
{
    struct delivery *one = d->all[i];
    if (!one->runs && one->is_void) return false;
    if (!one->runs && !may_start(d, i)) return true;
    enum yield yield = judge(d, one);
    if (one->is_missed && yield != YIELD_FOR_GOOD) {
        one->process = (struct process){.child.exit_code = SUBPROCESS_NO_EXIT,
                                        .result = "not run again: its time for retries has run out"};
        record(d, one);
        return false;
    }
    if (!one->runs && yield == YIELD_FOR_NOW) return true;
    if (!one->runs && yield == YIELD_FOR_GOOD) {
        one->process = (struct process){.result = "not run: the cluster is a standby by now, or is not managed"};
        record(d, one);
        return false;
    }
    if (!one->runs) start(d, one);
    if (yield != YIELD_NOT) subprocess_kill(&one->process.child);
    guard_renew(&one->guard, one->process.child.pid);
    bool has_stalled = one->guard.pid != 0 && mono_since_ms(clock_mono(), one->guarded_at) >= GUARD_MS / 2;
    one->has_yielded |= yield != YIELD_NOT || has_stalled;
    one->guarded_at = clock_mono();
    return !process_poll(&one->process) || take_end(d, one);
}

/* The next leader runs them again. */
static void resign(struct deliveries *d)
{
    for (unsigned i = 0; i < d->all_n; i++) {
        d->all[i]->is_void = d->all[i]->cause != 0;
        if (d->all[i]->is_void) subprocess_kill(&d->all[i]->process.child);
    }
    d->index = 0;
    memset(d->events_n, 0, sizeof d->events_n);
    memset(d->plans, 0, sizeof d->plans);
}

bool deliveries_run(struct deliveries *d, bool leads, bool has_leader)
{
    const struct fsm_state *state = consensus_state(d->consensus);
    uint64_t term = 0;
    if (d->config->hooks_n == 0) return false;
    (void)consensus_is_established(d->consensus, &term);
    if (d->led && (!leads || term != d->term)) resign(d);
    d->led = leads;
    d->term = term;
    records_run(&d->records, d->consensus);
    if (leads && d->index != state->index) {
        d->index = state->index;
        find_plans(d, state);
        for (const struct config_hook *h = d->config->hooks; h < d->config->hooks + d->config->hooks_n; h++) {
            if (h->point == POINT_ALARM) find_alarms(d, state, h);
        }
    }
    watch_leader(d, has_leader);
    unsigned queued_n = d->all_n;
    for (unsigned i = 0; i < d->all_n;) {
        if (run_one(d, i)) i++;
        else drop(d, i);
    }
    if (d->all_n < queued_n) d->index = 0; /* An alarm may wait for that room. */
    return d->running_n > 0;
}
