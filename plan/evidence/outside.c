/* Channels from outside of the cluster. See outside.h. PURE. */
#include "plan/outside.h"

#include "fsm/site.h"
#include "model/advice.h"
#include "model/gtid/gtid.h"
#include "model/position.h"
#include "model/traits.h"
#include "plan/evidence.h"

enum origin { ORIGIN_UNKNOWN, ORIGIN_CLUSTER, ORIGIN_OUTSIDE };

/* 0: neither enrolled nor ever read. */
static uint32_t id_of(const struct fsm_cluster *cluster, const struct view_manager *seen, uint8_t server)
{
    uint32_t enrolled = cluster->servers[server].server_id;
    return enrolled != 0 ? enrolled : seen->servers[server].facts.server_id;
}

static bool is_at(const struct view_channel *ch, const char *address)
{
    char host[FSM_ADDRESS_SIZE];
    uint16_t port;
    return evidence_address(address, host, &port) && ch->source_port == port && text_equal(ch->source_host, host);
}

static enum origin origin_of(const struct fsm_cluster *cluster, const struct view_manager *seen,
                             const struct view_channel *ch)
{
    bool is_known = ch->source_server_id != 0;
    /* Until it connects it shows the id of its last source, even after RESET SLAVE ALL. */
    bool is_current = is_known && ch->io == VIEW_IO_YES;
    if (view_is_link(ch)) return ORIGIN_OUTSIDE;
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        uint32_t id = id_of(cluster, seen, i);
        if (ch->source_server_id != 0 && id == ch->source_server_id) return ORIGIN_CLUSTER;
        if ((id == 0 || !is_current) && is_at(ch, cluster->servers[i].address)) return ORIGIN_CLUSTER;
        is_known &= id != 0;
    }
    return is_known ? ORIGIN_OUTSIDE : ORIGIN_UNKNOWN;
}

/* --- positions --- */

static bool is_server(const struct fsm_cluster *cluster, const struct view_manager *seen, uint32_t id)
{
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (id_of(cluster, seen, i) == id) return true;
    }
    return false;
}

static void leave_domains_out(const struct fsm_cluster *cluster, const struct view_manager *seen,
                              char position[FSM_GTID_SIZE])
{
    const struct fsm_reign *reign = fsm_reign_current(cluster);
    struct gtid_pos pos, master, since;
    char kept[FSM_GTID_SIZE];
    if (gtid_pos_parse(&pos, position) != 0) return;
    if (gtid_pos_parse(&master, seen->servers[cluster->master].facts.binlog) != 0) return;
    if (gtid_pos_parse(&since, reign != NULL ? reign->since : "") != 0) return;

    uint16_t n = 0;
    for (uint16_t i = 0; i < pos.n; i++) {
        uint32_t domain = pos.d[i].domain;
        bool is_shared = gtid_pos_last(&master, domain) != NULL || gtid_pos_last(&since, domain) != NULL;
        if (is_shared || is_server(cluster, seen, pos.d[i].server)) pos.d[n++] = pos.d[i];
    }
    if (n == pos.n) return;
    pos.n = n;
    if (gtid_pos_set(&pos, kept, sizeof(kept))) (void)text_copy(position, FSM_GTID_SIZE, kept);
}

/* MySQL: the UUIDs of the channel's source and of all that it has sent, unless the cluster has them too. */
static void leave_uuids_out(const char *const shared[2], const struct view_channel *ch, char position[FSM_GTID_SIZE])
{
    struct gtid_set authors, set;
    char kept[FSM_GTID_SIZE];
    gtid_set_first_of(&authors, ch->source_uuid);
    if (gtid_set_parse(&set, ch->retrieved) != 0 || gtid_set_union(&authors, &set) != 0) return;
    for (unsigned i = 0; i < 2; i++) {
        if (gtid_set_parse(&set, shared[i]) != 0) return;
        gtid_set_drop_uuids(&authors, &set);
    }
    if (gtid_set_parse(&set, position) != 0) return;
    gtid_set_drop_uuids(&set, &authors);
    if (gtid_set_set(&set, kept, sizeof(kept))) (void)text_copy(position, FSM_GTID_SIZE, kept);
}

