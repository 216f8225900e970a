/* FAILOVER: another server becomes master, or a restarted master continues under a new reign. PURE.
 *
 * REVOKE ends every listed reign and chooses the candidate (fsm/revoke.c); APPLY and CATCH_UP give the candidate all
 * that was acknowledged (A4); PROMOTE lists its reign (A8); ESTABLISH proves that its acker acknowledges (A5); OPEN
 * lets clients write (S1); REPOINT lets the other replicas follow. Clients wait for each commit, so where the candidate
 * has all, the end of REVOKE lists its reign at once: the short cut. A standby site skips OPEN (G1). */
#include "fsm/channel.h"
#include "fsm/fencing.h"
#include "fsm/fork.h"
#include "fsm/history.h"
#include "fsm/kinds/kind_parts.h"
#include "fsm/site.h"
#include "lib/base/mark.h"
#include "lib/base/mutant.h"

/* --- its beginning --- */

static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    const struct fsm_cmd_plan_begin *c = &a->command->u.plan_begin;

    if (c->from != cluster->master) {
        return FSM_REFUSE(a, FSM_INVALID, "failover of %s: %s is not its master", cluster->name,
                          fsm_server_name(cluster, c->from));
    }
    /* Only a leader, not an operator, begins a failover to the master itself: it was restarted and continues under
     * another reign (A4). Out of a ring only an operator begins one (R3). */
    bool may_continue = !c->by_operator || (a->state->version >= 3 && cluster->ring.absence != fsm_absence_none);
    if (!fsm_server_is(cluster, c->to, SERVER_MEMBER) || (c->to == cluster->master && !may_continue) ||
        cluster->servers[c->to].maintenance) {
        return FSM_REFUSE(a, FSM_INVALID, "failover of %s: %s cannot be promoted", cluster->name,
                          fsm_server_name(cluster, c->to));
    }
    if (!fsm_acker_is_possible(cluster, c) || c->acker == c->from) {
        return FSM_REFUSE(a, FSM_INVALID, "failover of %s: %s cannot be the semi-sync replica", cluster->name,
                          fsm_server_name(cluster, c->acker));
    }
    return FSM_OK;
}

static bool may_follow(const struct fsm_plan *plan, const struct fsm_cmd_plan_step *c)
{
    enum fsm_step next = c->next;

    switch ((int)plan->step) {
    case STEP_REVOKE: return next == STEP_APPLY || next == STEP_ESTABLISH;
    case STEP_APPLY: return next == (plan->holder == FSM_SERVER_NONE ? STEP_PROMOTE : STEP_CATCH_UP);
    case STEP_CATCH_UP: return next == STEP_PROMOTE;
    case STEP_PROMOTE: return next == STEP_ESTABLISH || (next == STEP_PROMOTE && c->target[0] != '\0');
    case STEP_ESTABLISH: return next == STEP_OPEN || next == STEP_ESTABLISH || next == STEP_REPOINT;
    case STEP_OPEN: return next == STEP_REPOINT || next == STEP_ESTABLISH;
    case STEP_REPOINT: return next == STEP_DONE || (next == STEP_REPOINT && (c->set_aside | c->revoked) != 0);
    default: return false;
    }
}

/* --- REVOKE, APPLY, CATCH_UP --- */

static fsm_set revoke_needs(const struct fsm_step_context *s)
{
    return fsm_set_one(s->c->to) | fsm_set_one(s->c->holder) | fsm_set_one(s->c->acker);
}

bool fsm_step_is_short_cut(const struct fsm_cmd_plan_step *step)
{
    return step->done == STEP_REVOKE && step->next == STEP_ESTABLISH;
}

bool fsm_plan_took_short_cut(const struct fsm_plan *plan)
{
    return plan->kind == PLAN_FAILOVER && plan->step_at[STEP_APPLY].us == 0 && plan->step_at[STEP_PROMOTE].us != 0;
}

/* Only in the plain case, in which the skipped steps would have nothing to decide. */
static enum fsm_code check_short_cut(const struct fsm_step_context *s)
{
    const struct fsm_cmd_plan_step *c = s->c;
    const struct fsm_cluster *cluster = s->cluster;
    bool is_fenced = cluster->reigns_n == 1 && (fsm_revoke_is_proven(s, &cluster->reigns[0]) || MUTANT(open_unfenced));
    bool has_all = c->holder == FSM_SERVER_NONE && text_equal(c->found[c->to].executed, c->target);

