/* DISCARD: the transactions that a lost cluster had not sent are saved, and undone on all its servers. PURE. R4, S5.
 *
 * Happy path: SHUT closes the master and drops its links; PREPARE saves the transactions; CATCH_UP lets the replicas
 * execute all that the master has, and drops their channels, so that all servers have the same tail; APPLY undoes its
 * rows, on the master first; REPOINT removes it from the binary logs, and the replicas follow again.
 * Failure modes: the tail cannot be undone: the plan fails before anything is changed; a replica does not keep up with
 * a step: it is quarantined; the master is lost after APPLY has begun: the next plan continues there. */
#include "fsm/salvage.h"
#include "plan/due/repair.h"
#include "plan/due/saving.h"
#include "plan/evidence.h"
#include "plan/rules/kind.h"
#include "plan/rules/ring.h"
#include "plan/rules/stopped.h"

enum { GIVE_UP_MS = 30000, DRAIN_MS = 2000, RETRY_MS = 2000 };

void discard_begin(struct work *w)
{
    if (repair_pauses(w, PLAN_DISCARD, w->cluster->master, RETRY_MS, true) && w->cluster->ring.is_undoing) return;
    (void)work_begin(w, PLAN_DISCARD, w->cluster->master, FSM_SERVER_NONE, "policy-discard");
}

static const struct fsm_salvage *saved_of(const struct work *w)
{
    return fsm_salvage_of_discard(w->in->state, w->cluster);
}

static void give_up(struct work *w, const char *why)
{
    if (w->cluster->ring.is_undoing) WORK_FAIL(w, discard_unfinished, why);
    else WORK_FAIL(w, not_discarded, why);
}

static void fill(const struct work *w, struct verb *v)
{
    const struct fsm_salvage *saved = saved_of(w);
    v->is_mixed = v->may_refetch = true;
    v->is_async = v->kind == VERB_UNLINK;
    v->patience_ms = DRAIN_MS;
    if (v->server != w->plan->from) work_source(w, v, w->plan->from);
    if (saved == NULL || v->kind == VERB_FOLLOW) return;
    work_target(v, v->kind == VERB_DRAIN ? saved->tail.until : saved->tail.after);
    (void)TEXT_COPY(v->until, saved->tail.until);
}

#define PERFORM(w, server, ...) work_perform((w), (server), (const enum verb_kind[]){__VA_ARGS__, VERB_none}, fill)

/* The master holds the step up: the plan waits for it, or ends. */
static void await_master(struct work *w)
{
    const struct verb_outcome *o = &w->in->outcomes[w->plan->from];
    const char *error = repair_error(w, w->plan->from, o->kind);
    bool is_refused = work_outcome(w, w->plan->from, o->kind) != NULL && o->state == VERB_STATE_FAILED && o->diverged;
    WORK_WHY(w, "%s: waiting for %s (%s)", work_doing(w), work_name(w, w->plan->from), error);
    if (is_refused || work_step_ms(w) >= GIVE_UP_MS) give_up(w, error);
}

static void shut(struct work *w)
{
    if (!PERFORM(w, w->plan->from, VERB_CLOSE, VERB_UNLINK)) await_master(w);
    else (void)work_advance(w, w->cluster->ring.is_undoing ? STEP_APPLY : STEP_PREPARE);
}

static void save(struct work *w)
{
    uint8_t master = w->plan->from;
    const struct fsm_salvage *saved = saved_of(w);
    const struct view_observation *seen = evidence_self(w->in->view, master);
    const char *problem = "the master is not read";
    char kept[FSM_GTID_SIZE];
    if (work_is_read_after(w, master, work_step_ms(w)))
        problem = ring_sent(w, seen->facts.binlog, kept);
    if (problem != NULL) {
        WORK_WHY(w, "prepare: %s", problem);
        if (work_step_ms(w) >= GIVE_UP_MS) give_up(w, problem);
    } else if (saved != NULL && fsm_salvage_is_whole(saved) && text_equal(saved->tail.until, seen->facts.binlog)) {
        if (saved->tail.obstacle[0] != '\0') give_up(w, saved->tail.obstacle);
        else (void)work_advance(w, STEP_CATCH_UP);
    } else if (work_is_done(w, master, VERB_FETCH_TAIL)) {
        problem = saving_propose(w, saved, work_outcome(w, master, VERB_FETCH_TAIL));
        if (problem != NULL) give_up(w, problem);
        else (void)TEXT_COPY(w->update->command.u.salvage.tail.doubt, "its cluster was lost before it had sent them");
    } else {
        struct verb *v = work_ask(w, master, VERB_FETCH_TAIL);
        work_target(v, kept);
        if (v != NULL) v->is_mixed = true;
        await_master(w);
    }
}

/* A server that an earlier plan has taken back already must not be undone again. */
static bool is_undone(struct work *w, uint8_t server)
{
    bool is_begun = work_outcome(w, server, VERB_UNDO) != NULL;
    if (!is_begun && !work_is_read_after(w, server, work_step_ms(w))) return false;
    return (!is_begun && !text_equal(facts_of(w, server)->binlog, saved_of(w)->tail.until)) ||
           PERFORM(w, server, VERB_UNDO);
}

static bool is_through(struct work *w, uint8_t server)
{
    if (w->plan->step == STEP_APPLY) return is_undone(w, server);
    if (w->plan->step == STEP_REPOINT) return PERFORM(w, server, VERB_REJOIN);
    if (server == w->plan->from) return true;
    return PERFORM(w, server, VERB_FOLLOW, VERB_DRAIN, VERB_REVOKE, VERB_CLEAR);
}

/* The master first, then all replicas side by side. */
static void walk(struct work *w, enum fsm_step next)
{
    fsm_set late = 0, lost = 0;
    if (!is_through(w, w->plan->from)) {
        await_master(w);
        return;
    }
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i == w->plan->from || w->cluster->servers[i].state != SERVER_MEMBER) continue;
        if (w->cluster->servers[i].maintenance || repair_is_lost(w, i) || stopped_is_spared(w, i)) lost |= FSM_BIT(i);
        else if (!is_through(w, i)) late |= FSM_BIT(i);
    }
    struct text why = work_why(w);
    text_addf(&why, "%s: waiting for ", work_doing(w));
    work_names(&why, w->cluster, late);
    if (late != 0 && work_step_ms(w) < GIVE_UP_MS) return;
    struct fsm_cmd_plan_step *step = work_advance(w, next);
    struct text reason = TEXT_ON(step->reason);
    step->set_aside = late | lost;
    WORK_SAY(w, &reason, has_discarded);
}

static void step(struct work *w)
{
    switch ((int)w->plan->step) {
    case STEP_SHUT: shut(w); return;
    case STEP_PREPARE: save(w); return;
    case STEP_CATCH_UP: walk(w, STEP_APPLY); return;
    case STEP_APPLY: walk(w, STEP_REPOINT); return;
    default: walk(w, STEP_DONE);
    }
}

const struct plan_kind plan_kind_discard = {.step = step, .servers = plan_kind_from};
