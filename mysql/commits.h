/* Commits that hang on the server itself: a question that is appended to the probe. PURE.
 *
 * When the disk of its binary log is full, MariaDB neither fails nor ends a commit: the commit waits until space is
 * freed, and the server answers everything else. Only its process list shows the wait. The question uses SHOW, since
 * MariaDB crashes when a session is killed that reads information_schema.PROCESSLIST, whose temporary table is on the
 * full disk. The list may be long, so it is read only when sessions run and the binary log does not grow
 * (manager/observe.c). Needs PROCESS: an account without it sees only its own sessions. */
#ifndef REGENT_MYSQL_COMMITS_H
#define REGENT_MYSQL_COMMITS_H

#include "model/view.h"
#include "mysql/result.h"

#define COMMITS_MYSQL_NO_SPACE "Waiting for disk space" /* VIEW_WAITS_FOR_SPACE in the words of MySQL. */

/* Returns false when the answer has no such part. Leaves hung_ms at -1: only several probes show it. */
bool commits_read(const struct db_result *result, struct view_commits *commits);

#endif
