/* What the positions of a MariaDB server show: one sequence number for each domain. PURE. */
#include "mysql/mariadb/verbs.h"

static bool is_same(const struct gtid_domain *a, const struct gtid_domain *b)
{
    return a != NULL && a->server == b->server && a->seq == b->seq;
}

static enum script_place place_in(const struct gtid_domain *wanted, const struct gtid_pos *applied,
                                  const struct gtid_pos *binlog, uint32_t server_id)
{
    const struct gtid_domain *last = gtid_pos_last(applied, wanted->domain);

    if (wanted->server == server_id && is_same(gtid_pos_last(binlog, wanted->domain), wanted)) return PLACE_AT;
    if (is_same(last, wanted)) return PLACE_AT;
    return last == NULL || last->seq < wanted->seq ? PLACE_BEFORE : PLACE_PAST;
}

/* PLACE_AT: in each domain of 'target' the same transaction is the last. Greater numbers are not enough: a transaction
 * that was written on a replica by hand may have the number of an acknowledged one, and so hide that it is missing. A
 * transaction that the server wrote itself counts only when the target names it as the last of its domain: a candidate
 * that is chosen again after its reign row. PLACE_BEFORE also when a position cannot be read. */
enum script_place maria_place(const struct view_facts *facts, const char *target)
{
    struct gtid_pos wanted, applied, binlog;
    enum script_place all = PLACE_AT;

    if (gtid_pos_parse(&wanted, target) != 0 || gtid_pos_parse(&applied, facts->executed) != 0 ||
        gtid_pos_parse(&binlog, facts->binlog) != 0) {
        return PLACE_BEFORE;
    }
    for (uint16_t i = 0; i < wanted.n; i++) {
        enum script_place one = place_in(&wanted.d[i], &applied, &binlog, facts->server_id);
        if (one == PLACE_PAST) return PLACE_PAST;
        if (one == PLACE_BEFORE) all = PLACE_BEFORE;
    }
    return all;
}

bool maria_has_written(const struct script *s)
{
    const char *applied = script_cell(s->result, 0, "executed_replica");
    struct gtid_pos pos, binlog;

    if (applied == NULL || gtid_pos_parse(&pos, applied) != 0 || gtid_pos_parse(&binlog, s->facts->binlog) != 0) {
        return true;
    }
    return gtid_pos_has_own(&binlog, &pos, s->facts->server_id);
}

bool maria_has_own_transactions(const struct script *s)
{
    const char *applied = script_cell(s->result, 0, "executed_replica");

    /* The applier of a channel from outside keeps running, and writes the binlog before its position. */
    if (s->facts->outside_n > 0) return maria_has_written(s);
    return applied == NULL || !script_contains(s, applied, s->facts->binlog);
}
