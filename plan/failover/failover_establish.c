/* FAILOVER, steps PROMOTE and ESTABLISH: the candidate gets an acker that acknowledges the row of its reign. PURE. A5.
 *
 * Failure modes: the acker does not attach (another acker is listed and tried, then none, unless the cluster is
 * lossless); the candidate was restarted (it must be promoted again); no acker ever reaches it (another candidate is
 * tried); its only ackers lag (the old master continues, if it is back); an acker has a part of the old master's tail
 * (it is replaced, or the next plan takes that part into its target). */
#include "fsm/channel.h"
#include "fsm/kind.h"
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/position.h"
#include "plan/due/returning.h"
#include "plan/errant.h"
#include "plan/evidence.h"
#include "plan/failover/failover.h"
#include "plan/rules/ackers.h"
#include "plan/rules/choose.h"
#include "plan/rules/head.h"
#include "plan/rules/overrun.h"
#include "plan/rules/proof.h"
#include "plan/rules/ring.h"

enum {
    ACKER_TRIPS_N = 10,    /* Round trips on top of FAILOVER_ACKER_MS, for an acker that is far from the leader. */
    ACKER_LOST_MS = 200,   /* Instead of both, when its process is known to be gone. */
    NO_ACKER_MS = 8000,    /* Before a reign begins without one, where that is allowed. */
    UNFOLLOWED_MS = 20000, /* Of ackers that fail to attach one after the other, until another candidate is tried. */
    BACKLOG_MS = 15000,    /* Of waiting for the backlog of an acker, until the old master may continue instead. */
    FOLLOW_MS = 100,       /* Of an acker that is being pointed at the candidate, before that one is polled too. */
    OWN_MS = 1000,         /* A leader elected this long before the step drove all of it. */
};

/* --- PROMOTE --- */

static bool needs_acker(const struct work *w)
{
    return w->cluster->durability == DURABILITY_LOSSLESS && !fsm_site_stays_closed(w->cluster);
}

/* Acknowledgements that commits on the new master wait for. An async cluster has none: the plan's acker is its backup,
 * which follows after the opening, as the others do. */
uint8_t failover_acks(const struct work *w)
{
    return w->cluster->durability != DURABILITY_ASYNC ? (uint8_t)fsm_set_count(fsm_plan_ackers(w->plan)) : 0;
}

/* The acker to list with the reign: the plan's choice while it is usable, else the best one now. */
static uint8_t acker_now(const struct work *w)
{
    uint8_t acker = w->plan->acker;
    bool is_there = acker < w->cluster->servers_n && evidence_reached(w->cluster, w->in->view, acker);
    if (is_there && work_may_touch(w, acker) && !fsm_set_has(choose_given_up(w), acker)) return acker;
    MARK(promote_other_acker);
    return choose_acker(w, w->plan->to, choose_given_up(w));
}

/* MariaDB keeps the connection of a stopped receiver until it has something to send, and lets that replica wait 100 ms
 * when it connects again. Readers in other clusters are not stopped, and keep their connections. */
static bool has_stopped_followers(const struct work *w)
{
    const struct fsm_cluster *c = w->cluster;
    if (!traits_of(c)->keeps_stopped_receiver || !c->replicas_from_backup || w->plan->to != c->backup) return false;
    return !fsm_cluster_is_linked(w->in->state, c);
}

/* Asks for the verb PROMOTE. True when it is done. */
static bool is_promoted(struct work *w)
{
    uint8_t to = w->plan->to;
    struct verb *v = work_ask(w, to, VERB_PROMOTE);
    work_target(v, w->plan->target);
    if (v != NULL) {
        v->is_async = w->cluster->durability == DURABILITY_ASYNC;
        v->ends_dumps = has_stopped_followers(w);
    }
    if (work_is_done(w, to, VERB_PROMOTE)) return true;
    if (!failover_fail_if_stuck(w, VERB_PROMOTE)) work_wait_for(w, to, VERB_PROMOTE);
    return false;
}

void failover_promote(struct work *w)
{
    MUST(w->plan->step == STEP_PROMOTE);
    uint8_t to = w->plan->to;
    if (head_would_lack_due(w, w->plan->target)) {
        WORK_FAIL(w, lacks_due, work_name(w, to));
        return;
    }
    if (collect_step(w) || !is_promoted(w)) return;
    uint8_t acker = acker_now(w);
    fsm_set partners = ackers_choose_partners(w, to, acker, choose_given_up(w));
    if (fsm_set_count(fsm_set_one(acker) | partners) == fsm_acks(w->cluster->acks_n) || !needs_acker(w)) {
        struct fsm_cmd_plan_step *step = work_advance(w, STEP_ESTABLISH);
        step->acker = acker;
        step->partners = partners;
        for (uint8_t i = 0; to == w->plan->from && i < w->cluster->servers_n; i++) {
            if (fsm_set_has(fsm_set_one(acker) | partners, i)) step->started_s[i] = facts_of(w, i)->started_s;
        }
        step->started_s[to] = work_reading(w, to, VERB_PROMOTE)->started_s;
        collect_add_missed(w, step->evidence);
    } else if (work_step_ms(w) >= WORK_GIVE_UP_MS) {
        MARK(promote_given_up);
        WORK_FAIL(w, no_acker, ackers_lack(w), work_name(w, to));
    } else {
        MARK(promote_waits_for_acker);
        WORK_WHY(w, "%s is ready, but %s can acknowledge for it: bring one back", work_name(w, to), ackers_lack(w));
    }
}

