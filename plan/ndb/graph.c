/* Which channel brings whose updates: ndb.h. PURE: functions of the replicated state alone. N1.
 *
 * NDB has no GTIDs: an update that arrives twice is applied twice, over newer ones, and in a circle for ever. So each
 * cluster takes the updates of another one on the shortest route only, and its other channels ignore them. */
#include <string.h>

#include "plan/ndb/ndb.h"

static void declare(const struct fsm_state *state, ring_set ring, struct ring_routes *routes)
{
    memset(routes->feeders, RING_NONE, sizeof(routes->feeders));
    memset(routes->reads, 0, sizeof(routes->reads));
    RING_EACH(c, ring) {
        for (uint8_t i = 0; i < state->clusters[c].channels_n; i++) {
            if (state->clusters[c].channels[i].is_leaving) continue;
            routes->feeders[c][i] = state->graph.from[c][i];
            ring_add(&routes->reads[c], routes->feeders[c][i]);
        }
    }
}

static ring_set read_by(const struct ring_routes *routes, ring_set readers)
{
    ring_set read = RING_EMPTY;
    RING_EACH(c, readers) read = ring_union(read, routes->reads[c]);
    return read;
}

void ndb_carries(const struct ring_routes *routes, uint8_t sink, ring_set carries[FSM_CHANNELS_MAX])
{
    ring_set claimed = ring_union(ring_one(sink), routes->reads[sink]);
    for (uint8_t i = 0; i < FSM_CHANNELS_MAX; i++) carries[i] = ring_one(routes->feeders[sink][i]);
    for (ring_set before = RING_EMPTY; !ring_equal(claimed, before);) {
        before = claimed;
        for (uint8_t i = 0; i < FSM_CHANNELS_MAX; i++) {
            carries[i] = ring_union(carries[i], ring_minus(read_by(routes, carries[i]), claimed));
            claimed = ring_union(claimed, carries[i]);
        }
    }
}

void ndb_carries_declared(const struct fsm_state *state, uint8_t sink, ring_set carries[FSM_CHANNELS_MAX])
{
    struct ring_routes routes;
    declare(state, ring_around(state, sink), &routes);
    ndb_carries(&routes, sink, carries);
}

struct ndb_shape ndb_shape(const struct fsm_state *state, uint8_t cluster)
{
    ring_set ring = ring_around(state, cluster);
    struct ndb_shape shape = {0};
    struct ring_routes routes;
    declare(state, ring, &routes);
    RING_EACH(c, ring) {
        ring_set carries[FSM_CHANNELS_MAX];
        shape.clusters_n++;
        shape.servers_n += state->clusters[c].servers_n + fsm_removed_ids_count(&state->clusters[c]);
        if (!ring_is_empty(routes.reads[c]) && ring_has(read_by(&routes, ring), c)) ring_add(&shape.relays, c);
        ndb_carries(&routes, c, carries);
        for (uint8_t i = 0; i < FSM_CHANNELS_MAX; i++) {
            shape.is_mesh |= !ring_contains(carries[i], ring_without(read_by(&routes, carries[i]), c));
            shape.has_indirect |= !ring_contains(routes.reads[c], carries[i]);
            shape.has_echo |= ring_has(read_by(&routes, carries[i]), routes.feeders[c][i]);
        }
    }
    return shape;
}

uint32_t ndb_ids_mark(const struct fsm_state *state, uint8_t cluster)
{
    ring_set ring = ring_around(state, cluster);
    uint64_t hash = 2166136261u; /* FNV-1a */
    RING_EACH(c, ring) {
        for (uint8_t i = 0; i < state->clusters[c].servers_n; i++) {
            uint32_t id = state->clusters[c].servers[i].server_id;
            if (id != 0) hash = (hash ^ id) * 16777619u & UINT32_MAX;
        }
    }
    return (uint32_t)hash | 1;
}
