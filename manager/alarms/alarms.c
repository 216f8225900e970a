/* The open alarms: alarms.h. */
#include "manager/alarms/alarms.h"

#include <stdlib.h>
#include <string.h>

#include "fsm/site.h"
#include "lib/clock.h"
#include "lib/log.h"
#include "manager/alarms/causes.h"
#include "manager/alarms/hidden.h"
#include "manager/alarms/record.h"
#include "manager/ops/seen.h"

enum {
    PERIOD_MS = 1000,
    GROUP = FSM_CLUSTERS_MAX, /* In place of a cluster. */
    RENEW_AHEAD_EVENTS = ALARMS_MAX + 64, /* So long before its event would be dropped, an alarm gets a new one. */
};

struct entry {
    struct alarm alarm;
    bool is_found;   /* In the search that runs. */
    bool is_present; /* Its cause, */
    struct mono since;
    bool is_open;
    bool is_recorded;    /* As open, */
    uint64_t events_n;   /* when there were so many events. */
};

struct alarms {
    const struct config *config;
    uint64_t read_n, quiet_from; /* Events that were read, and the number of the one after the last failed hook. */
    struct consensus *consensus;
    struct serve_hooks hooks;
    bool records, led;
    uint64_t term;
    struct mono due_at[GROUP + 1];
    struct entry *all[ALARMS_MAX];
    unsigned all_n;
    unsigned waiting_n[GROUP + 1]; /* Causes that the last search of each found no room for, */
    unsigned refused_n;            /* and the search that runs. */
    bool is_recording;
    struct mono held_until; /* After a record was refused. */
    struct entry sent;      /* What is being recorded. */
};

struct alarms *alarms_new(const struct config *config, struct consensus *consensus, const struct serve_hooks *hooks)
{
    struct alarms *a = calloc(1, sizeof *a);
    if (a == NULL) return NULL;
    a->config = config;
    a->consensus = consensus;
    a->hooks = *hooks;
    for (unsigned i = 0; i < config->hooks_n; i++) a->records |= config->hooks[i].point == POINT_ALARM;
    return a;
}

static void drop(struct alarms *a, unsigned i)
{
    free(a->all[i]);
    memmove(&a->all[i], &a->all[i + 1], (--a->all_n - i) * sizeof(struct entry *));
}

void alarms_free(struct alarms *a)
{
    while (a != NULL && a->all_n > 0) drop(a, a->all_n - 1);
    free(a);
}

const struct alarm *alarms_at(const struct alarms *a, unsigned i)
{
    for (unsigned at = 0; at < a->all_n; at++)
        if (a->all[at]->is_open && i-- == 0) return &a->all[at]->alarm;
    return NULL;
}

unsigned alarms_waiting(const struct alarms *a, const struct fsm_state *state)
{
    unsigned n = a->waiting_n[GROUP];
    for (unsigned slot = 0; slot < fsm_places_end(state); slot++)
        if (state->clusters[slot].used) n += a->waiting_n[slot];
    return n;
}

json_t *alarms_json(const struct alarms *a)
{
    struct answer_world w = {0};
    const struct alarm *alarm;
    json_t *list = json_array();
    a->hooks.world(a->hooks.arg, &w);
    if (!report_has_quorum(w.node)) {
        struct alarm alone;
        alarm_of_no_leader(&w, &alone);
        MUST(json_array_append_new(list, alarm_json(&alone)) == 0);
    }
    for (unsigned i = 0; (alarm = alarms_at(a, i)) != NULL; i++) {
        MUST(json_array_append_new(list, alarm_json(alarm)) == 0);
    }
    return json_pack("{s:o, s:i, s:b}", "alarms", list, "waiting", (int)alarms_waiting(a, w.state), "stale",
                     !w.node->established);
}

/* Its place; all_n: it has none. */
static unsigned find(const struct alarms *a, const struct alarm *alarm)
{
    unsigned i = 0;
    while (i < a->all_n && !alarm_is_same(&a->all[i]->alarm, alarm)) i++;
    return i;
}