/* --- the short cut --- */

/* True when one proven reign ends, and the cluster has no channels. */
static bool is_plain(const struct work *w, const struct fsm_cmd_plan_step *step)
{
    const struct fsm_cluster *c = w->cluster;
    if (w->in->state->version < 2 || c->reigns_n != 1 || fsm_cluster_is_linked(w->in->state, c)) return false;
    if (step->to == w->plan->from || step->set_aside != 0 || w->plan->accept_loss) return false;
    return step->fence != fsm_fence_none && step->fence != FENCE_UNFENCED && !c->reigns[0].loss_accepted;
}

void failover_take_short_cut(const struct work *w, struct fsm_cmd_plan_step *step)
{
    const struct view_facts *f = facts_of(w, step->to);
    char executed[FSM_GTID_SIZE] = ""; /* Written as the target is, not as the server does. */
    bool is_read = position_add(w->cluster->flavour, executed, step->found[step->to].executed);
    if (!is_plain(w, step) || step->acker == FSM_SERVER_NONE) return;
    if (step->holder != FSM_SERVER_NONE) return; /* A4: it has to fetch from another server first. */
    if (!is_read || !text_equal(executed, step->target)) return; /* A4: it has to execute its relay log first. */
    if (!f->read_only) return; /* Clients may move its position. */
    if (f->channels_n != 1 || f->outside_n != 0 || view_first_link(f) != NULL) return; /* So may another channel. */
    fsm_set partners = ackers_choose_partners(w, step->to, step->acker, 0);
    if (fsm_set_count(partners) + 1 != fsm_acks(w->cluster->acks_n)) return;
    MARK(failover_short_cut);
    (void)TEXT_COPY(step->found[step->to].executed, executed);
    step->next = STEP_ESTABLISH;
    step->partners = partners;
}

/* After a short cut ESTABLISH begins with the verb PROMOTE, so no acker attaches before it (A5). The later verbs on the
 * candidate show that it was done. A new leader asks for it again. */
static bool is_to_promote(const struct work *w)
{
    uint8_t to = w->plan->to;
    if (!fsm_plan_took_short_cut(w->plan) || w->plan->step_at[STEP_OPEN].us != 0) return false;
    return work_outcome(w, to, VERB_ATTACHED) == NULL && work_outcome(w, to, VERB_REIGN_ROW) == NULL;
}

/* --- the acker --- */

/* The acker that the step waits for: a partner that is not seen attached, or else the first acker. */
static uint8_t awaited_acker(const struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(w->plan->partners, i)) continue;
        const struct view_observation *o = evidence_self(w->in->view, i);
        const struct view_channel *ch = evidence_channel_from(w->cluster, &o->facts, w->plan->to);
        if (!evidence_ok(w->cluster, o) || ch == NULL || ch->io != VIEW_IO_YES || !o->facts.replica_on) return i;
    }
    return w->plan->acker;
}

/* Puts 'next', which may be none, in the place of 'late'. */
static void exchange(struct fsm_cmd_plan_step *step, uint8_t late, uint8_t next)
{
    if (step->acker == late) step->acker = next;
    else step->partners = (step->partners & ~FSM_BIT(late)) | fsm_set_one(next);
    for (uint8_t i = 0; i < FSM_SERVERS_MAX && step->acker == FSM_SERVER_NONE; i++) {
        if (fsm_set_has(step->partners, i)) step->acker = i;
    }
    step->partners &= ~fsm_set_one(step->acker);
}

/* The acker to try after 'late': the best one that was not tried yet. When all were tried, a lossless cluster tries
 * them again in turn, for one may have recovered; any other cluster has none left. */
static uint8_t next_acker(const struct work *w, uint8_t late)
{
    const struct fsm_reign *reign = &w->cluster->reigns[0];
    fsm_set tried = reign->epoch == w->plan->epoch ? reign->ackers : 0;
    fsm_set except = fsm_plan_ackers(w->plan) | choose_given_up(w);
    uint8_t next = choose_acker(w, w->plan->to, except | tried), n = w->cluster->servers_n;
    for (uint8_t i = 1; needs_acker(w) && next == FSM_SERVER_NONE && i < n; i++) {
        uint8_t server = (uint8_t)((late + i) % n);
        if (!fsm_set_has(except, server)) next = choose_acker(w, w->plan->to, ~FSM_BIT(server));
    }
    return next;
}

/* True when its receiver is stopped and it has not executed all that it received, by a reading made since the step
 * began. */
