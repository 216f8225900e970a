/* Counters and histograms: tally.h. */
#include "manager/alarms/tally.h"

#include <string.h>

#include "fsm/kind.h"
#include "lib/base/text.h"

const int64_t tally_bounds_us[TALLY_BUCKETS_N] = {1000,   2500,   5000,    10000,   25000,   50000,    100000,
                                                  250000, 500000, 1000000, 2500000, 5000000, 15000000, 60000000};
const enum fsm_plan_kind tally_kinds[TALLY_MOVES_N] = {PLAN_FAILOVER, PLAN_SWITCHOVER, PLAN_ADOPT};

void tally_observe(struct tally_histogram *h, int64_t us)
{
    if (us < 0) return; /* Two leaders with different clocks. */
    for (unsigned i = 0; i < TALLY_BUCKETS_N; i++) h->at_most_n[i] += us <= tally_bounds_us[i];
    h->all_n++;
    h->sum_us += us;
}

void tally_stall(struct tally *t, struct mono now, int64_t us)
{
    int64_t minute = now.us / 60000000;
    if (minute != t->stall_minute) {
        t->stalls_us[1] = t->stalls_us[0];
        t->stalls_us[0] = 0;
        t->stall_minute = minute;
    }
    if (us > t->stalls_us[0]) t->stalls_us[0] = us;
}

static void count_steps(struct tally_histogram *steps, const struct fsm_plan *plan)
{
    const struct fsm_kind *kind = fsm_kind_of(plan);
    struct wall end = plan->ended;
    for (unsigned i = kind->steps_n; i-- > 0;) {
        enum fsm_step step = kind->steps[i].step;
        if (plan->step_at[step].us == 0 || step == STEP_UNDO) continue;
        tally_observe(&steps[step], end.us - plan->step_at[step].us);
        end = plan->step_at[step];
    }
    if (plan->step_at[STEP_REPOINT].us != 0)
        tally_observe(&steps[fsm_step_none], plan->step_at[STEP_REPOINT].us - plan->started.us);
}

static void count(struct tally *t, const struct fsm_plan *plan)
{
    for (enum tally_move move = 0; move < TALLY_MOVES_N; move++) {
        if (tally_kinds[move] != plan->kind) continue;
        t->clusters[plan->cluster].moves_n[move][plan->state]++;
        if (plan->state == PLAN_STATE_FINISHED) count_steps(t->steps[move], plan);
        if (plan->fence != fsm_fence_none || plan->step == STEP_REVOKE) t->fences_n[plan->fence]++;
    }
}

void tally_plans(struct tally *t, const struct fsm_state *state)
{
    if (t->index == state->index) return;
    t->index = state->index;
    for (unsigned i = 0; i < FSM_CLUSTERS_MAX; i++) {
        if (text_equal(t->clusters[i].name, state->clusters[i].name)) continue;
        memset(&t->clusters[i], 0, sizeof t->clusters[i]);
        (void)TEXT_COPY(t->clusters[i].name, state->clusters[i].name);
    }
    for (unsigned i = 0; i < fsm_plans_end(state); i++) {
        const struct fsm_plan *plan = &state->plans[i];
        if (plan->token == t->counted[i] || plan->token == 0 || plan->state == PLAN_STATE_RUNNING) continue;
        t->counted[i] = plan->token;
        /* A restart replays old plans, and an alert must not take them for new ones. */
        if (plan->ended.us >= t->started.us) count(t, plan);
    }
}
