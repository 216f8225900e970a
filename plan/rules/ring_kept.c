/* Relay logs that have the last copy of another cluster's updates: ring.h. PURE. R1. */
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/due/repair.h"
#include "plan/rules/ring.h"

/* The clusters whose updates reach w's, and whose master the leader does not read; but for those given up. */
static ring_set find_unread(const struct work *w)
{
    ring_set upstream = ring_upstream(w->in->state, w->in->cluster), unread = RING_EMPTY;
    RING_EACH(c, upstream) {
        if (ring_master(w, c) == NULL && !w->in->state->clusters[c].ring.may_drop) ring_add(&unread, c);
    }
    return unread;
}

/* A link of that server with updates of 'authors' that neither it nor a master of the ring has executed; or NULL. */
static const struct view_channel *find_last_copy(const struct work *w, uint8_t server, ring_set authors)
{
    const struct view_facts *f = facts_of(w, server);
    ring_set ring = ring_around(w->in->state, w->in->cluster);
    char known[FSM_GTID_SIZE], part[FSM_GTID_SIZE];
    if (ring_is_empty(authors)) return NULL;
    ring_executed(w->cluster, f, known);
    RING_EACH(c, ring) {
        if (ring_master(w, c) == NULL) continue;
        ring_executed(w->cluster, ring_master(w, c), part);
        (void)position_add(w->cluster->flavour, known, part);
    }
    for (uint8_t i = 0; i < f->outside_n; i++) {
        const struct view_channel *link = &f->channels[f->channels_n + i];
        if (!view_is_link(link) || !ring_part(w->in->state, authors, link->received, part)) continue;
        if (!position_contains(w->cluster->flavour, known, part)) return link;
    }
    return NULL;
}

bool ring_master_has_last_copy(const struct work *w)
{
    if (find_last_copy(w, w->cluster->master, find_unread(w)) == NULL) return false;
    MARK(ring_source_is_unread);
    return true;
}

static bool can_acknowledge(const struct work *w, uint8_t server)
{
    const struct fsm_server *s = &w->cluster->servers[server];
    return server != w->cluster->master && s->state == SERVER_MEMBER && !s->maintenance && !repair_is_lost(w, server);
}

const struct view_channel *ring_find_kept_link(const struct work *w, uint8_t server)
{
    bool lacks_ackers = fsm_set_count(work_select(w, ~(fsm_set)0, can_acknowledge)) < fsm_acks(w->cluster->acks_n);
    if (w->cluster->durability == DURABILITY_LOSSLESS && lacks_ackers) return NULL; /* Clients would wait for it. */
    ring_set unread = find_unread(w), lost = RING_EMPTY;
    RING_EACH(c, unread) {
        if (!fsm_cluster_feeds(&w->in->state->clusters[c])) ring_add(&lost, c);
    }
    const struct view_channel *link = find_last_copy(w, server, lost);
    if (link != NULL) MARK(former_master_keeps_link);
    return link;
}
