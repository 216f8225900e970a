/* RECOVERED: the first command of a group that was recovered from one survivor after the majority was lost for ever.
 * PURE.
 *
 * The last commands of the lost majority may be missing here, so nothing in this state counts as proven: all clusters
 * are paused, no reign is lossless until it is proven again from the servers' own reports, and a plan that ran has
 * ended. The lost managers may also come back, as a group of their own with the old data. So that servers can
 * distinguish the two groups, every token from here on is greater than any of theirs (fsm_token_at()), and the next
 * epochs are beyond theirs. */
#include "fsm/recover.h"

#include <string.h>

#include "fsm/internal.h"
#include "fsm/version.h"

/* The most plans that the old group can have begun after the survivor's last entry. Each would have to promote a
 * master. */
enum { EPOCHS_LEFT_BEHIND = 1000 };

uint64_t fsm_token_at(const struct fsm_state *state, uint64_t index)
{
    MUST(index < FSM_TOKEN_STEP && state->generation <= FSM_GENERATIONS_MAX);
    return (state->former_generations_n + state->generation) * FSM_TOKEN_STEP + index;
}

/* Its servers refuse every token below the last one of their former group, which has run on after the export. */
void fsm_take_over(struct fsm_state *state, struct fsm_cluster *cluster, const struct fsm_cluster_spec *spec)
{
    if (spec->former_generations_n > state->former_generations_n) {
        state->former_generations_n = spec->former_generations_n;
    }
    if (spec->former_epoch != 0) cluster->epoch_used = (uint64_t)spec->former_epoch + EPOCHS_LEFT_BEHIND;
}

bool fsm_may_have_missed_move(const struct fsm_cluster *cluster, uint64_t fence_epoch)
{
    if (fence_epoch <= cluster->epoch) return false;
    if (fence_epoch + EPOCHS_LEFT_BEHIND / 2 > cluster->epoch_used) return false; /* This group has given that epoch. */
    for (const struct fsm_reign *r = cluster->reigns; r < cluster->reigns + cluster->reigns_n; r++) {
        if (r->epoch == cluster->epoch && r->lossless) return false; /* It has worked with its acker since. */
        if (r->epoch > cluster->epoch && r->opened) return false;    /* Its successor is known, and must be fenced. */
    }
    return true;
}

fsm_set fsm_doubted_replicas(const struct fsm_state *state, const struct fsm_cluster *cluster)
{
    const struct fsm_reign *reign = fsm_reign_current(cluster);

    if (reign == NULL) return 0;
    bool is_recovered = state->generation > 0 && state->version >= FSM_VERSION_RECOVERY;
    fsm_set strays = is_recovered ? cluster->servers[reign->master].stray_ackers : 0;
    return (strays | reign->flagged) & ~reign->ackers;
}

static enum fsm_code check(struct fsm_apply *a)
{
    const struct fsm_cmd_recovered *c = &a->command->u.recovered;

    if (c->generation != a->state->generation + 1 || c->generation > FSM_GENERATIONS_MAX) {
        return FSM_REFUSE(a, FSM_STALE, "this is generation %llu of the group, which %llu does not follow",
                          (unsigned long long)a->state->generation, (unsigned long long)c->generation);
    }
    if (fsm_member_find(a->state, c->survivor) == NULL) {
        return FSM_REFUSE(a, FSM_NOT_FOUND, "the group has no manager with the id %llu",
                          (unsigned long long)c->survivor);
    }
    return FSM_OK;
}

/* A6: the lost managers may have made any replica an acker. */
static void doubt_replicas(struct fsm_cluster *cluster)
{
    const struct fsm_reign *reign = fsm_reign_current(cluster);

    if (reign == NULL || cluster->durability == DURABILITY_ASYNC) return;
    cluster->servers[reign->master].stray_ackers |= fsm_set_all(cluster) & ~(reign->ackers | FSM_BIT(reign->master));
}

static void doubt_cluster(struct fsm_apply *a, struct fsm_cluster *cluster)
{
    uint64_t highest = cluster->epoch > cluster->epoch_used ? cluster->epoch : cluster->epoch_used;

    if (cluster->watch_only) return; /* A stale picture of it does no harm, and the next probes correct it. */
    fsm_plan_interrupt(a, cluster, PHRASE_interrupted);
    cluster->paused = true;
    cluster->stays_paused = fsm_window_runs(&cluster->window);
    for (uint8_t i = 0; i < cluster->reigns_n; i++) {
        cluster->reigns[i].lossless = false;
        FSM_TEXT_SET(cluster->reigns[i].since, "");
    }
    bool is_unfinished = fsm_has_unfinished_move(cluster);
    if (cluster->epoch != 0) cluster->epoch_used = highest + EPOCHS_LEFT_BEHIND;
    /* The skipped epochs are no failover that did not finish. */
    if (!is_unfinished && a->state->version >= FSM_VERSION_RECOVERY) cluster->epoch_undone = cluster->epoch_used;
    /* F3: the lost managers may have lifted the lease, or given it another length or other confirmers. */
    if (a->state->version >= FSM_VERSION_RECOVERY) fsm_lease_ask_again(a, cluster);
    if (a->state->version >= FSM_VERSION_RECOVERY) doubt_replicas(cluster);
    FSM_RECORD(a, cluster, paused_by_recovery, cluster->name);
}

static void keep_survivor(struct fsm_state *state, uint64_t id)
{
    struct fsm_member survivor = *fsm_member_find(state, id);

    memset(state->members, 0, sizeof(state->members));
    memset(state->tokens, 0, sizeof(state->tokens));
    state->tokens_n = 0;
    state->members_n = 1;
    state->members[0] = survivor;
    state->members[0].role = MEMBER_VOTER;
    state->members[0].want = MEMBER_VOTER;
}

enum fsm_code fsm_apply_recovered(struct fsm_apply *a)
{
    const struct fsm_cmd_recovered *c = &a->command->u.recovered;
    enum fsm_code code = check(a);
    char buffer[FSM_TEXT_SIZE];
    struct text text = TEXT_ON(buffer);

    if (code != FSM_OK) return code;
    a->state->generation = c->generation;
    keep_survivor(a->state, c->survivor);
    text_addf(&text, "%016llx", (unsigned long long)c->group_id);
    FSM_RECORD(a, NULL, recovered, a->state->members[0].name, PHRASE_NUMBER(c->generation), buffer);
    for (size_t i = 0; i < fsm_places_end(a->state); i++) {
        if (a->state->clusters[i].used) doubt_cluster(a, &a->state->clusters[i]);
    }
    return FSM_OK;
}
