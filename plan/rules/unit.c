/* Units that are not confirmed: unit.h. PURE. */
#include "plan/unit.h"

#include "plan/evidence.h"
#include "plan/rules/work.h"

fsm_set unit_unconfirmed(const struct fsm_cluster *cluster)
{
    fsm_set servers = 0;
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (!fsm_fences_by_acks(cluster, i) && cluster->servers[i].leaving == 0) servers |= FSM_BIT(i);
    }
    return cluster->durability == DURABILITY_ASYNC ? 0 : servers;
}

void unit_add_advice(const struct fsm_cluster *cluster, struct text *t)
{
    text_addf(t, "MySQL answers OK to waiting commits on SIGTERM, so a master that is lost is replaced only if its "
                 "unit is confirmed: set KillSignal=SIGKILL and Restart=no, then regent cluster confirm %s (not "
                 "confirmed: ", cluster->name);
    work_names(t, cluster, unit_unconfirmed(cluster));
    text_add(t, ")");
}

bool unit_prevents_fence(const struct fsm_cluster *cluster, const struct fsm_reign *reign)
{
    if (fsm_site_stays_closed(cluster)) return false;
    return reign != NULL && reign->lossless && !fsm_fences_by_acks(cluster, reign->master);
}

bool unit_is_too_late(const struct fsm_cluster *cluster, const struct view *view)
{
    bool has_failed = false;
    if (view == NULL || !unit_prevents_fence(cluster, fsm_reign_current(cluster))) return false;
    for (uint8_t m = 0; m < view->managers_n; m++) {
        enum view_outcome outcome = view->managers[m].servers[cluster->master].outcome;
        if (!evidence_heard(view, m) || outcome == VIEW_NONE) continue;
        if (view_outcome_is_alive(outcome)) return false;
        has_failed = true;
    }
    return has_failed;
}

void unit_add_unfenced(const struct fsm_cluster *cluster, uint8_t master, struct text *t)
{
    const char *name = cluster->servers[master].name;
    text_addf(t, "the unit of %s is not confirmed, and SIGTERM makes MySQL answer OK unacknowledged: "
                 "bring back %s (last resort: regent failover %s --accept-loss)", name, name, cluster->name);
}
