/* Asks for the verbs of a switchover, within a cluster or between sites, and judges how they went. PURE. */
#include "fsm/kind.h"
#include "plan/due/fork.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/failover/failover.h"
#include "plan/ring_graph.h"
#include "plan/rules/choose.h"
#include "plan/rules/ring.h"
#include "plan/switchover/switchover.h"

enum { ANSWERS_MS = 400 }; /* For transactions that the freeze has caught to get their errors. */

bool switchover_has_read(const struct work *w, uint8_t server)
{
    return work_reads(w, server) &&
           evidence_is_after(evidence_self(w->in->view, server), work_step_ms(w));
}

uint32_t switchover_patience_ms(const struct work *w)
{
    uint32_t ms = w->cluster->timeout_ms / 10 * 7;
    return ms < SWITCHOVER_PATIENCE_MAX_MS ? ms : SWITCHOVER_PATIENCE_MAX_MS;
}

enum diagnosis_row switchover_verdict(const struct work *w)
{
    enum diagnosis_row row = w->update->diagnosis.row;
    return row == DIAGNOSIS_PAUSED ? choose_row(w, w->cluster->master, w->cluster->epoch) : row;
}

bool switchover_has_lost_master(const struct work *w)
{
    enum diagnosis_row row = switchover_verdict(w);
    return row == DIAGNOSIS_GONE || row == DIAGNOSIS_SILENT;
}

bool switchover_is_seen_closed(const struct work *w)
{
    enum diagnosis_row row = switchover_verdict(w);
    return row == DIAGNOSIS_CLOSED || row == DIAGNOSIS_RESTARTED;
}

/* --- verbs --- */

int64_t switchover_overdue_ms(const struct work *w)
{
    return work_step_ms(w) - (int64_t)w->plan->kill_after_s * 1000;
}

static bool may_end_sessions(const struct work *w, uint8_t server)
{
    if (w->plan->step == STEP_OPEN) return server == w->plan->to;
    if (w->plan->step == STEP_FREEZE) return server == w->plan->from && switchover_is_second_try(w);
    return w->plan->kill_after_s > 0 && switchover_overdue_ms(w) >= 0 && w->plan->step != STEP_UNDO;
}

bool switchover_is_rehearsal(const struct work *w)
{
    return w->plan->step == STEP_VERIFY || w->plan->step == STEP_PREPARE;
}

static const char *find_target(const struct work *w)
{
    if (switchover_is_rehearsal(w)) return facts_of(w, w->plan->from)->binlog;
    return w->plan->step == STEP_FREEZE ? work_reading(w, w->plan->from, VERB_FREEZE)->executed : w->plan->target;
}

/* A4: an undo opens the incarnation that step VERIFY has inspected, with whatever settings it has. */
static bool may_thaw(const struct work *w)
{
    return w->plan->step == STEP_VERIFY && !fsm_site_stays_closed(w->cluster) && !fsm_plan_switches_back(w->plan);
}

/* R1: it may have the last copy of another cluster's updates. */
static bool may_drop_relay_log(const struct work *w)
{
    return ring_is_whole(w->in->state, w->in->cluster) && !fork_needs_relay_log(w) && !ring_master_has_last_copy(w);
}

