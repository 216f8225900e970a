/* The verbs of a kind of plan, step by step: the other half of fsm/kind.h. PURE. Private to plan/.
 *
 * Each kind is declared in a file kind_NAME.c; plan/kind.c says in which order they begin. */
#ifndef REGENT_PLAN_RULES_KIND_H
#define REGENT_PLAN_RULES_KIND_H

#include "plan/rules/work.h"

struct plan_kind {
    /* Proposes it if it is due, and then returns true. NULL: it begins in several ways, or others ask about it. */
    bool (*begin)(struct work *w);
    bool begins_last; /* When no other plan is due. Else plan/kind.c gives it a place. */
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

#define X(id, name) extern const struct plan_kind plan_kind_##name;
FSM_PLAN_KINDS(X)
#undef X

#endif
