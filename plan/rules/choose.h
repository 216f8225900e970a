/* Choices: which server is promoted, which one acknowledges for it, and whether A4 can be proven at all. PURE. Private
 * to plan/. */
#ifndef REGENT_PLAN_RULES_CHOOSE_H
#define REGENT_PLAN_RULES_CHOOSE_H

#include "plan/rules/work.h"

/* Why 'server' cannot be promoted: a static text, or NULL when it can. */
const char *choose_problem(const struct work *w, uint8_t server);
/* Its two parts: what is wrong with the server, and what the cluster file has against it (plan/zones.h). */
const char *choose_fitness_problem(const struct work *w, uint8_t server);
const char *choose_rule_problem(const struct work *w, uint8_t server, bool is_named);
/* How many failovers of this outage could not fetch from that server. */
unsigned choose_failed_fetches_n(const struct work *w, uint8_t holder);
/* How many of them had that candidate, and failed for a holder that still answers, or for another cluster (R2). */
unsigned choose_failed_turns_n(const struct work *w, uint8_t server);
/* Both for a server that an operator chose. Otherwise a delayed replica (MASTER_DELAY) is neither candidate nor
 * acker; an operator can have it promoted once its source is gone and it has executed all that it received. */
const char *choose_problem_of_named(const struct work *w, uint8_t server, bool accepts_loss);
/* The same for a server that only supplies transactions, which are right whatever its tables hold. */
const char *choose_problem_of_holder(const struct work *w, uint8_t server);

/* Appends why each server but the master and 'except' cannot be promoted: " db2: it is writable; db3: ...". */
void choose_add_problems(const struct work *w, uint8_t except, struct text *t);

/* The best server of 'among' to promote: 'prefer' when possible, else an acker before others, then the server that
 * received most; but before all one whose data does not differ, then one of the oldest release series, then by the
 * key `promote`. FSM_SERVER_NONE when none can be promoted. */
uint8_t choose_candidate(const struct work *w, uint8_t prefer, fsm_set among);
/* A server of 'among' that `promote` ranks before 'chosen' (may be none), and that is as safe; else 'chosen'. */
uint8_t choose_preferred(const struct work *w, uint8_t chosen, fsm_set among);

/* The verdict on 'server' as if it were the master already, of the reign of 'epoch'. */
enum diagnosis_row choose_row(const struct work *w, uint8_t server, uint64_t epoch);

/* For a candidate that was opened and is still listed: the first later failover that has fenced it, and has asked
 * another server to open. What it has beyond the target of that plan was never acknowledged. NULL: there is none. */
const struct fsm_plan *choose_find_superseding(const struct work *w, uint8_t server);

/* The candidate of an earlier plan that failed after it may have opened this server, which is not known to be gone or
 * closed: it may commit its clients' writes, so a failover continues with it and promotes no other server (S6).
 * Not one that a later opening has fenced, while its ackers can prove that again. FSM_SERVER_NONE: there is none. */
uint8_t choose_unfinished_successor(const struct work *w);

/* The candidate of an earlier plan whose reign no acker can end (A7): only its own promotion can be proven, so
 * choose_candidate() takes it whenever it is fit. FSM_SERVER_NONE: there is none. */
uint8_t choose_indispensable(const struct work *w);

/* True when 'server' is the master of a listed reign other than the current one, or of one that the running plan took
 * off the list: it was promoted before, and has transactions of its own. */
bool choose_was_promoted(const struct work *w, uint8_t server);

/* Ackers of reigns that an operator gave up, also by the running plan: they may still acknowledge for these, so they
 * are used only by a plan that has revoked them. */
fsm_set choose_given_up(const struct work *w);

/* The best acker for a reign of 'to', not one of 'except' (nor the master that is replaced): the server that received
 * most. FSM_SERVER_NONE when there is none. */
uint8_t choose_acker(const struct work *w, uint8_t to, fsm_set except);
/* True when it may get another source before it has executed its relay log. */
bool choose_keeps_backlog(const struct work *w, uint8_t server);
/* The same when that source replaces the master. */
bool choose_follows_at_once(const struct work *w, uint8_t server);
/* True when it could acknowledge for a new master only after a backlog of a second or more. */
bool choose_attaches_late(const struct work *w, uint8_t server);

/* Received whole transactions of 'server' by the newest view: relay log, or executed without a channel. "" unknown. */
const char *choose_received(const struct work *w, uint8_t server);

/* Servers to which the leader has a working connection and which are the ones that were enrolled. */
fsm_set choose_reached(const struct work *w);

/* True when the old master, once it is closed (F2), accounts by itself for all that it acknowledged in 'reign' (A4):
 * it lost nothing in a crash. For a reign that was not lossless there is nothing better. */
bool choose_master_proves(const struct work *w, const struct fsm_reign *reign);

/* True when 'position' ends with a transaction that no master of a listed reign wrote, and that is younger than the
 * proof of the current one, or that a server of the cluster wrote as a replica: it was written by hand. A domain has
 * one number for both, so it may hide an acknowledged one. On MySQL: errant_hinders(). */
bool choose_is_errant(const struct work *w, const char *position);

/* The ackers of all listed reigns (A8). */
fsm_set choose_ackers(const struct fsm_cluster *cluster);

/* True when enough ackers of every reign that needs a fence (A3) are reached, and were read a moment ago: they are
 * among the followers that a verdict on the master has asked. */
bool choose_reads_ackers(const struct work *w);

/* A8: true for the reign of a candidate that was never asked to open, if 'to' can be promoted while its ackers are
 * away. 'read': the servers whose position is known. */
bool choose_passes_over(const struct work *w, const struct fsm_reign *reign, uint8_t to, fsm_set read);

/* True when the master is read-only, and the managers that were lost before a recovery may have replaced it. */
bool choose_may_have_missed_failover(const struct work *w);

/* True when the end of every listed reign could be proven with the servers that the leader reaches now, if 'to' is
 * promoted; 'may_close': closing the current master counts as a proof (F2); without it, only what its ackers said a
 * moment ago. If not, says in 't' which server to bring back. */
bool choose_is_provable(const struct work *w, uint8_t to, bool may_close, struct text *t);

/* Which of its settings keeps the server with these facts from being a master. NULL: none. */
const char *choose_settings_problem(const struct work *w, const struct view_facts *f);

/* Why a running server refuses the leader's probe, with advice. NULL: it does not, or for another cause. */
const char *choose_refusal(const struct work *w, uint8_t server);

#endif
