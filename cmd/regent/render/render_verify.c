/* A verification for people: render.h. */
#include <string.h>

#include "cmd/regent/render/render.h"

enum { LINE_SIZE = 2048 };

static void add_key(struct text *line, json_t *d, const char *which)
{
    bool is_composite = strchr(field(d, "key"), ',') != NULL;
    text_addf(line, "%s%s%s", is_composite ? "(" : "", field(d, which), is_composite ? ")" : "");
}

static void add_difference(struct text *line, json_t *d)
{
    json_int_t rows_n = json_integer_value(json_object_get(d, "rows"));
    const char *kind = field(d, "kind");
    text_addf(line, "  %s: %s: ", field(d, "server"), field(d, "table"));
    if (rows_n > 0) {
        text_addf(line, "%lld %s row%s: ", (long long)rows_n, kind, rows_n > 1 ? "s" : "");
        add_key(line, d, "key");
        text_add(line, rows_n > 1 ? " from " : " = ");
        add_key(line, d, "from");
        if (rows_n > 1) text_add(line, " to ");
        if (rows_n > 1) add_key(line, d, "to");
    } else if (text_equal(kind, "missing_table")) {
        text_add(line, "the table is missing");
    } else if (text_equal(kind, "extra_table")) {
        text_add(line, "the master has no such table");
    } else {
        text_addf(line, "the %s differs: %s", kind, field(d, "text"));
    }
    if (flag_at(d, "repaired")) text_add(line, " (repaired)");
}

static void add_difference_of_cluster(struct text *line, json_t *d)
{
    if (!text_equal(field(d, "kind"), "extra_table")) add_difference(line, d);
    else text_addf(line, "  %s: %s: the other cluster has no such table", field(d, "server"), field(d, "table"));
}

static void add_left_out(struct text *line, json_t *one)
{
    const char *server = field(one, "server"), *table = field(one, "table");
    text_addf(line, "  left out: %s%s%s: %s", table, table[0] != '\0' && server[0] != '\0' ? " on " : "", server,
              field(one, "reason"));
}

static void add_note(struct text *line, json_t *note)
{
    text_addf(line, "  %s", json_is_string(note) ? json_string_value(note) : "");
}

static void render_list(const struct style *s, json_t *list, json_t *all_n, void (*add)(struct text *, json_t *))
{
    char buffer[LINE_SIZE];
    json_int_t more_n = json_integer_value(all_n) - (json_int_t)json_array_size(list);
    for (size_t i = 0; i < json_array_size(list); i++) {
        struct text line = TEXT_ON(buffer);
        add(&line, json_array_get(list, i));
        put_safe_line(s->out, "", buffer);
    }
    if (more_n > 0) fprintf(s->out, "  and %lld more; --table narrows the run\n", (long long)more_n);
}

static void render_never_compared(const struct style *s, json_t *kinds)
{
    char buffer[LINE_SIZE];
    struct text line = TEXT_ON(buffer);
    for (size_t i = 0; i < json_array_size(kinds); i++) {
        const char *kind = json_string_value(json_array_get(kinds, i));
        text_addf(&line, "%s%s", i == 0 ? "  never compared: " : ", ", kind != NULL ? kind : "");
    }
    if (line.len > 0) put_safe_line(s->out, "", buffer);
}

/* The advice must not repair more than the operator has seen. A name that a shell would change is left to them. */
static const char *table_in_advice(const char *table)
{
    static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-";
    return table[strspn(table, plain)] == '\0' ? table : "DATABASE.TABLE";
}

static void render_advice_on_servers(const struct style *s, const char *cluster, json_t *v)
{
    const char *table = table_in_advice(field(v, "table"));
    json_t *server;
    size_t i;
    json_array_foreach(field_array(v, "servers"), i, server)
    {
        const char *name = field(server, "name");
        if (json_integer_value(json_object_get(server, "repaired")) > 0)
            fprintf(s->out, "The old rows of %s are saved in its table regent.replaced.\n", name);
        if (!text_equal(field(server, "state"), "differs") || text_equal(field(v, "state"), "running")) continue;
        if (flag_at(server, "repair_tried")) {
            fprintf(s->out, "%s still differs, for the reason above.\n", name);
        } else {
            fprintf(s->out, "If %s has the right data, repair %s: regent verify %s%s%s --repair\n", field(v, "master"),
                    name, cluster, table[0] != '\0' ? " --table " : "", table);
        }
        fprintf(s->out, "To rebuild it instead: regent server rebuild %s %s; without an agent: regent server rejoin %s "
                        "%s --rebuild\n", cluster, name, cluster, name);
    }
}

void render_verification(const struct style *s, json_t *answer)
{
    json_t *v = json_object_get(answer, "verification");
    bool is_channel = field(answer, "channel")[0] != '\0';
    const char *name = field(answer, is_channel ? "channel" : "cluster");
    char buffer[LINE_SIZE];
    if (!json_is_object(v)) {
        fprintf(s->out, "%s was never verified: regent verify %s%s\n", name, is_channel ? "--channel " : "", name);
        return;
    }
    TEXT_FORMAT(buffer, "verification of %s, begun %s: %s: %s", name, time_to_second(field(v, "began")),
                field(v, "state"), field(v, "text"));
    put_safe_line(s->out, "", buffer);
    render_list(s, field_array(v, "differences"), json_object_get(v, "differences_n"),
                is_channel ? add_difference_of_cluster : add_difference);
    render_list(s, field_array(v, "left_out"), json_object_get(v, "left_out_n"), add_left_out);
    render_list(s, field_array(v, "notes"), NULL, add_note);
    render_never_compared(s, field_array(v, "never_compared"));
    if (!is_channel) render_advice_on_servers(s, name, v);
    else if (text_equal(field(v, "state"), "differs"))
        fputs("Regent repairs nothing between clusters: see \"Clusters differ\" in docs/operate/runbook.md\n", s->out);
}
