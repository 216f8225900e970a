/* REVOKE on MariaDB: servers that only seem to have acknowledged writes, since positions are compared by number. After
 * a failover that did not finish, the old master and each candidate have given out the same numbers (A4). PURE. */
#include "fsm/channel.h"
#include "fsm/kind.h"
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/failover/failover.h"
#include "plan/failover/revoke.h"
#include "plan/rules/overrun.h"
#include "plan/rules/proof.h"
#include "plan/rules/ring.h"

/* --- tails --- */

/* False only when the history shows that no earlier failover from this master has opened the same candidate. */
static bool may_have_opened_before(const struct work *w, const struct fsm_reign *reign)
{
    uint64_t others_n = 0;
    FOR_EACH_PLAN(w, p) {
        if (p->epoch <= w->cluster->epoch || p->epoch >= reign->epoch) continue;
        if (p->to == reign->master && p->step_at[STEP_OPEN].us != 0) return true;
        others_n += p->kind == PLAN_FAILOVER || p->kind == PLAN_SWITCHOVER;
    }
    return others_n < reign->epoch - w->cluster->epoch - 1;
}

/* False when it is known that no write of a client has left that master since it was first opened. */
static bool has_gone_on(const struct work *w, const struct revoke *r, const struct fsm_reign *reign,
                        const struct position_authors *authors)
{
    if (!reign->lossless) return true; /* No follower has to have its writes. */
    if (reign->master == old_master(w) || may_have_opened_before(w, reign)) return true; /* They lie before 'since'. */
    /* R2: another cluster may alone have its writes. That counts where no client has received OK for the tail. */
    if (fsm_reign_current(w->cluster)->lossless && ring_may_have_read(w, reign)) return true;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        for (unsigned k = 0; k < authors->n && fsm_set_has(r->done, i); k++) {
            if (position_is_ahead(w->cluster->flavour, r->found[i].received, reign->since, authors->id[k])) return true;
        }
    }
    return false;
}

/* True for the reign of an opened candidate, or for that of the old master if it has continued after a candidate. The
 * old master keeps its epoch then, so only tokens give the order. */
static bool may_overtake(const struct fsm_cluster *c, const struct fsm_reign *reign)
{
    const struct fsm_reign *own = fsm_reign_current(c);
    if (!reign->opened || reign->loss_accepted) return false;
    if (reign != own) return reign->epoch > c->epoch && reign->token > own->token;
    for (const struct fsm_reign *other = c->reigns; other < c->reigns + c->reigns_n; other++) {
        if (other->epoch > c->epoch && other->opened && other->token < own->token) return true;
    }
    return false;
}

/* True when 'position' has reached the number of 'since' with a transaction of an earlier master. */
static bool has_earlier_tail(const struct fsm_cluster *c, const struct fsm_reign *reign, const char *position,
                             const char *since, const struct position_authors *authors)
{
    bool is_level = position_conflicts(c->flavour, position, since);
    if (!is_level && !position_is_foreign(c->flavour, position, since, authors)) return false;
    for (const struct fsm_reign *earlier = c->reigns; earlier < c->reigns + c->reigns_n; earlier++) {
        uint32_t id = c->servers[earlier->master].server_id;
        if (earlier->token < reign->token && position_is_own(c->flavour, position, is_level ? "" : since, id))
            return true;
    }
    return false;
}

/* A position of that reign; NULL: none counts. A reign that is not proven has none but that of its master. */
static const char *position_of_reign(const struct work *w, const struct revoke *r, const struct fsm_reign *reign)
{
    if (reign->lossless) return reign->since;
    if (w->plan->accept_loss) return NULL; /* The operator chooses what is given up. */
    /* The tail of the old master may have been acknowledged too. */
    if (reign->master != old_master(w) && !fsm_reign_current(w->cluster)->lossless) return NULL;
    return r->found[reign->master].set ? r->found[reign->master].received : NULL;
}

/* A later master has taken writes under the numbers of an earlier master's tail. Servers with that tail are not needed:
 * the later one had all that was acknowledged before it opened. */
static fsm_set find_tails(const struct work *w, const struct revoke *r, const struct fsm_reign *reign, fsm_set among)
{
    const struct fsm_cluster *c = w->cluster;
    struct position_authors authors = {0};
    fsm_set tails = 0;
    if (!may_overtake(c, reign)) return 0;
    for (const struct fsm_reign *later = c->reigns; later < c->reigns + c->reigns_n; later++) {
        if (later->token >= reign->token) authors.id[authors.n++] = c->servers[later->master].server_id;
    }
    const char *since = position_of_reign(w, r, reign);
    if (since == NULL || !has_gone_on(w, r, reign, &authors)) return 0;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (!fsm_set_has(among, i)) continue;
        if (has_earlier_tail(c, reign, r->found[i].received, since, &authors)) tails |= FSM_BIT(i);
    }
    return tails;
}

/* --- test writes --- */

