/* The search for the session whose lock holds up a MySQL server (mysql/verbs/locks.c). PURE.
 *
 * performance_schema names the holders. Where it is off, the holder is found by elimination: first a statement that
 * locks or dumps, then the sessions that have been idle for a second, the youngest first. */
#include "mysql/mysql/verbs.h"

/* Holders of a lock of the whole server, of LOCK TABLES ... WRITE, which holds up read_only, of an object for which a
 * session waits, and of a row. */
static const char holders[] =
    "SELECT PROCESSLIST_ID FROM performance_schema.threads WHERE THREAD_ID IN (SELECT OWNER_THREAD_ID FROM"
    " performance_schema.metadata_locks WHERE OBJECT_TYPE IN ('GLOBAL', 'BACKUP LOCK') AND LOCK_TYPE = 'SHARED' OR"
    " LOCK_TYPE = 'SHARED_NO_READ_WRITE' AND LOCK_STATUS = 'GRANTED' OR"
    " LOCK_STATUS = 'GRANTED' AND (OBJECT_SCHEMA, OBJECT_NAME) IN (SELECT OBJECT_SCHEMA, OBJECT_NAME FROM"
    " performance_schema.metadata_locks WHERE LOCK_STATUS = 'PENDING' UNION SELECT 'regent', 'fence') UNION SELECT"
    " BLOCKING_THREAD_ID FROM performance_schema.data_lock_waits)";

/* After FLUSH TABLES an applier waits for the statements that still have its table open. No lock shows as pending. */
static const char table_users[] =
    "SELECT PROCESSLIST_ID FROM performance_schema.threads JOIN performance_schema.metadata_locks ON OWNER_THREAD_ID ="
    " THREAD_ID WHERE PROCESSLIST_COMMAND <> 'Sleep' AND OBJECT_TYPE = 'TABLE' AND (OBJECT_SCHEMA, OBJECT_NAME) IN"
    " (SELECT OBJECT_SCHEMA, OBJECT_NAME FROM performance_schema.metadata_locks JOIN performance_schema.threads ON"
    " OWNER_THREAD_ID = THREAD_ID WHERE PROCESSLIST_STATE = 'Waiting for table flush' AND NAME RLIKE"
    " '/(slave|replica)_(sql|worker)$')";

/* The time of an applier counts whole seconds, from the start of its transaction on the master. */
static const char applier_wait[] =
    "SELECT GREATEST(MAX(TIME) - 1, 0) * 1000 AS waited_ms FROM information_schema.PROCESSLIST WHERE (USER ="
    " 'system user' OR ID IN " MY_APPLIERS ") AND (STATE LIKE 'Waiting for%lock' OR STATE = 'Waiting for table flush'"
    " OR ID IN (SELECT trx_mysql_thread_id FROM information_schema.INNODB_TRX WHERE trx_state = 'LOCK WAIT'))";

void my_search_holder(struct text *sql, bool is_own)
{
    text_addf(sql, "SELECT ID AS holder_id, USER AS holder_user, HOST AS holder_host, COMMAND AS holder_command, TIME"
                   " AS holder_s, LEFT(IFNULL(INFO, ''), 60) AS holder_info, waited_ms FROM"
                   " information_schema.PROCESSLIST JOIN (%s) AS w WHERE waited_ms IS NOT NULL AND " MY_CLIENTS
                   " AND ID NOT IN " MY_APPLIERS
                   " AND USER <> SUBSTRING_INDEX(USER(), '@', 1) AND (IFNULL(STATE, '') NOT LIKE 'Waiting for%%' OR"
                   " INFO LIKE 'FLUSH%%') AND IF(@@performance_schema, ID IN (%s UNION %s), TIME >= 1)"
                   " ORDER BY COMMAND = 'Killed' DESC, IFNULL(INFO, '') RLIKE '^(FLUSH|LOCK|SELECT /[*]!40001)' DESC,"
                   " TIME >= 2 DESC, TIME, ID DESC LIMIT 1;\n",
              is_own ? "SELECT 2000 AS waited_ms" : applier_wait, holders, table_users);
}