    if (!is_fenced || !has_all || c->to == s->plan->from || c->acker == FSM_SERVER_NONE || c->set_aside != 0 ||
        fsm_cluster_is_linked(s->a->state, cluster)) {
        return FSM_REFUSE(s->a, FSM_UNSAFE, "%s needs the steps apply and promote", fsm_server_name(cluster, c->to));
    }
    return fsm_check_partners(s->a, cluster, c->to, c->acker, c->partners);
}

static enum fsm_code check_revoke(const struct fsm_step_context *s)
{
    enum fsm_code code = fsm_check_acker(s, s->c->to);

    if (code == FSM_OK) code = fsm_revoke_check(s);
    return code == FSM_OK && fsm_step_is_short_cut(s->c) ? check_short_cut(s) : code;
}

/* The incarnations in which they join: fold_into_old_reign() needs them. */
static void note_ackers(const struct fsm_step_context *s)
{
    struct fsm_reign *reign = fsm_step_reign(s);

    for (uint8_t i = 0; i < s->cluster->servers_n; i++) {
        if (fsm_set_has(reign->ackers & fsm_plan_ackers(s->plan), i)) reign->started_s[i] = s->c->started_s[i];
    }
}

static void list_reign(const struct fsm_step_context *s)
{
    fsm_note_candidate(s);
    s->plan->acker = s->c->acker;
    s->plan->partners = s->c->partners;
    fsm_reign_begin(s, s->c->acker);
    fsm_strays_list(s->cluster, s->plan);
    if (s->plan->from != s->plan->to) fsm_fork_note(s->a, s->cluster, s->plan->target);
    else if (s->a->state->version >= 3) note_ackers(s);
}

static void enact_revoke(const struct fsm_step_context *s)
{
    fsm_revoke_enact(s);
    if (!fsm_step_is_short_cut(s->c)) return;
    s->plan->step_at[STEP_PROMOTE] = s->a->command->time;
    list_reign(s);
}

static void describe_revoke(const struct fsm_step_context *s)
{
    const struct fsm_plan *plan = s->plan;
    bool may_lose = false;

    for (uint8_t i = 0; i < plan->ended_reigns_n; i++) {
        const struct fsm_reign *ended = &plan->ended_reigns[i];
        bool had_writes = ended->opened || s->a->state->version < 2;

        may_lose = may_lose || (had_writes && !ended->lossless && ended->epoch >= s->cluster->epoch);
    }
    FSM_SAY(s->a, fence, fsm_fence_name(plan->fence));
    FSM_SAY(s->a, revoked, FSM_NAMES(s->a, s->cluster, plan->revoked));
    FSM_SAY(s->a, candidate, FSM_NAME_OF(s, to));
    if (plan->holder != FSM_SERVER_NONE) FSM_SAY(s->a, fetches_rest, FSM_NAME_OF(s, holder));
    if (fsm_step_is_short_cut(s->c)) {
        FSM_SAY(s->a, promoted);
        FSM_SAY(s->a, acker, FSM_NAMES(s->a, s->cluster, fsm_plan_ackers(plan)));
    }
    if (plan->fence == fsm_fence_none) FSM_SAY(s->a, not_proven);
    else if (may_lose && !fsm_site_stays_closed(s->cluster)) FSM_SAY(s->a, may_lose);
}

static fsm_set apply_needs(const struct fsm_step_context *s)
{
    return fsm_set_one(s->plan->to) | fsm_set_one(s->plan->holder);
}

static fsm_set catch_up_needs(const struct fsm_step_context *s)
{
    fsm_set holder = fsm_holder_is_dispensable(s->cluster, s->plan) ? 0 : fsm_set_one(s->plan->holder);

    return holder | fsm_set_one(s->plan->to);
}

static void enact_catch_up(const struct fsm_step_context *s)
{
    if (!fsm_set_has(s->c->set_aside, s->plan->holder)) return;
    /* Without its holder, the candidate can only execute what it has received. */
    FSM_TEXT_SET(s->plan->target, s->plan->found[s->plan->to].received);
    s->plan->holder = FSM_SERVER_NONE;
}