static bool ends_with_candidate(const struct fsm_cluster *c, const char *position)
{
    for (const struct fsm_reign *reign = c->reigns; reign < c->reigns + c->reigns_n; reign++) {
        uint32_t id = c->servers[reign->master].server_id;
        if (reign->epoch > c->epoch && position_is_own(c->flavour, position, fsm_reign_current(c)->since, id))
            return true;
    }
    return false;
}

/* The failover at whose target the test writes up to that reign begin; NULL: it is not known. */
static const struct fsm_plan *find_branch(const struct work *w, const struct fsm_reign *reign)
{
    const struct fsm_plan *branch = NULL;
    FOR_EACH_PLAN(w, p) {
        if (p->kind != PLAN_FAILOVER || p->from == p->to) continue;
        if (p->step != STEP_ESTABLISH && p->step != STEP_OPEN) continue;
        if (p->epoch <= w->cluster->epoch || p->epoch > reign->epoch) continue;
        if (ends_with_candidate(w->cluster, p->target)) continue;
        if (branch == NULL || p->token > branch->token) branch = p;
    }
    return branch;
}

/* True when the closed master has to prove its reign, and may have got an acker again after that failover. */
static bool may_master_have_answered(const struct work *w, const struct revoke *r, const struct fsm_plan *failover)
{
    if (!r->is_closed || w->plan->accept_loss) return false;
    if (fsm_reign_is_revoked(w->cluster, fsm_reign_current(w->cluster), r->done, r->started_s)) return false;
    if (!fsm_keeps_plans_after(w->in->state, failover)) return true; /* The plans below may not be all. */
    FOR_EACH_PLAN(w, p) {
        bool frees_commits = p->kind == PLAN_FOLLOW || p->kind == PLAN_ATTACH || p->kind == PLAN_DEGRADE;
        if (frees_commits && p->token > failover->token) return true;
    }
    return false;
}

/* True when 'position' has the numbers of writes that the master may have acknowledged after that failover. */
static bool hides_master(const struct work *w, const struct revoke *r, const char *position, const struct fsm_plan *p)
{
    const struct fsm_cluster *c = w->cluster;
    fsm_set provers = fsm_reign_current(c)->ackers & r->done & ~r->given_up;
    if (may_master_have_answered(w, r, p)) provers |= FSM_BIT(old_master(w));
    for (uint8_t i = 0; i < c->servers_n; i++) {
        const char *its = r->found[i].received;
        if (!fsm_set_has(provers, i) || !position_contains(c->flavour, its, p->target)) continue;
        if (!position_is_ahead(c->flavour, its, p->target, c->servers[old_master(w)].server_id)) continue;
        if (position_contains(c->flavour, position, its)) return true;
    }
    return false;
}

/* The old master has gone on beside a candidate that was never opened, under the numbers of its test writes. */
static fsm_set find_test_writes(const struct work *w, const struct revoke *r, const struct fsm_reign *reign,
                                fsm_set among)
{
    const struct fsm_cluster *c = w->cluster;
    fsm_set found = 0;
    if (reign->epoch <= c->epoch || reign->opened || reign->is_prepared) return 0;
    for (const struct fsm_reign *other = c->reigns; other < c->reigns + c->reigns_n; other++) {
        if (other->epoch > c->epoch && may_overtake(c, other)) return 0; /* Writes of clients may precede them. */
    }
    const struct fsm_plan *branch = find_branch(w, reign);
    for (uint8_t i = 0; branch != NULL && i < c->servers_n; i++) {
        const char *its = r->found[i].received;
        if (!fsm_set_has(among, i)) continue;
        if (!position_is_own(c->flavour, its, branch->target, c->servers[reign->master].server_id)) continue;
        if (hides_master(w, r, its, branch)) found |= FSM_BIT(i);
    }
    return found;
}

/* True when 'position' has the target of that failover, and continues from there with a transaction of 'author'. */
static bool continues_with(const struct work *w, const char *position, const struct fsm_plan *failover, uint8_t author)
{
    const struct fsm_cluster *c = w->cluster;
    if (!position_contains(c->flavour, position, failover->target)) return false;
    return position_is_ahead(c->flavour, position, failover->target, c->servers[author].server_id);
}

/* True when the old master's reign shows that no client got OK for the tail, whatever plans have run since: each of
 * its ackers has a test write in place of the tail (A1, A2). */
static bool have_ackers_no_tail(const struct work *w, const struct fsm_plan *branch, fsm_set with_row)
{
    const struct fsm_reign *own = fsm_reign_current(w->cluster);
    if (fsm_cluster_is_linked(w->in->state, w->cluster)) return false; /* R2: a reader is no acker. */
    if (branch->fence == fsm_fence_none || branch->fence == FENCE_UNFENCED) return false;
    if (!position_contains(w->cluster->flavour, branch->target, own->since)) return false; /* It was proven again. */
    if ((own->ackers & ~with_row) != 0) return false;
    MARK(revoke_ackers_show_fence);
    return true;
}

