/* Hand-over of the leadership: hand_over.h. */
#include "manager/hand_over.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/mark.h"
#include "lib/clock.h"
#include "lib/log.h"
#include "lib/net/round_trip.h"
#include "plan/hand_over.h"
#include "plan/nearest.h"

enum { CLUSTERS_N = 8, CLUSTERS_MS = 4 }; /* For each so many clusters, so long a pause between two searches. */
enum { LAG_MAX = 32 };        /* Entries: so many are sent at once. */

struct hand_over {
    struct consensus *consensus;
    struct observe *observe;
    struct driver *driver;
    uint64_t term;
    struct mono not_before, led_since, search_at;
    struct mono due_since[FSM_CLUSTERS_MAX]; /* Since then another manager is the better leader for the cluster. */
    bool busy;
    struct mono asked_at[FSM_CLUSTERS_MAX]; /* Last search of who_would_begin(), */
    uint8_t would[FSM_CLUSTERS_MAX];        /* and its result. */
    struct mono measure_at, settle_at; /* Next look at the distances, and next decision. */
    struct nearest nearest;
    struct view scratch;
    struct plan_update update;
};

struct hand_over *hand_over_new(struct consensus *consensus, struct observe *observe, struct driver *driver)
{
    struct hand_over *h = calloc(1, sizeof *h);
    if (!h) return NULL;
    h->consensus = consensus;
    h->observe = observe;
    h->driver = driver;
    h->not_before = clock_mono();
    return h;
}

static void on_handed_over(void *arg, int status, uint64_t index)
{
    struct hand_over *h = arg;
    (void)index;
    h->busy = false;
    if (status != 0) {
        log_warn("hand_over.failed", "errno=%d text=\"the other manager did not take over: this manager continues to "
                 "lead\"", -status);
    }
}

static void transfer(struct hand_over *h, uint64_t id)
{
    h->busy = raft_node_transfer(consensus_node(h->consensus), id, on_handed_over, h) == 0;
    h->not_before = mono_add_ms(clock_mono(), HAND_OVER_PAUSE_MS);
}

static void hand_over_to(struct hand_over *h, const struct fsm_cluster *cluster, const struct view_manager *to)
{
    log_warn("hand_over", "cluster=%s to=%s text=\"%s needs a server that %s reaches and this manager does not\"",
             cluster->name, to->name, cluster->plan != 0 ? "the running plan" : "a plan that is due", to->name);
    transfer(h, to->id);
}

/* No other leader would run its plans either. */
static bool is_broken(const struct hand_over *h, uint8_t cluster)
{
    const struct driver_decision *decision = driver_update(h->driver, cluster);
    return decision != NULL && decision->broken != NULL;
}

/* True when the manager 'to' could not continue the running plan of another cluster. 'to' is valid for all clusters,
 * since all views list the managers in the same order. */
static bool hurts_another(struct hand_over *h, uint8_t cluster, uint8_t to)
{
    const struct fsm_state *state = consensus_state(h->consensus);
    for (uint8_t c = 0; c < fsm_places_end(state); c++) {
        if (c == cluster || !state->clusters[c].used || state->clusters[c].plan == 0 || is_broken(h, c)) continue;
        const struct view *view = observe_view(h->observe, c);
        if (view && plan_hand_over_hurts(state, c, view, to)) return true;
    }
    return false;
}

/* True when the hand-over to 'to' has been due for long enough. Mostly this leader does the work itself within a
 * moment, and running plans of other clusters go first. */
