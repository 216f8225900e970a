/* Recognises the master that another tool, or an operator, has promoted in a watched cluster. PURE.
 *
 * Being writable proves nothing there: replicas often are, and so is an old master that has come back. Nor does a
 * stopped receiver: other tools stop them all before they choose. */
#include "model/position.h"
#include "plan/watch/private.h"

static const struct view_channel *channel_from(const struct work *w, const struct view_facts *f, uint8_t source)
{
    return evidence_channel(f, w->cluster->servers[source].address, facts_of(w, source)->server_id);
}

/* Of the servers that can be read, those whose receiver from 'source' is in that state or a better one. */
static fsm_set find_followers(const struct work *w, uint8_t source, enum view_io least)
{
    fsm_set followers = 0;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_observation *o = evidence_asked_last(w->cluster, w->in->view, i);
        const struct view_channel *ch = o != NULL && i != source ? channel_from(w, &o->facts, source) : NULL;
        if (ch != NULL && ch->io >= least) followers |= FSM_BIT(i);
    }
    return followers;
}

static unsigned count_followers(const struct work *w, uint8_t source, enum view_io least)
{
    return fsm_set_count(find_followers(w, source, least));
}

fsm_set watch_find_replicas(const struct work *w, uint8_t master, fsm_set unread)
{
    fsm_set tree = unread | FSM_BIT(master), asked = 0;
    while (asked != tree) {
        for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) {
            if (!fsm_set_has(tree & ~asked, i)) continue;
            asked |= FSM_BIT(i);
            tree |= find_followers(w, i, VIEW_IO_NO);
        }
    }
    return tree & ~FSM_BIT(master);
}

/* Replicas that a failover has left behind connect to the old master when it is back. That promotes nothing. */
static bool is_left_over(const struct work *w, uint8_t server)
{
    const struct fsm_watch *watch = &w->cluster->watch;
    fsm_set of_master = watch->baseline.replicas | FSM_BIT(w->cluster->master);
    if (fsm_set_has(of_master | watch->baseline.closed, server)) return false;
    if ((find_followers(w, server, VIEW_IO_NO) & of_master) != 0) return false;
    for (unsigned i = 0; i < watch->opinions_n; i++) {
        if (text_equal(watch->opinions[i].master, work_name(w, server))) return true;
    }
    return false;
}

/* While the recorded master is read-only, or does not answer. */
static bool has_taken_over(const struct work *w, uint8_t server, const struct view_facts *f)
{
    const struct fsm_cluster *c = w->cluster;
    const struct view_facts *old = facts_of(w, c->master);
    bool was_closed = fsm_set_has(c->watch.baseline.closed, server);
    bool was_replica = fsm_set_has(c->watch.baseline.replicas, server);
    if (f->channels_n == 0) {
        return ((was_replica || was_closed) && f->outside_n == 0) || count_followers(w, server, VIEW_IO_YES) > 0;
    }
    /* Of two that replicate from each other, only read_only tells the master. */
    bool is_peer = channel_from(w, old, server) != NULL && channel_from(w, f, c->master) != NULL;
    if (is_peer && (was_closed || old->read_only)) return true;
    if (f->channels[0].io == VIEW_IO_YES || (!was_replica && !was_closed)) return false;
    if (was_closed && count_followers(w, server, VIEW_IO_YES) > 0) return true;
    if (!was_closed && f->channels[0].io != VIEW_IO_NO) return false;
    return old->set && position_has_own(c->flavour, f->binlog, old->binlog, f);
}

/* While the recorded master is writable too. */
static bool has_taken_replicas(const struct work *w, uint8_t server, const struct view_facts *f)
{
    uint8_t master = w->cluster->master;
    if (diagnose_circle(f) != NULL || count_followers(w, server, VIEW_IO_YES) == 0) return false;
    if (count_followers(w, master, VIEW_IO_NO) == 0) return true;
    return f->channels_n == 0 && channel_from(w, facts_of(w, master), server) != NULL;
}

uint8_t watch_find_successor(const struct work *w)
{
    const struct fsm_cluster *c = w->cluster;
    const struct view_observation *master = evidence_asked_last(c, w->in->view, c->master);
    bool is_open = master != NULL && !master->facts.read_only;
    uint8_t best = FSM_SERVER_NONE;
    unsigned best_rank = 0;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        const struct view_observation *o = evidence_asked_last(c, w->in->view, i);
        if (i == c->master || o == NULL || o->facts.read_only || is_left_over(w, i)) continue;
        if (!(is_open ? has_taken_replicas : has_taken_over)(w, i, &o->facts)) continue;
        unsigned rank = 1 + count_followers(w, i, VIEW_IO_YES);
        if (rank < best_rank) continue;
        best = rank > best_rank ? i : FSM_SERVER_NONE; /* Between equals it is still open. */
        best_rank = rank;
    }
    return best;
}
