/* Finds a manager that would serve a plan better as leader. PURE.
 *
 * Verbs are performed by the leader. A leader that cannot reach a server of the running plan can only wait, while
 * another manager may reach it. */
#ifndef REGENT_PLAN_HAND_OVER_H
#define REGENT_PLAN_HAND_OVER_H

#include "fsm/state.h"
#include "model/view.h"
#include "plan/plan.h"

#define HAND_OVER_NONE ((uint8_t)0xff)

/* True when the running plan of 'cluster' needs a server that this manager reaches, and that the manager at place 'to'
 * of its view does not: the plan would have to wait there, or two plans would pass the leadership back and forth. */
bool plan_hand_over_hurts(const struct fsm_state *state, uint8_t cluster, const struct view *view, uint8_t to);

/* The place in view->managers of a voter that would serve the running plan of 'cluster' better, else HAND_OVER_NONE.
 * '*is_urgent' is set when that voter reaches all servers that the plan needs, and this manager has not reached one of
 * them for the cluster's timeout. These cases are not urgent, and should last a while before the leader acts:
 * - the master of a switchover is slow to answer that voter too;
 * - a plan of a lossless cluster needs an acker, and a voter reaches more of the possible ackers. One that fails to
 *   connect to the candidate does not count;
 * - no plan runs, but one is due (a verdict that acts, an unfinished failover, a server that is open beside the master)
 *   and may be about to be committed: a voter reaches more of the servers with which it would begin. In the last two
 *   cases the voter also reaches every such server that this manager reaches, so that no two managers hand over to each
 *   other for ever. */
uint8_t plan_hand_over(const struct fsm_state *state, uint8_t cluster, const struct view *view, bool *is_urgent);

/* The place of a voter whose view of the servers allows a failover, the opening of a master, or a plan for commits that
 * wait or are unprotected, when this manager's view does not: each of the two may reach a server that the other one
 * does not. HAND_OVER_NONE: there is none, or this manager begins it itself. It should last a while before the leader
 * acts, as above. 'scratch' and 'update' are room to work in: their content is undefined before and after. */
uint8_t plan_hand_over_to_begin(const struct plan_input *in, struct view *scratch, struct plan_update *update);

#endif
