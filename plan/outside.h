/* Channels of a server that come from outside of its cluster: an operator replicates another system's rows into it.
 * PURE.
 *
 * Regent does not manage them: they stay, and continue when their server becomes master. So they are separated from the
 * cluster's own channels as soon as a server was read, together with the GTID domains that the server has only from
 * them: its master lacks those, and no other server needs them. Once their server is master, they are domains of the
 * cluster like any other. */
#ifndef REGENT_PLAN_OUTSIDE_H
#define REGENT_PLAN_OUTSIDE_H

#include "lib/base/text.h"
#include "model/verb.h"
#include "model/view.h"

/* Separates, in fresh 'facts' of 'server', the channels that come from outside according to 'seen', a manager's view of
 * 'cluster'. Sources are recognised by server id or, without a connection, also by address. A channel of unknown
 * origin counts as the cluster's own, unless the server has another one from the cluster. */
void outside_set_apart(const struct fsm_cluster *cluster, const struct view_manager *seen, uint8_t server,
                       struct view_facts *facts);

/* Removes from 'position' the domains that 'server' has only from outside. */
void outside_leave_out(const struct fsm_cluster *cluster, const struct view_manager *seen, uint8_t server,
                       char position[FSM_GTID_SIZE]);

/* True when one of its channels from outside is no link of a channel between clusters. */
bool outside_is_unmanaged(const struct view_facts *facts);

/* A link of the master for which the cluster has no channel, as after an import that could not add it. Or NULL. */
const struct view_channel *outside_find_undeclared(const struct fsm_cluster *cluster, const struct view_facts *master);

/* Gives a verb for a server with these 'facts' the names of its channels from outside. */
void outside_name(const struct view_facts *facts, struct verb *verb);

/* Why a replica cannot be enrolled with its channels from outside: a static text, or NULL. */
const char *outside_problem(const struct view_facts *facts, const struct view_facts *master);

/* Appends what is wrong with a channel from outside, and what to do; nothing when all run. */
void outside_add_trouble(const struct view_facts *facts, struct text *t);

/* Appends a warning when another member lacks much of what a replica has from outside: after a promotion of the replica
 * that member first has to fetch it, and acknowledges nothing before. */
void outside_add_missing(const struct fsm_cluster *cluster, const struct view *view, uint8_t server, struct text *t);

/* Appends a line on the state of such channels on the replaced master and on the new one. */
void outside_add_result(const struct fsm_cluster *cluster, const struct view *view, uint8_t from, uint8_t to,
                        struct text *t);

#endif
