/* Channels from outside of the cluster. Verbs keep them separate, and only restart their receivers. PURE.
 *
 * MariaDB has one semi-sync state for all receivers of a server (measured, 10.11). When the cluster's receiver is
 * stopped, or connects with another semi-sync flag, every other receiver fails at its next event ("could not queue
 * event from master", 1595). So the verb starts those receivers again afterwards. Their appliers keep running, so their
 * relay logs stay. */
#include "mysql/verbs/verbs.h"

enum { COULD_NOT_QUEUE = 1595, COULD_NOT_QUEUE_MYSQL = 13122 };

void script_set_outside(const struct verb *verb, struct view_facts *facts)
{
    bool is_outside[VIEW_CHANNELS_MAX] = {false};

    for (uint8_t c = 0; c < facts->channels_n; c++) {
        is_outside[c] = view_is_link(&facts->channels[c]);
        for (uint8_t i = 0; i < verb->outside_n; i++) {
            is_outside[c] |= text_equal(facts->channels[c].name, verb->outside[i]);
        }
    }
    view_set_outside(facts, is_outside);
}

/* False for a channel that an operator has stopped, and for one whose applier is stopped: a start of its receiver would
 * discard its relay log. */
static bool is_to_run(const struct view_channel *channel)
{
    bool has_failed = channel->io_errno == COULD_NOT_QUEUE || channel->io_errno == COULD_NOT_QUEUE_MYSQL;

    return channel->applier && (channel->io != VIEW_IO_NO || has_failed);
}

void script_on_outside(struct script *s, const char *action)
{
    const struct view_facts *facts = s->facts;

    for (uint8_t i = 0; i < facts->outside_n; i++) {
        const struct view_channel *channel = &facts->channels[facts->channels_n + i];
        if (is_to_run(channel)) script_on_channel(s, action, channel->name, "IO_THREAD");
    }
}

bool script_has_outside(const struct view_facts *facts)
{
    for (uint8_t i = 0; i < facts->outside_n; i++) {
        if (is_to_run(&facts->channels[facts->channels_n + i])) return true;
    }
    return false;
}

const char *script_free_name(const struct view_facts *facts)
{
    for (uint8_t i = 0; i < facts->outside_n; i++) {
        if (facts->channels[facts->channels_n + i].name[0] == '\0') return "regent";
    }
    return "";
}
