/* Routes and parameters: routes.h. */
#include "manager/http/routes.h"

#include <errno.h>
#include <string.h>

#include "fsm/limits.h"
#include "lib/base/text.h"
#include "lib/yaml/schema.h"

enum { MAINTENANCE_S = 3600, TIME_MAX_S = 30 * 86400 };

const struct param_text params[PARAMS_N] = {
#define X(id, name, type, text) {name, TYPE_##type, text},
    PARAMS(X)
#undef X
};

#define P(id) (UINT64_C(1) << PARAM_##id)
#define BOTH (P(CLUSTER) | P(SERVER))
#define MOVE (P(DRY_RUN) | P(EPOCH) | P(WAIT))
#define COPY (P(DISCARD) | P(ANYWAY) | P(WAIT))
#define DONOR (P(FROM) | P(DUMP))
#define LIMITS (P(CLUSTERS) | P(SERVERS) | P(EVENTS) | P(PLANS))

const struct route routes[] = {
    {"status", USER_VIEWER, CLIENT_STATUS, 0, P(CLUSTER), END_AT_ONCE, 0},
    {"explain", USER_VIEWER, CLIENT_EXPLAIN, P(CLUSTER), 0, END_AT_ONCE, 0},
    {"actions", USER_VIEWER, CLIENT_ACTIONS, P(CLUSTER), 0, END_AT_ONCE, 0},
    {"events", USER_VIEWER, CLIENT_EVENTS, 0, P(CLUSTER) | P(SINCE) | P(FOLLOW), END_AT_ONCE, 0},
    {"alarm list", USER_VIEWER, CLIENT_ALARM_LIST, 0, 0, END_AT_ONCE, 0},
    {"history", USER_VIEWER, CLIENT_HISTORY, BOTH, 0, END_AT_ONCE, 0},
    {"plan list", USER_VIEWER, CLIENT_PLAN_LIST, 0, P(CLUSTER), END_AT_ONCE, 0},
    {"plan show", USER_VIEWER, CLIENT_PLAN_SHOW, P(TOKEN), 0, END_AT_ONCE, 0},
    {"member list", USER_VIEWER, CLIENT_MEMBER_LIST, 0, 0, END_AT_ONCE, 0},
    {"cluster show", USER_VIEWER, CLIENT_CLUSTER_SHOW, P(CLUSTER), 0, END_AT_ONCE, 0},
    {"agent list", USER_VIEWER, CLIENT_AGENT_LIST, 0, P(CLUSTER), END_AT_ONCE, 0},
    {"channel list", USER_VIEWER, CLIENT_CHANNEL_LIST, 0, 0, END_AT_ONCE, 0},
    {"salvage list", USER_VIEWER, CLIENT_SALVAGE_LIST, 0, P(CLUSTER), END_AT_ONCE, 0},
    {"limits show", USER_VIEWER, CLIENT_LIMITS, 0, 0, END_AT_ONCE, 0},

    {"switchover", USER_OPERATOR, CLIENT_SWITCHOVER, P(CLUSTER), MOVE | P(TO) | P(KILL_AFTER) | P(ANYWAY),
     END_OF_PLAN, 0},
    {"failover", USER_OPERATOR, CLIENT_FAILOVER, P(CLUSTER), MOVE | P(TO) | P(ACCEPT_LOSS), END_OF_PLAN, 0},
    {"adopt", USER_OPERATOR, CLIENT_ADOPT, P(CLUSTER), MOVE | P(SERVER) | P(ACCEPT_LOSS), END_OF_PLAN, 0},
    {"plan abort", USER_OPERATOR, CLIENT_PLAN_ABORT, P(TOKEN), 0, END_AT_ONCE, 0},
    {"maintenance on", USER_OPERATOR, CLIENT_MAINTENANCE_ON, P(CLUSTER) | P(REASON),
     P(SERVER) | P(FOR) | P(IN_PLACE) | P(KILL_AFTER) | P(ANYWAY) | P(DRY_RUN), END_OF_PREPARATION, 0},
    {"maintenance off", USER_OPERATOR, CLIENT_MAINTENANCE_OFF, P(CLUSTER), P(SERVER) | P(REASON) | P(DRY_RUN),
     END_ACCEPTED, 0},
    {"ack", USER_OPERATOR, CLIENT_ACK, P(CLUSTER), 0, END_AT_ONCE, 0},
    {"note", USER_OPERATOR, CLIENT_NOTE, P(TEXT), P(CLUSTER), END_AT_ONCE, 0},
    {"cluster pause", USER_OPERATOR, CLIENT_CLUSTER_PAUSE, P(CLUSTER), 0, END_AT_ONCE, 0},
    {"cluster resume", USER_OPERATOR, CLIENT_CLUSTER_RESUME, P(CLUSTER), 0, END_AT_ONCE, 0},
    {"server rejoin", USER_OPERATOR, CLIENT_SERVER_REJOIN, BOTH, P(DISCARD) | P(WAIT) | P(DRY_RUN), END_OF_PLAN, 0},
    {"server rebuild", USER_OPERATOR, CLIENT_JOB, BOTH, COPY | DONOR | P(DRY_RUN), END_OF_JOB, JOB_REBUILD},
    {"server stop", USER_OPERATOR, CLIENT_JOB, BOTH, P(KILL_AFTER) | P(ANYWAY) | P(DRY_RUN), END_OF_JOB, JOB_STOP},
    {"server start", USER_OPERATOR, CLIENT_JOB, BOTH, 0, END_OF_JOB, JOB_START},
    {"server cancel", USER_OPERATOR, CLIENT_JOB, BOTH, 0, END_AT_ONCE, fsm_job_kind_none},
    {"backup take", USER_OPERATOR, CLIENT_JOB, P(CLUSTER) | P(BACKUP), P(SERVER) | P(WAIT), END_OF_JOB, JOB_BACKUP},
    {"backup restore", USER_OPERATOR, CLIENT_JOB, BOTH | P(BACKUP), COPY | P(DRY_RUN), END_OF_JOB, JOB_REBUILD},
    {"verify", USER_OPERATOR, CLIENT_VERIFY, P(CLUSTER), P(TABLE) | P(REPAIR), END_ACCEPTED, 0},
    {"verification cancel", USER_OPERATOR, CLIENT_VERIFY_CANCEL, P(CLUSTER), 0, END_AT_ONCE, 0},
    {"channel heal", USER_OPERATOR, CLIENT_CHANNEL_HEAL, P(CLUSTER), P(DRY_RUN) | P(ACCEPT_LOSS) | P(ANYWAY),
     END_ACCEPTED, 0},
    {"channel return", USER_OPERATOR, CLIENT_CHANNEL_RETURN, P(CLUSTER), P(DRY_RUN) | P(POLICY), END_ACCEPTED, 0},

    {"cluster add", USER_ADMIN, CLIENT_CLUSTER_SET, P(FILE), P(UNTESTED), END_AT_ONCE, true},
    {"cluster apply", USER_ADMIN, CLIENT_CLUSTER_SET, P(FILE), P(UNTESTED), END_AT_ONCE, false},
    {"cluster confirm", USER_ADMIN, CLIENT_CLUSTER_CONFIRM, P(CLUSTER), 0, END_AT_ONCE, 0},
    {"server trust", USER_ADMIN, CLIENT_SERVER_TRUST, BOTH, 0, END_AT_ONCE, 0},
    {"server add", USER_ADMIN, CLIENT_SERVER_ADD, BOTH | P(ADDRESS), DONOR | P(ANYWAY) | P(WAIT) | P(DRY_RUN),
     END_OF_JOB, JOB_REBUILD},
    {"server enrol", USER_ADMIN, CLIENT_SERVER_CHANGE, BOTH, P(ADDRESS), END_AT_ONCE, SERVER_ACT_ENROL},
    {"server remove", USER_ADMIN, CLIENT_SERVER_CHANGE, BOTH, P(GONE) | P(ANYWAY) | P(DRY_RUN), END_ACCEPTED,
     SERVER_ACT_LEAVE},
    {"server rename", USER_ADMIN, CLIENT_SERVER_CHANGE, BOTH | P(NAME), 0, END_AT_ONCE, SERVER_ACT_RENAME},
    {"server move", USER_ADMIN, CLIENT_SERVER_CHANGE, BOTH | P(ADDRESS), 0, END_AT_ONCE, SERVER_ACT_MOVE},
    {"channel add", USER_ADMIN, CLIENT_CHANNEL_SET, P(FILE), P(DRY_RUN) | P(ANYWAY), END_ACCEPTED, true},
    {"channel apply", USER_ADMIN, CLIENT_CHANNEL_SET, P(FILE), P(DRY_RUN) | P(ANYWAY), END_ACCEPTED, false},
    {"channel remove", USER_ADMIN, CLIENT_CHANNEL_REMOVE, P(CHANNEL), P(DRY_RUN), END_ACCEPTED, 0},
    {"limits set", USER_ADMIN, CLIENT_LIMITS_SET, 0, LIMITS, END_AT_ONCE, 0},
    {"member promote", USER_ADMIN, CLIENT_MEMBER_SET, P(MEMBER), 0, END_ACCEPTED, MEMBER_VOTER},
    {"member demote", USER_ADMIN, CLIENT_MEMBER_SET, P(MEMBER), 0, END_ACCEPTED, MEMBER_STANDBY},
    {"member remove", USER_ADMIN, CLIENT_MEMBER_SET, P(MEMBER), 0, END_ACCEPTED, MEMBER_GONE},
    /* It has no id in the log, so only a named target makes it safe to repeat. */
    {"member transfer", USER_ADMIN, CLIENT_MEMBER_TRANSFER, P(MEMBER), 0, END_AT_ONCE, 0},
};
const unsigned routes_n = ARRAY_LEN(routes);