static void fill(const struct work *w, struct verb *v)
{
    const struct fsm_plan *plan = w->plan;
    v->ends_locks = may_end_sessions(w, v->server);
    if (v->kind == VERB_FREEZE || v->kind == VERB_THAW) v->started_s = plan->from_started_s;
    if (v->kind == VERB_REIGN_ROW || v->kind == VERB_OPEN) v->started_s = work_reign(w)->started_s[plan->to];
    v->patience_ms = switchover_patience_ms(w);
    if (v->kind == VERB_GRACE || v->kind == VERB_SETTLE) v->patience_ms = SWITCHOVER_CLIENTS_MS;
    if (v->kind == VERB_EVICT) v->patience_ms = ANSWERS_MS;
    v->has_proxy = v->kind == VERB_GRACE && switchover_has_proxy(w);
    v->is_candidate = v->kind == VERB_INSPECT && v->server != plan->from;
    v->needs_open = v->kind == VERB_INSPECT && !v->is_candidate && may_thaw(w);
    v->leaves_busy = plan->kind == PLAN_SWITCHOVER && plan->step == STEP_OPEN; /* Writes wait for it. */
    v->is_async = w->cluster->durability == DURABILITY_ASYNC && v->kind != VERB_UNLINK;
    v->may_refetch = v->kind == VERB_UNLINK && may_drop_relay_log(w);
    v->k = failover_acks(w);
    v->is_acker = fsm_set_has(fsm_plan_ackers(plan), v->server) && v->k > 0;
    if (v->kind == VERB_DRAIN) switchover_fill_drain(w, v);
    (void)TEXT_COPY(v->master_name, work_name(w, plan->to));
    if (v->kind == VERB_DRAIN || v->kind == VERB_PROMOTE) work_target(v, find_target(w));
    if (v->kind == VERB_FOLLOW) work_source(w, v, plan->to);
}

bool switchover_perform(struct work *w, uint8_t server, const enum verb_kind *verbs)
{
    return work_perform(w, server, verbs, fill);
}

static const struct verb_outcome *last_outcome(const struct work *w, uint8_t server)
{
    return work_outcome(w, server, w->in->outcomes[server].kind);
}

static bool has_failed(const struct verb_outcome *o)
{
    return o != NULL && (o->state == VERB_STATE_FAILED || o->state == VERB_STATE_UNKNOWN);
}

/* The server that holds the step up, one with a failed verb first; FSM_SERVER_NONE: none. */
static uint8_t find_culprit(const struct work *w, bool only_failed)
{
    uint8_t slow = FSM_SERVER_NONE;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct verb_outcome *o = last_outcome(w, i);
        if (has_failed(o)) return i;
        if (o != NULL && o->state == VERB_STATE_RUNNING && slow != w->plan->to && !only_failed) slow = i;
    }
    return slow;
}

bool switchover_has_failed_verb(const struct work *w)
{
    return find_culprit(w, true) != FSM_SERVER_NONE;
}

void switchover_add_culprit(const struct work *w, struct text *t)
{
    uint8_t server = find_culprit(w, false), to = w->plan->to;
    /* A commit that waits for a lost acker holds up the freeze as a lock does, and no session is to blame for it. */
    if (w->plan->step == STEP_FREEZE && server == w->plan->from && repair_is_lost(w, to)) {
        WORK_SAY(w, t, failed_on, work_name(w, to), "it does not answer: bring it back");
        return;
    }
    /* Nor is the new master, whose test write waits for its acker. */
    if (w->plan->step == STEP_OPEN && server == to && failover_acks(w) > 0 && repair_is_lost(w, w->plan->acker)) {
        WORK_SAY(w, t, failed_on, work_name(w, w->plan->acker), "it does not answer: bring it back");
        return;
    }
    if (server != FSM_SERVER_NONE) work_say_cause(w, server, t);
    if (server == FSM_SERVER_NONE) WORK_SAY(w, t, lags, work_name(w, w->plan->to));
    else if (has_failed(last_outcome(w, server)))
        WORK_SAY(w, t, failed_on, work_name(w, server), repair_error(w, server, w->in->outcomes[server].kind));
    else if (evidence_self(w->in->view, server)->far_ms > 0)
        WORK_SAY(w, t, too_far, work_name(w, server), PHRASE_NUMBER(evidence_self(w->in->view, server)->far_ms),
                 fsm_step_name(w->plan->step));
    else
        WORK_SAY(w, t, too_slow, work_name(w, server), fsm_step_name(w->plan->step));
}

void switchover_blame(struct work *w)
{
    const struct verb_outcome *inspected = work_outcome(w, w->plan->from, VERB_INSPECT);
    if (inspected == NULL) inspected = work_outcome(w, w->plan->to, VERB_INSPECT);
    struct text reason = switchover_give_up(w);
    switchover_add_culprit(w, &reason);
    if (inspected != NULL) (void)TEXT_COPY(w->update->command.u.plan_step.evidence, inspected->sessions);
}
