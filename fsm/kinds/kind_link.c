/* LINK: a channel from another cluster gets another source, or none. PURE. R1.
 *
 * REVOKE stops its receiver on the master; its end records what was received, and commits the next source. REPOINT sets
 * the link up there. Without a channel the plan drops the links of a server that is not the master. */
#include "fsm/channel.h"
#include "fsm/fork.h"
#include "fsm/kinds/kind_parts.h"
#include "fsm/site.h"
#include "fsm/version.h"

static enum fsm_code check(struct fsm_apply *a, const struct fsm_cluster *cluster)
{
    const struct fsm_cmd_plan_begin *c = &a->command->u.plan_begin;
    const struct fsm_cluster *to = NULL;

    if (c->from >= cluster->servers_n || cluster->servers[c->from].maintenance) {
        return FSM_REFUSE(a, FSM_INVALID, "link: %s is no server that a plan may change",
                          fsm_server_name(cluster, c->from));
    }
    if (c->link.channel[0] == '\0') return FSM_OK;
    if (fsm_channel_find(a->state, c->link.channel, &to) != NULL && to == cluster && c->from == cluster->master) {
        return FSM_OK;
    }
    return FSM_REFUSE(a, FSM_INVALID, "link: channel %s does not lead to %s", c->link.channel,
                      fsm_server_name(cluster, c->from));
}

static void describe(const struct fsm_step_context *s)
{
    const struct fsm_link *link = &s->plan->link;
    const char *name = FSM_NAME_OF(s, from);

    if (link->channel[0] == '\0') FSM_SAY(s->a, aim_drop_links, name);
    else if (link->source.server_id == 0) FSM_SAY(s->a, aim_cut_on, link->channel, name);
    else FSM_SAY(s->a, aim_link, link->channel, link->source.cluster, name);
}

static bool may_follow(const struct fsm_plan *plan, const struct fsm_cmd_plan_step *c)
{
    return c->next == STEP_DONE || (plan->step == STEP_REVOKE && c->next == STEP_REPOINT);
}

/* R2: a failover must know every server of its cluster that another cluster may read. So no new one is named while it
 * runs. */
static enum fsm_code check_revoke(const struct fsm_step_context *s)
{
    const struct fsm_source *source = &s->plan->link.source;
    const struct fsm_cluster *from = fsm_cluster_find(s->a->state, source->cluster);
    const struct fsm_channel *channel = fsm_step_channel(s);

    if (s->c->next != STEP_REPOINT) return FSM_OK;
    if (channel == NULL || channel->is_leaving || from == NULL || from == s->cluster || from->epoch == 0) {
        return FSM_REFUSE(s->a, FSM_STALE, "link: the channel or its source is gone");
    }
    if (fsm_is_forked(s->cluster)) {
        return FSM_REFUSE(s->a, FSM_UNSAFE, "link: %s may have transactions that its primary lacks", s->cluster->name);
    }
    const struct fsm_plan *there = fsm_plan_find(s->a->state, from->plan);
    bool is_member = fsm_server_is(from, fsm_server_with_id(from, source->server_id), SERVER_MEMBER);
    if (is_member && fsm_cluster_feeds(from) && fsm_cluster_reads(s->cluster) && !fsm_plan_holds_reigns(there)) {
        return FSM_OK;
    }
    return FSM_REFUSE(s->a, FSM_UNSAFE, "link: that server of %s must not be read now", from->name);
}

static void enact_revoke(const struct fsm_step_context *s)
{
    struct fsm_channel *channel = fsm_step_channel(s);

    if (s->plan->link.channel[0] == '\0')
        fsm_ring_end_fetch(s->a->state, s->plan->cluster, s->plan->from, s->c->target);
    if (channel == NULL) return;
    if (channel->is_leaving && text_equal(s->plan->verdict, FSM_CHANNEL_REMOVED)) {
        fsm_channel_delete(s->a, s->cluster, channel);
        return;
    }
    FSM_TEXT_SET(channel->received, s->c->target);
    fsm_channel_cut(channel);
    if (s->c->next != STEP_REPOINT) return;
    if (s->a->state->version >= FSM_VERSION_LINK_POSITION) FSM_TEXT_SET(s->plan->target, s->c->target);
    bool is_first = fsm_site_is_standby(s->cluster) && s->cluster->site.brought[0] == '\0';
    if (is_first) FSM_TEXT_SET(s->cluster->site.brought, s->c->target);
    channel->epoch++;
    FSM_TEXT_SET(channel->source.cluster, s->plan->link.source.cluster);
    channel->source.server_id = s->plan->link.source.server_id;
}

static void enact_repoint(const struct fsm_step_context *s)
{
    struct fsm_channel *channel = fsm_step_channel(s);

    if (channel != NULL) channel->linked_s = s->c->started_s[s->plan->from];
}

static void describe_step(const struct fsm_step_context *s)
{
    const struct fsm_channel *channel = fsm_step_channel(s);

    if (channel == NULL) return;
    const struct fsm_cluster *from = fsm_cluster_find(s->a->state, channel->source.cluster);
    if (from == NULL) {
        FSM_SAY(s->a, channel_cut, channel->spec.name);
        return;
    }
    const char *source = fsm_server_name(from, fsm_server_with_id(from, channel->source.server_id));
    FSM_SAY(s->a, channel_reads, channel->spec.name, source, from->name, PHRASE_NUMBER(channel->epoch));
}

static const struct fsm_kind_step steps[] = {
    {STEP_REVOKE, NULL, check_revoke, enact_revoke, describe_step},
    {STEP_REPOINT, NULL, NULL, enact_repoint, describe_step},
};

const struct fsm_kind fsm_kind_link = {
    .version = 2,
    .locks = FSM_LOCK_CHANNEL,
    .servers = FSM_PLAN_FROM,
    .required = FSM_PLAN_FROM,
    .steps = steps,
    .steps_n = ARRAY_LEN(steps),
    .check = check,
    .describe = describe,
    .may_follow = may_follow,
};
