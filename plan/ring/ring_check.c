/* What is wrong with the servers of a cluster as a part of a ring, and the line that repairs it: channels.h. PURE. */
#include "model/advice.h"
#include "model/position.h"
#include "plan/evidence.h"
#include "plan/ndb/ndb.h"
#include "plan/rules/events.h"

struct checking {
    const struct work *w;
    ring_set others; /* The rest of its ring. */
    uint8_t server;
    const struct view_facts *facts; /* Of that server. */
    struct ring_finding finding;    /* The next one: 'sql' and 'option' are filled before it is reported. */
    void (*each)(void *arg, const struct ring_finding *);
    void *arg;
};

#define FIX(c, field, ...)                                                                                            \
    do {                                                                                                              \
        struct text t_ = TEXT_ON((c)->finding.field);                                                                 \
        text_addf(&t_, __VA_ARGS__);                                                                                  \
    } while (0)

#define REPORT(c, level, point, ...)                                                                                  \
    do {                                                                                                              \
        FIX(c, why, __VA_ARGS__);                                                                                     \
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

static const struct fsm_cluster *cluster_at(const struct checking *c, uint8_t place)
{
    return &c->w->in->state->clusters[place];
}

/* NULL: it is not read. */
static const struct view_facts *facts_in(const struct checking *c, uint8_t cluster, uint8_t server)
{
    struct ring_other room;
    const struct work *other = ring_other(c->w, cluster, &room);
    if (other == NULL || !work_reads(other, server)) return NULL;
    return &evidence_self(other->in->view, server)->facts;
}

/* The clusters of its ring that were declared earlier: of two that clash, the later one is to change. */
static bool is_earlier(const struct checking *c, uint8_t place)
{
    return place < c->w->in->cluster && ring_has(c->others, place);
}

/* From 1. */
static unsigned rank_of(const struct checking *c, uint8_t place)
{
    unsigned rank = 1;
    for (uint8_t i = 0; i < place; i++) rank += ring_has(c->others, i) || i == c->w->in->cluster;
    return rank;
}

/* --- identities --- */

static uint32_t free_id(const struct checking *c)
{
    uint32_t most = 0;
    for (uint8_t i = 0; i < fsm_places_end(c->w->in->state); i++) {
        for (uint8_t s = 0; s < cluster_at(c, i)->servers_n; s++) {
            if (cluster_at(c, i)->servers[s].server_id > most) most = cluster_at(c, i)->servers[s].server_id;
        }
    }
    return most + 100 * rank_of(c, c->w->in->cluster) + c->server;
}

static void check_identity(struct checking *c, uint8_t place)
{
    const struct fsm_cluster *other = cluster_at(c, place);
    uint8_t twin = fsm_server_with_id(other, c->facts->server_id);
    if (twin != FSM_SERVER_NONE) {
        FIX(c, option, "server_id = %u", free_id(c));
        REPORT(c, RING_REFUSAL, "server_id", "%s of %s has server_id %u too, and a server drops every transaction with "
               "its own id: regent cluster remove %s, restart the server with a new id, and add the cluster again",
               other->servers[twin].name, other->name, c->facts->server_id, c->w->cluster->name);
    }
    for (uint8_t s = 0; !traits_of(other)->has_gtid_domains && s < other->servers_n; s++) {
        const struct view_facts *its = facts_in(c, place, s);
        if (its == NULL || !text_equal(its->mysql.uuid, c->facts->mysql.uuid)) continue;
        REPORT(c, RING_REFUSAL, "server_uuid", "%s of %s has the same server_uuid, so their transactions get the same "
               "GTIDs: rebuild it without auto.cnf in its data directory", other->servers[s].name, other->name);
    }
}

/* True when the master of that cluster has a domain that its other servers have not. */
static bool has_wrong_domain(const struct checking *c, uint8_t place, const struct view_facts *master)
{
    struct ring_other room;
    const struct work *other = ring_other(c->w, place, &room);
    return other != NULL && ring_find_own_domain(other, master) != NULL;
}

/* The cluster's master keeps its domain, unless it has another cluster's by mistake, or an earlier cluster has it. */
static uint32_t due_domain(const struct checking *c, const struct fsm_cluster **twin)
{
    const struct view_facts *master = ring_master(c->w, c->w->in->cluster);
    uint32_t most = 0, domain = (master != NULL ? master : c->facts)->ring.domain;
    const struct view_facts *right = master != NULL ? ring_find_own_domain(c->w, master) : NULL;
    *twin = NULL;
    if (right != NULL) return right->ring.domain;
    RING_EACH(i, c->others) {
        const struct view_facts *its = ring_master(c->w, i);
        if (its != NULL && its->ring.domain > most) most = its->ring.domain;
        if (fsm_site_is_same_set(c->w->cluster, cluster_at(c, i))) continue;
        if (its == NULL || its->ring.domain != domain || has_wrong_domain(c, i, its)) continue;
        if (is_earlier(c, i)) *twin = cluster_at(c, i);
    }
    return *twin != NULL ? most + rank_of(c, c->w->in->cluster) : domain;
}

static void check_domain(struct checking *c)
{
    const struct fsm_cluster *twin;
    uint32_t due = due_domain(c, &twin);
    if (due == c->facts->ring.domain) return;
    const char *unlike = c->server == c->w->cluster->master ? "unlike the replicas of" : "unlike the master of";
    FIX(c, sql, "SET GLOBAL gtid_domain_id = %u", due);
    FIX(c, option, "gtid_domain_id = %u", due);
    REPORT(c, RING_REFUSAL, "gtid_domain_id", "it has gtid_domain_id %u, %s %s: each cluster needs one domain of its "
           "own, or transactions are skipped as duplicates; open sessions keep the old value", c->facts->ring.domain,
           twin != NULL ? "and its cluster shares a domain with" : unlike,
           twin != NULL ? twin->name : c->w->cluster->name);
}

/* --- settings --- */

static void check_duplicates(struct checking *c)
{
    if (!c->facts->gtid_strict) {
        FIX(c, sql, "SET GLOBAL gtid_strict_mode = 1");
        FIX(c, option, "gtid_strict_mode = 1");
        REPORT(c, RING_REFUSAL, "gtid_strict_mode", "gtid_strict_mode is off: clusters could diverge without an error");
    }
    if (c->facts->ring.ignores_duplicates) return;
    FIX(c, sql, "STOP ALL SLAVES; SET GLOBAL gtid_ignore_duplicates = 1; START ALL SLAVES");
    FIX(c, option, "gtid_ignore_duplicates = 1");
    REPORT(c, RING_REFUSAL, "gtid_ignore_duplicates",
           "gtid_ignore_duplicates is off: a transaction that arrives twice, "
           "or whose server is dead, would stop a channel or circulate");
}

/* A link takes over the replicate_* options of its server. A channel by hand is judged by check_by_hand(). */
static const char *find_filters(const struct checking *c)
{
    const struct view_facts *f = c->facts;
    if (f->filters[0] != '\0') return f->filters;
    if (f->unlogged.filters[0] != '\0') return f->unlogged.filters;
    for (unsigned k = 0; k < (unsigned)f->channels_n + f->outside_n && k < VIEW_CHANNELS_MAX; k++) {
        bool is_by_hand = k >= f->channels_n && !view_is_link(&f->channels[k]);
        if (!is_by_hand && f->channels[k].filters[0] != '\0') return f->channels[k].filters;
    }
    return "";
}

static void check_logging(struct checking *c)
{
    const struct view_facts *f = c->facts;
    bool has_duty = c->server == c->w->cluster->master || c->server == c->w->cluster->backup;
    if (!f->log_replica_updates) {
        FIX(c, option, "%s = 1", words_for(f, WORD_LOG_REPLICA_UPDATES));
        REPORT(c, has_duty ? RING_REFUSAL : RING_ADVICE, "log_replica_updates",
               "it does not log what it replicates, so it passes nothing on to other clusters; this needs a restart");
    }
    const char *filters = find_filters(c);
    if (filters[0] == '\0') return;
    FIX(c, option, "# remove: %s", filters);
    REPORT(c, has_duty ? RING_REFUSAL : RING_ADVICE, "filters", "it leaves data out (%s): a survivor that catches up "
           "from it would miss that data without an error", filters);
}

/* Two sequences meet when their offsets differ by a multiple of the greatest common divisor of their steps. */
static bool do_keys_meet(const struct view_ring *a, const struct view_ring *b)
{
    uint32_t divisor = a->increment;
    for (uint32_t rest = b->increment; rest != 0;) {
        uint32_t next = divisor % rest;
        divisor = rest;
        rest = next;
    }
    return divisor == 0 || a->offset % divisor == b->offset % divisor;
}

/* Some rings have the default everywhere on purpose. One server that differs has lost its setting, or never got it. */
static bool do_own_keys_differ(const struct checking *c)
{
    for (uint8_t i = 0; i < c->w->cluster->servers_n; i++) {
        const struct view_ring *its = &facts_of(c->w, i)->ring;
        if (!work_reads(c->w, i)) continue;
        if (its->increment != c->facts->ring.increment || its->offset != c->facts->ring.offset) return true;
    }
    return false;
}

static void check_keys(struct checking *c)
{
    unsigned step = ring_count(c->others) + 1, offset = rank_of(c, c->w->in->cluster);
    RING_EACH(i, c->others) {
        const struct view_facts *its = ring_master(c->w, i);
        bool is_as_advised = c->facts->ring.increment == step && c->facts->ring.offset == offset;
        if (its == NULL || is_as_advised || !do_keys_meet(&c->facts->ring, &its->ring)) continue;
        c->finding.is_silent = do_own_keys_differ(c);
        FIX(c, sql, "SET GLOBAL auto_increment_increment = %u, GLOBAL auto_increment_offset = %u", step, offset);
        FIX(c, option, "auto_increment_increment = %u\nauto_increment_offset = %u", step, offset);
        REPORT(c, RING_ADVICE, "auto_increment", "it may generate the same keys as %s; if both insert into one table, "
               "a duplicate key stops the channel", cluster_at(c, i)->name);
        return;
    }
}

/* Some rings run so on purpose. More often it is left over from the repair of a conflict. */
static void check_exec_mode(struct checking *c)
{
    if (!c->facts->ring.is_idempotent || c->w->cluster->channels_n == 0) return;
    c->finding.is_silent = true;
    FIX(c, sql, "SET GLOBAL %s = 'STRICT'", words_for(c->facts, WORD_EXEC_MODE));
    REPORT(c, RING_ADVICE, "exec_mode", "it replicates as IDEMPOTENT, so a conflict overwrites or drops rows without "
           "an error; unless you want that, end it when all conflicts are repaired");
}

/* MariaDB: an applier waits until another channel has committed the same transaction. Without workers it holds a lock
 * meanwhile that SHOW ALL SLAVES STATUS needs. */
static void check_workers(struct checking *c)
{
    if (!c->facts->ring.has_no_workers || c->w->cluster->channels_n < 2) return;
    c->finding.is_silent = c->server == c->w->cluster->master;
    FIX(c, sql, "STOP ALL SLAVES SQL_THREAD; SET GLOBAL slave_parallel_threads = 8; START ALL SLAVES SQL_THREAD");
    FIX(c, option, "slave_parallel_threads = 8");
    REPORT(c, RING_ADVICE, "workers", "slave_parallel_threads is 0: when two channels bring a master the same "
           "transaction, and it waits, Regent can neither read that master nor replace its semi-sync replica");
}

/* --- channels --- */

static void check_by_hand(struct checking *c)
{
    const char *word = words_for(c->facts, WORD_REPLICA);
    const char *on = traits_of(c->w->cluster)->for_channel;
    unsigned n = c->w->cluster->channels_n;
    for (unsigned k = c->facts->channels_n; k < (unsigned)c->facts->channels_n + c->facts->outside_n; k++) {
        const struct view_channel *channel = &c->facts->channels[k];
        char name[2 * FSM_NAME_SIZE + 2];
        struct text quoted = TEXT_ON(name);
        text_add_sql(&quoted, channel->name);
        if (view_is_link(channel)) continue;
        n++;
        RING_EACH(i, c->others) {
            if (fsm_server_with_id(cluster_at(c, i), channel->source_server_id) == FSM_SERVER_NONE) continue;
            if (channel->filters[0] != '\0' || channel->delay_s > 0) {
                REPORT(c, RING_REFUSAL, "channel_by_hand", "its channel %s reads %s with %s, and Regent's has none: "
                       "drop it only if this cluster has all data of that one, and is to get each change at once", name,
                       cluster_at(c, i)->name, channel->filters[0] != '\0' ? "a filter" : "a delay");
                continue;
            }
            struct text sql = TEXT_ON(c->finding.sql);
            text_addf(&sql, "STOP %s%s %s; RESET %s%s%s %s%s", word, on, name, word, on[0] != '\0' ? " ALL" : "", on,
                      name, on[0] != '\0' ? "" : " ALL");
            REPORT(c, RING_REFUSAL, "channel_by_hand", "its channel %s reads %s, and Regent would not move it: drop "
                   "it, and Regent's channel continues at the same GTID", name, cluster_at(c, i)->name);
        }
    }
    if (n <= VIEW_CHANNELS_MAX || c->server != c->w->cluster->master) return;
    REPORT(c, RING_REFUSAL, "channels", "it would have %u channels, and Regent reads %d at most", n, VIEW_CHANNELS_MAX);
}

/* MariaDB: the first domain that each of the two clusters has written last in its own log. */
static const struct gtid_domain *find_fork(const struct checking *c, const struct fsm_cluster *from,
                                           const struct gtid_pos *own, const struct gtid_pos *its)
{
    for (uint16_t i = 0; i < own->n; i++) {
        const struct gtid_domain *last = gtid_pos_last(its, own->d[i].domain);
        if (last == NULL || fsm_server_with_id(from, last->server) == FSM_SERVER_NONE) continue;
        if (fsm_server_with_id(c->w->cluster, own->d[i].server) != FSM_SERVER_NONE) return last;
    }
    return NULL;
}

static void check_history(struct checking *c, const struct fsm_cluster *from, const struct view_facts *source)
{
    char has[FSM_GTID_SIZE];
    struct gtid_pos own, its;
    ring_executed(c->w->cluster, c->facts, has);
    bool is_read = traits_of(from)->has_gtid_domains && gtid_pos_parse(&own, has) == 0 &&
                   gtid_pos_parse(&its, source->binlog) == 0;
    const struct gtid_domain *fork = is_read ? find_fork(c, from, &own, &its) : NULL;
    if (fork != NULL) {
        REPORT(c, RING_REFUSAL, "history",
               "%s and %s have both written in GTID domain %u, so their positions cannot be "
               "compared (%s and %s): make one a copy of the other. It loses what it has written since they parted, "
               "so " RING_SAVE_FIRST,
               c->w->cluster->name, from->name, fork->domain, POSITION_PAIR(has, source->binlog));
    } else if (position_intersect(from->flavour, has, source->binlog) && has[0] == '\0') {
        REPORT(c, RING_DOUBT, "history", "%s shares no transaction with %s, and would execute its whole binary log, "
               "accounts included: make one a copy of the other. It loses all its rows, so " RING_SAVE_FIRST
               ". Only if you want that whole log, add --anyway", c->w->cluster->name, from->name);
    }
}

static void check_channel(struct checking *c, const struct fsm_channel *channel)
{
    uint8_t place = ring_place(c->w->in->state, channel->spec.from);
    const struct fsm_cluster *from = cluster_at(c, place);
    const struct view_facts *source = ring_master(c->w, place);
    if (source != NULL && channel->epoch == 0) check_history(c, from, source);
    uint32_t shared_n = source != NULL ? events_count_shared(&c->facts->events, &source->events) : 0;
    if (shared_n > 0) {
        c->finding.is_silent = true;
        REPORT(c, RING_ADVICE, "events", "%u scheduled events are ENABLED here and in %s, and would run twice: in the "
               "cluster that is the copy, ALTER DEFINER=... EVENT ... %s with sql_log_bin = 0", shared_n, from->name,
               words_for(c->facts, WORD_DISABLE_ON_REPLICA));
    }
    if (from->durability == DURABILITY_ASYNC || text_equal(channel->spec.source, FSM_SOURCE_ACKER)) return;
    REPORT(c, RING_ADVICE, "source", "channel %s reads %s of %s, and may get what no semi-sync replica has: a "
                                     "failover of %s then waits for %s. With source: acker it does not",
           channel->spec.name, channel->spec.source, from->name, from->name, c->w->cluster->name);
}

/* Of a set of sites only one writes at a time, and each transaction arrives once. */
static bool has_other_writers(const struct checking *c)
{
    RING_EACH(i, c->others) {
        if (!fsm_site_is_same_set(c->w->cluster, cluster_at(c, i))) return true;
    }
    return !fsm_site_is_in_set(c->w->cluster);
}

static void check_server(struct checking *c)
{
    bool is_master = c->server == c->w->cluster->master;
    if (c->facts == NULL) {
        REPORT(c, is_master ? RING_REFUSAL : RING_ADVICE, "unread", "it cannot be read, so it is not checked");
        return;
    }
    RING_EACH(i, c->others) {
        if (is_earlier(c, i)) check_identity(c, i);
    }
    if (!has_other_writers(c)) {
        check_by_hand(c);
        return;
    }
    if (traits_of(c->w->cluster)->has_gtid_domains) check_domain(c);
    if (traits_of(c->w->cluster)->has_gtid_domains) check_duplicates(c);
    check_logging(c);
    check_keys(c);
    check_exec_mode(c);
    check_workers(c);
    check_by_hand(c);
    for (uint8_t i = 0; is_master && i < c->w->cluster->channels_n; i++) check_channel(c, &c->w->cluster->channels[i]);
}

void ring_check(const struct plan_input *in, void (*each)(void *arg, const struct ring_finding *), void *arg)
{
    const struct work w = {.in = in, .cluster = &in->state->clusters[in->cluster]};
    struct checking c = {.w = &w, .each = each, .arg = arg};
    c.others = ring_others(in->state, in->cluster);
    /* Channels can be declared around a cluster that is lost. */
    if (w.cluster->ring.absence == ABSENCE_LOST && ring_master(&w, in->cluster) == NULL) return;
    if (traits_of(w.cluster)->has_sql_nodes) {
        ndb_check(&w, each, arg);
        return;
    }
    for (c.server = 0; c.server < w.cluster->servers_n; c.server++) {
        if (w.cluster->servers[c.server].state != SERVER_MEMBER) continue;
        c.facts = facts_in(&c, in->cluster, c.server);
        check_server(&c);
    }
}
