/* CMD_RING: a cluster leaves its ring, and returns to it stage by stage. PURE. R3, R4. */
#include <string.h>

#include "fsm/channel.h"
#include "fsm/fork.h"
#include "fsm/kinds/kind_parts.h"
#include "fsm/site.h"

void fsm_ring_set(struct fsm_apply *a, struct fsm_cluster *cluster, enum fsm_absence absence, const char *evidence)
{
    static const enum phrase notes[fsm_absence_count] = {
        [fsm_absence_none] = PHRASE_ring_returned,
        [ABSENCE_LOST] = PHRASE_ring_lost,
        [ABSENCE_DISCARDING] = PHRASE_ring_discarding,
        [ABSENCE_CATCHING_UP] = PHRASE_ring_catching_up,
        [ABSENCE_OPENING] = PHRASE_ring_opening,
    };

    cluster->ring.absence = absence;
    cluster->ring.since = fsm_token_at(a->state, a->index);
    cluster->ring.is_undoing = false;
    if (absence == ABSENCE_LOST || absence == ABSENCE_DISCARDING) cluster->ring.is_open = false;
    if (absence != ABSENCE_LOST) cluster->ring.must_not_merge = absence == ABSENCE_DISCARDING && a->state->version >= 3;
    if (absence == fsm_absence_none) memset(&cluster->ring, 0, sizeof(cluster->ring));
    for (uint8_t i = 0; absence == ABSENCE_LOST && i < cluster->channels_n; i++) {
        fsm_channel_cut(&cluster->channels[i]);
        cluster->channels[i].route.has = cluster->channels[i].route.has_at = 0; /* NDB may return without them. */
    }
    fsm_record(a, cluster, &(struct phrase_use){notes[absence], {cluster->name}});
    fsm_say_evidence(a, evidence);
}

/* A cluster may be lost again at every stage. DISCARDING is left by its plan alone. */
static bool may_move(const struct fsm_ring *ring, enum fsm_absence to)
{
    if (to == ABSENCE_LOST) return !ring->is_undoing;
    if (ring->absence == ABSENCE_LOST) return to == ABSENCE_DISCARDING || to == ABSENCE_CATCHING_UP;
    if (ring->absence == ABSENCE_CATCHING_UP) return to == ABSENCE_OPENING;
    return ring->absence == ABSENCE_OPENING && to == fsm_absence_none;
}

static enum fsm_code move(struct fsm_apply *a, struct fsm_cluster *cluster)
{
    const struct fsm_cmd_ring *c = &a->command->u.ring;
    bool stays_lost = c->was == ABSENCE_LOST && c->absence == ABSENCE_LOST;

    if (c->was != cluster->ring.absence) {
        return FSM_REFUSE(a, FSM_STALE, "the part of %s in its ring has changed: see regent ring status",
                          cluster->name);
    }
    if (fsm_site_is_in_set(cluster)) {
        return FSM_REFUSE(a, FSM_INVALID, "%s is a primary or standby site, not part of a ring: see regent site status",
                          cluster->name);
    }
    if (!may_move(&cluster->ring, c->absence) ||
        (c->was == fsm_absence_none && !fsm_cluster_is_linked(a->state, cluster))) {
        return FSM_REFUSE(a, FSM_INVALID, "%s cannot become %s now", cluster->name, fsm_absence_name(c->absence));
    }
    if (cluster->plan != 0 && !stays_lost) {
        return FSM_REFUSE(a, FSM_BUSY, "plan %llu runs on %s", (unsigned long long)cluster->plan, cluster->name);
    }
    if (!stays_lost) fsm_ring_set(a, cluster, c->absence, c->evidence);
    if (c->was == ABSENCE_LOST || c->due[0] != '\0') FSM_TEXT_SET(cluster->ring.due, c->due);
    if (c->absence != ABSENCE_LOST) return FSM_OK;
    if (c->was == fsm_absence_none) FSM_TEXT_SET(cluster->ring.before, c->position);
    cluster->ring.may_drop = c->may_drop;
    cluster->ring.may_mix = c->may_mix;
    if (!stays_lost) return FSM_OK;
    FSM_RECORD(a, cluster, ring_heal);
    fsm_say_evidence(a, c->evidence);
    return FSM_OK;
}

static enum fsm_code identify(struct fsm_apply *a, struct fsm_cluster *cluster)
{
    const struct fsm_cmd_ring *c = &a->command->u.ring;
    uint8_t server = fsm_server_find(cluster, c->name);

    if (server == FSM_SERVER_NONE)
        return FSM_REFUSE(a, FSM_NOT_FOUND, "%s has no server \"%s\"", cluster->name, c->name);
    FSM_TEXT_SET(cluster->servers[server].uuid, c->uuid);
    return FSM_OK;
}

/* R2. A plan LINK may start the receiver again, and so ends the bound. */
static enum fsm_code bound(struct fsm_apply *a, struct fsm_cluster *cluster)
{
    const struct fsm_cmd_ring *c = &a->command->u.ring;

