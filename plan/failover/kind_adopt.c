/* ADOPT: a server that was promoted by hand becomes the master. No verb holds up its clients. PURE.
 *
 * Happy path: REVOKE closes the old master (F2) and stops its ackers (F1); when all were read again,
 * plan/failover/adopt.c judges once more, and the new reign begins. REPOINT drops the old channel and starts the
 * scheduled events. Plans FOLLOW, PROTECT and REJOIN do the rest.
 * Failure modes: the server is no longer fit, or a doubt arises that was not accepted: the plan fails, and leaves the
 * server open. The channel cannot be dropped: the server is master all the same. */
#include <string.h>

#include "plan/adopt.h"
#include "plan/due/received.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/promoted.h"
#include "plan/rules/choose.h"
#include "plan/rules/events.h"
#include "plan/rules/kind.h"
#include "plan/rules/stopped.h"

enum { CLEAR_MS = 3000 };

/* True when the leader has read 'server' since the step began, and since its last verb ended. */
static bool is_read(const struct work *w, uint8_t server)
{
    const struct verb_outcome *o = &w->in->outcomes[server];
    bool is_asked = o->kind != VERB_none && o->token == w->plan->token;
    return work_is_read_after(w, server, is_asked ? o->age_ms : work_step_ms(w));
}

static bool close_old(struct work *w)
{
    uint8_t from = w->plan->from;
    if (adopt_is_demoted(w, w->plan->to)) return true;
    if (is_read(w, from)) (void)work_ask(w, from, VERB_CLOSE);
    return work_is_done(w, from, VERB_CLOSE);
}

/* An acker that follows the new master may be the one that its commits wait for, so it is left alone. */
static bool stop_acker(struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (f->channels_n == 1 && promoted_is_followed(w->cluster, w->in->view, w->plan->to, server)) return true;
    if (server != w->plan->to) return received_ask(w, server) != NULL;
    struct verb *v = work_ask(w, server, VERB_DETACH);
    if (v != NULL) v->ends_locks = false;
    return work_is_done(w, server, VERB_DETACH);
}

/* Returns the servers that are still awaited. CLOSE ends the sessions of probes too, so that server is not lost. */
static fsm_set fence(struct work *w, struct adoption *a)
{
    uint8_t from = w->plan->from;
    fsm_set awaited = choose_reached(w) | (work_outcome(w, from, VERB_CLOSE) != NULL ? FSM_BIT(from) : 0);
    fsm_set ackers = (choose_ackers(w->cluster) | FSM_BIT(a->to)) & ~FSM_BIT(from);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(awaited, i)) continue;
        bool is_done = i == from ? close_old(w) : !fsm_set_has(ackers, i) || stop_acker(w, i);
        if (!is_done || !is_read(w, i)) continue;
        awaited &= ~FSM_BIT(i);
        a->stopped |= ackers & FSM_BIT(i);
        if (i == from) a->is_closed = true;
    }
    return awaited;
}

static void add_findings(const struct work *w, const struct adoption *a, struct fsm_cmd_plan_step *step)
{
    struct text t = TEXT_ON(step->evidence);
    if (a->doubt[0] != '\0') text_addf(&t, "LOSS ACCEPTED: %s\n", a->doubt);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        struct fsm_finding *f = &step->found[i];
        f->set = fsm_set_has(a->stopped, i) || (i == w->plan->from && a->is_closed);
        if (!f->set) continue;
        (void)TEXT_COPY(f->received, i == a->to ? a->target : choose_received(w, i));
        (void)TEXT_COPY(f->executed, facts_of(w, i)->executed);
        text_addf(&t, "%s: received %s, executed %s\n", work_name(w, i), f->received, f->executed);
    }
}

