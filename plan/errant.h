/* Errant transactions of MySQL: those that a replica has, and its master never had. PURE. A4, A6.
 *
 * Auto-position does not see them: the replica follows without an error, and hands them to every server that ever
 * receives from it. A position with them is the only sign. Those of MariaDB are only reported here:
 * plan/repair/kind_neutralise.c finds them. */
#ifndef REGENT_PLAN_ERRANT_H
#define REGENT_PLAN_ERRANT_H

#include "fsm/kind.h"
#include "plan/plan.h"

struct work;

/* Begins the reason of a quarantine that ends by itself once the server is cured. */
#define ERRANT_REASON (phrase_rows[PHRASE_errant].wording)
/* Makes a stopped replica of MariaDB forget its own transactions. Without @p the server would hang. */
#define ERRANT_RESET "RESET MASTER; SET @p = @@gtid_slave_pos; SET GLOBAL gtid_binlog_state = @p;"

/* True when 'position' has transactions that nothing attributes to the master of a listed reign. For a position that is
 * newer than the probes, that is only a suspicion. */
bool errant_is_in(const struct work *w, const char *position);
/* The same, but for those that were read after the loss of the master, and change no row. A failover passes over them:
 * they stay out of its target, and the new master has them, or takes their GTIDs. */
bool errant_hinders(const struct work *w, const char *position);
/* True when 'server' has written some that hinder. */
bool errant_has_unread(const struct work *w, uint8_t server);
/* Removes all errant ones from 'position'. */
void errant_leave_out(const struct work *w, char position[FSM_GTID_SIZE]);
/* Appends them, or the first of many. */
void errant_add(const struct work *w, const char *position, struct text *t);
/* Appends those of 'server'; on MariaDB the end of its binary log. */
void errant_add_of(const struct work *w, uint8_t server, struct text *t);

/* True when this replica has executed some, and GTIDs on the master would cure that. */
bool errant_is_certain(const struct work *w, uint8_t server);
/* Those that it has numbered itself; if there are none, the others. False: it has none. */
bool errant_name(const struct work *w, uint8_t server, char gtids[FSM_GTID_SIZE]);
/* True when that server has numbered all of 'gtids' itself. */
bool errant_is_of(const char *gtids, const struct view_facts *author);
/* True when it is quarantined for them, and an agent may end that by a rebuild. */
bool errant_wants_rebuild(const struct work *w, uint8_t server);

/* For `cluster check`, which has no state: compares 'server' with a 'master' that was read. Appends them to 't', which
 * may be NULL. False: there are none. */
bool errant_check(const struct work *w, uint8_t server, uint8_t master, struct text *t);

/* Beside an open master: quarantines a replica that has some, or releases one that is cured. True when it proposed. */
bool errant_set_aside(struct work *w);
bool errant_release(struct work *w);
/* Before a failover: releases one that was quarantined before its cure, and has none that hinder. */
bool errant_release_harmless(struct work *w);

/* Appends the reason for a quarantine of 'servers': "errant", or one that asks for a rebuild. */
void errant_add_reason(const struct work *w, fsm_set servers, struct text *t);

/* How many 'server' is known to have. */
uint64_t errant_count(const struct fsm_state *state, const struct fsm_cluster *cluster, const struct view *view,
                      uint8_t server);

/* For status: appends only their GTIDs; nothing if the server cannot be read. */
void errant_report_gtids(const struct fsm_state *state, const struct fsm_cluster *cluster, const struct view *view,
                         uint8_t server, struct text *t);
/* True when a replica of MariaDB that was quarantined for them no longer shows any, and `server trust` would accept
 * it. That says nothing of its rows. One of MySQL returns by itself. */
bool errant_awaits_trust(const struct fsm_state *state, const struct fsm_cluster *cluster, const struct view *view,
                         uint8_t server);

/* For status: appends those of 'server' and the ways out. False when it is not known to have any. */
bool errant_report(const struct fsm_state *state, const struct fsm_cluster *cluster, const struct view *view,
                   uint8_t server, struct text *t);

#endif
