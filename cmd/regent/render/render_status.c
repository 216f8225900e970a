/* Status, topology and explain, which an operator reads first. */
#include <string.h>

#include "cmd/regent/render/render.h"
#include "fsm/words.h"

enum { TREE_MAX = 64 }; /* Servers of one tree; a cluster has at most FSM_SERVERS_MAX. */

static const char *or_none(const char *name)
{
    return name[0] != '\0' ? name : "none";
}

/* False for the answers of older managers, which have only "text" and "reason". */
static bool lists_problems(json_t *object)
{
    return json_is_array(json_object_get(object, "problems"));
}

static void render_problems(const struct style *s, json_t *object)
{
    json_t *p;
    size_t i;
    json_array_foreach(field_array(object, "problems"), i, p)
    {
        const char *severity = field(p, "severity"), *next = field(p, "next");
        const char *label = text_equal(severity, "critical") ? "CRITICAL" : text_equal(severity, "info") ? "NOTE"
                                                                                                         : "WARNING";
        fprintf(s->out, "\n  %s%-8s%s", colour_of(s, severity), label, colour_end(s));
        put_safe_line(s->out, "  ", field(p, "what"));
        put_safe_line(s->out, "            ", field(p, "doing"));
        put_safe_line(s->out, "  Next:     ", next[0] != '\0' ? next : "Nothing to do.");
        if (field(p, "command")[0] != '\0') put_safe_line(s->out, "                ", field(p, "command"));
        put_safe_line(s->out, "  Runbook:  " RUNBOOK_PAGE "#", field(p, "runbook"));
    }
}

static bool takes_writes(json_t *cluster)
{
    const char *state = field(cluster, "state");
    return text_equal(state, "ok") || text_equal(state, "degraded") || text_equal(state, "paused");
}

static bool is_watched(json_t *cluster)
{
    return json_is_object(json_object_get(cluster, "watch"));
}

/* Monitoring compares the state, so it stays "ok" beside a brake. A person must not read that. */
static const char *headline_of(json_t *cluster)
{
    const char *worst = field(json_array_get(field_array(cluster, "problems"), 0), "severity");
    bool has_warning = worst[0] != '\0' && !text_equal(worst, "info");
    bool cannot_fail_over = json_is_false(json_object_get(json_object_get(cluster, "failover"), "possible"));
    bool is_ok = text_equal(field(cluster, "state"), "ok");
    const char *master = field(find_named(cluster, "servers", field(cluster, "master")), "health");
    if (takes_writes(cluster) && (text_equal(master, "down") || text_equal(master, "unreachable"))) {
        return "master does not answer";
    }
    if (text_equal(field(cluster, "state"), "not_following")) return "does not follow";
    if (is_watched(cluster)) cannot_fail_over = false; /* That is intended, and said beside the state. */
    return is_ok && (has_warning || cannot_fail_over) ? "needs attention" : field(cluster, "state");
}

static void render_headline(const struct style *s, const char *name, json_t *cluster)
{
    const char *word = headline_of(cluster);
    fprintf(s->out, "cluster %s: %s%s%s", name, colour_of(s, word), word, colour_end(s));
    if (is_watched(cluster)) fputs(", only watched", s->out);
}

static void render_head(const struct style *s, json_t *status)
{
    if (!flag_at(status, "stale")) {
        fprintf(s->out, "leader %s, term %s, index %s\n", or_none(field(status, "leader")), field(status, "term"),
                field(status, "index"));
    } else {
        fprintf(s->out, "%sNO LEADER: the servers are shown as %s sees them now. Their roles may be out of date "
                        "(term %s, index %s).%s\n", colour_of(s, "failed"), field(status, "from"),
                field(status, "term"), field(status, "index"), colour_end(s));
    }
    if (flag_at(status, "stale") && !lists_problems(status)) {
        fputs("No failover can happen until a majority of the managers run and reach each other.\n", s->out);
    }
    render_problems(s, status);
}

