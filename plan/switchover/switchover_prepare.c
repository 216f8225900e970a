/* SWITCHOVER, steps VERIFY and PREPARE: all that can be done while the master takes writes. PURE.
 *
 * Their DRAIN is a rehearsal: the time in which the candidate executes what the master has now is about the time for
 * which a freeze would hold writes. */
#include "fsm/kind.h"
#include "fsm/version.h"
#include "lib/base/mark.h"
#include "plan/binlog.h"
#include "plan/due/repair.h"
#include "plan/errant.h"
#include "plan/evidence.h"
#include "plan/rules/choose.h"
#include "plan/rules/head.h"
#include "plan/rules/proof.h"
#include "plan/rules/stopped.h"
#include "plan/switchover/switchover.h"
#include "plan/zones.h"

enum {
    GRACE_MS = 1000,     /* For long statements to end by themselves, without --kill-after. */
    ROLLBACK_MS = 30000, /* For the transactions of ended sessions to be rolled back. */
    READY_MS = 5000,     /* For servers to answer, attach and catch up, */
    MOVING_MS = 45000,   /* and while their appliers make progress. No repair runs meanwhile. */
    SPARE_MS = 500,      /* For the next acker, after all else is verified. */
    REHEARSAL_MAX_MS = SWITCHOVER_DRAIN_MAX_MS - 500, /* Stricter than the freeze, which should not fail. */
};

/* VERIFY asks whether a freeze could succeed. PREPARE looks for a short one, and settles for more the longer it has
 * looked: a candidate that stays behind, or falls behind, gains nothing by waiting. */
static uint32_t rehearsal_ms(const struct work *w)
{
    const struct verb_outcome *grace = work_outcome(w, w->plan->from, VERB_GRACE); /* It begins to look after that. */
    int64_t ms = switchover_patience_ms(w) / 7 + (grace != NULL ? grace->age_ms : work_step_ms(w)) / 2;
    return w->plan->step == STEP_PREPARE && ms < REHEARSAL_MAX_MS ? (uint32_t)ms : REHEARSAL_MAX_MS;
}

void switchover_fill_drain(const struct work *w, struct verb *v)
{
    bool is_verify = w->plan->step == STEP_VERIFY;
    v->is_acker = v->server != w->plan->to && !is_verify;
    if (is_verify && v->server != w->plan->to) v->ends_locks = false; /* The plan can do without that server. */
    v->limit_ms = SWITCHOVER_DRAIN_MAX_MS;
    if (is_verify || w->plan->step == STEP_PREPARE) {
        v->limit_ms = rehearsal_ms(w);
        v->patience_ms = v->patience_ms / 2 < v->limit_ms ? v->patience_ms / 2 : v->limit_ms;
    }
    v->deadline_ms += v->limit_ms;
}

static bool is_catching_up(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    if (server == w->plan->from || f->channels_n != 1 || f->unmoved_ms < 0 || f->unmoved_ms >= READY_MS) return false;
    return f->channels[0].applier;
}

/* A verb that still fails for another cause than a backlog will not do better. */
static bool keeps_failing(const struct work *w, uint8_t server)
{
    const struct verb_outcome *o = work_outcome(w, server, w->in->outcomes[server].kind);
    if (o == NULL || o->state == VERB_STATE_DONE || o->state == VERB_STATE_RUNNING) return false;
    return (o->kind != VERB_DRAIN && o->kind != VERB_FOLLOW) || !is_catching_up(w, server);
}

static bool is_out_of_patience(const struct work *w)
{
    if (switchover_overdue_ms(w) < READY_MS) return false;
    if (work_select(w, ~(fsm_set)0, keeps_failing) != 0) return true;
    return switchover_overdue_ms(w) >= MOVING_MS || !is_catching_up(w, w->plan->to);
}

/* True while the old master can still take the place of the next acker. */
static bool can_spare_acker(const struct work *w)
{
    if (w->in->state->version < FSM_VERSION_SPARE_ACKER || w->plan->step != STEP_VERIFY) return false;
    fsm_set allowed = zones_allowed_ackers(w->cluster, w->plan->to);
    if (fsm_set_has(allowed, w->plan->acker) && !fsm_set_has(allowed, w->plan->from)) return false;
    return w->plan->acker != w->plan->from && !switchover_is_second_try(w) && switchover_can_old_master_ack(w);
}

