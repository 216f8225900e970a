/* MySQL's dialect: a request is a list of plain statements, each behind a call of the guard (procedures.c). The first
 * error ends the request on the server. PURE. */
#include "lib/base/mutant.h"
#include "model/position.h"
#include "mysql/mysql/module.h"
#include "mysql/mysql/verbs.h"
#include "mysql/probe.h"

void my_add_deadline(struct script *s)
{
    text_addf(&s->sql, "%s + %u.%03u", s->run->clock, s->run->clock_left_ms / 1000, s->run->clock_left_ms % 1000);
}

void my_guard(struct script *s, bool is_taken, const char *lock)
{
    const struct verb_run *run = s->run;

    text_addf(&s->sql, "CALL regent.guard_1(%llu, %llu, ", (unsigned long long)run->verb.token,
              (unsigned long long)run->verb.term);
    text_add_sql(&s->sql, run->verb.identity);
    text_add(&s->sql, ", ");
    my_add_deadline(s);
    text_add(&s->sql, ", ");
    if (lock != NULL && !MUTANT(no_lock)) text_add_sql(&s->sql, lock);
    else text_add(&s->sql, "NULL");
    text_addf(&s->sql, ", %d);\n", (int)is_taken);
}

void my_signal_unless(struct script *s, const char *condition, int code)
{
    text_addf(&s->sql, "CALL regent.require_1(%s, %d, 'regent: refused');\n", condition, code);
}

static void need(struct script *s, const char *privileges)
{
    text_add(&s->sql, "SELECT GROUP_CONCAT(p) INTO @regent");
    script_add_missing(&s->sql, privileges);
    text_addf(&s->sql, ";\nCALL regent.require_1(@regent IS NULL, %d, CONCAT(CURRENT_USER(), ' lacks ', @regent));\n",
              GUARD_GRANTS);
}

void my_kill(struct script *s, const char *where)
{
    text_addf(&s->sql, "CALL regent.end_sessions_1((SELECT GROUP_CONCAT(ID) FROM information_schema.PROCESSLIST WHERE"
                       " ID <> CONNECTION_ID() AND %s));\n", where);
}

/* Setting super_read_only again halts busy workers for a second, and clients would wait for that backlog. It is set
 * when the server gets its next source, or by a plan TUNE. */
static bool is_urgent(const struct verb *verb)
{
    return verb->kind == VERB_REVOKE || verb->kind == VERB_DRAIN || verb->kind == VERB_ROTATE;
}

void my_store(struct script *s)
{
    const struct verb *verb = &s->run->verb;

    text_addf(&s->sql, "CALL regent.store_1(%llu, %llu, %llu, %d);\n", (unsigned long long)verb->token,
              (unsigned long long)verb->term, (unsigned long long)verb->epoch, is_urgent(verb));
}

static void make_reign(struct script *s)
{
    script_statement(s, "CALL regent.make_reign_1();\n");
}

static void keep_former(struct script *s, void (*guard)(struct script *s), const char *names)
{
    guard(s);
    text_addf(&s->sql, MY_LIFT "INSERT INTO regent.former SELECT * FROM (SELECT VARIABLE_NAME, IF(VARIABLE_NAME ="
                       " 'super_read_only' AND @regent_lifted, 'ON', VARIABLE_VALUE) AS is_now FROM"
                       " performance_schema.global_variables WHERE VARIABLE_NAME IN (%s)) AS settings ON DUPLICATE KEY"
                       " UPDATE was = IFNULL(was, is_now);\n" MY_RESTORE, names);
}

/* In a set no transaction takes the place of another one. */
static enum script_place place(const struct view_facts *facts, const char *target)
{
    return position_contains(FLAVOUR_MYSQL, facts->executed, target) ? PLACE_AT : PLACE_BEFORE;
}

bool my_has_written(const struct script *s)
{
    return !text_equal(s->facts->binlog, s->facts->executed);
}

