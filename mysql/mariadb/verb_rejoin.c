/* Verbs for a replaced master, whose successor began at the verb's target: FETCH_TAIL, UNDO, REJOIN. PURE.
 *
 * FETCH_TAIL reads what its binary log has after the target, and UNDO takes those rows back (mysql/undo.h).
 *
 * REJOIN removes an undone tail from the binary log: replicas of this server would get it, and the server would refuse
 * the transactions of its successor with the same numbers. Only RESET MASTER does that. A replica that stayed connected
 * would continue behind the tail, so all are cut off before the server receives anything new. As a replica it continues
 * after gtid_slave_pos, which is set while no channel exists. The rest is FOLLOW.
 *
 * Failure modes: the manager or the server is lost in between: each step shows on the server, and the next attempt
 * continues behind it; the binary log has grown since it was saved: the verb fails, and changes nothing. */
#include "fsm/salvage.h"
#include "lib/base/mutant.h"
#include "lib/longtext.h"
#include "mysql/mariadb/verbs.h"
#include "mysql/undo.h"

enum {
    STAGE_POSITION = 1u << 8, /* The lower ones are those of FOLLOW. */
    STAGE_TABLE = 1u << 9,
    STAGE_REQUESTED = 1u << 10,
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

    script_signal_unless(s, "@@GLOBAL.read_only", GUARD_OPEN);
    if (longtext_is_name(s->facts->binlog)) return; /* It does not fit; no tail is undone there. */
    text_add(&text, "@@GLOBAL.gtid_binlog_pos = ");
    text_add_sql(&text, s->facts->binlog);
    script_signal_unless(s, condition, GUARD_WRITTEN);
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
    script_block_killing(s);
    script_guard(s);
    script_kill(s, "COMMAND = 'Binlog Dump'");
    return script_send(s);
}

/* Where the tail is kept. */
static enum verb_next make_table(struct script *s)
{
    script_block(s);
    text_add(&s->sql, "DECLARE missing TEXT;\n");
    mariadb_need(&s->sql, "SELECT 'BINLOG REPLAY' AS p");
    script_guard(s);
    text_add(&s->sql, "CREATE TABLE IF NOT EXISTS regent.undone (id BIGINT UNSIGNED NOT NULL AUTO_INCREMENT PRIMARY"
                      " KEY, at DATETIME(6) NOT NULL, after_position TEXT NOT NULL, until_position TEXT NOT NULL,"
                      " events LONGBLOB NOT NULL) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4;\n");
    return script_send(s);
}

static enum verb_next request_tail(struct script *s)
{
    struct undo u = {.only_fetches = s->run->verb.kind == VERB_FETCH_TAIL};
    bool is_whole = TEXT_COPY(u.user, s->run->repl_user) && TEXT_COPY(u.password, s->run->repl_password) &&
                    TEXT_COPY(u.after, s->run->verb.target) && !longtext_is_name(s->facts->binlog) &&
                    !longtext_is_name(u.after);
    if (!is_whole) return script_fail(s, "its position is too long for a request to undo what follows it");
    undo_write(&u, &s->sql);
    s->run->secret = true;
    (void)TEXT_COPY(s->run->tail_end, s->facts->binlog);
    script_block(s);
    add_unchanged(s);
    script_guard(s);
    return script_send(s);
}

static enum verb_next take_tail(struct script *s)
{
    struct verb_outcome *o = &s->run->outcome;
    struct db_reader in = db_reader_of(s->result, undo_columns[UNDO_PIECE]);

