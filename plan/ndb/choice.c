/* The next plan ROUTE of a channel: whether it needs one, and which SQL nodes become its ends. ndb.h. PURE. N1, N3.
 *
 * A channel that works stays where it is. After a failure the pairs of source and sink take turns, the one that was
 * tried longest ago first. A gap is a failure of one log, so each source is tried once at that epoch. */
#include "fsm/kind.h"
#include "plan/evidence.h"
#include "plan/ndb/ndb.h"

struct choosing {
    const struct work *w;
    const struct fsm_channel *channel;
    struct ndb_choice *choice;
    struct text problem;
    struct ndb_shape shape;
    struct ndb_aim aim;
    uint8_t sink, cluster, source;   /* As committed; RING_NONE: none. */
    const struct view_facts *facts;  /* Of that sink; NULL: it is not read. */
    const struct view_channel *link; /* Its link, or NULL. */
    uint8_t barred_sink, barred_source; /* The first ends that only a setting has kept from being taken. */
};

static const struct fsm_cluster *cluster_at(const struct choosing *c, uint8_t place)
{
    return &c->w->in->state->clusters[place];
}

const struct fsm_plan *ndb_plan_before(const struct work *w, const char *channel, uint64_t token)
{
    const struct fsm_plan *newest = NULL;
    FOR_EACH_PLAN(w, p) {
        if (p->token >= token || p->kind != PLAN_ROUTE) continue;
        if (text_equal(p->link.channel, channel) && (newest == NULL || p->token > newest->token)) newest = p;
    }
    return newest;
}

bool ndb_is_source_failure(const char *verdict)
{
    return text_equal(verdict, NDB_SOURCE_DOWN) || text_equal(verdict, NDB_LINK_FAILED);
}

bool ndb_is_retry(const char *verdict)
{
    static const char *const verdicts[] = {"retry", "link-changed", "gap", NDB_PASSES_GAP, NDB_LEFTOVER};
    for (size_t i = 0; i < ARRAY_LEN(verdicts); i++) {
        if (text_equal(verdicts[i], verdict)) return true;
    }
    return ndb_is_source_failure(verdict);
}

/* --- the ends --- */

static bool is_spared(const struct choosing *c, uint8_t cluster, uint8_t server)
{
    return ndb_departs(&cluster_at(c, cluster)->servers[server]) && ndb_can_spare_log(c->w, cluster, server);
}

static bool can_send(const struct choosing *c, uint8_t server)
{
    const struct view_facts *f = ndb_facts(c->w, c->aim.cluster, server);
    bool forwards = !ring_equal(c->aim.carries, ring_one(c->aim.cluster));
    if (f == NULL || f->ndb.has_gtid || is_spared(c, c->aim.cluster, server)) return false;
    if (!f->ndb.logs || f->ndb.logged == 0) return false; /* Its binary log has no epoch to begin at. */
    if (!f->log_replica_updates) return !forwards && !f->ndb.logs_status; /* Else it sends epochs without their rows. */
    if (!forwards) return true;
    if (!f->ndb.logs_orig) return false; /* The epochs of other clusters could not be found in its log. */
    return f->ndb.logs_status || !c->shape.has_indirect;
}

static bool can_receive(const struct choosing *c, uint8_t server)
{
    const struct fsm_cluster *to = c->w->cluster;
    const struct view_facts *f = ndb_facts(c->w, c->w->in->cluster, server);
    const struct view_channel *link = view_find_default(f);
    if (f == NULL || f->ndb.has_gtid || f->ndb.skips_all || ndb_departs(&to->servers[server])) return false;
    for (const struct fsm_channel *other = to->channels; other < to->channels + to->channels_n; other++) {
        if (ndb_sink(to, other) == server) return other == c->channel;
    }
    ring_set ring = ring_around(c->w->in->state, c->w->in->cluster);
    bool is_idle = link != NULL && link->io == VIEW_IO_NO && !link->applier;
    return link == NULL || (is_idle && ndb_link_source(c->w->in->state, link, ring) != RING_NONE);
}

static const char *source_bar(const struct choosing *c, uint8_t source)
{
    return ndb_source_bar(c->w, c->aim.cluster, source, c->aim.carries);
}

