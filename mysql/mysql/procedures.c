/* The stored procedures of the schema regent, and their installation. PURE.
 *
 * MySQL has no anonymous compound statements, so whatever needs IF, a loop or a handler is a procedure. They are local:
 * never in the binary log. The number in a name is its version: a changed procedure gets a new one, so that managers of
 * two releases work side by side, and each installs what it misses. All but probe_1 run with the privileges of their
 * caller, so EXECUTE gives an account no power. */
#include "mysql/mysql/module.h"
#include "mysql/mysql/verbs.h"
#include "mysql/probe.h"

#define AS_CALLER ") SQL SECURITY INVOKER "

static_assert(GUARD_NO_LOCK == 30001 && GUARD_STALE == 30002 && GUARD_NO_TOKEN == 30003 && GUARD_IDENTITY == 30004 &&
               GUARD_LATE == 30005 && GUARD_NOT_ENROLLED == 30006, "guard_1 signals these numbers");

static const struct procedure {
    const char *name, *text;
} procedures[] = {
    {"require_1",
     "is_true BOOL, error_number INT, message TEXT CHARSET utf8mb4" AS_CALLER
     "IF NOT is_true <=> 1 THEN SET message = LEFT(message, 120);"
     " SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = error_number, MESSAGE_TEXT = message; END IF"},
    /* S3. 'user_lock': NULL when the session needs none. */
    {"guard_1",
     "own_token BIGINT UNSIGNED, own_term BIGINT UNSIGNED, own_identity VARBINARY(63), deadline DECIMAL(20, 6),"
     " user_lock VARCHAR(64), is_taken BOOL" AS_CALLER
     "BEGIN DECLARE refusal INT DEFAULT 30006;"
     " SELECT CASE WHEN token > own_token OR (token = own_token AND term > own_term) THEN 30002"
     " WHEN is_taken AND (token < own_token OR term < own_term) THEN 30003"
     " WHEN identity <> own_identity THEN 30004"
     " WHEN UNIX_TIMESTAMP(SYSDATE(6)) >= deadline THEN 30005"
     " WHEN user_lock IS NULL THEN 0"
     " WHEN NOT (IS_USED_LOCK(user_lock) <=> CONNECTION_ID()) OR @@sql_log_bin THEN 30001"
     " ELSE 0 END INTO refusal FROM regent.fence WHERE id = 1;"
     " IF refusal <> 0 THEN SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = refusal,"
     " MESSAGE_TEXT = 'regent: refused by the guard'; END IF; END"},
    /* 1094: the session has ended meanwhile. */
    {"end_sessions_1",
     "ids LONGBLOB" AS_CALLER
     "BEGIN DECLARE id BIGINT UNSIGNED; DECLARE place INT DEFAULT 1; DECLARE CONTINUE HANDLER FOR 1094 BEGIN END;"
     " WHILE place <= LENGTH(ids) DO SET id = SUBSTRING_INDEX(SUBSTRING(ids, place, 21), ',', 1);"
     " SET place = place + LENGTH(id) + 1; KILL CONNECTION id; END WHILE; END"},
    /* For a channel whose receiver is stopped. When its relay log ends within a transaction, STOP REPLICA waits a
     * minute for the rest, and no KILL ends that. An applier that is killed before rolls it back at once; but one that
     * wakes up to both KILL and STOP waits all the same. So this returns only when it has ended, or at the deadline, at
     * which the next guard refuses.
     * - The receiver shows such a transaction also before the coordinator has read that far.
     * - The worker that has it is killed too: it may wait for a lock, or have much of it still to execute.
     * - Without performance_schema the threads have no ids, and those of several channels look alike. */
    {"end_half_2",
     "own_channel VARBINARY(192), is_alone BOOL, deadline DECIMAL(20, 6)" AS_CALLER
     "BEGIN DECLARE has_half BOOL; DECLARE threads_n INT; DECLARE ids LONGBLOB;"
     " SELECT MAX(QUEUEING_TRANSACTION <> '' OR PROCESSING_TRANSACTION <> '') INTO has_half FROM"
     " performance_schema.replication_connection_status LEFT JOIN"
     " performance_schema.replication_applier_status_by_coordinator USING (CHANNEL_NAME)"
     " WHERE CHANNEL_NAME = own_channel;"
     " WHILE has_half AND UNIX_TIMESTAMP(SYSDATE(6)) < deadline DO"
     " SELECT COUNT(*), GROUP_CONCAT(PROCESSLIST_ID) INTO threads_n, ids FROM ("
     "SELECT THREAD_ID FROM performance_schema.replication_applier_status_by_coordinator"
     " WHERE CHANNEL_NAME = own_channel AND SERVICE_STATE = 'ON' UNION ALL"
     " SELECT w.THREAD_ID FROM performance_schema.replication_applier_status_by_worker AS w JOIN"
     " performance_schema.replication_connection_status USING (CHANNEL_NAME)"
     " WHERE CHANNEL_NAME = own_channel AND w.SERVICE_STATE = 'ON' AND APPLYING_TRANSACTION = QUEUEING_TRANSACTION"
     " AND APPLYING_TRANSACTION NOT IN ('', 'ANONYMOUS')) AS appliers"
     " LEFT JOIN performance_schema.threads USING (THREAD_ID);"
     " IF threads_n > 0 AND ids IS NULL AND is_alone THEN SET ids = (SELECT GROUP_CONCAT(ID) FROM"
     " information_schema.PROCESSLIST WHERE USER = 'system user' AND COMMAND <> 'Daemon'); END IF;"
     " SET has_half = ids IS NOT NULL; CALL end_sessions_1(ids); DO SLEEP(0.005); END WHILE; END"},
    {"lift_1",
     AS_CALLER "BEGIN SET @regent_lifted = @@GLOBAL.read_only AND @@GLOBAL.super_read_only;"
     " IF @regent_lifted THEN SET GLOBAL super_read_only = 0; END IF; END"},
    /* It waits for the applier's statement. A failover does not fail for that: the plan TUNE sets it later. */
    {"restore_1",
     AS_CALLER "BEGIN DECLARE before_s INT DEFAULT @@lock_wait_timeout;"
     " DECLARE CONTINUE HANDLER FOR 1205, 1213 BEGIN END; SET SESSION lock_wait_timeout = 1;"
     " IF @regent_lifted THEN SET GLOBAL super_read_only = @@GLOBAL.read_only; END IF;"
     " SET SESSION lock_wait_timeout = before_s; SET @regent_lifted = 0; END"},
    /* Behind busy parallel workers super_read_only takes a second. An urgent caller leaves it to a later verb. */
    {"store_1",
     "own_token BIGINT UNSIGNED, own_term BIGINT UNSIGNED, own_epoch BIGINT UNSIGNED, is_urgent BOOL" AS_CALLER
     "BEGIN DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN CALL restore_1(); RESIGNAL; END; CALL lift_1();"
     " UPDATE regent.fence SET token = own_token, term = own_term, epoch = GREATEST(epoch, own_epoch) WHERE id = 1;"
     " IF is_urgent AND @@GLOBAL.gtid_owned <> '' THEN SET @regent_lifted = 0; END IF; CALL restore_1(); END"},
};

