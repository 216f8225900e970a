/* PROTECT: commits of an unprotected master wait for an acker again. PURE. A1, A7, A9.
 *
 * Happy path: a replica follows and has what the master has. It becomes a member of A as the plan begins; then its flag
 * is set and its receiver is restarted (FOLLOW), and semi-sync is switched on at the master (PROTECT), while exactly
 * this acker is attached; DONE. No commit waits meanwhile. plan/rules/proof.c then proves the reign lossless. The
 * former acker is chosen first, then the declared backup, then the replica that received most; one whose applier lags
 * comes last. Another server that is still in A leaves it when it is back (plan/repair/kind_follow.c,
 * plan/ackers/stall.c); until then it might acknowledge too, so the reign is not proven.
 * Failure modes: the master must be replaced; the acker does not attach, or is lost: the plan fails, and DEGRADE
 * switches semi-sync off where it is on. An acker that comes and goes costs its clients a stall each time: the pause
 * before the next PROTECT doubles with every DEGRADE of the last ten minutes. */
#include "plan/due/protect.h"
#include "plan/evidence.h"
#include "plan/rules/kind.h"
#include "plan/rules/proof.h"

#include "lib/base/mark.h"
#include "model/passing.h"
#include "model/position.h"
#include "plan/due/repair.h"
#include "plan/rules/stopped.h"

enum {
    GIVE_UP_MS = 8000,     /* Of the plan. */
    LOST_MS = 300,         /* Of no answer from the acker. */
    STALLED_MS = 1000,     /* Of commits that wait although it is attached. */
    OTHERS_MS = 500,       /* For the other replicas, when semi-sync is on. */
};

/* The acker is lost, or takes too long; commits may wait for it already. True when it proposed to end the plan. */
static bool give_up(struct work *w)
{
    uint8_t acker = w->plan->acker, master = w->plan->to;
    const struct view_observation *m = evidence_self(w->in->view, master);
    bool is_lost = work_is_lost(w, acker, LOST_MS);
    bool is_stalled = work_step_ms(w) >= STALLED_MS && evidence_ok(w->cluster, m) && m->facts.stalled_ms >= STALLED_MS;
    /* Only waiting commits prolong the plan: a replica whose applier has stopped receives for ever. */
    if (!is_lost && is_stalled && degrade_awaits_parts(w, acker)) return false;
    if (!is_lost && !is_stalled && work_step_ms(w) < GIVE_UP_MS) return false;
    MARK(protect_given_up);
    const char *of_acker = repair_error(w, acker, VERB_FOLLOW), *of_master = repair_error(w, master, VERB_PROTECT);
    if (!is_lost && work_is_done(w, acker, VERB_FOLLOW)) {
        of_acker = protect_is_ready(w, acker) ? "it is connected" : "it has not caught up";
    }
    if (work_outcome(w, master, VERB_PROTECT) == NULL) of_master = "semi-sync was not switched on";
    WORK_FAIL(w, not_protected, work_name(w, acker), work_name(w, master), of_acker, of_master);
    return true;
}

/* FOLLOW would set a refused channel up again and again. This plan may end between its CHANGE and its START, which
 * leaves stopped threads without the error, as an operator does. */
static bool stays_stopped(const struct work *w, uint8_t server)
{
    const struct view_channel *ch = &facts_of(w, server)->channels[0];
    if (position_may_have_hole(facts_of(w, server))) return true; /* FOLLOW refuses it. */
    if (work_outcome(w, server, VERB_FOLLOW) != NULL) return false;
    bool is_refused = ch->io == VIEW_IO_NO && ch->applier && passing_source_refuses(ch->io_errno);
    if (is_refused) MARK(protect_leaves_refused);
    return is_refused || stopped_by_hand(w, server);
}

/* True while a replica is being restarted: the end of the plan would cancel that, perhaps with its threads stopped. */
static bool is_restarting(const struct work *w, uint8_t server)
{
    const struct verb_outcome *o = work_outcome(w, server, VERB_FOLLOW);
    return o != NULL && o->state == VERB_STATE_RUNNING;
}

