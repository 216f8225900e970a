/* ROUTE: a channel between NDB clusters gets the route that choice.c chooses. PURE. N1 to N3.
 *
 * Happy path: REVOKE drops the link of the old sink, after it has executed what a failed source has sent; REPOINT lets
 * the new sink find its position and receive. Failure modes: a server does not answer, or the source's log does not
 * reach back: the plan fails, and the next one takes other ends, after a pause that doubles. */
#include "fsm/kind.h"
#include "fsm/words.h"
#include "plan/broken.h"
#include "plan/due/repair.h"
#include "plan/evidence.h"
#include "plan/ndb/ndb.h"
#include "plan/rules/kind.h"

enum {
    GIVE_UP_MS = 6000,
    DRAIN_MS = 60000,
    LEFTOVER_MS = 2500, /* Its server may be frozen, and the channels wait meanwhile. */
    AGAIN_MS = 250,
    FREE_TRIES = 3,
    DOUBLINGS_MAX = 8, /* A minute. The group remembers a limited number of plans. */
    LATELY_MS = 600000,
};

/* --- its beginning --- */

static bool is_retry(const struct fsm_plan *p)
{
    return p->state != PLAN_STATE_FINISHED || ndb_is_retry(p->verdict);
}

/* An operator's decision counts at once. */
static bool is_allowed_now(const struct work *w, const struct fsm_plan *failed)
{
    bool is_refused = phrase_has(failed->reason, PHRASE_would_mix) || phrase_has(failed->reason, PHRASE_would_repeat);
    RING_EACH(c, failed->link.route.fetches) {
        if (is_refused && w->in->state->clusters[c].ring.may_mix) return true;
    }
    return false;
}

static bool pauses(struct work *w, const struct ndb_choice *choice)
{
    const struct fsm_plan *newest = ndb_plan_before(w, choice->link.channel, UINT64_MAX);
    unsigned n = 0;
    if (newest == NULL || (!ndb_is_retry(choice->verdict) && newest->state == PLAN_STATE_FINISHED)) return false;
    if (!ring_equal(newest->link.route.carries, choice->link.route.carries) || is_allowed_now(w, newest)) return false;
    for (const struct fsm_plan *p = newest; p != NULL && n < FREE_TRIES + DOUBLINGS_MAX; n++) {
        if (!is_retry(p) || work_since_ms(w, p) >= LATELY_MS) break;
        p = ndb_plan_before(w, choice->link.channel, p->token);
    }
    work_look_again(w);
    return n >= FREE_TRIES && work_since_ms(w, newest) < (int64_t)AGAIN_MS << (n - FREE_TRIES);
}

static enum verb_route_act act_of(const char *verdict)
{
    if (text_equal(verdict, NDB_PASSES_GAP)) return ROUTE_PASS_GAP;
    if (text_equal(verdict, NDB_ECHO)) return ROUTE_PASS_ECHOES;
    return text_equal(verdict, NDB_ECHOES_PASSED) ? ROUTE_END_ECHOES : ROUTE_SET_UP;
}

static bool propose(struct work *w, const struct ndb_choice *choice)
{
    uint8_t judged = act_of(choice->verdict) == ROUTE_SET_UP ? choice->from : choice->to;
    bool is_read = judged == FSM_SERVER_NONE || work_is_read_since(w, judged);
    if (!is_read) w->update->wake_ms = WORK_WAKE_MS;
    if (!is_read) w->update->diagnosis.suspicious = true;
    if (!is_read || pauses(w, choice)) return false;
    struct fsm_cmd_plan_begin *b = work_begin(w, PLAN_ROUTE, choice->from, choice->to, choice->verdict);
    b->link = choice->link;
    WORK_WHY(w, "a link of %s is changed (%s)", w->cluster->name, words_cause(choice->verdict));
    return true;
}

/* Its last facts count while it has lost its data nodes, and probes fail or hang there: its applier must be gone when
 * they return. */
