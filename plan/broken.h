/* A cluster whose replicated state breaks an invariant (fsm/invariant.h). PURE. S4.
 *
 * Every decision rests on the invariants, so none is made: no plan or job begins or continues, and the servers stay as
 * they are. But the master keeps its lease, because it would stop without one. And a channel that an operator
 * removes is dropped, because the way out is to remove the cluster and add it again.
 *
 * 'rule' is the text of fsm_cluster_invariant(). */
#ifndef REGENT_PLAN_BROKEN_H
#define REGENT_PLAN_BROKEN_H

#include "plan/plan.h"

struct work;

/* In place of plan_step() and jobs_step(). */
void plan_step_broken(const struct plan_input *input, const char *rule, struct plan_update *update);
void jobs_step_broken(const struct plan_input *input, struct plan_update *update);

/* Appends what is wrong, and what Regent does about it: FSM_TEXT_SIZE is enough. */
void broken_add_problem(const char *rule, struct text *t);
/* Appends the next step of the way out. */
void broken_add_next_step(const struct fsm_state *state, const struct fsm_cluster *cluster, struct text *t);
/* Appends both. */
void broken_report(const struct fsm_state *state, const struct fsm_cluster *cluster, const char *rule, struct text *t);

/* For plan/: proposes the plan that drops a channel which is being removed. True when it did. */
bool link_begin_removal(struct work *w);
bool route_begin_removal(struct work *w);

#endif
