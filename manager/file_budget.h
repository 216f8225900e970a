/* How a manager divides its limit of open files (RLIMIT_NOFILE). Sessions with servers get only a part of it: without a
 * descriptor for its log a manager must stop. PURE. */
#ifndef REGENT_MANAGER_FILE_BUDGET_H
#define REGENT_MANAGER_FILE_BUDGET_H

#include "fsm/state.h"

struct file_budget {
    unsigned need; /* A limit at which all servers are probed. */
    unsigned servers_n, probed_n;
    /* Clusters from this place on are not probed. By place, not by who asks first: a verdict needs the same whole
     * cluster seen by a majority, and a master that dies must not lose its session's room to another server. */
    unsigned probed_end;
    unsigned urgent_max;   /* Sessions other than probes, in all, when a plan that replaces a master asks, */
    unsigned ordinary_max; /* and when anything else does. */
};

/* For the declared servers, and a process that may have 'limit' open files. */
struct file_budget file_budget_of(const struct fsm_state *state, unsigned limit);

#endif
