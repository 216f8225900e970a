/* MySQL's part of FETCH_TAIL, UNDO and REJOIN (mysql/verbs/tail.h). PURE.
 *
 * No statement has a whole GTID set, which grows with each master: the server keeps and compares them itself.
 *
 * REJOIN removes an undone tail from gtid_executed and from the binary log. Only a reset of both does that; gtid_purged
 * then gets the set that the undo has stored in regent.undone.
 *
 * Failure modes: the manager or the server is lost in between: the empty set shows that, super_read_only keeps it
 * empty, and the next attempt continues there; the server has written since the undo: the verb fails, and resets
 * nothing. */
#include "model/gtid/gtid.h"
#include "mysql/mysql/verbs.h"
#include "mysql/verbs/tail.h"

enum {
    STAGE_FILE = TAIL_STAGE_FREE,
    STAGE_RESET = TAIL_STAGE_FREE << 1,
    STAGE_PURGED = TAIL_STAGE_FREE << 2,
};

#define OF_LAST_UNDO(column) "(SELECT " column " FROM regent.undone ORDER BY id DESC LIMIT 1)"

/* The set only grows. So while it equals this copy, it also equals what the probe behind the copy has read. */
static enum verb_next note_executed(struct script *s)
{
    text_add(&s->sql, "SET @regent_seen = @@GLOBAL.gtid_executed;\n");
    return script_send(s);
}

static void add_unchanged(struct script *s)
{
    script_signal_unless(s, "@@GLOBAL.read_only", GUARD_OPEN);
    script_signal_unless(s, "@@GLOBAL.gtid_executed = @regent_seen", GUARD_WRITTEN);
}

static bool name_tail(const struct script *s, struct undo *u)
{
    struct gtid_set tail, kept;

    return gtid_set_parse(&tail, s->facts->binlog) == 0 && gtid_set_parse(&kept, s->run->verb.target) == 0 &&
           gtid_set_subtract(&tail, &kept) == 0 && gtid_set_print(&tail, u->gtids, sizeof(u->gtids));
}

enum verb_next my_tail(struct script *s)
{
    static const struct tail_dialect tail = {note_executed, note_executed, name_tail, add_unchanged};
    const char *executed = s->facts->executed, *target = s->run->verb.target;

    if (my_has_written(s)) return script_fail(s, "commits wait there for an acknowledgement");
    if (script_contains(s, executed, target) && !script_contains(s, target, executed)) return script_tail(s, &tail);
    s->run->outcome.diverged = true;
    return script_fail(s, "its gtid_executed was reset meanwhile");
}

enum verb_next my_ask_for_file(struct script *s)
{
    text_addf(&s->sql, "%s;\n", words_for(s->facts, WORD_SHOW_BINLOG_STATUS));
    return script_send(s);
}

void my_need_tags(struct script *s, const char *position)
{
    struct gtid_set set;

    if (gtid_set_parse(&set, position) != 0 || !gtid_set_has_tags(&set)) return;
    s->dialect->need(s, "SELECT 'TRANSACTION_GTID_TAG' AS p");
}

/* The numbers of the files continue. An acknowledgement names a file and a position, and holds for all before it: a
 * late one from the former reign would answer commits of a later reign that began at file 1. */
bool my_next_file(const struct script *s, uint64_t *number)
{
    const char *file = script_cell(s->result, 0, "File"), *dot = file != NULL ? strrchr(file, '.') : NULL;

    if (dot == NULL || !text_to_u64(dot + 1, number)) return false;
    (*number)++;
    return true;
}

static enum verb_next reset_log(struct script *s)
{
    uint64_t number;

    if (!my_next_file(s, &number)) return script_fail(s, "it names no file of its binary log");
    my_need_tags(s, s->run->verb.target);
    script_signal_unless(s, "@@GLOBAL.read_only", GUARD_OPEN);
    if (s->facts->mysql.admins_write) script_set_global(s, "super_read_only", "1");
    script_signal_unless(s, OF_LAST_UNDO("until_position") " = @@GLOBAL.gtid_executed", GUARD_WRITTEN);
    script_guard(s);
    text_addf(&s->sql, "%s TO %llu;\n", words_for(s->facts, WORD_RESET_BINLOGS), (unsigned long long)number);
    return script_send(s);
}

static enum verb_next set_purged(struct script *s)
{
    text_add(&s->sql, "SET @regent_after = " OF_LAST_UNDO("after_position") ";\n");
    script_set_global(s, "gtid_purged", "@regent_after");
    return script_send(s);
}

enum verb_next my_rewind_log(struct script *s)
{
    const char *binlog = s->facts->binlog;

    if (script_is_target(s, binlog)) return script_follow_from_target(s);
    if (binlog[0] == '\0') return script_once(s, STAGE_PURGED) ? set_purged(s) : script_fail_off_target(s);
    if (!text_equal(binlog, s->run->verb.until)) return script_fail_off_target(s);
    if (script_once(s, STAGE_FILE)) return my_ask_for_file(s);
    return script_once(s, STAGE_RESET) ? reset_log(s) : script_fail_off_target(s);
}
