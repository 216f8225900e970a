/* Replicas that have received more than the master's binary log holds. PURE. Private to plan/.
 *
 * RESET MASTER on the living master, or a restored one, makes its transactions count from 1 again. A replica that
 * stands at a greater number skips them, acknowledges them all the same, and would lack them as master. So it is
 * neither acker nor candidate until it is rebuilt. So is one that has more of a former primary site than its master,
 * or transactions that another cluster of its ring has lost. */
#ifndef REGENT_PLAN_RULES_AHEAD_H
#define REGENT_PLAN_RULES_AHEAD_H

#include "plan/rules/work.h"

/* True when 'server' has received more of the master than the master's binary log holds. On a busy cluster also true
 * until the replica's second probe with the same source, because the master was read first. */
bool ahead_seems(const struct work *w, uint8_t server);

/* Certain: true when 'server' had received a transaction of the master that the master's binary log lacked later on. */
bool ahead_of_master(const struct work *w, uint8_t server);

/* Quarantines a member that is ahead: proposes, and returns true. Call it while the master is open. */
bool ahead_set_aside(struct work *w);

#endif