static const char *role_of(json_t *server)
{
    const char *quarantine = json_string_value(json_array_get(field_array(server, "codes"), 0));
    if (quarantine != NULL && text_equal(quarantine, "replaced")) return "old master";
    return text_equal(field(server, "role"), "backup") ? "backup master" : field(server, "role");
}

/* How far the best replica is behind, when no acker proves what the master committed last. */
static void render_possible_loss(const struct style *s, json_t *cluster)
{
    json_t *loss = json_object_get(cluster, "possible_loss");
    const char *server = field(loss, "server"), *n = field(loss, "transactions");
    double age_s = (double)json_integer_value(json_object_get(loss, "age_ms")) / 1000;
    if (!json_is_object(loss)) return;
    if (n[0] == '\0') {
        fputs("  a failover now may lose writes: no working replica has a known position\n", s->out);
        return;
    }
    fprintf(s->out,
            "  a failover now may lose writes: %s lacks %s of the transactions that %s had committed %.1f s ago, and "
            "may lack later ones\n",
            server, strcmp(n, "0") == 0 ? "none" : n, or_none(field(cluster, "master")), age_s);
}

/* A server in one word: its committed state if that says more than its observed health. */
static const char *word_of(json_t *server)
{
    const char *health = field(server, "health");
    return health[0] != '\0' ? health : field(server, "state");
}

static const char *mode_of(json_t *server)
{
    json_t *read_only = json_object_get(server, "read_only");
    if (!json_is_boolean(read_only)) return "-";
    return json_is_true(read_only) ? "ro" : "RW";
}

/* One line for each server with a problem: its name and the reason. */
static void render_reasons(const struct style *s, json_t *servers)
{
    json_t *server;
    size_t i;
    json_array_foreach(servers, i, server)
    {
        const char *word = word_of(server), *reason = field(server, "reason");
        bool has_doubt = json_is_object(json_object_get(server, "doubt"));
        if (reason[0] == '\0' || (strcmp(word, "ok") == 0 && !has_doubt)) continue;
        fprintf(s->out, "  %s%s: %s%s: ", colour_of(s, word), field(server, "name"), word, colour_end(s));
        put_safe_line(s->out, "", reason);
    }
}

/* One line for each channel from outside of the cluster. */
static void render_other_channels(const struct style *s, json_t *servers)
{
    json_t *server, *channel;
    size_t i, j;
    json_array_foreach(servers, i, server)
    {
        json_array_foreach(field_array(server, "other_channels"), j, channel)
        {
            fprintf(s->out, "  %s also replicates from ", field(server, "name"));
            put_safe(s->out, field(channel, "source"));
            fputs(", outside of the cluster, by channel '", s->out);
            put_safe(s->out, field(channel, "name"));
            fprintf(s->out, "' (IO thread %s, SQL thread %s): Regent does not manage it\n",
                    field(channel, "receiver"), field(channel, "applier"));
        }
    }
}

static void render_forecast(const struct style *s, json_t *forecast)
{
    if (!json_is_object(forecast)) return; /* Older managers send none. */
    fputs("    expected outage: ", s->out);
    put_safe(s->out, field(forecast, "text"));
    if (flag_at(forecast, "over_budget")) {
        fprintf(s->out, "; %sover the failover_budget of %g s%s", colour_of(s, "degraded"),
                json_number_value(json_object_get(forecast, "budget_ms")) / 1000, colour_end(s));
    }
    fputc('\n', s->out);
}

/* Whether a failover is possible now, and if not, why. */
static void render_failover(const struct style *s, json_t *cluster)
{
    json_t *now = json_object_get(cluster, "failover");
    if (!json_is_object(now)) return;
    if (flag_at(now, "possible")) {
        fprintf(s->out, "  failover: possible now, %s would take over\n", field(now, "to"));
        json_t *forecast = json_object_get(now, "forecast");
        bool is_problem = lists_problems(cluster) && flag_at(forecast, "over_budget");
        if (!is_problem) render_forecast(s, forecast);
        return;
    }
    fprintf(s->out, "  automatic failover: %snot possible now%s", colour_of(s, "no_master"), colour_end(s));
    if (lists_problems(cluster)) fputc('\n', s->out);
    else put_safe_line(s->out, ": ", field(now, "reason"));
}

