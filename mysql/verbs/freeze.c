/* The old master of a switchover: ROTATE, FREEZE, then THAW, or EVICT (clients.c) and RELEASE. PURE.
 *
 * A second session stops all writers, and stays when the verb has ended. It holds the user lock regent.close, so that
 * every takeover ends it (S3), and regent.frozen as the sign that it is done.
 *
 * Failure modes: a statement or a lock holds up read_only, and all writers wait behind it: the verb fails after its
 * patience; a privileged account writes between position and lock: its session is ended, and the freeze is repeated;
 * the manager is lost: the lock ends with its session, and read_only stays. */
#include "mysql/verbs/verbs.h"

enum { STAGE_EVENTS = 1u << 0, STAGE_SENT = 1u << 1, STAGE_ENDED = 1u << 2, STAGE_HOLDER = 1u << 3 };
enum { MARK_TRIES = 1 }; /* The first mark is that of script_waited_ms(). */
enum { TRIES_MAX = 8, HELD_UP_MS = 100 };

/* Begins a block that ends the clients for which both conditions hold; 'second' may be NULL. */
static void kill_clients(struct script *s, const char *first, const char *second)
{
    char where[FSM_TEXT_SIZE * 2];
    struct text text = TEXT_ON(where);

    text_addf(&text, "ID <> IFNULL(IS_USED_LOCK('regent.close'), 0) AND %s", s->dialect->sessions.is_client);
    text_addf(&text, " AND %s", first);
    if (second != NULL) text_addf(&text, " AND %s", second);
    MUST(!text.cut);
    script_block_killing(s);
    script_guard(s);
    script_kill(s, where);
}

/* The statements that wait for the lock would run when it ends, so they go first. */
static enum verb_next end_lock(struct script *s)
{
    kill_clients(s, s->dialect->sessions.is_frozen, NULL);
    script_take_lock(s);
    return script_send(s);
}

/* A restarted server is closed by its option file, and may have lost transactions. */
static enum verb_next fail_restarted(struct script *s)
{
    s->run->outcome.refused = true;
    return script_fail(s, "it was restarted during the switchover");
}

/* A source searches the current file of its binary log for the position of a replica that attaches: some 3 s for 1 GB.
 * That must not happen while writes wait.
 *
 * The statement waits behind a commit that lacks its acknowledgement, and no KILL ends that wait. So the session gives
 * its lock back first, as often as it has taken it: the plan that releases such commits needs it. A late rotation
 * harms no other leader. */
enum verb_next script_rotate(struct script *s)
{
    if (!script_once(s, STAGE_SENT)) return script_done(s);
    script_block(s);
    script_guard(s);
    text_add(&s->sql, "SET @released = RELEASE_ALL_LOCKS();\nFLUSH NO_WRITE_TO_BINLOG BINARY LOGS;\n");
    s->run->locked = false;
    return script_send(s);
}

/* --- FREEZE --- */

static enum verb_next judge_frozen(struct script *s)
{
    if (s->dialect->can_resume == NULL || s->dialect->can_resume(s)) {
        (void)TEXT_COPY(s->run->reading.executed, s->facts->binlog);
        s->run->keeps_aside = true;
        return script_done(s);
    }
    if (++s->run->mark[MARK_TRIES] >= TRIES_MAX || script_waited_ms(s) >= s->run->verb.patience_ms) {
        return script_fail(s, "an account with READ_ONLY ADMIN keeps writing, and would continue after the switchover: "
                              "stop it, or revoke that privilege");
    }
    s->run->stage &= ~(unsigned)STAGE_SENT;
    return end_lock(s);
}

/* The holder of LOCK TABLES looks like the other idle sessions, which a switchover ends anyway. */
static enum verb_next end_holders(struct script *s)
{
    (void)TEXT_COPY(s->run->outcome.ended, "a lock held up the switchover: its idle and slow sessions were ended");
    kill_clients(s, s->dialect->sessions.is_slow, s->dialect->sessions.is_not_committing);
    return script_send(s);
}

static enum verb_next fail_held_up(struct script *s)
{
    if (script_once(s, STAGE_HOLDER)) return script_find_holder(s, true);
    if (script_has_holder(s)) script_name_holder(s, VERB_HELD_UP);
    else text_add(&s->error, "a lock or a commit holds up " VERB_HELD_UP ": see SHOW PROCESSLIST there");
    return script_failed(s);
}

enum verb_next script_freeze(struct script *s)
{
    const struct verb_run *run = s->run;

    if (s->facts->started_s != run->verb.started_s) return fail_restarted(s);
    if (script_cell(s->result, 0, "frozen_by") != NULL && s->facts->read_only) return judge_frozen(s);
    if (script_once(s, STAGE_EVENTS) && s->facts->events.on_n > 0) return s->dialect->events_park(s);
    uint64_t waited_ms = script_waited_ms(s);
    if (script_once(s, STAGE_SENT)) return s->dialect->send_freeze(s);
    if (run->aside_error[0] != '\0') return script_fail(s, "it could not be frozen: %s", run->aside_error);
    if (run->verb.ends_locks && waited_ms >= HELD_UP_MS && script_once(s, STAGE_ENDED)) return end_holders(s);
    return waited_ms < run->verb.patience_ms ? script_poll(s, "the running writes to end") : fail_held_up(s);
}

/* --- its ends --- */

/* A freeze may still wait, or be on its way: its session ends first. */
enum verb_next script_thaw(struct script *s)
{
    if (s->facts->started_s != s->run->verb.started_s) return fail_restarted(s);
    if (script_once(s, STAGE_SENT)) {
        script_block_killing(s);
        script_guard(s);
        script_take_lock(s);
        script_set_global(s, "read_only", "0");
        return script_send(s);
    }
    if (s->facts->read_only) return script_fail(s, "read_only stays on after it was switched off");
    return s->facts->events.parked_n > 0 && script_once(s, STAGE_EVENTS) ? s->dialect->events_on(s) : script_done(s);
}

enum verb_next script_release(struct script *s)
{
    return script_once(s, STAGE_SENT) ? end_lock(s) : script_done(s);
}