    for (struct fsm_channel *ch = cluster->channels; ch < cluster->channels + cluster->channels_n; ch++) {
        if (!text_equal(ch->spec.name, c->name) || ch->epoch != c->channel_epoch || ch->source.server_id == 0) continue;
        FSM_TEXT_SET(ch->at_most, c->position);
        if (c->position[0] != '\0') FSM_RECORD(a, cluster, channel_down, c->name, ch->source.cluster);
        return FSM_OK;
    }
    return FSM_REFUSE(a, FSM_STALE, "channel %s has changed", c->name);
}

void fsm_ring_end_fetch(struct fsm_state *state, uint8_t cluster, uint8_t server, const char *executed)
{
    struct fsm_plan *plans = &state->plans[fsm_plans_begin(cluster)];

    for (struct fsm_plan *p = plans; p < plans + FSM_PLANS_MAX; p++) {
        if (p->token == 0 || p->cluster != cluster || p->to != server || !fsm_plan_is_fetching(p)) continue;
        FSM_TEXT_SET(p->link.source.cluster, "");
        if (executed[0] != '\0') FSM_TEXT_SET(p->target, executed);
    }
}

/* R1. As for a channel, no source is named in a cluster whose failover may have looked for its readers already. */
static enum fsm_code note_fetch(struct fsm_apply *a, struct fsm_cluster *cluster)
{
    const struct fsm_cmd_ring *c = &a->command->u.ring;
    const struct fsm_cluster *from = fsm_cluster_find(a->state, c->name);
    struct fsm_plan *plan = fsm_apply_running(a->state, cluster);

    if (plan == NULL || plan->kind != PLAN_FAILOVER || plan->step != STEP_PROMOTE)
        return FSM_REFUSE(a, FSM_STALE, "no candidate of %s fetches now", cluster->name);
    if (c->name[0] == '\0') {
        fsm_ring_end_fetch(a->state, plan->cluster, plan->to, "");
        return FSM_OK;
    }
    if (from == NULL || fsm_plan_is_fetching(plan) || fsm_plan_holds_reigns(fsm_plan_find(a->state, from->plan)))
        return FSM_REFUSE(a, FSM_UNSAFE, "%s must not be read now", c->name);
    FSM_TEXT_SET(plan->link.source.cluster, from->name);
    return FSM_OK;
}

static enum fsm_code note_open(struct fsm_apply *a, struct fsm_cluster *cluster, bool is_open)
{
    if (cluster->ring.absence != ABSENCE_LOST && cluster->ring.absence != ABSENCE_CATCHING_UP)
        return FSM_REFUSE(a, FSM_STALE, "%s is not lost to a ring", cluster->name);
    cluster->ring.is_open = is_open;
    if (is_open) FSM_RECORD(a, cluster, ring_open, cluster->name);
    else FSM_RECORD(a, cluster, ring_silent, cluster->name);
    return FSM_OK;
}

enum fsm_code fsm_apply_ring(struct fsm_apply *a)
{
    const struct fsm_cmd_ring *c = &a->command->u.ring;

    if (c->act == RING_ACT_REMOVE) return fsm_channel_remove(a, c->name);
    struct fsm_cluster *cluster = fsm_apply_cluster(a, c->cluster);
    if (cluster == NULL) return FSM_NOT_FOUND;
    if (c->act == RING_ACT_MOVE) return move(a, cluster);
    if (c->act == RING_ACT_FORK || c->act == RING_ACT_DIVERGE) return fsm_fork_apply(a, cluster);
    if (c->act == RING_ACT_LIFT) return fsm_fork_lift(a, cluster);
    if (c->act == RING_ACT_BOUND) return bound(a, cluster);
    if (c->act == RING_ACT_FETCH) return note_fetch(a, cluster);
    if (c->act == RING_ACT_OPEN || c->act == RING_ACT_SILENT) return note_open(a, cluster, c->act == RING_ACT_OPEN);
    if (c->act == RING_ACT_EVENTS) {
        FSM_TEXT_SET(cluster->foreign_events, c->foreign_events);
        return FSM_OK;
    }
    return c->act == RING_ACT_IDENTIFY ? identify(a, cluster) : FSM_REFUSE(a, FSM_INVALID, "no such change of a ring");
}

enum fsm_code fsm_ring_check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    const struct fsm_cmd_plan_begin *c = &a->command->u.plan_begin;
    const struct fsm_kind *kind = fsm_kind_find(c->kind);
    bool reopens = c->kind == PLAN_REOPEN && !text_equal(c->verdict, FSM_STAYS_CLOSED);
    bool opens = reopens || (kind != NULL && kind->has_epoch);

    if (!opens || fsm_cluster_feeds(cluster)) return FSM_OK;
    if (cluster->ring.is_open) return FSM_OK; /* Its applications write there already. */
    if (c->by_operator && cluster->ring.absence != ABSENCE_DISCARDING) return FSM_OK;
    return FSM_REFUSE(a, FSM_UNSAFE, "%s is out of its ring, and becomes writable last: see regent ring status",
                      cluster->name);
}
