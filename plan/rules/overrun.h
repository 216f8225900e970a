/* Replicas that have executed a part of the tail of a replaced master. PURE. Private to plan/.
 *
 * A replica that is frozen, or cut off with its master, misses the failover, and receives transactions that were never
 * acknowledged. It cannot follow the new master. Once that tail is undone on the former master, which alone shows
 * whether a client received OK, the replica takes the same way back: plan/due/returning.h. */
#ifndef REGENT_PLAN_RULES_OVERRUN_H
#define REGENT_PLAN_RULES_OVERRUN_H

#include "plan/rules/work.h"

/* The failover past whose target this member has replicated from the old master; NULL: none. */
const struct fsm_plan *overrun_find(const struct work *w, uint8_t server);
/* True when 'server' has a part of the tail of a master that was replaced after the plan 'token'. */
bool overrun_has_tail_since(const struct work *w, uint8_t server, uint64_t token);
/* True when it has a part of a replaced master's tail, on MariaDB also in its relay log. Needs no master. */
bool overrun_may_send_tail(const struct work *w, uint8_t server);
/* True when all that the server has after the target of 'end' was undone on the former master. */
bool overrun_is_undone(const struct work *w, uint8_t server, const struct fsm_plan *end);
/* MariaDB in a ring or with sites: the failover whose tail this replica has, when it needs a rebuild for that;
 * else NULL. With gtid_ignore_duplicates a source accepts such a replica, so no error shows that its rows differ. */
const struct fsm_plan *overrun_find_lasting(const struct work *w, uint8_t server);
/* Quarantines such a replica, so that it rejoins; or for a rebuild, when it is too late. True when it proposed. */
bool overrun_set_aside(struct work *w);
/* A replica that a failover has quarantined for lagging with a part of the tail takes that way too. Returns the former
 * master, whose undo it needs; none for any other server, and when it needs a rebuild. */
uint8_t overrun_find_awaited(const struct work *w, uint8_t server);
/* The failover that its quarantine names; NULL: it has another reason, or that plan is not listed any more. */
const struct fsm_plan *overrun_recall(const struct work *w, uint8_t server);

/* MySQL: true when 'position' has any GTID of that tail. It must have all before it. */
bool overrun_has_gtid_of(const struct work *w, const char *position, const struct fsm_salvage *s);
/* Salvages outlive their cluster, and name it and its server. True for one of an earlier cluster of this name, with
 * other data. 'position' is where its server began to write again. */
bool overrun_is_of_other_data(const struct fsm_cluster *cluster, const struct fsm_salvage *s, const char *position);

/* Quarantines for good a MySQL replica whose part of a tail Regent cannot undo, once the GTIDs are used again: it would
 * look sound then. True when it proposed. */
bool overrun_keep_out(struct work *w);
/* MySQL: the server of this cluster whose undone transactions are in those positions, and which has used their GTIDs
 * again; or none. The positions may be those of another cluster. 'w' needs no view. */
uint8_t overrun_find_reuse(const struct work *w, const char *executed, const char *received);
/* The same for what another cluster has received, also when that tail was never saved. */
uint8_t overrun_find_old_author_for_reader(const struct work *w, const char *received);
/* True when a failover before the token 'before' has promoted a replica that lagged so far that it lacked the end of an
 * earlier reign of 'server'. */
bool overrun_has_lost_earlier_reign(const struct work *w, uint8_t server, uint64_t before);
/* True when that plan, or a later one, has promoted a server that was removed since. */
bool overrun_has_promoted_removed(const struct work *w, const struct fsm_plan *since);
/* MariaDB: true when what it has of an old master takes the numbers of what the masters since have written, so that it
 * seems to have that, and another replica really has some of it. */
bool overrun_hides_present_reign(const struct work *w, uint8_t server);
/* Why such a replica is no candidate, acker, source or donor, also before it is quarantined; NULL: it is sound. */
const char *overrun_problem(const struct work *w, uint8_t server);
/* MariaDB: true when a lost tail has the numbers of the master's writes there, so that it only seems to have them. */
bool overrun_hides_master(const struct work *w, uint8_t server);
/* Why a replica is no candidate or new acker yet: its relay log may hide such a tail. NULL: it has none there. */
const char *overrun_backlog_problem(const struct work *w, uint8_t server);
/* True when such a replica shows only by lacking the row of the running plan's reign. A second row would hide that. */
bool overrun_relies_on_reign_row(const struct work *w);
/* True for an agent's copy that was in place before such GTIDs were used again, and has one of them. It was no member
 * then, so nothing has looked whether it got the old or the new one. */
bool overrun_outdates_copy(const struct work *w, uint8_t server);

#endif
