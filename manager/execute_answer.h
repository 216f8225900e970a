/* The last answer of a verb, kept for the next verb on that server. */
#ifndef REGENT_MANAGER_EXECUTE_ANSWER_H
#define REGENT_MANAGER_EXECUTE_ANSWER_H

#include "mysql/result.h"

/* The sets of a result, in one block for free(). NULL when it is not complete, or memory is out. */
struct db_result *execute_copy_answer(const struct db_result *result);

#endif
