/* ROUTE: a channel between NDB clusters gets another source or sink, other updates to carry, or is cut. PURE. N1, N2.
 *
 * REVOKE drops the link of the old sink, 'from'; its end commits the next route. REPOINT sets that up on the new sink,
 * 'to'. Without a channel the plan drops a link that no channel has. */
#include "fsm/channel.h"
#include "fsm/kinds/kind_parts.h"

static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    const struct fsm_cmd_plan_begin *c = &a->command->u.plan_begin;
    const struct fsm_cluster *to = NULL;
    bool is_known = fsm_channel_find(a->state, c->link.channel, &to) != NULL && to == cluster;
    bool has_from = fsm_server_is(cluster, c->from, SERVER_MEMBER);
    bool has_to = fsm_server_is(cluster, c->to, SERVER_MEMBER);

    if ((!has_from && c->from != FSM_SERVER_NONE) || (!has_to && c->to != FSM_SERVER_NONE)) {
        return FSM_REFUSE(a, FSM_INVALID, "route: a sink is not in service in %s", cluster->name);
    }
    if (has_to != (c->link.source.server_id != 0)) return FSM_REFUSE(a, FSM_INVALID, "route: it has only one end");
    if (c->link.channel[0] == '\0' ? has_from && !has_to : is_known) return FSM_OK;
    return FSM_REFUSE(a, FSM_INVALID, "route: channel %s does not lead to %s", c->link.channel, cluster->name);
}

static void describe(const struct fsm_step_context *s)
{
    const struct fsm_link *link = &s->plan->link;

    if (link->channel[0] == '\0') FSM_SAY(s->a, aim_drop_link, FSM_NAME_OF(s, from));
    else if (s->plan->to == FSM_SERVER_NONE) FSM_SAY(s->a, aim_cut, link->channel);
    else FSM_SAY(s->a, aim_link, link->channel, link->source.cluster, FSM_NAME_OF(s, to));
}

static bool may_follow(const struct fsm_plan *plan, const struct fsm_cmd_plan_step *c)
{
    if (c->next == STEP_DONE) return true;
    return plan->step == STEP_REVOKE && c->next == STEP_REPOINT && plan->to != FSM_SERVER_NONE;
}

/* N1: an SQL node has one link, and the updates of a cluster arrive on one channel. */
static enum fsm_code check_revoke(const struct fsm_step_context *s)
{
    const struct fsm_link *link = &s->plan->link;
    const struct fsm_cluster *from = fsm_cluster_find(s->a->state, link->source.cluster);
    const struct fsm_channel *channel = fsm_step_channel(s);

    if (s->c->next != STEP_REPOINT) return FSM_OK;
    if (channel == NULL || channel->is_leaving || from == NULL || from == s->cluster || from->flavour != FLAVOUR_NDB ||
        fsm_server_with_id(from, link->source.server_id) == FSM_SERVER_NONE) {
        return FSM_REFUSE(s->a, FSM_STALE, "route: the channel or its source is gone");
    }
    if (from->servers[fsm_server_with_id(from, link->source.server_id)].maintenance) {
        return FSM_REFUSE(s->a, FSM_STALE, "route: its source is in maintenance");
    }
    if (!fsm_cluster_feeds(from) || !fsm_cluster_reads(s->cluster)) {
        return FSM_REFUSE(s->a, FSM_UNSAFE, "route: %s must not read %s now", s->cluster->name, from->name);
    }
    for (const struct fsm_channel *c = s->cluster->channels; c < s->cluster->channels + s->cluster->channels_n; c++) {
        bool shares_sink = c->route.sink_id == s->cluster->servers[s->plan->to].server_id;

        if (c == channel || (!shares_sink && !ring_overlap(c->route.carries, link->route.carries))) continue;
        return FSM_REFUSE(s->a, FSM_UNSAFE, "route: channel %s has that sink, or those updates", c->spec.name);
    }
    return FSM_OK;
}

/* N2: how much this cluster has of a lost one is kept in the channel that came from there. */
static void keep_remains(const struct fsm_step_context *s, struct fsm_channel *channel)
{
    bool has_caught_up = text_equal(s->plan->verdict, FSM_CAUGHT_UP);

    if (s->c->route.has_at == 0) return;
    for (struct fsm_channel *c = s->cluster->channels; c < s->cluster->channels + s->cluster->channels_n; c++) {
        const struct fsm_cluster *from = fsm_cluster_find(s->a->state, c->spec.from);
        bool is_fetched = ring_has(channel->route.fetches, fsm_cluster_index(s->a->state, from));

        if (fsm_cluster_feeds(from) || !(has_caught_up ? is_fetched : c == channel)) continue;
        c->route.has = has_caught_up ? channel->route.due : s->c->route.has;
        c->route.has_at = s->c->route.has_at;
    }
}

static void enact_revoke(const struct fsm_step_context *s)
{
    const struct fsm_link *link = &s->plan->link;
    struct fsm_channel *channel = fsm_step_channel(s);

    if (channel == NULL) return;
    if (channel->is_leaving && text_equal(s->plan->verdict, FSM_CHANNEL_REMOVED)) {
        fsm_channel_delete(s->a, s->cluster, channel);
        return;
    }
    keep_remains(s, channel);
    fsm_channel_cut(channel);
    if (s->c->next != STEP_REPOINT) return;
    channel->epoch++;
    FSM_TEXT_SET(channel->source.cluster, link->source.cluster);
    channel->source.server_id = link->source.server_id;
    channel->route.sink_id = s->cluster->servers[s->plan->to].server_id;
    channel->route.ids_mark = link->route.ids_mark;
    channel->route.carries = link->route.carries;
    channel->route.fetches = link->route.fetches;
    channel->route.due = link->route.due;
}

static void enact_repoint(const struct fsm_step_context *s)
{
    struct fsm_channel *channel = fsm_step_channel(s);
    const struct fsm_cluster *from = channel != NULL ? fsm_cluster_find(s->a->state, channel->source.cluster) : NULL;

    if (from == NULL) return;
    channel->linked_s = s->c->started_s[s->plan->to];
    channel->route.until = s->c->route.until;
    channel->route.carried = channel->route.carries;
    channel->route.carried_from = ring_one(fsm_cluster_index(s->a->state, from));
    if (text_equal(from->name, channel->spec.from)) channel->route.has = channel->route.has_at = 0;
}

static void describe_step(const struct fsm_step_context *s)
{
    const struct fsm_channel *channel = fsm_step_channel(s);
    const struct fsm_cluster *from = channel != NULL ? fsm_cluster_find(s->a->state, channel->source.cluster) : NULL;

    if (channel != NULL && from == NULL) FSM_SAY(s->a, channel_cut, channel->spec.name);
    if (from == NULL) return;
    FSM_SAY(s->a, sink_reads, channel->spec.name, FSM_NAME_OF(s, to),
            fsm_server_name(from, fsm_server_with_id(from, channel->source.server_id)), from->name);
}

static const struct fsm_kind_step steps[] = {
    {STEP_REVOKE, NULL, check_revoke, enact_revoke, describe_step},
    {STEP_REPOINT, NULL, NULL, enact_repoint, describe_step},
};

const struct fsm_kind fsm_kind_route = {
    .version = 2,
    .is_for_ndb = true,
    .locks = FSM_LOCK_CHANNEL,
    .servers = FSM_PLAN_FROM | FSM_PLAN_TO,
    .steps = steps,
    .steps_n = ARRAY_LEN(steps),
    .check = check,
    .describe = describe,
    .may_follow = may_follow,
};
