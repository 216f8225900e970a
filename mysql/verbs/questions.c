/* The scripts' questions about the facts of a server. PURE. */
#include <stdlib.h>

#include "lib/base/mark.h"
#include "model/position.h"
#include "mysql/verbs/verbs.h"

bool script_contains(const struct script *s, const char *whole, const char *part)
{
    return position_contains(s->run->flavour, whole, part);
}

bool script_has_executed(const struct script *s)
{
    return s->dialect->place(s->facts, s->run->verb.target) == PLACE_AT;
}

bool script_is_past(const struct script *s)
{
    if (s->dialect->place(s->facts, s->run->verb.target) == PLACE_PAST) MARK(verb_is_past_target);
    return s->dialect->place(s->facts, s->run->verb.target) == PLACE_PAST;
}

enum verb_next script_fail_past(struct script *s, const char *what)
{
    s->run->outcome.diverged = true;
    return script_fail(s, "%s: it executed %s, not the target %s: a transaction of another origin may be in the place "
                          "of an acknowledged one; compare the binlogs, save its data directory, then rebuild it",
                       what, s->facts->executed, s->run->verb.target);
}

bool script_has_all_received(const struct script *s)
{
    for (unsigned c = 0; c < script_channels(s->facts); c++) {
        if (!script_contains(s, s->facts->executed, s->facts->channels[c].received)) return false;
    }
    return true;
}

bool script_is_in_first_second(const struct script *s)
{
    return strtoull(s->run->clock, NULL, 10) == s->facts->started_s;
}

const char *script_master_refusal(const struct script *s)
{
    const struct view_facts *facts = s->facts;

    if (!s->run->verb.is_master) return NULL;
    if (script_is_receiving(facts)) return "declared master, but it replicates from another server";
    if (facts->source_enabled && facts->source_clients == 0) {
        return "semi-sync is on and no replica acknowledges: commits wait; attach the backup master first";
    }
    return NULL;
}
