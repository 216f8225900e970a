/* Servers in doubt: what the leader's workers and an operator do about them. */
#ifndef REGENT_TESTS_SIM_DOUBTS_H
#define REGENT_TESTS_SIM_DOUBTS_H

#include "tests/sim/world.h"

/* Begins to look at the servers of that cluster, for as long as the world lasts. */
void doubts_start(struct site *site);

#endif
