/* The steps of FAILOVER, and what they share. PURE. Private to plan/. */
#ifndef REGENT_PLAN_FAILOVER_FAILOVER_H
#define REGENT_PLAN_FAILOVER_FAILOVER_H

#include "plan/rules/work.h"

enum { FAILOVER_ACKER_MS = 3000 }; /* For an acker to attach, before the next one is tried. */
enum { FAILOVER_LOST_MS = 3000 }; /* Without an answer, or a usable one, from the candidate or the holder. */

/* --- one a step --- */
/* Before REVOKE changes anything: judges again whether the failover is needed (S6). True when no verb may be asked now:
 * it proposed to end the plan, or waits for the next probes. */
bool failover_reconsider(struct work *w);
/* Lets the verbs that were just asked for expire soon, if they would be the first change of the failover (S6). */
void failover_limit_first_change(struct work *w);
void revoke_step(struct work *w);
void failover_apply(struct work *w);
void failover_catch_up(struct work *w);
void failover_promote(struct work *w);
void failover_establish(struct work *w);
void failover_open(struct work *w);
void failover_repoint(struct work *w);
/* Its two halves, which a switchover uses too. The first is true when no replica is left to wait for. */
bool failover_repoint_others(struct work *w);
void failover_repoint_end(struct work *w);

/* Ends a refusal for lack of ackers for 'to': what is wrong with each server, and the way out. */
void failover_add_lack(const struct work *w, uint8_t to, struct text *t);

/* The replicas outside A from which a failover to 'to' fetches nothing: their backlog is too long, or fetches from
 * them have failed. What only they have was never acknowledged (A4). */
fsm_set failover_slow_replicas(const struct work *w, uint8_t to);

/* R2, MariaDB: true when a candidate with that position is better promoted without the old master's tail. No client got
 * OK for it, and another cluster may have the test write of the last candidate under its first number. */
bool failover_leaves_tail(const struct work *w, const char *of_master, const char *of_candidate);

/* --- waiting (failover_wait.c) --- */
/* True while the candidate executes transactions, however long the last one takes. */
bool failover_is_moving(const struct work *w);
/* True while the applier of 'server' runs and has more to execute, and for some seconds after its last transaction. */
bool failover_is_busy(const struct work *w, uint8_t server);
/* True when the source of 'server' has purged the transactions that it asks for, or never had them: waiting is
 * useless. */
bool failover_is_refused(const struct work *w, uint8_t server, enum verb_kind kind);
/* When the candidate is lost, or keeps refusing the verb: proposes to end the plan, and returns true. */
bool failover_fail_if_stuck(struct work *w, enum verb_kind kind);

/* --- the acker (failover_establish.c) --- */
/* Makes 'step', which ends REVOKE, a short cut (fsm/kind.h) if that is possible. */
void failover_take_short_cut(const struct work *w, struct fsm_cmd_plan_step *step);
/* Acknowledgements that commits on the new master wait for: one of each acker of the plan. */
uint8_t failover_acks(const struct work *w);
/* True when the receiver of 'server' is stopped, and it still executes what it received before. */
bool failover_is_applying(const struct work *w, uint8_t server);
/* Asks 'server' to follow the plan's new master. Returns the verb, as work_ask() does. */
struct verb *failover_ask_follow(struct work *w, uint8_t server, bool is_acker);
/* When the acker does not attach: lists another one, or none where that is allowed. True when it proposed. */
bool failover_replace_acker(struct work *w);
/* When the candidate was restarted after PROMOTE: proposes to end the plan, and returns true. */
bool failover_fail_restarted(struct work *w);
/* Asks the new master for ATTACHED, then for REIGN_ROW. Returns the one that is due. */
enum verb_kind failover_ask_reign_row(struct work *w);
void failover_add_coordinates(const struct work *w, const struct view_reading *closed, struct fsm_cmd_plan_step *step);
void failover_ask_open(struct work *w);
/* The last verb of ESTABLISH on the new master. */
enum verb_kind failover_proving_verb(const struct work *w);

/* --- a restarted master that continues (reopen.c) --- */
bool reopen_is_fit(const struct work *w, uint8_t master); /* By its own state, whatever its reign needs. */
bool reopen_is_possible(const struct work *w, enum diagnosis_row row);
/* False when a master that a failed plan has closed would stay so until an operator acts. */
bool reopen_may_begin(const struct work *w);

#endif
