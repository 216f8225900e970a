/* Accounts that read_only does not stop, and clients that write on a replica, in words. PURE. 'view' may be NULL. */
#ifndef REGENT_PLAN_PRIVILEGED_H
#define REGENT_PLAN_PRIVILEGED_H

#include "lib/base/text.h"
#include "model/view.h"

/* Appends 'head' and the accounts, or the grant without which they are unknown. False: there is nothing to say. */
bool privileged_describe(const struct view *view, const char *head, struct text *t);
/* Appends the statements that let 'account' find them. */
void privileged_add_grant(const char *account, struct text *t);

/* Appends the lines of a dry run: the accounts, and what a watch cannot tell about them. */
void privileged_add_warnings(const struct view *view, struct text *t);
/* True when the last watch of the master speaks against a switchover; 't' then gets why. */
bool privileged_refuses_switchover(const struct fsm_cluster *cluster, const struct view *view, struct text *t);

/* True when 'server' is not the master, and its last reading shows a transaction that was written there. */
bool privileged_has_written(const struct fsm_cluster *cluster, const struct view *view, uint8_t server);
/* Appends which client wrote there, and what to do. False: none is known. */
bool privileged_describe_writer(const struct fsm_cluster *cluster, const struct view *view, uint8_t server,
                                struct text *t);

#endif
