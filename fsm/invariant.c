/* Invariants of every state: the shape of the arrays, S1 and A8. PURE. */
#include <string.h>

#include "fsm/apply.h"
#include "fsm/job.h"
#include "fsm/kind_parts.h"
#include "fsm/salvage.h"
#include "fsm/version.h"

#define IS_TEXT(array) ((array)[sizeof(array) - 1] == '\0' || memchr((array), '\0', sizeof(array)) != NULL)
#define IN_ENUM(value, NAME) ((int)(value) > 0 && (int)(value) < (int)NAME##_count)

static bool is_server(const struct fsm_cluster *cluster, uint8_t server)
{
    return server == FSM_SERVER_NONE || server < cluster->servers_n;
}

static const char *check_server(const struct fsm_cluster *cluster, uint8_t i)
{
    const struct fsm_server *s = &cluster->servers[i];

    HOLDS(IS_TEXT(s->name) && s->name[0] != '\0', "a server has a name");
    HOLDS(IS_TEXT(s->address) && IS_TEXT(s->reason) && IS_TEXT(s->identity), "a server's texts end");
    HOLDS(IN_ENUM(s->role, fsm_role) && IN_ENUM(s->declared, fsm_role), "a server has a role");
    HOLDS(IN_ENUM(s->state, fsm_server_state), "a server has a state");
    HOLDS(s->state != SERVER_MEMBER || s->identity[0] != '\0', "a member has an identity");
    HOLDS(s->state != SERVER_QUARANTINED || s->reason[0] != '\0', "a quarantine has a reason");
    HOLDS(s->leaving <= FSM_LEAVE_ALL && (s->leaving == 0 || i != cluster->master), "only a replica is being removed");
    HOLDS(s->window.phase != WINDOW_ON || s->maintenance, "a server whose window is on is left alone (S7)");
    HOLDS((s->stray_ackers & ~(fsm_set_all(cluster) & ~FSM_BIT(i))) == 0, "stray ackers are other servers");
    HOLDS(IS_TEXT(s->job.peer) && IS_TEXT(s->job.backup) && IS_TEXT(s->job.text), "a job's texts end");
    HOLDS(!fsm_job_holds(&s->job) || s->state != SERVER_MEMBER, "the data of a member is not replaced (S8)");
    HOLDS(fsm_server_find(cluster, s->name) == i, "names of servers are unique");
    return NULL;
}

static const char *check_reign(const struct fsm_cluster *cluster, const struct fsm_reign *reign)
{
    unsigned known = 0;

    HOLDS(reign->epoch > 0 && reign->epoch <= cluster->epoch_used, "a reign's epoch was given to a plan");
    HOLDS(reign->master < cluster->servers_n, "a reign has a master");
    HOLDS((reign->ackers & ~fsm_set_all(cluster)) == 0, "ackers are servers");
    HOLDS(!fsm_set_has(reign->ackers, reign->master), "a master does not acknowledge for itself");
    HOLDS(reign->k <= fsm_set_count(reign->ackers), "k is at most |A|");
    HOLDS(!reign->lossless || (reign->k > 0 && reign->since[0] != '\0'), "a lossless reign has ackers and a start");
    HOLDS(IS_TEXT(reign->since), "a reign's text ends");
    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) known += fsm_set_has(reign->ackers, i) && reign->started_s[i] != 0;
    /* The ackers of a given-up reign count in any incarnation, and those that were known may have left it. */
    bool has_ackers = known >= reign->k || reign->loss_accepted;
    HOLDS(!reign->lossless || (reign->started_s[reign->master] != 0 && has_ackers),
          "a proof knows the incarnations that it rests on (A4)");
    HOLDS(!reign->lossless || reign->opened, "only a reign that was opened is proven lossless");
    return NULL;
}

static const char *check_reigns(const struct fsm_cluster *cluster, const struct fsm_reign *reigns, uint8_t n)
{
    HOLDS(n <= FSM_REIGNS_MAX, "the list of reigns has its size");
    for (uint8_t i = 0; i < n; i++) {
        const char *broken = check_reign(cluster, &reigns[i]);

        if (broken != NULL) return broken;
        for (uint8_t j = 0; j < i; j++) {
            HOLDS(reigns[j].epoch != reigns[i].epoch, "an epoch has one reign");
            HOLDS(reigns[j].master != reigns[i].master, "a server leads one listed reign");
        }
    }
    return NULL;
}

