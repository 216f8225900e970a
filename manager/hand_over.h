/* Hand-over of the leadership. A leader that cannot reach the servers of a running or due plan hands over to a manager
 * that can, also in the middle of a plan. A leader that cannot begin a failover hands over to a manager that would.
 *
 * Happy path: plan_hand_over() or plan_hand_over_to_begin() names a manager, Raft transfers the leadership, and the
 * next leader continues or begins the plan. At most once per HAND_OVER_PAUSE_MS. Failure modes:
 * - The other manager does not take over: retried after the pause.
 * - It can no longer reach the servers when it leads: the same rule applies to it.
 * - Two clusters need two different leaders, or a plan that only this manager could continue never ends: the managers
 *   lead by turns (HAND_OVER_TURN_MS).
 *
 * Between regions the leadership also settles on the manager that is nearest to the servers (plan/nearest.h). A leader
 * that was handed its office, for any reason, keeps it for HAND_OVER_KEPT_MS: an operator has had a reason, and two
 * managers cannot pass it back and forth. Only a master that fails ends that time. Loop thread only. */
#ifndef REGENT_MANAGER_HAND_OVER_H
#define REGENT_MANAGER_HAND_OVER_H

#include "manager/driver.h"
#include "manager/group/consensus.h"
#include "manager/observe.h"

enum {
    HAND_OVER_PAUSE_MS = 10000,
    HAND_OVER_DUE_MS = 2000, /* How long another manager must be the better leader, when this one can continue. */
    HAND_OVER_LOOK_MS = 500, /* Interval of who_would_begin(). */
    HAND_OVER_LED_MS = 6000, /* How long a new leader first tries to do the work itself. */
    HAND_OVER_TURN_MS = 15000, /* How long the plan of another cluster goes first that the other manager would stall. */
    HAND_OVER_SETTLE_MS = 10000, /* For how long distances are compared before a decision. */
    HAND_OVER_KEPT_MS = 600000,
};

struct hand_over;

/* Borrows all arguments. NULL when memory is out. */
struct hand_over *hand_over_new(struct consensus *consensus, struct observe *observe, struct driver *driver);
/* Called once per round; acts on an established leader only. */
void hand_over_run(struct hand_over *h);
/* To be called after the Raft node has ended. */
void hand_over_free(struct hand_over *hand_over);

#endif
