/* REJOIN: a replaced master comes back, and becomes a replica. plan/due/returning.c judges it. PURE.
 *
 * Happy path: PREPARE commits the transactions that only it has, piece by piece; APPLY undoes their rows; REPOINT
 * removes them from its binary log and makes it a plain replica; DONE makes it a member. Without such a tail there is
 * no APPLY. A lossless cluster that has no master for lack of an acker gets one this way: the server then follows the
 * one that is to be opened.
 *
 * Failure modes: the tail must stay: the plan ends after it is saved, and `regent status` names the command that
 * decides; the master must be replaced: the plan ends at once; the server is lost or does not connect: the plan fails,
 * and the next one begins after a pause that doubles. */
#include "lib/base/mark.h"
#include "model/passing.h"
#include "model/position.h"
#include "plan/due/protect.h"
#include "plan/due/repair.h"
#include "plan/due/returning.h"
#include "plan/due/saving.h"
#include "plan/errant.h"
#include "plan/evidence.h"
#include "plan/rules/choose.h"
#include "plan/rules/kind.h"
#include "plan/rules/overrun.h"

enum {
    GIVE_UP_MS = 6000,  /* Of a step; */
    PATIENT_MS = 20000, /* while the cluster needs no other plan, and the server may be searching a long binary log. */
};

static bool propose(struct work *w, bool has_master)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        struct returning r;
        if (!returning_is_back(w, i) || fsm_rejoin_is_listed(w->cluster, i, false)) continue;
        returning_judge(w, i, &r);
        if (!returning_is_due(w, &r) || !work_is_read_since(w, i)) continue;
        if (!has_master && returning_find_source(w, &r) == FSM_SERVER_NONE) continue;
        MARK(rejoin_begins);
        struct fsm_cmd_plan_begin *b = &work_propose(w, CMD_PLAN_BEGIN)->u.plan_begin;
        returning_fill(w, &r, b);
        WORK_WHY(w, "%s%s is back: it becomes a replica of %s", work_name(w, i),
                 r.is_replica ? "" : ", a former master,", work_name(w, b->to));
        return true;
    }
    return false;
}

static bool begin(struct work *w)
{
    if (w->in->state->version < 2 || !follow_has_master(w) || degrade_is_due(w)) return false;
    return propose(w, true) || overrun_set_aside(w) || returning_admit_rebuilt(w);
}

void rejoin_begin_for_failover(struct work *w)
{
    if (propose(w, false)) MARK(rejoin_without_master);
}

/* --- the steps --- */

static void give_up(struct work *w, const char *why)
{
    WORK_FAIL(w, not_rejoined, work_name(w, w->plan->from), why);
}

/* True when the failover waits for this server to become its acker. */
static bool is_awaited(const struct work *w, const struct returning *r)
{
    /* Once it follows, it may seem ahead of a source that was read before it. */
    bool has_begun_to_follow = w->plan->step == STEP_REPOINT && work_outcome(w, r->server, VERB_REJOIN) != NULL;
    return (has_begun_to_follow ? returning_find_awaiting(w) : returning_find_source(w, r)) == w->plan->to;
}

