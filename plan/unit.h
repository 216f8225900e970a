/* Texts about MySQL servers whose units are not confirmed (fsm_fences_by_acks(), F1). PURE. */
#ifndef REGENT_PLAN_UNIT_H
#define REGENT_PLAN_UNIT_H

#include "lib/base/text.h"
#include "model/view.h"

/* The servers that need the confirmation. None in an async cluster: it never rests on F1. */
fsm_set unit_unconfirmed(const struct fsm_cluster *cluster);

/* Appends what follows for them, and how to confirm. */
void unit_add_advice(const struct fsm_cluster *cluster, struct text *t);

/* True when 'reign' (may be NULL) is proven, and yet its ackers cannot end it. */
bool unit_prevents_fence(const struct fsm_cluster *cluster, const struct fsm_reign *reign);

/* True while such a master is lost ('view' may be NULL). A unit that is corrected now says nothing about how it ended,
 * and its failover would count as lossless. */
bool unit_is_too_late(const struct fsm_cluster *cluster, const struct view *view);

/* Appends why 'master', which is lost, is not replaced, and the ways on. */
void unit_add_unfenced(const struct fsm_cluster *cluster, uint8_t master, struct text *t);

#endif