static const struct view_channel *find_link(const struct work *w, uint8_t server)
{
    const struct view_observation *o = ndb_observed(w, w->in->cluster, server);
    if (o->outcome != VIEW_DETACHED && o->outcome != VIEW_FAILED && o->outcome != VIEW_TIMED_OUT) {
        return view_find_default(ndb_facts(w, w->in->cluster, server));
    }
    FOR_EACH_PLAN(w, p) {
        bool has_dropped = p->kind == PLAN_ROUTE && p->state == PLAN_STATE_FINISHED && p->from == server;
        if (has_dropped && work_since_ms(w, p) <= o->ok_age_ms) return NULL;
    }
    return w->cluster->servers[server].state == SERVER_MEMBER ? view_find_default(&o->facts) : NULL;
}

/* A former sink that is back, or a channel that was set up by hand: it would apply updates a second time. */
static bool has_leftover(const struct work *w, uint8_t server)
{
    const struct view_channel *link = find_link(w, server);
    for (uint8_t i = 0; i < w->cluster->channels_n; i++) {
        if (ndb_sink(w->cluster, &w->cluster->channels[i]) == server) return false;
    }
    return ndb_link_source(w->in->state, link, ring_upstream(w->in->state, w->in->cluster)) != RING_NONE;
}

/* The first server with such a link that the leader reads, or that it does not; FSM_SERVER_NONE: there is none. */
static uint8_t find_leftover(const struct work *w, bool is_read)
{
    for (uint8_t i = 0; w->cluster->channels_n > 0 && i < w->cluster->servers_n; i++) {
        if (has_leftover(w, i) && (ndb_facts(w, w->in->cluster, i) != NULL) == is_read) return i;
    }
    return FSM_SERVER_NONE;
}

/* True when a plan has dropped the link that the last reading of that server shows. */
static bool is_dropped_since(const struct work *w, uint8_t server)
{
    const struct view_observation *o = ndb_observed(w, w->in->cluster, server);
    FOR_EACH_PLAN(w, p) {
        if (p->kind != PLAN_ROUTE || p->from != server) continue;
        if (p->state != PLAN_STATE_FINISHED && p->step == STEP_REVOKE) continue;
        if (p->state == PLAN_STATE_RUNNING || work_since_ms(w, p) <= o->ok_age_ms) return true;
    }
    return false;
}

uint8_t ndb_second_applier(const struct work *w, const struct fsm_channel *channel)
{
    const struct fsm_state *state = w->in->state;
    ring_set declared[FSM_CHANNELS_MAX];
    ndb_carries_declared(state, w->in->cluster, declared);
    ring_set its = ring_union(channel->route.carries, declared[channel - w->cluster->channels]);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (!has_leftover(w, i) || !find_link(w, i)->applier || is_dropped_since(w, i)) continue;
        if (ndb_is_gone(w, w->in->cluster, i)) continue; /* N1: without data nodes it applies nothing. */
        uint8_t from = ndb_link_source(state, find_link(w, i), ring_upstream(state, w->in->cluster));
        if (ring_has(its, from) || ring_overlap(its, ring_upstream(state, from))) return i;
    }
    return FSM_SERVER_NONE;
}

bool route_begin(struct work *w)
{
    struct ndb_choice drop = {.verdict = NDB_LEFTOVER, .from = find_leftover(w, true), .to = FSM_SERVER_NONE};
    if (drop.from != FSM_SERVER_NONE) return propose(w, &drop); /* No link begins beside it. */
    for (uint8_t i = 0; fsm_cluster_reads(w->cluster) && i < w->cluster->channels_n; i++) {
        struct ndb_choice choice;
        ndb_choose(w, &w->cluster->channels[i], &choice);
        /* N1: nor beside one that is not read, and may still apply. */
        bool is_doubled = ndb_second_applier(w, &w->cluster->channels[i]) != FSM_SERVER_NONE;
        if (is_doubled && choice.to != FSM_SERVER_NONE) continue;
        if (choice.verdict != NULL && propose(w, &choice)) return true;
        /* The end of a catch-up is awaited. */
        w->update->diagnosis.suspicious |= !ring_is_empty(w->cluster->channels[i].route.fetches);
    }
    drop.from = find_leftover(w, false);
    return drop.from != FSM_SERVER_NONE && propose(w, &drop);
}