const struct route own_routes[OWN_ROUTES_N] = {
    /* It changes nothing, but packing takes milliseconds of the manager's loop. */
    [OWN_CONFIGURE] = {.words = "configure", .role = USER_OPERATOR, .needs = P(FILE)},
    [OWN_HOST_ADD] = {.words = "host add", .role = USER_ADMIN, .needs = P(CLUSTER) | P(HOST), .takes = P(DRY_RUN)},
    [OWN_HOST_PROGRESS] = {.words = "host progress", .role = USER_ADMIN},
};

void route_add_path(const struct route *route, struct text *t)
{
    size_t len = strcspn(route->words, " ");
    text_addf(t, "/v1/%.*s", (int)len, route->words);
    if (route->words[len] != '\0') text_addf(t, "/%s", route->words + len + 1);
}

static const struct route *find(const struct route *all, unsigned all_n, const char *path)
{
    for (unsigned i = 0; i < all_n; i++) {
        char own[64];
        struct text t = TEXT_ON(own);
        route_add_path(&all[i], &t);
        if (text_equal(own, path)) return &all[i];
    }
    return NULL;
}

const struct route *route_find(const char *path)
{
    return find(routes, routes_n, path);
}

const struct route *route_find_own(const char *path)
{
    return find(own_routes, OWN_ROUTES_N, path);
}

