/* Another server sends a channel what its source no longer has in its binary log: ring.h. PURE.
 *
 * A server that was rebuilt, or whose tail was undone, begins a new binary log, and may be the acker a moment later.
 * A reader that was away meanwhile needs older transactions. No reading says where a log begins, so the servers are
 * tried in turn. The last one keeps the channel, and is asked again with growing pauses. */
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/passing.h"
#include "model/position.h"
#include "plan/evidence.h"
#include "plan/rules/ring.h"

enum {
    KEEP_MS = 5000, /* A link that has just connected may show no lag yet. */
    LAG_MS = 1000,
};

static const struct fsm_plan *find_last_plan(const struct work *w, const struct fsm_channel *channel)
{
    const struct fsm_plan *last = NULL;
    FOR_EACH_PLAN(w, p) {
        if (!link_is_plan_of(p, channel) || p->state == PLAN_STATE_RUNNING) continue;
        if (last == NULL || p->token > last->token) last = p;
    }
    return last;
}

/* A reader that has diverged is refused with the same error, and no other source must hide that. */
static bool is_only_behind(const struct work *w, const struct work *from, uint8_t source)
{
    char has[FSM_GTID_SIZE], part[FSM_GTID_SIZE];
    ring_received(w->cluster, ring_master(w, w->in->cluster), has);
    if (!ring_part(w->in->state, ring_one(from->in->cluster), has, part)) return false;
    return position_contains(w->cluster->flavour, facts_of(from, source)->binlog, part);
}

/* False for a plan that has only stopped the channel. */
static bool has_pointed(const struct fsm_plan *p, const struct fsm_channel *channel)
{
    return link_is_plan_of(p, channel) && p->step_at[STEP_REPOINT].us != 0;
}

/* The first plan behind that token that has pointed the channel; NULL: there is none. */
static const struct fsm_plan *find_next_try(const struct work *w, const struct fsm_channel *channel, uint64_t token)
{
    const struct fsm_plan *next = NULL;
    FOR_EACH_PLAN(w, p) {
        if (p->token > token && has_pointed(p, channel) && (next == NULL || p->token < next->token)) next = p;
    }
    return next;
}

bool link_has_received(const struct work *w, const struct fsm_channel *channel)
{
    const struct view_channel *link = ring_link(ring_master(w, w->in->cluster), channel);
    char foreign[FSM_GTID_SIZE];
    if (link == NULL || !ring_rest(w->in->state, ring_one(w->in->cluster), link->received, foreign)) return false;
    return !position_contains(w->cluster->flavour, channel->received, foreign);
}

/* A receiver is connected for a round trip before it is refused. So with a far source the plan finishes, and only what
 * follows tells whether the channel has worked: what it has received, or the verdict of the next plan. */
static bool has_worked(const struct work *w, const struct fsm_channel *channel, const struct fsm_plan *plan)
{
    if (plan->state != PLAN_STATE_FINISHED) return false;
    const struct fsm_plan *next = find_next_try(w, channel, plan->token);
    if (next == NULL) return link_has_received(w, channel);
    return !text_equal(next->verdict, LINK_RECEIVER_FAILED) && !text_equal(next->verdict, LINK_SOURCE_REFUSES);
}

uint64_t link_find_last_success(const struct work *w, const struct fsm_channel *channel)
{
    uint64_t token = 0;
    FOR_EACH_PLAN(w, p) {
        if (p->token > token && has_pointed(p, channel) && has_worked(w, channel, p)) token = p->token;
    }
    return token;
}

/* The token of the last plan behind 'since' that has pointed the channel at that server; 0: there is none. */
static uint64_t find_last_try(const struct work *w, const struct fsm_channel *channel, const struct fsm_server *server,
                              uint64_t since)
{
    uint64_t tried = 0;
    FOR_EACH_PLAN(w, p) {
        if (p->token <= since || p->token <= tried || !has_pointed(p, channel)) continue;
        if (p->link.source.server_id == server->server_id) tried = p->token;
    }
    return tried;
}

/* True when the channel has left the source of that try for a stand-in. A try that has failed for another cause, such
 * as the network, says nothing of the server's logs. */
static bool was_refused(const struct work *w, const struct fsm_channel *channel, uint64_t tried)
{
    const struct fsm_plan *next = tried != 0 ? find_next_try(w, channel, tried) : NULL;
    return next != NULL && text_equal(next->verdict, LINK_SOURCE_REFUSES);
}

