/* Links, the server's side of a channel between clusters: CUT, LINK, UNLINK. PURE. R1.
 *
 * A relay log may hold the last copy of a lost cluster's updates, and the rules of receive.c hold for it too: the
 * receiver is stopped first, and the applier finishes before the link is changed or dropped. Only the plan knows when
 * another server has the same transactions (verb.may_refetch).
 * Failure modes: the applier has stopped with a backlog: the verb fails, and the relay log stays; the source refuses
 * the position: the verb fails with its error. */
#include "lib/base/mark.h"
#include "model/passing.h"
#include "model/position.h"
#include "model/words.h"
#include "mysql/verbs/verbs.h"

enum {
    STAGE_STOPPED = 1u << 0,
    STAGE_APPLIER = 1u << 1,
    STAGE_SENT = 1u << 2,
    STAGE_NO_SOURCE = 1u << 3,
    STAGE_HALF = 1u << 4,
    STAGE_COUNTED = 1u << 5,
};

enum { MARK_YES_TX = 1 }; /* script_waited_ms() has the first. */

/* All that the server has executed, whichever server wrote it. */
static const char *executed_of(const struct script *s)
{
    const char *all = script_cell(s->result, 0, "executed_any");

    return all != NULL ? all : s->facts->executed;
}

static bool is_drained(const struct script *s, const struct view_channel *link)
{
    return script_contains(s, executed_of(s), link->received);
}

/* The reading counts the relay log of the link as received. */
static enum verb_next finish(struct script *s, const struct view_channel *link)
{
    struct view_reading *reading = &s->run->reading;

    reading->executed[0] = '\0';
    bool is_whole = position_add(s->run->flavour, reading->executed, executed_of(s)) &&
                    TEXT_COPY(reading->received, reading->executed) &&
                    (link == NULL || position_add(s->run->flavour, reading->received, link->received));
    return is_whole ? script_done(s) : script_fail(s, "its positions cannot be read");
}

/* An applier that an operator has stopped is started while that still keeps the relay log. */
static bool can_start_applier(const struct script *s, const struct view_channel *link)
{
    return !link->applier && link->sql_errno == 0 && (link->io != VIEW_IO_NO || s->dialect->keeps_relay_log);
}

static enum verb_next stop_receiver(struct script *s, const struct view_channel *link)
{
    if (!script_once(s, STAGE_STOPPED)) return script_poll(s, "the IO thread to stop");
    script_block(s);
    if (can_start_applier(s, link)) script_on_channel(s, "START", link->name, "SQL_THREAD");
    script_on_channel(s, "STOP", link->name, "IO_THREAD");
    return script_send(s);
}

static enum verb_next await_drain(struct script *s, const struct view_channel *link)
{
    if (link->applier) return script_poll(s, "the SQL thread of its link to execute what was received");
    if (can_start_applier(s, link) && script_once(s, STAGE_APPLIER)) {
        return script_send_on_channel(s, "START", link->name, "SQL_THREAD");
    }
    return script_fail(s, "the SQL thread of '%s' is stopped, and its relay log has more (error %u: %s)", link->name,
                       link->sql_errno, link->error);
}

/* --- CUT --- */

/* A link may stay cut for long. Half a transaction would keep its GTID and its rows from the clients, and from another
 * link that brings the whole. */
static enum verb_next end_half(struct script *s, const struct view_channel *link)
{
    script_block(s);
    s->dialect->end_half(s, link->name);
    return script_send(s);
}

enum verb_next script_cut(struct script *s)
{
    const struct view_channel *link = view_find_link(s->facts, s->run->verb.link);

    if (link == NULL) return finish(s, NULL);
    if (link->io != VIEW_IO_NO) return stop_receiver(s, link);
    bool may_have_half = s->dialect->end_half != NULL && link->applier && is_drained(s, link);
    if (may_have_half && script_once(s, STAGE_HALF)) return end_half(s, link);
    bool may_apply = link->applier || (can_start_applier(s, link) && (s->run->stage & STAGE_APPLIER) == 0);
    bool is_patient = script_waited_ms(s) < s->run->verb.patience_ms;
    return !is_drained(s, link) && may_apply && is_patient ? await_drain(s, link) : finish(s, link);
}

/* --- UNLINK --- */

/* The applier of a former master waits for an acknowledgement that never comes, and cannot be stopped then. No client
 * waits with it, which the server checks. Semi-sync is switched on again, because it shows that no commit of a client
 * went by without one (plan/due/returning.c). */
static void release_applier(struct script *s)
{
    char condition[FSM_TEXT_SIZE * 2];
    struct text text = TEXT_ON(condition);

    text_addf(&text, WORDS_IS_READ_ONLY " AND (SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE %s AND"
                     " COMMAND <> 'Killed' AND NOT (%s)) = 0", s->dialect->sessions.is_client,
              s->dialect->sessions.is_not_committing);
    MUST(!text.cut);
    script_signal_unless(s, condition, GUARD_OPEN);
    script_set_semi_sync(s, WORD_SOURCE_ENABLED, "0");
}

