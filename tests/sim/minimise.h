/* Makes a scenario small: fewer clusters, faults and nodes, and less time between the faults. */
#ifndef REGENT_TESTS_SIM_MINIMISE_H
#define REGENT_TESTS_SIM_MINIMISE_H

#include "tests/sim/run.h"

/* 'found' is what a seed did with these options: it broke a rule, or else it reached 'mark' (may be NULL or empty).
 * Prints a scenario that does the same, and needs each of its faults for that; then an empty line. */
void minimise(const struct run_options *options, const struct told *found, const char *mark);

#endif
