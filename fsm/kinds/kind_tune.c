/* TUNE: a setting of a member is corrected. No reign depends on it. PURE. */
#include "fsm/kinds/kind_parts.h"

static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    uint8_t from = a->command->u.plan_begin.from;

    if (!fsm_server_is(cluster, from, SERVER_MEMBER) || cluster->servers[from].maintenance) {
        return FSM_REFUSE(a, FSM_INVALID, "tune: %s is not in service in %s", fsm_server_name(cluster, from),
                          cluster->name);
    }
    return FSM_OK;
}

static const struct fsm_kind_step steps[] = {{STEP_PREPARE, NULL, NULL, NULL, NULL}};

const struct fsm_kind fsm_kind_tune = {
    .version = 2,
    .stops_receivers = true,
    .servers = FSM_PLAN_FROM,
    .steps = steps,
    .steps_n = ARRAY_LEN(steps),
    .check = check,
    .aim = PHRASE_aim_tune,
};
