/* Runs many seeds, in processes of their own, and reports the results. */
#ifndef REGENT_TESTS_SIM_RUN_H
#define REGENT_TESTS_SIM_RUN_H

#include "tests/sim/marks.h"
#include "tests/sim/world.h"

enum {
    RUN_OK = 0,
    RUN_SAFETY = WORLD_SAFETY,
    RUN_USAGE = SCENARIO_REFUSED,
    RUN_LIVENESS = WORLD_LIVENESS,
    RUN_CRASH = WORLD_CRASH,
    RUN_MISSED = 5, /* No seed did what the scenario expects. */
    RUN_JOBS_MAX = 64,
};

struct run_options {
    uint64_t from, seeds;
    unsigned jobs;
    double hours; /* Seeds until the time is up; 0: 'seeds' of them. */
    bool is_traced, is_minimised, is_quiet;
    bool lists_marks; /* How many seeds reached each mark. */
    bool is_first;    /* No seed begins after one has failed. */
    bool is_silent;   /* A run that crashes, or refuses its scenario, says nothing. */
    const char *mutant; /* NULL: none. */
    struct scenario *scenario; /* What is given of each seed's world; it may have no lines. */
    struct world_options world;
};

/* What became of a seed. */
struct told {
    uint64_t seed;
    int code; /* RUN_OK, or how it failed. */
    struct world_stats stats;
    int64_t cpu_us; /* That its process took, user and system. */
    char broken[256]; /* "RULE: what" */
    uint16_t marks_s[MARKS_MAX]; /* marks_read() */
};

/* Runs one seed in a process of its own. */
void run_one(const struct run_options *options, uint64_t seed, struct told *told);
/* Its rule: "S2". */
struct value run_rule(const struct told *told);
/* After its line "FAILED": a seed that has failed is minimised, or runs again with its trace, as the options say. */
void run_show(const struct run_options *options, const struct told *failed);
void run_print_outage(const struct world_stats *stats);

/* Runs them and prints: a line a failing seed, its trace, the sums. Returns the exit code: the worst that came. */
int run_seeds(const struct run_options *options);

#endif
