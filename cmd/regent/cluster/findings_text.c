/* The findings as text: each point once, with its servers. See findings.h.
 *
 * Texts of servers are in it (errors, names of tables), so they go through put_safe(). */
#include <ctype.h>
#include <string.h>

#include "cmd/regent/cluster/findings.h"
#include "lib/base/text.h"

struct page {
    FILE *out;
    const char *prefix;
};

/* ---- findings that are said together ---- */

typedef bool alike_fn(json_t *a, json_t *b);

static bool agree(json_t *a, json_t *b, const char *key)
{
    return text_equal(field(a, key), field(b, key));
}

static bool same_point(json_t *a, json_t *b)
{
    return agree(a, b, "point") && agree(a, b, "should") && agree(a, b, "why");
}

static bool same_value(json_t *a, json_t *b)
{
    return agree(a, b, "is");
}

static bool same_remedy(json_t *a, json_t *b)
{
    return agree(a, b, "sql") && agree(a, b, "option") && agree(a, b, "unit");
}

static bool same_reason(json_t *a, json_t *b)
{
    return agree(a, b, "why");
}

/* Moves all that are like 'model' out of 'rest' into a new array. */
static json_t *take_alike(json_t *rest, json_t *model, alike_fn *is_alike)
{
    json_t *taken = json_array();
    for (size_t i = 0; i < json_array_size(rest);) {
        json_t *f = json_array_get(rest, i);
        if (is_alike(f, model)) MUST(json_array_append(taken, f) == 0 && json_array_remove(rest, i) == 0);
        else i++;
    }
    return taken;
}

static json_t *first_of(json_t *findings)
{
    return json_array_get(findings, 0);
}

/* A finding of another point that comes before the point of 'model' on one of its servers, or NULL. */
static json_t *find_earlier(json_t *rest, json_t *model)
{
    size_t i;
    json_t *f;
    json_array_foreach(rest, i, f)
    {
        for (size_t k = 0; k < i && same_point(f, model); k++) {
            json_t *earlier = json_array_get(rest, k);
            if (agree(earlier, f, "server") && !same_point(earlier, model)) return earlier;
        }
    }
    return NULL;
}

static bool is_itself(json_t *a, json_t *b)
{
    return a == b;
}

/* Each server keeps the order of its statements, and a point moves up only where that needs it. So the stages of the
 * list stay in order too (plan/check.h). */
static json_t *take_next_point(json_t *rest)
{
    json_t *next = first_of(rest);
    for (size_t tries = 0; tries < json_array_size(rest); tries++) {
        json_t *earlier = find_earlier(rest, next);
        if (earlier == NULL) return take_alike(rest, next, same_point);
        next = earlier;
    }
    return take_alike(rest, first_of(rest), is_itself); /* Two servers need two points in opposite orders. */
}

/* ---- parts of a line ---- */

/* Programs know these points by their names in JSON. */
static const char *title_of(const char *point)
{
    if (text_equal(point, CHECK_IO_THREAD)) return "IO thread";
    if (text_equal(point, CHECK_SQL_THREAD)) return "SQL thread";
    if (text_equal(point, CHECK_ACKERS)) return "semi-sync replicas";
    if (text_equal(point, CHECK_BACKUP)) return "backup master";
    return point;
}

static bool is_repeated(json_t *findings, size_t at, const char *key)
{
    for (size_t i = 0; i < at; i++) {
        if (agree(json_array_get(findings, i), json_array_get(findings, at), key)) return true;
    }
    return false;
}

static void put_servers(FILE *out, json_t *findings)
{
    for (size_t i = 0; i < json_array_size(findings); i++) {
        const char *server = field(json_array_get(findings, i), "server");
        if (is_repeated(findings, i, "server")) continue;
        fprintf(out, "%s%s", i > 0 ? ", " : "", server[0] != '\0' ? server : "cluster");
    }
}

static void put_titles(FILE *out, json_t *findings)
{
    for (size_t i = 0; i < json_array_size(findings); i++) {
        if (is_repeated(findings, i, "point")) continue;
        fprintf(out, "%s%s", i > 0 ? ", " : "", title_of(field(json_array_get(findings, i), "point")));
    }
}

/* "OFF", or "0 (db2), 5 (db3)". */
static void put_values(FILE *out, json_t *point)
{
    json_t *rest = json_copy(point);
    for (const char *before = ": "; first_of(rest) != NULL; before = ", ") {
        json_t *some = take_alike(rest, first_of(rest), same_value);
        fputs(before, out);
        put_safe(out, field(first_of(some), "is"));
        if (json_array_size(some) < json_array_size(point)) {
            fputs(" (", out);
            put_servers(out, some);
            fputc(')', out);
        }
        json_decref(some);
    }
    json_decref(rest);
}

