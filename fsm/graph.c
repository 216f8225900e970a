/* Keeps state->graph equal to the channels. PURE. */
#include "fsm/state.h"

/* Channels seldom change, so the cluster is looked for at its 'likely' place first. */
static uint8_t find_place(const struct fsm_state *state, const char *name, uint8_t likely)
{
    if (name[0] == '\0') return RING_NONE;
    if (likely != RING_NONE && text_equal(state->clusters[likely].name, name)) return likely;
    const struct fsm_cluster *cluster = fsm_cluster_find(state, name);
    return cluster != NULL ? fsm_cluster_index(state, cluster) : RING_NONE;
}

/* A damaged snapshot may name a cluster that does not exist; it is refused afterwards. */
static void add_channel(struct fsm_state *state, uint8_t to, const struct fsm_channel *channel)
{
    struct fsm_graph *graph = &state->graph;
    uint8_t *from = &graph->from[to][channel - state->clusters[to].channels];

    *from = find_place(state, channel->spec.from, *from);
    uint8_t source = find_place(state, channel->source.cluster, *from);
    if (source != RING_NONE) ring_add(&graph->readers[source], to);
    if (*from == RING_NONE) return;
    ring_add(&graph->readers[*from], to);
    ring_add(&graph->reads[to], *from);
    ring_add(&graph->read_by[*from], to);
}

void fsm_graph_update(struct fsm_state *state)
{
    struct fsm_graph *graph = &state->graph;

    for (uint8_t place = 0; place < FSM_CLUSTERS_MAX; place++) {
        /* Pages that are never written take no memory. */
        if (!ring_is_empty(graph->reads[place])) graph->reads[place] = RING_EMPTY;
        if (!ring_is_empty(graph->readers[place])) graph->readers[place] = graph->read_by[place] = RING_EMPTY;
    }
    for (uint8_t to = 0; to < FSM_CLUSTERS_MAX; to++) {
        uint8_t channels_n = to < fsm_places_end(state) ? state->clusters[to].channels_n : 0;

        for (uint8_t i = 0; i < channels_n; i++) add_channel(state, to, &state->clusters[to].channels[i]);
        for (uint8_t i = channels_n; i < FSM_CHANNELS_MAX; i++) graph->from[to][i] = 0;
    }
}
