/* The parts of SITE_SWITCHOVER and SITE_FAILOVER. PURE. Private to plan/. */
#ifndef REGENT_PLAN_SITE_MOVE_PRIVATE_H
#define REGENT_PLAN_SITE_MOVE_PRIVATE_H

#include "fsm/site_move.h"
#include "plan/rules/ring.h"
#include "plan/rules/stop.h"
#include "plan/site_move.h"

/* --- move.c --- */

/* The place of the site that the running plan makes primary; RING_NONE: it was removed. */
uint8_t move_target(const struct work *w);
/* The link of that standby's head; NULL: it has none, or the head is not read. */
const struct view_channel *move_link(const struct work *w, uint8_t standby);
bool move_was_written_to(const struct work *w, uint8_t standby);
/* How many ackers of the standby 'to' must have the last write of a switchover. */
unsigned move_needed_acks(const struct work *to);
/* The standby that has executed most of what 'to' has not received; RING_NONE: none has any. */
uint8_t move_find_donor(const struct work *w, uint8_t to);
/* True when a plan of another cluster waits for readings of w's cluster. */
bool move_awaits_probes(const struct work *w);
/* Step OPEN: ends the plan when the new primary is writable, or takes too long. */
void move_await_opening(struct work *w);

/* --- move_fence.c --- */

/* fsm_site_to_fence(), and the servers that managers from before a recovery could open. */
fsm_set move_to_fence(const struct work *w);
/* The fence that can be tried on 'server', or none. 'is_down': as in plan/site_move.h. */
enum fsm_fence move_choose_fence(const struct work *w, uint8_t server, bool is_down);
/* A manager to which 'server' answers without being known as read-only; NULL: none. */
const char *move_find_witness(const struct work *w, uint8_t server);
/* Asks for CLOSE on each server that answers. */
void move_close_reached(struct work *w);
/* Step REVOKE of a site failover. */
void move_fence(struct work *w);
/* Begins to close a server of a replaced primary that answers again. True while there is one. */
bool move_close_returned(struct work *w);

#endif
