/* Shared by several kinds of plans: servers that may acknowledge, and the reign that a plan begins. PURE. Private to
 * fsm/. */
#ifndef REGENT_FSM_KINDS_KIND_PARTS_H
#define REGENT_FSM_KINDS_KIND_PARTS_H

#include "fsm/internal.h"
#include "fsm/kind.h"

/* --- the beginning of a plan --- */
/* 'server' is a replica that a plan may change and rely on. */
enum fsm_code fsm_check_replica(struct fsm_apply *a, const struct fsm_cluster *cluster, uint8_t server);
/* The acker of the command is none, or a server other than the new master. */
bool fsm_acker_is_possible(const struct fsm_cluster *cluster, const struct fsm_cmd_plan_begin *c);

/* The ackers with which 'to' is to open: its partners are other members, and a lossless cluster has its k (A5). */
enum fsm_code fsm_check_partners(struct fsm_apply *a, const struct fsm_cluster *cluster, uint8_t to, uint8_t acker,
                                 fsm_set partners);
/* Records that 'reign' has a lower k than its cluster declares, if so. */
void fsm_note_lowered(struct fsm_apply *a, const struct fsm_cluster *cluster, const struct fsm_reign *reign);

/* --- its steps --- */
/* The reign of the plan, which must be listed; and the plan's master with its ackers. */
struct fsm_reign *fsm_step_reign(const struct fsm_step_context *s);
fsm_set fsm_step_reign_servers(const struct fsm_step_context *s);
/* The channel that a LINK or ROUTE plan moves; NULL when it has none. */
struct fsm_channel *fsm_step_channel(const struct fsm_step_context *s);
/* The acker that the command names may acknowledge for 'to'. */
enum fsm_code fsm_check_acker(const struct fsm_step_context *s, uint8_t to);
/* Refuses because the servers in 'taken' may still acknowledge for a given-up reign. */
enum fsm_code fsm_refuse_taken(const struct fsm_step_context *s, fsm_set taken);

/* Commits of an async cluster wait for no server: its backup is in no A, even with its flag on. */
bool fsm_has_no_ackers(const struct fsm_step_context *s);
/* Lists the reign of the plan (A8). 'acker' FSM_SERVER_NONE: no server acknowledges, which is recorded. */
void fsm_reign_begin(const struct fsm_step_context *s, uint8_t acker);
/* Records that the reign of the plan has no acker. */
void fsm_note_degraded(const struct fsm_step_context *s);
/* As ESTABLISH begins: only the incarnation that was found to have the target may be opened. */
void fsm_note_candidate(const struct fsm_step_context *s);
/* Marks the reign of the plan as lossless from the command's position on, or records why it is not (A7). */
void fsm_reign_prove(const struct fsm_step_context *s);
/* The cluster gets the master, the backup and the epoch of the plan. */
void fsm_reign_take_over(const struct fsm_step_context *s);

/* --- texts of steps --- */
void fsm_describe_aim(const struct fsm_step_context *s);    /* Of a plan that begins a reign. */
void fsm_describe_choice(const struct fsm_step_context *s); /* Master and acker. */
void fsm_describe_ackers(const struct fsm_step_context *s);
void fsm_describe_proof(const struct fsm_step_context *s);
void fsm_describe_master(const struct fsm_step_context *s); /* Its epoch and proof. */

/* The name of the plan's 'from', 'to', 'acker' or 'holder'. */
#define FSM_NAME_OF(s, part) fsm_server_name((s)->cluster, (s)->plan->part)

/* --- FAILOVER: the end of REVOKE (fsm/revoke.c), fences (A3, A8, F1, F2) and the choice (A4) --- */
enum fsm_code fsm_revoke_check(const struct fsm_step_context *s);
void fsm_revoke_enact(const struct fsm_step_context *s);
/* True when 'reign' is fenced by what the ended step found, without accepting loss. */
bool fsm_revoke_is_proven(const struct fsm_step_context *s, const struct fsm_reign *reign);

/* --- DEGRADE, PROTECT --- */
/* While it runs no acker counts. */
const char *fsm_protection_invariant(const struct fsm_cluster *cluster, const struct fsm_plan *plan);

#endif
