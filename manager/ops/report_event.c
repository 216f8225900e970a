/* Events as JSON: report.h. */
#include <stdlib.h>
#include <string.h>

#include "fsm/phrase_old.h"
#include "fsm/version.h"
#include "manager/ops/report_event.h"
#include "manager/ops/report_private.h"

void report_add_codes(json_t *out, const char *kind, const char *message)
{
    struct phrase_reader r;
    char name[FSM_NAME_SIZE];
    if (json_object_get(out, "codes") == NULL) {
        set_at(out, "codes", json_array());
        set_at(out, "fields", json_object());
    }
    json_t *codes = json_object_get(out, "codes"), *fields = json_object_get(out, "fields");
    for (phrase_read(&r, kind, message); phrase_next(&r);) {
        if (r.use.code == PHRASE_why) continue;
        MUST(json_array_append_new(codes, json_string(phrase_rows[r.use.code].code)) == 0);
        for (unsigned i = 0; phrase_field_name(r.use.code, i, name)[0] != '\0' && r.use.values[i] != NULL; i++) {
            if (json_object_get(fields, name) == NULL) put_string(fields, name, r.use.values[i]);
        }
    }
}

bool report_event_says(const struct fsm_event *event, enum phrase code)
{
    struct phrase_reader r;
    for (phrase_read(&r, event->kind, event->text); phrase_next(&r);) {
        if (r.use.code == code) return true;
    }
    return false;
}

bool report_event_warns_of_loss(const struct fsm_event *event)
{
    return report_event_says(event, PHRASE_not_proven) || report_event_says(event, PHRASE_may_lose);
}

static bool kind_begins(const struct fsm_event *event, const char *start)
{
    return strncmp(event->kind, start, strlen(start)) == 0;
}

/* --- severity --- */

static bool is_among(const char *name, const char *const *names)
{
    while (*names != NULL && !text_equal(*names, name)) names++;
    return *names != NULL;
}

static const char *severity_of_diagnosis(const char *verdict)
{
    static const char *const calm[] = {"ok", "paused", "not-enrolled", NULL};
    static const char *const critical[] = {"gone",    "silent",   "restarted",        "closed",
                                           "blocked", "unusable", "promoted-by-hand", NULL};
    if (is_among(verdict, calm)) return "info";
    return is_among(verdict, critical) ? "critical" : "warning";
}

static const char *severity_of_plan(const struct fsm_event *event)
{
    const char *plan = EVENT_FIELD(event, "plan");
    bool is_outage = text_equal(plan, "failover") || text_equal(plan, "reopen");
    if (report_event_warns_of_loss(event) || report_event_says(event, PHRASE_loss_accepted)) return "critical";
    if (kind_begins(event, "plan.failed") || kind_begins(event, "plan.aborted")) {
        return is_outage ? "critical" : "warning";
    }
    if (!kind_begins(event, "plan.begin")) return report_event_says(event, PHRASE_step_failed) ? "warning" : "info";
    if (text_equal(plan, "failover")) return "critical";
    return is_outage || text_equal(plan, "close") || text_equal(plan, "halt") ? "warning" : "info";
}

/* Critical: writes have stopped, or data is at stake. Warning: something has failed, or protection is reduced. */
static const char *severity_of(const struct fsm_event *event, bool is_ordered)
{
    static const char *const critical[] = {"brake.refused", "device.off",      "group.recovered", "lease.ended",
                                           "ring.lost",     "reign.forgotten", "verify.promoted", NULL};
    static const char *const warning[] = {
        "brake.set",      "cluster.paused",  "device.dropped",     "doubt.differs",   "doubt.not_compared",
        "hook.failed",    "hook.veto",       "job.failed",         "reign.degraded",  "reign.lowered",
        "reign.unproven", "replica.stopped", "salvage.dropped",    "salvage.saved",   "server.crashed",
        "session.ended",  "verify.differs",  "server.not_durable", "verify.failed",   "verify.found",
        "verify.incomplete", "watch.opinion", "hook.retry", NULL};
    if (kind_begins(event, "plan.")) return severity_of_plan(event);
    if (kind_begins(event, "verdict")) return severity_of_diagnosis(EVENT_FIELD(event, "verdict"));
    if (kind_begins(event, "alarm.resolved")) return "info";
    if (kind_begins(event, "alarm.")) {
        return text_equal(EVENT_FIELD(event, "severity"), "critical") ? "critical" : "warning";
    }
    if (kind_begins(event, "job.begin")) {
        static const char *const scheduled[] = {"backup", "prove", NULL};
        return is_ordered || is_among(EVENT_FIELD(event, "job"), scheduled) ? "info" : "warning";
    }
    if (kind_begins(event, OF_QUARANTINE)) return report_event_says(event, PHRASE_being_rebuilt) ? "info" : "warning";
    if (is_among(event->kind, critical)) return "critical";
    return is_among(event->kind, warning) ? "warning" : "info";
}

