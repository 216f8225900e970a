/* What the crash recovery of a replaced MariaDB master has cut from its binary log. S9. */
#ifndef REGENT_AGENT_CUT_H
#define REGENT_AGENT_CUT_H

#include "agent/task.h"

/* 'dir' has copies of the last files from before the start. True when the server has less of them now. */
bool cut_is_found(const struct site *site, const char *dir);
/* Stores the events that were cut in the server's table regent.cut, from which a comparison learns the rows that they
 * have touched. 'dir' is NULL when nothing was cut. */
int cut_record(const struct task *task, const char *dir, struct err *e) MUST_CHECK;

#endif