static bool is_barred(struct choosing *c, uint8_t sink, uint8_t source)
{
    if (source_bar(c, source) == NULL && ndb_sink_bar(c->w, sink) == NULL) return false;
    if (c->barred_sink != FSM_SERVER_NONE) return true;
    c->barred_sink = sink;
    c->barred_source = source;
    return true;
}

/* True when another cluster has read that SQL node since the sink's position, so that its log may have echoes. */
static bool was_read_by_others(const struct choosing *c, uint8_t source)
{
    uint32_t id = cluster_at(c, c->aim.cluster)->servers[source].server_id;
    bool is_usual = ring_has(c->channel->route.carried_from, c->aim.cluster) && fsm_cluster_feeds(c->w->cluster);
    if (is_usual) return false;
    RING_EACH(place, c->aim.carries) {
        const struct view_facts *f = place != c->aim.cluster ? ndb_newest(c->w, place, 0) : NULL;
        uint64_t read = f != NULL ? view_ndb_applied(&f->ndb, &id, 1) : 0;
        if (read != 0 && read >= c->choice->link.route.has) return true;
    }
    return false;
}

/* The sink counts more, so that a failure changes the source first. */
static unsigned rank_of(const struct choosing *c, uint8_t sink, uint8_t source)
{
    const struct fsm_cluster *to = c->w->cluster, *from = cluster_at(c, c->aim.cluster);
    const struct fsm_channel_spec *spec = &c->channel->spec;
    bool is_wanted = false, is_oldest = true;
    for (const struct fsm_channel *other = to->channels; other < to->channels + to->channels_n; other++) {
        is_wanted |= other != c->channel && text_equal(other->spec.sink, to->servers[sink].name);
    }
    for (uint8_t i = 0; i < from->servers_n; i++) { /* Its log has the fewest gaps. */
        uint64_t started_s = ndb_facts(c->w, c->aim.cluster, source)->started_s;
        if (!can_send(c, i) || source_bar(c, i) != NULL) continue;
        is_oldest &= ndb_facts(c->w, c->aim.cluster, i)->started_s + 60 > started_s;
    }
    bool is_named = text_equal(spec->from, from->name) && text_equal(spec->source, from->servers[source].name);
    const bool merits[] = {text_equal(spec->sink, to->servers[sink].name), sink == c->sink, !is_wanted,
                           sink == c->channel - to->channels, !was_read_by_others(c, source), is_named,
                           c->cluster == c->aim.cluster && source == c->source, is_oldest};
    unsigned rank = 0;
    for (size_t i = 0; i < ARRAY_LEN(merits); i++) rank = 2 * rank + merits[i];
    return rank;
}

/* True when the plan has failed for a reason that says nothing of its source's log. */
static bool has_left_log_untried(const struct fsm_plan *p)
{
    bool has_failed = p->state == PLAN_STATE_FAILED || p->state == PLAN_STATE_ABORTED;
    return has_failed && !phrase_has(p->reason, PHRASE_log_too_short);
}

/* The token of the last plan for these ends, or 0. With 'at_gap': for that source, at the present epoch. */
static uint64_t last_tried(const struct choosing *c, uint8_t sink, uint8_t source, bool at_gap)
{
    const struct fsm_plan *p = ndb_plan_before(c->w, c->channel->spec.name, UINT64_MAX);
    if (c->cluster == c->aim.cluster && source == c->source && (at_gap || sink == c->sink)) return UINT64_MAX;
    for (; p != NULL; p = ndb_plan_before(c->w, c->channel->spec.name, p->token)) {
        if (at_gap && has_left_log_untried(p)) continue;
        bool is_same = at_gap ? p->link.route.has == c->choice->link.route.has : p->to == sink;
        if (is_same && p->link.source.server_id == cluster_at(c, c->aim.cluster)->servers[source].server_id) break;
    }
    return p != NULL ? p->token : 0;
}

static void take_ends(struct choosing *c, uint8_t sink, uint8_t source)
{
    c->choice->to = sink;
    c->choice->link.source.server_id = cluster_at(c, c->aim.cluster)->servers[source].server_id;
    (void)TEXT_COPY(c->choice->link.source.cluster, cluster_at(c, c->aim.cluster)->name);
}

