/* FOLLOW: a member receives from the master again. PURE. */
#include "fsm/kinds/kind_parts.h"

/* A6: no server outside of A has its flag on. A server that may still acknowledge for a reign that was given up is not
 * changed. */
static enum fsm_code check_acker(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    const struct fsm_cmd_plan_begin *c = &a->command->u.plan_begin;
    const struct fsm_reign *reign = fsm_reign_current(cluster);

    if (fsm_set_has(fsm_given_up_ackers(cluster, NULL, 0), c->from)) {
        return FSM_REFUSE(a, FSM_UNSAFE, "follow: %s may still acknowledge for an old master that was not fenced",
                          fsm_server_name(cluster, c->from));
    }
    if (c->acker == FSM_SERVER_NONE) return FSM_OK;
    if (c->acker == c->from && reign != NULL && fsm_set_has(reign->ackers, c->from)) return FSM_OK;
    return FSM_REFUSE(a, FSM_UNSAFE, "follow: %s is not a semi-sync replica of epoch %llu",
                      fsm_server_name(cluster, c->acker), (unsigned long long)cluster->epoch);
}

static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    const struct fsm_cmd_plan_begin *c = &a->command->u.plan_begin;

    if (!fsm_server_is(cluster, c->from, SERVER_MEMBER) || c->from == cluster->master ||
        cluster->servers[c->from].maintenance) {
        return FSM_REFUSE(a, FSM_INVALID, "follow: %s is not a replica of %s", fsm_server_name(cluster, c->from),
                          cluster->name);
    }
    return check_acker(a, cluster);
}

static void describe(const struct fsm_step_context *s)
{
    FSM_SAY(s->a, aim_follow, FSM_NAME_OF(s, from), FSM_NAME_OF(s, to));
    if (s->plan->acker != FSM_SERVER_NONE) FSM_SAY(s->a, aim_as_acker);
}

/* A plain replica that was a member of A may leave it, as long as k others are there to acknowledge (A2). */
static enum fsm_code check_repoint(const struct fsm_step_context *s)
{
    const struct fsm_reign *reign = fsm_reign_current(s->cluster);
    fsm_set left = s->c->revoked;

    if (left == 0) return FSM_OK;
    MUST(reign != NULL);
    if (left != fsm_set_one(s->plan->from) || s->plan->acker != FSM_SERVER_NONE ||
        fsm_set_count(reign->ackers & ~left) < reign->k) {
        return FSM_REFUSE(s->a, FSM_UNSAFE, "%s cannot stop acknowledging in epoch %llu",
                          fsm_server_name(s->cluster, s->plan->from), (unsigned long long)s->cluster->epoch);
    }
    return FSM_OK;
}

static void enact_repoint(const struct fsm_step_context *s)
{
    fsm_reign_shrink(s->a->state, fsm_step_reign(s), s->c->revoked);
    fsm_reigns_shrink_given_up(s->cluster, s->c->revoked);
    fsm_reigns_drop_prepared(s->cluster, s->plan->from);
    fsm_strays_forget(s->cluster, fsm_set_one(s->plan->from));
}

static const char *invariant(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    const struct fsm_reign *current = fsm_reign_current(cluster);

    HOLDS(plan->to == cluster->master && plan->from != plan->to && plan->epoch == cluster->epoch,
          "the repointed replica follows the master");
    HOLDS(plan->acker == FSM_SERVER_NONE ||
              (plan->acker == plan->from && current != NULL && fsm_set_has(current->ackers, plan->from)),
          "a future acker is a member of A (A6)");
    return NULL;
}

static const struct fsm_kind_step steps[] = {{STEP_REPOINT, NULL, check_repoint, enact_repoint, NULL}};

const struct fsm_kind fsm_kind_follow = {
    .version = 1,
    .locks = FSM_LOCK_CHANNEL,
    .stops_receivers = true,
    .servers = FSM_PLAN_FROM | FSM_PLAN_TO | FSM_PLAN_ACKER,
    .steps = steps,
    .steps_n = ARRAY_LEN(steps),
    .precondition = FSM_NEEDS_MASTER,
    .check = check,
    .describe = describe,
    .invariant = invariant,
};
