/* Finders in the replicated state. PURE. */
#include "fsm/kind.h"
#include "fsm/state.h"
#include "lib/base/text.h"

const struct fsm_cluster *fsm_cluster_find(const struct fsm_state *state, const char *name)
{
    for (size_t i = 0; i < fsm_places_end(state); i++) {
        const struct fsm_cluster *cluster = &state->clusters[i];
        if (cluster->used && text_equal(cluster->name, name)) return cluster;
    }
    return NULL;
}

uint8_t fsm_cluster_index(const struct fsm_state *state, const struct fsm_cluster *cluster)
{
    MUST(cluster >= state->clusters && cluster < state->clusters + FSM_CLUSTERS_MAX);
    return (uint8_t)(cluster - state->clusters);
}

uint8_t fsm_server_find(const struct fsm_cluster *cluster, const char *name)
{
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (text_equal(cluster->servers[i].name, name)) return i;
    }
    return FSM_SERVER_NONE;
}

const struct fsm_plan *fsm_plan_find(const struct fsm_state *state, uint64_t token)
{
    if (token == 0) return NULL;
    for (size_t i = 0; i < fsm_plans_end(state); i++) {
        if (state->plans[i].token == token) return &state->plans[i];
    }
    return NULL;
}

const struct fsm_plan *fsm_plan_running(const struct fsm_state *state, uint8_t cluster)
{
    const struct fsm_plan *plans = fsm_plans_of(state, cluster);
    uint64_t token = state->clusters[cluster].plan;

    for (const struct fsm_plan *p = plans; token != 0 && p < plans + FSM_PLANS_MAX; p++) {
        if (p->token == token) return p;
    }
    return NULL;
}

uint8_t fsm_find_last_block(const struct fsm_state *state)
{
    unsigned place = FSM_CLUSTERS_MAX - 1;

    while (place >= FSM_BLOCK_PLACES && !state->clusters[place].used) place--;
    return (uint8_t)(place / FSM_BLOCK_PLACES);
}

const struct fsm_plan *fsm_plan_failed_fetch(const struct fsm_state *state, uint8_t cluster, uint8_t server)
{
    const struct fsm_plan *plans = fsm_plans_of(state, cluster), *newest = NULL;

    for (const struct fsm_plan *p = plans; p < plans + FSM_PLANS_MAX; p++) {
        if (p->token == 0 || p->cluster != cluster || p->kind != PLAN_FAILOVER || p->to != server) continue;
        if (p->state == PLAN_STATE_RUNNING || p->step != STEP_CATCH_UP || p->holder == FSM_SERVER_NONE) continue;
        if (p->epoch > state->clusters[cluster].epoch && (newest == NULL || p->token > newest->token)) newest = p;
    }
    return newest;
}

/* Plans fill the slots of their ring in order, so one that was dropped has left a gap. */
bool fsm_keeps_plans_after(const struct fsm_state *state, const struct fsm_plan *plan)
{
    const struct fsm_plan *plans = fsm_plans_of(state, plan->cluster);
    size_t end = state->plans_next[plan->cluster / FSM_BLOCK_PLACES];

    if (plan->was_kept) return false;
    for (size_t i = (size_t)(plan - plans + 1) % FSM_PLANS_MAX; i != end; i = (i + 1) % FSM_PLANS_MAX) {
        if (plans[i].token == 0) return false;
    }
    return true;
}

uint64_t fsm_find_opening(const struct fsm_state *state, uint8_t cluster)
{
    const struct fsm_plan *plans = fsm_plans_of(state, cluster);
    uint64_t newest = 0;

    for (const struct fsm_plan *p = plans; p < plans + FSM_PLANS_MAX; p++) {
        if (p->token <= newest || p->cluster != cluster || p->to != state->clusters[cluster].master) continue;
        if (p->state == PLAN_STATE_RUNNING && p->step != STEP_REPOINT) continue;
        if (p->kind == PLAN_REOPEN || fsm_plan_is_promotion(p)) newest = p->token;
    }
    return newest;
}

const struct fsm_member *fsm_member_find(const struct fsm_state *state, uint64_t id)
{
    for (uint8_t i = 0; i < state->members_n; i++) {
        if (state->members[i].id == id) return &state->members[i];
    }
    return NULL;
}

const struct fsm_member *fsm_member_named(const struct fsm_state *state, const char *name)
{
    for (uint8_t i = 0; i < state->members_n; i++) {
        if (text_equal(state->members[i].name, name)) return &state->members[i];
    }
    return NULL;
}

const struct fsm_token *fsm_token_find(const struct fsm_state *state, uint64_t id)
{
    for (uint8_t i = 0; i < state->tokens_n; i++) {
        if (state->tokens[i].id == id) return &state->tokens[i];
    }
    return NULL;
}

bool fsm_member_is_removed(const struct fsm_state *state, uint64_t id)
{
    return id < state->members_next && fsm_member_find(state, id) == NULL && fsm_token_find(state, id) == NULL;
}

const struct fsm_reign *fsm_reign_current(const struct fsm_cluster *cluster)
{
    if (cluster->epoch == 0) return NULL;
    for (uint8_t i = 0; i < cluster->reigns_n; i++) {
        if (cluster->reigns[i].epoch == cluster->epoch) return &cluster->reigns[i];
    }
    return NULL;
}

bool fsm_reign_is_superseded(const struct fsm_cluster *cluster)
{
    for (uint8_t i = 0; i < cluster->reigns_n; i++) {
        const struct fsm_reign *r = &cluster->reigns[i];
        if (r->opened && !r->loss_accepted && r->epoch > cluster->epoch) return true;
    }
    return false;
}

fsm_set fsm_reign_awaited(const struct fsm_cluster *cluster, const struct fsm_reign *reign)
{
    return reign == NULL || reign->k == 0 || cluster->durability == DURABILITY_ASYNC ? 0 : reign->ackers;
}
