/* Shared by all renderers: fields of JSON, colours, times, tables. */
#include <libsmartcols.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/regent/render/render.h"
#include "lib/base/must.h"

enum { RING = 16, RING_SIZE = 512, POSITION_LENGTH = 60 };

static char *ring_next(void)
{
    static char ring[RING][RING_SIZE];
    static unsigned next;
    return ring[next++ % RING];
}

struct style style_stdout(void)
{
    const char *no_color = getenv("NO_COLOR");
    return (struct style){.out = stdout, .colour = isatty(STDOUT_FILENO) && (no_color == NULL || no_color[0] == '\0')};
}

const char *field(json_t *object, const char *key)
{
    json_t *value = json_object_get(object, key);
    if (json_is_string(value)) return json_string_value(value);
    if (!json_is_integer(value)) return "";
    char *text = ring_next();
    snprintf(text, RING_SIZE, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
    return text;
}

const char *cell_of(json_t *object, const char *key)
{
    const char *text = field(object, key);
    return text[0] != '\0' ? text : "-";
}

json_t *field_array(json_t *object, const char *key)
{
    static json_t *empty;
    json_t *value = json_object_get(object, key);
    if (json_is_array(value)) return value;
    if (empty == NULL) empty = json_array();
    MUST(empty != NULL);
    return empty;
}

const char *field_names(json_t *object, const char *key)
{
    json_t *names = field_array(object, key), *name;
    struct text t = text_on(ring_next(), RING_SIZE);
    size_t i;
    json_array_foreach(names, i, name) {
        if (json_is_string(name)) text_addf(&t, "%s%s", t.len > 0 ? ", " : "", json_string_value(name));
    }
    text_mark_cut(&t);
    return t.len > 0 ? t.base : "none";
}

/* Length of a control character or of one that YAML takes for the end of a line, in UTF-8; 0: 's' begins with none. */
static size_t control_length(const char *s)
{
    unsigned char a = (unsigned char)s[0], b = a != '\0' ? (unsigned char)s[1] : 0;
    if (a < 0x20 || a == 0x7f) return 1;
    if (a == 0xc2 && b >= 0x80 && b <= 0x9f) return 2;
    return a == 0xe2 && b == 0x80 && ((unsigned char)s[2] == 0xa8 || (unsigned char)s[2] == 0xa9) ? 3 : 0;
}

void put_safe(FILE *out, const char *s)
{
    while (*s != '\0') {
        size_t n = control_length(s);
        fputc(n > 0 ? ' ' : *s, out);
        s += n > 0 ? n : 1;
    }
}

void put_safe_line(FILE *out, const char *first, const char *text)
{
    fputs(first, out);
    put_safe(out, text);
    fputc('\n', out);
}

void print_lines(FILE *out, const char *first, json_t *lines)
{
    json_t *line;
    size_t i;
    json_array_foreach(lines, i, line)
    {
        if (!json_is_string(line)) continue;
        put_safe_line(out, first, json_string_value(line));
    }
}

static const char *find_masters_part(const char *set, json_t *cluster)
{
    json_t *servers = field_array(cluster, "servers"), *server;
    size_t i;
    json_array_foreach(servers, i, server)
    {
        const char *part = strstr(set, field(server, "uuid"));
        if (part != NULL && strcmp(field(server, "role"), "master") == 0) return part;
    }
    return set;
}

const char *field_position(json_t *object, const char *key, json_t *cluster)
{
    const char *whole = field(object, key);
    unsigned parts_n = 1, shown_n = 0;
    size_t shown = 0;
    if (strlen(whole) <= POSITION_LENGTH) return whole;
    for (const char *comma = strchr(whole, ','); comma != NULL; comma = strchr(comma + 1, ',')) {
        if ((size_t)(comma - whole) < POSITION_LENGTH) {
            shown = (size_t)(comma - whole) + 1;
            shown_n = parts_n;
        }
        parts_n++;
    }
    char *text = ring_next();
    if (strchr(whole, ':') != NULL) {
        whole = find_masters_part(whole, cluster);
        shown = strcspn(whole, ",");
        shown_n = shown <= POSITION_LENGTH;
        if (shown_n == 0) shown = POSITION_LENGTH;
    }
    snprintf(text, RING_SIZE, "%.*s... and %u more", (int)shown, whole, parts_n - shown_n);
    return text;
}

const char *short_time(const char *iso)
{
    char *text = ring_next();
    snprintf(text, RING_SIZE, "%.23s%s", iso, iso[0] != '\0' ? " UTC" : "");
    char *t = strchr(text, 'T');
    if (t != NULL) *t = ' ';
    return text;
}

const char *time_to_second(const char *iso)
{
    char *text = ring_next();
    snprintf(text, RING_SIZE, "%.19s", iso);
    return short_time(text);
}

/* ---- colours ---- */

enum hue { PLAIN, GREEN, YELLOW, RED };

static enum hue hue_of(const char *word)
{
    static const char *const green[] = {"ok", "finished", "lossless"};
    static const char *const yellow[] = {"degraded", "paused", "stopped", "attention", "maintenance", "unknown", "new",
                                         "too-many-connections", "running", "aborted", "not lossless", "failing_over",
                                         "ends soon", "waiting", "detour", "catching-up", "cut", "leaving", "warning",
                                         "needs attention", "does not follow"};
    static const char *const red[] = {"stalled", "unusable", "no_master", "quarantined", "down", "unreachable",
                                      "login-refused", "failing", "unsupported", "broken", "read-only", "writable",
                                      "failed", "expired", "promoted_by_hand", "blocked", "no-data-nodes", "critical",
                                      "master does not answer"};
    for (size_t i = 0; i < ARRAY_LEN(green); i++)
        if (strcmp(word, green[i]) == 0) return GREEN;
    for (size_t i = 0; i < ARRAY_LEN(yellow); i++)
        if (strcmp(word, yellow[i]) == 0) return YELLOW;
    for (size_t i = 0; i < ARRAY_LEN(red); i++)
        if (strcmp(word, red[i]) == 0) return RED;
    return PLAIN;
}

const char *colour_of(const struct style *s, const char *word)
{
    static const char *const escapes[] = {"", "\033[32m", "\033[33m", "\033[1;31m"};
    return s->colour ? escapes[hue_of(word)] : "";
}

const char *colour_end(const struct style *s)
{
    return s->colour ? "\033[0m" : "";
}

const char *colour_name(const struct style *s, const char *word)
{
    static const char *const names[] = {NULL, "green", "yellow", "red"};
    return s->colour ? names[hue_of(word)] : NULL;
}

/* ---- tables ---- */

struct libscols_table *table_new(const struct style *s, const char *const *columns)
{
    struct libscols_table *t = scols_new_table();
    MUST(t != NULL);
    scols_table_enable_colors(t, s->colour);
    scols_table_set_termforce(t, SCOLS_TERMFORCE_NEVER); /* Whole texts, also when narrower: never cut a reason. */
    scols_table_set_column_separator(t, "  ");
    scols_table_enable_nolinesep(t, 0);
    for (; *columns != NULL; columns++) {
        const char *name = *columns;
        int flags = name[0] == '>' ? SCOLS_FL_RIGHT : name[0] == '|' ? SCOLS_FL_TREE : 0;
        MUST(scols_table_new_column(t, flags != 0 ? name + 1 : name, 0, flags) != NULL);
    }
    return t;
}

struct libscols_line *table_line(struct libscols_table *t, struct libscols_line *parent, const char *const *cells)
{
    struct libscols_line *line = scols_table_new_line(t, parent);
    MUST(line != NULL);
    for (size_t i = 0; i < scols_table_get_ncols(t) && cells[i] != NULL; i++)
        MUST(scols_line_set_data(line, i, cells[i]) == 0);
    return line;
}

void table_add_optional(struct libscols_table *t, const char *column, json_t *rows, const char *key)
{
    size_t at = scols_table_get_ncols(t), i;
    bool is_used = false;
    json_t *row;
    json_array_foreach(rows, i, row) is_used |= field(row, key)[0] != '\0';
    if (!is_used) return;
    MUST(scols_table_new_column(t, column, 0, 0) != NULL);
    json_array_foreach(rows, i, row) MUST(scols_line_set_data(scols_table_get_line(t, i), at, cell_of(row, key)) == 0);
}

void colour_cell(const struct style *s, struct libscols_line *line, size_t column, const char *word)
{
    const char *colour = colour_name(s, word);
    if (colour != NULL) MUST(scols_cell_set_color(scols_line_get_cell(line, column), colour) == 0);
}

void table_print(const struct style *s, struct libscols_table *t, unsigned indent)
{
    char *text = NULL;
    if (scols_table_is_empty(t)) {
        scols_unref_table(t);
        return;
    }
    MUST(scols_print_table_to_string(t, &text) == 0 && text != NULL);
    scols_unref_table(t);
    for (char *line = text, *end; *line != '\0'; line = end) {
        size_t len = strcspn(line, "\n");
        end = line + len + (line[len] == '\n');
        while (len > 0 && line[len - 1] == ' ') len--; /* The last column's padding. */
        fprintf(s->out, "%*s%.*s\n", (int)indent, "", (int)len, line);
    }
    free(text);
}
