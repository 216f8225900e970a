/* Alarms as events and as JSON: alarm.h. */
#include "manager/alarms/alarm.h"

#include <string.h>

#include "fsm/version.h"
#include "lib/clock.h"
#include "lib/json.h"

static const struct {
    const char *name, *severity, *subject;
    enum problem_code problem;
} causes[ALARM_CAUSES_N] = {
#define X(id, name, severity, subject, problem) {name, severity, subject, PROBLEM_##problem},
    ALARM_CAUSES(X)
#undef X
};

void alarm_describe(struct alarm *a, const struct problem *problem)
{
    struct text t = TEXT_ON(a->text);
    a->problem = problem->code;
    problem_describe(problem, &t);
}

void alarm_of_no_leader(const struct answer_world *w, struct alarm *a)
{
    struct problem p;
    problem_of_no_quorum(w, &p);
    *a = (struct alarm){.cause = ALARM_NO_LEADER, .time = w->wall};
    (void)TEXT_COPY(a->name, p.subject);
    alarm_describe(a, &p);
}

const char *alarm_cause_name(enum alarm_cause cause)
{
    return causes[cause].name;
}

const char *alarm_severity(enum alarm_cause cause)
{
    return causes[cause].severity;
}

bool alarm_is_of_cluster(enum alarm_cause cause)
{
    return text_equal(causes[cause].subject, "cluster");
}

bool alarm_is_same(const struct alarm *a, const struct alarm *b)
{
    return a->cause == b->cause && text_equal(a->cluster, b->cluster) && text_equal(a->name, b->name);
}

static void add_id(const struct alarm *a, struct text *t)
{
    text_addf(t, "%s %s%s%s", causes[a->cause].name, a->cluster, a->cluster[0] != '\0' && a->name[0] != '\0' ? "/" : "",
              a->name);
}

void alarm_write(const struct alarm *a, uint32_t version, struct fsm_cmd_event *event)
{
    const char *severity = causes[a->cause].severity, *cause = causes[a->cause].name;
    struct text t = TEXT_ON(event->text);
    if (a->cluster[0] == '\0') PHRASE_ADD(&t, version, alarm, severity, cause, a->name);
    else if (a->name[0] == '\0') PHRASE_ADD(&t, version, alarm, severity, cause, a->cluster);
    else PHRASE_ADD(&t, version, alarm_in, severity, cause, a->cluster, a->name);
    if (version >= FSM_VERSION_CODES && a->problem != PROBLEM_none) {
        PHRASE_ADD(&t, version, alarm_problem, problem_rows[a->problem].code);
    }
    phrase_add_detail(&t, version, a->text);
    (void)TEXT_COPY(event->evidence, t.cut ? a->text : "");
    text_mark_cut(&t);
}

bool alarm_read(const struct fsm_event *event, struct alarm *a)
{
    if (strncmp(event->kind, "alarm.", strlen("alarm.")) != 0) return false;
    const char *cause = EVENT_FIELD(event, "cause");
    *a = (struct alarm){.time = event->time};
    while (a->cause < ALARM_CAUSES_N && !text_equal(causes[a->cause].name, cause)) a->cause++;
    if (a->cause == ALARM_CAUSES_N) return false;
    const char *problem = EVENT_FIELD(event, "problem");
    for (enum problem_code code = PROBLEM_none + 1; code < PROBLEM_CODES_N; code++) {
        if (text_equal(problem_rows[code].code, problem)) a->problem = code;
    }
    bool is_of_manager = text_equal(causes[a->cause].subject, "manager");
    if (!is_of_manager) (void)TEXT_COPY(a->cluster, EVENT_FIELD(event, "subject"));
    (void)TEXT_COPY(a->name, EVENT_FIELD(event, is_of_manager ? "subject" : "name"));
    (void)TEXT_COPY(a->text, event->evidence[0] != '\0' ? event->evidence : phrase_detail(event->kind, event->text));
    return true;
}

static json_t *name_or_null(const char *name)
{
    return name[0] != '\0' ? report_string(name) : json_null();
}

static json_t *name_of(const struct alarm *a, const char *subject)
{
    return name_or_null(text_equal(causes[a->cause].subject, subject) ? a->name : "");
}

json_t *alarm_json(const struct alarm *a)
{
    char id[3 * FSM_NAME_SIZE], time[32];
    struct text t = TEXT_ON(id);
    add_id(a, &t);
    clock_print(a->time, time);
    json_t *json = json_pack("{s:o, s:s, s:s, s:o, s:o, s:o, s:o, s:s, s:o}", "id", report_string(id), "severity",
                             causes[a->cause].severity, "cause", causes[a->cause].name, "cluster",
                             name_or_null(a->cluster), "server", name_of(a, "server"), "channel", name_of(a, "channel"),
                             "manager", name_of(a, "manager"), "time", time, "text", report_string(a->text));
    MUST(json != NULL);
    const struct problem_row *row = &problem_rows[a->problem != PROBLEM_none ? a->problem : causes[a->cause].problem];
    set_at(json, "problem", name_or_null(a->problem != PROBLEM_none ? row->code : ""));
    set_at(json, "title", json_string(row->title));
    set_at(json, "runbook", json_string(row->runbook));
    return json;
}
