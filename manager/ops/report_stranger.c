/* Names a semi-sync client of the master that is no server of the cluster (A6). PURE.
 *
 * A master shows how many such clients it has, but not which of its readers they are. So all readers are named that the
 * declared servers do not account for. */
#include <inttypes.h>

#include "manager/ops/report.h"
#include "model/words.h"
#include "plan/evidence.h"

enum { NAMED_MAX = 4 };

/* By its last reading, however old: the connection of a lost server stays for a while. */
static const struct view_channel *find_connection(const struct report_cluster *c, uint8_t server)
{
    const struct view_facts *f = &evidence_self(c->view, server)->facts;
    const struct view_channel *ch = evidence_channel_from(c->cluster, f, c->cluster->master);
    return ch != NULL && ch->io == VIEW_IO_YES ? ch : NULL;
}

static bool has_stranger(const struct report_cluster *c, const struct view_facts *master)
{
    const struct fsm_reign *reign = fsm_reign_current(c->cluster);
    if (c->cluster->durability == DURABILITY_ASYNC || reign == NULL) return false;
    if (reign->lossless) return false; /* plan/rules/proof.c tells a stranger from an acker that is counted twice. */
    if (evidence_may_count_twice(c->cluster, c->view, c->cluster->master, master)) return false;
    fsm_set declared = reign->ackers;
    for (uint8_t i = 0; i < c->cluster->servers_n; i++) {
        if (find_connection(c, i) != NULL && evidence_self(c->view, i)->facts.replica_on) declared |= FSM_BIT(i);
    }
    return master->source_clients > fsm_set_count(declared);
}

static bool is_same_host(const char *address, const char *other)
{
    const char *port = strrchr(address, ':');
    return port != NULL && strncmp(address, other, (size_t)(port - address) + 1) == 0;
}

/* True when its account, or with 'by_host' its account on its host, has no more readers than declared servers. */
static bool is_accounted_for(const struct report_cluster *c, const struct view_reader *reader, bool by_host)
{
    const struct view_readers *all = &c->view->readers;
    unsigned readers_n = 0, servers_n = 0;
    for (const struct view_reader *r = all->list; r < all->list + all->n; r++) {
        readers_n += text_equal(r->user, reader->user) && (!by_host || is_same_host(reader->address, r->address));
    }
    for (uint8_t i = 0; i < c->cluster->servers_n; i++) {
        const struct view_channel *ch = find_connection(c, i);
        if (ch == NULL || !text_equal(ch->user, reader->user)) continue;
        servers_n += !by_host || is_same_host(reader->address, c->cluster->servers[i].address);
    }
    return readers_n <= servers_n;
}

static void add_readers(const struct report_cluster *c, struct text *text)
{
    const struct view_readers *all = &c->view->readers;
    unsigned n = 0;
    for (const struct view_reader *r = all->list; all->server == c->cluster->master && r < all->list + all->n; r++) {
        if (is_accounted_for(c, r, false) || is_accounted_for(c, r, true) || n++ >= NAMED_MAX) continue;
        text_addf(text, "%s%s@%s (session %" PRIu64 ")", n > 1 ? " or " : "", r->user, r->address, r->session);
    }
    if (n > NAMED_MAX) text_addf(text, " or one of %u more", n - NAMED_MAX);
    if (n == 0) text_add(text, "SHOW PROCESSLIST on the master has it as a Binlog Dump");
    if (n == 0 && all->denied) text_add(text, ", which the probe account does not see without PROCESS");
}

bool report_stranger(const struct report_cluster *c, struct text *text)
{
    const struct view_facts *master = report_facts(c->view, c->cluster->master);
    if (master == NULL || !has_stranger(c, master)) return false;
    text_add(text, "a replica outside of the cluster acknowledges commits: ");
    add_readers(c, text);
    text_addf(text, ". A write may be on that one alone, so no lossless failover is possible. On that replica set "
                    "%s to 0, also in its option file, and restart its IO thread",
              words_for(master, WORD_REPLICA_ENABLED));
    return true;
}
