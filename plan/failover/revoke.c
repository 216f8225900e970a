/* REVOKE, the first step of a failover: end every listed reign, read what was received, choose (A3, A4, A8). PURE.
 *
 * Happy path: REVOKE runs on all ackers of all listed reigns (required) and on every other follower (optional), in
 * parallel. When every reign is fenced, the other followers get a short time to answer; then the union of the received
 * transactions is the target, the candidate is confirmed, and APPLY begins. A master that still answers is asked to
 * CLOSE. When an operator replaces a living master, CLOSE comes first, with its ackers attached, so that waiting
 * commits are acknowledged.
 * A replica may have been written to by hand, under the number of a transaction that was acknowledged meanwhile:
 * servers that received such writes are left behind, and nothing is fetched from the one that wrote them.
 * Failure modes: an acker cannot be reached (the plan fails after a while and names it, unless the master itself was
 * closed and holds all it acknowledged); the candidate cannot be reached (another one is chosen); received positions
 * contradict (a server with transactions that no acker has is quarantined). */
#include "plan/failover/revoke.h"

#include <string.h>

#include "fsm/fencing.h"
#include "fsm/kind.h"
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/position.h"
#include "model/relay_log.h"
#include "plan/doubt.h"
#include "plan/errant.h"
#include "plan/evidence.h"
#include "plan/failover/failover.h"
#include "plan/outside.h"
#include "plan/reject.h"
#include "plan/rules/ackers.h"
#include "plan/rules/async.h"
#include "plan/rules/choose.h"
#include "plan/rules/head.h"
#include "plan/rules/stop.h"
#include "plan/rules/stopped.h"
#include "plan/series.h"
#include "plan/sick.h"
#include "plan/standby.h"
#include "plan/unit.h"
#include "plan/zones.h"

enum {
    OPTIONAL_MS = 300, /* For optional followers, after the required ones are done. */
    OPTIONAL_TRIPS_N = 10, /* And so many round trips more for a far one. */
    DRAIN_MS = 500,    /* For the candidate to receive the end of a closed master. */
    OTHERS_MS = 2000,  /* For servers that may have executed what a stopped applier has only in its relay log. */
    SALVAGE_MS = 30000, /* For relay logs without which the next plan may succeed. */
    PROBE_MS = 1000,   /* For the probe that some findings need after REVOKE. */
    NO_PROOF_MS = 3000 /* Before an operator's --accept-loss is used. */
};

/* --- asking --- */

static bool can_be_closed(const struct work *w)
{
    if (sick_cannot_close(w->cluster, w->in->view, old_master(w))) return false;
    /* No replica reaches it: a proof that rested on its closing would need transactions that none can fetch. */
    if (!w->plan->by_operator && text_equal(w->plan->verdict, diagnosis_name(DIAGNOSIS_BLOCKED))) return false;
    return work_reads(w, old_master(w));
}

/* MySQL: a commit on an earlier candidate waits for an acker, even when its session was killed. Until CLOSE ends that
 * wait, the server can neither be promoted nor follow. A failover may succeed without it, so CLOSE gets one attempt. */
static bool has_waiting_commit(const struct work *w, uint8_t server)
{
    const struct verb_outcome *o = &w->in->outcomes[server];
    const struct view_facts *f = facts_of(w, server);
    if (!traits_of(w->cluster)->has_gtid_sets || !work_reads(w, server) || f->wait_sessions == 0) return false;
    if (view_first_link(f) != NULL) return false; /* CLOSE would kill its applier. */
    if (work_step_ms(w) >= OTHERS_MS) return false;
    if (work_outcome(w, server, o->kind) != NULL && (o->kind != VERB_CLOSE || o->state != VERB_STATE_RUNNING)) {
        return false;
    }
    MARK(revoke_ends_waiting_commit);
    return true;
}

/* True for an open candidate of an earlier plan: it is closed before it begins another reign, or is replaced. CLOSE
 * also ends the sessions of probes, so a server that cannot be read for a moment still has to be closed. A server that
 * was revoked while it could not be read is closed if it is then seen to be open. */
static bool is_to_close(const struct work *w, uint8_t server)
{
    const struct view_observation *seen = evidence_self(w->in->view, server);
    const struct verb_outcome *revoked = work_outcome(w, server, VERB_REVOKE);
    if (!choose_was_promoted(w, server) || work_is_done(w, server, VERB_CLOSE)) return false;
    if (has_waiting_commit(w, server)) return true;
    if (!work_reads(w, server)) return work_outcome(w, server, VERB_CLOSE) != NULL;
    bool is_older = revoked != NULL &&
                    (revoked->state == VERB_STATE_RUNNING || !evidence_is_after(seen, revoked->age_ms));
    if (seen->facts.read_only || is_older) return false;
    MARK(revoke_closes_promoted);
    return true;
}

/* The next verb for a follower. A restarted server first executes what its relay log still holds, because that may be
 * the last copy of acknowledged transactions. Then REVOKE is repeated. */
static enum verb_kind next_verb(const struct work *w, uint8_t server)
{
    const struct verb_outcome *revoked = work_outcome(w, server, VERB_REVOKE);
    const struct verb_outcome *salvaged = work_outcome(w, server, VERB_SALVAGE);
    bool has_forgotten = revoked != NULL && revoked->state == VERB_STATE_FAILED && revoked->forgotten;
    bool continues = salvaged != NULL && salvaged->state != VERB_STATE_DONE &&
                   (salvaged->state != VERB_STATE_FAILED || salvaged->forgotten);
    if (is_to_close(w, server)) return VERB_CLOSE;
    if ((!has_forgotten && !continues) || !revoke_may_execute(w, server)) return VERB_REVOKE;
    MARK(revoke_salvages);
    return VERB_SALVAGE;
}

static bool can_answer(const struct work *w, uint8_t server)
{
    if (stopped_is_spared(w, server)) return false; /* It gets no further verb. */
    return evidence_reached(w->cluster, w->in->view, server) || work_has_missed_probe(w, server);
}

