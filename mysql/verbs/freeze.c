/* The old master of a switchover: ROTATE, FREEZE, then THAW, or EVICT (clients.c) and RELEASE. PURE.
 *
 * A second session stops all writers, and stays when the verb has ended. It holds the user lock regent.close, so that
 * every takeover ends it (S3), and regent.frozen as the sign that it is done.
 *
 * Failure modes: a statement or a lock holds up read_only, and all writers wait behind it: the verb fails after its
 * patience; a privileged account writes between position and lock: its session is ended, and the freeze is repeated;
 * the manager is lost: the lock ends with its session, and read_only stays. */
#include "model/position.h"
#include "mysql/verbs/verbs.h"

enum {
    STAGE_EVENTS = 1u << 0,
    STAGE_SENT = 1u << 1,
    STAGE_ENDED = 1u << 2,
    STAGE_HOLDER = 1u << 3,
    STAGE_WITHDRAWN = 1u << 4,
};
enum { MARK_TRIES = 1, MARK_LOGGED, MARK_MOVED_MS }; /* The first mark is that of script_waited_ms(). */
enum { TRIES_MAX = 8, HELD_UP_MS = 100 };
enum {
    STILL_MS = 40,      /* A freeze that has waited for so long without a commit is withdrawn, */
    PASS_MS = 20,       /* for at least so long, */
    WITHDRAW_MS = 2000, /* until the verb has this age. The last one gets the whole patience, for slow statements. */
};

/* Begins a block that ends the clients for which both conditions hold; 'second' may be NULL. */
static void kill_clients(struct script *s, const char *first, const char *second)
{
    char where[FSM_TEXT_SIZE * 2];
    struct text text = TEXT_ON(where);

    text_addf(&text, "ID <> IFNULL(IS_USED_LOCK('regent.close'), 0) AND %s", s->dialect->sessions.is_client);
    text_addf(&text, " AND %s", first);
    if (second != NULL) text_addf(&text, " AND %s", second);
    MUST(!text.cut);
    script_block_and_kill(s, where);
}

/* The statements that wait for the lock would run when it ends, so they go first. */
static enum verb_next end_lock(struct script *s)
{
    kill_clients(s, s->dialect->sessions.is_frozen, NULL);
    script_take_lock(s);
    return script_send(s);
}

/* A source searches the current file of its binary log for the position of a replica that attaches: some 3 s for 1 GB.
 * That must not happen while writes wait.
 *
 * The statement waits behind a commit that lacks its acknowledgement, and no KILL ends that wait. So the session gives
 * its lock back first, as often as it has taken it: the plan that releases such commits needs it. A late rotation
 * harms no other leader. */
enum verb_next script_rotate(struct script *s)
{
    if (s->facts->has_binlog_failed) return script_fail(s, "it has turned its binary log off after an error");
    if (!script_once(s, STAGE_SENT)) return script_done(s);
    script_block(s);
    script_statement(s, "SET @released = RELEASE_ALL_LOCKS();\nFLUSH NO_WRITE_TO_BINLOG BINARY LOGS;\n");
    s->run->locked = false;
    return script_send(s);
}

/* --- FREEZE --- */

static enum verb_next judge_frozen(struct script *s)
{
    /* Its position would not show its last writes. */
    if (s->facts->has_binlog_failed) return script_fail(s, "it has turned its binary log off after an error");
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
    s->run->outcome.cause = PHRASE_held_up;
    if (script_has_holder(s)) script_name_holder(s, "the freeze");
    else text_add(&s->error, "a lock or a commit holds up the freeze: see SHOW PROCESSLIST there");
    return script_failed(s);
}

/* read_only waits for a statement, that for a row, and the transaction that has the row waits behind read_only. No
 * server detects this deadlock, and a busy master often has it. */
static bool may_be_deadlocked(struct script *s, uint64_t waited_ms)
{
    uint64_t *mark = s->run->mark, logged_n = position_lacks(s->run->flavour, "", s->facts->binlog);

    if (waited_ms >= WITHDRAW_MS || s->facts->read_only || s->run->verb.ends_locks) return false;
    if (logged_n != mark[MARK_LOGGED]) mark[MARK_MOVED_MS] = waited_ms;
    mark[MARK_LOGGED] = logged_n;
    return s->facts->wait_sessions == 0 && waited_ms - mark[MARK_MOVED_MS] >= STILL_MS;
}

/* Ends the second session, and no client's. No position has been read yet, so writes may pass. */
static enum verb_next withdraw(struct script *s)
{
    s->run->stage = (s->run->stage | STAGE_WITHDRAWN) & ~(unsigned)STAGE_SENT;
    script_block_killing(s);
    script_guard(s);
    script_take_lock(s);
    return script_send(s);
}

static enum verb_next let_writes_pass(struct script *s)
{
    uint32_t ms = PASS_MS + (uint32_t)script_waited_ms(s) / 10;

    s->run->stage &= ~(unsigned)STAGE_WITHDRAWN;
    return script_pause(s, ms);
}

enum verb_next script_freeze(struct script *s)
{
    const struct verb_run *run = s->run;

    if ((run->stage & STAGE_WITHDRAWN) != 0) return let_writes_pass(s);
    if (script_cell(s->result, 0, "frozen_by") != NULL && s->facts->read_only) return judge_frozen(s);
    if (script_once(s, STAGE_EVENTS) && s->facts->events.on_n > 0) return s->dialect->events_park(s);
    s->run->has_parked_events = true;
    uint64_t waited_ms = script_waited_ms(s);
    if (script_once(s, STAGE_SENT)) {
        s->run->mark[MARK_MOVED_MS] = waited_ms;
        return s->dialect->send_freeze(s);
    }
    if (run->aside_error[0] != '\0') return script_fail(s, "it could not be frozen: %s", run->aside_error);
    if (run->verb.ends_locks && waited_ms >= HELD_UP_MS && script_once(s, STAGE_ENDED)) return end_holders(s);
    if ((run->stage & STAGE_HOLDER) != 0) return fail_held_up(s);
    if (may_be_deadlocked(s, waited_ms)) return withdraw(s);
    if (waited_ms - run->mark[MARK_MOVED_MS] >= run->verb.patience_ms) return fail_held_up(s);
    return script_poll(s, "the running writes to end");
}

/* --- its ends --- */

/* A freeze may still wait, or be on its way: its session ends first. */
enum verb_next script_thaw(struct script *s)
{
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
    if (script_once(s, STAGE_SENT)) return end_lock(s);
    /* The lock of a backup may have kept FREEZE from parking them. Its session has been ended since. */
    bool has_events = s->facts->read_only && s->facts->events.on_n > 0;
    return has_events && script_once(s, STAGE_EVENTS) ? s->dialect->events_park(s) : script_done(s);
}
