/* The values of MariaDB's COMPRESSED columns, as row events have them. */
#ifndef REGENT_MYSQL_BINLOG_ROW_COMPRESSED_H
#define REGENT_MYSQL_BINLOG_ROW_COMPRESSED_H

#include "mysql/binlog/row_image.h"

/* A few bytes can stand for gigabytes. A value is read up to this many times its stored size. */
enum { ROW_COMPRESSED_GROWTH = 256 };

/* Calls 'each' for the pieces of the value, in order. False: it is damaged, or has more than was read. */
bool row_compressed_read(const struct row_value *v, void (*each)(void *arg, const uint8_t *bytes, size_t size),
                         void *arg);

#endif