const char *my_status(const struct script *s, const char *name)
{
    const char *value = script_status(s->result, name);

    return value != NULL ? value : "";
}

/* One that is neither a guard nor a part of the probe that may fail. */
static bool has_failed_statement(const struct db_result *result)
{
    return result->status == DB_ERROR && result->code < GUARD_NO_LOCK && !probe_is_answered(FLAVOUR_MYSQL, result);
}

static bool takes_answer(struct script *s, enum verb_next *next)
{
    enum my_request awaited = s->run->mysql.awaited;
    bool may_be_lowered = s->run->mysql.lowers_workers && has_failed_statement(s->result);

    s->run->mysql.lowers_workers = false;
    if (awaited == MY_REQUEST_ACKNOWLEDGE) *next = my_acknowledge_answered(s);
    else if (awaited == MY_REQUEST_RESTORE_WORKERS) *next = my_workers_restored(s);
    else if (awaited != MY_REQUEST_NONE) *next = my_event_answered(s);
    else if (may_be_lowered) *next = my_restore_workers(s);
    else return false;
    return true;
}

const struct dialect dialect_mysql = {
    .begin = "",
    .end = "",
    .allows_gone = "",
    .before_write = MY_LIFT,
    .after_write = MY_RESTORE,
    .status_table = "performance_schema.global_status",
    .sync_engine = "SET GLOBAL innodb_flush_log_at_trx_commit = 1;\n",
    .reign_format = "", /* A replica that logs statements stops at a row event. */
    .reign_time = "NOW(6)",
    .sessions = {
        .is_client = MY_CLIENTS,
        .is_dump = "COMMAND IN ('Binlog Dump', 'Binlog Dump GTID')",
        .is_control = DIALECT_SAME_USER " AND IS_USED_LOCK(" MY_PROBE_LOCK("ID") ") IS NULL",
        .is_not_committing = MY_NOT_COMMITTING,
        .is_frozen = "STATE = 'Waiting for global read lock'",
        .is_slow = "IFNULL(STATE, '') <> 'Waiting for global read lock'", /* The list counts whole seconds only. */
        .locks_ddl = "ID IN (SELECT PROCESSLIST_ID FROM performance_schema.threads JOIN"
                     " performance_schema.metadata_locks ON OWNER_THREAD_ID = THREAD_ID WHERE OBJECT_TYPE ="
                     " 'BACKUP LOCK' AND LOCK_TYPE = 'SHARED')",
        .order = "",
    },
    .write_probe = probe_mysql_write_for_verb,
    .takes_answer = takes_answer,
    .install_guards = my_install,
    .guard = my_guard,
    .signal_unless = my_signal_unless,
    .need = need,
    .kill = my_kill,
    .store = my_store,
    .on_channel = my_on_channel,
    .start_applier = my_start_applier,
    .change_source = my_change_source,
    .point_link = my_point_link,
    .stop_link = my_stop_link,
    .end_half = my_end_half,
    .make_reign = make_reign,
    .keep_former = keep_former,
    .search_holder = my_search_holder,
    .keeps_relay_log = true,
    .leaves_source_slowly = true,
    .place = place,
    .has_forgotten = my_has_forgotten,
    .has_written = my_has_written,
    .has_own_transactions = my_has_written,
    .loads_cascades = my_loads_cascades,
    .scripts = {
        [VERB_ENROL] = my_enrol,
        [VERB_CLOSE] = my_close,
        [VERB_FETCH_TAIL] = my_tail,
        [VERB_UNDO] = my_tail,
        [VERB_JUDGE_OWN] = my_judge_own,
        [VERB_FORGET_OWN] = my_forget_own,
        [VERB_COMMIT_EMPTY] = my_commit_empty,
    },
    .salvage = my_salvage,
    .rewind_log = my_rewind_log,
    .adjust = my_adjust,
    .execute_relay_log = my_execute_relay_log,
    .send_freeze = my_send_freeze,
    .events_on = my_events_on,
    .events_park = my_events_park,
};
