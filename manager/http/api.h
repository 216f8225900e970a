/* The ports of a manager for other programs: the HTTP API, the dashboard, metrics, and checks (docs/reference/api.md).
 *
 * api.c has the ports and their clients, dispatch.c answers a request. Failure modes: too many clients (the one
 * that was idle for longest is closed); a changed file of users or certificates is wrong (logged; the old one stays).
 * Loop thread only. */
#ifndef REGENT_MANAGER_HTTP_API_H
#define REGENT_MANAGER_HTTP_API_H

#include <stdio.h>

#include "config/config.h"
#include "manager/http/checks.h"
#include "manager/ops/serve.h"

struct api;

struct api_hooks {
    struct serve_hooks serve;
    /* Each gets serve.arg. */
    void (*checks_world)(void *arg, struct checks_world *world);
    void (*write_metrics)(void *arg, FILE *out);
};

/* Reads the files that config->http names, as a start would. */
int api_check(const struct config *config, struct err *e) MUST_CHECK;

/* Borrows 'config', 'consensus' and 'net', by which it reaches the leader. NULL when memory is out. */
struct api *api_new(const struct config *config, struct consensus *consensus, struct conn_net *net,
                    const struct api_hooks *hooks);
/* Opens the ports that are configured. */
int api_open(struct api *api, struct err *e) MUST_CHECK;
/* Once a round. Returns when it wants the next one, or MONO_NEVER. */
struct mono api_run(struct api *api);
/* Why the file of users cannot be read; "": it can. Borrowed. */
const char *api_users_error(const struct api *api);
/* Closes all ports and connections. */
void api_stop(struct api *api);
/* After the loop has closed them, and the consensus has ended all proposals. */
void api_free(struct api *api);

#endif
