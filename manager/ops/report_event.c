/* Events as JSON: report.h. */
#include <string.h>

#include "fsm/phrase_old.h"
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

json_t *report_event(const struct fsm_event *event)
{
    char buffer[FSM_TEXT_SIZE];
    struct text rest = TEXT_ON(buffer);
    json_t *out = json_object();
    put_number(out, "index", event->index);
    set_at(out, "time", report_time(event->time));
    put_name(out, "cluster", event->cluster);
    put_number(out, "epoch", event->epoch);
    put_string(out, "kind", event->kind);
    put_name(out, "by", event->by);
    put_string(out, "text", PHRASE_SHOWN(event->text));
    put_string(out, "evidence", PHRASE_SHOWN(event->evidence));
    const char *summary = phrase_summary(event->kind, event->text, (char[PHRASE_SHOWN_SIZE]){""});
    if (strncmp(event->kind, "plan.", strlen("plan.")) == 0) put_string(out, "summary", summary);
    report_add_codes(out, event->kind, event->text);
    report_add_codes(out, OF_EVIDENCE, event->evidence);
    phrase_old_complete(event, &rest);
    report_add_codes(out, event->kind, buffer);
    return out;
}
