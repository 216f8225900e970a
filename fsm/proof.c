/* REIGN_PROOF: withdraws or restores the proof that a reign is lossless; and what a proof rests on. PURE.
 *
 * A proof holds for the incarnations in which it was made: an acker that restarted may have lost its relay log (A4), a
 * master that restarted may have semi-sync off (A7). */
#include <string.h>

#include "fsm/internal.h"
#include "fsm/kind.h"
#include "fsm/recover.h"

static fsm_set members(const struct fsm_reign *reign)
{
    return reign->ackers | FSM_BIT(reign->master);
}

fsm_set fsm_started_known(const uint64_t started_s[FSM_SERVERS_MAX])
{
    fsm_set known = 0;

    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) {
        if (started_s[i] != 0) known |= FSM_BIT(i);
    }
    return known;
}

void fsm_reign_started_set(struct fsm_reign *reign, const uint64_t *started_s, uint64_t no_tx)
{
    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) {
        if (fsm_set_has(members(reign), i) && started_s[i] != 0) reign->started_s[i] = started_s[i];
    }
    if (started_s[reign->master] != 0) reign->no_tx = no_tx;
}

/* The running plan that decides about the current reign itself, or NULL. */
static const struct fsm_plan *deciding_plan(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    const struct fsm_plan *plan = fsm_apply_running(a->state, cluster);

    return plan != NULL && (fsm_kind_of(plan)->locks & FSM_LOCK_REIGN) != 0 ? plan : NULL;
}

static enum fsm_code check_given(struct fsm_apply *a, const struct fsm_cluster *cluster, const struct fsm_reign *reign)
{
    const struct fsm_cmd_reign_proof *c = &a->command->u.reign_proof;

    if (cluster->durability == DURABILITY_ASYNC) {
        return FSM_REFUSE(a, FSM_UNSAFE, "%s is async: it is never lossless", cluster->name);
    }
    if (reign->k == 0) {
        return FSM_REFUSE(a, FSM_UNSAFE, "no server acknowledges for %s", fsm_server_name(cluster, reign->master));
    }
    if (c->since[0] == '\0')
        return FSM_REFUSE(a, FSM_INVALID, "the position since which the epoch is lossless is missing");
    /* Any |A|-k+1 ackers include one of the k that have the position. */
    bool are_enough = reign->k > 1 && fsm_set_count(reign->ackers & fsm_started_known(c->started_s)) >= reign->k;
    if (are_enough && c->started_s[reign->master] != 0) return FSM_OK;
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (!fsm_set_has(members(reign), i) || c->started_s[i] != 0) continue;
        return FSM_REFUSE(a, FSM_INVALID, "the start time of %s is missing", fsm_server_name(cluster, i));
    }
    return FSM_OK;
}

static enum fsm_code check_proof(struct fsm_apply *a, const struct fsm_cluster *cluster, const struct fsm_reign *reign)
{
    const struct fsm_cmd_reign_proof *c = &a->command->u.reign_proof;
    const struct fsm_plan *plan = deciding_plan(a, cluster);

    if (plan != NULL) {
        return FSM_REFUSE(a, FSM_BUSY, "plan %llu runs on %s", (unsigned long long)plan->token, cluster->name);
    }
    if (reign == NULL || c->epoch != cluster->epoch) {
        return FSM_REFUSE(a, FSM_STALE, "%s is at epoch %llu now, not %llu: check regent status, then try again",
                          cluster->name, (unsigned long long)cluster->epoch, (unsigned long long)c->epoch);
    }
    if (c->lossless) return check_given(a, cluster, reign);
    if (c->reason[0] == '\0') return FSM_REFUSE(a, FSM_INVALID, "the withdrawal of a proof needs a reason");
    return FSM_OK;
}

void fsm_note_unproven(struct fsm_apply *a, const struct fsm_cluster *cluster, const struct fsm_reign *reign)
{
    FSM_RECORD(a, cluster, unproven, PHRASE_NUMBER(reign->epoch), fsm_server_name(cluster, reign->master));
}

enum fsm_code fsm_apply_reign_proof(struct fsm_apply *a)
{
    const struct fsm_cmd_reign_proof *c = &a->command->u.reign_proof;
    struct fsm_cluster *cluster = fsm_apply_cluster(a, c->cluster);
    struct fsm_reign *reign;
    enum fsm_code code;
    bool was_lossless;

    if (cluster == NULL) return FSM_NOT_FOUND;
    reign = fsm_reign_find(cluster, cluster->epoch);
    code = check_proof(a, cluster, reign);
    if (code != FSM_OK) return code;
    was_lossless = reign->lossless;
    reign->lossless = c->lossless;
    FSM_TEXT_SET(reign->since, c->lossless ? c->since : "");
    fsm_lease_note_started(a, cluster, reign, c->started_s[reign->master]);
    fsm_reign_started_set(reign, c->started_s, c->no_tx);
    if (c->lossless) {
        /* The proof has seen that none of them acknowledges. */
        cluster->servers[reign->master].stray_ackers &= ~fsm_doubted_replicas(a->state, cluster);
        reign->flagged = 0;
        FSM_RECORD(a, cluster, proven, PHRASE_NUMBER(reign->epoch), fsm_server_name(cluster, reign->master), c->since);
        fsm_say_why(a, c->reason);
    } else if (was_lossless) {
        fsm_note_unproven(a, cluster, reign);
        text_add(&a->event, c->reason);
    }
    return FSM_OK;
}