static bool is_due(struct hand_over *h, uint8_t cluster, uint8_t to, bool is_urgent)
{
    struct mono now = clock_mono();
    struct mono *since = &h->due_since[cluster];
    if (to == HAND_OVER_NONE) *since = MONO_NEVER;
    else if (!mono_is_set(*since)) *since = now;
    if (to == HAND_OVER_NONE) return false;
    int64_t wait_ms = is_urgent ? 0 : HAND_OVER_DUE_MS;
    if (hurts_another(h, cluster, to)) wait_ms = HAND_OVER_TURN_MS;
    bool has_led = is_urgent || mono_since_ms(now, h->led_since) >= HAND_OVER_LED_MS;
    if (!has_led && mono_since_ms(now, *since) >= wait_ms) MARK(hand_over_leads_first);
    if (mono_since_ms(now, *since) >= HAND_OVER_TURN_MS) MARK(hand_over_by_turns);
    return has_led && mono_since_ms(now, *since) >= wait_ms;
}

static void compare_from(struct hand_over *h, struct mono at)
{
    memset(&h->nearest, 0, sizeof h->nearest);
    h->measure_at = at;
    h->settle_at = mono_add_ms(at, HAND_OVER_SETTLE_MS);
}

static void follow_term(struct hand_over *h, uint64_t term)
{
    if (term == h->term) return;
    h->term = term;
    h->led_since = clock_mono();
    struct raft_node_status status;
    raft_node_status(consensus_node(h->consensus), &status);
    compare_from(h, mono_add_ms(h->led_since, status.was_handed ? HAND_OVER_KEPT_MS : HAND_OVER_DUE_MS));
    memset(h->due_since, 0, sizeof h->due_since);
    memset(h->asked_at, 0, sizeof h->asked_at);
}

/* The manager that would begin a failover which this one cannot begin. Each search costs as much as a round on every
 * manager, so its result is kept for a while. */
static uint8_t who_would_begin(struct hand_over *h, uint8_t cluster)
{
    struct mono now = clock_mono();
    struct plan_input input;
    if (mono_is_set(h->asked_at[cluster]) && mono_since_ms(now, h->asked_at[cluster]) < HAND_OVER_LOOK_MS)
        return h->would[cluster];
    h->asked_at[cluster] = now;
    bool has_input = driver_input(h->driver, cluster, &input);
    h->would[cluster] = has_input ? plan_hand_over_to_begin(&input, &h->scratch, &h->update) : HAND_OVER_NONE;
    return h->would[cluster];
}

static uint8_t better_leader(struct hand_over *h, uint8_t cluster, bool *is_urgent)
{
    const struct fsm_state *state = consensus_state(h->consensus);
    const struct view *view = state->clusters[cluster].used ? observe_view(h->observe, cluster) : NULL;
    if (!view || is_broken(h, cluster)) return HAND_OVER_NONE;
    uint8_t to = plan_hand_over(state, cluster, view, is_urgent);
    if (to == HAND_OVER_NONE && state->clusters[cluster].plan == 0) to = who_would_begin(h, cluster);
    return to < view->managers_n ? to : HAND_OVER_NONE;
}

/* Fills 'ids' with the voters that are in another region and keep up with the log. Returns how many. */
static unsigned far_voters(struct hand_over *h, uint64_t ids[RAFT_NODE_MEMBERS_MAX])
{
    struct raft_node_peer peers[RAFT_NODE_MEMBERS_MAX];
    bool is_settled;
    unsigned peers_n = raft_node_peers(consensus_node(h->consensus), peers, &is_settled), n = 0;
    for (const struct raft_node_peer *p = peers; p < peers + peers_n && is_settled; p++) {
        bool keeps_up = p->match_index + LAG_MAX >= consensus_state(h->consensus)->index;
        if (p->role == RAFT_NODE_VOTER && keeps_up && p->round_trip_ms >= ROUND_TRIP_FAR_MS) ids[n++] = p->id;
    }
    return n;
}

