/* Which ended plans stay when a new one needs a slot. PURE.
 *
 * The planner concludes from ended plans, also from their absence. So about half of the ring is kept beyond its turn:
 * the proofs of failovers first, then the youngest plans that no later one repeats. The rest turns, since the pauses
 * between tries are counted by the youngest plans. */
#include <string.h>

#include "fsm/channel.h"
#include "fsm/internal.h"
#include "fsm/kind.h"
#include "fsm/salvage.h"
#include "fsm/site_move.h"
#include "fsm/version.h"

enum {
    KEPT_MAX = FSM_PLANS_MAX / 2,
    HISTORY_MIN = 16,  /* Proofs gather over the years, and must not take all the room. */
    FIRST_TRIES_N = 4, /* A candidate's first try of an outage has the last target without its test writes. */
};

enum worth { WORTH_NOTHING, WORTH_HISTORY, WORTH_PROOF, WORTH_NEEDED };

/* A replaced master can rejoin only by the findings of its failover, however many plans have run since. One that was
 * not replaced may need the target of a failed fetch to continue. */
static bool is_still_needed(const struct fsm_state *state, const struct fsm_plan *plan)
{
    if (state->version < 2 || !fsm_plan_moves_master(plan)) return false;
    if (plan->state != PLAN_STATE_FINISHED) return plan == fsm_plan_failed_fetch(state, plan->cluster, plan->to);
    return plan->from != FSM_SERVER_NONE && fsm_server_is_replaced(&state->clusters[plan->cluster].servers[plan->from]);
}

/* R2: only a failed failover shows that its candidate may read another cluster, or has got writes of it. A later master
 * counts instead, and so does a later try that says the same of the same candidate. */
static bool is_last_fetch(const struct fsm_state *state, const struct fsm_plan *plan)
{
    const struct fsm_plan *plans = fsm_plans_of(state, plan->cluster);
    const struct fsm_cluster *cluster = &state->clusters[plan->cluster];

    if (state->version < FSM_VERSION_RING_NOTES || cluster->channels_n == 0) return false;
    if (plan->kind != PLAN_FAILOVER || plan->step != STEP_PROMOTE || plan->epoch <= cluster->epoch) return false;
    for (const struct fsm_plan *p = plans; p < plans + FSM_PLANS_MAX; p++) {
        if (p->token <= plan->token || p->cluster != plan->cluster || p->kind != PLAN_FAILOVER) continue;
        if (p->state == PLAN_STATE_RUNNING || p->step != STEP_PROMOTE || p->to != plan->to) continue;
        if (text_equal(p->link.source.cluster, plan->link.source.cluster)) return false;
    }
    return true;
}

/* True when another server may have written because of it, so that the history of the cluster may branch there. */
static bool may_have_moved_writes(const struct fsm_plan *p)
{
    if (!fsm_plan_is_promotion(p) && !fsm_plan_moves_site(p)) return false;
    return p->step == STEP_ESTABLISH || p->step == STEP_OPEN || p->step == STEP_REPOINT || p->step == STEP_DONE;
}

/* True when both had the same aim and the same end. */
static bool are_alike(const struct fsm_plan *a, const struct fsm_plan *b)
{
    if (a->cluster != b->cluster || a->kind != b->kind || a->state != b->state || a->step != b->step) return false;
    if (a->from != b->from || a->to != b->to || fsm_plan_ackers(a) != fsm_plan_ackers(b)) return false;
    if (a->link.source.server_id != b->link.source.server_id) return false;
    return text_equal(a->link.channel, b->link.channel) && text_equal(a->verdict, b->verdict);
}

static bool is_repeated(const struct fsm_state *state, const struct fsm_plan *plan)
{
    const struct fsm_plan *plans = fsm_plans_of(state, plan->cluster);
    uint64_t epoch = state->clusters[plan->cluster].epoch;
    unsigned earlier_n = 0, later_n = 0;

    for (const struct fsm_plan *p = plans; p < plans + FSM_PLANS_MAX; p++) {
        if (p->token == 0 || !are_alike(p, plan)) continue;
        earlier_n += p->token < plan->token && (p->epoch > epoch) == (plan->epoch > epoch);
        later_n += p->token > plan->token;
    }
    if (!may_have_moved_writes(plan)) return later_n > 0;
    if (plan->kind != PLAN_FAILOVER || (plan->step != STEP_ESTABLISH && plan->step != STEP_OPEN)) return false;
    return later_n > 0 && earlier_n >= FIRST_TRIES_N;
}

