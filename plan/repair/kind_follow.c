/* FOLLOW: a member whose receiver stopped, by a restart, by a plan of ours or because it gave up, receives from the
 * master again (L2). PURE. A3, A6.
 *
 * Happy path: REPOINT asks FOLLOW of the one server, DONE. An acker's proof is then restored by plan/rules/proof.c.
 *
 * Failure modes: the master must be replaced (it ends at once); the server is lost, or does not attach in time: the
 * plan fails and says why, and the next one for this server begins after a back-off that doubles. Other servers do not
 * wait for it. */
#include "lib/base/mark.h"
#include "model/position.h"
#include "model/relay_log.h"
#include "plan/due/protect.h"
#include "plan/due/received.h"
#include "plan/due/repair.h"
#include "plan/members/fence.h"
#include "plan/rules/kind.h"
#include "plan/rules/proof.h"

enum {
    REFUSED_MS = 2500,       /* Of attempts that fail, */
    FOLLOW_MS = 6000,        /* or for one slow attempt: then the plan fails. */
    LOST_MS = 2000,          /* Of no answer from the server. */
};

/* True when it proposed to end the plan. */
static bool give_up(struct work *w)
{
    uint8_t server = w->plan->from;
    const struct verb_outcome *o = work_outcome(w, server, VERB_FOLLOW);
    const char *name = work_name(w, server), *master = work_name(w, w->cluster->master);
    if (w->update->diagnosis.acts && !fence_precedes_failover(w)) {
        MARK(follow_master_first);
        WORK_FAIL(w, failover_first, master);
        return true;
    }
    if (work_is_lost(w, server, LOST_MS)) {
        MARK(follow_lost);
        WORK_FAIL(w, replica_lost, name);
        return true;
    }
    uint8_t missing = fence_find_missing(w);
    bool has_failed = o != NULL && o->state != VERB_STATE_RUNNING;
    if (missing != FSM_SERVER_NONE) {
        o = work_outcome(w, missing, VERB_ENROL);
        /* A refused login ends a verb as UNKNOWN. */
        has_failed = o != NULL && (o->state == VERB_STATE_FAILED || o->state == VERB_STATE_UNKNOWN);
    }
    if (work_step_ms(w) < (has_failed ? REFUSED_MS : FOLLOW_MS)) return false;
    MARK(follow_given_up);
    char error[FSM_TEXT_SIZE];
    if (missing == FSM_SERVER_NONE) (void)TEXT_COPY(error, repair_error(w, server, VERB_FOLLOW));
    else TEXT_FORMAT(error, "no regent.fence on %s: %s", work_name(w, missing), repair_error(w, missing, VERB_ENROL));
    WORK_FAIL(w, does_not_follow, name, master, error);
    return true;
}

/* Ends the step when the server follows; when it is to leave A, first waits for the others to catch up. False: it does
 * not follow yet. */
static bool end_step(struct work *w)
{
    uint8_t server = w->plan->from;
    const struct fsm_reign *reign = follow_reign_of_acker(w, server);
    if (!work_is_done(w, server, VERB_FOLLOW)) return false;
    fsm_set others = reign != NULL && w->plan->acker != server ? reign->ackers & ~FSM_BIT(server) : 0;
    bool is_to_leave = others != 0 && fsm_set_count(others) >= reign->k;
    int64_t since_ms = work_outcome(w, server, VERB_FOLLOW)->age_ms;
    bool has_left = is_to_leave && proof_has_caught_up(w, w->plan->to, others, since_ms);
    if (is_to_leave && !has_left && !w->update->diagnosis.acts && work_step_ms(w) < FOLLOW_MS) {
        WORK_WHY(w, "%s follows; it stops acknowledging commits when the others have caught up", work_name(w, server));
        return true;
    }
    if (has_left && proof_withdraw_before_leaving(w, server)) return true;
    if (has_left) MARK(follow_leaves_ackers);
    work_advance(w, STEP_DONE)->revoked = has_left ? FSM_BIT(server) : 0;
    return true;
}

/* STOP SLAVE leaves a rest in the relay log, as does a SALVAGE that was cut short. MariaDB discards it at the next
 * start, so it is fetched again. So is a rest that ends with the tail of an old master. */
static bool refetches(const struct work *w)
{
    const struct view_facts *f = facts_of(w, w->plan->from);
    const struct view_channel *ch = &f->channels[0];
    if (follow_find_source_of_tail(w, w->plan->from) != FSM_SERVER_NONE) return true;
    if (!traits_of(w->cluster)->start_discards_relay_log || f->channels_n != 1) return false;
    if (w->cluster->servers[w->plan->from].window.phase != WINDOW_RETURNING && !relay_log_awaits_salvage(ch))
        return false;
    return ch->io == VIEW_IO_NO && !ch->applier && !position_contains(w->cluster->flavour, f->executed, ch->received);
}

/* Without its relay log an acker proves nothing (A4). True when it proposed. */
static bool withdraws_proof_for_refetch(struct work *w)
{
    const struct fsm_reign *reign = fsm_reign_current(w->cluster);
    if (!reign->lossless || !fsm_set_has(reign->ackers, w->plan->from) || !refetches(w)) return false;
    struct fsm_cmd_reign_proof *c = &work_propose(w, CMD_REIGN_PROOF)->u.reign_proof;
    (void)TEXT_COPY(c->cluster, w->cluster->name);
    c->epoch = w->cluster->epoch;
    TEXT_FORMAT(c->reason, "%s: the semi-sync replica was stopped, and fetches its relay log again",
                work_name(w, w->plan->from));
    return true;
}

static void follow(struct work *w)
{
    uint8_t server = w->plan->from;
    if (end_step(w)) return;
    if (give_up(w)) return;
    /* An attached acker may leave, or semi-sync be switched off, at this time as at any other (A6, A7). */
    if (follow_is_master_open(w) && proof_withdraw(w)) return;
    if (fence_restore(w)) return;
    if (!follow_is_master_open(w)) {
        MARK(follow_waits_for_master);
        WORK_WHY(w, "%s must be reachable and writable before %s follows it", work_name(w, w->cluster->master),
                 work_name(w, server));
        return;
    }
    if (withdraws_proof_for_refetch(w)) return;
    struct verb *v = work_ask_follow(w, server, w->plan->to, w->plan->acker == server);
    received_allow_refetch(w, v);
    if (v != NULL && refetches(w)) {
        uint8_t old = follow_find_source_of_tail(w, server);
        v->may_refetch = true;
        v->skips_relay_log = old != FSM_SERVER_NONE;
        work_target(v, facts_of(w, v->skips_relay_log ? old : w->plan->to)->binlog);
    }
    WORK_WHY(w, "making %s receive from %s again", work_name(w, server), work_name(w, w->plan->to));
}

/* Ends this plan when commits wait for another one: that comes before a plain replica that is to follow. */
static bool yield_to_commits(struct work *w)
{
    if (w->plan->acker != FSM_SERVER_NONE) return false;
    if (degrade_is_due(w) || attach_is_urgent(w)) MARK(follow_yields);
    else if (stall_comes_first(w)) MARK(follow_yields_to_acker);
    else return false;
    WORK_FAIL(w, commits_first, work_name(w, w->cluster->master));
    return true;
}

static void step(struct work *w)
{
    if (!yield_to_commits(w) && !stall_step(w)) follow(w);
}

const struct plan_kind plan_kind_follow = {.step = step, .servers = plan_kind_from};
