/* Is every commit of the current reign acknowledged by its ackers, and only by them (A6, A7)? PURE. Private. */
#ifndef REGENT_PLAN_RULES_PROOF_H
#define REGENT_PLAN_RULES_PROOF_H

#include "plan/rules/work.h"

/* The basis of a proof; the fields of fsm_reign. */
struct proof {
    const char *since; /* Borrowed from the view. */
    uint64_t started_s[FSM_SERVERS_MAX];
    uint64_t no_tx;
};

/* Settings of a master that let each commit wait for an acker. */
enum proof_setting { PROOF_ENABLED, PROOF_ON, PROOF_WAIT_POINT, PROOF_WAIT_ALONE, PROOF_TIMEOUT, PROOF_SETTINGS_N };

/* The problem of one of them on a master with these 'facts', and what to do: a static text, or NULL.
 * proof_source_problem() is the first of these. */
const char *proof_setting_problem(const struct view_facts *facts, enum proof_setting setting);

/* Likewise, when it waits for fewer than 'k' acknowledgements (A9). */
const char *proof_count_problem(const struct view_facts *facts, uint8_t k);

/* True when a server with these 'facts' acknowledges for 'master', or would as soon as its receiver starts. */
bool proof_may_acknowledge(const struct work *w, const struct view_facts *facts, uint8_t master);

/* Why others than 'ackers' may acknowledge for 'master' (A6): a static text, or NULL. */
const char *proof_stranger(const struct work *w, uint8_t master, fsm_set ackers);

/* True when a manager sees another server than 'ackers' that is attached to 'master' and acknowledges. */
bool proof_sees_other(const struct work *w, uint8_t master, fsm_set ackers);

/* Finds a position g of 'master' such that all 'ackers' have received g, while no other server was attached and no
 * commit skipped the acknowledgement (A7): the managers' oldest recent reading of the master names g, then the ackers
 * were read, then the master again, in the same incarnations. Failing that, the leader's own earlier probes give these
 * three readings. Returns false when the observations do not show it.
 * At most 'spares_n' ackers may lack g; the proof leaves them out. */
bool proof_find(const struct work *w, uint8_t master, fsm_set ackers, unsigned spares_n, struct proof *proof);

/* True when all 'ackers' have received what 'master' had committed at a reading that this leader has made less than
 * 'within_ms' ago. */
bool proof_has_caught_up(const struct work *w, uint8_t master, fsm_set ackers, int64_t within_ms);

/* True when that failover has fenced the old master and has failed, and no plan since can have given that master an
 * acker again. */
bool proof_is_still_fenced(const struct work *w, const struct fsm_plan *failed);

/* Withdraws the proof of the current reign when what it rests on has changed: proposes, and returns true. */
bool proof_withdraw(struct work *w);
/* Withdraws it when it would know the incarnations of fewer than k ackers after 'leaving' has left A (A4): proposes,
 * and returns true. The step that takes that server out comes in a later round. */
bool proof_withdraw_before_leaving(struct work *w, uint8_t leaving);
/* Proves the current reign (again) when all is well: proposes, and returns true. */
bool proof_restore(struct work *w);

#endif
