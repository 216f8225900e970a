/* INSPECT: finds the work that a switchover would wait for, or cut off. PURE.
 *
 * That is DDL, a statement that has run for two seconds, a transaction of that age that has changed or locked rows,
 * LOCK INSTANCE FOR BACKUP, and a prepared XA transaction without a session. Other locks of the whole server hold up
 * the takeover before this script (locks.c). The verb fails while there is such work, and lists it; with
 * verb.ends_locks it ends the sessions. On the candidate only the lock of a backup counts. */
#include "lib/base/mark.h"
#include "mysql/verbs/verbs.h"

enum { STAGE_ASKED = 1u << 0, STAGE_ENDED = 1u << 1 };

/* InnoDB gives the start in the time zone of the host. */
#define AGE_S "TIMESTAMPDIFF(SECOND, trx_started, CONVERT_TZ(NOW(), '+00:00', 'SYSTEM'))"

/* A format for sessions.is_client, sessions.locks_ddl, and whether it is the master. */
#define IS_IN_THE_WAY                                                                                                 \
    "%s AND (%s OR %d AND (INFO IS NOT NULL AND TIME >= 2 OR INFO RLIKE '(?s)^([[:space:]]|/[*].*?[*]/)*(ALTER"       \
    "|CREATE|DROP|RENAME|TRUNCATE|OPTIMIZE|REPAIR)[[:space:]]' OR ID IN (SELECT trx_mysql_thread_id FROM"             \
    " information_schema.INNODB_TRX WHERE trx_rows_modified + trx_rows_locked > 0 AND " AGE_S " >= 2)))"

static const char question[] =
    "SELECT ID AS blocker_id, CONCAT('session ', ID, ' of ', USER, '@', HOST, ': ', IF(INFO IS NULL, IFNULL("
    "CONCAT('a transaction, open for ', " AGE_S ", ' s, changed rows: ', trx_rows_modified), 'a backup lock'),"
    " CONCAT('for ', TIME, ' s at ', LEFT(REGEXP_REPLACE(INFO, '[[:space:]]+', ' '), 60)))) AS blocker FROM"
    " information_schema.PROCESSLIST LEFT JOIN information_schema.INNODB_TRX ON trx_mysql_thread_id = ID WHERE ID <>"
    " CONNECTION_ID() AND " IS_IN_THE_WAY " UNION ALL SELECT 0, 'a transaction without a session: see XA RECOVER' FROM"
    " information_schema.INNODB_TRX WHERE trx_mysql_thread_id = 0 AND trx_rows_modified > 0 AND " AGE_S " >= 2"
    " AND %d LIMIT 1000;\n";

static enum verb_next end_sessions(struct script *s, struct db_reader *in)
{
    const struct dialect_sessions *sessions = &s->dialect->sessions;
    char where[1280];
    struct text text = TEXT_ON(where), ended = TEXT_ON(s->run->outcome.ended);

    for (uint32_t r = 0; r < in->set->rows_n; r++) {
        if (db_read_u64(in, r, "blocker_id", 0) == 0) continue;
        text_addf(&ended, "%s%s", ended.len == 0 ? "ended for a switchover: " : "; ", db_text(in, r, "blocker"));
    }
    text_addf(&text, IS_IN_THE_WAY " AND %s", sessions->is_client, sessions->locks_ddl, !s->run->verb.is_candidate,
              sessions->is_not_committing);
    MUST(!text.cut);
    script_block_and_kill(s, where);
    return script_send(s);
}

enum verb_next script_inspect(struct script *s)
{
    struct db_reader in = db_reader_of(s->result, "blocker_id");
    const struct dialect_sessions *sessions = &s->dialect->sessions;
    bool is_master = !s->run->verb.is_candidate;

    if (s->run->verb.needs_open && s->facts->read_only) {
        MARK(inspect_finds_master_closed);
        return script_fail(s, "it is read-only, so it was restarted or closed meanwhile");
    }
    if ((s->run->stage & STAGE_ENDED) != 0) return script_fail(s, "long transactions have not ended in time");
    if (script_once(s, STAGE_ASKED)) {
        script_block(s);
        text_addf(&s->sql, question, sessions->is_client, sessions->locks_ddl, is_master, is_master);
        return script_send(s);
    }
    if (in.set == NULL) return script_fail(s, "the process list cannot be read");
    if (in.set->rows_n == 0) return script_done(s);
    struct text list = TEXT_ON(s->run->outcome.sessions);
    for (uint32_t r = 0; r < in.set->rows_n; r++) text_addf(&list, "%s\n", db_text(&in, r, "blocker"));
    if (s->run->verb.ends_locks && script_once(s, STAGE_ENDED)) return end_sessions(s, &in);
    if (!is_master) return script_fail(s, "a backup has locked it: wait until that ends, or let --kill-after end it");
    return script_fail(s, "long transactions or statements are in the way (%u): wait until they end, or let "
                          "--kill-after end them", in.set->rows_n);
}
