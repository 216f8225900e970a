/* Which servers are master and backup, by what they do. See check.h. PURE. */
#include "plan/check/findings.h"
#include "plan/evidence.h"

static bool follows(const struct fsm_cluster *cluster, const struct view *view, uint8_t server, uint8_t source)
{
    const struct view_facts *f = &evidence_self(view, server)->facts, *s = &evidence_self(view, source)->facts;
    return server != source && f->set && evidence_channel(f, cluster->servers[source].address, s->server_id) != NULL;
}

unsigned findings_rank_master(const struct fsm_cluster *cluster, const struct view *view, uint8_t server)
{
    const struct view_facts *f = &evidence_self(view, server)->facts;
    bool is_source = false, is_replica = false;
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        is_source |= follows(cluster, view, i, server);
        is_replica |= follows(cluster, view, server, i);
    }
    return (is_source ? 4u : 0u) + (!is_replica ? 2u : 0u) + (f->set && !f->read_only ? 1u : 0u);
}

bool findings_is_in_writable_circle(const struct fsm_cluster *cluster, const struct view *view, uint8_t server)
{
    fsm_set readers = 0, before;
    do {
        before = readers;
        for (uint8_t source = 0; source < cluster->servers_n; source++) {
            if (source != server && !fsm_set_has(readers, source)) continue;
            for (uint8_t i = 0; i < cluster->servers_n; i++) {
                bool is_writable = !evidence_self(view, i)->facts.read_only;
                if (is_writable && follows(cluster, view, i, source)) readers |= FSM_BIT(i);
            }
        }
    } while (readers != before);
    return fsm_set_has(readers, server);
}

/* A replica that acknowledges already comes before one that keeps all data and runs. */
static unsigned rank_as_backup(const struct view_facts *f)
{
    const struct view_channel *ch = &f->channels[0];
    bool keeps_all = f->filters[0] == '\0' && ch->filters[0] == '\0' && ch->delay_s == 0;
    return (f->replica_on ? 4u : 0u) + (keeps_all ? 2u : 0u) + (ch->io == VIEW_IO_YES && ch->applier ? 1u : 0u);
}

void check_find_roles(const struct fsm_cluster *cluster, const struct view *view, uint8_t *master, uint8_t *backup)
{
    *master = 0;
    *backup = FSM_SERVER_NONE;
    for (uint8_t i = 1; i < cluster->servers_n; i++) {
        if (findings_rank_master(cluster, view, i) > findings_rank_master(cluster, view, *master)) *master = i;
    }
    for (uint8_t i = 0; i < cluster->servers_n; i++) {
        const struct view_facts *f = &evidence_self(view, i)->facts;
        if (i == *master || !follows(cluster, view, i, *master)) continue;
        bool is_first = *backup == FSM_SERVER_NONE;
        if (is_first || rank_as_backup(f) > rank_as_backup(&evidence_self(view, *backup)->facts)) *backup = i;
    }
}
