/* Commits a tail that was fetched as a salvage, piece by piece (S5). PURE. Private to plan/. */
#ifndef REGENT_PLAN_DUE_SAVING_H
#define REGENT_PLAN_DUE_SAVING_H

#include "plan/rules/work.h"

/* Proposes the next piece of 'fetched', the tail of the plan's server 'from'. 'saved' (may be NULL) is its newest
 * salvage: an earlier leader may have begun it. Returns NULL, or a static text: why nothing is proposed. */
const char *saving_propose(struct work *w, const struct fsm_salvage *saved, const struct verb_outcome *fetched);

#endif