static bool choose_ends(struct choosing *c, const char *verdict, bool at_gap)
{
    uint64_t best_tried = UINT64_MAX;
    unsigned best_rank = 0;
    for (uint8_t sink = 0; sink < c->w->cluster->servers_n; sink++) {
        for (uint8_t source = 0; source < FSM_SERVERS_MAX; source++) {
            if (!can_send(c, source) || !can_receive(c, sink)) continue;
            uint64_t tried = ndb_is_retry(verdict) ? last_tried(c, sink, source, at_gap) : 0;
            unsigned rank = rank_of(c, sink, source) + 1;
            if ((at_gap && tried != 0) || is_barred(c, sink, source)) continue;
            if (tried > best_tried || (tried == best_tried && rank <= best_rank)) continue;
            best_tried = tried;
            best_rank = rank;
            take_ends(c, sink, source);
        }
    }
    return best_rank != 0;
}

static bool explains_bar(struct choosing *c)
{
    if (c->barred_sink == FSM_SERVER_NONE) return false;
    const struct fsm_cluster *from = cluster_at(c, c->aim.cluster);
    const char *why = source_bar(c, c->barred_source);
    if (why != NULL) {
        text_addf(&c->problem, "%s of %s cannot send: %s", from->servers[c->barred_source].name, from->name, why);
    } else {
        text_addf(&c->problem, "%s of %s cannot receive: %s", work_name(c->w, c->barred_sink), c->w->cluster->name,
                  ndb_sink_bar(c->w, c->barred_sink));
    }
    text_add(&c->problem, ". Regent sets up no link there: make the repair that regent channel check prints");
    return true;
}

/* Of the link as it is committed. */
static const char *find_damage(const struct choosing *c)
{
    return ndb_source_damage(c->w, c->cluster, c->source, c->channel->route.carries);
}

static void explain_ends(struct choosing *c)
{
    if (find_damage(c) != NULL) {
        text_addf(&c->problem, "its source %s of %s damages what it sends: %s. The channel cannot move: make the "
                               "repair that regent channel check prints, then compare the tables",
                  cluster_at(c, c->cluster)->servers[c->source].name, cluster_at(c, c->cluster)->name, find_damage(c));
        return;
    }
    if (explains_bar(c)) return;
    bool has_sink = false;
    for (uint8_t i = 0; i < c->w->cluster->servers_n; i++) has_sink |= can_receive(c, i);
    text_addf(&c->problem, "no SQL node of %s %s: see regent status and regent channel check",
              has_sink ? cluster_at(c, c->aim.cluster)->name : c->w->cluster->name,
              has_sink ? "answers and logs all that this channel needs" : "answers and is free to receive");
}

/* --- whether it needs a plan --- */

static bool has_route(const struct choosing *c)
{
    const struct fsm_route *route = &c->channel->route;
    return c->cluster == c->aim.cluster && ring_equal(route->carries, c->aim.carries) &&
           ring_equal(route->fetches, c->aim.fetches) &&
           route->due == c->aim.due && route->ids_mark == c->choice->link.route.ids_mark;
}

static bool is_source_down(const struct choosing *c)
{
    const struct view_observation *o = ndb_observed(c->w, c->cluster, c->source);
    const struct fsm_cluster *from = cluster_at(c, c->cluster);
    if (find_damage(c) != NULL) return true;
    if (o == NULL || ndb_facts(c->w, c->cluster, c->source) != NULL) return o != NULL && !can_send(c, c->source);
    if (o->outcome == VIEW_FAILED) return o->ok_age_ms >= from->timeout_ms; /* So NDB answers while it reconnects. */
    bool is_sure = o->outcome == VIEW_REFUSED || o->outcome == VIEW_DETACHED || o->failing_ms >= from->timeout_ms;
    return evidence_fails(from, o) && is_sure;
}

/* False when the link is known to miss updates. A source that only the managers do not reach may send all. */
static bool may_bring_all(const struct choosing *c)
{
    const struct view_observation *o = ndb_observed(c->w, c->cluster, c->source);
    const struct view_facts *f = ndb_facts(c->w, c->cluster, c->source);
    bool forwards = !ring_equal(c->aim.carries, ring_one(c->aim.cluster));
    if (c->link->io != VIEW_IO_YES || find_damage(c) != NULL) return false;
    if (o->outcome == VIEW_DETACHED) return false; /* Without data nodes it sends only heartbeats. */
    return f == NULL || (f->ndb.logs && (f->log_replica_updates || !forwards));
}

