/* ACKNOWLEDGE: on the master, releases commits that wait although their acker has received them. PURE.
 *
 * Happy path: commits wait, and none is acknowledged for LOOK_MS; the request (mysql/acknowledge.h) is sent in
 * the second session, and the commits are answered. Failure modes: the commits are acknowledged without help: nothing
 * is left to do; the replication account may not log in from this manager: the verb fails; the acker has not received
 * all of the waiting commits: it fails as well, and the next attempt uses the acker's newer position. */
#include "lib/base/mark.h"
#include "model/traits.h"
#include "mysql/acknowledge.h"
#include "mysql/verbs/verbs.h"

enum { STAGE_LOOKED = 1u << 0, STAGE_SENT = 1u << 1, STAGE_STAYED = 1u << 2, STAGE_PAUSED = 1u << 3 };

enum { MARK_YES_TX = 1 }; /* The first mark is that of script_waited_ms(). */

enum {
    LOOK_MS = 20,      /* On a busy master some commit waits at nearly every moment. */
    DEADLOCK_MS = 300, /* By then the first request has had its effect. */
};

/* MariaDB's deadlock (plan/due/stall.c) ends when its thread for acknowledgements wakes up and finds an acker. On a
 * busy host the usual request is over before that. */
static bool seems_deadlocked(struct script *s)
{
    if (!traits_of_flavour(s->run->flavour)->ack_thread_deadlocks) return false;
    return s->facts->source_clients == 0 && script_waited_ms(s) >= DEADLOCK_MS;
}

static enum verb_next send_acknowledgement(struct script *s, bool stays)
{
    struct verb_run *run = s->run;
    struct acknowledge a = {.pos = (uint32_t)run->verb.source_log_pos, .replicas_n = s->facts->mysql.acks_n,
                            .stays = stays};

    bool is_whole = TEXT_COPY(a.user, run->repl_user) && TEXT_COPY(a.password, run->repl_password) &&
                    TEXT_COPY(a.log, run->verb.source_log) && run->verb.source_log_pos <= UINT32_MAX;
    if (!is_whole) return script_fail(s, "the semi-sync replica's position does not fit into a request to the master");
    acknowledge_write(&a, &s->sql);
    MUST(!s->sql.cut);
    run->outcome.was_needed = true;
    run->secret = true;
    run->has_aside_ended = false;
    run->aside_code = 0;
    run->aside_error[0] = '\0';
    return VERB_SEND_SECOND_SESSION;
}

/* A receiver that has just connected shows a position at the beginning of the log, whatever it had received before. */
static enum verb_next end_without_effect(struct script *s)
{
    if (script_once(s, STAGE_PAUSED)) return script_pause(s, LOOK_MS);
    MARK(verb_acknowledges_too_little);
    return script_fail(s, "the semi-sync replica has not received the waiting commits");
}

enum verb_next script_acknowledge(struct script *s)
{
    const struct view_facts *facts = s->facts;
    struct verb_run *run = s->run;

    if (script_once(s, STAGE_LOOKED)) run->mark[MARK_YES_TX] = facts->yes_tx;
    if (facts->wait_sessions == 0 || facts->yes_tx != run->mark[MARK_YES_TX]) return script_done(s);
    if (run->aside_error[0] != '\0') {
        return script_fail(s, "%s: allow the replication account to log in from the managers, too "
                              "(docs/reference/accounts.md)",
                           run->aside_error);
    }
    if (script_waited_ms(s) < LOOK_MS) return script_poll(s, "a commit to be acknowledged");
    if (script_once(s, STAGE_SENT)) return send_acknowledgement(s, false);
    if (run->has_aside_ended && facts->source_clients > 0) return end_without_effect(s);
    if (seems_deadlocked(s) && script_once(s, STAGE_STAYED)) return send_acknowledgement(s, true);
    return script_poll(s, "the waiting commits to be answered");
}
