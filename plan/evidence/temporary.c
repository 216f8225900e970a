/* Temporary tables of appliers: temporary.h. PURE. */
#include "plan/temporary.h"

#include "plan/evidence.h"

uint64_t temporary_count(const struct fsm_cluster *cluster, const struct view *view, uint8_t server)
{
    uint64_t n = 0;
    for (uint8_t i = 0; view != NULL && i < cluster->servers_n; i++) {
        const struct view_observation *o = evidence_self(view, i);
        if (server != FSM_SERVER_NONE && i != server) continue;
        if (!view_outcome_is_alive(o->outcome)) continue; /* One that hangs has to be restarted all the same. */
        if (o->facts.channels_n + o->facts.outside_n == 0) continue; /* No statement will come that uses them. */
        n += o->facts.temporary_n;
    }
    return n;
}

void temporary_describe(const struct fsm_cluster *cluster, const struct view *view, uint8_t server, struct text *t)
{
    const char *between = "temporary tables are open on ";
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if ((server != FSM_SERVER_NONE && i != server) || temporary_count(cluster, view, i) == 0) continue;
        text_addf(t, "%s%s", between, cluster->servers[i].name);
        between = ", ";
    }
    text_add(t, ", and a restart would break the replication there: " TEMPORARY_ADVICE);
}

bool temporary_is_in_use(const struct fsm_cluster *cluster, const struct view *view, uint8_t server)
{
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        if (i == server || temporary_count(cluster, view, i) == 0) continue;
        const struct view_channel *ch = evidence_feed(cluster, &evidence_self(view, i)->facts);
        /* One that stands keeps them for ever, and a delayed one has those of the past. */
        if (ch != NULL && ch->io == VIEW_IO_YES && ch->applier && ch->delay_s == 0) return true;
    }
    return false;
}
