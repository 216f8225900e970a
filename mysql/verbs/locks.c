/* Finds and ends the session whose lock holds up a server. PURE.
 *
 * Backup jobs and reports lock replicas: FLUSH TABLES WITH READ LOCK, BACKUP STAGE, LOCK TABLES, a transaction left
 * open. The applier then waits, and so does each write of Regent, the first of which stores the token of a plan. On the
 * candidate, on a replica without which it cannot open, and on a master that is being closed, the session that holds
 * the lock is ended when it has held up the server for LOCK_MS (verb.ends_locks). On all other servers the verb names
 * the session and waits.
 *
 * Failure modes: an ended session takes its time: it is checked again before another one is ended; no session is left:
 * the verb fails and reports it. A session that waits itself is never ended, above all not one that waits for an ack
 * (tests/sim/FACTS.md SS-6). */
#include "mysql/verbs/verbs.h"

enum { LOCK_MS = 2000 }; /* As the lock_wait_timeout of each session (flavour.c). */

enum verb_next script_find_holder(struct script *s, bool is_own)
{
    script_block(s);
    s->dialect->search_holder(&s->sql, is_own);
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
    script_block_killing(s);
    script_guard_taking(s);
    script_kill(s, where);
    return script_send(s);
}
