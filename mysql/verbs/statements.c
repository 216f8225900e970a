/* Building blocks of the verbs' requests. PURE.
 *
 * Each statement has a guard of its own (S3), since the server may be frozen between two statements. */
#include "lib/base/mutant.h"
#include "mysql/verbs/verbs.h"

/* In addition to the settings of every session (flavour.c). No statement of the control session may reach the binlog,
 * where it would wait for an ack. */
const char script_session_settings[] = "SET SESSION sql_log_bin = 0, wait_timeout = 30;\n";

const char script_schema[] = "CREATE DATABASE IF NOT EXISTS regent;\n";

/* The key is an own number, so that a repeated attempt does not wait for the row lock of the previous one. */
const char script_reign_table[] =
    "CREATE TABLE IF NOT EXISTS regent.reign (id BIGINT UNSIGNED NOT NULL AUTO_INCREMENT PRIMARY KEY,"
    " cluster VARCHAR(63) NOT NULL, epoch BIGINT UNSIGNED NOT NULL, master VARCHAR(63) NOT NULL,"
    " token BIGINT UNSIGNED NOT NULL, at DATETIME(6) NOT NULL) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4;\n";

const char script_fence_table[] =
    "CREATE TABLE IF NOT EXISTS regent.fence (id TINYINT UNSIGNED NOT NULL PRIMARY KEY,"
    " identity VARCHAR(63) CHARACTER SET ascii COLLATE ascii_bin NOT NULL, token BIGINT UNSIGNED NOT NULL,"
    " epoch BIGINT UNSIGNED NOT NULL, term BIGINT UNSIGNED NOT NULL DEFAULT 0) ENGINE=InnoDB;\n";

const char script_former_table[] = "CREATE TABLE IF NOT EXISTS regent.former (name VARCHAR(64) NOT NULL PRIMARY KEY,"
                                   " was VARCHAR(64)) ENGINE=InnoDB DEFAULT CHARSET=ascii;\n";

static const char lock_control[] = "regent.control", lock_aside[] = "regent.close";

void script_add_deadline(struct text *sql, const struct verb_run *run)
{
    text_addf(sql, "UNIX_TIMESTAMP(SYSDATE(6)) >= %s + %u.%03u", run->clock, run->clock_left_ms / 1000,
              run->clock_left_ms % 1000);
}

void script_block(struct script *s)
{
    text_add(&s->sql, s->dialect->begin);
}

void script_block_killing(struct script *s)
{
    script_block(s);
    text_add(&s->sql, s->dialect->allows_gone);
}

void script_guard(struct script *s)
{
    bool has_lock = s->run->verb.kind != VERB_REIGN_ROW;

    s->dialect->guard(s, true, has_lock ? lock_control : NULL);
}

void script_guard_taking(struct script *s)
{
    s->dialect->guard(s, false, s->run->verb.kind != VERB_REIGN_ROW ? lock_control : NULL);
}

void script_guard_aside(struct script *s)
{
    s->dialect->guard(s, true, lock_aside);
}

enum verb_next script_send(struct script *s)
{
    text_add(&s->sql, s->dialect->end);
    s->dialect->write_probe(&s->sql, &s->run->verb, script_needs_events(s->run));
    if (s->sql.cut) return script_fail(s, "a statement of this step does not fit: names or password too long");
    return VERB_SEND;
}

enum verb_next script_send_aside(struct script *s)
{
    text_add(&s->sql, s->dialect->end);
    MUST(!s->sql.cut);
    s->run->aside_code = 0;
    s->run->aside_error[0] = '\0';
    return VERB_SEND_SECOND_SESSION;
}

void script_statement(struct script *s, const char *sql)
{
    script_guard(s);
    text_add(&s->sql, sql);
}

void script_set_global(struct script *s, const char *variable, const char *value)
{
    script_guard(s);
    text_addf(&s->sql, "SET GLOBAL %s = %s;\n", variable, value);
}

/* An asynchronous cluster needs no plugin, and without one semi-sync is off. */
void script_set_semi_sync(struct script *s, enum word variable, const char *value)
{
    bool is_off = variable == WORD_SOURCE_ENABLED ? !s->facts->source_enabled : !s->facts->replica_enabled;

    if (s->facts->mysql.lacks_semi_sync && is_off && text_equal(value, "0")) return;
    script_set_global(s, words_for(s->facts, variable), value);
}

void script_on_channel(struct script *s, const char *action, const char *channel, const char *part)
{
    s->dialect->on_channel(s, action, channel, part);
}

enum verb_next script_send_on_channel(struct script *s, const char *action, const char *channel, const char *part)
{
    script_block(s);
    script_on_channel(s, action, channel, part);
    return script_send(s);
}

enum verb_next script_send_global(struct script *s, const char *variable, const char *value)
{
    script_block(s);
    script_set_global(s, variable, value);
    return script_send(s);
}

void script_use_schema(struct script *s)
{
    if (s->run->verb.has_filters) text_add(&s->sql, "USE regent;\n");
}

bool script_logs_position(struct script *s, unsigned stage)
{
    return s->run->verb.has_gaps && script_once(s, stage) && s->dialect->log_position(s);
}

void script_signal_unless(struct script *s, const char *condition, enum script_guard code)
{
    s->dialect->signal_unless(s, condition, (int)code);
}

void script_add_missing(struct text *sql, const char *privileges)
{
    text_addf(sql, " FROM (%s) AS needed WHERE p NOT IN (SELECT PRIVILEGE_TYPE FROM"
                   " information_schema.USER_PRIVILEGES WHERE GRANTEE = CONCAT('''', LEFT(CURRENT_USER(),"
                   " LENGTH(CURRENT_USER()) - LENGTH(SUBSTRING_INDEX(CURRENT_USER(), '@', -1)) - 1), '''@''',"
                   " SUBSTRING_INDEX(CURRENT_USER(), '@', -1), ''''))", privileges);
}

void script_kill(struct script *s, const char *where)
{
    s->dialect->kill(s, where);
}

void script_block_and_kill(struct script *s, const char *where)
{
    script_block_killing(s);
    script_guard(s);
    script_kill(s, where);
}

void script_take_lock(struct script *s)
{
    if (MUTANT(no_lock)) return;
    script_kill(s, s->dialect->sessions.is_control);
    script_signal_unless(s, "GET_LOCK('regent.control', 1) <=> 1", GUARD_LOCK_BUSY);
    script_signal_unless(s, "GET_LOCK('regent.close', 1) <=> 1", GUARD_LOCK_BUSY);
    text_add(&s->sql, "SET @released = RELEASE_LOCK('regent.close');\n");
}

void script_take_session(struct script *s)
{
    text_add(&s->sql, script_session_settings);
    /* A session was ended because of its lock. If it was the wrong one, fail at once and search for the next one. */
    if (s->run->held_up) text_add(&s->sql, "SET SESSION lock_wait_timeout = 0;\n");
    script_block_killing(s);
    s->dialect->guard(s, false, NULL);
    script_take_lock(s);
    s->dialect->guard(s, false, lock_control);
    s->dialect->store(s);
    if (s->run->held_up) text_add(&s->sql, "SET SESSION lock_wait_timeout = 2;\n");
}