static const char *check_current(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    const struct fsm_reign *current = fsm_reign_current(cluster);

    HOLDS(fsm_server_is(cluster, cluster->master, SERVER_MEMBER), "the master is a member");
    HOLDS(current == NULL || current->master == cluster->master, "the current reign is the master's");
    HOLDS(current != NULL || fsm_plan_holds_reigns(plan), "the current reign is listed (A8)");
    for (uint8_t i = 0; i < cluster->reigns_n; i++) {
        HOLDS(!cluster->reigns[i].loss_accepted || cluster->reigns[i].epoch < cluster->epoch,
              "a reign is given up only for a newer one that is open");
    }
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        enum fsm_role role = cluster->servers[i].role;

        HOLDS((role == ROLE_MASTER) == (i == cluster->master), "only the master has the role master");
        HOLDS((role == ROLE_BACKUP) == (i == cluster->backup), "only the backup has the role backup");
    }
    return NULL;
}

static const char *check_plan(const struct fsm_state *state, const struct fsm_plan *plan)
{
    const struct fsm_cluster *cluster = &state->clusters[plan->cluster % FSM_CLUSTERS_MAX];
    bool is_running = plan->state == PLAN_STATE_RUNNING;

    HOLDS(plan->token <= fsm_token_at(state, state->index) && plan->token % FSM_TOKEN_STEP <= state->index,
          "a plan is not newer than the state");
    HOLDS(plan->cluster < FSM_CLUSTERS_MAX && cluster->used, "a plan has a cluster");
    HOLDS(plan->cluster / FSM_BLOCK_PLACES == (plan - state->plans) / FSM_PLANS_MAX,
          "a plan is in the block of its cluster");
    HOLDS(IN_ENUM(plan->kind, fsm_plan_kind) && IN_ENUM(plan->state, fsm_plan_state), "a plan has kind and state");
    const struct fsm_kind *kind = fsm_kind_of(plan);
    HOLDS(plan->step == STEP_DONE || fsm_kind_step(kind, plan->step) != NULL, "a plan's step is one of its kind");
    HOLDS((int)plan->fence >= 0 && (int)plan->fence < (int)fsm_fence_count, "a plan's fence is known");
    HOLDS(is_server(cluster, plan->from) && is_server(cluster, plan->to) && is_server(cluster, plan->acker) &&
              is_server(cluster, plan->holder) && (plan->revoked & ~fsm_set_all(cluster)) == 0,
          "a plan's servers exist");
    HOLDS((plan->partners & ~fsm_set_all(cluster)) == 0, "a plan's partners are servers");
    HOLDS(plan->ended_reigns_n <= FSM_REIGNS_MAX && (plan->unproven >> plan->ended_reigns_n) == 0,
          "unproven reigns are ended reigns");
    HOLDS(plan->epoch <= cluster->epoch_used, "a plan's epoch was given to it");
    HOLDS((plan->state == PLAN_STATE_FINISHED) == (plan->step == STEP_DONE), "a finished plan is done");
    HOLDS(is_running == (cluster->plan == plan->token), "a cluster's plan is the one that runs");
    HOLDS(IS_TEXT(plan->target) && IS_TEXT(plan->verdict) && IS_TEXT(plan->reason), "a plan's texts end");
    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) {
        HOLDS(IS_TEXT(plan->found[i].received) && IS_TEXT(plan->found[i].executed), "a finding's texts end");
        HOLDS(!plan->found[i].set || i < cluster->servers_n, "a finding has a server");
    }
    if (is_running && kind->invariant != NULL) {
        const char *broken = kind->invariant(cluster, plan);
        if (broken != NULL) return broken;
    }
    return check_reigns(cluster, plan->ended_reigns, plan->ended_reigns_n);
}