/* True while it executes what its relay log holds, or is about to: a loss is accepted only after that. */
static bool is_salvaging(const struct work *w, uint8_t server)
{
    const struct verb_outcome *o = work_outcome(w, server, VERB_SALVAGE);
    bool is_over = o != NULL && o->state == VERB_STATE_FAILED && o->stuck;
    return next_verb(w, server) == VERB_SALVAGE && !is_over && can_answer(w, server);
}

static fsm_set salvaging(const struct work *w)
{
    return work_select(w, ~(fsm_set)0, is_salvaging);
}

/* True while its position is being read, and no attempt has failed. A relay log may outlast the time of the step, and
 * it counts only by the REVOKE after it. */
static bool is_reporting(const struct work *w, uint8_t server)
{
    const struct verb_outcome *o = work_outcome(w, server, VERB_REVOKE);
    if (!can_answer(w, server)) return false;
    if (o == NULL) return work_is_done(w, server, VERB_SALVAGE);
    if (o->state == VERB_STATE_RUNNING) return o->error[0] == '\0';
    return o->state == VERB_STATE_DONE && !o->stuck && o->age_ms < PROBE_MS;
}

static void ask_followers(struct work *w, struct revoke *r)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_server *s = &w->cluster->servers[i];
        bool is_optional = work_may_touch(w, i) && evidence_reached(w->cluster, w->in->view, i);
        if (i == old_master(w) || s->identity[0] == '\0' || stopped_is_spared(w, i)) continue;
        if (!fsm_set_has(r->ackers, i) && !is_optional) continue;
        r->asked |= FSM_BIT(i);
        if (!fsm_set_has(r->asked, old_master(w)) && reject_is_awaited(w, i)) continue;
        struct verb *v = work_ask(w, i, next_verb(w, i));
        if (v != NULL) v->is_source_silent = reject_would_wait(w, i);
    }
}

/* True while a living master that an operator replaces is not closed yet, or the candidate still receives its last
 * transactions. */
static bool is_closing_first(struct work *w)
{
    uint8_t from = old_master(w);
    if (!w->plan->by_operator) return false;
    if (!work_is_done(w, from, VERB_CLOSE)) {
        WORK_WHY(w, "ending the clients of %s and making it read-only before anything else", work_name(w, from));
        return can_be_closed(w);
    }
    MARK(revoke_drains);
    const char *last = work_reading(w, from, VERB_CLOSE)->executed;
    WORK_WHY(w, "%s is read-only; %s receives the rest", work_name(w, from), work_name(w, w->plan->to));
    return work_outcome(w, from, VERB_CLOSE)->age_ms < DRAIN_MS &&
           !position_contains(w->cluster->flavour, choose_received(w, w->plan->to), last);
}

/* --- what was found --- */

/* Removes what the server has from outside of the cluster: no other server needs that. */
static void leave_out(const struct work *w, struct fsm_finding *f, uint8_t server)
{
    const struct view_manager *self = &w->in->view->managers[w->in->view->self];
    if (self->servers[server].facts.outside_n == 0) return;
    outside_leave_out(w->cluster, self, server, f->received);
    outside_leave_out(w->cluster, self, server, f->executed);
}

static void find(const struct work *w, struct revoke *r, uint8_t server, const struct view_reading *reading)
{
    struct fsm_finding *f = &r->found[server];
    (void)TEXT_COPY(f->received, MUTANT(choose_executed) ? reading->executed : reading->received);
    (void)TEXT_COPY(f->executed, reading->executed);
    /* What was executed was received, even if the relay log shows less. */
    f->set = reading->set && position_add(w->cluster->flavour, f->received, reading->executed);
    leave_out(w, f, server);
}

/* Its old relay log may have held the tail of an earlier master. The next probe shows that. */
static bool is_unread_since_salvage(const struct work *w, uint8_t server, const struct verb_outcome *o)
{
    const struct view_observation *seen = evidence_self(w->in->view, server);
    if (!async_is_unprotected(w->cluster) || !work_reads(w, server) || evidence_is_after(seen, o->age_ms)) return false;
    if (seen->facts.channels_n != 1 || !relay_log_is_salvaged_after_restart(&seen->facts.channels[0])) return false;
    MARK(revoke_reads_salvaged);
    return true;
}

/* A server that was promoted before has its own transactions only in its binary log, as long as its old channel exists:
 * the log must be read after REVOKE. False: it was not read yet. */
static bool find_own(const struct work *w, struct revoke *r, uint8_t server, const struct verb_outcome *o)
{
    const struct view_observation *seen = evidence_self(w->in->view, server);
    struct fsm_finding *f = &r->found[server];
    if (!choose_was_promoted(w, server)) return true;
    if (!work_reads(w, server)) return false;
    MARK(revoke_reads_promoted);
    if (!evidence_is_after(seen, o->age_ms)) return false;
    return position_add(w->cluster->flavour, f->received, seen->facts.binlog) &&
           position_add(w->cluster->flavour, f->executed, seen->facts.binlog);
}

/* A server that lost its received position proves nothing; what it executed can be fetched from it. */
static void find_forgotten(const struct work *w, struct revoke *r, uint8_t server, const struct verb_outcome *o)
{
    struct fsm_finding *f = &r->found[server];
    const struct view_reading *reading = work_reading(w, server, o->kind);
    if (!reading->set) return;
    r->stopped |= FSM_BIT(server);
    r->started_s[server] = reading->started_s;
    if (o->stuck) r->unsaved |= FSM_BIT(server);
    (void)TEXT_COPY(f->received, reading->executed);
    (void)TEXT_COPY(f->executed, reading->executed);
    leave_out(w, f, server);
    if (find_own(w, r, server, o)) r->partial |= FSM_BIT(server);
}

/* True when the old master stored the plan's token as it was closed, and was then seen without a receiver and with its
 * flag off: if it is still an acker of a reign that was given up, it counts as revoked (A3). */
