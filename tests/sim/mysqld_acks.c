/* How a simulated server counts acknowledgements, and when MySQL ends a wait. See mysqld_private.h, FACTS.md.
 *
 * Happy path: the newest acknowledgement of each server is kept; a place of the binlog that k servers have reached is
 * acknowledged. Failure modes: an acknowledgement still counts when its server has left; a lower k counts those that
 * are there at once; no KILL ends a wait, but a shutdown does, with OK. */
#include "tests/sim/mysqld_private.h"

static void count(struct mysqld *m)
{
    struct commits *cs = &m->commits;
    for (unsigned i = 0; i < ACKERS_MAX && cs->acks[i].n > 0; i++) {
        unsigned reached_n = 0;
        for (unsigned k = 0; k < ACKERS_MAX && cs->acks[k].n > 0; k++) reached_n += cs->acks[k].n >= cs->acks[i].n;
        if (reached_n >= m->acks_n && cs->acks[i].n > cs->acked_n) cs->acked_n = cs->acks[i].n;
    }
}

void acks_note(struct mysqld *m, uint32_t server_id, size_t n)
{
    struct commits *cs = &m->commits;
    unsigned i = 0;
    while (i < ACKERS_MAX && cs->acks[i].n > 0 && cs->acks[i].server_id != server_id) i++;
    MUST(i < ACKERS_MAX);
    cs->acks[i].server_id = server_id;
    if (n > cs->acks[i].n) cs->acks[i].n = n;
    count(m);
}

void acks_require(struct mysqld *m, uint32_t acks_n)
{
    m->acks_n = acks_n;
    count(m);
}

/* Its leader waits once, for the last transaction of the group. */
bool acks_release_group(struct mysqld *m)
{
    struct commits *cs = &m->commits;
    const struct committer *last = cs->waiting.first;
    while (last->next) last = last->next;
    if (source_clients(m) < m->acks_n && (m->is_ending || !m->wait_no_slave)) cs->is_on = false;
    if (cs->is_on && cs->acked_n > last->index) {
        cs->yes_tx++;
        return true;
    }
    if (cs->is_on && last->asks_for_ack) return false;
    cs->no_tx += m->source_flag || cs->is_waiting;
    for (struct committer *c = cs->waiting.first; c; c = c->next) {
        if (m->is_ending) c->ok = MYSQLD_OK_AT_END;
        else if (c->asks_for_ack && cs->acked_n <= c->index) c->ok = MYSQLD_OK_FALSE;
    }
    return true;
}