bool switchover_lacks_binlog(struct work *w)
{
    uint8_t server = binlog_has_failed(w->in->view, w->plan->from) ? w->plan->from : w->plan->to;
    if (!binlog_has_failed(w->in->view, server)) return false;
    struct text reason = switchover_give_up(w);
    WORK_SAY(w, &reason, needed_unlogged, work_name(w, server));
    return true;
}

/* These steps may wait for long, and no repair runs beside them. True when it proposed to end for one. */
bool switchover_yield_to_repair(struct work *w)
{
    fsm_set needed = FSM_BIT(w->plan->to) | fsm_set_one(w->plan->acker) | work_reign(w)->ackers;
    if (can_spare_acker(w)) needed &= ~fsm_set_one(w->plan->acker);
    needed &= ~FSM_BIT(w->plan->from); /* The verdict judges it: the probes of a busy master can time out. */
    if (switchover_lacks_binlog(w)) return true;
    enum diagnosis_row row = switchover_verdict(w);
    /* A new leader may have only old reports of the others, from when this master was a replica. */
    bool is_read_open = evidence_reached(w->cluster, w->in->view, w->plan->from) &&
                        evidence_is_serving(w->cluster, facts_of(w, w->plan->from));
    bool is_closed = switchover_is_seen_closed(w) && !is_read_open && !fsm_plan_switches_back(w->plan);
    if (switchover_has_lost_master(w) || is_closed || row == DIAGNOSIS_BLOCKED) {
        struct text reason = is_closed ? switchover_leave_closed(w) : switchover_give_up(w);
        WORK_SAY(w, &reason, failed_on, work_name(w, w->plan->from), diagnosis_text(row));
        return true;
    }
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(needed, i) || !repair_is_lost(w, i)) continue;
        struct text reason = switchover_give_up(w);
        WORK_SAY(w, &reason, needed_lost, work_name(w, i));
        return true;
    }
    /* Older readings still show the flag that the first try gave to the next acker. */
    bool has_just_undone = w->plan->step == STEP_VERIFY && switchover_is_second_try(w);
    if (has_just_undone && w->plan->acker != FSM_SERVER_NONE && !switchover_has_read(w, w->plan->acker)) return false;
    if (!proof_withdraw(w)) return false;
    struct text reason = switchover_give_up(w); /* In place of the withdrawal, which follows this plan. */
    WORK_SAY(w, &reason, semi_sync_changed);
    return true;
}

/* The servers were chosen by an earlier probe, and an operator may have stopped one since. False: the plan waits for a
 * reading, or was given up. */
static bool still_replicate(struct work *w, fsm_set needed)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(needed, i) || (switchover_has_read(w, i) && !stopped_by_hand(w, i))) continue;
        WORK_WHY(w, "reading %s once more", work_name(w, i));
        if (!switchover_has_read(w, i) && switchover_overdue_ms(w) < READY_MS) return false;
        struct text reason = switchover_give_up(w);
        if (switchover_has_read(w, i)) WORK_SAY(w, &reason, needed_stopped, work_name(w, i));
        else WORK_SAY(w, &reason, needed_silent, work_name(w, i));
        return false;
    }
    return true;
}

/* They may be newer than the probe that chose it, and the next acker would get them as it attaches. */
static bool refuse_new_errant(struct work *w)
{
    const struct view_facts *f = facts_of(w, w->plan->to);
    /* On MariaDB only the binary log shows a write after the last replicated one. */
    if (!choose_is_errant(w, f->executed) && !choose_is_errant(w, f->binlog)) return false;
    struct text reason = switchover_give_up(w);
    MARK(switchover_finds_errant_early);
    WORK_SAY(w, &reason, candidate_errant, work_name(w, w->plan->to));
    errant_add_of(w, w->plan->to, &reason);
    return true;
}

static void begin_prepare(struct work *w, bool keeps_acker)
{
    uint8_t from = w->plan->from, acker = keeps_acker ? w->plan->acker : from;
    if (!keeps_acker && work_outcome(w, from, VERB_INSPECT)->age_ms < SPARE_MS) return;
    if (!still_replicate(w, (FSM_BIT(w->plan->to) | FSM_BIT(acker) | w->plan->partners) & ~FSM_BIT(from))) return;
    if (refuse_new_errant(w)) return;
    struct fsm_cmd_plan_step *step = work_advance(w, STEP_PREPARE);
    step->started_s[from] = work_reading(w, from, VERB_INSPECT)->started_s;
    step->acker = acker;
}