static void put_reason(FILE *out, json_t *f)
{
    const char *why = field(f, "why");
    if (why[0] != '\0') fprintf(out, ". %c%s", toupper((unsigned char)why[0]), why + 1);
    fputs(".\n", out);
}

/* ---- lines ---- */

/* It names its servers unless it is for all of the point. Lines for a file are comments of SQL, so that they can be
 * pasted with the statements. Each has its own line: mysqld would read two on one line as a wrong value. */
static void put_remedy(const struct page *p, json_t *some, bool is_for_all)
{
    json_t *f = first_of(some);
    bool is_unit = field(f, "unit")[0] != '\0';
    char lines[CHECK_TEXT_SIZE], *rest = lines;
    (void)TEXT_COPY(lines, field(f, is_unit ? "unit" : "option"));
    for (const char *sql = field(f, "sql"); rest != NULL; sql = "") {
        const char *line = strsep(&rest, "\n");
        if (sql[0] == '\0' && line[0] == '\0') continue;
        fprintf(p->out, "%s      ", p->prefix);
        if (!is_for_all) {
            put_servers(p->out, some);
            fputs("> ", p->out);
        }
        put_safe(p->out, sql);
        if (line[0] != '\0') fprintf(p->out, "%s-- %s: ", sql[0] != '\0' ? " " : "", is_unit ? "unit" : "my.cnf");
        put_safe_line(p->out, "", line);
    }
}

/* Empties 'point'. */
static void put_remedies(const struct page *p, json_t *point)
{
    for (size_t all_n = json_array_size(point); first_of(point) != NULL;) {
        json_t *some = take_alike(point, first_of(point), same_remedy);
        put_remedy(p, some, json_array_size(some) == all_n);
        json_decref(some);
    }
}

static void put_points(const struct page *p, const char *heading, json_t *findings, enum findings_group group)
{
    json_t *rest = findings_of_group(findings, group);
    if (first_of(rest) != NULL) fprintf(p->out, "%s%s\n", p->prefix, heading);
    while (first_of(rest) != NULL) {
        json_t *point = take_next_point(rest);
        fprintf(p->out, "%s  ", p->prefix);
        put_servers(p->out, point);
        fputs(": ", p->out);
        put_titles(p->out, point);
        put_values(p->out, point);
        fputs(", should be ", p->out);
        put_safe(p->out, field(first_of(point), "should"));
        put_reason(p->out, first_of(point));
        put_remedies(p, point);
        json_decref(point);
    }
    json_decref(rest);
}

static void put_unchecked(const struct page *p, json_t *findings)
{
    json_t *rest = findings_of_group(findings, FINDINGS_UNKNOWN);
    while (first_of(rest) != NULL) {
        json_t *some = take_alike(rest, first_of(rest), same_reason);
        fprintf(p->out, "%sNot checked: ", p->prefix);
        put_titles(p->out, some);
        fputs(" (", p->out);
        put_servers(p->out, some);
        fputc(')', p->out);
        if (flag_at(first_of(some), "from_here")) put_values(p->out, some); /* The error of the connection. */
        put_reason(p->out, first_of(some));
        put_remedies(p, some);
        json_decref(some);
    }
    json_decref(rest);
}

static void put_regents(const struct page *p, json_t *findings)
{
    json_t *own = findings_of_group(findings, FINDINGS_REGENT);
    if (first_of(own) != NULL) {
        fprintf(p->out, "%sRegent sets these itself: ", p->prefix);
        put_titles(p->out, own);
        fputs(".\n", p->out);
    }
    json_decref(own);
}

static void put_unblocked(const struct page *p, json_t *findings)
{
    bool boots_writable = findings_need(findings, CHECK_BOOTS_OPEN), lacks_unit = findings_need(findings, CHECK_UNIT);
    fputs(p->prefix, p->out);
    if (findings_count(findings, FINDINGS_UNKNOWN) == json_array_size(findings)) {
        fputs("No server answers this host, so it is not known what blocks a failover.\n", p->out);
        return;
    }
    fputs("Nothing blocks a failover", p->out);
    if (boots_writable || lacks_unit) fputs(" on command; for automatic ones see ", p->out);
    if (boots_writable) fprintf(p->out, "\"" CHECK_BOOTS_OPEN "\"%s", lacks_unit ? " and " : "");
    if (lacks_unit) fputs("\"" CHECK_UNIT "\"", p->out);
    fputs(".\n", p->out);
}

void render_findings(const struct style *s, json_t *findings, const char *prefix, bool only_blocking)
{
    const struct page p = {s->out, prefix};
    put_points(&p, "These block a failover. Correct them in this order:", findings, FINDINGS_BLOCKING);
    if (only_blocking) return;
    if (findings_count(findings, FINDINGS_BLOCKING) == 0) put_unblocked(&p, findings);
    put_points(&p, "Advice:", findings, FINDINGS_ADVICE);
    put_unchecked(&p, findings);
    put_regents(&p, findings);
}
