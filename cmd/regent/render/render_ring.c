/* Channels between clusters for people: a table, one channel, the drawing of a ring, the findings of a check. */
#include <string.h>

#include "cmd/regent/render/render.h"
#include "lib/base/text.h"

enum { LINE_SIZE = 256 };

static const char *lag_of(json_t *channel, char buffer[LINE_SIZE])
{
    json_t *lag = json_object_get(channel, "lag_ms");
    struct text t = text_on(buffer, LINE_SIZE);
    if (json_is_integer(lag)) text_addf(&t, "%lld s", json_integer_value(lag) / 1000);
    else text_add(&t, "-");
    return buffer;
}

static void put_problems(const struct style *s, json_t *list, const char *kind)
{
    json_t *item;
    size_t i;
    json_array_foreach(list, i, item)
    {
        char head[LINE_SIZE];
        TEXT_FORMAT(head, "%s %s: ", kind, field(item, "name"));
        if (field(item, "problem")[0] != '\0') put_safe_line(s->out, head, field(item, "problem"));
        if (field(item, "difference")[0] != '\0') put_safe_line(s->out, head, field(item, "difference"));
    }
}

static bool is_empty(const struct style *s, json_t *ring)
{
    if (json_array_size(field_array(ring, "clusters")) > 0) return false;
    fputs("No channel is declared: regent channel add FILE\n", s->out);
    return true;
}

void render_channels(const struct style *s, json_t *ring)
{
    static const char *const columns[] = {"CHANNEL", "FROM",   "TO",   "STATE",   "SOURCE",
                                          "SINK",    ">EPOCH", ">LAG", ">BEHIND", NULL};
    json_t *c;
    size_t i;
    if (is_empty(s, ring)) return;
    struct libscols_table *t = table_new(s, columns);
    json_array_foreach(field_array(ring, "channels"), i, c)
    {
        char lag[LINE_SIZE];
        (void)table_line(t, NULL, (const char *const[]){field(c, "name"), field(c, "from"), field(c, "to"),
                                                        field(c, "state"), field(c, "source_server"),
                                                        field(c, "sink_server"), field(c, "epoch"), lag_of(c, lag),
                                                        field(c, "behind"), NULL});
    }
    table_print(s, t, 0);
    put_problems(s, field_array(ring, "channels"), "channel");
}

void render_channel(const struct style *s, json_t *c)
{
    char lag[LINE_SIZE];
    fprintf(s->out, "cluster_timeout: %sms\non_cluster_lost: %s\n", field(c, "cluster_timeout_ms"),
            field(c, "on_cluster_lost"));
    if (text_equal(field(c, "on_cluster_back"), "merge")) fputs("on_cluster_back: merge\n", s->out);
    json_int_t every_ms = json_integer_value(json_object_get(json_object_get(c, "verify"), "every_ms"));
    if (every_ms > 0) fprintf(s->out, "verify: {every: %lldms}\n", every_ms);
    fputs("channels:\n", s->out);
    fprintf(s->out, "  - {name: %s, from: %s, to: %s, position: %s, source: %s, sink: %s}\n", field(c, "name"),
            field(c, "from"), field(c, "to"), field(c, "position"), field(c, "source"), field(c, "sink"));
    fprintf(s->out, "# %s in epoch %s", field(c, "state"), field(c, "epoch"));
    if (field(c, "source_server")[0] != '\0') {
        fprintf(s->out, ": %s reads %s of %s, lag %s", field(c, "sink_server"), field(c, "source_server"),
                field(c, "source_cluster"), lag_of(c, lag));
    }
    if (field(c, "problem")[0] != '\0') fputs("\n# ", s->out);
    put_safe_line(s->out, "", field(c, "problem"));
}

/* --- the drawing --- */

/* Where its arrow begins: at the cluster that it reads, else at the declared one. */
static const char *origin_of(json_t *channel)
{
    return field(channel, field(channel, "source_cluster")[0] != '\0' ? "source_cluster" : "from");
}