bool failover_is_applying(const struct work *w, uint8_t server)
{
    const struct view_observation *o = evidence_self(w->in->view, server);
    const struct view_channel *ch = &o->facts.channels[0];
    if (!evidence_ok(w->cluster, o) || !evidence_is_after(o, work_step_ms(w)) || o->facts.channels_n != 1) return false;
    return ch->io == VIEW_IO_NO && ch->applier &&
           !position_contains(w->cluster->flavour, o->facts.executed, ch->received);
}

/* MySQL takes a replica that has a part of the old master's tail (A6). True for an acker that may have one: step REVOKE
 * has missed it, and it was not asked to follow yet. */
static bool was_missed(const struct work *w, uint8_t acker)
{
    const struct fsm_plan *p = w->plan;
    if (acker >= w->cluster->servers_n || traits_of(w->cluster)->refuses_replica_ahead) return false;
    if (p->from == p->to || p->fence == FENCE_NOT_NEEDED) return false; /* There is no tail. */
    if (p->step != STEP_ESTABLISH || p->found[acker].set || work_outcome(w, acker, VERB_FOLLOW) != NULL) return false;
    return evidence_channel_from(w->cluster, facts_of(w, acker), p->from) != NULL;
}

/* While such an acker receives, no probe shows how much it will have. So it is stopped first. */
static enum verb_kind attaching_verb(const struct work *w, uint8_t acker)
{
    if (!was_missed(w, acker) || work_is_done(w, acker, VERB_REVOKE)) return VERB_FOLLOW;
    const struct verb_outcome *o = work_outcome(w, acker, VERB_REVOKE);
    if (o != NULL && o->state == VERB_STATE_RUNNING) return VERB_REVOKE;
    return facts_of(w, acker)->channels[0].io != VIEW_IO_NO ? VERB_REVOKE : VERB_FOLLOW;
}

static bool has_tail(const struct work *w, uint8_t acker)
{
    if (!was_missed(w, acker) || attaching_verb(w, acker) != VERB_FOLLOW) return false;
    bool is_read = work_is_done(w, acker, VERB_REVOKE);
    return errant_hinders(w, is_read ? work_reading(w, acker, VERB_REVOKE)->received : choose_received(w, acker));
}

static const char *attaching_error(const struct work *w, uint8_t acker)
{
    if (has_tail(w, acker)) return "it has transactions that the new master lacks";
    return work_error(w, acker, attaching_verb(w, acker));
}

/* How long 'acker' has had to attach. A slow PROMOTE in the same step does not count. */
static int64_t attaching_ms(const struct work *w, uint8_t acker)
{
    const struct verb_outcome *o = work_outcome(w, w->plan->to, VERB_PROMOTE);
    if (o == NULL && acker < w->cluster->servers_n) o = work_outcome(w, acker, VERB_FOLLOW);
    bool is_first = o != NULL && (o->state == VERB_STATE_DONE || (o->state == VERB_STATE_RUNNING && o->attempts < 2));
    return is_first && o->age_ms < work_step_ms(w) ? o->age_ms : work_step_ms(w);
}

/* The acker does not attach: list another one, or none where that is allowed. True when it proposed. */
bool failover_replace_acker(struct work *w)
{
    uint8_t acker = awaited_acker(w);
    if (failover_acks(w) == 0) return false;
    bool is_hopeless = failover_is_refused(w, acker, VERB_FOLLOW) || has_tail(w, acker);
    int64_t far_ms = acker < w->cluster->servers_n ? evidence_self(w->in->view, acker)->far_ms : 0;
    int64_t limit_ms = FAILOVER_ACKER_MS + ACKER_TRIPS_N * far_ms;
    bool is_late = attaching_ms(w, acker) >= limit_ms || work_is_lost(w, acker, ACKER_LOST_MS) || is_hopeless;
    if (!is_late || !evidence_reached(w->cluster, w->in->view, w->plan->to)) return false;

    uint8_t next = next_acker(w, acker);
    /* The backlog of an acker may take hours. */
    bool is_early = w->plan->partners == 0 && attaching_ms(w, acker) < NO_ACKER_MS && !is_hopeless &&
                    !failover_is_applying(w, acker);
    if (next == FSM_SERVER_NONE && (needs_acker(w) || is_early)) return false;
    struct fsm_cmd_plan_step *step = work_advance(w, STEP_ESTABLISH);
    exchange(step, acker, next);
    if (next == FSM_SERVER_NONE) MARK(acker_replaced_by_none);
    else MARK(acker_replaced);
    if (next != FSM_SERVER_NONE) step->started_s[next] = facts_of(w, next)->started_s;
    TEXT_FORMAT(step->evidence, "%s did not attach: %s\n", work_name(w, acker), attaching_error(w, acker));
    WORK_WHY(w, "%s does not attach to %s; %s is tried", work_name(w, acker), work_name(w, w->plan->to),
             work_name(w, next));
    return true;
}

