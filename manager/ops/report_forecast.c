/* The forecast of a failover, and the throttle that rests on it, as JSON: report.h. */
#include "manager/ops/report.h"
#include "plan/foresee.h"
#include "plan/throttle.h"

static json_t *ms_or_null(int64_t ms)
{
    return ms >= 0 && ms < VIEW_UNBOUNDED_MS ? json_integer(ms) : json_null();
}

json_t *report_forecast(const struct report_cluster *c)
{
    const struct forecast *f = &c->foresight->forecast;
    char buffer[REPORT_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);
    if (!c->foresight->is_possible) return json_null();
    forecast_describe(c->cluster, f, &text);
    return json_pack("{s:o, s:o, s:o, s:I, s:b, s:s, s:I, s:s}", "outage_ms", ms_or_null(f->outage_ms), "least_ms",
                     ms_or_null(f->least_ms), "most_ms", ms_or_null(f->most_ms), "budget_ms",
                     (json_int_t)fsm_failover_budget_ms(c->cluster->failover_budget_ms), "over_budget",
                     f->is_over_budget, "server", c->cluster->servers[f->server].name, "transactions",
                     (json_int_t)f->backlog.transactions_n, "text", buffer);
}

json_t *report_throttle(const struct fsm_state *state, uint8_t cluster, const struct view *view, int64_t lag_max_ms,
                        bool *is_needed)
{
    const struct plan_input input = {.state = state, .cluster = cluster, .view = view};
    char reason[REPORT_TEXT_SIZE];
    struct text why = TEXT_ON(reason);
    *is_needed = throttle_is_needed(&input, lag_max_ms, &why);
    return json_pack("{s:s, s:b, s:s}", "cluster", state->clusters[cluster].name, "throttle", *is_needed, "reason",
                     reason);
}
