/* SWITCHOVER: a working master hands over to a replica, and writes wait for some milliseconds. PURE.
 *
 * Happy path. All that takes time comes before the freeze or after the opening:
 * VERIFY   the candidate keeps up; the master has no long transaction, DDL or lock.
 * PREPARE  new binary log files begin; the next acker attaches below the candidate; both are close behind the master.
 * HOLD     only behind a proxy that can: new connections wait there, and running requests end (switchover_hold.c).
 * FREEZE   no account can write on the master; the candidate executes the rest.
 * PROMOTE  the master is still at that position; its ackers and the candidate stop receiving, and have nothing else.
 * OPEN     the point of no return: the reign row is acknowledged, and the candidate opens.
 * REPOINT  the clients of the old master are ended; it follows, and so do the other replicas.
 *
 * Failure modes: any failure before OPEN leads to UNDO (switchover_undo.c); a new master that cannot open is replaced
 * or opened by a failover; servers that are away are put in their places later (switchover_leftovers.c). */
#include "fsm/brake.h"
#include "fsm/kind.h"
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/position.h"
#include "plan/due/repair.h"
#include "plan/errant.h"
#include "plan/evidence.h"
#include "plan/failover/failover.h"
#include "plan/outside.h"
#include "plan/ring_graph.h"
#include "plan/rules/choose.h"
#include "plan/rules/head.h"
#include "plan/rules/events.h"
#include "plan/rules/kind.h"
#include "plan/switchover/switchover.h"

enum {
    ACKER_MS = 3000,     /* For the acker of the new master. */
    OPEN_MS = 30000,     /* For a new master that may be open already. */
    WITNESS_MS = 500,    /* For a new master to open, before the old one follows it all the same. */
    LOCKED_MS = 1000,    /* For the replicas to leave the old master, before its lock ends. */
    REPOINT_MS = 5000,
    HURRIED_MS = 500,    /* For the old master and the events, while commits wait for another acker. */
};

static bool is_chained(const struct work *w)
{
    return fsm_plan_attaches_early(w->cluster, w->plan);
}

/* The ackers of both reigns. The old one needs them to its end. */
static fsm_set kept_ackers(const struct work *w)
{
    return is_chained(w) ? 0 : fsm_plan_ackers(w->plan) & ~FSM_BIT(w->plan->from);
}

/* --- while writes wait: nothing is retried --- */

/* A candidate that does not answer cannot end its DRAIN. */
static bool is_drain_late(const struct work *w)
{
    int64_t frozen_ms = work_outcome(w, w->plan->from, VERB_FREEZE)->age_ms, patience_ms = switchover_patience_ms(w);
    if (frozen_ms >= SWITCHOVER_DRAIN_MAX_MS) return true;
    return frozen_ms >= patience_ms && facts_of(w, w->plan->to)->unmoved_ms >= patience_ms;
}

/* Under a brake no failover follows, so a master that answers before the deadline of the verb is the better end. */
static bool holds_up_failover(const struct work *w)
{
    return switchover_has_lost_master(w) && fsm_brake_find(w->cluster) == BRAKE_NONE;
}

static void freeze(struct work *w)
{
    uint8_t from = w->plan->from;
    bool is_frozen = SWITCHOVER_PERFORM(w, from, VERB_FREEZE);
    if (is_frozen && SWITCHOVER_PERFORM(w, w->plan->to, VERB_DRAIN)) {
        struct fsm_cmd_plan_step *step = work_advance(w, STEP_PROMOTE);
        (void)TEXT_COPY(step->target, work_reading(w, w->plan->from, VERB_FREEZE)->executed);
    } else if (switchover_has_failed_verb(w) || (is_frozen && is_drain_late(w))) {
        switchover_blame(w);
    } else if (holds_up_failover(w)) {
        struct text reason = switchover_give_up(w);
        WORK_SAY(w, &reason, failed_on, work_name(w, from), diagnosis_text(switchover_verdict(w)));
    }
}

/* The lock on the old master ends with its session, and a privileged account may have used that gap. */
static bool is_at_target(const struct work *w, fsm_set stopped)
{
    const struct fsm_plan *plan = w->plan;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const char *received = work_reading(w, i, VERB_REVOKE)->received;
        if (!fsm_set_has(stopped, i)) continue;
        bool is_past = traits_of(w->cluster)->has_gtid_domains
            ? position_is_own(w->cluster->flavour, received, plan->target, w->cluster->servers[plan->from].server_id)
            : position_has_own(w->cluster->flavour, received, plan->target, facts_of(w, plan->from));
        if (is_past) return false;
    }
    return text_equal(work_reading(w, plan->from, VERB_FREEZE)->executed, plan->target);
}

