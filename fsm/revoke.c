/* The end of REVOKE: checks that every listed reign is fenced, and the choice of the candidate. PURE.
 *
 * This check makes a failover safe, or refuses it. A3, A4, A8, F1, F2: docs/internals/design.md. */
#include "fsm/site.h"
#include "lib/base/mutant.h"
#include "fsm/fencing.h"
#include "fsm/kinds/kind_parts.h"

static fsm_set found_set(const struct fsm_cmd_plan_step *c)
{
    fsm_set found = 0;

    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) {
        if (c->found[i].set) found |= FSM_BIT(i);
    }
    return found;
}

bool fsm_revoke_is_proven(const struct fsm_step_context *s, const struct fsm_reign *reign)
{
    fsm_set found = found_set(s->c) & fsm_reign_intact(reign, s->c->started_s);
    unsigned ackers = fsm_set_count(reign->ackers);

    if (fsm_site_stays_closed(s->cluster)) return true; /* G2: it has acknowledged nothing to a client. */
    /* An earlier candidate that is chosen again: it has the writes of its own reign, and is to be opened. */
    if (reign->master == s->c->to) return true;
    if (fsm_reign_needs_no_fence(s->a->state, s->cluster, reign)) return true;
    if (s->c->fence == FENCE_F2_CLOSED && reign->master == s->plan->from) {
        /* Closed, so it acknowledges no more (F2). Its acknowledged writes must be accounted for (A4), by itself or by
         * its ackers. For a reign that was not lossless nothing can do that (A7: the event reports the possible
         * loss). */
        if (!reign->lossless || s->c->found[reign->master].set) return true;
        if (!fsm_fences_by_acks(s->cluster, reign->master)) return false;
        return reign->k <= ackers && fsm_set_count(found) >= ackers - reign->k + 1;
    }
    /* Stopped from outside (F3, F4). In a lossless reign its ackers must still prove what was acknowledged. */
    if (fsm_fence_stops(s->c->fence) && reign->master == s->plan->from && !reign->lossless) {
        return s->cluster->durability == DURABILITY_ASYNC || s->cluster->allow_unfenced;
    }
    /* A server that lost its received position proves nothing. But a reign that was never open has acknowledged
     * nothing: it is enough that its ackers are stopped. */
    fsm_set revoked = reign->opened ? s->c->revoked & found_set(s->c) : s->c->revoked;
    return fsm_reign_is_revoked(s->cluster, reign, revoked, s->c->started_s);
}

/* True when the reign is unprotected and the cluster file allows a failover without a fence: its master may still
 * answer its clients. */
static bool is_given_up(const struct fsm_step_context *s, const struct fsm_reign *reign)
{
    return s->c->fence == FENCE_UNFENCED && s->cluster->allow_unfenced && reign->master == s->plan->from &&
           !reign->lossless && s->cluster->durability != DURABILITY_LOSSLESS;
}

static enum fsm_code check_fences(const struct fsm_step_context *s)
{
    fsm_set missing;

    if (fsm_site_stays_closed(s->cluster)) return FSM_OK;
    if (s->c->fence == FENCE_NOT_NEEDED) return FSM_REFUSE(s->a, FSM_UNSAFE, "only a standby site needs no fence");
    if (s->plan->accept_loss && s->plan->by_operator) return FSM_OK;
    if (s->c->fence == fsm_fence_none && !MUTANT(open_unfenced)) {
        return FSM_REFUSE(s->a, FSM_UNSAFE, "no fence layer is confirmed");
    }
    if (!fsm_fence_suffices(s->cluster, s->c->fence)) {
        return FSM_REFUSE(s->a, FSM_UNSAFE, "the fence %s does not suffice in %s", fsm_fence_name(s->c->fence),
                          s->cluster->name);
    }
    if (s->c->fence == FENCE_F3_LEASE && fsm_lease_phase(s->cluster) != LEASE_ENDED) {
        return FSM_REFUSE(s->a, FSM_UNSAFE, "the lease of the master is not ended");
    }
    if (s->c->fence == FENCE_F4_DEVICE && s->cluster->servers[s->plan->from].device[0] == '\0') {
        return FSM_REFUSE(s->a, FSM_UNSAFE, "%s has no device", fsm_server_name(s->cluster, s->plan->from));
    }
    for (uint8_t i = 0; i < s->cluster->reigns_n; i++) {
        const struct fsm_reign *reign = &s->cluster->reigns[i];

        if (reign->loss_accepted || fsm_revoke_is_proven(s, reign) || is_given_up(s, reign)) continue;
        if (MUTANT(open_unfenced)) continue;
        missing = reign->ackers & ~(s->c->revoked & found_set(s->c));
        if (missing == 0 && reign->lossless) missing = reign->ackers & ~fsm_reign_intact(reign, s->c->started_s);
        return FSM_REFUSE(s->a, FSM_UNSAFE,
                          "epoch %llu of %s may still acknowledge%s: Regent must reach %s, or %s, to fence it",
                          (unsigned long long)reign->epoch, fsm_server_name(s->cluster, reign->master),
                          reign->lossless ? "" : " (it was not lossless)", FSM_NAMES(s->a, s->cluster, missing),
                          fsm_server_name(s->cluster, reign->master));
    }
    return FSM_OK;
}

