/* The open alarms, on the leader.
 *
 * A cause that has lasted for alarms.after raises an alarm; when it has been over for as long, the alarm is resolved.
 * With a hook at `alarm` both are recorded as events, from which manager/hooks/ delivers them, and a new leader takes
 * the open ones over: so an alarm comes once, whichever manager leads. Loop thread only. */
#ifndef REGENT_MANAGER_ALARMS_ALARMS_H
#define REGENT_MANAGER_ALARMS_ALARMS_H

#include "manager/alarms/alarm.h"
#include "manager/ops/serve.h"

enum { ALARMS_MAX = 256 };

struct alarms;

/* Borrows 'config' and 'consensus'. NULL when memory is out. */
struct alarms *alarms_new(const struct config *config, struct consensus *consensus, const struct serve_hooks *hooks);
/* Once a round. */
void alarms_run(struct alarms *alarms, bool leads);
/* The open ones, one by one: NULL behind the last. Borrowed until the next round. */
const struct alarm *alarms_at(const struct alarms *alarms, unsigned i);
/* How many causes raise no alarm, because there is no room for one. */
unsigned alarms_waiting(const struct alarms *alarms, const struct fsm_state *state);
/* The answer of `alarm list`. */
json_t *alarms_json(const struct alarms *alarms);
/* After the consensus has ended all proposals. */
void alarms_free(struct alarms *alarms);

#endif
