/* Ackers that were away when the reign of their master ended. PURE. A6.
 *
 * A closed master (F2) needs no revoked acker. But such an acker still has its flag and its channel, and acknowledges
 * again when the same server is master once more. So it is a member of that reign's A from the start.
 *
 * After a recovery of the group all replicas count as such, until the next proof of the reign (fsm/recover.c). */
#include "fsm/internal.h"
#include "lib/base/mark.h"

void fsm_strays_note(struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    fsm_set stopped = plan->revoked | fsm_set_one(plan->to);

    for (uint8_t i = 0; i < plan->ended_reigns_n; i++) {
        const struct fsm_reign *ended = &plan->ended_reigns[i];
        cluster->servers[ended->master].stray_ackers |= ended->ackers;
        /* No plan switches those flags off in an async cluster, so they would be strays for ever. */
        if (cluster->durability != DURABILITY_ASYNC) cluster->servers[ended->master].stray_ackers |= ended->flagged;
    }
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (plan->found[i].set) stopped |= FSM_BIT(i);
    }
    fsm_strays_forget(cluster, stopped | fsm_set_one(plan->from));
}

fsm_set fsm_stray_ackers(const struct fsm_cluster *cluster)
{
    fsm_set strays = 0;

    for (uint8_t i = 0; i < cluster->servers_n; i++) strays |= cluster->servers[i].stray_ackers;
    return strays;
}

void fsm_strays_forget(struct fsm_cluster *cluster, fsm_set stopped)
{
    for (uint8_t i = 0; i < cluster->servers_n; i++) cluster->servers[i].stray_ackers &= ~stopped;
    for (uint8_t i = 0; i < cluster->reigns_n; i++) cluster->reigns[i].flagged &= ~stopped;
}

void fsm_strays_list(struct fsm_cluster *cluster, const struct fsm_plan *plan)
{
    fsm_set strays = cluster->servers[plan->to].stray_ackers;

    /* S7. Should such a server still acknowledge, the master counts a stranger (A6). */
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (cluster->servers[i].maintenance) strays &= ~FSM_BIT(i);
    }
    if (strays != 0) MARK(strays_listed);
    if (strays != cluster->servers[plan->to].stray_ackers) MARK(strays_in_maintenance);
    fsm_reign_find(cluster, plan->epoch)->ackers |= strays;
    cluster->servers[plan->to].stray_ackers = 0;
}
