/* The hooks after a failover or a switchover, and at alarms.
 *
 * The leader finds their causes in the replicated state, runs each hook once for each cause, in order within a cluster,
 * and records its end as an event. A new leader runs what has no such event, so a hook may run twice, and is not left
 * out. Exit code 75 asks for a retry. That there is no leader cannot be recorded: each manager tells its own hooks.
 * Loop thread only. */
#ifndef REGENT_MANAGER_HOOKS_DELIVERIES_H
#define REGENT_MANAGER_HOOKS_DELIVERIES_H

#include "config/config.h"
#include "manager/alarms/alarms.h"
#include "manager/group/consensus.h"

struct deliveries;

/* Borrows 'config' and 'consensus'. NULL when memory is out. */
struct deliveries *deliveries_new(const struct config *config, struct consensus *consensus,
                                  const struct serve_hooks *serve);
/* Once a round. True while a hook runs. */
bool deliveries_run(struct deliveries *deliveries, bool leads, bool has_leader);
/* Kills the hooks that run. */
void deliveries_free(struct deliveries *deliveries);

#endif