static void draw_cluster(const struct style *s, json_t *ring, const char *name)
{
    json_t *c = find_named(ring, "clusters", name);
    if (c == NULL) return;
    if (text_equal(field(c, "state"), "in")) fprintf(s->out, "[%s]\n", name);
    else fprintf(s->out, "[%s]  %s\n", name, field(c, "state"));
}

static void draw_arrow(const struct style *s, json_t *c)
{
    char lag[LINE_SIZE];
    const char *state = field(c, "state");
    bool has_source = field(c, "source_server")[0] != '\0';
    fprintf(s->out, "  %c  %s: %s%s%s", has_source ? '|' : 'x', field(c, "name"), colour_of(s, state), state,
            colour_end(s));
    if (has_source)
        fprintf(s->out, ", %s -> %s, lag %s", field(c, "source_server"), field(c, "sink_server"), lag_of(c, lag));
    if (field(c, "behind")[0] != '\0') fprintf(s->out, ", %s behind", field(c, "behind"));
    if (field(c, "difference")[0] != '\0') fputs(", DATA DIFFERS", s->out);
    fputs("\n  v\n", s->out);
}

/* Takes out of 'left' the first channel that begins at 'name', or any with NULL; those with a source come first. */
static json_t *take_arrow(json_t *left, const char *name)
{
    json_t *c;
    size_t i;
    for (int pass = 0; pass < 2; pass++) {
        json_array_foreach(left, i, c)
        {
            bool is_due = pass == 1 || field(c, "source_server")[0] != '\0';
            if (!is_due || (name != NULL && !text_equal(origin_of(c), name))) continue;
            MUST(json_array_remove(left, i) == 0);
            return c; /* The answer still holds it. */
        }
    }
    return NULL;
}

void render_ring(const struct style *s, json_t *ring)
{
    if (is_empty(s, ring)) return;
    json_t *left = json_copy(field_array(ring, "channels"));
    for (json_t *c = take_arrow(left, NULL); c != NULL; c = take_arrow(left, NULL)) {
        const char *start = origin_of(c);
        draw_cluster(s, ring, start);
        for (; c != NULL; c = text_equal(field(c, "to"), start) ? NULL : take_arrow(left, field(c, "to"))) {
            draw_arrow(s, c);
            draw_cluster(s, ring, field(c, "to"));
        }
        fputc('\n', s->out);
    }
    json_decref(left);
    put_problems(s, field_array(ring, "clusters"), "cluster");
    put_problems(s, field_array(ring, "channels"), "channel");
}

/* --- checks and dry runs --- */

static void put_lines(FILE *out, const char *head, const char *text)
{
    while (text[0] != '\0') {
        char line[2 * LINE_SIZE];
        size_t n = strcspn(text, "\n");
        (void)text_copy(line, n < sizeof(line) ? n + 1 : sizeof(line), text);
        put_safe_line(out, head, line);
        text += n + (text[n] != '\0');
    }
}

void render_ring_findings(const struct style *s, json_t *dry)
{
    json_t *f;
    size_t i;
    json_array_foreach(field_array(dry, "findings"), i, f)
    {
        fprintf(s->out, "%s: %s of %s: ", field(f, "level"), field(f, "server"), field(f, "cluster"));
        put_safe_line(s->out, "", field(f, "why"));
        put_lines(s->out, "    run there:    ", field(f, "sql"));
        put_lines(s->out, "    option file:  ", field(f, "option"));
    }
}

static void put_array(FILE *out, const char *head, json_t *lines)
{
    json_t *line;
    size_t i;
    json_array_foreach(lines, i, line) put_lines(out, head, json_is_string(line) ? json_string_value(line) : "");
}

void render_ring_steps(const struct style *s, json_t *dry, bool with_sql)
{
    json_t *server;
    size_t i;
    put_array(s->out, "", field_array(dry, "steps"));
    if (!with_sql) return;
    if (json_array_size(field_array(dry, "sql")) == 0) fputs("No link changes now.\n", s->out);
    json_array_foreach(field_array(dry, "sql"), i, server)
    {
        fprintf(s->out, "\non %s of %s:\n", field(server, "server"), field(server, "cluster"));
        put_array(s->out, "  ", field_array(server, "statements"));
    }
}