/* The candidate may have been written to since its last probe. True when it proposed to give up. */
static bool refuse_errant(struct work *w, const struct view_reading *candidate)
{
    char executed[FSM_GTID_SIZE];
    (void)TEXT_COPY(executed, candidate->executed);
    outside_leave_out(w->cluster, &w->in->view->managers[w->in->view->self], w->plan->to, executed);
    if (!errant_is_in(w, executed)) return false;
    struct text reason = switchover_give_up(w);
    WORK_SAY(w, &reason, candidate_errant, work_name(w, w->plan->to));
    errant_add(w, executed, &reason);
    return true;
}

static void pass_point_of_no_return(struct work *w, fsm_set stopped)
{
    uint8_t to = w->plan->to;
    const struct view_reading *candidate = work_reading(w, to, w->in->outcomes[to].kind);
    if (!is_at_target(w, stopped)) {
        struct text reason = switchover_give_up(w);
        WORK_SAY(w, &reason, written_to, work_name(w, w->plan->from));
        return;
    }
    if (refuse_errant(w, candidate) || switchover_lacks_binlog(w)) return;
    struct fsm_cmd_plan_step *step = work_advance(w, fsm_site_stays_closed(w->cluster) ? STEP_REPOINT : STEP_OPEN);
    (void)TEXT_COPY(step->target, w->plan->target);
    step->revoked = stopped;
    step->started_s[to] = candidate->started_s;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(fsm_plan_ackers(w->plan), i)) continue;
        step->started_s[i] = work_reading(w, i, w->in->outcomes[i].kind)->started_s;
    }
    step->no_tx = candidate->no_tx;
    failover_add_coordinates(w, candidate, step);
}

/* Each verb that ends is progress. */
static bool is_promotion_late(const struct work *w)
{
    int64_t still_ms = work_step_ms(w);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct verb_outcome *o = work_outcome(w, i, w->in->outcomes[i].kind);
        if (o != NULL && o->age_ms < still_ms) still_ms = o->age_ms;
    }
    return still_ms >= switchover_patience_ms(w) || work_step_ms(w) >= SWITCHOVER_PATIENCE_MAX_MS;
}

static void promote(struct work *w)
{
    uint8_t to = w->plan->to;
    fsm_set stopped = work_reign(w)->ackers | FSM_BIT(to);
    bool is_ready = is_chained(w) ? SWITCHOVER_PERFORM(w, to, VERB_REVOKE, VERB_PROMOTE, VERB_ATTACHED)
                                  : SWITCHOVER_PERFORM(w, to, VERB_REVOKE, VERB_PROMOTE);
    if (is_chained(w)) is_ready &= SWITCHOVER_PERFORM(w, w->plan->acker, VERB_DRAIN);
    is_ready &= SWITCHOVER_PERFORM(w, w->plan->from, VERB_FREEZE);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        /* The next reign counts as proven from its start, so each of its ackers must have the target (A4). */
        if (fsm_set_has(kept_ackers(w), i)) is_ready &= SWITCHOVER_PERFORM(w, i, VERB_DRAIN, VERB_REVOKE);
        else if (i != to && fsm_set_has(stopped, i)) is_ready &= SWITCHOVER_PERFORM(w, i, VERB_REVOKE);
    }
    if (is_ready) pass_point_of_no_return(w, stopped);
    else if (switchover_has_failed_verb(w) || is_promotion_late(w)) switchover_blame(w);
}

/* --- after the point of no return --- */

static bool cannot_open(const struct work *w)
{
    uint8_t to = w->plan->to;
    const struct verb_outcome *o = work_outcome(w, to, VERB_OPEN);
    if (switchover_has_lost_master(w) || work_is_overdue(w, OPEN_MS)) return true;
    if (!switchover_has_read(w, to)) return false; /* It may be open already. */
    if (o != NULL && o->state != VERB_STATE_FAILED) return false; /* It may open at any moment. */
    if (work_step_ms(w) >= ACKER_MS) return true;
    if (failover_acks(w) > 0 && repair_is_lost(w, w->plan->acker)) return true; /* Its commits would hang. */
    return facts_of(w, to)->started_s != work_reign(w)->started_s[to]; /* A restart undoes PROMOTE. */
}

/* True when all of them follow. */
static bool attach_kept_ackers(struct work *w)
{
    bool is_all = true;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_set_has(kept_ackers(w), i)) is_all &= SWITCHOVER_PERFORM(w, i, VERB_FOLLOW);
    }
    return is_all;
}

/* A verdict needs a replica that has lost the master (S6), and without ackers none follows before the opening. */
static bool needs_witness(const struct work *w)
{
    if (failover_acks(w) > 0 || work_step_ms(w) < WITNESS_MS) return false;
    return facts_of(w, w->plan->from)->log_replica_updates; /* Its binary log would get a gap. */
}

