/* The old master of a switchover: ROTATE, FREEZE, then THAW, or EVICT and RELEASE. PURE.
 *
 * read_only does not stop accounts with READ_ONLY ADMIN, so a second session also takes FLUSH TABLES WITH READ LOCK,
 * and stays when the verb has ended. It holds the user lock regent.close, so that every takeover ends it (S3), and
 * regent.frozen as the sign that it has the read lock.
 *
 * A replica starts at gtid_slave_pos. Setting that is a write, and slow, because it truncates a table: FOLLOW does it
 * after the lock. Only a master that is the next acker must follow while it is locked, so FREEZE sets it first.
 *
 * Failure modes: a statement or a lock holds up read_only, and all writers wait behind it: the verb fails after its
 * patience; a privileged account writes between position and lock: its session is ended, and the freeze is repeated;
 * the manager is lost: the lock ends with its session, and read_only stays. */
#include "lib/longtext.h"
#include "mysql/mariadb/verb_script.h"

enum { STAGE_EVENTS = 1u << 0, STAGE_SENT = 1u << 1, STAGE_ENDED = 1u << 2, STAGE_HOLDER = 1u << 3 };
enum { MARK_TRIES = 1 }; /* The first mark is that of script_waited_ms(). */
enum { TRIES_MAX = 8, HELD_UP_MS = 100 };

#define OTHER_CLIENTS "ID <> IFNULL(IS_USED_LOCK('regent.close'), 0) AND " SCRIPT_CLIENTS

static void begin_killing(struct script *s)
{
    script_block(s);
    text_add(&s->sql, "DECLARE CONTINUE HANDLER FOR 1094 BEGIN END;\n"); /* The session has ended meanwhile. */
    script_guard(s);
}

/* The statements that wait for the lock would run when it ends, so they go first. */
static enum verb_next end_lock(struct script *s)
{
    begin_killing(s);
    script_kill(s, OTHER_CLIENTS " AND STATE = 'Waiting for backup lock'");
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
 * That must not happen while writes wait. */
enum verb_next script_rotate(struct script *s)
{
    if (!script_once(s, STAGE_SENT)) return script_done(s);
    script_block(s);
    script_guard(s);
    text_add(&s->sql, "FLUSH NO_WRITE_TO_BINLOG BINARY LOGS;\n");
    return script_send(s);
}

/* --- FREEZE --- */

/* The binary log of a restored server lacks the domains that have been idle since. Without them in its position it
 * would execute their transactions again. Writes ",7-1-5,..."; false when that does not fit. */
static bool find_idle_domains(const struct script *s, struct text *idle)
{
    const char *position = script_cell(s->result, 0, "executed_replica");
    struct gtid_pos applied, binlog;

    if (position == NULL || gtid_pos_parse(&applied, position) != 0) return false;
    if (gtid_pos_parse(&binlog, s->facts->binlog) != 0) return false;
    for (const struct gtid_domain *d = applied.d; d < applied.d + applied.n; d++) {
        if (gtid_pos_last(&binlog, d->domain) != NULL) continue;
        text_addf(idle, ",%u-%u-%llu", d->domain, d->server, (unsigned long long)d->seq);
    }
    return !idle->cut;
}

static const char too_many_domains[] = "too many of its GTID domains are not in its binary log";

/* Not from the binary log: a write since the last reading must remain a transaction of its own. */
enum verb_next script_resume_at_freeze(struct script *s)
{
    char buffer[VERB_SQL_SIZE / 2];
    struct text idle = TEXT_ON(buffer);

    if (!find_idle_domains(s, &idle)) return script_fail(s, too_many_domains);
    script_block(s);
    script_signal_unless(&s->sql, "@@GLOBAL.read_only", GUARD_OPEN);
    script_guard(s);
    text_add(&s->sql, "SET GLOBAL gtid_slave_pos = CONCAT(");
    text_add_sql(&s->sql, s->facts->binlog);
    text_addf(&s->sql, ", '%s');\n", buffer);
    return script_send(s);
}

/* A position that is too long for a statement can only be copied on the server. */
static bool sets_position(const struct script *s)
{
    return s->run->verb.is_acker || longtext_is_name(s->facts->binlog);
}

static enum verb_next send_freeze(struct script *s)
{
    char buffer[VERB_SQL_SIZE / 2];
    struct text idle = TEXT_ON(buffer);

    if (!find_idle_domains(s, &idle)) return script_fail(s, too_many_domains);
    text_add(&s->sql, script_session_settings);
    text_addf(&s->sql, "SET SESSION lock_wait_timeout = %u;\n", s->run->verb.patience_ms / 1000 + 1);
    script_block(s);
    text_add(&s->sql, "DECLARE CONTINUE HANDLER FOR 1947 BEGIN END;\n"); /* The binary log has grown meanwhile. */
    script_signal_unless(&s->sql, "GET_LOCK('regent.close', 1) <=> 1", GUARD_LOCK_BUSY);
    script_guard_aside(s);
    text_add(&s->sql, "SET GLOBAL read_only = 1;\n");
    if (sets_position(s)) {
        script_guard_aside(s);
        text_addf(&s->sql, "SET GLOBAL gtid_slave_pos = CONCAT(@@GLOBAL.gtid_binlog_pos, '%s');\n", buffer);
    }
    script_guard_aside(s);
    text_add(&s->sql, "FLUSH TABLES WITH READ LOCK;\nSET @regent = GET_LOCK('regent.frozen', 1);\n");
    return script_send_aside(s);
}

static enum verb_next judge_frozen(struct script *s)
{
    const char *position = script_cell(s->result, 0, "executed_replica");

    if (!sets_position(s) || (position != NULL && script_contains(position, s->facts->binlog))) {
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
    begin_killing(s);
    script_kill(s, OTHER_CLIENTS " AND TIME_MS >= 100 AND " SCRIPT_NOT_COMMITTING);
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
    if (script_once(s, STAGE_EVENTS) && s->facts->events.on_n > 0) return script_events_park(s);
    uint64_t waited_ms = script_waited_ms(s);
    if (script_once(s, STAGE_SENT)) return send_freeze(s);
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
        begin_killing(s);
        script_take_lock(s);
        script_set_global(s, "read_only", "0");
        return script_send(s);
    }
    if (s->facts->read_only) return script_fail(s, "read_only stays on after it was switched off");
    return s->facts->events.parked_n > 0 && script_once(s, STAGE_EVENTS) ? script_events_on(s) : script_done(s);
}

/* Connection pools would keep their sessions, and send writes to a replica. */
enum verb_next script_evict(struct script *s)
{
    if (!script_once(s, STAGE_SENT)) return script_done(s);
    begin_killing(s);
    script_kill(s, OTHER_CLIENTS " ORDER BY IFNULL(STATE, '') = 'Waiting for semi-sync ACK from slave'");
    return script_send(s);
}

enum verb_next script_release(struct script *s)
{
    return script_once(s, STAGE_SENT) ? end_lock(s) : script_done(s);
}
