/* MariaDB's dialect: a request is one anonymous compound statement, with the guards written out in it. PURE. */
#include "lib/base/mutant.h"
#include "mysql/checkup.h"
#include "mysql/mariadb/mariadb.h"
#include "mysql/mariadb/verbs.h"

static const char signal_guard[] = " IF @regent <> 0 THEN SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = @regent,"
                                   " MESSAGE_TEXT = 'regent: refused by the guard'; END IF;\n";

static void add_guard(struct script *s, bool is_taken, const char *lock)
{
    const struct verb_run *run = s->run;
    unsigned long long token = run->verb.token, term = run->verb.term;

    text_addf(&s->sql, "SET @regent = IFNULL((SELECT CASE WHEN token > %llu OR (token = %llu AND term > %llu) THEN %d",
              token, token, term, MUTANT(ignore_token) ? 0 : (int)GUARD_STALE);
    if (is_taken) text_addf(&s->sql, " WHEN token < %llu OR term < %llu THEN %d", token, term, GUARD_NO_TOKEN);
    text_add(&s->sql, " WHEN identity <> ");
    text_add_sql(&s->sql, run->verb.identity);
    text_addf(&s->sql, " THEN %d WHEN ", GUARD_IDENTITY);
    script_add_deadline(&s->sql, run);
    text_addf(&s->sql, " THEN %d", GUARD_LATE);
    if (lock != NULL && !MUTANT(no_lock)) {
        text_addf(&s->sql, " WHEN NOT (IS_USED_LOCK('%s') <=> CONNECTION_ID()) OR @@sql_log_bin THEN %d", lock,
                  GUARD_NO_LOCK);
    }
    text_addf(&s->sql, " ELSE 0 END FROM regent.fence WHERE id = 1), %d);", GUARD_NOT_ENROLLED);
    text_add(&s->sql, signal_guard);
}

static void signal_unless(struct script *s, const char *condition, int code)
{
    text_addf(&s->sql, "IF NOT (%s) THEN SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = %d,"
                       " MESSAGE_TEXT = 'regent: refused'; END IF;\n", condition, code);
}

/* Needs the IF: a CREATE ... IF NOT EXISTS without effect is still logged, and would wait for an ack. */
static void make_reign(struct script *s)
{
    script_guard(s);
    text_add(&s->sql, "IF NOT EXISTS (SELECT 1 FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'regent'"
                      " AND TABLE_NAME = 'reign') THEN\n");
    text_add(&s->sql, script_schema);
    text_add(&s->sql, script_reign_table);
    text_add(&s->sql, "END IF;\n");
}

void maria_need(struct text *sql, const char *privileges)
{
    text_add(sql, "SELECT GROUP_CONCAT(p) INTO missing");
    script_add_missing(sql, privileges);
    text_addf(sql, ";\nIF missing IS NOT NULL THEN SET missing = LEFT(CONCAT(CURRENT_USER(), ' lacks ', missing), 120);"
                   " SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = %d, MESSAGE_TEXT = missing; END IF;\n",
              (int)GUARD_GRANTS);
}

static void need(struct script *s, const char *privileges)
{
    text_add(&s->sql, "DECLARE missing TEXT;\n");
    maria_need(&s->sql, privileges);
}

static void kill_sessions(struct script *s, const char *where)
{
    text_addf(&s->sql, "FOR r IN (SELECT ID FROM information_schema.PROCESSLIST WHERE ID <> CONNECTION_ID() AND %s)"
                       " DO KILL %s r.ID; END FOR;\n",
              where, MUTANT(kill_query) ? "QUERY" : "CONNECTION");
}

/* A COMMIT waits for that lock before it looks at read_only, and before it logs anything. */
static void refuse_frozen(struct script *s)
{
    script_guard(s);
    text_addf(&s->sql, "FOR r IN (SELECT ID FROM information_schema.PROCESSLIST WHERE %s AND %s)"
                       " DO KILL QUERY r.ID; END FOR;\n",
              s->dialect->sessions.is_client, s->dialect->sessions.is_frozen);
}

static void store(struct script *s)
{
    const struct verb *verb = &s->run->verb;

    text_addf(&s->sql,
              "UPDATE regent.fence SET token = %llu, term = %llu, epoch = GREATEST(epoch, %llu) WHERE id = 1;\n",
              (unsigned long long)verb->token, (unsigned long long)verb->term, (unsigned long long)verb->epoch);
}

