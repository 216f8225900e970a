/* Fits the node to the distance between the members. Within one site it changes nothing.
 *
 * Happy path: twice a second the round trip to each member is read from its connection; the longest one to a voter sets
 * the election timeout and the guard's timing. Followers keep connections to each other, which libraft would make only
 * for an election: three round trips in each direction, before the first vote.
 * Failure modes: a member without a connection keeps its last round trip, since an election comes just then. */
#include "lib/log.h"
#include "lib/net/round_trip.h"
#include "raft/internal.h"

enum {
    MEASURE_MS = 500,
    /* A lost heartbeat holds up those behind it until TCP has sent it again: one round trip and a bit, and when that is
     * lost too, two more. A hand-over needs three as well. */
    ELECTION_ROUND_TRIPS = 4,
    CHANGE_SHARE = 8, /* A smaller change of the longest round trip is noise. */
};

/* Any other value than the default is the operator's, and stays. */
static uint32_t election_ms(uint32_t configured_ms, uint32_t round_trip_ms)
{
    bool is_default = configured_ms == RAFT_NODE_ELECTION_MS;
    return configured_ms + (is_default ? ELECTION_ROUND_TRIPS * round_trip_ms : 0);
}

int64_t node_round_trip_ms(const struct raft_node *node, uint64_t id)
{
    for (unsigned i = 0; i < node->distances.members_n; i++) {
        if (node->distances.members[i].id == id) return node->distances.members[i].round_trip_ms;
    }
    return -1;
}

/* Returns the allowance for the longest round trip to a voter. */
static uint32_t measure(struct raft_node *node)
{
    const struct raft_configuration *c = &node->raft.configuration;
    struct distances now = {.measured_at_ms = uv_now(node->loop)};
    int64_t longest_ms = 0;
    for (unsigned i = 0; i < c->n && i < RAFT_NODE_MEMBERS_MAX; i++) {
        uint64_t id = c->servers[i].id;
        int64_t ms = transport_round_trip_ms(&node->transport, id);
        if (ms < 0) ms = node_round_trip_ms(node, id);
        now.members[now.members_n++] = (struct distance){id, ms};
        if (c->servers[i].role == RAFT_VOTER && ms > longest_ms) longest_ms = ms;
    }
    node->distances = now;
    return round_trip_allowance_ms(longest_ms);
}

static void fit(struct raft_node *node, uint32_t longest_ms)
{
    uint32_t was_ms = node->guard.round_trip_ms;
    if ((longest_ms > was_ms ? longest_ms - was_ms : was_ms - longest_ms) <= was_ms / CHANGE_SHARE) return;
    guard_set_round_trip(&node->guard, longest_ms);
    raft_set_election_timeout(&node->raft, election_ms(node->config.election_timeout_ms, longest_ms));
    log_limited(LOG_LEVEL_INFO, "raft.distance", "round_trip_ms=%u election_ms=%u", longest_ms,
                node->raft.election_timeout);
}

static void keep_in_touch(struct raft_node *node)
{
    const struct raft_configuration *c = &node->raft.configuration;
    if (node->guard.round_trip_ms == 0 || raft_state(&node->raft) != RAFT_FOLLOWER) return;
    for (unsigned i = 0; i < c->n; i++) {
        const struct raft_server *s = &c->servers[i];
        bool is_in_touch = s->id == node->config.id || s->id == node->raft.follower_state.current_leader.id;
        if (s->role == RAFT_VOTER && !is_in_touch) guard_touch(&node->guard, s->id, s->address);
    }
}

void node_distance_tick(struct raft_node *node)
{
    if (node->closing || uv_now(node->loop) - node->distances.measured_at_ms < MEASURE_MS) return;
    fit(node, measure(node));
    keep_in_touch(node);
}
