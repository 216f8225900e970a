/* MariaDB's statements in a dry run: mysql/outline.h. PURE.
 *
 * The scripts decide by the server's answers, so they cannot run without one. tests/integ/test_switchover.py compares
 * these lines with what the servers get. */
#include "mysql/mariadb/mariadb.h"
#include "mysql/mariadb/verbs.h"

static void add_on_channel(struct text *sql, const struct view_facts *facts, const char *head, const char *tail)
{
    maria_add_statement(sql, head, facts->channels_n > 0 ? facts->channels[0].name : "", tail);
    text_add(sql, ";\n");
}

static const char set_position[] = "SET GLOBAL gtid_slave_pos = ...; -- all that it has\n";

static void add_follow(const struct verb *verb, const struct view_facts *facts, struct text *sql)
{
    char options[2 * FSM_ADDRESS_SIZE + 128];
    struct text t = TEXT_ON(options);

    text_add(&t, "TO MASTER_HOST=");
    text_add_sql(&t, verb->source_host);
    text_addf(&t, ", MASTER_PORT=%u, ..., MASTER_USE_GTID=slave_pos, ...", (unsigned)verb->source_port);
    if (facts->channels_n == 0 && !verb->is_acker) text_add(sql, set_position);
    if (facts->source_enabled) text_add(sql, "SET GLOBAL rpl_semi_sync_master_enabled = 0;\n");
    if (facts->channels_n > 0) add_on_channel(sql, facts, "STOP SLAVE", "IO_THREAD");
    if (facts->channels_n > 0) add_on_channel(sql, facts, "STOP SLAVE", "");
    text_addf(sql, "SET GLOBAL rpl_semi_sync_slave_enabled = %d;\n", (int)verb->is_acker);
    add_on_channel(sql, facts, "CHANGE MASTER", options);
    add_on_channel(sql, facts, "START SLAVE", "");
}

static void add_promote(const struct verb *verb, const struct view_facts *facts, struct text *sql)
{
    add_on_channel(sql, facts, "STOP SLAVE", "");
    text_add(sql, "SET GLOBAL rpl_semi_sync_slave_enabled = 0;\n");
    if (!verb->is_async) {
        text_add(sql, "SET GLOBAL rpl_semi_sync_master_timeout = 4294967295;\n"
                      "SET GLOBAL rpl_semi_sync_master_wait_point = 'AFTER_SYNC';\n"
                      "SET GLOBAL rpl_semi_sync_master_wait_no_slave = 1;\n");
    }
    text_addf(sql, "SET GLOBAL rpl_semi_sync_master_enabled = %u;\n", (unsigned)verb->k);
}

static void add_on_link(struct text *sql, const struct verb *verb, const char *head, const char *tail)
{
    maria_add_statement(sql, head, verb->link, tail);
    text_add(sql, ";\n");
}

static void add_link(const struct verb *verb, const struct view_facts *facts, struct text *sql)
{
    if (view_find_link(facts, verb->link) != NULL) add_on_link(sql, verb, "STOP SLAVE", "");
    maria_add_statement(sql, "CHANGE MASTER", verb->link, "TO MASTER_HOST=");
    text_add_sql(sql, verb->source_host);
    text_addf(sql, ", MASTER_PORT=%u, ..., MASTER_USE_GTID=current_pos, ...;\n", (unsigned)verb->source_port);
    add_on_link(sql, verb, "START SLAVE", verb->until[0] != '\0' ? "UNTIL master_gtid_pos = ..." : "");
}

void verb_mariadb_outline(const struct verb *verb, const struct view_facts *facts, struct text *sql)
{
    const char *park = facts->events.on_n > 0 ? "ALTER DEFINER=... EVENT ... DISABLE ON SLAVE;\n" : "";
    const char *evict = "KILL CONNECTION ...; -- each client\n";

    switch ((int)verb->kind) {
    case VERB_CLOSE: text_addf(sql, "SET GLOBAL read_only = 1;\n%s%s", evict, park); return;
    case VERB_FREEZE:
        text_addf(sql, "%sSET GLOBAL read_only = 1;\n%sFLUSH TABLES WITH READ LOCK; -- until its replicas leave\n",
                  park, verb->is_acker ? set_position : "");
        return;
    case VERB_EVICT: text_add(sql, evict); return;
    case VERB_REVOKE: add_on_channel(sql, facts, "STOP SLAVE", "IO_THREAD"); return;
    case VERB_PROMOTE: add_promote(verb, facts, sql); return;
    case VERB_FOLLOW: add_follow(verb, facts, sql); return;
    case VERB_CLEAR:
        add_on_channel(sql, facts, "RESET SLAVE", "ALL");
        if (facts->events.parked_n > 0) text_add(sql, "ALTER DEFINER=... EVENT ... ENABLE;\n");
        return;
    case VERB_CUT: add_on_link(sql, verb, "STOP SLAVE", "IO_THREAD"); return;
    case VERB_LINK: add_link(verb, facts, sql); return;
    case VERB_UNLINK:
        add_on_link(sql, verb, "STOP SLAVE", "");
        add_on_link(sql, verb, "RESET SLAVE", "ALL");
        return;
    default: MUST_NOT_REACH();
    }
}
