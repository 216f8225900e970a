/* Lets the ackers of a silent master stop their receivers at once. PURE.
 *
 * Before a MariaDB acker stops its receiver, it connects to its master to end the other side, and waits a second for a
 * master that is frozen or cut off. So its agent first makes its host reject that connection (agent/reject.c). Only new
 * connections are rejected, and no proof rests on it: a failover is the same without it. The verb REVOKE ends
 * that wait too, but only for a receiver that is the only one of its server, and is still connected. */
#ifndef REGENT_PLAN_REJECT_H
#define REGENT_PLAN_REJECT_H

#include "plan/plan.h"

struct work;

/* True when a plain STOP of this receiver would wait for the old master. */
bool reject_would_wait(const struct work *w, uint8_t server);

/* In the step REVOKE of a failover whose old master is not asked to close. True while the receiver of 'server' is not
 * to be stopped yet; the server is then in 'rejecting' of the update. */
bool reject_is_awaited(struct work *w, uint8_t server);

/* Adds it to the order of a server that is in 'rejecting'. */
void reject_order(const struct plan_input *input, uint8_t server, struct host_order *order);

#endif