static void render_lease(const struct style *s, json_t *cluster)
{
    json_t *lease = json_object_get(cluster, "lease"), *name;
    size_t i;
    if (lease == NULL) return;
    fprintf(s->out, "  lease: %s, %s ms", field(lease, "state"), field(lease, "length_ms"));
    json_array_foreach(field_array(lease, "confirmers"), i, name)
    {
        fputs(i == 0 ? ", without a leader confirmed by " : " and ", s->out);
        put_safe(s->out, json_is_string(name) ? json_string_value(name) : "?");
    }
    fputs(flag_at(lease, "assume_no_pause") ? "; assumed: its host is never paused\n" : "\n", s->out);
}

/* One line for each brake that is set, but for the one whose text is 'shown' already. */
static void render_brakes(const struct style *s, json_t *cluster, const char *indent, const char *shown)
{
    json_t *brake;
    size_t i;
    json_array_foreach(field_array(cluster, "brakes"), i, brake)
    {
        if (strcmp(field(brake, "text"), shown) == 0) continue;
        put_safe_line(s->out, indent, field(brake, "text"));
    }
}

static bool is_ndb(json_t *cluster)
{
    return strcmp(field(cluster, "flavour"), "ndb") == 0;
}

/* Its SQL nodes, then the other nodes. The channels have their own table. */
static void render_nodes(const struct style *s, json_t *cluster)
{
    static const char *const columns[] = {"NODE", "ADDRESS", "ROLE", "STATE", "READS", ">LAG ms", NULL};
    json_t *all = json_copy(field_array(cluster, "servers")), *node;
    struct libscols_table *t = table_new(s, columns);
    size_t i;
    (void)json_array_extend(all, field_array(cluster, "nodes"));
    json_array_foreach(all, i, node)
    {
        struct libscols_line *line =
            table_line(t, NULL, (const char *const[]){field(node, "name"), field(node, "address"), field(node, "role"),
                                                      word_of(node), field(node, "source"), cell_of(node, "lag_ms"),
                                                      NULL});
        colour_cell(s, line, 3, word_of(node));
    }
    table_print(s, t, 2);
    if (!lists_problems(cluster)) render_reasons(s, all);
    json_decref(all);
}

static void render_verification_line(const struct style *s, json_t *v)
{
    if (!json_is_object(v)) return;
    if (json_is_null(json_object_get(v, "ended"))) {
        fprintf(s->out, "  a verification runs since %s\n", time_to_second(field(v, "began")));
        return;
    }
    fprintf(s->out, "  verification of %s: %s: ", time_to_second(field(v, "ended")), field(v, "state"));
    put_safe_line(s->out, "", field(v, "text"));
}

static void render_protection(const struct style *s, json_t *cluster)
{
    bool is_lossless = flag_at(cluster, "lossless");
    fprintf(s->out, ": %s%s%s, acknowledged by ", colour_of(s, is_lossless ? "lossless" : "not lossless"),
            is_lossless ? "lossless now" : "not lossless now", colour_end(s));
    if (json_integer_value(json_object_get(cluster, "acks")) > 1) fprintf(s->out, "%s of ", field(cluster, "acks"));
    fprintf(s->out, "%s\n", field_names(cluster, "ackers"));
    print_lines(s->out, "    ", field_array(cluster, "caveats"));
}

