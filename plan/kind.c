/* The kinds of plans: by number, and in the order in which they begin. PURE. */
#include "plan/rules/kind.h"

#include "plan/due/neutralise.h"
#include "plan/due/protect.h"
#include "plan/due/repair.h"
#include "plan/members/fence.h"
#include "plan/rules/proof.h"
#include "plan/rules/ring.h"
#include "plan/servers.h"
#include "plan/switchover/switchover.h"

const struct plan_kind *plan_kind_find(enum fsm_plan_kind kind)
{
    static const struct plan_kind *const kinds[fsm_plan_kind_count] = {
        [PLAN_ENROL] = &plan_kind_enrol,   [PLAN_FAILOVER] = &plan_kind_failover, [PLAN_CLOSE] = &plan_kind_close,
        [PLAN_FOLLOW] = &plan_kind_follow, [PLAN_DEGRADE] = &plan_kind_degrade,   [PLAN_PROTECT] = &plan_kind_protect,
        [PLAN_ADMIT] = &plan_kind_admit,   [PLAN_REJOIN] = &plan_kind_rejoin,     [PLAN_TUNE] = &plan_kind_tune,
        [PLAN_REOPEN] = &plan_kind_reopen, [PLAN_ADOPT] = &plan_kind_adopt,       [PLAN_COUNT] = &plan_kind_count,
        [PLAN_ATTACH] = &plan_kind_attach, [PLAN_DETACH] = &plan_kind_detach,     [PLAN_ACCOUNT] = &plan_kind_account,
        [PLAN_SHAPE] = &plan_kind_shape,   [PLAN_SWITCHOVER] = &plan_kind_switchover,
        [PLAN_LINK] = &plan_kind_link,     [PLAN_DISCARD] = &plan_kind_discard,
        [PLAN_ENLIST] = &plan_kind_enlist, [PLAN_ROUTE] = &plan_kind_route,       [PLAN_HALT] = &plan_kind_halt,
        [PLAN_NEUTRALISE] = &plan_kind_neutralise,
    };
    return (int)kind >= 0 && (int)kind < (int)fsm_plan_kind_count ? kinds[kind] : NULL;
}

bool plan_kind_begin(struct work *w)
{
    /* Waiting commits come first, then a second open server, then replicas, then plans that only add protection. */
    static bool (*const beginnings[])(struct work *w) = {
        count_begin_lower, attach_begin_urgent,   degrade_begin,        detach_begin,
        stall_begin,       close_begin,           fence_begin,          link_begin,
        follow_begin,      switchover_set_aside,  neutralise_begin,     rejoin_begin,        admit_begin,
        protect_begin,     proof_restore,         attach_begin_further, count_begin_raise,
        account_begin,     attach_begin_declared, shape_begin,          tune_begin,
        servers_drop,      servers_release,       ring_identify,        halt_begin,
    };
    for (unsigned i = 0; i < ARRAY_LEN(beginnings); i++) {
        if (beginnings[i](w)) return true;
    }
    return false;
}
