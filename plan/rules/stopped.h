/* Replicas that an operator has stopped. Such a server may have the last copy of what was dropped on the master, so no
 * automatic plan or job starts it (L2). PURE. */
#ifndef REGENT_PLAN_RULES_STOPPED_H
#define REGENT_PLAN_RULES_STOPPED_H

#include "plan/rules/work.h"

/* The verdict of a plan DETACH that has to stop a receiver, because the applier is stopped. */
#define STOPPED_APPLIER_VERDICT "applier-stopped"
/* Of one whose server an operator has stopped. */
#define STOPPED_RECEIVER_VERDICT "acker-stopped"
/* Of one whose server an earlier plan has left stopped; and of one whose server cannot be read. */
#define STOPPED_LEFT_VERDICT "replica-left"
#define STOPPED_LOST_VERDICT "acker-lost"
/* Of one whose server has not replicated since its restart; also of a plan FOLLOW. */
#define STOPPED_RESTARTED_VERDICT "replica-restarted"

/* True when no thread of the channel was started since its server was. */
bool stopped_by_restart(enum fsm_flavour flavour, const struct view_channel *channel);
/* True when the last plan that changed 'server' may have left it stopped. */
bool stopped_by_plan(const struct work *w, uint8_t server);
/* True when a change of the master has stopped its receiver, and has not repointed it. */
bool stopped_awaits_repointing(const struct work *w, uint8_t server);
/* True for a replica with a stopped thread that no error, restart or plan explains, or whose stop is recorded. */
bool stopped_by_hand(const struct work *w, uint8_t server);
/* The same for its applier alone. */
bool stopped_applier_by_hand(const struct work *w, uint8_t server);
/* How an event calls such a replica. One probe is enough to spare it, but not to blame an operator: a shutdown, or a
 * verb between its STOP and its START, looks the same for a moment. */
const char *stopped_words(const struct work *w, uint8_t server);

/* True when it was stopped by hand, and the running plan has to leave it so; without one, a failover would. */
bool stopped_is_spared(const struct work *w, uint8_t server);
/* True when an acker of a listed reign was stopped by hand. */
bool stopped_has_acker(const struct work *w);

/* Proposes to record a stop, or its end. Call it while no plan runs. */
void stopped_step(struct work *w);
/* True when a stop is seen, and will be recorded in a moment if it lasts. */
bool stopped_is_pending(const struct work *w);

/* Appends a line for each replica whose stop is recorded. */
void stopped_add_recorded(const struct work *w, struct text *t);
/* Names a stopped replica, when the master has too few ackers without it. */
void stopped_add_needed(const struct work *w, struct text *t);
/* Appends a line for each stopped acker: a failover starts it. */
void stopped_add_ackers(const struct work *w, struct text *t);
/* Appends what the stop of 'server' means for a failover, if anything. */
void stopped_add_warning(const struct work *w, uint8_t server, struct text *t);

#endif