/* Ackers that were replaced are stopped again: only the acker that the reign rests on may be attached (A6). */
static void revoke_replaced(struct work *w)
{
    const struct fsm_reign *reign = &w->cluster->reigns[0];
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (reign->epoch != w->plan->epoch || !fsm_set_has(reign->ackers & ~fsm_plan_ackers(w->plan), i)) continue;
        MARK(acker_revoked_again);
        if (i != w->plan->from && evidence_reached(w->cluster, w->in->view, i)) (void)work_ask(w, i, VERB_REVOKE);
    }
}

/* MariaDB: true when the candidate's last transaction is of the acker, such as the reign row of a failed failover. */
static bool has_written_target(const struct work *w, uint8_t acker)
{
    if (!traits_of(w->cluster)->has_gtid_domains || w->plan->step != STEP_ESTABLISH) return false;
    return position_is_own(w->cluster->flavour, w->plan->target, "", w->cluster->servers[acker].server_id);
}

struct verb *failover_ask_follow(struct work *w, uint8_t server, bool is_acker)
{
    const struct fsm_finding *f = &w->plan->found[server];
    struct verb *v = work_ask_follow(w, server, w->plan->to, is_acker);
    if (v == NULL) return NULL;
    /* The new master must have all of that backlog. After a failover only REVOKE shows what a relay log holds. */
    bool is_covered = f->set && position_contains(w->cluster->flavour, w->plan->target, f->received);
    v->keeps_backlog = (w->plan->kind == PLAN_SWITCHOVER || is_covered) && choose_follows_at_once(w, server);
    return v;
}

/* True when no client can write without this acker. */
static bool is_needed(const struct work *w, uint8_t acker)
{
    return needs_acker(w) && next_acker(w, acker) == FSM_SERVER_NONE;
}

/* Asks the acker to follow. An acker that followed and was restarted since has stopped receiving: it is asked again
 * after a REVOKE, because a verb that is done is not repeated. */
static void ask_acker(struct work *w, uint8_t acker)
{
    if (failover_acks(w) == 0) return;
    if (attaching_verb(w, acker) == VERB_REVOKE) {
        (void)work_ask(w, acker, VERB_REVOKE);
        return;
    }
    const struct verb_outcome *o = work_outcome(w, acker, VERB_FOLLOW), *r = work_outcome(w, acker, VERB_REVOKE);
    bool is_over = work_is_done(w, acker, VERB_FOLLOW) && work_is_read_after(w, acker, o->age_ms) &&
                   facts_of(w, acker)->started_s != work_reading(w, acker, VERB_FOLLOW)->started_s;
    if (is_over) {
        MARK(acker_follows_anew);
        (void)work_ask(w, acker, VERB_REVOKE);
    }
    if (is_over || (r != NULL && r->state == VERB_STATE_RUNNING)) return;
    struct verb *follow = failover_ask_follow(w, acker, true);
    if (follow == NULL) return;
    if (has_written_target(w, acker)) work_target(follow, w->plan->target);
    follow->ends_locks = is_needed(w, acker); /* A report that locks it has to give way. */
}

/* --- ESTABLISH --- */

/* True when each acker reported its incarnation, or cannot be asked: then the incarnation seen last counts. */
static bool is_acker_known(const struct work *w)
{
    for (uint8_t i = 0; failover_acks(w) > 0 && i < w->cluster->servers_n; i++) {
        bool is_silent = fsm_set_has(fsm_plan_ackers(w->plan), i) && !work_is_done(w, i, VERB_FOLLOW);
        if (is_silent && evidence_reached(w->cluster, w->in->view, i)) return false;
    }
    return true;
}

/* G2: a head writes no row. It is proven again, by a row, before it opens. */
enum verb_kind failover_proving_verb(const struct work *w)
{
    return fsm_site_stays_closed(w->cluster) ? VERB_ATTACHED : VERB_REIGN_ROW;
}

/* Ends the step: the row is acknowledged. The proof rests on the incarnations that wrote and acknowledged it. */
static void end_establish(struct work *w)
{
    uint8_t to = w->plan->to;
    const struct fsm_reign *reign = &w->cluster->reigns[0];
    const struct view_reading *row = work_reading(w, to, failover_proving_verb(w));
    bool stays_closed = fsm_site_stays_closed(w->cluster) && !MUTANT(standby_opened);
    struct fsm_cmd_plan_step *step = work_advance(w, stays_closed ? STEP_REPOINT : STEP_OPEN);
    (void)TEXT_COPY(step->target, row->executed);
    step->started_s[to] = row->started_s;
    step->no_tx = row->no_tx;
    failover_add_coordinates(w, row, step);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (reign->epoch != w->plan->epoch || !fsm_set_has(reign->ackers, i)) continue;
        /* An acker that was replaced may still attach, in the incarnation in which it was asked to. */
        step->started_s[i] = work_is_done(w, i, VERB_FOLLOW) ? work_reading(w, i, VERB_FOLLOW)->started_s
                                                             : facts_of(w, i)->started_s;
    }
}

