/* What makes a state safe to read: fsm/invariant.h. PURE.
 *
 * No manager starts on a state that fails here. So a condition belongs here only if a reader would leave an array, or
 * find nothing or the wrong thing, without it. */
#include <string.h>

#include "fsm/channel.h"
#include "fsm/invariant.h"
#include "fsm/kinds/kind_parts.h"
#include "fsm/salvage.h"
#include "fsm/site.h"
#include "fsm/version.h"

#define IS_TEXT(array) ((array)[sizeof(array) - 1] == '\0' || memchr((array), '\0', sizeof(array)) != NULL)
#define IN_ENUM(value, NAME) ((int)(value) > 0 && (int)(value) < (int)NAME##_count)

static bool is_server(const struct fsm_cluster *cluster, uint8_t server)
{
    return server == FSM_SERVER_NONE || server < cluster->servers_n;
}

static const char *check_server(const struct fsm_cluster *cluster, const struct fsm_server *s)
{
    HOLDS(IS_TEXT(s->name) && s->name[0] != '\0', "a server has a name");
    HOLDS(IS_TEXT(s->address) && IS_TEXT(s->reason) && IS_TEXT(s->identity), "a server's texts end");
    HOLDS(IN_ENUM(s->role, fsm_role) && IN_ENUM(s->declared, fsm_role), "a server has a role");
    HOLDS(IN_ENUM(s->state, fsm_server_state), "a server has a state");
    HOLDS(s->leaving <= FSM_LEAVE_ALL, "the kind of a removal is known");
    HOLDS((s->stray_ackers & ~fsm_set_all(cluster)) == 0, "stray ackers are servers");
    HOLDS(IS_TEXT(s->job.peer) && IS_TEXT(s->job.backup) && IS_TEXT(s->job.text), "a job's texts end");
    HOLDS(IS_TEXT(s->job.restore_to.before_gtid), "the target of a job ends");
    HOLDS(IS_TEXT(s->job.peer_site) && IS_TEXT(s->fork.at) && IS_TEXT(s->fork.why), "the texts about its site end");
    HOLDS(IS_TEXT(s->doubt.text) && s->doubt.causes <= DOUBT_BY_ANY, "the causes of a doubt are known");
    return NULL;
}

static const char *check_reigns(const struct fsm_cluster *cluster, const struct fsm_reign *reigns, uint8_t n)
{
    HOLDS(n <= FSM_REIGNS_MAX, "the list of reigns has its size");
    for (const struct fsm_reign *reign = reigns; reign < reigns + n; reign++) {
        HOLDS(reign->master < cluster->servers_n, "a reign has a master");
        HOLDS((reign->ackers & ~fsm_set_all(cluster)) == 0, "ackers are servers");
        HOLDS((reign->flagged & ~fsm_set_all(cluster)) == 0, "flagged replicas are servers");
        HOLDS(IS_TEXT(reign->since), "a reign's text ends");
    }
    return NULL;
}

static const char *check_channels(const struct fsm_state *state, const struct fsm_cluster *cluster)
{
    HOLDS(cluster->channels_n <= FSM_CHANNELS_MAX, "the list of channels has its size");
    HOLDS(!fsm_site_is_in_set(cluster) || fsm_site_primary(state, cluster) != NULL, "a primary site is a cluster");
    HOLDS(cluster->site.stage != SITE_CATCHING_UP || cluster->channels_n > 0, "a site catches up by a channel");
    for (const struct fsm_channel *ch = cluster->channels; ch < cluster->channels + cluster->channels_n; ch++) {
        HOLDS(fsm_channel_name_is_valid(ch->spec.name), "a channel has a name");
        HOLDS(fsm_channel_find(state, ch->spec.name, NULL) == ch, "names of channels are unique");
        HOLDS(fsm_cluster_find(state, ch->spec.from) != NULL, "a channel comes from a cluster");
        HOLDS(ch->source.server_id == 0 || fsm_cluster_find(state, ch->source.cluster) != NULL,
              "the source of a channel is in a cluster");
    }
    return NULL;
}

