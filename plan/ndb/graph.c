/* Which channel brings whose updates: ndb.h. PURE: functions of the replicated state alone. N1.
 *
 * NDB has no GTIDs: an update that arrives twice is applied twice, over newer ones, and in a circle for ever. So each
 * cluster takes the updates of another one on the shortest route only, and its other channels ignore them. */
#include <string.h>

#include "plan/ndb/ndb.h"

static void declare(const struct fsm_state *state, struct ring_routes *routes)
{
    memset(routes->feeders, RING_NONE, sizeof(routes->feeders));
    memset(routes->reads, 0, sizeof(routes->reads));
    for (uint8_t c = 0; c < FSM_RING_PLACES; c++) {
        for (uint8_t i = 0; i < state->clusters[c].channels_n; i++) {
            if (state->clusters[c].channels[i].is_leaving) continue;
            routes->feeders[c][i] = ring_place(state, state->clusters[c].channels[i].spec.from);
            routes->reads[c] |= RING_BIT(routes->feeders[c][i]);
        }
    }
}

static ring_set read_by(const struct ring_routes *routes, ring_set readers)
{
    ring_set read = 0;
    for (uint8_t c = 0; c < FSM_RING_PLACES; c++) read |= ring_has(readers, c) ? routes->reads[c] : 0;
    return read;
}

void ndb_carries(const struct ring_routes *routes, uint8_t sink, ring_set carries[FSM_CHANNELS_MAX])
{
    ring_set claimed = RING_BIT(sink) | routes->reads[sink];
    for (uint8_t i = 0; i < FSM_CHANNELS_MAX; i++) {
        carries[i] = routes->feeders[sink][i] != RING_NONE ? RING_BIT(routes->feeders[sink][i]) : 0;
    }
    for (ring_set before = 0; claimed != before;) {
        before = claimed;
        for (uint8_t i = 0; i < FSM_CHANNELS_MAX; i++) {
            carries[i] |= read_by(routes, carries[i]) & ~claimed;
            claimed |= carries[i];
        }
    }
}

void ndb_carries_declared(const struct fsm_state *state, uint8_t sink, ring_set carries[FSM_CHANNELS_MAX])
{
    struct ring_routes routes;
    declare(state, &routes);
    ndb_carries(&routes, sink, carries);
}

struct ndb_shape ndb_shape(const struct fsm_state *state, uint8_t cluster)
{
    ring_set ring = ring_around(state, cluster);
    struct ndb_shape shape = {0};
    struct ring_routes routes;
    declare(state, &routes);
    for (uint8_t c = 0; c < FSM_RING_PLACES; c++) {
        ring_set carries[FSM_CHANNELS_MAX];
        if (!ring_has(ring, c)) continue;
        shape.clusters_n++;
        shape.servers_n += state->clusters[c].servers_n;
        if (routes.reads[c] != 0 && ring_has(read_by(&routes, ring), c)) shape.relays |= RING_BIT(c);
        ndb_carries(&routes, c, carries);
        for (uint8_t i = 0; i < FSM_CHANNELS_MAX; i++) {
            shape.is_mesh |= (read_by(&routes, carries[i]) & ~carries[i] & ~RING_BIT(c)) != 0;
            shape.has_indirect |= (carries[i] & ~routes.reads[c]) != 0;
            shape.has_echo |= ring_has(read_by(&routes, carries[i]), routes.feeders[c][i]);
        }
    }
    return shape;
}

uint32_t ndb_ids_mark(const struct fsm_state *state, uint8_t cluster)
{
    ring_set ring = ring_around(state, cluster);
    uint64_t hash = 2166136261u; /* FNV-1a */
    for (uint8_t c = 0; c < FSM_RING_PLACES; c++) {
        for (uint8_t i = 0; ring_has(ring, c) && i < state->clusters[c].servers_n; i++) {
            uint32_t id = state->clusters[c].servers[i].server_id;
            if (id != 0) hash = (hash ^ id) * 16777619u & UINT32_MAX;
        }
    }
    return (uint32_t)hash | 1;
}