/* True when the old master of a lossless cluster might never open with its tail: no follower has any of it, and one
 * has the test write of that candidate under the same number, so it cannot acknowledge for it. */
static bool has_tail_no_acker(const struct work *w, const struct revoke *r, const struct fsm_reign *reign)
{
    const struct fsm_cluster *c = w->cluster;
    if (c->durability != DURABILITY_LOSSLESS || !r->is_closed || r->done == 0) return false;
    if (reign->epoch <= c->epoch || reign->is_prepared || reign->loss_accepted) return false;
    const struct fsm_plan *branch = find_branch(w, reign);
    if (branch == NULL || !continues_with(w, r->found[old_master(w)].received, branch, old_master(w))) return false;
    if (!fsm_reign_current(c)->lossless) return false;              /* A7: its commits needed no acker. */
    if (branch->accept_loss || branch->unproven != 0) return false; /* A4: the target may lack acknowledged writes. */
    fsm_set with_row = 0;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (!fsm_set_has(r->done, i)) continue;
        if (continues_with(w, r->found[i].received, branch, old_master(w))) return false; /* It could acknowledge. */
        if (continues_with(w, r->found[i].received, branch, reign->master)) with_row |= FSM_BIT(i);
    }
    if (with_row == 0) return false;
    /* Else a client or a reader may have got the tail. */
    if (!proof_is_still_fenced(w, branch) && !have_ackers_no_tail(w, branch, with_row | FSM_BIT(reign->master)))
        return false;
    MARK(revoke_tail_has_no_acker);
    return true;
}

/* --- before the present reign --- */

/* True when it ends with a transaction of an old master, under the very number of a sound follower's last one. The
 * target could name the wrong one of the two, and no candidate would reach it. */
static bool is_level_with_old_one(const struct work *w, const struct revoke *r, uint8_t server)
{
    if (!fsm_set_has(r->done & ~r->ackers, server)) return false; /* A4: what an acker has received stays in. */
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(r->done, i)) continue;
        if (!position_conflicts(w->cluster->flavour, r->found[server].received, r->found[i].received)) continue;
        if (!overrun_hides_present_reign(w, server) || overrun_hides_present_reign(w, i)) continue;
        MARK(revoke_level_with_old_one);
        return true;
    }
    return false;
}

fsm_set revoke_find_overtaken(const struct work *w, const struct revoke *r)
{
    const struct fsm_cluster *c = w->cluster;
    fsm_set read = r->done | r->partial | (r->is_closed ? FSM_BIT(old_master(w)) : 0), overtaken = 0;
    if (!traits_of(c)->has_gtid_domains || fsm_reign_current(c) == NULL) return 0;
    if (fsm_site_stays_closed(c)) return 0; /* The primary site may continue a domain of this one. */
    for (const struct fsm_reign *reign = c->reigns; reign < c->reigns + c->reigns_n; reign++) {
        overtaken |= find_tails(w, r, reign, read) | find_test_writes(w, r, reign, read);
        if (has_tail_no_acker(w, r, reign)) overtaken |= FSM_BIT(old_master(w));
    }
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (is_level_with_old_one(w, r, i)) overtaken |= FSM_BIT(i);
    }
    return overtaken;
}

/* --- a test write that has left the cluster --- */

/* The last failover, if it failed where its candidate may have written, and its target still has all that the old
 * master has acknowledged; else NULL. */
static const struct fsm_plan *find_proven_attempt(const struct work *w)
{
    const struct fsm_cluster *c = w->cluster;
    const struct fsm_reign *own = fsm_reign_current(c);
    const struct fsm_plan *last = work_newest_ended(w, PLAN_FAILOVER);
    if (last == NULL || last->epoch <= c->epoch || last->step != STEP_ESTABLISH || last->from == last->to) return NULL;
    if (last->accept_loss || !proof_is_still_fenced(w, last)) return NULL;
    if (own == NULL || !own->lossless) return NULL; /* A7: its commits needed no acker. */
    if (!position_contains(c->flavour, last->target, own->since)) return NULL; /* It has been proven again. */
    return last;
}

bool failover_leaves_tail(const struct work *w, const char *of_master, const char *of_candidate)
{
    const struct fsm_cluster *c = w->cluster;
    if (!traits_of(c)->has_gtid_domains || fsm_site_is_in_set(c)) return false; /* G5: a standby is forked instead. */
    if (ring_is_empty(ring_downstream(w->in->state, w->in->cluster))) return false;
    const struct fsm_plan *attempt = find_proven_attempt(w);
    if (attempt == NULL) return false;
    if (!position_is_ahead(c->flavour, of_master, attempt->target, c->servers[c->master].server_id)) return false;
    /* A4: the candidate itself has the acknowledged writes, so no later choice of sources can drop them. */
    return position_contains(c->flavour, of_candidate, attempt->target);
}