/* Returns false when a cluster needs its leader now. */
static bool measure(struct hand_over *h)
{
    const struct fsm_state *state = consensus_state(h->consensus);
    bool is_calm = true;
    for (uint8_t c = 0; c < fsm_places_end(state); c++) {
        const struct view *view = state->clusters[c].used ? observe_view(h->observe, c) : NULL;
        if (!view) continue;
        nearest_add(&h->nearest, &state->clusters[c], view);
        is_calm = is_calm && nearest_is_calm(&state->clusters[c], view);
    }
    nearest_end_look(&h->nearest);
    return is_calm;
}

static void settle(struct hand_over *h)
{
    uint64_t ids[RAFT_NODE_MEMBERS_MAX];
    struct mono now = clock_mono();
    if (h->busy || mono_before(now, h->measure_at)) return;
    h->measure_at = mono_add_ms(now, HAND_OVER_LOOK_MS);
    unsigned ids_n = far_voters(h, ids);
    if (ids_n == 0) compare_from(h, h->measure_at);
    if (ids_n == 0 || !measure(h) || mono_before(now, h->settle_at)) return;
    const struct nearest_manager *to = nearest_choose(&h->nearest, ids, ids_n);
    if (to) {
        log_info("hand_over", "to=%s text=\"%s reads the masters and backups in %lld ms, this manager in %lld ms\"",
                 to->name, to->name, (long long)to->least_ms, (long long)h->nearest.managers[h->nearest.self].least_ms);
        h->busy = raft_node_transfer(consensus_node(h->consensus), to->id, on_handed_over, h) == 0;
    }
    /* A hand-over that fails has held up all commands for a while: it is not tried again soon. */
    compare_from(h, mono_add_ms(now, h->busy ? HAND_OVER_KEPT_MS : 0));
}

/* Not while a plan runs, whose clients would wait for the hand-over. */
static void yield_failover(struct hand_over *h, uint8_t cluster)
{
    const struct fsm_state *state = consensus_state(h->consensus);
    const struct driver_decision *decision = driver_update(h->driver, cluster);
    if (!state->clusters[cluster].used || !decision || !decision->diagnosis.suspicious) return;
    if (decision->diagnosis.acts) return; /* Its failover is being proposed, or cannot begin. */
    const struct view *view = observe_view(h->observe, cluster);
    const struct view_manager *to = view ? nearest_for_failover(&state->clusters[cluster], view) : NULL;
    if (!to) return;
    for (uint8_t c = 0; c < fsm_places_end(state); c++) {
        if (state->clusters[c].used && state->clusters[c].plan != 0) return;
    }
    uint64_t ids[RAFT_NODE_MEMBERS_MAX];
    for (unsigned i = 0, ids_n = far_voters(h, ids); i < ids_n; i++) {
        if (ids[i] != to->id) continue;
        log_warn("hand_over", "cluster=%s to=%s text=\"the master does not answer, and %s is nearer to its replicas\"",
                 state->clusters[cluster].name, to->name, to->name);
        transfer(h, to->id);
    }
}

void hand_over_run(struct hand_over *h)
{
    const struct fsm_state *state = consensus_state(h->consensus);
    uint64_t term;
    if (h->busy || mono_before(clock_mono(), h->not_before) || !consensus_is_established(h->consensus, &term)) return;
    follow_term(h, term);
    if (mono_before(clock_mono(), h->search_at)) return;
    unsigned clusters_n = 0;
    for (uint8_t c = 0; c < fsm_places_end(state) && !h->busy; c++) {
        bool is_urgent = false;
        clusters_n += state->clusters[c].used;
        uint8_t to = better_leader(h, c, &is_urgent);
        if (to == HAND_OVER_NONE) yield_failover(h, c);
        if (!is_due(h, c, to, is_urgent)) continue;
        const struct view *view = observe_view(h->observe, c);
        hand_over_to(h, &state->clusters[c], &view->managers[to]);
    }
    settle(h);
    h->search_at = mono_add_ms(clock_mono(), clusters_n / CLUSTERS_N * CLUSTERS_MS);
}

void hand_over_free(struct hand_over *hand_over)
{
    free(hand_over);
}