/* --- values --- */

struct value {
    const char *text;
    uint64_t number; /* Also of a flag; a time in seconds. */
};

static bool read_limit(json_t *json, struct value *v)
{
    char number[24];
    struct text t = TEXT_ON(number);
    uint32_t value = 0;
    text_addf(&t, "%lld", (long long)json_integer_value(json));
    bool is_limit = fsm_limit_parse(v->text != NULL ? v->text : number, &value);
    v->number = value;
    return is_limit;
}

static bool read_value(enum param_type type, json_t *json, struct value *v)
{
    const char *s = v->text = json_string_value(json);
    switch (type) {
    /* An unset variable of a script must not choose a server, or mean the whole cluster. */
    case TYPE_NAME: return s != NULL && s[0] != '\0' && strlen(s) < FSM_NAME_SIZE;
    case TYPE_TEXT: return s != NULL && s[0] != '\0';
    case TYPE_NUMBER:
        v->number = (uint64_t)json_integer_value(json);
        return s != NULL ? text_to_u64(s, &v->number) : json_is_integer(json) && json_integer_value(json) >= 0;
    case TYPE_TIME:
        if (s == NULL || !schema_parse_duration(s, &v->number)) return false;
        v->number /= 1000;
        return v->number >= 1 && v->number <= TIME_MAX_S;
    case TYPE_FLAG:
        v->number = s != NULL ? text_equal(s, "true") : json_is_true(json);
        return s != NULL ? v->number != 0 || text_equal(s, "false") : json_is_boolean(json);
    case TYPE_LIMIT: return read_limit(json, v);
    }
    MUST_NOT_REACH();
}

