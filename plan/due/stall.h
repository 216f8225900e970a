/* Commits wait although their acker is there. PURE. stall_begin() and stall_comes_first(): plan/rules/work.h. */
#ifndef REGENT_PLAN_DUE_STALL_H
#define REGENT_PLAN_DUE_STALL_H

#include "plan/rules/work.h"

enum { STALL_MS = 1000 }; /* Without an acknowledgement, while some wait: an acker needs a round trip and one fsync. */

/* True when it receives from the master and applies: its receiver can be restarted, and the relay log stays. */
bool stall_is_receiving(const struct work *w, uint8_t server);

#endif