static const char *check_cluster(const struct fsm_state *state, const struct fsm_cluster *cluster)
{
    const struct fsm_plan *plan = fsm_plan_find(state, cluster->plan);
    const char *problem = NULL;

    HOLDS(IS_TEXT(cluster->name) && cluster->name[0] != '\0', "a cluster has a name");
    HOLDS(fsm_cluster_find(state, cluster->name) == cluster, "names of clusters are unique");
    HOLDS(IS_TEXT(cluster->defaults_file) && IS_TEXT(cluster->group), "a cluster's texts end");
    HOLDS(IS_TEXT(cluster->backup_store) && IS_TEXT(cluster->backup_proof.text), "the texts about its backups end");
    HOLDS(IS_TEXT(cluster->restore.old_master) && IS_TEXT(cluster->restore.outcome), "the texts of its restore end");
    HOLDS(IS_TEXT(cluster->server_options) && IS_TEXT(cluster->options_change.wanted), "its lists of options end");
    HOLDS(IS_TEXT(cluster->options_change.why), "the text of its change of options ends");
    HOLDS(IS_TEXT(cluster->roll.options.program) && IS_TEXT(cluster->roll.text), "the texts of its restart end");
    HOLDS(cluster->history.kept_n <= FSM_BRANCHES_MAX, "the list of branches has its size");
    HOLDS(IN_ENUM(cluster->flavour, fsm_flavour) && IN_ENUM(cluster->durability, fsm_durability),
          "a cluster has flavour and durability");
    HOLDS(cluster->servers_n >= 1 && cluster->servers_n <= FSM_SERVERS_MAX, "a cluster has servers");
    HOLDS(cluster->acks_n <= FSM_ACKS_MAX, "the declared k is within its limit");
    HOLDS(cluster->nodes.n <= FSM_NODES_MAX, "the list of nodes has its size");
    HOLDS(is_server(cluster, cluster->master) && is_server(cluster, cluster->backup), "master and backup are servers");
    HOLDS(cluster->restore.stage == fsm_restore_stage_none || cluster->master != FSM_SERVER_NONE,
          "a restore has a master");
    HOLDS(cluster->epoch == 0 || cluster->master != FSM_SERVER_NONE, "an enrolled cluster has a master");
    HOLDS(!cluster->watch_only || (cluster->master != FSM_SERVER_NONE && cluster->flavour != FLAVOUR_NDB),
          "a watched cluster has a master");
    HOLDS(!cluster->watch_only || state->version >= FSM_VERSION_WATCH, "versions 1 and 2 watch no cluster");
    HOLDS(cluster->watch.opinions_n <= FSM_OPINIONS_MAX, "the list of opinions has its size");
    HOLDS((cluster->watch.baseline.ackers & ~fsm_set_all(cluster)) == 0, "imagined ackers are servers");
    HOLDS(cluster->plan == 0 || (plan != NULL && plan->cluster == cluster - state->clusters &&
                                 plan->state == PLAN_STATE_RUNNING),
          "a cluster's plan runs");
    for (uint8_t i = 0; i < cluster->servers_n && problem == NULL; i++) {
        const struct fsm_server *s = &cluster->servers[i];
        bool is_plain = s->doubt.state == fsm_doubt_state_none && s->started_s == 0 && s->relaxed_s == 0;

        HOLDS(state->version >= FSM_VERSION_DOUBTS || is_plain, "versions 1 and 2 have no doubts");
        HOLDS(state->version >= FSM_VERSION_STOPPED || s->stopped == fsm_thread_none, "only version 3 has stops");
        HOLDS(state->version >= FSM_VERSION_FIRST_ROW || s->difference.first[0] == '\0', "version 2 names no row");
        HOLDS(state->version >= FSM_VERSION_NEUTRALISE || !s->is_judged,
              "versions 1 and 2 judge no transactions");
        problem = check_server(cluster, s);
    }
    if (problem == NULL) problem = check_reigns(cluster, cluster->reigns, cluster->reigns_n);
    return problem != NULL ? problem : check_channels(state, cluster);
}

/* The servers that readers of a running plan take for granted. */
static bool has_its_servers(const struct fsm_plan *plan)
{
    uint8_t required = fsm_kind_of(plan)->required;

    if ((required & FSM_PLAN_FROM) != 0 && plan->from == FSM_SERVER_NONE) return false;
    if ((required & FSM_PLAN_TO) != 0 && plan->to == FSM_SERVER_NONE) return false;
    return (required & FSM_PLAN_ACKER) == 0 || plan->acker != FSM_SERVER_NONE;
}

static const char *check_plan(const struct fsm_state *state, const struct fsm_plan *plan)
{
    const struct fsm_cluster *cluster = &state->clusters[plan->cluster % FSM_CLUSTERS_MAX];
    bool is_running = plan->state == PLAN_STATE_RUNNING;

    HOLDS(plan->cluster < FSM_CLUSTERS_MAX && cluster->used, "a plan has a cluster");
    HOLDS(plan->cluster / FSM_BLOCK_PLACES == (plan - state->plans) / FSM_PLANS_MAX,
          "a plan is in the block of its cluster");
    HOLDS(IN_ENUM(plan->kind, fsm_plan_kind) && IN_ENUM(plan->state, fsm_plan_state), "a plan has kind and state");
    HOLDS(plan->step == STEP_DONE ? !is_running : fsm_kind_step(fsm_kind_of(plan), plan->step) != NULL,
          "a plan's step is one of its kind");
    HOLDS((int)plan->fence >= 0 && (int)plan->fence < (int)fsm_fence_count, "a plan's fence is known");
    HOLDS(is_server(cluster, plan->from) && is_server(cluster, plan->to) && is_server(cluster, plan->acker) &&
              is_server(cluster, plan->holder) && (plan->revoked & ~fsm_set_all(cluster)) == 0,
          "a plan's servers exist");
    HOLDS((plan->partners & ~fsm_set_all(cluster)) == 0, "a plan's partners are servers");
    HOLDS(!is_running || has_its_servers(plan), "a running plan has its servers");
    HOLDS(plan->ended_reigns_n <= FSM_REIGNS_MAX && (plan->unproven >> plan->ended_reigns_n) == 0,
          "unproven reigns are ended reigns");
    HOLDS(is_running == (cluster->plan == plan->token), "a cluster's plan is the one that runs");
    HOLDS(IS_TEXT(plan->target) && IS_TEXT(plan->verdict) && IS_TEXT(plan->reason) &&
              IS_TEXT(plan->coordinates), "a plan's texts end");
    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) {
        HOLDS(IS_TEXT(plan->found[i].received) && IS_TEXT(plan->found[i].executed), "a finding's texts end");
        HOLDS(!plan->found[i].set || i < cluster->servers_n, "a finding has a server");
    }
    return check_reigns(cluster, plan->ended_reigns, plan->ended_reigns_n);
}

