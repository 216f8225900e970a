/* The clusters and their channels as a graph, and the routes around the clusters that are out of it. PURE: functions of
 * the replicated state alone, so every leader finds the same routes. A "ring" is any connected part of the graph. */
#ifndef REGENT_PLAN_RING_GRAPH_H
#define REGENT_PLAN_RING_GRAPH_H

#include "fsm/channel.h"

/* Set of clusters: bit i is state->clusters[i]. */
typedef uint64_t ring_set;
_Static_assert(FSM_RING_PLACES <= 64, "a ring_set has a bit for each cluster that can have channels");
#define RING_BIT(i) ((i) < FSM_RING_PLACES ? (ring_set)1 << (i) % FSM_RING_PLACES : 0)
#define RING_NONE ((uint8_t)0xff)

static inline bool ring_has(ring_set set, uint8_t cluster)
{
    return (set & RING_BIT(cluster)) != 0;
}

/* The place of the cluster with that name, or RING_NONE. */
uint8_t ring_place(const struct fsm_state *state, const char *name);

/* The cluster itself, and all that channels connect with it, in any direction. Empty for one that can have none. */
ring_set ring_around(const struct fsm_state *state, uint8_t cluster);
/* The other clusters whose updates it is declared to get, directly or through others. */
ring_set ring_upstream(const struct fsm_state *state, uint8_t cluster);
/* The other clusters that are declared to get its updates. */
ring_set ring_downstream(const struct fsm_state *state, uint8_t cluster);
/* True when no cluster of its ring is out of it. */
bool ring_is_whole(const struct fsm_state *state, uint8_t cluster);

struct ring_routes {
    /* For each channel the cluster that it is to read, or RING_NONE: no other cluster has anything for it. */
    uint8_t feeders[FSM_CLUSTERS_MAX][FSM_CHANNELS_MAX];
    ring_set reads[FSM_CLUSTERS_MAX]; /* The same as sets. */
};

/* A channel from a cluster that is out of the ring reads one of that cluster's own feeders instead, unless the updates
 * of all of them arrive on other routes. */
void ring_route(const struct fsm_state *state, struct ring_routes *routes);
/* The clusters whose updates reach 'cluster' on these routes. */
ring_set ring_reaching(const struct ring_routes *routes, uint8_t cluster);

#endif
