/* When a replica's errant transactions are read, and what waits for that (plan/kind_neutralise.c). PURE. Private. */
#ifndef REGENT_PLAN_NEUTRALISE_H
#define REGENT_PLAN_NEUTRALISE_H

#include "plan/work.h"

/* True when it proposed. */
bool neutralise_begin(struct work *w);
/* True when 'server' has such transactions, and they are still to be judged or neutralised. */
bool neutralise_is_pending(const struct work *w, uint8_t server);
/* True when nothing holds that up, so that a quarantine can wait for it. */
bool neutralise_is_near(const struct work *w, uint8_t server);
/* True when a plan that failed has left its applier stopped. */
bool neutralise_has_left(const struct work *w, uint8_t server);
/* True when no agent may rebuild it unasked: what looks like a cause may come from statements that change no row. */
bool neutralise_spares(const struct work *w, uint8_t server);
/* For status, while it is pending: appends what happens next. */
void neutralise_add_outlook(const struct work *w, uint8_t server, struct text *t);

#endif