/* --- PROMOTE, ESTABLISH --- */

static fsm_set promote_needs(const struct fsm_step_context *s)
{
    return fsm_set_one(s->plan->to) | fsm_set_one(s->c->acker) | s->c->partners;
}

/* ESTABLISH begins, or is repeated with another acker, also from OPEN. */
static enum fsm_code check_establish(const struct fsm_step_context *s)
{
    enum fsm_code code = fsm_check_acker(s, s->plan->to);

    if (code != FSM_OK) return code;
    bool needs_acker = s->cluster->durability == DURABILITY_LOSSLESS && !fsm_site_stays_closed(s->cluster);
    if (s->c->acker == FSM_SERVER_NONE && needs_acker) {
        return FSM_REFUSE(s->a, FSM_UNSAFE, "%s is lossless and has no semi-sync replica: bring a replica back",
                          s->cluster->name);
    }
    code = fsm_check_partners(s->a, s->cluster, s->plan->to, s->c->acker, s->c->partners);
    if (code != FSM_OK) return code;
    if (s->plan->step != STEP_PROMOTE) {
        if (fsm_set_count(s->c->partners) > fsm_set_count(s->plan->partners)) {
            return FSM_REFUSE(s->a, FSM_UNSAFE, "k is raised on the master first");
        }
        if (s->c->acker != s->plan->acker || s->c->partners != s->plan->partners) return FSM_OK;
        return FSM_REFUSE(s->a, FSM_INVALID, "%s is the semi-sync replica already",
                          fsm_server_name(s->cluster, s->c->acker));
    }
    if (!fsm_reign_fits(s->cluster, s->plan, s->plan->to)) {
        return FSM_REFUSE(s->a, FSM_FULL, "%d old masters may still commit: bring one back, so that Regent can fence "
                                          "it",
                          FSM_REIGNS_MAX);
    }
    return FSM_OK;
}

/* PROMOTE is repeated with a greater target when the candidate has fetched what only another cluster had (R2). */
static enum fsm_code check_promote(const struct fsm_step_context *s)
{
    if (s->c->next != STEP_PROMOTE) return check_establish(s);
    if (fsm_cluster_is_linked(s->a->state, s->cluster)) return FSM_OK;
    return FSM_REFUSE(s->a, FSM_INVALID, "step promote cannot follow promote");
}

static void describe_promote(const struct fsm_step_context *s)
{
    if (s->c->next != STEP_PROMOTE) fsm_describe_choice(s);
    else FSM_SAY(s->a, fetched_from_ring, FSM_NAME_OF(s, to));
}

static void enact_promote(const struct fsm_step_context *s)
{
    if (s->c->next == STEP_PROMOTE) FSM_TEXT_SET(s->plan->target, s->c->target);
    else list_reign(s);
}

static fsm_set establish_needs(const struct fsm_step_context *s)
{
    return s->c->next == STEP_ESTABLISH ? promote_needs(s) : fsm_step_reign_servers(s);
}

static enum fsm_code check_open(const struct fsm_step_context *s)
{
    if (fsm_step_reign(s)->k > 0 && s->c->target[0] == '\0') {
        return FSM_REFUSE(s->a, FSM_INVALID, "the position at which the epoch was acknowledged is missing");
    }
    return FSM_OK;
}

static enum fsm_code check_established(const struct fsm_step_context *s)
{
    if (s->c->next == STEP_ESTABLISH) return check_establish(s);
    return s->c->next == STEP_OPEN ? check_open(s) : FSM_OK;
}

static void enact_establish_again(const struct fsm_step_context *s)
{
    struct fsm_reign *reign = fsm_step_reign(s);

    /* A only grows here: the replaced acker may still acknowledge until it is revoked (A2). */
    s->plan->acker = s->c->acker;
    s->plan->partners = s->c->partners;
    if (fsm_has_no_ackers(s)) return;
    reign->ackers |= fsm_plan_ackers(s->plan);
    reign->k = (uint8_t)fsm_set_count(fsm_plan_ackers(s->plan));
    fsm_note_lowered(s->a, s->cluster, reign);
    /* Back from OPEN: the proof for the first acker still holds, and the next acker counts in the incarnation in which
     * it is about to attach. Without any acker nothing is proven. */
    fsm_reign_started_set(reign, s->c->started_s, reign->no_tx);
    if (s->c->acker != FSM_SERVER_NONE) return;
    reign->lossless = false;
    FSM_TEXT_SET(reign->since, "");
    fsm_note_degraded(s);
}

