/* Alarms as events and as JSON: alarm.h. */
#include "manager/alarms/alarm.h"

#include <string.h>

#include "lib/clock.h"

static const struct {
    const char *name, *severity, *subject;
} causes[ALARM_CAUSES_N] = {
#define X(id, name, severity, subject) {name, severity, subject},
    ALARM_CAUSES(X)
#undef X
};

const char *alarm_cause_name(enum alarm_cause cause)
{
    return causes[cause].name;
}

const char *alarm_severity(enum alarm_cause cause)
{
    return causes[cause].severity;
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
    phrase_add_detail(&t, version, a->text);
    (void)TEXT_COPY(event->evidence, t.cut ? a->text : "");
}

bool alarm_read(const struct fsm_event *event, struct alarm *a)
{
    if (strncmp(event->kind, "alarm.", strlen("alarm.")) != 0) return false;
    const char *cause = EVENT_FIELD(event, "cause");
    *a = (struct alarm){.time = event->time};
    while (a->cause < ALARM_CAUSES_N && !text_equal(causes[a->cause].name, cause)) a->cause++;
    if (a->cause == ALARM_CAUSES_N) return false;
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
    return json;
}