/* Asks for the verb, or ends the plan. True when the verb is done. */
static bool perform(struct work *w, const struct returning *r, enum verb_kind kind, const char *doing)
{
    const struct verb_outcome *o = work_outcome(w, r->server, kind);
    const char *error = repair_error(w, r->server, kind);
    if (work_is_done(w, r->server, kind)) return true;
    bool is_refused = o != NULL && o->state == VERB_STATE_FAILED && (o->refused || o->diverged);
    bool has_time = w->update->diagnosis.row == DIAGNOSIS_OK || is_awaited(w, r);
    bool is_searching = kind != VERB_REJOIN && o != NULL && o->state == VERB_STATE_RUNNING && has_time &&
                        returning_is_back(w, r->server);
    if (is_refused || work_step_ms(w) >= (is_searching ? PATIENT_MS : GIVE_UP_MS)) {
        if (is_refused) MARK(rejoin_refused);
        give_up(w, error);
        return false;
    }
    if (!is_awaited(w, r) && (repair_yields(w) || !repair_may_act(w))) return false;
    struct verb *v = work_ask(w, r->server, kind);
    work_source(w, v, w->plan->to);
    work_target(v, r->base);
    if (v != NULL) v->is_mixed = w->cluster->channels_n > 0;
    if (v != NULL) (void)TEXT_COPY(v->until, w->plan->target);
    if (v != NULL) v->may_refetch = kind == VERB_CLEAR && r->is_replica;
    WORK_WHY(w, "%s: %s (%s)", work_name(w, r->server), doing, error);
    return false;
}

static void save_piece(struct work *w, const struct returning *r)
{
    const struct verb_outcome *fetched = work_outcome(w, r->server, VERB_FETCH_TAIL);
    const char *doubt = returning_doubt(r);
    if (r->is_replica) {
        bool is_known = text_equal(fetched->tail.until, r->facts->binlog) && overrun_is_undone(w, r->server, r->end);
        doubt = is_known ? "" : "the former master had not all of them";
    }
    /* The master has those of other clusters (plan/due/returning.c), and sends them again. */
    if (doubt == NULL && w->cluster->channels_n > 0 && text_equal(fetched->tail.doubt, VERB_FROM_ELSEWHERE)) doubt = "";
    const char *problem = saving_propose(w, r->saved, fetched);
    if (problem != NULL) give_up(w, problem);
    else if (doubt != NULL) (void)TEXT_COPY(w->update->command.u.salvage.tail.doubt, doubt);
}

static void prepare(struct work *w, const struct returning *r)
{
    enum returning_needs allowed = RETURNING_NOTHING;
    if (w->plan->by_operator) allowed = w->plan->accept_loss ? RETURNING_DISCARD : RETURNING_COMMAND;
    if (!returning_is_back(w, r->server)) {
        WORK_WHY(w, "%s must be reachable and read-only", work_name(w, r->server));
        if (work_step_ms(w) >= GIVE_UP_MS) give_up(w, "it is not reachable and read-only");
        else if (!w->update->diagnosis.acts) (void)repair_yields(w); /* Else a failover waits for it. */
    } else if (r->has_old_channel) {
        bool is_dropped = perform(w, r, VERB_CLEAR, "dropping its old channel");
        if (is_dropped && work_step_ms(w) >= GIVE_UP_MS) give_up(w, "its channel was set up again");
    } else if (r->is_to_save) {
        if (perform(w, r, VERB_FETCH_TAIL, "fetching the transactions that only it has")) save_piece(w, r);
    } else if (r->needs > allowed) {
        MARK(rejoin_waits);
        struct text reason = work_fail(w);
        returning_explain(w, r, &reason);
    } else if (r->has_tail) {
        MARK(rejoin_undoes);
        struct fsm_cmd_plan_step *next = work_advance(w, STEP_APPLY);
        (void)TEXT_COPY(next->target, r->saved->tail.until);
    } else {
        (void)work_advance(w, STEP_REPOINT);
    }
}

/* An earlier attempt has made it follow a master that was replaced since. That one may come back at any moment and send
 * its tail, so the server is judged again when its receiver is stopped. */
static void repoint(struct work *w, const struct returning *r)
{
    const struct view_facts *f = r->facts;
    bool has_other_source = f->channels_n == 1 && evidence_channel_from(w->cluster, f, w->plan->to) == NULL;
    bool is_to_judge = has_other_source && work_outcome(w, r->server, VERB_REJOIN) == NULL;
    if (is_to_judge && f->channels[0].io != VIEW_IO_NO) {
        MARK(rejoin_stops_old_source);
        bool is_stopped = perform(w, r, VERB_REVOKE, "stopping its IO thread");
        if (is_stopped && work_step_ms(w) >= GIVE_UP_MS) give_up(w, "its IO thread was started again");
    } else if (is_to_judge && r->needs >= RETURNING_SETTING) {
        struct text reason = work_fail(w);
        returning_explain(w, r, &reason);
    } else {
        (void)perform(w, r, VERB_REJOIN, "making it a replica");
    }
}