static bool is_quiet(const struct work *w, uint8_t server, const struct verb_outcome *closed)
{
    const struct view_observation *o = evidence_self(w->in->view, server);
    if (!work_reads(w, server)) return false;
    if (!evidence_is_after(o, closed->age_ms) || o->facts.replica_enabled) return false;
    if (o->facts.started_s != work_reading(w, server, VERB_CLOSE)->started_s) return false;
    for (uint8_t c = 0; c < o->facts.channels_n && c < VIEW_CHANNELS_MAX; c++) {
        if (o->facts.channels[c].io != VIEW_IO_NO) return false;
    }
    return o->facts.channels_n <= VIEW_CHANNELS_MAX;
}

/* True when its own transactions are not needed any more: an operator accepted their loss, or its site has, and the
 * server waits to be rebuilt (S5). */
static bool is_given_up(const struct work *w, uint8_t server)
{
    if (w->cluster->servers[server].state == SERVER_MEMBER) return false;
    /* G5: the site has left these transactions behind. What it shares with the primary, it can get from there. */
    if (fsm_site_stays_closed(w->cluster) && w->cluster->servers[server].fork.stage != fsm_fork_stage_none) {
        MARK(revoke_leaves_forked_acker);
        return true;
    }
    /* One that waits for a rebuild gets no fork, but has missed the undo all the same. */
    if (fsm_site_is_standby(w->cluster) && w->cluster->last_forked != 0) {
        MARK(revoke_leaves_unchecked_acker);
        return true;
    }
    for (uint8_t i = 0; i < w->cluster->reigns_n; i++) {
        const struct fsm_reign *reign = &w->cluster->reigns[i];
        if (!reign->loss_accepted && fsm_set_has(reign->ackers, server)) return false;
    }
    return true;
}

static const struct verb_outcome *last_outcome(const struct work *w, uint8_t server)
{
    const struct verb_outcome *salvaged = work_outcome(w, server, VERB_SALVAGE);
    return salvaged != NULL ? salvaged : work_outcome(w, server, VERB_REVOKE);
}

/* MySQL: only a probe after REVOKE shows all that came from the master. Without one nothing is taken out of the
 * finding, because it may have been acknowledged. */
static void find_errant(const struct work *w, struct revoke *r, uint8_t server, const struct verb_outcome *o)
{
    const struct view_observation *seen = evidence_self(w->in->view, server);
    if (!errant_is_in(w, r->found[server].received)) return;
    r->errant |= FSM_BIT(server);
    if (!evidence_ok(w->cluster, seen) || seen->facts.started_s != r->started_s[server]) return;
    if (!evidence_is_after(seen, o->age_ms)) {
        r->suspect |= FSM_BIT(server);
        return;
    }
    if (!errant_hinders(w, r->found[server].received)) {
        MARK(revoke_passes_over_errant);
        r->errant &= ~FSM_BIT(server);
    }
    errant_leave_out(w, r->found[server].received);
    errant_leave_out(w, r->found[server].executed);
}

static void find_all(const struct work *w, struct revoke *r)
{
    r->last_ms = INT64_MAX;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct verb_outcome *o = last_outcome(w, i);
        if (i == old_master(w) || o == NULL) continue;
        if (o->state == VERB_STATE_FAILED && o->forgotten) find_forgotten(w, r, i, o);
        if (o->state != VERB_STATE_DONE || o->kind != VERB_REVOKE) continue;
        const struct view_reading *reading = work_reading(w, i, VERB_REVOKE);
        find(w, r, i, reading);
        if (r->found[i].set) r->found[i].set = find_own(w, r, i, o);
        if (!r->found[i].set) continue;
        r->done |= FSM_BIT(i);
        r->started_s[i] = reading->started_s;
        if (o->stuck) r->stuck |= FSM_BIT(i);
        if (is_given_up(w, i)) r->given_up |= FSM_BIT(i);
        bool is_acker = fsm_set_has(r->ackers, i);
        if (!is_acker && choose_is_errant(w, r->found[i].received)) r->errant |= FSM_BIT(i);
        find_errant(w, r, i, o);
        if (is_unread_since_salvage(w, i, o)) r->suspect |= FSM_BIT(i);
        if (is_acker && o->age_ms < r->last_ms) r->last_ms = o->age_ms;
    }
    if (!work_is_done(w, old_master(w), VERB_CLOSE)) return;
    const struct verb_outcome *o = work_outcome(w, old_master(w), VERB_CLOSE);
    const struct view_reading *reading = work_reading(w, old_master(w), VERB_CLOSE);
    find(w, r, old_master(w), reading);
    r->is_closed = r->found[old_master(w)].set;
    if (is_quiet(w, old_master(w), o)) {
        r->quiet = FSM_BIT(old_master(w));
        r->started_s[old_master(w)] = reading->started_s;
    }
    if (r->is_closed && o->age_ms < r->last_ms) r->last_ms = o->age_ms;
}

/* Where the cluster file does not let stopped ackers suffice. */
static enum fsm_fence fence_besides_acks(const struct work *w, const struct revoke *r)
{
    if (r->is_closed || stop_is_gone(w)) return FENCE_F2_CLOSED;
    return r->stop.fence;
}

