/* The search for the session whose lock holds up a MariaDB server (mysql/verbs/locks.c). PURE.
 *
 * InnoDB reports the holder of a row lock. Without performance_schema and plugins, no server reports the holder of a
 * metadata lock. It is found by elimination: one session after the other is ended, until the waiting statement
 * continues. The order (measured, 10.11):
 * 1. A statement that locks or dumps.
 * 2. The sessions whose last statement is older than the waiting one, the youngest first. A job that took its lock and
 *    has been idle since, or copies files, is the youngest of them: the sessions of a connection pool have run newer
 *    statements. A statement as old as the waiting one counts, too: the waiting one may have begun before the lock, and
 *    wait at its commit. */
#include "mysql/mariadb/verbs.h"

static const char waits_for_lock[] = "(STATE LIKE 'Waiting for%lock' OR STATE = 'Waiting for table flush')";

static const char lock_waits[] = "SELECT trx.trx_mysql_thread_id FROM information_schema.INNODB_LOCK_WAITS AS l JOIN"
                                 " information_schema.INNODB_TRX AS trx ON trx.trx_id = l.";

/* Appends the search for the session that most likely holds the lock; it finds no row when nothing waits. 'is_own': not
 * the applier has waited, but a statement of this session. */
void maria_search_holder(struct text *sql, bool is_own)
{
    text_add(sql, "SELECT h.ID AS holder_id, h.USER AS holder_user, h.HOST AS holder_host, h.COMMAND AS holder_command,"
                  " h.TIME AS holder_s, LEFT(IFNULL(h.INFO, ''), 60) AS holder_info, ");
    text_addf(sql, "%s AS waited_ms FROM information_schema.PROCESSLIST AS h JOIN (SELECT ",
              is_own ? "2000" : "FLOOR(w.waited_ms)");
    text_addf(sql, "MIN(IF(%s, QUERY_ID, NULL)) AS id, MAX(TIME_MS) AS waited_ms FROM information_schema.PROCESSLIST"
                   " WHERE COMMAND IN ('Slave_SQL', 'Slave_worker') AND (%s OR ID IN (%srequesting_trx_id))) AS w",
              waits_for_lock, waits_for_lock, lock_waits);
    text_addf(sql, " WHERE h.USER NOT IN ('system user', 'event_scheduler', SUBSTRING_INDEX(USER(), '@', 1)) AND"
                   " h.COMMAND NOT IN ('Binlog Dump', 'Daemon', 'Connect') AND (IFNULL(h.STATE, '') NOT LIKE"
                   " 'Waiting for%%' AND IFNULL(h.STATE, '') <> 'Commit' OR h.INFO LIKE 'FLUSH%%') AND (h.COMMAND <>"
                   " 'Sleep' OR h.TIME_MS >= 1000) AND (%s OR h.ID IN (%sblocking_trx_id))",
              is_own ? "1" : "w.id IS NOT NULL", lock_waits);
    text_addf(sql, " ORDER BY h.COMMAND = 'Killed' DESC, h.ID IN (%sblocking_trx_id) DESC, IFNULL(h.INFO, '') RLIKE"
                   " '^(FLUSH|BACKUP|LOCK|SELECT /[*]!40001 SQL_NO_CACHE)' DESC,"
                   " IFNULL(h.QUERY_ID < w.id OR h.TIME_MS > w.waited_ms - 100, h.TIME_MS >= 500) DESC,"
                   " h.QUERY_ID DESC LIMIT 1;\n",
              lock_waits);
}
