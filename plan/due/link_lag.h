/* The source of a standby site while a server lags. PURE. 'w' is the reader's cluster, 'from' that of its source. */
#ifndef REGENT_PLAN_DUE_LINK_LAG_H
#define REGENT_PLAN_DUE_LINK_LAG_H

#include "plan/rules/ring.h"

#define LINK_SOURCE_LAGS "source-lags" /* The verdict of a plan that points a channel past a lagging acker. */

/* True when 'source' has yet to execute transactions that its master and the reader have. MariaDB refuses the reader
 * until then, with the error of purged logs. */
bool link_is_ahead_of(const struct work *w, const struct work *from, uint8_t source);
/* 'best', or one of 'senders' if the head would receive nothing for long otherwise. 'now' may be FSM_SERVER_NONE. */
uint8_t link_avoid_lag(const struct work *w, const struct work *from, uint8_t now, uint8_t best, fsm_set senders);

#endif
