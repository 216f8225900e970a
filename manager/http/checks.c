/* Health checks: checks.h. */
#include "manager/http/checks.h"

#include <errno.h>
#include <string.h>

#include "lib/base/text.h"
#include "lib/log.h"
#include "lib/yaml/schema.h"
#include "plan/traffic.h"

static const struct {
    const char *name;
    enum traffic_kind kind;
} kinds[] = {
    {"primary", TRAFFIC_PRIMARY},  {"master", TRAFFIC_PRIMARY},          {"leader", TRAFFIC_PRIMARY},
    {"", TRAFFIC_PRIMARY},         {"read-write", TRAFFIC_PRIMARY},      {"read-only", TRAFFIC_READ_ONLY},
    {"replica", TRAFFIC_REPLICA},  {"health", TRAFFIC_HEALTH},           {"async", TRAFFIC_ASYNCHRONOUS},
    {"sync", TRAFFIC_SYNCHRONOUS}, {"synchronous", TRAFFIC_SYNCHRONOUS}, {"asynchronous", TRAFFIC_ASYNCHRONOUS},
};

/* An empty text: not given. */
struct subject {
    char cluster[HTTP_VALUE_SIZE], server[HTTP_VALUE_SIZE], address[HTTP_VALUE_SIZE];
    bool can_hold; /* The proxy lets new connections wait while the master drains. */
};

static bool find_kind(const char *name, enum traffic_kind *kind)
{
    for (unsigned i = 0; i < ARRAY_LEN(kinds); i++) {
        *kind = kinds[i].kind;
        if (text_equal(kinds[i].name, name)) return true;
    }
    return false;
}

/* Counts the servers that fit, and puts the last one into 'q'. */
static unsigned count_servers(const struct subject *s, bool by_address, struct traffic_question *q)
{
    unsigned n = 0;
    for (const struct fsm_cluster *c = q->state->clusters; c < q->state->clusters + FSM_CLUSTERS_MAX; c++) {
        if (!c->used || (s->cluster[0] != '\0' && !text_equal(c->name, s->cluster))) continue;
        for (uint8_t i = 0; i < c->servers_n; i++) {
            const struct fsm_server *server = &c->servers[i];
            if (by_address ? !text_equal(server->address, s->address) : !text_equal(server->name, s->server)) continue;
            q->cluster = c;
            q->server = i;
            n++;
        }
    }
    return n;
}

static int find_server(const struct subject *s, struct traffic_question *q, struct err *e)
{
    if (s->server[0] == '\0' && s->address[0] == '\0')
        return err_set(e, -EINVAL, "the check names no server: add ?server=NAME, or HAProxy's http-check send-state");
    unsigned n = count_servers(s, true, q);
    if (n == 0) n = count_servers(s, false, q);
    if (n > 1) return err_set(e, -EINVAL, "several clusters have a server %.64s: add cluster=NAME", s->server);
    if (n == 1) return 0;
    return err_set(e, -ENOENT, "%s%.64s has no server \"%.64s\"%s%.128s", s->cluster[0] != '\0' ? "cluster " : "Regent",
                   s->cluster, s->server, s->address[0] != '\0' ? ", and none at " : "", s->address);
}

static int read_lag(const char *text, struct traffic_question *q, struct err *e)
{
    uint64_t ms;
    /* A bare number means bytes to Patroni, so it is refused here. */
    if (!schema_parse_duration(text, &ms))
        return err_set(e, -EINVAL, "lag wants a time with its unit, like 10s or 2m, not \"%.40s\"", text);
    q->lag_max_ms = (int64_t)ms;
    return 0;
}

static int read_hold(const char *text, struct subject *s, const struct traffic_question *q, struct err *e)
{
    s->can_hold = q->kind == TRAFFIC_PRIMARY && text_equal(text, "on");
    return s->can_hold ? 0 : err_set(e, -EINVAL, "hold has one form: primary?hold=on");
}

