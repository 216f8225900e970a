/* The scheduled events of a copy, at its first start. Nothing here is logged. */
#ifndef REGENT_AGENT_EVENTS_H
#define REGENT_AGENT_EVENTS_H

#include "agent/scratch.h"

/* Makes them those of a replica: a copy of a master would run them a second time. */
int copied_events_park(const struct site *site, struct err *e) MUST_CHECK;
/* Restored data does not show which of its parked events were on. This switches off those that are not to start:
 * those that were last seen off, or were off at the backup. One that was made or altered since the backup is to start
 * only if it was last seen on. */
int copied_events_disable(const struct site *site, const struct host_order *order, const struct manifest *m,
                          struct err *e) MUST_CHECK;
/* How many will be switched off although they may have been on. */
int copied_events_count_unknown(const struct scratch *s, const struct host_order *order, uint64_t *n,
                                struct err *e) MUST_CHECK;

#endif
