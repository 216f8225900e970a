/* MariaDB's part of FREEZE (mysql/verbs/freeze.c). PURE.
 *
 * read_only does not stop accounts with READ_ONLY ADMIN, so the second session also takes FLUSH TABLES WITH READ LOCK.
 *
 * A replica starts at gtid_slave_pos. Setting that is a write, and slow, because it truncates a table: FOLLOW does it
 * after the lock. Only a master that is the next acker must follow while it is locked, so FREEZE sets it first. */
#include "lib/longtext.h"
#include "model/words.h"
#include "mysql/mariadb/verbs.h"

/* The binary log of a restored server lacks the domains that have been idle since. Without them in its position it
 * would execute their transactions again. Writes ",7-1-5,..."; false when that does not fit. */
static bool find_idle_domains(const struct script *s, struct text *idle)
{
    const char *position = script_cell(s->result, 0, "executed_replica");
    struct gtid_pos applied, binlog;

    if (position == NULL || gtid_pos_parse(&applied, position) != 0) return false;
    if (gtid_pos_parse(&binlog, s->facts->binlog) != 0) return false;
    for (const struct gtid_domain *d = applied.d; d < applied.d + applied.n; d++) {
        if (gtid_pos_last(&binlog, d->domain) != NULL) continue;
        text_addf(idle, ",%u-%u-%llu", d->domain, d->server, (unsigned long long)d->seq);
    }
    return !idle->cut;
}

static const char too_many_domains[] = "too many of its GTID domains are not in its binary log";

/* Not from the binary log: a write since the last reading must remain a transaction of its own. */
enum verb_next maria_resume_at_freeze(struct script *s)
{
    char buffer[VERB_SQL_SIZE / 2];
    struct text idle = TEXT_ON(buffer);

    if (!find_idle_domains(s, &idle)) return script_fail(s, too_many_domains);
    script_block(s);
    script_signal_unless(s, WORDS_IS_READ_ONLY, GUARD_OPEN);
    script_statement(s, "SET GLOBAL gtid_slave_pos = CONCAT(");
    text_add_sql(&s->sql, s->facts->binlog);
    text_addf(&s->sql, ", '%s');\n", buffer);
    return script_send(s);
}

/* A position that is too long for a statement can only be copied on the server. */
static bool sets_position(const struct script *s)
{
    return s->run->verb.is_acker || longtext_is_name(s->facts->binlog);
}

enum verb_next maria_send_freeze(struct script *s)
{
    char buffer[VERB_SQL_SIZE / 2];
    struct text idle = TEXT_ON(buffer);

    if (!find_idle_domains(s, &idle)) return script_fail(s, too_many_domains);
    text_add(&s->sql, script_session_settings);
    text_addf(&s->sql, "SET SESSION lock_wait_timeout = %u;\n", s->run->verb.patience_ms / 1000 + 1);
    script_block(s);
    text_add(&s->sql, "DECLARE CONTINUE HANDLER FOR 1947 BEGIN END;\n"); /* The binary log has grown meanwhile. */
    script_signal_unless(s, "GET_LOCK('regent.close', 1) <=> 1", GUARD_LOCK_BUSY);
    script_guard_aside(s);
    text_add(&s->sql, "SET GLOBAL read_only = 1;\n");
    if (sets_position(s)) {
        script_guard_aside(s);
        text_addf(&s->sql, "SET GLOBAL gtid_slave_pos = CONCAT(@@GLOBAL.gtid_binlog_pos, '%s');\n", buffer);
    }
    script_guard_aside(s);
    text_add(&s->sql, "FLUSH TABLES WITH READ LOCK;\nSET @regent = GET_LOCK('regent.frozen', 1);\n");
    return script_send_aside(s);
}

bool maria_can_resume(const struct script *s)
{
    const char *position = script_cell(s->result, 0, "executed_replica");

    return !sets_position(s) || (position != NULL && script_contains(s, position, s->facts->binlog));
}