/* ATTACHED switches semi-sync off and on when no acker comes, and a probe may fall between the two. */
static bool may_be_switching(const struct work *w, const struct view_observation *seen)
{
    const struct verb_outcome *o = work_outcome(w, w->plan->to, VERB_ATTACHED);
    if (o == NULL || !traits_of(w->cluster)->ack_thread_deadlocks) return false;
    return o->state == VERB_STATE_RUNNING || (o->state == VERB_STATE_DONE && !evidence_is_after(seen, o->age_ms));
}

/* PROMOTE switches semi-sync on last, and it or the first attempt of the next verb is still the newest. */
static bool may_be_from_promote(const struct work *w, const struct view_observation *seen)
{
    const struct verb_outcome *o = &w->in->outcomes[w->plan->to];
    if (w->plan->step != STEP_ESTABLISH || work_outcome(w, w->plan->to, o->kind) == NULL) return false;
    if (o->kind != VERB_PROMOTE && o->attempts > 1) return false;
    if (evidence_is_after(seen, o->age_ms)) return false;
    MARK(candidate_read_during_promote);
    return true;
}

static bool has_lost_semi_sync(const struct work *w)
{
    uint8_t to = w->plan->to;
    const struct view_observation *seen = evidence_self(w->in->view, to);
    bool is_seen = work_reads(w, to) && evidence_is_after(seen, work_step_ms(w));
    bool is_set = seen->facts.source_enabled || !seen->facts.read_only;
    if (failover_acks(w) == 0 || !is_seen || is_set) return false;
    return !may_be_switching(w, seen) && !may_be_from_promote(w, seen);
}

/* The candidate was restarted after PROMOTE: the settings of PROMOTE are gone, perhaps also a part of its target, and
 * this plan does not repeat that step. The next plan promotes this candidate again, or another one. */
bool failover_fail_restarted(struct work *w)
{
    uint8_t to = w->plan->to;
    if (work_step_ms(w) < FAILOVER_LOST_MS) return false; /* This leader has hardly tried (L3). */
    if (!work_has_met_restart(w, to) && !has_lost_semi_sync(w)) return false;
    MARK(candidate_restarted);
    WORK_FAIL(w, candidate_restarted, work_name(w, to), fsm_step_name(w->plan->step));
    return true;
}

/* One that still executes its relay log could not open sooner than it can acknowledge. */
static bool has_other_candidate(const struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i != w->plan->to && i != w->plan->from && choose_problem(w, i) == NULL && !failover_is_busy(w, i)) {
            return true;
        }
    }
    return false;
}

/* The next plan has to prove the ended reigns again. An acker that is lost or has restarted proves nothing (A4). */
static bool would_have_proof(const struct work *w)
{
    uint64_t started_s[FSM_SERVERS_MAX] = {0};
    if (work_reads(w, w->plan->from)) return true; /* It may prove its own reign. */
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) started_s[i] = work_reads(w, i) ? facts_of(w, i)->started_s : 0;
    for (const struct fsm_reign *r = w->plan->ended_reigns; r < w->plan->ended_reigns + w->plan->ended_reigns_n; r++) {
        if (!r->lossless || r->loss_accepted || fsm_reign_is_revoked(w->cluster, r, r->ackers, started_s)) continue;
        MARK(candidate_keeps_proof);
        return false;
    }
    return true;
}

/* True when the old master was only away, and is back with all its data: restarted, or still open. */
static bool can_master_continue(const struct work *w)
{
    const struct fsm_plan *p = w->plan;
    const struct view_facts *f = facts_of(w, p->from);
    bool was_away = text_equal(p->verdict, diagnosis_name(DIAGNOSIS_GONE)) ||
                    text_equal(p->verdict, diagnosis_name(DIAGNOSIS_SILENT));
    /* It may have been back before the plan began. */
    bool was_back = text_equal(p->verdict, diagnosis_name(DIAGNOSIS_RESTARTED)) && p->from != p->to && f->read_only;
    if ((!was_away && !was_back) || !work_reads(w, p->from)) return false;
    if (!f->durable || !position_contains(w->cluster->flavour, f->binlog, p->target)) return false; /* A4 */
    if (ackers_are_too_few(w, p->from, choose_given_up(w))) return false;
    if (f->read_only) return reopen_is_fit(w, p->from);
    return p->fence == FENCE_F1_ACKS_REVOKED && f->source_on; /* Its commits only wait for an acker. */
}

/* True when it was only cut off, and is still open. A former leader may have written the row that it would lack. */
static bool is_master_open(const struct work *w)
{
    if (facts_of(w, w->plan->from)->read_only || w->cluster->paused || !can_master_continue(w)) return false;
    if (!position_contains(w->cluster->flavour, w->plan->target, facts_of(w, w->plan->to)->binlog)) return false;
    MARK(candidate_yields_to_open_master);
    return true;
}