/* What proves the end of the reigns of other servers than 'to', whatever the cluster file wants besides. */
static enum fsm_fence proof_of(const struct work *w, const struct revoke *r, uint8_t to)
{
    enum fsm_fence fence = FENCE_F1_ACKS_REVOKED;
    for (uint8_t i = 0; !fsm_site_stays_closed(w->cluster) && i < w->cluster->reigns_n; i++) {
        const struct fsm_reign *reign = &w->cluster->reigns[i];
        if (reign->master == to || reign->loss_accepted) continue;
        if (MUTANT(open_unfenced)) continue;
        if (choose_passes_over(w, reign, to, r->done)) {
            MARK(revoke_passes_over_unopened);
            continue;
        }
        /* A reign that was never open has acknowledged nothing: it is enough that its ackers are stopped. */
        fsm_set stopped = reign->opened ? 0 : r->stopped;
        if (stopped & reign->ackers) MARK(revoke_acker_forgot);
        if (fsm_reign_is_revoked(w->cluster, reign, r->done | stopped, r->started_s)) continue;
        if (!r->is_closed && reign->master == old_master(w)) {
            bool is_stopped = r->stop.fence != fsm_fence_none && async_is_unprotected(w->cluster);
            fence = is_stopped ? r->stop.fence : async_fence(w);
            if (fence == fsm_fence_none) return fence;
            continue;
        }
        if (!r->is_closed || !choose_master_proves(w, reign)) return fsm_fence_none;
        MARK(revoke_fence_closed);
        fence = FENCE_F2_CLOSED;
    }
    return fence;
}

/* The fence on which a promotion of 'to' would rest; none: not proven (yet). */
static enum fsm_fence fence_of(const struct work *w, const struct revoke *r, uint8_t to)
{
    if (fsm_site_stays_closed(w->cluster) && to != old_master(w)) return FENCE_NOT_NEEDED;
    enum fsm_fence fence = proof_of(w, r, to);
    if (fence == fsm_fence_none) return fence;
    if (to != old_master(w)) return fsm_fence_suffices(w->cluster, fence) ? fence : fence_besides_acks(w, r);
    /* The old master holds all that it acknowledged (A4), and continues once it is known to be closed. */
    const struct fsm_reign *own = fsm_reign_current(w->cluster);
    return r->is_closed && own != NULL && choose_master_proves(w, own) ? FENCE_F2_CLOSED : fsm_fence_none;
}

/* --- the end of the step --- */

static void add_evidence(const struct work *w, const struct revoke *r, struct fsm_cmd_plan_step *step)
{
    struct text t = TEXT_ON(step->evidence);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_finding *f = &r->found[i];
        if (!f->set) continue;
        text_addf(&t, "%s: received %s, executed %s\n", work_name(w, i), gtid_brief(f->received, r->target).text,
                  gtid_brief(f->executed, r->target).text);
    }
    if (r->stop.said[0] != '\0') text_addf(&t, "%s: %s\n", work_name(w, old_master(w)), r->stop.said);
    bool is_by_absence = step->fence != FENCE_F1_ACKS_REVOKED && step->fence != fsm_fence_none;
    if (is_by_absence && !r->is_closed && async_is_unprotected(w->cluster)) async_add_last_seen(w, step, &t);
    if (step->set_aside == 0) return;
    struct text reason = TEXT_ON(step->reason);
    if (!traits_of(w->cluster)->has_gtid_domains && (step->set_aside & ~r->errant) == 0) {
        /* This quarantine may end by itself, so it must not replace another one. */
        for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
            if (w->cluster->servers[i].state != SERVER_MEMBER) step->set_aside &= ~FSM_BIT(i);
        }
        errant_add_reason(w, step->set_aside, &reason);
        return;
    }
    bool is_impatient = async_is_unprotected(w->cluster) || step->set_aside == r->too_slow;
    /* With that reason a part of the old master's tail is undone later, so it must not replace a graver one. */
    is_impatient |= (step->set_aside & ~work_select(w, r->overtaken & ~r->errant, work_may_touch)) == 0;
    if (r->unsaved != 0) WORK_SAY(w, &reason, relay_log_unsaved);
    else if ((step->set_aside & r->ackers & ~r->errant) != 0) WORK_SAY(w, &reason, ahead_of_master);
    else if (is_impatient) WORK_SAY(w, &reason, not_fetched, work_name(w, step->to));
    else WORK_SAY(w, &reason, ahead_of_ackers);
}

/* Restarts the applier of an acker that alone has all acknowledged transactions, in its relay log: an operator may have
 * corrected the cause meanwhile. True while that is tried, or other servers have not reported yet. */
static bool is_restarting_applier(struct work *w, const struct revoke *r)
{
    if ((r->asked & ~(r->done | r->quiet)) != 0 && work_step_ms(w) < OTHERS_MS) {
        WORK_WHY(w, "waiting for the positions of the other replicas");
        return true;
    }
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(r->stuck & r->ackers, i) || !revoke_has_target(w, r, i) || revoke_has_written(w, i)) continue;
        MARK(revoke_restarts_applier);
        (void)work_ask(w, i, VERB_SALVAGE);
        WORK_WHY(w, "only %s has all that was acknowledged: its stopped SQL thread is restarted",
                 work_name(w, i));
        return true;
    }
    return false;
}

static void fail_diverged(struct work *w, const struct revoke *r)
{
    MARK(revoke_diverged);
    struct text reason = work_fail(w);
    if (w->plan->to == w->plan->from) {
        WORK_SAY(w, &reason, cannot_resume, work_name(w, w->plan->from));
        return;
    }
    if (r->tail_keeper != FSM_SERVER_NONE) {
        MARK(revoke_names_tail_keeper);
        WORK_SAY(w, &reason, same_gtids, work_name(w, choose_indispensable(w)), work_name(w, r->tail_keeper),
                 w->cluster->name);
        return;
    }
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(r->done & r->ackers, i) || !revoke_has_target(w, r, i) || revoke_can_hold(w, r, i)) continue;
        WORK_SAY(w, &reason, holder_unfit, work_name(w, i));
        if (fsm_set_has(r->errant, i)) text_add(&reason, "its errant ones would come too (see regent status)");
        else if (position_has_hole(facts_of(w, i))) text_add(&reason, "its parallel workers have skipped one");
        else if (doubt_has_wrong_log(w, i)) text_add(&reason, "its source may have given it wrong ones");
        else if (revoke_has_written(w, i))
            text_addf(&reason, "%s was written there by hand", facts_of(w, i)->binlog);
        else text_add(&reason, "it is quarantined");
        text_addf(&reason, ". Bring back the old master %s", work_name(w, old_master(w)));
        return;
    }
    if (r->is_apart) WORK_SAY(w, &reason, master_is_apart, work_name(w, old_master(w)), w->cluster->name);
    else WORK_SAY(w, &reason, positions_contradict, w->cluster->name);
}

