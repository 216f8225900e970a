/* TUNE: shortens slave_net_timeout, and sets super_read_only on a replica. Former values are kept in regent.former,
 * from which `regent cluster remove` restores them. PURE.
 *
 * The table is local, as regent.fence is. The first value of a setting stays, until it was restored: then it is NULL,
 * because the control account may not delete rows. */
#include "mysql/verbs/verbs.h"

enum { STAGE_SET = 1u << 0, STAGE_CLOSED = 1u << 1 };

void script_set_net_timeout(struct script *s)
{
    script_guard(s);
    text_addf(&s->sql, "SET GLOBAL %s = %d;\n", words_for(s->facts, WORD_NET_TIMEOUT), VIEW_NET_TIMEOUT_S);
}

static enum verb_next set_net_timeout(struct script *s)
{
    const char *name = words_for(s->facts, WORD_NET_TIMEOUT);
    char quoted[FSM_NAME_SIZE];
    struct text text = TEXT_ON(quoted);

    if (!script_once(s, STAGE_SET)) return script_fail(s, "%s does not show the value that was set", name);
    text_add_sql(&text, name);
    script_block(s);
    s->dialect->keep_former(s, script_guard, quoted); /* An earlier release may have enrolled the server. */
    script_set_net_timeout(s);
    return script_send(s);
}

static enum verb_next stop_admins(struct script *s)
{
    if (!script_once(s, STAGE_CLOSED)) return script_fail(s, "super_read_only is off again after it was set");
    return script_send_global(s, "super_read_only", "@@GLOBAL.read_only");
}

enum verb_next script_tune(struct script *s)
{
    if (s->run->verb.is_to_adjust) return s->dialect->adjust(s);
    if (view_is_to_tune(s->facts)) return set_net_timeout(s);
    bool only_replicates = s->facts->channels_n > 0 || s->run->verb.is_in_standby;
    return s->facts->mysql.admins_write && only_replicates ? stop_admins(s) : script_done(s);
}
