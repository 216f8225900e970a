/* What the report of a plan reads from its events. */
#ifndef REGENT_MANAGER_OPS_REPORT_EVENT_H
#define REGENT_MANAGER_OPS_REPORT_EVENT_H

#include "fsm/phrase.h"

/* Unlike phrase_has(), it finds each phrase in the sentences of older groups too. */
bool report_event_says(const struct fsm_event *event, enum phrase code);
bool report_event_warns_of_loss(const struct fsm_event *event);
/* The first event of that plan; NULL: it is no longer kept. */
const struct fsm_event *report_plan_begin(const struct fsm_state *state, uint64_t token);

#endif
