/* Generated columns whose values depend on the time zone of the session that writes their rows. PURE.
 *
 * A row that is written again in another zone, by a dump or a repair, gets other values in them and in their
 * indexes. */
#ifndef REGENT_MYSQL_BINLOG_ZONED_H
#define REGENT_MYSQL_BINLOG_ZONED_H

#include "lib/base/text.h"

/* Appends a SELECT of TABLE_SCHEMA and TABLE_NAME of the tables that have such a column, or such a functional index,
 * and meet 'condition', which names only these two columns. */
void zoned_add_select(const char *condition, bool is_mysql, struct text *sql);

#endif
