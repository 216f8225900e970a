/* Stops the old master by letting its lease run out: a layer of stop.h. PURE. F3.
 *
 * A renewal counts from before its request was sent. No leader grants one after the commit of the end, and the agents
 * together confirm none once one of them has stored that end. So the lease is over when its length has passed since
 * this leader knows both. */
#include "fsm/fencing.h"
#include "lib/base/mutant.h"
#include "plan/rules/choose.h"
#include "plan/rules/stop.h"

enum {
    DRIFT_SHARE = 50, /* The clocks of two hosts may differ by 2 % in speed. */
    CUT_MS = 100,     /* The tick of the kernel's timer, and packets under way. */
    REFUSAL_MS = 5000,
};

static int64_t wait_ms(const struct fsm_lease *lease)
{
    return (int64_t)lease->length_ms + lease->length_ms / DRIFT_SHARE + CUT_MS;
}

/* A host that refuses connections is not paused. */
static bool is_possible(const struct work *w)
{
    const struct fsm_cluster *c = w->cluster;
    if (fsm_lease_phase(c) != LEASE_HELD && fsm_lease_phase(c) != LEASE_ENDED) return false;
    return c->fence.assumes_no_pause || choose_row(w, c->master, c->epoch) == DIAGNOSIS_GONE;
}

/* The confirmer that has refused for longest, as this leader knows it. */
static uint8_t find_refuser(const struct work *w)
{
    uint8_t first = FSM_SERVER_NONE;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct host_view *host = w->in->hosts[i];
        if (w->cluster->lease.ports[i] == 0 || host == NULL) continue;
        if (host->report.lease_ended < w->cluster->lease.token) continue;
        if (first == FSM_SERVER_NONE || host->ended_ms > w->in->hosts[first]->ended_ms) first = i;
    }
    return first;
}

/* No confirmer has stored the end. One that reports says why. */
static void say_unrefused(const struct work *w, struct text *said)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct host_view *host = w->in->hosts[i];
        if (w->cluster->lease.ports[i] == 0 || host == NULL) continue;
        if (!host->is_connected || host->report.lease_problem[0] == '\0') continue;
        text_addf(said, "its lease continues until the agent of %s can store its end: %s", work_name(w, i),
                  host->report.lease_problem);
        return;
    }
    text_add(said, "its lease continues while the agents of ");
    work_names(said, w->cluster, fsm_lease_confirmers(&w->cluster->lease));
    text_add(said, " confirm it: one of them must reach the leader");
}

static enum stop_state end_lease(struct work *w, struct text *said)
{
    struct fsm_cmd_lease *c = &work_propose(w, CMD_LEASE)->u.lease;
    (void)TEXT_COPY(c->cluster, w->cluster->name);
    c->act = LEASE_ACT_END;
    c->epoch = w->cluster->epoch;
    c->token = w->cluster->lease.token;
    text_add(said, "its lease is ended");
    return STOP_PENDING;
}

static enum stop_state step(struct work *w, struct text *said)
{
    const struct fsm_lease *lease = &w->cluster->lease;
    if (lease->phase == LEASE_HELD) return end_lease(w, said);
    int64_t over_ms = w->in->lease_ms;
    uint8_t refuser = find_refuser(w);
    if (fsm_lease_confirmers(lease) != 0 && refuser == FSM_SERVER_NONE && !MUTANT(lease_unrefused)) {
        say_unrefused(w, said);
        return over_ms < REFUSAL_MS ? STOP_PENDING : STOP_FAILED;
    }
    if (refuser != FSM_SERVER_NONE && w->in->hosts[refuser]->ended_ms < over_ms) {
        over_ms = w->in->hosts[refuser]->ended_ms;
    }
    if (over_ms < wait_ms(lease)) {
        text_addf(said, "its lease runs out in %lld ms", (long long)(wait_ms(lease) - over_ms));
        return STOP_PENDING;
    }
    text_addf(said, "its lease of %u ms was not renewed for %lld ms", lease->length_ms, (long long)over_ms);
    if (refuser != FSM_SERVER_NONE) text_addf(said, "; the agent of %s refuses it", work_name(w, refuser));
    if (w->cluster->fence.assumes_no_pause) text_add(said, "; assumed: its host was not paused");
    return STOP_CONFIRMED;
}

const struct stop_layer stop_by_lease = {FENCE_F3_LEASE, is_possible, step};
