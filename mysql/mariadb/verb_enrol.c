/* ENROL: installs the schema regent on a server that meets the requirements, and gives it its identity. PURE.
 *
 * This script takes the control session itself, not the sequencer: before the first enrolment there is no fence row to
 * check. Until it exists, the stored token counts as 0.
 * regent.fence is local (never in the binlog). On the master regent.reign is created with the binlog on, so that it
 * reaches every replica; replicas that already have the schema regent skip that part. Failure modes: a server that does
 * not meet the requirements is refused before anything is written; the logged part is not begun on a master whose
 * commits would wait for ever. */
#include "mysql/mariadb/mariadb.h"
#include "mysql/mariadb/verbs.h"

enum { STAGE_FENCE = 1u << 0, STAGE_REIGN = 1u << 1 };

/* Upgrades a table of an early version. The IF avoids an ALTER without effect, which would need a privilege, too. */
static const char fence_term[] =
    "IF NOT EXISTS (SELECT 1 FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = 'regent' AND TABLE_NAME = 'fence'"
    " AND COLUMN_NAME = 'term') THEN ALTER TABLE regent.fence ADD COLUMN IF NOT EXISTS term BIGINT UNSIGNED NOT NULL"
    " DEFAULT 0; END IF;\n";

static const char changed_settings[] =
    "'rpl_semi_sync_master_enabled', 'rpl_semi_sync_master_timeout', 'rpl_semi_sync_master_wait_point',"
    " 'rpl_semi_sync_master_wait_no_slave', 'rpl_semi_sync_slave_enabled', 'slave_net_timeout'";

static const char ask_boots_open[] =
    "IF EXISTS (SELECT 1 FROM information_schema.SYSTEM_VARIABLES WHERE VARIABLE_NAME = 'read_only' AND GLOBAL_VALUE ="
    " 'OFF' AND GLOBAL_VALUE_ORIGIN <> 'SQL') THEN SELECT 1 AS boots_open; END IF;\n";

/* A server that was built without Galera has no such variable. */
static const char is_no_galera[] = "(SELECT COUNT(*) FROM information_schema.SYSTEM_VARIABLES WHERE VARIABLE_NAME ="
                                   " 'wsrep_on' AND GLOBAL_VALUE = 'ON') = 0";

/* The requirement that this server does not meet; NULL: it meets all. */
static const char *refusal(const struct verb *verb, const struct view_facts *facts)
{
    if (!facts->binlog_on) return "the binary log is off: set log_bin";
    if (!facts->log_replica_updates && !verb->takes_as_it_runs) {
        return "log_slave_updates is off: set it, a promoted replica needs its binlog";
    }
    if (!facts->gtid_strict) {
        return "gtid_strict_mode is off: SET GLOBAL gtid_strict_mode = 1, and set it in its option file";
    }
    for (unsigned c = 0; c < script_channels(facts); c++) {
        if (facts->channels[c].gtid || verb->is_to_adjust) continue;
        return "a channel replicates without GTID: STOP SLAVE, CHANGE MASTER TO MASTER_USE_GTID = slave_pos, START"
               " SLAVE there";
    }
    return NULL;
}

static void add_late_guard(struct script *s)
{
    text_add(&s->sql, "IF ");
    script_add_deadline(&s->sql, s->run);
    text_addf(&s->sql, " THEN SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = %d; END IF;\n", GUARD_LATE);
}

/* Before there is a fence row, only token and deadline can be checked. The user lock is safe as long as the session. */
static void add_first_guard(struct script *s)
{
    unsigned long long token = s->run->verb.token, term = s->run->verb.term;

    text_add(&s->sql, "BEGIN DECLARE CONTINUE HANDLER FOR 1049, 1146, 1054 BEGIN END;"
                      " SELECT token INTO t FROM regent.fence WHERE id = 1;"
                      " SELECT term INTO m FROM regent.fence WHERE id = 1; END;\n");
    text_addf(&s->sql, "IF t > %llu OR (t = %llu AND m > %llu) THEN SIGNAL SQLSTATE '45000' SET MYSQL_ERRNO = %d;"
                       " END IF;\n",
              token, token, term, GUARD_STALE);
    add_late_guard(s);
}

/* A3: checks what the server does by itself after a restart. The origin of a value shows whether it comes from the
 * option files. A value that was set at run time hides theirs, so this finds the common mistakes, not all
 * (docs/reference/servers.md). */