static void render_site_line(const struct style *s, json_t *site)
{
    if (site == NULL) return;
    if (strcmp(field(site, "role"), "primary") == 0) fputs("  primary site", s->out);
    else fprintf(s->out, "  standby site of %s, read-only", field(site, "primary"));
    if (json_is_integer(json_object_get(site, "lag_ms"))) fprintf(s->out, ", lag %s ms", field(site, "lag_ms"));
    fputc('\n', s->out);
}

static void render_watch(const struct style *s, json_t *cluster)
{
    json_t *watch = json_object_get(cluster, "watch");
    put_safe_line(s->out, "  if Regent managed it: ", field(watch, "outlook"));
    if (number_at(watch, "incidents") == 0) return;
    fprintf(s->out, "  incidents: %s, see `regent cluster opinions %s`\n", field(watch, "incidents"),
            field(cluster, "name"));
}

static void render_cluster_head(const struct style *s, json_t *cluster)
{
    json_t *master = find_named(cluster, "servers", field(cluster, "master"));
    bool works = takes_writes(cluster) && json_is_false(json_object_get(master, "read_only"));
    const char *text = lists_problems(cluster) ? "" : field(cluster, "text");
    fputc('\n', s->out);
    render_headline(s, field(cluster, "name"), cluster);
    put_safe_line(s->out, text[0] != '\0' ? ": " : "", text);
    if (is_watched(cluster)) render_watch(s, cluster);
    if (is_ndb(cluster) || is_watched(cluster)) return;
    render_site_line(s, json_object_get(cluster, "site"));
    fprintf(s->out, "  epoch %s, master %s, backup master %s, durability %s", field(cluster, "epoch"),
            or_none(field(cluster, "master")), or_none(field(cluster, "backup")), field(cluster, "durability"));
    if (works) render_protection(s, cluster);
    else fputc('\n', s->out);
    if (works || !lists_problems(cluster)) render_failover(s, cluster);
    if (!lists_problems(cluster)) {
        render_brakes(s, cluster, "  ", field(json_object_get(cluster, "failover"), "reason"));
    }
    render_possible_loss(s, cluster);
    render_lease(s, cluster);
    render_store_lines(s, json_object_get(cluster, "backups"));
    render_verification_line(s, json_object_get(cluster, "verification"));
    json_t *plan = json_object_get(cluster, "plan");
    if (json_is_object(plan))
        fprintf(s->out, "  plan %s: %s, %s\n", field(plan, "token"), field(plan, "kind"),
                words_doing(field(plan, "kind"), field(plan, "step")));
}

static void render_servers(const struct style *s, json_t *cluster)
{
    static const char *const columns[] = {"SERVER", "ADDRESS", "ROLE", "STATE", "MODE", ">LAG ms", "GTID", NULL};
    json_t *servers = field_array(cluster, "servers"), *server;
    size_t i;
    struct libscols_table *t = table_new(s, columns);
    json_array_foreach(servers, i, server)
    {
        const char *word = word_of(server);
        struct libscols_line *line =
            table_line(t, NULL, (const char *const[]){field(server, "name"), field(server, "address"),
                                                      role_of(server), word, mode_of(server),
                                                      cell_of(server, "lag_ms"),
                                                      field_position(server, "gtid", cluster), NULL});
        colour_cell(s, line, 3, word);
    }
    table_add_optional(t, "ZONE", servers, "zone");
    table_add_optional(t, "PROMOTE", servers, "promote");
    table_print(s, t, 2);
    if (!lists_problems(cluster)) render_reasons(s, servers);
    json_array_foreach(servers, i, server)
    {
        (lists_problems(cluster) ? render_job_line : render_agent_lines)(s, server, field(server, "name"));
    }
    render_other_channels(s, servers);
}

static void render_cluster(const struct style *s, json_t *cluster)
{
    render_cluster_head(s, cluster);
    (is_ndb(cluster) ? render_nodes : render_servers)(s, cluster);
    print_lines(s->out, "  writers: ", field_array(cluster, lists_problems(cluster) ? "privileged" : "writers"));
    render_problems(s, cluster);
}

