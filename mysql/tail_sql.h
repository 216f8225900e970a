/* A tail (mysql/tail.h) as SQL for people. PURE. */
#ifndef REGENT_MYSQL_TAIL_SQL_H
#define REGENT_MYSQL_TAIL_SQL_H

#include "mysql/tail.h"

enum { TAIL_SQL_GROWTH = 64 }; /* Characters for each byte of the file: enough, but for rows of mostly NULL. */

/* Appends each transaction: its statements as the clients sent them, and the changed rows as comments, with values in
 * the order of the table's columns. The text is ASCII; other bytes are written as \xNN. */
void tail_sql(const uint8_t *file, size_t size, struct text *to);

#endif
