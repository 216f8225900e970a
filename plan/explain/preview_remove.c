/* What the removal of a server or a cluster would do: preview.h. PURE. */
#include "model/traits.h"
#include "plan/dry_run.h"
#include "plan/preview.h"

void preview_server_remove(const struct fsm_cluster *cluster, const struct fsm_cmd_server_change *c, struct text *t)
{
    uint8_t server = fsm_server_find(cluster, c->server);
    const struct fsm_reign *reign = fsm_reign_current(cluster);
    unsigned left_n = 0;
    if (traits_of(cluster)->has_sql_nodes) {
        text_addf(t, "the channels that use %s move to other SQL nodes\n%s is deleted from %s, which keeps its "
                     "server_id, since binary logs may hold that\n", c->server, c->server, cluster->name);
        return;
    }
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        left_n += i != server && i != cluster->master && cluster->servers[i].leaving == 0;
    }
    if (reign != NULL && fsm_set_has(reign->ackers, server)) {
        text_addf(t, "%s stops being a semi-sync replica; another replica that is ready takes its place first\n",
                  c->server);
    }
    text_addf(t, "%s is deleted from %s: it is no longer watched, restarted, repointed or promoted\n", c->server,
              cluster->name);
    if ((c->leaving & FSM_LEAVE_GONE) != 0) {
        text_add(t, DRY_WARNING "it must never run again as it is: it could acknowledge or accept writes unnoticed\n");
    } else {
        text_add(t, "it keeps its data, and replicates until you stop it\n");
    }
    if (left_n == 0) {
        text_add(t, DRY_WARNING "no replica is left, so no failover is possible\n");
    } else if (left_n == 1 && cluster->durability == DURABILITY_LOSSLESS) {
        text_add(t, DRY_WARNING "one replica is left, so no failover is possible: the new master would have no "
                                "semi-sync replica\n");
    }
}

void preview_cluster_remove(const struct fsm_cluster *cluster, struct text *t)
{
    if (cluster->watch_only) {
        text_addf(t, "the managers forget %s and their opinions on it; no server is changed\n", cluster->name);
        return;
    }
    text_addf(t, "the managers forget %s and its plans: no failover happens, and no server is restarted\n",
              cluster->name);
    text_add(t, DRY_WARNING "a proxy that asks the managers for the master finds none: give it a fixed server first\n");
}
