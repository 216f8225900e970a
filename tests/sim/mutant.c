/* Chooses a mutant. See mutant.h. */
#include "tests/sim/mutant.h"

#include "lib/base/mutant.h"
#include "lib/base/text.h"

static const struct {
    const char *name, *property, *text;
} mutants[MUTANTS_N] = {
    {"none", "-", "nothing is broken"},
#define X(name, property, text) {#name, property, text},
    MUTANTS(X)
#undef X
};

/* 0: there is none. */
static unsigned find(const char *name)
{
#ifdef REGENT_MUTANTS
    for (unsigned i = 1; i < MUTANTS_N; i++)
        if (text_equal(mutants[i].name, name)) return i;
#endif
    (void)name;
    return 0;
}

bool mutant_exists(const char *name)
{
    return find(name) != 0;
}

void mutant_choose(const char *name)
{
    MUST(mutant_exists(name));
#ifdef REGENT_MUTANTS
    regent_mutant = find(name);
#endif
}

void mutant_list(FILE *out)
{
    for (unsigned i = 1; i < MUTANTS_N; i++)
        fprintf(out, "%s\t%s\t%s\n", mutants[i].name, mutants[i].property, mutants[i].text);
}
