/* When a post- hook may act on servers. It runs outside of any plan, so no token stops it (S3).
 *
 * A hook that "yields" runs only while its master is settled: else it could open a server that is being replaced, or
 * shut down one that is being promoted. 'view' is that of the cluster, or NULL. */
#ifndef REGENT_MANAGER_HOOKS_YIELD_H
#define REGENT_MANAGER_HOOKS_YIELD_H

#include "fsm/state.h"
#include "model/view.h"

enum yield { YIELD_NOT = 0, YIELD_FOR_NOW, YIELD_FOR_GOOD };

/* 'cluster' is NULL when it was removed. */
enum yield yield_judge(const struct fsm_state *state, const struct fsm_cluster *cluster, const struct view *view);
/* Why the server that 'plan' has replaced must not be shut down now; NULL: it may. 'plan' may be NULL. */
const char *yield_why_spare(const struct fsm_state *state, const struct fsm_plan *plan, const struct view *view,
                            struct wall now);

#endif
