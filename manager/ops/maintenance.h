/* Maintenance and brakes: requests, and their part of a status. Private to manager/ops/. */
#ifndef REGENT_MANAGER_OPS_MAINTENANCE_H
#define REGENT_MANAGER_OPS_MAINTENANCE_H

#include "manager/ops/answer.h"

/* A single name means a cluster, or else the only server that has it. Fills in both names. NULL: '*a' says why not. */
const struct fsm_cluster *answer_resolve(const struct fsm_state *state, struct client_request *r,
                                         struct client_answer *a);

/* The phase of a window as shown: "preparing", "on", "returning"; NULL: there is none. 'server' FSM_SERVER_NONE: of the
 * whole cluster. 'text' gets its end and reason, and what it waits for. */
const char *report_window(const struct report_cluster *c, uint8_t server, struct text *text);

#endif
