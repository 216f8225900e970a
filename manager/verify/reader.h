/* Answers a worker's queries on a local session, in a child process of an agent (frames.h). The queries are not
 * trusted: only definitions, keys and checksums of the users' tables are given out, and nothing is written. */
#ifndef REGENT_MANAGER_VERIFY_READER_H
#define REGENT_MANAGER_VERIFY_READER_H

#include "lib/base/text.h"
#include "mysql/conn/local.h"

/* Once in a process, which ends its session by ending. */
void reader_open(const struct db_endpoint *login, bool is_mariadb);
/* Blocks. False: the bytes are no query. */
bool reader_answer(const char *body, size_t size, struct text *answer);

#endif
