/* The clients of the old master in a switchover: GRACE and SETTLE before the freeze, EVICT after it. PURE.
 *
 * A server does not show the age of a session, only its id. So GRACE notes the newest id, and waits. A session that is
 * older and still there belongs to a pool, and will not leave. SETTLE waits for the others, while proxies send no more.
 *
 * Failure modes: a client takes longer: the verb is done all the same; the control session was lost, and the id with
 * it: SETTLE waits for its whole time. */
#include "mysql/verbs/verbs.h"

enum { STAGE_WAITED = 1u << 0, STAGE_SENT = 1u << 1, STAGE_LAST = 1u << 2 };
enum { MARK_SPARED_ID = 1, MARK_PAUSE_MS }; /* The first mark is that of script_waited_ms(). */
enum {
    STATEMENT_MS = 10,
    TRANSACTION_MS = 110, /* InnoDB renews its list of transactions only when it was not read for 100 ms. */
};

#define WRITERS "(SELECT trx_mysql_thread_id FROM information_schema.INNODB_TRX WHERE trx_rows_modified > 0)"
#define OTHERS " FROM information_schema.PROCESSLIST WHERE ID <> CONNECTION_ID() AND USER <> 'system user'"

const char *script_question(enum verb_kind kind)
{
    switch ((int)kind) {
    case VERB_FREEZE: /* Before the positions, which are final only under that lock. */
        return "SELECT IS_USED_LOCK('regent.frozen') AS frozen_by;\n";
    case VERB_SETTLE:
        return "SELECT ID AS client_id" OTHERS " AND ID > IFNULL(@regent_newest, 0) AND COMMAND NOT LIKE 'Binlog%'"
               " LIMIT 1;\n";
    case VERB_EVICT: /* A session leaves its command only when it has sent the answer. The ids must fit a request. */
        return "SELECT ID AS client_id, ID IN " WRITERS " AS has_written" OTHERS " AND (COMMAND IN ('Query',"
               " 'Execute', 'Bulk_execute') OR ID IN " WRITERS ") ORDER BY has_written DESC LIMIT 250;\n";
    default: return "";
    }
}

static bool has_clients(const struct script *s)
{
    return script_cell(s->result, 0, "client_id") != NULL;
}

/* It does not poll the transactions, for EVICT needs a new list of them. */
enum verb_next script_grace(struct script *s)
{
    if (script_once(s, STAGE_SENT)) {
        script_block(s);
        text_add(&s->sql, s->run->verb.has_proxy
                              ? "SET @regent_newest = (SELECT MAX(ID) FROM information_schema.PROCESSLIST);\n"
                              : "SELECT ID AS client_id" OTHERS " AND ID IN " WRITERS " LIMIT 1;\n");
        return script_send(s);
    }
    bool is_needed = s->run->verb.has_proxy || has_clients(s);
    return is_needed && script_once(s, STAGE_WAITED) ? script_pause(s, s->run->verb.patience_ms) : script_done(s);
}

enum verb_next script_settle(struct script *s)
{
    if (has_clients(s) && script_waited_ms(s) < s->run->verb.patience_ms) return script_pause(s, STATEMENT_MS);
    return script_done(s);
}

/* --- EVICT --- */

/* Appends the condition that spares the sessions which may be owed the answer to a commit. False: there is none. */
static bool spare_busy(struct script *s, struct text *where)
{
    struct db_reader in = db_reader_of(s->result, "client_id");
    uint64_t *mark = s->run->mark, newest = 0;

    mark[MARK_PAUSE_MS] = STATEMENT_MS;
    for (uint32_t r = 0; in.set != NULL && r < in.set->rows_n; r++) {
        uint64_t id = db_read_u64(&in, r, "client_id", 0);
        if (id == 0 || (mark[MARK_SPARED_ID] != 0 && id > mark[MARK_SPARED_ID])) continue;
        text_addf(where, "%s%llu", newest == 0 ? " AND ID NOT IN (" : ",", (unsigned long long)id);
        if (id > newest) newest = id;
        if (db_read_u64(&in, r, "has_written", 0) != 0) mark[MARK_PAUSE_MS] = TRANSACTION_MS;
    }
    if (newest != 0) text_add(where, ")");
    mark[MARK_SPARED_ID] = newest;
    return newest != 0;
}

/* Connection pools would keep their sessions, and send writes to a replica. But a client that loses its session at a
 * COMMIT cannot tell what became of it, so it first gets its OK or its error. Later rounds end those that were
 * spared. */
enum verb_next script_evict(struct script *s)
{
    struct verb_run *run = s->run;
    char buffer[VERB_SQL_SIZE / 2];
    struct text where = TEXT_ON(buffer);

    if ((run->stage & STAGE_LAST) != 0) return script_done(s);
    if (!script_once(s, STAGE_SENT)) {
        run->stage &= ~(unsigned)STAGE_SENT;
        return script_pause(s, (uint32_t)run->mark[MARK_PAUSE_MS]);
    }
    if (script_once(s, STAGE_WAITED)) run->mark[MARK_SPARED_ID] = 0; /* The verb may have begun again. */
    text_addf(&where, "ID <> IFNULL(IS_USED_LOCK('regent.close'), 0) AND %s", s->dialect->sessions.is_client);
    if (run->mark[MARK_SPARED_ID] != 0) {
        text_addf(&where, " AND ID <= %llu", (unsigned long long)run->mark[MARK_SPARED_ID]);
    }
    bool spares = script_waited_ms(s) < run->verb.patience_ms && spare_busy(s, &where);
    text_add(&where, s->dialect->sessions.order);
    if (where.cut) return script_fail(s, "the ids of its sessions do not fit into a statement");
    if (!spares || run->verb.leaves_busy) run->stage |= STAGE_LAST;
    script_block_and_kill(s, buffer);
    if (spares && s->dialect->refuse_frozen != NULL) s->dialect->refuse_frozen(s);
    return script_send(s);
}
