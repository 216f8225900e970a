/* DETACH: a former acker leaves A, so that a failover no longer needs it. PURE. A2.
 *
 * REVOKE ends when the server cannot acknowledge any more; the master's position after that is the target. CATCH_UP
 * ends when k others have received the target, and with it all that the server ever acknowledged. */
#include "fsm/kinds/kind_parts.h"

static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    uint8_t server = a->command->u.plan_begin.from;
    const struct fsm_reign *reign = fsm_reign_current(cluster);

    if (!fsm_set_has(reign->ackers, server)) {
        return FSM_REFUSE(a, FSM_INVALID, "detach: %s is not a semi-sync replica", fsm_server_name(cluster, server));
    }
    if (!fsm_reign_can_spare(cluster, reign, server)) {
        return FSM_REFUSE(a, FSM_UNSAFE, "detach: no other server acknowledges in place of %s",
                          fsm_server_name(cluster, server));
    }
    return FSM_OK;
}

static void describe(const struct fsm_step_context *s)
{
    FSM_SAY(s->a, aim_detach, FSM_NAME_OF(s, from), FSM_NAME_OF(s, to));
}

static enum fsm_code check_revoke(const struct fsm_step_context *s)
{
    if (s->c->revoked == fsm_set_one(s->plan->from) && s->c->target[0] != '\0') return FSM_OK;
    return FSM_REFUSE(s->a, FSM_UNSAFE, "%s is not confirmed stopped, or the master's position after that is missing",
                      fsm_server_name(s->cluster, s->plan->from));
}

static void enact_revoke(const struct fsm_step_context *s)
{
    s->plan->revoked = s->c->revoked;
    FSM_TEXT_SET(s->plan->target, s->c->target);
}

static void enact_catch_up(const struct fsm_step_context *s)
{
    fsm_reign_shrink(s->a->state, fsm_step_reign(s), s->plan->revoked);
}

static const struct fsm_kind_step steps[] = {
    {STEP_REVOKE, NULL, check_revoke, enact_revoke, NULL},
    {STEP_CATCH_UP, NULL, NULL, enact_catch_up, fsm_describe_ackers},
};

const struct fsm_kind fsm_kind_detach = {
    .version = 2,
    .locks = FSM_LOCK_CHANNEL,
    .servers = FSM_PLAN_FROM | FSM_PLAN_TO,
    .steps = steps,
    .steps_n = ARRAY_LEN(steps),
    .precondition = FSM_NEEDS_REIGN,
    .check = check,
    .describe = describe,
};
