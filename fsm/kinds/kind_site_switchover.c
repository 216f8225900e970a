/* SITE_SWITCHOVER: a working primary site hands over to a standby. See fsm/site_move.h. PURE. G3.
 *
 * Before OPEN nothing changes but the freeze of the master, so UNDO only has to take that back. plan->fence is set
 * while the master may be frozen. */
#include "fsm/kinds/kind_parts.h"
#include "fsm/site_move.h"

static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    const struct fsm_cmd_plan_begin *c = &a->command->u.plan_begin;

    if (c->from != cluster->master || c->accept_loss) {
        return FSM_REFUSE(a, FSM_INVALID, "a switchover begins at the master of %s, and loses nothing", cluster->name);
    }
    if (cluster->reigns_n != 1) return FSM_REFUSE(a, FSM_UNSAFE, "another epoch of %s has not ended", cluster->name);
    if (cluster->site.stage != fsm_site_stage_none) { /* UNDO would open it. */
        return FSM_REFUSE(a, FSM_UNSAFE, "%s is not writable yet", cluster->name);
    }
    return fsm_site_check_begin(a, cluster);
}

static bool may_follow(const struct fsm_plan *plan, const struct fsm_cmd_plan_step *c)
{
    switch ((int)plan->step) {
    case STEP_VERIFY: return c->next == STEP_PREPARE || c->next == STEP_UNDO;
    case STEP_PREPARE: return c->next == STEP_HOLD || c->next == STEP_FREEZE || c->next == STEP_UNDO;
    case STEP_HOLD: return c->next == STEP_FREEZE || c->next == STEP_UNDO;
    case STEP_FREEZE: return c->next == STEP_PROMOTE || c->next == STEP_UNDO;
    case STEP_PROMOTE: return c->next == STEP_OPEN || c->next == STEP_UNDO;
    case STEP_UNDO: return c->next == STEP_UNDO || c->next == STEP_VERIFY;
    default: return c->next == STEP_DONE;
    }
}

static enum fsm_code check_forward(const struct fsm_step_context *s)
{
    const struct fsm_cmd_plan_step *c = s->c;

    if (c->next == STEP_UNDO && c->reason[0] == '\0') return FSM_REFUSE(s->a, FSM_INVALID, "an undo needs a reason");
    if (c->next != STEP_OPEN) return FSM_OK;
    if (c->target[0] == '\0' || !text_equal(c->target, s->plan->target)) {
        return FSM_REFUSE(s->a, FSM_UNSAFE, "%s is not confirmed frozen at the target", FSM_NAME_OF(s, from));
    }
    return fsm_site_check_commit(s);
}

static void enact_forward(const struct fsm_step_context *s)
{
    if (s->c->next == STEP_UNDO) FSM_TEXT_SET(s->plan->reason, s->c->reason);
    if (s->c->next == STEP_PREPARE) s->plan->from_started_s = s->c->started_s[s->plan->from];
    if (s->c->next == STEP_FREEZE) s->plan->fence = FENCE_F2_CLOSED;
    if (s->c->next == STEP_PROMOTE) FSM_TEXT_SET(s->plan->target, s->c->target);
    if (s->c->next == STEP_OPEN) fsm_site_commit(s);
}

static void describe_forward(const struct fsm_step_context *s)
{
    if (s->c->next == STEP_UNDO) text_add(&s->a->event, s->plan->reason);
    if (s->c->next == STEP_PROMOTE) FSM_SAY(s->a, same_position, s->plan->target);
}

/* It is committed when the master is open again. */
static void enact_undo(const struct fsm_step_context *s)
{
    s->plan->fence = fsm_fence_none;
}

static const struct fsm_kind_step steps[] = {
    {STEP_VERIFY, NULL, check_forward, enact_forward, describe_forward},
    {STEP_PREPARE, NULL, check_forward, enact_forward, describe_forward},
    {STEP_HOLD, NULL, check_forward, enact_forward, describe_forward},
    {STEP_FREEZE, NULL, check_forward, enact_forward, describe_forward},
    {STEP_PROMOTE, NULL, check_forward, enact_forward, describe_forward},
    {STEP_OPEN, NULL, NULL, NULL, NULL},
    {STEP_UNDO, NULL, NULL, enact_undo, NULL},
};

static bool must_go_on(const struct fsm_plan *plan)
{
    return plan->fence != fsm_fence_none;
}

/* A master that this plan leaves closed must not look closed by hand: fsm_has_unfinished_move(). */
static void undo(const struct fsm_state *state, struct fsm_cluster *cluster, struct fsm_plan *plan)
{
    (void)state;
    if (must_go_on(plan) && !fsm_site_has_moved(plan)) cluster->epoch_used++;
}

static const char *invariant(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    HOLDS(fsm_site_has_moved(plan) || !fsm_site_stays_closed(cluster), "only a primary site can be thawed (G3)");
    return NULL;
}

const struct fsm_kind fsm_kind_site_switchover = {
    .version = 3,
    .locks = FSM_LOCK_REIGN,
    .servers = FSM_PLAN_FROM | FSM_PLAN_TO,
    .required = FSM_PLAN_FROM | FSM_PLAN_TO,
    .moves_mode = true,
    .steps = steps,
    .steps_n = ARRAY_LEN(steps),
    .precondition = FSM_NEEDS_REIGN,
    .check = check,
    .describe = fsm_site_describe_aim,
    .may_follow = may_follow,
    .undo = undo,
    .must_go_on = must_go_on,
    .invariant = invariant,
};
