/* FAILOVER, step OPEN: the new master accepts writes. PURE. S1.
 *
 * Failure modes: its acker is lost before it opens (another acker attaches first); the old master boots open meanwhile
 * (it is closed again first); the answer is lost (a probe shows that the new master is open). */
#include "fsm/version.h"
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "plan/evidence.h"
#include "plan/failover/failover.h"
#include "plan/rules/choose.h"

enum { OPEN_MS = 30000 }; /* For the candidate to open. It may be open already, so waiting is better than a new plan. */

/* For the command that begins this step. If an earlier try may have opened a successor, the writes of its clients lie
 * before these coordinates, and a reader that began there would skip them. */
void failover_add_coordinates(const struct work *w, const struct view_reading *closed, struct fsm_cmd_plan_step *step)
{
    if (w->in->state->version < FSM_VERSION_COORDINATES || w->plan->from == w->plan->to) return;
    for (uint8_t i = 0; i < w->plan->ended_reigns_n; i++) {
        if (w->plan->ended_reigns[i].opened && w->plan->ended_reigns[i].epoch > w->cluster->epoch) return;
    }
    (void)TEXT_COPY(step->coordinates, closed->coordinates);
}

void failover_ask_open(struct work *w)
{
    struct verb *v = work_ask(w, w->plan->to, VERB_OPEN);
    if (v == NULL) return;
    v->k = failover_acks(w);
    v->started_s = w->plan->to_started_s;
}

/* A server that was asked to open may be open, even if no answer came. The plan fails only when this server is gone, or
 * has neither opened nor answered for long: the next plan has to close it, or to continue with it. */
static bool fail_opening(struct work *w)
{
    uint8_t to = w->plan->to;
    enum diagnosis_row row = choose_row(w, to, w->plan->epoch);
    bool is_gone = work_step_ms(w) >= FAILOVER_LOST_MS && (row == DIAGNOSIS_GONE || row == DIAGNOSIS_SILENT);
    if (!is_gone && !work_is_overdue(w, OPEN_MS)) return false;
    if (is_gone) {
        MARK(opening_gone);
        WORK_FAIL(w, candidate_gone, work_name(w, to));
    } else {
        MARK(opening_given_up);
        WORK_FAIL(w, does_not_open, work_name(w, to), work_error(w, to, VERB_OPEN));
    }
    return true;
}

/* Seen open under this plan's token: OPEN succeeded, even if its answer, or its acker, was lost right after. Only a
 * probe that began in this step counts: a candidate that was open before has had this token since REVOKE began to close
 * it. */
static bool is_open(const struct work *w)
{
    const struct view_observation *o = evidence_self(w->in->view, w->plan->to);
    if (work_is_done(w, w->plan->to, VERB_OPEN)) return true;
    if (!evidence_ok(w->cluster, o) || !evidence_is_after(o, work_step_ms(w))) return false;
    if (!text_equal(o->facts.identity, w->cluster->servers[w->plan->to].identity)) return false; /* Another server. */
    if (o->facts.token != w->plan->token) return false; /* Another plan has worked on it. */
    if (o->facts.read_only) return false;
    MARK(open_by_probe);
    return true;
}

/* A promotion that rests on the old master being closed needs it closed right now: it may have been restarted meanwhile
 * and have booted open. True while it is not known to be closed. */
static bool is_closing_again(struct work *w)
{
    uint8_t from = w->plan->from;
    if (from == w->plan->to) return false; /* The old master itself is to be opened. */
    if (w->plan->fence != FENCE_F2_CLOSED || work_is_done(w, from, VERB_CLOSE)) return false;
    if (!work_reads(w, from)) return false;
    MARK(open_closes_again);
    (void)work_ask(w, from, VERB_CLOSE);
    WORK_WHY(w, "%s must be read-only before %s becomes writable (%s)", work_name(w, from), work_name(w, w->plan->to),
             work_error(w, from, VERB_CLOSE));
    return true;
}

/* The acker was lost before the opening: another one attaches first. Not while OPEN may still be running. */
static bool replace_before_opening(struct work *w)
{
    const struct verb_outcome *o = work_outcome(w, w->plan->to, VERB_OPEN);
    const struct view_observation *seen = evidence_self(w->in->view, w->plan->to);
    if (o == NULL || o->state != VERB_STATE_FAILED || !evidence_ok(w->cluster, seen)) return false;
    bool is_alone = seen->facts.read_only && seen->facts.source_clients < failover_acks(w);
    if (!evidence_is_after(seen, o->age_ms) || !is_alone || !failover_replace_acker(w)) return false;
    MARK(open_replaces_acker);
    return true;
}

void failover_open(struct work *w)
{
    MUST(w->plan->step == STEP_OPEN || MUTANT(resume_wrong_step));
    uint8_t to = w->plan->to;
    if (is_open(w)) {
        (void)work_advance(w, STEP_REPOINT);
        return;
    }
    if (failover_fail_restarted(w) || replace_before_opening(w) || fail_opening(w) || is_closing_again(w)) return;
    failover_ask_open(w);
    work_wait_for(w, to, VERB_OPEN);
}
