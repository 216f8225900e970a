/* SHAPE: a replica moves between master and backup, as replicas_from declares it. PURE. */
#include "fsm/kinds/kind_parts.h"

static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    const struct fsm_cmd_plan_begin *c = &a->command->u.plan_begin;
    enum fsm_code code = fsm_check_replica(a, cluster, c->from);

    if (code != FSM_OK || c->to == cluster->master) return code;
    if (!cluster->replicas_from_backup || c->to != cluster->backup || c->from == c->to) {
        return FSM_REFUSE(a, FSM_INVALID, "shape: %s is not declared to follow %s", fsm_server_name(cluster, c->from),
                          fsm_server_name(cluster, c->to));
    }
    for (uint8_t i = 0; i < cluster->reigns_n; i++) {
        if (!fsm_set_has(cluster->reigns[i].ackers, c->from)) continue;
        return FSM_REFUSE(a, FSM_UNSAFE, "shape: %s is a semi-sync replica, so it must follow its master",
                          fsm_server_name(cluster, c->from));
    }
    return fsm_check_replica(a, cluster, c->to);
}

static void describe(const struct fsm_step_context *s)
{
    enum fsm_role role = s->plan->to == s->cluster->master ? ROLE_MASTER : ROLE_BACKUP;

    FSM_SAY(s->a, aim_shape, FSM_NAME_OF(s, from), fsm_role_name(role), FSM_NAME_OF(s, to));
}

static void enact_repoint(const struct fsm_step_context *s)
{
    fsm_reigns_drop_prepared(s->cluster, s->plan->from);
    fsm_strays_forget(s->cluster, fsm_set_one(s->plan->from));
}

static const struct fsm_kind_step steps[] = {{.step = STEP_REVOKE}, {.step = STEP_REPOINT, .enact = enact_repoint}};

const struct fsm_kind fsm_kind_shape = {
    .version = 2,
    .locks = FSM_LOCK_CHANNEL,
    .stops_receivers = true,
    .servers = FSM_PLAN_FROM | FSM_PLAN_TO,
    .steps = steps,
    .steps_n = ARRAY_LEN(steps),
    .check = check,
    .describe = describe,
};