static bool reads_its_source(const struct choosing *c)
{
    char host[FSM_ADDRESS_SIZE];
    uint16_t port;
    (void)evidence_address(cluster_at(c, c->cluster)->servers[c->source].address, host, &port);
    return c->link != NULL && c->link->source_port == port && text_equal(c->link->source_host, host);
}

/* True when the last plan has stopped a thread, and ended before it dropped the link. A later stop is an operator's. */
static bool is_left_stopped(const struct choosing *c)
{
    const struct fsm_plan *last = ndb_plan_before(c->w, c->channel->spec.name, UINT64_MAX);
    if (last == NULL || last->state == PLAN_STATE_FINISHED || last->from != c->sink) return false;
    if (c->link->io != VIEW_IO_NO && c->link->applier) return false;
    if (last->state == PLAN_STATE_RUNNING) return true;
    int64_t stopped_ms = c->facts->stopped_ms + ndb_observed(c->w, c->w->in->cluster, c->sink)->age_ms;
    return work_since_ms(c->w, last) <= stopped_ms + PLAN_LAST_VERB_MS;
}

/* NULL: it is as it should be, or an operator's matter. */
static const char *find_verdict(struct choosing *c)
{
    if (c->sink == FSM_SERVER_NONE) return !ring_is_empty(c->aim.fetches) ? "catch-up" : "no-link";
    if (c->facts == NULL) return "sink-gone";
    if (!has_route(c)) return !ring_is_empty(c->aim.fetches) ? "catch-up" : NDB_ROUTE_CHANGED;
    if (c->channel->linked_s != 0 && c->channel->linked_s != c->facts->ndb.incarnation) return "sink-restarted";
    if (c->channel->linked_s == 0) return "retry";
    if (!reads_its_source(c)) return "link-changed";
    if (c->link->sql_errno == VIEW_LOST_EVENTS) return "gap";
    if (c->link->sql_errno != 0) return ndb_is_echo(c->link) && is_source_down(c) ? NDB_SOURCE_DOWN : NULL;
    if (ndb_withholds(c->w, c->channel, c->facts) && !c->facts->ndb.is_before_until) return "overlap-passed";
    if (ndb_departs(&c->w->cluster->servers[c->sink]) || is_spared(c, c->cluster, c->source)) return "node-leaves";
    if (is_source_down(c)) return NDB_SOURCE_DOWN;
    if (is_left_stopped(c)) return NDB_LINK_FAILED;
    return c->link->io != VIEW_IO_YES && c->link->io_errno != 0 ? NDB_LINK_FAILED : NULL;
}

/* All logs have a gap. That of the SQL node that has run longest ends first, so it is the one to be passed. */
static bool takes_shortest_gap(struct choosing *c)
{
    const struct view_facts *best = ndb_facts(c->w, c->cluster, c->source);
    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) {
        const struct view_facts *f = can_send(c, i) ? ndb_facts(c->w, c->cluster, i) : NULL;
        if (f == NULL) continue;
        const struct fsm_plan *tried = fsm_plan_find(c->w->in->state, last_tried(c, c->sink, i, true));
        if (tried == NULL || tried->state != PLAN_STATE_FINISHED) continue;
        if (best != NULL && f->started_s >= best->started_s) continue;
        if (is_barred(c, c->sink, i)) continue;
        best = f;
        take_ends(c, c->sink, i);
        c->choice->verdict = "gap";
    }
    return c->choice->verdict != NULL;
}

/* True when an SQL node of the source runs, and is not read: its log may have no gap. */
static bool awaits_unread_source(struct choosing *c)
{
    const struct fsm_cluster *from = cluster_at(c, c->cluster);
    for (uint8_t i = 0; i < from->servers_n; i++) {
        if (!ndb_runs_unread(c->w, c->cluster, i)) continue;
        text_addf(&c->problem, "it has stopped at a gap. %s of %s does not answer, and may have logged what is "
                               "missing: let the managers reach it", from->servers[i].name, from->name);
        return true;
    }
    return false;
}