/* The old master is back, and could continue with this candidate as its acker. */
static bool is_master_back(const struct work *w)
{
    uint8_t from = w->plan->from;
    if (!work_reads(w, from) || !facts_of(w, from)->durable) return false;
    if (!facts_of(w, from)->read_only && !is_master_open(w)) return false;
    if (work_outcome(w, w->plan->to, VERB_REIGN_ROW) != NULL) return false; /* The old master would lack that row. */
    uint8_t acker = awaited_acker(w);
    if (acker != FSM_SERVER_NONE && failover_is_busy(w, acker)) return false;
    MARK(candidate_yields_to_master);
    return true;
}

static bool has_all_of_candidate(const struct work *w, uint8_t server)
{
    if (server == w->plan->to || choose_problem_of_holder(w, server) != NULL) return false;
    return position_contains(w->cluster->flavour, facts_of(w, server)->executed, facts_of(w, w->plan->to)->binlog);
}

/* A lock does not count: a failover ends one that holds up its only acker. */
static bool is_catching_up(const struct work *w, uint8_t server)
{
    enum { LOCKED_MS = 5000 }; /* Without any progress. */
    return failover_is_busy(w, server) && facts_of(w, server)->held_up_ms < LOCKED_MS;
}

/* True when that server needs neither data nor an acknowledgement from a master that continues. The cluster file may
 * leave its promotion to an operator, whose command is refused while this plan runs. */
static bool could_replace_master(const struct work *w, uint8_t server)
{
    uint8_t master = w->plan->to;
    if (server == master || choose_problem_of_named(w, server, false) != NULL) return false;
    if (work_select(w, ~(fsm_set)0, has_all_of_candidate) == 0) return false;
    if (failover_is_busy(w, server)) return false; /* Its backlog may outlast the fault of the network. */
    fsm_set slow = work_select(w, ~FSM_BIT(master), is_catching_up); /* So may that of its acker. */
    if (ackers_are_too_few(w, server, FSM_BIT(master) | slow | choose_given_up(w))) return false;
    MARK(unfollowed_master_yields);
    return true;
}

/* A former master may reach the master that no replica reaches, but rejoins only between two plans. */
static bool could_get_acker(const struct work *w)
{
    if (!reopen_may_begin(w)) return false; /* No further plan would begin. */
    return work_reads(w, w->plan->to) && returning_could_follow_master(w);
}

/* An operator's choice yields to no replica. */
static bool has_other_way(const struct work *w)
{
    const struct fsm_plan *p = w->plan;
    if (p->from == p->to && p->by_operator) return false;
    if (p->from == p->to) return work_select(w, ~(fsm_set)0, could_replace_master) != 0 || could_get_acker(w);
    return (!p->by_operator && has_other_candidate(w) && would_have_proof(w)) || is_master_back(w);
}

/* For how long ackers have been tried, by all leaders, as measured by wall clocks. A leader elected before the step
 * began measures it with its own steady clock, which never jumps. */
static int64_t unfollowed_ms(const struct work *w)
{
    int64_t wall_ms = (w->in->wall.us - w->plan->step_at[STEP_PROMOTE].us) / 1000;
    bool is_own = w->in->led_ms > w->in->step_ms + OWN_MS;
    if (is_own && w->plan->step_at[STEP_PROMOTE].us != 0 && wall_ms - w->in->step_ms > WORK_GIVE_UP_MS)
        MARK(candidate_timed_by_own_clock);
    return is_own || wall_ms < w->in->step_ms ? w->in->step_ms : wall_ms;
}

/* True while a replica that has come back is still to have its turn. The next plan could need the lost acker, to show
 * that this candidate has written no row. */
static bool has_acker_to_try(const struct work *w)
{
    const struct fsm_reign *reign = &w->cluster->reigns[0];
    uint8_t acker = awaited_acker(w);
    if (acker == FSM_SERVER_NONE || reign->epoch != w->plan->epoch) return false;
    if (work_select(w, reign->ackers, work_reads) == reign->ackers) return false; /* None is lost. */
    uint8_t untried = choose_acker(w, w->plan->to, reign->ackers | choose_given_up(w));
    if (!work_reads(w, acker)) return untried != FSM_SERVER_NONE;
    const struct verb_outcome *o = work_outcome(w, acker, attaching_verb(w, acker));
    return work_step_ms(w) < FAILOVER_ACKER_MS && (o == NULL || o->error[0] == '\0');
}

/* True when the candidate refuses the only replica that could acknowledge, as for purged binary logs. */
static bool refuses_only_acker(const struct work *w)
{
    uint8_t acker = awaited_acker(w);
    return acker != FSM_SERVER_NONE && failover_is_refused(w, acker, VERB_FOLLOW) && is_needed(w, acker);
}

/* A lossless cluster waits until an acker acknowledges. But perhaps no acker ever reaches this candidate, though the
 * leader does: then the next plan tries another candidate (choose_candidate). */