static void leave_out(const struct fsm_cluster *cluster, const struct view_manager *seen,
                      const struct view_facts *facts, char position[FSM_GTID_SIZE])
{
    const struct fsm_reign *reign = fsm_reign_current(cluster);
    const char *const shared[] = {seen->servers[cluster->master].facts.binlog, reign != NULL ? reign->since : ""};
    if (traits_of(cluster)->has_gtid_domains) {
        leave_domains_out(cluster, seen, position);
        return;
    }
    for (uint8_t i = 0; i < facts->outside_n; i++) {
        leave_uuids_out(shared, &facts->channels[facts->channels_n + i], position);
    }
}

void outside_leave_out(const struct fsm_cluster *cluster, const struct view_manager *seen, uint8_t server,
                       char position[FSM_GTID_SIZE])
{
    if (cluster->epoch == 0 || server == cluster->master) return;
    leave_out(cluster, seen, &seen->servers[server].facts, position);
}

/* --- channels --- */

/* All rules know a server by its enrolled id, so a channel from one that has another id now gets that one. */
static void restore_source_id(const struct fsm_cluster *cluster, const struct view_manager *seen,
                              struct view_channel *ch)
{
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        const struct view_facts *source = &seen->servers[i].facts;
        if (ch->source_server_id != source->server_id || !evidence_has_other_id(cluster, i, source)) continue;
        if (is_at(ch, cluster->servers[i].address)) ch->source_server_id = cluster->servers[i].server_id;
    }
}

void outside_set_apart(const struct fsm_cluster *cluster, const struct view_manager *seen, uint8_t server,
                       struct view_facts *facts)
{
    enum origin origins[VIEW_CHANNELS_MAX];
    bool is_outside[VIEW_CHANNELS_MAX] = {false};
    bool has_own = server == cluster->master && cluster->epoch != 0; /* A master needs none. */
    if (!facts->set || facts->channels_n > VIEW_CHANNELS_MAX) return;

    for (uint8_t i = 0; i < facts->channels_n; i++) {
        restore_source_id(cluster, seen, &facts->channels[i]);
        origins[i] = origin_of(cluster, seen, &facts->channels[i]);
        has_own |= origins[i] == ORIGIN_CLUSTER;
    }
    for (uint8_t i = 0; i < facts->channels_n; i++) {
        is_outside[i] = origins[i] == ORIGIN_OUTSIDE || (origins[i] == ORIGIN_UNKNOWN && has_own);
    }
    view_set_outside(facts, is_outside);
    if (facts->outside_n == 0 || cluster->epoch == 0 || server == cluster->master) return;
    leave_out(cluster, seen, facts, facts->executed);
    leave_out(cluster, seen, facts, facts->binlog);
    for (uint8_t i = 0; i < facts->channels_n; i++) leave_out(cluster, seen, facts, facts->channels[i].received);
}

bool outside_is_unmanaged(const struct view_facts *facts)
{
    for (uint8_t i = 0; i < facts->outside_n; i++) {
        if (!view_is_link(&facts->channels[facts->channels_n + i])) return true;
    }
    return false;
}

const struct view_channel *outside_find_undeclared(const struct fsm_cluster *cluster, const struct view_facts *master)
{
    if (fsm_site_is_in_set(cluster)) return NULL; /* Its links follow from the roles of the sites. */
    for (uint8_t i = 0; i < master->outside_n; i++) {
        const struct view_channel *link = &master->channels[master->channels_n + i];
        bool is_known = !view_is_link(link) || text_equal(link->name, VIEW_TAIL_LINK);
        for (uint8_t c = 0; !is_known && c < cluster->channels_n; c++)
            is_known = text_equal(link->name + strlen(VIEW_LINK), cluster->channels[c].spec.name);
        if (!is_known) return link;
    }
    return NULL;
}

void outside_name(const struct view_facts *facts, struct verb *verb)
{
    for (uint8_t i = 0; i < facts->outside_n; i++) {
        (void)TEXT_COPY(verb->outside[verb->outside_n++], facts->channels[facts->channels_n + i].name);
    }
}

/* --- enrolment --- */

