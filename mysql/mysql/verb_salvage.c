/* SALVAGE: executes the rest of the relay log on a replica whose two threads are stopped. PURE.
 *
 * MySQL keeps the relay log, so the applier is started alone. Failure mode: it stops on an error: the verb reports
 * that, and the relay log stays. */
#include "mysql/mysql/verbs.h"

enum { STAGE_NO_SOURCE = 1u << 0, STAGE_STARTED = 1u << 1 };

static enum verb_next decide(struct script *s)
{
    const struct view_facts *facts = s->facts;
    const struct view_channel *channel = &facts->channels[0];

    if (facts->channels_n == 0) return script_done(s);
    if (facts->channels_n > 1) return script_fail(s, "the server has %u channels, expected one", facts->channels_n);
    if (channel->io != VIEW_IO_NO) return script_fail(s, "its receiver was started meanwhile");
    s->run->outcome.forgotten = !script_has_all_received(s);
    if (!s->run->outcome.forgotten) return script_done(s);
    if (!facts->read_only) {
        return script_fail(s, "it is writable: make it read-only, then Regent executes its relay log");
    }
    if (facts->source_enabled && script_once(s, STAGE_NO_SOURCE)) return script_stop_being_source(s);
    if (channel->applier) return script_poll_applier(s, "the applier to execute what the relay log holds");
    if (!script_once(s, STAGE_STARTED)) {
        return script_fail(s, "its applier has stopped; the relay log is kept, do not change its source (error %u: %s)",
                           channel->sql_errno, channel->error);
    }
    my_start_applier(s, channel->name);
    return script_send(s);
}

enum verb_next my_salvage(struct script *s)
{
    enum verb_next next = decide(s);

    /* Not stuck when only the deadline has passed: the applier still runs. */
    s->run->outcome.stuck = next == VERB_END && s->run->outcome.state == VERB_STATE_FAILED && s->run->left_ms > 0;
    return next;
}
