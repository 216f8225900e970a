/* Waiting for a server: shared by the steps of a failover. PURE. */
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/evidence.h"
#include "plan/failover/failover.h"

enum {
    MOVING_MS = 5000,  /* A position that changed within this time still moves, and is waited for without limit. */
    REFUSED_MS = 500,  /* Of a source that does not send what the server asks for. */
};

/* True while the candidate executes transactions, however long the last one takes. */
bool failover_is_moving(const struct work *w)
{
    const struct view_observation *seen = evidence_self(w->in->view, w->plan->to);
    int64_t unmoved_ms = seen->facts.unmoved_ms;
    return evidence_ok(w->cluster, seen) && unmoved_ms >= 0 && unmoved_ms < MOVING_MS;
}

bool failover_is_busy(const struct work *w, uint8_t server)
{
    const struct view_observation *seen = evidence_self(w->in->view, server);
    const struct view_facts *f = &seen->facts;
    if (!evidence_ok(w->cluster, seen) || f->channels_n != 1) return false;
    if (f->unmoved_ms >= 0 && f->unmoved_ms < MOVING_MS) return true;
    return f->channels[0].applier && !position_contains(w->cluster->flavour, f->executed, f->channels[0].received);
}

/* True when its source has purged the transactions that it asks for, or never had them: waiting is useless. */
bool failover_is_refused(const struct work *w, uint8_t server, enum verb_kind kind)
{
    const struct verb_outcome *o = work_outcome(w, server, kind);
    return o != NULL && o->state == VERB_STATE_FAILED && o->refused && work_step_ms(w) >= REFUSED_MS;
}

/* Fails the plan when the candidate is lost, or keeps refusing the verb. Running and cancelled verbs are only slow. */
bool failover_fail_if_stuck(struct work *w, enum verb_kind kind)
{
    uint8_t to = w->plan->to;
    const struct verb_outcome *o = work_outcome(w, to, kind);
    bool is_late = o != NULL && !o->busy && work_step_ms(w) >= WORK_GIVE_UP_MS;
    bool is_refused = o != NULL && o->state == VERB_STATE_FAILED && (o->diverged || is_late);
    if (!is_refused && !work_is_lost(w, to, FAILOVER_LOST_MS)) return false;
    if (is_refused) {
        MARK(candidate_refuses);
        WORK_FAIL(w, verb_fails, verb_name(kind), work_name(w, to), o->error);
        return true;
    }
    MARK(candidate_lost);
    WORK_FAIL(w, candidate_lost, work_name(w, to), fsm_step_name(w->plan->step));
    return true;
}
