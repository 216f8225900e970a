/* Long texts in a manager: sweep.h. */
#include "manager/sweep.h"

#include "fsm/positions.h"
#include "fsm/version.h"
#include "lib/longtext.h"

static void mark(void *arg, const char *field)
{
    (void)arg;
    longtext_mark(field);
}

void sweep_run(const struct fsm_state *state, const struct observe *observe, const struct execute *execute)
{
    longtext_allow(state->version >= FSM_VERSION_LONG_TEXTS);
    if (!longtext_is_due()) return;
    for (size_t i = 0; i < fsm_places_end(state); i++) fsm_cluster_positions(&state->clusters[i], mark, NULL);
    for (size_t i = 0; i < fsm_plans_end(state); i++) fsm_plan_positions(&state->plans[i], mark, NULL);
    for (size_t i = 0; i < state->salvages_n; i++) {
        fsm_tail_positions(&state->salvages[i].tail, mark, NULL);
        for (size_t p = 0; p < state->salvages[i].pieces_n; p++) longtext_mark(state->salvages[i].pieces[p]);
    }
    observe_positions(observe, mark, NULL);
    execute_positions(execute, mark, NULL);
    longtext_sweep();
}
