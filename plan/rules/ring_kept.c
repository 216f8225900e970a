/* Relay logs that may have the last copy of another cluster's updates: ring.h. PURE. R1. */
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/evidence.h"
#include "plan/rules/ring.h"

bool ring_can_send_again(const struct work *w)
{
    ring_set upstream = ring_upstream(w->in->state, w->in->cluster);
    RING_EACH(c, upstream) {
        if (ring_master(w, c) != NULL || w->in->state->clusters[c].ring.may_drop) continue;
        MARK(ring_source_is_unread);
        return false;
    }
    return true;
}

/* Those that are lost and do not answer, unless an operator has given their updates up. */
static ring_set find_lost(const struct work *w)
{
    ring_set upstream = ring_upstream(w->in->state, w->in->cluster), lost = RING_EMPTY;
    RING_EACH(c, upstream) {
        const struct fsm_cluster *cluster = &w->in->state->clusters[c];
        if (c == w->in->cluster || fsm_cluster_feeds(cluster) || cluster->ring.may_drop) continue;
        if (ring_master(w, c) == NULL) ring_add(&lost, c);
    }
    return lost;
}

static bool is_pointed_at(const struct work *w, const struct view_channel *link, ring_set clusters)
{
    char host[FSM_ADDRESS_SIZE];
    uint16_t port;
    RING_EACH(c, clusters) {
        const struct fsm_cluster *cluster = &w->in->state->clusters[c];
        for (const struct fsm_server *s = cluster->servers; s < cluster->servers + cluster->servers_n; s++) {
            if (!evidence_address(s->address, host, &port)) continue;
            if (link->source_port == port && text_equal(link->source_host, host)) return true;
        }
    }
    return false;
}

static bool may_have_last_copy(const struct work *w, uint8_t server, const struct view_channel *link, ring_set lost)
{
    char known[FSM_GTID_SIZE], its[FSM_GTID_SIZE];
    if (link->received[0] == '\0') { /* A restarted MariaDB does not show what its relay log has. */
        return traits_of(w->cluster)->start_discards_relay_log && is_pointed_at(w, link, lost);
    }
    ring_executed(w->cluster, facts_of(w, server), known);
    ring_executed(w->cluster, facts_of(w, w->cluster->master), its);
    (void)position_add(w->cluster->flavour, known, its);
    return !ring_part(w->in->state, lost, link->received, its) || !position_contains(w->cluster->flavour, known, its);
}

const struct view_channel *ring_find_kept_link(const struct work *w, uint8_t server)
{
    const struct view_facts *f = facts_of(w, server);
    ring_set lost = find_lost(w);
    for (uint8_t i = 0; !ring_is_empty(lost) && i < f->outside_n; i++) {
        const struct view_channel *link = &f->channels[f->channels_n + i];
        if (!view_is_link(link) || !may_have_last_copy(w, server, link, lost)) continue;
        MARK(former_master_keeps_link);
        return link;
    }
    return NULL;
}
