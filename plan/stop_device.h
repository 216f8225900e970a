/* Whether the device of a server can power it off (F4), for those who tell an operator. PURE. */
#ifndef REGENT_PLAN_STOP_DEVICE_H
#define REGENT_PLAN_STOP_DEVICE_H

#include "lib/base/text.h"
#include "model/view.h"

/* True when the master has a device that suffices, and its ackers alone cannot fence it. */
bool device_is_needed(const struct fsm_cluster *cluster);
/* When the master's device is needed and the leader may not use it: appends why, and returns true. */
bool device_add_obstacle(const struct fsm_cluster *cluster, const struct view *view, struct text *t);
/* The same for any server with a device, and any manager: each may be master, or lead, when it is needed. */
bool device_add_trouble(const struct fsm_cluster *cluster, const struct view *view, uint8_t server, struct text *t);

#endif
