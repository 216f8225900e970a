/* An SQL node goes into maintenance, or is removed: ndb.h. PURE. N7.
 *
 * Happy path: its readers get past the last restart of another SQL node; the channels leave it; then it is
 * granted or deleted. It is back when they are past its own restart.
 * Failure modes: no other SQL node can take over: the command is refused, or waits, and status says why. */
#include "plan/evidence.h"
#include "plan/rules/ndb.h"

bool ndb_departs(const struct fsm_server *server)
{
    return server->leaving != 0 || fsm_window_runs(&server->window);
}

/* True when its log has no gap ahead of any cluster that reads this one. */
static bool serves_all_readers(const struct work *w, uint8_t cluster, const struct view_facts *facts)
{
    RING_EACH(c, ring_readers(w->in->state, cluster)) {
        const struct view_facts *reader = ndb_newest(w, c, 0);
        if (reader == NULL || !fsm_cluster_reads(&w->in->state->clusters[c])) continue;
        if (!fsm_cluster_feeds(&w->in->state->clusters[cluster])) continue;
        if (facts->ndb.whole_since == 0 || ndb_has(w, reader, cluster) < facts->ndb.whole_since) return false;
    }
    return true;
}

bool ndb_can_spare_log(const struct work *w, uint8_t cluster, uint8_t server)
{
    const struct fsm_cluster *c = &w->in->state->clusters[cluster];
    if (c->servers[server].maintenance || ndb_facts(w, cluster, server) == NULL) return true;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        const struct view_facts *other = ndb_departs(&c->servers[i]) ? NULL : ndb_facts(w, cluster, i);
        if (other != NULL && serves_all_readers(w, cluster, other)) return true;
    }
    return false;
}

const char *ndb_departure_problem(const struct work *w, uint8_t server)
{
    unsigned working_n = 0, logging_n = 0;
    bool is_used = fsm_sql_node_channel(w->in->state, w->cluster, server) != NULL;
    if (!is_used && ndb_facts(w, w->in->cluster, server) == NULL) return NULL;
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        const struct view_facts *other = ndb_facts(w, w->in->cluster, i);
        if (i == server || other == NULL || ndb_departs(&w->cluster->servers[i])) continue;
        working_n++;
        logging_n += other->ndb.logs;
    }
    if (working_n == 0) return "no other SQL node is in service: add one, or bring one back first";
    if (logging_n == 0 && !ring_is_empty(ring_readers(w->in->state, w->in->cluster))) {
        return "no other SQL node has ndb_log_bin on, so writes would reach no other cluster: add one first";
    }
    if (working_n < w->cluster->channels_n) return "each inbound channel needs an SQL node of its own: add one first";
    return NULL;
}

const char *ndb_departure_wait(const struct work *w, uint8_t server)
{
    const struct fsm_channel *channel = fsm_sql_node_channel(w->in->state, w->cluster, server);
    for (uint8_t i = 0; i < w->cluster->servers_n; i++) {
        if (evidence_self(w->in->view, i)->age_ms < 0) return "waiting for the next probe of the servers";
    }
    const char *problem = ndb_departure_problem(w, server);
    if (problem != NULL) return problem;
    if (channel != NULL && fsm_cluster_find(w->in->state, channel->spec.to)->paused) {
        return "a channel into a paused cluster uses it, and is not moved: regent cluster resume";
    }
    if (channel != NULL) return "a channel still uses it, and is moved first: see regent ring status";
    if (ndb_can_spare_log(w, w->in->cluster, server)) return NULL;
    return "another cluster may still need its binary log: see regent ring status";
}

const char *ndb_arrival_wait(const struct work *w, uint8_t server)
{
    const struct view_facts *facts = ndb_facts(w, w->in->cluster, server);
    if (facts == NULL) return "it does not answer, or has no data nodes: start it";
    if (!facts->ndb.logs || serves_all_readers(w, w->in->cluster, facts)) return NULL;
    return "another cluster is not past the gap in its binary log yet: see regent ring status";
}

static bool has_unread_reader(const struct work *w)
{
    RING_EACH(c, ring_readers(w->in->state, w->in->cluster)) {
        if (ndb_newest(w, c, 0) == NULL) return true;
    }
    return false;
}

const char *ndb_removal_problem(const struct work *w, uint8_t server, uint32_t leaving)
{
    const char *problem = fsm_sql_node_removal_problem(w->in->state, w->cluster, server);
    bool is_read = ndb_facts(w, w->in->cluster, server) != NULL;
    if (problem != NULL) return problem;
    if (is_read && (leaving & FSM_LEAVE_GONE) != 0) return "it answers, so it is not gone: remove it without --gone";
    if (!ring_is_whole(w->in->state, w->in->cluster) && (leaving & (FSM_LEAVE_GONE | FSM_LEAVE_ANYWAY)) == 0) {
        return "a cluster is out of the ring, and its return may need this binary log: regent channel return first "
               "(last resort: --anyway)";
    }
    if (is_read && has_unread_reader(w) && (leaving & FSM_LEAVE_ANYWAY) == 0) {
        return "a cluster that reads this one does not answer, and may need this binary log: bring it back first (last "
               "resort: --anyway)";
    }
    return ndb_departure_problem(w, server);
}
