/* Plays a scenario that expects something: a mark that it must reach, a rule that a mutant must break, or both.
 *
 * A scenario fixes the world and the faults. Its seed still decides how long each packet and each fsync takes, and any
 * change of the product moves those times. So it is played with one seed after the other, until one does what is
 * expected. None of them may break a rule without the mutant. */
#ifndef REGENT_TESTS_SIM_PLAY_H
#define REGENT_TESTS_SIM_PLAY_H

#include "tests/sim/run.h"

enum { PLAY_SEEDS = 100 };

/* 'expect' is that line of the options' scenario. Prints what came of it, and returns the exit code. */
int play(const struct run_options *options, const struct line *expect);

#endif