/* CLOSE ends the sessions of probes too, so the master may be unread while that verb runs. */
static void wait_for_due(struct work *w, const struct revoke *r)
{
    uint8_t from = old_master(w);
    bool awaits_master = !r->is_closed && (work_outcome(w, from, VERB_CLOSE) != NULL || work_may_answer_soon(w, from));
    bool awaits_follower = (r->asked & ~(r->done | FSM_BIT(from))) != 0;
    bool may_come = (awaits_master || awaits_follower) && work_step_ms(w) < WORK_GIVE_UP_MS;
    if (may_come) WORK_WHY(w, "waiting for a server that has all transactions of the former primary site");
    else WORK_FAIL(w, lacks_due, work_name(w, w->plan->to));
}

static void wait_for_target(struct work *w, const struct revoke *r)
{
    bool may_be_closed = !r->is_closed && can_be_closed(w) && work_step_ms(w) < WORK_GIVE_UP_MS;
    if (may_be_closed) WORK_WHY(w, "waiting for the position of %s, which is read once it is read-only",
                                work_name(w, old_master(w)));
    else if (head_would_lack_due(w, r->target)) wait_for_due(w, r);
    else if (!is_restarting_applier(w, r)) fail_diverged(w, r);
}

/* True when the old master is closed, and no crash may have taken commits from it. */
static bool has_whole_master(const struct work *w, const struct revoke *r)
{
    if (!r->is_closed || doubt_has_all_commits(w, old_master(w))) return r->is_closed;
    MARK(revoke_doubts_closed_master);
    return false;
}

/* Lost replicas that were last seen with acknowledged writes beyond the target in their relay logs. After a restart
 * MariaDB does not show those, and would discard them as it follows. */
static fsm_set find_lost_with_backlog(const struct work *w, const struct revoke *r)
{
    enum fsm_flavour flavour = w->cluster->flavour;
    fsm_set lost = 0;
    if (!async_is_unprotected(w->cluster) || !traits_of(w->cluster)->restart_forgets_received) return 0;
    if (has_whole_master(w, r)) return 0;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i == old_master(w) || r->found[i].set || !work_may_touch(w, i) || work_reads(w, i)) continue;
        const struct view_facts *f = evidence_last_facts(w->in->view, i);
        if (f->channels_n == 0 || position_contains(flavour, r->target, f->channels[0].received)) continue;
        if (!position_contains(flavour, f->executed, f->channels[0].received)) lost |= FSM_BIT(i);
    }
    return lost;
}

/* A closed master is a source where no acker proves the end of its reign; else its last transactions were never
 * acknowledged. Where the cluster file wants more than that proof, they are fetched too. */
static bool is_master_a_source(const struct work *w, const struct revoke *r, enum fsm_fence fence, uint8_t to)
{
    if (fence != FENCE_F2_CLOSED || !r->is_closed) return false;
    if (to == old_master(w)) return true;
    bool is_sound = !revoke_has_written(w, to); /* Else its position may hide what it lacks. */
    if (is_sound && failover_leaves_tail(w, r->found[old_master(w)].received, r->found[to].received)) {
        MARK(revoke_leaves_tail_for_reader);
        return false;
    }
    if (proof_of(w, r, to) != FENCE_F1_ACKS_REVOKED) return true;
    /* On MariaDB an earlier candidate cannot fetch them: the first may have the number of its own reign row. */
    if (traits_of(w->cluster)->has_gtid_sets || !choose_was_promoted(w, to)) return true;
    MARK(revoke_leaves_unacknowledged);
    return false;
}

/* G1: ackers do not prove what a new primary site must open with. The closed master may alone have it. */
static bool choose_target(const struct work *w, struct revoke *r, bool with_master, uint8_t to, uint8_t *holder)
{
    if (!revoke_choose_target(w, r, with_master, to, holder)) return false;
    if (!head_would_lack_due(w, r->target)) return true;
    return r->is_closed && revoke_choose_target(w, r, true, to, holder) && !head_would_lack_due(w, r->target);
}

/* True when the stopped ackers have all that was acknowledged, so that no other relay log matters. */
static bool ackers_have_all(const struct work *w, enum fsm_fence fence)
{
    if (fence != FENCE_F1_ACKS_REVOKED || w->plan->accept_loss) return false;
    for (const struct fsm_reign *r = w->cluster->reigns; r < w->cluster->reigns + w->cluster->reigns_n; r++) {
        if (!r->lossless || r->loss_accepted) return false;
    }
    return true;
}

/* Ends the step: all evidence is there. */
static void end_revoke(struct work *w, struct revoke *r, uint8_t to)
{
    enum fsm_fence fence = fence_of(w, r, to);
    uint8_t holder;
    if (!choose_target(w, r, is_master_a_source(w, r, fence, to), to, &holder)) {
        wait_for_target(w, r);
        return;
    }
    /* MySQL would not follow without executing that relay log. */
    bool can_follow = traits_of(w->cluster)->restart_forgets_received;
    if ((r->unsaved & ~r->ackers) != 0 && can_follow && ackers_have_all(w, fence)) {
        MARK(revoke_keeps_stuck_replica);
        r->unsaved &= r->ackers;
    }
    r->unsaved |= find_lost_with_backlog(w, r);
    struct fsm_cmd_plan_step *step = work_advance(w, STEP_APPLY);
    step->to = to;
    step->holder = holder;
    step->fence = fence;
    step->revoked = (r->done | r->stopped | r->quiet) & r->ackers;
    memcpy(step->started_s, r->started_s, sizeof(step->started_s));
    step->acker = choose_acker(w, to, r->set_aside | r->unsaved | (choose_given_up(w) & ~r->done));
    step->set_aside = r->set_aside | (holder == FSM_SERVER_NONE ? r->unsaved : r->unsaved & ~FSM_BIT(holder));
    memcpy(step->found, r->found, sizeof(step->found));
    (void)TEXT_COPY(step->target, r->target);
    add_evidence(w, r, step);
    if (!revoke_has_written(w, to)) failover_take_short_cut(w, step);
}

