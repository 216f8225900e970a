/* Temporary tables of a replica's applier. A restart drops them, and the next statement that uses one stops the
 * replication with error 1146. Only a master that logs statements sends any. PURE. */
#ifndef REGENT_PLAN_TEMPORARY_H
#define REGENT_PLAN_TEMPORARY_H

#include "lib/base/text.h"
#include "model/view.h"

#define TEMPORARY_ADVICE "wait until their sessions on the master have ended. If those are gone, add --anyway"
#define TEMPORARY_COPY_WARNING                                                                                        \
    "no copy has the temporary tables that are open now, and a statement that uses one stops its replication: make "  \
    "the copy when their sessions on the master have ended"

/* How many a restart of 'server' would drop; FSM_SERVER_NONE: of all servers. 'view' may be NULL. */
uint64_t temporary_count(const struct fsm_cluster *cluster, const struct view *view, uint8_t server);
/* Appends where they are, and what to do. For a count above 0. */
void temporary_describe(const struct fsm_cluster *cluster, const struct view *view, uint8_t server, struct text *t);
/* True when a replica other than 'server' shows that sessions of the master have some now. */
bool temporary_is_in_use(const struct fsm_cluster *cluster, const struct view *view, uint8_t server);

#endif
