/* Several ackers: ackers.h. PURE. */
#include "plan/rules/ackers.h"

#include "model/position.h"
#include "plan/due/protect.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/host.h"
#include "plan/rules/choose.h"
#include "plan/rules/stopped.h"
#include "plan/zones.h"

/* --- of the current reign --- */

bool ackers_are_several(const struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    return w->cluster->acks_n > 1 || (reign != NULL && reign->k > 1);
}

unsigned ackers_wanted(const struct work *w)
{
    unsigned k = work_reign(w)->k;
    if (!ackers_are_several(w)) return k;
    return (k > w->cluster->acks_n ? k : w->cluster->acks_n) + 1;
}

fsm_set ackers_attached(const struct work *w)
{
    return work_select(w, work_reign(w)->ackers, repair_is_attached);
}

static bool acknowledges(const struct work *w, uint8_t server)
{
    return repair_receiver(w, server) != NULL && facts_of(w, server)->replica_on;
}

fsm_set ackers_left_without(const struct work *w, uint8_t server)
{
    const struct fsm_reign *reign = work_reign(w);
    bool counts_quarantined = reign->k > 1 && !reign->lossless; /* No proof may rest on one. */
    return work_select(w, reign->ackers & ~FSM_BIT(server), counts_quarantined ? acknowledges : repair_is_attached);
}

fsm_set ackers_having(const struct work *w, const char *position)
{
    return ackers_select_having(w, ackers_attached(w), position);
}

fsm_set ackers_select_having(const struct work *w, fsm_set among, const char *position)
{
    fsm_set having = among;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(having, i)) continue;
        if (!position_contains(w->cluster->flavour, choose_received(w, i), position)) having &= ~FSM_BIT(i);
    }
    return having;
}

/* The master has sent nothing new for a while, so an acker that has less than another one is stuck. If k have the same
 * and commits still wait, none is known to work. */
static fsm_set find_unstuck(const struct work *w, fsm_set attached)
{
    fsm_set foremost = attached;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_set_has(attached, i)) foremost &= ackers_having(w, choose_received(w, i));
    }
    return fsm_set_count(foremost) < work_reign(w)->k ? foremost : 0;
}

bool ackers_must_leave_for_rebuild(const struct work *w, uint8_t server)
{
    const struct fsm_job *job = &w->cluster->servers[server].job;
    const struct host_view *host = w->in->hosts[server];
    if (job->kind != JOB_REBUILD || !fsm_job_runs(job) || host == NULL || !host->is_connected) return false;
    if (job->step != JOB_STEP_RUN && job->step != JOB_STEP_COPY) return false;
    return host->report.token == job->token && host->report.state == PLAN_STATE_FINISHED;
}

fsm_set ackers_working(const struct work *w)
{
    fsm_set working = ackers_attached(w);
    if (degrade_is_hopeless(w)) working = find_unstuck(w, working);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_server_steps_down(&w->cluster->servers[i]) || stopped_applier_by_hand(w, i)) working &= ~FSM_BIT(i);
        if (ackers_must_leave_for_rebuild(w, i)) working &= ~FSM_BIT(i);
    }
    return working;
}

fsm_set ackers_misplaced(const struct work *w)
{
    return ackers_working(w) & ~zones_allowed_ackers(w->cluster, w->cluster->master) & ~fsm_set_one(w->cluster->backup);
}

fsm_set ackers_intact(const struct work *w)
{
    uint64_t started_s[FSM_SERVERS_MAX] = {0};
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_observation *o = evidence_asked_last(w->cluster, w->in->view, i);
        started_s[i] = (o != NULL ? o : evidence_self(w->in->view, i))->facts.started_s;
    }
    return fsm_reign_intact(fsm_reign_current(w->cluster), started_s);
}

bool ackers_restart_ends_proof(const struct work *w, uint8_t server, const struct view_facts *facts)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    if (!reign->lossless || reign->started_s[server] == 0 || reign->started_s[server] == facts->started_s) return false;
    return fsm_set_count(ackers_intact(w) & ~FSM_BIT(server)) + reign->k <= fsm_set_count(reign->ackers);
}

/* A manager of an older release may lead next, and would let a MySQL acker receive behind a torn event (A10). */
bool ackers_keeps_relay_log(const struct work *w, const struct view_facts *facts)
{
    bool must_sync = traits_of(w->cluster)->restart_keeps_relay_log && w->in->state->version < 3;
    return must_sync ? facts->relay_durable : !facts->mysql.drops_relay_log;
}

/* --- of the reign to come --- */

fsm_set ackers_choose_partners(const struct work *w, uint8_t to, uint8_t acker, fsm_set except)
{
    fsm_set partners = 0;
    for (unsigned n = 1; acker != FSM_SERVER_NONE && n < w->cluster->acks_n; n++) {
        partners |= fsm_set_one(choose_acker(w, to, except | partners | FSM_BIT(acker)));
    }
    return partners;
}

bool ackers_are_too_few(const struct work *w, uint8_t to, fsm_set except)
{
    if (fsm_site_stays_closed(w->cluster)) return false; /* Quarantined servers can only return to a working head. */
    return ackers_are_too_few_to_open(w, to, except);
}

bool ackers_are_too_few_to_open(const struct work *w, uint8_t to, fsm_set except)
{
    if (w->cluster->durability != DURABILITY_LOSSLESS) return false;
    uint8_t acker = choose_acker(w, to, except);
    fsm_set ackers = fsm_set_one(acker) | ackers_choose_partners(w, to, acker, except);
    return fsm_set_count(ackers) < fsm_acks(w->cluster->acks_n);
}

const char *ackers_lack(const struct work *w)
{
    return w->cluster->acks_n > 1 ? "fewer replicas than `ackers` in the cluster file" : "no replica";
}