static bool has_any_problem(json_t *status)
{
    json_t *cluster;
    size_t i;
    json_array_foreach(field_array(status, "clusters"), i, cluster)
    {
        if (!takes_writes(cluster) || json_array_size(field_array(cluster, "problems")) > 0) return true;
    }
    return json_array_size(field_array(status, "problems")) > 0;
}

/* A manager that has started without a quorum has not applied its log. */
static void render_no_cluster(const struct style *s, json_t *status)
{
    if (flag_at(status, "stale")) fputs("This manager knows of no cluster until it has a leader.\n", s->out);
    else fputs("No cluster is declared yet: `regent cluster add FILE`.\n", s->out);
}

void render_status(const struct style *s, json_t *status)
{
    json_t *clusters = field_array(status, "clusters"), *cluster;
    size_t i;
    bool shows_advice = !has_any_problem(status); /* Beside a problem it would be taken for the next step. */
    render_head(s, status);
    json_array_foreach(clusters, i, cluster)
    {
        render_cluster(s, cluster);
        if (shows_advice) print_lines(s->out, "  advice, not urgent: ", field_array(cluster, "advice"));
    }
    if (json_array_size(clusters) == 0) render_no_cluster(s, status);
}

/* ---- topology ---- */

struct tree {
    const struct style *style;
    struct libscols_table *table;
    json_t *servers;
    bool shown[TREE_MAX];
};

static const char *ack_of(json_t *server, json_t *cluster)
{
    bool on = flag_at(server, "semi_sync");
    if (strcmp(field(server, "name"), field(cluster, "master")) == 0) return on ? "waits" : "";
    if (is_watched(cluster)) return on ? "acks" : "";
    if (flag_at(server, "acker")) return on ? "acks" : "should ack, does not";
    return on ? "acks, should not" : "";
}

static struct libscols_line *tree_line(struct tree *t, struct libscols_line *parent, json_t *server, json_t *cluster)
{
    const char *word = word_of(server);
    struct libscols_line *line = table_line(
        t->table, parent, (const char *const[]){field(server, "name"), role_of(server), word, mode_of(server),
                                                ack_of(server, cluster), cell_of(server, "lag_ms"),
                                                field_position(server, "gtid", cluster), NULL});
    colour_cell(t->style, line, 2, word);
    return line;
}

/* Shows 'index' and below it all servers that replicate from it. A server is shown once, so a ring ends. */
static void tree_add(struct tree *t, struct libscols_line *parent, size_t index, json_t *cluster)
{
    json_t *server = json_array_get(t->servers, index), *other;
    size_t i;
    t->shown[index] = true;
    struct libscols_line *line = tree_line(t, parent, server, cluster);
    json_array_foreach(t->servers, i, other)
    {
        if (i >= TREE_MAX || t->shown[i] || strcmp(field(other, "source"), field(server, "name")) != 0) continue;
        tree_add(t, line, i, cluster);
    }
}

/* True when it replicates from a server of this cluster: then it stands below that one. */
static bool has_parent(json_t *cluster, json_t *server)
{
    return find_named(cluster, "servers", field(server, "source")) != NULL;
}

static void tree_build(struct tree *t, json_t *cluster)
{
    json_t *server;
    size_t i;
    /* First the master, then other heads of trees, then rings, which have no head. */
    json_array_foreach(t->servers, i, server)
        if (i < TREE_MAX && strcmp(field(server, "name"), field(cluster, "master")) == 0) tree_add(t, NULL, i, cluster);
    json_array_foreach(t->servers, i, server)
        if (i < TREE_MAX && !t->shown[i] && !has_parent(cluster, server)) tree_add(t, NULL, i, cluster);
    json_array_foreach(t->servers, i, server)
        if (i < TREE_MAX && !t->shown[i]) tree_add(t, NULL, i, cluster);
}

