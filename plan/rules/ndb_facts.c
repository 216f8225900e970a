/* What the leader knows of NDB clusters: ndb.h. PURE. */
#include "plan/evidence.h"
#include "plan/rules/ndb.h"

const struct view_observation *ndb_observed(const struct work *w, uint8_t cluster, uint8_t server)
{
    if (cluster >= FSM_CLUSTERS_MAX || server >= w->in->state->clusters[cluster].servers_n) return NULL;
    const struct view *view = cluster == w->in->cluster ? w->in->view : w->in->others[cluster];
    return view != NULL ? evidence_self(view, server) : NULL;
}

const struct view_facts *ndb_facts(const struct work *w, uint8_t cluster, uint8_t server)
{
    const struct view_observation *o = ndb_observed(w, cluster, server);
    if (o == NULL || !evidence_ok(&w->in->state->clusters[cluster], o)) return NULL;
    const struct fsm_server *s = &w->in->state->clusters[cluster].servers[server];
    bool is_it = text_equal(o->facts.identity, s->identity) && o->facts.server_id == s->server_id;
    return s->state == SERVER_MEMBER && is_it ? &o->facts : NULL;
}

const struct view_facts *ndb_newest(const struct work *w, uint8_t cluster, int64_t within_ms)
{
    const struct view_facts *newest = NULL;
    int64_t least_ms = within_ms > 0 ? within_ms : INT64_MAX;
    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) {
        const struct view_facts *facts = ndb_facts(w, cluster, i);
        if (facts == NULL || !evidence_is_after(ndb_observed(w, cluster, i), least_ms)) continue;
        least_ms = evidence_asked_ms(ndb_observed(w, cluster, i));
        newest = facts;
    }
    return newest;
}

uint64_t ndb_has(const struct work *w, const struct view_facts *facts, uint8_t origin)
{
    uint32_t ids[FSM_SQL_NODE_IDS_MAX];
    unsigned n = fsm_sql_node_ids(&w->in->state->clusters[origin], ids);
    return facts != NULL ? view_ndb_applied(&facts->ndb, ids, n) : 0;
}

bool ndb_is_ahead(const struct work *w, uint8_t cluster, uint64_t epoch)
{
    enum { CHECKPOINTS_MAX = 16 }; /* That a crash can take back. */
    uint64_t now = ndb_epoch(w, cluster);
    return now != 0 && (now >> 32) + CHECKPOINTS_MAX < epoch >> 32;
}

uint64_t ndb_remains(const struct work *w, const struct fsm_channel *channel)
{
    const uint32_t seed_id = VIEW_NDB_SEED_ID;
    if (channel == NULL) return 0;
    uint8_t from = ring_place(w->in->state, channel->spec.from), to = ring_place(w->in->state, channel->spec.to);
    const struct view_facts *source = ndb_newest(w, from, 0);
    uint64_t seeded_at = source != NULL ? view_ndb_applied(&source->ndb, &seed_id, 1) : 0;
    uint64_t applied = ndb_has(w, ndb_newest(w, to, 0), from);
    if (applied > channel->route.has) return 0; /* A link has run since, although its plan has failed. */
    if (seeded_at == 0) return channel->route.has;
    if (applied == seeded_at) return 0; /* As regent channel replace sets it. */
    return ndb_is_ahead(w, from, channel->route.has) ? 0 : channel->route.has;
}

bool ndb_withholds(const struct work *w, const struct fsm_channel *channel, const struct view_facts *sink)
{
    RING_EACH(c, channel->route.carries) {
        uint32_t ids[FSM_SQL_NODE_IDS_MAX];
        unsigned n = fsm_sql_node_ids(&w->in->state->clusters[c], ids);
        if (sink != NULL && view_ndb_pinned(&sink->ndb, ids, n) != 0) return true;
    }
    return false;
}

uint64_t ndb_epoch(const struct work *w, uint8_t cluster)
{
    uint64_t newest = 0;
    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) {
        const struct view_facts *facts = ndb_facts(w, cluster, i);
        if (facts != NULL && facts->ndb.epoch > newest) newest = facts->ndb.epoch;
    }
    return newest;
}

uint64_t ndb_logged(const struct work *w, uint8_t cluster)
{
    uint64_t newest = 0;
    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) {
        const struct view_facts *facts = ndb_facts(w, cluster, i);
        if (facts != NULL && facts->ndb.logged > newest) newest = facts->ndb.logged;
    }
    return newest;
}

bool ndb_is_served(const struct view_facts *facts, uint32_t server_id)
{
    for (uint8_t i = 0; facts != NULL && i < facts->ndb.attached_n; i++) {
        if (facts->ndb.attached[i] == server_id) return true;
    }
    return false;
}

/* The managers are not believed: they may only be cut off from it. The data nodes know whom they serve. */
bool ndb_is_gone(const struct work *w, uint8_t cluster, uint8_t server)
{
    const struct view_observation *o = ndb_observed(w, cluster, server);
    if (o == NULL || o->outcome == VIEW_OK || o->outcome == VIEW_NONE) return false;
    const struct view_facts *other = ndb_newest(w, cluster, o->ok_age_ms + 1);
    if (other == NULL || other->ndb.attached_n == 0) return other != NULL && o->outcome == VIEW_REFUSED;
    return !ndb_is_served(other, w->in->state->clusters[cluster].servers[server].server_id);
}

bool ndb_runs_unread(const struct work *w, uint8_t cluster, uint8_t server)
{
    if (ndb_observed(w, cluster, server) == NULL || ndb_facts(w, cluster, server) != NULL) return false;
    return w->in->state->clusters[cluster].servers[server].state == SERVER_MEMBER && !ndb_is_gone(w, cluster, server);
}

uint8_t ndb_sink(const struct fsm_cluster *to, const struct fsm_channel *channel)
{
    return fsm_server_with_id(to, channel->route.sink_id);
}

uint8_t ndb_link_source(const struct fsm_state *state, const struct view_channel *link, ring_set among)
{
    if (link == NULL) return RING_NONE;
    RING_EACH(c, among) {
        for (uint8_t i = 0; i < state->clusters[c].servers_n; i++) {
            const struct fsm_server *s = &state->clusters[c].servers[i];
            char host[FSM_ADDRESS_SIZE];
            uint16_t port;
            if (s->server_id != 0 && s->server_id == link->source_server_id) return c;
            (void)evidence_address(s->address, host, &port);
            if (port == link->source_port && text_equal(host, link->source_host)) return c;
        }
    }
    return RING_NONE;
}

bool ndb_is_echo(const struct view_channel *link)
{
    enum { ENGINE_ERROR = 1296 };
    return link->sql_errno == ENGINE_ERROR && strstr(link->error, "mysql.ndb_apply_status; Got error 173") != NULL;
}

void ndb_add_epoch(struct text *t, uint64_t epoch)
{
    text_addf(t, "%u/%u", (unsigned)(epoch >> 32), (unsigned)(epoch & UINT32_MAX));
}
