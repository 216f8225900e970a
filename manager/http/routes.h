/* The commands of `regent` that the API offers, and how their parameters become a request.
 *
 * `regent --openapi` prints this table, with the texts of the command line. */
#ifndef REGENT_MANAGER_HTTP_ROUTES_H
#define REGENT_MANAGER_HTTP_ROUTES_H

#include <jansson.h>

#include "config/http.h"
#include "lib/base/text.h"
#include "proto/client.h"

enum param_type { TYPE_NAME, TYPE_TEXT, TYPE_NUMBER, TYPE_TIME, TYPE_FLAG, TYPE_LIMIT };

/* X(id, name, type, description; NULL: that of the option of this name) */
#define PARAMS(X)                                                                                                     \
    X(CLUSTER, "cluster", NAME, "the name of the cluster")                                                            \
    X(SERVER, "server", NAME, "the name of the server")                                                               \
    X(MEMBER, "member", NAME, "the name of the manager")                                                              \
    X(CHANNEL, "channel", NAME, "the name of the channel")                                                            \
    X(BACKUP, "backup", NAME, "the name of the backup")                                                               \
    X(NAME, "name", NAME, "the new name")                                                                             \
    X(ADDRESS, "address", TEXT, "HOST:PORT")                                                                          \
    X(HOST, "host", TEXT, "NAME=ADDRESS of the new host, or its name in DNS")                                         \
    X(TOKEN, "token", NUMBER, "the number of the plan")                                                               \
    X(TEXT, "text", TEXT, "the note")                                                                                 \
    X(FILE, "file", TEXT, "the content of the file")                                                                  \
    X(TABLE, "table", TEXT, NULL)                                                                                     \
    X(EPOCH, "epoch", NUMBER, "refuse unless the cluster still has this epoch, which the dry run has named")          \
    X(SINCE, "since", NUMBER, "begin with the events of this index")                                                  \
    X(FOLLOW, "follow", FLAG, "true (the default): a stream of server-sent events; false: one page of events")        \
    X(WAIT, "wait", FLAG, "false: answer with 202 once the change has begun")                                         \
    X(TO, "to", NAME, NULL)                                                                                           \
    X(FROM, "from", NAME, NULL)                                                                                       \
    X(REASON, "reason", TEXT, NULL)                                                                                   \
    X(POLICY, "policy", NAME, NULL)                                                                                   \
    X(FOR, "for", TIME, NULL)                                                                                         \
    X(KILL_AFTER, "kill_after", TIME, NULL)                                                                           \
    X(DRY_RUN, "dry_run", FLAG, NULL)                                                                                 \
    X(ACCEPT_LOSS, "accept_loss", FLAG, NULL)                                                                         \
    X(DISCARD, "discard", FLAG, NULL)                                                                                 \
    X(REPAIR, "repair", FLAG, NULL)                                                                                   \
    X(DUMP, "dump", FLAG, NULL)                                                                                       \
    X(IN_PLACE, "in_place", FLAG, NULL)                                                                               \
    X(GONE, "gone", FLAG, NULL)                                                                                       \
    X(ANYWAY, "anyway", FLAG, NULL)                                                                                   \
    X(UNTESTED, "untested_version", FLAG, NULL)                                                                       \
    X(CLUSTERS, "clusters", LIMIT, "the most clusters of the group")                                                  \
    X(SERVERS, "servers", LIMIT, "the most servers of each cluster")                                                  \
    X(EVENTS, "events", LIMIT, "how many events are kept")                                                            \
    X(PLANS, "plans", LIMIT, "how many plans are kept for each 64 clusters")

enum param {
#define X(id, name, type, text) PARAM_##id,
    PARAMS(X)
#undef X
    PARAMS_N
};

struct param_text {
    const char *name;
    enum param_type type;
    const char *text;
};

/* What happens between the leader's answer and that of the API. */
enum route_end {
    END_AT_ONCE,
    END_ACCEPTED, /* The managers continue, so the status is 202. */
    END_OF_PLAN,
    END_OF_JOB,
    END_OF_PREPARATION, /* Until the server, or the cluster, is in maintenance. */
};

/* The commands that a manager answers by itself. They become no request, and have no 'op'. */
enum route_own { OWN_CONFIGURE, OWN_HOST_ADD, OWN_HOST_PROGRESS, OWN_ROUTES_N };

struct route {
    const char *words; /* Of the command. The path is /v1/ and these, with a slash between them. */
    enum config_role role; /* Viewers GET; what needs more is a POST, but for `host progress`. */
    enum client_op op;
    uint64_t needs, takes; /* Bits of enum param: required, and optional. */
    enum route_end end;
    int variant; /* By 'op': the act on a server, the kind of job, the role of a member, or 'create'. */
};

extern const struct param_text params[PARAMS_N];
extern const struct route routes[];
extern const unsigned routes_n;
extern const struct route own_routes[OWN_ROUTES_N];

/* What a client asks for. */
struct route_order {
    struct client_request request;
    bool waits;
    uint32_t kill_after_s; /* For the switchover of a master that goes into maintenance. */
};

/* The route of a path, or NULL. */
const struct route *route_find(const char *path);
/* The same among own_routes. */
const struct route *route_find_own(const char *path);
/* Appends its path. */
void route_add_path(const struct route *route, struct text *t);

static inline bool route_is_post(const struct route *route)
{
    return route->role != USER_VIEWER && route != &own_routes[OWN_HOST_PROGRESS];
}

/* Only checks the names and types of the parameters; fails as route_read(). */
int route_check(const struct route *route, json_t *given, struct err *e) MUST_CHECK;
/* Of parameters that were checked. False when it is not given. */
bool route_flag(json_t *given, enum param p);
/* Fills '*order' from an object of parameters. Those of a query are strings, whatever their type. -EINVAL: 'e' names
 * the parameter that is unknown, missing or wrong. */
int route_read(const struct route *route, json_t *given, struct route_order *order, struct err *e) MUST_CHECK;

#endif
