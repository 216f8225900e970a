/* Scheduled events follow the master: what the new one is to run, and what operators must know. PURE. Private to plan/;
 * plan_report_events() is in plan/plan.h. */
#ifndef REGENT_PLAN_RULES_EVENTS_H
#define REGENT_PLAN_RULES_EVENTS_H

#include "plan/rules/work.h"

/* Lets 'clear' (may be NULL), asked of the running failover's new master, start the events that ran on the old one. */
void events_hand_over(const struct work *w, struct verb *clear);

/* True when the leader's reading of 'server', or the newest of any manager, shows events that wait for a promotion. */
bool events_are_parked(const struct view *view, uint8_t server);

/* True when events are to run on the new master, and it was not read since 'clear' was done there. */
bool events_are_unread(const struct work *w);

/* Appends a line that says how many events run now; nothing when there are none. */
void events_add_result(const struct work *w, struct text *t);

#endif