/* It shows what a reader has missed of the failovers of its source. */
static bool is_last_link(const struct fsm_state *state, const struct fsm_plan *plan)
{
    const struct fsm_plan *plans = fsm_plans_of(state, plan->cluster);

    if (plan->kind != PLAN_LINK || plan->link.channel[0] == '\0') return false;
    for (const struct fsm_plan *p = plans; p < plans + FSM_PLANS_MAX; p++) {
        if (p->token <= plan->token || p->cluster != plan->cluster || p->kind != PLAN_LINK) continue;
        if (text_equal(p->link.channel, plan->link.channel)) return false;
    }
    return true;
}

/* A server that is away may have a tail that only a failover shows, or writes that only a later move explains. */
static bool is_move_since_failover(const struct fsm_state *state, const struct fsm_plan *plan)
{
    const struct fsm_plan *plans = fsm_plans_of(state, plan->cluster);

    if (!may_have_moved_writes(plan)) return false;
    for (const struct fsm_plan *p = plans; p < plans + FSM_PLANS_MAX; p++) {
        if (p->token > plan->token || p->cluster != plan->cluster || !may_have_moved_writes(p)) continue;
        if (!fsm_plan_switches_over(p) || is_still_needed(state, p)) return true;
    }
    return false;
}

static enum worth find_worth(const struct fsm_state *state, const struct fsm_plan *plan)
{
    if (plan->token == 0) return WORTH_NOTHING;
    if (plan->state == PLAN_STATE_RUNNING || is_still_needed(state, plan)) return WORTH_NEEDED;
    if (is_last_fetch(state, plan)) return WORTH_NEEDED;
    if (state->version < FSM_VERSION_KEPT_PLANS || is_repeated(state, plan)) return WORTH_NOTHING;
    return is_move_since_failover(state, plan) || is_last_link(state, plan) ? WORTH_PROOF : WORTH_HISTORY;
}

void fsm_find_kept_plans(const struct fsm_state *state, unsigned block, bool is_kept[FSM_PLANS_MAX])
{
    const struct fsm_plan *plans = &state->plans[block * FSM_PLANS_MAX];
    enum worth worth[FSM_PLANS_MAX];
    unsigned needed_n = 0;

    for (unsigned i = 0; i < FSM_PLANS_MAX; i++) {
        worth[i] = find_worth(state, &plans[i]);
        needed_n += worth[i] == WORTH_NEEDED;
    }
    for (unsigned i = 0; i < FSM_PLANS_MAX; i++) {
        unsigned worthier_n = 0, younger_n = 0;

        is_kept[i] = worth[i] == WORTH_NEEDED;
        if (worth[i] == WORTH_NOTHING || is_kept[i] || needed_n >= KEPT_MAX) continue;
        for (unsigned k = 0; k < FSM_PLANS_MAX; k++) {
            worthier_n += worth[k] > worth[i];
            younger_n += worth[k] == worth[i] && plans[k].token > plans[i].token;
        }
        is_kept[i] = worthier_n + younger_n < KEPT_MAX || (worth[i] == WORTH_HISTORY && younger_n < HISTORY_MIN);
    }
}

/* There always is a slot: each cluster runs at most one plan. */
struct fsm_plan *fsm_take_plan_slot(struct fsm_state *state, uint8_t cluster)
{
    uint32_t *next = &state->plans_next[cluster / FSM_BLOCK_PLACES];
    struct fsm_plan *plans = &state->plans[fsm_plans_begin(cluster)];
    bool is_kept[FSM_PLANS_MAX] = {0};

    if (plans[*next].token != 0) fsm_find_kept_plans(state, cluster / FSM_BLOCK_PLACES, is_kept);
    for (size_t i = 0; i < 2 * FSM_PLANS_MAX; i++) {
        struct fsm_plan *plan = &plans[*next];

        *next = (*next + 1) % FSM_PLANS_MAX;
        if (plan->state == PLAN_STATE_RUNNING) continue;
        if (i >= FSM_PLANS_MAX || !is_kept[plan - plans]) {
            if (plan->token != 0) memset(plan, 0, sizeof(*plan));
            return plan;
        }
        plan->was_kept = state->version >= FSM_VERSION_KEPT_PLANS;
    }
    MUST_NOT_REACH();
}
