/* Invariants of every state: the rules of the protocol. See fsm/invariant.h. PURE. */
#include "fsm/invariant.h"

#include "fsm/apply.h"
#include "fsm/job.h"
#include "fsm/kinds/kind_parts.h"
#include "fsm/salvage.h"
#include "fsm/site.h"
#include "fsm/version.h"
#include "lib/base/mark.h"

static const char *check_server(const struct fsm_cluster *cluster, uint8_t i)
{
    const struct fsm_server *s = &cluster->servers[i];

    HOLDS(s->state != SERVER_MEMBER || s->identity[0] != '\0', "a member has an identity");
    HOLDS(s->state != SERVER_QUARANTINED || s->reason[0] != '\0', "a quarantine has a reason");
    HOLDS(s->leaving == 0 || i != cluster->master, "only a replica is being removed");
    HOLDS(s->window.phase != WINDOW_ON || s->maintenance, "a server whose window is on is left alone (S7)");
    HOLDS(!fsm_set_has(s->stray_ackers, i), "stray ackers are other servers");
    HOLDS(!fsm_job_holds(&s->job) || s->state != SERVER_MEMBER, "the data of a member is not replaced (S8)");
    HOLDS(!s->is_abandoned || s->state != SERVER_MEMBER, "no member has data from before a restore (S10)");
    HOLDS(!cluster->watch_only || (s->state == SERVER_NEW && s->job.token == 0), "a watched server is left alone (W1)");
    HOLDS(fsm_server_find(cluster, s->name) == i, "names of servers are unique");
    return NULL;
}

static const char *check_reign(const struct fsm_cluster *cluster, const struct fsm_reign *reign)
{
    unsigned known = 0;

    HOLDS(reign->epoch > 0 && reign->epoch <= cluster->epoch_used, "a reign's epoch was given to a plan");
    HOLDS(!fsm_set_has(reign->ackers, reign->master), "a master does not acknowledge for itself");
    HOLDS(reign->k <= fsm_set_count(reign->ackers), "k is at most |A|");
    HOLDS(!reign->lossless || (reign->k > 0 && reign->since[0] != '\0'), "a lossless reign has ackers and a start");
    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) known += fsm_set_has(reign->ackers, i) && reign->started_s[i] != 0;
    /* The ackers of a given-up reign count in any incarnation, and those that were known may have left it. */
    bool has_ackers = known >= reign->k || reign->loss_accepted;
    if (reign->lossless && has_ackers && known < reign->k) MARK(given_up_reign_lacks_ackers);
    HOLDS(!reign->lossless || (reign->started_s[reign->master] != 0 && has_ackers),
          "a proof knows the incarnations that it rests on (A4)");
    HOLDS(!reign->lossless || reign->opened, "only a reign that was opened is proven lossless");
    return NULL;
}

static const char *check_reigns(const struct fsm_cluster *cluster, const struct fsm_reign *reigns, uint8_t n)
{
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
    const struct fsm_cluster *cluster = &state->clusters[plan->cluster];
    const struct fsm_kind *kind = fsm_kind_of(plan);

    HOLDS(plan->token <= fsm_token_at(state, state->index) && plan->token % FSM_TOKEN_STEP <= state->index,
          "a plan is not newer than the state");
    HOLDS(plan->epoch <= cluster->epoch_used, "a plan's epoch was given to it");
    HOLDS((plan->state == PLAN_STATE_FINISHED) == (plan->step == STEP_DONE), "a finished plan is done");
    if (plan->state == PLAN_STATE_RUNNING && kind->invariant != NULL) {
        const char *broken = kind->invariant(cluster, plan);
        if (broken != NULL) return broken;
    }
    return check_reigns(cluster, plan->ended_reigns, plan->ended_reigns_n);
}

const char *fsm_cluster_invariant(const struct fsm_state *state, const struct fsm_cluster *cluster)
{
    uint8_t place = fsm_cluster_index(state, cluster);
    const struct fsm_plan *plans = fsm_plans_of(state, place);
    const char *broken = NULL;

    HOLDS(cluster->version <= state->index, "a declaration is not newer than the state");
    HOLDS(cluster->epoch <= cluster->epoch_used, "epochs are given in order");
    HOLDS(!cluster->watch_only || (cluster->epoch == 0 && cluster->plan == 0), "a watched cluster has no plan (W1)");
    HOLDS(cluster->window.phase == fsm_window_phase_none || (cluster->window.phase == WINDOW_ON && cluster->paused),
          "a cluster in maintenance is paused (S7)");
    HOLDS(cluster->master == FSM_SERVER_NONE || cluster->master != cluster->backup, "the backup is another server");
    for (uint8_t i = 0; broken == NULL && i < cluster->servers_n; i++) broken = check_server(cluster, i);
    if (broken == NULL) broken = check_reigns(cluster, cluster->reigns, cluster->reigns_n);
    if (broken == NULL) broken = fsm_channels_invariant(state, cluster);
    if (broken == NULL) broken = fsm_site_invariant(state, cluster);
    if (broken == NULL && cluster->epoch != 0) broken = check_current(cluster, fsm_plan_running(state, place));
    for (const struct fsm_plan *plan = plans; broken == NULL && plan < plans + FSM_PLANS_MAX; plan++) {
        if (plan->token != 0 && plan->cluster == place) broken = check_plan(state, plan);
    }
    return broken;
}

static const char *check_events(const struct fsm_state *state)
{
    uint64_t newer = state->index;

    for (uint64_t n = state->events_n, first = fsm_events_first(state); n > first; n--) {
        const struct fsm_event *event = fsm_event_at(state, n - 1);

        HOLDS(event->index <= newer && event->index > 0, "events are in order");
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
        HOLDS(entry->index <= state->index, "a remembered result is not newer than the state");
    }
    return NULL;
}

const char *fsm_group_invariant(const struct fsm_state *state)
{
    const char *broken = check_events(state);

    HOLDS((state->version > FSM_VERSION_FIRST) == (state->version_since > 0) && state->version_since <= state->index,
          "a command raised the active version");
    if (broken == NULL) broken = check_dedup(state);
    if (broken == NULL) broken = fsm_members_invariant(state);
    if (broken == NULL) broken = fsm_salvage_invariant(state);
    return broken != NULL ? broken : fsm_limits_invariant(state);
}

const char *fsm_invariant(const struct fsm_state *state)
{
    const char *broken = fsm_structure_problem(state);

    if (broken == NULL) broken = fsm_group_invariant(state);
    for (size_t i = 0; broken == NULL && i < fsm_places_end(state); i++) {
        if (state->clusters[i].used) broken = fsm_cluster_invariant(state, &state->clusters[i]);
    }
    return broken;
}