static int read_query(const char *query, struct subject *s, struct traffic_question *q, struct err *e)
{
    json_t *given = http_read_query(query, e), *value;
    const char *key;
    int rv = given != NULL ? 0 : -EINVAL;
    json_object_foreach(given, key, value)
    {
        const char *text = json_string_value(value);
        if (text_equal(key, "cluster")) (void)TEXT_COPY(s->cluster, text);
        else if (text_equal(key, "server")) (void)TEXT_COPY(s->server, text);
        else if (text_equal(key, "address")) (void)TEXT_COPY(s->address, text);
        else if (text_equal(key, "lag")) rv = read_lag(text, q, e);
        else if (text_equal(key, "hold")) rv = read_hold(text, s, q, e);
        else
            rv = err_set(e, -EINVAL, "a check has no parameter \"%.60s\"; it takes cluster, server, address, lag, hold",
                         key);
        if (rv != 0) break;
    }
    json_decref(given);
    return rv;
}

static int judge(const struct checks_world *w, const struct subject *s, struct traffic_question *q,
                 struct traffic_verdict *verdict, struct err *e)
{
    q->state = w->state;
    q->has_leader = w->has_leader;
    int rv = find_server(s, q, e);
    if (rv != 0) return rv;
    q->view = w->view(w->ctx, fsm_cluster_index(w->state, q->cluster));
    *verdict = s->can_hold ? traffic_judge_holding(q) : traffic_judge(q);
    if (s->can_hold && verdict->answer == TRAFFIC_YES)
        w->note_proxy(w->ctx, fsm_cluster_index(w->state, q->cluster), q->server, verdict->drains);
    return 0;
}

void checks_log_wrong(const char *text)
{
    static struct log_limit limit = {.burst = 2, .per_ms = 60000};
    if (log_limit_pass(&limit, "check.wrong")) log_warn("check.wrong", "text=\"%s\"", text);
}

/* --- HTTP --- */

/* One field of "UP 2/3; address=10.0.0.1; port=3306; name=writers/db1; node=lb1". */
static void take_field(const char *state, const char *start, char to[HTTP_VALUE_SIZE])
{
    const char *at = strstr(state, start);
    struct text t = text_on(to, HTTP_VALUE_SIZE);
    if (at != NULL) text_addf(&t, "%.*s", (int)strcspn(at + strlen(start), ";"), at + strlen(start));
}

static void read_haproxy_state(const char *state, struct subject *s)
{
    char host[HTTP_VALUE_SIZE], port[HTTP_VALUE_SIZE], name[HTTP_VALUE_SIZE];
    struct text address = TEXT_ON(s->address);
    take_field(state, " address=", host);
    take_field(state, " port=", port);
    take_field(state, " name=", name);
    bool is_v6 = strchr(host, ':') != NULL;
    if (host[0] != '\0') text_addf(&address, "%s%s%s:%s", is_v6 ? "[" : "", host, is_v6 ? "]" : "", port);
    const char *slash = strchr(name, '/');
    if (slash != NULL) (void)TEXT_COPY(s->server, slash + 1);
}

static void send_verdict(struct http *http, const struct traffic_question *q, struct traffic_verdict v)
{
    const struct fsm_server *s = &q->cluster->servers[q->server];
    json_t *json = json_pack("{s:s, s:s, s:s, s:s, s:I, s:b}", "cluster", q->cluster->name, "server", s->name, "role",
                             fsm_role_name(s->role), "reason", v.why, "epoch", (json_int_t)q->cluster->epoch, "stale",
                             !q->has_leader);
    enum http_status passed = v.drains ? HTTP_STATUS_NOT_FOUND : HTTP_STATUS_OK; /* HAProxy's disable-on-404. */
    http_send_json(http, v.answer == TRAFFIC_YES ? passed : HTTP_STATUS_SERVICE_UNAVAILABLE, NULL, json);
}

