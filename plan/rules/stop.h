/* Stops the old master from outside, where a failover may not rest on its ackers alone: they prove nothing (async.h),
 * or the cluster file does not let them suffice. PURE. Private to plan/. F3, F4.
 *
 * All layers that are possible work at the same time, and the first that is confirmed counts. */
#ifndef REGENT_PLAN_RULES_STOP_H
#define REGENT_PLAN_RULES_STOP_H

#include "plan/rules/work.h"

enum stop_state { STOP_FAILED, STOP_PENDING, STOP_CONFIRMED };

struct stop_layer {
    enum fsm_fence fence;
    /* True when a failover may rely on it for the cluster's master. Also called while no plan runs. */
    bool (*is_possible)(const struct work *w);
    /* In REVOKE, once all else is proven. It may ask for verbs or propose, and must not stay pending for ever. It
     * appends to 'said' what it waits for, what has failed, or the evidence. */
    enum stop_state (*step)(struct work *w, struct text *said);
};

extern const struct stop_layer stop_by_lease, stop_by_device;

/* The functions of stop_by_device, for any server. The plan powers off the hosts of 'others' too. */
bool stop_can_power_off(const struct work *w, uint8_t server);
enum stop_state stop_power_off(struct work *w, uint8_t from, fsm_set others, struct text *said);

struct stop {
    enum stop_state state;
    enum fsm_fence fence; /* With STOP_CONFIRMED. */
    char said[FSM_TEXT_SIZE];
};

/* True when some layer that suffices is possible. */
bool stop_is_possible(const struct work *w);
/* One round of these layers. */
void stop_step(struct work *w, struct stop *stop);
/* True when the host of the master may close its ports: also when its agent has not heard that the lease is lifted. */
bool stop_may_have_lease(const struct work *w);
/* True when the process of the master is known to have ended, which closes it (F2). */
bool stop_is_gone(const struct work *w);
/* Appends why stopped ackers are not enough here, and what to do. */
void stop_add_advice(const struct fsm_cluster *cluster, struct text *t);

#endif
