/* ACKNOWLEDGE: waits until commits flow again on the master. PURE.
 *
 * It sends nothing. MySQL counts the transactions that it skips for an attaching acker as acknowledged, so no ack stays
 * lost; and an ack in the name of an acker could be counted beside that acker's own. */
#include "mysql/mysql/verbs.h"

enum { STAGE_LOOKED = 1u << 0 };

enum { MARK_YES_TX = 0 };

enum verb_next my_acknowledge(struct script *s)
{
    if (script_once(s, STAGE_LOOKED)) s->run->mark[MARK_YES_TX] = s->facts->yes_tx;
    bool is_stalled = s->facts->wait_sessions > 0 && s->facts->yes_tx == s->run->mark[MARK_YES_TX];
    return is_stalled ? script_poll(s, "a commit to be acknowledged") : script_done(s);
}
