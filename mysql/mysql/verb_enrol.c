/* ENROL: installs the schema regent on a server that meets the requirements, and gives it its identity. PURE.
 *
 * Happy path: privileges and boot settings are read; tables and procedures are installed; the fence row is written
 * under the control session; the master creates regent.reign, logged. Failure mode: a server that does not meet the
 * requirements is refused before anything is written. */
#include "mysql/mysql/module.h"
#include "mysql/mysql/verbs.h"

enum { STAGE_ASKED = 1u << 0, STAGE_INSTALLED = 1u << 1, STAGE_FENCE = 1u << 2, STAGE_REIGN = 1u << 3 };

/* Writes the requirement that this server does not meet; false: it meets all. */
static bool is_refused(struct script *s)
{
    const struct view_facts *facts = s->facts;
    const struct verb *verb = &s->run->verb;
    bool has_gtid = true;

    for (unsigned c = 0; c < script_channels(facts); c++) has_gtid &= facts->channels[c].gtid;
    if (!facts->binlog_on) {
        text_add(&s->error, "not registered: the binary log is off: set log_bin");
    } else if (!facts->log_replica_updates && !verb->takes_as_it_runs) {
        text_addf(&s->error, "not registered: %s is off: set it, a promoted replica needs its binlog",
                  words_for(facts, WORD_LOG_REPLICA_UPDATES));
    } else if (!facts->gtid_strict) {
        text_add(&s->error, "not registered: gtid_mode is not ON: regent cluster check prints the steps");
    } else if (!has_gtid && !verb->is_to_adjust) {
        text_addf(&s->error, "not registered: a channel replicates without GTID: stop it, and set %s",
                  words_for(facts, WORD_USE_GTID));
    } else if (script_master_refusal(s) != NULL) {
        text_addf(&s->error, "not registered: %s", script_master_refusal(s));
    }
    return s->error.len > 0;
}

/* A3: true when the server has 'value' again after a restart, as far as it shows. SET GLOBAL hides the value of the
 * option files; SET PERSIST overrides it. */
static void add_boots_with(struct text *sql, const char *variable, const char *value, const char *column)
{
    text_addf(sql, ", IFNULL((SELECT VARIABLE_VALUE FROM performance_schema.persisted_variables WHERE VARIABLE_NAME ="
                   " '%s'), (SELECT VARIABLE_VALUE FROM performance_schema.global_variables WHERE VARIABLE_NAME = '%s'"
                   " AND (SELECT VARIABLE_SOURCE FROM performance_schema.variables_info WHERE VARIABLE_NAME = '%s') <>"
                   " 'DYNAMIC')) <=> '%s' AS %s", variable, variable, variable, value, column);
}

static enum verb_next ask(struct script *s)
{
    text_add(&s->sql, "SELECT CURRENT_USER() AS enrol_account, (SELECT GROUP_CONCAT(p)");
    script_add_missing(&s->sql, ENROL_MYSQL_PRIVILEGES);
    text_add(&s->sql, ") AS enrol_missing");
    add_boots_with(&s->sql, words_for(s->facts, WORD_REPLICA_ENABLED), "ON", "boots_acker");
    add_boots_with(&s->sql, "read_only", "OFF", "boots_open");
    text_add(&s->sql, ", (SELECT COUNT(*) FROM performance_schema.global_variables WHERE VARIABLE_NAME IN"
                      " ('group_replication_group_name', 'wsrep_provider') AND VARIABLE_VALUE <> '' AND"
                      " VARIABLE_VALUE <> 'none') AS enrol_groups;\n");
    return script_send(s);
}

static enum verb_next judge_and_install(struct script *s)
{
    struct db_reader in = db_reader_of(s->result, "enrol_account");

    if (in.set == NULL) return script_fail(s, "its privileges and settings cannot be read");
    if (db_read_u32(&in, 0, "enrol_groups") > 0) {
        return script_fail(s, "not registered: it is set up for Group Replication (group_replication_group_name) or "
                              "Galera, which decide by themselves who may write: declare only servers without them");
    }
    if (db_read(&in, 0, "enrol_missing") != NULL) {
        return script_fail(s, "%s lacks %s: grant it directly, not by a role (docs/reference/accounts.md)",
                           db_text(&in, 0, "enrol_account"), db_text(&in, 0, "enrol_missing"));
    }
    if (db_read_u32(&in, 0, "boots_acker") == 1) {
        return script_fail(s, "not registered: it would acknowledge by itself after a restart: remove %s from its "
                              "option file, or RESET PERSIST it, and set it at run time (docs/reference/servers.md)",
                           words_for(s->facts, WORD_REPLICA_ENABLED));
    }
    s->run->outcome.boots_open = db_read_u32(&in, 0, "boots_open") == 1;
    if (s->run->outcome.boots_open && !s->run->verb.takes_as_it_runs) {
        return script_fail(s, "not registered: it starts writable: put super_read_only=1 and %s into its option file, "
                              "and restart it (docs/reference/servers.md)",
                           words_for(s->facts, WORD_SKIP_REPLICA_START));
    }
    return my_install(s);
}

static void keep_settings(struct script *s)
{
    static const enum word changed[] = {WORD_SOURCE_ENABLED, WORD_SOURCE_TIMEOUT, WORD_WAIT_POINT, WORD_WAIT_NO_REPLICA,
                                        WORD_WAIT_COUNT, WORD_REPLICA_ENABLED, WORD_NET_TIMEOUT, WORD_READ_ONLY};
    char names[ARRAY_LEN(changed) * FSM_NAME_SIZE];
    struct text text = TEXT_ON(names);

    for (size_t i = 0; i < ARRAY_LEN(changed); i++) {
        text_addf(&text, "%s'%s'", i > 0 ? ", " : "", words_for(s->facts, changed[i]));
    }
    s->dialect->keep_former(s, script_guard, names);
}

/* An identity from an earlier enrolment is kept. The first row needs no guard: its token yields to every plan. */
void my_add_fence(struct script *s)
{
    struct verb *verb = &s->run->verb;

    if (s->facts->identity[0] != '\0') {
        (void)TEXT_COPY(verb->identity, s->facts->identity);
    } else {
        text_add(&s->sql, script_session_settings);
        text_add(&s->sql, MY_LIFT "INSERT IGNORE INTO regent.fence (id, identity, token, epoch) VALUES (1, ");
        text_add_sql(&s->sql, verb->identity);
        text_add(&s->sql, ", 0, 0);\n" MY_RESTORE);
    }
    script_take_session(s);
}

/* After an error the session still logs; the next guard refuses that, and the takeover is repeated. */
static enum verb_next make_reign(struct script *s)
{
    script_statement(s, "SET SESSION sql_log_bin = 1;\nCALL regent.make_reign_1();\nSET SESSION sql_log_bin = 0;\n");
    return script_send(s);
}

enum verb_next my_enrol(struct script *s)
{
    struct verb_run *run = s->run;

    if (is_refused(s)) return script_failed(s);
    if (script_once(s, STAGE_ASKED)) return ask(s);
    if (script_once(s, STAGE_INSTALLED)) return judge_and_install(s);
    if (script_once(s, STAGE_FENCE)) {
        my_add_fence(s);
        if (run->verb.keeps_former) keep_settings(s);
        return script_send(s);
    }
    if (!script_is_stored(s)) return script_fail(s, "the fence row does not show after it was written");
    run->locked = true;
    if (run->verb.is_master && script_once(s, STAGE_REIGN)) return make_reign(s);
    return run->verb.is_to_adjust ? my_adjust(s) : script_done(s);
}
