/* The verdict "restarted": whether the master is opened again in its epoch, by plan/failover/kind_reopen.c. PURE. */
#ifndef REGENT_PLAN_RESTARTED_H
#define REGENT_PLAN_RESTARTED_H

#include "plan/plan.h"

struct work;

/* Before a failover is considered. True when it proposed, or waits for the probes that decide. */
bool restarted_begin(struct work *w);
/* After that: opens the master also where a failover would be better, but none begins. */
void restarted_begin_anyway(struct work *w);
/* True when the master keeps restarting, so that another server is better. */
bool restarted_too_often(const struct work *w);

/* For the closed master of a cluster that returns to its ring, restarted or not. Why it cannot be opened in its epoch:
 * a static text, or NULL. */
const char *restarted_obstacle(const struct work *w);
/* True when the obstacle is that a failover did not finish, or that an old master is not fenced. */
bool restarted_is_taken_over(const struct work *w);
/* True when its commits or its readers would wait for an acker for ever, or a replica could be one and is not. */
bool restarted_lacks_acker(const struct work *w);
/* Proposes to attach its ackers and, with 'opens', to open it, unless there is an obstacle. */
void restarted_return(struct work *w, bool opens);

/* For the head of a site that has become primary. Why it cannot be opened yet: a static text, or NULL. */
const char *restarted_site_obstacle(const struct plan_input *in);
/* True when it proposed to open it. */
bool restarted_open_site(struct work *w);

/* True when 'position', of 'server', has transactions that the master's binary log lacks. */
bool restarted_lacks(const struct work *w, uint8_t server, const char *position);
/* Members and ackers that the leader reads: the master is compared with them. */
fsm_set restarted_followers(const struct work *w);
/* Those of them that have received more than the master has. */
fsm_set restarted_ahead(const struct work *w);

/* Appends whether a restarted master is opened again, or why not. */
void restarted_report(const struct fsm_state *state, uint8_t cluster, const struct view *view, struct text *t);

/* True when 'server' was restarted and no receiver started since: REVOKE on it would prove nothing
 * (mysql/verbs/receive.c). */
bool restarted_has_forgotten(const struct work *w, uint8_t server);

#endif
