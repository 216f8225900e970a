/* Observation, part three: pings of the master between its probes. S6.
 *
 * Silence counts from the first request without an answer, and at a replica from the probe that shows the last thing
 * it received. With probes alone both come up to a probe period after the master has stopped. A ping costs little, so
 * it is sent more often; when an answer is late, the replicas are probed at once. No rule of the diagnosis changes: a
 * ping that is answered is no evidence, and one that is not counts as a probe that failed. */
#include "manager/observe_private.h"

enum {
    PINGS_N = 10, /* In one time-out. */
    LATE_MS = 15, /* Beyond twice the time of the last answer, and beyond the slowest of the recent ones. */
};

static int64_t period_ms(const struct observe_cluster *cl)
{
    return cl->timeout_ms / PINGS_N;
}

/* A busy server answers unevenly, and probes at each slow answer would add to the load. Each ping forgets 1 ms. */
static void note_slowest(struct observe_server *s)
{
    int64_t most_ms = period_ms(s->owner->clusters[s->cluster]);
    if (s->slowest_ms > 0) s->slowest_ms--;
    if (s->slowest_ms < s->took_ms) s->slowest_ms = s->took_ms;
    if (s->slowest_ms < s->ping_took_ms) s->slowest_ms = s->ping_took_ms;
    if (s->slowest_ms > most_ms) s->slowest_ms = most_ms;
}

static void answered(void *arg, const struct db_result *result)
{
    struct observe_server *s = arg;
    const struct ports *ports = s->owner->ports;
    s->is_pinged = false;
    if (result->status != DB_OK) {
        observe_probe_answered(s, result);
        return;
    }
    s->running = false;
    observe_end_rest(s->owner, s->cluster);
    s->pinged_at = ports->clock.now(ports->ctx);
    s->ping_took_ms = mono_since_ms(s->pinged_at, s->started_at);
    note_slowest(s);
    if (result->connected) s->due_at = s->pinged_at; /* It may have been restarted. */
    struct mono next = observe_due_at(s->owner, s->pinged_at, period_ms(s->owner->clusters[s->cluster]));
    ports->clock.wake_at(ports->ctx, mono_earlier(s->due_at, next));
}

/* Returns the time of the next ping. A slow server gets none: they would hold its probes up. */
static struct mono ping(struct observe_cluster *cl, struct observe_server *s, struct mono now)
{
    const struct ports *ports = s->owner->ports;
    struct mono last = mono_before(s->ended_at, s->pinged_at) ? s->pinged_at : s->ended_at;
    struct mono due_at = observe_due_at(s->owner, last, period_ms(cl));
    if (s->took_ms >= period_ms(cl) || !mono_before(due_at, s->due_at)) return MONO_NEVER;
    if (mono_before(now, due_at)) return due_at;
    char error[VIEW_ERROR_SIZE] = "";
    struct port_request request = {
        s->cluster, s->server, PORT_PROBE, "SELECT 1", view_deadline_ms(cl->timeout_ms), answered, s, error};
    s->started_at = s->pinged_at = now;
    s->running = s->is_pinged = ports->servers.query(ports->ctx, &request) == 0;
    if (!s->running) observe_end_rest(s->owner, s->cluster);
    return MONO_NEVER;
}

/* Once for each request to the master. Returns when its answer will be late. */
static struct mono await_answer(struct observe_cluster *cl, const struct observe_server *s, struct mono now)
{
    int64_t twice_ms = 2 * (s->is_pinged ? s->ping_took_ms : s->took_ms);
    struct mono late_at = mono_add_ms(s->started_at, (twice_ms > s->slowest_ms ? twice_ms : s->slowest_ms) + LATE_MS);
    if (mono_before(s->started_at, cl->late_at)) return MONO_NEVER;
    if (mono_before(now, late_at)) return late_at;
    cl->late_at = now;
    for (uint8_t i = 0; i < cl->servers_n; i++)
        if (i != cl->master && fsm_set_has(cl->members, i)) cl->servers[i].due_at = now;
    return now;
}

struct mono observe_ping(struct observe_cluster *cl, struct mono now)
{
    if (cl->master >= cl->servers_n || cl->flavour == FLAVOUR_NDB) return MONO_NEVER;
    if (cl->view.managers[cl->view.self].servers[cl->master].outcome != VIEW_OK) return MONO_NEVER;
    struct observe_server *s = &cl->servers[cl->master];
    struct mono next = s->running ? MONO_NEVER : ping(cl, s, now);
    return s->running ? await_answer(cl, s, now) : next;
}
