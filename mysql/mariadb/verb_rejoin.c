/* MariaDB's part of FETCH_TAIL, UNDO and REJOIN (mysql/verbs/tail.h). PURE.
 *
 * REJOIN removes an undone tail from the binary log: replicas of this server would get it, and the server would refuse
 * the transactions of its successor with the same numbers. Only RESET MASTER does that. As a replica it continues
 * after gtid_slave_pos, which is set while no channel exists. The rest is FOLLOW.
 *
 * Failure modes: the manager or the server is lost in between: each step shows on the server, and the next attempt
 * continues behind it; the binary log has grown since it was saved: the verb fails, and changes nothing. */
#include "lib/base/mark.h"
#include "lib/longtext.h"
#include "model/position.h"
#include "model/words.h"
#include "mysql/mariadb/verbs.h"
#include "mysql/verbs/tail.h"

enum {
    STAGE_POSITION = TAIL_STAGE_FREE,
    STAGE_RESET = TAIL_STAGE_FREE << 1,
    STAGE_STATE = TAIL_STAGE_FREE << 2,
    STAGE_CUT_FIRST = TAIL_STAGE_FREE << 3,
};

/* Refuses when the server was opened, or has written since it was read: read_only does not stop every account. */
static void add_unchanged(struct script *s)
{
    char condition[2 * FSM_GTID_SIZE + 64];
    struct text text = TEXT_ON(condition);

    script_signal_unless(s, WORDS_IS_READ_ONLY, GUARD_OPEN);
    if (longtext_is_name(s->facts->binlog)) return; /* It does not fit; no tail is undone there. */
    text_add(&text, "@@GLOBAL.gtid_binlog_pos = ");
    text_add_sql(&text, s->facts->binlog);
    script_signal_unless(s, condition, GUARD_WRITTEN);
}

static void set_to_target(struct script *s, const char *variable)
{
    script_guard(s);
    text_addf(&s->sql, "SET GLOBAL %s = ", variable);
    text_add_sql(&s->sql, s->run->verb.target);
    text_add(&s->sql, ";\n");
}

static enum verb_next set_position(struct script *s)
{
    script_block(s);
    add_unchanged(s);
    script_set_global(s, "gtid_slave_pos", "@@GLOBAL.gtid_binlog_pos");
    return script_send(s);
}

static enum verb_next set_position_to_target(struct script *s)
{
    script_block(s);
    add_unchanged(s);
    set_to_target(s, "gtid_slave_pos");
    return script_send(s);
}

/* The candidate of a failed failover has written its reign row. If the next candidate ends with that very transaction,
 * the two are equal, and only gtid_slave_pos is behind. */
bool maria_continues_after_own(struct script *s)
{
    const struct view_facts *facts = s->facts;
    const struct verb *verb = &s->run->verb;

    if (verb->kind != VERB_FOLLOW || !verb->is_acker || !script_is_target(s, facts->binlog)) return false;
    if (position_conflicts(FLAVOUR_MARIADB, facts->binlog, verb->target)) return false; /* Only the numbers agree. */
    if (facts->outside_n > 0) return false; /* The position of that channel would be set too. */
    if (!script_once(s, STAGE_POSITION)) return false;
    MARK(verb_continues_after_own);
    script_block(s);
    for (unsigned c = 0; c < script_channels(facts); c++) script_on_channel(s, "STOP", facts->channels[c].name, "");
    add_unchanged(s);
    script_set_global(s, "gtid_slave_pos", "@@GLOBAL.gtid_binlog_pos");
    return true;
}

/* Where the tail is kept. */
static enum verb_next make_table(struct script *s)
{
    script_block(s);
    s->dialect->need(s, "SELECT 'BINLOG REPLAY' AS p");
    script_guard(s);
    text_addf(&s->sql, "%s;\n", undo_table);
    return script_send(s);
}

static bool name_tail(const struct script *s, struct undo *u)
{
    return TEXT_COPY(u->after, s->run->verb.target) && !longtext_is_name(s->facts->binlog) &&
           !longtext_is_name(u->after);
}

enum verb_next maria_tail(struct script *s)
{
    static const struct tail_dialect tail = {NULL, make_table, name_tail, add_unchanged};

    return script_tail(s, &tail);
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
    script_statement(s, "RESET MASTER;\n");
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
    /* Newer servers reset no log that is in use. */
    if (script_once(s, STAGE_CUT_FIRST)) return script_cut_off_replicas(s);
    if (script_once(s, STAGE_RESET)) return reset_log(s);
    return script_poll(s, "the binary log to end at the target");
}

enum verb_next maria_rewind_log(struct script *s)
{
    const struct view_facts *facts = s->facts;

    if (script_is_target(s, facts->binlog)) {
        return script_once(s, STAGE_POSITION) ? set_position(s) : script_follow_from_target(s);
    }
    char logged[FSM_GTID_SIZE];
    position_of_binlog(FLAVOUR_MARIADB, facts, logged);
    if (script_is_target(s, logged)) { /* Without its idle domains it would execute their transactions again. */
        return script_once(s, STAGE_POSITION) ? set_position_to_target(s) : script_follow_from_target(s);
    }
    bool is_reset = facts->binlog[0] == '\0' && script_is_target(s, facts->executed);
    if (is_reset && script_once(s, STAGE_STATE)) return begin_log(s);
    if (facts->binlog[0] != '\0' && text_equal(facts->binlog, s->run->verb.until)) return remove_tail(s);
    return script_fail_off_target(s);
}
