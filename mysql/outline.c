/* The statements of MariaDB and MySQL in a dry run: outline.h. PURE.
 *
 * The scripts decide by the server's answers, so they cannot run without one. tests/integ/test_switchover.py compares
 * these lines with what the servers get. */
#include "mysql/outline.h"

#include "mysql/flavour.h"

struct outline {
    const struct verb *verb;
    const struct view_facts *facts;
    bool is_mariadb;
    const char *channel; /* The verb's link, or else the channel of the cluster. */
    struct text *sql;
};

static const char set_position[] = "SET GLOBAL gtid_slave_pos = ...; -- all that it has\n";

static void add_on_channel(const struct outline *o, const char *action, const char *part)
{
    const char *space = part[0] != '\0' ? " " : "";

    text_addf(o->sql, "%s %s ", action, words_for(o->facts, WORD_REPLICA));
    if (!o->is_mariadb) text_addf(o->sql, "%s%sFOR CHANNEL ", part, space);
    text_add_sql(o->sql, o->channel);
    if (o->is_mariadb) text_addf(o->sql, "%s%s", space, part);
    text_add(o->sql, ";\n");
}

static void add_change(const struct outline *o)
{
    const char *source = words_for(o->facts, WORD_SOURCE);
    bool is_link = o->verb->kind == VERB_LINK;

    text_addf(o->sql, "%s%s", words_for(o->facts, WORD_CHANGE_SOURCE), o->is_mariadb ? " " : "");
    if (o->is_mariadb) text_add_sql(o->sql, o->channel);
    text_addf(o->sql, " TO %s_HOST=", source);
    text_add_sql(o->sql, o->verb->source_host);
    text_addf(o->sql, ", %s_PORT=%u, ...", source, (unsigned)o->verb->source_port);
    if (o->is_mariadb) text_addf(o->sql, ", MASTER_USE_GTID=%s, ...", is_link ? "current_pos" : "slave_pos");
    else if (is_link) text_addf(o->sql, " FOR CHANNEL '%s'", o->channel);
    text_add(o->sql, ";\n");
}

static void add_semi_sync(const struct outline *o, enum word variable, const char *value)
{
    if (o->facts->mysql.lacks_semi_sync) return;
    text_addf(o->sql, "SET GLOBAL %s = %s;\n", words_for(o->facts, variable), value);
}

static void add_follow(const struct outline *o)
{
    bool has_channel = o->facts->channels_n > 0;

    if (o->is_mariadb && !has_channel && !o->verb->is_acker) text_add(o->sql, set_position);
    if (o->facts->source_enabled) add_semi_sync(o, WORD_SOURCE_ENABLED, "0");
    if (has_channel) add_on_channel(o, "STOP", "IO_THREAD");
    if (has_channel && o->is_mariadb) add_on_channel(o, "STOP", "");
    add_semi_sync(o, WORD_REPLICA_ENABLED, o->verb->is_acker ? "1" : "0");
    add_change(o);
    add_on_channel(o, "START", "");
}

static void add_promote(const struct outline *o)
{
    add_on_channel(o, "STOP", "");
    add_semi_sync(o, WORD_REPLICA_ENABLED, "0");
    if (!o->verb->is_async) {
        add_semi_sync(o, WORD_SOURCE_TIMEOUT, "4294967295");
        add_semi_sync(o, WORD_WAIT_POINT, "'AFTER_SYNC'");
        add_semi_sync(o, WORD_WAIT_NO_REPLICA, "1");
    }
    add_semi_sync(o, WORD_SOURCE_ENABLED, o->verb->k > 0 ? "1" : "0");
    if (o->verb->is_async || !o->facts->set || o->facts->durable) return;
    text_add(o->sql, "SET GLOBAL sync_binlog = 1;\nSET GLOBAL innodb_flush_log_at_trx_commit = 1;\n"
                     "FLUSH NO_WRITE_TO_BINLOG ENGINE LOGS, BINARY LOGS;\n");
}

static void add_park(const struct outline *o)
{
    if (o->facts->events.on_n == 0) return;
    text_addf(o->sql, "ALTER DEFINER=... EVENT ... %s;\n", words_for(o->facts, WORD_DISABLE_ON_REPLICA));
}

static void add_verb(const struct outline *o)
{
    const char *closed = o->is_mariadb ? "read_only" : "super_read_only";
    const char *evict = o->is_mariadb ? "KILL CONNECTION ..." : "CALL regent.end_sessions_1(...)";

    switch ((int)o->verb->kind) {
    case VERB_ROTATE: text_add(o->sql, "FLUSH NO_WRITE_TO_BINLOG BINARY LOGS;\n"); return;
    case VERB_REIGN_ROW: text_add(o->sql, "INSERT INTO regent.reign ...;\n"); return;
    case VERB_OPEN: text_add(o->sql, "SET GLOBAL read_only = 0;\n"); return;
    case VERB_CLOSE:
        text_addf(o->sql, "SET GLOBAL %s = 1;\n%s; -- each client\n", closed, evict);
        add_park(o);
        return;
    case VERB_FREEZE:
        add_park(o);
        text_addf(o->sql, "SET GLOBAL %s = 1;\n", closed);
        if (o->is_mariadb && o->verb->is_acker) text_add(o->sql, set_position);
        if (o->is_mariadb) text_add(o->sql, "FLUSH TABLES WITH READ LOCK; -- until its replicas leave\n");
        return;
    case VERB_EVICT: text_addf(o->sql, "%s; -- each client\n", evict); return;
    case VERB_REVOKE:
    case VERB_CUT: add_on_channel(o, "STOP", "IO_THREAD"); return;
    case VERB_PROMOTE: add_promote(o); return;
    case VERB_FOLLOW: add_follow(o); return;
    case VERB_CLEAR:
        add_on_channel(o, "RESET", "ALL");
        if (o->facts->events.parked_n > 0) text_add(o->sql, "ALTER DEFINER=... EVENT ... ENABLE;\n");
        return;
    case VERB_LINK:
        if (o->is_mariadb && view_find_link(o->facts, o->channel) != NULL) add_on_channel(o, "STOP", "");
        add_change(o);
        add_on_channel(o, "START", o->is_mariadb && o->verb->until[0] != '\0' ? "UNTIL master_gtid_pos = ..." : "");
        return;
    case VERB_UNLINK:
        add_on_channel(o, "STOP", "");
        add_on_channel(o, "RESET", "ALL");
        return;
    default: MUST_NOT_REACH();
    }
}

void verb_outline(enum fsm_flavour flavour, const struct verb *verb, const struct view_facts *facts, struct text *sql)
{
    const struct flavour *module = flavour_find(flavour);
    struct outline o = {.verb = verb, .facts = facts, .is_mariadb = flavour == FLAVOUR_MARIADB, .sql = sql};

    if (verb->kind == VERB_CUT || verb->kind == VERB_LINK || verb->kind == VERB_UNLINK) o.channel = verb->link;
    else o.channel = facts->channels_n > 0 ? facts->channels[0].name : "";
    if (module->outline_of_verb != NULL) module->outline_of_verb(verb, facts, sql);
    else add_verb(&o);
}
