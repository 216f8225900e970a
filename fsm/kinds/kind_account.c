/* ACCOUNT: a replica's channel gets the server's own account, which the master can lock (A2). PURE. */
#include "fsm/kinds/kind_parts.h"

/* Its second step is that of FOLLOW, with the same rule for the semi-sync flag (A6). */
static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    return fsm_kind_follow.check(a, cluster);
}

static const struct fsm_kind_step steps[] = {{.step = STEP_PREPARE}, {.step = STEP_REPOINT}};

const struct fsm_kind fsm_kind_account = {
    .version = 2,
    .locks = FSM_LOCK_CHANNEL,
    .stops_receivers = true,
    .servers = FSM_PLAN_FROM | FSM_PLAN_TO | FSM_PLAN_ACKER,
    .steps = steps,
    .steps_n = ARRAY_LEN(steps),
    .precondition = FSM_NEEDS_MASTER,
    .check = check,
    .aim = PHRASE_aim_account,
};
