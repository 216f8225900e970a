/* Judges standby sites and their servers against a fork (fsm/fork.h). PURE. Private to plan/. G5. */
#ifndef REGENT_PLAN_DUE_FORK_H
#define REGENT_PLAN_DUE_FORK_H

#include "fsm/fork.h"
#include "plan/rules/work.h"

struct fork_verdict {
    bool has_tail;
    const char *obstacle;     /* Why only new data helps: a static text, or NULL. */
    char kept[FSM_GTID_SIZE]; /* The part of its binary log that is the primary's history too. */
};

/* For the head, or for a server with a fork of its own, which was read after its replication had stopped. */
void fork_judge(const struct work *w, uint8_t server, struct fork_verdict *verdict);
/* True when 'position' has nothing beyond the fork of that server. */
bool fork_admits(const struct work *w, uint8_t server, const char *position);
/* True when the head has all that the server has of the primary's history up to the last fork. */
bool fork_head_has_shared(const struct work *w, uint8_t server);
/* S5: true when an undo to 'kept' would take writes that this site has handed over to the primary, which may still have
 * them: a failover that does not finish leaves its fork. Their author would skip them when they come again. */
bool fork_may_get_own_back(const struct work *w, uint8_t server, const char *kept);

/* S5: true when the relay log of the head may have the last copy of a write: the primary is lost, or has lost it. */
bool fork_needs_relay_log(const struct work *w);
/* True when that log reaches beyond the fork, and cannot be executed. */
bool fork_has_stuck_tail(const struct work *w);

/* Proposes that the standby is to be checked against 'position'. */
void fork_propose(struct work *w, const struct fsm_cluster *standby, const char *position);
/* Proposes that the server needs new data; for the head: that its site does. */
void fork_propose_diverged(struct work *w, uint8_t server, const char *why);
/* Moves a fork back when a later failover has lost transactions from before it. True when it proposed. */
bool fork_move_back(struct work *w);

/* Begins the check of w's cluster, or lifts its fork for another one. True while no other plan but CLOSE may begin. */
bool fork_begin(struct work *w);
/* Begins that of a server which has missed it. */
void fork_begin_latecomer(struct work *w);
/* True when the head is closed after a restart, and no such server is needed to open or replace it. */
bool fork_head_comes_first(const struct work *w);
/* True when commits wait for a restarted acker. It follows once the proof is withdrawn, which no check allows. */
bool fork_proof_comes_first(const struct work *w);

/* --- fork_source.c --- */

/* Why the enrolled standby needs the data of its primary, as fork_report_rebuild_cause(). */
const char *fork_find_rebuild_cause(const struct work *w);
/* Why only an operator may have its data replaced: a static text, or NULL. */
const char *fork_find_rebuild_hindrance(const struct work *w);
/* True when it has no such cause, and is seen to replicate. */
bool fork_follows_again(const struct work *w);
/* True when each server that can send has refused this channel (may be NULL) for its position. */
bool fork_is_refused_by_all(const struct work *w, const struct fsm_channel *channel);

#endif
