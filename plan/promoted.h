/* The verdict "promoted-by-hand": an operator has made another member the master. PURE. */
#ifndef REGENT_PLAN_PROMOTED_H
#define REGENT_PLAN_PROMOTED_H

#include "plan/plan.h"

struct work;

/* The members that were promoted by hand. */
fsm_set promoted_find(const struct fsm_cluster *cluster, const struct view *view);
/* True when 'server' is read, and its receiver is connected to 'source'. */
bool promoted_is_followed(const struct fsm_cluster *cluster, const struct view *view, uint8_t source, uint8_t server);

/* Under that verdict no plan begins, and an automatic one ends. True when the update is to do nothing else. */
bool promoted_holds(struct work *w);
/* True while 'server' must not be closed yet: it looks promoted, and the master's last reading may be older. */
bool promoted_is_undecided(const struct work *w, uint8_t server);
/* True when an operator's failover or switchover is refused; 't' then says why. */
bool promoted_refuses(const struct work *w, bool accept_loss, struct text *t);

/* Append what was seen and what to do; and what would change the verdict. */
void promoted_report(const struct fsm_cluster *cluster, const struct view *view, struct text *t);
void promoted_report_change(const struct fsm_cluster *cluster, const struct view *view, struct text *t);
/* Under that verdict: the health of a member that is read and is not the master, with its text. */
const char *promoted_health(const struct fsm_cluster *cluster, const struct view *view, uint8_t server, struct text *t);

#endif
