/* When a replica's errant transactions are read, and what waits for that (plan/repair/kind_neutralise.c). PURE.
 * Private. */
#ifndef REGENT_PLAN_DUE_NEUTRALISE_H
#define REGENT_PLAN_DUE_NEUTRALISE_H

#include "plan/rules/work.h"

/* True when it proposed. */
bool neutralise_begin(struct work *w);
/* True when 'server' has such transactions, and they are still to be judged or neutralised. */
bool neutralise_is_pending(const struct work *w, uint8_t server);
/* True when nothing holds that up, so that a quarantine can wait for it. */
bool neutralise_is_near(const struct work *w, uint8_t server);
/* True when a plan that failed has left its applier stopped. */
bool neutralise_has_left(const struct work *w, uint8_t server);
/* True when no agent may rebuild it unasked: what looks like a cause may come from statements that change no row. */
bool neutralise_spares(const struct work *w, uint8_t server);
/* For status, while it is pending: appends what happens next. */
void neutralise_add_outlook(const struct work *w, uint8_t server, struct text *t);

/* For a replica that holds the token of plan 'p': true when a stop of its receiver is not an operator's. */
bool neutralise_leaves_stopped(const struct fsm_plan *p, uint8_t server);

/* --- when the master must be replaced --- */
/* True when 'server' is to be judged or cured without a master. */
bool neutralise_helps_failover(const struct work *w, uint8_t server);
/* True when it proposed, or the failover has to wait for the next probes. */
bool neutralise_precedes_failover(struct work *w);
/* False when that would do nothing. It changes nothing itself. */
bool neutralise_may_precede_failover(const struct work *w);
/* While no failover can begin: may propose another attempt. */
void neutralise_retry(struct work *w);
/* MySQL: the GTIDs of 'server' that such a plan has found to change no row; may be empty. */
const char *neutralise_harmless(const struct work *w, uint8_t server);
/* The same, also if the last plan had a master. */
const char *neutralise_judged(const struct work *w, uint8_t server);

/* --- MariaDB: replicas that are behind (neutralise_others.c) --- */
/* True while they still receive from the master. */
bool neutralise_awaits_others(const struct work *w);
/* Without a master: true while they fetch from the plan's replica, or when it proposed to end the plan. */
bool neutralise_serves_others(struct work *w);
/* True when enough members are reached for a failover with 'server'. */
bool neutralise_has_others(const struct work *w, uint8_t server);

/* --- between the beginning of the plan and its steps --- */
/* What is to run afterwards. */
enum resume { RESUME_NOTHING, RESUME_APPLIER, RESUME_BOTH, RESUME_N };

/* MariaDB: true when its source refuses it after a reset, and its relay log is executed. */
bool neutralise_needs_other_source(const struct work *w, uint8_t server);
/* True while a failover waits for a plan on 'server'. */
bool neutralise_may_precede(const struct work *w, uint8_t server);
/* True when plan 'p' (may be NULL) has begun without a master. */
bool neutralise_lacks_master(const struct fsm_plan *p);
/* True when plan 'p' is to leave 'what' running. */
bool neutralise_resumes(const struct fsm_plan *p, enum resume what);
/* MariaDB: the last GTID before those that its source has forgotten since; NULL: it has none of them. */
const char *neutralise_find_inherited(const struct work *w, uint8_t server);
/* The last such plan for that server, if it did not succeed; else NULL. */
const struct fsm_plan *neutralise_last_failure(const struct work *w, uint8_t server);

#endif
