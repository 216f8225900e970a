/* REJOIN: makes a replaced master a replica of its successor, which began at the verb's target. PURE.
 *
 * What a master has written is in its binary log only; as a replica it continues after gtid_slave_pos. So that is set
 * first, while the server is closed and no channel exists. The rest is FOLLOW, which also ends its time as a semi-sync
 * source: it has no client that waits for an acknowledgement.
 *
 * When the binary log continues after the target, and the plan proved that no client received OK for that (the verb
 * says so), the tail is undone first (mysql/undo.h). Its transactions must leave the binary log, too: replicas of this
 * server would get them, and it would refuse those of its successor with the same numbers. Only RESET MASTER does that.
 * A replica that stayed connected would continue behind the undone transactions, so all are cut off before the server
 * receives anything new. When they connect again, it refuses those that have what it lacks.
 *
 * Failure modes: the manager is lost in between: each step shows on the server, and the next attempt continues behind
 * it; the tail cannot be undone: the verb fails with the reason, and nothing was changed. */
#include "lib/longtext.h"
#include "mysql/mariadb/verb_script.h"
#include "mysql/undo.h"

enum {
    STAGE_POSITION = 1u << 8, /* The lower ones are those of FOLLOW. */
    STAGE_TABLE = 1u << 9,
    STAGE_UNDONE = 1u << 10,
    STAGE_RESET = 1u << 11,
    STAGE_CUT_OFF = 1u << 12,
    STAGE_EVENTS = 1u << 13,
    STAGE_STATE = 1u << 14,
    STAGE_CUT_FIRST = 1u << 15,
};

/* Refuses when the server was opened, or has written since it was read: read_only does not stop every account. */
static void add_unchanged(struct script *s)
{
    char condition[2 * FSM_GTID_SIZE + 64];
    struct text text = TEXT_ON(condition);

    script_signal_unless(&s->sql, "@@GLOBAL.read_only", GUARD_OPEN);
    if (longtext_is_name(s->facts->binlog)) return; /* It does not fit; no tail is undone there. */
    text_add(&text, "@@GLOBAL.gtid_binlog_pos = ");
    text_add_sql(&text, s->facts->binlog);
    script_signal_unless(&s->sql, condition, GUARD_WRITTEN);
}

static void set_to_target(struct script *s, const char *variable)
{
    char value[2 * FSM_GTID_SIZE + 2];
    struct text text = TEXT_ON(value);

    text_add_sql(&text, s->run->verb.target);
    script_set_global(s, variable, value);
}

static enum verb_next set_position(struct script *s)
{
    script_block(s);
    add_unchanged(s);
    script_set_global(s, "gtid_slave_pos", "@@GLOBAL.gtid_binlog_pos");
    return script_send(s);
}

static enum verb_next cut_off_replicas(struct script *s)
{
    script_block(s);
    text_add(&s->sql, "DECLARE CONTINUE HANDLER FOR 1094 BEGIN END;\n"); /* The session has ended meanwhile. */
    script_guard(s);
    script_kill(s, "COMMAND = 'Binlog Dump'");
    return script_send(s);
}

/* Where the tail is kept. */
static enum verb_next make_table(struct script *s)
{
    script_block(s);
    text_add(&s->sql, "DECLARE missing TEXT;\n");
    script_need(&s->sql, "SELECT 'BINLOG REPLAY' AS p");
    script_guard(s);
    text_add(&s->sql, "CREATE TABLE IF NOT EXISTS regent.undone (id BIGINT UNSIGNED NOT NULL AUTO_INCREMENT PRIMARY"
                      " KEY, at DATETIME(6) NOT NULL, after_position TEXT NOT NULL, until_position TEXT NOT NULL,"
                      " events LONGBLOB NOT NULL) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4;\n");
    return script_send(s);
}

static enum verb_next undo_tail(struct script *s)
{
    struct undo u;
    bool is_whole = TEXT_COPY(u.user, s->run->repl_user) && TEXT_COPY(u.password, s->run->repl_password) &&
                    TEXT_COPY(u.after, s->run->verb.target) && !longtext_is_name(s->facts->binlog) &&
                    !longtext_is_name(u.after);
    if (!is_whole) return script_fail(s, "its position is too long for a request to undo what follows it");
    undo_write(&u, &s->sql);
    s->run->secret = true;
    (void)TEXT_COPY(s->run->mariadb.undone, s->facts->binlog);
    script_block(s);
    add_unchanged(s);
    script_guard(s);
    return script_send(s);
}

/* The position comes first, so that a server with an empty binary log shows where it is. Strict mode refuses a position
 * before the end of the binary log; an attempt that ends with the mode off has not reset the log, and is repeated. */
static enum verb_next reset_log(struct script *s)
{
    if (!text_equal(s->run->mariadb.undone, s->facts->binlog)) return script_fail(s, "it was written to meanwhile");
    script_block(s);
    script_set_global(s, "gtid_strict_mode", "0");
    set_to_target(s, "gtid_slave_pos");
    script_set_global(s, "gtid_strict_mode", "1");
    add_unchanged(s);
    script_guard(s);
    text_add(&s->sql, "RESET MASTER;\n");
    return script_send(s);
}

/* The new log must say where it begins. Else this server, once promoted, would forget the domains without new writes,
 * and would not refuse a replica that lacks transactions of them. */
static enum verb_next begin_log(struct script *s)
{
    script_block(s);
    set_to_target(s, "gtid_binlog_state");
    return script_send(s);
}

static enum verb_next remove_tail(struct script *s)
{
    if (script_once(s, STAGE_TABLE)) return make_table(s);
    if (script_once(s, STAGE_UNDONE)) return undo_tail(s);
    if (script_once(s, STAGE_CUT_FIRST)) return cut_off_replicas(s); /* Newer servers reset no log that is in use. */
    if (script_once(s, STAGE_RESET)) return reset_log(s);
    return script_poll(s, "the binary log to end at the target");
}

static bool is_same(const char *a, const char *b)
{
    return script_contains(a, b) && script_contains(b, a);
}

enum verb_next script_rejoin(struct script *s)
{
    const struct view_facts *facts = s->facts;
    const char *target = s->run->verb.target;

    if (facts->channels_n > 0) return script_follow(s);
    if (!facts->read_only) return script_fail(s, "it is writable: it must be closed first");
    if (facts->wait_sessions > 0) return script_fail(s, "commits wait there for an acknowledgement");
    /* Its scheduled events run on its successor now, and read_only does not stop all of them. */
    if (facts->events.on_n > 0 && script_once(s, STAGE_EVENTS)) return script_events_park(s);
    if (is_same(facts->binlog, target)) {
        if (script_once(s, STAGE_POSITION)) return set_position(s);
        return script_once(s, STAGE_CUT_OFF) ? cut_off_replicas(s) : script_follow(s);
    }
    bool is_reset = facts->binlog[0] == '\0' && is_same(facts->executed, target);
    if (is_reset && script_once(s, STAGE_STATE)) return begin_log(s);
    if (script_contains(facts->binlog, target) && s->run->verb.is_to_undo) return remove_tail(s);
    s->run->outcome.diverged = true;
    return script_fail(s, "its binary log ends at %s, and not at %s", facts->binlog, target);
}