static void add_skip(struct choosing *c)
{
    text_addf(&c->problem, ". If nothing was written in %s or passed on in that time, or that may be lost, run on %s: "
                           "SET GLOBAL sql_replica_skip_counter = 1; START REPLICA",
              cluster_at(c, c->cluster)->name, work_name(c->w, c->sink));
}

/* That log may have no gap, so only an operator may do without it. */
static void explain_barred_log(struct choosing *c)
{
    const struct fsm_cluster *from = cluster_at(c, c->cluster);
    bool is_damaged = ndb_source_damage(c->w, c->cluster, c->barred_source, c->aim.carries) != NULL;
    text_addf(&c->problem, "it has stopped at a gap. %s of %s cannot send, and may have logged what is missing: %s",
              from->servers[c->barred_source].name, from->name,
              is_damaged ? "it logs in slices or compressed, and no setting repairs that log"
                         : "make the repair that regent channel check prints");
    if (from->ring.absence != ABSENCE_OPENING) { /* A cluster that returns is no origin for a copy. */
        text_add(&c->problem, is_damaged ? ". So " : ". Only if that cannot be done, ");
        ndb_add_replacement(c->w, &c->problem);
    }
    add_skip(c);
}

static void stop_at_gap(struct choosing *c)
{
    const struct fsm_cluster *from = cluster_at(c, c->cluster);
    if (takes_shortest_gap(c)) return;
    bool has_barred_log = c->barred_sink != FSM_SERVER_NONE && source_bar(c, c->barred_source) != NULL;
    if (!has_barred_log && explains_bar(c)) return; /* After the repair of the sink another log is tried. */
    if (ndb_newest(c->w, c->cluster, 0) != NULL && awaits_unread_source(c)) return;
    if (has_barred_log) {
        explain_barred_log(c);
        return;
    }
    if (from->ring.absence == ABSENCE_OPENING && ndb_newest(c->w, c->cluster, 0) != NULL) { /* An operator knows. */
        c->choice->verdict = NDB_PASSES_GAP;
        c->choice->from = FSM_SERVER_NONE;
        c->choice->link.route.until = c->channel->route.until; /* The link stays, and so does the end of a catch-up. */
        take_ends(c, c->sink, c->source);
        return;
    }
    text_addf(&c->problem, "no SQL node of %s that answers has logged what came after epoch ", from->name);
    ndb_add_epoch(&c->problem, c->choice->link.route.has);
    text_addf(&c->problem, ": each was down for a time, %s the shortest. Start one that ran then. Only if there is "
                           "none, ", from->servers[c->source].name);
    ndb_add_replacement(c->w, &c->problem);
    add_skip(c);
}

/* With it a source logs the epochs of other clusters, also where this channel ignores their rows. */
static bool is_misled(struct choosing *c)
{
    if (!c->shape.is_mesh) return false;
    RING_EACH(place, c->shape.relays) {
        for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) {
            const struct view_facts *f = ndb_facts(c->w, place, i);
            if (f == NULL || !f->ndb.logs_status) continue;
            text_addf(&c->problem, "%s has ndb_log_apply_status on, so positions may be ahead of the rows, and the "
                                   "channel is not moved: see regent channel check",
                      cluster_at(c, place)->servers[i].name);
            return true;
        }
    }
    return false;
}

/* Returns true when the channel is to be cut, or has to wait for another one. */
static bool yields(struct choosing *c)
{
    const struct fsm_cluster *to = c->w->cluster;
    ring_set held = RING_EMPTY;
    for (const struct fsm_channel *other = to->channels; other < to->channels + to->channels_n; other++) {
        if (other != c->channel) held = ring_union(held, other->route.carries);
    }
    if (c->aim.cluster != RING_NONE && !ring_overlap(held, c->aim.carries)) return false;
    if (!ring_contains(c->aim.carries, c->channel->route.carries)) c->choice->verdict = "no-route";
    return true;
}