static const char *check_events(const struct fsm_state *state)
{
    HOLDS(state->events_room == 0 || (state->events_room > FSM_EVENTS_MIN && state->events_room <= FSM_EVENTS_CEILING),
          "the ring of events has its size");
    HOLDS(state->events_base <= state->events_n, "the ring of events begins with one that was recorded");
    for (uint64_t n = fsm_events_first(state); n < state->events_n; n++) {
        const struct fsm_event *event = fsm_event_at(state, n);

        HOLDS(IS_TEXT(event->cluster) && IS_TEXT(event->kind) && IS_TEXT(event->text) && IS_TEXT(event->evidence),
              "an event's texts end");
        HOLDS(IS_TEXT(event->by), "an event's texts end");
    }
    return NULL;
}

static const char *check_members(const struct fsm_state *state)
{
    HOLDS(state->members_n <= FSM_MEMBERS_MAX && state->tokens_n <= FSM_TOKENS_MAX, "the members have their size");
    for (const struct fsm_member *m = state->members; m < state->members + state->members_n; m++) {
        HOLDS(IS_TEXT(m->name) && m->name[0] != '\0' && IS_TEXT(m->address) && m->address[0] != '\0',
              "a member has a name and an address");
        HOLDS(IN_ENUM(m->role, fsm_member_role) && IN_ENUM(m->want, fsm_member_role), "a member has a role");
    }
    for (const struct fsm_token *t = state->tokens; t < state->tokens + state->tokens_n; t++) {
        HOLDS(IS_TEXT(t->name) && t->name[0] != '\0' && IS_TEXT(t->address), "a token has a name");
    }
    return NULL;
}

static const char *check_group(const struct fsm_state *state)
{
    HOLDS(state->version >= FSM_VERSION_FIRST && state->version <= FSM_VERSION_MAX, "the active version is valid");
    HOLDS(state->generation <= FSM_GENERATIONS_MAX && state->index < FSM_TOKEN_STEP, "tokens fit");
    HOLDS(state->last_block == fsm_find_last_block(state), "the last block of clusters is known");
    HOLDS(state->version >= 2 || state->last_block == 0, "version 1 has one block of clusters");
    for (size_t i = 0; i < FSM_BLOCKS_MAX; i++) {
        HOLDS(state->plans_next[i] < FSM_PLANS_MAX, "the ring of plans has its shape");
    }
    for (uint64_t i = 0; i < state->dedup_n && i < FSM_DEDUP_MAX; i++) {
        HOLDS(state->dedup[i].code >= 0 && state->dedup[i].code < (int32_t)FSM_CODES_N, "a remembered result is valid");
    }
    HOLDS(state->salvages_n <= (state->version >= 2 ? FSM_SALVAGES_MAX : 0), "the list of salvages has its shape");
    for (const struct fsm_salvage *s = state->salvages; s < state->salvages + state->salvages_n; s++) {
        uint32_t pieces = fsm_tail_pieces(&s->tail);

        HOLDS(s->pieces_n <= pieces && pieces <= FSM_PIECES_MAX, "a salvage has no more pieces than its size needs");
    }
    return fsm_limits_structure_problem(state);
}

const char *fsm_structure_problem(const struct fsm_state *state)
{
    const char *problem = check_group(state);

    if (problem == NULL) problem = check_events(state);
    if (problem == NULL) problem = check_members(state);
    for (size_t i = 0; problem == NULL && i < fsm_places_end(state); i++) {
        if (state->clusters[i].used) problem = check_cluster(state, &state->clusters[i]);
    }
    for (size_t i = 0; problem == NULL && i < fsm_plans_end(state); i++) {
        if (state->plans[i].token != 0) problem = check_plan(state, &state->plans[i]);
    }
    return problem;
}
