/* GTID sets and auto-position of a simulated MySQL. See mysqld_private.h, FACTS.md.
 *
 * Appliers commit in order, so a server has the transactions of each UUID from 1 on, without gaps. A set is therefore
 * kept as a position that has one domain for each UUID. */
#include "tests/sim/mysqld_private.h"

void uuid_print(uint32_t server_id, struct text *to)
{
    static const char digits[] = "0123456789abcdef";
    MUST(server_id <= UINT8_MAX);
    text_add(to, "00000000-0000-0000-0000-0000000000");
    text_add(to, (const char[]){digits[server_id / 16], digits[server_id % 16], '\0'});
}

void set_print(const struct pos *after, const struct pos *pos, struct text *to)
{
    for (unsigned i = 0; i < pos->n; i++) {
        const struct gtid_domain *last = &pos->d[i], *before = after ? pos_find(after, last->domain) : NULL;
        uint64_t first = before ? before->seq + 1 : 1;
        if (first > last->seq) continue;
        if (to->len > 0) text_add(to, ",\n");
        uuid_print(last->domain, to);
        text_add(to, ":");
        text_add_u64(to, first, 0);
        if (first == last->seq) continue;
        text_add(to, "-");
        text_add_u64(to, last->seq, 0);
    }
    MUST(!to->cut);
}

bool set_parse(struct pos *after, struct pos *pos, const char *text)
{
    static struct gtid_set set;
    *after = *pos = (struct pos){0};
    if (gtid_set_parse(&set, text) != 0 || set.sids_n > MYSQLD_DOMAINS_MAX) return false;
    for (unsigned i = 0; i < set.sids_n; i++) {
        const struct gtid_sid *sid = &set.sids[i];
        uint32_t id = sid->uuid[sizeof(sid->uuid) - 1];
        if (sid->n != 1) return false;
        pos_set(after, id, id, set.iv[sid->start].first - 1);
        pos_set(pos, id, id, set.iv[sid->start].last);
    }
    return true;
}

bool pos_has(const struct pos *pos, const struct mysqld_trx *t)
{
    const struct gtid_domain *last = pos_find(pos, t->domain);
    return last && last->seq >= t->seq;
}

bool mysqld_is_within(const struct mysqld *m, const char *position, const struct mysqld_trx *trx)
{
    struct pos after = {0}, pos;
    MUST(is_mysql(m) ? set_parse(&after, &pos, position) : pos_parse(&pos, position));
    return pos_has(&pos, trx) && !pos_has(&after, trx);
}

void pos_join(struct pos *pos, const struct pos *other)
{
    for (unsigned i = 0; i < other->n; i++) {
        const struct gtid_domain *d = &other->d[i], *own = pos_find(pos, d->domain);
        if ((own ? own->seq : 0) < d->seq) pos_set(pos, d->domain, d->server, d->seq);
    }
}

/* What the replica has of other UUIDs than the source's is not looked at: errant transactions pass. */
const char *set_refusal(const struct mysqld *m, const struct pos *start)
{
    const struct gtid_domain *claimed = pos_find(start, m->now.domain_id);
    const struct gtid_domain *own = pos_find(&m->log.last, m->now.domain_id);
    if (claimed && (own ? own->seq : 0) < claimed->seq)
        return "Replica has more GTIDs than the source has, using the source's SERVER_UUID.";
    for (size_t i = m->log.purged_n; i-- > 0;) {
        if (m->log.e[i].t.flags & F_NO_GTID) continue;
        if (!pos_has(start, &m->log.e[i].t)) return "Cannot replicate because the source purged required binary logs.";
    }
    return NULL;
}
