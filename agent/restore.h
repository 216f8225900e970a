/* Can the server catch up from the order's backup? The master is asked: mysql/conn/history.h. */
#ifndef REGENT_AGENT_RESTORE_H
#define REGENT_AGENT_RESTORE_H

#include "agent/manifest.h"
#include "agent/task.h"

/* False when restore_check() has nothing to go by: an older agent took the backup, or an older leader gave the
 * order. */
bool restore_can_check(const struct task *task, const struct manifest *m);

/* Before the copy. Refuses a backup that cannot catch up; fails when the master gives no answer. */
int restore_check(const struct task *task, const struct manifest *m, struct err *e) MUST_CHECK;
/* After the copy, which may have taken hours. Without an answer the first one stands. */
int restore_check_again(const struct task *task, const struct manifest *m, struct err *e) MUST_CHECK;
/* Likewise while MySQL first runs on the copy: only then are the GTIDs of the data known exactly. */
int restore_check_started(const struct task *task, struct err *e) MUST_CHECK;

#endif
