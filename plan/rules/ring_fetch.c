/* Candidates that read another cluster, as readers of that one: ring.h. PURE. R1, R2.
 *
 * The link by which a candidate fetches its own cluster's last writes brings those of the source too. So its failover
 * names the source until that link is dropped, and then has in its target what came. The next cut of a channel on the
 * master records the same, and replaces both. */
#include "fsm/kind.h"
#include "fsm/site.h"
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/evidence.h"
#include "plan/rules/ring.h"

bool ring_is_fetching(const struct work *w, uint8_t server)
{
    FOR_EACH_PLAN(w, p) {
        if (fsm_plan_is_fetching(p) && p->to == server) return true;
    }
    return false;
}

bool ring_executes_tail(const struct work *w, uint8_t server)
{
    const struct view_channel *link = view_find_link(facts_of(w, server), VIEW_TAIL_LINK);
    char executed[FSM_GTID_SIZE];
    if (link == NULL || !link->applier) return false;
    ring_executed(w->cluster, facts_of(w, server), executed);
    return !position_contains(w->cluster->flavour, executed, link->received);
}

/* The token of the last plan that has recorded all that the master has; 0: there is none. */
static uint64_t find_last_cut(const struct fsm_state *state, uint8_t cluster)
{
    const struct fsm_plan *plans = fsm_plans_of(state, cluster);
    uint64_t token = 0;
    for (const struct fsm_plan *p = plans; p < plans + FSM_PLANS_MAX; p++) {
        if (p->cluster != cluster || p->kind != PLAN_LINK) continue;
        if (p->link.channel[0] == '\0' || p->step == STEP_REVOKE) continue;
        if (!text_equal(p->verdict, FSM_CHANNEL_REMOVED) && p->token > token) token = p->token;
    }
    return token;
}

static bool may_have_more(const struct work *w, const struct fsm_cluster *to, const struct fsm_plan *failover,
                          const char *position)
{
    enum fsm_flavour flavour = w->cluster->flavour;
    char own[FSM_GTID_SIZE];
    if (text_equal(failover->link.source.cluster, w->cluster->name)) return true;
    if (!ring_part(w->in->state, ring_one(w->in->cluster), failover->target, own)) return false;
    /* A channel that shows it is the reader. Else each of two failovers would wait for the end of the other. */
    for (uint8_t i = 0; i < to->channels_n; i++) {
        if (position_contains(flavour, to->channels[i].received, own)) return false;
    }
    return !position_contains(flavour, position, own);
}

/* True when the master that this failover was to replace works again. No plan need have cut a channel since. */
static bool has_master_continued(const struct work *w, const struct fsm_plan *failover)
{
    const struct fsm_cluster *c = &w->in->state->clusters[failover->cluster];
    const struct view_facts *master = ring_master(w, failover->cluster);
    if (failover->epoch <= c->epoch) return false; /* Its candidate is the master. */
    if (fsm_plan_holds_reigns(fsm_plan_running(w->in->state, failover->cluster))) return false; /* It is replaced. */
    if (master == NULL || !evidence_is_serving(c, master)) return false;
    for (const struct fsm_reign *r = c->reigns; r < c->reigns + c->reigns_n; r++) {
        if (r->epoch > c->epoch && r->opened) return false; /* A8: a candidate may be open. */
    }
    MARK(fetch_is_outlived_by_master);
    return true;
}

const struct fsm_plan *ring_find_fetch(const struct work *w, uint8_t reader, const char *position)
{
    const struct fsm_cluster *to = &w->in->state->clusters[reader];
    const struct fsm_plan *plans = fsm_plans_of(w->in->state, reader), *newest = NULL;
    if (to->channels_n == 0) return NULL; /* It follows no other cluster. */
    if (fsm_site_is_same_set(to, w->cluster)) return NULL; /* G5: no failover waits for a standby. */
    uint64_t cut = find_last_cut(w->in->state, reader);
    for (const struct fsm_plan *p = plans; p < plans + FSM_PLANS_MAX; p++) {
        if (p->cluster != reader || p->kind != PLAN_FAILOVER || p->token <= cut) continue;
        if (p->epoch < to->epoch) continue; /* A later master counts instead of its candidate. */
        if (!may_have_more(w, to, p, position)) continue;
        if (has_master_continued(w, p)) continue; /* So does that one. */
        if (newest == NULL || p->token > newest->token) newest = p;
    }
    return newest;
}
