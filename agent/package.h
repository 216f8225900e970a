/* Whether the server's package is being changed. Its scripts stop mysqld, replace its files, work on its data directory
 * and start it again. A start in between runs half of a server beside them, and failed starts end in a rebuild. */
#ifndef REGENT_AGENT_PACKAGE_H
#define REGENT_AGENT_PACKAGE_H

#include "agent/site.h"

/* True when the agent must leave the server alone; 'why' gets the reason and what to do, or "". 'runs': mysqld does. */
bool package_has_problem(const struct site *site, bool runs, char why[FSM_TEXT_SIZE]);

/* A value that changes whenever dpkg records a state of any package. Cheap: it starts no process. */
int64_t package_changed_at_ns(void);

/* True while rpm changes any package. Cheap after the first call. */
bool package_is_locked(void);

/* Waits until there is no such problem or lock; with 'is_start' also until something else has started mysqld. */
void package_await(const struct site *site, bool is_start);

#endif