/* NULL: there is no room. The last places are kept for what is critical. */
static struct entry *find_or_add(struct alarms *a, const struct alarm *alarm)
{
    unsigned i = find(a, alarm), room = alarm->cause == ALARM_NO_WRITES ? ALARMS_MAX : ALARMS_MAX - FSM_BLOCK_PLACES;
    if (i < a->all_n) return a->all[i];
    struct entry *e = a->all_n < room ? calloc(1, sizeof *e) : NULL;
    if (e == NULL) {
        log_limited(LOG_LEVEL_WARN, "alarm.full", "text=\"there are %u alarms, and further ones wait: see regent "
                    "status\"", a->all_n);
        return NULL;
    }
    e->alarm = *alarm;
    return a->all[a->all_n++] = e;
}

static void take_over(struct alarms *a)
{
    const struct fsm_state *state = consensus_state(a->consensus);
    for (uint64_t n = fsm_events_first(state); a->records && n < state->events_n; n++) {
        const struct fsm_event *event = fsm_event_at(state, n);
        struct alarm alarm;
        struct entry *e = alarm_read(event, &alarm) ? find_or_add(a, &alarm) : NULL;
        if (e == NULL) continue;
        e->is_present = e->is_open = e->is_recorded = true;
        e->events_n = n;
        if (text_equal(event->kind, ALARM_RESOLVED)) drop(a, find(a, &alarm));
    }
}

/* --- searching --- */

static void on_found(void *arg, const struct alarm *alarm)
{
    struct alarms *a = arg;
    struct entry *e = find_or_add(a, alarm);
    a->refused_n += e == NULL;
    if (e == NULL || e->is_found) return; /* Of two problems with one cause and subject, the first is the worse. */
    e->is_found = true;
    e->alarm.problem = alarm->problem;
    (void)TEXT_COPY(e->alarm.text, alarm->text);
}

static void update(const struct alarms *a, struct entry *e, bool is_present, const struct answer_world *w)
{
    struct mono now = clock_mono();
    if (e->is_present != is_present) e->since = now;
    e->is_present = is_present;
    if (e->is_open == is_present) return;
    /* The next backup may end this problem within seconds, but what the gap has lost stays lost. */
    bool is_at_once = is_present && e->alarm.cause == ALARM_ARCHIVE_GAP;
    if (!is_at_once && mono_since_ms(now, e->since) < a->config->alarm_after_ms) return;
    e->is_open = is_present;
    if (is_present) e->alarm.time = w->wall;
    log_write(is_present ? LOG_LEVEL_WARN : LOG_LEVEL_INFO, is_present ? ALARM_RAISED : ALARM_RESOLVED,
              "cause=%s cluster=\"%s\" name=\"%s\" text=\"%s\"", alarm_cause_name(e->alarm.cause), e->alarm.cluster,
              e->alarm.name, e->alarm.text);
}

/* Else the search of each cluster would read all events of the last hour, and a large group keeps thousands. */
static uint64_t count_quiet_events(struct alarms *a, const struct fsm_state *state)
{
    if (a->read_n < fsm_events_first(state)) a->read_n = fsm_events_first(state);
    for (; a->read_n < state->events_n; a->read_n++) {
        if (problems_is_of_failed_hook(fsm_event_at(state, a->read_n))) a->quiet_from = a->read_n + 1;
    }
    return a->quiet_from < state->events_n ? state->events_n - a->quiet_from : 0;
}

static bool has_budget_alarm(const struct alarms *a, const struct fsm_cluster *cluster)
{
    struct alarm alarm = {.cause = ALARM_FAILOVER_BUDGET};
    (void)TEXT_COPY(alarm.cluster, cluster->name);
    unsigned i = find(a, &alarm);
    return i < a->all_n && a->all[i]->is_open;
}

