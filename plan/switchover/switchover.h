/* The parts of SWITCHOVER. PURE. Private to plan/. */
#ifndef REGENT_PLAN_SWITCHOVER_SWITCHOVER_H
#define REGENT_PLAN_SWITCHOVER_SWITCHOVER_H

#include "plan/rules/work.h"

enum { SWITCHOVER_DRAIN_MAX_MS = 3000 }; /* Writes wait for so long at most for a candidate that makes progress. */
enum { SWITCHOVER_PATIENCE_MAX_MS = 2500 }; /* Within the deadlines of the verbs. */

/* --- switchover_begin.c --- */
/* When the old master could not attach to its successor, which is still closed: proposes a switchover back. */
bool switchover_begin_back(struct work *w);
/* False when the master cannot hand over at all; 't' then says why. */
bool switchover_is_ready(const struct work *w, struct text *t);
/* The best server of 'among' to hand over to, or FSM_SERVER_NONE. */
uint8_t switchover_choose(const struct work *w, fsm_set among);
/* Why the master cannot hand over to 'server': a static text, or NULL. */
const char *switchover_problem(const struct work *w, uint8_t server, bool is_named);
/* True when the master could acknowledge for its successor. */
bool switchover_can_old_master_ack(const struct work *w);

/* --- switchover_verbs.c --- */
/* How long one step may keep writes waiting without progress. */
uint32_t switchover_patience_ms(const struct work *w);
/* The verdict on the master, also in a paused cluster. */
enum diagnosis_row switchover_verdict(const struct work *w);
bool switchover_has_lost_master(const struct work *w);
/* True while a majority's last readings show the master closed: the plan does not end on such a status. */
bool switchover_is_seen_closed(const struct work *w);
/* Asks 'server' for these verbs, one after the other; the list ends with VERB_none. True when all are done. */
bool switchover_perform(struct work *w, uint8_t server, const enum verb_kind *verbs);
#define SWITCHOVER_PERFORM(w, server, ...)                                                                            \
    switchover_perform((w), (server), (const enum verb_kind[]){__VA_ARGS__, VERB_none})
/* True when 'server' has answered a probe since the step began. */
bool switchover_has_read(const struct work *w, uint8_t server);
/* How long ago the wait of --kill-after has ended in this step; negative: it has not. */
int64_t switchover_overdue_ms(const struct work *w);
/* True in the steps in which the master still takes all writes. */
bool switchover_is_rehearsal(const struct work *w);
bool switchover_has_failed_verb(const struct work *w);
/* Names the server that holds the step up. */
void switchover_add_culprit(const struct work *w, struct text *t);
/* Proposes step UNDO for that reason. */
void switchover_blame(struct work *w);

/* --- switchover_prepare.c --- */
/* True while a second try leaves a lock the time of --kill-after. */
bool switchover_awaits_lock(struct work *w);
/* True when nothing on the master is in the way; else it waits, or gives up. */
bool switchover_inspect(struct work *w);
void switchover_verify(struct work *w);
void switchover_prepare(struct work *w);
/* Says what a DRAIN of the current step waits for, and for how long. */
void switchover_fill_drain(const struct work *w, struct verb *v);
/* True when it proposed to give up, because the cluster needs a repair. */
bool switchover_yield_to_repair(struct work *w);
/* Gives up when the binary log of the master or of the candidate has failed, as it may at this plan's own FLUSH. */
bool switchover_lacks_binlog(struct work *w);

/* --- switchover_hold.c --- */
enum { SWITCHOVER_CLIENTS_MS = 500 }; /* For running transactions and requests to end, before the freeze. */
/* True when step HOLD is to come before the freeze. */
bool switchover_has_proxy(const struct work *w);
void switchover_hold(struct work *w);

/* --- switchover_undo.c --- */
/* Proposes step UNDO. The caller writes the reason. */
struct text switchover_give_up(struct work *w);
/* Likewise before the freeze, for a master that this plan has not closed and must not open. It may end the plan. */
struct text switchover_leave_closed(struct work *w);
void switchover_undo(struct work *w);
/* True when the freeze is taken back; else it waits, or ends the plan. */
bool switchover_thaw(struct work *w);
/* Ends the plan with 'result', followed by the reason of its undo. */
void switchover_fail(struct work *w, enum phrase result);
bool switchover_is_to_retry(const struct work *w);
/* True when the plan has been undone once, and tries again to end the lock that stopped it. */
bool switchover_is_second_try(const struct work *w);

/* --- switchover_leftovers.c --- */
/* True when a switchover could not put this running replica, or its old master, in its place: a plan SHAPE does. */
bool switchover_has_left(const struct work *w, uint8_t server);
/* Quarantines an old master that cannot simply follow, so that REJOIN judges it. True when it proposed. */
bool switchover_set_aside(struct work *w);

#endif