/* Of 'servers' of 'from', one that has not refused: the one that was tried longest ago, so that one which the reader
 * does not reach hides no other. FSM_SERVER_NONE: all have refused. */
static uint8_t find_next(const struct work *w, const struct fsm_channel *channel, const struct fsm_cluster *from,
                         fsm_set servers)
{
    uint8_t next = FSM_SERVER_NONE;
    uint64_t oldest = UINT64_MAX, success = link_find_last_success(w, channel);
    for (uint8_t i = 0; i < from->servers_n && !MUTANT(no_stand_in); i++) {
        const struct fsm_server *s = &from->servers[i];
        if (!fsm_set_has(servers, i) || s->server_id == channel->source.server_id) continue;
        uint64_t tried = find_last_try(w, channel, s, success);
        if (tried >= oldest || was_refused(w, channel, tried)) continue;
        if (next != FSM_SERVER_NONE) MARK(channel_passes_tried_stand_in);
        next = i;
        oldest = tried;
    }
    return next;
}

bool link_is_at(const struct view_channel *link, const struct fsm_server *server)
{
    char host[FSM_ADDRESS_SIZE];
    uint16_t port;
    return evidence_address(server->address, host, &port) && link->source_port == port &&
           text_equal(link->source_host, host);
}

bool link_is_refused(const struct work *w, const struct fsm_channel *channel)
{
    const struct view_channel *link = ring_link(ring_master(w, w->in->cluster), channel);
    const struct fsm_cluster *from = fsm_cluster_find(w->in->state, channel->source.cluster);
    if (link == NULL || from == NULL || !passing_source_refuses(link->io_errno)) return false;
    uint8_t source = fsm_server_with_id(from, channel->source.server_id);
    if (source != FSM_SERVER_NONE && link_is_at(link, &from->servers[source])) return true;
    MARK(channel_has_error_of_earlier_source); /* A plan has failed before it changed the link. */
    return false;
}

const struct fsm_server *link_find_unasked(const struct work *w, const struct fsm_channel *channel)
{
    struct ring_other room;
    const struct work *from = ring_other(w, ring_place(w->in->state, channel->source.cluster), &room);
    uint8_t now = from != NULL ? fsm_server_with_id(from->cluster, channel->source.server_id) : FSM_SERVER_NONE;
    if (now == FSM_SERVER_NONE || !is_only_behind(w, from, now)) return NULL;
    fsm_set members = 0;
    for (uint8_t i = 0; i < from->cluster->servers_n; i++) {
        if (from->cluster->servers[i].state == SERVER_MEMBER) members |= FSM_BIT(i);
    }
    uint8_t server = find_next(w, channel, from->cluster, members);
    return server != FSM_SERVER_NONE ? &from->cluster->servers[server] : NULL;
}

uint8_t link_find_stand_in(const struct work *w, const struct fsm_channel *channel, const struct work *from,
                           uint8_t best, fsm_set senders)
{
    const struct view_channel *link = ring_link(ring_master(w, w->in->cluster), channel);
    uint8_t now = fsm_server_with_id(from->cluster, channel->source.server_id);
    if (link == NULL || !fsm_set_has(senders, now)) return best;
    bool is_refused = link_is_refused(w, channel);
    const struct fsm_plan *last = is_refused || now != best ? find_last_plan(w, channel) : NULL;
    if (last == NULL || !fsm_source_equal(&last->link.source, &channel->source)) return best;
    bool stands_in = text_equal(last->verdict, LINK_SOURCE_REFUSES);
    if (!is_refused) return stands_in && (work_since_ms(w, last) < KEEP_MS || link->lag_ms > LAG_MS) ? now : best;
    if (link_has_received(w, channel)) return best; /* It needs other logs now, so the search begins again. */

    /* MariaDB may refuse a new receiver once, at the first transaction of another domain. */
    bool was_retried = text_equal(last->verdict, LINK_RECEIVER_FAILED) || text_equal(last->verdict, "link-stopped");
    if (!(now == best ? was_retried : stands_in) || !is_only_behind(w, from, now)) return best;
    MARK(channel_needs_stand_in);
    uint8_t next = find_next(w, channel, from->cluster, senders);
    if (next == FSM_SERVER_NONE) return now;
    if (now != best && next < now) MARK(channel_tries_returned_server);
    return next;
}
