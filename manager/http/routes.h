/* The commands that the API offers: their paths, and their parameters as JSON. */
#ifndef REGENT_MANAGER_HTTP_ROUTES_H
#define REGENT_MANAGER_HTTP_ROUTES_H

#include <jansson.h>

#include "lib/base/text.h"
#include "manager/ops/commands.h"

/* What a client asks for. */
struct route_order {
    struct client_request request;
    bool waits;
};

/* The command of a path, or NULL. */
const struct command *route_find(const char *path);
/* Appends its path. */
void route_add_path(const struct command *route, struct text *t);

static inline bool route_is_post(const struct command *route)
{
    return route->role != USER_VIEWER && !route->is_get;
}

static inline bool route_has(const struct command *route, enum param p)
{
    return params[p].key != NULL && command_has(route, p);
}

/* Fills '*order' from an object of parameters. Those of a query are strings, whatever their type. -EINVAL: 'e' names
 * the parameter that is unknown, missing or wrong. */
int route_read(const struct command *route, json_t *given, struct route_order *order, struct err *e) MUST_CHECK;

#endif
