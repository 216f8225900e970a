/* Deletes a server's place. The servers behind it move up, so no loop over servers meets a gap. PURE.
 *
 * Every field of the state that names a server by its place must be listed here. Outside of the state such numbers
 * expire with cluster->version (readings, sessions) or with cluster->removals (verbs, proposed plans). */
#include <string.h>

#include "fsm/internal.h"

static void close_gap(void *array, size_t size, size_t n, uint8_t gone)
{
    char *bytes = array;

    memmove(bytes + gone * size, bytes + (gone + 1u) * size, (n - gone - 1u) * size);
    memset(bytes + (n - 1u) * size, 0, size);
}
#define CLOSE_GAP(array, gone) close_gap((array), sizeof((array)[0]), ARRAY_LEN(array), (gone))

static uint8_t place_without(uint8_t server, uint8_t gone)
{
    if (server == gone || server == FSM_SERVER_NONE) return FSM_SERVER_NONE;
    return server > gone ? (uint8_t)(server - 1) : server;
}

static fsm_set set_without(fsm_set set, uint8_t gone)
{
    fsm_set below = FSM_BIT(gone) - 1u;

    return (set & below) | ((set >> 1) & ~below);
}

void fsm_reign_lose_acker(struct fsm_reign *reign, uint8_t server)
{
    fsm_reign_release(reign, fsm_set_one(server));
    if (reign->k > fsm_set_count(reign->ackers)) reign->k = (uint8_t)fsm_set_count(reign->ackers);
    reign->lossless = false;
    FSM_TEXT_SET(reign->since, "");
}

static void renumber_reign(struct fsm_reign *reign, uint8_t gone)
{
    MUST(reign->master != gone && !fsm_set_has(reign->ackers, gone));
    reign->master = place_without(reign->master, gone);
    reign->ackers = set_without(reign->ackers, gone);
    reign->flagged = set_without(reign->flagged, gone);
    CLOSE_GAP(reign->started_s, gone);
}

/* A former master's return is judged by these reigns. Where one loses a part, the history claims less, never more. */
static void renumber_ended_reigns(struct fsm_plan *plan, uint8_t gone)
{
    bool was_unproven = plan->unproven != 0;

    for (uint8_t i = plan->ended_reigns_n; i-- > 0;) {
        if (plan->ended_reigns[i].master != gone) continue;
        CLOSE_GAP(plan->ended_reigns, i);
        plan->ended_reigns_n--;
        plan->unproven = (uint8_t)set_without(plan->unproven, i);
    }
    for (uint8_t i = 0; i < plan->ended_reigns_n; i++) {
        struct fsm_reign *reign = &plan->ended_reigns[i];

        if (fsm_set_has(reign->ackers, gone)) fsm_reign_lose_acker(reign, gone);
        if (was_unproven && plan->unproven == 0) reign->lossless = false;
        renumber_reign(reign, gone);
    }
}

static void renumber_plan(struct fsm_plan *plan, uint8_t gone)
{
    plan->from = place_without(plan->from, gone);
    plan->to = place_without(plan->to, gone);
    plan->acker = place_without(plan->acker, gone);
    plan->partners = set_without(plan->partners, gone);
    plan->holder = place_without(plan->holder, gone);
    plan->crashed = set_without(plan->crashed, gone);
    plan->revoked = set_without(plan->revoked, gone);
    CLOSE_GAP(plan->found, gone);
    renumber_ended_reigns(plan, gone);
}

void fsm_server_delete(struct fsm_state *state, struct fsm_cluster *cluster, uint8_t server)
{
    MUST(cluster->plan == 0 && server < cluster->servers_n && server < FSM_SERVERS_MAX);
    CLOSE_GAP(cluster->servers, server);
    cluster->servers_n--;
    cluster->removals++;
    if (cluster->lease.ports[server] != 0) cluster->lease.phase = fsm_lease_phase_none; /* The leader asks again. */
    CLOSE_GAP(cluster->lease.ports, server);
    cluster->master = place_without(cluster->master, server);
    cluster->backup = place_without(cluster->backup, server);
    cluster->boots_open = set_without(cluster->boots_open, server);
    cluster->watch.baseline.ackers = set_without(cluster->watch.baseline.ackers, server);
    cluster->watch.baseline.replicas = set_without(cluster->watch.baseline.replicas, server);
    cluster->watch.baseline.closed = set_without(cluster->watch.baseline.closed, server);
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        cluster->servers[i].stray_ackers = set_without(cluster->servers[i].stray_ackers, server);
    }
    for (uint8_t i = 0; i < cluster->reigns_n; i++) renumber_reign(&cluster->reigns[i], server);
    for (size_t i = 0; i < fsm_plans_end(state); i++) {
        struct fsm_plan *plan = &state->plans[i];

        if (plan->token != 0 && plan->cluster == fsm_cluster_index(state, cluster)) renumber_plan(plan, server);
    }
}