/* The next acker can change its source only when it has executed its relay log. */
static bool is_acker_ready(struct work *w)
{
    uint8_t acker = w->plan->acker;
    if (!can_spare_acker(w)) return true;
    if (!switchover_has_read(w, acker) || stopped_by_hand(w, acker)) return false;
    return SWITCHOVER_PERFORM(w, acker, VERB_DRAIN);
}

bool switchover_awaits_lock(struct work *w)
{
    if (!switchover_is_second_try(w) || switchover_overdue_ms(w) >= 0) return false;
    WORK_WHY(w, "a lock on %s is ended after %u s", work_name(w, w->plan->from), w->plan->kill_after_s);
    return true;
}

bool switchover_inspect(struct work *w)
{
    const struct verb_outcome *o = work_outcome(w, w->plan->from, VERB_INSPECT);
    if (SWITCHOVER_PERFORM(w, w->plan->from, VERB_INSPECT)) return true;
    bool is_overdue = switchover_overdue_ms(w) >= (w->plan->kill_after_s > 0 ? ROLLBACK_MS : GRACE_MS);
    if (o != NULL && o->state != VERB_STATE_RUNNING && is_overdue) switchover_blame(w);
    return false;
}

static bool verify_candidate(struct work *w)
{
    if (!traits_of(w->cluster)->has_instance_lock) return SWITCHOVER_PERFORM(w, w->plan->to, VERB_DRAIN);
    return SWITCHOVER_PERFORM(w, w->plan->to, VERB_INSPECT, VERB_DRAIN); /* Else PROMOTE finds it, while writes wait. */
}

void switchover_verify(struct work *w)
{
    MUST(w->plan->step == STEP_VERIFY);
    if (switchover_yield_to_repair(w) || switchover_awaits_lock(w)) return;
    if (!verify_candidate(w)) {
        if (is_out_of_patience(w)) switchover_blame(w);
    } else if (switchover_inspect(w)) {
        begin_prepare(w, is_acker_ready(w));
    }
}

/* A source refuses a replica that is ahead of it, so the next acker waits for the candidate. */
static bool attach_next_acker(struct work *w)
{
    uint8_t acker = w->plan->acker;
    const char *received = work_reading(w, acker, VERB_REVOKE)->received;
    if (work_is_done(w, acker, VERB_REVOKE) && !repair_can_serve(w, w->plan->to, received)) return false;
    return SWITCHOVER_PERFORM(w, acker, VERB_REVOKE, VERB_FOLLOW, VERB_DRAIN);
}

/* No freeze stops the applier of a link. A plan LINK sets it up again afterwards, on whichever server is master. */
static bool prepare_master(struct work *w)
{
    if (w->cluster->channels_n == 0) return SWITCHOVER_PERFORM(w, w->plan->from, VERB_ROTATE, VERB_INSPECT, VERB_GRACE);
    if (head_salvages_link(w)) return false;
    return SWITCHOVER_PERFORM(w, w->plan->from, VERB_UNLINK, VERB_ROTATE, VERB_INSPECT, VERB_GRACE);
}

/* The rehearsal also takes the control sessions, which would cost time during the freeze. */
void switchover_prepare(struct work *w)
{
    MUST(w->plan->step == STEP_PREPARE);
    uint8_t to = w->plan->to;
    fsm_set others = work_reign(w)->ackers & ~FSM_BIT(to);
    if (switchover_yield_to_repair(w)) return;
    bool is_ready = work_outcome(w, to, VERB_DRAIN) != NULL || SWITCHOVER_PERFORM(w, to, VERB_ROTATE);
    is_ready = is_ready && (!fsm_plan_attaches_early(w->cluster, w->plan) || attach_next_acker(w));
    is_ready = is_ready && prepare_master(w) && SWITCHOVER_PERFORM(w, to, VERB_DRAIN);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (fsm_set_has(others, i)) is_ready &= SWITCHOVER_PERFORM(w, i, VERB_DRAIN);
    }
    if (!is_ready && is_out_of_patience(w)) switchover_blame(w);
    if (is_ready && still_replicate(w, others & ~fsm_plan_ackers(w->plan)))
        (void)work_advance(w, switchover_has_proxy(w) ? STEP_HOLD : STEP_FREEZE);
}
