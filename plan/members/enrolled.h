/* Giving servers their identity, for the plans ENROL and ADMIT. PURE. Private to plan/. */
#ifndef REGENT_PLAN_MEMBERS_ENROLLED_H
#define REGENT_PLAN_MEMBERS_ENROLLED_H

#include "plan/rules/work.h"

/* Why a replica of 'master' cannot become a member: a static text, or NULL. */
const char *enrolled_problem(const struct work *w, uint8_t server, uint8_t master);

/* Asks the verb ENROL of the server. It keeps the identity that it has, or gets a random one. */
void enrolled_ask(struct work *w, uint8_t server, bool is_master);

/* Writes what ENROL found on the server into the end of the step. */
void enrolled_note(const struct work *w, uint8_t server, struct fsm_cmd_plan_step *step);

/* True while the plan waits beyond its usual limit, because ENROL still runs on one of these MySQL servers: to cancel
 * it might leave their replication stopped. */
bool enrolled_is_busy(const struct work *w, fsm_set servers);

#endif