/* True when the plan has taken the writes of that ended reign from its ackers. */
static bool rests_on_ackers(const struct fsm_step_context *s, const struct fsm_reign *ended)
{
    const struct fsm_plan *plan = s->plan;

    if (plan->fence == FENCE_F1_ACKS_REVOKED) return true;
    if (s->a->state->version < 3) return false;
    /* In a lossless reign a lease, a device or a dead process counts only with the proof of the ackers (A4). */
    if (fsm_fence_stops(plan->fence)) return true;
    if (plan->fence != FENCE_F2_CLOSED) return false;
    if (!plan->found[plan->from].set) return true;
    /* A closed master proves only its own reign, not that of an earlier candidate. */
    return plan->from != plan->to && ended->master != plan->from && ended->master != plan->to;
}

/* The ended reigns are listed again if the opening fails. What the candidate acknowledged for them is now executed, and
 * received by its own acker: a restart cannot lose it with the relay log (A4). So is what it has fetched from other
 * ackers, and the proof of its own reign covers that: those only have to be stopped, in any incarnation. A candidate
 * without an acker has all of it on its own disk, which proves nothing for the others. */
static void trust_candidate(const struct fsm_step_context *s)
{
    bool is_lossless = fsm_step_reign(s)->lossless;
    if (s->a->state->version < (is_lossless ? 2 : 3)) return;
    if (s->cluster->durability == DURABILITY_ASYNC) return; /* PROMOTE has not made it durable (A10). */
    if (s->cluster->servers[s->plan->to].relaxed_s != 0) return; /* PROMOTE may lack a privilege to end that (A10). */
    fsm_set trusted = fsm_set_one(s->plan->to) | (s->a->state->version >= 3 && is_lossless ? s->plan->revoked : 0);
    for (struct fsm_reign *r = s->plan->ended_reigns; r < s->plan->ended_reigns + s->plan->ended_reigns_n; r++) {
        if (!rests_on_ackers(s, r)) continue;
        if (!is_lossless) MARK(failover_trusts_lone_candidate);
        for (uint8_t i = 0; i < s->cluster->servers_n; i++) {
            if (fsm_set_has(r->ackers & trusted, i)) r->started_s[i] = FSM_ANY_INCARNATION;
        }
    }
}

static void take_over(const struct fsm_step_context *s);

static void enact_established(const struct fsm_step_context *s)
{
    if (s->c->next == STEP_ESTABLISH) {
        enact_establish_again(s);
        return;
    }
    fsm_reign_prove(s);
    fsm_step_reign(s)->opened = true;
    trust_candidate(s);
    if (s->c->next == STEP_REPOINT) take_over(s);
}

static void describe_established(const struct fsm_step_context *s)
{
    FSM_SAY(s->a, acker, FSM_NAMES(s->a, s->cluster, fsm_plan_ackers(s->plan)));
    if (s->c->next == STEP_REPOINT) fsm_describe_master(s);
    else fsm_describe_proof(s);
}

/* --- OPEN, REPOINT --- */

static enum fsm_code check_opened(const struct fsm_step_context *s)
{
    return s->c->next == STEP_ESTABLISH ? check_establish(s) : FSM_OK;
}

/* A reign whose loss an operator accepted stays listed, and its ackers are not used until an operator has checked them:
 * they may still acknowledge for the old master. */
static void keep_given_up(const struct fsm_step_context *s, uint64_t epoch_before)
{
    fsm_set kept = fsm_step_reign_servers(s) | fsm_set_one(s->plan->from);

    fsm_reigns_keep_given_up(s->cluster, s->plan);
    for (uint8_t i = 1; i < s->cluster->reigns_n; i++) {
        const struct fsm_reign *reign = &s->cluster->reigns[i];
        char buffer[FSM_TEXT_SIZE];
        struct text text = TEXT_ON(buffer);

        if (reign->epoch < epoch_before) continue; /* Given up by an earlier plan, which reported it. */
        PHRASE_ADD(&text, s->a->state->version, acker_of_given_up, fsm_server_name(s->cluster, reign->master),
                   PHRASE_NUMBER(reign->epoch));
        fsm_quarantine_set(s->a, s->cluster, reign->ackers & ~kept, buffer);
    }
}

