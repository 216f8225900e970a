/* Refusals by brakes (fsm/brake.h), and their events. PURE. Private to plan/. */
#ifndef REGENT_PLAN_DUE_BRAKE_H
#define REGENT_PLAN_DUE_BRAKE_H

#include "fsm/brake.h"
#include "plan/rules/work.h"

/* Gives 'brake' as the reason why no plan begins. */
void brake_name(struct work *w, enum fsm_brake brake);
/* True when a brake forbids to replace the master; names it. */
bool brake_refuses(struct work *w);
/* Proposes the event of a refusal that this update has named, unless it is recorded. True when it proposed. */
bool brake_report(struct work *w);

#endif