/* Makes plain replicas of the others that follow the master and are in A or have the flag on, because exactly one acker
 * may be attached. Those that would still acknowledge go to '*waited'. */
static fsm_set stop_others(struct work *w, fsm_set *waited)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    fsm_set stopped = 0;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct fsm_server *s = &w->cluster->servers[i];
        const struct view_facts *f = facts_of(w, i);
        if (i == w->plan->acker || i == w->plan->to || s->identity[0] == '\0' || s->maintenance) continue;
        if (!fsm_set_has(reign->ackers, i) && !f->replica_enabled) continue;
        if (!evidence_reached(w->cluster, w->in->view, i)) continue;
        if (evidence_channel_from(w->cluster, f, w->plan->to) == NULL) continue;
        /* FOLLOW would wait for its connection. Once DETACH is asked, the new receiver has not been idle for long. */
        bool is_cut_off = repair_is_cut_off(w, i) || work_outcome(w, i, VERB_DETACH) != NULL;
        if (repair_is_cut_off(w, i)) MARK(protect_detaches_cut_off);
        enum verb_kind kind = stays_stopped(w, i) || is_cut_off ? VERB_DETACH : VERB_FOLLOW;
        work_source(w, work_ask(w, i, kind), w->plan->to);
        if (work_is_done(w, i, kind)) stopped |= FSM_BIT(i);
        else if (f->replica_on) *waited |= FSM_BIT(i);
    }
    return stopped & reign->ackers;
}

/* Ends the plan, with the incarnations on which a proof will rest. */
static void end_step(struct work *w, fsm_set stopped)
{
    uint8_t acker = w->plan->acker, master = w->plan->to;
    const struct view_reading *m = work_reading(w, master, VERB_PROTECT);
    struct fsm_cmd_plan_step *step = work_advance(w, STEP_DONE);
    step->started_s[master] = m->started_s;
    step->no_tx = m->no_tx;
    step->started_s[acker] = work_reading(w, acker, VERB_FOLLOW)->started_s;
    /* These acknowledge no more, and the reign is lossless only when it is proven without them (A2). */
    step->revoked = stopped;
}

static void step(struct work *w)
{
    uint8_t acker = w->plan->acker, master = w->plan->to;
    if (protect_ends_for_failover(w)) return;
    bool is_attached = work_is_done(w, acker, VERB_FOLLOW);
    fsm_set waited = 0, stopped = stop_others(w, &waited);
    if (is_attached && work_is_done(w, master, VERB_PROTECT)) {
        bool may_wait = work_outcome(w, master, VERB_PROTECT)->age_ms < OTHERS_MS;
        if (may_wait && work_select(w, ~(fsm_set)0, is_restarting) != 0) WORK_WHY(w, "the other replicas reconnect");
        else end_step(w, stopped);
        return;
    }
    if (give_up(w)) return;
    if (!follow_has_master(w)) {
        WORK_WHY(w, "%s must be reachable and writable before %s acknowledges for it", work_name(w, master),
                 work_name(w, acker));
        return;
    }
    (void)work_ask_follow(w, acker, master, true);
    WORK_WHY(w, "%s is to acknowledge for %s", work_name(w, acker), work_name(w, master));
    if (!is_attached || waited != 0) return;
    int64_t since_ms = work_outcome(w, acker, VERB_FOLLOW)->age_ms;
    if (!evidence_is_after(evidence_self(w->in->view, acker), since_ms) || !protect_is_ready(w, acker)) return;
    struct verb *v = work_ask(w, master, VERB_PROTECT);
    if (v == NULL) return;
    v->k = 1;
    v->has_lost = !proof_sees_other(w, master, FSM_BIT(acker));
}

const struct plan_kind plan_kind_protect = {.step = step, .servers = plan_kind_servers};