void maria_keep_former(struct script *s, void (*guard)(struct script *s), const char *names)
{
    text_add(&s->sql, "keep_former: BEGIN\n");
    guard(s);
    text_add(&s->sql, script_former_table);
    guard(s);
    text_addf(&s->sql, "INSERT INTO regent.former SELECT LOWER(VARIABLE_NAME), GLOBAL_VALUE FROM"
                       " information_schema.SYSTEM_VARIABLES WHERE VARIABLE_NAME IN (%s) ON DUPLICATE KEY UPDATE"
                       " was = IFNULL(was, VALUES(was));\nEND keep_former;\n", names);
}

const struct dialect dialect_mariadb = {
    .begin = "BEGIN NOT ATOMIC\n",
    .end = "END;\n",
    .allows_gone = "DECLARE CONTINUE HANDLER FOR 1094 BEGIN END;\n",
    .before_write = "",
    .after_write = "",
    .status_table = "information_schema.GLOBAL_STATUS",
    /* It needs SUPER. Without that the failover continues, and the server still counts as not durable (S9). */
    .sync_engine = "BEGIN DECLARE CONTINUE HANDLER FOR 1227 BEGIN END;"
                   " SET GLOBAL innodb_flush_log_at_trx_commit = 1; END;\n",
    .reign_format = "binlog_format = 'ROW', ",
    .reign_time = "SYSDATE(6)",
    .sessions = {
        .is_client = MARIADB_CLIENTS,
        .is_dump = "COMMAND = 'Binlog Dump'",
        /* The end of a committing session would answer OK to its group without an ack (tests/sim/FACTS.md SS-6). That
         * of `regent verify-deployment` commits among the clients, so CLOSE ends it like theirs. */
        .is_control = DIALECT_SAME_USER " AND ID <> IFNULL(IS_USED_LOCK('" CHECKUP_LOCK "'), 0)",
        .is_not_committing = "IFNULL(STATE, '') NOT IN ('Commit', 'Waiting for semi-sync ACK from slave')",
        .is_frozen = "STATE = 'Waiting for backup lock'",
        .is_slow = "TIME_MS >= 100",
        .locks_ddl = "0",
        .order = " ORDER BY IFNULL(STATE, '') = 'Waiting for semi-sync ACK from slave'",
    },
    .write_probe = probe_mariadb_write_for_verb,
    .takes_answer = maria_takes_page,
    .guard = add_guard,
    .signal_unless = signal_unless,
    .need = need,
    .kill = kill_sessions,
    .refuse_frozen = refuse_frozen,
    .store = store,
    .on_channel = maria_on_channel,
    .start_applier = maria_start_applier,
    .start_until = maria_start_until,
    .change_source = maria_change_source,
    .point_link = maria_point_link,
    .stop_link = maria_stop_link,
    .prepare_source = maria_rotate_long_log,
    .log_position = maria_log_position,
    .start_in_gap = maria_start_in_gap,
    .make_reign = make_reign,
    .keep_former = maria_keep_former,
    .search_holder = maria_search_holder,
    .probes_coordinates = true,
    .place = maria_place,
    .has_forgotten = maria_has_forgotten,
    .has_written = maria_has_written,
    .has_own_transactions = maria_has_own_transactions,
    .continues_after_own = maria_continues_after_own,
    .can_resume = maria_can_resume,
    .scripts = {
        [VERB_ENROL] = maria_enrol,
        [VERB_CLOSE] = maria_close,
        [VERB_FETCH_TAIL] = maria_tail,
        [VERB_UNDO] = maria_tail,
        [VERB_JUDGE_OWN] = maria_judge_own,
        [VERB_FORGET_OWN] = maria_forget_own,
        [VERB_COMMIT_EMPTY] = maria_commit_empty,
    },
    .salvage = maria_salvage,
    .rewind_log = maria_rewind_log,
    .adjust = maria_adjust,
    .send_freeze = maria_send_freeze,
    .resume_at_freeze = maria_resume_at_freeze,
    .events_on = maria_events_on,
    .events_park = maria_events_park,
};
