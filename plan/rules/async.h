/* Replacing a master whose commits no acker proves. PURE. Private to plan/.
 *
 * The reign is unprotected when the cluster is async, or when it is prefer-lossless with allow_unfenced and the reign
 * is not proven lossless. (Without allow_unfenced such a master waits for an operator: its clients had writes
 * acknowledged before the unprotected window began, and the remaining replica may lack these too, for the beginning of
 * the window is not known.) No acker can be stopped to end such a reign (F1 counts for nothing, A7), and what the
 * master committed last may exist only there. Then only the end of its process proves that it commits no more:
 *
 * | durability                  | its process is gone             | it is silent                              |
 * |-----------------------------|---------------------------------|-------------------------------------------|
 * | lossless                    | replaced when its ackers prove all that was acknowledged (F1), else not     |
 * | prefer-lossless, proven     | the same                                                                    |
 * | prefer-lossless, not proven | only with allow_unfenced        | only with allow_unfenced: it may run on,  |
 * | async                       | replaced, the loss is reported  | still answering OK to its clients         |
 *
 * A lease or a device stops a silent one (stop.h), where the table allows its replacement at all.
 *
 * Failure modes: the process comes back during the failover: it is closed before the new master opens (F2); it comes
 * back open later: a plan CLOSE closes it. Transactions that only it has stay there, in quarantine. */
#ifndef REGENT_PLAN_RULES_ASYNC_H
#define REGENT_PLAN_RULES_ASYNC_H

#include "plan/rules/work.h"

/* True when no acker proves what the master committed last, and the cluster may do without that proof. */
bool async_is_unprotected(const struct fsm_cluster *cluster);

/* The fence for replacing an unprotected master that cannot be closed, by the current evidence: its process is gone
 * (FENCE_F2_CLOSED), or it is silent and the cluster file allows that (FENCE_UNFENCED). None: it is not replaced. */
enum fsm_fence async_fence(const struct work *w);

/* The server of 'among' that received most according to 'found'; 'to' when no other received more. */
uint8_t async_best_received(const struct work *w, const struct fsm_finding found[FSM_SERVERS_MAX], fsm_set among,
                            uint8_t to);

/* Records in the last command of REVOKE, and in 'evidence', the last known position of an old master that could not be
 * closed: what it committed beyond the target of the plan may be lost. */
void async_add_last_seen(const struct work *w, struct fsm_cmd_plan_step *step, struct text *evidence);

#endif