bool route_begin_removal(struct work *w)
{
    for (uint8_t i = 0; i < w->cluster->channels_n; i++) {
        struct ndb_choice choice;
        if (!w->cluster->channels[i].is_leaving) continue;
        ndb_choose(w, &w->cluster->channels[i], &choice);
        if (choice.verdict != NULL && propose(w, &choice)) return true;
    }
    return false;
}

/* --- its verbs --- */

static void fill_origin(const struct work *w, const struct fsm_channel *channel, const struct fsm_link *link,
                        uint8_t place, struct verb_origin *o)
{
    const struct fsm_cluster *cluster = &w->in->state->clusters[place];
    const struct fsm_channel *own = ndb_channel_from(w->in->state, w->in->cluster, place);
    bool is_same_source = ring_has(channel->route.carried_from, ring_place(w->in->state, link->source.cluster));
    (void)TEXT_COPY(o->name, cluster->name);
    o->ids_n = fsm_sql_node_ids(cluster, o->ids);
    o->is_carried = ring_has(link->route.carries, place);
    o->is_fetched = ring_has(link->route.fetches, place);
    o->has = ndb_remains(w, own);
    /* Of a lost cluster that is not fetched the link takes what still comes, and no more. */
    bool is_known = is_same_source && ring_has(channel->route.carried, place) && o->has == 0;
    o->is_new = o->is_fetched || (o->is_carried && !is_known && fsm_cluster_feeds(cluster));
}

/* The origins are the clusters of the ring, in their order. */
static uint8_t origin_at(ring_set ring, uint8_t place)
{
    uint8_t k = 0;
    RING_EACH(c, ring) {
        if (c < place) k++;
    }
    return k;
}

static void fill_vias(const struct work *w, const struct fsm_channel *channel, uint8_t from, struct verb_route *route)
{
    ring_set ring = ring_around(w->in->state, from), brought[FSM_CHANNELS_MAX];
    struct ring_routes routes;
    ring_route(w->in->state, from, &routes);
    ndb_carries(&routes, from, brought);
    for (uint8_t k = 0; k < route->origins_n; k++) route->origins[k].via = k;
    for (uint8_t i = 0; i < FSM_CHANNELS_MAX; i++) {
        RING_EACH(c, brought[i]) {
            uint8_t feeder = routes.feeders[from][i], k = origin_at(ring, c), via = origin_at(ring, feeder);
            if (k >= route->origins_n || via >= route->origins_n || !route->origins[k].is_carried) continue;
            route->origins[k].via = via;
            route->origins[k].was_detoured =
                ring_has(channel->route.carried_from, feeder) && ring_has(channel->route.carried, c);
        }
    }
}

