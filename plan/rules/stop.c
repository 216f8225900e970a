/* Stops the old master from outside: stop.h. PURE. */
#include "plan/rules/stop.h"

#include "fsm/fencing.h"
#include "lib/base/mark.h"
#include "plan/evidence.h"
#include "plan/rules/choose.h"

enum {
    FROZEN_MS = 300,  /* Of no answer before the first refusal: then the process was there, and did not run. */
    ENDING_MS = 500,  /* For a server that is stopped to end its sessions. */
    REPORT_MS = 1500, /* An agent reports every second. */
};

static const struct stop_layer *const layers[] = {&stop_by_lease, &stop_by_device};

static bool is_usable(const struct work *w, const struct stop_layer *layer)
{
    return fsm_fence_suffices(w->cluster, layer->fence) && layer->is_possible(w);
}

bool stop_is_possible(const struct work *w)
{
    for (size_t i = 0; i < ARRAY_LEN(layers); i++) {
        if (is_usable(w, layers[i])) return true;
    }
    return false;
}

void stop_step(struct work *w, struct stop *stop)
{
    struct text all = TEXT_ON(stop->said);
    stop->state = STOP_FAILED;
    for (size_t i = 0; i < ARRAY_LEN(layers) && !w->update->propose; i++) {
        char buffer[FSM_TEXT_SIZE];
        struct text said = TEXT_ON(buffer);
        if (!is_usable(w, layers[i])) continue;
        enum stop_state state = layers[i]->step(w, &said);
        if (state == STOP_CONFIRMED) {
            *stop = (struct stop){.state = state, .fence = layers[i]->fence};
            (void)TEXT_COPY(stop->said, buffer);
            return;
        }
        if (state == STOP_PENDING) stop->state = state;
        text_addf(&all, "%s%s", all.len > 0 ? "; " : "", buffer);
    }
}

/* True when the master was frozen, and refuses connections since a moment ago: a server that is stopped closes its port
 * first, and may answer the clients that are still connected. The receivers, which else are the last to lose it, had
 * lost it before. */
static bool may_have_sessions(const struct work *w)
{
    for (uint8_t m = 0; m < w->in->view->managers_n; m++) {
        const struct view_observation *o = &w->in->view->managers[m].servers[w->cluster->master];
        if (!evidence_heard(w->in->view, m) || o->outcome != VIEW_REFUSED) continue;
        int64_t refused_ms = o->refused_span_ms + o->age_ms;
        if (o->failing_ms - refused_ms < FROZEN_MS || refused_ms >= ENDING_MS) continue;
        MARK(stop_waits_for_sessions);
        return true;
    }
    return false;
}

bool stop_may_have_lease(const struct work *w)
{
    const struct host_view *host = w->in->hosts[w->cluster->master];
    const struct fsm_lease *lease = &w->cluster->lease;
    if (fsm_lease_phase(w->cluster) != fsm_lease_phase_none) return true;
    if (host != NULL) return host->report.lease_token != 0;
    /* The lease was dropped. But this leader has no report from the agent, so the ports may still be closed. */
    bool may_have = w->cluster->fence.lease_ms != 0 && lease->token != 0 && lease->epoch == w->cluster->epoch;
    if (may_have) MARK(stop_doubts_dropped_lease);
    return may_have;
}

bool stop_is_gone(const struct work *w)
{
    if (work_has_failure_before_opening(w)) return false;
    const struct host_view *host = w->in->hosts[w->cluster->master];
    /* A paused cluster counts too: the pause keeps plans from beginning, not from continuing. */
    if (choose_row(w, w->cluster->master, w->cluster->epoch) != DIAGNOSIS_GONE) return false;
    bool is_reported = host != NULL && host->age_ms < REPORT_MS;
    /* A server that shuts down refuses connections, and still serves those that it has. */
    bool must_have_ended = !fsm_fence_suffices(w->cluster, FENCE_F1_ACKS_REVOKED);
    if (must_have_ended && is_reported && host->report.is_running) {
        MARK(stop_awaits_shutdown);
        return false;
    }
    /* A cluster with a lease has agents, also while no lease is held, as after a maintenance. */
    if (must_have_ended && !is_reported && w->cluster->fence.lease_ms != 0 && !stop_may_have_lease(w)) {
        MARK(stop_awaits_agent);
        return false;
    }
    if (!stop_may_have_lease(w)) return !may_have_sessions(w);
    /* A host whose lease has run out refuses connections too, and a late renewal may open its ports again. */
    return is_reported && !host->report.is_running;
}

void stop_add_advice(const struct fsm_cluster *cluster, struct text *t)
{
    /* Its report that mysqld has ended would be the fence. */
    const char *first = cluster->fence.lease_ms != 0 ? "start its agent, or " : "";
    text_addf(t, "%s may still run, and by fence.suffice stopping semi-sync is not enough; neither a "
                 "lease nor a device can stop it: %sstop its host, then regent failover %s --accept-loss",
              cluster->servers[cluster->master].name, first, cluster->name);
}
