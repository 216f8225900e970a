/* The list of reigns that may still acknowledge (A8), and the proof that one no longer can (A3). PURE.
 *
 * The list never names a server twice: a second reign of the same server absorbs the first one's ackers. So a candidate
 * that fails repeatedly does not fill the list. */
#include <string.h>

#include "lib/base/mutant.h"
#include "fsm/internal.h"
#include "fsm/kind.h"

fsm_set fsm_reign_intact(const struct fsm_reign *reign, const uint64_t started_s[FSM_SERVERS_MAX])
{
    fsm_set intact = 0;

    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) {
        bool is_same = reign->started_s[i] != 0 && started_s[i] == reign->started_s[i];
        is_same |= reign->started_s[i] == FSM_ANY_INCARNATION;
        if (fsm_set_has(reign->ackers, i) && (is_same || MUTANT(trust_restarted))) intact |= FSM_BIT(i);
    }
    return intact;
}

bool fsm_reign_is_revoked(const struct fsm_cluster *cluster, const struct fsm_reign *reign, fsm_set revoked,
                          const uint64_t started_s[FSM_SERVERS_MAX])
{
    unsigned ackers = fsm_set_count(reign->ackers);

    if (reign->k == 0 || reign->k > ackers) return false;
    /* A reign after the current one that never reached OPEN: its master is read-only and waits for its ackers, so F1
     * counts although nothing was proven, and its ackers acknowledged nothing that could be lost. For all other
     * unproven reigns A7 forbids F1. */
    bool had_clients = reign->opened || reign->epoch <= cluster->epoch;
    if (had_clients && !reign->lossless && !MUTANT(f1_unproven)) return false;
    if (had_clients && !reign->loss_accepted && !fsm_fences_by_acks(cluster, reign->master)) return false;
    if (MUTANT(any_revoked)) return true;
    if (reign->lossless && !reign->loss_accepted) revoked &= fsm_reign_intact(reign, started_s);
    return fsm_set_count(reign->ackers & revoked) >= ackers - reign->k + 1;
}

bool fsm_reign_can_spare(const struct fsm_cluster *cluster, const struct fsm_reign *reign, uint8_t server)
{
    fsm_set others = reign->ackers & ~fsm_set_one(server);

    return reign->k == 0 || (fsm_set_has(others, cluster->backup) && fsm_set_count(others) >= reign->k);
}

fsm_set fsm_given_up_ackers(const struct fsm_cluster *cluster, const struct fsm_plan *plan, fsm_set revoked)
{
    fsm_set ackers = 0;

    for (uint8_t i = 0; i < cluster->reigns_n; i++) {
        if (cluster->reigns[i].loss_accepted) ackers |= cluster->reigns[i].ackers;
    }
    if (!fsm_plan_holds_reigns(plan)) return ackers & ~revoked;
    for (uint8_t i = 0; i < plan->ended_reigns_n; i++) {
        if ((plan->unproven & (1u << i)) != 0) ackers |= plan->ended_reigns[i].ackers;
    }
    return ackers & ~revoked;
}

bool fsm_holder_is_dispensable(const struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    if (plan->accept_loss && plan->by_operator) return true;
    for (uint8_t i = 0; i < plan->ended_reigns_n; i++) {
        const struct fsm_reign *reign = &plan->ended_reigns[i];

        if (reign->master == plan->to) continue;
        /* One of several ackers may have restarted without ending the proof; and SIGTERM answers without any. */
        if (reign->k > 1 || !fsm_fences_by_acks(cluster, reign->master)) return false;
        if (!reign->lossless || !fsm_set_has(reign->ackers, plan->to) || fsm_set_count(reign->ackers) != reign->k) {
            return false;
        }
    }
    return true;
}

bool fsm_reign_fits(const struct fsm_cluster *cluster, const struct fsm_plan *plan, uint8_t master)
{
    unsigned others = 0;

    for (uint8_t i = 0; i < cluster->reigns_n; i++) others += cluster->reigns[i].master != master;
    for (uint8_t i = 0; i < plan->ended_reigns_n; i++) others += plan->ended_reigns[i].master != master;
    return others + 1 <= FSM_REIGNS_MAX;
}

struct fsm_reign *fsm_reign_find(struct fsm_cluster *cluster, uint64_t epoch)
{
    for (uint8_t i = 0; i < cluster->reigns_n; i++) {
        if (cluster->reigns[i].epoch == epoch) return &cluster->reigns[i];
    }
    return NULL;
}

