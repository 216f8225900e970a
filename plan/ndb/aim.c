/* What a channel is to carry while clusters are out of the ring: ndb.h. PURE. N1, N2.
 *
 * Each reader of a lost cluster commits the last epoch that it has of it. A reader that has less than another one
 * fetches the rest on the channel that brings the updates of that other one, since an SQL node cannot send the one
 * without the other. If there is no such channel, the channel from the lost cluster does it, and is then cut. */
#include "plan/ndb/ndb.h"

struct aiming {
    const struct work *w;
    const struct fsm_state *state;
    uint8_t at; /* Of the channel in its cluster. */
    struct ring_routes routes;
    ring_set live[FSM_CHANNELS_MAX], declared[FSM_CHANNELS_MAX], absent;
};

const struct fsm_channel *ndb_channel_from(const struct fsm_state *state, uint8_t to, uint8_t from)
{
    const struct fsm_cluster *cluster = to < FSM_CLUSTERS_MAX ? &state->clusters[to] : NULL;
    for (uint8_t i = 0; cluster != NULL && i < cluster->channels_n; i++) {
        if (text_equal(cluster->channels[i].spec.from, state->clusters[from].name)) return &cluster->channels[i];
    }
    return NULL;
}

/* What a survivor has committed to have of 'lost'; 0: nothing, or it is no reader of it. */
static uint64_t remains(const struct aiming *a, uint8_t survivor, uint8_t lost)
{
    const struct fsm_channel *channel = ndb_channel_from(a->state, survivor, lost);
    return channel != NULL && !ring_has(a->absent, survivor) ? channel->route.has : 0;
}

static uint8_t find_donor(const struct aiming *a, uint8_t lost, ring_set among)
{
    uint8_t best = RING_NONE;
    uint64_t most = ndb_channel_from(a->state, a->w->in->cluster, lost)->route.has;
    RING_EACH(c, among) {
        if (remains(a, c, lost) <= most) continue;
        most = remains(a, c, lost);
        best = c;
    }
    return best;
}

static bool is_catch_up(const struct work *w, const struct fsm_plan *p, uint8_t lost)
{
    return p->kind == PLAN_ROUTE && p->token >= w->in->state->clusters[lost].ring.since &&
           ring_has(p->link.route.fetches, lost);
}

static bool is_log_too_short(const struct work *w, uint8_t lost, uint32_t server_id)
{
    FOR_EACH_PLAN(w, p) {
        if (!is_catch_up(w, p, lost) || p->link.source.server_id != server_id) continue;
        if (phrase_has(p->reason, PHRASE_log_too_short)) return true;
    }
    return false;
}

static bool are_all_logs_too_short(const struct work *w, uint8_t lost, const struct fsm_link *link)
{
    uint8_t donor = ring_place(w->in->state, link->source.cluster);
    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) {
        const struct view_facts *f = ndb_facts(w, donor, i);
        if (f != NULL ? !f->ndb.logs : !ndb_runs_unread(w, donor, i)) continue;
        if (ndb_source_bar(w, donor, i, link->route.carries) != NULL) continue; /* No plan will try its log. */
        if (!is_log_too_short(w, lost, w->in->state->clusters[donor].servers[i].server_id)) return false;
    }
    return true;
}

const struct fsm_plan *ndb_refused_catch_up(const struct work *w, uint8_t lost)
{
    const struct fsm_ring *ring = &w->in->state->clusters[lost].ring;
    if (ring->absence == fsm_absence_none) return NULL;
    FOR_EACH_PLAN(w, p) {
        if (!is_catch_up(w, p, lost)) continue;
        if (phrase_has(p->reason, PHRASE_would_repeat) && !ring->may_mix) return p;
        if (!phrase_has(p->reason, PHRASE_log_too_short)) continue;
        if (are_all_logs_too_short(w, lost, &p->link)) return p;
    }
    return NULL;
}

/* True when this channel is the one that fetches from 'lost' now; then '*aim' has its source and what is due. */
static bool fetches(const struct aiming *a, uint8_t lost, bool is_its_channel, struct ndb_aim *aim)
{
    uint8_t sink = a->w->in->cluster, feeder = a->routes.feeders[sink][a->at];
    uint8_t near = find_donor(a, lost, a->routes.reads[sink]);
    uint8_t best = find_donor(a, lost, ring_readers(a->state, lost));
    if (best == RING_NONE || ndb_refused_catch_up(a->w, lost) != NULL) return false;
    aim->due = remains(a, near != RING_NONE ? near : best, lost);
    if (near != RING_NONE) return near == feeder;
    if (!is_its_channel || ring_has(ring_reaching(&a->routes, sink), best)) return false;
    aim->cluster = best;
    aim->carries = ring_one(best);
    aim->only_fetches = true;
    return true;
}

struct ndb_aim ndb_aim(const struct work *w, const struct fsm_channel *channel)
{
    struct aiming a = {.w = w, .state = w->in->state, .at = (uint8_t)(channel - w->cluster->channels)};
    ring_route(a.state, w->in->cluster, &a.routes);
    ndb_carries(&a.routes, w->in->cluster, a.live);
    ndb_carries_declared(a.state, w->in->cluster, a.declared);
    a.absent = ring_absent(a.state, w->in->cluster);
    struct ndb_aim usual = {.cluster = a.routes.feeders[w->in->cluster][a.at], .carries = a.live[a.at]};
    /* What a lost cluster has sent may still be on its way. */
    if (usual.cluster == ring_place(a.state, channel->spec.from))
        usual.carries = ring_union(usual.carries, ring_common(a.declared[a.at], a.absent));
    for (uint8_t i = 0; i < w->cluster->channels_n; i++) {
        const struct fsm_channel *orphan = &w->cluster->channels[i];
        uint8_t lost = ring_place(a.state, orphan->spec.from);
        struct ndb_aim aim = usual;
        if (!ring_has(a.absent, lost) || orphan->route.has == 0 || !fetches(&a, lost, i == a.at, &aim)) continue;
        aim.fetches = ring_one(lost);
        aim.carries = ring_union(ring_union(aim.carries, aim.fetches), ring_common(a.declared[i], a.absent));
        return aim;
    }
    return usual;
}