/* N6. True when the link stays as it is, since its position is not exact until it has passed them. */
static bool passes_echoes(struct choosing *c)
{
    if (c->link == NULL || c->channel->linked_s != c->facts->ndb.incarnation) return false;
    if (!reads_its_source(c) || ndb_facts(c->w, c->cluster, c->source) == NULL) return false;
    if (!c->facts->ndb.skips_status) {
        if (!ndb_is_echo(c->link) || !has_route(c)) return false;
        c->choice->verdict = NDB_ECHO;
    } else if (c->facts->ndb.is_before_until && c->link->io_errno == 0) {
        return true;
    } else {
        c->choice->verdict = NDB_ECHOES_PASSED;
    }
    c->choice->from = FSM_SERVER_NONE;
    c->choice->to = c->sink;
    c->choice->link.source = c->channel->source;
    c->choice->link.route = c->channel->route;
    return true;
}

/* N2. True when a move that is due anyway also leaves a source that has failed, so that it counts as that failure. */
static bool leaves_failed_source(const struct choosing *c, const char *verdict)
{
    if (ndb_is_retry(verdict) || c->link == NULL) return false;
    if (c->cluster != c->aim.cluster) return false; /* N5: a detour ends behind an epoch. */
    if (c->channel->linked_s != c->facts->ndb.incarnation) return false; /* The sink was restarted. */
    if (!reads_its_source(c)) return false;
    if (c->link->sql_errno != 0) return false; /* Its relay log cannot be executed. */
    bool answers = ndb_facts(c->w, c->cluster, c->source) != NULL;
    if (answers && is_spared(c, c->cluster, c->source)) return false; /* It only leaves. */
    return is_source_down(c);
}

static void choose_route(struct choosing *c)
{
    struct fsm_route *route = &c->choice->link.route;
    c->aim = ndb_aim(c->w, c->channel);
    if (yields(c)) return;
    *route = (struct fsm_route){.ids_mark = ndb_ids_mark(c->w->in->state, c->w->in->cluster), .carries = c->aim.carries,
                                .fetches = c->aim.fetches, .due = c->aim.due,
                                .has = ndb_has(c->w, ndb_newest(c->w, c->w->in->cluster, 0), c->aim.cluster)};
    if (passes_echoes(c)) return;
    const char *verdict = find_verdict(c);
    if (verdict == NULL || is_misled(c)) return;
    bool at_gap = text_equal(verdict, "gap");
    if (at_gap) route->has = ndb_has(c->w, c->facts, c->cluster);
    if (choose_ends(c, verdict, at_gap))
        c->choice->verdict = leaves_failed_source(c, verdict) ? NDB_SOURCE_DOWN : verdict;
    else if (at_gap) stop_at_gap(c);
    else if (!text_equal(verdict, NDB_SOURCE_DOWN) || !may_bring_all(c)) explain_ends(c);
}

/* N2: what a lost cluster has sent is executed, and counted, before the channel reads another one. */
static bool settles(struct choosing *c)
{
    const struct fsm_cluster *from = fsm_cluster_find(c->w->in->state, c->channel->spec.from);
    const struct fsm_cluster *lost = c->cluster != RING_NONE ? cluster_at(c, c->cluster) : NULL;
    if (lost != NULL && fsm_cluster_feeds(lost)) lost = NULL;
    if (lost == NULL && (fsm_cluster_feeds(from) || c->channel->route.has_at != 0)) return false;
    bool is_stuck = c->link != NULL && c->link->sql_errno != 0 && c->link->sql_errno != VIEW_LOST_EVENTS;
    bool is_in_echoes = c->link != NULL && (ndb_is_echo(c->link) || c->facts->ndb.skips_status);
    if (lost != NULL && is_in_echoes && !lost->ring.may_drop) {
        text_addf(&c->problem, "its relay log may have the last copy of updates of %s, and cannot be executed without "
                               "that cluster: save it on %s, then regent channel heal %s --accept-loss",
                  lost->name, work_name(c->w, c->sink), lost->name);
    } else if (lost != NULL && is_stuck && !lost->ring.may_drop) {
        text_addf(&c->problem, "its SQL thread has stopped with error %u (%s), and its relay log may have the last "
                               "copy of updates of %s: remove the cause and START REPLICA SQL_THREAD on %s. Only if "
                               "they may be lost: regent channel heal %s --accept-loss",
                  c->link->sql_errno, c->link->error, lost->name, work_name(c->w, c->sink), lost->name);
    } else if (ndb_newest(c->w, c->w->in->cluster, 0) != NULL && !is_misled(c)) {
        c->choice->verdict = NDB_SOURCE_LOST;
    }
    return true;
}

