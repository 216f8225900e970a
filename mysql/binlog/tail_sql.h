/* A tail (mysql/binlog/tail.h) as SQL for people. PURE. */
#ifndef REGENT_MYSQL_BINLOG_TAIL_SQL_H
#define REGENT_MYSQL_BINLOG_TAIL_SQL_H

#include "mysql/binlog/row_image.h"

enum { TAIL_SQL_GROWTH = 64 }; /* Characters for each byte of the file: enough, but for rows of mostly NULL. */

/* Appends each transaction: its statements as the clients sent them, and the changed rows as comments, with values in
 * the order of the table's columns. The text is UTF-8, and has no control character but newline and tab. A value or
 * statement with other bytes is written in hexadecimal. */
void tail_sql(const uint8_t *file, size_t size, struct text *to);

/* Appends one value that is neither NULL nor JSON, in ASCII. */
void tail_sql_value(struct text *to, const struct row_value *v);
/* A value of TYPE_STRING as a UUID, or as an INET4 or INET6, without quotes. Nothing if its column has another size. */
void tail_sql_uuid(struct text *to, const struct row_value *v);
void tail_sql_address(struct text *to, const struct row_value *v);

#endif