/* --- the step --- */

static void add_missing(const struct work *w, fsm_set missing, struct text *t)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(missing, i) || i == old_master(w)) continue;
        const struct verb_outcome *o = last_outcome(w, i);
        text_addf(t, "%s (%s); ", work_name(w, i), o != NULL && o->error[0] != '\0' ? o->error : "no answer yet");
    }
}

/* No lease is ended and no host powered off for a candidate that could not open, so that fence is not what it lacks. */
static bool is_unproven(const struct work *w, const struct revoke *r, uint8_t to)
{
    if (ackers_are_too_few(w, to, 0) && !fsm_fence_suffices(w->cluster, FENCE_F1_ACKS_REVOKED)) return false;
    return fence_of(w, r, to) == fsm_fence_none;
}

static void give_up(struct work *w, const struct revoke *r, uint8_t to)
{
    struct text reason = work_fail(w);
    if (r->stop.said[0] != '\0') {
        WORK_SAY(w, &reason, not_stopped, work_name(w, old_master(w)), r->stop.said, w->cluster->name);
        return;
    }
    if (!r->is_closed && !w->plan->accept_loss && unit_prevents_fence(w->cluster, fsm_reign_current(w->cluster))) {
        unit_add_unfenced(w->cluster, old_master(w), &reason);
        return;
    }
    if ((r->ackers & ~r->done) == 0 && to != FSM_SERVER_NONE && is_unproven(w, r, to)) {
        MARK(revoke_unproven);
        WORK_SAY(w, &reason, no_proof, work_name(w, old_master(w)));
        return;
    }
    if ((r->ackers & ~r->done) == 0) {
        MARK(revoke_no_candidate);
        WORK_SAY(w, &reason, candidate_unfit, work_name(w, w->plan->to));
        if (to != FSM_SERVER_NONE) text_addf(&reason, "%s can acknowledge for it: bring one back", ackers_lack(w));
        else text_add(&reason, "bring it back, or name another one");
        return;
    }
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(r->unsaved & r->ackers, i)) continue;
        if (facts_of(w, i)->channels[0].sql_errno == 0) { /* Only the verb knows the cause. */
            WORK_SAY(w, &reason, last_copy, work_name(w, i), last_outcome(w, i)->error, work_name(w, old_master(w)));
            return;
        }
        MARK(revoke_applier_stops);
        WORK_SAY(w, &reason, applier_stopped, work_name(w, i), work_name(w, old_master(w)), last_outcome(w, i)->error);
        return;
    }
    MARK(revoke_ackers_away);
    WORK_SAY(w, &reason, ackers_missing);
    add_missing(w, r->ackers & ~r->done, &reason);
    text_addf(&reason, "or the old master %s", work_name(w, old_master(w)));
}

static uint8_t candidate(const struct work *w, const struct revoke *r)
{
    uint8_t to = w->plan->to;
    if (to == old_master(w)) return r->is_closed ? to : FSM_SERVER_NONE;
    if (!w->plan->by_operator) {
        fsm_set among = r->done & ~r->errant & ~r->stuck & ~r->overtaken;
        to = choose_candidate(w, to, among);
        return async_is_unprotected(w->cluster) ? async_best_received(w, r->found, among, to) : to;
    }
    /* A candidate that an operator chose is promoted or refused, never replaced. */
    return fsm_set_has(r->done & ~r->errant, to) && choose_problem(w, to) == NULL ? to : FSM_SERVER_NONE;
}

/* How long the optional followers in 'missing' are waited for. One in another region needs its round trips to log in
 * and stop; that is worth it only when it has more than the candidate, and could not follow it otherwise. */
static int64_t optional_ms(const struct work *w, const struct revoke *r, uint8_t to, fsm_set missing)
{
    enum { BETTER_MS = 2000 }; /* A worse server does not take the candidate's place just by answering first. */
    bool is_better = series_is_older(w->in->view, w->plan->to, to) || zones_is_preferred(w->cluster, w->plan->to, to);
    int64_t longest_ms = is_better && fsm_set_has(missing, w->plan->to) ? BETTER_MS : 0;
    /* No client waits for a new head, and a replica that has more than it could not follow at once. */
    if (fsm_site_stays_closed(w->cluster) && (missing & choose_reached(w)) != 0) return NO_PROOF_MS;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(missing, i)) continue;
        const struct view_observation *own = evidence_self(w->in->view, i);
        bool is_optional = i != old_master(w) && !fsm_set_has(r->ackers, i);
        bool is_far = is_optional && evidence_are_apart(w->in->view, to, i);
        if (is_far && position_contains(w->cluster->flavour, r->found[to].received, choose_received(w, i))) continue;
        int64_t ms = OPTIONAL_MS + (is_far ? OPTIONAL_TRIPS_N * (int64_t)own->far_ms : 0);
        if (ms > longest_ms) longest_ms = ms;
    }
    return longest_ms;
}

/* True while a follower that has more than the candidate has not answered, and is needed as its acker. Unless the
 * candidate fetches those transactions, that follower can never acknowledge for it. */
static bool awaits_next_acker(const struct work *w, const struct revoke *r, uint8_t to)
{
    fsm_set ahead = 0, silent = r->asked & ~(r->done | r->stopped) & ~FSM_BIT(old_master(w)) & choose_reached(w);
    if (to == old_master(w) || work_step_ms(w) >= WORK_GIVE_UP_MS) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(silent, i)) continue;
        if (!position_contains(w->cluster->flavour, r->found[to].received, choose_received(w, i))) ahead |= FSM_BIT(i);
    }
    if (ahead == 0 || !ackers_are_too_few(w, to, ahead | (choose_given_up(w) & ~r->done))) return false;
    MARK(revoke_awaits_next_acker);
    return true;
}