/* The search of the group also ends the alarms of clusters that were removed. */
static void search(struct alarms *a, unsigned slot)
{
    struct answer_world w = {0};
    struct seen seen;
    bool is_complete = true;
    a->hooks.world(a->hooks.arg, &w);
    const struct fsm_cluster *cluster = slot != GROUP ? &w.state->clusters[slot] : NULL;
    const struct causes causes = {a->config->alarm_lag_ms, on_found, a, count_quiet_events(a, w.state),
                                  cluster != NULL && has_budget_alarm(a, cluster)};
    a->refused_n = 0;
    if (cluster != NULL) {
        seen_fill(&w, cluster, &seen);
        is_complete = causes_of_cluster(&causes, &seen.report);
    } else {
        causes_of_group(&causes, &w);
    }
    a->waiting_n[slot] = a->refused_n;
    for (unsigned i = a->all_n; i-- > 0;) {
        struct entry *e = a->all[i];
        const char *name = e->alarm.cluster;
        if (cluster != NULL && !text_equal(cluster->name, name)) continue; /* Spares the search of all clusters. */
        if (fsm_cluster_find(w.state, name) != cluster) continue;
        bool is_hidden = cluster != NULL ? hidden_in_cluster(&e->alarm, &seen.report, a->config->alarm_lag_ms)
                                         : hidden_in_group(&e->alarm, &w);
        bool is_unknown = !is_complete || is_hidden;
        /* The site that has taken over has its own alarm. */
        if (e->alarm.cause == ALARM_NO_WRITES && cluster != NULL && fsm_site_is_standby(cluster)) is_unknown = false;
        update(a, e, e->is_found || (is_unknown && e->is_open), &w);
        e->is_found = false;
        if (!e->is_present && !e->is_open && !e->is_recorded && !a->is_recording) drop(a, i);
    }
}

/* One in a round, so that no round takes long. Rounds come four times a second at least. */
static void search_next(struct alarms *a)
{
    const struct fsm_state *state = consensus_state(a->consensus);
    unsigned next = GROUP;
    for (unsigned slot = 0; slot < fsm_places_end(state); slot++)
        if (mono_before(a->due_at[slot], a->due_at[next]) && state->clusters[slot].used) next = slot;
    if (mono_before(clock_mono(), a->due_at[next])) return;
    a->due_at[next] = mono_add_ms(clock_mono(), PERIOD_MS);
    search(a, next);
}

/* --- recording --- */

static void on_recorded(void *arg, int status, const struct fsm_result *result)
{
    struct alarms *a = arg;
    unsigned i = find(a, &a->sent.alarm);
    a->is_recording = false;
    if (status != 0 || result->code != FSM_OK || i == a->all_n) {
        a->held_until = mono_add_ms(clock_mono(), PERIOD_MS);
        return;
    }
    a->all[i]->is_recorded = a->sent.is_open;
    a->all[i]->events_n = a->sent.events_n;
}

static void record_next(struct alarms *a)
{
    const struct fsm_state *state = consensus_state(a->consensus);
    uint64_t events_n = state->events_n;
    if (!a->records || a->is_recording || mono_before(clock_mono(), a->held_until)) return;
    for (unsigned i = 0; i < a->all_n; i++) {
        const struct entry *e = a->all[i];
        bool is_kept = e->events_n >= fsm_events_first(state) &&
                       events_n - e->events_n < fsm_events_room(state) - RENEW_AHEAD_EVENTS;
        if (e->is_open == e->is_recorded && (!e->is_open || is_kept)) continue;
        struct fsm_cmd_event event = {0};
        (void)TEXT_COPY(event.kind, !e->is_open ? ALARM_RESOLVED : e->is_recorded ? ALARM_OPEN : ALARM_RAISED);
        (void)TEXT_COPY(event.cluster, e->alarm.cluster);
        alarm_write(&e->alarm, state->version, &event);
        a->sent = *e;
        a->sent.events_n = events_n;
        a->is_recording = record_event(a->consensus, &event, on_recorded, a);
        return;
    }
}

void alarms_run(struct alarms *a, bool leads)
{
    uint64_t term = 0;
    (void)consensus_is_established(a->consensus, &term);
    bool is_same = a->led && leads && term == a->term;
    while (!is_same && a->all_n > 0) drop(a, a->all_n - 1);
    if (!is_same && a->led) memset(a->waiting_n, 0, sizeof a->waiting_n);
    if (!is_same && leads) take_over(a);
    a->led = leads;
    a->term = term;
    if (!leads) return;
    search_next(a);
    record_next(a);
}
