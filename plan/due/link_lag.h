/* The source of a standby site while a server lags. PURE. 'w' is the reader's cluster, 'from' that of its source. */
#ifndef REGENT_PLAN_DUE_LINK_LAG_H
#define REGENT_PLAN_DUE_LINK_LAG_H

#include "plan/rules/ring.h"

#define LINK_SOURCE_LAGS "source-lags" /* The verdict of a plan that points a channel past a lagging acker. */
#define LINK_SOURCE_SILENT "source-silent" /* Or past one that the head does not reach. */

/* True when 'source' has yet to execute transactions that its master and the reader have. MariaDB refuses the reader
 * until then, with the error of purged logs. */
bool link_is_ahead_of(const struct work *w, const struct work *from, uint8_t source);
/* True when the head of the standby site 'w' cannot connect to its source, and has long had nothing from it. */
bool link_is_cut_off(const struct work *w);
/* True when that replica of the primary site is too far behind to be the source of a standby. */
bool link_source_lags(const struct work *from, uint8_t server);
/* 'best', or one of 'senders' if the head would receive nothing for long otherwise. 'now' may be FSM_SERVER_NONE. */
uint8_t link_avoid_lag(const struct work *w, const struct work *from, uint8_t now, uint8_t best, fsm_set senders);

#endif
