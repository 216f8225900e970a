/* A time limit for work that may block for ever, as each call does on a mount that hangs. */
#ifndef REGENT_AGENT_BOUNDED_H
#define REGENT_AGENT_BOUNDED_H

#include <stdint.h>

#include "lib/base/err.h"

/* Returns 0, or negative errno with a text in 'e'. */
typedef int bounded_work(const void *arg, struct err *e);

/* Runs 'work' in a copy of this process, so only its result comes back. -ETIMEDOUT: it was killed after 'limit_ms'. */
int bounded_run(bounded_work *work, const void *arg, int64_t limit_ms, struct err *e) MUST_CHECK;

#endif
