/* REJOIN: a replaced master becomes a replica of its successor, which began at the verb's target. PURE. */
#include "mysql/mysql/verbs.h"

enum { STAGE_EVENTS = 1u << 8 }; /* The lower ones are those of FOLLOW. */

enum verb_next my_rejoin(struct script *s)
{
    const struct view_facts *facts = s->facts;

    if (s->run->verb.kind == VERB_REJOIN && facts->channels_n > 0) return script_follow(s);
    if (!facts->read_only) return script_fail(s, "it is writable: it must be closed first");
    if (facts->events.on_n > 0 && script_once(s, STAGE_EVENTS)) return my_events_park(s);
    if (s->run->verb.kind == VERB_REJOIN && script_contains(s, s->run->verb.target, facts->binlog)) {
        return script_follow(s);
    }
    s->run->outcome.diverged = true;
    return script_fail(s, "it has transactions that its successor lacks");
}