static void answer_server(const struct checks_world *w, struct http *http, const struct http_request *r,
                          enum traffic_kind kind)
{
    struct traffic_question q = {.kind = kind, .lag_max_ms = -1};
    struct traffic_verdict verdict = {0};
    struct subject s = {0};
    struct err e = {0};
    int rv = read_query(r->query, &s, &q, &e);
    if (rv == 0 && s.server[0] == '\0' && s.address[0] == '\0') read_haproxy_state(r->headers[HEADER_HAPROXY], &s);
    if (rv == 0) rv = judge(w, &s, &q, &verdict, &e);
    if (rv == 0) {
        send_verdict(http, &q, verdict);
        return;
    }
    if (w->has_leader) checks_log_wrong(e.text);
    /* Not 404, which HAProxy can be told to take for "drain". */
    if (rv == -ENOENT) http_refuse_as(http, HTTP_STATUS_SERVICE_UNAVAILABLE, REFUSAL_NO_SERVER, e.text);
    else http_refuse(http, HTTP_STATUS_BAD_REQUEST, NULL, "%s", e.text);
}

bool checks_answer(const struct checks_world *w, struct http *http, const struct http_request *r)
{
    enum traffic_kind kind;
    bool is_live = text_equal(r->path, "/liveness"), is_own = is_live || text_equal(r->path, "/readiness");
    if (!is_own && (r->path[0] != '/' || !find_kind(r->path + 1, &kind))) return false;
    /* The bare address is what a person tries first, and what a monitor of web sites asks for. */
    bool is_bare = r->path[1] == '\0' && r->query[0] == '\0' && r->headers[HEADER_HAPROXY][0] == '\0';
    if (is_bare && (r->method == HTTP_GET || r->method == HTTP_HEAD)) return false;
    if (r->method != HTTP_GET && r->method != HTTP_HEAD && r->method != HTTP_OPTIONS) {
        http_refuse(http, HTTP_STATUS_METHOD_NOT_ALLOWED, "Allow: GET, HEAD, OPTIONS", "a check changes nothing");
    } else if (is_own) {
        http_send_json(http, is_live || w->has_leader ? HTTP_STATUS_OK : HTTP_STATUS_SERVICE_UNAVAILABLE, NULL,
                       json_pack("{s:b}", "stale", !w->has_leader));
    } else {
        answer_server(w, http, r, kind);
    }
    return true;
}

/* --- agent check --- */

static int read_line(const char *line, struct subject *s, struct traffic_question *q, struct err *e)
{
    char copy[CHECKS_LINE_SIZE], *rest = copy;
    (void)TEXT_COPY(copy, line);
    const char *cluster = strsep(&rest, "/"), *server = strsep(&rest, "/"), *kind = strsep(&rest, "?");
    if (kind == NULL || kind[0] == '\0' || !find_kind(kind, &q->kind))
        return err_set(e, -EINVAL, "agent-send wants CLUSTER/SERVER/primary, or /replica, /read-only, /sync, /health");
    (void)TEXT_COPY(s->cluster, cluster);
    (void)TEXT_COPY(s->server, server);
    return read_query(rest != NULL ? rest : "", s, q, e);
}

/* HAProxy keeps the state of a server when the reply has no word that it knows. */
void checks_reply(const struct checks_world *w, const char *line, char reply[CHECKS_LINE_SIZE])
{
    static const char *const words[] = {[TRAFFIC_UNSURE] = "", [TRAFFIC_YES] = "ready up ", [TRAFFIC_NO] = "down "};
    struct traffic_question q = {.lag_max_ms = -1};
    struct traffic_verdict verdict = {0};
    struct subject s = {0};
    struct err e = {0};
    int rv = read_line(line, &s, &q, &e);
    if (rv == 0) rv = judge(w, &s, &q, &verdict, &e);
    /* A manager that has just started knows no server. */
    bool is_wrong = rv == -EINVAL || (rv != 0 && w->has_leader && w->state->members_n > 0);
    if (rv != 0) verdict = (struct traffic_verdict){is_wrong ? TRAFFIC_NO : TRAFFIC_UNSURE, e.text, false};
    if (is_wrong) checks_log_wrong(e.text);
    struct text t = text_on(reply, CHECKS_LINE_SIZE - 1);
    text_addf(&t, "%s#%s", verdict.drains ? "drain up " : words[verdict.answer], verdict.why);
    for (size_t i = 0; i < t.len; i++)
        if ((unsigned char)reply[i] < ' ') reply[i] = '?';
    memcpy(reply + t.len, "\n", 2);
}