/* A STOP of an applier that waits for an acknowledgement cannot be killed, and would keep the control session from the
 * verbs that release it. On a busy master some commit always waits, so this needs two readings. */
static bool are_commits_stalled(struct script *s)
{
    if (s->facts->wait_sessions == 0) return false;
    if (script_once(s, STAGE_COUNTED)) s->run->mark[MARK_YES_TX] = s->facts->yes_tx;
    return s->facts->yes_tx == s->run->mark[MARK_YES_TX];
}

static enum verb_next drop_link(struct script *s, const struct view_channel *link)
{
    bool may_wait = link->applier && (s->facts->wait_sessions > 0 || !is_drained(s, link));
    bool is_stuck = may_wait && s->run->verb.is_async && s->facts->source_enabled;

    if (may_wait && !is_stuck && are_commits_stalled(s)) {
        MARK(link_awaits_acknowledgement);
        return script_poll(s, "a commit to be acknowledged");
    }
    s->run->stage &= ~(unsigned)(STAGE_STOPPED | STAGE_APPLIER | STAGE_COUNTED); /* For the next link. */
    script_block(s);
    if (is_stuck) release_applier(s);
    s->dialect->stop_link(s, link);
    script_on_channel(s, "RESET", link->name, "ALL");
    if (is_stuck) script_set_semi_sync(s, WORD_SOURCE_ENABLED, "1");
    return script_send(s);
}

enum verb_next script_unlink(struct script *s)
{
    const struct verb *verb = &s->run->verb;
    const struct view_channel *link = verb->link[0] != '\0' ? view_find_link(s->facts, verb->link)
                                                            : view_first_link(s->facts);

    if (link == NULL) return finish(s, NULL);
    if (link->io != VIEW_IO_NO) return stop_receiver(s, link);
    return verb->may_refetch || is_drained(s, link) ? drop_link(s, link) : await_drain(s, link);
}

/* --- LINK --- */

static enum verb_next judge_link(struct script *s, const struct view_channel *link)
{
    const char *until = s->run->verb.until;

    if (link == NULL) return script_fail(s, "its link was dropped meanwhile");
    if (until[0] != '\0' && script_contains(s, executed_of(s), until)) return finish(s, link);
    if (link->sql_errno != 0)
        return script_fail(s, "the SQL thread stopped with error %u: %s", link->sql_errno, link->error);
    if (link->io == VIEW_IO_YES || (link->io == VIEW_IO_NO && link->io_errno == 0 && until[0] != '\0')) {
        return finish(s, link);
    }
    if (link->io_errno == 0) return script_poll(s, "the IO thread to connect");
    s->run->outcome.refused = passing_source_refuses(link->io_errno);
    return script_fail(s, "the IO thread has error %u: %s", link->io_errno, link->error);
}

/* MariaDB refuses two links with the same address, even if one is cut. That one is made again when it is needed. */
static const struct view_channel *find_cut_twin(const struct script *s, const struct view_channel *link)
{
    const struct verb *verb = &s->run->verb;

    for (uint8_t i = 0; i < s->facts->outside_n; i++) {
        const struct view_channel *other = &s->facts->channels[s->facts->channels_n + i];
        bool is_twin = other->source_port == verb->source_port && text_equal(other->source_host, verb->source_host);
        if (other == link || !is_twin || !view_is_link(other)) continue;
        if (other->io == VIEW_IO_NO && is_drained(s, other)) return other;
    }
    return NULL;
}

enum verb_next script_link(struct script *s)
{
    const struct verb *verb = &s->run->verb;
    const struct view_channel *link = view_find_link(s->facts, verb->link);

    if ((s->run->stage & STAGE_SENT) != 0) return judge_link(s, link);
    /* A6: the flag acts on all receivers of a server, so it would acknowledge for the other cluster. */
    if (s->facts->replica_enabled) return script_fail(s, "its semi-sync replica flag is on");
    if (verb->is_async && s->facts->source_enabled && script_once(s, STAGE_NO_SOURCE))
        return script_stop_being_source(s);
    if (link != NULL && link->io != VIEW_IO_NO) return stop_receiver(s, link);
    /* An applier with a backlog is not stopped here: its next commit may wait for an acknowledgement. */
    if (link != NULL && (!verb->may_refetch || link->applier) && !is_drained(s, link)) return await_drain(s, link);
    if (link != NULL && link->applier && are_commits_stalled(s)) { /* An earlier attempt has started it. */
        MARK(link_is_not_pointed_while_stalled);
        return script_poll(s, "a commit to be acknowledged");
    }
    const struct view_channel *twin = find_cut_twin(s, link);
    if (twin != NULL) return drop_link(s, twin);
    s->run->stage |= STAGE_SENT;
    s->run->secret = true;
    script_block(s);
    s->dialect->point_link(s, link);
    return script_send(s);
}