static void render_tree(const struct style *s, json_t *cluster)
{
    static const char *const columns[] = {"|SERVER", "ROLE", "STATE", "MODE", "SEMI-SYNC", ">LAG ms", "GTID", NULL};
    const char *state = field(cluster, "state");
    struct tree t = {.style = s, .servers = field_array(cluster, "servers")};
    render_headline(s, field(cluster, "name"), cluster);
    if (is_watched(cluster)) fputc('\n', s->out);
    else fprintf(s->out, ", epoch %s\n", field(cluster, "epoch"));
    /* The problems of a degraded cluster follow below the tree, with their servers. */
    const char *text = field(cluster, "text");
    if (!lists_problems(cluster) && text[0] != '\0' && strcmp(state, "degraded") != 0) {
        put_safe_line(s->out, "  ", text);
    }
    t.table = table_new(s, columns);
    tree_build(&t, cluster);
    table_print(s, t.table, 2);
    if (!lists_problems(cluster)) render_reasons(s, t.servers);
    render_problems(s, cluster);
}

void render_topology(const struct style *s, json_t *status)
{
    json_t *clusters = field_array(status, "clusters"), *cluster;
    size_t i;
    if (flag_at(status, "stale")) render_head(s, status);
    json_array_foreach(clusters, i, cluster)
    {
        (is_ndb(cluster) ? render_cluster : render_tree)(s, cluster);
    }
    if (json_array_size(clusters) == 0) render_no_cluster(s, status);
}

/* ---- explain ---- */

static void put_labelled(FILE *out, const char *label, const char *text)
{
    if (text[0] == '\0') return;
    fprintf(out, "%-16s", label);
    put_safe_line(out, " ", text);
}

static void render_diagnosis(const struct style *s, json_t *e)
{
    const char *verdict = field(e, "verdict"), *next = field(e, "next");
    const char *obstacle = field(json_object_get(e, "failover"), "reason");
    bool is_kept = text_equal(verdict, "ok") || text_equal(verdict, "minority-view") ||
                   text_equal(verdict, "receivers-alive") || text_equal(verdict, "waiting");
    json_t *p;
    size_t i;
    /* The text of a cluster that works is only the first of its problems. */
    if (!takes_writes(e) || !lists_problems(e)) put_labelled(s->out, "Problem:", field(e, "text"));
    json_array_foreach(field_array(e, "problems"), i, p)
    {
        if (takes_writes(e)) put_labelled(s->out, "Problem:", field(p, "what"));
    }
    put_labelled(s->out, "Master:", field(e, "master"));
    put_labelled(s->out, "Diagnosis:", field(e, "means"));
    put_labelled(s->out, "Regent now:", next);
    put_labelled(s->out, "If managed:", field(json_object_get(e, "watch"), "outlook"));
    render_brakes(s, e, "                 ", next);
    if (json_array_size(field_array(e, "brakes")) == 0 && !text_equal(obstacle, next)) {
        put_labelled(s->out, "No failover:", obstacle);
    }
    put_labelled(s->out, is_kept ? "Fails over when:" : "Changes when:", field(e, "change"));
}

void render_explain(const struct style *s, json_t *e)
{
    json_t *server;
    size_t i;
    render_headline(s, field(e, "cluster"), e);
    fputc('\n', s->out);
    render_diagnosis(s, e);
    fputs("What managers and replicas see of the master:\n", s->out);
    print_lines(s->out, "    ", field_array(e, "evidence"));
    fputs("Servers:\n", s->out);
    json_array_foreach(field_array(e, "servers"), i, server)
    {
        const char *health = field(server, "health"), *reason = field(server, "reason");
        fprintf(s->out, "    %s (%s): %s%s%s", field(server, "name"), role_of(server), colour_of(s, health), health,
                colour_end(s));
        put_safe_line(s->out, reason[0] != '\0' ? ": " : "", reason);
    }
    if (json_array_size(field_array(e, "advice")) > 0) fputs("Advice:\n", s->out);
    print_lines(s->out, "    ", field_array(e, "advice"));
}
