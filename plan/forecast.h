/* How long writes would stop if the master's process ended now. PURE.
 *
 * It rests on this manager's own probes (plan/backlog.h), so every manager has one, and a new leader at once. No plan
 * depends on it. */
#ifndef REGENT_PLAN_FORECAST_H
#define REGENT_PLAN_FORECAST_H

#include "plan/plan.h"

struct forecast {
    int64_t outage_ms;         /* -1: unknown, because the bounds are too far apart. */
    int64_t least_ms, most_ms; /* most_ms may be VIEW_UNBOUNDED_MS. */
    uint8_t server;            /* The candidate, or the next acker if that takes longer. */
    struct view_backlog backlog; /* Of that server. */
    bool is_over_budget;
};

/* For a failover to the server 'to'. */
struct forecast forecast_failover(const struct plan_input *input, uint8_t to);

/* Appends "about 12 s: db2 has 3400 transactions to execute", or what is known instead. */
void forecast_describe(const struct fsm_cluster *cluster, const struct forecast *forecast, struct text *t);

#endif