static void add_boot_check(struct script *s, const char *variable, const char *value, enum script_guard code)
{
    char condition[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(condition);

    text_addf(&text,
              "(SELECT COUNT(*) FROM information_schema.SYSTEM_VARIABLES WHERE VARIABLE_NAME = '%s' AND GLOBAL_VALUE ="
              " '%s' AND GLOBAL_VALUE_ORIGIN <> 'SQL') = 0",
              variable, value);
    MUST(!text.cut);
    script_signal_unless(s, condition, code);
}

static enum verb_next make_fence(struct script *s)
{
    const struct verb *verb = &s->run->verb;

    text_add(&s->sql, script_session_settings);
    script_block(s);
    text_add(&s->sql, "DECLARE t, m BIGINT UNSIGNED DEFAULT 0;\nDECLARE missing TEXT;\n"
                      "DECLARE CONTINUE HANDLER FOR 1094 BEGIN END;\n");
    add_first_guard(s);
    script_signal_unless(s, is_no_galera, GUARD_GALERA);
    maria_need(&s->sql, ENROL_MARIADB_PRIVILEGES);
    if (verb->has_gaps) maria_need(&s->sql, "SELECT 'BINLOG REPLAY' AS p");
    add_boot_check(s, "rpl_semi_sync_slave_enabled", "ON", GUARD_BOOTS_ACKER);
    if (verb->takes_as_it_runs) text_add(&s->sql, ask_boots_open);
    else add_boot_check(s, "read_only", "OFF", GUARD_BOOTS_OPEN);
    script_take_lock(s);
    add_first_guard(s);
    script_signal_unless(s, "@@sql_log_bin = 0", GUARD_NO_LOCK);
    text_add(&s->sql, script_schema);
    add_first_guard(s);
    text_add(&s->sql, script_fence_table);
    add_first_guard(s);
    text_add(&s->sql, fence_term);
    add_first_guard(s);
    text_add(&s->sql, "INSERT IGNORE INTO regent.fence (id, identity, token, epoch) VALUES (1, ");
    text_add_sql(&s->sql, verb->identity);
    text_add(&s->sql, ", 0, 0);\n");
    s->dialect->store(s);
    if (verb->keeps_former) maria_keep_former(s, add_first_guard, changed_settings);
    return script_send(s);
}

static enum verb_next make_reign(struct script *s)
{
    script_use_schema(s);
    script_block(s);
    text_add(&s->sql, "DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN SET SESSION sql_log_bin = 0; RESIGNAL; END;\n");
    script_guard(s);
    text_add(&s->sql, "IF NOT EXISTS (SELECT 1 FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'regent'"
                      " AND TABLE_NAME = 'reign') THEN\nSET SESSION sql_log_bin = 1;\n");
    text_add(&s->sql, script_schema);
    add_late_guard(s);
    text_add(&s->sql, script_reign_table);
    /* Another cluster of a ring has that table, and leaves its GTID out of its binary log. A position must not rest on
     * such a gap, and CREATE DATABASE is always logged. */
    if (s->run->verb.is_for_ring) text_add(&s->sql, script_schema);
    text_add(&s->sql, "SET SESSION sql_log_bin = 0;\nEND IF;\n");
    return script_send(s);
}

enum verb_next maria_enrol(struct script *s)
{
    struct verb_run *run = s->run;
    const struct view_facts *facts = s->facts;
    const char *why = refusal(&run->verb, facts);

    if (why == NULL) why = script_master_refusal(s);
    if (why != NULL) return script_fail(s, "not registered: %s", why);
    if (script_once(s, STAGE_FENCE)) return make_fence(s);
    if (facts->identity[0] == '\0' || !script_is_stored(s)) {
        return script_fail(s, "the fence row does not show after it was written: check whether the table regent.fence "
                              "is one of Regent");
    }
    run->locked = true;
    if (script_cell(s->result, 0, "boots_open") != NULL) run->outcome.boots_open = true;
    /* An identity from an earlier enrolment is kept and reported, and the next guards check it. */
    (void)TEXT_COPY(run->verb.identity, facts->identity);
    if (run->verb.is_master && script_once(s, STAGE_REIGN)) return make_reign(s);
    return run->verb.is_to_adjust ? maria_adjust(s) : script_done(s);
}