static bool fail_unfollowed(struct work *w)
{
    int64_t since_ms = unfollowed_ms(w);
    if (!needs_acker(w)) return false;
    bool yields_at_once = w->plan->from != w->plan->to && refuses_only_acker(w) && is_master_back(w);
    if (since_ms < UNFOLLOWED_MS && !yields_at_once) return false;
    if (w->plan->by_operator && !reopen_may_begin(w)) return false;
    if (w->plan->step_at[STEP_PROMOTE].us == 0 || !has_other_way(w)) return false;
    /* This leader may reach ackers that the last one did not (L3). */
    if (w->in->led_ms < 2 * FAILOVER_ACKER_MS) return false;
    if (has_acker_to_try(w)) {
        MARK(candidate_tries_returned_acker);
        return false;
    }
    MARK(candidate_unfollowed);
    if (since_ms < UNFOLLOWED_MS) MARK(refused_acker_yields_to_master);
    if (w->plan->by_operator) MARK(operator_candidate_unfollowed);
    uint8_t acker = awaited_acker(w);
    WORK_FAIL(w, none_attaches, work_name(w, w->plan->to), work_name(w, acker), attaching_error(w, acker));
    return true;
}

static bool has_long_backlog(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    /* One that has kept its backlog may not reach the candidate. */
    bool is_connecting = f->channels_n == 1 && f->channels[0].io == VIEW_IO_CONNECTING && failover_is_busy(w, server);
    if (!failover_is_applying(w, server) && !is_connecting) return false;
    return f->backlog.least_ms >= BACKLOG_MS || f->unmoved_ms >= BACKLOG_MS;
}

/* A replica may acknowledge for a new source only after its backlog. The old master can have an acker at once. */
static bool fail_lagging_ackers(struct work *w)
{
    uint8_t to = w->plan->to, acker = awaited_acker(w);
    if (!needs_acker(w) || w->plan->by_operator) return false;
    if (w->cluster->paused) return false; /* No further plan would begin. */
    if (work_outcome(w, to, VERB_REIGN_ROW) != NULL) return false; /* The old master would lack that row. */
    if (!position_contains(w->cluster->flavour, w->plan->target, facts_of(w, to)->binlog)) return false; /* Likewise. */
    /* The step begins again with each acker that is tried, so the plan's age counts. */
    int64_t age_ms = (w->in->wall.us - w->plan->started.us) / 1000;
    if (age_ms < BACKLOG_MS && w->in->step_ms < BACKLOG_MS) return false; /* The clock may have been set back. */
    if (w->in->step_ms < FAILOVER_ACKER_MS) return false; /* This leader has hardly tried (L3). */
    fsm_set lagging = work_select(w, ~FSM_BIT(to), has_long_backlog);
    if (!fsm_set_has(lagging, acker) || !ackers_are_too_few(w, to, lagging | choose_given_up(w))) return false;
    if (!can_master_continue(w)) return false;
    MARK(lagging_acker_yields_to_master);
    if (text_equal(w->plan->verdict, diagnosis_name(DIAGNOSIS_RESTARTED))) MARK(lagging_acker_yields_to_restarted);
    WORK_FAIL(w, none_attaches, work_name(w, to), work_name(w, acker),
              "it still executes its relay log, and the old master is back");
    return true;
}

/* True when a further plan could replace this one. It would read a missed acker in time, and keep its tail. */
static bool may_begin_anew(const struct work *w)
{
    const struct fsm_plan *last = work_newest_ended(w, PLAN_FAILOVER);
    if (w->plan->by_operator || !reopen_may_begin(w)) return false; /* None would begin. */
    if (w->plan->fence != FENCE_F1_ACKS_REVOKED || !would_have_proof(w)) return false; /* It may find no proof. */
    if (last != NULL && last->epoch > w->cluster->epoch) return false; /* L1: each one may miss that acker. */
    return work_outcome(w, w->plan->to, VERB_REIGN_ROW) == NULL; /* The old master would lack that row. */
}

/* An acker with a tail is quarantined just after the opening, and needs a rebuild. So it follows as a last resort. */
static bool is_held_back(const struct work *w, uint8_t acker)
{
    if (!has_tail(w, acker) || (is_needed(w, acker) && !may_begin_anew(w))) return false;
    MARK(acker_has_tail);
    return true;
}

static bool fail_acker_with_tail(struct work *w)
{
    if (work_step_ms(w) < FAILOVER_LOST_MS) return false; /* This leader has hardly tried (L3). */
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(fsm_plan_ackers(w->plan), i) || !is_held_back(w, i) || !is_needed(w, i)) continue;
        MARK(acker_with_tail_ends_plan);
        WORK_FAIL(w, none_attaches, work_name(w, w->plan->to), work_name(w, i), attaching_error(w, i));
        return true;
    }
    return false;
}

/* A member that could acknowledge when its maintenance has ended; FSM_SERVER_NONE: there is none. */
static uint8_t find_in_maintenance(const struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_server *s = &w->cluster->servers[i];
        if (s->state == SERVER_MEMBER && s->maintenance && i != w->plan->from && i != w->plan->to) return i;
    }
    return FSM_SERVER_NONE;
}

