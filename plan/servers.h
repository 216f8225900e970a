/* Servers that come and go at an operator's request: judges the request by the readings, and ends a removal. PURE. */
#ifndef REGENT_PLAN_SERVERS_H
#define REGENT_PLAN_SERVERS_H

#include "plan/plan.h"

struct work;

/* True when a request about 'server' that was made 'since_ms' ago can be judged: the readings are younger than it. */
bool servers_are_read(const struct plan_input *input, uint8_t server, int64_t since_ms);

/* Why the readings speak against this change of 'server', and what to do: a static text, or NULL. Fills in the
 * server_id of a rebuilt server. */
const char *servers_judge(const struct plan_input *input, uint8_t server, struct fsm_cmd_server_change *change);

/* Appends what the removal of 'server' waits for. 'view' may be NULL. */
void servers_report_leaving(const struct fsm_state *state, uint8_t cluster, const struct view *view, uint8_t server,
                            struct text *t);

/* These return true when they have proposed their command. */
bool servers_drop(struct work *w);    /* A leaving server can acknowledge no more. */
bool servers_release(struct work *w); /* A server is quarantined only because it was not ready at the enrolment. */

#endif