/* True while a follower that runs may still report transactions whose loss would be accepted. */
static bool may_find_more(const struct work *w, const struct revoke *r)
{
    if (salvaging(w) != 0 || work_select(w, ~r->done, is_reporting) != 0) return true;
    fsm_set silent = r->asked & ~(r->done | r->stopped | FSM_BIT(old_master(w)));
    return work_step_ms(w) < WORK_GIVE_UP_MS && (silent & choose_reached(w)) != 0;
}

/* True while the relay log of a restarted follower may have more than the candidate. On MariaDB only its end shows
 * that. */
static bool may_have_last_copy(const struct work *w, const struct revoke *r, uint8_t server, uint8_t to)
{
    const struct view_facts *f = facts_of(w, server);
    if (fsm_set_has(r->done, server) || f->channels_n != 1 || f->channels[0].io != VIEW_IO_NO) return false;
    if (!is_salvaging(w, server) && !is_reporting(w, server)) return false;
    if (f->channels[0].received[0] == '\0') return true;
    return !position_contains(w->cluster->flavour, r->found[to].received, f->channels[0].received);
}

/* True for a follower that is slow to stop, as under the lock of a backup, unless it has no more than the candidate. */
static bool is_late_and_ahead(const struct work *w, const struct revoke *r, uint8_t server, uint8_t to)
{
    char received[FSM_GTID_SIZE];
    if (fsm_set_has(r->done | r->stopped, server) || last_outcome(w, server) == NULL) return false;
    if (!can_answer(w, server) || revoke_keeps_backlog(w, r, server)) return false;
    (void)TEXT_COPY(received, choose_received(w, server));
    errant_leave_out(w, received);
    if (!position_contains(w->cluster->flavour, r->found[to].received, received)) return true;
    return work_reads(w, server) && !work_is_read_after(w, server, work_step_ms(w)); /* It may have got more since. */
}

/* True when any follower may alone have the last writes: no acker proves the reign, or no primary site sends (G4). */
static bool may_any_have_last_writes(const struct work *w)
{
    return async_is_unprotected(w->cluster) || head_is_alone(w);
}

static bool needs_each_follower(const struct work *w, const struct revoke *r)
{
    return may_any_have_last_writes(w) && !has_whole_master(w, r);
}

static bool awaits_relay_log(const struct work *w, const struct revoke *r, uint8_t to)
{
    if (!needs_each_follower(w, r) || MUTANT(skips_slow_replica)) return false;
    if (!w->plan->by_operator && work_step_ms(w) >= SALVAGE_MS) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        bool is_late = work_step_ms(w) < WORK_GIVE_UP_MS && is_late_and_ahead(w, r, i, to);
        if (!is_late && !may_have_last_copy(w, r, i, to)) continue;
        if (head_is_alone(w) && work_step_ms(w) > NO_PROOF_MS) MARK(standby_awaits_relay_log);
        return true;
    }
    return false;
}

/* True when 'received' has writes of the closed master that it has lost, and that the candidate lacks too. */
static bool has_lost_writes(const struct work *w, const struct revoke *r, uint8_t to, const char *received)
{
    const struct view_facts *master = facts_of(w, old_master(w));
    return position_has_own(w->cluster->flavour, received, r->found[old_master(w)].received, master) &&
           position_has_own(w->cluster->flavour, received, r->found[to].received, master);
}

/* True when an acker was seen with such writes, and is slow to stop or cannot execute its relay log. */
static bool has_master_lost_writes(const struct work *w, const struct revoke *r, uint8_t to)
{
    for (uint8_t i = 0; r->is_closed && i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(r->ackers & ~r->done, i)) continue;
        if (has_lost_writes(w, r, to, w->in->view->readings[i].received) || /* It outlasts a restart. */
            (work_reads(w, i) && has_lost_writes(w, r, to, choose_received(w, i)))) {
            MARK(revoke_finds_lost_writes_in_relay_log);
            return true;
        }
    }
    return false;
}

static bool is_ready(const struct work *w, const struct revoke *r, uint8_t to)
{
    if (to == FSM_SERVER_NONE || r->suspect != 0 || revoke_is_taken(w, r, to)) return false;
    if (!w->plan->accept_loss && has_master_lost_writes(w, r, to)) return false;
    if (ackers_are_too_few(w, to, choose_given_up(w) & ~r->done)) return false;
    if (fence_of(w, r, to) == fsm_fence_none) {
        if (!w->plan->accept_loss || !w->plan->by_operator || work_step_ms(w) < NO_PROOF_MS) return false;
        if (may_find_more(w, r)) return false;
        MARK(revoke_loss_accepted);
        return true;
    }
    fsm_set answered = r->done | (r->is_closed ? FSM_BIT(old_master(w)) : 0);
    if (awaits_relay_log(w, r, to)) return false;
    if ((r->asked & ~answered) == 0) return true;
    if (awaits_next_acker(w, r, to)) return false;
    return (r->last_ms == INT64_MAX ? work_step_ms(w) : r->last_ms) >= optional_ms(w, r, to, r->asked & ~answered);
}

/* A backup or a report gives way on a follower without which the failover would fail, or lose acknowledged writes. */
static void end_locks_of_needed(struct work *w, const struct revoke *r, uint8_t to)
{
    if (to == FSM_SERVER_NONE) return;
    bool is_unprotected = needs_each_follower(w, r);
    bool lacks_proof = !is_unprotected && fence_of(w, r, to) == fsm_fence_none;
    bool needs_rest = is_unprotected || (lacks_proof && w->plan->accept_loss) || awaits_next_acker(w, r, to);
    for (struct verb *v = w->update->verbs; v < w->update->verbs + w->update->verbs_n; v++) {
        if (v->kind != VERB_REVOKE) continue;
        if (lacks_proof && fsm_set_has(r->ackers, v->server)) v->ends_locks = true;
        if (needs_rest && is_late_and_ahead(w, r, v->server, to)) v->ends_locks = true;
    }
}

