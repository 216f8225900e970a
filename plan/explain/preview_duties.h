/* Shared by the dry runs that take a server out of service. PURE. Private to plan/. */
#ifndef REGENT_PLAN_EXPLAIN_PREVIEW_DUTIES_H
#define REGENT_PLAN_EXPLAIN_PREVIEW_DUTIES_H

#include "plan/rules/work.h"

/* Appends a line that says which replica takes its place as acker or backup; nothing when it is neither. */
void preview_add_successor(const struct work *w, uint8_t server, struct text *t);

#endif
