/* Shared by the plans that bring a cluster back to its declared shape while its master works. PURE. Private. */
#ifndef REGENT_PLAN_DUE_REPAIR_H
#define REGENT_PLAN_DUE_REPAIR_H

#include "plan/rules/work.h"

/* The only channel of 'server' when this leader reads it, and it receives from the master by GTID; else NULL. */
const struct view_channel *repair_receiver(const struct work *w, uint8_t server);
/* True when it also applies, and is at most about a second behind. */
bool repair_is_current(const struct work *w, uint8_t server);
/* The second half of that, whatever the source of the server with these facts is. */
bool repair_has_no_lag(const struct view_facts *facts);
/* True when it has received what the master had at a reading of the last 'within_ms'. The lag that a replica reports
 * does not show a receiver that is behind. */
bool repair_has_received(const struct work *w, uint8_t server, int64_t within_ms);
/* True when 'source' would not refuse a replica at 'position' for being ahead of it. */
bool repair_can_serve(const struct work *w, uint8_t source, const char *position);
/* True when it is a member that receives from the master, and acknowledges. */
bool repair_is_attached(const struct work *w, uint8_t server);
/* True when a majority of the managers finds its process gone, or has had no answer for the cluster's timeout,
 * unless the leader has just seen it return. */
bool repair_is_lost(const struct work *w, uint8_t server);
/* True when it answers, but no longer hears its master. Both may still show the connection as open. */
bool repair_is_cut_off(const struct work *w, uint8_t server);
/* The same for several seconds: a short break is over sooner than a change would be. */
bool repair_stays_cut_off(const struct work *w, uint8_t server);

/* True when the plan that promoted the master has ended before it dropped its channel. With that channel the master
 * could not follow its next successor. */
bool repair_has_old_channel(const struct work *w);

/* True while the next plan of 'kind' for 'server' has to wait. The pause is 'first_ms', and doubles with each such plan
 * of this reign in the last half hour, up to 64 times. 'only_failed': plans that succeeded do not count. */
bool repair_pauses(const struct work *w, enum fsm_plan_kind kind, uint8_t server, int64_t first_ms, bool only_failed);

/* Ends the running plan when the master must be replaced, or the acker for which commits wait. True when it proposed
 * that. */
bool repair_yields_to_replacement(struct work *w);
/* The same, and also when commits wait for an acker that only has to be reconnected. True when it proposed anything. */
bool repair_yields(struct work *w);
/* True when the running plan may act now: the master is read and open, and the proof of its reign is up to date. */
bool repair_may_act(struct work *w);
/* The error of the last such verb of this step, for the reason of a failure. */
const char *repair_error(const struct work *w, uint8_t server, enum verb_kind kind);

/* These return true when they have proposed their plan. */
bool attach_begin_urgent(struct work *w);   /* The backup is lost, or commits wait for a further acker. */
bool attach_begin_further(struct work *w);  /* Fewer than k + 1 work, where k is above 1. */
bool attach_begin_declared(struct work *w); /* The server that is declared for that role is back. */
bool detach_begin(struct work *w);

/* True when the backup, or an acker that commits wait for, is lost, and another replica can take its place. */
bool attach_is_urgent(const struct work *w);
/* True when the last login of the control account there has failed. */
bool attach_is_refused(const struct work *w, uint8_t server);
/* True for such a server where commits can do without an acker. In A it would block each failover. */
bool attach_is_barred(const struct work *w, uint8_t server);
/* The ackers that work, without those whose applier has stopped on an error. */
fsm_set attach_sound_ackers(const struct work *w);
/* True when the replicas other than 'server' that are fit to acknowledge are k, and one at least. */
bool attach_has_successor(const struct work *w, uint8_t server);
/* The replica that would take the place of 'server' as backup or acker; FSM_SERVER_NONE: none. */
uint8_t attach_find_successor(const struct work *w, uint8_t server);
/* True when the declaration makes 'server' the backup rather than 'other'. */
bool attach_has_claim(const struct work *w, uint8_t server, uint8_t other);
/* True when the leader can make 'server' unable to acknowledge. */
bool detach_is_possible(const struct work *w, uint8_t server);

/* True when 'server' could acknowledge now. */
bool attach_is_fit(const struct work *w, uint8_t server);

#define DETACH_SURPLUS_VERDICT "acker-surplus"

/* True when the master can do that alone, by locking the account of 'server'. */
bool detach_can_be_locked_out(const struct work *w, uint8_t server);
/* True when the master would keep counting its dead connection, which then looks like that of a stranger (A6). */
bool detach_leaves_connection(const struct work *w, uint8_t server);

/* The current reign if commits wait for 'server' in it, else NULL. */
const struct fsm_reign *follow_reign_of_acker(const struct work *w, uint8_t server);
/* The quarantined server whose unreplicated transactions 'server' has in its relay log, when it returns from
 * maintenance with a stopped applier. They are not to be executed. FSM_SERVER_NONE: it has none. */
uint8_t follow_find_source_of_tail(const struct work *w, uint8_t server);
/* The newest ended plan FOLLOW of 'server'; NULL: none. */
const struct fsm_plan *follow_find_last(const struct work *w, uint8_t server);
/* True when 'server' is due for a plan FOLLOW, and too few ackers are attached without it. */
bool follow_is_due_as_acker(const struct work *w, uint8_t server);
/* As follow_has_master(), whatever the other servers are. */
bool follow_is_master_open(const struct work *w);

#define FENCE_LOST_VERDICT "fence-lost"

/* True for a registered server that has lost its row in regent.fence (plan/members/fence.c). */
bool repair_lacks_fence(const struct work *w, uint8_t server);
/* True for such a replica whose source is another server of the cluster: no failover could repoint it. A
 * plan TUNE gives it only the row, since it is still to be judged whether it may follow the master. */
bool repair_lacks_fence_elsewhere(const struct work *w, uint8_t server);
/* The same in a site that has had a fork. It gets no row: a new token would hide that it has missed the fork (G5). */
bool repair_lacks_fence_after_fork(const struct work *w, uint8_t server);

#endif
