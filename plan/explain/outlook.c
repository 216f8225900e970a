/* What the planner will do about a quarantined server: plan/outlook.h. PURE. */
#include "plan/outlook.h"

#include "plan/due/neutralise.h"
#include "plan/due/returning.h"
#include "plan/rules/overrun.h"

bool outlook_of_return(const struct fsm_state *state, const struct fsm_cluster *cluster, const struct view *view,
                       uint8_t server, struct outlook_return *out)
{
    const struct plan_input in = {.state = state, .cluster = fsm_cluster_index(state, cluster), .view = view};
    const struct work w = {.in = &in, .cluster = cluster};
    struct text obstacle = TEXT_ON(out->obstacle);
    struct returning r;
    if (view == NULL || !returning_is_back(&w, server)) return false;
    returning_judge(&w, server, &r);
    out->needs = r.needs == RETURNING_SETTING && r.awaits_check ? RETURNING_NOTHING : r.needs;
    out->has_failed = r.failed != NULL;
    out->salvage = r.saved != NULL ? r.saved->id : 0;
    if (r.needs != RETURNING_NOTHING) text_addf(&obstacle, "%s%s", r.obstacle, PHRASE_SHOWN(r.detail));
    text_mark_cut(&obstacle);
    return true;
}

uint8_t outlook_rejoins_after(const struct fsm_state *state, const struct fsm_cluster *cluster, const struct view *view,
                              uint8_t server)
{
    const struct plan_input in = {.state = state, .cluster = fsm_cluster_index(state, cluster), .view = view};
    const struct work w = {.in = &in, .cluster = cluster};
    return view != NULL ? overrun_find_awaited(&w, server) : FSM_SERVER_NONE;
}

bool outlook_reads_errant(const struct fsm_state *state, const struct fsm_cluster *cluster, const struct view *view,
                          uint8_t server, const struct fsm_plan **failed)
{
    const struct plan_input in = {.state = state, .cluster = fsm_cluster_index(state, cluster), .view = view};
    const struct work w = {.in = &in, .cluster = cluster};
    *failed = neutralise_last_failure(&w, server);
    return neutralise_is_pending(&w, server);
}
