/* The answer of a probe or a verb, kept as the first reading of the next verb on that server. */
#ifndef REGENT_MANAGER_ANSWER_H
#define REGENT_MANAGER_ANSWER_H

#include "mysql/result.h"

enum { ANSWER_FRESH_MS = 50 }; /* For so long after its arrival it may be used. */

/* The sets of a result, in one block for free(). NULL when it is not complete, or memory is out. */
struct db_result *answer_copy(const struct db_result *result);

#endif
