/* Decides when a verb loads the foreign keys: mysql/cascades.h. PURE. */
#include "mysql/cascades.h"

#include "model/relay_log.h"
#include "mysql/mysql/verbs.h"

static bool has_channel_stopped_since_start(const struct view_facts *facts)
{
    for (unsigned c = 0; c < script_channels(facts); c++) {
        if (!facts->channels[c].applier && relay_log_may_be_torn(&facts->channels[c])) return true;
    }
    return false;
}

static bool may_start_first_applier(const struct verb *verb, const struct view_facts *facts)
{
    enum verb_kind kind = verb->kind;

    if (kind == VERB_REJOIN) return true;
    if (kind == VERB_FOLLOW && facts->channels_n == 0) {
        /* Clients wait for the old master of a switchover, which has their tables open. */
        return verb->until[0] == '\0' || verb->step != STEP_ESTABLISH;
    }
    bool may_start = kind == VERB_FOLLOW || kind == VERB_APPLY || kind == VERB_CATCH_UP || kind == VERB_SALVAGE ||
                     kind == VERB_FORGET_OWN || kind == VERB_LINK;
    return may_start && has_channel_stopped_since_start(facts);
}

bool my_loads_cascades(struct script *s)
{
    /* Only once: with many tables it outlasts the verb, and the next attempt must get past it. */
    if (s->run->cascades_started_s == s->facts->started_s) return false;
    if (!may_start_first_applier(&s->run->verb, s->facts)) return false;
    s->run->cascades_started_s = s->facts->started_s;
    s->run->is_loading_cascades = true;
    text_add(&s->sql, CASCADES_LOAD_SQL ";\n");
    return true;
}
