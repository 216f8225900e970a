/* What this process has counted since its start, for the metrics. */
#ifndef REGENT_MANAGER_ALARMS_TALLY_H
#define REGENT_MANAGER_ALARMS_TALLY_H

#include "fsm/state.h"

enum { TALLY_BUCKETS_N = 14 };
enum tally_move { TALLY_FAILOVER, TALLY_SWITCHOVER, TALLY_ADOPT, TALLY_MOVES_N };

extern const int64_t tally_bounds_us[TALLY_BUCKETS_N];
extern const enum fsm_plan_kind tally_kinds[TALLY_MOVES_N];

struct tally_histogram {
    uint64_t at_most_n[TALLY_BUCKETS_N], all_n;
    int64_t sum_us;
};

struct tally_cluster {
    char name[FSM_NAME_SIZE];
    uint64_t moves_n[TALLY_MOVES_N][fsm_plan_state_count];
};

/* All zero, but for 'started'. */
struct tally {
    struct wall started;
    uint64_t index;                  /* Of the state that was counted last. */
    uint64_t counted[FSM_ALL_PLANS_MAX]; /* Tokens. */
    struct tally_cluster clusters[FSM_CLUSTERS_MAX];
    struct tally_histogram steps[TALLY_MOVES_N][fsm_step_count]; /* At fsm_step_none: until the new master is open. */
    uint64_t fences_n[fsm_fence_count];                          /* At fsm_fence_none: the step revoke has failed. */
    struct tally_histogram commits;
    int64_t stall_minute, stalls_us[2]; /* The longest of this minute, and of the one before. */
};

/* Counts the plans that have ended since the last call. */
void tally_plans(struct tally *tally, const struct fsm_state *state);
/* Counts one duration. */
void tally_observe(struct tally_histogram *histogram, int64_t us);
/* The loop has not been free for so long. */
void tally_stall(struct tally *tally, struct mono now, int64_t us);

#endif
