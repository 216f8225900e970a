/* Creates the table regent.fence again on a server of the cluster that has lost it. PURE. Private to plan/. */
#ifndef REGENT_PLAN_MEMBERS_FENCE_H
#define REGENT_PLAN_MEMBERS_FENCE_H

#include "plan/rules/work.h"

/* Begins a plan FOLLOW for a server whose fence row is missing: proposes, and returns true. */
bool fence_begin(struct work *w);

/* The same while the master must be replaced and no failover can begin: it may lack just that replica. */
void fence_begin_for_failover(struct work *w);

/* Quarantines a replica that can get no row, and so no verb. True when it proposed. */
bool fence_set_aside(struct work *w);

/* In a plan FOLLOW: true while it continues although the master must be replaced. */
bool fence_precedes_failover(const struct work *w);

/* In a plan FOLLOW: the server whose row it has to create next; FSM_SERVER_NONE: none. */
uint8_t fence_find_missing(const struct work *w);

/* In a plan FOLLOW: creates the missing row on the master and on the server that follows. True while it does. */
bool fence_restore(struct work *w);

#endif