void ndb_fill_route(const struct work *w, const struct fsm_channel *channel, const struct fsm_link *link,
                    struct verb *verb)
{
    const struct fsm_state *state = w->in->state;
    struct verb_route *route = &verb->route;
    uint8_t from = ring_place(state, link->source.cluster);
    ring_set ring = ring_around(state, w->in->cluster);
    const struct view_facts *source = ndb_newest(w, from, 0);
    const uint32_t seed_id = VIEW_NDB_SEED_ID;
    route->source_server = fsm_server_with_id(&state->clusters[from], link->source.server_id);
    route->source_id = link->source.server_id;
    ring_source(w, verb, from, route->source_server);
    RING_EACH(c, ring) {
        if (route->origins_n == VERB_ORIGINS_MAX) break;
        if (c == from) route->source = route->origins_n;
        fill_origin(w, channel, link, c, &route->origins[route->origins_n++]);
        if (!ring_has(link->route.fetches, c)) continue;
        const struct fsm_channel *donor = ndb_channel_from(state, from, c);
        if (donor != NULL) route->logged_by = donor->route.has_at;
        route->may_mix = state->clusters[c].ring.may_mix;
    }
    fill_vias(w, channel, from, route);
    route->due = link->route.due;
    route->only_fetches = !ring_is_empty(link->route.fetches) && !ring_has(ring_upstream(state, w->in->cluster), from);
    route->may_be_fresh = ring_is_empty(channel->route.carried) && text_equal(channel->spec.from, link->source.cluster);
    route->seeded_at = source != NULL ? view_ndb_applied(&source->ndb, &seed_id, 1) : 0;
}

/* False when the last link was on the same SQL node, or the whole cluster was down since. */
static bool is_new_sink(const struct work *w)
{
    if (w->cluster->servers_n == 1 || w->cluster->ring.absence != fsm_absence_none) return false;
    const struct fsm_plan *oldest = w->plan;
    for (const struct fsm_plan *p = w->plan; p != NULL; p = ndb_plan_before(w, p->link.channel, p->token)) {
        if (p->state == PLAN_STATE_FINISHED && p->to != FSM_SERVER_NONE) return p->to != w->plan->to;
        oldest = p;
    }
    return oldest->from != w->plan->to;
}

/* A reader that returns from its detour looks for its position in this cluster's log, which has only those at which
 * the passing of echoes has ended. */
static uint64_t find_echoes_until(const struct work *w, uint8_t from)
{
    RING_EACH(c, ring_readers(w->in->state, w->in->cluster)) {
        if (c != from && w->cluster->ring.absence == ABSENCE_OPENING) return ndb_has(w, ndb_newest(w, c, 0), from);
    }
    return 0;
}

static void fill_act(const struct work *w, uint8_t from, struct verb_route *route)
{
    route->act = act_of(w->plan->verdict);
    route->echoes_until = find_echoes_until(w, from);
    route->is_new_sink = is_new_sink(w);
}

/* --- its steps --- */

static void give_up(struct work *w, uint8_t server, const char *why)
{
    const struct fsm_plan *plan = w->plan;
    const struct fsm_cluster *from = fsm_cluster_find(w->in->state, plan->link.source.cluster);
    uint8_t source = from != NULL ? fsm_server_with_id(from, plan->link.source.server_id) : FSM_SERVER_NONE;
    struct text reason = work_fail(w);
    if (plan->step == STEP_REPOINT && source != FSM_SERVER_NONE)
        WORK_SAY(w, &reason, cannot_read, work_name(w, server), from->servers[source].name);
    else WORK_SAY(w, &reason, link_not_dropped, work_name(w, server));
    bool is_of_verb = server < FSM_SERVERS_MAX && why == w->in->outcomes[server].error;
    if (is_of_verb) work_say_cause(w, server, &reason);
    phrase_add_detail(&reason, w->in->state->version, why);
}

/* False for a link whose applier must stop before the end of its relay log, or cannot reach it. */
static bool may_run_to_end(const struct work *w, const struct fsm_channel *channel)
{
    const struct view_facts *sink = &ndb_observed(w, w->in->cluster, w->plan->from)->facts;
    const struct view_channel *link = view_find_default(sink);
    if (!ring_is_empty(channel->route.fetches)) return false; /* A catch-up ends at a set position. */
    if (ndb_withholds(w, channel, sink)) return false;        /* N5: past the overlap it would ignore new updates. */
    return link != NULL && !ndb_is_echo(link) && !sink->ndb.skips_status; /* N6: passing echoes needs the source. */
}

