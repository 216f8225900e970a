/* One command that came by the API, from its request to its result. It does what `regent` does for that command: waits
 * while a repair or a hook is in the way, follows a plan or a job, switches a master over for its maintenance.
 *
 * A call runs to its end even if its client has left. */
#ifndef REGENT_MANAGER_HTTP_CALL_H
#define REGENT_MANAGER_HTTP_CALL_H

#include <http_parser.h>

#include "manager/ops/ask.h"
#include "manager/http/routes.h"

enum call_stage {
    STAGE_REQUEST,
    STAGE_PLAN,        /* Its plan runs. */
    STAGE_PREPARATION, /* Its server gives up its duties. */
    STAGE_SWITCHOVER,  /* Of a master that goes into maintenance. */
    STAGE_WITHDRAWAL,  /* That has failed: the maintenance is ended. */
    STAGE_INSPECTION,  /* Of a server that is to stop: its agent, and its maintenance. */
    STAGE_MAINTENANCE, /* That is asked for. */
    STAGE_JOB,         /* An agent works. */
    STAGE_RETURN,      /* Of a server that was started: the maintenance of its stop is ended. */
    STAGE_DECLARATION, /* Of a server that is added; its rebuild is the request. */
    STAGE_DONE,
};

struct call {
    const struct command *route;
    struct route_order order;
    struct ask ask;
    enum call_stage stage;
    struct mono stage_at;
    struct mono retrying_since;
    bool has_switched, has_declared;
    json_t *result;  /* Of the last change. */
    json_t *warning; /* Of any of its changes. */
    /* With STAGE_DONE. */
    enum http_status status;
    json_t *body;
};

/* Begins a call in which 'route', 'order', ask.call.serve and ask.forward are filled. 'client' identifies a change. */
void call_begin(struct call *call, uint64_t client);
/* Once a round. Returns when it wants the next one; MONO_NEVER: it waits for an answer, or is done. */
struct mono call_run(struct call *call);
/* Releases what it holds. ask.is_running must be false. */
void call_fini(struct call *call);

#endif
