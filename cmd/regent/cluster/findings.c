/* See findings.h. Texts of servers are in it (errors, names of tables), so each line goes through put_safe(). */
#include "cmd/regent/cluster/findings.h"

#include <string.h>

#include "lib/base/text.h"
#include "lib/text_file.h"

/* Groups of the text, in its order. */
enum group { GROUP_HINDERS, GROUP_ADVICE, GROUP_REGENT, GROUP_UNKNOWN, GROUP_OK, GROUPS_N };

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

struct lists {
    const struct looked *looked;
    json_t *groups[GROUPS_N];
};

static enum group group_of(const struct check_finding *f)
{
    switch (f->level) {
    case CHECK_OK: return GROUP_OK;
    case CHECK_REGENT: return GROUP_REGENT;
    case CHECK_UNKNOWN: return GROUP_UNKNOWN;
    case CHECK_YOU:
    case CHECK_LEVELS_N: break;
    }
    return f->hinders ? GROUP_HINDERS : GROUP_ADVICE;
}

static void take(void *arg, const struct check_finding *f)
{
    const struct lists *l = arg;
    const struct fsm_cluster *c = looked_cluster(l->looked);
    json_t *server = f->server == FSM_SERVER_NONE ? json_null() : string_of(c->servers[f->server].name);
    json_t *json = json_pack("{s:o, s:s, s:b, s:b, s:s, s:o, s:o, s:s, s:o, s:o}", "server", server, "level",
                             level_names[f->level], "hinders", f->hinders && f->level == CHECK_YOU, "from_here",
                             f->is_from_here, "point", f->point,
                             "is", string_of(f->is), "should", string_of(f->should), "why", f->why, "sql",
                             string_of(f->sql), "option", string_of(f->option));
    if (f->unit != NULL) MUST(json_object_set_new(json, "unit", json_string(f->unit)) == 0);
    MUST(json != NULL && json_array_append_new(l->groups[group_of(f)], json) == 0);
}

json_t *findings_json(const struct looked *looked)
{
    struct plan_input input = {.state = looked->state, .cluster = 0, .view = looked->view};
    struct lists l = {.looked = looked};
    for (unsigned g = 0; g < GROUPS_N; g++) l.groups[g] = json_array();
    check_cluster(&input, looked->surveys, take, &l);
    for (unsigned g = 1; g < GROUPS_N; g++) {
        MUST(json_array_extend(l.groups[0], l.groups[g]) == 0);
        json_decref(l.groups[g]);
    }
    return l.groups[0];
}

static bool needs_you(json_t *finding, bool only_hindering)
{
    bool is_it = strcmp(field(finding, "level"), level_names[CHECK_YOU]) == 0;
    return is_it && (!only_hindering || flag_at(finding, "hinders"));
}

unsigned findings_count(json_t *findings, bool only_hindering)
{
    unsigned n = 0;
    size_t i;
    json_t *finding;
    json_array_foreach(findings, i, finding) n += needs_you(finding, only_hindering);
    return n;
}

static bool has_need(json_t *findings, const char *point)
{
    size_t i;
    json_t *f;
    json_array_foreach(findings, i, f)
    {
        if (needs_you(f, false) && strcmp(field(f, "point"), point) == 0) return true;
    }
    return false;
}

bool findings_boot_open(json_t *findings)
{
    return has_need(findings, CHECK_BOOTS_OPEN);
}

/* ---- text ---- */

struct page {
    const struct style *s;
    const char *prefix;
};

/* One line: 'head' is ours, 'text' may be a server's. */
static void put_line(const struct page *p, const char *head, const char *text)
{
    fprintf(p->s->out, "%s%s", p->prefix, head);
    put_safe_line(p->s->out, "", text);
}

static void put_lines(const struct page *p, const char *head, const char *text)
{
    char line[CHECK_TEXT_SIZE];
    while (text[0] != '\0') {
        size_t n = strcspn(text, "\n");
        (void)text_copy(line, n + 1 < sizeof line ? n + 1 : sizeof line, text);
        put_line(p, head, line);
        text += n + (text[n] == '\n');
    }
}

