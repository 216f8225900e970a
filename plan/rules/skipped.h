/* Former MySQL masters that have skipped transactions of their own. PURE. Private to plan/.
 *
 * A failover may lose the last transactions of a master, which a lost cluster or replica has received. That cluster
 * brings them back when it returns, that replica if it is promoted. If the former master has undone them by then, its
 * receiver drops them for their server_id, and reports nothing. It lacks rows, so it is neither candidate nor source
 * until it is rebuilt. */
#ifndef REGENT_PLAN_RULES_SKIPPED_H
#define REGENT_PLAN_RULES_SKIPPED_H

#include "plan/rules/work.h"

/* Quarantines such a member: proposes, and returns true. Call it while the master is open. */
bool skipped_set_aside(struct work *w);

#endif
