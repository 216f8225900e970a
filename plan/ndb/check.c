/* What is wrong with the SQL nodes of a cluster as a part of a ring, and the line that repairs it: ndb.h. PURE. */
#include "plan/ndb/ndb.h"

struct checking {
    const struct work *w;
    struct ndb_shape shape;
    uint8_t server;
    const struct view_facts *facts; /* Of that server. */
    struct ring_finding finding;    /* The next one. */
    void (*each)(void *arg, const struct ring_finding *);
    void *arg;
};

#define REPORT(c, level, point, ...)                                                                                  \
    do {                                                                                                              \
        struct text t_ = TEXT_ON((c)->finding.why);                                                                   \
        text_addf(&t_, __VA_ARGS__);                                                                                  \
        report(c, level, point);                                                                                      \
    } while (0)

static void report(struct checking *c, enum ring_level level, const char *point)
{
    c->finding.level = level;
    c->finding.point = point;
    c->finding.cluster = c->w->cluster->name;
    c->finding.server = work_name(c->w, c->server);
    c->each(c->arg, &c->finding);
    c->finding = (struct ring_finding){0};
}

/* Refuses a setting. 'is_dynamic': it can be set without a restart. */
static void refuse(struct checking *c, const char *name, const char *value, bool is_dynamic, const char *why)
{
    struct text sql = TEXT_ON(c->finding.sql), option = TEXT_ON(c->finding.option);
    if (is_dynamic) text_addf(&sql, "SET GLOBAL %s = %s;", name, value);
    text_addf(&option, "%s = %s", name, value);
    REPORT(c, RING_REFUSAL, name, "%s", why);
}

/* --- one SQL node --- */

static void check_status(struct checking *c)
{
    const struct view_facts *f = c->facts;
    bool is_relay = ring_has(c->shape.relays, c->w->in->cluster);
    if (f->ndb.logs_status && !f->log_replica_updates) {
        refuse(c, "ndb_log_apply_status", "OFF", true, "ndb_log_apply_status is on without log_replica_updates: its "
               "readers would get the epochs of other clusters without their rows, and never fetch those");
    } else if (is_relay && c->shape.is_mesh && f->ndb.logs_status) {
        refuse(c, "ndb_log_apply_status", "OFF", true, "ndb_log_apply_status is on, and these channels give some "
               "updates two routes: readers ignore the rows on the longer one, would still get their epochs, and so "
               "skip rows at the next change of a source");
    } else if (is_relay && c->shape.has_indirect && !c->shape.is_mesh && !f->ndb.logs_status) {
        refuse(c, "ndb_log_apply_status", "ON", f->log_replica_updates, "ndb_log_apply_status is off: its readers do "
               "not learn how far they are in the updates that it passes on, and could not continue without it");
    }
}

static void check_logging(struct checking *c)
{
    const struct view_facts *f = c->facts;
    bool is_pair = c->shape.clusters_n <= 2;
    bool is_read = !ring_is_empty(ring_downstream(c->w->in->state, c->w->in->cluster));
    if (is_pair && !is_read) return;
    if (!f->ndb.logs) refuse(c, "ndb_log_bin", "ON", false, "it logs no changes of NDB tables, so it can send none");
    if (!is_pair && !f->log_replica_updates) {
        refuse(c, "log_replica_updates", "ON", false, "log_replica_updates is off, so updates travel one hop only, and "
               "no survivor could send those of a lost cluster. Only two clusters may run without it");
    }
    if ((!is_pair || f->log_replica_updates) && !f->ndb.logs_orig) {
        refuse(c, "ndb_log_orig", "ON", f->log_replica_updates, "ndb_log_orig is off, so its ndb_binlog_index does not "
               "say where the epochs of other clusters are. It has to be on before a cluster is lost");
    }
    check_status(c);
    if (f->ndb.has_index || !f->ndb.logs_orig) return;
    (void)TEXT_COPY(c->finding.sql, "SET sql_log_bin = 0;\n" RING_CREATE_INDEX ";");
    REPORT(c, RING_ADVICE, RING_NO_INDEX, "ndb_binlog_index has no index on the origins, so a heal reads the whole "
           "table; regent channel check --create-index creates it");
}

static void check_receiving(struct checking *c)
{
    const struct view_ndb *ndb = &c->facts->ndb;
    if (ndb->clears_status) {
        refuse(c, "ndb_clear_apply_status", "OFF", true, "ndb_clear_apply_status is on: one RESET REPLICA there would "
               "delete the positions of all channels into this cluster");
    }
    if (c->w->cluster->channels_n == 0) return;
    if (ndb->starts_replica) {
        refuse(c, "skip_replica_start", "ON", false, "it starts its link by itself after a restart, and would apply "
               "old rows over those that another SQL node has applied since");
    }
    if (ndb->skips_all) {
        refuse(c, "replica_skip_errors", "ddl_exist_errors", false, "it skips all errors, so rows get lost unnoticed");
    } else if (!ndb->skips_ddl) {
        (void)TEXT_COPY(c->finding.option, "replica_skip_errors = ddl_exist_errors");
        REPORT(c, RING_ADVICE, "replica_skip_errors", "a channel that moves may repeat a CREATE, which would stop it");
    }
}

