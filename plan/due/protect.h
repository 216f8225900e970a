/* A prefer-lossless cluster loses its protection (plan/ackers/kind_degrade.c) and gets it back
 * (plan/ackers/kind_protect.c). PURE. Private. */
#ifndef REGENT_PLAN_DUE_PROTECT_H
#define REGENT_PLAN_DUE_PROTECT_H

#include "plan/rules/work.h"

/* True when commits wait on the master and only DEGRADE can release them: other plans make way for it. */
bool degrade_is_due(const struct work *w);
/* True when commits wait, and no acker of the reign is expected to release them soon. */
bool degrade_is_hopeless(const struct work *w);
bool degrade_begin(struct work *w); /* True when it proposed. */

/* True when commits wait for 'acker' to receive a long transaction, or what it has missed, and it gets further. */
bool degrade_awaits_parts(const struct work *w, uint8_t acker);

bool protect_begin(struct work *w); /* True when it proposed. */
/* True for a while after ackers were given up: one that comes and goes costs the clients a stall each time. */
bool protect_is_pausing(const struct work *w);
/* True when the master must be replaced, so that the running plan is pointless: it proposed to end it. */
bool protect_ends_for_failover(struct work *w);

/* Between a k of 1 and the declared one (plan/ackers/kind_count.c). True when they proposed. */
bool count_begin_lower(struct work *w);
bool count_begin_raise(struct work *w);
#define COUNT_ACKERS_LOST "ackers-lost" /* The verdict of a plan that takes the place of DEGRADE. */

/* True when 'server' receives from the master closely enough to become its acker. Its applier may lag. */
bool protect_is_ready(const struct work *w, uint8_t server);

#endif