/* Before the procedures exist, an expression must do: it fails with error 1242 when the deadline has passed. A stale
 * leader does no harm here, since every leader installs the same. */
static void add_late_guard(struct script *s)
{
    text_add(&s->sql, "SET @regent = IF(");
    script_add_deadline(&s->sql, s->run);
    text_add(&s->sql, ", (SELECT 1 UNION SELECT 2), 0);\n");
}

/* Older versions have no CREATE PROCEDURE IF NOT EXISTS. */
static void begin_procedure(struct script *s, const char *name)
{
    add_late_guard(s);
    text_addf(&s->sql, "DROP PROCEDURE IF EXISTS regent.%s;\nCREATE PROCEDURE regent.%s(", name, name);
}

/* Needs the IF: a CREATE ... IF NOT EXISTS without effect is still logged, and would wait for an ack. */
static void add_make_reign(struct script *s)
{
    begin_procedure(s, "make_reign_1");
    text_addf(&s->sql, AS_CALLER "IF NOT EXISTS (SELECT 1 FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'regent'"
                       " AND TABLE_NAME = 'reign') THEN CALL lift_1(); %s%sCALL restore_1(); END IF;\n",
              script_schema, script_reign_table);
}

/* It runs as the control account: the privilege to see events also allows to change them. Its name stays while its
 * answer only gains columns, since managers of all releases call it. */
