/* Finds the causes of alarms that are present now, in what `regent status` shows. For the leader. */
#ifndef REGENT_MANAGER_ALARMS_CAUSES_H
#define REGENT_MANAGER_ALARMS_CAUSES_H

#include "manager/alarms/alarm.h"
#include "manager/ops/answer.h"

struct causes {
    uint32_t lag_ms; /* The limit. */
    void (*found)(void *arg, const struct alarm *alarm);
    void *arg;
    uint64_t quiet_events_n; /* So many of the youngest events are known to tell of no failed hook. */
    bool has_budget_alarm;   /* The alarm failover_budget of this cluster is open. */
};

/* False while the state of a cluster tells of no fault: an operator works on it, or moves its master. */
bool causes_are_judged(const struct report_cluster *cluster);

/* True when the silence of this server's agent is a fault. */
bool causes_expect_agent(const struct fsm_server *server);

static inline bool causes_stop_writes(enum report_state state)
{
    return state != REPORT_OK && state != REPORT_DEGRADED && state != REPORT_PAUSED;
}

/* Reports the causes in a cluster. False when others may be hidden: its master is lost or moves, or an operator works
 * on it. */
bool causes_of_cluster(const struct causes *causes, const struct report_cluster *cluster);
/* The same for the managers. */
void causes_of_group(const struct causes *causes, const struct answer_world *world);

#endif
