/* Maintenance: judges a request by the readings, grants it, counts its time, and sees the server back. PURE. */
#ifndef REGENT_PLAN_MAINTENANCE_H
#define REGENT_PLAN_MAINTENANCE_H

#include "plan/plan.h"

struct work;

/* True when no plan runs, and all servers were read after the last one. Plans restart receivers, so an earlier reading
 * may show a fit replica as unfit. */
bool maintenance_can_judge(const struct plan_input *input);

/* Why the readings speak against this command ON, and what to do: a static text, or NULL. Fills in the fields that only
 * the leader knows. */
const char *maintenance_judge(const struct plan_input *input, struct fsm_cmd_maintenance *command);

/* What a server waits for that is prepared for maintenance, or returns from it: a static text, or NULL. 'view' may be
 * NULL. */
const char *maintenance_wait(const struct fsm_state *state, uint8_t cluster, const struct view *view, uint8_t server);

/* Proposes the next change of a window, if one is due. Called while no plan runs. */
void maintenance_step(struct work *w);

#endif