/* Also says why its acker does not attach: an operator needs the cause to repair it. */
static void wait_for_acker(struct work *w, enum verb_kind kind)
{
    uint8_t to = w->plan->to, acker = awaited_acker(w);
    work_wait_for(w, to, kind);
    if (needs_acker(w) && acker != FSM_SERVER_NONE && work_is_lost(w, acker, UNFOLLOWED_MS)) {
        MARK(candidate_stays_alone);
        uint8_t spare = find_in_maintenance(w);
        if (spare != FSM_SERVER_NONE) {
            MARK(candidate_needs_server_in_maintenance);
            WORK_WHY(w, "%s needs a semi-sync replica: bring %s back, or end the maintenance of %s", work_name(w, to),
                     work_name(w, acker), work_name(w, spare));
            return;
        }
        WORK_WHY(w, "%s needs %s as semi-sync replica: bring it back. If it cannot return, apply prefer-lossless: "
                    "commits are then unprotected", work_name(w, to), work_name(w, acker));
        return;
    }
    if (refuses_only_acker(w)) {
        MARK(candidate_refuses_only_acker);
        WORK_WHY(w, "%s needs %s as semi-sync replica, and refuses it. To continue with unprotected commits, "
                    "apply prefer-lossless. Cause: %s",
                 work_name(w, to), work_name(w, acker), attaching_error(w, acker));
        return;
    }
    const struct verb_outcome *o = work_outcome(w, acker, attaching_verb(w, acker));
    if (o == NULL) return;
    if (o->error[0] == '\0') {
        if (work_step_ms(w) >= FAILOVER_ACKER_MS && o->state != VERB_STATE_DONE && failover_is_busy(w, acker)) {
            WORK_WHY(w, "%s: %s acknowledges for %s when it has executed its relay log", work_doing(w),
                     work_name(w, acker), work_name(w, to));
        }
        return;
    }
    WORK_WHY(w, "%s: %s does not acknowledge for %s yet: %s", work_doing(w), work_name(w, acker),
             work_name(w, to), o->error);
}

/* The reign row is written once the acker was seen attached; the row's own acknowledgement is the proof. After a
 * refused row, the attached ackers are read again. */
enum verb_kind failover_ask_reign_row(struct work *w)
{
    uint8_t to = w->plan->to;
    const struct verb_outcome *row = work_outcome(w, to, VERB_REIGN_ROW);
    bool is_attached = work_is_done(w, to, VERB_ATTACHED) || (row != NULL && row->state != VERB_STATE_FAILED);
    enum verb_kind kind = is_attached ? failover_proving_verb(w) : VERB_ATTACHED;
    struct verb *v = work_ask(w, to, kind);
    if (v == NULL) return kind;
    v->k = failover_acks(w);
    v->started_s = w->plan->to_started_s;
    v->has_lost = !is_attached && v->k > 0 && !proof_sees_other(w, to, fsm_plan_ackers(w->plan));
    v->omits_epoch = overrun_relies_on_reign_row(w);
    (void)TEXT_COPY(v->master_name, work_name(w, to));
    return kind;
}

/* True while an acker is being pointed at the candidate. Polls of the candidate could not find it yet, and would slow
 * it down where both share their processors. */
static bool awaits_follow(struct work *w)
{
    if (failover_acks(w) == 0 || work_step_ms(w) >= FOLLOW_MS) return false;
    if (work_outcome(w, w->plan->to, VERB_ATTACHED) != NULL) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct verb_outcome *o = work_outcome(w, i, VERB_FOLLOW);
        if (!fsm_set_has(fsm_plan_ackers(w->plan), i) || (o != NULL && o->state != VERB_STATE_RUNNING)) continue;
        work_wait_for(w, i, VERB_FOLLOW);
        return true;
    }
    return false;
}

void failover_establish(struct work *w)
{
    MUST(w->plan->step == STEP_ESTABLISH);
    uint8_t to = w->plan->to;
    if (is_to_promote(w) && !is_promoted(w)) return;
    const struct verb_outcome *row = work_outcome(w, to, VERB_REIGN_ROW);
    if (row != NULL && row->state == VERB_STATE_FAILED) MARK(reign_row_refused);
    if (row != NULL && row->state == VERB_STATE_UNKNOWN) MARK(reign_row_unknown);
    if (work_is_done(w, to, failover_proving_verb(w)) && is_acker_known(w)) {
        end_establish(w);
        if (MUTANT(act_uncommitted)) failover_ask_open(w);
        return;
    }
    if (failover_fail_restarted(w) || fail_lagging_ackers(w) || fail_unfollowed(w) || fail_acker_with_tail(w)) return;
    revoke_replaced(w);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_set_has(fsm_plan_ackers(w->plan), i) && !is_held_back(w, i)) ask_acker(w, i);
    }
    if (awaits_follow(w)) return;
    enum verb_kind kind = failover_ask_reign_row(w);
    if (failover_replace_acker(w) || work_is_lost(w, to, FAILOVER_LOST_MS)) {
        if (!w->update->propose) (void)failover_fail_if_stuck(w, kind);
        return;
    }
    wait_for_acker(w, kind);
}
