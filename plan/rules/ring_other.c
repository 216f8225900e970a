/* The other clusters of a ring, as the leader sees them: ring.h. PURE. */
#include "fsm/site.h"
#include "model/position.h"
#include "plan/evidence.h"
#include "plan/rules/choose.h"
#include "plan/rules/ring.h"

static const struct view *view_of(const struct work *w, uint8_t cluster)
{
    if (cluster >= FSM_CLUSTERS_MAX) return NULL;
    return cluster == w->in->cluster ? w->in->view : w->in->others[cluster];
}

const struct work *ring_other(const struct work *w, uint8_t cluster, struct ring_other *o)
{
    if (view_of(w, cluster) == NULL) return NULL;
    o->in = *w->in;
    o->in.others[w->in->cluster] = w->in->view;
    o->in.cluster = cluster;
    o->in.view = view_of(w, cluster);
    o->in.outcomes = NULL;
    o->w = (struct work){.in = &o->in, .cluster = &w->in->state->clusters[cluster]};
    return &o->w;
}

const struct work *ring_primary_site(const struct work *w, struct ring_other *o)
{
    const struct fsm_cluster *primary = fsm_site_primary(w->in->state, w->cluster);
    const struct work *there = ring_other(w, fsm_cluster_index(w->in->state, primary), o);
    memcpy(o->in.hosts, w->in->primary_hosts, sizeof(o->in.hosts));
    return there;
}

const struct view_facts *ring_master(const struct work *w, uint8_t cluster)
{
    struct ring_other room;
    const struct work *other = ring_other(w, cluster, &room);
    if (other == NULL || !work_reads(other, other->cluster->master)) return NULL;
    return &evidence_self(other->in->view, other->cluster->master)->facts;
}

const struct view_observation *ring_master_seen(const struct work *w, uint8_t cluster)
{
    const struct view *view = view_of(w, cluster);
    if (view == NULL || w->in->state->clusters[cluster].master == FSM_SERVER_NONE) return NULL;
    const struct view_observation *o = evidence_self(view, w->in->state->clusters[cluster].master);
    return o->facts.set ? o : NULL;
}

static bool is_domain_of_other(const struct work *w, uint32_t domain)
{
    ring_set others = ring_others(w->in->state, w->in->cluster);
    RING_EACH(i, others) {
        if (fsm_site_is_same_set(w->cluster, &w->in->state->clusters[i])) continue; /* One of them writes. */
        const struct view_observation *its = ring_master_seen(w, i);
        if (its != NULL && its->facts.ring.domain == domain) return true;
    }
    return false;
}

const struct view_facts *ring_find_own_domain(const struct work *w, const struct view_facts *f)
{
    if (!traits_of(w->cluster)->has_gtid_domains || !is_domain_of_other(w, f->ring.domain)) return NULL;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_facts *its = &evidence_self(w->in->view, i)->facts;
        if (its->set && !is_domain_of_other(w, its->ring.domain)) return its;
    }
    return NULL;
}

bool ring_would_write_in_other_domain(const struct work *w, const struct view_facts *f)
{
    return !fsm_site_stays_closed(w->cluster) && ring_find_own_domain(w, f) != NULL;
}

const char *ring_twin_problem(const struct work *w, const struct view_facts *f)
{
    ring_set others = ring_others(w->in->state, w->in->cluster);
    RING_EACH(i, others) {
        if (fsm_server_with_id(&w->in->state->clusters[i], f->server_id) == FSM_SERVER_NONE) continue;
        return "it has the server_id of a server in a linked cluster or site, whose transactions it would drop: give "
               "it one of its own, and a new copy";
    }
    return NULL;
}

bool ring_answers(const struct work *w, uint8_t cluster)
{
    struct ring_other room;
    const struct work *other = ring_other(w, cluster, &room);
    for (uint8_t i = 0; other != NULL && i < other->cluster->servers_n; i++) {
        if (work_reads(other, i)) return true;
    }
    return false;
}

int64_t ring_master_unheard_ms(const struct work *w, uint8_t cluster)
{
    const struct fsm_cluster *its = &w->in->state->clusters[cluster];
    const struct view *view = view_of(w, cluster);
    int64_t unheard_ms = INT64_MAX;
    if (view == NULL || its->master == FSM_SERVER_NONE) return unheard_ms;
    for (uint8_t i = 0; i < its->servers_n; i++) {
        const struct view_observation *o = evidence_best(its, view, i);
        const struct view_channel *ch = o != NULL ? evidence_channel_from(its, &o->facts, its->master) : NULL;
        if (ch == NULL) continue;
        if (ch->io == VIEW_IO_YES) return 0;
        if (ch->idle_ms >= 0 && ch->idle_ms < unheard_ms) unheard_ms = ch->idle_ms;
    }
    return unheard_ms;
}

bool ring_master_is_gone(const struct work *w, uint8_t cluster)
{
    const struct fsm_cluster *its = &w->in->state->clusters[cluster];
    const struct view *view = view_of(w, cluster);
    unsigned heard_n = 0;
    if (view == NULL || its->master == FSM_SERVER_NONE) return false;
    if (ring_master_unheard_ms(w, cluster) == 0) return false; /* A firewall refuses the managers. */
    for (uint8_t m = 0; m < view->managers_n; m++) {
        const struct view_observation *o = &view->managers[m].servers[its->master];
        if (!evidence_heard(view, m)) continue;
        if (!evidence_fails(its, o) || o->outcome != VIEW_REFUSED) return false;
        heard_n++;
    }
    return heard_n >= evidence_majority(view);
}