enum { SOURCE = 1, SINK = 2, RELAY = 4, BARS_SOURCE = 8, BARS_SINK = 16, DAMAGES = 32 };

static const struct {
    unsigned ends;
    const char *name, *value;
    bool is_dynamic;
    const char *why;
} rows[] = {
#define SETTING(end, name, condition, ...) {end, name, __VA_ARGS__},
#include "model/ndb_settings.h"
#undef SETTING
};

static const char *find_unfit(const struct view_facts *facts, unsigned any_of, unsigned none_of)
{
    for (size_t i = 0; facts != NULL && i < ARRAY_LEN(rows); i++) {
        bool counts = (rows[i].ends & any_of) != 0 && (rows[i].ends & none_of) == 0;
        if (counts && (facts->ndb.unfit >> i & 1) != 0) return rows[i].why;
    }
    return NULL;
}

const char *ndb_source_damage(const struct work *w, uint8_t cluster, uint8_t server, ring_set carries)
{
    const struct view_facts *facts = ndb_facts(w, cluster, server);
    if (facts == NULL) return NULL;
    /* N5: the readers of a cluster that returns ignore what they got on their detours. */
    bool returns = w->in->state->clusters[cluster].ring.absence == ABSENCE_OPENING;
    ring_set ignored = ring_minus(ring_upstream(w->in->state, cluster), returns ? RING_EMPTY : carries);
    bool logs_ignored = facts->log_replica_updates && !ring_is_empty(ignored);
    return find_unfit(facts, DAMAGES, logs_ignored ? 0 : RELAY);
}

const char *ndb_source_bar(const struct work *w, uint8_t cluster, uint8_t server, ring_set carries)
{
    const char *damage = ndb_source_damage(w, cluster, server, carries);
    return damage != NULL ? damage : find_unfit(ndb_facts(w, cluster, server), BARS_SOURCE, 0);
}

const char *ndb_sink_bar(const struct work *w, uint8_t server)
{
    return find_unfit(ndb_facts(w, w->in->cluster, server), BARS_SINK, 0);
}

static void check_settings(struct checking *c)
{
    unsigned ends = c->w->cluster->channels_n > 0 ? SINK : 0;
    if (!ring_is_empty(ring_downstream(c->w->in->state, c->w->in->cluster))) ends |= SOURCE;
    if (ends == (SOURCE | SINK) && c->facts->log_replica_updates) ends |= RELAY;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        if ((c->facts->ndb.unfit >> i & 1) == 0 || (rows[i].ends & ends) == 0) continue;
        refuse(c, rows[i].name, rows[i].value, rows[i].is_dynamic, rows[i].why);
    }
}

static void check_server(struct checking *c)
{
    const struct fsm_state *state = c->w->in->state;
    ring_set ring = ring_around(state, c->w->in->cluster);
    for (uint8_t place = 0; place < c->w->in->cluster; place++) {
        uint8_t twin = fsm_server_with_id(&state->clusters[place], c->facts->server_id);
        if (!ring_has(ring, place) || twin == FSM_SERVER_NONE) continue;
        REPORT(c, RING_REFUSAL, "server_id", "%s of %s has server_id %u too, and positions are kept by it: regent "
               "cluster remove %s, restart the server with a new id, and add the cluster again",
               state->clusters[place].servers[twin].name, state->clusters[place].name, c->facts->server_id,
               c->w->cluster->name);
    }
    if (c->facts->ndb.has_gtid) {
        refuse(c, "gtid_mode", "OFF", false, "gtid_mode is on: NDB does not replicate with GTIDs");
    }
    check_logging(c);
    check_receiving(c);
    check_settings(c);
}

/* --- the channels into the cluster --- */