static void end_revoke(struct work *w, const struct adoption *a)
{
    struct fsm_cmd_plan_step *step = work_advance(w, STEP_REPOINT);
    struct text reason = TEXT_ON(step->reason);
    step->fence = a->is_closed ? FENCE_F2_CLOSED : FENCE_F1_ACKS_REVOKED; /* The state checks whether that holds. */
    step->revoked = a->stopped | (adopt_is_demoted(w, a->to) ? FSM_BIT(w->plan->from) : 0);
    step->set_aside = a->left;
    /* Elsewhere a plan PROTECT chooses the backup. */
    if (w->cluster->durability == DURABILITY_ASYNC) step->acker = choose_acker(w, a->to, a->left | choose_given_up(w));
    memcpy(step->started_s, a->started_s, sizeof(step->started_s));
    (void)TEXT_COPY(step->target, a->target);
    WORK_SAY(w, &reason, ahead_of_adopted, work_name(w, a->to));
    add_findings(w, a, step);
}

static void give_up(struct work *w, const char *why)
{
    WORK_FAIL(w, not_adopted, work_name(w, w->plan->to), why);
}

static void revoke(struct work *w)
{
    struct adoption a = {.to = w->plan->to};
    const char *problem = adopt_problem(w, a.to);
    bool is_late = work_step_ms(w) >= WORK_GIVE_UP_MS;
    bool is_seen = evidence_is_after(evidence_self(w->in->view, a.to), work_step_ms(w));
    WORK_WHY(w, "fencing %s", work_name(w, w->plan->from));
    if (!is_late && (!is_seen || !evidence_reached(w->cluster, w->in->view, a.to))) return;
    if (problem != NULL) {
        give_up(w, problem);
        return;
    }
    if (fence(w, &a) != 0 && !is_late) return;
    adopt_judge(w, &a);
    if (!fsm_set_has(a.stopped, a.to)) give_up(w, repair_error(w, a.to, VERB_DETACH));
    else if (a.doubt[0] != '\0' && !w->plan->accept_loss) give_up(w, a.doubt);
    else end_revoke(w, &a);
}

/* A plan FOLLOW leaves a replica alone whose source is a member, as an old master is that follows already. True when
 * none is left there. */
static bool repoint_chained(struct work *w)
{
    bool is_all = true;
    for (uint8_t i = 0; fsm_set_has(w->plan->revoked, w->plan->from) && i < w->cluster->servers_n; i++) {
        bool is_chained = promoted_is_followed(w->cluster, w->in->view, w->plan->from, i);
        if (i == w->plan->to || !work_may_touch(w, i)) continue;
        if (stopped_is_spared(w, i)) continue;
        if (!is_chained && work_outcome(w, i, VERB_FOLLOW) == NULL) continue;
        (void)work_ask_follow(w, i, w->plan->to, false);
        is_all = is_all && work_is_done(w, i, VERB_FOLLOW);
    }
    return is_all;
}

static void clear(struct work *w)
{
    uint8_t to = w->plan->to;
    struct verb *v = work_ask(w, to, VERB_CLEAR);
    if (v != NULL) v->ends_locks = false;
    /* An old master that was not closed by the plan still has its events; status reports them. */
    if (!fsm_set_has(w->plan->revoked, w->plan->from)) events_hand_over(w, v);
    WORK_WHY(w, "%s is the master; its old channel is dropped", work_name(w, to));
    bool is_all = repoint_chained(w) && work_is_done(w, to, VERB_CLEAR);
    if (!is_all && work_step_ms(w) < CLEAR_MS) return;
    struct fsm_cmd_plan_step *done = work_advance(w, STEP_DONE);
    struct text evidence = TEXT_ON(done->evidence);
    if (work_is_done(w, to, VERB_CLEAR)) return;
    text_addf(&evidence, "%s keeps its old channel: %s\n", work_name(w, to), repair_error(w, to, VERB_CLEAR));
}

static void step(struct work *w)
{
    if (w->plan->step == STEP_REVOKE) revoke(w);
    else clear(w);
}

const struct plan_kind plan_kind_adopt = {.step = step, .servers = plan_kind_servers};
