/* The kinds of plans by their numbers. PURE. */
#include "fsm/kind.h"

const struct fsm_kind *fsm_kind_find(enum fsm_plan_kind kind)
{
    static const struct fsm_kind *const kinds[fsm_plan_kind_count] = {
        [PLAN_ENROL] = &fsm_kind_enrol,   [PLAN_FAILOVER] = &fsm_kind_failover, [PLAN_CLOSE] = &fsm_kind_close,
        [PLAN_FOLLOW] = &fsm_kind_follow, [PLAN_DEGRADE] = &fsm_kind_degrade,   [PLAN_PROTECT] = &fsm_kind_protect,
        [PLAN_ADMIT] = &fsm_kind_admit,   [PLAN_REJOIN] = &fsm_kind_rejoin,     [PLAN_TUNE] = &fsm_kind_tune,
        [PLAN_REOPEN] = &fsm_kind_reopen, [PLAN_ADOPT] = &fsm_kind_adopt,       [PLAN_COUNT] = &fsm_kind_count,
        [PLAN_ATTACH] = &fsm_kind_attach, [PLAN_DETACH] = &fsm_kind_detach,     [PLAN_ACCOUNT] = &fsm_kind_account,
        [PLAN_SHAPE] = &fsm_kind_shape,   [PLAN_SWITCHOVER] = &fsm_kind_switchover,
        [PLAN_LINK] = &fsm_kind_link,     [PLAN_DISCARD] = &fsm_kind_discard,
        [PLAN_ENLIST] = &fsm_kind_enlist, [PLAN_ROUTE] = &fsm_kind_route,       [PLAN_HALT] = &fsm_kind_halt,
        [PLAN_NEUTRALISE] = &fsm_kind_neutralise,
    };

    return (int)kind >= 0 && (int)kind < (int)fsm_plan_kind_count ? kinds[kind] : NULL;
}

const struct fsm_kind *fsm_kind_of(const struct fsm_plan *plan)
{
    const struct fsm_kind *kind = fsm_kind_find(plan->kind);

    MUST(kind != NULL);
    return kind;
}

const struct fsm_kind_step *fsm_kind_step(const struct fsm_kind *kind, enum fsm_step step)
{
    for (uint8_t i = 0; i < kind->steps_n; i++) {
        if (kind->steps[i].step == step) return &kind->steps[i];
    }
    return NULL;
}

bool fsm_plan_moves_master(const struct fsm_plan *plan)
{
    const struct fsm_kind *kind = fsm_kind_find(plan->kind);

    return kind != NULL && kind->has_epoch && plan->from != FSM_SERVER_NONE;
}

bool fsm_plan_holds_reigns(const struct fsm_plan *plan)
{
    const struct fsm_kind *kind = plan != NULL ? fsm_kind_find(plan->kind) : NULL;

    return kind != NULL && kind->holds_reigns != NULL && kind->holds_reigns(plan);
}
