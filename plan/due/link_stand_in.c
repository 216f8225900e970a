/* Another server sends a channel what its source no longer has in its binary log: ring.h. PURE.
 *
 * A server that was rebuilt, or whose tail was undone, begins a new binary log, and may be the acker a moment later.
 * A reader that was away meanwhile needs older transactions. No reading says where a log begins, so the servers are
 * tried in turn. The last one keeps the channel, and is asked again with growing pauses.
 *
 * A refusal holds for one position of the reader. Each plan LINK records its position, and has the verdict
 * LINK_SOURCE_REFUSES if the source before it has refused. Whether a plan has finished tells nothing: a receiver is
 * connected for a round trip before it is refused. */
#include "fsm/salvage.h"
#include "lib/base/mark.h"
#include "lib/base/mutant.h"
#include "model/passing.h"
#include "model/position.h"
#include "plan/evidence.h"
#include "plan/rules/ring.h"

enum {
    KEEP_MS = 5000,    /* A link that has just connected may show no lag yet. */
    DOUBLINGS_MAX = 6, /* Of that time, among stand-ins that send nothing. */
    LAG_MS = 1000,
    REFUSALS_N = 2, /* MariaDB may refuse a new receiver once, at the first transaction of another domain. */
};

/* --- what was tried --- */

/* True when 'later' has updates that 'earlier' lacks, other than those of this cluster and of its other channels. */
static bool has_advanced(const struct work *w, const struct fsm_channel *channel, const char *earlier,
                         const char *later)
{
    const struct fsm_state *state = w->in->state;
    ring_set elsewhere = ring_beside(state, w->in->cluster, ring_place(state, channel->spec.from));
    elsewhere = ring_without(elsewhere, ring_place(state, channel->source.cluster)); /* On a detour. */
    char brought[FSM_GTID_SIZE];
    if (text_equal(earlier, later) || !ring_rest(state, elsewhere, later, brought)) return false;
    return !position_contains(w->cluster->flavour, earlier, brought);
}

/* False for a plan that has only stopped the channel. */
static bool is_try(const struct fsm_plan *p, const struct fsm_channel *channel)
{
    return link_is_plan_of(p, channel) && p->state != PLAN_STATE_RUNNING && p->step_at[STEP_REPOINT].us != 0;
}

/* NULL: none is kept. */
static const struct fsm_plan *find_try_before(const struct work *w, const struct fsm_channel *channel, uint64_t token)
{
    const struct fsm_plan *last = NULL;
    FOR_EACH_PLAN(w, p) {
        if (p->token < token && is_try(p, channel) && (last == NULL || p->token > last->token)) last = p;
    }
    return last;
}

/* True when the reader had the same position at 'p' as at the try after it. An undo takes it back. */
static bool is_same_position(const struct work *w, const struct fsm_channel *channel, const struct fsm_plan *p,
                             const struct fsm_plan *next)
{
    if (p->target[0] == '\0') /* Before format version 3. */
        return p->state != PLAN_STATE_FINISHED || text_equal(next->verdict, LINK_SOURCE_REFUSES);
    return !has_advanced(w, channel, p->target, next->target) && !has_advanced(w, channel, next->target, p->target);
}

/* 'next' is the try after 'p'; NULL: 'p' is the last one. */
static void add_try(const struct fsm_cluster *from, const struct fsm_plan *p, const struct fsm_plan *next,
                    struct link_tries *t)
{
    uint8_t server = fsm_server_with_id(from, p->link.source.server_id);
    t->moves_n += next != NULL && !fsm_source_equal(&p->link.source, &next->link.source);
    if (t->moves_n == 0) {
        t->arrival = p;
        t->in_a_row_n++;
        t->refused_n += text_equal(p->verdict, LINK_SOURCE_REFUSES);
    }
    if (server == FSM_SERVER_NONE) return;
    if (t->tokens[server] == 0) t->tokens[server] = p->token;
    t->refusals_n[server] += next != NULL && text_equal(next->verdict, LINK_SOURCE_REFUSES);
}

void link_count_tries(const struct work *w, const struct fsm_channel *channel, struct link_tries *t)
{
    const struct view_channel *link = ring_link(ring_master(w, w->in->cluster), channel);
    const struct fsm_cluster *from = fsm_cluster_find(w->in->state, channel->source.cluster);
    const struct fsm_plan *last = find_try_before(w, channel, UINT64_MAX), *next = NULL;
    *t = (struct link_tries){0};
    if (link == NULL || from == NULL || last == NULL || !fsm_source_equal(&last->link.source, &channel->source)) return;
    t->has_received = has_advanced(w, channel, channel->received, link->received);
    for (const struct fsm_plan *p = last; p != NULL; next = p, p = find_try_before(w, channel, p->token)) {
        if (!text_equal(p->link.source.cluster, from->name)) break;
        if (next != NULL && !is_same_position(w, channel, p, next)) break;
        add_try(from, p, next, t);
    }
    if (link_is_stuck(w, channel)) t->refusals_n[fsm_server_with_id(from, channel->source.server_id)]++;
}

static bool has_refused(const struct link_tries *t, uint8_t server)
{
    return t->refusals_n[server] >= REFUSALS_N;
}

