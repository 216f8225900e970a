/* The findings as JSON: one for each server and point. See findings.h. */
#include "cmd/regent/cluster/findings.h"

#include "lib/base/text.h"
#include "lib/text_file.h"

static const char *const level_names[CHECK_LEVELS_N] = {"ok", "regent", "needs_you", "unknown"};

/* A JSON string of any bytes: those that are no UTF-8 are replaced. */
static json_t *string_of(const char *s)
{
    char clean[CHECK_SQL_SIZE];
    struct text t = TEXT_ON(clean);
    text_add(&t, s);
    for (char *p = clean; *p != '\0';) {
        size_t n = text_file_utf8(p);
        if (n == 0) *p = '?';
        p += n > 0 ? n : 1;
    }
    json_t *value = json_string(clean);
    MUST(value != NULL);
    return value;
}

struct list {
    const struct fsm_cluster *cluster;
    json_t *findings;
};

static void take(void *arg, const struct check_finding *f)
{
    const struct list *l = arg;
    const struct fsm_cluster *c = l->cluster;
    json_t *server = f->server == FSM_SERVER_NONE ? json_null() : string_of(c->servers[f->server].name);
    json_t *json = json_pack("{s:o, s:s, s:b, s:b, s:s, s:o, s:o, s:s, s:o, s:o}", "server", server, "level",
                             level_names[f->level], "hinders", f->hinders && f->level == CHECK_YOU, "from_here",
                             f->is_from_here, "point", f->point,
                             "is", string_of(f->is), "should", string_of(f->should), "why", f->why, "sql",
                             string_of(f->sql), "option", string_of(f->option));
    if (f->unit != NULL) MUST(json_object_set_new(json, "unit", json_string(f->unit)) == 0);
    MUST(json != NULL && json_array_append_new(l->findings, json) == 0);
}

json_t *findings_json(const struct looked *looked)
{
    struct plan_input input = {.state = looked->state, .cluster = 0, .view = looked->view};
    struct list l = {.cluster = &looked->state->clusters[input.cluster], .findings = json_array()};
    json_t *sorted = json_array();
    check_cluster(&input, looked->surveys, take, &l);
    for (enum findings_group g = 0; g < FINDINGS_GROUPS_N; g++) {
        json_t *group = findings_of_group(l.findings, g);
        MUST(json_array_extend(sorted, group) == 0);
        json_decref(group);
    }
    json_decref(l.findings);
    return sorted;
}

static bool has_level(json_t *finding, enum check_level level)
{
    return text_equal(field(finding, "level"), level_names[level]);
}

static enum findings_group group_of(json_t *finding)
{
    if (has_level(finding, CHECK_OK)) return FINDINGS_OK;
    if (has_level(finding, CHECK_REGENT)) return FINDINGS_REGENT;
    if (has_level(finding, CHECK_UNKNOWN)) return FINDINGS_UNKNOWN;
    return flag_at(finding, "hinders") ? FINDINGS_BLOCKING : FINDINGS_ADVICE;
}

json_t *findings_of_group(json_t *findings, enum findings_group group)
{
    json_t *some = json_array(), *f;
    size_t i;
    json_array_foreach(findings, i, f)
    {
        if (group_of(f) == group) MUST(json_array_append(some, f) == 0);
    }
    return some;
}

unsigned findings_count(json_t *findings, enum findings_group group)
{
    unsigned n = 0;
    size_t i;
    json_t *f;
    json_array_foreach(findings, i, f) n += group_of(f) == group;
    return n;
}

bool findings_need(json_t *findings, const char *point)
{
    size_t i;
    json_t *f;
    json_array_foreach(findings, i, f)
    {
        if (has_level(f, CHECK_YOU) && text_equal(field(f, "point"), point)) return true;
    }
    return false;
}