static bool has_caught_up(const struct choosing *c)
{
    const struct fsm_route *route = &c->channel->route;
    return !ring_is_empty(route->fetches) && c->facts != NULL && c->channel->linked_s == c->facts->ndb.incarnation &&
           ndb_has(c->w, c->facts, c->cluster) >= route->until;
}

/* N1. The server at the sink's address has another identity or server id, so no plan can drop the link. True when that
 * link may still apply. */
static bool awaits_stranger(struct choosing *c, const struct view_facts *stranger)
{
    const struct fsm_server *sink = &c->w->cluster->servers[c->sink];
    const struct view_channel *link = view_find_default(stranger);
    uint8_t who = fsm_server_with_id(c->w->cluster, stranger->server_id);
    bool is_other_member = who != c->sink && who != FSM_SERVER_NONE;
    bool applies_here = !is_other_member && link != NULL && link->applier;
    bool runs_elsewhere = who != c->sink && ndb_is_served(ndb_newest(c->w, c->w->in->cluster, 0), sink->server_id);
    if (!applies_here && !runs_elsewhere) return false;
    text_addf(&c->problem, "its sink %s answers as another server, and its link may still apply, so that link is left "
                           "as it is: see regent status. If that cannot be corrected, stop the sink's mysqld",
              sink->name);
    return true;
}

/* True when nothing else can be decided. Its applier would continue in the relay log when its data nodes return, though
 * they may return with less than it has executed. */
static bool awaits_sink(struct choosing *c)
{
    const struct view_observation *o = ndb_observed(c->w, c->w->in->cluster, c->sink);
    if (o == NULL || c->facts != NULL) return false;
    if (o->outcome == VIEW_DETACHED) {
        c->choice->verdict = "sink-detached";
        return true;
    }
    c->choice->from = FSM_SERVER_NONE;
    if (ndb_is_gone(c->w, c->w->in->cluster, c->sink)) return false;
    if (evidence_ok(c->w->cluster, o)) return awaits_stranger(c, &o->facts);
    if (!evidence_fails(c->w->cluster, o) || ndb_newest(c->w, c->w->in->cluster, 0) == NULL) return true;
    text_addf(&c->problem, "its sink %s does not answer, but the data nodes still serve it, so it may still apply: "
                           "bring it back. If you cannot, stop its mysqld", work_name(c->w, c->sink));
    return true;
}

void ndb_choose(const struct work *w, const struct fsm_channel *channel, struct ndb_choice *choice)
{
    uint8_t sink = ndb_sink(w->cluster, channel);
    *choice = (struct ndb_choice){.from = sink, .to = FSM_SERVER_NONE};
    struct choosing c = {.w = w, .channel = channel, .choice = choice, .problem = TEXT_ON(choice->problem),
                         .shape = ndb_shape(w->in->state, w->in->cluster), .sink = sink,
                         .cluster = ring_place(w->in->state, channel->source.cluster), .source = FSM_SERVER_NONE,
                         .facts = ndb_facts(w, w->in->cluster, sink), .barred_sink = FSM_SERVER_NONE};
    c.link = view_find_default(c.facts);
    if (c.cluster != RING_NONE) c.source = fsm_server_with_id(cluster_at(&c, c.cluster), channel->source.server_id);
    (void)TEXT_COPY(choice->link.channel, channel->spec.name);
    bool is_down = ndb_newest(w, w->in->cluster, 0) == NULL && choice->from != FSM_SERVER_NONE &&
                   ndb_observed(w, w->in->cluster, sink)->outcome == VIEW_REFUSED;
    if (channel->is_leaving && is_down) choice->from = FSM_SERVER_NONE;
    else if (awaits_sink(&c)) return;
    if (channel->is_leaving) choice->verdict = FSM_CHANNEL_REMOVED;
    else if (has_caught_up(&c)) choice->verdict = FSM_CAUGHT_UP;
    else if (!settles(&c)) choose_route(&c);
}
