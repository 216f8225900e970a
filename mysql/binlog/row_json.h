/* MySQL's binary JSON, as a row image has it. PURE. Private to mysql/. */
#ifndef REGENT_MYSQL_BINLOG_ROW_JSON_H
#define REGENT_MYSQL_BINLOG_ROW_JSON_H

#include "mysql/binlog/row_image.h"

typedef void row_scalar_fn(struct text *to, const struct row_value *value);

/* Appends the document as an expression of JSON_OBJECT() and JSON_ARRAY(). 'add_scalar' writes what a column could
 * hold, too; text is a TYPE_VARCHAR. False: the document is damaged, and the expression ends there. */
bool row_json_write(struct text *to, const struct row_value *document, row_scalar_fn *add_scalar);

#endif
