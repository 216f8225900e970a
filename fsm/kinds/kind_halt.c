/* HALT: stops the receiver of a server that may have lost rows, and cannot be compared. PURE. S9. */
#include "fsm/doubt.h"
#include "fsm/kinds/kind_parts.h"
#include "fsm/version.h"

static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    uint8_t from = a->command->u.plan_begin.from;

    if (from >= cluster->servers_n || !fsm_doubt_halts(cluster, from)) {
        return FSM_REFUSE(a, FSM_INVALID, "halt: %s may replicate", fsm_server_name(cluster, from));
    }
    return FSM_OK;
}

static const struct fsm_kind_step steps[] = {{STEP_REVOKE, NULL, NULL, NULL, NULL}};

const struct fsm_kind fsm_kind_halt = {
    .version = FSM_VERSION_DOUBTS,
    .stops_receivers = true,
    .servers = FSM_PLAN_FROM,
    .required = FSM_PLAN_FROM,
    .steps = steps,
    .steps_n = ARRAY_LEN(steps),
    .check = check,
    .aim = PHRASE_aim_halt,
};
