/* The graph of clusters, and its routes: ring_graph.h. PURE. */
#include "plan/ring_graph.h"

#include <string.h>

uint8_t ring_place(const struct fsm_state *state, const char *name)
{
    const struct fsm_cluster *cluster = fsm_cluster_find(state, name);
    return cluster != NULL ? fsm_cluster_index(state, cluster) : RING_NONE;
}

/* Fills, for each cluster, those that its channels are declared to come from. False: the group has no channel. */
static bool declare(const struct fsm_state *state, ring_set reads[FSM_RING_PLACES])
{
    bool has_any = false;
    for (uint8_t c = 0; c < FSM_RING_PLACES; c++) {
        reads[c] = 0;
        for (uint8_t i = 0; i < state->clusters[c].channels_n; i++) {
            reads[c] |= RING_BIT(ring_place(state, state->clusters[c].channels[i].spec.from));
            has_any = true;
        }
    }
    return has_any;
}

/* The clusters that 'start' reads, and those that these read, as far as they are in 'through'. */
static ring_set follow(const ring_set reads[FSM_RING_PLACES], uint8_t start, ring_set through)
{
    ring_set found = reads[start];
    for (ring_set before = 0; found != before;) {
        before = found;
        for (uint8_t c = 0; c < FSM_RING_PLACES; c++) {
            if (ring_has(before & through, c)) found |= reads[c];
        }
    }
    return found;
}

ring_set ring_around(const struct fsm_state *state, uint8_t cluster)
{
    ring_set reads[FSM_RING_PLACES];
    if (cluster >= FSM_RING_PLACES || !declare(state, reads)) return RING_BIT(cluster);
    for (uint8_t c = 0; c < FSM_RING_PLACES; c++) {
        for (uint8_t other = 0; reads[c] != 0 && other < FSM_RING_PLACES; other++) {
            if (ring_has(reads[c], other)) reads[other] |= RING_BIT(c);
        }
    }
    return follow(reads, cluster, ~(ring_set)0) | RING_BIT(cluster);
}

ring_set ring_upstream(const struct fsm_state *state, uint8_t cluster)
{
    ring_set reads[FSM_RING_PLACES];
    if (state->clusters[cluster].channels_n == 0 || !declare(state, reads)) return 0;
    return follow(reads, cluster, ~(ring_set)0) & ~RING_BIT(cluster);
}

ring_set ring_downstream(const struct fsm_state *state, uint8_t cluster)
{
    ring_set readers = 0;
    for (uint8_t c = 0; c < FSM_RING_PLACES; c++) {
        if (ring_has(ring_upstream(state, c), cluster)) readers |= RING_BIT(c);
    }
    return readers;
}

static ring_set find_absent(const struct fsm_state *state)
{
    ring_set absent = 0;
    for (uint8_t c = 0; c < FSM_RING_PLACES; c++) {
        if (!fsm_cluster_feeds(&state->clusters[c])) absent |= RING_BIT(c);
    }
    return absent;
}

bool ring_is_whole(const struct fsm_state *state, uint8_t cluster)
{
    return (ring_around(state, cluster) & find_absent(state)) == 0;
}

ring_set ring_reaching(const struct ring_routes *routes, uint8_t cluster)
{
    return follow(routes->reads, cluster, ~(ring_set)0);
}

static unsigned count(ring_set set)
{
    unsigned n = 0;
    for (; set != 0; set &= set - 1) n++;
    return n;
}

/* Of 'wanted', the cluster that brings most of them along; among equals the next one after 'sink'. So the spokes of a
 * lost hub form a ring. */
static uint8_t choose_detour(const struct ring_routes *routes, uint8_t sink, ring_set wanted)
{
    uint8_t best = RING_NONE;
    unsigned most = 0;
    for (unsigned step = 1; step < FSM_RING_PLACES; step++) {
        uint8_t c = (uint8_t)((sink + step) % FSM_RING_PLACES);
        unsigned n = ring_has(wanted, c) ? count((ring_reaching(routes, c) | RING_BIT(c)) & wanted) : 0;
        if (n <= most) continue;
        most = n;
        best = c;
    }
    return best;
}

static void route(struct ring_routes *routes, uint8_t sink, uint8_t channel, uint8_t feeder)
{
    routes->feeders[sink][channel] = feeder;
    if (feeder != RING_NONE) routes->reads[sink] |= RING_BIT(feeder);
}

/* All direct routes come first, so that no detour doubles one of them. */
static void route_cluster(const struct fsm_state *state, struct ring_routes *routes, uint8_t sink, bool is_detour)
{
    const struct fsm_cluster *cluster = &state->clusters[sink];
    ring_set absent = find_absent(state), declared[FSM_RING_PLACES];
    for (uint8_t i = 0; fsm_cluster_reads(cluster) && i < cluster->channels_n; i++) {
        uint8_t from = ring_place(state, cluster->channels[i].spec.from);
        if (cluster->channels[i].is_leaving || ring_has(absent, from) != is_detour) continue;
        if (is_detour && declare(state, declared)) {
            ring_set behind = follow(declared, from, absent) & ~absent & ~RING_BIT(sink);
            from = choose_detour(routes, sink, behind & ~ring_reaching(routes, sink));
        }
        route(routes, sink, i, from);
    }
}

void ring_route(const struct fsm_state *state, struct ring_routes *routes)
{
    memset(routes->feeders, RING_NONE, sizeof(routes->feeders));
    memset(routes->reads, 0, sizeof(routes->reads));
    for (unsigned pass = 0; pass < 2; pass++) {
        for (uint8_t c = 0; c < FSM_RING_PLACES; c++) {
            if (state->clusters[c].channels_n > 0) route_cluster(state, routes, c, pass == 1);
        }
    }
}