static int refuse_value(enum param p, struct err *e)
{
    static const char *const expected[] = {[TYPE_NAME] = "a name of 1 to 63 characters",
                                           [TYPE_TEXT] = "a text that is not empty",
                                           [TYPE_NUMBER] = "a whole number",
                                           [TYPE_TIME] =
                                               "a time like \"90s\", \"30m\", \"1h\" or \"7d\", from 1s to 30d",
                                           [TYPE_FLAG] = "true or false",
                                           [TYPE_LIMIT] = ("a whole number within the bounds of /v1/limits/show, or "
                                                           "\"default\"")};
    return err_set(e, -EINVAL, "\"%s\" wants %s", params[p].name, expected[params[p].type]);
}

static int take_text(char *to, size_t size, enum param p, const char *text, struct err *e)
{
    return text_copy(to, size, text) ? 0
                                     : err_set(e, -EINVAL, "\"%s\" has at most %zu bytes", params[p].name, size - 1);
}

static int take_policy(struct client_request *r, const char *name, struct err *e)
{
    static const char *const names[] = {[POLICY_HOLD] = "hold", [POLICY_MERGE] = "merge", [POLICY_DISCARD] = "discard"};
    for (r->policy = POLICY_HOLD; r->policy < fsm_policy_count; r->policy++)
        if (text_equal(name, names[r->policy])) return 0;
    return err_set(e, -EINVAL, "\"policy\" wants hold, merge or discard");
}

static int take(struct route_order *order, enum param p, const struct value *v, struct err *e)
{
    struct client_request *r = &order->request;
    bool is_on = v->number != 0;
    switch (p) {
    case PARAM_CLUSTER: return take_text(r->cluster, sizeof r->cluster, p, v->text, e);
    case PARAM_SERVER:
    case PARAM_MEMBER:
    case PARAM_CHANNEL:
    case PARAM_TO: return take_text(r->server, sizeof r->server, p, v->text, e);
    case PARAM_BACKUP: return take_text(r->job.backup, sizeof r->job.backup, p, v->text, e);
    case PARAM_FROM: return take_text(r->job.peer, sizeof r->job.peer, p, v->text, e);
    case PARAM_NAME:
    case PARAM_ADDRESS:
    case PARAM_TABLE:
    case PARAM_TEXT: return take_text(r->text, sizeof r->text, p, v->text, e);
    case PARAM_REASON: return take_text(r->text, FSM_REASON_SIZE, p, v->text, e);
    case PARAM_POLICY: return take_policy(r, v->text, e);
    case PARAM_FILE:
        return r->op == CLIENT_CLUSTER_SET ? config_parse_cluster(&r->spec, v->text, e)
                                           : config_parse_channels(&r->channels, v->text, e);
    case PARAM_TOKEN:
    case PARAM_EPOCH:
    case PARAM_SINCE: r->number = v->number; break;
    case PARAM_FOLLOW: r->follow = is_on; break;
    case PARAM_WAIT: order->waits = is_on; break;
    case PARAM_FOR: r->for_s = (uint32_t)v->number; break;
    case PARAM_KILL_AFTER: order->kill_after_s = (uint32_t)v->number; break;
    case PARAM_DRY_RUN: r->dry_run = is_on; break;
    case PARAM_ACCEPT_LOSS: r->accept_loss = is_on; break;
    case PARAM_DISCARD:
        if (r->op == CLIENT_JOB) r->job.flags |= is_on ? JOB_DISCARDS : 0;
        else r->accept_loss = is_on;
        break;
    case PARAM_DUMP: r->job.flags |= is_on ? JOB_BY_DUMP : 0; break;
    case PARAM_REPAIR: r->repairs = is_on; break;
    case PARAM_IN_PLACE: r->in_place = is_on; break;
    case PARAM_GONE: r->leaving |= is_on ? FSM_LEAVE_GONE : 0; break;
    case PARAM_ANYWAY:
        if (r->op == CLIENT_SERVER_CHANGE) r->leaving |= is_on ? FSM_LEAVE_ANYWAY : 0;
        else r->anyway = is_on;
        break;
    case PARAM_UNTESTED: r->spec.untested_version = is_on; break;
    case PARAM_CLUSTERS: r->limits.values[LIMIT_CLUSTERS] = (uint32_t)v->number; break;
    case PARAM_SERVERS: r->limits.values[LIMIT_SERVERS] = (uint32_t)v->number; break;
    case PARAM_EVENTS: r->limits.values[LIMIT_EVENTS] = (uint32_t)v->number; break;
    case PARAM_PLANS: r->limits.values[LIMIT_PLANS] = (uint32_t)v->number; break;
    case PARAM_HOST:
    case PARAMS_N: break;
    }
    return 0;
}

