/* When a plan DEGRADE is due, and for which servers. Its steps are in plan/ackers/kind_degrade.c. PURE. */
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "plan/due/protect.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/rules/ackers.h"

enum {
    HOPE_MS = 2000,    /* For an acker that can be reached to be attached again: one plan FOLLOW; */
    FED_MS = 10000,    /* for one that is attached and receives a long transaction, */
    PART_MS = 1000,    /* of which some part has arrived in the last second. */
};

bool degrade_awaits_parts(const struct work *w, uint8_t acker)
{
    const struct view_facts *f = facts_of(w, acker);
    bool is_fed = f->replica_on && f->unfed_ms >= 0 && f->unfed_ms < PART_MS;
    return is_fed && facts_of(w, w->cluster->master)->stalled_ms < FED_MS;
}

/* An acker that the leader reaches will soon be attached again, unless that has already failed; or it is attached, and
 * commits wait until it has received a long transaction. */
static bool has_hope(const struct work *w, const struct fsm_reign *reign)
{
    bool is_young = facts_of(w, reign->master)->stalled_ms < HOPE_MS;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        bool is_usable = work_may_touch(w, i);
        if (!fsm_set_has(reign->ackers, i) || !is_usable || !evidence_reached(w->cluster, w->in->view, i)) continue;
        if (is_young || degrade_awaits_parts(w, i)) return true;
    }
    return false;
}

/* True when every acker was quarantined for leaving data out (plan/rules/filter.h): their acknowledgements prove
 * nothing. PROTECT then chooses another acker. */
static bool has_quarantined_ackers(const struct work *w, const struct fsm_reign *reign)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_set_has(reign->ackers, i) && w->cluster->servers[i].state != SERVER_QUARANTINED) return false;
    }
    return true;
}

/* True when an operator takes the last acker away, for good or for maintenance. */
static bool is_last_acker_removed(const struct work *w, uint8_t acker)
{
    if (acker == FSM_SERVER_NONE) return false;
    const struct fsm_server *s = &w->cluster->servers[acker];
    return ((s->leaving & FSM_LEAVE_ANYWAY) != 0 || s->window.may_degrade) && !attach_has_successor(w, acker);
}

/* The same where k is above 1, and for an acker that is quarantined. */
static bool is_needed_acker_removed(const struct work *w, const struct fsm_reign *reign)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(reign->ackers, i)) continue;
        bool is_unfit = w->cluster->servers[i].state == SERVER_QUARANTINED && !attach_has_successor(w, i);
        if (is_unfit || is_last_acker_removed(w, i)) return fsm_set_count(ackers_working(w)) < reign->k;
    }
    return false;
}

/* True while readings may still show the commits that a lower k, or an acker that is attached now, has released. They
 * have often waited for HOPE_MS by then. MySQL hears a new acker up to a second late, also after a plan has failed. */
static bool is_just_relieved(const struct work *w)
{
    const struct fsm_plan *last = work_newest_ended(w, fsm_plan_kind_none);
    if (last == NULL) return false;
    bool relieves = last->kind == PLAN_COUNT || last->kind == PLAN_ATTACH;
    if (last->state == PLAN_STATE_FINISHED) relieves |= fsm_set_has(work_reign(w)->ackers, last->from);
    else relieves &= traits_of(w->cluster)->hears_new_acker_late;
    if (!relieves || !evidence_has_older(w->cluster, w->in->view, work_since_ms(w, last))) return false;
    if (!traits_of(w->cluster)->hears_new_acker_late) MARK(degrade_waits_for_reading);
    return true;
}

bool degrade_is_hopeless(const struct work *w)
{
    return w->update->diagnosis.row == DIAGNOSIS_BLOCKED && !has_hope(w, fsm_reign_current(w->cluster)) &&
           !is_just_relieved(w);
}

bool degrade_is_due(const struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    if (w->in->state->version < 2 || fsm_durability_now(w->cluster) == DURABILITY_LOSSLESS) return false;
    if (w->cluster->paused || reign == NULL || MUTANT(never_degrades)) return false;
    if (w->update->diagnosis.row == DIAGNOSIS_BLOCKED && w->cluster->reigns_n > 1) MARK(degrade_waits_for_candidate);
    /* S1: while the candidate of a failed failover may be open, the wait for an acker is this master's only fence. */
    if (!follow_has_master(w)) return false;
    if (w->cluster->durability == DURABILITY_ASYNC && reign->lossless) return true; /* It was just declared so. */
    /* An operator switched semi-sync on there. It is left alone until writes wait for it. */
    if (w->cluster->durability == DURABILITY_ASYNC) return w->update->diagnosis.row == DIAGNOSIS_BLOCKED;
    if (reign->k == 0) return facts_of(w, reign->master)->source_enabled;
    if (has_quarantined_ackers(w, reign)) return true;
    if (reign->k > 1 ? is_needed_acker_removed(w, reign) : is_last_acker_removed(w, w->cluster->backup)) return true;
    return degrade_is_hopeless(w);
}

bool degrade_begin(struct work *w)
{
    if (!degrade_is_due(w)) return false;
    const struct fsm_plan *last = work_newest_ended(w, PLAN_DEGRADE);
    /* A reading from before the last plan ended may still show semi-sync as on. */
    bool is_old =
        last != NULL && !evidence_is_after(evidence_self(w->in->view, w->cluster->master), work_since_ms(w, last));
    if (is_old || work_backs_off(w, PLAN_DEGRADE)) return false;
    MARK(degrade_begins);
    struct diagnosis *d = &w->update->diagnosis;
    const char *verdict = diagnosis_name(d->row);
    struct fsm_cmd_plan_begin *b = work_begin(w, PLAN_DEGRADE, FSM_SERVER_NONE, w->cluster->master, verdict);
    diagnose_describe(w->cluster, w->in->view, d);
    (void)TEXT_COPY(b->evidence, d->evidence);
    const char *master = work_name(w, b->to);
    if (w->cluster->durability == DURABILITY_ASYNC) WORK_WHY(w, "%s is to commit without waiting", master);
    else WORK_WHY(w, "commits on %s wait, and no semi-sync replica is there: it continues without one", master);
    return true;
}