static void check_sinks(struct checking *c)
{
    const struct fsm_cluster *to = c->w->cluster;
    ring_set upstream = ring_upstream(c->w->in->state, c->w->in->cluster);
    unsigned free_n = 0;
    for (c->server = 0; c->server < to->servers_n; c->server++) {
        const struct view_channel *link = view_find_default(ndb_facts(c->w, c->w->in->cluster, c->server));
        const char *first = link != NULL && ndb_link_source(c->w->in->state, link, upstream) == RING_NONE ? "" : NULL;
        for (uint8_t i = 0; i < to->channels_n; i++) first = ndb_sink(to, &to->channels[i]) == c->server ? NULL : first;
        free_n += first == NULL;
        for (const struct fsm_channel *ch = to->channels; ch < to->channels + to->channels_n; ch++) {
            if (!text_equal(ch->spec.sink, to->servers[c->server].name)) continue;
            if (first != NULL) {
                REPORT(c, RING_REFUSAL, "sink", "it is the sink of channel %s and %s%s, but an SQL node takes only one "
                       "inbound channel: name another sink", ch->spec.name,
                       first[0] != '\0' ? "of channel " : "has a link that was set up by hand", first);
            }
            first = ch->spec.name;
        }
    }
    c->server = 0;
    if (to->channels_n <= free_n) return;
    REPORT(c, RING_REFUSAL, "sink", "%s has %u inbound channels and %u free SQL nodes, but an SQL node takes only one: "
           "declare more of them", to->name, to->channels_n, free_n);
}

static void check_position(struct checking *c, const struct fsm_channel *channel)
{
    const uint32_t seed_id = VIEW_NDB_SEED_ID;
    uint8_t from = ring_place(c->w->in->state, channel->spec.from);
    const struct view_facts *source = ndb_newest(c->w, from, 0), *sink = ndb_newest(c->w, c->w->in->cluster, 0);
    const char *name = c->w->cluster->name;
    if (source == NULL || sink == NULL || !ring_is_empty(channel->route.carried)) return;
    uint64_t has = ndb_has(c->w, sink, from);
    enum { READ_APART = 2 }; /* Global checkpoints between the two readings. */
    if (source->ndb.logs && has >> 32 > (ndb_epoch(c->w, from) >> 32) + READ_APART) {
        REPORT(c, RING_REFUSAL, "position", "%s has a later epoch of %s than that has reached: its data nodes were "
               "started with --initial, so its SQL nodes need new server ids", name, channel->spec.from);
    }
    /* The source was seeded with the rows of this cluster, or both were with those of a third. */
    bool has_same_origin =
        ndb_has(c->w, source, c->w->in->cluster) != 0 || view_ndb_applied(&sink->ndb, &seed_id, 1) != 0;
    bool is_copy = sink->ndb.has_tables && view_ndb_applied(&source->ndb, &seed_id, 1) != 0 && has_same_origin;
    if (has != 0 || !source->ndb.has_tables || is_copy) return;
    REPORT(c, RING_DOUBT, "position", "%s has tables, and %s has no epoch of it, so the channel would bring only what "
           "is written from now on: regent channel seed %s --from %s. If both have the same rows and take no writes: "
           "--anyway", channel->spec.from, name, name, channel->spec.from);
}

/* Once for the ring, at its first cluster. */
static void check_shape(struct checking *c)
{
    ring_set ring = ring_around(c->w->in->state, c->w->in->cluster);
    if (ring_first(ring) != c->w->in->cluster) return;
    if (c->shape.clusters_n > VERB_ORIGINS_MAX || c->shape.servers_n >= VIEW_NDB_IDS_MAX) {
        REPORT(c, RING_REFUSAL, "size", "its ring has %u clusters with %u SQL nodes; the limits are %d and %d",
               c->shape.clusters_n, c->shape.servers_n, VERB_ORIGINS_MAX, VIEW_NDB_IDS_MAX - 1);
    }
    if (!c->shape.has_indirect || (!c->shape.is_mesh && !c->shape.has_echo)) return;
    REPORT(c, RING_REFUSAL, "shape", "in its ring some updates pass through a third cluster, and %s. Declare one ring "
           "or a tree, both one-way; or a direct channel from each cluster to each that is to get its updates",
           c->shape.is_mesh ? "others have two routes: positions could not be trusted"
                            : "a cluster with two readers gets its own epochs back: their SQL threads would stop");
}

void ndb_check(const struct work *w, void (*each)(void *arg, const struct ring_finding *), void *arg)
{
    struct checking c = {.w = w, .shape = ndb_shape(w->in->state, w->in->cluster), .each = each, .arg = arg};
    check_shape(&c);
    for (; c.server < w->cluster->servers_n; c.server++) {
        c.facts = ndb_facts(w, w->in->cluster, c.server);
        if (c.facts != NULL) check_server(&c);
        else if (w->cluster->servers[c.server].maintenance) REPORT(&c, RING_DOUBT, "unread", "it is in maintenance");
        else REPORT(&c, RING_REFUSAL, "unread", "it is not in service yet, or cannot be read: see regent status");
    }
    check_sinks(&c);
    for (uint8_t i = 0; i < w->cluster->channels_n; i++) check_position(&c, &w->cluster->channels[i]);
}
