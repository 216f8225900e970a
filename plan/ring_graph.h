/* The clusters and their channels as a graph, and the routes around the clusters that are out of it. PURE: functions of
 * the replicated state alone, so every leader finds the same routes. A "ring" is any connected part of the graph. */
#ifndef REGENT_PLAN_RING_GRAPH_H
#define REGENT_PLAN_RING_GRAPH_H

#include "fsm/channel.h"

/* The place of the cluster with that name, or RING_NONE. */
uint8_t ring_place(const struct fsm_state *state, const char *name);

/* The cluster itself, and all that channels connect with it, in any direction. */
ring_set ring_around(const struct fsm_state *state, uint8_t cluster);
/* The same without the cluster itself. */
ring_set ring_others(const struct fsm_state *state, uint8_t cluster);
/* The clusters with a channel that is declared to come from it, or that receives from it on a detour. */
ring_set ring_readers(const struct fsm_state *state, uint8_t cluster);
/* The other clusters whose updates it is declared to get, directly or through others. */
ring_set ring_upstream(const struct fsm_state *state, uint8_t cluster);
/* The cluster itself, and those whose updates reach it by channels from others than 'source'; never 'source'. */
ring_set ring_beside(const struct fsm_state *state, uint8_t cluster, uint8_t source);
/* The other clusters that are declared to get its updates. */
ring_set ring_downstream(const struct fsm_state *state, uint8_t cluster);
/* The clusters of its ring that are out of it. */
ring_set ring_absent(const struct fsm_state *state, uint8_t cluster);
/* True when there is none. */
bool ring_is_whole(const struct fsm_state *state, uint8_t cluster);

struct ring_routes {
    /* For each channel the cluster that it is to read, or RING_NONE: no other cluster has anything for it. */
    uint8_t feeders[FSM_CLUSTERS_MAX][FSM_CHANNELS_MAX];
    ring_set reads[FSM_CLUSTERS_MAX]; /* The same as sets. */
};

/* A channel from a cluster that is out of the ring reads one of that cluster's own feeders instead, unless the updates
 * of all of them arrive on other routes. Only the ring of 'cluster' gets routes. */
void ring_route(const struct fsm_state *state, uint8_t cluster, struct ring_routes *routes);
/* The clusters whose updates reach 'cluster' on these routes. */
ring_set ring_reaching(const struct ring_routes *routes, uint8_t cluster);

#endif