static const char *check_cluster(const struct fsm_state *state, const struct fsm_cluster *cluster)
{
    const struct fsm_plan *plan = fsm_plan_find(state, cluster->plan);
    const char *broken;

    HOLDS(IS_TEXT(cluster->name) && cluster->name[0] != '\0', "a cluster has a name");
    HOLDS(fsm_cluster_find(state, cluster->name) == cluster, "names of clusters are unique");
    HOLDS(IS_TEXT(cluster->defaults_file) && IS_TEXT(cluster->group), "a cluster's texts end");
    HOLDS(IN_ENUM(cluster->flavour, fsm_flavour) && IN_ENUM(cluster->durability, fsm_durability),
          "a cluster has flavour and durability");
    HOLDS(cluster->servers_n >= 1 && cluster->servers_n <= FSM_SERVERS_MAX, "a cluster has servers");
    HOLDS(cluster->acks_n <= FSM_ACKS_MAX, "the declared k is within its limit");
    HOLDS(cluster->nodes.n <= FSM_NODES_MAX, "the list of nodes has its size");
    HOLDS(cluster->version <= state->index, "a declaration is not newer than the state");
    HOLDS(cluster->epoch <= cluster->epoch_used, "epochs are given in order");
    HOLDS(cluster->window.phase == fsm_window_phase_none || (cluster->window.phase == WINDOW_ON && cluster->paused),
          "a cluster in maintenance is paused (S7)");
    HOLDS(is_server(cluster, cluster->master) && is_server(cluster, cluster->backup), "master and backup are servers");
    HOLDS(cluster->master == FSM_SERVER_NONE || cluster->master != cluster->backup, "the backup is another server");
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        broken = check_server(cluster, i);
        if (broken != NULL) return broken;
    }
    HOLDS(cluster->plan == 0 || (plan != NULL && plan->cluster == cluster - state->clusters &&
                                 plan->state == PLAN_STATE_RUNNING),
          "a cluster's plan runs");
    broken = check_reigns(cluster, cluster->reigns, cluster->reigns_n);
    if (broken == NULL) broken = fsm_channels_invariant(state, cluster);
    if (broken != NULL || cluster->epoch == 0) return broken;
    return check_current(cluster, plan);
}

static const char *check_events(const struct fsm_state *state)
{
    uint64_t newer = state->index;

    HOLDS(state->events_room == 0 || (state->events_room > FSM_EVENTS_MIN && state->events_room <= FSM_EVENTS_CEILING),
          "the ring of events has its size");
    HOLDS(state->events_base <= state->events_n, "the ring of events begins with one that was recorded");
    for (uint64_t n = state->events_n, first = fsm_events_first(state); n > first; n--) {
        const struct fsm_event *event = fsm_event_at(state, n - 1);

        HOLDS(event->index <= newer && event->index > 0, "events are in order");
        HOLDS(IS_TEXT(event->cluster) && IS_TEXT(event->kind) && IS_TEXT(event->text) && IS_TEXT(event->evidence),
              "an event's texts end");
        newer = event->index;
    }
    return NULL;
}

static const char *check_dedup(const struct fsm_state *state)
{
    uint64_t kept = state->dedup_n < FSM_DEDUP_MAX ? state->dedup_n : FSM_DEDUP_MAX;

    HOLDS((state->dedup_floor != 0) == (state->dedup_n > FSM_DEDUP_MAX), "only a full window has forgotten something");
    for (uint64_t i = 0; i < FSM_DEDUP_MAX; i++) {
        const struct fsm_dedup *entry = &state->dedup[i];

        HOLDS((entry->client != 0) == (i < kept), "the dedup window has its shape");
        HOLDS(i >= kept || entry->index > state->dedup_floor, "kept request ids are newer than dropped ones");
        HOLDS(entry->index <= state->index && entry->code >= 0 && entry->code < (int32_t)FSM_CODES_N,
              "a remembered result is valid");
    }
    return NULL;
}

const char *fsm_invariant(const struct fsm_state *state)
{
    const char *broken = check_events(state);

    if (broken == NULL) broken = check_dedup(state);
    if (broken == NULL) broken = fsm_members_invariant(state);
    if (broken == NULL) broken = fsm_salvage_invariant(state);
    HOLDS(state->version >= FSM_VERSION_FIRST && state->version <= FSM_VERSION_MAX, "the active version is valid");
    HOLDS((state->version > FSM_VERSION_FIRST) == (state->version_since > 0) && state->version_since <= state->index,
          "a command raised the active version");
    HOLDS(state->generation <= FSM_GENERATIONS_MAX && state->index < FSM_TOKEN_STEP, "tokens fit");
    HOLDS(state->last_block == fsm_find_last_block(state), "the last block of clusters is known");
    HOLDS(state->version >= 2 || state->last_block == 0, "version 1 has one block of clusters");
    for (size_t i = 0; i < FSM_BLOCKS_MAX; i++) {
        HOLDS(state->plans_next[i] < FSM_PLANS_MAX, "the ring of plans has its shape");
    }
    for (size_t i = 0; i < fsm_places_end(state) && broken == NULL; i++) {
        if (state->clusters[i].used) broken = check_cluster(state, &state->clusters[i]);
    }
    for (size_t i = 0; i < fsm_plans_end(state) && broken == NULL; i++) {
        if (state->plans[i].token != 0) broken = check_plan(state, &state->plans[i]);
    }
    return broken != NULL ? broken : fsm_limits_invariant(state);
}
