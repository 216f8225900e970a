/* SALVAGE: executes the rest of the relay log on a replica whose receiver is stopped. PURE. A10.
 *
 * MySQL keeps the relay log, so the applier is started alone. Failure modes:
 * - It stops on an error: the verb reports that, and the relay log stays.
 * - A power cut has torn the last event. Parallel workers may then abandon whole transactions before it, so the applier
 *   is started once more without them.
 * - The server reports transactions that are no longer in its files. When the applier has nothing left to do, the relay
 *   log is discarded, and that position with it. */
#include "model/relay_log.h"
#include "mysql/mysql/verbs.h"

enum { STAGE_NO_SOURCE = 1u << 0 };
/* Above those of FOLLOW and APPLY. */
enum { STAGE_STARTED = 1u << 16, STAGE_SERIAL = 1u << 17, STAGE_REREAD = 1u << 18, STAGE_DISCARDED = 1u << 19 };

enum { IDLE_POLLS = 90 }; /* More than a second. */

bool my_has_forgotten(const struct script *s, unsigned c)
{
    const struct view_channel *channel = &s->facts->channels[c];

    return relay_log_may_be_torn(channel) && !script_contains(s, s->facts->executed, channel->received);
}

static enum verb_next start_without_workers(struct script *s, const char *channel)
{
    my_start_with_workers(s, channel, "SQL_THREAD", 0);
    return script_send(s);
}

static enum verb_next discard(struct script *s, const char *channel)
{
    my_on_channel(s, "STOP", channel, "");
    script_guard(s);
    text_addf(&s->sql, "%s TO", words_for(s->facts, WORD_CHANGE_SOURCE));
    my_end_change(s, channel, true);
    return script_send(s);
}

/* A worker owns the GTID of its transaction, also while it waits for a lock. */
static bool stays_idle(struct script *s, const struct view_channel *channel)
{
    const char *owned = script_cell(s->result, 0, "gtid_owned");
    bool is_idle = relay_log_is_read(channel) && owned != NULL && owned[0] == '\0';

    s->run->mysql.idle_n = is_idle ? s->run->mysql.idle_n + 1 : 0;
    return s->run->mysql.idle_n >= IDLE_POLLS;
}

enum verb_next my_execute_relay_log(struct script *s)
{
    const struct view_channel *channel = &s->facts->channels[0];
    bool may_be_torn = relay_log_may_be_torn(channel);

    if (may_be_torn && stays_idle(s, channel) && script_once(s, STAGE_DISCARDED)) return discard(s, channel->name);
    if (channel->applier) return script_poll_applier(s, "the SQL thread to execute what the relay log holds");
    if (script_once(s, STAGE_STARTED)) return script_send_start_applier(s);
    if (!may_be_torn || channel->sql_errno != 0) {
        return script_fail(s, "its SQL thread has stopped; the relay log is kept, do not change its source "
                              "(error %u: %s)", channel->sql_errno, channel->error);
    }
    if (script_once(s, STAGE_SERIAL)) return start_without_workers(s, channel->name);
    /* A reading has the position from before the state of the applier. */
    if (script_once(s, STAGE_REREAD)) return script_poll_applier(s, "its last position");
    return script_fail(s, "its relay log is damaged: to do without the rest, save its files, then RESET %s there",
                       words_for(s->facts, WORD_REPLICA));
}

enum verb_next my_salvage(struct script *s)
{
    const struct view_facts *facts = s->facts;
    const struct view_channel *channel = &facts->channels[0];

    if (facts->channels_n == 0) return script_done(s);
    if (facts->channels_n > 1) return script_fail(s, "the server has %u channels, expected one", facts->channels_n);
    if (channel->io != VIEW_IO_NO) return script_fail(s, "its IO thread was started meanwhile");
    s->run->outcome.forgotten = !script_has_all_received(s);
    if (!s->run->outcome.forgotten) return script_done(s);
    if (!facts->read_only) {
        return script_fail(s, "it is writable: make it read-only, then Regent executes its relay log");
    }
    if (facts->source_enabled && script_once(s, STAGE_NO_SOURCE)) return script_stop_being_source(s);
    return my_execute_relay_log(s);
}
