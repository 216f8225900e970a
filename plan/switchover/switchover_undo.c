/* SWITCHOVER, step UNDO: the old master takes writes again, and the replicas return to it. PURE.
 *
 * Its reign has never ended, and the candidate has written nothing. So the master opens at once; its commits wait
 * until the backup is attached again.
 * Failure modes: the master is lost or was restarted: the plan ends, and a failover follows; a replica does not return
 * in time: later plans repoint or replace it. */
#include "fsm/kind.h"
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "plan/due/repair.h"
#include "plan/restarted.h"
#include "plan/rules/stopped.h"
#include "plan/switchover/switchover.h"

struct text switchover_give_up(struct work *w)
{
    struct fsm_cmd_plan_step *step = work_advance(w, STEP_UNDO);
    WORK_WHY(w, "%s has failed: the switchover is undone", work_doing(w));
    return TEXT_ON(step->reason);
}

static bool has_reached(const struct work *w, enum fsm_step step)
{
    return w->plan->step_at[step].us != 0;
}

bool switchover_is_second_try(const struct work *w)
{
    return w->plan->step_at[STEP_VERIFY].us != w->plan->started.us;
}

/* Servers whose receivers the plan may have changed. */
static fsm_set find_changed(const struct work *w)
{
    bool has_moved = has_reached(w, STEP_PREPARE) && fsm_plan_attaches_early(w->cluster, w->plan);
    fsm_set changed = has_moved ? FSM_BIT(w->plan->acker) : 0;
    if (has_reached(w, STEP_PROMOTE)) changed |= work_reign(w)->ackers | FSM_BIT(w->plan->to);
    return changed & ~FSM_BIT(w->plan->from);
}

static bool has_shared_account(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    return f->channels_n > 0 && !text_equal(f->channels[0].user, w->in->view->own_users[server]);
}

/* True when none is left to wait for. A restarted server is left to FOLLOW, which first withdraws the proof. */
static bool return_replicas(struct work *w)
{
    fsm_set awaited = fsm_reign_awaited(w->cluster, fsm_reign_current(w->cluster));
    bool is_all = true;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!fsm_set_has(find_changed(w), i) || work_is_done(w, i, VERB_FOLLOW)) continue;
        if (repair_is_lost(w, i) || restarted_has_forgotten(w, i) || stopped_is_spared(w, i)) continue;
        is_all = false;
        struct verb *v = work_ask_follow(w, i, w->plan->from, fsm_set_has(awaited, i));
        if (v == NULL) continue;
        v->ends_locks = false;
        /* A2: if this leader is deposed, the next one may lock that acker out without reaching it. */
        v->keeps_own_account = v->is_acker && !has_shared_account(w, i);
    }
    return is_all;
}

/* The server does not show LOCK TABLES, so only a freeze finds such a lock. --kill-after then waits, and ends it. */
bool switchover_is_to_retry(const struct work *w)
{
    return w->plan->kill_after_s > 0 && !switchover_is_second_try(w) && phrase_has(w->plan->reason, PHRASE_held_up);
}

static struct text fail_with(struct work *w, enum phrase result)
{
    struct text reason = work_fail(w);
    phrase_add(&reason, w->in->state->version, &(struct phrase_use){result, {work_name(w, w->plan->from)}});
    return reason;
}

void switchover_fail(struct work *w, enum phrase result)
{
    struct text reason = fail_with(w, result);
    text_add(&reason, w->plan->reason);
}

/* The undo of a second try would take the freeze of the first for its own, and open the master. So the plan ends as
 * after an abort. The times of the steps cannot tell the tries apart: they are from the clocks of several leaders. */
struct text switchover_leave_closed(struct work *w)
{
    MUST(w->plan->step == STEP_VERIFY || w->plan->step == STEP_PREPARE || w->plan->step == STEP_HOLD);
    return switchover_is_second_try(w) ? fail_with(w, PHRASE_stays_master) : switchover_give_up(w);
}

static enum verb_kind thaw_verb(const struct work *w)
{
    return fsm_site_stays_closed(w->cluster) ? VERB_RELEASE : VERB_THAW;
}

bool switchover_thaw(struct work *w)
{
    if (SWITCHOVER_PERFORM(w, w->plan->from, thaw_verb(w))) return true;
    const struct verb_outcome *o = work_outcome(w, w->plan->from, thaw_verb(w));
    bool is_hopeless = switchover_has_lost_master(w) || (o != NULL && o->state == VERB_STATE_FAILED && o->restarted);
    if (is_hopeless || work_step_ms(w) >= WORK_GIVE_UP_MS) switchover_fail(w, PHRASE_not_opened);
    return false;
}

void switchover_undo(struct work *w)
{
    MUST(w->plan->step == STEP_UNDO);
    uint8_t from = w->plan->from, acker = w->plan->acker;
    if (w->cluster->epoch_undone == w->plan->epoch) {
        switchover_fail(w, PHRASE_stays_master);
        return;
    }
    if (fsm_plan_switches_back(w->plan)) {
        switchover_fail(w, PHRASE_still_closed);
        return;
    }
    if (has_reached(w, STEP_FREEZE) && !MUTANT(undo_leaves_closed) && !switchover_thaw(w)) return;
    bool is_lost = switchover_has_lost_master(w);
    bool is_whole = return_replicas(w) && !switchover_is_seen_closed(w);
    const struct verb_outcome *thawed = work_outcome(w, from, thaw_verb(w));
    if (!is_whole && !is_lost && (thawed != NULL ? thawed->age_ms : work_step_ms(w)) < w->cluster->timeout_ms) return;
    if (thawed != NULL) MARK(switchover_thaws);
    work_advance(w, switchover_is_to_retry(w) ? STEP_VERIFY : STEP_UNDO)->revoked =
        work_is_done(w, acker, VERB_FOLLOW) ? FSM_BIT(acker) : 0;
}
