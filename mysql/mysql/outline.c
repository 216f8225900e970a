/* MySQL's statements in a dry run: mysql/outline.h. PURE. tests/integ/test_switchover.py compares these lines with what
 * the servers get. */
#include "mysql/mysql/module.h"
#include "mysql/mysql/verbs.h"

static void add_on_channel(struct text *sql, const struct view_facts *facts, const char *action, const char *part)
{
    my_add_on_channel(sql, facts, action, facts->channels_n > 0 ? facts->channels[0].name : "", part);
}

static void add_set(struct text *sql, const struct view_facts *facts, enum word variable, const char *value)
{
    if (!facts->mysql.lacks_semi_sync) text_addf(sql, "SET GLOBAL %s = %s;\n", words_for(facts, variable), value);
}

static void add_follow(const struct verb *verb, const struct view_facts *facts, struct text *sql)
{
    const char *source = words_for(facts, WORD_SOURCE);

    if (facts->source_enabled) add_set(sql, facts, WORD_SOURCE_ENABLED, "0");
    if (facts->channels_n > 0) add_on_channel(sql, facts, "STOP", "IO_THREAD");
    add_set(sql, facts, WORD_REPLICA_ENABLED, verb->is_acker ? "1" : "0");
    text_addf(sql, "%s TO %s_HOST=", words_for(facts, WORD_CHANGE_SOURCE), source);
    text_add_sql(sql, verb->source_host);
    text_addf(sql, ", %s_PORT=%u, ...;\n", source, (unsigned)verb->source_port);
    add_on_channel(sql, facts, "START", "");
}

static void add_promote(const struct verb *verb, const struct view_facts *facts, struct text *sql)
{
    add_on_channel(sql, facts, "STOP", "");
    add_set(sql, facts, WORD_REPLICA_ENABLED, "0");
    if (!verb->is_async) {
        add_set(sql, facts, WORD_SOURCE_TIMEOUT, "4294967295");
        add_set(sql, facts, WORD_WAIT_POINT, "'AFTER_SYNC'");
        add_set(sql, facts, WORD_WAIT_NO_REPLICA, "1");
    }
    add_set(sql, facts, WORD_SOURCE_ENABLED, verb->k > 0 ? "1" : "0");
}

static void add_park(const struct view_facts *facts, struct text *sql)
{
    if (facts->events.on_n == 0) return;
    text_addf(sql, "ALTER DEFINER=... EVENT ... %s;\n", words_for(facts, WORD_DISABLE_ON_REPLICA));
}

static void add_link(const struct verb *verb, const struct view_facts *facts, struct text *sql)
{
    const char *source = words_for(facts, WORD_SOURCE);

    text_addf(sql, "%s TO %s_HOST=", words_for(facts, WORD_CHANGE_SOURCE), source);
    text_add_sql(sql, verb->source_host);
    text_addf(sql, ", %s_PORT=%u, ... FOR CHANNEL '%s';\n", source, (unsigned)verb->source_port, verb->link);
    my_add_on_channel(sql, facts, "START", verb->link, "");
}

void verb_mysql_outline(const struct verb *verb, const struct view_facts *facts, struct text *sql)
{
    switch ((int)verb->kind) {
    case VERB_CLOSE:
        text_add(sql, "SET GLOBAL super_read_only = 1;\nCALL regent.end_sessions_1(...); -- each client\n");
        add_park(facts, sql);
        return;
    case VERB_FREEZE:
        add_park(facts, sql);
        text_add(sql, "SET GLOBAL super_read_only = 1;\n");
        return;
    case VERB_EVICT: text_add(sql, "CALL regent.end_sessions_1(...); -- each client\n"); return;
    case VERB_REVOKE: add_on_channel(sql, facts, "STOP", "IO_THREAD"); return;
    case VERB_PROMOTE: add_promote(verb, facts, sql); return;
    case VERB_FOLLOW: add_follow(verb, facts, sql); return;
    case VERB_CLEAR:
        add_on_channel(sql, facts, "RESET", "ALL");
        if (facts->events.parked_n > 0) text_add(sql, "ALTER DEFINER=... EVENT ... ENABLE;\n");
        return;
    case VERB_CUT: my_add_on_channel(sql, facts, "STOP", verb->link, "IO_THREAD"); return;
    case VERB_LINK: add_link(verb, facts, sql); return;
    case VERB_UNLINK:
        my_add_on_channel(sql, facts, "STOP", verb->link, "");
        my_add_on_channel(sql, facts, "RESET", verb->link, "ALL");
        return;
    default: MUST_NOT_REACH();
    }
}
