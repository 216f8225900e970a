/* One command that came by the API: runs its procedure, as `regent` does, and makes the HTTP answer of its end.
 *
 * A call runs to its end even if its client has left. */
#ifndef REGENT_MANAGER_HTTP_CALL_H
#define REGENT_MANAGER_HTTP_CALL_H

#include <http_parser.h>

#include "manager/http/routes.h"
#include "manager/ops/ask.h"
#include "manager/ops/procedure/procedure.h"

struct call {
    const struct command *route;
    struct route_order order;
    struct ask ask;
    struct procedure procedure;
    enum http_status status;
    json_t *body; /* NULL until it is done. */
};

/* Begins a call in which 'route', 'order', ask.call.serve and ask.forward are filled. 'client' identifies a change. */
void call_begin(struct call *call, uint64_t client);
/* Once a round. Returns when it wants the next one; MONO_NEVER: it waits for an answer, or is done. */
struct mono call_run(struct call *call);
/* Releases what it holds. ask.is_running must be false. */
void call_fini(struct call *call);

#endif
