/* Scheduled events follow the master: what the new one is to run, and what operators must know. PURE. Private to plan/;
 * plan_report_events() is in plan/plan.h. */
#ifndef REGENT_PLAN_RULES_EVENTS_H
#define REGENT_PLAN_RULES_EVENTS_H

#include "plan/rules/work.h"

/* Lets 'clear' (may be NULL), asked of the running failover's new master, start the events that ran on the old one,
 * or on the former primary site. */
void events_hand_over(const struct work *w, struct verb *clear);

/* True when the leader's reading of the master, or the newest of any manager, shows events that would begin to run
 * with a promotion. */
bool events_are_parked(const struct work *w);

#define EVENTS_TOO_MANY "over 128 are disabled, and a new master could not tell which are to run: drop some of those"

/* True when more are disabled than a reading can list. */
bool events_are_too_many(const struct view_events *events);
/* How many of a master's events a new master would not start because of that. */
uint32_t events_count_unmovable(const struct view_events *events);

/* True when events are to run on the new master, and it was not read since 'clear' was done there. */
bool events_are_unread(const struct work *w);

/* Appends a line that says how many events run now; nothing when there are none. */
void events_add_result(const struct work *w, struct text *t);

/* How many events of the primary site would stop if this standby took over, since its head's scheduler is off. */
uint32_t events_count_stopped_by_move(const struct work *standby);

/* The events as the master had them when it was last read, for a backup and a restore; NULL: it had none. */
const struct view_events *events_of_last_master(const struct work *w);
/* The keys of those that were on. Empty also when they are not known. */
void events_list_enabled(const struct work *w, char keys[FSM_EVENT_KEYS_SIZE]);

/* --- events_foreign.c --- */

/* True when a promotion might start any of the master's 'parked_n' events. */
bool events_would_start(const struct work *w, uint32_t parked_n);
/* How many of the master's 'parked_n' events run neither in another cluster nor on the primary site. */
uint32_t events_count_idle(const struct work *w, uint32_t parked_n);
/* How many events are enabled on both servers. */
uint32_t events_count_shared(const struct view_events *a, const struct view_events *b);
/* Keeps fsm_cluster.foreign_events up to date. True when it proposed. */
bool events_note_foreign(struct work *w);
/* Keeps a CLEAR or a THAW from starting the events of other clusters. */
void events_exclude_foreign(const struct work *w, struct verb *verb);

#endif
