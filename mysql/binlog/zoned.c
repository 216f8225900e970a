/* Finds generated columns that depend on the time zone: zoned.h. PURE. */
#include "mysql/binlog/zoned.h"

/* The zone comes in by a TIMESTAMP column, by FROM_UNIXTIME() or by UNIX_TIMESTAMP(). */
void zoned_add_select(const char *condition, bool is_mysql, struct text *sql)
{
    text_addf(sql, "SELECT DISTINCT TABLE_SCHEMA, TABLE_NAME FROM (SELECT TABLE_SCHEMA, TABLE_NAME,"
                   " GENERATION_EXPRESSION AS formula FROM information_schema.COLUMNS WHERE GENERATION_EXPRESSION <> ''"
                   " AND %s", condition);
    if (is_mysql) {
        text_addf(sql, " UNION ALL SELECT TABLE_SCHEMA, TABLE_NAME, EXPRESSION FROM information_schema.STATISTICS WHERE"
                       " EXPRESSION IS NOT NULL AND %s", condition);
    }
    text_addf(sql, ") AS formulas LEFT JOIN (SELECT TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME FROM"
                   " information_schema.COLUMNS WHERE DATA_TYPE = 'timestamp' AND %s) AS stamps USING (TABLE_SCHEMA,"
                   " TABLE_NAME) WHERE LOCATE('from_unixtime(', formula) OR LOCATE('unix_timestamp(', formula) OR"
                   " LOCATE(CAST(CONCAT('`', LOWER(COLUMN_NAME), '`') AS BINARY), CAST(LOWER(formula) AS BINARY))",
              condition);
}
