/* Open alarms whose cause a search does not find, although nothing shows that it has ended. They stay open: an
 * operator who reads "resolved" goes back to sleep. */
#ifndef REGENT_MANAGER_ALARMS_HIDDEN_H
#define REGENT_MANAGER_ALARMS_HIDDEN_H

#include "manager/alarms/alarm.h"
#include "manager/ops/answer.h"

/* True when the cause of an alarm of the managers may last unseen. */
bool hidden_in_group(const struct alarm *alarm, const struct answer_world *world);
/* The same for an alarm of this cluster. 'lag_max_ms' is alarms.lag. */
bool hidden_in_cluster(const struct alarm *alarm, const struct report_cluster *cluster, uint32_t lag_max_ms);

#endif
