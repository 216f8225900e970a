/* What an operator is told about a cluster with a broken invariant: broken.h. PURE. */
#include "plan/broken.h"

#include "fsm/channel.h"
#include "fsm/site.h"

void broken_add_problem(const char *rule, struct text *t)
{
    text_addf(t, "by a fault of Regent its state breaks the invariant \"%s\", so no plan runs for it, and there is no "
                 "failover", rule);
}

/* Each of the first three would make the group refuse the removal. */
void broken_add_next_step(const struct fsm_state *state, const struct fsm_cluster *cluster, struct text *t)
{
    const struct fsm_channel *channel = fsm_channel_of(state, cluster);
    const struct fsm_cluster *standby = fsm_site_next_standby(state, cluster, NULL);
    if (cluster->plan != 0) {
        text_addf(t, "end its plan: regent plan abort %llu", (unsigned long long)cluster->plan);
    } else if (standby != NULL && !fsm_site_is_standby(cluster)) {
        text_addf(t, "remove its standby sites, so that it can be added again: regent cluster remove %s",
                  standby->name);
    } else if (channel != NULL && !fsm_site_is_standby(cluster)) { /* The channel of a standby goes with it. */
        text_addf(t, "remove its channels, so that it can be added again: regent channel remove %s",
                  channel->spec.name);
    } else {
        text_addf(t, "keep its file (regent cluster show %s), then regent cluster remove %s, and add it again without "
                     "its lost and quarantined servers", cluster->name, cluster->name);
    }
}

void broken_report(const struct fsm_state *state, const struct fsm_cluster *cluster, const char *rule, struct text *t)
{
    broken_add_problem(rule, t);
    text_add(t, "; ");
    broken_add_next_step(state, cluster, t);
    text_add(t, " (docs/operate/runbook.md#internal-fault)");
}