void ring_add_only_here(const struct work *w, struct text *t)
{
    const char *binlog = ring_master(w, w->in->cluster)->binlog;
    ring_set others = ring_others(w->in->state, w->in->cluster);
    char elsewhere[FSM_GTID_SIZE] = "";
    RING_EACH(c, others) {
        const struct view_facts *master = ring_master(w, c);
        if (master != NULL) (void)position_add(w->cluster->flavour, elsewhere, master->binlog);
    }
    text_addf(t, "%s would lose what only it has: %llu transactions (it is at %s, the others have %s), and any "
                 "unlogged change; " RING_SAVE_FIRST,
              w->cluster->name, (unsigned long long)position_lacks(w->cluster->flavour, elsewhere, binlog),
              POSITION_PAIR(binlog, elsewhere));
}

struct fsm_cmd_ring *ring_propose(struct work *w, enum fsm_ring_act act, const struct fsm_cluster *cluster)
{
    struct fsm_cmd_ring *c = &work_propose(w, CMD_RING)->u.ring;
    c->act = act;
    (void)TEXT_COPY(c->cluster, cluster->name);
    return c;
}

void ring_link_name(const char *channel, char name[FSM_NAME_SIZE])
{
    struct text t = text_on(name, FSM_NAME_SIZE);
    text_addf(&t, VIEW_LINK "%s", channel);
}

const struct view_channel *ring_link(const struct view_facts *facts, const struct fsm_channel *channel)
{
    char name[FSM_NAME_SIZE];
    ring_link_name(channel->spec.name, name);
    return facts != NULL ? view_find_link(facts, name) : NULL;
}

void ring_source(const struct work *w, struct verb *verb, uint8_t cluster, uint8_t server)
{
    if (verb == NULL) return;
    verb->source_cluster = cluster;
    (void)evidence_address(w->in->state->clusters[cluster].servers[server].address, verb->source_host,
                           &verb->source_port);
}

bool ring_identify(struct work *w)
{
    if (traits_of(w->cluster)->has_gtid_domains || !fsm_cluster_is_linked(w->in->state, w->cluster)) return false;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const char *uuid = facts_of(w, i)->mysql.uuid;
        if (!work_reads(w, i) || text_equal(uuid, w->cluster->servers[i].uuid)) continue;
        struct fsm_cmd_ring *c = ring_propose(w, RING_ACT_IDENTIFY, w->cluster);
        (void)TEXT_COPY(c->name, work_name(w, i));
        (void)TEXT_COPY(c->uuid, uuid);
        WORK_WHY(w, "recording the UUID of %s", work_name(w, i));
        return true;
    }
    return false;
}

bool ring_replica_has_all(const struct work *w, uint8_t reader, const struct fsm_channel *channel)
{
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (i == w->cluster->master || !work_reads(w, i)) continue;
        if (ring_is_bounded(w, reader, channel, choose_received(w, i))) return true;
    }
    return false;
}

bool ring_may_have_read(const struct work *w, const struct fsm_reign *reign)
{
    enum fsm_flavour flavour = w->cluster->flavour;
    uint32_t id = w->cluster->servers[reign->master].server_id;
    if (!traits_of(w->cluster)->has_gtid_domains) return false;
    RING_EACH(c, ring_others(w->in->state, w->in->cluster)) {
        const struct fsm_cluster *to = &w->in->state->clusters[c];
        if (fsm_site_is_same_set(to, w->cluster)) continue; /* G5: what it has too much is undone there. */
        for (const struct fsm_channel *ch = to->channels; ch < to->channels + to->channels_n; ch++) {
            if (ch->source.server_id == id && text_equal(ch->source.cluster, w->cluster->name)) return true;
            bool is_older = position_is_ahead(flavour, reign->since, ch->received, id);
            if (position_is_own(flavour, ch->received, "", id) && !is_older) return true; /* It was cut since. */
        }
    }
    return false;
}

bool collect_is_possible(const struct work *w, struct text *t)
{
    const struct fsm_state *state = w->in->state;
    uint32_t master_id = w->cluster->servers[w->cluster->master].server_id;
    RING_EACH(c, ring_readers(state, w->in->cluster)) {
        const struct fsm_cluster *to = &state->clusters[c];
        if (fsm_site_is_same_set(to, w->cluster)) continue; /* G5 */
        for (const struct fsm_channel *ch = to->channels; ch < to->channels + to->channels_n; ch++) {
            if (ch->source.server_id != master_id || !text_equal(ch->source.cluster, w->cluster->name)) continue;
            if (ring_master(w, c) != NULL && !to->paused) continue;
            if (ring_replica_has_all(w, c, ch)) continue;
            text_addf(
                t, "%s may have transactions that only %s had (channel %s): %s, or regent failover %s --accept-loss",
                to->name, work_name(w, w->cluster->master), ch->spec.name, to->paused ? "resume it" : "bring it back",
                w->cluster->name);
            return false;
        }
    }
    return true;
}
