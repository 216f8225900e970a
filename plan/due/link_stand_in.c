/* Another server sends a channel what its source no longer has in its binary log: ring.h. PURE.
 *
 * A server that was rebuilt, or whose tail was undone, begins a new binary log, and may be the acker a moment later.
 * A reader that was away meanwhile needs older transactions. No reading says where a log begins, so the servers are
 * tried in their order. The last one keeps the channel, and is asked again with growing pauses. */
#include "lib/base/mark.h"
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
        if (p->kind != PLAN_LINK || p->state == PLAN_STATE_RUNNING) continue;
        if (text_equal(p->link.channel, channel->spec.name) && (last == NULL || p->token > last->token)) last = p;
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
    return p->kind == PLAN_LINK && text_equal(p->link.channel, channel->spec.name) && p->step_at[STEP_REPOINT].us != 0;
}

/* True when the channel has left that server for a stand-in since it last worked. A try that has failed for another
 * cause, such as the network, says nothing of the server's logs. */
static bool has_refused(const struct work *w, const struct fsm_channel *channel, uint32_t server_id)
{
    uint64_t worked = 0, tried = 0;
    const struct fsm_plan *next = NULL;
    FOR_EACH_PLAN(w, p) {
        if (!has_pointed(p, channel)) continue;
        if (p->state == PLAN_STATE_FINISHED && p->token > worked) worked = p->token;
        if (p->link.source.server_id == server_id && p->token > tried) tried = p->token;
    }
    FOR_EACH_PLAN(w, p) {
        if (has_pointed(p, channel) && p->token > tried && (next == NULL || p->token < next->token)) next = p;
    }
    return tried > worked && next != NULL && text_equal(next->verdict, LINK_SOURCE_REFUSES);
}

uint8_t link_find_stand_in(const struct work *w, const struct fsm_channel *channel, const struct work *from,
                           uint8_t best, fsm_set senders)
{
    const struct view_channel *link = ring_link(ring_master(w, w->in->cluster), channel);
    uint8_t now = fsm_server_with_id(from->cluster, channel->source.server_id);
    if (link == NULL || !fsm_set_has(senders, now)) return best;
    bool is_refused = passing_source_refuses(link->io_errno);
    const struct fsm_plan *last = is_refused || now != best ? find_last_plan(w, channel) : NULL;
    if (last == NULL || !fsm_source_equal(&last->link.source, &channel->source)) return best;
    bool stands_in = text_equal(last->verdict, LINK_SOURCE_REFUSES);
    if (!is_refused) return stands_in && (work_since_ms(w, last) < KEEP_MS || link->lag_ms > LAG_MS) ? now : best;

    /* MariaDB may refuse a new receiver once, at the first transaction of another domain. */
    bool was_retried = text_equal(last->verdict, "receiver-failed") || text_equal(last->verdict, "link-stopped");
    if (!(now == best ? was_retried : stands_in) || !is_only_behind(w, from, now)) return best;
    MARK(channel_needs_stand_in);
    for (uint8_t i = now == best ? 0 : now + 1; i < from->cluster->servers_n; i++) {
        if (i != best && fsm_set_has(senders, i)) return i;
    }
    for (uint8_t i = 0; i < from->cluster->servers_n; i++) { /* It was away when it had its turn. */
        if (i == now || !fsm_set_has(senders, i)) continue;
        if (has_refused(w, channel, from->cluster->servers[i].server_id)) continue;
        MARK(channel_tries_returned_server);
        return i;
    }
    return now;
}