static bool drains(const struct work *w, const struct fsm_channel *channel)
{
    const struct fsm_cluster *from = channel != NULL ? fsm_cluster_find(w->in->state, channel->source.cluster) : NULL;
    const struct view_facts *sink = &ndb_observed(w, w->in->cluster, w->plan->from)->facts; /* It may miss a probe. */
    const struct view_channel *link = view_find_default(sink);
    if (from == NULL) return false;
    /* N2: the loss of a cluster first shows on one of its SQL nodes, while the others still look healthy. */
    if (ndb_is_source_failure(w->plan->verdict)) return may_run_to_end(w, channel);
    if (!text_equal(w->plan->verdict, NDB_SOURCE_LOST) || fsm_cluster_feeds(from)) return false;
    return !from->ring.may_drop || (link != NULL && link->sql_errno == 0 && !sink->ndb.skips_status);
}

static bool leaves_detour(const struct work *w, const struct fsm_channel *channel)
{
    if (channel == NULL || channel->linked_s == 0 || !text_equal(w->plan->verdict, NDB_ROUTE_CHANGED)) return false;
    return ring_is_empty(channel->route.fetches) && !text_equal(channel->source.cluster, w->plan->link.source.cluster);
}

/* Returns how long ago the old link was gone; -1: it is not yet. */
static int64_t drop(struct work *w, const struct fsm_channel *channel)
{
    uint8_t server = w->plan->from;
    const struct verb_outcome *o = work_outcome(w, server, VERB_UNROUTE);
    if (server == FSM_SERVER_NONE) return w->in->step_ms;
    if (work_is_done(w, server, VERB_UNROUTE)) return o->age_ms;
    WORK_WHY(w, "dropping the link of %s (%s)", work_name(w, server), repair_error(w, server, VERB_UNROUTE));
    bool is_refused = ndb_observed(w, w->in->cluster, server)->outcome == VIEW_REFUSED;
    int64_t patience_ms = channel == NULL ? LEFTOVER_MS : o != NULL && o->busy ? DRAIN_MS : GIVE_UP_MS;
    if (is_refused || work_step_ms(w) >= patience_ms) {
        give_up(w, server, repair_error(w, server, VERB_UNROUTE));
        return -1;
    }
    /* N2: whether its relay log can be executed shows only in a reading, and a new leader may have none yet. */
    bool may_drain = ndb_is_source_failure(w->plan->verdict) || text_equal(w->plan->verdict, NDB_SOURCE_LOST);
    if (may_drain && !ndb_observed(w, w->in->cluster, server)->facts.set) return -1;
    struct verb *v = work_ask(w, server, VERB_UNROUTE);
    if (v != NULL) v->route.drains = drains(w, channel);
    if (v != NULL && leaves_detour(w, channel)) {
        ndb_fill_route(w, channel, &(struct fsm_link){.source = channel->source, .route = channel->route}, v);
        v->route.ends_behind_epoch = true;
    }
    return -1;
}

/* Its source's cluster does not wait for this plan: the SQL node may have been handed over or removed since (N7). */
static bool has_source(const struct work *w, const struct fsm_cluster *from)
{
    uint8_t source = from != NULL ? fsm_server_with_id(from, w->plan->link.source.server_id) : FSM_SERVER_NONE;
    return source != FSM_SERVER_NONE && !from->servers[source].maintenance && fsm_cluster_feeds(from);
}