/* Of 'servers', one that has not refused: the one that was tried longest ago, so that one which the reader does not
 * reach hides no other. FSM_SERVER_NONE: all have refused. */
static uint8_t find_next(const struct link_tries *t, fsm_set servers)
{
    uint8_t next = FSM_SERVER_NONE;
    for (uint8_t i = 0; i < FSM_SERVERS_MAX && !MUTANT(no_stand_in); i++) {
        if (!fsm_set_has(servers, i) || has_refused(t, i)) continue;
        if (next == FSM_SERVER_NONE || t->tokens[i] < t->tokens[next]) next = i;
    }
    return next;
}

/* --- the present source --- */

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

bool link_lacks_logs(const struct work *w, const struct fsm_channel *channel)
{
    struct ring_other room;
    char has[FSM_GTID_SIZE], part[FSM_GTID_SIZE], its[FSM_GTID_SIZE];
    if (!link_is_refused(w, channel)) return false;
    const struct work *from = ring_other(w, ring_place(w->in->state, channel->source.cluster), &room);
    if (from == NULL) return false;
    /* A reader that has diverged is refused with the same error, and no other source must hide that. */
    ring_received(w->cluster, ring_master(w, w->in->cluster), has);
    if (!ring_part(w->in->state, ring_one(from->in->cluster), has, part)) return false;
    uint8_t source = fsm_server_with_id(from->cluster, channel->source.server_id);
    ring_executed_by_source(from->cluster, facts_of(from, source), its);
    return position_contains(w->cluster->flavour, its, part);
}

bool link_is_stuck(const struct work *w, const struct fsm_channel *channel)
{
    if (!link_lacks_logs(w, channel)) return false;
    return !has_advanced(w, channel, channel->received, ring_link(ring_master(w, w->in->cluster), channel)->received);
}

/* --- the next one --- */

const struct fsm_server *link_find_unasked(const struct work *w, const struct fsm_channel *channel)
{
    if (!link_lacks_logs(w, channel)) return NULL;
    const struct fsm_cluster *from = fsm_cluster_find(w->in->state, channel->source.cluster);
    struct link_tries tries;
    fsm_set others = 0;
    for (uint8_t i = 0; i < from->servers_n; i++) {
        const struct fsm_server *s = &from->servers[i];
        bool may_send = s->state == SERVER_MEMBER || fsm_server_is_replaced(s); /* That one may rejoin. */
        if (may_send && s->server_id != channel->source.server_id) others |= FSM_BIT(i);
    }
    link_count_tries(w, channel, &tries);
    uint8_t server = find_next(&tries, others);
    return server != FSM_SERVER_NONE ? &from->servers[server] : NULL;
}

/* Also when the usual source has only been silent, and the server that has taken its place has refused. */
static bool needs_stand_in(const struct link_tries *t, uint8_t now, uint8_t best)
{
    if (has_refused(t, best)) return true;
    if (now == best || t->tokens[best] == 0) return false;
    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) {
        if (i != best && t->refusals_n[i] > 0) return true;
    }
    return false;
}

/* One that lags, or that the reader does not reach, may still send. So the channel leaves it ever more rarely. */
static bool is_to_leave_silent_stand_in(const struct work *w, const struct link_tries *t)
{
    unsigned doublings_n = t->moves_n < DOUBLINGS_MAX ? t->moves_n : DOUBLINGS_MAX;
    return work_since_ms(w, t->arrival) >= (int64_t)KEEP_MS << doublings_n;
}

uint8_t link_find_stand_in(const struct work *w, const struct fsm_channel *channel, const struct work *from,
                           uint8_t best, fsm_set senders)
{
    const struct view_channel *link = ring_link(ring_master(w, w->in->cluster), channel);
    uint8_t now = fsm_server_with_id(from->cluster, channel->source.server_id);
    if (link == NULL || (now != best && !fsm_set_has(senders, now))) return best;
    bool is_refused = link_is_refused(w, channel);
    if (now == best && !link_lacks_logs(w, channel)) return best;
    struct link_tries tries;
    link_count_tries(w, channel, &tries);
    if (tries.has_received && is_refused) {
        MARK(channel_is_refused_after_it_worked);
        return best; /* It needs other logs now, so the search begins again. */
    }
    if (!needs_stand_in(&tries, now, best)) return best;
    bool is_new = work_since_ms(w, find_try_before(w, channel, UINT64_MAX)) < KEEP_MS;
    if (tries.has_received) return is_new || link->lag_ms > LAG_MS ? now : best;

    MARK(channel_needs_stand_in);
    if (!has_refused(&tries, now) && !is_to_leave_silent_stand_in(w, &tries)) return now;
    uint8_t next = find_next(&tries, senders & ~FSM_BIT(now));
    if (next == FSM_SERVER_NONE && has_refused(&tries, now)) return now;
    if (next == FSM_SERVER_NONE || (!has_refused(&tries, now) && tries.tokens[best] < tries.tokens[next])) {
        MARK(channel_asks_usual_source_again);
        return best; /* The same error has causes that an operator can remove, such as max_allowed_packet. */
    }
    if (!has_refused(&tries, now)) MARK(channel_passes_tried_stand_in);
    if (now != best && next < now) MARK(channel_tries_returned_server);
    return next;
}
