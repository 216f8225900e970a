/* Finds and ends the session whose lock holds up a server. PURE.
 *
 * Backup jobs and reports lock replicas: FLUSH TABLES WITH READ LOCK, BACKUP STAGE, LOCK TABLES, a transaction left
 * open. The applier then waits, and so does each write of Regent, the first of which stores the token of a plan. On the
 * candidate, and on a master that is being closed, the session that holds the lock is ended when it has held up the
 * server for LOCK_MS (verb.ends_locks). On all other servers the verb names the session and waits.
 *
 * InnoDB reports the holder of a row lock. Without performance_schema and plugins, no server reports the holder of a
 * metadata lock. It is found by elimination: one session after the other is ended, until the waiting statement
 * continues. The order (measured, 10.11):
 * 1. A statement that locks or dumps.
 * 2. The sessions whose last statement is older than the waiting one, the youngest first. A job that took its lock and
 *    has been idle since, or copies files, is the youngest of them: the sessions of a connection pool have run newer
 *    statements. A statement as old as the waiting one counts, too: the waiting one may have begun before the lock, and
 *    wait at its commit.
 * Failure modes: an ended session takes its time: it is checked again before another one is ended; no session is left:
 * the verb fails and reports it. A session that waits itself is never ended, above all not one that waits for an ack
 * (sim/FACTS.md SS-6). */
#include "mysql/mariadb/verb_script.h"

enum { LOCK_MS = 2000 }; /* As the lock_wait_timeout of each session (flavour.c). */

static const char waits_for_lock[] = "(STATE LIKE 'Waiting for%lock' OR STATE = 'Waiting for table flush')";

static const char lock_waits[] = "SELECT trx.trx_mysql_thread_id FROM information_schema.INNODB_LOCK_WAITS AS l JOIN"
                                 " information_schema.INNODB_TRX AS trx ON trx.trx_id = l.";

/* Appends the search for the session that most likely holds the lock; it finds no row when nothing waits. 'is_own': not
 * the applier has waited, but a statement of this session. */
static void add_search(struct text *sql, bool is_own)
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

enum verb_next script_find_holder(struct script *s, bool is_own)
{
    script_block(s);
    add_search(&s->sql, is_own);
    return script_send(s);
}

static const char *cell(const struct script *s, const char *column)
{
    const char *text = script_cell(s->result, 0, column);

    return text != NULL ? text : "";
}

bool script_has_holder(const struct script *s)
{
    return cell(s, "holder_id")[0] != '\0';
}

static void describe(const struct script *s, struct text *text)
{
    const char *info = cell(s, "holder_info");

    text_addf(text, "session %s of %s@%s (", cell(s, "holder_id"), cell(s, "holder_user"), cell(s, "holder_host"));
    if (info[0] != '\0') text_addf(text, "for %s s at: %s)", cell(s, "holder_s"), info);
    else text_addf(text, "idle for %s s)", cell(s, "holder_s"));
}

void script_name_holder(struct script *s, const char *what)
{
    text_addf(&s->error, "a lock holds up %s, most likely of ", what);
    describe(s, &s->error);
    text_addf(&s->error, ": end that job, or KILL %s there", cell(s, "holder_id"));
}

bool script_is_holder_ending(const struct script *s)
{
    return text_equal(cell(s, "holder_command"), "Killed");
}

bool script_may_end_holder(const struct script *s)
{
    uint64_t waited_ms = 0;
    bool is_long = text_to_u64(cell(s, "waited_ms"), &waited_ms) && waited_ms >= LOCK_MS;

    return s->run->verb.ends_locks && is_long && !script_is_holder_ending(s);
}

enum verb_next script_end_holder(struct script *s)
{
    char where[40];
    char before[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(where), ended = TEXT_ON(before);
    uint64_t id = 0;

    if (!text_to_u64(cell(s, "holder_id"), &id)) return script_fail(s, "the process list cannot be read");
    text_addf(&text, "ID = %llu", (unsigned long long)id);
    text_add(&ended, s->run->outcome.ended);
    text_add(&ended, ended.len == 0 ? "ended because a lock held up the server: " : "; ");
    describe(s, &ended);
    (void)TEXT_COPY(s->run->outcome.ended, before);
    script_block(s);
    text_add(&s->sql, "DECLARE CONTINUE HANDLER FOR 1094 BEGIN END;\n");
    script_guard_taking(s);
    script_kill(s, where);
    return script_send(s);
}