/* True when a domain of 'master' ends with a transaction of that channel's source. */
static bool writes_in_shared_domain(const struct view_channel *ch, const struct view_facts *master)
{
    struct gtid_pos received, all;
    if (gtid_pos_parse(&received, ch->received) != 0 || gtid_pos_parse(&all, master->binlog) != 0) return false;
    for (uint16_t i = 0; i < received.n; i++) {
        bool is_its = received.d[i].server == ch->source_server_id;
        if (is_its && gtid_pos_last(&all, received.d[i].domain) != NULL) return true;
    }
    return false;
}

const char *outside_problem(const struct view_facts *facts, const struct view_facts *master)
{
    for (uint8_t i = 0; i < facts->outside_n; i++) {
        const struct view_channel *ch = &facts->channels[facts->channels_n + i];
        if (ch->source_server_id == 0) {
            return "it has a second channel that has not connected yet, so its source is not known: let it connect, or "
                   "drop it";
        }
        if (!ch->gtid) {
            return ADVICE(facts, "its channel from outside of the cluster replicates without GTID: use ",
                          ADVICE_USE_GTID, "");
        }
        if (writes_in_shared_domain(ch, master)) {
            return "the source of its channel from outside of the cluster writes in a GTID domain of the cluster: give"
                   " that source a gtid_domain_id of its own";
        }
    }
    return NULL;
}

/* --- texts --- */

static void add_name(const struct view_channel *ch, struct text *t)
{
    text_addf(t, "'%s' (from %s:%u)", ch->name, ch->source_host, ch->source_port);
}

void outside_add_trouble(const struct view_facts *facts, struct text *t)
{
    for (uint8_t i = 0; i < facts->outside_n; i++) {
        const struct view_channel *ch = &facts->channels[facts->channels_n + i];
        if (view_is_link(ch) || (ch->io == VIEW_IO_YES && ch->applier)) continue;
        text_addf(t, "%sits channel ", t->len > 0 ? "; " : "");
        add_name(ch, t);
        text_add(t, ", which is not the cluster's, ");
        if (ch->io == VIEW_IO_CONNECTING && ch->applier) text_add(t, "cannot connect");
        else text_addf(t, "is stopped: START %s%s '%s' there if it is to resume", words_for(facts, WORD_REPLICA),
                       words_for_channel(facts), ch->name);
        if (ch->error[0] != '\0') text_addf(t, " (%s)", ch->error);
    }
}

void outside_add_missing(const struct fsm_cluster *cluster, const struct view *view, uint8_t server, struct text *t)
{
    enum { MUCH = 1000 }; /* Transactions: about a second. */
    const struct view_facts *facts = evidence_last_facts(view, server);
    if (server == cluster->master) return;
    if (view_first_link(facts) != NULL) return; /* Those are about to be dropped. */
    const char *name = cluster->servers[server].name;
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        const struct view_facts *other = evidence_last_facts(view, i);
        bool is_to_follow = i != server && i != cluster->master && cluster->servers[i].state == SERVER_MEMBER;
        uint64_t lacks = 0;
        for (uint8_t c = 0; is_to_follow && other->set && c < facts->outside_n; c++) {
            const char *received = facts->channels[facts->channels_n + c].received;
            uint64_t n = position_lacks(cluster->flavour, other->executed, received);
            if (n > lacks) lacks = n;
        }
        if (lacks < MUCH) continue;
        text_addf(t, "%s%s lacks %llu transactions that %s has from outside of the cluster: after a failover to %s it"
                     " fetches them first, and writes may wait for that: rebuild it from a copy of %s",
                  t->len > 0 ? "; " : "", cluster->servers[i].name, (unsigned long long)lacks, name, name, name);
    }
}

static void add_all(const struct fsm_cluster *cluster, const struct view *view, uint8_t server, const char *what,
                    struct text *t)
{
    const struct view_facts *facts = evidence_last_facts(view, server);
    for (uint8_t i = 0; i < facts->outside_n; i++) {
        if (view_is_link(&facts->channels[facts->channels_n + i])) continue;
        text_addf(t, "%s: its channel ", cluster->servers[server].name);
        add_name(&facts->channels[facts->channels_n + i], t);
        text_addf(t, " from outside of the cluster %s\n", what);
    }
}

void outside_add_result(const struct fsm_cluster *cluster, const struct view *view, uint8_t from, uint8_t to,
                        struct text *t)
{
    add_all(cluster, view, to, "stays", t);
    if (from != to) add_all(cluster, view, from, "does not move with the master: set it up on the new one", t);
}