static void add_probe(struct script *s)
{
    begin_procedure(s, "probe_1");
    text_addf(&s->sql,
              ") SQL SECURITY DEFINER BEGIN DECLARE epochs TEXT DEFAULT ''; DECLARE CONTINUE HANDLER FOR 1146 BEGIN"
              " END; SELECT IFNULL(SUBSTRING_INDEX(GROUP_CONCAT(DISTINCT epoch ORDER BY epoch DESC), ',', 16), '') INTO"
              " epochs FROM regent.reign" PROBE_OWN_REIGNS ";"
              " SELECT 1 AS events_known, COUNT(IF(STATUS = 'ENABLED', 1, NULL)) AS"
              " events_on, COUNT(IF(STATUS IN ('ENABLED', 'DISABLED'), NULL, 1)) AS events_parked, COUNT(IF(STATUS ="
              " 'DISABLED', 1, NULL)) AS events_off, IFNULL(GROUP_CONCAT(IF(STATUS = 'DISABLED', " MY_EVENT_KEY
              ", NULL)), '') AS events_off_set, CONCAT_WS(',', GROUP_CONCAT(IF(STATUS = 'ENABLED', " MY_EVENT_KEY
              ", NULL)), GROUP_CONCAT(IF(STATUS IN ('ENABLED', 'DISABLED'), NULL, " MY_EVENT_KEY
              "))) AS events_keys, @@GLOBAL.event_scheduler AS event_scheduler FROM"
              " information_schema.EVENTS; SELECT epochs AS reign_epochs, %d AS procedures_version, %zu - COUNT(*) AS"
              " procedures_missing FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = 'regent' AND ROUTINE_NAME IN"
              " ('make_reign_1'", MY_PROCEDURES_VERSION, ARRAY_LEN(procedures) + 1);
    for (size_t i = 0; i < ARRAY_LEN(procedures); i++) text_addf(&s->sql, ", '%s'", procedures[i].name);
    text_add(&s->sql, "); SELECT CHANNEL_NAME AS worker_channel, LAST_ERROR_NUMBER AS worker_errno, LAST_ERROR_MESSAGE"
                      " AS worker_error FROM performance_schema.replication_applier_status_by_worker WHERE"
                      " LAST_ERROR_NUMBER <> 0 LIMIT 16; END;\n");
}

enum verb_next my_install(struct script *s)
{
    text_add(&s->sql, script_session_settings);
    add_late_guard(s);
    text_add(&s->sql, "SET @regent_lifted = @@GLOBAL.read_only AND @@GLOBAL.super_read_only;\n"
                      "SET GLOBAL super_read_only = 0;\n");
    text_addf(&s->sql, "%s%s%s", script_schema, script_fence_table, script_former_table);
    for (size_t i = 0; i < ARRAY_LEN(procedures); i++) {
        begin_procedure(s, procedures[i].name);
        text_addf(&s->sql, "%s;\n", procedures[i].text);
    }
    add_make_reign(s);
    add_probe(s);
    text_add(&s->sql, MY_RESTORE);
    return script_send(s);
}
