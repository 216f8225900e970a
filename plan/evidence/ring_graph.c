/* The graph of clusters, and its routes: ring_graph.h. PURE. */
#include "plan/ring_graph.h"

#include <string.h>

uint8_t ring_place(const struct fsm_state *state, const char *name)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(state, name);
    return cluster != NULL ? fsm_cluster_index(state, cluster) : RING_NONE;
}

/* The clusters that 'edges' lead to from 'start', and on from these, except from those in 'ends'. */
static ring_set follow(const ring_set edges[FSM_CLUSTERS_MAX], uint8_t start, ring_set ends)
{
    ring_set found = edges[start], done = ends;
    while (!ring_contains(done, found)) {
        uint8_t next = ring_first(ring_minus(found, done));
        found = ring_union(found, edges[next]);
        ring_add(&done, next);
    }
    return found;
}

ring_set ring_around(const struct fsm_state *state, uint8_t cluster)
{
    ring_set found = ring_one(cluster), done = RING_EMPTY;
    while (!ring_contains(done, found)) {
        uint8_t next = ring_first(ring_minus(found, done));
        found = ring_union(found, ring_union(state->graph.reads[next], state->graph.read_by[next]));
        ring_add(&done, next);
    }
    return found;
}

ring_set ring_others(const struct fsm_state *state, uint8_t cluster)
{
    return ring_without(ring_around(state, cluster), cluster);
}

ring_set ring_readers(const struct fsm_state *state, uint8_t cluster)
{
    return state->graph.readers[cluster];
}

ring_set ring_upstream(const struct fsm_state *state, uint8_t cluster)
{
    return ring_without(follow(state->graph.reads, cluster, RING_EMPTY), cluster);
}

ring_set ring_beside(const struct fsm_state *state, uint8_t cluster, uint8_t source)
{
    ring_set own = ring_one(cluster), others = ring_without(state->graph.reads[cluster], source), found = others;
    RING_EACH(c, others) found = ring_union(found, follow(state->graph.reads, c, own));
    return ring_union(ring_without(found, source), own);
}

ring_set ring_downstream(const struct fsm_state *state, uint8_t cluster)
{
    return ring_without(follow(state->graph.read_by, cluster, RING_EMPTY), cluster);
}

ring_set ring_absent(const struct fsm_state *state, uint8_t cluster)
{
    ring_set ring = ring_around(state, cluster), absent = RING_EMPTY;
    RING_EACH(c, ring) {
        if (!fsm_cluster_feeds(&state->clusters[c])) ring_add(&absent, c);
    }
    return absent;
}

bool ring_is_whole(const struct fsm_state *state, uint8_t cluster)
{
    return ring_is_empty(ring_absent(state, cluster));
}

ring_set ring_reaching(const struct ring_routes *routes, uint8_t cluster)
{
    return follow(routes->reads, cluster, RING_EMPTY);
}

/* Of 'wanted', the cluster that brings most of them along; among equals the next one after 'sink'. So the spokes of a
 * lost hub form a ring. */
static uint8_t choose_detour(const struct ring_routes *routes, uint8_t sink, ring_set wanted)
{
    uint8_t best = RING_NONE;
    unsigned most = 0;
    RING_EACH(c, wanted) {
        unsigned n = ring_count(ring_common(ring_union(ring_reaching(routes, c), ring_one(c)), wanted));
        bool is_nearer = best < sink && c > sink;
        if (n < most || (n == most && !is_nearer)) continue;
        most = n;
        best = c;
    }
    return best;
}

static void route(struct ring_routes *routes, uint8_t sink, uint8_t channel, uint8_t feeder)
{
    routes->feeders[sink][channel] = feeder;
    if (feeder != RING_NONE) ring_add(&routes->reads[sink], feeder);
}

static void route_cluster(const struct fsm_state *state, struct ring_routes *routes, ring_set present, uint8_t sink,
                          bool is_detour)
{
    const struct fsm_cluster *cluster = &state->clusters[sink];
    for (uint8_t i = 0; fsm_cluster_reads(cluster) && i < cluster->channels_n; i++) {
        uint8_t from = state->graph.from[sink][i];
        if (cluster->channels[i].is_leaving || ring_has(present, from) == is_detour) continue;
        if (is_detour) {
            ring_set behind = ring_common(follow(state->graph.reads, from, present), ring_without(present, sink));
            from = choose_detour(routes, sink, ring_minus(behind, ring_reaching(routes, sink)));
        }
        route(routes, sink, i, from);
    }
}

/* All direct routes come first, so that no detour doubles one of them. */
void ring_route(const struct fsm_state *state, uint8_t cluster, struct ring_routes *routes)
{
    ring_set ring = ring_around(state, cluster), present = ring_minus(ring, ring_absent(state, cluster));
    memset(routes->feeders, RING_NONE, sizeof(routes->feeders));
    memset(routes->reads, 0, sizeof(routes->reads));
    RING_EACH(c, ring) route_cluster(state, routes, present, c, false);
    RING_EACH(c, ring) route_cluster(state, routes, present, c, true);
}