static enum fsm_code check_choice(const struct fsm_step_context *s)
{
    const struct fsm_cmd_plan_step *c = s->c;
    const struct fsm_cluster *cluster = s->cluster;
    fsm_set taken = fsm_given_up_ackers(cluster, NULL, c->revoked);

    bool goes_on = s->plan->to == s->plan->from; /* A plan that began with the master itself as candidate keeps it. */

    if (!fsm_server_is(cluster, c->to, SERVER_MEMBER) || (c->to == s->plan->from) != goes_on ||
        cluster->servers[c->to].maintenance) {
        return FSM_REFUSE(s->a, FSM_INVALID, "%s cannot be promoted", fsm_server_name(cluster, c->to));
    }
    if (goes_on && (c->fence != FENCE_F2_CLOSED || c->holder != FSM_SERVER_NONE)) {
        return FSM_REFUSE(s->a, FSM_UNSAFE, "%s can continue as master only after it was made read-only, with all it "
                                            "has",
                          fsm_server_name(cluster, c->to));
    }
    if (!c->found[c->to].set) {
        return FSM_REFUSE(s->a, FSM_INVALID, "%s cannot be promoted: its position was not read",
                          cluster->servers[c->to].name);
    }
    taken &= fsm_set_one(c->to) | fsm_set_one(c->holder);
    if (taken != 0) return fsm_refuse_taken(s, taken);
    if (c->holder == FSM_SERVER_NONE) return FSM_OK;
    if (!fsm_server_is(cluster, c->holder, SERVER_MEMBER) || c->holder == c->to || !c->found[c->holder].set) {
        return FSM_REFUSE(s->a, FSM_INVALID, "%s cannot be caught up from %s", cluster->servers[c->to].name,
                          fsm_server_name(cluster, c->holder));
    }
    return FSM_OK;
}

enum fsm_code fsm_revoke_check(const struct fsm_step_context *s)
{
    enum fsm_code code;

    if (s->c->fence < fsm_fence_none || s->c->fence >= fsm_fence_count) {
        return FSM_REFUSE(s->a, FSM_INVALID, "no such fence");
    }
    if ((s->c->revoked & ~fsm_set_all(s->cluster)) != 0) {
        return FSM_REFUSE(s->a, FSM_INVALID, "revoked: no such server");
    }
    code = check_choice(s);
    return code == FSM_OK ? check_fences(s) : code;
}

/* A reign whose loss an operator accepted must not leave the cluster without a master: when the list is full, the
 * oldest such reign is removed. Its ackers were quarantined when it was given up. */
static void make_room(const struct fsm_step_context *s)
{
    struct fsm_reign forgotten;

    while (!fsm_reign_fits(s->cluster, s->plan, s->c->to) && fsm_reigns_forget(s->cluster, &forgotten)) {
        FSM_RECORD(s->a, s->cluster, forgotten, PHRASE_NUMBER(forgotten.epoch),
                   fsm_server_name(s->cluster, forgotten.master), FSM_NAMES(s->a, s->cluster, forgotten.ackers));
    }
}

/* S9: it was not durable, and this is a later incarnation. */
static bool may_have_crashed(const struct fsm_step_context *s, uint8_t i)
{
    const struct fsm_server *server = &s->cluster->servers[i];

    if ((server->doubt.causes & DOUBT_BY_CRASH) != 0) return true;
    return server->relaxed_s != 0 && server->relaxed_s != s->c->started_s[i];
}

void fsm_revoke_enact(const struct fsm_step_context *s)
{
    struct fsm_plan *plan = s->plan;
    bool is_proven = true;

    make_room(s);
    for (uint8_t i = 0; i < s->cluster->reigns_n; i++) {
        const struct fsm_reign *reign = &s->cluster->reigns[i];
        bool is_fenced = fsm_revoke_is_proven(s, reign);

        is_proven = is_proven && (is_fenced || reign->loss_accepted);
        if (!is_fenced) plan->unproven |= (uint8_t)(1u << i);
    }
    /* A promotion that only an operator vouches for has no fence. */
    plan->fence = is_proven || s->c->fence == FENCE_UNFENCED ? s->c->fence : fsm_fence_none;
    plan->revoked = s->c->revoked;
    plan->to = s->c->to;
    plan->holder = s->c->holder;
    plan->acker = s->c->acker;
    FSM_TEXT_SET(plan->target, s->c->target);
    for (uint8_t i = 0; i < s->cluster->servers_n; i++) {
        if (!s->c->found[i].set) continue;
        if (s->a->state->version >= 3 && may_have_crashed(s, i)) plan->crashed |= FSM_BIT(i);
        plan->found[i].set = true;
        FSM_TEXT_SET(plan->found[i].received, s->c->found[i].received);
        FSM_TEXT_SET(plan->found[i].executed, s->c->found[i].executed);
    }
    fsm_reigns_end(s->cluster, plan);
    if (s->a->state->version >= 2 && !fsm_has_no_ackers(s)) fsm_strays_note(s->cluster, plan);
}
