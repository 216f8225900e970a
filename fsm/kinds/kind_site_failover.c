/* SITE_FAILOVER: a standby replaces a primary site that has failed. See fsm/site_move.h. PURE. G4.
 *
 * REVOKE fences the old primary: plan->revoked has the servers that are confirmed stopped, plan->fence says how its
 * master is, and plan->accept_loss is the operator's word for the others. In CATCH_UP the standbys take what can
 * still be had. */
#include "fsm/fencing.h"
#include "fsm/fork.h"
#include "fsm/kinds/kind_parts.h"
#include "fsm/site_move.h"

static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    const struct fsm_cmd_plan_begin *c = &a->command->u.plan_begin;
    const struct fsm_cluster *primary = fsm_site_primary(a->state, cluster);

    if (c->from != cluster->master) return FSM_REFUSE(a, FSM_INVALID, "a site failover begins at the master");
    if (!text_equal(c->verdict, FSM_SITE_STOPS_WAITING)) return fsm_site_check_begin(a, cluster);
    bool is_waiting = primary != NULL && text_equal(primary->name, c->site) && primary->site.stage == SITE_CATCHING_UP;
    if (is_waiting && primary != cluster && c->accept_loss) return FSM_OK;
    return FSM_REFUSE(a, FSM_STALE, "%s waits for no transactions: see regent site status", c->site);
}

static bool stops_waiting(const struct fsm_plan *plan)
{
    return text_equal(plan->verdict, FSM_SITE_STOPS_WAITING);
}

static void begin(struct fsm_apply *a, struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    struct fsm_cluster *to = fsm_apply_cluster(a, plan->site);

    if (!stops_waiting(plan)) return;
    FSM_TEXT_SET(to->site.due, "");
    fsm_fork_site(a, cluster, to);
}

static bool may_follow(const struct fsm_plan *plan, const struct fsm_cmd_plan_step *c)
{
    if (plan->step == STEP_REVOKE && !stops_waiting(plan)) return c->next == STEP_CATCH_UP;
    return c->next == (plan->step == STEP_OPEN ? STEP_DONE : STEP_OPEN);
}

static fsm_set find_unfenced(const struct fsm_step_context *s)
{
    return stops_waiting(s->plan) ? 0 : fsm_site_to_fence(s->cluster) & ~s->c->revoked;
}

static enum fsm_code check_revoke(const struct fsm_step_context *s)
{
    if ((s->c->revoked & ~fsm_set_all(s->cluster)) != 0) return FSM_REFUSE(s->a, FSM_INVALID, "no such server");
    if (s->c->fence == FENCE_F3_LEASE && fsm_lease_phase(s->cluster) != LEASE_ENDED) {
        return FSM_REFUSE(s->a, FSM_UNSAFE, "the lease of %s has not ended", FSM_NAME_OF(s, from));
    }
    if (find_unfenced(s) == 0 || s->plan->accept_loss) return FSM_OK;
    return FSM_REFUSE(s->a, FSM_UNSAFE, "not fenced: %s", FSM_NAMES(s->a, s->cluster, find_unfenced(s)));
}

static void enact_revoke(const struct fsm_step_context *s)
{
    s->plan->revoked = s->c->revoked;
    s->plan->fence = s->c->fence;
}

static void describe_revoke(const struct fsm_step_context *s)
{
    if (s->plan->fence != fsm_fence_none) FSM_SAY(s->a, fence, fsm_fence_name(s->plan->fence));
    if (find_unfenced(s) != 0) FSM_SAY(s->a, stated_down, FSM_NAMES(s->a, s->cluster, find_unfenced(s)));
}

static const struct fsm_kind_step steps[] = {
    {STEP_REVOKE, NULL, check_revoke, enact_revoke, describe_revoke},
    {STEP_CATCH_UP, NULL, fsm_site_check_commit, fsm_site_commit, NULL},
    {STEP_OPEN, NULL, NULL, NULL, NULL},
};

/* A master that this plan leaves closed must not look closed by hand: fsm_has_unfinished_move(). */
static void undo(const struct fsm_state *state, struct fsm_cluster *cluster, struct fsm_plan *plan)
{
    (void)state;
    if (!fsm_site_has_moved(plan) && !stops_waiting(plan)) cluster->epoch_used++;
}

const struct fsm_kind fsm_kind_site_failover = {
    .version = 3,
    .locks = FSM_LOCK_REIGN,
    .servers = FSM_PLAN_FROM | FSM_PLAN_TO,
    .required = FSM_PLAN_FROM | FSM_PLAN_TO,
    .moves_mode = true,
    .interrupts = true,
    .steps = steps,
    .steps_n = ARRAY_LEN(steps),
    .precondition = FSM_NEEDS_MASTER,
    .check = check,
    .begin = begin,
    .describe = fsm_site_describe_aim,
    .may_follow = may_follow,
    .undo = undo,
    .must_go_on = fsm_site_has_moved,
};
