/* A standby site that its source refuses, or that cannot follow for another reason: fork.h. PURE. G5. */
#include "plan/due/fork.h"

#include "fsm/site_move.h"
#include "lib/base/mark.h"
#include "model/position.h"
#include "plan/due/link_lag.h"
#include "plan/fork.h"
#include "plan/rules/ring.h"
#include "plan/standby.h"

enum {
    REFUSALS_N = 5,       /* By one source in a row. After fewer the channel may still move to another. */
    REFUSALS_AWAY_N = 10, /* While another server cannot send. Their pauses are two minutes, for its restart. */
};

/* NULL: it has none, or its head is not read. */
static const struct view_channel *find_link(const struct work *w)
{
    if (!fsm_site_is_standby(w->cluster) || w->cluster->channels_n == 0) return NULL;
    return ring_link(ring_master(w, w->in->cluster), &w->cluster->channels[0]);
}

static bool has_next_source(const struct work *w, const struct fsm_channel *channel)
{
    struct link_choice choice;
    link_choose(w, channel, &choice);
    if (choice.cluster == RING_NONE || choice.server == FSM_SERVER_NONE) return false;
    return w->in->state->clusters[choice.cluster].servers[choice.server].server_id != channel->source.server_id;
}

static bool is_source_behind(const struct work *w, const struct fsm_channel *channel)
{
    struct ring_other room;
    const struct work *from = ring_other(w, ring_place(w->in->state, channel->source.cluster), &room);
    return from != NULL && link_is_ahead_of(w, from, fsm_server_with_id(from->cluster, channel->source.server_id));
}

/* The channel tries all servers of its source, and stays with the last one. */
bool fork_is_refused_by_all(const struct work *w, const struct fsm_channel *channel)
{
    if (channel == NULL || !link_is_refused(w, channel)) return false;
    if (ring_link(ring_master(w, w->in->cluster), channel)->io != VIEW_IO_NO) return false;
    struct link_tries tries;
    link_count_tries(w, channel, &tries);
    if (tries.has_received || tries.in_a_row_n < REFUSALS_N) return false;
    if (is_source_behind(w, channel)) {
        MARK(channel_is_refused_by_lagging_source);
        return false;
    }
    if (!link_lacks_logs(w, channel)) return !has_next_source(w, channel);
    /* The earlier tries may have found no connection, so this can be the first refusal. */
    if (tries.refused_n < REFUSALS_N) {
        MARK(channel_is_refused_after_outage);
        return false;
    }
    if (has_next_source(w, channel)) return false;
    if (tries.refused_n >= REFUSALS_AWAY_N || link_find_unasked(w, channel) == NULL) return true;
    MARK(channel_awaits_unasked_server);
    return false;
}

bool standby_is_refused(const struct plan_input *in)
{
    const struct work w = {.in = in, .cluster = &in->state->clusters[in->cluster]};
    return w.cluster->site.stage == SITE_CATCHING_UP && fork_is_refused_by_all(&w, fsm_site_channel(w.cluster));
}

static bool is_purged(const struct work *w)
{
    const struct fsm_cluster *primary = fsm_site_primary(w->in->state, w->cluster);
    const struct view_facts *master = ring_master(w, fsm_cluster_index(w->in->state, primary));
    char has[FSM_GTID_SIZE];
    if (master == NULL || !fork_is_refused_by_all(w, fsm_site_channel(w->cluster))) return false;
    /* A standby that is ahead gets the same error, and may have the last copy of writes. */
    return ring_rest(w->in->state, ring_one(w->in->cluster), facts_of(w, w->cluster->master)->binlog, has) &&
           position_contains(primary->flavour, master->binlog, has);
}

/* A cause of a rebuild against which no binary log helps; NULL: none. */
static const char *find_difference(const struct work *w)
{
    if (w->cluster->fork.stage == FORK_DIVERGED) return fsm_fork_show_cause(&w->cluster->fork);
    bool differs = w->cluster->servers[w->cluster->master].doubt.state == DOUBT_DIFFERS;
    return differs ? "its data differs from that of the primary site" : NULL;
}

const char *fork_find_rebuild_cause(const struct work *w)
{
    if (!fsm_site_is_standby(w->cluster) || w->cluster->epoch == 0) return NULL;
    if (find_difference(w) != NULL) return find_difference(w);
    if (!is_purged(w)) return NULL;
    MARK(standby_lacks_logs_everywhere);
    return "the primary site no longer has the binary logs that it needs";
}

static bool has_handed_over(const struct work *w)
{
    FOR_EACH_PLAN(w, p) {
        if (p->kind != PLAN_SITE_SWITCHOVER || !fsm_site_has_moved(p)) continue;
        if (!text_equal(p->target, w->cluster->site.brought)) continue;
        MARK(standby_has_only_handed_over);
        return true;
    }
    return false;
}

/* MariaDB's numbers do not tell an old copy from an unrelated cluster. Only a source that has accepted it does. */
static bool has_followed(const struct work *w, const struct view_facts *head)
{
    const struct fsm_cluster *standby = w->cluster;
    if (standby->site.failover != 0) return true; /* The primary has followed it. */
    if (standby->site.brought[0] == '\0') return false;
    return !position_contains(standby->flavour, standby->site.brought, head->binlog) || has_handed_over(w);
}

const char *fork_find_rebuild_hindrance(const struct work *w)
{
    const struct fsm_cluster *c = w->cluster;
    char own[FSM_GTID_SIZE];
    if (!fsm_site_is_standby(c) || c->epoch == 0) return NULL;
    if (c->fork.was_primary) return NULL; /* An operator has given up what it had not sent. */
    const struct view_facts *head = facts_of(w, c->master);
    const struct view_facts *master = ring_master(w, ring_place(w->in->state, c->site.primary));
    if (!head->set || master == NULL || !ring_part(w->in->state, ring_one(w->in->cluster), head->binlog, own)) {
        return "its position cannot be compared with that of the primary site";
    }
    if (!has_followed(w, head)) return "its site has never followed the primary site, and may have unrelated data";
    if (position_contains(c->flavour, master->binlog, own)) return NULL;
    return "its site has transactions of its own, which the primary site lacks";
}

bool fork_follows_again(const struct work *w)
{
    const struct view_channel *link = find_link(w);
    if (link == NULL || link->io != VIEW_IO_YES || !link->applier) return false;
    /* A receiver is connected for a moment before it is refused. */
    return w->plan == NULL && work_ended_ms(w) > evidence_fresh_ms(w->cluster) && fork_find_rebuild_cause(w) == NULL;
}

const char *fork_report_rebuild_cause(const struct plan_input *input)
{
    return fork_find_rebuild_cause(&(struct work){.in = input, .cluster = &input->state->clusters[input->cluster]});
}

const struct fsm_server *fork_report_unasked(const struct plan_input *input)
{
    const struct work w = {.in = input, .cluster = &input->state->clusters[input->cluster]};
    if (find_difference(&w) != NULL || !is_purged(&w)) return NULL;
    return link_find_unasked(&w, fsm_site_channel(w.cluster));
}