static void open_candidate(struct work *w)
{
    uint8_t to = w->plan->to;
    if (MUTANT(undo_after_open) && work_step_ms(w) >= WORK_WAKE_MS && !switchover_has_read(w, to)) {
        (void)SWITCHOVER_PERFORM(w, w->plan->from, VERB_THAW);
        return;
    }
    bool old_acks = w->plan->acker == w->plan->from && failover_acks(w) > 0;
    if (old_acks || needs_witness(w)) (void)SWITCHOVER_PERFORM(w, w->plan->from, VERB_EVICT, VERB_FOLLOW);
    (void)attach_kept_ackers(w);
    /* ATTACHED takes the control session, which the reign row needs; this leader may hold it since PROMOTE. */
    bool is_attached = is_chained(w) && w->in->outcomes[to].token == w->plan->token &&
                       work_outcome(w, to, VERB_ATTACHED) == NULL;
    bool is_open = is_attached ? SWITCHOVER_PERFORM(w, to, VERB_REIGN_ROW, VERB_OPEN)
                               : SWITCHOVER_PERFORM(w, to, VERB_ATTACHED, VERB_REIGN_ROW, VERB_OPEN);
    if (is_open || (switchover_has_read(w, to) && !facts_of(w, to)->read_only)) {
        (void)work_advance(w, STEP_REPOINT);
    } else if (cannot_open(w)) {
        MARK(switchover_cannot_open);
        struct text reason = work_fail(w);
        WORK_SAY(w, &reason, stays_closed, work_name(w, to));
        const struct view_facts *acker = facts_of(w, w->plan->acker);
        if (acker->channels_n == 0 || acker->channels[0].io_errno == 0) switchover_add_culprit(w, &reason);
        else WORK_SAY(w, &reason, failed_on, work_name(w, w->plan->acker), acker->channels[0].error);
    }
}

static bool is_releasing(const struct work *w)
{
    return work_outcome(w, w->plan->from, VERB_RELEASE) != NULL || work_outcome(w, w->plan->from, VERB_FOLLOW) != NULL;
}

/* The old master stays locked until its replicas have left: a privileged account could write to all of them. Without
 * log_slave_updates it does not follow, because its binary log would get a gap. */
static bool demote(struct work *w, bool have_others_left)
{
    uint8_t from = w->plan->from;
    if (!is_releasing(w)) {
        if (!SWITCHOVER_PERFORM(w, from, VERB_EVICT)) return false;
        if (!have_others_left && work_step_ms(w) < LOCKED_MS) return false;
    }
    return facts_of(w, from)->log_replica_updates ? SWITCHOVER_PERFORM(w, from, VERB_RELEASE, VERB_FOLLOW)
                                                  : SWITCHOVER_PERFORM(w, from, VERB_RELEASE);
}

static void end_repoint(struct work *w, bool is_demoted)
{
    char others[FSM_EVIDENCE_SIZE];
    failover_repoint_end(w);
    if (is_demoted && facts_of(w, w->plan->from)->log_replica_updates) return;
    (void)TEXT_COPY(others, w->update->command.u.plan_step.evidence);
    struct text evidence = TEXT_ON(w->update->command.u.plan_step.evidence);
    text_addf(&evidence, "%s does not follow %s yet: see regent status\n%s", work_name(w, w->plan->from),
              work_name(w, w->plan->to), others);
}

static void repoint(struct work *w)
{
    uint8_t from = w->plan->from;
    bool is_repointed = failover_repoint_others(w), is_blocked = switchover_verdict(w) == DIAGNOSIS_BLOCKED;
    if (fsm_site_stays_closed(w->cluster)) is_repointed &= attach_kept_ackers(w); /* It had no step OPEN. */
    bool is_late = work_step_ms(w) >= REPOINT_MS - LOCKED_MS;
    bool is_released = is_late ? SWITCHOVER_PERFORM(w, from, VERB_RELEASE) : demote(w, is_repointed || is_blocked);
    bool is_over = is_repointed && is_released && !switchover_is_seen_closed(w);
    if (is_over || switchover_has_lost_master(w) || work_step_ms(w) >= (is_blocked ? HURRIED_MS : REPOINT_MS)) {
        end_repoint(w, (is_released && !is_late) || repair_receiver(w, from) != NULL);
    }
}

static void step(struct work *w)
{
    /* Before the freeze: it parks this cluster's events too, which then look like those of other clusters. */
    if (switchover_is_rehearsal(w) && events_note_foreign(w)) return;
    switch ((int)w->plan->step) {
    case STEP_VERIFY: switchover_verify(w); return;
    case STEP_PREPARE: switchover_prepare(w); return;
    case STEP_HOLD: switchover_hold(w); return;
    case STEP_FREEZE: freeze(w); return;
    case STEP_PROMOTE: promote(w); return;
    case STEP_OPEN: open_candidate(w); return;
    case STEP_REPOINT: repoint(w); return;
    default: switchover_undo(w);
    }
}

/* A leader that cannot reach the others gives up; but the master must not stay closed. */
static fsm_set servers(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    (void)plan;
    return fsm_set_one(cluster->master);
}

const struct plan_kind plan_kind_switchover = {.step = step, .servers = servers};
