/* The marks of the production code (lib/base/mark.h) that this process has reached. */
#ifndef REGENT_TESTS_SIM_MARKS_H
#define REGENT_TESTS_SIM_MARKS_H

#include <stdint.h>

enum { MARKS_MAX = 1024, MARKS_SOONEST_N = 4 };

/* Of one mark, in many seeds. */
struct mark_sum {
    uint64_t seeds_n;
    struct { uint64_t seed; unsigned at_s; } soonest[MARKS_SOONEST_N]; /* Those are the cheapest ones to minimise. */
};

/* How many there are in this program (0 in a build without MUTANTS=1); their numbers are the same in every process of
 * it. Ends the process when two have one name, or there are more than MARKS_MAX. */
unsigned marks_n(void);
/* The number of that mark; marks_n(): there is none. */
unsigned marks_find(const char *name);
bool marks_is_reached(const char *name);
/* Marks that were reached since the last call are noted with this second of the run. */
void marks_note(unsigned at_s);
/* For each mark the second in which it was reached, from 1; 0: it was not. */
void marks_read(uint16_t at_s[MARKS_MAX]);
/* Adds what marks_read() gave in a run of 'seed'. */
void marks_add(struct mark_sum sums[MARKS_MAX], uint64_t seed, const uint16_t at_s[MARKS_MAX]);
/* Prints a line "mark NAME SEEDS SEED@SECOND ..." for each, by name, then "marks: N of N reached". */
void marks_print(const struct mark_sum sums[MARKS_MAX]);

#endif