static void put_finding(const struct page *p, json_t *f)
{
    const char *server = field(f, "server"), *sql = field(f, "sql");
    const char *level = field(f, "level");
    char line[CHECK_TEXT_SIZE * 4], head[FSM_NAME_SIZE + 32];
    struct text t = TEXT_ON(line);
    for (unsigned i = 0; i < CHECK_LEVELS_N; i++)
        if (strcmp(level, level_names[i]) == 0) text_addf(&t, "%s: ", check_level_text((enum check_level)i));
    text_addf(&t, "%s: %s: %s, should be %s: %s", server[0] != '\0' ? server : "cluster", field(f, "point"),
              field(f, "is"), field(f, "should"), field(f, "why"));
    put_line(p, "", line);
    TEXT_FORMAT(head, "    %s> ", server);
    if (sql[0] != '\0') put_line(p, head, sql);
    put_lines(p, "    option file: ", field(f, "option"));
    put_lines(p, "    unit: ", field(f, "unit"));
}

static bool is_same(json_t *a, json_t *b)
{
    return strcmp(field(a, "point"), field(b, "point")) == 0 && strcmp(field(a, "is"), field(b, "is")) == 0;
}

/* What is as it should be: one line for all servers on which it is the same. */
static void put_good(const struct page *p, json_t *findings, size_t at)
{
    json_t *first = json_array_get(findings, at), *f;
    char line[FSM_SERVERS_MAX * FSM_NAME_SIZE + CHECK_TEXT_SIZE * 2];
    struct text t = TEXT_ON(line);
    size_t i;
    json_array_foreach(findings, i, f)
    {
        if (strcmp(field(f, "level"), level_names[CHECK_OK]) != 0 || !is_same(f, first)) continue;
        if (i < at) return; /* It has its line. */
        text_addf(&t, "%s%s", t.len > 0 ? ", " : "", field(f, "server"));
    }
    text_addf(&t, ": %s: %s", field(first, "point"), field(first, "is"));
    put_line(p, "ok: ", line);
}

/* True when no server answered: then nothing is known. */
static bool is_all_unknown(json_t *findings)
{
    size_t i;
    json_t *f;
    json_array_foreach(findings, i, f) if (strcmp(field(f, "level"), level_names[CHECK_UNKNOWN]) != 0) return false;
    return true;
}

/* Before the first finding, before the first one that does not hinder, and before those that need no operator. */
static void put_title(const struct page *p, json_t *findings, size_t at)
{
    unsigned all_n = findings_count(findings, false), hindering_n = findings_count(findings, true);
    char line[160];
    struct text t = TEXT_ON(line);
    if (at == 0 && is_all_unknown(findings)) {
        text_add(&t, "no server answers this host, so it is not known what hinders a failover:");
    } else if (at == 0 && hindering_n == 0) {
        text_add(&t, "nothing hinders a failover");
        bool is_open = findings_boot_open(findings), has_unit = has_need(findings, CHECK_UNIT);
        if (is_open || has_unit) text_add(&t, " on command; for automatic ones see ");
        if (is_open) text_addf(&t, "\"" CHECK_BOOTS_OPEN "\"%s", has_unit ? " and " : "");
        if (has_unit) text_add(&t, "\"" CHECK_UNIT "\"");
    } else if (at == 0) {
        text_addf(&t, "%u %s a failover:", hindering_n, hindering_n == 1 ? "point hinders" : "points hinder");
    }
    if (line[0] != '\0') put_line(p, "", line);
    if (at == hindering_n && all_n > hindering_n) put_line(p, "", "advice:");
    if (at == all_n && all_n > 0) put_line(p, "", "all others:");
}

void render_findings(const struct style *s, json_t *findings, const char *prefix, bool only_hindering)
{
    const struct page p = {s, prefix};
    size_t i;
    json_t *f;
    json_array_foreach(findings, i, f)
    {
        if (only_hindering && !needs_you(f, true)) continue;
        if (!only_hindering) put_title(&p, findings, i);
        if (strcmp(field(f, "level"), level_names[CHECK_OK]) == 0) put_good(&p, findings, i);
        else put_finding(&p, f);
    }
}