/* Merges two reigns into one that is fenced only when both are: it has all ackers of both, without the revoked ones. */
static void absorb(struct fsm_reign *into, const struct fsm_reign *older, fsm_set revoked)
{
    fsm_set ackers = older->ackers & ~revoked & ~FSM_BIT(into->master);

    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) {
        /* The incarnation of the older proof: in it the acker has all that it acknowledged for either reign. */
        if (fsm_set_has(ackers & ~into->ackers, i)) into->started_s[i] = older->started_s[i];
    }
    into->ackers |= ackers;
    into->opened = into->opened || older->opened;
}

void fsm_reign_absorb_past(struct fsm_reign *reign, const struct fsm_plan *plan)
{
    for (uint8_t i = 0; i < plan->ended_reigns_n; i++) {
        if (plan->ended_reigns[i].master == reign->master) absorb(reign, &plan->ended_reigns[i], plan->revoked);
    }
}

void fsm_reign_list(struct fsm_cluster *cluster, const struct fsm_reign *reign)
{
    struct fsm_reign *slot = NULL;
    struct fsm_reign merged = *reign;

    for (uint8_t i = 0; i < cluster->reigns_n && slot == NULL; i++) {
        if (cluster->reigns[i].master == reign->master) slot = &cluster->reigns[i];
    }
    if (slot != NULL) {
        absorb(&merged, slot, 0);
        merged.flagged |= slot->flagged; /* An enrolment is repeated, and may not read them again. */
        if (!merged.lossless && slot->k < merged.k) merged.k = slot->k; /* The weaker proof. */
    } else {
        MUST(cluster->reigns_n < FSM_REIGNS_MAX);
        slot = &cluster->reigns[cluster->reigns_n++];
    }
    memcpy(slot, &merged, sizeof(*slot));
}

void fsm_reign_release(struct fsm_reign *reign, fsm_set servers)
{
    for (uint8_t i = 0; i < FSM_SERVERS_MAX; i++) {
        if (!fsm_set_has(reign->ackers & servers, i)) continue;
        reign->ackers &= ~FSM_BIT(i);
        reign->started_s[i] = 0;
    }
}

void fsm_reign_shrink(const struct fsm_state *state, struct fsm_reign *reign, fsm_set servers)
{
    fsm_reign_release(reign, servers);
    /* With k = 1 versions 1 and 2 keep the proof (S4). So the leader withdraws it first (plan/rules/proof.c). */
    if (reign->k == 0 || (reign->k == 1 && (state->version < 3 || MUTANT(leaves_proven)))) return;
    if (fsm_set_count(reign->ackers & fsm_started_known(reign->started_s)) >= reign->k) return;
    reign->lossless = false;
    FSM_TEXT_SET(reign->since, "");
}

void fsm_reigns_end(struct fsm_cluster *cluster, struct fsm_plan *plan)
{
    plan->ended_reigns_n = cluster->reigns_n;
    memcpy(plan->ended_reigns, cluster->reigns, sizeof(plan->ended_reigns));
    cluster->reigns_n = 0;
    memset(cluster->reigns, 0, sizeof(cluster->reigns));
}

void fsm_reigns_restore(struct fsm_cluster *cluster, struct fsm_plan *plan)
{
    struct fsm_reign newer[FSM_REIGNS_MAX];
    uint8_t newer_n = cluster->reigns_n;

    memcpy(newer, cluster->reigns, sizeof(newer));
    cluster->reigns_n = plan->ended_reigns_n;
    memcpy(cluster->reigns, plan->ended_reigns, sizeof(cluster->reigns));
    for (uint8_t i = 0; i < newer_n; i++) {
        /* A master that was to continue: its previous reign stays, with the ackers of both. */
        if (newer[i].master == cluster->master) newer[i].epoch = cluster->epoch;
        fsm_reign_list(cluster, &newer[i]);
    }
    plan->ended_reigns_n = 0;
    plan->unproven = 0;
    memset(plan->ended_reigns, 0, sizeof(plan->ended_reigns));
}

