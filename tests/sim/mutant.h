/* Chooses the mutant of lib/base/mutant.h that is broken in this process. */
#ifndef REGENT_TESTS_SIM_MUTANT_H
#define REGENT_TESTS_SIM_MUTANT_H

#include <stdio.h>

/* False in a build without mutants. */
bool mutant_exists(const char *name);
/* Breaks that rule from now on. */
void mutant_choose(const char *name);
/* One line a mutant: its name, the property that must catch it, what is broken. */
void mutant_list(FILE *out);

#endif
