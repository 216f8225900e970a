/* Compares the running server with its declared options, and sets those that it can. Blocking.
 *
 * It sets them once for each order and each start of mysqld. So a later SET GLOBAL by hand stays, and is reported. */
#ifndef REGENT_AGENT_OPTIONS_COMPARE_H
#define REGENT_AGENT_OPTIONS_COMPARE_H

#include "agent/mysqld.h"
#include "lib/json.h"

/* 'kept' is that of kept.h. False: the server cannot be read. */
bool compare_kept(const struct site *site, struct mysqld mysqld, json_t *kept, struct host_options *found);
/* What a change to the list 'wanted' would do, or why it would fail. Changes nothing. */
int compare_wanted(const struct site *site, const char *wanted, struct host_answer *answer, struct err *e) MUST_CHECK;

#endif