    o->tail.size = db_read_u32(&in, 0, undo_columns[UNDO_SIZE]);
    o->tail.transactions = db_read_u32(&in, 0, undo_columns[UNDO_TRANSACTIONS]);
    (void)TEXT_COPY(o->tail.obstacle, db_text(&in, 0, undo_columns[UNDO_OBSTACLE]));
    (void)TEXT_COPY(o->tail.doubt, db_text(&in, 0, undo_columns[UNDO_DOUBT]));
    (void)TEXT_COPY(o->tail.after, s->run->verb.target);
    (void)TEXT_COPY(o->tail.until, s->run->tail_end);
    bool is_whole = in.set != NULL && fsm_tail_pieces(&o->tail) <= FSM_PIECES_MAX;
    for (uint32_t i = 0; is_whole && i < fsm_tail_pieces(&o->tail); i++) {
        is_whole = LONGTEXT_SET(o->pieces[i], db_text(&in, i, undo_columns[UNDO_PIECE])) && o->pieces[i][0] != '\0';
    }
    return is_whole ? script_done(s) : script_fail(s, "the end of its binary log did not arrive");
}

/* Its scheduled events run on its successor now, and read_only does not stop all of them. */
static bool must_park(struct script *s)
{
    return s->facts->events.on_n > 0 && script_once(s, STAGE_EVENTS);
}

enum verb_next mariadb_fetch_tail(struct script *s)
{
    if ((s->run->stage & STAGE_REQUESTED) != 0) return take_tail(s);
    if (must_park(s)) return mariadb_events_park(s);
    s->run->stage |= STAGE_REQUESTED;
    return request_tail(s);
}

enum verb_next script_fail_replay(struct script *s)
{
    s->run->outcome.refused = true;
    return script_fail(s, "%s: on that server, SET sql_log_bin = 0 and GRANT BINLOG REPLAY ON *.* to this account "
                          "(docs/accounts.md)", s->result->error);
}

enum verb_next mariadb_undo(struct script *s)
{
    if (!text_equal(s->facts->binlog, s->run->verb.until) || s->facts->channels_n > 0) {
        s->run->outcome.diverged = true;
        return script_fail(s, "it was changed after its transactions were saved");
    }
    if (script_once(s, STAGE_TABLE)) return make_table(s);
    if (script_once(s, STAGE_REQUESTED)) return request_tail(s);
    return script_done(s); /* A request that fails ends the verb, or begins it again. */
}

/* The position comes first, so that a server with an empty binary log shows where it is. Strict mode refuses a position
 * before the end of the binary log; an attempt that ends with the mode off has not reset the log, and is repeated. */
static enum verb_next reset_log(struct script *s)
{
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
    if (script_once(s, STAGE_CUT_FIRST)) return cut_off_replicas(s); /* Newer servers reset no log that is in use. */
    if (script_once(s, STAGE_RESET)) return reset_log(s);
    return script_poll(s, "the binary log to end at the target");
}

static bool is_same(const struct script *s, const char *a, const char *b)
{
    return script_contains(s, a, b) && script_contains(s, b, a);
}

enum verb_next mariadb_rejoin(struct script *s)
{
    const struct view_facts *facts = s->facts;
    const char *target = s->run->verb.target;

    if (facts->channels_n > 0 && mariadb_has_written(s)) {
        s->run->outcome.diverged = true;
        return script_fail(s, "it was written to after it became a replica (%s)", facts->binlog);
    }
    if (facts->channels_n > 0) return script_follow(s);
    if (!facts->read_only) return script_fail(s, "it is writable: it must be closed first");
    if (facts->wait_sessions > 0) return script_fail(s, "commits wait there for an acknowledgement");
    if (must_park(s)) return mariadb_events_park(s);
    if (is_same(s, facts->binlog, target)) {
        if (script_once(s, STAGE_POSITION)) return set_position(s);
        return script_once(s, STAGE_CUT_OFF) ? cut_off_replicas(s) : script_follow(s);
    }
    bool is_reset = facts->binlog[0] == '\0' && is_same(s, facts->executed, target);
    if (is_reset && script_once(s, STAGE_STATE)) return begin_log(s);
    if (facts->binlog[0] != '\0' && text_equal(facts->binlog, s->run->verb.until)) return remove_tail(s);
    if (MUTANT(rejoin_ahead)) return script_done(s);
    s->run->outcome.diverged = true;
    return script_fail(s, "its binary log ends at %s, and not at %s", facts->binlog, target);
}
