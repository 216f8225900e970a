/* Observation, part four: the second connection to a far master that has ended its session. S6.
 *
 * The verdict "gone" needs two refusals. A probe waits for the one before it, which between regions costs a round trip;
 * so the second connection is begun beside the first, DIAGNOSE_REFUSED_MS later. No rule of the diagnosis changes: it
 * counts only when it is refused, and the probe before it was refused too. */
#include "manager/observe_private.h"

#include "plan/diagnose.h"

enum {
    APART_MS = DIAGNOSE_REFUSED_MS + 2, /* The answers must be that far apart, and jitter may bring them closer. */
    FAR_MS = APART_MS + 10,             /* A nearer manager gains nothing by it. */
};

static void answered(void *arg, const struct db_result *result)
{
    struct observe_server *s = arg;
    const struct ports *ports = s->owner->ports;
    s->is_knocking = false;
    observe_end_rest(s->owner, s->cluster);
    if (result->status == DB_CANCELED) return;
    bool is_second = mono_is_set(s->refused_first) && mono_before(s->knocked_at, s->refused_first);
    if (result->status != DB_REFUSED) ports->servers.drop(ports->ctx, s->cluster, s->server, PORT_KNOCK);
    else if (is_second) observe_note_refused(s);
}

struct mono observe_knock(struct observe_cluster *cl, struct mono now)
{
    if (cl->master >= cl->servers_n) return MONO_NEVER;
    struct observe_server *s = &cl->servers[cl->master];
    bool is_reconnecting = s->running && mono_is_set(s->hung_up_at) && mono_before(s->knocked_at, s->hung_up_at);
    if (!is_reconnecting || s->is_knocking || s->took_ms < FAR_MS) return MONO_NEVER;
    struct mono due_at = mono_add_ms(s->started_at, APART_MS);
    if (mono_before(now, due_at)) return due_at;
    const struct ports *ports = s->owner->ports;
    char error[VIEW_ERROR_SIZE] = "";
    struct port_request request = {
        s->cluster, s->server, PORT_KNOCK, "SELECT 1", view_deadline_ms(cl->timeout_ms), answered, s, error};
    s->knocked_at = now;
    s->is_knocking = ports->servers.query(ports->ctx, &request) == 0;
    return MONO_NEVER;
}
