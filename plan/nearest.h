/* Finds the manager that is nearest to the servers. PURE.
 *
 * The leader sends each statement of a plan, and pays its round trip to the server for each. The distance of a manager
 * is the time of its probes of masters and backups: the mean over all clusters, at the best of several looks, since a
 * probe can be slow by chance, but not fast. */
#ifndef REGENT_PLAN_NEAREST_H
#define REGENT_PLAN_NEAREST_H

#include "fsm/state.h"
#include "model/view.h"

struct nearest_manager {
    uint64_t id;
    char name[FSM_NAME_SIZE];
    bool is_unfit;    /* At one look it did not reach a server that this manager reached. */
    int64_t sum_ms;   /* Of this look. */
    int64_t least_ms; /* Its distance, if there was a look. */
};

/* All zero: nothing was seen yet. */
struct nearest {
    uint8_t managers_n, self;
    unsigned servers_n; /* Of this look. */
    unsigned looks_n;
    struct nearest_manager managers[VIEW_MANAGERS_MAX];
};

/* One look is nearest_add() for each cluster, then nearest_end_look(). When the managers change, all begins again. */
void nearest_add(struct nearest *nearest, const struct fsm_cluster *cluster, const struct view *view);
void nearest_end_look(struct nearest *nearest);

/* False while a plan runs, or a failover may be due. */
bool nearest_is_calm(const struct fsm_cluster *cluster, const struct view *view);

/* The nearest of the managers with these ids, if it is clearly nearer than this one, else NULL. */
const struct nearest_manager *nearest_choose(const struct nearest *nearest, const uint64_t *ids, unsigned ids_n);

/* When the master has just failed far from this manager: the manager that has lost it too, and is much nearer to the
 * backup. NULL: there is none. A hand-over costs three round trips, the statements of a failover some fifteen. */
const struct view_manager *nearest_for_failover(const struct fsm_cluster *cluster, const struct view *view);

#endif
