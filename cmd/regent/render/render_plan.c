/* Plans, events, explain, members, declarations as text. */
#include <string.h>

#include "model/position.h"

#include "cmd/regent/cluster/declaration.h"
#include "cmd/regent/render/render.h"
#include "config/config.h"
#include "fsm/words.h"

static void put_line(FILE *out, const char *label, const char *text)
{
    if (text[0] == '\0') return;
    fprintf(out, "%-10s ", label);
    put_safe_line(out, "", text);
}

static void put_indented(FILE *out, const char *text)
{
    while (*text != '\0') {
        size_t len = strcspn(text, "\n");
        char line[2048];
        snprintf(line, sizeof(line), "%.*s", (int)len, text);
        if (len > 0) put_safe_line(out, "    ", line);
        text += len + (text[len] == '\n');
    }
}

/* Evidence helps where something went wrong, and where it is the only place that says what was left or changed. */
static bool needs_evidence(json_t *event)
{
    const char *kind = field(event, "kind");
    if (strncmp(kind, "alarm.", strlen("alarm.")) == 0) return false; /* It repeats the text. */
    if (!text_equal(field(event, "severity"), "info")) return true;
    return text_equal(kind, "plan.done") || text_equal(field(json_object_get(event, "fields"), "plan"), "tune");
}

void render_event(const struct style *s, json_t *event, bool is_verbose)
{
    const char *cluster = field(event, "cluster"), *severity = field(event, "severity");
    fprintf(s->out, "%s  #%s  ", short_time(field(event, "time")), field(event, "index"));
    if (severity[0] != '\0') fprintf(s->out, "%s%-8s%s  ", colour_of(s, severity), severity, colour_end(s));
    fprintf(s->out, "%s%s%s  ", cluster, cluster[0] != '\0' ? "  " : "", field(event, "kind"));
    put_safe(s->out, field(event, "text"));
    if (field(event, "by")[0] != '\0') {
        char by[WORDS_BY_SIZE];
        fputs("  [by ", s->out);
        put_safe(s->out, words_by(field(event, "by"), by));
        fputc(']', s->out);
    }
    fputc('\n', s->out);
    if (is_verbose || needs_evidence(event)) put_indented(s->out, field(event, "evidence"));
}

static const char *actor_of(json_t *plan, char buffer[WORDS_BY_SIZE])
{
    if (json_object_get(plan, "by_operator") == NULL) return "-"; /* The list of an older manager. */
    if (field(plan, "by")[0] != '\0') return words_by(field(plan, "by"), buffer);
    return flag_at(plan, "by_operator") ? "an operator" : "Regent";
}

static bool replaces_master(json_t *plan)
{
    const char *kind = field(plan, "kind");
    return text_equal(kind, "failover") || text_equal(kind, "switchover") || text_equal(kind, "adopt");
}

enum { SERVERS_SIZE = 2 * FSM_NAME_SIZE + sizeof(" -> ") };

/* An older manager does not name the server that a plan is about. */
static const char *servers_of(json_t *plan, char buffer[SERVERS_SIZE])
{
    struct text t = text_on(buffer, SERVERS_SIZE);
    if (json_object_get(plan, "site") != NULL) {
        text_addf(&t, "%s -> %s", field(plan, "cluster"), field(plan, "site"));
        return buffer;
    }
    if (!replaces_master(plan) && json_object_get(plan, "server") != NULL) return cell_of(plan, "server");
    text_addf(&t, "%s -> %s", cell_of(plan, "from"), cell_of(plan, "to"));
    return buffer;
}

/* What it does now, or why it has failed, or else why it began. */
static const char *detail_of(json_t *plan)
{
    if (text_equal(field(plan, "state"), "running")) return words_doing(field(plan, "kind"), field(plan, "step"));
    return field(plan, "reason")[0] != '\0' ? field(plan, "reason") : words_cause(field(plan, "verdict"));
}

