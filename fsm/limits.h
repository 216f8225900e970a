/* The limits of a group. They decide what a command does, so they are replicated (S4). PURE.
 *
 * CLUSTERS: of the group. SERVERS: of each cluster. EVENTS: the youngest ones that are kept. PLANS: likewise, of each
 * block. The sizes of the arrays in fsm/state.h are their ceilings. */
#ifndef REGENT_FSM_LIMITS_H
#define REGENT_FSM_LIMITS_H

#include "fsm/command.h"

/* As operators write it. */
const char *fsm_limit_name(enum fsm_limit limit);
/* The highest value that it can be given. */
uint32_t fsm_limit_ceiling(enum fsm_limit limit);
/* The value that is in force. */
uint32_t fsm_limit(const struct fsm_state *state, enum fsm_limit limit);
/* How many exist: of servers in the largest cluster, of plans in the fullest block. */
uint32_t fsm_limit_used(const struct fsm_state *state, enum fsm_limit limit);
/* The lowest value that it can be given now. */
uint32_t fsm_limit_lowest(const struct fsm_state *state, enum fsm_limit limit);

/* True when the group has outgrown the default room of its events: then the leader proposes a CMD_LIMITS without
 * values. */
bool fsm_events_need_room(const struct fsm_state *state);

/* Reads a number above 0, or "default", as a value of struct fsm_cmd_limits. */
bool fsm_limit_parse(const char *text, uint32_t *value);

#endif
