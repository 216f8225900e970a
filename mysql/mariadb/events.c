/* The probe's part about scheduled events: events.h. PURE. */
#include "mysql/mariadb/events.h"

/* A hash of 32 bits stands for an event's name: so the set stays short and contains no text of users. */
#define NAME_KEY "HEX(CRC32(CONCAT(db, '.', name)))"

/* 1142, 1143: the account may not read the table. 1146: the table is missing (the server never had events). */
const char events_probe[] =
    "BEGIN NOT ATOMIC DECLARE k, r, p, n INT DEFAULT 0; DECLARE o, a TEXT DEFAULT '';"
    " DECLARE CONTINUE HANDLER FOR 1142, 1143, 1146 BEGIN END;"
    " SELECT 1, COUNT(IF(status = 'ENABLED', 1, NULL)), COUNT(IF(status = 'SLAVESIDE_DISABLED', 1, NULL)),"
    " COUNT(IF(status = 'DISABLED', 1, NULL)),"
    " IFNULL(GROUP_CONCAT(IF(status = 'DISABLED', " NAME_KEY ", NULL)), ''),"
    " CONCAT_WS(',', GROUP_CONCAT(IF(status = 'ENABLED', " NAME_KEY ", NULL)),"
    " GROUP_CONCAT(IF(status = 'SLAVESIDE_DISABLED', " NAME_KEY ", NULL))) INTO k, r, p, n, o, a FROM mysql.event;"
    " SELECT k AS events_known, r AS events_on, p AS events_parked, n AS events_off, o AS events_off_set,"
    " a AS events_keys, @@GLOBAL.event_scheduler AS event_scheduler; END;\n";

void events_add_is_in(struct text *sql, const char *keys)
{
    text_add(sql, "FIND_IN_SET(" NAME_KEY ", ");
    text_add_sql(sql, keys);
    text_add(sql, ") > 0");
}
