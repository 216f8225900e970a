/* How long a seeded test runs. `make test-full` goes on with the same sequence where `make check` ends. */
#ifndef REGENT_TESTS_ROUNDS_H
#define REGENT_TESTS_ROUNDS_H

#include <stdlib.h>

static inline unsigned rounds(unsigned quick_n, unsigned full_n)
{
    return getenv("REGENT_TEST_FULL") != NULL ? full_n : quick_n;
}

#endif
