/* What the leader knows of NDB clusters, and when they can do without an SQL node. PURE. Private to plan/. */
#ifndef REGENT_PLAN_RULES_NDB_H
#define REGENT_PLAN_RULES_NDB_H

#include "plan/rules/ring.h"

/* --- ndb_facts.c --- */

/* The leader's own observation of an SQL node; NULL: its cluster is not observed. */
const struct view_observation *ndb_observed(const struct work *w, uint8_t cluster, uint8_t server);
/* Its fresh facts, if it is the member that was enlisted; else NULL. */
const struct view_facts *ndb_facts(const struct work *w, uint8_t cluster, uint8_t server);
/* Those of the SQL node that was asked last. With 'within_ms' above 0: only if that was more recently. */
const struct view_facts *ndb_newest(const struct work *w, uint8_t cluster, int64_t within_ms);
/* The last epoch of 'origin' by these facts of another cluster (may be NULL); 0: none. */
uint64_t ndb_has(const struct work *w, const struct view_facts *facts, uint8_t origin);
/* The same as committed in 'channel' (may be NULL), which is declared to come from a lost cluster (N2). 0 too when that
 * number is outdated, and ndb_apply_status counts. */
uint64_t ndb_remains(const struct work *w, const struct fsm_channel *channel);
/* True when the link of 'channel' is to ignore a part of what it carries, which the sink has got on a detour (N5). */
bool ndb_withholds(const struct work *w, const struct fsm_channel *channel, const struct view_facts *sink);
/* The newest epoch that any SQL node of a cluster has reached, and that any has logged. */
uint64_t ndb_epoch(const struct work *w, uint8_t cluster);
uint64_t ndb_logged(const struct work *w, uint8_t cluster);
/* True when 'epoch' is from before the data nodes of that cluster have lost their data, and their count with it. */
bool ndb_is_ahead(const struct work *w, uint8_t cluster, uint64_t epoch);
/* True when these facts (may be NULL) show that the data nodes serve the SQL node with that id. */
bool ndb_is_served(const struct view_facts *facts, uint32_t server_id);
/* N1: true when an SQL node of w's cluster that cannot be read certainly applies nothing. */
bool ndb_is_gone(const struct work *w, uint8_t cluster, uint8_t server);
/* True for a member that the leader does not read, and that is not known to be gone. */
bool ndb_runs_unread(const struct work *w, uint8_t cluster, uint8_t server);
/* The SQL node that a channel of 'to' is committed to, or FSM_SERVER_NONE. */
uint8_t ndb_sink(const struct fsm_cluster *to, const struct fsm_channel *channel);
/* The cluster of 'among' from one of whose SQL nodes 'link' (may be NULL) reads, or RING_NONE. */
uint8_t ndb_link_source(const struct fsm_state *state, const struct view_channel *link, ring_set among);
/* With ndb_log_apply_status each reader logs the epochs of its source, and in a ring they return there. True when
 * 'link' has stopped at such a row of another reader: its applier takes that for an epoch out of order. */
bool ndb_is_echo(const struct view_channel *link);
/* Appends "12/7". */
void ndb_add_epoch(struct text *t, uint64_t epoch);

/* --- ndb_nodes.c --- */

/* True when an operator has asked for its maintenance or its removal. */
bool ndb_departs(const struct fsm_server *server);
/* For such a node: true when no reader needs its binary log any more. */
bool ndb_can_spare_log(const struct work *w, uint8_t cluster, uint8_t server);
/* Each gives a static text, or NULL. A problem is one that no plan will clear. */
const char *ndb_departure_problem(const struct work *w, uint8_t server);
const char *ndb_removal_problem(const struct work *w, uint8_t server, uint32_t leaving);
const char *ndb_departure_wait(const struct work *w, uint8_t server);
const char *ndb_arrival_wait(const struct work *w, uint8_t server);

#endif
