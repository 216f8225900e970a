/* The kinds of plans by their numbers. PURE. */
#include "fsm/kind.h"

#include "fsm/site_move.h"

const struct fsm_kind *fsm_kind_find(enum fsm_plan_kind kind)
{
#define X(id, name) [PLAN_##id] = &fsm_kind_##name,
    static const struct fsm_kind *const kinds[fsm_plan_kind_count] = {FSM_PLAN_KINDS(X)};
#undef X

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

bool fsm_plan_is_promotion(const struct fsm_plan *plan)
{
    const struct fsm_kind *kind = fsm_kind_find(plan->kind);

    return kind != NULL && kind->has_epoch && plan->kind != PLAN_ENROL;
}

bool fsm_plan_moves_writes(const struct fsm_plan *plan)
{
    return fsm_plan_moves_master(plan) || fsm_plan_moves_site(plan);
}

bool fsm_plan_switches_over(const struct fsm_plan *plan)
{
    return plan->kind == PLAN_SWITCHOVER || plan->kind == PLAN_SITE_SWITCHOVER;
}

bool fsm_plan_holds_reigns(const struct fsm_plan *plan)
{
    const struct fsm_kind *kind = plan != NULL ? fsm_kind_find(plan->kind) : NULL;

    return kind != NULL && kind->holds_reigns != NULL && kind->holds_reigns(plan);
}
