/* The SQL nodes of a declared NDB cluster, as this host reaches them. */
#ifndef REGENT_CMD_SQL_NODES_H
#define REGENT_CMD_SQL_NODES_H

#include "cmd/regent/query.h"
#include "cmd/regent/run.h"

struct sql_nodes {
    struct fsm_cluster_spec spec;
    struct db_endpoint account; /* Holds a secret. */
    uint32_t patience_ms;       /* As in struct query. */
};

/* Asks the managers for the declaration. The account is that of [client] in --credentials, else the control account.
 * Returns 0, or negative errno with 'e' set. */
int sql_nodes_find(struct sql_nodes *nodes, const struct cli *cli, const char *cluster, struct err *e) MUST_CHECK;

/* As query_run(), with only 'sql', 'read' and 'arg' of 'query' set. An error names the server. */
int sql_nodes_query(struct sql_nodes *nodes, uint8_t server, struct query query, struct err *e) MUST_CHECK;

/* Creates the index on each SQL node for which the 'findings' of a check advise it, and prints the times. */
enum client_code sql_nodes_create_indexes(const struct cli *cli, json_t *findings);

#endif