static void revoke(struct work *w, const struct fsm_channel *channel)
{
    const struct fsm_cluster *from = fsm_cluster_find(w->in->state, w->plan->link.source.cluster);
    bool counts = text_equal(w->plan->verdict, NDB_SOURCE_LOST) || text_equal(w->plan->verdict, FSM_CAUGHT_UP);
    int64_t dropped_ms = drop(w, channel);
    if (dropped_ms < 0) return;
    const struct view_facts *facts = dropped_ms > 0 ? ndb_newest(w, w->in->cluster, dropped_ms) : NULL;
    const struct view_observation *sink = ndb_observed(w, w->in->cluster, w->plan->from);
    if (counts && (facts == NULL || (sink != NULL && !evidence_is_after(sink, dropped_ms)))) {
        if (dropped_ms >= GIVE_UP_MS) give_up(w, w->plan->from, "no SQL node says what was applied");
        return;
    }
    bool is_due = channel != NULL && !channel->is_leaving && has_source(w, from);
    struct fsm_cmd_plan_step *step = work_advance(w, is_due ? STEP_REPOINT : STEP_DONE);
    if (!counts || channel == NULL) return;
    struct text evidence = TEXT_ON(step->evidence);
    step->route.has = ndb_has(w, facts, ring_place(w->in->state, channel->spec.from));
    /* N2: when a donor is lost, what was fetched before still counts, though ndb_apply_status does not show it. */
    bool reads_other = !text_equal(channel->source.cluster, channel->spec.from);
    if (reads_other && channel->route.has > step->route.has) step->route.has = channel->route.has;
    step->route.has_at = ndb_epoch(w, w->in->cluster) != 0 ? ndb_epoch(w, w->in->cluster) : 1;
    text_addf(&evidence, "%s has applied %s up to epoch ", w->cluster->name, channel->spec.from);
    ndb_add_epoch(&evidence, step->route.has);
}

static void point(struct work *w, const struct fsm_channel *channel)
{
    const struct fsm_link *link = &w->plan->link;
    uint8_t server = w->plan->to, cluster = ring_place(w->in->state, link->source.cluster);
    const struct fsm_cluster *from = &w->in->state->clusters[cluster];
    const struct view_observation *source = ndb_observed(w, cluster, fsm_server_with_id(from, link->source.server_id));
    const struct verb_outcome *o = work_outcome(w, server, VERB_ROUTE);
    if (work_is_done(w, server, VERB_ROUTE)) {
        struct fsm_cmd_plan_step *step = work_advance(w, STEP_DONE);
        step->started_s[server] = o->incarnation;
        step->route.until = o->until != 0 ? o->until : link->route.until;
        return;
    }
    WORK_WHY(w, "pointing the link of %s (%s)", work_name(w, server), repair_error(w, server, VERB_ROUTE));
    bool is_down = source != NULL && evidence_fails(from, source) && source->failing_ms >= from->timeout_ms;
    bool is_late = work_step_ms(w) >= GIVE_UP_MS && (o == NULL || o->state != VERB_STATE_RUNNING);
    if (is_down || !fsm_cluster_feeds(from) || ndb_is_gone(w, w->in->cluster, server)) {
        give_up(w, server, "one of them is down");
    } else if (is_late || (o != NULL && o->state == VERB_STATE_FAILED)) {
        give_up(w, server, repair_error(w, server, VERB_ROUTE));
    } else if (ndb_newest(w, cluster, 0) == NULL || ndb_newest(w, w->in->cluster, 0) == NULL) {
        return; /* The verb needs a reading of each cluster. */
    } else if (ndb_second_applier(w, channel) != FSM_SERVER_NONE) { /* N1: a former sink may be back. */
        give_up(w, server, "another SQL node has a link that may apply the same updates");
    } else {
        struct verb *v = work_ask(w, server, VERB_ROUTE);
        if (v != NULL) ndb_fill_route(w, channel, link, v);
        if (v != NULL) fill_act(w, cluster, &v->route);
    }
}

static void step(struct work *w)
{
    const struct fsm_channel *channel = fsm_channel_find(w->in->state, w->plan->link.channel, NULL);
    if (w->plan->step == STEP_REVOKE) revoke(w, channel);
    else point(w, channel);
}

static fsm_set servers(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    (void)cluster;
    return fsm_set_one(plan->step == STEP_REVOKE ? plan->from : plan->to);
}

const struct plan_kind plan_kind_route = {.step = step, .servers = servers};
