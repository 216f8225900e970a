/* LOCK_OUT, UNLOCK: the master shuts out a replica that no manager reaches, and admits it again (A2). PURE.
 *
 * Happy path: the replica's account is locked first, or its receiver would connect again at once. Its sessions are
 * ended until two scans a second apart find none: a login may have been under way. Nothing is logged, so nothing waits
 * for an acknowledgement. Failure mode: more ackers stay attached than the verb expects, so the replica may use another
 * account: the verb does not succeed. */
#include "mysql/verbs/verbs.h"

enum { STAGE_ALTERED = 1u << 0, STAGE_SCANNING = 1u << 1 };

enum { MARK_CLEAN = 0 }; /* The time that was left at the first scan without a session; 0: there was none yet. */

enum { APART_MS = 1000 };

static enum verb_next alter_account(struct script *s, const char *action)
{
    script_block(s);
    s->dialect->need(s, "SELECT 'CREATE USER' AS p UNION SELECT 'PROCESS'");
    script_guard(s);
    text_addf(&s->sql, "%sALTER USER ", s->dialect->before_write);
    text_add_sql(&s->sql, s->run->verb.account);
    text_addf(&s->sql, " ACCOUNT %s;\n%s", action, s->dialect->after_write);
    return script_send(s);
}

/* Counts the account's sessions, then ends them. */
static enum verb_next scan(struct script *s)
{
    char where[2 * VIEW_USER_SIZE + 16];
    struct text text = TEXT_ON(where);

    text_add(&text, "USER = ");
    text_add_sql(&text, s->run->verb.account);
    MUST(!text.cut);
    script_block_killing(s);
    text_addf(&s->sql, "SELECT (SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE %s) AS account_sessions;\n",
              where);
    script_guard(s);
    script_kill(s, where);
    return script_send(s);
}

enum verb_next script_lock_out(struct script *s)
{
    struct verb_run *run = s->run;
    const char *sessions = script_cell(s->result, 0, "account_sessions");

    if (script_once(s, STAGE_ALTERED)) {
        run->mark[MARK_CLEAN] = 0;
        return alter_account(s, "LOCK");
    }
    if (script_once(s, STAGE_SCANNING)) return scan(s);
    run->stage &= ~(unsigned)STAGE_SCANNING;
    if (sessions == NULL) return script_fail(s, "the sessions of %s cannot be counted", run->verb.account);
    if (!text_equal(sessions, "0") || s->facts->source_clients > run->verb.k) {
        run->mark[MARK_CLEAN] = 0;
        return script_poll(s, "the lost replica's sessions to end");
    }
    if (run->mark[MARK_CLEAN] >= (uint64_t)run->left_ms + APART_MS) return script_done(s);
    enum verb_next next = script_poll(s, "a second scan without a session of the lost replica");
    if (run->mark[MARK_CLEAN] == 0 && run->left_ms > APART_MS) {
        run->mark[MARK_CLEAN] = run->left_ms;
        run->wait_ms = APART_MS;
    }
    return next;
}

enum verb_next script_unlock(struct script *s)
{
    return script_once(s, STAGE_ALTERED) ? alter_account(s, "UNLOCK") : script_done(s);
}
