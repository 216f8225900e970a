/* Channels between clusters: finders, and the rules for their declaration. PURE. Rules R1 to R4:
 * docs/internals/design.md. */
#ifndef REGENT_FSM_CHANNEL_H
#define REGENT_FSM_CHANNEL_H

#include "fsm/command.h"
#include "lib/base/text.h"

#define FSM_SOURCE_ACKER "acker"
#define FSM_SOURCE_MASTER "master"
#define FSM_END_ANY "any" /* Source or sink: any SQL node. */

enum {
    FSM_CHANNEL_NAME_MAX = 48, /* With Regent's prefix it has to fit MySQL's 64. */
    FSM_LOST_MIN_MS = 2000,
    FSM_LOST_MAX_MS = 3600000,
};

/* In lower case, because the servers do not distinguish cases in the names of their channels. */
bool fsm_channel_name_is_valid(const char *name);

/* The channel of that name, or NULL. '*to' (may be NULL) gets the cluster that it leads to. */
const struct fsm_channel *fsm_channel_find(const struct fsm_state *state, const char *name,
                                           const struct fsm_cluster **to);
/* A channel that leads to the cluster or from it, or NULL. */
const struct fsm_channel *fsm_channel_of(const struct fsm_state *state, const struct fsm_cluster *cluster);
/* True when there is one. */
bool fsm_cluster_is_linked(const struct fsm_state *state, const struct fsm_cluster *cluster);
/* The place of the server with that id, or FSM_SERVER_NONE. */
uint8_t fsm_server_with_id(const struct fsm_cluster *cluster, uint32_t server_id);

/* FSM_OK, or why the state refuses these channels; 'why' gets the text. */
enum fsm_code fsm_channels_check(const struct fsm_state *state, const struct fsm_cmd_channels *c, struct text *why);

/* True when other clusters may read from it. */
static inline bool fsm_cluster_feeds(const struct fsm_cluster *cluster)
{
    return cluster->ring.absence == fsm_absence_none || cluster->ring.absence == ABSENCE_OPENING;
}

/* True when it may read from other clusters. */
static inline bool fsm_cluster_reads(const struct fsm_cluster *cluster)
{
    return fsm_cluster_feeds(cluster) || cluster->ring.absence == ABSENCE_CATCHING_UP;
}

static inline bool fsm_source_equal(const struct fsm_source *a, const struct fsm_source *b)
{
    return a->server_id == b->server_id && text_equal(a->cluster, b->cluster);
}

/* True for a failover whose candidate may read another cluster. */
static inline bool fsm_plan_is_fetching(const struct fsm_plan *plan)
{
    return plan->kind == PLAN_FAILOVER && plan->link.source.cluster[0] != '\0';
}

/* --- sql_nodes.c --- */

/* The server ids under which the updates of an NDB cluster may be logged. Returns their number. */
uint8_t fsm_sql_node_ids(const struct fsm_cluster *cluster, uint32_t ids[FSM_SQL_NODE_IDS_MAX]);
unsigned fsm_removed_ids_count(const struct fsm_cluster *cluster);
/* Replaces 'from' by 'to' in removed_ids, if it is there. */
void fsm_removed_ids_replace(struct fsm_cluster *cluster, uint32_t from, uint32_t to);
/* A channel whose source or sink it is, or NULL. */
const struct fsm_channel *fsm_sql_node_channel(const struct fsm_state *state, const struct fsm_cluster *cluster,
                                               uint8_t server);
/* A static text, or NULL. */
const char *fsm_sql_node_removal_problem(const struct fsm_state *state, const struct fsm_cluster *cluster,
                                         uint8_t server);
/* True when its SQL nodes can go into maintenance, and be removed. */
bool fsm_sql_nodes_may_depart(const struct fsm_state *state, const struct fsm_cluster *cluster);

#endif