void render_plans(const struct style *s, json_t *plans)
{
    static const char *const columns[] = {">PLAN",   "CLUSTER",  "KIND", "STATE",  "SERVER",
                                          "STARTED", ">TOOK ms", "BY",   "DETAIL", NULL};
    char servers[SERVERS_SIZE], by[WORDS_BY_SIZE];
    json_t *list = field_array(plans, "plans"), *p;
    size_t i;
    struct libscols_table *t = table_new(s, columns);
    json_array_foreach(list, i, p)
    {
        const char *state = field(p, "state");
        struct libscols_line *line = table_line(
            t, NULL,
            (const char *const[]){field(p, "token"), field(p, "cluster"), field(p, "kind"), state,
                                  servers_of(p, servers), short_time(field(p, "started")), field(p, "took_ms"),
                                  actor_of(p, by), detail_of(p), NULL});
        colour_cell(s, line, 3, state);
    }
    table_print(s, t, 0);
    if (json_array_size(list) == 0) fputs("No plan has run yet.\n", s->out);
}

static void render_steps(const struct style *s, json_t *plan)
{
    static const char *const columns[] = {"STEP", "BEGAN", ">TOOK ms", NULL};
    json_t *steps = field_array(plan, "steps"), *step;
    size_t i;
    struct libscols_table *t = table_new(s, columns);
    json_array_foreach(steps, i, step)
    {
        const char *at = short_time(field(step, "at"));
        const char *doing = words_doing(field(plan, "kind"), field(step, "step"));
        table_line(t, NULL, (const char *const[]){doing, at, field(step, "took_ms"), NULL});
    }
    table_print(s, t, 2);
}

/* Of a GTID set only the part that differs from 'other'; --json has all. */
#define SHOWN(position, other) (strchr((position), ':') != NULL ? gtid_brief((position), (other)).text : (position))

static void render_found(const struct style *s, json_t *plan)
{
    static const char *const columns[] = {"SERVER", "RECEIVED", "EXECUTED", NULL};
    json_t *found = field_array(plan, "found"), *f;
    size_t i;
    if (json_array_size(found) == 0) return;
    fputs("positions after the IO threads were stopped:\n", s->out);
    struct libscols_table *t = table_new(s, columns);
    const char *target = field(plan, "target");
    json_array_foreach(found, i, f) table_line(
        t, NULL, (const char *const[]){field(f, "server"), SHOWN(field(f, "received"), target),
                                       SHOWN(field(f, "executed"), target), NULL});
    table_print(s, t, 2);
}

static void render_loss(const struct style *s, json_t *plan)
{
    const char *loss = field(plan, "data_loss"), *target = field(plan, "target"), *last_seen = field(plan, "last_seen");
    if (text_equal(loss, "none")) {
        put_line(s->out, "data loss:", "none");
        return;
    }
    if (flag_at(plan, "accept_loss")) put_line(s->out, "data loss:", "possible, accepted by the operator");
    else if (loss[0] != '\0') put_line(s->out, "data loss:", "possible, the old master's writes were not protected");
    if (last_seen[0] == '\0') return;
    fprintf(s->out, "%-10s %s was at %s, and %s took over at %s: transactions in between may be lost\n", "last seen:",
            field(plan, "from"), SHOWN(last_seen, target), field(plan, "to"), SHOWN(target, last_seen));
}

