/* Release series of servers, such as 8.0, 8.4 or 10.11. PURE.
 *
 * Neither flavour supports replication from a newer series to an older one. It works until the first statement or event
 * that the older one does not know, so a newer server is a worse master, but better than none. */
#ifndef REGENT_PLAN_SERIES_H
#define REGENT_PLAN_SERIES_H

#include "lib/base/text.h"
#include "model/view.h"

/* 804 for 8.4, by its last reading; 0: it was never read. */
unsigned series_of(const struct view *view, uint8_t server);
/* By their last readings; false when one of them was never read, or is FSM_SERVER_NONE. */
bool series_is_older(const struct view *view, uint8_t server, uint8_t than);

/* 'among' without those that are newer than another one of them whose data does not differ. */
fsm_set series_find_oldest(const struct fsm_cluster *cluster, const struct view *view, fsm_set among);

/* Appends a line that names the members that are older than 'master', which is or will be their source; or nothing. */
void series_warn(const struct fsm_cluster *cluster, const struct view *view, uint8_t master, struct text *t);

/* True for a replica in service that is older than the master, and whose SQL thread has stopped on a lasting error.
 * Whatever the error, it needs the upgrade first: an older server cannot be rebuilt either. */
bool series_needs_upgrade(const struct fsm_cluster *cluster, const struct view *view, uint8_t server);
/* Appends "db3 (8.0) has an older version than its master db1 (8.4)". */
void series_add_difference(const struct fsm_cluster *cluster, const struct view *view, uint8_t server, struct text *t);

#endif
