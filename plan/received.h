/* Stops the receiver of one server, and finds out all that it has received (A4). PURE. Private to plan/. */
#ifndef REGENT_PLAN_RECEIVED_H
#define REGENT_PLAN_RECEIVED_H

#include "plan/work.h"

/* Asks for the next verb. Returns the reading of the stopped server; NULL: there is none yet. */
const struct view_reading *received_ask(struct work *w, uint8_t server);
/* Why there is none. */
const char *received_error(const struct work *w, uint8_t server);

#endif