static bool would_master_continue(const struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    return reopen_may_begin(w) && reopen_is_fit(w, old_master(w)) && reign != NULL && choose_master_proves(w, reign);
}

/* Executing a relay log may take long. That of an acker is awaited without limit, unless the old master has come back:
 * the next plan may let it continue. */
static bool waits_for_salvage(const struct work *w, const struct revoke *r)
{
    bool has_other_way = r->is_closed && w->plan->to != old_master(w);
    if (work_select(w, ~(fsm_set)0, is_reporting) != 0) return true;
    if ((salvaging(w) & r->ackers) != 0 && !has_other_way) return true;
    bool is_last_plan = w->plan->by_operator && !(has_other_way && would_master_continue(w));
    return salvaging(w) != 0 && (is_last_plan || work_step_ms(w) < SALVAGE_MS);
}

static void say_salvaging(struct work *w)
{
    struct text why = work_why(w);
    text_add(&why, "waiting until the relay log of ");
    work_names(&why, w->cluster, salvaging(w));
    text_add(&why, " is executed, since it may have the last copy of acknowledged writes: leave its replication alone");
}

/* Stops the old master from outside, but only when that alone is missing: it is never killed for a failover that could
 * not continue. True while that takes. */
static bool is_stopping(struct work *w, struct revoke *r, uint8_t to)
{
    if (r->is_closed || to == FSM_SERVER_NONE || !stop_is_possible(w)) return false;
    if (fence_of(w, r, to) != fsm_fence_none && fence_of(w, r, to) != FENCE_UNFENCED) return false;
    if (can_be_closed(w) && work_step_ms(w) < OTHERS_MS) return true;
    if (work_has_failure_before_opening(w)) return true; /* The next probe may show that its process is gone. */
    r->stop.fence = FENCE_F3_LEASE; /* As any other layer. */
    bool would_continue = fence_of(w, r, to) != fsm_fence_none && is_ready(w, r, to);
    r->stop.fence = fsm_fence_none;
    uint8_t holder;
    r->is_spared = would_continue && !choose_target(w, r, false, to, &holder);
    if (would_continue && !r->is_spared) stop_step(w, &r->stop);
    return r->stop.state == STOP_PENDING;
}

static void fill_unlink(const struct work *w, struct verb *v)
{
    v->is_async = v->kind == VERB_UNLINK;
    v->may_refetch = v->kind == VERB_UNLINK && !head_lacks_source(w);
}

/* The position of a head that is to continue must not move. */
static void close_old_master(struct work *w)
{
    static const enum verb_kind of_head[] = {VERB_UNLINK, VERB_CLOSE, VERB_none};
    bool continues = fsm_site_stays_closed(w->cluster) && w->plan->to == old_master(w);
    /* G4: a stopped link moves nothing, and its relay log may be the last copy. */
    const struct view_channel *kept = continues ? standby_stranded_link(w->in) : NULL;
    if (kept != NULL && !kept->applier) continues = false;
    if (continues) (void)work_perform(w, old_master(w), of_head, fill_unlink);
    else (void)work_ask(w, old_master(w), VERB_CLOSE);
}

/* No other server replaces an operator's choice. The closed master can continue by the next plan. */
static bool has_lost_choice(const struct work *w, const struct revoke *r)
{
    if (!w->plan->by_operator || !r->is_closed || !work_is_lost(w, w->plan->to, FAILOVER_LOST_MS)) return false;
    if (reopen_may_begin(w)) return true;
    MARK(revoke_awaits_choice);
    return false;
}

void revoke_step(struct work *w)
{
    struct revoke r = {.ackers = choose_ackers(w->cluster), .tail_keeper = FSM_SERVER_NONE};
    if (can_be_closed(w)) {
        r.asked |= FSM_BIT(old_master(w));
        close_old_master(w);
    }
    if (is_closing_first(w)) {
        if (work_step_ms(w) < WORK_GIVE_UP_MS) return;
        MARK(revoke_cannot_close);
        const struct verb_outcome *o = work_outcome(w, old_master(w), VERB_CLOSE);
        WORK_FAIL(w, answers_open, work_name(w, old_master(w)), o != NULL ? o->error : "no answer");
        return;
    }
    ask_followers(w, &r);
    find_all(w, &r);
    r.overtaken = revoke_find_overtaken(w, &r);
    uint8_t to = candidate(w, &r);
    end_locks_of_needed(w, &r, to);
    if (is_stopping(w, &r, to)) {
        const char *doing = r.stop.said[0] != '\0' ? r.stop.said : "it is being made read-only";
        WORK_WHY(w, "stopping %s: %s", work_name(w, old_master(w)), doing);
    } else if (r.is_spared) {
        wait_for_target(w, &r);
    } else if (is_ready(w, &r, to)) {
        end_revoke(w, &r, to);
    } else if (has_lost_choice(w, &r)) {
        MARK(revoke_loses_choice);
        WORK_FAIL(w, candidate_lost, work_name(w, w->plan->to), fsm_step_name(w->plan->step));
    } else if (work_step_ms(w) >= WORK_GIVE_UP_MS && !waits_for_salvage(w, &r)) {
        give_up(w, &r, to);
    } else if ((salvaging(w) & r.ackers) != 0 || (salvaging(w) != 0 && may_any_have_last_writes(w))) {
        say_salvaging(w);
    } else {
        struct text why = work_why(w);
        text_add(&why, "fencing ");
        text_addf(&why, "%s; missing: ", work_name(w, old_master(w)));
        add_missing(w, ((r.ackers & ~r.done) != 0 ? r.ackers : r.asked) & ~r.done, &why);
    }
}