/* MySQL: since its binary log was checked. MariaDB's verb sees that itself. */
static bool was_written_to(const struct work *w, const struct returning *r)
{
    const char *executed = work_reading(w, r->server, VERB_REJOIN)->executed;
    if (!traits_of(w->cluster)->has_gtid_sets || r->end == NULL) return false;
    if (!position_has_own(w->cluster->flavour, executed, r->base, r->facts) || !errant_is_in(w, executed)) return false;
    MARK(rejoin_written_to_meanwhile);
    return true;
}

/* A replica was judged as a source before the server connected, and may have been written to in between. */
static bool is_source_read(const struct work *w, const struct returning *r)
{
    if (w->plan->to == w->cluster->master) return true;
    return work_is_read_after(w, w->plan->to, work_outcome(w, r->server, VERB_REJOIN)->age_ms);
}

static bool was_source_written_to(const struct work *w)
{
    if (w->plan->to == w->cluster->master || !returning_is_source_errant(w, w->plan->to)) return false;
    MARK(rejoin_source_written_to_meanwhile);
    return true;
}

/* MySQL's receiver connects first, and is refused a moment later. The failover that follows would wait for it without
 * end, so the source has to have sent something. */
static void finish(struct work *w, const struct returning *r)
{
    const struct view_channel *ch = evidence_channel_from(w->cluster, r->facts, w->plan->to);
    bool is_read = work_is_read_after(w, r->server, work_outcome(w, r->server, VERB_REJOIN)->age_ms) && ch != NULL;
    bool has_received = is_read && !position_contains(w->cluster->flavour, r->base, choose_received(w, r->server));
    bool has_no_more = position_contains(w->cluster->flavour, r->base, facts_of(w, w->plan->to)->executed);
    bool is_ordinary = w->plan->to == w->cluster->master && !is_awaited(w, r);
    bool is_accepted = is_ordinary || has_received || has_no_more;
    if (was_written_to(w, r)) give_up(w, "it was written to meanwhile");
    else if (was_source_written_to(w)) give_up(w, "its source was written to meanwhile");
    else if (is_accepted && is_source_read(w, r)) (void)work_advance(w, STEP_DONE);
    else if (is_read && passing_source_refuses(ch->io_errno)) give_up(w, ch->error);
    else if (w->update->diagnosis.acts && !is_awaited(w, r)) give_up(w, "the master must be replaced first");
    else if (work_step_ms(w) >= PATIENT_MS) give_up(w, "its source sends nothing, or cannot be read");
    else WORK_WHY(w, "%s: waiting for a transaction from %s", work_name(w, r->server), work_name(w, w->plan->to));
}

static void step(struct work *w)
{
    struct returning r;
    returning_judge(w, w->plan->from, &r);
    if (work_is_done(w, r.server, VERB_REJOIN)) finish(w, &r);
    else if (work_is_done(w, r.server, VERB_UNDO)) (void)work_advance(w, STEP_REPOINT);
    else if (w->update->diagnosis.acts && !is_awaited(w, &r)) give_up(w, "the master must be replaced first");
    else if (r.end == NULL) give_up(w, r.obstacle);
    else if (w->plan->step == STEP_PREPARE) prepare(w, &r);
    else if (w->plan->step == STEP_APPLY) (void)perform(w, &r, VERB_UNDO, "undoing the transactions that only it has");
    else repoint(w, &r);
}

const struct plan_kind plan_kind_rejoin = {.begin = begin, .step = step, .servers = plan_kind_from};