/* After the parameters, because a file overwrites its whole struct. */
static void take_variant(const struct route *route, struct route_order *order)
{
    struct client_request *r = &order->request;
    if (r->op == CLIENT_SWITCHOVER || r->op == CLIENT_MAINTENANCE_ON) r->kill_after_s = order->kill_after_s;
    if (r->op == CLIENT_MAINTENANCE_ON && r->for_s == 0) r->for_s = MAINTENANCE_S;
    if (r->op == CLIENT_CLUSTER_SET) r->create = route->variant != 0;
    if (r->op == CLIENT_CHANNEL_SET) r->channels.create = route->variant != 0;
    if (r->op == CLIENT_MEMBER_SET) r->member.role = (enum fsm_member_role)route->variant;
    if (r->op == CLIENT_SERVER_CHANGE) r->act = (enum fsm_server_act)route->variant;
    if (r->op == CLIENT_SERVER_CHANGE && r->act == SERVER_ACT_LEAVE) r->leaving |= FSM_LEAVE_ASKED;
    if (r->op != CLIENT_JOB && r->op != CLIENT_SERVER_ADD) return;
    r->job.kind = (enum fsm_job_kind)route->variant;
    r->job.act = r->job.kind != fsm_job_kind_none ? JOB_ACT_BEGIN : JOB_ACT_END;
}

static bool has(uint64_t set, unsigned p)
{
    return (set >> p & 1) != 0;
}

/* A misspelt dry_run must not become a failover. */
static int check_names(const struct route *route, json_t *given, struct err *e)
{
    char names[256];
    struct text known = TEXT_ON(names);
    uint64_t all = route->needs | route->takes;
    const char *key;
    json_t *value;
    for (unsigned p = 0; p < PARAMS_N; p++)
        if (has(all, p)) text_addf(&known, "%s%s", known.len > 0 ? ", " : "", params[p].name);
    json_object_foreach(given, key, value)
    {
        unsigned p = 0;
        while (p < PARAMS_N && !text_equal(params[p].name, key)) p++;
        if (p < PARAMS_N && has(all, p)) continue;
        return err_set(e, -EINVAL, "`%s` has no parameter \"%.60s\"; it takes %s", route->words, key,
                       known.len > 0 ? names : "none");
    }
    return 0;
}

int route_check(const struct route *route, json_t *given, struct err *e)
{
    if (check_names(route, given, e) != 0) return -EINVAL;
    for (enum param p = 0; p < PARAMS_N; p++) {
        json_t *json = json_object_get(given, params[p].name);
        struct value v = {0};
        if (json == NULL && has(route->needs, p))
            return err_set(e, -EINVAL, "`%s` wants the parameter \"%s\"", route->words, params[p].name);
        if (json != NULL && !read_value(params[p].type, json, &v)) return refuse_value(p, e);
    }
    return 0;
}

bool route_flag(json_t *given, enum param p)
{
    struct value v = {0};
    return read_value(TYPE_FLAG, json_object_get(given, params[p].name), &v) && v.number != 0;
}

int route_read(const struct route *route, json_t *given, struct route_order *order, struct err *e)
{
    memset(order, 0, sizeof *order);
    order->request.op = route->op;
    order->request.follow = route->op == CLIENT_EVENTS;
    order->waits = true;
    if (route_check(route, given, e) != 0) return -EINVAL;
    for (enum param p = 0; p < PARAMS_N; p++) {
        json_t *json = json_object_get(given, params[p].name);
        struct value v = {0};
        if (json != NULL && read_value(params[p].type, json, &v) && take(order, p, &v, e) != 0) return -EINVAL;
    }
    take_variant(route, order);
    return 0;
}
