/* The verbs of a kind of plan, step by step: the other half of fsm/kind.h. PURE. Private to plan/.
 *
 * Each kind is declared in a file kind_NAME.c; a new one gets its line in the tables of plan/kind.c. */
#ifndef REGENT_PLAN_RULES_KIND_H
#define REGENT_PLAN_RULES_KIND_H

#include "plan/rules/work.h"

struct plan_kind {
    /* Continues the running plan by one update. */
    void (*step)(struct work *w);
    /* Servers on which the plan still has something to do: its leader should reach them. */
    fsm_set (*servers)(const struct fsm_cluster *cluster, const struct fsm_plan *plan);
    /* Servers of which one must acknowledge before the plan continues. NULL: none. */
    fsm_set (*ackers)(const struct fsm_cluster *cluster, const struct fsm_plan *plan);
};

/* NULL: this version does not know the kind. */
const struct plan_kind *plan_kind_find(enum fsm_plan_kind kind);
/* Begins the most urgent plan that an enrolled cluster needs while its master works. True when it proposed. */
bool plan_kind_begin(struct work *w);

extern const struct plan_kind plan_kind_reopen, plan_kind_adopt, plan_kind_count, plan_kind_link, plan_kind_discard;
extern const struct plan_kind plan_kind_enrol, plan_kind_failover, plan_kind_close, plan_kind_follow,
    plan_kind_degrade, plan_kind_protect, plan_kind_admit, plan_kind_rejoin, plan_kind_tune;
extern const struct plan_kind plan_kind_attach, plan_kind_detach, plan_kind_account, plan_kind_shape;
extern const struct plan_kind plan_kind_switchover, plan_kind_enlist, plan_kind_route, plan_kind_halt;
extern const struct plan_kind plan_kind_neutralise;

#endif
