/* Changing the source where declared filters leave gaps in the binary logs. PURE.
 *
 * A replica's position counts the transactions that it leaves out, and its binary log lacks them. As a source it
 * refuses a replica that stands at one of those (error 1236):
 * - behind the last logged transaction of that master, always. So a server logs its position before it serves others,
 *   or leaves that master: a statement without effect, under the GTID that it has left out last;
 * - between two logged ones, if the receiver connects with gtid_strict_mode. So that is off while it connects.
 * No position moves, and a replica that is ahead of its source is still refused. */
#include "mysql/mariadb/verbs.h"

enum { DOMAINS_MAX = 5 }; /* So many fit in a request. */

#define AS_BEFORE "SET SESSION sql_log_bin = 0, server_id = DEFAULT, gtid_domain_id = DEFAULT;"

static void begin_logging(struct script *s)
{
    script_block(s);
    /* Without BINLOG REPLAY the replicas that have as much as this server can still follow it. */
    text_add(&s->sql, "DECLARE EXIT HANDLER FOR 1227 SET SESSION sql_log_bin = 0;\n"
                      "DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN " AS_BEFORE " RESIGNAL; END;\n");
}

bool maria_log_position(struct script *s)
{
    const struct view_facts *f = s->facts;
    struct gtid_pos executed, binlog;
    unsigned logged_n = 0;

    if (f->source_enabled) return false;       /* The statement would wait for an acker. */
    if (!f->log_replica_updates) return false; /* Its log lacks more than the filters leave out. */
    if (gtid_pos_parse(&executed, f->executed) != 0 || gtid_pos_parse(&binlog, f->binlog) != 0) return false;
    for (const struct gtid_domain *d = executed.d; d < executed.d + executed.n && logged_n < DOMAINS_MAX; d++) {
        const struct gtid_domain *last = gtid_pos_last(&binlog, d->domain);
        if (last != NULL && last->seq >= d->seq) continue;
        if (logged_n++ == 0) begin_logging(s);
        script_guard(s);
        text_addf(&s->sql, "SET SESSION server_id = %u, gtid_domain_id = %u;\n"
                           "SET SESSION sql_log_bin = 1, gtid_seq_no = %llu;\n%s" AS_BEFORE "\n",
                  d->server, d->domain, (unsigned long long)d->seq, script_schema);
    }
    return logged_n > 0;
}

/* The caller has seen that the server has no transaction of its own, which is what the mode protects the applier from.
 * A receiver that ran alone would look like an operator's work. No guard may keep the mode from being set back. */
void maria_start_in_gap(struct script *s, const char *channel)
{
    script_guard(s);
    text_add(&s->sql, "BEGIN DECLARE polls INT DEFAULT 0;\n"
                      "DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN SET GLOBAL gtid_strict_mode = 1; RESIGNAL; END;\n"
                      "SET GLOBAL gtid_strict_mode = 0;\n");
    maria_on_channel(s, "START", channel, "");
    text_add(&s->sql, "WHILE polls < 300 AND EXISTS (SELECT 1 FROM information_schema.PROCESSLIST WHERE USER ="
                      " 'system user' AND COMMAND IN ('Connect', 'Slave_IO') AND IFNULL(STATE, '') NOT RLIKE"
                      " 'to send event|relay log') DO SET polls = polls + 1 + SLEEP(0.005); END WHILE;\n"
                      "SET GLOBAL gtid_strict_mode = 1;\nEND;\n");
}
