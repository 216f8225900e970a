/* The verdict that a whole cluster is lost to its ring: ring.h. PURE. R3.
 *
 * As for a master (S6), the managers alone are not believed: a reader that still receives from the cluster vetoes it.
 * And managers that reach no cluster of the ring are cut off themselves. */
#include "plan/evidence.h"
#include "plan/ndb/ndb.h"

/* True when a majority of the managers, and every one that is heard, has failed on all servers for so long. */
static bool is_unreached(const struct work *w, uint32_t for_ms)
{
    const struct view *view = w->in->view;
    unsigned heard_n = 0;
    for (uint8_t m = 0; m < view->managers_n; m++) {
        if (!evidence_heard(view, m)) continue;
        heard_n++;
        for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
            const struct view_observation *o = &view->managers[m].servers[i];
            if (!evidence_fails(w->cluster, o) || o->failing_ms < for_ms) return false;
        }
    }
    return heard_n >= evidence_majority(view);
}

/* The facts of a server of that cluster that the leader reads; NULL: it reads none. */
static const struct view_facts *read_any(const struct work *w, uint8_t cluster)
{
    return traits_of(w->cluster)->has_sql_nodes ? ndb_newest(w, cluster, 0) : ring_master(w, cluster);
}

/* An SQL node without data nodes still sends heartbeats. */
static bool is_detached(const struct work *w, const struct fsm_channel *channel)
{
    uint8_t source = fsm_server_with_id(w->cluster, channel->source.server_id);
    return source != FSM_SERVER_NONE && evidence_self(w->in->view, source)->outcome == VIEW_DETACHED;
}

/* False when this reader receives from w's cluster, or may. */
static bool has_lost_source(const struct work *w, uint8_t reader, const struct fsm_channel *channel, struct text *t)
{
    const struct fsm_cluster *to = &w->in->state->clusters[reader];
    bool is_ndb = traits_of(to)->has_sql_nodes;
    const struct view_facts *sink = is_ndb ? ndb_facts(w, reader, ndb_sink(to, channel)) : ring_master(w, reader);
    const struct view_channel *link = is_ndb ? view_find_default(sink) : ring_link(sink, channel);
    struct ring_other room;
    const struct work *other = ring_other(w, reader, &room);
    if (sink == NULL && other != NULL && is_unreached(other, 0)) return true;
    bool is_unread = sink == NULL && other != NULL;
    if (is_unread && is_ndb && ndb_is_gone(other, other->in->cluster, ndb_sink(to, channel))) return true;
    if (sink == NULL) {
        text_addf(t, "%s: its %s cannot be read, and may still receive\n", to->name, is_ndb ? "sink" : "master");
        return false;
    }
    bool receives = link != NULL && link->io == VIEW_IO_YES && !is_detached(w, channel);
    text_addf(t, "%s: channel %s %s\n", to->name, channel->spec.name, receives ? "still receives" : "receives nothing");
    return !receives;
}

bool ring_is_lost(const struct work *w, uint32_t timeout_ms, struct text *t)
{
    const struct fsm_state *state = w->in->state;
    ring_set others = ring_others(state, w->in->cluster);
    /* For an operator the others need no master: they may be waiting for this verdict. */
    bool by_operator = timeout_ms == 0, is_lost = true;
    bool has_survivor = false;
    if (!is_unreached(w, timeout_ms)) {
        text_addf(t, "a server of %s answers a manager, or too few managers report\n", w->cluster->name);
        return false;
    }
    text_addf(t, "%s: no server answers any manager\n", w->cluster->name);
    RING_EACH(c, others) {
        const struct fsm_cluster *to = &state->clusters[c];
        has_survivor |= by_operator && ring_answers(w, c);
        if (!fsm_cluster_reads(to)) continue;
        has_survivor |= read_any(w, c) != NULL;
        if (by_operator && ring_master_is_gone(w, c)) continue;
        for (const struct fsm_channel *ch = to->channels; ch < to->channels + to->channels_n; ch++) {
            if (text_equal(ch->source.cluster, w->cluster->name)) is_lost &= has_lost_source(w, c, ch, t);
        }
    }
    if (!has_survivor) text_add(t, "the leader reads no other cluster of the ring, so the managers may be cut off\n");
    return is_lost && has_survivor;
}

/* A cluster that no channel comes from leaves no gap, and is never lost by itself. */
bool ring_has_timed_out(const struct work *w, bool *asks, struct text *t)
{
    const struct fsm_state *state = w->in->state;
    uint32_t timeout_ms = 0;
    *asks = false;
    if (fsm_site_is_in_set(w->cluster)) return false; /* Only a site failover helps. */
    if (!fsm_cluster_is_managed(w->cluster) || !is_unreached(w, FSM_LOST_MIN_MS)) return false;
    RING_EACH(c, ring_readers(state, w->in->cluster)) {
        const struct fsm_cluster *to = &state->clusters[c];
        for (const struct fsm_channel *ch = to->channels; ch < to->channels + to->channels_n; ch++) {
            if (ch->is_leaving || !text_equal(ch->spec.from, w->cluster->name)) continue;
            timeout_ms = ch->spec.timeout_ms > timeout_ms ? ch->spec.timeout_ms : timeout_ms;
            *asks |= ch->spec.asks;
        }
    }
    return timeout_ms != 0 && ring_is_lost(w, timeout_ms, t);
}

bool ring_lose(struct work *w)
{
    const struct fsm_ring *ring = &w->cluster->ring;
    char evidence[FSM_EVIDENCE_SIZE];
    struct text t = TEXT_ON(evidence);
    bool asks;
    if (ring->absence == ABSENCE_LOST && !ring->is_open) return false;
    if (ring->is_undoing) return false; /* Its rows may be half undone. */
    if (!ring_has_timed_out(w, &asks, &t)) return false;
    if (ring->absence == ABSENCE_LOST) {
        (void)ring_propose(w, RING_ACT_SILENT, w->cluster);
        WORK_WHY(w, "%s is lost again", w->cluster->name);
        return true;
    }
    if (asks) return false; /* The declaration leaves this to an operator. */
    (void)TEXT_COPY(ring_move(w, ABSENCE_LOST, work_propose(w, CMD_RING))->evidence, evidence);
    WORK_WHY(w, "%s is lost to its ring", w->cluster->name);
    return true;
}