void fsm_reigns_keep_given_up(struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    for (uint8_t i = 0; i < plan->ended_reigns_n; i++) {
        struct fsm_reign reign;

        if ((plan->unproven & (1u << i)) == 0) continue;
        memcpy(&reign, &plan->ended_reigns[i], sizeof(reign));
        reign.loss_accepted = true;
        /* Given up by the cluster file: ackers that were stopped follow the new master, and acknowledge only for that
         * one. */
        if (plan->fence == FENCE_UNFENCED) reign.ackers &= ~plan->revoked;
        if (reign.k > fsm_set_count(reign.ackers)) reign.k = (uint8_t)fsm_set_count(reign.ackers);
        fsm_reign_list(cluster, &reign);
    }
    /* The new master no longer replicates, and its acker follows it. */
    fsm_reigns_shrink_given_up(cluster, plan->revoked | fsm_set_one(plan->to) | fsm_plan_ackers(plan));
}

static void drop(struct fsm_cluster *cluster, uint8_t i)
{
    cluster->reigns_n--;
    memmove(&cluster->reigns[i], &cluster->reigns[i + 1], (size_t)(cluster->reigns_n - i) * sizeof(cluster->reigns[0]));
    memset(&cluster->reigns[cluster->reigns_n], 0, sizeof(cluster->reigns[0]));
}

void fsm_reigns_shrink_given_up(struct fsm_cluster *cluster, fsm_set confirmed)
{
    for (uint8_t i = cluster->reigns_n; i-- > 0;) {
        struct fsm_reign *reign = &cluster->reigns[i];

        /* The master of a reign that is not lossless commits without ackers: only closing it ends that reign. */
        if (!reign->loss_accepted || !reign->lossless) continue;
        reign->ackers &= ~confirmed;
        if (reign->k > fsm_set_count(reign->ackers)) drop(cluster, i);
    }
}

void fsm_reigns_drop_given_up(struct fsm_cluster *cluster, uint8_t master)
{
    for (uint8_t i = cluster->reigns_n; i-- > 0;) {
        if (cluster->reigns[i].loss_accepted && cluster->reigns[i].master == master) drop(cluster, i);
    }
}

fsm_set fsm_prepared_ackers(const struct fsm_cluster *cluster)
{
    fsm_set ackers = 0;

    for (uint8_t i = 0; i < cluster->reigns_n; i++) {
        if (cluster->reigns[i].is_prepared) ackers |= cluster->reigns[i].ackers;
    }
    return ackers;
}

void fsm_reigns_drop_prepared(struct fsm_cluster *cluster, uint8_t acker)
{
    for (uint8_t i = cluster->reigns_n; i-- > 0;) {
        if (cluster->reigns[i].is_prepared && fsm_set_has(cluster->reigns[i].ackers, acker)) drop(cluster, i);
    }
}

void fsm_reigns_clear(struct fsm_cluster *cluster, uint8_t server)
{
    for (uint8_t i = cluster->reigns_n; i-- > 0;) {
        struct fsm_reign *reign = &cluster->reigns[i];

        if (!reign->loss_accepted) continue;
        if (reign->master == server) {
            drop(cluster, i);
            continue;
        }
        fsm_reign_release(reign, fsm_set_one(server));
        if (reign->k <= fsm_set_count(reign->ackers)) continue;
        if (reign->lossless) drop(cluster, i);
        else reign->k = (uint8_t)fsm_set_count(reign->ackers);
    }
}

bool fsm_reigns_forget(struct fsm_cluster *cluster, struct fsm_reign *forgotten)
{
    uint8_t oldest = FSM_REIGNS_MAX;

    for (uint8_t i = 0; i < cluster->reigns_n; i++) {
        if (!cluster->reigns[i].loss_accepted) continue;
        if (oldest == FSM_REIGNS_MAX || cluster->reigns[i].epoch < cluster->reigns[oldest].epoch) oldest = i;
    }
    if (oldest == FSM_REIGNS_MAX) return false;
    memcpy(forgotten, &cluster->reigns[oldest], sizeof(*forgotten));
    drop(cluster, oldest);
    return true;
}

void fsm_roles_set(struct fsm_cluster *cluster)
{
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        struct fsm_server *s = &cluster->servers[i];
        s->role = i == cluster->master ? ROLE_MASTER : i == cluster->backup ? ROLE_BACKUP : ROLE_REPLICA;
        if (i == cluster->master) s->leaving = 0; /* A failover has needed it before it was removed. */
        if (i == cluster->master) s->stopped = fsm_thread_none;
    }
}