/* Why the old master is quarantined. Its last known position shows what may be lost; version 1 omits it. */
static void describe_replaced(const struct fsm_step_context *s, struct text *text)
{
    const struct fsm_plan *plan = s->plan;
    const char *to = fsm_server_name(s->cluster, plan->to);
    uint32_t version = s->a->state->version;

    PHRASE_ADD(text, version, replaced, to, PHRASE_NUMBER(plan->epoch));
    if (plan->fence == FENCE_NOT_NEEDED) return;
    if (version < 2 || !plan->found[plan->from].set) {
        PHRASE_ADD(text, version, may_hold_unacknowledged);
        return;
    }
    PHRASE_ADD(text, version, may_hold_own);
    if (s->cluster->flavour == FLAVOUR_MARIADB) {
        PHRASE_ADD(text, version, last_seen, plan->found[plan->from].received, to, plan->target);
    } else { /* Two GTID sets would not fit. */
        PHRASE_ADD(text, version, last_seen_in_plan, PHRASE_NUMBER(plan->token));
    }
}

static void take_over(const struct fsm_step_context *s)
{
    uint64_t epoch_before = s->cluster->epoch;
    char buffer[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);

    fsm_lease_replace(s->cluster, s->plan->fence);
    fsm_reign_take_over(s);
    fsm_history_branch(s->a, s->cluster, s->plan->target);
    keep_given_up(s, epoch_before);
    describe_replaced(s, &text);
    if (s->plan->from != s->plan->to && !MUTANT(demote_unseen)) {
        fsm_quarantine(s->a, s->cluster, s->plan->from, buffer);
    }
    fsm_roles_set(s->cluster);
}

static void enact_opened(const struct fsm_step_context *s)
{
    if (s->c->next == STEP_REPOINT) take_over(s);
    else enact_establish_again(s);
}

/* The command may not remove the acker on which the reign rests (A2). */
static enum fsm_code check_repoint(const struct fsm_step_context *s)
{
    fsm_set kept = fsm_step_reign_servers(s);

    if ((s->c->revoked & kept) == 0 && (s->c->revoked & ~fsm_set_all(s->cluster)) == 0) return FSM_OK;
    return FSM_REFUSE(s->a, FSM_INVALID, "revoked at the end of repoint: no such server, or the semi-sync replica "
                                         "itself");
}

/* A server that follows the new master with its flag off acknowledges neither for it (A2) nor for a reign that was
 * given up. */
static void enact_repoint(const struct fsm_step_context *s)
{
    fsm_reign_release(fsm_step_reign(s), s->c->revoked);
    fsm_reigns_shrink_given_up(s->cluster, s->c->revoked);
}

static const struct fsm_kind_step steps[] = {
    {STEP_REVOKE, revoke_needs, check_revoke, enact_revoke, describe_revoke},
    {STEP_APPLY, apply_needs, NULL, NULL, NULL},
    {STEP_CATCH_UP, catch_up_needs, NULL, enact_catch_up, NULL},
    {STEP_PROMOTE, promote_needs, check_promote, enact_promote, describe_promote},
    {STEP_ESTABLISH, establish_needs, check_established, enact_established, describe_established},
    {STEP_OPEN, establish_needs, check_opened, enact_opened, fsm_describe_master},
    {STEP_REPOINT, fsm_step_reign_servers, check_repoint, enact_repoint, NULL},
};

/* --- its end --- */

/* After REVOKE the older reigns are in the plan, and only the new one is in the cluster's list. */
static bool holds_reigns(const struct fsm_plan *plan)
{
    return plan->step > STEP_REVOKE && plan->step < STEP_REPOINT;
}

