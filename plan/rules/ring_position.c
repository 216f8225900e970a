/* Positions in a ring, divided by the clusters that wrote them: ring.h. PURE. */
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/rules/ring.h"

static enum fsm_flavour flavour_of(const struct fsm_state *state, ring_set clusters)
{
    return state->clusters[ring_first(clusters)].flavour;
}

static bool is_author(const struct fsm_state *state, ring_set clusters, uint32_t server_id)
{
    RING_EACH(c, clusters) {
        if (fsm_server_with_id(&state->clusters[c], server_id) != FSM_SERVER_NONE) return true;
    }
    return false;
}

static bool divide_pos(const struct fsm_state *state, ring_set clusters, bool keeps_theirs, const char *position,
                       char out[FSM_GTID_SIZE])
{
    struct gtid_pos pos;
    uint16_t n = 0;
    if (gtid_pos_parse(&pos, position) != 0) return false;
    for (uint16_t i = 0; i < pos.n; i++) {
        if (is_author(state, clusters, pos.d[i].server) == keeps_theirs) pos.d[n++] = pos.d[i];
    }
    pos.n = n;
    return gtid_pos_set(&pos, out, FSM_GTID_SIZE);
}

static bool divide_set(const struct fsm_state *state, ring_set clusters, bool keeps_theirs, const char *position,
                       char out[FSM_GTID_SIZE])
{
    struct gtid_set rest, other;
    if (gtid_set_parse(&rest, position) != 0) return false;
    RING_EACH(c, clusters) {
        for (uint8_t i = 0; i < state->clusters[c].servers_n; i++) {
            gtid_set_first_of(&other, state->clusters[c].servers[i].uuid);
            gtid_set_drop_uuids(&rest, &other);
        }
    }
    if (!keeps_theirs) return gtid_set_set(&rest, out, FSM_GTID_SIZE);
    if (gtid_set_parse(&other, position) != 0) return false;
    gtid_set_drop_uuids(&other, &rest);
    return gtid_set_set(&other, out, FSM_GTID_SIZE);
}

bool ring_part(const struct fsm_state *state, ring_set clusters, const char *position, char part[FSM_GTID_SIZE])
{
    part[0] = '\0';
    if (ring_is_empty(clusters)) return true;
    bool has_domains = traits_of_flavour(flavour_of(state, clusters))->has_gtid_domains;
    return has_domains ? divide_pos(state, clusters, true, position, part)
                       : divide_set(state, clusters, true, position, part);
}

bool ring_rest(const struct fsm_state *state, ring_set clusters, const char *position, char rest[FSM_GTID_SIZE])
{
    rest[0] = '\0';
    if (ring_is_empty(clusters)) return text_copy(rest, FSM_GTID_SIZE, position);
    bool has_domains = traits_of_flavour(flavour_of(state, clusters))->has_gtid_domains;
    return has_domains ? divide_pos(state, clusters, false, position, rest)
                       : divide_set(state, clusters, false, position, rest);
}

/* Reduces 'position' to the domains or UUIDs that 'other' has too. */
static bool keep_shared(enum fsm_flavour flavour, char position[FSM_GTID_SIZE], const char *other)
{
    if (traits_of_flavour(flavour)->has_gtid_domains) {
        struct gtid_pos pos, theirs;
        uint16_t n = 0;
        if (gtid_pos_parse(&pos, position) != 0 || gtid_pos_parse(&theirs, other) != 0) return false;
        for (uint16_t i = 0; i < pos.n; i++) {
            if (gtid_pos_last(&theirs, pos.d[i].domain) != NULL) pos.d[n++] = pos.d[i];
        }
        pos.n = n;
        return gtid_pos_set(&pos, position, FSM_GTID_SIZE);
    }
    struct gtid_set set, theirs, unshared;
    if (gtid_set_parse(&set, position) != 0 || gtid_set_parse(&theirs, other) != 0) return false;
    gtid_set_copy(&unshared, &set);
    gtid_set_drop_uuids(&unshared, &theirs);
    gtid_set_drop_uuids(&set, &unshared);
    return gtid_set_set(&set, position, FSM_GTID_SIZE);
}

