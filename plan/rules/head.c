/* Questions about a head: head.h. PURE. */
#include "plan/rules/head.h"

#include "fsm/fork.h"
#include "model/position.h"
#include "plan/rules/choose.h"
#include "plan/rules/ring.h"

bool head_has(const struct work *w, const char *position)
{
    const struct view_facts *head = facts_of(w, w->cluster->master);
    char all[FSM_GTID_SIZE];
    ring_executed(w->cluster, head, all);
    (void)position_add(w->cluster->flavour, all, head->executed); /* The binary log of a copy lacks idle domains. */
    return position_contains(w->cluster->flavour, all, position);
}

bool head_has_due(const struct work *w, const char *position)
{
    return position_contains(w->cluster->flavour, position, w->cluster->site.due);
}

bool head_lacks_source(const struct work *w)
{
    const struct fsm_channel *channel = fsm_site_channel(w->cluster);
    return channel != NULL && ring_master(w, ring_place(w->in->state, channel->spec.from)) == NULL;
}

const struct view_channel *head_forgotten_link(const struct work *w)
{
    const struct fsm_channel *channel = fsm_site_channel(w->cluster);
    if (channel == NULL || !traits_of(w->cluster)->start_discards_relay_log) return NULL;
    const struct view_channel *link = ring_link(facts_of(w, w->cluster->master), channel);
    return link != NULL && link->io == VIEW_IO_NO && link->received[0] == '\0' ? link : NULL;
}

bool head_has_last_copy(const struct work *w)
{
    const struct fsm_cluster *c = w->cluster;
    if (!fsm_site_is_standby(c) || !head_lacks_source(w)) return false;
    if (fsm_is_forked(c)) return false; /* G5: its primary has gone on without those writes. */
    if (head_forgotten_link(w) != NULL) return true;
    const struct view_channel *link = ring_link(facts_of(w, c->master), fsm_site_channel(c));
    if (link == NULL || head_has(w, link->received)) return false; /* What it has executed is saved on its return. */
    for (uint8_t i = 0; i < c->servers_n; i++) {
        char all[FSM_GTID_SIZE];
        if (!work_may_touch(w, i) || !work_reads(w, i)) continue;
        ring_executed(c, facts_of(w, c->master), all);
        (void)position_add(c->flavour, all, choose_received(w, i));
        if (position_contains(c->flavour, all, link->received)) return false; /* It has passed them on since. */
    }
    return true;
}

bool head_can_reach_due(const struct work *w, struct text *t)
{
    const struct fsm_cluster *c = w->cluster;
    if (c->site.stage == fsm_site_stage_none) return true;
    if (c->site.stage == SITE_CATCHING_UP && !head_lacks_source(w)) return true;
    for (uint8_t i = 0; i < c->servers_n; i++) {
        if (work_may_touch(w, i) && work_reads(w, i) && head_has_due(w, choose_received(w, i))) return true;
    }
    text_addf(t, "no replica has all transactions of the former primary site: bring back %s (last resort: regent "
                 "failover %s --accept-loss)", work_name(w, c->master), c->name);
    return false;
}