/* --- who has asked --- */

/* The event of a plan that the command at 'index' has written; or NULL. */
static const struct fsm_event *plan_event_at(const struct fsm_state *state, uint64_t index)
{
    for (uint64_t n = fsm_events_from(state, index); n < state->events_n; n++) {
        const struct fsm_event *e = fsm_event_at(state, n);
        if (e->index != index) break;
        if (kind_begins(e, "plan.")) return e;
    }
    return NULL;
}

const struct fsm_event *report_plan_begin(const struct fsm_state *state, uint64_t token)
{
    return plan_event_at(state, token % FSM_TOKEN_STEP);
}

/* A server has one job at a time, so it is the last that began. A retry continues the job before it. */
static const struct fsm_event *find_job_begin(const struct fsm_state *state, const struct fsm_event *event)
{
    const char *server = EVENT_FIELD(event, "server"), *job = EVENT_FIELD(event, "job");
    for (uint64_t n = fsm_events_from(state, event->index + 1); n > fsm_events_first(state); n--) {
        const struct fsm_event *e = fsm_event_at(state, n - 1);
        if (!kind_begins(e, "job.begin") || !text_equal(e->cluster, event->cluster)) continue;
        if (!text_equal(EVENT_FIELD(e, "server"), server) || !text_equal(EVENT_FIELD(e, "job"), job)) continue;
        if (!phrase_has(e->text, PHRASE_job_retried)) return e;
    }
    return NULL;
}

/* The first event of the job or plan that has written 'event': only that one stores the operator. NULL: none has, or
 * it is no longer kept. */
static const struct fsm_event *find_begin(const struct fsm_state *state, const struct fsm_event *event)
{
    if (kind_begins(event, "job.")) return find_job_begin(state, event);
    const struct fsm_event *step = plan_event_at(state, event->index);
    return step != NULL ? report_plan_begin(state, strtoull(EVENT_FIELD(step, "token"), NULL, 10)) : NULL;
}

static void put_text(json_t *out, const struct fsm_event *event, const struct fsm_event *begin)
{
    char message[FSM_NAME_SIZE + FSM_EVENT_SIZE];
    struct text t = TEXT_ON(message);
    if (begin != NULL && phrase_has(begin->text, PHRASE_new_server)) PHRASE_ADD(&t, FSM_VERSION_CODES, new_server);
    text_add(&t, event->text);
    put_string(out, "text", PHRASE_SHOWN(message));
}

json_t *report_event(const struct fsm_state *state, const struct fsm_event *event)
{
    const struct fsm_event *begin = find_begin(state, event);
    char buffer[FSM_TEXT_SIZE];
    struct text rest = TEXT_ON(buffer);
    json_t *out = json_object();
    put_number(out, "index", event->index);
    set_at(out, "time", report_time(event->time));
    put_name(out, "cluster", event->cluster);
    put_number(out, "epoch", event->epoch);
    put_string(out, "kind", event->kind);
    put_name(out, "by", event->by[0] == '\0' && begin != NULL ? begin->by : event->by);
    put_text(out, event, begin);
    put_string(out, "evidence", PHRASE_SHOWN(event->evidence));
    const char *summary = phrase_summary(event->kind, event->text, (char[PHRASE_SHOWN_SIZE]){""});
    if (kind_begins(event, "plan.")) put_string(out, "summary", summary);
    report_add_codes(out, event->kind, event->text);
    report_add_codes(out, OF_EVIDENCE, event->evidence);
    phrase_old_complete(event, &rest);
    report_add_codes(out, event->kind, buffer);
    bool is_ordered = phrase_has(event->text, PHRASE_job_ordered) || phrase_has(buffer, PHRASE_job_ordered);
    put_string(out, "severity", severity_of(event, is_ordered));
    return out;
}