/* True when a master that was to continue has had no client since its proven reign, so that this proof still holds. */
static bool keeps_proof(const struct fsm_state *state, const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    if (state->version < 3 || plan->from != plan->to || plan->step != STEP_ESTABLISH) return false;
    if (plan->step_at[STEP_OPEN].us != 0) return false; /* It may be open. */
    if (cluster->reigns[0].k == 0) return false;        /* A7: its semi-sync may be off. */
    if (plan->ended_reigns_n != 1) return false;        /* A4: its row may hide that of another candidate. */
    return plan->ended_reigns[0].lossless;
}

/* As after a plan REOPEN that failed, the old reign gets the new ackers (A1) and the lower k (A9). */
static void fold_into_old_reign(struct fsm_cluster *cluster, struct fsm_plan *plan)
{
    struct fsm_reign *old = &plan->ended_reigns[0], *unopened = &cluster->reigns[0];

    MARK(failover_keeps_proof_of_master);
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (fsm_set_has(unopened->ackers & ~old->ackers, i)) old->started_s[i] = unopened->started_s[i];
    }
    old->ackers |= unopened->ackers;
    if (unopened->k < old->k) old->k = unopened->k;
    cluster->reigns_n = 0;
}

/* Once OPEN is done the old reigns are history. Before that they may acknowledge again (A8); so may the new one. */
static void undo(const struct fsm_state *state, struct fsm_cluster *cluster, struct fsm_plan *plan)
{
    if (keeps_proof(state, cluster, plan)) fold_into_old_reign(cluster, plan);
    if (plan->step < STEP_REPOINT) fsm_reigns_restore(cluster, plan);
    /* Its verdict has not come, so it has not closed a master that is read-only later, unless fsm_has_late_verb(). */
    bool is_unneeded = phrase_has(plan->reason, PHRASE_works_again) || phrase_has(plan->reason, PHRASE_evidence_gone);
    if (plan->is_early && is_unneeded) cluster->epoch_undone = cluster->epoch_early = plan->epoch;
}

/* The candidate may have an acker, or be open. */
static bool must_go_on(const struct fsm_plan *plan)
{
    return plan->step >= STEP_ESTABLISH && plan->step <= STEP_REPOINT;
}

/* S1: before the new master opens, no older reign is listed. */
static const char *invariant(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    bool is_listed = plan->step >= STEP_ESTABLISH;

    HOLDS(plan->from != plan->to || plan->step == STEP_REVOKE || plan->fence == FENCE_F2_CLOSED,
          "a master resumes only after it was closed (A4, F2)");
    HOLDS(fsm_server_is(cluster, plan->to, SERVER_MEMBER), "a candidate is a member");
    if (plan->step == STEP_REVOKE) return NULL;
    HOLDS(plan->step >= STEP_REPOINT || cluster->reigns_n == (is_listed ? 1 : 0),
          "a failover ended all older reigns (S1, A8)");
    HOLDS(!is_listed || (cluster->reigns_n > 0 && cluster->reigns[0].epoch == plan->epoch &&
                         cluster->reigns[0].master == plan->to),
          "the reign to come is listed before it opens (A5, A8)");
    bool is_awaited = is_listed && plan->acker != FSM_SERVER_NONE && cluster->reigns[0].k > 0; /* Not when async. */
    HOLDS(!is_awaited || (fsm_plan_ackers(plan) & ~cluster->reigns[0].ackers) == 0,
          "the acker is listed before it attaches (A8)");
    HOLDS(plan->step < STEP_OPEN || plan->step == STEP_DONE || plan->acker != FSM_SERVER_NONE ||
              cluster->durability != DURABILITY_LOSSLESS || fsm_site_stays_closed(cluster),
          "a lossless cluster opens with an acker (A5)");
    return NULL;
}

const struct fsm_kind fsm_kind_failover = {
    .version = 1,
    .locks = FSM_LOCK_REIGN,
    .stops_receivers = true,
    .servers = FSM_PLAN_FROM | FSM_PLAN_TO | FSM_PLAN_ACKER,
    .required = FSM_PLAN_FROM | FSM_PLAN_TO,
    .has_epoch = true,
    .moves_mode = true,
    .steps = steps,
    .steps_n = ARRAY_LEN(steps),
    .check = check,
    .describe = fsm_describe_aim,
    .may_follow = may_follow,
    .holds_reigns = holds_reigns,
    .undo = undo,
    .must_go_on = must_go_on,
    .invariant = invariant,
};