void render_plan(const struct style *s, json_t *plan)
{
    const char *state = field(plan, "state"), *kind = field(plan, "kind");
    char servers[SERVERS_SIZE], by[WORDS_BY_SIZE];
    fprintf(s->out, "plan %s: %s of cluster %s, %s%s%s", field(plan, "token"), kind, field(plan, "cluster"),
            colour_of(s, state), state, colour_end(s));
    if (field(plan, "took_ms")[0] != '\0') fprintf(s->out, " after %s ms", field(plan, "took_ms"));
    if (!text_equal(field(plan, "step"), "done")) {
        fprintf(s->out, " (%s: %s)", text_equal(state, "running") ? "now" : "last step",
                words_doing(kind, field(plan, "step")));
    }
    fputc('\n', s->out);
    put_line(s->out, "reason:", field(plan, "reason"));
    bool is_of_site = json_object_get(plan, "site") != NULL;
    const char *label = replaces_master(plan) ? "master:" : "server:";
    put_line(s->out, is_of_site ? "primary:" : label, servers_of(plan, servers));
    put_line(s->out, "epoch:", field(plan, "epoch"));
    put_line(s->out, "cause:", words_cause(field(plan, "verdict")));
    put_line(s->out, "begun by:", actor_of(plan, by));
    render_loss(s, plan);
    put_line(s->out, "fence:", words_fence(field(plan, "fence")));
    if (json_array_size(field_array(plan, "revoked")) > 0) {
        put_safe_line(s->out, is_of_site ? "fenced:    " : "           semi-sync IO thread stopped on ",
                      field_names(plan, "revoked"));
    }
    if (json_object_get(plan, "ackers") != NULL) put_line(s->out, "semi-sync:", field_names(plan, "ackers"));
    else put_line(s->out, "semi-sync:", field(plan, "acker"));
    if (field(plan, "holder")[0] != '\0') put_safe_line(s->out, "catch-up:  from ", field(plan, "holder"));
    const char *target = field(plan, "target");
    put_line(s->out, "position:", SHOWN(target, target));
    render_steps(s, plan);
    render_found(s, plan);
}

/* The day of a time. */
static const char *known_day(json_t *object, const char *key)
{
    const char *text = short_time(field(object, key));
    char *space = strchr(text, ' ');
    if (space != NULL) *space = '\0';
    return text[0] != '\0' ? text : "-";
}

void render_members(const struct style *s, json_t *members)
{
    static const char *const columns[] = {">ID",         "NAME",    "ADDRESS",     "ROLE", ">MATCH", ">LAG",
                                          ">HEARD (ms)", "VERSION", "CERTIFICATE", ">ROUND TRIP (ms)", NULL};
    json_t *list = field_array(members, "members"), *m;
    size_t i;
    struct libscols_table *t = table_new(s, columns);
    bool is_stale = flag_at(members, "stale");
    json_array_foreach(list, i, m)
    {
        char role[64];
        const char *own = text_equal(field(m, "role"), "standby") ? "non-voter" : field(m, "role");
        TEXT_FORMAT(role, "%s%s", !is_stale && flag_at(m, "leader") ? "leader" : own,
                    json_is_false(json_object_get(m, "answers")) ? ", does not answer" : "");
        table_line(t, NULL, (const char *const[]){field(m, "id"), field(m, "name"), field(m, "address"), role,
                                                  cell_of(m, "match_index"), cell_of(m, "lag"),
                                                  cell_of(m, "contact_ms"), cell_of(m, "version"),
                                                  known_day(m, "certificate_expires"), cell_of(m, "round_trip_ms"),
                                                  NULL});
    }
    table_add_optional(t, "ZONE", list, "zone");
    if (is_stale)
        fprintf(s->out, "NO LEADER: this is the last state that %s knows.\n", field(members, "from"));
    table_print(s, t, 0);
}

void render_tokens(const struct style *s, json_t *members, const char *now)
{
    static const char *const columns[] = {">ID", "NAME", "ADDRESS", "EXPIRES", "STATE", NULL};
    json_t *list = field_array(members, "tokens"), *t;
    size_t i;
    if (flag_at(members, "stale"))
        fprintf(s->out, "NO LEADER: this is the last state that %s knows.\n", field(members, "from"));
    if (json_array_size(list) == 0) {
        fputs("No unused join tokens.\n", s->out);
        return;
    }
    struct libscols_table *table = table_new(s, columns);
    json_array_foreach(list, i, t)
    {
        const char *address = field(t, "address"), *expires = field(t, "expires");
        table_line(table, NULL, (const char *const[]){field(t, "id"), field(t, "name"), address[0] ? address : "any",
                                                      short_time(expires),
                                                      strcmp(expires, now) <= 0 ? "expired" : "unused", NULL});
    }
    table_print(s, table, 0);
}

bool render_declaration(const struct style *s, json_t *declaration)
{
    struct fsm_cluster_spec spec;
    bool good = declaration_read(declaration, &spec);
    if (good) config_print_cluster(&spec, s->out);
    return good;
}