bool ring_removed_part(const struct work *w, const char *position, const char *history, char part[FSM_GTID_SIZE])
{
    part[0] = '\0';
    if (w->cluster->removals == 0) return true;
    return ring_rest(w->in->state, ring_around(w->in->state, w->in->cluster), position, part) &&
           keep_shared(w->cluster->flavour, part, history);
}

bool ring_own_part(const struct work *w, const char *position, const char *history, char part[FSM_GTID_SIZE])
{
    char removed[FSM_GTID_SIZE];
    if (!ring_part(w->in->state, ring_one(w->in->cluster), position, part)) return false;
    if (!ring_removed_part(w, position, history, removed) || removed[0] == '\0') return true;
    MARK(ring_counts_removed_author);
    return position_add(w->cluster->flavour, part, removed);
}

void ring_executed(const struct fsm_cluster *cluster, const struct view_facts *facts, char all[FSM_GTID_SIZE])
{
    (void)text_copy(all, FSM_GTID_SIZE, facts->binlog);
    (void)position_add(cluster->flavour, all, facts->applied);
}

void ring_executed_by_source(const struct fsm_cluster *cluster, const struct view_facts *facts, char all[FSM_GTID_SIZE])
{
    ring_executed(cluster, facts, all);
    (void)position_add(cluster->flavour, all, facts->executed); /* The log of a copy lacks idle domains. */
}

void ring_received(const struct fsm_cluster *cluster, const struct view_facts *facts, char all[FSM_GTID_SIZE])
{
    ring_executed(cluster, facts, all);
    for (unsigned i = facts->channels_n; i < (unsigned)facts->channels_n + facts->outside_n; i++) {
        const struct view_channel *link = &facts->channels[i];
        bool is_kept = !traits_of(cluster)->start_discards_relay_log || link->applier || link->io != VIEW_IO_NO;
        if (view_is_link(link) && is_kept) (void)position_add(cluster->flavour, all, link->received);
    }
}

/* MariaDB's UNTIL is never reached in a domain in which the server is at or beyond it already. */
static bool drop_reached(const char *has, char position[FSM_GTID_SIZE])
{
    struct gtid_pos pos, reached;
    uint16_t n = 0;
    if (gtid_pos_parse(&pos, position) != 0 || gtid_pos_parse(&reached, has) != 0) return false;
    for (uint16_t i = 0; i < pos.n; i++) {
        const struct gtid_domain *last = gtid_pos_last(&reached, pos.d[i].domain);
        if (last == NULL || last->seq < pos.d[i].seq) pos.d[n++] = pos.d[i];
    }
    pos.n = n;
    return gtid_pos_set(&pos, position, FSM_GTID_SIZE);
}

bool ring_want(const struct fsm_state *state, uint8_t sink, const char *has, char offered[FSM_GTID_SIZE])
{
    enum fsm_flavour flavour = state->clusters[sink].flavour;
    ring_set strangers = ring_minus(ring_others(state, sink), ring_upstream(state, sink));
    char unwanted[FSM_GTID_SIZE], wanted[FSM_GTID_SIZE];
    if (!ring_part(state, strangers, offered, unwanted) || !ring_rest(state, strangers, offered, wanted)) return false;
    (void)text_copy(offered, FSM_GTID_SIZE, wanted);
    if (!traits_of_flavour(flavour)->has_gtid_domains) return position_contains(flavour, has, unwanted);
    /* A primary site builds on what the former ones wrote: without that the rest would leave a hole. */
    if (!position_intersect(flavour, unwanted, state->clusters[sink].site.due)) return false;
    return position_add(flavour, offered, unwanted) && drop_reached(has, offered);
}
