/* A replica whose source is a master that was replaced, or was given to it by a move that failed. PURE. Private.
 *
 * Its channel looks like one that an operator has chosen. Only the plans that have ended tell the two apart. */
#ifndef REGENT_PLAN_DUE_OLD_SOURCE_H
#define REGENT_PLAN_DUE_OLD_SOURCE_H

#include "plan/rules/work.h"

/* NULL: it has none, or several. */
static inline const struct view_channel *only_channel(const struct view_facts *f)
{
    return f->channels_n == 1 ? &f->channels[0] : NULL;
}

/* The replica to which a move has pointed it before that move failed: the candidate, or, if it is the candidate, the
 * replica from which it fetched. None: it has another source. That channel works again when that source follows the
 * master, so that its threads do not show the failure. */
uint8_t old_source_find_of_failed_move(const struct work *w, uint8_t server);
/* True when it gets the master's writes through a server that was master, or that a failed move has given it, and
 * not by an operator's choice. */
bool old_source_feeds(const struct work *w, uint8_t server);
/* True when its source is a replaced master: a failover ended while the replica still applied, or could not be reached.
 * Also when a failed move has given it that source. Not true for a replica that an operator made receive from another
 * replica. */
bool old_source_remains(const struct work *w, uint8_t server);
/* True when its source was master, and the next one has begun with all that it had received. A comparison with the
 * master would not do: after a loss MariaDB uses the same numbers again. */
bool old_source_has_left_no_tail(const struct work *w, const struct view_facts *f);
/* The replaced master whose unreplicated transactions it has received, if that server still has all of them.
 * FSM_SERVER_NONE: there is none. */
uint8_t old_source_find_with_tail(const struct work *w, const struct view_facts *f);

#endif
