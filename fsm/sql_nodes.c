/* The SQL nodes of an NDB cluster: their ids, and the channels that need them. channel.h. PURE. N7. */
#include "fsm/channel.h"
#include "fsm/version.h"

uint8_t fsm_sql_node_ids(const struct fsm_cluster *cluster, uint32_t ids[FSM_SQL_NODE_IDS_MAX])
{
    uint8_t n = 0;

    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (cluster->servers[i].server_id != 0) ids[n++] = cluster->servers[i].server_id;
    }
    for (size_t i = 0; i < ARRAY_LEN(cluster->removed_ids); i++) {
        if (cluster->removed_ids[i] != 0) ids[n++] = (uint32_t)cluster->removed_ids[i];
    }
    return n;
}

unsigned fsm_removed_ids_count(const struct fsm_cluster *cluster)
{
    unsigned n = 0;

    for (size_t i = 0; i < ARRAY_LEN(cluster->removed_ids); i++) n += cluster->removed_ids[i] != 0;
    return n;
}

void fsm_removed_ids_replace(struct fsm_cluster *cluster, uint32_t from, uint32_t to)
{
    for (size_t i = 0; i < ARRAY_LEN(cluster->removed_ids); i++) {
        if (cluster->removed_ids[i] != from) continue;
        cluster->removed_ids[i] = to;
        return;
    }
}

static const struct fsm_channel *find_channel(const struct fsm_state *state, const struct fsm_cluster *cluster,
                                              const struct fsm_server *s, bool as_declared)
{
    for (const struct fsm_cluster *to = state->clusters; to < state->clusters + fsm_places_end(state); to++) {
        for (const struct fsm_channel *c = to->channels; c < to->channels + to->channels_n; c++) {
            bool is_sink = as_declared ? text_equal(c->spec.sink, s->name) : c->route.sink_id == s->server_id;
            bool is_source = as_declared ? text_equal(c->spec.source, s->name) : c->source.server_id == s->server_id;

            if (is_sink && to == cluster) return c;
            if (is_source && text_equal(as_declared ? c->spec.from : c->source.cluster, cluster->name)) return c;
        }
    }
    return NULL;
}

const struct fsm_channel *fsm_sql_node_channel(const struct fsm_state *state, const struct fsm_cluster *cluster,
                                               uint8_t server)
{
    const struct fsm_server *s = &cluster->servers[server];

    return s->server_id != 0 ? find_channel(state, cluster, s, false) : NULL;
}

const char *fsm_sql_node_removal_problem(const struct fsm_state *state, const struct fsm_cluster *cluster,
                                         uint8_t server)
{
    const struct fsm_server *s = &cluster->servers[server];

    if (cluster->servers_n == 1) return "it is the last SQL node: regent cluster remove takes the whole cluster";
    if (find_channel(state, cluster, s, true) != NULL) {
        return "a channel names it as its source or sink: change that with regent channel apply first";
    }
    if (s->server_id == 0 || fsm_removed_ids_count(cluster) < ARRAY_LEN(cluster->removed_ids)) return NULL;
    return "no more ids of removed SQL nodes can be kept: give one of them to the next new SQL node first";
}

bool fsm_sql_nodes_may_depart(const struct fsm_state *state, const struct fsm_cluster *cluster)
{
    return cluster->flavour == FLAVOUR_NDB && state->version >= FSM_VERSION_SQL_NODES;
}
