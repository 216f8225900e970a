/* Stops the receiver of one server, and finds out all that it has received (A4). PURE. Private to plan/. */
#ifndef REGENT_PLAN_DUE_RECEIVED_H
#define REGENT_PLAN_DUE_RECEIVED_H

#include "plan/rules/work.h"

/* Asks for the next verb. Returns the reading of the stopped server; NULL: there is none yet. */
const struct view_reading *received_ask(struct work *w, uint8_t server);
/* Why there is none. */
const char *received_error(const struct work *w, uint8_t server);
/* MySQL: true when it was restarted and has not received since. Its position is then the most that it may have. */
bool received_before_restart(const struct work *w, uint8_t server);
/* Lets that FOLLOW discard the relay log of such a server, if the master has all of it (A10). The master must have all
 * its commits, and the only reign that was opened. 'verb' may be NULL. */
void received_allow_refetch(const struct work *w, struct verb *verb);

#endif
