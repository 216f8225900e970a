/* Whether batch jobs should pause, so that the replicas of a cluster catch up. PURE. Every manager answers, from the
 * committed state and its own probes. */
#ifndef REGENT_PLAN_THROTTLE_H
#define REGENT_PLAN_THROTTLE_H

#include "plan/plan.h"

/* True when they should; 'why' then has the reason. input->view may be NULL. */
bool throttle_is_needed(const struct plan_input *input, int64_t lag_max_ms, struct text *why);

#endif
